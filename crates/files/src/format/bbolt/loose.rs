//! The pages of a damaged file, each by itself: no meta page and no tree is needed. Free pages keep older copies of leaves and
//! branches until they are used again.

use super::cursor::Cursor;
use super::meta::{Database, MetaPage, read_metas};
use super::page::{BucketRoot, PageKind, TreePage, parse_bucket_root};
use crate::format::source::{Damage, Damages, Location, Source, position_of_nonzero, read_exact};
use crate::format::source::{u16_at, u32_at, u64_at};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;

/// The page sizes of the machines that run servers, the commonest first.
const PAGE_SIZES: [u32; 5] = [4096, 16384, 65536, 8192, 1024];
/// Without a meta page, so many pages of each size are looked at.
const SAMPLED_PAGES: u64 = 2048;
const READ_AHEAD_BYTES: usize = 1 << 20;

/// The records of a small bucket.
pub(in crate::format) type Records = BTreeMap<Vec<u8>, Vec<u8>>;

#[derive(Clone)]
pub(in crate::format) struct LoosePages<'s> {
    source: &'s dyn Source,
    page_size: u32,
    /// The valid ones, the newer first.
    pub(in crate::format) metas: Vec<MetaPage>,
}

/// A branch or a leaf whose elements fit, and whose overflow was not used for another page.
pub(in crate::format) struct LoosePage {
    page: TreePage,
    page_size: usize,
}

/// Where a top-level bucket has its records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::format) enum BucketPlace {
    Root(u64),
    /// Inside of this leaf of the list of buckets.
    Inline(u64),
}

impl<'s> LoosePages<'s> {
    pub(in crate::format) fn open(source: &'s dyn Source) -> LoosePages<'s> {
        let mut metas: Vec<MetaPage> =
            read_metas(source, &mut Damages::default()).into_iter().flatten().collect();
        metas.sort_by_key(|meta| std::cmp::Reverse(meta.txid));
        let page_size = metas.first().map_or_else(|| find_page_size(source), |meta| meta.page_size);
        LoosePages { source, page_size, metas }
    }

    /// The file as if its list of buckets began at this page.
    pub(in crate::format) fn with_root(&self, root: u64) -> Database<'s> {
        describe_file(self.source, self.page_size, root)
    }

    /// Visits the pages in file order. What cannot be read, such as a bad sector, is passed over.
    pub(in crate::format) fn scan(&self, each: &mut dyn FnMut(&LoosePage)) {
        let ahead = ReadAhead { source: self.source, window: RefCell::default() };
        let file = describe_file(&ahead, self.page_size, 0);
        let mut id = 2;
        while id < file.meta.high_water {
            let Some(overflow) = read_own_header(&ahead, self.page_size, id) else {
                id += 1;
                continue;
            };
            let end = (id + 1 + overflow).min(file.meta.high_water);
            let reused = (id + 1..end).find(|page| read_own_header(&ahead, self.page_size, *page).is_some());
            if reused.is_none()
                && let Ok(page) = TreePage::read_page(&file, id, 0, Vec::new(), &mut |_, _| Ok(()))
            {
                each(&LoosePage { page, page_size: self.page_size as usize });
            }
            id = reused.unwrap_or(end);
        }
    }

    /// A page that the scan has shown.
    pub(in crate::format) fn read_page(&self, id: u64) -> Result<LoosePage, Damage> {
        let page = TreePage::read_page(&self.with_root(0), id, 0, Vec::new(), &mut |_, _| Ok(()))?;
        Ok(LoosePage { page, page_size: self.page_size as usize })
    }

    /// The records of an inline bucket, as a leaf.
    pub(in crate::format) fn read_inline(&self, list: u64, name: &[u8]) -> Result<LoosePage, Damage> {
        let list = self.read_page(list)?.page;
        let bucket = (0..list.count).filter_map(|at| list.leaf_element(at)).find(|one| one.key == name);
        match bucket.map(|bucket| parse_bucket_root(bucket.value, Location::Page(list.id))) {
            Some(Ok(BucketRoot::Inline(bytes))) => Ok(LoosePage {
                page: TreePage::from_inline_bucket(bytes, list.id)?,
                page_size: self.page_size as usize,
            }),
            _ => Err(Damage::new(Location::Page(list.id), "it has changed while it was read")),
        }
    }

    pub(in crate::format) fn find_bucket(&self, list: u64, name: &[u8]) -> Option<BucketPlace> {
        let file = self.with_root(list);
        let mut buckets = Cursor::open_root(&file);
        buckets.seek(name).ok()?;
        let bucket = buckets.next().ok()?.filter(|item| item.is_bucket && item.key == name)?;
        Some(match parse_bucket_root(bucket.value, Location::File).ok()? {
            BucketRoot::Page(root) => BucketPlace::Root(root),
            BucketRoot::Inline(_) => BucketPlace::Inline(bucket.page),
        })
    }

    /// `None` unless the bucket is there and can be read to its end.
    pub(in crate::format) fn read_bucket(&self, list: u64, name: &[u8]) -> Option<Records> {
        let file = self.with_root(list);
        let mut cursor = Cursor::open_bucket(&file, name).ok()??;
        let mut records = Records::new();
        while let Some(item) = cursor.next().ok()? {
            if item.is_bucket {
                return None;
            }
            records.insert(item.key.to_vec(), item.value.to_vec());
        }
        Some(records)
    }
}

impl LoosePage {
    pub(in crate::format) fn id(&self) -> u64 {
        self.page.id
    }

    pub(in crate::format) fn count(&self) -> usize {
        self.page.count
    }

    pub(in crate::format) fn memory_bytes(&self) -> usize {
        self.page.memory_bytes()
    }

    pub(in crate::format) fn is_branch(&self) -> bool {
        self.page.kind == PageKind::Branch
    }

    pub(in crate::format) fn keys(&self) -> impl Iterator<Item = &[u8]> {
        (0..self.page.count).filter_map(|at| self.page.element_key(at))
    }

    /// Key and page of each child; none for a leaf.
    pub(in crate::format) fn children(&self) -> impl Iterator<Item = (&[u8], u64)> {
        (0..self.page.count).filter(|_| self.is_branch()).filter_map(|at| self.page.branch_element(at))
    }

    /// Key and value; `None` for a bucket, and on a branch.
    pub(in crate::format) fn record(&self, at: usize) -> Option<(&[u8], &[u8])> {
        let element = self.page.leaf_element(at).filter(|one| !self.is_branch() && !one.is_bucket)?;
        Some((element.key, element.value))
    }

    /// Whether a part of this record is on an overflow page that has only zeros: a lost write, or what a client has stored.
    pub(in crate::format) fn touches_zero_page(&self, at: usize) -> bool {
        let Some((start, end, _)) = self.page.element_extent(at) else { return false };
        let pages = self.page.bytes().chunks(self.page_size).enumerate();
        let mut touched = pages.take(end.div_ceil(self.page_size)).skip((start / self.page_size).max(1));
        // The last byte of a record can be a zero that is alone on its page.
        touched.any(|(number, page)| end > number * self.page_size + 1 && position_of_nonzero(page).is_none())
    }

    /// Whether the record reaches into an overflow page, which has no header that would show a lost write.
    pub(in crate::format) fn overflows(&self, at: usize) -> bool {
        self.page.element_extent(at).is_some_and(|(_, end, _)| end > self.page_size)
    }

    /// Whether `value`, a part of a record of this page, begins to differ from `written` where an overflow page begins. A lost
    /// write does that; two values of a client rarely do.
    pub(in crate::format) fn is_torn(&self, value: &[u8], written: &[u8]) -> bool {
        /// What the old content of a page may have in common with the new one by chance.
        const EQUAL_BYTES: usize = 16;
        let start = value.as_ptr().addr().checked_sub(self.page.bytes().as_ptr().addr());
        let differs = value.iter().zip(written).position(|(one, other)| one != other);
        let at = start.zip(differs).map(|(start, differs)| start + differs);
        value.len() == written.len()
            && at.is_some_and(|at| at >= self.page_size && at % self.page_size < EQUAL_BYTES)
    }
}

fn describe_file(source: &dyn Source, page_size: u32, root: u64) -> Database<'_> {
    let high_water = source.len() / u64::from(page_size);
    let meta = MetaPage { page_size, root, freelist: None, high_water, txid: 0 };
    Database { source, meta, metas: [Ok(meta), Ok(meta)], remarks: Damages::default() }
}

/// The number of its overflow pages, if a branch, a leaf or a freelist with this id begins there.
fn read_own_header(source: &dyn Source, page_size: u32, id: u64) -> Option<u64> {
    let mut header = [0; 16];
    read_exact(source, id * u64::from(page_size), &mut header).ok()?;
    let is_own = u64_at(&header, 0) == Some(id) && matches!(u16_at(&header, 8), Some(1 | 2 | 0x10));
    u32_at(&header, 12).filter(|_| is_own).map(u64::from)
}

fn find_page_size(source: &dyn Source) -> u32 {
    let count_pages = |size: &u32| {
        let pages = source.len() / u64::from(*size);
        let sample = (2..pages).step_by((pages / SAMPLED_PAGES).max(1) as usize);
        sample.filter(|id| read_own_header(source, *size, *id).is_some()).count()
    };
    PAGE_SIZES.into_iter().rev().max_by_key(count_pages).unwrap_or(PAGE_SIZES[0])
}

/// Serves small reads at rising offsets from few large ones.
struct ReadAhead<'s> {
    source: &'s dyn Source,
    /// The offset and the bytes of the window. It is empty after an error, and each read in that part then goes to the source.
    window: RefCell<Option<(u64, Vec<u8>)>>,
}

impl Source for ReadAhead<'_> {
    fn len(&self) -> u64 {
        self.source.len()
    }

    fn read_at(&self, offset: u64, into: &mut [u8]) -> io::Result<usize> {
        let mut window = self.window.borrow_mut();
        let end = window.as_ref().map_or(0, |(start, _)| start + READ_AHEAD_BYTES as u64);
        if offset >= end {
            let mut bytes = window.take().map(|(_, bytes)| bytes).unwrap_or_default();
            bytes.resize(READ_AHEAD_BYTES.min(self.len().saturating_sub(offset) as usize), 0);
            let read = self.source.read_at(offset, &mut bytes).unwrap_or(0);
            bytes.truncate(read);
            *window = Some((offset, bytes));
        }
        match window.as_ref().filter(|(start, bytes)| (*start..start + bytes.len() as u64).contains(&offset))
        {
            Some((start, bytes)) => bytes.read_at(offset - start, into),
            None => self.source.read_at(offset, into),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::fixtures::{self, PAGE};
    use super::*;

    fn list_pages(source: &dyn Source) -> Vec<u64> {
        let mut ids = Vec::new();
        LoosePages::open(source).scan(&mut |page| ids.push(page.id()));
        ids
    }

    #[test]
    fn pages_are_found_without_a_meta_page() {
        let mut file = fixtures::build_tree_file(40);
        file[..2 * PAGE].fill(0);
        file[7 * PAGE..8 * PAGE].fill(0);
        assert_eq!(list_pages(&file), [4, 5, 6, 8, 9]);
        assert_eq!(LoosePages::open(&file).find_bucket(4, b"key"), Some(BucketPlace::Root(5)));
    }

    #[test]
    fn a_page_whose_overflow_was_used_again_is_left_out() {
        let mut file = fixtures::build_tree_file(40);
        file[6 * PAGE + 12] = 1;
        assert_eq!(list_pages(&file), [4, 5, 7, 8, 9]);
    }

    #[test]
    fn a_bad_sector_costs_only_its_page() {
        struct BadSector(Vec<u8>);
        impl Source for BadSector {
            fn len(&self) -> u64 {
                Source::len(&self.0)
            }

            fn read_at(&self, offset: u64, into: &mut [u8]) -> io::Result<usize> {
                match (offset..offset + into.len() as u64).contains(&(7 * PAGE as u64)) {
                    true => Err(io::Error::other("input/output error")),
                    false => self.0.read_at(offset, into),
                }
            }
        }
        assert_eq!(list_pages(&BadSector(fixtures::build_tree_file(40))), [4, 5, 6, 8, 9]);
    }
}
