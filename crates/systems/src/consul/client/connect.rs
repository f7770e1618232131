//! The HTTP API of one server. Redirects are not followed, because the token would go there too. `transport::credentials` decides
//! whether a server receives the token at all.

use super::{Consul, parse, parse_address};
use crate::backend::refused_connection::{is_closed_without_answer, retry_if_refused};
use crate::facts::{Reason, ReasonKind, Trouble, TroubleKind};
use crate::target::{Auth, Secret};
use crate::transport::address::Address;
use crate::transport::diagnose::{is_over_connection_limit, over_connection_limit};
use crate::transport::exchange::GO_TLS_REQUIRED;
use crate::transport::http::{HttpClient, HttpResponse, HttpStream};
use crate::transport::{Credentials, Deadline};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::de::DeserializeOwned;

#[derive(Debug, Clone, Copy)]
pub(crate) struct ServerApi<'a> {
    pub(super) http: &'a HttpClient,
    pub(super) address: &'a Address,
    pub(super) token: Option<&'a Secret>,
    second_token: Option<&'a Secret>,
}

/// One server, for requests that are made again and again.
pub(crate) struct ServerConnection {
    http: HttpClient,
    address: Address,
    token: Option<Secret>,
    second_token: Option<Secret>,
}

impl Consul {
    pub fn set_second_login(&mut self, login: Auth) {
        self.connection.credentials.second_login = Some(login);
    }
}

impl ServerConnection {
    /// Does not connect before the first request.
    pub(crate) fn open(consul: &Consul, endpoint: &str) -> Result<ServerConnection, Trouble> {
        let address = parse_address(endpoint).map_err(|why| Trouble::new(TroubleKind::NoAddress, why))?;
        let credentials = &consul.connection.credentials;
        let http = HttpClient::with_credentials(credentials)?;
        let api = ServerApi::new(&http, &address, credentials);
        let (token, second_token) = (api.token.cloned(), api.second_token.cloned());
        Ok(ServerConnection { http, address, token, second_token })
    }

    pub(crate) fn api(&self) -> ServerApi<'_> {
        ServerApi {
            http: &self.http,
            address: &self.address,
            token: self.token.as_ref(),
            second_token: self.second_token.as_ref(),
        }
    }
}

const TOKEN_HEADER: &str = "X-Consul-Token";

/// Longest part of an error response that is shown.
const MAX_REFUSAL_CHARS: usize = 300;

/// Whether the server may have allowed no further connection from here. It says so before it has read the request, which
/// confuses the HTTP library.
fn is_connection_refused(trouble: &Trouble) -> bool {
    is_closed_without_answer(trouble)
        || *trouble == over_connection_limit()
        || trouble.detail.as_str().contains("received unexpected message")
}

impl<'a> ServerApi<'a> {
    pub(super) fn new(
        http: &'a HttpClient,
        address: &'a Address,
        credentials: &'a Credentials,
    ) -> ServerApi<'a> {
        let to_token = |login: Option<&'a Auth>| match login {
            Some(Auth::Token { token, .. }) => Some(token),
            Some(Auth::Password { .. } | Auth::Sasl { .. } | Auth::Kerberos(_)) | None => None,
        };
        let token = to_token(credentials.login_for(address));
        ServerApi { http, address, token, second_token: to_token(credentials.second_login_for(address)) }
    }

    pub(super) fn without_token(self) -> ServerApi<'a> {
        ServerApi { token: None, second_token: None, ..self }
    }

    /// GETs `/v1/PATH`. No status is an error.
    pub(crate) async fn get(&self, path: &str, deadline: Deadline) -> Result<HttpResponse, Trouble> {
        retry_if_refused(deadline, is_connection_refused, || self.get_once(path, deadline)).await
    }

    /// Does not wait for a server that allows no further connection.
    pub(super) async fn get_once(&self, path: &str, deadline: Deadline) -> Result<HttpResponse, Trouble> {
        let url = format!("{}/v1/{path}", self.address.url());
        let mut answer = self.http.get_with_header(&url, self.token_header(), deadline).await?;
        if let header @ Some(_) = self.find_retry_header(answer.status) {
            answer = self.http.get_with_header(&url, header, deadline).await?;
        }
        let refused = is_over_connection_limit(answer.status, &String::from_utf8_lossy(&answer.body));
        if refused { Err(over_connection_limit()) } else { Ok(answer) }
    }

    /// GETs `/v1/PATH`, whose body is read piece by piece. No status is an error.
    pub(super) async fn open(&self, path: &str) -> Result<HttpStream, Trouble> {
        let url = format!("{}/v1/{path}", self.address.url());
        let answer = self.http.open_stream(&url, self.token_header()).await?;
        match self.find_retry_header(answer.status()) {
            None => Ok(answer),
            header => self.http.open_stream(&url, header).await,
        }
    }

    /// PUTs to `/v1/PATH`. No status is an error.
    pub(crate) async fn put(
        &self,
        path: &str,
        body: &[u8],
        deadline: Deadline,
    ) -> Result<HttpResponse, Trouble> {
        let url = format!("{}/v1/{path}", self.address.url());
        let answer = self.http.put(&url, body, self.token_header(), deadline).await?;
        match self.find_retry_header(answer.status) {
            None => Ok(answer),
            header => self.http.put(&url, body, header, deadline).await,
        }
    }

    /// PUTs a file to `/v1/PATH`. No status is an error.
    pub(super) async fn put_file(
        &self,
        path: &str,
        file: std::fs::File,
        deadline: Deadline,
    ) -> Result<HttpResponse, Trouble> {
        let url = format!("{}/v1/{path}", self.address.url());
        self.http.put_file(&url, file, self.token_header(), deadline).await
    }

    /// POSTs to `/v1/PATH`. No status is an error.
    pub(super) async fn post(&self, path: &str, deadline: Deadline) -> Result<HttpResponse, Trouble> {
        let url = format!("{}/v1/{path}", self.address.url());
        let answer = self.http.post(&url, b"", self.token_header(), deadline).await?;
        match self.find_retry_header(answer.status) {
            None => Ok(answer),
            header => self.http.post(&url, b"", header, deadline).await,
        }
    }

    /// DELETEs `/v1/PATH`. No status is an error.
    pub(crate) async fn delete(&self, path: &str, deadline: Deadline) -> Result<HttpResponse, Trouble> {
        let url = format!("{}/v1/{path}", self.address.url());
        let answer = self.http.delete(&url, self.token_header(), deadline).await?;
        match self.find_retry_header(answer.status) {
            None => Ok(answer),
            header => self.http.delete(&url, header, deadline).await,
        }
    }

    pub(super) async fn get_ok(&self, path: &str, deadline: Deadline) -> Result<HttpResponse, Trouble> {
        require_success(self.get(path, deadline).await?)
    }

    pub(crate) async fn get_json<T: DeserializeOwned>(
        &self,
        path: &str,
        deadline: Deadline,
    ) -> Result<T, Trouble> {
        parse::parse_json(&self.get_ok(path, deadline).await?.body, path)
    }

    /// A request that was forbidden has had no effect.
    fn find_retry_header(&self, status: u16) -> Option<(&'static str, &str)> {
        self.second_token.filter(|_| status == 403).map(|token| (TOKEN_HEADER, token.expose()))
    }

    fn token_header(&self) -> Option<(&'static str, &str)> {
        self.token.map(|token| (TOKEN_HEADER, token.expose()))
    }
}

/// Returns the answer if it succeeded, else the reason that Consul, or a proxy in front of it, gives.
pub(crate) fn require_success(answer: HttpResponse) -> Result<HttpResponse, Trouble> {
    let body = String::from_utf8_lossy(&answer.body);
    let body: String = body.trim().chars().take(MAX_REFUSAL_CHARS).collect();
    let message = body.split_whitespace().collect::<Vec<_>>().join(" ");
    let (kind, detail) = match answer.status {
        // Some proxies and service meshes return errors with status 200.
        200 if body.starts_with("{\"error\"") => (TroubleKind::ServerError, body),
        200 => return Ok(answer),
        300..=399 => {
            let location = answer.header("location").unwrap_or("somewhere else");
            let detail =
                format!("it redirects to {location}, which is not followed: the token would go there");
            (TroubleKind::WrongService, detail)
        }
        400 if body.contains(GO_TLS_REQUIRED) => {
            (TroubleKind::PlaintextOnTls, "the port speaks TLS: use https://".to_owned())
        }
        401 | 403 if body.contains(UNKNOWN_TOKEN) => {
            (TroubleKind::Unauthenticated, format!("the server does not know the token: {UNKNOWN_TOKEN}"))
        }
        401 | 403 => (TroubleKind::PermissionDenied, message),
        status if body.starts_with('<') => {
            let detail = format!("HTTP status {status} with a web page: there is a proxy in between");
            (TroubleKind::WrongService, detail)
        }
        status if message.is_empty() => (TroubleKind::ServerError, format!("HTTP status {status}")),
        _ => (TroubleKind::ServerError, message),
    };
    let known = KNOWN_ERRORS.into_iter().filter(|(words, _)| detail.contains(words)).map(|(_, kind)| kind);
    Err(Trouble::new(kind, known.fold(Reason::from(&detail), Reason::with_kind)))
}

const UNKNOWN_TOKEN: &str = "ACL not found";

/// Consul's words for the errors on which a check decides. Its API has no codes for them.
const KNOWN_ERRORS: [(&str, ReasonKind); 4] = [
    ("Raft leader not found in server lookup mapping", ReasonKind::UntrackedLeader),
    (UNKNOWN_TOKEN, ReasonKind::UnknownToken),
    ("primary-dc-down", ReasonKind::PrimaryDatacenterDown),
    ("Connect must be enabled", ReasonKind::MeshDisabled),
];

pub(super) fn is_token_refusal(trouble: &Trouble) -> bool {
    matches!(trouble.kind, TroubleKind::PermissionDenied | TroubleKind::Unauthenticated)
}

/// Every answer of Consul has such a header.
pub(crate) fn is_consul_response(answer: &HttpResponse) -> bool {
    answer.headers.keys().any(|name| name.as_str().starts_with("x-consul-"))
}

/// A gateway in front of Consul can answer 404 too, which says nothing about the key.
pub(crate) fn is_missing_key(answer: &HttpResponse) -> bool {
    answer.status == 404 && answer.body.is_empty() && is_consul_response(answer)
}

pub(super) fn percent_encode(name: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    utf8_percent_encode(name, RESERVED).to_string()
}
