//! Which cluster a backup is from, and whether two such descriptions mean the same cluster.
//!
//! No single value is enough. ZooKeeper has no id. etcd derives its id from peer URLs and token, so clusters with the same
//! settings share it. Consul has one only with its service mesh, and federated datacenters share that.

use super::manifest::SnapshotManifest;
use crate::address::Address;
use crate::facts::{BackendKind, EndpointOrigin, Facts, FileFacts};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The id of every etcd that is started without settings.
const DEFAULT_ETCD_ID: &str = "cdf818194e3a8c32";

/// At most this many addresses are named in a description.
const MAX_NAMED_ADDRESSES: usize = 3;

/// What is known of the identity of a cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClusterOrigin {
    pub backend: BackendKind,
    /// Name of the target, for people only: two clusters can have one name. Empty if unknown.
    pub name: String,
    pub id: Option<String>,
    pub traits: ClusterTraits,
}

/// What distinguishes a cluster from others with the same name or id. An empty list means unknown.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ClusterTraits {
    /// Datacenter of Consul; `null` for other systems.
    pub datacenter: Option<String>,
    /// Node ids of Consul's servers.
    pub node_ids: BTreeSet<String>,
    /// `HOST:PORT` at which the members reach each other, one for each member; without loopback addresses.
    pub peers: BTreeSet<String>,
    /// `HOST:PORT` at which quorate reached the members.
    pub endpoints: BTreeSet<String>,
    /// Host name of the machine that ran quorate. Loopback endpoints are those of this machine. For pods and
    /// containers, the URL of their API server or engine: all their addresses are its own.
    pub machine: Option<String>,
}

/// The result of a comparison. Reasons are phrases that name the first cluster's value first.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OriginMatch {
    Same,
    Different(String),
    Unknown(String),
}

/// What the user has declared about a cluster.
pub struct Declaration<'a> {
    pub backend: BackendKind,
    pub name: &'a str,
    pub endpoints: Vec<&'a String>,
    /// Where its containers run, if it has any.
    pub place: Option<String>,
}

impl ClusterTraits {
    pub fn from_peers<'a>(urls: impl Iterator<Item = &'a String>) -> ClusterTraits {
        ClusterTraits { peers: collect_peers(urls), ..ClusterTraits::default() }
    }
}

impl ClusterOrigin {
    /// This also works for a cluster without a quorum or without any answer: its members are then those of the last run or of the config
    /// file. `machine` is the host name of the machine that observed it.
    pub fn from_facts(facts: &Facts, machine: &str) -> ClusterOrigin {
        let common = &facts.common;
        let given = common.endpoints.iter().filter(|endpoint| endpoint.origin == EndpointOrigin::Given);
        // An advertised name that does not answer here can be that of many clusters, such as a pod's.
        let is_dead = common.reachable_members().next().is_none();
        let tried = common.members.iter().filter(|member| member.reachable || is_dead);
        let tried = tried.filter_map(|member| member.endpoint.as_ref().or(member.client_urls.first()));
        let mut traits = ClusterTraits {
            peers: collect_peers(common.members.iter().filter_map(|member| member.peer_urls.first())),
            endpoints: collect_endpoints(given.map(|endpoint| &endpoint.url).chain(tried)),
            machine: Some(common.workload.as_ref().map_or(machine, |workload| &workload.place).to_owned()),
            ..ClusterTraits::default()
        };
        if let Some(consul) = facts.native.consul() {
            let mut settings =
                common.members.iter().filter_map(|member| consul.find_answer(member)?.settings.known());
            traits.datacenter = settings.find_map(|settings| non_empty(&settings.datacenter));
            traits.node_ids = common.members.iter().filter_map(|member| non_empty(&member.id)).collect();
        }
        let id = common.cluster_ids.first().and_then(|id| non_empty(id));
        ClusterOrigin { backend: common.backend, name: facts.cluster.clone(), id, traits }
    }

    /// Builds the origin from the declared endpoints alone, without asking the cluster.
    pub fn from_target<'a>(target: impl Into<Declaration<'a>>, machine: &str) -> ClusterOrigin {
        let Declaration { backend, name, endpoints, place } = target.into();
        let traits = ClusterTraits {
            endpoints: collect_endpoints(endpoints.into_iter()),
            machine: Some(place.unwrap_or_else(|| machine.to_owned())),
            ..ClusterTraits::default()
        };
        ClusterOrigin { backend, name: name.to_owned(), id: None, traits }
    }

    /// A manifest without `origin` has only one endpoint, and the ids of the members that answered.
    pub fn from_manifest(manifest: &SnapshotManifest) -> ClusterOrigin {
        let backend = manifest.content.backend;
        let traits = manifest.origin.clone().unwrap_or_else(|| {
            let others = manifest.others.iter().map(|other| &other.member_id);
            let are_unique = match backend {
                // No other cluster has the same node ids.
                BackendKind::Consul => true,
                BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Vault => false,
            };
            let ids = others.chain([&manifest.member_id]).filter(|_| are_unique);
            ClusterTraits {
                node_ids: ids.filter_map(|id| non_empty(id)).collect(),
                endpoints: collect_endpoints([&manifest.endpoint].into_iter()),
                ..ClusterTraits::default()
            }
        });
        ClusterOrigin { backend, name: manifest.cluster.clone(), id: non_empty(&manifest.cluster_id), traits }
    }

    /// Builds the origin of a backup without a manifest from the members that it lists. Those of ZooKeeper are not read.
    pub fn from_files(files: &FileFacts) -> ClusterOrigin {
        let mut traits = ClusterTraits::default();
        match files {
            FileFacts::Etcd(files) => {
                let members = files.membership.members.iter();
                traits.peers = collect_peers(members.filter_map(|member| member.peer_urls.first()));
            }
            FileFacts::Consul(files) => {
                let servers = || files.snapshot.iter().flat_map(|snapshot| &snapshot.servers);
                traits.peers = collect_peers(servers().map(|server| &server.address));
                traits.node_ids = servers().filter_map(|server| non_empty(&server.id)).collect();
            }
            FileFacts::Vault(files) => {
                traits.peers = collect_peers(
                    files.data.iter().flat_map(|data| &data.servers).map(|server| &server.address),
                );
            }
            FileFacts::Zookeeper(_) => {}
        }
        ClusterOrigin { backend: files.backend(), name: String::new(), id: None, traits }
    }

    /// The verdict is the same in both directions. A cluster stays the same while most of its members stay.
    pub fn compare(&self, other: &ClusterOrigin) -> OriginMatch {
        if let Some(why) = self.find_contradiction(other) {
            return OriginMatch::Different(why);
        }
        // Consul's node ids are random.
        if !self.traits.node_ids.is_disjoint(&other.traits.node_ids) {
            return OriginMatch::Same;
        }
        match self.compare_addresses(other) {
            // One chart gives the same names, and the same id, in every Kubernetes cluster.
            OriginMatch::Same if let Some(why) = self.describe_other_platform(other) => {
                OriginMatch::Unknown(why)
            }
            // All members can be replaced or moved in time.
            OriginMatch::Different(why) if self.shares_id(other) => {
                OriginMatch::Unknown(format!("the cluster id is the same, but {why}"))
            }
            verdict => verdict,
        }
    }

    /// Whether both were reached at one address. A cluster that was set up again there is another one.
    pub fn shares_endpoint(&self, other: &ClusterOrigin) -> bool {
        let is_one_machine = match (&self.traits.machine, &other.traits.machine) {
            (Some(own), Some(theirs)) => own == theirs,
            _ => self.shares_id(other),
        };
        let mut shared = self.traits.endpoints.intersection(&other.traits.endpoints);
        shared.any(|endpoint| is_one_machine || classify_address(endpoint) != Some(AddressKind::Loopback))
    }

    /// Whether the other one is at the addresses of this one, or is the same.
    pub fn is_same_or_successor(&self, other: &ClusterOrigin) -> bool {
        self.backend == other.backend
            && self.describe_other_platform(other).is_none()
            && (self.shares_endpoint(other) || self.compare(other) == OriginMatch::Same)
    }

    /// Like `compare`, for a cluster whose id may have changed, as that of etcd does in a recovery.
    pub fn compare_without_id(&self, other: &ClusterOrigin) -> OriginMatch {
        ClusterOrigin { id: None, ..self.clone() }.compare(other)
    }

    /// Two clusters never have all of these in common, unless they cannot be told apart.
    pub fn list_identifiers(&self) -> Vec<String> {
        let traits = &self.traits;
        let is_local = traits.endpoint_kinds().contains(&AddressKind::Loopback);
        let machine = traits.machine.iter().filter(|machine| is_local || machine.contains("://"));
        let names = [&self.name].into_iter().chain(&self.id).chain(&traits.datacenter).chain(machine);
        let all = names.chain(&traits.node_ids).chain(&traits.peers).chain(&traits.endpoints);
        all.cloned().chain([self.backend.name().to_owned()]).collect()
    }

    /// One line, such as `prod (consul, datacenter dc1, at 10.0.0.1:8500, 10.0.0.2:8500)`.
    pub fn describe(&self) -> String {
        let mut parts = vec![self.backend.name().to_owned()];
        parts.extend(self.traits.datacenter.iter().map(|name| format!("datacenter {name}")));
        parts.extend(self.id.iter().map(|id| format!("id {id}")));
        if !self.traits.endpoints.is_empty() {
            parts.push(format!("at {}", self.describe_endpoints()));
        } else if !self.traits.peers.is_empty() {
            parts.push(format!("members at {}", list_addresses(&self.traits.peers)));
        }
        let name = if self.name.is_empty() { "a cluster of unknown name" } else { &self.name };
        format!("{name} ({})", parts.join(", "))
    }

    fn describe_other_platform(&self, other: &ClusterOrigin) -> Option<String> {
        let (own, theirs) = self.traits.machine.as_ref().zip(other.traits.machine.as_ref())?;
        let are_platforms = own.contains("://") && theirs.contains("://");
        (are_platforms && own != theirs).then(|| format!("the containers are at {own}, not at {theirs}"))
    }

    fn find_contradiction(&self, other: &ClusterOrigin) -> Option<String> {
        let values = [
            ("system", Some(self.backend.name()), Some(other.backend.name())),
            ("datacenter", self.traits.datacenter.as_deref(), other.traits.datacenter.as_deref()),
            ("cluster id", self.id.as_deref(), other.id.as_deref()),
        ];
        values.into_iter().find_map(|(what, own, theirs)| {
            let (own, theirs) = own.zip(theirs)?;
            (own != theirs).then(|| format!("the {what} is {own}, not {theirs}"))
        })
    }

    fn shares_id(&self, other: &ClusterOrigin) -> bool {
        self.id == other.id && self.id.as_ref().is_some_and(|id| id != DEFAULT_ETCD_ID)
    }

    fn compare_addresses(&self, other: &ClusterOrigin) -> OriginMatch {
        let own = &self.traits;
        let theirs = &other.traits;
        let fewest_peers = own.peers.len().min(theirs.peers.len());
        let shared_peers = own.peers.intersection(&theirs.peers).count();
        if fewest_peers > 0 && shared_peers == 0 {
            return OriginMatch::Different(format!(
                "the members are at {}, not at {}",
                list_addresses(&own.peers),
                list_addresses(&theirs.peers)
            ));
        }
        let shares_endpoint = self.shares_endpoint(other);
        if !own.node_ids.is_empty() && !theirs.node_ids.is_empty() {
            let why = "no server has the same node id".to_owned();
            // Servers that were rebuilt at their old addresses have new ids.
            let is_rebuilt = shares_endpoint || shared_peers > 0;
            return if is_rebuilt { OriginMatch::Unknown(why) } else { OriginMatch::Different(why) };
        }
        // The address of a removed member can be given to another cluster.
        if fewest_peers > 0 && shared_peers * 2 <= fewest_peers {
            let why = format!("only {shared_peers} of {fewest_peers} members have the same address");
            return OriginMatch::Unknown(why);
        }
        if shares_endpoint {
            return OriginMatch::Same;
        }
        if own.endpoints.is_empty() || theirs.endpoints.is_empty() {
            return OriginMatch::Unknown("the endpoints are not recorded".into());
        }
        let why =
            format!("the endpoints are {}, not {}", self.describe_endpoints(), other.describe_endpoints());
        // Clusters in separate networks can have the same peer addresses, and one cluster can be reached in two ways.
        if shared_peers == 0 && own.has_comparable_endpoints(theirs) {
            OriginMatch::Different(why)
        } else {
            OriginMatch::Unknown(why)
        }
    }

    fn describe_endpoints(&self) -> String {
        let list = list_addresses(&self.traits.endpoints);
        if !self.traits.endpoint_kinds().contains(&AddressKind::Loopback) {
            return list;
        }
        format!("{list} on {}", self.traits.machine.as_deref().unwrap_or("an unknown machine"))
    }
}

impl ClusterTraits {
    fn endpoint_kinds(&self) -> BTreeSet<AddressKind> {
        self.endpoints.iter().filter_map(|endpoint| classify_address(endpoint)).collect()
    }

    /// A name, an IP address and a loopback address can all mean one server. Without `machine`, the list is that of an old
    /// manifest: it lacks the other members.
    fn has_comparable_endpoints(&self, other: &ClusterTraits) -> bool {
        let is_complete = self.machine.is_some() && other.machine.is_some();
        is_complete && self.endpoint_kinds() == other.endpoint_kinds()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum AddressKind {
    Loopback,
    Ip,
    Name,
}

fn classify_address(text: &str) -> Option<AddressKind> {
    let address = parse_address(text)?;
    Some(match (address.is_loopback(), address.has_ip()) {
        (true, _) => AddressKind::Loopback,
        (false, true) => AddressKind::Ip,
        (false, false) => AddressKind::Name,
    })
}

/// Parses a URL with any scheme or none. `None` for an address that means every interface.
fn parse_address(url: &str) -> Option<Address> {
    let bare = url.split_once("://").map_or(url, |(_, rest)| rest).to_ascii_lowercase();
    let mut address = Address::parse(&bare, false, 0).ok()?;
    if address.host == "localhost" {
        address.host = "127.0.0.1".into();
    }
    (!address.is_unspecified()).then_some(address)
}

fn collect_endpoints<'a>(urls: impl Iterator<Item = &'a String>) -> BTreeSet<String> {
    urls.filter_map(|url| parse_address(url)).map(|address| address.authority()).collect()
}

/// A loopback address between members does not say on which machine they are.
fn collect_peers<'a>(urls: impl Iterator<Item = &'a String>) -> BTreeSet<String> {
    let addresses = urls.filter_map(|url| parse_address(url));
    addresses.filter(|address| !address.is_loopback()).map(|address| address.authority()).collect()
}

fn list_addresses(addresses: &BTreeSet<String>) -> String {
    let named: Vec<&str> = addresses.iter().take(MAX_NAMED_ADDRESSES).map(String::as_str).collect();
    match addresses.len() - named.len() {
        0 => named.join(", "),
        more => format!("{} and {more} more", named.join(", ")),
    }
}

fn non_empty(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| text.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    fn origin(backend: BackendKind, id: &str, peers: &str, endpoints: &str, machine: &str) -> ClusterOrigin {
        let traits = ClusterTraits {
            peers: collect_peers(words(peers).iter()),
            endpoints: collect_endpoints(words(endpoints).iter()),
            machine: non_empty(machine),
            ..ClusterTraits::default()
        };
        ClusterOrigin { backend, name: backend.name().into(), id: non_empty(id), traits }
    }

    /// Returns the origin of an ensemble whose servers are at these hosts.
    fn ensemble(hosts: &str) -> ClusterOrigin {
        let at = |port: u16| words(hosts).iter().map(|host| format!("{host}:{port} ")).collect::<String>();
        origin(BackendKind::Zookeeper, "", &at(2888), &at(2181), "backup-host")
    }

    fn consul(datacenter: &str, id: &str, node_ids: &str, endpoints: &str) -> ClusterOrigin {
        let mut cluster = origin(BackendKind::Consul, id, "", endpoints, "backup-host");
        cluster.traits.datacenter = non_empty(datacenter);
        cluster.traits.node_ids = words(node_ids).into_iter().collect();
        cluster
    }

    #[track_caller]
    fn verdict(one: &ClusterOrigin, other: &ClusterOrigin) -> &'static str {
        let name = |found| match found {
            OriginMatch::Same => "same",
            OriginMatch::Different(_) => "different",
            OriginMatch::Unknown(_) => "unknown",
        };
        assert_eq!(name(one.compare(other)), name(other.compare(one)));
        name(one.compare(other))
    }

    #[test]
    fn an_ensemble_is_the_same_while_most_members_stay() {
        let three = ensemble("a b c");
        for hosts in ["a b c", "a b d", "a b c d e", "a"] {
            assert_eq!(verdict(&three, &ensemble(hosts)), "same", "{hosts}");
        }
        assert_eq!(verdict(&three, &ensemble("a x y")), "unknown");
        assert_eq!(verdict(&three, &ensemble("x y z")), "different");
    }

    #[test]
    fn a_dead_cluster_is_known_by_its_config_file() {
        let declared = |endpoints| origin(BackendKind::Zookeeper, "", "", endpoints, "laptop");
        assert_eq!(verdict(&ensemble("a b c"), &declared("zk://A:2181 zk://b:2181")), "same");
        assert_eq!(verdict(&ensemble("a b c"), &declared("zk://x:2181")), "different");
        assert_eq!(verdict(&ensemble("a b c"), &declared("zk://10.0.0.1:2181")), "unknown");
    }

    #[test]
    fn default_settings_on_two_machines_are_two_clusters() {
        for (backend, id) in [(BackendKind::Etcd, DEFAULT_ETCD_ID), (BackendKind::Zookeeper, "")] {
            let alone = |endpoint, machine| origin(backend, id, "http://localhost:2380", endpoint, machine);
            let first = alone("localhost:2379", "m1");
            assert_eq!(verdict(&first, &alone("http://127.0.0.1:2379", "m1")), "same");
            assert_eq!(verdict(&first, &alone("localhost:2379", "m2")), "different");
            assert_eq!(verdict(&first, &alone("localhost:2379", "")), "unknown", "an old manifest");
            assert_eq!(verdict(&alone("10.0.0.1:2379", "m1"), &alone("10.0.0.2:2379", "m1")), "different");
        }
    }

    #[test]
    fn one_chart_in_two_networks_is_not_taken_for_one_cluster() {
        let chart = |endpoint| origin(BackendKind::Etcd, "c1", "etcd-0.etcd:2380", endpoint, "m1");
        assert_eq!(verdict(&chart("prod:2379"), &chart("staging:2379")), "unknown");
        let pods =
            |platform| origin(BackendKind::Etcd, "c1", "etcd-0.etcd:2380", "etcd-0.etcd:2379", platform);
        assert!(pods("https://a:6443").is_same_or_successor(&pods("https://a:6443")));
        assert!(!pods("https://a:6443").is_same_or_successor(&pods("https://b:6443")));
        let tunnel = |peer| origin(BackendKind::Zookeeper, "", peer, "127.0.0.1:2181", "m1");
        assert_eq!(verdict(&tunnel("prod:2888"), &tunnel("staging:2888")), "different");
    }

    #[test]
    fn an_etcd_id_decides_against_but_not_alone_for() {
        let etcd = |id, peers, machine| origin(BackendKind::Etcd, id, peers, "127.0.0.1:2379", machine);
        assert_eq!(verdict(&etcd("c1", "a:2380", "m1"), &etcd("c2", "a:2380", "m1")), "different");
        assert_eq!(verdict(&etcd("c1", "a:2380", "m1"), &etcd("c1", "b:2380", "m1")), "unknown");
        assert_eq!(verdict(&etcd("c1", "a:2380", "m1"), &etcd("c1", "", "")), "same", "an old manifest");
    }

    #[test]
    fn consul_is_known_by_node_ids_and_datacenter() {
        let prod = consul("dc1", "mesh", "a b c", "10.0.0.1:8500");
        assert_eq!(verdict(&prod, &consul("", "", "c d e", "10.0.9.9:8500")), "same");
        assert_eq!(verdict(&prod, &consul("dc2", "mesh", "x", "10.0.1.1:8500")), "different", "federated");
        assert_eq!(
            verdict(&prod, &consul("dc1", "mesh", "x", "10.0.1.1:8500")),
            "unknown",
            "a restored copy"
        );
        assert_eq!(verdict(&prod, &consul("dc1", "", "x", "10.0.1.1:8500")), "different");
        assert_eq!(verdict(&prod, &consul("dc1", "", "x", "10.0.0.1:8500")), "unknown", "rebuilt");
    }

    #[test]
    fn a_description_names_the_place() {
        let cluster = consul("dc1", "", "a", "http://localhost:8500");
        assert_eq!(cluster.describe(), "consul (consul, datacenter dc1, at 127.0.0.1:8500 on backup-host)");
    }
}
