//! Connects zookeeper-client to one server through a local port, with our own TLS and a limit on what the server sends. The library
//! itself accepts frames of any length. The login with Kerberos is done here too, on each connection.

use super::kerberos::{self, ExchangeEnd, Ticket};
use crate::dialer::Dialer;
use crate::facts::{Reason, Trouble, TroubleKind};
use crate::target::KerberosLogin;
use crate::transport::address::Address;
use crate::transport::exchange::{connect_tcp, connect_tls};
use crate::transport::limits::MAX_ZOOKEEPER_FRAME_BYTES;
use crate::transport::{Credentials, Deadline};
use crate::trust;
use rustls::ClientConfig;
use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Notify;
use tokio::task::AbortHandle;

/// How long a server may take to accept a connection that replaces a lost one.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// How long a server may take to close a connection that we have closed.
pub(super) const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// The share of a session's remaining time that getting a ticket may take.
pub(super) const TICKET_TIME_SHARE: f64 = 0.6;

trait ByteStream: AsyncRead + AsyncWrite + Unpin + Send {}
impl<T: AsyncRead + AsyncWrite + Unpin + Send> ByteStream for T {}

/// A connection to the server, with the ticket to log in on it.
struct ServerLink {
    stream: Box<dyn ByteStream>,
    ticket: Option<Ticket>,
}

/// A port on loopback that forwards to one server until it is dropped. If the server knows us, only our own user
/// may use the port.
pub(super) struct Relay {
    port: u16,
    refused: Arc<OnceLock<Trouble>>,
    closed: Arc<Notify>,
    unreachable: Arc<Mutex<Option<Trouble>>>,
    task: AbortHandle,
}

impl Relay {
    /// Connects to the server first, so that its own error is reported and not the library's.
    pub(super) async fn open(
        credentials: &Credentials,
        address: &Address,
        kerberos: Option<&KerberosLogin>,
        deadline: Deadline,
    ) -> Result<Relay, Trouble> {
        let server = RelayedServer::new(credentials, address, kerberos);
        let first = server.connect(deadline).await?;
        Relay::listen(server, Some(first)).await
    }

    /// Connects to the server when the library does.
    pub(super) async fn open_on_demand(
        credentials: &Credentials,
        address: &Address,
        kerberos: Option<&KerberosLogin>,
    ) -> Result<Relay, Trouble> {
        Relay::listen(RelayedServer::new(credentials, address, kerberos), None).await
    }

    async fn listen(server: RelayedServer, first: Option<ServerLink>) -> Result<Relay, Trouble> {
        let no_port = |error: std::io::Error| {
            Trouble::new(
                TroubleKind::ServerError,
                Reason::about("no port on loopback for the session", error),
            )
        };
        let listener = match server.knows_us {
            true => trust::open_own_port().and_then(TcpListener::from_std),
            false => TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await,
        };
        let listener = listener.map_err(no_port)?;
        let port = listener.local_addr().map_err(no_port)?.port();
        let refused = server.refused.clone();
        let closed = server.closed.clone();
        let unreachable = server.unreachable.clone();
        let work = async move {
            tokio::select! {
                () = server.accept_clients(listener, port, first) => {}
                () = server.keep_login_valid() => {}
            }
        };
        Ok(Relay { port, refused, closed, unreachable, task: tokio::spawn(work).abort_handle() })
    }

    /// The server, as the library wants it named.
    pub(super) fn url(&self) -> String {
        format!("tcp://{}:{}", Ipv4Addr::LOCALHOST, self.port)
    }

    /// Why the connection was ended here, if it was.
    pub(super) fn refusal(&self) -> Option<Trouble> {
        self.refused.get().cloned()
    }

    /// Why the server could not be connected to the last time, if it could not.
    pub(super) fn unreachable_reason(&self) -> Option<Trouble> {
        self.unreachable.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Waits until the server has closed the connection, after the library has. The library first waits until the end of
    /// the session is committed, which takes long on a slow disk.
    pub(super) async fn wait_closed(&self, deadline: Deadline) {
        let _ = deadline.run(self.closed.notified()).await;
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        self.task.abort();
    }
}

struct RelayedServer {
    dialer: Dialer,
    address: Address,
    tls: Option<(Arc<ClientConfig>, String)>,
    kerberos: Option<KerberosLogin>,
    /// By our certificate, our ticket or our tunnel: other users must not speak to it as us.
    knows_us: bool,
    refused: Arc<OnceLock<Trouble>>,
    /// Notified when a connection has ended.
    closed: Arc<Notify>,
    unreachable: Arc<Mutex<Option<Trouble>>>,
}

impl RelayedServer {
    fn new(credentials: &Credentials, address: &Address, kerberos: Option<&KerberosLogin>) -> RelayedServer {
        let tls = credentials.tls_for(address);
        let name = tls.server_name().unwrap_or(&address.host).to_owned();
        RelayedServer {
            dialer: credentials.dialer.clone(),
            address: address.clone(),
            tls: address.tls.then(|| (tls.client_config(&[]), name)),
            kerberos: kerberos.cloned(),
            knows_us: kerberos.is_some()
                || address.tls && tls.client_certificate().is_some()
                || credentials.dialer.find_route(address).is_some(),
            refused: Arc::default(),
            closed: Arc::default(),
            unreachable: Arc::default(),
        }
    }

    async fn connect(&self, deadline: Deadline) -> Result<ServerLink, Trouble> {
        let stream = connect_tcp(&self.dialer, &self.address, deadline).await?;
        let stream: Box<dyn ByteStream> = match &self.tls {
            Some((config, name)) => Box::new(connect_tls(config.clone(), name, stream, deadline).await?),
            None => Box::new(stream),
        };
        let Some(login) = &self.kerberos else { return Ok(ServerLink { stream, ticket: None }) };
        // A slow KDC must not look like a server that opens no session.
        let deadline = deadline.limited_to(deadline.remaining().mul_f64(TICKET_TIME_SHARE));
        let ticket = kerberos::fetch_ticket(login, &self.address.host, deadline).await?;
        Ok(ServerLink { stream, ticket: Some(ticket) })
    }

    /// Never returns.
    async fn keep_login_valid(&self) {
        match &self.kerberos {
            Some(login) => kerberos::keep_ticket_fresh(login, &self.address.host).await,
            None => std::future::pending().await,
        }
    }

    fn note_missing_answer(&self) {
        let why = "the server closed the connection of a session without an answer: it may allow no further connection from here \
                   (maxClientCnxns)";
        let _ = self.refused.set(Trouble::new(TroubleKind::EmptyReply, why));
    }

    /// One connection at a time, as the library has them.
    async fn accept_clients(&self, listener: TcpListener, port: u16, mut ready: Option<ServerLink>) {
        while let Ok((client, from)) = listener.accept().await {
            if self.knows_us && !trust::is_own_connection(from, port) {
                continue;
            }
            let server = match ready.take() {
                Some(server) => server,
                None => match self.connect(Deadline::after(RECONNECT_TIMEOUT)).await {
                    Ok(server) => server,
                    Err(trouble) => {
                        *self.unreachable.lock().unwrap_or_else(PoisonError::into_inner) = Some(trouble);
                        continue;
                    }
                },
            };
            tokio::select! {
                biased;
                () = self.forward(client, server) => {}
                () = refuse_clients(&listener) => {}
            }
            self.closed.notify_one();
        }
    }

    async fn forward(&self, client: TcpStream, ServerLink { stream: mut server, ticket }: ServerLink) {
        let (mut from_client, mut to_client) = client.into_split();
        if let Some(ticket) = &ticket {
            match kerberos::log_in(&mut from_client, &mut server, ticket).await {
                Ok(answer) => drop(to_client.write_all(&answer).await),
                Err(ExchangeEnd::NoAnswer) => return self.note_missing_answer(),
                Err(ExchangeEnd::Refused(trouble)) => return drop(self.refused.set(trouble)),
                Err(ExchangeEnd::Closed) => return,
            }
        }
        let (mut from_server, mut to_server) = tokio::io::split(server);
        let answers = async {
            let mut piece = [0; 8192];
            let mut frames = FrameLimit::default();
            let mut has_answered = ticket.is_some();
            while let Ok(count @ 1..) = from_server.read(&mut piece).await {
                has_answered = true;
                if let Err(trouble) = frames.check(&piece[..count]) {
                    let _ = self.refused.set(trouble);
                    return;
                }
                // If the library has closed its end, the server closes its own soon.
                let _ = to_client.write_all(&piece[..count]).await;
            }
            if !has_answered {
                self.note_missing_answer();
            }
        };
        let requests = async {
            let _ = tokio::io::copy(&mut from_client, &mut to_server).await;
            let _ = to_server.shutdown().await;
            tokio::time::sleep(CLOSE_TIMEOUT).await;
        };
        tokio::select! {
            () = requests => {}
            () = answers => {}
        }
    }
}

/// Never returns. The library picks its next server at random, also the frozen one that it has just left. That one has not closed
/// the old connection yet, so the library is sent on to another at once.
async fn refuse_clients(listener: &TcpListener) {
    while listener.accept().await.is_ok() {}
    std::future::pending().await
}

/// Follows the frames of a stream: each begins with its length in four bytes.
#[derive(Default)]
struct FrameLimit {
    head: Vec<u8>,
    /// Bytes that are left of the frame.
    left: usize,
}

impl FrameLimit {
    fn check(&mut self, mut bytes: &[u8]) -> Result<(), Trouble> {
        while !bytes.is_empty() {
            if self.left > 0 {
                let count = self.left.min(bytes.len());
                self.left -= count;
                bytes = &bytes[count..];
                continue;
            }
            self.head.push(bytes[0]);
            bytes = &bytes[1..];
            if let Ok(length) = <[u8; 4]>::try_from(self.head.as_slice()) {
                self.left = u32::from_be_bytes(length) as usize;
                self.head.clear();
            }
            if self.left > MAX_ZOOKEEPER_FRAME_BYTES {
                let detail = format!(
                    "the server announces an answer of {} bytes (limit {MAX_ZOOKEEPER_FRAME_BYTES})",
                    self.left
                );
                return Err(Trouble::new(TroubleKind::Garbage, detail));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_frame_is_refused_by_its_announced_length_wherever_the_stream_is_cut() {
        let long = MAX_ZOOKEEPER_FRAME_BYTES as u32 + 1;
        let stream = [b"\0\0\0\x02ab\0\0\0\0\0\0\0\x01c".as_slice(), &long.to_be_bytes()].concat();
        for cut in 0..stream.len() {
            let mut frames = FrameLimit::default();
            assert_eq!(frames.check(&stream[..cut]), Ok(()), "cut at {cut}");
            let why = frames.check(&stream[cut..]).expect_err("too long").detail;
            assert!(why.as_str().contains(&long.to_string()), "{why}");
        }
    }

    #[tokio::test]
    async fn a_client_that_returns_to_a_frozen_server_is_sent_on() {
        let frozen = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = frozen.local_addr().expect("an address").to_string();
        let server = RelayedServer {
            dialer: Dialer::default(),
            address: Address::parse(&address, false, 1).expect("an address"),
            tls: None,
            kerberos: None,
            knows_us: false,
            refused: Arc::default(),
            closed: Arc::default(),
            unreachable: Arc::default(),
        };
        let relay = Relay::listen(server, None).await.expect("a relay");
        let connect = async || TcpStream::connect((Ipv4Addr::LOCALHOST, relay.port)).await.expect("connects");
        let first = connect().await;
        let _silent = frozen.accept().await.expect("a connection");
        drop(first);
        let mut second = connect().await;
        let ended = Deadline::after(Duration::from_secs(30)).run(second.read_u8()).await;
        assert!(ended.is_some_and(|read| read.is_err()));
    }
}
