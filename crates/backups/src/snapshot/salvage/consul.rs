//! The salvage of Consul. Its commands are too many to apply here, so a server in a sandbox does that: with a `peers.json`, it applies
//! its log and writes a snapshot before it does anything else (hashicorp/raft, `RecoverCluster`).

use super::super::ClearTextDir;
use super::super::error::file_error;
use super::super::server_files::create_file;
use super::{Rescued, SalvageError, SalvageRequest, write_archive};
use crate::facts::{BackendKind, KeyDoubt, LogPosition, ProofRule, Trouble, TroubleKind};
use crate::format::consul::{META_FILE, NewArchive, RescuedRaftLog, STATE_FILE, SnapshotMeta, SnapshotName};
use crate::format::consul::{RaftClaim, check_entries, find_last_servers, list_written_keys};
use crate::lab::find_server;
use crate::lab::trial::{MEMBER_NAME, TrialEnd, TrialRequest, TrialServer};
use crate::offline::ClusterTraits;
use crate::offline::consul::{RaftLogFiles, find_sound_snapshot};
use crate::transport::Deadline;
use crate::value::format_count;
use crate::{private, trust};
use std::io::{self, BufWriter};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

const START_TIMEOUT: Duration = Duration::from_secs(120);
/// A slow machine: the server gets one more second for so many bytes.
const LOADED_BYTES_PER_SECOND: u64 = 5 << 20;
/// The only voter is another server, so this one never leads, and never changes the state.
const PEERS: &str = r#"[{"id":"00000000-0000-0000-0000-000000000001","address":"127.0.0.1:1"}]"#;

pub(super) async fn salvage(
    request: &SalvageRequest<'_>,
    source: &Path,
    dir: &Path,
) -> Result<Rescued, SalvageError> {
    let raft = if source.join("raft").is_dir() { source.join("raft") } else { source.to_owned() };
    let files = RaftLogFiles::open(&raft)?;
    let log = files.rescue();
    let (base, newest) = find_sound_snapshot(&raft)?;
    let from = match &base {
        Some((_, meta)) => LogPosition { index: meta.index, term: meta.term },
        None => LogPosition { index: 0, term: 0 },
    };
    let mut index = log.find_run_end(from);
    if base.is_none() && !log.has_commands(from.index, index) {
        let why = "no snapshot is sound, and the log does not begin with the first entry";
        return Err(SalvageError::Nothing(why.to_owned()));
    }
    let stored = base.as_ref().map(|(_, meta)| meta.servers.clone()).unwrap_or_default();
    let servers = find_last_servers(&log, from.index, index)?.unwrap_or(stored);
    let voters = servers.iter().filter(|server| server.voter).count();
    let claim = RaftClaim { base: from, last: index, applied: newest, voters };
    let mut verdict = check_entries(&log, &claim)?;
    if let Some(unconfirmed) = verdict.loss.unconfirmed.filter(|_| request.is_confirmed_only) {
        index = unconfirmed.after;
        verdict = check_entries(&log, &RaftClaim { last: index, ..claim })?;
    }
    if base.is_some() {
        verdict.prove(ProofRule::Checksum);
    }
    let has_commands = log.has_commands(from.index, index);
    if base.is_none() && !has_commands {
        return Err(SalvageError::NothingConfirmed);
    }
    let term = log.find_term(index).filter(|_| index > from.index).unwrap_or(from.term);
    let later = list_written_keys(&log, log.list_later(LogPosition { index, term }))?;
    let unconfirmed =
        list_written_keys(&log, verdict.loss.unconfirmed.map_or(index, |entries| entries.after) + 1..=index)?;
    unconfirmed
        .difference(&later)
        .for_each(|key| verdict.loss.add_key(key.as_bytes(), None, KeyDoubt::Unconfirmed));
    later.iter().for_each(|key| verdict.loss.add_key(key.as_bytes(), None, KeyDoubt::LaterWrite));

    let scratch =
        ClearTextDir::create_in(dir).map_err(|error| file_error("create a directory in", dir, error))?;
    let mut notes = Vec::new();
    let state = match &base {
        Some((path, _)) if !has_commands => path.join(STATE_FILE),
        _ => {
            let (state, version) = apply_log(request, base.as_ref(), &log, index, scratch.path()).await?;
            let entries = format_count(index - from.index, "entry");
            notes.push(format!("Consul {version} has applied {entries} of the log, in a sandbox. An older Consul may refuse the result."));
            state
        }
    };
    let id = format!("{term}-{index}-{}", request.now.as_millisecond());
    let archive = NewArchive { id: &id, index, term, servers: &servers, is_of_vault: false };
    let copy_state =
        |output: &mut dyn io::Write| io::copy(&mut trust::open_regular(&state)?, output).map(drop);
    let snapshot = write_archive(BackendKind::Consul, dir, |output| archive.write(&copy_state, output))?;
    let origin = ClusterTraits {
        node_ids: servers.iter().map(|server| server.id.clone()).collect(),
        ..ClusterTraits::from_peers(servers.iter().map(|server| &server.address))
    };
    Ok(Rescued { snapshot, verdict, notes, cluster_id: String::new(), origin })
}

/// Returns the file with the state after entry `index`, and the version of the server.
async fn apply_log(
    request: &SalvageRequest<'_>,
    base: Option<&(PathBuf, SnapshotMeta)>,
    log: &RescuedRaftLog<'_>,
    index: u64,
    scratch: &Path,
) -> Result<(PathBuf, String), SalvageError> {
    let mut installed =
        request.search.list_candidates(find_server(BackendKind::Consul).program()).into_iter();
    let found = installed.find_map(|found| Some((found.path, found.version.ok()?)));
    let (program, version) =
        found.ok_or_else(|| SalvageError::NoServer("`consul` is not on PATH".to_owned()))?;
    let describe = |end: TrialEnd| {
        SalvageError::NoServer(match end {
            TrialEnd::Refused(trouble) => trouble.to_string(),
            TrialEnd::Exited(why) | TrialEnd::Failed(why) => format!("Consul {version} has failed: {why}"),
            TrialEnd::Undecided(why) => why,
        })
    };
    let mut server = TrialServer::prepare(&TrialRequest {
        backend: BackendKind::Consul,
        program: &program,
        version: &version,
        arguments: &[],
        client_name: MEMBER_NAME,
        server_names: &[],
        dir: scratch,
        search: &request.search,
        quorate: request.quorate,
        now: request.now,
    })
    .map_err(describe)?;
    let raft = server.data_dir().join("raft");
    let bytes =
        fill_raft_dir(&raft, base, log, index).map_err(|error| file_error("write to", scratch, error))?;
    let find_result = async || {
        let entries = std::fs::read_dir(raft.join("snapshots")).into_iter().flatten().flatten();
        let mut names = entries.filter_map(|entry| entry.file_name().into_string().ok());
        let name = names.find(|name| SnapshotName::parse(name).is_some_and(|name| name.index == index));
        name.ok_or_else(|| Trouble::new(TroubleKind::ServerError, "it has written no snapshot"))
    };
    let deadline = Deadline::after(START_TIMEOUT + Duration::from_secs(bytes / LOADED_BYTES_PER_SECOND));
    server.start().map_err(describe)?;
    let name = match server.repeat(deadline, |_| false, &find_result).await {
        Ok(name) => name,
        // What it does after the recovery does not matter.
        Err(end) => find_result().await.map_err(|_| describe(end))?,
    };
    Ok((raft.join("snapshots").join(name).join(STATE_FILE), version.clone()))
}

/// Returns the bytes that the server has to load.
fn fill_raft_dir(
    raft: &Path,
    base: Option<&(PathBuf, SnapshotMeta)>,
    log: &RescuedRaftLog<'_>,
    index: u64,
) -> io::Result<u64> {
    let create = |path: &Path| create_file(path).map_err(io::Error::other);
    private::create_private_dir(&raft.join("snapshots"))?;
    let mut bytes = 0;
    if let Some((from, _)) = base {
        let copy = raft.join("snapshots").join(from.file_name().unwrap_or_default());
        private::create_private_dir(&copy)?;
        for name in [META_FILE, STATE_FILE] {
            bytes += io::copy(&mut trust::open_regular(&from.join(name))?, &mut create(&copy.join(name))?)?;
        }
    }
    let database = create(&raft.join("raft.db"))?;
    let after = base.map_or(0, |(_, meta)| meta.index);
    let metas = log.write_raft_db(after, index, BufWriter::new(&database)).map_err(io::Error::other)?;
    database.write_all_at(&metas, 0)?;
    // Without peers.info, a server deletes peers.json.
    private::write_private_file(&raft.join("peers.info"), b"")?;
    private::write_private_file(&raft.join("peers.json"), PEERS.as_bytes())?;
    Ok(bytes + database.metadata()?.len())
}
