//! An etcd database, read completely: its digest on one thread, its pages and records on another. Memory is bounded
//! whatever the size of the file.

use super::MAX_ATTEMPTS;
use super::current_secrets::CurrentSecrets;
use super::layout::open_regular_file;
use super::startable::find_startable_versions;
use crate::error::{ErrorChain, format_err};
use crate::facts::{
    DATABASE, EtcdAlarm, EtcdAuth, EtcdDatabase, EtcdFiles, EtcdFilesKind, EtcdPrefix, FileDamage, FileNote,
    Landmarks, ListedMember, NoteSeverity, Reason, ResourceStorage, StoredDigest, StoredPages,
};
use crate::files::FileSource;
use crate::format::bbolt::{Cursor, Database};
use crate::format::etcd::{
    DatabaseSummary, MemberRecord, Row, RowChange, SnapshotDigest, SystemRecords, find_appended_bytes,
    read_digest, sample_row, summarize_database,
};
use crate::format::kubernetes::{OTHER_KEYS, REGISTRY_PREFIXES, count_value, detect_encoding, resource_path};
use crate::format::landmarks::LandmarkSampler;
use crate::format::source::{Damage, Location, Source};
use std::collections::BTreeMap;
use std::io;
use std::path::Path;

/// No cluster has so many.
const MAX_STORED_MEMBERS: usize = 64;

/// Buckets that the facts are from.
const BUCKETS: [&str; 9] =
    ["alarm", "auth", "authRoles", "authUsers", "cluster", "key", "lease", "members", "meta"];
/// Kubernetes resources that are counted by name; further ones are counted together.
const MAX_RESOURCES: usize = 1000;

/// The kind of the note about a database that was edited by hand.
pub(super) const SURGERY: &str = "surgery";

/// The digest of a snapshot, and the SHA-256 of the whole file in hex.
pub type ComputedDigest = (SnapshotDigest, String);

/// A database as one pass found it.
struct DatabaseRead {
    summary: DatabaseSummary,
    page_size: u32,
    used_bytes: u64,
    kubernetes: BTreeMap<String, ResourceStorage>,
    current_secrets: Option<ResourceStorage>,
    landmarks: Landmarks,
    /// `None` for a file that a server is writing to.
    digest: Option<Result<ComputedDigest, Damage>>,
    /// What is wrong with one of the two meta pages. Servers use the other one.
    invalid_meta: Option<Damage>,
    /// Whether the file still has the transaction that was read.
    unchanged: bool,
}

/// Reads the database at `path` into `facts`. If a server uses the file, reads it again until it did not change meanwhile.
pub(super) fn read_database(path: &Path, facts: &mut EtcdFiles) -> Option<SystemRecords> {
    let live = facts.holder.is_some();
    let mut attempt = 1;
    loop {
        let source = match open_regular_file(path) {
            Ok(source) => source,
            Err(error) => {
                match error.kind() {
                    io::ErrorKind::NotFound => {
                        facts.add_damage(&path.display().to_string(), Location::File, "there is no database")
                    }
                    _ => facts.add_unread(DATABASE, error),
                }
                return None;
            }
        };
        let read = read_once(&source, || (!live).then(|| read_digest(&source)));
        let again = match &read {
            Ok(read) => !read.unchanged,
            Err(_) => live,
        };
        if again && attempt < MAX_ATTEMPTS {
            attempt += 1;
            continue;
        }
        return match read {
            Ok(read) => record_database(read, &source, path, facts),
            // No server runs on a database that is broken at its root: the file changed while it was read.
            Err(damage) if live => {
                facts.add_unread(DATABASE, Reason::kept_changing().followed_by(format!(": {damage}")));
                None
            }
            Err(damage) => {
                facts.add_damage(&path.display().to_string(), &damage.at, damage.what);
                None
            }
        };
    }
}

/// Verifies an open snapshot. `digest` was computed while the file was written.
///
/// # Errors
/// The first damage.
pub fn verify_open_snapshot(source: &FileSource, digest: ComputedDigest) -> Result<EtcdDatabase, FileDamage> {
    verify_beside(source, || Some(Ok(digest)))
}

/// Verifies a database while another thread computes the digest.
pub(super) fn verify_beside(
    source: &FileSource,
    digest: impl FnOnce() -> Option<Result<ComputedDigest, Damage>> + Send,
) -> Result<EtcdDatabase, FileDamage> {
    let mut facts = EtcdFiles { kind: EtcdFilesKind::Snapshot, ..EtcdFiles::default() };
    match read_once(source, digest) {
        Ok(read) => {
            record_database(read, source, Path::new(""), &mut facts);
        }
        Err(damage) => facts.add_damage("", &damage.at, damage.what),
    }
    for part in std::mem::take(&mut facts.gaps) {
        facts.add_damage("", part.what, part.why.as_str());
    }
    match (facts.damage.into_iter().next(), facts.database) {
        (None, Some(database)) => Ok(database),
        (damage, _) => Err(damage.unwrap_or_default()),
    }
}

fn read_once(
    source: &FileSource,
    digest: impl FnOnce() -> Option<Result<ComputedDigest, Damage>> + Send,
) -> Result<DatabaseRead, Damage> {
    let database = Database::open(source)?;
    let mut kubernetes = BTreeMap::new();
    let mut secrets = CurrentSecrets::default();
    let mut sampler = LandmarkSampler::default();
    let (summary, digest) = std::thread::scope(|scope| {
        let digest = scope.spawn(digest);
        let summary = summarize_database(&database, &mut |row| {
            count_kubernetes_value(row, &mut kubernetes);
            secrets.apply_row(row);
            sample_row(&mut sampler, row);
        });
        (
            summary,
            digest.join().unwrap_or_else(|_| {
                Some(Err(Damage::new(Location::File, "the thread that computes the digest ended early")))
            }),
        )
    });
    let mut landmarks = sampler.into_landmarks(summary.current_revision().cast_unsigned());
    landmarks.has_other_data =
        !summary.records.auth.users.is_empty() || !summary.records.auth.roles.is_empty();
    Ok(DatabaseRead {
        landmarks,
        summary,
        page_size: database.meta.page_size,
        used_bytes: database.used_bytes(),
        kubernetes,
        current_secrets: secrets.count(),
        digest,
        invalid_meta: database.metas.iter().find_map(|meta| meta.as_ref().err().cloned()),
        unchanged: database.is_current(),
    })
}

fn count_kubernetes_value(row: &Row<'_>, kubernetes: &mut BTreeMap<String, ResourceStorage>) {
    let RowChange::Put(kv) = row.change else { return };
    let Some(path) = REGISTRY_PREFIXES.iter().find_map(|prefix| kv.key.strip_prefix(prefix.as_bytes()))
    else {
        return;
    };
    let Some(name) = resource_path(path) else { return };
    let name = String::from_utf8_lossy(name);
    let known = kubernetes.contains_key(name.as_ref());
    let name = if known || kubernetes.len() < MAX_RESOURCES { name.as_ref() } else { OTHER_KEYS };
    let storage = match kubernetes.get_mut(name) {
        Some(storage) => storage,
        None => kubernetes.entry(name.to_owned()).or_default(),
    };
    storage.total += 1;
    count_value(storage, detect_encoding(kv.value));
}

/// Returns nothing if no bucket could be read: then nothing is known of the content.
fn record_database(
    read: DatabaseRead,
    source: &FileSource,
    path: &Path,
    facts: &mut EtcdFiles,
) -> Option<SystemRecords> {
    let file = path.display().to_string();
    let mut database = describe_database(&read.summary, facts.kind);
    database.path.clone_from(&file);
    (database.file_bytes, database.used_bytes) = (source.len(), read.used_bytes);
    database.pages.page_size = read.page_size;
    database.kubernetes = read.kubernetes;
    database.current_secrets = read.current_secrets;
    database.landmarks = read.landmarks;
    let nothing_read = database.incomplete.len() == BUCKETS.len();
    if read.summary.structure.has_surgery {
        let missing = read.summary.find_missing_revisions();
        let missing = missing
            .map(|(first, last)| format!("; revisions {first} to {last} have no rows"))
            .unwrap_or_default();
        let says = format!(
            "`bbolt surgery` has removed parts of the database: their keys are missing or older{missing}"
        );
        facts.notes.push(FileNote { kind: SURGERY.to_owned(), weight: NoteSeverity::Warning, says });
    }
    if let Some(revision) = read.summary.zeroed.filter(|_| facts.kind != EtcdFilesKind::Snapshot) {
        let says = format!(
            "revision {revision} has a page of zeros. The database has no checksums, so this is either the value of a client or a write that the disk has lost"
        );
        facts.notes.push(FileNote { kind: "zeros".to_owned(), weight: NoteSeverity::Info, says });
    }
    let DatabaseSummary { structure, damages, records, .. } = read.summary;
    if read.unchanged {
        for damage in structure.damages.first.iter().chain(&damages.first) {
            match read.invalid_meta.as_ref() == Some(damage) {
                true => note_invalid_meta(damage, facts),
                false => facts.add_damage(&file, &damage.at, damage.what.clone()),
            }
        }
        facts.damage_more += structure.damages.more + damages.more;
    } else {
        facts.add_unread(
            DATABASE,
            Reason::kept_changing().followed_by("; its numbers are not of a single moment"),
        );
    }
    match read.digest {
        Some(Ok((digest, sha256))) => {
            database.sha256 = Some(sha256);
            database.digest = Some(check_digest(digest, source, read.used_bytes, &file, facts));
        }
        Some(Err(damage)) => facts.add_damage(&file, damage.at, damage.what),
        None => {}
    }
    if nothing_read {
        return None;
    }
    facts.database = Some(database);
    Some(records)
}

fn note_invalid_meta(damage: &Damage, facts: &mut EtcdFiles) {
    let says = format!(
        "{damage}: a server uses the other meta page, and the last transaction can be missing in the database. After a crash, the \
         server reads it from its log"
    );
    facts.notes.push(FileNote { kind: "invalid-meta".to_owned(), weight: NoteSeverity::Warning, says });
}

/// Names of buckets with records that damage hides.
fn list_incomplete_buckets(summary: &DatabaseSummary) -> Vec<String> {
    let DatabaseSummary { structure, buckets, .. } = summary;
    let may_be_missing = structure.incomplete.contains("");
    let is_incomplete =
        |name: &&str| structure.incomplete.contains(*name) || may_be_missing && !buckets.contains_key(*name);
    BUCKETS.iter().filter(|name| is_incomplete(name)).map(|name| (*name).to_owned()).collect()
}

/// Records damage if the digest does not match, or does not end the file.
fn check_digest(
    digest: SnapshotDigest,
    source: &FileSource,
    used_bytes: u64,
    file: &str,
    facts: &mut EtcdFiles,
) -> StoredDigest {
    if let SnapshotDigest::Matches { sha256 } = digest {
        return StoredDigest::Matches { sha256 };
    }
    let appended = find_appended_bytes(source, used_bytes).ok().flatten();
    if let Some(bytes) = appended {
        let what = format!("{bytes} bytes were appended after the digest of the snapshot");
        facts.add_damage(file, Location::Offset(source.len() - bytes), what);
    }
    let SnapshotDigest::Differs { stored, computed } = digest else { return StoredDigest::Absent };
    if appended.is_none() {
        let what =
            "the SHA-256 at the end does not match the content: the file was changed after it was saved";
        facts.add_damage(file, Location::File, what);
    }
    StoredDigest::Differs { stored, computed }
}

fn describe_database(summary: &DatabaseSummary, kind: EtcdFilesKind) -> EtcdDatabase {
    let DatabaseSummary { records, keys, structure, .. } = summary;
    let prefixes = keys.prefixes.iter().map(|(name, size)| {
        let prefix = EtcdPrefix {
            keys: size.live,
            bytes: size.live_bytes,
            rows: size.revisions,
            row_bytes: size.bytes,
        };
        (name.clone(), prefix)
    });
    let alarms = records
        .alarms
        .iter()
        .map(|alarm| EtcdAlarm { member: format!("{:x}", alarm.member), alarm: alarm.kind.clone() });
    let users = records.auth.users.iter().map(|(name, user)| (name.clone(), user.roles.clone()));
    let downgrade = records.downgrade.as_ref().filter(|downgrade| downgrade.enabled);
    EtcdDatabase {
        incomplete: list_incomplete_buckets(summary),
        pages: StoredPages {
            page_size: 0,
            total: structure.pages,
            used: structure.reached,
            free: structure.free,
        },
        status_hash: summary.status_hash,
        rows_hash: keys.hash,
        consistent_index: records.meta.consistent_index,
        term: records.meta.term,
        revision: summary.current_revision(),
        last_row_revision: keys.last.map_or(0, |last| last.main),
        compacted: Some(summary.compact_revision()).filter(|revision| *revision >= 0),
        keys: keys.live,
        rows: keys.revisions,
        tombstones: keys.deletions,
        records: structure.records,
        prefixes: prefixes.collect(),
        alarms: alarms.collect(),
        auth: EtcdAuth {
            enabled: records.auth.enabled,
            users: users.collect(),
            roles: records.auth.roles.keys().cloned().collect(),
        },
        leases: records.leases.len() as u64,
        keys_without_lease: keys.without_lease,
        cluster_version: records.cluster_version.clone(),
        storage_version: records.meta.storage_version.clone(),
        downgrade: downgrade.map(|downgrade| downgrade.target_version.clone()),
        startable_by: find_startable_versions(records, kind),
        ..EtcdDatabase::default()
    }
}

/// The database's consistent index, without reading more than that. `Ok(None)` when it has none.
///
/// # Errors
/// Why it could not be read, as a phrase.
pub fn read_applied_index(path: &Path) -> Result<Option<u64>, ErrorChain> {
    let mut damaged = None;
    for _ in 0..MAX_ATTEMPTS {
        let source = open_regular_file(path)?;
        match read_consistent_index(&source) {
            Ok((index, true)) => return Ok(index),
            Ok((_, false)) => damaged = None,
            Err(damage) => damaged = Some(damage),
        }
    }
    Err(damaged.map_or_else(|| format_err!("a server is writing to it"), ErrorChain::from))
}

/// The members in a database by their hex ids, without reading more than that. `None` if it is damaged or changes meanwhile.
pub fn read_stored_members(path: &Path) -> Option<BTreeMap<String, ListedMember>> {
    let source = open_regular_file(path).ok()?;
    let database = Database::open(&source).ok()?;
    let mut cursor = Cursor::open_bucket(&database, b"members").ok()??;
    let mut members = BTreeMap::new();
    while let Some(item) = cursor.next().ok()?.filter(|_| members.len() < MAX_STORED_MEMBERS) {
        let MemberRecord { id, peer_urls, is_learner, name, client_urls } =
            serde_json::from_slice(item.value).ok()?;
        members.insert(format!("{id:x}"), ListedMember { name, voter: !is_learner, peer_urls, client_urls });
    }
    database.is_current().then_some(members)
}

fn read_consistent_index(source: &FileSource) -> Result<(Option<u64>, bool), Damage> {
    let database = Database::open(source)?;
    let mut index = None;
    if let Some(mut cursor) = Cursor::open_bucket(&database, b"meta")? {
        while let Some(item) = cursor.next()? {
            if item.key == b"consistent_index" {
                index = item.value.try_into().ok().map(u64::from_be_bytes);
            }
        }
    }
    Ok((index, database.is_current()))
}
