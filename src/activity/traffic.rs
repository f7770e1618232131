//! What the kernel of a member's machine has measured on its connections.

use super::Measurement;
use super::clients::list_ports;
use super::process::Looks;
use crate::error::{ErrorChain, ErrorContext};
use crate::facts::Member;
use crate::facts::activity::PeerTraffic;
use crate::format::process::{ProcessFiles, Socket, SocketTable, SocketTraffic, measure_traffic};
use std::collections::BTreeMap;
use std::net::SocketAddr;

pub(super) struct Traffic {
    /// The traffic of each socket, by the local and the remote address.
    sockets: BTreeMap<(SocketAddr, SocketAddr), SocketTraffic>,
    seconds: f64,
}

impl Traffic {
    pub(super) fn measure(looks: &Looks, run: &Measurement<'_>) -> Result<Traffic, ErrorChain> {
        let sockets = measure_traffic(&ProcessFiles::parse(&looks.first), &ProcessFiles::parse(&looks.last));
        let sockets = sockets.context("they need the program ss, in the network of the server")?;
        Ok(Traffic { sockets, seconds: run.options.window.as_secs_f64() })
    }

    /// Bytes in a second: received, and sent.
    pub(super) fn find_rates(&self, socket: &Socket) -> Option<(f64, f64)> {
        let traffic = self.sockets.get(&(socket.local, socket.remote))?;
        Some((traffic.received_bytes as f64 / self.seconds, traffic.sent_bytes as f64 / self.seconds))
    }

    /// `None` if it has sent nothing to them.
    pub(super) fn sum_up_peers(
        &self,
        looks: &Looks,
        member: &Member,
        run: &Measurement<'_>,
    ) -> Option<PeerTraffic> {
        let table = SocketTable::parse(&ProcessFiles::parse(&looks.last));
        let peer_ports = list_ports(run.facts.common.members.iter().flat_map(|peer| &peer.peer_urls));
        // Servers dial each other, so at a shared port their own ends are enough.
        let is_port_shared = super::has_clients_at_peer_port(run.facts.common.backend);
        let own_ports = if is_port_shared { Vec::new() } else { list_ports(&member.peer_urls) };
        let is_with_peer = |socket: &&Socket| {
            peer_ports.contains(&socket.remote.port()) || own_ports.contains(&socket.local.port())
        };
        let own = table.list_own().filter(is_with_peer);
        let measured: Vec<_> =
            own.filter_map(|socket| self.sockets.get(&(socket.local, socket.remote))).collect();
        let busiest =
            measured.iter().max_by_key(|traffic| traffic.segments).filter(|traffic| traffic.segments > 0)?;
        let sum = |count: fn(&SocketTraffic) -> u64| {
            measured.iter().map(|traffic| count(traffic)).fold(0, u64::saturating_add)
        };
        Some(PeerTraffic {
            round_trip_ms: busiest.round_trip_ms,
            segments: sum(|traffic| traffic.segments),
            resent_segments: sum(|traffic| traffic.resent_segments),
        })
    }
}
