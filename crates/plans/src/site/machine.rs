//! Looks at the machines of members that do not serve. It only reads, with few commands, and all machines at once.

mod boot;
mod containers;
mod disk;
mod doubt;
mod here;
mod runs;
mod tls_files;

pub use boot::read_boot_starts;
pub use disk::inspect_disk;
pub use doubt::Doubt;
pub use here::{add_all_members_here, add_members_here};
pub use runs::find_runs_of_new_members;
pub use tls_files::read_tls_files;

use super::observe::{Depth, HostObservation, MemberFiles, MemberHost, ServiceReading, observe_host};
use crate::discovery::NamedPaths;
use crate::discovery::distribution::Distribution;
use crate::error::{ErrorChain, format_err};
use crate::facts::{
    BackendKind, CommonFacts, Facts, Member, MemberMachine, Observed, ServerActivity, ServiceRuns,
    StartObstacle, TroubleKind,
};
use crate::host::{Host, HostError, HostSpec, Hosts};
use crate::plan::later_history;
use crate::quorum::fails_read_alone;
use crate::service::{
    LogTail, RunStatus, ServiceHistory, ServiceManager, ServiceState, read_log_file, run_script,
};
use crate::target::{DeclaredMember, Target};
use crate::transport::Deadline;
use futures_util::future::join_all;
use std::path::{Path, PathBuf};

const UNKNOWN_LOG: &str = "it is not known where the log is: set `log` of the member in the config file";

/// A machine, and the logs from which its `log` is still to be read.
pub struct MachineLook {
    pub machine: MemberMachine,
    /// The tails of the logs, likeliest log first.
    pub logs: Vec<LogTail>,
    /// Set if the member is not known to fail. Then the look counts only if the log confirms the doubt.
    pub doubt: Option<Doubt>,
}

/// The results are keyed by the member's name in the config file.
pub async fn look_at_machines(
    target: &Target,
    facts: &Facts,
    deadline: Deadline,
) -> Vec<(String, Result<MachineLook, ErrorChain>)> {
    if let Some((containers, workload)) = target.containers.as_ref().zip(facts.common.workload.as_ref()) {
        return containers::look_at_containers(
            containers.platform.as_ref(),
            workload,
            &facts.common,
            deadline,
        )
        .await;
    }
    let hosts = &Hosts::new(deadline.remaining());
    let looks = target.members.iter().filter_map(|(name, member)| {
        let at = member.host.as_ref()?;
        let doubt = match needs_look(name, member, target, &facts.common) {
            true => None,
            false if *at == HostSpec::Local => Some(doubt::find_declared_doubt(name, member, &facts.common)?),
            false => return None,
        };
        let is_certain = doubt.is_none();
        Some(async move {
            let look = async {
                let host = hosts.open(at)?;
                let place = MemberHost { backend: target.backend, member, at, host: host.as_ref() };
                let mut look = look_at_machine(place, deadline).await?;
                compare_history(name, &mut look.machine, target, hosts, facts, deadline).await;
                look.machine.endpoint = member.endpoint.clone().filter(|_| target.found_here);
                Ok(MachineLook { doubt, ..look })
            };
            let late = || Err(format_err!("{} did not answer in time: pass a longer --timeout", at.name()));
            let look = deadline.run(look).await.unwrap_or_else(late);
            (is_certain || look.is_ok()).then(|| (name.clone(), look))
        })
    });
    let mut looks: Vec<_> = join_all(looks).await.into_iter().flatten().collect();
    let mut read: Vec<&mut MachineLook> =
        looks.iter_mut().filter_map(|(_, look)| look.as_mut().ok()).collect();
    runs::drop_ended_runs(&mut read, target, hosts, deadline).await;
    looks
}

/// The names that `look_at_machines` has a result for, whatever it finds.
pub fn list_silent_machines(target: &Target, facts: &CommonFacts) -> Vec<String> {
    if let Some(workload) = facts.workload.as_ref().filter(|_| target.containers.is_some()) {
        return containers::list_silent_containers(workload, facts).map(|(name, _)| name.clone()).collect();
    }
    let known = target.members.iter().filter(|(_, member)| member.host.is_some());
    known
        .filter(|(name, member)| needs_look(name, member, target, facts))
        .map(|(name, _)| name.clone())
        .collect()
}

/// The members with its name or its address. They are two if a server has taken the name of another.
fn find_declared<'a>(
    name: &'a str,
    declared: &'a DeclaredMember,
    members: &'a [Member],
) -> impl Iterator<Item = &'a Member> {
    members.iter().filter(move |member| {
        member.name == name || declared.endpoint.is_some() && member.endpoint == declared.endpoint
    })
}

/// What the config file says of this member.
pub fn find_declaration<'a>(target: &'a Target, member: &Member) -> Option<&'a DeclaredMember> {
    let at_address = || {
        target
            .members
            .values()
            .find(|declared| declared.endpoint.is_some() && declared.endpoint == member.endpoint)
    };
    target.members.get(&member.name).or_else(at_address)
}

fn needs_look(name: &str, declared: &DeclaredMember, target: &Target, common: &CommonFacts) -> bool {
    let is_serving = |member: &Member| may_serve(common, member);
    let listed = || find_declared(name, declared, &common.members);
    match listed().next() {
        Some(_) => !listed().all(is_serving),
        None if find_declared(name, declared, &common.unlisted).any(is_serving) => false,
        // The config file can have a machine that is no member yet, or not any more.
        None => {
            let is_nameless = |member: &Member| member.name.is_empty() && !member.reachable;
            target.found_here || common.members.is_empty() || common.members.iter().any(is_nameless)
        }
    }
}

/// A server that refuses quorate's login has started. So has one whose peers report that it follows them.
fn may_serve(facts: &CommonFacts, member: &Member) -> bool {
    let Some(trouble) = member.trouble.as_ref().filter(|_| !member.reachable) else {
        return member.leader != Observed::Known(None) && !fails_read_alone(facts, member);
    };
    trouble.is_defragmenting()
        || member.is_vouched_for
        || matches!(trouble.kind, TroubleKind::Unauthenticated | TroubleKind::PermissionDenied)
}

/// What the service manager remembers of a server.
#[derive(Default)]
struct PastRuns {
    service: Option<ServiceRuns>,
    logs: Vec<Result<LogTail, ErrorChain>>,
}

async fn read_past_runs(place: MemberHost<'_>, deadline: Deadline) -> PastRuns {
    // The server of a distribution has no service of its own: it logs in the unit of its supervisor.
    let supervisor =
        Distribution::recognise(place.member).map(|found| ServiceManager::systemd(found.name_unit()));
    let declared = place.member.service.as_ref();
    let Some(manager) = declared.or(supervisor.as_ref()) else { return PastRuns::default() };
    match manager.kind().read_history(place.host, deadline).await {
        Ok(ServiceHistory { runs, logs }) => PastRuns { service: declared.map(|_| runs), logs },
        Err(why) => PastRuns { service: None, logs: vec![Err(why)] },
    }
}

async fn observe_with_past(
    place: MemberHost<'_>,
    depth: Depth,
    deadline: Deadline,
) -> Result<(HostObservation, PastRuns), HostError> {
    tokio::try_join!(biased; observe_host(place, depth, deadline), async { Ok(read_past_runs(place, deadline).await) })
}

/// The process and the log of a server, whether it serves or not.
pub struct LocatedServer {
    pub pid: Option<u32>,
    pub service: Option<ServiceRuns>,
    pub log: Result<LogTail, ErrorChain>,
}

pub async fn locate_server(
    backend: BackendKind,
    member: &DeclaredMember,
    at: &HostSpec,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<LocatedServer, ErrorChain> {
    let observed =
        observe_with_past(MemberHost { backend, member, at, host }, Depth::Process, deadline).await;
    let (seen, PastRuns { service, logs }) = observed?;
    let pid = seen.process().map(|process| process.id.pid);
    let files = read_log_files(member, &seen.named, pid, host, deadline).await;
    let log = files
        .into_iter()
        .chain(logs)
        .min_by_key(|log| (log.is_err(), log.as_ref().is_ok_and(|log| log.text.is_empty())));
    Ok(LocatedServer { pid, service, log: log.unwrap_or_else(|| Err(ErrorChain::msg(UNKNOWN_LOG))) })
}

pub(super) async fn look_at_machine(
    place: MemberHost<'_>,
    deadline: Deadline,
) -> Result<MachineLook, HostError> {
    let MemberHost { backend, member, at, host } = place;
    let (seen, PastRuns { service, mut logs }) = observe_with_past(place, Depth::Failure, deadline).await?;
    let pid = seen.process().map(|process| process.id.pid);
    let user = service.as_ref().and_then(|service| service.user.as_deref());
    let read_start = async {
        let (wal_dir, program) = (member.wal_dir.as_deref(), member.program.as_deref());
        let files = MemberFiles { data_dir: member.data_dir.as_deref()?, wal_dir, program };
        Some(seen.read_start(files, host, deadline).await)
    };
    let (files, disk, runs, start) = tokio::join!(
        read_log_files(member, &seen.named, pid, host, deadline),
        disk::read_disk(backend, member, user, host, deadline),
        runs::read_runs(member, host, deadline),
        read_start,
    );
    logs.splice(..0, files);
    let (activity, obstacle) = match &seen.state {
        _ if pid.is_some() => (Observed::Known(ServerActivity::Running), None),
        Some(state) => describe_state(state),
        None => (Observed::unknown("the config file has no `service` of it"), None),
    };
    let unread = logs.iter().find_map(|log| log.as_ref().err()).map(ErrorChain::to_string);
    let unread = unread.as_deref().unwrap_or(UNKNOWN_LOG);
    let mut machine = MemberMachine {
        ssh: (*at != HostSpec::Local).then(|| at.name()),
        uses_sudo: at.uses_sudo(),
        activity,
        endpoint: None,
        addresses: seen.addresses,
        log: Observed::unknown(unread),
        log_command: None,
        settings: seen.named.file.as_deref().map(to_text).or_else(|| service.as_ref()?.definition.clone()),
        service,
        data_dir: member.data_dir.as_deref().map(to_text),
        disk,
        run: runs.open,
        is_left_by_recovery: runs.is_last_a_recovery,
        start,
        ..MemberMachine::default()
    };
    if let Some(service) = &mut machine.service {
        service.obstacle = service.obstacle.take().or(obstacle);
    }
    Ok(MachineLook { machine, logs: logs.into_iter().flatten().collect(), doubt: None })
}

/// The comparison takes at most half of the time that is left, because the other facts of the machine matter more.
async fn compare_history(
    name: &str,
    machine: &mut MemberMachine,
    target: &Target,
    hosts: &Hosts,
    facts: &Facts,
    deadline: Deadline,
) {
    let deadline = deadline.limited_to(deadline.remaining() / 2);
    let precedes =
        later_history::precedes_recovery(name, machine.run.is_some(), &facts.common, target, hosts);
    machine.has_data_from_before_recovery = deadline.run(precedes).await == Some(Some(true));
    if let Some(start) =
        machine.start.as_mut().filter(|_| machine.activity.known() == Some(&ServerActivity::Stopped))
    {
        later_history::compare_history(start, name, facts, target, hosts, deadline).await;
    }
}

/// The machine of one member, whether that serves or not. `None` if the config file does not have it.
pub async fn look_at_member(
    target: &Target,
    name: &str,
    facts: &Facts,
    deadline: Deadline,
) -> Option<Result<MemberMachine, ErrorChain>> {
    let member = target.members.get(name).filter(|_| target.containers.is_none())?;
    let at = member.host.as_ref()?;
    let look = async {
        let hosts = Hosts::new(deadline.remaining());
        let host = hosts.open(at)?;
        let place = MemberHost { backend: target.backend, member, at, host: host.as_ref() };
        let mut machine = look_at_machine(place, deadline).await?.machine;
        compare_history(name, &mut machine, target, &hosts, facts, deadline).await;
        Ok(machine)
    };
    Some(deadline.run(look).await.unwrap_or_else(|| Err(format_err!("{} did not answer in time", at.name()))))
}

fn to_text(path: &Path) -> String {
    path.display().to_string()
}

fn describe_state(state: &ServiceReading) -> (Observed<ServerActivity>, Option<StartObstacle>) {
    let activity = match &state.status {
        Ok(RunStatus::Running) => Observed::Known(ServerActivity::Running),
        Ok(RunStatus::Starting) => Observed::Known(ServerActivity::Restarting),
        Ok(RunStatus::Stopped) => Observed::Known(ServerActivity::Stopped),
        Ok(RunStatus::Unknown(why)) => Observed::unknown(why),
        Err(error) => Observed::unknown(error.to_string()),
    };
    let standing = state.standing.as_ref().ok().filter(|standing| **standing == ServiceState::WithoutKubelet);
    let obstacle = standing.map(|standing| StartObstacle::Other {
        what: standing.prevents_start().unwrap_or_default().to_owned(),
        cure: Some("systemctl start kubelet".to_owned()),
    });
    (activity, obstacle)
}

/// The logs that the service does not know of.
async fn read_log_files(
    member: &DeclaredMember,
    named: &NamedPaths,
    pid: Option<u32>,
    host: &dyn Host,
    deadline: Deadline,
) -> Vec<Result<LogTail, ErrorChain>> {
    let file = match &member.log {
        Some(declared) => Some(host.real_path(declared, deadline).await.unwrap_or_else(|_| declared.clone())),
        None => match named.find_log(host, deadline).await {
            Some(file) => Some(file),
            None => find_output(pid, host, deadline).await,
        },
    };
    join_all(file.iter().map(|file| read_log_file(host, file, deadline))).await
}

/// The file to which the output of a process goes, else a log that it has open.
async fn find_output(pid: Option<u32>, host: &dyn Host, deadline: Deadline) -> Option<PathBuf> {
    const OPEN_LOG: &str =
        r#"find "$1" -lname '*.log' ! -ilname '*gc*.log' ! -ilname '*audit*.log' -print -quit"#;
    let resolve = async |link: &str| {
        let path = host.real_path(Path::new(link), deadline).await.ok()?;
        let is_file =
            !path.starts_with("/proc") && (!path.starts_with("/dev") || path.starts_with("/dev/shm"));
        is_file.then_some(path)
    };
    let files = format!("/proc/{}/fd", pid?);
    if let Some(output) = resolve(&format!("{files}/2")).await {
        return Some(output);
    }
    let link = run_script(host, OPEN_LOG, &[&files], deadline).await.ok()?;
    resolve(String::from_utf8_lossy(&link).lines().next()?).await
}
