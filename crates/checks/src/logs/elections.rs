//! The elections of a cluster, from what its members logged.

use super::blame::{Vacancy, explain_vacancy};
use super::events::Event;
use super::members::{Member, name_peer};
use crate::facts::history::{Election, EventKind};
use jiff::Timestamp;

/// Reports of one election come within this time, and so do those that follow a start.
const ECHO_SECONDS: f64 = 5.0;

/// The last so many are explained.
const MAX_ELECTIONS: usize = 1024;

/// A report of a leader.
struct Claim<'a> {
    reporter: &'a Member,
    event: &'a Event,
    leader: Option<String>,
}

impl Claim<'_> {
    /// A follower of ZooKeeper always logs that it follows, but not always in which epoch.
    fn is_bare(&self) -> bool {
        self.leader.is_none() && self.event.term.is_none()
    }

    /// The leader that the reporter had lost before.
    fn find_lost_leader(&self, since: Option<Timestamp>, members: &[Member]) -> Option<String> {
        let earlier = self.reporter.list_around(self.event.time, f64::MIN, 0.0).iter().rev();
        let mut in_term =
            earlier.take_while(|event| Some(event.time) > since && event.kind != EventKind::Start);
        let peer =
            in_term.find_map(|event| event.peer.as_ref().filter(|_| event.kind == EventKind::Candidate))?;
        Some(name_peer(peer, members))
    }

    fn is_election(
        &self,
        current: Option<&Claim<'_>>,
        current_term: Option<u64>,
        members: &[Member],
    ) -> bool {
        let has_won = self.event.kind == EventKind::Won;
        if self.is_bare() {
            return current.is_some_and(|current| current.leader.as_ref() == Some(&self.reporter.name));
        }
        let Some(current) = current else {
            // A follower that reconnects reports the leader that it had before.
            let lost = self.find_lost_leader(None, members);
            return has_won || lost.is_some() && lost != self.leader;
        };
        if let Some((term, current_term)) = self.event.term.zip(current_term) {
            // A cluster that was wiped begins with a low term. A follower with an early clock reports a term before its winner.
            let is_repeated = term < current_term || current.event.kind == EventKind::Won;
            let is_later = self.event.seconds_after(current.event.time) > ECHO_SECONDS;
            return term > current_term || has_won && is_repeated && is_later;
        }
        let time = self.event.time;
        // Gossip tells a member that starts of earlier elections too.
        let has_started = || {
            let mut recent =
                self.reporter.list_around(time, -ECHO_SECONDS, 0.0).iter().map(|event| event.kind);
            recent.rfind(|kind| matches!(kind, EventKind::Start | EventKind::Candidate))
                == Some(EventKind::Start)
        };
        let has_log =
            |member: &Member| Some(&member.name) == self.leader.as_ref() && member.first <= Some(time);
        has_won || self.leader != current.leader && !members.iter().any(has_log) && !has_started()
    }
}

pub(super) fn list_elections(members: &[Member]) -> Vec<Election> {
    let mut claims = Vec::new();
    for reporter in members {
        for event in &reporter.events {
            let leader = match event.kind {
                EventKind::Won => Some(reporter.name.clone()),
                EventKind::Follows => event.peer.as_ref().map(|peer| name_peer(peer, members)),
                _ => continue,
            };
            claims.push(Claim { reporter, event, leader });
        }
    }
    // The winner's own report counts. A follower can log the same term a little earlier.
    let won: Vec<_> =
        claims.iter().filter(|claim| claim.event.kind == EventKind::Won).map(|claim| claim.event).collect();
    let is_echo = |claim: &Claim<'_>| {
        let is_same =
            |won: &Event| claim.is_bare() || claim.event.term.is_some() && won.term == claim.event.term;
        won.iter().any(|won| is_same(won) && won.seconds_after(claim.event.time).abs() < ECHO_SECONDS)
    };
    claims.retain(|claim| claim.event.kind == EventKind::Won || !is_echo(claim));
    claims.sort_by_key(|claim| (claim.event.time, claim.event.kind));

    let mut changes = Vec::new();
    let mut current: Option<&Claim<'_>> = None;
    let mut term = None;
    for claim in &claims {
        if claim.is_election(current, term, members) {
            term =
                if claim.is_bare() { term.map(|term: u64| term.saturating_add(1)) } else { claim.event.term };
            changes.push((current.replace(claim), claim));
        } else if current.is_none() && !claim.is_bare() {
            (current, term) = (Some(claim), claim.event.term);
        }
    }
    let kept = &changes[changes.len().saturating_sub(MAX_ELECTIONS)..];
    kept.iter().map(|(previous, claim)| describe_election(*previous, claim, members)).collect()
}

fn describe_election(previous: Option<&Claim<'_>>, claim: &Claim<'_>, members: &[Member]) -> Election {
    let since = previous.map(|previous| previous.event.time);
    let time = claim.event.time;
    let mut previous_leader = previous.and_then(|previous| previous.leader.clone());
    previous_leader = previous_leader.or_else(|| claim.find_lost_leader(since, members));
    let vacancy = Vacancy { members, since, filled: time, winner: claim.leader.as_deref() };
    previous_leader = previous_leader.or_else(|| vacancy.guess_leader().map(|member| member.name.clone()));
    let blame = explain_vacancy(&vacancy, previous_leader.as_deref());
    Election {
        time,
        term: claim.event.term,
        leader: claim.leader.clone(),
        previous_leader,
        cause: blame.cause,
        member: blame.member,
        evidence: blame.evidence,
    }
}
