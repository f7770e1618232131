//! A backup of the user's own cluster is restored into a temporary one, read whole and compared with the file. The file is
//! only read.

use super::{Requirement, Scenario};
use crate::drill::backup::describe_backup;
use crate::drill::context::{DrillContext, EVENT_TIMEOUT, ScenarioError};
use crate::drill::kubernetes_keys::{ApiServerKeys, list_needed_keys};
use crate::drill::oracle::{ClientWrite, WriteOperation};
use crate::drill::report::ExpectationResult;
use crate::drill::seal_service::check_seal;
use crate::drill::system::SnapshotKeys;
use crate::drill::vault;
use crate::drill::writer::PREFIX;
use crate::facts::{FileFacts, FilesVerdict, MissingKey, Observed, Trouble, TroubleKind};
use crate::files::FileSource;
use crate::format::source::Damage;
use crate::host::HOST_TIMEOUT;
use crate::lab::state::LabMember;
use crate::offline::{ReadOptions, SnapshotContent, SnapshotManifest, read_manifest};
use crate::profile::Login;
use crate::quote;
use crate::snapshot::{
    ConsulKeys, EtcdKeys, KeyDifferences, KeySource, OpenError, OpenedBackup, ZookeeperNodes, compare_keys,
};
use crate::transport::Deadline;
use crate::value::format_count;
use jiff::Timestamp;
use std::path::{Path, PathBuf};
use std::time::Duration;

const WRITE_TIMEOUT: Duration = Duration::from_secs(10);

/// So many keys that differ are named.
const MAX_EXAMPLES: usize = 5;

/// What begins like this is written by the drill, or by the server for itself.
const OTHER_KEYS: [&str; 3] = ["quorate.", "/quorate.", "/zookeeper"];

const STARTS: &str = "a server starts from the backup";
const DECRYPTS: &str = "the API servers of Kubernetes have the keys that encrypt the objects of the backup";

pub(super) const SCENARIO: Scenario = Scenario {
    slug: "restore",
    about: "A backup of your own cluster is restored into a temporary one (TARGET or --snapshot). Expected: it has all \
            keys of the backup and accepts writes.",
    nodes: 1,
    needs: &[Requirement::Snapshot],
    run: Some(|drill, writes| Box::pin(run(drill, writes))),
};

/// What was read of the file before anything was started from it.
struct SavedData {
    /// With the paths of the unpacked files, which `backup` keeps.
    files: FileFacts,
    backup: OpenedBackup,
    keys: u64,
    position: u64,
    manifest: Option<SnapshotManifest>,
}

async fn run(drill: &DrillContext<'_>, writes: &mut Vec<ClientWrite>) -> Result<(), ScenarioError> {
    let path = drill.request.snapshot.clone();
    let path = path.ok_or_else(|| ScenarioError("no snapshot is given".into()))?;
    if let Some(rebuilt) = &drill.request.rebuilt {
        let warnings = rebuilt.list_warnings();
        let found = if warnings.is_empty() { rebuilt.distance.clone() } else { warnings.join("; ") };
        drill.expect("the repository has every object that this moment needs", !rebuilt.is_damaged(), found);
    }
    if let Some(objection) = &drill.request.objection {
        drill.expect(
            "a recovery would take this backup",
            false,
            format!("{}. {}", objection.why, objection.fix),
        );
    }
    let now = (drill.environment.now)();
    let read = tokio::task::spawn_blocking(move || read_saved_data(&path, now));
    let saved = match drill.timeline.time_phase("read", read).await?? {
        Ok(saved) => saved,
        Err(damage) => {
            drill.expect("the backup is undamaged", false, damage);
            return Ok(());
        }
    };
    drill.check_manifest(&saved);
    drill.check_kubernetes_keys(&saved.files).await;
    let lab = drill.read_lab()?;
    check_version(&saved.files, &lab.version)?;
    let sealed = vault::find_data(&saved.files);
    sealed.map_or(Ok(()), |data| check_seal(data, drill.request.seal_service.as_ref()))?;
    let member = lab.members.first().ok_or_else(|| ScenarioError("the lab has no member".into()))?;
    let name =
        drill.request.snapshot_name.clone().unwrap_or_else(|| saved.backup.relabel_text(saved.files.path()));
    let described = describe_backup(name.clone(), saved.backup.path(), drill.request.rebuilt.as_ref());
    drill.results.borrow_mut().backup = Some(described.map_err(|failure| ScenarioError(failure.message))?);
    let began = drill.timeline.add_event(&format!("the restore of {name} begins"));
    drill.log(&format!("restoring {name} into {}", member.name));
    let restored = drill.system.restore(drill, member, &saved.files);
    if let Err(ScenarioError(why)) = drill.timeline.time_phase("restore", restored).await {
        drill.expect(STARTS, false, why);
        return Ok(());
    }
    drill.expect(STARTS, true, format!("{} {} runs", lab.backend, lab.version));
    if let Some(data) = sealed {
        return drill.unseal_backup(member, data, began).await;
    }
    // Not `check`: what it would find through the restored member list are the user's own servers.
    if drill.timeline.time_phase("serve", drill.write_until_answered(member, &saved, began, writes)).await? {
        drill.compare_restored_keys(member, saved).await?;
        drill.run_verify_command().await?;
    }
    Ok(())
}

/// Another version is no fault of the backup.
fn check_version(files: &FileFacts, server: &str) -> Result<(), ScenarioError> {
    let FileFacts::Etcd(files) = files else { return Ok(()) };
    let suited = files.database.as_ref().map(|database| database.startable_by.as_slice()).unwrap_or_default();
    let is_server = |minor: &String| server.strip_prefix(minor).is_some_and(|rest| rest.starts_with('.'));
    if suited.is_empty() || suited.iter().any(is_server) {
        return Ok(());
    }
    Err(ScenarioError(format!(
        "etcd {server} cannot start from this backup: give --server-version with one of {}",
        suited.join(", ")
    )))
}

/// The inner error is what is wrong with the backup.
fn read_saved_data(path: &Path, now: Timestamp) -> Result<Result<SavedData, String>, ScenarioError> {
    let backup = match OpenedBackup::open(path) {
        Err(damage @ OpenError::Damaged { .. }) => return Ok(Err(damage.to_string())),
        opened => opened?,
    };
    let files = backup.read_files(ReadOptions { log_dir: None, now })?;
    let contents = files.contents();
    if !contents.is_backup {
        return Err(ScenarioError(format!("{} is not a backup that can be restored", path.display())));
    }
    let counted = contents.keys.zip(contents.end);
    let Some((keys, position)) = counted.filter(|_| files.verdict() != FilesVerdict::Damaged) else {
        let name = path.display().to_string();
        let shown = quote::command_line("quorate snapshot verify", &[&name]);
        return Ok(Err(format!("{name} is damaged or incomplete: see `{shown}`")));
    };
    let manifest = read_manifest(backup.path())?;
    Ok(Ok(SavedData { files, backup, keys, position, manifest }))
}

fn open_saved_keys(files: &FileFacts) -> Result<SnapshotKeys, ScenarioError> {
    Ok(match files {
        FileFacts::Etcd(files) => {
            let path = files.database.as_ref().map_or(files.path.as_str(), |database| database.path.as_str());
            Box::new(EtcdKeys(FileSource::open(Path::new(path))?))
        }
        FileFacts::Consul(files) => Box::new(ConsulKeys(FileSource::open(Path::new(&files.path))?)),
        FileFacts::Vault(_) => return Err(ScenarioError(crate::offline::vault::NO_SINGLE_KEYS.into())),
        FileFacts::Zookeeper(files) => Box::new(ZookeeperNodes { dir: PathBuf::from(&files.path) }),
    })
}

/// Without what the drill or the server itself writes.
struct UserKeys(SnapshotKeys);

impl KeySource for UserKeys {
    fn for_each_key(&self, take: &mut dyn FnMut(&[u8], Option<u64>)) -> Result<(), Damage> {
        self.0.for_each_key(&mut |key, state| {
            if !OTHER_KEYS.iter().any(|prefix| key.starts_with(prefix.as_bytes())) {
                take(key, state);
            }
        })
    }
}

impl DrillContext<'_> {
    fn check_manifest(&self, saved: &SavedData) {
        let Some(manifest) = &saved.manifest else {
            self.log("the backup has no manifest: it was not saved by quorate");
            return;
        };
        let content = &manifest.content;
        // With another digest, the backup was found to be damaged before.
        let same = content.keys == saved.keys && content.revision.cast_unsigned() == saved.position;
        let found = SnapshotContent::new(content.backend, saved.position).position();
        self.expect(
            "the backup is what its manifest says: digest, keys and position",
            same,
            format!(
                "{} up to {found}, taken at {}, sha256 {}",
                format_count(saved.keys, "key"),
                manifest.taken_at,
                content.sha256
            ),
        );
    }

    /// etcd restores and serves an encrypted object without its key, so no other step shows that the key is gone.
    async fn check_kubernetes_keys(&self, files: &FileFacts) {
        let FileFacts::Etcd(files) = files else { return };
        let needed = files.database.as_ref().map(list_needed_keys).unwrap_or_default();
        if needed.is_empty() {
            return;
        }
        let present = ApiServerKeys::read(&self.request.kubernetes_nodes, HOST_TIMEOUT).await;
        let names = Vec::from_iter(needed.iter().cloned()).join(", ");
        let (held, found) = match present.find_missing(&needed) {
            Some(Observed::Known(MissingKey { key, member })) => {
                let found = format!(
                    "the API server on the host of {member} lacks {key}; save a new backup: `quorate backup`"
                );
                (ExpectationResult::No, found)
            }
            Some(Observed::Unknown(why)) => (ExpectationResult::Unseen, why),
            None if present.has_api_server() => (ExpectationResult::Yes, names),
            None => {
                return self.log(&format!(
                    "the objects of the backup need {names}; no API server is known whose keys could be compared"
                ));
            }
        };
        self.record_expectation(DECRYPTS, held, found);
    }

    /// Returns whether there was an answer.
    async fn write_until_answered(
        &self,
        member: &LabMember,
        saved: &SavedData,
        began: u64,
        writes: &mut Vec<ClientWrite>,
    ) -> Result<bool, ScenarioError> {
        let mut client = self.open_client(&member.name).await?;
        let key = format!("{PREFIX}restored");
        let change = WriteOperation::Put("1".into());
        let clock = self.timeline.clock();
        let end = Deadline::after(EVENT_TIMEOUT);
        loop {
            let began_ms = clock.elapsed_ms();
            let answer = client.write(&key, &change, Deadline::after(WRITE_TIMEOUT)).await;
            let ended_ms = clock.elapsed_ms();
            let (answered, found) = match &answer {
                Ok(position) => (true, format!("a write is acknowledged at position {position}")),
                Err(trouble)
                    if self.request.backend.profile().client.login == Login::Password
                        && asks_for_login(trouble) =>
                {
                    (true, format!("it asks for a user of the backup: {trouble}"))
                }
                Err(trouble) => (false, trouble.to_string()),
            };
            let position = answer.as_ref().ok().copied();
            let key = key.clone();
            let change = change.clone();
            let outcome = answer.into();
            writes.push(ClientWrite { writer: 0, key, change, began_ms, ended_ms, outcome });
            if answered || end.remaining().is_zero() {
                let took = ended_ms - began;
                let limit = self.request.max_outage.as_millis() as u64;
                self.results.borrow_mut().times.service_ms = answered.then_some(took);
                let what = format!(
                    "the restored cluster answers clients at most {} s after the restore begins",
                    limit / 1000
                );
                self.expect(&what, answered && took <= limit, format!("after {took} ms, {found}"));
                if let Some(position) = position {
                    let found = format!("{} in the backup, {position} now", saved.position);
                    self.expect(
                        "new writes have higher positions than the backup",
                        position > saved.position,
                        found,
                    );
                }
                return Ok(answered);
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    async fn compare_restored_keys(&self, member: &LabMember, saved: SavedData) -> Result<(), ScenarioError> {
        let began = self.timeline.clock().elapsed_ms();
        let restored = UserKeys(self.system.read_member_keys(self, member).await?);
        // Its files must not change while they are read.
        let one = std::slice::from_ref(&member.name);
        self.lock_lab()?.pause(one)?;
        let backup = UserKeys(open_saved_keys(&saved.files)?);
        let count = saved.keys;
        let compare = move || compare_keys(&backup, &restored, count, MAX_EXAMPLES);
        let compared = tokio::task::spawn_blocking(compare).await;
        self.lock_lab()?.resume(one)?;
        self.timeline.end_phase("compare", began);
        let different = compared?.map_err(|damage| ScenarioError(damage.to_string()))?;
        self.expect(
            "it has exactly the keys of the backup, with the same values",
            different.is_empty(),
            describe_differences(&different),
        );
        Ok(())
    }
}

/// Users and ACLs are restored too. Consul also accepts the token of the lab, once it has a leader.
fn asks_for_login(trouble: &Trouble) -> bool {
    matches!(trouble.kind, TroubleKind::Unauthenticated | TroubleKind::PermissionDenied)
}

fn describe_differences(different: &KeyDifferences) -> String {
    if different.is_empty() {
        return format!("{} compared", format_count(different.equal, "key"));
    }
    let examples: Vec<&str> = different.examples.iter().map(|example| example.key.as_str()).collect();
    format!(
        "{} missing, {} unexpected, {} changed, such as {}",
        different.only_in_a,
        different.only_in_b,
        different.changed,
        examples.join(", ")
    )
}
