//! Files at paths that the user names. Others read them while we write: they are replaced in one step, never half written.

use super::Context;
use crate::failure::Failure;
use crate::trust::Destination;
use std::io;
use std::path::Path;

/// Replaces the file at `path`; what is not a regular file (a pipe, `/dev/stderr`) is written to.
/// A new file is readable as the umask allows: the node exporter runs as another user. An old one keeps its mode.
pub(super) fn replace_file(path: &Path, bytes: &[u8], context: &Context) -> io::Result<()> {
    Destination::resolve(path, context.sudo_uid())?.write(bytes, None)
}

/// Replaces a file with one that only its owner may read, even if others could read the old file.
pub(super) fn replace_private_file(path: &Path, bytes: &[u8], context: &Context) -> io::Result<()> {
    Destination::resolve(path, context.sudo_uid())?.write(bytes, Some(0o600))
}

/// Refuses a path that a link of another user redirects, before new files or directories are created there.
pub(super) fn check_destination(path: &Path, context: &Context) -> Result<(), Failure> {
    match Destination::resolve(path, context.sudo_uid()) {
        // Errors of the system are left to the write, which knows what they mean.
        Err(error) if error.raw_os_error().is_none() => {
            Err(Failure::usage(format!("cannot write to {}: {error}", path.display())))
        }
        Ok(_) | Err(_) => Ok(()),
    }
}

/// A path that cannot be written is a wrong argument.
pub(super) fn write_failure(what: &str, path: &Path, error: &io::Error) -> Failure {
    Failure::usage(format!("{what} {}: {error}", path.display()))
        .hint("check that its directory exists and can be written")
}
