//! Shortens the copy of a ZooKeeper log to what a server needs beside the snapshot.

use super::error::{SaveError, file_error};
use super::server_files::create_file;
use super::stream::{RESERVED_FREE_BYTES, check_free_space};
use crate::files::FileSource;
use crate::format::zookeeper::{FILE_HEADER_BYTES, LogReader, Zxid};
use crate::trust;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

/// Removes the preallocated zeros after the last record, and a record that was being written. A server begins a new log with each
/// snapshot, so the snapshot has nearly all of the log before it: that log then begins with the last record that the snapshot has.
/// Returns the path that the log has then.
pub(super) fn trim_log(path: &Path, snapshot: Zxid) -> Result<PathBuf, SaveError> {
    let failed = |error| file_error("shorten", path, error);
    let source = FileSource::open(path).map_err(failed)?;
    let Ok((mut reader, _)) = LogReader::open(&source) else { return Ok(path.to_owned()) };
    let mut start = None;
    let mut is_past_snapshot = false;
    while let Some(next) = reader.next_record() {
        // Damage is reported when all files are verified.
        let Ok(record) = next else { return Ok(path.to_owned()) };
        is_past_snapshot |= record.header.zxid > snapshot;
        if !is_past_snapshot {
            start = Some((record.header.zxid, record.offset));
        }
    }
    let end = reader.ending().at;
    File::options().write(true).open(path).and_then(|file| file.set_len(end)).map_err(failed)?;
    // A second copy pays only if it has less than half of the size.
    let Some((zxid, offset)) = start.filter(|(_, offset)| *offset > end / 2) else {
        return Ok(path.to_owned());
    };
    check_free_space(path, end - offset + RESERVED_FREE_BYTES)?;
    let shorter = path.with_file_name(format!("log.{:x}", zxid.0));
    move_records(path, offset, create_file(&shorter)?).map_err(failed)?;
    Ok(shorter)
}

fn move_records(path: &Path, offset: u64, mut to: File) -> io::Result<()> {
    let mut from = trust::open_regular(path)?;
    io::copy(&mut (&from).take(FILE_HEADER_BYTES), &mut to)?;
    from.seek(SeekFrom::Start(offset))?;
    io::copy(&mut from, &mut to)?;
    std::fs::remove_file(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOG: &[u8] = include_bytes!("../../../../tests/data/zookeeper/log.1");

    fn read_zxids(path: &Path) -> Vec<u64> {
        let source = FileSource::open(path).expect("a file");
        let (mut reader, _) = LogReader::open(&source).expect("a log");
        std::iter::from_fn(|| reader.next_record())
            .map(|record| record.expect("whole").header.zxid.0)
            .collect()
    }

    #[test]
    fn no_record_after_the_snapshot_is_removed() {
        for (snapshot, first) in [(0, 1), (2, 1), (0x88, 0x88)] {
            let dir = tempfile::tempdir().expect("a directory");
            let path = dir.path().join("log.1");
            std::fs::write(&path, LOG).expect("written");
            let mut expected = read_zxids(&path);
            expected.retain(|zxid| *zxid >= first);
            trim_log(&path, Zxid(snapshot)).expect("shortened");
            assert_eq!(read_zxids(&dir.path().join(format!("log.{first:x}"))), expected);
            assert_eq!(path.exists(), first == 1);
        }
    }
}
