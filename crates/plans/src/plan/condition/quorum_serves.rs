use crate::facts::{Facts, Member, TroubleKind};
use crate::plan::prelude::*;
use crate::quorum::{self, QuorumState};
use crate::value::format_count;

/// The cluster has a quorum, and at least so many voters serve.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuorumServes {
    /// Number of voters.
    pub voters: usize,
    /// Ids of members that do not count, because the plan has left them out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub except: Vec<String>,
}

#[async_trait(?Send)]
impl Condition for QuorumServes {
    fn describe(&self) -> String {
        format!("the cluster has a quorum, with {} serving", format_count(self.voters, "voter"))
    }

    fn scope(&self) -> Scope<'_> {
        Scope::AnyHost
    }

    fn can_lapse(&self) -> bool {
        true
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let facts = driver.observe_starting_members().await;
        let quorum = quorum::assess_quorum(&facts.common);
        let counts = |voter: &&Member| !self.except.contains(&voter.id);
        let serving = quorum::list_serving_voters(&facts.common).chain(list_voters_seen_by_leader(&facts));
        let serving = serving.filter(counts).count();
        Ok(match quorum.state {
            QuorumState::Unknown => CheckResult::Unknown(quorum.why),
            state if state.is_serving() && serving >= self.voters => CheckResult::Yes,
            _ => CheckResult::No(format!("{serving} serve: {}", quorum.why)),
        })
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        let counts = |dir: &&PathBuf| !self.except.iter().any(|id| model.is_member(dir, id));
        model.list_quorums().iter().any(|quorum| quorum.iter().filter(counts).count() >= self.voters)
    }
}

/// By default, Consul serves HTTP on loopback only. Then autopilot on the leader reports whether another server follows it.
fn list_voters_seen_by_leader(facts: &Facts) -> Vec<&Member> {
    let Some(health) = facts.native.consul().and_then(|consul| consul.health.known()) else {
        return Vec::new();
    };
    let is_hidden = |voter: &&Member| {
        let kind = voter.trouble.as_ref().map(|trouble| trouble.kind);
        !voter.reachable
            && kind.is_some_and(|kind| kind == TroubleKind::AddressUnknown || kind.means_out_of_reach())
    };
    let follows =
        |voter: &&Member| health.servers.get(&voter.id).is_some_and(|server| server.healthy && server.voter);
    facts.common.voters().filter(is_hidden).filter(follows).collect()
}
