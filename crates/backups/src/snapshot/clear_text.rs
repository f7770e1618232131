//! A directory for data that is not encrypted. It does not outlive its process.

use super::temporary::{TemporaryDirectory, remove_abandoned_files};
use crate::interrupt::RemovalOnSignal;
use crate::trust;
use std::io;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Stdio};

/// Its input ends when we do, however we end.
const REMOVE_AT_END: &str = r#"trap '' HUP INT TERM; read -r _; exec rm -rf -- "$1""#;

#[derive(Debug)]
pub struct ClearTextDir {
    // In this order: the directory is gone before a signal stops removing it.
    dir: TemporaryDirectory,
    _removal: RemovalOnSignal,
    /// `None` without a shell. The next directory in the same place then removes this one.
    remover: Option<Child>,
}

impl ClearTextDir {
    /// Creates a directory that only this user can access.
    pub fn create_in(parent: &Path) -> io::Result<ClearTextDir> {
        remove_abandoned_files(parent);
        let dir = TemporaryDirectory::create(&parent.canonicalize()?)?;
        let mut remover = trust::command("/bin/sh");
        remover
            .args(["-c", REMOVE_AT_END, "sh"])
            .arg(dir.path())
            .env("PATH", "/usr/bin:/bin")
            .process_group(0);
        let remover = remover.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().ok();
        Ok(ClearTextDir { _removal: RemovalOnSignal::register(dir.path()), dir, remover })
    }

    pub fn path(&self) -> &Path {
        self.dir.path()
    }

    /// Leaves it to the next [`remove_abandoned_files`] in its parent.
    pub(super) fn leave(mut self) {
        self.dir.disable_removal();
    }
}

impl Drop for ClearTextDir {
    fn drop(&mut self) {
        if let Some(remover) = &mut self.remover {
            // It has ended if that fails.
            let _ = remover.kill().and_then(|()| remover.wait());
        }
    }
}
