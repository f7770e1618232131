//! Who carries a plan out, on which machine.

use super::Plan;
use super::executor::StepEvent;
use jiff::Timestamp;
use std::path::PathBuf;

/// What a run needs from the process and its user.
pub trait Operator {
    /// `USER@MACHINE`, to tell other operators whom to ask.
    fn name(&self) -> String;

    fn now(&self) -> Timestamp;

    /// Where this machine keeps its runs.
    fn state_dir(&self) -> Option<PathBuf>;

    /// Shows one line. Text from servers is raw.
    fn tell(&self, line: &str);

    fn show_step(&self, plan: &Plan, event: &StepEvent);
}
