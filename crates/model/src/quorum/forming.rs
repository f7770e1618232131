//! Servers that wait for the first leader of a new cluster.

use super::{QuorumState, majority_size};
use crate::facts::FormingCluster;

/// Nothing is written there. But servers that did not answer may have a cluster without these, if they are a majority.
pub(super) fn judge_forming(forming: &FormingCluster) -> (QuorumState, Option<usize>, String) {
    let why = describe_forming(forming);
    if !forming.unjoined.is_empty() {
        let others = forming.unjoined.join(", ");
        let why = format!(
            "{why}; servers that it has not joined run at {others}, and may have a leader: name all servers as the target"
        );
        return (QuorumState::Unknown, None, why);
    }
    let expected = forming.expected.first().map_or(1, |expected| *expected as usize);
    if forming.unseen < majority_size(expected) {
        return (QuorumState::Lost, Some(0), why);
    }
    let others = if forming.unseen == 1 { "server does" } else { "servers do" };
    let why = format!("{why}; {} other {others} not answer, and may have a leader", forming.unseen);
    (QuorumState::Unknown, None, why)
}

fn describe_forming(forming: &FormingCluster) -> String {
    let answer = match forming.answering {
        1 => "1 server answers and has".to_owned(),
        servers => format!("{servers} servers answer and have"),
    };
    if forming.expected.is_empty() {
        return format!("{answer} never had a leader; bootstrap_expect is not set");
    }
    let expected: Vec<String> = forming.expected.iter().map(u64::to_string).collect();
    let expected = expected.join(" or ");
    let seen = forming.seen;
    match forming.answering {
        1 => format!("{answer} never had a leader; it expects {expected} and sees {seen}"),
        _ => format!("{answer} never had a leader; they expect {expected} and see {seen}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn servers_without_a_first_leader_accept_no_write() {
        let forming = |answering, expected: &[u64], seen, unseen| FormingCluster {
            answering,
            expected: expected.to_vec(),
            seen,
            unseen,
            ..FormingCluster::default()
        };
        let table = [
            (
                forming(2, &[3], 2, 0),
                QuorumState::Lost,
                "2 servers answer and have never had a leader; they expect 3 and see 2",
            ),
            (
                forming(1, &[3], 1, 0),
                QuorumState::Lost,
                "1 server answers and has never had a leader; it expects 3 and sees 1",
            ),
            (
                forming(3, &[3, 5], 3, 0),
                QuorumState::Lost,
                "3 servers answer and have never had a leader; they expect 3 or 5 and see 3",
            ),
            (
                forming(3, &[], 3, 0),
                QuorumState::Lost,
                "3 servers answer and have never had a leader; bootstrap_expect is not set",
            ),
            (
                forming(1, &[3], 1, 2),
                QuorumState::Unknown,
                "1 server answers and has never had a leader; it expects 3 and sees 1; 2 other servers do not \
                 answer, and may have a leader",
            ),
            (
                forming(2, &[3], 2, 1),
                QuorumState::Lost,
                "2 servers answer and have never had a leader; they expect 3 and see 2",
            ),
            (
                FormingCluster { unjoined: vec!["10.0.0.1:8300".into()], ..forming(1, &[3], 1, 0) },
                QuorumState::Unknown,
                "1 server answers and has never had a leader; it expects 3 and sees 1; servers that it has not joined run \
                 at 10.0.0.1:8300, and may have a leader: name all servers as the target",
            ),
        ];
        for (forming, state, why) in table {
            let judged = judge_forming(&forming);
            assert_eq!((judged.0, judged.2.as_str()), (state, why));
        }
    }
}
