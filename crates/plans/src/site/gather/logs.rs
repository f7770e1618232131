//! Logs of members of which nothing tells where they are: they are looked for where other members have theirs.

use super::{
    FETCH_TIMEOUT, FREE_SPACE_MARGIN, HOST_TIMEOUT, Hosts, Site, describe_lock_holder, fetch_files,
    inspect_disk, read_copy,
};
use crate::facts::Member;
use crate::host::{Host, HostSpec};
use crate::transport::Deadline;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// What another member's place tells.
struct KnownLogDir {
    name: String,
    host: String,
    data_dir: PathBuf,
    wal_dir: PathBuf,
}

/// Finds the log of every stopped member whose place is not known. A directory counts only if the log in it says that it
/// is that member's. Where nothing shows that any member keeps its log elsewhere, it is in the data directory.
pub async fn find_logs(
    hosts: &Hosts,
    sites: &mut BTreeMap<String, Site>,
    members: &[Member],
    scratch: Option<&Path>,
) {
    let known: Vec<KnownLogDir> = sites.iter().filter_map(|(name, site)| known_log_dir(name, site)).collect();
    let is_inside = |site: &Site| has_log(site) || site.wal_unknown.is_none() && site.wal_dir.is_none();
    let is_elsewhere = !known.is_empty() || sites.values().any(lacks_log) && !sites.values().any(is_inside);
    let ids = collect_member_ids(members, sites);
    for (at, (name, site)) in sites.iter_mut().enumerate() {
        if site.wal_unknown.is_none() {
            continue;
        }
        if has_log(site) || !is_elsewhere {
            site.wal_unknown = None;
            continue;
        }
        let scratch = scratch.map(|scratch| scratch.join(format!("log-of-{at}")));
        let (Some(id), Ok(host)) = (ids.get(name), hosts.open(&site.spec)) else { continue };
        for dir in candidate_dirs(name, site, &known) {
            if read_log_owner(site, host.as_ref(), &dir, scratch.as_deref()).await.as_ref() == Some(id) {
                use_log_dir(site, host.as_ref(), dir, scratch.as_deref()).await;
                break;
            }
        }
        if let (Some(why), Some(example)) = (&mut site.wal_unknown, known.first()) {
            *why = format!(
                "{} has its own log directory {}, but {why}",
                example.name,
                example.wal_dir.display()
            );
        }
    }
}

fn known_log_dir(name: &str, site: &Site) -> Option<KnownLogDir> {
    let host = site.host.clone();
    let data_dir = site.data_dir.clone();
    site.wal_dir.clone().map(|wal_dir| KnownLogDir { name: name.to_owned(), host, data_dir, wal_dir })
}

/// Whether a log was read with its data directory: it is in there.
fn has_log(site: &Site) -> bool {
    let disk = site.disk.known().and_then(Option::as_ref);
    disk.and_then(|disk| disk.copy.known()).is_some_and(|copy| copy.log.is_some())
}

/// Whether there is a database without its log.
fn lacks_log(site: &Site) -> bool {
    let disk = site.disk.known().and_then(Option::as_ref);
    disk.and_then(|disk| disk.copy.known()).is_some_and(|copy| copy.database.is_some() && copy.log.is_none())
}

/// Hex ids by name: as members tell them, else as the copies do.
fn collect_member_ids(members: &[Member], sites: &BTreeMap<String, Site>) -> BTreeMap<String, String> {
    let copies = sites.values().filter_map(|site| site.disk.known()?.as_ref()?.copy.known());
    let on_disk = copies.flat_map(|copy| &copy.membership.members).map(|member| (&member.name, &member.id));
    let told = members.iter().map(|member| (&member.name, &member.id));
    let told = told.filter(|(_, id)| u64::from_str_radix(id, 16).is_ok());
    on_disk.chain(told).map(|(name, id)| (name.clone(), id.clone())).collect()
}

/// Directories that are worth a look: none that another member of the same host uses.
fn candidate_dirs(name: &str, site: &Site, known: &[KnownLogDir]) -> Vec<PathBuf> {
    let taken = |dir: &PathBuf| known.iter().any(|other| other.host == site.host && other.wal_dir == *dir);
    let mut found: Vec<PathBuf> = Vec::new();
    for other in known {
        let example = LayoutExample { name: &other.name, data_dir: &other.data_dir, wal_dir: &other.wal_dir };
        for dir in candidate_wal_dirs(example, name, &site.data_dir) {
            if !found.contains(&dir) && !taken(&dir) {
                found.push(dir);
            }
        }
    }
    found
}

/// Hex id of the member whose log is in a directory.
async fn read_log_owner(site: &Site, host: &dyn Host, dir: &Path, scratch: Option<&Path>) -> Option<String> {
    host.stat(dir, Deadline::after(HOST_TIMEOUT)).await.ok()??;
    let copy = match (&site.spec, scratch) {
        (HostSpec::Local, _) => read_copy(dir, None).await,
        (_, None) => return None,
        (_, Some(scratch)) => {
            let to = scratch.join("candidate");
            fetch_files(host, dir, &to, FREE_SPACE_MARGIN, Deadline::after(FETCH_TIMEOUT)).await.ok()?;
            read_copy(&to, None).await
        }
    };
    copy.ok()?.identity.map(|identity| identity.member)
}

/// Reads the disk again, now with its log.
async fn use_log_dir(site: &mut Site, host: &dyn Host, wal_dir: PathBuf, scratch: Option<&Path>) {
    (site.wal_dir, site.wal_is_there, site.wal_unknown) = (Some(wal_dir), true, None);
    site.disk = inspect_disk(
        site,
        host,
        scratch.map_or(super::FileReading::Local, super::FileReading::All),
        Deadline::after(HOST_TIMEOUT),
    )
    .await;
    site.locked_by = describe_lock_holder(site);
}

/// A member and where it keeps its data and its log.
#[derive(Debug, Clone, Copy)]
struct LayoutExample<'a> {
    name: &'a str,
    data_dir: &'a Path,
    wal_dir: &'a Path,
}

/// Where the log of member `name` may be, if it is laid out as that of another member: at the same place beside the data
/// directory, or at the same path, with the one name in place of the other.
fn candidate_wal_dirs(example: LayoutExample<'_>, name: &str, data_dir: &Path) -> Vec<PathBuf> {
    let renamed = |path: &Path| PathBuf::from(path.to_string_lossy().replace(example.name, name));
    let shared =
        example.data_dir.components().zip(example.wal_dir.components()).take_while(|(a, b)| a == b).count();
    let up = example.data_dir.components().count() - shared;
    let below: PathBuf = example.wal_dir.components().skip(shared).collect();
    let beside = data_dir.ancestors().nth(up).map(|above| above.join(renamed(&below)));
    let mut found: Vec<PathBuf> = Vec::new();
    for path in beside.into_iter().chain([renamed(example.wal_dir), example.wal_dir.to_owned()]) {
        if !found.contains(&path) && path != data_dir {
            found.push(path);
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_member_shows_where_the_others_may_keep_their_logs() {
        let found = |data: &str, wal: &str, other: &str| -> Vec<String> {
            let example = LayoutExample { name: "n1", data_dir: Path::new(data), wal_dir: Path::new(wal) };
            let paths = candidate_wal_dirs(example, "n2", Path::new(other));
            paths.iter().map(|path| path.display().to_string()).collect()
        };
        assert_eq!(found("/lab/n1/data", "/lab/wal-n1", "/lab/n2/data"), ["/lab/wal-n2", "/lab/wal-n1"]);
        assert_eq!(found("/var/lib/etcd", "/fast/wal", "/var/lib/etcd"), ["/fast/wal"]);
        assert_eq!(found("/a/one/data", "/a/one/wal", "/b/two/data"), ["/b/two/wal", "/a/one/wal"]);
    }
}
