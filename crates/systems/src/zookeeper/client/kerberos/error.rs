//! Why there is no ticket.

use crate::facts::{Reason, ReasonKind, Trouble, TroubleKind};
use krb5::{ClientError, ConfigError, Principal};
use std::path::PathBuf;

// RFC 4120, 7.5.9
const CLIENT_UNKNOWN: i32 = 6;
const SERVER_UNKNOWN: i32 = 7;
const NEVER_VALID: i32 = 11;
const NO_COMMON_ENCRYPTION: i32 = 14;
const CLIENT_REVOKED: i32 = 18;
const KEY_EXPIRED: i32 = 23;
const PREAUTHENTICATION_FAILED: i32 = 24;
const TICKET_EXPIRED: i32 = 32;
const NOT_YET_VALID: i32 = 33;
const CLOCK_SKEW: i32 = 37;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum KerberosError {
    #[error("cannot use krb5.conf: {0}. KRB5_CONFIG names another file")]
    Settings(String),
    #[error("cannot use the keytab {}: {why}", path.display())]
    Keytab { path: PathBuf, why: String },
    #[error("cannot use the ticket cache {name}: {why}. Run `kinit`, or give --keytab")]
    Cache { name: String, why: String },
    #[error(
        "the ticket cache {0} is of a kind that quorate cannot read. Run `export KRB5CCNAME=FILE:$HOME/krb5cc; kinit`, or give --keytab"
    )]
    CacheKind(String),
    #[error("the ticket of {0} has expired. Run `kinit`, or give --keytab")]
    Expired(String),
    #[error(
        "no KDC of the realm {0} is known. Add it to [realms] in krb5.conf; KRB5_CONFIG names another file"
    )]
    NoKdc(String),
    #[error("no KDC of the realm {realm} answers ({why})")]
    DeadKdc { realm: String, why: String },
    #[error("the KDC has not answered in time")]
    SilentKdc,
    #[error(
        "the clock of this machine and that of the KDC are too far apart, usually by more than 5 minutes. Synchronise them"
    )]
    Clock,
    #[error("the KDC does not know the principal {0}")]
    UnknownClient(String),
    #[error(
        "the KDC does not know the server's principal {0}. Give that of the server's JAAS file with --server-principal"
    )]
    UnknownServer(String),
    #[error(
        "the keytab has an old key of {0}: the KDC has another one. Each `ktadd` makes a new key, so copy the newest keytab"
    )]
    OldKey(String),
    #[error("the KDC has locked the principal {0}, or its key has expired")]
    Locked(String),
    #[error(
        "{0}, the KDC and the server have no AES key type in common; quorate uses no other encryption type"
    )]
    NoAes(String),
    #[error("{0}")]
    Other(String),
}

impl KerberosError {
    /// `server` is the principal for which a ticket was asked.
    pub(super) fn from_library(error: ClientError, client: &Principal, server: &Principal) -> KerberosError {
        let client = client.to_string();
        match error {
            ClientError::Kdc { code: CLIENT_UNKNOWN, .. } => KerberosError::UnknownClient(client),
            ClientError::Kdc { code: SERVER_UNKNOWN, .. } => KerberosError::UnknownServer(server.to_string()),
            // Only a ticket that is valid by our clock is ever sent.
            ClientError::Kdc { code: NEVER_VALID | TICKET_EXPIRED | NOT_YET_VALID | CLOCK_SKEW, .. } => {
                KerberosError::Clock
            }
            // Without preauthentication, the KDC answers, and only the key of its answer differs.
            ClientError::Kdc { code: PREAUTHENTICATION_FAILED, .. } | ClientError::Crypto(_) => {
                KerberosError::OldKey(client)
            }
            ClientError::Kdc { code: CLIENT_REVOKED | KEY_EXPIRED, .. } => KerberosError::Locked(client),
            ClientError::Kdc { code: NO_COMMON_ENCRYPTION, .. } | ClientError::NoKey(_) => {
                KerberosError::NoAes(client)
            }
            ClientError::Unreachable { realm, last } => {
                KerberosError::DeadKdc { realm, why: last.to_string() }
            }
            ClientError::Kdc { code: super::kdcs::SERVICE_UNAVAILABLE, .. } => KerberosError::DeadKdc {
                realm: server.realm.clone(),
                why: "the KDC reports that its service is unavailable".to_owned(),
            },
            ClientError::Config(error) => error.into(),
            other => KerberosError::Other(other.to_string()),
        }
    }
}

impl From<ConfigError> for KerberosError {
    fn from(error: ConfigError) -> KerberosError {
        match error {
            ConfigError::NoKdcFound { realm, .. } | ConfigError::Dns { realm, .. } => {
                KerberosError::NoKdc(realm)
            }
            other => KerberosError::Settings(other.to_string()),
        }
    }
}

impl From<KerberosError> for Trouble {
    fn from(error: KerberosError) -> Trouble {
        Trouble::new(
            TroubleKind::Unauthenticated,
            Reason::new(ReasonKind::KerberosFailed, format!("Kerberos: {error}")),
        )
    }
}
