//! The data directory of an etcd member that serves. Its database changes while it is copied, so the member sends a snapshot in
//! its place; the other files only grow.

use crate::backend::etcd::Etcd;
use crate::error::ErrorChain;
use crate::facts::EtcdFiles;
use crate::host::{Host, HostError};
use crate::plan::driver::Timeouts;
use crate::site::Site;
use crate::snapshot::receive_snapshot;
use crate::target::Target;
use crate::transport::Deadline;
use crate::{offline, private};
use std::path::Path;
use std::time::Duration;

const FETCH_TIMEOUT: Duration = Duration::from_secs(3600);

/// What a snapshot has after the database.
const DIGEST_BYTES: u64 = 32;

/// `scratch` is a private directory. In this order, the database is not older than the raft snapshots, nor the log than both.
pub(super) async fn read_live_files(
    target: &Target,
    endpoint: &str,
    site: &Site,
    host: &dyn Host,
    scratch: &Path,
) -> Result<EtcdFiles, ErrorChain> {
    let data = scratch.join("live");
    let snap = data.join("member/snap");
    fetch_once(host, &site.data_dir.join("member/snap"), "snap", &snap).await?;
    let idle = Timeouts::default().idle;
    let etcd = Etcd::open(target.clone())?;
    let mut stream = etcd.open_snapshot(endpoint, Deadline::after(idle), idle).await?;
    let received = receive_snapshot(stream.as_mut(), &snap, &mut |_, _| {}).await?;
    let database = received.save_at(&snap.join("db"))?;
    let file = private::open_private_log(&snap.join("db"))?;
    file.set_len(database.file_bytes.saturating_sub(DIGEST_BYTES))?;
    fetch_once(host, &site.dirs().log_dir(), "wal", &data.join("member/wal")).await?;
    let read = tokio::task::spawn_blocking(move || offline::read_etcd_files(&data, None));
    read.await?.map_err(ErrorChain::from)
}

/// Copies the files with this extension. The server deletes old ones meanwhile.
async fn fetch_once(host: &dyn Host, from: &Path, extension: &str, to: &Path) -> Result<(), ErrorChain> {
    let deadline = Deadline::after(FETCH_TIMEOUT);
    private::create_private_dir(to)?;
    let names = host.list_dir(from, deadline).await?;
    for name in names.iter().filter(|name| Path::new(name).extension().is_some_and(|own| own == extension)) {
        let copy = to.join(name);
        let file = std::fs::File::create_new(&copy)?;
        match host.fetch_file(&from.join(name), &file, deadline).await {
            Err(HostError::NotFound(_)) => std::fs::remove_file(copy)?,
            fetched => fetched?,
        }
    }
    Ok(())
}
