//! etcd's requests as they go through raft, with the fields that are told. Passwords and tokens are not read.

/// etcdserverpb.InternalRaftRequest
#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct Request {
    #[prost(bytes = "vec", optional, tag = "2")]
    pub(in crate::format::etcd) v2: Option<Vec<u8>>,
    #[prost(message, optional, tag = "3")]
    pub(in crate::format::etcd) range: Option<KeyRange>,
    #[prost(message, optional, tag = "4")]
    pub(in crate::format::etcd) put: Option<Put>,
    #[prost(message, optional, tag = "5")]
    pub(in crate::format::etcd) delete_range: Option<KeyRange>,
    #[prost(message, optional, tag = "6")]
    pub(in crate::format::etcd) txn: Option<Txn>,
    #[prost(message, optional, tag = "7")]
    pub(in crate::format::etcd) compaction: Option<Compaction>,
    #[prost(message, optional, tag = "8")]
    pub(in crate::format::etcd) lease_grant: Option<LeaseGrant>,
    #[prost(message, optional, tag = "9")]
    pub(in crate::format::etcd) lease_revoke: Option<LeaseRevoke>,
    #[prost(message, optional, tag = "10")]
    pub(in crate::format::etcd) alarm: Option<AlarmRequest>,
    #[prost(message, optional, tag = "11")]
    pub(in crate::format::etcd) lease_checkpoint: Option<LeaseCheckpoints>,
    #[prost(message, optional, tag = "100")]
    pub(in crate::format::etcd) header: Option<Header>,
    #[prost(message, optional, tag = "1000")]
    pub(in crate::format::etcd) auth_enable: Option<EmptyMessage>,
    #[prost(message, optional, tag = "1011")]
    pub(in crate::format::etcd) auth_disable: Option<EmptyMessage>,
    #[prost(message, optional, tag = "1012")]
    pub(in crate::format::etcd) authenticate: Option<NamedRequest>,
    #[prost(message, optional, tag = "1013")]
    pub(in crate::format::etcd) auth_status: Option<EmptyMessage>,
    #[prost(message, optional, tag = "1100")]
    pub(in crate::format::etcd) user_add: Option<NamedRequest>,
    #[prost(message, optional, tag = "1101")]
    pub(in crate::format::etcd) user_delete: Option<NamedRequest>,
    #[prost(message, optional, tag = "1102")]
    pub(in crate::format::etcd) user_get: Option<NamedRequest>,
    #[prost(message, optional, tag = "1103")]
    pub(in crate::format::etcd) user_change_password: Option<NamedRequest>,
    #[prost(message, optional, tag = "1104")]
    pub(in crate::format::etcd) user_grant_role: Option<RoleRequest>,
    #[prost(message, optional, tag = "1105")]
    pub(in crate::format::etcd) user_revoke_role: Option<RoleRequest>,
    #[prost(message, optional, tag = "1106")]
    pub(in crate::format::etcd) user_list: Option<EmptyMessage>,
    #[prost(message, optional, tag = "1107")]
    pub(in crate::format::etcd) role_list: Option<EmptyMessage>,
    #[prost(message, optional, tag = "1200")]
    pub(in crate::format::etcd) role_add: Option<NamedRequest>,
    #[prost(message, optional, tag = "1201")]
    pub(in crate::format::etcd) role_delete: Option<NamedRequest>,
    #[prost(message, optional, tag = "1202")]
    pub(in crate::format::etcd) role_get: Option<NamedRequest>,
    #[prost(message, optional, tag = "1203")]
    pub(in crate::format::etcd) role_grant_permission: Option<NamedRequest>,
    #[prost(message, optional, tag = "1204")]
    pub(in crate::format::etcd) role_revoke_permission: Option<NamedRequest>,
    #[prost(message, optional, tag = "1300")]
    pub(in crate::format::etcd) cluster_version: Option<Version>,
    #[prost(message, optional, tag = "1301")]
    pub(in crate::format::etcd) member_attributes: Option<MemberAttributes>,
    #[prost(message, optional, tag = "1302")]
    pub(in crate::format::etcd) downgrade: Option<DowngradeInfo>,
    #[prost(message, optional, tag = "9900")]
    pub(in crate::format::etcd) downgrade_version_test: Option<EmptyMessage>,
}

/// A message of which only the presence is told.
#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct EmptyMessage {}

/// etcdserverpb.RequestHeader
#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct Header {
    #[prost(string, tag = "2")]
    pub(in crate::format::etcd) username: String,
    /// The revision of the users and roles when the request was authenticated.
    #[prost(uint64, tag = "3")]
    pub(in crate::format::etcd) auth_revision: u64,
}

/// RangeRequest and DeleteRangeRequest
#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct KeyRange {
    #[prost(bytes = "vec", tag = "1")]
    pub(in crate::format::etcd) key: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    pub(in crate::format::etcd) range_end: Vec<u8>,
    /// This field belongs to a deletion. A read has its limit here.
    #[prost(int64, tag = "3")]
    pub(in crate::format::etcd) returns_previous: i64,
    /// The revision of a read; 0 for the current one.
    #[prost(int64, tag = "4")]
    pub(in crate::format::etcd) revision: i64,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct Put {
    #[prost(bytes = "vec", tag = "1")]
    pub(in crate::format::etcd) key: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    pub(in crate::format::etcd) value: Vec<u8>,
    #[prost(int64, tag = "3")]
    pub(in crate::format::etcd) lease: i64,
    #[prost(bool, tag = "4")]
    pub(in crate::format::etcd) returns_previous: bool,
    #[prost(bool, tag = "5")]
    pub(in crate::format::etcd) ignore_value: bool,
    #[prost(bool, tag = "6")]
    pub(in crate::format::etcd) ignore_lease: bool,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct Txn {
    #[prost(message, repeated, tag = "1")]
    pub(in crate::format::etcd) compare: Vec<Compare>,
    #[prost(message, repeated, tag = "2")]
    pub(in crate::format::etcd) success: Vec<RequestOp>,
    #[prost(message, repeated, tag = "3")]
    pub(in crate::format::etcd) failure: Vec<RequestOp>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct Compare {
    /// 0 equal, 1 greater, 2 less, 3 not equal.
    #[prost(int32, tag = "1")]
    pub(in crate::format::etcd) result: i32,
    /// 0 version, 1 creation, 2 modification, 3 value, 4 lease.
    #[prost(int32, tag = "2")]
    pub(in crate::format::etcd) target: i32,
    #[prost(bytes = "vec", tag = "3")]
    pub(in crate::format::etcd) key: Vec<u8>,
    #[prost(int64, tag = "4")]
    pub(in crate::format::etcd) version: i64,
    #[prost(int64, tag = "5")]
    pub(in crate::format::etcd) created: i64,
    #[prost(int64, tag = "6")]
    pub(in crate::format::etcd) modified: i64,
    #[prost(bytes = "vec", tag = "7")]
    pub(in crate::format::etcd) value: Vec<u8>,
    #[prost(int64, tag = "8")]
    pub(in crate::format::etcd) lease: i64,
    #[prost(bytes = "vec", tag = "64")]
    pub(in crate::format::etcd) range_end: Vec<u8>,
}

/// RequestOp: one of these.
#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct RequestOp {
    #[prost(message, optional, tag = "1")]
    pub(in crate::format::etcd) range: Option<KeyRange>,
    #[prost(message, optional, tag = "2")]
    pub(in crate::format::etcd) put: Option<Put>,
    #[prost(message, optional, tag = "3")]
    pub(in crate::format::etcd) delete_range: Option<KeyRange>,
    #[prost(message, optional, boxed, tag = "4")]
    pub(in crate::format::etcd) txn: Option<Box<Txn>>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct Compaction {
    #[prost(int64, tag = "1")]
    pub(in crate::format::etcd) revision: i64,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct LeaseGrant {
    #[prost(int64, tag = "1")]
    pub(in crate::format::etcd) ttl: i64,
    #[prost(int64, tag = "2")]
    pub(in crate::format::etcd) id: i64,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct LeaseRevoke {
    #[prost(int64, tag = "1")]
    pub(in crate::format::etcd) id: i64,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct LeaseCheckpoints {
    #[prost(message, repeated, tag = "1")]
    pub(in crate::format::etcd) leases: Vec<LeaseRevoke>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct AlarmRequest {
    /// 0 read, 1 raise, 2 disarm.
    #[prost(int32, tag = "1")]
    pub(in crate::format::etcd) action: i32,
    #[prost(uint64, tag = "2")]
    pub(in crate::format::etcd) member: u64,
    #[prost(int32, tag = "3")]
    pub(in crate::format::etcd) alarm: i32,
}

/// Any auth request that opens with a name.
#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct NamedRequest {
    #[prost(string, tag = "1")]
    pub(in crate::format::etcd) name: String,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct RoleRequest {
    #[prost(string, tag = "1")]
    pub(in crate::format::etcd) name: String,
    #[prost(string, tag = "2")]
    pub(in crate::format::etcd) role: String,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct Version {
    #[prost(string, tag = "1")]
    pub(in crate::format::etcd) version: String,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct MemberAttributes {
    #[prost(uint64, tag = "1")]
    pub(in crate::format::etcd) member: u64,
    #[prost(message, optional, tag = "2")]
    pub(in crate::format::etcd) attributes: Option<Attributes>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct Attributes {
    #[prost(string, tag = "1")]
    pub(in crate::format::etcd) name: String,
    #[prost(string, repeated, tag = "2")]
    pub(in crate::format::etcd) client_urls: Vec<String>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct DowngradeInfo {
    #[prost(bool, tag = "1")]
    pub(in crate::format::etcd) enabled: bool,
    #[prost(string, tag = "2")]
    pub(in crate::format::etcd) version: String,
}

/// raftpb.ConfChange
#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct WireConfChange {
    #[prost(int32, tag = "2")]
    pub(in crate::format::etcd) kind: i32,
    #[prost(uint64, tag = "3")]
    pub(in crate::format::etcd) node: u64,
    #[prost(bytes = "vec", tag = "4")]
    pub(in crate::format::etcd) context: Vec<u8>,
}

/// raftpb.ConfChangeV2
#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct WireConfChangeV2 {
    #[prost(message, repeated, tag = "2")]
    pub(in crate::format::etcd) changes: Vec<WireConfChangeSingle>,
    #[prost(bytes = "vec", tag = "3")]
    pub(in crate::format::etcd) context: Vec<u8>,
}

/// raftpb.ConfChangeSingle
#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct WireConfChangeSingle {
    #[prost(int32, tag = "1")]
    pub(in crate::format::etcd) kind: i32,
    #[prost(uint64, tag = "2")]
    pub(in crate::format::etcd) node: u64,
}

/// etcdserverpb.Request of the v2 API.
#[derive(Clone, PartialEq, prost::Message)]
pub(in crate::format::etcd) struct V2Request {
    #[prost(string, tag = "2")]
    pub(in crate::format::etcd) method: String,
    #[prost(string, tag = "3")]
    pub(in crate::format::etcd) path: String,
    #[prost(string, tag = "4")]
    pub(in crate::format::etcd) value: String,
}
