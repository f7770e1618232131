//! Receives a snapshot from a member into a file that is verified completely before it has a name. Whatever ends this early
//! leaves no name behind.

use super::error::{SaveError, file_error};
use super::growing_file::WriteProgress;
use super::placement::{UnnamedSnapshot, rename_into_place};
use super::stream::{RESERVED_FREE_BYTES, StreamError, check_free_space, stream_to_file};
use super::temporary::{TemporaryFile, sync_directory};
use crate::backend::snapshots::SnapshotStream;
use crate::facts::{BackendKind, EtcdDatabase};
use crate::files::FileSource;
use crate::format::etcd::SnapshotDigest;

use crate::offline::{ComputedDigest, SnapshotContent, verify_archive, verify_open_snapshot};
use std::fs::File;
use std::io;
use std::path::Path;

/// A snapshot of etcd that is whole and sound, without its name yet.
#[derive(Debug)]
pub struct ReceivedSnapshot {
    temporary: TemporaryFile,
    pub database: EtcdDatabase,
}

/// Receives a snapshot of etcd into a file of `dir` and verifies it. `progress` is told the bytes that have come, and how many
/// there will be.
pub async fn receive_snapshot(
    stream: &mut dyn SnapshotStream,
    dir: &Path,
    progress: &mut dyn FnMut(u64, Option<u64>),
) -> Result<ReceivedSnapshot, SaveError> {
    let receiver = Receiver::create(dir, stream.announced_bytes())?;
    let verified = receiver.receive(stream, WriteProgress::default(), progress).await?;
    let wrong = match &verified.0 {
        SnapshotDigest::Matches { .. } => None,
        SnapshotDigest::Absent => Some("the stream ended without the digest that proves it"),
        SnapshotDigest::Differs { .. } => {
            Some("the received data is not what the member sent: the SHA-256 differs")
        }
    };
    if let Some(wrong) = wrong {
        return Err(SaveError::Digest(wrong));
    }
    // The pages are read back from the page cache while the disk makes the file durable.
    let to_read = receiver.clone_handle()?;
    let examined = tokio::task::spawn_blocking(move || {
        FileSource::from_open_file(to_read).map(|source| verify_open_snapshot(&source, verified))
    });
    let (synced, examined) = tokio::join!(receiver.sync(), examined);
    synced?;
    let verified = examined.map_err(io::Error::other).and_then(|verified| verified);
    let verified = verified.map_err(|error| receiver.disk_error(error))?;
    Ok(ReceivedSnapshot { temporary: receiver.temporary, database: verified.map_err(SaveError::Damaged)? })
}

/// Receives a snapshot of Consul or Vault, which is verified while it arrives: it announces no size, and a server reports success even
/// if it could send only a part.
pub async fn receive_archive(
    backend: BackendKind,
    stream: &mut dyn SnapshotStream,
    dir: &Path,
    progress: &mut dyn FnMut(u64, Option<u64>),
) -> Result<UnnamedSnapshot, SaveError> {
    let receiver = Receiver::create(dir, stream.announced_bytes())?;
    let written = WriteProgress::default();
    let arriving = written.read(receiver.clone_handle()?);
    let examined = tokio::task::spawn_blocking(move || verify_archive(backend, &arriving));
    let (_, sha256) = receiver.receive(stream, written, progress).await?;
    let (synced, examined) = tokio::join!(receiver.sync(), examined);
    synced?;
    let snapshot = examined.map_err(|error| receiver.disk_error(io::Error::other(error)))?;
    let (content, landmarks) = snapshot.map_err(SaveError::Incomplete)?;
    let size_bytes = receiver.temporary.file().metadata().map_err(|error| receiver.disk_error(error))?.len();
    let content = SnapshotContent { size_bytes, sha256, ..content };
    Ok(UnnamedSnapshot { temporary: receiver.temporary.into(), content, landmarks })
}

/// A file that takes a stream.
struct Receiver<'a> {
    dir: &'a Path,
    announced: Option<u64>,
    temporary: TemporaryFile,
}

impl Receiver<'_> {
    fn create(dir: &Path, announced: Option<u64>) -> Result<Receiver<'_>, SaveError> {
        check_free_space(dir, announced.unwrap_or(0).saturating_add(RESERVED_FREE_BYTES))?;
        let temporary =
            TemporaryFile::create(dir).map_err(|error| file_error("create a file in", dir, error))?;
        Ok(Receiver { dir, announced, temporary })
    }

    async fn receive(
        &self,
        stream: &mut dyn SnapshotStream,
        written: WriteProgress,
        progress: &mut dyn FnMut(u64, Option<u64>),
    ) -> Result<ComputedDigest, SaveError> {
        let file = self.clone_handle()?;
        stream_to_file(stream, self.dir, file, written, progress).await.map_err(|error| match error {
            StreamError::Disk(error) => self.disk_error(error),
            StreamError::Stream(error) => error,
        })
    }

    /// After a failed sync the kernel may have dropped what it could not write: nothing read now proves anything.
    async fn sync(&self) -> Result<(), SaveError> {
        let file = self.clone_handle()?;
        let synced = tokio::task::spawn_blocking(move || file.sync_all()).await;
        synced.map_err(io::Error::other).and_then(|synced| synced).map_err(|error| self.disk_error(error))
    }

    fn clone_handle(&self) -> Result<File, SaveError> {
        self.temporary.file().try_clone().map_err(|error| self.disk_error(error))
    }

    fn disk_error(&self, error: io::Error) -> SaveError {
        match error.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => {
                SaveError::NoSpace { dir: self.dir.to_owned(), needed: self.announced.unwrap_or(0) }
            }
            _ => file_error("write to", self.temporary.path(), error),
        }
    }
}

impl ReceivedSnapshot {
    /// Puts the snapshot alone under a name that must be free.
    pub fn save_at(self, path: &Path) -> Result<EtcdDatabase, SaveError> {
        rename_into_place(self.temporary.into(), path)?;
        let dir = path.parent().unwrap_or(path);
        sync_directory(dir).map_err(|error| file_error("sync", dir, error))?;
        Ok(self.database)
    }
}

impl From<ReceivedSnapshot> for UnnamedSnapshot {
    fn from(received: ReceivedSnapshot) -> UnnamedSnapshot {
        let content = SnapshotContent::from_etcd(&received.database);
        UnnamedSnapshot {
            temporary: received.temporary.into(),
            content,
            landmarks: received.database.landmarks,
        }
    }
}

#[cfg(test)]
mod tests;
