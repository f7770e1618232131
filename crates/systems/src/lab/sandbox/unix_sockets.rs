//! A network namespace does not stop connections to a Unix socket that has a path, such as that of a Vault agent.

use crate::trust;
use std::ffi::{OsStr, OsString};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::FileTypeExt;
use std::path::Path;
use std::process::Stdio;

/// The usual place of sockets. Hiding all of it includes those of containers and those that are created later.
const RUNTIME_DIR: &str = "/run";

/// Paths of the sockets in the network namespace of this process.
pub(super) fn list_sockets() -> io::Result<Vec<OsString>> {
    Ok(parse_socket_table(&trust::read_record(Path::new("/proc/self/net/unix"))?))
}

fn parse_socket_table(table: &[u8]) -> Vec<OsString> {
    let paths = table.split(|byte| *byte == b'\n').filter_map(|line| {
        let start = line.iter().position(|byte| b"/@".contains(byte))?;
        (line[start] == b'/').then(|| OsStr::from_bytes(&line[start..]).to_owned())
    });
    let mut paths: Vec<OsString> = paths.collect();
    paths.sort();
    paths.dedup();
    paths
}

/// Must run in a private mount namespace.
pub(super) fn hide_sockets(sockets: &[OsString], program: &Path) -> io::Result<()> {
    if Path::new(RUNTIME_DIR).is_dir() && !needs_runtime_dir(program) {
        mount(["-t", "tmpfs", "tmpfs"], Path::new(RUNTIME_DIR))?;
    }
    for socket in sockets.iter().map(Path::new).filter(|path| is_socket(path)) {
        match mount(["-o", "bind", "/dev/null"], socket) {
            Err(error) if is_socket(socket) => return Err(error),
            // Hidden, or removed meanwhile.
            _ => {}
        }
    }
    Ok(())
}

/// The lab, which is the current directory, or the server can be in it. On NixOS, all programs are found through it.
fn needs_runtime_dir(program: &Path) -> bool {
    let is_inside = |path: &Path| path.canonicalize().is_ok_and(|real| real.starts_with(RUNTIME_DIR));
    is_inside(Path::new(".")) || is_inside(program) || Path::new(RUNTIME_DIR).join("current-system").exists()
}

fn is_socket(path: &Path) -> bool {
    path.metadata().is_ok_and(|about| about.file_type().is_socket())
}

fn mount(arguments: [&str; 3], target: &Path) -> io::Result<()> {
    let output = trust::command("mount").arg("-n").args(arguments).arg(target).stdin(Stdio::null()).output();
    let why = match output {
        Ok(output) if output.status.success() => return Ok(()),
        Ok(output) => String::from_utf8_lossy(&output.stderr).trim().to_owned(),
        Err(error) => format!("cannot run mount: {error}"),
    };
    Err(io::Error::other(format!("cannot hide {}: {why}", target.display())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_sockets_with_a_path_are_listed() {
        let table = "Num       RefCount Protocol Flags    Type St Inode Path\n\
                     0000000000000000: 00000002 00000000 00010000 0001 01  1201 /opt/vault agent.sock\n\
                     0000000000000000: 00000003 00000000 00000000 0001 03 91202 /opt/vault agent.sock\n\
                     0000000000000000: 00000002 00000000 00010000 0001 01 91203 @/tmp/abstract\n\
                     0000000000000000: 00000003 00000000 00000000 0001 03 91204\n";
        assert_eq!(parse_socket_table(table.as_bytes()), ["/opt/vault agent.sock"]);
    }

    #[test]
    fn procfs_core_cuts_a_path_at_a_space() {
        use procfs_core::FromRead;
        let table = b"Num\n0: 00000002 00000000 00010000 0001 01 1201 /opt/vault agent.sock\n";
        let sockets = procfs_core::net::UnixNetEntries::from_read(&table[..]).expect("valid");
        assert_eq!(sockets.0[0].path.as_deref(), Some(Path::new("/opt/vault")));
    }
}
