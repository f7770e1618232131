//! What is at stake if a check fails. People read findings in this order.

use crate::finding::{Check, Family};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Concern {
    /// The cluster stops or is slow, now or after the next event.
    Availability,
    /// Data can be lost.
    Data,
    /// Strangers can get in. It can wait while a member is down.
    Hardening,
}

impl Concern {
    pub const ALL: [Concern; 3] = [Concern::Availability, Concern::Data, Concern::Hardening];

    /// In JSON, in metrics, and after `--only`.
    pub fn name(self) -> &'static str {
        match self {
            Concern::Availability => "serving",
            Concern::Data => "data-safety",
            Concern::Hardening => "hardening",
        }
    }

    pub fn label(self) -> &'static str {
        if self == Concern::Data { "data safety" } else { self.name() }
    }
}

/// Checks whose concern is not that of their family.
const EXCEPTIONS: &[(&str, Concern)] = &[
    ("autopurge", Concern::Data),
    ("certificate-expiry", Concern::Availability),
    ("certificate-names", Concern::Availability),
    ("claim-retention", Concern::Data),
    ("data-divergence", Concern::Data),
    ("data-placement", Concern::Data),
    ("empty-start", Concern::Data),
    ("ephemeral-data", Concern::Data),
    ("four-letter-words", Concern::Hardening),
    ("mesh-ca", Concern::Availability),
    ("peer-trust", Concern::Availability),
    ("raft-snapshots", Concern::Data),
    ("revision-divergence", Concern::Data),
    ("server-snapshots", Concern::Data),
    ("tls-files", Concern::Availability),
    ("token-rights", Concern::Availability),
    ("unsafe-flags", Concern::Data),
    ("upgrade-gate", Concern::Data),
    ("version-known-bug", Concern::Data),
    ("version-unsupported", Concern::Hardening),
];

/// The checks that one decision fails: without TLS there are no certificates either. Each with the one that it follows from.
const WITHOUT_TLS: [(&str, Option<&str>); 4] = [
    ("client-tls", None),
    ("peer-tls", None),
    ("client-cert-auth", Some("client-tls")),
    ("peer-cert-auth", Some("peer-tls")),
];

pub fn find_concern(check: &Check) -> Concern {
    if let Some((_, concern)) = EXCEPTIONS.iter().find(|(slug, _)| *slug == check.slug) {
        return *concern;
    }
    match check.family {
        Family::Quorum
        | Family::Replication
        | Family::Disk
        | Family::Resources
        | Family::Activity
        | Family::Versions
        | Family::Membership
        | Family::Pods
        | Family::Configuration => Concern::Availability,
        Family::Backup => Concern::Data,
        Family::Transport | Family::Access | Family::AtRest => Concern::Hardening,
    }
}

/// The check whose failure on a member makes this one fail there too.
pub fn find_cause(slug: &str) -> Option<&'static str> {
    WITHOUT_TLS.iter().find(|(own, _)| *own == slug)?.1
}

/// Whether one decision of the operator fails both.
pub fn is_same_decision(one: &str, other: &str) -> bool {
    [one, other].iter().all(|slug| WITHOUT_TLS.iter().any(|(own, _)| own == slug))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::find_check;

    #[test]
    fn names_are_checks() {
        for slug in EXCEPTIONS.iter().map(|(slug, _)| slug).chain(WITHOUT_TLS.iter().map(|(slug, _)| slug)) {
            assert!(find_check(slug).is_some(), "{slug}");
        }
    }
}
