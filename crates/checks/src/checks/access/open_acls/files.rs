//! open-acls for a ZooKeeper snapshot, which contains the ACL of every node.

use crate::facts::{ZookeeperFiles, ZookeeperPrefix, ZookeeperTree};
use crate::finding::{Outcome, Problem, Severity, Tally};
use crate::policy::Policy;

/// Open by default, without user data.
const SYSTEM_NODES: [&str; 2] = ["/", "/zookeeper"];
/// The largest number of subtrees in a message.
const MAX_SUBTREES_SHOWN: usize = 10;

pub(super) fn judge(files: &ZookeeperFiles, _: &Policy) -> Outcome {
    let mut tally = Tally::new();
    let unread = files.describe_unread_nodes();
    let judged = files.tree.is_some() || unread.is_some();
    if let Some(tree) = &files.tree {
        check_tree(tree, &mut tally);
    }
    if let Some(unread) = unread {
        tally.add_gap(unread, Severity::Warning);
    }
    tally.into_outcome().clear_only_if(judged, "there is no snapshot")
}

fn check_tree(tree: &ZookeeperTree, tally: &mut Tally) {
    let subtrees: Vec<(&String, &ZookeeperPrefix)> =
        tree.prefixes.iter().filter(|(name, _)| !SYSTEM_NODES.contains(&name.as_str())).collect();
    let nodes: u64 = subtrees.iter().map(|(_, subtree)| subtree.nodes).sum();
    let readable: u64 = subtrees.iter().map(|(_, subtree)| subtree.readable).sum();
    let writable: u64 = subtrees.iter().map(|(_, subtree)| subtree.writable).sum();
    if tree.prefixes.get("/").is_some_and(|root| root.writable > 0) {
        tally.add_problem(Problem::new(
            Severity::Info,
            "the ACL of the root node allows changes by anyone: any client can create nodes below it",
        ));
    }
    // Without any ACLs, open access is a decision; if some nodes have ACLs, open nodes are probably an oversight.
    let used = readable < nodes || writable < nodes;
    if writable > 0 {
        let severity = if used { Severity::Warning } else { Severity::Info };
        let message = "{writable} of {nodes} nodes can be changed by anyone: {subtrees}";
        tally.add_problem(
            Problem::new(severity, message)
                .with_value("writable", writable)
                .with_value("nodes", nodes)
                .with_value("subtrees", largest_subtrees(&subtrees, |subtree| subtree.writable)),
        );
    }
    if readable > writable {
        let message = "{readable} of {nodes} nodes can be read by anyone: {subtrees}";
        tally.add_problem(
            Problem::new(Severity::Info, message)
                .with_value("readable", readable)
                .with_value("nodes", nodes)
                .with_value("subtrees", largest_subtrees(&subtrees, |subtree| subtree.readable)),
        );
    }
    tally.add_evidence("nodes", nodes);
}

/// The subtrees with the largest counts, with these counts.
fn largest_subtrees(
    subtrees: &[(&String, &ZookeeperPrefix)],
    count: fn(&ZookeeperPrefix) -> u64,
) -> Vec<String> {
    let mut open: Vec<(&String, u64)> =
        subtrees.iter().map(|(name, subtree)| (*name, count(subtree))).filter(|(_, n)| *n > 0).collect();
    open.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    let more = open.len().saturating_sub(MAX_SUBTREES_SHOWN);
    let shown = open.iter().take(MAX_SUBTREES_SHOWN).map(|(name, count)| format!("{name} {count}"));
    shown.chain((more > 0).then(|| format!("{more} more"))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::damaged_snapshot_files;

    #[test]
    fn unread_nodes_are_a_gap() {
        for files in damaged_snapshot_files() {
            let Outcome::Judged { gaps, .. } = judge(&files, &Policy::default()) else {
                unreachable!("is judged");
            };
            assert_eq!(gaps.len(), 1);
        }
    }

    #[test]
    fn open_nodes_beside_protected_nodes_are_a_warning() {
        let severities = |prefixes: &[(&str, u64, u64)]| {
            let of = |(name, nodes, writable): &(&str, u64, u64)| {
                let readable = *writable;
                (
                    (*name).to_owned(),
                    ZookeeperPrefix { nodes: *nodes, readable, writable: *writable, ..Default::default() },
                )
            };
            let tree =
                ZookeeperTree { prefixes: prefixes.iter().map(of).collect(), ..ZookeeperTree::default() };
            let files = ZookeeperFiles { tree: Some(tree), ..ZookeeperFiles::default() };
            match judge(&files, &Policy::default()) {
                Outcome::Judged { problems, .. } => problems.iter().map(|problem| problem.severity).collect(),
                _ => Vec::new(),
            }
        };
        let own = ("/zookeeper", 4, 2);
        assert_eq!(severities(&[own, ("/", 1, 0), ("/a", 5, 0)]), []);
        assert_eq!(severities(&[own, ("/", 1, 1)]), [Severity::Info]);
        assert_eq!(severities(&[own, ("/", 1, 0), ("/a", 5, 5)]), [Severity::Info]);
        assert_eq!(severities(&[own, ("/", 1, 0), ("/a", 5, 5), ("/b", 3, 0)]), [Severity::Warning]);
    }
}
