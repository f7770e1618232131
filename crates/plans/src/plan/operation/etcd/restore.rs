use super::log_files::{move_earlier_log, read_log_identity};
use crate::files::FileSource;
use crate::format::etcd::{SnapshotDigest, read_digest};
use crate::plan::operation::partial_path::{new_part_path, publish_dir};
use crate::plan::prelude::*;
use std::ffi::OsString;

/// Makes a new data directory from a snapshot with etcd's own tool, verified before it gets its name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Restore {
    /// On which host.
    pub host: String,
    /// `etcdutl`, or `etcdctl` for 3.4.
    pub tool: PathBuf,
    /// The snapshot there.
    pub snapshot: PathBuf,
    /// Name of the one member.
    pub name: String,
    /// Its peer URL.
    pub peer_url: String,
    /// What makes the new cluster's id another one.
    pub token: String,
    /// The directory to be made; until it is verified it is called `….part`.
    pub dir: PathBuf,
    /// Which part of a data directory it is; nothing for all of it.
    #[serde(default, skip_serializing_if = "is_whole")]
    pub part: PathBuf,
    /// The directory of its log, where it is not inside.
    pub wal_dir: Option<PathBuf>,
    /// By how much the revision is raised, with everything below marked compacted; 0 where the tool cannot.
    pub bump: u64,
    /// Whom it belongs to.
    pub owner: Option<Ownership>,
    /// The id it must get.
    pub cluster_id: String,
    /// The id its member must get.
    pub member_id: String,
}

#[async_trait(?Send)]
impl Operation for Restore {
    fn commands(&self) -> Vec<Vec<String>> {
        vec![self.command(&self.dir, self.wal_dir.as_deref())]
    }

    /// The directories are the library's: until they are verified they have another name.
    fn shell(&self, _: &str) -> Option<Vec<String>> {
        let wal = self.wal_dir.as_deref().map(path_text).unwrap_or_default();
        let (owner, mode) = owner_and_mode(self.owner);
        let mut words = vec![path_text(&self.dir), path_text(&self.part), wal, owner, mode];
        words.extend([self.member_id.clone(), self.cluster_id.clone()]);
        let command = self.command(&self.dir, self.wal_dir.as_deref());
        let names_dir = |word: &String| word.starts_with("--data-dir=") || word.starts_with("--wal-dir=");
        words.extend(command.into_iter().filter(|word| !names_dir(word)));
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        Some(vec![function_call("restore", &words)])
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        let dirs = [Some(&self.dir), self.wal_dir.as_ref()];
        dirs.into_iter().flatten().map(|dir| Resource::BuiltPath(&self.host, dir)).collect()
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let host = driver.find_host(&self.host)?;
        let part = new_part_path(&self.dir)?;
        let wal_part = self.wal_dir.as_deref().map(new_part_path).transpose()?;
        let mut argv = self.command(&part, wal_part.as_deref());
        let work = Deadline::after(TRANSFER_TIMEOUT);
        if driver.is_local(&self.host) {
            // The tool would read the whole file once more for its digest, and checks nothing else. Here that is done
            // at the same time; and every row of what it makes is compared afterwards, which the tool never does.
            argv.push("--skip-hash-check".into());
            let run = run_to_success(host, consent, &argv, work);
            let (ran, intact) = tokio::join!(run, check_digest(&self.snapshot));
            intact.and(ran)?;
        } else {
            run_to_success(host, consent, &argv, work).await?;
        }
        self.check_identity(host, wal_part.as_deref().unwrap_or(&part.join("member/wal"))).await?;
        if let (Some(part), Some(wal)) = (&wal_part, &self.wal_dir) {
            move_earlier_log(host, consent, wal, &self.cluster_id).await?;
            publish_dir(host, consent, part, wal, self.owner).await?;
        }
        publish_dir(host, consent, &join_part(&part, &self.part), &self.dir, self.owner).await?;
        // What the tool made around the part is empty now.
        for above in self.part.ancestors().skip(1) {
            let removed = host.remove_empty_dir(consent, &join_part(&part, above), work).await;
            removed?;
        }
        Ok(())
    }

    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        self.wal_dir.iter().try_for_each(|log| model.create_path(log, &self.cluster_id))?;
        model.copy_path(&self.snapshot, &self.dir)?;
        model.paths.insert(self.dir.clone(), self.cluster_id.clone());
        Ok(())
    }
}

impl Restore {
    /// The command that restores, into these directories.
    fn command(&self, dir: &Path, wal_dir: Option<&Path>) -> Vec<String> {
        let member = RestoredMember { name: &self.name, peer_url: &self.peer_url, token: &self.token };
        let mut argv = restore_command(&self.tool, &self.snapshot, member, dir);
        argv.extend(wal_dir.map(|wal| format!("--wal-dir={}", wal.display())));
        if self.bump > 0 {
            argv.extend([format!("--bump-revision={}", self.bump), "--mark-compacted".into()]);
        }
        argv
    }

    /// The new log must be that of the member and the cluster that the plan names.
    async fn check_identity(&self, host: &dyn Host, wal: &Path) -> Result<(), ErrorChain> {
        let Some(found) = read_log_identity(host, wal).await? else {
            bail!("the tool made no log");
        };
        let cluster = format!("{:x}", found.cluster);
        let member = format!("{:x}", found.member);
        if cluster == self.cluster_id && member == self.member_id {
            return Ok(());
        }
        Err(format_err!("the tool made member {member} of cluster {cluster}"))
    }
}

/// The one member of a restored cluster.
#[derive(Debug, Clone, Copy)]
pub struct RestoredMember<'a> {
    pub name: &'a str,
    pub peer_url: &'a str,
    /// What makes the new cluster's id another one.
    pub token: &'a str,
}

/// The command that makes the data directory `dir` from a snapshot.
pub fn restore_command(tool: &Path, snapshot: &Path, member: RestoredMember<'_>, dir: &Path) -> Vec<String> {
    let RestoredMember { name, peer_url, token } = member;
    let mut argv = to_argv([&path_text(tool), "snapshot", "restore", &path_text(snapshot)]);
    argv.extend([
        format!("--name={name}"),
        format!("--initial-cluster={name}={peer_url}"),
        format!("--initial-advertise-peer-urls={peer_url}"),
        format!("--initial-cluster-token={token}"),
        format!("--data-dir={}", dir.display()),
    ]);
    argv
}

/// Runs a command; an exit code other than 0 is an error.
async fn run_to_success(
    host: &dyn Host,
    consent: &Consent,
    argv: &[String],
    deadline: Deadline,
) -> Result<(), ErrorChain> {
    let argv: Vec<OsString> = argv.iter().map(OsString::from).collect();
    let output = host.run(consent, &argv, None, deadline).await?;
    output.require_success(host, &argv).map(drop).map_err(ErrorChain::from)
}

/// Whether the digest behind a snapshot is that of its content.
async fn check_digest(snapshot: &Path) -> Result<(), ErrorChain> {
    let path = snapshot.to_owned();
    let read = tokio::task::spawn_blocking(move || {
        let source = FileSource::open(&path).with_context(|| path.display().to_string())?;
        match read_digest(&source) {
            Ok((SnapshotDigest::Matches { .. }, _)) => Ok(()),
            Ok((SnapshotDigest::Differs { .. }, _)) => Err(format_err!(
                "{}: its content is not what its digest says: it changed after it was saved",
                path.display()
            )),
            Ok((SnapshotDigest::Absent, _)) => Err(format_err!("{} has no digest", path.display())),
            Err(damage) => Err(ErrorChain::from(damage).context(path.display().to_string())),
        }
    });
    read.await?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_snapshot_that_changed_is_not_restored() {
        use crate::format::sha256::Sha256;
        let dir = tempfile::tempdir().expect("a directory");
        let path = dir.path().join("before.db");
        let mut bytes = vec![7; 1024];
        bytes.extend(Sha256::digest(&bytes));
        std::fs::write(&path, &bytes).expect("written");
        check_digest(&path).await.expect("it is what was saved");
        bytes[100] ^= 1;
        std::fs::write(&path, &bytes).expect("written");
        assert!(
            check_digest(&path)
                .await
                .expect_err("it changed")
                .to_string()
                .contains("changed after it was saved")
        );
        std::fs::write(&path, &bytes[..1000]).expect("written");
        assert!(check_digest(&path).await.expect_err("it was cut").to_string().contains("has no digest"));
    }
}
