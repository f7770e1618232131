//! Services with start, stop and status commands of the user.

use super::{
    Declared, HoldResult, Launch, Manager, RunStatus, Service, ServiceError, ServiceHistory, ServiceNeed,
    ServiceState, ServiceVerb, read_log_file, to_argv, to_words,
};
use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::error::{ErrorChain, format_err};
use crate::facts::ServiceRuns;
use crate::host::cgroup::ProcessOrigin;
use crate::host::trusted::ServerData;
use crate::host::{Host, HostError, Process};
use async_trait::async_trait;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::path::Path;

/// Runs the line `$1` with its output in a file. A server that it starts keeps the output open: with a pipe, quorate would
/// wait forever, or the server would be killed by its next message after quorate exits.
const DETACHED_SCRIPT: &str = r#"
said=$(mktemp) || exit 1
sh -c "$1" >"$said" 2>&1 </dev/null
code=$?
tail -c 4000 -- "$said" >&2
rm -f -- "$said"
exit "$code"
"#;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct CommandLines {
    /// Starts it.
    pub start: String,
    /// Stops it.
    pub stop: String,
    /// Exits 0 when it runs.
    pub status: String,
}

impl Declared for CommandLines {
    const KEYS: &[(&str, &str)] = &[
        ("start", "Shell command that starts it, on its machine; needs `stop` and `status`"),
        ("stop", "Shell command that stops it"),
        ("status", "Shell command that exits with 0 while it runs"),
    ];

    fn from_values(value: impl Fn(&str) -> String) -> CommandLines {
        CommandLines { start: value("start"), stop: value("stop"), status: value("status") }
    }

    fn values(&self) -> Vec<String> {
        to_words(&[&self.start, &self.stop, &self.status])
    }
}

impl CommandLines {
    /// Whether they are those of `quorate lab`, which writes the settings of its servers itself.
    pub fn starts_lab_server(&self) -> bool {
        self.start.contains(" lab start --dir ")
    }

    /// The file to which the start command redirects its output.
    fn find_output(&self) -> Option<&Path> {
        let files = self
            .start
            .split('>')
            .skip(1)
            .filter_map(|rest| rest.split([' ', ';', '&']).find(|word| !word.is_empty()));
        let file = files.map(|file| file.trim_matches(['"', '\''])).next()?;
        (file.starts_with('/') && !file.starts_with("/dev/")).then(|| Path::new(file))
    }

    fn find_line(&self, verb: ServiceVerb) -> Option<&str> {
        match verb {
            ServiceVerb::Start => Some(&self.start),
            ServiceVerb::Stop => Some(&self.stop),
            ServiceVerb::Status => Some(&self.status),
            ServiceVerb::Release => None,
        }
    }
}

#[async_trait]
impl Manager for CommandLines {
    fn describe(&self) -> String {
        format!("the service started by `{}`", self.start)
    }

    /// Only a plain first word is certainly the name of a program.
    fn list_needs(&self) -> Vec<ServiceNeed> {
        let is_plain = |word: &&str| word.chars().all(|c| c.is_ascii_alphanumeric() || "/._-+".contains(c));
        let programs = [&self.start, &self.stop].map(|line| line.split_whitespace().next().filter(is_plain));
        programs.into_iter().flatten().map(|program| ServiceNeed::Program(program.to_owned())).collect()
    }

    fn describe_with(&self, data: &Path) -> String {
        format!("the server of {}", data.display())
    }

    /// Exit code 0 means running. 4 ("unknown" for init scripts), 126 and 127 (the command cannot run) and signals mean
    /// unknown. All other codes mean stopped.
    async fn status(
        &self,
        service: &Service<'_>,
        _: bool,
        deadline: Deadline,
    ) -> Result<RunStatus, ServiceError> {
        let line = self.status.as_str();

        let output = service.host.run_read_only(&to_argv(&["sh", "-c", line]), deadline).await?;
        Ok(match output.code {
            0 => RunStatus::Running,
            4 | 126.. => {
                RunStatus::Unknown(format!("`{line}` exited with {}: {}", output.code, output.messages()))
            }
            _ => RunStatus::Stopped,
        })
    }

    async fn read_state(&self, _: &Service<'_>, _: Deadline) -> Result<ServiceState, ServiceError> {
        Ok(ServiceState::Commands)
    }

    async fn start(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        deadline: Deadline,
    ) -> Result<(), ServiceError> {
        let line = self.start.as_str();

        let words = detached_argv(line);
        let output = service.host.run(consent, &words, None, deadline).await?;
        if output.code == 0 {
            return Ok(());
        }
        Err(service.not_started_error(format_err!(
            "the command exited with {}: {}",
            output.code,
            output.messages()
        )))
    }

    async fn stop(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        deadline: Deadline,
    ) -> Result<(), ServiceError> {
        let line = self.stop.as_str();

        let words = detached_argv(line);
        let output = service.host.run(consent, &words, None, deadline).await?;
        if output.code == 0 {
            return Ok(());
        }
        // Many stop commands fail if the service has already stopped.
        if service.status(deadline).await? == RunStatus::Stopped {
            return Ok(());
        }
        Err(HostError::Failed {
            host: service.host.name().to_owned(),
            argv0: format!("`{line}`"),
            code: output.code,
            stderr: output.messages(),
        }
        .into())
    }

    async fn hold(&self, _: &Service<'_>, _: &Consent, _: Deadline) -> Result<HoldResult, ServiceError> {
        Ok(HoldResult::Loosely("it was stopped by a command, and something else may start it".into()))
    }

    async fn release(&self, _: &Service<'_>, _: &Consent, _: Deadline) -> Result<(), ServiceError> {
        Ok(())
    }

    async fn pending_command(
        &self,
        service: &Service<'_>,
        deadline: Deadline,
    ) -> Result<Option<String>, ServiceError> {
        Ok(find_detached_process(service.host, &[&self.start, &self.stop], deadline).await?)
    }

    async fn read_launch(&self, _: &dyn Host, _: Deadline) -> Result<Launch, ErrorChain> {
        Err(format_err!("its start command does not contain it"))
    }

    async fn read_history(&self, host: &dyn Host, deadline: Deadline) -> Result<ServiceHistory, ErrorChain> {
        let start_line = Some(self.start.clone());
        let runs = ServiceRuns {
            name: "its service".to_owned(),
            start_line,
            stop_line: Some(self.stop.clone()),
            ..ServiceRuns::default()
        };
        let mut logs = Vec::new();
        if let Some(file) = self.find_output() {
            logs.push(read_log_file(host, file, deadline).await);
        }
        Ok(ServiceHistory { runs, logs })
    }

    async fn has_started(&self, _: &ProcessOrigin, _: &dyn Host, _: Deadline) -> Option<bool> {
        Some(true)
    }

    fn commands(&self, verb: ServiceVerb, _: &ServerData) -> Vec<Vec<String>> {
        self.find_line(verb).map(|line| to_words(&["sh", "-c", line])).into_iter().collect()
    }

    fn stop_line(&self, _: &ServerData) -> String {
        self.stop.clone()
    }

    fn script_arguments(&self, verb: ServiceVerb) -> Option<[String; 3]> {
        Some(["commands".into(), self.find_line(verb)?.to_owned(), String::new()])
    }
}

/// A shell that still runs one of these lines, as a phrase. Locally and over ssh, its arguments end in the same way.
pub async fn find_detached_process(
    host: &dyn Host,
    lines: &[&str],
    deadline: Deadline,
) -> Result<Option<String>, HostError> {
    let mut all = host.list_processes(&[], deadline).await?;
    all.retain(|process| lines.iter().any(|line| process.argv.ends_with(&detached_argv(line))));
    describe_own_process(&all, host, deadline).await
}

/// One entry in the environment of a process.
#[derive(Clone, Copy)]
pub struct ProcessVariable<'a> {
    pub name: &'a str,
    pub value: &'a str,
}

/// Like `find_detached_process` for a line that is not known: the shell is recognised by a variable that it was given.
pub async fn find_detached_process_with(
    host: &dyn Host,
    ProcessVariable { name, value }: ProcessVariable<'_>,
    deadline: Deadline,
) -> Result<Option<String>, HostError> {
    let mut all = host.list_processes(&[name], deadline).await?;
    all.retain(|process| {
        let line = process.argv.last().and_then(|word| word.to_str()).unwrap_or_default();
        let has_variable = |all: &Vec<_>| all.contains(&(name.into(), value.into()));
        process.argv.ends_with(&detached_argv(line)) && process.env.as_ref().is_none_or(has_variable)
    });
    describe_own_process(&all, host, deadline).await
}

async fn describe_own_process(
    all: &[Process],
    host: &dyn Host,
    deadline: Deadline,
) -> Result<Option<String>, HostError> {
    if all.is_empty() {
        return Ok(None);
    }
    // Any user can start a process with these arguments.
    let user = host.user_id(deadline).await?;
    let found = all.iter().find(|process| process.uid == 0 || process.uid == user);
    Ok(found.map(|process| format!("process {} is still running its command", process.id.pid)))
}

/// Runs a line of the user. The end of its output is on standard error.
pub fn detached_argv(line: &str) -> Vec<std::ffi::OsString> {
    to_argv(&["sh", "-c", DETACHED_SCRIPT, "quorate", line])
}
