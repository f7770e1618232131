//! Who carries a plan out, on which machine.

use super::Plan;
use super::executor::StepEvent;
use crate::advice::Advice;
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

    /// Shows one line that has commands.
    fn advise(&self, line: &Advice) {
        self.tell(&line.to_string());
    }

    fn open_display<'a>(&'a self, plan: &'a Plan) -> Box<dyn StepDisplay + 'a>;
}

/// Shows the progress of one run, until it is dropped.
pub trait StepDisplay {
    fn show_event(&mut self, event: &StepEvent);

    /// After the last step of a run that has not stopped.
    fn finish(&mut self);
}
