//! Clients send more requests than a server can work off.

use super::effects::claim_wait;
use super::heavy_writes;
use crate::explain::answer::{Explanation, HarmKind, Symptom};
use crate::explain::evidence::Evidence;
use crate::explain::words::name_client;
use crate::facts::activity::{MemberActivity, Stage};

const MANY_REQUESTS: f64 = 1000.0;
/// A server does much of its work in one thread.
const BUSY_CORES: f64 = 0.7;

pub(in crate::explain) fn is_ruled_out(evidence: &Evidence<'_>) -> bool {
    let is_light = |member: &MemberActivity| {
        member.usage.as_ref().is_some_and(|usage| usage.count_requests_per_second() < MANY_REQUESTS / 5.0)
            && member.process.cpu_cores.is_some_and(|cores| cores < BUSY_CORES / 2.0)
    };
    evidence.list_members().all(is_light) && heavy_writes::find_heavy_rate(evidence).is_none()
}

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let rates =
        evidence.activity.list_usages().map(|(member, usage)| (member, usage.count_requests_per_second()));
    let (member, rate) =
        rates.max_by(|a, b| a.1.total_cmp(&b.1)).filter(|(_, rate)| *rate >= MANY_REQUESTS)?;
    let cores = member
        .process
        .cpu_cores
        .filter(|cores| *cores >= BUSY_CORES * member.process.cpu_limit_cores.unwrap_or(1.0).min(1.0));
    let queued_ms = evidence.find_slowest(Stage::Queue).map_or(0.0, |queue| queue.mean_ms);
    let requests = evidence.activity.sum_requests();
    let kind = requests.iter().filter(|kind| 2.0 * kind.per_second >= rate).max_by_key(|kind| kind.is_detail);
    let client = evidence
        .find_busiest_client(|client| client.requests_per_second)
        .or_else(|| evidence.find_busiest_client(|client| client.received_bytes_per_second));
    let client = client.map(|(client, _)| client);
    let explanation = Explanation::new(
        "request-flood",
        format!("{} floods {} with requests", name_client(client.as_ref()), member.name),
    )
    .on_members([&member.name])
    .by_client(client)
    .about(kind.map(|kind| &kind.kind))
    .because(format!(
        "It gets {rate:.0} a second{}.",
        kind.map(|kind| format!(", most of them \"{}\"", kind.kind)).unwrap_or_default()
    ))
    .because(cores.map(|cores| format!("They keep {cores:.1} cores busy.")))
    .explaining(
        HarmKind::Slow,
        if cores.is_some() {
            0.7
        } else if evidence.is_named(Symptom::Slow) {
            0.45
        } else {
            0.0
        },
    )
    .explaining_all([claim_wait(queued_ms, evidence)].into_iter().filter(|_| queued_ms >= 10.0))
    .absorbing(&["process-limits", "client-load"]);
    Some(explanation.advising(
        "Stop that client, or make it wait between its requests.",
        "Watch or cache instead of polling, and back off after an error.",
        "`quorate diagnose -v` lists the requests and the clients.",
    ))
}
