//! Users with the hashes of their passwords, roles and leases: what a recovery needs to log in, and to say what it changes.

use crate::format::bbolt::{Cursor, Database};
use crate::format::source::{Damage, Location};
use base64::Engine;
use base64::engine::GeneralPurpose;
use base64::engine::general_purpose::NO_PAD;
use prost::Message;
use std::collections::{BTreeMap, BTreeSet};

/// Each step doubles the time: 16 takes seconds. etcd's default is 10.
const MAX_BCRYPT_COST: u32 = 16;
const MAX_BCRYPT_KEY_BYTES: usize = 72;
/// The limit of records in one bucket. A file with more is damaged by [`summarize_database`](super::summarize_database).
const MAX_RECORDS: usize = 100_000;

/// `authpb.User`. It has no `Debug` that shows the hash.
#[derive(Clone, PartialEq, Message)]
#[prost(skip_debug)]
pub struct Account {
    #[prost(bytes = "vec", tag = "2")]
    hash: Vec<u8>,
    #[prost(string, repeated, tag = "3")]
    pub roles: Vec<String>,
}

impl std::fmt::Debug for Account {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Account").field("roles", &self.roles).finish_non_exhaustive()
    }
}

impl Account {
    /// `None` if the hash cannot be checked.
    pub fn accepts_password(&self, password: &str) -> Option<bool> {
        if self.hash.is_empty() {
            return Some(false);
        }
        // `$2a$COST$`, 22 characters of salt, and 31 of the hash.
        let parts: Vec<&str> = std::str::from_utf8(&self.hash).ok()?.split('$').collect();
        let ["", "2a" | "2b" | "2y", cost, rest] = parts[..] else { return None };
        let cost = cost.parse().ok().filter(|cost| *cost <= MAX_BCRYPT_COST)?;
        let (salt, hash) = rest.split_at_checked(22)?;
        let base64 =
            GeneralPurpose::new(&base64::alphabet::BCRYPT, NO_PAD.with_decode_allow_trailing_bits(true));
        let key: Vec<u8> = password.bytes().chain([0]).take(MAX_BCRYPT_KEY_BYTES).collect();
        let computed = bcrypt::bcrypt(cost, base64.decode(salt).ok()?.try_into().ok()?, &key);
        Some(base64.decode(hash).ok()? == computed[..23])
    }

    /// Setting the same password again changes its hash too.
    pub fn has_same_hash(&self, other: &Account) -> bool {
        self.hash == other.hash
    }
}

#[derive(Debug, Default)]
pub struct Accounts {
    pub is_enabled: bool,
    pub users: BTreeMap<String, Account>,
    /// With their permissions, as stored.
    pub roles: BTreeMap<String, Vec<u8>>,
    pub leases: BTreeMap<Vec<u8>, Vec<u8>>,
    /// Up to 3.4, each member hashes a new password with a salt of its own. Then this is the revision of the accounts, which
    /// every change of a user or a role raises.
    pub salted_revision: Option<Vec<u8>>,
}

/// `authpb.Role`.
#[derive(Clone, PartialEq, Message)]
struct Role {
    /// Each is an encoded `authpb.Permission`: a kind of access and a range of keys.
    #[prost(bytes = "vec", repeated, tag = "2")]
    permissions: Vec<Vec<u8>>,
}

impl Accounts {
    /// Takes the hashes of `other` if the two are the same accounts on different members.
    pub fn with_hashes_of(mut self, other: &Accounts) -> Accounts {
        if self.salted_revision.is_some() && self.salted_revision == other.salted_revision {
            for (name, account) in &mut self.users {
                if let Some(same) = other.users.get(name) {
                    account.hash.clone_from(&same.hash);
                }
            }
        }
        self
    }

    /// Through all roles of the user. A role that cannot be decoded counts as one permission.
    pub fn list_permissions(&self, user: &Account) -> BTreeSet<Vec<u8>> {
        let decode = |role: &Vec<u8>| {
            Role::decode(&role[..]).map_or_else(|_| vec![role.clone()], |role| role.permissions)
        };
        user.roles.iter().filter_map(|name| self.roles.get(name)).flat_map(decode).collect()
    }
}

pub fn read_accounts(database: &Database<'_>) -> Result<Accounts, Damage> {
    let text = |name: &[u8]| String::from_utf8_lossy(name).into_owned();
    let mut users = BTreeMap::new();
    for (name, record) in read_bucket(database, b"authUsers")? {
        let account = Account::decode(&record[..]);
        users.insert(text(&name), account.map_err(|_| Damage::new(Location::File, "a user cannot be read"))?);
    }
    let mut settings = read_bucket(database, b"auth")?;
    let version = read_bucket(database, b"cluster")?.remove(&b"clusterVersion"[..]);
    let has_own_salts = version.is_some_and(|version| version.starts_with(b"3.4."));
    Ok(Accounts {
        salted_revision: settings.remove(&b"authRevision"[..]).filter(|_| has_own_salts),
        is_enabled: settings.get(&b"authEnabled"[..]).is_some_and(|value| value[..] == [1]),
        users,
        roles: read_bucket(database, b"authRoles")?
            .into_iter()
            .map(|(name, role)| (text(&name), role))
            .collect(),
        leases: read_bucket(database, b"lease")?,
    })
}

fn read_bucket(database: &Database<'_>, name: &[u8]) -> Result<BTreeMap<Vec<u8>, Vec<u8>>, Damage> {
    let mut records = BTreeMap::new();
    let Some(mut cursor) = Cursor::open_bucket(database, name)? else { return Ok(records) };
    while let Some(item) = cursor.next()? {
        if records.len() == MAX_RECORDS {
            return Err(Damage::new(
                Location::File,
                format!("`{}` has too many records", name.escape_ascii()),
            ));
        }
        records.insert(item.key.to_vec(), item.value.to_vec());
    }
    Ok(records)
}

impl Account {
    pub fn new(hash: &str, roles: &[&str]) -> Account {
        Account { hash: hash.into(), roles: roles.iter().map(|role| (*role).to_owned()).collect() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_is_checked_only_against_a_hash_that_can_be() {
        // The hash is from crypt(3).
        let hash = "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW";
        let accepts = |hash: &str, password: &str| Account::new(hash, &[]).accepts_password(password);
        assert_eq!(
            [accepts(hash, "U*U"), accepts(hash, "U*U*"), accepts("", "")],
            [true, false, false].map(Some)
        );
        assert_eq!(accepts(hash, &"x".repeat(100)), Some(false));
        for unusable in [&hash.replace("$05$", "$31$"), "$2a$05$short", "plain"] {
            assert_eq!(accepts(unusable, "U*U"), None, "{unusable}");
        }
    }
}
