//! Drills of Consul 1.12 and later.

use super::context::{DrillContext, ScenarioError};
use super::oracle::WriteOperation;
use super::system::{DrillSystem, KeyValueClient, LockTiming, SnapshotKeys, decode_values};
use crate::backend::consul::{Consul, KeyClient};
use crate::backend::snapshots::{SnapshotSource, Snapshots};
use crate::consent::Consent;
use crate::facts::{FileFacts, Trouble};
use crate::files::FileSource;
use crate::lab::state::LabMember;
use crate::snapshot::{ConsulKeys, receive_archive};
use crate::target::Target;
use crate::transport::Deadline;
use crate::trust;
use async_trait::async_trait;
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

/// How long a server may take for a whole snapshot.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(3600);

/// How long it may be silent.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

pub(super) struct ConsulSystem;

#[async_trait(?Send)]
impl DrillSystem for ConsulSystem {
    async fn open_client(
        &self,
        target: &Target,
        consent: &Consent,
        endpoint: &str,
        _: Deadline,
    ) -> Result<Box<dyn KeyValueClient>, String> {
        let consul = Consul::open(target.clone()).map_err(|error| error.to_string())?;
        let client = consul.open_keys(consent, endpoint).map_err(|trouble| trouble.to_string())?;
        Ok(Box::new(client) as Box<dyn KeyValueClient>)
    }

    fn explain_unsuited(&self, scenario: &str) -> Option<&'static str> {
        (scenario == "corrupt-survivor")
            .then_some("its recovery reads no files of the survivors: their servers send the data themselves")
    }

    async fn restore(
        &self,
        drill: &DrillContext<'_>,
        member: &LabMember,
        snapshot: &FileFacts,
    ) -> Result<(), ScenarioError> {
        let consul = Consul::open(drill.target.clone())?;
        let file = trust::open_regular(Path::new(snapshot.path()))?;
        let deadline = Deadline::after(TRANSFER_TIMEOUT);
        let consent = drill.environment.consent;
        let restored = consul.restore_snapshot(consent, &member.endpoint, file, deadline).await;
        restored.map_err(|trouble| ScenarioError(trouble.to_string()))
    }

    /// Consul waits for twice the TTL, then for the lock-delay, which is the TTL. Clients that wait try twice in a second.
    fn lock_timing(&self) -> LockTiming {
        LockTiming {
            ttl: Duration::from_secs(3),
            takeover: Duration::from_millis(9500),
            arguments: &[r#"-hcl=session_ttl_min = "1s""#],
        }
    }

    async fn read_member_keys(
        &self,
        drill: &DrillContext<'_>,
        member: &LabMember,
    ) -> Result<SnapshotKeys, ScenarioError> {
        let describe = |trouble: Trouble| ScenarioError(trouble.to_string());
        let consul = Consul::open(drill.target.clone())?;
        let connect = Deadline::after(IDLE_TIMEOUT);
        let idle = IDLE_TIMEOUT;
        let stream = consul.open_stream(&member.endpoint, SnapshotSource::Cluster, connect, idle).await;
        let path = member.data_dir.with_extension("after-restore");
        let dir = path.parent().unwrap_or(&path);
        let received =
            receive_archive(drill.target.backend, stream.map_err(describe)?.as_mut(), dir, &mut |_, _| {})
                .await?;
        received.save_at(&path)?;
        Ok(Box::new(ConsulKeys(FileSource::open(&path)?)) as SnapshotKeys)
    }
}

#[async_trait(?Send)]
impl KeyValueClient for KeyClient {
    async fn write(
        &mut self,
        key: &str,
        operation: &WriteOperation,
        deadline: Deadline,
    ) -> Result<u64, Trouble> {
        match operation {
            WriteOperation::Put(value) => self.put(key, value.as_bytes(), deadline).await,
            WriteOperation::Delete => self.delete(key, deadline).await,
        }
    }

    async fn read_prefix(
        &mut self,
        prefix: &str,
        deadline: Deadline,
    ) -> Result<BTreeMap<String, String>, Trouble> {
        Ok(decode_values(KeyClient::read_prefix(self, prefix, "consistent", deadline).await?))
    }

    async fn read_own_copy(
        &mut self,
        prefix: &str,
        deadline: Deadline,
    ) -> Result<BTreeMap<String, String>, Trouble> {
        Ok(decode_values(KeyClient::read_prefix(self, prefix, "stale", deadline).await?))
    }
}
