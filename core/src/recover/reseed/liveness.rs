//! Liveness probes that fail without a quorum. The kubelet then kills the server that is left again and again, with pauses of up to
//! 5 minutes, and kills new servers while they fetch their data.

use crate::facts::BackendKind;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::recover::situation::Situation;
use crate::site::Site;

/// Commands that a ZooKeeper server answers only while it serves. `ruok` is not one of them.
const ZOOKEEPER_WORDS: [&str; 7] = ["srvr", "stat", "stats", "mntr", "monitor", "zkserver", "zkcli"];

/// Subcommands and parts of HTTP paths for which Consul needs a leader.
const CONSUL_WORDS: [&str; 3] = ["operator", "kv", "catalog"];

pub(super) fn check_liveness_probes(situation: &Situation) -> Result<(), Refusal> {
    let mut places = Vec::new();
    let mut names = Vec::new();
    for (name, site) in &situation.sites {
        if let Some((manifest, probe)) = &site.liveness_probe
            && needs_quorum(site.backend, &probe.request_text())
        {
            names.push(name.as_str());
            places.push(format!("{} on {}", manifest.display(), site.host));
        }
    }
    if names.is_empty() {
        return Ok(());
    }
    Err(Refusal::new(
        RefusalRule::CannotStart,
        format!(
            "the liveness probe of {} fails without a quorum: the kubelet would kill servers during the recovery",
            names.join(", ")
        ),
        format!(
            "Remove `livenessProbe` from {}. Keep no copy in a directory that the kubelet watches. A running server restarts \
             then. Make the plan again when it answers.",
            places.join(", ")
        ),
    ))
}

/// What a script does is not known.
pub(super) fn describe_liveness_probes(situation: &Situation) -> Option<String> {
    let runs_script = |site: &Site| site.liveness_probe.as_ref().is_some_and(|(_, probe)| probe.is_command());
    let sites = situation.sites.iter().filter(|(_, site)| runs_script(site));
    let names: Vec<&str> = sites.map(|(name, _)| name.as_str()).collect();
    (!names.is_empty()).then(|| {
        format!(
            "The liveness probe of {} runs a command. If it fails without a quorum, remove it first: the kubelet would kill \
             servers during the recovery.",
            names.join(", ")
        )
    })
}

fn needs_quorum(backend: BackendKind, probe: &str) -> bool {
    let probe = probe.to_ascii_lowercase();
    let mut words = probe.split(|c: char| !c.is_ascii_alphanumeric());
    match backend {
        BackendKind::Zookeeper => words.any(|word| ZOOKEEPER_WORDS.contains(&word)),
        // Without a leader, that path has the status 200 and an empty name.
        BackendKind::Consul if probe.contains("status/leader") => words.any(|word| word == "grep"),
        BackendKind::Consul => !probe.contains("stale") && words.any(|word| CONSUL_WORDS.contains(&word)),
        BackendKind::Etcd => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn probes_that_pass_without_a_quorum_are_allowed() {
        use BackendKind::{Consul, Zookeeper};
        for (backend, probe, needs) in [
            (Zookeeper, "/opt/zookeeper/bin/zkServer.sh status", true),
            (Zookeeper, "sh -c echo mntr | nc localhost 2181 | grep zk_server_state", true),
            (Zookeeper, "/commands/server_stats", true),
            (Zookeeper, "sh -c echo ruok | nc localhost 2181 | grep imok", false),
            (Zookeeper, "/commands/ruok", false),
            (Consul, "sh -ec curl http://127.0.0.1:8500/v1/status/leader | grep -E '\".+\"'", true),
            (Consul, "/v1/operator/autopilot/health", true),
            (Consul, "consul operator raft list-peers", true),
            (Consul, "/v1/status/leader", false),
            (Consul, "/v1/catalog/nodes?stale", false),
            (Consul, "consul members", false),
        ] {
            assert_eq!(needs_quorum(backend, probe), needs, "{probe}");
        }
    }
}
