//! Compares the writes of the clients with the keys that were read back. Pure.
//!
//! Each key has one writer, which makes one write after the other, and every value is unique. So a key must have the
//! value of its last acknowledged write, or of a write without a clear answer: such a write can take effect at any
//! time, even after later writes.

use crate::facts::{Trouble, TroubleKind};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// What a write does to its key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WriteOperation {
    /// Sets this value, which no other write sets.
    Put(String),
    Delete,
}

impl WriteOperation {
    /// The value of the key after the write.
    fn value_after(&self) -> Option<&str> {
        match self {
            WriteOperation::Put(value) => Some(value),
            WriteOperation::Delete => None,
        }
    }
}

/// What the client knows about a write.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WriteOutcome {
    /// The write was acknowledged at this position in the cluster's history.
    Acknowledged { position: u64 },
    /// It can never take effect.
    NeverSent,
    /// No answer, or an error: it may have taken effect, or may still.
    InDoubt { why: String },
}

impl From<Result<u64, Trouble>> for WriteOutcome {
    fn from(result: Result<u64, Trouble>) -> WriteOutcome {
        match result {
            Ok(position) => WriteOutcome::Acknowledged { position },
            // Every other error can come after the request was sent.
            Err(trouble) if trouble.kind == TroubleKind::ConnectionRefused => WriteOutcome::NeverSent,
            Err(trouble) => WriteOutcome::InDoubt { why: trouble.to_string() },
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientWrite {
    /// Which writer, from 0.
    pub writer: usize,
    pub key: String,
    pub change: WriteOperation,
    /// When it was sent, in milliseconds since the drill began.
    pub began_ms: u64,
    /// When its outcome was known, in milliseconds since the drill began.
    pub ended_ms: u64,
    pub outcome: WriteOutcome,
}

impl ClientWrite {
    pub fn is_acknowledged(&self) -> bool {
        matches!(self.outcome, WriteOutcome::Acknowledged { .. })
    }
}

/// Comparison of the writes with the keys that were read back.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WriteComparison {
    /// Number of keys that were written.
    pub keys: u64,
    /// Number of acknowledged writes.
    pub acknowledged: u64,
    /// Number of writes that were never sent.
    pub never_sent: u64,
    /// Number of writes without a clear answer.
    pub in_doubt: u64,
    /// Number of these writes that took effect.
    pub in_doubt_done: u64,
    /// Number of acknowledged writes that were lost.
    pub lost: u64,
    /// Number of keys that reappeared after an acknowledged delete.
    pub resurrected: u64,
    /// Number of keys with a value that no write explains.
    pub invented: u64,
    /// Number of acknowledged writes that are earlier in the cluster's history than the previous write of the same
    /// writer.
    pub backwards: u64,
    /// Description of each wrong key, as a sentence; only the first 100.
    pub wrong: Vec<String>,
}

impl WriteComparison {
    /// Whether every key has a value that the writes explain.
    pub fn is_consistent(&self) -> bool {
        self.lost + self.resurrected + self.invented == 0
    }
}

/// If a whole database is lost, a sentence for each key is of no use.
const MAX_SENTENCES: usize = 100;

/// Compares the writes with the keys that were read back. `writes`: in order for each writer.
pub fn compare_writes(writes: &[ClientWrite], found: &BTreeMap<String, String>) -> WriteComparison {
    let mut comparison = WriteComparison { backwards: count_backwards(writes), ..WriteComparison::default() };
    let mut by_key: BTreeMap<&str, Vec<&ClientWrite>> = BTreeMap::new();
    for write in writes {
        by_key.entry(&write.key).or_default().push(write);
        match write.outcome {
            WriteOutcome::Acknowledged { .. } => comparison.acknowledged += 1,
            WriteOutcome::NeverSent => comparison.never_sent += 1,
            WriteOutcome::InDoubt { .. } => comparison.in_doubt += 1,
        }
    }
    comparison.keys = by_key.len() as u64;
    for (key, writes) in &by_key {
        compare_key(key, writes, found.get(*key).map(String::as_str), &mut comparison);
    }
    for (key, value) in found.iter().filter(|(key, _)| !by_key.contains_key(key.as_str())) {
        comparison.invented += 1;
        comparison.add_sentence(format!("{key} has the value {value}, but was never written"));
    }
    comparison
}

fn compare_key(key: &str, writes: &[&ClientWrite], found: Option<&str>, comparison: &mut WriteComparison) {
    let settled = writes.iter().rposition(|write| write.is_acknowledged());
    let due = settled.and_then(|at| writes[at].change.value_after());
    if found == due {
        return;
    }
    if writes
        .iter()
        .filter(|write| matches!(write.outcome, WriteOutcome::InDoubt { .. }))
        .any(|write| write.change.value_after() == found)
    {
        comparison.in_doubt_done += 1;
        return;
    }
    let acknowledged_after =
        |from: usize| writes[from..].iter().filter(|write| write.is_acknowledged()).count();
    let holds = found.map_or("nothing".to_owned(), |value| format!("`{value}`"));
    let origin = found.and_then(|value| writes.iter().position(|w| w.change.value_after() == Some(value)));
    match (due, found, origin) {
        (None, Some(_), Some(at)) if writes[at].is_acknowledged() => {
            comparison.resurrected += 1;
            comparison.add_sentence(format!(
                "{key} was deleted with acknowledgement, but has the value {holds} again"
            ));
        }
        (Some(due), None, _) => {
            let emptied =
                writes.iter().rposition(|w| w.is_acknowledged() && w.change.value_after().is_none());
            let lost = acknowledged_after(emptied.map_or(0, |at| at + 1));
            comparison.lost += lost as u64;
            comparison.add_sentence(format!(
                "{key} has no value instead of `{due}`: {lost} acknowledged writes are lost"
            ));
        }
        (Some(due), Some(_), Some(at)) if writes[at].is_acknowledged() => {
            let lost = acknowledged_after(at + 1);
            comparison.lost += lost as u64;
            comparison.add_sentence(format!(
                "{key} has the value {holds} instead of `{due}`: {lost} acknowledged writes are lost"
            ));
        }
        _ => {
            comparison.invented += 1;
            let what =
                if origin.is_some() { "which was never sent" } else { "which was never written to it" };
            comparison.add_sentence(format!("{key} has the value {holds}, {what}"));
        }
    }
}

impl WriteComparison {
    fn add_sentence(&mut self, sentence: String) {
        if self.wrong.len() < MAX_SENTENCES {
            self.wrong.push(sentence);
        }
    }
}

/// One writer waits for each answer, so the cluster's history must hold its writes in its order.
fn count_backwards(writes: &[ClientWrite]) -> u64 {
    let mut highest: BTreeMap<usize, u64> = BTreeMap::new();
    let mut backwards = 0;
    for write in writes {
        let WriteOutcome::Acknowledged { position } = write.outcome else { continue };
        // Deleting a missing key changes nothing and gets the position of the last change.
        let before = highest.entry(write.writer).or_default();
        if position < *before {
            backwards += 1;
        }
        *before = position.max(*before);
    }
    backwards
}

#[cfg(test)]
mod tests {
    use super::*;

    const IN_DOUBT: WriteOutcome = WriteOutcome::InDoubt { why: String::new() };

    fn acknowledged_at(position: u64) -> WriteOutcome {
        WriteOutcome::Acknowledged { position }
    }

    fn put_value(value: &str) -> WriteOperation {
        WriteOperation::Put(value.to_owned())
    }

    fn compare_one_key(writes: &[(WriteOperation, WriteOutcome)], found: Option<&str>) -> WriteComparison {
        let write = |(change, outcome): &(WriteOperation, WriteOutcome)| ClientWrite {
            writer: 0,
            key: "k".into(),
            change: change.clone(),
            began_ms: 0,
            ended_ms: 0,
            outcome: outcome.clone(),
        };
        let writes: Vec<ClientWrite> = writes.iter().map(write).collect();
        let found = found.map(|value| ("k".to_owned(), value.to_owned()));
        compare_writes(&writes, &found.into_iter().collect())
    }

    /// lost, resurrected, invented, done in doubt
    fn error_counts(comparison: &WriteComparison) -> [u64; 4] {
        [comparison.lost, comparison.resurrected, comparison.invented, comparison.in_doubt_done]
    }

    #[test]
    fn what_was_acknowledged_must_be_there() {
        let two = [(put_value("a"), acknowledged_at(1)), (put_value("b"), acknowledged_at(2))];
        assert_eq!(error_counts(&compare_one_key(&two, Some("b"))), [0; 4]);
        assert_eq!(error_counts(&compare_one_key(&two, Some("a"))), [1, 0, 0, 0]);
        assert_eq!(error_counts(&compare_one_key(&two, None)), [2, 0, 0, 0]);
        let again = [
            (put_value("a"), acknowledged_at(1)),
            (WriteOperation::Delete, acknowledged_at(2)),
            (put_value("c"), acknowledged_at(3)),
        ];
        assert_eq!(
            error_counts(&compare_one_key(&again, None)),
            [1, 0, 0, 0],
            "only what came after the delete"
        );
    }

    #[test]
    fn what_was_deleted_must_stay_away() {
        let gone = [(put_value("a"), acknowledged_at(1)), (WriteOperation::Delete, acknowledged_at(2))];
        assert_eq!(error_counts(&compare_one_key(&gone, None)), [0; 4]);
        let back = compare_one_key(&gone, Some("a"));
        assert_eq!(error_counts(&back), [0, 1, 0, 0]);
        assert!(!back.is_consistent() && back.wrong[0].contains("has the value `a` again"), "{back:?}");
    }

    #[test]
    fn a_write_in_doubt_may_be_there_or_not_also_late() {
        let open = [(put_value("a"), acknowledged_at(1)), (put_value("b"), IN_DOUBT)];
        assert_eq!(error_counts(&compare_one_key(&open, Some("a"))), [0; 4]);
        assert_eq!(error_counts(&compare_one_key(&open, Some("b"))), [0, 0, 0, 1]);
        assert_eq!(
            error_counts(&compare_one_key(&open, None)),
            [1, 0, 0, 0],
            "but the one before it may not be gone"
        );
        let late = [
            (put_value("a"), acknowledged_at(1)),
            (put_value("b"), IN_DOUBT),
            (put_value("c"), acknowledged_at(2)),
        ];
        assert_eq!(error_counts(&compare_one_key(&late, Some("b"))), [0, 0, 0, 1]);
        assert_eq!(error_counts(&compare_one_key(&late, Some("a"))), [1, 0, 0, 0]);
        let deleted = [(put_value("a"), acknowledged_at(1)), (WriteOperation::Delete, IN_DOUBT)];
        assert_eq!(error_counts(&compare_one_key(&deleted, None)), [0, 0, 0, 1]);
    }

    #[test]
    fn nothing_may_be_there_that_was_never_sent_or_never_written() {
        assert_eq!(
            error_counts(&compare_one_key(&[(put_value("a"), WriteOutcome::NeverSent)], None)),
            [0; 4]
        );
        assert_eq!(
            error_counts(&compare_one_key(&[(put_value("a"), WriteOutcome::NeverSent)], Some("a"))),
            [0, 0, 1, 0]
        );
        assert_eq!(
            error_counts(&compare_one_key(&[(put_value("a"), acknowledged_at(1))], Some("x"))),
            [0, 0, 1, 0]
        );
        assert_eq!(error_counts(&compare_one_key(&[], Some("x"))), [0, 0, 1, 0]);
    }

    #[test]
    fn history_does_not_go_backwards() {
        let raised = [(put_value("a"), acknowledged_at(9)), (put_value("b"), acknowledged_at(1_000_000_009))];
        assert_eq!(compare_one_key(&raised, Some("b")).backwards, 0);
        let fell = [
            (put_value("a"), acknowledged_at(9)),
            (put_value("b"), acknowledged_at(4)),
            (put_value("c"), acknowledged_at(5)),
        ];
        assert_eq!(compare_one_key(&fell, Some("c")).backwards, 2);
    }
}
