//! Writes a stream to a file while it arrives: receiving is on this thread, hashing and writing on another, and a third makes
//! the file durable.

use super::error::{SaveError, file_error};
use super::growing_file::WriteProgress;
use crate::backend::snapshots::SnapshotStream;
use crate::format::etcd::{SnapshotDigest, has_digest};
use crate::format::sha256::Sha256;
use crate::offline::ComputedDigest;
use crate::transport::Deadline;
use crate::value::format_hex;
use std::fs::File;
use std::io::{self, Write};
use std::path::Path;
use std::time::Duration;
use tokio::sync::mpsc;

/// Bytes handed to the writing thread at once.
const BATCH_BYTES: usize = 1 << 20;
/// Bytes written at once. For more, ext4 wants folios of as many pages in a row, and a machine that has been up for a while
/// spends seconds on moving others away to make room for them.
pub const WRITE_BYTES: usize = 32 << 10;
/// The most batches that are in flight at once.
const MAX_BATCHES_IN_FLIGHT: usize = 4;
/// Bytes after which the disk is told to take what there is, so that little is left to wait for at the end.
const SYNC_INTERVAL_BYTES: u64 = 128 << 20;
/// Bytes that a snapshot leaves free on its file system: other programs need some.
pub(super) const RESERVED_FREE_BYTES: u64 = 16 << 20;
/// A stream that brings fewer bytes a second than this, on average, is given up after the first ten minutes.
const MIN_BYTES_PER_SECOND: u64 = 64 << 10;
const MIN_STREAM_TIMEOUT: Duration = Duration::from_secs(600);
/// Bytes of the digest at the end.
const DIGEST_BYTES: usize = 32;

pub fn check_free_space(dir: &Path, needed: u64) -> Result<(), SaveError> {
    let about = rustix::fs::statvfs(dir).map_err(|error| file_error("access", dir, error.into()))?;
    // a file system that counts no blocks says nothing
    if about.f_blocks > 0 && about.f_bavail.saturating_mul(about.f_frsize) < needed {
        return Err(SaveError::NoSpace { dir: dir.to_owned(), needed });
    }
    Ok(())
}

pub(super) enum StreamError {
    Stream(SaveError),
    Disk(io::Error),
}

/// `file` is in `dir`. Returns the digest at the end of the stream, and the SHA-256 of all bytes.
pub(super) async fn stream_to_file(
    stream: &mut dyn SnapshotStream,
    dir: &Path,
    file: File,
    written: WriteProgress,
    progress: &mut dyn FnMut(u64, Option<u64>),
) -> Result<ComputedDigest, StreamError> {
    let announced = stream.announced_bytes();
    let (batches, to_write) = mpsc::channel::<Vec<u8>>(MAX_BATCHES_IN_FLIGHT);
    let (done, mut spare) = mpsc::channel::<Vec<u8>>(MAX_BATCHES_IN_FLIGHT + 1);
    let writer = tokio::task::spawn_blocking(move || write_and_sync(file, to_write, &done, &written));
    let end = announced.map_or(u64::MAX, |bytes| bytes.saturating_add(DIGEST_BYTES as u64));
    let began = Deadline::after(Duration::ZERO);
    let mut got = 0;
    let mut more = true;
    while more {
        let mut batch = spare.try_recv().unwrap_or_else(|_| Vec::with_capacity(BATCH_BYTES + (64 << 10)));
        batch.clear();
        while more && batch.len() < BATCH_BYTES {
            let received = got + batch.len() as u64;
            check_speed(&began, received, announced).map_err(StreamError::Stream)?;
            more = stream.next(&mut batch).await.map_err(|t| StreamError::Stream(SaveError::Trouble(t)))?;
        }
        got += batch.len() as u64;
        if got > end {
            return Err(StreamError::Stream(SaveError::TooLong { announced: end }));
        }
        if announced.is_none() {
            check_free_space(dir, RESERVED_FREE_BYTES).map_err(StreamError::Stream)?;
        }
        progress(got, announced);
        if batches.send(batch).await.is_err() {
            break;
        }
    }
    drop(batches);
    let verified = writer.await.map_err(io::Error::other).and_then(|done| done).map_err(StreamError::Disk)?;
    let announced = announced.map(|bytes| bytes + DIGEST_BYTES as u64).filter(|bytes| *bytes != got);
    match announced {
        Some(announced) => Err(StreamError::Stream(SaveError::Cut { got, announced })),
        None => Ok(verified),
    }
}

/// A stream without an announced size may take as long as what has come justifies.
fn check_speed(began: &Deadline, got: u64, announced: Option<u64>) -> Result<(), SaveError> {
    let expected = Duration::from_secs(announced.unwrap_or(got) / MIN_BYTES_PER_SECOND);
    let patience = MIN_STREAM_TIMEOUT.saturating_add(expected);
    if began.elapsed_ms() > patience.as_secs_f64() * 1000.0 {
        return Err(SaveError::TooSlow { got, seconds: patience.as_secs() });
    }
    Ok(())
}

/// Writes everything, and makes it durable on another thread as it comes.
pub(super) fn write_and_sync(
    file: File,
    batches: mpsc::Receiver<Vec<u8>>,
    spare: &mpsc::Sender<Vec<u8>>,
    written: &WriteProgress,
) -> io::Result<ComputedDigest> {
    let for_sync = file.try_clone()?;
    let (due, when_due) = std::sync::mpsc::sync_channel::<()>(1);
    std::thread::scope(|scope| {
        // an error is told once for all that share the file: it counts here as it would at the end
        let durable = scope.spawn(move || when_due.iter().try_for_each(|()| for_sync.sync_data()));
        let verified = hash_and_write(file, batches, spare, written, &due);
        drop(due);
        durable.join().map_err(|_| io::Error::other("the thread that syncs ended early"))??;
        verified
    })
}

/// Hashes all but the last 32 bytes, which are the digest, and writes everything; says when a sync is due.
fn hash_and_write(
    mut file: File,
    mut batches: mpsc::Receiver<Vec<u8>>,
    spare: &mpsc::Sender<Vec<u8>>,
    written: &WriteProgress,
    due: &std::sync::mpsc::SyncSender<()>,
) -> io::Result<ComputedDigest> {
    let mut hasher = Sha256::new();
    let mut tail: Vec<u8> = Vec::with_capacity(2 * DIGEST_BYTES);
    let mut length = 0u64;
    while let Some(batch) = batches.blocking_recv() {
        batch.chunks(WRITE_BYTES).try_for_each(|piece| file.write_all(piece))?;
        written.add(batch.len() as u64);
        let before = length;
        length += batch.len() as u64;
        if before / SYNC_INTERVAL_BYTES != length / SYNC_INTERVAL_BYTES {
            // one that is still busy takes this too
            let _ = due.try_send(());
        }
        if batch.len() >= DIGEST_BYTES {
            let (body, end) = batch.split_at(batch.len() - DIGEST_BYTES);
            hasher.update(&tail);
            hasher.update(body);
            tail.clear();
            tail.extend_from_slice(end);
        } else {
            tail.extend_from_slice(&batch);
            let over = tail.len().saturating_sub(DIGEST_BYTES);
            hasher.update(&tail[..over]);
            tail.drain(..over);
        }
        let _ = spare.try_send(batch);
    }
    let computed = hasher.clone().finalize();
    hasher.update(&tail);
    let digest = match (has_digest(length) && tail.len() == DIGEST_BYTES, computed[..] == tail[..]) {
        (false, _) => SnapshotDigest::Absent,
        (true, true) => SnapshotDigest::Matches { sha256: format_hex(&tail) },
        (true, false) => {
            SnapshotDigest::Differs { stored: format_hex(&tail), computed: format_hex(&computed) }
        }
    };
    Ok((digest, format_hex(&hasher.finalize())))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write_batches(batches: &[&[u8]]) -> ComputedDigest {
        let runtime = tokio::runtime::Runtime::new().expect("a runtime");
        let (sender, receiver) = mpsc::channel(batches.len().max(1));
        let (spare, _) = mpsc::channel(1);
        runtime.block_on(async {
            for batch in batches {
                sender.send(batch.to_vec()).await.expect("room");
            }
        });
        drop(sender);
        write_and_sync(tempfile::tempfile().expect("a file"), receiver, &spare, &WriteProgress::default())
            .expect("writes")
    }

    #[test]
    fn the_digest_is_found_however_the_stream_is_cut() {
        let body = vec![7u8; 1024];
        let whole = [body.clone(), Sha256::digest(&body).to_vec()].concat();
        let expected = format_hex(&Sha256::digest(&whole));
        for size in [1, 7, 31, 32, 33, 1000, 1023, 1024, 1025, 2000] {
            let batches: Vec<&[u8]> = whole.chunks(size).collect();
            let (digest, sha256) = write_batches(&batches);
            assert!(matches!(digest, SnapshotDigest::Matches { .. }), "{size}: {digest:?}");
            assert_eq!(sha256, expected, "{size}");
        }
        let mut wrong = whole.clone();
        wrong[3] ^= 1;
        assert!(matches!(write_batches(&[&wrong]).0, SnapshotDigest::Differs { .. }));
        assert_eq!(write_batches(&[&body]).0, SnapshotDigest::Absent);
        assert_eq!(write_batches(&[]).0, SnapshotDigest::Absent);
    }
}
