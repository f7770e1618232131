use super::{CHECKS, SYMPTOMS};
use crate::checks::find_check;
use crate::checks::testing::etcd_cluster;
use crate::finding::{Outcome, Severity};
use crate::policy::Policy;
use serde_json::{Value, json};

const MIB: u64 = 1 << 20;

/// A time so many seconds after the window began.
fn at(seconds: i64) -> String {
    jiff::Timestamp::from_second(1_800_000_000 + seconds).expect("valid").to_string()
}

fn judge(mut activity: Value, n1: Value) -> Vec<(&'static str, Outcome)> {
    activity["began_at"] = at(0).into();
    activity["window_ms"] = 10_000.into();
    activity["members"] = json!([n1, {"name": "n2"}, {"name": "n3"}]);
    activity["members"][0]["name"] = "n1".into();
    let mut facts = etcd_cluster(3).0;
    facts.common.activity = Some(serde_json::from_value(activity).expect("valid"));
    CHECKS.iter().map(|check| (check.slug, check.run(&facts, &Policy::default()))).collect()
}

/// The warnings of all checks, as `CHECK: SENTENCE`.
fn list_causes(activity: Value, n1: Value) -> Vec<String> {
    let mut causes = Vec::new();
    for (slug, outcome) in judge(activity, n1) {
        let Outcome::Judged { problems, .. } = outcome else { continue };
        let warnings = problems.iter().filter(|problem| problem.severity >= Severity::Warning);
        causes.extend(warnings.map(|problem| format!("{slug}: {}", problem.sentence())));
    }
    causes
}

/// Each row: what member n1 shows, and a part of the only cause, or nothing.
#[track_caller]
fn assert_member_rows(rows: &[(Value, &str)]) {
    for (member, expected) in rows {
        assert_cause(&list_causes(json!({}), member.clone()), expected);
    }
}

#[track_caller]
fn assert_cause(causes: &[String], expected: &str) {
    assert_eq!(causes.len(), usize::from(!expected.is_empty()), "{causes:#?}, not {expected:?}");
    assert!(causes.iter().all(|cause| cause.contains(expected)), "{causes:#?}, not {expected:?}");
}

fn event(kind: &str, member: &str, seconds: i64, count: u64) -> Value {
    json!({"time": at(seconds), "until": at(seconds), "member": member, "kind": kind, "peer": "n2", "count": count,
        "worst_ms": 2500.0, "after_silent_end": false})
}

fn history(key: &str, entries: Value) -> Value {
    let mut history = json!({"members": [], "outlier": null, "elections": [], "events": [], "messages": [], "other_messages": 0});
    history[key] = entries;
    json!({"history": history})
}

#[test]
fn what_was_not_read_is_a_gap_of_the_checks_that_need_it() {
    let unread = json!({"unread": [{"member": "n1", "topic": "log", "why": "no file"}]});
    let has_gap = |outcome: &Outcome| matches!(outcome, Outcome::Judged { gaps, .. } if !gaps.is_empty());
    let open: Vec<&str> = judge(unread, json!({}))
        .into_iter()
        .filter(|(_, outcome)| has_gap(outcome))
        .map(|(slug, _)| slug)
        .collect();
    assert_eq!(open, ["election-causes", "stalls", "restarts", "peer-links", "repeated-errors"]);
    assert!(judge(json!({}), json!({})).iter().all(|(_, outcome)| matches!(outcome, Outcome::Clear(_))));
}

#[test]
fn a_process_is_judged_against_its_own_limits() {
    let process = |process: Value| json!({"process": process});
    let files = |pattern: &str, count: u64, free: u64| {
        process(
            json!({"disk_free_bytes": free * MIB, "files": [{"pattern": pattern, "count": count, "bytes": 800 * MIB}]}),
        )
    };
    assert_member_rows(&[
        (process(json!({"memory_bytes": 89 * MIB, "memory_limit_bytes": 100 * MIB})), ""),
        (
            process(json!({"memory_bytes": 90 * MIB, "memory_limit_bytes": 100 * MIB})),
            "process-limits: it uses 90",
        ),
        (process(json!({"heap_limit_bytes": 300 * MIB, "memory_limit_bytes": 384 * MIB})), ""),
        (process(json!({"heap_limit_bytes": 1024 * MIB, "memory_limit_bytes": 384 * MIB})), "killed at 384"),
        (process(json!({"cpu_cores": 0.1, "cpu_limit_cores": 0.2, "throttled_percent": 24})), ""),
        (
            process(json!({"cpu_cores": 0.1, "cpu_limit_cores": 0.2, "throttled_percent": 25})),
            "limit of 0.2 cores throttled",
        ),
        (process(json!({"open_files": 950, "open_files_limit": 1024})), "950 open files"),
        (process(json!({"is_suspended": true})), "suspended"),
        (files("member/wal/*.wal", 6, 400), ""),
        (files("member/wal/*.wal", 13, 100_000), ""),
        (files("member/wal/*.wal", 13, 400), "disk-use: member/wal/*.wal takes 800 MiB in 13 files"),
        (files("raft/snapshots/*.tmp/state.bin", 1, 400), ""),
        (files("raft/snapshots/*.tmp/state.bin", 26, 400), "26 files"),
        (files("raft/raft.db", 1, 400), "raft.db takes"),
        (
            process(json!({"was_out_of_memory": true})),
            "restarts: its previous run was killed for lack of memory",
        ),
        (process(json!({"machine": {"busy_percent": 100}})), ""),
        (process(json!({"machine": {"steal_percent": 40}})), "hypervisor"),
    ]);
}

#[test]
fn a_client_is_named_at_its_limit() {
    let client = |mut client: Value| {
        (client["address"], client["program"]) = ("10.0.0.9".into(), "app".into());
        json!({"clients": {"addresses": [client]}})
    };
    assert_member_rows(&[
        (client(json!({"connections": 47, "limit": 60})), ""),
        (
            client(json!({"connections": 48, "limit": 60})),
            "10.0.0.9 (app) has 48 connections, and the server allows 60",
        ),
        (client(json!({"connections": 999})), ""),
        (client(json!({"connections": 1000})), "has 1000 connections"),
        (client(json!({"opened": 490})), ""),
        (client(json!({"opened": 500})), "50 connections a second, most of them 10.0.0.9 (app)"),
    ]);
}

#[test]
fn requests_are_judged_by_their_kind() {
    let range = |mut kind: Value| {
        kind["kind"] = "Range".into();
        json!({"usage": {"seconds": 10, "requests": [kind, {"kind": "Put", "per_second": 500, "mean_ms": 2, "busy_seconds": 1}]}})
    };
    assert_member_rows(&[
        (range(json!({"per_second": 1, "mean_ms": 99, "busy_seconds": 0.099})), ""),
        (
            range(json!({"per_second": 1, "mean_ms": 400, "busy_seconds": 0.4})),
            "slow-requests: Range took 400 ms on average (10 requests)",
        ),
        (range(json!({"per_second": 0.1, "mean_ms": 400, "busy_seconds": 0.04})), ""),
        (range(json!({"per_second": 100, "failed_per_second": 1, "error": "OutOfRange"})), ""),
        (range(json!({"per_second": 0.4, "failed_per_second": 0.4, "error": "OutOfRange"})), ""),
        (
            range(json!({"per_second": 10, "failed_per_second": 1, "error": "OutOfRange"})),
            "most with OutOfRange",
        ),
    ]);
}

#[test]
fn a_leak_is_known_by_its_pace() {
    let rising = |gauge: &str, level: u64, trend: u64| json!({"usage": {"gauges": {gauge: level}, "trends": {gauge: trend}}});
    assert_member_rows(&[
        (rising("watches", 7000, 130), "7000 watches, and 130 more"),
        (rising("watches", 1900, 130), ""),
        (rising("watches", 90_000, 10), ""),
        (rising("keys", 46_000, 78), "46000 keys, and 78 more"),
        (rising("keys", 9000, 78), ""),
        (rising("sessions", 25_000, 10), "25000 leases or sessions"),
        (rising("sessions", 25_000, 0), ""),
        (json!({"usage": {"rates": {"commits": 1400, "expiries": 1000}}}), "1000 leases or sessions run out"),
        (rising("largest-answer-bytes", 1_280_020, 0), "jute.maxbuffer"),
    ]);
}

#[test]
fn growth_is_judged_by_the_time_that_is_left() {
    let growing = |per_second: u64| json!({"usage": {"gauges": {"data-bytes": 48 * MIB, "quota-bytes": 2048 * MIB}, "trends": {"data-bytes": per_second}}});
    assert_member_rows(&[(growing(MIB / 2), ""), (growing(10 * MIB), "data-growth: it grows by 10")]);
    let stored = |is_complete: bool, bytes: u64| json!({"stored": {"is_complete": is_complete, "total": {"count": 1, "bytes": bytes}}});
    let large = json!({"usage": {"gauges": {"data-bytes": 400 * MIB, "quota-bytes": 2048 * MIB}}});
    assert_cause(&list_causes(stored(true, MIB), large.clone()), "the rest is history");
    assert_cause(&list_causes(stored(false, MIB), large.clone()), "");
    assert_cause(&list_causes(stored(true, 100 * MIB), large), "");
}

#[test]
fn heavy_writes_name_their_prefix() {
    let writes = |count: u64, bytes: u64| {
        let prefixes = json!([{"prefix": "/many/", "count": count - 1, "bytes": 1}, {"prefix": "/large/", "count": 1, "bytes": bytes - 1}]);
        json!({"writes": {"seconds": 10, "total": {"count": count, "bytes": bytes}, "prefixes": prefixes}})
    };
    assert_cause(&list_causes(writes(9000, 9 * MIB), json!({})), "");
    assert_cause(&list_causes(writes(10_000, MIB), json!({})), "/many/ has 100% of the writes");
    assert_cause(&list_causes(writes(10, 10 * MIB), json!({})), "/large/ has 100% of the bytes");
}

#[test]
fn the_log_counts_writes_where_a_watch_sees_keys() {
    let watched =
        |count: u64| json!({"writes": {"seconds": 10, "is_watched": true, "total": {"count": count}}});
    let logged = |commits: u64| json!({"usage": {"rates": {"commits": commits}}});
    assert_cause(&list_causes(watched(12_000), logged(1)), "");
    assert_cause(&list_causes(watched(0), logged(1000)), "write-load");
}

#[test]
fn memory_is_held_against_the_data() {
    let member = |data: u64, written: u64| {
        let usage = json!({"gauges": {"goroutines": 90, "data-bytes": data}, "totals": {"commits": 4000, "written-bytes": written}});
        json!({"process": {"memory_bytes": 1024 * MIB}, "usage": usage})
    };
    assert_member_rows(&[
        (member(200 * MIB, MIB), ""),
        (member(MIB, 800 * MIB), "its raft log keeps up to 4000 entries in memory"),
        (member(MIB, MIB), "90 goroutines"),
    ]);
}

#[test]
fn planned_elections_are_no_cause() {
    let elections = |cause: &str, count: usize| {
        let election = json!({"time": at(-60), "cause": cause, "member": "n2", "evidence": "seen"});
        list_causes(history("elections", vec![election; count].into()), json!({}))
    };
    for (cause, quiet) in [
        ("start", 9),
        ("restart", 5),
        ("handover", 5),
        ("not-known", 1),
        ("pause", 0),
        ("link", 0),
        ("disk-stall", 0),
    ] {
        assert_cause(&elections(cause, quiet), "");
        assert_eq!(elections(cause, quiet + 1).len(), usize::from(cause != "start"), "{cause}");
    }
}

#[test]
fn events_of_the_logs_are_judged_with_what_explains_them() {
    let rows = [
        (
            json!([event("disk-stall", "n1", -60, 1), event("late-heartbeat", "n1", -60, 4)]),
            "stalls: its disk stalled",
        ),
        (json!([event("late-heartbeat", "n1", -60, 4)]), "logged no slow write"),
        (json!([event("stop", "n1", -70, 1), event("start", "n1", -60, 1)]), ""),
        (
            json!([event("exit", "n1", -70, 1), event("start", "n1", -60, 1)]),
            "restarts: it crashed or was killed",
        ),
        (json!([event("peer-lost", "n1", -300, 2)]), ""),
        (json!([event("peer-lost", "n1", -300, 3)]), "peer-links: it lost contact with n2 3 times"),
        (json!([event("peer-lost", "n1", -300, 3), event("start", "n2", -290, 1)]), ""),
    ];
    for (events, expected) in rows {
        assert_cause(&list_causes(history("events", events), json!({})), expected);
    }
}

#[test]
fn a_message_is_a_cause_only_while_it_goes_on() {
    for (routine, count, last, expected) in
        [(false, 4, -40, "logged 4 times"), (false, 3, 2, ""), (false, 99, -41, ""), (true, 99, 2, "")]
    {
        let group = json!({"level": "warning", "routine": routine, "example": "it fails", "count": count, "members": {"n1": count},
            "first": at(-600), "last": at(last), "addresses": []});
        assert_cause(&list_causes(history("messages", json!([group])), json!({})), expected);
    }
}

#[test]
fn one_closed_port_of_two_is_no_broken_link() {
    let links = |states: &[&str]| json!({"links": states.iter().map(|state| json!({"peer": "n2", "address": "n2:2888", "state": state})).collect::<Vec<_>>()});
    assert_member_rows(&[
        (links(&["refused", "open"]), ""),
        (links(&["refused"]), "is refused"),
        (links(&["silent", "open"]), "gets no answer"),
    ]);
}

#[test]
fn symptoms_are_checks() {
    assert_eq!(SYMPTOMS.iter().find(|slug| find_check(slug).is_none()), None);
}

#[test]
fn a_restart_by_quorate_is_no_crash() {
    let mut start = event("start", "n1", -60, 1);
    start["after_silent_end"] = true.into();
    let mut activity = history("events", json!([start]));
    assert_cause(&list_causes(activity.clone(), json!({})), "restarts: it crashed");
    activity["upkeep"] = json!([{"purpose": "restart", "began_at": at(-70), "ended_at": at(-50)}]);
    assert_cause(&list_causes(activity, json!({})), "");
}

#[test]
fn a_leak_of_watches_names_only_a_client_that_sends_enough() {
    let client = |address: &str, connections: u64, bytes: u64| json!({"address": address, "connections": connections, "received_bytes_per_second": bytes, "sent_bytes_per_second": 3 * bytes});
    let leak = |clients: Value| {
        list_causes(
            json!({}),
            json!({"usage": {"gauges": {"watches": 7000}, "trends": {"watches": 130}}, "clients": {"addresses": clients}}),
        )
    };
    assert_cause(&leak(json!([client("quiet", 3, 10), client("leaker", 1, 2000)])), "only leaker sends");
    assert!(leak(json!([client("writer", 3, 9000), client("leaker", 1, 2000)]))[0].ends_with("each second"));
}
