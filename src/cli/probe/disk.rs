//! `quorate probe disk`: is this disk fast enough for a write-ahead log?

use crate::cli::heartbeat::yield_to_bar;
use crate::cli::{Context, OutputFormat, block_on, settings};
use crate::config::parse_bytes;
use crate::config::values::duration;
use crate::error::{ErrorChain, format_err};
use crate::failure::Failure;
use crate::finding::format_millis;
use crate::interrupt;
use crate::probe::disk::{
    self, DiskMeasurement, DiskPlan, DiskReport, DiskStopReason, DiskVerdict, FSYNC_P99_WARN,
};
use crate::render::{self, Page, escape};
use clap::{Args, ValueEnum};
use indicatif::{ProgressBar, ProgressStyle};
use std::path::PathBuf;
use std::time::Duration;

/// Measure how fast a disk syncs writes
///
/// Writes a temporary file to DIR and measures the latency of each fdatasync, like fio with --rw=write --ioengine=sync
/// --fdatasync=1 --bs=2300 --size=22m. Run it on the disk for the server's data. The measurement slows down a server
/// that uses the same disk. On ext4 and XFS the file has no name, so nothing is left behind even after kill -9. On
/// other file systems the file is .quorate-probe-* and is removed at the end and on Ctrl-C.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate probe disk /var/lib/etcd\n  \
    quorate probe disk /mnt/new --fail-on warning -o json\n\n\
    The limit is fsync_p99_warn from the config file, by default 10 ms.\n\n\
    Exit codes: 0 measured · 1 slower than the limit, with --fail-on warning · 2 a write failed, disk full, or \
    interrupted · 3 no disk was measured (tmpfs), with --fail-on warning · 64 usage")]
pub(in crate::cli) struct DiskArgs {
    /// Directory on the disk to measure
    #[arg(value_name = "DIR")]
    directory: PathBuf,
    /// Total size to write
    #[arg(long, default_value = "22MiB", value_parser = bytes, value_name = "SIZE")]
    size: u64,
    /// Size of each write
    #[arg(long, default_value = "2300", value_parser = bytes, value_name = "SIZE")]
    block: u64,
    /// Stop after this time
    #[arg(long = "max-time", default_value = "1m", value_parser = duration, value_name = "DURATION")]
    timeout: Duration,
    /// Fail if the disk is too slow
    ///
    /// warning: the exit code is 1 if the disk is slower than the limit. never: it is 0.
    #[arg(long, value_enum, default_value = "never", value_name = "SEVERITY", hide_possible_values = true)]
    fail_on: DiskFailOn,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
    /// Show what would be written; write nothing
    #[arg(long)]
    dry_run: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum DiskFailOn {
    Warning,
    Never,
}

fn bytes(text: &str) -> Result<u64, ErrorChain> {
    parse_bytes(text)
        .filter(|bytes| *bytes > 0)
        .ok_or_else(|| format_err!("give a size, for example 2300, 64k or 22MiB"))
}

/// Longest wait for one write and fdatasync beyond the time limit, before we stop waiting for the disk.
const HUNG_DISK_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) fn run(args: &DiskArgs, context: &Context) -> Result<u8, Failure> {
    crate::os::require_linux("probe disk", "it measures the system calls of a server on Linux")?;
    let plan = plan_measurement(args)?;
    let limit = settings::load_config(context)?.policy;
    if args.dry_run {
        return print_dry_run(&plan, context);
    }
    let taken_at = context.now();
    let measured = block_on(measure_disk(&plan, context))??;
    let report = measured.to_report(
        &plan,
        taken_at,
        limit.value(&FSYNC_P99_WARN),
        limit.value_origin(&FSYNC_P99_WARN),
    );
    context.answer(args.output, &report, |page| write_table(&report, page))?;
    if report.stopped == Some(DiskStopReason::Interrupted) {
        return Err(Failure::failed(format!(
            "interrupted after {} of {} samples",
            report.samples, report.planned
        )));
    }
    Ok(match (args.fail_on, report.verdict) {
        (DiskFailOn::Warning, DiskVerdict::Slow) => 1,
        (DiskFailOn::Warning, DiskVerdict::NoDisk) => 3,
        _ => 0,
    })
}

/// Upper limit of a block, which is kept in memory; real log appends are much smaller.
const MAX_BLOCK_BYTES: u64 = 64 << 20;

fn plan_measurement(args: &DiskArgs) -> Result<DiskPlan, Failure> {
    if args.block > MAX_BLOCK_BYTES {
        return Err(
            Failure::usage("--block is larger than 64 MiB").hint("a typical WAL write has a few kilobytes")
        );
    }
    if args.size < args.block {
        return Err(Failure::usage(format!("--size {} is smaller than --block {}", args.size, args.block))
            .hint("give a larger --size or a smaller --block"));
    }
    if !args.directory.is_dir() {
        return Err(Failure::usage(format!("{} is not a directory", args.directory.display()))
            .hint("give a directory on the disk to measure, for example the server's data directory"));
    }
    Ok(DiskPlan {
        directory: args.directory.clone(),
        block: args.block as usize,
        size: args.size,
        timeout: args.timeout,
    })
}

fn print_dry_run(plan: &DiskPlan, context: &Context) -> Result<u8, Failure> {
    let text = format!(
        "would write a temporary file of {} bytes in {}: {} writes of {} bytes with an fdatasync after each, for at \
         most {}, and remove it\n",
        plan.write_count() * plan.block as u64,
        escape(&plan.directory.display().to_string()),
        plan.write_count(),
        plan.block,
        humantime::format_duration(plan.timeout),
    );
    context.print(text.as_bytes())?;
    Ok(0)
}

/// Measures on a thread of its own, so that a hung disk is noticed here.
async fn measure_disk(plan: &DiskPlan, context: &Context) -> Result<DiskMeasurement, Failure> {
    interrupt::catch_ctrl_c_and_term();
    let bar = progress_bar(plan, context);
    let on_thread = plan.clone();
    let told = bar.clone();
    let work = tokio::task::spawn_blocking(move || {
        disk::run_disk_probe(&on_thread, interrupt::is_requested, |samples| told.set_position(samples))
    });
    let Ok(done) = tokio::time::timeout(plan.timeout.saturating_add(HUNG_DISK_TIMEOUT), work).await else {
        return Err(Failure::failed(format!(
            "the disk of {} did not finish one write and fdatasync in {}",
            plan.directory.display(),
            humantime::format_duration(HUNG_DISK_TIMEOUT),
        ))
        .hint("check the kernel log for I/O errors"));
    };
    bar.finish_and_clear();
    done.map_err(|error| Failure::failed(error).context("the measuring thread failed"))?.map_err(Into::into)
}

/// A bar on a terminal, one line elsewhere.
fn progress_bar(plan: &DiskPlan, context: &Context) -> ProgressBar {
    if !context.stderr_terminal {
        context.notify(&format!(
            "measuring {} fdatasyncs in {}",
            plan.write_count(),
            escape(&plan.directory.display().to_string())
        ));
        return ProgressBar::hidden();
    }
    let bar = yield_to_bar(ProgressBar::new(plan.write_count()));
    match ProgressStyle::with_template("{bar:40} {pos}/{len} fdatasyncs, {per_sec}, {eta} left") {
        Ok(style) => bar.with_style(style),
        Err(_) => bar,
    }
}

fn write_table(report: &DiskReport, page: &mut Page) {
    let filesystem = report.filesystem.map_or_else(String::new, |name| format!(" ({name})"));
    writeln!(page, "{}{filesystem}", escape(&report.directory));
    writeln!(
        page,
        "{} writes of {} bytes, each with fdatasync, in {}: {:.0} per second",
        report.samples,
        report.block_bytes,
        format_millis(report.duration_ms),
        report.iops,
    );
    if report.stopped.is_some() {
        writeln!(page, "stopped early: {} writes were planned", report.planned);
    }
    writeln!(page);
    render::write_latencies(&[("fdatasync", &report.fdatasync), ("write", &report.write)], page);
    writeln!(page, "\nfdatasync");
    render::write_histogram(&report.histogram, page);
    writeln!(page);
    if let Some(caution) = report.caution {
        page.paragraph(&format!("caution: {caution}"));
    }
    let (word, sentence) = describe_verdict(report);
    page.paragraph(&format!("{word}  {sentence}"));
    if report.verdict == DiskVerdict::NoDisk {
        return;
    }
    page.paragraph(&format!("limit: {}", escape(&report.limit_source)));
}

fn describe_verdict(report: &DiskReport) -> (&'static str, String) {
    let p99 = format_millis(report.fdatasync.p99_ms);
    let limit = format_millis(report.limit_ms);
    let few = if report.samples < 100 { " (the slowest sample: too few for a percentile)" } else { "" };
    match report.verdict {
        DiskVerdict::Ok => ("OK", format!("fdatasync p99 is {p99}{few} (limit {limit})")),
        DiskVerdict::Slow => (
            "SLOW",
            format!(
                "fdatasync p99 is {p99}{few} (limit {limit}): a slow disk causes missed heartbeats and leader changes"
            ),
        ),
        DiskVerdict::NoDisk => ("NO DISK", "the directory is not on a disk".to_owned()),
    }
}
