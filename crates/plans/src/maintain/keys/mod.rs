//! Which keys of a backup go back into a cluster that serves.

mod counters;
mod kubernetes;
mod observe;
mod origin;
mod since;
mod unfinished;

use crate::hazard::{Hazard, HazardName};
use crate::trust::random_hex;
pub use kubernetes::{list_deleted_again, recheck_objects};
pub use observe::LiveCluster;
pub use origin::compare_backup;
pub use since::ChangesSince;
pub use unfinished::find_unfinished_keys;

use super::{Upkeep, state_skipped};
use crate::backend::key_store::LiveKey;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::format::keys::{KeyState, Selector, decode_text, find_parent, name_key};
use crate::format::kubernetes_objects::find_resource;
use crate::plan::keys::{KeyFile, PlannedKey, ReplacedKey, check_quota};
use crate::plan::own_keys::is_own_key;
use crate::plan::{
    KeyWork, LOCAL_HOST, MemberOutcome, PathExists, Phase, Plan, Purpose, RestoreKeys, StepList, Undo,
};
use crate::repository::{BackupKeys, SelectedMoment};
use crate::value::format_count;
use counters::PlannedCounters;
use origin::OriginDoubt;
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// A check that the operator can switch off.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyGuard {
    Quota,
    EncryptionKey,
}

impl KeyGuard {
    pub const ALL: [KeyGuard; 2] = [KeyGuard::Quota, KeyGuard::EncryptionKey];

    pub fn name(self) -> &'static str {
        match self {
            KeyGuard::Quota => "quota",
            KeyGuard::EncryptionKey => "encryption-key",
        }
    }
}

pub struct KeyOptions {
    pub overwrite: bool,
    /// Keys a second; 0 for no limit.
    pub rate: u32,
    pub may_be_foreign: bool,
    pub skipped: Vec<KeyGuard>,
}

/// What a restore does with a key of the backup.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum KeyAction {
    /// It is missing, and is created.
    Create,
    /// It differs, and is replaced.
    Overwrite,
    /// It differs or cannot be read, and is kept.
    Exists,
    /// The cluster has it as it is in the backup.
    Same,
    /// Its lease, session, lock or controller has to make it again.
    LeftOut,
    /// It is missing, and cannot come back.
    Lost,
}

impl KeyAction {
    pub const ALL: [KeyAction; 6] = [
        KeyAction::Create,
        KeyAction::Overwrite,
        KeyAction::Exists,
        KeyAction::Same,
        KeyAction::LeftOut,
        KeyAction::Lost,
    ];

    pub fn is_write(self) -> bool {
        matches!(self, KeyAction::Create | KeyAction::Overwrite)
    }
}

/// A key of the backup, beside what the cluster has.
pub struct ChosenKey {
    pub key: Vec<u8>,
    pub action: KeyAction,
    /// A clause.
    pub reason: Option<String>,
    saved: KeyState,
    live: LiveKey,
}

impl ChosenKey {
    fn is_written(&self) -> bool {
        self.action.is_write()
    }

    fn exclude(&mut self, action: KeyAction, reason: impl Into<String>) {
        (self.action, self.reason) = (action, Some(reason.into()));
    }
}

/// A restore while its keys are gathered.
pub struct KeyRestore<'a> {
    upkeep: &'a Upkeep<'a>,
    cluster: &'a LiveCluster<'a>,
    options: &'a KeyOptions,
    selected: BTreeMap<Vec<u8>, ChosenKey>,
    /// Missing znodes that are not selected.
    parents: BTreeMap<Vec<u8>, ChosenKey>,
    namespaces: Vec<String>,
    notes: Vec<String>,
    hazards: Vec<Hazard>,
    /// The oldest position after which clients may have changed the selected keys, unseen by the backup.
    unseen_since: Option<i64>,
}

pub struct PlannedRestore {
    pub plan: Plan,
    pub file: KeyFile,
    /// Those that are written are in the order of the file.
    pub keys: Vec<ChosenKey>,
}

/// The fencing epoch and the last runs of elected jobs must never go back.
fn is_internal(backend: BackendKind, key: &[u8]) -> bool {
    let is_tree = backend.profile().client.has_key_tree;
    let reserved: &[&[u8]] = if is_tree { &[b"/zookeeper", b"/quorate.lock"] } else { &[b"quorate.lock/"] };
    is_own_key(backend, key)
        || reserved.iter().any(|prefix| Selector::Prefix(prefix.to_vec()).matches(key, is_tree))
}

fn choose_action(saved: &KeyState, live: &LiveKey, overwrite: bool) -> (KeyAction, Option<&'static str>) {
    match live {
        _ if saved.content.lifetime.has_owner() => {
            (KeyAction::LeftOut, Some("held by a lease, a session or a lock"))
        }
        LiveKey::Absent => (KeyAction::Create, None),
        LiveKey::Hidden => (KeyAction::Exists, Some("this login may not read it")),
        LiveKey::Present(live) if live.has_content_of(saved) => (KeyAction::Same, None),
        LiveKey::Present(live) if live.content.lifetime.has_owner() => {
            (KeyAction::Exists, Some("now held by a lease, a session or a lock"))
        }
        LiveKey::Present(_) if overwrite => (KeyAction::Overwrite, None),
        LiveKey::Present(_) => (KeyAction::Exists, None),
    }
}

impl<'a> KeyRestore<'a> {
    pub fn begin(
        upkeep: &'a Upkeep<'a>,
        cluster: &'a LiveCluster<'a>,
        options: &'a KeyOptions,
    ) -> Result<KeyRestore<'a>, Failure> {
        upkeep.require_quorum()?;
        if super::defrag::has_nospace_alarm(upkeep.facts) {
            return Err(Failure::refused("the alarm NOSPACE is raised: the database is at its quota")
                .hint("run `quorate defrag` first"));
        }
        let (selected, parents) = Default::default();
        Ok(KeyRestore {
            upkeep,
            cluster,
            options,
            selected,
            parents,
            namespaces: Vec::new(),
            notes: Vec::new(),
            hazards: Vec::new(),
            unseen_since: None,
        })
    }

    /// `machine` is the host name of this machine. Of a key in several moments, the one that is added last counts.
    pub async fn add_moment(
        &mut self,
        selected: &SelectedMoment,
        saved: BackupKeys,
        machine: &str,
    ) -> Result<(), Failure> {
        let live = self.cluster.read_table(&saved.table).await?;
        match origin::check_origin(&saved, &live, (self.cluster, machine), self.options)? {
            OriginDoubt::Note(note) if !self.notes.contains(&note) => self.notes.push(note),
            OriginDoubt::Hazard(hazard) if !self.hazards.contains(&hazard) => self.hazards.push(hazard),
            OriginDoubt::None | OriginDoubt::Note(_) | OriginDoubt::Hazard(_) => {}
        }
        let selectors = &selected.selectors;
        if !selected.ends_at_deletion {
            self.unseen_since = self.unseen_since.into_iter().chain([saved.table.last.position]).min();
        }
        let mut table = saved.table;
        for ((key, saved), live) in std::mem::take(&mut table.keys).into_iter().zip(live) {
            let (action, reason) = match is_internal(table.backend, &key) {
                true => (KeyAction::LeftOut, Some("written by the servers or by quorate")),
                false => choose_action(&saved, &live, self.options.overwrite),
            };
            let chosen =
                ChosenKey { key: key.clone(), action, reason: reason.map(str::to_owned), saved, live };
            if selectors.iter().any(|selector| table.matches(selector, &key)) {
                self.selected.insert(key, chosen);
            } else if action == KeyAction::Create {
                self.parents.insert(key, ChosenKey { reason: Some("parent".to_owned()), ..chosen });
            }
        }
        let names = selectors
            .iter()
            .filter_map(|selector| if let Selector::Namespace(name) = selector { Some(name) } else { None });
        self.namespaces.extend(names.cloned());
        Ok(())
    }

    /// `is_guessed`: whether the moment is before a deletion that the user has not asked for.
    pub async fn plan(mut self, is_guessed: bool) -> Result<PlannedRestore, Failure> {
        let parents = self.add_parents();
        let mut keys: Vec<ChosenKey> = std::mem::take(&mut self.selected).into_values().collect();
        if !self.namespaces.is_empty() {
            let found = kubernetes::observe_surroundings(&keys, self.cluster).await?;
            let consequences = kubernetes::apply_rules(&mut keys, &found, self.options)?;
            self.notes.extend(consequences.notes);
            self.hazards.extend(consequences.hazards);
            if is_guessed {
                kubernetes::refuse_repaired_deletion(&keys)?;
            }
            self.notes.push(
                "This run cannot be rolled back, because controllers act on the objects at once.".to_owned(),
            );
        }
        self.check_keys(&keys)?;
        let unseen = self.unseen_since.map(|since| since..self.cluster.find_position());
        let PlannedCounters { counters, note, hazard } = counters::plan_counters(&keys, unseen);
        self.notes.extend(note);
        self.hazards.extend(hazard);
        let planned = keys.iter_mut().filter(|chosen| chosen.is_written()).map(|chosen| {
            let new = std::mem::take(&mut chosen.saved.content);
            let old = match std::mem::replace(&mut chosen.live, LiveKey::Absent) {
                LiveKey::Present(live) => {
                    Some(ReplacedKey { modified: live.modified, content: live.content })
                }
                LiveKey::Absent | LiveKey::Hidden => None,
            };
            let gets_children =
                parents.contains(&chosen.key) || counters.contains_key(&decode_text(&chosen.key));
            let grants_access = old.is_none() && new.restricts_children() && gets_children;
            PlannedKey {
                key: chosen.key.clone(),
                new,
                old,
                grants_access,
                joins_previous: false,
                owners: Vec::new(),
            }
        });
        let mut file = KeyFile {
            position: self.cluster.find_position(),
            password: None,
            keys: planned.collect(),
            counters,
        };
        if !self.namespaces.is_empty() {
            kubernetes::prepare_writes(&mut file.keys);
        }
        if self.upkeep.target.auth.is_none() && file.keys.iter().any(|key| key.grants_access) {
            file.password = Some(random_hex::<16>()?);
        }
        Ok(PlannedRestore { plan: self.make_plan(&file)?, file, keys })
    }

    /// Returns all znodes below which one is created.
    fn add_parents(&mut self) -> BTreeSet<Vec<u8>> {
        let is_tree = self.upkeep.target.backend.profile().client.has_key_tree;
        let created = self.selected.values().filter(|chosen| is_tree && chosen.action == KeyAction::Create);
        let above = created
            .flat_map(|chosen| std::iter::successors(find_parent(&chosen.key), |path| find_parent(path)));
        let above: BTreeSet<Vec<u8>> = above.map(<[u8]>::to_vec).collect();
        for (key, parent) in above.iter().filter_map(|key| self.parents.remove_entry(key)) {
            self.selected.entry(key).or_insert(parent);
        }
        above
    }

    fn check_keys(&mut self, keys: &[ChosenKey]) -> Result<(), Failure> {
        let client = &self.upkeep.target.backend.profile().client;
        let written = || keys.iter().filter(|chosen| chosen.is_written());
        if let Some(hidden) = keys.iter().find(|chosen| {
            self.options.overwrite && chosen.action == KeyAction::Exists && chosen.live == LiveKey::Hidden
        }) {
            return Err(Failure::refused(format!(
                "this login may not read {}, so its value cannot be kept",
                name_key(&hidden.key)
            ))
            .hint("log in as a user that its ACL names, or leave out --overwrite"));
        }
        if let Some(bare) =
            written().find(|chosen| client.has_key_tree && chosen.saved.content.acl.is_empty())
        {
            return Err(Failure::refused(format!("the backup lacks the ACL of {}", name_key(&bare.key)))
                .hint("use a backup that has the transaction log beside its snapshot"));
        }
        let prefix = self.upkeep.target.kubernetes_prefix.as_deref();
        if client.can_store_kubernetes
            && self.namespaces.is_empty()
            && written().any(|chosen| find_resource(&chosen.key, prefix).is_some())
        {
            self.hazards.push(Hazard::new(
                HazardName::UncheckedObjects,
                "Kubernetes may delete the objects again, give them empty volumes, or fail to list their resources",
                "these keys are objects of Kubernetes, and their owners, volumes, addresses and encryption keys are not checked",
                "Select them with --kubernetes-namespace, which checks all that.",
            ));
        }
        Ok(())
    }

    fn make_plan(self, file: &KeyFile) -> Result<Plan, Failure> {
        let KeyRestore { upkeep, options, notes, hazards, .. } = self;
        let checks_quota =
            upkeep.target.backend.profile().client.has_quota && !options.skipped.contains(&KeyGuard::Quota);
        if checks_quota {
            check_quota(upkeep.facts, file.keys.iter().map(PlannedKey::to_write)).map_err(|why| {
                Failure::refused(why)
                    .hint("raise --quota-backend-bytes, select fewer keys, or make room with `quorate defrag`")
                    .hint("save a snapshot before you add --compact there: a compaction drops the deleted values from the data directories")
                    .hint("if you know that they fit, add --skip quota")
            })?;
        }
        let write = RestoreKeys {
            run_dir: upkeep.run_dir.clone(),
            sha256: file.compute_sha256()?,
            work: KeyWork::Write,
            rate: options.rate,
            checks_quota,
        };
        let mut steps = StepList::default();
        if !file.keys.is_empty() || !file.counters.is_empty() {
            steps.add("write-keys", Phase::Restore, LOCAL_HOST, write.clone(), |step| {
                step.what = match file.keys.len() {
                    0 => format!("Raise the counters of {}", format_count(file.counters.len(), "znode")),
                    count => format!("Write {}", format_count(count, "key")),
                };
                step.why = "A key is written only if it is still as the plan saw it.".to_owned();
                let undone = PathExists { host: LOCAL_HOST.to_owned(), path: write.undo_record() };
                step.undo = match self.namespaces.is_empty() {
                    true => Undo::by(RestoreKeys { work: KeyWork::Undo, ..write.clone() }, Vec::new(), undone),
                    false => Undo::Impossible("controllers act on restored objects at once, so only `kubectl delete` removes them safely".to_owned()),
                };
            });
        }
        let owned = file.keys.iter().filter(|key| !key.owners.is_empty()).count();
        if owned > 0 {
            let set = RestoreKeys { work: KeyWork::SetOwners, checks_quota: false, ..write.clone() };
            steps.add("set-owners", Phase::Finish, LOCAL_HOST, set, |step| {
                step.what = format!("Wait 5 s, and set the owners of {}", format_count(owned, "object"));
                step.why = "The garbage collector remembers them as deleted until it has seen them again."
                    .to_owned();
                step.undo = Undo::NotNeeded("the writes cannot be undone".to_owned());
            });
        }
        let acls = file.keys.iter().filter(|key| key.needs_acl()).count();
        if acls > 0 {
            steps.add(
                "set-acls",
                Phase::Finish,
                LOCAL_HOST,
                RestoreKeys { work: KeyWork::SetAcls, ..write },
                |step| {
                    step.what = format!("Set the ACL of {}", format_count(acls, "znode"));
                    step.why = "A strict ACL would have kept the run from writing.".to_owned();
                    step.undo = Undo::NotNeeded("it is undone with the writes".to_owned());
                },
            );
        }
        let plan = Plan {
            hosts: BTreeMap::new(),
            statements: state_skipped(options.skipped.iter().map(|guard| guard.name())),
            notes,
            open_hazards: hazards,
            copies: Vec::new(),
            ..upkeep.new_plan(Purpose::Keys, steps, |_| MemberOutcome::Unchanged)
        };
        Ok(plan.with_hash())
    }
}
