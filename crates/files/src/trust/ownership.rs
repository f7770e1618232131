//! Finds out which other users can change or replace a file.

use std::fmt;
use std::path::PathBuf;

/// Write permission of the group, and of everybody.
const GROUP_WRITES: u32 = 0o020;
const OTHERS_WRITE: u32 = 0o002;
/// In such a directory, as `/tmp` is, an entry can be replaced only by its owner and the directory's.
const STICKY: u32 = 0o1000;

/// A file, or a directory or link on the way to it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PathEntry {
    pub path: PathBuf,
    pub uid: u32,
    pub gid: u32,
    /// Permission bits with the sticky bit.
    pub mode: u32,
    /// Whether it is a directory.
    pub is_directory: bool,
}

/// Users whose files are trusted, and groups without any other member.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TrustedUsers {
    uids: Vec<u32>,
    gids: Vec<u32>,
}

impl TrustedUsers {
    /// Root with its group, and one more user.
    pub fn root_and_user(uid: u32) -> TrustedUsers {
        TrustedUsers { uids: vec![0, uid], gids: vec![0] }
    }

    /// Root and the user of this process. Root also trusts the user who called `sudo`.
    pub(super) fn of_this_process(sudo_uid: Option<u32>) -> TrustedUsers {
        let own = rustix::process::geteuid().as_raw();
        match (own, sudo_uid) {
            (0, Some(caller)) => TrustedUsers::root_and_user(caller),
            _ => TrustedUsers::root_and_user(own),
        }
    }

    pub fn with_user(mut self, uid: u32) -> TrustedUsers {
        self.uids.push(uid);
        self
    }

    pub fn with_group(mut self, gid: u32) -> TrustedUsers {
        self.gids.push(gid);
        self
    }

    /// Whether files of this user are trusted.
    pub fn contains(&self, uid: u32) -> bool {
        self.uids.contains(&uid)
    }

    /// Finds the first entry that another user can change. `entries`: the file, and every directory and link in its path.
    pub fn find_foreign_writer(&self, entries: &[PathEntry]) -> Option<ForeignWriter> {
        entries.iter().find_map(|entry| {
            let who = self.writer_kind(entry)?;
            Some(ForeignWriter { entry: entry.clone(), who })
        })
    }

    fn writer_kind(&self, entry: &PathEntry) -> Option<WriterKind> {
        if !self.contains(entry.uid) {
            return Some(WriterKind::Owner);
        }
        if entry.is_directory && entry.mode & STICKY != 0 {
            return None;
        }
        match entry.mode {
            mode if mode & OTHERS_WRITE != 0 => Some(WriterKind::Everybody),
            mode if mode & GROUP_WRITES != 0 && !self.gids.contains(&entry.gid) => Some(WriterKind::Group),
            _ => None,
        }
    }
}

/// An entry that another user can change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ForeignWriter {
    entry: PathEntry,
    who: WriterKind,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum WriterKind {
    Owner,
    Group,
    Everybody,
}

impl ForeignWriter {
    pub fn path(&self) -> &std::path::Path {
        &self.entry.path
    }

    /// The command that ends it, without its path.
    pub fn repair_command(&self) -> &'static str {
        match self.who {
            WriterKind::Owner => "chown -h root",
            WriterKind::Group | WriterKind::Everybody => "chmod go-w",
        }
    }
}

impl std::error::Error for ForeignWriter {}

impl fmt::Display for ForeignWriter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let PathEntry { path, uid, gid, mode, .. } = &self.entry;
        let path = path.display();
        match self.who {
            WriterKind::Owner => write!(f, "{path} belongs to user {uid}"),
            WriterKind::Group => write!(f, "group {gid} can write to {path} (mode {mode:04o})"),
            WriterKind::Everybody => write!(f, "every user can write to {path} (mode {mode:04o})"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn path_entry(uid: u32, gid: u32, mode: u32, is_directory: bool) -> PathEntry {
        PathEntry { path: "/x".into(), uid, gid, mode, is_directory }
    }

    #[test]
    fn other_users_with_write_access_are_found() {
        let users = TrustedUsers::root_and_user(1000).with_group(1000);
        let found = |uid, gid, mode, directory| {
            let found = users
                .find_foreign_writer(&[path_entry(0, 0, 0o755, true), path_entry(uid, gid, mode, directory)]);
            found.map(|found| found.to_string())
        };
        assert_eq!(found(0, 0, 0o755, true), None);
        assert_eq!(found(1000, 1000, 0o664, false), None, "a group of one's own");
        assert_eq!(found(0, 0, 0o775, true), None, "root's group");
        assert_eq!(found(0, 0, 0o1777, true), None, "/tmp: what is in it is judged by its own owner");
        assert_eq!(found(7, 0, 0o755, false).as_deref(), Some("/x belongs to user 7"));
        assert_eq!(found(0, 50, 0o2775, true).as_deref(), Some("group 50 can write to /x (mode 2775)"));
        assert_eq!(found(0, 0, 0o777, true).as_deref(), Some("every user can write to /x (mode 0777)"));
        assert_eq!(found(0, 0, 0o1666, false).as_deref(), Some("every user can write to /x (mode 1666)"));
    }
}
