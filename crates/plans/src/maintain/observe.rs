//! What plans of upkeep are made from, beside the facts.

use super::defrag::FullDatabase;
use super::live_files::read_live_files;
use super::members::Machine;
use crate::backend::etcd::Etcd;
use crate::backend::{Backend, choose_voter};
use crate::error::ErrorChain;
use crate::facts::{EtcdFiles, Facts, Member, Observed};
use crate::failure::Failure;
use crate::host::volumes::ObstacleKind;
use crate::host::{HOST_TIMEOUT, Hosts};
use crate::plan::condition::find_open_port;
use crate::plan::later_history::compare_history;
use crate::plan::operation::read_log_identity;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::profile::LogFormat;
use crate::site::Site;
use crate::site::gather::{FileReading, inspect_sites};
use crate::snapshot::receive_snapshot;
use crate::target::{Containers, Target};
use crate::transport::Deadline;
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

/// The places of these members, where the config file or this machine tells them.
pub async fn find_sites(
    target: &Target,
    names: &[&str],
    hosts: &Hosts,
    reading: FileReading<'_>,
) -> BTreeMap<String, Site> {
    let mut declared = target.members.clone();
    declared.retain(|name, _| names.contains(&name.as_str()));
    inspect_sites(hosts, target.backend, &declared, reading).await
}

/// For the members that are stopped, and are to start with their own data.
pub async fn compare_histories(
    sites: &mut BTreeMap<String, Site>,
    target: &Target,
    facts: &Facts,
    hosts: &Hosts,
) {
    for (name, site) in sites.iter_mut().filter(|(_, site)| site.running.known() == Some(&false)) {
        let deadline = Deadline::after(hosts.timeout().max(HOST_TIMEOUT));
        compare_history(&mut site.start, name, facts, target, hosts, deadline).await;
    }
}

/// What the hold of a run has to put back.
pub async fn check_hold(containers: &Containers, assume_paused: bool) -> Result<String, Refusal> {
    let check =
        containers.volumes.runtime.check_hold(Deadline::after(HOST_TIMEOUT)).await.map_err(|why| {
            Refusal::new(
                RefusalRule::NoSite,
                why.to_string(),
                "Solve this problem, and run this command again.",
            )
        })?;
    let obstacles =
        check.obstacles.iter().filter(|one| !assume_paused || one.kind != ObstacleKind::UnseenOwner);
    Refusal::join(
        obstacles.map(|one| Err(Refusal::new(RefusalRule::NoSite, &one.why, one.instead.clone()))),
    )?;
    Ok(check.before)
}

/// What is in the data directory of an etcd member. `scratch` is a private directory.
pub async fn read_member_files(
    target: &Target,
    member: &Member,
    site: &Site,
    hosts: &Hosts,
    scratch: &Path,
) -> Result<EtcdFiles, ErrorChain> {
    let host = hosts.open(&site.spec)?;
    let mut why_not_live = None;
    if let Some(endpoint) = member.endpoint.as_deref().filter(|_| member.reachable) {
        match read_live_files(target, endpoint, site, host.as_ref(), scratch).await {
            Ok(files) => return Ok(files),
            Err(why) => why_not_live = Some(why),
        }
    }
    // A member that is down, a learner, or one that sends this user no snapshot.
    let mut sites = find_sites(target, &[&member.name], hosts, FileReading::All(scratch)).await;
    let copy = match sites.remove(&member.name).map(|site| site.disk).unwrap_or_default() {
        Observed::Known(Some(disk)) => disk.copy,
        Observed::Known(None) => Observed::unknown("its data directory does not exist"),
        Observed::Unknown(why) => Observed::Unknown(why),
    };
    match copy {
        Observed::Known(files) => Ok(*files),
        Observed::Unknown(why) => Err(why_not_live.unwrap_or(why.into())),
    }
}

/// Adds to a place whose data is there, and whether a server answers there.
pub async fn inspect_machine(target: &Target, site: Site, addresses: &[String], hosts: &Hosts) -> Machine {
    let identity = match (site.backend.profile().files.log, hosts.open(&site.spec)) {
        (LogFormat::Wal, Ok(host)) if site.running.known().is_some() => {
            // A damaged log is the usual reason to replace a member.
            let read = read_log_identity(host.as_ref(), &site.dirs().log_dir()).await;
            read.ok().flatten().map(|identity| format!("{:x}", identity.member))
        }
        (LogFormat::Wal | LogFormat::TransactionLog | LogFormat::RaftStore, _) => {
            site.identity.known().cloned().flatten()
        }
    };
    let is_running = site.running == Observed::Known(true);
    let open_port = if is_running { find_open_port(&target.dialer, addresses).await.cloned() } else { None };
    Machine { site, identity, open_port }
}

/// Saves a snapshot in `scratch`: only its rows tell how much of a full database is live. `idle` limits each pause of the stream.
pub async fn read_full_database(
    target: &Target,
    facts: &Facts,
    scratch: &Path,
    idle: Duration,
) -> Result<FullDatabase, Failure> {
    let etcd = Etcd::open(target.clone())?;
    let voter = choose_voter(&etcd as &dyn Backend, facts, false).and_then(|voter| voter.endpoint.as_deref());
    let endpoint = voter.ok_or_else(|| Failure::refused("no voter answers"))?;
    let failed =
        |why: String| Failure::failed(format!("no snapshot could be saved, and nothing was changed: {why}"));
    let stream = etcd.open_snapshot(endpoint, Deadline::after(idle), idle).await;
    let mut stream = stream.map_err(|trouble| failed(format!("{endpoint}: {trouble}")))?;
    let path = scratch.join("snapshot.db");
    let received = receive_snapshot(stream.as_mut(), scratch, &mut |_, _| {}).await;
    let database =
        received.and_then(|received| received.save_at(&path)).map_err(|error| failed(error.to_string()))?;
    Ok(FullDatabase { path, database })
}
