//! Whether etcd lets a request through: users, roles and alarms. The log has denied requests too. The rules are those of etcd's
//! `auth/store.go` and `etcdserver/apply/`.

use super::super::proto::{AlarmMember, Permission, Role, UserOptions};
use super::super::wal::request::{Header, LeaseGrant, Request};
use super::log::{JoinedLog, KeySpan, read_request};
use crate::format::base64::decode_base64;
use crate::format::bbolt::loose::Records;
use crate::format::sha256::Sha256;
use crate::format::source::Damage;
use base64::Engine;
use base64::engine::GeneralPurpose;
use base64::engine::general_purpose::NO_PAD;
use prost::Message;
use std::collections::BTreeMap;

const ROOT: &str = "root";
/// The default bcrypt cost of etcd.
const BCRYPT_COST: u32 = 10;
const MAX_BCRYPT_KEY_BYTES: usize = 72;
const BCRYPT_BASE64: GeneralPurpose = GeneralPurpose::new(&base64::alphabet::BCRYPT, NO_PAD);
pub(super) const NO_SPACE: i32 = 1;
pub(super) const CORRUPT: i32 = 2;
/// A server refuses a longer lease when it applies the entry (`MaxLeaseTTL` in lessor.go).
const MAX_LEASE_TTL_S: i64 = 9_000_000_000;

/// `authpb.User`. It has no `Debug` that shows the hash.
#[derive(Clone, PartialEq, Message)]
#[prost(skip_debug)]
struct User {
    #[prost(bytes = "vec", tag = "1")]
    name: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    hash: Vec<u8>,
    #[prost(string, repeated, tag = "3")]
    roles: Vec<String>,
    #[prost(message, optional, tag = "4")]
    options: Option<UserOptions>,
}

/// The parts of a request that other readers leave out, because they have passwords.
#[derive(Clone, PartialEq, Message)]
#[prost(skip_debug)]
struct AccountRequest {
    #[prost(message, optional, tag = "1100")]
    user_add: Option<UserAdd>,
    #[prost(message, optional, tag = "1103")]
    change_password: Option<ChangePassword>,
    #[prost(message, optional, tag = "1203")]
    grant: Option<GrantPermission>,
    #[prost(message, optional, tag = "1204")]
    revoke: Option<RevokePermission>,
}

#[derive(Clone, PartialEq, Message)]
#[prost(skip_debug)]
struct UserAdd {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(string, tag = "2")]
    password: String,
    #[prost(message, optional, tag = "3")]
    options: Option<UserOptions>,
    #[prost(string, tag = "4")]
    hash: String,
}

#[derive(Clone, PartialEq, Message)]
#[prost(skip_debug)]
struct ChangePassword {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(string, tag = "2")]
    password: String,
    #[prost(string, tag = "3")]
    hash: String,
}

#[derive(Clone, PartialEq, Message)]
struct GrantPermission {
    #[prost(string, tag = "1")]
    role: String,
    #[prost(message, optional, tag = "2")]
    permission: Option<Permission>,
}

#[derive(Clone, PartialEq, Message)]
struct RevokePermission {
    #[prost(string, tag = "1")]
    role: String,
    #[prost(bytes = "vec", tag = "2")]
    key: Vec<u8>,
    #[prost(bytes = "vec", tag = "3")]
    range_end: Vec<u8>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Right {
    Read = 0,
    Write = 1,
}

#[derive(Clone, PartialEq)]
pub(super) struct Access {
    pub(super) is_enabled: bool,
    revision: u64,
    users: BTreeMap<Vec<u8>, User>,
    roles: BTreeMap<Vec<u8>, Role>,
    /// The member id and the kind of each alarm.
    alarms: Vec<(u64, i32)>,
    /// The password of each user. Up to 3.4 the log has these, and each server hashes them with a salt of its own.
    passwords: BTreeMap<Vec<u8>, String>,
}

impl Default for Access {
    /// The access settings of a new cluster.
    fn default() -> Access {
        let (users, roles, alarms, passwords) = Default::default();
        Access { is_enabled: false, revision: 1, users, roles, alarms, passwords }
    }
}

pub(super) fn changes_access(request: &Request) -> bool {
    let named = [
        &request.user_add,
        &request.user_delete,
        &request.user_change_password,
        &request.role_add,
        &request.role_delete,
        &request.role_grant_permission,
        &request.role_revoke_permission,
    ];
    named.iter().any(|one| one.is_some())
        || request.user_grant_role.is_some()
        || request.user_revoke_role.is_some()
        || request.auth_enable.is_some()
        || request.auth_disable.is_some()
        || request.alarm.as_ref().is_some_and(|alarm| alarm.action != 0)
}

/// Whether a server without an alarm grants the lease.
pub(super) fn is_valid_grant(grant: &LeaseGrant) -> bool {
    grant.id != 0 && grant.ttl <= MAX_LEASE_TTL_S
}

/// The last entry after which the cluster had no users, roles or alarms, if the log proves that. It follows the log from the
/// settings of a new cluster, up to the first request that names the revision of the users: each change of them has raised it.
///
/// `changes` are the indexes of the requests that change access. A row of one of the log's puts must have been found: that shows
/// that no alarm is older than the log.
pub(super) fn find_entry_before_first_user(
    log: &JoinedLog<'_>,
    changes: &[u64],
) -> Result<Option<u64>, Damage> {
    let (Some(first), Some(change)) = (log.entries.first(), changes.first()) else { return Ok(None) };
    if !log.is_unbroken(first.index - 1, log.last_index()) {
        return Ok(None);
    }
    for entry in changes.iter().flat_map(|index| log.between(index - 1, *index)) {
        if read_request(entry)?.alarm.is_some() {
            return Ok(None);
        }
    }
    let mut access = Access::default();
    for entry in log.between(change - 1, u64::MAX) {
        let request = read_request(entry)?;
        if let Some(header) = request.header.as_ref().filter(|header| header.auth_revision > 1) {
            return Ok((header.auth_revision == access.revision).then_some(change - 1));
        }
        if changes_access(&request) {
            access.apply(&request, &entry.read_data()?);
        }
    }
    Ok(None)
}

impl Access {
    pub(super) fn read(read_bucket: &dyn Fn(&str) -> Option<Records>) -> Option<Access> {
        fn decode_all<T: Message + Default>(records: Records) -> Option<BTreeMap<Vec<u8>, T>> {
            records.into_iter().map(|(name, value)| Some((name, T::decode(&value[..]).ok()?))).collect()
        }
        let settings = read_bucket("auth")?;
        let revision = settings.get(&b"authRevision"[..]).map(|value| value[..].try_into());
        let decode_alarm =
            |key: Vec<u8>| AlarmMember::decode(&key[..]).ok().map(|one| (one.member_id, one.alarm));
        Some(Access {
            is_enabled: settings.get(&b"authEnabled"[..]).is_some_and(|value| value[..] == [1]),
            revision: revision.transpose().ok()?.map_or(1, u64::from_be_bytes),
            users: decode_all(read_bucket("authUsers")?)?,
            roles: decode_all(read_bucket("authRoles")?)?,
            alarms: read_bucket("alarm")?.into_keys().map(decode_alarm).collect::<Option<_>>()?,
            passwords: BTreeMap::new(),
        })
    }

    /// Whether it is the same as what a database has, apart from the salts of passwords.
    pub(super) fn agrees_with(mut self, stored: &Access) -> bool {
        for (name, password) in std::mem::take(&mut self.passwords) {
            if let Some((own, theirs)) = self.users.get_mut(&name).zip(stored.users.get(&name))
                && own.hash != theirs.hash
                && read_recipe(&theirs.hash)
                    .is_some_and(|(cost, salt)| hash_password(&password, cost, salt) == theirs.hash)
            {
                own.hash.clone_from(&theirs.hash);
            }
        }
        self == *stored
    }

    pub(super) fn to_buckets(&self) -> [(&'static str, Records); 4] {
        let mut settings = Records::from([(b"authRevision".into(), self.revision.to_be_bytes().into())]);
        settings.extend(self.is_enabled.then(|| (b"authEnabled".into(), vec![1])));
        let alarms = self.alarms.iter().map(|&(member_id, alarm)| AlarmMember { member_id, alarm });
        [
            ("alarm", alarms.map(|alarm| (alarm.encode_to_vec(), Vec::new())).collect()),
            ("auth", settings),
            (
                "authRoles",
                self.roles.iter().map(|(name, role)| (name.clone(), role.encode_to_vec())).collect(),
            ),
            (
                "authUsers",
                self.users.iter().map(|(name, user)| (name.clone(), user.encode_to_vec())).collect(),
            ),
        ]
    }

    pub(super) fn has_alarm(&self, kind: i32) -> bool {
        self.alarms.iter().any(|alarm| alarm.1 == kind)
    }

    pub(super) fn is_admin(&self, header: &Header) -> bool {
        let user = self.users.get(header.username.as_bytes());
        !self.is_enabled || user.is_some_and(|user| user.roles.iter().any(|role| role == ROOT))
    }

    pub(super) fn permits(&self, header: &Header, right: Right, span: KeySpan<'_>) -> bool {
        if !self.is_enabled {
            return true;
        }
        let user = self.users.get(header.username.as_bytes());
        let Some(user) = user.filter(|_| header.auth_revision >= self.revision) else { return false };
        let roles = user.roles.iter().filter_map(|role| self.roles.get(role.as_bytes()));
        let granted =
            roles.flat_map(|role| &role.permissions).filter(|one| [right as i32, 2].contains(&one.kind));
        let mut granted: Vec<KeySpan<'_>> =
            granted.map(|one| KeySpan { key: &one.key, range_end: &one.range_end }).collect();
        granted.sort_by_key(|one| one.key);
        self.is_admin(header) || covers(&granted, span)
    }

    /// `data` is the entry of the request.
    pub(super) fn apply(&mut self, request: &Request, data: &[u8]) {
        if let Some(alarm) = &request.alarm {
            let named = (alarm.member, alarm.alarm);
            self.alarms.retain(|raised| *raised != named);
            self.alarms.extend((alarm.action == 1 && alarm.alarm != 0).then_some(named));
        } else if !self.is_admin(&request.header.clone().unwrap_or_default()) {
        } else if request.auth_enable.is_some() {
            let root = self.users.get(ROOT.as_bytes());
            self.is_enabled |= root.is_some_and(|root| root.roles.iter().any(|role| role == ROOT));
        } else {
            let accounts = AccountRequest::decode(data).unwrap_or_default();
            let changed = self.change_users(request, &accounts, data);
            if changed.or_else(|| self.change_roles(request, accounts)).is_some() {
                self.revision = self.revision.saturating_add(1);
            }
        }
    }

    /// `None` if nothing changes.
    fn change_users(&mut self, request: &Request, accounts: &AccountRequest, data: &[u8]) -> Option<()> {
        let is_protected = |name: &str| self.is_enabled && name == ROOT;
        if request.auth_disable.is_some() {
            return std::mem::take(&mut self.is_enabled).then_some(());
        }
        if let Some(add) = &accounts.user_add {
            (!add.name.is_empty() && !self.users.contains_key(add.name.as_bytes())).then_some(())?;
            let options = add.options.clone().unwrap_or_default();
            let hash =
                if options.no_password { Vec::new() } else { find_hash(&add.password, &add.hash, data)? };
            let user =
                User { name: add.name.clone().into(), hash, roles: Vec::new(), options: Some(options) };
            self.passwords.insert(user.name.clone(), add.password.clone());
            self.users.insert(user.name.clone(), user);
        } else if let Some(change) = &accounts.change_password {
            let user = self.users.get_mut(change.name.as_bytes())?;
            if user.options.as_ref().is_none_or(|options| !options.no_password) {
                user.hash = find_hash(&change.password, &change.hash, data)?;
                self.passwords.insert(user.name.clone(), change.password.clone());
            }
        } else if let Some(delete) = request.user_delete.as_ref().filter(|one| !is_protected(&one.name)) {
            self.users.remove(delete.name.as_bytes())?;
        } else if let Some(grant) = &request.user_grant_role {
            (grant.role == ROOT || self.roles.contains_key(grant.role.as_bytes())).then_some(())?;
            let roles = &mut self.users.get_mut(grant.name.as_bytes())?.roles;
            roles.insert(roles.binary_search(&grant.role).err()?, grant.role.clone());
        } else {
            let revoke = request.user_revoke_role.as_ref();
            let revoke = revoke.filter(|one| !is_protected(&one.name) || one.role != ROOT)?;
            let roles = &mut self.users.get_mut(revoke.name.as_bytes())?.roles;
            roles.remove(roles.iter().position(|role| *role == revoke.role)?);
        }
        Some(())
    }

    /// `None` if nothing changes.
    fn change_roles(&mut self, request: &Request, accounts: AccountRequest) -> Option<()> {
        if let Some(add) = &request.role_add {
            (!add.name.is_empty() && !self.roles.contains_key(add.name.as_bytes())).then_some(())?;
            let name: Vec<u8> = add.name.clone().into();
            self.roles.insert(name.clone(), Role { name, permissions: Vec::new() });
        } else if let Some(delete) = &request.role_delete {
            (!self.is_enabled || delete.name != ROOT).then_some(())?;
            self.roles.remove(delete.name.as_bytes())?;
            self.users.values_mut().for_each(|user| user.roles.retain(|role| *role != delete.name));
        } else if let Some(GrantPermission { role, permission }) = accounts.grant {
            let is_valid = |one: &Permission| {
                !one.key.is_empty() && (matches!(one.range_end[..], [] | [0]) || one.key < one.range_end)
            };
            let new = permission.filter(is_valid)?;
            let granted = &mut self.roles.get_mut(role.as_bytes())?.permissions;
            let at = granted.partition_point(|one| one.key < new.key);
            match granted.get_mut(at).filter(|one| one.key == new.key && one.range_end == new.range_end) {
                Some(same) => same.kind = new.kind,
                None => granted.insert(granted.partition_point(|one| one.key <= new.key), new),
            }
        } else {
            let RevokePermission { role, key, range_end } = accounts.revoke?;
            let granted = &mut self.roles.get_mut(role.as_bytes())?.permissions;
            let before = granted.len();
            granted.retain(|one| one.key != key || one.range_end != range_end);
            (granted.len() < before).then_some(())?;
        }
        Some(())
    }
}

/// `granted` is in the order of the first keys.
fn covers(granted: &[KeySpan<'_>], wanted: KeySpan<'_>) -> bool {
    let mut reached = wanted.key.to_vec();
    for one in granted {
        if one.contains(&reached) {
            let Some(end) = one.end() else { return true };
            if wanted.end().is_some_and(|wanted| wanted <= end) {
                return true;
            }
            reached = end;
        }
    }
    false
}

/// Up to 3.4 the log has the password itself. The entry, with the unique id of its request, gives the salt.
fn find_hash(password: &str, hash: &str, data: &[u8]) -> Option<Vec<u8>> {
    if password.is_empty() || !hash.is_empty() {
        return decode_base64(hash);
    }
    Some(hash_password(password, BCRYPT_COST, Sha256::digest(data)[..16].try_into().ok()?))
}

fn hash_password(password: &str, cost: u32, salt: [u8; 16]) -> Vec<u8> {
    let key: Vec<u8> = password.bytes().chain([0]).take(MAX_BCRYPT_KEY_BYTES).collect();
    let computed = bcrypt::bcrypt(cost, salt, &key);
    format!("$2a${cost:02}${}{}", BCRYPT_BASE64.encode(salt), BCRYPT_BASE64.encode(&computed[..23])).into()
}

/// The cost and the salt of a hash. A higher cost would take seconds.
fn read_recipe(hash: &[u8]) -> Option<(u32, [u8; 16])> {
    let cost = str::from_utf8(hash.get(4..6)?).ok()?.parse().ok().filter(|cost| (4..=14).contains(cost))?;
    Some((cost, BCRYPT_BASE64.decode(hash.get(7..29)?).ok()?.try_into().ok()?))
}

#[cfg(test)]
mod tests {
    use super::super::super::accounts::Account;
    use super::*;

    #[test]
    fn permissions_that_touch_cover_a_range_together() {
        let span =
            |key: &'static str, end: &'static str| KeySpan { key: key.as_bytes(), range_end: end.as_bytes() };
        let granted = [span("a", "c"), span("c", "e"), span("g", ""), span("x", "\0")];
        let wanted =
            [span("b", "d"), span("d", "f"), span("g", ""), span("g", "h"), span("y", "\0"), span("a", "\0")];
        assert_eq!(wanted.map(|one| covers(&granted, one)), [true, false, true, false, true, false]);
    }

    #[test]
    fn a_password_from_the_log_gets_a_hash_that_accepts_it() {
        let hash = String::from_utf8(find_hash("secret", "", b"entry").expect("a hash")).expect("text");
        assert_eq!(Account::new(&hash, &[]).accepts_password("secret"), Some(true));
    }
}
