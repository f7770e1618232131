//! What the key-value store of a snapshot holds: amounts by prefix, private keys among the values, and whether Vault keeps
//! its data there. Values are searched but not kept.

use crate::facts::{ConsulKeys, ConsulPrefix, ConsulVaultStorage};
use crate::format::source::printable_key;
use memchr::memmem;
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// Prefixes counted by name; keys of further ones are counted together under [`OTHER`].
const MAX_PREFIXES: usize = 4096;
/// Name under which keys of further prefixes are counted.
pub(super) const OTHER_PREFIX: &str = "(other)";
/// Bytes of a prefix's name that are kept.
const MAX_PREFIX_BYTES: usize = 256;
/// Names of keys that are given as examples.
const MAX_EXAMPLES: usize = 8;
/// Possible Vault prefixes that are tracked.
const MAX_VAULT_CANDIDATES: usize = 64;

/// The store, counted while it is read.
#[derive(Debug, Default)]
pub(super) struct KeyTotals {
    /// The totals; its `prefixes` are filled at the end.
    facts: ConsulKeys,
    prefixes: HashMap<Vec<u8>, ConsulPrefix>,
    other: ConsulPrefix,
    vaults: BTreeMap<Vec<u8>, VaultCandidate>,
}

#[derive(Debug, Default)]
struct VaultCandidate {
    keys: u64,
    core: BTreeSet<&'static str>,
    /// Whether there is a key that only an initialised Vault writes.
    initialised: bool,
}

/// Keys below `core/` by which Vault is known (hashicorp/vault, vault/barrier.go, seal.go, mount.go, auth.go, audit.go).
const VAULT_CORE_KEYS: [&str; 14] = [
    "keyring",
    "seal-config",
    "master",
    "shamir-kek",
    "mounts",
    "auth",
    "audit",
    "local-mounts",
    "local-auth",
    "local-audit",
    "recovery-config",
    "hsm/barrier-unseal-keys",
    "wrapping/jwtkey",
    "cluster/local/info",
];

/// Without these entries, no unseal key opens the Vault.
const UNSEAL_KEYS: [&str; 2] = ["keyring", "seal-config"];

/// So many of [`CORE`] below one prefix are Vault's, whatever the prefix is called.
const MIN_CORE_KEYS: usize = 3;

impl KeyTotals {
    /// Counts a key whose record has so many bytes.
    pub(super) fn count_key(&mut self, key: &[u8], bytes: u64) {
        self.facts.count += 1;
        self.facts.bytes += bytes;
        let prefix = key_prefix(key);
        if let Some(totals) = self.prefixes.get_mut(prefix) {
            add_totals(totals, ConsulPrefix { count: 1, bytes });
        } else if self.prefixes.len() >= MAX_PREFIXES {
            add_totals(&mut self.other, ConsulPrefix { count: 1, bytes });
        } else {
            self.prefixes.insert(prefix.to_vec(), ConsulPrefix { count: 1, bytes });
        }
        self.count_vault_key(key);
    }

    /// Counts a private key in the value of a key.
    pub(super) fn count_private_key(&mut self, key: &[u8]) {
        self.facts.private_keys += 1;
        if self.facts.private_key_names.len() < MAX_EXAMPLES {
            self.facts.private_key_names.push(printable_key(key));
        }
    }

    /// The totals, by prefix too.
    pub(super) fn into_facts(mut self) -> ConsulKeys {
        // Prefixes that are not UTF-8 may have the same text.
        for (prefix, totals) in self.prefixes {
            let name = String::from_utf8_lossy(&prefix).into_owned();
            add_totals(self.facts.prefixes.entry(name).or_default(), totals);
        }
        if self.other.count > 0 {
            add_totals(self.facts.prefixes.entry(OTHER_PREFIX.to_owned()).or_default(), self.other);
        }
        self.facts
    }

    /// Prefixes that hold the data of an initialised Vault.
    pub(super) fn find_vaults(&self) -> Vec<ConsulVaultStorage> {
        let mut found = Vec::new();
        for (prefix, candidate) in &self.vaults {
            let named = prefix == b"vault/" || prefix.ends_with(b"/vault/");
            if candidate.core.len() < MIN_CORE_KEYS && !(named && candidate.initialised) {
                continue;
            }
            let missing = UNSEAL_KEYS.iter().filter(|name| !candidate.core.contains(*name));
            found.push(ConsulVaultStorage {
                prefix: String::from_utf8_lossy(prefix).into_owned(),
                keys: candidate.keys,
                missing: missing.map(|name| format!("core/{name}")).collect(),
            });
        }
        found
    }

    /// Vault's keys are `PREFIX/core/…`, `PREFIX/sys/…` and `PREFIX/logical/…`.
    fn count_vault_key(&mut self, key: &[u8]) {
        let begin = &key[..key.len().min(MAX_PREFIX_BYTES)];
        let parts: [&[u8]; 3] = [b"/core/", b"/sys/", b"/logical/"];
        let found = parts.iter().filter_map(|part| Some((memmem::find(begin, part)?, *part)));
        let Some((at, part)) = found.min() else { return };
        let prefix = &key[..=at];
        let rest = &key[at + part.len()..];
        if !self.vaults.contains_key(prefix) && self.vaults.len() >= MAX_VAULT_CANDIDATES {
            return;
        }
        let candidate = self.vaults.entry(prefix.to_vec()).or_default();
        candidate.keys += 1;
        if part == b"/core/" {
            candidate.core.extend(VAULT_CORE_KEYS.iter().find(|name| name.as_bytes() == rest));
        }
        candidate.initialised |= part != b"/core/" || !candidate.core.is_empty();
    }
}

fn add_totals(totals: &mut ConsulPrefix, more: ConsulPrefix) {
    totals.count += more.count;
    totals.bytes += more.bytes;
}

/// The part before the second `/`.
fn key_prefix(key: &[u8]) -> &[u8] {
    let mut slashes = key.iter().enumerate().filter(|(_, byte)| **byte == b'/').map(|(at, _)| at);
    let end = slashes.nth(1).unwrap_or(key.len());
    &key[..end.min(MAX_PREFIX_BYTES)]
}

/// Searches for a private key in PEM in data that arrive in pieces.
#[derive(Debug, Default)]
pub(super) struct PemSearch {
    /// The end of the previous pieces, followed by the next piece.
    window: Vec<u8>,
    pub(super) found: bool,
}

/// How a private key is called; `ENCRYPTED` before it means that it needs a password.
const PEM_LABEL_END: &[u8] = b"PRIVATE KEY-----";
const PEM_BEGIN: &[u8] = b"-----BEGIN ";
/// The longest name of a kind of key between the two.
const MAX_KEY_TYPE_BYTES: usize = 16;
const OVERLAP_BYTES: usize = PEM_LABEL_END.len() + PEM_BEGIN.len() + MAX_KEY_TYPE_BYTES;

impl PemSearch {
    /// Looks at the next piece.
    pub(super) fn search_piece(&mut self, piece: &[u8]) {
        if self.found {
            return;
        }
        self.window.extend_from_slice(piece);
        self.found = memmem::find_iter(&self.window, PEM_LABEL_END)
            .any(|at| ends_in_unencrypted_header(&self.window[..at]));
        let old = self.window.len().saturating_sub(OVERLAP_BYTES);
        self.window.drain(..old);
    }
}

fn ends_in_unencrypted_header(before: &[u8]) -> bool {
    let before = &before[before.len().saturating_sub(PEM_BEGIN.len() + MAX_KEY_TYPE_BYTES)..];
    memmem::rfind(before, PEM_BEGIN).is_some_and(|at| {
        let kind = &before[at + PEM_BEGIN.len()..];
        kind != b"ENCRYPTED " && kind.iter().all(|byte| byte.is_ascii_uppercase() || *byte == b' ')
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn count_keys(keys: &[&str]) -> KeyTotals {
        let mut counted = KeyTotals::default();
        keys.iter().for_each(|key| counted.count_key(key.as_bytes(), 10));
        counted
    }

    /// As strings.Split and strings.Join of Go make them with a depth of 2.
    #[test]
    fn prefixes_are_those_of_consul() {
        let cases = [
            ("a", "a"),
            ("a/", "a/"),
            ("a/b", "a/b"),
            ("a/b/c", "a/b"),
            ("/a/b", "/a"),
            ("//", "/"),
            ("", ""),
        ];
        for (key, prefix) in cases {
            assert_eq!(key_prefix(key.as_bytes()), prefix.as_bytes(), "{key}");
        }
        let mut keys = count_keys(&["a/b/1", "a/b/2", "c"]);
        (0..5000).for_each(|n| keys.count_key(format!("{n}").as_bytes(), 1));
        let facts = keys.into_facts();
        assert_eq!(facts.prefixes["a/b"], ConsulPrefix { count: 2, bytes: 20 });
        assert_eq!(facts.prefixes.len(), MAX_PREFIXES + 1);
        assert_eq!(facts.prefixes[OTHER_PREFIX].count, 5000 - (MAX_PREFIXES as u64 - 2));
        assert_eq!(facts.prefixes.values().map(|totals| totals.count).sum::<u64>(), facts.count);
    }

    #[test]
    fn vault_is_recognised_by_its_keys() {
        let whole = count_keys(&[
            "vault/core/keyring",
            "vault/core/seal-config",
            "vault/logical/a/b",
            "vault/sys/policy/x",
        ]);
        let vault = |prefix: &str, keys, missing: &[&str]| ConsulVaultStorage {
            prefix: prefix.into(),
            keys,
            missing: missing.iter().map(|name| (*name).to_owned()).collect(),
        };
        assert_eq!(whole.find_vaults(), [vault("vault/", 4, &[])]);
        let cut = count_keys(&["vault/core/seal-config", "vault/logical/a/b"]);
        assert_eq!(cut.find_vaults(), [vault("vault/", 2, &["core/keyring"])]);
        let elsewhere =
            count_keys(&["x/y/core/mounts", "x/y/core/auth", "x/y/core/audit", "x/y/sys/token/1"]);
        assert_eq!(elsewhere.find_vaults(), [vault("x/y/", 4, &["core/keyring", "core/seal-config"])]);
        assert!(count_keys(&["app/core/auth", "app/sys/x", "core/keyring"]).find_vaults().is_empty());
        assert!(
            count_keys(&["vault/core/lock", "vault/core/leader/1"]).find_vaults().is_empty(),
            "not initialised yet"
        );
        let many: Vec<String> = (0..1000).map(|n| format!("{n}/core/x")).collect();
        assert_eq!(
            count_keys(&many.iter().map(String::as_str).collect::<Vec<_>>()).vaults.len(),
            MAX_VAULT_CANDIDATES
        );
    }

    #[test]
    fn private_keys_are_found_wherever_pieces_end() {
        let found = |text: &str, size: usize| {
            let mut search = PemSearch::default();
            text.as_bytes().chunks(size).for_each(|piece| search.search_piece(piece));
            search.found
        };
        for size in 1..100 {
            for kind in ["", "RSA ", "EC ", "OPENSSH "] {
                let text = format!("{}-----BEGIN {kind}PRIVATE KEY-----\nMII", "x".repeat(50));
                assert!(found(&text, size), "{kind} in pieces of {size}");
            }
            for other in [
                "-----BEGIN ENCRYPTED PRIVATE KEY-----",
                "-----BEGIN CERTIFICATE-----",
                "the words PRIVATE KEY----- alone",
                "-----BEGIN notes on a PRIVATE KEY-----",
            ] {
                assert!(!found(other, size), "{other} in pieces of {size}");
            }
        }
    }
}
