use crate::facts::Role;
use crate::membership::MembershipChange;
use crate::plan::member_change::find_change_in_list;
use crate::plan::prelude::*;
use crate::quorum;

/// The cluster shows a change of its members, or does not.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MembersChanged {
    /// The change.
    pub change: MembershipChange,
    /// Whether it must be made.
    pub is_made: bool,
}

#[async_trait(?Send)]
impl Condition for MembersChanged {
    fn describe(&self) -> String {
        format!("the member list is {}", if self.is_made { "changed" } else { "unchanged" })
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        // The member that was removed may have been the only one that this machine can ask.
        let was_seen =
            driver.changes.borrow().iter().any(|asked| asked.change == self.change && asked.end.is_ok());
        let is_made = was_seen || {
            let facts =
                driver.observe_same_cluster().await.map_err(crate::plan::supervisor::Delay::into_reason)?;
            let quorum = quorum::assess_quorum(&facts.common);
            // A rollback that starts a server may be what brings the quorum back. If its removal is committed later, it exits.
            let has_list = facts.common.unconfirmed_membership_reason().is_none();
            if !(quorum.state.is_serving() || !self.is_made && has_list) {
                return Err(ErrorChain::msg(quorum.why));
            }
            match &self.change {
                MembershipChange::MoveLeader { id } => {
                    facts.common.find_member(id).is_some_and(|member| member.role == Role::Leader)
                }
                change => find_change_in_list(change, &facts.common.listed_members()).is_some(),
            }
        };
        let found =
            if is_made { "the member list is already changed" } else { "the member list is not changed" };
        Ok(met_or(is_made == self.is_made, || found.into()))
    }
}
