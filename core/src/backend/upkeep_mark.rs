//! The key with which `quorate restart` tells `quorate serve`, on any machine, that a member is missing on purpose.

use super::{Backend, choose_voter};
use crate::consent::Consent;
use crate::facts::{Facts, Trouble};
use crate::stored::StoredFormat;
use crate::transport::Deadline;
use async_trait::async_trait;
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

/// On ZooKeeper it is a child of the root.
pub const MARK_KEY: &str = "quorate.upkeep";

/// A run that is killed leaves its mark. It counts for this long after it was written.
pub const MARK_LIFETIME: SignedDuration = SignedDuration::from_mins(2);

/// Between the clocks of the writer and the reader.
const MAX_SKEW: SignedDuration = SignedDuration::from_mins(1);

const MARK_FORMAT: StoredFormat = StoredFormat::with_number("the mark of a restart", 1);

#[derive(Debug, Serialize, Deserialize)]
pub struct UpkeepMark {
    pub run: String,
    pub written_at: Timestamp,
}

impl UpkeepMark {
    pub fn to_bytes(&self) -> Vec<u8> {
        serde_json::to_vec(&MARK_FORMAT.add_version(self)).unwrap_or_default()
    }

    /// A date in the future must not silence alerts until then.
    fn is_current(&self, now: Timestamp) -> bool {
        (-MAX_SKEW..MARK_LIFETIME).contains(&now.duration_since(self.written_at))
    }
}

#[async_trait(?Send)]
pub trait MarkStore {
    /// What this member has; it needs no quorum.
    async fn read_mark(&self, endpoint: &str, deadline: Deadline) -> Result<Option<Vec<u8>>, Trouble>;

    /// `None` removes it.
    async fn write_mark(
        &self,
        consent: &Consent,
        endpoint: &str,
        value: Option<&[u8]>,
        deadline: Deadline,
    ) -> Result<(), Trouble>;
}

/// `false` also if the mark cannot be read: alerts are then not held back.
pub async fn has_current_mark(backend: &dyn Backend, facts: &Facts, deadline: Deadline) -> bool {
    let Some(endpoint) = choose_voter(backend, facts, false).and_then(|voter| voter.endpoint.as_ref()) else {
        return false;
    };
    let Ok(Some(value)) = backend.marks().read_mark(endpoint, deadline).await else { return false };
    MARK_FORMAT.parse::<UpkeepMark>(&value).is_ok_and(|mark| mark.is_current(facts.taken_at))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mark_counts_only_near_its_time() {
        let at = |second| Timestamp::from_second(second).expect("a time");
        let written = UpkeepMark { run: "r".into(), written_at: at(1000) }.to_bytes();
        let mark: UpkeepMark = MARK_FORMAT.parse(&written).expect("a mark");
        assert_eq!([0, 950, 1100, 1120].map(|now| mark.is_current(at(now))), [false, true, true, false]);
    }
}
