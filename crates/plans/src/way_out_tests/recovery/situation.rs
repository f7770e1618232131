//! What a planner reads on the hosts of the world, and in a backup.

use super::emergency::make_member_id;
use super::facts::{make_endpoint, read_clock};
use super::world::{REPOSITORY, World, find_ip, read_host, read_name};
use crate::error::format_err;
use crate::facts::*;
use crate::host::HostSpec;
use crate::offline::{ClusterOrigin, EtcdFilesKind, EtcdStoredMember, FileDamage, LogPosition};
use crate::plan::model::replication::Replica;
use crate::plan::model::voter_lists::find_zoo_cfg;
use crate::plan::model::{OLD_CLUSTER, find_data_dir};
use crate::plan::run_files::{BEGUN, run_path};
use crate::plan::{Ownership, Position, SeenCopy};
use crate::recover::backup_origin::BackupOrigin;
use crate::recover::earlier_runs::{EarlierRuns, StartMarker, UnfinishedRun};
use crate::recover::etcd::GivenSnapshot;
use crate::recover::situation::{GivenBackup, Situation};
use crate::recover::testing::{list_peer_urls, sample_situation};
use crate::site::{MemberDisk, ServerConfig, Site, UnusableData};
use crate::way_out_tests::operator::{BACKUP, Options};
use std::path::Path;

const OWNER: Ownership = Ownership { uid: 0, gid: 0, mode: 0o755 };

impl World {
    /// `ended`: the runs whose journals say that they are over.
    pub(super) fn observe_situation(&mut self, run: &str, options: &Options, ended: &[&str]) -> Situation {
        let sample = sample_situation();
        if self.state.backend.profile().recovery.forgets_members_at_restart {
            self.remembered = self.read_stored_voters().or(self.remembered.take());
        }
        let mut situation = Situation {
            run_id: run.to_owned(),
            run_dir: Path::new("/state").join(run),
            token: run.to_owned(),
            // A run that loses a host takes at least that long, and terms are taken from the clock.
            now: read_clock() + jiff::SignedDuration::from_secs(10 * ended.len() as i64),
            cluster: self.name_cluster().into(),
            facts: self.observe(),
            sites: Default::default(),
            earlier_runs: self.find_earlier_runs(ended),
            assumed_dead: options.dead.clone(),
            replaces_data: options.has("--replace-data"),
            program_here: Observed::Known(("/bin/etcd".into(), "3.6.16".into())),
            ..sample
        };
        situation.facts.common.machines.clear();
        for name in &self.declared {
            let site = self.describe_site(name, &sample.sites["n1"]);
            if self.is_up(name) {
                let position = (!self.is_damaged(name)).then(|| self.state.find_position(&site.data_part()));
                let copy =
                    SeenCopy { member: name.clone(), at: site.copy_dirs(), position, stamp: "any".into() };
                situation.copies.insert(name.clone(), copy);
                if site.backend == BackendKind::Zookeeper && matches!(site.disk.known(), Some(Some(_))) {
                    let files = Box::new(describe_zookeeper_files(self.find_replica(name)));
                    situation.zookeeper.server_files.insert(name.clone(), Observed::Known(files));
                }
            }
            situation.sites.insert(name.clone(), site);
        }
        if let Some(path) = &options.snapshot {
            self.add_backup(&mut situation, path, options.has("--allow-foreign-snapshot"));
        }
        situation
    }

    /// As `gather::read_raft_members` does: what the disks agree on, and those of servers that run go first.
    fn read_stored_voters(&self) -> Option<Vec<String>> {
        let list = |counts: fn(&World, &str) -> bool| -> Vec<&Vec<String>> {
            let names = self.declared.iter().filter(|name| self.is_up(name) && counts(self, name));
            names.filter_map(|name| self.find_replica(name)?.voters.as_ref()).collect()
        };
        let mut lists =
            Some(list(World::runs)).filter(|lists| !lists.is_empty()).unwrap_or(list(|_, _| true));
        lists.dedup();
        <[_; 1]>::try_from(lists).ok().map(|[voters]| voters.clone())
    }

    fn describe_site(&self, name: &str, sample: &Site) -> Site {
        let (backend, dir) = (self.state.backend, find_data_dir(name));
        let mut service = sample.service.clone();
        service.trace.path.clone_from(&dir);
        if self.state.held.contains(&dir) {
            service.standing = crate::service::ServiceState::Held;
        }
        let mut site = Site::unread(backend, HostSpec::Ssh(name.to_owned()), service, dir.clone());
        site.part.clone_from(&self.state.part);
        site.addresses.endpoint = Some(make_endpoint(backend, name));
        site.addresses.declared_peer = Some(match backend {
            BackendKind::Zookeeper => format!("{name}:1:2"),
            BackendKind::Etcd | BackendKind::Consul | BackendKind::Vault => {
                list_peer_urls(backend, name).concat()
            }
        });
        if !self.is_up(name) {
            return site;
        }
        let (runs, cluster) = (self.runs(name), self.state.cluster_at(&dir));
        site.running = Observed::Known(runs || self.is_in_crash_loop(name));
        (site.has_process, site.is_in_use) = (Some(runs), Observed::Known(runs));
        site.process = runs.then(|| (42, self.starts.get(name).copied().unwrap_or_default()));
        site.addresses.ips = [find_ip(name)].into();
        site.identity = Observed::Known(self.read_id_file(name));
        site.free = Observed::Known(if self.full.contains(name) { 0 } else { 1 << 40 });
        (site.program, site.etcd.tool) = (sample.program.clone(), sample.etcd.tool.clone());
        site.disk = Observed::Known(cluster.map(|cluster| MemberDisk {
            db_bytes: 1 << 20,
            owner: OWNER,
            copy: match backend {
                BackendKind::Etcd => Observed::Known(Box::new(self.describe_etcd_disk(name, cluster))),
                BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => {
                    Observed::unknown("it is not of etcd")
                }
            },
        }));
        match backend {
            BackendKind::Etcd => site.wal_is_there = cluster.is_some(),
            BackendKind::Zookeeper => site.zookeeper.config = self.read_zoo_cfg(&dir),
            BackendKind::Consul | BackendKind::Vault => {
                site.raft.files = cluster.map_or(Vec::new(), |_| vec!["raft.db".into(), "peers.info".into()]);
                site.raft.landmarks = cluster.map(|_| match self.find_replica(name) {
                    Some(replica) => Ok((list_landmarks(backend, replica), KeyWrites::default())),
                    None => Err(UnusableData::Damaged(format_err!("a page is torn"))),
                });
                site.consul.setup = (backend == BackendKind::Consul).then(Default::default);
                site.vault.setup = (backend == BackendKind::Vault).then(Default::default);
                let database = site.database_path().filter(|path| self.state.paths.contains_key(path));
                site.vault.database_bytes = database.map(|_| 1 << 20);
            }
        }
        site
    }

    fn describe_etcd_disk(&self, name: &str, cluster: &str) -> EtcdFiles {
        let Some(replica) = self.find_replica(name) else {
            let file = format!("/data/{name}/member/wal/0.wal");
            let damage = FileDamage { file, place: "offset 8".into(), what: "the record is cut off".into() };
            return EtcdFiles { damage: vec![damage], ..Default::default() };
        };
        let end = replica.position();
        let last = Some(LogPosition { term: end.term, index: end.index });
        // Only the entry of a leader that was lost at once is not committed.
        let commit =
            replica.log.iter().rposition(|entry| entry.write.is_some()).map_or(0, |at| at as u64 + 1);
        let mut files = describe_etcd_snapshot(&Replica {
            voters: Some(self.list_member_urls(replica)),
            ..replica.clone()
        });
        files
            .membership
            .members
            .iter_mut()
            .for_each(|member| member.voter = !self.is_learner(&member.peer_urls[0]));
        EtcdFiles {
            kind: EtcdFilesKind::DataDirectory,
            identity: Some(EtcdIdentity {
                member: make_member_id(BackendKind::Etcd, name),
                cluster: cluster.to_owned(),
            }),
            log: Some(EtcdLog { term: replica.term, commit, last, ..Default::default() }),
            ..files
        }
    }

    fn read_zoo_cfg(&self, dir: &Path) -> Observed<ServerConfig> {
        let path = find_zoo_cfg(dir);
        let Some(text) = self.state.paths.get(&path).cloned() else {
            return Observed::unknown("there is no such file");
        };
        Observed::Known(ServerConfig {
            is_replaceable: true,
            path,
            text,
            dynamic: None,
            properties: Default::default(),
            dir_owner: OWNER,
            has_next: false,
            sasl: None,
            owner: OWNER,
        })
    }

    fn find_earlier_runs(&self, ended: &[&str]) -> EarlierRuns {
        let mut found = Vec::new();
        for member in self.declared.iter().filter(|name| self.is_up(name)) {
            for (run, left) in self.state.find_run_files(&find_data_dir(member)) {
                let text = self.state.paths.get(&run_path(&left.data_name, &run, BEGUN));
                let mark = text.and_then(|text| serde_json::from_str::<StartMarker>(text).ok());
                found.push(UnfinishedRun { member: member.clone(), run, left, mark });
            }
        }
        EarlierRuns::from_leftovers(found, Vec::new(), |run| ended.contains(&run))
    }

    /// The operator's backup has a manifest. A copy that a run has kept has none.
    fn add_backup(&self, situation: &mut Situation, path: &Path, may_be_foreign: bool) {
        let (backend, replica) = (self.state.backend, &self.state.replicas[path]);
        let files = describe_backup(backend, replica);
        let mut origin = BackupOrigin {
            cluster: ClusterOrigin::from_files(&files),
            taken_at: None,
            may_be_foreign,
            member_ids: Default::default(),
            salvaged: None,
            divergence: None,
        };
        if [BACKUP, REPOSITORY].map(Path::new).contains(&path) {
            let voters = || replica.voters.iter().flatten();
            let cluster = &mut origin.cluster;
            (cluster.name, cluster.id) =
                ("prod".into(), (backend == BackendKind::Etcd).then(|| OLD_CLUSTER.into()));
            cluster.traits.peers = voters().map(|url| url.trim_start_matches("http://").to_owned()).collect();
            cluster.traits.endpoints = voters().map(|url| format!("{}:2379", read_host(url))).collect();
            cluster.traits.machine = Some(situation.machine.clone());
            let names = voters().map(|url| read_name(url));
            origin.member_ids = names.map(|name| (name.clone(), make_member_id(backend, &name))).collect();
        }
        let (path, cluster_id) = (path.to_owned(), origin.cluster.id.clone());
        match files {
            FileFacts::Etcd(copy) => {
                let old_revisions = Default::default();
                situation.etcd.backup =
                    Some(GivenSnapshot { path, copy: *copy, cluster_id, packed: None, old_revisions });
            }
            files => situation.files_backup = Some(GivenBackup { path, files, packed: None }),
        }
        situation.backup_origin = Some(origin);
        crate::recover::reseed::adopt_listed_ids(situation);
    }
}

/// Each write makes a key of its own.
pub(super) fn list_landmarks(backend: BackendKind, replica: &Replica) -> Landmarks {
    let (mut revision, mut landmarks) = (1, Landmarks { limits: SampleLimits::ALL, ..Default::default() });
    for (index, entry) in (1..).zip(&replica.log) {
        revision += u64::from(entry.write.is_some());
        let at = match backend {
            BackendKind::Etcd => revision,
            BackendKind::Zookeeper => Position { term: entry.term, index }.to_zxid(),
            BackendKind::Consul | BackendKind::Vault => index,
        };
        landmarks.position = at;
        let place = if backend == BackendKind::Zookeeper { at } else { index };
        landmarks.trail.append(TrailEntry {
            at: LogPosition { term: entry.term, index: place },
            content: entry.write.map_or(TrailContent::Consensus, TrailContent::Write),
        });
        let Some(write) = entry.write else { continue };
        // A client of ZooKeeper has created a session before it writes. The entry of the new leader stands for that.
        if backend == BackendKind::Zookeeper {
            landmarks.trail.committed = at - 1;
        }
        let tag = write | Landmark::UNIQUE;
        landmarks.marks.push(Landmark {
            created: at,
            tag,
            modified: at,
            rank: 1,
            value: Some(write),
            is_leased: false,
        });
        landmarks.last_write = Some(at);
    }
    landmarks
}

fn describe_backup(backend: BackendKind, replica: &Replica) -> FileFacts {
    let (end, landmarks) = (replica.position(), list_landmarks(backend, replica));
    let servers = replica.voters.iter().flatten().map(|url| ConsulStoredServer {
        id: make_member_id(backend, &read_name(url)),
        name: Some(read_name(url)),
        address: list_peer_urls(backend, read_host(url)).remove(0),
        voter: true,
    });
    match backend {
        BackendKind::Etcd => FileFacts::Etcd(Box::new(describe_etcd_snapshot(replica))),
        BackendKind::Zookeeper => FileFacts::Zookeeper(Box::new(describe_zookeeper_files(Some(replica)))),
        BackendKind::Consul => {
            let (index, term) = (Some(end.index), Some(end.term));
            let snapshot = ConsulSnapshot {
                index,
                term,
                last_index: index,
                servers: servers.collect(),
                landmarks,
                ..Default::default()
            };
            FileFacts::Consul(Box::new(ConsulFiles { snapshot: Some(snapshot), ..Default::default() }))
        }
        BackendKind::Vault => {
            let data = VaultData {
                index: end.index,
                term: end.term,
                servers: servers.collect(),
                landmarks,
                ..Default::default()
            };
            FileFacts::Vault(Box::new(VaultFiles {
                is_snapshot: true,
                data: Some(data),
                ..Default::default()
            }))
        }
    }
}

fn describe_etcd_snapshot(replica: &Replica) -> EtcdFiles {
    let members = replica.voters.iter().flatten().map(|url| EtcdStoredMember {
        id: make_member_id(BackendKind::Etcd, &read_name(url)),
        name: read_name(url),
        voter: true,
        peer_urls: vec![url.clone()],
        client_urls: vec![make_endpoint(BackendKind::Etcd, read_host(url))],
    });
    let database = EtcdDatabase {
        file_bytes: 1 << 20,
        sha256: Some("0".repeat(64)),
        consistent_index: Some(replica.position().index),
        revision: 1 + replica.writes().count() as i64,
        cluster_version: Some("3.6.0".into()),
        landmarks: list_landmarks(BackendKind::Etcd, replica),
        ..Default::default()
    };
    EtcdFiles {
        kind: EtcdFilesKind::Snapshot,
        membership: EtcdMembership { members: members.collect(), ..Default::default() },
        database: Some(database),
        ..Default::default()
    }
}

/// A `replica` of `None` means that the files are damaged.
fn describe_zookeeper_files(replica: Option<&Replica>) -> ZookeeperFiles {
    let Some(replica) = replica else {
        let damage = StoredDamage { at: "log.1".into(), what: "a checksum is wrong".into() };
        return ZookeeperFiles { damages: vec![damage], ..Default::default() };
    };
    let (accepted, current) = (Some(replica.term), Some(replica.position().term));
    ZookeeperFiles {
        kind: ZookeeperFilesKind::DataDirectory,
        landmarks: list_landmarks(BackendKind::Zookeeper, replica),
        epochs: Some(ZookeeperEpochFiles { accepted, current, ..Default::default() }),
        start: Some(ZookeeperReplay {
            last_zxid: format!("{:#x}", replica.position().to_zxid()),
            ..Default::default()
        }),
        ..Default::default()
    }
}
