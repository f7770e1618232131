//! Key stores in the formats PKCS #12 and JKS.

use p12_keystore::{Pkcs12Archive, Pkcs12Limits};
use pkcs8::EncryptedPrivateKeyInfoRef;

const JKS_MAGIC: [u8; 4] = [0xfe, 0xed, 0xfe, 0xed];

/// Rounds of key derivation for one file: a second or two. keytool writes up to 200,000.
const MAX_DERIVATION_COST: u64 = 3_000_000;

/// Certificates and keys (PKCS #8), in DER.
#[derive(Default)]
pub struct KeyStore {
    pub certificates: Vec<Vec<u8>>,
    pub keys: Vec<Vec<u8>>,
}

#[derive(Debug, PartialEq, Eq)]
pub enum StoreError {
    /// It is missing or wrong. A checksum cannot tell that from damage.
    Password,
    Unreadable(String),
}

/// The name of its format, if the bytes begin as a key store does.
pub fn recognise_store(bytes: &[u8]) -> Option<&'static str> {
    // A sequence that begins with the version 3 (RFC 7292 §4).
    let version_at = match bytes {
        [0x30, length @ 0x80..=0x84, ..] => usize::from(length - 0x80) + 2,
        _ => return bytes.starts_with(&JKS_MAGIC).then_some("JKS"),
    };
    bytes.get(version_at..)?.starts_with(&[2, 1, 3]).then_some("PKCS#12")
}

/// Without a password, JKS still gives its certificates, as it does in Java.
pub fn open_store(bytes: &[u8], password: Option<&str>, needs_keys: bool) -> Result<KeyStore, StoreError> {
    if bytes.starts_with(&JKS_MAGIC) {
        return open_jks(bytes, password, needs_keys);
    }
    let limits = Pkcs12Limits::default().max_kdf_cost(MAX_DERIVATION_COST).allow_scrypt(false);
    match Pkcs12Archive::from_pkcs12_with_limits(bytes, password.unwrap_or_default(), &limits) {
        Ok(archive) => Ok(KeyStore {
            certificates: archive.certs.iter().map(|bag| bag.cert.as_der().to_vec()).collect(),
            keys: archive.keys.iter().map(|bag| bag.key.as_der().to_vec()).collect(),
        }),
        Err(p12_keystore::error::Error::MacError(_)) => Err(StoreError::Password),
        Err(error) => Err(StoreError::Unreadable(error.to_string())),
    }
}

fn open_jks(bytes: &[u8], password: Option<&str>, needs_keys: bool) -> Result<KeyStore, StoreError> {
    let damaged = || StoreError::Unreadable("it is cut off or damaged".to_owned());
    check_jks_lengths(bytes).ok_or_else(damaged)?;
    // The library takes one byte for each character.
    let secret: Result<Vec<u8>, _> = password.unwrap_or_default().chars().map(u8::try_from).collect();
    let secret = secret.map_err(|_| StoreError::Unreadable("its password is not Latin-1 text".to_owned()))?;
    let classify = |error| match error {
        jks::KeyStoreError::InvalidDigest => StoreError::Password,
        other => StoreError::Unreadable(other.to_string()),
    };
    let mut store = jks::KeyStore::new();
    match store.load(bytes, &secret).map_err(classify) {
        Err(StoreError::Password) if password.is_none() && !needs_keys => {}
        loaded => loaded?,
    }
    let mut aliases = store.aliases();
    aliases.sort();
    let mut opened = KeyStore::default();
    for alias in aliases {
        let Ok(chain) = store.get_private_key_entry_certificate_chain(&alias) else {
            let entry = store.get_trusted_certificate_entry(&alias).map_err(classify)?;
            opened.certificates.push(entry.certificate.content);
            continue;
        };
        opened.certificates.extend(chain.into_iter().map(|certificate| certificate.content));
        if needs_keys {
            let entry =
                store.get_private_key_entry(&alias, &secret).map_err(|error| match classify(error) {
                    StoreError::Password => {
                        StoreError::Unreadable("its key has another password than the store".into())
                    }
                    other => other,
                })?;
            opened.keys.push(entry.private_key);
        }
    }
    Ok(opened)
}

/// The library believes the lengths in a file: it allocates and indexes by them.
fn check_jks_lengths(bytes: &[u8]) -> Option<()> {
    const KEY_ENTRY: usize = 1;
    const TIME_BYTES: usize = 8;
    let mut rest = Fields(bytes.get(JKS_MAGIC.len()..)?);
    let has_types = rest.read_number(4)? == 2;
    for _ in 0..rest.read_number(4)? {
        let tag = rest.read_number(4)?;
        rest.read_sized(2)?;
        rest.0.split_off(..TIME_BYTES)?;
        let certificates = match tag {
            KEY_ENTRY => is_encrypted_key(rest.read_sized(4)?).then(|| rest.read_number(4))??,
            _ => 1,
        };
        for _ in 0..certificates {
            if has_types {
                rest.read_sized(2)?;
            }
            rest.read_sized(4)?;
        }
    }
    Some(())
}

/// `SEQUENCE { SEQUENCE { OID, NULL }, OCTET STRING }`, with the algorithm of JKS.
fn is_encrypted_key(der: &[u8]) -> bool {
    use pkcs8::der::asn1::{AnyRef, OctetStringRef};
    use pkcs8::der::{Decode, Reader};
    let read = |outer: AnyRef<'_>| {
        outer.sequence(|fields| {
            let algorithm = pkcs8::AlgorithmIdentifierRef::decode(fields)?;
            fields.decode::<&OctetStringRef>()?;
            Ok::<_, pkcs8::der::Error>(algorithm.oid.to_string() == "1.3.6.1.4.1.42.2.17.1.1")
        })
    };
    AnyRef::from_der(der).and_then(read).unwrap_or(false)
}

struct Fields<'a>(&'a [u8]);

impl<'a> Fields<'a> {
    fn read_number(&mut self, width: usize) -> Option<usize> {
        Some(self.0.split_off(..width)?.iter().fold(0, |number, byte| number << 8 | usize::from(*byte)))
    }

    fn read_sized(&mut self, width: usize) -> Option<&'a [u8]> {
        let length = self.read_number(width)?;
        self.0.split_off(..length)
    }
}

/// A key as `BEGIN ENCRYPTED PRIVATE KEY` holds it. ZooKeeper's stores in PEM form have such keys.
pub fn decrypt_key(der: &[u8], password: &str) -> Result<Vec<u8>, StoreError> {
    let info = EncryptedPrivateKeyInfoRef::try_from(der);
    let info = info.map_err(|_| StoreError::Unreadable("its encryption is not PBES2".to_owned()))?;
    info.decrypt(password).map(|key| key.as_bytes().to_vec()).map_err(|_| StoreError::Password)
}
