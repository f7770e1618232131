//! A member was told to stop, and nothing has started it again. The check `start-failure` says more where it knows the service.

use super::effects::{claim_elections, count_elections};
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::words::{agree, join_names};
use crate::facts::history::{ElectionCause, EventKind};
use std::collections::BTreeSet;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let harm = evidence.find_harm(HarmKind::Outage).or(evidence.find_harm(HarmKind::MemberOut))?;
    let find_stop = |name: &String| {
        let changes = evidence
            .list_events(&[EventKind::Start, EventKind::Stop, EventKind::Exit])
            .filter(|event| event.member == *name);
        changes
            .max_by_key(|event| event.until)
            .filter(|last| last.kind == EventKind::Stop && !evidence.runs(name))
    };
    let stops: Vec<_> = harm.members.iter().filter_map(find_stop).collect();
    let last = stops.iter().map(|stop| stop.until).max()?;
    let members: BTreeSet<&str> = stops.iter().map(|stop| stop.member.as_str()).collect();
    let explanation = Explanation::new(
        "member-down",
        format!("{} {} stopped", join_names(&members), agree(members.len(), "was", "were")),
    )
    .on_members(&members)
    .because(format!(
        "The last shutdown was at {}, on request, and no start has followed.",
        last.strftime("%T UTC")
    ))
    .explaining_all([
        (harm.kind, 0.8),
        claim_elections(count_elections(&[ElectionCause::Restart], &members, evidence)),
    ]);
    Some(explanation.advising(
        "Unless it was stopped on purpose, start its service again, on its own data.",
        "Enable the service, and find who stopped it.",
        "`systemctl status` on that host.",
    ))
}
