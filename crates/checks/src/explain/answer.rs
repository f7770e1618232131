//! What `diagnose` and `inspect` conclude. The types are part of their JSON. Text from servers in them is not yet escaped.

use super::evidence::Period;
use crate::advice::Advice;
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The harm that a cluster does, and why.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Answer {
    /// The worst first.
    pub harms: Vec<Harm>,
    /// The one that explains most harm comes first. Empty without harm.
    pub explanations: Vec<Explanation>,
    /// Harm that nothing explains.
    pub unexplained: Vec<Unexplained>,
    /// What was measured and is not the cause, such as `network`.
    pub ruled_out: Vec<String>,
    /// Whether the user has named a symptom.
    pub has_symptom: bool,
    /// Mechanisms that are at work, and have done no harm that could be seen.
    pub risks: Vec<Explanation>,
}

impl Answer {
    /// The texts that can have commands of quorate.
    pub fn advice_mut(&mut self) -> impl Iterator<Item = &mut Advice> {
        let explanations = self.explanations.iter_mut().chain(&mut self.risks);
        let own = explanations
            .flat_map(|one| std::iter::once(&mut one.first_aid).chain(&mut one.fix).chain(&mut one.confirm));
        own.chain(self.unexplained.iter_mut().map(|open| &mut open.look_at))
    }

    /// Whether the worst harm has no explanation, so that the first one is about less.
    pub fn is_worst_unexplained(&self) -> bool {
        self.harms.first().zip(self.unexplained.first()).is_some_and(|(worst, open)| worst.kind == open.kind)
    }
}

/// What a user can name with `--symptom`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Symptom {
    Slow,
    Errors,
    Sessions,
    Elections,
    Growth,
    Memory,
}

/// What goes wrong.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum HarmKind {
    /// The cluster has no quorum.
    Outage,
    /// Members have different data, or belong to different clusters.
    Divergence,
    /// A member does not serve, or is far behind.
    MemberOut,
    /// Members crash or are killed.
    Crashes,
    /// The leader changes.
    Elections,
    /// Vault has no active server for long after an election.
    SlowTakeover,
    /// Clients wait.
    Slow,
    /// Clients have waited, before the present trouble if there is one.
    SlowEarlier,
    /// Clients lose their sessions or leases.
    SessionsLost,
    /// Requests are refused for their token, login or permissions.
    Credentials,
    /// Requests or answers are refused for their size.
    TooLarge,
    /// Clients ask for a state that the server does not have.
    StaleRequests,
    /// A rate limit refuses requests.
    RateLimited,
    /// A server takes no more connections.
    Connections,
    /// TLS handshakes fail.
    Handshakes,
    /// Vault refuses requests that it cannot audit.
    Audit,
    /// Vault's standbys cannot pass requests on.
    Forwarding,
    /// Vault's leases outlive their end.
    Revocations,
    /// Consul does not answer DNS queries for other domains.
    Dns,
    /// Consul cannot reach another datacenter.
    Federation,
    /// Consul's agents drop out and come back.
    AgentsFail,
    /// Consul's catalog has many nodes or instances that are down.
    DeadEntries,
    /// Requests fail with other errors.
    Errors,
    /// The database is near its quota.
    Quota,
    /// The heap of the JVM is nearly full.
    Heap,
    /// A server is near its memory limit.
    Memory,
    /// A disk is nearly full.
    Disk,
    /// One of these limits will soon be reached.
    Growth,
    /// The data takes more space than the user expects.
    Size,
    /// Watches pile up.
    Watches,
    /// Leases, tokens or sessions pile up.
    Leases,
}

/// When something happened.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Span {
    /// `null` if the beginning is not known.
    #[schemars(with = "Option<String>")]
    pub since: Option<Timestamp>,
    /// `null` while it goes on.
    #[schemars(with = "Option<String>")]
    pub ended_at: Option<Timestamp>,
    /// When it was last logged, if that was shortly before the window: it may come again, or be over.
    #[schemars(with = "Option<String>")]
    pub last_at: Option<Timestamp>,
}

impl Span {
    pub(super) const NOW: Span = Span { since: None, ended_at: None, last_at: None };

    pub(super) fn between(Period { first, last }: Period) -> Span {
        Span { since: Some(first), ended_at: Some(last), last_at: None }
    }

    pub fn goes_on(self) -> bool {
        self.ended_at.is_none()
    }

    pub(super) fn join(self, other: Span) -> Span {
        let find_last = |span: Span| span.ended_at.or(span.last_at);
        let last = find_last(self).zip(find_last(other)).map(|(one, other)| one.max(other));
        let goes_on = self.goes_on() || other.goes_on();
        Span {
            since: self.since.into_iter().chain(other.since).min(),
            ended_at: last.filter(|_| !goes_on),
            last_at: last.filter(|_| goes_on),
        }
    }
}

/// One way in which the cluster fails its clients, or soon will.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Harm {
    /// Stable name.
    pub kind: HarmKind,
    /// One sentence.
    pub summary: String,
    /// How large it is.
    pub size: f64,
    /// Of `size`: `ms`, `percent`, `bytes`, `seconds left` or `count`.
    pub unit: String,
    /// The members on which it shows.
    pub members: Vec<String>,
    /// The clients that it hits, as far as the servers name them; the worst hit first.
    pub clients: Vec<String>,
    /// When.
    #[serde(flatten)]
    pub span: Span,
}

impl Harm {
    pub(super) fn new(kind: HarmKind, summary: String, size: f64, unit: &str) -> Harm {
        Harm {
            kind,
            summary,
            size,
            unit: unit.to_owned(),
            members: Vec::new(),
            clients: Vec::new(),
            span: Span::NOW,
        }
    }

    pub(super) fn on_members(self, members: impl IntoIterator<Item: ToString>) -> Harm {
        Harm { members: members.into_iter().map(|member| member.to_string()).collect(), ..self }
    }

    pub(super) fn during(self, span: Span) -> Harm {
        Harm { span, ..self }
    }
}

/// Whom or what an explanation is about. Each is named only on evidence about it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Subject {
    /// Members of the cluster.
    pub members: Vec<String>,
    /// An address, with its program or pod if that is known.
    pub client: Option<String>,
    /// A key prefix, a mount, a service, a node, a limit or a file.
    pub object: Option<String>,
}

/// A part of the harm that an explanation accounts for.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ExplainedHarm {
    /// Which harm.
    pub kind: HarmKind,
    /// From 0 to 1. It is measured for bytes and elections, and otherwise says how well the evidence fits.
    pub share: f64,
}

/// One cause.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Explanation {
    /// Stable name, such as `slow-disk`.
    pub mechanism: String,
    /// The cause, as a clause.
    pub title: String,
    /// Whom or what it is about.
    pub subject: Subject,
    /// When it did its harm.
    #[serde(flatten)]
    pub span: Span,
    /// The harm that it accounts for.
    pub explains: Vec<ExplainedHarm>,
    /// Sentences that speak for it, the strongest first.
    pub evidence: Vec<String>,
    /// Sentences that speak against it, or say what could not be seen.
    pub doubts: Vec<String>,
    /// The failed checks that report it or its effects, the most direct first.
    pub absorbs: Vec<String>,
    /// What helps now.
    pub first_aid: Advice,
    /// What keeps it from coming back; `null` if the first aid does.
    pub fix: Option<Advice>,
    /// How to make sure that it is the cause.
    pub confirm: Option<Advice>,
}

impl Explanation {
    pub(super) fn new(mechanism: &str, title: impl Into<String>) -> Explanation {
        Explanation { mechanism: mechanism.to_owned(), title: title.into(), ..Explanation::default() }
    }

    pub(super) fn on_members(mut self, members: impl IntoIterator<Item: ToString>) -> Explanation {
        self.subject.members = members.into_iter().map(|member| member.to_string()).collect();
        self
    }

    pub(super) fn on_more_members(mut self, members: impl IntoIterator<Item: ToString>) -> Explanation {
        self.subject.members.extend(members.into_iter().map(|member| member.to_string()));
        self
    }

    pub(super) fn by_client(mut self, client: Option<String>) -> Explanation {
        self.subject.client = client;
        self
    }

    pub(super) fn about(mut self, object: Option<impl ToString>) -> Explanation {
        self.subject.object = object.map(|object| object.to_string());
        self
    }

    pub(super) fn because(mut self, sentence: impl Into<Option<String>>) -> Explanation {
        self.evidence.extend(sentence.into());
        self
    }

    pub(super) fn although(mut self, sentence: impl Into<Option<String>>) -> Explanation {
        self.doubts.extend(sentence.into());
        self
    }

    /// A claim to harm that the cluster does not have is ignored. Of two claims to one harm, the larger counts.
    pub(super) fn explaining(mut self, kind: HarmKind, share: f64) -> Explanation {
        let share = if share > 0.0 { share.min(1.0) } else { return self };
        match self.explains.iter_mut().find(|claim| claim.kind == kind) {
            Some(claim) => claim.share = claim.share.max(share),
            None => self.explains.push(ExplainedHarm { kind, share }),
        }
        self
    }

    pub(super) fn explaining_all(self, claims: impl IntoIterator<Item = (HarmKind, f64)>) -> Explanation {
        claims.into_iter().fold(self, |explanation, (kind, share)| explanation.explaining(kind, share))
    }

    pub(super) fn absorbing(mut self, checks: &[&str]) -> Explanation {
        self.absorbs.extend(checks.iter().map(|check| (*check).to_owned()));
        self
    }

    pub(super) fn advising(
        self,
        first_aid: impl Into<Advice>,
        fix: impl Into<Advice>,
        confirm: impl Into<Advice>,
    ) -> Explanation {
        Explanation {
            first_aid: first_aid.into(),
            fix: Some(fix.into()),
            confirm: Some(confirm.into()),
            ..self
        }
    }
}

/// Harm whose cause is not known.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Unexplained {
    /// Which harm.
    pub kind: HarmKind,
    /// What is known of it, as sentences.
    pub clues: Vec<String>,
    /// What to look at next.
    pub look_at: Advice,
}
