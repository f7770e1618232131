//! Facts that mean the same on every backend: voters, leader, versions, disk, clock, listeners.

use super::{
    BackendKind, Backups, Baseline, Certificate, DataDir, DrillFacts, FormingCluster, MemberMachine,
    Observed, OwnCertificate, Reachability, SyncLatency, Trouble, Workload,
};
use crate::facts::Reason;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Where an address came from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum EndpointOrigin {
    Given,
    /// Found in the member list.
    Discovered,
}

/// One client address that was tried.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Endpoint {
    /// The URL as given or as advertised.
    pub url: String,
    pub origin: EndpointOrigin,
    pub reach: Reachability,
    /// The member that answered there, as a hex id.
    pub member_id: Option<String>,
    /// The cluster that member says it belongs to, as a hex id.
    pub cluster_id: Option<String>,
    /// Ids of the members that are known to be behind it, if it is a load balancer or a proxy; else empty.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shared_by: Vec<String>,
}

impl Endpoint {
    pub fn is_shared(&self) -> bool {
        !self.shared_by.is_empty()
    }
}

/// What a member is doing in the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    Leader,
    Follower,
    /// Receives the log but does not vote (etcd learner, Consul non-voter, ZooKeeper observer).
    Learner,
    /// Answers, but has no leader.
    Leaderless,
    /// Answers, but takes no part until it is unsealed.
    Sealed,
    /// Answers, but has no data, and takes no part until it has joined.
    Uninitialized,
    /// Answers, but is in no member list that counts for this cluster. Never a voter.
    Unlisted,
    #[default]
    Unknown,
}

impl Role {
    /// Whether its server answers, but neither votes nor receives the log.
    pub fn is_inactive(self) -> bool {
        matches!(self, Role::Sealed | Role::Uninitialized)
    }

    /// The name used in tables and JSON.
    pub fn name(self) -> &'static str {
        match self {
            Role::Leader => "leader",
            Role::Follower => "follower",
            Role::Learner => "learner",
            Role::Leaderless => "leaderless",
            Role::Sealed => "sealed",
            Role::Uninitialized => "uninitialized",
            Role::Unlisted => "unlisted",
            Role::Unknown => "unknown",
        }
    }
}

/// A read that only a working quorum can answer (etcd: linearizable Get; Consul: `?consistent`; ZooKeeper: sync).
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum QuorumRead {
    Served {
        /// Duration in milliseconds.
        ms: f64,
    },
    /// Refused by the server or not answered in time: no quorum could be shown from this member.
    Failed {
        /// What the server said, or that it said nothing.
        why: Reason,
        /// How long we waited, in milliseconds.
        after_ms: f64,
        /// Whether the server itself said no; `false` when nothing was heard.
        #[serde(default)]
        refused: bool,
    },
}

/// One member: data from the member list and from the member itself.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Member {
    /// Hex id; empty when membership is not known and only an address is.
    pub id: String,
    /// The name is empty if the member never started.
    pub name: String,
    /// Names that it may have, if it is not certain which member of the list it is; else empty.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub possible_names: Vec<String>,
    /// Whether it is known only by elimination which server this is: every other one is known.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub inferred: bool,
    /// Whether it counts in the quorum.
    pub voter: bool,
    /// Whether it has ever started (an added member without a name and client URL has not).
    pub started: bool,
    pub role: Role,
    pub client_urls: Vec<String>,
    /// Peer addresses, as in the membership.
    pub peer_urls: Vec<String>,
    /// The peer address that it advertises or answers at, if the membership has another one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub own_peer_url: Option<String>,
    /// Peer addresses that this machine could not connect to, with the reason.
    pub peer_troubles: BTreeMap<String, Trouble>,
    /// The address it answered on, or the first one tried.
    pub endpoint: Option<String>,
    /// Why it did not answer; `None` when it did.
    pub trouble: Option<Trouble>,
    /// Whether it answered its core request.
    pub reachable: bool,
    /// The id of the cluster for which its peer port answers, if that is not this one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub other_cluster_id: Option<String>,
    /// Whether its peers report that it takes part, although it did not answer.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_vouched_for: bool,
    /// Whether it is hidden from this machine, and no peer could tell whether it takes part.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_unjudged: bool,
    /// Whether it answers and names the leader, but is known to fail the requests of its clients. It may still vote.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub fails_clients: bool,
    /// Whether it answers ordinary reads from its own copy without asking a leader, as a standby of OpenBao does.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub reads_own_copy: bool,
    /// Failure domain, from the config file or from the node of its pod.
    pub zone: Option<String>,
    /// Server version, such as `3.6.16`.
    pub version: Observed<String>,
    /// The leader it sees, as a hex id; `Known(None)` when it sees none.
    pub leader: Observed<Option<String>>,
    /// Raft term or ZooKeeper epoch.
    pub term: Observed<u64>,
    /// The read only a quorum can answer.
    pub quorum_read: Observed<QuorumRead>,
    /// How long its log takes to reach the disk.
    pub log_sync: Observed<SyncLatency>,
    /// How long its state store takes to commit.
    pub store_commit: Observed<SyncLatency>,
    /// The member's clock minus ours in milliseconds, and how far off that may be.
    pub clock: Observed<ClockOffset>,
    /// The member's sockets, as seen from here.
    pub listeners: Vec<Listener>,
    /// Only `check` reads it, and only for a member that answers and whose service is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub boot: Option<super::MemberBoot>,
    /// The TLS files of its next start. Only `check` reads them, and only for a member that answers with TLS and whose host is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tls_files: Option<super::StartTls>,
}

impl Member {
    /// Where quorate has asked it, else the first URL that it advertises. Empty if neither is known.
    pub fn client_url(&self) -> String {
        self.endpoint.clone().or_else(|| self.client_urls.first().cloned()).unwrap_or_default()
    }

    /// What to call it: its name, else its id, else its address.
    pub fn label(&self) -> String {
        if !self.name.is_empty() {
            self.name.clone()
        } else if !self.id.is_empty() {
            self.id.clone()
        } else {
            self.endpoint.clone().or_else(|| self.peer_urls.first().cloned()).unwrap_or_default()
        }
    }
}

/// A clock measured over the network.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct ClockOffset {
    /// Remote minus local, in milliseconds.
    pub offset_ms: f64,
    /// Half the round trip plus the resolution of the remote's answer, in milliseconds.
    pub uncertainty_ms: f64,
}

/// Which socket of a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ListenerKind {
    Client,
    /// Where the other members connect.
    Peer,
    /// Where only metrics and health are served.
    Metrics,
    /// Where proxies of a service mesh connect (Consul).
    Grpc,
}

impl ListenerKind {
    /// The name used in findings.
    pub fn name(self) -> &'static str {
        match self {
            ListenerKind::Client => "client",
            ListenerKind::Peer => "peer",
            ListenerKind::Metrics => "metrics",
            ListenerKind::Grpc => "grpc",
        }
    }
}

/// One listener, as a client without credentials sees it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Listener {
    pub kind: ListenerKind,
    /// `host:port`.
    pub address: String,
    /// Whether the address is a loopback one.
    pub loopback: bool,
    /// Whether a request without TLS was answered.
    pub plaintext: Observed<bool>,
    /// Whether a request without a client certificate (in TLS, or in plaintext) was answered.
    pub anonymous: Observed<bool>,
    /// The served chain, leaf first; `Known(empty)` when the listener does not speak TLS.
    pub chain: Observed<Vec<Certificate>>,
    /// Protocol versions older than TLS 1.2 that it accepted; asked only by `--deep` and `probe tls`.
    pub legacy_tls: Observed<Vec<String>>,
    /// Why the name dialled is not in the leaf's names, or `Known(None)` when it is.
    pub name_mismatch: Observed<Option<String>>,
}

/// A membership list from one source. Differences between lists are a finding.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MembershipView {
    /// The member that reported it, as a hex id.
    pub source: String,
    /// Which interface: `client`, `peer`, `raft`, `declared`.
    pub interface: String,
    /// Hex id to what is said of the member.
    pub members: BTreeMap<String, ListedMember>,
}

/// A member in one of these lists.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct ListedMember {
    /// The name is empty if the member never started.
    pub name: String,
    pub voter: bool,
    /// Peer addresses; empty if this source does not report them.
    pub peer_urls: Vec<String>,
    /// Client addresses; empty if this source does not report them.
    pub client_urls: Vec<String>,
}

/// Facts every backend fills.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CommonFacts {
    pub backend: BackendKind,
    pub endpoints: Vec<Endpoint>,
    /// Every cluster id that answered, in order of first sight. More than one is a finding.
    pub cluster_ids: Vec<String>,
    /// Members of the cluster that most endpoints belong to. Empty when membership could not be learnt.
    pub members: Vec<Member>,
    /// Servers that answer, but are not in `members`. Their role is `Unlisted`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unlisted: Vec<Member>,
    /// Servers at addresses of the config file that serve a cluster with another member list.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub foreign_servers: Vec<super::ForeignServer>,
    /// Retired addresses that accept a connection and do not answer in time: a slow second cluster may serve there.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub silent_retired: Vec<String>,
    /// Where `members` came from; why it is empty otherwise.
    pub membership: Observed<MembershipSource>,
    /// Every list that was seen.
    pub views: Vec<MembershipView>,
    /// The client certificate we present.
    pub own_certificate: Option<OwnCertificate>,
    /// The client certificate of the API server on the host of each member, by member name. Only static pods have one.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub api_server_certificates: BTreeMap<String, Observed<OwnCertificate>>,
    /// Whether zones were declared for the members.
    pub zones_declared: bool,
    /// The directory of snapshots; `None` where the config file names none.
    #[serde(default)]
    pub backups: Option<Observed<Backups>>,
    /// Data directories of the members that the config file marks as local, by member name.
    #[serde(default)]
    pub data_dirs: BTreeMap<String, Observed<DataDir>>,
    /// The machines of members that do not serve or are in doubt, by their names in the config file. Only `check` looks there.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub machines: BTreeMap<String, Observed<MemberMachine>>,
    /// Drills of this system; `None` where no evidence of any is kept.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drills: Option<Observed<DrillFacts>>,
    /// `None` where the config file names none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub baseline: Option<Observed<Baseline>>,
    /// Which sets of voters are a quorum.
    #[serde(default)]
    pub votes: VoteRule,
    /// Set while the servers that answer wait for their first leader: there is no member list yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub forming: Option<FormingCluster>,
    /// Id of the leader, if it has served a quorum read that an endpoint which is no member passed on: a client agent of Consul.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub relayed_leader: Option<String>,
    /// Set if the cluster was named by its StatefulSet or its containers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub workload: Option<Workload>,
    /// Unfinished runs, by the journals of the machine that looked and by the copies at members without a vote. They are read only if
    /// the cluster is not whole.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub runs: Vec<super::OpenRun>,
    /// Only `diagnose` measures the activity.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub activity: Option<Box<super::activity::Activity>>,
}

/// The zxid or the raft index that an earlier check saw at the leader. No later leader of that cluster is behind it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RememberedPosition {
    pub position: u64,
    pub seen_at: Timestamp,
}

/// Which sets of voters are a quorum.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(rename_all = "kebab-case")]
pub enum VoteRule {
    /// More than half of them.
    #[default]
    Majority,
    /// ZooKeeper's hierarchical quorums: more than half of the groups, each by more than half of its weight. The weights
    /// of each group's members, by id.
    Groups(Vec<BTreeMap<String, u64>>),
}

/// Where the member list came from.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MembershipSource {
    /// Reported by members of the cluster now.
    Cluster,
    /// Declared in the config file, because no member could report it.
    Declared,
    /// The addresses that were given, because no member could report it: there may be further members.
    Given,
    /// Remembered from an earlier run.
    Remembered { seen_at: Timestamp },
}

impl CommonFacts {
    /// Why the membership was not read from the cluster now, and may be outdated.
    pub fn unconfirmed_membership_reason(&self) -> Option<Reason> {
        match &self.membership {
            Observed::Known(MembershipSource::Cluster) => None,
            Observed::Known(_) => Some(Reason::nobody_to_ask("no member reported the membership")),
            Observed::Unknown(why) => Some(why.clone()),
        }
    }

    pub fn is_called_by_other_cluster(&self) -> bool {
        self.machines.values().filter_map(Observed::known).any(|machine| machine.is_called_by_other_cluster)
    }

    /// Members that count in the quorum.
    pub fn voters(&self) -> impl Iterator<Item = &Member> {
        self.members.iter().filter(|m| m.voter)
    }

    /// Members that answered.
    pub fn reachable_members(&self) -> impl Iterator<Item = &Member> {
        self.members.iter().filter(|m| m.reachable)
    }

    /// Members that answered, and servers that answered although no member list has them.
    pub fn answering_servers(&self) -> impl Iterator<Item = &Member> {
        self.reachable_members().chain(&self.unlisted)
    }

    /// `members` as a source lists them, to compare a view with.
    pub fn listed_members(&self) -> BTreeMap<String, ListedMember> {
        let listed = |m: &Member| ListedMember {
            name: m.name.clone(),
            voter: m.voter,
            peer_urls: m.peer_urls.clone(),
            client_urls: m.client_urls.clone(),
        };
        self.members.iter().map(|m| (m.id.clone(), listed(m))).collect()
    }

    /// The member with this hex id.
    pub fn find_member(&self, id: &str) -> Option<&Member> {
        self.members.iter().find(|m| m.id == id)
    }

    /// Whether several members have answered at this URL, as behind a load balancer.
    pub fn is_shared_endpoint(&self, url: &str) -> bool {
        self.endpoints.iter().any(|endpoint| endpoint.url == url && endpoint.is_shared())
    }
}
