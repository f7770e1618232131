//! What a restored server depends on and a watch does not carry: members, versions, users, and whether a login is required.

use super::connect::{await_response, is_login_error};
use super::{Etcd, EtcdError, auth, parse, parse_address};
use crate::facts::{Observed, Trouble, TroubleKind};
use crate::format::sha256::Sha256;
use crate::transport::Deadline;
use crate::transport::http::HttpClient;
use crate::value::format_hex;
use etcd_client::Client;

/// It grows with each change of a user, a password or a role, but not with `auth enable`.
const AUTH_REVISION: &str = "etcd_debugging_auth_revision ";
const CLUSTER_VERSION: &str = "etcd_cluster_version{";

/// Hashes, in hex.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fingerprint {
    /// The hash of the members, the cluster version and the storage version.
    pub members: String,
    pub auth: String,
    /// Why a changed password or permission does not show: only the names of users and roles could be read.
    pub blind_because: Option<String>,
}

fn hash_lines(mut lines: Vec<String>) -> String {
    lines.sort();
    format_hex(&Sha256::digest(lines.join("\n"))[..8])
}

impl Etcd {
    pub async fn fetch_fingerprint(
        &self,
        endpoint: &str,
        deadline: Deadline,
    ) -> Result<Fingerprint, Trouble> {
        let (_, members) = self.fetch_members(endpoint, deadline).await?;
        let mut members: Vec<String> =
            members.iter().map(|one| format!("{} {:?} {}", one.id, one.peer_urls, one.learner)).collect();
        let ask = async |client: Client| client.maintenance_client().status().await;
        members.extend(
            parse::parse_status(&self.call_without_quorum(endpoint, deadline, ask).await?).storage_version,
        );

        let address = parse_address(endpoint).map_err(|why| Trouble::new(TroubleKind::DnsFailure, why))?;
        let http = HttpClient::with_credentials(&self.connection.credentials)?;
        let mut auth = vec![format!("enabled {}", self.requires_login(endpoint, &http, deadline).await?)];
        let url = self.declared_metrics_url(&address).unwrap_or_else(|| address.url());
        // A member that does not answer now may do so next time, and the hash must not change with that.
        let page = match http.get(&format!("{url}/metrics"), deadline).await {
            Err(trouble) if trouble.kind.means_hung() => return Err(trouble),
            page => page.map(|page| String::from_utf8_lossy(&page.body).into_owned()),
        };
        let lines = || page.iter().flat_map(|page| page.lines());
        members.extend(
            lines()
                .filter(|line| line.starts_with(CLUSTER_VERSION) && line.ends_with(" 1"))
                .map(str::to_owned),
        );
        let revision = lines().find(|line| line.starts_with(AUTH_REVISION));
        match revision {
            Some(line) => auth.push(line.to_owned()),
            None => {
                let mut client = self.client_for(endpoint, deadline).await?.auth_client();
                auth.push(format!("users {:?}", await_response(deadline, client.user_list()).await?.users()));
                auth.push(format!("roles {:?}", await_response(deadline, client.role_list()).await?.roles()));
            }
        }
        let blind_because = revision.is_none().then(|| match &page {
            Ok(_) => format!("{url}/metrics has no {}", AUTH_REVISION.trim()),
            Err(trouble) => format!("{url}/metrics: {trouble}"),
        });
        Ok(Fingerprint { members: hash_lines(members), auth: hash_lines(auth), blind_because })
    }

    async fn requires_login(
        &self,
        endpoint: &str,
        http: &HttpClient,
        deadline: Deadline,
    ) -> Result<bool, Trouble> {
        let client = self.client_without_login(endpoint, deadline).await?;
        let answer = match self.connection.credentials.client_certificate() {
            None => auth::probe_auth(&client, deadline).await,
            Some(_) => auth::probe_auth_through_gateway(endpoint, Some(http), deadline).await,
        };
        if let Observed::Known(is_required) = answer {
            return Ok(is_required);
        }
        // The last resort: the server logs each login that fails.
        match await_response(deadline, client.auth_client().authenticate(String::new(), String::new())).await
        {
            Err(trouble) if EtcdError::AuthNotEnabled.is_cause_of(&trouble) => Ok(false),
            Err(trouble) if !is_login_error(trouble.detail.as_str()) => Err(trouble),
            _ => Ok(true),
        }
    }
}
