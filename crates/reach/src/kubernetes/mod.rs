//! One client of an API server of Kubernetes, for Leases and for pods.

mod channels;
mod connect;
mod kubeconfig;
mod login;
mod object;
#[cfg(test)]
mod tests;
mod throttle;

pub use channels::{ChannelReceiver, ChannelSender, Channels, Frame};
pub use login::{ApiAccess, Surroundings};
pub use object::{ObjectFields, WithJson, convert_time, parse_object, parse_status};

use crate::deadline::Deadline;
use crate::diagnostic::Activity;
use crate::dialer::run_shared;
use crate::error::ErrorChain;
use crate::facts::{Reason, Trouble, TroubleKind};
use crate::transport::http::{HttpResponse, end_request};
use crate::transport::limits::MAX_BODY_BYTES;
use crate::transport::trouble::{classify_error, format_error_chain};
pub use http::Method;
use http::header::CONTENT_TYPE;
use http_body_util::{BodyExt, LengthLimitError, Limited};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ListMeta;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::de::DeserializeOwned;
use serde_json::Value;

/// Objects in one answer. One with its managed fields has 10 to 50 kB.
const PAGE_SIZE: usize = 200;

/// This limit allows 20,000 objects.
const MAX_PAGES: usize = 100;

#[derive(Clone)]
pub struct ApiServer {
    client: kube::Client,
    /// The URL has no slash at its end, so a path can be appended.
    pub url: String,
    /// The default namespace, from the context of the kubeconfig or from the pod in which quorate runs.
    pub namespace: String,
    /// Whether quorate runs in a pod of this cluster, with the pod's account.
    pub is_own_cluster: bool,
}

impl std::fmt::Debug for ApiServer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ApiServer").field("url", &self.url).finish_non_exhaustive()
    }
}

impl ApiServer {
    /// No HTTP status is an error. A request that is throttled is repeated until the deadline.
    pub async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
        deadline: Deadline,
    ) -> Result<HttpResponse, Trouble> {
        let mut backoff = throttle::Backoff::new(deadline);
        loop {
            let answer = self.send_once(method.clone(), path, body, deadline).await?;
            if !backoff.wait(throttle::read_wanted_pause(&answer, method == Method::GET)).await {
                return Ok(answer);
            }
        }
    }

    async fn send_once(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
        deadline: Deadline,
    ) -> Result<HttpResponse, Trouble> {
        let body = body.map(|body| body.to_string().into_bytes()).unwrap_or_default();
        let request = build_request(method, path, body)?;
        let activity =
            Activity::begin(|| format!("request {} Kubernetes {}", request.method(), request.uri().path()));
        let client = self.client.clone();
        let exchange = async move {
            let answer = client.send(request.map(Into::into)).await.map_err(classify_client_error)?;
            let (head, body) = answer.into_parts();
            let body = Limited::new(body, MAX_BODY_BYTES).collect().await.map_err(classify_body_error)?;
            Ok(HttpResponse {
                status: head.status.as_u16(),
                headers: head.headers,
                body: body.to_bytes().into(),
            })
        };
        end_request(activity, run_request(exchange, deadline).await)
    }

    /// `None` if the API server says that it does not exist.
    pub async fn get<T: DeserializeOwned>(
        &self,
        path: &str,
        deadline: Deadline,
    ) -> Result<Option<T>, Trouble> {
        let answer = self.send(Method::GET, path, None, deadline).await?;
        let body: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
        match answer.status {
            // The types accept any JSON object, also one from a gateway.
            200 if body["metadata"].is_object() => parse_object(body).map(Some),
            404 if parse_status(&body).and_then(|status| status.details?.kind).is_some() => Ok(None),
            _ => Err(describe_answer(&answer)),
        }
    }

    /// The objects of a collection that `keep` accepts. `selector` is one for labels, or empty.
    pub async fn list<T: DeserializeOwned>(
        &self,
        path: &str,
        selector: &str,
        keep: impl Fn(&T) -> bool + Send,
        deadline: Deadline,
    ) -> Result<Vec<T>, Trouble> {
        let first = format!("{path}?limit={PAGE_SIZE}&labelSelector={}", encode(selector));
        let mut kept = Vec::new();
        let mut next = first.clone();
        for _ in 0..MAX_PAGES {
            let mut page: Value = self.get(&next, deadline).await?.unwrap_or_default();
            let Value::Array(items) = page["items"].take() else {
                return Err(Trouble::new(TroubleKind::Garbage, "its answer is not a list"));
            };
            for item in items {
                kept.extend(Some(parse_object(item)?).filter(&keep));
            }
            let metadata: ListMeta = parse_object(page["metadata"].take())?;
            match metadata.continue_.as_deref().filter(|token| !token.is_empty()) {
                Some(token) => next = format!("{first}&continue={}", encode(token)),
                None => return Ok(kept),
            }
        }
        Err(Trouble::new(TroubleKind::Garbage, format!("it has more than {} objects", PAGE_SIZE * MAX_PAGES)))
    }
}

/// Connections outlive the runtimes of a command.
async fn run_request<T: Send + 'static>(
    request: impl Future<Output = Result<T, Trouble>> + Send + 'static,
    deadline: Deadline,
) -> Result<T, Trouble> {
    match deadline.run(run_shared(request)).await {
        Some(Ok(result)) => result,
        Some(Err(error)) => Err(Trouble::new(TroubleKind::NoAnswer, error)),
        None => Err(Trouble::new(TroubleKind::NoAnswer, "no answer within the deadline")),
    }
}

/// Escapes a text, so that it stays one value of a query or one part of a path.
pub fn encode(text: &str) -> String {
    const RESERVED: &percent_encoding::AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.');
    utf8_percent_encode(text, RESERVED).to_string()
}

fn build_request(method: Method, path: &str, body: Vec<u8>) -> Result<http::Request<Vec<u8>>, Trouble> {
    let kind = if method == Method::PATCH { "application/merge-patch+json" } else { "application/json" };
    let request = http::Request::builder().method(method).uri(path).header(CONTENT_TYPE, kind);
    request
        .body(body)
        .map_err(|error| Trouble::new(TroubleKind::Garbage, Reason::about(path, ErrorChain::from(error))))
}

/// Describes an answer that is not the wanted one. The body is not parsed as a Status, because a gateway can send a `message` too.
pub fn describe_answer(answer: &HttpResponse) -> Trouble {
    let body: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
    describe_status(answer.status, body["message"].as_str().unwrap_or_default())
}

fn describe_status(status: u16, message: &str) -> Trouble {
    let kind = match status {
        401 => TroubleKind::Unauthenticated,
        403 => TroubleKind::PermissionDenied,
        _ => TroubleKind::ServerError,
    };
    match message {
        "" if status == 429 => Trouble::new(kind, "the API server throttles requests (HTTP status 429)"),
        "" => Trouble::new(kind, format!("HTTP status {status}")),
        _ => Trouble::new(kind, message.chars().take(400).collect::<String>()),
    }
}

fn classify_client_error(error: kube::Error) -> Trouble {
    let login = match &error {
        kube::Error::Api(status) => return describe_status(status.code, &status.message),
        kube::Error::Auth(login) => Some(login),
        kube::Error::Service(cause) => cause.downcast_ref(),
        _ => None,
    };
    match login {
        Some(login) => Trouble::new(TroubleKind::Unauthenticated, login::describe_login_error(login)),
        None => classify_error(&error)
            .unwrap_or_else(|| Trouble::new(TroubleKind::Garbage, format_error_chain(&error))),
    }
}

fn classify_body_error(error: Box<dyn std::error::Error + Send + Sync>) -> Trouble {
    if error.is::<LengthLimitError>() {
        return Trouble::new(
            TroubleKind::Garbage,
            format!("the answer is longer than {MAX_BODY_BYTES} bytes"),
        );
    }
    classify_error(error.as_ref())
        .unwrap_or_else(|| Trouble::new(TroubleKind::ConnectionReset, format_error_chain(error.as_ref())))
}
