//! The files of Vault servers. Without an active server, only they list the members.
use super::Hosts;
use crate::error::{ErrorChain, ErrorContext};
use crate::facts::{ConsulStoredServer, KeyWrites, Landmarks, Observed};
use crate::format::bbolt::Database;
use crate::format::landmarks::LandmarkSampler;
use crate::format::vault::{DATABASE_FILE, add_log_trail, read_database, read_last_configuration};
use crate::host::{FileKind, Host};
use crate::plan::Ownership;
use crate::plan::consul_log::open_consul_log;
use crate::plan::server_logs::open_host_file;
use crate::plan::vault_files::read_applied;
use crate::site::Site;
use crate::site::UnusableData;
use crate::transport::Deadline;
use futures_util::future::join_all;
use std::collections::BTreeMap;

pub(super) async fn inspect_vault(site: &mut Site, host: &dyn Host, deadline: Deadline) {
    if let Some(id) = site.vault.setup.as_ref().and_then(|setup| setup.node_id.clone()) {
        site.identity = Observed::Known(Some(id));
    }
    let dir = host.stat(&site.data_dir.join("."), deadline).await.ok().flatten();
    site.vault.dir_owner = dir.map(|dir| Ownership { uid: dir.uid, gid: dir.gid, mode: 0o700 });
    let path = site.data_dir.join(DATABASE_FILE);
    let why = match host.stat(&path, deadline).await {
        Ok(found) if found.as_ref().is_none_or(|found| found.kind == FileKind::File) => {
            return site.vault.database_bytes = found.map(|found| found.size);
        }
        Ok(_) => format!("{} is not a plain file", path.display()),
        Err(error) => error.to_string(),
    };
    (site.disk, site.vault.database_bytes) = (Observed::unknown(why), Some(0));
}

/// Empty for a server that has joined no cluster.
pub(super) async fn read_stored_servers(
    host: &dyn Host,
    site: &Site,
) -> Result<Vec<ConsulStoredServer>, ErrorChain> {
    let applied = read_applied(host, &site.data_part()).await?;
    if applied.index == 0 {
        return Ok(Vec::new());
    }
    let log = open_consul_log(host, &site.data_part()).await?;
    let store = log.open_store()?;
    read_last_configuration(&store, applied.index, applied.servers)
}

/// Reads the landmarks of each server that has a log.
pub async fn read_vault_landmarks(hosts: &Hosts, sites: &mut BTreeMap<String, Site>) {
    let with_log = sites.values_mut().filter(|site| site.may_have_log());
    join_all(with_log.map(async |site| site.raft.landmarks = Some(read_landmarks(hosts, site).await))).await;
}

async fn read_landmarks(hosts: &Hosts, site: &Site) -> Result<(Landmarks, KeyWrites), UnusableData> {
    let host = hosts.open(&site.spec).map_err(ErrorChain::from)?;
    read_stored_servers(host.as_ref(), site).await.context("its member list")?;
    if read_applied(host.as_ref(), &site.data_part()).await?.index == 0 {
        return Ok((LandmarkSampler::default().into_landmarks(0), KeyWrites::default()));
    }
    let source = open_host_file(host.as_ref(), &site.data_dir.join(DATABASE_FILE)).await?;
    let (data, damages) =
        read_database(&Database::open(&source).map_err(|damage| UnusableData::Damaged(damage.into()))?);
    if let Some(damage) = damages.first.first() {
        return Err(UnusableData::Damaged(
            ErrorChain::from(damage.clone()).context("its database is damaged"),
        ));
    }
    let mut state = data.landmarks;
    let log = open_consul_log(host.as_ref(), &site.data_part()).await?;
    let store = log.open_store().map_err(|damage| UnusableData::Damaged(damage.into()))?;
    let later_writes = add_log_trail(&store, &mut state);
    Ok((state, later_writes))
}
