//! Parts of the JSON report of `check` about one cluster.

use serde_json::Value;

pub fn quorum(report: &Value) -> &Value {
    &report["clusters"][0]["quorum"]
}

pub fn findings<'a>(report: &'a Value, status: &'a str) -> impl Iterator<Item = &'a Value> + 'a {
    let all = report["clusters"][0]["findings"].as_array().expect("findings");
    all.iter().filter(move |f| f["status"] == status)
}

/// Severities of what a check found, in order.
#[track_caller]
pub fn found(report: &Value, check: &str) -> Vec<String> {
    let of = findings(report, "fail").filter(|f| f["check"] == check);
    of.map(|f| f["severity"].as_str().expect("a severity").to_owned()).collect()
}

/// What a slow machine may be found to have.
pub const SLOW: [&str; 9] = [
    "wal-fsync",
    "shared-disk",
    "commit-latency",
    "linearizable-read",
    "raft-lag",
    "raft-saturation",
    "leader-churn",
    "heartbeats",
    "peer-network",
];

/// Checks that found something worse than information, whatever the machine's speed.
pub fn loud(report: &Value) -> Vec<&str> {
    let mut loud: Vec<&str> = findings(report, "fail")
        .filter(|f| f["severity"] != "info")
        .map(|f| f["check"].as_str().expect("a check"))
        .filter(|check| !SLOW.contains(check))
        .collect();
    loud.dedup();
    loud
}

pub fn member<'a>(report: &'a Value, name: &str) -> &'a Value {
    let members = report["clusters"][0]["members"].as_array().expect("members");
    members.iter().find(|m| m["name"] == name).expect("a member of that name")
}
