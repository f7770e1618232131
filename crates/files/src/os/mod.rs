//! The system calls that only Linux has. `tests/it/layers.rs` keeps them here. Files in `/proc` are read where they are needed,
//! and parsed in `procfs`: they can be missing on Linux too.

#[cfg(target_os = "linux")]
mod linux;
mod numbers;
// Compiled on Linux too, so that it cannot rot.
#[doc(hidden)]
pub mod other;

#[cfg(target_os = "linux")]
pub use linux::*;
#[cfg(not(target_os = "linux"))]
pub use other::*;

pub use numbers::{decode_linux_error, join_device, split_device};

use crate::failure::Failure;
use rustix::fs::{Mode, RawMode, Stat};
use std::ffi::CString;

/// Why a member with `local = true` is unknown on another system.
pub const NO_LOCAL_SERVERS: &str = "quorate works with the servers of its own machine only on Linux";

/// What a name in a directory is, without following a link.
pub struct DirectoryEntry {
    pub about: Stat,
    pub link_target: Option<CString>,
    /// Only the kernel can follow a link of `/proc` to a pipe, or into another mount namespace.
    pub is_link_of_proc: bool,
}

/// `because` follows that word in the message.
pub fn require_linux(command: &str, because: &str) -> Result<(), Failure> {
    if IS_LINUX {
        return Ok(());
    }
    Err(Failure::refused(format!("`quorate {command}` needs Linux, because {because}"))
        .hint("run it on a Linux machine"))
}

/// `mode_t` has 16 bits on macOS.
#[allow(clippy::unnecessary_cast, reason = "it is needed on macOS")]
pub fn to_mode(bits: u32) -> Mode {
    Mode::from_raw_mode(bits as RawMode)
}

#[allow(clippy::useless_conversion, reason = "it is needed on macOS")]
pub fn read_mode(about: &Stat) -> u32 {
    about.st_mode.into()
}
