use super::{judge_activity, name_top_prefix};
use crate::facts::Facts;
use crate::facts::activity::{Counter, Gauge, Topic};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Value};
use crate::policy::{Limit, Policy, Threshold};

const FAILED_WARN: Threshold = Threshold {
    key: "failed_requests_warn",
    default: Limit::Percent(5.0),
    source: "etcd contrib/mixin/alerts: etcdHighNumberOfFailedGRPCRequests (critical above 5 %)",
};
/// Fewer can be the mistakes of a person.
const LEAST_FAILURES: u64 = 5;

/// The remedy for each gRPC status.
const REMEDIES: [(&str, Fix); 5] = [
    (
        "Unauthenticated",
        Fix::changing_members(
            "The client has to log in again when its token is refused: restart it, or update its library. A simple token ends \
        after --auth-token-ttl without use, and with a restart of the member; one of --auth-token=jwt survives that.",
        ),
    ),
    ("PermissionDenied", Fix::new("Give the client's role these keys: `etcdctl role grant-permission`.")),
    (
        "OutOfRange",
        Fix::new(
            "The client asks for a revision that is compacted. It has to read the present one and go on from there; or keep more \
        history (--auto-compaction-retention).",
        ),
    ),
    (
        "NotFound",
        Fix::new(
            "The client uses a lease that has run out. It has to grant a new one, and renew it in time.",
        ),
    ),
    (
        "ResourceExhausted",
        Fix::new(
            "The quota is used up, or more is written than the member can apply: `quorate check --only alarms,db-quota,proposals`.",
        ),
    ),
];

/// The default of jute.maxbuffer. A client of ZooKeeper drops its connection at a longer answer.
const CLIENT_BUFFER_BYTES: f64 = 1_048_575.0;
const SPLIT_NODE: Fix = Fix::new(
    "Spread the children of that znode over several parents, or delete old ones. Until then, raise -Djute.maxbuffer of the \
    clients that list it.",
);

pub(super) const CHECK: Check = Check {
    slug: "failed-requests",
    family: Family::Activity,
    question: "Do the requests of clients succeed?",
    why: "A cluster with a quorum can still refuse its clients: for an expired login, a compacted revision, a lost \
          lease or a limit.",
    runbook: None,
    thresholds: &[FAILED_WARN],
    sources: &[
        "etcd: grpc_server_handled_total",
        "ZooKeeper mntr: connection_rejected, stale_sessions_expired",
        "Consul telemetry: consul.client.rpc.exceeded, consul.rpc.rate_limit.exceeded",
    ],
    rules: &[Rule::Whole {
        judge,
        remedy: Remedy::same(Fix::new(
            "Find the client and the reason: `quorate diagnose -v` lists the clients, and the warnings in the log.",
        )),
    }],
};

fn judge(facts: &Facts, policy: &Policy) -> Outcome {
    judge_activity(facts, &[Topic::Requests], |activity, tally| {
        for (member, usage) in activity.list_usages() {
            let count = |per_second: f64| {
                Some((per_second * usage.seconds).round() as u64).filter(|count| *count >= LEAST_FAILURES)
            };
            let mut report = |problem: Problem, count: u64| {
                let problem = problem
                    .with_value("count", count)
                    .with_value("window", Value::Seconds(usage.seconds.round()));
                tally.add_problem(problem.on_member(&member.name));
            };
            // A lease that has run out needs no revocation.
            for kind in usage.requests.iter().filter(|kind| {
                (kind.kind.as_str(), kind.error.as_deref()) != ("LeaseRevoke", Some("NotFound"))
            }) {
                let percent = (kind.failed_per_second / kind.per_second * 100.0).min(100.0).round();
                if let Some(count) =
                    count(kind.failed_per_second).filter(|_| percent >= policy.value(&FAILED_WARN))
                {
                    let problem = Problem::new(
                        Severity::Warning,
                        match kind.kind.as_str() {
                            "request" => "{count} requests ({percent}) failed in {window}, most with {error}",
                            _ => "{count} {kind} requests ({percent}) failed in {window}, most with {error}",
                        },
                    )
                    .with_value("kind", kind.kind.as_str())
                    .with_value("percent", Value::Percent(percent))
                    .with_value("error", kind.error.clone().unwrap_or_default());
                    let remedy = REMEDIES
                        .iter()
                        .find(|(error, _)| kind.error.as_deref() == Some(error))
                        .map(|(_, remedy)| *remedy);
                    report(Problem { remedy, ..problem }, count);
                }
            }
            if let Some(count) = usage.rate(Counter::Refusals).and_then(count) {
                report(
                    Problem::new(
                        Severity::Warning,
                        "a limit refused {count} connections or requests in {window}",
                    ),
                    count,
                );
            }
            // Some applications let their leases run out on purpose.
            if let Some(count) = usage.rate(Counter::Expiries).and_then(count) {
                report(Problem::new(Severity::Info, "{count} sessions or leases ran out in {window}"), count);
            }
            if let Some(bytes) =
                usage.gauge(Gauge::LargestAnswerBytes).filter(|bytes| *bytes > CLIENT_BUFFER_BYTES)
            {
                let stored = activity.stored.as_ref().map(|stored| &stored.keys);
                let problem = Problem::new(Severity::Warning, "it has sent an answer of {bytes}, more than clients take by default (jute.maxbuffer){top}")
                    .with_value("bytes", Value::Bytes(bytes as u64))
                    .with_value("top", name_top_prefix(stored, |totals| totals.count, "the znodes"));
                tally.add_problem(problem.with_remedy(SPLIT_NODE).on_member(&member.name));
            }
        }
    })
}
