//! Fencing tokens of Consul are indexes, and a survivor that lagged gives some of them again. A running server takes a new epoch
//! only after the election, when clients can already get locks. So where locks are used, the survivor restarts with the epoch
//! in its log.

use super::alone::StoppedSurvivor;
use super::steps::{ReseedSteps, SERVE_TIMEOUT_S};
use super::{Reseed, ReseedChoice};
use crate::facts::BackendKind;
use crate::facts::Member;
use crate::plan::Phase;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::recover::token_risk::TokenRisk;

impl<'a> ReseedChoice<'a> {
    /// The survivor to restart. One that cannot restart is left to [`Self::find_survivor_risk`], unless the operator asked for it.
    pub(super) fn choose_restart(
        &self,
        data: &dyn Reseed<'a>,
    ) -> Result<Option<StoppedSurvivor<'a>>, Refusal> {
        let asked = self.situation.consul.restart_survivor;
        let is_wanted = asked.unwrap_or(self.situation.consul.can_repeat_tokens != Some(false));
        if !is_wanted || !self.sets_tokens_back(data) || self.alone.is_some() || self.is_rebuilt {
            return Ok(None);
        }
        match self.find_restartable(data.source()) {
            Err(why) if asked.is_some() => Err(Refusal::new(
                RefusalRule::Unsupported,
                describe_no_restart(data.source(), why),
                "Leave out --restart-survivor.",
            )),
            found => Ok(found.ok()),
        }
    }

    pub(super) fn find_survivor_risk(&self, data: &dyn Reseed<'_>) -> Option<TokenRisk> {
        let is_safe = self.situation.consul.can_repeat_tokens == Some(false)
            || self.appends_lock_epoch()
            || self.is_rebuilt;
        if is_safe || !self.sets_tokens_back(data) {
            return None;
        }
        let why = match self.find_restartable(data.source()) {
            Ok(_) => format!(
                "{} keeps running, and gets its new epoch only after the election",
                data.source().label()
            ),
            Err(why) => describe_no_restart(data.source(), why),
        };
        Some(TokenRisk { why, remedy: None })
    }

    fn sets_tokens_back(&self, data: &dyn Reseed<'_>) -> bool {
        self.common.backend == BackendKind::Consul && data.backup().is_none() && !self.is_lossless()
    }

    fn find_restartable(&self, member: &'a Member) -> Result<StoppedSurvivor<'a>, &'static str> {
        let site = self.situation.sites.get(&member.name);
        let site = site.filter(|site| site.running.known() == Some(&true));
        let site = site.ok_or("it is not known how to stop and start it")?;
        let disk = site.disk.known().and_then(Option::as_ref).filter(|_| site.check_identity(member).is_ok());
        let disk = disk.ok_or("its `data_dir` does not contain its data")?;
        if site.service.standing.prevents_start().is_some() {
            return Err("its service would not start again");
        }
        if site.raft.log_store().is_none() {
            return Err("its directory `raft` has no log");
        }
        if site.raft.has_file("peers.json") {
            return Err("it would read a peers.json when it starts");
        }
        if site.free.known().is_none_or(|free| *free < disk.db_bytes.saturating_mul(2)) {
            return Err("its disk has no space for a copy of its data");
        }
        Ok(StoppedSurvivor { member, site })
    }

    pub(super) fn describe_restart(&self) -> Option<String> {
        let name = self.restarted?.member.label();
        Some(format!(
            "{name} restarts with a new epoch of fencing tokens, so that no token is given twice. If no job uses \
             `quorate lock` or `quorate elect` during the recovery, --restart-survivor=no keeps it running."
        ))
    }
}

fn describe_no_restart(member: &Member, why: &str) -> String {
    format!("{} cannot restart with a new epoch: {why}", member.label())
}

impl ReseedSteps<'_> {
    pub(super) fn start_survivor(&mut self, survivor: StoppedSurvivor<'_>, data: &dyn Reseed<'_>) {
        let StoppedSurvivor { member, site } = survivor;
        let name = member.label();
        let can_roll_back = self.rollback_condition(data);
        self.steps.add(&format!("start-{name}"), Phase::Start, &site.host, site.start_service(), |step| {
            step.what = format!("Start {name}");
            step.why = "It has the newest log: the next leader has the new epoch.".into();
            step.effect = vec![site.running_condition()];
            step.settle_s = site.start_limit(SERVE_TIMEOUT_S);
            step.undo = site.undo_start(Vec::new());
            step.undo_pre = vec![can_roll_back];
        });
        // Its new log would win against a quorum of the others.
        self.require(self.chosen.lost_ports_closed());
    }
}
