//! Servers that answer but are not in the raft configuration that counts: new, removed, copied, or of another cluster.

use super::merge::MemberMerger;
use super::response::MemberStatus;
use crate::facts::{ListedMember, Member, Role};
use std::rc::Rc;

impl MemberMerger<'_> {
    pub(super) fn merge_unlisted(&self) -> Vec<Member> {
        let mut unlisted: Vec<&MemberStatus> = Vec::new();
        for status in self.responses.statuses.iter().map(Rc::as_ref) {
            let known = self.find_listed(status).into_iter().chain(unlisted.iter().copied());
            if status.agent.is_ok() && !known.into_iter().any(|other| is_same_server(status, other)) {
                unlisted.push(status);
            }
        }
        unlisted.into_iter().filter_map(|status| self.merge_unlisted_server(status)).collect()
    }

    /// The listed server with its id.
    fn find_listed(&self, status: &MemberStatus) -> Option<&MemberStatus> {
        let id = status.node_id()?;
        self.find_status(id, self.list.get(id)?)
    }

    fn merge_unlisted_server(&self, status: &MemberStatus) -> Option<Member> {
        let agent = status.agent.as_ref().ok()?;
        let listed = ListedMember {
            name: agent.config.node_name.clone(),
            voter: false,
            peer_urls: status.rpc_address().into_iter().collect(),
            client_urls: Vec::new(),
        };
        let member = self.build_member(&agent.config.node_id, &listed, Some(status), Some(status));
        Some(Member { role: Role::Unlisted, ..member })
    }
}

/// Whether both addresses lead to the same process. A copy has the same id, but not the same RPC address.
fn is_same_server(one: &MemberStatus, other: &MemberStatus) -> bool {
    one.node_id() == other.node_id() && one.rpc_address() == other.rpc_address()
}
