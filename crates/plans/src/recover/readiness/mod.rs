//! Could this serving cluster be recovered now? The real planner gets the situation after each disaster: one voter survives, or none.
//! No member is changed, and no data of a member is read.

mod backup_place;
mod reboot;
mod suppose;
mod survey;
#[cfg(test)]
mod tests;

pub use backup_place::find_enclosing_member;

use super::given_backup::ReadBackup;
use super::planning::{QUERY_TIMEOUT, Surroundings, check_credentials};
use super::situation::Situation;
use super::trial::NothingStopped;
use super::trial::Trial;
use crate::advice::{Advice, advice};
use crate::consent::Consent;
use crate::error::format_err;
use crate::facts::Member;
use crate::failure::Failure;
use crate::hazard::{Hazard, HazardName, HazardRecord};
use crate::host::HostSpec;
use crate::lab::servers::ServerSearch;
use crate::plan::driver::free_space_near;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::runs::RunDirs;
use crate::plan::{AnyCondition, DataLoss, LOCAL_HOST, Plan};
use crate::quorum::have_quorum;
use crate::target::Target;
use crate::transport::Deadline;
use crate::value::format_bytes;
use jiff::SignedDuration;
use std::collections::BTreeMap;
use std::path::Path;
use suppose::suppose_loss;
use survey::{Survey, survey_cluster};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Obstacle {
    /// The reason, as a phrase.
    pub why: String,
    /// What to do about the obstacle, in whole sentences.
    pub fix: Advice,
}

impl Obstacle {
    fn of_backup(self) -> Obstacle {
        Obstacle { fix: self.fix.and("Save a new backup: `quorate backup`."), ..self }
    }

    /// The refusal of a trial, for a drill.
    pub fn from_trial(failure: Failure) -> Obstacle {
        let bare = failure.error.find().map(|NothingStopped(why)| why.to_string());
        let Obstacle { why, fix } = failure.into();
        let why = bare.unwrap_or(why);
        let fix = Advice::from("For this backup, `quorate recover` would advise:").and(fix);
        Obstacle { why, fix }.of_backup()
    }

    pub(super) fn from_defect(hazard: &Hazard) -> Obstacle {
        let HazardRecord { name, harm, evidence } = &hazard.record;
        let fix = match name {
            HazardName::DivergedBackup => {
                "First repair the member that differs: `quorate check --deep` names it.".into()
            }
            _ => Advice::default(),
        };
        Obstacle { why: format!("{harm}, because {evidence}"), fix }.of_backup()
    }

    fn list(refusal: &Refusal) -> Vec<Obstacle> {
        let convert = |one: &Refusal| {
            let obstacle = Obstacle { why: one.why.clone(), fix: one.instead.clone() };
            match one.rule {
                RefusalRule::UnfitSnapshot | RefusalRule::OtherCluster => obstacle.of_backup(),
                _ => obstacle,
            }
        };
        refusal.list_reasons().map(convert).collect()
    }
}

impl From<Failure> for Obstacle {
    fn from(failure: Failure) -> Obstacle {
        let (why, advice) = failure.split_advice();
        Obstacle {
            why,
            fix: advice.into_iter().map(Advice::into_sentence).fold(Advice::default(), Advice::and),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Standing {
    /// With what was found, as a phrase.
    Met(String),
    Blocked(Vec<Obstacle>),
    /// With the reason, as a phrase.
    Unknown(String),
}

#[derive(Debug, Clone)]
pub struct Precondition {
    /// A sentence without its full stop.
    pub what: String,
    pub standing: Standing,
    /// The expected duration, in seconds, of a recovery that could be planned.
    pub expected_s: Option<u64>,
}

impl Precondition {
    fn new(what: String, found: String, obstacles: Vec<Obstacle>) -> Precondition {
        let standing = if obstacles.is_empty() { Standing::Met(found) } else { Standing::Blocked(obstacles) };
        Precondition { what, standing, expected_s: None }
    }

    fn unknown(what: String, why: String) -> Precondition {
        Precondition { what, standing: Standing::Unknown(why), expected_s: None }
    }
}

pub struct Readiness {
    /// The preconditions that every recovery has.
    pub common: Vec<Precondition>,
    /// One for each disaster. They hold only together with the common ones.
    pub recoveries: Vec<Precondition>,
    pub notes: Vec<String>,
    pub facts: crate::facts::Facts,
}

pub struct ReadinessRequest<'a> {
    pub target: &'a Target,
    /// A backup without encryption, or why there is none.
    pub backup: Result<&'a Path, Obstacle>,
    /// Where it is kept. `backup` may be a copy.
    pub backup_place: Option<&'a Path>,
    pub max_backup_age: SignedDuration,
    pub run_dirs: &'a RunDirs,
    pub here: &'a Surroundings<'a>,
    // These are for the trial of the backup.
    pub search: ServerSearch<'a>,
    pub quorate: &'a Path,
    pub scratch: &'a Path,
    pub consent: &'a Consent,
}

/// Fails if the cluster does not serve, or if only its distribution can recover it.
pub async fn assess_readiness(request: &ReadinessRequest<'_>) -> Result<Readiness, Failure> {
    crate::distribution::check_recovery(Some(request.target), None)?;
    let survey = survey_cluster(request.target, request.run_dirs, request.here).await?;
    let facts = &survey.situation.facts;
    Refusal::refuse_keeper(facts)?;
    crate::distribution::check_recovery(None, Some(facts))?;
    let mut recoveries = Vec::new();
    // A voter that is a quorum by itself needs no recovery.
    for survivor in facts.common.voters().filter(|voter| !have_quorum(&facts.common, [*voter].into_iter())) {
        recoveries.push(survey.assess_survivor(survivor, request.target).await);
    }
    let mut notes = survey.notes.clone();
    recoveries.push(survey.assess_backup(request, &mut notes).await);
    recoveries.extend(reboot::assess_reboot(&survey.situation));
    Ok(Readiness { common: survey.preconditions, recoveries, notes, facts: survey.situation.facts })
}

impl Survey {
    async fn assess_survivor(&self, survivor: &Member, target: &Target) -> Precondition {
        let name = survivor.label();
        let what = format!("the cluster can be recovered from {name} alone");
        let Some(usable) = self.usable.get(&survivor.name) else {
            return Precondition { what, standing: Standing::Blocked(Vec::new()), expected_s: None };
        };
        let runs =
            self.situation.sites.get(&survivor.name).is_some_and(|site| site.running.known() == Some(&true));
        if runs && !survivor.reachable {
            let obstacle = Obstacle {
                why: format!("{name} runs, but does not answer this machine"),
                fix: advice!(
                    "If it listens only on loopback, add `tunnel = true` to its `host` in the config file. Otherwise, \
                     `quorate check` shows why {name} does not answer.",
                    name
                ),
            };
            return Precondition::new(what, String::new(), vec![obstacle]);
        }
        if !survivor.reachable {
            return Precondition::unknown(what, format!("{name} is not running"));
        }
        let mut situation = suppose_loss(&self.situation, &self.usable, Some(survivor));
        let mut obstacles = Vec::new();
        let plan = self.plan(&situation, target, &mut obstacles).await;
        // The survivor may have stopped too. The kubelet starts a static pod again, and with it come the programs of its image.
        if !usable.stopped.is_static_pod() {
            situation.sites.insert(survivor.name.clone(), usable.stopped.clone());
        }
        let replay = super::etcd::check_replay(&situation, survivor, usable.log_files);
        obstacles.extend(replay.err().iter().flat_map(Obstacle::list));
        let loss = match plan.as_ref().and_then(|plan| plan.loss.as_ref()) {
            Some(DataLoss::Lossless { .. }) => "loses no write".to_owned(),
            Some(DataLoss::AtRisk { .. }) | None => {
                format!("loses only the last writes that {name} has not received")
            }
        };
        describe_recovery(what, plan.as_ref(), &loss, obstacles)
    }

    async fn assess_backup(&self, request: &ReadinessRequest<'_>, notes: &mut Vec<String>) -> Precondition {
        let what = "the cluster can be recovered from its backup alone".to_owned();
        let read = request
            .backup
            .clone()
            .and_then(|path| Ok(ReadBackup::read(path, request.target.backend, false, request.here)?));
        let mut situation = match read {
            Ok(backup) => backup.add_to(suppose_loss(&self.situation, &self.usable, None)),
            Err(obstacle) => return Precondition::new(what, String::new(), vec![obstacle.of_backup()]),
        };
        let mut obstacles = Vec::new();
        obstacles.extend(check_age(&situation, request.max_backup_age));
        obstacles.extend(
            request.backup_place.and_then(|place| backup_place::judge_place(place, request.target, notes)),
        );
        // Without the hosts, the planner would only restate that, or doubt whose backup it is.
        let has_hosts =
            self.situation.facts.common.voters().all(|voter| self.usable.contains_key(&voter.name));
        let mut plan =
            if has_hosts { self.plan(&situation, request.target, &mut obstacles).await } else { None };
        let trial = Trial {
            situation: &situation,
            target: request.target,
            backup_login: None,
            is_skipped: false,
            search: request.search,
            quorate: request.quorate,
            scratch: request.scratch,
            consent: request.consent,
            lab: None,
        };
        let report = match trial.run().await {
            Ok(report) => report,
            Err(failure) => {
                obstacles.push(Obstacle::from_trial(failure));
                return Precondition::new(what, String::new(), obstacles);
            }
        };
        match trial.has_other_keys(&self.situation.facts.common).await {
            Ok(true) => obstacles.push(Obstacle {
                why: "the root key of the backup is not sealed like that of the cluster, as after a rekey"
                    .to_owned(),
                fix: "Save a new backup. Keep the earlier keys for as long as the earlier backups.".into(),
            }),
            Err(why) if obstacles.is_empty() => {
                return Precondition::unknown(
                    what,
                    format!("its keys were not compared with those of the cluster: {why}"),
                );
            }
            Ok(false) | Err(_) => {}
        }
        if let Some(compacted) = report.compacted.as_ref().filter(|_| plan.is_some() && obstacles.is_empty())
        {
            situation = situation.with_compacted(Some(&compacted.files));
            plan = self.plan(&situation, request.target, &mut obstacles).await;
        }
        notes.extend(report.notes);
        notes.extend(report.hazards.iter().map(|hazard| {
            format!("A recovery from the backup will ask about the hazard {}.", hazard.record)
        }));
        obstacles.extend(report.defects.iter().map(Obstacle::from_defect));
        describe_recovery(what, plan.as_ref(), "loses every write after the recovery point", obstacles)
    }

    /// `None` if the planner refuses.
    async fn plan(
        &self,
        situation: &Situation,
        target: &Target,
        obstacles: &mut Vec<Obstacle>,
    ) -> Option<Plan> {
        let plan = super::plan_recovery(situation)
            .map_err(|refusal| obstacles.extend(Obstacle::list(&refusal)))
            .ok()?;
        obstacles.extend(
            plan.open_hazards
                .iter()
                .map(|hazard| Obstacle { why: hazard.record.to_string(), fix: hazard.safe_way.clone() }),
        );
        obstacles.extend(check_credentials(&plan, target).err().map(Obstacle::from));
        for ((host, path), bytes) in list_needed_space(&plan) {
            let spec = if host == LOCAL_HOST { Some(&HostSpec::Local) } else { plan.hosts.get(host) };
            let free = match spec.map(|spec| self.hosts.open(spec)) {
                Some(Ok(opened)) => {
                    free_space_near(opened.as_ref(), path, Deadline::after(QUERY_TIMEOUT)).await
                }
                Some(Err(error)) => Err(error.into()),
                None => Err(format_err!("the plan does not have this host")),
            };
            let place = format!("{} on {host}", path.display());
            let why = match free {
                Ok(free) if free >= bytes => continue,
                Ok(free) => format!(
                    "{} are free for {place}, but {} are required",
                    format_bytes(free),
                    format_bytes(bytes)
                ),
                Err(why) => format!("the free space for {place} is not known: {why}"),
            };
            let fix = "Free disk space: a recovery deletes nothing, so it needs space for the old and the new data.";
            obstacles.push(Obstacle { why, fix: fix.into() });
        }
        Some(plan)
    }
}

fn check_age(situation: &Situation, limit: SignedDuration) -> Option<Obstacle> {
    let age = situation.now.duration_since(situation.backup_origin.as_ref()?.taken_at?);
    let why = format!(
        "the backup is {} hours old (limit {} hours, `snapshot_age_critical`)",
        age.as_hours(),
        limit.as_hours()
    );
    (age > limit).then(|| Obstacle { why, fix: "Find out why backups have stopped.".into() }.of_backup())
}

/// The most bytes that a step requires, by host and path.
fn list_needed_space(plan: &Plan) -> BTreeMap<(&str, &Path), u64> {
    let mut needed = BTreeMap::new();
    for condition in plan.steps.iter().flat_map(|step| &step.pre) {
        if let AnyCondition::FreeSpace(space) = condition {
            let most: &mut u64 = needed.entry((space.host.as_str(), space.path.as_path())).or_default();
            *most = space.bytes.max(*most);
        }
    }
    needed
}

fn describe_recovery(
    what: String,
    plan: Option<&Plan>,
    loss: &str,
    obstacles: Vec<Obstacle>,
) -> Precondition {
    let expected_s = plan.and_then(|plan| plan.expected_s);
    let time = super::format_estimate(expected_s.unwrap_or_default());
    let found = format!("takes about {time}, and {loss}");
    Precondition { expected_s, ..Precondition::new(what, found, obstacles) }
}
