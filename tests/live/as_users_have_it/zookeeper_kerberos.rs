//! ZooKeeper that demands Kerberos, of its clients and between its servers.

use super::run;
use crate::cluster::{Cluster, server_dir};
use crate::common::{CommandResult, wait};
use crate::kdc::{Kdc, start_unavailable_kdc};
use crate::versions;
use std::process::Command;
use std::time::Duration;

/// The home of the KDC also has the file `jaas`, and the principal `app`.
struct Site {
    cluster: Cluster,
    kdc: Kdc,
}

impl Site {
    fn start(version: &str, nodes: usize) -> Site {
        let kdc = Kdc::start();
        kdc.add("zookeeper/localhost", "");
        // A server admits only a host of its server.N lines.
        kdc.add("peer/127.0.0.1", "");
        kdc.add("app", "+requires_preauth");
        let section = |name: &str, keytab: &str, principal: &str| {
            format!(
                "{name} {{\n com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true\n \
                 useTicketCache=false keyTab=\"{}\" principal=\"{principal}@QUORATE.TEST\";\n}};\n",
                kdc.path(keytab)
            )
        };
        let peers =
            ["QuorumServer", "QuorumLearner"].map(|name| section(name, "peer.keytab", "peer/127.0.0.1"));
        let server = section("Server", "zookeeper.keytab", "zookeeper/localhost");
        kdc.home.file("jaas", &(peers.concat() + &server + &section("Client", "app.keytab", "app")));
        let settings = [
            "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
            "sessionRequireClientSASLAuth=true",
            "quorum.auth.enableSasl=true",
            "quorum.auth.learnerRequireSasl=true",
            "quorum.auth.serverRequireSasl=true",
            "quorum.auth.kerberos.servicePrincipal=peer/127.0.0.1",
        ];
        let options = settings.map(str::to_owned).into_iter().chain(list_java_options(&kdc));
        let options: Vec<String> = options.map(|option| format!("--server-arg={option}")).collect();
        let cluster =
            Cluster::zookeeper(version, nodes, &options.iter().map(String::as_str).collect::<Vec<_>>());
        Site { cluster, kdc }
    }

    /// `KDC/` stands for the home of the KDC.
    fn run(&self, line: &str) -> CommandResult {
        let variables = [
            ("KRB5_CONFIG", &*self.kdc.path("krb5.conf")),
            ("KRB5CCNAME", &self.kdc.path("cache")),
            ("QUORATE_CONFIG", self.cluster.config()),
        ];
        run(&self.cluster.home, &line.replace("KDC/", &self.kdc.path("")), &variables)
    }

    fn lock(&self, login: &str) -> CommandResult {
        self.run(&format!("lock exec job --ttl=30s {login} -- printenv FENCE_TOKEN"))
    }

    /// What ZooKeeper's own client prints for one command.
    fn ask(&self, member: usize, command: &str) -> String {
        let mut java = Command::new("java");
        java.args(["-XX:TieredStopAtLevel=1", "-cp"])
            .arg(server_dir("zookeeper", versions::zookeeper()).join("*"));
        java.args(list_java_options(&self.kdc)).args(["org.apache.zookeeper.ZooKeeperMain", "-server"]);
        java.arg(self.cluster.endpoints()[member].trim_start_matches("zk://"));
        let output = java.args(command.split(' ')).output().expect("java runs");
        let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        assert!(output.status.success(), "{command}: {printed}");
        printed
    }
}

fn list_java_options(kdc: &Kdc) -> [String; 2] {
    [
        format!("-Djava.security.auth.login.config={}", kdc.path("jaas")),
        format!("-Djava.security.krb5.conf={}", kdc.path("krb5.conf")),
    ]
}

fn each_source_logs_in_and_each_failure_is_named(version: &str) {
    let mut site = Site::start(version, 1);
    site.lock("--user=app --keytab=KDC/app.keytab").exits(0);
    site.lock("--jaas-file=KDC/jaas").exits(0);
    site.lock("--kerberos").shows(&["Run `kinit`"]);
    site.kdc.run("kinit -kt app.keytab app");
    site.lock("--kerberos").exits(0);
    let check = "check --timeout=20s --only=quorum-lost,linearizable-read --keytab=KDC/app.keytab";
    site.run(check).exits(0);
    site.kdc.run("kadmin.local setstr krbtgt/QUORATE.TEST session_enctypes aes");
    for (at, kind) in ["aes128-cts-hmac-sha1-96", "aes128-cts-hmac-sha256-128", "aes256-cts-hmac-sha384-192"]
        .iter()
        .enumerate()
    {
        site.kdc.run(&format!(
            "kadmin.local addprinc -randkey k{at}; kadmin.local ktadd -e {kind} -k k{at}.keytab k{at}"
        ));
        site.lock(&format!("--keytab=KDC/k{at}.keytab")).exits(0);
    }

    // A KDC tells a wrong key only if it demands preauthentication.
    for (name, options) in [("old", "+requires_preauth"), ("plain", "-requires_preauth")] {
        site.kdc.add(name, options);
        site.kdc.run(&format!("kadmin.local ktadd -k newer.keytab {name}"));
        site.lock(&format!("--keytab=KDC/{name}.keytab")).shows(&["the keytab has an old key of", name]);
    }
    site.lock("--keytab=KDC/newer.keytab").shows(&["Choose one with --user"]);
    site.kdc.run("kadmin.local delprinc old");
    site.lock("--keytab=KDC/old.keytab").shows(&["does not know the principal old@QUORATE.TEST"]);
    site.lock("--keytab=KDC/app.keytab --server-principal=zk/_HOST")
        .shows(&["does not know the server's principal zk/"]);
    site.lock("--keytab=KDC/jaas").shows(&["it is not a keytab"]);
    for seconds in [3600, -3600, 200_000, -200_000] {
        site.kdc.restart(seconds);
        for keytab in ["app", "k0"] {
            site.lock(&format!("--keytab=KDC/{keytab}.keytab"))
                .shows(&["the clock of this machine and that of the KDC"]);
        }
    }
    site.kdc.restart(0);
    let silent = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let settings = std::fs::read_to_string(site.kdc.path("krb5.conf")).expect("readable");
    let first = format!(" kdc = {}\n kdc = ", silent.local_addr().expect("an address"));
    site.kdc.home.file("krb5.conf", &settings.replace("\n kdc = ", &format!("\n{first}")));
    site.lock("--keytab=KDC/app.keytab").exits(0);
    drop(silent);
    site.run("check --timeout=20s").shows(&["requires a login"]);
    site.run("check --timeout=20s --keytab=KDC/old.keytab").shows(&["does not know the principal"]);
    site.kdc.stop();
    site.lock("--keytab=KDC/app.keytab").shows(&["no KDC of the realm QUORATE.TEST answers"]);
    let report = site.run(&format!("{check} -o json")).shows(&["no KDC"]).json();
    assert_eq!(report["clusters"][0]["quorum"]["state"], "healthy");
}

cases!(each_source_logs_in_and_each_failure_is_named { usual(versions::zookeeper()) } matrix { release_3_8("3.8.3") });

/// The user's realm and that of the servers trust each other only through a third one, which `capaths` names.
#[test]
fn a_login_follows_trust_between_realms_and_passes_over_an_unavailable_kdc() {
    let mut site = Site::start(versions::zookeeper(), 1);
    let [users, between] = ["USERS.TEST", "BETWEEN.TEST"].map(Kdc::start_realm);
    for (trusted, trusting, principal) in [
        (&users, &between, "krbtgt/BETWEEN.TEST@USERS.TEST"),
        (&between, &site.kdc, "krbtgt/QUORATE.TEST@BETWEEN.TEST"),
    ] {
        [trusted, trusting]
            .iter()
            .for_each(|kdc| kdc.run(&format!("kadmin.local addprinc -pw trust {principal}")));
    }
    users.add("ops", "+requires_preauth");
    let paths = "[capaths]\n USERS.TEST = {\n QUORATE.TEST = BETWEEN.TEST\n }\n";
    let own = std::fs::read_to_string(site.kdc.path("krb5.conf")).expect("readable");
    site.kdc.home.file("krb5.conf", &format!("{own}{paths}"));
    site.kdc.restart(0);
    let write_settings = |of_users: &[std::net::SocketAddr], of_between: &[std::net::SocketAddr]| {
        let [of_users, of_between]: [String; 2] = [of_users, of_between]
            .map(|kdcs| kdcs.iter().map(|address| format!(" kdc = {address}\n")).collect());
        let realms = format!(" USERS.TEST = {{\n{of_users} }}\n BETWEEN.TEST = {{\n{of_between} }}\n");
        site.kdc.home.file("krb5.conf", &format!("{own}{realms}{paths}"));
    };
    let keytab = users.path("ops.keytab");
    let login = format!("--keytab={keytab} --server-principal=zookeeper/localhost@QUORATE.TEST");
    let unavailable = start_unavailable_kdc("USERS.TEST");
    for (of_users, of_between) in [
        (&[users.address][..], &[between.address][..]),
        (&[users.address, unavailable], &[between.address]),
        (&[unavailable, users.address], &[between.address]),
        (&[users.address], &[start_unavailable_kdc("BETWEEN.TEST"), between.address]),
    ] {
        write_settings(of_users, of_between);
        site.kdc.run(&format!("kinit -kt {keytab} ops@USERS.TEST; kvno zookeeper/localhost@QUORATE.TEST"));
        site.lock(&login).exits(0);
    }
    write_settings(&[unavailable], &[between.address]);
    site.lock(&login).shows(&["USERS.TEST", "its service is unavailable"]);
}

#[test]
fn a_lock_outlasts_its_first_ticket_and_a_restart_of_the_server() {
    const TICKET_LIFE: Duration = Duration::from_secs(12);
    const SESSION: Duration = Duration::from_secs(20);
    let site = Site::start(versions::zookeeper(), 1);
    site.kdc.add("brief", &format!("-maxlife {}s", TICKET_LIFE.as_secs()));
    site.kdc.run("kinit -r 1h -kt brief.keytab brief");
    let home = &site.cluster.home;
    std::thread::scope(|scope| {
        let holders = [("a", "--keytab=KDC/brief.keytab"), ("b", "--kerberos")].map(|(name, login)| {
            home.file(name, &format!("touch {name}.held; until [ -e end ]; do sleep 0.2; done"));
            let site = &site;
            scope.spawn(move || {
                site.run(&format!("lock exec {name} --ttl={}s {login} -- sh {name}", SESSION.as_secs()))
            })
        });
        wait("both hold a lock", || ["a.held", "b.held"].iter().all(|name| home.path(name).exists()));
        std::thread::sleep(2 * TICKET_LIFE);
        site.cluster.lab("kill", &["n1"]);
        site.cluster.lab("start", &["n1"]);
        // A holder that cannot log in again loses its lock in this time.
        std::thread::sleep(SESSION);
        home.file("end", "");
        for holder in holders {
            holder.join().expect("it ends").exits(0);
        }
    });
}

#[test]
fn an_ensemble_is_backed_up_restarted_and_recovered() {
    let mut site = Site::start(versions::zookeeper(), 3);
    site.ask(0, "create /topic acknowledged sasl:app@QUORATE.TEST:cdrwa");
    let take_token = |site: &Site| {
        site.lock("--jaas-file=KDC/jaas").exits(0).stdout.trim().parse::<u64>().expect("a token")
    };
    let before = take_token(&site);
    site.run("snapshot save --to=backup --jaas-file=KDC/jaas").exits(0);
    site.kdc.stop();
    site.run("restart --yes --jaas-file=KDC/jaas").exits(4).shows(&["no KDC of the realm"]);
    site.kdc.restart(0);
    site.run("restart --yes --jaas-file=KDC/jaas").exits(0);
    crate::recover::reseed::lose_two(&site.cluster);
    site.run("recover run --yes").exits(4).shows(&["requires a login with Kerberos", "--keytab"]);
    site.kdc.stop();
    site.run("recover run --yes --jaas-file=KDC/jaas").exits(4).shows(&["no KDC of the realm"]);
    site.kdc.restart(0);
    let other = "recover run --yes --jaas-file=KDC/jaas --server-principal=peer/_HOST";
    site.run(other).exits(4).shows(&["--server-principal=zookeeper/_HOST"]);
    site.run("recover run --yes --jaas-file=KDC/jaas").exits(0);
    for member in 0..3 {
        assert!(site.ask(member, "get /topic").contains("acknowledged"));
    }
    assert!(take_token(&site) > before);
}
