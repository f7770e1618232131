//! Files on this machine that other users can read.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

/// Whether every user can read the file, and pass every directory above it.
pub(crate) fn is_world_readable(path: &Path) -> bool {
    let mode = |path: &Path| std::fs::metadata(path).map_or(0, |metadata| metadata.permissions().mode());
    let mut dirs = path.ancestors().skip(1).filter(|dir| !dir.as_os_str().is_empty());
    mode(path) & 0o004 != 0 && dirs.all(|dir| mode(dir) & 0o001 != 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set_mode(path: &Path, mode: u32) {
        std::fs::set_permissions(path, std::fs::Permissions::from_mode(mode)).expect("permissions");
    }

    #[test]
    fn a_closed_directory_above_protects_what_is_open_below() {
        let home = tempfile::tempdir().expect("a directory");
        let inner = home.path().join("data");
        std::fs::create_dir(&inner).expect("a directory");
        let file = inner.join("f");
        std::fs::write(&file, "x").expect("a file");
        set_mode(&inner, 0o755);
        set_mode(&file, 0o644);
        set_mode(home.path(), 0o700);
        assert!(!is_world_readable(&file));
        set_mode(home.path(), 0o755);
        assert!(is_world_readable(&file));
        set_mode(&file, 0o640);
        assert!(!is_world_readable(&file));
    }
}
