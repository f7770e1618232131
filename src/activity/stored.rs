//! Who holds the data. A small store is read from a server. A large one is read only if its size does harm, or with `--deep`:
//! from the files on a member's machine if it can be, because a scan can be too much for a server that is short of memory.

use super::place::Server;
use super::{DEEP_SCAN, FoundServer, Measurement};
use crate::backend::Backend;
use crate::backend::usage::ScanDepth;
use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use crate::explain::is_short_of_memory;
use crate::facts::Member;
use crate::facts::activity::{Activity, Gauge, KeyUse, StoredKeys};
use crate::files::FileSource;
use crate::format::bbolt::Database;
use crate::format::zookeeper::FileName;
use crate::format::{consul, vault, zookeeper};
use crate::profile::LogFormat;
use crate::transport::Deadline;
use std::time::Duration;

/// The time limit for reading the keys of a small store.
const QUICK_SCAN: Duration = Duration::from_millis(700);
const SAMPLING_TIME: Duration = Duration::from_secs(2);
/// The size limit without `--deep`.
const MAX_FILE_BYTES: u64 = 256 << 20;

/// Prints the size and the name of each file that can have all data, the newest first.
const LIST_FILES: &str = r#"
cd "$1" && ls -td version-2/snapshot.* raft/snapshots/*[0-9]/state.bin vault.db 2>/dev/null | head -n 9 |
    while read -r file; do [ ! -f "$file" ] || wc -c "$file"; done
"#;

/// After the window, so that its requests are not counted as those of clients.
pub(super) async fn read_small_store(
    backend: &dyn Backend,
    run: &Measurement<'_>,
) -> Result<StoredKeys, ErrorChain> {
    /// This delay lets the last readings of the window finish first.
    const HEAD_START: Duration = Duration::from_millis(100);
    let at = run.choose_member(backend)?;
    tokio::time::sleep(run.window.remaining() + HEAD_START).await;
    backend.usage().measure_keys(at, ScanDepth::Quick, Deadline::after(QUICK_SCAN.max(run.timeout / 3))).await
}

pub(super) async fn read_large_store(
    backend: &dyn Backend,
    servers: &[(&Member, FoundServer<'_>)],
    activity: &Activity,
    run: &Measurement<'_>,
) -> Result<StoredKeys, ErrorChain> {
    let is_tight = is_short_of_memory(activity);
    let ask_server = async |depth, time| {
        backend.usage().measure_keys(run.choose_member(backend)?, depth, Deadline::after(time)).await
    };
    let may_scan = run.options.deep && !is_tight;
    match run.facts.common.backend.profile().files.log {
        LogFormat::Wal | LogFormat::RaftStore if may_scan => {
            return ask_server(ScanDepth::All, DEEP_SCAN).await;
        }
        LogFormat::Wal => return ask_server(ScanDepth::Sample, SAMPLING_TIME.max(run.timeout)).await,
        // A walk over ZooKeeper's tree takes a request for each znode, so it is the last resort.
        LogFormat::RaftStore | LogFormat::TransactionLog => {}
    }
    let mut found: Vec<_> = servers.iter().filter_map(|(_, server)| server.peek()?.as_ref().ok()).collect();
    found.sort_by_key(|server| !server.place.is_here());
    let keys_now = activity.find_highest(|usage| usage.gauge(Gauge::Keys)).unwrap_or_default();
    let mut why = "no member's files can be read from here: run quorate on the machine of one".to_owned();
    // Servers save their snapshots at different times.
    for server in found.into_iter().take(2) {
        match read_files(server, run).await {
            Ok(keys) if 2.0 * keys.total.count as f64 >= keys_now => {
                return Ok(StoredKeys { is_complete: false, is_estimate: true, keys });
            }
            Ok(_) => "its newest snapshot is too old".clone_into(&mut why),
            Err(reason) => why = reason.to_string(),
        }
    }
    if may_scan {
        return ask_server(ScanDepth::All, DEEP_SCAN).await;
    }
    Err(if is_tight { ErrorChain::msg(why) } else { format_err!("{why}; --deep asks a server") })
}

async fn read_files(server: &Server, run: &Measurement<'_>) -> Result<KeyUse, ErrorChain> {
    let dir = server.data_dir.as_ref().context("its data directory is not known")?;
    let listing = server.place.read_text(LIST_FILES, &[&dir.to_string_lossy()], run.deadline()).await?;
    let database = run.facts.common.backend.profile().files.database;
    let mut files = listing.lines().filter_map(|line| line.trim_start().split_once(' '));
    let (size, name) = files
        .find(|(_, name)| database.is_none_or(|database| *name == database))
        .context("it has no snapshot yet")?;
    if !run.options.deep && size.parse::<u64>().is_ok_and(|size| size > MAX_FILE_BYTES) {
        bail!("{name} is too large to read by default: pass --deep");
    }
    let file =
        server.place.open_file(&dir.join(name), 0, Deadline::after(run.options.limit_transfer())).await?;
    let snapshot = name.strip_prefix("version-2/").and_then(FileName::parse);
    let count = move || {
        let source = FileSource::from_open_file(file)?;
        match (snapshot, database) {
            (Some(FileName::Snapshot(_, compression)), _) => {
                zookeeper::count_by_prefix(&source, compression).map_err(ErrorChain::from)
            }
            (_, Some(_)) => count_vault_entries(&source),
            (_, None) => Ok(consul::count_by_prefix(&consul::read_snapshot_files(None, &source, None).facts)),
        }
    };
    tokio::task::spawn_blocking(count).await?
}

/// The server writes meanwhile, so a walk that meets a reused page is tried again.
fn count_vault_entries(source: &FileSource) -> Result<KeyUse, ErrorChain> {
    const ATTEMPTS: usize = 3;
    let walk = |_| {
        Some(vault::read_database(&Database::open(source).ok()?)).filter(|(_, damages)| damages.is_empty())
    };
    let (data, _) = (0..ATTEMPTS).find_map(walk).context("its database kept changing")?;
    Ok(data.entries)
}
