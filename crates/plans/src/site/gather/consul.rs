//! The files of Consul servers that decide whether they can talk to each other, and that list them.

use super::{HOST_TIMEOUT, Hosts, find_on_path, read_trusted_version, read_version};
use crate::error::ErrorChain;
use crate::facts::{ConsulStoredServer, KeyWrites, Landmarks};
use crate::files::FileSource;
use crate::format::consul::{
    LAST_SEEN_FILE, META_FILE, STATE_FILE, SnapshotMeta, UnreadLog, parse_last_seen, parse_meta,
    read_log_keys, read_log_servers, read_snapshot_files,
};
use crate::format::landmarks::LandmarkSampler;
use crate::host::Host;
use crate::plan::SeenCopy;
use crate::plan::consul_log::{list_segments, open_consul_log};
use crate::plan::server_logs::{fetch_copy, find_consul_snapshot};
use crate::site::UnusableData;
use crate::site::{ConsulSite, KEYRING_FILE, Site};
use crate::target::{DeclaredMember, Secret};
use crate::transport::Deadline;
use crate::trust::SETTINGS_LIMIT;
use futures_util::future::join_all;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use std::collections::BTreeMap;

/// Larger files are not fetched only to find applications in them.
const MAX_SEARCHED_BYTES: u64 = 256 << 20;

pub(super) async fn inspect_consul(
    site: &mut Site,
    member: &DeclaredMember,
    host: &dyn Host,
    deadline: Deadline,
) {
    if let Ok(text) = host.read_file(&site.data_dir.join(LAST_SEEN_FILE), SETTINGS_LIMIT, deadline).await {
        site.consul.has_last_seen_file = true;
        site.consul.last_seen = parse_last_seen(&text);
    }
    if let Ok(text) = host.read_file(&site.data_dir.join(KEYRING_FILE), SETTINGS_LIMIT, deadline).await
        && let Ok(keys) = serde_json::from_slice::<Vec<String>>(&text)
    {
        site.consul.keyring = Some(keys.into_iter().map(Secret::new).collect());
    }
    for file in ConsulSite::list_gossip_files(&site.data_dir) {
        if let Ok(text) = host.read_file(&file, SETTINGS_LIMIT, deadline).await {
            site.consul.note_known_agents(file, &String::from_utf8_lossy(&text));
        }
    }
    if let Some(file) = site.consul.setup.as_ref().and_then(|setup| setup.ca_file.as_ref())
        && let Ok(pem) = host.read_file(file, SETTINGS_LIMIT, deadline).await
    {
        let certificates = CertificateDer::pem_slice_iter(&pem).map_while(Result::ok);
        site.consul.authorities = certificates.map(|certificate| certificate.to_vec()).collect();
    }
    // A server that runs reports its version itself.
    if site.running.known() == Some(&true) {
        return;
    }
    if let Some(program) = member.program.clone() {
        site.program = read_version(host, program, "version", deadline).await;
    } else if let Some(program) = find_on_path(host, "consul", deadline).await {
        site.program = read_trusted_version(host, &program, "version", deadline).await;
    }
}

pub(super) async fn read_stored_servers(host: &dyn Host, site: &Site) -> Option<Vec<ConsulStoredServer>> {
    let mut snapshot = SnapshotMeta::default();
    if let Some((_, dir)) = find_consul_snapshot(host, &site.data_part()).await.ok()? {
        let meta = host.read_file(&dir.join(META_FILE), SETTINGS_LIMIT, Deadline::after(HOST_TIMEOUT)).await;
        snapshot = parse_meta(&meta.ok()?).ok()?;
    }
    let log = open_consul_log(host, &site.data_part()).await.ok()?;
    read_log_servers(&log.open_store().ok()?, snapshot.index, snapshot.servers).ok()
}

/// Reads the landmarks of each server that has a log. They are read from its files: after a restart, a server sends no snapshot without a
/// leader.
pub async fn read_consul_landmarks(hosts: &Hosts, sites: &mut BTreeMap<String, Site>) {
    let with_log = sites.values_mut().filter(|site| site.may_have_log());
    join_all(with_log.map(async |site| site.raft.landmarks = Some(read_stored_landmarks(hosts, site).await)))
        .await;
}

/// Reads the landmarks of all servers if one that does not answer has a log, because they have to be compared. Otherwise reads only those
/// of the running server with the newest data, to find the applications in it.
pub async fn read_consul_survivor(
    hosts: &Hosts,
    sites: &mut BTreeMap<String, Site>,
    copies: &BTreeMap<String, SeenCopy>,
    answers: impl Fn(&str) -> bool,
) {
    if sites.iter().any(|(name, site)| !answers(name) && site.may_have_log()) {
        return read_consul_landmarks(hosts, sites).await;
    }
    let running = sites.iter_mut().filter(|(_, site)| site.running.known() == Some(&true));
    if let Some((_, site)) = running.max_by_key(|(name, _)| copies.get(*name).and_then(|copy| copy.position))
        && measure_stored_state(hosts, site).await.is_some_and(|bytes| bytes <= MAX_SEARCHED_BYTES)
    {
        site.raft.landmarks = Some(read_stored_landmarks(hosts, site).await);
    }
}

/// Bytes of the log and of the newest snapshot.
async fn measure_stored_state(hosts: &Hosts, site: &Site) -> Option<u64> {
    let host = hosts.open(&site.spec).ok()?;
    let raft_dir = site.data_part();
    let mut files = list_segments(host.as_ref(), &raft_dir).await.ok()?;
    files.push(raft_dir.join(site.raft.log_store()?.database_path()));
    files.extend(
        find_consul_snapshot(host.as_ref(), &raft_dir).await.ok()?.map(|(_, dir)| dir.join(STATE_FILE)),
    );
    let mut bytes = 0_u64;
    for file in files {
        bytes = bytes.saturating_add(host.stat(&file, Deadline::after(HOST_TIMEOUT)).await.ok()??.size);
    }
    Some(bytes)
}

async fn read_stored_landmarks(hosts: &Hosts, site: &Site) -> Result<(Landmarks, KeyWrites), UnusableData> {
    let host = hosts.open(&site.spec).map_err(ErrorChain::from)?;
    let raft_dir = site.data_part();
    let mut state = LandmarkSampler::default().into_landmarks(0);
    if let Some((_, dir)) = find_consul_snapshot(host.as_ref(), &raft_dir).await? {
        let meta = host.read_file(&dir.join(META_FILE), SETTINGS_LIMIT, Deadline::after(HOST_TIMEOUT)).await;
        let meta = meta.map_err(ErrorChain::from)?;
        let source = match host.is_local() {
            true => FileSource::open(&dir.join(STATE_FILE)),
            false => FileSource::from_open_file(fetch_copy(host.as_ref(), &dir.join(STATE_FILE)).await?),
        };
        let snapshot = read_snapshot_files(Some(&meta), &source.map_err(ErrorChain::from)?, None);
        if let Some(damage) = snapshot.damages.first.first() {
            return Err(UnusableData::Damaged(
                ErrorChain::from(damage.clone()).context("its snapshot is damaged"),
            ));
        }
        state = snapshot.facts.landmarks;
    }
    let files = open_consul_log(host.as_ref(), &raft_dir).await?;
    let store = files.open_store().map_err(|damage| UnusableData::Damaged(damage.into()))?;
    let log = read_log_keys(&store, &mut state);
    match log {
        Ok(log) => Ok((state, log)),
        Err(UnreadLog::Damaged(why)) => Err(UnusableData::Damaged(why)),
        Err(why @ UnreadLog::Incomplete { .. }) => Err(UnusableData::Unread(why.into())),
    }
}
