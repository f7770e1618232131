//! The members of a cluster with what is found on their machines.

use crate::discovery::{self, InstalledServer, Inventory};
use crate::error::{ErrorChain, format_err};
use crate::facts::{BackendKind, Member};
use crate::failure::Failure;
use crate::host::{Host, HostSpec, open_host};
use crate::service::{RunStatus, Service, ServiceManager};
use crate::target::{DeclaredMember, Target};
use crate::transport::address::Address;
use crate::transport::exchange::connect_tcp;
use crate::transport::{Deadline, block_on};
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::time::Duration;

/// The time limit to learn whether a server listens at an address.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

/// The time limit for one machine: a connection over SSH, and what is read there.
const MACHINE_TIMEOUT: Duration = Duration::from_secs(15);

/// What a machine says of one member's server.
pub type MachineAnswer = Result<InstalledServer, ErrorChain>;

/// Looks for the server of each member on its machine, all at the same time.
pub fn inspect_machines(
    target: &Target,
    hosts: &BTreeMap<String, HostSpec>,
) -> Result<BTreeMap<String, MachineAnswer>, Failure> {
    let mut machines: Vec<&HostSpec> = Vec::new();
    for host in hosts.values() {
        if !machines.contains(&host) {
            machines.push(host);
        }
    }
    let found = block_on(join_all(machines.iter().map(|host| inspect_machine(host))))?;
    let mut answers = BTreeMap::new();
    for (name, host) in hosts {
        let Some(at) = machines.iter().position(|machine| *machine == host) else { continue };
        let endpoint = target.members.get(name).and_then(|declared| declared.endpoint.as_deref());
        let mut answer = pick_server(found[at].as_ref(), name, endpoint, target.backend, hosts)
            .and_then(|server| reject_stranger(server, target.members.get(name)));
        if let (Ok(server), Some(declared)) = (&mut answer, target.members.get(name))
            && server.member.service.is_none()
        {
            server.member.service = block_on(confirm_commands(host, declared))?;
        }
        answers.insert(name.clone(), answer);
    }
    Ok(answers)
}

/// Nothing shows which commands of the user's own start a server, but one of them tells whether it runs.
async fn confirm_commands(at: &HostSpec, declared: &DeclaredMember) -> Option<ServiceManager> {
    let service = declared.service.as_ref().filter(|s| matches!(s, ServiceManager::Commands(_)))?;
    let host = open_host(at).ok()?;
    let status = Service::new(host.as_ref(), service, None).status(Deadline::after(MACHINE_TIMEOUT)).await;
    matches!(status, Ok(RunStatus::Running)).then(|| service.clone())
}

async fn inspect_machine(at: &HostSpec) -> Result<Inventory, ErrorChain> {
    let host: Box<dyn Host> = open_host(at)?;
    let deadline = Deadline::after(MACHINE_TIMEOUT);
    discovery::find_servers(host.as_ref(), at, true, deadline).await.map_err(ErrorChain::from)
}

fn has_other_port(server: &InstalledServer, endpoint: Option<&str>) -> bool {
    endpoint.is_some_and(|url| url.rsplit(':').next() != server.endpoint.rsplit(':').next())
}

/// While a member is down, the only server of its name may be that of another cluster.
fn reject_stranger(server: InstalledServer, declared: Option<&DeclaredMember>) -> MachineAnswer {
    let is_stranger = declared.is_some_and(|declared| {
        declared.data_dir.is_some()
            && declared.data_dir != server.member.data_dir
            && has_other_port(&server, declared.endpoint.as_deref())
    });
    if is_stranger {
        let found = &server.endpoint;
        return Err(format_err!(
            "only a server with another data directory and port was found there, at {found}"
        ));
    }
    Ok(server)
}

/// The server with this name, else the only one of its system that is not another member.
fn pick_server(
    found: Result<&Inventory, &ErrorChain>,
    name: &str,
    endpoint: Option<&str>,
    backend: BackendKind,
    members: &BTreeMap<String, HostSpec>,
) -> MachineAnswer {
    let found = found.map_err(Clone::clone)?;
    let of_system: Vec<&InstalledServer> =
        found.servers.iter().filter(|server| server.backend == backend).collect();
    // Two clusters on one machine can have the same names, but not the same ports.
    let by_name = of_system
        .iter()
        .filter(|server| server.name == name)
        .min_by_key(|server| has_other_port(server, endpoint));
    let complete = |server: &InstalledServer| match server.find_denial() {
        Some(denial) => Err(format_err!("{denial}: use --sudo")),
        None => Ok(server.clone()),
    };
    let denied = found.denied.iter().find(|denial| denial.backend == backend);
    match (by_name, of_system.as_slice()) {
        (Some(server), _) => complete(server),
        (None, _) if let Some(denial) = denied => Err(format_err!("{denial}: use --sudo")),
        (None, [only]) if members.contains_key(&only.name) => {
            Err(format_err!("only the server of {} was found there", only.name))
        }
        (None, [only]) => complete(only),
        (None, []) => {
            let forbidden = found
                .forbidden
                .as_ref()
                .map(|path| format!("only root may read {} there: use --sudo", path.display()));
            let why = forbidden.or_else(|| found.unused.first().cloned());
            Err(ErrorChain::msg(
                why.unwrap_or_else(|| format!("no server of {} was found there", backend.name())),
            ))
        }
        (None, several) => {
            Err(format_err!("{} servers were found there, but no server is named {name}", several.len()))
        }
    }
}

/// The name or IP address of a member's machine: of its peer address, else of its client address.
pub fn find_machine_name(member: &Member) -> Option<String> {
    let urls = member.peer_urls.iter().chain(&member.endpoint).chain(&member.client_urls);
    urls.filter_map(|url| Address::parse(url.trim_start_matches("zk://"), false, 1).ok())
        .map(|address| address.host)
        .find(|host| !matches!(host.as_str(), "127.0.0.1" | "::1" | "localhost"))
}

/// In a copy of the config file on another machine, a loopback address would be that of another member. It stays if the server
/// listens only there, and with TLS, because its certificate may have no other name.
pub fn replace_loopback_endpoints(target: &Target, members: &mut [Member]) -> Result<(), Failure> {
    if target.endpoints.iter().any(|url| url.contains("https://") || url.contains("+tls://"))
        || target.tls.ca.is_some()
    {
        return Ok(());
    }
    for member in members {
        let (Some(host), Some(endpoint)) = (find_machine_name(member), &mut member.endpoint) else {
            continue;
        };
        let Some(own) = Address::parse(endpoint, false, 1).ok().filter(Address::is_loopback) else {
            continue;
        };
        let public = Address { host, ..own.clone() };
        if block_on(async {
            connect_tcp(&Default::default(), &public, Deadline::after(CONNECT_TIMEOUT)).await.is_ok()
        })? {
            *endpoint = endpoint.replace(&own.authority(), &public.authority());
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stopped_member_does_not_get_the_server_of_another() {
        let server = InstalledServer {
            pid: None,
            unread: None,
            backend: BackendKind::Etcd,
            name: "n1".into(),
            endpoint: String::new(),
            tls: Default::default(),
            member: Default::default(),
            process_path: None,
            paths: Default::default(),
            peers: Default::default(),
            java_properties: Default::default(),
            consul: None,
            vault: None,
            found_as: String::new(),
        };
        let at =
            |port: &str| InstalledServer { endpoint: format!("http://127.0.0.1:{port}"), ..server.clone() };
        let twins = Inventory { servers: vec![at("2379"), at("3379")], ..Inventory::default() };
        let own =
            pick_server(Ok(&twins), "n1", Some("http://10.0.0.1:3379"), BackendKind::Etcd, &BTreeMap::new());
        assert_eq!(own.map(|server| server.endpoint), Ok(at("3379").endpoint));
        let unread = Some(crate::host::launch::Denied::Variables);
        let partial =
            Inventory { servers: vec![InstalledServer { unread, ..server.clone() }], ..Inventory::default() };
        let refused = pick_server(Ok(&partial), "n1", None, BackendKind::Etcd, &BTreeMap::new());
        assert!(refused.is_err_and(|why| why.to_string().ends_with("use --sudo")));
        let found = Inventory { servers: vec![server], ..Inventory::default() };
        let pick = |names: &[&str]| {
            let members = names.iter().map(|name| ((*name).to_owned(), HostSpec::Local)).collect();
            pick_server(Ok(&found), "n2", None, BackendKind::Etcd, &members).map(|server| server.name)
        };
        assert_eq!(pick(&["n1", "n2"]), Err(format_err!("only the server of n1 was found there")));
        assert_eq!(pick(&["n2"]), Ok("n1".to_owned()));
    }
}
