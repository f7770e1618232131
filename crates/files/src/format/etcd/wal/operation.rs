//! What an entry asks for.

use super::super::buckets::{MemberRecord, alarm_name};
use super::record::{EntryKind, RaftEntry};
use super::request::{self as wire, Request, V2Request, WireConfChange, WireConfChangeV2};
use crate::format::source::printable_key;
use prost::Message;
use serde::{Serialize, Serializer};

/// Methods of the v2 API's requests.
const V2_METHODS: [&str; 6] = ["PUT", "POST", "DELETE", "GET", "QGET", "SYNC"];

/// What an entry asks for. Keys are written as text when they are text.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case", tag = "type")]
pub enum EntryOperation {
    /// Nothing: a new leader writes such an entry.
    Empty,
    Put {
        #[serde(serialize_with = "as_text")]
        key: Vec<u8>,
        /// The value; empty also when the old one is kept.
        #[serde(rename = "value-bytes", serialize_with = "as_length")]
        value: Vec<u8>,
        /// The lease it is attached to; 0 for none.
        lease: i64,
        /// Whether the old value stays.
        keeps_value: bool,
        /// Whether the old lease stays.
        keeps_lease: bool,
    },
    Delete {
        #[serde(serialize_with = "as_text")]
        key: Vec<u8>,
        /// The first key behind the range; empty for the one key.
        #[serde(serialize_with = "as_text")]
        range_end: Vec<u8>,
    },
    /// Keys are read, inside of a transaction.
    Range {
        #[serde(serialize_with = "as_text")]
        key: Vec<u8>,
        /// The first key behind the range; empty for the one key.
        #[serde(serialize_with = "as_text")]
        range_end: Vec<u8>,
    },
    /// One of two lists is done, by comparisons. The log does not say which.
    Txn {
        compares: Vec<Comparison>,
        success: Vec<EntryOperation>,
        failure: Vec<EntryOperation>,
    },
    Compaction {
        revision: i64,
    },
    LeaseGrant {
        id: i64,
        ttl: i64,
    },
    /// A lease is revoked, with the keys attached to it.
    LeaseRevoke {
        id: i64,
    },
    /// Remaining times of leases are noted.
    LeaseCheckpoint {
        leases: usize,
    },
    /// An alarm is read, raised or disarmed.
    Alarm {
        /// `read`, `raise` or `disarm`.
        action: &'static str,
        /// The id of the member; 0 for all members.
        member: u64,
        /// `NOSPACE`, `CORRUPT`, or a number.
        alarm: String,
    },
    /// Users, roles or auth itself are changed, or a user logs in.
    Auth {
        /// What is done, as the API names it.
        action: &'static str,
        /// The user or role; empty when there is none.
        name: String,
        /// The role granted or revoked; empty when there is none.
        role: String,
    },
    /// The version that all members speak is set.
    ClusterVersion {
        /// A version, such as "3.6.0".
        version: String,
    },
    /// A member publishes its name and client URLs.
    MemberAttributes {
        member: u64,
        name: String,
        client_urls: Vec<String>,
    },
    /// A downgrade is started or ended.
    Downgrade {
        enabled: bool,
        version: String,
    },
    ConfChange {
        /// One change, or several at once in raft's newer form.
        changes: Vec<ConfChange>,
    },
    /// A request of the v2 API; etcd up to 3.5 writes its own membership this way.
    V2 {
        method: String,
        /// A path, such as /0/members/….
        path: String,
        value_bytes: u64,
    },
    /// A request of a kind that this version does not know, or bytes that do not decode. Its checksum is right, so it is
    /// what the server wrote.
    Unknown {
        why: String,
    },
}

/// What a transaction compares.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Comparison {
    #[serde(serialize_with = "as_text")]
    pub key: Vec<u8>,
    /// `version`, `create`, `mod`, `value` or `lease`.
    pub target: &'static str,
    /// `=`, `>`, `<` or `!=`.
    pub relation: &'static str,
}

/// A change of membership.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ConfChange {
    pub change: ConfChangeKind,
    pub member: u64,
    /// The member as it was proposed; absent for a removal.
    pub about: Option<MemberRecord>,
}

/// What is done to a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ConfChangeKind {
    Add,
    Remove,
    Update,
    AddLearner,
    /// A learner becomes a voter.
    Promote,
    /// Something that raft has added since.
    Other,
}

impl EntryOperation {
    /// Decodes an entry's data. Total: what does not decode is [`Operation::Unknown`].
    pub fn decode(kind: EntryKind, data: &[u8]) -> EntryOperation {
        let decoded = match kind {
            EntryKind::Normal if data.is_empty() => Ok(EntryOperation::Empty),
            EntryKind::Normal => decode_request(data),
            EntryKind::ConfChange => decode_conf_change(data),
            EntryKind::ConfChangeV2 => decode_conf_change_v2(data),
        };
        decoded.unwrap_or_else(|error| EntryOperation::Unknown { why: error.to_string() })
    }

    /// The name of its type, as in its JSON.
    pub fn name(&self) -> &'static str {
        match self {
            EntryOperation::Empty => "empty",
            EntryOperation::Put { .. } => "put",
            EntryOperation::Delete { .. } => "delete",
            EntryOperation::Range { .. } => "range",
            EntryOperation::Txn { .. } => "txn",
            EntryOperation::Compaction { .. } => "compaction",
            EntryOperation::LeaseGrant { .. } => "lease-grant",
            EntryOperation::LeaseRevoke { .. } => "lease-revoke",
            EntryOperation::LeaseCheckpoint { .. } => "lease-checkpoint",
            EntryOperation::Alarm { .. } => "alarm",
            EntryOperation::Auth { .. } => "auth",
            EntryOperation::ClusterVersion { .. } => "cluster-version",
            EntryOperation::MemberAttributes { .. } => "member-attributes",
            EntryOperation::Downgrade { .. } => "downgrade",
            EntryOperation::ConfChange { .. } => "conf-change",
            EntryOperation::V2 { .. } => "v2",
            EntryOperation::Unknown { .. } => "unknown",
        }
    }

    /// Keys and ranges that it may write: for a transaction those of both lists.
    pub fn written_keys(&self) -> Vec<(&[u8], &[u8])> {
        match self {
            EntryOperation::Put { key, .. } => vec![(key, &[])],
            EntryOperation::Delete { key, range_end } => vec![(key, range_end)],
            EntryOperation::Txn { success, failure, .. } => {
                success.iter().chain(failure).flat_map(EntryOperation::written_keys).collect()
            }
            _ => Vec::new(),
        }
    }
}

/// For a request of the v2 API: whether etcd 3.6 refuses it (`v2ToV3Request`).
pub(super) fn is_custom_v2_request(entry: &RaftEntry<'_>) -> Option<bool> {
    // Fields are in order: in such a request, field 2 is the first after the id.
    let data = entry.data;
    let id_bytes = if data.first() == Some(&0x08) {
        2 + data.iter().skip(1).take_while(|byte| **byte & 0x80 != 0).count()
    } else {
        0
    };
    if entry.kind != EntryKind::Normal || data.get(id_bytes) != Some(&0x12) {
        return None;
    }
    let EntryOperation::V2 { method, path, .. } = EntryOperation::decode(entry.kind, data) else {
        return None;
    };
    let is_member = path.starts_with("/0/members/") && path.ends_with("/attributes");
    Some(method != "PUT" || !(is_member || path == "/0/version"))
}

fn decode_request(data: &[u8]) -> Result<EntryOperation, prost::DecodeError> {
    // up to 3.5 the data may be a v2 request by itself: then field 2 is its method
    match Request::decode(data) {
        Ok(request) => match &request.v2 {
            Some(method) if V2_METHODS.iter().any(|known| known.as_bytes() == method.as_slice()) => {
                decode_v2_request(data)
            }
            Some(inner) => decode_v2_request(inner),
            None => Ok(convert_request(request)),
        },
        Err(error) => match decode_v2_request(data) {
            Ok(operation @ EntryOperation::V2 { .. }) => Ok(operation),
            _ => Err(error),
        },
    }
}

fn decode_v2_request(data: &[u8]) -> Result<EntryOperation, prost::DecodeError> {
    let request = V2Request::decode(data)?;
    if !V2_METHODS.contains(&request.method.as_str()) {
        return Ok(EntryOperation::Unknown {
            why: "neither a request of the v3 API nor one of the v2 API".to_owned(),
        });
    }
    Ok(EntryOperation::V2 {
        method: request.method,
        path: request.path,
        value_bytes: request.value.len() as u64,
    })
}

fn convert_request(request: Request) -> EntryOperation {
    if let Some(put) = request.put {
        return convert_put(put);
    }
    if let Some(range) = request.delete_range {
        return EntryOperation::Delete { key: range.key, range_end: range.range_end };
    }
    if let Some(txn) = request.txn {
        return convert_txn(txn);
    }
    if let Some(range) = request.range {
        return EntryOperation::Range { key: range.key, range_end: range.range_end };
    }
    if let Some(compaction) = request.compaction {
        return EntryOperation::Compaction { revision: compaction.revision };
    }
    if let Some(grant) = request.lease_grant {
        return EntryOperation::LeaseGrant { id: grant.id, ttl: grant.ttl };
    }
    if let Some(revoke) = request.lease_revoke {
        return EntryOperation::LeaseRevoke { id: revoke.id };
    }
    if let Some(checkpoint) = request.lease_checkpoint {
        return EntryOperation::LeaseCheckpoint { leases: checkpoint.leases.len() };
    }
    convert_cluster_request(request)
}

/// Requests that change no key.
fn convert_cluster_request(request: Request) -> EntryOperation {
    if let Some(alarm) = request.alarm {
        let action = ["read", "raise", "disarm"].get(alarm.action as usize).copied().unwrap_or("unknown");
        return EntryOperation::Alarm { action, member: alarm.member, alarm: alarm_name(alarm.alarm) };
    }
    if let Some(version) = request.cluster_version {
        return EntryOperation::ClusterVersion { version: version.version };
    }
    if let Some(member) = request.member_attributes {
        let attributes = member.attributes.unwrap_or_default();
        let name = attributes.name;
        let client_urls = attributes.client_urls;
        return EntryOperation::MemberAttributes { member: member.member, name, client_urls };
    }
    if let Some(downgrade) = request.downgrade {
        return EntryOperation::Downgrade { enabled: downgrade.enabled, version: downgrade.version };
    }
    if request.downgrade_version_test.is_some() {
        return EntryOperation::Unknown { why: "a downgrade's test of versions".to_owned() };
    }
    convert_auth_request(request)
}

fn convert_auth_request(request: Request) -> EntryOperation {
    let named = [
        ("authenticate", request.authenticate),
        ("user-add", request.user_add),
        ("user-delete", request.user_delete),
        ("user-get", request.user_get),
        ("user-change-password", request.user_change_password),
        ("role-add", request.role_add),
        ("role-delete", request.role_delete),
        ("role-get", request.role_get),
        ("role-grant-permission", request.role_grant_permission),
        ("role-revoke-permission", request.role_revoke_permission),
    ];
    let with_role =
        [("user-grant-role", request.user_grant_role), ("user-revoke-role", request.user_revoke_role)];
    let bare = [
        ("enable", request.auth_enable),
        ("disable", request.auth_disable),
        ("status", request.auth_status),
        ("user-list", request.user_list),
        ("role-list", request.role_list),
    ];
    let named = named.into_iter().filter_map(|(action, of)| Some((action, of?.name, String::new())));
    let with_role = with_role.into_iter().filter_map(|(action, of)| of.map(|of| (action, of.name, of.role)));
    let bare = bare.into_iter().filter_map(|(action, of)| of.map(|_| (action, String::new(), String::new())));
    match named.chain(with_role).chain(bare).next() {
        Some((action, name, role)) => EntryOperation::Auth { action, name, role },
        None => EntryOperation::Unknown { why: "a request of a kind that is not known here".to_owned() },
    }
}

fn convert_put(put: wire::Put) -> EntryOperation {
    EntryOperation::Put {
        key: put.key,
        value: put.value,
        lease: put.lease,
        keeps_value: put.ignore_value,
        keeps_lease: put.ignore_lease,
    }
}

/// A nested transaction is at most as deep as prost decodes: 100.
fn convert_txn(txn: wire::Txn) -> EntryOperation {
    let of_list = |list: Vec<wire::RequestOp>| list.into_iter().filter_map(convert_request_op).collect();
    EntryOperation::Txn {
        compares: txn.compare.into_iter().map(convert_comparison).collect(),
        success: of_list(txn.success),
        failure: of_list(txn.failure),
    }
}

fn convert_request_op(op: wire::RequestOp) -> Option<EntryOperation> {
    let of_range =
        |range: wire::KeyRange| EntryOperation::Range { key: range.key, range_end: range.range_end };
    op.put
        .map(convert_put)
        .or(op
            .delete_range
            .map(|range| EntryOperation::Delete { key: range.key, range_end: range.range_end }))
        .or(op.txn.map(|txn| convert_txn(*txn)))
        .or(op.range.map(of_range))
}

fn convert_comparison(compare: wire::Compare) -> Comparison {
    let target = ["version", "create", "mod", "value", "lease"];
    let relation = ["=", ">", "<", "!="];
    Comparison {
        key: compare.key,
        target: target.get(compare.target as usize).copied().unwrap_or("unknown"),
        relation: relation.get(compare.result as usize).copied().unwrap_or("unknown"),
    }
}

/// The context of a change: the member, with a mark when it is a promotion.
#[derive(serde::Deserialize)]
struct ChangeContext {
    #[serde(flatten)]
    member: MemberRecord,
    #[serde(default, rename = "isPromote")]
    is_promote: bool,
}

fn decode_conf_change(data: &[u8]) -> Result<EntryOperation, prost::DecodeError> {
    let change = WireConfChange::decode(data)?;
    Ok(EntryOperation::ConfChange {
        changes: vec![convert_conf_change(change.kind, change.node, &change.context)],
    })
}

fn decode_conf_change_v2(data: &[u8]) -> Result<EntryOperation, prost::DecodeError> {
    let all = WireConfChangeV2::decode(data)?;
    let changes = all
        .changes
        .iter()
        .map(|change| convert_conf_change(change.kind, change.node, &all.context))
        .collect();
    Ok(EntryOperation::ConfChange { changes })
}

fn convert_conf_change(kind: i32, member: u64, context: &[u8]) -> ConfChange {
    let context: Option<ChangeContext> = serde_json::from_slice(context).ok();
    let promotes = context.as_ref().is_some_and(|context| context.is_promote);
    let change = match kind {
        0 if promotes => ConfChangeKind::Promote,
        0 => ConfChangeKind::Add,
        1 => ConfChangeKind::Remove,
        2 => ConfChangeKind::Update,
        3 => ConfChangeKind::AddLearner,
        _ => ConfChangeKind::Other,
    };
    ConfChange { change, member, about: context.map(|context| context.member) }
}

fn as_text<S: Serializer>(bytes: &[u8], to: S) -> Result<S::Ok, S::Error> {
    to.serialize_str(&printable_key(bytes))
}

fn as_length<S: Serializer>(bytes: &[u8], to: S) -> Result<S::Ok, S::Error> {
    to.serialize_u64(bytes.len() as u64)
}
