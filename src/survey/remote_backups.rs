//! Backups in the directory of the same name on the hosts of other members. Each node of a control plane has the same config file,
//! and often only one of them saves the backups.

use crate::facts::{Facts, Observed, RemoteBackup};
use crate::host::{Host, HostSpec, Hosts};
use crate::offline::{ClusterOrigin, MAX_MANIFEST_BYTES, OriginMatch, SnapshotManifest};
use crate::repository::is_bucket;
use crate::snapshot::store::taken_at;
use crate::target::Target;
use crate::transport::Deadline;
use futures_util::future::join_all;
use std::path::Path;

/// The limit of manifests read from one host, from the last name on: quorate's names sort by time. Each manifest is a command over SSH.
const MAX_MANIFESTS: usize = 8;

/// Only on the host of a member, where `snapshots` can be a directory of each host. `machine` is the name of this host.
pub async fn add_remote_backup(target: &Target, facts: &mut Facts, machine: &str, deadline: Deadline) {
    let Some(dir) = target.snapshots.as_deref().filter(|place| !is_bucket(place)) else { return };
    if target.members.values().all(|member| member.host != Some(HostSpec::Local)) {
        return;
    }
    let cluster = &ClusterOrigin::from_facts(facts, machine);
    let hosts = &Hosts::for_one_look(deadline.remaining());
    let looks = facts.common.reachable_members().map(|member| async move {
        let name = member.label();
        let spec =
            target.members.get(&name)?.host.as_ref().filter(|spec| spec.ssh_destination().is_some())?;
        let host = hosts.open(spec).ok()?;
        deadline.run(find_newest_backup(host.as_ref(), name, dir, cluster, deadline)).await?
    });
    let newest = join_all(looks).await.into_iter().flatten().max_by_key(|backup| backup.taken_at);
    if let Some(Observed::Known(backups)) = &mut facts.common.backups {
        backups.remote = newest;
    }
}

/// A backup counts if its manifest is of this cluster, and its file has the length that the manifest gives.
async fn find_newest_backup(
    host: &dyn Host,
    member: String,
    dir: &Path,
    cluster: &ClusterOrigin,
    deadline: Deadline,
) -> Option<RemoteBackup> {
    let names = host.list_dir(dir, deadline).await.ok()?;
    let files = names.iter().rev().filter_map(|name| name.to_str()?.strip_suffix(".json"));
    for file in files.take(MAX_MANIFESTS) {
        let read = host.read_file(&dir.join(format!("{file}.json")), MAX_MANIFEST_BYTES, deadline).await;
        let Some(manifest) = read.ok().and_then(|bytes| SnapshotManifest::parse(&bytes).ok()) else {
            continue;
        };
        if manifest.salvaged.is_none()
            && ClusterOrigin::from_manifest(&manifest).compare(cluster) == OriginMatch::Same
            && let Ok(Some(stat)) = host.stat(&dir.join(file), deadline).await
            && stat.size == manifest.describe_file().0
        {
            return Some(RemoteBackup { member, file: file.to_owned(), taken_at: taken_at(&manifest)? });
        }
    }
    None
}
