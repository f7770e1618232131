//! Hands that act on the world. A host that is off answers nothing, and a full disk takes no file.

use super::world::{World, read_host};
use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use crate::facts::BackendKind;
use crate::plan::executor::{CheckResult, Driver};
use crate::plan::model::find_data_dir;
use crate::plan::{AnyCondition, AnyOperation, MemberPlan, Resource};
use async_trait::async_trait;
use serde::Serialize;
use std::cell::RefCell;

pub(super) struct WorldDriver<'a>(pub(super) RefCell<&'a mut World>);

impl World {
    /// Every operation and condition has its hosts in fields of that name.
    fn check_reach(&self, part: &impl Serialize) -> Result<(), ErrorChain> {
        if self.lost.is_empty() && self.original.is_empty() {
            return Ok(());
        }
        let text = serde_json::to_string(part).expect("it is stored in a journal");
        if let Some(name) = self.lost.iter().find(|name| text.contains(&format!("\"host\":\"{name}\""))) {
            bail!("{name} cannot be reached");
        }
        let is_called =
            |name: &&String| text.contains(&format!("/{name}:")) || text.contains(&format!("\"{name}:"));
        self.original
            .iter()
            .find(is_called)
            .map_or(Ok(()), |name| Err(format_err!("{name} of the original answers")))
    }

    fn check_resources(&self, action: &AnyOperation) -> Result<(), ErrorChain> {
        let reads_files = matches!(action, AnyOperation::SaveBackup(save) if save.files.is_some());
        let mut answers = Vec::new();
        for resource in action.operation().resources() {
            match resource {
                Resource::Path(host, _) | Resource::BuiltPath(host, _)
                    if self.full.contains(host) && !matches!(action, AnyOperation::Rename(_)) =>
                {
                    bail!("no space is left on the device");
                }
                Resource::Member(url) if !reads_files => answers.push(self.answers(read_host(url))),
                _ => {}
            }
        }
        if answers.is_empty() || answers.contains(&true) {
            Ok(())
        } else {
            Err(format_err!("no member answers"))
        }
    }

    fn apply(&mut self, action: &AnyOperation) -> Result<(), ErrorChain> {
        self.check_reach(action)?;
        self.check_resources(action)?;
        if let Some(start) = action.find_start() {
            *self.starts.entry(start.host.clone()).or_default() += 1;
        }
        self.state.simulate(action)?;
        // etcd answers no client until it has had a leader.
        let started = action.find_start().filter(|_| self.state.backend == BackendKind::Etcd);
        let waiting = started.filter(|start| !self.state.has_leader(&start.host));
        self.state.stalled.extend(waiting.map(|start| find_data_dir(&start.host)));
        Ok(())
    }

    fn holds(&self, condition: &AnyCondition) -> bool {
        match condition {
            AnyCondition::FreeSpace(space) => !self.full.contains(&space.host),
            AnyCondition::ProcessGone(gone) => {
                !self.runs(&gone.host)
                    || self.starts.get(&gone.host).copied().unwrap_or_default() != gone.started_ticks
            }
            // Damaged files have no position, and their stamp stays.
            AnyCondition::Unmoved(seen) => {
                let mut readable = seen.clone();
                readable.copies.retain(|copy| copy.position.is_some() || !self.is_damaged(&copy.member));
                AnyCondition::from(readable).condition().holds_in(&self.state)
            }
            other => other.condition().holds_in(&self.state),
        }
    }
}

#[async_trait(?Send)]
impl Driver for WorldDriver<'_> {
    async fn check(&self, condition: &AnyCondition) -> CheckResult {
        let world = self.0.borrow();
        match world.check_reach(condition) {
            Err(why) => CheckResult::Unknown(why.to_string()),
            Ok(()) if world.holds(condition) => CheckResult::Yes,
            Ok(()) => CheckResult::No("it is not".into()),
        }
    }

    /// The host can be lost before the action arrives, or before its effect is seen.
    async fn apply(&self, action: &AnyOperation, _: &Consent) -> Result<(), ErrorChain> {
        let mut world = self.0.borrow_mut();
        world.let_time_pass();
        let done = world.apply(action);
        world.let_time_pass();
        world.actions += 2;
        done
    }

    async fn is_idle(&self, action: &AnyOperation) -> CheckResult {
        self.0
            .borrow()
            .check_reach(action)
            .map_or_else(|why| CheckResult::Unknown(why.to_string()), |()| CheckResult::Yes)
    }

    async fn wait_for_retry(&self, _: Deadline) -> bool {
        false
    }

    async fn remove_members(&self, lost: &[&MemberPlan], _: &Consent) -> Result<(), ErrorChain> {
        let mut world = self.0.borrow_mut();
        if world.state.backend != BackendKind::Etcd {
            return Ok(());
        }
        let through = world.declared.iter().find(|name| world.state.has_leader(name)).cloned();
        let is_kept =
            |url: &String| lost.iter().all(|member| find_data_dir(&member.name) != find_data_dir(url));
        world.state.change_voters(&through.context("no member answers")?, |voters| voters.retain(is_kept))?;
        world.state.listed.retain(|url, _| is_kept(url));
        world.state.settle();
        Ok(())
    }
}
