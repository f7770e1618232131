//! Reads just enough of the logs to ask [`relate`] whether the members that answer have begun again without a stopped one. If that
//! one joins them, one side overwrites the other, or they go on with different data.

use super::position::{CopyReader, find_first_transaction, find_transaction};
use super::{MemberDirs, Position};
use crate::copies::{DataCopy, DatedEntry, LogTimes, MemberList, Rebirth, relate};
use crate::facts::{BackendKind, CommonFacts, Facts, LogPosition, Member, NativeFacts, Role, StartFacts};
use crate::format::consul::TERM_JUMP;
use crate::format::zookeeper::TxnHeader;
use crate::host::Hosts;
use crate::profile::{Consensus, LogFormat};
use crate::target::Target;
use crate::transport::Deadline;
use futures_util::future::join_all;
use futures_util::stream::{FuturesUnordered, StreamExt};

pub(crate) fn to_dated(header: TxnHeader) -> DatedEntry {
    DatedEntry { zxid: header.zxid.0, time_ms: header.time_ms }
}

/// As the leader has reported it, a moment before any disk is read.
fn find_leader_end(facts: &Facts) -> Option<Position> {
    let leader =
        facts.common.reachable_members().find(|member| member.role == Role::Leader && !member.inferred)?;
    match &facts.native {
        NativeFacts::Zookeeper(zookeeper) => {
            zookeeper.find_leader_position(&facts.common).map(Position::from_zxid)
        }
        NativeFacts::Etcd(etcd) => {
            let (_, _, status) =
                etcd.members_with_status(&facts.common).find(|(member, ..)| member.id == leader.id)?;
            Some(Position { term: status.raft_term, index: status.raft_index })
        }
        NativeFacts::Consul(consul) => {
            let raft = consul.find_member(&leader.id)?.raft.known()?;
            Some(Position { term: raft.last_log_term, index: raft.last_log_index })
        }
        NativeFacts::Vault(_) => None,
    }
}

/// Notes the members that answer, and whose log has begun again since that of this stopped member ended.
pub(crate) async fn compare_history(
    start: &mut StartFacts,
    name: &str,
    facts: &Facts,
    target: &Target,
    hosts: &Hosts,
    deadline: Deadline,
) {
    let found = deadline.run(list_later_histories(name, facts, target, hosts)).await.flatten();
    // A new cluster of Raft does not list a server that it has never met, or lists it as never started. ZooKeeper has only its settings.
    let common = &facts.common;
    let has_met = common.backend.profile().consensus == Consensus::Raft
        && common.members.iter().any(|member| member.label() == name && member.started);
    start.is_history_unread = found.is_none() && !has_met;
    start.later_histories = found.unwrap_or_default();
}

/// Whether a recovery lies between a log that ends in `term` and the term `newest`. Only a recovery raises the term by so much.
pub(crate) fn is_locked_out(backend: BackendKind, term: u64, newest: u64) -> bool {
    const MOST_MISSED_ELECTIONS: u64 = 1000;
    // The log of a server that waits to join has at most the first member list, in term 1.
    backend.profile().recovery.renews_peer_keys
        && newest >= TERM_JUMP
        && term > 1
        && newest.saturating_sub(term) > MOST_MISSED_ELECTIONS
}

/// Whether the log of this member ends before a recovery that has locked it out. Without a leader, the other disks tell, unless
/// a run is still changing them.
pub(crate) async fn precedes_recovery(
    name: &str,
    is_in_run: bool,
    facts: &CommonFacts,
    target: &Target,
    hosts: &Hosts,
) -> Option<bool> {
    if !target.backend.profile().recovery.renews_peer_keys {
        return None;
    }
    let read_term = async |name: &str| {
        let member = target.members.get(name)?;
        let spec = member.host.as_ref()?;
        let at = MemberDirs { host: spec.name(), dir: member.data_dir.as_ref()?.join("raft"), wal_dir: None };
        let host = hosts.open(spec).ok()?;
        let reader = CopyReader { host: host.as_ref(), backend: target.backend, at: &at };
        Some(reader.read_position().await.ok()??.term)
    };
    if let Some(leader) = facts.reachable_members().find(|member| member.role == Role::Leader) {
        let newest = leader.term.known().filter(|term| **term >= TERM_JUMP)?;
        return Some(is_locked_out(target.backend, read_term(name).await?, *newest));
    }
    let term = read_term(name).await.filter(|_| !is_in_run)?;
    // One newer disk is enough, so a host that does not answer must not hold up the others.
    let others = target.members.keys().filter(|other| *other != name);
    let terms: FuturesUnordered<_> = others.map(|other| read_term(other)).collect();
    let is_newer =
        |newest: Option<u64>| newest.is_some_and(|newest| is_locked_out(target.backend, term, newest));
    Some(terms.any(|newest| std::future::ready(is_newer(newest))).await)
}

/// Raft entries have no time, so there it shows only while the stopped member is ahead of the leader, or if etcd lists it as never
/// started. `None` if a log that is needed cannot be read.
async fn list_later_histories(
    name: &str,
    all_facts: &Facts,
    target: &Target,
    hosts: &Hosts,
) -> Option<Vec<String>> {
    let (backend, facts) = (target.backend, &all_facts.common);
    let open = |name: &str| {
        let member = target.members.get(name)?;
        let spec = member.host.as_ref()?;
        let (data, log) = (member.data_dir.as_ref()?, member.wal_dir.as_ref());
        let (dir, wal_dir) = match backend.profile().files.log {
            LogFormat::Wal => (data.join("member/wal"), log.cloned()),
            LogFormat::TransactionLog => (data.join("version-2"), log.map(|dir| dir.join("version-2"))),
            LogFormat::RaftStore => (data.join("raft"), None),
        };
        Some((hosts.open(spec).ok()?, MemberDirs { host: spec.name(), dir, wal_dir }))
    };
    let read_end = async |name: &str| {
        let (host, at) = open(name)?;
        CopyReader { host: host.as_ref(), backend, at: &at }.read_position().await.ok()?
    };
    let others = || facts.reachable_members().filter(|member| member.label() != name);
    // Without a declared host, there is no disk that quorate could compare.
    if others().next().is_none() || open(name).is_none() {
        return Some(Vec::new());
    }
    let end = read_end(name).await?;
    if end == Position::default() {
        return Some(Vec::new());
    }
    // A member that answered may have got entries after the leader's report.
    let was_silent = facts.reachable_members().all(|member| member.label() != name);
    let to_copy = |Position { term, index }| DataCopy::at_log_end(backend, LogPosition { term, index });
    // A log of etcd has only term 1 until its member has met a leader.
    let listed = facts.members.iter().find(|member| member.label() == name && end.term > 1);
    let stopped = DataCopy { started_as: listed.map(|member| member.id.as_str()), ..to_copy(end) };
    let has_new_log = |leader_end, members| {
        relate(&DataCopy { leads: true, members, ..to_copy(leader_end) }, &stopped).rebirth == Rebirth::First
    };
    // This needs no login to another host, for which a check may have no time.
    if was_silent
        && find_leader_end(all_facts)
            .is_some_and(|end| has_new_log(end, MemberList::Reported(&facts.members)))
    {
        return Some(others().map(Member::label).collect());
    }
    let declared = || others().filter(|member| open(&member.label()).is_some());
    let compare_with_leader = async {
        let Some(leader) = declared().find(|member| member.role == Role::Leader) else {
            return Some(Vec::new());
        };
        let end = read_end(&leader.label()).await?;
        let is_new = end > Position::default() && has_new_log(end, MemberList::Unread);
        Some(others().filter(|_| is_new).map(Member::label).collect())
    };
    let compare_times = async {
        let (host, at) = open(name)?;
        let last = find_transaction(host.as_ref(), &at, end).await.ok()?.map(to_dated);
        let stopped = DataCopy { times: LogTimes { first: None, last }, ..stopped };
        let compare = async |peer: String| {
            let (host, at) = open(&peer)?;
            let first = find_first_transaction(host.as_ref(), &at).await.ok()?.map(to_dated);
            let running = DataCopy { times: LogTimes { first, last: None }, ..DataCopy::unread(backend) };
            Some((relate(&running, &stopped).rebirth == Rebirth::First).then_some(peer))
        };
        let compared = join_all(declared().map(Member::label).map(compare)).await;
        // The followers have the history of their leader.
        let is_leader_read =
            declared().zip(&compared).any(|(member, read)| member.role == Role::Leader && read.is_some());
        let is_unread = compared.contains(&None) && !is_leader_read;
        let found: Vec<String> = compared.into_iter().flatten().flatten().collect();
        (!is_unread || !found.is_empty()).then_some(found)
    };
    match backend.profile().consensus {
        Consensus::Zab => compare_times.await,
        Consensus::Raft => compare_with_leader.await,
    }
}
