//! Google's workload identity federation, which the library lacks: a token of another issuer is exchanged for one of Google.

use crate::transport::Deadline;
use object_store::client::{HttpClient, HttpRequestBody};
use object_store::gcp::GcpCredential;
use object_store::{CredentialProvider, Error};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

type Cause = Box<dyn std::error::Error + Send + Sync>;

const SCOPE: &str = "https://www.googleapis.com/auth/cloud-platform";

/// The longest that an organisation allows by default.
const LIFETIME: Duration = Duration::from_secs(3600);

/// A credentials file of the type `external_account`.
#[derive(Clone, Deserialize)]
pub(super) struct ExternalAccount {
    audience: String,
    subject_token_type: String,
    token_url: String,
    service_account_impersonation_url: Option<String>,
    credential_source: TokenSource,
}

#[derive(Clone, Deserialize)]
struct TokenSource {
    file: Option<PathBuf>,
    url: Option<String>,
    /// Set for the keys of an instance of Amazon, which are no token.
    environment_id: Option<String>,
    #[serde(default)]
    headers: BTreeMap<String, String>,
    #[serde(default)]
    format: TokenFormat,
}

#[derive(Clone, Default, Deserialize)]
struct TokenFormat {
    /// Set if the token is in a JSON object.
    subject_token_field_name: Option<String>,
}

impl ExternalAccount {
    /// `None` unless its token comes from a file or a URL.
    pub(super) fn parse(json: Value) -> Option<ExternalAccount> {
        let is_of_person = json.get("workforce_pool_user_project").or(json.get("client_id")).is_some();
        let account: ExternalAccount = serde_json::from_value(json).ok()?;
        let source = &account.credential_source;
        let has_token = source.environment_id.is_none() && (source.file.is_some() || source.url.is_some());
        (has_token && !is_of_person).then_some(account)
    }
}

pub(super) struct FederatedLogin {
    pub(super) account: ExternalAccount,
    /// The HTTP client for Google's services.
    pub(super) client: HttpClient,
    /// For the source of the token, which is often plain HTTP on the machine.
    pub(super) source_client: HttpClient,
    /// The cached token, and when it is due for renewal.
    pub(super) token: tokio::sync::Mutex<Option<(Arc<GcpCredential>, Deadline)>>,
}

impl std::fmt::Debug for FederatedLogin {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("FederatedLogin")
    }
}

/// The client notes the status and the code of a refusal.
async fn send(client: &HttpClient, request: http::request::Builder, body: String) -> Result<String, Cause> {
    let response = client.execute(request.body(HttpRequestBody::from(body))?).await?;
    if !response.status().is_success() {
        return Err("the request was refused".into());
    }
    Ok(String::from_utf8_lossy(&response.into_body().bytes().await?).into_owned())
}

/// The error does not quote the text: it holds a token.
fn find_field(text: &str, name: &str) -> Result<String, Cause> {
    let json: Value = serde_json::from_str(text).unwrap_or_default();
    Ok(json[name].as_str().ok_or_else(|| format!("the JSON with the token has no field {name}"))?.to_owned())
}

impl FederatedLogin {
    async fn read_subject_token(&self) -> Result<String, Cause> {
        let source = &self.account.credential_source;
        let text = match &source.file {
            Some(path) => super::settings::read_file(path)
                .map_err(|error| format!("cannot read {}: {error}", path.display()))?,
            None => {
                let get = http::Request::get(source.url.as_deref().unwrap_or_default());
                let get = source.headers.iter().fold(get, |get, (name, value)| get.header(name, value));
                send(&self.source_client, get, String::new()).await?
            }
        };
        match &source.format.subject_token_field_name {
            Some(name) => find_field(&text, name),
            None => Ok(text.trim().to_owned()),
        }
    }

    /// Exchanges the subject token as RFC 8693 specifies. Returns the token and its lifetime.
    async fn exchange(&self) -> Result<(String, Duration), Cause> {
        let account = &self.account;
        let subject_token = self.read_subject_token().await?;
        let form = [
            ("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"),
            ("requested_token_type", "urn:ietf:params:oauth:token-type:access_token"),
            ("scope", SCOPE),
            ("audience", account.audience.as_str()),
            ("subject_token_type", account.subject_token_type.as_str()),
            ("subject_token", subject_token.as_str()),
        ];
        let form =
            form.map(|(name, value)| format!("{name}={}", utf8_percent_encode(value, NON_ALPHANUMERIC)));
        let post = http::Request::post(&account.token_url)
            .header("content-type", "application/x-www-form-urlencoded");
        let answer = send(&self.client, post, form.join("&")).await?;
        let token = find_field(&answer, "access_token")?;
        let Some(url) = &account.service_account_impersonation_url else {
            let seconds = serde_json::from_str::<Value>(&answer)?["expires_in"].as_u64();
            return Ok((token, Duration::from_secs(seconds.ok_or("the token has no lifetime")?)));
        };
        let post = http::Request::post(url)
            .header("authorization", format!("Bearer {token}"))
            .header("content-type", "application/json");
        let body = serde_json::json!({ "scope": [SCOPE], "lifetime": format!("{}s", LIFETIME.as_secs()) });
        let answer = send(&self.client, post, body.to_string()).await?;
        Ok((find_field(&answer, "accessToken")?, LIFETIME))
    }
}

#[async_trait::async_trait]
impl CredentialProvider for FederatedLogin {
    type Credential = GcpCredential;

    async fn get_credential(&self) -> Result<Arc<GcpCredential>, Error> {
        let mut kept = self.token.lock().await;
        if let Some((token, _)) = kept.as_ref().filter(|(_, renewal)| !renewal.remaining().is_zero()) {
            return Ok(token.clone());
        }
        let (bearer, lifetime) =
            self.exchange().await.map_err(|source| Error::Generic { store: "GCS", source })?;
        Ok(kept.insert((Arc::new(GcpCredential { bearer }), Deadline::after(lifetime / 2))).0.clone())
    }
}
