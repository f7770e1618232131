//! `quorate inspect`: what is on a disk, server or no server.

pub(super) mod consul;
mod server_log;
mod zookeeper;

use super::backup_source::{BackupReader, IdentityArgs};
use super::{Context, OutputFormat};
use crate::advice::{Advice, QuorateCommand};
use crate::discovery::data_dir::find_foreign_dir;
use crate::error::{ErrorChain, format_err};
use crate::facts::{BackendKind, FileFacts, FilesVerdict, Reason, ReasonKind};
use crate::failure::{Failure, FailureKind};
use crate::format::signature::Signature;
use crate::offline::{
    self, EntryDetail, FilesReport, LogLine, Playback, PossibleLoss, ReadOptions, SurvivorsReport,
    describe_entry, rank_copies, writes_prefix,
};
use crate::profile::SnapshotFormat;
use crate::quote::command_line;
use crate::render::{self, FilesDetail, Page, escape};
use crate::snapshot::OpenedBackup;
use crate::snapshot::salvage::name_salvaged_file;
use clap::Args;
use std::path::{Path, PathBuf};

/// Read data directories, logs and snapshots offline
///
/// Changes nothing and takes no lock, so a server may be running on the files.
///
/// etcd: data directories, logs, snapshots and databases. --log prints the write-ahead log; --survivors ranks
/// several copies for a recovery. ZooKeeper: data directories, snapshots and transaction logs, with what a server
/// loads when it starts and what it loses; give its zoo.cfg to check that file too. Consul and Vault: snapshots and data
/// directories; secrets are counted, never shown. Files inside gzip, zstd, zip or tar are unpacked in $TMPDIR, and
/// removed again.
///
/// Given the text log of a server, or - for standard input, it names why the last run failed, groups the warnings
/// and errors, and shows a timeline. Give the logs of all members, also rotated ones, to see the cause of each election.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate inspect /var/lib/etcd\n  \
    quorate inspect /var/lib/etcd --wal-dir /mnt/wal -o json | jq '.log.last'\n  \
    quorate inspect backup.db\n  \
    journalctl -u etcd | quorate inspect -\n  \
    quorate inspect n1/etcd.log* n2/etcd.log* n3/etcd.log*\n  \
    quorate inspect consul.snap -o json | jq '.snapshot.records'\n  \
    quorate inspect /opt/consul/data --log --type register\n  \
    quorate inspect /var/lib/etcd --log --from-index 1200 --prefix /registry/\n  \
    quorate inspect /var/lib/etcd --log --type conf-change -o json\n  \
    quorate inspect --survivors n1/etcd n2/etcd\n  \
    quorate inspect /var/lib/zookeeper --wal-dir /mnt/txnlog\n  \
    quorate inspect /etc/zookeeper/conf/zoo.cfg\n  \
    quorate inspect /var/lib/zookeeper --log --from-index 0x500000000\n\n\
    Exit codes: 0 read completely and undamaged · 2 damaged, or a log with a cause · 3 not read completely, a log without a known cause, or (with --survivors) \
    unknown number of voters, or only copies of removed members · 64 usage, or unknown kind of file")]
pub(super) struct InspectArgs {
    /// Data directory, log, snapshot, database file, zoo.cfg, or text logs of servers
    #[arg(required = true, value_name = "PATH")]
    paths: Vec<PathBuf>,
    /// Log directory, if it is separate
    ///
    /// The value of --wal-dir (etcd) or dataLogDir (ZooKeeper).
    #[arg(long, value_name = "DIR", conflicts_with = "survivors")]
    wal_dir: Option<PathBuf>,
    /// Print the log, entry by entry
    #[arg(long)]
    log: bool,
    /// With --log: first index or zxid
    #[arg(long = "from-index", value_name = "INDEX", requires = "log", default_value_t = 0, hide_default_value = true,
          value_parser = parse_index)]
    from: u64,
    /// With --log: last index or zxid
    #[arg(long = "to-index", value_name = "INDEX", requires = "log", value_parser = parse_index)]
    to: Option<u64>,
    /// With --log: only keys with this prefix
    ///
    /// Also shows entries that may write such a key, for example a range deletion.
    #[arg(long = "prefix", value_name = "PREFIX", requires = "log")]
    key: Option<String>,
    /// With --log: only entries of these types
    #[arg(
        long = "type",
        value_name = "TYPE",
        requires = "log",
        value_delimiter = ',',
        value_parser = OPERATION_NAMES,
        hide_short_help = true,
    )]
    types: Vec<String>,
    /// With --log: also show the first 256 bytes of each value; values may be secrets
    #[arg(long, requires = "log", hide_short_help = true)]
    values: bool,
    /// Rank copies of one cluster for a recovery
    ///
    /// Shows which copy to recover from, and which entries may be lost.
    #[arg(long, conflicts_with = "log")]
    survivors: bool,
    /// With --survivors: number of voters in the cluster, if the copies do not contain it
    #[arg(
        long,
        value_name = "N",
        requires = "survivors",
        value_parser = clap::value_parser!(u16).range(1..),
        hide_short_help = true,
    )]
    voters: Option<u16>,
    #[command(flatten)]
    keys: IdentityArgs,
    /// Output: table or json
    ///
    /// With --log, JSON has one entry per line.
    #[arg(long, short, value_enum, default_value_t, value_name = "FORMAT", hide_possible_values = true)]
    output: OutputFormat,
}

/// Names of operations, as in the output.
const OPERATION_NAMES: [&str; 34] = [
    "put",
    "delete",
    "txn",
    "range",
    "compaction",
    "lease-grant",
    "lease-revoke",
    "lease-checkpoint",
    "conf-change",
    "member-attributes",
    "cluster-version",
    "alarm",
    "auth",
    "downgrade",
    "v2",
    "empty",
    // ZooKeeper's operations.
    "create-session",
    "close-session",
    "create",
    "create-ephemeral",
    "create-container",
    "create-ttl",
    "delete-container",
    "set-data",
    "set-acl",
    "check",
    "reconfig",
    "multi",
    "error",
    // Consul's operations.
    "kvs",
    "register",
    "deregister",
    "session",
    "configuration",
];

/// An index in decimal, or a zxid in hex as ZooKeeper prints it.
pub(super) fn parse_index(text: &str) -> Result<u64, ErrorChain> {
    let number = match text.strip_prefix("0x") {
        Some(hex) => u64::from_str_radix(hex, 16),
        None => text.parse(),
    };
    number.map_err(|error| format_err!("{error}: write a number such as 1200, or 0x500000001"))
}

pub(super) fn run(args: &InspectArgs, context: &Context) -> Result<u8, Failure> {
    if args.survivors {
        return rank_survivors(args, context);
    }
    if !args.log
        && args.wal_dir.is_none()
        && let Some(code) = server_log::inspect_server_logs(&args.paths, args.output, context)?
    {
        return Ok(code);
    }
    let [path] = args.paths.as_slice() else {
        return Err(Failure::usage("several paths")
            .hint("give one path or only text logs, or add --survivors to compare copies of one cluster"));
    };
    let backup = BackupReader::new(&args.keys, context)?.open(path)?;
    if !args.log {
        return inspect_files(args, path, &backup, context);
    }
    if args.to.is_some_and(|to| to < args.from) {
        return Err(Failure::usage("--to-index is below --from-index"));
    }
    let played = match offline::detect_backend(backup.path()) {
        Some(BackendKind::Consul | BackendKind::Vault) => consul::play_back_log(args, backup.path(), context),
        Some(BackendKind::Zookeeper) => zookeeper::play_back_log(args, backup.path(), context),
        Some(BackendKind::Etcd) | None => play_back_log(args, backup.path(), context),
    };
    played.map_err(|failure| backup.relabel_failure(failure))
}

fn inspect_files(
    args: &InspectArgs,
    path: &Path,
    backup: &OpenedBackup,
    context: &Context,
) -> Result<u8, Failure> {
    let now = context.now();
    let files = read_all_files(backup, args.wal_dir.as_deref(), now)?;
    print_files(&files, &FilesReport::new(&files, now), FilesDetail::Full, args.output, context)?;
    warn_about_owner(path, context);
    suggest_salvage(&files, args.wal_dir.as_deref(), context);
    Ok(verdict_exit_code(files.verdict()))
}

/// Sound files are of no use to a server that may not open them.
pub(super) fn warn_about_owner(path: &Path, context: &Context) {
    let Some((foreign, user)) = find_foreign_dir(path) else { return };
    let chown = command_line("chown -R", &[&user.to_string(), &path.display().to_string()]);
    context.notify(&format!(
        "warning: {} has another owner than the data directory. A server that runs as user {user} cannot open it.\n\
         hint: if that is the server's user: `{chown}`",
        foreign.display()
    ));
}

/// Reads files of any system. `log_dir` is refused where it has no meaning.
pub(super) fn read_all_files(
    backup: &OpenedBackup,
    log_dir: Option<&Path>,
    now: jiff::Timestamp,
) -> Result<FileFacts, Failure> {
    if log_dir.is_some()
        && offline::detect_backend(backup.path()).is_some_and(|backend| !backend.profile().files.has_log_dir)
    {
        return Err(reject_for_consul("--wal-dir"));
    }
    Ok(backup.relabel(backup.read_files(ReadOptions { log_dir, now })?))
}

pub(super) fn verdict_exit_code(verdict: FilesVerdict) -> u8 {
    match verdict {
        FilesVerdict::Sound => 0,
        FilesVerdict::Damaged => FailureKind::Failed.exit_code(),
        FilesVerdict::Undecided => FailureKind::Undecided.exit_code(),
    }
}

/// Prints the content of files, and what to type next if some data could not be read.
pub(super) fn print_files(
    files: &FileFacts,
    document: &FilesReport<'_>,
    detail: FilesDetail,
    output: OutputFormat,
    context: &Context,
) -> Result<(), Failure> {
    context.answer(output, document, |page| render::write_files(files, detail, page))?;
    print_hints(&files.unread_reasons(), context);
    Ok(())
}

/// Nothing can be taken from an archive that is damaged.
pub(super) fn suggest_salvage(files: &FileFacts, log_dir: Option<&Path>, context: &Context) {
    let path = Path::new(files.path());
    let is_database = files.backend().profile().backups.format == SnapshotFormat::Database
        && matches!(offline::read_signature(path), Ok(Signature::Bbolt | Signature::Unknown));
    if files.verdict() != FilesVerdict::Damaged || !path.is_dir() && !is_database {
        return;
    }
    if path.is_dir() {
        context.notify("hint: keep the server from starting again: each failed start can destroy more");
    }
    let salvage = QuorateCommand::new("snapshot salvage")
        .operand(files.path())
        .operand(name_salvaged_file(files.backend()));
    let salvage = log_dir
        .into_iter()
        .fold(salvage, |salvage, dir| salvage.with("--wal-dir", [dir.display().to_string()]));
    context.advise(&Advice::offer("hint: if no other member and no backup has a sound copy: ", salvage));
}

fn print_hints(unread_reasons: &[&Reason], context: &Context) {
    if unread_reasons.iter().any(|why| why.is(ReasonKind::FileAccessDenied)) {
        context.notify("hint: run it as root, or as the user that the server runs as");
    }
    if unread_reasons.iter().any(|why| why.is(ReasonKind::KeptChanging)) {
        context.advise(&"hint: save a snapshot with `quorate snapshot save`, then inspect it".into());
    }
}

/// What is not offered for files of Consul is refused, not passed over.
fn reject_for_consul(flag: &str) -> Failure {
    Failure::usage(format!(
        "{flag} works only with files of etcd and ZooKeeper; these are from Consul or Vault"
    ))
    .hint("leave it out")
}

fn play_back_log(args: &InspectArgs, path: &Path, context: &Context) -> Result<u8, Failure> {
    let playback = Playback::open(path, args.wal_dir.as_deref())?;
    if let Some(why) = &playback.applied_unknown {
        context.notify(&format!("note: no entry is marked applied: {}", escape(why)));
    }
    let detail = if args.values { EntryDetail::Values } else { EntryDetail::Keys };
    let mut page = Page::new(context.style());
    if args.output == OutputFormat::Table {
        render::write_log_header(&mut page);
    }
    let mut failed = None;
    playback.for_each_entry(args.from, &mut |entry| {
        let wanted = args.to.is_none_or(|to| entry.index <= to)
            && (args.types.is_empty() || args.types.iter().any(|name| name == entry.operation.name()))
            && args.key.as_ref().is_none_or(|prefix| writes_prefix(&entry.operation, prefix.as_bytes()));
        if !wanted {
            return Ok(true);
        }
        let described = describe_entry(entry, detail);
        match args.output {
            OutputFormat::Table => render::write_log_line(&described, &mut page),
            OutputFormat::Json => {
                let segment = format!("{:016x}", entry.position.segment);
                let line = LogLine {
                    schema: "quorate.inspect-log/v1",
                    entry: described,
                    segment,
                    offset: entry.position.offset,
                };
                page.json_line(&line);
            }
        }
        failed = context.print_if_full(&mut page).err();
        Ok(failed.is_none())
    })?;
    failed.map_or_else(|| context.print_part(&page.take()?), Err)?;
    Ok(match playback.describe_ending() {
        Some((what, true)) => {
            context.notify(&format!("error: the log is damaged: {}", escape(&what)));
            FailureKind::Failed.exit_code()
        }
        Some((what, false)) => {
            context.notify(&format!("note: {}", escape(&what)));
            0
        }
        None => 0,
    })
}

fn rank_survivors(args: &InspectArgs, context: &Context) -> Result<u8, Failure> {
    let reader = BackupReader::new(&args.keys, context)?;
    let copies = args
        .paths
        .iter()
        .map(|path| {
            let copy = reader.open(path)?;
            copy.read_as_etcd().map_err(|error| match offline::detect_backend(copy.path()) {
                Some(_) => Failure {
                    hints: vec![
                        "--survivors is for etcd. Inspect each copy alone, and compare where their logs end"
                            .into(),
                    ],
                    ..error.into()
                },
                None => error.into(),
            })
        })
        .collect::<Result<Vec<_>, Failure>>()?;
    let ranking = rank_copies(&copies, args.voters.map(usize::from))?;
    let unread = copies.iter().any(|copy| !copy.gaps.is_empty());
    let best_damaged = ranking.order.first().is_none_or(|best| best.damaged);
    let unknown = matches!(ranking.loss, PossibleLoss::Unknown { .. })
        || ranking.order.first().is_some_and(|best| best.removed);
    let report = SurvivorsReport::new(ranking, copies, context.now());
    context.answer(args.output, &report, |page| render::write_survivors(&report, page))?;
    let gaps = report.copies.iter().flat_map(|copy| &copy.gaps);
    print_hints(&gaps.map(|gap| &gap.why).collect::<Vec<_>>(), context);
    Ok(if best_damaged {
        FailureKind::Failed.exit_code()
    } else if unread || unknown {
        FailureKind::Undecided.exit_code()
    } else {
        0
    })
}
