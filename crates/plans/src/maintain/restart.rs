//! Restarting members one at a time, with a command of the user while each is stopped.

mod without_quorum;

use super::{Upkeep, join_names, state_skipped};
use crate::backend::upkeep_mark::MARK_KEY;
use crate::facts::{Member, Observed};
use crate::plan::MembersServe;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{
    AwaitMember, MayRestart, MemberOutcome, MemberRef, MemberSilent, Phase, Plan, Purpose, RunCommand,
    StepList, StopMember, Undo,
};
use crate::site::Site;
use crate::site::declarations::{check_declarations, check_service_is_own};
use crate::site::steps::list_command_variables;
use crate::start::{ExpectedData, StartFault, judge_unread_history};
use std::collections::BTreeMap;
use std::time::Duration;

/// Seconds until a service manager reports a server that it has started.
const START_TIMEOUT_S: u32 = 30;

#[derive(Debug, Clone)]
pub struct RestartOptions {
    /// Labels of the members; all if it is empty.
    pub only: Vec<String>,
    pub command: Option<String>,
    pub command_timeout: Duration,
    /// Checks whose findings do not forbid a restart.
    pub skipped: Vec<String>,
    /// The cluster has no quorum, and gets one only when a majority has restarted.
    pub is_without_quorum: bool,
}

/// The members in the order of their turns. Those that are down come first: each adds to the margin of the others.
pub fn choose_members<'a>(
    upkeep: &'a Upkeep<'_>,
    options: &RestartOptions,
) -> Result<Vec<&'a Member>, Refusal> {
    crate::distribution::check_restart(upkeep.target, upkeep.facts)?;
    if options.is_without_quorum {
        return without_quorum::choose_members(upkeep);
    }
    upkeep.require_quorum()?;
    let mut members = upkeep.order_members();
    members.sort_by_key(|member| upkeep.is_serving(member));
    if !options.only.is_empty() {
        members.retain(|member| options.only.contains(&member.label()));
    } else if let Some(why) = members.iter().find_map(|member| upkeep.describe_absence(member)) {
        return Err(Refusal::new(
            RefusalRule::NotServing,
            why,
            "Find the problem first: `quorate check`. To go on regardless, name the members to restart with --members.",
        ));
    }
    Ok(members)
}

pub fn plan_restart(
    upkeep: &Upkeep<'_>,
    options: &RestartOptions,
    sites: &BTreeMap<String, Site>,
) -> Result<Plan, Refusal> {
    let members = choose_members(upkeep, options)?;
    let turns = find_turns(&members, sites)?;
    // A restart does not touch the log of a server that runs.
    let mut declared = sites.clone();
    declared
        .values_mut()
        .filter(|site| site.running.known() == Some(&true))
        .for_each(|site| site.other_wal_dir = None);
    check_declarations(&declared, &upkeep.facts.common, [])?;
    turns.iter().try_for_each(|(member, site)| check_service_is_own(upkeep.target, member, site))?;
    turns.iter().try_for_each(|(member, site)| check_start(upkeep, options, member, site))?;
    let mut list = RestartSteps {
        upkeep,
        options,
        serving: upkeep.list_serving(),
        finished: Vec::new(),
        steps: StepList::default(),
    };
    // A member that is not restarted can lead too.
    let stays = |other: &&MemberRef| members.iter().all(|member| member.label() != other.name);
    list.finished = list.serving.iter().filter(stays).cloned().collect();
    if options.is_without_quorum {
        list.restart_without_quorum(&turns);
    } else {
        turns.iter().for_each(|(member, site)| list.restart_member(member, site));
    }
    Ok(finish_plan(upkeep, options, &members, list.steps).with_hash())
}

/// The command may correct what is wrong with files and settings: then the executor judges the start, after the command.
fn check_start(
    upkeep: &Upkeep<'_>,
    options: &RestartOptions,
    member: &Member,
    site: &Site,
) -> Result<(), Refusal> {
    let common = &upkeep.facts.common;
    let data = if member.started { ExpectedData::Own } else { ExpectedData::Any };
    let unread =
        judge_unread_history(&member.label(), &site.start, common).filter(|_| options.command.is_none());
    let Some(problem) = unread.or_else(|| site.judge_start(member, data, common)) else { return Ok(()) };
    let is_skipped = options.skipped.iter().any(|slug| slug == problem.fault.check(common.backend));
    let forbids = match problem.fault {
        _ if site.service.standing.prevents_start().is_some() => true,
        StartFault::DataUnknown | StartFault::Outvotes if options.is_without_quorum => true,
        StartFault::LosesData => true,
        _ if options.command.is_some() => false,
        StartFault::DataUnknown | StartFault::NoData => false,
        // A server that does not run loses nothing if it does not come back. One that does not answer may still vote.
        fault => fault.is_harmful() || site.running.known() == Some(&true) && !is_skipped,
    };
    let mut refusal = site.refuse_start(member, &problem);
    if matches!(problem.fault, StartFault::Untrusted | StartFault::SettingsRejected) {
        let skip = problem.fault.check(common.backend);
        refusal.instead =
            refusal.instead.and(format!("If you know that it will come back, add --skip {skip}."));
    }
    if forbids { Err(refusal) } else { Ok(()) }
}

/// A plan without its hash.
pub(super) fn finish_plan(
    upkeep: &Upkeep<'_>,
    options: &RestartOptions,
    members: &[&Member],
    steps: StepList,
) -> Plan {
    let outcome = |member: &Member| match members.iter().any(|chosen| chosen.label() == member.label()) {
        true => MemberOutcome::Restarts,
        false => MemberOutcome::Unchanged,
    };
    let plan = upkeep.new_plan(Purpose::Restart, steps, outcome);
    Plan { notes: list_notes(upkeep, options), statements: state_skipped(&options.skipped), ..plan }
}

fn find_turns<'a>(
    members: &[&'a Member],
    sites: &'a BTreeMap<String, Site>,
) -> Result<Vec<(&'a Member, &'a Site)>, Refusal> {
    let unknown = join_names(members.iter().copied().filter(|member| !sites.contains_key(&member.name)));
    if !unknown.is_empty() {
        return Err(Refusal::new(
            RefusalRule::NoSite,
            format!("it is not known how to restart {unknown}"),
            "Declare `host`, `data_dir` and `service` of each member in the config file: `quorate config init` writes one.",
        ));
    }
    let turns: Vec<_> = members.iter().map(|member| (*member, &sites[&member.name])).collect();
    crate::site::check_logins(turns.iter().map(|(_, site)| *site))?;
    for (at, (member, site)) in turns.iter().enumerate() {
        let name = member.label();
        let refuse =
            |why: String, instead: &str| Err(Refusal::new(RefusalRule::NoSite, why, instead.to_owned()));
        let correct =
            "Solve this problem, or correct `host` and `service` of that member in the config file.";
        match &site.running {
            _ if turns[..at].iter().any(|(other, _)| other.name == member.name) => {
                return refuse(
                    format!("several members are called {name}"),
                    "Give each member a name of its own.",
                );
            }
            Observed::Unknown(why) => {
                return refuse(format!("the service of {name} cannot be read: {why}"), correct);
            }
            Observed::Known(false) if member.reachable => {
                return refuse(
                    format!("{name} answers, but {} does not run on {}", site.service.describe(), site.host),
                    correct,
                );
            }
            Observed::Known(_) if !member.id.is_empty() => site.check_identity(member)?,
            Observed::Known(_) => {}
        }
    }
    Ok(turns)
}

fn list_notes(upkeep: &Upkeep<'_>, options: &RestartOptions) -> Vec<String> {
    let common = &upkeep.facts.common;
    let mut notes: Vec<String> = common
        .members
        .iter()
        .filter_map(|member| Some(format!("{}.", upkeep.describe_absence(member)?)))
        .collect();
    let leader = common.backend.profile().words.leader_stops;
    if options.is_without_quorum {
        notes.push("No member is waited for until a majority has restarted. No data is changed.".to_owned());
    } else {
        notes.push(format!("The next member stops only when the last one has caught up. {leader}"));
        notes.push(format!(
            "Meanwhile the key {MARK_KEY} tells the exporter and other operators that a restart runs."
        ));
    }
    notes.extend(
        options
            .command
            .as_ref()
            .map(|command| format!("While a member is stopped, this runs on its machine: {command}")),
    );
    notes
}

struct RestartSteps<'a> {
    upkeep: &'a Upkeep<'a>,
    options: &'a RestartOptions,
    /// Members that have to serve before the next one stops.
    serving: Vec<MemberRef>,
    finished: Vec<MemberRef>,
    steps: StepList,
}

impl RestartSteps<'_> {
    fn restart_member(&mut self, member: &Member, site: &Site) {
        let member = MemberRef::from(member);
        self.stop_member(&member, site);
        if let Some(line) = &self.options.command {
            self.run_command(&member, site, line);
        }
        self.start_member(&member, site);
        self.await_member(&member, site);
        if !self.serving.contains(&member) {
            self.serving.push(member.clone());
        }
        self.finished.push(member);
    }

    fn stop_member(&mut self, member: &MemberRef, site: &Site) {
        let name = &member.name;
        let stop = StopMember {
            member: member.clone(),
            finished: self.finished.clone(),
            stop: site.stop_service(None),
        };
        let gate = MayRestart {
            member: member.clone(),
            serving: self.serving.clone(),
            skipped: self.options.skipped.clone(),
        };
        self.steps.add(&format!("stop-{name}"), Phase::Upkeep, &site.host, stop, |step| {
            step.what = format!("Stop {name}");
            step.why =
                "Its start is disabled meanwhile, so that a package or a reboot does not start it too early."
                    .into();
            step.pre = vec![gate.into()];
            step.effect = vec![site.stopped_condition(), MemberSilent { member: member.clone() }.into()];
            step.settle_s = site.start_limit(START_TIMEOUT_S);
            step.undo = if site.running.known() == Some(&true) { site.undo_stop() } else { site.undo_hold() };
            if let Undo::By { effect, .. } = &mut step.undo
                && self.serving.contains(member)
            {
                // A server that cannot read its data runs for a moment too.
                effect.push(MembersServe { members: vec![member.clone()] }.into());
            }
            step.danger = member.voter.then(|| "One voter is missing until it has caught up.".into());
        });
    }

    fn run_command(&mut self, member: &MemberRef, site: &Site, line: &str) {
        let name = &member.name;
        let run = RunCommand {
            host: site.host.clone(),
            line: line.to_owned(),
            environment: list_command_variables(
                &self.upkeep.target.name,
                name,
                &site.data_dir,
                &site.service.manager,
            ),
            timeout_s: self.options.command_timeout.as_secs().max(1),
        };
        self.steps.add(&format!("run-{name}"), Phase::Upkeep, &site.host, run, |step| {
            step.what = format!("Run the command for {name}");
            step.why = "If it fails or is interrupted, the member stays stopped, and `recover resume` runs it again.".into();
            // Without the others, this member is needed sooner than the command may end.
            let members = self.serving.iter().filter(|other| *other != member).cloned().collect();
            step.pre = vec![site.stopped_condition()];
            step.pre.extend((!self.options.is_without_quorum).then(|| MembersServe { members }.into()));
            step.undo = Undo::NotNeeded("what the command has changed stays".into());
        });
    }

    fn start_member(&mut self, member: &MemberRef, site: &Site) {
        let name = &member.name;
        self.steps.add(&format!("start-{name}"), Phase::Upkeep, &site.host, site.start_service(), |step| {
            step.what = format!("Start {name}");
            step.why = "It starts with its own data.".into();
            step.settle_s = site.start_limit(START_TIMEOUT_S);
            step.effect = vec![site.running_condition()];
        });
    }

    fn await_member(&mut self, member: &MemberRef, site: &Site) {
        let name = &member.name;
        let wait = AwaitMember { member: member.clone(), started: site.start_service() };
        self.steps.add(&format!("wait-{name}"), Phase::Upkeep, &site.host, wait, |step| {
            step.what = format!("Wait until {name} has caught up");
            step.why = "Until then, the others have no voter to spare.".into();
        });
    }
}
