//! Release numbers, and which members run which release.

use super::releases::{SystemReleases, known_releases};
use crate::error::{ErrorChain, ErrorContext};
use crate::facts::{CommonFacts, EtcdFacts, Observed, VaultFacts, ZookeeperFacts};
use crate::finding::{Severity, Subject, Tally, each_member};
use serde::Deserialize;
use std::collections::BTreeMap;
use std::fmt;

/// `major.minor.patch`. A pre-release (`-rc.1`) is ordered before its release.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(try_from = "String")]
pub(in crate::checks) struct Release {
    pub(in crate::checks) major: u32,
    pub(in crate::checks) minor: u32,
    pub(in crate::checks) patch: u32,
    /// Whether it is a release rather than a pre-release.
    finished: bool,
}

impl Release {
    pub(in crate::checks) const fn new(major: u32, minor: u32, patch: u32) -> Release {
        Release { major, minor, patch, finished: true }
    }

    /// Reads `3.6.16`, `3.7.0-rc.1`, `3.5.9+vendor`; `None` for anything else, such as `not_decided`.
    pub(in crate::checks) fn parse(text: &str) -> Option<Release> {
        let numbers = text.split(['-', '+']).next()?;
        let mut parts = numbers.split('.').map(|part| part.parse::<u32>().ok());
        let major = parts.next()??;
        let minor = parts.next()??;
        let patch = parts.next()??;
        let finished = !text[numbers.len()..].starts_with('-');
        parts.next().is_none().then_some(Release { major, minor, patch, finished })
    }

    /// Returns the major and the minor version.
    pub(in crate::checks) fn line(self) -> (u32, u32) {
        (self.major, self.minor)
    }
}

impl TryFrom<String> for Release {
    type Error = ErrorChain;

    fn try_from(text: String) -> Result<Release, ErrorChain> {
        Release::parse(&text).with_context(|| format!("`{text}` is not a version number"))
    }
}

impl fmt::Display for Release {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}{}", self.major, self.minor, self.patch, if self.finished { "" } else { "-pre" })
    }
}

/// Labels of the members on each release.
pub(super) type MembersByRelease = BTreeMap<Release, Vec<String>>;

/// Only members that answered are grouped.
pub(super) struct ReleaseGroups {
    pub(super) releases: MembersByRelease,
    /// Has a gap for each member whose release is not known.
    pub(super) tally: Tally,
}

pub(super) fn group_etcd_members(
    etcd: &EtcdFacts,
    common: &CommonFacts,
    at_worst: Severity,
) -> ReleaseGroups {
    let members = etcd.responding_members(common);
    group_by_release(members, |(_, status)| Observed::Known(status.version.clone()), at_worst)
}

pub(super) fn group_zookeeper_servers(zookeeper: &ZookeeperFacts, at_worst: Severity) -> ReleaseGroups {
    let servers = zookeeper.responding_members();
    group_by_release(servers, |member| member.srvr.map(|srvr| srvr.version.clone()), at_worst)
}

pub(super) fn group_consul_servers(facts: &CommonFacts, at_worst: Severity) -> ReleaseGroups {
    group_by_release(facts.answering_servers(), |member| member.version.clone(), at_worst)
}

/// Also returns the releases of their product, and whether that is Vault Enterprise.
pub(super) fn group_vault_servers(
    vault: &VaultFacts,
    facts: &CommonFacts,
) -> (ReleaseGroups, &'static SystemReleases, bool) {
    let is_enterprise = vault
        .servers
        .iter()
        .any(|server| server.is_enterprise == Some(true) || server.version.contains("+ent"));
    let of_openbao = vault.servers.iter().filter(|server| server.is_openbao()).count();
    let system = if of_openbao > 0 { &known_releases().openbao } else { &known_releases().vault };
    if (1..vault.servers.len()).contains(&of_openbao) {
        let mut tally = Tally::default();
        tally.add_gap(
            "some servers run Vault and others OpenBao, whose version numbers differ",
            Severity::Warning,
        );
        return (ReleaseGroups { releases: MembersByRelease::new(), tally }, system, false);
    }
    let groups =
        group_by_release(facts.answering_servers(), |member| member.version.clone(), Severity::Warning);
    (groups, system, is_enterprise)
}

/// A member without a version number is a gap of this severity.
fn group_by_release<S: Subject>(
    members: impl IntoIterator<Item = S>,
    version: impl Fn(&S) -> Observed<String>,
    at_worst: Severity,
) -> ReleaseGroups {
    let mut releases = MembersByRelease::new();
    let tally = each_member(members, at_worst, |member, tally| {
        let version = version(&member);
        let Some(text) = tally.need("its version", &version, at_worst) else { return };
        match Release::parse(text) {
            Some(release) => releases.entry(release).or_default().push(member.label()),
            None => tally.add_gap(format!("`{text}` is not a version number"), at_worst),
        }
    });
    ReleaseGroups { releases, tally }
}

/// Such as `3.6.14 on n1, n2`, one for each release.
pub(super) fn describe_releases(releases: &MembersByRelease) -> Vec<String> {
    releases.iter().map(|(release, members)| format!("{release} on {}", members.join(", "))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_release_numbers_are_parsed() {
        assert_eq!(Release::parse("3.6.16"), Some(Release::new(3, 6, 16)));
        assert_eq!(Release::parse("3.5.9+vendor"), Some(Release::new(3, 5, 9)));
        let candidate = Release::parse("3.7.0-rc.1").expect("a pre-release");
        assert!(candidate < Release::new(3, 7, 0) && candidate > Release::new(3, 6, 99));
        assert_eq!(candidate.to_string(), "3.7.0-pre");
        for text in ["", "not_decided", "3.6", "3.6.x", "3.6.1.2"] {
            assert_eq!(Release::parse(text), None, "{text}");
        }
    }
}
