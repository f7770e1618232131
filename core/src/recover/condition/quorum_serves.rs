use crate::facts::{Facts, Member, TroubleKind};
use crate::quorum::{self, QuorumState};
use crate::recover::prelude::*;

/// The cluster has a quorum, and at least so many voters serve.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuorumServes {
    /// Number of voters.
    pub voters: usize,
}

impl Condition for QuorumServes {
    fn describe(&self) -> String {
        format!("the cluster has a quorum, and {} voters serve", self.voters)
    }

    fn scope(&self) -> Scope<'_> {
        Scope::AnyHost
    }

    fn check<'a>(&'a self, driver: &'a LiveDriver) -> CheckFuture<'a> {
        Box::pin(async move {
            let facts = driver.observe_starting_members().await;
            let quorum = quorum::assess_quorum(&facts.common);
            let serving = quorum.serving + count_voters_seen_by_leader(&facts);
            Ok(match quorum.state {
                QuorumState::Unknown => CheckResult::Unknown(quorum.why),
                state if state.is_serving() && serving >= self.voters => CheckResult::Yes,
                _ => CheckResult::No(format!("{serving} serve: {}", quorum.why)),
            })
        })
    }
}

/// By default, Consul serves HTTP on loopback only. Then autopilot on the leader reports whether another server follows it.
fn count_voters_seen_by_leader(facts: &Facts) -> usize {
    let Some(health) = facts.native.consul().and_then(|consul| consul.health.known()) else { return 0 };
    let is_hidden = |voter: &&Member| {
        let kind = voter.trouble.as_ref().map(|trouble| trouble.kind);
        !voter.reachable
            && kind.is_some_and(|kind| kind == TroubleKind::AddressUnknown || kind.means_out_of_reach())
    };
    let hidden = facts.common.voters().filter(is_hidden).filter_map(|voter| health.servers.get(&voter.id));
    hidden.filter(|server| server.healthy && server.voter).count()
}
