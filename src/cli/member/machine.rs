//! `member add` and `member replace` where the machine of the new member is known.

use super::ObservedCluster;
use super::change::ChangeOptions;
use super::execute::{ChangeRequest, change_list, forecast_changes, list_requests, record_results};
use super::removal::Removal;
use crate::advice::{Advice, LIST_ONLY, Repeat};
use crate::cli::runs::{
    HelperGuard, MachineArgs, RunMode, RunSession, UpkeepRun, open_driver, update_config_file,
};
use crate::cli::{Context, OutputFormat, block_on};
use crate::facts::Member;
use crate::failure::Failure;
use crate::hazard::HazardName;
use crate::host::volumes::ContainerHold;
use crate::maintain::members::{Joining, plan_joining};
use crate::maintain::new_server::{NewServer, find_machines};
use crate::membership::ChangeOutcome;
use crate::plan::driver::Timeouts;
use crate::plan::refusal::Refusal;
use crate::plan::{Plan, Purpose};
use crate::profile::JoinMethod;
use crate::render;
use crate::report::membership::ChangeReport;
use crate::report::upkeep::RunProgress;
use crate::site::container_hold::PlannedHold;
use crate::site::gather;
use clap::Args;

#[derive(Debug, Default, Args)]
pub(super) struct MachineOptions {
    /// Change only the member list, and print how to start the server
    #[arg(long)]
    list_only: bool,
    /// The operator, Argo CD or Flux that owns the StatefulSet is paused
    #[arg(long, hide_short_help = true)]
    assume_paused: bool,
    #[command(flatten)]
    pub(super) limits: MachineArgs,
}

impl MachineOptions {
    fn refuse(&self, refusal: Refusal) -> Failure {
        let words = "Or change only the member list, and start the server yourself: ";
        Failure::from(refusal).hint(Advice::offer(words, Repeat::with_switch(LIST_ONLY)))
    }
}

/// Gives each member its container as its machine.
pub(super) fn declare_containers(
    subject: &mut ObservedCluster,
    options: &MachineOptions,
) -> Result<(), Failure> {
    if let Some(containers) = subject.target.containers.clone().filter(|_| !options.list_only) {
        block_on(gather::declare_containers(&mut subject.target, &containers))?;
    }
    Ok(())
}

/// Only the list is changed if the config file has no machine, or on request. A machine that cannot be used is a refusal, because
/// exit code 0 would say that its member serves.
pub(super) fn change_with_machine(
    subject: &ObservedCluster,
    new: &NewServer<'_>,
    options: &MachineOptions,
    how: &ChangeOptions,
    context: &Context,
) -> Result<u8, Failure> {
    let _helpers = HelperGuard::new(&subject.target);
    let word = new.old.map_or_else(|| new.name.to_owned(), Member::label);
    let is_declared = subject
        .target
        .members
        .get(new.name)
        .is_some_and(|member| member.host.is_some() && member.service.is_some());
    let ObservedCluster { target, facts, .. } = subject;
    let acceptance = how.to_acceptance().and_if(options.assume_paused, HazardName::ActiveOperator);
    let is_paused = acceptance.has(HazardName::ActiveOperator);
    let found = (is_declared && !options.list_only)
        .then(|| block_on(find_machines(target, facts, new, options.limits.host_timeout, is_paused)))
        .transpose()?;
    let machines = match found.transpose() {
        Ok(Some(machines)) => machines,
        other => {
            let order = ChangeRequest { changes: &new.list_changes(new.listed_name), word: &word, how };
            let mut report = forecast_changes(subject, &order, true, context)?;
            if report.first_refusal().is_some() && !options.list_only {
                advise_to_empty_by_hand(&mut report, subject, new, &order, context)?;
            }
            if let Err(refusal) = other {
                // Otherwise --list-only would be refused too.
                if report.first_refusal().is_none() {
                    return Err(options.refuse(refusal));
                }
                report.machine_skipped = Some(refusal.why);
            }
            // Under the same name, the operator may start the new server with the old service.
            return match new.old.filter(|old| old.name != new.name && !options.list_only) {
                Some(member) => {
                    Removal { member, limits: &options.limits }.execute(subject, &order, report, context)
                }
                None => change_list(subject, &order, report, context),
            };
        }
    };
    // Raft does not let a member forget its log, but ZooKeeper needs no new line for it, and no reconfig.
    let keeps_line = machines.server_id.is_some() && new.find_same_member().is_some();
    let listed_name =
        machines.server_id.as_ref().map_or_else(|| new.listed_name.to_owned(), |id| format!("server.{id}"));
    let changes = new.list_changes(&listed_name);
    let order =
        ChangeRequest { changes: &changes[..if keeps_line { 1 } else { changes.len() }], word: &word, how };
    let mut report = forecast_changes(subject, &order, !keeps_line, context)?;
    if report.first_refusal().is_some() {
        return change_list(subject, &order, report, context);
    }
    if keeps_line {
        report.steps.clear();
    }
    let limits = options.limits.timeouts(how.timeout.unwrap_or(Timeouts::default().ready));
    let run = UpkeepRun::begin(subject, Purpose::Members, how.dry_run, limits, context)?;
    let hold = machines.before_hold.zip(subject.target.describe_workload()).map(|(before, workload)| {
        let (run, journal) = (run.upkeep.run_id.clone(), run.upkeep.run_dir.clone());
        PlannedHold {
            hosts: workload.containers.into_iter().map(|one| one.name).collect(),
            is_stateful_set: workload.stateful_set.is_some(),
            hold: ContainerHold { place: workload.place, run, machine: context.host_name(), journal, before },
        }
    });
    let joining = Joining {
        name: new.name,
        server_id: machines.server_id.as_deref(),
        peer_urls: if matches!(
            subject.target.backend.profile().members.joining,
            JoinMethod::ByGossip | JoinMethod::ByRequest
        ) {
            &[]
        } else {
            new.peer_urls
        },
        machine: &machines.new,
        old: new.old,
        old_machine: machines.old.as_ref(),
        model: machines.model.as_ref(),
        hold: hold.as_ref(),
    };
    let plan = plan_joining(&run.upkeep, &list_requests(&report), &joining)
        .map_err(|refusal| options.refuse(refusal))?;
    let progress = RunProgress::new(&plan, &[]);
    if how.output == OutputFormat::Table {
        context.print_page(|page| {
            render::write_change_plan(&report, page);
            render::upkeep::write_machine_steps(&progress, &plan, page);
        })?;
    }
    report.machine = Some(progress);
    let settled =
        run.rehearse(&plan, |_| None).and_then(|()| acceptance.settle_upkeep(&plan, subject, context));
    let ended = settled.and_then(|plan| {
        let work = MachineWork { subject, order: &order, run: &run, plan: &plan, limits };
        (!how.dry_run).then(|| work.confirm_and_run(&mut report, context)).transpose()
    });
    context.answer(how.output, &report, |page| {
        render::write_change_outcome(&report, page);
        if let Ok(Some(left)) = &ended {
            write!(
                page,
                "{}",
                render::escape_lines(&format!("{} has caught up, and serves.\n{left}", new.name))
            );
        }
    })?;
    ended.map(|_| 0)
}

/// A ZooKeeper server that keeps its line needs no reconfig, so a refusal of that is no reason to edit the list by hand.
fn advise_to_empty_by_hand(
    report: &mut ChangeReport,
    subject: &ObservedCluster,
    new: &NewServer<'_>,
    order: &ChangeRequest<'_>,
    context: &Context,
) -> Result<(), Failure> {
    let Some(old) = new
        .find_same_member()
        .filter(|_| subject.target.backend.profile().members.joining == JoinMethod::ByNumber)
    else {
        return Ok(());
    };
    let removal = ChangeRequest { changes: &order.changes[..1], ..*order };
    if forecast_changes(subject, &removal, false, context)?.first_refusal().is_none() {
        report.steps.truncate(1);
        let name = old.label();
        report.advice_mut().for_each(|advice| {
            *advice = format!(
                "{name} can keep its line. While the other voters serve, stop it, rename version-2 in its dataDir and \
                 dataLogDir, keep its myid, and start it: it copies the data from the leader. With `host`, `data_dir` and \
                 `service` of {name} in the config file, this command does that."
            ).into();
        });
    }
    Ok(())
}

struct MachineWork<'a> {
    subject: &'a ObservedCluster,
    order: &'a ChangeRequest<'a>,
    run: &'a UpkeepRun<'a>,
    plan: &'a Plan,
    limits: Timeouts,
}

impl MachineWork<'_> {
    /// Returns the lines about what the run has left on hosts.
    fn confirm_and_run(&self, report: &mut ChangeReport, context: &Context) -> Result<String, Failure> {
        let MachineWork { subject, order, plan, .. } = *self;
        let target = &subject.target;
        let consent = order
            .ask_consent("This changes the members and works on their machines, as shown above.", context)?;
        let driver = &open_driver(plan, target, self.limits, context)?;
        let session = RunSession {
            plan,
            driver,
            target,
            way: RunMode::Run,
            yes: order.how.yes,
            shows_steps: true,
            shared: None,
        };
        let (journal, ended) = self.run.execute(&session, &consent)?;
        report.machine = Some(RunProgress::new(plan, journal.lines()));
        let refused = record_results(subject, report, driver.take_change_results())?;
        let left = ended.map_err(|stop| {
            let hints = refused.into_iter().flat_map(|refused| refused.hints).chain(stop.hints).collect();
            Failure { hints, ..stop }
        })?;
        let started = report.steps.iter_mut().filter(|step| step.outcome == ChangeOutcome::OnStart);
        started.for_each(|step| step.outcome = ChangeOutcome::Done);
        Ok(update_config_file(plan, journal.lines(), &[], target, context).text + &left)
    }
}
