use crate::diagnostic;
use crate::plan::prelude::*;

/// These members answer, so they take part in the next election.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MembersAnswer {
    /// Their client URLs.
    pub endpoints: Vec<String>,
}

#[async_trait(?Send)]
impl Condition for MembersAnswer {
    fn describe(&self) -> String {
        format!("the servers at {} answer", self.endpoints.join(", "))
    }

    fn scope(&self) -> Scope<'_> {
        Scope::AnyHost
    }

    /// One that has just been started reads its snapshot first.
    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let limit = Deadline::after(driver.limits.service);
        loop {
            let members = driver.observe_members().await.common.members;
            let answers = |url: &&String| {
                members.iter().any(|one| one.reachable && one.endpoint.as_ref() == Some(*url))
            };
            match self.endpoints.iter().find(|url| !answers(url)) {
                None => return Ok(CheckResult::Yes),
                Some(url) if limit.remaining().is_zero() => {
                    return Ok(CheckResult::No(format!("{url} does not")));
                }
                Some(_) => diagnostic::pause(limit.poll_interval(POLL_INTERVAL)).await,
            }
        }
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        self.endpoints.iter().all(|url| model.served_cluster(url).is_some())
    }
}
