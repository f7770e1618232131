//! Whether the members are known to have different data, for the manifest of a snapshot.

use super::{Selection, evaluate_checks};
use crate::facts::{Facts, parse_alarm};
use crate::finding::{Severity, Status};
use crate::policy::Policy;

/// It does not show which member has the right data.
pub fn has_diverged(facts: &Facts) -> bool {
    let checks = ["revision-divergence", "data-divergence"];
    let selection = Selection { only: checks.map(Into::into).into(), ..Selection::default() };
    let is_found = evaluate_checks(facts, &Policy::default(), &[], &selection).iter().any(|finding| {
        checks.contains(&finding.check.slug)
            && (finding.status, finding.severity) == (Status::Fail, Some(Severity::Critical))
    });
    let members = facts.native.etcd().into_iter().flat_map(|etcd| etcd.responding_members(&facts.common));
    let mut alarms = members.flat_map(|(_, status)| &status.errors).filter_map(|error| parse_alarm(error));
    is_found || alarms.any(|(_, kind)| kind == "CORRUPT")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{etcd_cluster, zookeeper_ensemble};

    #[test]
    fn only_an_alarm_about_the_data_counts() {
        assert!(!has_diverged(&zookeeper_ensemble(3).0));
        for (alarm, expected) in [("NOSPACE", false), ("CORRUPT", true)] {
            let mut sample = etcd_cluster(3);
            sample.status_mut("n1").errors.push(format!("memberID:1 alarm:{alarm} "));
            assert_eq!(has_diverged(&sample.0), expected, "{alarm}");
        }
    }
}
