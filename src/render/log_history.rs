//! What happened by the logs of a cluster, for people.

use super::{Page, escape};
use crate::facts::activity::Upkeep;
use crate::logs::{
    Election, EventKind, History, Level, MessageGroup, SignKind, TimelineEvent, abridge_message,
};
use crate::value::{format_count, format_millis};
use anstyle::AnsiColor;
use jiff::Timestamp;
use std::collections::BTreeMap;

/// The number of groups shown without `--verbose`.
const GROUPS: usize = 6;
const TIMELINE_ROWS: usize = 12;
const ADDRESSES: usize = 3;

/// The times of the first and the last line.
fn find_span(history: &History) -> Option<(Timestamp, Timestamp)> {
    let first = history.members.iter().filter_map(|member| member.first).min()?;
    Some((first, history.members.iter().filter_map(|member| member.last).max()?))
}

/// Writes the date only where the logs have more than one.
#[derive(Clone, Copy)]
pub(super) struct Clock {
    has_days: bool,
}

impl Clock {
    pub(super) fn new(history: &History) -> Clock {
        let date = |time: Timestamp| time.strftime("%F").to_string();
        Clock { has_days: find_span(history).is_some_and(|(first, last)| date(first) != date(last)) }
    }

    pub(super) fn format(self, time: Timestamp) -> String {
        time.strftime(if self.has_days { "%m-%d %T" } else { "%T" }).to_string()
    }

    fn format_span(self, first: Timestamp, last: Timestamp) -> String {
        match [first, last].map(|time| self.format(time)) {
            [first, last] if first == last => first,
            [first, last] => format!("{first} to {last}"),
        }
    }
}

pub(super) fn describe_span(history: &History) -> String {
    let lines = format_count(history.members.iter().map(|member| member.lines).sum::<u64>(), "line");
    match find_span(history) {
        Some((first, last)) => {
            format!("{lines}, {} to {}", first.strftime("%F %T"), Clock::new(history).format(last))
        }
        None => lines,
    }
}

/// `shown` has the lines that are already on the page.
pub(super) fn write_history(history: &History, upkeep: &[Upkeep], shown: &[&str], page: &mut Page) {
    write_summary(history, page);
    write_messages(history, shown, page);
    write_timeline(history, upkeep, page);
}

fn write_summary(history: &History, page: &mut Page) {
    let mut causes = BTreeMap::new();
    for election in &history.elections {
        *causes.entry(election.cause).or_insert(0) += 1;
    }
    if history.elections.len() > 1 {
        let counts: Vec<_> =
            causes.iter().map(|(cause, count)| format!("{count} {}", cause.label())).collect();
        let text = format!("{}, by cause: {}.", history.elections.len(), counts.join(", "));
        page.hanging("ELECTIONS", AnsiColor::Yellow, &text);
    }
    if let Some(outlier) = &history.outlier {
        page.hanging("DIFFERS", AnsiColor::Yellow, &escape(&format!("{}.", outlier.evidence)));
    }
    for member in history.members.iter().filter(|member| member.mixed) {
        let text = format!(
            "{} has the lines of several members, so it gives no timeline. Save one file for each member, or use `kubectl logs --prefix`.",
            member.name
        );
        page.hanging("MIXED", AnsiColor::Yellow, &escape(&text));
    }
    for member in history.members.iter().filter(|member| member.clock_shift_ms != 0) {
        let direction = if member.clock_shift_ms > 0 { "behind" } else { "ahead of" };
        let amount = format_millis(member.clock_shift_ms.unsigned_abs() as f64);
        let text = format!(
            "The times of {} are {amount} {direction} the others, and are corrected here.",
            member.name
        );
        page.hanging("CLOCK", AnsiColor::Yellow, &escape(&text));
    }
}

fn write_messages(history: &History, shown: &[&str], page: &mut Page) {
    let is_shown =
        |group: &MessageGroup| group.count == 1 && shown.iter().any(|line| line.ends_with(&group.example));
    let groups: Vec<_> = history.messages.iter().filter(|group| !is_shown(group)).collect();
    let unusual = groups.iter().filter(|group| !group.routine).count();
    let visible = if page.style.verbose { groups.len() } else { unusual.min(GROUPS) };
    if visible > 0 {
        page.heading("Warnings and errors");
    }
    for group in &groups[..visible] {
        let example =
            if page.style.verbose { group.example.clone() } else { abridge_message(&group.example) };
        match group.level {
            Level::Fatal => page.hanging("FATAL", AnsiColor::Red, &escape(&example)),
            Level::Error => page.hanging("ERROR", AnsiColor::Red, &escape(&example)),
            Level::Warning | Level::Info => page.hanging("WARN ", AnsiColor::Yellow, &escape(&example)),
        }
        page.item("       ", &escape(&format!("({})", describe_group(group, history, page.style.verbose))));
    }
    page.more_rows(
        groups.len() - visible,
        if visible < unusual { "kinds" } else { "kinds of routine warnings" },
    );
    if history.other_messages > 0 {
        page.item(
            "  ",
            &format!("{} are too rare for a group", format_count(history.other_messages, "message")),
        );
    }
}

fn describe_group(group: &MessageGroup, history: &History, is_verbose: bool) -> String {
    let mut parts = vec![if group.count == 1 { "once".to_owned() } else { format!("{} times", group.count) }];
    if history.members.len() > 1 {
        let describe = |(name, count): (&String, &u64)| match group.members.len() {
            1 => format!("only on {name}"),
            _ => format!("{count} on {name}"),
        };
        parts.extend(group.members.iter().map(describe));
    }
    parts.extend(
        group.first.zip(group.last).map(|(first, last)| Clock::new(history).format_span(first, last)),
    );
    parts.extend(
        group
            .worst_ms
            .filter(|worst| group.count > 1 && *worst >= 1.0)
            .map(|worst| format!("worst {}", format_millis(worst))),
    );
    // The example shows its own.
    if group.addresses.iter().any(|host| !group.example.contains(host)) {
        let visible = if is_verbose { group.addresses.len() } else { group.addresses.len().min(ADDRESSES) };
        let more = if visible < group.addresses.len() { " and more" } else { "" };
        parts.push(format!("with {}{more}", group.addresses[..visible].join(" ")));
    }
    parts.join(", ")
}

/// Returns the lines sorted by time. They are not escaped yet.
pub(super) fn list_timeline(
    history: &History,
    upkeep: &[Upkeep],
    with_details: bool,
) -> Vec<(Timestamp, String)> {
    /// A shorter compaction holds nothing up.
    const LONG_MS: f64 = 100.0;
    let clock = Clock::new(history);
    // What a healthy cluster does all day, and what follows from the other rows, would push those off the screen.
    let is_detail = |event: &TimelineEvent| {
        event.kind == EventKind::Snapshot
            || event.kind == EventKind::PeerLost && event.count == 1 && history.members.len() > 1
    };
    let events = history.events.iter().filter(|event| with_details || !is_detail(event));
    let mut rows: Vec<_> = events.map(|event| (event.time, describe_event(event, clock))).collect();
    rows.extend(history.elections.iter().map(|election| (election.time, describe_election(election))));
    rows.extend(history.signs.iter().filter_map(|sign| {
        let work = match sign.kind {
            SignKind::Defragmentation => "defragmented its database",
            SignKind::Compaction if with_details && sign.worst_ms >= LONG_MS => "compacted its history",
            _ => return None,
        };
        Some((sign.first, format!("{} {work} for {}", sign.member, format_millis(sign.total_ms.round()))))
    }));
    rows.extend(upkeep.iter().map(|run| {
        (run.began_at, format!("quorate began a {} (until {})", run.purpose, clock.format(run.ended_at)))
    }));
    rows.sort_by_key(|(time, _)| *time);
    rows
}

fn write_timeline(history: &History, upkeep: &[Upkeep], page: &mut Page) {
    let rows = list_timeline(history, upkeep, page.style.verbose);
    if rows.is_empty() {
        return;
    }
    page.heading("Timeline");
    let (clock, visible) = (Clock::new(history), page.visible_rows(rows.len(), TIMELINE_ROWS));
    for (time, text) in &rows[rows.len() - visible..] {
        page.item(&format!("{}  ", clock.format(*time)), &escape(text));
    }
    page.more_rows(list_timeline(history, upkeep, true).len() - visible, "events");
}

pub(super) fn describe_election(election: &Election) -> String {
    let leader = election.leader.as_deref().unwrap_or("a leader");
    let term = election.term.map(|term| format!(" (term {term})")).unwrap_or_default();
    format!("{leader} was elected{term}. Cause: {}; {}", election.cause.label(), election.evidence)
}

pub(super) fn describe_event(event: &TimelineEvent, clock: Clock) -> String {
    let length =
        event.worst_ms.map_or_else(|| "an unknown time".to_owned(), |worst| format_millis(worst.round()));
    let length = if event.count > 1 { format!("up to {length}") } else { length };
    let predicate = match event.kind {
        EventKind::Start if event.after_silent_end => {
            "started; its previous run logged no shutdown".to_owned()
        }
        EventKind::Start => "started".to_owned(),
        EventKind::Stop => "was told to stop".to_owned(),
        EventKind::Exit => "crashed or was killed".to_owned(),
        EventKind::CutOff => "did not hear from at least one follower in time".to_owned(),
        EventKind::LostQuorum => "stepped down without a majority".to_owned(),
        EventKind::DiskStall => format!("waited {length} for its disk"),
        EventKind::Pause => format!("did not run for {length}"),
        EventKind::LateHeartbeat => format!("sent a heartbeat {length} late"),
        EventKind::PeerLost => format!("lost contact with {}", event.peer.as_deref().unwrap_or("a peer")),
        EventKind::Snapshot => "saved a snapshot".to_owned(),
        EventKind::SnapshotReceived => "was far behind, and received a snapshot".to_owned(),
        EventKind::Won
        | EventKind::Follows
        | EventKind::Candidate
        | EventKind::Handover
        | EventKind::Rollover
        | EventKind::Bootstrap
        | EventKind::LeaseCheck
        | EventKind::Overslept
        | EventKind::Deposed => "took part in an election".to_owned(),
    };
    match event.count {
        1 => format!("{} {predicate}", event.member),
        count => format!("{} {predicate} ({count} times, until {})", event.member, clock.format(event.until)),
    }
}
