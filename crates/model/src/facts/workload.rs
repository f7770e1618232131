//! The pods or containers in which the servers of a cluster run.

use super::{Facts, Member, Observed};
use crate::address::Address;
use crate::profile::JoinMethod;
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Workload {
    /// The URL of the API server or of the container engine. The names of the members mean something only there.
    pub place: String,
    pub containers: Vec<ServerContainer>,
    /// `None` for Docker.
    pub stateful_set: Option<StatefulSet>,
}

/// A pod, also one that its StatefulSet has yet to create, or a container.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ServerContainer {
    pub name: String,
    /// What its settings call its server.
    pub member_name: String,
    /// Its names and addresses, in lower case. A name that ends with `.svc` stands for itself in every cluster domain.
    pub hosts: Vec<String>,
    pub node: Option<String>,
    /// `Known(None)` if its node has no zone.
    pub zone: Observed<Option<String>>,
    pub storage: Observed<DataStorage>,
    /// When the claim with its data was created.
    pub volume_created_at: Option<Timestamp>,
    /// Whether Services send clients to the pod. Only pods have this.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub is_ready: Option<bool>,
    /// How often the kubelet has restarted the server. Only pods have this.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restarts: Option<u64>,
}

/// Where a server has its data; the least durable kind comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DataStorage {
    Memory,
    /// The data is in the container itself, not on a volume.
    Container,
    /// `emptyDir`, or another volume that ends with its pod.
    PodVolume,
    /// A volume of Docker without a name.
    AnonymousVolume,
    Durable,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct StatefulSet {
    pub name: String,
    /// The pods have another owner, or none. Then this has only what their own specs show.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_stand_in: bool,
    /// They are static pods, which no drain evicts.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_static: bool,
    /// The beginning of a command about it, such as `kubectl -n milvus`.
    pub kubectl: String,
    pub created_at: Option<Timestamp>,
    /// A recovery has given the data to the claims that were created until then.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub filled_until: Option<Timestamp>,
    /// The id that the cluster had then.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub filled_cluster: Option<String>,
    /// The number of replicas has not changed since this time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scaled_at: Option<Timestamp>,
    /// `podManagementPolicy: OrderedReady`.
    pub is_ordered: bool,
    /// `whenScaled: Delete`.
    pub deletes_claims_on_scale_down: bool,
    /// `whenDeleted: Delete`.
    pub deletes_claims_with_itself: bool,
    pub liveness: Observed<QuorumNeed>,
    pub readiness: Observed<QuorumNeed>,
    /// Seconds after a start in which no pod is ready, because its probes wait.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub probe_delay_s: Option<u64>,
    /// Whether its preStop hook removes the member from the cluster.
    pub removes_on_stop: Observed<bool>,
    /// The disruption budgets that select the StatefulSet's pods.
    pub budgets: Observed<Vec<DisruptionBudget>>,
    /// Why the claims were not read.
    pub unread_claims: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub chart: Option<KnownChart>,
    /// The run that holds its pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub run: Option<super::OpenRun>,
}

/// A published Helm chart whose values quorate can name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum KnownChart {
    BitnamiEtcd,
    /// Bitnami's as a subchart, with an image of its own.
    MilvusEtcd,
    BitnamiZookeeper,
    HashicorpConsul,
    PulsarZookeeper,
    /// A chart in the facts of a later release that this release does not know.
    #[serde(other)]
    Other,
}

/// Whether a probe fails without a quorum. Its text is not kept: it can have a password.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum QuorumNeed {
    /// The probe never needs a quorum, or there is no probe.
    Never,
    /// etcd answers nothing at its client port from its start until it has a leader.
    AfterRestart,
    Always,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DisruptionBudget {
    pub name: String,
    /// How many pods may be evicted at a time, while all are ready.
    pub allowed: u64,
}

/// `hosts` are those of a [`ServerContainer`].
pub fn is_among_hosts(hosts: &[String], host: &str) -> bool {
    let host = host.trim_end_matches('.').to_ascii_lowercase();
    hosts.iter().any(|own| {
        host.strip_prefix(own.as_str())
            .is_some_and(|domain| domain.is_empty() || own.ends_with(".svc") && domain.starts_with('.'))
    })
}

/// Claims that were created within this time of each other were not replaced one after the other.
const TOGETHER: SignedDuration = SignedDuration::from_mins(2);

/// A StatefulSet with Parallel creates its claims within this time.
const FIRST_CLAIMS: SignedDuration = SignedDuration::from_secs(10);

const NODES_IN_FLIGHT: u64 = 2;

/// With OrderedReady, each claim waits until the pod before it is ready.
const ORDERED_CLAIMS: SignedDuration = SignedDuration::from_mins(15);

/// A majority of the pods whose claims were created together, later than the cluster.
#[derive(Debug, PartialEq)]
pub struct NewVolumes<'a> {
    pub new: Vec<&'a ServerContainer>,
    /// The containers that had their claims before.
    pub old: Vec<&'a ServerContainer>,
    pub created_at: Timestamp,
    /// False if a StatefulSet that was scaled up, or that starts its pods in order, looks the same.
    pub replace_others: bool,
}

impl NewVolumes<'_> {
    /// A cluster that serves on new volumes is in doubt for this long.
    pub fn is_recent(&self, now: Timestamp) -> bool {
        now.duration_since(self.created_at) < SignedDuration::from_hours(24)
    }
}

fn parse_address(url: &str) -> Option<Address> {
    Address::parse(url.rsplit("://").next()?, false, 1).ok()
}

impl Workload {
    pub fn find_chart(&self) -> Option<KnownChart> {
        self.stateful_set.as_ref()?.chart
    }

    /// Whether all etcd members serve as another cluster than the last run left. A member changes its cluster only with new data.
    pub fn is_cluster_replaced(&self, facts: &Facts) -> bool {
        let filled = self.stateful_set.as_ref().and_then(|set| set.filled_cluster.as_ref());
        facts.native.etcd().is_some()
            && matches!((filled, &facts.common.cluster_ids[..]), (Some(before), [now]) if before != now)
            && facts.common.reachable_members().count() == self.containers.len()
    }

    /// Whether its host is one of the containers. quorate connects to no other.
    pub fn has_url(&self, url: &str) -> bool {
        self.find_container_at(url).is_some()
    }

    pub fn find_container_at(&self, url: &str) -> Option<&ServerContainer> {
        let address = parse_address(url)?;
        self.containers.iter().find(|one| is_among_hosts(&one.hosts, &address.host))
    }

    /// An IP address comes last: a new pod can get that of a lost one.
    pub fn find_container(&self, member: &Member) -> Option<&ServerContainer> {
        let urls = member.peer_urls.iter().chain(&member.endpoint);
        let addresses: Vec<Address> = urls.filter_map(|url| parse_address(url)).collect();
        let at = |is_ip: bool| {
            let mut hosts = addresses.iter().filter(|address| address.has_ip() == is_ip);
            hosts.find_map(|address| {
                self.containers.iter().find(|container| is_among_hosts(&container.hosts, &address.host))
            })
        };
        let named = self.containers.iter().find(|container| container.member_name == member.name);
        named.or_else(|| at(false)).or_else(|| at(true))
    }

    /// For a container whose member follows a leader. etcd and ZooKeeper let it do that with other data, if the ends of the logs fit.
    pub fn has_data_of_leader(&self, container: &ServerContainer, facts: &Facts) -> bool {
        let Some(zookeeper) = facts.native.zookeeper() else {
            return facts.common.backend.profile().members.joining == JoinMethod::ByGossip;
        };
        let (mut own, mut others) = (None, Vec::new());
        for server in zookeeper.responding_members() {
            let nodes = server.srvr.known().and_then(|srvr| srvr.nodes);
            match facts.common.find_member(&server.id).and_then(|member| self.find_container(member)) {
                Some(found) if found.name == container.name => own = nodes,
                _ => others.extend(nodes),
            }
        }
        // Clients write between the answers.
        own.zip(others.into_iter().max()).is_some_and(|(own, most)| own <= most + NODES_IN_FLIGHT)
    }

    /// The containers are in the order of their ordinals.
    pub fn find_new_volumes(&self) -> Option<NewVolumes<'_>> {
        let times = || self.containers.iter().filter_map(|container| container.volume_created_at);
        let set = self.stateful_set.as_ref()?;
        let first = times().chain(set.created_at).min().max(set.filled_until)?;
        let mut starts: Vec<Timestamp> =
            times().filter(|at| at.duration_since(first) > FIRST_CLAIMS).collect();
        starts.sort();
        starts.into_iter().find_map(|created_at| {
            let age =
                |container: &ServerContainer| Some(container.volume_created_at?.duration_since(created_at));
            let is_new =
                |one: &ServerContainer| age(one).is_some_and(|age| !age.is_negative() && age <= TOGETHER);
            let is_old = |one: &ServerContainer| age(one).is_some_and(|age| age.is_negative());
            let new: Vec<&ServerContainer> = self.containers.iter().filter(|one| is_new(one)).collect();
            let old: Vec<&ServerContainer> = self.containers.iter().filter(|one| is_old(one)).collect();
            let delay = if set.is_ordered { ORDERED_CLAIMS } else { FIRST_CLAIMS };
            let replace_others = old.is_empty()
                || set.scaled_at.is_some_and(|at| created_at.duration_since(at) > delay)
                || self.containers.iter().skip_while(|one| !is_new(one)).any(is_old);
            (new.len() * 2 > self.containers.len()).then_some(NewVolumes {
                new,
                old,
                created_at,
                replace_others,
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pod_has_its_name_in_every_cluster_domain() {
        let hosts = ["e-1.h.ns.svc".to_owned(), "e-1".to_owned()];
        for own in ["e-1", "E-1.h.ns.svc", "e-1.h.ns.svc.cluster.local", "e-1.h.ns.svc.corp."] {
            assert!(is_among_hosts(&hosts, own), "{own}");
        }
        for other in ["e-10", "e-1.h.other.svc", "e-1.h.ns.svcs", "e-1.example.org"] {
            assert!(!is_among_hosts(&hosts, other), "{other}");
        }
    }

    #[test]
    fn new_volumes_are_a_majority_that_was_created_together() {
        let find = |seconds: &[i64]| {
            let at = |second: &i64| Timestamp::from_second(*second).ok();
            let pod = |second| ServerContainer { volume_created_at: at(second), ..Default::default() };
            let stateful_set = Some(StatefulSet { created_at: at(&0), ..Default::default() });
            let workload = Workload {
                containers: seconds.iter().map(pod).collect(),
                stateful_set,
                ..Default::default()
            };
            workload.find_new_volumes().map(|found| (found.new.len(), found.old.len(), found.replace_others))
        };
        assert_eq!(find(&[0, 1, 2]), None);
        assert_eq!(find(&[9000, 1, 2]), None, "one was replaced");
        assert_eq!(find(&[9000, 9500, 9900]), None, "one after the other");
        assert_eq!(find(&[9000, 9001, 2]), Some((2, 1, true)));
        assert_eq!(find(&[9000, 1, 9030]), Some((2, 1, true)));
        assert_eq!(find(&[9000, 9001, 9002]), Some((3, 0, true)));
        assert_eq!(find(&[0, 9000, 9001]), Some((2, 1, false)), "or scaled up");
        assert_eq!(find(&[0, 60, 120]), Some((2, 1, false)), "or started in order");
    }

    #[test]
    fn the_last_pods_replace_others_if_the_stateful_set_was_not_scaled_then() {
        let replaces = |scaled: i64, is_ordered| {
            let at = |second| Timestamp::from_second(second).ok();
            let pod = |second| ServerContainer { volume_created_at: at(second), ..Default::default() };
            let set =
                StatefulSet { created_at: at(0), scaled_at: at(scaled), is_ordered, ..Default::default() };
            let containers = [0, 9000, 9001].map(pod).into();
            let workload = Workload { containers, stateful_set: Some(set), ..Default::default() };
            workload.find_new_volumes().is_some_and(|found| found.replace_others)
        };
        assert!(replaces(0, false) && replaces(0, true) && replaces(8900, false));
        assert!(!replaces(8999, false) && !replaces(8900, true) && !replaces(9500, false));
    }
}
