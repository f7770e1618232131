//! Shared code of the checks that count events: the words for a time window, and the rate in it.

use crate::facts::{CommonFacts, EtcdFacts, Reason, Window};
use crate::finding::format_millis;

/// Shorter windows count as this many seconds: a few events in a member's first seconds are not a rate.
const MIN_SECONDS: f64 = 60.0;

/// Names a time window in a sentence.
pub(super) trait WindowText {
    /// Such as `in the 15m since the last run`.
    fn describe(&self) -> String;
    /// Events per second, for this many events.
    fn rate_of(&self, events: f64) -> f64;
}

impl WindowText for Window {
    fn describe(&self) -> String {
        let length = |seconds: f64| format_millis((seconds.max(1.0)).round() * 1000.0);
        match self {
            Window::SinceStart { seconds: Some(seconds) } => {
                format!("in the {} since its start", length(*seconds))
            }
            Window::SinceStart { seconds: None } => "since its start".into(),
            Window::SinceLastRun { seconds } => format!("in the {} since the last run", length(*seconds)),
            Window::SinceEarlierRun { seconds } => {
                format!("in the {} since an earlier run", length(*seconds))
            }
            Window::LastInterval { seconds } | Window::Measured { seconds } => {
                format!("in the {} measured", length(*seconds))
            }
        }
    }

    fn rate_of(&self, events: f64) -> f64 {
        events / self.seconds().unwrap_or(MIN_SECONDS).max(MIN_SECONDS)
    }
}

/// Explains why nothing was counted: the reason of the first member that answered.
pub(super) fn explain_no_counts(etcd: &EtcdFacts, facts: &CommonFacts, what: &str) -> Reason {
    let why = match etcd.members_with_status(facts).next() {
        Some((_, native, _)) => native.window.reason_or("this version does not publish this metric"),
        None => Reason::nobody_to_ask("no member answered"),
    };
    Reason::about(what, why)
}

#[cfg(test)]
pub(super) mod testing {
    use crate::checks::testing::{TestFacts, etcd_cluster};
    use crate::facts::{EtcdCounters, Observed, Window};

    /// Three members; n1 has these counters for this time window.
    pub(in crate::checks::replication) fn cluster_with_counters(
        window: Window,
        change: impl FnOnce(&mut EtcdCounters),
    ) -> TestFacts {
        let mut facts = etcd_cluster(3);
        if let Observed::Known(counted) = &mut facts.etcd_member_mut("n1").window {
            counted.window = window;
            change(&mut counted.grown);
        }
        facts
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn windows_are_described() {
        let last = Window::SinceLastRun { seconds: 900.2 };
        assert_eq!(last.describe(), "in the 15m since the last run");
        assert_eq!(Window::SinceStart { seconds: Some(5.0) }.describe(), "in the 5 s since its start");
        assert_eq!(Window::SinceStart { seconds: None }.describe(), "since its start");
        assert_eq!(last.rate_of(900.2), 1.0);
        assert_eq!(Window::Measured { seconds: 1.0 }.rate_of(60.0), 1.0);
    }
}
