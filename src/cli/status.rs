//! `quorate status`: the member table, once or again and again.

use super::settings::load_settings;
use super::{Context, OutputFormat, TargetArgs, block_on};
use crate::backend::fleet::observe_fleet;
use crate::backend::{Backend, ObserveOptions, Occasion};
use crate::config::values::duration;
use crate::error::{ErrorChain, format_err};
use crate::facts::Facts;
use crate::failure::Failure;
use crate::fleet::observe_each_cluster;
use crate::render::{self, Page, Style};
use crate::report::status::{ClusterStatus, StatusReport};
use clap::Args;
use std::collections::BTreeMap;
use std::io;
use std::time::Duration;
use tokio::signal::unix::{SignalKind, signal};

/// Show members: role, version, lag, fsync, certificates
///
/// Reads only. Of all checks, it runs only the one for the quorum.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate status prod-etcd\n  \
    quorate status etcd://10.0.0.1:2379 --watch\n  \
    quorate status --all -o json\n  \
    quorate status prod-etcd --watch=10s -o json | jq -c '.clusters[].quorum'\n\n\
    Exit codes: 0 all clusters have a quorum · 2 a cluster lost its quorum · 3 the quorum of a cluster is \
    unknown · 64 usage or configuration")]
pub(super) struct StatusArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
    /// Time limit for each update [default: 2s; forwarded: 5s]
    ///
    /// Connections are forwarded to pods, to containers and through tunnels.
    #[arg(long, value_parser = duration, value_name = "DURATION")]
    timeout: Option<Duration>,
    /// Repeat at this interval [2s if omitted]
    ///
    /// With -o json, each update is one line.
    #[arg(long, value_name = "DURATION", num_args = 0..=1, require_equals = true, default_missing_value = "2s",
        value_parser = interval)]
    watch: Option<Duration>,
    /// With --watch: stop after N updates
    #[arg(long, value_name = "N", requires = "watch", value_parser = clap::value_parser!(u64).range(1..))]
    count: Option<u64>,
}

impl StatusArgs {
    pub(super) fn is_watch(&self) -> bool {
        self.watch.is_some()
    }
}

/// Shorter intervals would be a load test of the servers.
const MIN_INTERVAL: Duration = Duration::from_millis(100);

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(2);

fn interval(text: &str) -> Result<Duration, ErrorChain> {
    let too_short = humantime::parse_duration(text).is_ok_and(|interval| interval < MIN_INTERVAL);
    if too_short { Err(format_err!("write 100ms or more")) } else { duration(text) }
}

pub(super) fn run(args: &StatusArgs, context: &Context) -> Result<u8, Failure> {
    let settings =
        load_settings(&TargetArgs { search_timeout: args.timeout, ..args.target.clone() }, context)?;
    let backends = settings.open_backends()?;
    let declared = |name: &String| settings.config.clusters.get(name)?.gate.timeout;
    let usual = settings
        .targets
        .iter()
        .map(|target| declared(&target.name).unwrap_or(target.extend_timeout(DEFAULT_TIMEOUT)))
        .max();
    let args = &StatusArgs { timeout: args.timeout.or(usual), target: args.target.clone(), ..*args };
    let style = context.style();
    let Some(interval) = args.watch else {
        let options = observe_options(args, context);
        let mut fleet = Fleet::default();
        let backends = backends.into_iter().map(|backend| (backend, options.timeout)).collect();
        observe_each_cluster(backends, &options, Vec::new(), |index, facts, _| {
            fleet.add(index, &facts, options.now);
            Ok(())
        })?;
        let report = fleet.into_report(options.now);
        context.print(&render_report(&report, args.output, style, false)?)?;
        return Ok(report.exit_code());
    };
    let screen = context.stdout_terminal && !context.is_dumb_terminal() && args.output == OutputFormat::Table;
    if screen {
        context.print_raw(HIDE_CURSOR)?;
    }
    let watched = block_on(watch_status(args, interval, &backends, style, screen, context));
    if screen {
        context.print_raw(SHOW_CURSOR)?;
    }
    watched?
}

fn observe_options(args: &StatusArgs, context: &Context) -> ObserveOptions {
    ObserveOptions {
        timeout: args.timeout.unwrap_or(DEFAULT_TIMEOUT),
        deep: false,
        for_checks: true,
        occasion: Occasion::Poll,
        window: None,
        state_dir: context.state_dir(),
        now: context.now(),
    }
}

async fn observe_status(args: &StatusArgs, backends: &[Box<dyn Backend>], context: &Context) -> StatusReport {
    let options = observe_options(args, context);
    let mut fleet = Fleet::default();
    let add = |index, mut facts| {
        crate::quorum::mark_vouched_members(&mut facts);
        fleet.add(index, &facts, options.now);
    };
    observe_fleet(backends, &options, add).await;
    fleet.into_report(options.now)
}

/// Clusters in the order of the targets. Their facts are not kept.
#[derive(Default)]
struct Fleet {
    clusters: BTreeMap<usize, ClusterStatus>,
    duration_ms: f64,
}

impl Fleet {
    fn add(&mut self, index: usize, facts: &Facts, began: jiff::Timestamp) {
        self.duration_ms = self.duration_ms.max(facts.milliseconds_since(began));
        self.clusters.insert(index, ClusterStatus::new(facts));
    }

    fn into_report(self, began: jiff::Timestamp) -> StatusReport {
        StatusReport::new(began, self.duration_ms, self.clusters.into_values().collect())
    }
}

fn render_report(
    report: &StatusReport,
    output: OutputFormat,
    style: Style,
    stream: bool,
) -> io::Result<Vec<u8>> {
    Page::draw(style, |page| match output {
        OutputFormat::Json if stream => page.json_line(report),
        OutputFormat::Json => page.json(report),
        OutputFormat::Table => render::write_status(report, page),
    })
}

const HIDE_CURSOR: &[u8] = b"\x1b[?25l";
const SHOW_CURSOR: &[u8] = b"\x1b[?25h";

/// Runs until interrupted or until `--count` updates; returns the exit code of the last one.
async fn watch_status(
    args: &StatusArgs,
    interval: Duration,
    backends: &[Box<dyn Backend>],
    style: Style,
    screen: bool,
    context: &Context,
) -> Result<u8, Failure> {
    let mut interrupted = signal(SignalKind::interrupt())?;
    let mut terminated = signal(SignalKind::terminate())?;
    let mut resized = signal(SignalKind::window_change())?;
    let mut ticks = tokio::time::interval(interval);
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let mut last = None;
    let mut updates = 0;
    while args.count.is_none_or(|count| updates < count) {
        let report = tokio::select! {
            report = async { ticks.tick().await; observe_status(args, backends, context).await } => Some(report),
            _ = resized.recv() => None,
            _ = interrupted.recv() => break,
            _ = terminated.recv() => break,
        };
        updates += u64::from(report.is_some());
        let Some(report) = report.or(last.take()) else { continue };
        if screen {
            context.print_raw_part(&render_screen(&report, style, interval, context)?)?;
        } else {
            context.print_part(&separate_documents(
                render_report(&report, args.output, style, true)?,
                updates,
                args.output,
            ))?;
        }
        last = Some(report);
    }
    Ok(last.map_or(0, |report| report.exit_code()))
}

/// One screen, as large as the terminal is now.
fn render_screen(
    report: &StatusReport,
    style: Style,
    interval: Duration,
    context: &Context,
) -> io::Result<Vec<u8>> {
    let window = context.terminal_size();
    let style = Style { width: window.map(|(columns, _)| columns).or(style.width), ..style };
    let drawn = render_report(report, OutputFormat::Table, style, true)?;
    Ok(redraw_screen(&context.escape_output(&drawn), interval, window.map_or(usize::MAX, |(_, rows)| rows)))
}

/// Draws over the previous output line by line, so that nothing flickers, then clears the rest. Output that is too
/// long for the window is cut at its end, because the verdict is at the top.
fn redraw_screen(drawn: &[u8], interval: Duration, rows: usize) -> Vec<u8> {
    let lines: Vec<&[u8]> = drawn.trim_ascii_end().split(|byte| *byte == b'\n').collect();
    // Two lines for the footer; the cursor waits on the last one.
    let room = rows.saturating_sub(3).max(1);
    let (shown, cut) = lines.split_at(lines.len().min(room));
    let every = humantime::format_duration(interval);
    let below = match cut.len() {
        0 => format!("\x1b[K\nevery {every} · Ctrl-C ends"),
        more => format!("… {more} more lines: make the window taller\x1b[K\nevery {every} · Ctrl-C ends"),
    };
    let mut screen = b"\x1b[H".to_vec();
    for line in shown.iter().chain([&below.as_bytes()]) {
        screen.extend_from_slice(line);
        screen.extend_from_slice(b"\x1b[K\n");
    }
    screen.extend_from_slice(b"\x1b[J");
    screen
}

fn separate_documents(drawn: Vec<u8>, updates: u64, output: OutputFormat) -> Vec<u8> {
    let gap: &[u8] = if updates > 1 && output == OutputFormat::Table { b"\n" } else { b"" };
    [gap, &drawn].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_picture_fits_its_window_and_keeps_its_top() {
        let drawn = (0..20).map(|n| format!("line {n}\n")).collect::<String>();
        let screen = |rows| {
            let bytes = redraw_screen(drawn.as_bytes(), Duration::from_secs(2), rows);
            String::from_utf8(bytes).expect("text").replace("\x1b[K", "")
        };
        let (whole, cut) = (screen(23), screen(10));
        assert!(whole.contains("line 19\n\nevery 2s · Ctrl-C ends\n"), "{whole}");
        assert!(whole.matches('\n').count() < 23 && cut.matches('\n').count() < 10, "nothing scrolls");
        assert!(cut.contains("line 6\n… 13 more lines: make the window taller"), "{cut}");
        assert!(cut.starts_with("\x1b[Hline 0\n") && !cut.contains("line 7"), "{cut}");
    }
}
