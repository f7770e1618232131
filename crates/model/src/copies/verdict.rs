//! What [`super::relate`] answers.

use std::cmp::Ordering;

/// The relation of the first copy to the second one. It is about the writes of clients.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Relation {
    Same,
    /// The first copy has all writes of the second one, which is not proven to have all of the first.
    Contains,
    ContainedIn,
    /// Each has writes that the other lacks.
    Forked,
    /// They have different writes at the same positions, and nothing in common.
    Unrelated,
    Unknown,
}

/// Whether two copies have a common past.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kinship {
    /// They share a log entry, something that is made only once, or keys with their values and positions.
    Proven,
    /// They share keys by name and position, as two clusters that one script has filled do too.
    Likely,
    Unknown,
    Foreign,
}

/// Whether one copy has every write of another one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Has {
    Yes(Proof),
    No(Lack),
    /// It lacks only entries that are not known to be committed, and it has followed a later leader. An election drops such entries.
    Uncommitted,
    Open,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Proof {
    /// The other copy has no data.
    NoData,
    /// Both logs have the entry at this index, and the other log has no write after it.
    SharedEntry(u64),
    /// It has the newest write of the other copy, which cannot be made twice, and no key that the other copy may have deleted.
    NewestWrite,
    /// It has all keys of the other copy, as they were written there, and no key that the other copy may have deleted.
    AllKeys,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lack {
    /// The other copy is unrelated.
    OtherData,
    /// So many entries at the end of the other log, which may be writes of clients.
    Entries(usize),
    /// The write at this position, which is beyond its end.
    LaterWrite(u64),
    /// It has passed this position without the write or deletion that the other copy has there or later.
    PassedWrite(u64),
}

/// Which log is seen to have begun again since the other one ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rebirth {
    First,
    Second,
    Unseen,
}

/// How two copies are related, with the evidence.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Verdict {
    pub relation: Relation,
    pub kin: Kinship,
    /// Whether the first copy has every write of the second one.
    pub forward: Has,
    pub backward: Has,
    /// Whether their logs cannot be of one cluster. Their servers must not meet, even if one copy contains the other.
    pub has_separate_logs: bool,
    pub rebirth: Rebirth,
    /// Which one goes further by the system's own order; `Greater` is the first. `None` with any sign of a fork. It means nothing
    /// without kinship.
    pub order: Option<Ordering>,
    /// Sampled keys that both have.
    pub agreed_keys: usize,
    /// Sampled keys that cannot be in one history.
    pub contradicted_keys: usize,
}

impl Has {
    pub fn is_yes(self) -> bool {
        matches!(self, Has::Yes(_))
    }

    pub fn is_no(self) -> bool {
        matches!(self, Has::No(_))
    }
}

impl Relation {
    pub(super) fn from_answers(forward: Has, backward: Has, kin: Kinship) -> Relation {
        match (forward, backward) {
            (Has::Yes(_), Has::Yes(_)) => Relation::Same,
            (Has::Yes(_), _) => Relation::Contains,
            (_, Has::Yes(_)) => Relation::ContainedIn,
            (Has::No(_), Has::No(_)) if matches!(kin, Kinship::Foreign | Kinship::Unknown) => {
                Relation::Unrelated
            }
            (Has::No(_), Has::No(_)) => Relation::Forked,
            _ => Relation::Unknown,
        }
    }
}

impl Verdict {
    /// Whether the first copy can take the place of the second one: it contains it, or they are of one history, in which it goes at
    /// least as far. On a busy cluster, containment is rarely proven.
    pub fn supersedes(&self) -> bool {
        // A position also grows without writes, so it cannot outweigh a proof.
        let is_later = self.order.is_some_and(|order| {
            order.is_eq() || order.is_gt() && (!self.backward.is_yes() || self.forward == Has::Uncommitted)
        });
        self.forward.is_yes() || self.kin == Kinship::Proven && is_later
    }

    /// The verdict with the two copies swapped.
    pub fn reversed(self) -> Verdict {
        let (forward, backward) = (self.backward, self.forward);
        let relation = Relation::from_answers(forward, backward, self.kin);
        let rebirth = match self.rebirth {
            Rebirth::First => Rebirth::Second,
            Rebirth::Second => Rebirth::First,
            Rebirth::Unseen => Rebirth::Unseen,
        };
        Verdict { relation, forward, backward, rebirth, order: self.order.map(Ordering::reverse), ..self }
    }
}
