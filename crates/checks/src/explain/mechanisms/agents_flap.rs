//! Consul's agents miss the probes of gossip, and are marked as failed again and again.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::harm::refusals;
use crate::explain::words::count_times;
use crate::value::format_count;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    evidence.find_harm(HarmKind::AgentsFail)?;
    let failures = refusals::add_up_failed_agents(evidence)?;
    let (title, aid, share) = match failures.find_culprit() {
        Some(node) => (
            format!("the agent {node} does not answer gossip in time"),
            "Check the CPU and memory of that node, and that UDP and TCP port 8301 are open to it.",
            0.9,
        ),
        None => (
            "gossip between the agents is disturbed".to_owned(),
            "Check that UDP and TCP port 8301 are open between all nodes, and look for nodes without free CPU.",
            0.5,
        ),
    };
    let (most, count) = failures.subjects.first()?;
    let explanation = Explanation::new("agents-flap", title)
        .about(failures.find_culprit())
        .because(format!(
            "{most} failed and came back {}; {} affected in all.",
            count_times(*count),
            format_count(failures.subjects.len(), "agent")
        ))
        .although("The servers cannot tell an agent that stalls from one whose packets are lost.".to_owned());
    Some(explanation.explaining(HarmKind::AgentsFail, share).advising(
        aid,
        "Reserve CPU for the agents. On a slow network, raise gossip_lan.probe_timeout and suspicion_mult on all of them.",
        "The log of that agent has \"Refuting a suspect message\".",
    ))
}
