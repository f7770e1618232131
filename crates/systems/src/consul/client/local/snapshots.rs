//! Raft's own snapshots on the disk. A server that cannot read the newest one starts from the one before it if its log goes back
//! that far, else not at all.

use crate::backend::ObserveOptions;
use crate::facts::{Observed, RaftSnapshot, RaftSnapshotsDir, Reason, UnfinishedSnapshot};
use crate::format::consul::{Crc64, SnapshotName, parse_meta};
use crate::transport::Deadline;
use crate::trust;
use jiff::Timestamp;
use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// Larger snapshots are read only with `--deep`.
const MAX_SHALLOW_BYTES: u64 = 16 << 20;

/// The deadline is checked after each chunk.
const CHUNK_BYTES: usize = 1 << 20;

pub(super) fn read_snapshots(
    dir: &Path,
    options: &ObserveOptions,
    deadline: Deadline,
) -> Observed<RaftSnapshotsDir> {
    let entries = match std::fs::read_dir(dir) {
        Ok(entries) => entries,
        // The server has never taken a snapshot.
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            return Observed::Known(RaftSnapshotsDir::default());
        }
        Err(error) => return Observed::unknown(Reason::about(format!("{}", dir.display()), error)),
    };
    let mut found = RaftSnapshotsDir::default();
    let mut named: Vec<(SnapshotName, String)> = Vec::new();
    for name in entries.flatten().filter_map(|entry| entry.file_name().into_string().ok()) {
        if name.ends_with(".tmp") {
            found.begun.extend(read_unfinished(&dir.join(&name), name, options.now));
        } else if let Some(order) = SnapshotName::parse(&name) {
            named.push((order, name));
        }
    }
    named.sort_by(|one, other| other.cmp(one));
    for (order, name) in named {
        let path = dir.join(&name);
        let damage = find_damage(&path, options.deep, deadline);
        // A newer snapshot has replaced it meanwhile.
        if !path.is_dir() {
            continue;
        }
        found.finished.push(RaftSnapshot {
            name,
            index: order.index,
            taken: Timestamp::from_millisecond(order.millis).ok(),
            bytes: std::fs::metadata(path.join("state.bin")).map(|about| about.len()).unwrap_or_default(),
            damage,
        });
    }
    Observed::Known(found)
}

fn read_unfinished(path: &Path, name: String, now: Timestamp) -> Option<UnfinishedSnapshot> {
    let about = std::fs::metadata(path).ok()?;
    let files: Vec<std::fs::Metadata> =
        std::fs::read_dir(path).ok()?.flatten().filter_map(|entry| entry.metadata().ok()).collect();
    let written = files.iter().map(MetadataExt::mtime).fold(about.mtime(), i64::max);
    Some(UnfinishedSnapshot {
        name,
        bytes: files.iter().map(std::fs::Metadata::len).sum(),
        idle_seconds: (now.as_second() - written) as f64,
    })
}

/// The damage that raft would find when it opens the snapshot.
fn find_damage(path: &Path, deep: bool, deadline: Deadline) -> Observed<Option<String>> {
    let broken = |damage: String| Observed::Known(Some(damage));
    let bytes = match trust::read_limited(&path.join("meta.json"), trust::SETTINGS_LIMIT) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return broken("it has no meta.json".into()),
        Err(error) => return Observed::unknown(Reason::about("meta.json", error)),
    };
    let meta = match parse_meta(&bytes) {
        Ok(meta) => meta,
        Err(why) => return broken(format!("its meta.json is damaged: {why}")),
    };
    let mut file = match trust::open_regular(&path.join("state.bin")) {
        Ok(file) => file,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return broken("it has no state.bin".into()),
        Err(error) => return Observed::unknown(Reason::about("state.bin", error)),
    };
    let length = file.metadata().map(|about| about.len()).unwrap_or_default();
    if length != meta.size {
        return broken(format!(
            "its state.bin has {length} bytes, but {} according to its meta.json",
            meta.size
        ));
    }
    if length > MAX_SHALLOW_BYTES && !deep {
        return Observed::unknown(
            "it is too large to be read at every check: use --deep to verify its checksum",
        );
    }
    let Some(crc) = meta.crc else { return broken("its meta.json has no checksum of its state.bin".into()) };
    match compute_checksum(&mut file, deadline) {
        Ok(Some(sum)) if sum == crc => Observed::Known(None),
        Ok(Some(_)) => broken("the checksum of its state.bin differs from the one in its meta.json".into()),
        Ok(None) => Observed::unknown("it could not be read in time (--timeout gives more)"),
        Err(error) => broken(format!("its state.bin cannot be read: {error}")),
    }
}

/// `None` if the deadline passed.
fn compute_checksum(file: &mut File, deadline: Deadline) -> io::Result<Option<u64>> {
    let mut crc = Crc64::default();
    let mut chunk = vec![0; CHUNK_BYTES];
    loop {
        let read = file.read(&mut chunk)?;
        if read == 0 {
            return Ok(Some(crc.sum()));
        }
        crc.update(&chunk[..read]);
        if deadline.remaining().is_zero() {
            return Ok(None);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    /// A snapshot of nine bytes with a right checksum.
    fn write_snapshot(dir: &Path, name: &str) {
        std::fs::create_dir(dir.join(name)).expect("a directory");
        std::fs::write(dir.join(name).join("state.bin"), "123456789").expect("a file");
        let meta = r#"{"Version":1,"Index":7,"Term":2,"Size":9,"CRC":"mV3Ju98ZOfo="}"#;
        std::fs::write(dir.join(name).join("meta.json"), meta).expect("a file");
    }

    fn read_known_snapshots(dir: &Path) -> RaftSnapshotsDir {
        let timeout = Duration::from_secs(60);
        let ask = ObserveOptions {
            timeout,
            deep: false,
            for_checks: false,
            occasion: crate::backend::Occasion::Single,
            window: None,
            state_dir: None,
            now: Timestamp::UNIX_EPOCH,
        };
        match read_snapshots(dir, &ask, Deadline::after(timeout)) {
            Observed::Known(seen) => seen,
            Observed::Unknown(why) => RaftSnapshotsDir {
                begun: vec![UnfinishedSnapshot { name: why.to_string(), ..UnfinishedSnapshot::default() }],
                ..RaftSnapshotsDir::default()
            },
        }
    }

    #[test]
    fn each_kind_of_damage_is_named() {
        let home = tempfile::tempdir().expect("a directory");
        let dir = home.path().join("snapshots");
        assert_eq!(read_known_snapshots(&dir), RaftSnapshotsDir::default(), "none was taken yet");
        std::fs::create_dir(&dir).expect("a directory");
        write_snapshot(&dir, "2-7-1000");
        write_snapshot(&dir, "2-16-2000");
        write_snapshot(&dir, "2-20-3000.tmp");
        std::fs::create_dir(dir.join("other")).expect("a directory");
        let both = read_known_snapshots(&dir);
        let names: Vec<&str> = both.finished.iter().map(|one| one.name.as_str()).collect();
        assert_eq!(names, ["2-16-2000", "2-7-1000"], "the newest first");
        assert_eq!(both.finished[0].damage, Observed::Known(None));
        assert_eq!((both.finished[0].index, both.finished[0].bytes), (16, 9));
        assert_eq!(both.begun.len(), 1);

        let file = |name: &str| dir.join("2-16-2000").join(name);
        let damage = |says: &str| {
            let seen = read_known_snapshots(&dir);
            let found = seen.finished[0].damage.known().and_then(Option::as_deref);
            assert!(found.is_some_and(|found| found.contains(says)), "{says}: {found:?}");
            assert_eq!(seen.finished[1].damage, Observed::Known(None));
        };
        std::fs::write(file("state.bin"), "12345678X").expect("a file");
        damage("checksum");
        std::fs::write(file("state.bin"), "1234").expect("a file");
        damage("4 bytes, but 9");
        std::fs::remove_file(file("state.bin")).expect("is removed");
        damage("no state.bin");
        std::fs::write(file("meta.json"), "{").expect("a file");
        damage("meta.json is damaged");
        std::fs::remove_file(file("meta.json")).expect("is removed");
        damage("no meta.json");
    }
}
