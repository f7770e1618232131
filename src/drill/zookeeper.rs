//! Drills of ZooKeeper 3.5 to 3.9. A key is the path of a znode without its first slash.

use super::oracle::WriteOperation;
use super::system::{DrillSystem, KeyValueClient, LockTiming, decode_values};
use crate::backend::zookeeper::{ZnodeClient, Zookeeper};
use crate::consent::Consent;
use crate::error::{ErrorChain, ErrorContext};
use crate::facts::{Trouble, TroubleKind};
use crate::lab::state::LabMember;
use crate::offline::zookeeper::read_zookeeper_files;
use crate::target::Target;
use crate::transport::Deadline;
use async_trait::async_trait;
use std::collections::BTreeMap;
use std::fs::File;
use std::os::unix::fs::FileExt;
use std::time::Duration;

/// The directory with snapshots and logs in a data directory.
const VERSION_DIR: &str = "version-2";

/// What a disk writes at once.
const PAGE_BYTES: u64 = 4096;

pub(super) struct ZookeeperSystem;

#[async_trait(?Send)]
impl DrillSystem for ZookeeperSystem {
    async fn open_client(
        &self,
        target: &Target,
        consent: &Consent,
        endpoint: &str,
        _: Deadline,
    ) -> Result<Box<dyn KeyValueClient>, ErrorChain> {
        let zookeeper = Zookeeper::open(target.clone())?;
        let client = zookeeper.into_znodes(consent, endpoint)?;
        Ok(Box::new(client) as Box<dyn KeyValueClient>)
    }

    /// A session expires at the end of a tick of 2 s. A follower reports up to 1 s late that it has heard from a client.
    fn lock_timing(&self) -> LockTiming {
        LockTiming { ttl: Duration::from_secs(6), takeover: Duration::from_secs(9), arguments: &[] }
    }

    fn corrupt_data(&self, member: &LabMember) -> Result<String, ErrorChain> {
        let files = read_zookeeper_files(&member.data_dir, None)?;
        let log = files.logs.last().context("it has no log")?;
        let path = member.data_dir.join(VERSION_DIR).join(&log.file);
        let page = log.used_bytes / 2 / PAGE_BYTES;
        let file = File::options().write(true).open(&path)?;
        let written = file.write_all_at(&[0; PAGE_BYTES as usize], page * PAGE_BYTES);
        written.and_then(|()| file.sync_all()).with_context(|| path.display().to_string())?;
        Ok(format!("page {page} of its log was overwritten with zeros"))
    }
}

fn znode_path(key: &str) -> String {
    format!("/{}", key.trim_end_matches('/'))
}

#[async_trait(?Send)]
impl KeyValueClient for ZnodeClient {
    async fn write(
        &mut self,
        key: &str,
        operation: &WriteOperation,
        deadline: Deadline,
    ) -> Result<u64, Trouble> {
        let path = znode_path(key);
        // While there is no quorum, servers refuse sessions.
        self.connect(deadline)
            .await
            .map_err(|trouble| Trouble::new(TroubleKind::ConnectionRefused, trouble.detail))?;
        match operation {
            WriteOperation::Put(value) => self.set(&path, value.as_bytes(), deadline).await,
            WriteOperation::Delete => self.delete(&path, deadline).await,
        }
    }

    async fn read_prefix(
        &mut self,
        prefix: &str,
        deadline: Deadline,
    ) -> Result<BTreeMap<String, String>, Trouble> {
        let found = self.read_tree(&znode_path(prefix), deadline).await?;
        let key = |path: String| path.trim_start_matches('/').to_owned();
        Ok(decode_values(found.into_iter().map(|(path, data)| (key(path), data))))
    }

    /// Every read is answered from the server's own tree.
    async fn read_own_copy(
        &mut self,
        prefix: &str,
        deadline: Deadline,
    ) -> Result<BTreeMap<String, String>, Trouble> {
        self.read_prefix(prefix, deadline).await
    }
}
