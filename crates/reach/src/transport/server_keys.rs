//! Whether the private key of a server belongs to its certificate. The result has paths only: no byte of a key or a password.

use super::certificate_file::{Contents, DecodeError, Decoder};
use super::tls::crypto_provider;
use crate::facts::{StartTls, TlsDefect};
use crate::format::java::key_store::StoreError;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

/// A TLS file of a server that was read.
#[derive(Clone, Copy)]
pub struct ServerFile<'a> {
    /// The path as the server's settings name it.
    pub path: &'a str,
    pub content: &'a [u8],
}

/// For a server in Go, which compares the first key with the first certificate (`tls.X509KeyPair`).
pub fn judge_key_pair(certificate: ServerFile<'_>, key: ServerFile<'_>) -> StartTls {
    let (certificates, mut keys) = match (certificate.decode(None, false), key.decode(None, true)) {
        (Ok(certificates), Ok(keys)) => (certificates.certificates, keys.keys),
        (Err(judged), _) | (_, Err(judged)) => return judged,
    };
    let Some(leaf) = certificates.first() else { return certificate.lacks_certificate() };
    keys.truncate(1);
    compare_keys(keys, key, std::slice::from_ref(leaf), certificate)
}

/// For a Java key store, or a PEM file in its place. One key with its certificate is enough.
pub fn judge_key_store(store: ServerFile<'_>, password: Option<&str>) -> StartTls {
    match store.decode(password, true) {
        Ok(contents) if contents.certificates.is_empty() => store.judge_foreign_store(),
        Ok(contents) => compare_keys(contents.keys, store, &contents.certificates, store),
        Err(judged) => judged,
    }
}

pub fn judge_trust_store(store: ServerFile<'_>, password: Option<&str>) -> StartTls {
    match store.decode(password, false) {
        Ok(contents) if contents.certificates.is_empty() => store.judge_foreign_store(),
        Ok(_) => StartTls::Usable,
        Err(judged) => judged,
    }
}

impl ServerFile<'_> {
    fn decode(self, password: Option<&str>, needs_keys: bool) -> Result<Contents, StartTls> {
        Decoder { password, needs_keys }.decode(self.content).map_err(|error| match error {
            // Versions of Java encode other characters in different ways.
            DecodeError::Store(_, StoreError::Password) if password.is_some_and(str::is_ascii) => {
                StartTls::Unusable(TlsDefect::WrongPassword { store: self.path.to_owned() })
            }
            DecodeError::Store(_, StoreError::Password) => {
                self.unread("quorate has no password that opens it")
            }
            DecodeError::Store(_, StoreError::Unreadable(why)) => self.unread(&why),
            DecodeError::EncryptedKey => self.unread("the key is encrypted"),
        })
    }

    /// Java also reads formats that quorate does not, such as BCFKS.
    fn judge_foreign_store(self) -> StartTls {
        match self.content.trim_ascii().is_empty() {
            true => self.lacks_certificate(),
            false => self.unread("quorate finds no certificate in it, and reads only PEM, JKS and PKCS#12"),
        }
    }

    fn lacks_certificate(self) -> StartTls {
        StartTls::Unusable(TlsDefect::NoCertificate { path: self.path.to_owned() })
    }

    fn unread(self, why: &str) -> StartTls {
        StartTls::Unread { path: self.path.to_owned(), why: why.to_owned() }
    }
}

/// `CertifiedKey::keys_match` makes the same comparison, but refuses X.509 version 1, which the servers accept.
fn compare_keys(
    keys: Vec<PrivateKeyDer<'static>>,
    key_file: ServerFile<'_>,
    certificates: &[CertificateDer<'static>],
    certificate_file: ServerFile<'_>,
) -> StartTls {
    if keys.is_empty() {
        return StartTls::Unusable(TlsDefect::NoKey { path: key_file.path.to_owned() });
    }
    let of_keys: Vec<Option<Vec<u8>>> = keys.into_iter().map(derive_public_key).collect();
    let of_certificates: Vec<Option<Vec<u8>>> = certificates.iter().map(read_public_key).collect();
    if of_keys.iter().any(|public| public.is_some() && of_certificates.contains(public)) {
        StartTls::Usable
    } else if of_keys.contains(&None) {
        key_file.unread("the key is damaged, or is not RSA of 2048 bits or more, ECDSA or Ed25519")
    } else if of_certificates.contains(&None) {
        certificate_file.unread("its certificate cannot be parsed")
    } else {
        let (key, certificate) = (key_file.path.to_owned(), certificate_file.path.to_owned());
        StartTls::Unusable(TlsDefect::Mismatch { key, certificate })
    }
}

fn derive_public_key(key: PrivateKeyDer<'static>) -> Option<Vec<u8>> {
    let signer = crypto_provider().key_provider.load_private_key(key).ok()?;
    Some(signer.public_key()?.to_vec())
}

fn read_public_key(certificate: &CertificateDer<'_>) -> Option<Vec<u8>> {
    let (_, parsed) = x509_parser::parse_x509_certificate(certificate).ok()?;
    Some(parsed.public_key().raw.to_vec())
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Pair {
        certificate: String,
        key: String,
    }

    fn generate_pair() -> Pair {
        let made = rcgen::generate_simple_self_signed(["n1".to_owned()]).expect("a certificate");
        Pair { certificate: made.cert.pem(), key: made.signing_key.serialize_pem() }
    }

    fn file<'a>(path: &'a str, text: &'a str) -> ServerFile<'a> {
        ServerFile { path, content: text.as_bytes() }
    }

    #[test]
    fn a_key_must_belong_to_the_first_certificate() {
        let (own, other) = (generate_pair(), generate_pair());
        let judge = |certificate: &str, key: &str| judge_key_pair(file("/c", certificate), file("/k", key));
        let mismatch = StartTls::Unusable(TlsDefect::Mismatch { key: "/k".into(), certificate: "/c".into() });
        assert_eq!(judge(&own.certificate, &own.key), StartTls::Usable);
        assert_eq!(judge(&format!("{}{}", own.certificate, other.certificate), &own.key), StartTls::Usable);
        assert_eq!(judge(&other.certificate, &own.key), mismatch);
        assert_eq!(judge(&format!("{}{}", other.certificate, own.certificate), &own.key), mismatch);
        assert_eq!(judge(&own.certificate, ""), StartTls::Unusable(TlsDefect::NoKey { path: "/k".into() }));
        assert_eq!(judge("", &own.key), StartTls::Unusable(TlsDefect::NoCertificate { path: "/c".into() }));
    }

    #[test]
    fn a_key_that_quorate_cannot_load_is_neither_usable_nor_a_defect() {
        for label in ["PRIVATE KEY", "ENCRYPTED PRIVATE KEY"] {
            let key = format!("-----BEGIN {label}-----\nAAAA\n-----END {label}-----\n");
            let judged = judge_key_pair(file("/c", &generate_pair().certificate), file("/k", &key));
            assert!(matches!(&judged, StartTls::Unread { path, .. } if path == "/k"), "{judged:?}");
        }
    }

    #[test]
    fn a_store_needs_a_key_with_its_certificate() {
        let (own, other) = (generate_pair(), generate_pair());
        let judge = |parts: &[&str]| judge_key_store(file("/s", &parts.concat()), None);
        assert_eq!(judge(&[&other.certificate, &own.key, &own.certificate]), StartTls::Usable);
        assert!(matches!(
            judge(&[&own.key, &other.certificate]),
            StartTls::Unusable(TlsDefect::Mismatch { .. })
        ));
        assert!(matches!(judge(&[&own.certificate]), StartTls::Unusable(TlsDefect::NoKey { .. })));
        assert!(matches!(judge(&[]), StartTls::Unusable(TlsDefect::NoCertificate { .. })));
        assert!(matches!(judge(&["another format?"]), StartTls::Unread { .. }));
    }
}
