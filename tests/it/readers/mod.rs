//! The offline readers on files that real servers wrote, and on mutations of them.

mod consul;
mod mutations;
mod zookeeper;
