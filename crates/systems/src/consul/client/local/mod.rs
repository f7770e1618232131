//! The log stores, snapshots, keyring and files of a server on this machine. Read only if the config file declares the member as
//! local: a loopback address may be the end of a tunnel.

mod config;
mod snapshots;

use super::response::MemberStatus;
use super::{Consul, parse_address};
use crate::backend::{ObserveOptions, Occasion};
use crate::discovery::memory::read_machine_memory;
use crate::facts::{
    ConfiguredKey, ConsulConfigFiles, ConsulLocalFacts, ConsulWalDir, KeyringFile, Observed, RaftStats,
};
use crate::host::local::LocalHost;
use crate::host::{Host, HostSpec};
use crate::offline::consul::{find_wal_damage, read_node_id, read_peers_file, report_missing_data};
use crate::target::DeclaredMember;
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::trust;
use config::ServerProcess;
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::rc::Rc;

#[derive(Debug, Clone)]
pub(super) struct LocalFacts {
    pub(super) peers_json: Observed<bool>,
    pub(super) disk: Observed<ConsulLocalFacts>,
}

impl LocalFacts {
    fn unknown(why: &str) -> LocalFacts {
        LocalFacts { peers_json: Observed::unknown(why), disk: Observed::unknown(why) }
    }

    /// A running server reports itself whether it has data.
    fn check_peers_file(&mut self, raft: &Observed<RaftStats>) {
        let is_empty =
            |raft: &RaftStats| raft.term == 0 && raft.last_log_index == 0 && raft.last_snapshot_index == 0;
        if let Observed::Known(ConsulLocalFacts { peers: Some(peers), .. }) = &mut self.disk
            && raft.known().is_some_and(is_empty)
        {
            report_missing_data(peers);
        }
    }
}

impl Default for LocalFacts {
    fn default() -> LocalFacts {
        LocalFacts::unknown("its disk cannot be seen from here")
    }
}

/// Reads every server that is on this machine; by URL of its address.
pub(super) async fn read_local_facts(
    consul: &Consul,
    statuses: &[Rc<MemberStatus>],
    options: &ObserveOptions,
    deadline: Deadline,
) -> BTreeMap<String, LocalFacts> {
    let servers: Vec<(&Rc<MemberStatus>, &DeclaredMember)> = statuses
        .iter()
        .filter_map(|status| Some((status, find_local_member(consul, &status.address)?)))
        .collect();
    if servers.is_empty() {
        return BTreeMap::new();
    }
    let processes = LocalHost.list_processes(&[], deadline).await;
    let mut local = BTreeMap::new();
    for (status, declared) in servers {
        let reported = status.agent.as_ref().ok().map(|agent| PathBuf::from(agent.settings().data_dir));
        let dir = declared.data_dir.clone().or(reported).filter(|dir| !dir.as_os_str().is_empty());
        let facts = match dir {
            Some(dir) => {
                let process = ServerProcess::find(&dir, &processes, deadline).await;
                let mut facts = read_data_dir(&dir, process, options, deadline);
                if let Ok(agent) = &status.agent {
                    facts.check_peers_file(&agent.raft_stats());
                }
                facts
            }
            None => LocalFacts::unknown("its data directory is not known"),
        };
        local.insert(status.address.url(), facts);
    }
    local
}

/// The member that the config file declares at this address, if it is on this machine.
fn find_local_member<'a>(consul: &'a Consul, address: &Address) -> Option<&'a DeclaredMember> {
    consul.connection.target.members.values().find(|member| {
        let endpoint = member.endpoint.as_deref().and_then(|url| parse_address(url).ok());
        member.host == Some(HostSpec::Local) && endpoint.as_ref() == Some(address)
    })
}

fn read_data_dir(
    dir: &Path,
    process: Observed<ServerProcess>,
    options: &ObserveOptions,
    deadline: Deadline,
) -> LocalFacts {
    let explain = |error: std::io::Error| format!("{}: {error}", dir.display());
    let peers_json = Observed::from_result(dir.join("raft/peers.json").try_exists().map_err(explain));
    if let Err(error) = std::fs::read_dir(dir.join("raft")) {
        return LocalFacts { peers_json, disk: Observed::unknown(explain(error)) };
    }
    let raft_db = std::fs::metadata(dir.join("raft/raft.db")).ok().map(|metadata| metadata.len());
    let mut wal = read_wal_dir(&dir.join("raft/wal"));
    // A server that finds raft.db does not use the WAL.
    if let Some(wal) =
        wal.as_mut().filter(|wal| options.occasion != Occasion::Poll && raft_db.is_none() && wal.written > 0)
    {
        wal.damage = Some(match options.deep || wal.bytes <= MAX_SHALLOW_WAL_BYTES {
            true => find_wal_damage(&dir.join("raft")),
            false => Observed::unknown(
                "it is too large to be read at every check: use --deep to verify its checksums",
            ),
        });
    }
    let disk = Observed::Known(ConsulLocalFacts {
        raft_db,
        wal,
        peers: read_peers_file(&dir.join("raft"), read_node_id(dir).as_deref(), &[]),
        snapshots: snapshots::read_snapshots(&dir.join("raft/snapshots"), options, deadline),
        keyring: read_keyring(&dir.join("serf/local.keyring"), &process, options.now),
        config: process.map(|process| process.config_files(options.now)),
        memory: read_total_memory(),
    });
    LocalFacts { peers_json, disk }
}

/// Four segments of the default size. A larger WAL is read only with `--deep`.
const MAX_SHALLOW_WAL_BYTES: u64 = 256 << 20;

/// The header of a segment (hashicorp/raft-wal segment/format.go).
const WAL_HEADER_BYTES: u64 = 32;

fn read_wal_dir(dir: &Path) -> Option<ConsulWalDir> {
    let mut found = ConsulWalDir::default();
    let entries = std::fs::read_dir(dir).ok()?.flatten().map(|entry| entry.path());
    for path in entries.filter(|path| path.extension().is_some_and(|end| end == "wal")) {
        found.segments += 1;
        found.bytes += std::fs::metadata(&path).map(|about| about.blocks().saturating_mul(512)).unwrap_or(0);
        found.written += u64::from(is_segment_written(&path));
    }
    Some(found)
}

/// Whether a frame follows the header: preallocated space is zero.
fn is_segment_written(path: &Path) -> bool {
    let mut start = Vec::new();
    let read =
        trust::open_regular(path).and_then(|file| file.take(WAL_HEADER_BYTES + 8).read_to_end(&mut start));
    read.is_ok() && start.iter().skip(WAL_HEADER_BYTES as usize).any(|byte| *byte != 0)
}

fn read_keyring(path: &Path, process: &Observed<ServerProcess>, now: Timestamp) -> Option<KeyringFile> {
    let metadata = std::fs::metadata(path).ok()?;
    let bytes = trust::read_limited(path, trust::SETTINGS_LIMIT).ok()?;
    let keys: Vec<String> = serde_json::from_slice(&bytes).ok()?;
    let configured = process.map(|process| match process.gossip_key() {
        None => ConfiguredKey::Unset,
        Some(key) if keys.first().is_some_and(|primary| primary == key) => ConfiguredKey::Primary,
        Some(key) if keys.iter().any(|other| other == key) => ConfiguredKey::Secondary,
        Some(_) => ConfiguredKey::Absent,
    });
    let age_days = (now.as_second() - metadata.mtime()) as f64 / 86_400.0;
    Some(KeyringFile { age_days, keys: keys.len() as u64, configured })
}

fn read_total_memory() -> Observed<u64> {
    let total = read_machine_memory();
    Observed::from_option(total, "/proc/meminfo does not show the total memory")
}

impl ServerProcess {
    fn config_files(&self, now: Timestamp) -> ConsulConfigFiles {
        ConsulConfigFiles {
            exposed: self.exposed_files(),
            pairs: self.tls_pairs(now),
            peer_files: self.peer_files(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::ConsulPeersFile;

    #[test]
    fn a_segment_that_was_only_allocated_holds_nothing() {
        let dir = tempfile::tempdir().expect("a directory");
        assert_eq!(read_wal_dir(&dir.path().join("wal")), None);
        let mut header = vec![0x0d; WAL_HEADER_BYTES as usize];
        header.resize(4096, 0);
        std::fs::write(dir.path().join("00000000000000000001-0000000000000000.wal"), &header)
            .expect("a file");
        std::fs::write(dir.path().join("wal-meta.db"), "x").expect("a file");
        let seen = read_wal_dir(dir.path()).expect("is seen");
        assert_eq!((seen.segments, seen.written), (1, 0));
        header[WAL_HEADER_BYTES as usize] = 1;
        std::fs::write(dir.path().join("00000000000000000009-0000000000000001.wal"), &header)
            .expect("a file");
        let seen = read_wal_dir(dir.path()).expect("is seen");
        assert_eq!((seen.segments, seen.written), (2, 1));
    }

    #[test]
    fn a_running_server_without_data_cannot_use_a_peers_file() {
        for (last_log_index, problems) in [(0, 1), (1, 0)] {
            let peers = ConsulPeersFile { used: true, ..ConsulPeersFile::default() };
            let disk = ConsulLocalFacts { peers: Some(peers), ..ConsulLocalFacts::default() };
            let mut facts = LocalFacts { peers_json: Observed::Known(true), disk: Observed::Known(disk) };
            facts.check_peers_file(&Observed::Known(RaftStats { last_log_index, ..RaftStats::default() }));
            let peers = facts.disk.known().and_then(|disk| disk.peers.as_ref()).expect("is kept");
            assert_eq!(peers.problems.len(), problems, "{peers:?}");
        }
    }
}
