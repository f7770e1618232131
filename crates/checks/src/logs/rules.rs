//! The patterns by which a log is read. README.md describes the files.

use super::BuiltInError;
use super::line::compile;
use crate::facts::history::{EventKind, SignKind};
use crate::value::parse_go_duration_ms;
use regex::bytes::{Regex, RegexSet, RegexSetBuilder};
use serde::Deserialize;
use std::sync::LazyLock;

/// They apply to every log: an excerpt may not show its system, and a journal has the lines of systemd too.
const FILES: [&str; 5] = [
    include_str!("etcd.toml"),
    include_str!("zookeeper.toml"),
    include_str!("consul.toml"),
    include_str!("vault.toml"),
    include_str!("machine.toml"),
];

/// In Go's notation, or in Java's whole milliseconds.
const DURATION: &str = r"(?:\d+h)?(?:\d+m)?\d+(?:\.\d+)? ?(?:ms|(?u:µ)s|ns|s)\b";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RuleFile {
    #[serde(default)]
    names: Vec<String>,
    #[serde(default)]
    routine: Vec<String>,
    #[serde(default)]
    notable: Vec<String>,
    #[serde(default)]
    informative: Vec<String>,
    event: Vec<EventEntry>,
    #[serde(default)]
    sign: Vec<SignEntry>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SignEntry {
    kind: SignKind,
    #[serde(rename = "match")]
    patterns: Vec<String>,
    subject: Option<String>,
    only_if: Option<String>,
}

pub(super) struct SignRule {
    pub(super) kind: SignKind,
    subject: Option<Regex>,
    only_if: Option<Regex>,
}

impl SignRule {
    pub(super) fn applies_to(&self, text: &str) -> bool {
        self.only_if.as_ref().is_none_or(|pattern| pattern.is_match(text.as_bytes()))
    }

    pub(super) fn find_subject<'t>(&self, text: &'t str) -> Option<&'t str> {
        let found = self.subject.as_ref()?.captures(text.as_bytes())?;
        text.get(found.iter().skip(1).flatten().next()?.range())
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct EventEntry {
    kind: EventKind,
    #[serde(rename = "match")]
    patterns: Vec<String>,
}

/// The patterns of a set, each also alone for its groups.
struct Patterns {
    set: RegexSet,
    each: Vec<Regex>,
}

impl Patterns {
    fn new(patterns: &[&String]) -> Result<Patterns, regex::Error> {
        let each = patterns.iter().map(|pattern| compile(pattern)).collect::<Result<_, _>>()?;
        Ok(Patterns { set: RegexSetBuilder::new(patterns).unicode(false).build()?, each })
    }

    fn list_matching(&self, text: &str) -> Vec<usize> {
        // Most lines match nothing, and that is found much faster.
        match self.set.is_match(text.as_bytes()) {
            true => self.set.matches(text.as_bytes()).into_iter().collect(),
            false => Vec::new(),
        }
    }
}

pub(super) struct Rules {
    events: Patterns,
    kinds: Vec<EventKind>,
    names: Patterns,
    sign_patterns: RegexSet,
    pub(super) signs: Vec<SignRule>,
    /// The lines below the level of a warning that can be signs.
    pub(super) informative: Regex,
    pub(super) routine: Regex,
    pub(super) notable: Regex,
    /// The pattern that marks a failure in a line without a level.
    pub(super) failure: Regex,
    pub(super) crash: Regex,
    /// The first line of a Java exception, or of its cause.
    pub(super) exception: Regex,
    /// A part of every match of `probe`, which is found much faster.
    probe_literal: Regex,
    probe: Regex,
    duration: Regex,
    address: Regex,
}

/// What a pattern of an event took from a line.
pub(super) struct Captured {
    pub(super) kind: EventKind,
    pub(super) peer: Option<String>,
    pub(super) term: Option<u64>,
}

/// What a line says about its own server.
pub(super) enum OwnName {
    Id(String),
    /// Written at a start, before the line that counts as that start.
    BannerId(String),
    Name(String),
}

static RULES: LazyLock<Result<Rules, BuiltInError>> = LazyLock::new(|| {
    let parse = |text| toml::from_str(text).map_err(|error| BuiltInError(error.to_string()));
    let files = FILES.into_iter().map(parse).collect::<Result<Vec<RuleFile>, _>>()?;
    let entries = files.iter().flat_map(|file| &file.event);
    let (kinds, events): (Vec<_>, Vec<_>) =
        entries.flat_map(|entry| entry.patterns.iter().map(|pattern| (entry.kind, pattern))).unzip();
    let join = |list: fn(&RuleFile) -> &Vec<String>| {
        compile(&files.iter().flat_map(list).map(|one| format!("(?:{one})")).collect::<Vec<_>>().join("|"))
    };
    let signs = || files.iter().flat_map(|file| &file.sign);
    let compile_sign = |entry: &SignEntry| -> Result<SignRule, regex::Error> {
        let [subject, only_if] =
            [&entry.subject, &entry.only_if].map(|pattern| pattern.as_deref().map(compile).transpose());
        Ok(SignRule { kind: entry.kind, subject: subject?, only_if: only_if? })
    };
    Ok(Rules {
        sign_patterns: RegexSetBuilder::new(signs().map(|entry| entry.patterns.join("|")))
            .unicode(false)
            .build()?,
        signs: signs().map(compile_sign).collect::<Result<_, _>>()?,
        informative: join(|file| &file.informative)?,
        events: Patterns::new(&events)?,
        kinds,
        names: Patterns::new(&files.iter().flat_map(|file| &file.names).collect::<Vec<_>>())?,
        routine: join(|file| &file.routine)?,
        notable: join(|file| &file.notable)?,
        failure: compile(concat!(
            r"(?i)\b(?:fail(?:ed|ure|ing|s)?|errors?|cannot|can't|could not|unable|refused|rejected|denied|timed out|too (?:long|many|large|high)",
            r"|exceeded|mismatch|corrupt(?:ed)?|invalid|unexpected|killed|no space|overloaded|expected less|lost|warning)\b"
        ))?,
        crash: compile(concat!(
            "^(?:panic: |fatal error: |SIG[A-Z]+: ",
            // The last words of a start of Vault or Consul that fails.
            "|Error initializing (?:core:|storage of type|listener of type) |(?:agent: )?Error starting agent: )"
        ))?,
        exception: compile(r"^(?:Caused by: )?(?:\w+\.)+[\w$]+(?:Exception|Error)(?::|$)")?,
        probe_literal: compile(r"77\b|Unreasonable|quorate-check")?,
        probe: compile(concat!(
            // quorate tries ports from source ports that end with 77. An address in a URL is where a server listens.
            r"(?:^|[^/\d.]|[^/]/)\d+(?:\.\d+){3}:[3-6]\d\d77\b|(?:^|[^/]|[^/]/)\[[^\]\s]+\]:[3-6]\d\d77\b",
            r"|[^/]/(?:[\da-f]+:){8}[3-6]\d\d77\b",
            // A quorum port of ZooKeeper takes random bytes of the TLS handshake for a length, and logs no address with it.
            r"|LearnerHandler.*Unreasonable length = (?:-\d|\d{8})",
            r"|url=/v1/[a-z/]+/quorate-check\b",
            // It ends its own ranges of etcd's keys with that word.
            r"|range_end:.{0,400}quorate-check"
        ))?,
        // Not a limit, such as `expected-duration=100ms`.
        duration: compile(&format!(
            r"(?:\btook(?: too long)?|exceeded-duration|time spent|[^f] time|[ :]duration(?: of)?|(?:timeout|exceeded) for|approximately)[= (\[]+{DURATION}"
        ))?,
        address: compile(r"\b\d{1,3}\.\d{1,3}\.\d{1,3}\.\d{1,3}\b|\[[0-9a-f]*:[0-9a-f:]*:[0-9a-f]+\]")?,
    })
});

/// Whether healthy servers write such a line too.
pub(crate) fn is_routine(text: &str) -> Result<bool, BuiltInError> {
    Ok(Rules::get()?.routine.is_match(text.as_bytes()))
}

impl Rules {
    pub(super) fn get() -> Result<&'static Rules, BuiltInError> {
        Ok(RULES.as_ref()?)
    }

    pub(super) fn match_events(&self, text: &str) -> impl Iterator<Item = Captured> {
        self.events.list_matching(text).into_iter().map(move |at| {
            let pattern = &self.events.each[at];
            let found = (pattern.captures_len() > 1).then(|| pattern.captures(text.as_bytes())).flatten();
            let group = |name| text.get(found.as_ref()?.name(name)?.range());
            // The upper half of a zxid is the epoch.
            let epoch = || Some(u64::from_str_radix(group("zxid")?, 16).ok()? >> 32);
            let term = group("term").and_then(|term| term.parse().ok()).or_else(epoch);
            Captured { kind: self.kinds[at], peer: group("peer").map(str::to_owned), term }
        })
    }

    /// Returns the indexes in `signs` of the patterns that match.
    pub(super) fn match_signs(&self, text: &str) -> Vec<usize> {
        match self.sign_patterns.is_match(text.as_bytes()) {
            true => self.sign_patterns.matches(text.as_bytes()).into_iter().collect(),
            false => Vec::new(),
        }
    }

    pub(super) fn match_names(&self, text: &str) -> impl Iterator<Item = OwnName> {
        self.names.list_matching(text).into_iter().filter_map(move |at| {
            let found = self.names.each[at].captures(text.as_bytes())?;
            let group = |name| text.get(found.name(name)?.range()).map(str::to_owned);
            let id = group("id").map(OwnName::Id).or_else(|| group("banner_id").map(OwnName::BannerId));
            id.or_else(|| group("name").map(OwnName::Name))
        })
    }

    /// Whether a request of quorate has caused this line.
    pub(super) fn is_about_probe(&self, text: &str) -> bool {
        self.probe_literal.is_match(text.as_bytes()) && self.probe.is_match(text.as_bytes())
    }

    /// How long the operation took that a message reports, in milliseconds.
    pub(super) fn find_duration(&self, text: &str) -> Option<f64> {
        let found = text.get(self.duration.find(text.as_bytes())?.range())?;
        let label = found
            .rfind(['=', '(', '['])
            .or_else(|| found.find(|c: char| c.is_ascii_digit())?.checked_sub(1))?;
        // ZooKeeper has a space before the unit.
        parse_go_duration_ms(&found.get(label + 1..)?.replace(' ', ""))
    }

    pub(super) fn find_hosts<'t>(&self, text: &'t str) -> impl Iterator<Item = &'t str> {
        // This is much faster than the pattern.
        let may_have_one = memchr::memchr_iter(b'.', text.as_bytes()).nth(2).is_some() || text.contains('[');
        let searched = if may_have_one { text } else { "" };
        self.address.find_iter(searched.as_bytes()).filter_map(|found| text.get(found.range()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_duration_is_what_it_took_and_not_the_limit() {
        let rules = Rules::get().expect("valid rules");
        for (text, expected) in [
            ("slow fdatasync: expected-duration=1s took=1m2.5s", Some(62_500.0)),
            ("late: exceeded-duration=4.5s expected-duration=200ms", Some(4500.0)),
            ("request \"a\" took too long (250ms) to execute", Some(250.0)),
            ("sync duration of 1.5s, expected less than 1s", Some(1500.0)),
            ("(exceeded the 100ms timeout for 500µs, to a)", Some(0.5)),
            ("SyncThread:2 took 6200ms which will", Some(6200.0)),
            ("pause of approximately 1234 ms, total pause", Some(1234.0)),
            ("failed to contact: server-id=a1 time=502ms", Some(502.0)),
            ("failed to heartbeat to: peer=a backoff time=10ms", None),
            ("retrying: retry-timeout=500ms", None),
        ] {
            assert_eq!(rules.find_duration(text), expected, "{text}");
        }
    }
}
