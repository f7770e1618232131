//! What all addresses answered.

use super::local::LocalFacts;
use super::response::{MemberDetails, MemberStatus};
use super::rpc_port::RpcPort;
use crate::facts::{ConsulKeyCopy, Listener, Observed};
use std::collections::BTreeMap;
use std::rc::Rc;

#[derive(Default)]
pub(super) struct Responses {
    pub(super) statuses: Vec<Rc<MemberStatus>>,
    /// The details of each address, by its URL.
    pub(super) details: BTreeMap<String, MemberDetails>,
    /// The RPC ports, by their address in Raft's configuration.
    pub(super) rpc_ports: BTreeMap<String, RpcPort>,
    /// Client sockets, by URL of the address that answered.
    pub(super) listeners: BTreeMap<String, Vec<Listener>>,
    /// The local facts of each address, by its URL.
    pub(super) local: BTreeMap<String, LocalFacts>,
    /// The keys of each address, by its URL, if they were compared.
    pub(super) keys: BTreeMap<String, Observed<ConsulKeyCopy>>,
}

pub(super) fn first_known<T>(reported: impl Iterator<Item = Observed<T>>) -> Observed<T> {
    Observed::first_known(reported, "no server answered")
}
