//! Elections that were asked for, or that the protocol needs.

use super::effects::{ElectionCounts, claim_elections, describe_elections};
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::harm::outage;
use crate::facts::history::ElectionCause;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let elections = outage::list_unplanned(evidence);
    let count = |causes: &[ElectionCause]| ElectionCounts {
        own: elections.iter().filter(|election| causes.contains(&election.cause)).count(),
        all: elections.len(),
    };
    let rollovers = count(&[ElectionCause::Rollover]);
    let asked = count(&[ElectionCause::Handover, ElectionCause::Restart]);
    if rollovers.own > asked.own {
        let explanation =
            Explanation::new("zxid-rollover", "the leader uses up the 2^32 transactions of its epoch")
                .because(describe_elections(rollovers, "a rollover"));
        return Some(
            explanation.explaining_all([claim_elections(rollovers)]).absorbing(&["zxid-rollover"]).advising(
                "Restart the leader at a quiet time before the next one, which begins a new epoch.",
                "Make the busiest clients write less, or join their writes with multi.",
                "`quorate check --only zxid-rollover` shows how far the epoch is.",
            ),
        );
    }
    let explanation =
        Explanation::new("planned-elections", "something keeps stopping the leader, or moves the leadership")
            .because(describe_elections(asked, "a stop or a handover")?);
    Some(explanation.explaining(HarmKind::Elections, 0.95 * claim_elections(asked).1).absorbing(&["restarts"]).advising(
        "Find what runs at those times: a liveness probe, an operator, a job or configuration management.",
        "Restart members only when something has changed, and the leader last: `quorate restart`.",
        "`quorate diagnose -v` has the times on its timeline.",
    ))
}
