//! Why a datum is unknown. Code decides on the kinds of a reason; its words are only shown.

mod stored;

use super::{Trouble, TroubleKind};
use crate::advice::Advice;
use crate::error::{ErrorChain, format_fix};
use serde::{Deserialize, Serialize};
use std::{fmt, io};

const SEPARATOR: &str = ": ";

/// What a check, a plan or a renderer has to know about a reason.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReasonKind {
    /// A request failed.
    Trouble(TroubleKind),
    /// No member or server that has the datum answered.
    NobodyToAsk,
    /// An etcd member does not answer while it is defragmented.
    Defragmenting,
    /// The peer port accepts connections and answers none, like the client port.
    SilentPeerPort,
    /// A Consul server serves no stale reads until it has had a leader.
    NoLeaderSinceStart,
    /// Only `--deep` asks for the datum.
    NeedsDeep,
    /// The query for Consul's gossip keys can crash this version.
    KeyringNotAsked,
    /// Consul or Vault does not know the token, or the token has expired.
    UnknownToken,
    /// Only Consul's primary datacenter can resolve the token, and it does not answer.
    PrimaryDatacenterDown,
    /// Consul's service mesh is switched off.
    MeshDisabled,
    /// A Consul server knows the leader of Raft, and does not find it among the members of gossip.
    UntrackedLeader,
    /// A server turns a request down for another reason than its quorum.
    RefusesRequests,
    /// ZooKeeper refuses a four-letter command.
    NotWhitelisted,
    /// ZooKeeper's AdminServer does not answer on its usual port, and no other port is declared.
    NoAdminServer,
    /// etcd serves its metrics at another port.
    NoHttpPages,
    /// One server was meant, and the address leads to several.
    SharedEndpoint,
    /// A gateway or a proxy has answered instead of the server.
    GatewayAnswered,
    /// Only the leader has the datum.
    LeaderNotReached,
    /// Consul and Vault publish metrics for intervals of 10 s. The server has just started, or its role has changed.
    NoWholeInterval,
    /// A percentile needs 100 samples.
    TooFewSamples,
    /// A file has changed during every attempt to read it.
    KeptChanging,
    /// The user may not read a file.
    FileAccessDenied,
    /// quorate sent no credentials, because only a member reports the address.
    CredentialsWithheld,
    /// The words of this reason name its cure.
    KerberosFailed,
    /// etcd did not answer a login with a password, which needs a quorum.
    LoginUnanswered,
    /// ZooKeeper requires a login, and none was given.
    LoginRequired,
}

/// A lower-case phrase that fits after "unknown: ", and its kinds. Text from a server in it is not yet escaped.
///
/// The phrase has parts, from what is missing to the cause: "its metrics: no-answer: no answer within the deadline".
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "stored::StoredReason", into = "stored::StoredReason")]
pub struct Reason(Box<Phrase>);

#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Phrase {
    text: String,
    /// Where each part but the first begins in `text`.
    starts: Vec<usize>,
    kinds: Vec<ReasonKind>,
    /// The advice of the error that the phrase was made from. `text` has its words too, and only those are saved.
    advice: Option<Advice>,
}

impl Reason {
    pub fn new(kind: ReasonKind, words: impl Into<Reason>) -> Reason {
        words.into().with_kind(kind)
    }

    /// Puts what is missing, such as "its metrics", before the cause, whose kinds stay.
    pub fn about(what: impl Into<String>, cause: impl Into<Reason>) -> Reason {
        let Phrase { text, starts, kinds, advice } = *cause.into().0;
        let before = what.into() + SEPARATOR;
        let starts = std::iter::once(0).chain(starts).map(|start| start + before.len()).collect();
        Reason(Box::new(Phrase { text: before + &text, starts, kinds, advice }))
    }

    /// For a reason of which a file has only the text, such as a report of `check -o json`.
    pub fn from_stored_text(text: &str) -> Reason {
        stored::StoredReason::Text(text.to_owned()).into()
    }

    pub fn nobody_to_ask(words: &str) -> Reason {
        Reason::new(ReasonKind::NobodyToAsk, words)
    }

    pub fn needs_deep() -> Reason {
        Reason::new(ReasonKind::NeedsDeep, "asked only by --deep")
    }

    /// `start` is completed by the length of the interval, as in "the server is younger than".
    pub fn no_whole_interval(start: &str) -> Reason {
        Reason::new(ReasonKind::NoWholeInterval, format!("{start} one interval of its metrics (10 s)"))
    }

    pub fn kept_changing() -> Reason {
        Reason::new(ReasonKind::KeptChanging, "a server went on writing to it during each of 5 attempts")
    }

    pub fn shared_endpoint() -> Reason {
        let words = "it was asked through a load balancer, and another member may have answered";
        Reason::new(ReasonKind::SharedEndpoint, Reason::about(words, "give its own address"))
    }

    #[must_use]
    pub fn with_kind(mut self, kind: ReasonKind) -> Reason {
        if !self.is(kind) {
            self.0.kinds.push(kind);
        }
        self
    }

    /// Continues the last part. `more` brings its own punctuation.
    #[must_use]
    pub fn followed_by(mut self, more: impl Into<Reason>) -> Reason {
        let more = more.into();
        self.0.text.push_str(more.as_str());
        self.with_kinds_of(&more)
    }

    /// Adds the kinds of `cause`, for a sentence that quotes or replaces that reason.
    #[must_use]
    pub fn with_kinds_of(self, cause: &Reason) -> Reason {
        cause.0.kinds.iter().copied().fold(self, Reason::with_kind)
    }

    /// Adapts the reason to files that were read under another path.
    #[must_use]
    pub fn replace_path(&self, read: &str, shown: &str) -> Reason {
        let parts = self.list_parts().map(|part| part.replace(read, shown));
        Reason::from_parts(&parts.collect::<Vec<_>>()).with_kinds_of(self)
    }

    fn from_parts(parts: &[String]) -> Reason {
        let ends = parts.iter().scan(0, |end, part| {
            *end += part.len() + SEPARATOR.len();
            Some(*end)
        });
        let starts = ends.take(parts.len().saturating_sub(1)).collect();
        Reason(Box::new(Phrase { text: parts.join(SEPARATOR), starts, ..Phrase::default() }))
    }

    fn list_parts(&self) -> impl Iterator<Item = &str> {
        let Phrase { text, starts, .. } = &*self.0;
        let ends = starts.iter().map(|start| start - SEPARATOR.len()).chain([text.len()]);
        std::iter::once(&0).chain(starts).zip(ends).map(|(start, end)| &text[*start..end])
    }

    pub fn is(&self, kind: ReasonKind) -> bool {
        self.0.kinds.contains(&kind)
    }

    /// What has happened, and what to do about it if its error has said that.
    pub fn split_advice(&self) -> (String, Option<Advice>) {
        let fix = self.0.advice.as_ref().map(format_fix).unwrap_or_default();
        (self.0.text.replacen(&fix, "", 1), self.0.advice.clone())
    }

    /// Use the text only for display, and for the words of a server that the reason quotes.
    pub fn as_str(&self) -> &str {
        &self.0.text
    }

    /// The whole phrase, then the phrase without its first part, and so on to the last part alone.
    pub fn list_endings(&self) -> impl DoubleEndedIterator<Item = &str> {
        std::iter::once(&0).chain(&self.0.starts).map(|start| &self.0.text[*start..])
    }

    /// The last part of the reason.
    pub fn root_cause(&self) -> &str {
        self.list_endings().next_back().unwrap_or_default()
    }

    pub fn is_caused_by(&self, cause: &Reason) -> bool {
        self.list_endings().any(|ending| ending == cause.as_str())
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

/// This lets a reason keep its kinds on its way through an [`ErrorChain`].
impl std::error::Error for Reason {}

impl From<String> for Reason {
    fn from(text: String) -> Reason {
        Reason(Box::new(Phrase { text, ..Phrase::default() }))
    }
}

impl From<&str> for Reason {
    fn from(text: &str) -> Reason {
        text.to_owned().into()
    }
}

impl From<&String> for Reason {
    fn from(text: &String) -> Reason {
        text.clone().into()
    }
}

impl From<&Reason> for Reason {
    fn from(reason: &Reason) -> Reason {
        reason.clone()
    }
}

impl From<&Trouble> for Reason {
    fn from(trouble: &Trouble) -> Reason {
        let words = match trouble.detail.as_str() {
            "" => trouble.name().into(),
            _ => Reason::about(trouble.name(), &trouble.detail),
        };
        Reason::new(ReasonKind::Trouble(trouble.kind), words)
    }
}

impl From<Trouble> for Reason {
    fn from(trouble: Trouble) -> Reason {
        Reason::from(&trouble)
    }
}

impl From<&ErrorChain> for Reason {
    fn from(error: &ErrorChain) -> Reason {
        if let Some((context, source)) = error.split_context() {
            return Reason::about(context, source);
        }
        if let Some(trouble) = error.downcast_ref::<Trouble>() {
            return trouble.into();
        }
        if let Some(reason) = error.downcast_ref::<Reason>() {
            return reason.clone();
        }
        let trouble = error.find::<Trouble>().map(Reason::from);
        let causes = [trouble.as_ref(), error.find::<Reason>()];
        let mut reason = causes.into_iter().flatten().fold(error.to_string().into(), Reason::with_kinds_of);
        reason.0.advice = error.find_advice().cloned();
        match error.find().map(io::Error::kind) {
            Some(io::ErrorKind::PermissionDenied) => reason.with_kind(ReasonKind::FileAccessDenied),
            _ => reason,
        }
    }
}

impl From<ErrorChain> for Reason {
    fn from(error: ErrorChain) -> Reason {
        Reason::from(&error)
    }
}

impl From<io::Error> for Reason {
    fn from(error: io::Error) -> Reason {
        ErrorChain::from(error).into()
    }
}

/// For a field that the JSON of a report has as plain text. It is read back like the reason of an earlier release.
pub fn serialize_words<S: serde::Serializer>(reason: &Reason, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(reason.as_str())
}

/// [`serialize_words`] for a list.
pub fn serialize_all_words<S: serde::Serializer>(all: &[Reason], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(all.iter().map(Reason::as_str))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::ErrorContext;

    #[test]
    fn the_kinds_of_a_cause_survive_errors_and_contexts() {
        let withheld = Reason::new(ReasonKind::CredentialsWithheld, "any words");
        let trouble = Trouble::new(TroubleKind::Unauthenticated, withheld);
        let error = Err::<(), _>(trouble).context("n1").expect_err("an error");
        let reason = Reason::about("its metrics", error);
        assert!(reason.is(ReasonKind::CredentialsWithheld));
        assert!(reason.is(ReasonKind::Trouble(TroubleKind::Unauthenticated)));
        let endings: Vec<&str> = reason.list_endings().skip(1).collect();
        assert_eq!(endings, ["n1: unauthenticated: any words", "unauthenticated: any words", "any words"]);
    }

    #[test]
    fn words_alone_have_no_kind() {
        assert!(!Reason::from(Reason::needs_deep().as_str()).is(ReasonKind::NeedsDeep));
        assert!(!Reason::from(io::Error::other("Permission denied")).is(ReasonKind::FileAccessDenied));
        let denied = io::Error::new(io::ErrorKind::PermissionDenied, "keine Berechtigung");
        assert!(Reason::from(denied).is(ReasonKind::FileAccessDenied));
    }
}
