//! `quorate snapshot diff`: a file against another, or against a running cluster.

use crate::cli::backup_source::{
    BackupReader, DeclaredCluster, GivenTime, IdentityArgs, MomentArgs, NamedPlace, choose_moment,
    parse_position, parse_time,
};
use crate::cli::cluster_or_path::{CLUSTER_PREFIX, check_target_or_path};
use crate::cli::settings::{Settings, hide_argument, load_config, load_settings};
use crate::cli::{Context, OutputFormat, TargetArgs};
use crate::config::values::duration;
use crate::failure::{Failure, FailureKind};
use crate::offline::ClusterOrigin;
use crate::render;
use crate::repository::{Moment, needs_fetching};
use crate::snapshot::is_snapshot_directory;
use crate::snapshot_diff::{ComparedFile, DiffOptions, DiffVerdict, compare_files, compare_with_cluster};
use clap::Args;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Compare a snapshot with another one or with a cluster
///
/// Two snapshots: compares keys, values, leases and history; shows the number of differences by prefix and some keys,
/// never values. Of Consul, the key-value store is compared; of ZooKeeper, all nodes that are not ephemeral.
///
/// A cluster: shows which keys of the snapshot have been deleted or changed since. Any such key is a difference, and a new key is
/// not. For etcd, it also compares the data that each member had at the revision of the snapshot, unless the member has compacted
/// that revision.
///
/// With --from-time or --from-revision, it compares two moments of one repository; the second is that of
/// --to-time or --to-revision, or the newest.
#[derive(Debug, Args)]
#[command(mut_arg("all", hide_argument))]
#[command(
    override_usage = "quorate snapshot diff [OPTIONS] FILE FILE|TARGET\n       quorate snapshot diff [OPTIONS] REPOSITORY --from-time TIME",
    after_long_help = "Examples:\n  \
    quorate snapshot diff monday.db tuesday.db\n  \
    quorate snapshot diff backup.db prod-etcd\n  \
    quorate snapshot diff s3://backups/prod --from-time '1h ago'\n  \
    quorate snapshot diff backup.db --endpoints https://10.0.0.1:2379 \\\n    --cacert ca.pem\n\n\
    Exit codes: 0 equal · 1 different · 2 a file is damaged, or a member does not answer · 3 cannot be \
    compared · 64 usage, or not a snapshot"
)]
pub(in crate::cli) struct DiffArgs {
    /// Snapshot or repository
    #[arg(value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    target: TargetArgs,
    /// With a repository: the first moment, such as 2026-03-01T14:03:00Z or "10m ago"
    #[arg(long, value_name = "TIME", value_parser = parse_time, hide_short_help = true)]
    from_time: Option<GivenTime>,
    /// With a repository: the first revision, raft index or zxid
    #[arg(long, value_name = "N", value_parser = parse_position, hide_short_help = true)]
    from_revision: Option<i64>,
    #[command(flatten)]
    moment: MomentArgs,
    #[command(flatten)]
    keys: IdentityArgs,
    /// Number of keys to show
    #[arg(long, default_value = "20", value_name = "N")]
    examples: usize,
    /// Time limit for each member
    #[arg(long, default_value = "1m", value_parser = duration, value_name = "DURATION")]
    timeout: Duration,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

pub(super) fn run_diff(args: &DiffArgs, context: &Context) -> Result<u8, Failure> {
    let now = context.now();
    let (from, to) =
        (choose_moment(args.from_time, args.from_revision, now)?, args.moment.to_moment(context)?);
    let place = NamedPlace::find(&args.file, context)?;
    let is_backup = |path: &Path| path.is_file() || is_snapshot_directory(path) || needs_fetching(path, now);
    let other = match args.target.targets.as_slice() {
        [other] if is_path(other) || is_backup(other.as_ref()) => {
            if is_backup(other.as_ref()) && !other.contains('/') {
                check_target_or_path(other, &load_config(context)?, context)?;
            }
            Some(Path::new(other))
        }
        [] if from != Moment::Newest && args.target.endpoints.is_empty() => Some(place.path.as_path()),
        _ if to != Moment::Newest => {
            return Err(Failure::usage("--to-time and --to-revision are the moment of the second side")
                .hint("give the moment of the first one with --from-time or --from-revision"));
        }
        _ => None,
    };
    let mut reader = BackupReader::new(&args.keys, context)?;
    reader.cluster = place.to_filter();
    let read =
        |reader: &BackupReader<'_>, path: &Path, moment| ComparedFile::read(reader.fetch(path, moment)?, now);
    let report = match other {
        Some(other) => {
            compare_files(&read(&reader, &place.path, from)?, &read(&reader, other, to)?, args.examples)?
        }
        None => {
            let Settings { targets, .. } = load_settings(&args.target, context)?;
            let [target] = targets.as_slice() else {
                return Err(Failure::usage("snapshot diff compares with one cluster").hint("name one target"));
            };
            let own =
                DeclaredCluster::new(ClusterOrigin::from_target(target, &context.host_name()), context)?;
            let mut reader = reader;
            if !place.is_cluster() {
                reader.cluster = own.to_preference();
            }
            let options = DiffOptions {
                examples: args.examples,
                timeout: args.timeout,
                now,
                host_name: &context.host_name(),
                notify: &|line| context.notify(line),
            };
            compare_with_cluster(reader.fetch(&place.path, from)?, target, &options)?
        }
    };
    context.answer(args.output, &report, |page| render::write_snapshot_diff(&report, page))?;
    Ok(match report.verdict {
        DiffVerdict::Equal => 0,
        DiffVerdict::Different => 1,
        DiffVerdict::Incomparable => FailureKind::Undecided.exit_code(),
    })
}

fn is_path(text: &str) -> bool {
    !text.contains("://")
        && !text.starts_with(CLUSTER_PREFIX)
        && (text.contains('/') || text.ends_with(".db"))
}
