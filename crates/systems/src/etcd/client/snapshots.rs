//! `Maintenance/Snapshot` and `HashKV` of one member. Neither needs a quorum or a leader.

use super::{Etcd, connect};
use crate::backend::snapshots::{SnapshotSource, SnapshotStream, Snapshots, StoreHash, StoreHashes};
use crate::facts::{Trouble, TroubleKind};
use crate::transport::Deadline;
use async_trait::async_trait;
use etcd_client::{Client, SnapshotResponse, SnapshotStreaming};
use std::time::Duration;

#[async_trait(?Send)]
impl Snapshots for Etcd {
    async fn open_stream(
        &self,
        endpoint: &str,
        _: SnapshotSource,
        connect: Deadline,
        idle: Duration,
    ) -> Result<Box<dyn SnapshotStream>, Trouble> {
        self.open_snapshot(endpoint, connect, idle).await
    }
}

#[async_trait(?Send)]
impl StoreHashes for Etcd {
    async fn hash_at_revision(
        &self,
        endpoint: &str,
        revision: i64,
        deadline: Deadline,
    ) -> Result<StoreHash, Trouble> {
        let question = async |client: Client| client.maintenance_client().hash_kv(revision).await;
        let answer = self.call_without_quorum(endpoint, deadline, question).await?;
        Ok(StoreHash {
            hash: answer.hash(),
            compacted: answer.compact_version(),
            current: answer.header().map_or(0, |header| header.revision()),
        })
    }
}

/// Waits for the first message, which has the size.
pub(super) async fn start_stream(
    messages: SnapshotStreaming,
    connect: Deadline,
    idle: Duration,
) -> Result<Box<dyn SnapshotStream>, Trouble> {
    let mut stream = EtcdSnapshotStream { messages, first: None, announced: None, idle };
    stream.first = stream.next_message(connect).await?;
    stream.announced =
        stream.first.as_ref().map(|first| first.remaining_bytes().saturating_add(first.blob().len() as u64));
    Ok(Box::new(stream))
}

struct EtcdSnapshotStream {
    messages: SnapshotStreaming,
    first: Option<SnapshotResponse>,
    announced: Option<u64>,
    idle: Duration,
}

impl EtcdSnapshotStream {
    async fn next_message(&mut self, deadline: Deadline) -> Result<Option<SnapshotResponse>, Trouble> {
        match deadline.run(self.messages.message()).await {
            Some(message) => message.map_err(|error| connect::classify_client_error(&error)),
            None => Err(idle_trouble(deadline.elapsed_ms())),
        }
    }
}

#[async_trait(?Send)]
impl SnapshotStream for EtcdSnapshotStream {
    fn announced_bytes(&self) -> Option<u64> {
        self.announced
    }

    async fn next(&mut self, into: &mut Vec<u8>) -> Result<bool, Trouble> {
        let message = match self.first.take() {
            Some(first) => Some(first),
            None => self.next_message(Deadline::after(self.idle)).await?,
        };
        if let Some(message) = &message {
            into.extend_from_slice(message.blob());
        }
        Ok(message.is_some())
    }
}

fn idle_trouble(ms: f64) -> Trouble {
    Trouble::new(TroubleKind::NoAnswer, format!("no data arrived for {:.1} s", ms / 1000.0))
}
