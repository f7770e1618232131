//! Elections in which each server goes by its own list of voters, so that a cluster can be built on any hosts, and more than once.
//! A voter is named by any URL of its server.

use super::{ModelState, OLD_CLUSTER, find_data_dir};
use crate::error::{ErrorChain, ErrorContext};
use crate::facts::BackendKind;
use crate::plan::part::join_part;
use crate::plan::{AnyOperation, EtcdOperation};
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The settings of the ZooKeeper server with this data directory.
pub(crate) fn find_zoo_cfg(dir: &Path) -> PathBuf {
    Path::new("/etc").join(dir.file_name().unwrap_or_default()).join("zoo.cfg")
}

impl ModelState {
    /// The highest term goes first, because its messages end every lower one.
    pub(super) fn elect_by_lists(&mut self) {
        let answering = self.running.difference(&self.stalled).map(|dir| join_part(dir, &self.part));
        let mut free: BTreeSet<PathBuf> =
            answering.filter(|path| self.replicas.get(path).is_some_and(|one| !one.is_sealed)).collect();
        let old_leaders = std::mem::take(&mut self.leaders);
        let mut candidates: Vec<PathBuf> = free.iter().cloned().collect();
        let turn = self.next_winner % candidates.len().max(1);
        candidates.rotate_left(turn);
        candidates.sort_by_key(|path| (Reverse(self.replicas[path].term), !old_leaders.contains(path)));
        let mut quorums = Vec::new();
        for leader in candidates {
            let Some(quorum) = self.find_followers(&leader, &free) else { continue };
            let term = quorum.iter().map(|path| self.replicas[path].term).max().unwrap_or_default();
            if !old_leaders.contains(&leader) || self.replicas[&leader].term < term {
                self.change_replica(&leader, |replica| replica.append(term + 1, None));
            }
            let (led, has_list_in_log) =
                (self.replicas[&leader].clone(), self.backend != BackendKind::Zookeeper);
            for path in &quorum {
                free.remove(path);
                self.change_replica(path, |replica| {
                    (replica.log, replica.term) = (led.log.clone(), led.term);
                    if has_list_in_log {
                        replica.voters.clone_from(&led.voters);
                    }
                });
            }
            self.leaders.insert(leader);
            quorums.push(quorum);
        }
        self.listed_quorums = Some(quorums);
    }

    fn list_voter_paths(&self, path: &Path) -> Vec<PathBuf> {
        self.replicas[path].voters.iter().flatten().map(|url| self.find_data_path(url)).collect()
    }

    /// The followers of a candidate, including the candidate itself. `None` if it does not win.
    fn find_followers(&self, candidate: &PathBuf, free: &BTreeSet<PathBuf>) -> Option<Vec<PathBuf>> {
        let voters = self.list_voter_paths(candidate);
        let is_zab = self.backend == BackendKind::Zookeeper;
        let listens = |path: &PathBuf| {
            free.contains(path)
                && self.paths[path] == self.paths[candidate]
                && (!is_zab || self.list_voter_paths(path).contains(candidate))
        };
        let mut reached: Vec<PathBuf> = voters.iter().filter(|path| listens(path)).cloned().collect();
        let own = self.find_position(candidate);
        let votes = reached.iter().filter(|path| self.find_position(path) <= own).count();
        if !reached.contains(candidate) || 2 * votes <= voters.len() || is_zab && votes < reached.len() {
            return None;
        }
        let learners = self.listed.iter().filter(|(_, votes)| !**votes);
        reached.extend(learners.map(|(url, _)| self.find_data_path(url)).filter(listens));
        Some(reached)
    }

    /// It is committed in the log of the cluster that serves at this URL.
    pub(crate) fn change_voters(
        &mut self,
        through: &str,
        change: impl Fn(&mut Vec<String>),
    ) -> Result<(), ErrorChain> {
        let path = self.find_data_path(through);
        let quorum = self.list_quorums().into_iter().find(|quorum| quorum.contains(&path));
        for path in quorum.context("there is no leader")? {
            self.change_replica(&path, |replica| {
                replica.append(replica.term, None);
                change(replica.voters.get_or_insert_default());
            });
        }
        Ok(())
    }

    fn add_voter(&mut self, through: &str, url: &str) -> Result<(), ErrorChain> {
        self.change_voters(through, |voters| {
            if voters.iter().all(|voter| find_data_dir(voter) != find_data_dir(url)) {
                voters.push(url.to_owned());
            }
        })
    }

    fn set_voters<'a>(&mut self, path: &Path, voters: impl IntoIterator<Item = &'a String>) {
        self.change_replica(path, |replica| replica.voters = Some(voters.into_iter().cloned().collect()));
    }

    /// `from` can be a file of the replica, or the directory that contains it.
    fn carry_replica(&mut self, from: &Path, to: &Path) -> Result<(), ErrorChain> {
        let inside = join_part(from, &self.part);
        let found = from.ancestors().chain([inside.as_path()]).find(|path| self.replicas.contains_key(*path));
        let found = found.with_context(|| format!("{} has no data", from.display()))?.to_owned();
        self.paths.remove(to);
        self.copy_path(&found, to)
    }

    /// What an action needs of a cluster, the action, and what it does to data and lists.
    pub(super) fn simulate_with_lists(&mut self, action: &AnyOperation) -> Result<(), ErrorChain> {
        match action {
            AnyOperation::Etcd(EtcdOperation::AddLearner(add)) => self.change_voters(&add.through, |_| {})?,
            AnyOperation::AwaitUnseal(wait) if !wait.through.is_empty() => {
                let active = wait.through.iter().find(|url| self.has_leader(url));
                self.add_voter(active.context("no server is active")?, &wait.endpoint)?;
            }
            _ => {}
        }
        action.operation().simulate(self)?;
        match action {
            AnyOperation::Rename(rename) => self.move_children(&rename.from, &rename.to),
            AnyOperation::WriteFile(write) => drop(self.paths.insert(write.path.clone(), write.text.clone())),
            AnyOperation::FetchTree(fetch) => {
                self.carry_replica(&fetch.from, &fetch.to)?;
                if self.backend == BackendKind::Etcd {
                    self.carry_replica(&fetch.from, &fetch.to.join("snap/db"))?;
                }
            }
            AnyOperation::CopyTree(copy) if self.paths.contains_key(&copy.from.join("peers.info")) => {
                self.paths.insert(copy.to.join("peers.info"), String::new());
            }
            AnyOperation::SendFile(send) => self.carry_replica(&send.from, &send.to)?,
            AnyOperation::Etcd(EtcdOperation::SealDatabase(seal)) => {
                self.carry_replica(&seal.from, &seal.to)?
            }
            AnyOperation::Etcd(EtcdOperation::Restore(restore)) => {
                self.set_voters(&restore.dir, [&restore.peer_url])
            }
            AnyOperation::Etcd(EtcdOperation::Promote(promote)) => {
                self.add_voter(&promote.through, &promote.peer_url)?
            }
            AnyOperation::StartAlone(start) => self.set_voters(&start.raft_dir, [&start.address]),
            AnyOperation::UnpackBackup(unpack) => {
                self.carry_replica(&unpack.from, &unpack.to)?;
                self.change_replica(&unpack.to, |replica| replica.append(unpack.term, None));
                self.set_voters(&unpack.to, unpack.voters.values());
            }
            AnyOperation::MakeServerDir(make) if let Some(from) = &make.snapshot => {
                self.carry_replica(from, &make.path)?
            }
            AnyOperation::RestoreVaultDatabase(restore) => self.carry_replica(&restore.from, &restore.to)?,
            AnyOperation::MakeVaultLog(make) if !make.voters.is_empty() => {
                // The model keeps all data of a server in its log.
                if let Some(restored) = self.replicas.remove(&make.to.with_file_name("vault.db")) {
                    self.change_replica(&make.to, |replica| drop(replica.log.splice(..0, restored.log)));
                }
                self.set_voters(&make.to, make.voters.values());
            }
            AnyOperation::StartService(start) => self.read_settings(&start.service.trace.path),
            _ => {}
        }
        Ok(())
    }

    fn move_children(&mut self, from: &Path, to: &Path) {
        let children: Vec<PathBuf> =
            self.paths.keys().filter(|path| path.starts_with(from)).cloned().collect();
        for child in children {
            let content = self.paths.remove(&child).unwrap_or_default();
            self.paths.extend(child.strip_prefix(from).ok().map(|below| (to.join(below), content)));
        }
    }

    /// What a server does at its start. ZooKeeper and Consul make their files if they find none.
    pub(crate) fn read_settings(&mut self, dir: &Path) {
        let path = join_part(dir, &self.part);
        match self.backend {
            BackendKind::Etcd | BackendKind::Vault => {}
            BackendKind::Consul => {
                let _ = self.create_empty_replica(&path, OLD_CLUSTER, 0);
                self.paths.insert(path.join("peers.info"), String::new());
            }
            BackendKind::Zookeeper => {
                let _ = self.create_empty_replica(&path, OLD_CLUSTER, 0);
                let text = self.paths.get(&find_zoo_cfg(dir)).cloned().unwrap_or_default();
                let lines = text.lines().filter_map(|line| line.strip_prefix("server.")?.split_once('='));
                let voters: Vec<String> = lines.map(|(_, address)| address.to_owned()).collect();
                self.set_voters(&path, &voters);
            }
        }
    }
}
