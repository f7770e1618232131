//! From the situation of a healthy cluster, the one after a disaster. Pure.
//!
//! The machines of the lost members answer, their servers are stopped, and their data is gone: a recovery then works on every host.

use crate::facts::{Member, Observed, Trouble, TroubleKind, ZookeeperFiles, ZookeeperReplay};
use crate::recover::situation::Situation;
use crate::site::Site;
use std::collections::BTreeMap;

/// What is known of a member whose host can be used, beside its site.
#[derive(Debug, Clone)]
pub(super) struct UsableMember {
    /// The member's site once its server has stopped.
    pub(super) stopped: Site,
    pub(super) log_files: u64,
}

/// All members but the survivor are lost. Those that are not in `usable` are confirmed as dead, and left out.
pub(super) fn suppose_loss(
    healthy: &Situation,
    usable: &BTreeMap<String, UsableMember>,
    survivor: Option<&Member>,
) -> Situation {
    let mut situation = healthy.clone();
    situation.sites.retain(|name, _| usable.contains_key(name));
    let is_contained = situation.sites.values().any(Site::is_container);
    let common = &mut situation.facts.common;
    common.relayed_leader = None;
    // The next container to start may get the address of a lost one.
    let loses_addresses = is_contained && common.backend.profile().recovery.lists_members_by_ip;
    situation.alone = loses_addresses && survivor.is_some();
    for member in &mut common.members {
        (member.is_vouched_for, member.quorum_read) = (false, Observed::default());
        let found = usable.get(&member.name);
        if survivor.is_some_and(|survivor| survivor.id == member.id) {
            member.leader = Observed::Known(None);
            let files = found.map(|found| suppose_files(found.log_files));
            situation.zookeeper.server_files.extend(files.map(|files| (member.name.clone(), files)));
            continue;
        }
        (member.reachable, member.leader) = (false, Observed::default());
        member.trouble = Some(Trouble::new(TroubleKind::ConnectionRefused, "it is supposed to be lost"));
        if loses_addresses {
            member.peer_urls.clear();
        }
        match found {
            Some(found) => situation.sites.extend([(member.name.clone(), without_data(&found.stopped))]),
            None => situation.assumed_dead.push(member.id.clone()),
        }
    }
    situation
}

/// Its directories are still there, to be set aside: they free no space.
fn without_data(stopped: &Site) -> Site {
    let mut site = stopped.clone();
    if let Observed::Known(Some(disk)) = &mut site.disk {
        (disk.db_bytes, disk.copy) = (0, Observed::Known(Box::default()));
    }
    site
}

/// Undamaged files of a ZooKeeper server. Where they end decides nothing for a single survivor.
fn suppose_files(log_files: u64) -> Observed<Box<ZookeeperFiles>> {
    let start = ZookeeperReplay {
        last_zxid: "0x0".to_owned(),
        log_seen: log_files > 0,
        ..ZookeeperReplay::default()
    };
    Observed::Known(Box::new(ZookeeperFiles { start: Some(start), ..ZookeeperFiles::default() }))
}
