use super::log_files::{read_log, scan_member_log, to_segments, write_log};
use crate::format::etcd::wal::{
    ConfChangeKind, EntryOperation, EntryStatus, LogReplay, LogScan, LogSegment, rewrite_as_committed,
};
use crate::plan::operation::partial_path::publish_dir;
use crate::plan::prelude::*;

/// Writes a log again with every entry in it decided, for a cluster of its own.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DecideLog {
    /// On which host.
    pub host: String,
    /// The directory of the stopped server's log; it is only read.
    pub from: PathBuf,
    /// The directory to be made; until it is whole it is called `….part`.
    pub to: PathBuf,
    /// Whose log it is: hex id of the cluster.
    pub cluster_id: String,
    /// Hex id of the member.
    pub member_id: String,
    /// Hex id of the cluster that it is written for.
    pub alone_id: String,
    /// Term of its last entry when the plan was made. Without this entry nothing is done. Later entries are decided too: a
    /// leader that has lost its followers adds some until it steps down.
    pub last_term: u64,
    /// Index of that entry.
    pub last_index: u64,
    /// Index up to which its database holds everything: records of newer snapshots are left out.
    pub applied: u64,
}

#[async_trait(?Send)]
impl Operation for DecideLog {
    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::BuiltPath(&self.host, &self.to)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let files = read_log(host, &self.from).await?;
        let segments = to_segments(&files);
        let scan = scan_member_log(&segments, &self.from, &self.member_id, &self.cluster_id)?;
        self.check_planned_entries(&segments, &scan)
            .map_err(|why| format_err!("{}: {why}: roll back, and make a new plan", self.from.display()))?;
        let alone = u64::from_str_radix(&self.alone_id, 16)?;
        let decided = rewrite_as_committed(&segments, &scan, alone, self.applied)
            .context("the log has no entry to commit")?;
        let part = write_log(host, consent, &self.to, decided).await?;
        publish_dir(host, consent, &part, &self.to, None).await
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        model.create_path(&self.to, &self.alone_id)
    }
}

impl DecideLog {
    /// Entries that a plan lists are still there if the last one is, with its term.
    fn check_planned_entries(&self, segments: &[LogSegment<'_>], scan: &LogScan) -> Result<(), ErrorChain> {
        let term = self.last_term;
        let index = self.last_index;
        if scan.find_term(index) != Some(term) {
            bail!("the log no longer has the entry of term {term} and index {index}");
        }
        let own = u64::from_str_radix(&self.member_id, 16)?;
        let removes_member = |operation: &EntryOperation| match operation {
            EntryOperation::ConfChange { changes } => {
                changes.iter().any(|one| one.change == ConfChangeKind::Remove && one.member == own)
            }
            _ => false,
        };
        let mut later = LogReplay::new(segments, scan, None, index.saturating_add(1))
            .filter(|entry| entry.mark != EntryStatus::Overwritten);
        match later.find(|entry| removes_member(&entry.operation)) {
            Some(entry) => {
                Err(format_err!("entry {}, which is newer than the plan, removes this member", entry.index))
            }
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::etcd::wal::fixtures::LogWriter;
    use crate::format::etcd::wal::scan_segments;

    /// What becomes of a plan for a log of 3 entries of term 2, when `change` was written after it.
    fn check(change: impl FnOnce(&mut LogWriter)) -> Result<(), ErrorChain> {
        let mut log = LogWriter::new();
        log.write_state(2, 7, 0);
        (1..4).for_each(|index| log.write_put(index, 2, "/a"));
        change(&mut log);
        let files = log.into_files();
        let segments = [LogSegment { sequence: 0, first_index: 0, source: &files[0] }];
        let scan = scan_segments(&segments);
        assert!(scan.is_sound(), "{:?}", scan.damages);
        let decide = DecideLog {
            host: LOCAL_HOST.into(),
            from: "/a".into(),
            to: "/b".into(),
            cluster_id: "63".into(),
            member_id: "7".into(),
            alone_id: "1".into(),
            last_term: 2,
            last_index: 3,
            applied: 1,
        };
        decide.check_planned_entries(&segments, &scan)
    }

    #[test]
    fn a_log_may_grow_after_the_plan_but_must_keep_its_entries() {
        assert_eq!(check(|_| {}), Ok(()));
        assert_eq!(check(|log| log.write_put(4, 2, "/b")), Ok(()));
        assert_eq!(check(|log| log.write_removal(4, 2, 8)), Ok(()), "another member");
        let overwritten = check(|log| {
            log.write_state(3, 7, 0);
            log.write_put(3, 3, "/c");
        });
        assert!(
            overwritten
                .is_err_and(|why| why.to_string().contains("no longer has the entry of term 2 and index 3"))
        );
        let shorter = check(|log| {
            log.write_state(3, 7, 0);
            log.write_put(2, 3, "/c");
        });
        assert!(shorter.is_err());
        let removed = check(|log| log.write_removal(4, 2, 7));
        assert!(removed.is_err_and(|why| why.to_string().contains("removes this member")));
    }
}
