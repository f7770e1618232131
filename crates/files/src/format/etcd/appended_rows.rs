//! Shipped changes as further rows of a snapshot: the rows that its server has written for them.

use super::proto::Lease;
use super::revision::encode_revision;
use super::revision::{Row, RowChange};
use crate::format::bbolt::{AppendError, Cursor, Database, GrowingDatabase, TreeBuilder};
use crate::format::changes::{Change, ChangeKind};
use crate::format::source::{Damage, Location};
use prost::Message;
use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;

/// The TTL of a lease that was gone before the shipper asked for it. Its keys must still expire, and a rebuild says how many they are.
pub const UNKNOWN_TTL_S: i64 = 60;

/// The body of a [`ChangeKind::Lease`].
pub fn encode_lease(id: i64, ttl: i64) -> Vec<u8> {
    Lease { id, ttl, remaining_ttl: 0 }.encode_to_vec()
}

pub struct AppendedRows<W> {
    database: GrowingDatabase<W>,
    rows: TreeBuilder,
    revision: i64,
    /// Rows of that revision that were added.
    count: i64,
    /// By their key in the bucket: those of the snapshot, and those that new rows use.
    leases: BTreeMap<[u8; 8], Vec<u8>>,
    /// The leases that have no recorded TTL yet.
    unknown_leases: BTreeSet<i64>,
    /// The keys that were last put with such a lease.
    waiting_keys: BTreeMap<Vec<u8>, i64>,
}

impl<W: Write> AppendedRows<W> {
    /// `revision` is that of the database, and `output` goes on where its pages end.
    pub fn new(database: &Database<'_>, revision: i64, output: W) -> Result<AppendedRows<W>, Damage> {
        let mut leases = BTreeMap::new();
        if let Some(mut stored) = Cursor::open_bucket(database, b"lease")? {
            while let Some(lease) = stored.next()? {
                let id = lease
                    .key
                    .try_into()
                    .map_err(|_| Damage::new(Location::File, "the id of a lease is not 8 bytes"))?;
                leases.insert(id, lease.value.to_vec());
            }
        }
        let rows = TreeBuilder::continue_bucket(database, b"key")?;
        Ok(AppendedRows {
            database: GrowingDatabase::new(database, output)?,
            rows,
            revision,
            count: 0,
            leases,
            unknown_leases: BTreeSet::new(),
            waiting_keys: BTreeMap::new(),
        })
    }

    /// A put or a deletion must be of the last revision that was added, or of the next.
    pub fn add_change(&mut self, change: &Change<'_>) -> Result<(), AppendError> {
        let damage =
            |what: &str| Damage::new(Location::File, format!("revision {}: {what}", change.position));
        let is_deletion = match change.kind {
            ChangeKind::Put => false,
            ChangeKind::Delete => true,
            ChangeKind::Lease => {
                let lease = Lease::decode(change.body).map_err(|_| damage("a lease cannot be read"))?;
                self.leases.entry(lease.id.to_be_bytes()).and_modify(|used| *used = change.body.to_vec());
                if self.unknown_leases.remove(&lease.id) && self.unknown_leases.is_empty() {
                    self.waiting_keys.clear();
                }
                return Ok(());
            }
            ChangeKind::Transaction => return Err(damage("it is no change of etcd").into()),
        };
        if change.position == self.revision + 1 {
            (self.revision, self.count) = (change.position, 0);
        } else if change.position != self.revision || self.count == 0 {
            return Err(damage(&format!("it does not follow revision {}", self.revision)).into());
        }
        let key = encode_revision(self.revision, self.count, is_deletion);
        match Row::parse(&key, change.body).map_err(damage)?.change {
            RowChange::Put(put) => {
                if put.lease != 0 && !self.leases.contains_key(&put.lease.to_be_bytes()) {
                    self.leases.insert(put.lease.to_be_bytes(), encode_lease(put.lease, UNKNOWN_TTL_S));
                    self.unknown_leases.insert(put.lease);
                }
                match self.unknown_leases.contains(&put.lease) {
                    true => self.waiting_keys.insert(put.key.to_vec(), put.lease),
                    false => self.waiting_keys.remove(put.key),
                };
            }
            RowChange::Delete(key) => drop(self.waiting_keys.remove(key)),
            RowChange::Bump => return Err(damage("it has no key").into()),
        }
        self.count += 1;
        Ok(self.database.add_record(&mut self.rows, &key, change.body)?)
    }

    pub fn count_keys_with_unknown_ttl(&self) -> u64 {
        self.waiting_keys.values().filter(|lease| self.unknown_leases.contains(lease)).count() as u64
    }

    /// Returns the meta pages of the database as it is now, and its length. More changes may follow.
    pub fn commit(&mut self) -> Result<(Vec<u8>, u64), AppendError> {
        let mut leases = TreeBuilder::default();
        for (id, lease) in &self.leases {
            self.database.add_record(&mut leases, id, lease)?;
        }
        self.database.set_bucket(b"lease", &leases)?;
        self.database.set_bucket(b"key", &self.rows)?;
        Ok(self.database.commit()?)
    }
}
