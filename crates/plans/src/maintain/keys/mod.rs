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
use crate::plan::keys::{KeyFile, PlannedKey, QuotaNeed, ReplacedKey};
use crate::plan::own_keys::is_own_key;
use crate::plan::{
    KeyWork, LOCAL_HOST, MemberOutcome, PathExists, Phase, Plan, Purpose, RestoreKeys, StepList, Undo,
};
use crate::repository::{BackupKeys, SelectedMoment};
use crate::snapshot::KeyPair;
use crate::spool::{SpoolError, SpooledList, SpooledMap};
use crate::value::format_count;
use counters::{CounterSurvey, PlannedCounters};
use origin::OriginDoubt;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// So many keys, spread over the selection, are compared to tell whose backup it is.
const MAX_COMPARED_KEYS: usize = 50_000;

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
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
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
#[derive(Serialize, Deserialize)]
struct ChosenKey {
    #[serde(with = "crate::format::base64::as_text")]
    key: Vec<u8>,
    action: KeyAction,
    /// The reason, as a clause.
    reason: Option<String>,
    saved: KeyState,
    live: LiveKey,
}

impl ChosenKey {
    fn is_written(&self) -> bool {
        self.action.is_write()
    }

    fn drop_values(&mut self) {
        self.saved.content.value = Vec::new();
        if let LiveKey::Present(live) = &mut self.live {
            live.content.value = Vec::new();
        }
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
    selected: SpooledMap<ChosenKey>,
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
    /// The keys that are written are in the order of the file.
    pub keys: SpooledList<KeyDecision>,
}

/// What the plan does with one key.
#[derive(Debug, Serialize, Deserialize)]
pub struct KeyDecision {
    #[serde(with = "crate::format::base64::as_text")]
    pub key: Vec<u8>,
    pub action: KeyAction,
    /// The reason, as a clause.
    pub reason: Option<String>,
}

/// What the steps of a plan depend on.
#[derive(Default)]
struct KeyTally {
    quota: QuotaNeed,
    with_owners: usize,
    with_acls: usize,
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
        mut saved: BackupKeys,
        machine: &str,
    ) -> Result<(), Failure> {
        self.cluster.require_system_of(&saved.table)?;
        let selectors = &selected.selectors;
        let keys = std::mem::take(&mut saved.table.keys);
        let (table, stride) = (&saved.table, keys.len() / MAX_COMPARED_KEYS + 1);
        let (mut pairs, mut turns) = (Vec::new(), (0..stride).cycle());
        // The rules of Kubernetes also read the objects that are not written.
        let needs_values = selectors.iter().any(|selector| matches!(selector, Selector::Namespace(_)));
        let choose = |key: Box<[u8]>, saved: KeyState, live: LiveKey| {
            let (action, reason) = match is_internal(table.backend, &key) {
                true => (KeyAction::LeftOut, Some("written by the servers or by quorate")),
                false => choose_action(&saved, &live, self.options.overwrite),
            };
            if action != KeyAction::LeftOut && turns.next() == Some(0) {
                pairs.extend(KeyPair::from_states(&key, &saved, &live));
            }
            let mut chosen =
                ChosenKey { key: key.to_vec(), action, reason: reason.map(str::to_owned), saved, live };
            if !chosen.is_written() && !needs_values {
                chosen.drop_values();
            }
            if selectors.iter().any(|selector| table.matches(selector, &key)) {
                self.selected.insert(key, &chosen)?;
            } else if action == KeyAction::Create {
                self.parents.insert(key.into(), ChosenKey { reason: Some("parent".to_owned()), ..chosen });
            }
            Ok(())
        };
        self.cluster.visit_pairs(keys.into_items(), choose).await?;
        match origin::check_origin(&saved, &pairs, self.cluster, machine, self.options)? {
            OriginDoubt::Note(note) if !self.notes.contains(&note) => self.notes.push(note),
            OriginDoubt::Hazard(hazard) if !self.hazards.contains(&hazard) => self.hazards.push(hazard),
            OriginDoubt::None | OriginDoubt::Note(_) | OriginDoubt::Hazard(_) => {}
        }
        let diverged = origin::find_diverged_backup(&saved.backup);
        self.hazards.extend(diverged.filter(|hazard| !self.hazards.contains(hazard)));
        if !selected.ends_at_deletion {
            self.unseen_since = self.unseen_since.into_iter().chain([saved.table.last.position]).min();
        }
        let names = selectors
            .iter()
            .filter_map(|selector| if let Selector::Namespace(name) = selector { Some(name) } else { None });
        self.namespaces.extend(names.cloned());
        Ok(())
    }

    /// `is_guessed`: whether the moment is before a deletion that the user has not asked for.
    pub async fn plan(mut self, is_guessed: bool) -> Result<PlannedRestore, Failure> {
        let parents = self.add_parents()?;
        let mut survey = CounterSurvey::default();
        let mut writes_objects = false;
        for item in self.selected.iter() {
            let chosen = item?.1;
            self.check_key(&chosen)?;
            let prefix = self.upkeep.target.kubernetes_prefix.as_deref();
            writes_objects |= chosen.is_written() && find_resource(&chosen.key, prefix).is_some();
            if self.upkeep.target.backend.profile().client.has_key_tree {
                survey.add(chosen);
            }
        }
        let selected =
            std::mem::take(&mut self.selected).into_items().map(|item| item.map(|(_, chosen)| chosen));
        let keys: Box<dyn Iterator<Item = Result<ChosenKey, SpoolError>>> = match self.namespaces.is_empty() {
            true => Box::new(selected),
            false => Box::new(
                self.apply_kubernetes_rules(selected.collect::<Result<_, _>>()?, is_guessed)
                    .await?
                    .into_iter()
                    .map(Ok),
            ),
        };
        if writes_objects
            && self.namespaces.is_empty()
            && self.upkeep.target.backend.profile().client.can_store_kubernetes
        {
            self.hazards.push(Hazard::new(
                HazardName::UncheckedObjects,
                "Kubernetes may delete the objects again, give them empty volumes, or fail to list their resources",
                "these keys are objects of Kubernetes, and their owners, volumes, addresses and encryption keys are not checked",
                "Select them with --kubernetes-namespace, which checks all that.",
            ));
        }
        let unseen = self.unseen_since.map(|since| since..self.cluster.find_position());
        let PlannedCounters { counters, note, hazard } = counters::plan_counters(&survey, unseen);
        self.notes.extend(note);
        self.hazards.extend(hazard);

        let mut file = KeyFile { position: self.cluster.find_position(), counters, ..KeyFile::default() };
        let (mut decisions, mut tally) = (SpooledList::default(), KeyTally::default());
        let mut order = kubernetes::WriteOrder::default();
        for chosen in keys {
            let ChosenKey { key, action, reason, saved, live } = chosen?;
            let decision = KeyDecision { key, action, reason };
            decisions.push(&decision)?;
            if !action.is_write() {
                continue;
            }
            let old = match live {
                LiveKey::Present(live) => {
                    Some(ReplacedKey { modified: live.modified, content: live.content })
                }
                LiveKey::Absent | LiveKey::Hidden => None,
            };
            let (key, new) = (decision.key, saved.content);
            let grants_access = old.is_none()
                && new.restricts_children()
                && (parents.contains(&key) || file.counters.contains_key(&decode_text(&key)));
            let mut planned =
                PlannedKey { key, new, old, grants_access, joins_previous: false, owners: Vec::new() };
            if !self.namespaces.is_empty() {
                order.prepare_write(&mut planned);
            }
            if grants_access && self.upkeep.target.auth.is_none() && file.password.is_none() {
                file.password = Some(random_hex::<16>()?);
            }
            tally.quota.add(planned.to_write());
            tally.with_owners += usize::from(!planned.owners.is_empty());
            tally.with_acls += usize::from(planned.needs_acl());
            file.keys.push(planned)?;
        }
        Ok(PlannedRestore { plan: self.make_plan(&file, &tally)?, file, keys: decisions })
    }

    /// The objects refer to each other, so those of the namespaces are all in memory.
    async fn apply_kubernetes_rules(
        &mut self,
        mut keys: Vec<ChosenKey>,
        is_guessed: bool,
    ) -> Result<Vec<ChosenKey>, Failure> {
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
        Ok(keys)
    }

    /// Returns all znodes below which one is created.
    fn add_parents(&mut self) -> Result<BTreeSet<Vec<u8>>, SpoolError> {
        let is_tree = self.upkeep.target.backend.profile().client.has_key_tree;
        let mut above = BTreeSet::new();
        for item in self.selected.iter().take_while(|_| is_tree) {
            let (key, chosen) = item?;
            let parent = find_parent(key).filter(|_| chosen.action == KeyAction::Create);
            above.extend(std::iter::successors(parent, |path| find_parent(path)).map(<[u8]>::to_vec));
        }
        for (key, parent) in above.iter().filter_map(|key| self.parents.remove_entry(key)) {
            if !self.selected.contains_key(&key) {
                self.selected.insert(key, &parent)?;
            }
        }
        Ok(above)
    }

    fn check_key(&self, chosen: &ChosenKey) -> Result<(), Failure> {
        let name = || name_key(&chosen.key);
        if self.options.overwrite && chosen.action == KeyAction::Exists && chosen.live == LiveKey::Hidden {
            return Err(Failure::refused(format!(
                "this login may not read {}, so its value cannot be kept",
                name()
            ))
            .hint("log in as a user that its ACL names, or leave out --overwrite"));
        }
        let is_tree = self.upkeep.target.backend.profile().client.has_key_tree;
        if is_tree && chosen.is_written() && chosen.saved.content.acl.is_empty() {
            return Err(Failure::refused(format!("the backup lacks the ACL of {}", name()))
                .hint("use a backup that has the transaction log beside its snapshot"));
        }
        Ok(())
    }

    fn make_plan(self, file: &KeyFile, tally: &KeyTally) -> Result<Plan, Failure> {
        let KeyRestore { upkeep, options, notes, hazards, .. } = self;
        let checks_quota =
            upkeep.target.backend.profile().client.has_quota && !options.skipped.contains(&KeyGuard::Quota);
        if checks_quota {
            tally.quota.check(upkeep.facts).map_err(|why| {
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
        let owned = tally.with_owners;
        if owned > 0 {
            let set = RestoreKeys { work: KeyWork::SetOwners, checks_quota: false, ..write.clone() };
            steps.add("set-owners", Phase::Finish, LOCAL_HOST, set, |step| {
                step.what = format!("Wait 5 s, and set the owners of {}", format_count(owned, "object"));
                step.why = "The garbage collector remembers them as deleted until it has seen them again."
                    .to_owned();
                step.undo = Undo::NotNeeded("the writes cannot be undone".to_owned());
            });
        }
        let acls = tally.with_acls;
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
