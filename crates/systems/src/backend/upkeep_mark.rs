//! The key with which a run of upkeep keeps other runs out, and tells `quorate serve` that a member is missing on purpose.

use super::{Backend, choose_voter};
use crate::consent::Consent;
use crate::facts::{Facts, Trouble};
use crate::stored::StoredFormat;
use crate::transport::Deadline;
use async_trait::async_trait;
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

/// On ZooKeeper, this key is a child of the root.
pub const MARK_KEY: &str = "quorate.upkeep";

/// A run that is killed leaves its mark. It counts for this long after it was written.
pub const MARK_LIFETIME: SignedDuration = SignedDuration::from_mins(2);

/// Between the clocks of the writer and the reader.
const MAX_SKEW: SignedDuration = SignedDuration::from_mins(1);

const MARK_FORMAT: StoredFormat = StoredFormat::with_number("the key quorate.upkeep", 2);

#[derive(Debug, Serialize, Deserialize)]
pub struct UpkeepMark {
    pub run: String,
    pub written_at: Timestamp,
    /// `None` from quorate 0.2, which renews its mark only twice a minute.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub holder: Option<MarkHolder>,
    /// Such as `defragmentation`; `None` for a restart.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub work: Option<String>,
}

/// Who works on a run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MarkHolder {
    /// `USER@MACHINE`, by its own word.
    pub operator: String,
    /// Random, for each copy of a run. It is no secret.
    pub token: String,
}

impl UpkeepMark {
    pub fn to_bytes(&self) -> Vec<u8> {
        serde_json::to_vec(&MARK_FORMAT.add_version(self)).unwrap_or_default()
    }

    pub fn parse(value: &[u8]) -> Option<UpkeepMark> {
        MARK_FORMAT.parse(value).ok()
    }

    /// A phrase that names the operator and the run.
    pub fn describe(&self) -> String {
        let operator = self.holder.as_ref().map_or("another operator", |holder| &holder.operator);
        format!("{operator} runs the {} {}", self.work.as_deref().unwrap_or("restart"), self.run)
    }

    /// A mark with a holder is watched for its renewal, so only one that is old beyond doubt is passed over.
    pub fn may_be_held(&self, now: Timestamp) -> bool {
        match self.holder {
            Some(_) => now.duration_since(self.written_at) < SignedDuration::from_hours(1),
            None => self.is_current(now),
        }
    }

    /// A date in the future must not silence alerts until then.
    fn is_current(&self, now: Timestamp) -> bool {
        (-MAX_SKEW..MARK_LIFETIME).contains(&now.duration_since(self.written_at))
    }
}

#[async_trait(?Send)]
pub trait MarkStore {
    /// Fails if this login cannot set the mark, and the system allows no run without it.
    async fn require_mark(&self, _endpoint: &str, _: Deadline) -> Result<(), Trouble> {
        Ok(())
    }

    /// What this member has; it needs no quorum.
    async fn read_mark(&self, endpoint: &str, deadline: Deadline) -> Result<Option<Vec<u8>>, Trouble>;

    /// Reads the mark with the login that writes it.
    async fn read_own_mark(&self, endpoint: &str, deadline: Deadline) -> Result<Option<Vec<u8>>, Trouble> {
        self.read_mark(endpoint, deadline).await
    }

    /// Replaces `expected` by `new` in one step; false if the key has another value. `None` stands for no key.
    async fn swap_mark(
        &self,
        consent: &Consent,
        endpoint: &str,
        expected: Option<&[u8]>,
        new: Option<&[u8]>,
        deadline: Deadline,
    ) -> Result<bool, Trouble>;
}

/// `false` also if the mark cannot be read: alerts are then not held back.
pub async fn has_current_mark(backend: &dyn Backend, facts: &Facts, deadline: Deadline) -> bool {
    let Some(endpoint) = choose_voter(backend, facts, false).and_then(|voter| voter.endpoint.as_ref()) else {
        return false;
    };
    let Ok(Some(value)) = backend.marks().read_mark(endpoint, deadline).await else { return false };
    UpkeepMark::parse(&value).is_some_and(|mark| mark.work.is_none() && mark.is_current(facts.taken_at))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mark_counts_only_near_its_time() {
        let at = |second| Timestamp::from_second(second).expect("a time");
        let written =
            UpkeepMark { run: "r".into(), written_at: at(1000), holder: None, work: None }.to_bytes();
        assert!(written.starts_with(br#"{"format":2,"#));
        let mark: UpkeepMark = MARK_FORMAT.parse(&written).expect("a mark");
        assert_eq!([0, 950, 1100, 1120].map(|now| mark.is_current(at(now))), [false, true, true, false]);
    }
}
