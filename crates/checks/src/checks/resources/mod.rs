//! Memory, connections, file descriptors and other limits of the servers.

mod client_connections;
mod client_sessions;
mod clients_of_etcd;
mod file_descriptors;
mod jvm;
mod large_nodes;
mod lease_count;
mod memory;
mod rpc_limits;
mod server_errors;
mod store_size;

use crate::finding::Check;

pub(super) const CHECKS: &[&Check] = &[
    &memory::CHECK,
    &lease_count::CHECK,
    &jvm::CHECK,
    &file_descriptors::CHECK,
    &store_size::CHECK,
    &large_nodes::CHECK,
    &client_connections::CHECK,
    &client_sessions::CHECK,
    &clients_of_etcd::WATCHERS,
    &clients_of_etcd::LEASES,
    &rpc_limits::CHECK,
    &server_errors::CHECK,
];
