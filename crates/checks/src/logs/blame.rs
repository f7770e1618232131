//! Why a cluster had to elect. The rules are in README.md.

use super::events::Event;
use super::members::{Member, name_peer};
use crate::facts::history::{ElectionCause, EventKind};
use crate::value::format_millis;
use jiff::Timestamp;

/// For clocks that differ a little, and for lines that have only whole seconds.
const TOLERANCE_SECONDS: f64 = 1.0;

/// Two lines of one member, or of members that run in step, are in the order of their events beyond this.
const ORDER_SECONDS: f64 = 0.3;

/// The longest default timeout of an election: syncLimit of ZooKeeper's sample, and Consul's heartbeat timeout with jitter.
const TIMEOUT_SECONDS: f64 = 10.0;

/// A leader that learns so late of an election, and logs nothing until then, has not run.
const LATE_SECONDS: f64 = 3.0;

/// What a member did so recently can still disturb the leader.
const RECENT_SECONDS: f64 = 60.0;

pub(super) struct Blame {
    pub(super) cause: ElectionCause,
    pub(super) member: Option<String>,
    pub(super) evidence: String,
}

impl Blame {
    /// `predicate` continues a sentence that begins with the member's name.
    fn new(cause: ElectionCause, member: &str, predicate: &str) -> Blame {
        Blame { cause, member: Some(member.to_owned()), evidence: format!("{member} {predicate}") }
    }

    fn not_known(why: impl Into<String>) -> Blame {
        Blame { cause: ElectionCause::NotKnown, member: None, evidence: why.into() }
    }
}

/// The time from one election to the next.
pub(super) struct Vacancy<'a> {
    pub(super) members: &'a [Member],
    /// The election before; `None` if the logs begin after it.
    pub(super) since: Option<Timestamp>,
    pub(super) filled: Timestamp,
    pub(super) winner: Option<&'a str>,
}

impl<'a> Vacancy<'a> {
    /// Returns the member's events from the previous election to the end of the log.
    fn list_since(&self, member: &'a Member) -> &'a [Event] {
        &member.events[member.events.partition_point(|event| Some(event.time) <= self.since)..]
    }

    fn list_until_filled(&self, member: &'a Member) -> &'a [Event] {
        let events = self.list_since(member);
        &events[..events.partition_point(|event| event.seconds_after(self.filled) <= TOLERANCE_SECONDS)]
    }

    fn find_member(&self, name: &str) -> Option<&'a Member> {
        self.members.iter().find(|member| member.name == name)
    }

    /// Where no follower names the leader that it lost: the member that acted as one, or the only one that was down.
    pub(super) fn guess_leader(&self) -> Option<&'a Member> {
        let has_led = |event: &Event| {
            matches!(event.kind, EventKind::CutOff | EventKind::LostQuorum | EventKind::Deposed)
        };
        // A leader that has followed another one since then has lost an earlier term.
        let is_current = |event: &&Event| {
            let has_followed =
                event.kind == EventKind::Follows && event.seconds_after(self.filled) < -TOLERANCE_SECONDS;
            Some(event.time) > self.since && !has_followed
        };
        let near = |member: &'a Member| member.list_around(self.filled, -RECENT_SECONDS, TIMEOUT_SECONDS);
        // The winner may soon lose the term that it has just won.
        let is_of_earlier_term =
            |member: &Member, event: &Event| self.winner != Some(&member.name) || event.time < self.filled;
        let led = self.members.iter().find(|member| {
            near(member)
                .iter()
                .rev()
                .take_while(is_current)
                .any(|event| has_led(event) && is_of_earlier_term(member, event))
        });
        let mut down = self.members.iter().filter(|member| {
            let next = member.list_around(self.filled, 0.0, f64::MAX).first();
            next.is_some_and(|next| next.kind == EventKind::Start && was_silent_at(next, self.filled))
        });
        led.or_else(|| down.next().filter(|_| down.next().is_none()))
    }

    /// A new Vault elects itself for its initialization, and at once again when it is unsealed.
    fn is_second_of_start(&self, leader: &Member) -> bool {
        let has_started = leader
            .list_around(self.filled, -RECENT_SECONDS, 0.0)
            .iter()
            .any(|event| event.kind == EventKind::Start);
        let is_prompt = self
            .since
            .is_some_and(|since| self.filled.duration_since(since).as_secs_f64() <= TOLERANCE_SECONDS);
        self.winner == Some(&leader.name) && has_started && is_prompt
    }

    /// Consul logs a handover only at the level debug. Its successor becomes a candidate without having lost a leader.
    fn has_winner_not_waited(&self) -> bool {
        let Some(winner) = self.winner.and_then(|winner| self.find_member(winner)) else { return false };
        let recent = || {
            winner
                .list_around(self.filled, -RECENT_SECONDS, 0.0)
                .iter()
                .filter(|event| Some(event.time) > self.since)
        };
        let is_plain = |event: &Event| {
            event.kind != EventKind::Start
                && (event.kind != EventKind::Candidate
                    || event.peer.is_none() && event.seconds_after(self.filled) > -ORDER_SECONDS)
        };
        recent().any(|event| event.kind == EventKind::Candidate) && recent().all(is_plain)
    }

    /// When this member began the last series of attempts to find a leader.
    fn find_first_candidacy(&self, member: &'a Member) -> Option<Timestamp> {
        let mut first = None;
        let events = self.list_until_filled(member);
        // A deposed leader that wakes up loses its term and follows in one line. That belongs to the election before.
        let follows_at =
            |time| events.iter().any(|event| (event.kind, event.time) == (EventKind::Follows, time));
        for event in events.iter().rev() {
            let is_apart = event.seconds_after(first.unwrap_or(self.filled)) < -2.0 * TIMEOUT_SECONDS;
            if is_apart || first.is_some() && follows_at(event.time) {
                break;
            }
            if event.kind == EventKind::Candidate {
                first = Some(event.time);
            }
        }
        first
    }

    /// When the followers began to miss the leader.
    fn find_onset(&self, leader: &str) -> Timestamp {
        let winner =
            self.winner.filter(|winner| *winner != leader).and_then(|winner| self.find_member(winner));
        let followers = self.members.iter().filter(|member| member.name != leader);
        let of_any = || followers.filter_map(|member| self.find_first_candidacy(member)).min();
        winner.and_then(|winner| self.find_first_candidacy(winner)).or_else(of_any).unwrap_or(self.filled)
    }

    /// The first sign in the leader's own log that its term is over.
    fn find_reaction(&self, leader: &'a Member) -> Option<&'a Event> {
        let steps_down = |event: &Event| matches!(event.kind, EventKind::Candidate | EventKind::LostQuorum);
        let is_over = |event: &&Event| match event.kind {
            // A leader survives the loss of one follower.
            EventKind::CutOff => leader.list_around(event.time, 0.0, TIMEOUT_SECONDS).iter().any(steps_down),
            EventKind::Start
            | EventKind::Stop
            | EventKind::Exit
            | EventKind::Deposed
            | EventKind::Rollover => true,
            _ => steps_down(event),
        };
        let events = self.list_since(leader);
        // Without the election before, earlier signs may belong to other terms.
        let is_current =
            |event: &&Event| self.since.is_some() || event.seconds_after(self.filled) > -RECENT_SECONDS;
        // A leader that has won again has ended its term before that.
        let is_in_time = |event: &&Event| {
            self.winner != Some(&leader.name) || event.seconds_after(self.filled) <= TOLERANCE_SECONDS
        };
        let first = events.iter().filter(is_current).take_while(is_in_time).find(is_over)?;
        // Of the lines that a leader writes when it steps down, the one with the reason counts.
        let same_moment = leader.list_around(first.time, 0.0, ORDER_SECONDS).iter();
        let mut reasons = same_moment.filter(|event| match event.kind {
            EventKind::Deposed => event.peer.is_some(),
            kind => matches!(kind, EventKind::CutOff | EventKind::LostQuorum),
        });
        let is_vague = matches!(first.kind, EventKind::Candidate | EventKind::Deposed);
        reasons.next().filter(|_| is_vague).or(Some(first))
    }
}

fn was_silent_at(event: &Event, moment: Timestamp) -> bool {
    event.silent_since.is_some_and(|since| since.duration_since(moment).as_secs_f64() <= ORDER_SECONDS)
}

pub(super) fn explain_vacancy(vacancy: &Vacancy<'_>, leader: Option<&str>) -> Blame {
    if vacancy
        .members
        .iter()
        .any(|member| member.incomplete_until >= Some(vacancy.since.unwrap_or(vacancy.filled)))
    {
        return Blame::not_known("the logs have too many later events; give a shorter part of them");
    }
    let Some(name) = leader else { return explain_first_election(vacancy) };
    let leader = vacancy.find_member(name).filter(|member| member.first <= Some(vacancy.filled));
    if leader.is_some_and(|leader| vacancy.is_second_of_start(leader)) {
        return Blame::new(ElectionCause::Start, name, "had just started");
    }
    let reaction = leader.and_then(|leader| vacancy.find_reaction(leader));
    let is_prompt = |event: &&Event| event.seconds_after(vacancy.filled) <= LATE_SECONDS;
    if let Some(blame) = reaction.filter(is_prompt).and_then(|reaction| blame_end(name, reaction)) {
        return blame;
    }
    let is_handover = |event: &Event| {
        event.kind == EventKind::Handover && event.seconds_after(vacancy.filled) > -LATE_SECONDS
    };
    if vacancy.members.iter().any(|member| vacancy.list_until_filled(member).iter().any(is_handover)) {
        let why = if leader.is_some() { "" } else { ", on request or because it was stopped" };
        return Blame::new(ElectionCause::Handover, name, &format!("transferred the leadership{why}"));
    }
    let Some(leader) = leader else {
        return Blame::not_known(format!("the log of the previous leader {name} is missing"));
    };
    let onset = vacancy.find_onset(name);
    if let Some(blame) = blame_stall(leader, reaction.map_or(onset, |reaction| reaction.time.min(onset))) {
        return blame;
    }
    let Some(reaction) = reaction else {
        return Blame::not_known(match leader.last <= Some(vacancy.filled) {
            true => format!("the log of {name} ends before it: {name} may have been killed, or may hang"),
            false => format!("the log of {name} does not show the end of its term"),
        });
    };
    let near = leader.list_around(reaction.time, -ORDER_SECONDS, TOLERANCE_SECONDS);
    let is_kind = |kind| near.iter().any(|event| event.kind == kind);
    if vacancy.has_winner_not_waited()
        && is_kind(EventKind::Deposed)
        && reaction.seconds_after(vacancy.filled).abs() <= ORDER_SECONDS
    {
        return Blame::new(ElectionCause::Handover, name, "gave way to a member that had not missed it");
    }
    // A rival with a higher term deposes a leader that runs, but before the election.
    if is_kind(EventKind::Overslept) && (is_kind(EventKind::LostQuorum) || reaction.time > vacancy.filled) {
        return Blame::new(ElectionCause::Pause, name, "noticed too late that its followers were silent");
    }
    let lateness = reaction.seconds_after(onset);
    let blame = match reaction.kind {
        EventKind::Start if was_silent_at(reaction, vacancy.filled) => Some(Blame::new(
            ElectionCause::Restart,
            name,
            "ended without logging a shutdown, and started again",
        )),
        EventKind::Start => None,
        EventKind::CutOff => blame_followers(vacancy, leader, reaction),
        EventKind::LostQuorum if lateness <= ORDER_SECONDS => blame_followers(vacancy, leader, reaction),
        EventKind::Deposed if reaction.time < vacancy.filled => blame_rival(vacancy, leader, reaction),
        _ if lateness >= LATE_SECONDS
            && was_silent_at(reaction, onset)
            && has_stepped_down(leader, reaction) =>
        {
            let late = format_millis((lateness * 1000.0).round());
            Some(Blame::new(
                ElectionCause::Pause,
                name,
                &format!("logged nothing until {late} after the others missed it"),
            ))
        }
        _ => None,
    };
    blame.unwrap_or_else(|| Blame::not_known(format!("{name} logged no stall, restart or lost link")))
}

/// A line that only a leader writes. Any other can follow a gap in the log.
fn has_stepped_down(leader: &Member, event: &Event) -> bool {
    matches!(event.kind, EventKind::LostQuorum | EventKind::Deposed)
        || event.peer.as_ref().is_some_and(|lost| leader.is_called(lost))
}

fn explain_first_election(vacancy: &Vacancy<'_>) -> Blame {
    let is_start = |event: &Event| event.kind == EventKind::Start;
    let has_started =
        |member: &Member| member.list_around(vacancy.filled, -RECENT_SECONDS, 0.0).iter().any(is_start);
    match vacancy.winner.and_then(|winner| vacancy.find_member(winner)).filter(|winner| has_started(winner)) {
        Some(winner) if vacancy.since.is_none() => {
            Blame::new(ElectionCause::Start, &winner.name, "had just started")
        }
        _ => Blame::not_known("no log names the previous leader"),
    }
}

fn blame_end(name: &str, event: &Event) -> Option<Blame> {
    match event.kind {
        EventKind::Stop => Some(Blame::new(ElectionCause::Restart, name, "was stopped")),
        EventKind::Rollover => {
            Some(Blame::new(ElectionCause::Rollover, name, "had used up the 2^32 transactions of its epoch"))
        }
        EventKind::Exit => Some(Blame::new(ElectionCause::Restart, name, "crashed or was killed")),
        _ => None,
    }
}

/// A stall is logged at its end. A late heartbeat without a slow write is a pause.
fn blame_stall(member: &Member, moment: Timestamp) -> Option<Blame> {
    let later = member.list_around(moment, -TOLERANCE_SECONDS, f64::MAX);
    let find = |kind| {
        let spans = later.iter().filter(|event| event.kind == kind);
        let mut spans = spans.filter_map(|event| Some((event.seconds_after(moment), event.duration_ms?)));
        spans
            .find(|(end, millis)| end - millis / 1000.0 <= ORDER_SECONDS)
            .map(|(_, millis)| format_millis(millis.round()))
    };
    let (cause, predicate) = if let Some(length) = find(EventKind::DiskStall) {
        (ElectionCause::DiskStall, format!("waited {length} for its disk"))
    } else if let Some(length) = find(EventKind::Pause) {
        (ElectionCause::Pause, format!("did not run for {length}"))
    } else {
        (
            ElectionCause::Pause,
            format!("sent a heartbeat {} late, and logged no slow write", find(EventKind::LateHeartbeat)?),
        )
    };
    Some(Blame::new(cause, &member.name, &predicate))
}

/// The leader ran, and lost its majority.
fn blame_followers(vacancy: &Vacancy<'_>, leader: &Member, reaction: &Event) -> Option<Blame> {
    let followers = || vacancy.members.iter().filter(|member| member.name != leader.name);
    let ran = |member: &Member| {
        let near = member.list_around(reaction.time, -TIMEOUT_SECONDS, TIMEOUT_SECONDS);
        near.iter().any(|event| event.kind == EventKind::Candidate)
            && !near
                .iter()
                .any(|event| matches!(event.kind, EventKind::Start | EventKind::Stop | EventKind::Exit))
    };
    // The follower that ended last took the majority with it.
    let find_end = || {
        let recent = followers().flat_map(|member| {
            let events = member.list_around(reaction.time, -RECENT_SECONDS, 0.0).iter();
            events.filter_map(|event| Some((event.time, blame_end(&member.name, event)?)))
        });
        recent.max_by_key(|(time, _)| *time).map(|(_, blame)| blame)
    };
    let find_link = || {
        let predicate = "lost contact with its followers while both sides ran";
        followers().any(ran).then(|| Blame::new(ElectionCause::Link, &leader.name, predicate))
    };
    followers().find_map(|member| blame_stall(member, reaction.time)).or_else(find_link).or_else(find_end)
}

/// A member that has stood for election alone has a higher term, and ends that of the leader when they meet.
fn blame_rival(vacancy: &Vacancy<'_>, leader: &Member, deposed: &Event) -> Option<Blame> {
    let name = name_peer(deposed.peer.as_ref()?, vacancy.members);
    // If other followers missed the leader too, the fault was not that of one of them.
    let others = vacancy.members.iter().filter(|member| member.name != name && member.name != leader.name);
    let mut candidacies = others.filter_map(|member| vacancy.find_first_candidacy(member));
    if candidacies.any(|time| deposed.seconds_after(time) > ORDER_SECONDS) {
        return None;
    }
    let Some(rival) = vacancy.find_member(&name) else {
        return Some(Blame::not_known(format!(
            "{name} had a higher term than the leader, and its log is missing"
        )));
    };
    let recent = rival.list_around(deposed.time, -RECENT_SECONDS, 0.0);
    let is_candidacy = |event: &&Event| event.kind == EventKind::Candidate;
    let first = recent.iter().find(is_candidacy)?;
    let is_new = |event: &Event| {
        event.kind == EventKind::Start && event.seconds_after(deposed.time) > -2.0 * TIMEOUT_SECONDS
    };
    if recent.iter().any(is_new) {
        return Some(Blame::new(
            ElectionCause::Restart,
            &name,
            "started, and forced an election with a higher term",
        ));
    }
    // One candidacy can also follow a pause, which no line shows.
    let last = recent.iter().rfind(is_candidacy)?;
    let was_alone = last.seconds_after(first.time) >= TOLERANCE_SECONDS;
    let predicate = "had been cut off, and came back with a higher term";
    blame_stall(rival, first.time)
        .or_else(|| was_alone.then(|| Blame::new(ElectionCause::Link, &name, predicate)))
}
