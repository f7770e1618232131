//! What a plan is made of: everything that was seen, and everything that would else be a choice, a clock or a lookup.

use super::abandoned_run::AbandonedRun;
use super::backup_origin::BackupOrigin;
use super::etcd::GivenSnapshot;
use super::other_disks::OtherDisks;
use super::packed_backup::PackedBackup;
use crate::advice::{Advice, advice};
use crate::error::ErrorChain;
use crate::facts::{Facts, FileFacts, Member, Observed, Role, ZookeeperFiles};
use crate::host::HostSpec;
use crate::plan::{DataLoss, PLAN_SCHEMA, Plan, Position, Purpose, SeenCopy, Step};
use crate::recover::earlier_runs::EarlierRuns;
use crate::site::Site;
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// Everything from which a recovery is planned.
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
    /// The other names of `--assume-dead`: containers that are shown as stopped and empty. Advice has to repeat them.
    pub named_containers: Vec<String>,
    /// Whether the survivor is to go on as the only voter, even if lost members could start again. Never with a backup.
    pub alone: bool,
    /// New members that join in the place of dead ones. Their sites are known by their names.
    pub replacements: Vec<Replacement>,
    /// The run whose place the plan takes.
    pub abandoned: Option<AbandonedRun>,
    /// Members that have started without their data. They are stopped first, and what they have is not used.
    pub given_up: Vec<String>,
    /// The given-up members whose disks are of another cluster.
    pub other_disks: OtherDisks,
    /// Whether the members in `given_up` serve, or answer as another cluster. Then no answer counts, and the plan is made from the disks.
    pub ends_quorum: bool,
    /// Whether a user with a password, or a client certificate, is given.
    pub has_login: bool,
    /// The user and the password.
    pub account: Option<(String, crate::target::Secret)>,
    /// Whether a client certificate is given.
    pub has_certificate: bool,
    /// The sites of the members whose host is known, by member name.
    pub sites: BTreeMap<String, Site>,
    /// By name: members with a host that have no site, and the keys of the config file that they lack.
    pub missing_keys: BTreeMap<String, Vec<&'static str>>,
    /// By name: how far the data goes of members whose host answers.
    pub copies: BTreeMap<String, SeenCopy>,
    /// The server's program on this machine, with its version: it replays what is on other hosts.
    pub program_here: Observed<(PathBuf, String)>,
    /// A backup that is to be used instead of what is left, where a recovery reseeds.
    pub files_backup: Option<GivenBackup>,
    /// The origin of `files_backup`, or of the etcd snapshot.
    pub backup_origin: Option<BackupOrigin>,
    /// Whether the operator wants the backup although members have newer data, or serve.
    pub replaces_data: bool,
    /// Whether the config file has backups, and the operator does not want them compared with the members.
    pub ignores_backups: bool,
    /// By how much revisions are to be raised.
    pub bump: u64,
    /// Whether the plan must do without what only quorate can do.
    pub for_scripts: bool,
    // The fields of the other systems are empty.
    pub etcd: EtcdSituation,
    pub zookeeper: ZookeeperSituation,
    pub consul: ConsulSituation,
}

#[derive(Debug, Clone, Default)]
pub struct EtcdSituation {
    /// How the operator calls `etcdctl` for this cluster: with credentials, and possibly behind another command.
    pub etcdctl: Vec<String>,
    /// A snapshot that is to be used instead of what is left.
    pub backup: Option<GivenSnapshot>,
    /// Empty members can serve as another cluster, and a liveness probe may restart the survivor beside them.
    pub is_survivor_at_risk: bool,
}

#[derive(Debug, Clone, Default)]
pub struct ZookeeperSituation {
    /// What the files of ZooKeeper servers hold, by member.
    pub server_files: BTreeMap<String, Observed<Box<ZookeeperFiles>>>,
    /// The times of each member's log. They show whether the servers that answer have started without the data of a stopped one.
    pub log_times: BTreeMap<String, crate::copies::LogTimes>,
    /// Whether only a `zoo.cfg` or the backup has shown who the members are. A run asks the servers, so it cannot see that their quorum is lost.
    pub is_listed_by_files: bool,
    /// The service for which the KDC gives a ticket, or why it gives none. `None` if the login is not with Kerberos.
    pub ticket: Option<Result<String, ErrorChain>>,
}

#[derive(Debug, Clone, Default)]
pub struct ConsulSituation {
    /// Whether the survivor is to restart with a new epoch of fencing tokens. `None` leaves it to the plan.
    pub restart_survivor: Option<bool>,
    /// Whether a client could take a lock with an old epoch once there is a leader. `None` if no server can report it.
    pub can_repeat_tokens: Option<bool>,
    /// The highest epoch of fencing tokens that a server reports, or 0.
    pub stored_lock_epoch: u64,
}

/// A backup of ZooKeeper or Consul that was read completely.
#[derive(Debug, Clone)]
pub struct GivenBackup {
    pub path: PathBuf,
    pub files: FileFacts,
    pub packed: Option<PackedBackup>,
}

impl Situation {
    pub(super) fn find_backup_path(&self) -> Option<&std::path::Path> {
        let snapshot = self.etcd.backup.as_ref().map(|given| given.path.as_path());
        snapshot.or(self.files_backup.as_ref().map(|given| given.path.as_path()))
    }

    /// By its name, its id, or the name that its cluster knows it by.
    pub(super) fn is_assumed_dead(&self, member: &Member) -> bool {
        self.assumed_dead.iter().any(|name| is_called(member, name))
    }

    /// A Vault server without data answers too, but cannot vote.
    pub(super) fn answers_with_data(&self, member: &Member) -> bool {
        // Without its database, the directory that was read is not the one of the running server.
        let has_database =
            self.sites.get(&member.name).is_some_and(|site| site.vault.database_bytes.is_some());
        let is_empty = has_database
            && self.copies.get(&member.name).is_some_and(|copy| copy.position == Some(Position::default()));
        member.reachable && member.role != Role::Uninitialized && !(member.role == Role::Sealed && is_empty)
    }

    /// Why a member has no site.
    pub(super) fn explain_no_site(&self, member: &str) -> String {
        match self.missing_keys.get(member).map(Vec::as_slice) {
            Some([key]) => format!("its `{key}` is not declared"),
            Some(keys) => format!("its `{}` are not declared", keys.join("` and `")),
            None => "its host is not declared".to_owned(),
        }
    }

    /// How a member that runs gets a site.
    pub(super) fn advise_to_declare(&self, member: &str) -> Advice {
        let Some(keys) = self.missing_keys.get(member) else {
            return format!(
                "Run quorate on the machine of {member}, or add `host`, `data_dir` and `service` of that member to the config file.").into();
        };
        let example = match keys.contains(&"service") {
            true => " Without a systemd unit: `service = { start = \"…\", stop = \"…\", status = \"…\" }`.",
            false => "",
        };
        advice!(
            "Add `{keys}` of {member} to the config file; `quorate config init` writes one.{example}",
            member,
            example,
            keys = keys.join("` and `")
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
            purpose: Purpose::Recovery,
            run_id: self.run_id.clone(),
            backend: self.facts.common.backend.name().to_owned(),
            cluster: self.cluster.clone(),
            cluster_id: cluster_id.to_owned(),
            new_cluster_id: Some(new_cluster_id.to_owned()),
            made_at: self.now,
            quorate: self.quorate.clone(),
            loss: Some(loss),
            source: None,
            rollback_limit: None,
            expected_s: Some(self.estimate_seconds(&steps)),
            copies: Vec::new(),
            kept: Vec::new(),
            statements: Vec::new(),
            hazards: Vec::new(),
            open_hazards: Vec::new(),
            encrypts_copies: false,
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
        let tool = local.find_map(|site| Some(&site.etcd.tool.known()?.0));
        let program = tool.map(|tool| tool.with_file_name("etcdctl").display().to_string());
        let call: Vec<String> = (self.etcd.etcdctl.iter())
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

/// A new member in the place of a dead one. It has a site, like every other member of the config file.
#[derive(Debug, Clone)]
pub struct Replacement {
    /// Name of the member that does not come back.
    pub old: String,
    pub new: Member,
    /// The value of `--replace`.
    pub given: String,
}

pub(super) fn is_called(member: &Member, name: &String) -> bool {
    member.name == *name || member.id == *name || member.possible_names.contains(name)
}
