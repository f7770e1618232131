//! The documents of `quorate defrag` (`quorate.defrag/v1`) and `quorate restart` (`quorate.restart/v1`), and how far a run has come.

use crate::facts::{EtcdStatus, Facts, Member};
use crate::hazard::HazardRecord;
use crate::plan::journal::{self, JournalLine, JournalRecord, StepProgress};
use crate::plan::{MemberOutcome, MemberPlan, Plan, Step};
use schemars::JsonSchema;
use serde::Serialize;

/// Result of `quorate defrag` and `quorate restart`.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct UpkeepReport {
    /// `quorate.defrag/v1` or `quorate.restart/v1`.
    pub schema: &'static str,
    /// When the cluster was read, RFC 3339 UTC.
    pub taken_at: String,
    /// Target's name.
    pub cluster: String,
    /// `etcd`, `zookeeper`, `consul`, `vault`.
    pub backend: &'static str,
    /// Hex cluster id; `null` if the system has none.
    pub cluster_id: Option<String>,
    /// Whether this was a dry run.
    pub dry_run: bool,
    /// The members, the leader last.
    pub members: Vec<UpkeepMember>,
    /// The plan, and how far it has come.
    #[serde(flatten)]
    pub progress: RunProgress,
}

/// One member, before and after the run.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct UpkeepMember {
    /// Its name, else its id.
    pub name: String,
    /// Whether the plan works on it.
    pub planned: bool,
    /// Its machine; `null` if that is not known.
    pub host: Option<String>,
    /// When the plan was made.
    pub before: MemberState,
    /// When the run had ended or stopped; `null` if there was none.
    pub after: Option<MemberState>,
}

/// What a member reports.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub struct MemberState {
    /// `leader`, `follower`, `learner`, `leaderless`, `unknown`.
    pub role: &'static str,
    /// Version of its server.
    pub version: Option<String>,
    /// etcd: size of its database file in bytes.
    pub size_bytes: Option<u64>,
    /// etcd: bytes of that file that are in use.
    pub in_use_bytes: Option<u64>,
}

/// A plan, and how far it has come.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct RunProgress {
    /// Id of the run; `null` if none was begun.
    pub run: Option<String>,
    /// `nothing to do`, `not begun`, `unfinished`, `finished`.
    pub state: &'static str,
    /// What to know before confirming, as sentences.
    pub notes: Vec<String>,
    /// Known dangers of the plan. It runs only if each is accepted.
    pub hazards: Vec<HazardRecord>,
    /// In order.
    pub steps: Vec<StepReport>,
}

/// One step of a run.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct StepReport {
    /// Its id.
    pub id: String,
    /// What it does.
    pub what: String,
    /// On which host.
    pub host: String,
    /// `not begun`, `in doubt`, `failed`, `done` or `undone`.
    pub state: &'static str,
}

impl UpkeepReport {
    /// Before anything was done.
    pub fn new(schema: &'static str, facts: &Facts, plan: &Plan, dry_run: bool) -> UpkeepReport {
        let describe = |member: &MemberPlan| UpkeepMember {
            name: member.name.clone(),
            planned: member.becomes != MemberOutcome::Unchanged,
            host: member.host.clone(),
            before: read_state(facts, member),
            after: None,
        };
        UpkeepReport {
            schema,
            taken_at: super::format_rfc3339(facts.taken_at),
            cluster: facts.cluster.clone(),
            backend: facts.common.backend.name(),
            cluster_id: facts.common.cluster_ids.first().cloned(),
            dry_run,
            members: plan.members.iter().map(describe).collect(),
            progress: RunProgress::new(plan, &[]),
        }
    }

    pub fn add_result(&mut self, facts: &Facts, plan: &Plan, lines: &[JournalLine]) {
        self.progress = RunProgress::new(plan, lines);
        for (member, planned) in self.members.iter_mut().zip(&plan.members) {
            member.after = Some(read_state(facts, planned));
        }
    }
}

fn read_state(facts: &Facts, planned: &MemberPlan) -> MemberState {
    let is_meant = |member: &&Member| member.id == planned.id && member.label() == planned.name;
    let member = facts.common.members.iter().find(is_meant);
    let mut statuses =
        facts.native.etcd().into_iter().flat_map(|etcd| etcd.responding_members(&facts.common));
    let status: Option<&EtcdStatus> =
        statuses.find(|(_, status)| status.member_id == planned.id).map(|found| found.1);
    MemberState {
        role: member.map(|member| member.role).unwrap_or_default().name(),
        version: member.and_then(|member| member.version.known().cloned()),
        size_bytes: status.map(|status| status.db_size),
        in_use_bytes: status.map(|status| status.db_in_use),
    }
}

impl RunProgress {
    pub fn new(plan: &Plan, lines: &[JournalLine]) -> RunProgress {
        let is_begun = lines.iter().any(|line| matches!(line.record, JournalRecord::Started { .. }));
        RunProgress {
            run: is_begun.then(|| plan.run_id.clone()),
            state: match () {
                () if plan.steps.is_empty() => "nothing to do",
                () if !is_begun => "not begun",
                () => name_run_state(lines),
            },
            notes: plan.notes.iter().chain(plan.statements.iter().map(|one| &one.says)).cloned().collect(),
            hazards: plan
                .hazards
                .iter()
                .chain(plan.open_hazards.iter().map(|open| &open.record))
                .cloned()
                .collect(),
            steps: list_steps(plan, lines),
        }
    }
}

pub fn name_run_state(lines: &[JournalLine]) -> &'static str {
    match journal::find_end(lines).map(|end| &end.record) {
        Some(JournalRecord::Finished) => "finished",
        Some(_) if journal::is_abandoned(lines) => "abandoned",
        Some(_) => "rolled back",
        None => "unfinished",
    }
}

pub fn list_steps(plan: &Plan, lines: &[JournalLine]) -> Vec<StepReport> {
    let describe = |step: &Step| StepReport {
        id: step.id.clone(),
        what: step.what.clone(),
        host: step.host.clone(),
        state: progress_name(journal::step_progress(lines, &step.id)),
    };
    plan.steps.iter().map(describe).collect()
}

/// State of a step, in a word.
pub fn progress_name(progress: StepProgress) -> &'static str {
    match progress {
        StepProgress::NotStarted => "not begun",
        StepProgress::InDoubt => "in doubt",
        StepProgress::Failed => "failed",
        StepProgress::Done => "done",
        StepProgress::Undone => "undone",
    }
}
