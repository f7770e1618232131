//! strace delays every fdatasync of one member. Only fdatasync is traced, because tracing slows down every traced call.

use super::{Requirement, Scenario};
use crate::drill::context::DrillContext;
use crate::drill::databases::{TRUSTED_PATH, find_on_path};
use crate::drill::oracle::ClientWrite;
use crate::error::{ErrorChain, ErrorContext, format_err};
use crate::facts::{BackendKind, Facts};
use crate::finding::{Finding, Severity, Status};
use crate::lab::LabError;
use crate::transport::Deadline;
use crate::trust;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::Child;

/// Above the limit from which `wal-fsync` is critical (100 ms), and in the middle of a bucket of the servers' histogram
/// (128 to 256 ms).
const FSYNC_DELAY: Duration = Duration::from_millis(180);

/// `check` needs at least 100 samples for a percentile: a member that syncs one after the other takes this long.
const SLOW_WINDOW: Duration = Duration::from_secs(30);

const RECHECK_WINDOW: Duration = Duration::from_secs(10);

/// The check that must report the slow disk.
const CHECK: &str = "wal-fsync";

/// The error says what to install.
pub(super) fn find_strace(path: Option<&str>) -> Result<PathBuf, ErrorChain> {
    find_on_path(path, "strace")
        .with_context(|| format!("not found on {TRUSTED_PATH}: install the package strace"))
}

pub(super) const SCENARIO: Scenario = Scenario {
    slug: "slow-disk",
    about: "Every fdatasync of one member takes 180 ms longer. Expected: `check` reports only this member, and writes \
            continue.",
    nodes: 3,
    needs: &[Requirement::Strace],
    run: Some(|drill, writes| Box::pin(run(drill, writes))),
};

async fn run(drill: &DrillContext<'_>, writes: &mut Vec<ClientWrite>) -> Result<(), ErrorChain> {
    let members = drill.members_leader_first().await?;
    let slow = &members[1];
    let others = [members[0].clone(), members[2].clone()];
    let load = drill.start_writers(&others).await?;
    let pid = drill.read_lab()?.find_member(slow)?.pid.ok_or_else(|| format_err!("{slow} is not running"))?;
    let mut tracer = attach_strace(drill, pid).await?;
    let fault =
        drill.timeline.add_event(&format!("{slow}: fdatasync takes {} ms longer", FSYNC_DELAY.as_millis()));
    drill.log(&format!("every fdatasync of {slow} takes {} ms longer", FSYNC_DELAY.as_millis()));
    let before = load.acknowledged_count();
    let facts = drill.timeline.time_phase("slow", observe_from_now(drill, SLOW_WINDOW)).await;
    let alive = tracer.try_wait()?.is_none();
    tracer.kill().await?;
    let over = drill.timeline.add_event("the delay ends");
    if !alive {
        return Err(format_err!("strace ended too early: the disk was not slow during the whole check"));
    }
    let findings = drill.run_checks(&facts);
    check_slow_disk_reported(drill, slow, &findings);
    let went_on = load.acknowledged_count() - before;
    drill.expect("writes continue", went_on > 0, format!("{went_on} acknowledged while the disk was slow"));
    drill.record_measurement(
        "writes per second while the disk was slow",
        (went_on as u64 * 1000 / (over - fault).max(1)) as f64,
        "writes",
    );
    let (_, quorum, whole) =
        drill.timeline.time_phase("whole", drill.wait_until_healthy(members.len())).await;
    drill.expect("all members are serving after the delay ends", whole, quorum.why);
    drill.expect_further_writes("clients can write after the delay ends", &load).await;
    check_delay_is_over(drill, slow).await;
    drill.check_writes(load, &members, writes).await
}

/// What is measured begins now. Consul publishes no totals, but what happened in the last whole interval.
async fn observe_from_now(drill: &DrillContext<'_>, window: Duration) -> Facts {
    if let Some(interval) = drill.request.backend.profile().client.metrics_interval_s {
        tokio::time::sleep(Duration::from_secs(2 * interval + 1)).await;
    }
    drill.observe(Some(window)).await
}

/// Only etcd publishes a percentile. A mean is never critical.
fn expected_severity(backend: BackendKind) -> Severity {
    match backend {
        BackendKind::Etcd => Severity::Critical,
        BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => Severity::Warning,
    }
}

/// A new measurement must no longer report the disk as slow. Only log fsyncs are frequent enough for this.
async fn check_delay_is_over(drill: &DrillContext<'_>, slow: &str) {
    let facts = observe_from_now(drill, RECHECK_WINDOW).await;
    let findings = drill.run_checks(&facts);
    let severity = Some(expected_severity(drill.request.backend));
    let still =
        findings.iter().find(|f| f.check.slug == CHECK && f.severity == severity && f.status == Status::Fail);
    let summary = still.map_or("nothing".to_owned(), |finding| finding.summary.clone());
    drill.expect(
        &format!("`check` does not report the disk of {slow} after the delay ends"),
        still.is_none(),
        summary,
    );
}

/// `check` must report the disk of this member and no other.
fn check_slow_disk_reported(drill: &DrillContext<'_>, slow: &str, findings: &[Finding]) {
    let failed = |finding: &&Finding| finding.status == Status::Fail;
    let of_check: Vec<&Finding> = findings.iter().filter(failed).filter(|f| f.check.slug == CHECK).collect();
    let severity = expected_severity(drill.request.backend);
    let as_severe = |f: &&&Finding| f.severity == Some(severity);
    let word = severity.name();
    let about = |f: &&&Finding| f.member.as_deref() == Some(slow);
    let summary = of_check.iter().find(about).map_or("no finding", |finding| finding.summary.as_str());
    let what = format!("`check` reports the disk of {slow} as {word}");
    drill.expect(&what, of_check.iter().filter(as_severe).any(|f| about(&f)), format!("{CHECK}: {summary}"));
    let others: Vec<&str> = of_check
        .iter()
        .filter(as_severe)
        .filter(|f| !about(f))
        .map(|f| f.member.as_deref().unwrap_or("a member"))
        .collect();
    let found = if others.is_empty() { "none".to_owned() } else { others.join(", ") };
    drill.expect(&format!("`check` reports no other disk as {word}"), others.is_empty(), found);
    let all = findings.iter().filter(failed).map(|f| f.check.slug).collect::<std::collections::BTreeSet<_>>();
    drill.log(&format!("`check` finds: {}", all.into_iter().collect::<Vec<_>>().join(", ")));
}

/// Attaches strace to every thread of a server.
async fn attach_strace(drill: &DrillContext<'_>, pid: u32) -> Result<Child, ErrorChain> {
    let path = drill.environment.home.env.get("PATH").map(String::as_str);
    let program = find_strace(path)?;
    let mut command = trust::async_command(program);
    let inject = format!("inject=fdatasync:delay_exit={}", FSYNC_DELAY.as_micros());
    command.args(["-f", "-p", &pid.to_string(), "-o", "/dev/null", "-e", "trace=fdatasync", "-e", &inject]);
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped()).kill_on_drop(true);
    let mut tracer =
        command.spawn().map_err(|source| LabError::Io { what: "cannot run strace".into(), source })?;
    let mut messages = Vec::new();
    if let Some(stderr) = tracer.stderr.take() {
        let mut lines = BufReader::new(stderr).lines();
        let limit = Deadline::after(Duration::from_secs(10));
        while let Some(Ok(Some(line))) = limit.run(lines.next_line()).await {
            if line.contains("attached") {
                // A full pipe would block it.
                tokio::task::spawn_local(async move { while let Ok(Some(_)) = lines.next_line().await {} });
                return Ok(tracer);
            }
            messages.push(line);
        }
    }
    Err(format_err!("strace cannot attach to process {pid}: {}", messages.join("; ")))
}
