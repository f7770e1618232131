//! Connections by client: from the sockets of a member's machine, and from the server's own list.

use super::Measurement;
use super::place::{Place, Server};
use super::process::Looks;
use super::traffic::Traffic;
use crate::address::Address;
use crate::backend::usage::{FurtherSettings, ListedConnection, UsageSource};
use crate::error::{ErrorChain, bail};
use crate::facts::Member;
use crate::facts::activity::{Client, Clients};
use crate::format::process::{ProcessFiles, SocketTable};
use futures_util::future::join_all;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

/// Numbers of connections.
type ByProgram<'a> = BTreeMap<&'a String, u64>;

const MAX_CLIENTS: usize = 20;
/// So many of them are looked up among the pods or containers.
const NAMED_CLIENTS: usize = 5;
/// For names, which only add to the addresses.
const NAMING_TIME: Duration = Duration::from_millis(700);
/// Prints the name of each process, and the sockets that it has open.
const SOCKET_OWNERS: &str = r#"
cd /proc || exit 1
grep -s '' [0-9]*/comm /dev/null
find [0-9]*/fd -lname 'socket:*' -printf '%h:%l\n' 2>/dev/null
exit 0
"#;
/// The connections of this program do not count as client load.
const OWN_PROGRAM: &str = "quorate";

pub(super) fn list_ports<'a>(urls: impl IntoIterator<Item = &'a String>) -> Vec<u16> {
    let parse = |url: &String| Address::parse(url.rsplit("://").next()?, false, 0).ok();
    urls.into_iter().filter_map(parse).map(|address| address.port).collect()
}

pub(super) async fn count_sockets(
    server: &Server,
    looks: &Looks,
    traffic: Option<&Traffic>,
    member: &Member,
    run: &Measurement<'_>,
) -> Result<Clients, ErrorChain> {
    let [before, now] =
        [&looks.first, &looks.last].map(|text| SocketTable::parse(&ProcessFiles::parse(text)));
    let mut listeners = now.list_listeners(&list_ports(
        member.client_urls.iter().chain(&member.endpoint).chain(&member.peer_urls),
    ));
    if !super::has_clients_at_peer_port(run.facts.common.backend) {
        let peer_ports = list_ports(&member.peer_urls);
        listeners.retain(|listener| !peer_ports.contains(&listener.port()));
    }
    if listeners.is_empty() {
        bail!(
            "its sockets were not found: run quorate as root or as the user of the server, or add `sudo = true` to its `host`"
        );
    }
    let programs = name_programs(server, &now, &listeners, run).await;
    let mut clients = group_sockets(&before, &now, &listeners, &programs, traffic);
    if let Place::Container(platform, _) = &server.place {
        let deadline = run.deadline().limited_to(NAMING_TIME.max(run.timeout / 3));
        let name = async |client: &mut Client| {
            if let Some(address) =
                client.address.parse().ok().filter(|address: &IpAddr| !address.is_loopback())
            {
                client.program = platform.name_address(address, deadline).await;
            }
        };
        join_all(clients.addresses.iter_mut().take(NAMED_CLIENTS).map(name)).await;
    }
    Ok(clients)
}

/// By the client's end of a connection, for clients on the same machine.
async fn name_programs(
    server: &Server,
    table: &SocketTable,
    listeners: &[SocketAddr],
    run: &Measurement<'_>,
) -> BTreeMap<SocketAddr, String> {
    let dialled: BTreeMap<u64, SocketAddr> = table
        .list_dialled(listeners)
        .filter(|socket| socket.inode != 0)
        .map(|socket| (socket.inode, socket.local))
        .collect();
    if dialled.is_empty() || matches!(server.place, Place::Container(..)) {
        return BTreeMap::new();
    }
    let text = server
        .place
        .read_text(SOCKET_OWNERS, &[], run.deadline().limited_to(NAMING_TIME.max(run.timeout / 3)))
        .await
        .unwrap_or_default();
    let names: BTreeMap<&str, &str> = text.lines().filter_map(|line| line.split_once("/comm:")).collect();
    let read = |line: &str| {
        let (pid, inode) = line.strip_suffix(']')?.split_once("/fd:socket:[")?;
        let is_own = server.place.is_here() && pid.parse() == Ok(std::process::id());
        let name = if is_own { OWN_PROGRAM } else { names.get(pid)? };
        Some((*dialled.get(&inode.parse().ok()?)?, name.to_owned()))
    };
    text.lines().filter_map(read).collect()
}

fn group_sockets(
    before: &SocketTable,
    now: &SocketTable,
    listeners: &[SocketAddr],
    programs: &BTreeMap<SocketAddr, String>,
    traffic: Option<&Traffic>,
) -> Clients {
    // An end that has closed first stays in the table for a minute: that of the server, or that of a local client.
    let list_ends = |table: &SocketTable| -> BTreeSet<(SocketAddr, u16)> {
        let accepted = table.list_accepted(listeners).map(|socket| (socket.remote, socket.local.port()));
        accepted
            .chain(table.list_dialled(listeners).map(|socket| (socket.local, socket.remote.port())))
            .collect()
    };
    let own: BTreeSet<SocketAddr> =
        now.list_dialled(listeners).filter(|socket| now.is_own(socket)).map(|socket| socket.local).collect();
    let is_client = |end: &SocketAddr| {
        !own.contains(end) && programs.get(end).is_none_or(|program| program != OWN_PROGRAM)
    };
    let mut groups = BTreeMap::<(IpAddr, u16), (Client, BTreeMap<&String, u64>)>::new();
    let mut clients = Clients::default();
    for socket in now.list_accepted(listeners).filter(|socket| socket.is_open() && is_client(&socket.remote))
    {
        let (client, by_program) = groups.entry((socket.remote.ip(), socket.local.port())).or_default();
        client.connections += 1;
        if let Some((received, sent)) = traffic.and_then(|traffic| traffic.find_rates(socket)) {
            *client.received_bytes_per_second.get_or_insert(0.0) += received;
            *client.sent_bytes_per_second.get_or_insert(0.0) += sent;
        }
        if let Some(program) = programs.get(&socket.remote) {
            *by_program.entry(program).or_default() += 1;
        }
        clients.connections += 1;
        clients.waiting += u64::from(socket.inode == 0);
    }
    for (end, port) in list_ends(now).difference(&list_ends(before)).filter(|(end, _)| is_client(end)) {
        groups.entry((end.ip(), *port)).or_default().0.opened += 1;
    }
    let complete =
        |((address, port), (client, by_program)): ((IpAddr, u16), (Client, ByProgram<'_>))| Client {
            address: address.to_string(),
            port: Some(port),
            program: by_program
                .into_iter()
                .max_by_key(|(_, count)| *count)
                .map(|(program, _)| program.clone()),
            ..client
        };
    clients.addresses = groups.into_iter().map(complete).collect();
    clients.addresses.sort_by_key(|client| Reverse(client.connections.max(client.opened)));
    clients
}

/// `None` if the system has no list of its connections.
pub(super) async fn list_twice<'a>(
    source: &dyn UsageSource,
    member: &'a Member,
    run: &Measurement<'a>,
) -> Option<Result<Clients, ErrorChain>> {
    let at = run.ask(member).ok()?;
    let first = match source.list_connections(at, false, run.deadline()).await? {
        Ok(first) => first,
        Err(why) => return Some(Err(why)),
    };
    let began = run.now();
    run.wait_until_left(Duration::ZERO).await;
    let last = source.list_connections(at, run.options.deep, run.deadline()).await?;
    Some(last.map(|last| group_listed(&first, &last, run.now().duration_since(began).as_secs_f64())))
}

fn group_listed(first: &[ListedConnection], last: &[ListedConnection], seconds: f64) -> Clients {
    let before: BTreeMap<&String, u64> =
        first.iter().map(|connection| (&connection.socket, connection.requests)).collect();
    let mut groups = BTreeMap::<String, Client>::new();
    for connection in last {
        let host = connection.socket.rsplit_once(':').unwrap_or_default().0.trim_matches(['[', ']']);
        let address =
            host.parse::<IpAddr>().map_or_else(|_| host.to_owned(), |ip| ip.to_canonical().to_string());
        let client = groups.entry(address.clone()).or_insert_with(|| Client { address, ..Client::default() });
        let earlier = before.get(&connection.socket);
        client.connections += 1;
        client.opened += u64::from(earlier.is_none());
        *client.requests_per_second.get_or_insert(0.0) +=
            connection.requests.saturating_sub(earlier.copied().unwrap_or_default()) as f64
                / seconds.max(0.001);
        client.watches = connection.watches.map(|watches| watches + client.watches.unwrap_or_default());
    }
    Clients { connections: last.len() as u64, waiting: 0, addresses: groups.into_values().collect() }
}

/// The sockets also show connections without a session; only the server knows requests and watches.
pub(super) fn join_sources(
    sockets: Result<Clients, ErrorChain>,
    listed: Option<Result<Clients, ErrorChain>>,
    settings: &FurtherSettings,
    member: &Member,
) -> Result<Clients, ErrorChain> {
    let mut clients = match (sockets, listed) {
        (Ok(mut clients), Some(Ok(listed))) => {
            for known in listed.addresses {
                if let Some(client) =
                    clients.addresses.iter_mut().find(|client| client.address == known.address)
                {
                    (client.requests_per_second, client.watches) = (known.requests_per_second, known.watches);
                }
            }
            clients
        }
        (Ok(clients), _) | (Err(_), Some(Ok(clients))) => clients,
        (Err(why), None | Some(Err(_))) => return Err(why),
    };
    let (client_ports, peer_ports) =
        (list_ports(member.client_urls.iter().chain(&member.endpoint)), list_ports(&member.peer_urls));
    for client in &mut clients.addresses {
        client.limit = match client.port {
            Some(port) if peer_ports.contains(&port) => settings.peer_limit,
            Some(port) if !client_ports.contains(&port) => None,
            Some(_) | None => settings.client_limit,
        };
    }
    let weigh = |client: &Client| {
        let bytes = client.received_bytes_per_second.unwrap_or_default()
            + client.sent_bytes_per_second.unwrap_or_default();
        client
            .connections
            .max(client.opened)
            .max(client.requests_per_second.unwrap_or_default().max(bytes / 1000.0) as u64)
    };
    clients
        .addresses
        .sort_by_key(|client| Reverse(weigh(client).max(client.watches.unwrap_or_default() / 100)));
    clients.addresses.truncate(MAX_CLIENTS);
    Ok(clients)
}
