//! A plan's services: the commands of people and scripts for them, and how their processes are recognised.

use super::driver::{LiveDriver, error_text};
use super::executor::CheckResult;
use super::plan::{ProcessSpec, ServiceManager, ServiceSpec};
use super::shell::{function_call, path_text, to_argv};
use crate::host::service::{
    HOLD_FILE, ProcessMatcher, RunStatus, Service, ServiceError, moved_manifest_path,
};
use crate::host::trusted::ServerData;
use crate::host::{HostError, Process};
use crate::quote::shell_join;
use crate::target::DeclaredService;
use crate::transport::Deadline;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

/// One of the command lines that the user gives for a service.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ServiceCommand {
    Start,
    Stop,
    Status,
}

impl ServiceSpec {
    /// What it is called in sentences.
    pub(super) fn describe(&self) -> String {
        match &self.manager {
            ServiceManager::Systemd(unit) => format!("the unit {unit}"),
            ServiceManager::StaticPod(manifest) => format!("the pod of {}", manifest.display()),
            ServiceManager::Commands { .. } => format!("the server of {}", self.trace.path.display()),
        }
    }

    /// The commands that stop it and keep it stopped.
    pub(super) fn stop_commands(&self) -> Vec<Vec<String>> {
        match &self.manager {
            ServiceManager::Systemd(unit) => {
                let dir = drop_in_dir(unit);
                let write = "printf '[Unit]\\nConditionPathExists=!%s\\n' \"$1\" > \"$1\"";
                vec![
                    to_argv(["mkdir", "-p", &dir]),
                    to_argv(["sh", "-c", write, "sh", &format!("{dir}/{HOLD_FILE}")]),
                    to_argv(["systemctl", "daemon-reload"]),
                    to_argv(["systemctl", "stop", unit]),
                ]
            }
            ServiceManager::StaticPod(manifest) => {
                let parked = moved_manifest_path(manifest).unwrap_or_default();
                let dir = parked.parent().map_or_else(String::new, path_text);
                let mut commands = vec![
                    to_argv(["mkdir", "-p", &dir]),
                    to_argv(["mv", "-nT", &path_text(manifest), &path_text(&parked)]),
                ];
                // Some kubelets do not stop it: see `host::service::pod`.
                if let Some(database) = self.trace.to_matcher().data.databases.first() {
                    let end = "sleep 25; fuser -k -TERM \"$1\"";
                    commands.push(to_argv(["sh", "-c", end, "sh", &path_text(database)]));
                }
                commands
            }
            ServiceManager::Commands { stop, .. } => vec![to_argv(["sh", "-c", stop])],
        }
    }

    /// What a person types to stop it, until it is started again.
    pub(super) fn stop_command(&self) -> String {
        match &self.manager {
            ServiceManager::Systemd(unit) => shell_join(&to_argv(["systemctl", "stop", unit])),
            ServiceManager::StaticPod(_) => {
                let commands: Vec<String> =
                    self.stop_commands().iter().map(|argv| shell_join(argv)).collect();
                commands.join(" && ")
            }
            ServiceManager::Commands { stop, .. } => stop.clone(),
        }
    }

    /// The commands that start it.
    pub(super) fn start_commands(&self) -> Vec<Vec<String>> {
        match &self.manager {
            ServiceManager::Systemd(unit) => {
                let mut commands = remove_hold_commands(unit);
                commands.push(to_argv(["systemctl", "start", unit]));
                commands
            }
            ServiceManager::StaticPod(manifest) => {
                let parked = moved_manifest_path(manifest).unwrap_or_default();
                vec![to_argv(["mv", "-nT", &path_text(&parked), &path_text(manifest)])]
            }
            ServiceManager::Commands { start, .. } => vec![to_argv(["sh", "-c", start])],
        }
    }

    /// A call of the shell library: the manager, which service, and where its manifest is when it is moved out.
    pub(super) fn shell_call(&self, function: &str, command: ServiceCommand) -> String {
        function_call(function, &self.shell_arguments(command).each_ref().map(String::as_str))
    }

    /// A call of `stopped`, `running` or `until_stopped`: they look for its process too.
    pub(super) fn shell_check(&self, function: &str) -> String {
        let [manager, service, parked] = self.shell_arguments(ServiceCommand::Status);
        let path = path_text(&self.trace.path);
        // The process of a pod may be given another path than the host has.
        let data_dir = self.trace.data_dir.as_deref().map(path_text).filter(|_| manager == "pod");
        let mut arguments =
            [&manager, &service, &parked, &self.trace.program, &path].map(String::as_str).to_vec();
        arguments.extend(data_dir.as_deref());
        function_call(function, &arguments)
    }

    fn shell_arguments(&self, command: ServiceCommand) -> [String; 3] {
        match &self.manager {
            ServiceManager::Systemd(unit) => ["systemd".into(), unit.clone(), String::new()],
            ServiceManager::StaticPod(manifest) => {
                let parked = moved_manifest_path(manifest).unwrap_or_default();
                ["pod".into(), path_text(manifest), path_text(&parked)]
            }
            ServiceManager::Commands { start, stop, status } => {
                let line = match command {
                    ServiceCommand::Start => start,
                    ServiceCommand::Stop => stop,
                    ServiceCommand::Status => status,
                };
                ["commands".into(), line.clone(), String::new()]
            }
        }
    }

    /// As the config file would declare it.
    pub(super) fn to_declared(&self) -> DeclaredService {
        match &self.manager {
            ServiceManager::Systemd(unit) => DeclaredService::Systemd(unit.clone()),
            ServiceManager::StaticPod(manifest) => DeclaredService::StaticPod(manifest.clone()),
            ServiceManager::Commands { start, stop, status } => {
                DeclaredService::Commands { start: start.clone(), stop: stop.clone(), status: status.clone() }
            }
        }
    }
}

/// Directory of a unit's drop-ins.
fn drop_in_dir(unit: &str) -> String {
    let suffix = if unit.contains('.') { "" } else { ".service" };
    format!("/etc/systemd/system/{unit}{suffix}.d")
}

pub(super) fn remove_hold_commands(unit: &str) -> Vec<Vec<String>> {
    let file = format!("{}/{HOLD_FILE}", drop_in_dir(unit));
    vec![to_argv(["rm", "-f", &file]), to_argv(["systemctl", "daemon-reload"])]
}

/// `managed`: only what its service manager runs counts.
pub(super) async fn read_status(
    driver: &LiveDriver,
    host: &str,
    service: &ServiceSpec,
    managed: bool,
) -> Result<RunStatus, String> {
    let declared = service.to_declared();
    let processes = service.trace.to_matcher();
    let service = Service::new(driver.find_host(host)?, &declared, Some(&processes));
    let deadline = Deadline::after(driver.limits.host);
    let status =
        if managed { service.managed_status(deadline).await } else { service.status(deadline).await };
    status.map_err(error_text)
}

/// Whether no command to stop or start the service is still at work: it outlives the process that gave it.
pub(super) async fn check_idle(
    driver: &LiveDriver,
    host: &str,
    service: &ServiceSpec,
) -> Result<CheckResult, String> {
    let declared = service.to_declared();
    let service = Service::new(driver.find_host(host)?, &declared, None);
    let at_work = service.pending_command(Deadline::after(driver.limits.host)).await.map_err(error_text)?;
    Ok(at_work.map_or(CheckResult::Yes, CheckResult::No))
}

/// With what to do about it.
pub(super) fn add_advice(error: ServiceError) -> String {
    match &error {
        ServiceError::StillRunning { .. } | ServiceError::Host(HostError::TimedOut { .. }) => format!(
            "{error}; find the reason on its host (logs of the service), or wait longer with --service-timeout"
        ),
        _ => error.to_string(),
    }
}

impl ProcessSpec {
    pub(super) fn to_matcher(&self) -> ProcessMatcher {
        let spec = self.clone();
        let dir = spec.data_dir.as_ref().unwrap_or(&spec.path);
        let data = match spec.program.as_str() {
            "etcd" => ServerData::for_etcd(dir),
            "consul" => ServerData::for_consul(dir),
            // ZooKeeper locks nothing.
            _ => ServerData { dir: dir.to_owned(), databases: Vec::new() },
        };
        ProcessMatcher {
            prefixes: vec!["ETCD_".into()],
            belongs: Box::new(move |process| spec.matches(process)),
            data,
        }
    }

    pub(super) fn is_program(&self, path: &Path) -> bool {
        path.file_name().is_some_and(|name| name == self.program.as_str())
    }

    /// Whether its program has the right name.
    pub(super) fn is_program_of(&self, process: &Process) -> bool {
        let called = process.argv.first().is_some_and(|word| self.is_program(Path::new(word)));
        called || process.exe.as_deref().is_some_and(|exe| self.is_program(exe))
    }

    fn matches(&self, process: &Process) -> bool {
        if !self.is_program_of(process) {
            return false;
        }
        let path = self.path.as_os_str().as_bytes();
        let names_path = |word: &OsStr| {
            let word = word.as_bytes();
            let word = word.strip_suffix(b"/").unwrap_or(word);
            word == path || word.strip_suffix(path).is_some_and(|before| before.ends_with(b"="))
        };
        process.argv.iter().skip(1).any(|word| names_path(word))
            || process.env.iter().flatten().any(|(_, value)| names_path(value))
    }
}
