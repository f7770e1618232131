//! The TLS of one address: versions, chain, client certificates, plaintext, and why our CA would refuse it.

use super::anonymous::{PlaintextReply, TlsProbe, probe_plaintext, probe_tls};
use super::{certificate, legacy};
use crate::dialer::Dialer;
use crate::facts::{Certificate, Observed, Reason, Trouble, TroubleKind};
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::exchange::Reply;
use crate::transport::four_letter;
use crate::transport::tls::TlsMaterial;
use crate::transport::trouble::from_tls_error;
use jiff::Timestamp;
use rustls::client::danger::ServerCertVerifier;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::version::{TLS12, TLS13};
use std::time::Duration;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClientCertificatePolicy {
    /// It does not ask for one.
    NotAsked,
    /// It asks, and serves without one.
    Optional,
    /// It asks, and refuses without one.
    Required,
}

impl ClientCertificatePolicy {
    /// The word of the JSON document.
    pub fn name(self) -> &'static str {
        match self {
            ClientCertificatePolicy::NotAsked => "not-asked",
            ClientCertificatePolicy::Optional => "optional",
            ClientCertificatePolicy::Required => "required",
        }
    }
}

/// One protocol version and what came of offering only it.
#[derive(Debug, Clone)]
pub struct VersionSupport {
    /// `TLS 1.3`, `TLS 1.2`, `TLS 1.1`, `TLS 1.0`, `SSL 3.0`, `TLS 1.2 with RC4 or 3DES`.
    pub name: &'static str,
    pub accepted: Observed<bool>,
    /// The cipher suite chosen, where we can speak the version ourselves.
    pub suite: Option<String>,
}

#[derive(Debug)]
pub struct TlsSurvey {
    /// Whether a request without TLS was answered.
    pub plaintext: Observed<bool>,
    /// Newest first; empty when the address does not speak TLS at all.
    pub versions: Vec<VersionSupport>,
    /// Leaf first; empty when none was presented.
    pub chain: Vec<Certificate>,
    /// What it does about client certificates.
    pub client_certificate: Observed<ClientCertificatePolicy>,
    /// `Ok` when a client with this CA accepts the chain for this name; the reason otherwise. `None` without a chain.
    pub verification: Option<Result<(), Trouble>>,
}

/// An error if the address cannot be reached, or speaks neither TLS nor HTTP nor ZooKeeper's four-letter words.
pub async fn survey_tls(
    dialer: &Dialer,
    address: &Address,
    material: &TlsMaterial,
    now: Timestamp,
    deadline: Deadline,
) -> Result<TlsSurvey, Trouble> {
    let probes = futures_util::future::join4(
        probe_plaintext(dialer, address, "/", deadline, deadline),
        probe_tls(dialer, address, "/", Some(&TLS13), deadline),
        probe_tls(dialer, address, "/", Some(&TLS12), deadline),
        legacy::probe_versions(dialer, address, deadline),
    );
    let (plain, newer, older, legacy) = probes.await;
    if let PlaintextReply::Unreachable(trouble) = plain {
        return Err(trouble);
    }
    let best = if newer.chain.is_empty() { &older } else { &newer };
    let spoken = !best.chain.is_empty() || legacy.iter().any(|(_, answer)| *answer == Observed::Known(true));
    let plaintext = match plain {
        PlaintextReply::Answered { .. } => Observed::Known(true),
        PlaintextReply::Silent if !spoken => Observed::unknown("no answer"),
        _ => Observed::Known(false),
    };
    // ZooKeeper closes an HTTP connection without an answer, but answers its own words.
    let plaintext = if spoken || plaintext == Observed::Known(true) {
        plaintext
    } else if answers_four_letter_word(dialer, address, deadline).await {
        Observed::Known(true)
    } else {
        return Err(explain_unknown_protocol(&newer.reply, plaintext.reason().map(Reason::as_str)));
    };
    let mut versions = vec![version_support("TLS 1.3", &newer), version_support("TLS 1.2", &older)];
    versions.extend(legacy.into_iter().rev().map(|(name, accepted)| VersionSupport {
        name,
        accepted,
        suite: None,
    }));
    Ok(TlsSurvey {
        plaintext,
        versions: if spoken { versions } else { Vec::new() },
        chain: certificate::parse_chain(&best.chain)
            .map_err(|why| Trouble::new(TroubleKind::TlsFailure, why))?,
        client_certificate: client_certificate_policy(&newer, &older),
        verification: verify_chain(&best.chain, address, material, now),
    })
}

/// Whether a four-letter word is answered, if only with a refusal.
async fn answers_four_letter_word(dialer: &Dialer, address: &Address, deadline: Deadline) -> bool {
    let plain = Address { tls: false, ..address.clone() };
    let answer = four_letter::ask_word(dialer, &plain, "srvr", &TlsMaterial::anonymous(), deadline).await;
    let ours =
        ["Zookeeper version", "READ-ONLY mode", "srvr is not executed", "This ZooKeeper instance is not"];
    answer.is_ok_and(|text| ours.iter().any(|start| text.starts_with(start)))
}

fn explain_unknown_protocol(tls_reply: &Result<Reply, Trouble>, silent: Option<&str>) -> Trouble {
    match (tls_reply, silent) {
        (_, Some(why)) => {
            Trouble::new(TroubleKind::NoAnswer, Reason::about("neither TLS nor plaintext", why))
        }
        // A TLS port would answer the handshake, if only with an alert.
        (Err(trouble), None)
            if matches!(trouble.kind, TroubleKind::EmptyReply | TroubleKind::ConnectionReset) =>
        {
            Trouble::new(
                TroubleKind::TlsOnPlaintext,
                "it closes TLS connections without an alert, and HTTP connections: it speaks another plaintext protocol, like \
                 the quorum and election ports of a ZooKeeper without sslQuorum",
            )
        }
        (Err(trouble), None) => trouble.clone(),
        (Ok(_), None) => Trouble::new(TroubleKind::Garbage, "neither TLS nor HTTP is spoken there"),
    }
}

fn version_support(name: &'static str, session: &TlsProbe) -> VersionSupport {
    // A chain is presented only after the version is agreed: a later refusal does not undo it.
    let accepted = match &session.reply {
        _ if session.version.is_some() || !session.chain.is_empty() => Observed::Known(true),
        Err(trouble) if trouble.kind == TroubleKind::NoAnswer => Observed::unknown(trouble),
        _ => Observed::Known(false),
    };
    VersionSupport { name, accepted, suite: session.version.as_ref().map(|(_, suite)| suite.clone()) }
}

fn client_certificate_policy(newer: &TlsProbe, older: &TlsProbe) -> Observed<ClientCertificatePolicy> {
    let session = if newer.chain.is_empty() { older } else { newer };
    if session.chain.is_empty() {
        return Observed::unknown("no TLS handshake succeeded");
    }
    if !session.asked {
        return Observed::Known(ClientCertificatePolicy::NotAsked);
    }
    match &session.reply {
        // A service with another protocol does not answer HTTP; if it required a certificate, it would have closed the
        // connection.
        Ok(Reply::Http { .. } | Reply::Other(_) | Reply::WantsTls | Reply::Silent) => {
            Observed::Known(ClientCertificatePolicy::Optional)
        }
        Ok(Reply::Closed(_)) | Err(_) => Observed::Known(ClientCertificatePolicy::Required),
    }
}

fn verify_chain(
    chain: &[Vec<u8>],
    address: &Address,
    material: &TlsMaterial,
    now: Timestamp,
) -> Option<Result<(), Trouble>> {
    let (leaf, rest) = chain.split_first()?;
    let leaf = CertificateDer::from(leaf.as_slice());
    let rest: Vec<CertificateDer<'_>> = rest.iter().map(|c| CertificateDer::from(c.as_slice())).collect();
    let name = material.server_name().unwrap_or(&address.host).to_owned();
    let Ok(name) = ServerName::try_from(name) else {
        return Some(Err(Trouble::new(
            TroubleKind::CertificateName,
            "the name to verify is not a valid name",
        )));
    };
    let seconds = u64::try_from(now.as_second()).unwrap_or(0);
    let now = UnixTime::since_unix_epoch(Duration::from_secs(seconds));
    let verdict = material.verifier().verify_server_cert(&leaf, &rest, &name, &[], now);
    Some(verdict.map(|_| ()).map_err(|error| from_tls_error(&error)))
}
