//! The RPC port, on which servers and clients connect to a server. The first byte selects a protocol. A server that accepts the
//! connection answers a yamux ping, which has no other effect.

use crate::dialer::Dialer;
use crate::facts::{ConsulSettings, Listener, ListenerKind, Observed, Reason, Trouble, TroubleKind};
use crate::port_probe::anonymous::{self, Socket};
use crate::port_probe::certificate;
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::exchange::{connect_probe, connect_tls, request_exactly};
use crate::transport::tls::{CertificateRequest, ChainCapture, anonymous_config};
use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};

/// `RPCMultiplexV2` in Consul's agent/pool/conn.go.
const MULTIPLEX_V2: u8 = 4;

/// ALPN name of the same inside TLS (agent/pool/conn.go `ALPN_RPCMultiplexV2`).
const MULTIPLEX_ALPN: &str = "consul/rpc-multi";

/// yamux: version 0, type ping, flag SYN, stream 0, and a number that comes back.
const PING: [u8; 12] = [0, 2, 0, 1, 0, 0, 0, 0, 0x71, 0x75, 0x6f, 0x72];

/// The answer: flag ACK.
const PONG: [u8; 12] = [0, 2, 0, 2, 0, 0, 0, 0, 0x71, 0x75, 0x6f, 0x72];

/// Longest wait for a connection or an answer: a check must not wait for its whole deadline where a firewall drops packets.
const PROBE_TIMEOUT: Duration = Duration::from_millis(500);

/// The work of a handshake, without its round trips.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_millis(100);

#[derive(Debug, Clone)]
pub(super) struct RpcPort {
    /// The address in raft's configuration.
    pub(super) address: String,
    pub(super) listener: Listener,
    /// Why there was no connection.
    pub(super) unreachable: Option<Trouble>,
    /// Whether the server sent something. The port accepts connections earlier, while the server starts.
    pub(super) answered: bool,
    /// What its name resolved to, if there was a connection.
    pub(super) socket: Option<SocketAddr>,
}

/// Connects without credentials: in plaintext, then in TLS.
pub(super) async fn probe_rpc_port(dialer: &Dialer, address: Address, deadline: Deadline) -> RpcPort {
    let deadline = dialer.limit_probe(deadline, PROBE_TIMEOUT);
    let mut listener = unknown_listener(&address, "");
    let mut tls_limit = PROBE_TIMEOUT.max(deadline.remaining());
    let (socket, plain) = match connect_probe(dialer, &address, deadline).await {
        Err(trouble) => {
            let listener = unknown_listener(&address, &trouble);
            return RpcPort {
                address: address.authority(),
                listener,
                unreachable: Some(trouble),
                answered: false,
                socket: None,
            };
        }
        Ok(mut stream) => {
            let ping = [&[MULTIPLEX_V2][..], &PING].concat();
            let began = Deadline::after(Duration::ZERO);
            let reply = send_ping(&mut stream, &ping, dialer.closes_late(), deadline).await;
            if dialer.closes_late() && reply == PingReply::Answered {
                // A port without TLS closes the connection, and a handshake cannot be nudged.
                tls_limit = HANDSHAKE_TIMEOUT + Duration::from_secs_f64(began.elapsed_ms() / 1000.0) * 3;
            }
            (stream.peer_addr().ok(), reply)
        }
    };
    let capture = ChainCapture::default();
    let request = CertificateRequest::default();
    let config = anonymous_config(&capture, &request, &[MULTIPLEX_ALPN], None);
    let connected = match connect_probe(dialer, &address, deadline).await {
        Ok(stream) => connect_tls(config, &address.host, stream, deadline.limited_to(tls_limit)).await,
        Err(trouble) => Err(trouble),
    };
    let pong = match connected {
        Ok(mut stream) => Ok(send_ping(&mut stream, &PING, false, deadline).await),
        Err(trouble) => Err(trouble),
    };
    let chain = certificate::parse_chain(&capture.chain());
    let tls = chain.as_ref().is_ok_and(|chain| !chain.is_empty());
    listener.plaintext = match plain {
        PingReply::Answered => Observed::Known(true),
        PingReply::Refused => Observed::Known(false),
        PingReply::Silent if tls => Observed::Known(false),
        PingReply::Silent => Observed::unknown("neither plaintext nor TLS was answered"),
    };
    listener.anonymous = match &pong {
        _ if plain == PingReply::Answered => Observed::Known(true),
        Ok(PingReply::Answered) => Observed::Known(true),
        _ if request.was_received() => Observed::Known(false),
        Ok(_) => Observed::unknown("the request in TLS got no answer"),
        Err(trouble) if trouble.kind == TroubleKind::ClientCertificate => Observed::Known(false),
        Err(trouble) => Observed::unknown(trouble),
    };
    listener.chain = match (chain, &pong) {
        // A plaintext port closes a TLS connection.
        (Ok(chain), Err(_)) if chain.is_empty() && plain == PingReply::Answered => Observed::Known(chain),
        (Ok(chain), Err(trouble)) if chain.is_empty() => Observed::unknown(trouble),
        (Ok(chain), _) => Observed::Known(chain),
        (Err(why), _) => Observed::unknown(why),
    };
    RpcPort {
        address: address.authority(),
        listener,
        unreachable: None,
        socket,
        answered: tls || plain == PingReply::Answered,
    }
}

/// Derives the listener from the settings, for a port that could not be reached from here.
pub(super) fn listener_from_settings(port: &RpcPort, settings: &ConsulSettings) -> Listener {
    let Some(incoming) = settings.verify_incoming else { return port.listener.clone() };
    let chain = match (incoming, settings.verify_outgoing) {
        // Without TLS there is no certificate.
        (false, Some(false)) => Observed::Known(Vec::new()),
        _ => port.listener.chain.clone(),
    };
    let open = Observed::Known(!incoming);
    Listener { plaintext: open.clone(), anonymous: open, chain, ..port.listener.clone() }
}

fn unknown_listener(address: &Address, why: impl Into<Reason>) -> Listener {
    Listener {
        legacy_tls: Observed::unknown(Reason::needs_deep()),
        // Servers verify the name `server.DATACENTER.DOMAIN`, not the host that they dialled.
        name_mismatch: Observed::Known(None),
        ..anonymous::unknown_listener(&Socket::new(ListenerKind::Peer, address.clone(), ""), why)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum PingReply {
    Answered,
    /// Closed, reset, or another answer.
    Refused,
    Silent,
}

async fn send_ping(
    stream: &mut (impl AsyncRead + AsyncWrite + Unpin),
    request: &[u8],
    closes_late: bool,
    deadline: Deadline,
) -> PingReply {
    let exchange = request_exactly(stream, request, closes_late.then_some(&PING));
    match deadline.run(exchange).await {
        Some(Ok(PONG)) => PingReply::Answered,
        Some(_) => PingReply::Refused,
        None => PingReply::Silent,
    }
}
