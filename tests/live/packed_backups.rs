//! Snapshots of real servers, packed by the real gzip, zstd, zip and tar: each command says what it says of the plain file.

use crate::common::{CommandResult, Home, wait};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use std::fs;
use std::os::unix::process::ExitStatusExt;
use std::process::{Command, Stdio};

/// Runs a shell line in the home; `$DATA` is `tests/data`.
#[track_caller]
pub(crate) fn shell(home: &Home, line: &str) {
    let data = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data");
    let line = format!("umask 077; {line}");
    let ran = Command::new("sh").args(["-ec", &line]).env("DATA", data).current_dir(home.path(".")).output();
    CommandResult::new(line, &ran.expect("sh starts")).exits(0);
}

/// Also asserts that no unpacked file is left or named.
#[track_caller]
fn run(home: &Home, args: &[&str]) -> CommandResult {
    let scratch = home.path("scratch");
    fs::create_dir_all(&scratch).expect("a directory");
    let output = home.quorate().args(args).env("TMPDIR", &scratch).output().expect("quorate starts");
    let ran = CommandResult::new(args.join(" "), &output);
    assert_eq!(fs::read_dir(&scratch).expect("listed").count(), 0, "{args:?}");
    assert!(
        !ran.stdout.contains("scratch") && !ran.stderr.contains("scratch"),
        "{}{}",
        ran.stdout,
        ran.stderr
    );
    ran
}

#[track_caller]
fn verify(home: &Home, file: &str) -> Value {
    run(home, &["snapshot", "verify", file, "-o", "json"]).exits(0).json()
}

/// `field` is a JSON pointer to something that only a complete read gives.
#[track_caller]
fn assert_same_as_plain(home: &Home, plain: &str, packed: &[&str], field: &str) {
    let expected = verify(home, plain).pointer(field).cloned().filter(|value| !value.is_null());
    assert!(expected.is_some(), "{field}");
    let checked = run(home, &["check", "--snapshot", plain]).code;
    for file in packed {
        assert_eq!(verify(home, file).pointer(field), expected.as_ref(), "{file}");
        run(home, &["inspect", file]).exits(0).prints(&[file, "Unpacked from"]);
        run(home, &["inspect", file, "-o", "json"]).exits(0);
        run(home, &["check", "--snapshot", file]).exits(checked);
        run(home, &["snapshot", "diff", plain, file]).exits(0);
    }
}

const PACK_FILE: &str = "gzip -c $f > a.gz; zstd -q $f -o a.zst; zip -q a.zip $f; tar -cf a.tar $f; tar -czf a.tgz $f; \
                         tar --zstd -cf a.tar.zst $f; cp a.zst no-ending.db; cat $f | zip -q - - | cat > piped.zip; \
                         tar -cf nested.tar a.gz; gzip -c a.zip > a.zip.gz";
const PACKED_FILES: [&str; 10] = [
    "a.gz",
    "a.zst",
    "a.zip",
    "a.tar",
    "a.tgz",
    "a.tar.zst",
    "no-ending.db",
    "piped.zip",
    "nested.tar",
    "a.zip.gz",
];

#[test]
fn an_etcd_snapshot_in_every_wrapping() {
    let home = Home::new();
    // The usual name, which is also that of a ZooKeeper snapshot.
    shell(&home, &format!("f=snapshot.db; cp $DATA/etcd/saved.db $f; {PACK_FILE}"));
    assert_same_as_plain(&home, "snapshot.db", &PACKED_FILES, "/sha256");
    shell(&home, "mkdir -p day/pki; cp snapshot.db day; echo x > day/pki/ca.crt; tar -czf day.tgz day");
    run(&home, &["inspect", "day.tgz"]).exits(0).prints(&["day/snapshot.db", "day/pki/ca.crt"]);
    assert!(
        verify(&home, "day.tgz")["unpacked"].as_str().is_some_and(|note| note.contains("day/pki/ca.crt"))
    );
}

#[test]
fn a_consul_snapshot_in_every_wrapping() {
    let home = Home::new();
    shell(&home, &format!("f=saved.snap; cp $DATA/consul/saved.snap $f; {PACK_FILE}"));
    assert_same_as_plain(&home, "saved.snap", &PACKED_FILES, "/snapshot/sha256");
    shell(&home, "chmod 644 a.zst");
    assert_eq!(
        verify(&home, "a.zst")["snapshot"]["readers"]["mode"],
        "0644",
        "not that of the unpacked copy"
    );
}

#[test]
fn files_of_zookeeper_in_every_wrapping() {
    let home = Home::new();
    shell(
        &home,
        "mkdir -p data/version-2; cp $DATA/zookeeper/log.1 $DATA/zookeeper/snapshot.8e data/version-2; \
         truncate -s 1M data/version-2/log.1; \
         tar -cSf sparse.tar data; tar -czf a.tgz -C data .; tar --zstd -cf a.tar.zst -C data/version-2 .; \
         zip -qr a.zip data; mkdir -p two/datalog/version-2; cp -r data two; \
         mv two/data/version-2/log.1 two/datalog/version-2; tar -czf two.tgz two; \
         zstd -q data/version-2/snapshot.8e -o snapshot.8e.zst; gzip -c data/version-2/snapshot.8e > nightly",
    );
    let archives = ["sparse.tar", "a.tgz", "a.tar.zst", "a.zip", "two.tgz"];
    assert_same_as_plain(&home, "data", &archives, "/start");
    let log = |path| run(&home, &["inspect", "--log", path]).exits(0).stdout;
    assert_eq!(log("two.tgz"), log("data"));
    for file in ["snapshot.8e.zst", "nightly"] {
        assert_eq!(verify(&home, file)["tree"]["nodes"], 145, "{file}");
    }
}

#[test]
fn a_data_directory_of_etcd_in_an_archive() {
    let home = Home::new();
    shell(&home, "cp $DATA/etcd/crash-term.tgz $DATA/etcd/torn-mid.tgz .; tar -xzf crash-term.tgz");
    let log = |path| run(&home, &["inspect", "--log", path]).exits(0).stdout;
    assert_eq!(log("crash-term.tgz"), log("crash-term"));
    let plain = run(&home, &["inspect", "--survivors", "crash-term"]).code;
    run(&home, &["inspect", "--survivors", "crash-term.tgz"]).exits(plain).prints(&["crash-term.tgz"]);
    run(&home, &["inspect", "torn-mid.tgz"]).exits(2).prints(&["torn-mid.tgz"]);
}

#[test]
fn what_cannot_be_read_gets_its_reason() {
    let home = Home::new();
    shell(
        &home,
        "cp $DATA/etcd/saved.db a.db; gzip -c a.db > a.gz; head -c -9 a.gz > cut.gz; head -c 30000 a.db | zstd -q > half.zst; \
         zip -q -P secret locked.zip a.db; cp a.db b.db; tar -cf two.tar a.db b.db; echo text | gzip > text.gz; \
         truncate -s 3G b.db; tar -cSf large.tar b.db; printf '\\3757zXZ\\0rest' > a.db.xz",
    );
    for (file, code, words) in [
        ("cut.gz", 2, "the file is cut"),
        ("locked.zip", 64, "password"),
        ("two.tar", 64, "several backups: a.db, b.db"),
        ("text.gz", 64, "a gzip file without a backup"),
        ("large.tar", 64, "larger than 2 GiB"),
        ("a.db.xz", 64, "an xz file"),
    ] {
        run(&home, &["snapshot", "verify", file]).exits(code).says(&[file, words]);
    }
    run(&home, &["snapshot", "verify", "half.zst"]).exits(2).prints(&["half.zst", "DAMAGED"]);
    shell(&home, "cp text.gz snapshot.8e.gz");
    run(&home, &["snapshot", "verify", "snapshot.8e.gz"]).exits(2).prints(&["ZooKeeper", "DAMAGED"]);
    let output = home.quorate().args(["inspect", "a.gz"]).env("TMPDIR", home.path("none")).output();
    CommandResult::new("inspect".into(), &output.expect("quorate starts")).exits(3).says(&["TMPDIR"]);
}

/// The command waits while its output is not read, so the signal finds the unpacked files.
#[test]
fn unpacked_files_are_removed_after_a_signal() {
    let home = Home::new();
    shell(&home, "mkdir scratch; cp $DATA/etcd/crash-term.tgz a.tgz");
    let is_empty = || fs::read_dir(home.path("scratch")).expect("listed").next().is_none();
    let is_unpacking = || {
        let mut dirs = fs::read_dir(home.path("scratch")).expect("listed").flatten();
        dirs.any(|dir| dir.path().join("backup-0").exists())
    };
    for signal in [Signal::INT, Signal::TERM, Signal::KILL] {
        let (_reader, writer) = rustix::pipe::pipe().expect("a pipe");
        let capacity = rustix::pipe::fcntl_getpipe_size(&writer).expect("a size");
        assert_eq!(rustix::io::write(&writer, &vec![0; capacity]), Ok(capacity));
        let mut command = home.quorate();
        command.args(["inspect", "--log", "a.tgz"]).env("TMPDIR", home.path("scratch"));
        let mut child = command.stdout(Stdio::from(writer)).spawn().expect("quorate starts");
        wait("it unpacks", is_unpacking);
        kill_process(Pid::from_child(&child), signal).expect("sent");
        assert_eq!(child.wait().expect("it ends").signal(), Some(signal.as_raw()));
        // After kill -9 another process removes them.
        assert!(signal == Signal::KILL || is_empty(), "{signal:?}");
        wait("the files are removed", is_empty);
    }
}
