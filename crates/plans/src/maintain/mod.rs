//! Why, and with which steps, a cluster that serves is changed: plans of upkeep. The planners are pure; `observe.rs` reads what
//! they need.

pub mod defrag;
pub mod keys;
mod live_files;
pub mod members;
pub mod new_server;
pub mod observe;
pub mod peer_urls;
pub mod restart;
pub mod restart_containers;
pub mod run_guards;

use crate::facts::{Facts, Member, Role};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{
    MemberOutcome, MemberPlan, MemberRef, PLAN_SCHEMA, Plan, Purpose, Statement, StatementKind, StepList,
    identify_cluster,
};
use crate::quorum::{self, QuorumState};
use crate::target::Target;
use std::path::PathBuf;

/// The cluster as it was seen, and the run that is planned for it.
pub struct Upkeep<'a> {
    pub target: &'a Target,
    pub facts: &'a Facts,
    pub run_id: String,
    pub run_dir: PathBuf,
}

impl Upkeep<'_> {
    /// Members with the leader last, so that it hands over once.
    fn order_members(&self) -> Vec<&Member> {
        let mut members: Vec<&Member> = self.facts.common.members.iter().collect();
        members.sort_by_key(|member| (member.voter, member.role == Role::Leader));
        members
    }

    fn is_serving(&self, member: &Member) -> bool {
        MemberRef::from(member).find_serving(&self.facts.common).is_ok()
    }

    fn list_serving(&self) -> Vec<MemberRef> {
        self.facts
            .common
            .members
            .iter()
            .filter(|member| self.is_serving(member))
            .map(MemberRef::from)
            .collect()
    }

    /// Why a member does not serve, as a phrase.
    fn describe_absence(&self, member: &Member) -> Option<String> {
        Some(MemberRef::from(member).find_serving(&self.facts.common).err()?.into_reason().to_string())
    }

    fn require_quorum(&self) -> Result<(), Refusal> {
        Refusal::refuse_keeper(self.facts)?;
        let quorum = quorum::assess_quorum(&self.facts.common);
        let state = match quorum.state {
            QuorumState::Lost => "quorum is lost",
            QuorumState::Unknown => "the quorum state is unknown",
            QuorumState::Healthy | QuorumState::Degraded | QuorumState::AtRisk => return Ok(()),
        };
        Err(Refusal::new(
            RefusalRule::NotServing,
            format!("{state}: {}", quorum.why),
            "Find the problem: `quorate check`.",
        ))
    }

    /// A plan without its hash. `outcome` says what becomes of each member.
    fn new_plan(
        &self,
        purpose: Purpose,
        steps: StepList,
        outcome: impl Fn(&Member) -> MemberOutcome,
    ) -> Plan {
        let common = &self.facts.common;
        let declared = &self.target.members;
        let describe = |member: &Member| MemberPlan {
            name: member.label(),
            id: member.id.clone(),
            becomes: outcome(member),
            host: declared.get(&member.name).and_then(|member| Some(member.host.as_ref()?.name())),
            data_dir: declared.get(&member.name).and_then(|member| member.data_dir.clone()),
            urls: member.endpoint.iter().chain(&member.client_urls).cloned().collect(),
            add: None,
        };
        let hosts = declared.values().filter_map(|member| member.host.clone());
        Plan {
            schema: PLAN_SCHEMA.to_owned(),
            purpose,
            run_id: self.run_id.clone(),
            backend: common.backend.name().to_owned(),
            cluster: self.target.name.clone(),
            cluster_id: identify_cluster(common),
            new_cluster_id: common.cluster_ids.first().cloned(),
            made_at: self.facts.taken_at,
            quorate: env!("CARGO_PKG_VERSION").to_owned(),
            loss: None,
            source: None,
            rollback_limit: None,
            expected_s: None,
            kept: Vec::new(),
            statements: Vec::new(),
            hazards: Vec::new(),
            open_hazards: Vec::new(),
            copies: Vec::new(),
            encrypts_copies: false,
            members: self.order_members().into_iter().map(describe).collect(),
            hosts: hosts.map(|host| (host.name(), host)).collect(),
            notes: Vec::new(),
            steps: steps.0,
            hash: String::new(),
        }
    }
}

/// The record of guards that the operator has switched off.
fn state_skipped<S: AsRef<str>>(skipped: impl IntoIterator<Item = S>) -> Vec<Statement> {
    let state = |name: S| {
        Statement::about_cluster(
            StatementKind::SkippedCheck,
            format!("The check {} is skipped.", name.as_ref()),
        )
    };
    skipped.into_iter().map(state).collect()
}

fn join_names<'a>(members: impl IntoIterator<Item = &'a Member>) -> String {
    members.into_iter().map(Member::label).collect::<Vec<_>>().join(", ")
}
