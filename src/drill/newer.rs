//! Drills whose evidence a newer quorate wrote. Their verdict is unknown, which matters only for their scenario and system.

use super::due::{DrillState, DueQuery, DueReport, evaluate_due};
use super::evidence::StoredDrills;
use crate::stored::NewerFormat;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

/// A drill that only a newer quorate can read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct NewerDrill {
    /// Its id.
    pub id: String,
    /// Which scenario; `null` if that is unknown.
    pub scenario: Option<String>,
    /// Which system; `null` if that is unknown.
    pub backend: Option<String>,
    /// Why it cannot be read.
    pub why: String,
    /// Number of readable drills before it.
    #[serde(skip)]
    pub position: usize,
}

impl NewerDrill {
    /// Reads only the fields of a record that every version keeps.
    pub(super) fn new(id: &str, record: &[u8], newer: &NewerFormat, position: usize) -> NewerDrill {
        let record: Value = serde_json::from_slice(record).unwrap_or_default();
        NewerDrill {
            id: id.to_owned(),
            scenario: record["scenario"].as_str().map(str::to_owned),
            backend: record["backend"].as_str().map(str::to_owned),
            why: newer.to_string(),
            position,
        }
    }

    pub fn describe(&self) -> String {
        format!("{}: {}", self.id, self.why)
    }
}

impl StoredDrills {
    /// The last newer drill that may be of this scenario and system, if it came after the readable drill `last`.
    pub fn find_newer(&self, scenario: &str, backend: &str, last: Option<&str>) -> Option<&NewerDrill> {
        let last = self.records.iter().position(|record| Some(record.report.id.as_str()) == last);
        self.newer.iter().rfind(|drill| {
            drill.scenario.as_deref().is_none_or(|theirs| theirs == scenario)
                && drill.backend.as_deref().is_none_or(|theirs| theirs == backend)
                && last.is_none_or(|last| drill.position > last)
        })
    }

    /// A drill is due if the last one cannot be read: it may have failed.
    pub fn evaluate_due(&self, question: DueQuery<'_>) -> DueReport {
        let report = evaluate_due(question, &self.records, &self.breaks);
        match self.find_newer(question.scenario, question.backend, report.drill.as_deref()) {
            Some(newer) if self.breaks.is_empty() => DueReport {
                standing: DrillState::Due,
                why: format!("The result of the last drill is unknown: {}.", newer.why),
                drill: Some(newer.id.clone()),
                began_at: None,
                ..report
            },
            _ => report,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::drill::evidence::EvidenceStore;
    use crate::drill::report::DrillReport;
    use jiff::Timestamp;
    use std::time::Duration;

    fn seal(store: &EvidenceStore, report: &DrillReport) {
        let evidence = store.create_evidence(&report.id).expect("begins");
        evidence.seal(report, Timestamp::UNIX_EPOCH).expect("sealed");
    }

    fn newer_report(id: &str, backend: &str) -> DrillReport {
        DrillReport { schema: "quorate.drill/v2".into(), backend: backend.into(), ..DrillReport::sample(id) }
    }

    fn ask_due(store: &EvidenceStore) -> DueReport {
        let sample = DrillReport::sample("");
        let stored = store.read_drills(true).expect("reads");
        assert_eq!(stored.breaks, []);
        stored.evaluate_due(DueQuery {
            scenario: &sample.scenario,
            backend: "etcd",
            version: None,
            cluster: None,
            max_age: Duration::from_secs(60),
            now: sample.began_at.parse().expect("a time"),
        })
    }

    #[test]
    fn a_newer_record_counts_only_against_its_own_system_until_the_next_drill() {
        let dir = tempfile::tempdir().expect("a directory");
        let store = EvidenceStore::new(dir.path().to_owned());
        seal(&store, &DrillReport::sample("drill-1"));
        seal(&store, &newer_report("drill-2", "consul"));
        assert_eq!(ask_due(&store).standing, DrillState::Fresh);
        seal(&store, &newer_report("drill-3", "etcd"));
        let due = ask_due(&store);
        assert!(due.standing == DrillState::Due && due.why.contains("written by a newer quorate"), "{due:?}");
        seal(&store, &DrillReport::sample("drill-4"));
        assert_eq!(ask_due(&store).standing, DrillState::Fresh);
    }

    #[test]
    fn a_newer_line_is_not_a_break_and_a_newer_head_is_not_replaced() {
        let dir = tempfile::tempdir().expect("a directory");
        let store = EvidenceStore::new(dir.path().to_owned());
        seal(&store, &DrillReport::sample("drill-1"));
        let chain = dir.path().join("chain.jsonl");
        let line = std::fs::read_to_string(&chain)
            .expect("readable")
            .replace("\"format\":1", "\"format\":2")
            .replace("\"sealed_at\"", "\"at\"");
        std::fs::write(&chain, &line).expect("written");
        let hash = crate::drill::chain::sha256_hex(line.trim_end().as_bytes());
        let head = format!(r#"{{"format":2,"drills":1,"line":"{hash}"}}"#);
        std::fs::write(dir.path().join("head.json"), &head).expect("written");
        assert!(ask_due(&store).why.contains("written by a newer quorate"));
        seal(&store, &DrillReport::sample("drill-2"));
        assert_eq!(ask_due(&store).standing, DrillState::Fresh);
        assert_eq!(std::fs::read_to_string(dir.path().join("head.json")).expect("readable"), head);
    }
}
