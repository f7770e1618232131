//! split-brain for ZooKeeper. An ensemble has no id. Signs of two ensembles are two leaders, standalone
//! servers, and member lists without a common server.

use super::report_unidentified_addresses;
use crate::facts::{CommonFacts, Reason, ZookeeperFacts};
use crate::finding::{Outcome, Problem, Prohibition, Severity, Tally};
use crate::policy::Policy;

pub(super) fn judge(zookeeper: &ZookeeperFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    if zookeeper.responding_members().next().is_none() {
        return Outcome::unknown(
            Reason::nobody_to_ask("no address reported which ensemble it belongs to"),
            Severity::Critical,
        );
    }
    let mut tally = Tally::new();
    let leaders: Vec<String> = zookeeper
        .serving_members()
        .filter(|(_, srvr)| matches!(srvr.mode.as_str(), "leader" | "standalone"))
        .map(|(member, srvr)| format!("{} ({}, epoch {})", member.label(), srvr.mode, srvr.zxid >> 32))
        .collect();
    if leaders.len() > 1 {
        // A leader that is cut off keeps its role until it stops waiting for its followers.
        let message = "{count} servers accept writes on their own: {leaders}. Either there are two separate histories, or \
                       an old leader has not noticed yet that it was replaced";
        let problem = Problem::new(Severity::Critical, message).with_value("count", leaders.len());
        tally.add_problem(
            problem.with_value("leaders", leaders.clone()).with_prohibitions([Prohibition::MemberChange]),
        );
    }
    let listed: Vec<&String> = facts.members.iter().flat_map(|m| &m.peer_urls).collect();
    tally.judge_each(zookeeper.responding_members(), |member, tally| {
        let Some(config) = member.config.known().filter(|_| !listed.is_empty()) else { return };
        if config.servers.values().all(|server| !listed.contains(&&server.quorum)) {
            let message =
                "its member list has no server in common with the other lists: it belongs to another ensemble";
            tally.add_problem(Problem::new(Severity::Critical, message));
        }
    });
    report_unidentified_addresses(facts, "ensemble", &mut tally);
    tally.add_evidence("leaders", leaders.len());
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::super::CHECK;
    use super::*;
    use crate::checks::testing::{assert_problems, zookeeper_ensemble};

    #[test]
    fn two_leaders_are_two_histories() {
        assert_problems(&CHECK, &zookeeper_ensemble(3), &[]);
        let mut sample = zookeeper_ensemble(3);
        sample.srvr_mut("n2").mode = "leader".into();
        assert_problems(&CHECK, &sample, &[Severity::Critical]);
        let mut sample = zookeeper_ensemble(3);
        sample.zookeeper_member_mut("n3").config = sample.zookeeper_member_mut("n3").config.map(|config| {
            let mut config = config.clone();
            config.servers.values_mut().for_each(|server| server.quorum.insert_str(0, "other-"));
            config
        });
        assert_problems(&CHECK, &sample, &[Severity::Critical]);
    }
}
