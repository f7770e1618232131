//! Names of the nodes in a queue. All clients of a lock end them in the number that ZooKeeper adds.

/// Before the number: kazoo looks for it.
pub(super) const KAZOO_MARK: &str = "__lock__";

/// What Curator looks for.
pub(super) const CURATOR_MARK: &str = "lock-";

/// The number that ZooKeeper has put at the end of the name of a lock's node; it wraps at 2^31.
pub(super) fn read_sequence(node: &str) -> Option<i32> {
    let (start, digits) = node.split_at_checked(node.len().checked_sub(10)?)?;
    let number: i64 = digits.parse().ok().filter(|_| digits.bytes().all(|byte| byte.is_ascii_digit()))?;
    let start_of_negative = start.strip_suffix('-').filter(|start| has_mark(start));
    let number = if start_of_negative.is_some() { -number } else { number };
    (start_of_negative.is_some() || has_mark(start)).then(|| i32::try_from(number).ok())?
}

fn has_mark(start: &str) -> bool {
    start.ends_with(KAZOO_MARK) || start.ends_with(CURATOR_MARK)
}

/// Nodes of the queue, the holder first. `own` breaks the tie when the numbers have wrapped.
pub(super) fn sort_queue(children: Vec<String>, own: i32) -> Vec<String> {
    let mut queue: Vec<(i32, String)> = children
        .into_iter()
        .filter_map(|node| Some((read_sequence(&node)?.wrapping_sub(own), node)))
        .collect();
    queue.sort();
    queue.into_iter().map(|(_, node)| node).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_of_kazoo_and_curator_are_one_queue() {
        let children = [
            "ab__lock__0000000012",
            "_c_1f-2e-lock-0000000009",
            "config",
            "other0000000001",
            "cd__lock__0000000010",
        ];
        let queue = sort_queue(children.map(str::to_owned).to_vec(), i32::MIN);
        assert_eq!(queue, ["_c_1f-2e-lock-0000000009", "cd__lock__0000000010", "ab__lock__0000000012"]);
    }

    #[test]
    fn numbers_that_wrapped_come_last() {
        assert_eq!(read_sequence("x__lock__-2147483648"), Some(i32::MIN));
        assert_eq!(read_sequence("x-lock--2147483648"), Some(i32::MIN));
        assert_eq!(read_sequence("x-lock-2147483647"), Some(i32::MAX));
        for own in [i32::MAX, i32::MIN] {
            let children = ["b__lock__-2147483648", "a__lock__2147483647"].map(str::to_owned).to_vec();
            assert_eq!(sort_queue(children, own)[0], "a__lock__2147483647");
        }
    }
}
