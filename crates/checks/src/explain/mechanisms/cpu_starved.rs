//! A server is ready to run, and gets no CPU: at its limit, under a hypervisor, or beside other programs.

use super::effects::{claim_absence, claim_elections, claim_wait, count_elections};
use super::pause;
use crate::explain::answer::{Explanation, HarmKind, Span};
use crate::explain::evidence::{Evidence, find_period};
use crate::explain::words::{format_wait, join_names};
use crate::facts::activity::CpuWait;
use crate::facts::activity::MemberActivity;
use crate::facts::history::ElectionCause;
use std::collections::BTreeSet;

/// The same threshold as in the check `process-limits`.
const MUCH_PERCENT: f64 = 25.0;
/// On a busy machine that is fair to it, a server waits half of its time, but only a millisecond or two for each turn.
const WAITING_PERCENT: f64 = 75.0;
const LONG_TURN_MS: f64 = 5.0;

enum Shortage {
    Limit { cores: f64, percent: f64 },
    Hypervisor { percent: f64 },
    Neighbours(CpuWait),
}

fn find_shortage(member: &MemberActivity) -> Option<Shortage> {
    let process = &member.process;
    let throttled = process
        .cpu_limit_cores
        .zip(process.throttled_percent)
        .filter(|(_, percent)| *percent >= MUCH_PERCENT);
    let stolen =
        process.machine.map(|machine| machine.steal_percent).filter(|percent| *percent >= MUCH_PERCENT);
    let waited =
        process.cpu_wait.filter(|wait| wait.percent >= WAITING_PERCENT && wait.mean_ms >= LONG_TURN_MS);
    let limit = throttled.map(|(cores, percent)| Shortage::Limit { cores, percent });
    limit.or(stolen.map(|percent| Shortage::Hypervisor { percent })).or(waited.map(Shortage::Neighbours))
}

pub(super) fn is_starved(member: &MemberActivity) -> bool {
    find_shortage(member).is_some()
}

pub(in crate::explain) fn is_ruled_out(evidence: &Evidence<'_>) -> bool {
    evidence.list_members().all(|member| {
        !is_starved(member) && member.process.cpu_wait.is_some_and(|wait| wait.mean_ms < LONG_TURN_MS)
    })
}

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    /// A request passes several threads on two members, and each waits for its turn.
    const TURNS: f64 = 10.0;
    let starved: Vec<_> =
        evidence.list_members().filter_map(|member| Some((member, find_shortage(member)?))).collect();
    let (first, shortage) = starved.iter().max_by_key(|(member, _)| evidence.leads(&member.name))?;
    let members: BTreeSet<&str> = starved.iter().map(|(member, _)| member.name.as_str()).collect();
    let (names, name) = (join_names(&members), &first.name);
    let (reason, figure, aid, fix) = match shortage {
        Shortage::Limit { cores, percent } => (
            "a CPU limit throttles",
            format!(
                "{name} used up its {cores:.2} cores in {percent:.0}% of the periods, and stood still for the rest of each."
            ),
            "Raise the CPU limit of the unit or pod, one member at a time.",
            "Set only a CPU request, and no limit.",
        ),
        Shortage::Hypervisor { percent } => (
            "other virtual machines take the CPUs of",
            format!("The hypervisor of {name} gave {percent:.0}% of its CPU time to others."),
            "Move the virtual machine to another host, or check its CPU credits.",
            "Use a machine type with dedicated CPUs.",
        ),
        Shortage::Neighbours(wait) => (
            "other programs take the CPUs of",
            format!(
                "{name} waited for a CPU {:.0}% of the time that it wanted one, {} for each turn.",
                wait.percent,
                format_wait(wait.mean_ms)
            ),
            "Find them on that host, and stop or limit them: `top -b -n 1 | head -n 15`.",
            "Give the servers CPUs of their own, or a higher CPUWeight in their unit.",
        ),
    };
    let turn_ms = starved
        .iter()
        .filter_map(|(member, _)| member.process.cpu_wait)
        .map(|wait| wait.mean_ms)
        .reduce(f64::max);
    let (_, fit) = claim_wait(turn_ms.map_or(f64::MAX, |ms| ms * TURNS), evidence);
    let elections = count_elections(
        &[ElectionCause::Pause, ElectionCause::NotKnown, ElectionCause::Link],
        &members,
        evidence,
    );
    // A server that waits long enough for a CPU notices it as a pause.
    let pauses =
        pause::list_pauses(evidence).into_iter().filter(|pause| members.contains(pause.member.as_str()));
    let is_pausing = pauses.map(|pause| evidence.to_span(find_period(pause))).any(Span::goes_on);
    let least_fit = match shortage {
        _ if is_pausing => 1.0,
        Shortage::Neighbours(_) => 0.0,
        Shortage::Limit { .. } | Shortage::Hypervisor { .. } => 0.6,
    };
    let explanation = Explanation::new("cpu-starved", format!("{reason} {names}"))
        .on_members(&members)
        .because(figure)
        .explaining(HarmKind::Slow, fit.max(least_fit))
        .explaining_all([claim_elections(elections), (HarmKind::SessionsLost, 0.5)])
        .explaining_all(claim_absence(&members, 0.9, evidence))
        .absorbing(&[
            "process-limits",
            "stalls",
            "wal-fsync",
            "backend-commit",
            "peer-network",
            "peer-links",
        ]);
    Some(explanation.advising(
        aid,
        fix,
        "On that host, `pidstat -u 5` shows the wait of the server as %wait.",
    ))
}
