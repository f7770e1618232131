//! What the cluster has acknowledged, and whether a rebuilt backup agrees with it. Pure.

use crate::keys::{BackupContent, Keys, describe_difference};
use jiff::{SignedDuration, Timestamp};

/// An exact time is right to within this.
const TIME_TOLERANCE: SignedDuration = SignedDuration::from_secs(1);

/// Shippers and recoveries write too. They use fewer positions than this in one life.
const OWN_POSITIONS: i64 = 1000;

/// The keys after one acknowledged change, or at the start of an era.
pub(super) struct State {
    /// A wipe or a recovery begins another one.
    pub(super) era: usize,
    /// It holds from this revision or zxid on. For the start of an era, a lower bound.
    pub(super) position: i64,
    /// Before the change was sent.
    pub(super) sent_at: Timestamp,
    pub(super) keys: Keys,
}

/// States are named by their index.
#[derive(Debug, Clone, Copy)]
pub(super) enum Question {
    /// The repository is known to have had this state.
    Newest {
        at_least: usize,
    },
    /// No change is within the tolerance of this time.
    Time(Timestamp, usize),
    Revision(usize),
    TimeAndRevision(Timestamp, usize),
}

#[derive(Default)]
pub(super) struct Oracle {
    /// The oldest first.
    pub(super) states: Vec<State>,
}

impl Oracle {
    pub(super) fn last_index(&self) -> usize {
        self.states.len() - 1
    }

    pub(super) fn current(&self) -> &State {
        &self.states[self.last_index()]
    }

    pub(super) fn add_change(&mut self, position: i64, sent_at: Timestamp, keys: Keys) {
        assert!(position > self.current().position, "the cluster acknowledged position {position} twice");
        self.states.push(State { era: self.current().era, position, sent_at, keys });
    }

    pub(super) fn begin_era(&mut self, position: i64, sent_at: Timestamp, keys: Keys) {
        let era = self.states.last().map_or(0, |state| state.era + 1);
        self.states.push(State { era, position, sent_at, keys });
    }

    /// One for each era that began at this position or below.
    fn list_states_at(&self, position: i64) -> Vec<usize> {
        let find = |era| self.states.iter().rposition(|state| state.era == era && state.position <= position);
        (0..=self.current().era).filter_map(find).collect()
    }

    /// Whether another era may have had the position of this state.
    pub(super) fn may_be_ambiguous(&self, index: usize) -> bool {
        let own = &self.states[index];
        let mut changes =
            self.states.windows(2).filter(|pair| pair[0].era == pair[1].era).map(|pair| &pair[1]);
        changes.any(|other| other.era != own.era && (other.position - own.position).abs() < OWN_POSITIONS)
    }

    /// `is_exact` is what quorate says. An inexact backup is still a state that the cluster had, and no later one than was asked for.
    pub(super) fn judge(
        &self,
        question: Question,
        is_exact: bool,
        found: &BackupContent,
    ) -> Result<(), String> {
        let position = found.position;
        let at_position = self.list_states_at(position);
        let matching: Vec<usize> =
            at_position.iter().copied().filter(|at| self.states[*at].keys == found.keys).collect();
        if matching.is_empty() {
            let nearest =
                at_position.last().map(|at| describe_difference(&found.keys, &self.states[*at].keys));
            return Err(format!(
                "the cluster never had these keys at {position}: {}",
                nearest.unwrap_or_default()
            ));
        }
        match question {
            Question::Newest { at_least } if is_exact && matching.iter().all(|at| *at < at_least) => {
                Err(format!(
                    "it is called exact at {position}, but {} was shipped later",
                    self.states[at_least].position
                ))
            }
            Question::Newest { .. } => Ok(()),
            Question::Time(time, _)
                if matching.iter().all(|at| self.states[*at].sent_at > time + TIME_TOLERANCE) =>
            {
                Err(format!("it goes beyond that time, to {position}"))
            }
            Question::Revision(wanted) | Question::TimeAndRevision(_, wanted)
                if position > self.states[wanted].position
                    || is_exact && position < self.states[wanted].position =>
            {
                Err(format!("it is at {position}, and exact is {is_exact}"))
            }
            // The repository may have it only from another era.
            Question::Revision(wanted) if self.may_be_ambiguous(wanted) => Ok(()),
            Question::Time(_, wanted) | Question::Revision(wanted) | Question::TimeAndRevision(_, wanted) => {
                let wanted = &self.states[wanted].keys;
                match is_exact && found.keys != *wanted {
                    true => {
                        Err(format!("it is called exact, but {}", describe_difference(&found.keys, wanted)))
                    }
                    false => Ok(()),
                }
            }
        }
    }
}

#[test]
fn the_oracle_rejects_what_is_wrong_and_accepts_what_is_admitted() {
    let at = |second| Timestamp::from_second(second).expect("a time");
    let keys =
        |value: &str| Keys::from([("k".to_owned(), crate::keys::Entry { value: value.into(), owner: 0 })]);
    let mut oracle = Oracle::default();
    oracle.begin_era(0, at(0), Keys::new());
    oracle.add_change(5, at(10), keys("a"));
    oracle.add_change(8, at(20), keys("b"));
    oracle.add_change(9, at(30), keys("c"));
    for (question, is_exact, position, value, is_right) in [
        (Question::Time(at(25), 2), true, 8, "b", true),
        (Question::Time(at(25), 2), true, 7, "a", false),
        (Question::Time(at(25), 2), false, 7, "a", true),
        (Question::Time(at(25), 2), false, 9, "c", false),
        (Question::Time(at(25), 2), false, 7, "b", false),
        (Question::Revision(2), true, 8, "b", true),
        (Question::Revision(2), true, 5, "a", false),
        (Question::Revision(2), false, 5, "a", true),
        (Question::Revision(2), false, 9, "c", false),
        (Question::Newest { at_least: 2 }, true, 9, "c", true),
        (Question::Newest { at_least: 2 }, true, 5, "a", false),
        (Question::Newest { at_least: 2 }, false, 5, "a", true),
        (Question::Newest { at_least: 2 }, false, 9, "of another cluster", false),
    ] {
        let found = BackupContent { position, keys: keys(value), ..BackupContent::default() };
        let verdict = oracle.judge(question, is_exact, &found);
        assert_eq!(verdict.is_ok(), is_right, "{question:?}, {is_exact}, {position}, {value}: {verdict:?}");
    }
}
