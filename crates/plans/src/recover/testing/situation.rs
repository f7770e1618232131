//! The stuck cluster that tests of plans begin with.

use crate::facts::{
    BackendKind, CommonFacts, ConsulFacts, ConsulMember, EtcdFacts, EtcdMember, EtcdStatus, FACTS_FORMAT,
    Facts, GossipServer, LogPosition, Member, MembershipSource, NativeFacts, Observed, TrailContent,
    TrailEntry, Trouble, TroubleKind, VoteRule, ZookeeperEpochFiles, ZookeeperFiles, ZookeeperReplay,
};
use crate::host::HostSpec;
use crate::offline::{EtcdFiles, FileDamage};
use crate::plan::model::OLD_CLUSTER;
use crate::plan::{LOCAL_HOST, Ownership, Position, ProcessSpec, SeenCopy, ServiceSpec};
use crate::recover::earlier_runs::EarlierRuns;
use crate::recover::situation::{ConsulSituation, EtcdSituation, Situation};
use crate::service::{ServiceManager, ServiceState};
use crate::site::{EtcdSite, MemberDisk, Site};
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// Three members, of which `n1` is left.
pub(crate) fn sample_situation() -> Situation {
    let members = ["n1", "n2", "n3"].map(sample_member);
    let native = EtcdMember {
        id: "1".into(),
        name: "n1".into(),
        endpoint: "http://n1:2379".into(),
        status: Observed::Known(EtcdStatus {
            version: "3.6.16".into(),
            cluster_id: OLD_CLUSTER.into(),
            member_id: "1".into(),
            revision: 100,
            db_size: 1 << 20,
            raft_term: 3,
            raft_index: 120,
            raft_applied: 120,
            ..EtcdStatus::default()
        }),
        ..EtcdMember::default()
    };
    let sites = members.iter().map(|member| (member.name.clone(), sample_site(&member.name)));
    Situation {
        run_id: "r1".into(),
        now: Timestamp::UNIX_EPOCH,
        quorate: "0".into(),
        cluster: "prod".into(),
        token: "token".into(),
        run_dir: "/state/r1".into(),
        run_dir_free: Observed::Known(1 << 40),
        machine: "m1".into(),
        earlier_runs: EarlierRuns::default(),
        copies: BTreeMap::new(),
        program_here: Observed::unknown("not asked"),
        sites: sites.collect(),
        missing_keys: BTreeMap::new(),
        facts: Facts {
            format: FACTS_FORMAT,
            quorate: "0".into(),
            cluster: "prod".into(),
            taken_at: Timestamp::UNIX_EPOCH,
            duration_ms: 1.0,
            common: CommonFacts {
                backend: BackendKind::Etcd,
                endpoints: Vec::new(),
                cluster_ids: vec![OLD_CLUSTER.into()],
                members: members.to_vec(),
                membership: Observed::Known(MembershipSource::Cluster),
                views: Vec::new(),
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
            },
            native: NativeFacts::Etcd(EtcdFacts {
                members: vec![native],
                kubernetes: Observed::unknown("not asked"),
                auth_enabled: Observed::Known(false),
                hashes: Observed::unknown("not asked"),
                login_refused: None,
                remembered: None,
                serves_unseen: Default::default(),
            }),
        },
        named_containers: Vec::new(),
        assumed_dead: Vec::new(),
        replacements: Vec::new(),
        abandoned: None,
        given_up: Vec::new(),
        other_disks: Default::default(),
        ends_quorum: false,
        has_login: false,
        has_certificate: false,
        account: None,
        etcd: EtcdSituation { etcdctl: vec!["etcdctl".into()], ..Default::default() },
        zookeeper: Default::default(),
        consul: ConsulSituation { can_repeat_tokens: Some(false), ..Default::default() },
        files_backup: None,
        backup_origin: None,
        alone: false,
        bump: 1000,
        for_scripts: false,
        replaces_data: false,
        ignores_backups: false,
    }
}

/// A ZooKeeper ensemble of which n1 is left.
pub(in crate::recover) fn zookeeper_situation() -> Situation {
    let mut situation = sample_situation();
    situation.facts.common.backend = BackendKind::Zookeeper;
    for member in &mut situation.facts.common.members {
        member.peer_urls = list_peer_urls(BackendKind::Zookeeper, &member.name);
    }
    for (name, site) in &mut situation.sites {
        (site.backend, site.part) = (BackendKind::Zookeeper, "version-2".into());
        if name != "n1" {
            site.disk = Observed::Known(None);
        }
    }
    give_zookeeper_files(&mut situation, "n1", 9);
    situation
}

/// Sound files with so many transactions in epoch 5. All such files are of one history.
pub(in crate::recover) fn give_zookeeper_files(situation: &mut Situation, name: &str, count: u32) {
    let to_zxid = |number: u32| 5 << 32 | u64::from(number);
    let mut files = ZookeeperFiles {
        epochs: Some(ZookeeperEpochFiles { accepted: Some(7), current: Some(5), ..Default::default() }),
        start: Some(ZookeeperReplay { last_zxid: format!("{:#x}", to_zxid(count)), ..Default::default() }),
        ..ZookeeperFiles::default()
    };
    files.landmarks.position = to_zxid(count);
    for number in 1..=count {
        let at = LogPosition { term: 5, index: to_zxid(number) };
        files.landmarks.trail.append(TrailEntry { at, content: TrailContent::Write(number) });
    }
    situation.zookeeper.server_files.insert(name.into(), Observed::Known(Box::new(files)));
}

pub(in crate::recover) fn consul_situation(bootstrap: bool) -> Situation {
    let mut situation = sample_situation();
    situation.facts.common.backend = BackendKind::Consul;
    for (name, site) in &mut situation.sites {
        (site.backend, site.part) = (BackendKind::Consul, "raft".into());
        if name != "n1" {
            site.disk = Observed::Known(None);
        }
    }
    let id = |number: u32| format!("{number:08}-0000-0000-0000-000000000000");
    for (number, member) in (1..).zip(&mut situation.facts.common.members) {
        member.id = id(number);
    }
    let server = GossipServer { id: id(2), name: "n2".into(), bootstrap, ..GossipServer::default() };
    let native = ConsulMember { id: id(1), gossip: Observed::Known(vec![server]), ..ConsulMember::default() };
    situation.facts.native =
        NativeFacts::Consul(ConsulFacts { members: vec![native], ..ConsulFacts::default() });
    situation
}

/// Gives the member a disk like that of n1, whose log ends there.
pub(in crate::recover) fn give_disk(situation: &mut Situation, name: &str, end: Position) {
    let disk = situation.sites["n1"].disk.clone();
    let site = situation.sites.get_mut(name).expect("a site");
    site.disk = disk;
    let copy =
        SeenCopy { member: name.into(), at: site.copy_dirs(), position: Some(end), stamp: "any".into() };
    situation.copies.insert(name.into(), copy);
}

pub(crate) fn list_peer_urls(backend: BackendKind, host: &str) -> Vec<String> {
    match backend {
        BackendKind::Etcd => vec![format!("http://{host}:2380")],
        BackendKind::Zookeeper => vec![format!("{host}:1"), format!("{host}:2")],
        BackendKind::Consul => vec![format!("{host}:8300")],
        BackendKind::Vault => vec![format!("{host}:8201")],
    }
}

fn sample_member(name: &str) -> Member {
    let alive = name == "n1";
    Member {
        id: name.trim_start_matches('n').to_owned(),
        name: name.to_owned(),
        voter: true,
        started: true,
        client_urls: vec![format!("http://{name}:2379")],
        peer_urls: vec![format!("http://{name}:2380")],
        endpoint: Some(format!("http://{name}:2379")),
        trouble: (!alive).then(|| Trouble::new(TroubleKind::ConnectionRefused, "")),
        reachable: alive,
        version: Observed::Known("3.6.16".into()),
        leader: if alive { Observed::Known(None) } else { Observed::unknown("dead") },
        ..Member::default()
    }
}

/// A copy whose log ends early: no server starts on it.
fn damaged_copy(name: &str) -> Box<EtcdFiles> {
    let damage = FileDamage {
        file: format!("/data/{name}/member/wal/0.wal"),
        place: "offset 8".into(),
        what: "the record is cut off".into(),
    };
    Box::new(EtcdFiles { damage: vec![damage], ..EtcdFiles::default() })
}

fn sample_site(name: &str) -> Site {
    let path = PathBuf::from(format!("/data/{name}"));
    Site {
        raft: Default::default(),
        backend: BackendKind::Etcd,
        host: LOCAL_HOST.into(),
        spec: HostSpec::Local,
        service: ServiceSpec {
            manager: ServiceManager::systemd(format!("etcd-{name}")),
            standing: ServiceState::Unit("enabled".into()),
            trace: ProcessSpec { program: "etcd".into(), path: path.clone(), data_dir: None },
        },
        running: Observed::Known(name == "n1"),
        timed_out: None,
        container_bootstraps_alone: None,
        login_refusal: None,
        about_to_start_s: None,
        locked_by: None,
        service_mismatch: None,
        consul: Default::default(),
        vault: Default::default(),
        other_data_dir: None,
        other_wal_dir: None,
        foreign_entry: None,
        is_in_use: Observed::Known(name == "n1"),
        process: (name == "n1").then_some((42, 7)),
        has_process: Some(name == "n1"),
        addresses: Default::default(),
        data_dir: path,
        part: PathBuf::new(),
        wal_dir: None,
        log_is_mount: false,
        wal_is_there: false,
        wal_unknown: None,
        identity: Observed::Known(None),
        disk: Observed::Known(Some(MemberDisk {
            db_bytes: 1 << 20,
            owner: Ownership { uid: 0, gid: 0, mode: 0o700 },
            copy: if name == "n1" {
                Observed::unknown("not read")
            } else {
                Observed::Known(damaged_copy(name))
            },
        })),
        start: Default::default(),
        boot: Observed::Known(crate::facts::BootStart::Automatic),
        server_user: None,
        mount_owners: Vec::new(),
        free: Observed::Known(1 << 40),
        program: Observed::Known(("/bin/etcd".into(), "3.6.16".into())),
        etcd: EtcdSite {
            tool: Observed::Known(("/bin/etcdutl".into(), "3.6.16".into())),
            ..EtcdSite::default()
        },
        zookeeper: Default::default(),
        liveness_probe: None,
        image_programs: Vec::new(),
    }
}
