//! Finds the last run of a server in its log, and the causes in that run.

use super::BuiltInError;
use super::ProbeRoute;
use super::catalogue::{Catalogue, Effect, Meaning, capture_values};
use crate::facts::{LogReading, LoggedCause};
use crate::logs::{ElectionCaller, Line, shorten};
use crate::quote::secrets::{REDACTED, hide_secrets};
use std::collections::{BTreeMap, VecDeque};

const ERROR_LINES: usize = 3;

/// Peers that refuse each other log that again and again.
const RECENT_LINES: usize = 500;

/// A server that waits for a peer logs little else. ZooKeeper writes 15 lines for each peer.
const WAITING_LINES: usize = 80;

/// etcd has two probers for each peer. Each reports its last error every 5 s, and tries again every 4 s.
const LATE_LINES: usize = 2;

/// More than any cluster has.
const MAX_PEERS: usize = 64;

/// The size limit of a line, or of a value from it, that is kept as evidence.
const LINE_BYTES: usize = 600;
const VALUE_BYTES: usize = 200;

/// A line that a pattern matches.
struct Hit {
    /// Counted from the beginning of its run.
    position: usize,
    pattern: usize,
    text: String,
    /// The cause of the hit is over when this peer connects.
    peer: Option<String>,
    /// How many lines of its cause the run has.
    count: usize,
}

/// What one run has logged since it last served.
#[derive(Default)]
struct Run {
    lines: usize,
    has_served: bool,
    is_leaderless: bool,
    /// The last one of each cause.
    hits: BTreeMap<usize, Hit>,
    with: BTreeMap<usize, Hit>,
    errors: VecDeque<String>,
    /// For each peer that is connected, how many reports of its earlier failure may still come.
    late_lines: BTreeMap<String, usize>,
}

impl Run {
    fn is_blank(&self, catalogue: &Catalogue) -> bool {
        !self.has_served && self.errors.is_empty() && self.rank_causes(catalogue).is_empty()
    }

    /// Follows the connections to peers. True if the line reports a failure that a new connection has ended.
    fn is_late_report(&mut self, catalogue: &Catalogue, meanings: &[Meaning], text: &str) -> bool {
        for &meaning in meanings {
            let Some(peer) = catalogue.name_peer(meaning, text) else { continue };
            if matches!(meaning, Meaning::Connects(_)) {
                self.hits.retain(|_, hit| hit.peer.as_ref() != Some(&peer));
            }
            let has_room = self.late_lines.len() < MAX_PEERS;
            match (meaning, self.late_lines.get_mut(&peer)) {
                (Meaning::Connects(_), _) if has_room => _ = self.late_lines.insert(peer, LATE_LINES),
                (Meaning::Late(_), Some(left @ 1..)) => {
                    *left -= 1;
                    return true;
                }
                _ => _ = self.late_lines.remove(&peer),
            }
        }
        false
    }

    /// The numbers of its causes, the one that counts most first.
    fn rank_causes(&self, catalogue: &Catalogue) -> Vec<usize> {
        let cause = |at: &usize| &catalogue.causes[*at];
        let mut found: Vec<usize> = self.hits.keys().copied().collect();
        found.retain(|at| cause(at).with.is_empty() || self.with.contains_key(at));
        found.retain(|at| self.hits[at].count >= cause(at).min_lines);
        let is_over = |at: &usize| {
            let later_lines = self.lines - self.hits[at].position;
            match cause(at).effect {
                Effect::Exits => false,
                Effect::Isolated | Effect::Impaired => self.has_served && later_lines > RECENT_LINES,
                Effect::Waits => later_lines > WAITING_LINES,
            }
        };
        found.retain(|at| !is_over(at));
        // A cause that the server survived does not explain its end.
        let worst = found.iter().map(|at| cause(at).effect).min();
        // But one that gives up before it has served may do so because its peers refuse it.
        let explains = |effect| Some(effect) == worst || effect == Effect::Isolated && !self.has_served;
        let is_specific = |at: &usize| !cause(at).general && explains(cause(at).effect);
        if found.iter().any(is_specific) {
            found.retain(|at| !cause(at).general);
        }
        found.sort_by_key(|at| (cause(at).effect, std::cmp::Reverse(self.hits[at].position), *at));
        found.dedup_by_key(|at| self.hits[at].position);
        // A server exits once.
        if worst == Some(Effect::Exits) {
            found.truncate(1);
        }
        found
    }
}

/// Reads the log of one server, line by line, in bounded memory.
pub(super) struct Scanner<'a> {
    catalogue: &'a Catalogue,
    probes: ProbeRoute,
    run: Run,
    /// The last earlier run that is not blank.
    earlier: Option<Run>,
    process: Option<(String, String)>,
    /// Whether the last message was about a probe of quorate.
    is_in_probe: bool,
    caller: ElectionCaller,
    /// How many lines show that it is a log of this system.
    pub(super) marks: usize,
}

impl<'a> Scanner<'a> {
    pub(super) fn new(catalogue: &'a Catalogue, probes: ProbeRoute) -> Scanner<'a> {
        Scanner {
            catalogue,
            probes,
            run: Run::default(),
            earlier: None,
            process: None,
            is_in_probe: false,
            caller: ElectionCaller::default(),
            marks: 0,
        }
    }

    pub(super) fn read_line(&mut self, line: &Line) -> Result<(), BuiltInError> {
        if line.is_from_systemd() {
            self.note_error(line);
        } else {
            self.read_server_line(line, self.catalogue.classify(&line.text)?);
        }
        // Threads race at a start: such an error comes before the line that says that the server serves, or after it.
        if line.is_error && self.run.has_served && crate::logs::is_routine(&line.text)? {
            self.run.errors.retain(|error| *error != line.text);
        }
        Ok(())
    }

    fn read_server_line(&mut self, line: &Line, meanings: Vec<Meaning>) {
        if self.has_new_process(line) || meanings.contains(&Meaning::Begins) {
            let ended = std::mem::take(&mut self.run);
            if !ended.is_blank(self.catalogue) {
                self.earlier = Some(ended);
            } else if self.earlier.as_ref().is_some_and(|earlier| ended.lines > earlier.lines) {
                self.earlier = None;
            }
        }
        self.run.lines += 1;
        self.marks += usize::from(meanings.contains(&Meaning::Mark));
        let is_probe = meanings.contains(&Meaning::Probe)
            || self.probes == ProbeRoute::PortForward && meanings.contains(&Meaning::ForwardedProbe);
        self.is_in_probe = self.caller.attribute_line(&line.text, is_probe)
            || self.is_in_probe && meanings.contains(&Meaning::AfterProbe);
        if self.is_in_probe || self.run.is_late_report(self.catalogue, &meanings, &line.text) {
            return;
        }
        if meanings.contains(&Meaning::Serves) {
            self.run.has_served = true;
            self.run.errors.clear();
            self.run.hits.retain(|at, _| self.catalogue.causes[*at].effect == Effect::Impaired);
        }
        let report = meanings.iter().find(|meaning| matches!(meaning, Meaning::Late(_)));
        let reported = report.and_then(|report| self.catalogue.name_peer(*report, &line.text));
        // A peer that cannot be dialled no longer fails in the way that it was reported before.
        let waits = |meaning: &Meaning| matches!(meaning, Meaning::Cause(at, _) if self.catalogue.causes[*at].effect == Effect::Waits);
        if reported.is_some() && meanings.iter().any(waits) {
            self.run.hits.retain(|_, hit| hit.peer != reported);
        }
        // In reverse: of two patterns of a cause, the first counts.
        for meaning in meanings.iter().copied().rev() {
            let hit = |pattern| Hit {
                position: self.run.lines,
                pattern,
                text: line.text.clone(),
                peer: None,
                count: 1,
            };
            match meaning {
                Meaning::Cause(cause, pattern) => {
                    let count = self.run.hits.get(&cause).map_or(0, |last| last.count) + 1;
                    let is_enough = meanings.contains(&Meaning::Enough(cause));
                    let count =
                        if is_enough { count.max(self.catalogue.causes[cause].min_lines) } else { count };
                    let peer = self.catalogue.name_peer(meaning, &line.text).or_else(|| reported.clone());
                    self.run.hits.insert(cause, Hit { count, peer, ..hit(pattern) });
                }
                Meaning::Leaderless => self.run.is_leaderless = true,
                Meaning::Led => self.run.is_leaderless = false,
                Meaning::With(cause, pattern) => _ = self.run.with.insert(cause, hit(pattern)),
                Meaning::Until(cause) => _ = self.run.hits.remove(&cause),
                Meaning::Enough(_)
                | Meaning::Mark
                | Meaning::Begins
                | Meaning::Serves
                | Meaning::Connects(_)
                | Meaning::Disconnects(_)
                | Meaning::Late(_)
                | Meaning::Probe
                | Meaning::ForwardedProbe
                | Meaning::AfterProbe => {}
            }
        }
        self.note_error(line);
    }

    fn has_new_process(&mut self, line: &Line) -> bool {
        let Some((name, id)) = &line.process else { return false };
        let last = self.process.replace((name.clone(), id.clone()));
        last.is_some_and(|(last_name, last_id)| last_name == *name && last_id != *id)
    }

    fn note_error(&mut self, line: &Line) {
        if line.is_error {
            self.run.errors.retain(|error| *error != line.text);
            self.run.errors.push_back(line.text.clone());
            if self.run.errors.len() > ERROR_LINES {
                self.run.errors.pop_front();
            }
        }
    }

    pub(super) fn finish(self) -> LogReading {
        // In a restart loop, the last run may not have come as far as the one that failed before it.
        let may_fail_again = |earlier: &Run| {
            self.run.is_blank(self.catalogue) && self.run.lines < earlier.lines && !earlier.has_served
        };
        let run = self.earlier.filter(may_fail_again).unwrap_or(self.run);
        let show = |line: &str| shorten(hide_secrets(line), LINE_BYTES);
        let describe = |at: usize| {
            let cause = &self.catalogue.causes[at];
            let read = |patterns: &[String], hit: &Hit| {
                capture_values(&patterns[hit.pattern], &hide_secrets(&hit.text), REDACTED)
            };
            let mut values = run.with.get(&at).map(|hit| read(&cause.with, hit)).unwrap_or_default();
            values.extend(read(&cause.patterns, &run.hits[&at]));
            let values =
                values.into_iter().map(|(name, value)| (name, shorten(value, VALUE_BYTES))).collect();
            LoggedCause { id: cause.id.clone(), values, line: show(run.hits[&at].text.trim_start()) }
        };
        LogReading {
            causes: run.rank_causes(self.catalogue).into_iter().map(describe).collect(),
            errors: run.errors.iter().map(|line| show(line)).collect(),
            has_served: run.has_served && !run.is_leaderless,
        }
    }
}
