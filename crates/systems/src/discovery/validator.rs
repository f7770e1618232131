//! Lets the program of a server judge its settings, without a start.

use super::launched::LaunchedServer;
use crate::host::{Host, trusted};
use crate::transport::Deadline;
use std::ffi::OsString;
use std::path::Path;
use std::time::Duration;

const MOST_CHARS: usize = 300;

/// The largest of the programs loads in a few seconds.
const TIME_LIMIT: Duration = Duration::from_secs(10);

/// A call of the program that opens no port and no data.
pub(crate) struct Validator {
    /// Each as `NAME=VALUE`. It gets no others.
    pub(crate) variables: Vec<String>,
    pub(crate) arguments: Vec<OsString>,
    /// Finds in the output an error that a real start would have too.
    pub(crate) find_rejection: fn(&str) -> Option<String>,
}

impl Validator {
    /// `None` also if it could not be asked: a doubt must not stop a recovery.
    pub(super) async fn ask(
        self,
        server: &LaunchedServer,
        declared: Option<&Path>,
        host: &dyn Host,
        deadline: Deadline,
    ) -> Option<String> {
        let own = match server.command.argv.first().map(Path::new).filter(|program| program.is_absolute()) {
            Some(program) => trusted::resolve_program(host, program, deadline).await.ok(),
            None => None,
        };
        // env would take it for a variable.
        let program =
            own.as_deref().or(declared).filter(|program| !program.to_string_lossy().contains('='))?;
        // A script can add settings, such as a config file, with which the server would really start.
        if host.read_head(program, 4, deadline).await.ok()? != b"\x7fELF" {
            return None;
        }
        let start = ["env", "-i"].map(str::to_owned).into_iter().chain(self.variables).map(OsString::from);
        let argv: Vec<OsString> = start.chain([program.into()]).chain(self.arguments).collect();
        let output = host
            .run_read_only(&argv, deadline.limited_to(TIME_LIMIT))
            .await
            .ok()
            .filter(|output| output.code != 0)?;
        let rejection =
            (self.find_rejection)(&String::from_utf8_lossy(&[output.stderr, output.stdout].concat()))?;
        Some(
            crate::quote::secrets::hide_secrets(&rejection)
                .split_whitespace()
                .collect::<Vec<_>>()
                .join(" ")
                .chars()
                .take(MOST_CHARS)
                .collect(),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::BackendKind;
    use crate::host::local::LocalHost;
    use std::os::unix::fs::PermissionsExt;

    #[tokio::test]
    async fn a_script_is_never_run() {
        let dir = tempfile::tempdir().expect("a directory");
        let script = dir.path().join("etcd");
        std::fs::write(&script, "#!/bin/sh\nexit 1\n").expect("written");
        std::fs::set_permissions(&script, PermissionsExt::from_mode(0o700)).expect("changed");
        let server = LaunchedServer::sample(BackendKind::Etcd);
        for (program, is_run) in
            [(script.as_path(), false), (Path::new("/usr/bin/false"), cfg!(target_os = "linux"))]
        {
            let validator = Validator {
                variables: Vec::new(),
                arguments: Vec::new(),
                find_rejection: |_| Some("run".into()),
            };
            let said = validator.ask(&server, Some(program), &LocalHost, Deadline::after(TIME_LIMIT)).await;
            assert_eq!(said.is_some(), is_run, "{program:?}");
        }
    }
}
