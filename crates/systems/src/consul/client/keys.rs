//! Reads and writes of keys through one server, as an application makes them.

use super::connect::{ServerApi, ServerConnection, require_success};
use super::parse::parse_json;
use super::{Consul, parse_address};
use crate::backend::upkeep_mark::{MARK_KEY, MarkStore};
use crate::consent::Consent;
use crate::facts::{Trouble, TroubleKind};
use crate::format::base64::{decode_base64, encode_base64};
use crate::transport::Deadline;
use async_trait::async_trait;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Changed together with a deleted key, because a delete alone has no index. Outside of every prefix that is read back.
const DELETED_KEY: &str = "quorate.last-deleted";

/// A client of one server.
pub struct KeyClient {
    server: ServerConnection,
    deletions: u64,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct TransactionAnswer {
    results: Option<Vec<TransactionResult>>,
}

#[derive(Deserialize)]
struct TransactionResult {
    #[serde(rename = "KV")]
    key: StoredKey,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct StoredKey {
    key: String,
    value: Option<String>,
    modify_index: u64,
}

impl Consul {
    /// Does not connect before the first request.
    pub fn open_keys(&self, _: &Consent, endpoint: &str) -> Result<KeyClient, Trouble> {
        Ok(KeyClient { server: ServerConnection::open(self, endpoint)?, deletions: 0 })
    }
}

impl KeyClient {
    /// Returns the index of the write once this server has it too.
    pub async fn put(&mut self, key: &str, value: &[u8], deadline: Deadline) -> Result<u64, Trouble> {
        self.commit(&[set_operation(key, value)], key, deadline).await
    }

    /// Returns the index of the write once this server has it too.
    pub async fn delete(&mut self, key: &str, deadline: Deadline) -> Result<u64, Trouble> {
        self.deletions += 1;
        // Writing the value that a key has already does not raise its index.
        let note = format!("{key}, {}", self.deletions);
        let delete = json!({ "KV": { "Verb": "delete", "Key": key } });
        self.commit(&[delete, set_operation(DELETED_KEY, note.as_bytes())], DELETED_KEY, deadline).await
    }

    /// The leader acknowledges a write before the other servers have it.
    async fn commit(&self, operations: &[Value], written: &str, deadline: Deadline) -> Result<u64, Trouble> {
        let body = Value::from(operations.to_vec()).to_string();
        let answer = require_success(self.server.api().put("txn", body.as_bytes(), deadline).await?)?;
        let answer: TransactionAnswer = parse_json(&answer.body, "the transaction")?;
        let results = answer.results.unwrap_or_default();
        let Some(index) = results.last().map(|result| result.key.modify_index) else {
            return Err(Trouble::new(TroubleKind::Garbage, "the transaction has no result"));
        };
        let path = format!("kv/{written}?stale&index={}&wait=1s", index.saturating_sub(1));
        loop {
            let found = self.server.api().get_ok(&path, deadline).await?;
            let found: Vec<StoredKey> = parse_json(&found.body, "the key")?;
            if found.iter().any(|key| key.modify_index >= index) {
                return Ok(index);
            }
        }
    }

    /// Every key with this prefix. `mode`: `consistent` for an answer that a quorum confirms, `stale` for what this server has.
    pub async fn read_prefix(
        &self,
        prefix: &str,
        mode: &str,
        deadline: Deadline,
    ) -> Result<BTreeMap<String, Vec<u8>>, Trouble> {
        read_prefix(self.server.api(), prefix, mode, deadline).await
    }
}

#[async_trait(?Send)]
impl MarkStore for Consul {
    /// As a prefix: Consul logs a refusal of one key, and only leaves it out of a list.
    async fn read_mark(&self, endpoint: &str, deadline: Deadline) -> Result<Option<Vec<u8>>, Trouble> {
        let address = parse_address(endpoint).map_err(|why| Trouble::new(TroubleKind::NoAddress, why))?;
        let http = self.connection.open_http()?;
        let api = ServerApi::new(&http, &address, &self.connection.credentials);
        Ok(read_prefix(api, MARK_KEY, "stale", deadline).await?.remove(MARK_KEY))
    }

    async fn swap_mark(
        &self,
        _: &Consent,
        endpoint: &str,
        expected: Option<&[u8]>,
        new: Option<&[u8]>,
        deadline: Deadline,
    ) -> Result<bool, Trouble> {
        let server = ServerConnection::open(self, endpoint)?;
        let answer = server.api().get(&format!("kv/{MARK_KEY}?recurse&stale"), deadline).await?;
        let keys: Vec<StoredKey> = match super::is_missing_key(&answer) {
            true => Vec::new(),
            false => parse_json(&require_success(answer)?.body, "the keys")?,
        };
        let found = keys.iter().find(|key| key.key == MARK_KEY);
        if found.and_then(|key| decode_base64(key.value.as_deref().unwrap_or_default())).as_deref()
            != expected
        {
            return Ok(false);
        }
        // An index of 0 requires that the key does not exist.
        let index = found.map_or(0, |key| key.modify_index);
        let operation = match new {
            Some(value) => {
                json!({ "Verb": "cas", "Key": MARK_KEY, "Index": index, "Value": encode_base64(value) })
            }
            None => json!({ "Verb": "delete-cas", "Key": MARK_KEY, "Index": index }),
        };
        let answer =
            server.api().put("txn", json!([{ "KV": operation }]).to_string().as_bytes(), deadline).await?;
        // A missing right has the same status.
        if answer.status == 409 && String::from_utf8_lossy(&answer.body).contains("index is stale") {
            return Ok(false);
        }
        require_success(answer).map(|_| true)
    }
}

async fn read_prefix(
    api: ServerApi<'_>,
    prefix: &str,
    mode: &str,
    deadline: Deadline,
) -> Result<BTreeMap<String, Vec<u8>>, Trouble> {
    let answer = api.get(&format!("kv/{prefix}?recurse&{mode}"), deadline).await?;
    if super::is_missing_key(&answer) {
        return Ok(BTreeMap::new());
    }
    let keys: Vec<StoredKey> = parse_json(&require_success(answer)?.body, "the keys")?;
    let decode = |key: StoredKey| match decode_base64(key.value.as_deref().unwrap_or_default()) {
        Some(value) => Ok((key.key, value)),
        None => Err(Trouble::new(TroubleKind::Garbage, format!("the value of {} is not base64", key.key))),
    };
    keys.into_iter().map(decode).collect()
}

fn set_operation(key: &str, value: &[u8]) -> Value {
    json!({ "KV": { "Verb": "set", "Key": key, "Value": encode_base64(value) } })
}
