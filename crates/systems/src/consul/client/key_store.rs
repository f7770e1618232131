//! Reads and conditional writes of many keys, as transactions. A transaction is JSON of at most 512 KiB, so a large value, or a key
//! that is not UTF-8, goes to the endpoint of single keys.

use super::connect::{ServerConnection, is_missing_key, require_success};
use super::parse::parse_json;
use crate::backend::key_store::{KeyStore, KeyWrite, LiveKey, WriteOutcome};
use crate::consent::Consent;
use crate::facts::{Trouble, TroubleKind};
use crate::format::base64::{decode_base64, encode_base64};
use crate::format::consul::classify_lifetime;
use crate::format::keys::{KeyContent, KeyState};
use crate::transport::Deadline;
use crate::transport::http::HttpResponse;
use async_trait::async_trait;
use percent_encoding::{NON_ALPHANUMERIC, percent_encode};
use serde::Deserialize;
use serde_json::{Value, json};

/// Later versions allow 128.
const MAX_OPERATIONS: usize = 64;
/// This number of 512 KiB values fits into a response that quorate accepts.
const VALUES_AT_A_TIME: usize = 16;
/// The default of `txn_max_req_len`.
const MAX_TRANSACTION_BYTES: usize = 512 << 10;
/// Directories that one listing opens.
const LISTED_DIRECTORIES: usize = 4;
/// No client is expected to write it.
const UNUSED_KEY: &[u8] = b"quorate.unused";
const CONFLICT: u16 = 409;
const TOO_LARGE: u16 = 413;

pub(super) struct ConsulKeyStore(pub(super) ServerConnection);

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Transaction {
    results: Option<Vec<OperationResult>>,
    errors: Option<Vec<OperationError>>,
}

#[derive(Deserialize)]
struct OperationResult {
    #[serde(rename = "KV")]
    entry: Entry,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct OperationError {
    op_index: usize,
    what: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Entry {
    key: String,
    value: Option<String>,
    flags: u64,
    session: Option<String>,
    create_index: i64,
    modify_index: i64,
}

impl Entry {
    fn decode(&self) -> Result<LiveKey, Trouble> {
        let value = decode_base64(self.value.as_deref().unwrap_or_default()).ok_or_else(|| {
            Trouble::new(TroubleKind::Garbage, format!("the value of {} is not base64", self.key))
        })?;
        let lifetime = classify_lifetime(self.flags, self.session.as_ref().is_some_and(|id| !id.is_empty()));
        let content = KeyContent { value, flags: self.flags, acl: Vec::new(), lifetime };
        Ok(LiveKey::Present(KeyState::new(content, self.create_index, self.modify_index)))
    }
}

fn name_endpoint(key: &[u8]) -> String {
    format!("kv/{}", percent_encode(key, NON_ALPHANUMERIC))
}

/// The endpoint of single keys cleans its path, and would read or write `a/b` for `a//b` (agent/kvs_endpoint.go).
fn name_exact_endpoint(key: &[u8]) -> Result<String, Trouble> {
    let inner = key.strip_prefix(b"/").unwrap_or(key);
    let mut parts = inner.strip_suffix(b"/").unwrap_or(inner).split(|byte| *byte == b'/');
    if parts.any(|part| matches!(part, b"" | b"." | b"..")) {
        return Err(refuse_name(key, "only a transaction can name it, and Consul refuses that"));
    }
    Ok(name_endpoint(key))
}

fn refuse_name(key: &[u8], why: &str) -> Trouble {
    let key = String::from_utf8_lossy(key);
    let detail = format!("the key {key:?} is out of reach: {why}. Select the others with --prefix or --key");
    Trouble::new(TroubleKind::PermissionDenied, detail)
}

/// Since 1.22, Consul refuses some names, such as one that begins with a slash. An older server can have stored them.
fn has_invalid_name(answer: &HttpResponse) -> bool {
    answer.status >= 400 && String::from_utf8_lossy(&answer.body).contains("invalid key name")
}

fn require_valid_name(key: &[u8], answer: HttpResponse) -> Result<HttpResponse, Trouble> {
    if has_invalid_name(&answer) {
        return Err(refuse_name(
            key,
            "Consul accepts that name only with `disable_kv_key_validation = true`",
        ));
    }
    require_success(answer)
}

/// An index of 0 requires that the key does not exist.
fn encode_write(write: &KeyWrite<'_>) -> Option<Value> {
    let (key, index) = (std::str::from_utf8(write.key).ok()?, write.expected.unwrap_or(0));
    Some(match write.content {
        Some(KeyContent { value, flags, .. }) => {
            json!({ "KV": { "Verb": "cas", "Key": key, "Index": index, "Flags": flags, "Value": encode_base64(value) } })
        }
        None => json!({ "KV": { "Verb": "delete-cas", "Key": key, "Index": index } }),
    })
}

impl ConsulKeyStore {
    /// `None` if it is too large, or has a name that transactions refuse.
    async fn transact(
        &self,
        operations: Vec<Value>,
        deadline: Deadline,
    ) -> Result<Option<Transaction>, Trouble> {
        let body = Value::from(operations).to_string();
        if body.len() > MAX_TRANSACTION_BYTES {
            return Ok(None);
        }
        let answer = self.0.api().put("txn?consistent", body.as_bytes(), deadline).await?;
        let answer = match answer.status {
            TOO_LARGE => return Ok(None),
            CONFLICT => answer,
            _ if has_invalid_name(&answer) => return Ok(None),
            _ => require_success(answer)?,
        };
        parse_json(&answer.body, "the transaction").map(Some)
    }

    async fn get_all(
        &self,
        keys: &[&[u8]],
        last: Option<Value>,
        deadline: Deadline,
    ) -> Result<Option<Transaction>, Trouble> {
        let reads = keys
            .iter()
            .map(|key| Some(json!({ "KV": { "Verb": "get", "Key": std::str::from_utf8(key).ok()? } })));
        match reads.chain(last.map(Some)).collect() {
            Some(operations) => self.transact(operations, deadline).await,
            None => Ok(None),
        }
    }

    async fn read_alone(&self, key: &[u8], deadline: Deadline) -> Result<LiveKey, Trouble> {
        let answer = self.0.api().get(&format!("{}?consistent", name_exact_endpoint(key)?), deadline).await?;
        if is_missing_key(&answer) {
            return Ok(LiveKey::Absent);
        }
        let [entry]: [Entry; 1] = parse_json(&require_valid_name(key, answer)?.body, "the key")?;
        entry.decode()
    }

    async fn write_alone(&self, write: &KeyWrite<'_>, deadline: Deadline) -> Result<WriteOutcome, Trouble> {
        let path = format!("{}?cas={}", name_exact_endpoint(write.key)?, write.expected.unwrap_or(0));
        let answer = match write.content {
            Some(content) => {
                self.0.api().put(&format!("{path}&flags={}", content.flags), &content.value, deadline).await?
            }
            None => self.0.api().delete(&path, deadline).await?,
        };
        if answer.status == TOO_LARGE {
            return Ok(WriteOutcome::TooLarge);
        }
        let is_written = parse_json(&require_valid_name(write.key, answer)?.body, "the write")?;
        Ok(if is_written { WriteOutcome::Written(None) } else { WriteOutcome::Conflict(Some(0)) })
    }
}

#[async_trait(?Send)]
impl KeyStore for ConsulKeyStore {
    fn max_keys(&self) -> usize {
        // A read adds one.
        MAX_OPERATIONS - 1
    }

    /// One missing key fails a transaction that reads, so the first one asks which of them exist.
    async fn read(&self, keys: &[&[u8]], deadline: Deadline) -> Result<Vec<LiveKey>, Trouble> {
        let mut existing: Vec<usize> = (0..keys.len()).collect();
        // It fails in any case, so the answer has no values. `check-not-exists` would need the right to write.
        let failing = keys.first().map(
            |key| json!({ "KV": { "Verb": "check-index", "Key": String::from_utf8_lossy(key), "Index": 0 } }),
        );
        let errors =
            self.get_all(keys, failing, deadline).await?.and_then(|answer| answer.errors).unwrap_or_default();
        existing.retain(|at| {
            !errors.iter().any(|error| error.op_index == *at && error.what.ends_with("doesn't exist"))
        });
        let mut found = vec![LiveKey::Absent; keys.len()];
        for some in existing.chunks(VALUES_AT_A_TIME) {
            let names: Vec<&[u8]> = some.iter().map(|at| keys[*at]).collect();
            let results = match self.get_all(&names, None, deadline).await {
                // With a raised `kv_max_value_size`, the answer can be too long. Each value then comes by itself.
                Err(trouble) if trouble.kind == TroubleKind::Garbage => None,
                answer => answer?.and_then(|answer| answer.results),
            };
            for at in some {
                found[*at] =
                    match results.iter().flatten().find(|result| result.entry.key.as_bytes() == keys[*at]) {
                        Some(result) => result.entry.decode()?,
                        None => self.read_alone(keys[*at], deadline).await?,
                    };
            }
        }
        Ok(found)
    }

    /// The answer about a missing key has the index of the whole table.
    async fn read_last_write(&self, deadline: Deadline) -> Result<Option<i64>, Trouble> {
        let answer = self.0.api().get(&format!("{}?consistent", name_endpoint(UNUSED_KEY)), deadline).await?;
        let index = answer.header("x-consul-index").filter(|_| is_missing_key(&answer));
        Ok(index.and_then(|index| index.parse().ok()))
    }

    /// Consul has no limit for a listing, so this goes down one directory at a time.
    async fn list_some(&self, deadline: Deadline) -> Result<Vec<(Vec<u8>, KeyState)>, Trouble> {
        let (mut names, mut directories) = (Vec::new(), vec![String::new()]);
        for _ in 0..LISTED_DIRECTORIES {
            let Some(directory) = directories.pop().filter(|_| names.len() < self.max_keys()) else { break };
            let path = format!("{}?keys&separator=/", name_endpoint(directory.as_bytes()));
            let answer = self.0.api().get(&path, deadline).await?;
            if is_missing_key(&answer) {
                continue;
            }
            for name in parse_json::<Vec<String>>(&require_success(answer)?.body, "the keys")? {
                // One name that the server refuses would fail the whole listing.
                if name.starts_with(['/', ' ']) || name.ends_with(' ') || name.contains("..") {
                    continue;
                }
                match name.ends_with('/') && name != directory {
                    true => directories.push(name),
                    false => names.push(name),
                }
            }
        }
        let names: Vec<&[u8]> = names.iter().take(self.max_keys()).map(String::as_bytes).collect();
        if names.is_empty() {
            return Ok(Vec::new());
        }
        let found = names.iter().zip(self.read(&names, deadline).await?);
        Ok(found.filter_map(|(name, live)| Some((name.to_vec(), live.state()?.clone()))).collect())
    }

    async fn write(
        &self,
        _: &Consent,
        writes: &[KeyWrite<'_>],
        deadline: Deadline,
    ) -> Result<WriteOutcome, Trouble> {
        let answer = match writes.iter().map(encode_write).collect() {
            Some(operations) => self.transact(operations, deadline).await?,
            None => None,
        };
        let answer = match (answer, writes) {
            (Some(answer), _) => answer,
            (None, [write]) => return self.write_alone(write, deadline).await,
            (None, _) => return Ok(WriteOutcome::TooLarge),
        };
        Ok(match answer.errors.into_iter().flatten().next() {
            None => WriteOutcome::Written(
                answer.results.iter().flatten().map(|result| result.entry.modify_index).max(),
            ),
            Some(error) if error.what.ends_with("index is stale") => {
                WriteOutcome::Conflict(Some(error.op_index).filter(|index| *index < writes.len()))
            }
            Some(error) => WriteOutcome::Refused(error.what),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::name_exact_endpoint;

    #[test]
    fn a_key_whose_path_the_server_would_clean_is_not_taken_for_another() {
        for key in ["a", "a/b/", "/a", "a..b/.c"] {
            assert!(name_exact_endpoint(key.as_bytes()).is_ok(), "{key}");
        }
        for key in ["a//b", "a/../b", "./a", "a/.", "//a"] {
            assert!(name_exact_endpoint(key.as_bytes()).is_err(), "{key}");
        }
    }
}
