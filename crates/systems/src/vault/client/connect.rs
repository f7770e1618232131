//! The HTTP API of one server. Redirects are not followed, because the token would go there too. `transport::credentials` decides
//! whether a server receives the token at all.

use super::{Vault, parse_address};
use crate::backend::hashicorp::parse_answer;
use crate::facts::{Reason, ReasonKind, Trouble, TroubleKind};
use crate::target::{Auth, Secret};
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::exchange::GO_TLS_REQUIRED;
use crate::transport::http::{HttpClient, HttpResponse, HttpStream};

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::time::Duration;

const TOKEN_HEADER: &str = "X-Vault-Token";
/// Longest part of an error response that is shown.
const MAX_REFUSAL_CHARS: usize = 300;
pub(super) const REDIRECT: u16 = 307;

#[derive(Clone, Copy)]
enum Method {
    Get,
    Put,
    Delete,
}

/// It does not connect before the first request. Paths are below `/v1/`.
pub(crate) struct ServerApi {
    pub(crate) http: HttpClient,
    pub(crate) address: Address,
    /// The second is sent if the first is refused.
    pub(crate) tokens: Vec<Secret>,
}

impl Vault {
    pub fn set_second_login(&mut self, login: Auth) {
        self.connection.credentials.second_login = Some(login);
    }

    pub(super) fn find_tls_name(&self, address: &Address) -> Option<String> {
        self.connection.credentials.tls_for(address).find_verified_name(&address.host).filter(|_| address.tls)
    }

    /// The returned API has connections of its own.
    pub(super) fn open_api(&self, endpoint: &str) -> Result<ServerApi, Trouble> {
        let address = parse_address(endpoint).map_err(|why| Trouble::new(TroubleKind::NoAddress, why))?;
        Ok(self.build_api(HttpClient::with_credentials(&self.connection.credentials)?, address))
    }

    pub(super) fn build_api(&self, http: HttpClient, address: Address) -> ServerApi {
        let credentials = &self.connection.credentials;
        let logins =
            credentials.login_for(&address).into_iter().chain(credentials.second_login_for(&address));
        let tokens = logins.filter_map(|login| match login {
            Auth::Token { token, .. } => Some(token.clone()),
            Auth::Password { .. } | Auth::Sasl { .. } | Auth::Kerberos(_) => None,
        });
        ServerApi { http, tokens: tokens.collect(), address }
    }
}

impl ServerApi {
    fn format_url(&self, path: &str) -> String {
        format!("{}/v1/{path}", self.address.url())
    }

    fn find_header(&self, attempt: usize) -> Option<(&'static str, &str)> {
        self.tokens.get(attempt).map(|token| (TOKEN_HEADER, token.expose()))
    }

    /// Requests a page that needs no token. No HTTP status counts as an error.
    pub(crate) async fn get_open(&self, path: &str, deadline: Deadline) -> Result<HttpResponse, Trouble> {
        self.http.get(&self.format_url(path), deadline).await
    }

    pub(crate) async fn read_open<T: DeserializeOwned>(
        &self,
        path: &str,
        deadline: Deadline,
    ) -> Result<T, Trouble> {
        parse_answer(&require_success(self.get_open(path, deadline).await?)?.body, path, "Vault")
    }

    /// OpenBao refuses an unknown token with the same words as a missing right. Every valid token may read this page.
    async fn require_known_token(&self, deadline: Deadline) -> Result<(), Trouble> {
        let Some(last) = self.tokens.len().checked_sub(1) else { return Ok(()) };
        let url = self.format_url("sys/internal/ui/mounts");
        match self.http.get_with_header(&url, self.find_header(last), deadline).await {
            Ok(answer) if answer.status == 403 && list_errors(&answer).is_some() => {
                Err(refuse_unknown_token())
            }
            _ => Ok(()),
        }
    }

    /// Only an unknown token is an error, and no other status. A request that was forbidden has had no effect.
    async fn send(
        &self,
        method: Method,
        path: &str,
        body: &[u8],
        deadline: Deadline,
    ) -> Result<HttpResponse, Trouble> {
        let url = self.format_url(path);
        let send = async |header| match method {
            Method::Get => self.http.get_with_header(&url, header, deadline).await,
            Method::Delete => self.http.delete(&url, header, deadline).await,
            Method::Put => self.http.put(&url, body, header, deadline).await,
        };
        let answer = match (send(self.find_header(0)).await?, self.find_header(1)) {
            (refused, second @ Some(_)) if refused.status == 403 => send(second).await?,
            (answer, _) => answer,
        };
        if answer.status == 403 {
            self.require_known_token(deadline).await?;
        }
        Ok(answer)
    }

    /// Only an unknown token is an error.
    pub(super) async fn get(&self, path: &str, deadline: Deadline) -> Result<HttpResponse, Trouble> {
        self.send(Method::Get, path, b"", deadline).await
    }

    /// The field `data` of the answer.
    pub(crate) async fn read_data<T: DeserializeOwned>(
        &self,
        path: &str,
        deadline: Deadline,
    ) -> Result<T, Trouble> {
        parse_data(self.get(path, deadline).await?, path)
    }

    pub(crate) async fn write(
        &self,
        path: &str,
        body: &Value,
        deadline: Deadline,
    ) -> Result<HttpResponse, Trouble> {
        require_success(self.send(Method::Put, path, body.to_string().as_bytes(), deadline).await?)
    }

    pub(super) async fn delete(&self, path: &str, deadline: Deadline) -> Result<(), Trouble> {
        require_success(self.send(Method::Delete, path, b"", deadline).await?).map(drop)
    }

    /// Only an unknown token is an error. `patience` limits the request that tells it.
    pub(super) async fn open_stream(&self, path: &str, patience: Duration) -> Result<HttpStream, Trouble> {
        let url = self.format_url(path);
        let answer = match (self.http.open_stream(&url, self.find_header(0)).await?, self.find_header(1)) {
            (refused, second @ Some(_)) if refused.status() == 403 => {
                self.http.open_stream(&url, second).await?
            }
            (answer, _) => answer,
        };
        if answer.status() == 403 {
            self.require_known_token(Deadline::after(patience)).await?;
        }
        Ok(answer)
    }
}

pub(super) fn parse_data<T: DeserializeOwned>(answer: HttpResponse, path: &str) -> Result<T, Trouble> {
    #[derive(Deserialize)]
    struct Envelope<T> {
        data: T,
    }
    parse_answer::<Envelope<T>>(&require_success(answer)?.body, path, "Vault").map(|envelope| envelope.data)
}

/// `None` if it is not an error of Vault.
pub(super) fn list_errors(answer: &HttpResponse) -> Option<Vec<String>> {
    #[derive(Deserialize)]
    struct Refusal {
        errors: Vec<String>,
    }
    serde_json::from_slice::<Refusal>(&answer.body).ok().map(|refusal| refusal.errors)
}

/// Returns the answer if it succeeded, else the reason that Vault, or a proxy in front of it, gives.
pub(super) fn require_success(answer: HttpResponse) -> Result<HttpResponse, Trouble> {
    if matches!(answer.status, 200 | 204) {
        return Ok(answer);
    }
    let errors = list_errors(&answer);
    let text = errors
        .as_ref()
        .map_or_else(|| String::from_utf8_lossy(&answer.body).into_owned(), |errors| errors.join("; "));
    let message: String =
        text.split_whitespace().collect::<Vec<_>>().join(" ").chars().take(MAX_REFUSAL_CHARS).collect();
    let (kind, detail) = match answer.status {
        REDIRECT => (
            TroubleKind::ServerError,
            "it is a standby, and has not passed the request on to an active server".to_owned(),
        ),
        400 if text.contains(GO_TLS_REQUIRED) => {
            (TroubleKind::PlaintextOnTls, "the port speaks TLS: use https://".to_owned())
        }
        403 if text.contains("invalid token") => return Err(refuse_unknown_token()),
        401 | 403 if errors.is_some() => (TroubleKind::PermissionDenied, "permission denied".to_owned()),
        status if errors.is_none() => {
            (TroubleKind::WrongService, format!("HTTP status {status} from a proxy or another service"))
        }
        status if message.is_empty() => (TroubleKind::ServerError, format!("HTTP status {status}")),
        _ => (TroubleKind::ServerError, message),
    };
    Err(Trouble::new(kind, detail))
}

fn refuse_unknown_token() -> Trouble {
    let why = Reason::new(ReasonKind::UnknownToken, "the token is unknown or has expired (invalid token)");
    Trouble::new(TroubleKind::Unauthenticated, why)
}

pub(super) fn is_token_refusal(trouble: &Trouble) -> bool {
    matches!(trouble.kind, TroubleKind::PermissionDenied | TroubleKind::Unauthenticated)
}

/// Whether the server has answered with an error that says nothing about its role or its active server.
pub(super) fn is_other_refusal(trouble: &Trouble) -> bool {
    const ABOUT_QUORUM: [&str; 6] =
        ["active", "standby", "sealed", "not the leader", "leadership", "HTTP status 503"];
    trouble.kind == TroubleKind::ServerError
        && !ABOUT_QUORUM.iter().any(|word| trouble.detail.as_str().contains(word))
}
