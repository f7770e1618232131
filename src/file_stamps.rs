//! Notices that files have changed, also by a rename or through a link, as in a volume of Kubernetes.

use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// Device, inode, length and time of the last change; `None` without a file.
type Stamp = Option<(u64, u64, u64, i64, i64)>;

fn read_stamp(path: &Path) -> Stamp {
    let about = std::fs::metadata(path).ok().filter(|about| about.is_file() || about.is_dir())?;
    Some((about.dev(), about.ino(), about.len(), about.ctime(), about.ctime_nsec()))
}

pub(crate) struct WatchedFiles {
    paths: Vec<PathBuf>,
    in_force: Vec<Stamp>,
    last_seen: Vec<Stamp>,
}

impl WatchedFiles {
    pub(crate) fn new(paths: impl Iterator<Item = PathBuf>) -> WatchedFiles {
        let paths: Vec<PathBuf> = paths.collect();
        let stamps: Vec<Stamp> = paths.iter().map(|path| read_stamp(path)).collect();
        WatchedFiles { paths, in_force: stamps.clone(), last_seen: stamps }
    }

    fn read_stamps(&self) -> Vec<Stamp> {
        self.paths.iter().map(|path| read_stamp(path)).collect()
    }

    pub(crate) fn has_changed(&self) -> bool {
        self.read_stamps() != self.in_force
    }

    /// True once for each change, when two calls have seen the same files: the first half of a config file can be valid too.
    pub(crate) fn take_change(&mut self) -> bool {
        let stamps = self.read_stamps();
        let is_settled = stamps == self.last_seen && stamps != self.in_force;
        if is_settled {
            self.in_force.clone_from(&stamps);
        }
        self.last_seen = stamps;
        is_settled
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_counts_as_changed_when_its_writer_has_finished() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        let mut files = WatchedFiles::new([file.path().to_owned()].into_iter());
        assert!(!files.has_changed() && !files.take_change());
        for text in ["half", "half and the rest"] {
            std::fs::write(file.path(), text).expect("written");
            assert!(files.has_changed() && !files.take_change());
        }
        assert_eq!([files.take_change(), files.take_change(), files.has_changed()], [true, false, false]);
    }
}
