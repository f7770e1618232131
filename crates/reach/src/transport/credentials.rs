//! Decides which addresses receive the target's password, token and client certificate. Every connection to a cluster asks here.
//! Members report addresses of other members, but a member is not trusted.

use super::address::Address;
use super::tls::{TlsFileError, TlsMaterial};
use crate::dialer::Dialer;
use crate::facts::{BackendKind, Reason, ReasonKind, Trouble, TroubleKind};
use crate::target::{Auth, Secret, Target};
use std::collections::BTreeSet;
use std::sync::Arc;

const WITHHELD: &str = "no credentials are sent to this address, because only a member reports it: add it to the \
                        endpoints or to its member in the config file, or use https with a CA file (tls.ca, --cacert)";

/// The credentials of one target, and the addresses that may receive them.
#[derive(Debug)]
pub struct Credentials {
    login: Option<Auth>,
    /// Sent after a server has refused the first: during a recovery, the old and the new data can have different ones.
    pub second_login: Option<Auth>,
    pub(super) proxy_login: Option<Secret>,
    with_certificate: TlsMaterial,
    without_certificate: TlsMaterial,
    recipients: Arc<Recipients>,
    /// The way on which they are sent.
    pub dialer: Dialer,
}

/// Addresses that may receive credentials: those that the user named, and any that proves its identity over TLS with the target's
/// own CA file, before anything is sent. The system's CAs sign for everyone, which is not enough for an address that only a
/// member reports.
#[derive(Debug)]
pub struct Recipients {
    named: BTreeSet<Address>,
    own_ca: bool,
}

impl Recipients {
    pub fn contains(&self, address: &Address) -> bool {
        address.tls && self.own_ca || self.named.contains(&with_lowercase_host(address))
    }
}

/// Host names are case-insensitive.
fn with_lowercase_host(address: &Address) -> Address {
    Address { host: address.host.to_ascii_lowercase(), ..address.clone() }
}

impl Credentials {
    /// Takes the login out of the target, so that nothing else can send it, and reads its TLS files. `parse` reads an address as
    /// the target's system writes it.
    pub fn take_from(
        target: &mut Target,
        parse: impl Fn(&str) -> Option<Address>,
    ) -> Result<Credentials, TlsFileError> {
        let given: Vec<Address> = match target.backend {
            // Its clients know one name, and never connect to a server by that server's own address.
            BackendKind::Vault => target.endpoints.iter().filter_map(|text| parse(text)).collect(),
            BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Consul => Vec::new(),
        };
        let with_certificate = TlsMaterial::load(&target.tls)?
            .with_given_names(given.iter().map(|address| address.host.as_str()));
        let declared = target
            .members
            .values()
            .flat_map(|member| [&member.endpoint, &member.metrics, &member.admin])
            .flatten();
        let named: BTreeSet<Address> =
            target.endpoints.iter().chain(declared).filter_map(|text| parse(text)).collect();
        let mut dialer = target.dialer.clone();
        for socket in named.iter().filter(|address| address.is_socket()) {
            let unreadable = |source| TlsFileError::Unreadable {
                what: "socket",
                path: socket.host.clone().into(),
                source,
            };
            dialer = dialer.with_socket(socket).map_err(unreadable)?;
        }
        let recipients = Recipients {
            named: named.iter().map(with_lowercase_host).collect(),
            own_ca: target.tls.ca.is_some() && !target.tls.insecure_skip_verify,
        };
        Ok(Credentials {
            login: target.auth.take(),
            second_login: None,
            proxy_login: target.proxy_login.take(),
            without_certificate: with_certificate.without_certificate(),
            with_certificate,
            recipients: Arc::new(recipients),
            dialer,
        })
    }

    /// `None` if there is no password or token, or if this address must not receive it.
    pub fn login_for(&self, address: &Address) -> Option<&Auth> {
        self.login.as_ref().filter(|_| self.recipients.contains(address))
    }

    pub fn second_login_for(&self, address: &Address) -> Option<&Auth> {
        self.second_login.as_ref().filter(|_| self.recipients.contains(address))
    }

    pub fn tls_for(&self, address: &Address) -> &TlsMaterial {
        match self.recipients.contains(address) {
            true => &self.with_certificate,
            false => &self.without_certificate,
        }
    }

    /// Why this address receives no credentials; `None` if it does, or if there are none.
    pub fn withheld_reason(&self, address: &Address) -> Option<Trouble> {
        let has_any = self.login.is_some() || self.client_certificate().is_some();
        let withheld = has_any && !self.recipients.contains(address);
        withheld.then(|| {
            Trouble::new(TroubleKind::Unauthenticated, Reason::new(ReasonKind::CredentialsWithheld, WITHHELD))
        })
    }

    /// Adds to a refusal that credentials were withheld, if so.
    pub fn explain_refusal(&self, trouble: Trouble, address: &Address) -> Trouble {
        let refused = matches!(
            trouble.kind,
            TroubleKind::ClientCertificate | TroubleKind::Unauthenticated | TroubleKind::PermissionDenied
        );
        match self.withheld_reason(address) {
            Some(withheld) if refused && !is_withheld(&trouble) => {
                Trouble::new(trouble.kind, trouble.detail.followed_by("; ").followed_by(withheld.detail))
            }
            _ => trouble,
        }
    }

    /// Whether the user gave a password or a token.
    pub fn has_login(&self) -> bool {
        self.login.is_some()
    }

    /// Our own leaf certificate in DER.
    pub fn client_certificate(&self) -> Option<&[u8]> {
        self.with_certificate.client_certificate()
    }

    /// File of our own certificate.
    pub fn certificate_path(&self) -> Option<&std::path::Path> {
        self.with_certificate.cert_path.as_deref()
    }

    /// The TLS material with and without the client certificate, and the addresses that receive the certificate.
    pub(super) fn http_material(&self) -> (&TlsMaterial, &TlsMaterial, Arc<Recipients>) {
        (&self.with_certificate, &self.without_certificate, self.recipients.clone())
    }
}

/// Whether credentials were withheld, rather than refused by a server.
pub fn is_withheld(trouble: &Trouble) -> bool {
    trouble.detail.is(ReasonKind::CredentialsWithheld)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::BackendKind;
    use crate::target::{DeclaredMember, TlsFiles};
    use std::collections::BTreeMap;

    fn address(text: &str) -> Address {
        Address::parse(text, false, 2379).expect("an address")
    }

    fn target(tls: TlsFiles) -> Target {
        let declared =
            DeclaredMember { endpoint: Some("http://n2:2379".into()), ..DeclaredMember::default() };
        Target {
            tls,
            auth: Some(Auth::Password { user: "root".into(), password: Secret::new("canary"), file: None }),
            members: BTreeMap::from([("n2".into(), declared)]),
            ..Target::new(
                "prod".into(),
                BackendKind::Etcd,
                vec!["http://n1:2379".into(), "https://n1:2479".into()],
            )
        }
    }

    fn credentials(tls: TlsFiles) -> Credentials {
        let mut target = target(tls);
        let taken = Credentials::take_from(&mut target, |text| Address::parse(text, false, 2379).ok());
        assert!(target.auth.is_none(), "nothing else can send it");
        taken.expect("loads")
    }

    fn write_ca_files() -> (tempfile::TempDir, TlsFiles) {
        let dir = tempfile::tempdir().expect("a directory");
        let pair = rcgen::KeyPair::generate().expect("a key");
        let params = rcgen::CertificateParams::new(vec!["n1".into()]).expect("valid names");
        let pem = |name: &str, text: String| {
            let path = dir.path().join(name);
            std::fs::write(&path, text).expect("is written");
            Some(path)
        };
        let certificate = params.self_signed(&pair).expect("a certificate").pem();
        let files = TlsFiles {
            ca: pem("ca.pem", certificate.clone()),
            cert: pem("cert.pem", certificate),
            key: pem("key.pem", pair.serialize_pem()),
            ..TlsFiles::default()
        };
        (dir, files)
    }

    #[test]
    fn only_addresses_that_the_user_named_receive_a_login_without_a_ca() {
        let credentials = credentials(TlsFiles::default());
        for named in ["http://n1:2379", "http://N1:2379", "https://n1:2479", "http://n2:2379"] {
            assert!(credentials.login_for(&address(named)).is_some(), "{named}");
            assert!(credentials.withheld_reason(&address(named)).is_none(), "{named}");
        }
        for reported in
            ["http://n1:2380", "http://n3:2379", "https://n3:2379", "http://n1:2479", "https://n1:2379"]
        {
            assert!(credentials.login_for(&address(reported)).is_none(), "{reported}");
            assert!(credentials.withheld_reason(&address(reported)).is_some(), "{reported}");
        }
    }

    #[test]
    fn a_ca_file_permits_credentials_over_https_only() {
        let (_dir, files) = write_ca_files();
        let verified = credentials(files.clone());
        assert!(verified.login_for(&address("https://n3:2379")).is_some());
        assert!(verified.tls_for(&address("https://n3:2379")).client_certificate().is_some());
        assert!(verified.login_for(&address("http://n3:2379")).is_none());
        // The same server as the one that was named, without the TLS that was asked for.
        assert!(verified.login_for(&address("http://n1:2479")).is_none());
        assert!(verified.tls_for(&address("http://n1:2479")).client_certificate().is_none());

        let unverified = credentials(TlsFiles { insecure_skip_verify: true, ..files.clone() });
        let by_system = credentials(TlsFiles { ca: None, ..files });
        for weaker in [unverified, by_system] {
            assert!(weaker.login_for(&address("https://n3:2379")).is_none());
            assert!(weaker.tls_for(&address("https://n3:2379")).client_certificate().is_none());
            assert!(
                weaker.tls_for(&address("https://n1:2479")).client_certificate().is_some(),
                "it was named"
            );
        }
    }

    #[test]
    fn a_refusal_says_what_to_declare_only_where_something_was_withheld() {
        let credentials = credentials(TlsFiles::default());
        let refused = || Trouble::new(TroubleKind::PermissionDenied, "user name is empty");
        assert!(
            credentials
                .explain_refusal(refused(), &address("http://n3:2379"))
                .detail
                .as_str()
                .contains("endpoints")
        );
        assert_eq!(credentials.explain_refusal(refused(), &address("http://n1:2379")), refused());
        let silent = Trouble::new(TroubleKind::NoAnswer, "silent");
        assert_eq!(credentials.explain_refusal(silent.clone(), &address("http://n3:2379")), silent);
    }
}
