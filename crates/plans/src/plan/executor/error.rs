//! How a run ends before its end.

use super::GateError;
use crate::error::ErrorChain;
use crate::plan::journal::JournalError;

/// Why a run ended before its end. All of it can be resumed, unless it says otherwise.
#[derive(Debug, thiserror::Error)]
pub enum ExecutionError {
    /// What was done is not so any more.
    #[error("step {step} was done, but its effect is gone: {why}")]
    Regressed {
        step: String,
        /// The part of the effect that no longer holds.
        why: String,
    },
    /// A precondition does not hold: nothing of the step was done.
    #[error("step {step} not started: it requires that {what}, but {why}")]
    NotAsPlanned { step: String, what: String, why: String },
    /// The data is not what the plan saw: nothing of the step was done, and resuming does not help.
    #[error("step {step} not started, because the data has changed since the plan was made: {why}")]
    Outdated { step: String, why: String },
    /// The server of this step was not started.
    #[error("step {step}: {why}")]
    HarmfulStart {
        step: String,
        #[source]
        why: ErrorChain,
    },
    /// Something could not be seen.
    #[error("step {step}: cannot check whether {what}: {why}")]
    CannotSee {
        step: String,
        what: String,
        /// Why the check is not possible.
        why: String,
    },
    #[error("step {step} failed: {why}")]
    Failed {
        step: String,
        #[source]
        why: ErrorChain,
    },
    #[error("stopped before step {step}")]
    Cancelled {
        /// Id of the next step.
        step: String,
    },
    /// This run went back: it cannot go on.
    #[error("this run was rolled back: make a new plan")]
    WentBack,
    /// Going back would lose what clients have written, or cannot be proven not to.
    #[error("step {step} cannot be rolled back: {why}")]
    NoReturn { step: String, why: String },
    /// Something that an earlier process began goes on.
    #[error("a command that an earlier process started for step {step} is still running: {why}")]
    AtWork {
        step: String,
        /// What is seen of it.
        why: String,
    },
    #[error("step {step} could not be undone: {why}")]
    UndoFailed {
        step: String,
        #[source]
        why: ErrorChain,
    },
    /// A step of upkeep has failed, and the cluster does not serve. The source also says what was done about that.
    #[error("QUORUM LOST, clients cannot write: {0}")]
    QuorumLost(#[source] ErrorChain),
    #[error(transparent)]
    Gate(#[from] GateError),
    #[error(transparent)]
    Journal(#[from] JournalError),
}

impl ExecutionError {
    pub fn may_mean_lost_host(&self) -> bool {
        self.leaves_run_to_this_process() && !matches!(self, ExecutionError::Cancelled { .. })
    }

    /// Whether this process may still change the cluster, and can record that.
    pub(super) fn leaves_run_to_this_process(&self) -> bool {
        !matches!(self, ExecutionError::Gate(_) | ExecutionError::Journal(_) | ExecutionError::WentBack)
    }
}
