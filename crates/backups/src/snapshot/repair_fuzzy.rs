//! Repairs the copy of a ZooKeeper snapshot that a server would replay wrongly.

use super::error::{SaveError, file_error};
use super::server_files::create_file;
use super::stream::{RESERVED_FREE_BYTES, WRITE_BYTES, check_free_space};
use crate::error::format_err;
use crate::facts::ZookeeperCompression;
use crate::files::FileSource;
use crate::format::zookeeper::{TreeSummary, Zxid};
use crate::offline::zookeeper::find_replay_risks;
use std::io::{BufWriter, Write};
use std::path::PathBuf;

/// A snapshot in a directory of our own.
pub(super) struct CopiedSnapshot {
    pub(super) path: PathBuf,
    pub(super) zxid: Zxid,
    pub(super) compression: ZookeeperCompression,
    pub(super) summary: TreeSummary,
}

impl CopiedSnapshot {
    /// If it needs a repair, replaces the file by one without compression. `logs` are oldest first.
    pub(super) fn repair(&self, logs: &[PathBuf]) -> Result<(), SaveError> {
        if !self.summary.needs_log_search(self.zxid) {
            return Ok(());
        }
        let (fuzzy, risks) = find_replay_risks(&self.path, self.zxid, logs).map_err(|why| {
            SaveError::Incomplete(format_err!("snapshot {} was not compared with its logs: {why}", self.zxid))
        })?;
        if risks.is_empty() {
            return Ok(());
        }
        let plain_bytes = self.summary.trailer.map_or(0, |trailer| trailer.length);
        check_free_space(&self.path, plain_bytes.saturating_add(RESERVED_FREE_BYTES))?;
        let failed = |error| file_error("repair", &self.path, error);
        let source = FileSource::open(&self.path).map_err(failed)?;
        std::fs::remove_file(&self.path).map_err(failed)?;
        let plain = self.path.with_file_name(format!("snapshot.{:x}", self.zxid.0));
        let mut file = BufWriter::with_capacity(WRITE_BYTES, create_file(&plain)?);
        fuzzy.write_repaired(&source, self.compression, &mut file).and_then(|()| file.flush()).map_err(failed)
    }
}
