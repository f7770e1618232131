//! A directory as a repository. Its files are only for their owner.

use super::{FileVisitor, ObjectEntry, ObjectList, ObjectWriter, Objects, StoreError, StoreErrorKind};
use crate::failure::Failure;
use crate::snapshot::{Owner, Placement, TemporaryFile, sync_directory};
use crate::{private, trust};
use std::io::{self, BufWriter, ErrorKind, Read, Write};
use std::path::{Path, PathBuf};

pub(super) struct Directory {
    pub(super) path: PathBuf,
    /// Gets the new files, if that is not this user.
    pub(super) owner: Option<Owner>,
}

fn explain(verb: &str, path: &Path, error: &io::Error) -> StoreError {
    let kind = match error.kind() {
        ErrorKind::NotFound => StoreErrorKind::Absent,
        ErrorKind::AlreadyExists => StoreErrorKind::Exists,
        ErrorKind::PermissionDenied => StoreErrorKind::Denied,
        _ => StoreErrorKind::Other,
    };
    StoreError { kind, failure: Failure::failed(format!("cannot {verb} {}: {error}", path.display())) }
}

impl Objects for Directory {
    fn list(&self, dir: &str) -> Result<ObjectList, StoreError> {
        let path = self.path.join(dir);
        let entries = match std::fs::read_dir(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound && self.path.is_dir() => {
                return Ok(ObjectList::default());
            }
            entries => entries
                .and_then(Iterator::collect::<io::Result<Vec<_>>>)
                .map_err(|error| explain("read", &path, &error))?,
        };
        let mut list = ObjectList::default();
        for entry in entries {
            // One may be gone since it was listed.
            let (Ok(name), Ok(about)) = (entry.file_name().into_string(), entry.metadata()) else { continue };
            if about.is_dir() {
                list.dirs.push(name);
            } else if about.is_file() {
                let written_at = about.modified().ok().and_then(|time| time.try_into().ok());
                list.files.push(ObjectEntry { name, bytes: about.len(), written_at, etag: None });
            }
        }
        Ok(list)
    }

    /// A directory has no order, so all its names are read first. They share one buffer: a month has 1.3 million.
    fn visit_files(&self, dir: &str, after: &str, visit: FileVisitor<'_>) -> Result<(), StoreError> {
        let path = self.path.join(dir);
        let unreadable = |error| explain("read", &path, &error);
        let entries = match std::fs::read_dir(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound && self.path.is_dir() => return Ok(()),
            entries => entries.map_err(unreadable)?,
        };
        let (mut text, mut names) = (String::new(), Vec::new());
        for entry in entries {
            let name = entry.map_err(unreadable)?.file_name();
            if let Some(name) = name.to_str().filter(|name| *name > after) {
                names.push(text.len()..text.len() + name.len());
                text.push_str(name);
            }
        }
        names.sort_unstable_by_key(|name| &text[name.clone()]);
        for name in names.into_iter().map(|name| &text[name]) {
            let about = match path.join(name).symlink_metadata() {
                Err(error) if error.kind() == ErrorKind::NotFound => continue,
                about => about.map_err(unreadable)?,
            };
            let written_at = about.modified().ok().and_then(|time| time.try_into().ok());
            let entry = ObjectEntry { name: name.to_owned(), bytes: about.len(), written_at, etag: None };
            if about.is_file() && visit(entry).is_break() {
                break;
            }
        }
        Ok(())
    }

    fn fetch(&self, name: &str, limit: Option<u64>, into: &mut dyn Write) -> Result<(), StoreError> {
        let path = self.path.join(name);
        let copied = trust::open_regular(&path)
            .and_then(|file| io::copy(&mut file.take(limit.unwrap_or(u64::MAX)), into));
        copied.map(drop).map_err(|error| explain("copy", &path, &error))
    }

    fn create(&self, name: &str, write: ObjectWriter<'_>, _: &mut dyn FnMut(&str)) -> Result<(), StoreError> {
        let path = self.path.join(name);
        let dir = path.parent().unwrap_or(&self.path);
        let mut create = || {
            // The repository itself is never created: its disk may not be mounted.
            if self.path.is_dir() && !dir.is_dir() {
                match self.owner.zip(Path::new(name).parent()) {
                    Some((owner, below)) => owner.create_directories(&self.path, below)?,
                    None => private::create_private_dir(dir)?,
                }
                dir.ancestors()
                    .skip(1)
                    .take_while(|above| above.starts_with(&self.path))
                    .try_for_each(sync_directory)?;
            }
            let file = TemporaryFile::create(dir)?;
            let mut into = BufWriter::new(file.file());
            write(&mut into)?;
            let written = into.into_inner()?;
            if let Some(owner) = self.owner {
                owner.take_over(written);
            }
            written.sync_all()?;
            match file.rename_to(&path)? {
                Placement::Done => sync_directory(dir),
                Placement::Occupied => Err(ErrorKind::AlreadyExists.into()),
            }
        };
        create().map_err(|error| explain("write", &path, &error))
    }

    fn abort_upload(&self, _: &str, _: &str) -> Result<(), StoreError> {
        Ok(())
    }

    fn try_write(&self) -> Result<(), StoreError> {
        TemporaryFile::create(&self.path).map(drop).map_err(|error| explain("write to", &self.path, &error))
    }

    fn delete(&self, names: &[String]) -> Result<(), StoreError> {
        for name in names {
            let path = self.path.join(name);
            match std::fs::remove_file(&path) {
                Err(error) if error.kind() != ErrorKind::NotFound => {
                    return Err(explain("delete", &path, &error));
                }
                // It fails unless that was the last file of a history.
                _ => drop(path.parent().filter(|_| name.contains('/')).map(std::fs::remove_dir)),
            }
        }
        Ok(())
    }
}
