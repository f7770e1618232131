//! The one cause that a machine shows. The service comes before the log, which may be that of an earlier run, and the log before
//! the files.

use crate::address::Address;
use crate::advice::Advice;
use crate::causes::{self, Effect, LastStep, Placeholders};
use crate::facts::{
    BackendKind, CommonFacts, ConsulFacts, Endpoint, GossipServer, LogReading, Member, MemberMachine,
    PodObstacle, Role, RunEnding, ServerActivity, StartObstacle, TroubleKind, is_among_hosts,
};
use crate::finding::format_bytes;
use crate::quorum::{self, QuorumState};
use crate::quote::command_line;

/// etcd and ZooKeeper allocate their log in steps of 64 MB.
const FULL_BELOW_BYTES: u64 = 64 << 20;

/// A JVM exits with 128 + SIGTERM, which systemd calls a failure.
const JVM_STOPPED: RunEnding = RunEnding::ExitCode(143);

const PEERS_ARE_NEEDED: &str = "While this member is missing, a restart of another voter pauses the cluster.";

pub(super) struct Diagnosis {
    pub(super) id: String,
    /// Whether it is a cause, and not only the state of the server.
    pub(super) is_known: bool,
    pub(super) summary: String,
    /// A line of the server's log.
    pub(super) line: Option<String>,
    pub(super) fix: Advice,
    /// Stands for `fix` if only a recovery can give the member new data.
    pub(super) repair: Option<Advice>,
    pub(super) then: LastStep,
}

impl Diagnosis {
    pub(super) fn new(id: &str, summary: String, fix: impl Into<Advice>, then: LastStep) -> Diagnosis {
        Diagnosis {
            id: id.to_owned(),
            is_known: true,
            summary,
            line: None,
            fix: fix.into(),
            repair: None,
            then,
        }
    }
}

pub(super) fn is_unsealed(facts: &CommonFacts, name: &str) -> bool {
    facts.reachable_members().any(|member| member.name == name && !member.role.is_inactive())
}

/// `None` for a server that runs, unless its log has a cause.
pub(super) fn diagnose(
    facts: &CommonFacts,
    consul: Option<&ConsulFacts>,
    name: &str,
    machine: &MemberMachine,
) -> Option<Diagnosis> {
    if machine.disk.known().is_some_and(|disk| disk.lists_one_server)
        && machine.run.is_none()
        && crate::quorum::assess_quorum(facts).state.is_serving()
    {
        let summary = "Its data is that of a cluster of its own: it lists no other server.".to_owned();
        let fix = "Do not start it: it would serve beside the others. Make sure that they have the data that you want.";
        return Some(Diagnosis::new("data-of-own-cluster", summary, fix, LastStep::Replace));
    }
    if machine.has_data_from_before_recovery {
        let summary = "Its data is from before a recovery, so the others refuse it.".to_owned();
        let fix = match is_unsealed(facts, name) {
            true => "It is unsealed, and OpenBao answers reads from that data.",
            false => {
                "Do not unseal it: OpenBao would answer reads from that data, and a majority of such servers elects a leader."
            }
        };
        return Some(Diagnosis::new("data-from-before-recovery", summary, fix, LastStep::Replace));
    }
    let logged = diagnose_log(facts, consul, name, machine).map(|logged| refine(logged, machine));
    let outside = super::obstacles::diagnose_obstacle(machine);
    // A probe kills a server that does not serve for a reason of its own, too.
    if outside
        .as_ref()
        .is_some_and(|outside| outside.id != super::obstacles::KILLED_BY_PROBE || logged.is_none())
    {
        return outside;
    }
    if machine.activity.known() == Some(&ServerActivity::Running) {
        return logged.or_else(|| diagnose_address(facts, machine));
    }
    diagnose_service(machine)
        .or(logged)
        .or_else(|| diagnose_disk(machine))
        .or_else(|| describe_ending(facts, machine))
}

/// The default address of a client, such as 127.0.0.1:2379, need not be one of the server.
fn diagnose_address(facts: &CommonFacts, machine: &MemberMachine) -> Option<Diagnosis> {
    let own = machine.endpoint.as_ref()?;
    let misses = |endpoint: &Endpoint| {
        endpoint.url != *own && endpoint.reach.trouble().is_some_and(|trouble| trouble.kind.proves_down())
    };
    facts.endpoints.iter().all(misses).then(|| {
        let summary =
            format!("It runs, but was asked at a wrong address. By its settings, it listens at {own}.");
        let fix = "Give clients that address. Without a target, quorate finds it, and the certificates too.";
        Diagnosis::new("listens-elsewhere", summary, fix.to_owned(), LastStep::Nothing)
    })
}

/// Only the peers log this, if the server's `retry_join` has its own address too.
pub(super) fn diagnose_datacenter(
    consul: &ConsulFacts,
    facts: &CommonFacts,
    name: &str,
    machine: &MemberMachine,
) -> Option<Diagnosis> {
    let own = find_datacenter(consul, facts.members.iter().find(|member| member.name == name)?)?;
    let leaders = find_datacenter(consul, facts.members.iter().find(|member| member.role == Role::Leader)?)?;
    (own != leaders).then(|| {
        let summary = format!("It is in the datacenter {own}, and its leader is in {leaders}.");
        let fix =
            format!("Correct `datacenter` in {}.", machine.settings.as_deref().unwrap_or("its settings"));
        Diagnosis::new("datacenter-mismatch", summary, fix, LastStep::Start)
    })
}

fn find_datacenter<'c>(consul: &'c ConsulFacts, member: &Member) -> Option<&'c String> {
    let native = consul.members.iter().find(|native| native.id == member.id)?;
    Some(&native.settings.known()?.datacenter).filter(|datacenter| !datacenter.is_empty())
}

/// Whether the server accepts connections and answers none. It does not log the repair of a peer.
fn is_hanging(facts: &CommonFacts, name: &str, machine: &MemberMachine, log: &LogReading) -> bool {
    let member = facts.members.iter().find(|member| member.name == name);
    if facts.backend.profile().members.starts_silent {
        return member.is_some_and(|member| is_etcd_hanging(facts, member, log));
    }
    let own = facts.endpoints.iter().find(|endpoint| Some(&endpoint.url) == machine.endpoint.as_ref());
    let trouble = member.map_or_else(|| own?.reach.trouble(), |member| member.trouble.as_ref());
    trouble.is_some_and(|trouble| trouble.kind == TroubleKind::NoAnswer)
}

/// Before its first leader, etcd answers only its peers, and nobody while a new cluster resolves its names.
fn is_etcd_hanging(facts: &CommonFacts, member: &Member, log: &LogReading) -> bool {
    let Some(trouble) = &member.trouble else { return false };
    let has_answered = member.is_vouched_for || facts.views.iter().any(|view| view.source == member.id);
    // A voter that is alive logs an election once it is cut off.
    let has_stopped_logging = log.has_served
        && member.voter
        && !has_answered
        && matches!(trouble.kind, TroubleKind::NoAnswer | TroubleKind::AddressUnknown);
    has_stopped_logging || trouble.includes_peer_port() && facts.reachable_members().next().is_some()
}

fn has_lost_data(machine: &MemberMachine) -> bool {
    machine.disk.known().is_some_and(|disk| !disk.has_data)
}

fn diagnose_service(machine: &MemberMachine) -> Option<Diagnosis> {
    let service = machine.service.as_ref()?;
    let name = &service.name;
    let definition = service.definition.as_deref().unwrap_or(name);
    let found = |id, summary, fix: Advice, then| Some(Diagnosis::new(id, summary, fix, then));
    match (&service.obstacle, service.ending) {
        (Some(StartObstacle::Held), _) => found(
            "held",
            format!("A run of quorate keeps {name} stopped."),
            "Do not start it by hand. See which run, and how to continue it: `quorate recover status`."
                .into(),
            LastStep::Nothing,
        ),
        (Some(StartObstacle::Other { what, cure }), _) => {
            let summary = format!("It cannot start, because {name} {what}.");
            match cure {
                Some(cure) if !has_lost_data(machine) => found(
                    "service-disabled",
                    summary,
                    format!("If that is not on purpose: `{cure}`.").into(),
                    LastStep::Start,
                ),
                Some(_) => None,
                None => found(
                    "service-invalid",
                    summary,
                    "Correct the service, or `service` of the member in the config file.".into(),
                    LastStep::Nothing,
                ),
            }
        }
        (None, Some(RunEnding::OutOfMemory)) => found(
            "out-of-memory",
            "The kernel killed it for lack of memory.".into(),
            format!("Give it more memory: raise the limit of {name} if it has one, or stop other programs.")
                .into(),
            LastStep::Start,
        ),
        (None, Some(RunEnding::NotExecuted)) => {
            let summary = format!("The program of {name} could not be run.");
            let fix = format!(
                "Correct its program, user, directory or file of variables in {definition}, and reload it."
            );
            Some(Diagnosis {
                line: find_last_error(machine),
                ..Diagnosis::new("not-executed", summary, fix, LastStep::Start)
            })
        }
        (None, _) => None,
    }
}

/// Whether the member with this peer address is known to run. If it is not, other findings say what to do.
fn is_peer_running(facts: &CommonFacts, consul: Option<&ConsulFacts>, address: &str) -> bool {
    let has_address =
        |member: &&Member| member.peer_urls.iter().any(|url| url.rsplit('/').next() == Some(address));
    let mut peers = facts.members.iter().filter(has_address);
    // Before its first leader, etcd accepts clients and answers none, and no list has its client URL.
    let host = |url: &str| Address::parse(url, false, 1).ok().map(|address| address.host);
    let is_waiting = |endpoint: &Endpoint| {
        endpoint.reach.trouble().is_some_and(|trouble| trouble.kind == TroubleKind::NoAnswer)
            && host(&endpoint.url) == host(address)
    };
    // Gossip has its own port.
    let servers = consul.into_iter().flat_map(|consul| &consul.members);
    let mut gossiping = servers.filter_map(|server| server.gossip.known()).flatten();
    peers.any(|peer| peer.reachable || peer.is_vouched_for || peer.leader.known().is_some())
        || gossiping.any(|peer| peer.address == address && peer.status == GossipServer::ALIVE)
        || facts.backend.profile().members.starts_silent && facts.endpoints.iter().any(is_waiting)
}

/// The name of a container resolves only while it runs. A paused one answers no peer, so their logs cannot show that it resolves again.
fn is_container_down(facts: &CommonFacts, host: &str) -> bool {
    let is_down = |machine: &MemberMachine| {
        let obstacle = machine.container.as_ref().and_then(|container| container.obstacle.as_ref());
        matches!(obstacle, Some((PodObstacle::Paused, _)))
            || machine.activity.known().is_some_and(|activity| *activity != ServerActivity::Running)
    };
    let containers = facts.workload.iter().flat_map(|workload| &workload.containers);
    containers
        .filter(|container| is_among_hosts(&container.hosts, host))
        .filter_map(|container| facts.machines.get(&container.member_name)?.known())
        .any(is_down)
}

fn diagnose_log(
    facts: &CommonFacts,
    consul: Option<&ConsulFacts>,
    name: &str,
    machine: &MemberMachine,
) -> Option<Diagnosis> {
    let log = machine.log.known()?;
    let (cause, logged) = causes::find_first_cause(facts.backend, log)?;
    let is_running = machine.activity.known() == Some(&ServerActivity::Running);
    // A peer that runs and refuses has moved, or listens elsewhere. Other checks compare its addresses.
    let is_refused = logged.values.get("reason").is_some_and(|reason| reason.ends_with("refused"));
    let is_relevant = match cause.effect {
        Effect::Exits => true,
        _ if !cause.silences && is_hanging(facts, name, machine, log) => false,
        Effect::Isolated
            if cause.id == "peer-name-unresolved"
                && logged.values.get("host").is_some_and(|host| is_container_down(facts, host)) =>
        {
            false
        }
        // Otherwise it served in spite of that, and has ended for another reason.
        Effect::Isolated => is_running || !log.has_served,
        Effect::Impaired => is_running,
        // The others have formed the cluster without it.
        Effect::Waits if facts.unlisted.iter().any(|server| server.name == name) => is_running,
        Effect::Waits => {
            is_running
                && !is_refused
                && logged.values.get("address").is_some_and(|peer| is_peer_running(facts, consul, peer))
        }
    };
    if !is_relevant {
        return None;
    }
    let known = Placeholders {
        member: Some(name),
        data_dir: machine.data_dir.as_deref(),
        user: machine.service.as_ref().and_then(|service| service.user.as_deref()),
        config: machine.settings.as_deref(),
    };
    let advice = causes::advise(cause, logged, &known);
    let summary = match machine.service.as_ref().and_then(|service| service.restarts) {
        Some(restarts @ 2..) if cause.effect == Effect::Exits => {
            format!("{} It was restarted {restarts} times.", advice.summary)
        }
        _ => advice.summary,
    };
    // The fix of such a cause may be on either side.
    let may_stop_peer = cause.effect == Effect::Isolated && advice.then == LastStep::Nothing;
    let fix = if may_stop_peer && quorum::assess_quorum(facts).state == QuorumState::AtRisk {
        advice.fix.and(PEERS_ARE_NEEDED)
    } else {
        advice.fix
    };
    Some(Diagnosis {
        line: Some(logged.line.clone()),
        repair: Some(advice.repair),
        ..Diagnosis::new(&cause.id, summary, fix, advice.then)
    })
}

/// Where a line of the log has several causes, and the disk tells them apart.
fn refine(logged: Diagnosis, machine: &MemberMachine) -> Diagnosis {
    let Some(disk) = machine.disk.known() else { return logged };
    let (id, summary, fix) = match logged.id.as_str() {
        "snapshots-in-log-dir" | "logs-in-data-dir" if disk.is_log_dir_alias => (
            "log-dir-alias",
            "dataDir and dataLogDir are one directory under two names, which ZooKeeper refuses once it has files.",
            format!("Give both the same path in {}. Move no file.", machine.settings.as_deref().unwrap_or("its zoo.cfg")),
        ),
        "data-permission" if disk.is_read_only => (
            "disk-read-only",
            "The file system of its data is mounted read-only.",
            "Look for disk errors with `dmesg`. Repair the file system if there are any, then mount it read-write.".to_owned(),
        ),
        _ => return logged,
    };
    Diagnosis { id: id.to_owned(), summary: summary.to_owned(), fix: fix.into(), ..logged }
}

fn diagnose_disk(machine: &MemberMachine) -> Option<Diagnosis> {
    let disk = machine.disk.known()?;
    let dir = machine.data_dir.as_deref()?;
    let user = machine.service.as_ref().and_then(|service| service.user.as_deref());
    if let (Some((path, owner)), Some(user)) = (&disk.foreign_file, user) {
        let summary = format!("{path} belongs to {owner}, but the server runs as {user}.");
        let top = if path.starts_with(dir) { dir } else { path };
        let fix = format!(
            "Give the files to that user: `{}`.",
            command_line("chown -R", &[&format!("{user}:"), top])
        );
        return Some(Diagnosis::new("data-permission", summary, fix, LastStep::Start));
    }
    if let Some(free) = disk.free_bytes.filter(|free| *free < FULL_BELOW_BYTES) {
        let summary = format!("The file system of {dir} has only {} free.", format_bytes(free));
        let fix = "Make room on it. Delete nothing in the data directory.".to_owned();
        return Some(Diagnosis::new("disk-full", summary, fix, LastStep::Start));
    }
    if !disk.has_data && machine.activity.known().is_some() {
        let summary = format!("It is not running, and {dir} has no data.");
        let fix =
            "If its disk is only not mounted, mount it and start the server. Otherwise it needs new data."
                .to_owned();
        return Some(Diagnosis::new("data-missing", summary, fix, LastStep::Replace));
    }
    (disk.is_damaged == Some(true)).then(|| {
        let summary =
            format!("Its files are damaged: `{}` shows where.", command_line("quorate inspect", &[dir]));
        Diagnosis::new("data-damaged", summary, String::new(), LastStep::Replace)
    })
}

fn find_last_error(machine: &MemberMachine) -> Option<String> {
    machine.log.known()?.errors.last().cloned()
}

/// No guess: what the service and the log say.
fn describe_ending(facts: &CommonFacts, machine: &MemberMachine) -> Option<Diagnosis> {
    let is_stopped = *machine.activity.known()? == ServerActivity::Stopped;
    let service = machine.service.as_ref()?;
    let ending = service.ending.filter(|ending| !is_stopped || *ending != JVM_STOPPED);
    let state = match (ending, service.restarts) {
        (Some(RunEnding::StartTimeout), _) => "It was ended, because it was not ready in time".to_owned(),
        (Some(RunEnding::Signal(signal)), _) => format!("It was ended by signal {signal}"),
        (Some(RunEnding::ExitCode(code)), _) => format!("It exited with code {code}"),
        _ if is_stopped => "It is stopped".to_owned(),
        (_, Some(restarts @ 2..)) => format!("It has no process, and was restarted {restarts} times"),
        _ => "It has no process".to_owned(),
    };
    let log = match machine.log.reason() {
        None => "Its log names no known cause.".to_owned(),
        Some(why) => format!("Its log was not read: {why}."),
    };
    let line = find_last_error(machine);
    let has_failed = ending.is_some() || !is_stopped;
    let fix = match &machine.log_command {
        Some(command) if has_failed => format!("Read its log, and remove the cause: `{command}`."),
        _ => String::new(),
    };
    let is_unread = machine.disk.known().is_some_and(|disk| disk.has_data && disk.is_damaged.is_none());
    let applies_damage = match facts.backend {
        BackendKind::Consul => true,
        // They have checksums, or encrypt each entry.
        BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Vault => false,
    };
    let fix = match machine.data_dir.as_deref().filter(|_| is_unread && applies_damage) {
        Some(dir) => format!(
            "{fix} Consul applies a damaged entry without an error, so look for damage on its host first: `{}`.",
            command_line("quorate inspect", &[dir])
        )
        .trim_start()
        .to_owned(),
        None => fix,
    };
    let id = if has_failed { "unknown" } else { "stopped" };
    Some(Diagnosis {
        is_known: false,
        line,
        ..Diagnosis::new(id, format!("{state}. {log}"), fix, LastStep::Start)
    })
}
