//! What `diagnose` adds to the facts: who uses the cluster, its processes, and its recent past. The types are part of its JSON.
//! No value of a key is in them.

mod stages;
mod usage;

pub use stages::{Stage, StageTime, TimerTotals};
pub use usage::{Counter, Gauge, RatePart, Reading, RequestKind, RequestTotals, Sample, Usage};

use super::history::History;
use crate::facts::Reason;
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// What was measured beyond a check. Each part that is `null` has its reason in `unread`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Activity {
    /// When the window began.
    #[schemars(with = "String")]
    pub began_at: Timestamp,
    /// Length of the window.
    pub window_ms: u64,
    /// Logs were read from this time on.
    #[schemars(with = "String")]
    pub since: Timestamp,
    /// One for each member.
    pub members: Vec<MemberActivity>,
    /// The writes during the window.
    pub writes: Option<Writes>,
    /// The keys that exist now, without their history.
    pub stored: Option<StoredKeys>,
    /// What the logs show.
    pub history: Option<History>,
    /// Consul's agents and health checks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub catalog: Option<Catalog>,
    /// The runs of quorate on this machine that have changed the cluster since `since`, and have finished.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub upkeep: Vec<Upkeep>,
    /// What could not be read.
    pub unread: Vec<Unread>,
}

/// The nodes and services of a datacenter.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Catalog {
    /// Client agents that have not left.
    pub agents: u64,
    /// How many of them gossip reports as failed.
    pub failed_agents: u64,
    /// Instances of services that have a critical check of their own.
    pub critical_instances: u64,
    /// The service with the most of them.
    pub most_critical_service: Option<String>,
    /// How many it has.
    pub most_critical_instances: u64,
}

/// A restart, a defragmentation, a change of members or a recovery.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Upkeep {
    /// Such as `restart`.
    pub purpose: String,
    /// When its first step began.
    #[schemars(with = "String")]
    pub began_at: Timestamp,
    /// When it finished.
    #[schemars(with = "String")]
    pub ended_at: Timestamp,
}

/// One member.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct MemberActivity {
    /// As in findings.
    pub name: String,
    /// By its metrics.
    pub usage: Option<Usage>,
    /// By its machine, else by its metrics.
    pub process: ProcessUse,
    /// By its machine's sockets, or by its own list.
    pub clients: Option<Clients>,
    /// Connections that were tried from its machine to the peer ports of the others.
    pub links: Vec<PeerLink>,
    /// What its kernel has measured on the connections between it and its peers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub peer_traffic: Option<PeerTraffic>,
    /// Settings that only `diagnose` asks for, without texts that can be secrets.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub settings: BTreeMap<String, String>,
    /// A command that shows its log.
    pub log_command: Option<String>,
}

/// A server's process against its limits. What is not known is `null`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ProcessUse {
    /// Without the pages of mapped files, which the kernel can take back.
    pub memory_bytes: Option<u64>,
    /// That of its control group, or the memory of the machine if that is less.
    pub memory_limit_bytes: Option<u64>,
    /// Memory that is swapped out.
    pub swapped_bytes: Option<u64>,
    /// What Java has in its heap, with garbage that is not collected yet.
    pub heap_bytes: Option<u64>,
    /// Java's largest heap.
    pub heap_limit_bytes: Option<u64>,
    /// CPU time for each second of the window.
    pub cpu_cores: Option<f64>,
    /// The quota of its control group.
    pub cpu_limit_cores: Option<f64>,
    /// Scheduling periods of the window in which it had used up that quota.
    pub throttled_percent: Option<f64>,
    /// Files and sockets.
    pub open_files: Option<u64>,
    /// Its soft limit.
    pub open_files_limit: Option<u64>,
    /// What it sent to the disks.
    pub disk_bytes_per_second: Option<f64>,
    /// On the file system of its data directory.
    pub disk_free_bytes: Option<u64>,
    /// How fast that space shrank, as far as the process can have written it.
    pub disk_fill_bytes_per_second: Option<f64>,
    /// The largest groups of files in its data directory, and in that of its log.
    pub files: Vec<FileGroup>,
    /// Whether a signal has stopped it.
    pub is_suspended: bool,
    /// How often its service has started it again.
    pub restarts: Option<u64>,
    /// Whether the kernel ended its previous run for lack of memory.
    pub was_out_of_memory: bool,
    /// During the window.
    pub machine: Option<MachineLoad>,
    /// How long its threads waited for a CPU.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cpu_wait: Option<CpuWait>,
    /// Of the JVM.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub collections: Option<Collections>,
    /// The size of the file system of its data directory.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disk_total_bytes: Option<u64>,
    /// The device of that file system.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disk_device: Option<String>,
}

/// The time in which the threads of a process were ready to run, and had no CPU.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct CpuWait {
    /// Of the time in which they ran or were ready to.
    pub percent: f64,
    /// Before each turn on a CPU.
    pub mean_ms: f64,
}

/// The garbage collections of a JVM during the window.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Collections {
    /// The part of the window in which they stopped the server.
    pub paused_percent: f64,
    /// Collections of the whole heap.
    pub full_count: u64,
    /// What has survived several collections.
    pub old_bytes: Option<u64>,
    /// The most that the heap has for it.
    pub old_limit_bytes: Option<u64>,
}

/// The TCP connections between a member and its peers during the window.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct PeerTraffic {
    /// Of the connection that sent the most segments.
    pub round_trip_ms: f64,
    /// Segments with data that the member sent.
    pub segments: u64,
    /// How many of them it had to send again.
    pub resent_segments: u64,
}

/// Files whose names differ only in numbers.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FileGroup {
    /// Below the directory, with `*` for the numbers.
    pub pattern: String,
    /// How many they are.
    pub count: u64,
    /// What they take on the disk.
    pub bytes: u64,
}

/// How the CPUs of a machine spent the window.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct MachineLoad {
    /// How many it has.
    pub cores: u64,
    /// In any process, or in the kernel.
    pub busy_percent: f64,
    /// Idle while a process waited for a disk.
    pub iowait_percent: f64,
    /// Given to other virtual machines.
    pub steal_percent: f64,
}

/// The connections to one member at the end of the window.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Clients {
    /// From all addresses.
    pub connections: u64,
    /// Of those, how many the server has not accepted yet.
    pub waiting: u64,
    /// The busiest first; at most 20.
    pub addresses: Vec<Client>,
}

/// The connections from one address to one port.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Client {
    /// Without a port.
    pub address: String,
    /// The server's port; `null` if the server itself listed the connections.
    pub port: Option<u16>,
    /// The program, pod or container with the most of them.
    pub program: Option<String>,
    /// Open now.
    pub connections: u64,
    /// How many the server allows from one address.
    pub limit: Option<u64>,
    /// At least so many were opened during the window.
    pub opened: u64,
    /// Only ZooKeeper counts them by client.
    pub requests_per_second: Option<f64>,
    /// Only ZooKeeper lists them by client, and only those on data.
    pub watches: Option<u64>,
    /// From the client, by the kernel.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub received_bytes_per_second: Option<f64>,
    /// To the client.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sent_bytes_per_second: Option<f64>,
}

impl Client {
    /// A label such as `10.0.0.7 (kube-apiserver)`.
    pub fn label(&self) -> String {
        match &self.program {
            Some(program) => format!("{} ({program})", self.address),
            None => self.address.clone(),
        }
    }
}

/// One attempt to connect from a member's machine to a peer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PeerLink {
    /// Its name.
    pub peer: String,
    /// `HOST:PORT`.
    pub address: String,
    /// What came of it.
    pub state: LinkState,
}

/// The result of an attempt to connect.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum LinkState {
    /// The connection was accepted.
    Open,
    /// Nothing listens there, or a firewall rejects it.
    Refused,
    /// Nothing came back within two seconds.
    Silent,
    /// The name does not resolve, or there is no route.
    Unreachable,
}

/// Amounts of keys, or of writes to them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct KeyTotals {
    /// Keys, or writes.
    pub count: u64,
    /// Of keys and values.
    pub bytes: u64,
    /// Of the largest one; 0 if that is not known.
    pub largest_bytes: u64,
    /// Writes that are known to have made a key.
    pub created: u64,
    /// Writes that removed a key.
    pub deleted: u64,
}

/// The keys that begin alike.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PrefixUse {
    /// `*` stands for a number or an id. A name that ends with `(other)` is without the longer prefixes in the list.
    pub prefix: String,
    /// Its amounts.
    #[serde(flatten)]
    pub totals: KeyTotals,
}

/// Amounts by prefix.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct KeyUse {
    /// Of all prefixes.
    pub total: KeyTotals,
    /// The largest share of the count or of the bytes first; at most 20.
    pub prefixes: Vec<PrefixUse>,
}

impl KeyUse {
    /// The prefix with the most of something, and its percentage of the total.
    pub fn find_top(&self, amount: fn(&KeyTotals) -> u64) -> Option<(&PrefixUse, f64)> {
        let top = self.prefixes.iter().rev().max_by_key(|prefix| amount(&prefix.totals))?;
        let share = amount(&top.totals) as f64 / amount(&self.total).max(1) as f64;
        (share > 0.0 && !top.prefix.is_empty()).then_some((top, (share * 100.0).round()))
    }
}

/// Writes, by a watch or by the transaction log of one member.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Writes {
    /// The time that they cover. A watch ends early when it has received 64 MiB.
    pub seconds: f64,
    /// A watch counts each key of a request, and no request that changes nothing.
    pub is_watched: bool,
    /// By prefix.
    #[serde(flatten)]
    pub keys: KeyUse,
}

impl Writes {
    pub fn per_second(&self, amount: u64) -> f64 {
        amount as f64 / self.seconds.max(0.001)
    }
}

/// The data of one member.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct StoredKeys {
    /// False if some keys were not read: the amounts are then lower bounds.
    pub is_complete: bool,
    /// True if the amounts cover all keys, but by samples, or by a snapshot that is not of this moment.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_estimate: bool,
    /// By prefix.
    #[serde(flatten)]
    pub keys: KeyUse,
}

impl StoredKeys {
    /// Whether its shares are those of all data.
    pub fn covers_all(&self) -> bool {
        self.is_complete || self.is_estimate
    }
}

/// A part that could not be read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Unread {
    /// `null` for the cluster.
    pub member: Option<String>,
    /// Which part.
    pub topic: Topic,
    /// The reason, and what to do.
    #[serde(serialize_with = "super::serialize_words")]
    #[schemars(with = "String")]
    pub why: Reason,
}

/// A part of a diagnosis.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Topic {
    /// The counters of a member.
    Requests,
    /// How long its requests take.
    Timing,
    /// Its text log.
    Log,
    /// Its process and its machine.
    Process,
    /// Its connections.
    Clients,
    /// The way to its peers.
    Links,
    /// Its settings.
    Settings,
    /// Writes by prefix.
    Writes,
    /// Data by prefix.
    Stored,
    /// The bytes, round trips and retransmissions of its connections.
    Traffic,
    /// The garbage collections of its JVM.
    Collections,
    /// Consul's agents and health checks.
    Catalog,
}

impl Topic {
    pub fn label(self) -> &'static str {
        match self {
            Topic::Requests => "requests",
            Topic::Timing => "times of requests",
            Topic::Log => "log",
            Topic::Process => "process",
            Topic::Clients => "clients",
            Topic::Links => "links to peers",
            Topic::Settings => "settings",
            Topic::Writes => "writes by prefix",
            Topic::Stored => "data by prefix",
            Topic::Traffic => "network figures",
            Topic::Collections => "garbage collections",
            Topic::Catalog => "agents and health checks",
        }
    }
}

impl Activity {
    /// Whether quorate itself was changing the cluster then.
    pub fn is_during_upkeep(&self, time: Timestamp) -> bool {
        /// Allows for the clocks of other machines.
        const MARGIN_SECONDS: i64 = 3;
        let is_before = |early: Timestamp, late| early.duration_since(late).as_secs() < MARGIN_SECONDS;
        self.upkeep.iter().any(|run| is_before(run.began_at, time) && is_before(time, run.ended_at))
    }

    /// The members whose metrics were read.
    pub fn list_usages(&self) -> impl Iterator<Item = (&MemberActivity, &Usage)> {
        self.members.iter().filter_map(|member| Some((member, member.usage.as_ref()?)))
    }

    /// The highest value among the members.
    pub fn find_highest(&self, value: impl Fn(&Usage) -> Option<f64>) -> Option<f64> {
        self.list_usages().filter_map(|(_, usage)| value(usage)).reduce(f64::max)
    }

    /// Entries of the log and their bytes, in a second.
    pub fn find_write_rates(&self) -> (Option<f64>, Option<f64>) {
        let seen = |amount: fn(&KeyTotals) -> u64| {
            Some(self.writes.as_ref()?).map(|writes| writes.per_second(amount(&writes.keys.total)))
        };
        let counted = |counter| self.find_highest(|usage| usage.rate(counter));
        let (keys, key_bytes) = (seen(|total| total.count), seen(|total| total.bytes));
        if !self.writes.as_ref().is_some_and(|writes| writes.is_watched) {
            return (keys.or(counted(Counter::Commits)), key_bytes.or(counted(Counter::WrittenBytes)));
        }
        let entries = counted(Counter::Commits).or(keys);
        // etcd's own count of bytes is up to twice too high, so it is taken only if the watch has missed most entries.
        let has_missed = keys.map(|keys| 2.0 * keys) < entries;
        (entries, counted(Counter::WrittenBytes).filter(|_| has_missed).or(key_bytes))
    }

    /// The requests of all members together, the most frequent first.
    pub fn sum_requests(&self) -> Vec<RequestKind> {
        let mut kinds = BTreeMap::<&str, RequestKind>::new();
        for own in self.list_usages().flat_map(|(_, usage)| &usage.requests) {
            kinds.entry(&own.kind).and_modify(|sum| sum.add(own)).or_insert_with(|| own.clone());
        }
        let mut kinds: Vec<RequestKind> = kinds.into_values().collect();
        kinds.sort_by(|a, b| b.per_second.total_cmp(&a.per_second));
        kinds
    }
}
