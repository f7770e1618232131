//! learner-stuck for ZooKeeper, where learners without a vote are called observers.

use crate::facts::{CommonFacts, Reason, ZookeeperFacts};
use crate::finding::{Outcome, Problem, Severity, Tally};
use crate::policy::Policy;

pub(super) fn judge(zookeeper: &ZookeeperFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    if let Some(why) = facts.unconfirmed_membership_reason() {
        return Outcome::unknown(Reason::about("whether there is an observer", why), Severity::Warning);
    }
    let mut tally = Tally::new();
    let observers = facts.members.iter().filter(|m| !m.voter);
    let observers = tally.judge_each(observers, |observer, tally| match &observer.trouble {
        Some(trouble) => tally.add_problem(
            Problem::new(Severity::Warning, "the observer does not answer ({trouble})")
                .with_value("trouble", trouble.name()),
        ),
        None if zookeeper.find_server(observer).is_some_and(|server| server.not_serving) => {
            tally.add_problem(Problem::new(
                Severity::Warning,
                "the observer has no leader and does not serve",
            ));
        }
        None => {}
    });
    let leader = zookeeper.serving_members().find(|(_, srvr)| srvr.mode == "leader");
    let synced = leader.and_then(|(member, _)| member.metric("synced_observers"));
    if let Some(synced) = synced.filter(|synced| (*synced as usize) < observers) {
        let message = "the leader reports {synced} observers in sync, but the member list has {observers}";
        let problem = Problem::new(Severity::Warning, message).with_value("synced", synced as u64);
        tally.add_problem(problem.with_value("observers", observers));
    }
    tally.add_evidence("observers", observers);
    tally.into_outcome().nothing_to_check_unless(observers > 0, "there is no observer")
}
