//! A snapshot for a bucket, for standard output or for recipients. It is saved and verified in `$TMPDIR` first, so a slow receiver never
//! holds the stream of a server open.

use super::encryption::OpenBucket;
use crate::cli::Context;
use crate::failure::Failure;
use crate::interrupt;
use crate::repository::{Recipients, Repository, StoreOptions, create_scratch_dir, write_sealed};
use crate::snapshot::save::SavedSnapshot;
use crate::snapshot::{ClearTextDir, PlainSecrets, SnapshotDestination, StoredSnapshot};
use crate::target::Target;
use std::ffi::OsStr;
use std::io::{self, BufWriter, Write};
use std::path::Path;

pub(super) struct SealedOutput {
    /// With the name of the file, if the user chose it. `None` is standard output.
    repository: Option<(Repository, Option<String>)>,
    recipients: Recipients,
    scratch: ClearTextDir,
    guard: Option<OpenBucket>,
}

impl SealedOutput {
    pub(super) fn to_stdout(recipients: Recipients, context: &Context) -> Result<SealedOutput, Failure> {
        if context.stdout_terminal {
            return Err(Failure::usage("standard output is a terminal")
                .hint("pipe it into a program, or give a file"));
        }
        Ok(SealedOutput { repository: None, recipients, scratch: create_scratch_dir()?, guard: None })
    }

    pub(super) fn to_repository(
        place: &Path,
        name: Option<&OsStr>,
        cluster: &Target,
        recipients: Recipients,
        context: &Context,
    ) -> Result<SealedOutput, Failure> {
        let name = name.map(|name| {
            name.to_str()
                .map(str::to_owned)
                .ok_or_else(|| Failure::usage("the name of the file is not UTF-8"))
        });
        let repository = Some((
            Repository::open_for_backups(place, cluster, &context.repository_access())?,
            name.transpose()?,
        ));
        Ok(SealedOutput { repository, recipients, scratch: create_scratch_dir()?, guard: None })
    }

    pub(super) fn with_guard(self, guard: Option<OpenBucket>) -> SealedOutput {
        SealedOutput { guard, ..self }
    }

    /// Returns what killed runs had left, and the earlier snapshots. A place that takes no snapshot fails here, before a member
    /// is loaded.
    pub(super) fn prepare(&self, context: &Context) -> Result<(Vec<String>, Vec<StoredSnapshot>), Failure> {
        let Some((repository, _)) = &self.repository else { return Ok(Default::default()) };
        // Not even the trial is written to a bucket that may be refused.
        if self.guard.is_none() {
            repository.check_writable()?;
        }
        let earlier = repository.read_recent(context.now())?;
        Ok((repository.remove_abandoned_uploads(), earlier))
    }

    pub(super) fn to_scratch(&self, cluster: &str) -> SnapshotDestination {
        SnapshotDestination::Directory { dir: self.scratch.path().to_owned(), stem: cluster.to_owned() }
    }

    /// Afterwards `saved` has those that have arrived, under their new names.
    pub(super) fn deliver(
        &self,
        saved: &mut Vec<SavedSnapshot>,
        cluster: &Target,
        is_quiet: bool,
        context: &Context,
    ) -> Result<(), Failure> {
        interrupt::stop_catching();
        let unsent = std::mem::take(saved);
        if let Some(guard) = &self.guard {
            let found =
                unsent.iter().find_map(|plain| PlainSecrets::find_in_snapshot(plain.path.as_ref(), cluster));
            guard.admit(found, context)?;
        }
        for plain in unsent {
            if interrupt::is_requested() {
                return Err(Failure::failed("interrupted: the snapshot was not stored"));
            }
            let Some((repository, name)) = &self.repository else {
                return self
                    .write_to_stdout(&plain)
                    .map_err(|error| Failure::failed(error).context("cannot write to standard output"));
            };
            let options = StoreOptions { recipients: &self.recipients, name: name.as_deref() };
            if !is_quiet {
                context.notify(&format!("storing it in {}", repository.place()));
            }
            let manifest = repository.store_snapshot(plain.path.as_ref(), &plain.manifest, &options)?;
            let path = repository.name_file(&manifest.file);
            saved.push(SavedSnapshot { manifest_path: format!("{path}.json"), path, manifest, ..plain });
        }
        Ok(())
    }

    fn write_to_stdout(&self, plain: &SavedSnapshot) -> io::Result<()> {
        let mut output = BufWriter::with_capacity(1 << 20, io::stdout().lock());
        write_sealed(
            plain.path.as_ref(),
            &plain.manifest,
            &self.recipients,
            !self.recipients.is_empty(),
            &mut output,
        )?;
        output.flush()
    }
}
