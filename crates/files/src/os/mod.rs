//! The system calls that only Linux has. `tests/it/layers.rs` keeps them here. Files in `/proc` are read where they are needed:
//! they can be missing on Linux too.

#[cfg(target_os = "linux")]
mod linux;
// Compiled on Linux too, so that it cannot rot.
#[doc(hidden)]
pub mod other;

#[cfg(target_os = "linux")]
pub use linux::*;
#[cfg(not(target_os = "linux"))]
pub use other::*;
