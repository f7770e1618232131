//! The one drill without a lab: its report is made from what [`crate::recover::readiness`] finds on the user's cluster. Pure.

use super::report::{
    DrillReport, DrillVerdict, DrilledCluster, Expectation, ExpectationResult, Measurement, RecoveryTimes,
    RestoredBackup, SCHEMA, WriteTraffic,
};
use super::scenarios::{Requirement, Scenario};
use super::timeline::Timeline;
use crate::advice::advice;
use crate::checks;
use crate::facts::Facts;
use crate::policy::Policy;
use crate::recover::readiness::{Obstacle, Precondition, Readiness, Standing};
use crate::report::format_rfc3339;
use jiff::{SignedDuration, Timestamp};
use std::time::Duration;

pub const SCENARIO: Scenario = Scenario {
    slug: "readiness",
    about: "Changes nothing, and plans the recovery of your own cluster: from each member as the only survivor, and from the newest \
            backup. Expected: no obstacle.",
    nodes: 1,
    needs: &[Requirement::Cluster],
    run: None,
};

pub struct ReadinessDrill {
    pub id: String,
    pub began_at: Timestamp,
    pub operator: String,
    pub note: Option<String>,
    pub cluster: DrilledCluster,
    pub backup: Option<RestoredBackup>,
    pub max_outage: Option<Duration>,
}

pub fn build_report(drill: ReadinessDrill, readiness: Readiness, timeline: &Timeline) -> DrillReport {
    let mut expectations = list_expectations(&readiness.common, &readiness.recoveries);
    let slowest_s = readiness.recoveries.iter().filter_map(|recovery| recovery.expected_s).max();
    expectations.extend(drill.max_outage.map(|limit| compare_outage(slowest_s, limit)));
    let measure = |seconds| Measurement {
        what: "expected recovery time".into(),
        value: seconds as f64,
        unit: "s".into(),
    };
    let (phases, moments) = timeline.phases_and_events();
    DrillReport {
        schema: SCHEMA.into(),
        id: drill.id,
        scenario: SCENARIO.slug.into(),
        backend: readiness.facts.common.backend.name().into(),
        server_version: drill.cluster.version.clone().unwrap_or_default(),
        quorate: env!("CARGO_PKG_VERSION").into(),
        nodes: readiness.facts.common.members.len() as u64,
        tls: drill.cluster.tls,
        isolation: None,
        cluster: Some(drill.cluster),
        operator: Some(drill.operator),
        note: drill.note,
        by_hand: false,
        notes: readiness.notes,
        backup: drill.backup,
        verdict: DrillVerdict::from_expectations(&expectations),
        began_at: format_rfc3339(drill.began_at),
        duration_ms: timeline.clock().elapsed_ms(),
        times: RecoveryTimes::default(),
        writes: None,
        expectations,
        phases,
        moments,
        measures: slowest_s.map(measure).into_iter().collect(),
        traffic: WriteTraffic::default(),
        recoveries: Vec::new(),
        machine: super::run::describe_machine(),
    }
}

/// Each obstacle is listed once, where it is met first. No recovery is called possible while a common precondition does not hold.
fn list_expectations(common: &[Precondition], recoveries: &[Precondition]) -> Vec<Expectation> {
    let is_blocked = common.iter().any(|one| matches!(one.standing, Standing::Blocked(_)));
    let is_unknown = common.iter().any(|one| matches!(one.standing, Standing::Unknown(_)));
    let mut listed: Vec<&Obstacle> = Vec::new();
    let mut expectations = Vec::new();
    for (at, precondition) in common.iter().chain(recoveries).enumerate() {
        let is_recovery = at >= common.len();
        let expect = |held, found: &str, fix: Option<&String>| Expectation {
            what: precondition.what.clone(),
            held,
            found: found.to_owned(),
            fix: fix.filter(|fix| !fix.is_empty()).cloned(),
        };
        let obstacles: &[Obstacle] = match &precondition.standing {
            Standing::Blocked(obstacles) => obstacles,
            Standing::Met(_) if is_recovery && is_blocked => &[],
            Standing::Met(_) if is_recovery && is_unknown => {
                expectations.push(expect(
                    ExpectationResult::Unseen,
                    "it depends on what is not known above",
                    None,
                ));
                continue;
            }
            Standing::Met(found) => {
                expectations.push(expect(ExpectationResult::Yes, found, None));
                continue;
            }
            Standing::Unknown(why) => {
                expectations.push(expect(ExpectationResult::Unseen, why, None));
                continue;
            }
        };
        let before = expectations.len();
        for obstacle in obstacles {
            if !is_recovery || !listed.contains(&obstacle) {
                listed.push(obstacle);
                expectations.push(expect(
                    ExpectationResult::No,
                    &obstacle.why,
                    Some(&obstacle.fix.to_string()),
                ));
            }
        }
        if expectations.len() == before {
            expectations.push(expect(ExpectationResult::No, "an obstacle above prevents it", None));
        }
    }
    expectations
}

fn compare_outage(slowest_s: Option<u64>, limit: Duration) -> Expectation {
    let (held, found) = match slowest_s {
        Some(seconds) if Duration::from_secs(seconds) <= limit => {
            (ExpectationResult::Yes, format!("about {seconds} s"))
        }
        Some(seconds) => (ExpectationResult::No, format!("about {seconds} s")),
        None => (ExpectationResult::Unseen, "no recovery could be planned".to_owned()),
    };
    Expectation {
        what: format!("the slowest recovery takes at most {} s", limit.as_secs_f64()),
        held,
        found,
        fix: None,
    }
}

/// What forbids a restart today makes a recovery fail too: it starts the same servers. `None` if nothing does.
pub fn check_prohibitions(facts: &Facts, policy: &Policy) -> Option<Precondition> {
    let prohibitions = checks::Prohibitions::find(facts, policy);
    let describe = |found: &checks::ProhibitingProblem| Obstacle {
        why: found
            .problem
            .member
            .iter()
            .cloned()
            .chain([found.problem.sentence()])
            .collect::<Vec<_>>()
            .join(": "),
        fix: advice!("`quorate check --only {slug}` says what to do.", slug = found.check.slug),
    };
    let obstacles: Vec<Obstacle> = prohibitions.against_new_start().map(describe).collect();
    let what = "the servers would work after a start".to_owned();
    (!obstacles.is_empty()).then_some(Precondition {
        what,
        standing: Standing::Blocked(obstacles),
        expected_s: None,
    })
}

pub fn find_max_backup_age(policy: &Policy) -> SignedDuration {
    let days = policy.value(&checks::SNAPSHOT_AGE_CRITICAL);
    SignedDuration::try_from_secs_f64(days * 86_400.0).unwrap_or(SignedDuration::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ExpectationResult::{No, Unseen, Yes};

    fn precondition(standing: Standing) -> Precondition {
        Precondition { what: String::new(), standing, expected_s: None }
    }

    fn met() -> Precondition {
        precondition(Standing::Met("fine".into()))
    }

    fn blocked(whys: &[&str]) -> Precondition {
        precondition(Standing::Blocked(
            whys.iter().map(|why| Obstacle { why: (*why).into(), fix: "Fix it.".into() }).collect(),
        ))
    }

    fn judge(common: &[Precondition], recoveries: &[Precondition]) -> Vec<(ExpectationResult, bool)> {
        list_expectations(common, recoveries).iter().map(|one| (one.held, one.fix.is_some())).collect()
    }

    #[test]
    fn no_recovery_is_possible_while_a_common_precondition_fails_or_is_unknown() {
        assert_eq!(judge(&[met()], &[met()]), [(Yes, false), (Yes, false)]);
        assert_eq!(judge(&[blocked(&["a"])], &[met()]), [(No, true), (No, false)]);
        assert_eq!(
            judge(&[precondition(Standing::Unknown("?".into()))], &[met()]),
            [(Unseen, false), (Unseen, false)]
        );
    }

    #[test]
    fn an_obstacle_of_several_recoveries_has_its_fix_once() {
        let recoveries = [blocked(&["a", "b"]), blocked(&["a"]), blocked(&["c", "b"])];
        assert_eq!(judge(&[], &recoveries), [(No, true), (No, true), (No, false), (No, true)]);
    }
}
