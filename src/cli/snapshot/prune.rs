//! `quorate snapshot prune`: which snapshots and changes may be deleted.

use super::retention::{RuleArgs, choose_rule};
use crate::cli::backup_source::NamedPlace;
use crate::cli::{Context, OutputFormat};
use crate::consent::{Consent, ConsentRequest};
use crate::failure::{Failure, FailureKind};
use crate::render::{Page, escape};
use crate::repository::{ChangesFate, PrunePlan, Repository};
use crate::snapshot::{OrphanFate, OtherFiles, Retention, RetentionRule, SnapshotStore, StoredSnapshot};
use crate::value::{format_count, format_rfc3339};
use clap::Args;
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use std::path::PathBuf;

/// Delete old snapshots in a directory or a bucket
///
/// Without --yes, only shows what would be deleted. Deletes only snapshots that quorate saved, with their
/// manifests, and never the newest valid one of a cluster. Rules apply to each cluster; a snapshot is kept if one
/// of the rules keeps it.
///
/// The rules are `keep` of the cluster in the config file, and the options. An option can keep more than `keep`, and never less.
/// Without any rule, nothing is deleted.
///
/// With the name of a cluster, other clusters in the same place are left alone. Clusters are told apart by the ids and addresses
/// in the manifests. The last snapshot before a loss of data
/// is kept: the revision went back, or less than half of the keys or bytes are left.
///
/// --keep-last and --keep-days also keep the changes that were shipped after a snapshot, so each of their moments can be rebuilt. The
/// other rules keep only the last snapshot of each period, in UTC; periods without one do not count. Before anything is deleted,
/// quorate proves that those moments can still be rebuilt, and the changes that `snapshot follow` goes on shipping.
#[derive(Debug, Args)]
#[command(after_long_help = "Examples:\n  \
    quorate snapshot prune prod-etcd --yes\n  \
    quorate snapshot prune /var/backups/etcd --keep-last 7\n  \
    quorate snapshot prune /var/backups/etcd --keep-last 3 --keep-days 14 --yes\n  \
    quorate snapshot prune s3://backups/prod --keep-days 2 --keep-daily 14 --yes\n\n\
    Exit codes: 0 deleted, or listed without --yes · 2 a file cannot be deleted · 4 refused: a moment that is to be kept would be lost, or the word names a cluster and a directory · 64 usage, or no rule")]
pub(in crate::cli) struct PruneArgs {
    /// Directory, s3://BUCKET/PREFIX, or a cluster
    ///
    /// A cluster needs `snapshots` in the config file. If a directory has its name, write cluster:NAME or ./NAME.
    #[arg(value_name = "DIR")]
    dir: PathBuf,
    #[command(flatten)]
    rules: RuleArgs,
    /// Delete them; without it, only list them
    #[arg(long)]
    yes: bool,
    /// Only list them, even with --yes
    #[arg(long)]
    dry_run: bool,
    /// Output: table or json
    #[arg(long, short, value_enum, default_value_t, hide_possible_values = true, value_name = "FORMAT")]
    output: OutputFormat,
}

/// `snapshot prune -o json`.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct PruneReport {
    /// `quorate.snapshot-prune/v1`.
    pub(crate) schema: &'static str,
    /// The directory.
    pub(crate) dir: String,
    /// Whether nothing was deleted because of --dry-run, or because --yes was not given.
    pub(crate) dry_run: bool,
    /// What became of each.
    pub(crate) snapshots: Vec<PrunedFile>,
    /// For each cluster with shipped changes.
    pub(crate) kept_moments: Vec<KeptMoments>,
}

/// What was proven before anything was deleted.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct KeptMoments {
    /// Name of the cluster.
    pub(crate) cluster: String,
    /// Every later moment that could be rebuilt still can. RFC 3339 UTC.
    pub(crate) since: String,
}

/// What became of one file.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct PrunedFile {
    /// Its name.
    pub(crate) file: String,
    /// Its length in bytes.
    pub(crate) size_bytes: u64,
    /// `keep`, `delete` (planned), `deleted`, `failed`.
    pub(crate) fate: &'static str,
    /// Why.
    pub(crate) why: String,
}

pub(super) fn run_prune(args: &PruneArgs, context: &Context) -> Result<u8, Failure> {
    let place = NamedPlace::find_directory(&args.dir, context)?;
    let rule = choose_rule(&args.rules, &place, context)?;
    let repository = &Repository::open(&place.path, &context.repository_access())?;
    let PlannedPrune { store, others, plan } = plan_prune(repository, &place, rule, context.now())?;
    let dry_run = args.dry_run || !args.yes;
    let consent = if !dry_run {
        let question = ConsentRequest { what: "deletes snapshots", word: "", yes: true };
        Some(Consent::obtain(question, |_| Ok(None))?)
    } else {
        None
    };
    let consent = consent.as_ref();
    let mut snapshots: Vec<PrunedFile> = store
        .kept
        .iter()
        .zip(plan.snapshots)
        .filter_map(|(kept, fate)| Some(prune_snapshot(repository, &store, kept, fate?, consent)))
        .collect();
    snapshots.extend(others.snapshots.into_iter().map(|other| PrunedFile {
        file: other.file,
        size_bytes: other.size_bytes,
        fate: "keep",
        why: "not a file that quorate saved in this directory".to_owned(),
    }));
    snapshots.extend(plan.orphans.iter().filter_map(|name| prune_orphan(repository, &store, name, consent)));
    snapshots.extend(plan.changes.iter().flat_map(|fate| prune_changes(repository, fate, consent)));
    let report = PruneReport {
        schema: "quorate.snapshot-prune/v1",
        dir: place.path.display().to_string(),
        dry_run,
        snapshots,
        kept_moments: (plan.promises.into_iter())
            .map(|(cluster, since)| KeptMoments { cluster, since: format_rfc3339(since) })
            .collect(),
    };
    context.answer(args.output, &report, |page| write_prune_report(&report, page))?;
    let failed = report.snapshots.iter().any(|pruned| pruned.fate == "failed");
    Ok(if failed { FailureKind::Failed.exit_code() } else { 0 })
}

/// A repository as it was read, and what is to become of it.
struct PlannedPrune {
    store: SnapshotStore,
    others: OtherFiles,
    plan: PrunePlan,
}

/// The proof of a plan can fail while another prune deletes what this one has listed. The repository is then read again.
fn plan_prune(
    repository: &Repository,
    place: &NamedPlace,
    rule: RetentionRule,
    now: Timestamp,
) -> Result<PlannedPrune, Failure> {
    const MAX_ATTEMPTS: usize = 3;
    let mut attempt = 1;
    loop {
        let (store, others) = repository.read_all(now)?;
        match repository.plan_prune(&store, place.to_filter(), rule, now) {
            Err(failure) if failure.kind == FailureKind::Refused && attempt < MAX_ATTEMPTS => attempt += 1,
            // The other files are only named: an error there must not stop the pruning.
            plan => return Ok(PlannedPrune { plan: plan?, store, others: others.unwrap_or_default() }),
        }
    }
}

fn prune_snapshot(
    repository: &Repository,
    store: &SnapshotStore,
    kept: &StoredSnapshot,
    fate: Retention,
    consent: Option<&Consent>,
) -> PrunedFile {
    let (fate, why) = match (fate, consent) {
        (Retention::Keep(why) | Retention::KeepAlone(why), _) => ("keep", why),
        (Retention::Delete(why), None) => ("delete", why),
        (Retention::Delete(why), Some(consent)) => match repository.delete_snapshot(consent, store, kept) {
            Ok(()) => ("deleted", why),
            Err(error) => ("failed", error.to_string()),
        },
    };
    PrunedFile { file: kept.file.clone(), size_bytes: kept.size_bytes, fate, why }
}

/// One row for the segments of a history that stay, and one for the others.
fn prune_changes(
    repository: &Repository,
    changes: &ChangesFate,
    consent: Option<&Consent>,
) -> Vec<PrunedFile> {
    let row = |size_bytes, fate, why| PrunedFile { file: changes.name_directory(), size_bytes, fate, why };
    let describe = |count: usize, whose| {
        format!("{} of changes that {whose} kept moment needs", format_count(count as u64, "file"))
    };
    let mut rows = Vec::new();
    if changes.kept.0 > 0 {
        rows.push(row(changes.kept.1, "keep", describe(changes.kept.0, "a")));
    }
    if changes.unused.0 > 0 {
        let (fate, why) = match consent.map(|consent| repository.delete_changes(consent, changes)) {
            None => ("delete", describe(changes.unused.0, "no")),
            Some(Ok(())) => ("deleted", describe(changes.unused.0, "no")),
            Some(Err(error)) => ("failed", error.to_string()),
        };
        rows.push(row(changes.unused.1, fate, why));
    }
    rows
}

fn prune_orphan(
    repository: &Repository,
    store: &SnapshotStore,
    name: &str,
    consent: Option<&Consent>,
) -> Option<PrunedFile> {
    let why = "a manifest whose snapshot is gone".to_owned();
    let (fate, why) = match consent.map(|consent| repository.delete_orphan(consent, store, name)) {
        None => ("delete", why),
        Some(Ok(OrphanFate::Deleted)) => ("deleted", why),
        Some(Ok(OrphanFate::InUse)) => return None,
        Some(Err(error)) => ("failed", error.to_string()),
    };
    Some(PrunedFile { file: name.to_owned(), size_bytes: 0, fate, why })
}

fn write_prune_report(report: &PruneReport, page: &mut Page) {
    if report.snapshots.is_empty() {
        return writeln!(page, "There is no snapshot in {}", escape(&report.dir));
    }
    for pruned in &report.snapshots {
        let size = crate::value::format_bytes(pruned.size_bytes);
        page.field(pruned.fate, &format!("{}  {size}  {}", pruned.file, pruned.why));
    }
    for kept in &report.kept_moments {
        page.field("proven", &format!("no moment of {} since {} is lost by this", kept.cluster, kept.since));
    }
    if report.dry_run && report.snapshots.iter().any(|pruned| pruned.fate == "delete") {
        writeln!(page, "\nNothing was deleted. Pass --yes to delete them.");
    }
}
