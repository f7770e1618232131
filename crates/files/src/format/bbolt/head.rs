//! The head of a bbolt file: the pages that every transaction writes. These are the meta pages, the list of buckets and the
//! freelist. A slow copy of a file in use is sound again with a head of one moment, if only inline buckets have changed since.

use super::cursor::Cursor;
use super::freelist::PageUsage;
use super::meta::Database;
use super::page::{BucketRoot, parse_bucket_root};
use crate::format::source::{Damage, Damages, Location, Source};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::io;

/// The blocks of a file that contain its head. The caller reads them: see [`HeadBlocks::parse_head`].
pub struct HeadBlocks {
    file_bytes: u64,
    block_bytes: u64,
    /// By their position in the file, counted in blocks.
    pub blocks: BTreeMap<u64, Vec<u8>>,
    missing: Cell<Option<u64>>,
}

#[derive(Debug, PartialEq, Eq)]
pub enum ParsedHead {
    /// Add this block, and parse again.
    NeedsBlock(u64),
    /// The root pages of all buckets that are not inline. A change of such a bucket gives it another root page.
    BucketRoots(Vec<u64>),
}

impl HeadBlocks {
    pub fn new(file_bytes: u64, block_bytes: u64) -> HeadBlocks {
        HeadBlocks { file_bytes, block_bytes, blocks: BTreeMap::new(), missing: Cell::new(None) }
    }

    pub fn parse_head(&self) -> Result<ParsedHead, Damage> {
        let roots = self.list_bucket_roots();
        match self.take_missing_block() {
            Some(block) => Ok(ParsedHead::NeedsBlock(block)),
            None => roots.map(ParsedHead::BucketRoots),
        }
    }

    /// The first block that a reader has asked for in vain. Its result counts only if there is none.
    pub fn take_missing_block(&self) -> Option<u64> {
        self.missing.take()
    }

    /// Whether `first_block`, read after all others, is still of the same transaction.
    pub fn is_current(&self, first_block: Vec<u8>) -> bool {
        let mut now = HeadBlocks::new(self.file_bytes, self.block_bytes);
        now.blocks.insert(0, first_block);
        matches!((Database::open(self), Database::open(&now)), (Ok(old), Ok(new)) if old.meta == new.meta)
    }

    fn list_bucket_roots(&self) -> Result<Vec<u64>, Damage> {
        let database = Database::open(self)?;
        let mut damages = Damages::default();
        PageUsage::read_freelist_of(&database, &mut damages);
        damages.first.pop().map_or(Ok(()), Err)?;
        let mut roots = Vec::new();
        let mut buckets = Cursor::open_root(&database);
        while let Some(bucket) = buckets.next()? {
            if let BucketRoot::Page(root) = parse_bucket_root(bucket.value, Location::File)? {
                roots.push(root);
            }
        }
        Ok(roots)
    }
}

impl Source for HeadBlocks {
    fn len(&self) -> u64 {
        self.file_bytes
    }

    fn read_at(&self, offset: u64, into: &mut [u8]) -> io::Result<usize> {
        let number = offset / self.block_bytes;
        let Some(block) = self.blocks.get(&number) else {
            self.missing.set(self.missing.get().or(Some(number)));
            return Ok(0);
        };
        block.read_at(offset % self.block_bytes, into)
    }
}

#[cfg(test)]
mod tests {
    use super::super::EditedDatabase;
    use super::super::fixtures::{PAGE, build_tree_file};
    use super::*;
    use std::io::Read;

    const BLOCK: usize = 2 * PAGE;

    fn read_head(file: &[u8]) -> (HeadBlocks, Vec<u64>) {
        let mut head = HeadBlocks::new(file.len() as u64, BLOCK as u64);
        loop {
            match head.parse_head().expect("a sound file") {
                ParsedHead::NeedsBlock(number) => {
                    let block = file.chunks(BLOCK).nth(number as usize).expect("a block of the file");
                    head.blocks.insert(number, block.to_vec());
                }
                ParsedHead::BucketRoots(roots) => return (head, roots),
            }
        }
    }

    #[test]
    fn the_head_has_metas_freelist_and_buckets_but_no_records() {
        let file = build_tree_file(100);
        let (head, roots) = read_head(&file);
        assert_eq!((Vec::from_iter(head.blocks.keys().copied()), roots), (vec![0, 1, 2], vec![5]));
        assert!(head.is_current(file[..BLOCK].to_vec()));
    }

    #[test]
    fn a_new_record_changes_the_transaction_and_the_root_of_its_bucket() {
        let file = build_tree_file(100);
        let mut edited = EditedDatabase::new(&Database::open(&file).expect("a database"));
        edited.put_record(b"key", b"new", b"").expect("put");
        let mut changed = Vec::new();
        edited.open_reader().read_to_end(&mut changed).expect("read");
        let (head, roots) = read_head(&file);
        assert!(!head.is_current(changed[..BLOCK].to_vec()));
        assert_ne!(read_head(&changed).1, roots);
    }
}
