//! Reads the TLS files of a server on this machine. Its settings name them, so they are not trusted.

use super::certificate::{parse_authority, parse_certificate};
use crate::facts::{Observed, PeerFiles};
use crate::target::TlsFiles;
use crate::transport::tls::TlsFileError;
use crate::transport::tls_files::{ReadFile, TlsReader};
use crate::trust;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// For a server that takes only PEM. `key` is left out where another check looks at the pair.
pub fn read_pem_files(cert: PathBuf, key: Option<PathBuf>, ca: PathBuf) -> PeerFiles {
    read_peer_files(
        &TlsFiles { cert: Some(cert), key, ca: Some(ca), ..TlsFiles::default() },
        &read_named_file,
    )
}

pub fn read_named_file(what: &'static str, path: &Path) -> Result<Vec<u8>, TlsFileError> {
    trust::read_limited(path, trust::SETTINGS_LIMIT).map_err(|source| TlsFileError::Unreadable {
        what,
        path: path.into(),
        source,
    })
}

pub fn read_peer_files(files: &TlsFiles, read: &ReadFile<'_>) -> PeerFiles {
    let reader = TlsReader { files, read };
    let name =
        |path: &Option<PathBuf>| path.as_ref().map(|path| path.display().to_string()).unwrap_or_default();
    let (chain, authorities) = (reader.read_chain(), reader.read_authorities());
    let pair = files.key.as_ref().and_then(|_| reader.read_identity().err());
    let unfit = [chain.as_ref().err(), authorities.as_ref().err(), pair.as_ref()]
        .into_iter()
        .flatten()
        .find_map(explain_unfit);
    let chain = chain.map(|chain| chain.iter().filter_map(|der| parse_certificate(der).ok()).collect());
    let authorities = authorities.map(|all| all.iter().filter_map(|der| parse_authority(der)).collect());
    PeerFiles {
        cert_file: name(&files.cert),
        ca_file: name(&files.ca),
        chain: Observed::from_result(chain.map_err(|error| error.to_string())),
        authorities: Observed::from_result(authorities.map_err(|error| error.to_string())),
        unfit,
    }
}

/// `None` if only quorate may be unable to use the file.
fn explain_unfit(error: &TlsFileError) -> Option<String> {
    match error {
        TlsFileError::Mismatch { key, cert } => {
            Some(format!("the key {} does not belong to the certificate {}", key.display(), cert.display()))
        }
        TlsFileError::Unreadable { path, source, .. } if source.kind() == ErrorKind::NotFound => {
            Some(format!("{} does not exist", path.display()))
        }
        _ => None,
    }
}
