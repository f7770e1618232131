//! The small buckets of etcd's database: identity, membership, alarms, auth, leases. Each decoder takes one record.

use super::proto;
use super::revision::Revision;
use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use prost::Message;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// What a new cluster stores until its leader has learned the version of every member (etcd: `MinClusterVersion`).
const UNDECIDED_VERSION: &str = "3.0.0";

/// Most records of one kind that are kept; more are counted as damage by the caller.
const MAX_RECORDS: usize = 100_000;

/// Everything outside the `key` bucket, decoded.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct SystemRecords {
    /// The `meta` bucket.
    pub meta: MetaRecords,
    /// The `members` bucket by member id.
    pub members: BTreeMap<u64, MemberRecord>,
    /// Ids in `members_removed`.
    pub removed: BTreeSet<u64>,
    pub alarms: BTreeSet<AlarmRecord>,
    /// The `auth*` buckets.
    pub auth: AuthRecords,
    pub leases: BTreeMap<i64, LeaseRecord>,
    /// `clusterVersion`, such as "3.5.0"; `None` until the members have agreed on one.
    pub cluster_version: Option<String>,
    /// A downgrade that was asked for.
    pub downgrade: Option<DowngradeRecord>,
}

/// What the `meta` bucket says.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct MetaRecords {
    /// Raft index up to which the database holds everything.
    pub consistent_index: Option<u64>,
    /// Raft term of that index; 3.5 and later.
    pub term: Option<u64>,
    /// Raft's membership; 3.5 and later.
    pub conf_state: Option<ConfState>,
    /// The last compaction that was asked for.
    pub scheduled_compaction: Option<i64>,
    /// The last compaction that was finished.
    pub finished_compaction: Option<i64>,
    /// "3.6.0"; 3.6 and later.
    pub storage_version: Option<String>,
}

/// Raft's own membership, ids in decimal in the file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfState {
    #[serde(default, deserialize_with = "list")]
    pub voters: Vec<u64>,
    /// Members that do not.
    #[serde(default, deserialize_with = "list")]
    pub learners: Vec<u64>,
    /// Voters of the configuration that is being left.
    #[serde(default, deserialize_with = "list")]
    pub voters_outgoing: Vec<u64>,
    /// Learners to be after it.
    #[serde(default, deserialize_with = "list")]
    pub learners_next: Vec<u64>,
    /// Whether raft leaves a joint configuration by itself.
    #[serde(default)]
    pub auto_leave: bool,
}

impl From<proto::ConfState> for ConfState {
    fn from(wire: proto::ConfState) -> ConfState {
        ConfState {
            voters: wire.voters,
            learners: wire.learners,
            voters_outgoing: wire.voters_outgoing,
            learners_next: wire.learners_next,
            auto_leave: wire.auto_leave.unwrap_or_default(),
        }
    }
}

/// A member as the `members` bucket and the v2 store hold it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct MemberRecord {
    pub id: u64,
    /// URLs on which its peers reach it.
    #[serde(default, rename = "peerURLs", deserialize_with = "list")]
    pub peer_urls: Vec<String>,
    /// Whether it only learns.
    #[serde(default)]
    pub is_learner: bool,
    /// The member's name; empty until it has started once.
    #[serde(default)]
    pub name: String,
    /// URLs on which clients reach it; empty until it has started once.
    #[serde(default, rename = "clientURLs", deserialize_with = "list")]
    pub client_urls: Vec<String>,
}

/// A raised alarm.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct AlarmRecord {
    /// The member that raised it; after a restore it may be one that is no more.
    pub member: u64,
    /// `NOSPACE`, `CORRUPT`, or a number.
    pub kind: String,
}

/// Users and roles.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct AuthRecords {
    /// Whether auth is on; `None` when nothing was ever written about it.
    pub enabled: Option<bool>,
    /// Raised by every change to users and roles.
    pub revision: Option<u64>,
    pub users: BTreeMap<String, UserRecord>,
    pub roles: BTreeMap<String, Vec<RolePermission>>,
}

/// A user. Its password hash is not read.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct UserRecord {
    pub roles: Vec<String>,
    /// Whether it can only come with a client certificate.
    pub no_password: bool,
}

/// A permission of a role.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct RolePermission {
    /// `read`, `write` or `readwrite`.
    pub kind: &'static str,
    pub key: Vec<u8>,
    /// First key behind the range; empty for the one key, one zero byte for all from `key` on.
    pub range_end: Vec<u8>,
}

/// A lease. Times in seconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct LeaseRecord {
    pub ttl: i64,
    /// The remaining TTL at the last checkpoint; 0 if there was none.
    pub remaining_ttl: i64,
}

/// A downgrade that was asked for.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct DowngradeRecord {
    /// The version to go to.
    #[serde(default)]
    pub target_version: String,
    /// Whether it is under way.
    #[serde(default)]
    pub enabled: bool,
}

impl SystemRecords {
    /// Decodes a record of a bucket other than `key`. Buckets that etcd does not have are left alone.
    ///
    /// # Errors
    /// What is wrong with it, as a sentence fragment.
    pub(super) fn add_record(&mut self, bucket: &[u8], key: &[u8], value: &[u8]) -> Result<(), ErrorChain> {
        match bucket {
            b"meta" => self.add_meta(key, value),
            b"members" => self.add_member(key, value),
            b"members_removed" => {
                if value != b"removed" {
                    bail!("a removed member with a value other than \"removed\"");
                }
                insert_bounded_in_set(&mut self.removed, parse_member_id(key)?)
            }
            b"alarm" => self.add_alarm(key, value),
            b"lease" => self.add_lease(key, value),
            b"cluster" => self.add_cluster_setting(key, value),
            b"auth" => self.add_auth_setting(key, value),
            b"authUsers" => self.add_user(key, value),
            b"authRoles" => self.add_role(key, value),
            _ => Ok(()),
        }
    }

    fn add_meta(&mut self, key: &[u8], value: &[u8]) -> Result<(), ErrorChain> {
        match key {
            b"consistent_index" => self.meta.consistent_index = Some(parse_u64(value)?),
            b"term" => self.meta.term = Some(parse_u64(value)?),
            b"confState" => self.meta.conf_state = Some(parse_json(value)?),
            b"scheduledCompactRev" => self.meta.scheduled_compaction = Some(parse_revision(value)?),
            b"finishedCompactRev" => self.meta.finished_compaction = Some(parse_revision(value)?),
            b"storageVersion" => self.meta.storage_version = Some(parse_version(value)?),
            _ => {}
        }
        Ok(())
    }

    fn add_member(&mut self, key: &[u8], value: &[u8]) -> Result<(), ErrorChain> {
        let id = parse_member_id(key)?;
        let member: MemberRecord = parse_json(value)?;
        if member.id != id {
            bail!("the member with key {id:x} has ID {:x} in its value", member.id);
        }
        insert_bounded(&mut self.members, id, member)
    }

    fn add_alarm(&mut self, key: &[u8], value: &[u8]) -> Result<(), ErrorChain> {
        let alarm = proto::AlarmMember::decode(key)?;
        if !value.is_empty() {
            bail!("an alarm with a value");
        }
        let kind = alarm_name(alarm.alarm);
        insert_bounded_in_set(&mut self.alarms, AlarmRecord { member: alarm.member_id, kind })
    }

    fn add_lease(&mut self, key: &[u8], value: &[u8]) -> Result<(), ErrorChain> {
        let id = parse_u64(key)? as i64;
        let lease = proto::Lease::decode(value)?;
        if lease.id != id {
            bail!("the lease with key {id:x} has ID {:x} in its value", lease.id);
        }
        insert_bounded(
            &mut self.leases,
            id,
            LeaseRecord { ttl: lease.ttl, remaining_ttl: lease.remaining_ttl },
        )
    }

    fn add_cluster_setting(&mut self, key: &[u8], value: &[u8]) -> Result<(), ErrorChain> {
        match key {
            b"clusterVersion" => {
                self.cluster_version =
                    Some(parse_version(value)?).filter(|version| version != UNDECIDED_VERSION)
            }
            b"downgrade" => self.downgrade = Some(parse_json(value)?),
            _ => {}
        }
        Ok(())
    }

    fn add_auth_setting(&mut self, key: &[u8], value: &[u8]) -> Result<(), ErrorChain> {
        match (key, value) {
            (b"authEnabled", [0]) => self.auth.enabled = Some(false),
            (b"authEnabled", [1]) => self.auth.enabled = Some(true),
            (b"authEnabled", _) => bail!("auth is neither on nor off"),
            (b"authRevision", value) => self.auth.revision = Some(parse_u64(value)?),
            _ => {}
        }
        Ok(())
    }

    fn add_user(&mut self, key: &[u8], value: &[u8]) -> Result<(), ErrorChain> {
        let user = proto::User::decode(value)?;
        if user.name != key {
            bail!("the user has another name than its key");
        }
        let no_password = user.options.is_some_and(|options| options.no_password);
        insert_bounded(&mut self.auth.users, lossy_text(key), UserRecord { roles: user.roles, no_password })
    }

    fn add_role(&mut self, key: &[u8], value: &[u8]) -> Result<(), ErrorChain> {
        let role = proto::Role::decode(value)?;
        if role.name != key {
            bail!("the role has another name than its key");
        }
        let permissions = role.permissions.into_iter().map(convert_permission).collect::<Result<_, _>>()?;
        insert_bounded(&mut self.auth.roles, lossy_text(key), permissions)
    }
}

/// The name of an alarm of etcd's protocol.
pub(super) fn alarm_name(kind: i32) -> String {
    match kind {
        1 => "NOSPACE".to_owned(),
        2 => "CORRUPT".to_owned(),
        other => format!("alarm {other}"),
    }
}

fn convert_permission(wire: proto::Permission) -> Result<RolePermission, ErrorChain> {
    let kind = match wire.kind {
        0 => "read",
        1 => "write",
        2 => "readwrite",
        other => bail!("a permission of kind {other}"),
    };
    Ok(RolePermission { kind, key: wire.key, range_end: wire.range_end })
}

fn insert_bounded<K: Ord, V>(map: &mut BTreeMap<K, V>, key: K, value: V) -> Result<(), ErrorChain> {
    if map.len() >= MAX_RECORDS {
        bail!("more than {MAX_RECORDS} records of this kind: not kept");
    }
    map.insert(key, value);
    Ok(())
}

fn insert_bounded_in_set<K: Ord>(set: &mut BTreeSet<K>, key: K) -> Result<(), ErrorChain> {
    if set.len() >= MAX_RECORDS {
        bail!("more than {MAX_RECORDS} records of this kind: not kept");
    }
    set.insert(key);
    Ok(())
}

fn parse_u64(bytes: &[u8]) -> Result<u64, ErrorChain> {
    let bytes = bytes.try_into().map_err(|_| format_err!("{} bytes, but a number has 8", bytes.len()))?;
    Ok(u64::from_be_bytes(bytes))
}

fn parse_revision(bytes: &[u8]) -> Result<i64, ErrorChain> {
    Revision::parse(bytes).map(|revision| revision.main).context("not a revision")
}

/// Member ids are keys in lower-case hex without leading zeros.
fn parse_member_id(key: &[u8]) -> Result<u64, ErrorChain> {
    let text = std::str::from_utf8(key).map_err(|_| format_err!("the key is not a member ID"))?;
    let id = u64::from_str_radix(text, 16).map_err(|_| format_err!("the key is not a member ID"))?;
    if format!("{id:x}") != text {
        bail!("the key is not a member ID as etcd writes it");
    }
    Ok(id)
}

fn parse_version(bytes: &[u8]) -> Result<String, ErrorChain> {
    let text = std::str::from_utf8(bytes).map_err(|_| format_err!("the version is not text"))?;
    let digits = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    let mut parts = text.splitn(3, '.');
    match (parts.next(), parts.next(), parts.next()) {
        (Some(major), Some(minor), Some(_)) if digits(major) && digits(minor) => Ok(text.to_owned()),
        _ => Err(format_err!("the version is not of the form 3.6.0")),
    }
}

fn parse_json<T: serde::de::DeserializeOwned>(bytes: &[u8]) -> Result<T, ErrorChain> {
    serde_json::from_slice(bytes).context("not valid JSON")
}

/// Go writes `null` for a list that was never made.
fn list<'de, D: serde::Deserializer<'de>, T: Deserialize<'de>>(from: D) -> Result<Vec<T>, D::Error> {
    Ok(Option::<Vec<T>>::deserialize(from)?.unwrap_or_default())
}

fn lossy_text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn decode_record(bucket: &str, key: &[u8], value: &[u8]) -> Result<SystemRecords, ErrorChain> {
        let mut records = SystemRecords::default();
        records.add_record(bucket.as_bytes(), key, value).map(|()| records)
    }

    #[test]
    fn decodes_as_servers_write() {
        let member = br#"{"id":10501334649042878790,"peerURLs":["http://127.0.0.1:2380"],"name":"n1","clientURLs":["http://127.0.0.1:2379"]}"#;
        let records = decode_record("members", b"91bc3c398fb3c146", member).expect("a member");
        assert_eq!(records.members[&0x91bc_3c39_8fb3_c146].name, "n1");
        let conf = br#"{"voters":[7],"voters_outgoing":null,"learners":[],"auto_leave":false}"#;
        let records = decode_record("meta", b"confState", &conf[..])
            .expect("a conf state, with Go's null for an empty list");
        assert_eq!(records.meta.conf_state.map(|conf| conf.voters), Some(vec![7]));
    }

    #[test]
    fn a_cluster_that_has_not_agreed_on_a_version_has_none() {
        let read = |value: &[u8]| {
            decode_record("cluster", b"clusterVersion", value).expect("a version").cluster_version
        };
        assert_eq!(read(b"3.0.0"), None);
        assert_eq!(read(b"3.6.0").as_deref(), Some("3.6.0"));
    }

    #[test]
    fn alarms_name_their_member() {
        let records = decode_record("alarm", &[0x08, 0x07, 0x10, 0x01], b"").expect("an alarm");
        assert!(records.alarms.contains(&AlarmRecord { member: 7, kind: "NOSPACE".to_owned() }));
    }

    #[test]
    fn contradictions_are_refused() {
        assert!(decode_record("members", b"7", br#"{"id":8}"#).is_err());
        assert!(decode_record("members", b"0007", br#"{"id":7}"#).is_err());
        assert!(decode_record("lease", &9u64.to_be_bytes(), &[8, 8]).is_err());
        assert!(decode_record("auth", b"authEnabled", &[2]).is_err());
        assert!(decode_record("meta", b"storageVersion", b"3.x.0").is_err());
        assert!(decode_record("meta", b"consistent_index", b"short").is_err());
    }

    proptest! {
        #[test]
        fn never_panics_on_any_bytes(which in 0usize..9, key in proptest::collection::vec(any::<u8>(), 0..20), value in proptest::collection::vec(any::<u8>(), 0..64)) {
            let names = ["meta", "members", "members_removed", "alarm", "lease", "cluster", "auth", "authUsers", "authRoles"];
            let _ = decode_record(names[which], &key, &value);
        }
    }
}
