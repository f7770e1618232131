//! One request over a new connection, and the classification of the bytes that come back.

use super::Deadline;
use super::address::Address;
use super::tls::CertificateRequest;
use super::trouble::{classify_error, from_tls_error};
use crate::diagnostic::{self, Activity};
use crate::dialer::Dialer;
use crate::facts::{Trouble, TroubleKind};
use rustls::{AlertDescription, ClientConfig, Error as TlsError};
use std::io;
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

/// Enough for a status line and the start of a small page.
const MAX_REPLY_BYTES: usize = 4096;

/// The plaintext answer of a Go server's TLS port to a plaintext request (net/http `Server.serve`).
pub const GO_TLS_REQUIRED: &str = "HTTP request to an HTTPS server";

/// The answer to an HTTP/1.1 request.
#[derive(Debug)]
pub enum Reply {
    Http {
        status: u16,
        /// The first bytes, including the status line; not escaped.
        start: String,
    },
    /// The port answered that it speaks TLS.
    WantsTls,
    /// Bytes that are not HTTP.
    Other(Vec<u8>),
    /// Closed or reset without a byte.
    Closed(Trouble),
    Silent,
}

pub async fn connect_tcp(
    dialer: &Dialer,
    address: &Address,
    deadline: Deadline,
) -> Result<TcpStream, Trouble> {
    let activity = Activity::begin(|| format!("connect {}", address.authority()));
    activity.end_with(await_connection(dialer.connect(address), deadline).await).map(send_at_once)
}

/// Opens a connection that the server may refuse, and log.
pub async fn connect_probe(
    dialer: &Dialer,
    address: &Address,
    deadline: Deadline,
) -> Result<TcpStream, Trouble> {
    let activity = Activity::begin(|| format!("connect {}", address.authority()));
    activity.end_with(await_connection(dialer.connect_probe(address), deadline).await).map(send_at_once)
}

/// A small request must not wait for an acknowledgement.
fn send_at_once(stream: TcpStream) -> TcpStream {
    let _ = stream.set_nodelay(true);
    stream
}

pub async fn await_connection<T>(
    connection: impl Future<Output = std::io::Result<T>>,
    deadline: Deadline,
) -> Result<T, Trouble> {
    match deadline.run(connection).await {
        None => Err(Trouble::new(TroubleKind::ConnectTimeout, "no answer to the connection attempt")),
        Some(result) => result.map_err(|error| {
            classify_error(&error).unwrap_or_else(|| Trouble::new(TroubleKind::HostUnreachable, error))
        }),
    }
}

/// `host` is the name to request and to verify.
pub async fn connect_tls(
    mut config: Arc<ClientConfig>,
    host: &str,
    stream: TcpStream,
    deadline: Deadline,
) -> Result<TlsStream<TcpStream>, Trouble> {
    let name = super::tls::parse_server_name(host)?;
    let unanswered = CertificateRequest::default();
    if !config.client_auth_cert_resolver.has_certs() {
        Arc::make_mut(&mut config).client_auth_cert_resolver = Arc::new(unanswered.clone());
    }
    match deadline.run(TlsConnector::from(config).connect(name, stream)).await {
        None => Err(Trouble::new(TroubleKind::NoAnswer, "connected, but the TLS handshake got no answer")),
        // TLS 1.2 has no alert for a missing client certificate (RFC 5246, 7.4.6). Current Java sends this general one.
        Some(Err(error)) if unanswered.was_received() && is_handshake_failure(&error) => {
            Err(from_tls_error(&TlsError::AlertReceived(AlertDescription::CertificateRequired)))
        }
        Some(Err(error)) => {
            Err(classify_error(&error).unwrap_or_else(|| Trouble::new(TroubleKind::TlsFailure, error)))
        }
        Some(Ok(stream)) => Ok(stream),
    }
}

fn is_handshake_failure(error: &io::Error) -> bool {
    let cause = error.get_ref().and_then(|cause| cause.downcast_ref());
    matches!(cause, Some(TlsError::AlertReceived(AlertDescription::HandshakeFailure)))
}

/// Sends `GET path` and reads the start of the answer.
pub async fn request_page(
    stream: &mut (impl AsyncRead + AsyncWrite + Unpin),
    address: &Address,
    path: &str,
    deadline: Deadline,
) -> Reply {
    let request =
        format!("GET {path} HTTP/1.1\r\nHost: {}\r\nConnection: close\r\n\r\n", address.http_host());
    let mut reply = Vec::with_capacity(MAX_REPLY_BYTES);
    let ended = deadline.run(read_http_reply(stream, request.as_bytes(), &mut reply)).await;
    if !reply.is_empty() {
        return classify_reply(reply);
    }
    match ended {
        None => Reply::Silent,
        Some(Ok(())) => Reply::Closed(empty_reply()),
        Some(Err(error)) => Reply::Closed(
            classify_error(&error).unwrap_or_else(|| Trouble::new(TroubleKind::ConnectionReset, error)),
        ),
    }
}

#[derive(Debug)]
pub struct RawReply {
    pub bytes: Vec<u8>,
    /// Why the answer is incomplete.
    pub cut: Option<Trouble>,
}

/// Sends a request in a protocol whose response ends when the connection closes.
pub async fn request_until_closed(
    stream: &mut (impl AsyncRead + AsyncWrite + Unpin),
    request: &[u8],
    limit: usize,
    deadline: Deadline,
) -> RawReply {
    let mut bytes = Vec::with_capacity(1024);
    let ended = deadline.run(read_until_closed(stream, request, limit, &mut bytes)).await;
    let cut = match ended {
        None if bytes.is_empty() => {
            Some(Trouble::new(TroubleKind::NoAnswer, "connected, but received no answer"))
        }
        None => Some(Trouble::new(TroubleKind::NoAnswer, "the answer did not end within the deadline")),
        // The answer is complete even if the service closes the connection without TLS's close_notify.
        Some(Err(error)) if error.kind() == io::ErrorKind::UnexpectedEof && !bytes.is_empty() => None,
        Some(Err(error)) => {
            Some(classify_error(&error).unwrap_or_else(|| Trouble::new(TroubleKind::ConnectionReset, error)))
        }
        Some(Ok(())) if bytes.is_empty() => Some(empty_reply()),
        Some(Ok(())) if bytes.len() >= limit => {
            Some(Trouble::new(TroubleKind::Garbage, format!("the answer is longer than {limit} bytes")))
        }
        Some(Ok(())) => None,
    };
    RawReply { bytes, cut }
}

async fn read_until_closed(
    stream: &mut (impl AsyncRead + AsyncWrite + Unpin),
    request: &[u8],
    limit: usize,
    bytes: &mut Vec<u8>,
) -> io::Result<()> {
    let sent = stream.write_all(request).await;
    let flushed = if sent.is_ok() { stream.flush().await } else { sent };
    let mut piece = [0; 4096];
    while bytes.len() < limit {
        let length = stream.read(&mut piece).await?;
        if length == 0 {
            break;
        }
        bytes.extend_from_slice(&piece[..length]);
    }
    if bytes.is_empty() { flushed } else { Ok(()) }
}

fn empty_reply() -> Trouble {
    Trouble::new(TroubleKind::EmptyReply, "the connection was closed without an answer")
}

/// `reply` keeps what was received even if the connection fails later.
async fn read_http_reply(
    stream: &mut (impl AsyncRead + AsyncWrite + Unpin),
    request: &[u8],
    reply: &mut Vec<u8>,
) -> io::Result<()> {
    // A server may refuse and close the connection before it reads the request: its answer can still be read.
    let sent = stream.write_all(request).await;
    let flushed = if sent.is_ok() { stream.flush().await } else { sent };
    let mut piece = [0; 1024];
    while reply.len() < MAX_REPLY_BYTES && !is_complete_reply(reply) {
        let length = stream.read(&mut piece).await?;
        if length == 0 {
            break;
        }
        reply.extend_from_slice(&piece[..length]);
    }
    if reply.is_empty() { flushed } else { Ok(()) }
}

/// A server may keep the connection open although it was asked to close it.
fn is_complete_reply(reply: &[u8]) -> bool {
    let Some(head) = reply.windows(4).position(|four| four == b"\r\n\r\n") else { return false };
    let body = reply.len() - head - 4;
    let text = String::from_utf8_lossy(&reply[..head]).to_ascii_lowercase();
    let length =
        text.lines().find_map(|line| line.strip_prefix("content-length:")?.trim().parse::<usize>().ok());
    match length {
        Some(length) => body >= length,
        None => reply.ends_with(b"\r\n0\r\n\r\n"),
    }
}

fn classify_reply(reply: Vec<u8>) -> Reply {
    let text = String::from_utf8_lossy(&reply);
    if is_tls_alert(&reply) || text.contains(GO_TLS_REQUIRED) {
        return Reply::WantsTls;
    }
    let status = text.strip_prefix("HTTP/").and_then(|rest| rest.split_ascii_whitespace().nth(1));
    match status.and_then(|status| status.parse().ok()) {
        Some(status) => Reply::Http { status, start: text.into_owned() },
        None => Reply::Other(reply),
    }
}

/// A TLS alert: record type 21 and a version of SSL 3.0 to TLS 1.3 (RFC 8446 §5.1, §6).
fn is_tls_alert(reply: &[u8]) -> bool {
    matches!(reply, [0x15, 0x03, 0x00..=0x04, ..])
}

/// The first bytes of the answer. A `nudge` is a request without an effect that is sent while none comes: see
/// [`crate::dialer::Network::closes_late`].
pub async fn request_exactly<const BYTES: usize>(
    stream: &mut (impl AsyncRead + AsyncWrite + Unpin),
    request: &[u8],
    nudge: Option<&[u8]>,
) -> std::io::Result<[u8; BYTES]> {
    const NUDGE_INTERVAL: std::time::Duration = std::time::Duration::from_millis(20);
    stream.write_all(request).await?;
    stream.flush().await?;
    let (mut reader, mut writer) = tokio::io::split(stream);
    let nudges = async {
        while let Some(nudge) = nudge {
            diagnostic::pause(NUDGE_INTERVAL).await;
            if writer.write_all(nudge).await.is_err() {
                break;
            }
        }
        std::future::pending().await
    };
    let mut answer = [0; BYTES];
    tokio::select! {
        read = reader.read_exact(&mut answer) => read.map(|_| answer),
        never = nudges => never,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn names_replies() {
        let http = |bytes: &[u8]| matches!(classify_reply(bytes.to_vec()), Reply::Http { status: 200, .. });
        assert!(http(b"HTTP/1.1 200 OK\r\n\r\n{}"));
        assert!(matches!(classify_reply(b"\x15\x03\x01\x00\x02\x02\x46".to_vec()), Reply::WantsTls));
        let go = b"HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n";
        assert!(matches!(classify_reply(go.to_vec()), Reply::WantsTls));
        assert!(matches!(classify_reply(b"SSH-2.0-OpenSSH_9.2\r\n".to_vec()), Reply::Other(_)));
        assert!(matches!(classify_reply(b"HTTP/".to_vec()), Reply::Other(_)));
    }

    #[test]
    fn an_answer_ends_where_its_length_says() {
        assert!(is_complete_reply(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}"));
        assert!(!is_complete_reply(b"HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n{}"));
        assert!(!is_complete_reply(b"HTTP/1.1 200 OK\r\n\r\n{}"));
        assert!(is_complete_reply(
            b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n"
        ));
    }

    proptest! {
        #[test]
        fn any_bytes_have_a_name(bytes in proptest::collection::vec(any::<u8>(), 0..64)) {
            let _ = is_complete_reply(&bytes);
            let _ = classify_reply(bytes);
        }
    }
}
