//! Plans of upkeep and their results, for people.

use super::Page;
use super::text::escape;
use crate::plan::{Plan, Purpose};
use crate::report::upkeep::{MemberState, RunProgress, UpkeepMember, UpkeepReport};
use crate::value::{format_bytes, format_count};

/// With `--verbose`, also the steps with what a person would type.
pub fn write_plan(report: &UpkeepReport, plan: &Plan, page: &mut Page) {
    let id = report.cluster_id.as_ref().map(|id| format!(", cluster {id}")).unwrap_or_default();
    page.paragraph(&escape(&format!("{}{id}", plan.purpose.title(&report.cluster))));
    let mut turns = 1..;
    let mut describe = |member: &UpkeepMember| {
        let turn = member.planned.then(|| turns.next()).flatten();
        let first = [
            or_dash(turn.map(|turn: u32| turn.to_string())),
            escape(&member.name),
            member.before.role.to_owned(),
        ];
        let rest = match plan.purpose {
            Purpose::Defrag => describe_file(&member.before),
            Purpose::Recovery | Purpose::Restart | Purpose::Members | Purpose::Keys => {
                vec![or_dash(member.before.version.clone()), or_dash(member.host.clone())]
            }
        };
        [first.to_vec(), rest].concat()
    };
    let rows: Vec<Vec<String>> = report.members.iter().map(&mut describe).collect();
    let header: &[&str] = match plan.purpose {
        Purpose::Defrag => &["TURN", "MEMBER", "ROLE", "SIZE", "IN USE", "FREE"],
        Purpose::Recovery | Purpose::Restart | Purpose::Members | Purpose::Keys => {
            &["TURN", "MEMBER", "ROLE", "VERSION", "HOST"]
        }
    };
    page.grid(header, &rows, &["MEMBER", "HOST"]);
    write_notes(&report.progress, page);
    if page.style.verbose {
        super::recover::write_steps(plan, page);
    } else if !plan.steps.is_empty() {
        writeln!(page, "{}. -v shows each, with its commands.", format_count(plan.steps.len(), "step"));
    }
}

/// The steps of a change of members on a machine.
pub fn write_machine_steps(progress: &RunProgress, plan: &Plan, page: &mut Page) {
    writeln!(page, "\nSteps:");
    if page.style.verbose {
        super::recover::write_steps(plan, page);
    } else {
        progress
            .steps
            .iter()
            .for_each(|step| page.item("  ", &escape(&format!("[{}] {}.", step.host, step.what))));
    }
    write_notes(progress, page);
}

pub(super) fn write_notes(progress: &RunProgress, page: &mut Page) {
    progress.hazards.iter().for_each(|hazard| page.item("", &escape(&format!("HAZARD {hazard}."))));
    progress.notes.iter().for_each(|note| page.item("- ", &escape(note)));
}

fn or_dash(text: Option<String>) -> String {
    text.map_or_else(|| "-".to_owned(), |text| escape(&text))
}

fn describe_file(state: &MemberState) -> Vec<String> {
    let free = state.size_bytes.zip(state.in_use_bytes).filter(|(size, _)| *size > 0);
    let free = free
        .map(|(size, in_use)| format!("{:.0}%", size.saturating_sub(in_use) as f64 * 100.0 / size as f64));
    [state.size_bytes.map(format_bytes), state.in_use_bytes.map(format_bytes), free].map(or_dash).into()
}

/// What a finished run has changed.
pub fn write_result(report: &UpkeepReport, purpose: Purpose, page: &mut Page) {
    let value = |state: &MemberState| match purpose {
        Purpose::Defrag => or_dash(state.size_bytes.map(format_bytes)),
        Purpose::Recovery | Purpose::Restart | Purpose::Members | Purpose::Keys => {
            or_dash(state.version.clone())
        }
    };
    let describe = |member: &UpkeepMember| {
        let after = member.after.clone().unwrap_or_default();
        vec![escape(&member.name), after.role.to_owned(), value(&member.before), value(&after)]
    };
    writeln!(page);
    let rows: Vec<Vec<String>> = report.members.iter().map(describe).collect();
    page.grid(&["MEMBER", "ROLE", "BEFORE", "AFTER"], &rows, &["MEMBER"]);
}
