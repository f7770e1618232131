//! Timed writes to a key under a lease.

use super::connect::{self, await_response};
use super::{Etcd, EtcdError, auth, parse, parse_address};
use crate::backend::commit_probe::{CommitProbe, SCRATCH_TTL, ScratchKey};
use crate::consent::Consent;
use crate::facts::{Observed, Trouble, TroubleKind};
use crate::transport::Deadline;
use crate::transport::credentials::is_withheld;
use async_trait::async_trait;
use etcd_client::{Client, PutOptions};
use std::time::Duration;

const KEY_PREFIX: &str = "quorate.probe/";

/// The lease is renewed after this part of its TTL.
const RENEW_AFTER: Duration = Duration::from_secs(SCRATCH_TTL.as_secs() / 3);

#[async_trait(?Send)]
impl CommitProbe for Etcd {
    fn key_prefix(&self) -> &'static str {
        KEY_PREFIX
    }

    async fn create_scratch_key(
        &self,
        _: &Consent,
        endpoint: &str,
        deadline: Deadline,
    ) -> Result<Box<dyn ScratchKey>, Trouble> {
        let client = self.client_for(endpoint, deadline).await?;
        let ttl = SCRATCH_TTL.as_secs() as i64;
        let lease = await_response(deadline, client.lease_client().grant(ttl, None)).await?.id();
        // Lease ids are unique, so the key is new.
        let key = format!("{KEY_PREFIX}{}", parse::format_id(lease as u64));
        let scratch: Box<dyn ScratchKey> =
            Box::new(LeasedKey { client, lease, key, renewed: Deadline::after(RENEW_AFTER) });
        Ok(scratch)
    }
}

impl Etcd {
    /// A client of one member, logged in if the target has a login and the member requires one.
    pub async fn client_for(&self, endpoint: &str, deadline: Deadline) -> Result<Client, Trouble> {
        let address =
            parse_address(endpoint).map_err(|reason| Trouble::new(TroubleKind::DnsFailure, reason))?;
        let without_login =
            || connect::connect_without_login(&address, &self.connection.credentials, deadline);
        if !self.connection.credentials.has_login() {
            return without_login().await;
        }
        match connect::connect_with_login(&address, &self.connection.credentials, deadline).await {
            Err(trouble) if EtcdError::AuthNotEnabled.is_cause_of(&trouble) => without_login().await,
            Err(trouble) if is_withheld(&trouble) => {
                let client = without_login().await?;
                match auth::probe_auth(&client, deadline).await {
                    Observed::Known(true) => Err(trouble),
                    _ => Ok(client),
                }
            }
            other => other,
        }
    }
}

struct LeasedKey {
    client: Client,
    lease: i64,
    key: String,
    /// Runs out when the lease should be renewed.
    renewed: Deadline,
}

#[async_trait(?Send)]
impl ScratchKey for LeasedKey {
    fn key(&self) -> &str {
        &self.key
    }

    async fn keep_alive(&mut self, deadline: Deadline) -> Result<(), Trouble> {
        if self.renewed.remaining().is_zero() {
            // Opening the stream renews once; dropping it ends the stream, not the lease.
            await_response(deadline, self.client.lease_client().keep_alive(self.lease)).await?;
            self.renewed = Deadline::after(RENEW_AFTER);
        }
        Ok(())
    }

    async fn write(&mut self, value: &[u8], deadline: Deadline) -> Result<(), Trouble> {
        let options = PutOptions::new().with_lease(self.lease);
        let mut kv = self.client.kv_client();
        await_response(deadline, kv.put(self.key.as_bytes(), value, Some(options))).await.map(drop)
    }

    async fn remove(&mut self, deadline: Deadline) -> Result<(), Trouble> {
        // Revoking the lease also deletes the key, even for a user without permission for the key: a failed delete does not
        // matter.
        let _ = await_response(deadline, self.client.kv_client().delete(self.key.as_bytes(), None)).await;
        await_response(deadline, self.client.lease_client().revoke(self.lease)).await.map(drop)
    }
}
