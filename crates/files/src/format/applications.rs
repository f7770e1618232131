//! Recognises applications by their keys, below any prefix, in bounded memory. A name that anybody might use counts only with
//! the value that the application gives it.

use crate::facts::{Application, ApplicationKeys};

/// For each signature. Further prefixes are ignored.
const MAX_PREFIXES: usize = 1024;
const MAX_PREFIX_BYTES: usize = 1024;

/// What the beginning of a value looks like.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum ValueShape {
    /// Of a PostgreSQL cluster: a decimal number whose upper 32 bits are the time of its `initdb`.
    SystemIdentifier,
    PatroniStatus,
    LedgerLayout,
    #[default]
    Other,
}

impl ValueShape {
    pub(super) fn classify(value: &[u8]) -> ValueShape {
        match value {
            // From 2006 on. A time in nanoseconds has 19 digits too, but begins with 1 or 2.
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
    // On ZooKeeper. The layout can name a class of another project, such as Pulsar.
    Signature {
        application: Application::BookKeeper,
        keys: &[("LAYOUT", None), ("INSTANCEID", None), ("available/readonly", None)],
        needed: 3,
    },
    // On etcd.
    Signature {
        application: Application::BookKeeper,
        keys: &[("layout", Some(ValueShape::LedgerLayout))],
        needed: 1,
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
            // On ZooKeeper.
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

/// By [`hash_ending`]: whether a key of a signature can end so. Nearly all other keys cost only this look-up.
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
