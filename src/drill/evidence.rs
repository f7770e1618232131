//! The evidence of all drills: a directory for each, which is added to a hash chain when the drill is complete. Nothing
//! is ever overwritten or removed.

use super::DrillError;
use super::chain::{self, BrokenEvidence, ChainLink, SealedFile};
use super::newer::NewerDrill;
use super::report::{DrillReport, SCHEMA};
use crate::lab::state::Lab;
use crate::private;
use crate::stored::{ParseError, StoredFormat};
use crate::trust;
use jiff::Timestamp;
use rustix::fs::{FlockOperation, flock};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::fs::OpenOptions;
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

pub const RECORD_FILE: &str = "record.json";
const CHAIN_FILE: &str = "chain.jsonl";
/// Length of the chain after the last drill. It shows a missing end, for example after restoring an old backup.
/// Someone who removes drills on purpose can change this file too; therefore `drill list` prints the hash of the last
/// line.
const HEAD_FILE: &str = "head.json";

const RECORD_FORMAT: StoredFormat = StoredFormat::with_schema("its record", SCHEMA);
const HEAD_FORMAT: StoredFormat = StoredFormat::with_number(HEAD_FILE, 1);

/// A report, with the hashes that protect it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct DrillRecord {
    /// The report.
    #[serde(flatten)]
    pub report: DrillReport,
    /// SHA-256 of the previous line of the chain.
    pub follows: String,
    /// The other files of the evidence.
    pub files: Vec<SealedFile>,
}

/// The directory of all drills.
#[derive(Debug, Clone)]
pub struct EvidenceStore {
    dir: PathBuf,
}

/// The directory of a drill that is not complete.
#[derive(Debug)]
pub struct Evidence {
    store: EvidenceStore,
    dir: PathBuf,
}

#[derive(Debug, Default)]
pub struct StoredDrills {
    pub records: Vec<DrillRecord>,
    /// The newer drills, oldest first.
    pub newer: Vec<NewerDrill>,
    /// Directory names of drills that were not completed.
    pub unfinished: Vec<String>,
    /// Changed or missing evidence.
    pub breaks: Vec<BrokenEvidence>,
    /// SHA-256 of the chain's last line. If you store it elsewhere, you can detect a recreated chain.
    pub head: Option<String>,
}

impl EvidenceStore {
    /// The directory may be missing.
    pub fn new(dir: PathBuf) -> EvidenceStore {
        EvidenceStore { dir }
    }

    pub fn dir(&self) -> &Path {
        &self.dir
    }

    pub fn drill_dir(&self, id: &str) -> PathBuf {
        self.dir.join(id)
    }

    fn error_at<'a>(&'a self, path: &'a Path) -> impl FnOnce(io::Error) -> DrillError + 'a {
        move |error| DrillError::Evidence { path: path.to_owned(), error }
    }

    pub fn create_evidence(&self, id: &str) -> Result<Evidence, DrillError> {
        let dir = self.drill_dir(id);
        private::create_private_dir(&self.dir).map_err(self.error_at(&self.dir))?;
        // Not recursive: an existing directory belongs to another drill.
        let mut builder = std::fs::DirBuilder::new();
        std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
        builder.create(&dir).map_err(self.error_at(&dir))?;
        Ok(Evidence { store: self.clone(), dir })
    }

    /// Reads and verifies all records; with `deep`, also every other file.
    pub fn read_drills(&self, deep: bool) -> Result<StoredDrills, DrillError> {
        let names = match std::fs::read_dir(&self.dir) {
            Ok(entries) => drill_dir_names(entries),
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(StoredDrills::default()),
            Err(error) => return Err(self.error_at(&self.dir)(error)),
        };
        let path = self.dir.join(CHAIN_FILE);
        let text = match trust::read_record(&path).and_then(trust::parse_utf8) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => String::new(),
            Err(error) => return Err(self.error_at(&path)(error)),
        };
        let (links, head, mut breaks) = chain::parse_chain(&text);
        breaks.extend(self.find_missing_end(&text)?);
        let mut stored =
            StoredDrills { breaks, head: (!links.is_empty()).then_some(head), ..StoredDrills::default() };
        for link in &links {
            if let Err(broken) = self.add_record(link, deep, &mut stored) {
                stored.breaks.push(broken);
            }
        }
        for name in names.into_iter().filter(|name| links.iter().all(|link| link.id != *name)) {
            if self.dir.join(&name).join(RECORD_FILE).exists() {
                stored.breaks.push(BrokenEvidence::of_drill(&name, "its record is not in chain.jsonl"));
            } else {
                stored.unfinished.push(name);
            }
        }
        Ok(stored)
    }

    /// Detects a chain that was longer before, or was replaced.
    fn find_missing_end(&self, chain: &str) -> Result<Option<BrokenEvidence>, DrillError> {
        let path = self.dir.join(HEAD_FILE);
        let head: ChainHead = match trust::read_record(&path) {
            Ok(bytes) => match serde_json::from_slice(&bytes) {
                Ok(head) => head,
                Err(_) => {
                    return Ok(Some(BrokenEvidence {
                        drill: None,
                        what: format!("{HEAD_FILE} cannot be read"),
                    }));
                }
            },
            // Older versions did not write it.
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(self.error_at(&path)(error)),
        };
        let lines = chain.lines().count();
        let is = head.drills.checked_sub(1).and_then(|at| chain.lines().nth(at));
        let what = match is {
            Some(line) if chain::sha256_hex(line.as_bytes()) == head.line => return Ok(None),
            Some(_) => format!("line {} of chain.jsonl was changed", head.drills),
            None => format!("chain.jsonl has {lines} lines instead of {}: the end is missing", head.drills),
        };
        Ok(Some(BrokenEvidence { drill: None, what }))
    }

    fn add_record(
        &self,
        link: &ChainLink,
        deep: bool,
        stored: &mut StoredDrills,
    ) -> Result<(), BrokenEvidence> {
        let broken = |what: String| BrokenEvidence::of_drill(&link.id, what);
        let dir = self.dir.join(&link.id);
        let bytes =
            trust::read_record(&dir.join(RECORD_FILE)).map_err(|e| broken(format!("its record: {e}")))?;
        if chain::sha256_hex(&bytes) != link.record {
            return Err(broken("its record was changed".into()));
        }
        let parsed = match &link.newer {
            Some(newer) => Err(ParseError::Newer(newer.clone())),
            None => RECORD_FORMAT.parse(&bytes),
        };
        let record: DrillRecord = match parsed {
            Ok(record) => record,
            Err(ParseError::Newer(newer)) => {
                stored.newer.push(NewerDrill::new(&link.id, &bytes, &newer, stored.records.len()));
                return Ok(());
            }
            Err(ParseError::Invalid(error)) => {
                return Err(broken(format!("its record cannot be read: {error}")));
            }
        };
        let breaks = &mut stored.breaks;
        if record.follows != link.prev || record.report.id != link.id {
            breaks.push(broken("its record belongs to another line of chain.jsonl".into()));
        }
        for file in record.files.iter().filter(|_| deep) {
            match trust::read_record(&dir.join(&file.path)) {
                Ok(bytes) if chain::sha256_hex(&bytes) == file.sha256 => {}
                Ok(_) => breaks.push(broken(format!("{} was changed", file.path))),
                Err(error) => breaks.push(broken(format!("{}: {error}", file.path))),
            }
        }
        stored.records.push(record);
        Ok(())
    }
}

/// The chain after the last drill. Every version keeps these fields.
#[derive(Debug, Serialize, Deserialize)]
struct ChainHead {
    drills: usize,
    /// SHA-256 of the last line.
    line: String,
}

fn drill_dir_names(entries: std::fs::ReadDir) -> Vec<String> {
    let dirs = entries.flatten().filter(|entry| entry.path().is_dir());
    let mut names: Vec<String> = dirs
        .filter_map(|entry| entry.file_name().into_string().ok())
        .filter(|name| name.starts_with("drill-"))
        .collect();
    names.sort();
    names
}

impl Evidence {
    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// Removes the directory of a drill that failed to start.
    pub fn discard_if_empty(self) {
        // Fails if the directory is not empty, as it should.
        let _ = std::fs::remove_dir(&self.dir);
    }

    pub fn write_file(&self, name: &str, bytes: &[u8]) -> Result<(), DrillError> {
        let path = self.dir.join(name);
        private::write_private_file(&path, bytes).map_err(self.store.error_at(&path))
    }

    /// Copies the logs of a lab's members.
    pub fn copy_logs(&self, lab: &Lab) -> Result<(), DrillError> {
        let dir = self.dir.join("logs");
        private::create_private_dir(&dir).map_err(self.store.error_at(&dir))?;
        for member in &lab.members {
            let to = dir.join(format!("{}.log", member.name));
            let bytes = trust::read_record(&member.log).map_err(self.store.error_at(&member.log))?;
            private::write_private_file(&to, &bytes).map_err(self.store.error_at(&to))?;
        }
        Ok(())
    }

    /// Adds the report and the digests of all files to the chain. If two drills end at the same time, one waits.
    pub fn seal(&self, report: &DrillReport, now: Timestamp) -> Result<DrillRecord, DrillError> {
        self.add_to_chain(report, now).map_err(self.store.error_at(&self.dir))
    }

    fn add_to_chain(&self, report: &DrillReport, now: Timestamp) -> io::Result<DrillRecord> {
        let path = self.store.dir.join(CHAIN_FILE);
        let mut options = OpenOptions::new();
        let mut file = options.create(true).read(true).append(true).mode(0o600).open(&path)?;
        flock(&file, FlockOperation::LockExclusive)?;
        let text = trust::parse_utf8(trust::read_record(&path)?)?;
        let (_, prev, _) = chain::parse_chain(&text);
        let cut_short =
            self.store.find_missing_end(&text).map_err(|error| io::Error::other(error.to_string()))?;
        let files = self.hash_files()?;
        let record = DrillRecord { report: report.clone(), follows: prev.clone(), files };
        let mut bytes = serde_json::to_vec_pretty(&record)?;
        bytes.push(b'\n');
        write_synced(&self.dir.join(RECORD_FILE), &bytes)?;
        let link = chain::next_link(text.lines().count(), prev, &report.id, &bytes, now);
        // A torn last line stays a break; it must not swallow this one.
        let separator = if text.is_empty() || text.ends_with('\n') { "" } else { "\n" };
        let line = link.to_line()?;
        file.write_all(format!("{separator}{line}\n").as_bytes())?;
        file.sync_all()?;
        let head = ChainHead { drills: link.seq as usize, line: chain::sha256_hex(line.as_bytes()) };
        // If we are killed before this, head.json describes a shorter chain, which is valid. If the end of the
        // chain is missing, keep the old file, so that it stays reported.
        let old_head = trust::read_record(&self.store.dir.join(HEAD_FILE)).unwrap_or_default();
        if cut_short.is_none() && HEAD_FORMAT.check_version(&old_head).is_ok() {
            let new = self.dir.join(HEAD_FILE);
            write_synced(&new, &serde_json::to_vec(&HEAD_FORMAT.add_version(&head))?)?;
            std::fs::rename(&new, self.store.dir.join(HEAD_FILE))?;
        }
        for dir in [&self.dir, &self.store.dir] {
            trust::open_directory(dir)?.sync_all()?;
        }
        Ok(record)
    }

    fn hash_files(&self) -> io::Result<Vec<SealedFile>> {
        let mut files = Vec::new();
        let mut dirs = vec![self.dir.clone()];
        while let Some(dir) = dirs.pop() {
            for entry in std::fs::read_dir(dir)? {
                let (entry, kind) = entry.and_then(|entry| entry.file_type().map(|kind| (entry, kind)))?;
                if kind.is_dir() {
                    dirs.push(entry.path());
                } else if kind.is_file() {
                    let bytes = trust::read_record(&entry.path())?;
                    let path = entry.path();
                    let path = path.strip_prefix(&self.dir).unwrap_or(&path).display().to_string();
                    let sha256 = chain::sha256_hex(&bytes);
                    files.push(SealedFile { path, bytes: bytes.len() as u64, sha256 });
                }
            }
        }
        files.sort_by(|a, b| a.path.cmp(&b.path));
        Ok(files)
    }
}

fn write_synced(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?;
    file.write_all(bytes)?;
    file.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Three drills, in a directory that is removed when the first value is dropped.
    fn sample_store() -> (tempfile::TempDir, EvidenceStore) {
        let home = tempfile::tempdir().expect("a directory");
        let store = EvidenceStore::new(home.path().join("drills"));
        for id in ["drill-1", "drill-2", "drill-3"] {
            let evidence = store.create_evidence(id).expect("begins");
            evidence.write_file("report.md", id.as_bytes()).expect("written");
            evidence.seal(&DrillReport::sample(id), Timestamp::UNIX_EPOCH).expect("sealed");
        }
        (home, store)
    }

    fn broken_drills(store: &EvidenceStore) -> Vec<Option<String>> {
        let stored = store.read_drills(true).expect("reads");
        stored.breaks.into_iter().map(|broken| broken.drill).collect()
    }

    #[test]
    fn what_was_left_alone_is_whole_and_what_never_ended_is_told() {
        let (_home, store) = sample_store();
        store.create_evidence("drill-4").expect("begins");
        let stored = store.read_drills(true).expect("reads");
        assert_eq!((stored.records.len(), stored.breaks), (3, Vec::new()));
        assert_eq!(stored.unfinished, ["drill-4"]);
        assert!(store.create_evidence("drill-4").is_err(), "nothing is overwritten");
    }

    #[test]
    fn whatever_is_tampered_with_is_noticed_and_named() {
        let one = |id: &str| vec![Some(id.to_owned())];
        let (_home, store_1) = sample_store();
        std::fs::write(store_1.drill_dir("drill-2").join("report.md"), "better").expect("written");
        assert_eq!(broken_drills(&store_1), one("drill-2"));
        assert!(
            store_1.read_drills(false).expect("reads").breaks.is_empty(),
            "files are looked at only when asked"
        );
        let (_home, store_2) = sample_store();
        let record = store_2.drill_dir("drill-3").join(RECORD_FILE);
        let text = std::fs::read_to_string(&record).expect("readable").replace("pass", "fail");
        std::fs::write(&record, text).expect("written");
        assert_eq!(broken_drills(&store_2), one("drill-3"));
        let (_home, store_3) = sample_store();
        std::fs::remove_dir_all(store_3.drill_dir("drill-1")).expect("removed");
        assert_eq!(broken_drills(&store_3), one("drill-1"));
        let (_home, store_5) = sample_store();
        let chain = std::fs::read_to_string(store_5.dir().join(CHAIN_FILE)).expect("readable");
        let all: Vec<&str> = chain.lines().collect();
        std::fs::write(store_5.dir().join(CHAIN_FILE), format!("{}\n{}\n", all[0], all[1])).expect("written");
        std::fs::remove_dir_all(store_5.drill_dir("drill-3")).expect("removed");
        assert_eq!(broken_drills(&store_5), [None], "the last one with its line");
        let evidence = store_5.create_evidence("drill-4").expect("begins");
        evidence.seal(&DrillReport::sample("drill-4"), Timestamp::UNIX_EPOCH).expect("sealed");
        assert_eq!(broken_drills(&store_5), [None], "the next one does not hide it");
        let (_home, store_4) = sample_store();
        std::fs::remove_file(store_4.dir().join(CHAIN_FILE)).expect("removed");
        assert_eq!(broken_drills(&store_4).len(), 4, "records without a chain, and a chain that is gone");
    }
}
