//! What `quorate drill run` is to drill: from its options, the user's cluster and its backups.

use super::objection::{ask_cluster, object_to_fall, object_to_given, object_to_newest};
use super::run::RunArgs;
use super::target::{DrillTarget, list_other_systems};
use crate::cli::Context;
use crate::cli::backup_source::{BackupReader, DeclaredCluster};
use crate::cli::settings::{find_config_file, load_config, parse_backend, read_target};
use crate::drill::DrillRequest;
use crate::drill::newest_backup::{BackupSearch, NewestBackup};
use crate::drill::report::DrilledCluster;
use crate::drill::scenarios::{Requirement, Scenario};
use crate::drill::seal_service::SealService;
use crate::facts::{BackendKind, Facts, Observed};
use crate::failure::Failure;
use crate::offline::ClusterOrigin;
use crate::recover::readiness::Obstacle;
use crate::render;
use crate::repository::{ClusterFilter, FetchedBackup, ReadEffort, Tolerance, is_bucket, needs_fetching};
use crate::snapshot::{ServingCluster, identify_backend};
use crate::target::Target;
use crate::trust::random_hex;
use std::path::{Path, PathBuf};
use std::time::Duration;

const MAX_OUTAGE: Duration = Duration::from_secs(5 * 60);
const MAX_OUTAGE_BY_HAND: Duration = Duration::from_secs(30 * 60);

pub(super) struct GivenSnapshot {
    pub(super) path: PathBuf,
    /// Set if `path` is a temporary copy.
    pub(super) fetched: Option<FetchedBackup>,
    /// Why a recovery would not use the snapshot.
    pub(super) objection: Option<Obstacle>,
}

/// A file that needs no key is left to the drill: damage is its result.
fn fetch_snapshot(
    path: PathBuf,
    cluster: ClusterFilter<'_>,
    args: &RunArgs,
    context: &Context,
) -> Result<GivenSnapshot, Failure> {
    if !args.moment.is_given() && !needs_fetching(&path, context.now()) {
        return Ok(GivenSnapshot { path, fetched: None, objection: None });
    }
    let mut reader = BackupReader::new(&args.keys, context)?;
    // A hole is a result of the drill.
    (reader.cluster, reader.tolerance) = (cluster, Tolerance::Any);
    let fetched = reader.fetch(&path, args.moment.to_moment(context)?)?;
    let objection = fetched.rebuilt.as_ref().and_then(|rebuilt| rebuilt.fall.as_deref()).map(object_to_fall);
    Ok(GivenSnapshot { path: fetched.backup.path().to_owned(), fetched: Some(fetched), objection })
}

/// The snapshot to restore; `None` for a scenario that needs none.
pub(super) fn find_snapshot(
    args: &RunArgs,
    scenario: &Scenario,
    context: &Context,
) -> Result<Option<GivenSnapshot>, Failure> {
    let slug = scenario.slug;
    if !scenario.needs.contains(&Requirement::Snapshot) {
        return match args.snapshot.is_some() || args.moment.is_given() {
            true => Err(Failure::usage("--snapshot works only with the scenario `restore`")
                .hint("name the cluster after the scenario")),
            false => Ok(None),
        };
    }
    if args.nodes.is_some() {
        return Err(Failure::usage(format!("{slug} uses one member: leave out --nodes")));
    }
    if let Some(path) = &args.snapshot {
        let mut given = open_given_snapshot(path, args, context)?;
        let is_foreign = || {
            let (target, facts) = ask_cluster(args, context)?;
            object_to_given(&given.path, &target, &facts, context)
        };
        given.objection = given.objection.clone().or_else(is_foreign);
        return Ok(Some(given));
    }
    let Some(name) = args.target.as_ref() else {
        return Err(Failure::usage(format!("{slug} needs a snapshot"))
            .hint("give --snapshot FILE, or name a cluster of the config file for its newest one"));
    };
    let config = find_config_file(context).ok_or_else(|| {
        Failure::usage("there is no config file that names the place of the backups")
            .hint("give --config FILE, or --snapshot FILE")
    })?;
    let declared = read_target(&config, name, context)?;
    match ask_cluster(args, context) {
        Some((target, facts)) => find_newest_backup(&target, Some(&facts), args, context).map(Some),
        None => find_newest_backup(&declared, None, args, context).map(Some),
    }
}

pub(super) fn open_given_snapshot(
    path: &Path,
    args: &RunArgs,
    context: &Context,
) -> Result<GivenSnapshot, Failure> {
    let is_local = !is_bucket(path) && path.as_os_str() != "-";
    let path = if is_local { context.cwd.join(path) } else { path.to_owned() };
    match std::fs::metadata(&path) {
        Err(error) if is_local => {
            Err(Failure::usage(format!("--snapshot: cannot read {}: {error}", path.display())))
        }
        _ => fetch_snapshot(path, ClusterFilter::Any, args, context),
    }
}

pub(super) fn find_newest_backup(
    target: &Target,
    facts: Option<&Facts>,
    args: &RunArgs,
    context: &Context,
) -> Result<GivenSnapshot, Failure> {
    let declared = ClusterOrigin::from_target(target, &context.host_name());
    let facts = facts.filter(|facts| ServingCluster::new(target, facts).is_some());
    let origin = facts
        .map_or_else(|| declared.clone(), |facts| ClusterOrigin::from_facts(facts, &context.host_name()));
    let search =
        BackupSearch { target, origin: &origin, access: &context.repository_access(), now: context.now() };
    let wants_moment = args.moment.is_given();
    // What is fetched from a bucket is remembered then.
    let effort = if target.snapshots.as_deref().is_some_and(is_bucket) {
        ReadEffort::Quick
    } else {
        ReadEffort::Patient
    };
    let observed = search.observe(facts, effort);
    let backups = observed.as_ref().and_then(Observed::known).filter(|_| !wants_moment);
    let objection = backups.and_then(|backups| object_to_newest(backups, facts.is_some()));
    let given = match search.choose_newest(observed, wants_moment, &load_config(context)?, &context.cwd)? {
        NewestBackup::Repository(place) => {
            fetch_snapshot(place, DeclaredCluster::new(declared, context)?.to_filter(), args, context)?
        }
        NewestBackup::File { path, warning } => {
            warning
                .iter()
                .for_each(|warning| context.notify(&render::escape(&format!("warning: {warning}"))));
            fetch_snapshot(path, ClusterFilter::Any, args, context)?
        }
    };
    Ok(GivenSnapshot { objection: given.objection.or(objection), ..given })
}

/// A machine for restores need not have the cluster's credentials.
fn observe_target(
    name: &str,
    args: &RunArgs,
    has_backup: bool,
    context: &Context,
) -> Result<Option<DrillTarget>, Failure> {
    match DrillTarget::observe(name, args.token_file.as_deref(), context) {
        Err(failure) if has_backup => {
            context.notify(&format!("warning: {name} was not asked for its version: {failure}"));
            Ok(None)
        }
        observed => observed.map(Some),
    }
}

pub(super) fn prepare_drill(
    args: &RunArgs,
    scenario: &'static Scenario,
    snapshot: Option<&GivenSnapshot>,
    context: &Context,
) -> Result<DrillRequest, Failure> {
    let fetched = snapshot.and_then(|given| given.fetched.as_ref());
    let snapshot_name = fetched.map(|fetched| fetched.backup.name());
    let rebuilt = fetched.and_then(|fetched| fetched.rebuilt.clone());
    let objection = snapshot.and_then(|given| given.objection.clone());
    let snapshot = snapshot.map(|given| given.path.clone());
    let target = args
        .target
        .as_deref()
        .map(|name| observe_target(name, args, snapshot.is_some(), context))
        .transpose()?
        .flatten();
    let given = args.backend.as_deref().map(parse_backend).transpose()?;
    if let Some(target) = target.as_ref().filter(|target| given.is_some_and(|given| given != target.backend))
    {
        return Err(Failure::usage(format!("{} is {}", target.cluster.name, target.backend.name()))
            .hint("leave out --backend"));
    }
    let given = given.or(target.as_ref().map(|target| target.backend));
    let saved =
        snapshot.as_ref().map(|path| identify_backend(path).or(given).unwrap_or(BackendKind::DEFAULT));
    if let (Some(given), Some(saved)) = (given, saved.filter(|saved| given != Some(*saved))) {
        let given = given.name();
        let saved = saved.name();
        return Err(
            Failure::usage(format!("the snapshot is of {saved}, not of {given}")).hint("leave out --backend")
        );
    }
    let backend = given.or(saved).unwrap_or(BackendKind::DEFAULT);
    if given.or(saved).is_none() && !list_other_systems(context).is_empty() {
        context.notify(&format!("warning: this drills {}, which no cluster of the config file runs: name a cluster after the scenario", backend.name()));
    }
    let seal_service = args.seal_config.as_ref().map(|file| SealService::read(file, &args.seal_address));
    let unsealing = args
        .unseal_with
        .as_ref()
        .map(|_| "--unseal-with")
        .or(args.seal_config.as_ref().map(|_| "--seal-config"));
    if let Some(option) =
        unsealing.filter(|_| !(snapshot.is_some() && backend.profile().members.starts_sealed))
    {
        return Err(Failure::usage(format!(
            "{option} works only with the scenario `restore`, for a backup of Vault"
        )));
    }
    let version = args.version.clone().or_else(|| target.as_ref()?.choose_version(context));
    let voters = args.nodes.map(u64::from).or_else(|| target.as_ref()?.cluster.voters);
    if let Some(target) =
        target.as_ref().filter(|_| snapshot.is_none() && (version.is_none() || voters.is_none()))
    {
        return Err(target
            .explain_unknown()
            .hint("give both --server-version and --nodes, or try again when it answers"));
    }
    let nodes = args.nodes.map_or(scenario.choose_nodes(voters.unwrap_or_default()), usize::from);
    let named = args.target.clone().map(|name| DrilledCluster { name, ..DrilledCluster::default() });
    let cluster = target.as_ref().map(|target| target.cluster.clone()).or(named);
    if nodes < scenario.nodes {
        return Err(Failure::usage(format!("{} needs {} members", scenario.slug, scenario.nodes)));
    }
    let (target, facts) = match (target, &cluster, find_config_file(context)) {
        (Some(asked), ..) => (Some(asked.target), Some(asked.facts)),
        (None, Some(own), Some(file))
            if snapshot.is_some() && load_config(context)?.clusters.contains_key(&own.name) =>
        {
            (Some(read_target(&file, &own.name, context)?), None)
        }
        _ => (None, None),
    };
    let (id, hex) = name_drill(context)?;
    Ok(DrillRequest {
        id,
        lab: format!("drill-{}-{hex}", scenario.slug),
        scenario,
        backend,
        version,
        nodes,
        // Other users of this machine must not read the restored data.
        tls: args.tls || snapshot.is_some() || cluster.as_ref().is_some_and(|cluster| cluster.tls),
        cluster,
        target,
        facts,
        operator: context.name_operator(),
        note: args.note.clone(),
        by_hand: args.by_hand,
        snapshot,
        snapshot_name,
        rebuilt,
        objection,
        allow_network: args.allow_network,
        keep: args.keep,
        verify_with: args.verify_with.clone(),
        unseal_with: args.unseal_with.clone(),
        seal_service: seal_service.transpose().map_err(Failure::usage)?,
        max_outage: args.max_outage.unwrap_or(if args.by_hand { MAX_OUTAGE_BY_HAND } else { MAX_OUTAGE }),
        quorate: std::env::current_exe()?,
    })
}

/// Returns the id of a new drill, and the random suffix of that id.
pub(super) fn name_drill(context: &Context) -> Result<(String, String), Failure> {
    let hex = random_hex::<2>()?;
    Ok((format!("drill-{}-{hex}", context.now().strftime("%Y%m%dt%H%M%Sz")), hex))
}
