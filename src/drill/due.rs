//! Whether a drill is due. Pure: the answer comes from the evidence, never from a date in a file that people edit.

use super::chain::BrokenEvidence;
use super::evidence::DrillRecord;
use super::report::{DrillReport, DrillVerdict, DrilledCluster};
use super::scenarios::find_scenario;
use crate::value::{AgeStyle, format_age, version_numbers};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The scenario that counts where none is named: what drills a recovery from end to end.
pub const DEFAULT_SCENARIO: &str = "stuck-quorum";

/// From this share of the greatest age on, a drill is due soon.
const DUE_SOON_SHARE: f64 = 0.8;

/// State of one scenario.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DrillState {
    /// The last drill passed and is recent enough.
    Fresh,
    /// The last drill passed, but will be too old soon.
    Soon,
    /// A drill is due: the last one is too old or failed, there is none, or the evidence was changed.
    Due,
}

impl DrillState {
    /// The word of the JSON contract.
    pub fn name(self) -> &'static str {
        match self {
            DrillState::Fresh => "fresh",
            DrillState::Soon => "soon",
            DrillState::Due => "due",
        }
    }
}

/// The answer for one scenario.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DueReport {
    /// Name of the scenario.
    pub scenario: String,
    /// The system whose drills were counted.
    pub backend: String,
    /// Its state.
    pub standing: DrillState,
    /// The reason, as a sentence.
    pub why: String,
    /// Id of the drill that this is based on.
    pub drill: Option<String>,
    /// When that drill began, RFC 3339 UTC.
    pub began_at: Option<String>,
}

#[derive(Debug, Clone, Copy)]
pub struct DueQuery<'a> {
    pub scenario: &'a str,
    pub backend: &'a str,
    /// Only drills of servers of this version or minor version count.
    pub version: Option<&'a str>,
    /// Only drills that fit this cluster count.
    pub cluster: Option<&'a DrilledCluster>,
    pub max_age: Duration,
    pub now: Timestamp,
}

/// Judges one scenario by its newest drill that proves anything. `records`: oldest first.
pub fn evaluate_due(question: DueQuery<'_>, records: &[DrillRecord], breaks: &[BrokenEvidence]) -> DueReport {
    let answer = |standing, why: String, of: Option<&DrillRecord>| DueReport {
        scenario: question.scenario.to_owned(),
        backend: question.backend.to_owned(),
        standing,
        why,
        drill: of.map(|record| record.report.id.clone()),
        began_at: of.map(|record| record.report.began_at.clone()),
    };
    if let Some(broken) = breaks.first() {
        let place = broken.drill.as_deref().map_or_else(String::new, |drill| format!("{drill}: "));
        return answer(
            DrillState::Due,
            format!("The evidence was changed or is incomplete: {place}{}.", broken.what),
            None,
        );
    }
    let counts = |record: &&DrillRecord| {
        record.report.scenario == question.scenario
            && record.report.backend == question.backend
            && question.version.is_none_or(|version| matches_version(&record.report.server_version, version))
            && question.cluster.is_none_or(|cluster| fits_cluster(&record.report, cluster))
    };
    let has_result = |record: &&DrillRecord| record.report.verdict != DrillVerdict::Invalid;
    let Some(last) = records.iter().filter(counts).rfind(has_result) else {
        let which = question
            .cluster
            .map(|cluster| format!(" that fits {}", describe_cluster(cluster)))
            .unwrap_or_default();
        return answer(DrillState::Due, format!("There is no drill of this scenario{which}."), None);
    };
    if last.report.verdict == DrillVerdict::Fail {
        return answer(DrillState::Due, "The last drill failed.".into(), Some(last));
    }
    let Ok(began) = last.report.began_at.parse::<Timestamp>() else {
        return answer(DrillState::Due, "The last drill has no valid date.".into(), Some(last));
    };
    let age = question.now.duration_since(began).as_secs_f64();
    let limit = question.max_age.as_secs_f64();
    let is_newest = records.iter().rfind(counts).is_some_and(|newest| has_result(&newest));
    let later = if is_newest { "" } else { " A later drill had no result." };
    let why = format!(
        "Passed {} ago (limit {}).{later}",
        format_age(age, AgeStyle::Span),
        format_age(limit, AgeStyle::Span)
    );
    match age {
        age if age < 0.0 => answer(
            DrillState::Due,
            "The date of the last drill is in the future: a clock is wrong.".into(),
            Some(last),
        ),
        age if age > limit => answer(DrillState::Due, why, Some(last)),
        age if age > limit * DUE_SOON_SHARE => answer(DrillState::Soon, why, Some(last)),
        _ => answer(DrillState::Fresh, why, Some(last)),
    }
}

/// A restore and a readiness drill are about one cluster. Any other drill is about every cluster of its release line, size and TLS.
fn fits_cluster(report: &DrillReport, cluster: &DrilledCluster) -> bool {
    let Some(scenario) = find_scenario(&report.scenario) else { return false };
    if scenario.is_about_one_cluster() {
        let has_other_id =
            |own: &DrilledCluster| own.id.is_some() && cluster.id.is_some() && own.id != cluster.id;
        return report.cluster.as_ref().is_some_and(|own| own.name == cluster.name && !has_other_id(own));
    }
    cluster.version.as_ref().is_some_and(|version| is_same_line(version, &report.server_version))
        && cluster.voters.is_some_and(|voters| scenario.choose_nodes(voters) as u64 == report.nodes)
        && (report.tls || !cluster.tls)
}

/// Whether two versions differ at most in their patch.
pub fn is_same_line(one: &str, other: &str) -> bool {
    version_numbers(one).into_iter().take(2).eq(version_numbers(other).into_iter().take(2))
}

fn describe_cluster(cluster: &DrilledCluster) -> String {
    let Some((voters, version)) = cluster.voters.zip(cluster.version.as_ref()) else {
        return cluster.name.clone();
    };
    format!("{} ({voters} × {version}{})", cluster.name, if cluster.tls { " with TLS" } else { "" })
}

/// `3.6` counts every `3.6.x`, `3.6.1` only itself.
fn matches_version(version: &str, wanted: &str) -> bool {
    version == wanted || version.strip_prefix(wanted).is_some_and(|rest| rest.starts_with('.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY: u64 = 86_400;
    const NOW: i64 = 1_800_000_000;

    fn sample_record(id: &str, scenario: &str, verdict: DrillVerdict, days_ago: i64) -> DrillRecord {
        let began = Timestamp::from_second(NOW - days_ago * DAY as i64).expect("a time");
        let report = DrillReport {
            scenario: scenario.into(),
            verdict,
            began_at: began.to_string(),
            ..DrillReport::sample(id)
        };
        DrillRecord { report, follows: String::new(), files: Vec::new() }
    }

    fn evaluate_records(
        records: &[DrillRecord],
        breaks: &[BrokenEvidence],
        version: Option<&str>,
    ) -> (DrillState, Option<String>) {
        let question = DueQuery {
            scenario: "stuck-quorum",
            backend: "etcd",
            version,
            cluster: None,
            max_age: Duration::from_secs(90 * DAY),
            now: Timestamp::from_second(NOW).expect("a time"),
        };
        let report = evaluate_due(question, records, breaks);
        (report.standing, report.drill)
    }

    #[test]
    fn a_drill_fits_by_release_line_size_and_tls_and_a_restore_by_name() {
        let cluster = |version: &str, voters, tls| DrilledCluster {
            name: "prod".into(),
            id: None,
            version: Some(version.into()),
            voters: Some(voters),
            tls,
        };
        let report = DrillReport::sample("a");
        let clusters = [
            cluster("3.6.2", 3, false),
            cluster("3.6.2", 1, false),
            cluster("3.5.16", 3, false),
            cluster("3.6.16", 5, false),
            cluster("3.6.16", 3, true),
        ];
        assert_eq!(
            clusters.each_ref().map(|cluster| fits_cluster(&report, cluster)),
            [true, true, false, false, false]
        );
        let mut restore = DrillReport { scenario: "restore".into(), ..report };
        assert!(!fits_cluster(&restore, &clusters[0]));
        restore.cluster = Some(clusters[3].clone());
        assert!(fits_cluster(&restore, &clusters[0]));
        let with_id = |id: &str| DrilledCluster { id: Some(id.into()), ..clusters[0].clone() };
        restore.cluster = Some(with_id("a1"));
        assert!(fits_cluster(&restore, &with_id("a1")) && !fits_cluster(&restore, &with_id("b2")));
    }

    #[test]
    fn age_decides_for_what_passed() {
        let of = |days| {
            evaluate_records(&[sample_record("a", "stuck-quorum", DrillVerdict::Pass, days)], &[], None).0
        };
        assert_eq!(
            [of(0), of(71), of(73), of(89), of(91)].map(DrillState::name),
            ["fresh", "fresh", "soon", "soon", "due"]
        );
        assert_eq!(of(-1), DrillState::Due, "a drill in the future");
    }

    #[test]
    fn never_failed_or_of_something_else_is_due() {
        assert_eq!(evaluate_records(&[], &[], None), (DrillState::Due, None));
        let other = sample_record("a", "slow-disk", DrillVerdict::Pass, 1);
        assert_eq!(evaluate_records(&[other], &[], None), (DrillState::Due, None));
        let then_failed = [
            sample_record("a", "stuck-quorum", DrillVerdict::Pass, 2),
            sample_record("b", "stuck-quorum", DrillVerdict::Fail, 1),
        ];
        assert_eq!(evaluate_records(&then_failed, &[], None), (DrillState::Due, Some("b".into())));
        let then_nothing = [
            sample_record("a", "stuck-quorum", DrillVerdict::Pass, 2),
            sample_record("b", "stuck-quorum", DrillVerdict::Invalid, 1),
        ];
        assert_eq!(evaluate_records(&then_nothing, &[], None), (DrillState::Fresh, Some("a".into())));
    }

    #[test]
    fn a_version_counts_by_its_parts_and_broken_evidence_counts_for_nothing() {
        let passed = [sample_record("a", "stuck-quorum", DrillVerdict::Pass, 1)];
        let of = |version| evaluate_records(&passed, &[], Some(version)).0;
        assert_eq!([of("3.6"), of("3.6.16")], [DrillState::Fresh; 2]);
        assert_eq!([of("3.6.1"), of("3.7"), of("3")].map(DrillState::name), ["due", "due", "fresh"]);
        assert_eq!(
            evaluate_records(&passed, &[BrokenEvidence::of_drill("a", "x")], None),
            (DrillState::Due, None)
        );
    }
}
