//! The changes that `snapshot follow` ships, before they are compressed and encrypted (docs/development/formats.md).
//! Each record is its kind (1 byte), position and time (8 bytes each), the length of its body (4 bytes), and the body.
//! Numbers are big-endian.

use super::etcd::KeyValue;
use super::keys::{KeyTable, Stamp};
use super::landmarks::KeyHash;
use super::zookeeper::{TxnKind, TxnOperation, decode_txn, may_write_node, replay_transaction};
use std::io::{self, Read};

const HEAD_BYTES: usize = 21;

/// Three times the largest request that etcd recommends.
pub const MAX_BODY_BYTES: usize = 32 << 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ChangeKind {
    /// etcd: the `KeyValue`, as in its database.
    Put = 1,
    /// etcd: a `KeyValue` with only the key.
    Delete = 2,
    /// etcd: a `Lease` that a put of the segment uses. It has no position.
    Lease = 3,
    /// ZooKeeper: a record of its log.
    Transaction = 4,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Change<'a> {
    pub kind: ChangeKind,
    /// Revision or zxid. The changes of one revision follow each other.
    pub position: i64,
    /// Since 1970. Not before the change was made.
    pub time_ms: i64,
    pub body: &'a [u8],
}

impl Change<'_> {
    /// Returns by how much the change raises the number of keys or znodes.
    pub fn count_new_keys(&self) -> i64 {
        match self.kind {
            ChangeKind::Put => i64::from(KeyValue::is_creation(self.body)),
            ChangeKind::Delete => -1,
            ChangeKind::Lease => 0,
            ChangeKind::Transaction => self.decode_operation().as_ref().map_or(0, count_new_nodes),
        }
    }

    /// Whether it creates or changes a key of a client.
    pub fn may_write_key(&self) -> bool {
        match self.kind {
            ChangeKind::Put => KeyValue::parse(self.body).map_or(true, |put| KeyHash::new(put.key).is_some()),
            ChangeKind::Delete | ChangeKind::Lease => false,
            ChangeKind::Transaction => self.decode_operation().as_ref().is_none_or(may_write_node),
        }
    }

    /// `is_on_time`: whether the time at which it was shipped is about that of the change. `None` if it cannot be decoded.
    pub fn replay(&self, is_on_time: bool, table: &mut KeyTable) -> Option<()> {
        let row = match self.kind {
            ChangeKind::Lease => return Some(()),
            ChangeKind::Transaction => return replay_transaction(self.find_payload()?, table),
            ChangeKind::Put | ChangeKind::Delete => KeyValue::parse(self.body).ok()?,
        };
        let stamp =
            Stamp { position: self.position, time_ms: is_on_time.then_some(self.time_ms), session: None };
        if table.advance(stamp) && table.wants(row.key) {
            match self.kind {
                ChangeKind::Put => table.put(row.key, row.to_state()),
                _ => table.delete(row.key),
            }
        }
        Some(())
    }

    fn find_payload(&self) -> Option<&[u8]> {
        /// The size of the checksum and the length.
        const LOG_FRAME_BYTES: usize = 12;
        self.body.get(LOG_FRAME_BYTES..self.body.len().saturating_sub(1))
    }

    fn decode_operation(&self) -> Option<TxnOperation> {
        Some(decode_txn(self.find_payload()?)?.operation)
    }

    pub fn encode_into(&self, bytes: &mut Vec<u8>) {
        bytes.push(self.kind as u8);
        bytes.extend(self.position.to_be_bytes());
        bytes.extend(self.time_ms.to_be_bytes());
        bytes.extend(u32::try_from(self.body.len()).unwrap_or(u32::MAX).to_be_bytes());
        bytes.extend(self.body);
    }
}

fn count_new_nodes(operation: &TxnOperation) -> i64 {
    match operation.kind {
        TxnKind::Create | TxnKind::CreateEphemeral | TxnKind::CreateContainer | TxnKind::CreateTtl => 1,
        TxnKind::Delete | TxnKind::DeleteContainer => -1,
        // The parts that are not decoded count like the last one that is: a long one deletes or creates a tree.
        TxnKind::Multi | TxnKind::CloseSession => {
            let more = operation.parts.last().map_or(0, count_new_nodes);
            let more = more.saturating_mul(i64::try_from(operation.more_parts).unwrap_or_default());
            operation.parts.iter().map(count_new_nodes).sum::<i64>().saturating_add(more)
        }
        _ => 0,
    }
}

/// Has one record in memory.
pub struct ChangeReader<R> {
    input: R,
    body: Vec<u8>,
}

impl<R: Read> ChangeReader<R> {
    pub fn new(input: R) -> ChangeReader<R> {
        ChangeReader { input, body: Vec::new() }
    }

    /// `None` at the end. A record that is cut is an error.
    pub fn next_change(&mut self) -> io::Result<Option<Change<'_>>> {
        let invalid = |what: &str| io::Error::new(io::ErrorKind::InvalidData, what.to_owned());
        let mut head = [0; HEAD_BYTES];
        if self.input.read(&mut head[..1])? == 0 {
            return Ok(None);
        }
        self.input.read_exact(&mut head[1..])?;
        let kinds = [ChangeKind::Put, ChangeKind::Delete, ChangeKind::Lease, ChangeKind::Transaction];
        let kind = kinds
            .into_iter()
            .find(|kind| *kind as u8 == head[0])
            .ok_or_else(|| invalid("a change is of an unknown kind"))?;
        let number = |bytes: &[u8]| bytes.iter().fold(0u64, |sum, byte| sum << 8 | u64::from(*byte));
        let length = number(&head[17..]);
        if length > MAX_BODY_BYTES as u64 {
            return Err(invalid("a change is longer than 32 MiB"));
        }
        self.body.clear();
        if (&mut self.input).take(length).read_to_end(&mut self.body)? as u64 != length {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        let (position, time_ms) = (number(&head[1..9]).cast_signed(), number(&head[9..17]).cast_signed());
        Ok(Some(Change { kind, position, time_ms, body: &self.body }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::collection::vec;
    use proptest::prelude::*;

    type Owned = (ChangeKind, i64, i64, Vec<u8>);

    /// What was read, and whether the input ended after a record.
    fn read_all(bytes: &[u8]) -> (Vec<Owned>, bool) {
        let mut reader = ChangeReader::new(bytes);
        let mut all = Vec::new();
        loop {
            match reader.next_change() {
                Ok(Some(one)) => all.push((one.kind, one.position, one.time_ms, one.body.to_vec())),
                end => return (all, end.is_ok()),
            }
        }
    }

    fn encode(all: &[Owned]) -> Vec<u8> {
        let mut bytes = Vec::new();
        for (kind, position, time_ms, body) in all {
            Change { kind: *kind, position: *position, time_ms: *time_ms, body }.encode_into(&mut bytes);
        }
        bytes
    }

    proptest! {
        #[test]
        fn a_cut_gives_the_whole_records_before_it(
            all in vec((prop_oneof![Just(ChangeKind::Put), Just(ChangeKind::Transaction)], any::<i64>(), any::<i64>(), vec(any::<u8>(), 0..40)), 0..8),
            cut in any::<prop::sample::Index>(),
        ) {
            let bytes = encode(&all);
            prop_assert_eq!(read_all(&bytes), (all.clone(), true));
            let cut = cut.index(bytes.len() + 1);
            let (read, is_whole) = read_all(&bytes[..cut]);
            prop_assert!(all.starts_with(&read));
            prop_assert_eq!(is_whole, encode(&read).len() == cut);
        }

        #[test]
        fn what_is_read_of_any_bytes_is_their_beginning(bytes in vec(prop_oneof![8 => Just(0u8), 2 => 1..6u8, 1 => any::<u8>()], 0..200)) {
            prop_assert!(bytes.starts_with(&encode(&read_all(&bytes).0)));
        }
    }
}
