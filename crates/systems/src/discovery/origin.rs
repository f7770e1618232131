//! Who started a process: its cgroup says it, and a user cannot change that.

use super::launched::unit_name;
use super::units::read_unit_command;
use super::{find_server_command, recognise_server};
use crate::error::{ErrorChain, bail, format_err};
use crate::facts::BackendKind;
use crate::host::cgroup::{ProcessOrigin, find_process_origin};
use crate::host::launch::LaunchCommand;
use crate::host::{Host, Process};
use crate::transport::Deadline;

/// Who started the process, if it is to be trusted. The error says why not.
pub(super) async fn judge_process(
    host: &dyn Host,
    process: &Process,
    command: &LaunchCommand,
    users: &[u32],
    deadline: Deadline,
) -> Result<ProcessOrigin, ErrorChain> {
    let origin = find_process_origin(host, process.id.pid, deadline).await?;
    let is_trusted = |uid: u32| uid == 0 || users.contains(&uid);
    match &origin {
        // User 0 in a container is any tenant of the machine, but only root starts other containers than pods.
        ProcessOrigin::Pod | ProcessOrigin::Container => return Ok(origin),
        ProcessOrigin::Session(uid) if !is_trusted(*uid) => {
            bail!("user {uid} started it; if you trust it, give its address as TARGET");
        }
        _ if is_trusted(process.uid) => return Ok(origin),
        ProcessOrigin::Unit(unit) => {
            let starts = read_unit_command(host, unit_name(unit), deadline).await?;
            if starts_such_a_server(&starts, command) {
                return Ok(origin);
            }
        }
        ProcessOrigin::Session(_) | ProcessOrigin::Other => {}
    }
    Err(format_err!(
        "it runs as user {}, and no unit of systemd starts it; if you trust it, give its address as TARGET",
        process.uid
    ))
}

/// Whether a unit is made to start a server of this system: others may run programs of many users, as cron does.
fn starts_such_a_server(unit: &LaunchCommand, process: &LaunchCommand) -> bool {
    let started = find_server_command(unit).map(|(backend, _)| backend);
    // k0s starts its etcd as a user of its own.
    let started = started.or((unit.program() == "k0s").then_some(BackendKind::Etcd));
    started.is_some() && started == recognise_server(process)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::launch::UnitLaunch;

    /// `ExecStart` of units as they are published for Red Hat, Kafka, Debian and others, and a process that each starts.
    #[test]
    fn a_unit_may_start_its_server_behind_other_programs() {
        let zookeeper =
            "java -Xmx512M -cp /opt/a.jar org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/zoo.cfg";
        for (unit, process, is_trusted) in [
            ("/bin/bash -c GOMAXPROCS=$(nproc) /usr/bin/etcd", "/usr/bin/etcd", true),
            ("/usr/bin/env etcd", "etcd", true),
            ("/usr/local/bin/k0s controller --enable-worker", "/var/lib/k0s/bin/etcd", true),
            (
                "/opt/kafka/bin/zookeeper-server-start.sh /opt/kafka/config/zookeeper.properties",
                zookeeper,
                true,
            ),
            ("/usr/share/zookeeper/bin/zkServer.sh start-foreground", zookeeper, true),
            ("/bin/sh /opt/zookeeper/bin/zkServer.sh start /etc/zoo.cfg", zookeeper, true),
            ("/usr/bin/numactl --interleave=all /usr/bin/consul agent -server", "consul agent -server", true),
            ("/usr/bin/consul agent -config-dir=/etc/consul.d/", "/usr/bin/etcd", false),
            ("/usr/sbin/cron -f", "/home/mallory/etcd", false),
            ("/bin/sh -c rsync -a /var/lib/etcd /backup", "/home/mallory/etcd", false),
            ("/bin/sh -c etcdctl snapshot save /backup/etcd", "/home/mallory/etcd", false),
        ] {
            let shown = format!("ExecStart={{ path=/x ; argv[]={unit} ; ignore_errors=no ; pid=0 }}\n");
            let unit = UnitLaunch::parse(&shown).with_variables(std::iter::empty());
            let argv = process.split(' ').map(str::to_owned).collect();
            let process = LaunchCommand { argv, ..LaunchCommand::default() };
            assert_eq!(starts_such_a_server(&unit, &process), is_trusted, "{shown}");
        }
    }
}
