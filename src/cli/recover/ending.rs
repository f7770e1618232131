//! The last lines of a run: what it has done, and what comes next.

use crate::advice::{Advice, QuorateCommand};
use crate::cli::runs::{
    RunMode, RunSession, encrypt_plain_copies, read_back_key_restore, require_none_deleted, write_run_report,
};
use crate::cli::{Context, OutputFormat};
use crate::consent::Consent;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::plan::executor::{CheckResult, Driver};
use crate::plan::journal::{self, Journal};
use crate::plan::plain_copies::find_copy;
use crate::plan::runs::RunDirs;
use crate::plan::{MemberOutcome, Plan, Purpose};
use crate::render;
use crate::report::recovery::RecoveryReport;
use crate::suggest::suggest_command;

pub(super) fn run_to_end(
    session: &RunSession<'_>,
    journal: &mut Journal,
    consent: &Consent,
    format: OutputFormat,
    context: &Context,
) -> Result<u8, Failure> {
    let run_dirs = &RunDirs::in_state_dir(context.state_dir())?;
    let lost = journal::list_lost_members(journal.lines());
    let finish = async {
        let is_recovered = session.plan.purpose.is_recovery() && session.way != RunMode::Rollback;
        let api_servers = if is_recovered {
            session.driver.await_api_servers(session.plan, &lost, consent).await
        } else {
            Vec::new()
        };
        describe_end(session).await + &render::describe_api_servers(&api_servers)
    };
    let mut text = session.execute(journal, consent, context, finish)?;
    text.push_str(&crate::cli::runs::record_result(session, journal.lines(), consent, context));
    let gone = match session.way {
        RunMode::Resume => read_back_key_restore(session.plan, session.target, context),
        RunMode::Run | RunMode::Rollback | RunMode::Abandon => Ok(Vec::new()),
    };
    // A failure to encrypt is reported last: the operator must learn first that the run has ended.
    let encrypted = encrypt_plain_copies(session.target, &session.plan.run_id, context);
    if let Some(path) =
        session.plan.find_present_copy().and_then(find_copy).filter(|_| session.way != RunMode::Rollback)
    {
        text.push_str(&format!("Its data from before: {}\n", path.display()));
    }
    text.push_str(&write_run_report(session, journal, run_dirs, context)?);
    if session.way != RunMode::Rollback {
        for (members, command) in render::recover::list_commands_to_add(session.plan) {
            text.push_str(&format!("To add {members}, which the recovery left out:\n  {command}\n"));
        }
    }
    for name in lost.iter().filter(|_| session.way != RunMode::Rollback) {
        let next = match session.target.backend {
            BackendKind::Etcd => QuorateCommand::new("member add").with("--peer-urls", ["URL"]),
            // The list of a recovered Vault has only the servers that have joined.
            BackendKind::Vault => QuorateCommand::new("member add"),
            BackendKind::Zookeeper | BackendKind::Consul => QuorateCommand::new("member replace"),
        };
        let advice = Advice::offer(format!("{name} is lost. When it has a new host: "), next.operand(name));
        text.push_str(&(context.phrase_advice(&advice, session.target) + "\n"));
    }
    let report = run_dirs.run_dir(&session.plan.run_id).join("report.md");
    text.push_str(&format!("Report: {}\n", report.display()));
    text.push_str(&list_next_steps(session, context));
    let text = render::escape_lines(&text);
    if format == OutputFormat::Table {
        context.print(text.as_bytes())?;
    } else {
        context.notify(text.trim_end());
        let left_behind = crate::plan::leftovers::list_leftovers(journal.lines());
        let document = RecoveryReport {
            left_behind,
            report: Some(report),
            ..RecoveryReport::new(session.plan, journal.lines())
        };
        context.print_page(|page| page.json(&document))?;
    }
    require_none_deleted(&gone?).and(encrypted).map(|()| 0)
}

/// One line. After a rollback, the data is compared with what the plan saw.
async fn describe_end(session: &RunSession<'_>) -> String {
    let Plan { cluster, run_id, steps, purpose, source, .. } = session.plan;
    if !purpose.is_recovery() {
        let noun = purpose.noun();
        return match session.way {
            RunMode::Rollback if *purpose == Purpose::Keys => {
                format!("The {noun} of {cluster} is rolled back.\n")
            }
            RunMode::Rollback | RunMode::Abandon => {
                format!("The {noun} of {cluster} has ended. Members that it had stopped run again.\n")
            }
            RunMode::Run | RunMode::Resume => {
                format!("The {noun} of {cluster} is finished.\n{}", source.as_deref().unwrap_or_default())
            }
        };
    }
    if session.way != RunMode::Rollback {
        let id = session.plan.find_shown_cluster_id().map_or(String::new(), |id| format!(": cluster {id}"));
        return format!("{cluster} is recovered{id}.\n");
    }
    let mut first_conditions = steps.iter().take(1).flat_map(|step| &step.pre);
    let compared = match first_conditions.find(|condition| condition.condition().outdates_plan()) {
        Some(unmoved) => session.driver.check(unmoved).await,
        None => CheckResult::Yes,
    };
    match compared {
        CheckResult::Yes if session.plan.keeps_gate() => {
            format!("{cluster} has its data from before run {run_id}.\n")
        }
        CheckResult::Yes => format!("{cluster} is as it was before run {run_id}.\n"),
        CheckResult::No(why) => {
            format!(
                "Run {run_id} of {cluster} is undone. The data has changed meanwhile, and is kept: {why}.\n"
            )
        }
        CheckResult::Unknown(why) => {
            format!("Run {run_id} of {cluster} is undone. The data was not compared with the plan: {why}.\n")
        }
    }
}

fn list_next_steps(session: &RunSession<'_>, context: &Context) -> String {
    let suggest = |command| {
        context
            .phrase_advice(&Advice::offer("", suggest_command(command, session.target, &[])), session.target)
    };
    if session.way != RunMode::Rollback && session.plan.can_undo_keys() {
        return format!(
            "To take it back: {}\n",
            suggest(QuorateCommand::on_run("rollback", &session.plan.run_id))
        );
    }
    if session.way == RunMode::Rollback && session.plan.keeps_gate() {
        return "The StatefulSet keeps its scheduling gate, so empty members stay stopped.\n\
                    Next: recover again with the same options, or see `quorate runbook show pods`.\n"
            .to_owned();
    }
    if session.way == RunMode::Rollback || !session.plan.purpose.is_recovery() {
        return format!(
            "Next: see the state of the cluster with {}.\n",
            suggest(QuorateCommand::new("check"))
        );
    }
    let has_lost_members = session.plan.statements.iter().any(|statement| statement.member.is_some())
        || session.plan.members.iter().any(|member| member.becomes == MemberOutcome::LeftOut);
    let old = match &session.target.containers {
        Some(containers) if !containers.url.starts_with("k8s://") => "Check that your clients connect again.",
        Some(_) => "Resume the operator, Argo CD or Flux, if you have paused one.",
        None if session.plan.replaces_data() || !has_lost_members => "Check that your clients connect again.",
        None => "Keep the lost machines off until their old data is gone.",
    };
    let mut steps = vec![format!("Check the cluster: {}", suggest(QuorateCommand::new("check")))];
    let chart =
        session.target.containers.as_ref().and_then(|containers| containers.platform.describe().find_chart());
    if chart == Some(crate::facts::KnownChart::HashicorpConsul) {
        steps.push("With ACLs, a server on a new volume has no agent token.\n     `helm upgrade` runs the chart's job that sets it.".to_owned());
    }
    // Before an operator is resumed, which would start the application.
    steps.extend(
        session.plan.list_advice_after().map(|(words, runbook)| format!("{words}:\n     `{runbook}`")),
    );
    steps.push(old.to_owned());
    steps.push("Restart clients that cache:\n     `quorate runbook show after-recovery`".to_owned());
    let lines: Vec<String> =
        steps.iter().zip(1..).map(|(step, number)| format!("  {number}. {step}\n")).collect();
    format!("Next:\n{}", lines.concat())
}
