//! Connections to an API server, under kube's client. kube's own would run a login program three times, refuse client certificates
//! of X.509 version 1, and delay small writes.

use crate::facts::{Reason, Trouble, TroubleKind};
use crate::transport::tls::parse_server_name;
use crate::transport::trouble::format_error_chain;
use futures_util::future::{BoxFuture, FutureExt, TryFutureExt};
use http::Uri;
use hyper_util::client::legacy::connect::proxy::{SocksV5, Tunnel};
use hyper_util::client::legacy::connect::{Connected, Connection, HttpConnector};
use hyper_util::client::proxy::matcher::Intercept;
use hyper_util::rt::TokioIo;
use rustls::ClientConfig;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::TlsConnector;
use tower::{Service, ServiceExt};

/// The same interval as in client-go. It also keeps an idle port-forward open behind NAT.
const KEEP_ALIVE: Duration = Duration::from_secs(30);

pub(super) trait ApiStream: AsyncRead + AsyncWrite + Unpin + Send {}
impl<T: AsyncRead + AsyncWrite + Unpin + Send> ApiStream for T {}

impl Connection for Box<dyn ApiStream> {
    fn connected(&self) -> Connected {
        Connected::new()
    }
}

type Opened = io::Result<TokioIo<Box<dyn ApiStream>>>;

#[derive(Clone)]
pub(super) struct Connector {
    pub(super) tls: Arc<ClientConfig>,
    /// Verified in place of the host.
    pub(super) server_name: Option<String>,
    /// The proxy, and the TLS configuration in case the proxy uses TLS.
    pub(super) proxy: Option<(Intercept, Arc<ClientConfig>)>,
}

impl Connector {
    pub(super) fn into_service(
        self,
    ) -> impl Service<
        Uri,
        Response = TokioIo<Box<dyn ApiStream>>,
        Error = io::Error,
        Future = BoxFuture<'static, Opened>,
    > + Clone {
        tower::service_fn(move |server| self.clone().open(server).boxed())
    }

    async fn open(self, server: Uri) -> Opened {
        let stream = match self.proxy {
            Some((proxy, tls)) => open_through_proxy(&proxy, tls, server.clone()).await?,
            None => open_tcp(server.clone()).await?,
        };
        add_tls(stream, self.tls, &server, self.server_name.as_deref()).await
    }
}

async fn open_tcp(uri: Uri) -> Opened {
    let mut tcp = HttpConnector::new();
    tcp.enforce_http(false);
    tcp.set_nodelay(true);
    tcp.set_keepalive(Some(KEEP_ALIVE));
    Ok(TokioIo::new(Box::new(tcp.oneshot(uri).await.map_err(io::Error::other)?.into_inner())))
}

async fn add_tls(
    stream: TokioIo<Box<dyn ApiStream>>,
    tls: Arc<ClientConfig>,
    uri: &Uri,
    name: Option<&str>,
) -> Opened {
    if uri.scheme_str() != Some("https") {
        return Ok(stream);
    }
    let host = name.or(uri.host()).unwrap_or_default().trim_matches(['[', ']']);
    let stream = TlsConnector::from(tls)
        .connect(parse_server_name(host).map_err(io::Error::other)?, stream.into_inner())
        .await?;
    Ok(TokioIo::new(Box::new(stream)))
}

fn open_through_proxy(proxy: &Intercept, tls: Arc<ClientConfig>, server: Uri) -> BoxFuture<'static, Opened> {
    let to_proxy = tower::service_fn(move |uri: Uri| {
        let tls = tls.clone();
        async move { add_tls(open_tcp(uri.clone()).await?, tls, &uri, None).await }.boxed()
    });
    let uri = proxy.uri().clone();
    let name = format!("the proxy {uri}");
    let describe =
        move |why| io::Error::other(Trouble::new(TroubleKind::HostUnreachable, Reason::about(name, why)));
    if uri.scheme_str().is_some_and(|scheme| scheme.starts_with("socks5")) {
        let mut socks = SocksV5::new(uri, to_proxy);
        if let Some((user, password)) = proxy.raw_auth() {
            socks = socks.with_auth(user.to_owned(), password.to_owned());
        }
        return TryFutureExt::map_err(socks.oneshot(server), move |error| describe(error.to_string()))
            .boxed();
    }
    let mut tunnel = Tunnel::new(uri, to_proxy);
    if let Some(login) = proxy.basic_auth() {
        tunnel = tunnel.with_auth(login.clone());
    }
    TryFutureExt::map_err(tunnel.oneshot(server), move |error| describe(format_error_chain(&error))).boxed()
}
