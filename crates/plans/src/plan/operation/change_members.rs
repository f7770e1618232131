use crate::membership::MembershipChange;
use crate::plan::member_change::{CONFIRM_TIMEOUT, ChangeExecution, ChangeResult};
use crate::plan::prelude::*;

/// Makes one change of the members, as soon as the quorum, the checks and the servers allow it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ChangeMembers {
    /// The change.
    pub change: MembershipChange,
    /// The changes after it: a finding that forbids one of them stops this one.
    pub later: Vec<MembershipChange>,
}

#[async_trait(?Send)]
impl Operation for ChangeMembers {
    fn resources(&self) -> Vec<Resource<'_>> {
        // Whichever voter answers.
        vec![Resource::Member("")]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let began = Deadline::after(std::time::Duration::ZERO);
        let execution = ChangeExecution {
            target: &driver.target,
            backend: driver.backend(),
            api: driver.backend().membership().context("its members cannot be changed")?,
            supervisor: driver.supervisor()?,
            look: &driver.observe_options(),
            cluster_id: driver.cluster_id.as_deref(),
            consent,
            timeout: driver.limits.ready,
            settle: CONFIRM_TIMEOUT,
        };
        let end = execution.make_change(&self.change, &self.later).await;
        let answer = end.as_ref().map(drop).map_err(|stop| ErrorChain::msg(stop.failure.to_string()));
        let result = ChangeResult { change: self.change.clone(), took_ms: began.elapsed_ms(), end };
        driver.changes.borrow_mut().push(result);
        answer
    }
}
