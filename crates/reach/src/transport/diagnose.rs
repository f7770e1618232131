//! Finds out what answers on a port when a client library only reports a "transport error".

use super::Deadline;
use super::address::Address;
use super::exchange::{Reply, connect_probe, connect_tls, request_page};
use super::tls::{CertificateRequest, ChainCapture, TlsMaterial, anonymous_config};
use crate::dialer::Dialer;
use crate::facts::{Trouble, TroubleKind};
use std::time::Duration;
use tokio::net::TcpStream;

/// Longest wait for a port that accepts connections but does not answer.
const SILENCE_TIMEOUT: Duration = Duration::from_millis(1000);

/// The service that is expected on a port.
#[derive(Debug, Clone, Copy)]
pub struct ExpectedService {
    pub name: &'static str,
    /// A page that it serves to any client.
    pub path: &'static str,
    /// A word that this page contains.
    pub word: &'static str,
}

pub const ETCD: ExpectedService = ExpectedService { name: "etcd", path: "/version", word: "etcdserver" };

pub const CONSUL: ExpectedService =
    ExpectedService { name: "Consul", path: "/v1/status/leader", word: "X-Consul-" };

/// Whether this is the answer of a Consul server that allows no further connection from one client address.
pub fn is_over_connection_limit(status: u16, text: &str) -> bool {
    status == 429 && text.contains("too many concurrent connections")
}

pub fn over_connection_limit() -> Trouble {
    Trouble::new(
        TroubleKind::ServerError,
        "the server allows no further connection from this address (limits.http_max_conns_per_client)",
    )
}

/// Requests the expected page, in plaintext or with the target's TLS material as the address says, and classifies the answer.
pub async fn diagnose_port(
    dialer: &Dialer,
    address: &Address,
    material: &TlsMaterial,
    expected: ExpectedService,
    deadline: Deadline,
) -> Trouble {
    let deadline = deadline.limited_to(SILENCE_TIMEOUT);
    let outcome = if address.tls {
        diagnose_tls(dialer, address, material, expected, deadline).await
    } else {
        diagnose_plaintext(dialer, address, expected, deadline).await
    };
    outcome.unwrap_or_else(|trouble| trouble)
}

/// `Ok` and `Err` are both a diagnosis; `?` returns it at once.
type Diagnosis = Result<Trouble, Trouble>;

async fn diagnose_tls(
    dialer: &Dialer,
    address: &Address,
    material: &TlsMaterial,
    expected: ExpectedService,
    deadline: Deadline,
) -> Diagnosis {
    let stream = connect_probe(dialer, address, deadline).await?;
    let host = material.server_name().unwrap_or(&address.host);
    let config = material.client_config(&["h2", "http/1.1"]);
    let mut stream = match connect_tls(config, host, stream, deadline).await {
        // etcd's plaintext port closes a TLS connection without an answer: only a plaintext request identifies it.
        Err(trouble)
            if matches!(
                trouble.kind,
                TroubleKind::TlsOnPlaintext | TroubleKind::EmptyReply | TroubleKind::ConnectionReset
            ) =>
        {
            return Err(diagnose_missing_tls(dialer, trouble, address, expected, deadline).await);
        }
        other => other?,
    };
    if stream.get_ref().1.alpn_protocol() != Some(b"h2") {
        let reply = request_page(&mut stream, address, expected.path, deadline).await;
        let trouble = name_reply(reply, expected);
        return Ok(match trouble.kind {
            TroubleKind::ServerError => Trouble::new(
                TroubleKind::WrongService,
                format!(
                    "{} answers there, but HTTP/2 was not negotiated: there is a proxy in between",
                    expected.name
                ),
            ),
            _ => trouble,
        });
    }
    // TLS 1.3 verifies the client's certificate only after the handshake: the refusal is an alert.
    match request_page(&mut stream, address, expected.path, deadline).await {
        Reply::Closed(trouble) if trouble.kind == TroubleKind::ClientCertificate => Err(trouble),
        _ => Ok(Trouble::new(
            TroubleKind::WrongService,
            format!("TLS and HTTP/2 work there, but {} does not answer as expected", expected.name),
        )),
    }
}

/// For a port that closed a TLS connection or does not speak TLS. Returns `trouble` if the port speaks TLS after all.
async fn diagnose_missing_tls(
    dialer: &Dialer,
    trouble: Trouble,
    address: &Address,
    expected: ExpectedService,
    deadline: Deadline,
) -> Trouble {
    let closed = trouble.kind != TroubleKind::TlsOnPlaintext;
    let (listener, scheme) = if address.is_socket() { ("socket", "unix") } else { ("port", "http") };
    let detail = match diagnose_plaintext(dialer, address, expected, deadline).await {
        Ok(found) if found.kind == TroubleKind::ServerError => {
            format!("the {listener} speaks plaintext: use {scheme}://, or turn TLS on in {}", expected.name)
                .into()
        }
        _ if closed => return trouble,
        Ok(found) => format!("the {listener} does not speak TLS; {}", found.detail).into(),
        Err(_) => trouble.detail,
    };
    Trouble::new(TroubleKind::TlsOnPlaintext, detail)
}

async fn diagnose_plaintext(
    dialer: &Dialer,
    address: &Address,
    expected: ExpectedService,
    deadline: Deadline,
) -> Diagnosis {
    let mut stream: TcpStream = connect_probe(dialer, address, deadline).await?;
    let reply = request_page(&mut stream, address, expected.path, deadline).await;
    // etcd's TLS port closes a plaintext connection without an answer.
    if matches!(reply, Reply::Closed(_)) && !address.tls && speaks_tls(dialer, address, deadline).await {
        return Ok(name_reply(Reply::WantsTls, expected));
    }
    Ok(name_reply(reply, expected))
}

/// Whether the port presents a certificate, even if the handshake fails.
async fn speaks_tls(dialer: &Dialer, address: &Address, deadline: Deadline) -> bool {
    let capture = ChainCapture::default();
    let config = anonymous_config(&capture, &CertificateRequest::default(), &[], None);
    let Ok(stream) = connect_probe(dialer, address, deadline).await else { return false };
    let _ = connect_tls(config, &address.host, stream, deadline).await;
    !capture.chain().is_empty()
}

fn name_reply(reply: Reply, expected: ExpectedService) -> Trouble {
    let name = expected.name;
    match reply {
        Reply::Silent => Trouble::new(TroubleKind::NoAnswer, "connected, but received no answer"),
        Reply::Closed(trouble) => trouble,
        Reply::WantsTls => Trouble::new(TroubleKind::PlaintextOnTls, "the port speaks TLS: use https://"),
        Reply::Http { start, .. } if start.contains(expected.word) => Trouble::new(
            TroubleKind::ServerError,
            format!("{name} answers {} there, but not this request", expected.path),
        ),
        Reply::Http { status, start } if is_over_connection_limit(status, &start) => over_connection_limit(),
        Reply::Http { start, .. } => {
            let first = start.lines().next().unwrap_or_default();
            Trouble::new(
                TroubleKind::WrongService,
                format!("another HTTP service answers there, not {name} ({first})"),
            )
        }
        Reply::Other(bytes) => name_bytes(&bytes, name),
    }
}

/// Recognises some services by their greeting.
fn name_bytes(bytes: &[u8], name: &str) -> Trouble {
    const GREETINGS: [(&[u8], &str); 4] = [
        (b"SSH-", "an SSH server"),
        (b"-ERR", "a Redis server"),
        (b"-DENIED", "a Redis server"),
        (b"220", "a mail or FTP server"),
    ];
    if let Some((_, service)) = GREETINGS.iter().find(|(greeting, _)| bytes.starts_with(greeting)) {
        return Trouble::new(TroubleKind::WrongService, format!("{service} answers there, not {name}"));
    }
    let start: String = String::from_utf8_lossy(bytes).chars().take(24).collect();
    Trouble::new(TroubleKind::Garbage, format!("the answer is not HTTP: {start:?}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_replies() {
        let http = |start: &str| Reply::Http { status: 200, start: start.into() };
        let kind = |reply| name_reply(reply, ETCD).kind;
        assert_eq!(kind(Reply::WantsTls), TroubleKind::PlaintextOnTls);
        assert_eq!(kind(http("HTTP/1.1 200 OK\r\n\r\nhello")), TroubleKind::WrongService);
        assert_eq!(kind(http("HTTP/1.1 200 OK\r\n\r\n{\"etcdserver\":\"3\"}")), TroubleKind::ServerError);
        assert_eq!(kind(Reply::Other(b"SSH-2.0-OpenSSH_9.2\r\n".to_vec())), TroubleKind::WrongService);
        assert_eq!(kind(Reply::Other(vec![0xff, 0x00, 0x9b])), TroubleKind::Garbage);
        assert_eq!(kind(Reply::Silent), TroubleKind::NoAnswer);
        let start =
            "HTTP/1.1 429 Too Many Requests\r\n\r\nYour IP is issuing too many concurrent connections";
        assert_eq!(kind(Reply::Http { status: 429, start: start.into() }), TroubleKind::ServerError);
    }
}
