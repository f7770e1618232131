//! The client sockets of a server, probed without credentials: the one that answered, and those that its settings reveal. A
//! plaintext HTTP socket beside one with TLS is visible only there.

use super::response::MemberStatus;
use super::{Consul, grpc_ports};
use crate::backend::connection::is_settled;
use crate::dialer::Dialer;
use crate::facts::{ConsulSettings, Listener, ListenerKind};
use crate::port_probe::anonymous::{Socket, probe_socket};
use crate::transport::Deadline;
use crate::transport::address::Address;
use futures_util::future::{join, join_all};

pub(super) async fn probe_listeners(
    consul: &Consul,
    status: &MemberStatus,
    deep: bool,
    deadline: Deadline,
) -> Vec<Listener> {
    let probe = || probe_sockets(&consul.connection.credentials.dialer, status, deep, deadline);
    let is_lasting = |listeners: &Vec<Listener>| listeners.iter().all(is_settled);
    consul.connection.reuse(&consul.kept_listeners, status.address.clone(), is_lasting, probe).await
}

async fn probe_sockets(
    dialer: &Dialer,
    status: &MemberStatus,
    deep: bool,
    deadline: Deadline,
) -> Vec<Listener> {
    let settings = status.agent.as_ref().map(|agent| agent.settings()).unwrap_or_default();
    let sockets = client_sockets(&settings, &status.address);
    let http = sockets.iter().map(|socket| probe_socket(dialer, socket, &status.address, deep, deadline));
    let grpc = grpc_ports::grpc_addresses(&settings, &status.address);
    let grpc = grpc.into_iter().map(|address| grpc_ports::probe_grpc(dialer, address, deadline));
    let (http, grpc) = join(join_all(http), join_all(grpc)).await;
    http.into_iter().chain(grpc).flatten().collect()
}

fn client_sockets(settings: &ConsulSettings, answered: &Address) -> Vec<Socket> {
    let mut sockets: Vec<Socket> = Vec::new();
    let http = settings.http.iter().map(|text| (text, false));
    let https = settings.https.iter().map(|text| (text, true));
    let mut answered_everywhere = false;
    for (text, tls) in http.chain(https) {
        let Ok(listens) = Address::parse(text, tls, answered.port) else { continue };
        let Some(address) = listens.to_dialled(answered) else { continue };
        if address.port == answered.port && address.tls == answered.tls {
            answered_everywhere |= listens.is_unspecified();
        } else {
            sockets.push(Socket { unsure: true, ..new_socket(address, listens.is_unspecified()) });
        }
    }
    sockets.push(new_socket(answered.clone(), answered_everywhere));
    sockets
}

/// A server that listens on every interface is reachable for others even if we dial loopback.
fn new_socket(address: Address, everywhere: bool) -> Socket {
    let loopback = address.is_loopback() && !everywhere;
    Socket { loopback, ..Socket::new(ListenerKind::Client, address, "/v1/status/leader") }
}
