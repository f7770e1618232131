//! The annotation of a StatefulSet in which a run keeps the copy of its journal.

use super::hold::read_mark;
use super::{PodSet, StatefulSetPods, group};
use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::error::ErrorChain;
use crate::facts::OpenRun;
use crate::host::volumes::JournalNote;
use crate::kubernetes::ObjectFields;
use async_trait::async_trait;
use serde_json::json;

const JOURNAL: &str = "quorate.recovery/journal";

fn find_note(set: &PodSet) -> Option<&str> {
    set.annotation(JOURNAL)
}

/// A change of members holds the pods too, and its mark does not say so: both can leave a member without data.
pub(super) fn describe_holding_run(set: &PodSet) -> Option<OpenRun> {
    let mark = Some(read_mark(set)).filter(|mark| !mark.is_null())?;
    let [run, journal, machine] =
        ["run", "journal", "machine"].map(|key| mark[key].as_str().unwrap_or_default().to_owned());
    Some(OpenRun {
        id: run,
        work: "run".to_owned(),
        is_recovery: true,
        only_at: find_note(set).is_none().then(|| format!("{machine}, which has its journal in {journal}")),
        operator: Some(format!("the operator on {machine}")),
        ..OpenRun::default()
    })
}

impl StatefulSetPods {
    /// No run can have begun on pods without a StatefulSet.
    async fn read_annotated(&self, deadline: Deadline) -> Result<Option<PodSet>, ErrorChain> {
        if group::is_group(&self.set) { Ok(None) } else { self.read_set(deadline).await.map(Some) }
    }
}

#[async_trait]
impl JournalNote for StatefulSetPods {
    async fn read_note(&self, deadline: Deadline) -> Result<Option<String>, ErrorChain> {
        Ok(self.read_annotated(deadline).await?.as_ref().and_then(find_note).map(str::to_owned))
    }

    async fn swap_note(
        &self,
        _: &Consent,
        expected: Option<&str>,
        new: Option<&str>,
        deadline: Deadline,
    ) -> Result<bool, ErrorChain> {
        let set = self.read_set(deadline).await?;
        if find_note(&set) != expected {
            return Ok(false);
        }
        self.patch(
            &self.set_path(),
            &set.metadata,
            json!({ "metadata": { "annotations": { JOURNAL: new } } }),
            deadline,
        )
        .await
    }

    async fn find_holding_run(&self, deadline: Deadline) -> Result<Option<String>, ErrorChain> {
        let set = self.read_annotated(deadline).await?;
        Ok(set.and_then(|set| read_mark(&set)["run"].as_str().map(str::to_owned)))
    }
}
