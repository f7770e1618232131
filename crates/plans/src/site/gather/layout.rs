//! Which directories of a member can get another name. Links and mount points stay where they are: new data comes to the
//! disk on which the old data was.

use crate::error::{ErrorChain, bail};
use crate::host::{FileKind, Host, HostError};
use crate::plan::Ownership;
use crate::site::Site;
use crate::transport::Deadline;
use std::path::{Path, PathBuf};

/// What a directory is to its parent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Place {
    /// The place is ordinary, or nothing is there.
    Ordinary,
    Link,
    Mount,
}

/// Resolves links, and finds the part of the data directory that can be renamed.
pub(super) async fn find_movable_parts(
    site: &mut Site,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<(), ErrorChain> {
    let look =
        |path: PathBuf| async move { find_place(host, &path, deadline).await.map_err(ErrorChain::from) };
    if look(site.data_dir.clone()).await? == Place::Link {
        site.data_dir = resolve(host, &site.data_dir, deadline).await?;
    }
    let (member, log) = (site.data_dir.join("member"), site.data_dir.join("member/wal"));
    let snap = site.data_dir.join("member/snap");
    let (whole, member, log_place, snap_place) =
        tokio::try_join!(look(site.data_dir.clone()), look(member), look(log.clone()), look(snap.clone()))?;
    if snap_place == Place::Mount {
        bail!(
            "{} is a mount point: quorate can only exchange data if the disk is mounted at {}",
            snap.display(),
            site.data_dir.display()
        );
    }
    if member != Place::Ordinary || log_place != Place::Ordinary {
        site.part = "member/snap".into();
        site.wal_dir.get_or_insert(log);
    } else if whole == Place::Mount {
        site.part = "member".into();
    }
    let Some(wal) = site.wal_dir.clone() else { return Ok(()) };
    if look(wal.clone()).await? == Place::Link {
        site.wal_dir = Some(resolve(host, &wal, deadline).await?);
    }
    let wal = site.wal_dir.clone().unwrap_or(wal);
    site.log_is_mount = look(wal).await? == Place::Mount;
    Ok(())
}

/// A new disk belongs to root, also in the place of one that belonged to the server's user.
pub(super) async fn find_mount_owners(
    site: &Site,
    host: &dyn Host,
    deadline: Deadline,
) -> Vec<(PathBuf, Ownership)> {
    let data = (site.part == Path::new("member")).then(|| site.data_dir.clone());
    let log = site.wal_dir.clone().filter(|_| site.log_is_mount);
    let mut owners = Vec::new();
    for dir in data.into_iter().chain(log) {
        if let Ok(Some(found)) = host.stat(&dir, deadline).await {
            owners.push((dir, Ownership { uid: found.uid, gid: found.gid, mode: found.mode }));
        }
    }
    owners
}

/// Whether there is a log that has to make way for a new one. What cannot be seen is taken to be there: a rename that finds
/// nothing stops the run, and loses nothing.
pub(super) async fn is_log_there(site: &Site, host: &dyn Host, deadline: Deadline) -> bool {
    let log = site.wal_dir.clone().unwrap_or_else(|| site.data_dir.join("member/wal"));
    if !site.log_is_mount {
        return host.stat(&log, deadline).await.map_or(true, |found| found.is_some());
    }
    let Ok(names) = host.list_dir(&log, deadline).await else { return true };
    names.iter().any(|name| Path::new(name).extension().is_some_and(|end| end == "wal" || end == "tmp"))
}

/// Something that shows that a directory has no data, and never had: another one was declared, and must not be renamed.
pub(super) async fn find_foreign_entry(site: &Site, host: &dyn Host, deadline: Deadline) -> Option<PathBuf> {
    let foreign = |dir: PathBuf, is_own: fn(&str) -> bool| async move {
        let names = host.list_dir(&dir, deadline).await.ok()?;
        let names: Vec<String> = names.iter().map(|name| name.to_string_lossy().into_owned()).collect();
        if names.iter().any(|name| is_own(name)) {
            return None;
        }
        let of_any =
            |name: &String| name == "lost+found" || name.starts_with('.') || name.contains(".quorate-");
        names.iter().find(|name| !of_any(name)).map(|name| dir.join(name))
    };
    let in_log = |name: &str| name.ends_with(".wal") || name.ends_with(".tmp");
    match foreign(site.data_dir.clone(), |name| name == "member").await {
        None => foreign(site.wal_dir.clone()?, in_log).await,
        found => found,
    }
}

async fn find_place(host: &dyn Host, path: &Path, deadline: Deadline) -> Result<Place, HostError> {
    match host.stat(path, deadline).await? {
        None => Ok(Place::Ordinary),
        Some(found) if found.kind == FileKind::Link => Ok(Place::Link),
        Some(_) => match host.same_filesystem(path, path.parent().unwrap_or(path), deadline).await {
            Ok(false) => Ok(Place::Mount),
            Ok(true) | Err(HostError::NotFound(_)) => Ok(Place::Ordinary),
            Err(error) => Err(error),
        },
    }
}

async fn resolve(host: &dyn Host, link: &Path, deadline: Deadline) -> Result<PathBuf, ErrorChain> {
    host.real_path(link, deadline).await.map_err(ErrorChain::from)
}
