//! Whether the cluster that serves is the one that a run has left. A cluster that was wiped since serves with all its voters too.

use crate::advice::{Advice, QuorateCommand};
use crate::facts::{BackendKind, CommonFacts};
use crate::plan::journal::{self, JOURNAL_FILE, JournalLine};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::runs::RunDirs;
use crate::plan::{AnyCondition, AnyOperation, Plan};
use crate::target::Target;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ExpectedCluster {
    /// The run whose old data is deleted.
    pub(super) run: String,
    pub(super) id: Option<String>,
    /// A recovery of ZooKeeper or Consul raises the epoch or the term further than a new cluster counts.
    pub(super) least_term: u64,
}

impl ExpectedCluster {
    /// What this run has left, or the last recovery of this machine after it.
    pub fn find(plan: &Plan, lines: &[JournalLine], run_dirs: &RunDirs, target: &Target) -> ExpectedCluster {
        let runs = run_dirs.list_runs().unwrap_or_default();
        let successor = runs.iter().rev().take_while(|run| **run > plan.run_id).find_map(|run| {
            let lines = journal::read_journal(&run_dirs.run_dir(run).join(JOURNAL_FILE)).ok()?;
            let later = journal::recorded_plan(&lines)?;
            let counts = later.purpose.is_recovery() && later.is_of(target) && has_new_data(&lines);
            counts.then(|| ExpectedCluster::after_run(later, true))
        });
        let expected = successor.unwrap_or_else(|| ExpectedCluster::after_run(plan, has_new_data(lines)));
        ExpectedCluster { run: plan.run_id.clone(), ..expected }
    }

    pub(super) fn after_run(plan: &Plan, has_new_data: bool) -> ExpectedCluster {
        let restores_vault =
            plan.steps.iter().any(|step| matches!(step.action, AnyOperation::RestoreVaultDatabase(_)));
        let id = match BackendKind::from_name(&plan.backend) {
            Some(BackendKind::Etcd) if has_new_data => plan.new_cluster_id.as_deref(),
            Some(BackendKind::Etcd) => Some(plan.cluster_id.as_str()),
            // A backup brings its own id.
            Some(BackendKind::Vault) => plan.find_shown_cluster_id().filter(|_| !restores_vault),
            Some(BackendKind::Zookeeper | BackendKind::Consul) | None => None,
        };
        let conditions = plan.steps.iter().flat_map(|step| step.pre.iter().chain(&step.undo_pre));
        let terms = conditions.filter_map(|condition| match condition {
            AnyCondition::NoClientWrite(unwritten) => unwritten.start.map(|start| start.term),
            AnyCondition::Unmoved(unmoved) => unmoved.own_term,
            _ => None,
        });
        let least_term = terms.min().filter(|_| has_new_data).unwrap_or_default();
        ExpectedCluster { run: plan.run_id.clone(), id: id.map(str::to_owned), least_term }
    }

    pub(super) fn compare(&self, facts: &CommonFacts) -> Result<(), Refusal> {
        let term = facts.members.iter().filter_map(|member| member.term.known().copied()).max();
        let difference = match (&self.id, term) {
            (Some(id), _) if facts.cluster_ids != std::slice::from_ref(id) => {
                format!("its id is {}, not {id}", facts.cluster_ids.first().map_or("unknown", String::as_str))
            }
            (_, Some(term)) if term < self.least_term => {
                format!("its term or epoch is {term}, and was at least {}", self.least_term)
            }
            (_, None) if self.least_term > 0 => "no member reports its term or epoch".to_owned(),
            _ => return Ok(()),
        };
        let report = QuorateCommand::new("recover status").with("--output", ["markdown"]).operand(&self.run);
        Err(Refusal::new(
            RefusalRule::OtherCluster,
            format!(
                "the old data may be the only copy, because this may not be the recovered cluster: {difference}"
            ),
            Advice::offer(
                "If you are sure that you do not need it, delete it with the commands in the report: ",
                report,
            ),
        ))
    }
}

fn has_new_data(lines: &[JournalLine]) -> bool {
    journal::is_over(lines) && !journal::is_rolled_back(lines) || journal::keeps_new_data(lines)
}
