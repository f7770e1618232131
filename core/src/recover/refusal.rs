//! Why no plan is made. Nothing was changed, and each says what to do instead.

/// Why.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{why}")]
pub struct Refusal {
    pub rule: RefusalRule,
    pub why: String,
    /// What to do instead, as a sentence.
    pub instead: String,
    /// Members that only the operator can say to be dead. With that, there may be a plan.
    pub unproven: Vec<String>,
}

/// The rules, by name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RefusalRule {
    HasQuorum,
    /// Another recovery was begun and is not known to be over.
    Unfinished,
    Undecided,
    /// A member may live where it cannot be seen.
    NotProvenDead,
    /// A member's server runs and does not answer: on its way in or out, or cut off. A second look may tell.
    RunsSilent,
    /// A service that the recovery stops could not be started again.
    CannotStart,
    /// A lost member only has to be started.
    CanBeStarted,
    /// No member answers, so no snapshot can be taken.
    NoSurvivor,
    /// Where the survivor's data is, is not known.
    NoSite,
    NoSpace,
    /// No tool of the server's version.
    NoTool,
    /// The new cluster will ask for a login, and there is none.
    NoLogin,
    /// What is left goes further than the snapshot that is given.
    OlderSnapshot,
    /// The snapshot is damaged, or none.
    UnfitSnapshot,
    /// The snapshot is of another cluster.
    OtherCluster,
    /// A job could get a fencing token that was given before.
    TokensCouldRepeat,
    /// Something this version cannot do.
    Unsupported,
}

impl Refusal {
    pub(super) fn new(rule: RefusalRule, why: impl Into<String>, instead: impl Into<String>) -> Refusal {
        Refusal { rule, why: why.into(), instead: instead.into(), unproven: Vec::new() }
    }

    pub(super) fn unsupported(why: impl Into<String>) -> Refusal {
        Refusal::new(RefusalRule::Unsupported, why, "Recover by hand: see the etcd runbook.")
    }
}
