//! Whether a member and its peers accept each other with the certificates that it has on disk.

use crate::facts::{Authority, Certificate, ListenerKind, Member, PeerFiles};

/// Another member.
pub struct TrustingPeer<'a> {
    pub member: &'a Member,
    /// `None` if they cannot be read from here.
    pub files: Option<&'a PeerFiles>,
    /// In seconds since 1970, if the server reads its CA file only when it starts.
    pub trust_read_at: Option<f64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DistrustKind {
    /// The peer's CA file lacks the issuer of the member's certificate.
    NotTrusted,
    /// It has that issuer, but has started before it existed.
    NotReadYet,
    /// The member's CA file lacks the issuer of the peer's certificate.
    DoesNotTrust,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Distrust<'a> {
    pub kind: DistrustKind,
    pub peer: String,
    pub issuer: &'a str,
    /// The CA file of the side that refuses.
    pub ca_file: &'a str,
}

/// `None` also if the files cannot be read. `own` is the member, if it runs.
pub fn find_distrust<'a>(
    own: Option<&Member>,
    files: &'a PeerFiles,
    peers: &[&TrustingPeer<'a>],
) -> Option<Distrust<'a>> {
    let (chain, own_trust) = (files.chain.known()?, files.authorities.known()?);
    let issuer = chain.last()?.issuer.as_str();
    let presented =
        own.and_then(|member| TrustingPeer { member, files: None, trust_read_at: None }.find_chain());
    let is_unchanged =
        presented.and_then(<[_]>::first).is_some_and(|leaf| leaf.fingerprint == chain[0].fingerprint);
    peers.iter().find_map(|peer| {
        // Members nearly always have the same CA file, so that of this member stands in for one that cannot be read from here.
        let read = peer.files.and_then(|files| Some((files.ca_file.as_str(), files.authorities.known()?)));
        let (ca_file, trust) = read.unwrap_or((&files.ca_file, own_trust));
        let found =
            |kind, issuer, ca_file| Some(Distrust { kind, peer: peer.member.label(), issuer, ca_file });
        let signers = find_signers(trust, chain);
        let is_newer = |at: f64| signers.iter().all(|ca| ca.not_before.as_second() as f64 > at + 1.0);
        // Where each member has a CA of its own, or signs for itself, the files differ.
        let is_guess = read.is_none()
            && (is_unchanged
                || peer.find_chain().is_some_and(|theirs| theirs[0].issuer == theirs[0].subject));
        if signers.is_empty() && !is_guess {
            return found(DistrustKind::NotTrusted, issuer, ca_file);
        }
        if !signers.is_empty() && peer.trust_read_at.is_some_and(is_newer) {
            return found(DistrustKind::NotReadYet, issuer, ca_file);
        }
        let theirs = peer.find_chain().filter(|theirs| find_signers(own_trust, theirs).is_empty())?;
        found(DistrustKind::DoesNotTrust, &theirs.last()?.issuer, &files.ca_file)
    })
}

fn find_signers<'a>(trust: &'a [Authority], chain: &[Certificate]) -> Vec<&'a Authority> {
    trust.iter().filter(|authority| authority.has_signed(chain)).collect()
}

impl<'a> TrustingPeer<'a> {
    /// What it presents to its peers now, else what it has on disk.
    fn find_chain(&self) -> Option<&'a [Certificate]> {
        let listeners = self.member.listeners.iter().filter(|listener| listener.kind == ListenerKind::Peer);
        let chains = listeners.map(|listener| &listener.chain).chain(self.files.map(|files| &files.chain));
        chains.filter_map(|chain| chain.known()).find(|chain| !chain.is_empty()).map(Vec::as_slice)
    }
}
