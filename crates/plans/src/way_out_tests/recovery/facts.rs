//! What the servers of the world answer, and what `check` finds on their hosts.

use super::emergency::{make_member_id, name_id_file};
use super::world::{World, find_ip, has_data, read_host, read_name};
use crate::facts::*;
use crate::plan::model::find_data_dir;
use crate::plan::model::replication::Replica;
use crate::recover::testing::{list_peer_urls, sample_situation};
use jiff::Timestamp;

pub(super) fn make_endpoint(backend: BackendKind, host: &str) -> String {
    let scheme = if backend == BackendKind::Zookeeper { "" } else { "http://" };
    format!("{scheme}{host}:2379")
}

/// A restore takes its new numbers from the clock, and asks for a statement if that is implausible.
pub(super) fn read_clock() -> Timestamp {
    "2027-01-01T00:00:00Z".parse().expect("a time")
}

impl World {
    pub(super) fn name_cluster(&self) -> &'static str {
        if self.original.is_empty() { "prod" } else { "staging" }
    }

    pub(super) fn read_id_file(&self, name: &str) -> Option<String> {
        let file = find_data_dir(name).join(name_id_file(self.state.backend)?);
        Some(self.state.paths.get(&file)?.trim().to_owned())
    }

    /// Like a real look, it remembers the voters.
    pub(super) fn observe(&mut self) -> Facts {
        let backend = self.state.backend;
        let source = match self.find_reported_voters() {
            Some(voters) => {
                self.remembered = Some(voters);
                MembershipSource::Cluster
            }
            None if self.remembered.is_some() => MembershipSource::Remembered { seen_at: read_clock() },
            None => MembershipSource::Declared,
        };
        let members: Vec<Member> = match &self.remembered {
            Some(voters) => voters.iter().map(|url| self.describe_member(url, true)).collect(),
            None => self.declared.iter().map(|name| self.describe_member(name, false)).collect(),
        };
        let answering = || members.iter().filter(|member| member.reachable);
        let mut facts =
            Facts { cluster: self.name_cluster().into(), taken_at: read_clock(), ..sample_situation().facts };
        facts.native = match backend {
            BackendKind::Etcd => NativeFacts::Etcd(EtcdFacts {
                members: answering().map(|member| self.describe_etcd(member)).collect(),
                ..facts.native.etcd().expect("the sample is of etcd").clone()
            }),
            BackendKind::Zookeeper => NativeFacts::Zookeeper(ZookeeperFacts::default()),
            BackendKind::Consul => NativeFacts::Consul(ConsulFacts {
                members: answering().map(|member| self.describe_consul(member, &members)).collect(),
                ..ConsulFacts::default()
            }),
            BackendKind::Vault => NativeFacts::Vault(VaultFacts { has_token: true, ..VaultFacts::default() }),
        };
        let common = &mut facts.common;
        let ids = answering().filter_map(|member| self.state.served_cluster(&member.name));
        common.cluster_ids = ids.filter(|_| backend == BackendKind::Etcd).collect();
        common.cluster_ids.dedup();
        common.machines =
            self.declared.iter().map(|name| (name.clone(), self.describe_machine(name))).collect();
        let to_server = |host: &String| ForeignServer {
            endpoint: make_endpoint(backend, host),
            is_retired: true,
            ..ForeignServer::default()
        };
        common.foreign_servers = self.returned.iter().map(to_server).collect();
        common.forming = self.describe_forming();
        common.runs.clone_from(&self.open_runs);
        (common.backend, common.members, common.membership) = (backend, members, Observed::Known(source));
        facts
    }

    /// Empty Consul servers that wait for each other, where no other one answers.
    fn describe_forming(&self) -> Option<FormingCluster> {
        let answering: Vec<&String> = self.declared.iter().filter(|name| self.answers(name)).collect();
        let waits = |name: &&String| self.find_replica(name).is_some_and(|replica| replica.is_sealed);
        let is_forming =
            self.state.backend == BackendKind::Consul && !answering.is_empty() && answering.iter().all(waits);
        is_forming.then(|| FormingCluster {
            answering: answering.len(),
            seen: answering.len(),
            expected: vec![self.declared.len() as u64],
            unseen: self.declared.len() - answering.len(),
            had_cluster_at: Some(read_clock()),
            ..FormingCluster::default()
        })
    }

    /// ZooKeeper reports them only with a leader.
    fn find_reported_voters(&self) -> Option<Vec<String>> {
        let tells = |name: &&String| {
            self.answers(name)
                && (self.state.backend != BackendKind::Zookeeper || self.state.has_leader(name))
        };
        let replicas = self.declared.iter().filter(tells).filter_map(|name| self.find_replica(name));
        let newest = replicas.filter(|one| !one.is_sealed).max_by_key(|one| one.position())?;
        newest.voters.is_some().then(|| self.list_member_urls(newest))
    }

    /// The voters, and the learner of a new cluster of etcd.
    pub(super) fn list_member_urls(&self, replica: &Replica) -> Vec<String> {
        let learners = self.state.listed.keys().filter(|url| !replica.is_old && self.is_learner(url));
        replica.voters.iter().flatten().chain(learners).cloned().collect()
    }

    pub(super) fn is_learner(&self, url: &str) -> bool {
        self.state.listed.get(url) == Some(&false)
    }

    fn describe_member(&self, url: &str, is_listed: bool) -> Member {
        let (backend, name, host) = (self.state.backend, &*read_name(url), read_host(url));
        let path = self.state.find_data_path(name);
        let quorum = self.state.list_quorums().into_iter().find(|quorum| quorum.contains(&path));
        let find_id = |name: &str| self.read_id_file(name).unwrap_or_else(|| make_member_id(backend, name));
        let leads = |other: &&String| {
            let path = self.state.find_data_path(other);
            self.state.leaders.contains(&path) && quorum.as_ref().is_some_and(|quorum| quorum.contains(&path))
        };
        let leader = self.declared.iter().find(leads);
        let trouble = match () {
            // An empty Consul server has a new node id.
            () if backend == BackendKind::Consul
                && self.runs(name)
                && self.find_replica(name).is_some_and(|one| one.is_sealed) =>
            {
                Some(TroubleKind::AddressUnknown)
            }
            () if self.answers(name) => None,
            () if self.runs(name) => Some(TroubleKind::NoAnswer),
            () if self.is_up(name) => Some(TroubleKind::ConnectionRefused),
            () => Some(TroubleKind::ConnectTimeout),
        };
        let sealed = self.find_replica(name).filter(|one| one.is_sealed && backend == BackendKind::Vault);
        Member {
            id: if is_listed { find_id(name) } else { String::new() },
            name: name.to_owned(),
            voter: !self.is_learner(url),
            started: true,
            role: match (leader, sealed) {
                _ if trouble.is_some() => Role::Unknown,
                (_, Some(replica)) if replica.log.is_empty() => Role::Uninitialized,
                (_, Some(_)) => Role::Sealed,
                (Some(leader), _) if leader == name => Role::Leader,
                (Some(_), _) => Role::Follower,
                (None, _) => Role::Leaderless,
            },
            client_urls: vec![make_endpoint(backend, host)],
            peer_urls: if is_listed { list_peer_urls(backend, host) } else { Vec::new() },
            endpoint: Some(make_endpoint(backend, name)),
            own_peer_url: (host != name && self.runs(name) && backend != BackendKind::Zookeeper)
                .then(|| list_peer_urls(backend, name).concat()),
            reachable: trouble.is_none(),
            trouble: trouble.map(|kind| Trouble::new(kind, "")),
            version: Observed::Known("3.6.16".into()),
            leader: match self.runs(name) {
                true => Observed::Known(leader.map(|leader| find_id(leader))),
                false => Observed::unknown("it does not answer"),
            },
            quorum_read: match leader {
                Some(_) => Observed::Known(QuorumRead::Served { ms: 1.0 }),
                None => Observed::unknown("it has no leader"),
            },
            ..Member::default()
        }
    }

    fn describe_etcd(&self, member: &Member) -> EtcdMember {
        let replica = self.find_replica(&member.name).cloned().unwrap_or_default();
        let status = EtcdStatus {
            version: "3.6.16".into(),
            cluster_id: self.state.served_cluster(&member.name).unwrap_or_default(),
            member_id: member.id.clone(),
            revision: 1 + replica.writes().count() as u64,
            db_size: 1 << 20,
            leader: member.leader.known().cloned().flatten(),
            raft_term: replica.term,
            raft_index: replica.position().index,
            raft_applied: replica.position().index,
            ..EtcdStatus::default()
        };
        EtcdMember {
            id: member.id.clone(),
            name: member.name.clone(),
            endpoint: make_endpoint(self.state.backend, &member.name),
            status: Observed::Known(status),
            ..EtcdMember::default()
        }
    }

    fn describe_consul(&self, member: &Member, all: &[Member]) -> ConsulMember {
        let replica = self.find_replica(&member.name).cloned().unwrap_or_default();
        let gossip = all.iter().map(|other| GossipServer {
            id: other.id.clone(),
            name: other.name.clone(),
            gossip_address: format!("{}:8301", other.name),
            ..GossipServer::default()
        });
        let raft = RaftStats {
            term: replica.term,
            last_log_term: replica.position().term,
            last_log_index: replica.position().index,
            commit_index: if self.starts.contains_key(&member.name) { 0 } else { replica.position().index },
            last_contact_ms: Some(1e5),
            ..RaftStats::default()
        };
        ConsulMember {
            id: member.id.clone(),
            name: member.name.clone(),
            endpoint: make_endpoint(self.state.backend, &member.name),
            raft: Observed::Known(raft),
            gossip: Observed::Known(gossip.collect()),
            ..ConsulMember::default()
        }
    }

    /// The members that serve without the data of this stopped one.
    fn list_later_histories(&self, name: &str) -> Vec<String> {
        let is_ahead = !self.runs(name)
            && self.find_replica(name).is_some_and(has_data)
            && self.find_serving().is_none();
        self.declared.iter().filter(|other| is_ahead && self.state.has_leader(other)).cloned().collect()
    }

    fn describe_machine(&self, name: &str) -> Observed<MemberMachine> {
        if !self.is_up(name) {
            return Observed::unknown("its host cannot be reached");
        }
        let activity = match () {
            () if self.runs(name) => ServerActivity::Running,
            () if self.is_in_crash_loop(name) => ServerActivity::Restarting,
            () => ServerActivity::Stopped,
        };
        Observed::Known(MemberMachine {
            ssh: Some(name.to_owned()),
            addresses: vec![find_ip(name)],
            activity: Observed::Known(activity),
            data_dir: Some(find_data_dir(name).display().to_string()),
            disk: Observed::Known(DiskState {
                has_data: self.state.cluster_at(&find_data_dir(name)).is_some(),
                free_bytes: Some(if self.full.contains(name) { 0 } else { 1 << 40 }),
                is_damaged: Some(self.is_damaged(name)),
                ..DiskState::default()
            }),
            start: Some(StartFacts {
                data_dir: find_data_dir(name).display().to_string(),
                has_data: Observed::Known(self.state.cluster_at(&find_data_dir(name)).is_some()),
                later_histories: self.list_later_histories(name),
                ..StartFacts::default()
            }),
            ..MemberMachine::default()
        })
    }
}
