//! Leaves in the order of the file, without the tree above them.

use super::meta::Database;
use super::page::{PageKind, TreePage};
use crate::format::source::{Damage, Location};

impl Database<'_> {
    /// For a file that a server writes while it is read or copied: that breaks the tree, and leaves most leaves as they are. `each`
    /// sees keys and values of all buckets, also old copies in free pages.
    pub(in crate::format) fn scan_leaves(&self, each: &mut dyn FnMut(&[u8], &[u8])) {
        // No overflow is skipped: that of a free page can be in use again. So pages can claim the same ones many times.
        let mut budget = 4 * self.meta.high_water;
        let mut claim = |id, overflow: u64| {
            budget = budget
                .checked_sub(overflow)
                .ok_or_else(|| Damage::new(Location::Page(id), "it overlaps others"))?;
            Ok(())
        };
        let pages = (2..self.meta.high_water)
            .filter_map(|id| TreePage::read_page(self, id, 0, Vec::new(), &mut claim).ok());
        for page in pages.filter(|page| page.kind == PageKind::Leaf) {
            let elements = (0..page.count).filter_map(|at| page.leaf_element(at));
            elements
                .filter(|element| !element.is_bucket)
                .for_each(|element| each(element.key, element.value));
        }
    }
}
