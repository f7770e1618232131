//! The checks and the terminal, for the steps of a plan.

use crate::cli::Context;
use crate::cli::settings::load_config;
use crate::config::Config;
use crate::facts::Facts;
use crate::failure::Failure;
use crate::membership::MembershipChange;
use crate::plan::executor::CheckResult;
use crate::plan::supervisor::Supervisor;
use crate::render::escape;
use crate::survey::Survey;
use crate::target::Target;
use crate::{guards, interrupt};
use jiff::Timestamp;

pub(super) struct Checks {
    target: Target,
    config: Config,
    context: Context,
}

impl Checks {
    pub(super) fn new(target: &Target, context: &Context) -> Result<Checks, Failure> {
        Ok(Checks { target: target.clone(), config: load_config(context)?, context: context.clone() })
    }
}

impl Supervisor for Checks {
    fn now(&self) -> Timestamp {
        self.context.now()
    }

    fn is_interrupted(&self) -> bool {
        interrupt::is_requested()
    }

    fn notify(&self, line: &str) {
        self.context.notify(&escape(line));
    }

    fn judge_restart(&self, mut facts: Facts, member: &str, skipped: &[String]) -> CheckResult {
        match Survey::start([self.target.backend], self.context.host_name(), None, None, self.now()) {
            Ok(mut survey) => survey.complete(&self.target, &mut facts),
            Err(error) => return CheckResult::Unknown(error.to_string()),
        }
        guards::judge_restart(
            &facts,
            member,
            self.config.find_policy(&self.target.name),
            &self.config.waivers,
            skipped,
        )
    }

    fn find_forbidding_finding(&self, facts: &Facts, changes: &[MembershipChange]) -> Option<String> {
        guards::find_forbidding_finding(facts, self.config.find_policy(&self.target.name), changes)
            .map(|found| found.why)
    }
}
