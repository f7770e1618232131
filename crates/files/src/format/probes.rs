//! What the text of a probe or a hook does: a command line, a script, or the path of an HTTP request.

use crate::facts::BackendKind;

/// Commands that a ZooKeeper server answers only while it serves. `ruok` is not one of them.
const ZOOKEEPER_WORDS: [&str; 7] = ["srvr", "stat", "stats", "mntr", "monitor", "zkserver", "zkcli"];

/// Subcommands and parts of HTTP paths for which Consul needs a leader.
const CONSUL_WORDS: [&str; 3] = ["operator", "kv", "catalog"];

/// Scripts of probes in common images, by the end of their path, and what they run.
const IMAGE_SCRIPTS: [(&str, &str); 4] = [
    ("/bitnami/scripts/etcd/healthcheck.sh", "etcdctl endpoint health"),
    ("/bitnami/scripts/zookeeper/healthcheck.sh", "ruok"),
    ("zookeeperLive.sh", "ruok"),
    ("zookeeper_healthcheck.sh", "ruok"),
];

pub fn find_image_script(path: &str) -> Option<&'static str> {
    IMAGE_SCRIPTS.iter().find(|(end, _)| path.ends_with(end)).map(|(_, text)| *text)
}

/// In lower case, without the comments of a script.
fn normalise(text: &str) -> String {
    let lines = text.lines().filter(|line| !line.trim_start().starts_with('#'));
    lines.flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ").to_ascii_lowercase()
}

fn split_words(text: &str) -> Vec<&str> {
    text.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect()
}

pub fn needs_quorum(backend: BackendKind, probe: &str) -> bool {
    let probe = normalise(probe);
    let words = split_words(&probe);
    let has_any = |wanted: &[&str]| words.iter().any(|word| wanted.contains(word));
    match backend {
        BackendKind::Zookeeper => has_any(&ZOOKEEPER_WORDS),
        // Without a leader, that path has the status 200 and an empty name.
        BackendKind::Consul if probe.contains("status/leader") => has_any(&["grep"]),
        BackendKind::Consul => !probe.contains("stale") && has_any(&CONSUL_WORDS),
        // `standbyok` accepts a standby, but not one without an active server (474), nor a sealed one.
        BackendKind::Vault if probe.contains("sys/health") => {
            !["standbyok", "sealedcode", "haunhealthycode"].iter().all(|word| words.contains(word))
        }
        BackendKind::Vault => has_any(&["operator", "kv", "read"]),
        BackendKind::Etcd if has_any(&["etcdctl"]) => {
            let is_local = probe.contains("consistency=s") || probe.contains("consistency s");
            has_any(&["health", "put"]) || has_any(&["get", "list"]) && !is_local
        }
        BackendKind::Etcd if has_any(&["readyz"]) => {
            !probe.contains("exclude=linearizable_read")
                && (!probe.contains("readyz/") || has_any(&["linearizable"]))
        }
        BackendKind::Etcd => {
            probe.contains("/health") && has_any(&["health"]) && !probe.contains("serializable=true")
        }
    }
}

/// Whether a command only asks ZooKeeper if its process is alive, by itself or as the script of a known image.
pub fn is_known_without_quorum(command: &str) -> bool {
    let script = command.split_whitespace().find_map(find_image_script);
    split_words(script.unwrap_or(command)).contains(&"ruok")
}

pub fn removes_member(backend: BackendKind, hook: &str) -> bool {
    let hook = normalise(hook);
    let words = split_words(&hook);
    match backend {
        BackendKind::Etcd => {
            words.windows(2).any(|pair| pair == ["member", "remove"])
                || hook.contains("delete") && hook.contains("/members/")
        }
        BackendKind::Zookeeper => words.contains(&"reconfig") && words.contains(&"remove"),
        BackendKind::Consul => {
            words.contains(&"leave") || hook.contains("remove-peer") || hook.contains("raft/peer")
        }
        BackendKind::Vault => hook.contains("remove-peer"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use BackendKind::{Consul, Etcd, Zookeeper};

    #[test]
    fn probes_that_fail_without_a_quorum() {
        for (backend, probe, needs) in [
            (Zookeeper, "/opt/zookeeper/bin/zkServer.sh status", true),
            (Zookeeper, "sh -c echo mntr | nc localhost 2181 | grep zk_server_state", true),
            (Zookeeper, "/commands/server_stats", true),
            (Zookeeper, "sh -c echo ruok | nc localhost 2181 | grep imok", false),
            (Zookeeper, "# not srvr\necho ruok | nc localhost 2181", false),
            (Zookeeper, "/commands/ruok", false),
            (Consul, "sh -ec curl http://127.0.0.1:8500/v1/status/leader | grep -E '\".+\"'", true),
            (Consul, "/v1/operator/autopilot/health", true),
            (Consul, "consul operator raft list-peers", true),
            (Consul, "/v1/status/leader", false),
            (Consul, "/v1/catalog/nodes?stale", false),
            (Consul, "consul members", false),
            (Etcd, "etcdctl --endpoints=localhost:2379 endpoint health", true),
            (Etcd, "sh -ec ETCDCTL_API=3 etcdctl get foo", true),
            (Etcd, "etcdctl get foo --consistency=s", false),
            (Etcd, "etcdctl endpoint status", false),
            (Etcd, "/health", true),
            (Etcd, "/health?exclude=NOSPACE&serializable=true", false),
            (Etcd, "/readyz", true),
            (Etcd, "/readyz/serializable_read", false),
            (Etcd, "/readyz?exclude=linearizable_read", false),
            (Etcd, "/livez", false),
        ] {
            assert_eq!(needs_quorum(backend, probe), needs, "{probe}");
        }
    }

    #[test]
    fn hooks_that_remove_the_member() {
        for (backend, hook, removes) in [
            (Etcd, "etcdctl --endpoints \"$others\" member remove \"$id\"", true),
            (Etcd, "sleep 5", false),
            (Zookeeper, "zkCli.sh reconfig -remove $id", true),
            (Consul, "sh -c consul leave", true),
            (Consul, "# do not leave\nsleep 5", false),
        ] {
            assert_eq!(removes_member(backend, hook), removes, "{hook}");
        }
    }
}
