//! What a run directory still tells when its journal is damaged, or was written by a newer quorate: which cluster the
//! run is of, and whether it came to its end. Every version keeps the fields that are read here. Nothing is carried out
//! from them.

use super::journal::JOURNAL_FILE;
use crate::trust;
use serde_json::Value;
use std::path::Path;

/// Names of a run's cluster, and how far the run came.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RunOutline {
    /// What the user called the cluster, and its hex id; `None` when neither the journal nor the plan file tells.
    pub cluster: Option<(String, String)>,
    /// Whether the journal records its end.
    pub is_over: bool,
}

impl RunOutline {
    /// Reads the journal line by line, and `plan.json` beside it.
    pub fn read(run_dir: &Path) -> RunOutline {
        let journal = trust::read_record(&run_dir.join(JOURNAL_FILE)).unwrap_or_default();
        let lines = journal.split(|byte| *byte == b'\n');
        let records: Vec<Value> = lines
            .filter_map(|line| Some(serde_json::from_slice::<Value>(line).ok()?.get_mut("record")?.take()))
            .collect();
        let plan_file = || {
            let text = trust::read_record(&run_dir.join("plan.json")).ok()?;
            parse_cluster(&serde_json::from_slice(&text).ok()?)
        };
        RunOutline {
            cluster: records.iter().find_map(|record| parse_cluster(&record["plan"])).or_else(plan_file),
            is_over: records
                .iter()
                .rev()
                .take_while(|record| record["kind"] != "undoing" && record["kind"] != "undone")
                .any(|record| record["kind"] == "finished" || record["kind"] == "rolled-back"),
        }
    }

    /// Whether the run may be of this cluster: when nothing tells, it may.
    pub fn may_belong_to(&self, name: &str, cluster_id: Option<&str>) -> bool {
        let Some((their_name, their_id)) = &self.cluster else { return true };
        their_name == name || cluster_id == Some(their_id)
    }
}

fn parse_cluster(plan: &Value) -> Option<(String, String)> {
    Some((plan["cluster"].as_str()?.to_owned(), plan["cluster_id"].as_str()?.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_outline(journal: &str, plan: &str) -> RunOutline {
        let dir = tempfile::tempdir().expect("a directory");
        std::fs::write(dir.path().join(JOURNAL_FILE), journal).expect("written");
        std::fs::write(dir.path().join("plan.json"), plan).expect("written");
        RunOutline::read(dir.path())
    }

    #[test]
    fn the_cluster_is_taken_from_the_journal_or_the_plan_file_and_else_may_be_any() {
        let plan = |name: &str, id: &str| {
            format!("{{\"cluster\": \"{name}\", \"cluster_id\": \"{id}\", \"new\": 1}}")
        };
        let line =
            |kind: &str, plan: &str| format!("{{\"record\": {{\"kind\": \"{kind}\", \"plan\": {plan}}}}}\n");
        let begun = line("plan", &plan("a", "1"));

        let found = read_outline(&format!("{begun}garbage\n7\n"), "");
        assert_eq!(found, RunOutline { cluster: Some(("a".into(), "1".into())), is_over: false });
        assert!(found.may_belong_to("a", None) && found.may_belong_to("other", Some("1")));
        assert!(!found.may_belong_to("b", None) && !found.may_belong_to("b", Some("2")));

        assert_eq!(read_outline("garbage\n", &plan("b", "2")).cluster, Some(("b".into(), "2".into())));
        let nothing = read_outline("garbage\n", "{\"cluster\":");
        assert!(nothing.may_belong_to("any", None) && !nothing.is_over);
        assert!(read_outline(&format!("{begun}garbage\n{}", line("finished", "null")), "").is_over);
    }
}
