//! Whether the reader of a backup that quorate does not encrypt learns secrets. Only two kinds of data are known to be closed: a
//! snapshot of Vault, which is sealed, and an etcd that has nothing but Kubernetes with encrypted Secrets. Any other value may be a
//! password.

use crate::facts::{BackendKind, ConsulSecrets};
use crate::files::FileSource;
use crate::format::bbolt::Database;
use crate::format::consul::read_archive;
use crate::format::etcd::{RowChange, summarize_database};
use crate::format::kubernetes::{REGISTRY_PREFIXES, ValueEncoding, detect_encoding, resource_path};
use crate::format::source::Source;
use crate::target::Target;
use crate::value::format_count;
use std::io;
use std::path::Path;

/// The keys that kube-apiserver and quorate keep beside the objects of Kubernetes. They have no secret.
const BOOKKEEPING: [&[u8]; 3] = [b"compact_rev_key", b"quorate.lock/", b"quorate.upkeep"];

/// How an unencrypted Secret begins, in protobuf and in JSON.
const SECRET_HEADERS: [&[u8]; 2] =
    [b"k8s\0\n\x0c\n\x02v1\x12\x06Secret", br#"{"kind":"Secret","apiVersion":"v1""#];

const READ_BYTES: usize = 1 << 20;

/// Why a backup has readable secrets, or may have. Its text is a clause.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PlainSecrets {
    /// The count includes old revisions.
    #[error("the snapshot has {} of Kubernetes Secrets without encryption", format_count(*.0, "version"))]
    KubernetesSecrets(u64),
    #[error(
        "the free pages of the snapshot still have Kubernetes Secrets without encryption, until a defragmentation"
    )]
    RemainsOfSecrets,
    #[error("the snapshot has the password hashes of {}", format_count(*.0, "user"))]
    PasswordHashes(u64),
    #[error(
        "the snapshot has {} and {} of the mesh CA, and all values",
        format_count(.0.acl_tokens, "ACL token"),
        format_count(.0.ca_private_keys + .0.ca_credentials, "key")
    )]
    Consul(ConsulSecrets),
    #[error(
        "the backup has every value as clients wrote it, and quorate cannot tell which values are secret"
    )]
    UnknownValues,
    #[error(
        "a shipper uploads each value as clients write it, and quorate cannot tell which values will be secret"
    )]
    FutureValues,
    #[error("quorate could not search the snapshot for secrets")]
    Unread,
}

impl PlainSecrets {
    /// For a shipper, whose data does not exist yet.
    pub fn find_in_changes(backend: BackendKind) -> Option<PlainSecrets> {
        match backend {
            BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Consul => {
                Some(PlainSecrets::FutureValues)
            }
            BackendKind::Vault => None,
        }
    }

    /// Reads a verified snapshot of `cluster`.
    pub fn find_in_snapshot(path: &Path, cluster: &Target) -> Option<PlainSecrets> {
        let search = |find: &dyn Fn(&FileSource) -> Option<PlainSecrets>| match FileSource::open(path) {
            Ok(source) => find(&source),
            Err(_) => Some(PlainSecrets::Unread),
        };
        match cluster.backend {
            BackendKind::Etcd => search(&|source| search_etcd(source, cluster.kubernetes_prefix.as_deref())),
            BackendKind::Consul => search(&|source| Some(search_consul(source))),
            BackendKind::Zookeeper => Some(PlainSecrets::UnknownValues),
            BackendKind::Vault => None,
        }
    }
}

fn search_consul(source: &FileSource) -> PlainSecrets {
    match read_archive(source).map(|contents| contents.facts.secrets) {
        Ok(secrets) if secrets.acl_tokens + secrets.ca_private_keys + secrets.ca_credentials > 0 => {
            PlainSecrets::Consul(secrets)
        }
        Ok(_) => PlainSecrets::UnknownValues,
        Err(_) => PlainSecrets::Unread,
    }
}

fn search_etcd(source: &FileSource, kubernetes_prefix: Option<&str>) -> Option<PlainSecrets> {
    let Ok(database) = Database::open(source) else { return Some(PlainSecrets::Unread) };
    let mut values = EtcdValues::default();
    let summary = summarize_database(&database, &mut |row| {
        if let RowChange::Put(put) = row.change {
            values.count(put.key, put.value, kubernetes_prefix);
        }
    });
    values.judge(summary.records.auth.users.len() as u64).or_else(|| match has_secret_header(source) {
        Ok(is_found) => is_found.then_some(PlainSecrets::RemainsOfSecrets),
        Err(_) => Some(PlainSecrets::Unread),
    })
}

/// Numbers of stored revisions.
#[derive(Debug, Default)]
struct EtcdValues {
    plain_secrets: u64,
    encrypted_secrets: u64,
    outside_kubernetes: u64,
}

impl EtcdValues {
    fn count(&mut self, key: &[u8], value: &[u8], kubernetes_prefix: Option<&str>) {
        let mut prefixes = kubernetes_prefix.into_iter().chain(REGISTRY_PREFIXES);
        match prefixes.find_map(|prefix| key.strip_prefix(prefix.as_bytes())) {
            Some(path) if resource_path(path) == Some(b"secrets".as_slice()) => {
                match detect_encoding(value) {
                    ValueEncoding::Encrypted(_) => self.encrypted_secrets += 1,
                    ValueEncoding::Plaintext | ValueEncoding::Unrecognised => self.plain_secrets += 1,
                }
            }
            Some(_) => {}
            None if BOOKKEEPING.iter().any(|own| key.starts_with(own)) => {}
            None => self.outside_kubernetes += 1,
        }
    }

    /// An etcd without any Secret counts as readable: its first backup would pass, and the timer would fail once it has data.
    fn judge(&self, users: u64) -> Option<PlainSecrets> {
        if self.plain_secrets > 0 {
            Some(PlainSecrets::KubernetesSecrets(self.plain_secrets))
        } else if self.outside_kubernetes > 0 || self.encrypted_secrets == 0 {
            Some(PlainSecrets::UnknownValues)
        } else {
            (users > 0).then_some(PlainSecrets::PasswordHashes(users))
        }
    }
}

/// Searches the whole file. A snapshot also has the free pages, in which Secrets outlive the switch to encryption.
fn has_secret_header(source: &(impl Source + ?Sized)) -> io::Result<bool> {
    let overlap = SECRET_HEADERS.into_iter().map(<[u8]>::len).max().unwrap_or_default();
    let mut window = Vec::new();
    let mut offset: u64 = 0;
    loop {
        window.drain(..window.len().saturating_sub(overlap));
        let kept = window.len();
        window.resize(kept + READ_BYTES, 0);
        let read = source.read_at(offset, &mut window[kept..])?;
        window.truncate(kept + read);
        offset += read as u64;
        let is_found = SECRET_HEADERS.iter().any(|header| memchr::memmem::find(&window, header).is_some());
        if is_found || read == 0 {
            return Ok(is_found);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ENCRYPTED: (&str, &str) = ("/registry/secrets/shop/db", "k8s:enc:aescbc:v1:key1:x");

    fn judge(rows: &[(&str, &str)], kubernetes_prefix: Option<&str>, users: u64) -> Option<PlainSecrets> {
        let mut values = EtcdValues::default();
        for (key, value) in rows {
            values.count(key.as_bytes(), value.as_bytes(), kubernetes_prefix);
        }
        values.judge(users)
    }

    #[test]
    fn etcd_is_closed_only_with_nothing_but_kubernetes_and_encrypted_secrets() {
        let closed = [
            ENCRYPTED,
            ("/registry/pods/shop/a", "k8s\0"),
            ("compact_rev_key", "7"),
            ("quorate.lock/epoch", "1"),
        ];
        assert_eq!(judge(&closed, None, 0), None);
        assert_eq!(judge(&closed, None, 2), Some(PlainSecrets::PasswordHashes(2)));
        for value in ["k8s\0old", "unrecognised"] {
            assert_eq!(
                judge(&[(ENCRYPTED.0, value), ENCRYPTED], None, 0),
                Some(PlainSecrets::KubernetesSecrets(1))
            );
        }
        assert_eq!(judge(&[ENCRYPTED, ("/app/password", "x")], None, 0), Some(PlainSecrets::UnknownValues));
        assert_eq!(judge(&[], None, 0), Some(PlainSecrets::UnknownValues));
        let moved = [("/shop/secrets/shop/db", ENCRYPTED.1)];
        assert_eq!(judge(&moved, Some("/shop/"), 0), None);
        assert_eq!(judge(&moved, None, 0), Some(PlainSecrets::UnknownValues));
    }

    #[test]
    fn a_secret_is_found_also_where_two_reads_meet() {
        let mut file = vec![0; 2 * READ_BYTES];
        assert!(!has_secret_header(file.as_slice()).expect("read"));
        file.splice(READ_BYTES - 5..READ_BYTES - 5, SECRET_HEADERS[0].iter().copied());
        assert!(has_secret_header(file.as_slice()).expect("read"));
    }

    #[test]
    fn each_system_is_judged_by_its_snapshot() {
        let data = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/data");
        let find = |backend, file| {
            PlainSecrets::find_in_snapshot(&data.join(file), &Target::new("c".into(), backend, Vec::new()))
        };
        assert_eq!(find(BackendKind::Vault, "consul/vault.snap"), None);
        assert!(matches!(find(BackendKind::Consul, "consul/saved.snap"), Some(PlainSecrets::Consul(_))));
        assert_eq!(find(BackendKind::Etcd, "etcd/saved.db"), Some(PlainSecrets::KubernetesSecrets(10)));
        assert_eq!(find(BackendKind::Zookeeper, "zookeeper"), Some(PlainSecrets::UnknownValues));
        for backend in [BackendKind::Etcd, BackendKind::Consul] {
            assert_eq!(find(backend, "etcd/README.md"), Some(PlainSecrets::Unread));
        }
    }
}
