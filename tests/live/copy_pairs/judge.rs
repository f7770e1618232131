//! Compares the verdict on each ordered pair of copies with what the writer has recorded.

use super::files::Files;
use quorate::copies::{DataCopy, Has, Relation, Verdict, relate};
use std::collections::{BTreeMap, BTreeSet};

/// What the writer knows of a history.
#[derive(Debug, Clone, Default)]
pub(super) struct Record {
    /// Counts the clusters that were set up.
    pub(super) birth: usize,
    /// The acknowledged writes and deletions. No two histories give out the same number.
    pub(super) writes: BTreeSet<usize>,
    pub(super) values: BTreeMap<String, String>,
    pub(super) tail: Tail,
}

/// A write that only an isolated leader has logged.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Tail {
    #[default]
    Absent,
    Logged,
    /// Another leader was elected without it.
    Dropped,
}

impl Record {
    fn has_acknowledged_writes(&self, other: &Record) -> bool {
        self.writes.is_superset(&other.writes)
    }

    /// Until an election has dropped a write, it may still be committed.
    fn contains(&self, other: &Record) -> bool {
        self.has_acknowledged_writes(other) && (self.tail, other.tail) != (Tail::Absent, Tail::Logged)
    }

    fn relate(&self, other: &Record) -> Relation {
        match (self.contains(other), other.contains(self)) {
            (true, true) => Relation::Same,
            (true, false) => Relation::Contains,
            (false, true) => Relation::ContainedIn,
            (false, false) if self.birth == other.birth => Relation::Forked,
            (false, false) => Relation::Unrelated,
        }
    }
}

pub(super) struct KnownCopy {
    pub(super) name: String,
    pub(super) record: Record,
    pub(super) files: Files,
}

/// Each pair has one of the first five, and can have one of the others.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Outcome {
    Right,
    /// Nothing false is said, but not all that is true.
    Unknown,
    FalseContainment,
    /// Forked or unrelated, for copies of one history.
    FalseSplit,
    OtherWrong,
    /// The first copy supersedes the second one, and lacks acknowledged writes of it.
    LosesWrites,
    /// The first copy has all writes of the second one and more, and does not supersede it.
    RefusesLater,
    RefusesEqual,
}

const OUTCOMES: [Outcome; 8] = [
    Outcome::Right,
    Outcome::Unknown,
    Outcome::FalseContainment,
    Outcome::FalseSplit,
    Outcome::OtherWrong,
    Outcome::LosesWrites,
    Outcome::RefusesLater,
    Outcome::RefusesEqual,
];

fn is_split(relation: Relation) -> bool {
    matches!(relation, Relation::Forked | Relation::Unrelated)
}

fn judge_relation(one: &Record, other: &Record, verdict: &Verdict) -> Outcome {
    let truth = one.relate(other);
    let answers = [(verdict.forward, one, other), (verdict.backward, other, one)];
    let is_false = |&(answer, holder, wanted): &(Has, &Record, &Record)| match answer {
        Has::Yes(_) => !holder.contains(wanted),
        Has::No(_) => holder.contains(wanted),
        Has::Uncommitted => wanted.tail != Tail::Logged || !holder.has_acknowledged_writes(wanted),
        Has::Open => false,
    };
    match () {
        _ if verdict.forward.is_yes() && !one.contains(other) => Outcome::FalseContainment,
        _ if is_split(verdict.relation) && !is_split(truth) => Outcome::FalseSplit,
        _ if answers.iter().any(is_false) => Outcome::OtherWrong,
        _ if verdict.relation == truth => Outcome::Right,
        _ if is_split(verdict.relation) => Outcome::OtherWrong,
        _ => Outcome::Unknown,
    }
}

fn judge_replacement(one: &Record, other: &Record, verdict: &Verdict) -> Option<Outcome> {
    match (verdict.supersedes(), one.relate(other)) {
        (true, _) => (!one.has_acknowledged_writes(other)).then_some(Outcome::LosesWrites),
        (false, Relation::Contains) => Some(Outcome::RefusesLater),
        // A log with a dropped tail loses an election.
        (false, Relation::Same) if one.tail != Tail::Logged => Some(Outcome::RefusesEqual),
        (false, _) => None,
    }
}

fn describe_copy(known: &KnownCopy) -> String {
    let DataCopy { end, last_write, log_end, keys, .. } = known.files.to_copy();
    let keys = keys.expect("its keys were read");
    format!(
        "{}: {} writes; state {}, end {end:?}, last write {last_write:?}, {} marks; log from {:?} to {:?}, committed {}",
        known.name,
        known.record.writes.len(),
        keys.position,
        keys.marks.len(),
        keys.trail.list_from(0).next().map(|entry| entry.at.index),
        log_end.map(|end| (end.term, end.index)),
        keys.trail.committed,
    )
}

/// Prints the copies, each pair that is not judged well, and the counts.
#[allow(clippy::print_stdout, reason = "the counts are a result of the test")]
pub(super) fn judge_all_pairs(copies: &[KnownCopy]) {
    copies.iter().for_each(|copy| println!("copy {}", describe_copy(copy)));
    let mut counts: BTreeMap<Outcome, usize> = BTreeMap::new();
    for (at, first) in copies.iter().enumerate() {
        for second in &copies[..at] {
            let old = [
                first.files.read_old_revisions(&second.files),
                second.files.read_old_revisions(&first.files),
            ];
            let first = (first, DataCopy { old_revisions: old[0].as_ref(), ..first.files.to_copy() });
            let second = (second, DataCopy { old_revisions: old[1].as_ref(), ..second.files.to_copy() });
            for ((one, own), (other, theirs)) in [(first, second), (second, first)] {
                let verdict = relate(&own, &theirs);
                let relation = judge_relation(&one.record, &other.record, &verdict);
                let replacement = judge_replacement(&one.record, &other.record, &verdict);
                for outcome in replacement.into_iter().chain([relation]) {
                    *counts.entry(outcome).or_default() += 1;
                    if !matches!(outcome, Outcome::Right | Outcome::Unknown) {
                        let truth = one.record.relate(&other.record);
                        println!("{outcome:?} | {} | {} | {truth:?} | {verdict:?}", one.name, other.name);
                    }
                }
            }
        }
    }
    let count = |outcome| counts.get(&outcome).copied().unwrap_or_default();
    println!("{:>6} ordered pairs of {} copies", copies.len() * (copies.len() - 1), copies.len());
    OUTCOMES.into_iter().for_each(|outcome| println!("{:>6} {outcome:?}", count(outcome)));
    assert_eq!(count(Outcome::FalseContainment), 0, "a copy is said to have writes that it lacks");
    assert_eq!(count(Outcome::FalseSplit), 0, "copies of one history are said to be forked or unrelated");
    assert!(count(Outcome::Right) > 0, "no pair is decided");
}
