//! Rescues the store of etcd from damaged databases and logs. `README.md` has the method and its reasons.

mod log;
mod pages;
mod access;
mod rebuild;

pub use rebuild::{EtcdRemains, EtcdSalvage, EtcdSalvageError, find_disputed_write};
