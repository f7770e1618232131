//! What quorate knows of clusters and does to them, under the paths of its releases. The code is in internal crates.

pub use quorate_backups::{repository, snapshot};
pub use quorate_files::{files, format, input, offline, private, trust};
pub use quorate_model::{
    address, advice, consent, facts, failure, membership, policy, quorum, quote, start, stored, text, value,
};
pub use quorate_plans::{maintain, plan, recover, site};
pub use quorate_reach::{
    deadline, dialer, host, interrupt, kubernetes, port_probe as listener, service, suggest, target,
    transport,
};
pub use quorate_systems::{backend, containers as platform, discovery as inventory, lab, lock, probe};

/// Empty: each error has its own conversion to a `Failure`.
pub mod hints {}
