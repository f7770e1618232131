//! Certificates with which a client on the same machine can connect: those beside the server's own.

use crate::facts::Certificate;
use crate::host::{Host, trusted};
use crate::port_probe::certificate::parse_certificate;
use crate::target::TlsFiles;
use crate::transport::Deadline;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use std::path::{Path, PathBuf};

/// A chain has a few thousand bytes.
const FILE_LIMIT: u64 = 256 << 10;

/// Files that a server is started with.
pub(crate) struct ServerFiles {
    pub(crate) certificate: PathBuf,
    /// CA of the clients' certificates, if it asks for one.
    pub(crate) client_ca: Option<PathBuf>,
    /// Who runs the server.
    pub(crate) user: Option<u32>,
}

/// kubeadm, k3s and most guides keep a client's certificate in the directory of the server's. One that is for clients only
/// is preferred: it has the fewest rights. Files that another user could have changed are left out.
pub(crate) async fn find_client_files(host: &dyn Host, server: &ServerFiles, deadline: Deadline) -> TlsFiles {
    let Some(own) = read_certificate(host, &server.certificate, server.user, deadline).await else {
        return TlsFiles { ca: server.client_ca.clone(), ..TlsFiles::default() };
    };
    let dir = server.certificate.parent().unwrap_or(Path::new("/"));
    let mut near = Vec::new();
    for name in host.list_dir(dir, deadline).await.unwrap_or_default() {
        let path = dir.join(name);
        if let Some(certificate) = read_certificate(host, &path, server.user, deadline).await {
            near.push((path, certificate));
        }
    }
    let client_ca = match &server.client_ca {
        Some(path) => read_certificate(host, path, server.user, deadline).await.map(|ca| (path.clone(), ca)),
        None => None,
    };
    let signed_by = |issuer: &Certificate, signed: &Certificate| issuer.subject == signed.issuer;
    let ca = client_ca.iter().chain(&near).find(|(_, ca)| ca.ca && signed_by(ca, &own)).map(|(path, _)| path);
    let mut files = TlsFiles { ca: ca.cloned(), ..TlsFiles::default() };
    let Some((_, client_ca)) = &client_ca else { return files };
    let mut clients: Vec<&(PathBuf, Certificate)> = near
        .iter()
        .filter(|(_, certificate)| {
            !certificate.ca && certificate.client_auth && signed_by(client_ca, certificate)
        })
        .collect();
    clients.sort_by_key(|(path, certificate)| (certificate.server_auth, path.clone()));
    for (path, _) in clients {
        if let Some(key) = find_key(host, path, deadline).await {
            files = TlsFiles { cert: Some(path.clone()), key: Some(key), ..files };
            break;
        }
    }
    files
}

/// The first certificate of a PEM file that only trusted users can change.
async fn read_certificate(
    host: &dyn Host,
    path: &Path,
    server_user: Option<u32>,
    deadline: Deadline,
) -> Option<Certificate> {
    if !matches!(path.extension()?.to_str()?, "crt" | "pem" | "cert" | "cer") {
        return None;
    }
    trusted::check_server_file(host, path, server_user, deadline).await.ok()?;
    let bytes = host.read_file(path, FILE_LIMIT, deadline).await.ok()?;
    parse_certificate(&CertificateDer::from_pem_slice(&bytes).ok()?).ok()
}

/// `client.crt` and `client.key`, or `client.pem` and `client-key.pem`.
async fn find_key(host: &dyn Host, certificate: &Path, deadline: Deadline) -> Option<PathBuf> {
    let stem = certificate.file_stem()?.to_str()?;
    for name in [format!("{stem}.key"), format!("{stem}-key.pem"), format!("{stem}.key.pem")] {
        let path = certificate.with_file_name(name);
        if host.stat(&path, deadline).await.is_ok_and(|found| found.is_some()) {
            return Some(path);
        }
    }
    None
}
