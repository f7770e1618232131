//! Certificates with which a client can connect: those that the server's container has. They stay in memory.

use super::ServerReader;
use crate::address::Address;
use crate::facts::Certificate;
use crate::port_probe::certificate::parse_certificate;
use crate::target::{Auth, TlsFiles};
use crate::transport::tls::TlsMaterial;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use std::path::{Path, PathBuf};

#[derive(Debug, Clone, Default)]
pub struct ServerLogin {
    pub tls: TlsFiles,
    pub auth: Option<Auth>,
}

/// Paths in the settings of a server.
#[derive(Default)]
pub(crate) struct ServerTls {
    pub(crate) certificate: Option<String>,
    /// CA of the clients' certificates, if it asks for one.
    pub(crate) client_ca: Option<String>,
    pub(crate) other_files: Vec<String>,
}

impl ServerReader<'_> {
    /// What errors and reports call a file of the container.
    pub(crate) fn name_file(&self, path: impl AsRef<Path>) -> PathBuf {
        format!("{}:{}", self.spec.hostname, path.as_ref().display()).into()
    }
}

fn parse_certificates(pem: &[u8]) -> Vec<Certificate> {
    CertificateDer::pem_slice_iter(pem).flatten().filter_map(|der| parse_certificate(&der).ok()).collect()
}

/// The CA is the file with the issuer of the server's certificate. Of the certificates that the server accepts, one that is for clients
/// only is preferred.
pub(crate) fn find_client_files(reader: &ServerReader<'_>, server: &ServerTls, endpoint: &str) -> TlsFiles {
    let mut files = TlsFiles::default();
    // Consul can have TLS on ports beside the one that is used.
    if server.certificate.is_none() && !endpoint.starts_with("https://") && !endpoint.starts_with("zk+tls://")
    {
        return files;
    }
    let read = |path: &Option<String>| Some(parse_certificates(reader.read_file(path.as_ref()?)?));
    let (chain, client_cas) = (read(&server.certificate).unwrap_or_default(), read(&server.client_ca));
    server.other_files.iter().for_each(|path| _ = reader.read_file(path));
    let all = reader.spec.files.iter().map(|(path, content)| (path, content, parse_certificates(content)));
    let all: Vec<(&Path, &[u8], Vec<Certificate>)> = all.filter(|(.., found)| !found.is_empty()).collect();
    let is_issuer = |ca: &Certificate| match chain.is_empty() {
        true => ca.ca,
        false => chain.iter().any(|signed| signed.issuer == ca.subject),
    };
    if let Some((path, content, _)) =
        all.iter().filter(|(.., found)| found.iter().any(is_issuer)).min_by_key(|(.., found)| !found[0].ca)
    {
        files.ca = Some(files.in_memory.insert(reader.name_file(path), content));
    }
    files.server_name = chain.first().and_then(|own| choose_server_name(own, endpoint));
    let is_accepted = |found: &[Certificate]| match &client_cas {
        Some(cas) => cas.iter().any(|ca| found.iter().any(|signed| signed.issuer == ca.subject)),
        None => chain.is_empty(),
    };
    let mut clients: Vec<_> =
        all.iter().filter(|(.., found)| found[0].client_auth && is_accepted(found)).collect();
    clients.sort_by_key(|(.., found)| (found[0].ca, found[0].server_auth));
    let keys: Vec<(&Path, &[u8])> = reader
        .spec
        .files
        .iter()
        .filter(|(_, content)| PrivateKeyDer::from_pem_slice(content).is_ok())
        .collect();
    let pairs = clients.iter().flat_map(|client| keys.iter().map(move |key| (client, key)));
    let mut candidates = pairs.map(|((path, content, _), (key_path, key))| {
        let mut with_pair = files.clone();
        with_pair.cert = Some(with_pair.in_memory.insert(reader.name_file(path), content));
        with_pair.key = Some(with_pair.in_memory.insert(reader.name_file(key_path), key));
        with_pair
    });
    let found = candidates.find(|with_pair| TlsMaterial::load(with_pair).is_ok());
    drop(candidates);
    found.unwrap_or(files)
}

/// The name of a pod may be in no certificate, because clients use that of a Service. `None` if the certificate has the endpoint's.
pub(crate) fn choose_server_name(certificate: &Certificate, endpoint: &str) -> Option<String> {
    let host = Address::parse(endpoint.rsplit("://").next()?, false, 1).ok()?.host;
    let wildcard = host.split_once('.').map(|(_, domain)| format!("*.{domain}"));
    if certificate.names.iter().any(|name| *name == host || Some(name) == wildcard.as_ref()) {
        return None;
    }
    // Each pod can have a certificate of its own: its name is not one for all.
    let own = host.split('.').next()?;
    let shared = certificate.names.iter().filter(|name| name.split('.').next() != Some(own));
    shared.min_by_key(|name| name.parse::<std::net::IpAddr>().is_ok()).map(|name| name.replace('*', own))
}
