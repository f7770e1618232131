//! Creates a lab. After any error, all started processes are stopped and all created files are removed.

use super::home::{self, LabEntry, LabHome, LabLock};
use super::member::{ClusterSetup, LabServer, MemberLocation};
use super::ready::{StartProgress, wait_until_ready};
use super::sandbox::Sandbox;
use super::servers::InstalledServer;
use super::state::{Lab, LabMember, MemberState, SCHEMA, TlsPaths};
use super::{
    LabError, api_server, certificates, config, control, io_error, network, ports, process, random_bytes,
};
use crate::interrupt;
use crate::private;
use crate::transport::Deadline;
use crate::value::format_hex;
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Child;
use std::time::Duration;

#[derive(Debug)]
pub struct UpRequest {
    /// By default the name of the system, with a number if it is taken.
    pub name: Option<String>,
    /// Absolute; must be empty or missing. By default under the state directory.
    pub dir: Option<PathBuf>,
    pub nodes: usize,
    /// The default is the first version that is found.
    pub version: Option<String>,
    pub tls: Option<TlsRequest>,
    /// Run each member in its own network namespace.
    pub isolated: bool,
    /// For a lab of one member that gets a user's data: the member can connect to nothing.
    pub sandbox: Option<Sandbox>,
    /// Additional arguments for every server.
    pub server_arguments: Vec<String>,
    /// Whether a Kubernetes API server that uses the cluster is started too.
    pub with_api_server: bool,
    /// How long the members may take to become ready.
    pub timeout: Duration,
    /// This program, for the config file's commands.
    pub quorate: PathBuf,
    pub now: Timestamp,
}

#[derive(Debug, Clone, Copy)]
pub struct TlsRequest {
    /// Validity of members' and the client's certificates, in days.
    pub days: u32,
    /// Whether clients must present a certificate.
    pub client_cert_auth: bool,
}

/// Number of attempts if another process takes a port.
const MAX_ATTEMPTS: usize = 3;

/// Creates a lab and waits until every member is ready.
pub async fn start_lab(
    server: &dyn LabServer,
    request: &UpRequest,
    home: &LabHome<'_>,
    on_progress: &mut dyn FnMut(StartProgress),
) -> Result<Lab, LabError> {
    if request.isolated {
        network::require_root()?;
    }
    let program = home.server_search().find_server(server.program(), request.version.as_deref())?;
    interrupt::catch_ctrl_c_and_term();
    let mut entry = claim_entry(server, request, home)?;
    let lock = match home::mark_directory(&mut entry) {
        Ok(lock) => lock,
        Err(error) => {
            home.release_name(&entry.name)?;
            return Err(error);
        }
    };
    match build_lab(server, request, home, &entry, &program, on_progress).await {
        Ok(lab) => Ok(lab),
        Err(error) => {
            remove_failed_lab(home, &entry, lock)?;
            Err(error)
        }
    }
}

fn remove_failed_lab(home: &LabHome<'_>, entry: &LabEntry, lock: LabLock) -> Result<(), LabError> {
    control::remove_lab(home, entry, &lock).map(|_| ())
}

fn claim_entry(
    server: &dyn LabServer,
    request: &UpRequest,
    home: &LabHome<'_>,
) -> Result<LabEntry, LabError> {
    let entry = |name: &str| {
        let dir = request.dir.clone().unwrap_or_else(|| home.default_dir(name));
        LabEntry { name: name.to_owned(), made_dir: !dir.exists(), dir, newer: None }
    };
    if let Some(name) = &request.name {
        home::check_name(name)?;
        let entry = entry(name);
        return home.claim_name(&entry).map(|()| entry);
    }
    let backend = server.backend().name();
    let mut number = 1;
    loop {
        let name = if number == 1 { backend.to_owned() } else { format!("{backend}-{number}") };
        let entry = entry(&name);
        if request.dir.is_none() && home::has_files(&entry.dir) {
            // The files of a lab that was kept.
            number += 1;
            continue;
        }
        match home.claim_name(&entry) {
            Ok(()) => return Ok(entry),
            Err(LabError::Exists { .. }) => number += 1,
            Err(error) => return Err(error),
        }
    }
}

async fn build_lab(
    server: &dyn LabServer,
    request: &UpRequest,
    home: &LabHome<'_>,
    entry: &LabEntry,
    program: &InstalledServer,
    on_progress: &mut dyn FnMut(StartProgress),
) -> Result<Lab, LabError> {
    let api_server = request.with_api_server.then(|| api_server::find_program(home)).transpose()?;
    let mut lab = empty_lab(server, request, entry, program);
    lab.write()?;
    let secret = random_bytes::<32>()?;
    let index = if request.isolated { Some(network::make_bridge(&mut lab)?) } else { None };
    for attempt in 1.. {
        let (locations, reserved) = locate_members(server, request, home, &lab, index)?;
        let tls = lab.tls.clone();
        let setup = cluster_setup(request, &lab.name, tls.as_ref(), &locations, program, &secret)?;
        let token = server.client_token(&setup);
        lab.token_file = token.as_ref().map(|_| lab.dir.join(control::TOKEN_FILE));
        lab.members = describe_members(server, request, &setup, &lab, index);
        // Written before any file of a member, so that `down` can remove everything.
        lab.write()?;
        make_directories(&locations)?;
        write_files(&lab.members)?;
        if let (Some(path), Some(token)) = (&lab.token_file, &token) {
            private::write_private_file(path, token.as_bytes()).map_err(io_error("cannot write", path))?;
        }
        write_certificates(server, request, &lab, &locations)?;
        config::write_config(&lab, &request.quorate)?;
        if attempt == 1 {
            network::connect_members(&lab)?;
        }
        drop(reserved);
        let names: Vec<String> = lab.members.iter().map(|m| m.name.clone()).collect();
        start_members(&mut lab, &names, home)?;
        match wait_until_ready(&lab, &names, Deadline::after(request.timeout), on_progress).await {
            Ok(()) => break,
            Err(LabError::NotReady { log, .. }) if attempt < MAX_ATTEMPTS && is_port_taken(&log) => {
                process::stop_members(&lab, control::DISCARD_STOP_TIMEOUT)?;
                for location in &locations {
                    std::fs::remove_dir_all(location.member_dir())
                        .map_err(io_error("cannot remove", location.member_dir()))?;
                }
            }
            Err(error) => return Err(error),
        }
    }
    if let Some(program) = api_server {
        let deadline = Deadline::after(request.timeout);
        api_server::start_api_server(&mut lab, program, home, deadline, on_progress).await?;
    }
    Ok(lab)
}

/// Every runtime prints the system's message for EADDRINUSE.
fn is_port_taken(log: &[String]) -> bool {
    log.iter().any(|line| line.to_ascii_lowercase().contains("address already in use"))
}

fn empty_lab(
    server: &dyn LabServer,
    request: &UpRequest,
    entry: &LabEntry,
    program: &InstalledServer,
) -> Lab {
    Lab {
        schema: SCHEMA.to_owned(),
        name: entry.name.clone(),
        backend: server.backend().name().to_owned(),
        version: program.version.clone(),
        dir: entry.dir.clone(),
        config: entry.dir.join(config::CONFIG_FILE),
        tls: request.tls.map(|_| TlsPaths::in_dir(entry.dir.join(control::TLS_DIR))),
        network: None,
        partition: Vec::new(),
        members: Vec::new(),
        token_file: None,
    }
}

/// Chooses the addresses and ports of the members. On the loopback interface, the ports are reserved until the servers
/// start.
fn locate_members(
    server: &dyn LabServer,
    request: &UpRequest,
    home: &LabHome<'_>,
    lab: &Lab,
    index: Option<u8>,
) -> Result<(Vec<MemberLocation>, Option<ports::ReservedPorts>), LabError> {
    let roles = server.port_roles();
    let reserved = match index {
        Some(_) => None,
        None => {
            let count = request.nodes * roles.len();
            Some(ports::reserve_ports(count, &ports::port_range(home.env)?, &ports_in_use(home)?)?)
        }
    };
    let locations = (0..request.nodes).map(|position| {
        let name = format!("n{}", position + 1);
        let port = |at: usize| match &reserved {
            Some(reserved) => reserved.ports.get(position * roles.len() + at).copied().unwrap_or_default(),
            None => roles[at].usual,
        };
        MemberLocation {
            address: index
                .map_or_else(|| "127.0.0.1".into(), |index| network::member_address(index, position)),
            ports: roles.iter().enumerate().map(|(at, role)| (role.name.to_owned(), port(at))).collect(),
            data_dir: lab.dir.join(&name).join("data"),
            name,
        }
    });
    Ok((locations.collect(), reserved))
}

/// Ports of members of all labs: a stopped member needs its port again.
pub(super) fn ports_in_use(home: &LabHome<'_>) -> Result<BTreeSet<u16>, LabError> {
    let labs = home.entries()?.into_iter().filter_map(|entry| Lab::read(&entry.dir).ok().flatten());
    Ok(labs.flat_map(|lab| lab.members).flat_map(|member| member.ports.into_values()).collect())
}

fn make_directories(locations: &[MemberLocation]) -> Result<(), LabError> {
    for location in locations {
        private::create_private_dir(&location.data_dir)
            .map_err(io_error("cannot create", &location.data_dir))?;
    }
    Ok(())
}

pub(super) fn write_files(members: &[LabMember]) -> Result<(), LabError> {
    for member in members {
        let dir = member.data_dir.parent().unwrap_or(&member.data_dir);
        for (name, text) in &member.spec.files {
            let path = dir.join(name);
            private::write_private_file(&path, text.as_bytes()).map_err(io_error("cannot write", &path))?;
        }
    }
    Ok(())
}

fn write_certificates(
    server: &dyn LabServer,
    request: &UpRequest,
    lab: &Lab,
    locations: &[MemberLocation],
) -> Result<(), LabError> {
    let (Some(tls), Some(paths)) = (&request.tls, &lab.tls) else { return Ok(()) };
    private::create_private_dir(&paths.dir).map_err(io_error("cannot create", &paths.dir))?;
    let members: Vec<(String, String)> =
        locations.iter().map(|s| (s.name.clone(), s.address.clone())).collect();
    certificates::write_all(
        paths,
        certificates::CertificateOwners { lab: &lab.name, client: "quorate" },
        &members,
        server.certificate_names(),
        request.now,
        tls.days,
    )
}

fn cluster_setup<'a>(
    request: &'a UpRequest,
    lab: &str,
    tls: Option<&'a TlsPaths>,
    locations: &'a [MemberLocation],
    program: &InstalledServer,
    secret: &'a [u8; 32],
) -> Result<ClusterSetup<'a>, LabError> {
    Ok(ClusterSetup {
        program: program.path.clone(),
        version: program.version.clone(),
        // With the same addresses and the same token, members of different labs could join each other.
        token: format!("{lab}-{}", format_hex(&random_bytes::<6>()?)),
        secret,
        locations,
        tls,
        client_cert_auth: request.tls.is_some_and(|tls| tls.client_cert_auth),
        extra_arguments: &request.server_arguments,
    })
}

fn describe_members(
    server: &dyn LabServer,
    request: &UpRequest,
    setup: &ClusterSetup,
    lab: &Lab,
    index: Option<u8>,
) -> Vec<LabMember> {
    let member = |location: &MemberLocation| {
        let endpoint = server.endpoint(location, lab.tls.is_some());
        let mut spec = server.member_spec(location, setup);
        if let Some(sandbox) = request.sandbox {
            spec = sandbox.wrap_server(spec, location, &endpoint, &request.quorate);
        }
        LabMember {
            name: location.name.clone(),
            state: MemberState::Starting,
            pid: None,
            started_ticks: None,
            endpoint,
            address: location.address.clone(),
            ports: location.ports.clone(),
            namespace: index.map(|index| network::member_namespace(index, &location.name)),
            data_dir: location.data_dir.clone(),
            log: lab.dir.join(&location.name).join("server.log"),
            spec,
        }
    };
    setup.locations.iter().map(member).collect()
}

/// Starts these members. The state is saved before and after each start.
pub(super) fn start_members(
    lab: &mut Lab,
    names: &[String],
    home: &LabHome<'_>,
) -> Result<Vec<Child>, LabError> {
    for member in lab.members.iter_mut().filter(|m| names.contains(&m.name)) {
        (member.state, member.pid, member.started_ticks) = (MemberState::Starting, None, None);
    }
    lab.write()?;
    let path = home.env.get("PATH").map(String::as_str);
    let user_home = home.env.get("HOME").map(String::as_str);
    let mut children = Vec::new();
    for position in 0..lab.members.len() {
        if !names.contains(&lab.members[position].name) {
            continue;
        }
        let child = process::spawn_member(lab, &lab.members[position], path, user_home)?;
        let pid = child.id();
        children.push(child);
        let started_ticks = process::started_ticks(pid);
        let member = &mut lab.members[position];
        // A process that has already exited has no start time: mark it as dead, because its pid can be reused.
        (member.pid, member.started_ticks) = (Some(pid), Some(started_ticks.unwrap_or_default()));
        member.state = if started_ticks.is_some() { MemberState::Running } else { MemberState::Dead };
        lab.write()?;
    }
    Ok(children)
}
