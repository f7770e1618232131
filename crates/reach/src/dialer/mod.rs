//! The way to a member. Every connection to a cluster takes it; `.clippy.toml` forbids the others.
//!
//! An address stays the member's identity: certificates are verified for it, and it decides who receives credentials. A route
//! only says where its connections go, such as to the local end of a tunnel.

mod network;
mod unix_socket;

pub use network::{FarEnd, Network, connect_directly, describe_failure, reset_connection};

use crate::address::Address;
use crate::deadline::Deadline;
use async_trait::async_trait;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::net::{TcpSocket, TcpStream};
use tokio::runtime::Handle;

/// Servers log a probe as they log a peer that they refuse. Its source port tells them apart: it ends with 77, from 32777 to
/// 60977. That is in Linux's ephemeral range, which firewalls permit, and odd, while Linux gives even ports to other clients.
fn choose_probe_port() -> u16 {
    static USED: AtomicU32 = AtomicU32::new(0);
    let turn = std::process::id().wrapping_mul(31).wrapping_add(USED.fetch_add(1, Ordering::Relaxed));
    32777 + 100 * (turn % 283) as u16
}

/// A port can be taken, or in TIME_WAIT with the same server.
const PROBE_PORT_TRIES: usize = 16;

/// By default, every address is dialled directly.
#[derive(Debug, Clone, Default)]
pub struct Dialer {
    /// The routes, by lower-case host and port.
    routes: Arc<BTreeMap<(String, u16), Arc<dyn Route>>>,
    /// If it is set, nothing is dialled directly.
    network: Option<Arc<network::NetworkRoutes>>,
}

#[async_trait]
pub trait Route: Debug + Send + Sync {
    /// Where connections go.
    fn socket(&self) -> SocketAddr;

    /// Fails as a direct connection would. The end of a tunnel accepts connections also if nothing is behind it.
    async fn check(&self) -> io::Result<()>;
}

#[async_trait]
impl Route for SocketAddr {
    fn socket(&self) -> SocketAddr {
        *self
    }

    async fn check(&self) -> io::Result<()> {
        Ok(())
    }
}

/// Routes outlive the runtimes of a command, so they share one of their own.
pub fn start_runtime() -> io::Result<Handle> {
    static RUNTIME: OnceLock<Handle> = OnceLock::new();
    if let Some(handle) = RUNTIME.get() {
        return Ok(handle.clone());
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let handle = runtime.handle().clone();
    std::thread::Builder::new().spawn(move || runtime.block_on(std::future::pending::<()>()))?;
    Ok(RUNTIME.get_or_init(|| handle).clone())
}

/// Runs work on that runtime, with the connections and processes that it opens. The work ends when its caller stops waiting.
pub async fn run_shared<T: Send + 'static>(work: impl Future<Output = T> + Send + 'static) -> io::Result<T> {
    let mut task = tokio::task::JoinSet::new();
    task.spawn_on(work, &start_runtime()?);
    Ok(task.join_next().await.ok_or(io::ErrorKind::Interrupted)??)
}

impl Dialer {
    #[must_use]
    pub fn with_route(mut self, host: &str, port: u16, route: impl Route + 'static) -> Dialer {
        Arc::make_mut(&mut self.routes).insert((host.to_ascii_lowercase(), port), Arc::new(route));
        self
    }

    /// All addresses are those of this network: from our own, they would lead nowhere, or to a stranger.
    pub fn in_network(network: Arc<dyn Network>) -> Dialer {
        Dialer { network: Some(Arc::new(network::NetworkRoutes::new(network))), ..Dialer::default() }
    }

    /// As if the servers with these names and addresses were stopped. Only in a network.
    #[must_use]
    pub fn without_hosts(&self, hosts: Vec<String>) -> Dialer {
        match &self.network {
            Some(routes) => {
                Dialer::in_network(Arc::new(network::WithoutHosts(routes.network.clone(), hosts)))
            }
            None => self.clone(),
        }
    }

    /// See [`Network::closes_late`].
    pub fn closes_late(&self) -> bool {
        self.network.as_ref().is_some_and(|routes| routes.network.closes_late())
    }

    /// The deadline of a probe that gets `limit` on a direct connection. Into a network, each connection is set up by several
    /// servers first.
    pub fn limit_probe(&self, deadline: Deadline, limit: Duration) -> Deadline {
        const NETWORK_FACTOR: u32 = 4;
        deadline.limited_to(if self.network.is_some() { limit * NETWORK_FACTOR } else { limit })
    }

    /// Limits the connection of a probe. No firewall drops a port-forward, so a slow one is worth waiting for.
    pub fn limit_connection(&self, deadline: Deadline, limit: Duration) -> Deadline {
        let usual = self.limit_probe(deadline, limit);
        match self.network.as_ref().is_some_and(|routes| routes.network.closes_late()) {
            true => deadline.limited_to(usual.remaining().max(deadline.remaining() / 2)),
            false => usual,
        }
    }

    /// Only for a Unix socket that the user names: one that a member reports is on that member's machine.
    pub fn with_socket(self, address: &Address) -> io::Result<Dialer> {
        Ok(self.with_route(
            &address.host,
            address.port,
            unix_socket::SocketRoute::open(address.host.as_ref())?,
        ))
    }

    pub fn check_dialable(&self, address: &Address) -> io::Result<()> {
        match address.is_socket() && self.find_route(address).is_none() {
            true => {
                Err(io::Error::other("it is a Unix socket: name it as an endpoint on the member's machine"))
            }
            false => Ok(()),
        }
    }

    /// For libraries that open their own sockets. `None` if the address is dialled directly.
    pub fn find_route(&self, address: &Address) -> Option<SocketAddr> {
        let key = (address.host.to_ascii_lowercase(), address.port);
        match (self.routes.get(&key), &self.network) {
            (Some(route), _) => Some(route.socket()),
            (None, Some(network)) if !address.is_socket() => Some(network.open_route(key).socket()),
            (None, _) => None,
        }
    }

    /// Such a library must ask this before it connects to the socket of a route.
    pub async fn check_route(&self, through: SocketAddr) -> io::Result<()> {
        let fixed = self.routes.values().find(|route| route.socket() == through).cloned();
        match fixed.or_else(|| self.network.as_ref()?.find_route(through)) {
            Some(route) => route.check().await,
            None => Ok(()),
        }
    }

    /// The Unix sockets that have a route, with and without TLS.
    pub fn list_sockets(&self) -> impl Iterator<Item = Address> {
        let addresses = self.routes.keys().flat_map(|(host, port)| {
            [false, true].map(|tls| Address { tls, host: host.clone(), port: *port })
        });
        addresses.filter(Address::is_socket)
    }

    /// The addresses that a name has where the members are.
    pub async fn find_ips(&self, host: &str) -> io::Result<Vec<IpAddr>> {
        match &self.network {
            Some(routes) => Ok(routes.network.find_ip(host.trim_matches(['[', ']'])).into_iter().collect()),
            None => Ok(self.resolve(host, 0).await?.iter().map(SocketAddr::ip).collect()),
        }
    }

    /// Where connections to this host and port go.
    #[expect(clippy::disallowed_methods, reason = "this is the one place")]
    pub async fn resolve(&self, host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
        let host = host.trim_matches(['[', ']']);
        match self.find_route(&Address { tls: false, host: host.to_owned(), port }) {
            Some(through) => Ok(vec![through]),
            None => Ok(tokio::net::lookup_host((host, port)).await?.collect()),
        }
    }

    #[expect(clippy::disallowed_methods, reason = "this is the one place")]
    pub async fn connect(&self, address: &Address) -> io::Result<TcpStream> {
        self.check_dialable(address)?;
        match self.find_route(address) {
            Some(through) => {
                self.check_route(through).await?;
                TcpStream::connect(through).await
            }
            None => TcpStream::connect((address.host.as_str(), address.port)).await,
        }
    }

    /// Whether the address is one of this machine's: then the local end of a socket to it has the same one. Nothing is sent.
    pub async fn is_own_machine(&self, address: &Address) -> Option<bool> {
        // The local end of a tunnel says nothing about the machine behind it.
        if self.find_route(address).is_some() {
            return address.is_socket().then_some(true);
        }
        let target = *self.resolve(&address.host, address.port).await.ok()?.first()?;
        let any = if target.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" };
        let socket = std::net::UdpSocket::bind(any).ok()?;
        socket.connect(target).ok()?;
        // Debian gives the host name the address 127.0.1.1, to which packets go from 127.0.0.1.
        Some(target.ip().is_loopback() || socket.local_addr().ok()?.ip() == target.ip())
    }

    /// Opens a connection that the server may refuse, and log.
    pub async fn connect_probe(&self, address: &Address) -> io::Result<TcpStream> {
        if self.find_route(address).is_some() || address.is_socket() {
            return self.connect(address).await;
        }
        let mut result = Err(io::ErrorKind::AddrNotAvailable.into());
        for server in self.resolve(&address.host, address.port).await? {
            result = connect_from_probe_port(server).await;
            if result.is_ok() {
                break;
            }
        }
        result
    }
}

async fn connect_from_probe_port(server: SocketAddr) -> io::Result<TcpStream> {
    let connect = async |port| {
        let (socket, any) = match server {
            SocketAddr::V4(_) => (TcpSocket::new_v4()?, IpAddr::from([0; 4])),
            SocketAddr::V6(_) => (TcpSocket::new_v6()?, IpAddr::from([0; 16])),
        };
        socket.set_reuseaddr(true)?;
        socket.bind(SocketAddr::new(any, port))?;
        socket.connect(server).await
    };
    // From its own port, a socket on loopback would connect to itself.
    let ports = std::iter::repeat_with(choose_probe_port).filter(|port| *port != server.port());
    for port in ports.take(PROBE_PORT_TRIES) {
        match connect(port).await {
            Err(error)
                if matches!(error.kind(), io::ErrorKind::AddrInUse | io::ErrorKind::AddrNotAvailable) => {}
            result => return result,
        }
    }
    connect(0).await
}
