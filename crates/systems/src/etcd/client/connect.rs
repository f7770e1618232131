//! A gRPC client for one member. The balanced client is never used, because it hides which member answers.

use super::EtcdError;
use crate::diagnostic::{self, Activity};
use crate::dialer::Dialer;
use crate::facts::{Reason, ReasonKind, Trouble, TroubleKind};
use crate::target::Auth;
use crate::transport::address::Address;
use crate::transport::exchange::await_connection;
use crate::transport::tls::{TlsMaterial, parse_server_name};
use crate::transport::trouble::{classify_error, format_error_chain};
use crate::transport::{Credentials, Deadline};
use etcd_client::{Channel, Client, ConnectOptions, Error};
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioIo;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::TlsConnector;
use tonic::Code;
use tonic::transport::{Endpoint, Uri};
use tower::ServiceExt;
use tower::util::BoxCloneSyncService;

const LOGIN_UNANSWERED: &str =
    "the login got no answer: a password login needs a quorum; a client certificate with CN=root does not";

/// Does not dial before the first call.
pub(super) async fn connect_without_login(
    address: &Address,
    credentials: &Credentials,
    deadline: Deadline,
) -> Result<Client, Trouble> {
    build_client(&credentials.dialer, address, credentials.tls_for(address), None, deadline).await
}

/// Presents no certificate, and accepts any server.
pub(super) async fn connect_anonymously(
    dialer: &Dialer,
    address: &Address,
    deadline: Deadline,
) -> Result<Client, Trouble> {
    build_client(dialer, address, &TlsMaterial::anonymous(), None, deadline).await
}

/// Logs in with a password. A login is a linearizable read and a proposal: it never succeeds without a quorum.
pub(super) async fn connect_with_login(
    address: &Address,
    credentials: &Credentials,
    deadline: Deadline,
) -> Result<Client, Trouble> {
    if let Some(withheld) = credentials.withheld_reason(address) {
        return Err(withheld);
    }
    let first = log_in(address, credentials, credentials.login_for(address), deadline).await;
    match (first, credentials.second_login_for(address)) {
        (Err(refusal), second @ Some(_)) if EtcdError::AuthFailed.is_cause_of(&refusal) => {
            log_in(address, credentials, second, deadline).await
        }
        (first, _) => first,
    }
}

async fn log_in(
    address: &Address,
    credentials: &Credentials,
    login: Option<&Auth>,
    deadline: Deadline,
) -> Result<Client, Trouble> {
    let Some(Auth::Password { user, password, .. }) = login else {
        let detail = "etcd takes a user and a password, not a token";
        return Err(Trouble::new(TroubleKind::Unauthenticated, detail));
    };
    let material = credentials.tls_for(address);
    let options = ConnectOptions::new().with_user(user.clone(), password.expose());
    match deadline.run(build_client(&credentials.dialer, address, material, Some(options), deadline)).await {
        Some(result) => result,
        None => Err(Trouble::new(
            TroubleKind::Unauthenticated,
            Reason::new(ReasonKind::LoginUnanswered, LOGIN_UNANSWERED),
        )),
    }
}

async fn build_client(
    dialer: &Dialer,
    address: &Address,
    material: &TlsMaterial,
    options: Option<ConnectOptions>,
    deadline: Deadline,
) -> Result<Client, Trouble> {
    let through = dialer.find_route(address);
    if let Some(through) = through {
        await_connection(dialer.check_route(through), deadline).await?;
    }
    let name = address
        .tls
        .then(|| parse_server_name(material.server_name().unwrap_or(&address.host)))
        .transpose()?;
    let tls = name.map(|name| (TlsConnector::from(material.client_config(&["h2"])), name));
    let mut tcp = HttpConnector::new();
    tcp.set_nodelay(true);
    // Shorter than the deadline, to distinguish a host that drops packets from one that accepts and does not answer.
    tcp.set_connect_timeout(Some(deadline.remaining().mul_f32(0.9)));
    let invalid = |why| Trouble::new(TroubleKind::DnsFailure, why);
    let dialled = through.map_or_else(|| address.clone(), |through| address.at_socket(through));
    dialer.check_dialable(&dialled).map_err(|error| Trouble::new(TroubleKind::HostUnreachable, error))?;
    // To tonic, the connection has no TLS: its own refuses client certificates of X.509 version 1.
    let endpoint = Endpoint::from_shared(Address { tls: false, ..dialled }.url());
    let endpoint = endpoint.map_err(|error| invalid(format_error_chain(&error)))?;
    let origin = format!("{}://{}", if address.tls { "https" } else { "http" }, address.http_host());
    let endpoint = endpoint.origin(origin.parse::<Uri>().map_err(|error| invalid(error.to_string()))?);
    let connector = tower::service_fn(move |uri| open_stream(tcp.clone(), tls.clone(), uri));
    let channel = log_requests(endpoint.connect_with_connector_lazy(connector), origin);
    Client::from_channel(channel, options).await.map_err(|error| classify_client_error(&error))
}

/// A stream counts until its headers have come.
fn log_requests(channel: tonic::transport::Channel, origin: String) -> Channel {
    if !diagnostic::is_enabled() {
        return Channel::Tonic(channel);
    }
    Channel::Custom(BoxCloneSyncService::new(tower::service_fn(
        move |request: http::Request<tonic::body::Body>| {
            let activity = Activity::begin(|| format!("request gRPC {origin}{}", request.uri().path()));
            let response = channel.clone().oneshot(request);
            async move {
                let response = response.await?;
                let status = response.headers().get("grpc-status");
                activity.end(format_args!(
                    "{:?}",
                    status.map_or(Code::Ok, |code| Code::from_bytes(code.as_bytes()))
                ));
                Ok::<_, tower::BoxError>(response)
            }
        },
    )))
}

trait ByteStream: AsyncRead + AsyncWrite + Unpin + Send {}
impl<T: AsyncRead + AsyncWrite + Unpin + Send> ByteStream for T {}

async fn open_stream(
    tcp: HttpConnector,
    tls: Option<(TlsConnector, ServerName<'static>)>,
    uri: Uri,
) -> Result<TokioIo<Box<dyn ByteStream>>, Box<dyn std::error::Error + Send + Sync>> {
    let stream = tcp.oneshot(uri).await?.into_inner();
    let Some((tls, name)) = tls else { return Ok(TokioIo::new(Box::new(stream))) };
    let stream = tls.connect(name, stream).await?;
    match stream.get_ref().1.alpn_protocol() {
        Some(b"h2") => Ok(TokioIo::new(Box::new(stream))),
        _ => Err("HTTP/2 was not negotiated".into()),
    }
}

pub async fn await_response<T>(
    deadline: Deadline,
    call: impl Future<Output = Result<T, Error>>,
) -> Result<T, Trouble> {
    match deadline.run(call).await {
        Some(result) => result.map_err(|error| classify_client_error(&error)),
        None => Err(Trouble::new(TroubleKind::NoAnswer, "no answer within the deadline")),
    }
}

/// The server refused a request without reading it. A client learns the limit with the first answer, and waits from then on.
pub(super) fn too_many_streams() -> Trouble {
    let detail = "the server allows no further request at the same time (--max-concurrent-streams)";
    Trouble::new(TroubleKind::ServerError, detail)
}

pub(super) fn classify_client_error(error: &Error) -> Trouble {
    let Error::GRpcStatus(status) = error else {
        return classify_error(error)
            .unwrap_or_else(|| Trouble::new(TroubleKind::ServerError, format_error_chain(error)));
    };
    if format_error_chain(status).contains("refused stream") {
        return too_many_streams();
    }
    if let Some(trouble) = classify_error(status) {
        return trouble;
    }
    let message = status.message().to_owned();
    let kind = match status.code() {
        Code::Unauthenticated => TroubleKind::Unauthenticated,
        // A snapshot is refused without a code of its own.
        Code::InvalidArgument | Code::Unknown if is_login_error(&message) => TroubleKind::Unauthenticated,
        Code::PermissionDenied => TroubleKind::PermissionDenied,
        // 3.4 and 3.5 send this without a code of its own.
        _ if message.contains("permission denied") => TroubleKind::PermissionDenied,
        Code::Unimplemented => TroubleKind::WrongService,
        // hyper cancels a request if its connection breaks: the caller diagnoses the port.
        Code::Cancelled if message.contains("operation was canceled") => TroubleKind::Garbage,
        Code::Cancelled | Code::DeadlineExceeded => TroubleKind::NoAnswer,
        // 3.4 passes on the error of its own timeout, without a code.
        Code::Unknown if message == "context deadline exceeded" => TroubleKind::NoAnswer,
        _ if message.contains("etcdserver:") => TroubleKind::ServerError,
        // The answer is not gRPC: the caller diagnoses the port.
        _ => TroubleKind::Garbage,
    };
    Trouble::new(kind, message)
}

/// A token expires after some time, a JWT also when users or roles are changed.
pub fn is_login_expired(trouble: &Trouble) -> bool {
    trouble.kind == TroubleKind::Unauthenticated
        || trouble.detail.as_str().contains("revision of auth store is old")
}

/// Whether the server refused only for lack of a login.
pub(super) fn is_login_error(message: &str) -> bool {
    message.contains("user name is empty")
        || message.contains("authentication failed")
        || message.contains("invalid auth token")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timeout_in_the_server_is_no_answer_with_or_without_its_code() {
        for code in [Code::DeadlineExceeded, Code::Unknown] {
            let error = Error::GRpcStatus(tonic::Status::new(code, "context deadline exceeded"));
            assert_eq!(classify_client_error(&error).kind, TroubleKind::NoAnswer, "{code:?}");
        }
    }
}
