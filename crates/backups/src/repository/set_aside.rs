//! Takes a snapshot out of the backups of a repository without deleting its data.

use super::{Repository, create_scratch_dir};
use crate::consent::Consent;
use crate::failure::Failure;
use crate::snapshot::sync_directory;
use crate::{private, trust};
use std::io::{self, BufWriter, Write};
use std::path::Path;

/// No listing enters a hidden directory, or one below the prefix of a bucket.
const ASIDE_DIR: &str = ".rolled-back";

impl Repository {
    /// Moves the snapshot and its manifest. Returns the new place of the snapshot. It can be repeated after an interruption.
    pub fn set_snapshot_aside(&self, consent: &Consent, file: &str) -> Result<String, Failure> {
        let names = [file.to_owned(), format!("{file}.json")];
        match &self.dir {
            Some(dir) => move_files(dir, &names)
                .map_err(|error| Failure::failed(format!("cannot move {}: {error}", self.name_file(file))))?,
            None => {
                names.iter().try_for_each(|name| self.copy_aside(name))?;
                self.delete_objects(consent, &names)?;
            }
        }
        Ok(self.name_file(&format!("{ASIDE_DIR}/{file}")))
    }

    fn copy_aside(&self, name: &str) -> Result<(), Failure> {
        let scratch = create_scratch_dir()?;
        let path = scratch.path().join("object");
        let mut copy = BufWriter::new(private::open_private_log(&path)?);
        self.objects.fetch(name, None, &mut copy)?;
        copy.flush()?;
        let mut write = |into: &mut dyn Write| io::copy(&mut trust::open_regular(&path)?, into).map(drop);
        match self.objects.create(&format!("{ASIDE_DIR}/{name}"), &mut write, &mut |_| {}) {
            Err(error) if error.kind != super::StoreErrorKind::Exists => Err(error.into()),
            _ => Ok(()),
        }
    }
}

fn move_files(dir: &Path, names: &[String]) -> io::Result<()> {
    let aside = dir.join(ASIDE_DIR);
    private::create_private_dir(&aside)?;
    // The directory of the backups can belong to another user, who must not choose where root moves files.
    if !aside.symlink_metadata()?.is_dir() {
        return Err(io::Error::other(format!("{} is a symbolic link", aside.display())));
    }
    names.iter().try_for_each(|name| std::fs::rename(dir.join(name), aside.join(name)))?;
    sync_directory(&aside).and_then(|()| sync_directory(dir))
}
