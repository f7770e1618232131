//! Whether a certificate is for the server that is meant.

use rustls::Error;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::server::ParsedCertificate;
use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use x509_parser::extensions::GeneralName;

/// The hosts that the user has named. Behind a load balancer, all servers can have one certificate with only its name. Such a server
/// proves the same identity at its own address, which quorate has found and no client uses.
#[derive(Debug, Default)]
pub(super) struct GivenNames {
    names: Vec<ServerName<'static>>,
    /// The names in use, by the host that was dialled.
    used: Mutex<HashMap<ServerName<'static>, String>>,
}

impl GivenNames {
    pub(super) fn new(names: Vec<ServerName<'static>>) -> GivenNames {
        GivenNames { names, used: Mutex::default() }
    }

    /// A host that the user has named must be in the certificate itself.
    pub(super) fn verify(&self, leaf: &CertificateDer<'_>, dialled: &ServerName<'_>) -> Result<(), Error> {
        let Err(mismatch) = verify_name(leaf, dialled) else { return Ok(()) };
        let others = self.names.iter().filter(|_| self.names.iter().all(|name| name != dialled));
        let mut others = others.filter(|name| matches!(name, ServerName::DnsName(_)));
        let name = others.find(|name| verify_name(leaf, name).is_ok()).ok_or(mismatch)?;
        self.used
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .insert(dialled.to_owned(), name.to_str().into_owned());
        Ok(())
    }

    pub(super) fn find_used(&self, dialled: &ServerName<'static>) -> Option<String> {
        self.used.lock().unwrap_or_else(PoisonError::into_inner).get(dialled).cloned()
    }
}

/// Go, and so each system's own client, also accepts a wildcard before a single label, such as `*.vault-internal` of Vault's chart.
/// No public CA issues one.
fn verify_name(leaf: &CertificateDer<'_>, name: &ServerName<'_>) -> Result<(), Error> {
    rustls::client::verify_server_name(&ParsedCertificate::try_from(leaf)?, name).or_else(|mismatch| {
        let ServerName::DnsName(name) = name else { return Err(mismatch) };
        let wildcard =
            name.as_ref().trim_end_matches('.').split_once('.').map(|(_, domain)| format!("*.{domain}"));
        wildcard.filter(|wildcard| has_name(leaf, wildcard)).map(drop).ok_or(mismatch)
    })
}

fn has_name(leaf: &CertificateDer<'_>, wanted: &str) -> bool {
    let Ok((_, certificate)) = x509_parser::parse_x509_certificate(leaf) else { return false };
    let Ok(Some(names)) = certificate.subject_alternative_name() else { return false };
    names
        .value
        .general_names
        .iter()
        .any(|name| matches!(name, GeneralName::DNSName(name) if name.eq_ignore_ascii_case(wanted)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn verify(in_certificate: &str, given: &[&str], dialled: &str) -> Option<Option<String>> {
        let parse = |name: &str| ServerName::try_from(name.to_owned()).expect("a name");
        let made = rcgen::generate_simple_self_signed([in_certificate.to_owned()]).expect("a certificate");
        let names = GivenNames::new(given.iter().copied().map(parse).collect());
        names.verify(made.cert.der(), &parse(dialled)).ok().map(|()| names.find_used(&parse(dialled)))
    }

    #[test]
    fn a_wildcard_stands_for_exactly_one_label() {
        assert_eq!(verify("*.vault-internal", &[], "vault-0.Vault-Internal"), Some(None));
        for other in ["vault-internal", "a.b.vault-internal", "vault-0.other", "10.0.0.1"] {
            assert_eq!(verify("*.vault-internal", &[], other), None, "{other}");
        }
    }

    #[test]
    fn only_an_address_that_was_found_may_have_the_name_that_was_given() {
        assert_eq!(verify("vault.test", &["vault.test"], "10.0.0.1"), Some(Some("vault.test".to_owned())));
        assert_eq!(verify("vault.test", &["vault.test", "10.0.0.1"], "10.0.0.1"), None);
        assert_eq!(verify("other.test", &["vault.test"], "10.0.0.1"), None);
        assert_eq!(verify("127.0.0.1", &["127.0.0.1"], "10.0.0.1"), None);
    }
}
