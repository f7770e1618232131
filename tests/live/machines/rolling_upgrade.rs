//! Upgrades of systemd units over SSH, by one command on the first machine, while clients work.

use super::default_settings::{install_machine, share_installer};
use super::{Machines, NAMES, address};
use crate::common::{CommandResult, wait};
use crate::upkeep::clients::Clients;

/// Puts the new version in the place of the old one, as a package does: it also asks systemd to start the unit.
const UPGRADE: &str = "rm /opt/server && ln -s /opt/share/new /opt/server && systemctl start";

struct Upgrade {
    machines: Machines,
    system: &'static str,
    clients: Clients,
}

impl Upgrade {
    fn prepare(system: &'static str, port: u16, [old, new]: [&str; 2]) -> Upgrade {
        let machines = Machines::new();
        machines.share_server_in(&format!("{system}@{old}"), "share/old");
        machines.share_server_in(&format!("{system}@{new}"), "share/new");
        share_installer(&machines);
        if system == "consul" {
            std::os::unix::fs::symlink("old/consul", machines.path("share/consul")).expect("a link");
        }
        for name in NAMES {
            if system == "etcd" {
                machines.install_etcd(name);
                std::fs::remove_file(machines.prepare_units(name).join("default.target.wants/etcd.service"))
                    .expect("disabled");
            }
            install_machine(&machines, name);
            let adapt = format!(
                "ln -s /opt/share/old /opt/server && sed -i s,/opt/share/,/opt/server/, $(systemctl show -P FragmentPath {system}) && \
                 echo 'client_addr = \"0.0.0.0\"' >>/etc/consul.d/consul.hcl && systemctl daemon-reload && \
                 systemctl start --no-block {system}"
            );
            machines.run(name, &adapt).exits(0);
        }
        let init = "quorate config init --ssh root --to - >/etc/quorate.toml; grep -c '^endpoint =\\|^service' /etc/quorate.toml";
        wait("all members are found", || machines.run("m1", init).stdout.trim() == "6");
        wait("all members serve", || quorate(&machines, "restart --dry-run").code == 0);
        let endpoints = NAMES.map(|name| format!("{}:{port}", address(name)));
        let clients = Clients::start(system, &endpoints.each_ref().map(String::as_str));
        Upgrade { machines, system, clients }
    }

    fn list_versions(&self) -> Vec<String> {
        let report = quorate(&self.machines, "check --timeout 10s -o json").json();
        let members = report["clusters"][0]["members"].as_array().expect("members").iter();
        let mut versions: Vec<String> =
            members.filter_map(|member| Some(member["version"].as_str()?.to_owned())).collect();
        versions.sort();
        versions
    }

    fn verify(self, version: &str) {
        assert_eq!(self.list_versions(), [version; 3]);
        for name in NAMES {
            // Nothing of the run is left: the unit starts as before.
            self.machines
                .run(name, &format!("systemctl cat {} | grep -c quorate-hold", self.system))
                .exits(1);
        }
        self.clients.verify();
    }
}

fn quorate(machines: &Machines, words: &str) -> CommandResult {
    machines.run("m1", &format!("quorate {words} --config /etc/quorate.toml"))
}

fn all_members_are_upgraded_as_root(system: &'static str, port: u16, versions: [&str; 2]) {
    crate::needs::root();
    let upgrade = Upgrade::prepare(system, port, versions);
    assert_eq!(upgrade.list_versions(), [versions[0]; 3]);
    quorate(
        &upgrade.machines,
        &format!("restart --yes --command '{UPGRADE} {system}; ! systemctl is-active {system}'"),
    )
    .exits(0);
    upgrade.verify(versions[1]);
}
cases!(all_members_are_upgraded_as_root {
    etcd("etcd", 2379, ["3.5.37", "3.6.18"]),
    zookeeper("zookeeper", 2181, ["3.8.3", "3.9.5"]),
    consul("consul", 8500, ["1.13.9", "1.14.11"]),
});

#[test]
fn a_second_member_that_does_not_come_back_leaves_a_quorum_as_root() {
    crate::needs::root();
    let upgrade = Upgrade::prepare("etcd", 2379, ["3.5.37", "3.6.18"]);
    let machines = &upgrade.machines;
    let planned = quorate(machines, "restart --dry-run -o json").exits(0).json();
    let second = planned["members"][1]["name"].as_str().expect("a name");
    // 3.6 does not know this flag.
    let unit = "/etc/systemd/system/etcd.service";
    machines.run(second, &format!("sed -i.right '/^ExecStart/s/$/ --enable-v2=false/' {unit}")).exits(0);
    let stopped = quorate(machines, &format!("restart --yes --command '{UPGRADE} etcd'")).exits(75);
    stopped.says(&[second, "recover resume"]);
    assert_eq!(upgrade.list_versions(), ["3.5.37", "3.6.18"]);
    upgrade.clients.wait_for_writes();
    machines.run(second, &format!("mv {unit}.right {unit} && systemctl daemon-reload")).exits(0);
    quorate(machines, "recover resume --yes").exits(0);

    // Its unit has the --initial-cluster of the first start, and would found a cluster.
    machines.run("m3", "systemctl stop etcd && rm -r /var/lib/etcd/member/wal").exits(0);
    wait("it is replaced", || quorate(machines, "member replace m3 --dry-run").code == 0);
    quorate(machines, "member replace m3 --yes").exits(0);
    upgrade.verify("3.6.18");
}
