//! The destination is the source alone: it goes on as the only voter, with a copy of its files that never leaves its host.

use super::listed_ids::is_server_id;
use super::steps::ReseedSteps;
use super::{Reseed, ReseedChoice};
use crate::backend::DECLARED_PREFIX;
use crate::facts::Member;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::run_files::run_path;
use crate::plan::{AnyCondition, AnyOperation, CopyRaftDir, CopyTree, LogReplayable, Phase, PortsClosed};
use crate::profile::JoinMethod;
use crate::site::Site;
use crate::site::steps::{free_space, path_absent, path_exists};
use std::path::PathBuf;

/// A survivor that the recovery stops. It starts again with a copy of its files.
#[derive(Clone, Copy)]
pub(super) struct StoppedSurvivor<'a> {
    pub(super) member: &'a Member,
    pub(super) site: &'a Site,
}

impl StoppedSurvivor<'_> {
    /// `None` without a log of Consul.
    pub(super) fn log_replayable(&self) -> Option<AnyCondition> {
        let log = LogReplayable { host: self.site.host.clone(), raft_dir: self.site.data_part() };
        self.site.raft.log_store().map(|_| log.into())
    }
}

impl ReseedChoice<'_> {
    pub(super) fn stopped_survivor(&self) -> Option<StoppedSurvivor<'_>> {
        self.alone.or(self.restarted)
    }

    pub(super) fn is_stopped(&self, member: &Member) -> bool {
        self.stopped_survivor().is_some_and(|survivor| survivor.member.name == member.name)
    }

    /// Consul servers in containers get new addresses, so they join the lone survivor as new ones.
    pub(super) fn list_returning(&self) -> impl Iterator<Item = (&Member, &Site)> {
        self.retired
            .iter()
            .copied()
            .filter(|(_, site)| site.is_container() && site.backend.profile().recovery.lists_members_by_ip)
    }

    /// Whether a Consul server starts with the new epoch of fencing tokens in its log, and in a higher term. A lone
    /// voter needs that also without a loss: another voter can return with the term of a recovery that was undone.
    pub(super) fn appends_lock_epoch(&self) -> bool {
        (!self.is_lossless() || self.alone.is_some() && self.voters > 1)
            && self.stopped_survivor().is_some_and(|survivor| survivor.site.raft.log_store().is_some())
    }

    /// Whether its service is on before the run.
    pub(super) fn runs(&self, member: &Member) -> bool {
        let site = self.situation.sites.get(&member.name);
        site.is_some_and(|site| site.running.known() == Some(&true))
            || self.situation.given_up.contains(&member.name)
    }

    /// Beside a lone survivor, the lost voters are still a quorum of the old member list.
    pub(super) fn lost_ports_closed(&self) -> Vec<AnyCondition> {
        let is_stopped_here = |member: &Member| {
            self.retired.iter().chain(&self.held).any(|(own, _)| own.name == member.name && self.runs(own))
        };
        let is_reused =
            |member: &Member| self.joiners.iter().any(|(own, _)| own.peer_urls == member.peer_urls);
        let lost = self.left_out.iter().copied().chain(self.destination.list_vacated(self.situation));
        let lost = lost
            .filter(|member| !member.peer_urls.is_empty() && !is_stopped_here(member) && !is_reused(member));
        lost.map(|member| PortsClosed { member: member.label(), addresses: member.peer_urls.clone() }.into())
            .collect()
    }
}

/// Refuses where the survivor has no vote or no data, or is not known to raft by an address.
pub(super) fn check_survivor<'a>(
    chosen: &ReseedChoice<'a>,
    member: &'a Member,
    site: &'a Site,
) -> Result<StoppedSurvivor<'a>, Refusal> {
    let name = member.label();
    if !member.voter {
        return Err(Refusal::new(
            RefusalRule::NoSite,
            format!("{name} has the newest data, and no vote"),
            "Set up a new machine as a voter, and add `host`, `data_dir` and `service` of that member to the config file: it \
             starts there with this data.",
        ));
    }
    if !matches!(site.disk.known(), Some(Some(_))) || member.peer_urls.is_empty() && member.reachable {
        return Err(Refusal::new(
            RefusalRule::NoSite,
            format!("{} has no data of {name}", site.data_part().display()),
            "Correct `data_dir` of that member in the config file.",
        ));
    }
    if !member.id.starts_with(DECLARED_PREFIX) {
        site.check_identity(member)?;
    }
    if site.backend.profile().members.joining == JoinMethod::ByNumber {
        let mut old = chosen.retired.iter().filter(|(lost, _)| is_server_id(&lost.id));
        old.try_for_each(|(lost, site)| site.check_identity(lost))?;
    }
    Ok(StoppedSurvivor { member, site })
}

impl ReseedSteps<'_> {
    /// Keeps lost servers from making the old quorum again. An empty Consul server joins as a new one. Empty ZooKeeper servers
    /// would elect each other, but do not start without `myid`.
    pub(super) fn retire_lost_servers(&mut self) {
        let chosen = self.chosen;
        for (member, site) in
            chosen.retired.iter().filter(|(member, _)| chosen.runs(member)).chain(&chosen.held)
        {
            self.hold_server(
                member,
                site,
                "With lost servers that return, it could make the old quorum again.",
            );
        }
        for (member, site) in &chosen.retired {
            if site.backend.profile().members.joining == JoinMethod::ByNumber
                && matches!(site.identity.known(), Some(Some(_)))
            {
                let path = site.data_dir.join("myid");
                let aside = site.set_aside(&path, run_path(&path, &self.chosen.situation.run_id, ""));
                self.change_name(&format!("aside-id-{}", member.label()), site, &path, aside);
            }
            self.set_old_data_aside(member, site);
        }
    }

    pub(super) fn prepare_consul_survivor(&mut self, survivor: StoppedSurvivor<'_>, term: u64) {
        let StoppedSurvivor { member, site } = survivor;
        let name = member.label();
        let raft = site.data_part();
        self.hold_server(member, site, "Its files can only be changed while it is stopped.");
        self.require(self.chosen.alone.and_then(|alone| alone.log_replayable()));
        let Some(aside) = site.set_data_aside(&self.chosen.situation.run_id) else { return };
        let kept = aside.to.clone();
        self.change_name(&format!("aside-data-{name}"), site, &raft, aside);
        self.copy_back(&name, site, &kept, term);
    }

    /// The next step waits for the election.
    pub(super) fn start_alone(&mut self, survivor: StoppedSurvivor<'_>, data: &dyn Reseed<'_>) {
        let StoppedSurvivor { member, site } = survivor;
        let name = member.label();
        let host = site.host.as_str();
        let start = data.start_alone(self.chosen, survivor);
        let can_roll_back = self.rollback_condition(data);
        self.steps.add(&format!("start-{name}"), Phase::Start, host, start, |step| {
            step.what = format!("Start {name} as the only voter");
            step.why = "A cluster with one voter has a quorum.".into();
            step.effect = vec![site.running_condition()];
            data.complete_start_alone(step, site);
            step.settle_s = site.start_limit(super::steps::SERVE_TIMEOUT_S);
            step.undo = site.undo_start(Vec::new());
            step.undo_pre = vec![can_roll_back];
            step.danger = Some("Once a client has written to it, this cannot be rolled back.".into());
        });
        self.require(self.chosen.lost_ports_closed());
    }

    fn copy_back(&mut self, name: &str, site: &Site, kept: &std::path::Path, term: u64) {
        let host = site.host.as_str();
        let raft = site.data_part();
        let bytes = site.disk.known().and_then(Option::as_ref).map_or(0, |disk| disk.db_bytes);
        let given_up = self.given_up_path(&raft);
        let appends = self.chosen.appends_lock_epoch();
        let copy: AnyOperation = if appends {
            let lock_epoch = self.chosen.situation.next_lock_epoch();
            CopyRaftDir {
                host: host.into(),
                from: kept.to_owned(),
                to: raft.clone(),
                lock_epoch,
                work_dir: self.evidence_dir(),
                term: Some(term),
            }
            .into()
        } else {
            CopyTree { host: host.into(), from: kept.to_owned(), to: raft.clone(), below: PathBuf::new() }
                .into()
        };
        self.steps.add(&format!("copy-data-{name}"), Phase::Restore, host, copy, |step| {
            step.what = format!("Copy {} to {}", kept.display(), raft.display());
            if appends {
                step.what += ", and add a new epoch of fencing tokens to its log";
            }
            step.why = "The server changes its copy; a rollback gives it the old files.".into();
            step.pre = vec![path_absent(host, &raft), free_space(host, &site.data_dir, bytes)];
            step.effect = vec![path_exists(host, &raft)];
            step.undo = site.undo_rename(&raft, &given_up, path_absent(host, &raft));
        });
    }
}
