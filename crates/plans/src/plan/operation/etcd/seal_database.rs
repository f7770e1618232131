use crate::format::sha256::Sha256;
use crate::host::local::LocalHost;
use crate::plan::prelude::*;
use crate::plan::verified_snapshots::{check_revision, verify_snapshot};
use crate::snapshot::WRITE_BYTES;
use crate::trust;
use std::fs::OpenOptions;
use std::io::{self, Read, Seek, Write};
use std::os::unix::fs::OpenOptionsExt;

/// Makes a snapshot of the database of a stopped server: the same bytes with their digest behind them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SealDatabase {
    /// On which host.
    pub host: String,
    /// The database.
    pub from: PathBuf,
    /// Absolute path on this machine that must be free.
    pub to: PathBuf,
    /// Lowest revision that will do.
    pub min_revision: u64,
}

#[async_trait(?Send)]
impl Operation for SealDatabase {
    fn commands(&self) -> Vec<Vec<String>> {
        let script = "{ cat \"$1\"; sha256sum \"$1\" | cut -c-64 | xxd -r -p; } > \"$2\"";
        vec![to_argv(["sh", "-c", script, "sh", &path_text(&self.from), &path_text(&self.to)])]
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::BuiltPath(LOCAL_HOST, &self.to)]
    }

    async fn apply(&self, driver: &LiveDriver, _: &Consent) -> Result<(), ErrorChain> {
        if !driver.is_local(&self.host) {
            let copy = self.fetch_database(driver.find_host(&self.host)?).await?;
            return seal_database(copy.as_file(), &self.from, &self.to, self.min_revision);
        }
        let database = trust::open_regular(&self.from).with_context(|| self.from.display().to_string())?;
        seal_database(database, &self.from, &self.to, self.min_revision)
    }
}

impl SealDatabase {
    async fn fetch_database(&self, host: &dyn Host) -> Result<tempfile::NamedTempFile, ErrorChain> {
        let deadline = Deadline::after(TRANSFER_TIMEOUT);
        let mut copy = tempfile::NamedTempFile::new_in(self.to.parent().unwrap_or(&self.to))?;
        host.fetch_file(&self.from, copy.as_file(), deadline).await?;
        let both =
            tokio::try_join!(host.sha256(&self.from, deadline), LocalHost.sha256(copy.path(), deadline));
        let (there, here) = both?;
        copy.rewind()?;
        if there == here {
            Ok(copy)
        } else {
            Err(format_err!("{} changed during the copy", self.from.display()))
        }
    }
}

/// A copy of a database with its digest behind it: what a server would have sent.
pub(super) fn seal_database(
    mut database: impl Read,
    from: &Path,
    to: &Path,
    min_revision: u64,
) -> Result<(), ErrorChain> {
    let part = to.with_extension("part");
    let name_path = |path: &Path| {
        let path = path.display().to_string();
        move |error: io::Error| ErrorChain::from(error).context(path)
    };
    let mut options = OpenOptions::new();
    let file = options.write(true).create(true).truncate(true).mode(0o600).open(&part);
    let mut file = file.map_err(name_path(&part))?;
    let mut hash = Sha256::new();
    let mut piece = vec![0; WRITE_BYTES];
    loop {
        let read = database.read(&mut piece).map_err(name_path(from))?;
        if read == 0 {
            break;
        }
        hash.update(&piece[..read]);
        file.write_all(&piece[..read]).map_err(name_path(&part))?;
    }
    file.write_all(&hash.finalize()).and_then(|()| file.sync_all()).map_err(name_path(&part))?;
    check_revision(verify_snapshot(&part)?.revision, min_revision)?;
    std::fs::rename(&part, to)?;
    let dir = to.parent().unwrap_or(to);
    trust::open_directory(dir).and_then(|dir| dir.sync_all()).map_err(ErrorChain::from)
}
