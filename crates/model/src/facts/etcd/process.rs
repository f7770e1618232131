//! Servers that report the same ids: one process at two addresses, a copy, or servers that were each started alone. With default
//! settings, the latter have the same member id and the same cluster id.

use super::{EtcdFacts, EtcdMember, EtcdStatus};
use crate::facts::{Endpoint, Member, Reachability};

/// Two readings of one process's start time can differ by this many seconds: the kernel's boot time moves
/// with the clock.
const START_TOLERANCE_SECONDS: f64 = 5.0;

/// Half a tick. The start time is the boot time in whole seconds plus ticks of 10 ms (prometheus/procfs `StartTime`): all
/// readings of one process have the same fraction.
const HALF_TICK_SECONDS: f64 = 0.005;

/// More log entries than a cluster can write in a millisecond.
const MAX_ENTRIES_PER_MS: f64 = 100.0;

/// Whether two addresses lead to one process.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ProcessComparison {
    One,
    /// How the two differ.
    Two(String),
    Unknown,
}

/// Compares what answers at two addresses with the same ids. Equal arguments prove nothing: servers on several machines may be
/// started alike. `endpoints`: all addresses that were asked.
pub fn compare_processes(a: &EtcdMember, b: &EtcdMember, endpoints: &[Endpoint]) -> ProcessComparison {
    let started = |m: &EtcdMember| m.metrics.known().and_then(|metrics| metrics.process_start_seconds);
    let apart = started(a).zip(started(b)).map(|(a, b)| (a - b).abs());
    if let Some(how) = apart.and_then(describe_start_difference) {
        return ProcessComparison::Two(how);
    }
    let arguments = a.vars.known().zip(b.vars.known());
    if arguments.is_some_and(|(a, b)| a.cmdline != b.cmdline) {
        return ProcessComparison::Two("their arguments differ".to_owned());
    }
    let statuses = a.status.known().zip(b.status.known());
    if let Some((a, b)) = statuses.filter(|(a, b)| a.version != b.version) {
        return ProcessComparison::Two(format!("one runs {}, the other {}", a.version, b.version));
    }
    if have_two_logs(a, b, endpoints) {
        return ProcessComparison::Two("their logs end at different entries".to_owned());
    }
    if apart.is_some() { ProcessComparison::One } else { ProcessComparison::Unknown }
}

/// `None` if both readings can be the start of one process.
fn describe_start_difference(apart: f64) -> Option<String> {
    if apart > START_TOLERANCE_SECONDS {
        return Some(format!("one was started {apart:.0} s after the other"));
    }
    let has_other_fraction = (apart - apart.round()).abs() > HALF_TICK_SECONDS;
    has_other_fraction.then(|| format!("one was started {apart:.2} s after the other"))
}

/// Whether more entries are between the ends of the two logs than one server can write while all addresses are asked. The
/// addresses in a member list are asked after another one has answered, so the sum of all times is the longest possible.
fn have_two_logs(a: &EtcdMember, b: &EtcdMember, endpoints: &[Endpoint]) -> bool {
    let (Some((a_first, a_last)), Some((b_first, b_last))) = (log_ends(a), log_ends(b)) else { return false };
    let between = b_first.saturating_sub(a_last).max(a_first.saturating_sub(b_last));
    let answer_ms = |endpoint: &Endpoint| match &endpoint.reach {
        Reachability::Answered { ms } => *ms,
        Reachability::Failed(_) => 0.0,
    };
    let asked_ms: f64 = endpoints.iter().map(answer_ms).sum();
    between as f64 > MAX_ENTRIES_PER_MS * asked_ms
}

/// The last entry of its log when it was asked first, and when it was asked again.
fn log_ends(member: &EtcdMember) -> Option<(u64, u64)> {
    let first = member.status.known()?.raft_index;
    let again = member.status_again.known().map_or(first, |status| status.raft_index);
    Some((first.min(again), first.max(again)))
}

impl EtcdFacts {
    /// The status that this server reported itself: another one may have the same id.
    pub fn find_status(&self, server: &Member) -> Option<&EtcdStatus> {
        let has_id = |native: &&EtcdMember| !native.id.is_empty() && native.id == server.id;
        let mut own = self.members.iter().filter(has_id).filter(|native| native.status.known().is_some());
        let at_address = own.clone().find(|native| Some(&native.endpoint) == server.endpoint.as_ref());
        at_address.or_else(|| own.next())?.status.known()
    }

    /// The end of the longest log in the cluster of the server with this status. Another server with the same id is not in it.
    pub fn find_log_end(&self, status: &EtcdStatus) -> u64 {
        let EtcdStatus { cluster_id, member_id, raft_index, .. } = status;
        let statuses = self.members.iter().filter_map(|native| native.status.known());
        let others =
            statuses.filter(|other| other.cluster_id == *cluster_id && other.member_id != *member_id);
        others.map(|other| other.raft_index).fold(*raft_index, u64::max)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::{EndpointOrigin, EtcdMetrics, EtcdVars, Observed};

    fn server(started: Option<f64>, raft_index: u64) -> EtcdMember {
        let metrics = EtcdMetrics { process_start_seconds: started, ..EtcdMetrics::default() };
        EtcdMember {
            status: Observed::Known(EtcdStatus { raft_index, ..EtcdStatus::default() }),
            metrics: Observed::Known(metrics),
            vars: Observed::Known(EtcdVars { cmdline: vec!["etcd".into()], ..EtcdVars::default() }),
            ..EtcdMember::default()
        }
    }

    fn compare(a: &EtcdMember, b: &EtcdMember) -> ProcessComparison {
        let endpoint = Endpoint {
            url: "http://10.0.0.1:2379".into(),
            origin: EndpointOrigin::Given,
            reach: Reachability::Answered { ms: 2.0 },
            member_id: None,
            shared_by: Vec::new(),
            cluster_id: None,
        };
        compare_processes(a, b, &[endpoint.clone(), endpoint])
    }

    #[test]
    fn start_times_show_whether_there_are_two_processes() {
        let first = server(Some(1_795_600_000.12), 10);
        assert_eq!(compare(&first, &server(Some(1_795_600_000.12), 14)), ProcessComparison::One);
        let moved = server(Some(1_795_600_002.12), 10);
        assert_eq!(compare(&first, &moved), ProcessComparison::One, "the clock was set in between");
        for later in [1_795_600_000.13, 1_795_600_001.5, 1_795_600_060.12] {
            let found = compare(&first, &server(Some(later), 10));
            assert!(matches!(found, ProcessComparison::Two(_)), "{later}: {found:?}");
        }
    }

    #[test]
    fn logs_show_two_processes_without_a_start_time() {
        let first = server(None, 10);
        // One server may have written these between the two answers.
        assert_eq!(compare(&first, &server(None, 300)), ProcessComparison::Unknown);
        assert!(matches!(compare(&first, &server(None, 5000)), ProcessComparison::Two(_)));
        let again = EtcdStatus { raft_index: 6000, ..EtcdStatus::default() };
        let busy = EtcdMember { status_again: Observed::Known(again), ..first };
        assert_eq!(compare(&busy, &server(None, 5000)), ProcessComparison::Unknown, "the ranges overlap");
    }

    #[test]
    fn numbers_of_a_server_with_the_same_id_are_its_own() {
        let at = |endpoint: &str, raft_index| EtcdMember {
            id: "1".into(),
            endpoint: endpoint.into(),
            ..server(None, raft_index)
        };
        let etcd = EtcdFacts {
            members: vec![at("a", 10), at("b", 5000)],
            kubernetes: Observed::default(),
            auth_enabled: Observed::default(),
            login_refused: None,
            hashes: Observed::default(),
            remembered: None,
            serves_unseen: Default::default(),
        };
        let member =
            |endpoint: &str| Member { id: "1".into(), endpoint: Some(endpoint.into()), ..Member::default() };
        for (endpoint, raft_index) in [("a", 10), ("b", 5000), ("elsewhere", 10)] {
            let status = etcd.find_status(&member(endpoint)).expect("it answered");
            assert_eq!([status.raft_index, etcd.find_log_end(status)], [raft_index; 2], "{endpoint}");
        }
    }
}
