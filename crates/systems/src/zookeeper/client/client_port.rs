//! Our own connections to client ports. A server counts them for each client address (maxClientCnxns), which may allow only one:
//! so each port gets one of ours at a time.

use super::Zookeeper;
use crate::backend::refused_connection::{is_closed_without_answer, retry_if_refused};
use crate::dialer::Dialer;
use crate::facts::Trouble;
use crate::transport::address::Address;
use crate::transport::tls::TlsMaterial;
use crate::transport::{Deadline, four_letter};
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::{Mutex as TurnLock, OwnedMutexGuard};

/// The client ports of an ensemble.
#[derive(Debug)]
pub(super) struct ClientPorts {
    dialer: Dialer,
    /// The socket addresses of each `HOST:PORT`. Two names may resolve to the same port.
    resolved: Mutex<BTreeMap<String, BTreeSet<SocketAddr>>>,
    turns: Mutex<BTreeMap<SocketAddr, Arc<TurnLock<()>>>>,
}

/// The right to connect to a port, until dropped.
#[derive(Debug)]
pub(super) struct PortPermit(#[expect(dead_code, reason = "held, not read")] Vec<OwnedMutexGuard<()>>);

impl ClientPorts {
    pub(super) fn new(dialer: Dialer) -> ClientPorts {
        ClientPorts { dialer, resolved: Mutex::default(), turns: Mutex::default() }
    }

    /// Waits until no other connection of ours to this port is open, or until the deadline.
    pub(super) async fn take_turn(&self, address: &Address, deadline: Deadline) -> PortPermit {
        let mut held = Vec::new();
        // Ports are taken in order: a task that waits for a port holds no later port.
        for socket in self.resolve(address, deadline).await {
            let lock = lock(&self.turns).entry(socket).or_default().clone();
            held.extend(deadline.run(lock.lock_owned()).await);
        }
        PortPermit(held)
    }

    async fn resolve(&self, address: &Address, deadline: Deadline) -> BTreeSet<SocketAddr> {
        let authority = address.authority();
        if let Some(known) = lock(&self.resolved).get(&authority) {
            return known.clone();
        }
        let found = match deadline.run(self.dialer.resolve(&address.host, address.port)).await {
            Some(Ok(sockets)) => sockets.into_iter().collect(),
            Some(Err(_)) | None => BTreeSet::new(),
        };
        lock(&self.resolved).insert(authority, found.clone());
        found
    }
}

fn lock<T>(mutex: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Sends the word once, without a retry.
pub(super) async fn try_word(
    zookeeper: &Zookeeper,
    address: &Address,
    word: &str,
    material: &TlsMaterial,
    deadline: Deadline,
) -> Result<String, Trouble> {
    let _turn = zookeeper.client_ports.take_turn(address, deadline).await;
    four_letter::ask_word(&zookeeper.connection.credentials.dialer, address, word, material, deadline).await
}

/// Asks again as long as the server closes the connection without an answer.
pub(super) async fn ask_word(
    zookeeper: &Zookeeper,
    address: &Address,
    word: &str,
    deadline: Deadline,
) -> Result<String, Trouble> {
    let material = zookeeper.connection.credentials.tls_for(address);
    retry_if_refused(deadline, is_closed_without_answer, || {
        try_word(zookeeper, address, word, material, deadline)
    })
    .await
}
