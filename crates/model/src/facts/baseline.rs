//! Who is supposed to be a member, and with which protection: the file of `quorate baseline save`.

use super::{BackendKind, ListenerKind};
use jiff::civil::Date;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The settings, by name. `true` is always the stronger value.
pub type SecuritySettings = BTreeMap<String, bool>;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Baseline {
    pub format: u32,
    pub backend: BackendKind,
    /// The day of its last change (UTC).
    pub saved: Date,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub settings: SecuritySettings,
    pub members: Vec<BaselineMember>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BaselineMember {
    pub name: String,
    pub id: String,
    pub voter: bool,
    pub peer_urls: Vec<String>,
    /// Only etcd lists client URLs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub client_urls: Vec<String>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub settings: SecuritySettings,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub certificates: Vec<BaselineCertificate>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BaselineCertificate {
    pub listener: ListenerKind,
    /// SHA-256 of the DER, in hex.
    pub fingerprint: String,
    pub issuer: String,
    /// Two CAs can have the same name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub issuer_key: Option<String>,
    /// The certificate may have been in use from this day on.
    pub since: Date,
}
