//! A transaction in the log: its header, its operation, and the digest of the tree after it.

use super::jute::JuteReader;
use super::names::Zxid;
use crate::format::applications::ValueShape;

/// Transactions in one `multi` that are decoded.
const MAX_PARTS: usize = 10_000;

/// The header of a transaction.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct TxnHeader {
    /// Session that requested it.
    pub session: u64,
    /// Number of the request in that session.
    pub request: i32,
    pub zxid: Zxid,
    /// When the leader received it, in milliseconds since 1970.
    pub time_ms: i64,
    pub kind: i32,
}

/// Length of a header.
pub(super) const TXN_HEADER_BYTES: usize = 32;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Txn {
    pub header: TxnHeader,
    pub operation: TxnOperation,
    /// The digest of the tree after it; 3.6 and later.
    pub digest: Option<TxnDigest>,
}

/// The digest of the whole tree once a transaction is applied.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TxnDigest {
    pub version: i32,
    pub value: u64,
}

/// What a transaction does.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TxnOperation {
    pub kind: TxnKind,
    /// The node; may be empty.
    pub path: Vec<u8>,
    /// Length of the value, where it brings one.
    pub value: Option<u64>,
    pub shape: ValueShape,
    /// The operations of a `multi`, the ephemeral nodes that a closing session takes along.
    pub parts: Vec<TxnOperation>,
    /// More of them than are listed.
    pub more_parts: usize,
    /// Error code, timeout or time to live in milliseconds, depending on the type.
    pub number: Option<i64>,
    /// For a new node: how many children its parent has had, with this one (`parentCVersion`).
    pub nth_child: Option<i32>,
    /// The ACL that the node gets; `None` also for `world:anyone` with all rights.
    pub acl: Option<TxnAcl>,
}

/// The ACL that a transaction gives to a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TxnAcl {
    /// The list as it is in the record. A snapshot encodes it in the same way.
    pub encoded: Vec<u8>,
    /// How often the ACL of the node was set, including this time; 0 for a new node.
    pub version: i32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum TxnKind {
    CreateSession,
    /// One is closed or has expired; its ephemeral nodes go with it.
    CloseSession,
    Create,
    /// A node that is deleted with its session.
    CreateEphemeral,
    /// A node that is deleted after its last child.
    CreateContainer,
    /// A node that is deleted when it does not change for its time to live.
    CreateTtl,
    Delete,
    /// The server itself deletes an empty container or an expired node.
    DeleteContainer,
    SetData,
    /// An access control list is replaced.
    SetAcl,
    /// A condition of a `multi`.
    Check,
    /// The members of the ensemble change.
    Reconfig,
    /// All operations or none.
    Multi,
    Error,
    /// A transaction of an unknown type.
    Unknown,
}

impl TxnKind {
    /// The name used in output.
    pub fn name(self) -> &'static str {
        match self {
            TxnKind::CreateSession => "create-session",
            TxnKind::CloseSession => "close-session",
            TxnKind::Create => "create",
            TxnKind::CreateEphemeral => "create-ephemeral",
            TxnKind::CreateContainer => "create-container",
            TxnKind::CreateTtl => "create-ttl",
            TxnKind::Delete => "delete",
            TxnKind::DeleteContainer => "delete-container",
            TxnKind::SetData => "set-data",
            TxnKind::SetAcl => "set-acl",
            TxnKind::Check => "check",
            TxnKind::Reconfig => "reconfig",
            TxnKind::Multi => "multi",
            TxnKind::Error => "error",
            TxnKind::Unknown => "unknown",
        }
    }
}

impl TxnOperation {
    fn new(kind: TxnKind) -> TxnOperation {
        TxnOperation {
            kind,
            path: Vec::new(),
            value: None,
            shape: ValueShape::Other,
            parts: Vec::new(),
            more_parts: 0,
            number: None,
            nth_child: None,
            acl: None,
        }
    }

    fn describe_value(&mut self, value: &[u8]) {
        self.value = Some(value.len() as u64);
        self.shape = ValueShape::classify(value);
    }
}

/// Reads the header at the start of a record.
pub(super) fn parse_header(payload: &[u8]) -> Option<TxnHeader> {
    let mut jute = JuteReader::new(payload);
    Some(TxnHeader {
        session: jute.read_long()? as u64,
        request: jute.read_int()?,
        zxid: Zxid(jute.read_long()? as u64),
        time_ms: jute.read_long()?,
        kind: jute.read_int()?,
    })
}

/// Decodes a record; `None` if it does not match its type.
pub(in crate::format) fn decode_txn(payload: &[u8]) -> Option<Txn> {
    let header = parse_header(payload)?;
    let mut jute = JuteReader::new(payload.get(TXN_HEADER_BYTES..)?);
    let operation = decode_operation(header.kind, &mut jute)?;
    // The digest or nothing follows. Data after the error code of a failed part of a multi is skipped.
    let digest = match jute.remaining_bytes() {
        12 => Some(TxnDigest { version: jute.read_int()?, value: jute.read_long()? as u64 }),
        _ => None,
    };
    Some(Txn { header, operation, digest })
}

fn decode_operation(kind: i32, jute: &mut JuteReader<'_>) -> Option<TxnOperation> {
    match kind {
        -10 => {
            let mut made = TxnOperation::new(TxnKind::CreateSession);
            made.number = Some(i64::from(jute.read_int()?));
            Some(made)
        }
        -11 => decode_close_session(jute),
        -1 => {
            let mut made = TxnOperation::new(TxnKind::Error);
            made.number = Some(i64::from(jute.read_int()?));
            Some(made)
        }
        1 | 15 | 19 | 21 => decode_create(kind, jute),
        2 => decode_path(TxnKind::Delete, jute),
        20 => decode_path(TxnKind::DeleteContainer, jute),
        5 | 16 => {
            let kind = if kind == 5 { TxnKind::SetData } else { TxnKind::Reconfig };
            let mut made = decode_path(kind, jute)?;
            made.describe_value(jute.read_bytes()?);
            jute.read_int()?;
            Some(made)
        }
        7 => {
            let mut made = decode_path(TxnKind::SetAcl, jute)?;
            let encoded = read_acl(jute)?;
            made.acl = TxnAcl::unless_open(encoded, jute.read_int()?);
            Some(made)
        }
        13 => {
            let made = decode_path(TxnKind::Check, jute)?;
            jute.read_int()?;
            Some(made)
        }
        14 => decode_multi(jute),
        _ => Some(TxnOperation::new(TxnKind::Unknown)),
    }
}

fn decode_path(kind: TxnKind, jute: &mut JuteReader<'_>) -> Option<TxnOperation> {
    let mut made = TxnOperation::new(kind);
    made.path = jute.read_bytes()?.to_vec();
    Some(made)
}

impl TxnAcl {
    fn unless_open(encoded: &[u8], version: i32) -> Option<TxnAcl> {
        const OPEN: &[u8] = b"\0\0\0\x01\0\0\0\x1f\0\0\0\x05world\0\0\0\x06anyone";
        (encoded != OPEN).then(|| TxnAcl { encoded: encoded.to_vec(), version })
    }
}

/// Returns the bytes of the whole list.
fn read_acl<'a>(jute: &mut JuteReader<'a>) -> Option<&'a [u8]> {
    let mut start = *jute;
    for _ in 0..jute.read_item_count(12)? {
        jute.read_int()?;
        jute.read_bytes()?;
        jute.read_bytes()?;
    }
    start.take_bytes(start.remaining_bytes() - jute.remaining_bytes())
}

fn decode_create(kind: i32, jute: &mut JuteReader<'_>) -> Option<TxnOperation> {
    let mut made = decode_path(TxnKind::Create, jute)?;
    made.describe_value(jute.read_bytes()?);
    made.acl = TxnAcl::unless_open(read_acl(jute)?, 0);
    match kind {
        19 => made.kind = TxnKind::CreateContainer,
        21 => made.kind = TxnKind::CreateTtl,
        _ if jute.read_bool()? => made.kind = TxnKind::CreateEphemeral,
        _ => {}
    }
    // The first releases of 3.4 wrote no version of the parent.
    if jute.remaining_bytes() >= 4 {
        made.nth_child = Some(jute.read_int()?);
    }
    if kind == 21 {
        made.number = Some(jute.read_long()?);
    }
    Some(made)
}

/// Since 3.6 it lists the ephemeral nodes that go with the session, unless `closeSessionTxn.enabled` is false: then, and
/// before, nothing or the digest comes.
fn decode_close_session(jute: &mut JuteReader<'_>) -> Option<TxnOperation> {
    let mut listed = *jute;
    match decode_closed_nodes(&mut listed) {
        Some(made) if matches!(listed.remaining_bytes(), 0 | 12) => {
            *jute = listed;
            Some(made)
        }
        _ => matches!(jute.remaining_bytes(), 0 | 12).then(|| TxnOperation::new(TxnKind::CloseSession)),
    }
}

fn decode_closed_nodes(jute: &mut JuteReader<'_>) -> Option<TxnOperation> {
    let mut made = TxnOperation::new(TxnKind::CloseSession);
    let count = jute.read_item_count(4)?;
    for at in 0..count {
        let path = jute.read_bytes()?;
        if at < MAX_PARTS {
            made.parts.push(TxnOperation { path: path.to_vec(), ..TxnOperation::new(TxnKind::Delete) });
        }
    }
    made.more_parts = count.saturating_sub(MAX_PARTS);
    Some(made)
}

fn decode_multi(jute: &mut JuteReader<'_>) -> Option<TxnOperation> {
    let mut made = TxnOperation::new(TxnKind::Multi);
    let count = jute.read_item_count(8)?;
    for at in 0..count {
        let kind = jute.read_int()?;
        let mut body = JuteReader::new(jute.read_bytes()?);
        // Servers do not put one into another.
        let part =
            if kind == 14 { TxnOperation::new(TxnKind::Unknown) } else { decode_operation(kind, &mut body)? };
        if at < MAX_PARTS {
            made.parts.push(part);
        }
    }
    made.more_parts = count.saturating_sub(MAX_PARTS);
    Some(made)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A record of this type, with parts of a body: numbers of four and eight bytes, texts with their length.
    fn build_record(kind: i32, body: &[&[u8]]) -> Vec<u8> {
        let head: [&[u8]; 5] = [&[0; 8], &[0; 4], &7u64.to_be_bytes(), &[0; 8], &kind.to_be_bytes()];
        [head.concat(), body.concat()].concat()
    }

    fn encode_text(text: &str) -> Vec<u8> {
        [&(text.len() as u32).to_be_bytes()[..], text.as_bytes()].concat()
    }

    const DIGEST: [u8; 12] = [0, 0, 0, 2, 0, 0, 0, 9, 1, 2, 3, 4];
    const NO_ACL: [u8; 4] = [0xff; 4];

    #[test]
    fn create_transactions_of_all_versions() {
        let (path, value) = (encode_text("/a"), encode_text("v"));
        let old = build_record(1, &[&path, &value, &NO_ACL, &[1]]);
        let txn = decode_txn(&old).expect("whole");
        assert_eq!((txn.operation.kind, txn.digest), (TxnKind::CreateEphemeral, None));
        let ttl = build_record(21, &[&path, &value, &NO_ACL, &[0; 4], &5u64.to_be_bytes(), &DIGEST]);
        let txn = decode_txn(&ttl).expect("whole");
        assert_eq!((txn.operation.kind, txn.operation.number), (TxnKind::CreateTtl, Some(5)));
        assert_eq!(txn.digest, Some(TxnDigest { version: 2, value: 0x9_0102_0304 }));
        assert_eq!(decode_txn(&ttl[..40]), None, "cut in its path");
    }

    #[test]
    fn close_session_with_and_without_a_list() {
        let of = |body: &[&[u8]]| {
            decode_txn(&build_record(-11, body)).map(|txn| (txn.operation.parts.len(), txn.digest.is_some()))
        };
        assert_eq!(of(&[]), Some((0, false)), "before 3.6");
        assert_eq!(of(&[&DIGEST]), Some((0, true)), "closeSessionTxn.enabled=false");
        assert_eq!(of(&[&[0; 4], &DIGEST]), Some((0, true)));
        assert_eq!(of(&[&[0, 0, 0, 1], &encode_text("/abc")]), Some((1, false)));
        assert_eq!(of(&[&[0, 0, 0, 1], &encode_text("/abc"), &DIGEST]), Some((1, true)));
        assert_eq!(of(&[&[0, 0, 0, 9], &encode_text("/abcde")]), None);
    }

    #[test]
    fn multi_transactions() {
        let part = |kind: i32, body: &[u8]| {
            [&kind.to_be_bytes()[..], &(body.len() as u32).to_be_bytes(), body].concat()
        };
        let delete = part(2, &encode_text("/a"));
        // Data after the error code of a failed operation is skipped.
        let failed = part(-1, &[&(-101i32).to_be_bytes()[..], b"more"].concat());
        let txn =
            decode_txn(&build_record(14, &[&2u32.to_be_bytes(), &delete, &failed, &DIGEST])).expect("whole");
        assert_eq!(txn.operation.parts[0].path, b"/a");
        assert_eq!((txn.operation.parts[1].number, txn.digest.is_some()), (Some(-101), true));
        let within = build_record(14, &[&1u32.to_be_bytes(), &part(14, &[0; 4])]);
        assert_eq!(decode_txn(&within).map(|txn| txn.operation.parts[0].kind), Some(TxnKind::Unknown));
        assert_eq!(decode_txn(&build_record(14, &[&0x7fff_ffffu32.to_be_bytes()])), None);
        assert_eq!(decode_txn(&build_record(99, &[])).map(|txn| txn.operation.kind), Some(TxnKind::Unknown));
    }
}
