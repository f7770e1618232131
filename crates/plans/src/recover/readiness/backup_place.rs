//! Whether a backup would be left after the loss of a member. Only the members of this machine can share a disk with a path here.

use super::Obstacle;
use crate::host::HostSpec;
use crate::target::Target;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

const MOVE_THEM: &str =
    "Keep the backups on another machine or in a bucket, and name that in `snapshots` of the cluster.";

fn list_local_dirs(target: &Target) -> Vec<(&String, PathBuf)> {
    let local = target.members.iter().filter(|(_, member)| member.host == Some(HostSpec::Local));
    let dirs = local
        .flat_map(|(name, member)| member.data_dir.iter().chain(&member.wal_dir).map(move |dir| (name, dir)));
    dirs.filter_map(|(name, dir)| Some((name, dir.canonicalize().ok()?))).collect()
}

/// The member that has this place in one of its directories, and that directory.
pub fn find_enclosing_member<'a>(place: &Path, target: &'a Target) -> Option<(&'a String, PathBuf)> {
    let place = place.canonicalize().ok()?;
    list_local_dirs(target).into_iter().find(|(_, dir)| place.starts_with(dir))
}

/// A shared file system is only noted: the drill cannot see whether something copies the backups away.
pub(super) fn judge_place(place: &Path, target: &Target, notes: &mut Vec<String>) -> Option<Obstacle> {
    if let Some((name, dir)) = find_enclosing_member(place, target) {
        let why = format!("the backups are in {}, so they are lost with the data of {name}", dir.display());
        return Some(Obstacle { why, fix: MOVE_THEM.into() });
    }
    let (place, dirs) = (place.canonicalize().ok()?, list_local_dirs(target));
    let find_device = |path: &Path| path.metadata().ok().map(|about| about.dev());
    let shared = dirs.iter().find(|(_, dir)| find_device(dir) == find_device(&place));
    notes.extend(
        shared
            .map(|(name, _)| format!("The backups are on the same disk as the data of {name}. {MOVE_THEM}")),
    );
    None
}
