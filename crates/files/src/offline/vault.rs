//! Reads Vault's files completely and judges them, without its keys. Nothing is changed or locked.

use super::consul::log::{check_log_continuity, is_unlocked, name_lock_holder, read_log};
use super::consul::summarise_damages;
use super::recognise::{Unrecognised, unexpected_content, unreadable_path};
use crate::error::{ErrorChain, format_err};
use crate::facts::{ConsulFiles, ConsulLogStore, FilesVerdict, Reason, VaultData, VaultFiles, VaultLog};
use crate::files::{ConsulLogFiles, FileSource};
use crate::format::bbolt::Database;
use crate::format::consul::{NotASnapshot, parse_peers};
use crate::format::source::{Damage, Damages, Location, Source};
use crate::format::vault::{
    DATABASE_FILE, is_database, read_archive, read_database, read_last_configuration,
};
use crate::trust;
use std::io;
use std::path::{Path, PathBuf};

/// How often the database of a running server is read until it does not change meanwhile.
const ATTEMPTS: usize = 5;

pub const NO_SINGLE_KEYS: &str = "Vault encrypts each entry, so only an unsealed server can read or write a single secret: see \
    `quorate runbook show vault-old-snapshot`";

/// The data directory that a path is, or is a part of. Its `raft` looks like that of Consul, and is nothing without the database.
pub fn find_data_dir(path: &Path) -> Option<PathBuf> {
    let full = path.canonicalize().ok()?;
    // The longest path in it is raft/wal/FILE.
    let part = full.ancestors().take(3).find(|part| part.ends_with("raft") || part.ends_with(DATABASE_FILE));
    let mut dirs = [Some(full.as_path()), part.and_then(Path::parent)].into_iter().flatten();
    dirs.find(|dir| dir.join(DATABASE_FILE).symlink_metadata().is_ok()).map(Path::to_owned)
}

/// A damaged file is read as far as it goes; the facts say what is wrong with it.
///
/// # Errors
/// There are no files of Vault, or one cannot be opened.
pub fn read_vault_files(path: &Path) -> Result<VaultFiles, Unrecognised> {
    let mut files = VaultFiles { path: path.display().to_string(), ..VaultFiles::default() };
    let mut damages = Damages::default();
    let open = || FileSource::open(path).map_err(|error| unreadable_path(path, error));
    if let Some(dir) = find_data_dir(path).filter(|dir| path.is_dir() || dir.join("raft").exists()) {
        read_database_file(&dir.join(DATABASE_FILE), &mut files, &mut damages)?;
        read_raft_dir(&dir.join("raft"), &mut files, &mut damages);
    } else if path.ends_with(DATABASE_FILE) || is_database(&open()?) {
        read_database_file(path, &mut files, &mut damages)?;
        files.notes.push(
            "This is only the database: the last writes can be in the directory raft alone.".to_owned(),
        );
    } else {
        let (data, found) =
            read_archive(&open()?).map_err(|_| unexpected_content(path, "not a snapshot of Vault", None))?;
        (files.is_snapshot, files.data, damages) = (true, Some(data), found);
    }
    match &files.data {
        Some(data) if data.index == 0 && !files.is_snapshot && damages.is_empty() => {
            files.notes.push("It has no data: this server has joined no cluster.".to_owned())
        }
        Some(data) if damages.is_empty() => describe_missing(data)
            .into_iter()
            .for_each(|what| damages.push(Damage::new(Location::File, what))),
        _ => {}
    }
    files.verdict = FilesVerdict::new(!damages.is_empty(), !files.unread.is_empty());
    (files.more_damages, files.damages) = summarise_damages(damages);
    Ok(files)
}

/// Verifies an archive that is received from a server. The error is the reason why it is not whole, as a phrase.
pub fn verify_archive(source: &dyn Source) -> Result<VaultData, ErrorChain> {
    let (data, damages) = read_archive(source).map_err(|foreign| match foreign {
        NotASnapshot::Unpackable(damage) => damage.into(),
        NotASnapshot::NoArchive | NotASnapshot::OtherArchive(_) => {
            format_err!("it is not a snapshot of Vault")
        }
    })?;
    let damage = damages.first.first().cloned().map(ErrorChain::from);
    damage.or_else(|| describe_missing(&data).map(ErrorChain::msg)).map_or(Ok(data), Err)
}

fn describe_missing(data: &VaultData) -> Option<String> {
    (!data.missing.is_empty())
        .then(|| format!("it lacks {}: it cannot be unsealed", data.missing.join(" and ")))
}

fn read_database_file(
    path: &Path,
    files: &mut VaultFiles,
    damages: &mut Damages,
) -> Result<(), Unrecognised> {
    let locate = |damage: Damage| {
        Damage::new(Location::Inside { file: DATABASE_FILE.to_owned(), offset: 0 }, damage.to_string())
    };
    for _ in 0..ATTEMPTS {
        let source = FileSource::open(path).map_err(|error| unreadable_path(path, error))?;
        let database = match Database::open(&source) {
            Ok(database) => database,
            Err(damage) if is_unlocked(path) => {
                damages.push(locate(damage));
                return Ok(());
            }
            Err(_) => continue,
        };
        let (data, found) = read_database(&database);
        if database.is_current() {
            files.data = Some(data);
            damages.merge(Damages { first: found.first.into_iter().map(locate).collect(), more: found.more });
            return Ok(());
        }
    }
    files.unread.push(Reason::about(DATABASE_FILE, Reason::kept_changing()));
    Ok(())
}

fn read_raft_dir(raft: &Path, files: &mut VaultFiles, damages: &mut Damages) {
    let store =
        ConsulLogStore::find_used(|name| raft.join(name).symlink_metadata().is_ok()).unwrap_or_default();
    let file = raft.join(store.database_path());
    let applied = files.data.as_ref().map_or(u64::MAX, |data| data.index);
    let mut remarks = ConsulFiles::default();
    let holder = name_lock_holder(&file, &mut remarks);
    files.notes.extend(
        holder.map(|holder| format!("{holder} is using these files: they may change while they are read.")),
    );
    if let Some(log) = read_log(store, &file, applied, &mut remarks, damages) {
        check_log_continuity(&log, applied, !is_unlocked(&file), damages);
        if let Some(last) = log.last.or(Some(0)).filter(|last| *last < applied && applied < u64::MAX) {
            files.notes.push(format!(
                "The log ends at entry {last}, before {DATABASE_FILE}. A snapshot from the leader leaves it so. Otherwise it has lost its \
                 end, and with that any write after entry {applied}."
            ));
        }
        let (current_term, last_term) = (log.current_term, log.last_term);
        files.log = Some(VaultLog {
            store,
            current_term,
            first: log.first,
            last: log.last,
            last_term,
            unapplied: log.behind_snapshot,
        });
    }
    files.notes.append(&mut remarks.notes);
    files.unread.append(&mut remarks.unread);
    // What fails here has been reported above.
    if let (Some(data), Ok(log)) = (&mut files.data, ConsulLogFiles::open(store, &file))
        && let Ok(Ok(servers)) =
            log.open_store().map(|store| read_last_configuration(&store, applied, data.servers.clone()))
    {
        data.servers = servers;
    }
    let peers = match trust::read_limited(&raft.join("peers.json"), trust::SETTINGS_LIMIT) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return,
        Err(error) => return files.unread.push(Reason::about("raft/peers.json", error)),
        Ok(bytes) => parse_peers(&bytes),
    };
    files.has_peers_file = true;
    files.notes.push(match peers {
        Ok(servers) => {
            let listed: Vec<String> =
                servers.iter().map(|server| format!("{} at {}", server.id, server.address)).collect();
            format!("raft/peers.json: the next unseal replaces the member list by {}.", listed.join(", "))
        }
        Err(why) => format!("raft/peers.json: {why}, so the server cannot be unsealed."),
    });
}
