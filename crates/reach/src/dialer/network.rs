//! The way into another network, such as that of pods. Each address gets a port on our loopback when it is first used, for our user
//! alone.

use super::{Route, start_runtime};
use crate::deadline::Deadline;
use crate::facts::{Trouble, TroubleKind};
use crate::trust;
use async_trait::async_trait;
use std::collections::{BTreeMap, VecDeque};
use std::fmt::Debug;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::AbortHandle;

/// For so long, a port that has accepted a connection is not tried again, and that connection waits for a client.
const OPEN_FOR: Duration = Duration::from_secs(1);

#[async_trait]
pub trait Network: Debug + Send + Sync {
    /// `None` if nothing in it has this name or address.
    fn find_ip(&self, host: &str) -> Option<IpAddr>;

    /// `connection-refused` only if it is certain that nothing listens there. Without `is_in_doubt`, the port has just accepted
    /// another connection, and a refusal may show only when this one is used.
    async fn connect(&self, host: &str, port: u16, is_in_doubt: bool) -> Result<Box<dyn FarEnd>, Trouble>;

    /// Whether a client learns only a second later that the server has closed the connection, unless it writes again.
    fn closes_late(&self) -> bool {
        false
    }
}

#[derive(Debug)]
pub(super) struct WithoutHosts(pub(super) Arc<dyn Network>, pub(super) Vec<String>);

#[async_trait]
impl Network for WithoutHosts {
    fn find_ip(&self, host: &str) -> Option<IpAddr> {
        self.0.find_ip(host)
    }

    async fn connect(&self, host: &str, port: u16, is_in_doubt: bool) -> Result<Box<dyn FarEnd>, Trouble> {
        if crate::facts::is_among_hosts(&self.1, host) {
            return Err(Trouble::new(TroubleKind::ConnectionRefused, "it is stopped first"));
        }
        self.0.connect(host, port, is_in_doubt).await
    }

    fn closes_late(&self) -> bool {
        self.0.closes_late()
    }
}

/// An open connection to a server.
#[async_trait]
pub trait FarEnd: Send {
    /// Passes bytes both ways until the connection ends. Returns whether the server has sent any.
    async fn relay(self: Box<Self>, client: TcpStream) -> bool;
}

#[async_trait]
impl FarEnd for TcpStream {
    async fn relay(mut self: Box<Self>, mut client: TcpStream) -> bool {
        let _ = self.set_nodelay(true);
        match tokio::io::copy_bidirectional(&mut client, &mut *self).await {
            Ok((_, received)) => received > 0,
            Err(_) => {
                reset_connection(&client);
                false
            }
        }
    }
}

/// Connects within a network that this machine is in.
#[expect(clippy::disallowed_methods, reason = "it is the end of a route")]
pub async fn connect_directly(host: &str, port: u16) -> Result<Box<dyn FarEnd>, Trouble> {
    match TcpStream::connect((host, port)).await {
        Ok(stream) => Ok(Box::new(stream)),
        Err(error) => Err(describe_failure(&error)),
    }
}

/// Describes the error of a connection attempt.
pub fn describe_failure(error: &io::Error) -> Trouble {
    match error.kind() {
        io::ErrorKind::ConnectionRefused => {
            Trouble::new(TroubleKind::ConnectionRefused, "nothing listens on that port")
        }
        io::ErrorKind::TimedOut => Trouble::new(TroubleKind::ConnectTimeout, error.to_string()),
        _ if error.to_string().contains("failed to lookup address") => {
            Trouble::new(TroubleKind::DnsFailure, error.to_string())
        }
        _ => Trouble::new(TroubleKind::HostUnreachable, error.to_string()),
    }
}

/// When it is dropped, its client gets an error instead of the end of an answer.
pub fn reset_connection(client: &TcpStream) {
    let _ = rustix::net::sockopt::set_socket_linger(client, Some(Duration::ZERO));
}

#[derive(Debug)]
pub(super) struct NetworkRoutes {
    pub(super) network: Arc<dyn Network>,
    routes: Mutex<BTreeMap<(String, u16), Arc<dyn Route>>>,
}

impl NetworkRoutes {
    pub(super) fn new(network: Arc<dyn Network>) -> NetworkRoutes {
        NetworkRoutes { network, routes: Mutex::default() }
    }

    pub(super) fn open_route(&self, key: (String, u16)) -> Arc<dyn Route> {
        let mut routes = lock(&self.routes);
        let route = routes.entry(key).or_insert_with_key(|(host, port)| {
            let far = FarPort {
                network: self.network.clone(),
                host: host.clone(),
                port: *port,
                state: Mutex::default(),
            };
            match NetworkRoute::open(Arc::new(far)) {
                Ok(route) => Arc::new(route),
                Err(error) => Arc::new(NoRoute(error.to_string())),
            }
        });
        route.clone()
    }

    pub(super) fn find_route(&self, through: SocketAddr) -> Option<Arc<dyn Route>> {
        lock(&self.routes).values().find(|route| route.socket() == through).cloned()
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Holds the reason why no port could be opened.
#[derive(Debug)]
struct NoRoute(String);

#[async_trait]
impl Route for NoRoute {
    fn socket(&self) -> SocketAddr {
        (Ipv4Addr::LOCALHOST, 0).into()
    }

    async fn check(&self) -> io::Result<()> {
        Err(io::Error::other(format!("no port on this machine's loopback: {}", self.0)))
    }
}

struct NetworkRoute {
    socket: SocketAddr,
    far: Arc<FarPort>,
    task: AbortHandle,
}

impl Debug for NetworkRoute {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}", self.socket)
    }
}

impl NetworkRoute {
    fn open(far: Arc<FarPort>) -> io::Result<NetworkRoute> {
        let listener = trust::open_own_port()?;
        let socket = listener.local_addr()?;
        let task = start_runtime()?.spawn(accept_clients(listener, far.clone())).abort_handle();
        Ok(NetworkRoute { socket, far, task })
    }
}

impl Drop for NetworkRoute {
    fn drop(&mut self) {
        self.task.abort();
    }
}

#[async_trait]
impl Route for NetworkRoute {
    fn socket(&self) -> SocketAddr {
        self.socket
    }

    async fn check(&self) -> io::Result<()> {
        if lock(&self.far.state).open_until.is_some_and(|until| !until.remaining().is_zero()) {
            return Ok(());
        }
        start_runtime()?.spawn(self.far.clone().open_spare()).await?.map_err(io::Error::other)
    }
}

struct FarPort {
    network: Arc<dyn Network>,
    host: String,
    port: u16,
    state: Mutex<PortState>,
}

#[derive(Default)]
struct PortState {
    open_until: Option<Deadline>,
    /// The connections of checks, the oldest first, each with its end. A check is usually followed by a client.
    spares: VecDeque<(Box<dyn FarEnd>, Deadline)>,
}

impl FarPort {
    async fn open_spare(self: Arc<Self>) -> Result<(), Trouble> {
        let spare = self.network.connect(&self.host, self.port, true).await?;
        let until = Deadline::after(OPEN_FOR);
        let mut state = lock(&self.state);
        state.open_until = Some(until);
        state.spares.push_back((spare, until));
        drop(state);
        tokio::spawn(async move {
            tokio::time::sleep(OPEN_FOR).await;
            lock(&self.state).spares.retain(|(_, until)| !until.remaining().is_zero());
        });
        Ok(())
    }

    async fn serve(self: Arc<Self>, client: TcpStream) {
        let _ = client.set_nodelay(true);
        let spare = lock(&self.state).spares.pop_front();
        let far = match spare {
            Some((spare, _)) => Ok(spare),
            None => self.network.connect(&self.host, self.port, false).await,
        };
        let has_answered = match far {
            Ok(far) => far.relay(client).await,
            Err(_) => false,
        };
        if !has_answered {
            lock(&self.state).open_until = None;
        }
    }
}

async fn accept_clients(listener: std::net::TcpListener, far: Arc<FarPort>) -> io::Result<()> {
    let listener = TcpListener::from_std(listener)?;
    let port = listener.local_addr()?.port();
    loop {
        let (client, from) = listener.accept().await?;
        // A server may trust everyone who reaches it from its own network.
        if trust::is_own_connection(from, port) {
            tokio::spawn(far.clone().serve(client));
        }
    }
}
