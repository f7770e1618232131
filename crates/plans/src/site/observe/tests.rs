//! A check and a plan look at the same host, and must see the same. A shell with the name of a server stands for its process.

use super::{Depth, MemberHost, observe_host};
use crate::facts::{BackendKind, MemberMachine};
use crate::host::local::LocalHost;
use crate::host::{HostSpec, Hosts};
use crate::service::{CommandLines, ServiceManager};
use crate::site::Site;
use crate::site::gather::{FileReading, inspect_sites};
use crate::site::machine::look_at_machine;
use crate::target::DeclaredMember;
use crate::transport::Deadline;
use std::collections::BTreeMap;
use std::io::Read;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

/// In every text, `DIR` stands for its directory. The member's data is in `DIR/data`.
struct Machine {
    backend: BackendKind,
    dir: tempfile::TempDir,
    member: DeclaredMember,
    agents: Vec<Child>,
}

impl Machine {
    fn new(backend: BackendKind, start: &str) -> Machine {
        let dir = tempfile::tempdir().expect("a directory");
        std::fs::create_dir(dir.path().join("data")).expect("made");
        let member = DeclaredMember {
            host: Some(HostSpec::Local),
            data_dir: Some(dir.path().join("data")),
            ..DeclaredMember::default()
        };
        let mut machine = Machine { backend, dir, member, agents: Vec::new() };
        let lines = CommandLines { start: machine.fill(start), stop: "true".into(), status: "false".into() };
        machine.member.service = Some(ServiceManager::Commands(lines));
        machine
    }

    fn fill(&self, text: &str) -> String {
        text.replace("DIR", &self.dir.path().display().to_string())
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.dir.path().join(name);
        std::fs::create_dir_all(path.parent().expect("a parent")).expect("made");
        std::fs::write(path, self.fill(text)).expect("written");
    }

    /// Returns the id of a process that is called `consul agent ARGUMENTS`.
    fn start_agent(&mut self, arguments: &str) -> u32 {
        self.write("agent", "echo; read line");
        let mut command = Command::new("/bin/sh");
        command
            .arg0("consul")
            .arg("agent")
            .args(self.fill(arguments).split(' '))
            .current_dir(self.dir.path());
        let mut agent = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("started");
        agent.stdout.as_mut().expect("a pipe").read_exact(&mut [0]).expect("its first line");
        let pid = agent.id();
        self.agents.push(agent);
        pid
    }

    fn place(&self) -> MemberHost<'_> {
        MemberHost { backend: self.backend, member: &self.member, at: &HostSpec::Local, host: &LocalHost }
    }

    /// The process id that an observation finds at each depth.
    async fn find_pids(&self) -> Vec<Option<u32>> {
        let mut pids = Vec::new();
        for depth in [Depth::Process, Depth::Failure, Depth::Plan] {
            let seen = observe_host(self.place(), depth, deadline()).await.expect("observed");
            pids.push(seen.process().map(|process| process.id.pid));
        }
        pids
    }

    async fn check(&self) -> MemberMachine {
        look_at_machine(self.place(), deadline()).await.expect("observed").machine
    }

    async fn plan(&self) -> Site {
        let declared = BTreeMap::from([("n1".to_owned(), self.member.clone())]);
        let hosts = Hosts::new(Duration::from_secs(60));
        inspect_sites(&hosts, self.backend, &declared, FileReading::None).await.remove("n1").expect("a site")
    }
}

impl Drop for Machine {
    /// `wait` closes the input that each shell waits for.
    fn drop(&mut self) {
        for agent in &mut self.agents {
            let _ = agent.wait();
        }
    }
}

fn deadline() -> Deadline {
    Deadline::after(Duration::from_secs(60))
}

#[tokio::test]
async fn another_agent_with_the_same_directory_of_settings_is_not_the_server() {
    let mut machine =
        Machine::new(BackendKind::Consul, "consul agent -config-dir DIR/conf -data-dir DIR/data");
    machine.write("conf/server.hcl", "server = true");
    machine.start_agent("-config-dir DIR/conf -data-dir DIR/other");
    assert_eq!(machine.find_pids().await, [None; 3]);
    let own = machine.start_agent("-config-dir DIR/conf -data-dir DIR/data");
    assert_eq!(machine.find_pids().await, [Some(own); 3]);
}

#[tokio::test]
async fn a_server_behind_a_script_is_found_by_its_settings() {
    let mut machine = Machine::new(BackendKind::Consul, "./start.sh");
    machine.write("own.hcl", "server = true\ndata_dir = \"DIR/data\"");
    machine.write("other.hcl", "server = true\ndata_dir = \"DIR/other\"");
    machine.start_agent("-config-file DIR/other.hcl");
    let own = machine.start_agent("-config-file DIR/own.hcl");
    assert_eq!(machine.find_pids().await, [Some(own); 3]);
    assert_eq!(machine.plan().await.service.trace.path, machine.dir.path().join("own.hcl"));
}

#[tokio::test]
async fn a_static_pod_that_runs_has_a_process() {
    let mut machine = Machine::new(BackendKind::Consul, "");
    machine.write(
        "manifests/consul.yaml",
        "spec:\n  containers:\n  - command: [consul, agent, -server, -data-dir=/consul/of-this-test]\n    volumeMounts:\n    \
         - {mountPath: /consul/of-this-test, name: data}\n  volumes:\n  - {name: data, hostPath: {path: DIR/data}}\n",
    );
    machine.member.service =
        Some(ServiceManager::static_pod(machine.dir.path().join("manifests/consul.yaml")));
    assert_eq!(machine.plan().await.has_process, Some(false));
    machine.start_agent("-server -data-dir=/consul/of-this-test");
    assert_eq!(machine.plan().await.has_process, Some(true));
}

#[tokio::test]
async fn a_plan_reads_the_start_command_that_a_check_reads() {
    let etcd = Machine::new(BackendKind::Etcd, "nohup DIR/bin/etcd --data-dir DIR/data --wal-dir DIR/wal &");
    etcd.write("wal/0-0.wal", "");
    etcd.write("bin/etcd", "#!/bin/sh\necho 'etcd Version: 3.6.99'");
    let program = etcd.dir.path().join("bin/etcd");
    std::fs::set_permissions(&program, PermissionsExt::from_mode(0o755)).expect("changed");
    let site = etcd.plan().await;
    assert_eq!((site.wal_dir, site.wal_unknown), (Some(etcd.dir.path().join("wal")), None));
    // A temporary directory may not be trusted with programs. The reason then names the program.
    assert!(format!("{:?}", site.program).contains(&etcd.fill("DIR/bin/etcd")), "{:?}", site.program);
    assert_eq!(etcd.check().await.start, Some(site.start));

    let zookeeper = Machine::new(BackendKind::Zookeeper, "zkServer.sh start DIR/zoo.cfg");
    zookeeper.write("zoo.cfg", "clientPort=2181\ndataDir=DIR/data\ndataLogDir=DIR/log\n");
    let site = zookeeper.plan().await;
    assert_eq!((site.wal_dir, site.wal_unknown), (Some(zookeeper.dir.path().join("log/version-2")), None));
    assert_eq!(zookeeper.check().await.start, Some(site.start));
}

#[tokio::test]
async fn an_emptied_directory_has_no_data() {
    for (backend, file) in [
        (BackendKind::Etcd, "data/member/snap/db"),
        (BackendKind::Zookeeper, "data/version-2/snapshot.0"),
        (BackendKind::Consul, "data/raft/raft.db"),
        (BackendKind::Vault, "data/raft/raft.db"),
    ] {
        let machine = Machine::new(backend, "./start.sh");
        machine.write(file, "x");
        for has_data in [true, false] {
            let by_check = machine.check().await.disk.known().map(|disk| disk.has_data);
            let by_plan = machine.plan().await.start.has_data.known().copied();
            assert_eq!([by_check, by_plan], [Some(has_data); 2], "{file}");
            let _ = std::fs::remove_file(machine.dir.path().join(file));
        }
    }
}

#[tokio::test]
async fn a_check_and_a_plan_see_the_same_addresses() {
    let machine = Machine::new(BackendKind::Etcd, "./start.sh");
    let by_check = machine.check().await.addresses;
    assert!(by_check.iter().any(|ip| ip.is_loopback()), "{by_check:?}");
    assert_eq!(machine.plan().await.addresses.ips, by_check.into_iter().collect());
}
