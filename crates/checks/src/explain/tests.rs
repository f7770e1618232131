//! What real servers do not show on demand. `tests/it/incidents.rs` replays the incidents that they do.

use super::{Answer, FailedCheck, HarmKind, Symptom, explain_cluster};
use crate::checks::testing::etcd_cluster;
use crate::finding::Severity;
use crate::policy::Policy;
use serde_json::{Value, json};

const MIB: u64 = 1 << 20;

/// A time so many seconds after the window began.
fn at(seconds: i64) -> String {
    jiff::Timestamp::from_second(1_800_000_000 + seconds).expect("valid").to_string()
}

#[derive(Default)]
struct Case {
    n1: Value,
    n2: Value,
    history: Vec<(&'static str, Value)>,
    failed: Vec<FailedCheck>,
    symptom: Option<Symptom>,
}

impl Case {
    fn with_member(n1: Value) -> Case {
        Case { n1, ..Case::default() }
    }

    fn logging(mut self, key: &'static str, entries: Value) -> Case {
        self.history.push((key, entries));
        self
    }

    fn failing(mut self, check: &'static str, severity: Severity) -> Case {
        self.failed.push(FailedCheck {
            refers_to: None,
            check,
            severity,
            member: Some("n1".into()),
            summary: "it fails".into(),
            remedy: Some("Repair it.".into()),
        });
        self
    }

    fn answer(mut self) -> Answer {
        let mut history = json!({"members": [], "outlier": null, "elections": [], "events": [], "messages": [], "other_messages": 0});
        self.history.into_iter().for_each(|(key, entries)| history[key] = entries);
        self.n1["name"] = "n1".into();
        self.n2["name"] = "n2".into();
        let activity = json!({"began_at": at(0), "window_ms": 10_000, "members": [self.n1, self.n2, {"name": "n3"}], "history": history});
        let mut facts = etcd_cluster(3).0;
        facts.common.activity = Some(serde_json::from_value(activity).expect("valid"));
        explain_cluster(&facts, &self.failed, &Policy::default(), self.symptom).expect("it is a diagnosis")
    }

    fn list_mechanisms(self) -> Vec<String> {
        self.answer().explanations.into_iter().map(|explanation| explanation.mechanism).collect()
    }
}

fn sign(kind: &str, (first, last): (i64, i64), count: u64, ms: f64) -> Value {
    json!({"kind": kind, "member": "n1", "subject": null, "first": at(first), "last": at(last), "count": count, "total_ms": ms * count as f64, "worst_ms": ms})
}

fn event(kind: &str, seconds: i64, count: u64) -> Value {
    json!({"time": at(seconds), "until": at(seconds), "member": "n1", "kind": kind, "peer": null, "count": count, "worst_ms": 9000.0, "after_silent_end": false})
}

fn write_with_sync(write_ms: f64, sync_ms: f64) -> Case {
    let stages =
        json!([{"stage": "write", "peer": null, "per_second": 10, "mean_ms": write_ms, "usual_ms": 4}]);
    Case::with_member(
        json!({"usage": {"seconds": 10, "stages": stages, "rates": {"syncs": 10, "sync-seconds": sync_ms / 100.0}}}),
    )
}

#[test]
fn a_mediocre_disk_is_a_cause_only_of_a_wait_that_it_accounts_for() {
    assert_eq!(write_with_sync(40.0, 20.0).answer(), Answer::default());
    assert_eq!(
        Case { symptom: Some(Symptom::Slow), ..write_with_sync(40.0, 20.0) }.list_mechanisms(),
        ["slow-disk"]
    );
    let answer = write_with_sync(900.0, 20.0).answer();
    assert!(answer.explanations.is_empty() && answer.is_worst_unexplained(), "{answer:#?}");
    assert_eq!(answer.harms[0].summary, "Writes take 900 ms (usually 4 ms).");
}

#[test]
fn quick_servers_send_the_user_to_the_client() {
    let answer = Case { symptom: Some(Symptom::Slow), ..write_with_sync(2.0, 1.0) }.answer();
    assert!(
        answer.explanations.is_empty()
            && answer.unexplained[0].look_at.to_string().contains("look at the client"),
        "{answer:#?}"
    );
}

#[test]
fn what_was_not_measured_is_not_ruled_out() {
    assert_eq!(write_with_sync(900.0, 1.0).answer().ruled_out, [""; 0]);
}

#[test]
fn an_earlier_stall_does_not_explain_the_present_wait() {
    let case = write_with_sync(900.0, 1.0).logging("events", json!([event("disk-stall", -900, 1)]));
    let answer = case.answer();
    assert_eq!(
        (answer.unexplained[0].kind, answer.explanations[0].explains[0].kind),
        (HarmKind::Slow, HarmKind::SlowEarlier)
    );
    assert!(!answer.explanations[0].span.goes_on());
}

#[test]
fn a_few_slow_requests_and_those_of_a_start_are_no_harm() {
    let has_harm = |signs: Value| {
        !Case::default()
            .logging("signs", signs)
            .logging("events", json!([event("start", -500, 1)]))
            .answer()
            .harms
            .is_empty()
    };
    assert!(!has_harm(json!([sign("commit-wait", (-100, -90), 9, 200.0)])));
    assert!(has_harm(json!([sign("commit-wait", (-100, -90), 10, 200.0)])));
    assert!(!has_harm(json!([sign("commit-wait", (-499, -490), 90, 5000.0)])));
}

#[test]
fn compactions_explain_only_the_waits_that_fall_into_them() {
    let explain = |offset: i64| {
        let signs = [-900, -600, -300].map(|time| {
            [
                sign("compaction", (time, time + 2), 1, 2000.0),
                sign("database-wait", (time + offset, time + offset + 2), 30, 400.0),
            ]
        });
        Case::default().logging("signs", signs.concat().into()).list_mechanisms()
    };
    assert_eq!((explain(0), explain(100)), (vec!["maintenance".to_owned()], vec![]));
}

#[test]
fn a_server_that_pauses_is_blamed_before_the_client_that_lost_its_sessions() {
    let mut lost = sign("session-lost", (-100, -90), 3, 0.0);
    lost["subject"] = "10.0.0.9".into();
    let case = || Case::default().logging("signs", json!([lost]));
    assert_eq!(case().list_mechanisms(), ["client-pauses"]);
    assert_eq!(case().logging("events", json!([event("pause", -102, 1)])).list_mechanisms(), ["pause"]);
}

#[test]
fn a_heap_that_the_tree_does_not_fill_is_too_small() {
    let with_znodes = |znodes: u64| {
        let process = json!({"heap_limit_bytes": 100 * MIB, "collections": {"paused_percent": 40, "full_count": 9, "old_bytes": null, "old_limit_bytes": null}});
        Case::with_member(json!({"process": process, "usage": {"gauges": {"keys": znodes}}}))
            .list_mechanisms()
    };
    assert_eq!(
        (with_znodes(1000), with_znodes(250_000)),
        (vec!["full-heap".to_owned()], vec!["data-piles-up".to_owned()])
    );
}

fn list_clients(connections: &[u64], limit: Option<u64>) -> Value {
    let describe = |(at, count)| json!({"address": format!("10.0.0.{at}"), "port": 8300, "connections": count, "limit": limit});
    json!({"addresses": Vec::from_iter(connections.iter().enumerate().map(describe))})
}

#[test]
fn of_equal_clients_none_is_singled_out() {
    let name_cause = |connections: &[u64]| {
        let n1 = json!({"process": {"open_files": 512, "open_files_limit": 512}, "clients": list_clients(connections, None)});
        Case::with_member(n1).answer().explanations.pop().map(|cause| cause.title)
    };
    assert_eq!(name_cause(&[95, 95, 95, 95, 3]).as_deref(), Some("4 clients keep too many connections open"));
    assert_eq!(name_cause(&[3, 400]).as_deref(), Some("the client 10.0.0.1 keeps too many connections open"));
    assert_eq!(name_cause(&[25; 20]).as_deref(), Some("the limit of open files of n1 is too low"));
}

#[test]
fn a_member_that_takes_no_connection_has_the_limit_of_its_peers() {
    let case = |limit| Case {
        n2: json!({"clients": list_clients(&[1], limit)}),
        ..Case::with_member(json!({"clients": list_clients(&[200], None)}))
    };
    assert_eq!(
        (case(Some(200)).list_mechanisms(), case(None).list_mechanisms()),
        (vec!["connection-leak".to_owned()], vec![])
    );
}

#[test]
fn what_was_last_logged_before_the_window_says_when() {
    let find_span = |last| {
        Case::default()
            .logging("signs", json!([sign("too-large", (-100, last), 5, 0.0)]))
            .answer()
            .explanations[0]
            .span
    };
    let kinds = [5, -20, -90].map(find_span).map(|span| (span.goes_on(), span.last_at.is_some()));
    assert_eq!(kinds, [(true, false), (true, true), (false, false)]);
}

#[test]
fn an_error_that_no_mechanism_knows_is_harm_while_it_is_logged() {
    let answer = |last| {
        let group = json!({"level": "error", "routine": false, "example": "a new fault", "count": 900, "members": {"n1": 900},
            "first": at(-100), "last": at(last), "worst_ms": null, "addresses": []});
        Case::default().logging("messages", json!([group])).answer()
    };
    assert_eq!(answer(5).unexplained[0].clues, ["Log: a new fault"]);
    assert_eq!(answer(-20), Answer::default());
}

#[test]
fn forwarding_that_fails_without_a_leader_is_no_fault_of_its_own() {
    let case = Case::default().logging("signs", json!([sign("forwarding-failed", (-200, -100), 50, 0.0)]));
    assert_eq!(case.logging("events", json!([event("lost-quorum", -300, 1)])).list_mechanisms(), [""; 0]);
}

#[test]
fn faults_that_need_a_long_past_have_their_explanation() {
    let rollover = json!([{"time": at(-60), "cause": "rollover", "member": "n1", "evidence": "seen"}]);
    let takeover =
        json!([sign("takeover-began", (-400, -400), 1, 0.0), sign("takeover-ended", (-300, -300), 1, 0.0)]);
    let cases = [
        (Case::default().logging("elections", rollover), "zxid-rollover"),
        (
            Case::default()
                .failing("raft-lag", Severity::Warning)
                .logging("events", json!([event("snapshot-received", -60, 3)])),
            "never-catches-up",
        ),
        (Case::default().failing("data-divergence", Severity::Critical), "data-divergence"),
        (
            Case::with_member(json!({"usage": {"gauges": {"sessions": 300_000}}})).logging("signs", takeover),
            "lease-pile",
        ),
        (
            Case::default().logging("signs", json!([sign("forwarding-failed", (-60, 0), 50, 0.0)])),
            "forwarding",
        ),
        (Case::with_member(json!({"process": {"was_out_of_memory": true}})), "crashes"),
    ];
    for (case, mechanism) in cases {
        assert_eq!(case.list_mechanisms(), [mechanism]);
    }
}

#[test]
fn a_standby_that_begins_to_serve_reads_ends_no_takeover() {
    let has_slow_takeover = |ends: &[i64]| {
        let ends = ends.iter().map(|at| sign("takeover-ended", (*at, *at), 1, 0.0));
        let signs = std::iter::once(sign("takeover-began", (-100, -100), 1, 0.0)).chain(ends).collect();
        let answer = Case::default().logging("signs", signs).answer();
        answer.harms.iter().any(|harm| harm.kind == HarmKind::SlowTakeover)
    };
    assert!(has_slow_takeover(&[-5]));
    assert!(!has_slow_takeover(&[-99, -5]));
}
