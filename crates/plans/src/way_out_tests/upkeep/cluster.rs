//! Servers, their disks and their elections. Servers that run reach each other, and a majority of the voters elects at once.

use crate::facts::BackendKind;
use std::collections::BTreeSet;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Process {
    Stopped,
    Running,
    Frozen,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Listing {
    Voter,
    Learner,
    Removed,
}

/// What quorate can see of a server and its machine.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Server {
    pub(super) process: Process,
    pub(super) listing: Listing,
    pub(super) has_data: bool,
    /// Whether its unit is kept from starting.
    pub(super) is_held: bool,
    /// Whether its settings make it leave the others: `--force-new-cluster`, no `server.N` lines, a `peers.json`.
    pub(super) leaves_others: bool,
    /// Whether it was the first member, and still has the settings for that.
    pub(super) bootstraps_alone: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct View {
    pub(super) servers: Vec<Server>,
    pub(super) leader: Option<usize>,
}

pub(super) struct Cluster {
    pub(super) backend: BackendKind,
    pub(super) view: View,
    /// The writes that each server has on its disk.
    pub(super) logs: Vec<Vec<u32>>,
    acknowledged: Vec<u32>,
    /// etcd members whose data has an identity that was removed.
    retired: BTreeSet<usize>,
    /// What must never happen.
    pub(super) harm: Option<String>,
}

pub(super) fn name(at: usize) -> String {
    format!("n{}", at + 1)
}

/// By the first digit of a name, an id, a path or a URL of the model.
pub(super) fn find_server(text: &str) -> usize {
    let digit = text.trim_start_matches("https://10.0.0.").chars().find_map(|c| c.to_digit(10));
    digit.expect("the number of a server") as usize - 1
}

impl Cluster {
    pub(super) fn new(backend: BackendKind, size: usize) -> Cluster {
        let server = |at| Server {
            process: Process::Running,
            listing: Listing::Voter,
            has_data: true,
            is_held: false,
            leaves_others: false,
            bootstraps_alone: at == 0 && backend == BackendKind::Etcd,
        };
        let view = View { servers: (0..size).map(server).collect(), leader: Some(0) };
        Cluster {
            backend,
            view,
            logs: vec![vec![0]; size],
            acknowledged: vec![0],
            retired: BTreeSet::new(),
            harm: None,
        }
    }

    pub(super) fn serves(&self, at: usize) -> bool {
        let server = self.view.servers[at];
        self.view.leader.is_some() && server.process == Process::Running && server.listing != Listing::Removed
    }

    pub(super) fn is_whole(&self) -> bool {
        (0..self.logs.len()).all(|at| self.serves(at) && self.view.servers[at].listing == Listing::Voter)
    }

    pub(super) fn write(&mut self) {
        let write = self.acknowledged.len() as u32;
        if let Some(leader) = self.view.leader {
            self.acknowledged.push(write);
            self.logs[leader].push(write);
            self.settle();
        }
    }

    pub(super) fn start(&mut self, at: usize) {
        let server = self.view.servers[at];
        if server.process != Process::Stopped || server.is_held {
            return;
        }
        if server.leaves_others || server.bootstraps_alone && !server.has_data {
            self.harm = Some(format!("{} takes writes as a second cluster", name(at)));
        }
        // etcd does not let a member that has run begin again, unless no peer can tell it so.
        let is_refused = self.retired.contains(&at) || !server.has_data && self.view.leader.is_some();
        if self.backend != BackendKind::Etcd || !is_refused && server.listing != Listing::Removed {
            self.view.servers[at] = Server { process: Process::Running, has_data: true, ..server };
            self.settle();
        }
    }

    pub(super) fn stop(&mut self, at: usize) {
        self.view.servers[at].process = Process::Stopped;
        self.settle();
    }

    pub(super) fn take_data(&mut self, at: usize) -> Vec<u32> {
        self.view.servers[at].has_data = false;
        std::mem::take(&mut self.logs[at])
    }

    pub(super) fn put_data(&mut self, at: usize, log: Vec<u32>) {
        self.view.servers[at].has_data = true;
        self.logs[at] = log;
    }

    pub(super) fn seed(&mut self, at: usize) {
        self.retired.remove(&at);
        self.put_data(at, Vec::new());
    }

    pub(super) fn promote(&mut self, at: usize) {
        if self.serves(at) {
            self.view.servers[at].listing = Listing::Voter;
        }
    }

    pub(super) fn remove(&mut self, at: usize) {
        self.view.servers[at].listing = Listing::Removed;
        if self.backend == BackendKind::Etcd {
            self.retired.insert(at);
            self.view.servers[at].process = Process::Stopped;
        }
        self.settle();
    }

    /// Elects the server with the longest log, which gives it to the others.
    pub(super) fn settle(&mut self) {
        let servers = &mut self.view.servers;
        let voters: Vec<usize> =
            (0..servers.len()).filter(|at| servers[*at].listing == Listing::Voter).collect();
        let running = || voters.iter().copied().filter(|at| servers[*at].process == Process::Running);
        let still_leads = self.view.leader.filter(|leader| running().any(|at| at == *leader));
        let leader = still_leads.or_else(|| running().max_by_key(|at| self.logs[*at].len()));
        self.view.leader = leader.filter(|_| running().count() * 2 > voters.len());
        let Some(leader) = self.view.leader else { return };
        let log = self.logs[leader].clone();
        if log != self.acknowledged {
            self.harm =
                Some(format!("{} leads with {log:?} of the writes {:?}", name(leader), self.acknowledged));
        }
        for (server, own) in
            servers.iter_mut().zip(&mut self.logs).filter(|(one, _)| one.process == Process::Running)
        {
            own.clone_from(&log);
            // Autopilot. Vault has `retry_join` and auto-unseal here.
            if matches!(self.backend, BackendKind::Consul | BackendKind::Vault) {
                server.listing = Listing::Voter;
            }
        }
    }
}
