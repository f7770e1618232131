//! Copies of the `raft.db` of a running Consul server. Without a leader, the server adds no entries, but it notes its term and
//! vote in every election. That changes only the head of the file, so a copy of any size is sound once it has a head of one moment.

use super::prelude::*;
use crate::files::FileSource;
use crate::format::bbolt::{Database, HeadBlocks, ParsedHead};
use crate::format::consul::LogStore;
use crate::format::source::{Damage, Source};
use std::fs::File;
use std::os::unix::fs::FileExt;

/// Below the limit for the output of a command.
const BLOCK_BYTES: u64 = 512 << 10;
/// Enough for the freelist of a file of 15 GiB.
const MAX_BLOCKS: usize = 64;
/// An election writes three times, and then nothing for at least a second.
const READ_ATTEMPTS: usize = 5;

pub(super) struct RaftDbHead {
    blocks: HeadBlocks,
    bucket_roots: Vec<u64>,
}

impl RaftDbHead {
    pub(super) async fn read(host: &dyn Host, path: &Path) -> Result<RaftDbHead, ErrorChain> {
        let mut head = RaftDbHead::try_read(host, path).await;
        for _ in 1..READ_ATTEMPTS {
            if head.is_err() {
                head = RaftDbHead::try_read(host, path).await;
            }
        }
        head.with_context(|| path.display().to_string())
    }

    async fn try_read(host: &dyn Host, path: &Path) -> Result<RaftDbHead, ErrorChain> {
        let found = host.stat(path, Deadline::after(QUERY_TIMEOUT)).await?;
        let mut blocks = HeadBlocks::new(found.context("it does not exist")?.size, BLOCK_BYTES);
        while blocks.blocks.len() <= MAX_BLOCKS {
            match blocks.parse_head()? {
                ParsedHead::NeedsBlock(number) => {
                    blocks.blocks.insert(number, read_block(host, path, number).await?);
                }
                ParsedHead::BucketRoots(bucket_roots) => {
                    return match blocks.is_current(read_block(host, path, 0).await?) {
                        true => Ok(RaftDbHead { blocks, bucket_roots }),
                        false => Err(format_err!("the server changes it faster than it is read")),
                    };
                }
            }
        }
        Err(format_err!("its freelist is too large"))
    }

    /// False if the server has added or removed entries since: this head does not fit a copy that was made meanwhile.
    pub(super) async fn has_same_entries(&self, host: &dyn Host, path: &Path) -> Result<bool, ErrorChain> {
        Ok(RaftDbHead::read(host, path).await?.bucket_roots == self.bucket_roots)
    }

    pub(super) fn write_to_file(&self, copy: &File) -> std::io::Result<()> {
        self.blocks
            .blocks
            .iter()
            .try_for_each(|(number, block)| copy.write_all_at(block, number * BLOCK_BYTES))
    }

    /// The directory belongs to the user of the server: no link is followed, and no file is created.
    pub(super) async fn write_on_host(
        &self,
        host: &dyn Host,
        consent: &Consent,
        copy: &Path,
    ) -> Result<(), ErrorChain> {
        for (number, block) in &self.blocks.blocks {
            let written =
                host.write_range(consent, copy, number * BLOCK_BYTES, block, Deadline::after(SERVER_TIMEOUT));
            written.await?;
        }
        Ok(())
    }
}

/// Term and index of the last entry, from the few pages that lead to it.
pub(super) async fn read_last_entry(host: &dyn Host, path: &Path) -> Result<Option<(u64, u64)>, ErrorChain> {
    read_few_pages(host, path, |source| LogStore::BoltDb(Database::open(source)?).find_last_entry()).await
}

type PageReader<T> = fn(&dyn Source) -> Result<T, Damage>;

/// Fetches only the blocks of a bbolt file that `find` reads.
pub(super) async fn read_few_pages<T>(
    host: &dyn Host,
    path: &Path,
    find: PageReader<T>,
) -> Result<T, ErrorChain> {
    let mut last = try_read_pages(host, path, find).await;
    for _ in 1..READ_ATTEMPTS {
        if last.is_err() {
            last = try_read_pages(host, path, find).await;
        }
    }
    last
}

async fn try_read_pages<T>(host: &dyn Host, path: &Path, find: PageReader<T>) -> Result<T, ErrorChain> {
    if host.is_local() {
        return find(&FileSource::open(path)?).map_err(ErrorChain::from);
    }
    let found = host.stat(path, Deadline::after(QUERY_TIMEOUT)).await?;
    let mut blocks = HeadBlocks::new(found.context("it does not exist")?.size, BLOCK_BYTES);
    while blocks.blocks.len() <= MAX_BLOCKS {
        let last = find(&blocks);
        let Some(number) = blocks.take_missing_block() else { return last.map_err(ErrorChain::from) };
        blocks.blocks.insert(number, read_block(host, path, number).await?);
    }
    Err(format_err!("its last entry is too large"))
}

async fn read_block(host: &dyn Host, path: &Path, number: u64) -> Result<Vec<u8>, ErrorChain> {
    let read = host.read_range(path, number * BLOCK_BYTES, BLOCK_BYTES, Deadline::after(QUERY_TIMEOUT));
    read.await.map_err(ErrorChain::from)
}
