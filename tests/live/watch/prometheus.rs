//! The files of packaging/prometheus and packaging/grafana with Debian's Prometheus and Alertmanager.

use super::*;
use crate::common::{free_address, url};
use serde_json::Value;
use std::collections::BTreeSet;

/// A minute of the rules takes so many seconds here.
const MINUTE_SECONDS: u32 = 8;

fn read_file(path: &str) -> String {
    std::fs::read_to_string(in_repository(path)).expect("readable")
}

#[test]
fn every_alert_is_tested_and_leads_to_a_runbook() {
    let tests = in_repository("tests/monitoring/alerts.test.yaml");
    let done = Command::new("promtool").args(["test", "rules"]).arg(tests).output().expect("promtool runs");
    assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    let home = Home::new();
    let exporter = Exporter::start(&home, &home.file("fleet.toml", &list_clusters(["a"], &url())), &[]);
    let tested = read_file("tests/monitoring/alerts.test.yaml");
    let rules = read_file("packaging/prometheus/alerts.yaml");
    assert!(rules.matches("- alert: ").count() > 10);
    for rule in rules.split("- alert: ").skip(1) {
        let name = rule.lines().next().expect("a name");
        assert!(tested.contains(&format!("- alertname: {name}\n")), "{name} never fires in a test");
        assert!(
            read_file("docs/monitoring.md").contains(&format!("`{name}`")),
            "{name} is not in the manual"
        );
        let path =
            rule.split("runbook_url: 'http://127.0.0.1:9479").nth(1).and_then(|rest| rest.split('\'').next());
        for system in ["etcd", "zookeeper", "consul"] {
            let path = path
                .expect("a link")
                .replace("{{ $labels.backend }}", system)
                .replace("{{ $labels.check }}", "raft-lag");
            assert!(exporter.get(&path).contains("<h1>"), "{path}");
        }
    }
    for check in quorate::checks::catalogue() {
        assert!(
            check.backends().into_iter().all(|system| check.runbook_page(system).is_some()),
            "{}",
            check.slug
        );
    }
    let selectors =
        rules.split("check").filter_map(|rest| rest.trim_start_matches(['=', '!', '~']).strip_prefix('"'));
    for slug in selectors.flat_map(|rest| rest.split('"').next().expect("a value").split('|')) {
        assert!(quorate::checks::find_check(slug).is_some(), "{slug}");
    }
}

struct Monitoring {
    prometheus: String,
    alertmanager: String,
    _processes: [Running; 2],
}

impl Monitoring {
    /// With a shipped config file, in which only addresses and times are changed.
    fn start(home: &Home, exporter: &Exporter, config: &str) -> Monitoring {
        let [prometheus, alertmanager] = [free_address(), free_address()].map(|address| address.to_string());
        let mut rules = read_file("packaging/prometheus/alerts.yaml");
        for minutes in [1, 2, 3, 5] {
            for (before, after) in [("for: ", "\n"), ("[", "]")] {
                rules = rules.replace(
                    &format!("{before}{minutes}m{after}"),
                    &format!("{before}{}s{after}", minutes * MINUTE_SECONDS),
                );
            }
        }
        home.file("alerts.yaml", &rules);
        let config = config
            .replace("127.0.0.1:9479", exporter.url.trim_start_matches("http://"))
            .replace("127.0.0.1:9093", &alertmanager);
        let config = config
            .replace("evaluation_interval: 30s", "evaluation_interval: 1s")
            .replace(": 30s", ": 4s")
            .replace(": 10s", ": 4s");
        home.file("prometheus.yaml", &config);
        home.file("alertmanager.yaml", "route: {receiver: none}\nreceivers: [{name: none}]\n");
        let start = |program: &str, address: &str, options: &[&str]| {
            let mut command = Command::new(program);
            command.current_dir(home.path(".")).arg(format!("--web.listen-address={address}")).args(options);
            let process = Running::in_home(home, command);
            wait(program, || fetch(&format!("http://{address}/-/ready"), &[]).0 == 200);
            process
        };
        let _processes = [
            start(
                "prometheus-alertmanager",
                &alertmanager,
                &["--config.file=alertmanager.yaml", "--storage.path=.", "--cluster.listen-address="],
            ),
            start("prometheus", &prometheus, &["--config.file=prometheus.yaml", "--storage.tsdb.path=tsdb"]),
        ];
        Monitoring { prometheus, alertmanager, _processes }
    }

    /// One label of each series.
    #[track_caller]
    fn query(&self, expression: &str, label: &str) -> BTreeSet<String> {
        let (status, body) = fetch(
            &format!("http://{}/api/v1/query", self.prometheus),
            &["--data-urlencode", &format!("query={expression}")],
        );
        assert_eq!(status, 200, "{expression}: {body}");
        let answer: Value = serde_json::from_str(&body).expect("JSON");
        let series = answer["data"]["result"].as_array().expect("a vector");
        series.iter().map(|one| one["metric"][label].as_str().unwrap_or_default().to_owned()).collect()
    }

    /// As the Alertmanager has them.
    #[track_caller]
    fn wait_for_alerts(&self, wanted: &[&str]) {
        wait(&format!("only {wanted:?} fire"), || {
            let alerts = fetch(&format!("http://{}/api/v2/alerts", self.alertmanager), &[]).1;
            let alerts: Vec<Value> = serde_json::from_str(&alerts).expect("JSON");
            alerts.iter().map(|alert| &alert["labels"]["alertname"]).eq(wanted)
        });
    }

    #[track_caller]
    fn assert_only_fired(&self, wanted: &[&str]) {
        let fired = self.query("max_over_time(ALERTS{alertstate=\"firing\"}[1h])", "alertname");
        assert_eq!(Vec::from_iter(fired), wanted);
    }
}

/// Without the checks that a busy machine fails.
fn start_watching(cluster: &Cluster) -> (Exporter, Monitoring) {
    cluster.wait_until_warm();
    let keys =
        "only = ['quorum', 'membership', 'alarms', 'raft-lag', 'leader-churn']\nskip = ['linearizable-read']";
    let exporter = Exporter::start(&cluster.home, &write_config(cluster, keys), &[]);
    let monitoring =
        Monitoring::start(&cluster.home, &exporter, &read_file("packaging/prometheus/prometheus.yaml"));
    wait("a first scrape", || {
        !monitoring.query("quorate_quorum_state{state=\"healthy\"} == 1", "cluster").is_empty()
    });
    (exporter, monitoring)
}

fn alerts_tell_a_restart_from_a_failure(system: &str, version: &str) {
    let cluster = Cluster::of(system, version, 3, &[]);
    let (_exporter, monitoring) = start_watching(&cluster);
    // The first member stays down for longer than QuorateVoterDown waits.
    let pause =
        format!("mkdir {} || exit 0; sleep {}", cluster.home.path("paused").display(), 3 * MINUTE_SECONDS);
    cluster.run(&["restart", "--yes", "--command", &pause]).exits(0);
    monitoring.wait_for_alerts(&[]);
    monitoring.assert_only_fired(&["QuorateUpkeepRunning"]);

    let follower = cluster.with_role("follower").remove(0);
    cluster.lab("kill", &[&follower]);
    monitoring.wait_for_alerts(&["QuorateVoterDown"]);
    cluster.lab("start", &[&follower]);
    monitoring.wait_for_alerts(&[]);
    monitoring.assert_only_fired(&["QuorateUpkeepRunning", "QuorateVoterDown"]);
}
cases!(alerts_tell_a_restart_from_a_failure {} matrix {
    etcd("etcd", versions::etcd()), zookeeper("zookeeper", versions::zookeeper()), consul("consul", versions::consul())
});

#[test]
fn a_defragmentation_raises_no_other_alert_and_a_lost_quorum_does() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    crate::upkeep::fragment(&cluster);
    let (exporter, monitoring) = start_watching(&cluster);
    cluster.run(&["defrag", "--yes"]).exits(0);
    std::thread::sleep(std::time::Duration::from_secs((3 * MINUTE_SECONDS).into()));
    let others = monitoring.query(
        "max_over_time(ALERTS{alertstate=\"firing\", alertname!=\"QuorateUpkeepRunning\"}[1h])",
        "alertname",
    );
    assert_eq!(others, BTreeSet::new());

    let dashboard: Value = serde_json::from_str(&read_file("packaging/grafana/quorate.json")).expect("JSON");
    let source = read_file("src/render/prometheus.rs");
    for panel in dashboard["panels"].as_array().expect("panels") {
        let expression = panel["targets"][0]["expr"].as_str().expect("a query");
        monitoring.query(&expression.replace("$cluster", ".+"), "cluster");
        for name in expression.split(['(', '{', ' ']).filter(|word| word.starts_with("quorate_")) {
            assert!(source.contains(&format!("\"{name}\"")), "{name}");
        }
    }

    cluster.lab("kill", &["n1", "n2"]);
    monitoring.wait_for_alerts(&["QuorateQuorumLost"]);
    drop(exporter);
    monitoring.wait_for_alerts(&["QuorateNoData"]);
}

#[test]
fn hashmod_chooses_the_clusters_of_a_shard() {
    let home = Home::new();
    let config = home.file("fleet.toml", &list_clusters((0..40).map(|at| format!("c{at}")), &url()));
    let exporter = Exporter::start(&home, &config, &[]);
    let monitoring =
        Monitoring::start(&home, &exporter, &read_file("packaging/prometheus/prometheus-shard.yaml"));
    let report =
        home.run(&["check", "--all", "--shard=0/4", "-o", "json", "--config=fleet.toml"]).exits(3).json();
    let clusters = report["clusters"].as_array().expect("clusters").iter();
    let names: BTreeSet<String> =
        clusters.map(|cluster| cluster["name"].as_str().expect("a name").to_owned()).collect();
    assert!((1..20).contains(&names.len()));
    wait("the same clusters", || monitoring.query("quorate_cluster_status", "cluster") == names);
}
