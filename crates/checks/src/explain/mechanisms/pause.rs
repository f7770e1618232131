//! A server does not run for seconds: garbage collection, swapping, a frozen machine, or a signal.

use super::effects::{
    ElectionCounts, claim_absence, claim_elections, claim_past, count_elections, describe_elections,
    find_vacancy,
};
use super::slow_disk;
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::{Evidence, Period, find_period};
use crate::explain::harm::outage;
use crate::explain::words::{format_size, format_wait, join_names};
use crate::facts::BackendKind;
use crate::facts::history::{ElectionCause, EventKind, TimelineEvent};
use std::collections::BTreeSet;

/// A kernel also swaps out pages that a process never uses again.
const MUCH_SWAP_BYTES: u64 = 64 << 20;
/// etcd logs an fsync from 1 s on, and a heartbeat can wait for two.
const UNEXPLAINED_LATENESS_MS: f64 = 2000.0;

pub(super) fn list_pauses<'a>(evidence: &Evidence<'a>) -> Vec<&'a TimelineEvent> {
    // A heartbeat is also late after an fsync of less than a second, which etcd does not log.
    let slow_disks = slow_disk::list_slow_since_start(evidence);
    let has_slow_disk = |member: &str| {
        slow_disks.contains(member)
            || evidence.list_events(&[EventKind::DiskStall]).any(|stall| stall.member == member)
    };
    let late = evidence
        .list_events(&[EventKind::LateHeartbeat])
        .filter(|late| late.worst_ms >= Some(UNEXPLAINED_LATENESS_MS) && !has_slow_disk(&late.member));
    evidence.list_events(&[EventKind::Pause]).chain(late).collect()
}

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let (pauses, slow_disks) = (list_pauses(evidence), slow_disk::list_slow_since_start(evidence));
    let mut elections = outage::list_unplanned(evidence);
    let all = elections.len();
    elections.retain(|election| {
        election.cause == ElectionCause::Pause
            && !election.member.as_deref().is_some_and(|member| slow_disks.contains(member))
    });
    let suspended: BTreeSet<&str> = evidence
        .list_members()
        .filter(|member| member.process.is_suspended)
        .map(|member| member.name.as_str())
        .collect();
    let swapped = evidence.list_members().find_map(|member| {
        Some((&member.name, member.process.swapped_bytes.filter(|bytes| *bytes >= MUCH_SWAP_BYTES)?))
    });
    let mut members = suspended.clone();
    members.extend(
        pauses
            .iter()
            .map(|pause| pause.member.as_str())
            .chain(elections.iter().filter_map(|election| election.member.as_deref())),
    );
    members.extend(swapped.map(|(name, _)| name.as_str()));
    members.first()?;
    let around = elections.iter().map(|election| find_vacancy(election));
    let periods: Vec<Period> = pauses.iter().map(|pause| find_period(pause)).chain(around).collect();
    let longest = pauses.iter().filter_map(|pause| pause.worst_ms).reduce(f64::max);
    let (aid, fix) = match (evidence.backend, swapped) {
        _ if !suspended.is_empty() => {
            ("Let it go on: `kill -CONT PID`.", "Find the program or person that sent SIGSTOP.")
        }
        (_, Some(_)) => (
            "Free memory on that host: stop or move other programs.",
            "Turn off swap there, or set MemorySwapMax=0 in the unit.",
        ),
        (BackendKind::Zookeeper, None) => (
            "Look at those times in the GC log, and for swapping, CPU limits, and snapshots or migrations of the virtual machine.",
            "If pauses cannot be avoided, raise syncLimit and the clients' session timeouts above the longest.",
        ),
        (BackendKind::Etcd, None) => (
            FIND_PAUSE,
            "If pauses cannot be avoided, raise --election-timeout above the longest, on every member.",
        ),
        (BackendKind::Consul, None) => {
            (FIND_PAUSE, "If pauses cannot be avoided, raise performance.raft_multiplier on every server.")
        }
        (BackendKind::Vault, None) => {
            (FIND_PAUSE, "If pauses cannot be avoided, raise performance_multiplier on every server.")
        }
    };
    let explanation =
        Explanation::new("pause", format!("{} paused: the process did not run", join_names(&members)))
            .on_members(&members)
            .because(
                (!suspended.is_empty())
                    .then(|| format!("A signal has suspended {}.", join_names(&suspended))),
            )
            .because(longest.map(|ms| format!("The longest pause took {}.", format_wait(ms))))
            .because(describe_elections(
                ElectionCounts { own: elections.len(), all },
                "a pause of the leader",
            ))
            .because(elections.last().map(|last| format!("At the last one, {}.", last.evidence)))
            .because(swapped.map(|(name, bytes)| {
                format!("{name} has {} of its memory in swap.", format_size(bytes as f64))
            }))
            .explaining_all([
                claim_elections(count_elections(
                    if elections.is_empty() { &[] } else { &[ElectionCause::NotKnown] },
                    &members,
                    evidence,
                )),
                claim_elections(ElectionCounts { own: elections.len(), all }),
            ])
            .explaining(HarmKind::Slow, if swapped.is_some() || !suspended.is_empty() { 0.5 } else { 0.0 })
            .explaining_all(claim_past(&periods, evidence))
            .explaining_all(claim_absence(&suspended, 1.0, evidence))
            .explaining_all(claim_absence(
                &members,
                if periods.iter().any(|period| evidence.to_span(*period).goes_on()) { 0.6 } else { 0.0 },
                evidence,
            ))
            .absorbing(&["stalls", "election-causes", "process-limits", "jvm", "peer-links", "peer-network"]);
    Some(explanation.advising(
        aid,
        fix,
        "A loop such as `while sleep 1; do date; done` on that host has gaps if the whole machine pauses.",
    ))
}

const FIND_PAUSE: &str =
    "Look at those times for CPU limits, swapping, and snapshots or migrations of the virtual machine.";
