//! `quorate snapshot list`: the snapshots in a directory or a bucket, and the moments that can be rebuilt.

use crate::cli::settings::load_config;
use crate::cli::{Context, OutputFormat};
use crate::failure::Failure;
use crate::render::{self, Page, escape};
use crate::repository::{Repository, Span};
use crate::snapshot::StoredSnapshot;
use crate::value::format_rfc3339;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;
use std::path::{Path, PathBuf};

/// List the snapshots in a directory or a bucket
///
/// Recognises snapshots by their first bytes, also in subdirectories and inside gzip, zstd, zip and tar. VERIFIED means that the snapshot was verified when it was saved and
/// still has the same length. `quorate snapshot verify` reads it again.
///
/// Where `quorate snapshot follow` writes, it also shows the spans in which any moment can be rebuilt, and the gaps between them.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate snapshot list /var/backups/etcd\n  \
    quorate snapshot list /backup -o json | jq '.snapshots[0].age_seconds'\n\n\
    Exit codes: 0 listed · 2 the directory cannot be read · 64 usage")]
pub(in crate::cli) struct ListArgs {
    /// Directory, s3://BUCKET/PREFIX, or a cluster
    ///
    /// A cluster needs `snapshots` in the config file.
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
    /// Manifests without a snapshot.
    pub(crate) orphans: Vec<String>,
    /// Other entries of the directory, each as `NAME (what it is)`.
    pub(crate) passed_over: Vec<String>,
    /// Times in which any moment can be rebuilt, the oldest first.
    pub(crate) spans: Vec<Span>,
}

/// A directory wins over a cluster of the same name.
pub(super) fn find_repository(given: &Path, context: &Context) -> PathBuf {
    let declared = || load_config(context).ok()?.clusters.remove(given.to_str()?)?.snapshots;
    (!given.exists()).then(declared).flatten().unwrap_or_else(|| given.to_owned())
}

pub(super) fn run_list(args: &ListArgs, context: &Context) -> Result<u8, Failure> {
    let repository = Repository::open(&find_repository(&args.dir, context), &context.repository_access())?;
    let (store, others) = repository.read_all(context.now())?;
    let others = others?;
    let report = ListReport {
        schema: "quorate.snapshot-list/v1",
        dir: store.dir.display().to_string(),
        spans: repository.list_spans(&store)?,
        snapshots: store.list_with(others.snapshots),
        orphans: store.orphans,
        passed_over: others.passed_over,
    };
    context.answer(args.output, &report, |page| write_list_report(&report, page))
}

fn write_list_report(report: &ListReport, page: &mut Page) {
    const MAX_PASSED_OVER: usize = 5;
    match report.snapshots.is_empty() {
        true => writeln!(page, "There is no snapshot in {}", escape(&report.dir)),
        false => render::write_stored_snapshots(&report.snapshots, page),
    }
    write_spans(&report.spans, page);
    let shown = page.visible_rows(report.passed_over.len(), MAX_PASSED_OVER);
    for entry in &report.passed_over[..shown] {
        page.field("passed over", entry);
    }
    page.more_rows(report.passed_over.len() - shown, "files");
}

fn write_spans(spans: &[Span], page: &mut Page) {
    if !spans.is_empty() {
        writeln!(page);
    }
    for (at, span) in spans.iter().enumerate() {
        let (from, to) = (format_rfc3339(span.from.time), format_rfc3339(span.to.time));
        let before =
            spans[..at].iter().filter(|other| other.cluster == span.cluster).map(|other| other.to.time).max();
        if let Some(end) = before.filter(|end| *end < span.from.time) {
            page.field("gap", &format!("{} to {from}", format_rfc3339(end)));
        }
        page.field(
            "any moment",
            &format!("{from} to {to}: {}, {} to {}", span.cluster, span.from.position, span.to.position),
        );
    }
}
