//! Drills of etcd 3.4 to 3.7.

use super::oracle::WriteOperation;
use super::system::{DrillSystem, KeyValueClient, LockTiming};
use crate::backend::etcd::{Etcd, await_response};
use crate::consent::Consent;
use crate::error::{ErrorChain, ErrorContext};
use crate::facts::Trouble;
use crate::files::FileSource;
use crate::format::bbolt::{Cursor, Database};
use crate::format::source::Damage;
use crate::lab::state::LabMember;
use crate::target::Target;
use crate::transport::Deadline;
use async_trait::async_trait;
use etcd_client::{Client, GetOptions, ResponseHeader};
use std::collections::BTreeMap;
use std::fs::OpenOptions;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::time::Duration;

/// The database in a data directory.
const DATABASE: &str = "member/snap/db";

pub(super) struct EtcdSystem;

#[async_trait(?Send)]
impl DrillSystem for EtcdSystem {
    async fn open_client(
        &self,
        target: &Target,
        _: &Consent,
        endpoint: &str,
        deadline: Deadline,
    ) -> Result<Box<dyn KeyValueClient>, ErrorChain> {
        let etcd = Etcd::open(target.clone())?;
        let client = etcd.client_for(endpoint, deadline).await?;
        Ok(Box::new(EtcdClient(client)) as Box<dyn KeyValueClient>)
    }

    /// Expired leases are looked for twice in a second.
    fn lock_timing(&self) -> LockTiming {
        LockTiming { ttl: Duration::from_secs(4), takeover: Duration::from_millis(4500), arguments: &[] }
    }

    fn corrupt_data(&self, member: &LabMember) -> Result<String, ErrorChain> {
        let path = member.data_dir.join(DATABASE);
        let (page, size) = find_used_page(&path)?;
        let file = OpenOptions::new().write(true).open(&path)?;
        let zeros = vec![0; size as usize];
        let written = file.write_all_at(&zeros, page * size).and_then(|()| file.sync_all());
        written.with_context(|| format!("cannot write {}", path.display()))?;
        Ok(format!("page {page} of its database was overwritten with zeros"))
    }
}

/// Has a copy of a member use its own data directory and ports. Name, peer URL and token stay as they are in its log: only
/// the addresses on which it listens change.
pub(super) fn configure_copy(copy: &mut LabMember) {
    let scheme = if copy.endpoint.starts_with("https") { "https" } else { "http" };
    let url = |role: &str| {
        format!("{scheme}://{}:{}", copy.address, copy.ports.get(role).copied().unwrap_or_default())
    };
    let client = url("client");
    let peer = url("peer");
    let changed = [
        ("--data-dir=", copy.data_dir.display().to_string()),
        ("--listen-client-urls=", client.clone()),
        ("--advertise-client-urls=", client.clone()),
        ("--listen-peer-urls=", peer),
    ];
    for argument in &mut copy.spec.arguments {
        if let Some((flag, value)) = changed.iter().find(|(flag, _)| argument.starts_with(flag)) {
            *argument = format!("{flag}{value}");
        }
    }
    copy.spec.readiness.url = format!("{client}/health");
    copy.endpoint = client;
}

struct EtcdClient(Client);

#[async_trait(?Send)]
impl KeyValueClient for EtcdClient {
    async fn write(
        &mut self,
        key: &str,
        operation: &WriteOperation,
        deadline: Deadline,
    ) -> Result<u64, Trouble> {
        let mut keys = self.0.kv_client();
        Ok(match operation {
            WriteOperation::Put(value) => {
                header_revision(await_response(deadline, keys.put(key, value.as_str(), None)).await?.header())
            }
            WriteOperation::Delete => {
                header_revision(await_response(deadline, keys.delete(key, None)).await?.header())
            }
        })
    }

    async fn read_prefix(
        &mut self,
        prefix: &str,
        deadline: Deadline,
    ) -> Result<BTreeMap<String, String>, Trouble> {
        // Linearizable: etcd's default for a range request.
        read_range(&self.0, prefix, GetOptions::new(), deadline).await
    }

    async fn read_own_copy(
        &mut self,
        prefix: &str,
        deadline: Deadline,
    ) -> Result<BTreeMap<String, String>, Trouble> {
        read_range(&self.0, prefix, GetOptions::new().with_serializable(), deadline).await
    }
}

async fn read_range(
    client: &Client,
    prefix: &str,
    options: GetOptions,
    deadline: Deadline,
) -> Result<BTreeMap<String, String>, Trouble> {
    let mut keys = client.kv_client();
    let found = await_response(deadline, keys.get(prefix, Some(options.with_prefix()))).await?;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    Ok(found.kvs().iter().map(|pair| (text(pair.key()), text(pair.value()))).collect())
}

fn header_revision(header: Option<&ResponseHeader>) -> u64 {
    header.map_or(0, |header| u64::try_from(header.revision()).unwrap_or(0))
}

/// A page with keys that is in use, from the middle of the database; and the size of a page.
fn find_used_page(path: &Path) -> Result<(u64, u64), ErrorChain> {
    let source = FileSource::open(path).with_context(|| path.display().to_string())?;
    let describe = |damage: Damage| ErrorChain::from(damage).context(path.display().to_string());
    let database = Database::open(&source).map_err(describe)?;
    let mut keys =
        Cursor::open_bucket(&database, b"key").map_err(describe)?.context("the database has no keys")?;
    let mut pages = Vec::new();
    while let Some(item) = keys.next().map_err(describe)? {
        pages.push(item.page);
    }
    let middle = pages.get(pages.len() / 2).copied().context("the database has no keys")?;
    Ok((middle, u64::from(database.meta.page_size)))
}
