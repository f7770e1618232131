//! What quorate writes: its probe in the cubbyhole of its token, the mark of upkeep, and the secrets of a drill.

use super::Vault;
use super::connect::{ServerApi, list_errors, parse_data};
use crate::backend::commit_probe::{CommitProbe, ScratchKey};
use crate::backend::upkeep_mark::MarkStore;
use crate::consent::Consent;
use crate::diagnostic;
use crate::facts::{Trouble, TroubleKind};
use crate::format::base64::encode_base64;
use crate::transport::Deadline;
use async_trait::async_trait;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::json;
use std::collections::BTreeMap;
use std::time::Duration;

/// It ends with `format::vault::PROBE_KEY`. The default policy allows it.
pub(super) const PROBE_PATH: &str = "cubbyhole/quorate.probe-7c1e9f42b6d0";
/// Only version 2 of the key-value engine has conditional writes.
const MARK_PATH: &str = "quorate/data/upkeep";
const NO_MARK_MOUNT: &str =
    "it needs `vault secrets enable -path=quorate kv-v2`, and a token that may write quorate/data/upkeep";
const APPLY_POLL_INTERVAL: Duration = Duration::from_millis(5);

#[derive(Deserialize, Default)]
struct StoredText {
    value: String,
}

/// A missing mount has the same status as a missing key, but an error.
async fn read_if_exists<T: DeserializeOwned>(
    api: &ServerApi,
    path: &str,
    deadline: Deadline,
) -> Result<Option<T>, Trouble> {
    let mut answer = api.get(path, deadline).await?;
    match (answer.status, list_errors(&answer)) {
        (404, Some(errors)) if errors.is_empty() => return Ok(None),
        // A version that was deleted comes with its metadata.
        (404, None) => answer.status = 200,
        _ => {}
    }
    parse_data(answer, path).map(Some)
}

#[async_trait(?Send)]
impl CommitProbe for Vault {
    fn key_prefix(&self) -> &'static str {
        "cubbyhole/"
    }

    fn expires_with(&self) -> Option<&'static str> {
        None
    }

    async fn create_scratch_key(
        &self,
        _: &Consent,
        endpoint: &str,
        deadline: Deadline,
    ) -> Result<Box<dyn ScratchKey>, Trouble> {
        let mut key = CubbyholeKey(self.open_api(endpoint)?);
        key.write(b"", deadline).await?;
        Ok(Box::new(key))
    }
}

struct CubbyholeKey(ServerApi);

#[async_trait(?Send)]
impl ScratchKey for CubbyholeKey {
    fn key(&self) -> &str {
        PROBE_PATH
    }

    async fn keep_alive(&mut self, _: Deadline) -> Result<(), Trouble> {
        Ok(())
    }

    async fn write(&mut self, value: &[u8], deadline: Deadline) -> Result<(), Trouble> {
        self.0.write(PROBE_PATH, &json!({ "value": encode_base64(value) }), deadline).await.map(drop)
    }

    async fn remove(&mut self, deadline: Deadline) -> Result<(), Trouble> {
        self.0.delete(PROBE_PATH, deadline).await
    }
}

/// The mark and its version. A delete cannot be conditional, so an empty text stands for no mark.
async fn read_versioned_mark(api: &ServerApi, deadline: Deadline) -> Result<(Option<Vec<u8>>, u64), Trouble> {
    #[derive(Deserialize, Default)]
    struct Versioned {
        data: Option<StoredText>,
        metadata: Metadata,
    }
    #[derive(Deserialize, Default)]
    struct Metadata {
        version: u64,
    }
    let found = read_if_exists::<Versioned>(api, MARK_PATH, deadline).await.map_err(|trouble| {
        let is_missing = trouble.kind == TroubleKind::PermissionDenied
            || trouble.detail.as_str().contains("no handler for route");
        if is_missing { Trouble::new(TroubleKind::PermissionDenied, NO_MARK_MOUNT) } else { trouble }
    });
    let Versioned { data, metadata } = found?.unwrap_or_default();
    Ok((data.map(|text| text.value.into_bytes()).filter(|mark| !mark.is_empty()), metadata.version))
}

#[async_trait(?Send)]
impl MarkStore for Vault {
    /// Two runs at once can seal a majority, which then stays sealed until the key holders come.
    async fn require_mark(&self, endpoint: &str, deadline: Deadline) -> Result<(), Trouble> {
        self.read_mark(endpoint, deadline).await?;
        self.require_rights(endpoint, &[(MARK_PATH, "create"), (MARK_PATH, "update")], deadline).await
    }

    async fn read_mark(&self, endpoint: &str, deadline: Deadline) -> Result<Option<Vec<u8>>, Trouble> {
        Ok(read_versioned_mark(&self.open_api(endpoint)?, deadline).await?.0)
    }

    async fn swap_mark(
        &self,
        _: &Consent,
        endpoint: &str,
        expected: Option<&[u8]>,
        new: Option<&[u8]>,
        deadline: Deadline,
    ) -> Result<bool, Trouble> {
        let api = self.open_api(endpoint)?;
        let (found, version) = read_versioned_mark(&api, deadline).await?;
        if found.as_deref() != expected {
            return Ok(false);
        }
        let body = json!({ "options": { "cas": version }, "data": { "value": String::from_utf8_lossy(new.unwrap_or_default()) } });
        match api.write(MARK_PATH, &body, deadline).await {
            Err(trouble) if trouble.detail.as_str().contains("check-and-set") => Ok(false),
            written => written.map(|_| true),
        }
    }
}

/// A client of one server, for a key-value engine of version 1 at `secret/`.
pub struct SecretClient {
    api: ServerApi,
    /// All servers that the target names.
    servers: Vec<ServerApi>,
}

#[derive(Deserialize)]
struct Progress {
    is_self: bool,
    raft_applied_index: u64,
}

impl Vault {
    /// Does not connect before the first request.
    pub fn open_secrets(&self, _: &Consent, endpoint: &str) -> Result<SecretClient, Trouble> {
        let servers = self
            .connection
            .target
            .endpoints
            .iter()
            .map(|url| self.open_api(url))
            .collect::<Result<_, _>>()?;
        Ok(SecretClient { api: self.open_api(endpoint)?, servers })
    }
}

impl SecretClient {
    /// `None` deletes the key. Returns an index at or after that of the write, once this server has it too.
    pub async fn write(&self, key: &str, value: Option<&str>, deadline: Deadline) -> Result<u64, Trouble> {
        let path = format!("secret/{key}");
        match value {
            Some(value) => self.api.write(&path, &json!({ "value": value }), deadline).await.map(drop)?,
            None => self.api.delete(&path, deadline).await?,
        }
        let ask_active = self.servers.iter().map(|server| {
            Box::pin(async move {
                let progress: Progress = server.read_open("sys/leader", deadline).await?;
                progress
                    .is_self
                    .then_some(progress.raft_applied_index)
                    .ok_or_else(|| Trouble::new(TroubleKind::ServerError, "no server is active"))
            })
        });
        let (index, _) = futures_util::future::select_ok(ask_active).await?;
        while self.api.read_open::<Progress>("sys/leader", deadline).await?.raft_applied_index < index {
            diagnostic::pause(APPLY_POLL_INTERVAL).await;
        }
        Ok(index)
    }

    /// Every key below a prefix that ends with a slash, from the active server.
    pub async fn read_prefix(
        &self,
        prefix: &str,
        deadline: Deadline,
    ) -> Result<BTreeMap<String, String>, Trouble> {
        #[derive(Deserialize)]
        struct Listing {
            keys: Vec<String>,
        }
        let mut found = BTreeMap::new();
        let mut unread = vec![prefix.to_owned()];
        while let Some(key) = unread.pop() {
            if key.ends_with('/') {
                let listing =
                    read_if_exists::<Listing>(&self.api, &format!("secret/{key}?list=true"), deadline)
                        .await?;
                unread.extend(
                    listing.into_iter().flat_map(|listing| listing.keys).map(|name| format!("{key}{name}")),
                );
            } else if let Some(StoredText { value }) =
                read_if_exists(&self.api, &format!("secret/{key}"), deadline).await?
            {
                found.insert(key, value);
            }
        }
        Ok(found)
    }
}
