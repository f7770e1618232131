//! Processes that are servers, or that start static pods.

use super::launched::LaunchedServer;
use super::{VARIABLES, origin, recognise_server};
use crate::facts::BackendKind;
use crate::host::cgroup::ProcessOrigin;
use crate::host::launch::LaunchCommand;
use crate::host::{Host, HostError, Process};
use crate::transport::Deadline;
use std::path::PathBuf;

#[derive(Debug, Default)]
pub(super) struct RunningServers {
    pub(super) servers: Vec<LaunchedServer>,
    /// The commands of the running kubelets.
    pub(super) kubelets: Vec<LaunchCommand>,
    /// Process ids of servers in pods: only a manifest shows whether the machine's own administrator started them.
    in_pods: Vec<(BackendKind, u32)>,
    /// Other processes that look like servers, each with the reason why it is not used.
    pub(super) unused: Vec<String>,
}

pub(super) async fn find_running_servers(
    host: &dyn Host,
    systems: &[BackendKind],
    deadline: Deadline,
) -> Result<RunningServers, HostError> {
    judge_processes(&host.list_processes(&VARIABLES, deadline).await?, host, systems, deadline).await
}

pub(super) async fn judge_processes(
    processes: &[Process],
    host: &dyn Host,
    systems: &[BackendKind],
    deadline: Deadline,
) -> Result<RunningServers, HostError> {
    let mut users = vec![host.user_id(deadline).await?];
    // A server that a command has started through sudo stays in the session of the user who logged in.
    users.extend(host.sudo_user_id(deadline).await?);
    let mut found = RunningServers::default();
    for process in processes {
        let command = LaunchCommand::from_process(process);
        let system = recognise_server(&command).filter(|system| systems.contains(system));
        if system.is_none() && command.program() != "kubelet" {
            continue;
        }
        let pid = process.id.pid;
        match (system, origin::judge_process(host, process, &command, &users, deadline).await) {
            (Some(system), Ok(ProcessOrigin::Pod)) => found.in_pods.push((system, pid)),
            (Some(system), Ok(origin)) => found
                .servers
                .push(LaunchedServer::from_process(host, system, process, origin, deadline).await),
            (Some(system), Err(why)) => found.unused.push(format!(
                "process {pid} looks like a server of {}, and was not used: {why}",
                system.name()
            )),
            (None, Ok(ProcessOrigin::Pod | ProcessOrigin::Container) | Err(_)) => {}
            (None, Ok(_)) => found.kubelets.push(command),
        }
    }
    Ok(found)
}

impl RunningServers {
    /// Servers in pods of systems for which no manifest was found in `dirs`, as sentences.
    pub(super) fn describe_unknown_pods(&self, pods: &[LaunchedServer], dirs: &[PathBuf]) -> Vec<String> {
        let mut sentences = Vec::new();
        for system in BackendKind::ALL {
            let pids = self.in_pods.iter().filter(|(own, _)| *own == system).map(|(_, pid)| pid.to_string());
            let pids: Vec<String> = pids.collect();
            if !pids.is_empty() && !pods.iter().any(|pod| pod.backend == system) {
                let dirs: Vec<String> = dirs.iter().map(|dir| dir.display().to_string()).collect();
                sentences.push(format!(
                    "a pod runs {} (process {}), and was not used: no manifest of it is in {}; if you trust it, give its \
                     address as TARGET",
                    system.name(),
                    pids.join(", "),
                    dirs.join(", ")
                ));
            }
        }
        sentences
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::path_map::PathMap;

    #[test]
    fn a_server_in_a_pod_without_a_manifest_is_named() {
        let running = RunningServers { in_pods: vec![(BackendKind::Etcd, 7)], ..RunningServers::default() };
        let dirs = [PathBuf::from("/etc/kubernetes/manifests")];
        let unknown = running.describe_unknown_pods(&[], &dirs);
        assert_eq!(unknown.len(), 1, "{unknown:?}");
        assert!(
            unknown[0].contains("process 7") && unknown[0].contains("/etc/kubernetes/manifests"),
            "{unknown:?}"
        );
        let pod = LaunchedServer {
            backend: BackendKind::Etcd,
            command: LaunchCommand::default(),
            paths: PathMap::default(),
            service: None,
            pid: None,
            user: None,
        };
        assert!(running.describe_unknown_pods(&[pod], &dirs).is_empty());
    }
}
