//! TLS on every listener.

mod admin_exposed;
mod auto_tls;
mod certificate_age;
pub(super) mod certificate_expiry;
mod certificate_names;
mod client_cert_auth;
mod client_tls;
mod grpc_tls;
mod hostname_verification;
mod listeners;
mod mesh_ca;
mod peer_cert_auth;
mod peer_tls;
mod peer_trust;
mod peer_verification;
mod quorum_ports;
mod shared_ca;
pub(super) mod tls_files;
mod tls_version;

use crate::finding::Check;

pub(super) const CHECKS: &[&Check] = &[
    &client_tls::CHECK,
    &client_cert_auth::CHECK,
    &peer_tls::CHECK,
    &peer_cert_auth::CHECK,
    &certificate_expiry::CHECK,
    &certificate_names::CHECK,
    &certificate_age::CHECK,
    &tls_version::CHECK,
    &admin_exposed::CHECK,
    &auto_tls::CHECK,
    &shared_ca::CHECK,
    &peer_verification::CHECK,
    &grpc_tls::CHECK,
    &mesh_ca::CHECK,
    &hostname_verification::CHECK,
    &tls_files::CHECK,
    &peer_trust::CHECK,
    &quorum_ports::CHECK,
];
