mod files;

use crate::checks::consul_helpers::open_api_severity;
use crate::facts::{CommonFacts, ConsulFacts, Member, Observed, Reason, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, each_member};
use crate::policy::Policy;

const REMEDY: Fix = Fix::changing_members(
    "Remove anonymous access: when every client authenticates, set the ACL of the root node (`setAcl / \
                      …` in zkCli) and of the nodes below it, because ACLs are not inherited.",
);

pub(super) const CHECK: Check = Check {
    slug: "open-acls",
    family: Family::Access,
    question: "Is data protected from clients without credentials?",
    why: "An ACL that allows anonymous access bypasses the access control. quorate tests this with real requests \
          without credentials, not only from settings.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "zookeeperProgrammers.md: access control using ACLs",
        "https://developer.hashicorp.com/consul/docs/security/acl/tokens#anonymous-token",
    ],
    rules: &[
        Rule::Zookeeper { judge, remedy: REMEDY },
        Rule::Consul {
            judge: judge_consul,
            remedy: Fix::changing_members(
                "Remove anonymous access: remove the rule from the anonymous token (`consul acl token read -id \
                     anonymous`).",
            ),
        },
        Rule::ZookeeperFile { judge: files::judge, remedy: REMEDY },
    ],
};

fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    match &zookeeper.root_open {
        Observed::Known(true) => Outcome::from_problem(Problem::new(
            Severity::Info,
            "the ACL of the root node gives world:anyone all permissions: any client can create and delete nodes \
             below it",
        )),
        Observed::Known(false) => Outcome::clear(),
        Observed::Unknown(why) => {
            Outcome::unknown(Reason::about("the ACL of the root node", why), Severity::Info)
        }
    }
}

fn judge_consul(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let mut keys: Vec<&Member> = Vec::new();
    let mut nodes = Vec::new();
    let mut judged = 0_usize;
    let members = consul.responding_members(facts);
    let mut tally = each_member(members, Severity::Critical, |(member, native), tally| {
        let open = native.settings.known().is_some_and(|settings| {
            settings.acls_enabled == Some(false) || settings.acl_default_policy.as_deref() == Some("allow")
        });
        if open {
            return;
        }
        judged += 1;
        let what = "what can be read without a token";
        match tally.need(what, &native.anonymous, open_api_severity(std::iter::once(member))) {
            Some(anonymous) if anonymous.keys => keys.push(member),
            Some(anonymous) if anonymous.nodes => nodes.push(member.label()),
            _ => {}
        }
    });
    if !keys.is_empty() {
        let labels: Vec<String> = keys.iter().map(|m| m.label()).collect();
        let message = "keys can be read without a token (tested with a request)";
        let problem = Problem::new(open_api_severity(keys.into_iter()), message);
        tally.add_problem(problem.on_member(labels.join(", ")));
    }
    if !nodes.is_empty() {
        let message = "nodes can be read without a token (needed for DNS)";
        tally.add_problem(Problem::new(Severity::Info, message).on_member(nodes.join(", ")));
    }
    tally.add_evidence("asked_without_a_token", judged);
    let why_not = "ACLs are off, or their default policy is \"allow\": see auth";
    tally.into_outcome().clear_only_if(judged > 0, why_not)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, consul_cluster, zookeeper_ensemble};
    use crate::facts::AnonymousAccess;

    #[test]
    fn an_open_root_node_is_reported() {
        assert_problems(&CHECK, &zookeeper_ensemble(3), &[]);
        let mut sample = zookeeper_ensemble(3);
        sample.zookeeper_facts_mut().root_open = Observed::Known(true);
        assert_problems(&CHECK, &sample, &[Severity::Info]);
    }

    #[test]
    fn anonymous_reads_are_reported() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        let mut keys = consul_cluster(3);
        keys.consul_member_mut("n1").anonymous =
            Observed::Known(AnonymousAccess { keys: true, nodes: false });
        keys.member_mut("n1").listeners[0].anonymous = Observed::Known(true);
        assert_problems(&CHECK, &keys, &[Severity::Critical]);
        let mut nodes = consul_cluster(3);
        nodes.consul_member_mut("n1").anonymous =
            Observed::Known(AnonymousAccess { keys: false, nodes: true });
        assert_problems(&CHECK, &nodes, &[Severity::Info]);
        let mut unseen = consul_cluster(3);
        unseen.consul_member_mut("n1").anonymous = Observed::unknown("no answer");
        assert_unknown(&CHECK, &unseen, Severity::Warning);
    }
}
