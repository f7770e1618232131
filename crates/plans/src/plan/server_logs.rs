//! Logs of ZooKeeper and Consul servers, read on any host, also while the server runs.

use super::Position;
use super::prelude::*;
use super::vault_files::read_applied;
use crate::facts::BackendKind;
use crate::files::FileSource;
use crate::format::consul::SnapshotName;
use crate::host::HostError;
use std::fs::File;

/// A file of another host is read in a copy.
pub(crate) async fn open_host_file(host: &dyn Host, path: &Path) -> Result<FileSource, ErrorChain> {
    if host.is_local() {
        return FileSource::open(path).map_err(ErrorChain::from);
    }
    FileSource::from_open_file(fetch_copy(host, path).await?).map_err(ErrorChain::from)
}

pub(crate) async fn fetch_copy(host: &dyn Host, path: &Path) -> Result<File, ErrorChain> {
    let copy = tempfile::tempfile()?;
    host.fetch_file(path, &copy, Deadline::after(TRANSFER_TIMEOUT)).await?;
    Ok(copy)
}

pub(crate) async fn is_present(host: &dyn Host, path: &Path) -> Result<bool, ErrorChain> {
    Ok(host.stat(path, Deadline::after(QUERY_TIMEOUT)).await?.is_some())
}

/// Empty if the directory does not exist. Servers write no name that is not UTF-8.
pub(crate) async fn list_names(host: &dyn Host, dir: &Path) -> Result<Vec<String>, ErrorChain> {
    match host.list_dir(dir, Deadline::after(QUERY_TIMEOUT)).await {
        Ok(names) => Ok(names.into_iter().filter_map(|name| name.into_string().ok()).collect()),
        Err(HostError::NotFound(_)) => Ok(Vec::new()),
        Err(error) => Err(ErrorChain::from(error)),
    }
}

/// The index and the directory of the snapshot from which a Consul server starts.
pub(crate) async fn find_consul_snapshot(
    host: &dyn Host,
    raft_dir: &Path,
) -> Result<Option<(u64, PathBuf)>, ErrorChain> {
    let dir = raft_dir.join("snapshots");
    let names = list_names(host, &dir).await?;
    let newest = names.iter().filter_map(|name| Some((SnapshotName::parse(name)?, name))).max();
    Ok(newest.map(|(parsed, name)| (parsed.index, dir.join(name))))
}

/// Reads the position of the state from which a server of Consul or Vault starts, before it applies its log.
pub(super) async fn read_state_position(
    host: &dyn Host,
    backend: BackendKind,
    raft_dir: &Path,
) -> Result<Position, ErrorChain> {
    if backend.profile().files.database.is_some() {
        return read_applied(host, raft_dir)
            .await
            .map(|applied| Position { term: applied.term, index: applied.index });
    }
    let names = list_names(host, &raft_dir.join("snapshots")).await?;
    let newest = names.iter().filter_map(|name| SnapshotName::parse(name)).max();
    Ok(newest.map(|name| Position { term: name.term, index: name.index }).unwrap_or_default())
}
