//! Compares the keys that each server has in its memory. Consul has no hash of its state, and applies a damaged entry of its log
//! as it is.

use super::Consul;
use super::connect::{ServerApi, is_missing_key, require_success};
use super::parse::parse_json;
use super::responses::Responses;
use crate::facts::{ConsulKeyCopy, Observed, Reason};
use crate::format::sha256::Sha256;
use crate::transport::Deadline;
use crate::transport::http::HttpClient;
use futures_util::future::join_all;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// A server builds a whole answer in its memory, and one for all keys can triple that. So many values of the largest default
/// size, 512 KiB, fit into a body that quorate accepts.
const BATCH_KEYS: usize = 20;

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Batch {
    results: Vec<BatchResult>,
}

#[derive(Deserialize)]
struct BatchResult {
    #[serde(rename = "KV")]
    key: StoredKey,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct StoredKey {
    key: String,
    value: Option<String>,
    flags: u64,
    /// 0 if the key does not exist.
    modify_index: u64,
}

struct KeyVersion {
    written_at: u64,
    digest: [u8; 32],
}

/// The keys of one server at one raft index.
struct KeyList {
    /// Of the last change of any key.
    index: u64,
    /// `None` if the value was not read, or has changed since `index`.
    keys: BTreeMap<String, Option<KeyVersion>>,
    unread: Option<Reason>,
}

impl KeyList {
    fn add_value(&mut self, stored: StoredKey) {
        if let Some(version) = self.keys.get_mut(&stored.key)
            && (1..=self.index).contains(&stored.modify_index)
        {
            let mut hasher = Sha256::new();
            hasher.update(stored.flags.to_be_bytes());
            hasher.update(stored.value.unwrap_or_default());
            *version = Some(KeyVersion { written_at: stored.modify_index, digest: hasher.finalize() });
        }
    }

    /// The keys that did not change from the index of `earlier` to that of this list, and are missing or different there.
    /// So writes between the two reads do not count.
    fn list_changed<'a>(&'a self, earlier: &'a KeyList) -> impl Iterator<Item = &'a String> {
        self.keys.iter().filter_map(|(key, own)| {
            let own = own.as_ref().filter(|own| (own.written_at..=self.index).contains(&earlier.index))?;
            let differs = |other: &KeyVersion| other.digest != own.digest;
            earlier.keys.get(key).is_none_or(|other| other.as_ref().is_some_and(differs)).then_some(key)
        })
    }

    fn count_differences(&self, other: &KeyList) -> u64 {
        self.list_changed(other).chain(other.list_changed(self)).collect::<BTreeSet<_>>().len() as u64
    }
}

/// Whether a server shows a sign that it has applied a damaged entry.
pub(super) fn suspects_damage(responses: &Responses) -> bool {
    let disks = responses.local.values().filter_map(|local| local.disk.known());
    let mut metrics = responses.details.values().filter_map(|details| details.metrics.known());
    disks.filter_map(|disk| disk.wal.as_ref()).any(|wal| matches!(wal.damage, Some(Observed::Known(Some(_)))))
        || metrics.any(|metrics| metrics.count_checksum_failures() > 0)
}

/// Returns the copy of each server, by the URL of its address.
pub(super) async fn compare_keys(
    consul: &Consul,
    http: &HttpClient,
    responses: &Responses,
    deadline: Deadline,
) -> BTreeMap<String, Observed<ConsulKeyCopy>> {
    let credentials = &consul.connection.credentials;
    let servers = responses.statuses.iter().filter(|status| status.is_consul && !status.is_shared());
    // Another set of rights shows other keys.
    let servers =
        servers.filter(|status| credentials.login_for(&status.address).is_some() == credentials.has_login());
    let lists = join_all(servers.map(async |status| {
        let api = ServerApi::new(http, &status.address, credentials);
        (status, Observed::from_result(read_keys(api, credentials.has_login(), deadline).await))
    }))
    .await;
    let describe = |own: &KeyList| {
        let others = lists.iter().filter_map(|(status, list)| Some((status.node_id()?, list.known()?)));
        let differences = others.map(|(id, other)| (id.to_owned(), own.count_differences(other))).collect();
        ConsulKeyCopy { keys: own.keys.len() as u64, unread: own.unread.clone(), differences }
    };
    lists.iter().map(|(status, list)| (status.address.url(), list.map(describe))).collect()
}

async fn read_keys(api: ServerApi<'_>, has_token: bool, deadline: Deadline) -> Result<KeyList, Reason> {
    let answer = api.get("kv/?keys&stale", deadline).await?;
    let index = answer.header("x-consul-index").and_then(|index| index.parse().ok());
    // Consul does not tell a client without a token that it has left keys out.
    let is_filtered = answer.header("x-consul-results-filtered-by-acls") == Some("true")
        || !has_token && answer.header("x-consul-default-acl-policy") == Some("deny");
    let names: Vec<String> = match is_missing_key(&answer) {
        true => Vec::new(),
        false => parse_json(&require_success(answer)?.body, "the keys")?,
    };
    let mut list = KeyList {
        index: index.ok_or("its answer has no index")?,
        keys: names.iter().map(|name| (name.clone(), None)).collect(),
        unread: is_filtered.then(|| "that needs a token that may read all keys".into()),
    };
    for names in names.chunks(BATCH_KEYS) {
        match read_batch(&api, names, deadline).await {
            Ok(batch) => batch.results.into_iter().for_each(|result| list.add_value(result.key)),
            Err(_) if deadline.remaining().is_zero() => {
                return Ok(KeyList {
                    unread: Some("they were not read in time (--timeout gives more)".into()),
                    ..list
                });
            }
            Err(why) => return Ok(KeyList { unread: Some(why), ..list }),
        }
    }
    Ok(list)
}

/// A transaction that only reads writes nothing to the log. `get-or-empty` is from Consul 1.14.
async fn read_batch(api: &ServerApi<'_>, names: &[String], deadline: Deadline) -> Result<Batch, Reason> {
    let reads: Value =
        names.iter().map(|name| json!({ "KV": { "Verb": "get-or-empty", "Key": name } })).collect();
    let answer = require_success(api.put("txn?stale", reads.to_string().as_bytes(), deadline).await?)?;
    Ok(parse_json(&answer.body, "the values")?)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(index: u64, keys: &[(&str, &str, u64)]) -> KeyList {
        let names = keys.iter().map(|(key, ..)| ((*key).to_owned(), None));
        let mut list = KeyList { index, keys: names.collect(), unread: None };
        for &(key, value, modify_index) in keys {
            list.add_value(StoredKey { key: key.into(), value: Some(value.into()), flags: 0, modify_index });
        }
        list
    }

    #[test]
    fn writes_between_two_reads_are_no_difference() {
        let earlier = list(9, &[("same", "1", 3), ("changed", "1", 5), ("deleted", "1", 9)]);
        let later = list(12, &[("same", "1", 3), ("changed", "2", 10), ("new", "1", 11)]);
        let changed_after_list = list(9, &[("same", "1", 3), ("changed", "2", 10), ("deleted", "", 0)]);
        for other in [later, changed_after_list] {
            assert_eq!((earlier.count_differences(&other), other.count_differences(&earlier)), (0, 0));
        }
    }

    #[test]
    fn another_value_or_name_is_a_difference_also_during_writes() {
        let right = list(9, &[("limit", "1000", 3), ("name", "1", 4), ("last", "1", 9)]);
        let damaged = |index| list(index, &[("limit", "9000", 3), ("nbme", "1", 4), ("last", "1", 9)]);
        assert_eq!(right.count_differences(&damaged(9)), 3);
        // The later list may lack `name` because it was deleted.
        assert_eq!((right.count_differences(&damaged(12)), damaged(12).count_differences(&right)), (2, 2));
    }
}
