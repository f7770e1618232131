//! An HTTP client with deadlines and a limit on answers. It uses no proxy and follows no redirect, so that credentials go nowhere
//! else.

mod lines;

use super::Deadline;
use super::address::Address;
use super::credentials::{Credentials, Recipients};
use super::exchange::await_connection;
use super::limits::{Budget, MAX_TOTAL_BYTES, check_body_length};
use super::tls::TlsMaterial;
use super::trouble::{classify_error, format_error_chain};
use crate::diagnostic::Activity;
use crate::dialer::Dialer;
use crate::facts::{Trouble, TroubleKind};
use crate::target::Secret;
use lines::PageFilter;
use reqwest::Method;
use reqwest::header::{ACCEPT_ENCODING, CONNECTION, CONTENT_ENCODING};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use tokio::io::AsyncReadExt;

/// A file is sent in pieces of this size.
const FILE_PIECE_BYTES: usize = 1 << 18;

/// The timeout for the route of a stream, whose caller limits the whole wait.
const ROUTE_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(60);

/// An HTTP client of one target. Each answer is limited; only [`Self::for_one_observation`] also limits their sum.
#[derive(Debug, Clone)]
pub struct HttpClient {
    client: reqwest::Client,
    /// The addresses that receive the client certificate, and the client for all others.
    others: Option<(Arc<Recipients>, reqwest::Client)>,
    routed: Option<Arc<RoutedClients>>,
    /// `USER:PASSWORD`, and the addresses that receive it.
    proxy_login: Option<(Secret, Arc<Recipients>)>,
    dialer: Dialer,
    budget: Option<Budget>,
    /// Whether a long page ends its connection. The buffer of a connection grows to the size of an answer and stays so: a client
    /// that lasts sets this once a page has come uncompressed.
    closes_after_page: Option<Arc<AtomicBool>>,
}

/// The URL of a request with a route names the route, so each address needs a client that verifies its own name.
#[derive(Debug)]
struct RoutedClients {
    with_certificate: TlsMaterial,
    without_certificate: TlsMaterial,
    recipients: Arc<Recipients>,
    max_idle: usize,
    /// The clients, by lower-case address.
    made: Mutex<BTreeMap<Address, reqwest::Client>>,
}

impl RoutedClients {
    fn client_for(&self, address: &Address) -> Result<reqwest::Client, Trouble> {
        let mut made = self.made.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(client) = made.get(address) {
            return Ok(client.clone());
        }
        let material = if self.recipients.contains(address) {
            &self.with_certificate
        } else {
            &self.without_certificate
        };
        let client = build_client(material, Some(&address.host), self.max_idle)?;
        made.insert(address.clone(), client.clone());
        Ok(client)
    }
}

/// An answer of any status.
#[derive(Debug, Clone)]
pub struct HttpResponse {
    pub status: u16,
    pub headers: reqwest::header::HeaderMap,
    pub body: Vec<u8>,
}

impl HttpResponse {
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name).and_then(|v| v.to_str().ok())
    }

    pub fn require_ok(self) -> Result<HttpResponse, Trouble> {
        match self.status {
            200 => Ok(self),
            status => Err(Trouble::new(TroubleKind::ServerError, format!("HTTP status {status}"))),
        }
    }
}

impl HttpClient {
    /// Presents the client certificate to every address.
    pub fn new(material: &TlsMaterial) -> Result<HttpClient, Trouble> {
        Ok(HttpClient::from_client(build_client(material, None, usize::MAX)?))
    }

    fn from_client(client: reqwest::Client) -> HttpClient {
        HttpClient {
            client,
            others: None,
            proxy_login: None,
            routed: None,
            dialer: Dialer::default(),
            budget: None,
            closes_after_page: None,
        }
    }

    /// Presents the client certificate only to addresses that may receive credentials.
    pub fn with_credentials(credentials: &Credentials) -> Result<HttpClient, Trouble> {
        HttpClient::with_idle_limit(credentials, usize::MAX)
    }

    /// `max_idle`: connections to one address that stay open.
    fn with_idle_limit(credentials: &Credentials, max_idle: usize) -> Result<HttpClient, Trouble> {
        let (with, without, recipients) = credentials.http_material();
        let proxy_login = credentials.proxy_login.clone().map(|login| (login, recipients.clone()));
        let others = match with.client_certificate() {
            Some(_) => Some((recipients.clone(), build_client(without, None, max_idle)?)),
            None => None,
        };
        let routed = Some(Arc::new(RoutedClients {
            with_certificate: with.clone(),
            without_certificate: without.clone(),
            recipients,
            max_idle,
            made: Mutex::default(),
        }));
        let dialer = credentials.dialer.clone();
        let plain = HttpClient::from_client(build_client(with, None, max_idle)?);
        Ok(HttpClient { others, proxy_login, routed, dialer, ..plain })
    }

    /// An observation keeps what it reads from many addresses, so all its answers share one limit. The limit is never refilled:
    /// the client must end with the observation.
    pub fn for_one_observation(credentials: &Credentials) -> Result<HttpClient, Trouble> {
        Ok(HttpClient::with_credentials(credentials)?.with_new_budget())
    }

    /// It keeps few connections, because a process has one for each cluster. Each observation takes [`Self::with_new_budget`].
    pub fn for_many_observations(credentials: &Credentials) -> Result<HttpClient, Trouble> {
        Ok(HttpClient {
            closes_after_page: Some(Arc::default()),
            ..HttpClient::with_idle_limit(credentials, 1)?
        })
    }

    #[must_use]
    pub fn with_new_budget(self) -> HttpClient {
        HttpClient { budget: Some(Budget::new(MAX_TOTAL_BYTES)), ..self }
    }

    /// See [`Dialer::limit_probe`].
    pub fn limit_probe(&self, deadline: Deadline, limit: std::time::Duration) -> Deadline {
        self.dialer.limit_probe(deadline, limit)
    }

    fn request(&self, method: Method, url: &str) -> Result<reqwest::RequestBuilder, Trouble> {
        let request = self.route_request(method, url)?;
        let is_for = |recipients: &Recipients| {
            Address::parse(url, false, 80).is_ok_and(|address| recipients.contains(&address))
        };
        let login = self.proxy_login.as_ref().filter(|(_, recipients)| is_for(recipients));
        Ok(match login.and_then(|(login, _)| login.expose().split_once(':')) {
            Some((user, password)) => request.basic_auth(user, Some(password)),
            None => request,
        })
    }

    fn route_request(&self, method: Method, url: &str) -> Result<reqwest::RequestBuilder, Trouble> {
        let address = Address::parse(url, false, 80).ok();
        let address = address.map(|address| Address { host: address.host.to_ascii_lowercase(), ..address });
        // In a URL, nothing marks the end of a socket's path.
        let socket = self
            .dialer
            .list_sockets()
            .find(|socket| url.to_ascii_lowercase().starts_with(&(socket.url() + "/")));
        if let Some(address) = socket.as_ref().or(address.as_ref())
            && let Some((routed, through)) = self.routed.as_ref().zip(self.dialer.find_route(address))
        {
            let path = match &socket {
                Some(socket) => &url[socket.url().len() + 1..],
                None => url.splitn(4, '/').nth(3).unwrap_or_default(),
            };
            let url = format!("{}/{path}", address.at_socket(through).url());
            return Ok(routed
                .client_for(address)?
                .request(method, url)
                .header(reqwest::header::HOST, address.http_host()));
        }
        let client = match &self.others {
            Some((recipients, other)) if address.is_none_or(|address| !recipients.contains(&address)) => {
                other
            }
            _ => &self.client,
        };
        Ok(client.request(method, url))
    }

    /// No HTTP status is an error.
    pub async fn get(&self, url: &str, deadline: Deadline) -> Result<HttpResponse, Trouble> {
        self.send(self.request(Method::GET, url)?, deadline).await
    }

    /// The header may hold a secret. No HTTP status is an error.
    pub async fn get_with_header(
        &self,
        url: &str,
        header: Option<(&str, &str)>,
        deadline: Deadline,
    ) -> Result<HttpResponse, Trouble> {
        let request = add_secret_header(self.request(Method::GET, url)?, header)?;
        self.send(request, deadline).await
    }

    /// For data that goes to disk: its length is not limited here. Ends when the headers have come. The header may hold a secret.
    /// No HTTP status is an error.
    pub async fn open_stream(&self, url: &str, header: Option<(&str, &str)>) -> Result<HttpStream, Trouble> {
        let request = add_secret_header(self.request(Method::GET, url)?, header)?;
        let (request, activity) = self.begin_request(request, Deadline::after(ROUTE_TIMEOUT)).await?;
        let response = request.send().await.map_err(|error| classify_http_error(&error))?;
        activity.end(response.status().as_u16());
        Ok(HttpStream { response, budget: self.budget.clone() })
    }

    /// The header may hold a secret. No HTTP status is an error.
    pub async fn put(
        &self,
        url: &str,
        body: &[u8],
        header: Option<(&str, &str)>,
        deadline: Deadline,
    ) -> Result<HttpResponse, Trouble> {
        let request = add_secret_header(self.request(Method::PUT, url)?.body(body.to_vec()), header)?;
        self.send(request, deadline).await
    }

    /// The body is a file, which is not held in memory. The header may hold a secret. No HTTP status is an error.
    pub async fn put_file(
        &self,
        url: &str,
        file: std::fs::File,
        header: Option<(&str, &str)>,
        deadline: Deadline,
    ) -> Result<HttpResponse, Trouble> {
        let pieces = futures_util::stream::try_unfold(tokio::fs::File::from_std(file), |mut file| async {
            let mut piece = vec![0; FILE_PIECE_BYTES];
            let count = file.read(&mut piece).await?;
            piece.truncate(count);
            Ok::<_, std::io::Error>((count > 0).then_some((piece, file)))
        });
        let request = self.request(Method::PUT, url)?.body(reqwest::Body::wrap_stream(pieces));
        self.send(add_secret_header(request, header)?, deadline).await
    }

    /// The header may hold a secret. No HTTP status is an error.
    pub async fn post(
        &self,
        url: &str,
        body: &[u8],
        header: Option<(&str, &str)>,
        deadline: Deadline,
    ) -> Result<HttpResponse, Trouble> {
        let request = add_secret_header(self.request(Method::POST, url)?.body(body.to_vec()), header)?;
        self.send(request, deadline).await
    }

    /// The header may hold a secret. No HTTP status is an error.
    pub async fn delete(
        &self,
        url: &str,
        header: Option<(&str, &str)>,
        deadline: Deadline,
    ) -> Result<HttpResponse, Trouble> {
        let request = add_secret_header(self.request(Method::DELETE, url)?, header)?;
        self.send(request, deadline).await
    }

    /// Keeps only the wanted lines while the page arrives: nine tenths of a metrics page are not used. `wanted` gets a line without
    /// its line break. Compressed, such a page has a fourteenth of its size.
    pub async fn get_matching_lines(
        &self,
        url: &str,
        wanted: fn(&[u8]) -> bool,
        deadline: Deadline,
    ) -> Result<HttpResponse, Trouble> {
        let mut request = self.request(Method::GET, url)?.header(ACCEPT_ENCODING, "gzip");
        if self.closes_after_page.as_ref().is_some_and(|closes| closes.load(Ordering::Relaxed)) {
            request = request.header(CONNECTION, "close");
        }
        let (request, activity) = self.begin_request(request, deadline).await?;
        let read = async {
            let response = request.send().await.map_err(|error| classify_http_error(&error))?;
            let is_compressed = response.headers().get(CONTENT_ENCODING).is_some_and(|name| name == "gzip");
            if let Some(closes) = self.closes_after_page.as_ref().filter(|_| response.status() == 200) {
                closes.store(!is_compressed, Ordering::Relaxed);
            }
            let mut page = PageFilter::new(wanted, is_compressed, self.budget.clone());
            let head = read_pieces(response, |piece| page.push(piece)).await?;
            Ok(HttpResponse { body: page.finish()?, ..head })
        };
        end_request(activity, deadline.run(read).await.unwrap_or_else(describe_silence))
    }

    /// Any status but 200 is an error.
    pub async fn get_ok(&self, url: &str, deadline: Deadline) -> Result<HttpResponse, Trouble> {
        self.get(url, deadline).await?.require_ok()
    }

    /// No HTTP status is an error.
    pub async fn post_json(
        &self,
        url: &str,
        body: &serde_json::Value,
        deadline: Deadline,
    ) -> Result<HttpResponse, Trouble> {
        self.send(self.request(Method::POST, url)?.json(body), deadline).await
    }

    /// Fails if its route leads nowhere.
    async fn begin_request(
        &self,
        request: reqwest::RequestBuilder,
        deadline: Deadline,
    ) -> Result<(reqwest::RequestBuilder, Activity), Trouble> {
        let (client, request) = request.build_split();
        let request = request.map_err(|error| classify_http_error(&error))?;
        let activity = Activity::begin_request(&request);
        if let Ok(socket) = request.url().authority().parse() {
            await_connection(self.dialer.check_route(socket), deadline).await?;
        }
        Ok((reqwest::RequestBuilder::from_parts(client, request), activity))
    }

    async fn send(
        &self,
        request: reqwest::RequestBuilder,
        deadline: Deadline,
    ) -> Result<HttpResponse, Trouble> {
        let (request, activity) = self.begin_request(request, deadline).await?;
        let read = async {
            let response = request.send().await.map_err(|error| classify_http_error(&error))?;
            read_response(response, self.budget.as_ref()).await
        };
        end_request(activity, deadline.run(read).await.unwrap_or_else(describe_silence))
    }
}

pub(crate) fn end_request(
    activity: Activity,
    result: Result<HttpResponse, Trouble>,
) -> Result<HttpResponse, Trouble> {
    match &result {
        Ok(response) => activity.end(response.status),
        Err(trouble) => activity.end(trouble.name()),
    }
    result
}

/// An answer whose body is read piece by piece.
#[derive(Debug)]
pub struct HttpStream {
    response: reqwest::Response,
    budget: Option<Budget>,
}

impl HttpStream {
    pub fn status(&self) -> u16 {
        self.response.status().as_u16()
    }

    pub fn header(&self, name: &str) -> Option<&str> {
        self.response.headers().get(name).and_then(|value| value.to_str().ok())
    }

    /// Appends the next piece to `into`; false at the end.
    pub async fn read_piece(&mut self, into: &mut Vec<u8>, deadline: Deadline) -> Result<bool, Trouble> {
        let piece = deadline.run(self.response.chunk()).await.ok_or_else(|| {
            let waited = deadline.elapsed_ms() / 1000.0;
            Trouble::new(TroubleKind::NoAnswer, format!("no data arrived for {waited:.1} s"))
        })?;
        let piece = piece.map_err(|error| classify_http_error(&error))?;
        into.extend_from_slice(piece.as_deref().unwrap_or_default());
        Ok(piece.is_some())
    }

    /// The whole answer, within the limits of any other.
    pub async fn read_all(self, deadline: Deadline) -> Result<HttpResponse, Trouble> {
        deadline
            .run(read_response(self.response, self.budget.as_ref()))
            .await
            .unwrap_or_else(describe_silence)
    }
}

fn describe_silence() -> Result<HttpResponse, Trouble> {
    Err(Trouble::new(TroubleKind::NoAnswer, "no answer within the deadline"))
}

fn build_client(
    material: &TlsMaterial,
    host: Option<&str>,
    max_idle: usize,
) -> Result<reqwest::Client, Trouble> {
    let config = material.http_config(host)?;
    reqwest::Client::builder()
        .tls_backend_preconfigured((*config).clone())
        .no_proxy()
        .redirect(reqwest::redirect::Policy::none())
        .http1_only()
        .pool_max_idle_per_host(max_idle)
        .build()
        .map_err(|error| Trouble::new(TroubleKind::TlsFailure, format_error_chain(&error)))
}

/// The HTTP library does not log the value.
fn add_secret_header(
    request: reqwest::RequestBuilder,
    header: Option<(&str, &str)>,
) -> Result<reqwest::RequestBuilder, Trouble> {
    let Some((name, value)) = header else { return Ok(request) };
    let mut value = reqwest::header::HeaderValue::from_str(value).map_err(|_| {
        Trouble::new(
            TroubleKind::Unauthenticated,
            format!("the value of {name} is not valid in an HTTP header"),
        )
    })?;
    value.set_sensitive(true);
    Ok(request.header(name, value))
}

async fn read_response(
    response: reqwest::Response,
    budget: Option<&Budget>,
) -> Result<HttpResponse, Trouble> {
    let mut body = Vec::new();
    let keep = |piece: &[u8]| {
        budget.iter().try_for_each(|budget| budget.take(piece.len()))?;
        body.extend_from_slice(piece);
        Ok(())
    };
    let head = read_pieces(response, keep).await?;
    Ok(HttpResponse { body, ..head })
}

/// Returns the answer without its body.
async fn read_pieces(
    mut response: reqwest::Response,
    mut on_piece: impl FnMut(&[u8]) -> Result<(), Trouble>,
) -> Result<HttpResponse, Trouble> {
    let mut received = 0;
    while let Some(piece) = response.chunk().await.map_err(|error| classify_http_error(&error))? {
        received += piece.len();
        check_body_length(received)?;
        on_piece(&piece)?;
    }
    let headers = std::mem::take(response.headers_mut());
    Ok(HttpResponse { status: response.status().as_u16(), headers, body: Vec::new() })
}

fn classify_http_error(error: &reqwest::Error) -> Trouble {
    classify_error(error).unwrap_or_else(|| {
        let kind = if error.is_timeout() { TroubleKind::NoAnswer } else { TroubleKind::Garbage };
        Trouble::new(kind, format_error_chain(error))
    })
}

#[cfg(test)]
mod tests;
