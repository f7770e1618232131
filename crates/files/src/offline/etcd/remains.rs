//! Opens whatever is left of the files of etcd, without judging it.

use super::layout::open_regular_file;
use super::layout::{EtcdLayout, LogFile, as_segments, list_leftovers, list_snap_files, open_log_files};
use crate::facts::EtcdFiles;
use crate::files::FileSource;
use crate::format::etcd::wal::LogSegment;
use crate::format::etcd::{SnapFile, read_snap_file};
use crate::format::signature::Signature;
use crate::offline::recognise::{
    EtcdPath, Unrecognised, read_signature, recognise_etcd_path, unreadable_path,
};
use std::io;
use std::path::Path;

/// The files of one member, or one database or snapshot.
#[derive(Default)]
pub struct EtcdMemberFiles {
    /// The databases include a snapshot that was received and not installed.
    pub databases: Vec<FileSource>,
    log: Vec<LogFile>,
    pub snap: Option<SnapFile>,
    pub is_directory: bool,
}

impl EtcdMemberFiles {
    pub fn open(path: &Path, wal_dir: Option<&Path>) -> Result<EtcdMemberFiles, Unrecognised> {
        let kind = match recognise_etcd_path(path) {
            // The damage may be in the first pages of the file.
            Err(Unrecognised::Other { .. }) if matches!(read_signature(path), Ok(Signature::Unknown)) => {
                EtcdPath::Database(path.to_owned())
            }
            kind => kind?,
        };
        let parts = EtcdLayout::locate(&kind, wal_dir, &mut EtcdFiles::default());
        let mut files = EtcdMemberFiles { is_directory: path.is_dir(), ..EtcdMemberFiles::default() };
        let received = parts.snap.iter().flat_map(|dir| {
            let names = list_leftovers(dir).into_iter().filter(|name| name.ends_with(".snap.db"));
            names.map(move |name| dir.join(name))
        });
        for database in parts.database.iter().cloned().chain(received) {
            match open_regular_file(&database) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                opened => files.databases.push(opened.map_err(|error| unreadable_path(path, error))?),
            }
        }
        if let Some(dir) = &parts.wal {
            files.log = open_log_files(dir).map_err(|error| unreadable_path(dir, error))?;
        }
        let mut snaps =
            parts.snap.iter().flat_map(|dir| list_snap_files(dir).into_iter().map(|name| dir.join(name)));
        files.snap = snaps.find_map(|snap| read_snap_file(&open_regular_file(&snap).ok()?).ok());
        Ok(files)
    }

    pub fn list_segments(&self) -> Vec<LogSegment<'_>> {
        as_segments(&self.log)
    }
}
