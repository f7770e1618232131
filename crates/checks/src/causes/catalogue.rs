//! The data files of causes. README.md describes their format.

use super::BuiltInError;
use crate::logs::compile;
use regex::bytes::{Regex, RegexSet, RegexSetBuilder};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::OnceLock;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Catalogue {
    marks: Vec<String>,
    begins: Vec<String>,
    serves: Vec<String>,
    leaderless: Vec<String>,
    led: Vec<String>,
    probes: Vec<String>,
    forwarded_probes: Vec<String>,
    #[serde(default)]
    after_probes: Vec<String>,
    #[serde(default)]
    connects: Vec<String>,
    #[serde(default)]
    disconnects: Vec<String>,
    #[serde(default)]
    late: Vec<String>,
    #[serde(rename = "cause")]
    pub causes: Vec<Cause>,
    #[serde(skip)]
    compiled: OnceLock<Result<(RegexSet, Vec<Meaning>), BuiltInError>>,
    #[serde(skip)]
    peer_patterns: OnceLock<BTreeMap<String, Regex>>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cause {
    pub id: String,
    pub effect: Effect,
    #[serde(rename = "match")]
    pub(super) patterns: Vec<String>,
    #[serde(default)]
    pub(super) with: Vec<String>,
    #[serde(default)]
    until: Vec<String>,
    #[serde(default)]
    pub(super) general: bool,
    #[serde(default)]
    pub silences: bool,
    #[serde(default)]
    pub(super) min_lines: usize,
    #[serde(default)]
    enough: Vec<String>,
    pub summary: String,
    #[serde(default)]
    pub fix: String,
    #[serde(default)]
    pub before_replace: String,
    pub then: LastStep,
    pub source: String,
}

/// What a cause does to its server.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, schemars::JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Effect {
    /// The server does not start, or it ends.
    Exits,
    /// The server runs, but it and a peer refuse each other, or it cannot serve.
    Isolated,
    /// The server serves, but not every client or agent.
    Impaired,
    /// The server runs, and cannot connect to a peer, which may only be stopped.
    Waits,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LastStep {
    Start,
    Replace,
    Nothing,
}

/// What a line is, by the pattern that it matches. The numbers are those of the cause and of its pattern.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Meaning {
    Mark,
    Begins,
    Serves,
    Leaderless,
    Led,
    Probe,
    ForwardedProbe,
    AfterProbe,
    Connects(usize),
    Disconnects(usize),
    Late(usize),
    Until(usize),
    Enough(usize),
    Cause(usize, usize),
    With(usize, usize),
}

impl Catalogue {
    pub fn find(&self, id: &str) -> Option<&Cause> {
        self.causes.iter().find(|cause| cause.id == id)
    }

    /// Returns the meanings that match the text, in the order of the catalogue file.
    pub(super) fn classify(&self, text: &str) -> Result<Vec<Meaning>, BuiltInError> {
        let (set, meanings) = self.compiled.get_or_init(|| self.compile_patterns()).as_ref()?;
        // Most lines match nothing, and that is found much faster.
        if !set.is_match(text.as_bytes()) {
            return Ok(Vec::new());
        }
        Ok(set.matches(text.as_bytes()).into_iter().map(|index| meanings[index]).collect())
    }

    /// The peer that a line is about, if its pattern has that group.
    pub(super) fn name_peer(&self, meaning: Meaning, text: &str) -> Option<String> {
        let pattern = match meaning {
            Meaning::Connects(n) => &self.connects[n],
            Meaning::Disconnects(n) => &self.disconnects[n],
            Meaning::Late(n) => &self.late[n],
            Meaning::Cause(cause, n) => &self.causes[cause].patterns[n],
            _ => return None,
        };
        let all = self.peer_patterns.get_or_init(|| {
            let all = self.connects.iter().chain(&self.disconnects).chain(&self.late);
            let all = all
                .chain(self.causes.iter().flat_map(|cause| &cause.patterns))
                .filter(|pattern| pattern.contains("<peer>"));
            all.filter_map(|pattern| Some((pattern.clone(), compile(pattern).ok()?))).collect()
        });
        let peer = all.get(pattern)?.captures(text.as_bytes())?.name("peer")?;
        Some(String::from_utf8_lossy(peer.as_bytes()).into_owned())
    }

    fn compile_patterns(&self) -> Result<(RegexSet, Vec<Meaning>), BuiltInError> {
        let mut all: Vec<(&String, Meaning)> = Vec::new();
        for (patterns, meaning) in [
            (&self.marks, Meaning::Mark),
            (&self.begins, Meaning::Begins),
            (&self.serves, Meaning::Serves),
            (&self.leaderless, Meaning::Leaderless),
            (&self.led, Meaning::Led),
            (&self.probes, Meaning::Probe),
            (&self.forwarded_probes, Meaning::ForwardedProbe),
            (&self.after_probes, Meaning::AfterProbe),
        ] {
            all.extend(patterns.iter().map(|pattern| (pattern, meaning)));
        }
        all.extend(self.connects.iter().enumerate().map(|(n, pattern)| (pattern, Meaning::Connects(n))));
        all.extend(
            self.disconnects.iter().enumerate().map(|(n, pattern)| (pattern, Meaning::Disconnects(n))),
        );
        all.extend(self.late.iter().enumerate().map(|(n, pattern)| (pattern, Meaning::Late(n))));
        for (at, cause) in self.causes.iter().enumerate() {
            all.extend(
                cause.patterns.iter().enumerate().map(|(n, pattern)| (pattern, Meaning::Cause(at, n))),
            );
            all.extend(cause.with.iter().enumerate().map(|(n, pattern)| (pattern, Meaning::With(at, n))));
            all.extend(cause.until.iter().map(|pattern| (pattern, Meaning::Until(at))));
            all.extend(cause.enough.iter().map(|pattern| (pattern, Meaning::Enough(at))));
        }
        let (patterns, meanings): (Vec<_>, Vec<_>) = all.into_iter().unzip();
        Ok((RegexSetBuilder::new(patterns).unicode(false).build()?, meanings))
    }
}

/// The named groups of a pattern. Those that do not match get `absent`.
pub(super) fn capture_values(pattern: &str, text: &str, absent: &str) -> BTreeMap<String, String> {
    let Ok(regex) = compile(pattern) else { return BTreeMap::new() };
    let found = regex.captures(text.as_bytes());
    let value = |name: &str| {
        let group = found.as_ref().and_then(|found| found.name(name));
        group
            .map_or_else(|| absent.to_owned(), |group| String::from_utf8_lossy(group.as_bytes()).into_owned())
    };
    regex.capture_names().flatten().map(|name| (name.to_owned(), value(name))).collect()
}
