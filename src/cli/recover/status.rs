//! Runs that were begun, and how far they came.

use super::{StatusArgs, StatusFormat, planning};
use crate::advice::{Advice, QuorateCommand};
use crate::cli::runs::warn_about_sudo;
use crate::cli::runs::{HelperGuard, offer_on_run};

use crate::cli::{Context, TargetArgs, block_on, settings};
use crate::failure::Failure;
use crate::plan::journal::{self, JOURNAL_FILE, JournalLine, StepProgress, recorded_plan};
use crate::plan::open_runs::is_held_elsewhere;
use crate::plan::runs::{RunDirs, UnreadableRun};
use crate::plan::shared::StoredRun;
use crate::plan::{MemberOutcome, Plan, Purpose};
use crate::recover::old_members::{self, OldMember, OldMemberState};
use crate::recover::shared_runs::{SharedRuns, declare_volumes};
use crate::render::{self, Page, escape};
use crate::report::upkeep::{StepReport, list_steps, name_run_state, progress_name};
use crate::target::Target;
use schemars::JsonSchema;
use serde::Serialize;

/// For the login to one host, and for each query. Lost machines do not answer.
const STATUS_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(5);

/// Result of `quorate recover status -o json`.
#[derive(Debug, Serialize, JsonSchema)]
pub(in crate::cli) struct RunsReport {
    /// `quorate.recover-status/v1`.
    schema: &'static str,
    /// Oldest first.
    runs: Vec<RunReport>,
}

/// One run.
#[derive(Debug, Serialize, JsonSchema)]
struct RunReport {
    /// Its id.
    run: String,
    /// Name of the cluster; empty when the journal is damaged and nothing else tells.
    cluster: String,
    /// Hex id of the cluster that was lost.
    cluster_id: String,
    /// Hex id of the cluster that was or will be made.
    new_cluster_id: Option<String>,
    /// What the run is for; `null` if its journal cannot be read.
    purpose: Option<Purpose>,
    /// `finished`, `rolled back`, `abandoned`, `unfinished`. If its journal cannot be read: `damaged`, or `newer` if a newer quorate
    /// wrote it.
    state: &'static str,
    /// What is wrong with its journal; `null` when nothing is.
    damage: Option<String>,
    /// Why only a newer quorate can read its journal; `null` otherwise.
    newer: Option<String>,
    /// Current state of the members of the lost cluster. `null` if they were not queried: the run is not finished, or
    /// no run and no cluster was given.
    old_members: Option<Vec<OldMember>>,
    /// `USER@MACHINE` of the operator who began it, if the cluster has a copy of its journal and another machine holds that; else `null`.
    begun_by: Option<String>,
    /// In the same case, who has worked on it last.
    held_by: Option<String>,
    /// In the order of the plan.
    steps: Vec<StepReport>,
}

pub(super) fn show_status(args: &StatusArgs, context: &Context) -> Result<u8, Failure> {
    let run_dirs = RunDirs::in_state_dir(context.state_dir())?;
    let known = run_dirs.list_runs()?;
    // A run is shown with its steps, a cluster by its runs.
    let one = args.of.as_ref().is_some_and(|of| known.contains(of));
    let mut page = Page::new(context.style());
    let mut report = RunsReport { schema: "quorate.recover-status/v1", runs: Vec::new() };
    let mut found = false;
    let mut has_hidden_runs = false;
    let mut worst = OldMemberState::Gone;
    let target = args.of.as_deref().filter(|_| !one).and_then(|of| find_target(of, context));
    let _helpers = target.as_ref().map(HelperGuard::new);
    let copies = target.as_ref().map(|target| SharedRuns { target, host_timeout: STATUS_TIMEOUT, dead: &[] });
    let mut foreign = copies.as_ref().map(|copies| copies.list(None)).transpose()?.unwrap_or_default();
    if let Some(copies) = copies.as_ref().filter(|_| foreign.is_empty()) {
        warn_about_sudo(copies, context);
    }
    foreign.retain(|stored| {
        is_held_elsewhere(stored, &run_dirs)
            && (!stored.is_over() || known.contains(&stored.entry.run) || args.all)
    });
    for run in known.into_iter().filter(|run| foreign.iter().all(|stored| stored.entry.run != *run)) {
        let lines = match journal::read_journal(&run_dirs.run_dir(&run).join(JOURNAL_FILE)) {
            Ok(lines) => lines,
            Err(error) => {
                let unreadable = run_dirs.describe_unreadable_run(run, &error);
                if args.of.as_ref().is_none_or(|of| unreadable.matches_name(of)) {
                    found = true;
                    worst = worst.max(if args.of.is_some() {
                        OldMemberState::Unseen
                    } else {
                        OldMemberState::Gone
                    });
                    report_unreadable_run(unreadable, args.output, &mut report, &mut page);
                }
                continue;
            }
        };
        let Some(plan) = recorded_plan(&lines) else { continue };
        if !args.of.as_ref().is_none_or(|of| if one { run == *of } else { is_plan_of(plan, of) }) {
            continue;
        }
        let is_recovery = plan.purpose.is_recovery();
        if !is_recovery && !one && !args.all && journal::is_over(&lines) {
            has_hidden_runs = true;
            continue;
        }
        found = true;
        let mut shown = report_run(&run, plan, &lines);
        let left_out =
            if shown.state == "finished" { render::recover::list_commands_to_add(plan) } else { Vec::new() };
        if args.of.is_some() && shown.state == "finished" && is_recovery && plan.leaves_old_cluster() {
            let old = query_old_members(plan, context);
            worst = worst.max(old.iter().map(|member| member.found).max().unwrap_or(OldMemberState::Gone));
            shown.old_members = Some(old);
        }
        match args.output {
            StatusFormat::Markdown => {
                render::recover::write_report(&lines, &mut page);
                write!(page, "{}", render::escape_lines(&describe_old_members(&shown, "- ")));
            }
            StatusFormat::Json => report.runs.push(shown),
            StatusFormat::Table => {
                write!(page, "{}", render::escape_lines(&format_table(&shown, one)));
                if shown.state == "unfinished" {
                    writeln!(page, "  {}", escape(&describe_way_on(&run_dirs, plan, &lines, context)));
                }
                for (members, command) in left_out {
                    writeln!(
                        page,
                        "  To add {}, if not done yet:\n    {}",
                        escape(&members),
                        escape(&command)
                    );
                }
            }
        }
    }
    for (copies, stored) in
        copies.iter().flat_map(|copies| foreign.iter().map(move |stored| (copies, stored)))
    {
        found = true;
        let shown = report_foreign_run(stored, copies)?;
        match args.output {
            StatusFormat::Json => report.runs.push(shown),
            StatusFormat::Table | StatusFormat::Markdown => {
                let text = format_table(&shown, false) + &describe_holder(stored, copies.target, context);
                write!(page, "{}", render::escape_lines(&text));
            }
        }
    }
    if let Some(of) = args.of.as_ref().filter(|_| !found && !has_hidden_runs && target.is_none())
        && !settings::load_config(context)?.clusters.contains_key(of)
    {
        return Err(Failure::usage(format!("`{of}` is neither a run nor a cluster"))
            .hint("see all runs with `quorate recover status`"));
    }
    match args.output {
        StatusFormat::Json => page.json(&report),
        StatusFormat::Table if !found && has_hidden_runs => {
            writeln!(page, "There is no recovery run, and all other runs have ended: --all lists them.")
        }
        StatusFormat::Table if !found => writeln!(page, "There is no recovery run."),
        StatusFormat::Table | StatusFormat::Markdown => {}
    }
    context.print(&page.take()?)?;
    Ok(match worst {
        OldMemberState::Gone => 0,
        OldMemberState::Unseen => 3,
        OldMemberState::Lives | OldMemberState::Unlisted | OldMemberState::Serves => 2,
    })
}

/// `None` for the id of a cluster, and for a cluster that cannot be opened.
fn find_target(name: &str, context: &Context) -> Option<Target> {
    let named = TargetArgs { targets: vec![name.to_owned()], ..TargetArgs::default() };
    let mut target = planning::resolve_target(&named, context).ok()?;
    declare_volumes(&mut target).ok()?;
    Some(target)
}

fn report_foreign_run(stored: &StoredRun, copies: &SharedRuns<'_>) -> Result<RunReport, Failure> {
    let (entry, plan) = (&stored.entry, copies.read_plan(stored)?);
    let lines = entry.list_lines();
    let is_ended_by_hand = stored.is_marked_over && !journal::is_over(&lines);
    Ok(RunReport {
        run: entry.run.clone(),
        cluster: copies.target.name.clone(),
        cluster_id: plan.as_ref().map(|plan| plan.cluster_id.clone()).unwrap_or_default(),
        new_cluster_id: plan.as_ref().ok().and_then(|plan| plan.new_cluster_id.clone()),
        purpose: Some(entry.purpose),
        state: if is_ended_by_hand { "abandoned" } else { name_run_state(&lines) },
        newer: None,
        old_members: None,
        begun_by: Some(entry.begun_by.clone()),
        held_by: Some(entry.holder.operator.clone()),
        steps: plan.as_ref().map(|plan| list_steps(plan, &lines)).unwrap_or_default(),
        damage: plan.err().map(|why| why.to_string()),
    })
}

/// Returns whole lines, each with its newline.
fn describe_holder(stored: &StoredRun, target: &Target, context: &Context) -> String {
    let entry = &stored.entry;
    let time = crate::value::format_rfc3339(entry.written_at);
    let mut text =
        format!("  Begun by {}. Last step by {} at {time}.\n", entry.begun_by, entry.holder.operator);
    let verb =
        if journal::is_rolled_back(&entry.list_lines()) && !stored.is_over() { "rollback" } else { "resume" };
    let command = context.phrase_advice(&offer_on_run("", verb, &entry.run), target);
    let is_open_here = RunDirs::in_state_dir(context.state_dir())
        .is_ok_and(|dirs| dirs.run_dir(&entry.run).exists() && !dirs.is_run_over(&entry.run));
    match stored.is_over() {
        false => text.push_str(&format!("  To take it over: {command}\n")),
        true if is_open_here => {
            text.push_str(&format!("  To bring the journal of this machine up to date: {command}\n"))
        }
        true => {}
    }
    text
}

fn describe_way_on(run_dirs: &RunDirs, plan: &Plan, lines: &[JournalLine], context: &Context) -> String {
    if let Some(busy) = run_dirs.find_busy_process(&plan.run_id, plan, &plan.cluster) {
        return format!("Running: {}.", busy);
    }
    let verb = if journal::is_rolled_back(lines) { "rollback" } else { "resume" };
    let command = QuorateCommand::on_run(verb, &plan.run_id).operand(&plan.cluster);
    context.render_advice(&Advice::offer("To continue it: ", command), None).0
}

fn report_unreadable_run(
    unreadable: UnreadableRun,
    output: StatusFormat,
    report: &mut RunsReport,
    page: &mut Page,
) {
    let (cluster, cluster_id) = unreadable.outline.cluster.unwrap_or_default();
    let name = if cluster.is_empty() { "unknown cluster" } else { &cluster };
    let label = match (unreadable.is_newer, unreadable.outline.is_over) {
        (false, _) => "damaged",
        (true, false) => "unfinished",
        (true, true) => "ended",
    };
    let line = format!("{}  {name}  {label}: {}\n", unreadable.run, unreadable.why);
    match output {
        StatusFormat::Markdown => write!(page, "{}", render::escape_lines(&format!("- {line}"))),
        StatusFormat::Table => write!(page, "{}", render::escape_lines(&line)),
        StatusFormat::Json => report.runs.push(RunReport {
            run: unreadable.run,
            cluster,
            cluster_id,
            new_cluster_id: None,
            purpose: None,
            state: if unreadable.is_newer { "newer" } else { "damaged" },
            damage: (!unreadable.is_newer).then(|| unreadable.why.clone()),
            newer: unreadable.is_newer.then_some(unreadable.why),
            old_members: None,
            begun_by: None,
            held_by: None,
            steps: Vec::new(),
        }),
    }
}

/// Whether the old members live again. What cannot be looked at is not taken for gone.
fn query_old_members(plan: &Plan, context: &Context) -> Vec<OldMember> {
    let named = TargetArgs { targets: vec![plan.cluster.clone()], ..TargetArgs::default() };
    let options = planning::observe_options(context);
    let found = planning::resolve_target(&named.reinstate(Some(&plan.run_id)), context)
        // The run may have found its cluster on this machine.
        .or_else(|unnamed| {
            let local = planning::resolve_target(&TargetArgs::default(), context).ok();
            local.filter(|target| target.name == plan.cluster).ok_or(unnamed)
        })
        .and_then(|target| Ok(block_on(old_members::find_old_members(plan, target, &options))??));
    found.unwrap_or_else(|failure| {
        let members = plan.members.iter().filter(|member| member.becomes != MemberOutcome::Alone);
        members
            .map(|member| OldMember::new(member, OldMemberState::Unseen, Some(failure.to_string().clone())))
            .collect()
    })
}

/// One line for each member of the old cluster; empty if they were not queried.
fn describe_old_members(run: &RunReport, mark: &str) -> String {
    let Some(members) = &run.old_members else { return String::new() };
    let mut text = String::new();
    for member in members.iter().filter(|member| member.found > OldMemberState::Gone) {
        let name = match member.id.as_str() {
            "" => member.name.clone(),
            id => format!("{} ({id})", member.name),
        };
        let old = &run.cluster_id;
        let url = member.url.as_deref().unwrap_or("");
        let says = member.says.as_ref().map_or_else(String::new, |says| format!(": {says}"));
        let line = match member.found {
            OldMemberState::Serves => format!(
                "SECOND CLUSTER: {name} answers at {url} as a member of the old cluster {old} and accepts \
                 writes{says}. Stop it and disable its start: writes to it are lost."
            ),
            OldMemberState::Lives => format!(
                "OLD MEMBER: {name} answers at {url} as a member of the old cluster {old}; no successful \
                 write was seen there{says}. Stop it and disable its start."
            ),
            OldMemberState::Unlisted => format!(
                "OLD MEMBER: {name} runs at {url}, and is not a member of the recovered cluster. Together with other old \
                 members, it accepts writes that are lost. Unless you are adding it now, stop it and disable its start."
            ),
            OldMemberState::Gone | OldMemberState::Unseen => {
                format!("UNKNOWN: cannot check whether {name} runs with its old data{says} {url}")
            }
        };
        text.push_str(&format!("{mark}{}\n", line.trim_end()));
        text.extend(member.cure.iter().map(|cure| format!("{mark}{cure}\n")));
    }
    if text.is_empty() {
        text =
            format!("{mark}No member of the old cluster {} answers at its old addresses.\n", run.cluster_id);
    }
    text
}

fn is_plan_of(plan: &Plan, of: &str) -> bool {
    plan.cluster == of || plan.cluster_id == of || plan.new_cluster_id.as_deref() == Some(of)
}

fn report_run(run: &str, plan: &Plan, lines: &[JournalLine]) -> RunReport {
    RunReport {
        run: run.to_owned(),
        cluster: plan.cluster.clone(),
        cluster_id: plan.cluster_id.clone(),
        new_cluster_id: plan.new_cluster_id.clone(),
        purpose: Some(plan.purpose),
        state: name_run_state(lines),
        damage: None,
        newer: None,
        old_members: None,
        begun_by: None,
        held_by: None,
        steps: list_steps(plan, lines),
    }
}

fn format_table(run: &RunReport, one: bool) -> String {
    let is_done = |step: &&StepReport| step.state == progress_name(StepProgress::Done);
    let done = run.steps.iter().filter(is_done).count();
    let noun =
        run.purpose.filter(|purpose| !purpose.is_recovery()).map(|purpose| format!("{}, ", purpose.noun()));
    let mut text = format!(
        "{}  {}  {}{}, {done} of {} steps\n",
        run.run,
        run.cluster,
        noun.unwrap_or_default(),
        run.state,
        run.steps.len()
    );
    text.push_str(&describe_old_members(run, "  "));
    for step in run.steps.iter().filter(|_| one) {
        text.push_str(&format!("  {:<28} {:<10} {}\n", step.id, step.state, step.what));
    }
    text
}
