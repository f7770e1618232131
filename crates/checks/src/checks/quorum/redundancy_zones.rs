use crate::checks::consul_helpers::runs_enterprise;
use crate::facts::{CommonFacts, ConsulFacts, Reason, RedundancyZone};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "redundancy-zones",
    family: Family::Quorum,
    question: "Does every redundancy zone have one voter and one standby server?",
    why: "Autopilot keeps one voter in each zone, and promotes a standby server of the zone when that voter \
          fails. Without a standby server a failed voter is not replaced. If one zone has two voters, its \
          loss removes both.",
    runbook: Some("even-members"),
    thresholds: &[],
    sources: &[
        "https://developer.hashicorp.com/consul/docs/enterprise/redundancy",
        "https://developer.hashicorp.com/consul/api-docs/operator/autopilot: the state in Consul Enterprise \
         (tested with hand-written answers only)",
    ],
    rules: &[Rule::Consul {
        judge,
        remedy: Fix::changing_members(
            "Start another server in the zone that lacks one, with the zone's node_meta. See `consul operator \
                 autopilot state`.",
        ),
    }],
};

fn judge(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    if consul.responding_members(facts).next().is_none() {
        return Outcome::unknown(Reason::nobody_to_ask("no server answered"), Severity::Warning);
    }
    if !runs_enterprise(consul, facts) {
        return Outcome::NothingToCheck("redundancy zones need Consul Enterprise".into());
    }
    let tag = consul.autopilot.known().map(|config| config.redundancy_zone_tag.as_str());
    if tag == Some("") {
        return Outcome::NothingToCheck("autopilot has no redundancy_zone_tag".into());
    }
    let mut tally = Tally::new();
    let Some(state) = tally.need("autopilot's zones", &consul.zones, Severity::Warning) else {
        return tally.into_outcome();
    };
    if state.zones.is_empty() {
        let message =
            "autopilot has a redundancy_zone_tag, but no server has node_meta of that name: all servers vote";
        tally.add_problem(Problem::new(Severity::Warning, message));
    }
    let without: Vec<&str> = state
        .zones
        .iter()
        .filter(|(_, zone)| zone.voters.is_empty())
        .map(|(name, _)| name.as_str())
        .collect();
    for (name, zone) in &state.zones {
        tally.add_problems(zone_problems(name, zone, &without, facts));
    }
    tally.add_evidence("zones", state.zones.len());
    if let Some(tolerance) = state.optimistic_failure_tolerance {
        tally.add_evidence("optimistic_failure_tolerance", tolerance);
    }
    tally.into_outcome()
}

fn zone_problems(name: &str, zone: &RedundancyZone, without: &[&str], facts: &CommonFacts) -> Vec<Problem> {
    let label = |id: &String| facts.find_member(id).map_or_else(|| id.clone(), |member| member.label());
    let mut problems = Vec::new();
    if zone.voters.len() > 1 && !without.is_empty() {
        let voters: Vec<String> = zone.voters.iter().map(label).collect();
        let message = "zone {zone} has several voters ({voters}), but {without} has none: losing zone {zone} \
                    costs more votes than necessary";
        let without: Vec<String> = without.iter().map(|zone| (*zone).to_owned()).collect();
        let problem =
            Problem::new(Severity::Warning, message).with_value("voters", voters).with_value("zone", name);
        problems.push(problem.with_value("without", without));
    }
    if zone.servers.len() <= zone.voters.len() {
        let servers: Vec<String> = zone.servers.iter().map(label).collect();
        let message = "zone {zone} has no standby server: if a voter there ({servers}) fails, it is not \
                    replaced";
        problems.push(
            Problem::new(Severity::Warning, message).with_value("zone", name).with_value("servers", servers),
        );
    }
    problems
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, consul_cluster};
    use crate::facts::{Observed, RedundancyZones};

    /// Zones a, b and c with the ids of their servers and voters. Written by hand: no Consul Enterprise was
    /// available.
    fn cluster_with_zones(of: [(&[&str], &[&str]); 3]) -> TestFacts {
        let mut sample = enterprise_cluster();
        let own = |ids: &[&str]| ids.iter().map(|id| (*id).to_owned()).collect();
        let zones = ["a", "b", "c"].into_iter().zip(of).map(|(name, (all, voters))| {
            let failure_tolerance = all.len() as u64;
            (name.to_owned(), RedundancyZone { servers: own(all), voters: own(voters), failure_tolerance })
        });
        let zones = RedundancyZones { optimistic_failure_tolerance: Some(2), zones: zones.collect() };
        sample.consul_facts_mut().zones = Observed::Known(zones);
        sample
    }

    fn enterprise_cluster() -> TestFacts {
        let mut sample = consul_cluster(6);
        sample.consul_settings_mut("n1").enterprise = true;
        if let Observed::Known(config) = &mut sample.consul_facts_mut().autopilot {
            config.redundancy_zone_tag = "zone".into();
        }
        sample
    }

    #[test]
    fn voters_and_standby_servers() {
        assert!(matches!(consul_cluster(3).run_check(&CHECK), Outcome::NothingToCheck(_)));
        assert_unknown(&CHECK, &enterprise_cluster(), Severity::Warning);
        let well: [(&[&str], &[&str]); 3] =
            [(&["1", "2"], &["1"]), (&["3", "4"], &["3"]), (&["5", "6"], &["5"])];
        assert_problems(&CHECK, &cluster_with_zones(well), &[]);
        assert_problems(
            &CHECK,
            &cluster_with_zones([(&["1", "2", "3"], &["1", "2"]), (&["4"], &[]), well[2]]),
            &[Severity::Warning],
        );
        assert_problems(
            &CHECK,
            &cluster_with_zones([(&["1"], &["1"]), well[1], well[2]]),
            &[Severity::Warning],
        );
        let mut untagged = cluster_with_zones(well);
        untagged.consul_facts_mut().zones = Observed::Known(RedundancyZones::default());
        assert_problems(&CHECK, &untagged, &[Severity::Warning]);
        if let Observed::Known(config) = &mut untagged.consul_facts_mut().autopilot {
            config.redundancy_zone_tag.clear();
        }
        assert!(matches!(untagged.run_check(&CHECK), Outcome::NothingToCheck(_)));
    }
}
