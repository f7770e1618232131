//! Amounts by the beginning of keys, in bounded memory. A prefix is as long as it takes to say where the bulk is.

use super::kubernetes::{REGISTRY_PREFIXES, resource_path};
use super::source::printable_key;
use crate::facts::activity::{KeyTotals, KeyUse, PrefixUse};
use std::collections::BTreeMap;

const MAX_DEPTH: usize = 8;
const MAX_NODES: usize = 50_000;
/// Further parts below one prefix count only for that prefix.
const MAX_CHILDREN: usize = 2000;
const MAX_PART_BYTES: usize = 128;
const MAX_PREFIXES: usize = 20;
/// A longer prefix gets a row of its own if it has this share of the shorter one, and `LEAST_SHARE` of everything.
const OWN_ROW_SHARE: f64 = 1.0 / 3.0;
const LEAST_SHARE: f64 = 0.02;
/// Up to this many directories each get a row.
const FEW_CHILDREN: usize = 6;
/// A run of so many hex digits and dashes is an id.
const ID_BYTES: usize = 8;

/// What a write did to its key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyChange {
    Created,
    Deleted,
    /// This variant is also used for a key that is only counted.
    Other,
}

#[derive(Debug, Default)]
pub struct PrefixTally {
    root: Node,
    nodes: usize,
}

#[derive(Debug, Default)]
struct Node {
    totals: KeyTotals,
    /// The part as all keys have it; `None` once they differ in a number.
    literal: Option<Vec<u8>>,
    /// The children, by their part of the key with `*` in place of its numbers.
    children: BTreeMap<Vec<u8>, Node>,
}

impl PrefixTally {
    pub fn add_key(&mut self, key: &[u8], bytes: u64, change: KeyChange) {
        let (created, deleted) =
            ((change == KeyChange::Created).into(), (change == KeyChange::Deleted).into());
        self.add_totals(key, KeyTotals { count: 1, bytes, largest_bytes: bytes, created, deleted });
    }

    /// Adds the totals of keys that were counted elsewhere.
    pub fn add_totals(&mut self, prefix: &[u8], totals: KeyTotals) {
        let mut node = &mut self.root;
        add(&mut node.totals, totals);
        for part in split_key(prefix).take(MAX_DEPTH) {
            let part = &part[..part.len().min(MAX_PART_BYTES)];
            let pattern = mask_numbers(part);
            if !node.children.contains_key(&pattern) {
                if self.nodes >= MAX_NODES || node.children.len() >= MAX_CHILDREN {
                    return;
                }
                self.nodes += 1;
            }
            let new = || Node { literal: Some(part.to_vec()), ..Node::default() };
            node = node.children.entry(pattern).or_insert_with(new);
            node.literal.take_if(|literal| literal != part);
            add(&mut node.totals, totals);
        }
    }

    pub fn total(&self) -> KeyTotals {
        self.root.totals
    }

    pub fn finish(&self) -> KeyUse {
        let total = self.root.totals;
        let mut prefixes = Vec::new();
        self.root.list_rows(&[], &total, &mut prefixes);
        prefixes.sort_by(|a, b| find_share(&b.totals, &total).total_cmp(&find_share(&a.totals, &total)));
        prefixes.truncate(MAX_PREFIXES);
        KeyUse { total, prefixes }
    }
}

impl Node {
    fn list_rows(&self, prefix: &[u8], total: &KeyTotals, rows: &mut Vec<PrefixUse>) {
        let mut rest = self.totals;
        let mut largest_of_rest = 0;
        // Names in parentheses are kinds, such as that of Consul's services.
        let is_one_of_few = |child: &Node| {
            self.children.len() <= FEW_CHILDREN
                && (!child.children.is_empty() && child.totals.count > 1 || prefix.ends_with(b")/"))
        };
        for (pattern, child) in &self.children {
            let is_heavy = (find_share(&child.totals, &self.totals) >= OWN_ROW_SHARE || is_one_of_few(child))
                && find_share(&child.totals, total) >= LEAST_SHARE;
            if is_heavy || prefix.is_empty() {
                child.list_rows(&[prefix, child.literal.as_ref().unwrap_or(pattern)].concat(), total, rows);
                subtract(&mut rest, child.totals);
            } else {
                largest_of_rest = largest_of_rest.max(child.totals.largest_bytes);
            }
        }
        if rest.count == self.totals.count && rest.count > 0 {
            rows.push(PrefixUse { prefix: printable_key(prefix), totals: rest });
        } else if rest.count > 0 {
            let totals = KeyTotals { largest_bytes: largest_of_rest, ..rest };
            rows.push(PrefixUse { prefix: printable_key(prefix) + "(other)", totals });
        }
    }
}

fn add(sum: &mut KeyTotals, more: KeyTotals) {
    sum.count = sum.count.saturating_add(more.count);
    sum.bytes = sum.bytes.saturating_add(more.bytes);
    sum.largest_bytes = sum.largest_bytes.max(more.largest_bytes);
    sum.created += more.created;
    sum.deleted += more.deleted;
}

fn subtract(sum: &mut KeyTotals, part: KeyTotals) {
    sum.count = sum.count.saturating_sub(part.count);
    sum.bytes = sum.bytes.saturating_sub(part.bytes);
    sum.created -= part.created;
    sum.deleted -= part.deleted;
}

/// Returns the share of the count or of the bytes, whichever is larger.
fn find_share(part: &KeyTotals, whole: &KeyTotals) -> f64 {
    (part.count as f64 / whole.count.max(1) as f64).max(part.bytes as f64 / whole.bytes.max(1) as f64)
}

/// Each part ends with its slash. The first part of a Kubernetes object is its resource.
pub(super) fn split_key(key: &[u8]) -> impl Iterator<Item = &[u8]> {
    let find_resource =
        |prefix: &str| Some(prefix.len() + resource_path(key.strip_prefix(prefix.as_bytes())?)?.len());
    let first_slash = || Some(key.iter().skip(1).position(|byte| *byte == b'/')? + 1);
    let end = REGISTRY_PREFIXES.into_iter().find_map(find_resource).or_else(first_slash);
    let (first, rest) = key.split_at(end.map_or(key.len(), |slash| slash + 1));
    std::iter::once(first).chain(rest.split_inclusive(|byte| *byte == b'/')).filter(|part| !part.is_empty())
}

fn mask_numbers(part: &[u8]) -> Vec<u8> {
    let is_of_id = |byte: &u8| byte.is_ascii_hexdigit() || *byte == b'-';
    let mut masked = Vec::with_capacity(part.len());
    for run in part.chunk_by(|a, b| is_of_id(a) == is_of_id(b)) {
        let first_digit = run.iter().position(u8::is_ascii_digit);
        if let Some(first_digit) = first_digit.filter(|_| run.len() >= ID_BYTES) {
            // The end of a word can look like hex, as in `node-0000000001`.
            let is_in_word = masked.last().is_some_and(u8::is_ascii_alphabetic);
            let dash = run[..first_digit].iter().position(|byte| *byte == b'-').filter(|_| is_in_word);
            masked.extend(&run[..dash.map_or(0, |dash| dash + 1)]);
            masked.push(b'*');
            continue;
        }
        for piece in run.chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit()) {
            masked.extend(if piece[0].is_ascii_digit() { b"*" } else { piece });
        }
    }
    masked
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(keys: impl IntoIterator<Item = (String, u64)>) -> Vec<(String, u64)> {
        let mut tally = PrefixTally::default();
        keys.into_iter().for_each(|(key, bytes)| tally.add_key(key.as_bytes(), bytes, KeyChange::Other));
        tally.finish().prefixes.into_iter().map(|row| (row.prefix, row.totals.count)).collect()
    }

    fn rows<const N: usize>(rows: [(&str, u64); N]) -> Vec<(String, u64)> {
        rows.map(|(prefix, count)| (prefix.to_owned(), count)).into()
    }

    #[test]
    fn numbers_and_ids_are_one_row_and_a_single_key_keeps_its_name() {
        let locks = (0..60).map(|n| (format!("/app/locks/node-{n:010}"), 1));
        let ids = (1..=25_u64).map(|n| (format!("jobs/{:016x}", n.wrapping_mul(0x9e37_79b9_7f4a_7c15)), 1));
        let hot = (0..15).map(|_| ("/v2/leader7".to_owned(), 1));
        assert_eq!(
            list(locks.chain(ids).chain(hot)),
            rows([("/app/locks/node-*", 60), ("jobs/*", 25), ("/v2/leader7", 15)])
        );
    }

    #[test]
    fn kubernetes_is_counted_by_resource_and_one_large_value_is_named() {
        let names = ["ant", "bee", "cow", "dog", "elk"];
        let events = names.map(|name| (format!("/registry/events/{name}/x"), 10));
        let custom = names.map(|name| {
            (format!("/registry/acme.io/things/{name}/x"), if name == "cow" { 9000 } else { 10 })
        });
        assert_eq!(
            list(events.into_iter().chain(custom)),
            rows([
                ("/registry/acme.io/things/cow/x", 1),
                ("/registry/events/", 5),
                ("/registry/acme.io/things/(other)", 4)
            ])
        );
    }

    #[test]
    fn keys_that_all_differ_are_counted_in_bounded_memory() {
        let word =
            |n: usize| n.to_string().bytes().map(|digit| char::from(digit - b'0' + b'm')).collect::<String>();
        let mut tally = PrefixTally::default();
        for n in 0..100_000 {
            tally.add_key(format!("{}/{}", word(n % 3000), word(n)).as_bytes(), 1, KeyChange::Created);
        }
        tally.add_key(b"", 0, KeyChange::Deleted);
        let found = tally.finish();
        assert!(tally.nodes <= MAX_NODES);
        assert_eq!(
            (found.total.count, found.prefixes.len(), found.prefixes[0].prefix.as_str()),
            (100_001, MAX_PREFIXES, "(other)")
        );
    }
}
