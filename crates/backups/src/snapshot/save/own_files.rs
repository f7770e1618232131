//! Where a ZooKeeper server has its files, and whether it can send a snapshot itself.

use super::choose::SnapshotCandidate;
use crate::facts::{Facts, Trouble, TroubleKind};
use crate::host::HostSpec;
use crate::snapshot::ServerFiles;
use crate::target::{Platform, Target};
use std::path::PathBuf;
use std::sync::Arc;

/// Before it, the command may save transactions that were never committed (ZOOKEEPER-4872).
const SAFE_SNAPSHOT_COMMAND: [u32; 3] = [3, 9, 4];

/// From the config file, or for a server of this machine from its own settings.
pub(crate) fn find_server_files(
    target: &Target,
    facts: &Facts,
    member: &SnapshotCandidate,
) -> Option<(HostSpec, ServerFiles)> {
    let by_endpoint = |url: &str| url.rsplit('/').next() == member.endpoint.rsplit('/').next();
    let declared = target.members.get(&member.label).or_else(|| {
        target.members.values().find(|declared| declared.endpoint.as_deref().is_some_and(by_endpoint))
    })?;
    let host = declared.host.clone()?;
    let data_dir = declared.data_dir.clone().or_else(|| find_local_data_dir(facts, &member.endpoint))?;
    Some((host, ServerFiles { data_dir, log_dir: declared.wal_dir.clone() }))
}

pub(super) fn find_container<'a>(
    target: &Target,
    facts: &'a Facts,
    member: &SnapshotCandidate,
) -> Option<(Arc<dyn Platform>, &'a str)> {
    let own = facts.common.answering_servers().find(|own| own.endpoint.as_ref() == Some(&member.endpoint))?;
    let container = facts.common.workload.as_ref()?.find_container(own)?;
    Some((target.containers.as_ref()?.platform.clone(), &container.name))
}

fn find_local_data_dir(facts: &Facts, endpoint: &str) -> Option<PathBuf> {
    let servers = &facts.native.zookeeper()?.members;
    let here = servers.iter().find(|server| server.endpoint == endpoint)?.here.known()?;
    here.start.file.get("dataDir").map(PathBuf::from)
}

pub(super) fn require_snapshot_command(member: &SnapshotCandidate) -> Result<(), Trouble> {
    let numbers = member.version.split(['-', '+']).next().unwrap_or_default().split('.');
    let version: Option<Vec<u32>> = numbers.map(|number| number.parse().ok()).collect();
    if version.is_some_and(|version| version.as_slice() >= SAFE_SNAPSHOT_COMMAND.as_slice()) {
        return Ok(());
    }
    let version = if member.version.is_empty() { "of an unknown version" } else { &member.version };
    let detail = format!(
        "a server {version} cannot send a snapshot safely (3.9.4 and later can): its files must be copied. Run this on its \
         machine without TARGET, or declare `host` and `data_dir` of the member in the config file"
    );
    Err(Trouble::new(TroubleKind::ServerError, detail))
}
