//! Archives that no honest program writes. `tests/live/packed_backups.rs` has those of the real programs.

use super::*;
use crate::snapshot::identify::{Content, Identifier};
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use tar::EntryType;

const ETCD: &[u8] = include_bytes!("../../../../../tests/data/etcd/saved.db");
const ZOOKEEPER: &[u8] = include_bytes!("../../../../../tests/data/zookeeper/snapshot.8e");

/// The name and the size are not checked, as they would be by `tar::Builder`.
fn tar_entry(name: &str, kind: EntryType, size: u64, content: &[u8]) -> Vec<u8> {
    let mut header = tar::Header::new_gnu();
    header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
    header.set_entry_type(kind);
    header.set_size(size);
    header.set_mode(0o4777);
    if kind.is_symlink() {
        header.set_link_name("../..").expect("a target");
    }
    header.set_cksum();
    let mut bytes = [header.as_bytes(), content].concat();
    bytes.resize(bytes.len().next_multiple_of(512), 0);
    bytes
}

fn tar_file(name: &str, content: &[u8]) -> Vec<u8> {
    tar_entry(name, EntryType::Regular, content.len() as u64, content)
}

fn tar_archive(entries: &[Vec<u8>]) -> Vec<u8> {
    [entries.concat(), vec![0; 1024]].concat()
}

fn compress(bytes: &[u8]) -> Vec<u8> {
    zstd::encode_all(bytes, 1).expect("compressed")
}

fn zip_archive(name: &str, content: &[u8]) -> Vec<u8> {
    let mut archive = zip::ZipWriter::new(io::Cursor::new(Vec::new()));
    archive.start_file(name, zip::write::SimpleFileOptions::default()).expect("an entry");
    archive.write_all(content).expect("written");
    archive.finish().expect("finished").into_inner()
}

/// Opens the bytes as a backup, and asserts that nothing is left, and that nothing was written elsewhere.
#[track_caller]
fn open_bytes<T>(bytes: &[u8], inspect: impl FnOnce(Result<OpenedBackup, OpenError>, &Path) -> T) -> T {
    let home = tempfile::tempdir().expect("a directory");
    let scratch = home.path().join("scratch");
    let path = home.path().join("given");
    std::fs::create_dir(&scratch).expect("made");
    std::fs::write(&path, bytes).expect("written");
    let result = inspect(OpenedBackup::open_in(&path, &scratch), &path);
    let count = |dir: &Path| std::fs::read_dir(dir).expect("listed").count();
    assert_eq!((count(home.path()), count(&scratch)), (2, 0));
    result
}

#[track_caller]
fn assert_refused(bytes: &[u8], words: &str) {
    let message = open_bytes(bytes, |opened, _| opened.expect_err("refused").to_string());
    assert!(message.contains(words), "{message}");
}

#[test]
fn no_entry_is_written_outside() {
    assert_refused(&tar_archive(&[tar_file("a/../../../../a.db", ETCD)]), "leads out of the archive");
    assert_refused(&zip_archive("../../../a.db", ETCD), "leads out of the archive");
    let link = tar_entry("up", EntryType::Symlink, 0, b"");
    for archive in
        [tar_archive(&[link, tar_file("up/a.db", ETCD)]), tar_archive(&[tar_file("/up/a.db", ETCD)])]
    {
        open_bytes(&archive, |opened, _| {
            let opened = opened.expect("opened");
            assert!(opened.path().canonicalize().expect("there").ends_with("backup-0/up/a.db"));
            let mode = |path: &Path| path.metadata().expect("there").permissions().mode() & 0o7777;
            let modes: Vec<u32> = opened.path().ancestors().take(4).map(mode).collect();
            assert_eq!(modes, [0o600, 0o700, 0o700, 0o700]);
        });
    }
}

#[test]
fn an_ambiguous_or_incomplete_archive_is_refused() {
    let snapshot = tar_file("d/version-2/snapshot.8e", ZOOKEEPER);
    let link = tar_entry("d/version-2/log.8f", EntryType::Symlink, 0, b"");
    assert_refused(&tar_archive(&[snapshot.clone(), link]), "d/version-2/log.8f is a link");
    assert_refused(&tar_archive(&[tar_file("a", ETCD), tar_file("b", ETCD)]), "several backups: a, b");
    assert_refused(&tar_archive(&[tar_file("a", ETCD), tar_file("a", b"x")]), "place of an earlier one");
    assert_refused(&tar_archive(&[tar_file("notes", b"x")]), "without a backup in it; it has notes");
    assert_refused(&tar_archive(&[tar_file("GNUSparseFile.1/log.1", b"1\n")]), "sparse file");
    // Cut between two entries.
    assert_refused(&snapshot, "the file is cut");
}

#[test]
fn sizes_and_counts_are_limited() {
    assert_refused(&tar_entry("a.db", EntryType::Regular, 3 << 30, ETCD), "larger than 2 GiB");
    assert_refused(
        &tar_entry("x", EntryType::GNULongName, 1 << 30, &vec![b'x'; 2 << 20]),
        "a header of more",
    );
    assert_refused(
        &tar_archive(&vec![tar_entry("d", EntryType::Directory, 0, b""); 10_001]),
        "10000 entries",
    );
    assert_refused(&tar_archive(&[tar_file(&"d/".repeat(40), b"")]), "levels deep");
    assert_refused(&(0..5).fold(ETCD.to_vec(), |bytes, _| compress(&bytes)), "packed more than 3 times");
    let endless = compress(&vec![0; 32 << 20]).repeat(1000);
    assert_refused(&endless, "a zstd file without a backup in it");
    assert_refused(&[compress(ETCD), endless].concat(), "larger than 2 GiB");
}

#[test]
fn a_changed_or_cut_archive_never_gives_other_data() {
    let mut encoder = zstd::Encoder::new(Vec::new(), 1).expect("an encoder");
    encoder.include_checksum(true).expect("set");
    encoder.write_all(&tar_archive(&[tar_file("a.db", ETCD)])).expect("written");
    for packed in [encoder.finish().expect("finished"), zip_archive("a.db", ETCD)] {
        let mut refused = 0;
        for at in (4..packed.len()).step_by(packed.len() / 50) {
            let mut changed = packed.clone();
            changed[at] ^= 0x10;
            for bytes in [&changed[..], &packed[..at]] {
                open_bytes(bytes, |opened, _| match opened {
                    Ok(opened) => assert!(std::fs::read(opened.path()).expect("read") == ETCD, "{at}"),
                    Err(_) => refused += 1,
                });
            }
        }
        assert!(refused > 90, "{refused}");
    }
}

#[test]
fn an_archive_that_was_not_searched_to_its_end_is_unknown() {
    let archive = tar_entry("large", EntryType::Regular, 1 << 30, &[1; 9000]);
    let content = open_bytes(&archive, |_, path| Identifier::default().identify_file(path));
    assert!(matches!(content, Content::Unknown(_)), "{content:?}");
}
