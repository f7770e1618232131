//! What the operator confirms before a run begins, goes on or goes back.

use super::open_run::FoundRun;
use crate::cli::Context;
use crate::cli::runs::RunMode;
use crate::consent::{Consent, ConsentError, ConsentRequest};
use crate::failure::Failure;
use crate::plan::journal::{self, StepProgress};
use crate::plan::{MemberOutcome, Plan, Purpose};
use crate::render::{self, Page, Style};

/// An empty line, what is confirmed, and the question.
const PROMPT_ROWS: usize = 4;

/// `takeover`: lines about the earlier operator and about lost members, or nothing.
pub(super) fn ask_consent(
    plan: &Plan,
    way: RunMode,
    takeover: &str,
    yes: bool,
    context: &Context,
) -> Result<Consent, Failure> {
    let what = match way {
        RunMode::Run if plan.replaces_data() => {
            format!(
                "This stops all members of {}, and replaces their data by that of the backup.",
                plan.cluster
            )
        }
        RunMode::Run
            if plan.keeps_cluster()
                && plan.members.iter().any(|member| member.becomes == MemberOutcome::Seed) =>
        {
            format!("This stops all servers of {}, and starts them with a new member list.", plan.cluster)
        }
        RunMode::Run if plan.members.iter().any(|member| member.becomes == MemberOutcome::Reseeded) => {
            let restarted = plan.members.iter().find(|member| member.becomes == MemberOutcome::Restarts);
            let restart =
                restarted.map(|member| format!(" It also restarts {}.", member.name)).unwrap_or_default();
            format!("This gives lost members of {} new data, and starts them.{restart}", plan.cluster)
        }
        RunMode::Run
            if plan.keeps_cluster() && plan.members.iter().any(|one| one.becomes == MemberOutcome::Alone) =>
        {
            format!(
                "This stops the member of {} that is left, and starts it as the only voter.",
                plan.cluster
            )
        }
        RunMode::Run if plan.keeps_cluster() => format!("This starts the members of {} again.", plan.cluster),
        RunMode::Run => {
            format!("This stops the old cluster {} and creates a new one from its data.", plan.cluster)
        }
        RunMode::Resume => format!("This continues run {} of {}.", plan.run_id, plan.cluster),
        RunMode::Rollback => format!("This undoes run {} of {}.", plan.run_id, plan.cluster),
        RunMode::Abandon => format!(
            "This ends run {} of {}, so that a new plan can be made. The other members get their old data back, unless a client has \
             written to the new.",
            plan.run_id, plan.cluster
        ),
    };
    let risks = Page::draw(Style::FILE, |page| render::recover::write_risks(plan, page))?;
    let what = match way {
        RunMode::Rollback | RunMode::Abandon => what,
        RunMode::Run if is_plan_on_screen(plan, context) => format!("\n{what}"),
        RunMode::Run | RunMode::Resume => format!("\n{}{what}", String::from_utf8_lossy(&risks)),
    };
    let question = ConsentRequest { what: &format!("{takeover}{what}"), word: &plan.cluster_id, yes };
    Consent::obtain(question, |prompt| context.prompt(prompt)).map_err(|denied| match denied {
        ConsentError::NoTerminal => Failure::refused(denied.to_string()),
        _ => Failure::refused(denied.to_string()).hint("type the id of the cluster, or give --yes"),
    })
}

/// The run may be weeks old: the question says what is left of it.
pub(super) fn ask_consent_to_upkeep(
    found: &FoundRun,
    way: RunMode,
    takeover: &str,
    yes: bool,
    context: &Context,
) -> Result<Consent, Failure> {
    let plan = &found.plan;
    let run = format!("the {} {} of {}", plan.purpose.noun(), plan.run_id, plan.cluster);
    let what = if way == RunMode::Rollback && plan.purpose == Purpose::Keys {
        format!(
            "This deletes the keys that {run} has created, and writes back the values that it has replaced. Keys that a client has written since stay."
        )
    } else if way == RunMode::Rollback {
        format!("This starts stopped members again, and ends {run}.")
    } else {
        let open = plan
            .steps
            .iter()
            .filter(|step| journal::step_progress(found.lines(), &step.id) != StepProgress::Done);
        let steps = open.map(|step| format!("  {}.\n", step.what));
        let notes = plan.notes.iter().map(|note| format!("- {note}\n"));
        format!("Steps that are left:\n{}This continues {run}.", steps.chain(notes).collect::<String>())
    };
    let what = render::escape_lines(&format!("{takeover}{what}"));
    let question = ConsentRequest { what: &what, word: &plan.cluster, yes };
    Ok(Consent::obtain(question, |prompt| context.prompt(prompt))?)
}

/// Whether the loss is still visible at the prompt.
fn is_plan_on_screen(plan: &Plan, context: &Context) -> bool {
    let mut page = Page::new(context.style());
    render::recover::write_plan(plan, &mut page);
    context.has_printed.load(std::sync::atomic::Ordering::Relaxed)
        && context.terminal_size().is_some_and(|(_, rows)| page.count_rows() + PROMPT_ROWS <= rows)
}
