//! The HTTP client below the library. The library keeps statuses and codes in private types, and knows nothing of progress, so
//! this client notes both for the attempt that is watched.

use super::fault::{Answer, Fault, shorten};
use crate::diagnostic::Activity;
use crate::facts::{Trouble, TroubleKind};
use crate::transport::Deadline;
use crate::transport::trouble::{classify_error, format_error_chain};
use futures_util::stream;
use http::header::CONTENT_LENGTH;
use http_body_util::BodyExt;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpResponseBody,
    HttpService,
};
use object_store::{ClientConfigKey, ClientOptions, Error};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// A body is handed to the connection in such pieces. Each one that it takes is progress.
const PIECE_BYTES: usize = 64 << 10;

/// The time that the buffers on the way may need for the end of a body.
const LONGEST_DRAIN: Duration = Duration::from_secs(120);

const MAX_ERROR_BYTES: usize = 64 << 10;

struct Watch {
    stall_time: Duration,
    stalls_at: Mutex<Deadline>,
    fault: Mutex<Option<Fault>>,
}

tokio::task_local! {
    static WATCH: Arc<Watch>;
}

pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Watch {
    fn note_progress(&self, extra: Duration) {
        *lock(&self.stalls_at) = Deadline::after(self.stall_time.saturating_add(extra));
    }
}

fn note_progress() {
    let _ = WATCH.try_with(|watch| watch.note_progress(Duration::ZERO));
}

fn note_fault(fault: Fault) {
    let _ = WATCH.try_with(|watch| {
        let mut noted = lock(&watch.fault);
        // Deletions run side by side, and a 404 of one of them is no error.
        if noted.is_none() || !matches!(fault, Fault::Answer(Answer { status: 404, .. })) {
            *noted = Some(fault);
        }
    });
}

/// Runs one call of the library until it ends, or has made no progress for `stall_time`.
pub(super) async fn watch<T>(
    stall_time: Duration,
    call: impl Future<Output = Result<T, Error>>,
) -> Result<T, Fault> {
    let stalls_at = Mutex::new(Deadline::after(stall_time));
    let watch = Arc::new(Watch { stall_time, stalls_at, fault: Mutex::new(None) });
    let mut call = std::pin::pin!(WATCH.scope(watch.clone(), call));
    loop {
        let deadline = *lock(&watch.stalls_at);
        // Progress can also bring the deadline closer: an answer ends the extra time of its upload.
        if let Some(result) = deadline.limited_to(stall_time).run(&mut call).await {
            return result.map_err(|error| lock(&watch.fault).take().unwrap_or_else(|| read_fault(&error)));
        }
        if lock(&watch.stalls_at).remaining().is_zero() {
            return Err(Fault::Stalled(stall_time));
        }
    }
}

fn read_fault(error: &Error) -> Fault {
    let text = format_error_chain(error);
    match Answer::find_embedded(&text) {
        Some(answer) => Fault::Answer(answer),
        None => Fault::Unusable(shorten(text.split_once(" error: ").map_or(text.as_str(), |(_, rest)| rest))),
    }
}

/// The URL is left out: it may hold a signature.
fn note_error(host: &str, error: reqwest::Error) -> HttpError {
    let error = error.without_url();
    let text = shorten(&format_error_chain(&error));
    let trouble = match classify_error(&error) {
        _ if error.is_connect() && error.is_timeout() => {
            Trouble::new(TroubleKind::ConnectTimeout, "no answer to the connection attempt")
        }
        Some(trouble) => trouble,
        None if error.is_connect() => Trouble::new(TroubleKind::HostUnreachable, text.clone()),
        None => Trouble::new(TroubleKind::ConnectionReset, text.clone()),
    };
    note_fault(match error.is_builder() {
        true => Fault::Unusable(text),
        false => Fault::Connection { host: host.to_owned(), trouble },
    });
    HttpError::new(HttpErrorKind::Unknown, error)
}

#[derive(Debug)]
struct Service(reqwest::Client);

impl Service {
    async fn convert_request(request: HttpRequest) -> Result<reqwest::Request, HttpError> {
        let (parts, body) = request.into_parts();
        let url = reqwest::Url::parse(&parts.uri.to_string())
            .map_err(|error| HttpError::new(HttpErrorKind::InvalidRequest, error))?;
        let mut request = reqwest::Request::new(parts.method, url);
        *request.headers_mut() = parts.headers;
        let bytes = body.collect().await?.to_bytes();
        let Some(watch) = WATCH.try_with(Arc::clone).ok().filter(|_| bytes.len() > PIECE_BYTES) else {
            *request.body_mut() = Some(bytes.into());
            return Ok(request);
        };
        request.headers_mut().insert(CONTENT_LENGTH, bytes.len().into());
        let began = Deadline::after(Duration::ZERO);
        let pieces = (0..bytes.len()).step_by(PIECE_BYTES).map(move |at| {
            // What the kernel has taken is not sent yet. The slower the link has been, the longer that takes.
            watch.note_progress(Duration::from_secs_f64(began.elapsed_ms() / 1000.0).min(LONGEST_DRAIN));
            Ok::<_, std::io::Error>(bytes.slice(at..bytes.len().min(at + PIECE_BYTES)))
        });
        *request.body_mut() = Some(reqwest::Body::wrap_stream(stream::iter(pieces)));
        Ok(request)
    }
}

#[async_trait::async_trait]
impl HttpService for Service {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let request = Service::convert_request(request).await?;
        let host = request.url().origin().ascii_serialization();
        let activity = Activity::begin_request(&request);
        let response = self.0.execute(request).await.map_err(|error| note_error(&host, error))?;
        activity.end(response.status().as_u16());
        note_progress();
        let (parts, mut body) = http::Response::<reqwest::Body>::from(response).into_parts();
        if parts.status.is_success() {
            let body = body
                .map_frame(|frame| {
                    note_progress();
                    frame
                })
                .map_err(move |error| note_error(&host, error));
            return Ok(HttpResponse::from_parts(parts, HttpResponseBody::new(body)));
        }
        let mut bytes = Vec::new();
        while bytes.len() < MAX_ERROR_BYTES {
            // Half an error could be taken for another one.
            let Some(frame) = body.frame().await.transpose().map_err(|error| note_error(&host, error))?
            else {
                break;
            };
            bytes.extend_from_slice(&frame.into_data().unwrap_or_default());
        }
        let text = String::from_utf8_lossy(&bytes).into_owned();
        let header = |name: &str| Some(shorten(parts.headers.get(name)?.to_str().ok()?));
        let answer = Answer::parse(parts.status.as_u16(), &text);
        let code = header("x-ms-error-code").unwrap_or_else(|| answer.code.clone());
        note_fault(Fault::Answer(Answer { code, region: header("x-amz-bucket-region"), ..answer }));
        Ok(HttpResponse::from_parts(parts, text.into()))
    }
}

/// The options in which the library lets its clients differ.
type ClientKey = [Option<String>; 2];

/// Makes the clients of one bucket.
#[derive(Debug, Clone)]
pub(super) struct Connector {
    /// Trusted besides those of the system.
    authorities: Vec<reqwest::Certificate>,
    /// Each loads the certificates of the system.
    clients: Arc<Mutex<BTreeMap<ClientKey, HttpClient>>>,
}

impl Connector {
    pub(super) fn new(authorities: Vec<reqwest::Certificate>) -> Connector {
        Connector { authorities, clients: Arc::default() }
    }

    fn build_client(
        &self,
        options: &ClientOptions,
    ) -> Result<reqwest::Client, Box<dyn std::error::Error + Send + Sync>> {
        let get = |key| options.get_config_value(&key);
        let is_on = |key| get(key).is_some_and(|value| super::settings::is_true(&value));
        let agent = get(ClientConfigKey::UserAgent);
        let mut builder = reqwest::Client::builder()
            .user_agent(agent.as_deref().unwrap_or(concat!("quorate/", env!("CARGO_PKG_VERSION"))))
            .http1_only()
            .https_only(!is_on(ClientConfigKey::AllowHttp))
            .tls_danger_accept_invalid_certs(is_on(ClientConfigKey::AllowInvalidCertificates));
        if let Some(limit) = get(ClientConfigKey::ConnectTimeout) {
            builder = builder.connect_timeout(humantime::parse_duration(&limit)?);
        }
        let mut authorities = self.authorities.clone();
        if let Some(url) = get(ClientConfigKey::ProxyUrl) {
            let excluded = get(ClientConfigKey::ProxyExcludes).unwrap_or_default();
            let proxy = reqwest::Proxy::all(url.as_str()).map_err(reqwest::Error::without_url)?;
            builder = builder.proxy(proxy.no_proxy(reqwest::NoProxy::from_string(&excluded)));
            if let Some(pem) = get(ClientConfigKey::ProxyCaCertificate) {
                authorities.push(reqwest::Certificate::from_pem(pem.as_bytes())?);
            }
        }
        Ok(match is_on(ClientConfigKey::NoSystemCertificates) {
            true => builder.tls_certs_only(authorities).build()?,
            false => builder.tls_certs_merge(authorities).build()?,
        })
    }
}

impl HttpConnector for Connector {
    fn connect(&self, options: &ClientOptions) -> Result<HttpClient, Error> {
        let key = [ClientConfigKey::AllowHttp, ClientConfigKey::ConnectTimeout]
            .map(|key| options.get_config_value(&key));
        let mut clients = lock(&self.clients);
        if let Some(client) = clients.get(&key) {
            return Ok(client.clone());
        }
        let client =
            self.build_client(options).map_err(|source| Error::Generic { store: "HTTP client", source })?;
        Ok(clients.entry(key).or_insert(HttpClient::new(Service(client))).clone())
    }
}
