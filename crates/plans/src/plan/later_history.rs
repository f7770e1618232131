//! Members that start empty elect each other, and give the same zxids, terms and indexes a second time. A member with the data from
//! before joins them: one side overwrites the other, or they go on with different data.

use super::position::{CopyReader, find_first_transaction, find_transaction};
use super::{MemberDirs, Position};
use crate::facts::{Facts, Member, NativeFacts, Role};
use crate::format::zookeeper::TxnHeader;
use crate::host::Hosts;
use crate::profile::{Consensus, LogFormat};
use crate::target::Target;
use crate::transport::Deadline;
use futures_util::future::join_all;

/// By how much the clocks of two leaders may differ.
const CLOCK_SKEW_MS: i64 = 60_000;

/// In one history, a transaction with a lower zxid is not younger.
pub(crate) fn begins_later(first: &TxnHeader, last: &TxnHeader) -> bool {
    let skew = if first.zxid.0 >> 32 == last.zxid.0 >> 32 { 0 } else { CLOCK_SKEW_MS };
    first.zxid.0 <= last.zxid.0 && first.time_ms > last.time_ms.saturating_add(skew)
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

/// The members that answer, and whose log has begun again since that of this stopped member ended. A log that cannot be read in time
/// is left out. Raft entries have no time, so there it shows only while the stopped member is ahead of the leader, or if etcd
/// lists it as never started.
pub(crate) async fn list_later_histories(
    name: &str,
    all_facts: &Facts,
    (target, hosts): (&Target, &Hosts),
    deadline: Deadline,
) -> Vec<String> {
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
        let end = CopyReader { host: host.as_ref(), backend, at: &at }.read_position().await.ok()??;
        Some(end).filter(|end| *end > Position::default())
    };
    let others = || facts.reachable_members().filter(|member| member.label() != name);
    let Some(end) = deadline.run(read_end(name)).await.flatten() else { return Vec::new() };
    // A member that answered may have got entries after the leader's report.
    let was_silent = facts.reachable_members().all(|member| member.label() != name);
    // This needs no login to another host, for which a check may have no time.
    // Only etcd lists a member as never started. Its log has only term 1 until it has met a leader, and after that no list
    // forgets that it has run.
    let is_forgotten =
        end.term > 1 && facts.members.iter().any(|member| member.label() == name && !member.started);
    if find_leader_end(all_facts).is_some_and(|leader| (end > leader || is_forgotten) && was_silent) {
        return others().map(Member::label).collect();
    }
    let compare_with_leader = async {
        let leader = others().find(|member| member.role == Role::Leader)?.label();
        // In this order: a leader has every entry of its term that another member has got before.
        let is_ahead = end > read_end(&leader).await?;
        is_ahead.then(|| others().map(Member::label).collect())
    };
    let compare_times = async {
        let (host, at) = open(name)?;
        let last = find_transaction(host.as_ref(), &at, end).await.ok()??;
        let compare = async |peer: String| {
            let (host, at) = open(&peer)?;
            begins_later(&find_first_transaction(host.as_ref(), &at).await.ok()??, &last).then_some(peer)
        };
        Some(join_all(others().map(Member::label).map(compare)).await.into_iter().flatten().collect())
    };
    let found = match backend.profile().consensus {
        Consensus::Zab => deadline.run(compare_times).await,
        Consensus::Raft => deadline.run(compare_with_leader).await,
    };
    found.flatten().unwrap_or_default()
}
