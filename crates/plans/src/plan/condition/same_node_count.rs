use crate::plan::prelude::*;

/// The servers of ZooKeeper have the same number of nodes. A server with other data reports no error, and only this shows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SameNodeCount {
    /// How many servers must report theirs.
    pub servers: usize,
}

struct NodeCount<'a> {
    server: &'a str,
    zxid: u64,
    nodes: u64,
}

#[async_trait(?Send)]
impl Condition for SameNodeCount {
    fn describe(&self) -> String {
        "all servers have the same number of nodes".to_owned()
    }

    fn scope(&self) -> Scope<'_> {
        Scope::AnyHost
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let facts = driver.observe_starting_members().await;
        let serving = facts.native.zookeeper().into_iter().flat_map(|native| native.serving_members());
        let counts = serving.filter_map(|(member, srvr)| {
            Some(NodeCount { server: &member.endpoint, zxid: srvr.zxid, nodes: srvr.nodes? })
        });
        Ok(self.compare_counts(&counts.collect::<Vec<_>>()))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        model.list_quorums().iter().any(|quorum| quorum.len() >= self.servers)
    }
}

impl SameNodeCount {
    /// Clients write while the servers are asked: each transaction between two answers may make one node of difference. One that
    /// makes more only delays the result until the next check.
    fn compare_counts(&self, counts: &[NodeCount<'_>]) -> CheckResult {
        if counts.len() < self.servers {
            return CheckResult::Unknown(format!("{} of {} servers report it", counts.len(), self.servers));
        }
        let agree = |one: &NodeCount<'_>, other: &NodeCount<'_>| {
            let between = if one.zxid >> 32 == other.zxid >> 32 { one.zxid.abs_diff(other.zxid) } else { 0 };
            one.nodes.abs_diff(other.nodes) <= between
        };
        met_or(counts.iter().all(|one| counts.iter().all(|other| agree(one, other))), || {
            let each =
                counts.iter().map(|one| format!("{} has {} at zxid {:#x}", one.server, one.nodes, one.zxid));
            let each = each.collect::<Vec<_>>().join(", ");
            format!("{each}: see `quorate runbook show zookeeper-data-divergence`")
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_writes_between_the_answers_explain_a_difference() {
        let compare = |servers, zxid, nodes| {
            let first = NodeCount { server: "a", zxid: 0x2_0000_0005, nodes: 100 };
            SameNodeCount { servers }.compare_counts(&[first, NodeCount { server: "b", zxid, nodes }])
        };
        assert_eq!(compare(2, 0x2_0000_0005, 100), CheckResult::Yes);
        assert_eq!(compare(2, 0x2_0000_0008, 103), CheckResult::Yes);
        for (zxid, nodes) in [(0x2_0000_0005, 101), (0x2_0000_0008, 2443), (0x1_0000_0005, 99)] {
            assert!(matches!(compare(2, zxid, nodes), CheckResult::No(_)), "{zxid:#x}: {nodes}");
        }
        assert!(matches!(compare(3, 0x2_0000_0005, 100), CheckResult::Unknown(_)));
    }
}
