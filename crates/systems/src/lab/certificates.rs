//! The CA of a lab, and a certificate for each member and for quorate.

use super::state::TlsPaths;
use super::{LabError, io_error};
use crate::private;
use jiff::Timestamp;
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, date_time_ymd,
};
use std::path::Path;
use std::time::Duration;

const DAY: u64 = 86_400;
const CA_DAYS: u64 = 3650;
/// Clocks may differ a little.
const BACKDATE_SECONDS: u64 = 3600;

#[derive(Clone, Copy)]
pub(super) struct CertificateOwners<'a> {
    /// The name of the lab, for the certificate of its CA.
    pub(super) lab: &'a str,
    /// The common name of the client certificate.
    pub(super) client: &'a str,
}

/// Writes all files into the directory of `paths`. `members`: names and addresses. `extra`: additional DNS names of the
/// members. `days`: validity of the certificates.
pub(super) fn write_all(
    paths: &TlsPaths,
    CertificateOwners { lab, client }: CertificateOwners<'_>,
    members: &[(String, String)],
    extra: &[&str],
    now: Timestamp,
    days: u32,
) -> Result<(), LabError> {
    let now = u64::try_from(now.as_second()).unwrap_or_default();
    let ca_key = generate_key()?;
    let ca = ca_params(lab, now)?;
    write_pem(&paths.ca, &ca.self_signed(&ca_key)?.pem())?;
    let issuer = Issuer::from_params(&ca, ca_key);
    for (name, address) in members {
        let mut names = vec!["127.0.0.1".to_owned(), "localhost".to_owned()];
        if !names.contains(address) {
            names.push(address.clone());
        }
        names.extend(extra.iter().map(|name| (*name).to_owned()));
        let mut params = leaf_params(name, names, now, days)?;
        // Members are clients of each other, and etcd's gateway is a client of its own listener.
        params.extended_key_usages =
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        let pair = write_signed(&params, &issuer, &paths.cert_of(name), &paths.key_of(name))?;
        write_pem(&paths.bundle_of(name), &pair)?;
    }
    let mut client = leaf_params(client, Vec::new(), now, days)?;
    client.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
    write_signed(&client, &issuer, &paths.cert, &paths.key).map(drop)
}

fn ca_params(lab: &str, now: u64) -> Result<CertificateParams, LabError> {
    let mut params = CertificateParams::new(Vec::new())?;
    params.distinguished_name.push(DnType::CommonName, format!("quorate lab {lab} CA"));
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params.not_before = date_time_ymd(1970, 1, 1) + Duration::from_secs(now.saturating_sub(BACKDATE_SECONDS));
    params.not_after = date_time_ymd(1970, 1, 1) + Duration::from_secs(now + CA_DAYS * DAY);
    Ok(params)
}

fn leaf_params(name: &str, names: Vec<String>, now: u64, days: u32) -> Result<CertificateParams, LabError> {
    let mut params = CertificateParams::new(names)?;
    params.distinguished_name.push(DnType::CommonName, name);
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.use_authority_key_identifier_extension = true;
    params.not_before = date_time_ymd(1970, 1, 1) + Duration::from_secs(now.saturating_sub(BACKDATE_SECONDS));
    params.not_after = date_time_ymd(1970, 1, 1) + Duration::from_secs(now + u64::from(days) * DAY);
    Ok(params)
}

/// Writes certificate and key. Returns the text of both, the key first.
fn write_signed(
    params: &CertificateParams,
    issuer: &Issuer<'_, KeyPair>,
    cert: &Path,
    key: &Path,
) -> Result<String, LabError> {
    let pair = generate_key()?;
    let secret = pair.serialize_pem();
    let public = params.signed_by(&pair, issuer)?.pem();
    write_pem(cert, &public)?;
    write_pem(key, &secret)?;
    Ok(secret + &public)
}

/// The default of rcgen is P-384, whose handshakes take several times as long.
pub(super) fn generate_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)
}

fn write_pem(path: &Path, text: &str) -> Result<(), LabError> {
    private::write_private_file(path, text.as_bytes()).map_err(io_error("cannot write", path))
}
