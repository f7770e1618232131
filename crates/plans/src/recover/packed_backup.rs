//! A backup inside gzip, zstd, zip or tar. The copy from which the plan is made is temporary, so the run unpacks its own.

use crate::error::ErrorChain;
use crate::files::FileSource;
use crate::format::etcd::read_digest;
use crate::plan::{ExtractBackup, FileHash, LOCAL_HOST, Phase, StepList};
use crate::site::steps::{free_space, path_exists};
use crate::snapshot::OpenedBackup;
use std::path::{Path, PathBuf};

#[derive(Debug, Clone)]
pub struct PackedBackup {
    /// The SHA-256 of the packed file, in hex.
    sha256: String,
    /// The name of the file or directory in the packed file. ZooKeeper goes by this name.
    name: PathBuf,
    unpacked_bytes: u64,
}

impl PackedBackup {
    /// `None` if the backup at `path` is not packed.
    pub(super) fn describe(path: &Path, opened: &OpenedBackup) -> Result<Option<PackedBackup>, ErrorChain> {
        let Some(unpacked_bytes) = opened.unpacked_bytes() else { return Ok(None) };
        let source = FileSource::open(path)?;
        let (_, sha256) = read_digest(&source)?;
        let name = opened.path().file_name().unwrap_or_default().into();
        Ok(Some(PackedBackup { sha256, name, unpacked_bytes }))
    }

    /// Returns where the backup is after the step.
    pub(super) fn add_step(&self, steps: &mut StepList, from: &Path, dir: &Path, phase: Phase) -> PathBuf {
        let to = dir.join("unpacked").join(&self.name);
        let extract = ExtractBackup { from: from.to_owned(), to: to.clone() };
        steps.add("extract-backup", phase, LOCAL_HOST, extract, |step| {
            step.what = format!("Unpack the backup in {} to {}", from.display(), to.display());
            step.why = "The next step needs it unpacked. The file itself is only read.".into();
            let same =
                FileHash { host: LOCAL_HOST.into(), path: from.to_owned(), sha256: self.sha256.clone() };
            step.pre = vec![same.into(), free_space(LOCAL_HOST, dir, self.unpacked_bytes)];
            step.effect = vec![path_exists(LOCAL_HOST, &to)];
        });
        to
    }
}
