//! What all commands share that carry out a plan.

mod config_file;
mod copies;
mod key_progress;
mod progress;
mod supervisor;
mod upkeep;

pub(super) use crate::plan::session::{RunSession, name_consent};
pub(super) use crate::plan::ways_on::{RunMode, journal_failure, offer_on_run};
pub(super) use config_file::{describe_planned_edit, update_config_file};
pub(super) use copies::{encrypt_plain_copies, has_encrypted_backups};
pub(super) use upkeep::{MachineArgs, UpkeepArgs, UpkeepRun, UpkeepWords};

use super::observed::observe_options;
use super::{Context, block_on};
use crate::advice::Advice;
use crate::consent::Consent;
use crate::failure::{Failure, FailureKind};
use crate::maintain::keys::{LiveCluster, list_deleted_again, recheck_objects};
use crate::plan::driver::{LiveDriver, Timeouts};
use crate::plan::journal::{self, Journal, JournalLine};
use crate::plan::keys::list_some_keys;
use crate::plan::leftovers::{list_old_data, list_unseen_reasons};
use crate::plan::open_runs::find_open_upkeep;
use crate::plan::operator::{Operator, StepDisplay};
use crate::plan::runs::RunDirs;
use crate::plan::shared::StoredRun;
use crate::plan::{Plan, Purpose};
use crate::private;
use crate::recover::planning;
use crate::recover::shared_runs::SharedRuns;
use crate::render::{self, Page, Style};
use crate::target::{Containers, Target};
use crate::transport::Deadline;
use jiff::Timestamp;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

impl Operator for Context {
    fn name(&self) -> String {
        self.name_operator()
    }

    fn now(&self) -> Timestamp {
        Context::now(self)
    }

    fn state_dir(&self) -> Option<PathBuf> {
        Context::state_dir(self)
    }

    fn tell(&self, line: &str) {
        self.notify(&render::escape(line));
    }

    fn advise(&self, line: &Advice) {
        Context::advise(self, line);
    }

    fn open_display<'a>(&'a self, plan: &'a Plan) -> Box<dyn StepDisplay + 'a> {
        progress::open_display(plan, self)
    }
}

/// Removes the helpers that have worked on the volumes of the target, when it is dropped.
pub(super) struct HelperGuard(Option<Containers>);

impl HelperGuard {
    pub(super) fn new(target: &Target) -> HelperGuard {
        HelperGuard(target.containers.clone())
    }
}

impl Drop for HelperGuard {
    fn drop(&mut self) {
        if let Some(containers) = &self.0 {
            // A helper that is left ends by itself.
            let _ = block_on(containers.volumes.close(Deadline::after(planning::QUERY_TIMEOUT)));
        }
    }
}

/// What carries the plan out.
pub(super) fn open_driver(
    plan: &Plan,
    target: &Target,
    limits: Timeouts,
    context: &Context,
) -> Result<LiveDriver, Failure> {
    let is_recovery = plan.purpose.is_recovery();
    let mut look = planning::observe_options(context.state_dir(), context.now());
    look.timeout = target.raise_timeout(look.timeout);
    if !is_recovery {
        look = observe_options(target, context);
        look.for_checks = plan.purpose == Purpose::Restart;
    }
    look.occasion = crate::backend::Occasion::Poll;
    let driver = LiveDriver::new(plan, target, look, limits).map_err(Failure::failed)?;
    let terminal = context.clone();
    let driver = driver.with_notifier(move |line| terminal.tell(line));
    Ok(if is_recovery {
        driver
    } else {
        driver.with_supervisor(Rc::new(supervisor::Checks::new(target, context)?))
    })
}

/// What the plan of a key restore rests on, beside the keys themselves, can have changed during the question or a pause.
pub(super) fn recheck_key_restore(plan: &Plan, target: &Target, context: &Context) -> Result<(), Failure> {
    if plan.purpose != Purpose::Keys || plan.can_undo_keys() {
        return Ok(());
    }
    let backend = crate::backend::open_backend(target)?;
    let facts = block_on(backend.observe(&observe_options(target, context)))?;
    block_on(recheck_objects(plan, &LiveCluster { backend: backend.as_ref(), facts: &facts }))?
}

/// After a key restore has ended: the objects of Kubernetes that its controllers have deleted again.
pub(super) fn read_back_key_restore(
    plan: &Plan,
    target: &Target,
    context: &Context,
) -> Result<Vec<Vec<u8>>, Failure> {
    if plan.purpose != Purpose::Keys || !target.backend.profile().client.can_store_kubernetes {
        return Ok(Vec::new());
    }
    let backend = crate::backend::open_backend(target)?;
    let observe = async || backend.observe(&observe_options(target, context)).await;
    let read = block_on(list_deleted_again(plan, target, backend.as_ref(), observe))?;
    read.map_err(|failure| {
        Failure { kind: FailureKind::Undecided, ..failure }
            .hint("all keys were written; see with kubectl whether they have stayed")
    })
}

pub(super) fn require_none_deleted(gone: &[Vec<u8>]) -> Result<(), Failure> {
    if gone.is_empty() {
        return Ok(());
    }
    Err(Failure::failed(format!("Kubernetes has deleted {} again", list_some_keys(gone.iter().map(Vec::as_slice))))
        .hint("create owners that are missing, pause GitOps tools, and restart kube-controller-manager, which remembers deleted owners")
        .hint("then restore again, with the --to-revision that the preview has shown"))
}

/// After a run, a resume or a rollback has ended: updates the config file, and the backups. Returns a line for each, not yet escaped.
pub(super) fn record_result(
    session: &RunSession<'_>,
    lines: &[JournalLine],
    consent: &Consent,
    context: &Context,
) -> String {
    let updated = update_config_file(session.plan, lines, &[], session.target, context);
    updated.text + &super::snapshot::settle_backup(session.plan, lines, &updated.target, consent, context)
}

/// An interrupted run of upkeep may be why a member is down, and blocks no repair.
pub(super) fn warn_about_open_upkeep(target: &Target, context: &Context) {
    let Ok(run_dirs) = RunDirs::in_state_dir(context.state_dir()) else { return };
    for open in find_open_upkeep(&run_dirs, target) {
        context.notify(&format!("warning: {}", open.state));
        open.ways_on
            .iter()
            .for_each(|way| context.notify(&format!("  hint: {}", context.phrase_advice(way, target))));
    }
}

pub(super) fn save_report(plan: &Plan, journal: &Journal, run_dirs: &RunDirs) -> Result<(), Failure> {
    let report = Page::draw(Style::FILE, |page| render::recover::write_report(journal.lines(), page))?;
    Ok(private::write_private_file(&run_dirs.run_dir(&plan.run_id).join("report.md"), &report)?)
}

/// Writes the report of a run that has ended. Returns the lines that say what it has left on hosts.
pub(super) fn write_run_report(
    session: &RunSession<'_>,
    journal: &Journal,
    run_dirs: &RunDirs,
    context: &Context,
) -> Result<String, Failure> {
    save_report(session.plan, journal, run_dirs)?;
    let mut text = String::new();
    if !list_old_data(journal.lines()).is_empty() {
        let command =
            context.phrase_advice(&offer_on_run("", journal::CLEAN, &session.plan.run_id), session.target);
        // The cluster of a run that has gone back has no quorum yet.
        let when =
            if session.way.goes_back() { "once the cluster serves" } else { "when you no longer need it" };
        text.push_str(&format!("Nothing was deleted. To delete what was set aside, {when}:\n  {command}\n"));
    }
    for why in list_unseen_reasons(journal.lines()) {
        text.push_str(&format!("There may be more that could not be read: {why}\n"));
    }
    Ok(text)
}

pub(super) fn warn_about_sudo(copies: &SharedRuns<'_>, context: &Context) {
    for reason in copies.find_sudo_refusal().iter().flat_map(|refusal| refusal.list_reasons()) {
        let instead = context.phrase_advice(&reason.instead, copies.target);
        context.tell(&format!("warning: runs of other operators may be missing: {}. {instead}", reason.why));
    }
}

/// Sentences for the confirmation.
pub(super) fn describe_takeover(stored: &StoredRun, context: &Context) -> String {
    let entry = &stored.entry;
    let age = context.now().duration_since(entry.written_at).as_secs().max(0).cast_unsigned();
    let (holder, age) = (&entry.holder.operator, humantime::format_duration(Duration::from_secs(age)));
    render::escape(&format!(
        "Run {} was begun by {}. {holder} last worked on it {age} ago. This machine takes it over: if that process still runs, the \
         hosts refuse its steps.",
        entry.run, entry.begun_by
    ))
    .to_string()
}
