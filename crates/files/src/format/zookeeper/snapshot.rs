//! A snapshot from start to end: header, sessions, ACLs, nodes, and the blocks after them, each with its checksum.

use super::names::Zxid;
use super::unpack::SnapshotReader;
use crate::facts::ZookeeperCompression;
use crate::format::source::{Damage, Location, Source, read_exact};
use flate2::Crc;

/// `ZKSN`.
pub(super) const MAGIC: i32 = 0x5a4b_534e;
/// The one version of the format.
pub(super) const VERSION: i32 = 2;
/// Longest path, scheme or identity: far more than a packet of the default size carries.
const MAX_STRING_BYTES: u64 = 4 << 20;
/// Bytes of a value that a visitor receives by default.
const MAX_VALUE_BYTES: usize = 64 << 10;

/// The text `/` with its length. It follows each checksum.
pub(super) const SEAL_MARK: [u8; 5] = *b"\0\0\0\x01/";
/// The id of `world:anyone` with all rights, which is not in the table of ACLs.
pub(super) const OPEN_ACL: i64 = -1;

/// Rights as in an ACL: 1 read, 2 write, 4 create, 8 delete, 16 admin.
pub(super) const ALL_RIGHTS: u8 = 31;

/// What an ACL lets whom do.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct AclRights {
    /// Rights of `world:anyone`.
    pub(super) anyone: u8,
    /// Whether it names other identities.
    pub(super) others: bool,
}

/// A node. The path is that of the file: empty for the root.
pub(super) struct SnapshotNode<'a> {
    pub(super) offset: u64,
    pub(super) path: &'a [u8],
    pub(super) length: u64,
    /// As much of the value as the visitor has asked for.
    pub(super) value: &'a [u8],
    /// How often the value was set.
    pub(super) version: i32,
    pub(super) acl: i64,
    /// How often the ACL was set.
    pub(super) acl_version: i32,
    /// How many children it has had.
    pub(super) children_made: i32,
    /// The transaction that last created or deleted a child.
    pub(super) children_changed: i64,
    /// The transaction that created the node.
    pub(super) created: Zxid,
    /// The time of its creation, in milliseconds since 1970.
    pub(super) created_ms: i64,
    pub(super) modified_ms: i64,
    /// Session, container or time to live.
    pub(super) owner: i64,
    /// The transaction that wrote the value, and when.
    pub(super) modified: (i64, i64),
    /// CRC-32 of path, value and stat: what the digest of the tree adds up.
    pub(super) checksum: u32,
}

/// Receives the content of a snapshot.
pub(super) trait SnapshotVisitor {
    fn visit_session(&mut self, id: i64, timeout_ms: i32);
    fn visit_acl_table(&mut self, _offset: u64) {}
    fn visit_acl_entry(&mut self, _acl: i64, _rights: u8, _scheme: &[u8], _id: &[u8]) {}
    fn visit_acl(&mut self, id: i64, rights: AclRights);
    /// How many bytes of the value of this node it receives.
    fn limit_value(&self, _path: &[u8]) -> usize {
        MAX_VALUE_BYTES
    }
    /// The error means that the node cannot be at this position.
    fn visit_node(&mut self, node: &SnapshotNode<'_>) -> Result<(), Damage>;
    fn visit_tree_end(&mut self, _offset: u64) -> Result<(), Damage> {
        Ok(())
    }
    /// Receives the offset of each checksum.
    fn visit_seal(&mut self, _offset: u64) {}
}

/// The digest that a server writes after the tree; 3.6 and later.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TreeDigest {
    /// The last transaction in the tree; 0 for an empty tree.
    pub zxid: Zxid,
    /// How it is computed; 2 in all releases since 3.6.
    pub version: i32,
    /// The sum over all nodes. `None` for version 1, which is text.
    pub value: Option<u64>,
}

/// The data after the tree.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SnapshotTrailer {
    /// Written with `zookeeper.digest.enabled`, the default since 3.6.
    pub digest: Option<TreeDigest>,
    /// Written with `zookeeper.serializeLastProcessedZxid.enabled`, the default since 3.9.
    pub last_zxid: Option<Zxid>,
    /// Size of the decompressed data in bytes.
    pub length: u64,
}

/// Reads a snapshot. In case of damage, `visitor` has received everything before it.
pub(super) fn read_snapshot(
    source: &dyn Source,
    compression: ZookeeperCompression,
    visitor: &mut dyn SnapshotVisitor,
) -> Result<SnapshotTrailer, Damage> {
    if source.is_empty() {
        return Err(Damage::new(Location::File, "the file is empty"));
    }
    let mut input = SnapshotReader::new(source, compression);
    read_header(&mut input)?;
    read_sessions(&mut input, visitor)?;
    read_acls(&mut input, visitor)?;
    read_nodes(&mut input, visitor)?;
    check_seal(&mut input, "the tree", visitor)?;
    read_trailer(&mut input, visitor)
}

/// The test of `SnapStream.isValidSnapshot`, on the end of a plain file or the beginning of a compressed one. A server ignores a
/// file that fails it.
pub fn looks_like_snapshot(source: &dyn Source, compression: ZookeeperCompression) -> bool {
    let starts_with = |magic: &[u8]| {
        let mut head = vec![0; magic.len()];
        read_exact(source, 0, &mut head).is_ok_and(|()| head == magic)
    };
    match compression {
        ZookeeperCompression::Plain => {
            let mut tail = [0; 5];
            let at = source.len().checked_sub(5).filter(|_| source.len() >= 10);
            at.is_some_and(|at| read_exact(source, at, &mut tail).is_ok_and(|()| tail == SEAL_MARK))
        }
        ZookeeperCompression::Gz => starts_with(&[0x1f, 0x8b]),
        ZookeeperCompression::Snappy => starts_with(&super::snappy::MAGIC),
    }
}

fn damage_at<T>(offset: u64, what: impl Into<String>) -> Result<T, Damage> {
    Err(Damage::new(Location::Offset(offset), what))
}

fn read_header(input: &mut SnapshotReader<'_>) -> Result<(), Damage> {
    match input.read_int()? {
        MAGIC => {}
        other => {
            return damage_at(0, format!("it begins with {other:08x}, not with ZKSN: it is not a snapshot"));
        }
    }
    match input.read_int()? {
        VERSION => {}
        other => return damage_at(4, format!("version {other} of the format is unknown; 2 is known")),
    }
    input.read_long().map(|_database| ())
}

/// The number of items that follow.
fn read_count(input: &mut SnapshotReader<'_>, of: &str) -> Result<i32, Damage> {
    let offset = input.offset();
    match input.read_int()? {
        count if count < 0 => damage_at(offset, format!("{count} {of}")),
        count => Ok(count),
    }
}

fn read_sessions(input: &mut SnapshotReader<'_>, visitor: &mut dyn SnapshotVisitor) -> Result<(), Damage> {
    for _ in 0..read_count(input, "sessions")? {
        let id = input.read_long()?;
        visitor.visit_session(id, input.read_int()?);
    }
    Ok(())
}

fn read_acls(input: &mut SnapshotReader<'_>, visitor: &mut dyn SnapshotVisitor) -> Result<(), Damage> {
    visitor.visit_acl_table(input.offset());
    let mut scheme = Vec::new();
    let mut id = Vec::new();
    for _ in 0..read_count(input, "access control lists")? {
        let number = input.read_long()?;
        let mut rights = AclRights::default();
        for _ in 0..input.read_length("an access control list")?.unwrap_or(0) {
            let given = (input.read_int()? & i32::from(ALL_RIGHTS)) as u8;
            input.read_string("the scheme of an entry", MAX_STRING_BYTES, &mut scheme)?;
            input.read_string("the identity of an entry", MAX_STRING_BYTES, &mut id)?;
            visitor.visit_acl_entry(number, given, &scheme, &id);
            match (scheme.as_slice(), id.as_slice()) {
                (b"world", b"anyone") => rights.anyone |= given,
                _ => rights.others = true,
            }
        }
        visitor.visit_acl(number, rights);
    }
    Ok(())
}

fn read_nodes(input: &mut SnapshotReader<'_>, visitor: &mut dyn SnapshotVisitor) -> Result<(), Damage> {
    let mut path = Vec::new();
    let mut value = Vec::new();
    loop {
        let offset = input.offset();
        input.read_string("the path of a node", MAX_STRING_BYTES, &mut path)?;
        if path == b"/" {
            return visitor.visit_tree_end(offset);
        }
        let mut crc = Crc::new();
        crc.update(&path);
        value.clear();
        let limit = visitor.limit_value(&path);
        let length = input.read_length("a value")?.unwrap_or(0);
        input.read_pieces(length, |piece| {
            crc.update(piece);
            let room = limit - value.len();
            value.extend_from_slice(&piece[..piece.len().min(room)]);
        })?;
        let acl = input.read_long()?;
        let stat = NodeStat::read_stat(input)?;
        crc.update(&stat.digest_bytes());
        visitor.visit_node(&SnapshotNode {
            offset,
            path: &path,
            length,
            value: &value,
            version: stat.version,
            acl,
            acl_version: stat.aversion,
            children_made: stat.cversion,
            children_changed: stat.pzxid,
            created: Zxid(stat.czxid as u64),
            created_ms: stat.ctime,
            modified_ms: stat.mtime,
            owner: stat.owner,
            modified: (stat.mzxid, stat.mtime),
            checksum: crc.sum(),
        })?;
    }
}

/// What the tree keeps of a node beside its value.
struct NodeStat {
    czxid: i64,
    mzxid: i64,
    ctime: i64,
    mtime: i64,
    version: i32,
    cversion: i32,
    aversion: i32,
    owner: i64,
    pzxid: i64,
}

impl NodeStat {
    fn read_stat(input: &mut SnapshotReader<'_>) -> Result<NodeStat, Damage> {
        Ok(NodeStat {
            czxid: input.read_long()?,
            mzxid: input.read_long()?,
            ctime: input.read_long()?,
            mtime: input.read_long()?,
            version: input.read_int()?,
            cversion: input.read_int()?,
            aversion: input.read_int()?,
            owner: input.read_long()?,
            pzxid: input.read_long()?,
        })
    }

    /// In the order in which the digest takes it, which is not that of the file.
    fn digest_bytes(&self) -> [u8; 60] {
        let mut bytes = [0; 60];
        let longs = [self.czxid, self.mzxid, self.pzxid, self.ctime, self.mtime];
        let ints = [self.version, self.cversion, self.aversion];
        let all = longs.iter().flat_map(|long| long.to_be_bytes());
        let all = all.chain(ints.iter().flat_map(|int| int.to_be_bytes())).chain(self.owner.to_be_bytes());
        bytes.iter_mut().zip(all).for_each(|(into, byte)| *into = byte);
        bytes
    }
}

/// The Adler-32 of everything before it, then `/`.
fn check_seal(
    input: &mut SnapshotReader<'_>,
    of: &str,
    visitor: &mut dyn SnapshotVisitor,
) -> Result<(), Damage> {
    let offset = input.offset();
    visitor.visit_seal(offset);
    let computed = input.checksum();
    let stored = input.read_long()?;
    if stored != i64::from(computed) {
        return damage_at(
            offset,
            format!("the checksum of {of} is {stored:x}, but its bytes give {computed:x}"),
        );
    }
    let mut mark = Vec::new();
    input.read_string("the mark after a checksum", 1, &mut mark)?;
    if mark != b"/" {
        return damage_at(offset + 8, "the mark after a checksum is not `/`");
    }
    Ok(())
}

/// Blocks that later versions write. The file does not say which ones it has; the remaining bytes show it.
fn read_trailer(
    input: &mut SnapshotReader<'_>,
    visitor: &mut dyn SnapshotVisitor,
) -> Result<SnapshotTrailer, Damage> {
    let mut end = SnapshotTrailer::default();
    if !input.is_at_end()? {
        let offset = input.offset();
        let zxid = Zxid(input.read_long()? as u64);
        // A last zxid is followed by its checksum, whose upper half is 0. No digest has version 0.
        let sealed_at = input.offset();
        let computed = input.checksum();
        match input.read_int()? {
            0 => {
                visitor.visit_seal(sealed_at);
                check_last_zxid_seal(input, sealed_at, computed)?;
                end.last_zxid = Some(zxid);
            }
            version => {
                end.digest = Some(read_digest(input, zxid, version, offset)?);
                check_seal(input, "the digest", visitor)?;
                if !input.is_at_end()? {
                    end.last_zxid = Some(Zxid(input.read_long()? as u64));
                    check_seal(input, "the last zxid", visitor)?;
                }
            }
        }
    }
    end.length = input.offset();
    match input.is_at_end()? {
        true => Ok(end),
        false => damage_at(end.length, "there are bytes after the last checksum"),
    }
}

fn read_digest(
    input: &mut SnapshotReader<'_>,
    zxid: Zxid,
    version: i32,
    offset: u64,
) -> Result<TreeDigest, Damage> {
    if !(1..=16).contains(&version) {
        return damage_at(
            offset,
            format!("the data after the tree are not a digest: the version is {version}"),
        );
    }
    if version >= 2 {
        return Ok(TreeDigest { zxid, version, value: Some(input.read_long()? as u64) });
    }
    input.read_string("the digest", 1024, &mut Vec::new())?;
    Ok(TreeDigest { zxid, version, value: None })
}

/// The rest of the seal whose first four bytes were read already.
fn check_last_zxid_seal(input: &mut SnapshotReader<'_>, offset: u64, computed: u32) -> Result<(), Damage> {
    let stored = input.read_int()? as u32;
    if stored != computed {
        let what = format!("the checksum of the last zxid is {stored:x}, but its bytes give {computed:x}");
        return damage_at(offset, what);
    }
    let mut mark = Vec::new();
    input.read_string("the mark after a checksum", 1, &mut mark)?;
    if mark != b"/" {
        return damage_at(offset + 8, "the mark after a checksum is not `/`");
    }
    Ok(())
}
