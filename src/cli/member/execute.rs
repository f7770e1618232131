//! Changes of members as a plan: checked, shown, confirmed and journaled.

use super::ObservedCluster;
use super::change::ChangeOptions;
use super::observe_options;
use crate::advice::{Advice, QuorateCommand};
use crate::backend::membership::{JoinSettings, ListedMembers, Membership};
use crate::cli::runs::{
    RunMode, RunSession, journal_failure, name_consent, open_driver, update_config_file,
    warn_about_open_upkeep,
};
use crate::cli::{Context, OutputFormat, block_on};
use crate::consent::{Consent, ConsentRequest};
use crate::facts::BackendKind;
use crate::failure::{Failure, FailureKind};
use crate::maintain::Upkeep;
use crate::maintain::members::{RemovedServer, find_list_hazard, plan_list_changes};
use crate::membership::{ChangeOutcome, MembershipChange};
use crate::observed::member_changes::plan_changes;
use crate::plan::driver::Timeouts;
use crate::plan::journal::{self, Journal, MemoryStorage};
use crate::plan::member_change::ChangeResult;
use crate::plan::open_runs::begin_journal;
use crate::plan::runs::RunDirs;
use crate::plan::{Plan, new_run_id};
use crate::render::{self, Page, Style};
use crate::report::membership::{ChangeReport, ChangeStepReport, StartReport};
use crate::report::upkeep::RunProgress;
use crate::suggest::suggest_command;
use crate::target::Target;

/// What the user ordered.
pub(super) struct ChangeRequest<'a> {
    pub(super) changes: &'a [MembershipChange],
    /// What must be typed to confirm.
    pub(super) word: &'a str,
    pub(super) how: &'a ChangeOptions,
}

impl ChangeRequest<'_> {
    pub(super) fn ask_consent(&self, what: &str, context: &Context) -> Result<Consent, Failure> {
        let question = ConsentRequest { what, word: self.word, yes: self.how.yes };
        Ok(Consent::obtain(question, |prompt| context.prompt(prompt))?)
    }
}

pub(super) fn find_api(subject: &ObservedCluster) -> Result<&dyn Membership, Failure> {
    let name = subject.target.backend.name();
    subject
        .backend
        .membership()
        .ok_or_else(|| Failure::usage(format!("quorate cannot change the membership of {name}")))
}

/// The effect of each change, and whether it is allowed. `asks_servers`: whether the changes will be requested.
pub(super) fn forecast_changes(
    subject: &ObservedCluster,
    order: &ChangeRequest<'_>,
    asks_servers: bool,
    context: &Context,
) -> Result<ChangeReport, Failure> {
    let api = find_api(subject)?;
    let facts = &subject.facts;
    let options = || observe_options(&subject.target, context);
    let planned = block_on(plan_changes(subject, asks_servers.then_some(api), order.changes, &options))?;
    let mut report = ChangeReport::new(facts.taken_at, facts, &planned, order.how.dry_run);
    report.advice_mut().for_each(|advice| context.complete_advice(advice, Some(&subject.target)));
    if report.first_refusal().is_some() {
        return Ok(report);
    }
    if api.joins_when_started() {
        report
            .steps
            .iter_mut()
            .filter(|step| is_addition(step))
            .for_each(|step| step.outcome = ChangeOutcome::OnStart);
    }
    if order.how.dry_run || api.joins_when_started() {
        report.start = start_instructions(api, order.changes, &facts.common.listed_members());
    }
    Ok(report)
}

/// Changes only the member list.
pub(super) fn execute_changes(
    subject: &ObservedCluster,
    order: &ChangeRequest<'_>,
    context: &Context,
) -> Result<u8, Failure> {
    change_list(subject, order, forecast_changes(subject, order, true, context)?, context)
}

pub(super) fn change_list(
    subject: &ObservedCluster,
    order: &ChangeRequest<'_>,
    report: ChangeReport,
    context: &Context,
) -> Result<u8, Failure> {
    change_list_and_stop(subject, order, report, None, context)
}

/// The server of a removed member, and the time that its host has to stop it.
pub(super) struct ServerStop {
    pub(super) server: RemovedServer,
    pub(super) limits: Timeouts,
}

pub(super) fn change_list_and_stop(
    subject: &ObservedCluster,
    order: &ChangeRequest<'_>,
    mut report: ChangeReport,
    stop: Option<&ServerStop>,
    context: &Context,
) -> Result<u8, Failure> {
    warn_about_open_upkeep(&subject.target, context);
    if order.how.output == OutputFormat::Table {
        context.print_page(|page| {
            render::write_change_plan(&report, page);
            if let Some(stop) = stop {
                writeln!(page);
                page.paragraph(&render::escape(&stop.server.describe()));
            }
        })?;
    }
    let done = match report.first_refusal() {
        Some((why, instead)) => Err(Failure::refused(why).hint(instead.clone())),
        None if list_requests(&report).is_empty() => Ok(()),
        None => plan_requests(subject, order, &report, stop, context).and_then(|plan| {
            if order.how.dry_run {
                return Ok(());
            }
            let consent =
                order.ask_consent("This changes the members of the cluster, as shown above.", context)?;
            run_list_changes(subject, order, &plan, &mut report, stop, &consent, context)
        }),
    };
    if done.is_err() && report.steps.iter().any(|step| step.outcome == ChangeOutcome::OnStart) {
        report.start = None;
    }
    context.answer(order.how.output, &report, |page| {
        render::write_change_outcome(&report, page);
        for step in report.steps.iter().filter(|step| step.outcome == ChangeOutcome::Done) {
            if let MembershipChange::Add { learner: true, .. } = step.change {
                let member = step.id.as_deref().unwrap_or(&step.member);
                let promote = suggest_command("member promote --wait", &subject.target, &[member]);
                let advice =
                    context.phrase_advice(&Advice::offer("Then give it a vote: ", promote), &subject.target);
                writeln!(page, "{}", render::escape(&advice));
            }
        }
    })?;
    done.map(|()| 0)
}

/// With its hazards settled.
fn plan_requests(
    subject: &ObservedCluster,
    order: &ChangeRequest<'_>,
    report: &ChangeReport,
    stop: Option<&ServerStop>,
    context: &Context,
) -> Result<Plan, Failure> {
    let ObservedCluster { target, facts, .. } = subject;
    let upkeep = Upkeep { target, facts, run_id: new_run_id(context.now())?, run_dir: Default::default() };
    let start = start_instructions(find_api(subject)?, order.changes, &facts.common.listed_members());
    let source = start
        .map(|start| Page::draw(Style::FILE, |page| render::write_start_instructions(&start, page)))
        .transpose()?;
    let source = source.map(|text| String::from_utf8_lossy(&text).into_owned());
    let open_hazards =
        block_on(find_list_hazard(target, &facts.common, order.changes))?.into_iter().collect();
    let plan = Plan {
        source,
        open_hazards,
        ..plan_list_changes(&upkeep, &list_requests(report), stop.map(|stop| &stop.server))
    };
    order.how.to_acceptance().settle_upkeep(&plan, subject, context)
}

/// The changes that the servers are asked for, each with its words.
pub(super) fn list_requests(report: &ChangeReport) -> Vec<(MembershipChange, String)> {
    let open = report.steps.iter().filter(|step| step.outcome == ChangeOutcome::NotTried);
    let describe = |step: &ChangeStepReport| {
        let words = render::describe_step(step);
        (step.change.clone(), words[..1].to_uppercase() + &words[1..])
    };
    open.map(describe).collect()
}

/// An unfinished run does not block it, and it needs no state directory: it may be the repair that another run is waiting for.
fn run_list_changes(
    subject: &ObservedCluster,
    order: &ChangeRequest<'_>,
    plan: &Plan,
    report: &mut ChangeReport,
    server_stop: Option<&ServerStop>,
    consent: &Consent,
    context: &Context,
) -> Result<(), Failure> {
    let target = &subject.target;
    let server = server_stop.map(|stop| &stop.server);
    let limits = server_stop.map(|stop| stop.limits).unwrap_or_default();
    let driver = &open_driver(plan, target, Timeouts { ready: order.how.list_timeout(), ..limits }, context)?;
    let on_disk = RunDirs::in_state_dir(context.state_dir())
        .and_then(|run_dirs| begin_journal(plan, &run_dirs, context.now()));
    let in_memory = |_| Journal::open_for_plan(plan, Box::<MemoryStorage>::default(), context.now());
    let mut journal = on_disk.or_else(in_memory).map_err(journal_failure)?;
    let yes = order.how.yes;
    let session =
        RunSession { plan, driver, target, way: RunMode::Run, yes, shows_steps: false, shared: None };
    let ended = session.execute(&mut journal, consent, context, async {});
    let failure = record_results(subject, report, driver.take_change_results())?;
    let ordered = if ended.is_ok() { order.changes } else { &[] };
    if server.is_some() || !leaves_server_running(subject, order.changes) {
        let updated = update_config_file(plan, journal.lines(), ordered, target, context);
        render::escape_lines(&updated.text).lines().for_each(|line| context.notify(line));
    }
    // After an addition, it would say that quorate has started the new server.
    let is_only_removal = server.is_some() && !report.steps.iter().any(is_addition);
    report.machine = is_only_removal.then(|| RunProgress::new(plan, journal.lines()));
    let Err(stop) = ended else { return Ok(()) };
    // The message says how to go on. Only a process that is killed leaves its run unfinished.
    if !journal::is_over(journal.lines()) {
        journal.abandon(name_consent(yes), context.now()).map_err(journal_failure)?;
    }
    if let Some(server) = server.filter(|_| list_requests(report).is_empty() && failure.is_none()) {
        let message = format!("the member list is changed, but the removed server may still run: {}", stop);
        return Err(Failure::failed(message).hint(server.advise_to_stop()));
    }
    let failure = failure.unwrap_or_else(|| match stop.kind {
        FailureKind::Refused => stop,
        _ => Failure::failed(stop.to_string()),
    });
    Err(explain_incomplete_replacement(target, report, failure))
}

/// Whether a removed server goes on running unless it is stopped. It then stays in the config file, so that `check` and the next change
/// of members see it.
fn leaves_server_running(subject: &ObservedCluster, changes: &[MembershipChange]) -> bool {
    let removes_live_member = |change: &MembershipChange| match change {
        MembershipChange::Remove { id } => {
            subject.facts.common.find_member(id).is_some_and(|old| old.reachable)
        }
        _ => false,
    };
    match subject.target.backend {
        // An etcd server ends when it learns of its removal.
        BackendKind::Etcd => false,
        BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => {
            changes.iter().any(removes_live_member)
        }
    }
}

/// Puts how each change has ended into the report. Returns the failure of the one that did not succeed.
pub(super) fn record_results(
    subject: &ObservedCluster,
    report: &mut ChangeReport,
    results: Vec<ChangeResult>,
) -> Result<Option<Failure>, Failure> {
    let mut failure = None;
    for ChangeResult { change, took_ms, end } in results {
        let Some(step) = report.steps.iter_mut().find(|step| step.change == change) else { continue };
        step.took_ms = Some(took_ms);
        match end {
            Ok(made) => {
                step.outcome = ChangeOutcome::Done;
                step.id = made.id.or(step.id.take());
                if is_addition(step) {
                    report.start = start_instructions(find_api(subject)?, &[change], &made.members);
                }
            }
            Err(stop) => {
                step.outcome = stop.outcome;
                step.why = Some(stop.failure.to_string().clone());
                failure = Some(stop.failure);
            }
        }
    }
    Ok(failure)
}

/// The dead member may be removed while its replacement is not added.
fn explain_incomplete_replacement(target: &Target, report: &ChangeReport, failure: Failure) -> Failure {
    let [.., removal, addition] = report.steps.as_slice() else { return failure };
    let (ChangeOutcome::Done, MembershipChange::Add { name: Some(name), peer_urls, .. }) =
        (removal.outcome, &addition.change)
    else {
        return failure;
    };
    let add =
        suggest_command(QuorateCommand::new("member add").with("--peer-urls", peer_urls), target, &[name]);
    let failure = failure.context("removed, but its replacement is not added");
    Failure { kind: FailureKind::Resumable, ..failure }.hint(Advice::offer("continue with ", add))
}

fn is_addition(step: &ChangeStepReport) -> bool {
    matches!(step.change, MembershipChange::Add { .. })
}

fn start_instructions(
    api: &dyn Membership,
    changes: &[MembershipChange],
    members: &ListedMembers,
) -> Option<StartReport> {
    let mut members = members.clone();
    for change in changes {
        match change {
            MembershipChange::Remove { id } => drop(members.remove(id)),
            MembershipChange::Add { name, peer_urls, .. } => {
                let joining = api.join_settings(&members, name.as_deref().unwrap_or_default(), peer_urls);
                let JoinSettings { arguments, environment, files, remember } = joining;
                return Some(StartReport { arguments, environment, files, remember });
            }
            MembershipChange::Promote { .. }
            | MembershipChange::Update { .. }
            | MembershipChange::MoveLeader { .. } => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::etcd_cluster;
    use crate::membership::plan_changes;

    #[test]
    fn half_a_replacement_says_how_to_go_on() {
        let facts = etcd_cluster(3).stop_member("n3").0;
        let peer_urls = vec!["https://10.0.0.9:2380".to_owned()];
        let add = MembershipChange::Add { name: Some("n9".into()), peer_urls, learner: true };
        let planned = plan_changes(&facts.common, &[MembershipChange::Remove { id: "3".into() }, add]);
        let mut report = ChangeReport::new(facts.taken_at, &facts, &planned, false);
        let target = Target::new("sample".into(), facts.common.backend, Vec::new());
        let explain =
            |report: &ChangeReport| explain_incomplete_replacement(&target, report, Failure::refused("no"));
        assert_eq!(explain(&report).kind, FailureKind::Refused);
        report.steps[0].outcome = ChangeOutcome::Done;
        let failure = explain(&report);
        assert_eq!(failure.kind, FailureKind::Resumable);
        assert!(
            failure.hints[0]
                .to_string()
                .contains("quorate member add --peer-urls=https://10.0.0.9:2380 sample n9"),
            "{failure:?}"
        );
    }
}
