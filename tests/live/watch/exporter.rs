use super::*;
use crate::common::mock_servers::{Ca, stalls_after};
use crate::common::url;
use std::collections::BTreeSet;

const UPKEEP: [&str; 2] = ["quorate_upkeep_running", "kind=\"restart\""];

fn list_metric_names(metrics: &str) -> BTreeSet<&str> {
    metrics.lines().filter(|line| line.starts_with("# TYPE ")).collect()
}

fn assert_valid_metrics(home: &Home, metrics: &str) {
    let page = std::fs::File::open(home.file("metrics", metrics)).expect("readable");
    let checked =
        Command::new("promtool").args(["check", "metrics"]).stdin(page).output().expect("promtool runs");
    let complaints = String::from_utf8_lossy(&checked.stderr);
    // That name is released.
    let is_known = |line: &str| line.starts_with("quorate_member_certificate_days_left use base unit");
    assert!(complaints.lines().filter(|line| !line.is_empty()).all(is_known), "{complaints}\n{metrics}");
}

fn a_probe_follows_the_cluster(system: &str, version: &str, options: &[&str]) {
    let cluster = Cluster::of(system, version, 3, options);
    let followers = cluster.with_role("follower");
    let exporter = Exporter::start(&cluster.home, &write_config(&cluster, ""), &[]);
    exporter.wait_for_state(system, "healthy");
    wait("the metrics of a probe are those of a check", || {
        let checked = cluster.run(&["check", "-o", "prometheus"]).stdout;
        list_metric_names(&exporter.get(&format!("/probe?target={system}"))) == list_metric_names(&checked)
    });
    assert_valid_metrics(&cluster.home, &exporter.wait_for_state(system, "healthy"));
    assert_valid_metrics(&cluster.home, &exporter.get("/metrics"));

    cluster.lab("kill", &[&followers[0]]);
    let metrics = exporter.wait_for_state(system, "at-risk");
    assert_eq!(find_value(&metrics, &["quorate_quorum_failures_until_stuck"]), Some(0.0));
    assert_eq!(find_value(&metrics, &["quorate_quorum_voters"]), Some(3.0));
    assert_eq!(find_value(&metrics, &UPKEEP), None);
    cluster.lab("start", &[&followers[0]]);
    exporter.wait_for_state(system, "healthy");
    exporter.process.signal("-TERM");
    assert_eq!(exporter.process.ends().0, 0);
}
cases!(a_probe_follows_the_cluster {
    etcd("etcd", versions::etcd(), &["--tls"]), zookeeper("zookeeper", versions::zookeeper(), &[]), consul("consul", versions::consul(), &["--tls"])
} matrix {
    etcd_3_4("etcd", "3.4.23", &[]), etcd_3_7("etcd", "3.7.5", &[]), zookeeper_tls("zookeeper", "3.8.3", &["--tls"]),
    consul_1_13("consul", "1.13.9", &[])
});

/// A counter of the server itself.
fn count_calls(cluster: &Cluster, method: &str) -> f64 {
    let page = fetch(&format!("{}/metrics", cluster.endpoints()[0]), &[]).1;
    find_value(&page, &["grpc_server_started_total", &format!("grpc_method=\"{method}\"")])
        .expect("a counter")
}

fn run_etcdctl(cluster: &Cluster, words: &str) {
    let mut command = Command::new(Path::new(cluster.program()).with_file_name("etcdctl"));
    command
        .args(crate::cluster::PATIENT_ETCDCTL)
        .args(["--endpoints", cluster.endpoints()[0]])
        .args(words.split(' '));
    let done = command.output().expect("etcdctl runs");
    assert!(done.status.success(), "{words}: {}", String::from_utf8_lossy(&done.stderr));
}

#[test]
fn it_logs_in_once_only_reads_and_takes_a_new_password() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    for words in ["user add root:first", "user grant-role root root", "auth enable"] {
        run_etcdctl(&cluster, words);
    }
    let password = cluster.home.file("password", "first");
    let keys = format!("auth = {{ user = 'root', password_file = {password:?} }}");
    let exporter = Exporter::start(&cluster.home, &write_config(&cluster, &keys), &[]);
    let is_readable =
        |metrics: &str| find_value(metrics, &["quorate_check_status", "\"alarms\""]) == Some(0.0);
    assert!(is_readable(&exporter.wait_for_state("etcd", "healthy")));
    let logins = count_calls(&cluster, "Authenticate");
    (0..5).for_each(|_| assert!(is_readable(&exporter.wait_for_state("etcd", "healthy"))));
    assert_eq!(count_calls(&cluster, "Authenticate"), logins);
    assert_eq!(
        ["Put", "Txn", "DeleteRange", "LeaseGrant"].map(|method| count_calls(&cluster, method)),
        [0.0; 4]
    );

    // A restart ends every token.
    cluster.lab("kill", &["n1"]);
    cluster.lab("start", &["n1"]);
    wait("a new login", || is_readable(&exporter.get("/probe?target=etcd")));
    for (text, status) in [("wrong", 1.0), ("first", 0.0)] {
        cluster.home.file("password", text);
        exporter.wait_for_value("etcd", &["quorate_check_status", "\"auth\""], status);
    }
}

/// Over TLS, each new one is a handshake.
#[test]
fn later_probes_of_etcd_use_the_same_connections() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let exporter = Exporter::start(&cluster.home, &write_config(&cluster, ""), &[]);
    let client_port =
        cluster.endpoints()[0].rsplit(':').next().expect("a port").parse::<u16>().expect("a port");
    let probe = || {
        exporter.wait_for_state("etcd", "healthy");
        let process = Path::new("/proc").join(exporter.process.pid().to_string());
        let links = std::fs::read_dir(process.join("fd")).expect("it runs").flatten();
        let own: BTreeSet<PathBuf> = links.filter_map(|link| link.path().read_link().ok()).collect();
        let table = std::fs::read_to_string(process.join("net/tcp")).expect("readable");
        // proc_net(5): the remote address, and the inode.
        let rows = table.lines().map(|row| row.split_whitespace().collect::<Vec<_>>());
        let to_member = rows.filter(|row| row[2].ends_with(&format!(":{client_port:04X}")));
        to_member
            .map(|row| PathBuf::from(format!("socket:[{}]", row[9])))
            .filter(|socket| own.contains(socket))
            .collect::<BTreeSet<_>>()
    };
    // One for gRPC, and one for pages.
    wait("a probe keeps its connections", || {
        let before = probe();
        before.len() == 2 && probe() == before
    });
}

#[test]
fn fsync_latency_is_that_since_an_earlier_probe() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    // Any fsync is too slow for this limit, so that the finding names its window.
    let config = write_config(&cluster, "policy.fsync_p99_warn = '1us'");
    let exporter = Exporter::start(&cluster.home, &config, &[]);
    exporter.wait_for_state("etcd", "healthy");
    let write = format!("{}/v3/kv/put", cluster.endpoints()[0]);
    let urls = vec![write.as_str(); 150];
    assert_eq!(fetch(&write, &[&["-d", r#"{"key":"YQ=="}"#][..], &urls].concat()).0, 200);
    exporter.get("/probe?target=etcd");
    // The second probe after the writes has no new fsync of its own.
    exporter.get("/probe?target=etcd");
    let page = exporter.get("/");
    assert!(page.contains("151 fsyncs"), "{page}");
    assert!(!cluster.home.path("state/quorate/last-run-etcd-etcd.json").exists());
}

#[test]
fn a_changed_config_is_used_and_a_bad_one_is_not() {
    let home = Home::new();
    let dead = url();
    let config = home.file("fleet.toml", &list_clusters(["a"], &dead));
    let exporter = Exporter::start(&home, &config, &[]);
    let names = || {
        serde_json::from_str::<serde_json::Value>(&exporter.get("/targets")).expect("JSON")[0]["targets"]
            .to_string()
    };
    let wait_for_reload = |value| {
        wait("a reload", || {
            find_value(&exporter.get("/metrics"), &["quorate_exporter_reload_successful"]) == Some(value)
        });
    };
    assert_eq!(names(), r#"["a"]"#);
    for (bad, why) in
        [("[clusters.b]\nbackend = 'etcd'\nendpoint = 1", "fleet.toml:3"), ("", "has no cluster")]
    {
        home.file("fleet.toml", bad);
        wait("the error", || exporter.process.text().contains(why));
        wait_for_reload(0.0);
        assert!(exporter.get("/").contains(why));
        assert_eq!(names(), r#"["a"]"#);
    }
    let without_file = "tls = { ca = 'missing.pem' }";
    home.file("fleet.toml", &(list_clusters(["b c&d"], &dead) + without_file));
    wait_for_reload(1.0);
    assert_eq!(names(), r#"["b c&d"]"#);
    assert_eq!(exporter.ask("/probe?target=a", &[]).0, 404);
    exporter.wait_for_value("b+c%26d", &["quorate_cluster_status", "b c&d"], 3.0);
    assert!(exporter.get("/").contains("missing.pem"));
}

#[test]
fn only_configured_names_are_probed_and_only_some_at_a_time() {
    let home = Home::new();
    let silent = format!("http://{}", stalls_after(b""));
    let config = home.file("fleet.toml", &list_clusters(["a"], &silent).replace("8s", "100s"));
    let exporter = Exporter::start(&home, &config, &["--max-requests=1"]);
    let status = |path: &str, options: &[&str]| exporter.ask(path, options).0;
    assert_eq!(status(&format!("/probe?target={}", silent.replace("http", "etcd")), &[]), 404);
    assert_eq!(
        ["/probe", "/probe?target=a&target=a", "/none"].map(|path| status(path, &[])),
        [400, 400, 404]
    );
    assert_eq!(status("/probe?target=a", &["-X", "POST"]), 405);
    for timeout in ["0", "NaN", "soon"] {
        assert_eq!(
            status("/probe?target=a", &["-H", &format!("X-Prometheus-Scrape-Timeout-Seconds: {timeout}")]),
            400
        );
    }
    // The timeout of the config file would outlast curl.
    let (code, metrics) =
        exporter.ask("/probe?target=a", &["-m", "50", "-H", "X-Prometheus-Scrape-Timeout-Seconds: 1"]);
    assert_eq!(
        (code, find_value(&metrics, &["quorate_quorum_state", "\"unknown\""])),
        (200, Some(1.0)),
        "{metrics}"
    );

    let mut slow = Command::new("curl");
    slow.args([
        "-s",
        "--noproxy",
        "*",
        "-H",
        "X-Prometheus-Scrape-Timeout-Seconds: 100",
        &format!("{}/probe?target=a", exporter.url),
    ]);
    let _slow = Running::in_home(&home, slow);
    wait("a probe runs", || find_value(&exporter.get("/metrics"), &["requests_in_flight"]) == Some(1.0));
    assert_eq!(
        ["/probe?target=a", "/", "/healthz", "/targets"].map(|path| status(path, &[])),
        [429, 429, 200, 200]
    );
    assert_eq!(find_value(&exporter.get("/metrics"), &["requests_refused_total"]), Some(2.0));
}

#[test]
fn a_new_certificate_and_token_are_used_without_a_restart() {
    let home = Home::new();
    let config = home.file("fleet.toml", &list_clusters(["a"], &url()));
    let install = |token: &str| {
        let ca = Ca::new();
        let (cert, key) = ca.rsa_leaf();
        std::fs::copy(cert, home.path("tls.crt"))
            .and_then(|_| std::fs::copy(key, home.path("tls.key")))
            .expect("copied");
        home.file("token", token);
        ca
    };
    let first = install("first\r\n");
    let exporter =
        Exporter::start(&home, &config, &["--tls-cert=tls.crt", "--tls-key=tls.key", "--token-file=token"]);
    let status = |ca: &Ca, path: &str, login: &[&str]| {
        exporter.ask(path, &[&["--cacert", ca.file().to_str().expect("a path")], login].concat()).0
    };
    for path in ["/", "/probe?target=a", "/targets", "/metrics", "/runbooks/slow-disk"] {
        let logins: [&[&str]; 4] =
            [&[], &["--oauth2-bearer", "firs"], &["--oauth2-bearer", "first"], &["-u", "any:first"]];
        assert_eq!(logins.map(|login| status(&first, path, login)), [401, 401, 200, 200], "{path}");
    }
    assert_eq!(status(&first, "/healthz", &[]), 200);

    let second = install("second");
    wait("the new files", || status(&second, "/targets", &["--oauth2-bearer", "second"]) == 200);
    assert_eq!(status(&second, "/targets", &["--oauth2-bearer", "first"]), 401);
    home.file("token", "");
    wait("the refusal", || exporter.process.text().contains("--require-token-file token"));
    assert_eq!(
        [&[][..], &["--oauth2-bearer", "second"]].map(|login| status(&second, "/targets", login)),
        [401, 200]
    );
}

#[test]
fn it_does_not_start_without_what_it_needs() {
    let home = Home::new();
    let config = home.file("fleet.toml", &list_clusters(["a"], &url()));
    let serve = |option: &str| home.run(&["serve", "--config=fleet.toml", option]);
    serve("--listen=0.0.0.0:0").exits(4).says(&["--require-token-file", "--accept=open-access"]);
    serve("--listen=9479").exits(64).says(&["HOST:PORT"]);
    serve("--token-file=missing").exits(64).says(&["missing"]);
    serve("--tls-cert=fleet.toml").exits(64).says(&["--tls-cert"]);
    let first = Exporter::start(&home, &config, &[]);
    serve(&first.url.replace("http://", "--listen=")).exits(2).says(&["cannot listen"]);
}

/// The exporter shares no file with the restart.
fn a_restart_is_announced_while_it_runs(system: &str, version: &str) {
    let cluster = Cluster::of(system, version, 3, &[]);
    cluster.wait_until_warm();
    let elsewhere = Home::new();
    let exporter = Exporter::start(&elsewhere, &write_config(&cluster, ""), &[]);
    let gate = cluster.home.path("go-on");
    let command = format!("until [ -e {} ]; do sleep 0.2; done", gate.display());
    let member = format!("--members={}", cluster.with_role("follower")[0]);
    let mut restart = Running::start(
        &cluster,
        &["restart", "--yes", "-v", &member, "--command", &command, "--config", cluster.config()],
    );
    restart.says("-run-");
    exporter.wait_for_state(system, "at-risk");
    exporter.wait_for_value(system, &UPKEEP, 1.0);
    assert!(exporter.get("/").contains("A restart is running"));
    cluster.check(&[]).prints(&["do not start it by hand"]);
    assert!(!exporter.get("/").contains("Start it"));
    std::fs::write(gate, "").expect("written");
    let (code, text) = restart.ends();
    assert!(code == 0 && !text.contains("warning"), "{text}");
    wait("the mark is gone", || find_value(&exporter.wait_for_state(system, "healthy"), &UPKEEP).is_none());
}
cases!(a_restart_is_announced_while_it_runs { etcd("etcd", versions::etcd()) } matrix {
    zookeeper("zookeeper", versions::zookeeper()), consul("consul", versions::consul())
});
