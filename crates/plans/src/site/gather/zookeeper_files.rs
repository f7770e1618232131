//! The files of ZooKeeper servers that a recovery can take its data from, read completely.

use super::{FETCH_TIMEOUT, FREE_SPACE_MARGIN, Hosts, fetch_files};
use crate::facts::{Member, Observed, ZookeeperFiles};
use crate::host::HostSpec;
use crate::offline::zookeeper::read_zookeeper_files;
use crate::plan::Position;
use crate::plan::SeenCopy;
use crate::plan::later_history::begins_later;
use crate::plan::position::{find_first_transaction, find_transaction};
use crate::site::Site;
use crate::transport::Deadline;
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::path::Path;

/// Of all members that answer or have data. `scratch` is a private directory for copies from other hosts.
pub async fn read_server_files(
    hosts: &Hosts,
    sites: &BTreeMap<String, Site>,
    copies: &BTreeMap<String, SeenCopy>,
    members: &[Member],
    scratch: Option<&Path>,
) -> BTreeMap<String, Observed<Box<ZookeeperFiles>>> {
    let reads = sites.iter().enumerate().map(async |(number, (name, site))| {
        let answers = members.iter().any(|member| member.reachable && member.name == *name);
        if !answers && copies.get(name).is_none_or(|copy| copy.position == Some(Position::default())) {
            return None;
        }
        let scratch = scratch.map(|scratch| scratch.join(format!("server-{number}")));
        let read = read_site_files(hosts, site, scratch.as_deref()).await;
        Some((name.clone(), read.map_or_else(Observed::unknown, Observed::Known)))
    });
    join_all(reads).await.into_iter().flatten().collect()
}

/// Stopped members whose data is from before the ensemble began again: servers that start empty elect each other, and give the
/// same zxids a second time.
pub async fn find_other_histories(
    hosts: &Hosts,
    sites: &BTreeMap<String, Site>,
    copies: &BTreeMap<String, SeenCopy>,
    members: &[Member],
) -> Vec<String> {
    let find_copy = |member: &Member| sites.get(&member.name).zip(copies.get(&member.name));
    let answering = members.iter().filter(|member| member.reachable).filter_map(find_copy);
    let Some(newest) = answering.max_by_key(|(_, copy)| copy.position) else { return Vec::new() };
    let mut found = Vec::new();
    for stopped in members.iter().filter(|member| !member.reachable).filter_map(find_copy) {
        if has_begun_after(hosts, newest, stopped).await == Some(true) {
            found.push(stopped.1.member.clone());
        }
    }
    found
}

async fn has_begun_after(
    hosts: &Hosts,
    running: (&Site, &SeenCopy),
    stopped: (&Site, &SeenCopy),
) -> Option<bool> {
    let host = hosts.open(&stopped.0.spec).ok()?;
    let last = find_transaction(host.as_ref(), &stopped.1.at, stopped.1.position?).await.ok()??;
    let host = hosts.open(&running.0.spec).ok()?;
    let first = find_first_transaction(host.as_ref(), &running.1.at).await.ok()??;
    Some(begins_later(&first, &last))
}

async fn read_site_files(
    hosts: &Hosts,
    site: &Site,
    scratch: Option<&Path>,
) -> Result<Box<ZookeeperFiles>, String> {
    let log_dir = site.wal_dir.as_ref().and_then(|log| log.parent()).map(Path::to_owned);
    let (data_dir, log_dir) = match (&site.spec, scratch) {
        (HostSpec::Local, _) => (site.data_dir.clone(), log_dir),
        (_, None) => return Err("its files are on another host".to_owned()),
        (_, Some(scratch)) => {
            let host = hosts.open(&site.spec).map_err(|error| error.to_string())?;
            let data = scratch.join("data");
            let log = scratch.join("log");
            let deadline = Deadline::after(FETCH_TIMEOUT);
            fetch_files(host.as_ref(), &site.data_dir, &data, FREE_SPACE_MARGIN, deadline).await?;
            if let Some(from) = &log_dir {
                fetch_files(host.as_ref(), from, &log, FREE_SPACE_MARGIN, deadline).await?;
            }
            (data, log_dir.map(|_| log))
        }
    };
    let read = tokio::task::spawn_blocking(move || read_zookeeper_files(&data_dir, log_dir.as_deref()));
    let files = read.await.map_err(|error| error.to_string())?.map_err(|error| error.to_string())?;
    // The copy is gone when a message names the directory.
    Ok(Box::new(ZookeeperFiles { path: site.data_dir.display().to_string(), ..files }))
}
