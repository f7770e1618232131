//! The way to a member. Every connection to a cluster takes it; `.clippy.toml` forbids the others.
//!
//! An address stays the member's identity: certificates are verified for it, and it decides who receives credentials. A route
//! only says where its connections go, such as to the local end of a tunnel.

use crate::address::Address;
use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::net::TcpStream;

/// By default, every address is dialled directly.
#[derive(Debug, Clone, Default)]
pub struct Dialer {
    /// By host in lower case, and port.
    routes: Arc<BTreeMap<(String, u16), SocketAddr>>,
}

impl Dialer {
    #[must_use]
    pub fn with_route(mut self, host: &str, port: u16, through: SocketAddr) -> Dialer {
        Arc::make_mut(&mut self.routes).insert((host.to_ascii_lowercase(), port), through);
        self
    }

    /// For libraries that open their own sockets. `None` if the address is dialled directly.
    pub fn find_route(&self, address: &Address) -> Option<SocketAddr> {
        self.routes.get(&(address.host.to_ascii_lowercase(), address.port)).copied()
    }

    /// Each address with a route, with and without TLS.
    pub fn list_routes(&self) -> impl Iterator<Item = (Address, SocketAddr)> {
        self.routes.iter().flat_map(|((host, port), through)| {
            [false, true].map(|tls| (Address { tls, host: host.clone(), port: *port }, *through))
        })
    }

    /// Where connections to this host and port go.
    #[expect(clippy::disallowed_methods, reason = "this is the one place")]
    pub async fn resolve(&self, host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
        let host = host.trim_matches(['[', ']']);
        match self.routes.get(&(host.to_ascii_lowercase(), port)) {
            Some(through) => Ok(vec![*through]),
            None => Ok(tokio::net::lookup_host((host, port)).await?.collect()),
        }
    }

    #[expect(clippy::disallowed_methods, reason = "this is the one place")]
    pub async fn connect(&self, address: &Address) -> io::Result<TcpStream> {
        match self.find_route(address) {
            Some(through) => TcpStream::connect(through).await,
            None => TcpStream::connect((address.host.as_str(), address.port)).await,
        }
    }
}
