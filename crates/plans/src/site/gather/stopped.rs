//! What will still be known of a running member once its server has stopped. A process shows its program and its directories; without
//! it, only the unit, the manifest and the config file do.

use super::{HOST_TIMEOUT, ProgramSearch, raft};
use crate::discovery::{self, EtcdSetup, ServiceStart};
use crate::error::ErrorChain;
use crate::facts::Observed;
use crate::host::{Host, Hosts};
use crate::profile::LogFormat;
use crate::site::Site;
use crate::target::DeclaredMember;
use crate::transport::Deadline;

pub async fn inspect_as_stopped(hosts: &Hosts, member: &DeclaredMember, running: &Site) -> Site {
    let mut site = Site {
        running: Observed::Known(false),
        is_in_use: Observed::Known(false),
        process: None,
        has_process: Some(false),
        about_to_start_s: None,
        ..running.clone()
    };
    // The image and the settings of a container stay.
    let Some(host) = hosts.open(&site.spec).ok().filter(|_| !site.is_container()) else { return site };
    let (host, deadline) = (host.as_ref(), Deadline::after(HOST_TIMEOUT));
    let service = ServiceStart::read(site.backend, Some(&site.service.manager), host, deadline).await;
    let is_log_elsewhere = site.wal_dir.as_ref().is_some_and(|dir| !dir.starts_with(&site.data_dir));
    if is_log_elsewhere
        && member.wal_dir.is_none()
        && !service_shows_log(&site, &service, host, deadline).await
    {
        site.wal_unknown = Some("only its running process shows it".to_owned());
    }
    match site.backend.profile().files.log {
        LogFormat::Wal => {
            let programs =
                ProgramSearch { member, service: &service, process: None }.find(host, deadline).await;
            programs.note(&mut site, host, deadline).await;
        }
        LogFormat::RaftStore => raft::inspect_raft(&mut site, member, host, deadline).await,
        LogFormat::TransactionLog => {}
    }
    site
}

async fn service_shows_log(site: &Site, service: &ServiceStart, host: &dyn Host, deadline: Deadline) -> bool {
    if site.backend.profile().files.log == LogFormat::Wal {
        return EtcdSetup::from_service(service, host, deadline).await.wal_dir.known().is_some();
    }
    let declared = service.describe(host, deadline).await;
    if discovery::find_server_of_data(&site.data_dir, declared.as_slice(), host, deadline).await.is_some() {
        return true;
    }
    match discovery::find_stopped_servers(site.backend, host, &site.spec, deadline).await {
        Ok(found) => {
            discovery::find_server_of_data(&site.data_dir, &found.servers, host, deadline).await.is_some()
        }
        Err(_) => false,
    }
}

/// Segments of etcd's log, or transaction logs of ZooKeeper. The error says why its directories cannot be listed.
pub async fn count_log_files(hosts: &Hosts, site: &Site) -> Result<u64, ErrorChain> {
    let inside = match site.backend.profile().files.log {
        LogFormat::Wal => site.data_dir.join("member/wal"),
        LogFormat::TransactionLog | LogFormat::RaftStore => site.data_part(),
    };
    let host = hosts.open(&site.spec)?;
    let names = host.list_dir(site.wal_dir.as_ref().unwrap_or(&inside), Deadline::after(HOST_TIMEOUT)).await;
    let names = names?;
    let names = names.iter().filter_map(|name| name.to_str());
    Ok(names.filter(|name| name.ends_with(".wal") || name.starts_with("log.")).count() as u64)
}
