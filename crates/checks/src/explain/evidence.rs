//! Everything that harms and explanations may look at, and the questions that several of them ask.

use super::answer::{Harm, HarmKind, Span, Symptom};
use crate::advice::Advice;
use crate::facts::activity::{Activity, Client, Counter, Gauge, MemberActivity, Stage, StageTime};
use crate::facts::history::{Election, ElectionCause, EventKind, Sign, SignKind, TimelineEvent};
use crate::facts::{BackendKind, Facts, Member, Role};
use crate::finding::Severity;
use crate::policy::Policy;
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

/// Clients and agents try again within this time, so what was logged so recently goes on.
const RETRY_SECONDS: f64 = 45.0;
/// Consul takes up to 10 s for an election.
const START_SECONDS: f64 = 20.0;
/// The timeout that a server with the default tick gives to a session of quorate.
const OWN_SESSION_MS: &str = "4000";
/// A subject is named if it has this share of the lines.
const CULPRIT_SHARE: f64 = 0.7;

/// Healthy clusters log these while a member starts or stops.
const TRANSIENT_SIGNS: [SignKind; 9] = [
    SignKind::SlowRequest,
    SignKind::CommitWait,
    SignKind::QuorumWait,
    SignKind::DatabaseWait,
    SignKind::LateHeartbeat,
    SignKind::LoneCandidate,
    SignKind::ForwardingFailed,
    SignKind::UnknownClusterName,
    SignKind::FailedHandshake,
];

/// A finding of the severity warning or critical that no waiver silences.
#[derive(Debug, Clone)]
pub struct FailedCheck {
    pub check: &'static str,
    pub severity: Severity,
    pub member: Option<String>,
    /// The summary, without any quoted log line.
    pub summary: String,
    pub remedy: Option<Advice>,
    /// The check whose fix does the work of this one.
    pub refers_to: Option<&'static str>,
}

pub(super) struct Evidence<'a> {
    pub(super) backend: BackendKind,
    /// `None` for logs alone.
    pub(super) facts: Option<&'a Facts>,
    pub(super) activity: &'a Activity,
    pub(super) policy: &'a Policy,
    pub(super) failed: &'a [FailedCheck],
    pub(super) symptom: Option<Symptom>,
    /// Empty while the harms are being found.
    pub(super) harms: Vec<Harm>,
    /// Without those that a start, a stop or quorate's own work has caused.
    pub(super) signs: Vec<&'a Sign>,
}

#[derive(Clone, Copy)]
pub(super) struct Period {
    pub(super) first: Timestamp,
    pub(super) last: Timestamp,
}

impl Period {
    pub(super) fn from_sign(sign: &Sign) -> Period {
        Period { first: sign.first, last: sign.last }
    }

    pub(super) fn from_moment(time: Timestamp) -> Period {
        Period { first: time, last: time }
    }

    pub(super) fn to_seconds(self) -> f64 {
        count_seconds(self.first, self.last)
    }
}

pub(super) fn count_seconds(from: Timestamp, to: Timestamp) -> f64 {
    to.duration_since(from).as_secs_f64()
}

pub(super) fn overlaps(one: Period, other: Period, margin_seconds: f64) -> bool {
    count_seconds(one.last, other.first) <= margin_seconds
        && count_seconds(other.last, one.first) <= margin_seconds
}

/// A stall is logged at its end.
pub(super) fn find_period(event: &TimelineEvent) -> Period {
    let length = jiff::SignedDuration::from_millis(event.worst_ms.unwrap_or_default() as i64);
    Period { first: event.time.checked_sub(length).unwrap_or(event.time), last: event.until }
}

pub(super) struct SignTotals<'a> {
    pub(super) count: u64,
    pub(super) total_ms: f64,
    pub(super) worst_ms: f64,
    pub(super) period: Period,
    pub(super) members: BTreeSet<&'a str>,
    /// The most frequent first.
    pub(super) subjects: Vec<(&'a str, u64)>,
}

impl<'a> SignTotals<'a> {
    /// `None` without a sign. The counts of an archive can be any number.
    pub(super) fn add_up(signs: impl IntoIterator<Item = &'a Sign>) -> Option<SignTotals<'a>> {
        let signs = Vec::from_iter(signs);
        let mut by_subject = BTreeMap::<&str, u64>::new();
        for (subject, sign) in signs.iter().filter_map(|sign| Some((sign.subject.as_deref()?, sign))) {
            let count = by_subject.entry(subject).or_default();
            *count = count.saturating_add(sign.count);
        }
        let mut subjects = Vec::from_iter(by_subject);
        subjects.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
        Some(SignTotals {
            period: Period {
                first: signs.iter().map(|sign| sign.first).min()?,
                last: signs.iter().map(|sign| sign.last).max()?,
            },
            count: signs.iter().map(|sign| sign.count).fold(0, u64::saturating_add),
            total_ms: signs.iter().map(|sign| sign.total_ms).sum(),
            worst_ms: signs.iter().map(|sign| sign.worst_ms).fold(0.0, f64::max),
            members: signs.iter().map(|sign| sign.member.as_str()).collect(),
            subjects,
        })
    }

    /// The subject of most lines, if there is one.
    pub(super) fn find_culprit(&self) -> Option<&'a str> {
        let (subject, count) = self.subjects.first()?;
        (*count as f64 >= self.count as f64 * CULPRIT_SHARE).then_some(subject)
    }
}

impl<'a> Evidence<'a> {
    pub(super) fn new(backend: BackendKind, activity: &'a Activity, policy: &'a Policy) -> Evidence<'a> {
        let mut evidence = Evidence {
            backend,
            facts: None,
            activity,
            policy,
            failed: &[],
            symptom: None,
            harms: Vec::new(),
            signs: Vec::new(),
        };
        let signs = activity.history.iter().flat_map(|history| &history.signs);
        evidence.signs = signs.filter(|sign| !evidence.is_routine(sign)).collect();
        evidence
    }

    fn is_routine(&self, sign: &Sign) -> bool {
        let is_within = |Period { first: from, last: to }: Period, before: f64, after: f64| {
            count_seconds(sign.first, from) <= before && count_seconds(to, sign.last) <= after
        };
        let mut changes = self.list_events(&[EventKind::Start, EventKind::Stop]);
        // The first member waits for the others, and a request waits for a handover.
        let mut planned = self.list_elections().iter().filter_map(|election| match election.cause {
            ElectionCause::Start => Some((election.time, 120.0)),
            ElectionCause::Handover | ElectionCause::Restart => Some((election.time, START_SECONDS)),
            _ => None,
        });
        let is_own = self.activity.is_during_upkeep(sign.first) && self.activity.is_during_upkeep(sign.last);
        // On a busy machine, quorate's check can run out of time before it has closed a session of ZooKeeper.
        let is_own_session = sign.kind == SignKind::SessionTimeout
            && sign.subject.as_deref() == Some(OWN_SESSION_MS)
            && sign.first >= self.activity.began_at
            && sign.count <= self.activity.members.len() as u64;
        is_own
            || is_own_session
            || TRANSIENT_SIGNS.contains(&sign.kind)
                && (changes.any(|event| {
                    is_within(
                        Period { first: event.time, last: event.until },
                        START_SECONDS / 2.0,
                        START_SECONDS,
                    )
                }) || planned.any(|(time, before)| is_within(Period::from_moment(time), before, 5.0)))
    }

    pub(super) fn is_named(&self, symptom: Symptom) -> bool {
        self.symptom == Some(symptom)
    }

    pub(super) fn find_harm(&self, kind: HarmKind) -> Option<&Harm> {
        self.harms.iter().find(|harm| harm.kind == kind)
    }

    pub(super) fn find_failure(&self, check: &str) -> Option<&'a FailedCheck> {
        self.failed.iter().find(|failed| failed.check == check)
    }

    pub(super) fn to_span(&self, Period { first, last }: Period) -> Span {
        match count_seconds(last, self.activity.began_at) {
            quiet if quiet > RETRY_SECONDS => Span::between(Period { first, last }),
            quiet => Span { since: Some(first), ended_at: None, last_at: (quiet > 0.0).then_some(last) },
        }
    }

    pub(super) fn list_signs(&self, kinds: &[SignKind]) -> impl Iterator<Item = &'a Sign> {
        self.signs.iter().copied().filter(move |sign| kinds.contains(&sign.kind))
    }

    pub(super) fn add_up_signs(&self, kinds: &[SignKind]) -> Option<SignTotals<'a>> {
        SignTotals::add_up(self.list_signs(kinds))
    }

    pub(super) fn list_events(&self, kinds: &[EventKind]) -> impl Iterator<Item = &'a TimelineEvent> {
        let events = self.activity.history.iter().flat_map(|history| &history.events);
        events.filter(move |event| kinds.contains(&event.kind))
    }

    pub(super) fn list_elections(&self) -> &'a [Election] {
        self.activity.history.as_ref().map_or(&[], |history| &history.elections)
    }

    pub(super) fn list_members(&self) -> impl Iterator<Item = &'a MemberActivity> + use<'a> {
        self.activity.members.iter()
    }

    pub(super) fn find_member(&self, name: &str) -> Option<&'a Member> {
        self.facts?.common.members.iter().find(|member| member.label() == name)
    }

    pub(super) fn leads(&self, name: &str) -> bool {
        self.find_member(name).is_some_and(|member| member.role == Role::Leader)
    }

    /// Whether its process was seen, or it has answered.
    pub(super) fn runs(&self, name: &str) -> bool {
        self.list_members().any(|member| member.name == name && member.process.cpu_cores.is_some())
            || self.find_member(name).is_some_and(|member| member.reachable)
    }

    /// Each with the name of its member.
    pub(super) fn list_stages(
        &self,
        stage: Stage,
    ) -> impl Iterator<Item = (&'a str, &'a StageTime)> + use<'a> {
        let all = self
            .activity
            .list_usages()
            .flat_map(|(member, usage)| usage.stages.iter().map(|time| (member.name.as_str(), time)));
        all.filter(move |(_, time)| time.stage == stage)
    }

    pub(super) fn find_slowest(&self, stage: Stage) -> Option<&'a StageTime> {
        self.list_stages(stage).map(|(_, time)| time).max_by(|a, b| a.mean_ms.total_cmp(&b.mean_ms))
    }

    pub(super) fn find_highest(&self, gauge: Gauge) -> Option<f64> {
        self.activity.find_highest(|usage| usage.gauge(gauge))
    }

    /// Returns the sum of the counter's rates over all members.
    pub(super) fn sum_rates(&self, counter: Counter) -> f64 {
        self.activity
            .list_usages()
            .filter_map(|(_, usage)| usage.rate(counter))
            .fold(0.0, |sum, rate| sum + rate)
    }

    /// The mount or limit that has most of a rate.
    pub(super) fn find_largest_part(&self, counter: Counter) -> Option<&'a str> {
        let parts = self.activity.list_usages().filter_map(|(_, usage)| usage.largest_parts.get(&counter));
        let largest = parts.max_by(|a, b| a.per_second.total_cmp(&b.per_second))?;
        (largest.per_second >= self.sum_rates(counter) * CULPRIT_SHARE).then_some(&largest.name)
    }

    pub(super) fn list_clients(&self) -> impl Iterator<Item = &'a Client> + use<'a> {
        self.list_members().flat_map(|member| &member.clients).flat_map(|clients| &clients.addresses)
    }

    /// A server that takes no connection does not give its settings either. Its peers probably have the same.
    pub(super) fn find_limit(&self, client: &Client) -> Option<u64> {
        client.limit.or_else(|| {
            self.list_clients().filter(|other| other.port == client.port).find_map(|other| other.limit)
        })
    }

    /// An address from a log, with its program if it is connected now.
    pub(super) fn label_client(&self, address: &str) -> String {
        let known = self.list_clients().find(|client| client.address == address.trim_matches(['[', ']']));
        known.map_or_else(|| address.to_owned(), Client::label)
    }

    /// The client that has most of an amount on all members together, and how much. Members that pass requests on are no clients.
    pub(super) fn find_busiest_client(&self, amount: fn(&Client) -> Option<f64>) -> Option<(String, f64)> {
        let mut by_address = BTreeMap::<&str, f64>::new();
        for client in self.list_clients().filter(|client| !self.is_from_peer(client)) {
            *by_address.entry(&client.address).or_default() += amount(client).unwrap_or_default();
        }
        let (address, most) = by_address.iter().max_by(|a, b| a.1.total_cmp(b.1))?;
        (*most > 0.0 && *most >= by_address.values().sum::<f64>() * CULPRIT_SHARE)
            .then(|| (self.label_client(address), *most))
    }

    /// Consul's servers and agents share one port.
    pub(super) fn is_from_peer(&self, client: &Client) -> bool {
        let peer = client.port.map(|port| format!("{}:{port}", client.address));
        let mut urls =
            self.facts.iter().flat_map(|facts| &facts.common.members).flat_map(|member| &member.peer_urls);
        urls.any(|url| Some(url) == peer.as_ref())
    }

    pub(super) fn is_under_kubernetes(&self) -> bool {
        let etcd = self.facts.and_then(|facts| facts.native.etcd());
        etcd.and_then(|etcd| etcd.kubernetes.known()).is_some_and(|kubernetes| kubernetes.prefix.is_some())
    }
}
