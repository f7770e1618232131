//! Plans for a Consul survivor that may have been restarted.

use crate::facts::{GossipServer, NativeFacts, Observed, RaftStats};
use crate::plan::{AnyCondition, AnyOperation, Step};
use crate::recover::planner::build_plan;
use crate::recover::situation::Situation;
use crate::recover::testing::consul_situation;

#[test]
fn no_step_depends_on_the_snapshot_of_a_consul_survivor() {
    // A restarted server that has granted a vote has a last contact, and no commit index.
    for (commit_index, is_asked) in [(20, true), (0, false)] {
        let mut situation = Situation { alone: true, ..consul_situation(false) };
        situation.sites.get_mut("n1").expect("a site").raft.files =
            vec!["raft.db".into(), "peers.info".into()];
        let NativeFacts::Consul(facts) = &mut situation.facts.native else { unreachable!("it is Consul") };
        let raft = RaftStats { last_log_term: 2, last_log_index: 20, commit_index, ..RaftStats::default() };
        facts.members[0].raft = Observed::Known(RaftStats { last_contact_ms: Some(5.0), ..raft });
        let steps = build_plan(&situation).expect("a plan").steps;
        let saving = steps.iter().position(|step| step.id.ends_with("-snapshot-n1"));
        assert_eq!(saving.is_some(), is_asked);
        let conditions =
            format!("{:?}", steps.iter().map(|step| (&step.pre, &step.effect)).collect::<Vec<_>>());
        assert!(!conditions.contains("evidence/before"), "{conditions}");
        let checks_log =
            |step: &Step| step.pre.iter().any(|pre| matches!(pre, AnyCondition::LogReplayable(_)));
        assert_eq!(steps.iter().position(checks_log), Some(saving.map_or(0, |at| at + 1)));
    }
}

#[test]
fn a_survivor_that_has_forgotten_the_lost_servers_is_told_their_addresses() {
    let list_joined = |rpc_port: u16| {
        let mut situation = consul_situation(false);
        for member in &mut situation.facts.common.members {
            member.peer_urls = vec![format!("{}:8300", member.name)];
        }
        let NativeFacts::Consul(facts) = &mut situation.facts.native else { unreachable!("it is Consul") };
        let (address, gossip_address) = (format!("n1:{rpc_port}"), "n1:9301".to_owned());
        let own = GossipServer { name: "n1".into(), address, gossip_address, ..GossipServer::default() };
        facts.members[0].gossip = Observed::Known(vec![own]);
        let steps = build_plan(&situation).expect("a plan").steps.into_iter();
        let joined = steps.filter_map(|step| match step.action {
            AnyOperation::JoinGossip(join) => Some(join.address),
            _ => None,
        });
        joined.collect::<Vec<_>>()
    };
    assert_eq!(list_joined(8300), ["n2:9301", "n3:9301"]);
    assert!(list_joined(8310).is_empty(), "each server has its own ports");
}
