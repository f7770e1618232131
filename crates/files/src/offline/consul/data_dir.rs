//! The data directory of a server, which may be running: raft's snapshots, its log, and other files.

use super::super::recognise::{Unrecognised, unexpected_content, unreadable_path};
use super::log::{check_log_continuity, is_unlocked, name_lock_holder, read_log};
use super::peers_file::{is_node_id, read_node_id, read_peers_file, report_missing_data};
use super::{describe_snapshot, read_small_file, read_snapshot_parts};
use crate::facts::{
    ConsulDataDir, ConsulFiles, ConsulFilesKind, ConsulLog, ConsulLogStore, ConsulPeersFile,
    ConsulRaftSnapshot, ConsulSnapshot, Reason,
};
use crate::format::consul::{LAST_SEEN_FILE, SnapshotName, explain_refused_start, parse_last_seen};
use crate::format::source::{Damage, Damages, Location};
use crate::value::format_rfc3339;
use jiff::Timestamp;
use std::io;
use std::path::{Path, PathBuf};

/// Paths below a data directory, or in its `raft` alone.
struct DataDirPaths {
    data: Option<PathBuf>,
    raft: PathBuf,
}

/// Reads a data directory, or `raft` in it. `names`: the entries of the directory.
pub(super) fn read_data_dir(
    path: &Path,
    names: &[String],
    now: Timestamp,
    facts: &mut ConsulFiles,
    damages: &mut Damages,
) -> Result<(), Unrecognised> {
    let has = |name: &str| names.iter().any(|there| there == name);
    let parts = if has("raft") {
        DataDirPaths { data: Some(path.to_owned()), raft: path.join("raft") }
    } else if has("raft.db") || has("snapshots") || has("wal") {
        DataDirPaths { data: None, raft: path.to_owned() }
    } else {
        return Err(unexpected_content(path, "a directory without files of Consul", None));
    };
    facts.kind = ConsulFilesKind::DataDirectory;
    let mut dir = ConsulDataDir::default();
    if let Some(data) = &parts.data {
        dir.node_id = read_node_id(data);
        if let Some(id) = dir.node_id.as_ref().filter(|id| !is_node_id(id)) {
            let at = Location::Inside { file: "node-id".to_owned(), offset: 0 };
            damages.push(Damage::new(at, format!("{id:?} is not a node id: the server does not start")));
        }
        if let Ok(Some(text)) = read_small_file(&data.join(LAST_SEEN_FILE))
            && let Some(last_seen) = parse_last_seen(&text)
        {
            dir.last_seen = Some(format_rfc3339(last_seen));
            facts.notes.extend(explain_refused_start(last_seen, now));
        }
    }
    let has_log = |name: &str| parts.raft.join(name).symlink_metadata().is_ok();
    let store = ConsulLogStore::find_used(has_log).unwrap_or_default();
    if store == ConsulLogStore::BoltDb && has_log(ConsulLogStore::Wal.entry_name()) {
        facts.notes.push("raft/wal was not read: a server ignores it while there is a raft.db".to_owned());
    }
    let file = parts.raft.join(store.database_path());
    dir.holder = name_lock_holder(&file, facts);
    if let Some(holder) = &dir.holder {
        facts.notes.push(format!("{holder} is using these files: they may change while they are read"));
    }
    facts.snapshot = read_raft_snapshots(&parts.raft.join("snapshots"), now, &mut dir, facts, damages)?;
    let members = facts.snapshot.as_ref().map_or(&[][..], |snapshot| &snapshot.servers);
    dir.peers = read_peers_file(&parts.raft, dir.node_id.as_deref(), members);
    dir.peers_json = dir.peers.is_some();
    let after = facts.snapshot.as_ref().and_then(|snapshot| snapshot.index).unwrap_or(0);
    let mut log_damages = Damages::default();
    dir.log = read_log(store, &file, after, facts, &mut log_damages);
    // What could not be read may be data.
    let is_read = facts.unread.is_empty() && (log_damages.is_empty() || !has_log(store.entry_name()));
    facts.notes.extend(finish_peers_file(&mut dir, is_read));
    damages.merge(log_damages);
    if let Some(log) = &dir.log {
        check_log_continuity(log, after, !is_unlocked(&file), damages);
    }
    facts.data_dir = Some(dir);
    Ok(())
}

/// Returns what the next start does with `peers.json`. `is_read`: whether the log and all snapshots could be read.
fn finish_peers_file(dir: &mut ConsulDataDir, is_read: bool) -> Vec<String> {
    let is_empty = is_read && dir.snapshots.is_empty() && dir.log.as_ref().is_none_or(is_empty_log);
    let Some(peers) = &mut dir.peers else { return Vec::new() };
    if is_empty {
        report_missing_data(peers);
    }
    describe_peers_file(peers)
}

/// A server that has taken part in an election has a term, even without an entry.
fn is_empty_log(log: &ConsulLog) -> bool {
    log.entries == 0 && log.current_term.unwrap_or(0) == 0
}

/// The data are not damaged by a wrong list, so these are notes.
fn describe_peers_file(peers: &ConsulPeersFile) -> Vec<String> {
    if peers.problems.is_empty() {
        let members: Vec<&str> = peers.servers.iter().map(|server| server.address.as_str()).collect();
        let members = members.join(", ");
        return vec![format!(
            "raft/peers.json: the next start of the server replaces its member list by {members}"
        )];
    }
    peers.problems.iter().map(|problem| format!("raft/peers.json: {problem}")).collect()
}

/// Reads all of raft's snapshots. Returns the newest undamaged one, from which a server would start.
fn read_raft_snapshots(
    path: &Path,
    now: Timestamp,
    dir: &mut ConsulDataDir,
    facts: &mut ConsulFiles,
    damages: &mut Damages,
) -> Result<Option<ConsulSnapshot>, Unrecognised> {
    let mut named: Vec<(SnapshotName, String)> = Vec::new();
    let entries = match std::fs::read_dir(path) {
        Ok(entries) => entries,
        // a server that has not written a snapshot yet
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(unreadable_path(path, error)),
    };
    for name in entries.flatten().filter_map(|entry| entry.file_name().into_string().ok()) {
        match SnapshotName::parse(&name) {
            Some(order) => named.push((order, name)),
            None if name.ends_with(".tmp") => {
                facts.notes.push(format!("raft/snapshots/{name} was started but not finished"));
            }
            None => {}
        }
    }
    named.sort_by(|one, other| other.cmp(one));
    let mut newest = None;
    for (_, name) in named {
        let own = path.join(&name);
        let mut wrong = Damages::default();
        let snapshot = match read_snapshot_parts(&own) {
            Ok((snapshot, missing)) => {
                let what = |file| Damage::new(Location::File, format!("{file} is missing"));
                missing.into_iter().for_each(|file| wrong.push(what(file)));
                describe_snapshot(&own, &own.join("state.bin"), snapshot, now, &mut wrong)?
            }
            Err((file, error)) => {
                facts.unread.push(Reason::about(format!("raft/snapshots/{name}/{file}"), error));
                continue;
            }
        };
        // a running server has replaced it by a newer one in the meantime
        if !own.is_dir() {
            continue;
        }
        let damage = wrong.first.first().map(ToString::to_string);
        dir.snapshots.push(ConsulRaftSnapshot { bytes: snapshot.state_bytes, damage, name: name.clone() });
        if newest.is_none() && wrong.is_empty() {
            newest = Some(snapshot);
        }
        damages.more += wrong.more;
        for damage in wrong.first {
            damages.push(Damage::new(place_in_snapshot(&name, damage.at), damage.what));
        }
    }
    Ok(newest)
}

/// A location in a snapshot, with the name of the snapshot.
fn place_in_snapshot(name: &str, at: Location) -> Location {
    match at {
        Location::Inside { file, offset } => {
            Location::Inside { file: format!("snapshots/{name}/{file}"), offset }
        }
        _ => Location::Inside { file: format!("snapshots/{name}"), offset: 0 },
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::bbolt::build_database_file;
    use crate::offline::consul::read_consul_files;

    /// Problems with a `peers.json` beside a log with these entries.
    fn find_peers_problems(entries: &[(&[u8], &[u8])]) -> Vec<String> {
        let home = tempfile::tempdir().expect("a directory");
        let raft = home.path().join("raft");
        std::fs::create_dir(&raft).expect("a directory");
        let log = build_database_file(4096, &[(b"conf", &[]), (b"logs", entries)]);
        let peers = br#"[{"id":"c7969987-8f61-509f-874b-7b2810a6c7f0","address":"10.0.0.1:8300"}]"#;
        let write = |name: &str, bytes: &[u8]| std::fs::write(raft.join(name), bytes).expect("written");
        write("raft.db", &log);
        write("peers.json", peers);
        write("peers.info", b"");
        let files = read_consul_files(home.path(), Timestamp::UNIX_EPOCH).expect("a data directory");
        let problems = files.data_dir.and_then(|dir| dir.peers).expect("peers.json is read").problems;
        let replaces = files.notes.iter().any(|note| note.contains("replaces its member list"));
        assert_eq!(replaces, problems.is_empty(), "{:?}", files.notes);
        problems
    }

    #[test]
    fn a_server_without_data_does_not_start_with_a_peers_file() {
        let problems = find_peers_problems(&[]);
        assert!(problems.len() == 1 && problems[0].contains("has no data"), "{problems:?}");
        let entry = b"\x83\xa4Data\xc0\xa5Index\x01\xa4Term\x01";
        assert_eq!(find_peers_problems(&[(&1u64.to_be_bytes(), entry)]), [""; 0]);
    }
}
