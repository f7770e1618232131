//! Replaces the text of the config file, atomically, where that is safe.

use crate::trust;
use rustix::fs::{Access, XattrFlags};
use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::{MetadataExt, fchown};
use std::path::Path;

/// What Ansible, Puppet, Chef, Salt and code generators write into the first comment of their files, in lower case.
const GENERATED_SIGNS: [&str; 5] =
    ["do not edit", "generated", "managed by", "ansible managed", "overwritten"];

/// The limit of Linux for the names of all extended attributes, and for one value.
const MAX_ATTRIBUTE_BYTES: usize = 65_536;

#[derive(Debug, thiserror::Error)]
pub enum WriteObstacle {
    #[error("it is read-only")]
    ReadOnly,
    #[error("its first comment says that a program writes it")]
    Generated,
    #[error("it has several hard links")]
    HardLinks,
    #[error("it has changed meanwhile, or is not plain UTF-8")]
    Changed,
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// Follows symbolic links. The file keeps its owner, its mode, and its access list.
pub fn replace_config_file(path: &Path, old: &str, new: &str) -> Result<(), WriteObstacle> {
    if is_generated(old) {
        return Err(WriteObstacle::Generated);
    }
    let path = &path.canonicalize()?;
    let dir = path.parent().unwrap_or(path);
    // Runs of two clusters in one file may end at the same moment. Not every file system locks directories.
    let directory = trust::open_directory(dir)?;
    let _ = directory.lock();
    let present = trust::open_regular(path)?;
    let about = present.metadata()?;
    // Root may write to any file, so the mode counts too.
    if about.permissions().readonly() || rustix::fs::access(path, Access::WRITE_OK).is_err() {
        return Err(WriteObstacle::ReadOnly);
    }
    if about.nlink() > 1 {
        return Err(WriteObstacle::HardLinks);
    }
    if about.len() != old.len() as u64 || trust::read_limited(path, about.len())? != old.as_bytes() {
        return Err(WriteObstacle::Changed);
    }
    let mut file = tempfile::NamedTempFile::new_in(dir)?;
    file.write_all(new.as_bytes())?;
    fchown(file.as_file(), Some(about.uid()), Some(about.gid()))?;
    file.as_file().set_permissions(about.permissions())?;
    copy_attributes(&present, file.as_file())?;
    file.as_file().sync_all()?;
    file.persist(path).map_err(|failed| failed.error)?;
    // The new text is in force by now.
    let _ = directory.sync_all();
    Ok(())
}

fn is_generated(text: &str) -> bool {
    let header = text.lines().map(str::trim).take_while(|line| line.is_empty() || line.starts_with('#'));
    header.map(str::to_lowercase).any(|line| GENERATED_SIGNS.iter().any(|sign| line.contains(sign)))
}

/// They hold the access list and the label of SELinux, on which the user of the timers may depend.
fn copy_attributes(from: &File, to: &File) -> io::Result<()> {
    let read = |file: &File, name: &[u8]| {
        let mut value = vec![0; MAX_ATTRIBUTE_BYTES];
        let length = rustix::fs::fgetxattr(file, name, &mut value[..])?;
        value.truncate(length);
        Ok::<Vec<u8>, rustix::io::Errno>(value)
    };
    let mut names = vec![0u8; MAX_ATTRIBUTE_BYTES];
    // A file system may have none.
    let length = rustix::fs::flistxattr(from, &mut names[..]).unwrap_or(0);
    for name in names[..length].split(|byte| *byte == 0).filter(|name| !name.is_empty()) {
        let value = read(from, name)?;
        if read(to, name).as_ref() != Ok(&value) {
            rustix::fs::fsetxattr(to, name, &value, XattrFlags::empty())?;
        }
    }
    Ok(())
}
