//! What is known about releases: `releases.toml`. `releases.md` says how to refresh it.

use super::release::Release;
use crate::finding::Severity;
use serde::de::Error;
use serde::{Deserialize, Deserializer};
use std::sync::LazyLock;

static KNOWN_RELEASES: LazyLock<KnownReleases> =
    LazyLock::new(|| toml::from_str(include_str!("releases.toml")).expect("a test reads it"));

pub(super) fn known_releases() -> &'static KnownReleases {
    &KNOWN_RELEASES
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct KnownReleases {
    pub(super) known_as_of: String,
    pub(super) etcd: SystemReleases,
    pub(super) zookeeper: SystemReleases,
    pub(super) consul: SystemReleases,
    pub(super) vault: SystemReleases,
    pub(super) openbao: SystemReleases,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct SystemReleases {
    /// The release lines, oldest first.
    lines: Vec<ReleaseLine>,
    #[serde(default)]
    enterprise_lines: Vec<ReleaseLine>,
    bugs_listed: BugsListed,
    pub(super) bugs: Vec<Bug>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ReleaseLine {
    #[serde(deserialize_with = "parse_line")]
    line: (u32, u32),
    newest: Option<Release>,
    ended: Option<String>,
}

/// The first and the last release whose bugs are in the list.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct BugsListed {
    from: Release,
    to: Release,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Bug {
    /// What goes wrong and when, with the issue or advisory if there is one.
    pub(super) problem: String,
    #[serde(default = "warning")]
    pub(super) severity: Severity,
    affected: Vec<(Release, Release)>,
    affected_enterprise: Option<Vec<(Release, Release)>>,
}

fn warning() -> Severity {
    Severity::Warning
}

fn parse_line<'de, D: Deserializer<'de>>(input: D) -> Result<(u32, u32), D::Error> {
    let text = String::deserialize(input)?;
    let release = Release::parse(&format!("{text}.0"));
    release.map(Release::line).ok_or_else(|| D::Error::custom(format!("`{text}` is not a release line")))
}

/// Whether a release gets fixes.
#[derive(Debug, PartialEq)]
pub(super) enum Support {
    Supported,
    /// The release line is supported until this day.
    Until(&'static str),
    /// Since this day, if it is known.
    Ended(Option<&'static str>),
    /// It came out after the list was made.
    Newer,
}

impl SystemReleases {
    fn lines(&self, enterprise: bool) -> &[ReleaseLine] {
        if enterprise { &self.enterprise_lines } else { &self.lines }
    }

    pub(super) fn find_support(&'static self, release: Release, enterprise: bool) -> Support {
        let lines = self.lines(enterprise);
        let newer = self.came_out_later(release, enterprise);
        let Some(line) = lines.iter().find(|line| line.line == release.line()) else {
            return if newer { Support::Newer } else { Support::Ended(None) };
        };
        match &line.ended {
            Some(day) if *day <= KNOWN_RELEASES.known_as_of => Support::Ended(Some(day)),
            _ if newer => Support::Newer,
            Some(day) => Support::Until(day),
            None => Support::Supported,
        }
    }

    /// Whether a release came out after the list was made. A line that had ended by then can have got one more fix.
    fn came_out_later(&self, release: Release, enterprise: bool) -> bool {
        let lines = self.lines(enterprise);
        match lines.iter().find(|line| line.line == release.line()) {
            Some(line) => line.newest.is_some_and(|newest| release > newest),
            None => lines.last().is_none_or(|newest| release.line() > newest.line),
        }
    }

    /// Whether the list of bugs covers the release.
    pub(super) fn find_bug_list(&'static self, release: Release, enterprise: bool) -> BugList {
        if release < self.bugs_listed.from {
            BugList::None
        } else if release > self.bugs_listed.to || self.came_out_later(release, enterprise) {
            BugList::Older
        } else {
            BugList::Complete
        }
    }
}

/// What is known about the bugs of a release.
#[derive(Debug, PartialEq)]
pub(super) enum BugList {
    Complete,
    /// The release came out after the list was made.
    Older,
    None,
}

impl Bug {
    /// If the release has the bug, returns the first release without it.
    pub(super) fn find_fix(&self, release: Release, enterprise: bool) -> Option<Release> {
        let affected = self.affected_enterprise.as_ref().filter(|_| enterprise).unwrap_or(&self.affected);
        // A pre-release of the release with the fix may lack it: it sorts before that release.
        affected.iter().find(|(first, fixed)| (*first..*fixed).contains(&release)).map(|(_, fixed)| *fixed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn find_support(text: &str, system: &'static SystemReleases, enterprise: bool) -> Support {
        system.find_support(Release::parse(text).expect("a version"), enterprise)
    }

    #[test]
    fn every_bug_has_valid_ranges() {
        let known = known_releases();
        for system in [&known.etcd, &known.zookeeper, &known.consul, &known.vault, &known.openbao] {
            assert!(system.lines.is_sorted_by_key(|line| line.line));
            assert!(
                system.lines.iter().all(|line| line.newest.is_none_or(|newest| newest.line() == line.line))
            );
            for bug in &system.bugs {
                let enterprise = bug.affected_enterprise.iter().flatten();
                for (first, fixed) in bug.affected.iter().chain(enterprise) {
                    assert!(first < fixed, "{}", bug.problem);
                }
            }
        }
    }

    #[test]
    fn releases_that_came_out_later_are_newer() {
        let known = known_releases();
        for version in ["3.5.38", "3.6.19", "3.7.6", "3.8.0-alpha.0"] {
            assert_eq!(find_support(version, &known.etcd, false), Support::Newer, "{version}");
        }
        assert_eq!(find_support("3.6.18", &known.etcd, false), Support::Supported);
        assert_eq!(find_support("3.4.46", &known.etcd, false), Support::Ended(Some("2026-06-01")));
        assert_eq!(find_support("3.3.27", &known.etcd, false), Support::Ended(None));
        assert_eq!(find_support("1.21.6", &known.consul, true), Support::Until("2027-04-30"));
        assert_eq!(find_support("1.21.6", &known.consul, false), Support::Ended(None));
    }

    #[test]
    fn a_late_fix_of_an_ended_line_is_not_called_clean() {
        let known = known_releases();
        for (system, enterprise, listed, late) in [
            (&known.etcd, false, "3.4.45", "3.4.46"),
            (&known.zookeeper, false, "3.7.2", "3.7.3"),
            (&known.consul, true, "1.18.21", "1.18.22"),
            (&known.consul, true, "1.21.20", "1.21.21"),
        ] {
            let list_of =
                |text: &str| system.find_bug_list(Release::parse(text).expect("a version"), enterprise);
            assert_eq!((list_of(listed), list_of(late)), (BugList::Complete, BugList::Older), "{late}");
        }
    }
}
