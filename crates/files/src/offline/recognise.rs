//! Recognises the files at a path by their content.

use crate::facts::{BackendKind, ConsulLogStore};
use crate::failure::{Failure, FailureKind};
use crate::files::FileSource;
use crate::format::bbolt::{Cursor, Database};
use crate::format::consul::{RaftProduct, WAL_META_FILE, is_segment_name};
use crate::format::etcd::{has_digest, wal};
use crate::format::signature::{Packing, Signature};
use crate::format::source::{Source, printable_key};
use crate::format::zookeeper::FileName;
use crate::offline::{vault, zookeeper};
use std::io;
use std::path::{Path, PathBuf};

/// Files of etcd at a path. Links are not resolved.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EtcdPath {
    /// The directory `member` of a data directory.
    DataDirectory(PathBuf),
    /// A directory of log files.
    LogDirectory(PathBuf),
    /// A database followed by its digest.
    Snapshot(PathBuf),
    Database(PathBuf),
}

/// Why files are not read.
#[derive(Debug, thiserror::Error)]
pub enum Unrecognised {
    #[error("{path}: there is no such file or directory", path = .0.display())]
    Absent(PathBuf),
    #[error("{path}: {error}", path = .path.display())]
    Unreadable { path: PathBuf, error: io::Error },
    #[error("{path}: this is {what}", path = .path.display())]
    Other {
        path: PathBuf,
        what: String,
        /// What to give instead, if that is known.
        instead: Option<String>,
    },
}

impl From<Unrecognised> for Failure {
    fn from(error: Unrecognised) -> Self {
        match &error {
            Unrecognised::Absent(_) => Failure::usage(error.to_string()),
            Unrecognised::Unreadable { error: cause, .. } => {
                let failure = Failure::new(FailureKind::Undecided, error.to_string());
                match cause.kind() {
                    io::ErrorKind::PermissionDenied => {
                        failure.hint("run it as root, or as the user that the server runs as")
                    }
                    _ => failure,
                }
            }
            Unrecognised::Other { instead, .. } => {
                let failure = Failure::usage(error.to_string());
                match instead {
                    Some(instead) => failure.hint(format!("give {instead}")),
                    None => failure.hint(
                        "give a data directory, a directory of etcd's log files, a snapshot, or a database file",
                    ),
                }
            }
        }
    }
}

/// The system that wrote the files at a path, by their names and first bytes; `None` for etcd, or if it is unknown.
/// Nothing is unpacked: a gzip file of unknown content is left to the reader of Consul's snapshots.
pub fn detect_backend(path: &Path) -> Option<BackendKind> {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    if vault::find_data_dir(path).is_some() {
        return Some(BackendKind::Vault);
    }
    if path.is_dir() {
        let names = list_names(path).ok()?;
        return if is_zookeeper_dir(path, &names) {
            Some(BackendKind::Zookeeper)
        } else if is_consul_data_dir(path, &names) || is_consul_raft_dir(&names) {
            Some(BackendKind::Consul)
        } else {
            None
        };
    }
    let source = FileSource::open(path).ok()?;
    let head = read_head(&source).ok()?;
    match Signature::detect(&head) {
        Signature::ZookeeperSnapshot(_) | Signature::ZookeeperLog => Some(BackendKind::Zookeeper),
        Signature::Bbolt if crate::format::vault::is_database(&source) => Some(BackendKind::Vault),
        Signature::RaftSnapshot(RaftProduct::Vault) | Signature::RaftTar(RaftProduct::Vault) => {
            Some(BackendKind::Vault)
        }
        // Before the names: `snapshot.db` is also the name of a ZooKeeper snapshot, at zxid 0xdb.
        Signature::Bbolt => (name == "raft.db" || is_wal_file(name) || is_raft_log_store(&source))
            .then_some(BackendKind::Consul),
        signature if signature.is_other_product() => None,
        Signature::RaftSnapshot(_) | Signature::RaftTar(_) => Some(BackendKind::Consul),
        _ if matches!(FileName::parse(name), Some(FileName::Snapshot(..))) => Some(BackendKind::Zookeeper),
        Signature::Packed(Packing::Gzip) | Signature::DamagedGzip => Some(BackendKind::Consul),
        _ if looks_like_text(&head) && zookeeper::read_config_text(path).is_some() => {
            Some(BackendKind::Zookeeper)
        }
        _ if name == "state.bin" || name == "raft.db" || is_wal_file(name) => Some(BackendKind::Consul),
        _ => None,
    }
}

/// Recognises a file by its first bytes.
pub fn read_signature(path: &Path) -> io::Result<Signature> {
    Ok(Signature::detect(&read_head(&FileSource::open(path)?)?))
}

fn read_head(source: &FileSource) -> io::Result<Vec<u8>> {
    let mut head = vec![0; Signature::HEAD_BYTES];
    let read = source.read_at(0, &mut head)?;
    head.truncate(read);
    Ok(head)
}

fn is_zookeeper_dir(path: &Path, names: &[String]) -> bool {
    let has = |name: &str| names.iter().any(|there| there == name);
    let own = |name: &String| match FileName::parse(name) {
        Some(FileName::Snapshot(..)) => !matches!(read_signature(&path.join(name)), Ok(Signature::Bbolt)),
        // many programs have a log.1
        Some(FileName::Log(_)) => matches!(read_signature(&path.join(name)), Ok(Signature::ZookeeperLog)),
        None => name == "acceptedEpoch",
    };
    has("version-2") || names.iter().any(own)
}

fn is_consul_data_dir(path: &Path, names: &[String]) -> bool {
    let has = |name: &str| names.iter().any(|there| there == name);
    (has("raft") && (has("serf") || has_log(&path.join("raft")))) || has_log(path)
}

fn has_log(raft_dir: &Path) -> bool {
    ConsulLogStore::ALL.iter().any(|store| raft_dir.join(store.database_path()).exists())
}

fn is_wal_file(name: &str) -> bool {
    name == WAL_META_FILE || is_segment_name(name)
}

/// Vault and Nomad keep their directory `raft` as Consul does.
pub(super) fn refuse_other_products(path: &Path) -> Result<(), Unrecognised> {
    if vault::find_data_dir(path).is_some() {
        return Err(unexpected_content(path, "a data directory of Vault, or a part of one", None));
    }
    let full = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let raft_dir = full.ancestors().take(3).find(|dir| dir.ends_with("raft"));
    let mut servers = [full.join("server"), full.clone()]
        .into_iter()
        .chain(raft_dir.and_then(Path::parent).map(Path::to_owned));
    // Consul has no such file in `raft`, and calls that of its gossip local.snapshot.
    let is_nomad = |dir: PathBuf| {
        has_log(&dir.join("raft"))
            && ["raft/version", "serf/snapshot"].iter().any(|file| dir.join(file).is_file())
    };
    match servers.any(is_nomad) {
        true => {
            Err(unexpected_content(path, "the data of a Nomad server, which quorate does not read", None))
        }
        false => Ok(()),
    }
}

/// The directory `raft` of a Consul server, or a snapshot in it.
fn is_consul_raft_dir(names: &[String]) -> bool {
    let has = |name: &str| names.iter().any(|there| there == name);
    has("state.bin")
        || names.iter().any(|name| is_wal_file(name))
        || (has("snapshots") && (has("peers.info") || has("wal")))
}

/// Recognises files of etcd. Reads only their first bytes.
///
/// # Errors
/// These are other files; the error says which.
pub fn recognise_etcd_path(path: &Path) -> Result<EtcdPath, Unrecognised> {
    let about = path.metadata().map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => Unrecognised::Absent(path.to_owned()),
        _ => unreadable_path(path, error),
    })?;
    refuse_other_products(path)?;
    if about.is_dir() {
        recognise_directory(path)
    } else if about.is_file() {
        recognise_file(path)
    } else {
        Err(unexpected_content(path, "neither a file nor a directory", None))
    }
}

pub(super) fn unreadable_path(path: &Path, error: io::Error) -> Unrecognised {
    Unrecognised::Unreadable { path: path.to_owned(), error }
}

pub(super) fn unexpected_content(
    path: &Path,
    what: impl Into<String>,
    instead: Option<&str>,
) -> Unrecognised {
    Unrecognised::Other { path: path.to_owned(), what: what.into(), instead: instead.map(str::to_owned) }
}

fn recognise_directory(path: &Path) -> Result<EtcdPath, Unrecognised> {
    let names = list_names(path)?;
    let has = |name: &str| names.iter().any(|there| there == name);
    if has("member") && path.join("member").is_dir() {
        // An unreadable directory is not an empty one.
        let inside = self::list_names(&path.join("member"))?;
        if inside.iter().any(|name| name == "snap" || name == "wal") {
            return Ok(EtcdPath::DataDirectory(path.join("member")));
        }
        return Err(unexpected_content(
            path,
            "an etcd data directory with neither snap nor wal in its directory `member`",
            None,
        ));
    }
    if has("snap")
        && path.join("snap").is_dir()
        && (has("wal") || path.file_name().is_some_and(|n| n == "member"))
    {
        return Ok(EtcdPath::DataDirectory(path.to_owned()));
    }
    if names.iter().any(|name| wal::parse_segment_name(name).is_some()) {
        return Ok(EtcdPath::LogDirectory(path.to_owned()));
    }
    if is_zookeeper_dir(path, &names) {
        return Err(unexpected_content(path, "a ZooKeeper data directory, not an etcd data directory", None));
    }
    if is_consul_data_dir(path, &names) {
        return Err(unexpected_content(path, "a Consul data directory, not an etcd data directory", None));
    }
    if has("db") {
        let instead = "the data directory (two levels up), or the file db itself";
        return Err(unexpected_content(
            path,
            "the directory member/snap of an etcd data directory",
            Some(instead),
        ));
    }
    if names.is_empty() {
        return Err(unexpected_content(path, "an empty directory", None));
    }
    if names.iter().any(|name| has(&format!("{name}.json"))) {
        return Err(unexpected_content(path, "a directory of snapshots", Some("one of the snapshots in it")));
    }
    Err(unexpected_content(path, "a directory without files of etcd, ZooKeeper, Consul or Vault", None))
}

/// Names in a directory, without those that are not valid UTF-8.
pub(super) fn list_names(path: &Path) -> Result<Vec<String>, Unrecognised> {
    let entries = std::fs::read_dir(path).map_err(|error| unreadable_path(path, error))?;
    let mut names = Vec::new();
    for entry in entries {
        let entry = entry.map_err(|error| unreadable_path(path, error))?;
        names.extend(entry.file_name().into_string().ok());
    }
    Ok(names)
}

/// Bytes that tell text from other files.
const TEXT_HEAD_BYTES: usize = 512;

fn recognise_file(path: &Path) -> Result<EtcdPath, Unrecognised> {
    let source = FileSource::open(path).map_err(|error| unreadable_path(path, error))?;
    let head = &read_head(&source).map_err(|error| unreadable_path(path, error))?;
    let signature = Signature::detect(head);
    if head.is_empty() {
        return Err(unexpected_content(path, "an empty file", None));
    }
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    if wal::parse_segment_name(name).is_some() {
        let instead = "its directory, because a log is read as a whole";
        return Err(unexpected_content(path, "one file of an etcd write-ahead log", Some(instead)));
    }
    if let Some(what) = identify_foreign_file(signature, name) {
        return Err(unexpected_content(path, what, None));
    }
    let kind = || {
        if has_digest(source.len()) {
            EtcdPath::Snapshot(path.to_owned())
        } else {
            EtcdPath::Database(path.to_owned())
        }
    };
    match Database::open(&source) {
        Ok(database) => match identify_foreign_buckets(&database) {
            Some(what) => Err(unexpected_content(path, what, None)),
            None => Ok(kind()),
        },
        // Damaged, but still recognisable.
        Err(_) if signature == Signature::Bbolt || has_database_name(name) => Ok(kind()),
        Err(_) if head.iter().take(TEXT_HEAD_BYTES).all(|byte| *byte == 0) => {
            Err(unexpected_content(path, "a file that begins with zeros", None))
        }
        Err(_) if looks_like_text(head) => Err(unexpected_content(path, "a text file", None)),
        Err(_) => Err(unexpected_content(path, "a file in an unknown format", None)),
    }
}

/// Whether a file is a log store of HashiCorp's raft.
pub(super) fn is_raft_log_store(source: &FileSource) -> bool {
    let Ok(database) = Database::open(source) else { return false };
    let there = |name| Cursor::open_bucket(&database, name).is_ok_and(|bucket| bucket.is_some());
    there(b"logs") && there(b"conf")
}

/// Recognises files of other programs by their magic number.
fn identify_foreign_file(signature: Signature, name: &str) -> Option<String> {
    match signature {
        Signature::Unknown if name.ends_with(".snap") => {
            Some("a .snap file of raft; give its data directory".to_owned())
        }
        Signature::Bbolt | Signature::Empty | Signature::Unknown => None,
        Signature::Encrypted => Some(format!("{signature}: decrypt it first")),
        Signature::Unsupported(_) => {
            Some(format!("{signature}, which quorate does not read: unpack it first"))
        }
        _ => Some(signature.to_string()),
    }
}

/// Recognises a bbolt file of another program by its buckets. `None` for a database of etcd, or with unreadable buckets.
fn identify_foreign_buckets(database: &Database<'_>) -> Option<String> {
    let mut root = Cursor::open_root(database);
    let mut names: Vec<Vec<u8>> = Vec::new();
    while names.len() < 16 {
        match root.next() {
            Ok(Some(item)) if item.is_bucket => names.push(item.key.to_vec()),
            Ok(None) => break,
            // Records outside of every bucket: another page is in the place of the list.
            Ok(Some(_)) | Err(_) => return None,
        }
    }
    let has = |name: &[u8]| names.iter().any(|there| there == name);
    if has(b"key") || has(b"meta") || has(b"members") {
        return None;
    }
    if has(b"logs") && has(b"conf") {
        return Some("a raft.db of Consul (or another program with HashiCorp's raft)".to_owned());
    }
    let names: Vec<String> = names.iter().map(|name| printable_key(name)).collect();
    Some(match names.as_slice() {
        [] => "a bbolt database without buckets".to_owned(),
        names => format!("a bbolt database of another program, with the buckets {}", names.join(", ")),
    })
}

fn has_database_name(name: &str) -> bool {
    name == "db" || name.ends_with(".db")
}

fn looks_like_text(head: &[u8]) -> bool {
    let text = String::from_utf8_lossy(&head[..head.len().min(TEXT_HEAD_BYTES)]);
    let odd = text.chars().filter(|c| c.is_control() && !c.is_whitespace() || *c == '\u{fffd}').count();
    odd <= 1
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    fn recognition_error(path: &Path) -> String {
        recognise_etcd_path(path).expect_err("nothing that is read").to_string()
    }

    #[test]
    fn other_formats_are_named() {
        let folder = tempfile::tempdir().expect("a folder");
        let consul = [b"meta.json".to_vec(), vec![0; 248], b"ustar".to_vec(), vec![0; 250]].concat();
        let cases: [(&str, &[u8], &str); 10] = [
            ("a", b"", "an empty file"),
            ("b", b"ZKSN\0\0\0\x02", "a ZooKeeper snapshot"),
            ("c", b"ZKLG\0\0\0\x02", "a ZooKeeper transaction log"),
            ("d", b"\x1f\x8b\x08\0", "a damaged gzip file"),
            ("e", &consul, "an unpacked Consul snapshot"),
            ("f", b"name: value\nother: value\n", "a text file"),
            ("g", &[0; 4096], "begins with zeros"),
            ("h", b"\xde\xad\xbe\xef\x01\x02\xff", "unknown format"),
            ("0000000000000000-0000000000000000.wal", b"x", "one file of an etcd write-ahead log"),
            ("0000000000000002-0000000000000009.snap", b"x", "a .snap file of raft"),
        ];
        for (name, bytes, what) in cases {
            let path = folder.path().join(name);
            fs::write(&path, bytes).expect("written");
            assert!(recognition_error(&path).contains(what), "{name}: {}", recognition_error(&path));
        }
        assert!(recognition_error(&folder.path().join("none")).contains("no such file"));
    }

    #[test]
    fn directories_are_recognised() {
        let folder = tempfile::tempdir().expect("a folder");
        let make = |path: &str| {
            fs::create_dir_all(folder.path().join(path)).expect("made");
            folder.path().join(path)
        };
        let data = make("data/member/snap").join("../..");
        make("data/member/wal");
        assert_eq!(recognise_etcd_path(&data).expect("known"), EtcdPath::DataDirectory(data.join("member")));
        let member = folder.path().join("data/member");
        assert_eq!(recognise_etcd_path(&member).expect("known"), EtcdPath::DataDirectory(member.clone()));
        let log = make("log");
        fs::write(log.join("0000000000000000-0000000000000000.wal"), b"").expect("written");
        assert_eq!(recognise_etcd_path(&log).expect("known"), EtcdPath::LogDirectory(log));
        assert!(recognition_error(&make("empty")).contains("an empty directory"));
        make("zk/version-2");
        assert!(recognition_error(&folder.path().join("zk")).contains("ZooKeeper"));
        make("consul/raft");
        make("consul/serf");
        assert!(recognition_error(&folder.path().join("consul")).contains("Consul"));
        assert!(recognition_error(&make("x/y").join("..")).contains("without files of etcd"));
    }

    #[test]
    fn a_damaged_database_is_still_one() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("db");
        fs::write(&path, vec![7u8; 4096]).expect("written");
        assert_eq!(recognise_etcd_path(&path).expect("by its name"), EtcdPath::Database(path));
        let mut bytes = vec![0u8; 4096 + 32];
        bytes[16..20].copy_from_slice(&[0xed, 0xda, 0x0c, 0xed]);
        let path = folder.path().join("x");
        fs::write(&path, bytes).expect("written");
        assert_eq!(recognise_etcd_path(&path).expect("by its magic"), EtcdPath::Snapshot(path));
    }
}
