//! Every leaf and branch of the bucket `key` in a file, and every list of buckets, whether a tree reaches it or not.

use super::super::buckets::{MetaRecords, SystemRecords};
use super::super::revision::{KeyValue, Revision, Row, RowChange};
use crate::format::bbolt::loose::{BucketPlace, LoosePage, LoosePages, Records};
use crate::format::source::{Damage, Source};
use std::cmp::Reverse;
use std::collections::BTreeMap;

pub(super) const BUCKETS: [&str; 10] = [
    "alarm",
    "auth",
    "authRoles",
    "authUsers",
    "cluster",
    "key",
    "lease",
    "members",
    "members_removed",
    "meta",
];

pub(super) const START: Revision = Revision { main: 0, sub: 0 };
pub(super) const END: Revision = Revision { main: i64::MAX, sub: 0 };
/// No tree of etcd is nearly as deep.
pub(super) const MAX_DEPTH: usize = 12;

/// From `low` up to `high`, which is not included. Spans sort by `low` first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RevisionSpan {
    pub(super) low: Revision,
    pub(super) high: Revision,
}

pub(super) fn after(revision: Revision) -> Revision {
    Revision { sub: revision.sub + 1, ..revision }
}

pub(super) fn first_above(main: i64) -> Revision {
    Revision { main: main + 1, sub: 0 }
}

/// The holes that the spans leave, in ascending order.
pub(super) fn list_uncovered(mut spans: Vec<RevisionSpan>) -> Vec<RevisionSpan> {
    spans.sort_unstable();
    let (mut holes, mut reached) = (Vec::new(), START);
    for RevisionSpan { low, high } in spans.into_iter().chain([RevisionSpan { low: END, high: END }]) {
        holes.extend((reached < low).then_some(RevisionSpan { low: reached, high: low }));
        reached = reached.max(high);
    }
    holes
}

/// The parts of ascending holes that lie within the span.
pub(super) fn list_within(
    holes: &[RevisionSpan],
    RevisionSpan { low, high }: RevisionSpan,
) -> impl Iterator<Item = RevisionSpan> + '_ {
    let later = holes[holes.partition_point(|hole| hole.high <= low)..].iter();
    later
        .map(move |hole| RevisionSpan { low: hole.low.max(low), high: hole.high.min(high) })
        .take_while(|part| part.low < part.high)
}

/// The length and the CRC-32C of a value.
pub(super) type ValueDigest = (u32, u32);

pub(super) fn digest_value(value: &[u8]) -> ValueDigest {
    (value.len() as u32, crc32c::crc32c(value))
}

/// Where a leaf is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct LeafAt {
    pub(super) file: u16,
    pub(super) page: u32,
    /// The page is a list of buckets, with so few rows that they are inside of it.
    pub(super) is_inline: bool,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Leaf {
    pub(super) at: LeafAt,
    pub(super) first: Revision,
    pub(super) last: Revision,
}

/// The list of buckets of one commit.
#[derive(Debug, Clone)]
pub(super) struct BucketList {
    pub(super) page: u64,
    pub(super) meta: MetaRecords,
    pub(super) rows: BucketPlace,
    /// Whether the newest meta page leads to it.
    pub(super) is_current: bool,
}

impl BucketList {
    pub(super) fn applied(&self) -> u64 {
        self.meta.consistent_index.unwrap_or(0)
    }

    pub(super) fn finished(&self) -> i64 {
        self.meta.finished_compaction.unwrap_or(0)
    }

    /// The last compaction that was begun.
    pub(super) fn scheduled(&self) -> i64 {
        self.meta.scheduled_compaction.unwrap_or(0).max(self.finished())
    }
}

#[derive(Clone)]
pub(super) struct FilePages<'s> {
    pub(super) pages: LoosePages<'s>,
    /// The leaves, sorted by page.
    pub(super) leaves: Vec<Leaf>,
    /// The first revision and the page of each child.
    pub(super) branches: BTreeMap<u64, Vec<(Revision, u64)>>,
    /// The bucket lists, newest first.
    pub(super) lists: Vec<BucketList>,
    pub(super) rows: u64,
    /// The revisions of the empty rows with which a restore has raised the revision.
    pub(super) bumps: Vec<i64>,
}

impl<'s> FilePages<'s> {
    pub(super) fn scan(
        file: u16,
        source: &'s dyn Source,
        each: &mut dyn FnMut(&KeyValue<'_>),
    ) -> FilePages<'s> {
        let mut bumps = Vec::new();
        let mut each = |row: &Row<'_>| match &row.change {
            RowChange::Put(put) => each(put),
            RowChange::Bump => bumps.push(row.revision.main),
            RowChange::Delete(_) => {}
        };
        let pages = LoosePages::open(source);
        let (mut leaves, mut branches, mut roots, mut rows) = (Vec::new(), BTreeMap::new(), Vec::new(), 0);
        let mut add_leaf = |page: &LoosePage, is_inline: bool| {
            let at = LeafAt { file, page: u32::try_from(page.id()).ok()?, is_inline };
            leaves.push(describe_leaf(page, at, &mut each)?);
            rows += page.count() as u64;
            Some(())
        };
        pages.scan(&mut |page| {
            if page.keys().next().is_some_and(|key| BUCKETS.iter().any(|name| name.as_bytes() == key)) {
                roots.push(page.id());
                let inline = pages.read_inline(page.id(), b"key").ok().filter(|_| !page.is_branch());
                inline.and_then(|rows| add_leaf(&rows, true));
            } else if page.is_branch() {
                let children = page.children().map(|(key, child)| Some((parse_row_key(key)?, child)));
                branches.extend(children.collect::<Option<Vec<_>>>().map(|children| (page.id(), children)));
            } else {
                add_leaf(page, false);
            }
        });
        let lists = read_lists(&pages, &roots);
        FilePages { pages, leaves, branches, lists, rows, bumps }
    }

    pub(super) fn find_leaf(&self, page: u64, is_inline: bool) -> Option<&Leaf> {
        let at = self.leaves.binary_search_by_key(&page, |leaf| leaf.at.page.into()).ok()?;
        Some(&self.leaves[at]).filter(|leaf| leaf.at.is_inline == is_inline)
    }

    pub(super) fn find_last_row(&self) -> Option<Revision> {
        self.leaves.iter().map(|leaf| leaf.last).max()
    }

    /// `None` unless each record fits the bucket: its page may have been used for another one since.
    pub(super) fn read_bucket(&self, list: &BucketList, name: &str) -> Option<Records> {
        let records = self.pages.read_bucket(list.page, name.as_bytes())?;
        let is_valid = |(key, value): (&Vec<u8>, &Vec<u8>)| {
            SystemRecords::default().add_record(name.as_bytes(), key, value).is_ok()
        };
        records.iter().all(is_valid).then_some(records)
    }

    pub(super) fn read_leaf(&self, at: LeafAt) -> Result<LoosePage, Damage> {
        match at.is_inline {
            true => self.pages.read_inline(at.page.into(), b"key"),
            false => self.pages.read_page(at.page.into()),
        }
    }
}

pub(super) fn parse_row_key(key: &[u8]) -> Option<Revision> {
    key.get(..17).filter(|_| key.len() <= 18).and_then(Revision::parse).filter(is_plausible)
}

/// Bounds revisions, so that arithmetic on them cannot overflow. A recovery raises them by far less.
pub(super) fn is_plausible(revision: &Revision) -> bool {
    (0..1 << 60).contains(&revision.main) && (0..1 << 32).contains(&revision.sub)
}

/// `None` unless each element is a row.
fn describe_leaf(page: &LoosePage, at: LeafAt, each: &mut dyn FnMut(&Row<'_>)) -> Option<Leaf> {
    let parse = |element| page.record(element).and_then(|(key, value)| Row::parse(key, value).ok());
    let rows: Vec<Row<'_>> = (0..page.count()).map(parse).collect::<Option<_>>()?;
    let is_in_order = rows.is_sorted_by(|one, next| one.revision < next.revision);
    if !is_in_order || !rows.iter().all(|row| is_plausible(&row.revision)) {
        return None;
    }
    rows.iter().for_each(each);
    Some(Leaf { at, first: rows.first()?.revision, last: rows.last()?.revision })
}

fn read_lists(pages: &LoosePages<'_>, roots: &[u64]) -> Vec<BucketList> {
    let read = |page: &u64| {
        let mut records = SystemRecords::default();
        for (key, value) in pages.read_bucket(*page, b"meta")? {
            records.add_record(b"meta", &key, &value).ok()?;
        }
        let marks = [records.meta.scheduled_compaction, records.meta.finished_compaction];
        marks.into_iter().flatten().all(|main| is_plausible(&Revision { main, sub: 0 })).then_some(())?;
        let is_current = pages.metas.first().is_some_and(|meta| meta.root == *page);
        Some(BucketList {
            page: *page,
            meta: records.meta,
            rows: pages.find_bucket(*page, b"key")?,
            is_current,
        })
    };
    let mut lists: Vec<BucketList> = roots.iter().filter_map(read).collect();
    // A server that misses its buckets creates empty ones before it fails.
    let has_rows = |list: &BucketList| matches!(list.rows, BucketPlace::Root(_));
    lists.retain(|list| list.applied() > 0 || has_rows(list));
    lists.sort_by_key(|list| {
        // The second half of a long list looks like a list too.
        let is_whole = pages.find_bucket(list.page, b"auth").is_some();
        let MetaRecords { scheduled_compaction, finished_compaction, .. } = list.meta;
        Reverse((list.applied(), scheduled_compaction, finished_compaction, list.is_current, is_whole))
    });
    lists
}
