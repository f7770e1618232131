use crate::facts::BackendKind;
use crate::plan::position::CopyReader;
use crate::plan::prelude::*;
use crate::plan::{Position, SeenCopy};
use crate::profile::Consensus;
use futures_util::future::try_join_all;

/// The data of these members ends where it did when the plan was made: no quorum has written to it, and no disk was exchanged.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Unmoved {
    /// What the plan saw.
    pub copies: Vec<SeenCopy>,
    /// A copy may have reached this term or epoch: then it has had a quorum with a server of the recovered cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub own_term: Option<u64>,
}

#[async_trait(?Send)]
impl Condition for Unmoved {
    fn describe(&self) -> String {
        let names: Vec<&str> = self.copies.iter().map(|copy| copy.member.as_str()).collect();
        format!("the data of {} is as the plan saw it", names.join(", "))
    }

    /// It lists only copies that no earlier step has changed.
    fn is_changed_by(&self, _: &Resource<'_>) -> bool {
        false
    }

    fn outdates_plan(&self) -> bool {
        true
    }

    async fn check(&self, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let results = try_join_all(self.copies.iter().map(|copy| self.check_copy(copy, driver))).await?;
        Ok(results.into_iter().find(|result| *result != CheckResult::Yes).unwrap_or(CheckResult::Yes))
    }

    #[cfg(test)]
    fn holds_in(&self, model: &ModelState) -> bool {
        let judge =
            |copy: &SeenCopy| self.judge(copy, Some(model.find_position(&copy.at.dir)), model.backend);
        self.copies.iter().all(|copy| judge(copy) == CheckResult::Yes)
    }
}

impl Unmoved {
    async fn check_copy(&self, copy: &SeenCopy, driver: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        let backend = driver.backend().kind();
        let reader = CopyReader { host: driver.find_host(&copy.at.host)?, backend, at: &copy.at };
        if reader.read_stamp().await? == copy.stamp || is_still_without_entries(copy, &reader).await {
            return Ok(CheckResult::Yes);
        }
        Ok(self.judge(copy, reader.read_position().await?, backend))
    }

    /// For a copy whose files have changed, as they also do in an election without a winner.
    fn judge(&self, copy: &SeenCopy, now: Option<Position>, backend: BackendKind) -> CheckResult {
        let name = &copy.member;
        let describe = |position: Position| match position {
            Position { term: 0, index: 0 } => "no data".to_owned(),
            _ => format!("data up to {}", position.describe(backend)),
        };
        let is_raft = backend.profile().consensus == Consensus::Raft;
        match (copy.position, now) {
            (_, Some(now)) if self.own_term.is_some_and(|own| now.term >= own) => CheckResult::Yes,
            // An empty server that starts, as after a reboot, writes its member list in term 1. A leader has a later term.
            (Some(then), Some(now)) if is_raft && then.term.max(now.term) <= 1 => CheckResult::Yes,
            (Some(then), Some(now)) => met_or(then == now, || {
                format!("{name} has {}; the plan saw {}", describe(now), describe(then))
            }),
            (Some(_), None) => CheckResult::Unknown(format!("the log of {name} cannot be read")),
            (None, _) => CheckResult::No(format!("the log of {name} was changed")),
        }
    }
}

/// A server that crashes in a loop on a damaged log changes that file, and gains no data.
async fn is_still_without_entries(copy: &SeenCopy, reader: &CopyReader<'_>) -> bool {
    copy.position.is_none() && reader.has_empty_last_log().await
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::local::LocalHost;

    #[tokio::test]
    async fn a_damaged_log_that_its_server_truncates_has_not_moved() {
        let dir = tempfile::tempdir().expect("a directory");
        let at = crate::plan::MemberDirs { host: "n3".into(), dir: dir.path().into(), wal_dir: None };
        let reader = CopyReader { host: &LocalHost, backend: BackendKind::Etcd, at: &at };
        let sound = Some(Position { term: 2, index: 9 });
        for (position, bytes, expected) in [(None, "", true), (None, "entries", false), (sound, "", false)] {
            std::fs::write(dir.path().join(format!("{0:016x}-{0:016x}.wal", 0)), bytes).expect("written");
            let copy = SeenCopy { member: "n3".into(), at: at.clone(), position, stamp: String::new() };
            assert_eq!(is_still_without_entries(&copy, &reader).await, expected, "{position:?} {bytes:?}");
        }
    }

    #[test]
    fn the_first_start_of_an_empty_server_writes_no_data() {
        let at = crate::plan::MemberDirs { host: "n3".into(), dir: "/data".into(), wal_dir: None };
        let empty =
            SeenCopy { member: "n3".into(), at, position: Some(Position::default()), stamp: String::new() };
        let unmoved = Unmoved { copies: Vec::new(), own_term: None };
        for (backend, term, expected) in
            [(BackendKind::Etcd, 1, true), (BackendKind::Etcd, 2, false), (BackendKind::Zookeeper, 1, false)]
        {
            let found = unmoved.judge(&empty, Some(Position { term, index: 3 }), backend);
            assert_eq!(found == CheckResult::Yes, expected, "{backend:?} {term}");
        }
    }
}
