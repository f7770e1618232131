//! A model of hosts and of a cluster, on which plans are carried out in tests, with requests and answers that get lost.

pub(super) mod replication;
pub(super) mod scenario;
mod situation;

pub(super) use situation::sample_situation;

use super::earlier_runs::{RunFiles, data_names, group_by_run};
use super::etcd;
use super::executor::{CheckResult, Driver};
use super::journal::{JournalError, JournalStorage};
use super::part::join_part;
use super::plan::{AnyCondition, AnyOperation, Plan, Resource};
use super::situation::Situation;
use crate::consent::{Consent, ConsentRequest};
use crate::facts::BackendKind;
use crate::transport::Deadline;
use async_trait::async_trait;
use replication::Replica;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;

/// The lost cluster of every test.
pub(super) const OLD_CLUSTER: &str = "aaaa";

/// The cluster that another operator makes.
pub(super) const OTHER_CLUSTER: &str = "bbbb";

/// The plan for the sample situation.
pub(super) fn sample_plan() -> Plan {
    SampleLayout::Whole.plan()
}

/// What of the members' directories can get another name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SampleLayout {
    /// The data directories.
    Whole,
    /// What is in them: they are mount points, and so are the directories of the logs.
    InMounts,
}

impl SampleLayout {
    pub(super) const ALL: [SampleLayout; 2] = [SampleLayout::Whole, SampleLayout::InMounts];

    pub(super) fn situation(self) -> Situation {
        let mut situation = sample_situation();
        if self == SampleLayout::InMounts {
            for (name, site) in &mut situation.sites {
                site.part = "member".into();
                (site.wal_dir, site.log_is_mount, site.wal_is_there) = (Some(log_dir(name)), true, true);
            }
        }
        situation
    }

    pub(super) fn plan(self) -> Plan {
        etcd::plan_recovery(&self.situation()).expect("a plan")
    }

    /// As the situation has it: n1 runs, n2 and n3 are dead and their disks are not whole.
    pub(super) fn stuck_cluster(self) -> ModelState {
        let data = |name: &str| PathBuf::from(format!("/data/{name}"));
        let mut paths: BTreeMap<PathBuf, String> = ["n1", "n2", "n3"]
            .map(|name| (join_part(&data(name), self.part()), OLD_CLUSTER.to_owned()))
            .into();
        if self == SampleLayout::InMounts {
            paths.extend(["n1", "n2", "n3"].map(|name| (log_dir(name), OLD_CLUSTER.to_owned())));
        }
        ModelState {
            part: self.part().to_owned(),
            paths,
            running: [data("n1")].into(),
            held: BTreeSet::new(),
            listed: BTreeMap::new(),
            key: false,
            client_writes: 0,
            backend: BackendKind::Etcd,
            voters: 3,
            free_bytes: 1 << 40,
            replicas: BTreeMap::new(),
            stalled: BTreeSet::new(),
            leaders: BTreeSet::new(),
            next_winner: 0,
        }
    }

    /// Something that is called after the data of a member.
    pub(super) fn beside(self, name: &str, suffix: &str) -> PathBuf {
        let data = join_part(&PathBuf::from(format!("/data/{name}")), self.part());
        PathBuf::from(format!("{}.{suffix}", data.display()))
    }

    fn part(self) -> &'static Path {
        Path::new(if self == SampleLayout::InMounts { "member" } else { "" })
    }
}

fn log_dir(name: &str) -> PathBuf {
    PathBuf::from(format!("/log/{name}"))
}

/// Consent, as a test gives it.
pub(super) fn test_consent() -> Consent {
    let question = ConsentRequest { what: "", word: "w", yes: true };
    Consent::obtain(question, |_| Ok(None)).expect("agreed")
}

/// A journal in memory.
#[derive(Debug, Clone, Default)]
pub(super) struct MemoryStorage(Rc<RefCell<Vec<u8>>>);

impl MemoryStorage {
    pub(super) fn with_bytes(bytes: &[u8]) -> MemoryStorage {
        MemoryStorage(Rc::new(RefCell::new(bytes.to_vec())))
    }

    pub(super) fn bytes(&self) -> Vec<u8> {
        self.0.borrow().clone()
    }
}

impl JournalStorage for MemoryStorage {
    fn read(&mut self) -> Result<Vec<u8>, JournalError> {
        Ok(self.bytes())
    }

    fn append(&mut self, bytes: &[u8]) -> Result<(), JournalError> {
        self.0.borrow_mut().extend_from_slice(bytes);
        Ok(())
    }

    fn truncate(&mut self, length: u64) -> Result<(), JournalError> {
        self.0.borrow_mut().truncate(length as usize);
        Ok(())
    }
}

/// What happens to the n-th action.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Fault {
    /// It never arrives.
    RequestLost(usize),
    /// It is done, but the answer is lost.
    AnswerLost(usize),
}

/// Hosts and clusters.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModelState {
    /// Which part of each data directory `paths` has.
    part: PathBuf,
    /// What is at a path: the cluster that the directory belongs to, or empty for anything else.
    pub(super) paths: BTreeMap<PathBuf, String>,
    pub(super) running: BTreeSet<PathBuf>,
    /// Paths whose service is kept from starting.
    pub(super) held: BTreeSet<PathBuf>,
    /// Peer URLs of the new cluster's members, and whether they vote.
    pub(super) listed: BTreeMap<String, bool>,
    /// Whether the run's own key exists.
    pub(super) key: bool,
    /// Writes of clients to the new cluster.
    pub(super) client_writes: u64,
    pub(super) backend: BackendKind,
    /// Of the old cluster.
    voters: usize,
    pub(super) free_bytes: u64,
    /// The logs at some of `paths`. Empty in tests that do not follow writes.
    pub(super) replicas: BTreeMap<PathBuf, Replica>,
    /// Those of `running` that do not answer.
    pub(super) stalled: BTreeSet<PathBuf>,
    leaders: BTreeSet<PathBuf>,
    /// Chooses among the servers that can win the next election.
    pub(super) next_winner: usize,
}

impl ModelState {
    /// The cluster that a data directory belongs to.
    pub(super) fn cluster_at(&self, dir: &Path) -> Option<&str> {
        self.paths.get(&join_part(dir, &self.part)).map(String::as_str)
    }

    pub(super) fn create_path(&mut self, path: &Path, content: &str) -> Result<(), String> {
        if self.paths.contains_key(path) {
            return Err(format!("{} exists", path.display()));
        }
        self.paths.insert(path.to_owned(), content.to_owned());
        Ok(())
    }

    pub(super) fn rename_path(&mut self, from: &Path, to: &Path) -> Result<(), String> {
        let content = self.paths.get(from).cloned().ok_or("there is nothing to rename")?;
        self.create_path(to, &content)?;
        self.paths.remove(from);
        if let Some(replica) = self.replicas.remove(from) {
            self.replicas.insert(to.to_owned(), replica);
        }
        Ok(())
    }

    /// What runs left beside a data directory.
    pub(super) fn find_run_files(&self, dir: &Path) -> BTreeMap<String, RunFiles> {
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
    pub(super) fn served_cluster(&self, url: &str) -> Option<String> {
        self.running_cluster(url).filter(|_| !self.stalled.contains(&find_data_dir(url))).map(str::to_owned)
    }

    /// The same, also if it does not answer.
    pub(super) fn running_cluster(&self, url: &str) -> Option<&str> {
        let dir = find_data_dir(url);
        self.cluster_at(&dir).filter(|_| self.running.contains(&dir))
    }

    /// Where the log is of the member with this URL.
    pub(super) fn find_data_path(&self, url: &str) -> PathBuf {
        join_part(&find_data_dir(url), &self.part)
    }

    fn simulate(&mut self, action: &AnyOperation) -> Result<(), String> {
        let resources = action.operation().resources();
        let asked = resources.iter().filter_map(|resource| match resource {
            Resource::Member(url) => Some(self.stalled.contains(&find_data_dir(url))),
            _ => None,
        });
        if asked.reduce(|one, other| one && other) == Some(true) {
            return Err("no answer".into());
        }
        let done = action.operation().simulate(self);
        self.settle();
        done
    }

    pub(super) fn serves(&self, url: &str, cluster: &str) -> bool {
        self.served_cluster(url).as_deref() == Some(cluster)
    }
}

fn find_data_dir(url: &str) -> PathBuf {
    Path::new("/data").join(url.trim_start_matches("http://").split(':').next().unwrap_or_default())
}

/// What another operator does in the middle of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum OtherOperator {
    /// Starts n2 on the data that is in its place.
    StartsDeadMember,
    /// Makes a new cluster of all three members, and clients write to it.
    RecoversByHand,
}

/// Hands that act on a model.
pub(super) struct ModelDriver {
    pub(super) state: RefCell<ModelState>,
    pub(super) fault: Option<Fault>,
    /// The number of the look from which on its condition cannot be seen.
    pub(super) blind_from: Option<usize>,
    /// After how many actions another operator does something, before the next look.
    pub(super) other: Cell<Option<(usize, OtherOperator)>>,
    /// Actions that hurt a cluster that served.
    pub(super) harm: RefCell<Vec<String>>,
    unseen: RefCell<Option<AnyCondition>>,
    acted: Cell<usize>,
    acted_unseen: Cell<usize>,
    looked: Cell<usize>,
}

impl ModelDriver {
    pub(super) fn new(state: ModelState, fault: Option<Fault>) -> ModelDriver {
        ModelDriver {
            state: RefCell::new(state),
            fault,
            blind_from: None,
            other: Cell::new(None),
            harm: RefCell::default(),
            unseen: RefCell::new(None),
            acted: Cell::new(0),
            acted_unseen: Cell::new(0),
            looked: Cell::new(0),
        }
    }

    /// Actions since a condition could not be seen; `None` when all could.
    pub(super) fn actions_since_blind(&self) -> Option<usize> {
        self.unseen.borrow().as_ref().map(|_| self.acted.get() - self.acted_unseen.get())
    }

    /// Actions carried out or lost so far.
    pub(super) fn action_count(&self) -> usize {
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
        let truth = match &*self.unseen.borrow() {
            Some(unseen) if unseen == condition => CheckResult::Unknown("no answer".into()),
            _ if condition.condition().holds_in(&self.state.borrow()) => CheckResult::Yes,
            _ => CheckResult::No("it is not".into()),
        };
        truth
    }

    async fn apply(&self, action: &AnyOperation, _: &Consent) -> Result<(), String> {
        let number = self.acted.get();
        self.acted.set(number + 1);
        self.harm.borrow_mut().extend(self.state.borrow().find_harm(action));
        let done = match self.fault {
            Some(Fault::RequestLost(at)) if at == number => Err("lost".to_owned()),
            Some(Fault::AnswerLost(at)) if at == number => {
                let _ = self.state.borrow_mut().simulate(action);
                Err("lost".to_owned())
            }
            _ => self.state.borrow_mut().simulate(action),
        };
        done
    }

    async fn is_idle(&self, _: &AnyOperation) -> CheckResult {
        CheckResult::Yes
    }

    async fn wait_for_retry(&self, _: Deadline) -> bool {
        false
    }
}
