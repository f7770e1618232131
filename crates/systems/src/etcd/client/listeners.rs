//! The sockets of a member, probed without credentials: those it advertises, the one it answered on, and those that its
//! start arguments reveal. A second `http://` client listener beside a mutual-TLS one is visible only there: etcd ignores
//! the certificate flags for it (embed/etcd.go `configureClientListeners`).

use super::peer_port::PeerResponse;
use super::response::MemberStatus;
use super::{Etcd, connect, query};
use crate::backend::connection::is_settled;
use crate::backend::membership::ListedMembers;
use crate::dialer::Dialer;
use crate::facts::*;
use crate::port_probe::anonymous::{Socket, probe_socket};
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::limits::MAX_ADDRESSES;
use futures_util::future::join_all;
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// What was found on sockets of one member.
#[derive(Debug, Default, Clone)]
pub(super) struct MemberListeners {
    member_id: String,
    /// Address of a member that gave no status: its id is not known.
    client: Option<Address>,
    listeners: Vec<Listener>,
    /// Whether the peer port serves the client API; `None` if it was not probed.
    serves_clients: Option<Observed<bool>>,
}

/// Sockets that are already probed: a member may be reached through two addresses.
#[derive(Debug, Default)]
pub(super) struct ClaimedSockets(BTreeSet<(&'static str, String)>);

impl ClaimedSockets {
    fn claim_new(&mut self, mut sockets: Vec<Socket>) -> Vec<Socket> {
        sockets.retain(|socket| {
            self.0.len() < MAX_ADDRESSES && self.0.insert((socket.kind.name(), socket.address.authority()))
        });
        sockets
    }
}

/// Sockets in the member lists of `statuses`, and the one that answered. Empty if the member did not answer.
pub(super) fn advertised_sockets(
    status: &MemberStatus,
    statuses: &[Arc<MemberStatus>],
    peer_list: Option<&ListedMembers>,
    claimed: &mut ClaimedSockets,
) -> Vec<Socket> {
    let Ok(answer) = &status.answer else { return Vec::new() };
    let mut sockets = vec![new_socket(ListenerKind::Client, status.address.clone())];
    // A learner serves no member list: the others know its sockets.
    let mut lists = statuses.iter().filter_map(|status| status.members.as_ref().ok()).chain(peer_list);
    if let Some(listed) = lists.find_map(|list| list.get(&answer.member_id)) {
        // A Unix socket that a member advertises is not opened.
        sockets.extend(
            parse_sockets(ListenerKind::Client, &listed.client_urls, 2379)
                .filter(|socket| !socket.address.is_socket()),
        );
        // Plaintext peer ports are probed by `peer_port_sockets`.
        let peer_sockets = parse_sockets(ListenerKind::Peer, &listed.peer_urls, 2380);
        sockets.extend(peer_sockets.filter(|socket| socket.address.tls));
    }
    claimed.claim_new(sockets)
}

/// The plaintext peer port that gave this response, and the member among `statuses` that listens there.
pub(super) fn peer_port_sockets(
    response: &PeerResponse,
    statuses: &[Arc<MemberStatus>],
    peer_list: Option<&ListedMembers>,
    claimed: &mut ClaimedSockets,
) -> Option<(Arc<MemberStatus>, Vec<Socket>)> {
    let address = Address::parse(&response.url, false, 2380).ok().filter(|address| !address.tls)?;
    let listens_there = |id: &str| {
        let lists = statuses.iter().filter_map(|status| status.members.as_ref().ok()).chain(peer_list);
        lists.filter_map(|list| list.get(id)).any(|member| member.peer_urls.contains(&response.url))
    };
    let status = statuses
        .iter()
        .find(|status| status.answer.as_ref().is_ok_and(|answer| listens_there(&answer.member_id)))?;
    let socket = Socket { answered: response.has_answered(), ..new_socket(ListenerKind::Peer, address) };
    Some((status.clone(), claimed.claim_new(vec![socket])))
}

fn parse_sockets(kind: ListenerKind, urls: &[String], port: u16) -> impl Iterator<Item = Socket> {
    let addresses = urls.iter().filter_map(move |url| Address::parse(url, false, port).ok());
    addresses.map(move |address| new_socket(kind, address))
}

fn new_socket(kind: ListenerKind, address: Address) -> Socket {
    let path = if kind == ListenerKind::Metrics { "/metrics" } else { "/version" };
    Socket::new(kind, address, path)
}

/// Sockets that only the start arguments reveal.
pub(super) fn sockets_in_vars(
    status: &MemberStatus,
    vars: &Observed<EtcdVars>,
    claimed: &mut ClaimedSockets,
) -> Vec<Socket> {
    vars.known().map_or_else(Vec::new, |vars| claimed.claim_new(sockets_in_arguments(vars, &status.address)))
}

fn sockets_in_arguments(vars: &EtcdVars, answered: &Address) -> Vec<Socket> {
    let flags = [
        ("listen-client-urls", ListenerKind::Client),
        ("listen-client-http-urls", ListenerKind::Client),
        ("listen-metrics-urls", ListenerKind::Metrics),
    ];
    let urls = flags.iter().flat_map(|(flag, kind)| {
        vars.flag_value(flag).unwrap_or_default().split(',').map(move |url| (*kind, url))
    });
    urls.filter_map(|(kind, url)| {
        let address = Address::parse(url, false, 2379).ok()?.to_dialled(answered)?;
        Some(Socket { unsure: true, ..new_socket(kind, address) })
    })
    .collect()
}

/// Peer URLs of the member and of those that it was started with.
pub(super) fn peer_urls_in_arguments(vars: &EtcdVars) -> Vec<String> {
    let own = vars.flag_value("initial-advertise-peer-urls").unwrap_or_default().split(',');
    let cluster = vars.flag_value("initial-cluster").unwrap_or_default().split(',');
    let others = cluster.filter_map(|member| member.split_once('=').map(|(_, url)| url));
    own.chain(others).filter(|url| url.contains("://")).map(str::to_owned).collect()
}

/// Probes sockets of one member; `None` if there are none.
pub(super) fn probe_sockets<'a>(
    etcd: &'a Etcd,
    status: &Arc<MemberStatus>,
    sockets: Vec<Socket>,
    deep: bool,
    deadline: Deadline,
) -> Option<impl Future<Output = MemberListeners> + use<'a>> {
    if sockets.is_empty() {
        return None;
    }
    let status = status.clone();
    let dialer = &etcd.connection.credentials.dialer;
    let id = status.answer.as_ref().map(|answer| answer.member_id.clone()).unwrap_or_default();
    let key = (id, sockets.iter().map(|socket| socket.address.clone()).collect());
    let is_lasting = |found: &MemberListeners| found.listeners.iter().all(is_settled);
    Some(etcd.connection.reuse(&etcd.kept.listeners, key, is_lasting, move || async move {
        let probes =
            sockets.iter().map(|socket| probe_socket(dialer, socket, &status.address, deep, deadline));
        let listeners: Vec<Listener> = join_all(probes).await.into_iter().flatten().collect();
        let Ok(answer) = &status.answer else {
            return MemberListeners { listeners, ..MemberListeners::default() };
        };
        let peer_socket = sockets.iter().find(|socket| socket.kind == ListenerKind::Peer);
        let peer_listener = listeners.iter().find(|listener| listener.kind == ListenerKind::Peer);
        let serves_clients = match (peer_socket, peer_listener) {
            (Some(socket), Some(listener)) => Some(
                probe_client_api(dialer, &answer.version, socket.address.clone(), listener, deadline).await,
            ),
            _ => None,
        };
        MemberListeners { member_id: answer.member_id.clone(), client: None, listeners, serves_clients }
    }))
}

/// Probes the TLS sockets of a member that gives no status at `client`: its certificates may be the reason.
pub(super) async fn probe_unanswered(
    dialer: &Dialer,
    client: Address,
    own: bool,
    peer_urls: Vec<String>,
    deadline: Deadline,
) -> MemberListeners {
    let own = own.then(|| new_socket(ListenerKind::Client, client.clone()));
    let peers = parse_sockets(ListenerKind::Peer, &peer_urls, 2380);
    let sockets: Vec<Socket> = own.into_iter().chain(peers).filter(|socket| socket.address.tls).collect();
    let probes = sockets.iter().map(|socket| probe_socket(dialer, socket, &client, false, deadline));
    let listeners = join_all(probes).await.into_iter().flatten().collect();
    MemberListeners { client: Some(client), listeners, ..MemberListeners::default() }
}

/// Whether the process listens on every interface at this listener's port, whatever address we dialled.
fn listens_on_all_interfaces(vars: &EtcdVars, listener: &Listener) -> bool {
    let flag = match listener.kind {
        ListenerKind::Client => "listen-client-urls",
        ListenerKind::Peer => "listen-peer-urls",
        ListenerKind::Metrics => "listen-metrics-urls",
        ListenerKind::Grpc => return false,
    };
    let urls = vars.flag_value(flag).unwrap_or_default().split(',');
    let listens = urls.filter_map(|url| Address::parse(url, false, 2379).ok());
    listens.into_iter().any(|a| a.is_unspecified() && listener.address.ends_with(&format!(":{}", a.port)))
}

/// Whether the peer port serves the gRPC client API without credentials.
async fn probe_client_api(
    dialer: &Dialer,
    version: &str,
    address: Address,
    listener: &Listener,
    deadline: Deadline,
) -> Observed<bool> {
    match &listener.anonymous {
        Observed::Unknown(why) => return Observed::unknown(why),
        Observed::Known(false) => return Observed::Known(false),
        Observed::Known(true) => {}
    }
    // 3.6 stopped serving it there (CHANGELOG-3.6, embed/etcd.go servePeers).
    if super::parse::is_at_least_3_6(version) {
        return Observed::Known(false);
    }
    let address = Address { tls: listener.plaintext.known() == Some(&false), ..address };
    let client = match connect::connect_anonymously(dialer, &address, deadline).await {
        Ok(client) => client,
        Err(trouble) => return Observed::unknown(trouble),
    };
    match query::fetch_status(&client, deadline).await {
        Ok(_) => Observed::Known(true),
        Err(trouble) => match trouble.kind {
            // A refusal in etcd's own words comes from its client API.
            TroubleKind::Unauthenticated | TroubleKind::PermissionDenied | TroubleKind::ServerError => {
                Observed::Known(true)
            }
            TroubleKind::WrongService | TroubleKind::Garbage => Observed::Known(false),
            _ => Observed::unknown(trouble),
        },
    }
}

/// Adds what was found on the sockets to the members that own them.
pub(super) fn add_listeners(
    found: Vec<MemberListeners>,
    common: &mut CommonFacts,
    natives: &mut [EtcdMember],
    now: Timestamp,
) {
    let (answered, unanswered): (Vec<_>, Vec<_>) =
        found.into_iter().partition(|found| found.client.is_none());
    add_answered_listeners(answered, common, natives);
    for MemberListeners { client, listeners, .. } in unanswered {
        let Some(url) = client.map(|client| client.url()) else { continue };
        if let Some(trouble) = find_expired_peer(&listeners, now) {
            replace_silence(common, &url, &trouble);
        }
        // Before it answers, a declared member has no id.
        if let Some(owner) = common.members.iter_mut().find(|member| member.endpoint.as_ref() == Some(&url)) {
            listeners.iter().for_each(|listener| add_listener(&mut owner.listeners, listener));
        }
    }
}

fn add_listener(known: &mut Vec<Listener>, listener: &Listener) {
    if !known.iter().any(|other| other.kind == listener.kind && other.address == listener.address) {
        known.push(listener.clone());
    }
}

fn add_answered_listeners(found: Vec<MemberListeners>, common: &mut CommonFacts, natives: &mut [EtcdMember]) {
    let mut by_member = group_by_member(found, natives);
    for native in natives {
        let serves_clients = by_member.get(&native.id).and_then(|found| found.serves_clients.clone());
        let Some(serves_clients) = serves_clients else { continue };
        match &mut native.peer {
            Observed::Known(peer) => peer.serves_clients = serves_clients,
            // A port that serves clients is reported even if nothing else could be read from it.
            Observed::Unknown(_) if serves_clients == Observed::Known(true) => {
                native.peer = Observed::Known(EtcdPeerView { serves_clients, ..EtcdPeerView::default() });
            }
            Observed::Unknown(_) => {}
        }
    }
    // A server that only has the id of a member comes after it, and gets none.
    for member in common.members.iter_mut().chain(&mut common.unlisted) {
        member.listeners = by_member.remove(&member.id).map(|found| found.listeners).unwrap_or_default();
    }
}

/// A member whose peer certificate has expired is refused by the others, and serves no clients before it has joined them.
fn find_expired_peer(listeners: &[Listener], now: Timestamp) -> Option<Trouble> {
    let peers = listeners.iter().filter(|listener| listener.kind == ListenerKind::Peer);
    let mut leaves = peers.filter_map(|listener| Some((&listener.address, listener.chain.known()?.first()?)));
    let (address, leaf) = leaves.find(|(_, leaf)| leaf.not_after < now)?;
    let detail = format!(
        "its client port does not answer, and the certificate of its peer port {address} expired on {}: the other \
         members refuse it",
        leaf.not_after.strftime("%Y-%m-%d")
    );
    Some(Trouble::new(TroubleKind::PeerCertificateExpired, detail))
}

/// Names the cause where a client URL was only silent.
fn replace_silence(common: &mut CommonFacts, url: &String, cause: &Trouble) {
    let is_silence =
        |trouble: &Trouble| trouble.kind.means_hung() || trouble.kind == TroubleKind::ConnectTimeout;
    for endpoint in common.endpoints.iter_mut().filter(|endpoint| endpoint.url == *url) {
        if endpoint.reach.trouble().is_some_and(is_silence) {
            endpoint.reach = Reachability::Failed(cause.clone());
        }
    }
    for member in common.members.iter_mut().filter(|member| member.endpoint.as_ref() == Some(url)) {
        if member.trouble.as_ref().is_some_and(is_silence) {
            member.trouble = Some(cause.clone());
        }
    }
}

/// By member id. A socket probed at loopback is reachable for others if the process listens on every interface.
fn group_by_member(found: Vec<MemberListeners>, natives: &[EtcdMember]) -> BTreeMap<String, MemberListeners> {
    let mut members: BTreeMap<String, MemberListeners> = BTreeMap::new();
    for found in found {
        let member = members.entry(found.member_id.clone()).or_default();
        found.listeners.iter().for_each(|listener| add_listener(&mut member.listeners, listener));
        member.serves_clients = member.serves_clients.take().or(found.serves_clients);
    }
    for (id, found) in &mut members {
        if let Some(vars) = natives.iter().find(|n| n.id == *id).and_then(|n| n.vars.known()) {
            for listener in &mut found.listeners {
                listener.loopback &= !listens_on_all_interfaces(vars, listener);
            }
        }
    }
    members
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sockets_seen_from(answered: &str, flags: &[&str]) -> Vec<(ListenerKind, String)> {
        let vars = EtcdVars {
            cmdline: std::iter::once("etcd").chain(flags.iter().copied()).map(str::to_owned).collect(),
            ..EtcdVars::default()
        };
        let answered = Address::parse(answered, false, 2379).expect("an address");
        sockets_in_arguments(&vars, &answered).into_iter().map(|s| (s.kind, s.address.authority())).collect()
    }

    #[test]
    fn start_arguments_reveal_sockets() {
        let flags = [
            "--listen-client-urls=https://0.0.0.0:2379,http://127.0.0.1:2381",
            "--listen-metrics-urls",
            "http://10.0.0.1:2382",
        ];
        let far = sockets_seen_from("10.0.0.1", &flags);
        assert_eq!(
            far,
            [
                (ListenerKind::Client, "10.0.0.1:2379".to_owned()),
                (ListenerKind::Metrics, "10.0.0.1:2382".to_owned())
            ]
        );
        let near = sockets_seen_from("127.0.0.1", &flags);
        assert!(near.contains(&(ListenerKind::Client, "127.0.0.1:2381".to_owned())));
    }
}
