//! Connections for all backends: TLS, credentials, limits, deadlines, and the classification of errors. Nothing here depends on a
//! backend's requests, and nothing retries.

pub use quorate_model::address;
/// Pure modules need addresses too.
pub use runtime::block_on;
mod runtime;
pub mod credentials;

pub mod diagnose;
pub mod exchange;
pub mod four_letter;
pub mod http;
pub mod limits;
mod certificate_file;
pub mod tls_files;
pub mod server_keys;
mod probe_random;
mod server_names;
pub mod tls;
pub mod trouble;

pub use crate::deadline::Deadline;
pub use credentials::Credentials;
