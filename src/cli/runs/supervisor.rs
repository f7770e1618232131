//! The checks and the terminal, for the steps of a plan.

use super::key_progress::KeyProgress;
use crate::cli::Context;
use crate::cli::settings::load_config;
use crate::config::Config;
use crate::error::ErrorChain;
use crate::facts::Facts;
use crate::failure::Failure;
use crate::guards::RestartObstacle;
use crate::membership::MembershipChange;
use crate::plan::executor::CheckResult;
use crate::plan::supervisor::Supervisor;
use crate::render::escape;
use crate::survey::Survey;
use crate::target::Target;
use crate::{guards, interrupt};
use jiff::Timestamp;
use std::cell::RefCell;

pub(super) struct Checks {
    target: Target,
    config: Config,
    context: Context,
    progress: RefCell<KeyProgress>,
}

impl Checks {
    pub(super) fn new(target: &Target, context: &Context) -> Result<Checks, Failure> {
        Ok(Checks {
            target: target.clone(),
            config: load_config(context)?,
            context: context.clone(),
            progress: RefCell::default(),
        })
    }

    pub(super) fn find_restart_obstacle(
        &self,
        mut facts: Facts,
        member: &str,
        skipped: &[String],
    ) -> Result<Option<RestartObstacle>, ErrorChain> {
        let survey = Survey::start([self.target.backend], self.context.host_name(), None, None, self.now());
        survey?.complete(&self.target, &mut facts);
        let policy = self.config.find_policy(&self.target.name);
        Ok(guards::find_restart_obstacle(&facts, member, policy, &self.config.waivers, skipped))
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

    fn show_progress(&self, done: usize, total: usize) {
        self.progress.borrow_mut().show(done, total, &self.context);
    }

    fn judge_restart(&self, facts: Facts, member: &str, skipped: &[String]) -> CheckResult {
        match self.find_restart_obstacle(facts, member, skipped) {
            Ok(None) => CheckResult::Yes,
            Ok(Some(RestartObstacle::Skippable(why) | RestartObstacle::Binding(why))) => CheckResult::No(why),
            Err(why) => CheckResult::Unknown(why.to_string()),
        }
    }

    fn find_forbidding_finding(&self, facts: &Facts, changes: &[MembershipChange]) -> Option<String> {
        guards::find_forbidding_finding(facts, self.config.find_policy(&self.target.name), changes)
            .map(|found| found.why)
    }
}
