//! `/v1/agent/self`: who a server is, how it was started, and raft's own numbers.

use crate::facts::{ConsulSettings, Observed, RaftServer, RaftStats};
use crate::transport::limits::check_member_list;
use crate::value::parse_go_duration_ms;
use serde::Deserialize;
use std::collections::BTreeMap;

/// The response of `/v1/agent/self`.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Agent {
    pub(super) config: AgentConfig,
    #[serde(default)]
    debug_config: DebugConfig,
    #[serde(default)]
    stats: BTreeMap<String, BTreeMap<String, String>>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct AgentConfig {
    datacenter: String,
    pub(super) node_name: String,
    #[serde(rename = "NodeID")]
    pub(super) node_id: String,
    pub(super) version: String,
    pub(super) server: bool,
}

/// The settings that are used. Any of them may be absent, depending on the version.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct DebugConfig {
    #[serde(rename = "ACLsEnabled")]
    acls_enabled: Option<bool>,
    #[serde(rename = "ACLResolverSettings")]
    acl_resolver: Option<AclResolver>,
    #[serde(rename = "ACLDefaultPolicy")]
    acl_default_policy: Option<String>,
    #[serde(rename = "ACLDownPolicy")]
    acl_down_policy: Option<String>,
    #[serde(rename = "AllowWriteHTTPFrom")]
    allow_write_http_from: Option<Vec<String>>,
    bootstrap: Option<bool>,
    bootstrap_expect: u64,
    consul_raft_heartbeat_timeout: Option<String>,
    consul_raft_leader_lease_timeout: Option<String>,
    data_dir: String,
    dev_mode: Option<bool>,
    disable_remote_exec: bool,
    enable_debug: bool,
    enable_local_script_checks: bool,
    enable_remote_script_checks: Option<bool>,
    encrypt_verify_incoming: Option<bool>,
    encrypt_verify_outgoing: Option<bool>,
    #[serde(rename = "GRPCAddrs")]
    grpc_addrs: Option<Vec<String>>,
    #[serde(rename = "GRPCTLSAddrs")]
    grpc_tls_addrs: Option<Vec<String>>,
    #[serde(rename = "HTTPAddrs")]
    http_addrs: Option<Vec<String>>,
    #[serde(rename = "HTTPSAddrs")]
    https_addrs: Option<Vec<String>>,
    leave_on_term: Option<bool>,
    raft_log_store_config: Option<LogStoreConfig>,
    raft_snapshot_threshold: Option<u64>,
    read_replica: bool,
    #[serde(rename = "RetryJoinLAN")]
    retry_join: Option<Vec<String>>,
    #[serde(rename = "RPCAdvertiseAddr")]
    rpc_advertise_addr: Option<String>,
    #[serde(rename = "RPCBindAddr")]
    rpc_bind_addr: Option<String>,
    #[serde(rename = "RPCRateLimit")]
    rpc_rate_limit: Option<f64>,
    #[serde(rename = "SerfAdvertiseAddrLAN")]
    serf_advertise_addr: Option<String>,
    #[serde(rename = "StartJoinAddrsLAN")]
    start_join: Option<Vec<String>>,
    static_runtime_config: Option<StaticRuntimeConfig>,
    #[serde(rename = "TLS")]
    tls: Option<TlsConfig>,
    #[serde(rename = "UIConfig")]
    ui_config: Option<UiConfig>,
    verify_incoming: Option<bool>,
    #[serde(rename = "VerifyIncomingRPC")]
    verify_incoming_rpc: Option<bool>,
    verify_outgoing: Option<bool>,
    verify_server_hostname: Option<bool>,
}

#[derive(Debug, Deserialize)]
struct AclResolver {
    #[serde(rename = "ACLDefaultPolicy")]
    default: Option<String>,
    #[serde(rename = "ACLDownPolicy")]
    down: Option<String>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct LogStoreConfig {
    backend: Option<String>,
    verification: Option<LogVerification>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct LogVerification {
    enabled: Option<bool>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct StaticRuntimeConfig {
    encrypt_verify_incoming: Option<bool>,
    encrypt_verify_outgoing: Option<bool>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct TlsConfig {
    domain: Option<String>,
    #[serde(rename = "InternalRPC")]
    internal_rpc: Option<InternalRpcTls>,
}

#[derive(Debug, Default, Clone, Copy, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct InternalRpcTls {
    verify_incoming: Option<bool>,
    verify_outgoing: Option<bool>,
    verify_server_hostname: Option<bool>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct UiConfig {
    enabled: bool,
}

impl Agent {
    fn find_stat(&self, group: &str, name: &str) -> Option<&str> {
        self.stats.get(group)?.get(name).map(String::as_str)
    }

    /// Raft's numbers; a client has none.
    pub(super) fn raft_stats(&self) -> Observed<RaftStats> {
        if !self.config.server {
            return Observed::unknown("a client agent answers there, not a server");
        }
        let Some(state) = self.find_stat("raft", "state") else {
            return Observed::unknown("its answer has no Stats.raft");
        };
        let needed = ["term", "last_log_index", "commit_index", "applied_index"];
        if let Some(name) = needed.into_iter().find(|name| self.find_stat("raft", name).is_none()) {
            return Observed::unknown(format!("its answer has no Stats.raft.{name}"));
        }
        let number =
            |name| self.find_stat("raft", name).and_then(|text| text.parse().ok()).unwrap_or_default();
        Observed::Known(RaftStats {
            state: state.to_owned(),
            term: number("term"),
            last_log_index: number("last_log_index"),
            last_log_term: number("last_log_term"),
            commit_index: number("commit_index"),
            applied_index: number("applied_index"),
            last_snapshot_index: number("last_snapshot_index"),
            fsm_pending: number("fsm_pending"),
            last_contact_ms: self.find_stat("raft", "last_contact").and_then(parse_go_duration_ms),
            protocol: number("protocol_version"),
            leader_address: self.find_stat("consul", "leader_addr").unwrap_or_default().to_owned(),
        })
    }

    /// Whether it has had a leader or granted a vote since its start: until then, it serves no stale reads (Consul agent/consul/rpc.go
    /// `canServeReadRequest`).
    pub(super) fn serves_stale_reads(&self) -> bool {
        self.raft_stats()
            .known()
            .is_none_or(|raft| raft.state == RaftStats::LEADER || raft.last_contact_ms.is_some())
    }

    /// The agents of its LAN pool, with the failed ones. Those that have left get no gossip.
    pub(super) fn count_gossip_members(&self) -> Option<usize> {
        let count = |name| self.find_stat("serf_lan", name)?.parse::<usize>().ok();
        count("members")?.checked_sub(count("left")?)
    }

    /// Raft's configuration in `Stats.raft`, without names.
    pub(super) fn raft_configuration(&self) -> Option<Vec<RaftServer>> {
        parse_stats_configuration(self.find_stat("raft", "latest_configuration")?)
    }

    /// Unknown without a switch that every version has, and that is dangerous if it is on.
    pub(super) fn observe_settings(&self) -> Observed<ConsulSettings> {
        let debug = &self.debug_config;
        let switches =
            [debug.bootstrap, debug.dev_mode, debug.enable_remote_script_checks, debug.leave_on_term];
        Observed::from_option(
            (!switches.contains(&None)).then(|| self.settings()),
            "its DebugConfig has another form than quorate knows",
        )
    }

    pub(super) fn settings(&self) -> ConsulSettings {
        let debug = &self.debug_config;
        let rpc = debug.tls.as_ref().and_then(|tls| tls.internal_rpc).unwrap_or_default();
        let runtime = debug.static_runtime_config.as_ref();
        let resolver = debug.acl_resolver.as_ref();
        let incoming = match (debug.verify_incoming, debug.verify_incoming_rpc) {
            (None, None) => None,
            (all, rpc) => Some(all == Some(true) || rpc == Some(true)),
        };
        ConsulSettings {
            datacenter: self.config.datacenter.clone(),
            enterprise: self.find_stat("build", "version_metadata").is_some_and(|text| text.contains("ent")),
            bootstrap: debug.bootstrap == Some(true),
            bootstrap_expect: debug.bootstrap_expect,
            dev_mode: debug.dev_mode == Some(true),
            data_dir: debug.data_dir.clone(),
            read_replica: debug.read_replica,
            heartbeat_ms: debug.consul_raft_heartbeat_timeout.as_deref().and_then(parse_go_duration_ms),
            lease_ms: debug.consul_raft_leader_lease_timeout.as_deref().and_then(parse_go_duration_ms),
            log_store: debug.raft_log_store_config.as_ref().and_then(|store| store.backend.clone()),
            snapshot_threshold: debug.raft_snapshot_threshold.filter(|entries| *entries > 0),
            log_verification: debug
                .raft_log_store_config
                .as_ref()
                .and_then(|store| store.verification.as_ref()?.enabled),
            gossip_encrypted: self.find_stat("serf_lan", "encrypted").and_then(|text| text.parse().ok()),
            encrypt_verify_incoming: runtime
                .and_then(|r| r.encrypt_verify_incoming)
                .or(debug.encrypt_verify_incoming),
            encrypt_verify_outgoing: runtime
                .and_then(|r| r.encrypt_verify_outgoing)
                .or(debug.encrypt_verify_outgoing),
            verify_incoming: rpc.verify_incoming.or(incoming),
            verify_outgoing: rpc.verify_outgoing.or(debug.verify_outgoing),
            server_name: format!(
                "server.{}.{}",
                self.config.datacenter,
                debug
                    .tls
                    .as_ref()
                    .and_then(|tls| tls.domain.as_deref())
                    .unwrap_or("consul")
                    .trim_end_matches('.'),
            ),
            verify_server_hostname: rpc.verify_server_hostname.or(debug.verify_server_hostname),
            acls_enabled: debug.acls_enabled,
            acl_default_policy: resolver
                .and_then(|r| r.default.clone())
                .or_else(|| debug.acl_default_policy.clone()),
            acl_down_policy: resolver.and_then(|r| r.down.clone()).or_else(|| debug.acl_down_policy.clone()),
            remote_script_checks: debug.enable_remote_script_checks == Some(true),
            local_script_checks: debug.enable_local_script_checks,
            remote_exec_disabled: debug.disable_remote_exec,
            allow_write_http_from: debug.allow_write_http_from.clone().unwrap_or_default(),
            enable_debug: debug.enable_debug,
            ui: debug.ui_config.as_ref().is_some_and(|ui| ui.enabled),
            leave_on_terminate: debug.leave_on_term == Some(true),
            http: to_sockets(debug.http_addrs.as_deref()),
            https: to_sockets(debug.https_addrs.as_deref()),
            grpc: to_sockets(debug.grpc_addrs.as_deref()),
            grpc_tls: to_sockets(debug.grpc_tls_addrs.as_deref()),
            rpc_advertised: debug.rpc_advertise_addr.as_deref().map(strip_tcp_scheme).unwrap_or_default(),
            gossip_advertised: debug.serf_advertise_addr.as_deref().map(strip_tcp_scheme).unwrap_or_default(),
            joins: debug
                .retry_join
                .iter()
                .chain(&debug.start_join)
                .flatten()
                .take(MAX_JOINS)
                .cloned()
                .collect(),
            rpc: debug.rpc_bind_addr.as_deref().map(strip_tcp_scheme),
            // What Go prints for "no limit" is the largest number there is.
            rpc_rate_limit: debug.rpc_rate_limit.filter(|limit| *limit < 1e300),
        }
    }
}

/// Reads Go's `[{Suffrage:Voter ID:… Address:…} {…}]`; `None` for anything else. A server that never joined a cluster has `[]`.
fn parse_stats_configuration(text: &str) -> Option<Vec<RaftServer>> {
    let inner = text.strip_prefix('[')?.strip_suffix(']')?;
    let servers = inner.split_terminator('}').map(|server| {
        let fields = server.trim().strip_prefix("{Suffrage:")?;
        let (suffrage, rest) = fields.split_once(" ID:")?;
        let (id, address) = rest.split_once(" Address:")?;
        Some(RaftServer {
            id: id.to_owned(),
            name: String::new(),
            address: address.to_owned(),
            voter: suffrage == "Voter",
        })
    });
    let servers = servers.collect::<Option<Vec<_>>>()?;
    check_member_list(servers.len(), servers.len()).is_ok().then_some(servers)
}

/// Limit for the addresses that a server joins.
const MAX_JOINS: usize = 64;

/// Limit for sockets of one kind: a server has one or two.
const MAX_SOCKETS: usize = 8;

fn to_sockets(addresses: Option<&[String]>) -> Vec<String> {
    addresses.unwrap_or_default().iter().take(MAX_SOCKETS).map(|text| strip_tcp_scheme(text)).collect()
}

/// `tcp://127.0.0.1:8500` → `127.0.0.1:8500`.
fn strip_tcp_scheme(text: &str) -> String {
    text.strip_prefix("tcp://").unwrap_or(text).to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// Older versions have them outside `TLS.InternalRPC`.
    #[test]
    fn each_tls_setting_is_read_from_its_own_key() {
        let keys = ["VerifyIncoming", "VerifyOutgoing", "VerifyServerHostname"];
        for set in keys {
            let flags = BTreeMap::from(keys.map(|key| (key, key == set)));
            for debug in [json!(flags), json!({ "TLS": { "InternalRPC": flags } })] {
                let config = json!({ "Datacenter": "dc1", "NodeName": "n1", "NodeID": "", "Version": "", "Server": true });
                let agent = json!({ "Config": config, "DebugConfig": debug });
                let read = serde_json::from_value::<Agent>(agent).expect("an agent").settings();
                let read = [read.verify_incoming, read.verify_outgoing, read.verify_server_hostname];
                assert_eq!(read, keys.map(|key| Some(key == set)), "{debug}");
            }
        }
    }

    #[test]
    fn reads_the_configuration_in_stats() {
        let text = "[{Suffrage:Voter ID:70417d17 Address:127.0.0.1:20121} {Suffrage:Nonvoter ID:a937 Address:[::1]:1}]";
        let servers = parse_stats_configuration(text).expect("a configuration");
        let read: Vec<_> = servers.iter().map(|s| (s.id.as_str(), s.address.as_str(), s.voter)).collect();
        assert_eq!(read, [("70417d17", "127.0.0.1:20121", true), ("a937", "[::1]:1", false)]);
        assert_eq!(parse_stats_configuration("[]"), Some(Vec::new()), "never in a cluster");
        for other in ["", "[{ID:1}]", "{}", "[{Suffrage:Voter ID:1}]"] {
            assert_eq!(parse_stats_configuration(other), None, "{other}");
        }
    }
}
