//! Which life of a cluster a backup is from. A recovery continues a lineage, and a wipe begins another one.

use crate::facts::{Landmark, Landmarks, SampleLimits};
use crate::format::landmarks::{SampleSize, lower_limits};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A sample of this size takes about a kilobyte.
const IN_MANIFEST: SampleSize = SampleSize { by_rank: 32, by_age: 16 };

/// The data that a cluster has had since it was last set up empty.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Lineage {
    /// Equal in all backups of one lineage.
    pub id: String,
    /// Whether no earlier backup of the cluster with a lineage could be seen when this one was saved.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub first: bool,
    /// By these, the next backup recognises this one as its past.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub landmarks: Option<StoredLandmarks>,
}

/// A sample of the keys, without their names and without anything of their values.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StoredLandmarks {
    /// Revision, zxid or raft index of the sample. In a rebuilt snapshot, that of the full snapshot.
    pub position: u64,
    /// The sample has every key whose hash has a lower rank; 2^32 for all keys.
    pub rank_below: u64,
    /// It also has every key that was created before this position.
    pub created_before: u64,
    /// `TAG:CREATED:MODIFIED` for each key, in hex, separated by spaces.
    pub marks: String,
    /// Position at which a client last created or changed a key, in the sample or not; 0 if none did.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_write: Option<u64>,
}

impl StoredLandmarks {
    pub fn new(sample: &Landmarks) -> StoredLandmarks {
        let limits = lower_limits(sample.limits, sample.marks.iter(), IN_MANIFEST);
        let kept = sample.marks.iter().filter(|mark| limits.covers(mark));
        let marks: Vec<String> =
            kept.map(|mark| format!("{:x}:{:x}:{:x}", mark.tag, mark.created, mark.modified)).collect();
        StoredLandmarks {
            position: sample.position,
            rank_below: limits.rank_below,
            // Some readers of JSON cannot hold the largest number.
            created_before: limits.created_before.min(sample.position.saturating_add(1)),
            marks: marks.join(" "),
            last_write: sample.last_write,
        }
    }

    /// `None` if a mark cannot be read: without it, its key would look absent.
    pub fn parse(&self) -> Option<Landmarks> {
        let limits = SampleLimits { rank_below: self.rank_below, created_before: self.created_before };
        let marks = self.marks.split_whitespace().map(|text| parse_landmark(text, limits));
        let mut marks = marks.collect::<Option<Vec<Landmark>>>()?;
        marks.sort_unstable();
        Some(Landmarks {
            position: self.position,
            limits,
            marks,
            has_other_data: true,
            last_write: self.last_write,
            ..Landmarks::default()
        })
    }
}

fn parse_landmark(text: &str, limits: SampleLimits) -> Option<Landmark> {
    let mut numbers = text.split(':').map(|number| u64::from_str_radix(number, 16).ok());
    let tag = u32::try_from(numbers.next()??).ok()?;
    let created = numbers.next()??;
    let modified = numbers.next()??;
    let is_there_by_rank = created >= limits.created_before;
    let highest_rank = u32::try_from(limits.rank_below.saturating_sub(1)).ok().filter(|_| is_there_by_rank);
    Some(Landmark { created, tag, modified, rank: highest_rank.unwrap_or(u32::MAX), ..Landmark::default() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::landmarks::testing::ModelStore;

    #[test]
    fn a_manifest_gets_few_marks_and_nothing_of_the_values() {
        let stored =
            |value| StoredLandmarks::new(&ModelStore::default().with_keys("k", 9000, value).to_landmarks());
        assert_eq!(stored("yes"), stored("another value"));
        let marks = stored("yes").parse().expect("readable").marks;
        assert!((32..=48).contains(&marks.len()) && marks.iter().all(|mark| mark.tag <= 0xffff), "{marks:?}");
        assert_eq!(StoredLandmarks { marks: "1:2:3 4:5".into(), ..stored("") }.parse(), None);
    }
}
