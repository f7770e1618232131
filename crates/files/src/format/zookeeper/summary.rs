//! One pass over a snapshot that sums up its tree.

use super::landmarks::sample_node;
use super::names::Zxid;
use super::snapshot::{
    ALL_RIGHTS, AclRights, OPEN_ACL, SnapshotNode, SnapshotTrailer, SnapshotVisitor, read_snapshot,
};
use crate::facts::{ZookeeperCompression, ZookeeperLargeItem, ZookeeperPrefix, ZookeeperTree};
use crate::format::landmarks::LandmarkSampler;
use crate::format::source::{Damage, Location, Source, printable_key};
use std::collections::BTreeMap;

/// Top-level nodes that are counted by name; further ones are counted together.
const MAX_PREFIXES: usize = 1000;
/// Largest values, lists of children and sessions that are listed.
const MAX_LISTED: usize = 5;
/// ACLs, and sessions with ephemeral nodes, that are tracked separately.
const MAX_TRACKED: usize = 1 << 20;
/// Name of the total for further top-level nodes.
pub(super) const OTHER_PREFIX: &str = "(further)";
/// The dynamic configuration.
pub(super) const CONFIG_PATH: &[u8] = b"/zookeeper/config";
/// The digest does not include nodes below this path.
const PATHS_WITHOUT_DIGEST: &[u8] = b"/zookeeper/";
/// Versions of the digest differ in how it is computed.
const DIGEST_VERSION: i32 = 2;
/// In a reply, a list of children has a length, and so has each name.
const LENGTH_BYTES: u64 = 4;

/// Content of a snapshot.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct TreeSummary {
    /// The nodes up to the end or to the damage. The file name is not filled in.
    pub tree: ZookeeperTree,
    /// `None` when the file is damaged.
    pub trailer: Option<SnapshotTrailer>,
    pub damage: Option<Damage>,
    /// How many nodes have been created directly below the root. In one history it never falls.
    pub made_below_root: i32,
    pub sampler: LandmarkSampler,
    /// Digest of version 2: the sum of the checksums of all nodes.
    digest: u64,
    /// The last transaction that created a node with children.
    newest_parent: Zxid,
}

impl TreeSummary {
    /// Whether only the logs show that a server replays them correctly: see [`super::FuzzySnapshot`].
    pub fn needs_log_search(&self, started_at: Zxid) -> bool {
        self.tree.nodes_without_acl > 0 || self.newest_parent > started_at
    }

    /// Whether the digest in the file matches the nodes. `None` if this cannot be checked: there is no digest, or
    /// transactions were applied while the snapshot was written and are partly in it.
    pub fn digest_matches(&self, started_at: Zxid) -> Option<bool> {
        let digest = self.trailer?.digest.filter(|digest| digest.version == DIGEST_VERSION)?;
        (digest.zxid == started_at && digest.zxid.0 > 0).then_some(digest.value == Some(self.digest))
    }
}

/// Reads a snapshot once.
pub fn summarize_snapshot(source: &dyn Source, compression: ZookeeperCompression) -> TreeSummary {
    let mut summarizer = TreeSummarizer::default();
    let read = read_snapshot(source, compression, &mut summarizer);
    let TreeSummarizer { digest, newest_parent, made_below_root, .. } = summarizer;
    let sampler = std::mem::take(&mut summarizer.sampler);
    let (trailer, damage) = match read {
        Ok(trailer) => (Some(trailer), None),
        Err(damage) => (None, Some(damage)),
    };
    TreeSummary {
        tree: summarizer.into_tree(),
        trailer,
        damage,
        made_below_root,
        sampler,
        digest,
        newest_parent,
    }
}

/// A node whose children are being read.
struct OpenNode {
    end: usize,
    created: Zxid,
    children: u64,
    bytes: u64,
}

#[derive(Default)]
struct TreeSummarizer {
    tree: ZookeeperTree,
    made_below_root: i32,
    digest: u64,
    newest_parent: Zxid,
    sampler: LandmarkSampler,
    rights: BTreeMap<i64, AclRights>,
    /// Number of ephemeral nodes by session, and the size of their paths.
    owners: BTreeMap<i64, (u64, u64)>,
    /// Path of the last node; `open` has this node and those above it.
    path: Vec<u8>,
    open: Vec<OpenNode>,
}

impl SnapshotVisitor for TreeSummarizer {
    fn visit_session(&mut self, _id: i64, timeout_ms: i32) {
        let timeout_ms = i64::from(timeout_ms);
        let tree = &mut self.tree;
        tree.sessions += 1;
        tree.shortest_timeout_ms = Some(tree.shortest_timeout_ms.map_or(timeout_ms, |ms| ms.min(timeout_ms)));
        tree.longest_timeout_ms = tree.longest_timeout_ms.max(Some(timeout_ms));
    }

    fn visit_acl(&mut self, id: i64, rights: AclRights) {
        self.tree.acls += 1;
        if self.rights.len() < MAX_TRACKED {
            self.rights.insert(id, rights);
        }
    }

    fn visit_node(&mut self, node: &SnapshotNode<'_>) -> Result<(), Damage> {
        self.add_to_parent(node)?;
        sample_node(&mut self.sampler, node);
        let tree = &mut self.tree;
        let bytes = node.path.len() as u64 + node.length;
        tree.nodes += 1;
        tree.bytes += bytes;
        keep_largest(&mut tree.biggest_values, node.length, 1, || display_path(node.path));
        if !node.path.starts_with(PATHS_WITHOUT_DIGEST) {
            self.digest = self.digest.wrapping_add(u64::from(node.checksum));
        }
        if node.path == CONFIG_PATH && node.value.len() as u64 == node.length {
            let text = String::from_utf8_lossy(node.value);
            tree.config = text.lines().filter(|line| !line.is_empty()).map(str::to_owned).collect();
        }
        let ephemeral = self.count_owner(node);
        let rights = self.find_rights(node.acl);
        let prefix = self.prefix_mut(node.path);
        prefix.nodes += 1;
        prefix.bytes += bytes;
        prefix.ephemerals += u64::from(ephemeral);
        prefix.readable += u64::from(rights.anyone & 1 != 0);
        prefix.writable += u64::from(rights.anyone & (ALL_RIGHTS - 1) != 0);
        Ok(())
    }
}

impl TreeSummarizer {
    /// Servers write a node, then all below its first child, then all below its second.
    fn add_to_parent(&mut self, node: &SnapshotNode<'_>) -> Result<(), Damage> {
        let wrong = |what: &str| Err(Damage::new(Location::Offset(node.offset), what.to_owned()));
        let path = node.path;
        if self.tree.nodes == 0 {
            if !path.is_empty() {
                return wrong("the first node is not the root");
            }
            self.made_below_root = node.children_made;
            self.open.push(OpenNode { end: 0, created: Zxid(0), children: 0, bytes: LENGTH_BYTES });
            return Ok(());
        }
        let Some(slash) = path.iter().rposition(|byte| *byte == b'/').filter(|at| at + 1 < path.len()) else {
            return wrong("the path of a node is invalid");
        };
        while self.open.last().is_some_and(|open| open.end > slash) {
            self.close_node();
        }
        match self.open.last_mut().filter(|open| open.end == slash && self.path[..slash] == path[..slash]) {
            Some(parent) => {
                self.newest_parent = self.newest_parent.max(parent.created);
                parent.children += 1;
                parent.bytes += LENGTH_BYTES + (path.len() - slash - 1) as u64;
            }
            None => return wrong("the parent of a node is missing"),
        }
        self.path.truncate(slash);
        self.path.extend_from_slice(&path[slash..]);
        self.open.push(OpenNode { end: path.len(), created: node.created, children: 0, bytes: LENGTH_BYTES });
        Ok(())
    }

    fn close_node(&mut self) {
        let Some(open) = self.open.pop().filter(|open| open.children > 0) else { return };
        let path = &self.path[..open.end];
        keep_largest(&mut self.tree.longest_lists, open.bytes, open.children, || display_path(path));
    }

    /// Counts by owner; whether the node is ephemeral.
    fn count_owner(&mut self, node: &SnapshotNode<'_>) -> bool {
        match node.owner {
            0 => return false,
            i64::MIN => self.tree.containers += 1,
            owner if owner as u64 >> 56 == 0xff => self.tree.ttl_nodes += 1,
            owner => {
                self.tree.ephemerals += 1;
                if self.owners.len() < MAX_TRACKED || self.owners.contains_key(&owner) {
                    let (nodes, bytes) = self.owners.entry(owner).or_default();
                    *nodes += 1;
                    *bytes += LENGTH_BYTES + node.path.len() as u64;
                }
                return true;
            }
        }
        false
    }

    fn find_rights(&mut self, acl: i64) -> AclRights {
        if acl == OPEN_ACL {
            return AclRights { anyone: ALL_RIGHTS, others: false };
        }
        let known = self.rights.get(&acl).copied();
        if known.is_none() && self.rights.len() < MAX_TRACKED {
            self.tree.nodes_without_acl += 1;
        }
        known.unwrap_or_default()
    }

    fn prefix_mut(&mut self, path: &[u8]) -> &mut ZookeeperPrefix {
        let below = path.get(1..).unwrap_or_default();
        let end = below.iter().position(|byte| *byte == b'/').map_or(path.len(), |at| at + 1);
        let name = display_path(&path[..end]);
        let full = self.tree.prefixes.len() >= MAX_PREFIXES && !self.tree.prefixes.contains_key(&name);
        self.tree.prefixes.entry(if full { OTHER_PREFIX.to_owned() } else { name }).or_default()
    }

    fn into_tree(mut self) -> ZookeeperTree {
        while !self.open.is_empty() {
            self.close_node();
        }
        for (id, (nodes, bytes)) in &self.owners {
            keep_largest(&mut self.tree.biggest_sessions, *bytes, *nodes, || format!("0x{id:x}"));
        }
        self.tree.digest = format!("{:x}", self.digest);
        self.tree
    }
}

/// The root, which has an empty path, is `/`.
fn display_path(path: &[u8]) -> String {
    if path.is_empty() { "/".to_owned() } else { printable_key(path) }
}

/// Adds an item if it is one of the largest; the largest is first.
fn keep_largest(kept: &mut Vec<ZookeeperLargeItem>, bytes: u64, count: u64, name: impl FnOnce() -> String) {
    let full = kept.len() >= MAX_LISTED && kept.last().is_some_and(|smallest| smallest.bytes >= bytes);
    if bytes == 0 || full {
        return;
    }
    let at = kept.partition_point(|other| other.bytes >= bytes);
    kept.insert(at, ZookeeperLargeItem { name: name(), bytes, count });
    kept.truncate(MAX_LISTED);
}

#[cfg(test)]
mod tests {
    use super::*;
    use simd_adler32::Adler32;

    /// A snapshot as 3.4 writes it, with one ACL of number 1 that lets anyone read.
    fn build_snapshot(nodes: &[(&str, &[u8], i64, i64)]) -> Vec<u8> {
        let text = |text: &[u8]| [&(text.len() as u32).to_be_bytes()[..], text].concat();
        let mut bytes = [&b"ZKSN"[..], &[0, 0, 0, 2], &[0xff; 8]].concat();
        let session = [&1u32.to_be_bytes()[..], &9u64.to_be_bytes(), &4000u32.to_be_bytes()].concat();
        let acl =
            [&1u32.to_be_bytes()[..], &1u64.to_be_bytes(), &1u32.to_be_bytes(), &1u32.to_be_bytes()].concat();
        bytes.extend([session, acl, text(b"world"), text(b"anyone")].concat());
        for (path, value, acl, owner) in nodes {
            bytes.extend(
                [text(path.as_bytes()), text(value), acl.to_be_bytes().to_vec(), vec![0; 44]].concat(),
            );
            bytes.extend([owner.to_be_bytes(), [0; 8]].concat());
        }
        bytes.extend(text(b"/"));
        append_seal(bytes)
    }

    fn append_seal(mut bytes: Vec<u8>) -> Vec<u8> {
        let mut sum = Adler32::new();
        sum.write(&bytes);
        bytes.extend(u64::from(sum.finish()).to_be_bytes());
        bytes.extend(b"\0\0\0\x01/");
        bytes
    }

    fn summarize_bytes(bytes: &[u8]) -> TreeSummary {
        summarize_snapshot(&bytes.to_vec(), ZookeeperCompression::Plain)
    }

    const ROOT_NODE: (&str, &[u8], i64, i64) = ("", b"", -1, 0);

    #[test]
    fn kinds_of_nodes_children_and_rights() {
        let nodes = [
            ROOT_NODE,
            ("/a", b"four", -1, 0),
            ("/a/long-name", b"", 1, 9),
            ("/a/b", b"", 1, 0),
            ("/a/b/c", b"", 7, i64::MIN),
            ("/d", b"x", -1, (0xff << 56) | 1000),
        ];
        let found = summarize_bytes(&build_snapshot(&nodes));
        let length = build_snapshot(&nodes).len() as u64;
        assert_eq!(found.trailer, Some(SnapshotTrailer { length, ..SnapshotTrailer::default() }));
        assert_eq!(found.damage, None);
        let tree = found.tree;
        assert_eq!((tree.nodes, tree.bytes), (6, 31));
        assert_eq!((tree.ephemerals, tree.containers, tree.ttl_nodes, tree.nodes_without_acl), (1, 1, 1, 1));
        assert_eq!(
            (tree.sessions, tree.shortest_timeout_ms, tree.longest_timeout_ms),
            (1, Some(4000), Some(4000))
        );
        let item = |name: &str, bytes, count| ZookeeperLargeItem { name: name.into(), bytes, count };
        assert_eq!(tree.longest_lists[0], item("/a", 4 + 4 + 9 + 4 + 1, 2));
        assert_eq!(tree.biggest_sessions, [item("0x9", 4 + 12, 1)]);
        let a = tree.prefixes["/a"];
        assert_eq!((a.nodes, a.readable, a.writable, a.ephemerals), (4, 3, 1, 1));
    }

    #[test]
    fn nodes_in_an_impossible_order_are_damage() {
        for (wrong, what) in [
            (vec![("/a", &b""[..], -1, 0)], "not the root"),
            (vec![ROOT_NODE, ("/a/b", b"", -1, 0)], "the parent"),
            (vec![ROOT_NODE, ("/a", b"", -1, 0), ("/b", b"", -1, 0), ("/a/x", b"", -1, 0)], "the parent"),
            (vec![ROOT_NODE, ("a", b"", -1, 0)], "is invalid"),
            (vec![ROOT_NODE, ("/a/", b"", -1, 0)], "is invalid"),
        ] {
            let damage = summarize_bytes(&build_snapshot(&wrong)).damage.expect("damaged").to_string();
            assert!(damage.contains(what) && damage.starts_with("offset"), "{damage}");
        }
    }

    #[test]
    fn digest_and_last_zxid_after_the_tree_are_read() {
        let plain = build_snapshot(&[ROOT_NODE]);
        let digest = |version: u32, value: &[u8]| {
            let behind = [&3u64.to_be_bytes()[..], &version.to_be_bytes(), value].concat();
            append_seal([plain.clone(), behind].concat())
        };
        let zxid = |bytes: Vec<u8>| append_seal([bytes, 3u64.to_be_bytes().to_vec()].concat());
        let sum = summarize_bytes(&plain).digest;
        let both = summarize_bytes(&zxid(digest(2, &sum.to_be_bytes())));
        assert_eq!(both.trailer.and_then(|trailer| trailer.last_zxid), Some(Zxid(3)));
        assert_eq!((both.digest_matches(Zxid(3)), both.digest_matches(Zxid(2))), (Some(true), None));
        assert_eq!(
            summarize_bytes(&digest(2, &(sum + 1).to_be_bytes())).digest_matches(Zxid(3)),
            Some(false)
        );
        let textual = summarize_bytes(&digest(1, b"\0\0\0\x02ab"));
        assert_eq!(textual.trailer.and_then(|trailer| trailer.digest?.value), None);
        let alone = summarize_bytes(&zxid(plain.clone()));
        assert_eq!(
            alone.trailer.map(|trailer| (trailer.digest, trailer.last_zxid)),
            Some((None, Some(Zxid(3))))
        );
        for bad in [[plain.clone(), vec![0]].concat(), [zxid(plain.clone()), vec![0; 40]].concat()] {
            assert!(summarize_bytes(&bad).damage.is_some());
        }
    }
}
