//! `quorate snapshot rebuild`: one moment of a repository as an ordinary snapshot.

use crate::advice::{QuorateCommand, advice};
use crate::cli::backup_source::{BackupReader, IdentityArgs, MomentArgs, NamedPlace};
use crate::cli::{Context, OutputFormat, files};
use crate::failure::Failure;
use crate::offline::SnapshotManifest;
use crate::render::{self, Page};
use crate::repository::{ClusterFilter, RebuiltMoment};
use crate::snapshot::SnapshotDestination;
use crate::value::{format_bytes, format_count, format_rfc3339};
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;
use std::path::PathBuf;

/// Write the snapshot of one moment of a repository
///
/// Takes the last full snapshot before the moment, and adds the changes that `quorate snapshot follow` has shipped. FILE is an
/// ordinary snapshot, not encrypted, with its manifest FILE.json. One of etcd has its leases, and is compared with the nearest
/// hash that the cluster has reported. No server is needed.
///
/// It never goes beyond the moment. If the repository has no changes up to it, the last moment before it is written, with a
/// warning that says how much earlier that is. `quorate snapshot list` shows what can be rebuilt.
#[derive(Debug, Args)]
#[command(mut_arg("to_time", |arg| arg.hide_short_help(false)), mut_arg("identity", |arg| arg.hide_short_help(false)))]
#[command(after_long_help = "Examples:\n  \
    quorate snapshot rebuild s3://backups/prod-etcd new.db --identity key.txt\n  \
    quorate snapshot rebuild /backup/etcd before.db --to-time 2026-03-01T14:03:00Z\n  \
    quorate snapshot rebuild prod-etcd before.db --to-revision 81234\n\n\
    Exit codes: 0 written and verified · 2 failed; no file was created · 4 refused: the file exists · 64 usage, or a wrong key")]
pub(in crate::cli) struct RebuildArgs {
    /// Directory, s3://BUCKET/PREFIX, or a cluster
    ///
    /// A cluster needs `snapshots` in the config file.
    #[arg(value_name = "REPOSITORY")]
    repository: PathBuf,
    /// New file; for ZooKeeper, a new directory
    #[arg(value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    moment: MomentArgs,
    #[command(flatten)]
    keys: IdentityArgs,
    /// Name or id of the cluster, if several share the repository
    #[arg(long, value_name = "NAME", hide_short_help = true)]
    cluster: Option<String>,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

/// `snapshot rebuild -o json`.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RebuildReport {
    /// `quorate.snapshot-rebuild/v1`.
    schema: &'static str,
    /// Where the snapshot is.
    path: String,
    /// `null` if one snapshot was given, and no repository.
    rebuilt: Option<RebuiltMoment>,
    /// The manifest.
    manifest: SnapshotManifest,
}

pub(super) fn run_rebuild(args: &RebuildArgs, context: &Context) -> Result<u8, Failure> {
    files::check_destination(&args.file, context)?;
    if args.file.symlink_metadata().is_ok() {
        return Err(Failure::refused(format!("{} exists", args.file.display())).hint("give a new name"));
    }
    let place = SnapshotDestination::File(args.file.clone());
    if !place.directory().is_dir() {
        return Err(Failure::usage(format!("there is no directory {}", place.directory().display()))
            .hint("create it first"));
    }
    place.check_writable(false)?;
    let named = NamedPlace::find(&args.repository, context)?;
    let mut reader = BackupReader::new(&args.keys, context)?;
    reader.cluster = args.cluster.as_deref().map_or(named.to_filter(), ClusterFilter::Named);
    reader.scratch = Some(place.directory());
    let repository = &named.path;
    if !crate::repository::needs_fetching(repository, context.now()) {
        let list = QuorateCommand::new("snapshot list").operand(repository.display().to_string());
        return Err(Failure::usage(format!(
            "{} is no repository: it has no snapshot that quorate has saved",
            repository.display()
        ))
        .hint(advice!("see {list}", list)));
    }
    let fetched = reader.fetch(repository, args.moment.to_moment(context)?)?;
    let manifest = crate::snapshot::place_fetched(&fetched.backup, &args.file, context.now())?;
    let report = RebuildReport {
        schema: "quorate.snapshot-rebuild/v1",
        path: args.file.display().to_string(),
        rebuilt: fetched.rebuilt,
        manifest,
    };
    context.answer(args.output, &report, |page| write_report(&report, page))
}

fn write_report(report: &RebuildReport, page: &mut Page) {
    page.field("written", &format!("{}  {}", report.path, format_bytes(report.manifest.content.size_bytes)));
    if let Some(rebuilt) = &report.rebuilt {
        page.field("moment", &format!("{}: {}", format_rfc3339(rebuilt.moment.time), rebuilt.distance));
        page.field("made of", &format!("{} and {}", rebuilt.base, format_count(rebuilt.changes, "change")));
        if let Some(revision) = rebuilt.hash_revision {
            page.field("hash", &format!("the same as the cluster had at revision {revision}"));
        }
    }
    render::write_content(&report.manifest, page);
}
