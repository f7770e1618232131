//! Recognises applications by their keys, below any prefix, in bounded memory. A name that anybody might use counts only with
//! the value that the application gives it.

use crate::facts::{Application, ApplicationKeys};

/// The limit of prefixes for each signature. Further prefixes are ignored.
const MAX_PREFIXES: usize = 1024;
const MAX_PREFIX_BYTES: usize = 1024;

/// What the beginning of a value looks like.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum ValueShape {
    /// The identifier of a PostgreSQL cluster: a decimal number whose upper 32 bits are the time of its `initdb`.
    SystemIdentifier,
    PatroniStatus,
    LedgerLayout,
    #[default]
    Other,
}

impl ValueShape {
    pub(super) fn classify(value: &[u8]) -> ValueShape {
        match value {
            // This matches identifiers from 2006 on. A time in nanoseconds has 19 digits too, but begins with 1 or 2.
            [b'5'..=b'9', rest @ ..] if rest.len() == 18 && rest.iter().all(u8::is_ascii_digit) => {
                ValueShape::SystemIdentifier
            }
            [b'{', rest @ ..] if rest.starts_with(b"\"optime\":") => ValueShape::PatroniStatus,
            [b'2', rest @ ..] if rest.starts_with(b"\norg.apache.bookkeeper.") => ValueShape::LedgerLayout,
            _ => ValueShape::Other,
        }
    }
}

/// Keys that an application creates at its first start, and that outlast its sessions.
struct Signature {
    application: Application,
    /// At most 8, each with the value that it must have.
    keys: &'static [(&'static str, Option<ValueShape>)],
    /// How many of them must be below one prefix.
    needed: u32,
}

const SIGNATURES: &[Signature] = &[
    Signature {
        application: Application::Kafka,
        keys: &[
            ("brokers/seqid", None),
            ("controller_epoch", None),
            ("isr_change_notification", None),
            ("latest_producer_id_block", None),
        ],
        needed: 3,
    },
    // BookKeeper on ZooKeeper. The layout can name a class of another project, such as Pulsar.
    Signature {
        application: Application::BookKeeper,
        keys: &[("LAYOUT", None), ("INSTANCEID", None), ("available/readonly", None)],
        needed: 3,
    },
    // BookKeeper on etcd.
    Signature {
        application: Application::BookKeeper,
        keys: &[("layout", Some(ValueShape::LedgerLayout))],
        needed: 1,
    },
    Signature {
        application: Application::Solr,
        keys: &[
            ("live_nodes", None),
            ("overseer_elect/election", None),
            ("overseer/queue", None),
            ("aliases.json", None),
        ],
        needed: 3,
    },
    Signature {
        application: Application::HBase,
        keys: &[("hbaseid", None), ("backup-masters", None), ("splitWAL", None), ("draining", None)],
        needed: 3,
    },
    Signature {
        application: Application::Patroni,
        keys: &[
            ("initialize", Some(ValueShape::SystemIdentifier)),
            ("status", Some(ValueShape::PatroniStatus)),
            // Older versions have it instead of `status`.
            ("optime/leader", None),
        ],
        needed: 2,
    },
    Signature {
        application: Application::Vault,
        keys: &[
            ("core/keyring", None),
            ("core/seal-config", None),
            ("core/local-mounts", None),
            ("core/wrapping/jwtkey", None),
            // Vault's keys have these names on ZooKeeper.
            ("core/_keyring", None),
            ("core/_seal-config", None),
            ("core/_local-mounts", None),
            ("core/wrapping/_jwtkey", None),
        ],
        needed: 2,
    },
    Signature {
        application: Application::Kubernetes,
        keys: &[
            ("namespaces/kube-system", None),
            ("ranges/servicenodeports", None),
            ("services/specs/default/kubernetes", None),
            ("apiregistration.k8s.io/apiservices/v1.", None),
        ],
        needed: 3,
    },
];

const ENDING_SLOTS: usize = 4096;

/// For each value of [`hash_ending`], whether a key of a signature can have that ending. Nearly all other keys cost only this look-up.
static ENDINGS: [bool; ENDING_SLOTS] = {
    let mut endings = [false; ENDING_SLOTS];
    let mut signatures = SIGNATURES;
    while let [signature, later @ ..] = signatures {
        assert!(signature.keys.len() <= 8);
        let mut keys = signature.keys;
        while let [(name, _), more @ ..] = keys {
            endings[hash_ending(name.as_bytes())] = true;
            keys = more;
        }
        signatures = later;
    }
    endings
};

const fn hash_ending(key: &[u8]) -> usize {
    match key {
        [.., before, last] => (*before as usize * 64 + *last as usize) % ENDING_SLOTS,
        _ => 0,
    }
}

/// `value` is `None` if the key is deleted.
pub fn note_key(seen: &mut ApplicationKeys, key: &[u8], value: Option<ValueShape>) {
    if !ENDINGS[hash_ending(key)] {
        return;
    }
    for (index, signature) in SIGNATURES.iter().enumerate() {
        for (bit, (name, wanted)) in signature.keys.iter().enumerate() {
            let Some(prefix @ ([] | [.., b'/'])) = key.strip_suffix(name.as_bytes()) else { continue };
            let counts = value.is_some() && (wanted.is_none() || *wanted == value);
            let prefixes = seen.0.entry(index).or_default();
            if let Some(bits) = prefixes.get_mut(prefix) {
                *bits = if counts { *bits | (1 << bit) } else { *bits & !(1 << bit) };
                if *bits == 0 {
                    prefixes.remove(prefix);
                }
            } else if counts && prefixes.len() < MAX_PREFIXES && prefix.len() <= MAX_PREFIX_BYTES {
                prefixes.insert(prefix.to_vec(), 1 << bit);
            }
        }
    }
}

/// Every key that begins with `start` is deleted.
pub(super) fn forget_tree(seen: &mut ApplicationKeys, start: &[u8]) {
    for (index, prefixes) in &mut seen.0 {
        prefixes.retain(|prefix, bits| {
            let Some(rest) = start.strip_prefix(prefix.as_slice()) else { return !prefix.starts_with(start) };
            for (bit, (name, _)) in SIGNATURES[*index].keys.iter().enumerate() {
                if name.as_bytes().starts_with(rest) {
                    *bits &= !(1 << bit);
                }
            }
            *bits != 0
        });
    }
}

/// Each with its prefix.
pub fn list_applications(seen: &ApplicationKeys) -> impl Iterator<Item = (Application, &[u8])> {
    seen.0.iter().flat_map(|(index, prefixes)| {
        let Signature { application, needed, .. } = SIGNATURES[*index];
        let complete = prefixes.iter().filter(move |(_, bits)| bits.count_ones() >= needed);
        complete.map(move |(prefix, _)| (application, prefix.as_slice()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const PATRONI: &str = "initialize=7312345678901234567 status={\"optime\":50331648}";
    const VAULT: &str = "core/keyring core/seal-config";

    fn put(seen: &mut ApplicationKeys, prefix: &str, pairs: &str) {
        for pair in pairs.split(' ') {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            note_key(
                seen,
                format!("{prefix}{name}").as_bytes(),
                Some(ValueShape::classify(value.as_bytes())),
            );
        }
    }

    fn list(seen: &ApplicationKeys) -> Vec<String> {
        list_applications(seen)
            .map(|(one, prefix)| format!("{} {}", one.name(), prefix.escape_ascii()))
            .collect()
    }

    #[test]
    fn each_is_found_below_any_prefix() {
        for (name, pairs) in [
            ("Kafka", "brokers/seqid controller_epoch isr_change_notification"),
            ("BookKeeper", "LAYOUT INSTANCEID available/readonly"),
            ("BookKeeper", "layout=2\norg.apache.bookkeeper.metadata.etcd.EtcdLedgerManagerFactory:0"),
            ("Solr", "live_nodes overseer_elect/election aliases.json"),
            ("HBase", "hbaseid backup-masters splitWAL"),
            ("Patroni", PATRONI),
            ("Patroni", "initialize=6312345678901234567 optime/leader=1"),
            ("Vault", VAULT),
            ("Vault", "core/_keyring core/_seal-config"),
            (
                "Kubernetes",
                "namespaces/kube-system ranges/servicenodeports services/specs/default/kubernetes",
            ),
        ] {
            for prefix in ["", "/", "a/", "/a/core/b/"] {
                let mut seen = ApplicationKeys::default();
                put(&mut seen, prefix, pairs);
                assert_eq!(list(&seen), [format!("{name} {prefix}")]);
            }
        }
    }

    #[test]
    fn common_names_are_no_application() {
        for pairs in [
            "service/a/initialize=true service/a/status=ok service/a/leader service/a/config service/a/members/x",
            "initialize=1798761600000000000 status={\"optime\":1}",
            "initialize=7312345678901234567 status={\"up\":1}",
            "brokers/ids brokers/topics controller controller_epoch",
            "ledgers/layout=2 ledgers/LAYOUT ledgers/INSTANCEID ledgers/available",
            "registry/pods/a registry/namespaces/default registry/namespaces/kube-system",
            "vault/core/keyring vault/core/keyring vault/sys/a vault/logical/b",
            "a/core/keyring b/core/seal-config",
            "hardcore/keyring hardcore/seal-config",
        ] {
            let mut seen = ApplicationKeys::default();
            put(&mut seen, "/", pairs);
            assert!(list(&seen).is_empty(), "{pairs}");
        }
    }

    #[test]
    fn deleted_and_overwritten_keys_do_not_count() {
        let mut seen = ApplicationKeys::default();
        for prefix in ["a/", "b/", "c/d/", "e/", "f/"] {
            put(&mut seen, prefix, PATRONI);
        }
        note_key(&mut seen, b"a/status", None);
        put(&mut seen, "b/", "initialize=");
        for start in ["c", "e/init", "f/members/"] {
            forget_tree(&mut seen, start.as_bytes());
        }
        assert_eq!(list(&seen), ["Patroni f/"]);
    }

    #[test]
    fn many_keys_neither_fill_the_memory_nor_hide_another_application() {
        let mut seen = ApplicationKeys::default();
        for number in 0..3 * MAX_PREFIXES {
            put(&mut seen, &format!("{number}/"), "status=ok initialize=1 layout=wide LAYOUT");
        }
        put(&mut seen, &"x/".repeat(MAX_PREFIX_BYTES), VAULT);
        put(&mut seen, "pg/", PATRONI);
        assert_eq!(seen.0.values().flatten().count(), MAX_PREFIXES + 1);
        assert_eq!(list(&seen), ["Patroni pg/"]);
    }
}
