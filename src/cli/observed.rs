//! Observes the one cluster that the arguments name.

use super::settings::{Settings, load_settings};
use super::{Context, TargetArgs, block_on};
use crate::backend::{self, ObserveOptions, Occasion};
use crate::failure::Failure;
pub(super) use crate::observed::ObservedCluster;
use crate::recover::local_members::add_local_members;
use crate::target::Target;
use std::time::Duration;

/// Time limit for a query of the cluster: the default of `check`.
const OBSERVE_TIMEOUT: Duration = Duration::from_secs(2);

impl ObservedCluster {
    /// Looks at the one target.
    pub(super) fn observe(args: &TargetArgs, context: &Context) -> Result<ObservedCluster, Failure> {
        let Settings { mut targets, config, .. } = load_settings(args, context)?;
        if targets.len() > 1 {
            return Err(Failure::usage("this command works on one cluster at a time").hint("name one target"));
        }
        let Some(target) = targets.pop() else { return Err(Failure::usage("no target")) };
        let backend = backend::open_backend(&target)?;
        let facts = block_on(backend.observe(&observe_options(&target, context)))?;
        let policy = config.find_policy(&target.name).clone();
        Ok(ObservedCluster { target, backend, facts, policy })
    }

    /// Like `observe`, for a command that changes the cluster.
    pub(super) fn observe_for_change(
        args: &TargetArgs,
        context: &Context,
    ) -> Result<ObservedCluster, Failure> {
        let subject = ObservedCluster::observe(args, context)?;
        context.subject.get_or_init(|| subject.target.clone());
        subject.refuse_unclear_members()?;
        Ok(subject)
    }

    /// Like `observe_for_change`, for work on machines: it adds what this machine knows of its own member.
    pub(super) fn observe_with_machines(
        args: &TargetArgs,
        context: &Context,
    ) -> Result<ObservedCluster, Failure> {
        let mut subject = ObservedCluster::observe_for_change(args, context)?;
        add_local_members(&mut subject.target)?;
        Ok(subject)
    }
}

pub(super) fn observe_options(target: &Target, context: &Context) -> ObserveOptions {
    ObserveOptions {
        timeout: target.extend_timeout(OBSERVE_TIMEOUT),
        deep: false,
        for_checks: false,
        occasion: Occasion::Single,
        window: None,
        state_dir: context.state_dir(),
        now: context.now(),
    }
}
