//! What a run has changed of the members. Pure.

use crate::facts::BackendKind;
use crate::host::HostSpec;
use crate::membership::MembershipChange;
use crate::plan::journal::{self, JournalLine, JournalRecord, StepProgress};
use crate::plan::{AnyOperation, MemberOutcome, MemberPlan, Plan, Purpose, Step};
use crate::recover::replacement::list_given_replacements;
use crate::target::{DeclaredMember, Target};

#[derive(Debug, Clone, Default)]
pub struct MemberChanges {
    pub(super) run: String,
    /// Whether the run was finished, and is now rolled back.
    pub(super) is_undone: bool,
    pub(super) members: Vec<ChangedMember>,
    /// Entries of `endpoints` that are no known address of a member, and at which nothing listens after a recovery.
    pub silent_endpoints: Vec<String>,
}

#[derive(Debug, Clone, Default)]
pub(super) struct ChangedMember {
    pub(super) name: String,
    pub(super) fate: Fate,
    /// Empty for a new member.
    pub(super) id: String,
    /// Client and peer addresses.
    pub(super) urls: Vec<String>,
    /// What the plan knows of its entry.
    pub(super) entry: DeclaredMember,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Fate {
    #[default]
    Stays,
    Joins,
    /// It joins by `--replace`, which has described its host.
    JoinsAsGiven,
    /// A recovery has gone on without it, and tells the operator how to add it again. The file keeps it, so `check` reports its server
    /// also while that has no leader.
    IsLeftOut,
    Retires,
}

impl Fate {
    pub(super) fn is_joining(self) -> bool {
        matches!(self, Fate::Joins | Fate::JoinsAsGiven)
    }

    pub(super) fn is_leaving(self) -> bool {
        self == Fate::Retires
    }
}

impl MemberChanges {
    /// `None` for a run that has no effect on the config file: a recovery counts once it is finished, and a change of members
    /// step by step.
    pub fn from_run(plan: &Plan, lines: &[JournalLine], target: &Target) -> Option<MemberChanges> {
        let was_finished = lines.iter().any(|line| line.record == JournalRecord::Finished);
        let is_done = |step: &&Step| journal::step_progress(lines, &step.id) == StepProgress::Done;
        let (members, is_undone) = match plan.purpose {
            Purpose::Recovery if was_finished => {
                let is_undone = journal::find_end(lines)?.record == JournalRecord::RolledBack;
                (list_recovered_members(plan, &journal::list_lost_members(lines), target), is_undone)
            }
            Purpose::Members => {
                (list_changed_members(plan, plan.steps.iter().filter(is_done), target), false)
            }
            Purpose::Recovery | Purpose::Defrag | Purpose::Restart | Purpose::Keys => return None,
        };
        Some(MemberChanges { run: plan.run_id.clone(), is_undone, members, silent_endpoints: Vec::new() })
    }

    /// What a recovery changes if it is finished as planned.
    pub fn from_plan(plan: &Plan, target: &Target) -> MemberChanges {
        let members = list_recovered_members(plan, &[], target);
        MemberChanges { run: plan.run_id.clone(), is_undone: false, members, silent_endpoints: Vec::new() }
    }

    /// Adds new members for which the plan has no step, because their servers join when the operator starts them.
    #[must_use]
    pub fn with_additions(mut self, changes: &[MembershipChange]) -> MemberChanges {
        for change in changes {
            if let MembershipChange::Add { name: Some(name), peer_urls, .. } = change {
                add_joiner(&mut self.members, name, peer_urls);
            }
        }
        self
    }

    pub fn is_undone(&self) -> bool {
        self.is_undone
    }
}

/// A member that was lost during the run keeps its entry as it is: its cluster may still list it.
fn list_recovered_members(plan: &Plan, lost: &[String], target: &Target) -> Vec<ChangedMember> {
    let given = list_given_replacements(plan);
    // Without a member list, no member has an id.
    let knows_ids = plan.members.iter().any(|member| !member.id.is_empty());
    let is_new =
        |member: &MemberPlan| knows_ids && member.id.is_empty() && member.becomes != MemberOutcome::LeftOut;
    let is_reshaped = given.is_empty() && plan.members.iter().any(is_new);
    let describe = |member: &MemberPlan| {
        let replacement = given.iter().find(|one| one.name == member.name);
        let fate = match member.becomes {
            MemberOutcome::LeftOut if lost.contains(&member.name) => Fate::IsLeftOut,
            MemberOutcome::LeftOut if given.iter().any(|one| one.old == member.name) => Fate::Retires,
            MemberOutcome::LeftOut if member.id.is_empty() && member.urls.is_empty() => return None,
            MemberOutcome::LeftOut if is_reshaped && plan.leaves_old_cluster() => Fate::Retires,
            MemberOutcome::LeftOut => Fate::IsLeftOut,
            _ if replacement.is_some() => Fate::JoinsAsGiven,
            _ if is_new(member) => Fate::Joins,
            _ => Fate::Stays,
        };
        let mut changed = ChangedMember { fate, ..describe_member(member) };
        changed.entry.peer_url = replacement.map(|one| one.peer_url.clone());
        add_machine(&mut changed.entry, member, plan, target);
        Some(changed)
    };
    plan.members.iter().filter_map(describe).collect()
}

/// The first of its URLs is that for clients.
fn describe_member(member: &MemberPlan) -> ChangedMember {
    let endpoint = member.urls.first().filter(|url| !url.is_empty()).cloned();
    ChangedMember {
        name: member.name.clone(),
        fate: Fate::Stays,
        id: member.id.clone(),
        urls: member.urls.clone(),
        entry: DeclaredMember { endpoint, ..DeclaredMember::default() },
    }
}

fn add_machine(entry: &mut DeclaredMember, member: &MemberPlan, plan: &Plan, target: &Target) {
    let host = member.host.as_ref().and_then(|host| plan.hosts.get(host));
    entry.host = host.filter(|host| !matches!(host, HostSpec::Container(_))).cloned();
    entry.data_dir.clone_from(&member.data_dir);
    entry.wal_dir = target.members.get(&member.name).and_then(|known| known.wal_dir.clone());
    let mut own_steps = plan.steps.iter().filter(|step| plan.find_step_member(step) == Some(member));
    entry.service = own_steps.find_map(|step| Some(step.action.find_start()?.service.manager.clone()));
}

fn list_changed_members<'a>(
    plan: &Plan,
    done: impl Iterator<Item = &'a Step>,
    target: &Target,
) -> Vec<ChangedMember> {
    let mut members: Vec<ChangedMember> = plan.members.iter().map(describe_member).collect();
    let position = |id: &String| plan.members.iter().position(|member| member.id == *id);
    // That step has the name of the config file, and the addition that of the member list.
    let starts_server = plan.steps.iter().any(|step| matches!(step.action, AnyOperation::PromoteJoiner(_)));
    for step in done {
        match &step.action {
            AnyOperation::ChangeMembers(step) => match &step.change {
                MembershipChange::Remove { id } => {
                    position(id).into_iter().for_each(|at| members[at].fate = Fate::Retires);
                }
                MembershipChange::Promote { id } => {
                    position(id).into_iter().for_each(|at| members[at].fate = Fate::Joins);
                }
                MembershipChange::Update { id, peer_urls } => {
                    let peer_url = format_peer_url(target.backend, peer_urls);
                    position(id).into_iter().for_each(|at| members[at].entry.peer_url.clone_from(&peer_url));
                }
                MembershipChange::Add { name: Some(name), peer_urls, .. } if !starts_server => {
                    add_joiner(&mut members, name, peer_urls);
                }
                MembershipChange::Add { .. } | MembershipChange::MoveLeader { .. } => {}
            },
            AnyOperation::PromoteJoiner(joiner) => add_joiner(&mut members, &joiner.name, &joiner.peer_urls),
            _ => {}
        }
    }
    members
}

/// A member that is listed already stays as it is. A ZooKeeper server with the number of a removed one takes over its entry.
fn add_joiner(members: &mut Vec<ChangedMember>, name: &str, peer_urls: &[String]) {
    let number = name.strip_prefix("server.");
    let namesake = members.iter().find(|old| old.fate.is_leaving() && Some(old.id.as_str()) == number);
    let name = namesake.map_or(name, |old| &old.name).to_owned();
    if members.iter().all(|member| member.name != name || member.fate.is_leaving()) {
        members.push(ChangedMember {
            name,
            fate: Fate::Joins,
            urls: peer_urls.to_vec(),
            ..Default::default()
        });
    }
}

/// Formats the URLs as the setting `peer_url` of the config file has them.
fn format_peer_url(backend: BackendKind, peer_urls: &[String]) -> Option<String> {
    let first = peer_urls.first()?;
    match backend {
        BackendKind::Zookeeper => Some(format!("{first}:{}", peer_urls.get(1)?.rsplit_once(':')?.1)),
        BackendKind::Etcd | BackendKind::Consul | BackendKind::Vault => Some(first.clone()),
    }
}
