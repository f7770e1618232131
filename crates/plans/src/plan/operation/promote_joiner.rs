use super::{ChangeMembers, StartService};
use crate::facts::Member;
use crate::membership::MembershipChange;
use crate::plan::member_ref::CatchUp;
use crate::plan::prelude::*;

/// Waits until a new member has caught up, and gives it a vote. It has no id while the plan is made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PromoteJoiner {
    /// Its name.
    pub name: String,
    /// Its peer URLs; none for Consul, which knows it by its name.
    pub peer_urls: Vec<String>,
    /// Its service: it is started if it does not run, and the wait ends early if it does not stay so.
    pub started: StartService,
}

#[async_trait(?Send)]
impl Operation for PromoteJoiner {
    fn resources(&self) -> Vec<Resource<'_>> {
        self.started.resources()
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        self.started.apply(driver, consent).await?;
        // Its URL may have been corrected since; it has no name until it has connected.
        let is_joiner = |member: &&Member| {
            member.name == self.name
                || member.peer_urls.iter().any(|url| self.peer_urls.contains(url))
                || !member.started && !member.voter && member.name.is_empty()
        };
        let mut catch_up = CatchUp::default();
        let look = async || {
            let facts = driver.observe_same_cluster().await?;
            let found = match facts
                .common
                .members
                .iter()
                .filter(is_joiner)
                .min_by_key(|member| member.name != self.name)
            {
                Some(member) if !member.started => Err(Delay::Expected(format_err!(
                    "it has not connected: its server must listen at {}, the peer URL of member {}",
                    member.peer_urls.join(","),
                    member.id
                ))),
                Some(member) => {
                    let joiner = MemberRef { name: self.name.clone(), ..member.into() };
                    catch_up.check(&facts, &joiner).map(|()| joiner.id)
                }
                None => Err(Delay::Expected(format_err!("{} is not in the member list", self.name))),
            };
            if found.is_err() {
                self.started.check_runs(driver).await?;
            }
            found
        };
        let id = driver.wait_until(look).await.with_context(|| format!("{} has not joined", self.name))?;
        ChangeMembers { change: MembershipChange::Promote { id }, later: Vec::new() }
            .apply(driver, consent)
            .await
    }
}
