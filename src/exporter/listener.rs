//! The socket of the exporter: its TLS, its token, and the limits on its clients.

use super::connections::Connections;
use super::routes::answer_request;
use super::{Environment, Exporter, Limits};
use crate::failure::Failure;
use crate::file_stamps::WatchedFiles;
use crate::format::base64::decode_base64;
use crate::format::sha256::Sha256;
use crate::input::{self, InputPurpose};
use crate::interrupt;
use crate::target::TlsFiles;
use crate::transport::Deadline;
use crate::transport::tls::{TlsMaterial, crypto_provider, install_provider};
use hyper::HeaderMap;
use hyper::http::request::Parts;
use hyper::http::uri::Authority;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use rustls::sign::SingleCertAndKey;
use std::cell::{Cell, RefCell};
use std::convert::Infallible;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::Semaphore;
use tokio::task::{LocalSet, spawn_local};
use tokio_rustls::TlsAcceptor;

/// For a handshake, for the head of a request, and between two requests.
const IDLE_TIMEOUT: Duration = Duration::from_secs(20);

/// A client that does not read its answer holds it no longer than both.
const CONNECTION_LIFETIME: Duration = Duration::from_secs(300);
const LAST_ANSWER_TIMEOUT: Duration = Duration::from_secs(120);

/// Connections beyond those of the requests that may run: idle ones, and those that get 429.
const SPARE_CONNECTIONS: usize = 1024;

const MAX_HEAD_BYTES: usize = 32 << 10;

const RELOAD_INTERVAL: Duration = Duration::from_secs(1);

/// The stack size of a main thread, because the other threads run queries too.
const STACK_BYTES: usize = 8 << 20;

pub struct ListenerFiles {
    pub cert: Option<PathBuf>,
    pub key: Option<PathBuf>,
    pub token: Option<PathBuf>,
}

struct Protection {
    tls: Option<TlsAcceptor>,
    /// Comparing hashes takes a time that says nothing about the token.
    token_hash: Option<[u8; 32]>,
}

impl ListenerFiles {
    fn read_protection(&self) -> Result<Protection, Failure> {
        let files = TlsFiles { cert: self.cert.clone(), key: self.key.clone(), ..TlsFiles::default() };
        let material = TlsMaterial::load(&files)
            .map_err(|error| Failure::usage(format!("--tls-cert: {}", error.for_server())))?;
        let tls = material.identity().map(|identity| {
            let resolver = Arc::new(SingleCertAndKey::from(identity));
            TlsAcceptor::from(Arc::new(
                rustls::ServerConfig::builder_with_provider(crypto_provider())
                    .with_safe_default_protocol_versions()
                    .expect("the provider has cipher suites for each version")
                    .with_no_client_auth()
                    .with_cert_resolver(resolver),
            ))
        });
        let token_hash = self.token.as_ref().map(|path| {
            let invalid = |why: &dyn std::fmt::Display| {
                Failure::usage(format!("--require-token-file {}: {why}", path.display()))
            };
            let bytes = input::read_input(path, InputPurpose::Token).map_err(|error| invalid(&error))?;
            match crate::text::decode_text(&bytes).as_deref().map(str::trim) {
                Some(token) if !token.is_empty() && token.bytes().all(|byte| byte.is_ascii_graphic()) => {
                    Ok(Sha256::digest(token))
                }
                _ => Err(invalid(&"it must contain one word of ASCII characters")
                    .hint("write one with `openssl rand -hex 32`")),
            }
        });
        Ok(Protection { tls, token_hash: token_hash.transpose()? })
    }
}

pub struct Server {
    pub(super) exporter: Rc<Exporter>,
    pub(super) requests: Semaphore,
    is_on_loopback: bool,
    files: ListenerFiles,
    stamps: RefCell<WatchedFiles>,
    protection: RefCell<Protection>,
    /// Why the present files are not in force.
    file_error: RefCell<Option<String>>,
}

impl Server {
    /// Reads all files, and asks no cluster.
    pub fn new(
        environment: Arc<dyn Environment>,
        limits: Limits,
        files: ListenerFiles,
    ) -> Result<Server, Failure> {
        install_provider();
        let paths = [&files.cert, &files.key, &files.token].into_iter().flatten().cloned();
        Ok(Server {
            stamps: RefCell::new(WatchedFiles::new(paths)),
            protection: RefCell::new(files.read_protection()?),
            files,
            is_on_loopback: true,
            file_error: RefCell::default(),
            requests: Semaphore::new(limits.max_requests.into()),
            exporter: Rc::new(Exporter::new(environment, limits)?),
        })
    }

    pub fn count_clusters(&self) -> usize {
        self.exporter.config().clusters.len()
    }

    /// Serves until Ctrl-C or TERM. Signals are caught when `on_ready` is called.
    pub fn run(mut self, socket: std::net::TcpListener, on_ready: impl FnOnce()) -> std::io::Result<()> {
        self.is_on_loopback = socket.local_addr()?.ip().to_canonical().is_loopback();
        // Each cluster keeps about ten connections.
        let most = getrlimit(Resource::Nofile).maximum;
        let _ = setrlimit(Resource::Nofile, Rlimit { current: most, maximum: most });
        socket.set_nonblocking(true)?;
        // The default of the standard library holds fewer connections than Prometheus can open at once.
        rustix::net::listen(&socket, SPARE_CONNECTIONS as i32)?;
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .thread_stack_size(STACK_BYTES)
            .build()?;
        let server = Rc::new(self);
        let served = LocalSet::new().block_on(&runtime, async {
            spawn_local(server.clone().reload_files(signal(SignalKind::hangup())?));
            spawn_local(server.clone().accept_clients(TcpListener::from_std(socket)?));
            interrupt::catch_ctrl_c_and_term();
            on_ready();
            interrupt::wait_for_ctrl_c_or_term().await;
            Ok(())
        });
        runtime.shutdown_background();
        served
    }

    pub(super) fn find_file_error(&self) -> Option<String> {
        self.file_error.borrow().clone()
    }

    /// Any web site can point its own name at loopback, and then read through the operator's browser what only loopback protects.
    pub(super) fn accepts_host(&self, request: &Parts) -> bool {
        let is_own = |authority: Authority| {
            let host = authority.host().trim_end_matches('.');
            let mut names = self.exporter.limits.host_names.iter().map(String::as_str).chain(["localhost"]);
            host.trim_matches(['[', ']']).parse::<std::net::IpAddr>().is_ok()
                || names.any(|name| name.eq_ignore_ascii_case(host))
        };
        let mut given = request.headers.get_all(hyper::header::HOST).iter();
        !self.is_on_loopback
            || self.protection.borrow().token_hash.is_some()
            || given.all(|value| Authority::try_from(value.as_bytes()).is_ok_and(is_own))
    }

    pub(super) fn is_authorized(&self, headers: &HeaderMap) -> bool {
        let Some(wanted) = self.protection.borrow().token_hash else { return true };
        read_token(headers).is_some_and(|token| Sha256::digest(token)[..] == wanted)
    }

    async fn reload_files(self: Rc<Self>, mut hangups: Signal) {
        loop {
            let is_forced = Deadline::after(RELOAD_INTERVAL).run(hangups.recv()).await.is_some();
            if self.stamps.borrow_mut().take_change() || is_forced {
                let error = self.files.read_protection().map(|fresh| self.protection.replace(fresh)).err();
                if let Some(failure) = &error {
                    self.exporter
                        .environment
                        .notify(&format!("error: {failure}; the earlier files stay in force"));
                }
                self.file_error.replace(error.map(|failure| failure.to_string()));
            }
            self.exporter.reload_config(is_forced).await;
        }
    }

    async fn accept_clients(self: Rc<Self>, listener: TcpListener) {
        let mut connections =
            Connections::new(usize::from(self.exporter.limits.max_requests) + SPARE_CONNECTIONS);
        loop {
            let (stream, client) = match listener.accept().await {
                Ok(accepted) => accepted,
                Err(error) => {
                    self.exporter.environment.notify(&format!("error: cannot accept a connection: {error}"));
                    tokio::time::sleep(RELOAD_INTERVAL).await;
                    continue;
                }
            };
            let is_busy = Rc::new(Cell::new(false));
            let task = spawn_local(self.clone().serve_client(stream, is_busy.clone()));
            if connections.add(client.ip(), is_busy, task) {
                self.exporter.counters.refused.update(|count| count + 1);
            }
        }
    }

    async fn serve_client(self: Rc<Self>, stream: TcpStream, is_busy: Rc<Cell<bool>>) {
        let _ = stream.set_nodelay(true);
        let tls = self.protection.borrow().tls.clone();
        let Some(tls) = tls else { return self.serve_requests(Box::new(stream), &is_busy).await };
        if let Some(Ok(stream)) = Deadline::after(IDLE_TIMEOUT).run(tls.accept(stream)).await {
            self.serve_requests(Box::new(stream), &is_busy).await;
        }
    }

    async fn serve_requests(&self, stream: Box<dyn ClientStream>, is_busy: &Cell<bool>) {
        let service = service_fn(|request: hyper::Request<_>| async move {
            is_busy.set(true);
            let answer = answer_request(self, &request.into_parts().0).await;
            is_busy.set(false);
            Ok::<_, Infallible>(answer)
        });
        let mut builder = http1::Builder::new();
        builder.timer(TokioTimer::new()).header_read_timeout(IDLE_TIMEOUT).max_buf_size(MAX_HEAD_BYTES);
        let mut connection = std::pin::pin!(builder.serve_connection(TokioIo::new(stream), service));
        if Deadline::after(CONNECTION_LIFETIME).run(connection.as_mut()).await.is_none() {
            connection.as_mut().graceful_shutdown();
            Deadline::after(LAST_ANSWER_TIMEOUT).run(connection).await;
        }
    }
}

trait ClientStream: AsyncRead + AsyncWrite + Unpin {}
impl<T: AsyncRead + AsyncWrite + Unpin> ClientStream for T {}

/// A browser can send it only as a password.
fn read_token(headers: &HeaderMap) -> Option<Vec<u8>> {
    let (scheme, value) = headers.get(hyper::header::AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    match scheme.to_ascii_lowercase().as_str() {
        "bearer" => Some(value.trim().into()),
        "basic" => decode_base64(value.trim())?.splitn(2, |byte| *byte == b':').nth(1).map(<[u8]>::to_vec),
        _ => None,
    }
}
