//! ZooKeeper's files, read completely and judged: what a server loads and replays when it is started on them, and what is
//! lost then. Nothing is written or locked; a server may run on them meanwhile.

mod fuzzy;
pub(super) mod keys;
mod logs;
mod layout;
mod list_transactions;
mod replay;
mod salvage;
mod salvage_proof;
mod snapshots;
mod start_conditions;
mod start_files;

use super::recognise::{Unrecognised, unexpected_content, unreadable_path};
use crate::facts::{FilesVerdict, StoredDamage, ZookeeperFiles, ZookeeperFilesKind, ZookeeperStartFiles};
use crate::format::source::{Damage, Damages};
use crate::format::zookeeper::{FileName, Zxid};
pub use crate::start::zookeeper::settings::{
    find_invalid_value, find_old_election, find_several_addresses, find_start_refusals, is_observer,
};
pub use fuzzy::find_replay_risks;
use layout::ZookeeperLayout;
pub use list_transactions::{
    LogEnding, ZookeeperLogLine, ZookeeperOperation, describe_record, is_on_prefix, play_back_logs,
};
pub use salvage::{ZookeeperRemains, find_zookeeper_remains};
pub use salvage_proof::check_zookeeper_salvage;
use start_files::ServerConfig;
pub use start_files::{read_config_text, read_start_files};
use std::path::Path;

/// Reads what lies at `path`: a `dataDir`, its `version-2`, one snapshot or one log, or the directories that a `zoo.cfg`
/// names. `log_dir` is the `dataLogDir` where the server has one. A damaged file is read as far as it goes; the facts say what is wrong with it.
///
/// # Errors
/// There are no files of ZooKeeper, or one cannot be opened.
pub fn read_zookeeper_files(path: &Path, log_dir: Option<&Path>) -> Result<ZookeeperFiles, Unrecognised> {
    let about = path.metadata().map_err(|error| match error.kind() {
        std::io::ErrorKind::NotFound => Unrecognised::Absent(path.to_owned()),
        _ => unreadable_path(path, error),
    })?;
    let mut reading = FileReader::new(path);
    if about.is_dir() {
        reading.read_directory(path, log_dir)?;
    } else if let Some(config) = ServerConfig::read(path)? {
        reading.facts.config = Some(path.display().to_string());
        reading.start_files = Some(config.files);
        reading.read_directory(&config.data_dir, log_dir.or(config.log_dir.as_deref()))?;
    } else {
        reading.read_file(path)?;
    }
    Ok(reading.finish())
}

struct FileReader {
    facts: ZookeeperFiles,
    damages: Vec<StoredDamage>,
    more: u64,
    /// Known if its `zoo.cfg` was given.
    start_files: Option<ZookeeperStartFiles>,
    /// Whether the manifest says that the server had no log: then none is missing.
    was_saved_without_log: bool,
}

impl FileReader {
    fn new(path: &Path) -> FileReader {
        let facts = ZookeeperFiles { path: path.display().to_string(), ..ZookeeperFiles::default() };
        FileReader { facts, damages: Vec::new(), more: 0, start_files: None, was_saved_without_log: false }
    }

    fn add_file_damage(&mut self, file: &str, damage: &Damage) {
        let at = match damage.at {
            crate::format::source::Location::File => file.to_owned(),
            ref at => format!("{file}, {at}"),
        };
        self.add_damage(at, damage.what.clone());
    }

    fn add_damage(&mut self, at: String, what: String) {
        const MAX_DAMAGES: usize = 64;
        if self.damages.len() < MAX_DAMAGES {
            self.damages.push(StoredDamage { at, what });
        } else {
            self.more += 1;
        }
    }

    fn add_file_damages(&mut self, file: &str, damages: &Damages) {
        damages.first.iter().for_each(|damage| self.add_file_damage(file, damage));
        self.more += damages.more;
    }

    fn add_note(&mut self, note: impl Into<String>) {
        self.facts.notes.push(note.into());
    }

    fn read_file(&mut self, path: &Path) -> Result<(), Unrecognised> {
        match layout::detect_file_kind(path)? {
            ZookeeperFilesKind::Log => {
                self.facts.kind = ZookeeperFilesKind::Log;
                let read =
                    logs::read_log(path, true, &mut |_| {}).map_err(|error| unreadable_path(path, error))?;
                self.add_file_damages(&read.facts.file, &read.damages);
                logs::add_log_notes(&read, self);
                self.facts.logs.push(read.facts);
            }
            _ => {
                self.facts.kind = ZookeeperFilesKind::Snapshot;
                let read = snapshots::read_snapshot(path).map_err(|error| unreadable_path(path, error))?;
                if let Some(damage) = &read.summary.damage {
                    self.add_file_damage(&read.facts.file, damage);
                }
                snapshots::add_snapshot_notes(&read, true, self);
                self.facts.tree = Some(snapshots::describe_tree(&read));
                self.facts.landmarks = read.summary.sampler.into_landmarks(read.zxid.unwrap_or_default().0);
                self.facts.snapshots.push(read.facts);
            }
        }
        Ok(())
    }

    fn read_directory(&mut self, path: &Path, log_dir: Option<&Path>) -> Result<(), Unrecognised> {
        let layout = ZookeeperLayout::locate(path, log_dir)?;
        if layout.snapshots.is_empty() && layout.logs.is_empty() && layout.epochs.to_facts().is_none() {
            let what = "a directory without a snapshot, a log or an epoch of ZooKeeper";
            return Err(unexpected_content(
                path,
                what,
                Some(
                    "a dataDir, the directory version-2 in it, or a file of that; for a server that never ran, its text log",
                ),
            ));
        }
        self.was_saved_without_log = super::read_manifest(path).ok().flatten().is_some_and(|saved| {
            let files = saved.content.files;
            !files.is_empty()
                && files
                    .iter()
                    .all(|file| !matches!(parse_file_name(file.path.as_ref()), Some(FileName::Log(_))))
        });
        self.facts.myid.clone_from(&layout.myid);
        self.facts.epochs = layout.epochs.to_facts();
        let alone = layout.snapshots.is_empty()
            && self.facts.epochs.is_none()
            && layout.myid.is_none()
            && self.start_files.is_none();
        self.facts.kind =
            if alone { ZookeeperFilesKind::LogDirectory } else { ZookeeperFilesKind::DataDirectory };
        let loaded = snapshots::read_newest_snapshots(&layout, self)?;
        // Listed again: a running server may have started a new log with transactions that are in a snapshot.
        let layout = ZookeeperLayout::locate(path, log_dir)?;
        replay::replay_logs(&layout, loaded.as_ref(), self)?;
        if let Some(loaded) = &loaded {
            fuzzy::report_replay_risks(&layout, loaded, self);
        }
        Ok(())
    }

    fn finish(mut self) -> ZookeeperFiles {
        let is_undecided = self.facts.start.as_ref().is_some_and(|start| {
            start.snapshot.is_some() && !start.log_seen && !self.was_saved_without_log
                || !start.risks.is_empty()
        });
        self.facts.verdict = FilesVerdict::new(!self.damages.is_empty(), is_undecided);
        (self.facts.damages, self.facts.more_damages) = (self.damages, self.more);
        self.facts
    }
}

fn parse_file_name(path: &Path) -> Option<FileName> {
    FileName::parse(path.file_name()?.to_str()?)
}

fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or(path.as_os_str()).to_string_lossy().into_owned()
}

fn format_zxid(zxid: Zxid) -> String {
    zxid.to_string()
}

/// RFC 3339 UTC from Java's milliseconds since 1970.
fn format_time(milliseconds: i64) -> Option<String> {
    jiff::Timestamp::from_millisecond(milliseconds).ok().map(crate::value::format_rfc3339)
}
