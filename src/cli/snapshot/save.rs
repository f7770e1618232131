//! `quorate snapshot save`: a member's state into a file that is proven before it has its name.

use super::encryption::EncryptionArgs;
use super::progress::SaveDisplay;
use super::remember::{find_lost_backup, remember_saved};
use super::sealed::SealedOutput;
use super::split::choose_side;
use crate::advice::advice;
use crate::backend::{self, ObserveOptions, Occasion};
use crate::cli::backup_source::explain_missing_place;
use crate::cli::cluster_or_path::{CLUSTER_PREFIX, check_target_or_path};
use crate::cli::settings::{Settings, hide_argument, load_config, load_settings};
use crate::cli::{Context, OutputFormat, TargetArgs, block_on};
use crate::config::Config;
use crate::config::values::duration;
use crate::failure::Failure;
use crate::offline::ClusterOrigin;
use crate::render::{self, Page};
use crate::repository::is_bucket;
use crate::snapshot::save::{SaveOptions, SaveRun, SavedSnapshot};
use crate::snapshot::{
    SaveError, SnapshotDestination, is_snapshot_directory, read_store, remove_abandoned_files,
};
use crate::target::Target;
use crate::value::format_bytes;
use crate::{interrupt, quorum};
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Save a snapshot and verify it
///
/// Saves the data of the most recent member to FILE, or to a new file in DIR. The file gets its name only after
/// all its checksums and records are verified; its manifest is FILE.json. Except for Vault, this needs no quorum: one remaining
/// member is enough. A snapshot of ZooKeeper is a data directory, with which a server starts.
///
/// In a bucket, or with --encrypt-to, it is compressed with zstd after it was verified in $TMPDIR. - is standard output.
///
/// Warns if the revision is lower than in the previous snapshot in the directory, or if less than half of the keys
/// or bytes are left.
#[derive(Debug, Args)]
#[command(mut_arg("all", hide_argument))]
#[command(
    override_usage = "quorate snapshot save [OPTIONS] [TARGET] [FILE|DIR|URL|-]",
    after_long_help = "Examples:\n  \
    quorate snapshot save prod-etcd /var/backups/etcd/\n  \
    quorate snapshot save etcd://10.0.0.1:2379,10.0.0.2:2379 backup.db\n  \
    quorate snapshot save prod-etcd --member n2 --to before-upgrade.db\n  \
    quorate snapshot save prod-etcd /var/backups/etcd/ --all-members\n  \
    quorate snapshot save prod-zk /var/backups/zookeeper/\n  \
    quorate snapshot save prod-etcd s3://backups/prod-etcd --encrypt-to age1…\n\n\
    URL is s3://BUCKET/PREFIX, gs://… or az://…; keys and endpoint come from variables such as AWS_ACCESS_KEY_ID and \
    AWS_ENDPOINT_URL.\n\n\
    Without FILE or DIR, the snapshot is saved in the current directory. End DIR with a slash: without it, a directory \
    that does not exist is taken as FILE.\n\n\
    etcd: if authentication is enabled, logging in with a password needs a quorum; a client certificate with CN=root \
    always works. Consul: with access control, a management token is needed. ZooKeeper: the files are copied from the \
    machine of the member, if it is this one or if the config file declares its `host` and `data_dir`; else the \
    AdminServer of 3.9.4 or later sends them.\n\n\
    Exit codes: 0 saved and verified · 2 failed or interrupted; no file was created · 4 refused: the file \
    exists or is a symbolic link, the cluster has a split brain, or a bucket would get readable secrets · 64 usage or configuration"
)]
pub(in crate::cli) struct SaveArgs {
    /// Output file or directory, instead of the second argument
    #[arg(long, value_name = "FILE|DIR", hide_short_help = true)]
    to: Option<PathBuf>,
    #[command(flatten)]
    shared: SharedSaveArgs,
}

// What `backup` and `snapshot save` have in common. clap would show a doc comment as the description of the command.
#[derive(Debug, Args)]
struct SharedSaveArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Member to save from
    ///
    /// Give its name, id or address; in a split brain, an address chooses the side. Default: the most recent one that is not the leader; for Consul and Vault, the leader.
    #[arg(long = "member", value_name = "MEMBER")]
    from: Option<String>,
    /// Save one snapshot per member to DIR
    #[arg(long, conflicts_with = "from")]
    all_members: bool,
    #[command(flatten)]
    encryption: EncryptionArgs,
    /// Rename an existing FILE, then save
    ///
    /// Its manifest is renamed too. Nothing is deleted.
    #[arg(long = "rename-existing")]
    force: bool,
    /// Accept that the cluster lacks data of its earlier backups
    ///
    /// Until then, `quorate check` reports a cluster that has fallen behind a backup as critical. The manifest records it for all machines.
    #[arg(long, hide_short_help = true)]
    accept_data_loss: bool,
    /// Time limit to start the stream
    #[arg(long, default_value = "5s", value_parser = duration, value_name = "DURATION")]
    timeout: Duration,
    /// Maximum pause of the stream
    #[arg(long, default_value = "30s", value_parser = duration, value_name = "DURATION")]
    idle: Duration,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

/// Save a snapshot to the place in the config file
///
/// The same as `quorate snapshot save`, into `snapshots` of the cluster: a directory or a bucket. It is encrypted if the cluster
/// has `encrypt_to`. It deletes nothing: `quorate snapshot prune` applies `keep` of the cluster.
#[derive(Debug, Args)]
#[command(mut_arg("force", hide_argument), mut_arg("all", |option| option.hide(true)))]
#[command(
    override_usage = "quorate backup [OPTIONS] [TARGET]",
    after_long_help = "Examples:\n  \
    quorate backup prod-etcd\n  \
    quorate backup prod-etcd --member n2\n\n\
    Exit codes: 0 saved and verified · 2 failed or interrupted; no file was created · 4 refused: the cluster has a split brain, \
    or a bucket would get readable secrets · 64 usage, or the config file names no place"
)]
pub(in crate::cli) struct BackupArgs {
    #[command(flatten)]
    save: SharedSaveArgs,
}

/// What to save, and how.
pub(super) struct SaveRequest<'a> {
    pub(super) options: SaveOptions<'a>,
    /// Whether the snapshot counts as a backup of the cluster.
    pub(super) is_backup: bool,
    /// How the names of new files begin.
    stem: &'a str,
    encryption: EncryptionArgs,
    /// Whether its progress is left out of a log.
    is_quiet: bool,
}

impl SharedSaveArgs {
    fn to_request<'a>(&'a self, target: &'a Target) -> SaveRequest<'a> {
        let SharedSaveArgs { all_members, force, timeout, idle, .. } = *self;
        SaveRequest {
            options: SaveOptions {
                from: self.from.as_deref(),
                all_members,
                force,
                accepts_loss: self.accept_data_loss,
                timeout,
                idle,
            },
            is_backup: false,
            stem: &target.name,
            encryption: self.encryption.clone(),
            is_quiet: false,
        }
    }
}

impl<'a> SaveRequest<'a> {
    /// The same request as `quorate backup` without options.
    pub(super) fn for_recovery(stem: &'a str, target: &Target) -> SaveRequest<'a> {
        let (timeout, idle) = (target.raise_timeout(Duration::from_secs(5)), Duration::from_secs(30));
        SaveRequest {
            options: SaveOptions {
                from: None,
                all_members: false,
                force: false,
                accepts_loss: false,
                timeout,
                idle,
            },
            is_backup: true,
            stem,
            encryption: EncryptionArgs::unattended(),
            is_quiet: true,
        }
    }
}

/// `snapshot save -o json`.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct SaveReport {
    /// `quorate.snapshot-save/v1`.
    pub(crate) schema: &'static str,
    /// What was saved.
    pub(crate) snapshots: Vec<SavedSnapshot>,
    /// What killed runs had left in the directory and was removed.
    pub(crate) swept: Vec<String>,
}

pub(super) fn run_save(SaveArgs { to, shared: args }: &SaveArgs, context: &Context) -> Result<u8, Failure> {
    let config = load_config(context)?;
    // With several clusters, a directory alone would be no whole command.
    if let ([only], None, 1) = (args.target.targets.as_slice(), to, config.clusters.len())
        && only.contains('.')
        && Path::new(only).is_dir()
    {
        check_target_or_path(only, &config, context)?;
    }
    let (target, place) = parse_target_and_output(&args.target, to.as_deref(), &config)?;
    let target = load_one_target(&target, context)?;
    if let (None, Some(watched)) = (&place, &target.snapshots) {
        let watched = watched.display().to_string();
        context.advise(&advice!("warning: saving to the current directory; `check` looks in {watched}, where `quorate backup` saves", watched));
    }
    let place = place.unwrap_or_else(|| PathBuf::from("."));
    save_and_report(&target, &place, &args.to_request(&target), args.output, context)
}

pub(in crate::cli) fn run_backup(
    BackupArgs { save: args }: &BackupArgs,
    context: &Context,
) -> Result<u8, Failure> {
    const ELSEWHERE: &str = "`quorate snapshot save` takes any directory or bucket";
    let (target, given) = parse_target_and_output(&args.target, None, &load_config(context)?)?;
    if given.is_some() {
        return Err(Failure::usage("backup takes its place from the config file").hint(ELSEWHERE));
    }
    let target = load_one_target(&target, context)
        .map_err(|failure| failure.hint("backup saves to `snapshots` of a cluster in the config file"))?;
    let Some(place) = &target.snapshots else {
        return Err(explain_missing_place(&target.name, context).hint(ELSEWHERE));
    };
    let request = SaveRequest { is_backup: true, ..args.to_request(&target) };
    save_and_report(&target, &locate_backups(place), &request, args.output, context)
}

/// With its last slash, a directory that is missing is not taken for a file.
pub(super) fn locate_backups(place: &Path) -> PathBuf {
    if is_bucket(place) { place.to_owned() } else { place.join("") }
}

fn load_one_target(args: &TargetArgs, context: &Context) -> Result<Target, Failure> {
    let Settings { targets, .. } = load_settings(args, context)?;
    let [target] = <[Target; 1]>::try_from(targets)
        .map_err(|_| Failure::usage("snapshot save saves one cluster at a time").hint("name one target"))?;
    context.subject.get_or_init(|| target.clone());
    Ok(target)
}

fn save_and_report(
    target: &Target,
    place: &Path,
    request: &SaveRequest<'_>,
    format: OutputFormat,
    context: &Context,
) -> Result<u8, Failure> {
    let is_stdout = place == Path::new("-");
    if is_stdout && (request.options.all_members || format == OutputFormat::Json) {
        return Err(Failure::usage("standard output takes one snapshot, and nothing else")
            .hint("leave out --all-members and -o json, or give a directory"));
    }
    let (report, saved) = save_cluster(target, place, request, context)?;
    if !is_stdout && (saved.is_ok() || !report.snapshots.is_empty()) {
        context.answer(format, &report, |page| write_report(&report, page))?;
    }
    saved.map(|()| 0)
}

/// With `--all-members`, some snapshots can be saved although the inner result is a failure.
pub(super) fn save_cluster(
    target: &Target,
    place: &Path,
    request: &SaveRequest<'_>,
    context: &Context,
) -> Result<(SaveReport, Result<(), Failure>), Failure> {
    let backend = backend::open_backend(target)?;
    let output = choose_output(place, target, request, context)?;
    let is_declared = target.snapshots.as_deref() == Some(place);
    let (place, swept, earlier) = match &output {
        Output::Plain(place) => {
            let swept = remove_abandoned_files(place.directory());
            // A directory that takes files need not be readable.
            let earlier =
                read_store(place.directory(), context.now()).map(|store| store.kept).unwrap_or_default();
            (place.clone(), swept.iter().map(|path| path.display().to_string()).collect(), earlier)
        }
        Output::Sealed(sealed) => {
            let (swept, earlier) = sealed.prepare(context)?;
            (sealed.to_scratch(request.stem), swept, earlier)
        }
    };
    let occasion = if request.is_backup || is_declared { Occasion::Backup } else { Occasion::Single };
    let look =
        ObserveOptions { occasion, ..ObserveOptions::for_one_look(request.options.timeout, context.now()) };
    let mut report = SaveReport { schema: "quorate.snapshot-save/v1", snapshots: Vec::new(), swept };
    let saved: Result<(), Failure> = block_on(async {
        let (mut backend, mut options) = (backend, SaveOptions { ..request.options });
        let mut facts = backend.observe(&look).await;
        let side = choose_side(&facts, target, request, context)?;
        if let Some(side) = &side {
            backend = backend::open_backend(side)?;
            options.from = options.from.filter(|_| !side.backend.profile().backups.needs_leader);
            facts = backend.observe(&look).await;
            // The member list of this side can have addresses of the other.
            facts.common.cluster_ids.truncate(1);
        }
        let Some(api) = backend.snapshots() else {
            return Err(Failure::usage(format!(
                "snapshots of {} are not supported yet",
                target.backend.name()
            )));
        };
        let mut reported = facts.clone();
        quorum::mark_vouched_members(&mut reported);
        let origin = ClusterOrigin::from_facts(&facts, &context.host_name());
        let seeks_loss = is_declared && side.is_none() && !options.accepts_loss && !request.is_quiet;
        let lost = seeks_loss.then(|| find_lost_backup(target, &reported, &origin, context)).flatten();
        let display = SaveDisplay::new(context);
        let run = SaveRun {
            options,
            watcher: &if request.is_quiet { display.without_lines() } else { display },
            target: side.as_ref().unwrap_or(target),
            backend: backend.as_ref(),
            api,
            facts: &facts,
            quorum: quorum::assess_quorum(&reported.common),
            is_diverged: crate::checks::has_diverged(&facts),
            origin,
            earlier: &earlier,
            lost_backup: lost.as_deref(),
        };
        tokio::select! {
            saved = run.save_snapshots(&place, &mut report.snapshots) => saved,
            () = interrupt::wait_for_ctrl_c_or_term() => Err(Failure::failed("interrupted: nothing was saved")),
        }
    })?;
    let saved = match &output {
        Output::Plain(_) => saved,
        Output::Sealed(sealed) => {
            saved.and(sealed.deliver(&mut report.snapshots, target, request.is_quiet, context))
        }
    };
    remember_saved(&report.snapshots, target, context);
    Ok((report, saved))
}

/// The target and the output path. The last positional argument is the path if there are two, or if it cannot be a
/// target: it contains a slash or a dot and is not a cluster in the config file.
fn parse_target_and_output(
    given: &TargetArgs,
    to: Option<&Path>,
    config: &Config,
) -> Result<(TargetArgs, Option<PathBuf>), Failure> {
    let mut target = given.clone();

    if let Some(to) = to {
        if target.targets.len() > 1 {
            return Err(Failure::usage("the output is given twice")
                .hint("give it as the second argument, or with --to"));
        }
        return Ok((target, Some(to.to_owned())));
    }
    let is_place = match target.targets.as_slice() {
        [] => return Ok((target, None)),
        [only] if only == "-" || is_bucket(only.as_ref()) => true,
        [only] if only.contains("://") || only.starts_with(CLUSTER_PREFIX) => false,
        [only] => only.contains(['/', '.']) && !config.clusters.contains_key(only),
        [_, _] => true,
        _ => return Err(Failure::usage("too many arguments").hint("give TARGET and then FILE or DIR")),
    };
    let place = if is_place { target.targets.pop().map(PathBuf::from) } else { None };
    Ok((target, place))
}

enum Output {
    Plain(SnapshotDestination),
    Sealed(Box<SealedOutput>),
}

fn choose_output(
    place: &Path,
    target: &Target,
    request: &SaveRequest<'_>,
    context: &Context,
) -> Result<Output, Failure> {
    let cluster = &target.name;
    let recipients = request.encryption.read_recipients(cluster, context)?;
    let sealed = if place == Path::new("-") {
        SealedOutput::to_stdout(recipients, context)?
    } else if place.to_string_lossy().contains("://") && !place.exists() {
        let guard = request.encryption.guard_bucket(place, &recipients, cluster, context)?;
        SealedOutput::to_repository(place, None, target, recipients, context)?.with_guard(guard)
    } else {
        crate::cli::files::check_destination(place, context)?;
        let local = resolve_destination(place, request)?;
        match &local {
            _ if recipients.is_empty() => return Ok(Output::Plain(local)),
            SnapshotDestination::File(path) if path.exists() => {
                return Err(Failure::refused(format!(
                    "{} exists, and --rename-existing renames only for a plain snapshot",
                    path.display()
                ))
                .hint("give another name, or a directory"));
            }
            SnapshotDestination::File(path) => {
                SealedOutput::to_repository(local.directory(), path.file_name(), target, recipients, context)?
            }
            SnapshotDestination::Directory { dir, .. } => {
                SealedOutput::to_repository(dir, None, target, recipients, context)?
            }
        }
    };
    Ok(Output::Sealed(Box::new(sealed)))
}

fn resolve_destination(place: &Path, request: &SaveRequest<'_>) -> Result<SnapshotDestination, Failure> {
    let target = if place.is_dir() && !is_snapshot_directory(place) {
        SnapshotDestination::Directory { dir: place.to_owned(), stem: request.stem.to_owned() }
    } else {
        SnapshotDestination::File(place.to_owned())
    };
    let ends_as_directory = place.as_os_str().as_encoded_bytes().ends_with(b"/");
    if request.options.all_members && !ends_as_directory && matches!(target, SnapshotDestination::File(_)) {
        return Err(Failure::usage(format!("{} is not a directory", place.display()))
            .hint("--all-members saves several files: give a directory that exists"));
    }
    if !target.directory().is_dir() || (ends_as_directory && matches!(target, SnapshotDestination::File(_))) {
        let dir = if ends_as_directory { place } else { target.directory() };
        return Err(
            Failure::usage(format!("there is no directory {}", dir.display())).hint("create it first")
        );
    }
    match target.check_writable(request.options.force) {
        Ok(()) => Ok(target),
        Err(error @ SaveError::Exists(_)) => {
            Err(Failure::from(error)
                .hint("or pass --rename-existing to keep the old file under another name"))
        }
        Err(error) => Err(error.into()),
    }
}

fn write_report(report: &SaveReport, page: &mut Page) {
    for path in &report.swept {
        page.field("removed", &format!("{path}, which an interrupted run left"));
    }
    for saved in &report.snapshots {
        let took = crate::value::format_millis(saved.manifest.duration_ms as f64);
        let size = format_bytes(saved.manifest.content.size_bytes);
        page.field("saved", &format!("{}  {size} in {took}", saved.path));
        render::write_manifest(&saved.manifest, page);
        if let Some(aside) = &saved.set_aside {
            page.field("set aside", &format!("{aside}, which was there before"));
        }
        if saved.manifest.quorum != "healthy" {
            page.field("quorum", &format!("{} while it was saved", saved.manifest.quorum));
        }
    }
}
