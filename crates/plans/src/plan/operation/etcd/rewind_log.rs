use super::log_files::{read_log, scan_member_log, to_segments, write_log};
use crate::format::etcd::wal::rewrite_without_newer_snapshots;
use crate::plan::operation::partial_path::{new_part_path, publish_dir};
use crate::plan::prelude::*;

/// Writes a log again without the records of snapshots that are newer than the database, so that the server starts from
/// one that its database contains.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RewindLog {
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
    /// Index up to which its database holds everything: records of newer snapshots are left out.
    pub applied: u64,
    /// Whom it belongs to.
    pub owner: Option<Ownership>,
    /// File for what was written, on this machine.
    pub record: PathBuf,
}

#[async_trait(?Send)]
impl Operation for RewindLog {
    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::BuiltPath(&self.host, &self.to), Resource::Path(LOCAL_HOST, &self.record)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let files = read_log(host, &self.from).await?;
        let segments = to_segments(&files);
        let scan = scan_member_log(&segments, &self.from, &self.member_id, &self.cluster_id)?;
        let rewound = rewrite_without_newer_snapshots(&segments, &scan, self.applied);
        let part = write_log(host, consent, &self.to, rewound.context("the log is incomplete")?).await?;
        // An attempt that was killed before its record was written left a log with this name.
        let deadline = Deadline::after(QUERY_TIMEOUT);
        if host.stat(&self.to, deadline).await?.is_some() {
            let other = new_part_path(&self.to)?;
            host.rename(consent, &self.to, &other, deadline).await?;
        }
        publish_dir(host, consent, &part, &self.to, self.owner).await?;
        let kept = scan.snapshots.iter().map(|mark| mark.index).filter(|index| *index <= self.applied);
        let found = serde_json::json!({ "entries": scan.entries, "snapshot": kept.max(), "last": scan.last });
        driver.write_record(&self.record, &found, consent).await
    }
}
