//! The files of ZooKeeper servers that a recovery can take its data from, read completely.

use super::{FETCH_TIMEOUT, FREE_SPACE_MARGIN, Hosts, fetch_files};
use crate::copies::LogTimes;
use crate::error::{ErrorChain, bail};
use crate::facts::{Member, Observed, ZookeeperFiles};
use crate::host::HostSpec;
use crate::offline::zookeeper::read_zookeeper_files;
use crate::plan::Position;
use crate::plan::SeenCopy;
use crate::plan::later_history::to_dated;
use crate::plan::position::{find_first_transaction, find_transaction};
use crate::site::Site;
use crate::transport::Deadline;
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::path::Path;

/// Reads the files of all members that answer or have data. `scratch` is a private directory for copies from other hosts.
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

/// The last transaction of each stopped member, and the first of the newest one that answers. Unlike whole files, they are also read
/// while the ensemble serves.
pub async fn read_log_times(
    hosts: &Hosts,
    sites: &BTreeMap<String, Site>,
    copies: &BTreeMap<String, SeenCopy>,
    members: &[Member],
) -> BTreeMap<String, LogTimes> {
    let open =
        |member: &Member| Some((hosts.open(&sites.get(&member.name)?.spec).ok()?, copies.get(&member.name)?));
    let answering = members.iter().filter(|member| member.reachable).filter_map(open);
    let mut found = BTreeMap::new();
    let Some((newest_host, newest)) = answering.max_by_key(|(_, copy)| copy.position) else { return found };
    for (host, copy) in members.iter().filter(|member| !member.reachable).filter_map(open) {
        let Some(end) = copy.position else { continue };
        if let Ok(Some(last)) = find_transaction(host.as_ref(), &copy.at, end).await {
            found.insert(copy.member.clone(), LogTimes { first: None, last: Some(to_dated(last)) });
        }
    }
    if !found.is_empty()
        && let Ok(first) = find_first_transaction(newest_host.as_ref(), &newest.at).await
    {
        found.insert(newest.member.clone(), LogTimes { first: first.map(to_dated), last: None });
    }
    found
}

async fn read_site_files(
    hosts: &Hosts,
    site: &Site,
    scratch: Option<&Path>,
) -> Result<Box<ZookeeperFiles>, ErrorChain> {
    let log_dir = site.wal_dir.as_ref().and_then(|log| log.parent()).map(Path::to_owned);
    let (data_dir, log_dir) = match (&site.spec, scratch) {
        (HostSpec::Local, _) => (site.data_dir.clone(), log_dir),
        (_, None) => bail!("its files are on another host"),
        (_, Some(scratch)) => {
            let host = hosts.open(&site.spec)?;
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
    let files = read.await??;
    // The copy is gone when a message names the directory.
    Ok(Box::new(ZookeeperFiles { path: site.data_dir.display().to_string(), ..files }))
}
