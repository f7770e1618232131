//! Files of Java programs.

pub mod jaas;
pub mod key_store;
pub mod properties;
