//! What is left of a plan when members are lost during its run. Pure: the journal keeps the whole plan, and their names.
//!
//! A plan refers to a member by a host with a path, by a client URL, and in a count of voters. So this works on fields, and covers
//! operations that are added later. For example, without m3: its steps go, `endpoints: [m1, m2, m3]` becomes `[m1, m2]`, and
//! `voters: 3` becomes 2.

use super::run_files::{data_names, run_path};
use super::{
    AnyCondition, AnyOperation, EtcdCondition, LOCAL_HOST, MemberOutcome, MemberPlan, Phase, Plan, Position,
    Resource, SeenCopy, Statement, Step, Undo, Unmoved, WriteFile,
};
use crate::plan::StatementKind;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::path::{Path, PathBuf};

struct LostMembers<'a> {
    members: Vec<&'a MemberPlan>,
    /// The hosts that no other member uses.
    hosts: Vec<&'a str>,
    /// Client URL of the member that is asked in their place.
    substitute: Option<&'a String>,
    /// Whether the others may get their data from one of them, and the run may have no copy of it on this machine.
    has_source: bool,
}

impl Plan {
    /// The ids of its steps end with its name, or with that and the kind of a marker.
    pub fn find_step_member(&self, step: &Step) -> Option<&MemberPlan> {
        let is_named = |member: &&MemberPlan| {
            let names = ["", "-rejoined", "-finished"].map(|end| format!("-{}{end}", member.name));
            names.iter().any(|end| step.id.strip_suffix(end).is_some_and(|start| start.contains('-')))
        };
        let is_there = |member: &&MemberPlan| {
            step.host == LOCAL_HOST || member.host.as_ref().is_none_or(|host| *host == step.host)
        };
        self.members.iter().filter(is_named).filter(is_there).max_by_key(|member| member.name.len())
    }

    /// A member that is left out can still be stopped by the run, or be the source of its data.
    pub fn uses_member(&self, member: &MemberPlan) -> bool {
        member.becomes != MemberOutcome::LeftOut
            || self.steps.iter().any(|step| self.find_step_member(step) == Some(member))
    }

    /// The hash of the result is that of the whole plan.
    #[must_use]
    pub fn without_members(&self, names: &[String]) -> Plan {
        if names.is_empty() {
            return self.clone();
        }
        let lost = LostMembers::new(self, names);
        let steps = self
            .steps
            .iter()
            .filter(|step| self.find_step_member(step).is_none_or(|member| !names.contains(&member.name)));
        let mut plan =
            Plan { steps: steps.filter_map(|step| lost.narrow_step(step)).collect(), ..self.clone() };
        for member in plan.members.iter_mut().filter(|member| names.contains(&member.name)) {
            member.becomes = MemberOutcome::LeftOut;
            let says = format!("{} was lost during the run (--assume-dead)", member.name);
            plan.statements.push(Statement::about_member(&member.name, StatementKind::Dead, says));
        }
        plan
    }

    /// Whether a step takes its data from one of them.
    pub(crate) fn reads_members(&self, step: &Step, names: &[String]) -> bool {
        self.find_step_member(step).is_some_and(|member| names.contains(&member.name))
            || LostMembers::new(self, names).narrow(&step.action).is_none_or(|action| action != step.action)
    }

    /// A marker beside the data of each member that the run changes: the one that had the marker of the run may be lost.
    pub(super) fn list_end_markers(&self, suffix: &str) -> Vec<WriteFile> {
        let undoing = self.steps.iter().filter_map(|step| match &step.undo {
            Undo::By { action, .. } => Some(action.as_ref()),
            Undo::NotNeeded(_) | Undo::Impossible(_) => None,
        });
        let resources: Vec<Resource<'_>> =
            undoing.flat_map(|action| action.operation().resources()).collect();
        let find_marker = |member: &MemberPlan| {
            let host = member.host.as_ref()?;
            let is_used = |name: &PathBuf| {
                let start = run_path(name, &self.run_id, "").display().to_string();
                resources.iter().any(|resource| matches!(resource, Resource::Path(at, path) if at == host && path.to_string_lossy().starts_with(&start)))
            };
            let name = data_names(member.data_dir.as_ref()?).into_iter().find(is_used)?;
            Some(WriteFile {
                host: host.clone(),
                path: run_path(&name, &self.run_id, suffix),
                text: String::new(),
                mode: 0o600,
                owner: None,
            })
        };
        self.members.iter().filter_map(find_marker).collect()
    }
}

/// The condition that the server which this step starts has got no data. `None` if the plan does not say where its log is.
fn require_empty_copy(step: &Step) -> Option<AnyCondition> {
    let data_dir = &step.action.find_start()?.service.trace.path;
    let mut servers = step.undo_pre.iter().flat_map(|condition| match condition {
        AnyCondition::NoClientWrite(unwritten) => unwritten.servers.as_slice(),
        _ => &[],
    });
    let at = servers.find(|at| at.host == step.host && at.dir.starts_with(data_dir))?.clone();
    let empty =
        SeenCopy { member: step.host.clone(), at, position: Some(Position::default()), stamp: String::new() };
    Some(Unmoved { copies: vec![empty], own_term: None }.into())
}

impl<'a> LostMembers<'a> {
    fn new(plan: &'a Plan, names: &[String]) -> LostMembers<'a> {
        let (members, others): (Vec<&MemberPlan>, Vec<&MemberPlan>) =
            plan.members.iter().partition(|member| names.contains(&member.name));
        let is_free = |host: &&str| {
            *host != LOCAL_HOST && others.iter().all(|other| other.host.as_deref() != Some(host))
        };
        let hosts = members.iter().filter_map(|member| member.host.as_deref()).filter(is_free).collect();
        let find_start = |member: &MemberPlan| {
            let is_start = |step: &Step| {
                step.action.operation().starts_server() && plan.find_step_member(step) == Some(member)
            };
            plan.steps.iter().position(is_start)
        };
        let serving = others.iter().filter(|member| member.becomes != MemberOutcome::LeftOut);
        let substitute =
            serving.min_by_key(|member| find_start(member)).and_then(|member| member.urls.first());
        let is_source = |member: &&MemberPlan| {
            matches!(member.becomes, MemberOutcome::Unchanged | MemberOutcome::Restarts)
        };
        let keeps_copy = plan
            .steps
            .iter()
            .any(|step| matches!(&step.action, AnyOperation::SaveBackup(save) if !save.complete && save.record.is_none()));
        let has_source = plan.purpose.is_recovery()
            && plan.keeps_cluster()
            && !keeps_copy
            && members.iter().any(is_source);
        LostMembers { members, hosts, substitute, has_source }
    }

    fn narrow_step(&self, step: &Step) -> Option<Step> {
        if self.hosts.contains(&step.host.as_str()) {
            return None;
        }
        let conditions =
            |all: &[AnyCondition]| all.iter().filter_map(|one| self.narrow_condition(one)).collect();
        let has_lost_first = self
            .members
            .iter()
            .any(|member| matches!(member.becomes, MemberOutcome::Seed | MemberOutcome::Alone));
        let may_have_only_copy = has_lost_first && step.phase == Phase::Rejoin || self.has_source;
        let may_have_only_copy = may_have_only_copy && step.action.operation().starts_server();
        let is_still_empty = require_empty_copy(step).filter(|_| may_have_only_copy);
        let undo = match &step.undo {
            _ if may_have_only_copy && is_still_empty.is_none() => {
                Undo::Impossible("this member may have the only copy of what clients have written".to_owned())
            }
            Undo::By { action, pre, effect } => match self.narrow(action) {
                Some(action) => Undo::By { action, pre: conditions(pre), effect: conditions(effect) },
                None => Undo::NotNeeded("its member is lost".to_owned()),
            },
            other => other.clone(),
        };
        let undo_pre = match is_still_empty {
            Some(empty) => vec![empty],
            None if may_have_only_copy => Vec::new(),
            None => conditions(&step.undo_pre),
        };
        let (pre, effect) = (conditions(&step.pre), conditions(&step.effect));
        Some(Step { action: self.narrow(&step.action)?, pre, effect, undo, undo_pre, ..step.clone() })
    }

    fn narrow_condition(&self, whole: &AnyCondition) -> Option<AnyCondition> {
        let mut condition = self.narrow(whole)?;
        let lost = self.members.iter().filter(|member| member.becomes != MemberOutcome::LeftOut).count();
        let lower = |count: &mut usize| *count = count.saturating_sub(lost).max(1);
        match (&mut condition, whole) {
            (AnyCondition::QuorumServes(serves), _) => lower(&mut serves.voters),
            (AnyCondition::SameNodeCount(same), _) => lower(&mut same.servers),
            (AnyCondition::Etcd(EtcdCondition::Whole(all)), _) => all.voters = all.endpoints.len(),
            // The lost one can have made a quorum with a survivor, which then has writes that no seeded server has.
            (AnyCondition::NoClientWrite(now), AnyCondition::NoClientWrite(before))
                if now.seeded != before.seeded =>
            {
                now.seeded.clone_from(&now.servers);
            }
            _ => {}
        }
        Some(condition)
    }

    /// `None` if it is about one of them alone.
    fn narrow<T: Serialize + DeserializeOwned>(&self, part: &T) -> Option<T> {
        let mut value = serde_json::to_value(part).ok()?;
        self.narrow_field("", &mut value).then(|| serde_json::from_value(value).ok())?
    }

    /// Returns whether something of the value is left.
    fn narrow_field(&self, name: &str, value: &mut Value) -> bool {
        match value {
            Value::Object(fields) => {
                let path = ["dir", "path", "raft_dir", "to", "from"]
                    .iter()
                    .find_map(|name| fields.get(*name)?.as_str());
                let host = fields.get("host").and_then(Value::as_str);
                !host.is_some_and(|host| self.has_place(host, path))
                    && fields.iter_mut().all(|(name, field)| self.narrow_field(name, field))
            }
            Value::Array(items) => {
                items.retain_mut(|item| match (name, item.as_str()) {
                    ("endpoints" | "through", Some(url)) => !self.has_url(url),
                    ("hosts", Some(host)) => !self.hosts.contains(&host),
                    _ => self.narrow_field("", item),
                });
                true
            }
            Value::String(url) if matches!(name, "endpoint" | "through") && self.has_url(url) => {
                self.substitute.map(|other| url.clone_from(other)).is_some()
            }
            _ => true,
        }
    }

    fn has_url(&self, url: &str) -> bool {
        self.members.iter().any(|member| member.urls.iter().any(|own| own == url))
    }

    fn has_place(&self, host: &str, path: Option<&str>) -> bool {
        let is_own = |dir: &PathBuf, path: &str| {
            Path::new(path).starts_with(dir) || path.starts_with(&format!("{}.quorate-", dir.display()))
        };
        let mut here = self.members.iter().filter(|member| member.host.as_deref() == Some(host));
        self.hosts.contains(&host)
            || here
                .any(|member| member.data_dir.as_ref().zip(path).is_some_and(|(dir, path)| is_own(dir, path)))
    }
}
