//! Files of another machine, copied to this one. A preallocated log is mostly zeros, and its unused end is not transferred.

use super::{SshHost, script, unexpected_reply};
use crate::deadline::Deadline;
use crate::host::child::{ChildInput, OutputSink};
use crate::host::{HostError, HostOperation};
use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// Bytes that are kept for one host, in the directory for temporary files. Logs fit; a large database does not.
const KEPT_LIMIT: u64 = 256 << 20;

/// Some file systems count time in seconds: a file that is younger can change again and keep its time.
const SETTLED_AFTER_S: i64 = 2;

/// The last copy of each file.
#[derive(Debug, Default)]
pub(super) struct KeptCopies(Mutex<BTreeMap<PathBuf, Arc<KeptCopy>>>);

#[derive(Debug)]
struct KeptCopy {
    /// The version is read before the transfer, so a write during the transfer outdates the copy.
    version: FileVersion,
    file: File,
    /// Bytes before the zeros at its end.
    received: u64,
}

/// Differs after each write to a file.
#[derive(Debug, PartialEq, Eq)]
struct FileVersion {
    size: u64,
    identity: String,
}

impl KeptCopies {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<PathBuf, Arc<KeptCopy>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The kept copy of this version. A copy of another version is removed.
    fn find(&self, path: &Path, version: &FileVersion) -> Option<Arc<KeptCopy>> {
        let mut copies = self.lock();
        copies.retain(|kept, copy| kept != path || copy.version == *version);
        copies.get(path).cloned()
    }

    fn has_room_for(&self, bytes: u64) -> bool {
        self.lock().values().map(|copy| copy.received).sum::<u64>().saturating_add(bytes) <= KEPT_LIMIT
    }
}

impl KeptCopy {
    fn write_to(&self, mut into: &File) -> io::Result<()> {
        let mut buffer = vec![0; 1 << 20];
        for offset in (0..self.received).step_by(buffer.len()) {
            let length = (self.received - offset).min(buffer.len() as u64) as usize;
            self.file.read_exact_at(&mut buffer[..length], offset)?;
            io::Write::write_all(&mut into, &buffer[..length])?;
        }
        into.set_len(self.file.metadata()?.len())
    }
}

impl SshHost {
    pub(super) async fn copy_file(
        &self,
        operation: &HostOperation,
        path: &Path,
        into: &File,
        deadline: Deadline,
    ) -> Result<(), HostError> {
        let kept = match &self.kept_copies {
            Some(copies) => self.find_or_keep_copy(copies, operation, path, deadline).await?,
            None => None,
        };
        match kept {
            Some(copy) => copy.write_to(into).map_err(|error| operation.clone().error_from(error.into())),
            None => self.transfer_file(operation, path, into, deadline).await.map(drop),
        }
    }

    /// `None` if no copy of this file can be kept.
    async fn find_or_keep_copy(
        &self,
        copies: &KeptCopies,
        operation: &HostOperation,
        path: &Path,
        deadline: Deadline,
    ) -> Result<Option<Arc<KeptCopy>>, HostError> {
        let arguments = [path.as_os_str()];
        let printed =
            self.run_script(operation, script::VERSION, &arguments, ChildInput::Nothing, deadline).await?;
        let (version, age_s) = parse_version(&printed).ok_or_else(|| unexpected_reply(operation.clone()))?;
        if let Some(copy) = copies.find(path, &version) {
            return Ok(Some(copy));
        }
        if age_s < SETTLED_AFTER_S || !copies.has_room_for(version.size) {
            return Ok(None);
        }
        let Some(file) = create_temporary_file(version.size) else { return Ok(None) };
        let received = self.transfer_file(operation, path, &file, deadline).await?;
        let copy = Arc::new(KeptCopy { version, file, received });
        copies.lock().insert(path.to_owned(), Arc::clone(&copy));
        Ok(Some(copy))
    }

    /// Returns the number of bytes that were transferred.
    async fn transfer_file(
        &self,
        operation: &HostOperation,
        path: &Path,
        into: &File,
        deadline: Deadline,
    ) -> Result<u64, HostError> {
        let failed = |error: io::Error| operation.clone().error_from(error.into());
        let sink = OutputSink::File(into.try_clone().map_err(failed)?);
        let arguments = [path.as_os_str()];
        let output = self
            .run_script_into(operation, script::FETCH, &arguments, ChildInput::Nothing, sink, deadline)
            .await?;
        let received = into.metadata().map_err(failed)?.len();
        let length =
            find_length(&output.stderr, received).ok_or_else(|| unexpected_reply(operation.clone()))?;
        into.set_len(length).map_err(failed)?;
        Ok(received)
    }
}

/// `None` if it could take the room that other files need: a copy is kept only to save time.
fn create_temporary_file(size: u64) -> Option<File> {
    let file = tempfile::tempfile().ok()?;
    let space = rustix::fs::fstatvfs(&file).ok()?;
    (space.f_bavail.saturating_mul(space.f_frsize) >= size.saturating_add(4 * KEPT_LIMIT)).then_some(file)
}

/// From the output of [`script::VERSION`]; with the seconds since the last change, by the clock of the host.
fn parse_version(printed: &[u8]) -> Option<(FileVersion, i64)> {
    let mut words = std::str::from_utf8(printed).ok()?.split_whitespace();
    let now: i64 = words.next()?.parse().ok()?;
    let changed: i64 = words.next()?.parse().ok()?;
    let size = words.next()?.parse().ok()?;
    Some((FileVersion { size, identity: words.next()?.to_owned() }, now.checked_sub(changed)?))
}

/// The length of the whole copy, from the report of [`script::FETCH`]. If fewer bytes have arrived than the script asked for,
/// it has read to the end of the file.
fn find_length(report: &[u8], received: u64) -> Option<u64> {
    let report = String::from_utf8_lossy(report);
    let (_, numbers) = report.rsplit_once("quorate: zeros ")?;
    let mut numbers = numbers.split_whitespace().map(str::parse::<u64>);
    let from = numbers.next()?.ok()?;
    let to = numbers.next()?.ok()?;
    Some(if received == from { to.max(from) } else { received })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zeros_are_added_only_where_the_host_has_seen_them() {
        assert_eq!(find_length(b"a banner\nquorate: zeros 65536 64000000\n", 65536), Some(64_000_000));
        assert_eq!(find_length(b"quorate: zeros 65536 5\n", 5), Some(5));
        assert_eq!(find_length(b"quorate: zeros 65536 70000\n", 5), Some(5), "it grew after it was read");
        assert_eq!(find_length(b"quorate: zeros 65536 5\n", 65536), Some(65536), "it shrank");
        assert_eq!(find_length(b"", 65536), None);
    }
}
