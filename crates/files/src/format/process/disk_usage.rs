//! The output of `du -k` for files, by the pattern of their names.

use crate::facts::activity::FileGroup;
use std::collections::BTreeMap;

const MOST_GROUPS: usize = 5;

/// Returns the groups of files, largest first.
pub(super) fn group_files(listing: &str) -> Vec<FileGroup> {
    let mut groups = BTreeMap::<String, FileGroup>::new();
    for (size, path) in listing.lines().filter_map(|line| line.split_once("\t./")) {
        let Ok(kibibytes) = size.parse::<u64>() else { continue };
        let group =
            groups.entry(path.split('/').map(mask_numbers).collect::<Vec<_>>().join("/")).or_default();
        group.count += 1;
        group.bytes = group.bytes.saturating_add(kibibytes.saturating_mul(1024));
    }
    let mut groups: Vec<FileGroup> =
        groups.into_iter().map(|(pattern, group)| FileGroup { pattern, ..group }).collect();
    groups.sort_by_key(|group| std::cmp::Reverse(group.bytes));
    groups.truncate(MOST_GROUPS);
    groups
}

fn mask_numbers(name: &str) -> String {
    let is_number = |part: &str| {
        part.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-')
            && part.bytes().any(|byte| byte.is_ascii_digit())
    };
    name.split('.').map(|part| if is_number(part) { "*" } else { part }).collect::<Vec<_>>().join(".")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_that_differ_in_numbers_are_one_group() {
        let listing = "3\t./member/snap/db\n4\t./wal/00-0a.wal\n5\t./wal/01-1f.wal\n2\t./version-2/log.1a\n1\t./s/2-16-17.tmp/state.bin\nx\n";
        let groups = group_files(listing);
        let found: Vec<_> =
            groups.iter().map(|group| (group.pattern.as_str(), group.count, group.bytes >> 10)).collect();
        assert_eq!(
            found,
            [
                ("wal/*.wal", 2, 9),
                ("member/snap/db", 1, 3),
                ("version-2/log.*", 1, 2),
                ("s/*.tmp/state.bin", 1, 1)
            ]
        );
    }
}
