//! The TLS files with which a server connects to its peers, as they are on disk now.

use super::{Certificate, Observed};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct PeerFiles {
    pub cert_file: String,
    pub ca_file: String,
    /// The server's own certificate comes first.
    pub chain: Observed<Vec<Certificate>>,
    pub authorities: Observed<Vec<Authority>>,
    /// Why the server could not start with these files.
    pub unfit: Option<String>,
}

/// A certificate in a CA file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Authority {
    pub subject: String,
    /// The authority's key identifier in hex, if it has one.
    pub key: Option<String>,
    pub not_before: Timestamp,
}

impl Authority {
    /// A renewed CA often keeps its name. Without key identifiers, only the name is compared.
    pub fn has_signed(&self, chain: &[Certificate]) -> bool {
        chain.iter().any(|signed| {
            signed.issuer == self.subject
                && self.key.as_ref().zip(signed.issuer_key.as_ref()).is_none_or(|(own, named)| own == named)
        })
    }
}
