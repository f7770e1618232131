use crate::checks::zookeeper_helpers::severity_above;
use crate::facts::{CommonFacts, Reason, ZookeeperFacts, ZookeeperFiles, ZookeeperLargeItem, ZookeeperTree};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally, Value};
use crate::policy::{Limit, Policy, Threshold};

const WARN: Threshold = Threshold {
    key: "packet_share_warn",
    default: Limit::Percent(70.0),
    source: "our own: leaves 30 % for growth",
};
const CRITICAL: Threshold = Threshold {
    key: "packet_share_critical",
    default: Limit::Percent(90.0),
    source: "our own: a little more growth breaks every client that reads the node",
};

/// Default of `jute.maxbuffer`.
const DEFAULT_MAX_BUFFER: u64 = 0xf_ffff;
/// Overhead of a reply: header 16 bytes, the node's stat 68, a length 4.
const REPLY_OVERHEAD: u64 = 88;
/// The longest record of a log that a server with the default reads: the buffer, and as much again (extrasize).
const LONGEST_RECORD: u64 = 2 * DEFAULT_MAX_BUFFER;

const REMEDY: Fix = Fix::new(
    "Split the value, or spread the children over several nodes, before they reach the limit. \
                      Avoid raising jute.maxbuffer: every server and every client needs the same value from then \
                      on.",
);

pub(super) const CHECK: Check = Check {
    slug: "large-nodes",
    family: Family::Resources,
    question: "Are all values and lists of children well below the packet size limit?",
    why: "Every request, reply and transaction must fit into one packet of jute.maxbuffer bytes. A client that reads \
          a larger value or list loses its connection every time. Most clients can neither list nor delete a node \
          with too many children.",
    runbook: None,
    thresholds: &[WARN, CRITICAL],
    sources: &[
        "zookeeperAdmin.md: jute.maxbuffer (0xfffff bytes) and jute.maxbuffer.extrasize (as much again)",
        "ZOOKEEPER-4306: the transaction that closes a session lists all its ephemeral nodes",
    ],
    rules: &[
        Rule::Zookeeper { judge: judge_ensemble, remedy: REMEDY },
        Rule::ZookeeperFile { judge: judge_files, remedy: REMEDY },
    ],
};

/// All members have the same tree: one that was read is enough.
fn judge_ensemble(zookeeper: &ZookeeperFacts, _: &CommonFacts, policy: &Policy) -> Outcome {
    let read: Vec<_> =
        zookeeper.responding_members().filter_map(|member| member.here.known()?.files.as_ref()).collect();
    if let Some(files) = read.iter().find_map(|files| files.known()) {
        return judge_files(files, policy);
    }
    match read.iter().find_map(|files| files.reason()) {
        Some(why) => Outcome::unknown(Reason::about("the servers' snapshots", why), Severity::Critical),
        None => Outcome::NotApplicable(
            "no server files were read (use --deep on a machine with members.NAME.host = { local = true }, or give a \
             snapshot)"
                .into(),
        ),
    }
}

fn judge_files(files: &ZookeeperFiles, policy: &Policy) -> Outcome {
    let mut tally = Tally::new();
    for log in files.logs.iter().filter(|log| log.longest_bytes > LONGEST_RECORD) {
        let message = "{file} contains a transaction of {bytes}: a server with the default jute.maxbuffer does not start \
                       with it";
        let problem = Problem::new(Severity::Warning, message).with_value("file", log.file.as_str());
        tally.add_problem(problem.with_value("bytes", Value::Bytes(log.longest_bytes)));
    }
    if let Some(tree) = &files.tree {
        judge_tree(tree, policy, &mut tally);
    }
    let unread = files.describe_unread_nodes();
    let judged = files.tree.is_some() || !files.logs.is_empty() || unread.is_some();
    if let Some(unread) = unread {
        tally.add_gap(unread, Severity::Critical);
    }
    tally.into_outcome().clear_only_if(judged, "there is no snapshot")
}

fn judge_tree(tree: &ZookeeperTree, policy: &Policy, tally: &mut Tally) {
    for value in &tree.biggest_values {
        let message =
            "the value of {name} has {bytes}, {percent} of the default packet limit (jute.maxbuffer)";
        judge_packet(value, message, policy, tally);
    }
    for list in &tree.longest_lists {
        let message = "the list of the {count} children of {name} has {bytes}, {percent} of the default packet limit \
                       (jute.maxbuffer)";
        judge_packet(list, message, policy, tally);
    }
    for session in &tree.biggest_sessions {
        let message = "the transaction that closes session {name} lists {count} ephemeral nodes and has {bytes}, \
                       {percent} of the default packet limit (jute.maxbuffer)";
        judge_packet(session, message, policy, tally);
    }
}

fn judge_packet(item: &ZookeeperLargeItem, message: &'static str, policy: &Policy, tally: &mut Tally) {
    let percent = (item.bytes + REPLY_OVERHEAD) as f64 / DEFAULT_MAX_BUFFER as f64 * 100.0;
    let severity = severity_above(percent, policy.value(&WARN), policy.value(&CRITICAL));
    let Some(severity) = severity else {
        let values = vec![("nearest", item.name.as_str().into()), ("bytes", Value::Bytes(item.bytes))];
        return tally.keep_nearest(percent, values);
    };
    tally.add_problem(
        Problem::new(severity, message)
            .with_value("name", item.name.as_str())
            .with_value("count", item.count)
            .with_value("bytes", Value::Bytes(item.bytes))
            .with_value("percent", Value::Percent(percent)),
    );
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::damaged_snapshot_files;

    fn severities_of_tree(tree: ZookeeperTree) -> Vec<Severity> {
        let files = ZookeeperFiles { tree: Some(tree), ..ZookeeperFiles::default() };
        match judge_files(&files, &Policy::default()) {
            Outcome::Judged { problems, .. } => problems.iter().map(|problem| problem.severity).collect(),
            _ => Vec::new(),
        }
    }

    fn large_record(bytes: u64) -> Vec<ZookeeperLargeItem> {
        vec![ZookeeperLargeItem { name: "/a".into(), bytes, count: 3 }]
    }

    #[test]
    fn unread_nodes_are_unknown() {
        for files in damaged_snapshot_files() {
            let Outcome::Judged { problems, gaps } = judge_files(&files, &Policy::default()) else {
                unreachable!("is judged");
            };
            assert_eq!((problems.len(), gaps.len()), (0, 1));
        }
    }

    #[test]
    fn warns_at_70_and_90_percent_of_a_packet() {
        let value = |bytes| {
            severities_of_tree(ZookeeperTree {
                biggest_values: large_record(bytes),
                ..ZookeeperTree::default()
            })
        };
        assert_eq!(value(733_914), []);
        assert_eq!(value(733_915), [Severity::Warning]);
        assert_eq!(value(943_629), [Severity::Warning]);
        assert_eq!(value(943_630), [Severity::Critical]);
        let list = ZookeeperTree { longest_lists: large_record(800_000), ..ZookeeperTree::default() };
        assert_eq!(severities_of_tree(list), [Severity::Warning]);
        let session = ZookeeperTree { biggest_sessions: large_record(800_000), ..ZookeeperTree::default() };
        assert_eq!(severities_of_tree(session), [Severity::Warning]);
    }

    #[test]
    fn a_transaction_that_a_default_server_cannot_read() {
        let log = |longest_bytes| crate::facts::ZookeeperLogFile { longest_bytes, ..Default::default() };
        let files = |longest| ZookeeperFiles { logs: vec![log(longest)], ..ZookeeperFiles::default() };
        assert!(matches!(judge_files(&files(LONGEST_RECORD), &Policy::default()), Outcome::Clear(_)));
        assert!(matches!(
            judge_files(&files(LONGEST_RECORD + 1), &Policy::default()),
            Outcome::Judged { .. }
        ));
    }
}
