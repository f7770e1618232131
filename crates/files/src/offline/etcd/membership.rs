//! The members of the cluster: from the database, else from the log, else from the newest `.snap` file.

use crate::facts::{
    EntryMark, EtcdFiles, EtcdIdentity, EtcdMembership, EtcdRaftMembers, EtcdStoredMember,
    LoggedMembershipChange,
};
use crate::format::etcd::wal::LogScan;
use crate::format::etcd::{ConfState, MemberRecord, SnapFile, SystemRecords};
use std::collections::BTreeMap;

/// Records identity, name and membership. The membership changes in the log must be recorded before.
pub(super) fn fill_membership(
    records: Option<&SystemRecords>,
    scan: Option<&LogScan>,
    snap: Option<&SnapFile>,
    facts: &mut EtcdFiles,
) {
    let hex = |id: &u64| format!("{id:x}");
    facts.identity = scan
        .and_then(|scan| scan.identity)
        .map(|identity| EtcdIdentity { member: hex(&identity.member), cluster: hex(&identity.cluster) });
    if let Some(records) = records {
        facts.membership.members = records.members.values().map(convert_member).collect();
        facts.membership.removed = records.removed.iter().map(hex).collect();
        facts.membership.raft = records.meta.conf_state.as_ref().map(convert_conf_state);
    } else if let Some(members) = replay_membership(facts) {
        facts.membership.members = members;
    } else if let Some(snap) = snap {
        facts.membership.members = snap.members.values().map(convert_member).collect();
        facts.membership.removed = snap.removed.iter().map(hex).collect();
        facts.membership.raft = Some(convert_conf_state(&snap.conf_state));
        apply_changes_since(snap.index, &mut facts.membership);
    } else if let Some(mark) = scan.and_then(LogScan::newest_snapshot) {
        facts.membership.raft = mark.conf_state.as_ref().map(convert_conf_state);
        apply_changes_since(mark.index, &mut facts.membership);
    }
    let own = facts.identity.as_ref().map(|identity| &identity.member);
    let member = facts.membership.members.iter().find(|member| Some(&member.id) == own);
    facts.name = member.map(|member| member.name.clone()).filter(|name| !name.is_empty());
}

fn convert_member(member: &MemberRecord) -> EtcdStoredMember {
    EtcdStoredMember {
        id: format!("{:x}", member.id),
        name: member.name.clone(),
        voter: !member.is_learner,
        peer_urls: member.peer_urls.clone(),
        client_urls: member.client_urls.clone(),
    }
}

fn convert_conf_state(conf: &ConfState) -> EtcdRaftMembers {
    let hex = |ids: &[u64]| ids.iter().map(|id| format!("{id:x}")).collect();
    EtcdRaftMembers { voters: hex(&conf.voters), learners: hex(&conf.learners) }
}

/// The membership after all changes in the log; `None` if the log does not contain the first entry.
fn replay_membership(facts: &EtcdFiles) -> Option<Vec<EtcdStoredMember>> {
    let whole =
        facts.log.as_ref().is_some_and(|log| log.first == Some(1)) && facts.membership.history_more == 0;
    if !whole {
        return None;
    }
    let mut members = BTreeMap::new();
    for change in facts.membership.history.iter().filter(|change| is_committed(change)) {
        apply_change(change, &mut members);
    }
    Some(members.into_values().collect())
}

fn is_committed(change: &LoggedMembershipChange) -> bool {
    matches!(change.mark, EntryMark::Applied | EntryMark::Committed)
}

/// Applies the committed changes after a snapshot to its membership.
fn apply_changes_since(index: u64, membership: &mut EtcdMembership) {
    let later = membership.history.iter().filter(|change| change.index > index && is_committed(change));
    let mut members: BTreeMap<String, EtcdStoredMember> =
        membership.members.drain(..).map(|member| (member.id.clone(), member)).collect();
    let has_list = !members.is_empty();
    for change in later {
        if has_list {
            apply_change(change, &mut members);
        }
        if change.change == "remove" {
            membership.removed.push(change.member.clone());
        }
        if let Some(raft) = &mut membership.raft {
            apply_raft_change(change, raft);
        }
    }
    membership.members = members.into_values().collect();
}

fn apply_change(change: &LoggedMembershipChange, members: &mut BTreeMap<String, EtcdStoredMember>) {
    if change.change == "remove" {
        members.remove(&change.member);
        return;
    }
    let member = members.entry(change.member.clone()).or_default();
    member.id.clone_from(&change.member);
    match change.change.as_str() {
        "add" | "promote" => member.voter = true,
        "add-learner" => member.voter = false,
        _ => {}
    }
    if !change.peer_urls.is_empty() {
        member.peer_urls.clone_from(&change.peer_urls);
    }
    if let Some(name) = &change.name {
        member.name.clone_from(name);
    }
}

fn apply_raft_change(change: &LoggedMembershipChange, raft: &mut EtcdRaftMembers) {
    if !matches!(change.change.as_str(), "add" | "promote" | "add-learner" | "remove") {
        return;
    }
    raft.voters.retain(|id| *id != change.member);
    raft.learners.retain(|id| *id != change.member);
    match change.change.as_str() {
        "add" | "promote" => raft.voters.push(change.member.clone()),
        "add-learner" => raft.learners.push(change.member.clone()),
        _ => {}
    }
}
