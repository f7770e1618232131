//! The user who has started quorate with sudo. The files of a member need root, and the keys for the other hosts are often only that
//! user's. ssh then runs as that user: it must not read a user's configuration, which names commands, as root.

use crate::trust::SystemAccounts;
use std::path::Path;
use std::sync::OnceLock;

static CALLER: OnceLock<SudoCaller> = OnceLock::new();

#[derive(Debug, Clone, Copy)]
pub(super) struct SudoCaller {
    pub(super) uid: u32,
    pub(super) gid: u32,
    /// Whether its login is tried before that of root.
    pub(super) is_first: bool,
}

/// It has no effect unless this process runs as root, for another user.
pub fn note_sudo_caller(uid: u32, gid: u32) {
    if uid != 0 && rustix::process::geteuid().is_root() {
        // ssh takes the home directory from the account too, and not from `HOME`.
        let accounts = SystemAccounts::read_accounts();
        let has_own = accounts.find_home(0).is_some_and(|home| has_ssh_settings(&home.join(".ssh")));
        CALLER.get_or_init(|| SudoCaller { uid, gid, is_first: !has_own });
    }
}

pub(super) fn find_caller() -> Option<SudoCaller> {
    CALLER.get().copied()
}

fn has_ssh_settings(dir: &Path) -> bool {
    let mut names = std::fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.file_name());
    names.any(|name| name == "config" || name.as_encoded_bytes().starts_with(b"id_"))
}

/// Whether there is a second user, and ssh has failed in a way that the settings of that user can cure.
pub(super) fn depends_on_user(stderr: &[u8]) -> bool {
    const SIGNS: [&str; 3] =
        ["Permission denied", "Host key verification failed", "Could not resolve hostname"];
    find_caller().is_some() && SIGNS.iter().any(|sign| String::from_utf8_lossy(stderr).contains(sign))
}
