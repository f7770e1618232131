//! A client logs in to etcd again and again. Each login costs a password hash.

use super::cpu_starved;
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;

/// A hash takes 60 to 100 ms of a CPU.
const LEAST_PER_SECOND: f64 = 4.0;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let logins = evidence
        .activity
        .sum_requests()
        .into_iter()
        .find(|kind| kind.kind == "Authenticate" && kind.per_second >= LEAST_PER_SECOND)?;
    let cores: f64 = evidence.list_members().filter_map(|member| member.process.cpu_cores).sum();
    let explanation = Explanation::new("logins", "a client logs in again for each request")
        .because(format!(
            "There are {:.0} logins a second, and each hashes a password. The members use {cores:.1} cores.",
            logins.per_second
        ))
        .explaining(
            HarmKind::Slow,
            if evidence.list_members().any(cpu_starved::is_starved) { 0.95 } else { 0.6 },
        )
        .absorbing(&["process-limits", "client-load"]);
    Some(explanation.advising(
        "Make the client keep its connection and its token.",
        "Use client certificates instead of passwords, or set a lower --bcrypt-cost and then set the passwords again.",
        "`quorate diagnose -v` lists the requests by kind, and the clients that open connections.",
    ))
}
