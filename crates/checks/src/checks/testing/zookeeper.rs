//! A healthy ZooKeeper ensemble for table tests, and functions that change it.

use super::{TestFacts, certificate, healthy_latency, listener};
use crate::facts::*;
use std::collections::BTreeMap;

/// Files of a server with a damaged snapshot: once with the readable part of its tree, once with nothing.
pub fn damaged_snapshot_files() -> [ZookeeperFiles; 2] {
    let snapshot = ZookeeperSnapshotFile {
        file: "snapshot.8e".into(),
        state: ZookeeperFileState::Damaged,
        ..ZookeeperSnapshotFile::default()
    };
    let tree = ZookeeperTree { file: snapshot.file.clone(), ..ZookeeperTree::default() };
    let files =
        |tree| ZookeeperFiles { snapshots: vec![snapshot.clone()], tree, ..ZookeeperFiles::default() };
    [files(Some(tree)), files(None)]
}

/// A healthy ZooKeeper 3.9.7 ensemble of `n` servers `n1`…, ids `1`…; `n1` leads. TLS everywhere; the
/// AdminServers listen on loopback only.
pub fn zookeeper_ensemble(n: usize) -> TestFacts {
    let ids: Vec<String> = (1..=n).map(|i| i.to_string()).collect();
    let members: Vec<Member> = ids.iter().map(|id| zookeeper_common_member(id)).collect();
    let config = ensemble_config(&ids);
    let listed: BTreeMap<String, ListedMember> = members
        .iter()
        .map(|m| {
            let listed = ListedMember {
                name: m.name.clone(),
                voter: true,
                peer_urls: m.peer_urls.clone(),
                client_urls: m.client_urls.clone(),
            };
            (m.id.clone(), listed)
        })
        .collect();
    let endpoint = |m: &Member| Endpoint {
        url: m.endpoint.clone().unwrap_or_default(),
        origin: EndpointOrigin::Given,
        reach: Reachability::Answered { ms: 1.0 },
        member_id: Some(m.id.clone()),
        shared_by: Vec::new(),
        cluster_id: None,
    };
    let view = |id: &String| MembershipView {
        source: id.clone(),
        interface: "client".into(),
        members: listed.clone(),
    };
    TestFacts(Facts {
        format: FACTS_FORMAT,
        quorate: "test".into(),
        cluster: "sample".into(),
        taken_at: "2026-11-24T12:00:00Z".parse().expect("a valid time"),
        duration_ms: 1.0,
        common: CommonFacts {
            backend: BackendKind::Zookeeper,
            endpoints: members.iter().map(endpoint).collect(),
            cluster_ids: vec![],
            membership: Observed::Known(MembershipSource::Cluster),
            views: ids.iter().map(view).collect(),
            own_certificate: None,
            api_server_certificates: Default::default(),
            zones_declared: false,
            backups: None,
            data_dirs: Default::default(),
            machines: Default::default(),
            votes: VoteRule::Majority,
            forming: None,
            relayed_leader: None,
            foreign_servers: Vec::new(),
            silent_retired: Vec::new(),
            activity: None,
            workload: None,
            runs: Vec::new(),
            drills: None,
            baseline: None,
            unlisted: Vec::new(),
            members,
        },
        native: NativeFacts::Zookeeper(ZookeeperFacts {
            relayed_followers: None,
            remembered: None,
            is_keeper: false,
            members: ids.iter().map(|id| zookeeper_member(id, &config)).collect(),
            addresses_given: n,
            root_open: Observed::Known(false),
            root_digest: Observed::Known(false),
            quorum_port: Observed::Known(ZookeeperQuorumPort {
                address: "10.0.0.1:2888".into(),
                open: true,
                tls: true,
                own_machine: false,
            }),
        }),
    })
}

fn zookeeper_common_member(id: &str) -> Member {
    let listeners = [(ListenerKind::Client, 2281), (ListenerKind::Peer, 3888)];
    let served = |kind, port| Listener {
        chain: Observed::Known(vec![certificate(&format!("10.0.0.{id}"))]),
        ..listener(id, kind, port)
    };
    Member {
        id: id.into(),
        name: format!("n{id}"),
        voter: true,
        started: true,
        role: if id == "1" { Role::Leader } else { Role::Follower },
        client_urls: vec![format!("10.0.0.{id}:2281")],
        peer_urls: vec![format!("10.0.0.{id}:2888"), format!("10.0.0.{id}:3888")],
        endpoint: Some(format!("10.0.0.{id}:2281")),
        reachable: true,
        version: Observed::Known("3.9.7".into()),
        leader: Observed::Known(Some("1".into())),
        term: Observed::Known(1),
        quorum_read: Observed::Known(QuorumRead::Served { ms: 1.0 }),
        log_sync: Observed::Known(healthy_latency()),
        store_commit: Observed::unknown("ZooKeeper keeps its znodes in memory"),
        clock: Observed::Known(ClockOffset { offset_ms: 0.2, uncertainty_ms: 500.0 }),
        listeners: listeners.iter().map(|(kind, port)| served(*kind, *port)).collect(),
        ..Member::default()
    }
}

fn ensemble_config(ids: &[String]) -> ZookeeperConfig {
    let server = |id: &String| ZookeeperServer {
        quorum: format!("10.0.0.{id}:2888"),
        election: format!("10.0.0.{id}:3888"),
        client: None,
        secure_client: None,
        observer: false,
    };
    ZookeeperConfig {
        version: Some(0),
        servers: ids.iter().map(|id| (id.clone(), server(id))).collect(),
        ..ZookeeperConfig::default()
    }
}

fn settings_map(pairs: &[(&str, &str)]) -> Observed<BTreeMap<String, String>> {
    Observed::Known(pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect())
}

fn zookeeper_member(id: &str, config: &ZookeeperConfig) -> ZookeeperMember {
    let leads = id == "1";
    let zxid = (1 << 32) | 1000;
    let numbers = [
        ("uptime", 3_600_000.0),
        ("looking_count", 1.0),
        ("election_time_cnt", 1.0),
        ("election_time_sum", 250.0),
        ("election_time_max", 250.0),
        ("stale_sessions_expired", 3.0),
        ("connection_drop_count", 40.0),
        ("open_file_descriptor_count", 100.0),
        ("max_file_descriptor_count", 1000.0),
        ("digest_mismatches_count", 0.0),
        ("synced_followers", 2.0),
        ("quorum_size", 3.0),
        ("pending_syncs", 0.0),
        ("throttled_ops", 0.0),
        ("large_requests_rejected", 0.0),
        ("stale_requests_dropped", 0.0),
        ("connection_rejected", 0.0),
        ("tls_handshake_exceeded", 0.0),
        ("unrecoverable_error_count", 0.0),
        ("approximate_data_size", 1000.0),
        ("watch_count", 0.0),
        ("fsynctime_max", 5.0),
        ("jvm_memory_bytes_used_heap", 4e8),
        ("jvm_memory_bytes_max_heap", 1e9),
        ("jvm_pause_time_ms_cnt", 7200.0),
        ("jvm_pause_time_ms_max", 20.0),
        ("jvm_pause_time_ms_p99", 2.0),
    ];
    ZookeeperMember {
        id: id.into(),
        name: format!("n{id}"),
        endpoint: format!("10.0.0.{id}:2281"),
        not_serving: false,
        srvr: Observed::Known(ZookeeperSrvr {
            is_keeper: false,
            version: "3.9.7".into(),
            mode: if leads { "leader" } else { "follower" }.into(),
            read_only: false,
            zxid,
            nodes: Some(10),
            connections: Some(3),
            received: Some(10_000),
            outstanding: Some(0),
            latency_avg_ms: Some(0.3),
            latency_max_ms: Some(9.0),
        }),
        zxid: Observed::Known(zxid),
        zxid_before: Observed::Known(zxid),
        config: Observed::Known(config.clone()),
        metrics: Observed::Known(ZookeeperMetrics {
            source: "mntr".into(),
            read_at: "2026-11-24T12:00:00Z".parse().expect("a valid time"),
            numbers: numbers.iter().map(|(name, value)| ((*name).to_owned(), *value)).collect(),
        }),
        digest_matches_again: false,
        window: Observed::unknown("there is no earlier look to compare with"),
        longer_windows: Vec::new(),
        settings: ZookeeperSettings {
            properties: settings_map(&[
                ("admin.serverAddress", "127.0.0.1"),
                ("client.certReload", "true"),
                ("db.autocreate", "false"),
                ("fips-mode", "false"),
            ]),
            running: settings_map(&[
                ("dataDir", "/var/lib/zk"),
                ("dataLogDir", "/txn/zk"),
                ("tickTime", "2000"),
                ("maxClientCnxns", "60"),
            ]),
            file: settings_map(&[
                ("autopurge.purgeInterval", "24"),
                ("initLimit", "10"),
                ("sslQuorumReloadCertFiles", "true"),
                ("syncLimit", "5"),
            ]),
            expected: true,
        },
        admin: Observed::Known(ZookeeperAdmin {
            url: "http://127.0.0.1:8080".into(),
            loopback: true,
            listens_loopback: Some(true),
            leaks: vec![],
            leader: Some("1".into()),
            busiest: Observed::Known(Some(ZookeeperClient { address: "10.0.1.1".into(), connections: 3 })),
        }),
        answers_any_word: Observed::Known(false),
        snapshot: Observed::Known(ZookeeperSnapshot { zxid: 1 << 32, age_seconds: Some(3600.0) }),
        here: Observed::Known(ZookeeperLocalFacts {
            peer_files: None,
            directories: [("dataDir", "/var/lib/zk", 1), ("dataLogDir", "/txn/zk", 2)]
                .map(|(key, path, device)| ZookeeperDirectory {
                    key: key.into(),
                    device,
                    room: DataDir {
                        path: path.into(),
                        free_bytes: 80 << 30,
                        total_bytes: 100 << 30,
                        used_bytes: 1 << 30,
                        ..DataDir::default()
                    },
                })
                .into(),
            exposed: vec![],
            swapped_bytes: Some(0),
            max_heap_bytes: None,
            memory: None,
            snapshot: None,
            start: start_files(id, config),
            stores: BTreeMap::new(),
            files: None,
        }),
    }
}

/// Files from which the server can start again.
fn start_files(id: &str, config: &ZookeeperConfig) -> ZookeeperStartFiles {
    let line = |(id, server): (&String, &ZookeeperServer)| {
        let election = server.election.rsplit_once(':').map_or("", |(_, port)| port);
        (format!("server.{id}"), format!("{}:{election}:participant;2181", server.quorum))
    };
    let timing = [("dataDir", "/var/lib/zk"), ("initLimit", "10"), ("syncLimit", "5")];
    let timing = timing.map(|(key, value)| (key.to_owned(), value.to_owned()));
    ZookeeperStartFiles {
        file: config.servers.iter().map(line).chain(timing).collect(),
        dynamic: None,
        myid: Some(id.to_owned()),
        left_over: None,
    }
}

/// A known value, to change.
fn known_mut<T>(observed: &mut Observed<T>) -> &mut T {
    match observed {
        Observed::Known(value) => value,
        Observed::Unknown(why) => unreachable!("the sample has none: {why}"),
    }
}

fn set_entry(observed: &mut Observed<BTreeMap<String, String>>, key: &str, value: Option<&str>) {
    match value {
        Some(value) => known_mut(observed).insert(key.into(), value.into()),
        None => known_mut(observed).remove(key),
    };
}

impl TestFacts {
    pub fn zookeeper_facts_mut(&mut self) -> &mut ZookeeperFacts {
        match &mut self.0.native {
            NativeFacts::Zookeeper(zookeeper) => zookeeper,
            other => unreachable!("no ensemble: {other:?}"),
        }
    }

    /// The named server's facts.
    pub fn zookeeper_member_mut(&mut self, name: &str) -> &mut ZookeeperMember {
        let mut members = self.zookeeper_facts_mut().members.iter_mut();
        members.find(|m| m.name == name).expect("a server of that name")
    }

    /// The named server's `srvr`.
    pub fn srvr_mut(&mut self, name: &str) -> &mut ZookeeperSrvr {
        known_mut(&mut self.zookeeper_member_mut(name).srvr)
    }

    /// The named server's metrics.
    pub fn zookeeper_metrics_mut(&mut self, name: &str) -> &mut BTreeMap<String, f64> {
        &mut known_mut(&mut self.zookeeper_member_mut(name).metrics).numbers
    }

    /// The facts of the named server's machine.
    pub fn zookeeper_local_mut(&mut self, name: &str) -> &mut ZookeeperLocalFacts {
        known_mut(&mut self.zookeeper_member_mut(name).here)
    }

    /// Sets or removes a property of the named server.
    pub fn set_property(&mut self, name: &str, key: &str, value: Option<&str>) {
        set_entry(&mut self.zookeeper_member_mut(name).settings.properties, key, value);
    }

    /// Sets or removes a line of the named server's file.
    pub fn set_file_setting(&mut self, name: &str, key: &str, value: Option<&str>) {
        set_entry(&mut self.zookeeper_member_mut(name).settings.file, key, value);
    }
}
