//! auth for Consul: its ACLs.

use crate::checks::consul_helpers::open_api_severity;
use crate::facts::{CommonFacts, ConsulFacts, Member, ReasonKind};
use crate::finding::{Fix, Outcome, Problem, Severity, each_member};
use crate::policy::Policy;
use std::collections::BTreeMap;

const ACLS_OFF: &str =
    "ACLs are off: anyone who can reach the API can read and change every key, service and intention";

const ACLS_ALLOW_BY_DEFAULT: &str = "the ACL default policy is \"allow\": anyone who can reach the API can read and change everything that no rule denies";

pub(super) fn judge(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let mut open: BTreeMap<&'static str, Vec<&Member>> = BTreeMap::new();
    let members = consul.responding_members(facts);
    let mut tally = each_member(members, Severity::Critical, |(member, native), tally| {
        let Some(settings) = tally.need("its settings", &native.settings, Severity::Critical) else { return };
        match (settings.acls_enabled, settings.acl_default_policy.as_deref()) {
            (Some(false), _) => open.entry(ACLS_OFF).or_default().push(member),
            (Some(true), Some("allow")) => open.entry(ACLS_ALLOW_BY_DEFAULT).or_default().push(member),
            (Some(true), Some(_)) => {}
            (Some(true), None) | (None, _) => {
                tally.add_gap("its ACL settings: the server does not report them", Severity::Critical);
            }
        }
    });
    for (message, members) in open {
        let labels: Vec<String> = members.iter().map(|m| m.label()).collect();
        let proven = members.iter().any(|member| can_read_keys_anonymously(consul, member));
        let problem = Problem::new(open_api_severity(members.into_iter()), message)
            .with_value("read_without_a_token", if proven { "yes, proven" } else { "not proven" });
        tally.add_problem(problem.on_member(labels.join(", ")));
    }
    let mut refusals = consul.members.iter().flat_map(|m| m.denied.values());
    if consul.token && refusals.any(|why| why.is(ReasonKind::UnknownToken)) {
        let problem = Problem::new(Severity::Warning, "the cluster does not know the given token");
        tally.add_problem(problem.with_remedy(
            Fix::new("Give the right token: auth.token_file in the config file, or --token-file FILE of `check`. After a restore, only \
             the tokens of the snapshot exist. Checks that need a token were not complete."),
        ));
    }
    tally.add_evidence("access_controls", "deny by default");
    tally.into_outcome()
}

fn can_read_keys_anonymously(consul: &ConsulFacts, member: &Member) -> bool {
    let anonymous = consul.find_member(&member.id).and_then(|native| native.anonymous.known());
    anonymous.is_some_and(|anonymous| anonymous.keys)
}
