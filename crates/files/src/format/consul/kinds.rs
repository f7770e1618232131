//! Kinds of records, by the byte before each (hashicorp/consul agent/structs/structs.go). The names are those that `consul
//! snapshot inspect` prints.

/// Nodes, services and checks.
pub(super) const REGISTER: u8 = 0;
pub(super) const DEREGISTER: u8 = 1;
/// Keys and their values.
pub(in crate::format) const KEY_VALUE: u8 = 2;
pub(super) const TRANSACTION: u8 = 8;
/// Tokens as they were before 1.4: the id is the secret.
pub(super) const LEGACY_ACL: u8 = 4;
pub(super) const INTENTION: u8 = 12;
/// Root certificates of the mesh's CA.
pub(super) const CA_ROOT: u8 = 13;
/// What the provider of the mesh's CA keeps: for the built-in one its private key.
pub(super) const CA_PROVIDER_STATE: u8 = 14;
/// How the mesh's CA is configured.
pub(super) const CA_CONFIG: u8 = 15;
pub(super) const ACL_TOKEN: u8 = 17;
/// Rules that tokens and roles refer to.
pub(super) const ACL_POLICY: u8 = 19;
/// Sets of policies and identities that tokens refer to.
pub(super) const ACL_ROLE: u8 = 23;
/// Ways to log in, some with a credential.
pub(super) const AUTH_METHOD: u8 = 27;
/// Secrets between peered clusters.
pub(super) const PEERING_SECRET: u8 = 40;
/// Since 2.1: which experimental features are on.
pub(super) const FEATURE_GATE: u8 = 45;
/// The first kind that only Consul Enterprise writes and reads.
pub(super) const FIRST_ENTERPRISE_KIND: u8 = 64;

/// The name of a kind in `consul snapshot inspect`; `None` if it is unknown.
pub(super) fn kind_name(kind: u8) -> Option<&'static str> {
    Some(match kind {
        REGISTER => "Register",
        DEREGISTER => "Deregister",
        KEY_VALUE => "KVS",
        3 => "Session",
        LEGACY_ACL => "ACL",
        5 => "Tombstone",
        6 => "CoordinateBatchUpdate",
        7 => "PreparedQuery",
        TRANSACTION => "Txn",
        9 => "Autopilot",
        10 => "Area",
        11 => "ACLBootstrap",
        INTENTION => "Intention",
        CA_ROOT => "ConnectCA",
        CA_PROVIDER_STATE => "ConnectCAProviderState",
        CA_CONFIG => "ConnectCAConfig",
        16 => "Index",
        ACL_TOKEN => "ACLToken",
        18 => "ACLTokenDelete",
        ACL_POLICY => "ACLPolicy",
        20 => "ACLPolicyDelete",
        21 => "ConnectCALeaf",
        22 => "ConfigEntry",
        ACL_ROLE => "ACLRole",
        24 => "ACLRoleDelete",
        25 => "ACLBindingRule",
        26 => "ACLBindingRuleDelete",
        AUTH_METHOD => "ACLAuthMethod",
        28 => "ACLAuthMethodDelete",
        29 => "ChunkingState",
        30 => "FederationState",
        31 => "SystemMetadata",
        32 => "ServiceVirtualIP",
        33 => "FreeVirtualIP",
        34 => "KindServiceName",
        35 => "Peering",
        36 => "PeeringDelete",
        38 => "PeeringTrustBundle",
        39 => "PeeringTrustBundleDelete",
        PEERING_SECRET => "PeeringSecret",
        41 => "RaftLogVerifierCheckpoint",
        42 => "Resource",
        43 => "UpdateManualVirtualIPRequestType",
        // These two are named after their constants. The number 44 is inferred, and 45 is from a description of 2.1.
        44 => "Census",
        FEATURE_GATE => "FeatureGate",
        _ => return None,
    })
}

/// Like `kind_name`, but returns Consul's label for an unknown kind.
pub(in crate::format) fn kind_label(kind: u8) -> String {
    kind_name(kind).map_or_else(|| format!("Unknown({kind})"), str::to_owned)
}

/// Whether servers write it by themselves, or it holds no data of a client: what a session locks is a write of a key.
pub(super) fn is_housekeeping(kind: u8) -> bool {
    matches!(
        kind_name(kind),
        Some(
            "Session"
                | "Tombstone"
                | "CoordinateBatchUpdate"
                | "ConnectCALeaf"
                | "FederationState"
                | "SystemMetadata"
                | "RaftLogVerifierCheckpoint"
                | "Census"
        )
    )
}
