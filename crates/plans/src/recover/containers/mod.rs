//! Recovery in pods and containers. A lost member does not stay down there: it is started again, on an empty volume. So a plan first
//! holds all containers, and stops those whose data is given up. From there on it is the plan for machines, made from how the cluster
//! will look then.

mod given_up;
mod named_volumes;
mod steps;
#[cfg(test)]
mod tests;
mod together;

use super::observe::{SeenCluster, complete_situation};
use super::planning::{OperatorInput, PlanningError, QUERY_TIMEOUT, Surroundings, observe_options};
use super::situation::Situation;
use crate::facts::BackendKind;
use crate::hazard::{Hazard, HazardName};

use crate::backend::{ObserveOptions, open_backend};
use crate::facts::Facts;
use crate::failure::Failure;
use crate::host::volumes::{HoldObstacle, ObstacleKind};
use crate::host::{HOST_TIMEOUT, Hosts};
use crate::plan::LOCAL_HOST;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::runs::RunDirs;
use crate::profile::Consensus;
use crate::site::Site;
use crate::site::gather::{self, FileReading};
use crate::target::{Containers, Target};
use crate::transport::Deadline;
use given_up::GivenUp;
use named_volumes::NamedVolumes;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

const GLANCE_TIMEOUT: Duration = Duration::from_secs(2);

/// What a plan does before and after the steps for machines.
pub(super) struct HeldCluster {
    place: String,
    /// See [`crate::host::volumes::ContainerHold::before`].
    before: String,
    is_stateful_set: bool,
    given_up: Vec<GivenUp>,
    named: NamedVolumes,
    /// One for each owner of which it cannot be seen whether it is paused.
    hazards: Vec<Hazard>,
    /// Directories that no entry script has made yet, by host.
    missing_dirs: Vec<(String, PathBuf)>,
}

/// The situation is that after the members whose data is given up have been stopped.
pub(super) async fn observe_containers(
    target: &Target,
    containers: &Containers,
    operator: OperatorInput<'_>,
    run_dirs: &RunDirs,
    here: &Surroundings<'_>,
) -> Result<(Situation, HeldCluster), PlanningError> {
    let now = (here.clock)();
    // What was remembered may be of the cluster that the empty members have made.
    let state_dir = here.state_dir.clone().filter(|_| operator.dead.is_empty());
    let ask =
        ObserveOptions { timeout: target.extend_timeout(QUERY_TIMEOUT), ..observe_options(state_dir, now) };
    let runtime = &containers.volumes.runtime;
    let backend = open_backend(target).map_err(Failure::from)?;
    // Empty servers of Consul hold a request for 7 s. The plan is made from a second look, without them.
    let is_glance = target.backend.profile().recovery.holds_requests_without_leader
        && operator.dead.is_empty()
        && operator.snapshot.is_none();
    let first =
        ObserveOptions { timeout: if is_glance { GLANCE_TIMEOUT } else { ask.timeout }, ..ask.clone() };
    let (facts, check) =
        tokio::join!(backend.observe(&first), runtime.check_hold(Deadline::after(HOST_TIMEOUT)));
    let check = check.map_err(Failure::failed)?;
    let (owners, obstacles): (Vec<_>, Vec<_>) =
        check.obstacles.into_iter().partition(|one| one.kind == ObstacleKind::UnseenOwner);
    if let Some(other) = obstacles.iter().find(|one| one.kind == ObstacleKind::OtherRun) {
        return Err(PlanningError::Refused(to_refusal(other)));
    }
    let workload = containers.platform.describe();
    given_up::check_quorum(&facts, &workload, operator).map_err(PlanningError::Refused)?;
    Refusal::join(obstacles.iter().map(|one| Err(to_refusal(one)))).map_err(PlanningError::Refused)?;

    if workload.containers.iter().any(|one| one.name == LOCAL_HOST) {
        let refusal = Refusal::new(
            RefusalRule::Unsupported,
            format!("a container is named {LOCAL_HOST}, as this machine is in a plan"),
            "Rename it.",
        );
        return Err(PlanningError::Refused(refusal));
    }

    let scratch = run_dirs.create_scratch_dir()?;
    let reading = if operator.replaces_data { FileReading::Local } else { FileReading::All(scratch.path()) };
    let mut target = target.clone();
    let (hosts, mut sites) = inspect_containers(&mut target, containers, reading).await;
    check_sites(&target, &sites).map_err(PlanningError::Refused)?;
    // Without copies no member is given up: the plan for machines stops them all.
    let mut copies =
        if operator.replaces_data { BTreeMap::new() } else { gather::read_copies(&hosts, &mut sites).await };
    let given_up = given_up::choose_members(&facts, &workload, &sites, &copies, operator.dead);
    if operator.snapshot.is_none() {
        given_up::check_gated_majority(&workload, &sites, &given_up).map_err(PlanningError::Refused)?;
        given_up::check_data_left(&given_up, sites.len()).map_err(PlanningError::Refused)?;
    }
    target.dialer = target.dialer.without_hosts(given_up.iter().flat_map(|one| one.hosts.clone()).collect());
    let named = NamedVolumes::read(&given_up, &sites, &hosts, scratch.path()).await;
    given_up.iter().for_each(|one| one.show_as_stopped(&mut sites, &mut copies));
    let is_survivor_at_risk = given_up::is_survivor_at_risk(&facts, &workload, &given_up);
    // A member that follows their leader moves until they are stopped.
    let followers = given_up::list_serving(&facts, &workload);
    copies.retain(|_, copy| followers.iter().all(|one| one.name != copy.at.host));
    let mut facts = match is_glance || given_up::are_heard(&facts, &given_up) {
        true => {
            open_backend(&target)
                .map_err(Failure::from)?
                .observe(&ObserveOptions { timeout: choose_timeout(&target, &given_up), ..ask.clone() })
                .await
        }
        false => facts,
    };
    if target.backend.profile().recovery.forgets_members_at_restart
        && facts.common.unconfirmed_membership_reason().is_some()
    {
        facts =
            observe_stored_members(&target, &hosts, &mut sites, &ask, scratch.path()).await?.unwrap_or(facts);
    }
    given_up::adjust_facts(&mut facts, &given_up, &sites);

    let is_elsewhere = |name: &String| given_up.iter().all(|one| !one.is_named(name));
    let (dead, named_containers): (Vec<_>, Vec<_>) = operator.dead.iter().cloned().partition(is_elsewhere);
    let alone = target.backend.profile().recovery.lists_members_by_ip && operator.snapshot.is_none();
    let missing_dirs = find_missing_dirs(&hosts, &sites).await;
    let seen = SeenCluster { now, facts, sites, copies };
    let operator = OperatorInput { dead: &dead, alone, ..operator };
    let mut situation =
        complete_situation(seen, &target, operator, &hosts, Some(scratch.path()), run_dirs, here).await?;
    situation.named_containers = named_containers;
    situation.etcd.is_survivor_at_risk = is_survivor_at_risk;
    let hazards = owners
        .into_iter()
        .map(|one| {
            Hazard::new(
                HazardName::ActiveOperator,
                "the changes of the run may be undone",
                one.why,
                one.instead,
            )
        })
        .collect();
    let is_stateful_set = workload.stateful_set.is_some();
    Ok((
        situation,
        HeldCluster {
            place: runtime.place(),
            before: check.before,
            is_stateful_set,
            given_up,
            named,
            hazards,
            missing_dirs,
        },
    ))
}

/// Gives each member of the target its container, and reads its volumes through a helper.
pub(super) async fn inspect_containers(
    target: &mut Target,
    containers: &Containers,
    reading: FileReading<'_>,
) -> (Hosts, BTreeMap<String, Site>) {
    let configs = gather::declare_containers(target, containers).await;
    let hosts = Hosts::new(HOST_TIMEOUT).with_volumes(Some(containers.volumes.clone()));
    let mut sites = gather::inspect_sites(&hosts, target.backend, &target.members, reading).await;
    for (name, config) in configs {
        sites.entry(name).and_modify(|site| site.zookeeper.config = crate::facts::Observed::Known(config));
    }
    (hosts, sites)
}

pub(super) fn to_refusal(obstacle: &HoldObstacle) -> Refusal {
    let rule = if obstacle.kind == ObstacleKind::OtherRun {
        RefusalRule::Unfinished
    } else {
        RefusalRule::CannotStart
    };
    Refusal::new(rule, &obstacle.why, obstacle.instead.clone())
}

/// No container is left out: its platform would start it with old data, or with none.
fn check_sites(target: &Target, sites: &BTreeMap<String, Site>) -> Result<(), Refusal> {
    target.members.keys().try_for_each(|name| check_site(name, sites))
}

pub(super) fn check_site(name: &str, sites: &BTreeMap<String, Site>) -> Result<(), Refusal> {
    let (why, instead) = match sites.get(name).map(|site| site.running.reason().or(site.disk.reason())) {
        Some(None) => return Ok(()),
        Some(Some(why)) => {
            let (why, advice) = why.split_advice();
            let usual =
                "`quorate check` shows its state. `quorate runbook show pods` says what is safe by hand.";
            (why, advice.unwrap_or_else(|| usual.into()))
        }
        None => (
            "its data directory is not known".to_owned(),
            "Set `data_dir` of that member in the config file, to the path in its container.".into(),
        ),
    };
    Err(Refusal::new(RefusalRule::NoSite, format!("the data of {name} cannot be read: {why}"), instead))
}

/// A ZooKeeper server that refuses the leader of empty members answers nothing, and its files tell all.
fn choose_timeout(target: &Target, given_up: &[GivenUp]) -> Duration {
    match target.backend.profile().consensus == Consensus::Zab && given_up.iter().any(|one| one.serves) {
        true => Duration::from_secs(1),
        false => target.extend_timeout(QUERY_TIMEOUT),
    }
}

/// The cluster with the members that its files list. `None` if they do not.
async fn observe_stored_members(
    target: &Target,
    hosts: &Hosts,
    sites: &mut BTreeMap<String, Site>,
    ask: &ObserveOptions,
    scratch: &Path,
) -> Result<Option<Facts>, Failure> {
    let Some(members) = gather::read_raft_members(hosts, sites, &[]).await else { return Ok(None) };
    let ask = ObserveOptions { state_dir: ask.state_dir.clone().or(Some(scratch.to_owned())), ..ask.clone() };
    let backend = open_backend(target)?;
    backend.remember_members(members, &ask);
    Ok(Some(backend.observe(&ask).await))
}

/// etcd makes its own directories.
async fn find_missing_dirs(hosts: &Hosts, sites: &BTreeMap<String, Site>) -> Vec<(String, PathBuf)> {
    let mut missing = Vec::new();
    for site in sites.values() {
        match site.backend {
            // The steps for etcd make the whole directory.
            BackendKind::Etcd => continue,
            BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => {}
        }
        let Ok(host) = hosts.open(&site.spec) else { continue };
        for dir in
            std::iter::once(site.data_dir.as_path()).chain(site.wal_dir.as_ref().and_then(|log| log.parent()))
        {
            if matches!(host.stat(dir, Deadline::after(QUERY_TIMEOUT)).await, Ok(None)) {
                missing.push((site.host.clone(), dir.to_owned()));
            }
        }
    }
    missing
}
