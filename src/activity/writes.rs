//! The writes of the window: by a watch where the system has one, else from the transaction log on a member's machine.

use super::place::Server;
use super::{FoundServer, Measurement};
use crate::backend::Backend;
use crate::error::{ErrorChain, ErrorContext, bail};
use crate::facts::activity::{Activity, Counter, Writes};
use crate::facts::{ConsulLogStore, Member};
use crate::files::{ConsulLogFiles, FileSource};
use crate::format::consul::{is_segment_name, scan_recent_entries};
use crate::format::prefixes::{KeyChange, PrefixTally};
use crate::format::zookeeper::{FileName, LogReader, TxnKind, TxnOperation};
use crate::profile::LogFormat;
use crate::transport::Deadline;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The size limit without `--deep`. ZooKeeper and Consul's WAL allocate 64 MiB at a time.
const MAX_BYTES: u64 = 256 << 20;
/// The watch ends so long before the window, so that the last reading does not count it.
const WATCH_MARGIN: Duration = Duration::from_millis(100);

/// Prints the size and the name of each file that can be a part of a log.
const LIST_FILES: &str =
    r#"cd "$1" && for file in log.* raft.db wal/*; do [ ! -f "$file" ] || wc -c "$file" || exit; done"#;

pub(super) async fn observe_writes(
    backend: &dyn Backend,
    servers: &[(&Member, FoundServer<'_>)],
    run: &Measurement<'_>,
) -> Result<Writes, ErrorChain> {
    let at = run.choose_member(backend)?;
    let span = run.window.remaining().saturating_sub(WATCH_MARGIN);
    if let Some(watched) = backend.usage().watch_writes(at, span, run.deadline()).await {
        return watched;
    }
    run.wait_until_left(Duration::ZERO).await;
    let positions = run.facts.list_applied();
    let mut candidates = Vec::new();
    for (member, server) in servers {
        // A machine that has not answered by now is not waited for.
        let found =
            server.peek().and_then(|found| found.as_ref().ok()).filter(|server| server.data_dir.is_some());
        let position = positions.iter().find(|(id, _)| **id == member.id && member.reachable);
        candidates.extend(found.zip(position).map(|(server, (_, position))| (server, *position)));
    }
    let best = candidates.into_iter().min_by_key(|(server, _)| !server.place.is_here());
    let (server, after) = best.context(if run.facts.common.workload.is_some() { "only the transaction log shows them, and that of no serving container was reached" } else { "only the transaction log shows them: run quorate on the machine of a member, or set its `host` and `data_dir` in the config file" })?;
    let seconds = run.now().duration_since(run.facts.taken_at).as_secs_f64();
    let tally = match run.facts.common.backend.profile().files.log {
        LogFormat::RaftStore => count_raft_entries(server, after, run).await?,
        LogFormat::TransactionLog | LogFormat::Wal => count_transactions(server, after, run).await?,
    };
    Ok(Writes { seconds, is_watched: false, keys: tally.finish() })
}

/// What the member has sent to quorate is no load of a client.
pub(super) fn subtract_own_watch(activity: &mut Activity, member: &str) {
    let Some(total) =
        activity.writes.as_ref().filter(|writes| writes.is_watched).map(|writes| writes.keys.total)
    else {
        return;
    };
    for usage in
        activity.members.iter_mut().filter(|own| own.name == member).filter_map(|own| own.usage.as_mut())
    {
        for (counter, own) in [(Counter::SentBytes, total.bytes), (Counter::WatchEvents, total.count)] {
            usage
                .rates
                .entry(counter)
                .and_modify(|rate| *rate = (*rate - own as f64 / usage.seconds).max(0.0));
        }
    }
}

/// Returns the name and the size of each file.
async fn list_files(
    server: &Server,
    dir: &Path,
    run: &Measurement<'_>,
) -> Result<Vec<(String, u64)>, ErrorChain> {
    let text = server.place.read_text(LIST_FILES, &[&dir.to_string_lossy()], run.deadline()).await?;
    let parse = |line: &str| {
        line.trim_start().split_once(' ').and_then(|(size, name)| Some((name.to_owned(), size.parse().ok()?)))
    };
    Ok(text.lines().filter_map(parse).collect())
}

async fn open_files(
    server: &Server,
    dir: &Path,
    files: &[&(String, u64)],
    run: &Measurement<'_>,
) -> Result<Vec<File>, ErrorChain> {
    if !run.options.deep && files.iter().map(|(_, size)| size).sum::<u64>() > MAX_BYTES {
        bail!("the transaction log is too large to read by default: pass --deep");
    }
    let deadline = Deadline::after(run.options.limit_transfer());
    let mut opened = Vec::new();
    for (name, _) in files {
        opened.push(server.place.open_file(&dir.join(name), 0, deadline).await?);
    }
    Ok(opened)
}

async fn count_blocking(
    count: impl FnOnce() -> Result<PrefixTally, ErrorChain> + Send + 'static,
) -> Result<PrefixTally, ErrorChain> {
    tokio::task::spawn_blocking(count).await?
}

async fn count_transactions(
    server: &Server,
    after: u64,
    run: &Measurement<'_>,
) -> Result<PrefixTally, ErrorChain> {
    let dir = server
        .log_dir
        .as_ref()
        .or(server.data_dir.as_ref())
        .map(|dir| dir.join("version-2"))
        .unwrap_or_default();
    let files = list_files(server, &dir, run).await?;
    let first_zxid = |(name, _): &(String, u64)| match FileName::parse(name) {
        Some(FileName::Log(zxid)) => Some(zxid.0),
        Some(FileName::Snapshot(..)) | None => None,
    };
    let start = files
        .iter()
        .filter_map(first_zxid)
        .filter(|zxid| *zxid <= after.saturating_add(1))
        .max()
        .unwrap_or_default();
    let recent: Vec<_> = files.iter().filter(|file| first_zxid(file) >= Some(start)).collect();
    let opened = open_files(server, &dir, &recent, run).await?;
    count_blocking(move || {
        let mut tally = PrefixTally::default();
        for file in opened {
            let source = FileSource::from_open_file(file)?;
            let (mut reader, _) = LogReader::open(&source)?;
            // The end of a log that is being written can look damaged.
            let records = std::iter::from_fn(|| reader.next_record())
                .flatten()
                .filter(|record| record.header.zxid.0 > after);
            records
                .filter_map(|record| record.txn)
                .for_each(|txn| count_operation(&txn.operation, &mut tally));
        }
        Ok(tally)
    })
    .await
}

fn count_operation(operation: &TxnOperation, tally: &mut PrefixTally) {
    operation.parts.iter().for_each(|part| count_operation(part, tally));
    let change = match operation.kind {
        TxnKind::Multi | TxnKind::Check => return,
        TxnKind::Create | TxnKind::CreateEphemeral | TxnKind::CreateContainer | TxnKind::CreateTtl => {
            KeyChange::Created
        }
        TxnKind::Delete | TxnKind::DeleteContainer => KeyChange::Deleted,
        _ => KeyChange::Other,
    };
    match operation.path.as_slice() {
        [] => tally.add_key(format!("({})", operation.kind.name()).as_bytes(), 0, change),
        path => tally.add_key(path, path.len() as u64 + operation.value.unwrap_or_default(), change),
    }
}

async fn count_raft_entries(
    server: &Server,
    after: u64,
    run: &Measurement<'_>,
) -> Result<PrefixTally, ErrorChain> {
    let dir: PathBuf = server.data_dir.as_ref().map(|dir| dir.join("raft")).unwrap_or_default();
    let files = list_files(server, &dir, run).await?;
    let find =
        |store: ConsulLogStore| Some((store, files.iter().find(|(name, _)| name == store.database_path())?));
    let (store, database) = ConsulLogStore::ALL
        .into_iter()
        .find_map(find)
        .with_context(|| format!("{} has no log", dir.display()))?;
    let segments = files.iter().filter(|(name, _)| name.strip_prefix("wal/").is_some_and(is_segment_name));
    // A segment can have been sealed during the window.
    let wanted: Vec<_> = std::iter::once(database)
        .chain(segments.rev().take(if store == ConsulLogStore::Wal { 2 } else { 0 }))
        .collect();
    let mut opened = open_files(server, &dir, &wanted, run).await?.into_iter();
    let names: Vec<String> = wanted.iter().skip(1).map(|(name, _)| name.replacen("wal/", "", 1)).collect();
    let here = server.place.is_here().then(|| dir.join(store.database_path()));
    let has_database = run.facts.common.backend.profile().files.database.is_some();
    let scan = if has_database { crate::format::vault::scan_recent_entries } else { scan_recent_entries };
    count_blocking(move || {
        let mut open = || -> std::io::Result<ConsulLogFiles> {
            let Some(database) = opened.next().filter(|_| here.is_none()) else {
                return ConsulLogFiles::open(store, here.as_deref().unwrap_or(&dir));
            };
            let copy = ConsulLogFiles::from_copy(store, FileSource::from_open_file(database)?)?;
            for (name, mut segment) in names.iter().zip(opened.by_ref()) {
                std::io::copy(&mut segment, &mut File::create_new(copy.segment_path(name))?)?;
            }
            Ok(copy)
        };
        let files = open()?;
        let mut tally = PrefixTally::default();
        scan(&files.open_store()?, after, &mut |entry| {
            if entry.changes.is_empty() {
                tally.add_key(format!("({})", entry.r#type).as_bytes(), entry.bytes, KeyChange::Other);
            }
            for change in &entry.changes {
                let kind = if change.is_deletion() { KeyChange::Deleted } else { KeyChange::Other };
                tally.add_key(change.key.as_bytes(), entry.bytes / entry.changes.len() as u64, kind);
            }
        });
        Ok(tally)
    })
    .await
}
