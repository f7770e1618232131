//! How far the data of each member goes, whether its server runs or not.

use super::Hosts;
use crate::error::ErrorChain;
use crate::plan::position::CopyReader;
use crate::plan::{Position, SeenCopy};
use crate::site::Site;
use futures_util::future::join_all;
use std::collections::BTreeMap;

/// Reads the copies, by member name. A host that answered before and does not answer now is noted in its site.
pub async fn read_copies(hosts: &Hosts, sites: &mut BTreeMap<String, Site>) -> BTreeMap<String, SeenCopy> {
    let reached = sites.iter_mut().filter(|(_, site)| site.running.known().is_some());
    let reads = reached.map(async |(name, site)| match read_copy(hosts, name, site).await {
        Ok(copy) => Some((name.clone(), copy)),
        Err(why) => {
            site.timed_out = Some(why.to_string());
            None
        }
    });
    join_all(reads).await.into_iter().flatten().collect()
}

async fn read_copy(hosts: &Hosts, name: &str, site: &Site) -> Result<SeenCopy, ErrorChain> {
    let host = hosts.open(&site.spec)?;
    let at = site.copy_dirs();
    let reader = CopyReader { host: host.as_ref(), backend: site.backend, at: &at };
    // First, so that a write in between changes it.
    let stamp = reader.read_stamp().await?;
    let position = reader.read_position().await?;
    let (stamp, position) = match find_ranked_position(site) {
        // The plan is made from the earlier read, so it must not count as unmoved.
        Some(ranked) if Some(ranked) < position => (String::new(), Some(ranked)),
        _ => (stamp, position),
    };
    Ok(SeenCopy { member: name.to_owned(), at, position, stamp })
}

/// Where an undamaged log of etcd ended when all its files were read.
fn find_ranked_position(site: &Site) -> Option<Position> {
    let copy = site.disk.known()?.as_ref()?.copy.known().filter(|copy| copy.damage.is_empty())?;
    let last = copy.log.as_ref()?.last?;
    Some(Position { term: last.term, index: last.index })
}
