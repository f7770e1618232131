//! The search for the config file.

use crate::cli::Context;
use crate::config::{self, Config};
use crate::failure::Failure;
use rustix::fs::Access;
use std::path::{Path, PathBuf};

/// The file of the systemd units.
const SYSTEM_FILE: &str = "/etc/quorate/config.toml";

/// The config file in force, or an empty one.
pub(crate) fn load_config(context: &Context) -> Result<Config, Failure> {
    match find_config_file(context) {
        Some(path) => config::read_config(&path, context.sudo_uid()),
        None => Ok(Config::default()),
    }
}

/// The path of the config file in force. A file that is named need not exist: reading it says so.
pub(in crate::cli) fn find_config_file(context: &Context) -> Option<PathBuf> {
    // Only the user of the units may be allowed to read the system's file. Other users still run commands that need no config file.
    let is_usable = |path: &PathBuf| path.is_file() && !is_closed(path);
    find_own_file(context).or_else(|| Some(name_system_file(context)).filter(is_usable))
}

/// The file that this user has named or written.
pub(super) fn find_own_file(context: &Context) -> Option<PathBuf> {
    let from_environment = || context.var("QUORATE_CONFIG").map(PathBuf::from);
    if let Some(path) = context.options.config.clone().or_else(from_environment) {
        return Some(crate::input::expand_home(&path));
    }
    let home = || context.var("HOME").map(|home| Path::new(home).join(".config"));
    let user = context
        .var("XDG_CONFIG_HOME")
        .map(PathBuf::from)
        .or_else(home)
        .map(|dir| dir.join("quorate/config.toml"));
    let candidates = [Some(PathBuf::from("quorate.toml")), user];
    candidates.into_iter().flatten().find(|path| path.is_file())
}

/// The system's file, if it would be in force but for its permissions.
pub(in crate::cli) fn find_closed_file(context: &Context) -> Option<PathBuf> {
    Some(name_system_file(context)).filter(|path| is_closed(path) && find_own_file(context).is_none())
}

fn name_system_file(context: &Context) -> PathBuf {
    context.var("QUORATE_SYSTEM_CONFIG").unwrap_or(SYSTEM_FILE).into()
}

fn is_closed(path: &Path) -> bool {
    rustix::fs::access(path, Access::READ_OK) == Err(rustix::io::Errno::ACCESS)
}
