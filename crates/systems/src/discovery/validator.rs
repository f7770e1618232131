//! Lets the program of a server judge its settings, without a start.

use super::launched::LaunchedServer;
use crate::host::{Host, trusted};
use crate::transport::Deadline;
use std::ffi::OsString;
use std::path::Path;

const MOST_CHARS: usize = 300;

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
        let start = ["env", "-i"].map(str::to_owned).into_iter().chain(self.variables).map(OsString::from);
        let argv: Vec<OsString> = start.chain([program.into()]).chain(self.arguments).collect();
        let output = host.run_read_only(&argv, deadline).await.ok().filter(|output| output.code != 0)?;
        let rejection =
            (self.find_rejection)(&String::from_utf8_lossy(&[output.stderr, output.stdout].concat()))?;
        Some(rejection.split_whitespace().collect::<Vec<_>>().join(" ").chars().take(MOST_CHARS).collect())
    }
}
