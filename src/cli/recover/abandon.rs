//! `recover abandon`.

use super::AbandonArgs;
use super::confirmation::ask_consent;
use super::execute::{describe_abandoned, record_lost_members};
use super::lost_host::offer_successor;
use super::open_run::{FoundRun, find_run};
use super::planning::resolve_target;
use crate::advice::{ASSUME_DEAD, Advice, QuorateCommand};
use crate::cli::Context;
use crate::cli::runs::{
    HelperGuard, RunMode, RunSession, journal_failure, name_consent, offer_on_run, open_driver,
    write_run_report,
};
use crate::consent::{Consent, ConsentRequest};
use crate::failure::Failure;
use crate::maintain::keys::find_unfinished_keys;
use crate::plan::driver::Timeouts;
use crate::plan::runs::RunDirs;
use crate::plan::shared::JournaledRun;
use crate::plan::{Purpose, journal, list_held_members};
use crate::recover::narrowed_run::NarrowedRun;
use crate::recover::shared_runs::{SharedRuns, declare_volumes};
use crate::render;
use crate::suggest::suggest_command;
use crate::target::Target;

pub(super) fn abandon_run(args: &AbandonArgs, context: &Context) -> Result<u8, Failure> {
    let mut target = resolve_target(&args.target, context)?;
    let _helpers = HelperGuard::new(&target);
    declare_volumes(&mut target)?;
    let run_dirs = RunDirs::in_state_dir(context.state_dir())?;
    let copies =
        SharedRuns { target: &target, host_timeout: args.hosts.host_timeout, dead: &args.assume_dead };
    let found = find_run(&copies, &run_dirs, args.run.as_deref(), journal::ABANDON, context)?;
    let narrowed = NarrowedRun::new(&found.plan, found.lines(), &args.assume_dead)?;
    let (plan, run) = (&narrowed.plan, &narrowed.plan.run_id);
    if journal::is_over(found.lines()) {
        return Err(Failure::refused(format!("run {run} has already ended")));
    }
    if plan.purpose.is_recovery() && !narrowed.lost.is_empty() {
        return abandon_recovery(found, &narrowed, &target, args, &run_dirs, context);
    }
    if plan.purpose.is_recovery() {
        let without = QuorateCommand::on_run("resume", run).with(ASSUME_DEAD, ["NAME"]);
        return Err(Failure::refused(format!(
            "run {run} is a recovery: it would leave the cluster half changed"
        ))
        .hint(offer_on_run("continue it: ", "resume", run))
        .hint(offer_on_run("or roll it back: ", "rollback", run))
        .hint(Advice::offer("if the host of a member is lost: ", without)));
    }
    let takeover = found.announce_takeover(args.yes, context);
    let hazards = Vec::from_iter(find_unfinished_keys(plan, found.lines()));
    let accepted = args.accept.to_acceptance(!args.yes).settle(&hazards, context)?;
    let what = format!(
        "{takeover}This ends the {} {run} of {}. Nothing is undone.",
        plan.purpose.noun(),
        plan.cluster
    );
    let question = ConsentRequest { what: &what, word: &plan.cluster, yes: args.yes };
    let consent = Consent::obtain(question, |prompt| context.prompt(prompt))?;
    let (mut journal, shared) = found.take(&run_dirs, context)?;
    let how = accepted
        .iter()
        .fold(name_consent(args.yes).to_owned(), |how, one| format!("{how}, accepting {}", one.name));
    journal.abandon(&how, context.now()).map_err(journal_failure)?;
    if let Some(shared) = &shared {
        let driver = open_driver(plan, &target, Timeouts::default(), context)?;
        copies.record_end(
            &driver,
            JournaledRun { plan, journal: &journal },
            shared,
            &run_dirs,
            &consent,
            context,
        )?;
    }
    let mut text = format!("Run {run} of {} is abandoned.\n", plan.cluster);
    if !accepted.is_empty() {
        text.push_str("The keys that it has written may lack their owners or ACLs.\n");
    }
    let suggest = |command: QuorateCommand, operands: &[&str]| {
        context.complete_command(&suggest_command(command, &target, operands), Some(&target))
    };
    for name in list_held_members(plan, journal.lines()) {
        text.push_str(&format!("{name} stays stopped, unless something else has started it.\n"));
        if plan.purpose == Purpose::Restart {
            let restart = suggest(QuorateCommand::new("restart").with("--members", [name]), &[]);
            text.push_str(&format!("To start it: `{restart}`\n"));
            text.push_str(&format!("Without a quorum, `{}` says how.\n", suggest("check".into(), &[])));
        }
    }
    if plan.purpose == Purpose::Members {
        let command = |verb: &'static str, operands: &[&str]| suggest(verb.into(), operands);
        text.push_str(&format!(
            "The member list may be changed in part: `{}`\nTo begin again with a member that has never started: `{}`\n\
             If the member is not in the list: `{}`\n",
            command("member list", &[]),
            command("member replace --name=NAME", &["ID"]),
            command("member add --peer-urls=URL", &["NAME"])
        ));
    }

    context.print(render::escape_lines(&text).as_bytes())?;
    Ok(0)
}

fn abandon_recovery(
    found: FoundRun,
    narrowed: &NarrowedRun,
    target: &Target,
    args: &AbandonArgs,
    run_dirs: &RunDirs,
    context: &Context,
) -> Result<u8, Failure> {
    let (plan, whole, yes) = (&narrowed.plan, found.plan.clone(), args.yes);
    let way = narrowed.choose_way(RunMode::Abandon, found.lines(), &|plan| {
        open_driver(plan, target, Timeouts::default(), context)
    })?;
    let _cluster = run_dirs.lock_cluster(&plan.cluster_id)?;
    let takeover = found.announce_takeover(yes, context) + &narrowed.describe();
    let consent = ask_consent(plan, way, &takeover, yes, context)?;
    let (mut journal, shared) = found.take(run_dirs, context)?;
    record_lost_members(&mut journal, narrowed, context)?;
    let driver = open_driver(plan, target, args.limits.timeouts(&args.hosts), context)?;
    let work =
        RunSession { plan, driver: &driver, target, way, yes, shows_steps: true, shared: shared.as_ref() };
    work.execute(&mut journal, &consent, context, async {})?;
    let mut text = format!(
        "{}\n{}",
        describe_abandoned(plan, journal.lines()),
        write_run_report(&work, &journal, run_dirs, context)?
    );
    text.extend(
        offer_successor(&whole, journal.lines()).map(|next| context.phrase_advice(&next, target) + "\n"),
    );
    context.print(render::escape_lines(&text).as_bytes())?;
    Ok(0)
}
