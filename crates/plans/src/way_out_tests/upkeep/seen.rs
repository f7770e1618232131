//! The model as facts and sites, and what the real planners, guards and checks say about them.

use super::cluster::{Listing, Process, Server, View, name};
use crate::facts::*;
use crate::host::HostSpec;
use crate::maintain::Upkeep;
use crate::maintain::members::{Joining, Machine, plan_joining};
use crate::maintain::restart::{RestartOptions, plan_restart};
use crate::membership::MembershipChange;
use crate::plan::{Ownership, Plan, ProcessSpec, ServiceSpec};
use crate::service::{ServiceManager, ServiceState};
use crate::site::{MemberDisk, Site};
use crate::target::Target;
use crate::way_out_tests::operator::{Fix, check};
use quorate_checks::checks::testing::{consul_cluster, etcd_cluster, vault_cluster, zookeeper_ensemble};
use std::path::PathBuf;
use std::time::Duration;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Work {
    RestartAll,
    /// A restart with `--command`.
    Upgrade,
    Restart(usize),
    Replace(usize),
}

pub(super) fn build_facts(backend: BackendKind, view: &View) -> Facts {
    let size = view.servers.len();
    let mut sample = match backend {
        BackendKind::Etcd => etcd_cluster(size),
        BackendKind::Zookeeper => zookeeper_ensemble(size),
        BackendKind::Consul => consul_cluster(size),
        BackendKind::Vault => vault_cluster(size),
    };
    for (at, server) in view.servers.iter().enumerate() {
        sample = match server.process {
            Process::Running => sample,
            Process::Stopped => sample.stop_member(&name(at)),
            Process::Frozen => sample.make_unreachable(&name(at), TroubleKind::NoAnswer),
        };
    }
    let mut facts = sample.without_leader().0;
    let common = &mut facts.common;
    for (at, server) in view.servers.iter().enumerate().rev() {
        let id = (at + 1).to_string();
        let member = &mut common.members[at];
        member.voter = server.listing == Listing::Voter;
        if let Some(leader) = view.leader.filter(|_| member.reachable) {
            member.leader = Observed::Known(Some((leader + 1).to_string()));
            member.quorum_read = Observed::Known(QuorumRead::Served { ms: 1.0 });
            member.role = if at == leader { Role::Leader } else { Role::Follower };
        }
        for listed in common.views.iter_mut().filter_map(|view| view.members.get_mut(&id)) {
            listed.voter = server.listing == Listing::Voter;
        }
        if server.listing == Listing::Removed {
            common.members.remove(at);
            common.views.iter_mut().for_each(|view| drop(view.members.remove(&id)));
        }
    }
    facts
}

pub(super) fn build_start(backend: BackendKind, at: usize, server: Server) -> StartFacts {
    let reads_peers_file = matches!(backend, BackendKind::Consul | BackendKind::Vault);
    StartFacts {
        data_dir: format!("/data/{}", name(at)),
        has_data: Observed::Known(server.has_data),
        has_peers_file: server.leaves_others && reads_peers_file,
        settings: Observed::Known(StartSettings {
            place: "its settings".into(),
            serves_alone: server.leaves_others && !reads_peers_file,
            bootstraps_alone: server.bootstraps_alone,
            ..StartSettings::default()
        }),
        ..StartFacts::default()
    }
}

fn build_site(backend: BackendKind, at: usize, server: Server) -> Site {
    let path = PathBuf::from(format!("/data/{}", name(at)));
    let service = ServiceSpec {
        manager: ServiceManager::systemd(name(at)),
        standing: if server.is_held { ServiceState::Held } else { ServiceState::Unit("enabled".into()) },
        trace: ProcessSpec { program: backend.profile().program.into(), path: path.clone(), data_dir: None },
    };
    let owner = Ownership { uid: 0, gid: 0, mode: 0o700 };
    let disk =
        server.has_data.then(|| MemberDisk { db_bytes: 1, owner, copy: Observed::unknown("not read") });
    // Its unit names the file. What is wrong with the list is in `start`.
    let config = crate::site::ServerConfig {
        path: path.join("zoo.cfg"),
        is_replaceable: true,
        text: (1..=9).map(|id| ["server.", &id.to_string(), "=h:2888:3888\n"].concat()).collect(),
        dynamic: None,
        properties: Default::default(),
        sasl: None,
        dir_owner: owner,
        has_next: false,
        owner,
    };
    let mut unread = Site::unread(backend, HostSpec::Local, service, path);
    if backend == BackendKind::Zookeeper {
        unread.zookeeper.config = Observed::Known(config);
    }
    Site {
        running: Observed::Known(server.process != Process::Stopped),
        identity: Observed::Known(Some((at + 1).to_string())),
        disk: Observed::Known(disk),
        start: build_start(backend, at, server),
        ..unread
    }
}

/// `None` if it is refused.
pub(super) fn make_plan(backend: BackendKind, view: &View, work: Work) -> Option<Plan> {
    let facts = build_facts(backend, view);
    let mut target = Target::new("sample".into(), backend, Vec::new());
    for at in (0..view.servers.len()).filter(|_| backend == BackendKind::Vault) {
        target.members.entry(name(at)).or_default().endpoint = Some(format!("https://{}:8200", name(at)));
    }
    let upkeep = Upkeep { target: &target, facts: &facts, run_id: "r".into(), run_dir: "/state".into() };
    let site = |at: usize| build_site(backend, at, view.servers[at]);
    let Work::Replace(at) = work else {
        let options = RestartOptions {
            only: if let Work::Restart(at) = work { vec![name(at)] } else { Vec::new() },
            command: (work == Work::Upgrade).then(|| "upgrade".to_owned()),
            command_timeout: Duration::from_secs(1),
            skipped: Vec::new(),
            is_without_quorum: false,
        };
        let sites = (0..view.servers.len()).map(|at| (name(at), site(at))).collect();
        return plan_restart(&upkeep, &options, &sites).ok().filter(|plan| !plan.steps.is_empty());
    };
    let (name, id) = (name(at), (at + 1).to_string());
    let old = facts.common.find_member(&id);
    let peer_urls = vec![format!("https://10.0.0.{id}:2380")];
    let remove = old
        .filter(|_| backend != BackendKind::Zookeeper)
        .map(|_| MembershipChange::Remove { id: id.clone() });
    let add = MembershipChange::Add { name: Some(name.clone()), peer_urls: peer_urls.clone(), learner: true };
    let changes = remove.into_iter().chain((backend == BackendKind::Etcd).then_some(add));
    let changes: Vec<_> = changes.map(|change| (change, String::new())).collect();
    let joining = Joining {
        name: &name,
        server_id: (backend == BackendKind::Zookeeper).then_some(&id),
        peer_urls: &peer_urls,
        machine: &Machine { site: site(at), identity: Some(id.clone()), open_port: None },
        old,
        old_machine: None,
        model: None,
        hold: None,
    };
    plan_joining(&upkeep, &changes, &joining).ok().filter(|_| old.is_none_or(|old| !old.reachable))
}

pub(super) fn list_fixes(
    backend: BackendKind,
    view: &View,
    runs: &[OpenRun],
    reads_settings: bool,
) -> Vec<Fix> {
    let mut facts = build_facts(backend, view);
    let is_silent =
        |(_, server): &(usize, &Server)| server.process != Process::Running || view.leader.is_none();
    let machines = view.servers.iter().enumerate().filter(is_silent).map(|(at, server)| {
        let is_stopped = server.process == Process::Stopped;
        let machine = MemberMachine {
            activity: Observed::Known(if is_stopped {
                ServerActivity::Stopped
            } else {
                ServerActivity::Running
            }),
            service: Some(ServiceRuns {
                name: "its unit".into(),
                start_line: Some(format!("systemctl restart {}", name(at))),
                obstacle: server.is_held.then_some(StartObstacle::Held),
                ..ServiceRuns::default()
            }),
            log: Observed::Known(LogReading::default()),
            data_dir: Some(format!("/data/{}", name(at))),
            disk: Observed::Known(DiskState { has_data: server.has_data, ..DiskState::default() }),
            start: reads_settings.then(|| build_start(backend, at, *server)),
            ..MemberMachine::default()
        };
        (name(at), Observed::Known(machine))
    });
    facts.common.machines = machines.collect();
    facts.common.runs = runs.to_vec();
    check(&facts)
}
