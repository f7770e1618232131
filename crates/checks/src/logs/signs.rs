//! Collects the signs of one log in bounded memory. None is dropped: when there are too many, their times become coarser.

use crate::facts::history::{Sign, SignKind};
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeMap;

/// The limit of subjects for one kind of sign in one log. Lines about further subjects count without one.
const MAX_SUBJECTS: usize = 16;
const MAX_SERIES: usize = 64;
const MAX_SUBJECT_BYTES: usize = 120;
/// A longer time between two lines begins a new series.
const FIRST_GAP: SignedDuration = SignedDuration::from_secs(3);

#[derive(Debug, Default)]
pub(super) struct Signs(BTreeMap<SignKind, SeriesOfKind>);

#[derive(Debug)]
struct SeriesOfKind {
    gap: SignedDuration,
    /// Each in the order of time.
    by_subject: Vec<Vec<Sign>>,
}

impl Signs {
    /// A line is logged when what it reports has ended.
    pub(super) fn add(&mut self, kind: SignKind, subject: Option<&str>, time: Timestamp, ms: Option<f64>) {
        let all = self.0.entry(kind).or_insert(SeriesOfKind { gap: FIRST_GAP, by_subject: Vec::new() });
        let ms = ms.unwrap_or_default();
        let first = time.checked_sub(SignedDuration::from_millis(ms as i64)).unwrap_or(time);
        let mut sign = Sign {
            kind,
            member: String::new(),
            subject: None,
            first,
            last: time,
            count: 1,
            total_ms: ms,
            worst_ms: ms,
        };
        let find = |subject: Option<&str>| {
            all.by_subject.iter().position(|series| series[0].subject.as_deref() == subject)
        };
        let has_room = |subject: &&str| all.by_subject.len() < MAX_SUBJECTS || find(Some(subject)).is_some();
        let subject = subject.filter(|subject| subject.len() <= MAX_SUBJECT_BYTES).filter(has_room);
        let known = find(subject);
        let last = known.and_then(|at| all.by_subject[at].last_mut());
        if last.is_some_and(|last| continue_series(last, &sign, all.gap)) {
            return;
        }
        sign.subject = subject.map(str::to_owned);
        match known {
            Some(at) => all.by_subject[at].push(sign),
            None => all.by_subject.push(vec![sign]),
        }
        while all.by_subject.iter().map(Vec::len).sum::<usize>() > MAX_SERIES {
            all.gap = all.gap.saturating_mul(2);
            for series in &mut all.by_subject {
                series.dedup_by(|later, earlier| continue_series(earlier, later, all.gap));
            }
        }
    }

    pub(super) fn into_list(self) -> impl Iterator<Item = Sign> {
        self.0.into_values().flat_map(|all| all.by_subject).flatten()
    }
}

/// Returns whether `later` has become a part of `series`.
fn continue_series(series: &mut Sign, later: &Sign, gap: SignedDuration) -> bool {
    if later.first.duration_since(series.last) > gap {
        return false;
    }
    series.first = series.first.min(later.first);
    series.last = series.last.max(later.last);
    series.count += later.count;
    series.total_ms += later.total_ms;
    series.worst_ms = series.worst_ms.max(later.worst_ms);
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_lines_and_subjects_keep_their_count() {
        let mut signs = Signs::default();
        for line in 0..100_000 {
            let time = Timestamp::from_second(line * 10).expect("valid");
            signs.add(SignKind::TooLarge, Some(&format!("client {}", line % 1000)), time, Some(2.0));
        }
        let all = Vec::from_iter(signs.into_list());
        assert!(all.len() <= MAX_SERIES);
        assert_eq!(all.iter().map(|sign| sign.count).sum::<u64>(), 100_000);
        assert_eq!(
            all.iter()
                .filter(|sign| sign.subject.as_deref() == Some("client 3"))
                .map(|sign| sign.count)
                .sum::<u64>(),
            100
        );
    }
}
