//! The offline readers beside running servers.

pub(crate) mod server;
mod agree;
pub(crate) mod crash;
mod segments;
