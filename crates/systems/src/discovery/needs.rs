//! Whether the start of a server would find its program and its files. A doubt is no lack: it must not stop a recovery.

use super::launched::LaunchedServer;
use crate::host::{Host, HostError};
use crate::transport::Deadline;
use std::path::Path;

/// systemd fills these only for a unit that starts.
const RUNTIME_DIRS: [&str; 2] = ["/run", "/var/run"];

pub(super) fn is_runtime_path(path: &Path) -> bool {
    RUNTIME_DIRS.iter().any(|dir| path.starts_with(dir))
}

pub(crate) async fn is_missing(
    server: &LaunchedServer,
    path: &str,
    host: &dyn Host,
    deadline: Deadline,
) -> bool {
    // A helper has only the volumes with data.
    let is_in_sight = path.starts_with('/') && host.volumes().is_none() && !is_runtime_path(Path::new(path));
    let Some(path) = server.on_host(path).ok().filter(|_| is_in_sight) else { return false };
    matches!(host.real_path(&path, deadline).await, Err(HostError::NotFound(_)))
}

/// Does not apply to a container, whose program is not on its host.
pub(super) async fn find_missing_program(
    server: &LaunchedServer,
    host: &dyn Host,
    deadline: Deadline,
) -> Option<String> {
    let argv = &server.command.argv;
    let program = argv.first()?;
    if is_missing(server, program, host, deadline).await {
        return Some(format!("the program {program} does not exist"));
    }
    if program.starts_with('/')
        && let Ok(real) = host.real_path(Path::new(program), deadline).await
        && matches!(host.stat(&real, deadline).await, Ok(Some(found)) if found.mode & 0o111 == 0)
    {
        return Some(format!("the program {program} is not executable"));
    }
    // Java ignores single entries that are missing.
    let class_path = &argv.windows(2).find(|pair| ["-cp", "-classpath"].contains(&pair[0].as_str()))?[1];
    for entry in class_path.split(':') {
        is_missing(server, entry.trim_end_matches('*'), host, deadline).await.then_some(())?;
    }
    Some(format!("nothing of its class path {class_path} exists"))
}
