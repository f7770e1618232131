//! A server ends without being asked to, and its service starts it again.

use super::effects::{claim_elections, claim_past, count_elections, describe_elections};
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::{Evidence, Period};
use crate::explain::harm::{growth, outage};
use crate::explain::words::{format_size, join_names};
use crate::facts::history::ElectionCause;
use crate::facts::history::Level;
use crate::logs::abridge_to_row;
use std::collections::BTreeSet;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let harm = evidence.find_harm(HarmKind::Crashes);
    let killed = evidence.list_members().find(|member| growth::was_just_killed_for_memory(member, evidence));
    let members: BTreeSet<&str> = harm
        .iter()
        .flat_map(|harm| &harm.members)
        .chain(killed.map(|member| &member.name))
        .map(String::as_str)
        .collect();
    members.first()?;
    let names = join_names(&members);
    let mut fatal = evidence
        .activity
        .history
        .iter()
        .flat_map(|history| &history.messages)
        .filter(|group| group.level == Level::Fatal);
    let last_words = fatal
        .find(|group| group.members.keys().any(|member| members.contains(member.as_str())))
        .map(|group| abridge_to_row(&group.example));
    let (title, figure, aid, fix) = match (killed, last_words) {
        (Some(member), _) => (
            format!("the kernel kills {} at its memory limit", member.name),
            member
                .process
                .heap_limit_bytes
                .zip(member.process.memory_limit_bytes)
                .filter(|(heap, limit)| *heap as f64 > 0.8 * *limit as f64)
                .map(|(heap, _)| format!("Its heap alone may grow to {} (-Xmx).", format_size(heap as f64))),
            "Raise the memory limit of its unit or pod, one member at a time. Keep -Xmx of a JVM below three quarters of it.",
            "Find what takes the memory once it has run for a while: `quorate diagnose --symptom memory`.",
        ),
        (None, Some(line)) => (
            format!("{names} crashed"),
            Some(format!("Log: {line}")),
            "Give that run's log to `quorate inspect`, which knows many of these errors.",
            "Check the version for known bugs: `quorate check --only versions`.",
        ),
        (None, None) => (
            format!("something kills {names}"),
            Some("Its log has no error and no shutdown before the next start.".to_owned()),
            "See who ended it: `journalctl -k | grep -i kill` for a lack of memory, or the events of its pod for a liveness probe.",
            "Raise the memory limit, or relax the probe. A liveness probe must pass while there is no leader.",
        ),
    };
    let elections = count_elections(&[ElectionCause::Restart, ElectionCause::NotKnown], &members, evidence);
    let periods: Vec<Period> =
        outage::list_ends(evidence).iter().map(|end| Period { first: end.time, last: end.until }).collect();
    let explanation = Explanation::new("crashes", title)
        .on_members(&members)
        .because(figure)
        .because(describe_elections(
            count_elections(&[ElectionCause::Restart], &members, evidence),
            "one of these ends",
        ))
        .explaining_all([
            (HarmKind::Crashes, 0.7),
            claim_elections(elections),
            (HarmKind::Memory, if killed.is_some() { 0.45 } else { 0.0 }),
        ])
        .explaining_all(claim_past(&periods, evidence))
        .absorbing(&["restarts"]);
    Some(explanation.advising(
        aid,
        fix,
        "`systemctl status` or `kubectl describe pod` shows how the last run ended.",
    ))
}
