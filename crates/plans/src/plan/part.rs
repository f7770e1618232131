//! A part of a data directory that is handled instead of all of it, by its path in the directory: `member` where that is a
//! mount point. An empty path is the whole directory.

use std::path::{Path, PathBuf};

/// Without a slash at the end for the whole directory.
pub(crate) fn join_part(dir: &Path, part: &Path) -> PathBuf {
    if is_whole(part) { dir.to_owned() } else { dir.join(part) }
}

pub(crate) fn is_whole(part: &Path) -> bool {
    part.as_os_str().is_empty()
}

/// Where `file`, a path in a data directory, is in `data`, which is that part of one. What is not in the part is `data`.
pub(crate) fn path_in_part(data: &Path, part: &Path, file: &str) -> PathBuf {
    join_part(data, Path::new(file).strip_prefix(part).unwrap_or(Path::new("")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_found_in_each_part() {
        let database = |part: &str| path_in_part(Path::new("/d"), Path::new(part), "member/snap/db");
        assert_eq!(database(""), Path::new("/d/member/snap/db"));
        assert_eq!(database("member"), Path::new("/d/snap/db"));
        assert_eq!(database("member/snap"), Path::new("/d/db"));
        assert_eq!(join_part(Path::new("/d"), Path::new("")).as_os_str(), "/d");
    }
}
