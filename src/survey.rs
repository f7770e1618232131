//! Adds to what the servers said what only machines know: data directories, backups, drills, the environment of servers, and logs.

mod backup_keys;
mod backup_seal;
mod remote_backups;

pub use backup_keys::add_missing_backup_key;
pub use backup_seal::compare_root_keys;
pub use remote_backups::add_remote_backup;

use crate::backend::{ObserveOptions, open_backend};
use crate::baseline::parse_baseline;
use crate::causes::ProbeRoute;
use crate::causes::{self, BuiltInError, Effect};
use crate::config::Config;
use crate::discovery::data_dir::observe_data_dirs;
use crate::discovery::environment::LocalEnvironments;
use crate::drill::evidence::{EvidenceStore, StoredDrills};
use crate::drill::facts::describe_drills;
use crate::error::{ErrorChain, ErrorContext, format_err};
use crate::facts::{BackendKind, Baseline, Facts, MemberMachine, Observed, OpenRun, ServerActivity};
use crate::offline::ClusterOrigin;
use crate::plan::journal;
use crate::plan::list_held_members;
use crate::plan::runs::RunDirs;
use crate::quorum::{mark_stopped_member, mark_vouched_members};
use crate::recover::readiness::find_enclosing_member;
use crate::repository::{Access, BackupInventory, ReadEffort, Recipients, observe_backups};
use crate::service::LogSource;
use crate::site::machine::{
    Doubt, MachineLook, add_members_here, find_runs_of_new_members, inspect_disk, list_silent_machines,
    look_at_machines, look_at_member,
};
use crate::snapshot::ServingCluster;
use crate::snapshot::save::rank_candidates;
use crate::target::Target;
use crate::transport::Deadline;
use crate::trust;
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The time limit for checking the files of one member. Larger ones are left to `inspect`.
const DAMAGE_TIMEOUT: Duration = Duration::from_millis(500);

/// A peer of etcd that is refused tries again after 100 ms.
const CALLER_WAIT: Duration = Duration::from_millis(500);

/// The time limit for one request to a bucket.
pub(crate) const BUCKET_TIMEOUT: Duration = Duration::from_secs(5);

/// Reads the files of one cluster: it can wait for a disk or a bucket.
#[derive(Clone)]
pub struct FileSurvey {
    /// `None` if backups do not matter.
    access: Option<Access>,
    machine: String,
    pub effort: ReadEffort,
}

impl FileSurvey {
    pub fn add_files(&self, target: &Target, facts: &mut Facts, now: Timestamp) {
        observe_data_dirs(target, facts);
        if let Some(access) = self.access.as_ref().filter(|_| target.snapshots.is_some()) {
            let members = rank_candidates(facts).unwrap_or_default();
            let position =
                members.iter().map(|member| member.revision.cast_signed()).filter(|at| *at > 0).max();
            let cluster = &ClusterOrigin::from_facts(facts, &self.machine);
            let (serving, effort) = (ServingCluster::new(target, facts), self.effort);
            facts.common.backups =
                observe_backups(BackupInventory { target, cluster, position, serving, effort, access, now });
            if let (Some(Observed::Known(backups)), Some(dir)) =
                (&mut facts.common.backups, &target.snapshots)
            {
                backups.lost_with = find_enclosing_member(dir, target).map(|(name, _)| name.clone());
            }
            backup_seal::compare_seal_settings(facts);
        }
    }
}

/// What all clusters share is read once.
pub struct Survey {
    pub files: FileSurvey,
    environments: LocalEnvironments,
    evidence_dir: Option<PathBuf>,
    /// Read when it is first needed.
    evidence: Option<Result<StoredDrills, ErrorChain>>,
    now: Timestamp,
}

impl Survey {
    /// Call it before the servers are asked: processes are listed meanwhile.
    pub fn start(
        backends: impl IntoIterator<Item = BackendKind>,
        machine: String,
        evidence_dir: Option<PathBuf>,
        access: Option<Access>,
        now: Timestamp,
    ) -> std::io::Result<Survey> {
        let access = access.map(|access| Access { time_limit: Some(BUCKET_TIMEOUT), ..access });
        Ok(Survey {
            files: FileSurvey { access, machine, effort: ReadEffort::Quick },
            environments: LocalEnvironments::start_listing(backends)?,
            evidence_dir,
            evidence: None,
            now,
        })
    }

    pub fn complete(&mut self, target: &Target, facts: &mut Facts) {
        self.files.add_files(target, facts, self.now);
        self.add_shared(facts);
    }

    pub fn add_shared(&mut self, facts: &mut Facts) {
        if let Some(dir) = &self.evidence_dir {
            let read = || EvidenceStore::new(dir.clone()).read_drills(false).map_err(ErrorChain::from);
            facts.common.drills = match self.evidence.get_or_insert_with(read) {
                Ok(shelved) => describe_drills(shelved, dir, facts),
                Err(why) => Some(Observed::unknown(why.to_string())),
            };
        }
        self.environments.observe(facts);
    }
}

/// A file that another user can change proves nothing. The error names the file.
pub fn read_baseline(
    path: &Path,
    backend: BackendKind,
    sudo_uid: Option<u32>,
) -> Result<Baseline, ErrorChain> {
    let text = trust::read_config(path, sudo_uid).map_err(ErrorChain::from);
    let baseline =
        text.and_then(|text| parse_baseline(&text)).and_then(|baseline| match baseline.backend == backend {
            true => Ok(baseline),
            false => Err(format_err!("it is of {}, not of {}", baseline.backend.name(), backend.name())),
        });
    baseline.with_context(|| path.display().to_string())
}

/// Reads the baseline that the config file names for this cluster.
pub fn observe_baseline(config: &Config, cluster: &str, sudo_uid: Option<u32>) -> Option<Observed<Baseline>> {
    let cluster = config.clusters.get(cluster)?;
    Some(Observed::from_result(read_baseline(cluster.baseline.as_deref()?, cluster.backend, sudo_uid)))
}

/// The public keys to which the config file has the backups of this cluster encrypted.
pub fn add_configured_keys(config: &Config, facts: &mut Facts) {
    let given = config
        .clusters
        .get(&facts.cluster)
        .map(|cluster| &cluster.encrypt_to)
        .filter(|given| !given.is_empty());
    if let (Some(given), Some(Observed::Known(backups))) = (given, &mut facts.common.backups) {
        let keys = Recipients::parse(given).map(|keys| keys.names().to_vec()).map_err(ErrorChain::from);
        backups.configured_keys = Some(Observed::from_result(keys));
    }
}

/// Adds the unfinished runs in the journals of this machine. A cluster that is whole does not wait for them to be read.
pub fn add_own_runs(target: &Target, facts: &mut Facts, state_dir: Option<PathBuf>) {
    let common = &mut facts.common;
    let is_whole = common.machines.is_empty()
        && common.members.iter().all(|member| member.reachable)
        && common.endpoints.iter().all(|endpoint| endpoint.reach.trouble().is_none())
        && common.list_open_runs().is_empty();
    let Some(run_dirs) = RunDirs::in_state_dir(state_dir).ok().filter(|_| !is_whole) else { return };
    // A run of an earlier release can leave old data without the marker of its end.
    for machine in common.machines.values_mut() {
        if let Observed::Known(machine) = machine {
            machine.run.take_if(|run| run.only_at.is_some() && run_dirs.is_run_over(&run.id));
        }
    }
    let unfinished = run_dirs.find_unfinished().unwrap_or_default().intact.into_iter();
    let own = unfinished.filter(|(_, plan)| plan.is_of(target)).filter_map(|(run, plan)| {
        let lines = journal::read_journal(&run_dirs.run_dir(&run).join(journal::JOURNAL_FILE)).ok()?;
        let stopped = list_held_members(&plan, &lines);
        (plan.purpose.is_recovery() || !stopped.is_empty()).then(|| OpenRun {
            is_rolling_back: journal::is_rolled_back(&lines),
            is_running: Some(run_dirs.find_busy_process(&run, &plan, &target.name).is_some()),
            stopped,
            ..plan.purpose.describe_open_run(&run)
        })
    });
    common.runs.splice(..0, own);
}

/// In a fleet, only the machines in the config file count.
pub fn has_known_machines(target: &Target) -> bool {
    target.containers.is_some() || target.members.values().any(|member| member.host.is_some())
}

/// Adds the machines of the members that do not serve, and those whose log confirms a doubt.
pub async fn add_machines(target: &Target, facts: &mut Facts, options: &ObserveOptions) {
    let deadline = Deadline::after(options.timeout);
    let was_found = target.found_here;
    let target = &mut target.clone();
    add_members_here(target, &facts.common, deadline).await;
    let looks = look_at_machines(target, facts, deadline).await;
    let mut machines = BTreeMap::new();
    for (name, look) in looks {
        let doubt = look.as_ref().ok().and_then(|look| look.doubt.clone());
        let look = match look {
            Ok(first) if doubt == Some(Doubt::UnknownCallers) => {
                let Some(later) = look_for_new_lines(&name, &first, target, facts, deadline).await else {
                    continue;
                };
                Ok(later)
            }
            look => look,
        };
        let mut machine = Observed::from_result(look.map(|look| read_logs(look, target.backend)));
        if let (Some(doubt), Observed::Known(machine)) = (&doubt, &mut machine) {
            if !is_confirmed(doubt, machine, target.backend) {
                continue;
            }
            machine.is_called_by_other_cluster = *doubt == Doubt::UnknownCallers;
        }
        if let Observed::Known(MemberMachine { activity, log, disk: Observed::Known(disk), .. }) =
            &mut machine
            && activity.known().is_some_and(|activity| *activity != ServerActivity::Running)
            && log.known().is_none_or(|log| {
                causes::find_own_cause(target.backend, log)
                    .is_none_or(|(cause, _)| cause.effect != causes::Effect::Exits)
            })
            && disk.has_data
        {
            let deadline = deadline.limited_to(DAMAGE_TIMEOUT);
            inspect_disk(disk, &target.members[&name], facts.taken_at, deadline).await;
        }
        machines.insert(name, machine);
    }
    let has_stopped =
        machines.values().filter_map(Observed::known).any(|machine| is_down(machine, target.backend));
    if !was_found && target.found_here && has_stopped {
        ask_known_peers(target, facts, &ObserveOptions { timeout: deadline.remaining(), ..options.clone() })
            .await;
    }
    set_machines(facts, machines);
    facts.common.runs = find_runs_of_new_members(target, &facts.common, deadline).await;
}

/// Adds the machine of the member with this name, id or address, if the config file has it.
pub async fn add_machine_of(member: &str, target: &Target, facts: &mut Facts, timeout: Duration) {
    let [member] = crate::checks::find_members(facts, member)[..] else { return };
    let name = member.label();
    if let Some(machine) = look_at_member(target, &name, facts, Deadline::after(timeout)).await {
        facts.common.machines.insert(name, Observed::from_result(machine));
    }
}

/// In place of `add_machines`, when that has not ended. Without an entry, a machine would count as not declared.
pub fn mark_machines_unread(target: &Target, facts: &mut Facts, why: &str) {
    let names = list_silent_machines(target, &facts.common);
    facts.common.machines = names.into_iter().map(|name| (name, Observed::unknown(why))).collect();
}

/// Stores the machines in the facts, and marks the members that they show to be stopped.
pub fn set_machines(facts: &mut Facts, machines: BTreeMap<String, Observed<MemberMachine>>) {
    for (name, machine) in &machines {
        if machine.known().is_some_and(|machine| is_down(machine, facts.common.backend)) {
            mark_stopped_member(&mut facts.common, name);
        }
    }
    facts.common.machines = machines;
}

/// Looks again, and keeps only what the server has logged since `first`.
async fn look_for_new_lines(
    name: &str,
    first: &MachineLook,
    target: &Target,
    facts: &Facts,
    deadline: Deadline,
) -> Option<MachineLook> {
    tokio::time::sleep(CALLER_WAIT.min(deadline.remaining() / 2)).await;
    let looks = look_at_machines(target, facts, deadline).await;
    let mut later = looks.into_iter().find(|(other, _)| other == name)?.1.ok()?;
    for log in &mut later.logs {
        let earlier = first.logs.iter().find(|earlier| earlier.command == log.command);
        log.text = earlier.map(|earlier| keep_new_lines(&earlier.text, &log.text)).unwrap_or_default();
    }
    Some(later)
}

/// Each line has its time, so a repeated message is a new line.
fn keep_new_lines(earlier: &[u8], later: &[u8]) -> Vec<u8> {
    let is_end = |byte: &u8| *byte == b'\n';
    let known: BTreeSet<&[u8]> = earlier.split_inclusive(is_end).collect();
    // A tail can begin in the middle of a line.
    let lines = later.split_inclusive(is_end).skip(1);
    lines.filter(|line| !known.contains(line)).flatten().copied().collect()
}

fn is_confirmed(doubt: &Doubt, machine: &MemberMachine, backend: BackendKind) -> bool {
    let Some((cause, logged)) = machine.log.known().and_then(|log| causes::find_first_cause(backend, log))
    else {
        return false;
    };
    match doubt {
        // A service that is disabled was retired on purpose.
        Doubt::Unlisted => {
            cause.effect == Effect::Exits
                && machine.service.as_ref().is_none_or(|service| service.obstacle.is_none())
        }
        Doubt::Outside => matches!(cause.effect, Effect::Isolated | Effect::Waits),
        Doubt::UnknownCallers => cause.id == "cluster-id-mismatch",
        Doubt::UnresolvedPeers(hosts) => {
            cause.id == "peer-name-unresolved"
                && logged.values.get("host").is_some_and(|host| hosts.contains(host))
        }
    }
}

/// A server in a restart loop has a process at times, so its log counts too.
fn is_down(machine: &MemberMachine, backend: BackendKind) -> bool {
    let cause = machine.log.known().and_then(|log| causes::find_first_cause(backend, log));
    machine.activity.known().is_some_and(|activity| *activity != ServerActivity::Running)
        || cause.is_some_and(|(cause, _)| cause.effect == Effect::Exits)
}

/// The user has named only a stopped server of this machine. Its files name the others.
async fn ask_known_peers(target: &Target, facts: &mut Facts, options: &ObserveOptions) {
    if facts.common.members.is_empty()
        && let Ok(backend) = open_backend(target)
    {
        *facts = backend.observe(options).await;
        mark_vouched_members(facts);
    }
}

/// If there are several logs, the first one with a cause counts, else the first one with errors.
fn read_logs(look: MachineLook, backend: BackendKind) -> MemberMachine {
    let readings = look.logs.into_iter().map(|log| {
        let probes = if log.source == LogSource::Pod { ProbeRoute::PortForward } else { ProbeRoute::Direct };
        Ok((causes::read_probed_log(&log.text, backend, probes)?, log.command))
    });
    let readings = match readings.collect::<Result<Vec<_>, BuiltInError>>() {
        Ok(readings) => readings,
        Err(error) => {
            return MemberMachine { log: Observed::unknown(ErrorChain::from(error)), ..look.machine };
        }
    };
    match readings.into_iter().min_by_key(|(reading, _)| {
        (
            causes::find_own_cause(backend, reading).is_none(),
            reading.causes.is_empty(),
            reading.errors.is_empty(),
        )
    }) {
        Some((reading, command)) => {
            MemberMachine { log: Observed::Known(reading), log_command: Some(command), ..look.machine }
        }
        None => look.machine,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::etcd_cluster;
    use crate::checks::{Selection, evaluate_checks};
    use crate::facts::{ServiceRuns, StartObstacle};
    use crate::finding::Status;
    use crate::host::HostSpec;
    use crate::policy::Policy;
    use crate::target::DeclaredMember;

    fn with_log(line: &str) -> MemberMachine {
        let log = Observed::Known(causes::read_log(line.as_bytes(), BackendKind::Etcd).expect("a log"));
        MemberMachine { log, ..MemberMachine::default() }
    }

    #[test]
    fn a_doubt_is_confirmed_only_by_its_own_cause() {
        let unresolved = |host: &str| Doubt::UnresolvedPeers(vec![host.to_owned()]);
        let doubts = [Doubt::Unlisted, Doubt::UnknownCallers, unresolved("n2"), unresolved("n3")];
        let confirm =
            |machine| doubts.each_ref().map(|doubt| is_confirmed(doubt, &machine, BackendKind::Etcd));
        let removed = with_log("the member has been permanently removed from the cluster");
        assert_eq!(confirm(removed.clone()), [true, false, false, false]);
        assert_eq!(confirm(with_log("request cluster ID mismatch")), [false, true, false, false]);
        let lookup = "prober detected unhealthy status: error=dial tcp: lookup n2: no such host";
        assert_eq!(confirm(with_log(lookup)), [false, false, true, false]);
        assert_eq!(confirm(with_log("ready to serve client requests")), [false; 4]);
        let obstacle = Some(StartObstacle::Other { what: "is masked".into(), cure: None });
        let service = Some(ServiceRuns { obstacle, ..ServiceRuns::default() });
        assert_eq!(confirm(MemberMachine { service, ..removed }), [false; 4]);
    }

    #[test]
    fn a_machine_that_was_not_read_is_unknown() {
        let declare = |name: &str| {
            (name.to_owned(), DeclaredMember { host: Some(HostSpec::Local), ..DeclaredMember::default() })
        };
        let target = Target {
            members: ["n1", "n3"].map(declare).into(),
            ..Target::new("sample".into(), BackendKind::Etcd, Vec::new())
        };
        let mut facts = etcd_cluster(3).stop_member("n3").0;
        mark_machines_unread(&target, &mut facts, "it took too long");
        assert_eq!(facts.common.machines.keys().collect::<Vec<_>>(), ["n3"]);
        let findings = evaluate_checks(&facts, &Policy::default(), &[], &Selection::default());
        let finding =
            findings.iter().find(|finding| finding.check.slug == "start-failure").expect("a finding");
        assert_eq!(finding.status, Status::Unknown);
        assert!(finding.summary.contains("it took too long"), "{}", finding.summary);
    }

    #[test]
    fn old_lines_confirm_no_caller() {
        let earlier = b"1 refused\n2 refused\n";
        assert_eq!(keep_new_lines(earlier, earlier), b"");
        assert_eq!(keep_new_lines(earlier, b"fused\n2 refused\n3 refused\n"), b"3 refused\n");
    }
}
