//! Drills of Consul 1.12 and later.

use super::context::{DrillContext, ScenarioError};
use super::oracle::WriteOperation;
use super::system::{DrillSystem, KeyValueClient, LockTiming, SnapshotKeys, decode_values};
use crate::backend::LocalBoxFuture;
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
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

/// How long a server may take for a whole snapshot.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(3600);

/// How long it may be silent.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

pub(super) struct ConsulSystem;

impl DrillSystem for ConsulSystem {
    fn open_client<'a>(
        &'a self,
        target: &'a Target,
        consent: &'a Consent,
        endpoint: &'a str,
        _: Deadline,
    ) -> LocalBoxFuture<'a, Result<Box<dyn KeyValueClient>, String>> {
        Box::pin(async move {
            let consul = Consul::open(target.clone()).map_err(|error| error.to_string())?;
            let client = consul.open_keys(consent, endpoint).map_err(|trouble| trouble.to_string())?;
            Ok(Box::new(client) as Box<dyn KeyValueClient>)
        })
    }

    fn restore<'a>(
        &'a self,
        drill: &'a DrillContext<'a>,
        member: &'a LabMember,
        snapshot: &'a FileFacts,
    ) -> LocalBoxFuture<'a, Result<(), ScenarioError>> {
        Box::pin(async move {
            let consul = Consul::open(drill.target.clone())?;
            let file = trust::open_regular(Path::new(snapshot.path()))?;
            let deadline = Deadline::after(TRANSFER_TIMEOUT);
            let consent = drill.environment.consent;
            let restored = consul.restore_snapshot(consent, &member.endpoint, file, deadline).await;
            restored.map_err(|trouble| ScenarioError(trouble.to_string()))
        })
    }

    /// Consul waits for twice the TTL, then for the lock-delay, which is the TTL. Clients that wait try twice in a second.
    fn lock_timing(&self) -> LockTiming {
        LockTiming {
            ttl: Duration::from_secs(3),
            takeover: Duration::from_millis(9500),
            arguments: &[r#"-hcl=session_ttl_min = "1s""#],
        }
    }

    fn read_member_keys<'a>(
        &'a self,
        drill: &'a DrillContext<'a>,
        member: &'a LabMember,
    ) -> LocalBoxFuture<'a, Result<SnapshotKeys, ScenarioError>> {
        Box::pin(async move {
            let describe = |trouble: Trouble| ScenarioError(trouble.to_string());
            let consul = Consul::open(drill.target.clone())?;
            let connect = Deadline::after(IDLE_TIMEOUT);
            let idle = IDLE_TIMEOUT;
            let stream = consul.open_stream(&member.endpoint, SnapshotSource::Cluster, connect, idle).await;
            let path = member.data_dir.with_extension("after-restore");
            let dir = path.parent().unwrap_or(&path);
            let received = receive_archive(stream.map_err(describe)?.as_mut(), dir, &mut |_, _| {}).await?;
            received.save_at(&path)?;
            Ok(Box::new(ConsulKeys(FileSource::open(&path)?)) as SnapshotKeys)
        })
    }
}

impl KeyValueClient for KeyClient {
    fn write<'a>(
        &'a mut self,
        key: &'a str,
        operation: &'a WriteOperation,
        deadline: Deadline,
    ) -> LocalBoxFuture<'a, Result<u64, Trouble>> {
        Box::pin(async move {
            match operation {
                WriteOperation::Put(value) => self.put(key, value.as_bytes(), deadline).await,
                WriteOperation::Delete => self.delete(key, deadline).await,
            }
        })
    }

    fn read_prefix<'a>(
        &'a mut self,
        prefix: &'a str,
        deadline: Deadline,
    ) -> LocalBoxFuture<'a, Result<BTreeMap<String, String>, Trouble>> {
        Box::pin(async move {
            Ok(decode_values(KeyClient::read_prefix(self, prefix, "consistent", deadline).await?))
        })
    }

    fn read_own_copy<'a>(
        &'a mut self,
        prefix: &'a str,
        deadline: Deadline,
    ) -> LocalBoxFuture<'a, Result<BTreeMap<String, String>, Trouble>> {
        Box::pin(
            async move { Ok(decode_values(KeyClient::read_prefix(self, prefix, "stale", deadline).await?)) },
        )
    }
}
