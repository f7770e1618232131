//! Writes of the log to the disk take long, always or in stalls.

use super::effects::{
    claim_absence, claim_elections, claim_past, claim_wait, count_elections, describe_elections, move_leader,
};
use super::{bad_network, cpu_starved, heavy_writes};
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::{Evidence, Period, find_period};
use crate::explain::harm::growth;
use crate::explain::words::{agree, count_times, describe_usual, format_size, format_wait, join_names};
use crate::facts::BackendKind;
use crate::facts::SyncLatency;
use crate::facts::activity::{Counter, MemberActivity, Stage, Usage};
use crate::facts::history::{ElectionCause, EventKind, SignKind};
use std::collections::BTreeSet;

/// etcd's hardware guide asks for less at the 99th percentile.
const LEAST_SYNC_MS: f64 = 10.0;
/// A disk that is busy for so much of each second has a queue, which makes waits of any length.
const SATURATED: f64 = 0.7;

/// Measures the sync time by the member's own timer. Vault's standbys may publish none, but a heartbeat skips the disk that replication
/// waits for.
fn measure_sync(member: &MemberActivity, evidence: &Evidence<'_>) -> Option<f64> {
    let of_peer = |stage| {
        evidence
            .list_stages(stage)
            .find(|(_, time)| time.peer.as_ref() == Some(&member.name))
            .map(|(_, time)| time.mean_ms)
    };
    let by_leader = || {
        let difference = (of_peer(Stage::Append)? - of_peer(Stage::Heartbeat)?).max(0.0);
        (!bad_network::loses_packets(evidence)).then_some(difference)
    };
    member.usage.as_ref().and_then(Usage::sync_ms).or_else(by_leader)
}

/// An fsync also takes long if the server does not run when it returns.
fn is_held_up_otherwise(member: &MemberActivity) -> bool {
    cpu_starved::is_starved(member) || growth::has_full_heap(member)
}

pub(in crate::explain) fn is_ruled_out(evidence: &Evidence<'_>) -> bool {
    let wait_ms = evidence.find_harm(HarmKind::Slow).map_or(0.0, |harm| harm.size);
    evidence
        .list_members()
        .all(|member| measure_sync(member, evidence).is_some_and(|ms| ms < LEAST_SYNC_MS.max(wait_ms / 20.0)))
}

/// The members of which one fsync in a hundred since their start was slow enough to delay a heartbeat.
pub(super) fn list_slow_since_start<'a>(evidence: &Evidence<'a>) -> BTreeSet<&'a str> {
    let is_slow = |sync: &SyncLatency| !sync.slowest_only && sync.p99_low_ms >= 100.0;
    let names = evidence.list_members().map(|member| member.name.as_str());
    names
        .filter(|name| {
            evidence.find_member(name).and_then(|member| member.log_sync.known()).is_some_and(is_slow)
        })
        .collect()
}

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let members = || evidence.list_members().filter(|member| !is_held_up_otherwise(member));
    let measured: Vec<_> =
        members().filter_map(|member| Some((member, measure_sync(member, evidence)?))).collect();
    let worst_ms = measured.iter().map(|(_, ms)| *ms).fold(0.0, f64::max);
    let (mut slow, quick): (Vec<_>, Vec<_>) =
        measured.into_iter().partition(|(_, ms)| *ms >= LEAST_SYNC_MS.max(worst_ms / 4.0));
    let is_saturated = slow.iter().any(|(member, _)| {
        member.usage.as_ref().and_then(|usage| usage.rate(Counter::SyncSeconds)) >= Some(SATURATED)
    });
    let fit = if is_saturated { 0.9 } else { claim_wait(worst_ms, evidence).1 };
    slow.retain(|_| fit >= 0.5 && (evidence.find_harm(HarmKind::Slow).is_some() || worst_ms >= 100.0));

    let stalls: Vec<_> = evidence
        .list_events(&[EventKind::DiskStall])
        .filter(|stall| members().any(|member| member.name == stall.member))
        .collect();
    // A leader's heartbeats wait for its disk. They date what the histogram shows.
    let slow_before = list_slow_since_start(evidence);
    let late: Vec<_> = evidence
        .list_signs(&[SignKind::LateHeartbeat])
        .filter(|sign| slow_before.contains(sign.member.as_str()))
        .collect();
    let periods: Vec<Period> = stalls
        .iter()
        .map(|stall| find_period(stall))
        .chain(late.iter().map(|sign| Period::from_sign(sign)))
        .collect();

    let now: BTreeSet<&str> = slow.iter().map(|(member, _)| member.name.as_str()).collect();
    let mut named = now.clone();
    named.extend(
        stalls
            .iter()
            .map(|stall| stall.member.as_str())
            .chain(slow_before.iter().copied().filter(|_| !late.is_empty())),
    );
    let first = evidence.list_members().find(|member| named.contains(member.name.as_str()))?;
    let usual = describe_usual(
        slow.iter().find_map(|(member, _)| member.usage.as_ref()?.find_stage(Stage::Sync)?.usual_ms),
        worst_ms,
    );
    let peers = quick
        .iter()
        .map(|(_, ms)| *ms)
        .reduce(f64::max)
        .map(|ms| format!("; the other members need {}", format_wait(ms)))
        .unwrap_or_default();
    let longest = stalls.iter().filter_map(|stall| stall.worst_ms).reduce(f64::max);
    let count = stalls.iter().map(|stall| stall.count).fold(0, u64::saturating_add);
    let unexplained: &[ElectionCause] = if now.is_empty() && late.is_empty() {
        &[]
    } else {
        &[ElectionCause::Pause, ElectionCause::NotKnown]
    };
    let elections = count_elections(&[&[ElectionCause::DiskStall], unexplained].concat(), &named, evidence);
    let title = format!(
        "the {} of {} {} slow",
        agree(named.len(), "disk", "disks"),
        join_names(&named),
        agree(named.len(), "is", "are")
    );
    let explanation = Explanation::new("slow-disk", title)
        .on_members(&named)
        .because((!now.is_empty()).then(|| format!("An fsync takes {}{usual}, and each write waits for it{peers}.", format_wait(worst_ms))))
        .because(longest.map(|ms| format!("An fsync stalled {}, for up to {}.", count_times(count), format_wait(ms))))
        .because((now.is_empty() && longest.is_none()).then(|| "The leader's heartbeats were late then, and more than 1% of the fsyncs since the start took over 100 ms.".to_owned()))
        .because(describe_elections(count_elections(&[ElectionCause::DiskStall], &named, evidence), "a stall"))
        .although(heavy_writes::find_heavy_rate(evidence).map(|bytes| format!("Clients write {} a second, which may be too much for a sound disk.", format_size(bytes))))
        .explaining_all([(HarmKind::Slow, if now.is_empty() { 0.0 } else { fit }), claim_elections(elections)])
        .explaining_all(claim_past(&periods, evidence))
        .explaining_all(claim_absence(&now, 0.9, evidence))
        .explaining_all(claim_absence(&named, if periods.is_empty() { 0.0 } else { 0.85 }, evidence))
        .absorbing(&["stalls", "wal-fsync", "shared-disk", "backend-commit", "log-store", "peer-network"]);
    Some(advise(explanation, first, &named, evidence))
}

fn advise(
    explanation: Explanation,
    first: &MemberActivity,
    named: &BTreeSet<&str>,
    evidence: &Evidence<'_>,
) -> Explanation {
    let device = first.process.disk_device.as_deref().unwrap_or("that disk");
    let search = match evidence.find_failure("shared-disk") {
        Some(shared) => format!("Stop or move what shares the disk; {}.", shared.summary),
        None => format!("Find what else uses {device}: `pidstat -d 5`."),
    };
    let aid = move_leader(named, evidence).map_or(search.clone(), |handover| format!("{handover} {search}"));
    let fix = match evidence.backend {
        BackendKind::Etcd => {
            "Give the log a fast disk of its own (--wal-dir). A cloud volume may need more IOPS."
        }
        BackendKind::Zookeeper => {
            "Give the transaction log a fast disk of its own (dataLogDir). A cloud volume may need more IOPS."
        }
        BackendKind::Consul | BackendKind::Vault => {
            "Give the data directory a fast disk of its own. A cloud volume may need more IOPS."
        }
    };
    explanation.advising(aid, fix, "On that host, `quorate probe disk DIR` times fsyncs without the server.")
}
