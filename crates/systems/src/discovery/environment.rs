//! Environment variables of etcd members. A member publishes its arguments, but not its environment, which can
//! set everything too.

use crate::error::ErrorChain;
use crate::facts::{
    BackendKind, EtcdMember, EtcdVars, Facts, NativeFacts, Observed, PeerFiles, ProcessMemory,
};
use crate::host::local::{list_stats, read_process};
use crate::host::{Host, Process, ProcessStat};
use crate::port_probe::peer_files::read_pem_files;
use crate::procfs::{TICKS_PER_SECOND, parse_kernel_stats};
use crate::transport::Deadline;
use crate::trust::{self, redact_arguments, redact_variables};
use std::collections::BTreeMap;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::thread::JoinHandle;

const PREFIX: &str = "ETCD_";

/// The name of a member without `--name`.
const DEFAULT_NAME: &str = "default";

/// Start times are equal up to rounding.
const TOLERANCE_SECONDS: f64 = 0.05;

/// The processes of this machine, read once for all clusters.
#[derive(Default)]
pub struct LocalEnvironments {
    listing: Option<JoinHandle<ProcessList>>,
    list: ProcessList,
    /// The processes, by the server's start time (as bits) and its arguments.
    found: BTreeMap<(Option<u64>, Vec<String>), FoundProcess>,
}

type FoundProcess = (Observed<BTreeMap<String, String>>, Option<ProcessMemory>, Option<PeerFiles>);

#[derive(Default)]
struct ProcessList {
    stats: Vec<(u32, ProcessStat)>,
    boot_seconds: Option<f64>,
}

impl LocalEnvironments {
    /// Lists the processes on another thread, while the members are queried.
    pub fn start_listing(backends: impl IntoIterator<Item = BackendKind>) -> io::Result<LocalEnvironments> {
        let has_settings_in_variables = |backend| match backend {
            BackendKind::Etcd => true,
            BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => false,
        };
        if !backends.into_iter().any(has_settings_in_variables) {
            return Ok(LocalEnvironments::default());
        }
        let listing = std::thread::Builder::new().spawn(|| ProcessList {
            stats: list_stats(),
            boot_seconds: trust::read_text("/proc/stat")
                .ok()
                .and_then(|text| Some(parse_kernel_stats(&text)?.btime as f64)),
        })?;
        Ok(LocalEnvironments { listing: Some(listing), ..LocalEnvironments::default() })
    }

    /// Adds the variables of each member that runs here.
    pub fn observe(&mut self, facts: &mut Facts) {
        let (NativeFacts::Etcd(etcd), None) = (&mut facts.native, &facts.common.workload) else { return };
        if let Some(listing) = self.listing.take() {
            self.list = listing.join().unwrap_or_default();
        }
        for member in &mut etcd.members {
            let started = member_start_ticks(member, self.list.boot_seconds);
            let Observed::Known(vars) = &mut member.vars else { continue };
            let key = (started.map(f64::to_bits), vars.cmdline.clone());
            let found = self.found.entry(key).or_insert_with(|| self.list.read_server(vars, started));
            (_, vars.memory, vars.peer_files) = found.clone();
            if found.0.known().is_some() || vars.environment == Observed::default() {
                vars.environment = found.0.clone();
            }
        }
    }
}

impl ProcessList {
    fn read_server(&self, vars: &EtcdVars, started: Option<f64>) -> FoundProcess {
        let candidates = self.stats.iter().filter(|(_, stat)| is_same_start(started, stat.start_ticks));
        let candidates: Vec<Process> =
            candidates.filter_map(|(pid, _)| read_process(*pid, &[PREFIX])).collect();
        let process = find_process(vars, started, &candidates);
        let memory = process.and_then(|process| super::memory::read_memory(process.id.pid));
        let vars = EtcdVars { environment: find_environment(vars, started, &candidates), ..vars.clone() };
        let peer_files = process.and_then(|process| read_peer_files(&vars, process));
        (vars.environment, memory, peer_files)
    }
}

/// In a container, the paths of a server lead to its own files only through its process.
fn read_peer_files(vars: &EtcdVars, process: &Process) -> Option<PeerFiles> {
    let root = PathBuf::from(format!("/proc/{}/root", process.id.pid));
    let identify = |path: &Path| std::fs::metadata(path).ok().map(|found| (found.dev(), found.ino()));
    let mounts = |pid: &str| std::fs::read_link(format!("/proc/{pid}/ns/mnt")).ok();
    let is_contained = identify(&root)? != identify(Path::new("/"))?
        || mounts("self") != mounts(&process.id.pid.to_string());
    let locate = |path: &str| {
        let path = process
            .cwd
            .as_deref()
            .unwrap_or(Path::new("/"))
            .join(Some(path).filter(|path| !path.is_empty())?);
        Some(if is_contained { root.join(path.strip_prefix("/").ok()?) } else { path })
    };
    // With a file of settings etcd ignores every flag and variable.
    let file: Option<serde_json::Value> = match vars.flag_value("config-file").and_then(locate) {
        Some(path) => Some(serde_saphyr::from_str(&crate::trust::read_text(path).ok()?).ok()?),
        None => None,
    };
    let find = |flag: &str| match &file {
        Some(file) => locate(file["peer-transport-security"][flag.trim_start_matches("peer-")].as_str()?),
        None => locate(vars.flag_value(flag)?),
    };
    Some(read_pem_files(find("peer-cert-file")?, find("peer-key-file"), find("peer-trusted-ca-file")?))
}

fn member_start_ticks(member: &EtcdMember, boot_seconds: Option<f64>) -> Option<f64> {
    let started = member.metrics.known()?.process_start_seconds?;
    Some((started - boot_seconds?) * TICKS_PER_SECOND as f64)
}

fn is_same_start(started: Option<f64>, ticks: u64) -> bool {
    started
        .is_some_and(|started| (started - ticks as f64).abs() <= TOLERANCE_SECONDS * TICKS_PER_SECOND as f64)
}

/// Arguments alone do not identify a process: on each machine, they may be the same.
fn find_process<'p>(vars: &EtcdVars, started: Option<f64>, processes: &'p [Process]) -> Option<&'p Process> {
    processes.iter().find(|process| {
        is_same_start(started, process.id.start_ticks) && shows_arguments(process, &vars.cmdline)
    })
}

fn find_environment(
    vars: &EtcdVars,
    started: Option<f64>,
    processes: &[Process],
) -> Observed<BTreeMap<String, String>> {
    match find_process(vars, started, processes) {
        Some(process) => read_variables(process),
        None => Observed::unknown("run quorate on the machine of each member to read them"),
    }
}

/// Reads the variables of a member whose host the config file names.
pub(super) async fn read_variables_on_host(
    host: &dyn Host,
    member: &str,
    cmdline: &[String],
    deadline: Deadline,
) -> Observed<BTreeMap<String, String>> {
    match host.list_processes(&[PREFIX], deadline).await {
        Ok(processes) => find_variables_of_member(member, cmdline, &processes),
        Err(error) => Observed::unknown(ErrorChain::from(error)),
    }
}

/// Any user of the host can start a process that looks like the server, so a second one leaves the variables unknown.
fn find_variables_of_member(
    member: &str,
    cmdline: &[String],
    processes: &[Process],
) -> Observed<BTreeMap<String, String>> {
    let is_of_other_member = |variables: &BTreeMap<String, String>| {
        variables.get("name").map_or(DEFAULT_NAME, String::as_str) != member
    };
    let candidates = processes.iter().filter(|process| shows_arguments(process, cmdline)).map(read_variables);
    let mut candidates = candidates.filter(|variables| !variables.known().is_some_and(is_of_other_member));
    match (candidates.next(), candidates.next()) {
        (Some(variables), None) | (Some(variables @ Observed::Unknown(_)), Some(_)) => variables,
        (Some(_), Some(_)) => Observed::unknown("several processes on its host look like this member"),
        (None, _) => Observed::unknown("its process was not found on its host"),
    }
}

fn read_variables(process: &Process) -> Observed<BTreeMap<String, String>> {
    match &process.env {
        Some(variables) => {
            let text = |word: &std::ffi::OsString| word.to_string_lossy().into_owned();
            Observed::Known(redact_variables(variables.iter().map(|(name, value)| (text(name), text(value)))))
        }
        None => Observed::unknown("only root and the user that runs the server can read them"),
    }
}

/// Whether the process has these arguments. k3s shows only the first ones, as one word with a space: `k3s server`.
fn shows_arguments(process: &Process, cmdline: &[String]) -> bool {
    let shown: Vec<String> = process.argv.iter().map(|word| word.to_string_lossy().into_owned()).collect();
    match shown.iter().filter(|word| !word.is_empty()).collect::<Vec<_>>()[..] {
        [title] if title.contains(' ') => cmdline.join(" ").starts_with(title),
        _ => redact_arguments(shown) == cmdline,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::ProcessId;

    #[test]
    fn on_its_host_a_member_is_identified_by_its_name() {
        let process = |name: &str| Process {
            id: ProcessId { pid: 7, start_ticks: 1 },
            argv: vec!["/usr/bin/etcd".into()],
            env: Some(vec![("ETCD_NAME".into(), name.into())]),
            uid: 0,
            gid: 0,
            cwd: None,
            exe: None,
        };
        let find =
            |processes: &[Process]| find_variables_of_member("n2", &["/usr/bin/etcd".into()], processes);
        assert_eq!(
            find(&[process("n1"), process("n2")]),
            Observed::Known([("name".into(), "n2".into())].into())
        );
        assert!(find(&[process("n1")]).reason().is_some());
        assert!(find(&[process("n2"), process("n2")]).reason().is_some());
        assert!(
            find(&[Process { env: None, ..process("n2") }])
                .reason()
                .is_some_and(|why| why.as_str().contains("root"))
        );
    }

    #[test]
    fn a_process_is_identified_by_its_arguments_and_its_start() {
        let process = |ticks| Process {
            id: ProcessId { pid: 7, start_ticks: ticks },
            argv: vec!["etcd".into(), "--initial-cluster-token=t".into()],
            env: Some(vec![
                ("ETCD_FORCE_NEW_CLUSTER".into(), "true".into()),
                ("ETCD_NAME".into(), "".into()),
                ("ETCD_DISCOVERY".into(), "https://d/secret".into()),
            ]),
            uid: 0,
            gid: 0,
            cwd: None,
            exe: None,
        };
        let cmdline = vec!["etcd".into(), "--initial-cluster-token=REDACTED".into()];
        let vars = EtcdVars { cmdline, ..EtcdVars::default() };
        let found = find_environment(&vars, Some(1000.0), &[process(900), process(1001)]);
        let expected = [("force-new-cluster", "true"), ("discovery", "REDACTED")];
        let expected = expected.map(|(flag, value)| (flag.to_owned(), value.to_owned()));
        assert_eq!(found, Observed::Known(expected.into()));
        assert!(find_environment(&vars, Some(1000.0), &[process(900)]).reason().is_some());
        assert!(find_environment(&vars, None, &[process(1000)]).reason().is_some());
        let titled = Process { argv: vec!["/bin/k3s server".into(), "".into()], ..process(1000) };
        let cmdline = ["/bin/k3s", "server", "--cluster-init"].map(str::to_owned).to_vec();
        let k3s = EtcdVars { cmdline, ..EtcdVars::default() };
        assert!(find_environment(&k3s, Some(1000.0), &[titled]).known().is_some());
        let hidden = Process { env: None, ..process(1000) };
        assert!(
            find_environment(&vars, Some(1000.0), &[hidden])
                .reason()
                .is_some_and(|why| why.as_str().contains("root"))
        );
    }
}
