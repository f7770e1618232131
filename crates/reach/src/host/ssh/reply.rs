//! Parses the output of the scripts. `None` means unexpected output.

use super::super::process::{self, Process, ProcessId};
use super::super::{FileKind, FileStat, locks, mounts};
use crate::procfs::{ProcessStat, find_effective_id};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};

/// `absent`, or `MODE(hex) SIZE UID GID DEVICE INODE SECONDS.NANOS`
pub(super) fn parse_stat(printed: &[u8]) -> Option<Option<FileStat>> {
    if printed == b"absent\n" {
        return Some(None);
    }
    let fields: Vec<&str> = std::str::from_utf8(printed).ok()?.split_whitespace().collect();
    let [mode, size, uid, gid, dev, ino, mtime] = fields.as_slice() else { return None };
    let raw = u32::from_str_radix(mode, 16).ok()?;
    let (seconds, nanos) = mtime.split_once('.')?;
    Some(Some(FileStat {
        kind: FileKind::from_mode(raw),
        size: size.parse().ok()?,
        mode: raw & 0o7777,
        uid: uid.parse().ok()?,
        gid: gid.parse().ok()?,
        dev: dev.parse().ok()?,
        ino: ino.parse().ok()?,
        mtime: jiff::Timestamp::new(seconds.parse().ok()?, nanos.parse().ok()?).ok()?,
    }))
}

/// Names, each ended by a NUL, in the order of their bytes.
pub(super) fn parse_names(printed: &[u8]) -> Vec<OsString> {
    let names = printed.split(|byte| *byte == 0).filter(|name| !name.is_empty());
    let mut names: Vec<OsString> = names.map(|name| OsString::from_vec(name.to_vec())).collect();
    names.sort();
    names
}

/// Parses `BLOCKS SIZE`.
pub(super) fn parse_free_space(printed: &[u8]) -> Option<u64> {
    let (blocks, size) = std::str::from_utf8(printed).ok()?.trim().split_once(' ')?;
    Some(blocks.parse::<u64>().ok()?.saturating_mul(size.parse().ok()?))
}

/// `sha256sum` prints a backslash first if it escaped the file name.
pub(super) fn parse_sha256(printed: &[u8]) -> Option<String> {
    let digest = printed.strip_prefix(b"\\").unwrap_or(printed).get(..64)?;
    let hex = digest.iter().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
    hex.then(|| String::from_utf8_lossy(digest).into_owned())
}

/// Parses `DEVICE\nDEVICE\nREAL\0REAL\0`, followed by `/proc/self/mountinfo`.
pub(super) fn parse_same_filesystem(printed: &[u8]) -> Option<bool> {
    let mut lines = printed.splitn(3, |byte| *byte == b'\n');
    let one = lines.next()?;
    let other = lines.next()?;
    let mut rest = lines.next()?.splitn(3, |byte| *byte == 0);
    let mut path = || Some(PathBuf::from(OsString::from_vec(rest.next()?.to_vec())));
    let a = path()?;
    let b = path()?;
    let info = rest.next()?;
    let id = |path: &Path| mounts::find_mount_id(info, path);
    Some(one == other && id(&a) == id(&b))
}

/// `DEVICE INODE\n`, then `/proc/locks`.
pub(super) fn parse_locked(printed: &[u8]) -> Option<bool> {
    let (dev, ino, table) = split_locks_reply(printed)?;
    Some(locks::is_exclusively_locked(table, dev, ino))
}

pub(super) fn parse_lock_holders(printed: &[u8]) -> Option<Vec<u32>> {
    let (dev, ino, table) = split_locks_reply(printed)?;
    Some(locks::exclusive_holders(table, dev, ino))
}

fn split_locks_reply(printed: &[u8]) -> Option<(u64, u64, &str)> {
    let (file, table) = std::str::from_utf8(printed).ok()?.split_once('\n')?;
    let (dev, ino) = file.split_once(' ')?;
    Some((dev.parse().ok()?, ino.parse().ok()?, table))
}

/// Parses a sequence of `/proc/PID/FILE\0PIECE\0`.
pub(super) fn parse_processes(printed: &[u8], prefixes: &[&str]) -> Vec<Process> {
    let mut records: BTreeMap<u32, ProcessFiles> = BTreeMap::new();
    let mut fields = printed.split(|byte| *byte == 0);
    while let (Some(path), Some(piece)) = (fields.next(), fields.next()) {
        let Some((pid, file)) = parse_proc_path(path) else { continue };
        let content = records.entry(pid).or_default().entry(file).or_default();
        content.extend_from_slice(piece);
        content.push(0);
    }
    records.into_iter().filter_map(|(pid, record)| build_process(pid, &record, prefixes)).collect()
}

/// The files of one process, a NUL after each piece.
type ProcessFiles = BTreeMap<String, Vec<u8>>;

fn parse_proc_path(path: &[u8]) -> Option<(u32, String)> {
    let (pid, file) = std::str::from_utf8(path).ok()?.strip_prefix("/proc/")?.split_once('/')?;
    Some((pid.parse().ok()?, file.to_owned()))
}

/// `None` for a kernel thread, and for a process that has exited in the meantime.
fn build_process(pid: u32, record: &ProcessFiles, prefixes: &[&str]) -> Option<Process> {
    let whole = |file: &str| record.get(file)?.strip_suffix(b"\0");
    let link = |file: &str| {
        let target = whole(file).filter(|target| !target.is_empty())?;
        Some(PathBuf::from(OsString::from_vec(target.to_vec())))
    };
    let stat = ProcessStat::parse(whole("stat")?).filter(|stat| stat.is_user_process())?;
    let cwd = link("cwd");
    let exe = link("exe");
    // Without a matching variable, grep prints nothing, as without permission. The same users can read `exe`.
    let environ = record.get("environ").map(Vec::as_slice).or(exe.as_ref().map(|_| &b""[..]));
    Some(Process {
        id: ProcessId { pid, start_ticks: stat.start_ticks },
        argv: process::split_arguments(record.get("cmdline").map_or(&[][..], Vec::as_slice)),
        env: if prefixes.is_empty() {
            Some(Vec::new())
        } else {
            environ.map(|environ| process::filter_variables(environ, prefixes))
        },
        uid: find_effective_id(whole("status")?, "Uid:")?,
        gid: find_effective_id(whole("status")?, "Gid:")?,
        cwd,
        exe,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_what_coreutils_print() {
        let stat = parse_stat(b"41ed 4096 1 2 65024 99 1700000000.123456789\n").flatten().expect("a stat");
        assert_eq!(super::parse_stat(b"absent\n"), Some(None));
        assert_eq!((stat.kind, stat.mode, stat.dev), (FileKind::Directory, 0o755, 65024));
        assert_eq!(stat.mtime.as_nanosecond(), 1_700_000_000_123_456_789);
        assert_eq!(parse_free_space(b"10 4096\n"), Some(40960));
        let digest_line = format!("\\{}  /a\\nb\n", "0a".repeat(32));
        assert_eq!(parse_sha256(digest_line.as_bytes()), Some("0a".repeat(32)));
        assert_eq!(parse_names(b"b\0a\nc\0"), ["a\nc", "b"]);
        for odd in [&b""[..], b"x", b"x y\n", b"\xff"] {
            assert!(
                super::parse_stat(odd).is_none()
                    && parse_free_space(odd).is_none()
                    && parse_sha256(odd).is_none()
            );
            assert!(
                parse_same_filesystem(odd).is_none()
                    && parse_locked(odd).is_none()
                    && parse_processes(odd, &[]).is_empty()
            );
        }
    }

    #[test]
    fn a_process_is_put_together_from_its_pieces() {
        let stat = "7 (a) b) S 1 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 55 0\n";
        let pieces = [
            ("stat", stat),
            ("status", "Name:\ta\nUid:\t1\t2\t3\t4\nGid:\t5\t6\t7\t8\n"),
            ("cmdline", "a"),
            ("cmdline", ""),
            ("cwd", ""),
            ("exe", "/bin/a\nb"),
        ];
        let text: String = pieces.iter().map(|(file, piece)| format!("/proc/7/{file}\0{piece}\0")).collect();
        let found = parse_processes(format!("{text}/proc/8/stat\0{stat}\0").as_bytes(), &["A_"]);
        assert_eq!(found.len(), 1, "the other one ended meanwhile");
        let process = &found[0];
        assert_eq!((process.id, process.uid, process.gid), (ProcessId { pid: 7, start_ticks: 55 }, 2, 6));
        assert_eq!(process.argv, ["a", ""]);
        assert_eq!((process.cwd.as_deref(), process.exe.as_deref()), (None, Some(Path::new("/bin/a\nb"))));
        assert_eq!(process.env, Some(Vec::new()), "readable, and none matched");
    }

    #[test]
    fn another_device_or_another_mount_is_not_the_same() {
        let table = "22 1 254:0 / / rw - ext4 x rw\n30 22 254:0 /b /b rw - ext4 x rw\n";
        let both =
            |one, other, a, b| parse_same_filesystem(format!("{one}\n{other}\n{a}\0{b}\0{table}").as_bytes());
        assert_eq!(both(1, 1, "/a", "/c\nd"), Some(true));
        assert_eq!(both(1, 2, "/a", "/c"), Some(false));
        assert_eq!(both(1, 1, "/a", "/b/x"), Some(false), "a bind mount");
    }
}
