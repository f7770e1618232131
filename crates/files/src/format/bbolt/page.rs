//! One page (with its overflow): its kind, and its elements proven to lie inside of it, in order and without gaps.

use super::meta::{Database, PAGE_HEADER_BYTES};
use crate::format::source::{Damage, Location, position_of_nonzero, read_exact, u16_at, u32_at, u64_at};

/// Bytes of an element of either kind.
const ELEMENT_BYTES: usize = 16;
/// Element flag: the value is a bucket.
pub(super) const BUCKET_FLAG: u32 = 1;
/// Page flag: a leaf.
pub(super) const LEAF_FLAG: u16 = 2;
/// Bytes held at once for pages: the branch pages above the current leaf and the leaf with its overflow. etcd's largest
/// request is 1.5 MiB unless raised; a page that needs more than this is refused, so that damage cannot cost memory.
pub(super) const MAX_MEMORY_BYTES: usize = 24 << 20;

/// What a page holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PageKind {
    Branch,
    Leaf,
}

/// A page in memory whose elements were proven.
#[derive(Debug)]
pub(super) struct TreePage {
    /// Page id; for an inline bucket that of the page it stands in.
    pub(super) id: u64,
    pub(super) kind: PageKind,
    pub(super) count: usize,
    bytes: Vec<u8>,
    /// The length without overflow pages, whose end a lost write can have left from another time.
    own_bytes: usize,
}

/// An element of a leaf.
pub(super) struct LeafElement<'a> {
    pub(super) is_bucket: bool,
    pub(super) key: &'a [u8],
    pub(super) value: &'a [u8],
}

impl TreePage {
    /// Reads page `id` with its overflow. `held` bytes are in memory already; `spare` is a buffer to use again. `claim`
    /// hears of the page and its overflow before the overflow is read, and may refuse it.
    pub(super) fn read_page(
        database: &Database<'_>,
        id: u64,
        held: usize,
        mut spare: Vec<u8>,
        claim: &mut dyn FnMut(u64, u64) -> Result<(), Damage>,
    ) -> Result<TreePage, Damage> {
        let here = |what: String| Damage::new(Location::Page(id), what);
        let high = database.meta.high_water;
        if !(2..high).contains(&id) {
            return Err(here(format!("page {id} is referenced, but the file has {high} pages")));
        }
        let size = database.meta.page_size as usize;
        if spare.len() != size {
            spare = vec![0; size];
        }
        read_exact(database.source, id * size as u64, &mut spare)?;
        let head = PageHeader::parse(&spare, id)?;
        if head.id != id {
            return Err(here(format!("its header says that it is page {}", head.id)));
        }
        let overflow = u64::from(head.overflow);
        if overflow >= high - id {
            return Err(here(format!("it claims {overflow} overflow pages, beyond the {high} pages in use")));
        }
        claim(id, overflow)?;
        let whole = (overflow as usize + 1).saturating_mul(size);
        if whole.saturating_add(held) > MAX_MEMORY_BYTES {
            return Err(here(format!("it claims {overflow} overflow pages, more than quorate reads")));
        }
        if overflow > 0 {
            let first = std::mem::replace(&mut spare, vec![0; whole]);
            spare[..size].copy_from_slice(&first);
            read_exact(database.source, (id + 1) * size as u64, &mut spare[size..])?;
        }
        TreePage { id, kind: head.kind, count: head.count, bytes: spare, own_bytes: size }.check_elements()
    }

    /// The page of an inline bucket, which stands in the value of `page`'s element.
    pub(super) fn from_inline_bucket(bytes: &[u8], page: u64) -> Result<TreePage, Damage> {
        let head = PageHeader::parse(bytes, page)?;
        if head.kind != PageKind::Leaf || head.overflow != 0 || head.id != 0 {
            return Err(Damage::new(Location::Page(page), "an inline bucket that is not a single leaf"));
        }
        let (count, bytes) = (head.count, bytes.to_vec());
        TreePage { id: page, kind: PageKind::Leaf, count, own_bytes: bytes.len(), bytes }.check_elements()
    }

    /// Bytes in memory.
    pub(super) fn memory_bytes(&self) -> usize {
        self.bytes.len()
    }

    pub(super) fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Whether `bbolt surgery` has removed elements: it leaves their bytes behind, where bbolt itself writes zeros.
    pub(super) fn shows_surgery(&self) -> bool {
        let last = self.count.checked_sub(1).and_then(|last| self.element_extent(last));
        let end = last.map_or(PAGE_HEADER_BYTES, |(_, end, _)| end);
        let rest = self.bytes.get(end..self.own_bytes).unwrap_or_default();
        // A stray byte is no element.
        position_of_nonzero(rest)
            .is_some_and(|first| rest[first..].iter().filter(|byte| **byte != 0).nth(3).is_some())
    }

    /// Gives the buffer back for the next page.
    pub(super) fn into_buffer(self) -> Vec<u8> {
        self.bytes
    }

    /// The leaf element at `at`.
    pub(super) fn leaf_element(&self, at: usize) -> Option<LeafElement<'_>> {
        let base = self.element_offset(at)?;
        let flags = u32_at(&self.bytes, base)?;
        let key_at = base + u32_at(&self.bytes, base + 4)? as usize;
        let value_at = key_at + u32_at(&self.bytes, base + 8)? as usize;
        let end = value_at + u32_at(&self.bytes, base + 12)? as usize;
        let key = self.bytes.get(key_at..value_at)?;
        let value = self.bytes.get(value_at..end)?;
        Some(LeafElement { is_bucket: flags == BUCKET_FLAG, key, value })
    }

    /// Key and child of the branch element at `at`.
    pub(super) fn branch_element(&self, at: usize) -> Option<(&[u8], u64)> {
        let base = self.element_offset(at)?;
        let key_at = base + u32_at(&self.bytes, base)? as usize;
        let end = key_at + u32_at(&self.bytes, base + 4)? as usize;
        Some((self.bytes.get(key_at..end)?, u64_at(&self.bytes, base + 8)?))
    }

    /// The key at `at`, of either kind.
    pub(super) fn element_key(&self, at: usize) -> Option<&[u8]> {
        match self.kind {
            PageKind::Branch => self.branch_element(at).map(|(key, _)| key),
            PageKind::Leaf => self.leaf_element(at).map(|element| element.key),
        }
    }

    /// Checks the keys against the bounds that the pages above give: `low` = first, last < `high`.
    pub(super) fn check_key_bounds(&self, low: Option<&[u8]>, high: Option<&[u8]>) -> Result<(), Damage> {
        if low.is_some_and(|low| self.element_key(0).is_none_or(|first| first > low)) && !self.shows_surgery()
        {
            let what =
                "it does not begin with its key in the branch page: a lost write has left older content";
            return Err(Damage::new(Location::Page(self.id), what));
        }
        let (Some(first), Some(last)) = (self.element_key(0), self.element_key(self.count.saturating_sub(1)))
        else {
            return Ok(());
        };
        if low.is_some_and(|low| first < low) {
            return Err(self.damage_at(0, "its key is smaller than its key in the branch page"));
        }
        if high.is_some_and(|high| last >= high) {
            return Err(self.damage_at(
                self.count - 1,
                "its key is not smaller than the key of the next branch element",
            ));
        }
        Ok(())
    }

    fn element_offset(&self, at: usize) -> Option<usize> {
        (at < self.count).then_some(PAGE_HEADER_BYTES + at * ELEMENT_BYTES)
    }

    fn damage_at(&self, element: usize, what: &str) -> Damage {
        Damage::new(Location::Element { page: self.id, element }, what)
    }

    /// Proves every element: its data lies inside of the page and behind the table, one after the other, keys ascend. The
    /// data may begin later than the table ends: `bbolt surgery` shortens the table and leaves the data in its place, and
    /// servers read it.
    fn check_elements(self) -> Result<TreePage, Damage> {
        if self.kind == PageKind::Branch && self.count == 0 {
            return Err(Damage::new(Location::Page(self.id), "a branch without elements"));
        }
        let mut expected = None;
        let mut previous: Option<&[u8]> = None;
        for at in 0..self.count {
            let (start, end, flags) =
                self.element_extent(at).ok_or_else(|| self.damage_at(at, "it is outside of its page"))?;
            if flags > BUCKET_FLAG {
                return Err(self.damage_at(at, "unknown element flags"));
            }
            if start < PAGE_HEADER_BYTES + self.count * ELEMENT_BYTES {
                return Err(self.damage_at(at, "its data is inside of the table of elements"));
            }
            if expected.is_some_and(|expected| start != expected) {
                return Err(self.damage_at(at, "its data does not begin where the previous element ends"));
            }
            let key = self.element_key(at).ok_or_else(|| self.damage_at(at, "it is outside of its page"))?;
            if previous.is_some_and(|previous| previous >= key) {
                return Err(self.damage_at(at, "its key is not greater than the one before it"));
            }
            previous = Some(key);
            expected = Some(end);
        }
        Ok(self)
    }

    /// Start and end of an element's data, checked against the page, and a leaf element's flags.
    pub(super) fn element_extent(&self, at: usize) -> Option<(usize, usize, u32)> {
        let base = self.element_offset(at)?;
        let word = |offset: usize| u32_at(&self.bytes, base + offset).map(|v| v as usize);
        let (start, length, flags) = match self.kind {
            PageKind::Branch => (base.checked_add(word(0)?)?, word(4)?, 0),
            PageKind::Leaf => {
                (base.checked_add(word(4)?)?, word(8)?.checked_add(word(12)?)?, u32_at(&self.bytes, base)?)
            }
        };
        let end = start.checked_add(length)?;
        (end <= self.bytes.len()).then_some((start, end, flags))
    }
}

struct PageHeader {
    id: u64,
    kind: PageKind,
    count: usize,
    overflow: u32,
}

impl PageHeader {
    fn parse(bytes: &[u8], page: u64) -> Result<PageHeader, Damage> {
        let here = |what: String| Damage::new(Location::Page(page), what);
        let short = || here("too short for a page".to_owned());
        let flags = u16_at(bytes, 8).ok_or_else(short)?;
        let kind = match flags {
            1 => PageKind::Branch,
            LEAF_FLAG => PageKind::Leaf,
            other => return Err(here(format!("neither branch nor leaf: flags {other:#x}"))),
        };
        Ok(PageHeader {
            id: u64_at(bytes, 0).ok_or_else(short)?,
            kind,
            count: usize::from(u16_at(bytes, 10).ok_or_else(short)?),
            overflow: u32_at(bytes, 12).ok_or_else(short)?,
        })
    }
}

/// How a bucket stands in its parent: with a root page of its own, or inside the value.
pub(super) enum BucketRoot<'a> {
    Page(u64),
    Inline(&'a [u8]),
}

/// Reads a bucket's value: root u64, sequence u64, and the page of an inline bucket when the root is 0.
pub(super) fn parse_bucket_root(value: &[u8], place: Location) -> Result<BucketRoot<'_>, Damage> {
    match (u64_at(value, 0), value.get(16..)) {
        (Some(0), Some(page)) => Ok(BucketRoot::Inline(page)),
        (Some(root), Some([])) => Ok(BucketRoot::Page(root)),
        (Some(_), Some(_)) => Err(Damage::new(place, "a bucket with a root page and more data after it")),
        _ => Err(Damage::new(place, "a bucket whose header is cut")),
    }
}
