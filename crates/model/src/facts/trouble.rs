//! Why an address or a member does not answer.

use super::{Reason, ReasonKind};
use crate::error::ErrorChain;
use serde::{Deserialize, Serialize};

/// Why an address did not give what was asked. Each kind is a diagnosis with its own name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TroubleKind {
    /// The host name does not resolve.
    DnsFailure,
    /// The host answered that nothing listens on the port.
    ConnectionRefused,
    HostUnreachable,
    /// The member list has no address for it: it never started, or never reported one.
    NoAddress,
    /// The member's client address is unknown; it may be serving other clients.
    AddressUnknown,
    /// No answer to the connection attempt within the deadline.
    ConnectTimeout,
    /// Connected, but nothing came back within the deadline (paused, hung or half-open).
    NoAnswer,
    /// The peer closed the connection without a byte of answer.
    EmptyReply,
    /// The connection was reset in the middle.
    ConnectionReset,
    /// The answer is not of the expected protocol.
    Garbage,
    /// Something else answers on this port (an HTTP server that is not the expected service).
    WrongService,
    /// An https request to a plaintext port.
    TlsOnPlaintext,
    /// An http request to a TLS port.
    PlaintextOnTls,
    /// The server's certificate is not signed by the CA we trust.
    WrongCa,
    /// The server's certificate has expired.
    CertificateExpired,
    /// The client port is silent, and the certificate of the peer port has expired: the other members refuse it.
    PeerCertificateExpired,
    /// The server's certificate is not valid yet.
    CertificateNotYetValid,
    /// The server's certificate does not name the address that was dialled.
    CertificateName,
    /// The server's certificate may not be used for a server (extended key usage).
    CertificatePurpose,
    /// The server wants a client certificate and got none, or refused the one it got.
    ClientCertificate,
    /// TLS failed for another reason.
    TlsFailure,
    /// The server wants a user and password (or token) and got none, or refused them.
    Unauthenticated,
    /// The user has no permission for this request.
    PermissionDenied,
    /// The server answered with an error of its own.
    ServerError,
}

impl TroubleKind {
    /// The diagnosis as users read it and scripts match it, in kebab-case.
    pub fn name(self) -> &'static str {
        match self {
            TroubleKind::DnsFailure => "dns-failure",
            TroubleKind::ConnectionRefused => "connection-refused",
            TroubleKind::HostUnreachable => "host-unreachable",
            TroubleKind::NoAddress => "no-address",
            TroubleKind::AddressUnknown => "address-unknown",
            TroubleKind::ConnectTimeout => "connect-timeout",
            TroubleKind::NoAnswer => "no-answer",
            TroubleKind::EmptyReply => "empty-reply",
            TroubleKind::ConnectionReset => "connection-reset",
            TroubleKind::Garbage => "garbage",
            TroubleKind::WrongService => "wrong-service",
            TroubleKind::TlsOnPlaintext => "tls-on-plaintext",
            TroubleKind::PlaintextOnTls => "plaintext-on-tls",
            TroubleKind::WrongCa => "wrong-ca",
            TroubleKind::CertificateExpired => "certificate-expired",
            TroubleKind::PeerCertificateExpired => "peer-certificate-expired",
            TroubleKind::CertificateNotYetValid => "certificate-not-yet-valid",
            TroubleKind::CertificateName => "certificate-name",
            TroubleKind::CertificatePurpose => "certificate-purpose",
            TroubleKind::ClientCertificate => "client-certificate",
            TroubleKind::TlsFailure => "tls-failure",
            TroubleKind::Unauthenticated => "unauthenticated",
            TroubleKind::PermissionDenied => "permission-denied",
            TroubleKind::ServerError => "server-error",
        }
    }

    /// Whether one side refused the certificate of the other.
    pub fn is_about_certificate(self) -> bool {
        matches!(
            self,
            TroubleKind::WrongCa
                | TroubleKind::CertificateExpired
                | TroubleKind::CertificateNotYetValid
                | TroubleKind::CertificateName
                | TroubleKind::CertificatePurpose
                | TroubleKind::ClientCertificate
        )
    }

    /// Whether the failure proves that no process serves the address: a timeout may be our own network's fault.
    pub fn proves_down(self) -> bool {
        matches!(self, TroubleKind::ConnectionRefused | TroubleKind::NoAddress)
    }

    /// Whether nothing at all came back: the machine is off, or the network between is broken.
    pub fn means_out_of_reach(self) -> bool {
        matches!(self, TroubleKind::ConnectTimeout | TroubleKind::HostUnreachable)
    }

    /// Whether the failure means down when our network is well: it accepts connections but does not answer.
    pub fn means_hung(self) -> bool {
        matches!(self, TroubleKind::NoAnswer | TroubleKind::EmptyReply | TroubleKind::ConnectionReset)
    }
}

/// A named diagnosis with the detail a person needs to act on it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trouble {
    pub kind: TroubleKind,
    /// What was seen.
    pub detail: Reason,
}

impl Trouble {
    pub fn new(kind: TroubleKind, detail: impl Into<Reason>) -> Self {
        Trouble { kind, detail: detail.into() }
    }

    /// An etcd member that does not answer for this reason. Rules about members that hang apply to it too.
    pub fn defragmenting() -> Trouble {
        let words = "it answers again when its database is written (etcd_disk_defrag_inflight is 1)";
        Trouble::new(TroubleKind::NoAnswer, Reason::new(ReasonKind::Defragmenting, words))
    }

    pub fn is_defragmenting(&self) -> bool {
        self.kind == TroubleKind::NoAnswer && self.detail.is(ReasonKind::Defragmenting)
    }

    /// Notes that the peer port of an etcd member accepts connections and answers none, like its client port.
    pub fn add_silent_peer_port(&mut self) {
        let note = Reason::new(ReasonKind::SilentPeerPort, "; its peer port is silent too");
        self.detail = std::mem::take(&mut self.detail).followed_by(note);
    }

    pub fn includes_peer_port(&self) -> bool {
        self.kind == TroubleKind::NoAnswer && self.detail.is(ReasonKind::SilentPeerPort)
    }

    /// A reason that shows only the name, where the report has the detail elsewhere.
    pub fn without_detail(&self) -> Reason {
        Reason::new(ReasonKind::Trouble(self.kind), self.name())
    }

    /// An error that shows only the detail.
    pub fn without_kind(self) -> ErrorChain {
        #[derive(Debug, thiserror::Error)]
        #[error("{}", .0.detail)]
        struct Detail(#[source] Trouble);
        Detail(self).into()
    }

    /// The diagnosis as users read it and scripts match it.
    pub fn name(&self) -> &'static str {
        if self.is_defragmenting() { "defragmenting" } else { self.kind.name() }
    }
}

impl std::fmt::Display for Trouble {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        Reason::from(self).fmt(f)
    }
}

impl std::error::Error for Trouble {}

/// Whether an address gave its core answer.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reachability {
    /// The core request (etcd: Status) was answered, in so many milliseconds.
    Answered {
        /// Time from the first byte sent, connection included, in milliseconds.
        ms: f64,
    },
    /// The request was not answered.
    Failed(Trouble),
}

impl Reachability {
    pub fn from_result<T>(core: &Result<T, Trouble>, ms: f64) -> Reachability {
        match core {
            Ok(_) => Reachability::Answered { ms },
            Err(trouble) => Reachability::Failed(trouble.clone()),
        }
    }

    /// Whether the core request was answered.
    pub fn is_answered(&self) -> bool {
        matches!(self, Reachability::Answered { .. })
    }

    /// The trouble, when it was not.
    pub fn trouble(&self) -> Option<&Trouble> {
        match self {
            Reachability::Answered { .. } => None,
            Reachability::Failed(trouble) => Some(trouble),
        }
    }
}
