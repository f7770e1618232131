//! `quorate snapshot follow`: a service. Of several, the one that is elected in the cluster itself writes.

use super::sealed::{RecipientArgs, warn_about_clear_text};
use crate::cli::lock::{parse_name, session::make_holder};
use crate::cli::settings::{hide_argument, load_config, load_settings};
use crate::cli::{Context, TargetArgs, block_on};
use crate::config::values::duration;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::file_stamps::WatchedFiles;
use crate::interrupt;
use crate::lock::LockRequest;
use crate::repository::follow::Follower;
use crate::repository::{Access, Notify, Repository, is_bucket};
use crate::target::{Auth, Target};
use crate::value::{format_hex, format_rfc3339};
use clap::Args;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// Another shipper takes over after it. It loses nothing: it goes on where the repository ends.
const ELECTION_TTL: Duration = Duration::from_secs(15);

/// Between two looks at the files with credentials. A change counts at the second look, when its writer has finished.
const LOGIN_INTERVAL: Duration = Duration::from_secs(2);

/// Save snapshots, and every change between them
///
/// Runs until it is stopped. It saves full snapshots to REPOSITORY, and ships the changes of etcd and ZooKeeper a few seconds
/// after they are made. `quorate snapshot rebuild` makes a snapshot of any moment from them. Of Consul it saves full snapshots
/// only, and none while nothing changes.
///
/// Run it on several machines: one is elected with a lock in the cluster, and the others wait. One that makes no progress
/// for 30 s hands over. It needs no private key, and deletes no backup. The check `recovery-point` reports how far it is behind.
#[derive(Debug, Args)]
#[command(mut_arg("all", hide_argument))]
#[command(
    override_usage = "quorate snapshot follow [OPTIONS] [TARGET] [REPOSITORY]",
    after_long_help = "Examples:\n  \
    quorate snapshot follow prod-etcd s3://backups/prod-etcd --encrypt-to age1…\n  \
    quorate snapshot follow prod-zk /var/backups/zookeeper --every 6h\n\n\
    REPOSITORY is a directory, s3://BUCKET/PREFIX, gs://… or az://…. Default: `snapshots` of the cluster in the config file.\n\n\
    ZooKeeper: the changes are read from the transaction log of a member whose `host` and `data_dir` are known.\n\n\
    Exit codes: 0 stopped by a signal, with all changes shipped · 2 failed · 64 usage or configuration"
)]
pub(in crate::cli) struct FollowArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Repository, instead of the second argument
    #[arg(long, value_name = "REPOSITORY", hide_short_help = true)]
    to: Option<PathBuf>,
    #[command(flatten)]
    recipients: RecipientArgs,
    /// Time between full snapshots
    ///
    /// Default: 1h; for Consul, 5m.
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
        [only] => Path::new(only).is_dir() && !load_config(context)?.clusters.contains_key(only),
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
    let repository = Repository::open(&place, &access)?;
    if !is_bucket(&place) && !place.is_dir() {
        return Err(
            Failure::usage(format!("there is no directory {}", place.display())).hint("create it first")
        );
    }
    crate::cli::files::check_destination(&place, context)?;
    let recipients = args.recipients.read(&target.name, context)?;
    warn_about_clear_text(&place, &recipients, context);
    // A standby learns of a wrong bucket now, and not on the day that it is needed.
    repository.check_access()?;
    let usual = Duration::from_secs(if target.backend == BackendKind::Consul { 300 } else { 3600 });
    let clock = context.clone();
    let (keys, name, own) = (args.recipients.clone(), target.name.clone(), context.clone());
    let mut follower = Follower {
        target: target.clone(),
        repository: Arc::new(repository),
        recipients: Arc::new(recipients),
        read_recipients: Arc::new(move || keys.read(&name, &own)),
        every: args.every.unwrap_or(usual),
        hash_every: args.hash_every,
        machine: context.host_name(),
        clock: Arc::new(move || clock.now()),
        notify: Arc::new(notify),
    };
    interrupt::catch_ctrl_c_and_term();
    // Each repository has its own writer.
    let place = aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, follower.repository.place().as_bytes());
    let name = parse_name(&format!("snapshot-follow-{}", format_hex(&place.as_ref()[..4])))?;
    let request = LockRequest { name, holder: make_holder()?, ttl: ELECTION_TTL };
    let mut files = WatchedFiles::new(target.list_credential_files());
    loop {
        let locks = settings.open_locks(&follower.target)?;
        let new_login = async {
            while !files.take_change() {
                tokio::time::sleep(LOGIN_INTERVAL).await;
            }
        };
        block_on(follower.run(locks.as_ref(), &request, new_login))??;
        if interrupt::is_requested() {
            return Ok(0);
        }
        (follower.notify)("a file with credentials has changed: connecting again");
        match read_login(&target_args, &follower.target, context) {
            Ok(auth) => follower.target.auth = auth,
            Err(failure) => {
                (follower.notify)(&format!("warning: the earlier login stays in use: {}", failure.message));
            }
        }
    }
}

/// Certificates need no such step: they are read for each connection.
fn read_login(args: &TargetArgs, own: &Target, context: &Context) -> Result<Option<Auth>, Failure> {
    let same = load_settings(args, context)?.targets.into_iter().find(|target| target.name == own.name);
    Ok(same.ok_or_else(|| Failure::usage(format!("{} is not declared now", own.name)))?.auth)
}
