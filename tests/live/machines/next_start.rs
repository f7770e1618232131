//! Whether members come back: after a reboot of their host, and after a stop with the TLS files that are on disk.

use super::{Machines, NAMES, address};
use crate::common::wait;

const UNIT: &str = "/etc/systemd/system/etcd.service";

impl Machines {
    /// The config file of one machine, which has the host of only its own member.
    fn declare_member(&self, name: &str, members: &[&str]) {
        let urls: Vec<String> = members.iter().map(|name| format!("http://{}:2379", address(name))).collect();
        let config = format!(
            "[clusters.c]\nbackend = \"etcd\"\nendpoints = {urls:?}\nsnapshots = \"/srv/backups\"\n[clusters.c.members.{name}]\n\
             host = {{ local = true }}\ndata_dir = \"/var/lib/etcd\"\nservice = {{ systemd = \"etcd\" }}\n"
        );
        let write = format!(
            "mkdir -p ~/.config/quorate /srv/backups && echo '{config}' >~/.config/quorate/config.toml"
        );
        self.run(name, &write).exits(0);
    }

    fn reboot(&self, name: &str) {
        assert!(self.script(&["cut", name]).status().expect("bash runs").success());
        assert!(self.boot(name).wait().expect("waits").success());
    }

    fn read_unit(&self, name: &str) -> String {
        self.run(name, "echo $(systemctl is-active etcd) $(systemctl is-enabled etcd)")
            .stdout
            .trim()
            .to_owned()
    }
}

#[test]
fn a_replaced_member_survives_a_reboot_and_a_removed_one_stays_down_as_root() {
    crate::needs::root();
    let machines = Machines::start_etcd();
    machines.declare_member("m3", &NAMES);
    let check = |change: &str| {
        machines.run("m3", &format!("{change} && quorate check c --only boot-start --fail-on warning"))
    };
    check("true").exits(0);
    check("systemctl disable etcd").exits(1).prints(&["the unit etcd is disabled", "systemctl enable etcd"]);
    check("systemctl enable --runtime etcd").exits(1).prints(&["until the next reboot"]);
    let app =
        "[Unit]\nWants=etcd.service\n[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=default.target";
    let pull_in = format!("echo '{app}' >/etc/systemd/system/app.service && systemctl enable app");
    check(&format!("systemctl disable --runtime etcd && {pull_in}")).exits(0);
    check("systemctl disable app").exits(1);
    machines.run("m3", "quorate drill run readiness c").prints(&["m3 stays down after a reboot"]);

    // A linked unit must not be lost when it is disabled.
    check(&format!("mv {UNIT} /srv/ && systemctl link /srv/etcd.service")).exits(1).prints(&["linked"]);
    machines.run("m3", "quorate member replace c m3 --even-if-alive --yes").exits(0);
    machines.reboot("m3");
    assert_eq!(machines.read_unit("m3"), "active enabled");

    wait("m3 may be removed", || machines.run("m3", "quorate member remove c m3 --dry-run").code == 0);
    machines.run("m3", "quorate member remove c m3 --yes").exits(0).prints(&["stopped and disabled"]);
    assert_eq!(machines.read_unit("m3").replace("failed", "inactive"), "inactive linked");
    machines.run("m3", &format!("test -f /var/lib/etcd/member/snap/db && ! test -e {UNIT}.d")).exits(0);
    machines.reboot("m3");
    assert_eq!(machines.read_unit("m3"), "inactive linked");
}

#[test]
fn a_recovery_enables_its_unit_and_a_rollback_disables_it_as_root() {
    crate::needs::root();
    let machines = Machines::start_etcd();
    machines.run("m1", "etcdctl --endpoints=10.78.0.21:2379 put a 1 && systemctl disable etcd").exits(0);
    for name in ["m2", "m3"] {
        assert!(machines.script(&["wipe", name]).status().expect("bash runs").success());
    }
    let dead = "--assume-dead=m2,m3";
    wait("the quorum is lost", || machines.run("m1", &format!("quorate recover plan {dead}")).code == 0);
    let is_enabled = || machines.run("m1", "systemctl is-enabled etcd").stdout == "enabled\n";

    let links = "/etc/systemd/system/default.target.wants";
    let prevent_enabling = format!("mkdir -p {links} && mount --bind -o ro {links} {links}");
    let advice = ["stays down after a reboot", "systemctl enable etcd"];

    // A unit that cannot be enabled does not stop the script, and a second run of it makes up for the step.
    machines.run("m1", &format!("quorate recover plan {dead} -o script >/tmp/recover.sh")).exits(0);
    let script = "export CONFIRM=$(sed -n 's/^old_id=//p' /tmp/recover.sh | tr -d \\'); sh /tmp/recover.sh";
    machines.run("m1", &format!("{prevent_enabling} && {script}")).exits(0).says(&advice);
    assert!(!is_enabled());
    machines.run("m1", &format!("umount {links} && {script}")).exits(0);
    assert!(is_enabled());
    machines.run("m1", &format!("{script} rollback")).exits(0);
    assert!(!is_enabled());

    let recover = format!("quorate recover run {dead} --yes");
    let roll_back =
        "quorate recover rollback --yes --run=$(ls ~/.local/state/quorate/recover | grep z- | tail -n 1)";
    machines.run("m1", &format!("{prevent_enabling} && {recover}")).exits(0).says(&advice);
    assert!(!is_enabled());
    machines.run("m1", &format!("{roll_back} && umount {links}")).exits(0);

    machines.run("m1", &recover).exits(0);
    assert!(is_enabled());
    machines.run("m1", roll_back).exits(0);
    assert!(!is_enabled());

    machines.run("m1", &recover).exits(0);
    machines.reboot("m1");
    machines.run("m1", "etcdctl --endpoints=10.78.0.21:2379 put after reboot").exits(0);
}

#[test]
fn tls_files_behind_a_script_are_checked_before_a_stop_as_root() {
    crate::needs::root();
    let machines = Machines::new();
    machines.share_server("etcd@3.6.18");
    machines.prepare_units("m1");
    assert!(machines.boot("m1").wait().expect("waits").success());
    let url = format!("http://{}:2379", address("m1"));
    let install = format!(
        "cd /srv && for name in m new; do openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 300 \
         -subj /CN=m -addext subjectAltName=IP:127.0.0.1 -keyout $name.key -out $name.crt; done && cp m.crt old.crt && \
         echo 'cd /srv; exec /opt/share/etcd --name m1 --data-dir /var/lib/etcd --advertise-client-urls {url} \
         --listen-client-urls {url},https://127.0.0.1:2479 --cert-file m.crt --key-file m.key' >start.sh && \
         printf '[Service]\nType=notify\nExecStart=/bin/sh /srv/start.sh\n' >{UNIT} && systemctl daemon-reload && systemctl start etcd"
    );
    machines.run("m1", &install).exits(0);
    machines.declare_member("m1", &["m1"]);
    machines.run("m1", &format!("etcdctl --endpoints={url} put a 1 && quorate backup c")).exits(0);
    let replace = "quorate recover run c --snapshot /srv/backups --replace-data --yes";
    machines.run("m1", &format!("{replace} --dry-run")).exits(0);
    let started = machines.run("m1", "pgrep -x etcd").stdout;

    for (spoil, why) in
        [("cp new.crt m.crt", "does not belong"), ("cp old.crt m.crt && mv m.key old.key", "does not exist")]
    {
        machines.run("m1", &format!("cd /srv && {spoil}")).exits(0);
        for command in [replace, "quorate restart c --yes"] {
            machines.run("m1", command).exits(4).says(&["m.key", why]);
        }
        for command in ["quorate drill run readiness c", "quorate check c --before-restart m1"] {
            assert_ne!(machines.run("m1", command).prints(&["m.key", why]).code, 0, "{command}");
        }
    }
    machines
        .run("m1", "cd /srv && openssl pkey -in old.key -aes128 -passout pass:secret -out m.key")
        .exits(0);
    machines.run("m1", replace).exits(4).says(&["unproven-start", "m.key"]);
    assert_ne!(machines.run("m1", "quorate drill run readiness c").prints(&["m.key"]).code, 0);
    assert_eq!(machines.run("m1", "pgrep -x etcd").stdout, started);
}
