//! A server that refuses our certificate or login does so however long a run waits. Says which option helps.

use crate::advice::{Advice, Repeat};
use crate::error::ErrorChain;
use crate::facts::{BackendKind, ReasonKind, Trouble, TroubleKind};

/// A request of a step that has failed.
pub(super) struct RequestError {
    pub(super) why: ErrorChain,
    /// Whether the server has refused the connection or the login.
    pub(super) is_refused: bool,
}

impl From<ErrorChain> for RequestError {
    fn from(why: ErrorChain) -> RequestError {
        RequestError { why, is_refused: false }
    }
}

impl RequestError {
    pub(super) fn new(trouble: &Trouble, backend: BackendKind) -> RequestError {
        let options = list_tls_options(trouble.kind).or_else(|| list_login_options(trouble.kind, backend));
        let names =
            options.map(|options| options.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(" and "));
        // That message names its own cure.
        let names = names.filter(|_| !trouble.detail.is(ReasonKind::KerberosFailed));
        let why =
            names.map_or_else(|| trouble.to_string(), |names| format!("{trouble}. Resume with {names}"));
        RequestError { why: ErrorChain::msg(why), is_refused: options.is_some() }
    }
}

type Options = &'static [(&'static str, &'static str)];

fn list_tls_options(kind: TroubleKind) -> Option<Options> {
    Some(match kind {
        TroubleKind::CertificateName => &[("--server-name", "NAME")],
        TroubleKind::WrongCa => &[("--cacert", "FILE")],
        TroubleKind::ClientCertificate => &[("--cert", "FILE"), ("--key", "FILE")],
        _ => return None,
    })
}

fn list_login_options(kind: TroubleKind, backend: BackendKind) -> Option<Options> {
    let options: Options = match backend {
        BackendKind::Etcd | BackendKind::Zookeeper => &[("--user", "NAME"), ("--password-file", "FILE")],
        BackendKind::Consul | BackendKind::Vault => &[("--token-file", "FILE")],
    };
    matches!(kind, TroubleKind::Unauthenticated | TroubleKind::PermissionDenied).then_some(options)
}

/// `None` if the trouble is not about a certificate.
pub(crate) fn advise_on_certificate(kind: TroubleKind) -> Option<Advice> {
    let Some(options) = list_tls_options(kind) else {
        return kind.is_about_certificate().then(|| {
            Advice::by_hand("Renew that certificate, or correct the clock, and restart the server.")
                .and("`quorate check` says more.")
        });
    };
    let repeat = options.iter().fold(Repeat::default(), |repeat, (name, value)| repeat.and(name, [*value]));
    Some(Advice::offer("Give what the clients of this cluster use: ", repeat).say("."))
}
