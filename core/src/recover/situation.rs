//! What a plan is made of: everything that was seen, and everything that would else be a choice, a clock or a lookup.

use super::backup_origin::BackupOrigin;
use super::etcd::GivenSnapshot;
use crate::facts::{BackendKind, Facts, FileFacts, Member, Observed, ZookeeperFiles};
use crate::host::HostSpec;
use crate::host::cgroup::ProcessOrigin;
use crate::host::launch::manifest::Probe;
use crate::inventory::ConsulSetup;
use crate::offline::EtcdFiles;
use crate::recover::earlier_runs::EarlierRuns;
use crate::recover::plan::{DataLoss, Ownership, PLAN_SCHEMA, Plan, SeenCopy, ServiceSpec, Step};
use crate::service::ServiceManager;
use crate::target::Secret;
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::PathBuf;

/// All of it.
#[derive(Debug, Clone)]
pub struct Situation {
    pub run_id: String,
    /// When the facts were taken.
    pub now: Timestamp,
    pub quorate: String,
    /// What the user calls the cluster.
    pub cluster: String,
    /// Random: the new cluster's id is made of it.
    pub token: String,
    /// Directory of this run, on this machine.
    pub run_dir: PathBuf,
    /// Bytes that may be written there.
    pub run_dir_free: Observed<u64>,
    pub machine: String,
    /// Recoveries that were begun before, as they are found on the members' hosts.
    pub earlier_runs: EarlierRuns,
    pub facts: Facts,
    /// Names of members that the operator confirmed as dead.
    pub assumed_dead: Vec<String>,
    /// Whether the operator confirmed that no job uses fencing tokens until the recovery ends.
    pub assume_no_jobs: bool,
    /// Whether the survivor is to go on as the only voter, even if lost members could start again. Never with a backup.
    pub alone: bool,
    /// Consul: whether the survivor is to restart with a new epoch of fencing tokens. `None` leaves it to the plan.
    pub restart_survivor: Option<bool>,
    /// Consul: whether a client could take a lock with an old epoch once there is a leader. `None` if no server can report it.
    pub can_repeat_tokens: Option<bool>,
    /// Consul: the highest epoch of fencing tokens that a server reports, or 0.
    pub stored_lock_epoch: u64,
    /// New members that join in the place of dead ones. Their sites are known by their names.
    pub replacements: Vec<Replacement>,
    /// Whether a user with a password, or a client certificate, is given.
    pub has_login: bool,
    /// Whether a client certificate is.
    pub has_certificate: bool,
    /// How the operator calls `etcdctl` for this cluster: with credentials, and possibly behind another command.
    pub etcdctl: Vec<String>,
    /// By name: members whose host is known.
    pub sites: BTreeMap<String, Site>,
    /// By name: members with a host that have no site, and the keys of the config file that they lack.
    pub missing_keys: BTreeMap<String, Vec<&'static str>>,
    /// By name: how far the data goes of members whose host answers.
    pub copies: BTreeMap<String, SeenCopy>,
    /// What the files of ZooKeeper servers hold, by member.
    pub server_files: BTreeMap<String, Observed<Box<ZookeeperFiles>>>,
    /// Stopped ZooKeeper servers whose last write is from before the running ones started without data.
    pub other_histories: Vec<String>,
    /// The server's program on this machine, with its version: it replays what is on other hosts.
    pub program_here: Observed<(PathBuf, String)>,
    /// A snapshot that is to be used instead of what is left.
    pub backup: Option<GivenSnapshot>,
    /// The same for ZooKeeper and Consul.
    pub files_backup: Option<GivenBackup>,
    /// Of either.
    pub backup_origin: Option<BackupOrigin>,
    /// By how much revisions are to be raised.
    pub bump: u64,
    /// Whether the plan must do without what only quorate can do.
    pub for_scripts: bool,
}

/// A backup of ZooKeeper or Consul that was read completely.
#[derive(Debug, Clone)]
pub struct GivenBackup {
    pub path: PathBuf,
    pub files: FileFacts,
}

impl Situation {
    /// Why a member has no site.
    pub(super) fn explain_no_site(&self, member: &str) -> String {
        match self.missing_keys.get(member).map(Vec::as_slice) {
            Some([key]) => format!("its `{key}` is not declared"),
            Some(keys) => format!("its `{}` are not declared", keys.join("` and `")),
            None => "its host is not declared".to_owned(),
        }
    }

    /// How a member that runs gets a site.
    pub(super) fn advise_to_declare(&self, member: &str) -> String {
        let Some(keys) = self.missing_keys.get(member) else {
            return format!(
                "Run quorate on the machine of {member}, or add `host`, `data_dir` and `service` of that member to the config file."
            );
        };
        let example = match keys.contains(&"service") {
            true => " Without a systemd unit: `service = { start = \"…\", stop = \"…\", status = \"…\" }`.",
            false => "",
        };
        format!(
            "Add `{}` of {member} to the config file; `quorate config init` writes one.{example}",
            keys.join("` and `")
        )
    }

    /// A plan with its steps; who makes it adds the members and the words.
    pub(super) fn new_plan(
        &self,
        cluster_id: &str,
        new_cluster_id: &str,
        loss: DataLoss,
        steps: Vec<Step>,
    ) -> Plan {
        let hosts = self.sites.values().map(|site| (site.host.clone(), site.spec.clone()));
        Plan {
            schema: PLAN_SCHEMA.to_owned(),
            run_id: self.run_id.clone(),
            backend: self.facts.common.backend.name().to_owned(),
            cluster: self.cluster.clone(),
            cluster_id: cluster_id.to_owned(),
            new_cluster_id: Some(new_cluster_id.to_owned()),
            made_at: self.now,
            quorate: self.quorate.clone(),
            loss,
            source: None,
            rollback_limit: None,
            expected_s: Some(self.estimate_seconds(&steps)),
            kept: Vec::new(),
            statements: Vec::new(),
            members: Vec::new(),
            hosts: hosts.collect(),
            notes: Vec::new(),
            steps: self.complete_commands(steps),
            hash: String::new(),
        }
    }

    /// Commands of etcdctl as they work for the operator: it is beside the tool that restores, which may be in no directory
    /// of the PATH.
    fn complete_commands(&self, mut steps: Vec<Step>) -> Vec<Step> {
        let mut local = self.sites.values().filter(|site| site.spec == HostSpec::Local);
        let tool = local.find_map(|site| Some(&site.tool.known()?.0));
        let program = tool.map(|tool| tool.with_file_name("etcdctl").display().to_string());
        let call: Vec<String> = (self.etcdctl.iter())
            .map(|word| program.as_ref().filter(|_| word == "etcdctl").unwrap_or(word).clone())
            .collect();
        for argv in steps.iter_mut().flat_map(|step| &mut step.commands) {
            if argv.first().is_some_and(|word| word == "etcdctl") {
                argv.splice(..1, call.iter().cloned());
            }
        }
        steps
    }
}

/// A new member in the place of a dead one.
#[derive(Debug, Clone)]
pub struct Replacement {
    /// Name of the member that does not come back.
    pub old: String,
    pub new: Member,
}

/// A member's place.
#[derive(Debug, Clone)]
pub struct Site {
    pub backend: BackendKind,
    /// What steps call its host.
    pub host: String,
    pub spec: HostSpec,
    pub service: ServiceSpec,
    pub consul: ConsulSite,
    /// Whether the server runs; unknown when the host did not tell.
    pub running: Observed<bool>,
    /// What its host did not answer in time. Such a host may be slow, and is not taken for absent.
    pub timed_out: Option<String>,
    /// Seconds since its machine started, while its service may still be about to start its server by itself.
    pub about_to_start_s: Option<u64>,
    /// What holds its database though its service says that it does not run, as a phrase.
    pub locked_by: Option<String>,
    /// Its process and when it began, when it runs.
    pub process: Option<(u32, u64)>,
    /// Why the declared service is another one.
    pub service_mismatch: Option<ServiceMismatch>,
    /// The data directory that its service gives to the server, if that is another one.
    pub other_data_dir: Option<PathBuf>,
    /// The same of its log.
    pub other_wal_dir: Option<PathBuf>,
    /// Something in a declared directory that shows that it has no data of a member, and never had.
    pub foreign_entry: Option<PathBuf>,
    /// Whether a process has the database open.
    pub is_in_use: Observed<bool>,
    pub data_dir: PathBuf,
    /// The part of the data directory that gets another name when new data takes its place: nothing for all of it,
    /// `member` where the directory is a mount point.
    pub part: PathBuf,
    /// The directory of its log, where it is not in that part.
    pub wal_dir: Option<PathBuf>,
    /// Whether that is a mount point.
    pub log_is_mount: bool,
    /// Whether something is there; where `wal_dir` is `None`, in the data directory's own place for it.
    pub wal_is_there: bool,
    /// Why it is not known where its log is; then `wal_dir` is `None`.
    pub wal_unknown: Option<String>,
    /// The member that the files of the server say it is (`myid`, `node-id`); `None` if there is no such file.
    pub identity: Observed<Option<String>>,
    /// The `zoo.cfg` of a ZooKeeper server.
    pub server_config: Observed<ServerConfig>,
    /// What is in the data directory; `None` when nothing is at the path of its part.
    pub disk: Observed<Option<MemberDisk>>,
    /// Whom files of its server have to belong to, by its unit.
    pub server_user: Option<Ownership>,
    /// Mount points in which its server has to make files, and whom they belong to.
    pub mount_owners: Vec<(PathBuf, Ownership)>,
    /// Bytes that may be written beside it.
    pub free: Observed<u64>,
    /// The server's program there, with its version: of its process, else as it is declared or found.
    pub program: Observed<(PathBuf, String)>,
    /// `etcdutl` or `etcdctl` of the server's minor version there, with its version.
    pub tool: Observed<(PathBuf, String)>,
    /// The image of its static pod, if the tool was not found.
    pub image: Option<String>,
    /// ZooKeeper and Consul: that of its static pod, and where the manifest is now.
    pub liveness_probe: Option<(PathBuf, Probe)>,
    /// Those of the two programs that are in the image of its container, which may be deleted when the container is
    /// stopped.
    pub image_programs: Vec<PathBuf>,
}

/// Where a Consul server keeps its gossip keys, below its data directory.
pub const KEYRING_FILE: &str = "serf/local.keyring";

/// What only the place of a Consul server has. Each part is empty if it was not found.
#[derive(Debug, Clone, Default)]
pub struct ConsulSite {
    /// From its process or its unit.
    pub setup: Option<ConsulSetup>,
    /// The primary key first.
    pub keyring: Option<Vec<Secret>>,
    /// Certificates in its CA file for RPC, as DER.
    pub authorities: BTreeSet<Vec<u8>>,
    /// Names in its directory `raft`.
    pub raft_files: Vec<OsString>,
}

impl ConsulSite {
    pub(super) fn has_raft_file(&self, name: &str) -> bool {
        self.raft_files.iter().any(|file| file == name)
    }

    /// A server reads `encrypt` only if it has no keyring. Empty without encryption; `None` if it is not known.
    pub(super) fn gossip_keys(&self) -> Option<&[Secret]> {
        self.keyring.as_deref().or_else(|| Some(self.setup.as_ref()?.gossip_key.as_slice()))
    }
}

/// What is added to the path of a `zoo.cfg` for a reconfiguration that is not committed yet.
pub const NEXT_DYNAMIC_SUFFIX: &str = ".dynamic.next";

/// A `zoo.cfg` with its member list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerConfig {
    /// On the host.
    pub path: PathBuf,
    /// Whether the server would read a new file at that path after a restart. A container may get a new directory each time.
    pub is_replaceable: bool,
    pub text: String,
    /// The text of its dynamic file; `None` if the list is in `text`.
    pub dynamic: Option<String>,
    /// System properties of the command line that starts the server, and of the `java.env` beside the file.
    pub properties: BTreeMap<String, String>,
    /// Of the directory in which it is.
    pub dir_owner: Ownership,
    /// Whether there is a `.dynamic.next` beside it.
    pub has_next: bool,
    pub owner: Ownership,
}

/// Why the declared service is not that of the server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ServiceMismatch {
    /// Something else started the server's process.
    StartedBy {
        pid: u32,
        origin: ProcessOrigin,
        /// What to declare instead, where that is known.
        manager: Option<ServiceManager>,
    },
    /// The server does not run, and the unit starts this program.
    StartsOther(PathBuf),
    /// This unit starts a server with the member's data.
    OtherUnit(String),
}

/// A data directory.
#[derive(Debug, Clone)]
pub struct MemberDisk {
    pub db_bytes: u64,
    pub owner: Ownership,
    /// What is in it; of another host, in a copy that was made to be read.
    pub copy: Observed<Box<EtcdFiles>>,
}
