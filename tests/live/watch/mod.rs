//! `serve` with its page and its alerts, shards, and baselines.

mod baseline;
mod clients;
mod exporter;
mod page;
mod prometheus;
mod shards;

use crate::cluster::Cluster;
use crate::common::{Home, wait};
use crate::recover::helpers::Running;
use crate::versions;
use std::path::{Path, PathBuf};
use std::process::Command;

fn in_repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(path)
}

/// The status, which is 0 without an answer, and the body.
fn fetch(url: &str, options: &[&str]) -> (u16, String) {
    let curl = Command::new("curl")
        .args(["-s", "--noproxy", "*", "-m", "100", "-w", "%{http_code}", url])
        .args(options)
        .output();
    let text = String::from_utf8(curl.expect("curl runs").stdout).expect("text");
    let (body, status) = text.split_at(text.len() - 3);
    (status.parse().expect("a status"), body.to_owned())
}

/// The value of the first series whose line has all these parts.
fn find_value(metrics: &str, parts: &[&str]) -> Option<f64> {
    let line = metrics
        .lines()
        .find(|line| !line.starts_with('#') && parts.iter().all(|part| line.contains(part)))?;
    line.rsplit_once(' ')?.1.parse().ok()
}

/// The config file of a lab with further keys of its cluster, and with time for a busy machine.
fn write_config(cluster: &Cluster, keys: &str) -> PathBuf {
    let text = std::fs::read_to_string(cluster.config()).expect("readable");
    let path = Path::new(cluster.config()).with_file_name("watched.toml");
    let text = text.replacen("\nendpoints =", &format!("\ntimeout = \"8s\"\n{keys}\nendpoints ="), 1);
    std::fs::write(&path, text).expect("written");
    path
}

/// Clusters at one endpoint.
fn list_clusters<N: AsRef<str>>(names: impl IntoIterator<Item = N>, endpoint: &str) -> String {
    let declare = |name: N| {
        format!(
            "[clusters.'{}']\nbackend = 'etcd'\nendpoints = ['{endpoint}']\ntimeout = '8s'\n",
            name.as_ref()
        )
    };
    names.into_iter().map(declare).collect()
}

struct Exporter {
    process: Running,
    /// Without a slash at its end.
    url: String,
}

impl Exporter {
    fn start(home: &Home, config: &Path, options: &[&str]) -> Exporter {
        let mut command = home.quorate();
        command.args(["serve", "--listen=127.0.0.1:0", "--config"]).arg(config).args(options);
        let mut process = Running::in_home(home, command);
        process.says("/\n");
        let url = process.text().split_whitespace().last().expect("its URL").trim_end_matches('/').to_owned();
        Exporter { process, url }
    }

    fn ask(&self, path: &str, options: &[&str]) -> (u16, String) {
        fetch(&format!("{}{path}", self.url), options)
    }

    #[track_caller]
    fn get(&self, path: &str) -> String {
        let (status, body) = self.ask(path, &["-H", "X-Prometheus-Scrape-Timeout-Seconds: 60"]);
        assert_eq!(status, 200, "{path}: {body}\n{}", self.process.text());
        body
    }

    /// Probes until this series has this value; returns the metrics.
    #[track_caller]
    fn wait_for_value(&self, cluster: &str, parts: &[&str], value: f64) -> String {
        let mut metrics = String::new();
        wait(&format!("{parts:?} is {value}"), || {
            metrics = self.get(&format!("/probe?target={cluster}"));
            find_value(&metrics, parts) == Some(value)
        });
        metrics
    }

    #[track_caller]
    fn wait_for_state(&self, cluster: &str, state: &str) -> String {
        self.wait_for_value(cluster, &["quorate_quorum_state", &format!("state=\"{state}\"")], 1.0)
    }
}
