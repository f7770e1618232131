//! `quorate snapshot verify` and `inspect`: files of any system, read completely.

use crate::advice::{QuorateCommand, advice};
use crate::cli::backup_source::{BackupReader, IdentityArgs, MomentArgs, NamedPlace};
use crate::cli::inspect::{print_files, read_all_files, suggest_salvage, verdict_exit_code};
use crate::cli::{Context, OutputFormat};
use crate::facts::FileFacts;
use crate::failure::Failure;
use crate::offline::{FilesReport, SnapshotReport};
use crate::render::FilesDetail;
use crate::repository::{BackupInUse, Repository, Tolerance};
use clap::Args;
use std::path::PathBuf;

/// Verify a snapshot: digest, all pages, all records
///
/// Reads a snapshot or data directory of etcd, ZooKeeper, Consul or Vault completely and changes nothing. The checks on this
/// machine remember the result. For etcd, also
/// shows what else a restore brings back: alarms, users, leases, and the encryption keys that Kubernetes needs.
///
/// A snapshot inside gzip, zstd, zip or tar is unpacked in $TMPDIR, and removed again. So is one that is encrypted
/// (--identity) or in a bucket. Of a repository, the newest moment is rebuilt and verified. It counts as damaged if an
/// object that it needs is missing or unreadable; such objects of other moments are named in warnings.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate snapshot verify backup.db\n  \
    quorate snapshot verify backup.db -o json | jq '.revision, .keys'\n  \
    quorate snapshot verify consul.snap\n  \
    quorate snapshot verify s3://backups/prod-etcd --identity key.txt\n  \
    quorate snapshot verify /var/lib/zookeeper\n\n\
    Exit codes: 0 valid · 2 damaged · 3 not completely readable · 64 not a snapshot")]
pub(in crate::cli) struct VerifyArgs {
    #[command(flatten)]
    read: ReadArgs,
}

/// Show the content of a snapshot: members, keys, users, alarms
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate snapshot inspect backup.db\n  \
    quorate snapshot inspect backup.db -o json | jq '.prefixes'\n\n\
    Exit codes: 0 valid · 2 damaged · 3 not completely readable · 64 not a snapshot")]
pub(in crate::cli) struct InspectArgs {
    #[command(flatten)]
    read: ReadArgs,
}

#[derive(Debug, Args)]
struct ReadArgs {
    /// Snapshot, database, data directory or repository; - is standard input
    #[arg(value_name = "PATH")]
    path: PathBuf,
    /// Log directory, if it is separate
    ///
    /// The value of --wal-dir (etcd) or dataLogDir (ZooKeeper).
    #[arg(long, value_name = "DIR", hide_short_help = true)]
    wal_dir: Option<PathBuf>,
    #[command(flatten)]
    keys: IdentityArgs,
    #[command(flatten)]
    moment: MomentArgs,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

pub(super) fn run_verify(args: &VerifyArgs, context: &Context) -> Result<u8, Failure> {
    let schema = "quorate.snapshot-verify/v1";
    verify_files(&args.read, schema, FilesDetail::Summary, context)
}

pub(super) fn run_inspect(args: &InspectArgs, context: &Context) -> Result<u8, Failure> {
    let schema = "quorate.snapshot-inspect/v1";
    verify_files(&args.read, schema, FilesDetail::Full, context)
}

/// `etcd_schema` is the name of the document for files of etcd.
fn verify_files(
    args: &ReadArgs,
    etcd_schema: &'static str,
    detail: FilesDetail,
    context: &Context,
) -> Result<u8, Failure> {
    let now = context.now();
    let verifies = matches!(detail, FilesDetail::Summary);
    let place = NamedPlace::find(&args.path, context)?;
    let mut reader = BackupReader::new(&args.keys, context)?;
    reader.cluster = place.to_filter();
    if verifies {
        reader.tolerance = Tolerance::Undamaged;
    }
    // What is read of a repository is remembered where it is fetched.
    let in_use = BackupInUse::find(&place.path, &context.repository_access());
    let fetched = reader.fetch(&place.path, args.moment.to_moment(context)?)?;
    let files = read_all_files(&fetched.backup, args.wal_dir.as_deref(), now)?;
    if let Some(in_use) = in_use.filter(|_| fetched.rebuilt.is_none() && files.contents().is_backup) {
        in_use.remember_files(&files);
    }
    let document = match &files {
        FileFacts::Etcd(files) => FilesReport::Snapshot(Box::new(SnapshotReport::new(etcd_schema, files))),
        _ => FilesReport::new(&files, now),
    };
    print_files(&files, &document, detail, args.output, context)?;
    if fetched.rebuilt.is_none() {
        suggest_salvage(&files, args.wal_dir.as_deref(), context);
    }
    if verifies && fetched.rebuilt.is_some() {
        warn_about_defects(&place, context)?;
    }
    Ok(verdict_exit_code(files.verdict()))
}

fn warn_about_defects(place: &NamedPlace, context: &Context) -> Result<(), Failure> {
    const MOST_NAMED: usize = 5;
    let repository = Repository::open(&place.path, &context.repository_access())?;
    let defects =
        repository.read_coverage(&repository.read_snapshots(context.now())?, place.to_filter())?.defects;
    defects.iter().take(MOST_NAMED).for_each(|defect| context.notify(&format!("warning: {defect}")));
    if defects.len() > MOST_NAMED {
        let list = QuorateCommand::new("snapshot list").operand(repository.place());
        context.advise(&advice!(
            "hint: {list} shows {more} more",
            list,
            more = (defects.len() - MOST_NAMED).to_string()
        ));
    }
    Ok(())
}
