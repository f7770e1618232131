//! bbolt, the file format of etcd's database: read in pages, in bounded memory, without mapping or locking the file.
//!
//! [`Database`] finds the current meta page, [`Cursor`] reads one tree in key order, [`Database::walk`] reads everything
//! once and proves the structure while it goes, as bbolt's own `tx.Check` does and more strictly: elements of a page
//! must also follow one another without gap, as every bbolt writes them.

mod writer;
mod meta;
mod page;
mod cursor;
mod freelist;
mod walk;
mod edit;
mod append;
mod head;
mod scan;
pub(in crate::format) mod loose;
#[cfg(test)]
pub(in crate::format) mod fixtures;

pub use append::{AppendError, GrowingDatabase, TreeBuilder};
pub use cursor::{Cursor, TreeItem};
pub use edit::{EditedDatabase, Patch};
pub use head::{HeadBlocks, ParsedHead};
pub use meta::{Database, MAX_DATABASE_BYTES, MetaPage};
pub use walk::{BucketVisitor, WalkReport};
pub use writer::build_database_file;
