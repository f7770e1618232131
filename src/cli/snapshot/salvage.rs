//! `quorate snapshot salvage`: what damaged files still have, as an ordinary snapshot.

use crate::cli::heartbeat::yield_to_bar;
use crate::cli::settings::{find_declared_origin, load_config};
use crate::cli::{Context, OutputFormat, block_on, files};
use crate::discovery::{find_server_of_data, find_stopped_servers};
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::host::HostSpec;
use crate::host::local::LocalHost;
use crate::lab::servers::ServerSearch;
use crate::offline::{ClusterOrigin, OriginMatch, read_manifest};
use crate::quote::command_line;
use crate::render::{self, Page};
use crate::snapshot::backups::scan_backups;
use crate::snapshot::salvage::{ComparedBackup, SalvageReport, SalvageRequest, SalvageStep, name_loss_file};
use crate::snapshot::{Placement, SnapshotDestination, TemporaryFile};
use crate::transport::Deadline;
use crate::value::{format_bytes, format_rfc3339};
use clap::Args;
use indicatif::ProgressBar;
use std::cell::Cell;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Between two lines: before the heartbeat, which says less.
const LINE_INTERVAL: Duration = Duration::from_secs(3);
const SEARCH_TIMEOUT: Duration = Duration::from_secs(5);
/// A snapshot was written, and something is missing or doubtful.
const EXIT_LOSS: u8 = 1;

/// Rescue a damaged data directory as a snapshot
///
/// For the day when no sound copy is left. Reads every page and every record that is still there, and writes FILE, an ordinary
/// snapshot with its manifest FILE.json. A checker then says what the files prove. All else is missing or doubtful, and is listed in
/// FILE.loss.json. The damaged
/// files are only read, and no file is overwritten.
///
/// Stop the restarts of the server first: each failed start can destroy more.
///
/// etcd: give the directories of several members to fill the holes of one from the others, or a damaged snapshot file. Consul:
/// `consul` must be installed, and applies the log in a sandbox. Vault: no unseal key is needed.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate snapshot salvage /var/lib/etcd rescued.db\n  \
    quorate snapshot salvage n1/etcd n2/etcd n3/etcd rescued.db\n  \
    quorate snapshot salvage /var/lib/zookeeper rescued --wal-dir /mnt/txnlog\n  \
    quorate snapshot salvage /opt/vault/data rescued.snap -o json | jq '.loss'\n\n\
    Exit codes: 0 written, and all is proven · 1 written, with the loss that it states · 2 nothing can be rescued · \
    3 cannot read the files, no room for FILE, or no `consul` · 4 refused: FILE exists, or a server has locked the files · 64 usage")]
pub(in crate::cli) struct SalvageArgs {
    /// Damaged data directory; for etcd also several, or a file
    #[arg(required = true, value_name = "DATA_DIR")]
    sources: Vec<PathBuf>,
    /// New file; for ZooKeeper, a new directory
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Log directory, if it is separate
    ///
    /// The value of --wal-dir (etcd) or dataLogDir (ZooKeeper).
    #[arg(long, value_name = "DIR")]
    wal_dir: Option<PathBuf>,
    /// Leave out writes that may have had no majority
    ///
    /// By default the last entries of the log are applied, and their keys are named as doubtful: some of them may have been confirmed.
    #[arg(long)]
    confirmed_only: bool,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

impl SalvageArgs {
    fn spell_confirmed_only(&self) -> String {
        let name = format!("confirmed-{}", self.file.file_name().unwrap_or_default().display());
        let log_dir = self.wal_dir.iter().flat_map(|dir| [PathBuf::from("--wal-dir"), dir.clone()]);
        let paths = self.sources.iter().cloned().chain([self.file.with_file_name(name)]).chain(log_dir);
        let words: Vec<String> = paths.map(|path| path.display().to_string()).collect();
        command_line(
            "quorate snapshot salvage --confirmed-only",
            &words.iter().map(String::as_str).collect::<Vec<_>>(),
        )
    }
}

pub(super) fn run_salvage(args: &SalvageArgs, context: &Context) -> Result<u8, Failure> {
    files::check_destination(&args.file, context)?;
    let spinner = context.stderr_terminal.then(|| yield_to_bar(ProgressBar::new_spinner()));
    let next_line = Cell::new(Deadline::after(LINE_INTERVAL));
    let progress = |step: SalvageStep, bytes: u64| {
        let doing = match step {
            SalvageStep::Reading => "searching the pages",
            SalvageStep::Writing => "writing the snapshot",
            SalvageStep::Verifying => "verifying the snapshot",
        };
        let line = format!("{doing}: {} read", format_bytes(bytes));
        if let Some(spinner) = &spinner {
            spinner.set_message(line);
        } else if next_line.get().remaining().is_zero() {
            next_line.set(Deadline::after(LINE_INTERVAL));
            context.notify(&line);
        }
    };
    let request = SalvageRequest {
        sources: &args.sources,
        log_dir: args.wal_dir.as_deref(),
        file: &args.file,
        is_confirmed_only: args.confirmed_only,
        now: context.now(),
        search: ServerSearch { env: &context.env, cwd: &context.cwd },
        quorate: &std::env::current_exe()?,
        progress: &progress,
    };
    let salvaged = block_on(request.run());
    spinner.iter().for_each(ProgressBar::finish_and_clear);
    let mut report = salvaged??;
    let cluster = find_cluster(&mut report, &args.sources, context);
    let list = match report.complete {
        true => None,
        false => save_report(&report, &args.file, context)
            .inspect_err(|error| {
                context.notify(&format!("warning: the list of losses was not saved: {error}"))
            })
            .ok(),
    };
    let is_found_here = cluster.is_none() && is_found_here(report.manifest.content.backend, &args.sources[0]);
    let confirmed_only = (!args.confirmed_only).then(|| args.spell_confirmed_only());
    let next = render::SalvageNextSteps {
        cluster,
        is_found_here,
        list,
        lists_all: !context.stdout_terminal,
        confirmed_only,
    };
    context.answer(args.output, &report, |page| render::write_salvage(&report, &next, page))?;
    Ok(if report.complete { 0 } else { EXIT_LOSS })
}

/// Whether a unit or a static pod of this machine starts a server on this directory.
fn is_found_here(backend: BackendKind, source: &Path) -> bool {
    let deadline = Deadline::after(SEARCH_TIMEOUT);
    let search = async {
        let found = find_stopped_servers(backend, &LocalHost, &HostSpec::Local, deadline).await.ok()?;
        find_server_of_data(&source.canonicalize().ok()?, &found.servers, &LocalHost, deadline).await
    };
    block_on(search).is_ok_and(|server| server.is_some_and(|server| server.member.service.is_some()))
}

/// The cluster of the config file that the files are of. The report gets its newest backup.
fn find_cluster(report: &mut SalvageReport, sources: &[PathBuf], context: &Context) -> Option<String> {
    let config =
        load_config(context).inspect_err(|failure| context.notify(&format!("warning: {}", failure))).ok()?;
    let own = ClusterOrigin::from_manifest(&report.manifest);
    let sources: Vec<PathBuf> = sources.iter().filter_map(|path| path.canonicalize().ok()).collect();
    let mut clusters: Vec<_> =
        config.clusters.iter().filter(|(_, cluster)| cluster.backend == own.backend).collect();
    if clusters.len() > 1 {
        clusters.retain(|(_, cluster)| {
            let mut dirs =
                cluster.members.values().filter_map(|member| member.data_dir.as_ref()?.canonicalize().ok());
            dirs.any(|dir| sources.contains(&dir))
        });
    }
    let [(name, cluster)] = clusters[..] else { return None };
    if let Some(dir) = cluster.snapshots.as_ref().filter(|dir| dir.is_dir()) {
        let declared = find_declared_origin(name, cluster, context);
        let newest = scan_backups(dir, &declared, context.now()).ok().and_then(|backups| backups.newest);
        report.newest_backup = newest.and_then(|backup| {
            let path = dir.join(&backup.file);
            let manifest = read_manifest(&path).ok().flatten();
            let origin =
                manifest.as_ref().map(|manifest| ClusterOrigin::from_manifest(manifest).compare(&own));
            (!matches!(origin, Some(OriginMatch::Different(_)))).then(|| ComparedBackup {
                path: path.display().to_string(),
                taken_at: format_rfc3339(backup.taken_at),
                revision: manifest.map(|manifest| manifest.content.revision),
            })
        });
    }
    Some(name.clone())
}

/// A terminal shows only the first keys, and a second salvage can take long.
fn save_report(report: &SalvageReport, snapshot: &Path, context: &Context) -> io::Result<String> {
    let path = name_loss_file(snapshot);
    let file = TemporaryFile::create(SnapshotDestination::File(snapshot.to_owned()).directory())?;
    file.file().write_all(&Page::draw(context.style(), |page| page.json(report))?)?;
    match file.rename_to(&path)? {
        Placement::Done => Ok(path.display().to_string()),
        Placement::Occupied => Err(io::Error::other(format!("{} already exists", path.display()))),
    }
}
