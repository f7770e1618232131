//! Voters that only the stored data lists. If no server reports the members, and quorate remembers none, the plan knows only those
//! of the config file. Others may have newer data, or serve as a second cluster.

use super::ReseedChoice;
use crate::advice::Advice;
use crate::facts::MembershipSource;
use crate::hazard::{Hazard, HazardName};
use std::collections::BTreeMap;

impl ReseedChoice<'_> {
    /// A wiped server has lost its id, so the voters are counted, and not matched one by one.
    pub(super) fn find_unknown_members(&self) -> Option<Hazard> {
        let situation = self.situation;
        let is_only_declared = matches!(
            self.common.membership.known(),
            Some(MembershipSource::Declared | MembershipSource::Given)
        );
        if !is_only_declared || situation.is_copy() {
            return None;
        }
        let on_disks = situation.sites.iter().filter(|(name, _)| !situation.given_up.contains(name));
        let mut stored: BTreeMap<String, String> = on_disks
            .flat_map(|(_, site)| site.raft.stored_members.iter().filter(|(_, member)| member.voter))
            .map(|(id, member)| (member.peer_urls.concat(), id.clone()))
            .collect();
        // The addresses of a backup can be those of earlier hosts of the same members.
        if stored.is_empty() {
            let saved = situation.list_backup_members().into_iter().filter(|member| member.voter);
            let addressed = saved.filter(|member| !member.peer_urls.is_empty());
            stored = addressed.map(|member| (member.peer_urls.concat(), member.label())).collect();
        }
        let known = self.common.members.len();
        (stored.len() > known).then(|| {
            let voters: Vec<String> = stored.iter().map(|(address, id)| format!("{id} at {address}")).collect();
            Hazard::new(
                HazardName::UnknownMembers,
                "other servers may have newer data, or serve as a second cluster",
                format!("the plan knows {known} members, and the data lists {}", voters.join(", ")),
                Advice::by_hand(
                    "Add the missing servers to the config file. If they no longer exist, make sure that their machines are off.",
                ),
            )
        })
    }
}
