//! Certificates and keys in PEM form. Paths are only for errors, except in [`read_pem`].

use super::tls::{TlsFileError, crypto_provider};
use crate::input::{self, InputPurpose};
use rustls::RootCertStore;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use std::path::Path;

pub(super) fn parse_roots(path: &Path, pem: &[u8]) -> Result<RootCertStore, TlsFileError> {
    let mut store = RootCertStore::empty();
    let (added, _) = store.add_parsable_certificates(parse_certificates("CA file", path, pem)?);
    if added == 0 {
        return Err(TlsFileError::NotPem {
            what: "CA file",
            path: path.into(),
            expected: "usable certificate",
        });
    }
    Ok(store)
}

pub(super) fn parse_certificates(
    what: &'static str,
    path: &Path,
    pem: &[u8],
) -> Result<Vec<CertificateDer<'static>>, TlsFileError> {
    let certificates: Vec<_> = CertificateDer::pem_slice_iter(pem).filter_map(Result::ok).collect();
    if certificates.is_empty() {
        return Err(TlsFileError::NotPem { what, path: path.into(), expected: "certificate in PEM form" });
    }
    Ok(certificates)
}

pub(super) fn parse_key(path: &Path, pem: &[u8]) -> Result<PrivateKeyDer<'static>, TlsFileError> {
    if is_encrypted(pem) {
        return Err(TlsFileError::Encrypted { path: path.into() });
    }
    PrivateKeyDer::from_pem_slice(pem).map_err(|_| TlsFileError::NotPem {
        what: "client key",
        path: path.into(),
        expected: "private key in PEM form",
    })
}

/// PKCS #8 says so in its label, the older forms in a header (RFC 7468 §11, RFC 1421 §4.6.1.1).
fn is_encrypted(pem: &[u8]) -> bool {
    let text = String::from_utf8_lossy(pem);
    text.contains("BEGIN ENCRYPTED PRIVATE KEY") || text.contains("Proc-Type: 4,ENCRYPTED")
}

pub(crate) fn read_pem(what: &'static str, path: &Path) -> Result<Vec<u8>, TlsFileError> {
    // Certificates and keys are also those that a server's settings name: they are read like the user's own.
    input::read_input(path, InputPurpose::Pem(what)).map_err(|source| TlsFileError::Unreadable {
        what,
        path: path.into(),
        source,
    })
}

pub(super) fn check_pair(
    cert: &Path,
    key: &Path,
    chain: &[CertificateDer<'static>],
    private: &PrivateKeyDer<'static>,
) -> Result<(), TlsFileError> {
    rustls::sign::CertifiedKey::from_der(chain.to_vec(), private.clone_key(), &crypto_provider())
        .map(|_| ())
        .map_err(|error| TlsFileError::Mismatch {
            key: key.into(),
            cert: cert.into(),
            reason: error.to_string(),
        })
}
