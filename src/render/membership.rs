//! Members, and changes of who is one, for people.

use super::Page;
use super::layout::{write_headline, write_unlisted_note};
use super::text::escape;
use crate::membership::{ChangeOutcome, ChangeVerdict, MembershipChange, VoterCounts};
use crate::quote;
use crate::report::membership::{
    ChangeReport, ChangeStepReport, ListedMemberReport, MemberListReport, StartReport,
};

/// Writes the output of `member list`.
pub fn write_members(report: &MemberListReport, page: &mut Page) {
    let id = report.cluster_id.as_deref().map_or_else(String::new, |id| format!("  cluster {}", escape(id)));
    let about = format!("{}{id}  {}", report.backend, report.taken_at);
    write_headline(&report.cluster, &about, &report.quorum, page);
    if !report.members.is_empty() {
        let header = ["MEMBER", "ID", "ROLE", "VOTES", "STARTED", "ANSWERS", "PEER URLS", "CLIENT URLS"];
        let rows: Vec<Vec<String>> = report.members.iter().map(member_row).collect();
        page.table(&header, &rows, &["MEMBER", "PEER URLS", "CLIENT URLS"]);
    }
    write_unlisted_note(report.members.iter().map(|member| member.role), page);
    match report.source {
        Some("cluster") | None => {}
        Some(source) => page.paragraph(&format!("No member answered: this list is {source}.")),
    }
}

fn member_row(member: &ListedMemberReport) -> Vec<String> {
    let text = |text: &Option<String>| text.as_deref().map_or_else(|| "-".into(), escape);
    let yes = |yes: bool| if yes { "yes" } else { "no" }.to_owned();
    let urls = |urls: &[String]| if urls.is_empty() { "-".into() } else { escape(&urls.join(", ")) };
    vec![
        text(&member.name),
        text(&member.id),
        member.role.to_owned(),
        yes(member.voter),
        yes(member.started),
        member.diagnosis.unwrap_or("yes").to_owned(),
        urls(&member.peer_urls),
        urls(&member.client_urls),
    ]
}

/// What is going to be changed: each step with the arithmetic before and after it, and what to know.
pub fn write_change_plan(report: &ChangeReport, page: &mut Page) {
    let id = report.cluster_id.as_deref().map_or_else(String::new, |id| format!("  cluster {}", escape(id)));
    writeln!(page, "{}  {}{id}", escape(&report.cluster), report.backend);
    for (at, step) in report.steps.iter().enumerate() {
        let number = if report.steps.len() > 1 { format!("{}. ", at + 1) } else { String::new() };
        writeln!(page, "\n{number}{}", escape(&describe_step(step)));
        let header = ["", "VOTERS", "NEEDED", "STARTED", "SERVING", "CAN FAIL", "LEARNERS"];
        let rows =
            [arithmetic_row("before", step.forecast.before), arithmetic_row("after", step.forecast.after)];
        page.grid(&header, &rows, &[]);
        match &step.forecast.verdict {
            ChangeVerdict::Allowed { notes } => {
                for note in notes {
                    page.item("- ", &escape(note));
                }
            }
            ChangeVerdict::Nothing { why } => writeln!(page, "nothing to do: {}", escape(why)),
            ChangeVerdict::Refused { why, instead } => {
                page.item("REFUSED  ", &escape(why));
                page.item("instead  ", &escape(&instead.to_string()));
            }
        }
    }
}

/// What a step is, as a phrase: `remove n3 (8211f1d0f64f3269)`.
pub fn describe_step(step: &ChangeStepReport) -> String {
    let member = &step.member;
    let id = step.id.as_ref().filter(|id| **id != step.member);
    let called = id.map_or_else(|| member.clone(), |id| format!("{member} ({id})"));
    match &step.change {
        MembershipChange::Add { peer_urls, learner, .. } => {
            let what = if *learner { "a learner" } else { "a voter" };
            let place =
                if peer_urls.is_empty() { String::new() } else { format!(" at {}", peer_urls.join(",")) };
            format!("add {called} as {what}{place}")
        }
        MembershipChange::Remove { .. } => format!("remove {called}"),
        MembershipChange::Promote { .. } => format!("promote {called} to a voter"),
        MembershipChange::MoveLeader { .. } => format!("make {called} the leader"),
        MembershipChange::Update { peer_urls, .. } => format!("move {called} to {}", peer_urls.join(",")),
    }
}

fn arithmetic_row(when: &str, of: VoterCounts) -> Vec<String> {
    let margin = if of.margin < 0 { format!("{} missing", -of.margin) } else { of.margin.to_string() };
    let number = |n: usize| n.to_string();
    vec![
        when.to_owned(),
        number(of.voters),
        number(of.needed),
        number(of.started),
        number(of.serving),
        margin,
        number(of.learners),
    ]
}

/// The outcome, and how to start a new member.
pub fn write_change_outcome(report: &ChangeReport, page: &mut Page) {
    let tried: Vec<&ChangeStepReport> = report.steps.iter().filter(|s| s.took_ms.is_some()).collect();
    if !report.dry_run && !tried.is_empty() {
        writeln!(page);
        for step in tried {
            writeln!(page, "{}", escape(&describe_outcome(step)));
        }
    }
    if report.dry_run {
        writeln!(page, "\nnothing was changed");
    }
    if let Some(why) = &report.machine_skipped {
        writeln!(page);
        page.paragraph(&escape(&format!("Nothing is done on the machine of the new member: {why}.")));
    }
    if let Some(start) = report.start.as_ref().filter(|_| report.machine.is_none()) {
        write_start_instructions(start, page);
    }
}

fn describe_outcome(step: &ChangeStepReport) -> String {
    let took = step.took_ms.map_or_else(String::new, |ms| format!(" ({:.1} s)", ms / 1000.0));
    let why = step.why.as_deref().map_or_else(String::new, |why| format!(": {why}"));
    let word = match step.outcome {
        ChangeOutcome::NotTried => "not tried",
        ChangeOutcome::Done => "done",
        ChangeOutcome::Nothing => "nothing to do",
        ChangeOutcome::OnStart => "when its server starts",
        ChangeOutcome::Refused => "refused",
        ChangeOutcome::InDoubt => "no clear answer",
        ChangeOutcome::Failed => "failed",
    };
    format!("{word}: {}{took}{why}", describe_step(step))
}

pub fn write_start_instructions(start: &StartReport, page: &mut Page) {
    for (name, lines) in &start.files {
        writeln!(page, "\nWrite this in the file {name} of the new server:");
        lines.iter().for_each(|line| writeln!(page, "  {}", escape(line)));
    }
    if !start.arguments.is_empty() {
        writeln!(page, "\nStart the new server with these arguments:");
    }
    for argument in &start.arguments {
        writeln!(page, "  {}", escape(&quote::shell_join(std::slice::from_ref(argument))));
    }
    if !start.environment.is_empty() {
        let lead = if start.arguments.is_empty() { "\nStart the new server" } else { "or" };
        writeln!(page, "{lead} with these environment variables:");
    }
    for (name, value) in &start.environment {
        writeln!(page, "  {}={}", escape(name), escape(&quote::shell_join(std::slice::from_ref(value))));
    }
    for sentence in &start.remember {
        page.item("- ", sentence);
    }
}
