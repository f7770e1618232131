use super::*;
use crate::format::zookeeper::{read_snapshot_nodes, summarize_snapshot};
use simd_adler32::Adler32;

const PLAIN: ZookeeperCompression = ZookeeperCompression::Plain;
/// The snapshots of these tests begin after this transaction.
const BEGIN: Zxid = Zxid(10);

fn encode_text(text: &str) -> Vec<u8> {
    [&(text.len() as u32).to_be_bytes()[..], text.as_bytes()].concat()
}

fn encode_acl(user: &str) -> Vec<u8> {
    [&[0, 0, 0, 1, 0, 0, 0, 31][..], &encode_text("sasl"), &encode_text(user)].concat()
}

fn checksum(bytes: &[u8]) -> [u8; 8] {
    let mut sum = Adler32::new();
    sum.write(bytes);
    u64::from(sum.finish()).to_be_bytes()
}

/// Nodes as path, czxid, id of the ACL and aversion. The table of ACLs is empty. As 3.9 writes it, with three checksums.
fn build_snapshot(nodes: &[(&str, u64, i64, i32)]) -> Vec<u8> {
    let mut bytes = [&b"ZKSN\0\0\0\x02"[..], &[0xff; 8], &[0; 8]].concat();
    for (path, created, acl, version) in [("", 0, -1, 0)].iter().chain(nodes) {
        let stat = [&created.to_be_bytes()[..], &[0; 32], &version.to_be_bytes(), &[0; 16]].concat();
        bytes.extend([&encode_text(path)[..], &[0; 4], &acl.to_be_bytes(), &stat].concat());
    }
    let end = 99u64.to_be_bytes();
    for block in [encode_text("/"), [&end[..], &[0, 0, 0, 2], &[0; 8]].concat(), end.to_vec()] {
        bytes.extend(block);
        bytes.extend(checksum(&bytes));
        bytes.extend(encode_text("/"));
    }
    bytes
}

/// A type and a body.
type Operation = (i32, Vec<u8>);

fn create(path: &str, user: &str) -> Operation {
    (1, [&encode_text(path)[..], &[0; 4], &encode_acl(user), &[0; 5]].concat())
}

fn set_acl(path: &str, user: &str, version: i32) -> Operation {
    (7, [&encode_text(path)[..], &encode_acl(user), &version.to_be_bytes()].concat())
}

fn delete(path: &str) -> Operation {
    (2, encode_text(path))
}

fn multi(parts: &[Operation]) -> Operation {
    let mut bytes = (parts.len() as u32).to_be_bytes().to_vec();
    for (kind, body) in parts {
        bytes.extend([&kind.to_be_bytes()[..], &(body.len() as u32).to_be_bytes(), body].concat());
    }
    (14, bytes)
}

/// The first transaction has zxid 11.
fn build_log(operations: &[Operation]) -> Vec<u8> {
    let mut bytes = [&b"ZKLG\0\0\0\x02"[..], &[0; 8]].concat();
    for ((kind, body), zxid) in operations.iter().zip(BEGIN.0 + 1..) {
        let txn = [&[0; 12][..], &zxid.to_be_bytes(), &[0; 8], &kind.to_be_bytes(), body].concat();
        bytes.extend([&checksum(&txn)[..], &(txn.len() as u32).to_be_bytes(), &txn, b"B"].concat());
    }
    bytes
}

fn compare(snapshot: &dyn Source, operations: &[Operation]) -> FuzzySnapshot {
    let mut fuzzy = FuzzySnapshot::read(snapshot, PLAIN, BEGIN).expect("a snapshot");
    fuzzy.search_log(&build_log(operations)).expect("a log");
    fuzzy
}

fn repair(snapshot: &dyn Source, operations: &[Operation]) -> Vec<u8> {
    let mut repaired = Vec::new();
    compare(snapshot, operations).write_repaired(snapshot, PLAIN, &mut repaired).expect("written");
    assert_eq!(summarize_snapshot(&repaired, PLAIN).damage, None);
    assert!(compare(&repaired, operations).count_risks().expect("known").is_empty());
    repaired
}

#[test]
fn each_missing_acl_is_the_one_that_its_node_had() {
    let snapshot =
        build_snapshot(&[("/old", 3, 7, 2), ("/new", 14, 8, 0), ("/twice", 16, 9, 0), ("/lost", 4, 5, 0)]);
    let log = [
        set_acl("/old", "earlier", 1),
        set_acl("/old", "old", 2),
        multi(&[create("/new", "earlier"), delete("/new")]),
        create("/new", "new"),
        set_acl("/old", "later", 3),
        multi(&[create("/twice", "earlier"), delete("/twice"), create("/twice", "twice")]),
    ];
    assert!(summarize_snapshot(&snapshot, PLAIN).needs_log_search(BEGIN));
    let expected = [(7, "old"), (8, "new"), (9, "twice")].map(|(id, user)| (id, encode_acl(user)));
    assert_eq!(compare(&snapshot, &log).acls.found, expected.into());
    let tree = summarize_snapshot(&repair(&snapshot, &log), PLAIN).tree;
    assert_eq!((tree.nodes, tree.acls, tree.nodes_without_acl), (5, 3, 1), "no log has the ACL of /lost");
}

#[test]
fn only_parents_that_the_replay_deletes_first_are_removed() {
    let nodes = [
        ("/again", 13),
        ("/again/inner", 14),
        ("/again/inner/child", 15),
        ("/old", 2),
        ("/old/child", 16),
        ("/gone", 17),
        ("/gone/child", 18),
        ("/last", 21),
        ("/last/child", 21),
    ];
    let snapshot = build_snapshot(&nodes.map(|(path, created)| (path, created, -1, 0)));
    let mut log = vec![delete("/again/inner"), delete("/again")];
    log.extend(nodes[..7].iter().filter(|(path, _)| *path != "/old").map(|(path, _)| create(path, "")));
    log.extend([delete("/gone/child"), delete("/gone")]);
    log.push(multi(&[delete("/last"), create("/last", ""), create("/last/child", "")]));
    assert!(summarize_snapshot(&snapshot, PLAIN).needs_log_search(BEGIN));
    assert_eq!(compare(&snapshot, &log).count_risks().expect("known").recreated_parents, 3);
    let mut left = Vec::new();
    read_snapshot_nodes(&repair(&snapshot, &log), PLAIN, &mut |path, _| left.push(path.to_vec()))
        .expect("whole");
    assert_eq!(left, ["/old", "/old/child", "/gone", "/gone/child"].map(str::as_bytes));
}

#[test]
fn new_leaves_need_no_search() {
    let snapshot = build_snapshot(&[("/old", 2, -1, 0), ("/old/child", 16, -1, 0)]);
    assert!(!summarize_snapshot(&snapshot, PLAIN).needs_log_search(BEGIN));
}

#[test]
fn a_snapshot_that_changed_gets_no_new_checksum() {
    let mut snapshot = build_snapshot(&[("/a", 11, 1, 0)]);
    let fuzzy = compare(&snapshot, &[create("/a", "user")]);
    snapshot[60] ^= 1;
    assert!(fuzzy.write_repaired(&snapshot, PLAIN, &mut Vec::new()).is_err());
}
