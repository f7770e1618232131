//! Timed writes to a key that a session holds. The session expires by itself, and deletes the key.

use super::Consul;
use super::connect::{self, ServerConnection};
use crate::backend::commit_probe::{CommitProbe, SCRATCH_TTL, ScratchKey};
use crate::consent::Consent;
use crate::facts::{Trouble, TroubleKind};
use crate::transport::Deadline;
use async_trait::async_trait;
use serde::Deserialize;
use std::time::Duration;

const KEY_PREFIX: &str = "quorate.probe/";

/// The session is renewed after this part of its TTL.
const RENEW_AFTER: Duration = Duration::from_secs(SCRATCH_TTL.as_secs() / 3);

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct CreatedSession {
    #[serde(rename = "ID")]
    id: String,
}

#[async_trait(?Send)]
impl CommitProbe for Consul {
    fn key_prefix(&self) -> &'static str {
        KEY_PREFIX
    }

    fn expires_with(&self) -> Option<&'static str> {
        Some("session")
    }

    async fn create_scratch_key(
        &self,
        _: &Consent,
        endpoint: &str,
        deadline: Deadline,
    ) -> Result<Box<dyn ScratchKey>, Trouble> {
        let server = ServerConnection::open(self, endpoint)?;
        // It does not depend on a node's health, and does not lock the key after it ends.
        let body = serde_json::json!({
            "Name": "quorate probe commit",
            "TTL": format!("{}s", SCRATCH_TTL.as_secs()),
            "Behavior": "delete",
            "LockDelay": "0s",
            "NodeChecks": [],
            "ServiceChecks": [],
        });
        let answer = connect::require_success(
            server.api().put("session/create", body.to_string().as_bytes(), deadline).await?,
        )?;
        let created: CreatedSession = super::parse::parse_json(&answer.body, "the session")?;
        let key = format!("{KEY_PREFIX}{}", created.id);
        let scratch: Box<dyn ScratchKey> =
            Box::new(SessionKey { server, session: created.id, key, renewed: Deadline::after(RENEW_AFTER) });
        Ok(scratch)
    }
}

struct SessionKey {
    server: ServerConnection,
    session: String,
    key: String,
    /// Runs out when the session should be renewed.
    renewed: Deadline,
}

impl SessionKey {
    async fn put_accepted(&self, path: &str, body: &[u8], deadline: Deadline) -> Result<bool, Trouble> {
        let answer = connect::require_success(self.server.api().put(path, body, deadline).await?)?;
        Ok(answer.body.trim_ascii() != b"false")
    }
}

#[async_trait(?Send)]
impl ScratchKey for SessionKey {
    fn key(&self) -> &str {
        &self.key
    }

    async fn keep_alive(&mut self, deadline: Deadline) -> Result<(), Trouble> {
        if self.renewed.remaining().is_zero() {
            self.put_accepted(&format!("session/renew/{}", self.session), b"", deadline).await?;
            self.renewed = Deadline::after(RENEW_AFTER);
        }
        Ok(())
    }

    async fn write(&mut self, value: &[u8], deadline: Deadline) -> Result<(), Trouble> {
        // The holder of a key can acquire it again, which replaces its value. Once the session has ended, this is refused.
        let path = format!("kv/{}?acquire={}", self.key, self.session);
        if self.put_accepted(&path, value, deadline).await? {
            return Ok(());
        }
        Err(Trouble::new(TroubleKind::ServerError, "our session no longer holds the key"))
    }

    async fn remove(&mut self, deadline: Deadline) -> Result<(), Trouble> {
        // The end of the session also deletes the key: a failed delete does not matter.
        let _ = self.server.api().delete(&format!("kv/{}", self.key), deadline).await;
        self.put_accepted(&format!("session/destroy/{}", self.session), b"", deadline).await.map(drop)
    }
}
