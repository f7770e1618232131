//! Plans, their progress and their end, for people.

use super::Page;
use super::markdown::escape_markdown;
use super::text::escape;
use crate::host::HostSpec;
use crate::plan::executor::StepEvent;
use crate::plan::journal::{
    JournalLine, JournalRecord, Leftover, is_cleaned, is_rolled_back, recorded_plan, step_progress,
};
use crate::plan::leftovers::{list_old_data, list_unseen_reasons};
use crate::plan::rehearse::{RehearsalResult, StepRehearsal};
use crate::plan::{MemberOutcome, Phase, Plan, Undo};
use crate::profile::{Consensus, find_profile};
use crate::quote::shell_join;
use crate::report::upkeep::progress_name;
use crate::value::format_count;

/// Columns of a plan where nothing says how wide the terminal is.
const DEFAULT_WIDTH: usize = 80;
/// Entries at risk that a confirmation shows; each can take four lines.
const REPEATED_ENTRIES: usize = 2;

/// The plan as text: what will be lost first. With `--verbose`, also the steps with what a person would type.
pub fn write_plan(plan: &Plan, page: &mut Page) {
    page.style.width.get_or_insert(DEFAULT_WIDTH);
    let id = plan.find_shown_old_id().map_or(String::new(), |id| format!(", cluster {id}"));
    write_line(page, "", &format!("Recovery of {}{id}", plan.cluster));
    write_loss(plan, usize::MAX, page);
    write_hazards(plan, page);
    if let Some(sentence) = &plan.source {
        write_line(page, "", sentence);
    }
    super::plan_copies::write_copies(plan, page);
    for same in plan.members.chunk_by(|one, other| one.becomes == other.becomes) {
        let names: Vec<&str> = same.iter().map(|member| member.name.as_str()).collect();
        let outcome = describe_outcome(same[0].becomes);
        let outcome = if same.len() == 1 { outcome.to_owned() } else { format!("each {outcome}") };
        write_line(page, "  ", &format!("{}: {outcome}", names.join(", ")));
    }
    let is_new =
        |note: &&String| plan.source.iter().chain(&plan.rollback_limit).all(|said| !said.contains(*note));
    for note in plan.notes.iter().filter(is_new) {
        write_line(page, "- ", note);
    }
    write_kept_entries(plan, page);
    for statement in &plan.statements {
        write_line(page, "", &format!("Stated: {}", statement.says));
    }
    for (members, command) in list_commands_to_add(plan) {
        write_line(page, "", &format!("To add {members} after the recovery:"));
        writeln!(page, "  $ {}", escape(&command));
    }
    if let Some(sentence) = &plan.rollback_limit {
        write_line(page, "", sentence);
    }
    let time = plan
        .expected_s
        .map(|seconds| format!(" in about {}", crate::recover::format_estimate(seconds)))
        .unwrap_or_default();
    let more = if page.style.verbose {
        format!("Run {}.", plan.run_id)
    } else {
        "-v shows each, with its commands.".into()
    };
    write_line(page, "", &format!("{}{time}. {more}", format_count(plan.steps.len(), "step")));
    if page.style.verbose {
        write_steps(plan, page);
    }
}

/// The kept entries of ZooKeeper are only the end of its log; those of etcd are not applied yet.
fn write_kept_entries(plan: &Plan, page: &mut Page) {
    let are_applied = find_profile(&plan.backend).is_some_and(|profile| profile.consensus == Consensus::Zab);
    let limit = if are_applied { 0 } else { REPEATED_ENTRIES };
    let shown = page.visible_rows(plan.kept.len(), limit);
    for entry in &plan.kept[..shown] {
        write_line(page, "  ", &format!("kept: {entry}"));
    }
    if shown > 0 {
        page.more_rows(plan.kept.len() - shown, "kept");
    }
}

pub(super) fn write_steps(plan: &Plan, page: &mut Page) {
    let mut phase: Option<Phase> = None;
    for step in &plan.steps {
        if phase != Some(step.phase) {
            write_line(page, "", "");
            write_line(page, "", step.phase.name());
            phase = Some(step.phase);
        }
        write_line(page, "  ", &format!("{} [{}] {}.", step.id, step.host, step.what));
        write_line(page, "     ", &step.why);
        if let Some(danger) = &step.danger {
            write_line(page, "     ", &format!("Danger: {danger}"));
        }
        for line in plan.format_commands(step) {
            // One line, so that it can be copied.
            writeln!(page, "     $ {}", escape(&line));
        }
    }
}

/// What the confirmation repeats, in less than a screen: the loss, the source, the point of no return, and what to stop first.
pub fn write_risks(plan: &Plan, page: &mut Page) {
    page.style.width.get_or_insert(DEFAULT_WIDTH);
    write_loss(plan, REPEATED_ENTRIES, page);
    write_hazards(plan, page);
    for sentence in plan.source.iter().chain(&plan.rollback_limit).chain(plan.list_advice_before()) {
        write_line(page, "", sentence);
    }
}

fn write_loss(plan: &Plan, most_entries: usize, page: &mut Page) {
    let Some((loss, phrase)) = plan.loss.as_ref().zip(plan.describe_loss()) else { return };
    write_line(page, "", &format!("LOSS: {phrase}"));
    let entries = loss.entries();
    for entry in entries.iter().take(most_entries) {
        write_line(page, "  ", entry);
    }
    if entries.len() > most_entries {
        write_line(page, "  ", &format!("and {} more: see the plan", entries.len() - most_entries));
    }
}

fn write_hazards(plan: &Plan, page: &mut Page) {
    plan.open_hazards.iter().for_each(|open| write_line(page, "", &format!("HAZARD {}.", open.record)));
    plan.hazards.iter().for_each(|accepted| write_line(page, "", &format!("ACCEPTED {accepted}.")));
}

fn write_accepted_markdown(plan: &Plan, page: &mut Page) {
    for accepted in &plan.hazards {
        writeln!(page, "- **Accepted hazard** {}.", escape_markdown(&accepted.to_string()));
    }
}

/// A line of a plan; it wraps at its indent.
fn write_line(page: &mut Page, indent: &str, text: &str) {
    page.item(indent, &escape(text));
}

/// The plan as Markdown, for a ticket or an approval.
pub fn write_plan_markdown(plan: &Plan, page: &mut Page) {
    let md = escape_markdown;
    writeln!(page, "# {}, run {}\n", md(&plan.purpose.title(&plan.cluster)), md(&plan.run_id));
    write_cluster_ids(plan, page);
    writeln!(page, "- Made: {}, by quorate {}, SHA-256 `{}`", plan.made_at, plan.quorate, plan.hash);
    if let Some((loss, phrase)) = plan.loss.as_ref().zip(plan.describe_loss()) {
        writeln!(page, "- **Loss**: {}", md(&phrase));
        loss.entries().iter().for_each(|entry| writeln!(page, "  - {}", md(entry)));
    }
    write_accepted_markdown(plan, page);
    for note in plan.notes.iter().chain(plan.statements.iter().map(|one| &one.says)) {
        writeln!(page, "- {}", md(note));
    }
    writeln!(page, "\n| member | becomes | host | data directory |\n|---|---|---|---|");
    for member in &plan.members {
        let host = member.host.as_deref().unwrap_or("not known");
        let dir = member.data_dir.as_ref().map(|dir| dir.display().to_string()).unwrap_or_default();
        let name = md(&member.name);
        let becomes = describe_outcome(member.becomes);
        writeln!(page, "| {name} | {becomes} | {} | {} |", md(host), md(&dir));
    }
    write_commands_to_add(&list_commands_to_add(plan), page);
    for step in &plan.steps {
        writeln!(page, "\n## {} on {} ({})\n", md(&step.id), md(&step.host), step.phase.name());
        writeln!(page, "{}. {}\n", md(&step.what), md(&step.why));
        if let Some(danger) = &step.danger {
            writeln!(page, "**Danger:** {}\n", md(danger));
        }
        for (when, conditions) in [("before", &step.pre), ("after", &step.effect)] {
            for condition in conditions {
                writeln!(page, "- {when}: {}", md(&condition.condition().describe()));
            }
        }
        let undo = match &step.undo {
            Undo::By { .. } => "it can be undone",
            Undo::NotNeeded(why) | Undo::Impossible(why) => why,
        };
        writeln!(page, "- undo: {}", md(undo));
        write_code_block(&plan.format_commands(step), page);
    }
}

/// The block's fence is longer than any row of backticks in the lines.
fn write_code_block(lines: &[String], page: &mut Page) {
    let Some(longest) = lines.iter().map(|line| count_backticks(line)).max() else { return };
    let fence = "`".repeat(longest.max(2) + 1);
    writeln!(page, "\n{fence}sh");
    for line in lines {
        writeln!(page, "{}", escape(line));
    }
    writeln!(page, "{fence}");
}

/// The most in a row.
fn count_backticks(text: &str) -> usize {
    text.split(|character| character != '`').map(str::len).max().unwrap_or(0)
}

fn write_cluster_ids(plan: &Plan, page: &mut Page) {
    if !plan.purpose.is_recovery() {
        return writeln!(page, "- Cluster: {}", format_code(&plan.cluster_id));
    }
    if let Some(id) = plan.find_shown_cluster_id() {
        writeln!(page, "- Old cluster: {}", format_code(&plan.cluster_id));
        writeln!(page, "- New cluster: {}", format_code(id));
    }
}

/// A span of code in Markdown that the backticks in the text cannot end.
fn format_code(text: &str) -> String {
    let text = escape(text);
    match count_backticks(&text) {
        0 => format!("`{text}`"),
        longest => format!("{0} {text} {0}", "`".repeat(longest + 1)),
    }
}

/// Members that are left out, each with the command that adds it later. One command may be for several.
pub fn list_commands_to_add(plan: &Plan) -> Vec<(String, String)> {
    let mut found: Vec<(String, String)> = Vec::new();
    for (name, command) in
        plan.members.iter().filter_map(|one| Some((&one.name, one.add.as_ref()?.to_string())))
    {
        match found.iter_mut().find(|(_, known)| *known == command) {
            Some((names, _)) => *names = format!("{names}, {name}"),
            None => found.push((name.clone(), command)),
        }
    }
    found
}

/// Writes the commands in Markdown.
fn write_commands_to_add(commands: &[(String, String)], page: &mut Page) {
    for (members, command) in commands {
        writeln!(page, "\nTo add {} after the recovery:", escape_markdown(members));
        write_code_block(&[(*command).to_owned()], page);
    }
}

fn describe_outcome(fate: MemberOutcome) -> &'static str {
    match fate {
        MemberOutcome::Seed => "the new cluster starts here",
        MemberOutcome::Rejoins => "joins with an empty data directory; its old data is renamed and kept",
        MemberOutcome::Alone => "goes on as the only voter",
        MemberOutcome::Reseeded => "starts with new data; its old data is renamed and kept",
        MemberOutcome::LeftOut => "is left out",
        MemberOutcome::Restarts => "starts again with its own data",
        MemberOutcome::Unchanged => "is not changed",
        MemberOutcome::Defragmented => "is defragmented",
    }
}

/// The line of one event, for `--verbose`.
pub fn progress_line(plan: &Plan, event: &StepEvent) -> String {
    let what = |id: &str| plan.find_step(id).map_or_else(String::new, |step| step.what.clone());
    let text = match event {
        StepEvent::Skipped { step } => format!("{step}: done earlier"),
        StepEvent::AlreadyTrue { step } => format!("{step}: already done"),
        StepEvent::Started { step } => format!("{step}: {}", what(step)),
        StepEvent::Done { step, took_ms } => format!("{step}: done in {:.1} s", *took_ms as f64 / 1000.0),
        StepEvent::Failed { step, why } => format!("{step}: failed: {why}"),
        StepEvent::Undoing { step } => format!("{step}: undoing"),
        StepEvent::Undone { step } => format!("{step}: undone"),
    };
    escape(&text)
}

/// What a dry run found.
pub fn write_rehearsal(plan: &Plan, rehearsed: &[StepRehearsal], page: &mut Page) {
    page.style.width.get_or_insert(DEFAULT_WIDTH);
    for one in rehearsed {
        let what = plan.find_step(&one.step).map_or("", |step| step.what.as_str());
        let verdict = match &one.verdict {
            RehearsalResult::AlreadyTrue => "already done".to_owned(),
            RehearsalResult::Ready { assumed } if assumed.is_empty() => "can be done now".to_owned(),
            RehearsalResult::Ready { assumed } => format!("can be done after: {}", assumed.join("; ")),
            RehearsalResult::Blocked { what, why } => format!("BLOCKED: {what} is required, but {why}"),
            RehearsalResult::Unseen { what, why } => format!("UNKNOWN: {what}: {why}"),
        };
        page.paragraph(&escape(&format!("{}: {what}", one.step)));
        write_line(page, "   ", &verdict);
    }
}

/// The journal as a report in Markdown: what was done, why, how long it took, how it was verified.
pub fn write_report(lines: &[JournalLine], page: &mut Page) {
    let Some(plan) = recorded_plan(lines) else { return writeln!(page, "No run was started.") };
    let md = escape_markdown;
    writeln!(page, "# {}, run {}\n", md(&plan.purpose.title(&plan.cluster)), md(&plan.run_id));
    writeln!(page, "- **{}**", md(&summarize_run(lines)));
    for line in list_attempts(lines) {
        writeln!(page, "- {}", md(&line));
    }
    write_cluster_ids(plan, page);
    writeln!(page, "- Plan made: {}, by quorate {}, SHA-256 `{}`", plan.made_at, plan.quorate, plan.hash);
    plan.describe_loss().iter().for_each(|loss| writeln!(page, "- Loss: {}", md(loss)));
    write_accepted_markdown(plan, page);
    for note in &plan.notes {
        writeln!(page, "- {}", md(note));
    }
    for entry in &plan.kept {
        writeln!(page, "- Kept: {}", md(entry));
    }
    for statement in &plan.statements {
        writeln!(page, "- Stated: {}", md(&statement.says));
    }
    writeln!(
        page,
        "\n| step | host | what | why | state | took | verified by |\n|---|---|---|---|---|---|---|"
    );
    for step in &plan.steps {
        let took = lines.iter().rev().find_map(|line| match &line.record {
            JournalRecord::Done { step: id, took_ms, .. } if *id == step.id => Some(*took_ms),
            _ => None,
        });
        let effect: Vec<String> = step.effect.iter().map(|effect| effect.condition().describe()).collect();
        writeln!(
            page,
            "| {} | {} | {} | {} | {} | {} | {} |",
            md(&step.id),
            md(&step.host),
            md(&step.what),
            md(&step.why),
            progress_name(step_progress(lines, &step.id)),
            took.map_or_else(String::new, |ms| format!("{:.1} s", ms as f64 / 1000.0)),
            md(&effect.join("; "))
        );
    }
    let troubles = list_failures(lines);
    if !troubles.is_empty() {
        writeln!(page, "\n## Failures during the run\n");
        for trouble in troubles {
            writeln!(page, "- {}", md(&trouble));
        }
    }
    let aside = list_old_data(lines);
    if is_cleaned(lines) && aside.is_empty() {
        writeln!(page, "\n## Old data\n\n`quorate recover clean` has deleted it.");
    } else if !aside.is_empty() {
        let state = if is_cleaned(lines) { "Its deletion has begun." } else { "Nothing was deleted." };
        let command = crate::quote::command_line(
            &format!("quorate recover clean --run={}", plan.run_id),
            &[&plan.cluster],
        );
        writeln!(
            page,
            "\n## Old data\n\n{state} When you no longer need it, run {}, or by hand:\n",
            format_code(&command)
        );
        for left in aside {
            writeln!(page, "- {}", format_code(&removal_command(plan, &left)));
        }
    }
    for why in list_unseen_reasons(lines) {
        writeln!(page, "- There may be more that could not be read: {}", md(why));
    }
    let left_out = list_commands_to_add(plan);
    if !left_out.is_empty() {
        writeln!(page, "\n## Members that were left out");
        write_commands_to_add(&left_out, page);
    }
}

/// State and duration of the run, as a sentence.
fn summarize_run(lines: &[JournalLine]) -> String {
    let end = crate::plan::journal::find_end(lines);
    let begun = lines.iter().any(|line| matches!(line.record, JournalRecord::Started { .. }));
    let took = |end: &JournalLine| {
        let began = lines.first().map_or(end.time, |first| first.time);
        let seconds = end.time.duration_since(began).as_secs();
        format!("{} min {} s after the start", seconds / 60, seconds % 60)
    };
    match end {
        Some(end) if end.record == JournalRecord::Finished => {
            let is_recovery = recorded_plan(lines).is_some_and(|plan| plan.purpose.is_recovery());
            format!("{}, {}.", if is_recovery { "Recovered" } else { "Finished" }, took(end))
        }
        Some(end) if crate::plan::journal::is_abandoned(lines) => {
            format!("Abandoned, {}: nothing was undone.", took(end))
        }
        Some(_) if !begun => "Refused: nothing was changed.".to_owned(),
        Some(end) => format!("Rolled back, {}: the changes of the run are undone.", took(end)),
        None if is_rolled_back(lines) => "Unfinished: it is being rolled back.".to_owned(),
        None => "Unfinished: it can be resumed.".to_owned(),
    }
}

/// Who began when, and how it was agreed to.
fn list_attempts(lines: &[JournalLine]) -> Vec<String> {
    let is_recovery = recorded_plan(lines).is_some_and(|plan| plan.purpose.is_recovery());
    let begun = lines.iter().filter_map(|line| match &line.record {
        JournalRecord::Begun { verb, consent } => {
            let agreed = if consent == "typed" && is_recovery && verb != crate::plan::journal::CLEAN {
                "the cluster's id was typed"
            } else {
                consent
            };
            Some(format!("{}: {verb} ({agreed})", format_time(line)))
        }
        _ => None,
    });
    begun.collect()
}

/// Every step that failed, and every way back that was closed, with its time.
fn list_failures(lines: &[JournalLine]) -> Vec<String> {
    let failures = lines.iter().filter_map(|line| match &line.record {
        JournalRecord::Failed { step, why } => Some(format!("{}: {step} failed: {why}", format_time(line))),
        JournalRecord::UndoFailed { step, why } => {
            Some(format!("{}: {step} could not be undone: {why}", format_time(line)))
        }
        JournalRecord::AssumedDead { members } => {
            Some(format!("{}: confirmed as dead: {}", format_time(line), members.join(", ")))
        }
        JournalRecord::Stays { step, why } => {
            Some(format!("{}: {step} was not undone: {why}", format_time(line)))
        }
        _ => None,
    });
    failures.collect()
}

/// When a line was written, to the second.
fn format_time(line: &JournalLine) -> String {
    line.time.strftime("%Y-%m-%d %H:%M:%S UTC").to_string()
}

/// The command that removes it, with its host where that is another machine.
fn removal_command(plan: &Plan, left: &Leftover) -> String {
    let command = shell_join(&["rm".to_owned(), "-r".to_owned(), left.path.display().to_string()]);
    match plan.hosts.get(&left.host) {
        Some(HostSpec::Ssh(_)) => format!("on {}: {command}", left.host),
        Some(HostSpec::SshSudo(_)) => format!("on {}: sudo {command}", left.host),
        Some(HostSpec::Container(_)) => format!("on the volume of {}: {command}", left.host),
        Some(HostSpec::Local) | None => command,
    }
}
