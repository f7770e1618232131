//! How the Secrets of Kubernetes are stored at the last revision of a database, whose rows also have the old revisions.

use crate::facts::ResourceStorage;
use crate::format::etcd::{Row, RowChange};
use crate::format::kubernetes::{REGISTRY_PREFIXES, ValueEncoding, count_value, detect_encoding};
use std::collections::HashMap;
use std::hash::BuildHasher;

/// This many secrets take about 15 MB.
const MAX_SECRETS: usize = 100_000;

#[derive(Default)]
pub(super) struct CurrentSecrets {
    /// By a hash of the key, whose length has no limit.
    encodings: HashMap<u64, ValueEncoding>,
    has_too_many: bool,
}

impl CurrentSecrets {
    /// Rows must come in the order of their revisions.
    pub(super) fn apply_row(&mut self, row: &Row<'_>) {
        match row.change {
            RowChange::Put(kv) => self.apply_change(kv.key, Some(kv.value)),
            RowChange::Delete(key) => self.apply_change(key, None),
            RowChange::Bump => {}
        }
    }

    /// Without a value, the key is deleted.
    fn apply_change(&mut self, key: &[u8], value: Option<&[u8]>) {
        let mut paths = REGISTRY_PREFIXES.iter().filter_map(|prefix| key.strip_prefix(prefix.as_bytes()));
        if self.has_too_many || !paths.any(|path| path.starts_with(b"secrets/")) {
            return;
        }
        let hash = self.encodings.hasher().hash_one(key);
        match value {
            Some(value) => self.encodings.insert(hash, detect_encoding(value)),
            None => self.encodings.remove(&hash),
        };
        self.has_too_many = self.encodings.len() > MAX_SECRETS;
    }

    /// `None` if there were too many to follow.
    pub(super) fn count(self) -> Option<ResourceStorage> {
        let mut storage =
            ResourceStorage { total: self.encodings.len() as u64, ..ResourceStorage::default() };
        self.encodings.into_values().for_each(|encoding| count_value(&mut storage, encoding));
        (!self.has_too_many).then_some(storage)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_last_revision_of_a_secret_counts() {
        let (plain, encrypted) = (b"k8s\0secret".as_slice(), b"k8s:enc:secretbox:v1:k1:data".as_slice());
        let mut secrets = CurrentSecrets::default();
        for (key, value) in [
            ("/registry/secrets/a/rewritten", Some(plain)),
            ("/registry/secrets/a/deleted", Some(plain)),
            ("/registry/secrets/a/left", Some(plain)),
            ("/registry/pods/a/other", Some(plain)),
            ("/registry/secrets/a/rewritten", Some(encrypted)),
            ("/registry/secrets/a/deleted", None),
        ] {
            secrets.apply_change(key.as_bytes(), value);
        }
        let storage = secrets.count().expect("few secrets");
        assert_eq!((storage.total, storage.plaintext), (2, 1));
        assert_eq!(storage.encrypted, [("secretbox:v1:k1".to_owned(), 1)].into());
    }
}
