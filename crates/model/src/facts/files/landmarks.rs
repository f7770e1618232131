//! A bounded sample of the keys in some files, by which two states of a cluster are recognised as one history. Its marks have
//! hashes and positions, and no key or value. A position is a revision, a zxid or a raft index.

use super::{ApplicationKeys, LogTrail};
use std::collections::BTreeSet;

/// A live key.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Landmark {
    pub created: u64,
    /// 16 bits of the hash of its name. With [`Landmark::UNIQUE`], 31 bits of a hash that includes a time or a random id.
    pub tag: u32,
    pub modified: u64,
    /// Other bits of that hash, which decide whether it is in a sample. An upper bound if it is from a manifest.
    pub rank: u32,
    /// A checksum of its value; for ZooKeeper, of the time of its last write. It is never stored.
    pub value: Option<u32>,
    /// Whether it ends by itself, with a lease.
    pub is_leased: bool,
}

impl Landmark {
    pub const UNIQUE: u32 = 1 << 31;

    /// Whether a cluster that is filled again in the same way cannot have it.
    pub fn is_unique(&self) -> bool {
        self.tag & Landmark::UNIQUE != 0
    }

    /// The unique marks that Consul and Vault make by themselves have the rank 0.
    pub fn is_built_in(&self) -> bool {
        self.is_unique() && self.rank == 0
    }
}

/// A sample has every live key that is below one of these. The default covers no key.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SampleLimits {
    pub rank_below: u64,
    pub created_before: u64,
}

impl SampleLimits {
    pub const ALL: SampleLimits = SampleLimits { rank_below: 1 << 32, created_before: u64::MAX };

    pub fn covers(self, mark: &Landmark) -> bool {
        u64::from(mark.rank) < self.rank_below || mark.created < self.created_before
    }
}

/// The sample of one state.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Landmarks {
    /// The state has every write up to here.
    pub position: u64,
    pub limits: SampleLimits,
    /// The landmarks are sorted.
    pub marks: Vec<Landmark>,
    /// A few live keys with their names, by which a running cluster can be asked for them. No manifest has them.
    pub named: Vec<(Vec<u8>, Landmark)>,
    /// Whether clients have stored something besides keys, such as users or services.
    pub has_other_data: bool,
    /// Whether a node of ZooKeeper has had children, which clients may have deleted.
    pub has_had_children: bool,
    /// Where a client last created or changed a key; 0 if none did, and `None` if that is not known.
    pub last_write: Option<u64>,
    /// Among all keys, not only those of the sample. They are never stored.
    pub applications: ApplicationKeys,
    /// The end of the log that leads to this state, and goes on after it. It is never stored.
    pub trail: LogTrail,
}

impl Landmarks {
    pub fn is_without_data(&self) -> bool {
        self.limits == SampleLimits::ALL
            && !self.has_other_data
            && self.marks.iter().all(Landmark::is_built_in)
    }
}

/// Writes of keys in a range of positions, from a log or from the old revisions in a database.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct KeyWrites {
    /// The range begins after this position.
    pub after: u64,
    pub until: u64,
    /// Position, tag, and checksum of the value.
    pub writes: BTreeSet<(u64, u32, Option<u32>)>,
    /// Positions of entries that may write any key.
    pub unread: BTreeSet<u64>,
    /// Whether clients have written anything in the range.
    pub has_data: bool,
}

impl KeyWrites {
    pub fn covers(&self, position: u64) -> bool {
        self.after < position && position <= self.until && !self.unread.contains(&position)
    }

    /// Tags can collide, so there can be several.
    pub fn list_values(&self, position: u64, tag: u32) -> Vec<Option<u32>> {
        let found = self.writes.range((position, tag, None)..=(position, tag, Some(u32::MAX)));
        found.map(|(.., value)| *value).collect()
    }
}
