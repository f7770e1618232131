//! What can be said of harm without a cause: what is known, what is ruled out, and where to look next.

use super::answer::{Explanation, Harm, HarmKind, Unexplained};
use super::evidence::Evidence;
use super::harm::{outage, refusals, waits};
use super::mechanisms::{bad_network, cpu_starved, request_flood, slow_disk};
use super::words::format_wait;
use crate::facts::activity::{Stage, Topic};
use crate::facts::history::SignKind;
use crate::logs::abridge_to_row;

/// A server that answers so quickly is not what its client waits for.
const QUICK_MS: f64 = 20.0;

pub(super) fn describe(harm: &Harm, evidence: &Evidence<'_>) -> Unexplained {
    let conclude = |look_at| Unexplained { kind: harm.kind, clues: list_clues(harm, evidence), look_at };
    let lacks_machines = evidence.activity.unread.iter().any(|unread| unread.topic == Topic::Process);
    let advice = match harm.kind {
        HarmKind::MemberOut
            if harm.span.goes_on() && harm.members.iter().all(|member| is_silent(member, evidence)) =>
        {
            "Its process runs, so do not replace it yet. Read its log and its connections: `quorate diagnose -v`."
        }
        HarmKind::Outage | HarmKind::MemberOut => {
            let mut failures = ["quorum-lost", "quorum-margin", "raft-lag"]
                .iter()
                .filter_map(|check| evidence.find_failure(check));
            let remedy = failures.find_map(|failed| failed.remedy.clone());
            return conclude(
                remedy.unwrap_or_else(|| "Read the log of that member: `quorate diagnose -v`.".into()),
            );
        }
        _ if evidence.facts.is_none() => {
            "Measure the disks, the CPUs and the network while it happens: `quorate diagnose`."
        }
        HarmKind::Slow if harm.size < QUICK_MS => {
            "The servers are quick, so look at the client, its network and any proxy. `quorate probe commit` times writes from here."
        }
        HarmKind::Quota | HarmKind::Size | HarmKind::Heap | HarmKind::Memory
            if !evidence.activity.stored.as_ref().is_some_and(|stored| stored.covers_all()) =>
        {
            "See what the data consists of, in the tables of `quorate diagnose --deep --symptom growth -v`."
        }
        _ if lacks_machines => {
            "Run it again on a member's host, or set `host` and `data_dir` of the members in the config file."
        }
        HarmKind::Slow | HarmKind::SlowEarlier | HarmKind::Elections if !harm.span.goes_on() => {
            "Look for a job that ran on the hosts then. Disks, CPUs and the network show only while it happens: `quorate diagnose --window 5m`."
        }
        _ => "Compare the members in the tables, and read the log messages: `quorate diagnose -v`.",
    };
    conclude(advice.into())
}

fn is_silent(name: &str, evidence: &Evidence<'_>) -> bool {
    evidence.runs(name) && evidence.find_member(name).is_some_and(|member| !member.reachable)
}

fn list_clues(harm: &Harm, evidence: &Evidence<'_>) -> Vec<String> {
    match harm.kind {
        HarmKind::Slow => {
            describe_steps(harm, evidence).into_iter().chain(describe_stages(evidence)).collect()
        }
        HarmKind::SlowEarlier => describe_steps(harm, evidence).into_iter().collect(),
        HarmKind::Elections => {
            let last = outage::list_unplanned(evidence).pop();
            last.map(|election| format!("At the last election, {}.", election.evidence)).into_iter().collect()
        }
        HarmKind::Errors => refusals::find_repeated_error(evidence)
            .map(|group| format!("Log: {}", abridge_to_row(&group.example)))
            .into_iter()
            .collect(),
        _ => Vec::new(),
    }
}

fn describe_steps(harm: &Harm, evidence: &Evidence<'_>) -> Option<String> {
    let steps = [
        (SignKind::CommitWait, "writes that waited to be committed"),
        (SignKind::QuorumWait, "reads that waited for the leader"),
        (SignKind::DatabaseWait, "waits for the database"),
        (SignKind::LargeRead, "reads of many keys"),
    ];
    let shares = steps.map(|(kind, words)| (waits::find_share_of_step(kind, harm, evidence), words));
    let (share, words) =
        shares.into_iter().max_by(|a, b| a.0.total_cmp(&b.0)).filter(|(share, _)| *share > 0.0)?;
    Some(format!("By etcd's traces, {:.0}% of that time went to {words}.", share * 100.0))
}

fn describe_stages(evidence: &Evidence<'_>) -> Option<String> {
    const NAMED: usize = 3;
    let parts = [
        Stage::Queue,
        Stage::Token,
        Stage::Audit,
        Stage::Quorum,
        Stage::Sync,
        Stage::Apply,
        Stage::Scan,
        Stage::DatabaseCommit,
        Stage::Compaction,
    ];
    let mut times: Vec<_> = parts.into_iter().filter_map(|stage| evidence.find_slowest(stage)).collect();
    times.sort_by(|a, b| b.mean_ms.total_cmp(&a.mean_ms));
    let named: Vec<String> = times
        .iter()
        .take(NAMED)
        .map(|time| format!("{} {}", time.stage.label(), format_wait(time.mean_ms)))
        .collect();
    (!named.is_empty()).then(|| format!("The longest stages: {}.", named.join(", ")))
}

/// Only the window is measured, so only harm that goes on has any.
pub(super) fn list_ruled_out(explanations: &[Explanation], evidence: &Evidence<'_>) -> Vec<String> {
    if evidence.find_harm(HarmKind::Slow).is_none() {
        return Vec::new();
    }
    let cleared = [
        ("disks", slow_disk::is_ruled_out(evidence), &["slow-disk", "maintenance"][..]),
        ("network", bad_network::is_ruled_out(evidence), &["bad-network", "broken-link"]),
        ("CPU", cpu_starved::is_ruled_out(evidence), &["cpu-starved", "pause", "logins"]),
        (
            "load from clients",
            request_flood::is_ruled_out(evidence),
            &["large-reads", "logins", "heavy-writes", "reads-on-leader"],
        ),
    ];
    let is_blamed = |mechanisms: &[&str]| {
        explanations.iter().any(|explanation| mechanisms.contains(&explanation.mechanism.as_str()))
    };
    cleared
        .into_iter()
        .filter(|(_, is_cleared, against)| *is_cleared && !is_blamed(against))
        .map(|(name, ..)| name.to_owned())
        .collect()
}
