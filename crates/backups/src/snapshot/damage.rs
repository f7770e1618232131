//! Whether a backup in a directory is damaged, for `check`. Nothing is written or decrypted.

use super::packed::is_packed;
use super::packed::walk::{Budget, Walk, WalkError};
use crate::facts::FilesVerdict;
use crate::files::FileSource;
use crate::format::etcd::read_digest;
use crate::offline::{ReadOptions, read_files, read_manifest};
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

/// Another program may still be writing a file that has changed so recently.
const WRITER_PAUSE: Duration = Duration::from_secs(1);

/// Inode, length, and the time of the last change in seconds and nanoseconds.
type Stamp = (u64, u64, i64, i64);

/// For a process that checks again and again. By directory, since only its newest backup is asked about.
static KNOWN: Mutex<BTreeMap<PathBuf, (Stamp, Option<&str>)>> = Mutex::new(BTreeMap::new());

/// As a phrase. `None` also if this user cannot read it, or it unpacks to more than `most_bytes`.
pub fn find_backup_damage(dir: &Path, file: &str, most_bytes: u64, now: Timestamp) -> Option<&'static str> {
    let path = dir.join(file);
    let read_stamp =
        || path.metadata().ok().map(|about| (about.ino(), about.len(), about.ctime(), about.ctime_nsec()));
    let stamp = read_stamp()?;
    let lock = || KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some((_, damage)) = lock().get(dir).filter(|(known, _)| *known == stamp) {
        return *damage;
    }
    let damage = match read_manifest(&path).ok().flatten().filter(|_| path.is_file()) {
        Some(manifest) => {
            let (_, sha256) = read_digest(&FileSource::open(&path).ok()?).ok()?;
            (sha256 != manifest.describe_file().1).then_some("it has changed since it was saved")
        }
        None if is_packed(&path) => fails_to_unpack(&path, most_bytes)?.then_some("it cannot be unpacked"),
        None => {
            let files = read_files(&path, ReadOptions { log_dir: None, now }).ok()?;
            (files.verdict() == FilesVerdict::Damaged).then_some("it does not pass `quorate snapshot verify`")
        }
    };
    if damage.is_some() && now.as_second() - stamp.2 <= WRITER_PAUSE.as_secs().cast_signed() {
        std::thread::sleep(WRITER_PAUSE);
    }
    (read_stamp()? == stamp).then(|| lock().insert(dir.to_owned(), (stamp, damage)))?;
    damage
}

/// By the checksums of its wrappings.
fn fails_to_unpack(path: &Path, most_bytes: u64) -> Option<bool> {
    let walked = Walk::new(&Budget::new(most_bytes))
        .visit_file(crate::trust::open_regular(path).ok()?, &mut |entry| {
            std::io::copy(entry.content, &mut std::io::sink()).map(drop).map_err(WalkError::Input)
        });
    Some(matches!(walked, Err(WalkError::Input(error)) if error.raw_os_error().is_none()))
}
