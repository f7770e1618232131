use crate::facts::{CommonFacts, Member, Reason};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Value, each_member};
use crate::policy::Policy;
use crate::quorum;
use jiff::Timestamp;
use std::collections::BTreeMap;

pub(super) const CHECK: Check = Check {
    slug: "zone-spread",
    family: Family::Quorum,
    question: "Does the quorum survive the loss of any single zone?",
    why: "If one zone holds too many voters, the loss of that zone is the loss of the quorum. With only two \
          zones, one of them always holds too many.",
    runbook: Some("even-members"),
    thresholds: &[],
    sources: &[
        "https://etcd.io/docs/v3.6/faq/#does-etcd-work-in-cross-region-or-cross-data-center-deployments",
        "etcd-io/website#74, #779: two zones cannot be highly available",
    ],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy {
            consul: Fix::new("Place the servers so that no zone holds a majority of the voters."),
            vault: Fix::new("Place the servers so that no zone holds a majority of the voters."),
            ..Remedy::same(Fix::changing_members(
                "Spread the voters over at least three zones, so that no zone holds more voters than the cluster \
                 can lose: add a voter in another zone, then remove one from the full zone.",
            ))
        },
    }],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    let containers = || facts.workload.iter().flat_map(|workload| &workload.containers);
    let unread = containers()
        .filter(|container| container.node.is_some())
        .find_map(|container| container.zone.reason());
    if let Some(why) = unread.filter(|_| !facts.zones_declared) {
        return Outcome::unknown(Reason::about("the zones of the nodes", why), Severity::Warning);
    }
    if !facts.zones_declared {
        return Outcome::NotApplicable(
            "no zones are declared in the config file: set members.NAME.zone".into(),
        );
    }
    if let Some(why) = facts.unconfirmed_membership_reason() {
        return Outcome::unknown(Reason::about("the current members", why), Severity::Critical);
    }
    let voters = facts.voters().count();
    match voters {
        0 => return Outcome::unknown(super::even_voters::explain_no_voters(facts), Severity::Warning),
        1 => return Outcome::NotApplicable("there is one voter: see single-voter".into()),
        _ => {}
    }
    let mut zones: BTreeMap<&str, Vec<&Member>> = BTreeMap::new();
    let mut tally = each_member(facts.voters(), Severity::Warning, |member, tally| match &member.zone {
        Some(zone) => zones.entry(zone).or_default().push(member),
        None if facts.workload.is_some() => {
            tally.add_gap("its pod is on no node with a zone", Severity::Warning)
        }
        None => tally.add_gap("its zone is not declared in the config file", Severity::Warning),
    });
    let needed = quorum::majority_size(voters);
    for (zone, inside) in &zones {
        let others = facts.voters().filter(|member| member.zone.as_deref() != Some(zone));
        if quorum::have_quorum(facts, others) {
            continue;
        }
        let names: Vec<String> = inside.iter().map(|m| m.label()).collect();
        let message = "if zone {zone} fails, quorum is lost: {inside} of {voters} voters are there ({names}), and \
                       {needed} are needed";
        tally.add_problem(
            Problem::new(Severity::Warning, message)
                .with_value("zone", *zone)
                .with_value("inside", inside.len())
                .with_value("voters", voters)
                .with_value("names", names)
                .with_value("needed", needed),
        );
    }
    let spread: Vec<String> =
        zones.iter().map(|(zone, inside)| format!("{zone}: {}", inside.len())).collect();
    tally.add_evidence("zones", Value::List(spread));
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, etcd_cluster};

    fn cluster_in_zones(zones: &[Option<&str>]) -> TestFacts {
        let mut facts = etcd_cluster(zones.len());
        facts.0.common.zones_declared = true;
        for (at, zone) in zones.iter().enumerate() {
            facts.member_mut(&format!("n{}", at + 1)).zone = zone.map(str::to_owned);
        }
        facts
    }

    #[test]
    fn three_zones_survive_and_two_do_not() {
        assert_problems(&CHECK, &cluster_in_zones(&[Some("a"), Some("b"), Some("c")]), &[]);
        assert_problems(&CHECK, &cluster_in_zones(&[Some("a"), Some("a"), Some("b")]), &[Severity::Warning]);
        assert_problems(
            &CHECK,
            &cluster_in_zones(&[Some("a"), Some("a"), Some("b"), Some("b"), Some("c")]),
            &[],
        );
        // An even split: losing either zone loses the quorum.
        assert_problems(
            &CHECK,
            &cluster_in_zones(&[Some("a"), Some("a"), Some("b"), Some("b")]),
            &[Severity::Warning, Severity::Warning],
        );
    }

    #[test]
    fn missing_zones_are_unknown() {
        assert!(matches!(etcd_cluster(3).run_check(&CHECK), Outcome::NotApplicable(_)));
        assert!(matches!(cluster_in_zones(&[Some("a")]).run_check(&CHECK), Outcome::NotApplicable(_)));
        assert_unknown(&CHECK, &cluster_in_zones(&[Some("a"), Some("b"), None]), Severity::Warning);
    }
}
