use super::{is_doubling, judge_activity, round_rate};
use crate::facts::Facts;
use crate::facts::activity::{Activity, Client, Counter, Gauge, MemberActivity, Topic};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity};
use crate::policy::{Limit, Policy, Threshold};

const CONNECTIONS_WARN: Threshold = Threshold {
    key: "connections_of_one_client_warn",
    default: Limit::Count(1000.0),
    source: "our own: an API server of Kubernetes keeps one for each resource, a few hundred",
};
const CONNECTS_WARN: Threshold = Threshold {
    key: "new_connections_per_second_warn",
    default: Limit::PerSecond(50.0),
    source: "our own: far more than probes and scripts open",
};
const WATCHES_WARN: Threshold = Threshold {
    key: "watches_of_one_member_warn",
    default: Limit::Count(100_000.0),
    source: "our own: each takes memory, and time at every write",
};
const NEAR_LIMIT: f64 = 0.8;
/// A connection also waits for a moment when all is well.
const LEAST_WAITING: u64 = 5;
/// Applications that start set up fewer.
const LEAKED_WATCHES: f64 = 2000.0;

/// etcd takes 20 s to revoke so many leases.
const MANY_SESSIONS: f64 = 20_000.0;

pub(super) const SHARE_SESSIONS: Fix = Fix::new(
    "Make the application share one lease or session among its keys and locks, and end those that it no \
    longer needs. Each takes memory, and a write at its end.",
);
const CANCEL_WATCHES: Fix = Fix::new(
    "Each watch takes memory, and time at every write. Make the application cancel the watches that it no longer \
    needs, and watch a prefix instead of each key. Restarting it frees them for now.",
);

pub(super) const CHECK: Check = Check {
    slug: "client-load",
    family: Family::Activity,
    question: "Does every client keep few connections and watches, and reuse them?",
    why: "A client that never closes its connections uses up the open files of a member, or the limit of its \
          address. One that connects for each request costs a handshake and a login each time.",
    runbook: None,
    thresholds: &[CONNECTIONS_WARN, CONNECTS_WARN, WATCHES_WARN],
    sources: &[
        "/proc/PID/net/tcp, on a member's machine",
        "ZooKeeper: the AdminServer commands connections and watches, or the words cons and wchc",
        "Consul: limits.http_max_conns_per_client, limits.rpc_max_conns_per_client",
    ],
    rules: &[Rule::Whole {
        judge,
        remedy: Remedy::same(Fix::new(
            "Make that client close its connections and watches, and share one connection among its requests. Raise a \
          limit only if it needs so many.",
        )),
    }],
};

fn judge(facts: &Facts, policy: &Policy) -> Outcome {
    judge_activity(facts, &[Topic::Clients], |activity, tally| {
        let seconds = activity.window_ms as f64 / 1000.0;
        for member in &activity.members {
            let problems = [
                describe_connections(member, policy),
                describe_churn(member, seconds, policy),
                describe_watches(member, policy),
            ];
            tally.add_problems(problems.into_iter().flatten().map(|problem| problem.on_member(&member.name)));
        }
        tally.add_problems(describe_sessions(activity));
    })
}

fn list_clients(member: &MemberActivity) -> impl Iterator<Item = &Client> {
    member.clients.iter().flat_map(|clients| &clients.addresses)
}

fn describe_connections(member: &MemberActivity, policy: &Policy) -> Option<Problem> {
    let is_near = |used: u64, limit: &u64| used as f64 >= *limit as f64 * NEAR_LIMIT;
    let describe = |client: &Client, message| {
        Problem::new(Severity::Warning, message)
            .with_value("client", client.label())
            .with_value("connections", client.connections)
    };
    let at_limit = list_clients(member)
        .find_map(|client| Some((client, client.limit.filter(|limit| is_near(client.connections, limit))?)));
    if let Some((client, limit)) = at_limit {
        let message =
            "{client} has {connections} connections, and the server allows {limit} from one address";
        return Some(describe(client, message).with_value("limit", limit));
    }
    let most = list_clients(member).max_by_key(|client| client.connections)?;
    // Some servers keep a part of their files from clients, so those wait before the limit is reached.
    let is_waiting = member.clients.as_ref()?.waiting >= LEAST_WAITING;
    let files = member.process.open_files.zip(member.process.open_files_limit);
    match files.filter(|(open, limit)| is_near(*open, limit) || is_waiting && 2 * open >= *limit) {
        Some((open, limit)) if 4 * most.connections >= open => Some(
            describe(most, "{client} has {connections} connections, and the server is out of open files ({open} of {limit})")
                .with_value("open", open)
                .with_value("limit", limit),
        ),
        _ => (most.connections as f64 >= policy.value(&CONNECTIONS_WARN)).then(|| describe(most, "{client} has {connections} connections")),
    }
}

fn describe_churn(member: &MemberActivity, seconds: f64, policy: &Policy) -> Option<Problem> {
    let most = list_clients(member).max_by_key(|client| client.opened).filter(|client| client.opened > 0);
    let counted = member.usage.as_ref().and_then(|usage| usage.rate(Counter::Connects)).unwrap_or_default();
    let rate = counted.max(most.map_or(0.0, |client| client.opened as f64 / seconds));
    let problem = Problem::new(Severity::Warning, "clients open {rate} connections a second{most}")
        .with_value("rate", round_rate(rate))
        .with_value(
            "most",
            most.map(|client| format!(", most of them {}", client.label())).unwrap_or_default(),
        );
    (rate >= policy.value(&CONNECTS_WARN)).then_some(problem)
}

/// They belong to the cluster, and not to a member.
fn describe_sessions(activity: &Activity) -> Option<Problem> {
    let sessions = activity.find_highest(|usage| usage.gauge(Gauge::Sessions))?;
    let growth = activity.find_highest(|usage| usage.trend(Gauge::Sessions))?;
    let problem = Problem::new(
        Severity::Warning,
        "clients hold {sessions} leases or sessions, and {growth} more each second",
    )
    .with_value("sessions", sessions as u64)
    .with_value("growth", round_rate(growth));
    (sessions >= MANY_SESSIONS && growth >= 1.0).then(|| problem.with_remedy(SHARE_SESSIONS))
}

fn describe_watches(member: &MemberActivity, policy: &Policy) -> Option<Problem> {
    let usage = member.usage.as_ref()?;
    let (watches, growth) = usage.gauge(Gauge::Watches).zip(usage.trend(Gauge::Watches))?;
    let is_leaking = is_doubling(watches, growth, LEAKED_WATCHES);
    let most = find_watching_client(member, growth).map(|client| match client.watches {
        Some(watches) => format!("; {} has {watches}", client.label()),
        None => format!("; only {} sends enough to create them", client.label()),
    });
    let message = if is_leaking {
        "it has {watches} watches, and {growth} more each second{most}"
    } else {
        "it has {watches} watches{most}"
    };
    let problem = Problem::new(Severity::Warning, message)
        .with_value("watches", watches as u64)
        .with_value("growth", round_rate(growth.max(0.0)))
        .with_value("most", most.unwrap_or_default())
        .with_remedy(CANCEL_WATCHES);
    (is_leaking || watches >= policy.value(&WATCHES_WARN)).then_some(problem)
}

/// The client that holds most watches, or else the only one whose traffic is enough for so many new ones in a second.
pub(crate) fn find_watching_client(member: &MemberActivity, growth: f64) -> Option<&Client> {
    /// The shortest request for a watch, in gRPC, and the answer to it.
    const REQUEST_BYTES: f64 = 9.0;
    const ANSWER_BYTES: f64 = 25.0;
    if let Some(most) =
        list_clients(member).filter(|client| client.watches > Some(0)).max_by_key(|client| client.watches)
    {
        return Some(most);
    }
    // Over HTTP, each blocking query of Consul needs a connection of its own.
    let watches = member.usage.as_ref()?.gauge(Gauge::Watches)?;
    if let Some(most) = list_clients(member).find(|client| 2.0 * client.connections as f64 > watches) {
        return Some(most);
    }
    let mut enough = list_clients(member).filter(|client| {
        client.received_bytes_per_second >= Some(growth * REQUEST_BYTES)
            && client.sent_bytes_per_second >= Some(growth * ANSWER_BYTES)
    });
    enough.next().filter(|_| growth > 0.0 && enough.next().is_none())
}
