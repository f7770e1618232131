//! What only recoveries and replacements ask. No request has an unseal key: the key holders give those to Vault themselves.

use super::Vault;
use super::connect::parse_data;
use super::keys::PROBE_PATH;
use super::query::{CONFIGURATION, Details, read_status};
use super::snapshots::SNAPSHOT;
use crate::consent::Consent;
use crate::error::ErrorChain;
use crate::facts::{Trouble, TroubleKind, VaultServer};
use crate::transport::Deadline;
use crate::transport::tls_files::{TlsReader, read_tls_file};
use base64::prelude::*;
use serde_json::json;
use std::collections::BTreeMap;

pub(super) const RECOVERY_RIGHTS: [(&str, &str); 3] =
    [(CONFIGURATION, "read"), (SNAPSHOT, "read"), (PROBE_PATH, "create")];

/// Whom an empty server is to join.
#[derive(Debug, Clone, Copy)]
pub struct JoinRequest<'a> {
    /// The address at which quorate reaches the active server.
    pub endpoint: &'a str,
    /// The `api_addr` of that server.
    pub advertised: Option<&'a str>,
}

impl Vault {
    /// What a server tells without a token.
    pub async fn fetch_status(&self, endpoint: &str, deadline: Deadline) -> Result<VaultServer, Trouble> {
        let api = self.open_api(endpoint)?;
        let mut details = Details::default();
        let health = api.get_open("sys/health", deadline).await?;
        let server = read_status(&api, health, &mut details, deadline).await?;
        // A run decides by the leader and the position of the log.
        details.refusal.map_or(Ok(server), |words| Err(Trouble::new(TroubleKind::ServerError, words)))
    }

    /// The server then waits to be unsealed. It gets the CA of the target, but not our client certificate and its key: a cluster that
    /// requires one needs `retry_join`.
    pub async fn join_cluster(
        &self,
        _: &Consent,
        endpoint: &str,
        active: JoinRequest<'_>,
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        let api = self.open_api(endpoint)?;
        let tls = &self.connection.target.tls;
        let authorities = TlsReader { files: tls, read: &read_tls_file }
            .read_authorities()
            .map_err(|error| Trouble::new(TroubleKind::TlsFailure, ErrorChain::from(error)))?;
        let to_pem = |der| {
            format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----", BASE64_STANDARD.encode(der))
        };
        let ca: Vec<String> = authorities.iter().map(to_pem).collect();
        let join = async |address: &str, deadline| {
            let body = json!({ "leader_api_addr": address, "leader_ca_cert": ca.join("\n"), "leader_tls_servername": tls.server_name });
            api.write("sys/storage/raft/join", &body, deadline).await.map(drop)
        };
        // Ours can be of use only on this machine, and the advertised one can be a load balancer that has not seen the server yet.
        match active.advertised.filter(|advertised| *advertised != active.endpoint) {
            Some(advertised)
                if join(advertised, deadline.limited_to(deadline.remaining() / 2)).await.is_ok() =>
            {
                Ok(())
            }
            _ => join(active.endpoint, deadline).await,
        }
    }

    pub(super) async fn require_rights(
        &self,
        endpoint: &str,
        rights: &[(&str, &str)],
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        let path = "sys/capabilities-self";
        let asked = json!({ "paths": Vec::from_iter(rights.iter().map(|(path, _)| path)) });
        let granted: BTreeMap<String, Vec<String>> =
            parse_data(self.open_api(endpoint)?.write(path, &asked, deadline).await?, path)?;
        let has = |path: &str, right: &str| {
            granted.get(path).is_some_and(|all| all.iter().any(|one| one == right || one == "root"))
        };
        match rights.iter().find(|(path, right)| !has(path, right)) {
            Some((path, right)) => {
                Err(Trouble::new(TroubleKind::PermissionDenied, format!("the token may not {right} {path}")))
            }
            None => Ok(()),
        }
    }
}
