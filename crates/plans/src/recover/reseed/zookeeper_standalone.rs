//! A standalone ZooKeeper server has no id, no member list and no election. It gets a backup, and stays standalone.

use super::ReseedChoice;
use super::listed_ids::is_server_id;
use crate::facts::{BackendKind, Observed};

impl ReseedChoice<'_> {
    /// Whether the backup goes to one server that runs standalone: by its `zoo.cfg`, else by what is known of its past.
    pub(super) fn is_standalone(&self) -> bool {
        let situation = self.situation;
        let [(member, site)] = self.joiners[..] else { return false };
        if self.common.backend != BackendKind::Zookeeper
            || situation.files_backup.is_none()
            || self.common.members.len() > 1
        {
            return false;
        }
        // `QuorumPeerConfig.isDistributed`.
        if let Some(config) = site.zookeeper.config.known() {
            let is_allowed =
                config.find_property("zookeeper.standaloneEnabled").is_none_or(|value| value == "true");
            return config.read_member_list().is_none_or(|list| list.servers.len() == 1 && is_allowed);
        }
        if is_server_id(&member.id) || !member.peer_urls.is_empty() {
            return false;
        }
        // Its id is then its client address.
        let was_seen = !member.id.is_empty();
        // A server of an ensemble writes that file at its first start.
        let files = situation.zookeeper.server_files.get(&member.name).and_then(Observed::known);
        let lacks_epoch = files.is_some_and(|files| {
            !files.snapshots.is_empty() && files.epochs.is_none_or(|epochs| epochs.current.is_none())
        });
        let saved_ids = situation.backup_origin.iter().flat_map(|origin| origin.member_ids.values());
        let was_saved = matches!(saved_ids.collect::<Vec<_>>()[..], [id] if !is_server_id(id));
        was_seen || site.identity.known() == Some(&None) && (lacks_epoch || was_saved)
    }
}
