//! A service that cannot be enabled. The later steps do not need that, and a run that stopped there would leave members out.

use super::ExecutionError;
use crate::plan::{AnyOperation, Step};
use crate::quote::shell_join;

impl Step {
    /// Whether a run goes on after this step has failed.
    pub fn is_dispensable(&self) -> bool {
        matches!(self.action, AnyOperation::SetBootStart(_))
    }

    /// What is left to do after a run without this step, as sentences.
    pub fn advise_after_omission(&self) -> String {
        let repair = match self.commands.first() {
            Some(command) => format!("Run `{}` on {}.", shell_join(command), self.host),
            None => "The check boot-start prints the command that enables it.".to_owned(),
        };
        format!(
            "The run went on without step {}, so that member stays down after a reboot. {repair}",
            self.id
        )
    }
}

/// The warning for a step that the run can do without. Every other error ends the run.
pub(super) fn excuse_failure(step: &Step, error: ExecutionError) -> Result<String, ExecutionError> {
    match error {
        ExecutionError::Failed { .. }
        | ExecutionError::CannotSee { .. }
        | ExecutionError::Regressed { .. }
            if step.is_dispensable() =>
        {
            let error = error.to_string();
            Ok(format!("warning: {}. {}", error.trim_end_matches('.'), step.advise_after_omission()))
        }
        _ => Err(error),
    }
}
