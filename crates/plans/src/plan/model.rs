//! A model of hosts and of a cluster, on which plans are carried out in tests, with requests and answers that get lost.

pub(crate) mod replication;
pub(crate) mod voter_lists;

use super::executor::{CheckResult, Driver};
pub(crate) use super::journal::MemoryStorage;
use super::part::join_part;
use super::run_files::{RunFiles, data_names, group_by_run};
use super::{AnyCondition, AnyOperation, EtcdCondition, Plan, Resource};
use crate::consent::{Consent, ConsentRequest};
use crate::deadline::Deadline;
use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use crate::facts::BackendKind;
use async_trait::async_trait;
use replication::Replica;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// A plan of run r1 that puts new data in the place of three members.
pub(crate) fn sample_plan() -> Plan {
    let mut steps = super::StepList::default();
    for name in ["n1", "n2", "n3"] {
        let host = || super::LOCAL_HOST.to_owned();
        let to = PathBuf::from(format!("/data/{name}"));
        let rename = super::Rename {
            host: host(),
            from: super::run_files::run_path(&to, "r1", "new"),
            to: to.clone(),
        };
        steps.add(name, super::Phase::Swap, &host(), rename, |step| {
            step.effect = vec![super::PathExists { host: host(), path: to }.into()]
        });
    }
    let plan = serde_json::json!({
        "schema": super::PLAN_SCHEMA, "run_id": "r1", "backend": "etcd", "cluster": "prod", "cluster_id": OLD_CLUSTER,
        "made_at": "2026-01-01T00:00:00Z", "quorate": "0", "loss": { "kind": "lossless", "why": "nothing was written" },
        "kept": [], "statements": [], "members": [], "hosts": {}, "notes": [], "steps": steps.0, "hash": "",
    });
    serde_json::from_value::<Plan>(plan).expect("a plan").with_hash()
}

/// The lost cluster of every test.
pub(crate) const OLD_CLUSTER: &str = "aaaa";

/// The cluster that another operator makes.
pub(crate) const OTHER_CLUSTER: &str = "bbbb";

/// Consent, as a test gives it.
pub(crate) fn test_consent() -> Consent {
    let question = ConsentRequest { what: "", word: "w", yes: true };
    Consent::obtain(question, |_| Ok(None)).expect("agreed")
}

/// What happens to the n-th action.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fault {
    /// The request never arrives.
    RequestLost(usize),
    /// It is done, but the answer is lost.
    AnswerLost(usize),
    /// Its effect shows, but the disk fails at the fsync.
    SyncFailed(usize),
}

/// The state of the model's hosts and clusters.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModelState {
    /// Which part of each data directory `paths` has.
    pub(crate) part: PathBuf,
    /// What is at a path: the cluster that the directory belongs to, or empty for anything else.
    pub(crate) paths: BTreeMap<PathBuf, String>,
    pub(crate) running: BTreeSet<PathBuf>,
    /// Paths whose service is kept from starting.
    pub(crate) held: BTreeSet<PathBuf>,
    /// Peer URLs of the new cluster's members, and whether they vote.
    pub(crate) listed: BTreeMap<String, bool>,
    /// Whether the run's own key exists.
    pub(crate) key: bool,
    /// Writes of clients to the new cluster.
    pub(crate) client_writes: u64,
    pub(crate) backend: BackendKind,
    /// The number of voters in the old cluster.
    pub(crate) voters: usize,
    pub(crate) free_bytes: u64,
    /// The logs at some of `paths`. Empty in tests that do not follow writes.
    pub(crate) replicas: BTreeMap<PathBuf, Replica>,
    /// The servers in `running` that do not answer.
    pub(crate) stalled: BTreeSet<PathBuf>,
    pub(crate) leaders: BTreeSet<PathBuf>,
    /// Chooses among the servers that can win the next election.
    pub(crate) next_winner: usize,
    /// The followers of each leader, where every server elects by its own list of voters. `None`: by `voters` and `listed`.
    pub(crate) listed_quorums: Option<Vec<Vec<PathBuf>>>,
}

impl ModelState {
    /// The cluster that a data directory belongs to.
    pub(crate) fn cluster_at(&self, dir: &Path) -> Option<&str> {
        self.paths.get(&join_part(dir, &self.part)).map(String::as_str)
    }

    pub(crate) fn create_path(&mut self, path: &Path, content: &str) -> Result<(), ErrorChain> {
        if self.paths.contains_key(path) {
            bail!("{} exists", path.display());
        }
        self.paths.insert(path.to_owned(), content.to_owned());
        Ok(())
    }

    pub(crate) fn rename_path(&mut self, from: &Path, to: &Path) -> Result<(), ErrorChain> {
        let content = self.paths.get(from).cloned().context("there is nothing to rename")?;
        self.create_path(to, &content)?;
        self.paths.remove(from);
        if self.backend == BackendKind::Vault {
            self.paths.retain(|path, _| !path.starts_with(from));
        }
        if let Some(replica) = self.replicas.remove(from) {
            self.replicas.insert(to.to_owned(), replica);
        }
        Ok(())
    }

    /// What runs left beside a data directory.
    pub(crate) fn find_run_files(&self, dir: &Path) -> BTreeMap<String, RunFiles> {
        let beside = |of: PathBuf| {
            let names = self.paths.keys().filter(|path| path.parent() == of.parent());
            let names = names.filter_map(|path| Some(path.file_name()?.to_string_lossy().into_owned()));
            (names.collect(), of)
        };
        group_by_run(&data_names(dir).into_iter().map(beside).collect::<Vec<_>>(), &[])
    }

    /// How many servers run on data of this cluster.
    fn count_members(&self, cluster: &str) -> usize {
        self.running.iter().filter(|dir| self.cluster_at(dir) == Some(cluster)).count()
    }

    /// What another operator does.
    fn interfere(&mut self, by: OtherOperator) {
        match by {
            OtherOperator::StartsDeadMember => {
                if self.cluster_at(Path::new("/data/n2")).is_some() {
                    self.running.insert("/data/n2".into());
                }
            }
            OtherOperator::RecoversByHand => {
                for name in ["n1", "n2", "n3"] {
                    let dir = PathBuf::from(format!("/data/{name}"));
                    let data = join_part(&dir, &self.part);
                    if let Some(old) = self.paths.insert(data, OTHER_CLUSTER.to_owned()) {
                        self.paths.insert(format!("/data/{name}.by-hand").into(), old);
                    }
                    self.held.remove(&dir);
                    self.running.insert(dir);
                }
            }
        }
    }

    /// Why an action hurts a cluster that serves: one of another operator, or the old one with a quorum.
    fn find_harm(&self, action: &AnyOperation) -> Option<String> {
        let uses = |dir: &&PathBuf| match action {
            AnyOperation::StopService(stop) => stop.service.trace.path == **dir,
            AnyOperation::Rename(rename) => rename.from == join_part(dir, &self.part),
            AnyOperation::MoveLog(moved) => {
                dir.file_name().is_some_and(|name| moved.from == Path::new("/log").join(name))
            }
            _ => false,
        };
        let dir = self.running.iter().find(uses)?;
        let cluster = self.cluster_at(dir)?;
        let serves =
            cluster == OTHER_CLUSTER || cluster == OLD_CLUSTER && self.count_members(OLD_CLUSTER) >= 2;
        let renamed = matches!(action, AnyOperation::Rename(_) | AnyOperation::MoveLog(_));
        (serves || renamed).then(|| format!("{action:?} while {} runs on cluster {cluster}", dir.display()))
    }

    /// The cluster that a member serves, by any of its URLs.
    pub(crate) fn served_cluster(&self, url: &str) -> Option<String> {
        self.running_cluster(url).filter(|_| !self.stalled.contains(&find_data_dir(url))).map(str::to_owned)
    }

    /// The cluster that a member runs in, even if the member does not answer.
    pub(crate) fn running_cluster(&self, url: &str) -> Option<&str> {
        let dir = find_data_dir(url);
        self.cluster_at(&dir).filter(|_| self.running.contains(&dir))
    }

    /// Where the log is of the member with this URL.
    pub(crate) fn find_data_path(&self, url: &str) -> PathBuf {
        join_part(&find_data_dir(url), &self.part)
    }

    pub(crate) fn simulate(&mut self, action: &AnyOperation) -> Result<(), ErrorChain> {
        let resources = action.operation().resources();
        let asked = resources.iter().filter_map(|resource| match resource {
            Resource::Member(url) => Some(self.stalled.contains(&find_data_dir(url))),
            _ => None,
        });
        if asked.reduce(|one, other| one && other) == Some(true) {
            bail!("no answer");
        }
        let done = match self.listed_quorums {
            Some(_) => self.simulate_with_lists(action),
            None => action.operation().simulate(self),
        };
        self.settle();
        done
    }

    pub(crate) fn serves(&self, url: &str, cluster: &str) -> bool {
        self.served_cluster(url).as_deref() == Some(cluster)
    }
}

pub(crate) fn find_data_dir(url: &str) -> PathBuf {
    Path::new("/data").join(url.trim_start_matches("http://").split(':').next().unwrap_or_default())
}

/// What another operator does in the middle of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum OtherOperator {
    /// Starts n2 on the data that is in its place.
    StartsDeadMember,
    /// Makes a new cluster of all three members, and clients write to it.
    RecoversByHand,
}

/// Hands that act on a model.
pub(crate) struct ModelDriver {
    pub(crate) state: RefCell<ModelState>,
    pub(crate) fault: Option<Fault>,
    /// The number of the look from which on its condition cannot be seen.
    pub(crate) blind_from: Option<usize>,
    /// The number of the one look at which members that serve do not answer in time.
    pub(crate) late_at: Option<usize>,
    /// After how many actions another operator does something, before the next look.
    pub(crate) other: Cell<Option<(usize, OtherOperator)>>,
    /// Actions that hurt a cluster that served.
    pub(crate) harm: RefCell<Vec<String>>,
    unseen: RefCell<Option<AnyCondition>>,
    acted: Cell<usize>,
    acted_unseen: Cell<usize>,
    looked: Cell<usize>,
}

impl ModelDriver {
    pub(crate) fn new(state: ModelState, fault: Option<Fault>) -> ModelDriver {
        ModelDriver {
            state: RefCell::new(state),
            fault,
            blind_from: None,
            late_at: None,
            other: Cell::new(None),
            harm: RefCell::default(),
            unseen: RefCell::new(None),
            acted: Cell::new(0),
            acted_unseen: Cell::new(0),
            looked: Cell::new(0),
        }
    }

    /// Actions since a condition could not be seen; `None` when all could.
    pub(crate) fn actions_since_blind(&self) -> Option<usize> {
        self.unseen.borrow().as_ref().map(|_| self.acted.get() - self.acted_unseen.get())
    }

    pub(crate) fn look_count(&self) -> usize {
        self.looked.get()
    }

    /// Actions carried out or lost so far.
    pub(crate) fn action_count(&self) -> usize {
        self.acted.get()
    }
}

#[async_trait(?Send)]
impl Driver for ModelDriver {
    async fn check(&self, condition: &AnyCondition) -> CheckResult {
        if let Some((after, other)) = self.other.get()
            && self.acted.get() >= after
        {
            self.other.set(None);
            self.state.borrow_mut().interfere(other);
        }
        let number = self.looked.get();
        self.looked.set(number + 1);
        if self.blind_from == Some(number) {
            *self.unseen.borrow_mut() = Some(condition.clone());
            self.acted_unseen.set(self.acted.get());
        }
        let is_about_serving =
            matches!(condition, AnyCondition::Etcd(EtcdCondition::Serves(_)) | AnyCondition::QuorumServes(_));
        match &*self.unseen.borrow() {
            _ if is_about_serving && self.late_at == Some(number) => CheckResult::No("it is late".into()),
            Some(unseen) if unseen == condition => CheckResult::Unknown("no answer".into()),
            _ if condition.condition().holds_in(&self.state.borrow()) => CheckResult::Yes,
            _ => CheckResult::No("it is not".into()),
        }
    }

    async fn apply(&self, action: &AnyOperation, _: &Consent) -> Result<(), ErrorChain> {
        let number = self.acted.get();
        self.acted.set(number + 1);
        self.harm.borrow_mut().extend(self.state.borrow().find_harm(action));
        match self.fault {
            Some(Fault::RequestLost(at)) if at == number => Err(format_err!("lost")),
            Some(Fault::AnswerLost(at)) if at == number => {
                let _ = self.state.borrow_mut().simulate(action);
                Err(format_err!("lost"))
            }
            Some(Fault::SyncFailed(at)) if at == number => {
                let _ = self.state.borrow_mut().simulate(action);
                Err(crate::host::HostError::DiskFailed(crate::host::HostOperation::on_path(
                    "n1",
                    "sync",
                    Path::new("/data"),
                ))
                .into())
            }
            _ => self.state.borrow_mut().simulate(action),
        }
    }

    async fn is_idle(&self, _: &AnyOperation) -> CheckResult {
        CheckResult::Yes
    }

    /// Waiting changes nothing in a model, except after a late answer.
    async fn wait_for_retry(&self, _: Deadline) -> bool {
        self.late_at.is_some_and(|number| self.looked.get() == number + 1)
    }
}
