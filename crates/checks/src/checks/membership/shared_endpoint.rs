use crate::facts::{CommonFacts, Member};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Tally};
use crate::policy::Policy;
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "shared-endpoint",
    family: Family::Membership,
    question: "Does every endpoint lead to one member?",
    why: "A load balancer or a proxy leads each connection to another member. That is right for clients. But quorate can \
          use an answer only if it shows which member gave it, and cannot choose the member that it asks.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "etcd: member ids in Status, in /metrics (etcd_server_id) and in /debug/vars; client URLs that several members \
         advertise",
        "ZooKeeper: the server id in the ids of several sessions",
        "Consul /v1/agent/self: NodeID, on several connections",
    ],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy::same(Fix::new(
            "The cluster needs no change. Give quorate the own address of each member as its endpoints.",
        )),
    }],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    let mut answered = facts.endpoints.iter().filter(|endpoint| endpoint.reach.is_answered()).peekable();
    if answered.peek().is_none() {
        return Outcome::NotApplicable("no endpoint answered".into());
    }
    let mut tally = Tally::new();
    for endpoint in answered.filter(|endpoint| endpoint.is_shared()) {
        let label = |id: &String| facts.find_member(id).map_or_else(|| id.clone(), Member::label);
        let mut members: Vec<String> = endpoint.shared_by.iter().map(label).collect();
        members.sort();
        let message = "{url} is a load balancer or proxy in front of several members, at least {members}";
        let problem = Problem::new(Severity::Info, message).with_value("url", endpoint.url.as_str());
        tally.add_problem(problem.with_value("members", members));
    }
    tally.into_outcome().nothing_to_check_unless(false, "no endpoint was seen to lead to several members")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, consul_cluster, etcd_cluster, zookeeper_ensemble};

    #[test]
    fn an_endpoint_in_front_of_several_members_is_named() {
        for mut sample in [etcd_cluster(3), zookeeper_ensemble(3), consul_cluster(3)] {
            assert_problems(&CHECK, &sample, &[]);
            sample.0.common.endpoints[0].shared_by = vec!["3".into(), "1".into()];
            assert_problems(&CHECK, &sample, &[Severity::Info]);
            let Outcome::Judged { problems, .. } = sample.run_check(&CHECK) else { unreachable!("found") };
            assert!(problems[0].sentence().ends_with("at least n1, n3"), "{}", problems[0].sentence());
        }
    }
}
