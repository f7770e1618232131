//! The runbooks for TLS between members, from turning it on to the day on which every certificate has expired.

use super::*;
use crate::recover::oracle::{data_dir, take_disks};
use rcgen::{CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair};
use std::path::PathBuf;

const MEMBERS: [&str; 3] = ["n1", "n2", "n3"];

struct Authority {
    issuer: Issuer<'static, KeyPair>,
    pem: String,
}

impl Authority {
    fn new(name: &str) -> Authority {
        let mut params = CertificateParams::new(vec![]).expect("no names");
        params.is_ca = IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
        params.distinguished_name.push(DnType::CommonName, name);
        let key = KeyPair::generate().expect("a key");
        let pem = params.self_signed(&key).expect("a CA").pem();
        Authority { issuer: Issuer::new(params, key), pem }
    }

    /// Key and certificate in one text.
    fn issue(&self, member: &str, until_year: i32) -> String {
        let names = ["127.0.0.1", "localhost", "server.dc1.consul"].map(str::to_owned);
        let mut params = CertificateParams::new(names).expect("names");
        params.distinguished_name.push(DnType::CommonName, member);
        params.extended_key_usages =
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        params.use_authority_key_identifier_extension = true;
        params.not_after = rcgen::date_time_ymd(until_year, 1, 1);
        let key = KeyPair::generate().expect("a key");
        key.serialize_pem() + &params.signed_by(&key, &self.issuer).expect("a certificate").pem()
    }
}

/// A cluster whose members have their own files `NAME.pem` and `NAME-ca.pem`. Clients use no TLS.
struct Site {
    cluster: Cluster,
    system: &'static str,
}

impl Site {
    fn file(&self, name: &str) -> String {
        self.cluster.home.path(name).display().to_string()
    }

    /// A command that copies a text of each member over one of its files.
    fn stage(&self, step: &str, to: impl Fn(&str) -> String, text: impl Fn(&str) -> String) -> String {
        for member in MEMBERS {
            let staged = self.cluster.home.file(&format!("{step}-{member}"), &text(member));
            self.cluster
                .home
                .file(&format!("{step}-{member}.sh"), &format!("cp {} {}", staged.display(), to(member)));
        }
        format!("sh {}-${{QUORATE_MEMBER}}.sh", self.file(step))
    }

    fn stage_certificates(&self, step: &str, authority: &Authority, until_year: i32) -> String {
        self.stage(
            step,
            |member| self.file(&format!("{member}.pem")),
            |member| authority.issue(member, until_year),
        )
    }

    fn stage_trust(&self, step: &str, authorities: &[&Authority]) -> String {
        let text: String = authorities.iter().map(|authority| authority.pem.as_str()).collect();
        self.stage(step, |member| self.file(&format!("{member}-ca.pem")), |_| text.clone())
    }

    fn run_on_all(&self, command: &str) {
        for member in MEMBERS {
            let ended =
                std::process::Command::new("sh").args(["-c", command]).env("QUORATE_MEMBER", member).status();
            assert!(ended.expect("sh runs").success());
        }
    }

    fn follow(&self, page: &str, values: &[(&str, &str)]) -> CommandResult {
        let set: Vec<String> = values.iter().map(|(name, value)| format!("--set={name}={value}")).collect();
        let mut args =
            vec!["runbook", "run", page, self.cluster.lab["name"].as_str().expect("a name"), "--yes"];
        args.extend(set.iter().map(String::as_str));
        self.cluster.run(&args)
    }

    fn settings_file(&self, member: &str) -> PathBuf {
        let at = MEMBERS.iter().position(|name| *name == member).expect("a member");
        data_dir(&self.cluster, at).with_file_name(if self.system == "consul" {
            "consul.json"
        } else {
            "zoo.cfg"
        })
    }

    /// The settings of ZooKeeper or Consul after the first, second or third restart.
    fn write_settings(&self, member: &str, round: usize) -> String {
        let old = std::fs::read_to_string(self.settings_file(member)).expect("settings");
        let [own, ca] = ["", "-ca"].map(|end| self.file(&format!("{member}{end}.pem")));
        if self.system == "zookeeper" {
            return format!(
                "{old}ssl.quorum.keyStore.location={own}\nssl.quorum.trustStore.location={ca}\nsslQuorum={}\nportUnification={}\n",
                round > 1,
                round < 3
            );
        }
        let mut settings: Value = serde_json::from_str(&old).expect("JSON");
        settings["tls"] = serde_json::json!({
            "defaults": { "ca_file": ca, "cert_file": own, "key_file": own },
            "internal_rpc": { "verify_outgoing": round > 1, "verify_server_hostname": round > 1, "verify_incoming": round > 2 },
        });
        settings.to_string()
    }

    fn turn_on_tls(&self) {
        if self.system == "etcd" {
            return self.turn_on_tls_of_etcd();
        }
        // The autopilot of a new Consul cluster calls a server unhealthy for some seconds, which forbids a restart.
        crate::common::wait("each member may restart", || {
            MEMBERS.iter().all(|member| self.cluster.check(&["--before-restart", member]).code == 0)
        });
        let to = |member: &str| self.settings_file(member).display().to_string();
        let [accept, with, require] = [1, 2, 3].map(|round| {
            self.stage(&format!("round{round}"), to, |member| self.write_settings(member, round))
        });
        let values = [("accept_tls", accept.as_str()), ("use_tls", &with), ("require_tls", &require)];
        self.follow(&format!("{}-peer-tls", self.system), &values).exits(0);
    }

    /// The arguments of a member are in the file of the lab.
    fn turn_on_tls_of_etcd(&self) {
        let lab =
            std::path::Path::new(self.cluster.config()).with_file_name("lab.json").display().to_string();
        let own = self.file("$QUORATE_MEMBER");
        let add = format!(
            "grep -q {own}.pem {lab} || sed -i \"s|\\\"--name=$QUORATE_MEMBER\\\"|&, \\\"--peer-cert-file={own}.pem\\\", \
             \\\"--peer-key-file={own}.pem\\\", \\\"--peer-trusted-ca-file={own}-ca.pem\\\", \\\"--peer-client-cert-auth\\\"|\" {lab}"
        );
        for (member, listed) in MEMBERS.iter().zip(self.cluster.lab["members"].as_array().expect("members")) {
            let address = format!("127.0.0.1:{}", listed["ports"]["peer"]);
            let listen = format!("sed -i 's|http://{address}|https://{address}|g' {lab}");
            let url = format!("https://{address}");
            let values = [
                ("add_certificate", add.as_str()),
                ("member", member),
                ("peer_url", &url),
                ("listen_https", &listen),
            ];
            self.follow("etcd-peer-tls", &values).exits(0);
        }
    }

    #[track_caller]
    fn is_sound(&self) {
        self.cluster.wait_for_quorum_state("healthy");
        let report = self.cluster.check(&["--only", "peer-tls,peer-trust", "--fail-on", "warning"]);
        assert!(!report.exits(0).stdout.contains("not-applicable"));
    }
}

fn members_keep_their_quorum_through_each_runbook(system: &'static str, version: &str) {
    let cluster = Cluster::of(system, version, 3, &[]);
    cluster.wait_until_warm();
    let site = Site { cluster, system };
    let (old, new) = (Authority::new("old"), Authority::new("new"));
    let (first, trust_old) =
        (site.stage_certificates("first", &old, 2090), site.stage_trust("trust-old", &[&old]));
    site.run_on_all(&format!("{first} && {trust_old}"));
    let clients = start_clients(&site.cluster);

    site.turn_on_tls();
    site.is_sound();

    site.follow("expired-certificates", &[("renew", &site.stage_certificates("renewed", &old, 2091))])
        .exits(0);
    site.is_sound();

    // The new certificates before their CA: no member could come back.
    let switch = site.stage_certificates("switch", &new, 2092);
    site.run_on_all(&switch);
    site.cluster.run(&["check", "--before-restart", "n1"]).exits(4).prints(&["peer-trust"]);
    site.cluster.run(&["restart", "--yes"]).exits(4);
    site.run_on_all(&first);

    let (both, only_new) =
        (site.stage_trust("trust-both", &[&old, &new]), site.stage_trust("trust-new", &[&new]));
    site.follow(
        "change-ca",
        &[("trust_both", &both), ("new_certificate", &switch), ("trust_new", &only_new)],
    )
    .exits(0);
    site.is_sound();
    clients.verify();
}
cases!(members_keep_their_quorum_through_each_runbook {
    etcd("etcd", versions::etcd()), zookeeper("zookeeper", versions::zookeeper()), consul("consul", versions::consul())
});

fn the_cluster_comes_back_after_all_have_expired(system: &'static str, version: &str) {
    let cluster = Cluster::of(system, version, 3, &[]);
    cluster.wait_until_warm();
    let site = Site { cluster, system };
    let authority = Authority::new("only");
    let renew = site.stage_certificates("valid", &authority, 2090);
    site.run_on_all(&format!("{renew} && {}", site.stage_trust("trust", &[&authority])));
    site.turn_on_tls();
    let clients = start_clients(&site.cluster);
    site.follow("all-certificates-expired", &[("renew", &renew)]).exits(4).says(&["has a quorum"]);

    site.cluster.lab("kill", &MEMBERS);
    site.run_on_all(&site.stage_certificates("expired", &authority, 2020));
    take_disks(&site.cluster, &[2]);
    site.follow("all-certificates-expired", &[("renew", &renew)])
        .exits(4)
        .says(&["n3 must not start: it has no data"]);
    let data = data_dir(&site.cluster, 2);
    std::fs::rename(data.with_extension("lost"), &data).expect("the disk is back");
    site.cluster.lab("start", &MEMBERS);
    // Consul does not act on a TERM that arrives while it starts.
    if system == "consul" {
        crate::common::wait("all servers answer", || {
            let report = site.cluster.check(&[]).json();
            let members = report["clusters"][0]["members"].as_array().cloned().unwrap_or_default();
            members.iter().filter(|member| member["reachable"] == true).count() == 3
        });
    }

    site.follow("all-certificates-expired", &[("renew", &renew)]).exits(0);
    site.is_sound();
    clients.verify_writes();
}
cases!(the_cluster_comes_back_after_all_have_expired {
    etcd("etcd", versions::etcd()), zookeeper("zookeeper", versions::zookeeper()), consul("consul", versions::consul())
});

#[test]
fn check_names_the_wrong_key_of_a_running_etcd() {
    let site = Site { cluster: Cluster::etcd(versions::etcd(), 1), system: "etcd" };
    let authority = Authority::new("only");
    let [certificate, key] = ["n1.pem", "n1.key"].map(|name| site.file(name));
    let own = authority.issue("n1", 2090);
    [&certificate, &key].iter().for_each(|file| std::fs::write(file, &own).expect("written"));
    site.cluster.lab("kill", &["n1"]);
    let (client, dir) = (crate::common::url(), site.file("secured"));
    let peer = crate::common::url().replace("http", "https");
    let mut command = std::process::Command::new(site.cluster.program());
    command.args([
        "--name=n1",
        "--data-dir",
        &dir,
        "--peer-cert-file",
        &certificate,
        "--peer-key-file",
        &key,
    ]);
    command.args([
        "--listen-client-urls",
        &client,
        "--advertise-client-urls",
        &client,
        "--listen-peer-urls",
        &peer,
    ]);
    command.args(["--initial-advertise-peer-urls", &peer, "--initial-cluster", &format!("n1={peer}")]);
    let _server = crate::etcd_trouble::Process::start(&mut command);
    let config = format!(
        "[clusters.c]\nbackend = 'etcd'\nendpoints = ['{client}']\n[clusters.c.members.n1]\nhost = {{ local = true }}\n\
         data_dir = '{dir}'\nservice = {{ start = './start.sh', stop = 'false', status = 'true' }}\n"
    );
    let config = site.cluster.home.file("secured.toml", &config).display().to_string();
    let check =
        || site.cluster.home.run(&["check", "--config", &config, "--only", "tls-files", "-o", "json"]);
    crate::common::wait("its files pass", || {
        check().json()["clusters"][0]["findings"][0]["status"] == "pass"
    });
    std::fs::write(&key, authority.issue("n1", 2090)).expect("written");
    check().exits(2).prints(&[&format!("the key {key} does not belong to the certificate {certificate}")]);
}
