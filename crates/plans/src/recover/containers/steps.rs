//! The steps around the plan for machines. Pure.

use super::HeldCluster;
use super::given_up::{GivenUp, have_served, may_serve_again};
use crate::facts::BackendKind;
use crate::host::volumes::ContainerHold;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{
    AnyCondition, AnyOperation, DataLoss, EtcdCondition, EtcdOperation, LOCAL_HOST, MakeDir, Phase, Plan,
    SeenCopy, Statement, StatementKind, Step, StepList, SwitchContainers, Undo, Unmoved,
};
use crate::profile::Consensus;
use crate::recover::etcd::describe_rollback_restart;
use crate::recover::situation::Situation;
use crate::site::Site;
use crate::site::container_hold::PlannedHold;
use crate::site::steps::{path_absent, path_exists};
use crate::start::{ExpectedData, StartScene, Starter, judge_start};

/// A leader steps down within some election timeouts.
const STEP_DOWN_S: u32 = 30;

impl HeldCluster {
    pub(in crate::recover) fn plan_recovery(&self, situation: &Situation) -> Result<Plan, Refusal> {
        let mut plan = crate::recover::plan_recovery(situation)
            .map_err(|refusal| self.explain_missing_containers(refusal))?;
        self.check_login_outlasts_stops(situation, &plan)?;
        let mut steps = StepList::default();
        let first = plan.steps.first().map(|step| step.pre.clone()).unwrap_or_default();
        let is_about_quorum = |condition: &AnyCondition| {
            matches!(condition, AnyCondition::QuorumLost(_) | AnyCondition::Etcd(EtcdCondition::Stuck(_)))
        };
        let (stuck, unchanged): (Vec<_>, Vec<_>) = first.into_iter().partition(is_about_quorum);
        let hold = self.plan_hold(situation);
        hold.add_hold(&mut steps, unchanged.clone());
        if situation.etcd.is_survivor_at_risk {
            keep_gate_after_rollback(&mut steps.0[0]);
        }
        let pre = if self.asks_quorum(situation) { [unchanged, stuck.clone()].concat() } else { unchanged };
        add_stops(&mut steps, situation, &self.given_up, pre);
        // That stays so, unlike the loss of the quorum in a cluster that goes on as the same one.
        if let Some(last) = steps.0.last_mut().filter(|_| !self.given_up.is_empty()) {
            last.effect
                .extend(stuck.into_iter().filter(|condition| matches!(condition, AnyCondition::Etcd(_))));
            last.settle_s = last.settle_s.max(STEP_DOWN_S);
        }
        super::together::start_together(&mut plan, situation);
        add_running_survivors(&mut steps, situation, &plan.steps);
        self.add_missing_dirs(&mut steps);
        if let Some(step) = plan.steps.first_mut() {
            step.pre.extend(self.require_still_empty(situation));
            step.pre.extend(self.list_still_absent(situation));
        }
        for step in std::mem::take(&mut plan.steps) {
            let slug = step.id.split_once('-').map_or("", |(_, slug)| slug);
            steps.0.push(Step { id: format!("{:02}-{slug}", steps.0.len() + 1), ..step });
        }
        let limit = self.forbid_rollback_after_stop(&mut steps.0, situation);
        plan.rollback_limit = limit.or(plan.rollback_limit);
        hold.add_release(&mut steps);
        plan.steps = steps.0;
        crate::recover::lasting::enable_members(&mut plan, situation);
        self.named.weigh(&mut plan, situation);
        self.add_words(&mut plan, situation);
        Ok(plan.with_hash())
    }

    /// Whether the quorum must still be lost when the members that are given up are stopped.
    fn asks_quorum(&self, situation: &Situation) -> bool {
        let profile = situation.facts.common.backend.profile();
        let (given_up, members) = (&self.given_up, situation.sites.len());
        if given_up.iter().any(|one| one.serves) || profile.recovery.holds_requests_without_leader {
            return false;
        }
        // The first entry of a new raft leader shows in the survivor's log. A quorum without it is one of empty members, which are
        // stopped whatever they answer.
        let are_empty = given_up.iter().all(|one| one.data.is_none());
        let have_outvoted_survivor = have_served(given_up, members)
            && given_up.len() < members
            && given_up.iter().all(|one| one.seen.position.is_some());
        profile.consensus == Consensus::Zab || !(are_empty || have_outvoted_survivor)
    }

    /// A login to etcd needs a quorum. A survivor that has one only with the empty members sends no snapshot once those are stopped.
    fn check_login_outlasts_stops(&self, situation: &Situation, plan: &Plan) -> Result<(), Refusal> {
        let has_auth =
            situation.facts.native.etcd().is_some_and(|etcd| etcd.auth_enabled.known() != Some(&false));
        let asks_survivor = plan.steps.iter().any(|step| {
            step.phase != Phase::Finish
                && matches!(step.action, AnyOperation::Etcd(EtcdOperation::SaveSnapshot(_)))
        });
        if !(has_auth
            && situation.account.is_some()
            && asks_survivor
            && self.given_up.iter().any(|one| one.serves))
        {
            return Ok(());
        }
        Err(Refusal::new(
            RefusalRule::HasQuorum,
            "the survivor's files could not be read, and it accepts no password once the other members are stopped",
            "If the cluster has your data, it needs only `quorate member replace` for each member that is down. If not, stop its \
             clients, so that the files stay as they are, and make the plan again.",
        ))
    }

    /// A rollback lets the empty members serve again. A survivor that has restarted beside them is not ready, and an entry script that
    /// sees their cluster may delete its data. Returns the limit, as a sentence.
    fn forbid_rollback_after_stop(&self, steps: &mut [Step], situation: &Situation) -> Option<String> {
        let has_survivor = self.given_up.len() < situation.sites.len();
        if !may_serve_again(&self.given_up, situation.sites.len())
            || !has_survivor
            || situation.etcd.is_survivor_at_risk
            || stops_ensemble(situation, &self.given_up)
        {
            return None;
        }
        let has_data = |host: &String| self.given_up.iter().all(|one| one.container != *host);
        let stop = steps
            .iter_mut()
            .find(|step| matches!(&step.action, AnyOperation::StopService(stop) if has_data(&stop.host)))?;
        let (name, site) = situation.sites.iter().find(|(_, site)| site.host == stop.host)?;
        let starter =
            Starter { has_entry_script: true, ..Starter::new(name, &site.start, ExpectedData::Any) };
        let scene = StartScene { is_other_cluster_serving: true, ..StartScene::worst(site.backend) };
        let harm = judge_start(&starter, &scene)?.why;
        let why = format!("the other members could serve again, and {}", harm.replacen("it", &stop.host, 1));
        let limit = format!("It can be rolled back until {} is stopped. After that, {why}.", stop.host);
        (stop.undo, stop.undo_pre) = (Undo::Impossible(why), Vec::new());
        Some(limit)
    }

    /// The volume of a container that was removed can still have the newest data.
    fn explain_missing_containers(&self, refusal: Refusal) -> Refusal {
        let names: Vec<&str> =
            refusal.list_reasons().flat_map(|reason| &reason.unproven).map(String::as_str).collect();
        if names.is_empty() {
            return refusal;
        }
        let (kind, create) = match self.is_stateful_set {
            true => ("pod", "Scale the StatefulSet up to its old size"),
            false if self.place.starts_with("podman://") => (
                "container",
                "Create the containers again, and start none: `podman compose create --no-recreate`, or `podman create`",
            ),
            false => (
                "container",
                "Create the containers again, and start none: `docker compose create --no-recreate`",
            ),
        };
        Refusal::new(
            RefusalRule::NotProvenDead,
            format!("there is no {kind} for {}, whose volumes may have the newest data", names.join(" and ")),
            format!(
                "{create}. Then make the plan again. Use --assume-dead only for a member that is off, has no volume left, and is not \
                 to come back."
            ),
        )
    }

    fn plan_hold(&self, situation: &Situation) -> PlannedHold {
        let hold = ContainerHold {
            place: self.place.clone(),
            run: situation.run_id.clone(),
            machine: situation.machine.clone(),
            journal: situation.run_dir.clone(),
            before: self.before.clone(),
        };
        let hosts = situation.sites.values().map(|site| site.host.clone()).collect();
        PlannedHold { hold, hosts, is_stateful_set: self.is_stateful_set }
    }

    fn add_missing_dirs(&self, steps: &mut StepList) {
        for (host, path) in &self.missing_dirs {
            let make = MakeDir { host: host.clone(), path: path.clone(), mode: 0o750 };
            steps.add(&format!("make-dir-{host}"), Phase::Fence, host, make, |step| {
                step.what = format!("Create {}", path.display());
                step.why = "No server has run on this volume yet.".into();
                step.effect = vec![path_exists(host, path)];
            });
        }
    }

    /// Empty members of etcd may have formed a cluster before they were stopped. The plan has not stated the loss of its writes, and
    /// promises a rollback that would start the survivor beside it.
    fn require_still_empty(&self, situation: &Situation) -> Option<AnyCondition> {
        let empty = self.given_up.iter().filter(|one| one.data.is_none() && !one.serves);
        let copies: Vec<SeenCopy> = empty.map(|one| one.seen.clone()).collect();
        let can_serve = match situation.facts.common.backend {
            BackendKind::Etcd => copies.len() * 2 > situation.sites.len(),
            BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => false,
        };
        can_serve.then(|| Unmoved { copies, own_term: None }.into())
    }

    /// A member that started after the plan has made a directory that no step sets aside. That must show before the survivor is stopped.
    fn list_still_absent(&self, situation: &Situation) -> Vec<AnyCondition> {
        let sites = self.given_up.iter().filter_map(|one| situation.sites.get(&one.member));
        sites
            .filter(|site| matches!(site.disk.known(), Some(None)))
            .map(|site| path_absent(&site.host, &site.data_part()))
            .collect()
    }

    fn add_words(&self, plan: &mut Plan, situation: &Situation) {
        let backend = situation.facts.common.backend;
        for one in &self.given_up {
            let Some(end) = one.data else { continue };
            let name = &one.container;
            plan.statements.push(Statement::about_cluster(
                StatementKind::Dead,
                format!("the data of {name} is given up (--assume-dead)"),
            ));
            let end = end.map_or_else(
                || "cannot be read".to_owned(),
                |end| format!("ends at {}", end.describe(backend)),
            );
            let entry =
                format!("The data of {name} is set aside on its volume, and is not used. Its log {end}.");
            match &mut plan.loss {
                Some(DataLoss::AtRisk { entries, .. }) => entries.push(entry),
                _ => {
                    plan.loss =
                        Some(DataLoss::AtRisk { why: format!("{name} is given up"), entries: vec![entry] })
                }
            }
        }
        plan.open_hazards.extend_from_slice(&self.hazards);
        if !self.given_up.is_empty() {
            let names: Vec<&str> = self.given_up.iter().map(|one| one.container.as_str()).collect();
            plan.notes.push(format!(
                "Stopped first, so that they form no cluster without the data: {}.",
                names.join(", ")
            ));
        }
        if stops_ensemble(situation, &self.given_up) {
            plan.rollback_limit = Some(format!("It can be resumed, but not rolled back: {NEW_EPOCH}."));
        }
        if may_serve_again(&self.given_up, situation.sites.len())
            && plan.steps.iter().any(|step| matches!(step.undo, Undo::Impossible(_)))
        {
            let restarts: Vec<String> =
                plan.members.iter().map(|member| describe_rollback_restart(&member.name)).collect();
            plan.notes.retain(|note| {
                !crate::recover::reseed::ROLLBACK_NOTES.contains(&note.as_str()) && !restarts.contains(note)
            });
        }
        plan.notes.extend(situation.etcd.is_survivor_at_risk.then(|| GATE_STAYS.to_owned()));
        if self.is_stateful_set {
            plan.notes.push(
                "The StatefulSet is changed until the run ends. Do not upgrade or scale it meanwhile.".into(),
            );
        }
    }
}

const GATE_STAYS: &str = "After a rollback they stay stopped: the survivor could lose its data if its liveness probe restarts it beside them.";

fn keep_gate_after_rollback(hold: &mut Step) {
    if let Undo::By { action, .. } = &mut hold.undo
        && let AnyOperation::HoldContainers(release) = &mut **action
    {
        release.keeps_gate = true;
    }
}

const NEW_EPOCH: &str =
    "the other servers would begin a new epoch, and the survivor would join them and drop its data";

/// A survivor stays out of an ensemble only while that has a lower epoch.
fn stops_ensemble(situation: &Situation, given_up: &[GivenUp]) -> bool {
    situation.facts.common.backend.profile().members.can_adopt_empty_history
        && may_serve_again(given_up, situation.sites.len())
}

fn add_stops(steps: &mut StepList, situation: &Situation, given_up: &[GivenUp], pre: Vec<AnyCondition>) {
    let sites: Vec<&Site> = given_up.iter().filter_map(|one| situation.sites.get(&one.member)).collect();
    if sites.is_empty() {
        return;
    }
    let undo = || Undo::NotNeeded("it runs again when the run ends".into());
    let hosts: Vec<String> = sites.iter().map(|site| site.host.clone()).collect();
    let record = situation.run_dir.join("stopping.json");
    let stop = SwitchContainers { hosts: hosts.clone(), runs: false, record: Some(record.clone()) };
    steps.add("stop-empty", Phase::Fence, LOCAL_HOST, stop, |step| {
        step.what = format!("Stop {}", hosts.join(" and "));
        step.why = "Members without the data can outvote the one that has it.".into();
        step.pre = pre;
        step.effect = vec![path_exists(LOCAL_HOST, &record)];
        step.undo = match stops_ensemble(situation, given_up) {
            true => Undo::Impossible(NEW_EPOCH.into()),
            false => undo(),
        };
    });
    for site in sites {
        let name = &site.host;
        let record = situation.run_dir.join(format!("stopped-{name}.json"));
        steps.add(
            &format!("stop-empty-{name}"),
            Phase::Fence,
            name,
            site.stop_service(Some(record.clone())),
            |step| {
                step.what = format!("Wait until {name} has stopped, and cannot start");
                step.why = "Only its platform proves that.".into();
                step.effect = vec![path_exists(LOCAL_HOST, &record)];
                step.undo = undo();
            },
        );
    }
}

/// A pod that is evicted during the run comes back behind the gate. With this step, a resume or a rollback starts it.
fn add_running_survivors(steps: &mut StepList, situation: &Situation, later: &[Step]) {
    let is_stopped = |host: &String| {
        later.iter().any(|step| matches!(&step.action, AnyOperation::StopService(stop) if stop.host == *host))
    };
    for site in
        situation.sites.values().filter(|site| site.running.known() == Some(&true) && !is_stopped(&site.host))
    {
        steps.add(
            &format!("keep-running-{}", site.host),
            Phase::Fence,
            &site.host,
            site.start_service(),
            |step| {
                step.what = format!("Make sure that {} runs", site.host);
                step.why = "It keeps its data, and is not stopped.".into();
                step.effect = vec![site.running_condition()];
                step.settle_s = site.start_limit(0);
                step.undo = site.undo_stop();
            },
        );
    }
}
