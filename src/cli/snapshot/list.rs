//! `quorate snapshot list`: the snapshots in a directory or a bucket, and the moments that can be rebuilt.

use super::owners::{SnapshotOwner, list_owners};
use crate::cli::backup_source::NamedPlace;
use crate::cli::{Context, OutputFormat};
use crate::failure::Failure;
use crate::render::{self, Page, escape};
use crate::repository::{CoveredSpan, Fall, Repository, Span, SpanKind};
use crate::snapshot::StoredSnapshot;
use crate::value::format_rfc3339;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;
use std::path::PathBuf;

/// List the snapshots in a directory or a bucket
///
/// Recognises snapshots by their first bytes, also in subdirectories and inside gzip, zstd, zip and tar. VERIFIED means that the snapshot was verified when it was saved and
/// still has the same length. `quorate snapshot verify` reads it again. The lines below the table describe the cluster of each snapshot.
///
/// Where `quorate snapshot follow` writes, it also shows what can be rebuilt: any moment; only a revision, because the changes were
/// shipped late; or nothing but the full snapshots, because of a gap or of an object that is missing or unreadable. With the name of a
/// cluster, other clusters in the same place are left out.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate snapshot list /var/backups/etcd\n  \
    quorate snapshot list /backup -o json | jq '.snapshots[0].age_seconds'\n\n\
    Exit codes: 0 listed · 2 the directory cannot be read · 64 usage")]
pub(in crate::cli) struct ListArgs {
    /// Directory, s3://BUCKET/PREFIX, or a cluster
    ///
    /// A cluster needs `snapshots` in the config file. If a directory has its name, write cluster:NAME or ./NAME.
    #[arg(value_name = "DIR", default_value = ".")]
    dir: PathBuf,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

/// `snapshot list -o json`.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ListReport {
    /// `quorate.snapshot-list/v1`.
    pub(crate) schema: &'static str,
    /// The directory.
    pub(crate) dir: String,
    /// The newest first; those without manifest last.
    pub(crate) snapshots: Vec<StoredSnapshot>,
    /// Whose the snapshots are.
    pub(crate) owners: Vec<SnapshotOwner>,
    /// Manifests without a snapshot.
    pub(crate) orphans: Vec<String>,
    /// Other entries of the directory, each as `NAME (what it is)`.
    pub(crate) passed_over: Vec<String>,
    /// Times in which any moment can be rebuilt, the oldest first.
    pub(crate) spans: Vec<Span>,
    /// The same times and those between them, each with what can be rebuilt; the oldest first.
    pub(crate) coverage: Vec<CoveredSpan>,
    /// Where a cluster has lost its data, the oldest first.
    pub(crate) falls: Vec<Fall>,
}

pub(super) fn run_list(args: &ListArgs, context: &Context) -> Result<u8, Failure> {
    let place = NamedPlace::find_directory(&args.dir, context)?;
    let repository = Repository::open(&place.path, &context.repository_access())?;
    let (store, others) = repository.read_all(context.now())?;
    let others = others?;
    let coverage = repository.read_coverage(&store, place.to_filter())?;
    let is_other = |kept: &&StoredSnapshot| {
        place.is_cluster() && kept.manifest.is_some() && !coverage.files.contains(&kept.file)
    };
    let foreign: Vec<&StoredSnapshot> = store.kept.iter().filter(is_other).collect();
    let mut snapshots = store.list_with(others.snapshots);
    snapshots.retain(|kept| foreign.iter().all(|other| other.file != kept.file));
    let foreign = foreign
        .iter()
        .filter_map(|kept| Some(format!("{} (of {})", kept.file, kept.manifest.as_ref()?.cluster)));
    let report = ListReport {
        schema: "quorate.snapshot-list/v1",
        dir: store.dir.display().to_string(),
        owners: list_owners(&repository, &snapshots, context.now()),
        snapshots,
        passed_over: others.passed_over.into_iter().chain(foreign).collect(),
        orphans: store.orphans,
        spans: coverage.exact,
        coverage: coverage.spans,
        falls: coverage.falls,
    };
    context.answer(args.output, &report, |page| write_list_report(&report, page))
}

fn write_list_report(report: &ListReport, page: &mut Page) {
    const MAX_PASSED_OVER: usize = 5;
    let find_number = |file: &String| {
        let at = report.owners.iter().position(|owner| owner.files.contains(file))?;
        (report.owners.len() > 1).then_some(at + 1)
    };
    match report.snapshots.is_empty() {
        true => writeln!(page, "There is no snapshot in {}", escape(&report.dir)),
        false => render::write_stored_snapshots(&report.snapshots, &find_number, page),
    }
    for (at, owner) in report.owners.iter().enumerate() {
        let label =
            if report.owners.len() > 1 { format!("cluster #{}", at + 1) } else { "cluster".to_owned() };
        page.field(&label, &owner.cluster);
    }
    write_coverage(report, page);
    for name in &report.orphans {
        page.field("MISSING", &format!("the snapshot of {name}"));
    }
    let shown = page.visible_rows(report.passed_over.len(), MAX_PASSED_OVER);
    for entry in &report.passed_over[..shown] {
        page.field("skipped", entry);
    }
    page.more_rows(report.passed_over.len() - shown, "files");
}

fn write_coverage(report: &ListReport, page: &mut Page) {
    if !report.coverage.is_empty() || !report.falls.is_empty() {
        writeln!(page);
    }
    for span in &report.coverage {
        let (from, to) = (format_rfc3339(span.from.time), format_rfc3339(span.to.time));
        let mut text =
            format!("{from} to {to}: {}, {} to {}", span.cluster, span.from.position, span.to.position);
        let (label, remark) = match span.kind {
            SpanKind::Exact => ("any moment", None),
            SpanKind::CaughtUp => ("caught up", Some("any revision, but no time".to_owned())),
            SpanKind::Missing => ("MISSING", Some(span.describe_objects())),
            SpanKind::Unreadable => ("UNREADABLE", Some(span.describe_objects())),
            SpanKind::NotShipped => ("gap", None),
        };
        let fall = span.fall.as_ref().map(|_| "after a loss of data".to_owned());
        remark.into_iter().chain(fall).for_each(|remark| text = format!("{text}; {remark}"));
        page.field(label, &text);
    }
    for fall in &report.falls {
        let (from, to) = (format_rfc3339(fall.before.time), format_rfc3339(fall.after.time));
        page.field("data lost", &format!("between {from} and {to}: {}, {}", fall.cluster, fall.what));
    }
}
