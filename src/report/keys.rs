//! The documents of `snapshot get` and `snapshot restore`.

use super::upkeep::RunProgress;
use crate::facts::BackendKind;
use crate::format::base64::encode_base64;
use crate::format::keys::{AclEntry, KeyEventKind, KeyMap, KeyState, Lifetime, Stamp, decode_text};
use crate::maintain::keys::{KeyAction, KeyDecision};
use crate::offline::format_position;
use crate::plan::Plan;
use crate::plan::journal::JournalLine;
use crate::plan::keys::KeyFate;
use crate::repository::{BackupKeys, KeyHistory, RebuiltMoment};
use crate::spool::{SpoolError, SpooledList};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::ser::{Error, SerializeSeq};
use serde::{Serialize, Serializer};
use std::collections::{BTreeMap, BTreeSet};

/// The name of a key.
#[derive(Debug, Serialize, JsonSchema)]
pub struct KeyName {
    /// As text. Bytes that are not UTF-8 are written as `\xNN`.
    pub key: String,
    /// Its exact bytes.
    pub key_base64: String,
}

/// A place in the history of a cluster.
#[derive(Debug, Serialize, JsonSchema)]
pub struct KeyPosition {
    /// Revision, raft index or zxid.
    pub revision: i64,
    /// The same as the system writes it.
    pub position: String,
    /// RFC 3339 UTC; `null` if the backup does not have it.
    #[schemars(with = "Option<String>")]
    pub time: Option<Timestamp>,
}

/// A moment of the backup that was read.
#[derive(Debug, Serialize, JsonSchema)]
pub struct KeyMoment {
    /// The system.
    pub backend: BackendKind,
    /// Where it is.
    #[serde(flatten)]
    pub at: KeyPosition,
    /// `null` unless it is from a repository.
    pub rebuilt: Option<RebuiltMoment>,
    /// Sentences about the deletions that come right after it, if they were searched for.
    pub deletions: Vec<String>,
}

/// `snapshot get -o json`.
#[derive(Debug, Serialize, JsonSchema)]
pub struct GetReport {
    /// `quorate.snapshot-get/v1`.
    pub schema: &'static str,
    /// Its path or URL.
    pub backup: String,
    /// One, unless --before-deletion has found several.
    pub moments: Vec<KeyMoment>,
    /// Sorted by name.
    #[serde(serialize_with = "serialize_saved")]
    #[schemars(with = "Vec<SavedKey>")]
    pub keys: KeyMap,
}

/// A key in a backup.
#[derive(Debug, Serialize, JsonSchema)]
pub struct SavedKey {
    /// Its name.
    #[serde(flatten)]
    pub name: KeyName,
    /// `null` if it is not UTF-8.
    pub value: Option<String>,
    /// The exact bytes of the value.
    pub value_base64: String,
    /// Length of the value.
    pub size_bytes: u64,
    /// The revision, raft index or zxid of its creation.
    pub create_revision: i64,
    /// The same of its last change.
    pub mod_revision: i64,
    /// `null` for Consul.
    pub version: Option<i64>,
    /// RFC 3339 UTC; `null` except for ZooKeeper.
    #[schemars(with = "Option<String>")]
    pub modified_at: Option<Timestamp>,
    /// 0 except for Consul.
    pub flags: u64,
    /// Empty except for ZooKeeper.
    pub acl: Vec<AclEntry>,
    /// `persistent`, `container`, `ttl`, `lease`, `session` or `lock`.
    pub lifetime: &'static str,
    /// Hex id of its lease (etcd) or session (ZooKeeper); else `null`.
    pub owner: Option<String>,
}

/// `snapshot get --history -o json`.
#[derive(Debug, Serialize, JsonSchema)]
pub struct HistoryReport {
    /// `quorate.snapshot-history/v1`.
    pub schema: &'static str,
    /// Its path or URL.
    pub backup: String,
    /// The system.
    pub backend: BackendKind,
    /// Where the history begins.
    pub from: KeyPosition,
    /// Where it ends.
    pub to: KeyPosition,
    /// Whether an earlier --from-time would show more.
    pub has_older: bool,
    /// What could not be read.
    pub warnings: Vec<String>,
    /// The oldest first.
    pub events: Vec<HistoryEvent>,
}

/// One change of one key.
#[derive(Debug, Serialize, JsonSchema)]
pub struct HistoryEvent {
    /// The key.
    #[serde(flatten)]
    pub name: KeyName,
    /// What has happened.
    pub change: KeyEventKind,
    /// When; at the latest, unless it is exact.
    #[serde(flatten)]
    pub at: KeyPosition,
    /// False if it was found by comparing two snapshots.
    pub exact: bool,
    /// The value of --to-revision for the moment before it; `null` if the history does not have that.
    pub before: Option<String>,
    /// Length of the value that was written or deleted.
    pub size_bytes: u64,
    /// As for a key of `snapshot get`.
    pub lifetime: &'static str,
}

/// `snapshot restore -o json`.
#[derive(Debug, Serialize, JsonSchema)]
pub struct RestoreReport {
    /// `quorate.snapshot-restore/v1`.
    pub schema: &'static str,
    /// Name of the cluster.
    pub cluster: String,
    /// Path or URL of the backup.
    pub backup: String,
    /// One, unless --before-deletion has found several.
    pub moments: Vec<KeyMoment>,
    /// Whether it was only planned.
    pub dry_run: bool,
    /// How many keys have each action.
    pub counts: BTreeMap<KeyAction, usize>,
    /// Keys that the run has written.
    pub written: usize,
    /// Keys that it has not written, because a client wrote them first.
    pub skipped: usize,
    /// The file with the new and the replaced values; `null` before the run, and if it was removed.
    pub values_file: Option<String>,
    /// The run.
    #[serde(flatten)]
    pub progress: RunProgress,
    /// All selected keys, and their missing parents. Never a value.
    #[schemars(with = "Vec<RestoredKey>")]
    pub keys: RestoredKeys,
}

/// The keys of a restore, read one by one.
#[derive(Debug)]
pub struct RestoredKeys {
    decisions: SpooledList<KeyDecision>,
    /// The fates of the keys that are written.
    fates: Vec<KeyFate>,
    deleted_again: BTreeSet<Vec<u8>>,
}

/// One key of a restore.
#[derive(Debug, Serialize, JsonSchema)]
pub struct RestoredKey {
    /// Its name.
    #[serde(flatten)]
    pub name: KeyName,
    /// What the plan does with it.
    pub action: KeyAction,
    /// Why, if the action does not say it.
    pub reason: Option<String>,
    /// `written`, `skipped`, `unknown`, or `deleted-again` by a controller of Kubernetes; `null` if it was not sent.
    pub result: Option<&'static str>,
}

impl KeyName {
    fn new(key: &[u8]) -> KeyName {
        KeyName { key: decode_text(key), key_base64: encode_base64(key) }
    }
}

fn to_time(ms: Option<i64>) -> Option<Timestamp> {
    Timestamp::from_millisecond(ms?).ok()
}

impl KeyPosition {
    fn new(backend: BackendKind, stamp: Stamp) -> KeyPosition {
        KeyPosition {
            revision: stamp.position,
            position: format_position(backend, stamp.position),
            time: to_time(stamp.time_ms),
        }
    }
}

impl KeyMoment {
    pub fn new(read: &BackupKeys, deletions: Vec<String>) -> KeyMoment {
        let backend = read.table.backend;
        let at = KeyPosition::new(backend, read.table.last);
        KeyMoment {
            backend,
            at: KeyPosition { time: read.taken_at.or(at.time), ..at },
            rebuilt: read.rebuilt.clone(),
            deletions,
        }
    }
}

fn serialize_each<S: Serializer, T: Serialize>(
    mut items: impl Iterator<Item = Result<T, SpoolError>>,
    output: S,
) -> Result<S::Ok, S::Error> {
    let mut list = output.serialize_seq(None)?;
    items.try_for_each(|item| list.serialize_element(&item.map_err(S::Error::custom)?))?;
    list.end()
}

fn serialize_saved<S: Serializer>(keys: &KeyMap, output: S) -> Result<S::Ok, S::Error> {
    let describe = |(key, state): (&[u8], KeyState)| SavedKey {
        name: KeyName::new(key),
        value_base64: encode_base64(&state.content.value),
        value: String::from_utf8(state.content.value).ok(),
        size_bytes: state.size,
        create_revision: state.created,
        mod_revision: state.modified,
        version: state.version,
        modified_at: to_time(state.modified_ms),
        flags: state.content.flags,
        acl: state.content.acl,
        lifetime: state.content.lifetime.name(),
        owner: match state.content.lifetime {
            Lifetime::Lease(id) | Lifetime::Session(id) => Some(format!("{id:x}")),
            _ => None,
        },
    };
    serialize_each(keys.iter().map(|item| item.map(describe)), output)
}

impl GetReport {
    pub fn new(backup: &str, moments: Vec<KeyMoment>, keys: KeyMap) -> GetReport {
        GetReport { schema: "quorate.snapshot-get/v1", backup: backup.to_owned(), moments, keys }
    }
}

impl HistoryReport {
    pub fn new(backup: &str, history: KeyHistory) -> HistoryReport {
        let table = history.table;
        let backend = table.backend;
        let events = table.events.iter().map(|event| HistoryEvent {
            name: KeyName::new(&event.key),
            change: event.kind,
            at: KeyPosition::new(backend, event.at),
            exact: event.after.is_none(),
            before: (event.kind != KeyEventKind::Present)
                .then(|| format_position(backend, event.find_position_before())),
            size_bytes: event.size,
            lifetime: event.lifetime.name(),
        });
        HistoryReport {
            schema: "quorate.snapshot-history/v1",
            backup: backup.to_owned(),
            backend,
            from: KeyPosition::new(backend, table.first),
            to: KeyPosition::new(backend, table.last),
            has_older: history.has_older,
            warnings: history.warnings,
            events: events.collect(),
        }
    }
}

impl RestoredKeys {
    pub fn iter(&self) -> impl Iterator<Item = Result<RestoredKey, SpoolError>> {
        let mut fates = self.fates.iter();
        self.decisions.iter().map(move |decision| {
            let KeyDecision { key, action, reason } = decision?;
            let result = match action.is_write().then(|| fates.next()).flatten() {
                _ if self.deleted_again.contains(&key) => Some("deleted-again"),
                None | Some(KeyFate::Pending) => None,
                Some(KeyFate::Sent) => Some("unknown"),
                Some(KeyFate::Written(_)) => Some("written"),
                Some(KeyFate::Skipped) => Some("skipped"),
            };
            Ok(RestoredKey { name: KeyName::new(&key), action, reason, result })
        })
    }
}

impl Serialize for RestoredKeys {
    fn serialize<S: Serializer>(&self, output: S) -> Result<S::Ok, S::Error> {
        serialize_each(self.iter(), output)
    }
}

impl RestoreReport {
    pub fn new(
        backup: &str,
        moments: Vec<KeyMoment>,
        plan: &Plan,
        decisions: SpooledList<KeyDecision>,
        dry_run: bool,
    ) -> Result<RestoreReport, SpoolError> {
        let mut counts = BTreeMap::from(KeyAction::ALL.map(|action| (action, 0)));
        decisions
            .iter()
            .try_for_each(|decision| decision.map(|one| *counts.entry(one.action).or_default() += 1))?;
        Ok(RestoreReport {
            schema: "quorate.snapshot-restore/v1",
            cluster: plan.cluster.clone(),
            backup: backup.to_owned(),
            moments,
            dry_run,
            counts,
            written: 0,
            skipped: 0,
            values_file: None,
            progress: RunProgress::new(plan, &[]),
            keys: RestoredKeys { decisions, fates: Vec::new(), deleted_again: BTreeSet::new() },
        })
    }

    pub fn mark_deleted_again(&mut self, gone: &[Vec<u8>]) {
        self.keys.deleted_again.extend(gone.iter().cloned());
    }

    pub fn add_result(&mut self, plan: &Plan, lines: &[JournalLine], fates: &[KeyFate]) {
        self.progress = RunProgress::new(plan, lines);
        self.written = fates.iter().filter(|fate| matches!(fate, KeyFate::Written(_))).count();
        self.skipped = fates.iter().filter(|fate| **fate == KeyFate::Skipped).count();
        self.keys.fates = fates.to_vec();
    }
}
