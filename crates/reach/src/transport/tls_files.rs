//! Reads the CA, the client certificate and the key of a target.

use super::certificate_file::{Contents, DecodeError, Decoder};
use super::tls::crypto_provider;
use crate::failure::Failure;
use crate::format::java::key_store::StoreError;
use crate::format::java::properties::decode_properties;
use crate::format::zookeeper::settings::list_settings;
use crate::input::{self, InputPurpose};
use crate::target::TlsFiles;
use crate::text::decode_text;
use rustls::RootCertStore;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::{CertifiedKey, SigningKey};
use std::path::{Path, PathBuf};
use std::sync::Arc;

pub const CA_FILE: &str = "CA file";
pub const CLIENT_CERTIFICATE: &str = "client certificate";
pub const CLIENT_KEY: &str = "client key";
pub const KEY_STORE_PASSWORD: &str = "key store's password file";
pub const TRUST_STORE_PASSWORD: &str = "trust store's password file";

/// A TLS file that cannot be used. `what` is one of the constants above.
#[derive(Debug, thiserror::Error)]
pub enum TlsFileError {
    #[error("cannot read the {what} {}: {source}", path.display())]
    Unreadable {
        what: &'static str,
        path: PathBuf,
        #[source]
        source: std::io::Error,
    },
    #[error("the {what} {} holds no {expected}: it {found}", path.display())]
    WrongContent { what: &'static str, path: PathBuf, expected: &'static str, found: String },
    #[error("the {what} {} is a {format} store, and {}", path.display(),
        if *is_given { "the password does not open it" } else { "needs a password" })]
    Password { what: &'static str, path: PathBuf, format: &'static str, is_given: bool },
    /// A private key in PEM form that needs a passphrase, or another one.
    #[error("the private key {} is encrypted", path.display())]
    Encrypted { path: PathBuf },
    /// A certificate without its key, or the reverse.
    #[error("a certificate and its key go together: {given} is given, {missing} is not")]
    HalfAPair { given: &'static str, missing: &'static str },
    #[error("the private key {} does not belong to the certificate {}", key.display(), cert.display())]
    Mismatch { key: PathBuf, cert: PathBuf },
}

impl TlsFileError {
    /// For the files of a listener, which are loaded like those of a client.
    #[must_use]
    pub fn for_server(mut self) -> TlsFileError {
        if let Self::Unreadable { what, .. } | Self::WrongContent { what, .. } | Self::Password { what, .. } =
            &mut self
        {
            *what = if *what == CLIENT_KEY { "key" } else { "certificate" };
        }
        self
    }
}

impl From<TlsFileError> for Failure {
    fn from(error: TlsFileError) -> Self {
        let hint = match &error {
            TlsFileError::Unreadable { source, .. }
                if source.kind() == std::io::ErrorKind::PermissionDenied =>
            {
                "run quorate with sudo, or give this user a copy of the file"
            }
            TlsFileError::Unreadable { .. } => {
                "check the path (in the config file it is relative to that file) and its permissions"
            }
            TlsFileError::WrongContent { .. } => {
                "give a file in PEM, DER or base64 form, or a PKCS#12 or JKS store"
            }
            TlsFileError::Password { what: CA_FILE, .. } => {
                "give its password with --truststore-password-file FILE (or tls.truststore_password_file)"
            }
            TlsFileError::Password { .. } => {
                "give its password with --keystore-password-file FILE (or tls.keystore_password_file)"
            }
            TlsFileError::Encrypted { .. } => {
                "give its passphrase with --keystore-password-file FILE. If that does not open it, decrypt it with \
                 `openssl pkey -in KEY -out PLAINKEY` and give PLAINKEY"
            }
            TlsFileError::HalfAPair { .. } => {
                "give both --cert and --key (or tls.cert and tls.key), or one file with both as --cert"
            }
            TlsFileError::Mismatch { .. } => "give the key that the certificate was made with",
        };
        Failure::usage(error.to_string()).hint(hint)
    }
}

pub fn read_tls_file(what: &'static str, path: &Path) -> Result<Vec<u8>, TlsFileError> {
    let purpose = match what {
        KEY_STORE_PASSWORD | TRUST_STORE_PASSWORD => InputPurpose::StorePassword,
        _ => InputPurpose::Certificates(what),
    };
    // Certificates and keys are also those that a server's settings name: they are read like the user's own.
    input::read_input(path, purpose).map_err(|source| TlsFileError::Unreadable {
        what,
        path: path.into(),
        source,
    })
}

/// For files that a program in Go must read too: it takes only PEM, with each block at the start of a line.
pub fn read_plain_pem(what: &'static str, path: &Path) -> Result<Vec<u8>, TlsFileError> {
    let bytes = read_tls_file(what, path)?;
    let (is_plain, expected) = match what {
        CLIENT_KEY if String::from_utf8_lossy(&bytes).contains("ENCRYPTED") => {
            return Err(TlsFileError::Encrypted { path: path.into() });
        }
        CLIENT_KEY => (PrivateKeyDer::from_pem_slice(&bytes).is_ok(), "private key in PEM form"),
        _ => (CertificateDer::from_pem_slice(&bytes).is_ok(), "certificate in PEM form"),
    };
    let found = "has no such block at the start of a line".to_owned();
    is_plain.then_some(bytes).ok_or(TlsFileError::WrongContent { what, path: path.into(), expected, found })
}

/// Gets what errors call a file, and its name.
pub type ReadFile<'a> = dyn Fn(&'static str, &Path) -> Result<Vec<u8>, TlsFileError> + 'a;

pub struct TlsReader<'a> {
    pub files: &'a TlsFiles,
    pub read: &'a ReadFile<'a>,
}

impl TlsReader<'_> {
    /// A directory counts with each file in it that holds certificates, as in `CONSUL_CAPATH`.
    fn read_ca_file(&self, path: &Path) -> Result<Vec<CertificateDer<'static>>, TlsFileError> {
        let contents = match self.files.in_memory.get(path).is_none().then(|| std::fs::read_dir(path)) {
            Some(Ok(entries)) => {
                let files = entries.flatten().map(|entry| entry.path()).filter(|file| file.is_file());
                let found = files.filter_map(|file| self.decode(CA_FILE, &file, false).ok());
                let certificates = found.flat_map(|found| found.certificates).collect();
                Contents { certificates, other: Some("is a directory without one".into()), keys: Vec::new() }
            }
            Some(Err(_)) | None => self.decode(CA_FILE, path, false)?,
        };
        require_certificates(CA_FILE, path, contents)
    }

    pub fn read_authorities(&self) -> Result<Vec<CertificateDer<'static>>, TlsFileError> {
        self.files.ca.as_ref().map_or(Ok(Vec::new()), |ca| self.read_ca_file(ca))
    }

    /// The certificates in `cert`, in the order of its key's chain if that can be read.
    pub(crate) fn read_chain(&self) -> Result<Vec<CertificateDer<'static>>, TlsFileError> {
        if let Ok(Some(identity)) = self.read_identity() {
            return Ok(identity.cert);
        }
        let Some(cert) = &self.files.cert else { return Ok(Vec::new()) };
        require_certificates(CLIENT_CERTIFICATE, cert, self.decode(CLIENT_CERTIFICATE, cert, false)?)
    }

    pub(super) fn read_roots(&self, path: &Path) -> Result<RootCertStore, TlsFileError> {
        let mut store = RootCertStore::empty();
        match store.add_parsable_certificates(self.read_ca_file(path)?) {
            (0, _) => Err(wrong_content(CA_FILE, path, "usable certificate", Some("is damaged".into()))),
            _ => Ok(store),
        }
    }

    pub fn read_identity(&self) -> Result<Option<CertifiedKey>, TlsFileError> {
        let Some(cert) = &self.files.cert else {
            let half = TlsFileError::HalfAPair { given: "key", missing: "cert" };
            return self.files.key.as_ref().map_or(Ok(None), |_| Err(half));
        };
        let key = self.files.key.as_ref().unwrap_or(cert);
        let mut contents = self.decode(CLIENT_CERTIFICATE, cert, key == cert)?;
        let own_keys = Contents {
            keys: std::mem::take(&mut contents.keys),
            other: contents.other.clone(),
            ..Contents::default()
        };
        let certificates = require_certificates(CLIENT_CERTIFICATE, cert, contents)?;
        let Contents { keys, other, .. } =
            if key == cert { own_keys } else { self.decode(CLIENT_KEY, key, true)? };
        if keys.is_empty() {
            return Err(match self.files.key {
                Some(_) => wrong_content(CLIENT_KEY, key, "private key", other),
                None => TlsFileError::HalfAPair { given: "cert", missing: "key" },
            });
        }
        let load = |der| crypto_provider().key_provider.load_private_key(der).ok();
        let signers: Vec<Arc<dyn SigningKey>> = keys.into_iter().filter_map(load).collect();
        if signers.is_empty() {
            let found = "is damaged, or not RSA of 2048 bits or more, ECDSA or Ed25519";
            return Err(wrong_content(CLIENT_KEY, key, "usable key", Some(found.into())));
        }
        let identity = signers.into_iter().find_map(|signer| find_chain(signer, &certificates));
        identity.map(Some).ok_or_else(|| TlsFileError::Mismatch { key: key.into(), cert: cert.into() })
    }

    /// The certificate of the key in `cert`.
    pub fn read_leaf(&self) -> Option<CertificateDer<'static>> {
        self.read_chain().ok()?.into_iter().next()
    }

    fn read_file(&self, what: &'static str, path: &Path) -> Result<Vec<u8>, TlsFileError> {
        self.files.in_memory.get(path).map_or_else(|| (self.read)(what, path), |content| Ok(content.to_vec()))
    }

    fn decode(&self, what: &'static str, path: &Path, needs_keys: bool) -> Result<Contents, TlsFileError> {
        let bytes = self.read_file(what, path)?;
        let decode = |password: Option<&str>| Decoder { password, needs_keys }.decode(&bytes);
        let has_own = what != CA_FILE || self.files.truststore_password.is_some();
        // Only a file that needs a password makes it read one.
        let (decoded, is_given) = match decode(None) {
            Err(error) => match self.read_password(what)? {
                Some(password) => (decode(Some(&password)), has_own),
                None => (Err(error), false),
            },
            decoded => (decoded, false),
        };
        let path = path.to_owned();
        decoded.map_err(|error| match error {
            DecodeError::EncryptedKey => TlsFileError::Encrypted { path },
            DecodeError::Store(format, StoreError::Password) => {
                TlsFileError::Password { what, path, format, is_given }
            }
            DecodeError::Store(format, StoreError::Unreadable(why)) => {
                let expected = if needs_keys { "usable key" } else { "usable certificate" };
                wrong_content(
                    what,
                    &path,
                    expected,
                    Some(format!("is a {format} store that cannot be opened ({why})")),
                )
            }
        })
    }

    /// The file holds the password, or is a `zoo.cfg` or a client's properties file that sets it.
    fn read_password(&self, opens: &str) -> Result<Option<String>, TlsFileError> {
        let TlsFiles { keystore_password, truststore_password, .. } = self.files;
        let (what, file) = match (truststore_password, keystore_password) {
            (Some(file), _) if opens == CA_FILE => (TRUST_STORE_PASSWORD, file),
            (_, Some(file)) => (KEY_STORE_PASSWORD, file),
            _ => return Ok(None),
        };
        let bytes = self.read_file(what, file)?;
        let wanted = if opens == CA_FILE { "ssl.truststore.password" } else { "ssl.keystore.password" };
        let properties = decode_properties(&bytes);
        let is_wanted =
            |key: &str| key.strip_prefix("zookeeper.").unwrap_or(key).eq_ignore_ascii_case(wanted);
        let set = list_settings(&properties).filter(|(key, _)| is_wanted(key)).last();
        let whole =
            || decode_text(&bytes).unwrap_or(properties.clone()).trim_end_matches(['\r', '\n']).to_owned();
        Ok(Some(set.map_or_else(whole, |(_, password)| password)))
    }
}

fn wrong_content(
    what: &'static str,
    path: &Path,
    expected: &'static str,
    found: Option<String>,
) -> TlsFileError {
    let found = found.unwrap_or_else(|| "has something else".to_owned());
    TlsFileError::WrongContent { what, path: path.into(), expected, found }
}

fn require_certificates(
    what: &'static str,
    path: &Path,
    contents: Contents,
) -> Result<Vec<CertificateDer<'static>>, TlsFileError> {
    match contents.certificates.is_empty() {
        true => Err(wrong_content(what, path, "certificate", contents.other)),
        false => Ok(contents.certificates),
    }
}

/// The certificate of the key, then its issuers. A store keeps them in any order, and among others. rustls's own comparison
/// refuses X.509 version 1.
fn find_chain(signer: Arc<dyn SigningKey>, certificates: &[CertificateDer<'static>]) -> Option<CertifiedKey> {
    let public = signer.public_key()?.to_vec();
    let parsed = certificates.iter().map(|der| Some((der, x509_parser::parse_x509_certificate(der).ok()?.1)));
    let mut rest: Vec<_> = parsed.flatten().collect();
    let (leaf, x509) = rest.remove(rest.iter().position(|(_, x509)| x509.public_key().raw == public)?);
    let mut chain = vec![leaf.clone()];
    let mut issuers = vec![x509.issuer().to_string()];
    while let Some(next) = rest.iter().position(|(_, x509)| issuers.contains(&x509.subject().to_string())) {
        let (der, x509) = rest.remove(next);
        issuers.push(x509.issuer().to_string());
        if !chain.contains(der) {
            chain.push(der.clone());
        }
    }
    Some(CertifiedKey::new(chain, signer))
}
