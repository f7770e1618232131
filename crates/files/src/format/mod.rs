//! Foreign bytes and text to values. Pure: no I/O, bounded, total on any input.
//!
//! - A folder for each system. `bbolt/` and `raft/` are shared; `raft/` reads `raft.db` and `wal/` as one log.
//! - `signature.rs`: what a file is. `landmarks.rs`: the sample of keys by which data is recognised after a wipe.
//! - `keys/`: the table of chosen keys that each system's `key_replay.rs` fills, and which deletion is meant.
//! - `applications.rs`: the keys by which Kafka and others are recognised.
//! - What damaged files still have: `etcd/salvage/` with its README, `vault/salvage.rs`, `bbolt/loose.rs` and each `rescue.rs`.

pub mod applications;
pub mod base64;
pub mod sha256;
pub mod changes;
mod gzip;
mod hcl;
mod settings_tokens;
pub mod consul;
pub mod java;
pub mod keys;
pub mod kubernetes;
pub mod kubernetes_objects;
pub mod kubernetes_owners;
pub mod kubernetes_pod;
pub mod landmarks;
pub mod prefixes;
pub mod key_sampler;
pub mod probes;
pub mod shell;
pub mod process;
pub mod prometheus;
mod raft;
pub mod source;
pub mod bbolt;
pub mod etcd;
pub mod signature;
pub mod vault;
pub mod yaml;
pub mod zookeeper;
