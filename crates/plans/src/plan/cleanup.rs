//! Deleting the old data of a run that has ended. It is no run of its own: the journal of that run records it, and its steps are made
//! again from what is left, so it can be repeated at any time.

mod identity;
mod only_copies;
#[cfg(test)]
mod tests;

pub use identity::ExpectedCluster;
pub use only_copies::find_only_copies;

use super::driver::{LiveDriver, SERVER_TIMEOUT};
use super::executor::{CheckResult, ExecutionError, Executor, StepEvent, check_condition};
use super::journal::{self, Journal, JournalLine, JournalRecord, Leftover, MemoryStorage, StepProgress};
use super::leftovers::{list_leftovers, list_old_data, list_unseen_reasons};
use super::refusal::{Refusal, RefusalRule};
use super::run_files::{GIVEN_UP, ROLLED_BACK, data_names, deleting_path, run_path};
use super::{
    AnyCondition, AnyOperation, DeleteAside, PathAbsent, PathExists, Phase, Plan, Purpose, QuorumServes,
    StepList, WriteFile,
};
use crate::consent::Consent;
use crate::host::removal::{TreeUse, find_tree_use, measure_tree, resolve_parent};
use crate::host::{Host, HostError};
use crate::transport::Deadline;
use futures_util::future::join_all;
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// A path of the journal, as it is now.
#[derive(Debug, Clone)]
pub struct OldData {
    pub left: Leftover,
    pub state: OldDataState,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OldDataState {
    Present {
        bytes: u64,
    },
    Gone,
    Used(TreeUse),
    /// A member's data directory is this path, or is in it.
    DataOf {
        member: String,
    },
    /// Its host cannot be reached, or cannot read it.
    Unseen {
        why: String,
    },
}

/// The clean-up of one run.
pub struct Cleanup<'a> {
    pub plan: &'a Plan,
    pub driver: &'a LiveDriver,
    pub expected: &'a ExpectedCluster,
}

pub struct CleanupJournal<'a> {
    /// The journal of the run. From its first new line on, the run cannot be rolled back.
    pub journal: &'a mut Journal,
    /// How the operator agreed, as the journal records it.
    pub agreed: &'a str,
}

impl Cleanup<'_> {
    /// Otherwise the old data may be the only copy. Returns the condition that all voters still serve.
    pub async fn require_whole_cluster(&self) -> Result<AnyCondition, Refusal> {
        let facts = self.driver.observe_members().await;
        let voters = facts.common.voters().count();
        let serves = QuorumServes { voters, except: Vec::new() }.into();
        if let CheckResult::No(why) | CheckResult::Unknown(why) = check_condition(self.driver, &serves).await
        {
            return Err(Refusal::new(
                RefusalRule::NotServing,
                format!(
                    "the old data may be needed, because not all voters of {} serve: {why}",
                    self.plan.cluster
                ),
                "Repair the cluster first: `quorate check`.",
            ));
        }
        self.expected.compare(&facts.common).map(|()| serves)
    }

    /// The hosts are asked together, and each about one path after the other.
    pub async fn survey(&self, lines: &[JournalLine]) -> Vec<OldData> {
        let recorded = list_old_data(lines);
        let hosts = recorded.chunk_by(|one, other| one.host == other.host).map(async |paths| {
            let mut found = Vec::new();
            let mut silence = None;
            for left in paths {
                let state = match (&silence, self.driver.find_host(&left.host)) {
                    (Some(why), _) => OldDataState::Unseen { why: String::clone(why) },
                    (None, Err(why)) => OldDataState::Unseen { why: why.to_string() },
                    (None, Ok(host)) => self.survey_path(host, left).await.unwrap_or_else(|error| {
                        if matches!(error, HostError::Unreachable { .. } | HostError::TimedOut { .. }) {
                            silence = Some(error.to_string());
                        }
                        OldDataState::Unseen { why: error.to_string() }
                    }),
                };
                found.push(OldData { left: left.clone(), state });
            }
            found
        });
        join_all(hosts).await.concat()
    }

    async fn survey_path(&self, host: &dyn Host, left: &Leftover) -> Result<OldDataState, HostError> {
        let mut bytes = None;
        for path in [left.path.clone(), deleting_path(&left.path)] {
            if host.stat(&path, Deadline::after(self.driver.limits.host)).await?.is_none() {
                continue;
            }
            let deadline = Deadline::after(SERVER_TIMEOUT);
            if let Some(member) = self.find_member_in(host, &left.host, &path, deadline).await? {
                return Ok(OldDataState::DataOf { member });
            }
            if let Some(used) = find_tree_use(host, &path, deadline).await? {
                return Ok(OldDataState::Used(used));
            }
            *bytes.get_or_insert(0) += measure_tree(host, &path, deadline).await?;
        }
        Ok(bytes.map_or(OldDataState::Gone, |bytes| OldDataState::Present { bytes }))
    }

    /// Looks for members both in the config file and in the plan. A link can lead from a data directory to the old data.
    async fn find_member_in(
        &self,
        host: &dyn Host,
        host_name: &str,
        path: &Path,
        deadline: Deadline,
    ) -> Result<Option<String>, HostError> {
        let declared = self.driver.target.members.iter().filter_map(|(name, member)| {
            Some((name, member.host.as_ref()?.name(), member.data_dir.as_ref()?))
        });
        let planned = self
            .plan
            .members
            .iter()
            .filter_map(|one| Some((&one.name, one.host.clone()?, one.data_dir.as_ref()?)));
        let dirs: BTreeSet<(&String, String, &PathBuf)> = declared.chain(planned).collect();
        let path = resolve_parent(host, path, deadline).await?;
        for (name, _, dir) in dirs.into_iter().filter(|(_, host, _)| host == host_name) {
            match host.real_path(dir, deadline).await {
                Ok(real) if real.starts_with(&path) => return Ok(Some(name.clone())),
                Ok(_) | Err(HostError::NotFound(_)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(None)
    }

    /// Deletes what is present, and marks it in `found` as gone.
    pub async fn delete(
        &self,
        found: &mut [OldData],
        serves: &AnyCondition,
        CleanupJournal { journal, agreed }: CleanupJournal<'_>,
        consent: &Consent,
        clock: &dyn Fn() -> Timestamp,
        emit: &mut dyn FnMut(&Plan, StepEvent),
    ) -> Result<(), ExecutionError> {
        let plan = &plan_deletion(self.plan, found, serves);
        let mut steps = Journal::open_for_plan(plan, Box::<MemoryStorage>::default(), clock())?;
        journal
            .append(JournalRecord::Begun { verb: journal::CLEAN.into(), consent: agreed.into() }, clock())?;
        let mut executor = Executor {
            plan,
            driver: self.driver,
            journal: &mut steps,
            clock,
            emit: &mut |event| emit(plan, event),
            cancelled: &crate::interrupt::is_requested,
            gates: &[],
        };
        let ended = executor.run(consent).await;
        for step in plan.steps.iter().filter(|step| steps.step_progress(&step.id) == StepProgress::Done) {
            let AnyOperation::DeleteAside(deleted) = &step.action else { continue };
            let same =
                found.iter_mut().filter(|old| old.left.host == deleted.host && old.left.path == deleted.path);
            same.for_each(|old| old.state = OldDataState::Gone);
        }
        let mut left = list_leftovers(journal.lines());
        left.retain(|left| found.iter().all(|old| old.left != *left || old.state != OldDataState::Gone));
        let unseen = list_unseen_reasons(journal.lines()).to_vec();
        journal.append(JournalRecord::LeftBehind { left, unseen }, clock())?;
        ended
    }
}

/// A server on one path of a run may need the others too, such as its log. So nothing is deleted then.
pub fn refuse_used_data(found: &[OldData]) -> Result<(), Refusal> {
    Refusal::join(found.iter().map(|OldData { left, state }| {
        let (why, instead) = match state {
            OldDataState::Present { .. } | OldDataState::Gone | OldDataState::Unseen { .. } => return Ok(()),
            OldDataState::DataOf { member } => (
                format!("it has the data directory of {member}"),
                "Stop that member, move its data to another name, and start it there.",
            ),
            OldDataState::Used(used @ (TreeUse::MountPoint(_) | TreeUse::MountedAt(_))) => {
                (used.to_string(), "Unmount it, and repeat this command.")
            }
            OldDataState::Used(used @ (TreeUse::Locked(_) | TreeUse::Open(_))) => (
                used.to_string(),
                "Stop that process, or move its data to another name, and repeat this command.",
            ),
        };
        let why = format!("{} on {} is in use: {why}", left.path.display(), left.host);
        Err(Refusal::new(RefusalRule::InUse, why, instead))
    }))
}

/// As a recovery, it skips each step whose effect is there.
fn plan_deletion(run: &Plan, found: &[OldData], serves: &AnyCondition) -> Plan {
    let mut steps = StepList::default();
    for OldData { left, .. } in found.iter().filter(|old| matches!(old.state, OldDataState::Present { .. })) {
        let Leftover { host, path } = left;
        if let Some(marker) = find_rollback_marker(left, run) {
            let exists = PathExists { host: host.clone(), path: marker.path.clone() };
            steps.add("mark-rolled-back", Phase::Finish, host, marker, |step| {
                step.what = format!("Write {} on {host}", exists.path.display());
                step.effect = vec![exists.into()];
            });
        }
        let delete = DeleteAside { host: host.clone(), path: path.clone(), run: run.run_id.clone() };
        steps.add("delete", Phase::Finish, host, delete, |step| {
            step.what = format!("Delete {} on {host}", path.display());
            step.pre = vec![serves.clone()];
            let names = [path.clone(), deleting_path(path)];
            step.effect = names.map(|path| PathAbsent { host: host.clone(), path }.into()).into();
        });
    }
    Plan { purpose: Purpose::Recovery, steps: steps.0, ..run.clone() }.with_hash()
}

/// Data that was given up shows later recoveries that its run was rolled back, so that they raise their numbers further. The marker
/// takes its place.
fn find_rollback_marker(left: &Leftover, run: &Plan) -> Option<WriteFile> {
    let members = run.members.iter().filter(|member| member.host.as_ref() == Some(&left.host));
    let mut names = members.filter_map(|member| member.data_dir.as_deref()).flat_map(data_names);
    let name = names.find(|name| run_path(name, &run.run_id, GIVEN_UP) == left.path)?;
    let path = run_path(&name, &run.run_id, ROLLED_BACK);
    Some(WriteFile { host: left.host.clone(), path, text: String::new(), mode: 0o600, owner: None })
}
