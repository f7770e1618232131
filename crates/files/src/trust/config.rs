//! The config file: it names commands that run and files that are sent, so no other user may have written it.

use super::files::{self, SETTINGS_LIMIT};
use super::ownership::{ForeignWriter, PathEntry, TrustedUsers};
use rustix::fs::StatVfsMountFlags;
use std::collections::VecDeque;
use std::ffi::OsString;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Component, Path, PathBuf};

/// Why a config file is not used.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    #[error(transparent)]
    Unreadable(#[from] io::Error),
    /// Another user can change it.
    #[error("{0}")]
    Foreign(ForeignWriter),
}

/// Reads a config file that only root and this user can change. `sudo_uid`: the user who called `sudo`, if any; root
/// trusts that user's files too.
pub fn read_config(path: &Path, sudo_uid: Option<u32>) -> Result<String, ConfigError> {
    let decode = |bytes: &[u8]| {
        let why = "it is not UTF-8 text: save it with that encoding";
        crate::text::decode_text(bytes).ok_or_else(|| io::Error::new(io::ErrorKind::InvalidData, why))
    };
    // The usual way to ask for no config file.
    if path == Path::new("/dev/null") {
        return Ok(String::new());
    }
    if files::is_open_pipe(path) {
        return Ok(decode(&files::read_given(path, SETTINGS_LIMIT)?)?);
    }
    match resolve_and_check(path, sudo_uid)? {
        (_, Some(writer)) => Err(ConfigError::Foreign(writer)),
        // The real path contains nothing that another user could replace.
        (real, None) => Ok(decode(&files::read_limited(&real, SETTINGS_LIMIT)?)?),
    }
}

/// Finds a user other than root and this one who can change or replace a file.
pub fn find_foreign_writer(path: &Path) -> io::Result<Option<ForeignWriter>> {
    Ok(resolve_and_check(path, None)?.1)
}

/// Whether a program that was found on PATH may run: no user other than root and this one can change or replace it.
pub fn may_run(program: &Path) -> bool {
    matches!(find_foreign_writer(program), Ok(None))
}

fn resolve_and_check(path: &Path, sudo_uid: Option<u32>) -> io::Result<(PathBuf, Option<ForeignWriter>)> {
    let mut users = TrustedUsers::of_this_process(sudo_uid);
    let (real, entries) = resolve_path(path)?;
    let accounts = SystemAccounts::read_accounts();
    for entry in &entries {
        if accounts.has_private_group(entry, &users) {
            users = users.with_group(entry.gid);
        }
    }
    Ok((real, users.find_foreign_writer(&entries)))
}

/// Follows a path as the kernel does: where it ends, and every directory, link and file that it leads through.
fn resolve_path(path: &Path) -> io::Result<(PathBuf, Vec<PathEntry>)> {
    const MOST_LINKS: usize = 40;
    let path = std::path::absolute(path)?;
    let mut rest: VecDeque<OsString> = path_components(&path);
    let mut at = PathBuf::from("/");
    let mut entries = vec![read_entry(&at)?.0];
    let mut links = 0;
    while let Some(part) = rest.pop_front() {
        if part == ".." {
            at.pop();
            continue;
        }
        let next = at.join(&part);
        let (found, is_link) = read_entry(&next)?;
        entries.push(found);
        if !is_link {
            at = next;
            continue;
        }
        links += 1;
        if links > MOST_LINKS {
            return Err(rustix::io::Errno::LOOP.into());
        }
        let target = next.read_link()?;
        if target.is_absolute() {
            at = PathBuf::from("/");
        }
        for part in path_components(&target).into_iter().rev() {
            rest.push_front(part);
        }
    }
    Ok((at, entries))
}

pub(super) fn path_components(path: &Path) -> VecDeque<OsString> {
    let parts = path.components().filter(|part| matches!(part, Component::Normal(_) | Component::ParentDir));
    parts.map(|part| part.as_os_str().to_owned()).collect()
}

/// The entry at a path, and whether it is a link. Links have no mode.
fn read_entry(path: &Path) -> io::Result<(PathEntry, bool)> {
    let about = path.symlink_metadata()?;
    let mut mode = if about.is_symlink() { 0 } else { about.mode() & 0o7777 };
    if about.is_dir() && mode & FOREIGN_WRITES != 0 && is_volume_of_kubelet(path) {
        mode &= !FOREIGN_WRITES;
    }
    let uid = about.uid();
    let gid = about.gid();
    let is_directory = about.is_dir();
    Ok((PathEntry { path: path.to_owned(), uid, gid, mode, is_directory }, about.is_symlink()))
}

const FOREIGN_WRITES: u32 = 0o022;

/// The kubelet gives the directory of a ConfigMap or a Secret the mode 777, and mounts it read-only.
fn is_volume_of_kubelet(dir: &Path) -> bool {
    dir.join("..data").symlink_metadata().is_ok_and(|link| link.is_symlink() && link.uid() == 0)
        && rustix::fs::statvfs(dir).is_ok_and(|mount| mount.f_flag.contains(StatVfsMountFlags::RDONLY))
}

/// Users and groups of a machine's files. A group that only a directory service knows belongs to no single user.
pub struct SystemAccounts {
    passwd: String,
    group: String,
}

impl SystemAccounts {
    /// Takes the texts of `/etc/passwd` and `/etc/group`.
    pub fn new(passwd: String, group: String) -> SystemAccounts {
        SystemAccounts { passwd, group }
    }

    /// Reads the accounts of this machine. A file that cannot be read counts as empty.
    pub fn read_accounts() -> SystemAccounts {
        let text = |path| files::read_text(path).unwrap_or_default();
        SystemAccounts::new(text("/etc/passwd"), text("/etc/group"))
    }

    /// The home directory of the first user with this id.
    pub fn find_home(&self, uid: u32) -> Option<&Path> {
        let uid = uid.to_string();
        let user = self.passwd.lines().find(|user| find_field(user, 2) == Some(&uid))?;
        find_field(user, 5).map(Path::new).filter(|home| home.is_absolute())
    }

    /// Whether the entry's group has no member but trusted users, as the group that many systems make for each user. An
    /// access control list may name others.
    fn has_private_group(&self, entry: &PathEntry, users: &TrustedUsers) -> bool {
        let mut nothing: [u8; 0] = [];
        let listed = rustix::fs::getxattr(&entry.path, "system.posix_acl_access", &mut nothing).is_ok();
        // macOS has `staff` in /etc/group, but its users, who are all in that group, are not in /etc/passwd.
        crate::os::IS_LINUX && !listed && self.has_only_trusted_members(entry.gid, users)
    }

    /// Whether no user but these is in the group.
    pub fn has_only_trusted_members(&self, gid: u32, users: &TrustedUsers) -> bool {
        let gid = gid.to_string();
        let Some(group) = self.group.lines().find(|group| find_field(group, 2) == Some(&gid)) else {
            return false;
        };
        let mut named = find_field(group, 3).unwrap_or_default().split(',').filter(|name| !name.is_empty());
        let trusted = |user: &str| {
            find_field(user, 2).and_then(|uid| uid.parse().ok()).is_some_and(|uid| users.contains(uid))
        };
        let is_trusted =
            |name: &str| self.passwd.lines().any(|user| find_field(user, 0) == Some(name) && trusted(user));
        let mut primary = self.passwd.lines().filter(|user| find_field(user, 3) == Some(&gid));
        named.all(is_trusted) && primary.all(trusted)
    }
}

/// Returns a field of a line of `/etc/passwd` or `/etc/group`.
fn find_field(line: &str, index: usize) -> Option<&str> {
    line.split(':').nth(index)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::{PermissionsExt, symlink};

    fn set_mode(path: &Path, mode: u32) {
        std::fs::set_permissions(path, std::fs::Permissions::from_mode(mode)).expect("a mode");
    }

    #[test]
    fn the_home_of_root_is_read_from_its_account() {
        let passwd = "# User Database\nnobody:*:-2:-2:Nobody:/var/empty:/usr/bin/false\nroot:*:0:0:Admin:/var/root:/bin/sh\nx:*:7:7:::\n";
        let accounts = SystemAccounts::new(passwd.to_owned(), String::new());
        assert_eq!(accounts.find_home(0), Some(Path::new("/var/root")));
        assert_eq!((accounts.find_home(7), accounts.find_home(8)), (None, None));
    }

    #[test]
    fn a_config_file_is_refused_if_another_user_can_write_to_any_part_of_its_path() {
        let dir = tempfile::tempdir().expect("a directory");
        let shared = dir.path().join("shared");
        std::fs::create_dir(&shared).expect("a directory");
        let (file, link) = (shared.join("quorate.toml"), dir.path().join("link.toml"));
        std::fs::write(&file, "x").expect("written");
        symlink("shared/../shared/quorate.toml", &link).expect("a link");
        set_mode(&file, 0o644);
        assert_eq!(read_config(&link, None).expect("read"), "x");
        set_mode(&file, 0o666);
        let refused = |why: &str| {
            for path in [&file, &link] {
                let error = read_config(path, None).expect_err("refused").to_string();
                assert!(error.contains(why), "{error}");
            }
        };
        refused("quorate.toml (mode 0666)");
        set_mode(&file, 0o644);
        set_mode(&shared, 0o777);
        refused("shared (mode 0777)");
        set_mode(&shared, 0o1777);
        assert_eq!(read_config(&file, None).expect("no other user can replace it"), "x");
    }

    #[test]
    fn a_group_is_private_when_it_has_no_other_member() {
        let accounts = SystemAccounts {
            passwd: "root:x:0:0::/:\na:x:1000:1000::/:\nb:x:1001:1001::/:\nc:x:1002:1001::/:\n".into(),
            group: "root:x:0:\na:x:1000:\nb:x:1001:\nstaff:x:50:a,b\nadm:x:4:a,root\n".into(),
        };
        let users = TrustedUsers::root_and_user(1000);
        let private = |gid| accounts.has_only_trusted_members(gid, &users);
        assert!(private(1000) && private(4));
        assert!(!private(1001) && !private(50), "b and c are others");
        assert!(!private(99), "unknown here");
    }
}
