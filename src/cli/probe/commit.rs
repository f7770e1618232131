//! `quorate probe commit`: how long a client waits for a write.

use crate::backend::commit_probe::{CommitProbe, SCRATCH_TTL, ScratchKey};
use crate::backend::{Backend, ObserveOptions, Occasion, choose_voter};
use crate::cli::heartbeat::yield_to_bar;
use crate::cli::settings::{hide_argument, load_settings};
use crate::cli::{Context, OutputFormat, TargetArgs, block_on};
use crate::config::values::duration;
use crate::consent::{Consent, ConsentRequest};
use crate::facts::{Facts, Member, Trouble, TroubleKind};
use crate::failure::{Failure, FailureKind};
use crate::finding::format_millis;
use crate::interrupt;
use crate::probe::commit::{self, CommitPlan, CommitReport, CommitStopReason, VALUE_BYTES};
use crate::profile::Login;
use crate::quorum::{self, QuorumState};
use crate::render::{self, Page, escape};
use crate::report::format_rfc3339;
use crate::suggest::check_hint;
use crate::target::Target;
use crate::transport::Deadline;
use clap::Args;
use indicatif::{ProgressBar, ProgressStyle};
use std::time::Duration;

/// Measure how long a cluster takes to commit a write
///
/// Writes a small value to a scratch key, one write after the other, and measures the latency of each write. The
/// writes go to the leader if it can be reached. The key has a lease (Consul: a session; Vault: it is in the cubbyhole of the token) and is removed at the end; if
/// quorate is killed, the lease removes it within one or two minutes. Each write adds one revision to the cluster's
/// history until the next compaction.
#[derive(Debug, Args)]
#[command(mut_arg("all", hide_argument))]
#[command(after_long_help = "Examples:\n  \
    quorate probe commit prod-etcd\n  \
    quorate probe commit etcd://10.0.0.1:2379 -n 1000 --yes -o json\n  \
    quorate probe commit prod-etcd --dry-run\n\n\
    Exit codes: 0 every write was committed · 2 a write failed, or interrupted · 3 quorum state unknown · \
    4 refused: quorum is lost, or not confirmed · 64 usage or configuration")]
pub(in crate::cli) struct CommitArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Number of writes
    #[arg(long, short = 'n', default_value = "100", value_parser = clap::value_parser!(u64).range(1..=1_000_000), value_name = "N")]
    count: u64,
    /// Timeout for each write
    #[arg(long, default_value = "5s", value_parser = duration, value_name = "DURATION")]
    timeout: Duration,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    /// Show what would be written; write nothing
    #[arg(long)]
    dry_run: bool,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

/// Time limit for the query before the writes: the default of `check`.
const OBSERVE_TIMEOUT: Duration = Duration::from_secs(2);

pub(super) fn run(args: &CommitArgs, context: &Context) -> Result<u8, Failure> {
    let settings = load_settings(&args.target, context)?;
    let [target] = settings.targets.as_slice() else {
        return Err(Failure::usage("probe commit needs exactly one cluster").hint("give one target"));
    };
    let backend = settings.open_backend(target)?;
    let Some(api) = backend.commit_probe() else {
        return Err(Failure::usage(format!("probe commit is not available for {}", target.backend.name())));
    };
    let plan = CommitPlan { writes: args.count, each: args.timeout };
    let options = ObserveOptions {
        timeout: target.extend_timeout(OBSERVE_TIMEOUT),
        deep: false,
        for_checks: false,
        occasion: Occasion::Single,
        window: None,
        state_dir: None,
        now: context.now(),
    };
    let facts = block_on(backend.observe(&options))?;
    let through = choose_member(backend.as_ref(), target, &facts)?;
    let what = describe_writes(target, api, through, plan);
    if args.dry_run {
        context.print(format!("would write: {what}\nnothing was written\n").as_bytes())?;
        return Ok(0);
    }
    let question = ConsentRequest { what: &what, word: &target.name, yes: args.yes };
    let consent = Consent::obtain(question, |prompt| context.prompt(prompt))?;
    let report = block_on(measure_commits(api, &consent, target, through, plan, context))??;
    context.answer(args.output, &report, |page| write_table(&report, api.expires_with(), page))?;
    Ok(if report.failed > 0 || report.ended.is_some() { FailureKind::Failed.exit_code() } else { 0 })
}

/// The member to write through: the leader, else any voter that answers. Refuses without a quorum: nothing could be
/// committed, and a write without an answer might be committed much later.
fn choose_member<'f>(
    backend: &dyn Backend,
    target: &Target,
    facts: &'f Facts,
) -> Result<&'f Member, Failure> {
    let quorum = quorum::assess_quorum(&facts.common);
    match quorum.state {
        QuorumState::Lost => {
            return Err(Failure::refused(format!(
                "quorum is lost: {}; no write can be committed",
                quorum.why
            ))
            .hint(check_hint(target)));
        }
        QuorumState::Unknown => {
            return Err(Failure::new(
                FailureKind::Undecided,
                format!("the quorum state is unknown: {}", quorum.why),
            )
            .hint(check_hint(target)));
        }
        QuorumState::Healthy | QuorumState::Degraded | QuorumState::AtRisk => {}
    }
    choose_voter(backend, facts, false)
        .ok_or_else(|| Failure::new(FailureKind::Undecided, "no voter can be reached from this machine"))
}

fn describe_writes(target: &Target, api: &dyn CommitProbe, through: &Member, plan: CommitPlan) -> String {
    let end = match api.expires_with() {
        Some(held_by) => format!(
            ", under a {held_by} of {} s; then the key and the {held_by} are removed",
            SCRATCH_TTL.as_secs()
        ),
        None => "; then the key is removed".to_owned(),
    };
    escape(&format!(
        "{} writes of {VALUE_BYTES} bytes to one key {}… of {}, through {} ({}) at {}{end}",
        plan.writes,
        api.key_prefix(),
        target.name,
        through.label(),
        through.role.name(),
        through.endpoint.as_deref().unwrap_or_default(),
    ))
}

async fn measure_commits(
    api: &dyn CommitProbe,
    consent: &Consent,
    target: &Target,
    through: &Member,
    plan: CommitPlan,
    context: &Context,
) -> Result<CommitReport, Failure> {
    let taken_at = context.now();
    let endpoint = through.endpoint.clone().unwrap_or_default();
    let mut scratch = api
        .create_scratch_key(consent, &endpoint, Deadline::after(plan.each))
        .await
        .map_err(|trouble| scratch_failure(api.expires_with(), target, trouble))?;
    let bar = progress_bar(plan, context);
    let stop = interrupt::wait_for_ctrl_c_or_term();
    let measured =
        commit::run_commit_probe(scratch.as_mut(), plan, stop, |tried| bar.set_position(tried)).await;
    let removed = remove_scratch(scratch.as_mut(), plan).await;
    bar.finish_and_clear();
    let samples = measured.latency_samples();
    Ok(CommitReport {
        schema: "quorate.probe-commit/v1",
        taken_at: format_rfc3339(taken_at),
        cluster: target.name.clone(),
        backend: target.backend.name(),
        member: through.label(),
        endpoint,
        role: through.role.name(),
        key: scratch.key().to_owned(),
        value_bytes: VALUE_BYTES as u64,
        planned: plan.writes,
        committed: measured.committed.len() as u64,
        failed: measured.count_failures(),
        duration_ms: measured.duration_ms,
        per_second: measured.writes_per_second(),
        commit: samples.as_ref().map(|s| s.summarize_latency()),
        histogram: samples.map(|s| s.count_buckets()).unwrap_or_default(),
        removed: removed.is_ok(),
        not_removed: removed.err().map(|trouble| trouble.to_string()),
        ended: measured.ended,
        errors: measured.errors,
    })
}

/// Tries again if there was no answer: both calls are safe to repeat.
async fn remove_scratch(scratch: &mut dyn ScratchKey, plan: CommitPlan) -> Result<(), Trouble> {
    match scratch.remove(Deadline::after(plan.each)).await {
        Err(trouble) if trouble.kind == TroubleKind::NoAnswer => {
            scratch.remove(Deadline::after(plan.each)).await
        }
        other => other,
    }
}

fn scratch_failure(held_by: Option<&str>, target: &Target, trouble: Trouble) -> Failure {
    let Some(held_by) = held_by else { return Failure::failed(format!("cannot write the key: {trouble}")) };
    let failure = Failure::failed(format!("cannot create the {held_by}: {trouble}"));
    match trouble.kind {
        TroubleKind::Unauthenticated | TroubleKind::PermissionDenied
            if target.backend.profile().client.login == Login::Token =>
        {
            failure.hint(
                "give a token with write permission for session and key_prefix \"quorate.probe/\": --token-file FILE",
            )
        }
        TroubleKind::Unauthenticated | TroubleKind::PermissionDenied => {
            failure.hint("log in with --user and --password-file, or give a client certificate")
        }
        _ => failure,
    }
}

fn progress_bar(plan: CommitPlan, context: &Context) -> ProgressBar {
    if !context.stderr_terminal {
        return ProgressBar::hidden();
    }
    let bar = yield_to_bar(ProgressBar::new(plan.writes));
    match ProgressStyle::with_template("{bar:40} {pos}/{len} writes, {per_sec}, {eta} left") {
        Ok(style) => bar.with_style(style),
        Err(_) => bar,
    }
}

fn write_table(report: &CommitReport, held_by: Option<&str>, page: &mut Page) {
    writeln!(
        page,
        "{}  {}  through {} ({}) at {}",
        escape(&report.cluster),
        report.backend,
        escape(&report.member),
        report.role,
        escape(&report.endpoint),
    );
    writeln!(
        page,
        "{} of {} writes of {} bytes committed in {}: {:.0} per second, one after the other; {} failed",
        report.committed,
        report.planned,
        report.value_bytes,
        format_millis(report.duration_ms),
        report.per_second,
        report.failed,
    );
    match report.ended {
        Some(CommitStopReason::Interrupted) => writeln!(page, "interrupted"),
        Some(CommitStopReason::Failing) => writeln!(page, "stopped early: several writes in a row failed"),
        None => {}
    }
    for error in &report.errors {
        writeln!(page, "{} × {}: {}", error.count, error.diagnosis, escape(&error.detail));
    }
    if let Some(latency) = &report.commit {
        writeln!(page);
        render::write_latencies(&[("commit", latency)], page);
        writeln!(page);
        render::write_histogram(&report.histogram, page);
    }
    let key = escape(&report.key);
    match (&report.not_removed, held_by) {
        (None, None) => writeln!(page, "\nremoved {key}"),
        (Some(why), None) => writeln!(page, "\n{key} could not be removed ({})", escape(why)),
        (None, Some(held_by)) => writeln!(page, "\nremoved {key} and its {held_by}"),
        (Some(why), Some(held_by)) => writeln!(
            page,
            "\n{key} could not be removed ({}); its {held_by} removes it {} s after the cluster has a quorum again",
            escape(why),
            SCRATCH_TTL.as_secs(),
        ),
    }
}
