//! Probes a listener without credentials: whether it answers without TLS, or without a client certificate, and which chain it
//! presents.

use super::{certificate, legacy};
use crate::dialer::Dialer;
use crate::error::ErrorChain;
use crate::facts::{Certificate, Listener, ListenerKind, Observed, Reason, Trouble, TroubleKind};
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::exchange::{Reply, connect_probe, connect_tls, request_page};
use crate::transport::tls::{CertificateRequest, ChainCapture, anonymous_config};
use crate::transport::trouble::from_tls_error;
use rustls::SupportedProtocolVersion;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::server::ParsedCertificate;
use std::time::Duration;

/// Longest wait for a connection: a check must not wait for its whole deadline where a firewall drops packets.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(500);

/// Longest wait for a plaintext answer before TLS is tried: a TLS port refuses plaintext at once.
const PLAINTEXT_TIMEOUT: Duration = Duration::from_millis(400);

/// A socket to probe.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Socket {
    pub kind: ListenerKind,
    /// The address to dial; its scheme is ignored.
    pub address: Address,
    /// Whether only this machine can reach it.
    pub loopback: bool,
    /// Whether it is not meant to be dialled from here: then it is no news if it cannot be reached.
    pub unsure: bool,
    /// Whether it has already answered a plaintext request.
    pub answered: bool,
    /// A page that it serves to any client.
    pub path: &'static str,
}

impl Socket {
    pub fn new(kind: ListenerKind, address: Address, path: &'static str) -> Socket {
        Socket { kind, loopback: address.is_loopback(), unsure: false, answered: false, path, address }
    }
}

/// Probes one socket of the server that answered at `answered`; `None` if it is unsure and cannot be reached.
pub async fn probe_socket(
    dialer: &Dialer,
    socket: &Socket,
    answered: &Address,
    deep: bool,
    deadline: Deadline,
) -> Option<Listener> {
    // It has just answered in plaintext, where there are no client certificates.
    if socket.answered || (!answered.tls && socket.address == *answered) {
        return Some(plaintext_listener(socket, true));
    }
    let listener = probe_listener(dialer, socket, deep, deadline).await;
    (!socket.unsure || listener.plaintext.known().is_some()).then_some(listener)
}

/// A plaintext answer settles the matter: TLS is then not tried. `deep` also asks for protocol versions older than
/// TLS 1.2, which costs three more connections.
async fn probe_listener(dialer: &Dialer, socket: &Socket, deep: bool, deadline: Deadline) -> Listener {
    let connecting = dialer.limit_connection(deadline, CONNECT_TIMEOUT);
    let plain = probe_plaintext(dialer, &socket.address, socket.path, connecting, deadline).await;
    if let PlaintextReply::Answered { anonymous } = plain {
        return plaintext_listener(socket, anonymous);
    }
    if let PlaintextReply::Unreachable(trouble) = &plain {
        return unknown_listener(socket, trouble);
    }
    let tls = probe_tls(dialer, &socket.address, socket.path, None, deadline).await;
    let speaks_tls = tls.version.is_some() || !tls.chain.is_empty();
    Listener {
        plaintext: match &plain {
            PlaintextReply::Silent if !speaks_tls => {
                Observed::unknown("neither plaintext nor TLS was answered")
            }
            _ => Observed::Known(false),
        },
        anonymous: tls.serves_anonymous(),
        chain: tls.certificates(),
        legacy_tls: match deep {
            true => legacy::find_accepted_versions(dialer, &socket.address, deadline).await,
            false => Observed::unknown(Reason::needs_deep()),
        },
        name_mismatch: tls.name_mismatch(&socket.address.host),
        ..unknown_listener(socket, "")
    }
}

/// A listener that answers in plaintext: nothing more is asked there.
pub fn plaintext_listener(socket: &Socket, anonymous: bool) -> Listener {
    Listener {
        plaintext: Observed::Known(true),
        anonymous: Observed::Known(anonymous),
        chain: Observed::Known(Vec::new()),
        legacy_tls: Observed::Known(Vec::new()),
        name_mismatch: Observed::Known(None),
        ..unknown_listener(socket, "")
    }
}

pub fn unknown_listener(socket: &Socket, why: impl Into<Reason>) -> Listener {
    let why = &why.into();
    Listener {
        kind: socket.kind,
        address: socket.address.authority(),
        loopback: socket.loopback,
        plaintext: Observed::unknown(why),
        anonymous: Observed::unknown(why),
        chain: Observed::unknown(why),
        legacy_tls: Observed::unknown(why),
        name_mismatch: Observed::unknown(why),
    }
}

/// What a plaintext request came to.
#[derive(Debug)]
pub enum PlaintextReply {
    Answered {
        /// Whether the page was served, rather than a login demanded.
        anonymous: bool,
    },
    /// Refused, or answered in another protocol.
    Refused,
    Silent,
    Unreachable(Trouble),
}

/// Connects before `connecting` ends, and asks for a page in plaintext.
pub async fn probe_plaintext(
    dialer: &Dialer,
    address: &Address,
    path: &str,
    connecting: Deadline,
    deadline: Deadline,
) -> PlaintextReply {
    let mut stream = match connect_probe(dialer, address, connecting).await {
        Ok(stream) => stream,
        Err(trouble) => return PlaintextReply::Unreachable(trouble),
    };
    match request_page(&mut stream, address, path, dialer.limit_probe(deadline, PLAINTEXT_TIMEOUT)).await {
        Reply::Http { status, .. } => PlaintextReply::Answered { anonymous: !matches!(status, 401 | 403) },
        Reply::WantsTls | Reply::Other(_) | Reply::Closed(_) => PlaintextReply::Refused,
        Reply::Silent => PlaintextReply::Silent,
    }
}

/// One TLS connection without a client certificate, and one request in it. TLS 1.3 refuses a missing client
/// certificate only after the handshake: a handshake alone proves nothing.
#[derive(Debug)]
pub struct TlsProbe {
    /// The chain presented, leaf first, in DER; kept even when the handshake failed later.
    pub chain: Vec<Vec<u8>>,
    /// Whether the server asked for a client certificate.
    pub asked: bool,
    /// Protocol version and cipher suite of a finished handshake.
    pub version: Option<(String, String)>,
    /// What came of the request, or why there was no connection.
    pub reply: Result<Reply, Trouble>,
}

/// Connects and asks. `only` offers one protocol version; `None` offers TLS 1.3 and 1.2.
pub async fn probe_tls(
    dialer: &Dialer,
    address: &Address,
    path: &str,
    only: Option<&'static SupportedProtocolVersion>,
    deadline: Deadline,
) -> TlsProbe {
    let capture = ChainCapture::default();
    let asked = CertificateRequest::default();
    let config = anonymous_config(&capture, &asked, &["http/1.1"], only);
    let connected = match connect_probe(dialer, address, deadline).await {
        Ok(stream) => connect_tls(config, &address.host, stream, deadline).await,
        Err(trouble) => Err(trouble),
    };
    let (version, reply) = match connected {
        Err(trouble) => (None, Err(trouble)),
        Ok(mut stream) => {
            let tls = stream.get_ref().1;
            let version = tls.protocol_version().and_then(|v| v.as_str()).unwrap_or_default();
            let suite = tls.negotiated_cipher_suite().and_then(|s| s.suite().as_str()).unwrap_or_default();
            let spoken = (version.replace("TLSv1_", "TLS 1."), suite.to_owned());
            (Some(spoken), Ok(request_page(&mut stream, address, path, deadline).await))
        }
    };
    TlsProbe { chain: capture.chain(), asked: asked.was_received(), version, reply }
}

impl TlsProbe {
    /// Whether the request was served although no client certificate was presented.
    pub fn serves_anonymous(&self) -> Observed<bool> {
        match &self.reply {
            Ok(Reply::Http { status, .. }) => Observed::Known(!matches!(status, 401 | 403)),
            Ok(Reply::Closed(trouble)) | Err(trouble) if trouble.kind == TroubleKind::ClientCertificate => {
                Observed::Known(false)
            }
            // The alert can be lost: a server that closes the connection with our request unread resets it. A server that
            // requested a certificate and closed the connection has refused us.
            Ok(Reply::Closed(_)) | Err(_) if self.asked => Observed::Known(false),
            Ok(Reply::Silent) => Observed::unknown("the request in TLS got no answer"),
            Ok(_) => Observed::unknown("the answer in TLS is not HTTP"),
            Err(trouble) => Observed::unknown(trouble),
        }
    }

    /// The parsed certificates of the chain.
    pub fn certificates(&self) -> Observed<Vec<Certificate>> {
        match (&self.reply, certificate::parse_chain(&self.chain)) {
            (Err(trouble), Ok(chain)) if chain.is_empty() => Observed::unknown(trouble),
            (_, Ok(chain)) => Observed::Known(chain),
            (_, Err(why)) => Observed::unknown(why),
        }
    }

    /// Why the leaf does not name `host`; `Known(None)` when it does.
    pub fn name_mismatch(&self, host: &str) -> Observed<Option<String>> {
        let Some(leaf) = self.chain.first() else {
            return Observed::unknown("no certificate was presented");
        };
        let leaf = CertificateDer::from(leaf.as_slice());
        match (ParsedCertificate::try_from(&leaf), ServerName::try_from(host)) {
            (Ok(parsed), Ok(name)) => Observed::Known(
                rustls::client::verify_server_name(&parsed, &name)
                    .err()
                    .map(|error| from_tls_error(&error).detail.to_string()),
            ),
            (Err(error), _) => Observed::unknown(ErrorChain::from(error)),
            (_, Err(_)) => Observed::unknown(format!("`{host}` is not a valid name")),
        }
    }
}
