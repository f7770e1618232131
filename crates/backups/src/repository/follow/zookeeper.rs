//! The changes of ZooKeeper, from the log of one server. A log also has proposals that a later leader drops. So only records up to the
//! zxid that the server has applied are shipped, and a history ends with its epoch: within one, a zxid means one transaction.

use super::collect::{Batch, ChangeSource, OpenedSource, SourceEnd};
use super::{ASK_TIMEOUT, Follower};
use crate::backend::zookeeper::Zookeeper;
use crate::diagnostic;
use crate::facts::{BackendKind, Facts};
use crate::format::changes::{Change, ChangeKind, MAX_BODY_BYTES};
use crate::format::zookeeper::{FILE_HEADER_BYTES, FileName, LogReader, Zxid};
use crate::host::{HOST_TIMEOUT, Host, OUTPUT_LIMIT, open_host};
use crate::lock::open_locks;
use crate::repository::rebuild::LOG_HEADER;
use crate::repository::segment::SegmentHeader;
use crate::snapshot::save::SnapshotCandidate;
use crate::snapshot::save::own_files::find_server_files;
use crate::snapshot::{HostDisk, ServerDisk};
use crate::target::Target;
use crate::transport::Deadline;
use async_trait::async_trait;
use jiff::Timestamp;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

/// A server may apply a transaction before its own log has it.
const STALL_TIMEOUT: Duration = Duration::from_secs(10);

/// Checksum and length before a transaction, and the mark after it.
const FRAME_BYTES: usize = 13;

pub(super) fn has_files(target: &Target, facts: &Facts, member: &SnapshotCandidate) -> bool {
    target.backend == BackendKind::Zookeeper && find_server_files(target, facts, member).is_some()
}

/// `None` if no machine of a server is known.
pub(super) async fn open_source(
    follower: &Follower,
    facts: &Facts,
    member: &SnapshotCandidate,
    last: Option<&SegmentHeader>,
) -> Result<Option<OpenedSource>, SourceEnd> {
    let lost = |why: String| SourceEnd::Lost(format!("{}: {why}", member.label));
    let Some((host, files)) = find_server_files(&follower.target, facts, member) else {
        let is_declared =
            follower.target.members.values().any(|member| member.host.is_some() && member.data_dir.is_some());
        return if is_declared {
            Err(SourceEnd::Lost("no server whose machine is known serves".into()))
        } else {
            Ok(None)
        };
    };
    let host = open_host(&host).map_err(|error| lost(error.to_string()))?;
    let config = HostDisk(host.as_ref()).find_config(&files, Deadline::after(HOST_TIMEOUT)).await;
    let dir = files.find_log_dir(config.map_err(|error| lost(error.to_string()))?.as_ref()).join("version-2");
    let server = Zookeeper::open(follower.target.clone()).map_err(|error| lost(error.to_string()))?;
    let asked_at = (follower.clock)();
    let fetch_applied = async || {
        server
            .fetch_applied_zxid(&member.endpoint, Deadline::after(ASK_TIMEOUT))
            .await
            .map(Zxid)
            .map_err(|error| lost(error.to_string()))
    };
    let mut applied = fetch_applied().await?;
    // A snapshot of an epoch without a transaction ends in the epoch before, and would not fit this history. A session is one.
    if last.is_none() && applied.counter() == 0 {
        let locks = open_locks(&follower.target).map_err(|error| lost(error.to_string()))?;
        locks.list_names(Deadline::after(ASK_TIMEOUT)).await.map_err(|error| lost(error.to_string()))?;
        applied = fetch_applied().await?;
        if applied.counter() == 0 {
            return Err(lost(format!("the epoch {} has no transaction yet", applied.epoch())));
        }
    }
    if last.is_some_and(|last| last.tail.is_none()) {
        return Err(SourceEnd::Broken("no shipped transaction shows that the data is still the same".into()));
    }
    let applied = applied.0.cast_signed();
    let header = last.cloned().unwrap_or_else(|| SegmentHeader::begin_at(applied, asked_at));
    let source = ServerLog {
        server,
        member: member.clone(),
        host,
        dir,
        clock: follower.clock.clone(),
        place: None,
        expects_tail: header.tail.is_some(),
        is_behind: last.is_some(),
        patience: Deadline::after(STALL_TIMEOUT),
    };
    Ok(Some((Box::new(source), header)))
}

struct ServerLog {
    server: Zookeeper,
    member: SnapshotCandidate,
    host: Box<dyn Host>,
    dir: PathBuf,
    clock: Arc<dyn Fn() -> Timestamp + Send + Sync>,
    /// The name of a log, and the offset of the next record in it.
    place: Option<(String, u64)>,
    /// Whether the last transaction that was shipped is still to be compared.
    expects_tail: bool,
    is_behind: bool,
    patience: Deadline,
}

impl ServerLog {
    fn describe_loss(&self, why: impl std::fmt::Display) -> SourceEnd {
        SourceEnd::Lost(format!("{}: {why}", self.member.label))
    }

    /// The last one that begins with this transaction or before it.
    async fn find_log(&self, zxid: i64) -> Result<Option<String>, SourceEnd> {
        let names = self
            .host
            .list_dir(&self.dir, Deadline::after(HOST_TIMEOUT))
            .await
            .map_err(|error| self.describe_loss(error))?;
        let logs = names.into_iter().filter_map(|name| {
            let name = name.into_string().ok()?;
            let Some(FileName::Log(first)) = FileName::parse(&name) else { return None };
            (first.0.cast_signed() <= zxid).then_some((first, name))
        });
        Ok(logs.max().map(|(_, name)| name))
    }

    /// Reads a piece of a file as a log of its own: a header, and what follows the offset. Its first record is whole, if the file has all
    /// of it.
    async fn read_piece(&self, name: &str, offset: u64) -> Result<Vec<u8>, SourceEnd> {
        let mut piece = LOG_HEADER.to_vec();
        loop {
            let at = offset + piece.len() as u64 - FILE_HEADER_BYTES;
            let more = self
                .host
                .read_range(&self.dir.join(name), at, OUTPUT_LIMIT as u64 / 2, Deadline::after(HOST_TIMEOUT))
                .await;
            let more = more.map_err(|error| self.describe_loss(error))?;
            piece.extend(&more);
            let records = &piece[FILE_HEADER_BYTES as usize..];
            let length = records
                .get(8..12)
                .map_or(0, |bytes| bytes.iter().fold(0, |sum, byte| sum << 8 | usize::from(*byte)));
            if more.is_empty()
                || length + FRAME_BYTES <= records.len()
                || length > MAX_BODY_BYTES - FRAME_BYTES
            {
                return Ok(piece);
            }
        }
    }

    /// Returns by how many bytes the place has moved.
    fn take_records(&mut self, piece: &[u8], applied: i64, batch: &mut Batch) -> Result<u64, SourceEnd> {
        let mut taken = FILE_HEADER_BYTES as usize;
        let Ok((mut reader, _)) = LogReader::open(&piece) else { return Ok(0) };
        // After the last whole record, the reader looks for others.
        while let Some(record) =
            reader.next_record().and_then(Result::ok).filter(|record| record.offset == taken as u64)
        {
            let (zxid, header) = (record.header.zxid.0.cast_signed(), &mut batch.header);
            let body = &piece[taken..taken + FRAME_BYTES + record.length as usize];
            let tail = Some(format!("{:x}-{:x}", record.header.time_ms, record.header.request));
            if zxid > applied.max(header.last) {
                break;
            }
            if zxid >= header.last
                && std::mem::take(&mut self.expects_tail)
                && (zxid, &tail) != (header.last, &header.tail)
            {
                return Err(SourceEnd::Broken(format!(
                    "the transaction 0x{:x} is not the one that was shipped",
                    header.last
                )));
            }
            if zxid > header.last + 1 {
                return Err(SourceEnd::Broken(format!(
                    "the log of {} has no 0x{:x}",
                    self.member.label,
                    header.last + 1
                )));
            }
            if zxid == header.last {
                header.tail = tail;
            } else if zxid > header.last {
                Change {
                    kind: ChangeKind::Transaction,
                    position: zxid,
                    time_ms: record.header.time_ms,
                    body,
                }
                .encode_into(&mut batch.records);
                (header.last, header.tail) = (zxid, tail);
                header.until = Timestamp::from_millisecond(record.header.time_ms)
                    .map_or(header.until, |time| time.max(header.until));
            }
            taken += body.len();
        }
        Ok(taken as u64 - FILE_HEADER_BYTES)
    }

    /// The log is also needed for the last transaction, by which a later connection recognises the history.
    fn needs_log(&self, applied: i64, header: &SegmentHeader) -> bool {
        header.last < applied || header.last == applied && (self.expects_tail || header.tail.is_none())
    }

    /// Returns whether it got further.
    async fn read_on(&mut self, applied: i64, batch: &mut Batch) -> Result<bool, SourceEnd> {
        if let Some((name, offset)) = self.place.clone() {
            let piece = self.read_piece(&name, offset).await?;
            let moved = self.take_records(&piece, applied, batch)?;
            self.place = Some((name, offset + moved));
            if moved > 0 {
                return Ok(true);
            }
        }
        let is_next = !self.expects_tail && batch.header.last < applied;
        let next = self.find_log(batch.header.last + i64::from(is_next)).await?;
        let next = next.filter(|next| self.place.as_ref().is_none_or(|(name, _)| name != next));
        Ok(next.map(|name| self.place = Some((name, FILE_HEADER_BYTES))).is_some())
    }
}

#[async_trait(?Send)]
impl ChangeSource for ServerLog {
    async fn collect(
        &mut self,
        batch: &mut Batch,
        deadline: Deadline,
        hurries: bool,
    ) -> Result<(), SourceEnd> {
        if !self.is_behind && !hurries {
            diagnostic::pause(deadline.remaining()).await;
        }
        let asked_at = (self.clock)();
        let applied =
            self.server.fetch_applied_zxid(&self.member.endpoint, Deadline::after(ASK_TIMEOUT)).await;
        let (applied, last) =
            (Zxid(applied.map_err(|why| self.describe_loss(why))?), Zxid(batch.header.last.cast_unsigned()));
        // The last transactions of the old epoch may not have been shipped, and no server says how far it went.
        if applied.epoch() > last.epoch() {
            return Err(SourceEnd::Broken(format!("the epoch {} has begun", applied.epoch())));
        }
        if applied.epoch() < last.epoch() {
            return Err(SourceEnd::Broken(format!("{} went back, to {applied}", self.member.label)));
        }
        let applied = applied.0.cast_signed();
        while self.needs_log(applied, &batch.header)
            && !batch.is_full()
            && self.read_on(applied, batch).await?
        {
            self.patience = Deadline::after(STALL_TIMEOUT);
        }
        self.is_behind = batch.is_full();
        if batch.header.last == applied && !self.expects_tail {
            (batch.header.until, batch.is_current) = (batch.header.until.max(asked_at), true);
            self.patience = Deadline::after(STALL_TIMEOUT);
        } else if self.patience.remaining().is_zero() {
            return Err(SourceEnd::Broken(format!(
                "{} is at 0x{applied:x}, and its log does not go on after {last}",
                self.member.label
            )));
        }
        Ok(())
    }

    fn has_history(&self) -> bool {
        !self.expects_tail
    }
}
