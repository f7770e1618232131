//! Every change of one member, by a watch on all keys.

use super::connect::{await_response, classify_client_error, is_login_expired};
use super::{Etcd, EtcdError};
use crate::facts::{Trouble, TroubleKind};
use crate::transport::Deadline;
use etcd_client::{Client, Error, EventType, GetOptions, WatchOptions, WatchStream};
use prost::Message;
use tonic::Code;

/// The deletion of about three million keys. The watch asks for no fragments: etcd 3.4 to 3.7 cuts them in quadratic time, and goes on
/// with that after its client has left (v3rpc/watch.go, `sendFragments`).
const MAX_MESSAGE_BYTES: usize = 256 << 20;

/// Any key does for a read that only wants the header.
const PROBED_KEY: &str = "health";

pub struct ChangeStream {
    pub member: WatchedMember,
    watch: WatchStream,
}

/// Asks on the connection of a watch, which shows that it still works.
#[derive(Clone)]
pub struct WatchedMember(Client);

pub struct WatchedChange {
    pub revision: i64,
    pub is_deletion: bool,
    /// The row as the database stores it.
    pub row: Vec<u8>,
    /// Where the value is in that row.
    pub value: std::ops::Range<usize>,
    pub lease: i64,
}

pub enum WatchMessage {
    /// The changes of whole revisions.
    Changes(Vec<WatchedChange>),
    /// The watch has ended: the server has compacted up to this revision.
    Compacted(i64),
    /// The watch has ended: the next revisions have more bytes than this.
    TooLarge(usize),
}

/// What a quorum confirms.
pub struct ClusterPosition {
    pub cluster_id: String,
    pub revision: i64,
    pub term: u64,
}

impl Etcd {
    pub async fn connect_for_changes(
        &self,
        endpoint: &str,
        deadline: Deadline,
    ) -> Result<WatchedMember, Trouble> {
        Ok(WatchedMember(self.client_for(endpoint, deadline).await?))
    }
}

impl WatchedMember {
    /// A watch outlives the token with which it began.
    async fn call<T>(
        &self,
        deadline: Deadline,
        call: impl AsyncFn(&Client) -> Result<T, Error>,
    ) -> Result<T, Trouble> {
        match await_response(deadline, call(&self.0)).await {
            Err(trouble) if is_login_expired(&trouble) => {
                await_response(deadline, self.0.refresh_token()).await?;
                await_response(deadline, call(&self.0)).await
            }
            answer => answer,
        }
    }

    pub async fn fetch_position(&self, deadline: Deadline) -> Result<ClusterPosition, Trouble> {
        let options = GetOptions::new().with_count_only();
        let read = async |client: &Client| client.kv_client().get(PROBED_KEY, Some(options.clone())).await;
        let answer = self.call(deadline, read).await?;
        let header =
            answer.header().ok_or_else(|| Trouble::new(TroubleKind::Garbage, "its answer has no header"))?;
        let cluster_id = super::parse::format_id(header.cluster_id());
        Ok(ClusterPosition { cluster_id, revision: header.revision(), term: header.raft_term() })
    }

    /// Seconds; `None` if the lease is gone.
    pub async fn fetch_granted_ttl(&self, lease: i64, deadline: Deadline) -> Result<Option<i64>, Trouble> {
        let ask = async |client: &Client| client.lease_client().time_to_live(lease, None).await;
        Ok(Some(self.call(deadline, ask).await?.granted_ttl()).filter(|ttl| *ttl > 0))
    }

    /// The revision of the last compaction, if that is later than `known`. A read fails at once for a compacted revision, and only a
    /// watch names the compaction. Without that read, the watch would make the server go through its history.
    pub async fn fetch_compaction(&self, known: i64, deadline: Deadline) -> Result<Option<i64>, Trouble> {
        let revision = known.max(1);
        let options = GetOptions::new().with_count_only().with_serializable().with_revision(revision);
        let read = async |client: &Client| client.kv_client().get(PROBED_KEY, Some(options.clone())).await;
        match self.call(deadline, read).await {
            Err(trouble) if EtcdError::Compacted.is_cause_of(&trouble) => {}
            answer => return answer.map(|_| None),
        }
        let options = WatchOptions::new().with_start_revision(revision);
        await_response(deadline, async {
            let mut watch = self.0.watch_client().watch(PROBED_KEY, Some(options)).await?;
            while let Some(message) = watch.message().await? {
                if message.canceled() {
                    return Ok(Some(message.compact_revision()).filter(|revision| *revision > known));
                }
            }
            Ok(None)
        })
        .await
    }

    /// Beginning with that revision.
    pub async fn watch_changes(self, revision: i64, deadline: Deadline) -> Result<ChangeStream, Trouble> {
        let options = WatchOptions::new().with_all_keys().with_start_revision(revision);
        let mut watches = self.0.watch_client().max_decoding_message_size(MAX_MESSAGE_BYTES);
        let watch = await_response(deadline, watches.watch("", Some(options))).await?;
        Ok(ChangeStream { member: self, watch })
    }
}

impl ChangeStream {
    /// Nothing is lost if it is cancelled.
    pub async fn next_message(&mut self) -> Result<WatchMessage, Trouble> {
        let message = match self.watch.message().await {
            Err(Error::GRpcStatus(status))
                if matches!(status.code(), Code::OutOfRange | Code::ResourceExhausted) =>
            {
                return Ok(WatchMessage::TooLarge(MAX_MESSAGE_BYTES));
            }
            message => message.map_err(|error| classify_client_error(&error))?,
        };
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
        Ok(WatchMessage::Changes(changes.collect()))
    }
}
