//! How new data takes the place of old, without deleting anything.
//!
//! A run renames the data directory, as from `/var/lib/etcd` to `/var/lib/etcd.quorate-RUN.old`, and then gives its name to the new
//! data. It does the same with a separate directory of the log. A mount point cannot be renamed, so there the run renames what is in
//! it, such as `member`. The files of a mounted log have no folder of their own, and are moved into one that is named after `log`.

use super::Site;
use super::steps::{path_absent, path_exists};
use crate::format::consul::LAST_SEEN_FILE;
use crate::plan::part::join_part;
use crate::plan::run_files::{LOG_IN_MOUNT, RESTORED, run_path};
use crate::plan::{AnyCondition, AnyOperation, DirectoryOf, MoveLog, Undo, moving_path};
use std::path::{Path, PathBuf};

/// Something that gets another name: what does it, what shows that it is done, and what undoes it.
pub(crate) struct PlannedRename {
    pub(crate) to: PathBuf,
    pub(crate) action: AnyOperation,
    /// What must be so before, besides that no server runs on it.
    pub(crate) pre: Vec<AnyCondition>,
    pub(crate) effect: Vec<AnyCondition>,
    pub(crate) undo: Undo,
}

impl PlannedRename {
    /// Whether it is done file by file.
    pub(crate) fn moves_files(&self) -> bool {
        matches!(self.action, AnyOperation::MoveLog(_))
    }
}

impl Site {
    /// The data directory, or its part that is renamed.
    pub(crate) fn data_part(&self) -> PathBuf {
        join_part(&self.data_dir, &self.part)
    }

    /// The path to which a run appends its suffixes for the old and the new log. `None` if the log is inside the renamed data.
    pub(crate) fn log_name(&self) -> Option<PathBuf> {
        let wal = self.wal_dir.as_ref()?;
        Some(if self.log_is_mount { wal.join(LOG_IN_MOUNT) } else { wal.clone() })
    }

    pub(crate) fn new_data(&self, run: &str) -> PathBuf {
        run_path(&self.data_part(), run, RESTORED)
    }

    pub(crate) fn new_log(&self, run: &str) -> Option<PathBuf> {
        Some(run_path(&self.log_name()?, run, RESTORED))
    }

    /// `None` when there is no old data.
    pub(crate) fn set_data_aside(&self, run: &str) -> Option<PlannedRename> {
        let has_data = self.disk.known().is_none_or(Option::is_some);
        has_data.then(|| self.set_aside(&self.data_part(), run_path(&self.data_part(), run, "")))
    }

    /// `server_metadata.json` of Consul, and its rename. With an old time in it, a server does not start even without data.
    pub(crate) fn set_last_seen_aside(&self, run: &str) -> Option<(PathBuf, PlannedRename)> {
        let path = self.consul.has_last_seen_file.then(|| self.data_dir.join(LAST_SEEN_FILE))?;
        let change = self.set_aside(&path, run_path(&path, run, ""));
        Some((path, change))
    }

    /// `None` when there is no old log, or when it is set aside with the data.
    pub(crate) fn set_log_aside(&self, run: &str) -> Option<PlannedRename> {
        let wal = self.wal_dir.as_ref().filter(|_| self.wal_is_there)?;
        if !self.log_is_mount {
            return Some(self.set_aside(wal, run_path(wal, run, "")));
        }
        let to = run_path(&self.log_name()?, run, "wal");
        let undone = [&to, &moving_path(&to)].map(|path| path_absent(&self.host, path));
        Some(PlannedRename {
            action: self.move_log(wal, &to),
            pre: vec![path_absent(&self.host, &to)],
            effect: vec![path_exists(&self.host, &to)],
            undo: self.undo_by(self.move_log(&to, wal), undone.into()),
            to,
        })
    }

    /// Puts the new log in the place of the old one; `None` when it is in the data.
    pub(crate) fn put_log_in_place(&self, run: &str, cluster_id: &str) -> Option<PlannedRename> {
        let wal = self.wal_dir.as_ref()?;
        let from = self.new_log(run)?;
        let host = &self.host;
        let back = path_exists(&self.host, &from);
        if !self.log_is_mount {
            return Some(PlannedRename {
                action: self.rename(&from, wal).into(),
                pre: vec![path_exists(host, &from), path_absent(host, wal)],
                effect: vec![path_exists(host, wal), path_absent(host, &from)],
                undo: self.undo_by(self.rename(wal, &from).into(), vec![back]),
                to: wal.clone(),
            });
        }
        let log_of_cluster = DirectoryOf {
            host: host.clone(),
            at: vec![wal.clone()],
            wal_at: vec![wal.clone()],
            cluster_id: cluster_id.to_owned(),
            member_id: None,
        };
        let moved = [&from, &moving_path(&from)].map(|path| path_absent(host, path));
        Some(PlannedRename {
            action: self.move_log(&from, wal),
            // A part of the files may be in place already.
            pre: Vec::new(),
            effect: [log_of_cluster.into()].into_iter().chain(moved).collect(),
            undo: self.undo_by(self.move_log(wal, &from), vec![back]),
            to: wal.clone(),
        })
    }

    pub(crate) fn set_aside(&self, from: &Path, to: PathBuf) -> PlannedRename {
        let exists = path_exists(&self.host, &to);
        let absent = path_absent(&self.host, &to);
        PlannedRename {
            action: self.rename(from, &to).into(),
            pre: vec![absent.clone()],
            effect: vec![exists],
            undo: self.undo_by(self.rename(&to, from).into(), vec![absent]),
            to,
        }
    }

    /// The undo never acts while a server runs on the data.
    fn undo_by(&self, action: AnyOperation, effect: Vec<AnyCondition>) -> Undo {
        Undo::By { action: Box::new(action), pre: self.unused_conditions(), effect }
    }

    fn move_log(&self, from: &Path, to: &Path) -> AnyOperation {
        MoveLog { host: self.host.clone(), from: from.to_owned(), to: to.to_owned() }.into()
    }
}
