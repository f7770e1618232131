use super::log_files::read_log_identity;
use crate::facts::EtcdIdentity;
use crate::files::FileSource;
use crate::format::bbolt::Database;
use crate::format::etcd::{DatabaseSummary, summarize_database};
use crate::offline;
use crate::plan::prelude::*;
use crate::value::format_count;

/// Reads the restored directory again and writes what it found to `record` on this machine.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VerifyDirectory {
    /// One of the plan's hosts.
    pub host: String,
    /// The directory.
    pub dir: PathBuf,
    /// Which part of a data directory it is; nothing for all of it.
    #[serde(default, skip_serializing_if = "is_whole")]
    pub part: PathBuf,
    /// The directory of its log, where it is not inside.
    pub wal_dir: Option<PathBuf>,
    /// The snapshot that was restored.
    pub snapshot: PathBuf,
    /// File for what was found, on this machine.
    pub record: PathBuf,
}

#[async_trait(?Send)]
impl Operation for VerifyDirectory {
    fn shell(&self, _: &str) -> Option<Vec<String>> {
        let arguments = [path_text(&self.database()), path_text(&self.snapshot), path_text(&self.record)];
        Some(vec![function_call("verify_directory", &arguments.each_ref().map(String::as_str))])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Path(LOCAL_HOST, &self.record)]
    }

    /// On another host only whose log it is can be read.
    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let wal = self.wal_dir.clone().unwrap_or_else(|| path_in_part(&self.dir, &self.part, "member/wal"));
        let found = if driver.is_local(&self.host) {
            self.compare_with_snapshot(driver, wal).await?
        } else {
            let identity = read_log_identity(driver.find_host(&self.host)?, &wal).await?;
            let own = identity.context("it has no log")?;
            serde_json::json!({ "identity": { "member": format!("{:x}", own.member),
                "cluster": format!("{:x}", own.cluster) } })
        };
        driver.write_record(&self.record, &found, consent).await
    }
}

impl VerifyDirectory {
    fn database(&self) -> PathBuf {
        path_in_part(&self.dir, &self.part, "member/snap/db")
    }

    async fn compare_with_snapshot(
        &self,
        driver: &LiveDriver,
        wal: PathBuf,
    ) -> Result<serde_json::Value, ErrorChain> {
        let expected = driver.read_snapshot(&self.snapshot).await?;
        let db = self.database();
        let read = tokio::task::spawn_blocking(move || read_restored(&db, &wal));
        let (restored, identity) = read.await??;
        let keys = restored.keys.live;
        let revision = restored.current_revision();
        if expected.keys != keys
            || expected.leases != restored.records.leases.len() as u64
            || revision < expected.revision
        {
            bail!(
                "it has {} at revision {revision}, but the snapshot has {} at {}",
                format_count(keys, "key"),
                expected.keys,
                expected.revision
            );
        }
        let same_rows = expected.rows_hash == format!("{:08x}", restored.keys.hash);
        if !same_rows && !has_unfinished_compaction(&self.snapshot).await? {
            bail!("its content differs from the snapshot: keys, values or history");
        }
        Ok(serde_json::json!({ "keys": keys, "revision": revision,
            "status_hash": format!("{:x}", restored.status_hash), "snapshot_revision": expected.revision,
            "snapshot_sha256": expected.sha256, "auth": restored.records.auth.enabled,
            "alarms": restored.records.alarms.len(), "identity": identity }))
    }
}

/// Whether a compaction was asked for and not finished: then the tool that restores may have finished it.
async fn has_unfinished_compaction(snapshot: &Path) -> Result<bool, ErrorChain> {
    let path = snapshot.to_owned();
    let read = tokio::task::spawn_blocking(move || {
        let source = FileSource::open(&path).with_context(|| path.display().to_string())?;
        let database = Database::open(&source)?;
        let meta = summarize_database(&database, &mut |_| {}).records.meta;
        Ok(meta.scheduled_compaction > meta.finished_compaction)
    });
    read.await?
}

/// Every page and record of the database, and the log. The database has no digest behind it that could be compared, so
/// none is computed: it costs as much as all the rest.
fn read_restored(db: &Path, wal: &Path) -> Result<(DatabaseSummary, Option<EtcdIdentity>), ErrorChain> {
    let source = FileSource::open(db).with_context(|| db.display().to_string())?;
    let database = Database::open(&source)?;
    let survey = summarize_database(&database, &mut |_| {});
    let damages = [&survey.structure.damages, &survey.damages];
    if let Some(damage) = damages.iter().find_map(|damages| damages.first.first()) {
        bail!("it is damaged: {} {}: {}", db.display(), damage.at, damage.what);
    }
    let log = offline::read_etcd_files(wal, None)?;
    match log.damage.first() {
        Some(damage) => Err(format_err!("it is damaged: {} {}: {}", damage.file, damage.place, damage.what)),
        None => Ok((survey, log.identity)),
    }
}
