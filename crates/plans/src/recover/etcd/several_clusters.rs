//! Servers that answer for several clusters. Members whose disks were replaced, and whose services go on starting them, can
//! make an empty cluster of their own: it has a quorum, and the data is at the member that is left alone.

use super::{Refusal, RefusalRule, Situation};
use crate::facts::CommonFacts;
use std::collections::BTreeMap;

/// Refuses with what each cluster holds: a person has to say which one is to be kept.
pub(in crate::recover) fn refuse_several_clusters(
    situation: &Situation,
    common: &CommonFacts,
) -> Result<(), Refusal> {
    let Some(etcd) = situation.facts.native.etcd() else { return Ok(()) };
    let mut clusters = BTreeMap::<&String, (Vec<&str>, u64)>::new();
    for endpoint in &common.endpoints {
        let Some(id) = &endpoint.cluster_id else { continue };
        clusters.entry(id).or_default().0.push(&endpoint.url);
    }
    if clusters.len() < 2 {
        return Ok(());
    }
    for status in etcd.members.iter().filter_map(|member| member.status.known()) {
        if let Some((_, revision)) = clusters.get_mut(&status.cluster_id) {
            *revision = status.revision.max(*revision);
        }
    }
    let found = clusters.into_iter().map(|(id, (urls, revision))| {
        let holds = match revision {
            0 => "its revision is unknown".to_owned(),
            1 => "it is empty".to_owned(),
            _ => format!("it is at revision {revision}"),
        };
        format!("{id} at {} ({holds})", urls.join(", "))
    });
    Err(Refusal::new(
        RefusalRule::Undecided,
        format!("the members belong to different clusters: {}", found.collect::<Vec<_>>().join("; ")),
        "Decide which cluster has your data. Stop the servers of the other cluster, and keep their data directories. \
         Then make the plan again.",
    ))
}
