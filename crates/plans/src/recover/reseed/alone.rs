//! No lost server has a place: the survivor goes on as the only voter.

use super::steps::ReseedSteps;
use super::{Reseed, ReseedChoice};
use crate::facts::Member;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::run_files::run_path;
use crate::plan::{AnyCondition, AnyOperation, CopyRaftDir, CopyTree, LogReplayable, Phase, PortsClosed};
use crate::profile::JoinMethod;
use crate::recover::lost_members::format_assume_dead;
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
        self.stopped_survivor().is_some_and(|survivor| survivor.member.id == member.id)
    }

    /// Consul servers in containers get new addresses, so they join the lone survivor as new ones.
    pub(super) fn list_returning(&self) -> impl Iterator<Item = (&Member, &Site)> {
        self.retired
            .iter()
            .copied()
            .filter(|(_, site)| site.is_container() && site.backend.profile().recovery.lists_members_by_ip)
    }

    /// Whether a Consul server starts with the new epoch of fencing tokens in its log.
    pub(super) fn appends_lock_epoch(&self) -> bool {
        !self.is_lossless()
            && self.stopped_survivor().is_some_and(|survivor| survivor.site.raft.log_store().is_some())
    }

    /// Beside a lone survivor, the lost voters are still a quorum of the old member list.
    pub(super) fn lost_ports_closed(&self) -> Vec<AnyCondition> {
        let lost = self.left_out.iter().filter(|member| !member.peer_urls.is_empty());
        lost.map(|member| PortsClosed { member: member.label(), addresses: member.peer_urls.clone() }.into())
            .collect()
    }
}

/// Refuses where the survivor cannot be stopped and started, or is not known to raft by an address.
pub(super) fn choose_survivor<'a>(
    chosen: &ReseedChoice<'a>,
    member: &'a Member,
) -> Result<StoppedSurvivor<'a>, Refusal> {
    let name = member.label();
    let refuse = |why: String, instead: &str| Refusal::new(RefusalRule::NoSite, why, instead.to_owned());
    if !member.voter {
        return Err(refuse(
            format!("{name} has the newest data, and no vote"),
            "Set up a new machine at the old address of a lost voter, and add `host`, `data_dir` and `service` of that member \
             to the config file: it starts there with this data.",
        ));
    }
    if chosen.survivors.len() > 1 {
        let others = chosen.survivors.iter().filter(|other| other.id != member.id);
        let others: Vec<String> = others.map(|other| other.label()).collect();
        let lost = chosen.common.members.iter().filter(|other| other.id != member.id).map(Member::label);
        let assume_dead = format_assume_dead(chosen.situation, lost.collect::<Vec<_>>().iter());
        let others = others.join(" and ");
        return Err(refuse(
            format!("{} voters are left, and only one can go on alone", chosen.survivors.len()),
            &format!(
                "Add `host`, `data_dir` and `service` of lost members to the config file: they start there with new data. If \
                 no machine can get their addresses, {name} goes on alone, because it has the newest data. Stop {others}, \
                 make sure that the lost machines stay off, and run: `quorate recover run {assume_dead}`."
            ),
        ));
    }
    let site = chosen.situation.sites.get(&member.name).filter(|site| site.running.known() == Some(&true));
    let site = site.ok_or_else(|| {
        refuse(
            format!("it is not known how to stop and start {name}"),
            &chosen.situation.advise_to_declare(&member.name),
        )
    })?;
    if !matches!(site.disk.known(), Some(Some(_))) || member.peer_urls.is_empty() {
        return Err(refuse(
            format!("{} has no data of {name}", site.data_part().display()),
            "Correct `data_dir` of that member in the config file.",
        ));
    }
    site.check_identity(member)?;
    if site.backend.profile().members.joining == JoinMethod::ByNumber {
        chosen.retired.iter().try_for_each(|(lost, site)| site.check_identity(lost))?;
    }
    Ok(StoppedSurvivor { member, site })
}

impl ReseedSteps<'_> {
    /// Keeps lost servers from making the old quorum again. An empty Consul server joins as a new one. Empty ZooKeeper servers
    /// would elect each other, but do not start without `myid`.
    pub(super) fn retire_lost_servers(&mut self) {
        for (member, site) in &self.chosen.retired {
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
