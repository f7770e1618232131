use crate::plan::member_ref::check_members_serve;
use crate::plan::prelude::*;

/// These members serve, and `check --before-restart` allows the restart of one. It is waited for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MayRestart {
    /// The member that restarts.
    pub member: MemberRef,
    /// Those that served when the plan was made, or have been started since.
    pub serving: Vec<MemberRef>,
    /// Checks whose findings do not forbid the restart.
    pub skipped: Vec<String>,
}

#[async_trait(?Send)]
impl Condition for MayRestart {
    fn describe(&self) -> String {
        format!("a restart of {} is safe", self.member.name)
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let supervisor = driver.supervisor()?;
        let look = async || {
            let facts = driver.observe_same_cluster().await?;
            check_members_serve(&facts.common, &self.serving)?;
            let name =
                self.member.find(&facts.common).map_or_else(|| self.member.name.clone(), |m| m.label());
            match supervisor.judge_restart(facts, &name, &self.skipped) {
                CheckResult::Yes => Ok(()),
                CheckResult::No(why) | CheckResult::Unknown(why) => {
                    Err(Delay::Surprise(ErrorChain::msg(why)))
                }
            }
        };
        met_unless(driver.wait_until(look).await)
    }
}
