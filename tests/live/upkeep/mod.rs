//! `defrag`, `restart`, and changes of members on their machines, while clients write and hold a lease.

pub(crate) mod clients;
mod certificates;
mod defrag;
mod histories;
mod members;
mod nospace;
mod operators;
mod quorum_watch;
mod restart;
mod starts;

use crate::cluster::Cluster;
use crate::common::CommandResult;
use crate::recover::interrupt::kill_when_it_says;
use crate::versions;
use clients::Clients;
use etcd_client::{Client, CompactionOptions, DeleteOptions};
use serde_json::Value;

fn block_on<T>(work: impl Future<Output = T>) -> T {
    quorate::transport::tls::install_provider();
    tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime").block_on(work)
}

fn start_clients(cluster: &Cluster) -> Clients {
    Clients::start(cluster.lab["backend"].as_str().expect("a system"), &cluster.endpoints())
}

/// Puts values of 256 KiB below the prefix until the cluster refuses one; returns whether it did.
fn fill(cluster: &Cluster, prefix: &str, count: usize, keys: usize) -> bool {
    block_on(async {
        let mut client = cluster.client().await;
        for at in 0..count {
            match client.put(format!("{prefix}{}", at % keys), vec![b'x'; 256 << 10], None).await {
                Err(error) if error.to_string().contains("space exceeded") => return true,
                put => drop(put.expect("written")),
            }
        }
        false
    })
}

/// Leaves 8 MiB of free pages in every file.
pub(crate) fn fragment(cluster: &Cluster) {
    fill(cluster, "/old/", 32, 32);
    block_on(async {
        let mut client = cluster.client().await;
        let deleted =
            client.delete("/old/", Some(DeleteOptions::new().with_prefix())).await.expect("deleted");
        let revision = deleted.header().expect("a header").revision();
        client.compact(revision, Some(CompactionOptions::new().with_physical())).await.expect("compacted");
    });
    // Pages are counted as free after later commits. A large value would make each of those free more pages.
    crate::common::wait("free pages", || {
        block_on(async { cluster.client().await.put("/small0", "x", None).await.expect("written") });
        read_statuses(cluster).iter().all(|status| status.db_size() - status.raft_used_db_size() > 4 << 20)
    });
}

fn read_statuses(cluster: &Cluster) -> Vec<etcd_client::StatusResponse> {
    let ask = |endpoint: &str| {
        block_on(async {
            Client::connect([endpoint], None).await.expect("connects").status().await.expect("answers")
        })
    };
    cluster.endpoints().into_iter().map(ask).collect()
}

fn kill_at(cluster: &Cluster, args: &[&str], words: &str) {
    let mut command = cluster.home.quorate();
    command.args(args).args(["--yes", "--config", cluster.config()]);
    kill_when_it_says(command, words);
}

/// Kills the command in its first step, and `recover resume` in each further one; then lets the run end.
fn kill_in_each_step(cluster: &Cluster, args: &[&str], steps: &Value) -> CommandResult {
    let steps = steps.as_array().expect("steps");
    assert!(steps.len() > 1, "{steps:?}");
    for (at, step) in steps.iter().enumerate() {
        let begun = format!("{}: ", step["id"].as_str().expect("an id"));
        kill_at(cluster, if at == 0 { args } else { &["recover", "resume"] }, &begun);
    }
    assert!(cluster.run(&["recover", "status"]).exits(0).stdout.contains("quorate recover resume"));
    cluster.run(&["recover", "resume", "--yes"]).exits(0)
}

fn list_planned(report: &Value) -> Vec<&str> {
    let members = report["members"].as_array().expect("members").iter();
    members
        .filter(|member| member["planned"] == true)
        .map(|member| member["name"].as_str().expect("a name"))
        .collect()
}

fn list_run_states(cluster: &Cluster) -> Vec<String> {
    let report = cluster.run(&["recover", "status", "--with-ended", "-o", "json"]).exits(0).json();
    let runs = report["runs"].as_array().expect("runs").iter();
    let mut states: Vec<String> =
        runs.map(|run| run["state"].as_str().expect("a state").to_owned()).collect();
    states.sort();
    states
}
