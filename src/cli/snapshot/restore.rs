//! `quorate snapshot restore`: chosen keys of a backup go back into a cluster that serves.

use super::key_args::KeyArgs;
use crate::advice::{Advice, QuorateCommand, advice};
use crate::cli::accept::Acceptance;
use crate::cli::backup_source::{BackupReader, DeclaredCluster, NamedPlace};
use crate::cli::observed::ObservedCluster;
use crate::cli::runs::{
    UpkeepArgs, UpkeepRun, encrypt_plain_copies, has_encrypted_backups, journal_failure,
    read_back_key_restore, recheck_key_restore, require_none_deleted,
};
use crate::cli::settings::hide_argument;
use crate::cli::{Context, OutputFormat, TargetArgs, block_on};
use crate::failure::{Failure, FailureKind};
use crate::format::keys::{KeyMap, KeyQuery, KeyTable, Selector};
use crate::format::kubernetes_objects::REGISTRY;
use crate::hazard::HazardName;
use crate::maintain::keys::{KeyGuard, KeyOptions, KeyRestore, LiveCluster, PlannedRestore};
use crate::offline::ClusterOrigin;
use crate::plan::Purpose;
use crate::plan::driver::Timeouts;
use crate::plan::journal::JournalRecord;
use crate::plan::keys::{KEY_FILE, KeyFate, KeyFile, read_fates};
use crate::plan::plain_copies::{find_copy, store_recipients};
use crate::report::keys::{KeyMoment, RestoreReport};
use crate::repository::{ClusterFilter, ClusterKeys, KeyBackup, Tolerance};
use crate::target::Target;
use crate::value::format_count;
use crate::{render, trust};
use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use std::ffi::OsString;
use std::path::PathBuf;

/// Write chosen keys of a backup into the cluster
///
/// The cluster keeps serving, and other keys are not touched. It creates the keys that are missing, with their ACLs, flags and parents,
/// and lists those that exist with another value. Every write is conditional, so a write of a client is never lost. Keys of leases,
/// sessions and locks are left out.
///
/// It is a run with a journal: `quorate recover resume` continues it, and `quorate recover rollback` takes it back, also after it has
/// finished. To replace all data of a cluster, use `quorate recover run --snapshot`.
#[derive(Debug, Args)]
#[command(mut_arg("all", hide_argument), mut_arg("to_time", |arg| arg.hide_short_help(false).help("Moment of a repository")))]
#[command(mut_arg("key", |arg| arg.long("client-key")))]
#[command(mut_arg("timeout", |arg| arg.default_value("1m").help("How long a request is repeated without success").hide_short_help(true)))]
#[command(after_long_help = "Examples:\n  \
    quorate snapshot restore backup.db prod-etcd --prefix /app/ --dry-run\n  \
    quorate snapshot restore prod-etcd --prefix /app/ --before-deletion\n  \
    quorate snapshot restore prod-zk --key /app/db --to-time '1h ago' --overwrite\n  \
    quorate snapshot restore prod-etcd --kubernetes-namespace shop\n\n\
    Exit codes: 0 done, or nothing to do · 2 failed before a change, or Kubernetes has deleted objects again · 3 they could not be read back · 4 refused, or not confirmed · 64 usage or configuration · 75 \
    incomplete: continue with `quorate recover resume`")]
pub(in crate::cli) struct RestoreArgs {
    /// Snapshot, data directory or repository
    ///
    /// The name of a cluster means its `snapshots` in the config file, and is the default TARGET then.
    #[arg(value_name = "BACKUP")]
    backup: PathBuf,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    keys: KeyArgs,
    /// Also replace keys with another value
    ///
    /// Their present values are kept in the directory of the run first.
    #[arg(long, conflicts_with = "namespaces")]
    overwrite: bool,
    /// Most keys a second; 0 for no limit
    ///
    /// A key counts once more for each 4 KiB of its value.
    #[arg(long, default_value = "5000", value_name = "N", hide_short_help = true)]
    rate: u32,
    /// Accept the backup of another cluster
    #[arg(long, hide_short_help = true)]
    allow_foreign_snapshot: bool,
    /// Accept the closest moment that the repository has
    #[arg(long, hide_short_help = true)]
    allow_inexact: bool,
    /// Go on without these checks
    #[arg(long, value_delimiter = ',', value_name = "CHECK,…", value_parser = guard_parser(), hide_short_help = true)]
    skip: Vec<KeyGuard>,
    #[command(flatten)]
    how: UpkeepArgs,
}

fn guard_parser() -> impl TypedValueParser<Value = KeyGuard> {
    let find =
        |name: String| KeyGuard::ALL.into_iter().find(|guard| guard.name() == name).ok_or("unknown check");
    PossibleValuesParser::new(KeyGuard::ALL.map(KeyGuard::name)).try_map(find)
}

impl RestoreArgs {
    fn to_acceptance(&self) -> Acceptance {
        self.how
            .to_acceptance()
            .and_if(self.allow_foreign_snapshot, HazardName::ForeignBackup)
            .and_if(self.allow_inexact, HazardName::InexactMoment)
            .and_if(self.skip.contains(&KeyGuard::EncryptionKey), HazardName::UnreadableSecrets)
    }
}

struct BlockingCluster<'a>(&'a LiveCluster<'a>);

impl ClusterKeys for BlockingCluster<'_> {
    fn position(&self) -> i64 {
        self.0.find_position()
    }

    fn read_again(&self, table: &KeyTable) -> Result<KeyMap, Failure> {
        block_on(self.0.read_existing(table))?
    }
}

pub(super) fn run_restore(args: &RestoreArgs, context: &Context) -> Result<u8, Failure> {
    let format = args.how.format()?;
    let (mut named, keys) = take_client_key(args);
    let selectors = list_selectors(args, &keys)?;
    let place = NamedPlace::find(&args.backup, context)?;
    if place.is_cluster() && named.targets.is_empty() && named.endpoints.is_empty() {
        named.targets.push(args.backup.display().to_string());
    }
    let subject = ObservedCluster::observe_for_change(&named, context)?;
    refuse_other_prefix(args, &subject.target)?;
    let limits = Timeouts { ready: args.how.timeout, ..Timeouts::default() };
    let run = UpkeepRun::begin(&subject, Purpose::Keys, args.how.is_dry_run(), limits, context)?;
    let reader = BackupReader::new(&args.keys.identity, context)?;
    let public_keys = reader.list_public_keys();
    let (mut planned, moments) = make_plan(args, &place, reader, selectors, &subject, &run, context)?;
    planned.plan.encrypts_copies =
        has_encrypted_backups(&subject.target, context) || args.keys.identity.is_given(context);
    let mut report = RestoreReport::new(
        &place.path.display().to_string(),
        moments,
        &planned.plan,
        planned.keys,
        args.how.is_dry_run(),
    )?;
    if format == OutputFormat::Table {
        let (offers_overwrite, mut drawn) = (!args.overwrite && args.keys.namespaces.is_empty(), Ok(()));
        context.print_page(|page| drawn = render::keys::write_preview(&report, offers_overwrite, page))?;
        drawn?;
    }
    let ended = match planned.plan.steps.is_empty() {
        true => Ok(()),
        false => args.to_acceptance().settle_upkeep(&planned.plan, &subject, context).and_then(|plan| {
            match args.how.is_dry_run() {
                true => Ok(()),
                false => confirm_and_run(&run, &plan, planned.file, &public_keys, args, &mut report, context),
            }
        }),
    };
    let identities = args.keys.identity.list_lasting_files(context).into_iter();
    let rollback = identities
        .fold(QuorateCommand::on_run("rollback", &planned.plan.run_id), |command, file| {
            command.with("--identity", [file])
        });
    let rollback = context.phrase_advice(&Advice::offer("", rollback), &subject.target);
    let rollback = planned.plan.can_undo_keys().then_some(rollback.as_str());
    match format {
        OutputFormat::Json => context.print_stream(|output| render::write_json(&report, output))?,
        OutputFormat::Table if ended.is_ok() => {
            context.print_page(|page| render::keys::write_result(&report, rollback, page))?;
        }
        OutputFormat::Table => {}
    }
    let is_newest =
        !args.keys.before_deletion && !args.keys.moment.is_given() && args.keys.namespaces.is_empty();
    if is_newest && planned.plan.steps.is_empty() {
        context.notify("hint: for keys that were deleted before this moment, add --before-deletion");
    }
    ended.map(|()| 0)
}

/// Such a distribution keeps a part of a namespace below further prefixes, as OpenShift does.
fn refuse_other_prefix(args: &RestoreArgs, target: &Target) -> Result<(), Failure> {
    match target.kubernetes_prefix.as_deref().filter(|prefix| *prefix != REGISTRY && !args.keys.namespaces.is_empty()) {
        None => Ok(()),
        Some(prefix) => Err(Failure::refused(format!(
            "--kubernetes-namespace knows only objects below {REGISTRY}, and kubernetes_prefix of {} is {prefix}",
            target.name
        ))
        .hint(format!("restore single resources with --prefix {prefix}RESOURCE/NAMESPACE/, the owners first"))),
    }
}

/// In every other command, and in etcdctl, `--key` is the file of the private key for `--cert`. Returns the other values of `--key`.
fn take_client_key(args: &RestoreArgs) -> (TargetArgs, Vec<OsString>) {
    let is_private_key =
        |name: &OsString| trust::read_text(name).is_ok_and(|text| text.contains("-----BEGIN"));
    let mut target = args.target.clone();
    let mut keys = args.keys.keys.clone();
    if target.cert.is_some() && target.key.is_none() {
        target.key = keys.iter().position(is_private_key).map(|at| keys.remove(at).into());
    }
    (target, keys)
}

fn list_selectors(args: &RestoreArgs, keys: &[OsString]) -> Result<Vec<Selector>, Failure> {
    let selectors = args.keys.list_selectors(keys)?;
    if selectors.is_empty() {
        let recover =
            QuorateCommand::new("recover run --snapshot").operand(args.backup.display().to_string());
        return Err(Failure::usage("no key is selected, and nothing was changed")
            .hint("select keys with --prefix, --key or --kubernetes-namespace")
            .hint(advice!("to restore the whole cluster instead, use {recover}", recover)));
    }
    // A variable of a script may be unset.
    if selectors.contains(&Selector::Prefix(Vec::new())) && !args.keys.all_keys {
        return Err(Failure::usage("the prefix is empty").hint("to select all keys, give --all-keys"));
    }
    Ok(selectors)
}

fn make_plan(
    args: &RestoreArgs,
    place: &NamedPlace,
    reader: BackupReader<'_>,
    selectors: Vec<Selector>,
    subject: &ObservedCluster,
    run: &UpkeepRun<'_>,
    context: &Context,
) -> Result<(PlannedRestore, Vec<KeyMoment>), Failure> {
    let machine = context.host_name();
    let cluster = LiveCluster { backend: subject.backend.as_ref(), facts: &subject.facts };
    let options = KeyOptions {
        overwrite: args.overwrite,
        rate: args.rate,
        may_be_foreign: args.to_acceptance().has(HazardName::ForeignBackup),
        skipped: args.skip.clone(),
    };
    let mut restore = KeyRestore::begin(&run.upkeep, &cluster, &options)?;
    let own = DeclaredCluster::new(ClusterOrigin::from_target(&subject.target, &machine), context)?;
    // The reader's filter borrows from this function.
    let mut reader: BackupReader<'_> = reader;
    let filter = if place.is_cluster() { place.to_filter() } else { own.to_preference() };
    reader.cluster = args.keys.cluster.as_deref().map_or(filter, ClusterFilter::Named);
    reader.tolerance =
        match (args.to_acceptance().has(HazardName::InexactMoment), args.keys.moment.is_given()) {
            (true, _) => Tolerance::Any,
            (false, true) => Tolerance::Exact,
            (false, false) => Tolerance::Undamaged,
        };
    let mut moments = Vec::new();
    let mut is_guessed = false;
    reader.with_request(&place.path, |request| {
        let backup = KeyBackup::open(&place.path, args.keys.wal_dir.as_deref(), request)?;
        for selected in
            args.keys.choose_moments(selectors, &backup, Some(&BlockingCluster(&cluster)), context)?
        {
            let query = KeyQuery {
                with_values: true,
                with_parents: true,
                ..KeyQuery::new(selected.selectors.clone())
            };
            let saved = backup.read(&query, selected.moment)?;
            if !args.keys.moment.is_given()
                && reader.tolerance != Tolerance::Any
                && let Some(undone) = reader.find_undone_restore(&saved.backup, saved.rebuilt.as_ref())
            {
                return Err(undone.refuse_keys());
            }
            is_guessed |= selected.is_guessed;
            let has_keys = selected.require_keys(&saved.table, &saved.backup.name());
            moments.push(KeyMoment::new(&saved, selected.deletions.clone()));
            block_on(restore.add_moment(&selected, saved, &machine))?.and(has_keys)?;
        }
        Ok(())
    })?;
    Ok((block_on(restore.plan(is_guessed))??, moments))
}

fn confirm_and_run(
    run: &UpkeepRun<'_>,
    plan: &crate::plan::Plan,
    file: KeyFile,
    public_keys: &[String],
    args: &RestoreArgs,
    report: &mut RestoreReport,
    context: &Context,
) -> Result<(), Failure> {
    let run_dir = &run.upkeep.run_dir;
    let count = file.keys.len();
    let consent = run
        .confirm(&format!("This writes {} into {}.", format_count(count, "key"), plan.cluster), &args.how)?;
    store_recipients(run_dir, public_keys).and_then(|()| file.store(run_dir)).map_err(|error| {
        Failure::failed(error).context(format!("cannot write {}", run_dir.join(KEY_FILE).display()))
    })?;
    // The run reads it again.
    drop(file);
    if let Err(failure) = recheck_key_restore(plan, run.upkeep.target, context) {
        std::fs::remove_dir_all(run_dir)?;
        return Err(failure.hint("nothing was changed; run the command again for a new plan"));
    }
    let (mut journal, mut ended) = run.execute_new(plan, &args.how, &consent)?;
    let fates = read_fates(run_dir, count);
    let is_untouched = fates.as_ref().is_ok_and(|fates| fates.iter().all(|fate| *fate == KeyFate::Pending));
    if let Err(failure) = &mut ended
        && failure.kind == FailureKind::Resumable
        && is_untouched
    {
        journal.append(JournalRecord::RolledBack, context.now()).map_err(journal_failure)?;
        *failure = Failure::refused(format!("{}; nothing was changed", failure))
            .hint("if a right is missing, use a login that may write these keys");
    }
    report.add_result(plan, journal.lines(), fates.as_deref().unwrap_or_default());
    let gone = ended
        .and(fates.map_err(Failure::from))
        .and_then(|_| read_back_key_restore(plan, run.upkeep.target, context));
    let encrypted = encrypt_plain_copies(run.upkeep.target, &plan.run_id, context);
    report.values_file = find_copy(&run_dir.join(KEY_FILE)).map(|path| path.display().to_string());
    let gone = gone.and_then(|gone| encrypted.map(|()| gone))?;
    report.mark_deleted_again(&gone);
    require_none_deleted(&gone)
}
