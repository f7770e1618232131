//! A bbolt file with a few records added or removed. As in bbolt, no page is changed: those on the way to a record are written again, after
//! the last one. The original is only read.

use super::cursor::{MAX_DEPTH, partition_point};
use super::freelist::PageUsage;
use super::meta::{Database, FREELIST_NOT_STORED, MetaPage};
use super::page::{BUCKET_FLAG, BucketRoot, PageKind, TreePage, parse_bucket_root};
use super::writer::{branch_page, freelist_page, leaf_page, meta_pages, pad_to_page};
use crate::format::source::{Damage, Damages, Location, Source, SourceReader};
use std::io::{self, Read};

/// No tree has a page with this id.
const INLINE_PAGE: u64 = 0;

/// Bytes that replace those at an offset of a file.
pub struct Patch {
    pub offset: u64,
    pub bytes: Vec<u8>,
}

/// Reads as the changed file.
pub struct EditedDatabase<'s> {
    original: &'s dyn Source,
    /// Bytes of the original that are in use.
    kept_bytes: u64,
    meta: MetaPage,
    new_pages: Vec<u8>,
}

impl<'s> EditedDatabase<'s> {
    pub fn new(database: &Database<'s>) -> EditedDatabase<'s> {
        EditedDatabase {
            original: database.source,
            kept_bytes: database.used_bytes(),
            meta: database.meta,
            new_pages: Vec::new(),
        }
    }

    /// Adds or replaces a record in a top-level bucket, which must exist.
    pub fn put_record(&mut self, bucket: &[u8], key: &[u8], value: &[u8]) -> Result<(), Damage> {
        self.set_record(bucket, key, Some(value))
    }

    /// Removes a record, if it exists. Leaves are not merged: one without records stays, and bbolt reads past it.
    pub fn remove_record(&mut self, bucket: &[u8], key: &[u8]) -> Result<(), Damage> {
        self.set_record(bucket, key, None)
    }

    fn set_record(&mut self, bucket: &[u8], key: &[u8], value: Option<&[u8]>) -> Result<(), Damage> {
        let buckets = self.read_path(self.meta.root, bucket)?;
        let found =
            buckets.last().and_then(|leaf| leaf.leaf_element(partition_point(leaf, |name| name < bucket)));
        let Some(found) = found.filter(|found| found.is_bucket && found.key == bucket) else {
            return Err(Damage::new(Location::File, format!("it has no bucket `{}`", bucket.escape_ascii())));
        };
        let records = match parse_bucket_root(found.value, Location::File)? {
            BucketRoot::Page(root) => self.read_path(root, key)?,
            BucketRoot::Inline(page) => vec![TreePage::from_inline_bucket(page, INLINE_PAGE)?],
        };
        self.free_pages(buckets.iter().chain(&records))?;
        let root = self.write_path(&records, key, value.map(|value| (0, value)));
        let sequence = &found.value[8..16];
        let header = [&root.to_le_bytes(), sequence].concat();
        self.meta.root = self.write_path(&buckets, bucket, Some((BUCKET_FLAG, &header)));
        Ok(())
    }

    /// All bytes of the changed file.
    pub fn open_reader(&self) -> impl Read {
        SourceReader::new(self)
    }

    /// The writes that turn a copy of the original into the changed file. The meta pages are the last.
    pub fn into_patches(self) -> [Patch; 2] {
        let metas = Patch { offset: 0, bytes: self.encode_meta_pages() };
        [Patch { offset: self.kept_bytes, bytes: self.new_pages }, metas]
    }

    fn encode_meta_pages(&self) -> Vec<u8> {
        let MetaPage { page_size, root, freelist, high_water, .. } = self.meta;
        meta_pages(page_size as usize, root, freelist.unwrap_or(FREELIST_NOT_STORED), high_water)
    }

    /// Without a stored freelist, bbolt finds the free pages when it opens the file.
    fn free_pages<'p>(&mut self, pages: impl Iterator<Item = &'p TreePage>) -> Result<(), Damage> {
        if self.meta.freelist.is_none() {
            return Ok(());
        }
        let mut damages = Damages::default();
        let mut usage = PageUsage::read_freelist_of(&Database::open(self)?, &mut damages);
        damages.first.pop().map_or(Ok(()), Err)?;
        for page in pages.filter(|page| page.id != INLINE_PAGE) {
            usage.claim_page(page.id, page.memory_bytes() as u64 / u64::from(self.meta.page_size) - 1)?;
        }
        let free = usage.list_free_or_claimed();
        self.meta.freelist = Some(self.append_page(|id, overflow| freelist_page(id, &free, overflow)));
        Ok(())
    }

    /// The pages from a root down to the leaf to which the key belongs.
    fn read_path(&self, root: u64, key: &[u8]) -> Result<Vec<TreePage>, Damage> {
        let database = Database::open(self)?;
        let mut path: Vec<TreePage> = Vec::new();
        let mut next = Some(root);
        while let Some(id) = next {
            let held = path.iter().map(TreePage::memory_bytes).sum();
            let page = TreePage::read_page(&database, id, held, Vec::new(), &mut |_, _| Ok(()))?;
            if path.len() >= MAX_DEPTH || page.count + 1 >= usize::from(u16::MAX) {
                return Err(Damage::new(
                    Location::Page(id),
                    "the tree is too deep, or the page is too large",
                ));
            }
            next = match page.kind {
                PageKind::Branch => page.branch_element(find_child(&page, key)).map(|(_, child)| child),
                PageKind::Leaf => None,
            };
            path.push(page);
        }
        Ok(path)
    }

    /// `record`: the flags and the value of the key from now on. Returns the new root. A page that is too full gets overflow pages;
    /// bbolt splits it when it changes it.
    fn write_path(&mut self, path: &[TreePage], key: &[u8], record: Option<(u32, &[u8])>) -> u64 {
        // bbolt finds a page in its branch by the page's first key.
        let (mut child, mut first_key) = (0, key);
        for page in path.iter().rev() {
            child = match page.kind {
                PageKind::Leaf => {
                    let others = (0..page.count)
                        .filter_map(|at| page.leaf_element(at))
                        .filter(|other| other.key != key);
                    let mut elements: Vec<_> =
                        others.map(|other| (u32::from(other.is_bucket), other.key, other.value)).collect();
                    if let Some((flags, value)) = record {
                        elements.insert(partition_point(page, |other| other < key), (flags, key, value));
                    }
                    first_key = elements.first().map_or(key, |element| element.1);
                    self.append_page(|id, overflow| leaf_page(id, &elements, overflow))
                }
                PageKind::Branch => {
                    let mut children: Vec<_> =
                        (0..page.count).filter_map(|at| page.branch_element(at)).collect();
                    children[find_child(page, key)] = (first_key, child);
                    first_key = children[0].0;
                    self.append_page(|id, overflow| branch_page(id, &children, overflow))
                }
            };
        }
        child
    }

    /// `encode` gets the id and the number of overflow pages. Returns the id.
    fn append_page(&mut self, encode: impl Fn(u64, u32) -> Vec<u8>) -> u64 {
        let id = self.meta.high_water;
        let size = self.meta.page_size as usize;
        let pages = encode(id, 0).len().div_ceil(size);
        self.new_pages.extend(pad_to_page(size, encode(id, pages as u32 - 1)));
        self.meta.high_water += pages as u64;
        id
    }
}

fn find_child(branch: &TreePage, key: &[u8]) -> usize {
    partition_point(branch, |first| first <= key).saturating_sub(1)
}

impl Source for EditedDatabase<'_> {
    fn len(&self) -> u64 {
        self.kept_bytes + self.new_pages.len() as u64
    }

    fn read_at(&self, offset: u64, into: &mut [u8]) -> io::Result<usize> {
        if offset < 2 * u64::from(self.meta.page_size) {
            return self.encode_meta_pages().read_at(offset, into);
        }
        if offset >= self.kept_bytes {
            return self.new_pages.read_at(offset - self.kept_bytes, into);
        }
        let length = (self.kept_bytes - offset).min(into.len() as u64) as usize;
        self.original.read_at(offset, &mut into[..length])
    }
}

#[cfg(test)]
mod tests {
    use super::super::fixtures::{build_inline_file, build_tree_file};
    use super::super::{BucketVisitor, TreeItem};
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeMap;

    type Records = BTreeMap<(Vec<u8>, Vec<u8>), Vec<u8>>;

    impl BucketVisitor for Records {
        fn visit_bucket(&mut self, _: &[Vec<u8>]) {}

        fn visit_record(&mut self, path: &[Vec<u8>], item: &TreeItem<'_>) {
            self.insert((path.concat(), item.key.to_vec()), item.value.to_vec());
        }
    }

    fn read_sound_records(file: &dyn Source) -> Records {
        let mut records = Records::new();
        let report = Database::open(file).expect("a database").walk_buckets(&mut records);
        assert!(report.damages.is_empty(), "{:?}", report.damages);
        records
    }

    #[test]
    fn patches_remove_one_record_from_a_copy() {
        let file = build_tree_file(35);
        let all = read_sound_records(&file);
        for removed in all.keys().chain([&(b"key".to_vec(), b"absent".to_vec())]) {
            let mut edited = EditedDatabase::new(&Database::open(&file).expect("a database"));
            edited.remove_record(&removed.0, &removed.1).expect("remove");
            let mut copy = io::Cursor::new(file.clone());
            for Patch { offset, bytes } in edited.into_patches() {
                copy.set_position(offset);
                io::Write::write_all(&mut copy, &bytes).expect("memory");
            }
            let mut expected = all.clone();
            expected.remove(removed);
            assert_eq!(read_sound_records(copy.get_ref()), expected);
        }
    }

    proptest! {
        #[test]
        fn only_the_given_records_change(puts in prop::collection::vec(("[jkl]00[0-3][0-9]x?", 0..3000usize), 0..6)) {
            for file in [build_tree_file(35), build_inline_file(&[(b"a", &[(b"b", b"c")]), (b"key", &[])])] {
                let mut expected = read_sound_records(&file);
                let mut edited = EditedDatabase::new(&Database::open(&file).expect("a database"));
                assert!(edited.put_record(b"b", b"k", b"").is_err());
                for (key, length) in &puts {
                    edited.put_record(b"key", key.as_bytes(), &vec![7; *length]).expect("put");
                    expected.insert((b"key".to_vec(), key.clone().into_bytes()), vec![7; *length]);
                }
                let mut bytes = Vec::new();
                edited.open_reader().read_to_end(&mut bytes).expect("read");
                assert_eq!(read_sound_records(&bytes), expected);
            }
        }
    }
}
