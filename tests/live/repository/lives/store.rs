//! Where a life keeps its repository, and what can happen to it there. Objects are named below the repository.

use crate::common::Home;
use crate::repository::{REPOSITORY, Vault};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

pub(super) enum Store {
    Directory(PathBuf),
    Bucket(Box<Vault>),
}

fn list_files(dir: &Path, prefix: &str, names: &mut BTreeSet<String>) {
    for entry in std::fs::read_dir(dir).into_iter().flatten().flatten() {
        let name = format!("{prefix}{}", entry.file_name().display());
        match entry.path().is_dir() {
            // A file that is being written.
            _ if entry.file_name().as_encoded_bytes().starts_with(b".") => {}
            true => list_files(&entry.path(), &format!("{name}/"), names),
            false => _ = names.insert(name),
        }
    }
}

fn flip_last_byte(path: &Path) {
    let mut bytes = std::fs::read(path).expect("an object");
    *bytes.last_mut().expect("a byte") ^= 1;
    std::fs::write(path, bytes).expect("written");
}

impl Store {
    pub(super) fn create_directory(home: &Home) -> Store {
        let dir = home.path("repository");
        std::fs::create_dir(&dir).expect("a directory");
        Store::Directory(dir)
    }

    pub(super) fn place(&self) -> String {
        match self {
            Store::Directory(dir) => dir.display().to_string(),
            Store::Bucket(_) => REPOSITORY.to_owned(),
        }
    }

    /// The built program, with the keys of the store.
    pub(super) fn quorate(&self, home: &Home) -> Command {
        match self {
            Store::Directory(_) => home.quorate(),
            Store::Bucket(vault) => vault.command(home, &[]),
        }
    }

    pub(super) fn list_objects(&self) -> BTreeSet<String> {
        let mut names = BTreeSet::new();
        match self {
            Store::Directory(dir) => list_files(dir, "", &mut names),
            Store::Bucket(vault) => {
                let listing = vault.request("", "?list-type=2");
                assert!(listing.contains("<IsTruncated>false"), "{listing}");
                let keys = listing.split("<Key>prod/").skip(1).filter_map(|rest| rest.split_once('<'));
                names.extend(keys.map(|(name, _)| name.to_owned()));
            }
        }
        names
    }

    pub(super) fn lose(&self, name: &str) {
        match self {
            Store::Directory(dir) => std::fs::remove_file(dir.join(name)).expect("removed"),
            Store::Bucket(vault) => assert_eq!(vault.request("-X DELETE", &format!("/prod/{name}")), ""),
        }
    }

    /// Its length stays, and so does the header of a segment.
    pub(super) fn damage(&self, name: &str) {
        match self {
            Store::Directory(dir) => flip_last_byte(&dir.join(name)),
            Store::Bucket(vault) => {
                vault.request("-o object", &format!("/prod/{name}"));
                flip_last_byte(&vault.home.path("object"));
                assert_eq!(vault.request("-T object", &format!("/prod/{name}")), "");
            }
        }
    }

    /// A directory is gone as if its disk were not mounted.
    pub(super) fn begin_outage(&mut self) {
        match self {
            Store::Directory(dir) => {
                std::fs::rename(dir.as_path(), dir.with_extension("away")).expect("renamed")
            }
            Store::Bucket(vault) => vault.server = None,
        }
    }

    pub(super) fn end_outage(&mut self) {
        match self {
            Store::Directory(dir) => {
                std::fs::rename(dir.with_extension("away"), dir.as_path()).expect("renamed")
            }
            Store::Bucket(vault) => vault.start_server(),
        }
    }
}
