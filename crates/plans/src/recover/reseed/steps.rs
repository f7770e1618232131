//! The steps, in order. Each names what must be so before it, and an effect that stays so to the end of the plan.

use super::{Reseed, ReseedChoice, StoppedSurvivor};
use crate::facts::{ConsulLogStore, Member};
use crate::plan::run_files::{GIVEN_UP, run_path};
use crate::plan::{
    AnyCondition, AnyOperation, LOCAL_HOST, MembersAnswer, Ownership, Phase, QuorumLost, QuorumServes,
    RaiseLockEpoch, SaveBackup, Step, StepList, Undo, VerifyQuorum, WalOpened,
};
use crate::quorum::{QuorumState, assess_quorum};
use crate::recover::earlier_runs::no_other_run_condition;
use crate::recover::marks::{RecoveryClusterIds, add_begun_mark, add_finished_mark, add_rejoined_mark};
use crate::site::planned_rename::PlannedRename;
use crate::site::steps::path_exists;
use crate::site::{NEXT_DYNAMIC_SUFFIX, Site};
use std::path::{Path, PathBuf};

/// Seconds that a server may take until it serves: it fetches everything first.
pub(super) const SERVE_TIMEOUT_S: u32 = 300;

pub(super) fn build_steps(chosen: &ReseedChoice<'_>, data: &dyn Reseed<'_>) -> Vec<Step> {
    let mut list = ReseedSteps { chosen, steps: StepList::default() };
    list.steps.keep_evidence(&list.evidence_dir(), "copies and records", chosen.still_as_planned());
    if chosen.stopped_survivor().is_some() || chosen.is_rebuilt {
        list.require(chosen.lost_ports_closed());
    }
    list.mark_begun();
    let begun = list.steps.0.len();
    data.keep_data(&mut list);
    // A snapshot covers the entries that cannot be replayed. Without that step, the run does not even begin.
    let replay_check = if list.steps.0.len() > begun { list.steps.0.len() } else { 0 };
    match chosen.alone {
        Some(survivor) => list.recover_alone(survivor, data),
        None => {
            list.prepare_servers(data);
            list.start_servers(data);
        }
    }
    list.finish_recovery(data);
    let pre = &mut list.steps.0[replay_check].pre;
    let replayable = data.find_replay_condition(chosen).filter(|condition| !pre.contains(condition));
    pre.extend(replayable);
    let answering = chosen.common.members.iter().filter(|member| member.reachable);
    let lost = chosen.joiners.iter().chain(&chosen.retired).chain(&chosen.held).map(|(member, _)| *member);
    let lost = lost.chain(chosen.alone.map(|alone| alone.member));
    chosen.situation.guard_positions(&mut list.steps.0, answering.chain(lost), Some(data.first_term()));
    list.steps.0
}

pub(super) fn quorum_serves(voters: usize) -> AnyCondition {
    QuorumServes { voters, except: Vec::new() }.into()
}

pub(super) struct ReseedSteps<'a> {
    pub(super) chosen: &'a ReseedChoice<'a>,
    pub(super) steps: StepList,
}

impl ReseedChoice<'_> {
    /// The voters that serve once these joiners do.
    fn count_serving(&self, joiners: &[(&Member, &Site)]) -> usize {
        let running = if self.is_rebuilt { 0 } else { self.survivors.len() };
        running + joiners.iter().filter(|(member, _)| member.voter).count()
    }

    /// The client URL of the server through which the recovered cluster is first used.
    pub(super) fn find_first_url(&self, data: &dyn Reseed<'_>) -> String {
        let rebuilt = self.joiners.first().filter(|_| self.is_rebuilt).map(|(member, _)| *member);
        self.alone.map(|alone| alone.member).or(rebuilt).unwrap_or(data.source()).client_url()
    }

    /// Whom new data has to belong to: on an empty disk, as on those of the others.
    pub(super) fn owner_at(&self, site: &Site) -> Option<Ownership> {
        let others = self
            .survivors
            .iter()
            .chain(&self.disks)
            .filter_map(|member| self.situation.sites.get(&member.name));
        std::iter::once(site).chain(others).find_map(Site::owner)
    }

    /// What the plan was made for. Checked before every step that stops a server or renames its data. Where only the hosts have shown
    /// that the quorum is lost, the positions of their copies have to do.
    pub(super) fn still_as_planned(&self) -> Vec<AnyCondition> {
        let situation = self.situation;
        let is_seen = assess_quorum(&situation.facts.common).state == QuorumState::Lost
            && !situation.zookeeper.is_listed_by_files;
        let stuck =
            (is_seen && !situation.replaces_data && !situation.ends_quorum).then(|| QuorumLost {}.into());
        std::iter::once(self.no_other_run()).chain(stuck).collect()
    }

    /// An empty Consul server votes for any log, also for the older one of a lost server that has come back.
    pub(super) fn only_survivors_can_lead(&self) -> Vec<AnyCondition> {
        if self.left_out.is_empty() {
            return Vec::new();
        }
        let endpoints = self.survivors.iter().map(|member| member.client_url()).collect();
        std::iter::once(MembersAnswer { endpoints }.into()).chain(self.lost_ports_closed()).collect()
    }

    /// The condition also covers the place where another run would leave its mark.
    pub(super) fn no_other_run(&self) -> AnyCondition {
        let joiners = self.joiners.iter().chain(&self.retired).map(|(_, site)| *site);
        let marked = self.marked_site().map(|(_, site)| site);
        let is_joiner = |site: &&Site| self.joiners.iter().any(|(_, joiner)| joiner.dirs() == site.dirs());
        let marked = marked.filter(|site| !is_joiner(site));
        no_other_run_condition(joiners.chain(marked), &self.situation.run_id, &self.situation.earlier_runs)
    }

    /// Where other operators look for a run: at a survivor, else at a member that joins.
    fn marked_site(&self) -> Option<(String, &Site)> {
        let sites = &self.situation.sites;
        let survivors = self.survivors.iter().filter_map(|member| Some((*member, sites.get(&member.name)?)));
        let alone = self.alone.map(|alone| (alone.member, alone.site));
        let mut sites = alone.into_iter().chain(survivors).chain(self.joiners.iter().copied());
        let found = sites.find(|(_, site)| matches!(site.disk.known(), Some(Some(_))) && !site.is_full());
        found.map(|(member, site)| (member.label(), site))
    }
}

impl ReseedSteps<'_> {
    fn recover_alone(&mut self, survivor: StoppedSurvivor<'_>, data: &dyn Reseed<'_>) {
        self.retire_lost_servers();
        data.prepare_alone(self, survivor);
        self.prepare_rollback(data);
        self.start_alone(survivor, data);
        self.verify_quorum(data, 1);
        for (member, site) in self.chosen.list_returning() {
            data.start_empty_server(self, member, site);
        }
    }

    fn prepare_servers(&mut self, data: &dyn Reseed<'_>) {
        let chosen = self.chosen;
        let why = "It must not start with old data, or with none, while its data is exchanged.";
        // While one of them serves, no directory is renamed.
        let stops_all_first = chosen.situation.replaces_data
            || chosen.is_rebuilt
            || chosen.joiners.iter().any(|(member, _)| member.reachable || chosen.runs(member));
        chosen.situation.save_present_data(&mut self.steps, chosen.common);
        let mut stopped: Vec<_> = chosen.joiners.iter().filter(|_| stops_all_first).collect();
        stopped.sort_by_key(|(member, _)| !chosen.situation.given_up.contains(&member.name));
        for (member, site) in stopped {
            self.hold_server(member, site, why);
        }
        self.retire_lost_servers();
        data.take_stopped_data(self);
        for (member, site) in &chosen.joiners {
            if !stops_all_first {
                self.hold_server(member, site, why);
            }
            self.set_old_data_aside(member, site);
        }
        for (member, site) in &chosen.joiners {
            data.prepare_server(self, member, site);
            self.protect_new_data(data);
        }
        if let Some(survivor) = chosen.restarted {
            self.prepare_consul_survivor(survivor, data.first_term());
        }
        self.prepare_rollback(data);
    }

    fn start_servers(&mut self, data: &dyn Reseed<'_>) {
        let chosen = self.chosen;
        if let Some(survivor) = chosen.restarted {
            self.start_survivor(survivor, data);
        }
        self.require(chosen.lost_ports_closed().into_iter().filter(|_| chosen.is_rebuilt));
        let (first, later) = chosen.joiners.split_at(data.count_first_joiners(chosen));
        for (member, site) in first {
            self.start_member(member, site, data, None);
        }
        self.verify_quorum(data, chosen.count_serving(first));
        for (at, (member, site)) in later.iter().enumerate() {
            self.start_member(member, site, data, Some(chosen.needed + at + 1));
        }
    }

    /// Adds preconditions to the last step.
    pub(super) fn require(&mut self, conditions: impl IntoIterator<Item = AnyCondition>) {
        if let Some(step) = self.steps.0.last_mut() {
            step.pre.extend(conditions);
        }
    }

    pub(super) fn evidence_dir(&self) -> PathBuf {
        self.chosen.situation.run_dir.join("evidence")
    }

    /// What the survivor had before anything was changed.
    pub(super) fn copy_path(&self) -> PathBuf {
        self.evidence_dir().join("before")
    }

    pub(super) fn record_path(&self, of: &str) -> PathBuf {
        self.evidence_dir().join(format!("{of}.json"))
    }

    /// What new data is called after a rollback.
    pub(super) fn given_up_path(&self, path: &Path) -> PathBuf {
        run_path(path, &self.chosen.situation.run_id, GIVEN_UP)
    }

    pub(super) fn mark_begun(&mut self) {
        let c = self.chosen;
        let Some((name, site)) = c.marked_site() else { return };
        let site = site.clone();
        add_begun_mark(
            &mut self.steps,
            &site,
            &name,
            c.situation,
            RecoveryClusterIds { old: &c.cluster_id, new: &c.cluster_id },
            c.still_as_planned(),
        );
    }

    pub(super) fn hold_server(&mut self, member: &Member, site: &Site, why: &str) {
        let c = self.chosen;
        let name = member.label();
        let record = self.record_path(&format!("fenced-{name}"));
        // The others know a server that has moved by its old address, which does not show that it is stopped.
        let is_hidden = c.common.voters().any(|voter| c.destination.has_moved(voter))
            && self.steps.0.iter().any(|step| matches!(step.action, AnyOperation::StopService(_)));
        self.steps.hold_server(&name, site, Some(record), |step| {
            step.why = why.into();
            // Once the last survivor is stopped, no server tells anything.
            let is_heard = member.reachable || !c.is_rebuilt && c.alone.is_none();
            step.pre = if is_heard && !is_hidden { c.still_as_planned() } else { vec![c.no_other_run()] };
        });
    }

    pub(super) fn set_old_data_aside(&mut self, member: &Member, site: &Site) {
        let name = member.label();
        let run = &self.chosen.situation.run_id;
        if let Some(change) = site.set_log_aside(run) {
            let log = site.wal_dir.clone().unwrap_or_default();
            self.change_name(&format!("aside-log-{name}"), site, &log, change);
        }
        if let Some(change) = site.set_data_aside(run) {
            self.change_name(&format!("aside-data-{name}"), site, &site.data_part(), change);
        }
        if let Some((path, change)) = site.set_database_aside(run) {
            self.change_name(&format!("aside-database-{name}"), site, &path, change);
        }
        if let Some((path, change)) = site.set_last_seen_aside(run) {
            self.change_name(&format!("aside-last-seen-{name}"), site, &path, change);
        }
        // A ZooKeeper server that finds an uncommitted member list waits for a quorum of that list too.
        if let Some(config) = site.zookeeper.config.known().filter(|config| config.has_next) {
            let next = PathBuf::from(format!("{}{NEXT_DYNAMIC_SUFFIX}", config.path.display()));
            let change = site.set_aside(&next, run_path(&next, run, ""));
            self.change_name(&format!("aside-next-{name}"), site, &next, change);
        }
    }

    pub(super) fn change_name(&mut self, slug: &str, site: &Site, from: &Path, change: PlannedRename) {
        let c = self.chosen;
        self.steps.add(slug, Phase::Swap, &site.host, change.action, |step| {
            step.what = format!("Rename {} to {}", from.display(), change.to.display());
            step.why = "Nothing is deleted: a rollback moves the old data back.".into();
            // Once the only survivor is stopped, no server tells anything.
            let is_stopped = c.alone.is_some()
                || c.is_rebuilt
                || c.restarted.is_some_and(|survivor| survivor.site.dirs() == site.dirs());
            step.pre = if is_stopped { vec![c.no_other_run()] } else { c.still_as_planned() };
            step.pre.extend(site.unused_conditions());
            step.pre.extend(change.pre);
            step.effect = change.effect;
            step.undo = change.undo;
        });
    }

    /// `voters`: how many serve once it has joined; `None` while there is no quorum.
    pub(super) fn start_member(
        &mut self,
        member: &Member,
        site: &Site,
        data: &dyn Reseed<'_>,
        voters: Option<usize>,
    ) {
        let can_roll_back = self.rollback_condition(data);
        let name = member.label();
        let has_wal = self.chosen.find_log_store(member, site) == Some(ConsulLogStore::Wal);
        self.steps.add(&format!("start-{name}"), Phase::Start, &site.host, site.start_service(), |step| {
            step.what = format!("Start {name}");
            step.why = match voters {
                None => "Together with the others, it makes a quorum.".into(),
                Some(_) => "With it, one more member can fail.".into(),
            };
            step.effect = vec![site.running_condition()];
            if has_wal {
                step.effect.push(WalOpened { host: site.host.clone(), raft_dir: site.data_part() }.into());
            }
            // A member that joins in a step of its own serves after that step.
            if !data.joins_in_own_step(member) {
                step.effect.extend(voters.map(quorum_serves));
            }
            step.settle_s = site.start_limit(SERVE_TIMEOUT_S);
            step.undo = site.undo_start(Vec::new());
            step.undo_pre = vec![can_roll_back];
        });
        data.join(self, member, voters);
    }

    pub(super) fn verify_quorum(&mut self, data: &dyn Reseed<'_>, voters: usize) {
        let c = self.chosen;
        let record = self.record_path("serving");
        let others = if c.is_rebuilt {
            c.joiners.get(1..).unwrap_or_default()
        } else {
            &c.joiners[..c.first_joiners().min(c.joiners.len())]
        };
        let others = others.iter().map(|(member, _)| member.client_url());
        let endpoints: Vec<String> = std::iter::once(c.find_first_url(data)).chain(others).collect();
        self.raise_lock_epoch(data, endpoints.clone());
        let verify = VerifyQuorum { endpoints, record: record.clone() };
        self.steps.add("verify-online", Phase::Start, LOCAL_HOST, verify, |step| {
            step.what = "Wait for a leader, and write a key that no client uses".into();
            step.why = "A server that answers may still refuse writes. The first write also closes the cluster to servers \
                        with older data."
                .into();
            step.effect = vec![path_exists(LOCAL_HOST, &record), quorum_serves(voters)];
            step.effect.extend(data.prove_same_data(voters));
            step.settle_s = SERVE_TIMEOUT_S;
            if c.list_restorable_servers(data).is_some() {
                // A server that has joined since has no old files to return to.
                step.undo_pre = c.lost_ports_closed();
                step.undo_pre.push(c.no_other_run());
            } else {
                step.undo = Undo::Impossible("the cluster has a quorum again, and clients may have written".into());
                // Where no quorum came about, there is nothing to lose.
                step.undo_pre = vec![QuorumLost {}.into()];
            }
        });
    }

    /// Where the cluster may give numbers again that clients have as fencing tokens. It is the first write, because
    /// clients take locks as soon as there is a leader.
    fn raise_lock_epoch(&mut self, data: &dyn Reseed<'_>, endpoints: Vec<String>) {
        let c = self.chosen;
        let record = self.record_path("locks");
        let Some((what, why)) = data.describe_lock_step(c) else { return };
        let epoch = c.situation.next_lock_epoch();
        let raise = RaiseLockEpoch {
            backend: c.common.backend,
            endpoints,
            epoch,
            restored_index: data.restored_index(),
            record: record.clone(),
        };
        self.steps.add("raise-lock-epoch", Phase::Start, LOCAL_HOST, raise, |step| {
            step.what = what.into();
            step.why = why.into();
            step.effect = vec![path_exists(LOCAL_HOST, &record)];
        });
    }

    /// Without the marks, the old data would look like that of an unfinished recovery if the survivor is lost later.
    fn mark_rejoined(&mut self) {
        let c = self.chosen;
        let run = &self.chosen.situation.run_id;
        for (member, site) in c.joiners.iter().chain(&c.retired) {
            if site.set_data_aside(run).is_none() && site.set_log_aside(run).is_none() {
                continue;
            }
            // That one is marked as finished, and a rollback gives both marks the same name.
            if c.marked_site().is_some_and(|(_, marked)| marked.dirs() == site.dirs()) {
                continue;
            }
            add_rejoined_mark(&mut self.steps, site, &member.label(), run, Phase::Finish);
        }
    }

    fn finish_recovery(&mut self, data: &dyn Reseed<'_>) {
        let c = self.chosen;
        let to = self.evidence_dir().join("after");
        let voters =
            if c.alone.is_some() { 1 + c.list_returning().count() } else { c.count_serving(&c.joiners) };
        let endpoint = c.find_first_url(data);
        let files = data.copied_files();
        let save = SaveBackup { endpoint, files, complete: true, to: to.clone(), record: None };
        let except =
            c.left_out.iter().filter(|member| c.list_returning().all(|(other, _)| other.name != member.name));
        let except = except.map(|member| member.id.clone()).filter(|id| !id.is_empty() && !c.is_rebuilt);
        let all_serve: AnyCondition = QuorumServes { voters, except: except.collect() }.into();
        self.steps.add("snapshot-new", Phase::Finish, LOCAL_HOST, save, |step| {
            step.what = format!("Save a snapshot of the recovered cluster to {}", to.display());
            step.why = "It is the first backup with the data that was kept.".into();
            step.pre = vec![quorum_serves(if c.alone.is_some() { 1 } else { voters })];
            step.effect = vec![path_exists(LOCAL_HOST, &to), all_serve];
            step.settle_s = SERVE_TIMEOUT_S;
        });
        self.mark_finished();
    }

    pub(super) fn mark_finished(&mut self) {
        let c = self.chosen;
        self.mark_rejoined();
        let Some((name, site)) = c.marked_site() else { return };
        let site = site.clone();
        add_finished_mark(&mut self.steps, &site, &name, &c.situation.run_id);
    }
}
