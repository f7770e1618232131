//! Fencing tokens of Consul are indexes, and a survivor that lagged gives some of them again. A running server takes a new epoch
//! only after the election, when clients can already get locks. So where locks are used, the survivor restarts with the epoch
//! in its log.

use super::alone::StoppedSurvivor;
use super::steps::{ReseedSteps, SERVE_TIMEOUT_S};
use super::{NewData, ReseedChoice};
use crate::facts::Member;
use crate::recover::plan::Phase;
use crate::recover::refusal::{Refusal, RefusalRule};
use crate::recover::server_logs::CONSUL_LOG;

impl<'a> ReseedChoice<'a> {
    /// The survivor to restart. If that is impossible, the operator has to confirm that it keeps running.
    pub(super) fn choose_restart(&self, data: &NewData<'a>) -> Result<Option<StoppedSurvivor<'a>>, Refusal> {
        let asked = self.situation.restart_survivor;
        if !self.sets_tokens_back(data) || !asked.unwrap_or(self.situation.can_repeat_tokens != Some(false)) {
            return Ok(None);
        }
        if self.alone.is_some() {
            return Ok(None);
        }
        self.find_restartable(data.source()).map(Some).map_err(|why| {
            let name = data.source().label();
            Refusal::new(
                RefusalRule::Unsupported,
                format!("fencing tokens could repeat, because {name} cannot restart with a new epoch: {why}"),
                "If jobs use `quorate lock` or `quorate elect` with this cluster, stop them until the recovery ends. Then \
                 add --restart-survivor=no.",
            )
        })
    }

    fn sets_tokens_back(&self, data: &NewData<'_>) -> bool {
        matches!(data, NewData::Consul(_)) && data.backup().is_none() && !self.is_lossless()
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
        if !site.consul.has_raft_file(CONSUL_LOG) {
            return Err("quorate cannot write the log store `wal`");
        }
        if site.consul.has_raft_file("peers.json") {
            return Err("it would read a peers.json when it starts");
        }
        if site.free.known().is_none_or(|free| *free < disk.db_bytes.saturating_mul(2)) {
            return Err("its disk has no space for a copy of its data");
        }
        Ok(StoppedSurvivor { member, site })
    }

    pub(super) fn describe_tokens(&self, data: &NewData<'a>) -> Option<String> {
        let name = data.source().label();
        if self.restarted.is_some() {
            return Some(format!(
                "{name} restarts with a new epoch of fencing tokens, so that no token is given twice. If no job uses \
                 `quorate lock` or `quorate elect` during the recovery, --restart-survivor=no keeps it running."
            ));
        }
        let is_safe = self.situation.can_repeat_tokens == Some(false) || self.appends_lock_epoch();
        if is_safe || !self.sets_tokens_back(data) {
            return None;
        }
        let choice = match self.find_restartable(data.source()) {
            Ok(_) => "Or add --restart-survivor.".to_owned(),
            Err(why) => format!("{name} cannot restart with a new epoch: {why}."),
        };
        Some(format!(
            "Stop jobs that use fencing tokens of this cluster until the recovery ends: their epoch is raised only after the \
             election. {choice}"
        ))
    }
}

impl ReseedSteps<'_> {
    pub(super) fn start_survivor(&mut self, survivor: StoppedSurvivor<'_>, data: &NewData<'_>) {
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
