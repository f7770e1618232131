//! The emergencies, each made from a seed.

use super::world::{FORMER_NETWORK, REPOSITORY, UNWANTED_WRITES, World};
use crate::facts::BackendKind;
use crate::plan::dice::Dice;
use crate::plan::model::replication::{Entry, Replica};
use crate::plan::model::voter_lists::find_zoo_cfg;
use crate::plan::model::{OLD_CLUSTER, OTHER_CLUSTER, find_data_dir};
use crate::recover::testing::{SampleLayout, list_peer_urls};
use crate::way_out_tests::operator::BACKUP;
use crate::way_out_tests::upkeep::{self, InterruptedUpkeep};
use std::path::Path;

/// Above any that a cluster reaches which has begun again.
const OLD_TERM: u64 = 5;
/// The number of old writes, all of which were acknowledged.
const OLD_WRITES: u32 = 8;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Emergency {
    /// One of three runs, or one or two of five. The others have lost their hosts or their disks.
    Survivors,
    /// Like `Survivors`, but no server runs.
    OnlyDisks,
    /// Of one, three or five voters, only a backup is left. Three new hosts are declared.
    NewHosts,
    NewAddresses,
    FullDisk,
    CrashLoops,
    RestartedEmpty,
    /// The backup of a cluster that serves goes onto three other hosts.
    Staging,
    /// A history of upkeep ends when all members but one lose their hosts or their disks.
    DuringUpkeep,
    /// Beside the survivor is the stopped disk of another cluster, with a longer log.
    ForeignDisk,
    /// Both sides of a recovery by hand have taken writes, and the stopped one has the higher term.
    ForkedDisk,
    /// The cluster was recovered before. An old host has returned, with writes that were lost then.
    SecondRecovery,
    /// The survivors had fallen behind, and the repository has the writes that they lack.
    NewerBackup,
    /// Like `NewerBackup`, beside the longer log of another cluster.
    NewerBackupAndForeignDisk,
    /// The cluster was recovered onto other hosts, and has lost its majority there. The old hosts serve again.
    ReturnedCluster,
}

impl Emergency {
    pub(super) const ALL: [Emergency; 9] = [
        Emergency::Survivors,
        Emergency::OnlyDisks,
        Emergency::NewHosts,
        Emergency::NewAddresses,
        Emergency::FullDisk,
        Emergency::CrashLoops,
        Emergency::RestartedEmpty,
        Emergency::Staging,
        Emergency::DuringUpkeep,
    ];

    /// The emergencies in which only the operator knows which data is wanted.
    pub(super) const WITH_CHOICE: [Emergency; 4] = [
        Emergency::ForeignDisk,
        Emergency::ForkedDisk,
        Emergency::SecondRecovery,
        Emergency::NewerBackupAndForeignDisk,
    ];

    /// The emergencies in which no member shows the other copy.
    pub(super) const WITH_OTHER_COPY: [Emergency; 2] = [Emergency::NewerBackup, Emergency::ReturnedCluster];

    pub(super) fn build(self, backend: BackendKind, mut dice: Dice) -> World {
        let count = match self {
            Emergency::NewHosts => [1, 3, 5][dice.below(3)],
            Emergency::RestartedEmpty => 3,
            Emergency::DuringUpkeep => {
                return World::after_upkeep(
                    backend,
                    upkeep::interrupt(backend, dice.below(1 << 30) as u64),
                    dice,
                );
            }
            _ => [3, 3, 5][dice.below(3)],
        };
        let old: Vec<String> = (1..=count).map(|number| format!("n{number}")).collect();
        let mut world = World::new(self, backend, dice, &old);
        let place = |name: &String| {
            if self == Emergency::NewAddresses { name.replace('n', FORMER_NETWORK) } else { name.clone() }
        };
        let voters: Vec<String> =
            old.iter().map(|name| list_peer_urls(backend, &place(name)).remove(0)).collect();
        let left = if count == 5 { 1 + world.dice.below(2) } else { 1 };
        let (survivors, others) = old.split_at(if self == Emergency::NewAddresses { count } else { left });
        if matches!(self, Emergency::NewHosts | Emergency::Staging) {
            world.declare_new_hosts(&voters);
            return world;
        }
        world.write_zoo_cfgs(&old.iter().map(place).collect::<Vec<_>>());
        let all_run = world.dice.one_in(2);
        for name in survivors {
            // With all disks left, a majority has each write.
            let is_behind = self != Emergency::NewAddresses || name == "n1";
            let lag = if is_behind { world.dice.below(3) } else { 0 };
            world.put_data(name, make_replica(&voters, lag));
            let runs = match self {
                Emergency::OnlyDisks | Emergency::RestartedEmpty => false,
                Emergency::NewAddresses | Emergency::FullDisk => all_run,
                _ if self == Emergency::NewerBackup || Emergency::WITH_CHOICE.contains(&self) => all_run,
                _ => true,
            };
            world.state.running.extend(runs.then(|| find_data_dir(name)));
        }
        match self {
            Emergency::Survivors
            | Emergency::OnlyDisks
            | Emergency::NewerBackup
            | Emergency::ReturnedCluster => {
                world.lost = others.iter().filter(|_| world.dice.one_in(2)).cloned().collect();
            }
            // etcd answers no client until it has had a quorum.
            Emergency::NewAddresses if backend == BackendKind::Etcd => {
                world.state.stalled = world.state.running.clone()
            }
            Emergency::FullDisk => world.full.extend(survivors.iter().cloned()),
            Emergency::ForeignDisk
            | Emergency::ForkedDisk
            | Emergency::SecondRecovery
            | Emergency::NewerBackupAndForeignDisk => {
                world.put_other_history(survivors, &others[0], &voters);
                world.lost = others[1..].iter().filter(|_| world.dice.one_in(2)).cloned().collect();
            }
            Emergency::CrashLoops => others.iter().for_each(|name| world.put_files(name)),
            Emergency::RestartedEmpty => world.restart_empty(others, &voters),
            Emergency::NewAddresses | Emergency::NewHosts | Emergency::Staging | Emergency::DuringUpkeep => {}
        }
        if matches!(self, Emergency::NewerBackup | Emergency::NewerBackupAndForeignDisk) {
            world.put_newer_backup(survivors);
        }
        if self == Emergency::ReturnedCluster {
            world.returned = ["n6", "n7"].map(str::to_owned).into();
        }
        // A Consul server that was restarted without a leader sends no snapshot.
        if world.dice.one_in(3) {
            world.starts.extend(survivors.iter().map(|name| (name.clone(), 1)));
        }
        world.remembered = Some(voters);
        world.state.settle();
        world
    }
}

fn make_replica(voters: &[String], lag: usize) -> Replica {
    let log =
        (0..OLD_WRITES - lag as u32).map(|write| Entry { term: OLD_TERM, write: Some(write) }).collect();
    Replica { log, term: OLD_TERM, voters: Some(voters.to_vec()), is_old: true, ..Replica::default() }
}

/// The id of member `nN` on the model begins with that number.
pub(super) fn make_member_id(backend: BackendKind, name: &str) -> String {
    let number = name.trim_start_matches('n');
    match backend {
        BackendKind::Consul => format!("{number:0>8}-0000-0000-0000-000000000000"),
        BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Vault => number.to_owned(),
    }
}

pub(super) fn name_id_file(backend: BackendKind) -> Option<&'static str> {
    match backend {
        BackendKind::Etcd => None,
        BackendKind::Zookeeper => Some("myid"),
        BackendKind::Consul | BackendKind::Vault => Some("node-id"),
    }
}

impl World {
    fn new(emergency: Emergency, backend: BackendKind, dice: Dice, declared: &[String]) -> World {
        let mut state = SampleLayout::Whole.stuck_cluster();
        let part = Path::new(match backend {
            BackendKind::Etcd => "member",
            BackendKind::Zookeeper => "version-2",
            BackendKind::Consul | BackendKind::Vault => "raft",
        });
        (state.backend, state.part, state.listed_quorums) = (backend, part.to_owned(), Some(Vec::new()));
        (state.paths, state.running) = Default::default();
        World {
            emergency,
            state,
            dice,
            declared: declared.to_vec(),
            lost: Default::default(),
            full: Default::default(),
            original: Vec::new(),
            returned: Vec::new(),
            remembered: None,
            open_runs: Vec::new(),
            promised: (0..OLD_WRITES).collect(),
            passed_over: Default::default(),
            next_write: OLD_WRITES,
            starts: Default::default(),
            coming_loss: None,
            lost_in_run: None,
            actions: 0,
            harm: None,
            story: Vec::new(),
        }
    }

    fn after_upkeep(backend: BackendKind, upkeep: InterruptedUpkeep, dice: Dice) -> World {
        let InterruptedUpkeep { members, voters, survivor, log, runs, is_running, is_held } = upkeep;
        let mut world = World::new(Emergency::DuringUpkeep, backend, dice, &members);
        let voters: Vec<String> = voters.iter().map(|name| list_peer_urls(backend, name).remove(0)).collect();
        world.write_zoo_cfgs(&members);
        world.promised = log.iter().copied().collect();
        world.next_write = log.len() as u32;
        let log = log.into_iter().map(|write| Entry { term: OLD_TERM, write: Some(write) }).collect();
        world.put_data(&survivor, Replica { log, ..make_replica(&voters, 0) });
        world.state.running.extend(is_running.then(|| find_data_dir(&survivor)));
        world.state.held.extend(is_held.then(|| find_data_dir(&survivor)));
        world.lost = members.into_iter().filter(|name| *name != survivor && world.dice.one_in(2)).collect();
        (world.remembered, world.open_runs) = (Some(voters), runs);
        world.state.settle();
        world
    }

    fn declare_new_hosts(&mut self, voters: &[String]) {
        let old = std::mem::replace(&mut self.declared, ["n6", "n7", "n8"].map(str::to_owned).into());
        if self.emergency == Emergency::Staging {
            self.original = old;
        } else if self.dice.one_in(2) {
            self.remembered = Some(voters.to_vec());
        }
        self.write_zoo_cfgs(&self.declared.clone());
        self.state.paths.insert(BACKUP.into(), OLD_CLUSTER.to_owned());
        self.state.replicas.insert(BACKUP.into(), make_replica(voters, 2));
    }

    fn write_zoo_cfgs(&mut self, hosts: &[String]) {
        let line = |(name, host): (&String, &String)| {
            format!("server.{}={host}:1:2\n", make_member_id(BackendKind::Zookeeper, name))
        };
        let text: String = self.declared.iter().zip(hosts).map(line).collect();
        for name in self.declared.iter().filter(|_| self.state.backend == BackendKind::Zookeeper) {
            self.state.paths.insert(find_zoo_cfg(&find_data_dir(name)), text.clone());
        }
    }

    /// Without a replica, they are damaged.
    fn put_files(&mut self, name: &str) {
        let (backend, dir, path) = (self.state.backend, find_data_dir(name), self.state.find_data_path(name));
        let paths = &mut self.state.paths;
        paths.extend(name_id_file(backend).map(|file| (dir.join(file), make_member_id(backend, name))));
        paths.extend(backend.profile().files.database.map(|file| (dir.join(file), OLD_CLUSTER.to_owned())));
        paths.extend((backend == BackendKind::Consul).then(|| (path.join("peers.info"), String::new())));
        paths.insert(path, OLD_CLUSTER.to_owned());
    }

    fn put_data(&mut self, name: &str, replica: Replica) {
        self.put_files(name);
        self.state.replicas.insert(self.state.find_data_path(name), replica);
    }

    /// The survivors get further writes, and so does the other side.
    fn put_other_history(&mut self, survivors: &[String], name: &str, voters: &[String]) {
        let backend = self.state.backend;
        let (own_term, other_term) = match (self.emergency, backend) {
            (Emergency::SecondRecovery, BackendKind::Zookeeper) => (OLD_TERM + 1000, OLD_TERM),
            (Emergency::SecondRecovery, BackendKind::Consul | BackendKind::Vault) => {
                (OLD_TERM + 100_000, OLD_TERM)
            }
            (Emergency::SecondRecovery, BackendKind::Etcd) => (OLD_TERM + 1, OLD_TERM),
            _ => (OLD_TERM + 1, OLD_TERM + 1 + self.dice.below(3) as u64),
        };
        let mut own = make_replica(voters, 0);
        let mut other = make_replica(
            voters,
            if matches!(self.emergency, Emergency::ForeignDisk | Emergency::NewerBackupAndForeignDisk) {
                OLD_WRITES as usize
            } else {
                0
            },
        );
        own.append(own_term, None);
        (OLD_WRITES..OLD_WRITES + 3).for_each(|write| own.append(own_term, Some(write)));
        other.append(other_term, None);
        (0..1 + self.dice.below(20) as u32)
            .for_each(|write| other.append(other_term, Some(UNWANTED_WRITES + write)));
        (self.promised, self.next_write) = (own.writes().collect(), OLD_WRITES + 3);
        survivors.iter().for_each(|survivor| self.put_data(survivor, own.clone()));
        self.put_data(name, other);
        // --force-new-cluster keeps the id.
        if backend == BackendKind::Etcd && self.emergency != Emergency::ForkedDisk {
            self.state.paths.insert(self.state.find_data_path(name), OTHER_CLUSTER.to_owned());
        }
    }

    fn put_newer_backup(&mut self, survivors: &[String]) {
        let newest =
            survivors.iter().filter_map(|name| self.find_replica(name)).max_by_key(|one| one.position());
        let mut backup = newest.expect("a survivor").clone();
        let (first, term) = (backup.writes().count() as u32, backup.position().term);
        self.next_write = self.next_write.max(first) + 2;
        (first..self.next_write).for_each(|write| backup.append(term, Some(write)));
        self.promised.extend(backup.writes());
        self.state.paths.insert(REPOSITORY.into(), OLD_CLUSTER.to_owned());
        self.state.replicas.insert(REPOSITORY.into(), backup);
    }

    /// Empty servers of etcd and ZooKeeper elect each other. Vault waits to be initialized, and Consul can wait for more servers.
    fn restart_empty(&mut self, names: &[String], voters: &[String]) {
        let elects = match self.state.backend {
            BackendKind::Etcd | BackendKind::Zookeeper => true,
            BackendKind::Consul => self.dice.one_in(2),
            BackendKind::Vault => false,
        };
        for name in names {
            let mut empty = Replica { is_old: true, is_sealed: !elects, ..Replica::default() };
            if elects {
                empty.voters = Some(voters.to_vec());
                empty.append(1, None);
            }
            self.put_data(name, empty);
            self.state.running.insert(find_data_dir(name));
        }
        self.state.running.extend((!elects && self.dice.one_in(2)).then(|| find_data_dir("n1")));
    }
}
