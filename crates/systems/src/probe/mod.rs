//! Measurements that the cluster's own API does not provide.

pub mod commit;
pub mod disk;
pub mod samples;
