//! Drills of Consul 1.12 and later.

use super::oracle::WriteOperation;
use super::system::{DrillSystem, KeyValueClient, LockTiming, decode_values};
use crate::backend::consul::{Consul, KeyClient};
use crate::consent::Consent;
use crate::error::ErrorChain;
use crate::facts::Trouble;
use crate::target::Target;
use crate::transport::Deadline;
use async_trait::async_trait;
use std::collections::BTreeMap;
use std::time::Duration;

pub(super) struct ConsulSystem;

#[async_trait(?Send)]
impl DrillSystem for ConsulSystem {
    async fn open_client(
        &self,
        target: &Target,
        consent: &Consent,
        endpoint: &str,
        _: Deadline,
    ) -> Result<Box<dyn KeyValueClient>, ErrorChain> {
        let consul = Consul::open(target.clone())?;
        let client = consul.open_keys(consent, endpoint)?;
        Ok(Box::new(client) as Box<dyn KeyValueClient>)
    }

    fn explain_unsuited(&self, scenario: &str) -> Option<&'static str> {
        (scenario == "corrupt-survivor")
            .then_some("its recovery reads no files of the survivors: their servers send the data themselves")
    }

    /// Consul waits for twice the TTL, then for the lock-delay, which is the TTL. Clients that wait try twice in a second.
    fn lock_timing(&self) -> LockTiming {
        LockTiming {
            ttl: Duration::from_secs(3),
            takeover: Duration::from_millis(9500),
            arguments: &[r#"-hcl=session_ttl_min = "1s""#],
        }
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
