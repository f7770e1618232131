//! Leases that hold locks.

use super::connect::await_response;
use super::{Etcd, EtcdError, LOCK_EPOCH_KEY};
use crate::consent::Consent;
use crate::facts::{Trouble, TroubleKind};
use crate::transport::Deadline;
use etcd_client::{Client, GetOptions, LeaseTimeToLiveOptions};

/// Leases that are asked for their keys at the same time.
const LEASES_AT_A_TIME: usize = 32;

/// The key of a client that holds a lock or waits for it. It ends in the id of its own lease, as `etcdctl lock` writes it.
#[derive(Debug)]
pub struct LockKey {
    pub lease: i64,
    /// The key, which includes the id of the lease.
    pub key: Vec<u8>,
}

impl LockKey {
    /// The name of the lock.
    pub fn name(&self) -> &[u8] {
        self.key.strip_suffix(key_end(self.lease).as_bytes()).unwrap_or_default()
    }
}

fn key_end(lease: i64) -> String {
    format!("/{lease:x}")
}

pub async fn list_lock_keys(client: &Client, deadline: Deadline) -> Result<Vec<LockKey>, Trouble> {
    let leases = await_response(deadline, client.lease_client().leases()).await?;
    let mut found = Vec::new();
    for some in leases.leases().chunks(LEASES_AT_A_TIME) {
        let keys = some.iter().map(|lease| read_lock_keys(client, lease.id(), deadline));
        for keys in futures_util::future::join_all(keys).await {
            found.extend(keys?);
        }
    }
    Ok(found)
}

async fn read_lock_keys(client: &Client, lease: i64, deadline: Deadline) -> Result<Vec<LockKey>, Trouble> {
    let options = LeaseTimeToLiveOptions::new().with_keys();
    let found = await_response(deadline, client.lease_client().time_to_live(lease, Some(options))).await?;
    let end = key_end(lease);
    let is_lock = |key: &[u8]| key.len() > end.len() && key.ends_with(end.as_bytes());
    let keys = found.keys().iter().filter(|key| is_lock(key));
    Ok(keys.map(|key| LockKey { lease, key: key.clone() }).collect())
}

impl Etcd {
    /// Revokes the leases of all locks that are older than `key`, and writes the epoch of fencing tokens if there is one to
    /// write. Returns by how much that raised the revision.
    pub async fn end_older_locks(
        &self,
        _: &Consent,
        endpoint: &str,
        key: &str,
        epoch: Option<u64>,
        deadline: Deadline,
    ) -> Result<u64, Trouble> {
        let client = self.client_for(endpoint, deadline).await?;
        let limit = fetch_creation(&client, key.as_bytes(), deadline).await?.ok_or_else(|| {
            Trouble::new(TroubleKind::ServerError, format!("the key {key} of this run does not exist"))
        })?;
        let mut writes = 0;
        let mut revoked = Vec::new();
        // First: the next holder reads it as soon as a lock ends.
        if let Some(epoch) = epoch {
            let mut keys = client.kv_client();
            await_response(deadline, keys.put(LOCK_EPOCH_KEY, epoch.to_string(), None)).await?;
            writes += 1;
        }
        for lock in list_lock_keys(&client, deadline).await? {
            let is_older = fetch_creation(&client, &lock.key, deadline).await?.is_some_and(|at| at < limit);
            if is_older && !revoked.contains(&lock.lease) {
                match await_response(deadline, client.lease_client().revoke(lock.lease)).await {
                    Err(trouble) if !EtcdError::LeaseNotFound.is_cause_of(&trouble) => return Err(trouble),
                    answer => writes += u64::from(answer.is_ok()),
                }
                revoked.push(lock.lease);
            }
        }
        Ok(writes)
    }
}

/// The revision at which the key was made; `None` if there is no such key.
async fn fetch_creation(client: &Client, key: &[u8], deadline: Deadline) -> Result<Option<i64>, Trouble> {
    let options = GetOptions::new().with_keys_only();
    let found = await_response(deadline, client.kv_client().get(key, Some(options))).await?;
    Ok(found.kvs().first().map(etcd_client::KeyValue::create_revision))
}
