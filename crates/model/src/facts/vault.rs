//! What only Vault has: the seal and the state of each server, and what the active one knows of the others. Its autopilot and its
//! metrics come from the same libraries as those of Consul, and have their types.

use super::{
    AutopilotConfig, AutopilotHealth, CommonFacts, ConsulMetrics, Member, Observed, TermGrowth, Workload,
};
use crate::facts::Reason;
use crate::quote::shell_join;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Everything that Vault's servers reported.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct VaultFacts {
    /// One for each address that answered.
    pub servers: Vec<VaultServer>,
    /// The response of `sys/storage/raft/autopilot/configuration`.
    pub autopilot: Observed<AutopilotConfig>,
    /// `sys/storage/raft/autopilot/state`, which is some seconds old.
    pub health: Observed<AutopilotHealth>,
    pub has_token: bool,
    /// Retired addresses of the config file at which a sealed server runs.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub sealed_retired: Vec<String>,
    /// Paths for which the token was refused, with the reason.
    pub denied: BTreeMap<String, Reason>,
    /// Since each earlier run that is remembered.
    pub term_growth: Vec<TermGrowth>,
    /// The raft index at an earlier check.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub remembered: Option<super::RememberedPosition>,
}

/// What one server reports about itself. Only its metrics need a token.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct VaultServer {
    /// The address that was asked.
    pub endpoint: String,
    /// The name by which its certificate was verified, if that is not the host of `endpoint`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls_name: Option<String>,
    pub state: VaultState,
    pub version: String,
    /// `None` if it does not tell, as Vault before 1.16 and OpenBao.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub is_enterprise: Option<bool>,
    /// A sealed server does not tell it.
    pub cluster_id: Option<String>,
    pub seal: VaultSeal,
    /// By name, whether its last use of each seal service has worked. `None` unless it is the active server, has auto-unseal, and is
    /// of a version that tells.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub seal_services: Option<Observed<BTreeMap<String, bool>>>,
    /// Whether the heartbeats of a standby to the active server fail. Older versions do not report it.
    pub is_cut_off: bool,
    /// The last active server that this server knows. It still names that server when it is gone.
    pub leader: Option<VaultLeader>,
    pub committed_index: Option<u64>,
    pub applied_index: Option<u64>,
    /// `sys/metrics`: the last complete interval of 10 s.
    pub metrics: Observed<ConsulMetrics>,
    /// Whether `raft/peers.json` is in its data directory; `None` unless that is on this machine.
    pub has_peers_file: Option<bool>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(rename_all = "kebab-case")]
pub enum VaultState {
    Active,
    Standby,
    /// Raft does not run in it. It has data, or has begun to join a cluster.
    #[default]
    Sealed,
    /// It has no data, and has joined no cluster.
    Uninitialized,
    /// It knows that it was removed from the cluster.
    Removed,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct VaultSeal {
    /// `shamir`, or the service that unseals it, such as `transit`.
    pub kind: String,
    /// Whether a service unseals it. The keys are then recovery keys, which work only together with that service.
    pub is_automatic: bool,
    /// How many keys it takes.
    pub threshold: u64,
    pub shares: u64,
    /// How many keys it has been given.
    pub progress: u64,
    /// Whether its settings have another seal than its data.
    pub is_migrating: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct VaultLeader {
    /// The leader's `api_addr`, which can be a load balancer.
    pub api_address: String,
    /// `HOST:PORT`, as in Raft's configuration.
    pub cluster_address: String,
}

/// What a key holder types. The address of a pod or a container exists only inside its network.
pub fn format_unseal_command(
    endpoint: &str,
    server: Option<&VaultServer>,
    workload: Option<&Workload>,
) -> String {
    let program = server.map_or("vault", VaultServer::client_program);
    let tls_name = server
        .and_then(|server| server.tls_name.as_deref())
        .map(|name| format!(" {}", shell_join(&[format!("-tls-server-name={name}")])))
        .unwrap_or_default();
    let address = shell_join(&[format!("-address={endpoint}")]) + &tls_name;
    let contained = workload.and_then(|workload| Some((workload, workload.find_container_at(endpoint)?)));
    let Some((workload, container)) = contained else {
        return format!("{program} operator unseal {address}");
    };
    let name = shell_join(std::slice::from_ref(&container.name));
    let engine = if workload.place.starts_with("podman:") { "podman" } else { "docker" };
    match &workload.stateful_set {
        // The Helm charts set VAULT_ADDR in the pod.
        Some(set) => format!("{} exec -it {name} -- {program} operator unseal{tls_name}", set.kubectl),
        None => format!("{engine} exec -it {name} {program} operator unseal {address}"),
    }
}

impl VaultServer {
    /// OpenBao began with 2.0, and has the same numbers for other releases. Unlike Vault of that age, it does not name its edition.
    pub fn is_openbao(&self) -> bool {
        let major = self.version.split('.').next().and_then(|major| major.parse::<u32>().ok());
        self.is_enterprise.is_none() && !self.version.contains("+ent") && major >= Some(2)
    }

    pub fn client_program(&self) -> &'static str {
        if self.is_openbao() { "bao" } else { "vault" }
    }
}

impl VaultState {
    pub fn is_unsealed(self) -> bool {
        matches!(self, VaultState::Active | VaultState::Standby)
    }
}

impl VaultFacts {
    pub fn find_answer(&self, member: &Member) -> Option<&VaultServer> {
        self.servers
            .iter()
            .find(|server| member.reachable && Some(&server.endpoint) == member.endpoint.as_ref())
    }

    /// Each server that answered once: the members in their order, then the others.
    pub fn list_answers<'a>(
        &'a self,
        common: &'a CommonFacts,
    ) -> impl Iterator<Item = (&'a Member, &'a VaultServer)> {
        common.answering_servers().filter_map(|member| Some((member, self.find_answer(member)?)))
    }

    pub fn find_active<'a>(&'a self, common: &'a CommonFacts) -> Option<(&'a Member, &'a VaultServer)> {
        self.list_answers(common).find(|(_, server)| server.state == VaultState::Active)
    }
}
