//! A plan's services: the commands of people and scripts for them, and how their processes are recognised.

use super::driver::LiveDriver;
use super::executor::CheckResult;
use super::shell::{function_call, path_text};
use super::{ProcessSpec, ServiceSpec};
use crate::error::ErrorChain;
use crate::host::trusted::ServerData;
use crate::host::{HostError, Process};
use crate::profile::{LogFormat, find_program_profile};
use crate::service::{ProcessMatcher, RunStatus, Service, ServiceError, ServiceVerb};
use crate::transport::Deadline;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

impl ServiceSpec {
    /// What it is called in sentences.
    pub(crate) fn describe(&self) -> String {
        self.manager.kind().describe_with(&self.trace.path)
    }

    pub(crate) fn commands(&self, verb: ServiceVerb) -> Vec<Vec<String>> {
        self.manager.kind().commands(verb, &self.trace.to_matcher().data)
    }

    /// What a person types to stop it, until it is started again.
    pub fn stop_command(&self) -> String {
        self.manager.kind().stop_line(&self.trace.to_matcher().data)
    }

    /// A call of the shell library: the manager, which service, and where its manifest is when it is moved out.
    pub(crate) fn shell_call(&self, function: &str, verb: ServiceVerb) -> Option<String> {
        let arguments = self.manager.kind().script_arguments(verb)?;
        Some(function_call(function, &arguments.each_ref().map(String::as_str)))
    }

    /// A call of `stopped`, `running` or `until_stopped`: they look for its process too.
    pub(crate) fn shell_check(&self, function: &str) -> String {
        let Some([manager, service, parked]) = self.manager.kind().script_arguments(ServiceVerb::Status)
        else {
            return "false".to_owned();
        };
        let path = path_text(&self.trace.path);
        // The process of a pod may be given another path than the host has.
        let data_dir = self.trace.data_dir.as_deref().map(path_text).filter(|_| manager == "pod");
        let mut arguments =
            [&manager, &service, &parked, &self.trace.program, &path].map(String::as_str).to_vec();
        arguments.extend(data_dir.as_deref());
        function_call(function, &arguments)
    }
}

/// `managed`: only what its service manager runs counts.
pub(crate) async fn read_status(
    driver: &LiveDriver,
    host: &str,
    service: &ServiceSpec,
    managed: bool,
) -> Result<RunStatus, ErrorChain> {
    let processes = service.trace.to_matcher();
    let service = Service::new(driver.find_host(host)?, &service.manager, Some(&processes));
    let deadline = Deadline::after(driver.limits.host);
    let status =
        if managed { service.managed_status(deadline).await } else { service.status(deadline).await };
    status.map_err(ErrorChain::from)
}

/// Whether no command to stop or start the service is still at work: it outlives the process that gave it.
pub(crate) async fn check_idle(
    driver: &LiveDriver,
    host: &str,
    service: &ServiceSpec,
) -> Result<CheckResult, ErrorChain> {
    let service = Service::new(driver.find_host(host)?, &service.manager, None);
    let at_work = service.pending_command(Deadline::after(driver.limits.host)).await?;
    Ok(at_work.map_or(CheckResult::Yes, CheckResult::No))
}

/// Turns the error into one that says what to do about it.
pub(crate) fn add_advice(error: ServiceError) -> ErrorChain {
    match &error {
        ServiceError::StillRunning { .. } | ServiceError::Host(HostError::TimedOut { .. }) => {
            ErrorChain::from(error).advise(
                "Find the reason on its host (logs of the service), or wait longer with --service-timeout",
            )
        }
        _ => error.into(),
    }
}

impl ProcessSpec {
    pub(crate) fn to_matcher(&self) -> ProcessMatcher {
        let spec = self.clone();
        let dir = spec.data_dir.as_ref().unwrap_or(&spec.path);
        let data = match find_program_profile(&spec.program).map(|profile| profile.files.log) {
            Some(LogFormat::Wal) => ServerData::for_etcd(dir),
            Some(LogFormat::RaftStore) => ServerData::for_consul(dir),
            // ZooKeeper locks nothing.
            Some(LogFormat::TransactionLog) | None => {
                ServerData { dir: dir.to_owned(), databases: Vec::new() }
            }
        };
        ProcessMatcher {
            prefixes: vec!["ETCD_".into()],
            belongs: Box::new(move |process| spec.matches(process)),
            data,
        }
    }

    pub(crate) fn is_program(&self, path: &Path) -> bool {
        let fork = find_program_profile(&self.program).and_then(|profile| profile.fork_program);
        path.file_name()
            .is_some_and(|name| name == self.program.as_str() || fork.is_some_and(|fork| name == fork))
    }

    /// Whether its program has the right name.
    pub(crate) fn is_program_of(&self, process: &Process) -> bool {
        let called = process.argv.first().is_some_and(|word| self.is_program(Path::new(word)));
        called || process.exe.as_deref().is_some_and(|exe| self.is_program(exe))
    }

    fn matches(&self, process: &Process) -> bool {
        if !self.is_program_of(process) {
            return false;
        }
        let path = self.path.as_os_str().as_bytes();
        let path = path.strip_suffix(b"/").unwrap_or(path);
        let names_path = |word: &OsStr| {
            let word = word.as_bytes();
            let word = word.strip_suffix(b"/").unwrap_or(word);
            word == path || word.strip_suffix(path).is_some_and(|before| before.ends_with(b"="))
        };
        process.argv.iter().skip(1).any(|word| names_path(word))
            || process.env.iter().flatten().any(|(_, value)| names_path(value))
    }
}
