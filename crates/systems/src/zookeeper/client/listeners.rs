//! The sockets of a server, probed without credentials: client ports by a four-letter word, peer ports by a TLS handshake. An
//! election port takes any eight bytes for a server's id: nothing is sent there unless the leader's quorum port speaks TLS.

use super::parse::{self, WordAnswer};
use super::response::ServerResponse;
use super::{Zookeeper, client_port};
use crate::backend::connection::is_settled;
use crate::dialer::Dialer;
use crate::facts::{Listener, ListenerKind, Observed, Reason, TroubleKind, ZookeeperQuorumPort};
use crate::port_probe::anonymous::{Socket, TlsProbe, plaintext_listener, probe_tls, unknown_listener};
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::exchange::{Reply, connect_probe, connect_tls, request_until_closed};
use crate::transport::tls::{CertificateRequest, ChainCapture, TlsMaterial, anonymous_config};
use std::time::Duration;

/// A firewall may drop the connection, and a JVM is slow with its first handshake.
const SECURE_PORT_TIMEOUT: Duration = Duration::from_secs(1);

fn new_socket(kind: ListenerKind, address: &Address) -> Socket {
    Socket::new(kind, address.clone(), "/")
}

/// The client port that answered, and a second one that the settings reveal.
pub(super) async fn probe_client_ports(
    zookeeper: &Zookeeper,
    response: &ServerResponse,
    deadline: Deadline,
) -> Vec<Listener> {
    let address = &response.address;
    if !address.tls {
        let plaintext = plaintext_listener(&new_socket(ListenerKind::Client, address), true);
        return std::iter::once(plaintext)
            .chain(probe_secure_port(zookeeper, response, deadline).await)
            .collect();
    }
    let plaintext = async {
        let address = find_other_port(response)?;
        let answers = answers_plaintext(zookeeper, &address, deadline).await;
        let listener = plaintext_listener(&new_socket(ListenerKind::Client, &address), true);
        answers.then(|| Listener {
            loopback: listener.loopback || is_listed_on_loopback(response, address.port),
            ..listener
        })
    };
    let probe = || probe_client_tls(zookeeper, address, deadline);
    let tls = zookeeper.connection.reuse(&zookeeper.kept_listeners, address.clone(), is_settled, probe);
    let (tls, plaintext) = futures_util::future::join(tls, plaintext).await;
    std::iter::once(tls).chain(plaintext).collect()
}

/// The TLS port of a server that was reached in plaintext, if it presents a certificate.
async fn probe_secure_port(
    zookeeper: &Zookeeper,
    response: &ServerResponse,
    deadline: Deadline,
) -> Option<Listener> {
    let address = find_other_port(response)?;
    let deadline = zookeeper.connection.credentials.dialer.limit_probe(deadline, SECURE_PORT_TIMEOUT);
    let probe = || probe_client_tls(zookeeper, &address, deadline);
    let listener =
        zookeeper.connection.reuse(&zookeeper.kept_listeners, address.clone(), is_settled, probe).await;
    // Clients of the secure port need not use the host name of the plain port.
    let listener = Listener { name_mismatch: Observed::Known(None), ..listener };
    listener.chain.known().is_some_and(|chain| !chain.is_empty()).then_some(listener)
}

/// A port-forward also reaches a port that the `server.N` lines keep on the loopback.
fn is_listed_on_loopback(response: &ServerResponse, port: u16) -> bool {
    let is_loopback =
        |client: &str| Address::parse(client, false, 0).is_ok_and(|at| at.is_loopback() && at.port == port);
    let list = response.conf_list.as_ref().or(response.session.config.known());
    list.is_some_and(|list| {
        !list.servers.is_empty()
            && list.servers.values().all(|line| line.client.as_deref().is_some_and(is_loopback))
    })
}

/// The plaintext client port of a server that was reached over TLS, or the other way round.
fn find_other_port(response: &ServerResponse) -> Option<Address> {
    let tls = !response.address.tls;
    let key = if tls { "secureClientPort" } else { "clientPort" };
    let settings = [&response.admin.running, &response.conf, &response.local.file];
    let configured = settings.iter().find_map(|map| map.known()?.get(key)?.parse::<u16>().ok());
    let is_other = |port: &u16| *port > 0 && *port != response.address.port;
    let port = configured.filter(is_other).or_else(|| find_listed_port(response).filter(is_other))?;
    Some(Address { tls, port, ..response.address.clone() })
}

/// Since 3.10, a server's line can have both ports, and `conf` then tells only one of them.
fn find_listed_port(response: &ServerResponse) -> Option<u16> {
    let own = &response.address;
    let pairs = super::response::own_member_list(response).known()?.servers.values().filter_map(|line| {
        let parse = |tls| Address::parse(line.find_client(tls)?, tls, 0).ok();
        Some((parse(own.tls).filter(|listed| listed.port == own.port)?, parse(!own.tls)?))
    });
    pairs.min_by_key(|(listed, _)| listed.host != own.host).map(|(_, other)| other.port)
}

/// A server answers the word only to clients that it accepts.
async fn probe_client_tls(zookeeper: &Zookeeper, address: &Address, deadline: Deadline) -> Listener {
    let _turn = zookeeper.client_ports.take_turn(address, deadline).await;
    let capture = ChainCapture::default();
    let request = CertificateRequest::default();
    let config = anonymous_config(&capture, &request, &[], None);
    let connected = match connect_probe(&zookeeper.connection.credentials.dialer, address, deadline).await {
        Ok(stream) => connect_tls(config, &address.host, stream, deadline).await,
        Err(trouble) => Err(trouble),
    };
    let reply = match connected {
        Err(trouble) => Err(trouble),
        Ok(mut stream) => {
            let answer = request_until_closed(&mut stream, b"srvr", 1 << 16, deadline).await;
            answer.cut.map_or(Ok(Reply::Other(answer.bytes)), Err)
        }
    };
    let is_accepted = reply.is_ok();
    let session = TlsProbe { chain: capture.chain(), asked: request.was_received(), version: None, reply };
    let listener = tls_listener(&new_socket(ListenerKind::Client, address), &session);
    if is_accepted { Listener { anonymous: Observed::Known(true), ..listener } } else { listener }
}

fn tls_listener(socket: &Socket, session: &TlsProbe) -> Listener {
    Listener {
        plaintext: Observed::Known(false),
        anonymous: session.serves_anonymous(),
        chain: session.certificates(),
        name_mismatch: session.name_mismatch(&socket.address.host),
        ..unknown_listener(socket, Reason::needs_deep())
    }
}

/// What the leader's quorum port speaks. All other peer ports speak the same, because followers connect to it.
#[derive(Debug, Clone)]
pub(super) enum QuorumProtocol {
    Tls,
    Plain,
    Unknown(Reason),
}

pub(super) async fn probe_quorum_port(
    zookeeper: &Zookeeper,
    leader: &Address,
    deadline: Deadline,
) -> (QuorumProtocol, Observed<ZookeeperQuorumPort>) {
    let probe = || greet_quorum_port(&zookeeper.connection.credentials.dialer, leader, deadline);
    let is_lasting = |found: &(_, Observed<_>)| found.1.known().is_some();
    zookeeper.connection.reuse(&zookeeper.kept_quorum_ports, leader.clone(), is_lasting, probe).await
}

async fn greet_quorum_port(
    dialer: &Dialer,
    leader: &Address,
    deadline: Deadline,
) -> (QuorumProtocol, Observed<ZookeeperQuorumPort>) {
    let (session, own_machine) =
        futures_util::future::join(probe_tls(dialer, leader, "/", None, deadline), async {
            deadline.run(dialer.is_own_machine(leader)).await?
        })
        .await;
    let tls = !session.chain.is_empty() || session.version.is_some();
    let to_port = |open| {
        let port = own_machine.map(|own_machine| ZookeeperQuorumPort {
            address: leader.authority(),
            open,
            tls,
            own_machine,
        });
        Observed::from_option(port, "its host name does not resolve")
    };
    if tls {
        return (QuorumProtocol::Tls, to_port(true));
    }
    let trouble = match session.reply {
        Ok(_) => {
            let why = "the leader's quorum port answers neither";
            return (QuorumProtocol::Unknown(why.into()), Observed::unknown(why));
        }
        Err(trouble) => trouble,
    };
    let why = Reason::about("the leader's quorum port", &trouble);
    match trouble.kind {
        // A port that speaks TLS would answer the handshake, if only with an alert.
        TroubleKind::EmptyReply | TroubleKind::ConnectionReset | TroubleKind::TlsOnPlaintext => {
            (QuorumProtocol::Plain, to_port(true))
        }
        TroubleKind::ConnectionRefused | TroubleKind::ConnectTimeout => {
            (QuorumProtocol::Unknown(why), to_port(false))
        }
        _ => (QuorumProtocol::Unknown(why.clone()), Observed::unknown(why)),
    }
}

pub(super) async fn probe_peer_port(
    zookeeper: &Zookeeper,
    election: &Address,
    protocol: &QuorumProtocol,
    deadline: Deadline,
) -> Listener {
    let socket = new_socket(ListenerKind::Peer, election);
    match protocol {
        QuorumProtocol::Plain => plaintext_listener(&socket, true),
        QuorumProtocol::Unknown(why) => unknown_listener(&socket, why),
        QuorumProtocol::Tls => {
            let dialer = &zookeeper.connection.credentials.dialer;
            let probe =
                || async { tls_listener(&socket, &probe_tls(dialer, election, "/", None, deadline).await) };
            zookeeper.connection.reuse(&zookeeper.kept_listeners, election.clone(), is_settled, probe).await
        }
    }
}

/// Whether a ZooKeeper server answers words there in plaintext, if only with a refusal.
pub(super) async fn answers_plaintext(zookeeper: &Zookeeper, address: &Address, deadline: Deadline) -> bool {
    match client_port::try_word(zookeeper, address, "srvr", &TlsMaterial::anonymous(), deadline).await {
        Ok(text) => match parse::classify_word_answer(&text) {
            WordAnswer::Answered(text) => parse::parse_srvr(&text).is_some(),
            WordAnswer::NotListed | WordAnswer::NotServing { .. } => true,
        },
        Err(_) => false,
    }
}
