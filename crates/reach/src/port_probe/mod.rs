//! Sockets probed without credentials: whether they speak TLS, their certificates and protocol versions, and whether they accept
//! anonymous clients.

pub mod anonymous;
pub mod certificate;
pub mod legacy;
pub mod peer_files;
pub mod survey;
