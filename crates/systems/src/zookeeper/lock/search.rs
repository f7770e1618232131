//! Finds all locks of an ensemble. ZooKeeper has no index of them.

use super::names::read_sequence;
use zookeeper_client::{Client, Error};

/// The most znodes that are searched for locks if no name is given.
pub(super) const MAX_SEARCHED: usize = 20_000;

/// Returns whether all znodes were searched, too.
pub(super) async fn search_locks(client: &Client, root: &str) -> Result<(Vec<String>, bool), Error> {
    let mut names = Vec::new();
    let mut waiting = vec![root.to_owned()];
    let mut searched = 0;
    while let Some(path) = waiting.pop() {
        searched += 1;
        if searched > MAX_SEARCHED {
            return Ok((names, false));
        }
        let children = match client.list_children(if path.is_empty() { "/" } else { &path }).await {
            Err(Error::NoNode | Error::NoAuth) => continue,
            children => children?,
        };
        if children.iter().any(|node| read_sequence(node).is_some()) {
            names.push(path[root.len()..].to_owned());
        }
        let others = children.iter().filter(|node| read_sequence(node).is_none());
        waiting.extend(others.map(|node| format!("{path}/{node}")).filter(|path| path != "/zookeeper"));
    }
    names.sort();
    Ok((names, true))
}
