//! `quorate snapshot follow`: a service. Of several, the one that is elected in the cluster itself writes.

use super::encryption::EncryptionArgs;
use crate::cli::backup_source::is_same_place;
use crate::cli::cluster_or_path::{CLUSTER_PREFIX, check_target_or_path};
use crate::cli::lock::{parse_name, session::make_holder};
use crate::cli::settings::{hide_argument, load_config, load_settings};
use crate::cli::{Context, TargetArgs, block_on};
use crate::config::values::duration;
use crate::failure::Failure;
use crate::file_stamps::WatchedFiles;
use crate::format::sha256::Sha256;
use crate::interrupt;
use crate::lock::LockRequest;
use crate::repository::follow::Follower;
use crate::repository::{Access, Notify, Repository, is_bucket};
use crate::snapshot::PlainSecrets;
use crate::target::Auth;
use crate::value::{format_hex, format_rfc3339};
use clap::Args;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// Another shipper takes over after it. It loses nothing: it goes on where the repository ends.
const ELECTION_TTL: Duration = Duration::from_secs(15);

/// Save snapshots, and every change between them
///
/// Runs until it is stopped. It saves full snapshots to REPOSITORY, and ships the changes of etcd and ZooKeeper a few seconds
/// after they are made. `quorate snapshot rebuild` makes a snapshot of any moment from them. Of Consul and Vault it saves full snapshots
/// only, and none while nothing changes.
///
/// Run it on several machines: except for Vault, one is elected with a lock in the cluster, and the others wait. One that makes no
/// progress for 30 s hands over. It needs no private key, and deletes no backup.
/// The check `recovery-point` reports how far it is behind.
#[derive(Debug, Args)]
#[command(mut_arg("all", hide_argument))]
#[command(
    override_usage = "quorate snapshot follow [OPTIONS] [TARGET] [REPOSITORY]",
    after_long_help = "Examples:\n  \
    quorate snapshot follow prod-etcd s3://backups/prod-etcd --encrypt-to age1…\n  \
    quorate snapshot follow prod-zk /var/backups/zookeeper --every 6h\n\n\
    REPOSITORY is a directory, s3://BUCKET/PREFIX, gs://… or az://…. Default: `snapshots` of the cluster in the config file.\n\n\
    ZooKeeper: the changes are read from the transaction log of a member whose `host` and `data_dir` are known.\n\n\
    Exit codes: 0 stopped by a signal, with all changes shipped · 2 failed · 4 refused: a bucket would get readable secrets · \
    64 usage or configuration"
)]
pub(in crate::cli) struct FollowArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Repository, instead of the second argument
    #[arg(long, value_name = "REPOSITORY", hide_short_help = true)]
    to: Option<PathBuf>,
    #[command(flatten)]
    encryption: EncryptionArgs,
    /// Time between full snapshots
    ///
    /// Default: 1h; for Consul and Vault, 5m.
    #[arg(long, value_parser = duration, value_name = "DURATION")]
    every: Option<Duration>,
    /// etcd: time between hashes, with which a rebuild is compared
    ///
    /// For each, one member reads its whole database.
    #[arg(long, default_value = "5m", value_parser = duration, value_name = "DURATION", hide_short_help = true)]
    hash_every: Duration,
}

pub(super) fn run_follow(args: &FollowArgs, context: &Context) -> Result<u8, Failure> {
    let mut target = args.target.clone();
    let has_place = match target.targets.as_slice() {
        [_, _] if args.to.is_some() => return Err(Failure::usage("the repository is given twice")),
        [_] if args.to.is_some() => false,
        [] => false,
        [only] if only.contains("://") => is_bucket(only.as_ref()),
        [only] => is_repository(only, context)?,
        [_, _] => true,
        _ => return Err(Failure::usage("too many arguments").hint("give TARGET and then REPOSITORY")),
    };
    let given = if has_place { target.targets.pop().map(PathBuf::from) } else { args.to.clone() };
    let target_args = target;
    let settings = load_settings(&target_args, context)?;
    let [target] = settings.targets.as_slice() else {
        return Err(Failure::usage("snapshot follow follows one cluster").hint("name one target"));
    };
    let place = given.or_else(|| target.snapshots.clone()).ok_or_else(|| {
        Failure::usage("no repository is given")
            .hint("give a directory or s3://BUCKET/PREFIX after the target")
    })?;
    let log = context.clone();
    let notify = move |line: &str| {
        log.notify(&format!("{} {}", format_rfc3339(log.now()), crate::render::escape(line)))
    };
    let access = Access { notify: Notify::new(notify.clone()), ..context.repository_access() };
    let repository = Repository::open_for_backups(&place, target, &access)?;
    if !is_bucket(&place) && !place.is_dir() {
        return Err(
            Failure::usage(format!("there is no directory {}", place.display())).hint("create it first")
        );
    }
    crate::cli::files::check_destination(&place, context)?;
    let recipients = args.encryption.read_recipients(&target.name, context)?;
    if let Some(guard) = args.encryption.guard_bucket(&place, &recipients, &target.name, context)? {
        guard.admit(PlainSecrets::find_in_changes(target.backend), context)?;
    }
    // A standby learns of a wrong bucket now, and not on the day that it is needed.
    repository.check_access()?;
    let usual = Duration::from_secs(target.backend.profile().backups.interval_s);
    let clock = context.clone();
    let (keys, name, own) = (args.encryption.clone(), target.name.clone(), context.clone());
    let files = Mutex::new(WatchedFiles::new(target.list_credential_files()));
    let login = (target_args, target.name.clone(), context.clone());
    let follower = Follower {
        target: target.clone(),
        repository: Arc::new(repository),
        recipients: Arc::new(recipients),
        read_recipients: Arc::new(move || keys.read_recipients(&name, &own)),
        take_changed_credentials: Arc::new(move || files.lock().is_ok_and(|mut files| files.take_change())),
        read_login: Arc::new(move || read_login(&login.0, &login.1, &login.2)),
        has_diverged: crate::checks::has_diverged,
        every: args.every.unwrap_or(usual),
        hash_every: args.hash_every,
        machine: context.host_name(),
        clock: Arc::new(move || clock.now()),
        check_command: context.complete_command(&"check".into(), Some(target)),
        notify: Arc::new(notify),
    };
    interrupt::catch_ctrl_c_and_term();
    // An error in a file is given with its line in the config file.
    settings.open_backend(target)?;
    // Each repository has its own writer.
    let place = Sha256::digest(follower.repository.place());
    let name = parse_name(&format!("snapshot-follow-{}", format_hex(&place[..4])))?;
    let request = LockRequest { name, holder: make_holder()?, ttl: ELECTION_TTL };
    block_on(follower.run(&request))?.map(|()| 0)
}

/// Whether a single operand is the repository, and not the cluster.
fn is_repository(word: &str, context: &Context) -> Result<bool, Failure> {
    if word.starts_with(CLUSTER_PREFIX) || !Path::new(word).is_dir() {
        return Ok(false);
    }
    let config = load_config(context)?;
    let Some(cluster) = config.clusters.get(word) else { return Ok(true) };
    // With several clusters, a repository alone would be no whole command.
    let has_other_place =
        cluster.snapshots.as_ref().is_some_and(|place| !is_same_place(place, word.as_ref()));
    if has_other_place && config.clusters.len() == 1 {
        check_target_or_path(word, &config, context)?;
    }
    Ok(false)
}

fn read_login(args: &TargetArgs, name: &str, context: &Context) -> Result<Option<Auth>, Failure> {
    let same = load_settings(args, context)?.targets.into_iter().find(|target| target.name == name);
    Ok(same.ok_or_else(|| Failure::usage(format!("{name} is not declared now")))?.auth)
}
