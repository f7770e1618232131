//! `vault.db`: the applied entries and their position, in bbolt. Raft takes it for its only snapshot (physical/raft/fsm.go).

use super::entries::{EntryTally, RAFT_KEYS};
use super::snapshot::read_records;
use crate::facts::{ConsulStoredServer, VaultData};
use crate::format::bbolt::{
    AppendError, BucketVisitor, Cursor, Database, EditedDatabase, GrowingDatabase, Patch, TreeBuilder,
    TreeItem, build_database_file,
};
use crate::format::raft::archive::read_state_file;
use crate::format::raft::streams::HashingReader;
use crate::format::source::{Damage, Damages, Location, Source};
use crate::value::format_hex;
use prost::Message;
use std::io::{self, BufReader, Seek, Write};

pub const DATABASE_FILE: &str = "vault.db";
pub(super) const CONFIG: &[u8] = b"config";
pub(super) const DATA: &[u8] = b"data";
pub(super) const LATEST_CONFIG: &[u8] = b"latest_config";
pub(super) const LATEST_INDEXES: &[u8] = b"latest_indexes";
const PAGE_BYTES: usize = 4096;

/// All zero in the database of a server that was never initialized.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AppliedPosition {
    pub term: u64,
    pub index: u64,
    pub servers: Vec<ConsulStoredServer>,
}

#[derive(Clone, PartialEq, Message)]
struct IndexValue {
    #[prost(uint64, tag = "1")]
    term: u64,
    #[prost(uint64, tag = "2")]
    index: u64,
}

#[derive(Clone, PartialEq, Message)]
struct ConfigurationValue {
    #[prost(uint64, tag = "1")]
    index: u64,
    #[prost(message, repeated, tag = "2")]
    servers: Vec<Server>,
}

#[derive(Clone, PartialEq, Message)]
struct Server {
    /// 0 is a voter.
    #[prost(int32, tag = "1")]
    suffrage: i32,
    #[prost(string, tag = "2")]
    id: String,
    #[prost(string, tag = "3")]
    address: String,
}

pub fn is_database(source: &dyn Source) -> bool {
    Database::open(source)
        .is_ok_and(|database| read_position(&database).is_ok_and(|position| position.index > 0))
}

/// Reads only a few pages.
pub fn read_position(database: &Database<'_>) -> Result<AppliedPosition, Damage> {
    let IndexValue { term, index } = read_setting(database, LATEST_INDEXES)?;
    let servers = read_setting::<ConfigurationValue>(database, LATEST_CONFIG)?.servers.into_iter();
    let servers = servers.map(|Server { suffrage, id, address }| ConsulStoredServer {
        id,
        name: None,
        address,
        voter: suffrage == 0,
    });
    Ok(AppliedPosition { term, index, servers: servers.collect() })
}

fn read_setting<T: Message + Default>(database: &Database<'_>, key: &[u8]) -> Result<T, Damage> {
    let mut settings = Cursor::open_bucket(database, CONFIG)?
        .ok_or_else(|| Damage::new(Location::File, "it has no bucket `config`"))?;
    settings.seek(key)?;
    let value = settings.next()?.filter(|item| item.key == key).map_or(&[][..], |item| item.value);
    let place = Location::Record { bucket: "config".to_owned(), key: key.escape_ascii().to_string() };
    T::decode(value).map_err(|error| Damage::new(place, error.to_string()))
}

pub fn read_database(database: &Database<'_>) -> (VaultData, Damages) {
    let mut tally = EntryTally::default();
    let mut damages = database.walk_buckets(&mut tally).damages;
    let position = read_position(database).unwrap_or_else(|damage| {
        // The walk has passed the same pages.
        if !damages.first.contains(&damage) {
            damages.push(damage);
        }
        AppliedPosition::default()
    });
    (VaultData { servers: position.servers, ..tally.into_data(position.term, position.index) }, damages)
}

impl BucketVisitor for EntryTally {
    fn visit_bucket(&mut self, _: &[Vec<u8>]) {}

    fn visit_record(&mut self, path: &[Vec<u8>], item: &TreeItem<'_>) {
        if path == [DATA] {
            self.add_entry(item.key, item.value);
        }
    }
}

/// The writes that remove the keys of Raft from a copy of this database. Reads only a few pages.
pub fn remove_raft_keys(source: &dyn Source) -> Result<[Patch; 2], Damage> {
    let mut edited = EditedDatabase::new(&Database::open(source)?);
    edited.remove_record(DATA, RAFT_KEYS.as_bytes())?;
    Ok(edited.into_patches())
}

/// Writes the database that a server has after it has received this snapshot at `position`, without the keys of Raft. `sha256`: of
/// the state in the archive.
/// Returns the fingerprint of the entries, which lack the paths of `left_out`.
pub fn build_database(
    archive: &dyn Source,
    sha256: &str,
    position: &AppliedPosition,
    left_out: &[&str],
    output: &mut (impl Write + Seek),
) -> Result<[u8; 32], AppendError> {
    let empty = build_database_file(PAGE_BYTES, &[(CONFIG, &[]), (DATA, &[])]);
    let mut database = GrowingDatabase::begin_copy(&Database::open(&empty)?, &mut *output)?;
    let mut entries = TreeBuilder::default();
    let mut tally = EntryTally::default();
    let mut write_error = None;
    let found = read_state_file(archive, |input| {
        let mut hashing = HashingReader::new(input, None);
        read_records(&mut BufReader::new(&mut hashing), &mut |entry| {
            if left_out.iter().chain([&RAFT_KEYS]).any(|path| path.as_bytes() == &entry.key[..]) {
                return Ok(());
            }
            tally.add_entry(&entry.key, &entry.value);
            database
                .add_record(&mut entries, &entry.key, &entry.value)
                .map_err(|error| write_error.insert(error).kind().into())
        })?;
        Ok(format_hex(&hashing.sha256.finalize()))
    });
    write_error.map_or(Ok(()), Err)?;
    if found? != sha256 {
        return Err(io::Error::other("the snapshot was changed after the plan was made").into());
    }
    database.set_bucket(DATA, &entries)?;

    let &AppliedPosition { term, index, .. } = position;
    let servers = position.servers.iter().map(|server| Server {
        suffrage: i32::from(!server.voter),
        id: server.id.clone(),
        address: server.address.clone(),
    });
    let mut settings = TreeBuilder::default();
    database.add_record(
        &mut settings,
        LATEST_CONFIG,
        &ConfigurationValue { index: 1, servers: servers.collect() }.encode_to_vec(),
    )?;
    database.add_record(&mut settings, LATEST_INDEXES, &IndexValue { term, index }.encode_to_vec())?;
    database.set_bucket(CONFIG, &settings)?;
    let (meta_pages, _) = database.commit()?;
    output.rewind()?;
    output.write_all(&meta_pages)?;
    output.flush()?;
    Ok(tally.into_data(term, index).fingerprint)
}
