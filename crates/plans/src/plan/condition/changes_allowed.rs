use crate::membership::{self, ChangeVerdict, MembershipChange};
use crate::plan::prelude::*;
use crate::quorum;

/// Neither the quorum nor a finding forbids these changes of members. It is waited for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ChangesAllowed {
    /// In order.
    pub changes: Vec<MembershipChange>,
    /// A member whose server is stopped first: the others must have a quorum without it.
    pub stopped: Option<MemberRef>,
    /// Whether that member is replaced only because it does not answer.
    pub is_dead: bool,
}

#[async_trait(?Send)]
impl Condition for ChangesAllowed {
    fn describe(&self) -> String {
        "the change is still safe".to_owned()
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let supervisor = driver.supervisor()?;
        let look = async || {
            let facts = driver.observe_same_cluster().await?;
            let common = &facts.common;
            for planned in membership::plan_changes(common, &self.changes) {
                if let ChangeVerdict::Refused { why, .. } = planned.forecast.verdict {
                    return Err(Delay::Surprise(ErrorChain::msg(why)));
                }
            }
            if let Some(stopped) = &self.stopped {
                let name = &stopped.name;
                if self.is_dead && stopped.find(common).is_some_and(|member| member.reachable) {
                    return Err(Delay::Surprise(format_err!("{name} answers again")));
                }
                let others = quorum::list_serving_voters(common).filter(|voter| voter.id != stopped.id);
                if !quorum::have_quorum(common, others) {
                    return Err(Delay::Surprise(format_err!(
                        "the other voters have no quorum without {name}"
                    )));
                }
            }
            supervisor
                .find_forbidding_finding(&facts, &self.changes)
                .map_or(Ok(()), |why| Err(Delay::Surprise(ErrorChain::msg(why))))
        };
        met_unless(driver.wait_until(look).await)
    }
}
