//! Every change of one member, by a watch on all keys; and what a watch does not show.

use super::Etcd;
use super::connect::{await_response, classify_client_error};
use crate::facts::{EtcdStatus, Trouble, TroubleKind};
use crate::transport::Deadline;
use crate::transport::http::HttpClient;
use etcd_client::{Client, EventType, GetOptions, WatchOptions, WatchStream};
use prost::Message;
use sha2::{Digest, Sha256};

/// A fragment has one request of the largest size, and half a megabyte.
const MAX_MESSAGE_BYTES: usize = 64 << 20;

/// It grows with each change of a user, a password or a role.
const AUTH_REVISION: &str = "etcd_debugging_auth_revision ";

pub struct ChangeStream {
    client: Client,
    watch: WatchStream,
}

pub struct WatchedChange {
    pub revision: i64,
    pub is_deletion: bool,
    /// As in the database.
    pub row: Vec<u8>,
    /// Where the value is in that row.
    pub value: std::ops::Range<usize>,
    pub lease: i64,
}

pub enum WatchMessage {
    /// With `is_fragment`, the next message may have more of the last revision.
    Changes { changes: Vec<WatchedChange>, is_fragment: bool },
    /// The watch has ended: the server has compacted up to this revision.
    Compacted(i64),
}

/// What a quorum confirms.
pub struct ClusterPosition {
    pub cluster_id: String,
    pub revision: i64,
    pub term: u64,
}

impl Etcd {
    pub async fn fetch_position(
        &self,
        endpoint: &str,
        deadline: Deadline,
    ) -> Result<ClusterPosition, Trouble> {
        let mut keys = self.client_for(endpoint, deadline).await?.kv_client();
        let read =
            await_response(deadline, keys.get("health", Some(GetOptions::new().with_count_only()))).await?;
        let header =
            read.header().ok_or_else(|| Trouble::new(TroubleKind::Garbage, "its answer has no header"))?;
        let cluster_id = super::parse::format_id(header.cluster_id());
        Ok(ClusterPosition { cluster_id, revision: header.revision(), term: header.raft_term() })
    }

    /// Beginning with that revision.
    pub async fn watch_changes(
        &self,
        endpoint: &str,
        revision: i64,
        deadline: Deadline,
    ) -> Result<ChangeStream, Trouble> {
        let client = self.client_for(endpoint, deadline).await?;
        let options = WatchOptions::new().with_all_keys().with_start_revision(revision).with_fragment();
        let mut watches = client.watch_client().max_decoding_message_size(MAX_MESSAGE_BYTES);
        let watch = await_response(deadline, watches.watch("", Some(options))).await?;
        Ok(ChangeStream { client, watch })
    }

    /// A hash of the members and the users. Without the metrics, it has only the names of users and roles.
    pub async fn fetch_fingerprint(&self, endpoint: &str, deadline: Deadline) -> Result<[u8; 32], Trouble> {
        let (_, members) = self.fetch_members(endpoint, deadline).await?;
        let mut lines: Vec<String> =
            members.iter().map(|one| format!("{} {:?} {}", one.id, one.peer_urls, one.learner)).collect();
        let page = HttpClient::with_credentials(&self.connection.credentials)?
            .get(&format!("{endpoint}/metrics"), deadline)
            .await;
        let page = page.map(|page| String::from_utf8_lossy(&page.body).into_owned()).unwrap_or_default();
        match page.lines().find(|line| line.starts_with(AUTH_REVISION)) {
            Some(line) => lines.push(line.to_owned()),
            None => {
                let mut auth = self.client_for(endpoint, deadline).await?.auth_client();
                lines.push(format!("{:?}", await_response(deadline, auth.user_list()).await?.users()));
                lines.push(format!("{:?}", await_response(deadline, auth.role_list()).await?.roles()));
            }
        }
        lines.sort();
        Ok(Sha256::digest(lines.join("\n")).into())
    }
}

impl ChangeStream {
    /// Nothing is lost if it is cancelled.
    pub async fn next_message(&mut self) -> Result<WatchMessage, Trouble> {
        let message = self.watch.message().await.map_err(|error| classify_client_error(&error))?;
        let message = message
            .ok_or_else(|| Trouble::new(TroubleKind::ConnectionReset, "the server has ended the watch"))?
            .0;
        if message.compact_revision > 0 {
            return Ok(WatchMessage::Compacted(message.compact_revision));
        }
        if message.canceled {
            let is_denied = message.cancel_reason.contains("permission denied");
            let kind = if is_denied { TroubleKind::PermissionDenied } else { TroubleKind::ServerError };
            return Err(Trouble::new(kind, format!("the watch was cancelled: {}", message.cancel_reason)));
        }
        let changes = message.events.into_iter().filter_map(|event| {
            let is_deletion = event.r#type == EventType::Delete as i32;
            let mut pair = event.kv?;
            let (revision, lease) = (pair.mod_revision, pair.lease);
            if is_deletion {
                pair.mod_revision = 0;
            }
            let row = pair.encode_to_vec();
            let end = row.len() - if lease == 0 { 0 } else { prost::encoding::int64::encoded_len(6, &lease) };
            Some(WatchedChange { revision, is_deletion, value: end - pair.value.len()..end, row, lease })
        });
        Ok(WatchMessage::Changes { changes: changes.collect(), is_fragment: message.fragment })
    }

    /// On the connection of the watch, which shows that it still works.
    pub async fn fetch_status(&self, deadline: Deadline) -> Result<EtcdStatus, Trouble> {
        Ok(super::parse::parse_status(
            &await_response(deadline, self.client.maintenance_client().status()).await?,
        ))
    }

    /// Seconds; `None` if the lease is gone.
    pub async fn fetch_granted_ttl(&self, lease: i64, deadline: Deadline) -> Result<Option<i64>, Trouble> {
        let answer = await_response(deadline, self.client.lease_client().time_to_live(lease, None)).await?;
        Ok(Some(answer.granted_ttl()).filter(|ttl| *ttl > 0))
    }
}
