//! One tree in key order, page by page: the branch pages above the current leaf are all that is in memory.

use super::meta::Database;
use super::page::{BucketRoot, LeafElement, PageKind, TreePage, parse_bucket_root};
use crate::format::source::{Damage, Location};

/// Pages from the root to a leaf. A full tree of 2-element branches would hold 2³² leaves at this depth.
pub(super) const MAX_DEPTH: usize = 32;

/// An element of a tree.
#[derive(Debug, Clone, Copy)]
pub struct TreeItem<'a> {
    pub key: &'a [u8],
    /// The item's value; for a bucket its header, and its page when it is inline.
    pub value: &'a [u8],
    /// Whether it is a bucket.
    pub is_bucket: bool,
    /// The page it stands on.
    pub page: u64,
    /// The item's position on that page.
    pub element: usize,
}

/// Reads the tree of one bucket in key order. Damage is returned once; the next call goes on behind the damaged page.
pub struct Cursor<'d, 's> {
    database: &'d Database<'s>,
    /// Branch pages above the leaf, each with the element it stands on.
    above: Vec<(TreePage, usize)>,
    leaf: Option<(TreePage, usize)>,
    /// The page to read next, when no leaf is loaded.
    next: Option<u64>,
    spare: Vec<u8>,
    /// Bytes held by others that share the budget.
    reserved: usize,
    /// Whether a page so far was edited by `bbolt surgery`.
    pub(super) has_seen_surgery: bool,
    /// The number of branches above the last leaf, and its id.
    last_leaf: Option<(usize, u64)>,
}

impl<'d, 's> Cursor<'d, 's> {
    /// The root tree, whose elements are the buckets.
    pub fn open_root(database: &'d Database<'s>) -> Cursor<'d, 's> {
        Cursor::from_page(database, database.meta.root)
    }

    /// The tree of a top-level bucket; `None` when there is no such bucket.
    pub fn open_bucket(database: &'d Database<'s>, name: &[u8]) -> Result<Option<Cursor<'d, 's>>, Damage> {
        let mut root = Cursor::open_root(database);
        root.seek(name)?;
        match root.next_checked(&mut |_, _| Ok(()))? {
            Some(item) if item.key == name && item.is_bucket => {
                Cursor::open_nested(database, &item).map(Some)
            }
            _ => Ok(None),
        }
    }

    /// The tree of the bucket that `item` is.
    pub(super) fn open_nested(
        database: &'d Database<'s>,
        item: &TreeItem<'_>,
    ) -> Result<Cursor<'d, 's>, Damage> {
        let place = Location::Element { page: item.page, element: item.element };
        match parse_bucket_root(item.value, place)? {
            BucketRoot::Page(root) => Ok(Cursor::from_page(database, root)),
            BucketRoot::Inline(bytes) => {
                let page = TreePage::from_inline_bucket(bytes, item.page)?;
                let mut cursor = Cursor::from_page(database, 0);
                cursor.next = None;
                cursor.leaf = Some((page, 0));
                Ok(cursor)
            }
        }
    }

    fn from_page(database: &'d Database<'s>, root: u64) -> Cursor<'d, 's> {
        Cursor {
            database,
            above: Vec::new(),
            leaf: None,
            next: Some(root),
            spare: Vec::new(),
            reserved: 0,
            has_seen_surgery: false,
            last_leaf: None,
        }
    }

    /// Leaves room for `bytes` that are held elsewhere.
    pub(super) fn reserve_bytes(mut self, bytes: usize) -> Cursor<'d, 's> {
        self.reserved = bytes;
        self
    }

    /// Bytes of pages in memory.
    pub(super) fn memory_bytes(&self) -> usize {
        let leaf = self.leaf.as_ref().map_or(0, |(page, _)| page.memory_bytes());
        self.reserved + leaf + self.above.iter().map(|(page, _)| page.memory_bytes()).sum::<usize>()
    }

    /// The next element in key order; `None` at the end.
    #[expect(
        clippy::should_implement_trait,
        reason = "an item borrows the page in memory, which Iterator cannot say"
    )]
    pub fn next(&mut self) -> Result<Option<TreeItem<'_>>, Damage> {
        self.next_checked(&mut |_, _| Ok(()))
    }

    /// Goes to the first element that is not smaller than `key`; [`Cursor::next`] returns it.
    pub fn seek(&mut self, key: &[u8]) -> Result<(), Damage> {
        self.descend(|branch| partition_point(branch, |k| k <= key).saturating_sub(1))?;
        if let Some((page, at)) = &mut self.leaf {
            *at = partition_point(page, |k| k < key);
        }
        Ok(())
    }

    /// The last element; `None` in an empty tree.
    pub fn seek_last(&mut self) -> Result<Option<TreeItem<'_>>, Damage> {
        self.descend(|branch| branch.count.saturating_sub(1))?;
        if let Some((page, at)) = &mut self.leaf {
            *at = page.count.saturating_sub(1);
        }
        self.next()
    }

    /// Goes down to a leaf; `choose` returns the position of the next element in a branch page.
    fn descend(&mut self, choose: impl Fn(&TreePage) -> usize) -> Result<(), Damage> {
        while let Some(id) = self.next.take() {
            self.load_page(id, &mut |_, _| Ok(()))?;
            if self.leaf.is_none()
                && let Some((page, at)) = self.above.last_mut()
            {
                *at = choose(page);
                self.next = page.branch_element(*at).map(|(_, child)| child);
            }
        }
        Ok(())
    }

    /// [`Cursor::next`]; every page is told to `claim` before it is read, which may refuse it.
    pub(super) fn next_checked(
        &mut self,
        claim: &mut dyn FnMut(u64, u64) -> Result<(), Damage>,
    ) -> Result<Option<TreeItem<'_>>, Damage> {
        loop {
            if self.leaf.as_ref().is_some_and(|(page, at)| *at < page.count) {
                break;
            }
            if let Some((page, _)) = self.leaf.take() {
                self.spare = page.into_buffer();
            }
            match self.next.take().or_else(|| self.next_child_page()) {
                Some(id) => self.load_page(id, claim)?,
                None => return Ok(None),
            }
            if self.leaf.is_none() {
                self.next =
                    self.above.last().and_then(|(page, at)| page.branch_element(*at)).map(|(_, child)| child);
            }
        }
        let Some((page, at)) = &mut self.leaf else { return Ok(None) };
        let element = *at;
        *at += 1;
        let id = page.id;
        Ok(page.leaf_element(element).map(|LeafElement { is_bucket, key, value }| TreeItem {
            key,
            value,
            is_bucket,
            page: id,
            element,
        }))
    }

    /// Moves to the next child in the deepest branch that has one.
    fn next_child_page(&mut self) -> Option<u64> {
        while let Some((page, at)) = self.above.last_mut() {
            *at += 1;
            if let Some((_, child)) = page.branch_element(*at) {
                return Some(child);
            }
            self.above.pop();
        }
        None
    }

    /// Reads a page into its place, with its keys inside the bounds that the branches above give.
    fn load_page(
        &mut self,
        id: u64,
        claim: &mut dyn FnMut(u64, u64) -> Result<(), Damage>,
    ) -> Result<(), Damage> {
        if self.above.len() >= MAX_DEPTH {
            return Err(Damage::new(
                Location::Page(id),
                format!("the tree is deeper than {MAX_DEPTH} pages"),
            ));
        }
        let page = TreePage::read_page(
            self.database,
            id,
            self.memory_bytes(),
            std::mem::take(&mut self.spare),
            claim,
        )?;
        let low = self.above.last().and_then(|(page, at)| page.element_key(*at));
        let high = self.above.iter().rev().find_map(|(page, at)| page.element_key(at + 1));
        page.check_key_bounds(low, high)?;
        let is_edited = page.shows_surgery();
        self.has_seen_surgery |= is_edited;
        match page.kind {
            PageKind::Branch => self.above.push((page, 0)),
            PageKind::Leaf => {
                self.leaf = Some((page, 0));
                // `bbolt surgery` turns a branch that it clears into a leaf.
                if !is_edited {
                    self.check_leaf_depth(id)?;
                }
            }
        }
        Ok(())
    }

    /// All leaves of a tree are equally deep. A page with fewer levels below it can begin with the right key, and still hide most of them.
    fn check_leaf_depth(&mut self, id: u64) -> Result<(), Damage> {
        let here = (self.above.len(), id);
        match self.last_leaf.replace(here).filter(|last| last.0 != here.0) {
            Some(last) => {
                let what =
                    "it is higher in the tree than the leaf beside it: a lost write has left older content";
                Err(Damage::new(Location::Page(last.min(here).1), what))
            }
            None => Ok(()),
        }
    }
}

/// How many keys from the start of a page satisfy `before`, which is true for a prefix of them.
pub(super) fn partition_point(page: &TreePage, before: impl Fn(&[u8]) -> bool) -> usize {
    let mut low = 0;
    let mut high = page.count;
    while low < high {
        let middle = low + (high - low) / 2;
        if page.element_key(middle).is_some_and(&before) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    low
}

#[cfg(test)]
mod tests {
    use super::super::fixtures;
    use super::*;

    fn read_keys(file: &[u8], bucket: &[u8], from: Option<&[u8]>) -> Vec<Vec<u8>> {
        let database = Database::open(&file).expect("valid");
        let mut cursor = Cursor::open_bucket(&database, bucket).expect("readable").expect("there");
        if let Some(from) = from {
            cursor.seek(from).expect("readable");
        }
        let mut keys = Vec::new();
        while let Some(item) = cursor.next().expect("readable") {
            keys.push(item.key.to_vec());
        }
        keys
    }

    #[test]
    fn reads_in_order_across_leaves_and_seeks() {
        let file = fixtures::build_tree_file(40);
        let all = read_keys(&file, b"key", None);
        assert_eq!(all.len(), 40);
        assert!(all.is_sorted());
        assert_eq!(read_keys(&file, b"key", Some(b"k0017")), all[17..]);
        assert_eq!(read_keys(&file, b"key", Some(b"k0017x")), all[18..]);
        assert_eq!(read_keys(&file, b"key", Some(b"a")), all);
        assert!(read_keys(&file, b"key", Some(b"z")).is_empty());
    }

    #[test]
    fn finds_the_last_key_and_no_absent_bucket() {
        let file = fixtures::build_tree_file(40);
        let database = Database::open(&file).expect("valid");
        let mut cursor = Cursor::open_bucket(&database, b"key").expect("readable").expect("there");
        assert_eq!(cursor.seek_last().expect("readable").map(|i| i.key.to_vec()), Some(b"k0039".to_vec()));
        assert!(Cursor::open_bucket(&database, b"nothing").expect("readable").is_none());
    }

    #[test]
    fn reads_inline_buckets() {
        let file = fixtures::build_inline_file(&[(b"a", &[]), (b"b", &[(b"x", b"1"), (b"y", b"2")])]);
        assert_eq!(read_keys(&file, b"b", None), [b"x", b"y"]);
        assert!(read_keys(&file, b"a", None).is_empty());
    }
}
