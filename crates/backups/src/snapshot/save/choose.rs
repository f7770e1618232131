//! Which member to take a snapshot of. Values in, a choice and its reason out.

use crate::facts::{BackendKind, EtcdFacts, Facts, Member, NativeFacts, Role};
use crate::quorum::{self};
use crate::value::format_count;

/// Entries by which a member may be behind another and still count as equally fresh while writes go on: the members
/// answered at slightly different moments, and the stream begins later than both.
const MAX_ENTRIES_IN_FLIGHT: u64 = 100;

/// A member that can be asked.
#[derive(Debug, Clone, PartialEq)]
pub struct SnapshotCandidate {
    pub label: String,
    /// The member's id, in hex.
    pub id: String,
    pub endpoint: String,
    pub role: Role,
    /// The member's last applied entry: raft index, or zxid.
    pub applied: u64,
    /// The position of its data: revision of etcd, raft index, or zxid.
    pub revision: u64,
    pub term: u64,
    /// Empty if unknown.
    pub version: String,
    pub cluster_id: String,
}

/// The member to ask.
#[derive(Debug, Clone, PartialEq)]
pub struct MemberChoice {
    pub member: SnapshotCandidate,
    /// Why, as a sentence fragment.
    pub why: String,
}

/// The reason why no member can be chosen.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ChooseError {
    /// No member answers. The reason of each, as `endpoint: trouble`.
    #[error("no member answers: {}", .0.join("; "))]
    NoMemberAnswers(Vec<String>),
    /// The member in `--member` does not answer.
    #[error("{wanted} is not a member that answers")]
    NotThere {
        wanted: String,
        /// Names of those that do.
        there: Vec<String>,
    },
    /// The endpoints lead to more than one cluster.
    #[error("the endpoints lead to several clusters: {}", .0.join(", "))]
    SeveralClusters(Vec<String>),
}

/// Members of the cluster that answered, the best to ask first.
pub fn rank_candidates(facts: &Facts) -> Result<Vec<SnapshotCandidate>, ChooseError> {
    if facts.common.cluster_ids.len() > 1 {
        return Err(ChooseError::SeveralClusters(facts.common.cluster_ids.clone()));
    }
    let mut found: Vec<SnapshotCandidate> = responding_candidates(facts);
    if found.is_empty() {
        found.extend(find_relayed_leader(facts));
    }
    if found.is_empty() {
        let failed = facts.common.endpoints.iter().filter_map(|endpoint| {
            endpoint.reach.trouble().map(|trouble| format!("{}: {trouble}", endpoint.url))
        });
        return Err(ChooseError::NoMemberAnswers(failed.collect()));
    }
    let serves = quorum::assess_quorum(&facts.common).state.is_serving();
    let tolerance = if serves { MAX_ENTRIES_IN_FLIGHT } else { 0 };
    let newest = found.iter().map(|candidate| candidate.applied).max().unwrap_or(0);
    found.sort_by_key(|candidate| {
        let behind = newest - candidate.applied;
        let behind = if behind <= tolerance { 0 } else { behind };
        let newer = u64::MAX - candidate.revision;
        (
            is_outvoted(facts, &candidate.id),
            behind,
            role_preference(facts.common.backend, candidate.role),
            if serves { 0 } else { newer },
            candidate.label.clone(),
        )
    });
    Ok(found)
}

/// Whether a majority of Consul's servers is known to have other keys than this one.
pub(super) fn is_outvoted(facts: &Facts, id: &str) -> bool {
    let (Some(consul), common) = (facts.native.consul(), &facts.common) else { return false };
    let agrees = |member: &Member| {
        consul.list_same_copies(member, common).map(|same| quorum::have_quorum(common, same.into_iter()))
    };
    common.find_member(id).and_then(agrees) == Some(false)
        && common.members.iter().any(|other| agrees(other) == Some(true))
}

fn responding_candidates(facts: &Facts) -> Vec<SnapshotCandidate> {
    match &facts.native {
        NativeFacts::Etcd(etcd) => etcd_candidates(facts, etcd),
        NativeFacts::Consul(consul) => common_candidates(facts, |member| {
            let raft = consul.find_answer(member).and_then(|native| native.raft.known());
            raft.map_or((0, 0), |raft| (raft.applied_index, raft.term))
        }),
        NativeFacts::Vault(vault) => common_candidates(facts, |member| {
            (vault.find_answer(member).and_then(|server| server.applied_index).unwrap_or_default(), 0)
        }),
        NativeFacts::Zookeeper(zookeeper) => common_candidates(facts, |member| {
            let native = zookeeper.find_server(member);
            let zxid = native.and_then(|native| native.zxid.known()).copied().unwrap_or_default();
            (zxid, zxid >> 32)
        }),
    }
}

/// A client agent of Consul passes the request on to the leader.
fn find_relayed_leader(facts: &Facts) -> Option<SnapshotCandidate> {
    let leader = facts.common.find_member(facts.common.relayed_leader.as_deref()?)?;
    let relay = facts.common.endpoints.iter().find(|endpoint| endpoint.reach.is_answered())?;
    Some(SnapshotCandidate {
        label: leader.label(),
        id: leader.id.clone(),
        endpoint: relay.url.clone(),
        role: Role::Leader,
        applied: 0,
        revision: 0,
        term: 0,
        version: String::new(),
        cluster_id: facts.common.cluster_ids.first().cloned().unwrap_or_default(),
    })
}

fn etcd_candidates(facts: &Facts, etcd: &EtcdFacts) -> Vec<SnapshotCandidate> {
    etcd.responding_members(&facts.common)
        .map(|(native, status)| {
            let listed = facts.common.find_member(&status.member_id);
            let role = match (status.learner, status.leader.as_ref()) {
                (true, _) => Role::Learner,
                (false, Some(leader)) if *leader == status.member_id => Role::Leader,
                (false, Some(_)) => Role::Follower,
                (false, None) => Role::Leaderless,
            };
            SnapshotCandidate {
                label: listed.map_or_else(|| native.label(), |member| member.label()),
                id: status.member_id.clone(),
                endpoint: native.endpoint.clone(),
                role,
                applied: status.raft_applied,
                revision: status.revision,
                term: status.raft_term,
                version: status.version.clone(),
                cluster_id: status.cluster_id.clone(),
            }
        })
        .collect()
}

/// `position` is the last applied entry of a member, and its term.
fn common_candidates(facts: &Facts, position: impl Fn(&Member) -> (u64, u64)) -> Vec<SnapshotCandidate> {
    let answering = facts.common.reachable_members().filter_map(|member| {
        let (applied, term) = position(member);
        Some(SnapshotCandidate {
            label: member.label(),
            id: member.id.clone(),
            endpoint: member.endpoint.clone()?,
            role: member.role,
            applied,
            revision: applied,
            term,
            version: member.version.known().cloned().unwrap_or_default(),
            cluster_id: facts.common.cluster_ids.first().cloned().unwrap_or_default(),
        })
    });
    answering.collect()
}

/// Among equally fresh ones. etcd: the leader has enough to do, and servers before 3.4.28 serve no snapshot of a learner.
/// Consul: the leader makes the snapshot in any case, unless there is none.
fn role_preference(backend: BackendKind, role: Role) -> u8 {
    match (backend.profile().backups.prefers_leader, role) {
        (_, Role::Learner | Role::Sealed | Role::Uninitialized) => 2,
        (true, Role::Leader) => 0,
        (true, _) | (_, Role::Leader) => 1,
        (_, Role::Follower | Role::Leaderless | Role::Unlisted | Role::Unknown) => 0,
    }
}

/// The member to ask: the one that `from` names (by name, id or address), else the best.
pub fn choose_member(facts: &Facts, from: Option<&str>) -> Result<MemberChoice, ChooseError> {
    let found = rank_candidates(facts)?;
    let newest = found.iter().map(|candidate| candidate.applied).max().unwrap_or(0);
    if let Some(wanted) = from {
        let bare =
            |url: &str| url.split_once("://").map_or(url, |(_, rest)| rest).trim_end_matches('/').to_owned();
        let named =
            |c: &&SnapshotCandidate| c.label == wanted || c.id == wanted || bare(&c.endpoint) == bare(wanted);
        let there = || {
            let mut names: Vec<String> = found.iter().map(|c| c.label.clone()).collect();
            names.sort();
            names
        };
        let member = found.iter().find(named).cloned();
        let member =
            member.ok_or_else(|| ChooseError::NotThere { wanted: wanted.to_owned(), there: there() })?;
        return Ok(MemberChoice { member, why: "asked for with --member".into() });
    }
    let Some(member) = found.first().cloned() else { return Err(ChooseError::NoMemberAnswers(Vec::new())) };
    let behind = newest - member.applied;
    let why = match (found.len(), member.role) {
        _ if found.iter().any(|other| other.role == Role::Leader && is_outvoted(facts, &other.id)) => {
            "it has the keys of the majority, and the leader does not".to_owned()
        }
        (_, Role::Leader) if facts.common.backend.profile().backups.prefers_leader => {
            "the leader, which has every acknowledged write".to_owned()
        }
        (1, _) => "the only member that answers".to_owned(),
        (_, Role::Leader) => "the leader: no other voter that answers is as fresh".to_owned(),
        (_, _) if behind == 0 => "fully caught up".to_owned(),
        (_, _) => format!("{} behind the newest member", format_count(behind, "entry")),
    };
    Ok(MemberChoice { member, why })
}
