//! A bbolt file with any number of further records, in bounded memory. New pages follow the last one, and none is changed: the file is
//! the old database until it gets the new meta pages.

use super::cursor::{Cursor, MAX_DEPTH};
use super::meta::{Database, FREELIST_NOT_STORED, PAGE_HEADER_BYTES};
use super::page::{BUCKET_FLAG, BucketRoot, PageKind, TreePage, parse_bucket_root};
use super::writer::{branch_page, freelist_page, leaf_page, meta_pages, pad_to_page};
use crate::format::source::{Damage, Location};
use std::collections::BTreeMap;
use std::io::{self, Write};

const ELEMENT_BYTES: usize = 16;
const META_PAGES: u64 = 2;
/// A leaf with so many records is written, however much of its last page is empty.
const MAX_RECORDS_TO_FILL: usize = 8;

#[derive(Debug, thiserror::Error)]
pub enum AppendError {
    #[error("{0}")]
    Damage(Damage),
    #[error(transparent)]
    Output(#[from] io::Error),
}

impl From<Damage> for AppendError {
    fn from(damage: Damage) -> AppendError {
        AppendError::Damage(damage)
    }
}

/// The value of a branch element is the id of its child.
#[derive(Clone)]
struct Element {
    flags: u32,
    key: Vec<u8>,
    value: Vec<u8>,
}

impl Element {
    fn to_child(key: &[u8], id: u64) -> Element {
        Element { flags: 0, key: key.to_vec(), value: id.to_le_bytes().to_vec() }
    }

    fn count_bytes(&self) -> usize {
        ELEMENT_BYTES + self.key.len() + self.value.len()
    }
}

/// The right edge of a tree: the elements that are on no page yet, the leaf first. Each level lacks the page below it.
#[derive(Clone, Default)]
pub struct TreeBuilder {
    levels: Vec<(Vec<Element>, usize)>,
}

impl TreeBuilder {
    /// Goes on after the last record of a top-level bucket.
    pub fn continue_bucket(database: &Database<'_>, name: &[u8]) -> Result<TreeBuilder, Damage> {
        let mut root = Cursor::open_root(database);
        root.seek(name)?;
        let bucket = root.next()?.filter(|item| item.is_bucket && item.key == name);
        let bucket = bucket.ok_or_else(|| {
            Damage::new(Location::File, format!("it has no bucket `{}`", name.escape_ascii()))
        })?;
        let read = |id| TreePage::read_page(database, id, 0, Vec::new(), &mut |_, _| Ok(()));
        let mut page = match parse_bucket_root(bucket.value, Location::File)? {
            BucketRoot::Page(id) => read(id)?,
            BucketRoot::Inline(bytes) => TreePage::from_inline_bucket(bytes, bucket.page)?,
        };
        let mut levels: Vec<Vec<Element>> = Vec::new();
        while page.kind == PageKind::Branch {
            let mut children: Vec<(&[u8], u64)> =
                (0..page.count).filter_map(|at| page.branch_element(at)).collect();
            let last = children.pop().filter(|_| levels.len() < MAX_DEPTH);
            let (_, last) =
                last.ok_or_else(|| Damage::new(Location::Page(page.id), "the tree is too deep"))?;
            levels.insert(0, children.into_iter().map(|(key, id)| Element::to_child(key, id)).collect());
            page = read(last)?;
        }
        let records = (0..page.count).filter_map(|at| page.leaf_element(at));
        let records = records.map(|one| Element {
            flags: one.is_bucket.into(),
            key: one.key.to_vec(),
            value: one.value.to_vec(),
        });
        levels.insert(0, records.collect());
        let with_bytes = |level: Vec<Element>| {
            let bytes = level.iter().map(Element::count_bytes).sum();
            (level, bytes)
        };
        Ok(TreeBuilder { levels: levels.into_iter().map(with_bytes).collect() })
    }
}

/// `output` goes on where the pages in use end.
pub struct GrowingDatabase<W> {
    output: W,
    page_size: usize,
    next_page: u64,
    /// The values of the top-level buckets.
    buckets: BTreeMap<Vec<u8>, Vec<u8>>,
}

impl<W: Write> GrowingDatabase<W> {
    pub fn new(database: &Database<'_>, output: W) -> Result<GrowingDatabase<W>, Damage> {
        let mut buckets = BTreeMap::new();
        let mut root = Cursor::open_root(database);
        while let Some(bucket) = root.next()? {
            buckets.insert(bucket.key.to_vec(), bucket.value.to_vec());
        }
        let meta = database.meta;
        Ok(GrowingDatabase {
            output,
            page_size: meta.page_size as usize,
            next_page: meta.high_water,
            buckets,
        })
    }

    /// A new file with the same top-level buckets, each of which must be set. `output` is at its first byte.
    pub fn begin_copy(database: &Database<'_>, output: W) -> Result<GrowingDatabase<W>, AppendError> {
        let mut copy = GrowingDatabase { next_page: META_PAGES, ..GrowingDatabase::new(database, output)? };
        copy.output.write_all(&vec![0; META_PAGES as usize * copy.page_size])?;
        Ok(copy)
    }

    pub fn list_buckets(&self) -> Vec<Vec<u8>> {
        self.buckets.keys().cloned().collect()
    }

    /// Keys must ascend.
    pub fn add_record(&mut self, tree: &mut TreeBuilder, key: &[u8], value: &[u8]) -> io::Result<()> {
        self.add_element(tree, 0, Element { flags: 0, key: key.to_vec(), value: value.to_vec() })
    }

    /// Makes the tree, as it is now, the content of a top-level bucket.
    pub fn set_bucket(&mut self, name: &[u8], tree: &TreeBuilder) -> io::Result<()> {
        let root = self.close_tree(tree.clone())?;
        let sequence = self.buckets.get(name).and_then(|value| value.get(8..16)).unwrap_or(&[0; 8]);
        let value = [&root.to_le_bytes(), sequence].concat();
        self.buckets.insert(name.to_vec(), value);
        Ok(())
    }

    /// Returns the meta pages of the database as it is now, and its length. bbolt finds the free pages when it opens the file.
    pub fn commit(&mut self) -> io::Result<(Vec<u8>, u64)> {
        self.commit_with(FREELIST_NOT_STORED)
    }

    /// Commits a file without free pages. The original Bolt, which older servers have, panics without a freelist.
    pub fn commit_with_empty_freelist(&mut self) -> io::Result<(Vec<u8>, u64)> {
        let id = self.next_page;
        self.output.write_all(&pad_to_page(self.page_size, freelist_page(id, &[], 0)))?;
        self.next_page += 1;
        self.commit_with(id)
    }

    fn commit_with(&mut self, freelist: u64) -> io::Result<(Vec<u8>, u64)> {
        let mut tree = TreeBuilder::default();
        for (key, value) in self.buckets.clone() {
            self.add_element(&mut tree, 0, Element { flags: BUCKET_FLAG, key, value })?;
        }
        let root = self.close_tree(tree)?;
        self.output.flush()?;
        Ok((
            meta_pages(self.page_size, root, freelist, self.next_page),
            self.next_page * self.page_size as u64,
        ))
    }

    /// A full page leaves two children for the next: bbolt panics when it rebalances below a branch with only one.
    fn add_element(&mut self, tree: &mut TreeBuilder, level: usize, element: Element) -> io::Result<()> {
        if tree.levels.len() == level {
            tree.levels.push(Default::default());
        }
        let (elements, bytes) = &mut tree.levels[level];
        let before = PAGE_HEADER_BYTES + *bytes;
        *bytes += element.count_bytes();
        elements.push(element);
        let least = if level == 0 { 1 } else { 2 };
        if PAGE_HEADER_BYTES + *bytes <= self.page_size || elements.len() < 2 * least {
            return Ok(());
        }
        // The quota of etcd counts pages: alone on a leaf, a record of 4.1 KiB would take 8.
        let unused = before.next_multiple_of(self.page_size) - before;
        if level == 0 && unused > before / 4 && elements.len() <= MAX_RECORDS_TO_FILL {
            return Ok(());
        }
        let full: Vec<Element> = elements.drain(..elements.len() - least).collect();
        *bytes = elements.iter().map(Element::count_bytes).sum();
        let id = self.write_page(level, &full)?;
        self.add_element(tree, level + 1, Element::to_child(&full[0].key, id))
    }

    /// Returns the id of the tree's root page.
    fn close_tree(&mut self, mut tree: TreeBuilder) -> io::Result<u64> {
        let mut level = 0;
        loop {
            let elements = tree.levels.get_mut(level).map(std::mem::take).unwrap_or_default().0;
            let id = self.write_page(level, &elements)?;
            level += 1;
            match elements.first().filter(|_| level < tree.levels.len()) {
                Some(first) => self.add_element(&mut tree, level, Element::to_child(&first.key, id))?,
                None if level < tree.levels.len() => {
                    return Err(io::Error::other("the last page of a tree is empty"));
                }
                None => return Ok(id),
            }
        }
    }

    fn write_page(&mut self, level: usize, elements: &[Element]) -> io::Result<u64> {
        let id = self.next_page;
        let data = |one: &Element| one.count_bytes() - if level == 0 { 0 } else { one.value.len() };
        let pages = (PAGE_HEADER_BYTES + elements.iter().map(data).sum::<usize>()).div_ceil(self.page_size);
        let overflow = pages as u32 - 1;
        let bytes = if level == 0 {
            let records: Vec<_> =
                elements.iter().map(|one| (one.flags, &one.key[..], &one.value[..])).collect();
            leaf_page(id, &records, overflow)
        } else {
            let child = |one: &Element| u64::from_le_bytes(one.value[..].try_into().unwrap_or_default());
            let children: Vec<_> = elements.iter().map(|one| (&one.key[..], child(one))).collect();
            branch_page(id, &children, overflow)
        };
        self.output.write_all(&pad_to_page(self.page_size, bytes))?;
        self.next_page += pages as u64;
        Ok(id)
    }
}

#[cfg(test)]
mod tests {
    use super::super::{BucketVisitor, TreeItem, build_database_file};
    use super::*;
    use proptest::collection::vec;
    use proptest::prelude::*;

    #[derive(Default)]
    struct Lengths(Vec<usize>);

    impl BucketVisitor for Lengths {
        fn visit_bucket(&mut self, _: &[Vec<u8>]) {}

        fn visit_record(&mut self, _: &[Vec<u8>], item: &TreeItem<'_>) {
            self.0.push(item.value.len());
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(16))]
        #[test]
        fn each_round_leaves_a_sound_tree_with_all_records(rounds in vec(vec(prop_oneof![9 => 0..400usize, 1 => 0..5000usize], 0..1500), 1..4)) {
            let mut file = build_database_file(1024, &[(b"key", &[])]);
            let mut all: Vec<usize> = Vec::new();
            for lengths in rounds {
                let mut more = Vec::new();
                let database = Database::open(&file).expect("a database");
                let mut tree = TreeBuilder::continue_bucket(&database, b"key").expect("its bucket");
                let mut growing = GrowingDatabase::new(&database, &mut more).expect("its buckets");
                for length in lengths {
                    growing.add_record(&mut tree, &all.len().to_be_bytes(), &vec![7; length]).expect("it is added");
                    all.push(length);
                }
                growing.set_bucket(b"key", &tree).expect("it is closed");
                let (metas, length) = growing.commit().expect("it is committed");
                file.extend(more);
                file[..metas.len()].copy_from_slice(&metas);
                let mut seen = Lengths::default();
                let walked = Database::open(&file).expect("a database").walk_buckets(&mut seen);
                prop_assert_eq!((walked.damages.first, length, &seen.0), (Vec::new(), file.len() as u64, &all));
            }
        }
    }
}
