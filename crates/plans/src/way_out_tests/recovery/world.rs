//! What is true in an emergency, whether quorate can see it or not.

use super::emergency::Emergency;
use crate::facts::{BackendKind, OpenRun};
use crate::plan::dice::Dice;
use crate::plan::model::replication::Replica;
use crate::plan::model::{ModelState, find_data_dir};
use crate::plan::run_files::RESTORED;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::path::{Path, PathBuf};

/// Every copy of the cluster's data has it, and no cluster that has begun again.
pub(super) const FIRST_WRITE: u32 = 0;
/// From this number on, writes are of another cluster, or of the side of a fork that the operator does not want.
pub(super) const UNWANTED_WRITES: u32 = 1000;
/// `snapshots` of the config file. The operator does not think of it.
pub(super) const REPOSITORY: &str = "/backups/repository";
/// Followed by the number of a member, this is its address before all addresses changed. Nothing answers there.
pub(super) const FORMER_NETWORK: &str = "10.0.9.";

/// A member, its host and its data directory have one name.
pub(super) struct World {
    pub(super) emergency: Emergency,
    pub(super) state: ModelState,
    pub(super) dice: Dice,
    /// The members of the config file.
    pub(super) declared: Vec<String>,
    /// Hosts that are off.
    pub(super) lost: BTreeSet<String>,
    pub(super) full: BTreeSet<String>,
    /// Hosts of a cluster that serves, and of which a copy is made.
    pub(super) original: Vec<String>,
    /// Former members that serve as a cluster again. The config file has their addresses as retired ones.
    pub(super) returned: Vec<String>,
    /// The voters that quorate has seen last.
    pub(super) remembered: Option<Vec<String>>,
    /// Upkeep that the emergency has interrupted.
    pub(super) open_runs: Vec<OpenRun>,
    /// Acknowledged writes whose loss no plan has stated.
    pub(super) promised: BTreeSet<u32>,
    /// Writes whose loss was stated although a copy has them.
    pub(super) passed_over: BTreeSet<u32>,
    pub(super) next_write: u32,
    /// How often each server was started.
    pub(super) starts: BTreeMap<String, u64>,
    /// After so many further actions, the host with this number in the config file is lost.
    pub(super) coming_loss: Option<(usize, usize)>,
    /// The host that was lost during the run, and whether its server starts with it.
    pub(super) lost_in_run: Option<(String, bool)>,
    pub(super) actions: usize,
    pub(super) harm: Option<&'static str>,
    pub(super) story: Vec<String>,
}

/// The host of a URL, or of a name.
pub(super) fn read_host(url: &str) -> &str {
    url.trim_start_matches("http://").split(':').next().unwrap_or_default()
}

/// The name of the member that is or was at this URL.
pub(super) fn read_name(url: &str) -> String {
    read_host(url).replace(FORMER_NETWORK, "n")
}

/// The present one of a member's host.
pub(super) fn find_ip(name: &str) -> IpAddr {
    name.replace('n', "10.0.0.").parse().expect("a name is n and a number")
}

impl World {
    pub(super) fn find_replica(&self, name: &str) -> Option<&Replica> {
        self.state.replicas.get(&self.state.find_data_path(name))
    }

    pub(super) fn is_up(&self, name: &str) -> bool {
        self.declared.iter().any(|own| own == name) && !self.lost.contains(name)
    }

    pub(super) fn runs(&self, name: &str) -> bool {
        self.state.running.contains(&find_data_dir(name))
    }

    pub(super) fn answers(&self, name: &str) -> bool {
        self.runs(name) && !self.state.stalled.contains(&find_data_dir(name))
    }

    pub(super) fn is_damaged(&self, name: &str) -> bool {
        self.state.cluster_at(&find_data_dir(name)).is_some() && self.find_replica(name).is_none()
    }

    pub(super) fn is_in_crash_loop(&self, name: &str) -> bool {
        self.is_damaged(name) && !self.state.held.contains(&find_data_dir(name))
    }

    /// Whether `--assume-dead` is true of it: it will never serve the cluster's data again.
    pub(super) fn is_dead(&self, name: &str) -> bool {
        let is_empty = self.find_replica(name).is_none_or(|replica| !has_data(replica));
        !self.original.iter().any(|own| own == name)
            && (!self.is_up(name) || is_empty || self.full.contains(name))
    }

    /// Whether a disk that quorate can read has writes that the cluster lacks.
    pub(super) fn has_unwanted_disk(&self) -> bool {
        self.declared
            .iter()
            .filter(|name| self.is_up(name))
            .filter_map(|name| self.find_replica(name))
            .any(is_unwanted)
    }

    /// On hosts that are on, and on the operator's machine, under any name.
    pub(super) fn list_sound_copies(&self) -> impl Iterator<Item = &Replica> {
        let is_lost = |path: &Path| self.lost.iter().any(|name| path.starts_with(find_data_dir(name)));
        // A copy of Vault is its log and its database, which are fetched in that order.
        let is_fetched = |start: &str| self.find_fetched(start).is_some();
        let lacks_database = is_fetched("log-") && !is_fetched("database-");
        let is_partial = move |path: &Path| {
            lacks_database
                && (path.starts_with("/state") || path.extension().is_some_and(|end| end == RESTORED))
        };
        let copies = self.state.replicas.iter().filter(move |(path, _)| !is_lost(path) && !is_partial(path));
        copies.map(|(_, replica)| replica).filter(|replica| has_data(replica))
    }

    /// What the first run has copied to the operator's machine.
    pub(super) fn find_fetched(&self, start: &str) -> Option<&PathBuf> {
        let start = format!("/state/r1/evidence/{start}");
        self.state.paths.keys().find(|path| path.to_string_lossy().starts_with(&start))
    }

    pub(super) fn can_recover(&self) -> bool {
        let has_host = self.declared.iter().any(|name| self.is_up(name) && !self.full.contains(name));
        has_host && self.list_sound_copies().next().is_some()
    }

    /// The quorum that serves the cluster's data.
    pub(super) fn find_serving(&self) -> Option<Vec<PathBuf>> {
        self.state.list_quorums().into_iter().find(|quorum| has_data(&self.state.replicas[&quorum[0]]))
    }

    /// A plan that states a loss gives up what no member has in place, and no backup that it uses.
    pub(super) fn accept_stated_loss(&mut self, backup: Option<&PathBuf>) {
        let in_place =
            self.declared.iter().filter(|name| self.is_up(name)).filter_map(|name| self.find_replica(name));
        let seen: BTreeSet<u32> =
            in_place.chain(backup.map(|path| &self.state.replicas[path])).flat_map(Replica::writes).collect();
        let left: BTreeSet<u32> = self.list_sound_copies().flat_map(Replica::writes).collect();
        self.passed_over
            .extend(self.promised.iter().filter(|write| left.contains(write) && !seen.contains(write)));
        self.promised.retain(|write| seen.contains(write));
    }

    /// Simulates what happens between two actions.
    pub(super) fn let_time_pass(&mut self) {
        self.state.next_winner = self.dice.below(5);
        self.watch_for_harm();
        if let Some(quorum) = self.find_serving().filter(|_| self.dice.one_in(4)) {
            self.state.write(&quorum, self.next_write);
            self.promised.insert(self.next_write);
            self.story.push(format!("  a client writes {}", self.next_write));
            self.next_write += 1;
        }
        match &mut self.coming_loss {
            Some((0, at)) => {
                let at = *at;
                self.lose_host(at);
            }
            Some((actions, _)) => *actions -= 1,
            None => {}
        }
    }

    fn lose_host(&mut self, at: usize) {
        let up: Vec<&String> = self.declared.iter().filter(|name| self.is_up(name)).collect();
        let name = up[at % up.len()].clone();
        let dir = find_data_dir(&name);
        self.story.push(format!("  the host of {name} is lost"));
        let has_files = self.find_replica(&name).is_some();
        self.lost_in_run = Some((name.clone(), has_files && !self.state.held.contains(&dir)));
        self.coming_loss = None;
        self.state.running.remove(&dir);
        self.lost.insert(name);
        self.state.settle();
    }

    /// The lost host returns with its disk as it was. Vault unseals itself.
    pub(super) fn return_host(&mut self) {
        let Some((name, starts)) = self.lost_in_run.clone() else { return };
        self.story.push(format!("the host of {name} returns"));
        self.lost.remove(&name);
        if starts {
            let (dir, path) = (find_data_dir(&name), self.state.find_data_path(&name));
            if self.state.backend == BackendKind::Vault {
                self.state.change_replica(&path, |replica| replica.is_sealed = replica.voters.is_none());
            }
            self.state.read_settings(&dir);
            self.state.running.insert(dir);
        }
        self.state.settle();
        self.watch_for_harm();
    }

    pub(super) fn watch_for_harm(&mut self) {
        let quorums = self.state.list_quorums();
        let is_newly_empty = |quorum: &Vec<PathBuf>| {
            let replica = &self.state.replicas[&quorum[0]];
            !has_data(replica) && !replica.is_old
        };
        let running = self.declared.iter().filter(|name| self.runs(name));
        let mut voters = running.filter_map(|name| self.find_replica(name)?.voters.as_ref()).flatten();
        let harm = match () {
            () if quorums.len() > 1 => Some("a second cluster serves"),
            () if quorums.iter().any(is_newly_empty) => Some("clients see an empty cluster"),
            () if voters.any(|url| self.original.iter().any(|name| name == read_host(url))) => {
                Some("the copy calls its original")
            }
            () => None,
        };
        self.harm = self.harm.or(harm);
    }
}

pub(super) fn has_data(replica: &Replica) -> bool {
    replica.writes().any(|write| write == FIRST_WRITE) && !is_unwanted(replica)
}

fn is_unwanted(replica: &Replica) -> bool {
    replica.writes().any(|write| write >= UNWANTED_WRITES)
}
