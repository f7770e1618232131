//! Files of another host, copied to this machine to be read here. They are only read there. The copy is what was there
//! at one moment: once every file has been fetched, all are hashed on both sides, and whatever differs, because a server
//! was at work on it, is fetched again until a whole round finds nothing that differs.

use crate::host::FileKind;
use crate::host::local::LocalHost;
use crate::plan::prelude::*;
use crate::trust;
use crate::value::format_bytes;
use std::collections::BTreeMap;
use std::fs::{DirBuilder, File};
use std::io;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};

/// Rounds until it is said that the files do not hold still.
const MAX_ROUNDS: usize = 5;

/// Deeper than any data directory: a link that leads above itself ends here.
const MAX_DEPTH: usize = 8;

/// More files than any data directory has: a path that is something else ends here.
const MAX_FILES: usize = 10_000;

/// Files below a directory, by their path in it, with their sizes in bytes.
type FileSizes = BTreeMap<PathBuf, u64>;

/// Copies all files below a directory of a host to this machine, hashed on both sides; to a name beside first, then
/// renamed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FetchTree {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path there.
    pub from: PathBuf,
    /// Absolute path on this machine that must be free.
    pub to: PathBuf,
}

#[async_trait(?Send)]
impl Operation for FetchTree {
    fn commands(&self) -> Vec<Vec<String>> {
        let from = format!("{}:{}", self.host, path_text(&self.from));
        vec![to_argv(["scp", "-pr", &from, &path_text(&self.to)])]
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::BuiltPath(LOCAL_HOST, &self.to)]
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        // The same name again: what a killed attempt has fetched is hashed, and not fetched once more.
        let mut part = self.to.clone().into_os_string();
        part.push(".part");
        let part = PathBuf::from(part);
        let host = driver.find_host(&self.host)?;
        fetch_files(host, &self.from, &part, 0, Deadline::after(TRANSFER_TIMEOUT)).await?;
        let deadline = Deadline::after(QUERY_TIMEOUT);
        driver.local_host()?.rename(consent, &part, &self.to, deadline).await.map_err(ErrorChain::from)
    }
}

/// etcd keeps the next segment of its log ready under one of these names: 64 MB without an entry, which take most of a second to copy
/// and to hash.
const SPARE_SEGMENTS: [&str; 2] = ["0.tmp", "1.tmp"];

/// Copies all files below `from` into `to`, which may hold a part of them from an attempt that was killed. `room` bytes
/// are left free beside it.
pub(crate) async fn fetch_files(
    host: &dyn Host,
    from: &Path,
    to: &Path,
    room: u64,
    deadline: Deadline,
) -> Result<(), ErrorChain> {
    make_dirs(to).with_context(|| to.display().to_string())?;
    for _ in 0..MAX_ROUNDS {
        let listing = list_files(host, from, deadline).await?;
        let mut missing = FileSizes::new();
        for (path, size) in &listing {
            if !is_copied(host, from, to, path, deadline).await? {
                missing.insert(path.clone(), *size);
            }
        }
        remove_stale_copies(to, &listing).with_context(|| to.display().to_string())?;
        if missing.is_empty() {
            return sync_tree(to).with_context(|| to.display().to_string());
        }
        check_free_space(to, &missing, room)?;
        for path in missing.keys() {
            fetch_file(host, &from.join(path), &to.join(path), deadline).await?;
        }
    }
    Err(format_err!("the files in {} changed during the copy: a server is using them", from.display()))
}

/// Everything below a directory that is a file, or that a link says is one.
async fn list_files(host: &dyn Host, from: &Path, deadline: Deadline) -> Result<FileSizes, ErrorChain> {
    let mut files = FileSizes::new();
    let mut dirs = vec![(PathBuf::new(), 0)];
    while let Some((below, depth)) = dirs.pop() {
        let mut names = host.list_dir(&from.join(&below), deadline).await?;
        if names.iter().any(|name| Path::new(name).extension().is_some_and(|end| end == "wal")) {
            names.retain(|name| SPARE_SEGMENTS.iter().all(|spare| name != spare));
        }
        for name in names {
            let below = below.join(name);
            let mut found = host.stat(&from.join(&below), deadline).await?;
            if found.is_some_and(|found| found.kind == FileKind::Link) {
                let target = host.real_path(&from.join(&below), deadline).await?;
                found = host.stat(&target, deadline).await?;
            }
            match found.map(|found| (found.kind, found.size)) {
                Some((FileKind::File, size)) => drop(files.insert(below, size)),
                Some((FileKind::Directory, _)) if depth < MAX_DEPTH => dirs.push((below, depth + 1)),
                // A lock or a pipe holds nothing; what is gone again is seen in the next round.
                _ => {}
            }
            if files.len() > MAX_FILES {
                bail!("{} has more than {MAX_FILES} files: it is not a data directory", from.display());
            }
        }
    }
    Ok(files)
}

/// Whether the copy of one file is there, and is what is there now.
async fn is_copied(
    host: &dyn Host,
    from: &Path,
    to: &Path,
    path: &Path,
    deadline: Deadline,
) -> Result<bool, ErrorChain> {
    let copy = to.join(path);
    if !copy.is_file() {
        return Ok(false);
    }
    let there = from.join(path);
    let both = tokio::join!(host.sha256(&there, deadline), LocalHost.sha256(&copy, deadline));
    Ok(both.0? == both.1?)
}

/// The copy belongs to this run alone: an unfinished or old one is replaced.
async fn fetch_file(host: &dyn Host, from: &Path, to: &Path, deadline: Deadline) -> Result<(), ErrorChain> {
    let failed = |error: io::Error| ErrorChain::from(error).context(to.display().to_string());
    make_dirs(to.parent().unwrap_or(to)).map_err(failed)?;
    remove_if_exists(to).map_err(failed)?;
    let file = File::options().write(true).create_new(true).mode(0o600).open(to).map_err(failed)?;
    host.fetch_file(from, &file, deadline).await?;
    tokio::task::spawn_blocking(move || file.sync_all()).await?.map_err(failed)
}

/// Copies of files that are not there any more: a server removes old ones.
fn remove_stale_copies(to: &Path, listing: &FileSizes) -> io::Result<()> {
    let mut dirs = vec![to.to_owned()];
    while let Some(dir) = dirs.pop() {
        for entry in std::fs::read_dir(dir)? {
            let path = entry?.path();
            let below = path.strip_prefix(to).unwrap_or(&path);
            if path.is_dir() {
                dirs.push(path);
            } else if !listing.contains_key(below) {
                remove_if_exists(&path)?;
            }
        }
    }
    Ok(())
}

fn remove_if_exists(path: &Path) -> io::Result<()> {
    match std::fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

fn check_free_space(to: &Path, missing: &FileSizes, room: u64) -> Result<(), ErrorChain> {
    let needed = missing.values().sum::<u64>().saturating_add(room);
    let space = rustix::fs::statvfs(to)?;
    let free = space.f_bavail.saturating_mul(space.f_frsize);
    if free >= needed {
        return Ok(());
    }
    let needed = format_bytes(needed);
    let free = format_bytes(free);
    Err(format_err!("{needed} are required for a copy at {}, but {free} are free", to.display()))
}

fn make_dirs(path: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(path)
}

/// Every name, and the name of the directory itself; each file was synced when it was written.
fn sync_tree(to: &Path) -> io::Result<()> {
    let mut dirs = vec![to.to_owned()];
    while let Some(dir) = dirs.pop() {
        trust::open_directory(&dir)?.sync_all()?;
        for entry in std::fs::read_dir(&dir)? {
            let path = entry?.path();
            if path.is_dir() {
                dirs.push(path);
            }
        }
    }
    // Both may have been made for it.
    for above in to.ancestors().skip(1).take(2) {
        trust::open_directory(above)?.sync_all()?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs::{create_dir_all, read, write};
    use std::sync::atomic::{AtomicBool, Ordering};
    use std::time::Duration;

    fn test_deadline() -> Deadline {
        Deadline::after(Duration::from_secs(20))
    }

    #[tokio::test]
    async fn what_an_attempt_left_is_used_where_it_is_right_and_made_again_where_it_is_not() {
        let dir = tempfile::tempdir().expect("a directory");
        let (from, to) = (dir.path().join("member"), dir.path().join("copy.part"));
        create_dir_all(from.join("snap")).expect("made");
        create_dir_all(dir.path().join("other-disk")).expect("made");
        write(from.join("snap/db"), b"a database").expect("written");
        write(dir.path().join("other-disk/0.wal"), b"a log").expect("written");
        write(dir.path().join("other-disk/1.tmp"), [0; 8]).expect("the next segment");
        std::os::unix::fs::symlink(dir.path().join("other-disk"), from.join("wal")).expect("a link");
        create_dir_all(to.join("wal")).expect("made");
        write(to.join("wal/0.wal"), b"a l").expect("cut short");
        write(to.join("gone"), b"old").expect("what the server has removed since");
        fetch_files(&LocalHost, &from, &to, 0, test_deadline()).await.expect("copied");
        assert_eq!(read(to.join("snap/db")).expect("there"), b"a database");
        assert_eq!(read(to.join("wal/0.wal")).expect("there"), b"a log", "a link is followed");
        assert!(!to.join("gone").exists() && !to.join("wal/1.tmp").exists());
        assert_eq!(read(from.join("snap/db")).expect("there"), b"a database");
        let full = fetch_files(&LocalHost, &from, &dir.path().join("more"), u64::MAX, test_deadline()).await;
        assert!(full.is_err_and(|why| why.to_string().contains("are free")));
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn what_does_not_hold_still_is_not_taken_for_a_copy() {
        let dir = tempfile::tempdir().expect("a directory");
        let (from, to) = (dir.path().join("member"), dir.path().join("copy"));
        create_dir_all(&from).expect("made");
        let (stop, db) = (AtomicBool::new(false), from.join("db"));
        write(&db, b"0").expect("written");
        let moved = std::thread::scope(|scope| {
            scope.spawn(|| {
                for number in 0_u64.. {
                    let written = write(from.join("next"), number.to_string());
                    written.and_then(|()| std::fs::rename(from.join("next"), &db)).expect("replaced");
                    if stop.load(Ordering::SeqCst) {
                        return;
                    }
                }
            });
            let runtime = tokio::runtime::Handle::current();
            // On a busy machine, the other thread may pause for as long as one copy takes.
            let is_noticed = |attempt: u32| {
                let to = to.with_extension(attempt.to_string());
                let fetched = fetch_files(&LocalHost, &from, &to, 0, test_deadline());
                tokio::task::block_in_place(|| runtime.block_on(fetched)).is_err()
            };
            let noticed = (0..100).any(is_noticed);
            stop.store(true, Ordering::SeqCst);
            noticed
        });
        assert!(moved, "a server is at work on it");
    }
}
