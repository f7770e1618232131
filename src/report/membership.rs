//! The documents of `quorate member`: the member list (`quorate.member-list/v1`), and a membership change
//! (`quorate.member-change/v1`).

use super::QuorumReport;
use super::upkeep::RunProgress;
use crate::advice::Advice;
use crate::facts::{Facts, Member, MembershipSource};
use crate::membership::{ChangeForecast, ChangeOutcome, ChangeVerdict, MembershipChange, PlannedChange};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::BTreeMap;

/// Result of `quorate member list`.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct MemberListReport {
    /// `quorate.member-list/v1`.
    pub schema: &'static str,
    /// When the list was read, RFC 3339 UTC.
    pub taken_at: String,
    /// Target's name.
    pub cluster: String,
    /// `etcd`, `zookeeper`, `consul`, `vault`.
    pub backend: &'static str,
    /// Hex cluster id; `null` if no member reported it.
    pub cluster_id: Option<String>,
    /// Source of the list: `cluster`, `remembered` from an earlier run, `declared` in the config file; `null` without
    /// a list.
    pub source: Option<&'static str>,
    /// Quorum numbers.
    pub quorum: QuorumReport,
    /// The members, sorted by name, then servers that answer but are in no member list (role `unlisted`).
    pub members: Vec<ListedMemberReport>,
}

/// One member of the list.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ListedMemberReport {
    /// Hex id; `null` if the member is only declared, or if it is not certain which member of the list it is.
    pub id: Option<String>,
    /// Name; `null` if it never started.
    pub name: Option<String>,
    /// `leader`, `follower`, `learner`, `leaderless`, `unlisted`, `unknown`.
    pub role: &'static str,
    /// Whether it counts in the quorum.
    pub voter: bool,
    /// Whether it ever started.
    pub started: bool,
    /// Whether it answered.
    pub reachable: bool,
    /// Diagnosis if it did not answer; else `null`.
    pub diagnosis: Option<&'static str>,
    /// Peer URLs.
    pub peer_urls: Vec<String>,
    /// Client URLs.
    pub client_urls: Vec<String>,
}

impl MemberListReport {
    pub fn new(taken_at: Timestamp, facts: &Facts) -> Self {
        let mut members: Vec<ListedMemberReport> =
            facts.common.members.iter().map(listed_member_report).collect();
        members.sort_by(|a, b| (a.name.is_none(), &a.name, &a.id).cmp(&(b.name.is_none(), &b.name, &b.id)));
        members.extend(facts.common.unlisted.iter().map(listed_member_report));
        MemberListReport {
            schema: "quorate.member-list/v1",
            taken_at: super::format_rfc3339(taken_at),
            cluster: facts.cluster.clone(),
            backend: facts.common.backend.name(),
            cluster_id: facts.common.cluster_ids.first().cloned(),
            source: facts.common.membership.known().map(|source| match source {
                MembershipSource::Cluster => "cluster",
                MembershipSource::Declared | MembershipSource::Given => "declared",
                MembershipSource::Remembered { .. } => "remembered",
            }),
            quorum: super::quorum_report(facts),
            members,
        }
    }

    /// Whether the list comes from the cluster itself.
    pub fn is_from_cluster(&self) -> bool {
        self.source == Some("cluster")
    }
}

fn listed_member_report(member: &Member) -> ListedMemberReport {
    let text = |text: &str| (!text.is_empty()).then(|| text.to_owned());
    ListedMemberReport {
        id: text(&member.id).filter(|_| member.possible_names.is_empty()),
        name: text(&member.name),
        role: member.role.name(),
        voter: member.voter,
        started: member.started,
        reachable: member.reachable,
        diagnosis: member.trouble.as_ref().map(|trouble| trouble.name()),
        peer_urls: member.peer_urls.clone(),
        client_urls: member.client_urls.clone(),
    }
}

/// A membership change: its effect and its result.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ChangeReport {
    /// `quorate.member-change/v1`.
    pub schema: &'static str,
    /// When the cluster was read, RFC 3339 UTC.
    pub taken_at: String,
    /// Target's name.
    pub cluster: String,
    /// `etcd`, `zookeeper`, `consul`, `vault`.
    pub backend: &'static str,
    /// Hex cluster id.
    pub cluster_id: Option<String>,
    /// Whether this was a dry run.
    pub dry_run: bool,
    /// The changes, in order.
    pub steps: Vec<ChangeStepReport>,
    /// How to start the server of the new member.
    pub start: Option<StartReport>,
    /// The work on the machine of the new member, or of the one that `member remove` stops; `null` if only the member list is changed.
    pub machine: Option<RunProgress>,
    /// Why nothing is done on that machine, though the config file has it; else `null`.
    pub machine_skipped: Option<String>,
    /// Why the server of the removed member is not stopped, though the config file has it. Absent otherwise.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub server_not_stopped: Option<String>,
}

/// One change.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ChangeStepReport {
    /// The change.
    pub change: MembershipChange,
    /// The member's name, or its id if it has no name.
    pub member: String,
    /// Hex id; for a new member known after it was added.
    pub id: Option<String>,
    /// Quorum numbers before and after the change, and whether the change is allowed.
    pub forecast: ChangeForecast,
    /// The result.
    pub outcome: ChangeOutcome,
    /// Reason for the result; `null` without a reason.
    pub why: Option<String>,
    /// Duration in milliseconds, including the wait until the server was ready.
    pub took_ms: Option<f64>,
}

/// How to start the server of a new member.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct StartReport {
    /// Arguments of the server.
    pub arguments: Vec<String>,
    /// The same as environment variables.
    pub environment: BTreeMap<String, String>,
    /// Lines of its configuration files, by file name.
    pub files: BTreeMap<String, Vec<String>>,
    /// Further requirements.
    pub remember: Vec<String>,
}

impl ChangeReport {
    /// Before anything was done.
    pub fn new(taken_at: Timestamp, facts: &Facts, planned: &[PlannedChange], dry_run: bool) -> Self {
        ChangeReport {
            schema: "quorate.member-change/v1",
            taken_at: super::format_rfc3339(taken_at),
            cluster: facts.cluster.clone(),
            backend: facts.common.backend.name(),
            cluster_id: facts.common.cluster_ids.first().cloned(),
            dry_run,
            steps: planned.iter().map(change_step_report).collect(),
            start: None,
            machine: None,
            machine_skipped: None,
            server_not_stopped: None,
        }
    }

    /// Everything that the guard advises.
    pub fn advice_mut(&mut self) -> impl Iterator<Item = &mut Advice> {
        self.steps.iter_mut().flat_map(|step| step.forecast.verdict.advice_mut())
    }

    /// The first refusal: why, and what to do instead.
    pub fn first_refusal(&self) -> Option<(&str, &Advice)> {
        self.steps.iter().find_map(|step| match &step.forecast.verdict {
            ChangeVerdict::Refused { why, instead } => Some((why.as_str(), instead)),
            _ => None,
        })
    }
}

fn change_step_report(planned: &PlannedChange) -> ChangeStepReport {
    let (outcome, why) = match &planned.forecast.verdict {
        ChangeVerdict::Allowed { .. } => (ChangeOutcome::NotTried, None),
        ChangeVerdict::Nothing { why } => (ChangeOutcome::Nothing, Some(why.clone())),
        ChangeVerdict::Refused { why, .. } => (ChangeOutcome::Refused, Some(why.clone())),
    };
    ChangeStepReport {
        change: planned.change.clone(),
        member: planned.member.clone(),
        id: planned.change.id().map(str::to_owned),
        forecast: planned.forecast.clone(),
        outcome,
        why,
        took_ms: None,
    }
}
