//! A standalone ZooKeeper server has no id, no member list and no election. It gets a backup, and stays standalone.

use super::ReseedChoice;
use super::listed_ids::is_server_id;
use crate::facts::{BackendKind, FileFacts, ListedMember, Observed};
use crate::site::Site;
use crate::target::Target;
use std::collections::BTreeMap;

/// One or two members in the config file may be a part of an ensemble. Returns the target with them as the whole ensemble, if no
/// `zoo.cfg` lists more. Without such a file, `saved` decides: the number of members that the backup had.
pub(in crate::recover) fn confirm_declared_members(
    target: &Target,
    sites: &BTreeMap<String, Site>,
    saved: Option<usize>,
) -> Option<Target> {
    let configs = sites.values().filter_map(|site| site.zookeeper.config.known());
    let listed = configs.map(|config| config.read_member_list().map_or(1, |list| list.servers.len()));
    listed.max().or(saved).filter(|count| *count <= target.members.len())?;
    let members = target.members.keys().map(|name| (name.clone(), ListedMember::default())).collect();
    let mut target = target.clone();
    target.members.values_mut().next()?.peers.members = members;
    Some(target)
}

impl ReseedChoice<'_> {
    /// A standalone server needs an id only to find its client port in a `server.N` line. Then its backup has one too.
    pub(super) fn find_standalone_id(&self, site: &Site) -> Option<String> {
        match (site.zookeeper.config.known(), &self.situation.files_backup.as_ref()?.files) {
            (Some(config), _) => config.read_member_list()?.servers.into_keys().next(),
            (None, FileFacts::Zookeeper(files)) if files.epochs.is_none() => files.myid.clone(),
            (None, _) => None,
        }
    }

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
