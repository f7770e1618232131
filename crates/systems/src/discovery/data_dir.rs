//! Free space and permissions of the data directories of members that run on this machine according to the config file.

use crate::facts::{DataDir, DirAccess, Facts, NativeFacts, Observed, Reason};
use crate::host::HostSpec;
use crate::host::local::has_mount_between;
use crate::target::Target;
use std::fs::Metadata;
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

/// The data directory of a server usually has some hundreds of entries.
const MAX_ENTRIES: usize = 20_000;

/// Mode bits for other users.
const OTHERS_READ: u32 = 0o004;
const OTHERS_WRITE: u32 = 0o002;
const OTHERS_EXECUTE: u32 = 0o001;
const GROUP_WRITE: u32 = 0o020;
/// In a directory with this bit, only the owner of a file can remove it.
const STICKY: u32 = 0o1000;

pub fn observe_data_dirs(target: &Target, facts: &mut Facts) {
    let local = target.members.iter().filter(|(_, member)| member.host == Some(HostSpec::Local));
    for (name, member) in local {
        let Some(dir) = member.data_dir.clone().or_else(|| configured_data_dir(facts, name)) else {
            continue;
        };
        let found = match inspect_data_dir(&dir) {
            Ok(found) => Observed::Known(found),
            Err(error) => Observed::unknown(Reason::about(format!("{}", dir.display()), error)),
        };
        facts.common.data_dirs.insert(name.clone(), found);
    }
}

/// Measures who else writes to the disks of the directories that were found. It takes a moment.
pub fn observe_disk_writers(facts: &mut Facts) {
    let found = facts.common.data_dirs.values_mut().filter_map(|dir| match dir {
        Observed::Known(dir) => Some(dir),
        Observed::Unknown(_) => None,
    });
    let dirs: Vec<&mut DataDir> = found.collect();
    if dirs.is_empty() {
        return;
    }
    let paths: Vec<PathBuf> = dirs.iter().map(|dir| PathBuf::from(&dir.path)).collect();
    for (dir, writers) in dirs.into_iter().zip(super::disk_writers::find_disk_writers(&paths)) {
        // Another user sees only its own processes, so that "none" would be no answer.
        dir.other_writers = (rustix::process::geteuid().is_root() || !writers.is_empty()).then_some(writers);
    }
}

/// The first directory in a data directory that belongs to another user than the data directory itself, as after a restore by
/// root; with the user of the data directory.
pub fn find_foreign_dir(dir: &Path) -> Option<(PathBuf, u32)> {
    let own = std::fs::metadata(dir).ok().filter(|about| about.uid() != 0)?;
    let is_foreign = |about: &Metadata| {
        let may_write = has_mode_bits(about, OTHERS_WRITE)
            || about.gid() == own.gid() && has_mode_bits(about, GROUP_WRITE);
        about.is_dir() && about.uid() != own.uid() && !may_write
    };
    let mut data =
        ["member", "member/snap", "member/wal", "version-2", "raft"].iter().map(|name| dir.join(name));
    let found = data.find(|path| std::fs::symlink_metadata(path).is_ok_and(|about| is_foreign(&about)))?;
    Some((found, own.uid()))
}

/// The data directory that the server itself reports.
fn configured_data_dir(facts: &Facts, name: &str) -> Option<PathBuf> {
    let NativeFacts::Consul(consul) = &facts.native else { return None };
    let native = consul.members.iter().find(|native| native.name == name)?;
    let dir = &native.settings.known()?.data_dir;
    (!dir.is_empty()).then(|| PathBuf::from(dir))
}

fn measure_disk(dir: &Path) -> io::Result<DataDir> {
    let room = rustix::fs::statvfs(dir).map_err(io::Error::from)?;
    Ok(DataDir {
        path: dir.display().to_string(),
        free_bytes: room.f_bavail.saturating_mul(room.f_frsize),
        total_bytes: room.f_blocks.saturating_mul(room.f_frsize),
        ..DataDir::default()
    })
}

/// For a directory below one that this user may not enter, such as Debian's `/var/lib/etcd/default`.
fn inspect_from_outside(dir: &Path, denied: io::Error) -> io::Result<DataDir> {
    let not_all_seen = Some(format!("{}: {denied}", dir.display()));
    let find_real = |above: &Path| Some((above.canonicalize().ok()?, dir.strip_prefix(above).ok()?));
    let (closed, rest) = dir.ancestors().find_map(find_real).ok_or(denied)?;
    Ok(match has_mount_between(&closed, &closed.join(rest)) {
        Ok(false) => DataDir { access: DirAccess::Closed, not_all_seen, ..measure_disk(&closed)? },
        Ok(true) | Err(_) => {
            let path = dir.display().to_string();
            DataDir { path, access: DirAccess::Hidden, not_all_seen, ..DataDir::default() }
        }
    })
}

fn inspect_data_dir(dir: &Path) -> io::Result<DataDir> {
    let dir = match std::fs::canonicalize(dir) {
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {
            return inspect_from_outside(dir, error);
        }
        dir => dir?,
    };
    let found = measure_disk(&dir)?;
    let above = dir.ancestors().skip(1).map(std::fs::metadata).collect::<io::Result<Vec<Metadata>>>()?;
    let reached = above.iter().all(|about| has_mode_bits(about, OTHERS_EXECUTE));
    let mut walk = DirWalk { root: dir.clone(), found, entries: 0, readable: Vec::new() };
    let about = std::fs::metadata(&dir)?;
    walk.visit_dir(&dir, &about, reached);
    walk.readable.sort_by(|a, b| b.cmp(a));
    let readable_by_others = walk.readable.into_iter().map(|(_, name)| name).collect();
    Ok(DataDir { readable_by_others, ..walk.found })
}

fn has_mode_bits(about: &Metadata, bit: u32) -> bool {
    about.permissions().mode() & bit == bit
}

struct DirWalk {
    root: PathBuf,
    found: DataDir,
    entries: usize,
    readable: Vec<(u64, String)>,
}

impl DirWalk {
    /// `reached`: whether other users can access this directory.
    fn visit_dir(&mut self, dir: &Path, about: &Metadata, reached: bool) {
        if reached && has_mode_bits(about, OTHERS_WRITE | OTHERS_EXECUTE) && !has_mode_bits(about, STICKY) {
            self.found.writable_by_others.push(self.relative_path(dir));
        }
        // File names are the same in every cluster, so permission to list the directory is not needed.
        let reached = reached && has_mode_bits(about, OTHERS_EXECUTE);
        let entries = match std::fs::read_dir(dir) {
            Ok(entries) => entries,
            Err(error) => return self.record_unreadable(dir, &error),
        };
        for entry in entries.flatten() {
            self.entries += 1;
            if self.entries > MAX_ENTRIES {
                self.found.not_all_seen = Some(format!("it has more than {MAX_ENTRIES} entries"));
                return;
            }
            // Links have no mode of their own. A file may have been removed since the directory was listed.
            match std::fs::symlink_metadata(entry.path()) {
                Ok(about) if about.is_dir() => self.visit_dir(&entry.path(), &about, reached),
                Ok(about) if about.is_file() => self.visit_file(&entry.path(), &about, reached),
                Ok(_) => {}
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(error) => self.record_unreadable(&entry.path(), &error),
            }
        }
    }

    fn visit_file(&mut self, path: &Path, about: &Metadata, reached: bool) {
        self.found.used_bytes = self.found.used_bytes.saturating_add(about.blocks().saturating_mul(512));
        if reached && has_mode_bits(about, OTHERS_READ) && about.len() > 0 {
            self.readable.push((about.len(), self.relative_path(path)));
        }
    }

    fn record_unreadable(&mut self, path: &Path, error: &io::Error) {
        self.found.not_all_seen = Some(format!("{}: {error}", path.display()));
        if error.kind() == io::ErrorKind::PermissionDenied {
            self.found.access = DirAccess::Closed;
        }
    }

    fn relative_path(&self, path: &Path) -> String {
        let inside = path.strip_prefix(&self.root).unwrap_or(path).display().to_string();
        if inside.is_empty() { ".".into() } else { inside }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs::{create_dir, set_permissions, write};

    fn set_mode(path: &Path, mode: u32) {
        set_permissions(path, std::fs::Permissions::from_mode(mode)).expect("a mode");
    }

    #[test]
    fn what_others_can_read_is_what_every_directory_above_lets_through() {
        // A private one would hide everything.
        let outer = tempfile::tempdir().expect("a directory");
        set_mode(outer.path(), 0o755);
        let dir = outer.path().join("data");
        create_dir(&dir).expect("a directory");
        create_dir(dir.join("raft")).expect("a directory");
        for (name, bits) in [("raft/raft.db", 0o600), ("raft/state.bin", 0o644), ("node-id", 0o644)] {
            write(dir.join(name), "x").expect("a file");
            set_mode(&dir.join(name), bits);
        }
        let readable = |data: u32, raft: u32| {
            set_mode(&dir, data);
            set_mode(&dir.join("raft"), raft);
            let mut found = inspect_data_dir(&dir).expect("is there");
            found.readable_by_others.sort();
            (found.readable_by_others, found.writable_by_others)
        };
        assert_eq!(readable(0o755, 0o755), (vec!["node-id".into(), "raft/state.bin".into()], vec![]));
        assert_eq!(readable(0o755, 0o750), (vec!["node-id".into()], vec![]));
        assert_eq!(readable(0o700, 0o777), (vec![], vec![]));
        assert_eq!(readable(0o711, 0o777).1, ["raft"]);
        let found = inspect_data_dir(&dir).expect("is there");
        assert!(found.free_bytes > 0 && found.total_bytes > found.free_bytes && found.not_all_seen.is_none());
        set_mode(outer.path(), 0o700);
        assert_eq!(readable(0o755, 0o755), (vec![], vec![]));
        assert!(inspect_data_dir(&outer.path().join("absent")).is_err());
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_closed_directory_above_gives_the_free_space_unless_a_mount_lies_below_it() {
        let outer = tempfile::tempdir().expect("a directory");
        let denied = io::ErrorKind::PermissionDenied;
        let found = inspect_from_outside(&outer.path().join("not/entered"), denied.into()).expect("a disk");
        assert_eq!((found.access, found.total_bytes > 0), (DirAccess::Closed, true));
        assert!(has_mount_between(Path::new("/"), Path::new("/proc/self")).expect("mounts"));
    }
}
