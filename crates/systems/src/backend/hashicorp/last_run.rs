//! What one run remembers for the next, and what follows from it: the counters cover only 10 s, and Consul's member list forgets a
//! server that is down.

use crate::backend::last_run::LastRun;
use crate::backend::samples::Sample;
use crate::facts::{CommonFacts, DepartedServer, ListedMember, Role, TermGrowth, Window};
use jiff::{SignedDuration, Timestamp};

/// Long enough for the next shift to see it. A server that was retired is named as long.
const NAMED_FOR: SignedDuration = SignedDuration::from_hours(24);

/// `last` is of the same cluster.
pub(crate) fn build_last_run(common: &CommonFacts, last: Option<&LastRun>, now: Timestamp) -> LastRun {
    let members = common.members.iter().map(|member| {
        let listed = ListedMember {
            name: member.name.clone(),
            voter: member.voter,
            peer_urls: member.peer_urls.clone(),
            // The cluster does not report HTTP addresses: this is where the member answered.
            client_urls: member.endpoint.iter().cloned().collect(),
        };
        (member.id.clone(), listed)
    });
    let mut leaders = common.members.iter().filter(|member| member.role == Role::Leader);
    let mut run = LastRun {
        taken_at: Some(now),
        members: members.collect(),
        cluster_id: common.cluster_ids.first().cloned().unwrap_or_default(),
        term: leaders.find_map(|leader| leader.term.known().copied()),
        ..LastRun::default()
    };
    run.departed = last.map(|last| list_departed(last, &run, now)).unwrap_or_default();
    run
}

/// Each server with a new name takes the place of the one that left first.
fn list_departed(last: &LastRun, run: &LastRun, now: Timestamp) -> Vec<DepartedServer> {
    let has = |run: &LastRun, name: &str| run.members.values().any(|member| member.name == name);
    let left = last.members.iter().filter(|(id, member)| member.voter && !run.members.contains_key(*id));
    let left = left.filter_map(|(_, member)| {
        Some(DepartedServer { name: member.name.clone(), seen_at: last.taken_at? })
    });
    let known: Vec<DepartedServer> = last.departed.iter().cloned().chain(left).collect();
    let is_new = |id: &String, name: &str| {
        !last.members.contains_key(id) && known.iter().all(|server| server.name != name)
    };
    let successors = run.members.iter().filter(|(id, member)| is_new(id, &member.name)).count();
    let is_missed = |server: &DepartedServer| {
        !server.name.is_empty() && !has(run, &server.name) && now.duration_since(server.seen_at) < NAMED_FOR
    };
    known.into_iter().filter(is_missed).skip(successors).collect()
}

/// An election waits for a timeout of a second or more. A term that grows faster was raised by a recovery, by ten for each second.
const MOST_ELECTIONS_PER_SECOND: f64 = 5.0;

/// The shortest window first.
pub(crate) fn list_term_growth(
    last: &LastRun,
    beginnings: &[Option<&Sample>],
    run: &LastRun,
) -> Vec<TermGrowth> {
    let grow = |taken_at: Option<Timestamp>, term: Option<u64>, window: fn(f64) -> Window| {
        let seconds = run.taken_at?.duration_since(taken_at?).as_secs_f64();
        let terms = run.term?.checked_sub(term?)?;
        (terms as f64 <= MOST_ELECTIONS_PER_SECOND * seconds.max(10.0))
            .then(|| TermGrowth { terms, window: window(seconds) })
    };
    let earlier = beginnings.iter().flatten();
    let earlier = earlier.filter_map(|sample| {
        grow(Some(sample.taken_at), sample.term, |seconds| Window::SinceEarlierRun { seconds })
    });
    grow(last.taken_at, last.term, |seconds| Window::SinceLastRun { seconds })
        .into_iter()
        .chain(earlier)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The names that the last of these runs, one hour apart, misses. A capital letter is the same name with another id.
    fn find_departed(runs: &[&str]) -> String {
        let mut last = LastRun::default();
        for (hour, ids) in runs.iter().enumerate() {
            let now = Timestamp::from_second(3600 * hour as i64).expect("valid");
            let member = |id: char| ListedMember {
                name: id.to_lowercase().to_string(),
                voter: true,
                ..ListedMember::default()
            };
            let members = ids.chars().map(|id| (id.to_string(), member(id))).collect();
            let run = LastRun { taken_at: Some(now), members, ..LastRun::default() };
            last = LastRun { departed: list_departed(&last, &run, now), ..run };
        }
        last.departed.into_iter().map(|server| server.name).collect()
    }

    #[test]
    fn a_server_is_missed_until_it_returns_or_is_replaced() {
        assert_eq!(find_departed(&["abc", "ab", "ab"]), "c");
        assert_eq!(find_departed(&["abcde", "abcd", "abc"]), "ed");
        assert_eq!(find_departed(&["abcde", "abcd", "abc", "abcx"]), "d");
        for runs in [["abc", "ab", "abc"], ["abc", "ab", "abC"], ["abc", "ab", "abx"], ["abc", "abc", "abx"]]
        {
            assert_eq!(find_departed(&runs), "", "{runs:?}");
        }
        assert_eq!(find_departed(&[&["abc"][..], &["ab"; 24]].concat()), "");
    }
}
