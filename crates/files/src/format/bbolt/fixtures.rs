//! Small files made by hand for the tests, as bbolt lays them out.

use super::writer::{self, branch_page, freelist_page, meta_pages};

pub(in crate::format) use super::writer::{Pair, leaf_page};

/// Page size of these files.
pub(in crate::format) const PAGE: usize = 1024;

/// A file of inline buckets: metas with transactions 7 and 8, freelist on page 2 (empty), the root on page 3.
pub(in crate::format) fn build_inline_file(buckets: &[(&[u8], &[Pair<'_>])]) -> Vec<u8> {
    writer::build_database_file(PAGE, buckets)
}

/// One bucket `key` with `records` records on leaves of ten under one branch. Page 2 is free, 3 the freelist, 4 the root,
/// 5 the branch, 6 and on the leaves.
pub(in crate::format) fn build_tree_file(records: usize) -> Vec<u8> {
    let keys: Vec<String> = (0..records).map(|n| format!("k{n:04}")).collect();
    let leaves: Vec<&[String]> = keys.chunks(10).collect();
    let header = [5u64.to_le_bytes(), 0u64.to_le_bytes()].concat();
    let root = leaf_page(4, &[(1, b"key", &header)], 0);
    let children: Vec<(&[u8], u64)> =
        leaves.iter().enumerate().map(|(at, keys)| (keys[0].as_bytes(), 6 + at as u64)).collect();
    let high = 6 + leaves.len() as u64;
    let mut file =
        [meta_pages(PAGE, 4, 3, high), vec![0; PAGE], pad_page(freelist_page(3, &[2], 0)), pad_page(root)]
            .concat();
    file.extend(pad_page(branch_page(5, &children, 0)));
    for (at, keys) in leaves.iter().enumerate() {
        let pairs: Vec<(u32, &[u8], &[u8])> =
            keys.iter().map(|key| (0, key.as_bytes(), &b"some value"[..])).collect();
        file.extend(pad_page(leaf_page(6 + at as u64, &pairs, 0)));
    }
    file
}

fn pad_page(bytes: Vec<u8>) -> Vec<u8> {
    writer::pad_to_page(PAGE, bytes)
}
