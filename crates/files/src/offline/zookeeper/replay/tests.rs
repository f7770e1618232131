use super::find_first_of_root;
use crate::facts::{FilesVerdict, ZookeeperFiles};
use crate::format::zookeeper::{LogReader, TxnKind, TxnOperation};
use crate::offline::zookeeper::read_zookeeper_files;
use std::path::Path;

/// A server's: begun and ended at 0x8e.
const SNAPSHOT: &[u8] = include_bytes!("../../../../../../tests/data/zookeeper/snapshot.8e");
/// A log of the same server, with zxids 0x1 to 0x8f.
const LOG: &[u8] = include_bytes!("../../../../../../tests/data/zookeeper/log.1");

/// Reads a data directory whose `version-2` has these files.
fn read_test_files(files: &[(&str, &[u8])]) -> ZookeeperFiles {
    let names: Vec<String> = files.iter().map(|(name, _)| format!("data/version-2/{name}")).collect();
    let files: Vec<_> = names.iter().zip(files).map(|(name, (_, bytes))| (name.as_str(), *bytes)).collect();
    read_test_dirs(&files, false)
}

/// Reads the directory `data`, with `logs` as `dataLogDir` if there is one.
fn read_test_dirs(files: &[(&str, &[u8])], has_log_dir: bool) -> ZookeeperFiles {
    let home = tempfile::tempdir().expect("a directory");
    for (name, bytes) in files {
        let path = home.path().join(name);
        std::fs::create_dir_all(path.parent().expect("has one")).expect("a directory");
        std::fs::write(path, bytes).expect("a file");
    }
    let logs = home.path().join("logs");
    std::fs::create_dir_all(&logs).expect("a directory");
    read_zookeeper_files(&home.path().join("data"), has_log_dir.then_some(&logs)).expect("ZooKeeper's")
}

/// The log in two files: `log.1` up to 0x8e, and `log.8f`.
fn split_log() -> (Vec<u8>, Vec<u8>) {
    let source = LOG.to_vec();
    let (mut reader, _) = LogReader::open(&source).expect("a log");
    let mut last = 0;
    while let Some(Ok(record)) = reader.next_record() {
        last = record.offset as usize;
    }
    (LOG[..last].to_vec(), [&LOG[..16], &LOG[last..]].concat())
}

fn start_of(files: &ZookeeperFiles) -> &crate::facts::ZookeeperReplay {
    files.start.as_ref().expect("a data directory")
}

#[test]
fn a_start_follows_the_log_from_its_snapshot_on() {
    let files = read_test_files(&[("snapshot.8e", SNAPSHOT), ("log.1", LOG)]);
    let start = start_of(&files);
    assert_eq!((files.verdict, start.last_zxid.as_str()), (FilesVerdict::Sound, "0x8f"), "{files:?}");
    assert_eq!((start.transactions, start.snapshot.as_deref()), (1, Some("snapshot.8e")));
}

#[test]
fn transactions_during_a_snapshot_must_be_in_the_log() {
    // As if it had been begun earlier, and the log ended while it was written.
    let files = read_test_files(&[("snapshot.80", SNAPSHOT), ("log.1", &LOG[..16_000])]);
    let last = start_of(&files).last_zxid.clone();
    assert!(last.as_str() > "0x80" && last.as_str() < "0x8e", "{last}");
    let missing = &start_of(&files).missing;
    assert_eq!((missing.len(), &missing[0].next, missing[0].within_log), (1, &None, false));
    assert_eq!(files.logs[0].torn_at.is_some(), files.notes.len() == 1, "{files:?}");
    assert!(files.damages[0].what.contains(&format!("after {last} are missing")), "{files:?}");
}

#[test]
fn no_server_starts_without_a_transaction_that_has_a_wrong_checksum() {
    let (mut first, second) = split_log();
    // In the data of 0x8e, before the byte that ends a record.
    let at = first.len() - 3;
    first[at] ^= 1;
    let files = read_test_files(&[("snapshot.80", SNAPSHOT), ("log.1", &first), ("log.8f", &second)]);
    assert!(!start_of(&files).refusals.is_empty(), "{files:?}");
    assert!(files.damages.iter().all(|damage| !damage.what.contains("starts without")), "{files:?}");
}

#[test]
fn a_log_under_another_name_is_reported() {
    let files = read_test_files(&[("snapshot.8e", SNAPSHOT), ("log.5", LOG)]);
    assert!(files.damages.iter().any(|d| d.at == "log.5" && d.what.contains("0x1")), "{files:?}");
}

#[test]
fn why_a_server_does_not_start() {
    let epochs = |accepted: &'static [u8], current: &'static [u8]| {
        read_test_files(&[
            ("snapshot.8e", SNAPSHOT),
            ("log.1", LOG),
            ("acceptedEpoch", accepted),
            ("currentEpoch", current),
        ])
    };
    assert_eq!(start_of(&epochs(b"5", b"5\n")).refusals, []);
    assert_eq!(start_of(&epochs(b"4", b"5")).refusals.len(), 1);
    let cut = &SNAPSHOT[..9000];
    for (files, why) in [
        (read_test_files(&[("snapshot.8e", cut), ("log.1", LOG)]), "no valid snapshot"),
        (read_test_files(&[("currentEpoch", b"0"), ("log.1", LOG)]), "no valid snapshot"),
    ] {
        let refusals = &start_of(&files).refusals;
        assert!(refusals.len() == 1 && refusals[0].what.contains(why), "{refusals:?}");
        assert_eq!(files.verdict, FilesVerdict::Damaged);
    }
    // What is cut is no snapshot to a server, and where there is no log, nothing is missing to it.
    let empty = read_test_files(&[("snapshot.8e", cut)]);
    assert!(start_of(&empty).starts_empty && start_of(&empty).refusals.is_empty(), "{empty:?}");
    let mut flipped = SNAPSHOT.to_vec();
    flipped[9000] ^= 1;
    let refused = read_test_files(&[("snapshot.8e", &flipped)]);
    assert!(!start_of(&refused).starts_empty && start_of(&refused).refusals.len() == 1, "{refused:?}");
    // A log alone is no server's directory.
    assert!(read_test_files(&[("log.1", LOG)]).start.is_none());
    let home = tempfile::tempdir().expect("a directory");
    assert!(
        read_zookeeper_files(home.path(), None).is_err()
            && read_zookeeper_files(Path::new("/nonexistent"), None).is_err()
    );
}

/// The servers' own answers: 3.8.3, 3.9.3 and 3.9.5 were started with such files.
#[test]
fn a_server_also_reads_the_log_before_the_first_needed_one() {
    let (first, second) = split_log();
    let files = |first: &[u8], second: &[u8]| {
        read_test_files(&[("snapshot.8e", SNAPSHOT), ("log.1", first), ("log.8f", second)])
    };
    let sound = files(&first, &second);
    assert_eq!((start_of(&sound).refusals.len(), start_of(&sound).transactions), (0, 1), "{sound:?}");
    assert_eq!(start_of(&sound).first_log.as_deref(), Some("log.8f"));
    let mut flipped = first.clone();
    flipped[100] ^= 1;
    for (files, file) in [(files(&flipped, &second), "log.1"), (files(b"", &second), "log.1")] {
        let refusals = &start_of(&files).refusals;
        assert!(refusals.len() == 1 && refusals[0].at == file, "{refusals:?}");
    }
    let empty = files(&first, b"");
    let start = start_of(&empty);
    assert_eq!((start.refusals.len(), start.version_refusals.len()), (0, 1), "{start:?}");
    assert!(start.version_refusals[0].what.contains("before 3.9.3"), "{start:?}");
    // A record that a crash left incomplete is the end of its file.
    let torn = files(&first[..first.len() - 3], &second);
    assert!(start_of(&torn).refusals.is_empty(), "{torn:?}");
}

#[test]
fn files_outside_of_version_2_are_ignored_by_servers() {
    let flat = read_test_dirs(&[("data/snapshot.8e", SNAPSHOT), ("data/log.1", LOG)], false);
    let start = start_of(&flat);
    assert!(start.starts_empty && start.snapshot.is_none(), "{start:?}");
    assert!(start.empty_because.as_ref().is_some_and(|why| why.contains("version-2")), "{start:?}");
    assert_eq!((flat.verdict, flat.tree.map(|tree| tree.nodes)), (FilesVerdict::Damaged, Some(145)));
    let logs = read_test_dirs(&[("data/version-2/snapshot.8e", SNAPSHOT), ("logs/log.1", LOG)], true);
    assert_eq!((start_of(&logs).transactions, start_of(&logs).missing.len()), (0, 1), "{logs:?}");
}

#[test]
fn a_data_log_dir_has_all_logs_and_no_snapshot() {
    let snapshot = ("data/version-2/snapshot.8e", SNAPSHOT);
    let right = read_test_dirs(&[snapshot, ("logs/version-2/log.1", LOG)], true);
    assert_eq!((right.verdict, start_of(&right).transactions), (FilesVerdict::Sound, 1), "{right:?}");
    for (files, at) in [
        (vec![snapshot, ("data/version-2/log.1", LOG)], "dataDir: "),
        (
            vec![snapshot, ("logs/version-2/log.1", LOG), ("logs/version-2/snapshot.8e", SNAPSHOT)],
            "dataLogDir: ",
        ),
        (vec![("data/version-2/log.1", LOG), ("logs/version-2/snapshot.8e", SNAPSHOT)], "dataDir: "),
    ] {
        let read = read_test_dirs(&files, true);
        assert!(start_of(&read).refusals.iter().any(|why| why.to_string().starts_with(at)), "{at} {read:?}");
    }
    let none = read_test_dirs(&[snapshot], true);
    assert!(
        none.notes.iter().any(|note| note.contains("dataLogDir contains no transaction log")),
        "{none:?}"
    );
}

#[test]
fn small_files_with_anything_but_a_number_stop_a_server() {
    let snapshot = ("data/version-2/snapshot.8e", SNAPSHOT);
    let log = ("data/version-2/log.1", LOG);
    for name in ["data/myid", "data/version-2/currentEpoch", "data/version-2/acceptedEpoch"] {
        for (content, refusals) in [(&b"0\n"[..], 0), (b"", 1), (b"x", 1)] {
            let read = read_test_dirs(&[snapshot, log, (name, content)], false);
            assert_eq!(start_of(&read).refusals.len(), refusals, "{name} {content:?} {read:?}");
        }
    }
}

#[test]
fn complete_logs_without_a_snapshot_can_be_restored() {
    let refusal = |log: &[u8]| {
        let files = read_test_files(&[("currentEpoch", b"0"), ("log.1", log)]);
        Vec::from_iter(start_of(&files).refusals.iter().map(ToString::to_string)).join("; ")
    };
    assert!(refusal(LOG).contains("trust.empty=true"), "{}", refusal(LOG));
    let without_transactions = refusal(&LOG[..16]);
    assert!(without_transactions.contains("there are logs") && !without_transactions.contains("trust.empty"));
}

/// A log of transactions that create nodes: their ids, paths, and how many children the parent has had with each.
fn build_log(nodes: &[(u64, &str, i32)]) -> Vec<u8> {
    let mut log = [&b"ZKLG\0\0\0\x02"[..], &[0; 8]].concat();
    for (zxid, path, nth_child) in nodes {
        let mut record = [&[0; 12][..], &zxid.to_be_bytes(), &[0; 8], &1i32.to_be_bytes()].concat();
        record.extend((path.len() as u32).to_be_bytes());
        record.extend(path.as_bytes());
        // No value, no ACL, not ephemeral.
        record.extend([0xff; 8]);
        record.push(0);
        record.extend(nth_child.to_be_bytes());
        log.extend(u64::from(simd_adler32::adler32(&record.as_slice())).to_be_bytes());
        log.extend((record.len() as u32).to_be_bytes());
        log.extend(record);
        log.push(b'B');
    }
    log
}

#[test]
fn the_first_node_shows_whether_logs_are_complete() {
    let is_complete = |name: &str, nodes: &[(u64, &str, i32)]| {
        let files =
            read_test_files(&[("currentEpoch", b"1"), ("acceptedEpoch", b"9"), (name, &build_log(nodes))]);
        let refusals = Vec::from_iter(start_of(&files).refusals.iter().map(ToString::to_string)).join("; ");
        assert!(refusals.contains("there are logs"), "{refusals}");
        refusals.contains("trust.empty=true")
    };
    assert!(is_complete("log.100000001", &[(0x1_0000_0001, "/a", 1), (0x1_0000_0002, "/a/b", 1)]));
    assert!(is_complete("log.200000001", &[(0x2_0000_0001, "/a", 1)]), "an election before the first write");
    let grown = [(0x1_0000_0001, "/a/b", 1), (0x1_0000_0002, "/c", 7)];
    assert!(!is_complete("log.100000001", &grown), "what one standalone server had before is missing");
}

#[test]
fn one_directory_under_two_names_is_read_once() {
    let home = tempfile::tempdir().expect("a directory");
    let (data, logs) = (home.path().join("data"), home.path().join("logs"));
    std::fs::create_dir_all(data.join("version-2")).expect("a directory");
    std::fs::write(data.join("version-2/snapshot.8e"), SNAPSHOT).expect("a file");
    std::fs::write(data.join("version-2/log.1"), LOG).expect("a file");
    std::os::unix::fs::symlink(&data, &logs).expect("a link");
    let files = read_zookeeper_files(&data, Some(&logs)).expect("ZooKeeper's");
    let start = start_of(&files);
    assert_eq!((start.transactions, start.missing.len(), start.refusals.len()), (1, 0, 1), "{files:?}");
    assert!(start.refusals[0].what.contains("move no file"), "{files:?}");
}

#[test]
fn a_multi_that_failed_creates_no_node() {
    let operation = |kind, path: &str, nth_child, parts| TxnOperation {
        kind,
        path: path.into(),
        value: None,
        shape: crate::format::applications::ValueShape::Other,
        parts,
        more_parts: 0,
        number: None,
        nth_child,
        acl: None,
    };
    let create = operation(TxnKind::Create, "/a", Some(7), vec![]);
    let multi = |parts| find_first_of_root(&operation(TxnKind::Multi, "", None, parts));
    assert_eq!(multi(vec![create.clone()]), Some(7));
    assert_eq!(multi(vec![create, operation(TxnKind::Error, "", None, vec![])]), None);
}
