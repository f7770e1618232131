//! Becomes the command. Before that it asks the kernel to kill it when the guard dies.

use crate::os;
use crate::trust;
use rustix::process::getppid;
use std::ffi::OsString;
use std::io::{self, Write};
use std::os::unix::process::CommandExt;

/// `GUARD-PID COMMAND…`. Returns only if the command cannot be started: 127 if it does not exist, else 126.
pub(super) fn run(arguments: &[OsString]) -> u8 {
    let Some((guard, [program, rest @ ..])) = arguments.split_first() else { return 126 };
    let set = os::die_with_parent();
    // The guard may have died before the request.
    let parent = getppid().map(|pid| pid.as_raw_nonzero().to_string());
    if set.is_err() || parent.as_deref() != guard.to_str() {
        return 126;
    }
    let error = trust::ChildRole::UsersProgram.command(program).args(rest).exec();
    let name = program.to_string_lossy();
    let _ = writeln!(io::stderr(), "error: cannot run `{}`: {error}", name.escape_debug());
    if error.kind() == io::ErrorKind::NotFound { 127 } else { 126 }
}
