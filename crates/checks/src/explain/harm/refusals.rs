//! Clients that are refused or lose their sessions, and other work of a server that fails.

use crate::explain::answer::{Harm, HarmKind, Span, Symptom};
use crate::explain::evidence::{Evidence, Period, SignTotals, overlaps};
use crate::explain::words::join_names;
use crate::facts::activity::{Client, Counter, Gauge, MemberActivity, RequestKind};
use crate::facts::history::{EventKind, Level, MessageGroup, Sign, SignKind};
use crate::value::format_count;
use std::collections::BTreeSet;

/// Fewer can be the mistakes of a person, or the requests of a check that lacks a right.
const LEAST_COUNTED: f64 = 10.0;
const NEAR_LIMIT: f64 = 0.85;
/// The default of jute.maxbuffer. A client of ZooKeeper drops its connection at a longer answer.
const CLIENT_BUFFER_BYTES: f64 = 1_048_575.0;
const MANY_DEAD_ENTRIES: u64 = 50;

/// A harm, its signs, how many lines make it one, what they count, and what happened to that.
const LOGGED: [(HarmKind, &[SignKind], u64, &str, &str); 12] = [
    (
        HarmKind::SessionsLost,
        &[SignKind::SessionLost],
        2,
        "session",
        "expired under clients that were still running",
    ),
    (
        HarmKind::Credentials,
        &[SignKind::BadCredentials, SignKind::Forbidden],
        10,
        "request",
        "failed for their credentials",
    ),
    (HarmKind::TooLarge, &[SignKind::TooLarge], 3, "request", "failed for their size"),
    (HarmKind::StaleRequests, &[SignKind::ClientAhead], 10, "connection", "got no session"),
    (HarmKind::RateLimited, &[SignKind::RateLimit], 10, "request", "hit a rate limit"),
    (
        HarmKind::Connections,
        &[SignKind::ConnectionLimit, SignKind::OutOfFiles],
        3,
        "connection",
        "could not be opened",
    ),
    (HarmKind::Handshakes, &[SignKind::FailedHandshake], 10, "TLS handshake", "failed"),
    (HarmKind::Audit, &[SignKind::AuditFailed], 3, "request", "could not be audited"),
    (
        HarmKind::Forwarding,
        &[SignKind::ForwardingFailed],
        5,
        "request",
        "did not get from a standby to the active server",
    ),
    (HarmKind::Revocations, &[SignKind::RevocationFailed], 5, "revocation", "of leases failed"),
    (HarmKind::Dns, &[SignKind::RecursorFailed], 5, "DNS query", "for other domains failed"),
    (
        HarmKind::Federation,
        &[SignKind::DatacenterFailed, SignKind::ReplicationFailed],
        5,
        "request",
        "to another datacenter failed",
    ),
];

/// `found` is the other harm. Timeouts and failed forwarding are a part of an outage or an election.
pub(super) fn list_harms(evidence: &Evidence<'_>, found: &[Harm]) -> Vec<Harm> {
    let logged = LOGGED.iter().filter_map(|(kind, signs, least, noun, predicate)| {
        let lines =
            SignTotals::add_up(evidence.list_signs(signs).filter(|sign| !is_side_effect(sign, evidence)))?;
        let is_named = evidence.is_named(if *kind == HarmKind::SessionsLost {
            Symptom::Sessions
        } else {
            Symptom::Errors
        });
        let harm = Harm::new(
            *kind,
            format!("{} {predicate}.", format_count(lines.count, noun)),
            lines.count as f64,
            "count",
        );
        let clients = lines
            .subjects
            .iter()
            .filter(|_| *kind <= HarmKind::Handshakes)
            .map(|(client, _)| (*client).to_owned())
            .collect();
        (lines.count >= *least || is_named).then(|| Harm {
            clients,
            ..harm.on_members(&lines.members).during(evidence.to_span(lines.period))
        })
    });
    let mut harms: Vec<Harm> = logged.collect();
    let others = [
        describe_connections(evidence),
        describe_timeouts(evidence),
        describe_answers(evidence),
        describe_agents(evidence),
        describe_catalog(evidence),
        describe_leases(evidence),
    ];
    for harm in list_counted(evidence).into_iter().chain(others.into_iter().flatten()) {
        match harms.iter_mut().find(|known| known.kind == harm.kind) {
            Some(known) => known.span = known.span.join(harm.span),
            None => harms.push(harm),
        }
    }
    let brings_errors = |harm: &Harm| {
        harm.span.goes_on()
            && (harm.kind <= HarmKind::Slow
                || matches!(harm.kind, HarmKind::Quota | HarmKind::Audit | HarmKind::Forwarding))
    };
    if found.iter().chain(&harms).any(brings_errors) {
        harms.retain(|harm| harm.kind != HarmKind::Errors);
    }
    // Most troubles are logged again and again, so this is harm of its own only where there is no other.
    if found.iter().chain(&harms).all(|harm| !harm.span.goes_on() && harm.kind != HarmKind::Errors) {
        harms.extend(
            describe_repeated_error(evidence)
                .filter(|harm| harm.span.goes_on() && harm.span.last_at.is_none()),
        );
    }
    harms
}

/// The most frequent, whether or not a mechanism knows it.
pub(in crate::explain) fn find_repeated_error<'a>(evidence: &Evidence<'a>) -> Option<&'a MessageGroup> {
    const MANY: u64 = 100;
    let least = if evidence.is_named(Symptom::Errors) { LEAST_COUNTED as u64 } else { MANY };
    let groups = evidence.activity.history.iter().flat_map(|history| &history.messages);
    groups
        .filter(|group| group.level >= Level::Error && !group.routine && group.count >= least)
        .max_by_key(|group| group.count)
}

fn describe_repeated_error(evidence: &Evidence<'_>) -> Option<Harm> {
    let group = find_repeated_error(evidence)?;
    let summary =
        format!("{} logged the same error {} times.", join_names(group.members.keys()), group.count);
    let harm =
        Harm::new(HarmKind::Errors, summary, group.count as f64, "count").on_members(group.members.keys());
    Some(harm.during(evidence.to_span(Period { first: group.first?, last: group.last? })))
}

fn is_side_effect(sign: &Sign, evidence: &Evidence<'_>) -> bool {
    /// Vault notices a lost leader after 5 to 10 s, and its standbys take as long to find the new one.
    const ELECTION_SECONDS: f64 = 20.0;
    let is_near =
        |time| overlaps(Period::from_moment(sign.last), Period::from_moment(time), ELECTION_SECONDS);
    match sign.kind {
        SignKind::ForwardingFailed => {
            let elections = || evidence.list_elections().iter().map(|election| election.time);
            let losses = evidence.list_events(&[EventKind::LostQuorum]).map(|event| event.time);
            let was_leaderless = losses.filter(|time| *time <= sign.first).max()
                > elections().filter(|time| *time <= sign.last).max();
            was_leaderless || elections().any(is_near)
        }
        // quorate's probes come from there through a port-forward.
        SignKind::FailedHandshake => {
            evidence.facts.is_some_and(|facts| facts.common.workload.is_some())
                && sign.subject.as_deref().is_none_or(|client| client == "127.0.0.1")
        }
        _ => false,
    }
}

/// By gRPC's status, or that of HTTP. `None` for what is no failure of the server's.
pub(in crate::explain) fn classify_error(request: &RequestKind) -> Option<HarmKind> {
    Some(match (request.error.as_deref()?, request.kind.as_str()) {
        ("Unauthenticated" | "PermissionDenied" | "HTTP 403", _) | ("InvalidArgument", "Authenticate") => {
            HarmKind::Credentials
        }
        ("InvalidArgument", "Put" | "Txn") => HarmKind::TooLarge,
        ("OutOfRange", "Compact") | ("NotFound", "LeaseRevoke") | ("Canceled", _) => return None,
        ("OutOfRange", _) => HarmKind::StaleRequests,
        ("NotFound", "Put" | "Txn") => HarmKind::SessionsLost,
        _ => HarmKind::Errors,
    })
}

fn list_counted(evidence: &Evidence<'_>) -> Vec<Harm> {
    let seconds = evidence.activity.find_highest(|usage| Some(usage.seconds)).unwrap_or_default();
    /// On a quiet server, this share of failing requests is harm, although the requests are few.
    const FAILING_SHARE: f64 = 0.1;
    let all_per_second: f64 = evidence
        .activity
        .sum_requests()
        .iter()
        .filter(|kind| !kind.is_detail)
        .map(|kind| kind.per_second)
        .sum();
    let describe = |kind, per_second: f64, (noun, predicate): (&str, &str)| {
        let least = match kind {
            _ if evidence.is_named(Symptom::Errors) => 1.0,
            // A retry does not help.
            HarmKind::TooLarge => 2.0,
            HarmKind::Errors if per_second >= FAILING_SHARE * all_per_second => 3.0,
            _ => LEAST_COUNTED,
        };
        let count = (per_second * seconds).round();
        (count >= least).then(|| {
            Harm::new(
                kind,
                format!("In {seconds:.0} s, {} {predicate}.", format_count(count as u64, noun)),
                count,
                "count",
            )
        })
    };
    let failed = evidence.activity.sum_requests().into_iter().filter_map(|request| {
        let name = if request.kind == "request" { String::new() } else { format!("{} ", request.kind) };
        describe(
            classify_error(&request)?,
            request.failed_per_second,
            (&format!("{name}request"), &format!("failed with {}", request.error?)),
        )
    });
    // ZooKeeper's limit is one of connections.
    let limited = if evidence.backend.profile().files.log == crate::profile::LogFormat::TransactionLog {
        HarmKind::Connections
    } else {
        HarmKind::RateLimited
    };
    let refused = describe(limited, evidence.sum_rates(Counter::Refusals), ("request", "hit a limit"));
    let logins =
        describe(HarmKind::Credentials, evidence.sum_rates(Counter::FailedLogins), ("login", "failed"));
    failed.chain(refused).chain(logins).collect()
}

pub(in crate::explain) fn is_at_limit(client: &Client, evidence: &Evidence<'_>) -> bool {
    evidence.find_limit(client).is_some_and(|limit| client.connections as f64 >= limit as f64 * NEAR_LIMIT)
}

/// Returns the member's open files and their limit, if it is near the limit. Some servers reserve a part of their files, so their clients
/// wait earlier.
pub(in crate::explain) fn find_used_up_files(member: &MemberActivity) -> Option<(u64, u64)> {
    const LEAST_WAITING: u64 = 5;
    let is_waiting = member.clients.as_ref().is_some_and(|clients| clients.waiting >= LEAST_WAITING);
    let files = member.process.open_files.zip(member.process.open_files_limit);
    files.filter(|(open, limit)| *open as f64 >= *limit as f64 * if is_waiting { 0.5 } else { NEAR_LIMIT })
}

fn describe_connections(evidence: &Evidence<'_>) -> Option<Harm> {
    evidence.list_members().find_map(|member| {
        let (summary, size) = match find_used_up_files(member) {
            Some((open, limit)) => (
                format!(
                    "{} has {open} of {limit} open files, so new connections wait or soon will.",
                    member.name
                ),
                open,
            ),
            None => {
                let client =
                    member.clients.as_ref()?.addresses.iter().find(|client| is_at_limit(client, evidence))?;
                (
                    format!(
                        "{} takes at most {} connections from one address.",
                        member.name,
                        evidence.find_limit(client)?
                    ),
                    client.connections,
                )
            }
        };
        Some(Harm::new(HarmKind::Connections, summary, size as f64, "count").on_members([&member.name]))
    })
}

/// A client that exits without closing its session leaves one to time out, so a few are normal.
fn describe_timeouts(evidence: &Evidence<'_>) -> Option<Harm> {
    const MANY: u64 = 50;
    let lines = evidence
        .add_up_signs(&[SignKind::SessionTimeout])
        .filter(|lines| lines.count >= MANY || evidence.is_named(Symptom::Sessions))?;
    let harm = Harm::new(
        HarmKind::SessionsLost,
        format!("{} timed out.", format_count(lines.count, "session")),
        lines.count as f64,
        "count",
    );
    Some(harm.during(evidence.to_span(lines.period)))
}

pub(in crate::explain) fn find_large_answer(evidence: &Evidence<'_>) -> Option<f64> {
    evidence.find_highest(Gauge::LargestAnswerBytes).filter(|bytes| *bytes > CLIENT_BUFFER_BYTES)
}

/// The largest answer has no time, and a client may accept it. One that does not connects again and again.
fn describe_answers(evidence: &Evidence<'_>) -> Option<Harm> {
    let connects = evidence.sum_rates(Counter::Connects);
    let bytes = find_large_answer(evidence).filter(|_| {
        connects >= 0.3 || evidence.is_named(Symptom::Errors) || evidence.is_named(Symptom::Sessions)
    })?;
    Some(Harm::new(
        HarmKind::TooLarge,
        format!("Clients connect again {connects:.1} times a second."),
        bytes,
        "bytes",
    ))
}

/// Each server logs each failure, so those of the server that has logged most count.
pub(in crate::explain) fn add_up_failed_agents<'a>(evidence: &Evidence<'a>) -> Option<SignTotals<'a>> {
    // In the pool of all datacenters, a server's name ends with that of its datacenter.
    let is_server = |node: &str| {
        evidence.list_members().any(|member| {
            node.strip_prefix(&member.name).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
        })
    };
    let failures = || {
        evidence
            .list_signs(&[SignKind::NodeFailed])
            .filter(|sign| !sign.subject.as_deref().is_some_and(is_server))
    };
    let servers: BTreeSet<&String> = failures().map(|sign| &sign.member).collect();
    servers
        .into_iter()
        .filter_map(|server| SignTotals::add_up(failures().filter(|sign| sign.member == *server)))
        .max_by_key(|lines| lines.count)
}

/// A node that fails once has probably been shut down.
fn describe_agents(evidence: &Evidence<'_>) -> Option<Harm> {
    let lines = add_up_failed_agents(evidence)?;
    let (_, most) = lines.subjects.first()?;
    let harm = Harm::new(
        HarmKind::AgentsFail,
        format!("Gossip has marked agents as failed {} times, which takes their services out.", lines.count),
        lines.count as f64,
        "count",
    );
    (*most >= 3 || *most >= 2 && lines.count >= 5).then(|| harm.during(evidence.to_span(lines.period)))
}

fn describe_catalog(evidence: &Evidence<'_>) -> Option<Harm> {
    let catalog = evidence.activity.catalog.as_ref()?;
    let dead = catalog.critical_instances.saturating_add(catalog.failed_agents);
    let summary = format!(
        "The catalog has {} and {}.",
        format_count(catalog.critical_instances, "critical instance"),
        format_count(catalog.failed_agents, "failed agent")
    );
    let least = if evidence.is_named(Symptom::Growth) || evidence.is_named(Symptom::Errors) {
        1
    } else {
        MANY_DEAD_ENTRIES
    };
    (dead >= least).then(|| Harm::new(HarmKind::DeadEntries, summary, dead as f64, "count"))
}

fn describe_leases(evidence: &Evidence<'_>) -> Option<Harm> {
    let count = evidence.find_highest(Gauge::IrrevocableLeases).filter(|count| *count >= 1.0)?;
    Some(
        Harm::new(
            HarmKind::Revocations,
            format!("Vault has given up revoking {}.", format_count(count, "lease")),
            count,
            "count",
        )
        .during(Span::NOW),
    )
}
