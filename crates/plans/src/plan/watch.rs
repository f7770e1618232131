//! What is looked at beside a step, so that no wait goes on after the cluster has broken.

use super::driver::LiveDriver;
use super::executor::{CheckResult, Driver, StepWatch};
use super::{AnyCondition, AnyOperation, ServiceRunning, Step};
use crate::diagnostic;
use crate::facts::Facts;
use crate::quorum::{self, QuorumState};
use crate::service::ServiceManager;
use crate::transport::Deadline;
use std::convert::Infallible;
use std::time::Duration;

/// Most steps are over before the first look.
const WATCH_INTERVAL: Duration = Duration::from_secs(2);
/// Enough voters elect a leader within this time.
const ELECTION_LIMIT: Duration = Duration::from_secs(20);
/// A service manager starts a server again within this time, or says that it will.
const STOPPED_LIMIT: Duration = Duration::from_secs(4);

/// Something that an earlier step has brought about, and that the next ones need.
struct WatchedEffect {
    condition: AnyCondition,
    /// The host of a server that the run has started. No recovery ends without it.
    host: Option<String>,
    /// Set while that host does not answer.
    silent_until: Option<Deadline>,
    /// How long the condition may be false.
    grace: Duration,
    /// Set while the condition is false.
    until: Option<Deadline>,
}

impl LiveDriver {
    pub(super) async fn watch_step(&self, watch: &StepWatch<'_>) -> String {
        match watch {
            StepWatch::Upkeep { holds_unchanged_member } => {
                match self.watch_quorum(*holds_unchanged_member).await {}
            }
            StepWatch::Recovery { done, current } => self.watch_effects(done, *current).await,
        }
    }

    /// A request that changes something is not broken off. The waits of the step end through `needs_member_back`.
    async fn watch_quorum(&self, holds_unchanged_member: bool) -> Infallible {
        self.needs_member_back.set(holds_unchanged_member && self.has_lost_quorum.get());
        let mut election: Option<Deadline> = None;
        let mut has_named_standalone = false;
        loop {
            diagnostic::pause(WATCH_INTERVAL).await;
            let facts = self.observe_quorum().await;
            if let Some(why) = explain_standalone(&facts).filter(|_| facts.common.members.len() > 1)
                && !std::mem::replace(&mut has_named_standalone, true)
            {
                self.notify(&why);
            }
            let Some(why) = explain_lost_quorum(&facts) else {
                election = None;
                if quorum::assess_quorum(&facts.common).state.is_serving()
                    && self.has_lost_quorum.replace(false)
                {
                    self.needs_member_back.set(false);
                    self.notify("the quorum is back");
                }
                continue;
            };
            let may_elect =
                quorum::have_quorum(&facts.common, facts.common.voters().filter(|voter| voter.reachable));
            if may_elect && !election.get_or_insert(Deadline::after(ELECTION_LIMIT)).remaining().is_zero() {
                continue;
            }
            self.needs_member_back.set(holds_unchanged_member);
            if !self.has_lost_quorum.replace(true) {
                self.notify(&format!("QUORUM LOST, clients cannot write: {why}"));
            }
        }
    }

    pub(super) async fn look_for_lost_quorum(&self) -> Option<String> {
        self.needs_member_back.set(false);
        explain_lost_quorum(&self.observe_quorum().await)
    }

    async fn watch_effects(&self, done: &[&Step], current: Option<&Step>) -> String {
        let mut effects: Vec<WatchedEffect> =
            done.iter().chain(&current).filter_map(|step| watch_server(step)).collect();
        if effects.is_empty() {
            return std::future::pending().await;
        }
        let quorum = done.iter().flat_map(|step| &step.effect).rfind(|effect| effect.condition().can_lapse());
        effects.extend(quorum.map(|effect| WatchedEffect {
            condition: effect.clone(),
            host: None,
            silent_until: None,
            grace: ELECTION_LIMIT,
            until: None,
        }));
        let seeded_epoch = done.iter().find_map(|step| match &step.action {
            AnyOperation::SeedServer(seed) => Some(seed.accepted_epoch).filter(|epoch| *epoch > 0),
            _ => None,
        });
        let is_ensemble = done.iter().any(
            |step| matches!(&step.action, AnyOperation::SeedServer(seed) if seed.epoch_begins_ms.is_none()),
        );
        loop {
            diagnostic::pause(WATCH_INTERVAL).await;
            for effect in &mut effects {
                let seen = self.check(&effect.condition).await;
                if let Some(why) = self.explain_silent_host(effect, &seen).await {
                    return why;
                }
                let CheckResult::No(why) = seen else {
                    effect.until = None;
                    continue;
                };
                if effect.until.get_or_insert(Deadline::after(effect.grace)).remaining().is_zero() {
                    let what = effect.condition.condition().describe();
                    return format!("it cannot succeed unless {what}, but {why}");
                }
            }
            if is_ensemble || seeded_epoch.is_some() {
                let facts = self.observe_starting_members().await;
                let standalone = explain_standalone(&facts).filter(|_| is_ensemble);
                if let Some(why) = standalone.or_else(|| explain_old_epoch(&facts, seeded_epoch?)) {
                    return why;
                }
            }
        }
    }

    async fn explain_silent_host(&self, effect: &mut WatchedEffect, seen: &CheckResult) -> Option<String> {
        let host = effect.host.as_deref()?;
        if !matches!(seen, CheckResult::Unknown(_)) || !self.is_host_silent(host).await {
            effect.silent_until = None;
            return None;
        }
        let limit = self.limits.host;
        effect.silent_until.get_or_insert(Deadline::after(limit)).remaining().is_zero().then(|| {
            format!(
                "{host} does not answer (--host-timeout raises the limit of {})",
                humantime::format_duration(limit)
            )
        })
    }
}

/// A member that is being defragmented answers again by itself.
fn explain_lost_quorum(facts: &Facts) -> Option<String> {
    let quorum = quorum::assess_quorum(&facts.common);
    let is_busy =
        facts.common.members.iter().any(|one| one.trouble.as_ref().is_some_and(|why| why.is_defragmenting()));
    (quorum.state == QuorumState::Lost && !is_busy).then_some(quorum.why)
}

fn watch_server(step: &Step) -> Option<WatchedEffect> {
    let (host, service) = match &step.action {
        AnyOperation::StartService(start) => (&start.host, &start.service),
        AnyOperation::StartAlone(start) => (&start.host, &start.service),
        _ => return None,
    };
    // A container that runs again by itself is not reported as stopped, but as starting: that can take as long as its first start.
    let delay = match &service.manager {
        ServiceManager::Commands(_) => Duration::ZERO,
        other => other.kind().start_delay().1.max(ELECTION_LIMIT),
    };
    let running = ServiceRunning { host: host.clone(), service: service.clone() };
    let host = (!matches!(service.manager, ServiceManager::Container(_))).then(|| host.clone());
    Some(WatchedEffect {
        condition: running.into(),
        host,
        silent_until: None,
        grace: STOPPED_LIMIT + delay,
        until: None,
    })
}

/// A script can hide a `zoo.cfg` that lists no other server.
fn explain_standalone(facts: &Facts) -> Option<String> {
    let mut servers = facts.native.zookeeper()?.members.iter();
    let alone = servers.find(|server| server.srvr.known().is_some_and(|srvr| srvr.mode == "standalone"))?;
    Some(format!(
        "{} runs standalone, and accepts writes that the ensemble does not get. Stop it now, and keep a copy of its data \
         directory, which alone has them. Then give it the `server.N` lines of all members, start it, and resume",
        alone.endpoint
    ))
}

/// A ZooKeeper server refuses a leader whose epoch is below the one that it has accepted.
fn explain_old_epoch(facts: &Facts, seeded: u64) -> Option<String> {
    let is_serving = quorum::assess_quorum(&facts.common).state.is_serving();
    let epoch = facts.list_applied().iter().map(|(_, zxid)| zxid >> 32).max()?;
    (is_serving && epoch < seeded).then(|| {
        format!(
            "old servers have a quorum again, in epoch {epoch}, and a server with new data refuses their leader. Stop the old \
             server that has come back, and resume; or roll back, and keep that quorum"
        )
    })
}
