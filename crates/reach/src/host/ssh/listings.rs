//! Several directories of another machine, listed by one command.

use super::{SshHost, reply, script, unexpected_reply};
use crate::deadline::Deadline;
use crate::host::child::ChildInput;
use crate::host::local::check_path;
use crate::host::{HostError, HostOperation, list_each_dir};
use std::ffi::{OsStr, OsString};
use std::path::Path;

impl SshHost {
    pub(super) async fn list_together(
        &self,
        paths: &[&Path],
        deadline: Deadline,
    ) -> Result<Vec<Vec<OsString>>, HostError> {
        let Some(first) = paths.first() else { return Ok(Vec::new()) };
        let operation = HostOperation::on_path(&self.destination, "list", first);
        let mut arguments: Vec<&OsStr> = Vec::new();
        for path in paths {
            check_path(path, &HostOperation::on_path(&self.destination, "list", path))?;
            arguments.push(path.as_os_str());
        }
        let listed =
            self.run_script(&operation, script::LIST_EACH, &arguments, ChildInput::Nothing, deadline);
        let printed = match listed.await {
            Ok(printed) => printed,
            Err(
                error @ (HostError::Unreachable { .. } | HostError::TimedOut { .. } | HostError::Sudo(_)),
            ) => {
                return Err(error);
            }
            // Only a command for each directory shows which of them has failed, and why.
            Err(_) => return list_each_dir(self, paths, deadline).await,
        };
        let lists = printed.strip_suffix(b"/").into_iter().flat_map(|all| all.split(|byte| *byte == b'/'));
        let lists: Vec<Vec<OsString>> = lists.map(reply::parse_names).collect();
        if lists.len() == paths.len() { Ok(lists) } else { Err(unexpected_reply(operation)) }
    }
}
