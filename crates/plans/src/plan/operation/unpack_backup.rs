use super::partial_path::{new_part_path, publish_dir};
use crate::backend::LOCK_EPOCH_KEY;
use crate::files::FileSource;
use crate::format::consul::{META_FILE, STATE_FILE, SeedSnapshot};
use crate::plan::prelude::*;
use crate::snapshot::WRITE_BYTES;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufWriter};
use std::os::unix::fs::OpenOptionsExt;

/// Makes the files from which Consul servers start out of a backup. With `consul snapshot restore`, they would first serve an
/// empty cluster, and then give indexes again that clients have seen.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct UnpackBackup {
    /// The backup, on this machine.
    pub from: PathBuf,
    /// SHA-256 of the state in it, hex.
    pub sha256: String,
    /// Absolute path on this machine that must be free. Its name is that of the snapshot.
    pub to: PathBuf,
    /// The index of raft after which the cluster continues.
    pub index: u64,
    /// The term after which it continues.
    pub term: u64,
    /// `HOST:PORT` of the voters, by node id.
    pub voters: BTreeMap<String, String>,
    /// The epoch of fencing tokens from now on.
    pub lock_epoch: u64,
}

#[async_trait(?Send)]
impl Operation for UnpackBackup {
    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::BuiltPath(LOCAL_HOST, &self.to)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let host = driver.local_host()?;
        let work = Deadline::after(TRANSFER_TIMEOUT);
        let part = new_part_path(&self.to)?;
        host.make_dir(consent, &part, 0o700, work).await?;
        let meta = self.write_state(&part.join(STATE_FILE));
        let meta = meta.with_context(|| format!("{} was not unpacked", self.from.display()))?;
        host.write_new_file(consent, &part.join(META_FILE), FileContent::Bytes(meta.as_bytes()), 0o600, work)
            .await?;
        publish_dir(host, consent, &part, &self.to, None).await
    }
}

impl UnpackBackup {
    /// Returns the content of `meta.json`.
    fn write_state(&self, path: &Path) -> io::Result<String> {
        let snapshot = SeedSnapshot {
            name: &self.to.file_name().unwrap_or_default().to_string_lossy(),
            index: self.index,
            term: self.term,
            voters: &self.voters,
            key: LOCK_EPOCH_KEY,
            value: &self.lock_epoch.to_string(),
        };
        let file = File::options().write(true).create_new(true).mode(0o600).open(path)?;
        let mut state = BufWriter::with_capacity(WRITE_BYTES, file);
        let meta = snapshot.unpack_state(&FileSource::open(&self.from)?, &self.sha256, &mut state)?;
        state.into_inner()?.sync_all()?;
        Ok(meta)
    }
}
