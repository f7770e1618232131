//! Logs and elections on the model. Servers that run and answer reach each other, and a quorum of them elects at once.

use super::{ModelState, OLD_CLUSTER, OTHER_CLUSTER};
use crate::error::{ErrorChain, ErrorContext};
use crate::facts::BackendKind;
use crate::plan::Position;
use crate::plan::part::join_part;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The `zoo.cfg` of n1. A recovery that writes it makes n1 the only voter.
pub(crate) const ZOO_CFG: &str = "/etc/zoo.cfg";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) term: u64,
    /// The number of a client's write; `None` for an entry of a server.
    pub(crate) write: Option<u32>,
}

/// The files of one server.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Replica {
    pub(crate) log: Vec<Entry>,
    /// Raft's current term, or ZooKeeper's accepted epoch.
    pub(crate) term: u64,
    /// Whether it is in the cluster that began with one voter.
    pub(crate) is_alone: bool,
    /// The peer addresses of the voters, if a recovery has given it a new list.
    pub(crate) voters: Option<Vec<String>>,
    /// Vault: it talks to no other server. Old disks are not sealed, as with auto-unseal.
    pub(crate) is_sealed: bool,
    /// Whether it is a disk from before the recovery, and no copy.
    pub(crate) is_old: bool,
}

impl Replica {
    pub(crate) fn position(&self) -> Position {
        Position { term: self.log.last().map_or(0, |entry| entry.term), index: self.log.len() as u64 }
    }

    pub(crate) fn append(&mut self, term: u64, write: Option<u32>) {
        self.term = term;
        self.log.push(Entry { term, write });
    }

    pub(crate) fn writes(&self) -> impl Iterator<Item = u32> {
        self.log.iter().filter_map(|entry| entry.write)
    }
}

impl ModelState {
    pub(crate) fn find_position(&self, path: &Path) -> Position {
        self.replicas.get(path).map(Replica::position).unwrap_or_default()
    }

    pub(crate) fn has_write_after(&self, path: &Path, end: Position) -> bool {
        let mut entries = self.replicas.get(path).into_iter().flat_map(|replica| &replica.log);
        entries.any(|entry| entry.write.is_some() && entry.term > end.term)
    }

    pub(crate) fn copy_path(&mut self, from: &Path, to: &Path) -> Result<(), ErrorChain> {
        let content = self.paths.get(from).cloned().unwrap_or_default();
        self.create_path(to, &content)?;
        if let Some(replica) = self.replicas.get(from).cloned() {
            self.replicas.insert(to.to_owned(), Replica { is_old: false, ..replica });
        }
        Ok(())
    }

    pub(crate) fn create_empty_replica(
        &mut self,
        path: &Path,
        cluster: &str,
        term: u64,
    ) -> Result<(), ErrorChain> {
        self.create_path(path, cluster)?;
        if !self.replicas.is_empty() {
            self.replicas.insert(path.to_owned(), Replica { term, ..Replica::default() });
        }
        Ok(())
    }

    pub(crate) fn change_replica(&mut self, path: &Path, change: impl FnOnce(&mut Replica)) {
        if let Some(replica) = self.replicas.get_mut(path) {
            change(replica);
        }
    }

    /// The id of member `nN` begins with that number.
    pub(crate) fn is_member(&self, path: &Path, id: &str) -> bool {
        let number = id.split('-').next().unwrap_or_default().trim_start_matches('0');
        *path == self.find_data_path(&format!("n{number}"))
    }

    pub(crate) fn has_leader(&self, url: &str) -> bool {
        self.list_quorums().concat().contains(&self.find_data_path(url))
    }

    /// The paths of the replicas that follow each leader.
    pub(crate) fn list_quorums(&self) -> Vec<Vec<PathBuf>> {
        if let Some(quorums) = &self.listed_quorums {
            return quorums.clone();
        }
        let mut groups = self.list_groups();
        groups.retain(|group| group.iter().any(|path| self.leaders.contains(path)));
        groups
    }

    /// Commits it on one of [`Self::list_quorums`].
    pub(crate) fn write(&mut self, quorum: &[PathBuf], write: u32) {
        self.client_writes += u64::from(self.is_new_etcd(&quorum[0]));
        for path in quorum {
            self.change_replica(path, |replica| replica.append(replica.term, Some(write)));
        }
    }

    /// An empty server joins the cluster of those URLs, and has a vote at once.
    pub(crate) fn unseal(&mut self, url: &str, through: &[String]) -> Result<(), ErrorChain> {
        let path = self.find_data_path(url);
        self.served_cluster(url).context("it does not answer")?;
        if !through.is_empty() && self.replicas[&path].is_sealed {
            let active = through.iter().find(|url| self.has_leader(url)).context("no server is active")?;
            self.replicas.insert(path.clone(), self.replicas[&self.find_data_path(active)].clone());
            self.listed.insert(url.to_owned(), true);
        }
        self.change_replica(&path, |replica| replica.is_sealed = false);
        self.settle();
        self.has_leader(url).then_some(()).context("it has no leader")
    }

    /// Elects leaders, and gives their logs to their followers.
    pub(crate) fn settle(&mut self) {
        let running = &self.running;
        self.stalled.retain(|dir| running.contains(dir));
        if self.listed_quorums.is_some() {
            return self.elect_by_lists();
        }
        let old_leaders = std::mem::take(&mut self.leaders);
        for group in self.list_groups() {
            let term = group.iter().map(|path| self.replicas[path].term).max().unwrap_or_default();
            let candidates = self.list_candidates(&group);
            if candidates.is_empty() {
                // Requests for votes carry the term. ZooKeeper changes its epochs only with a quorum.
                for path in group
                    .iter()
                    .filter(|_| self.backend != BackendKind::Zookeeper)
                    .cloned()
                    .collect::<Vec<_>>()
                {
                    self.change_replica(&path, |replica| replica.term = term);
                }
                continue;
            }
            let still_leads =
                |path: &&PathBuf| old_leaders.contains(*path) && self.replicas[*path].term == term;
            let leader = candidates.iter().find(still_leads).cloned().unwrap_or_else(|| {
                let winner = candidates[self.next_winner % candidates.len()].clone();
                self.change_replica(&winner, |replica| replica.append(term + 1, None));
                winner
            });
            let Replica { log, term, .. } = self.replicas[&leader].clone();
            for path in &group {
                self.change_replica(path, |replica| (replica.log, replica.term) = (log.clone(), term));
            }
            self.leaders.insert(leader);
        }
    }

    /// In raft, a log wins if it is as new as those of a majority. ZooKeeper agrees on the newest.
    fn list_candidates(&self, group: &[PathBuf]) -> Vec<PathBuf> {
        let voters: Vec<&PathBuf> = group.iter().filter(|path| !self.is_learner(path)).collect();
        let all = match () {
            () if self.is_alone(&group[0]) || self.is_new_etcd(&group[0]) => {
                1 + self.listed.values().filter(|votes| **votes).count()
            }
            () => self.voters,
        };
        let needed = match self.backend {
            BackendKind::Zookeeper => voters.len().max(all / 2 + 1),
            BackendKind::Etcd | BackendKind::Consul | BackendKind::Vault => all / 2 + 1,
        };
        let can_win = |path: &&PathBuf| {
            let own = self.find_position(path);
            own.index > 0 && voters.iter().filter(|voter| self.find_position(voter) <= own).count() >= needed
        };
        voters.iter().copied().filter(can_win).cloned().collect()
    }

    /// The paths of the replicas whose servers talk to each other.
    fn list_groups(&self) -> Vec<Vec<PathBuf>> {
        let mut groups = BTreeMap::<_, Vec<PathBuf>>::new();
        let answering = self.running.difference(&self.stalled).map(|dir| join_part(dir, &self.part));
        for path in answering.filter(|path| self.replicas.get(path).is_some_and(|replica| !replica.is_sealed))
        {
            groups.entry((&self.paths[&path], self.is_alone(&path))).or_default().push(path);
        }
        groups.into_values().collect()
    }

    pub(crate) fn is_alone(&self, path: &Path) -> bool {
        let has_new_config = self.paths.get(Path::new(ZOO_CFG)).is_some_and(String::is_empty);
        self.replicas.get(path).is_some_and(|replica| replica.is_alone)
            || has_new_config && self.is_member(path, "1")
    }

    fn is_new_etcd(&self, path: &Path) -> bool {
        self.backend == BackendKind::Etcd
            && ![OLD_CLUSTER, OTHER_CLUSTER].contains(&self.paths[path].as_str())
    }

    fn is_learner(&self, path: &Path) -> bool {
        self.is_new_etcd(path)
            && self.listed.iter().any(|(url, votes)| !votes && self.find_data_path(url) == path)
    }
}
