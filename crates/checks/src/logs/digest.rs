//! Reads a log of any length once, and keeps its events and its groups of messages in bounded memory.

use super::BuiltInError;
use super::clocks::ZONE_STEP_SECONDS;
use super::election_caller::ElectionCaller;
use super::events::{Event, Events};
use super::identity::Identity;
use super::line::Line;
use super::messages::{Groups, Message};
use super::recent::{KeptLines, RecentPast};
use super::rules::Rules;
use super::splitter::{LineSplitter, ParsedLines};
use super::trace::parse_trace;
use crate::facts::history::{EventKind, Level};
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeMap;

/// Containers that are told apart in one log. The lines of further ones are left out.
pub(crate) const MAX_SOURCES: usize = 32;

/// A server writes some lines before the one that counts as its start.
pub(super) const PREAMBLE: SignedDuration = SignedDuration::from_secs(10);

const STANDALONE: &str = "running in standalone mode";

/// After the beginning of a log and after each start, so many lines are searched for the server's own names.
const NAMING_LINES: u64 = 2000;

/// Lines within this time belong together. A longer time between two lines is a silence.
const BURST: SignedDuration = SignedDuration::from_secs(1);

/// After a silence, a server needs up to this time to notice what has changed.
const AFTERMATH: SignedDuration = SignedDuration::from_secs(3);

/// A heartbeat that is late by less has not cost an election: the shortest default timeout is a second.
const LATE_HEARTBEAT_MS: f64 = 500.0;

/// Exceptions are appended to a message up to this length.
const MESSAGE_BYTES: usize = 4 << 10;

/// What one log has of one server.
#[derive(Debug, Default)]
pub struct LogDigest {
    /// The server's container, where the log names it.
    pub source: Option<String>,
    pub(super) lines: u64,
    /// The earliest and the latest time: a pasted log can be out of order.
    pub(super) first: Option<Timestamp>,
    pub(super) last: Option<Timestamp>,
    /// The time of the current line.
    clock: Option<Timestamp>,
    pub(super) identity: Identity,
    pub(super) events: Events,
    pub(super) messages: Groups,
    /// By the part of the recent past: the longest wait in milliseconds, and its end.
    pub(super) waits: BTreeMap<i64, (Timestamp, f64)>,
    recent: Option<RecentPast>,
    has_levels: bool,
    /// Whether it has said so since its last start.
    is_standalone: bool,
    /// Whether the process has logged its start, and its server has not begun yet.
    awaits_bootstrap: bool,
    /// Lines below the level of a warning; only of the recent past.
    pub(super) notices: Groups,
    /// Whether its first lines are those of a start: then no line is missing before them.
    pub begins_with_start: bool,
    /// Whether a line has had a time beside that of the collector.
    has_own_time: bool,
    naming_since: u64,
    /// The lines before and after the last silence.
    silence: Option<(Timestamp, Timestamp)>,
    /// What turns a time of the collector into one of the server: one of them may be local time.
    collector_shift: SignedDuration,
    /// It may get an exception from the next lines.
    pending: Option<Message>,
    /// When a leader last noticed on time that it had lost a follower.
    punctual_check: Option<Timestamp>,
    is_in_probe: bool,
    caller: ElectionCaller,
}

impl LogDigest {
    /// False for prose and for settings.
    pub fn is_log(&self) -> bool {
        self.has_levels || self.first.is_some()
    }

    /// For text that may be no log: any sentence can have a word such as "failed".
    pub fn forget_warnings(&mut self) {
        self.messages.groups.retain(|_, group| group.level > Level::Warning);
    }

    /// The first and the last time in it.
    pub fn span(&self) -> Option<(Timestamp, Timestamp)> {
        self.first.zip(self.last)
    }

    fn read_line(&mut self, line: &Line, now: Timestamp, rules: &Rules) {
        self.lines += 1;
        self.has_levels |= line.header.level.is_some();
        let previous = self.clock;
        self.advance_clock(line, now);
        if self.lines - self.naming_since <= NAMING_LINES {
            rules.match_names(&line.text).for_each(|name| self.identity.add_name(name));
        }
        let message = line.message();
        let is_bare = line.header.level.is_none() && line.header.time.is_none();
        if is_bare && rules.exception.is_match(message.as_bytes()) {
            return self.read_exception(message, previous, rules);
        }
        if is_bare && is_trace(&line.text) {
            return self.read_continuation(&line.text);
        }
        self.flush(rules);
        self.is_in_probe = self.caller.attribute_line(&line.text, rules.is_about_probe(&line.text));
        if self.is_in_probe {
            return;
        }
        self.is_standalone |= self.lines - self.naming_since <= NAMING_LINES && message.ends_with(STANDALONE);
        self.read_events(message, previous, rules);
        if !self.is_recent() {
            return;
        }
        if let Some(level) = rate_line(line, rules) {
            self.note_wait(message, now, rules);
            self.pending = Some(Message { level, time: self.clock, text: message.to_owned() });
        } else if let Some((trace, time)) = parse_trace(message).zip(self.clock) {
            self.notices.signs.add(trace.kind, trace.prefix, time, Some(trace.ms));
        } else if self.recent.is_some() && !is_bare || rules.informative.is_match(message.as_bytes()) {
            self.notices
                .add(&Message { level: Level::Info, time: self.clock, text: message.to_owned() }, rules);
        }
    }

    /// hclog puts a value with several lines below its message: `error=`, and then each line after a bar.
    fn read_continuation(&mut self, text: &str) {
        let Some(message) = self.pending.as_mut().filter(|message| message.text.len() < MESSAGE_BYTES) else {
            return;
        };
        if let Some(line) = text.strip_prefix("  | ") {
            message.text.push_str(if message.text.ends_with('=') { "" } else { "; " });
            message.text.push_str(line.trim());
        } else if text.ends_with('=') {
            message.text.push(' ');
            message.text.push_str(text.trim());
        }
    }

    /// Whether the current line counts. One without any time before it does.
    fn is_recent(&self) -> bool {
        self.recent.zip(self.clock).is_none_or(|(recent, time)| time >= recent.since)
    }

    fn note_wait(&mut self, message: &str, now: Timestamp, rules: &Rules) {
        if let Some((recent, time)) = self.recent.zip(self.clock)
            && let Some((part, ms)) = recent.find_part(time, now).zip(rules.find_duration(message))
            && self.waits.get(&part).is_none_or(|(_, longest)| ms > *longest)
        {
            self.waits.insert(part, (time, ms));
        }
    }

    fn advance_clock(&mut self, line: &Line, now: Timestamp) {
        let mut own = line.header.time.and_then(|time| time.resolve(now));
        let collected = line.collected.and_then(|time| time.resolve(now));
        let shift = own.zip(collected).map(|(own, collected)| {
            let steps = (own.duration_since(collected).as_secs_f64() / ZONE_STEP_SECONDS).round();
            SignedDuration::from_secs((steps * ZONE_STEP_SECONDS) as i64)
        });
        match self.recent {
            Some(recent) if line.header.time.is_some_and(|time| !time.has_zone()) => {
                own = own.and_then(|own| own.checked_sub(shift.unwrap_or(recent.utc_offset)).ok());
            }
            Some(_) => {}
            None => self.collector_shift = shift.unwrap_or(self.collector_shift),
        }
        let Some(mut time) = own.or_else(|| collected?.checked_add(self.collector_shift).ok()) else {
            return;
        };
        if let Some(last) = self.clock {
            let step = time.duration_since(last);
            let is_longer = |(start, end): (Timestamp, Timestamp)| {
                step >= end.duration_since(start) || time.duration_since(end) >= AFTERMATH
            };
            if step >= BURST && self.silence.is_none_or(is_longer) {
                self.silence = Some((last, time));
            } else if step.is_negative() && -step < BURST {
                // Some loggers of a server write whole seconds.
                time = last;
            } else if -step >= AFTERMATH {
                self.identity.note_step_back();
            }
        }
        // The entry script of a container can take long, and its lines are not those of an earlier run.
        let is_first_of_server = own.is_some() && !std::mem::replace(&mut self.has_own_time, true);
        let has_exited = || self.events.find_last(EventKind::Exit).is_some();
        if is_first_of_server
            && self.first.is_some_and(|first| time.duration_since(first) > PREAMBLE / 2)
            && !has_exited()
        {
            self.first = None;
        }
        self.first = Some(self.first.map_or(time, |first| first.min(time)));
        self.last = self.last.max(Some(time));
        self.clock = Some(time);
    }

    fn read_exception(&mut self, exception: &str, previous: Option<Timestamp>, rules: &Rules) {
        if self.is_in_probe {
            return;
        }
        let mut message = match self.pending.take() {
            Some(message) => message,
            None => Message { level: Level::Error, time: self.clock, text: String::new() },
        };
        if message.text.len() < MESSAGE_BYTES {
            if !message.text.is_empty() {
                message.text.truncate(message.text.trim_end_matches([':', ' ']).len());
                message.text.push_str(": ");
            }
            message.text.push_str(exception);
            self.is_in_probe = rules.is_about_probe(&message.text);
            if self.is_in_probe {
                return;
            }
            self.read_events(&message.text, previous, rules);
        }
        self.pending = Some(message);
    }

    fn read_events(&mut self, message: &str, previous: Option<Timestamp>, rules: &Rules) {
        let Some(time) = self.clock else { return };
        for found in rules.match_events(message) {
            let kind = match found.kind {
                EventKind::Bootstrap if std::mem::take(&mut self.awaits_bootstrap) => continue,
                EventKind::Bootstrap => EventKind::Start,
                kind => kind,
            };
            self.awaits_bootstrap |= found.kind == EventKind::Start;
            let is_timed =
                matches!(found.kind, EventKind::DiskStall | EventKind::Pause | EventKind::LateHeartbeat);
            let duration_ms = is_timed.then(|| rules.find_duration(message)).flatten();
            let after_silence = self.silence.filter(|(_, end)| time.duration_since(*end) < AFTERMATH);
            let silent_since = after_silence.map(|(start, _)| start).or(previous);
            let event = Event { kind, time, peer: found.peer, term: found.term, duration_ms, silent_since };
            match event.kind {
                EventKind::Start if self.is_same_start(time) => {
                    self.is_standalone = false;
                    continue;
                }
                EventKind::Start => {
                    self.begins_with_start |=
                        self.first.is_some_and(|first| time.duration_since(first) <= PREAMBLE);
                    self.naming_since = self.lines;
                    self.identity.note_start();
                }
                // It is logged as a severe error, but the process goes on.
                EventKind::Exit if self.has_just(EventKind::Rollover, time) => continue,
                EventKind::LeaseCheck if rules.find_duration(message).is_some_and(is_lease_timeout) => {
                    self.punctual_check = Some(time);
                    continue;
                }
                EventKind::LeaseCheck => continue,
                EventKind::Overslept
                    if self.punctual_check.is_some_and(|check| time.duration_since(check) < BURST) =>
                {
                    continue;
                }
                EventKind::LateHeartbeat if duration_ms < Some(LATE_HEARTBEAT_MS) => continue,
                // Consul announces its own victory by name.
                EventKind::Follows
                    if self.identity.name.is_none()
                        && event.term.is_none()
                        && self.has_just(EventKind::Won, time) =>
                {
                    self.identity.name.clone_from(&event.peer);
                }
                _ => {}
            }
            self.events.add(event);
        }
    }

    /// A standalone ZooKeeper reads its configuration twice.
    fn is_same_start(&self, time: Timestamp) -> bool {
        const MOST_LINES: u64 = 30;
        let last = |kind| self.events.find_last(kind).map(|event| event.time);
        let start = last(EventKind::Start);
        start.is_some_and(|start| time.duration_since(start) < AFTERMATH)
            && self.lines - self.naming_since <= MOST_LINES
            && self.is_standalone
            && last(EventKind::Exit) < start
    }

    fn has_just(&self, kind: EventKind, time: Timestamp) -> bool {
        self.events.find_last(kind).is_some_and(|event| time.duration_since(event.time) < BURST)
    }

    fn flush(&mut self, rules: &Rules) {
        let since = self.recent.map(|recent| recent.since);
        if let Some(message) =
            self.pending.take().filter(|message| message.time.is_none() || message.time >= since)
        {
            self.messages.add(&message, rules);
        }
    }
}

/// A leader of Consul or Vault that runs reports a silent follower just when its lease ends: after a multiple of 500 ms.
fn is_lease_timeout(ms: f64) -> bool {
    ms % 500.0 < 40.0
}

/// A line of a stack trace, of a banner or of a usage text.
fn is_trace(text: &str) -> bool {
    text.starts_with([' ', '\t'])
        || ["at ", "goroutine ", "created by ", "... "].iter().any(|start| text.starts_with(start))
        || text.ends_with(')') && text.split('(').next().is_some_and(|function| !function.contains(' '))
}

/// `None` for a line that reports no trouble.
fn rate_line(line: &Line, rules: &Rules) -> Option<Level> {
    let message = line.message().as_bytes();
    match line.header.level {
        Some(Level::Info) => rules.notable.is_match(message).then_some(Level::Warning),
        Some(Level::Error) | None if rules.crash.is_match(message) => Some(Level::Fatal),
        Some(level) => Some(level),
        None if line.is_error => Some(Level::Error),
        None if line.is_from_systemd() => None,
        None => {
            (rules.failure.is_match(message) || rules.notable.is_match(message)).then_some(Level::Warning)
        }
    }
}

/// Takes a log in pieces of any size.
pub struct LogReader {
    rules: &'static Rules,
    /// The current time, which completes log times that have no year.
    now: Timestamp,
    splitter: LineSplitter,
    digests: BTreeMap<Option<String>, LogDigest>,
    /// Whether it has more containers than are told apart.
    pub has_left_out: bool,
    /// `None` for the whole log.
    pub recent: Option<RecentPast>,
    /// Set it to keep the lines that count.
    pub kept: Option<KeptLines>,
}

impl LogReader {
    pub fn new(now: Timestamp) -> Result<LogReader, BuiltInError> {
        Ok(LogReader {
            rules: Rules::get()?,
            now,
            splitter: LineSplitter::default(),
            digests: BTreeMap::new(),
            has_left_out: false,
            recent: None,
            kept: None,
        })
    }

    pub fn read(&mut self, bytes: &[u8]) -> Result<(), BuiltInError> {
        let mut splitter = std::mem::take(&mut self.splitter);
        let result = splitter.split(bytes, &mut |raw| self.read_raw(raw));
        self.splitter = splitter;
        result
    }

    /// Instead of `read`, where no lines are kept.
    pub fn read_parsed(&mut self, lines: &ParsedLines) {
        for line in &lines.0 {
            self.read_line(line);
        }
    }

    /// One digest for each container in the log.
    pub fn finish(&mut self) -> Result<Vec<LogDigest>, BuiltInError> {
        self.read(b"\n")?;
        self.digests.values_mut().for_each(|digest| digest.flush(self.rules));
        Ok(std::mem::take(&mut self.digests).into_values().collect())
    }

    fn read_raw(&mut self, raw: &[u8]) -> Result<(), BuiltInError> {
        let counts = self.read_line(&Line::parse(raw)?);
        self.kept.iter_mut().filter(|_| counts).for_each(|kept| kept.add(raw));
        Ok(())
    }

    /// Returns whether it is a recent line of a log.
    fn read_line(&mut self, line: &Line) -> bool {
        if self.digests.len() < MAX_SOURCES && !self.digests.contains_key(&line.source) {
            let digest =
                LogDigest { source: line.source.clone(), recent: self.recent, ..LogDigest::default() };
            self.digests.insert(line.source.clone(), digest);
        }
        let Some(digest) = self.digests.get_mut(&line.source) else {
            self.has_left_out = true;
            return false;
        };
        digest.read_line(line, self.now, self.rules);
        digest.is_recent() && digest.is_log()
    }
}
