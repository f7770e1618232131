//! Whether a server can use the TLS files that its settings name. Keys and passwords are only in memory, and only during this look.

use super::launched::LaunchedServer;
use super::needs::is_runtime_path;
use crate::facts::{StartTls, TlsDefect};
use crate::host::{Host, HostError};
use crate::transport::Deadline;
use crate::transport::server_keys::{ServerFile, judge_key_pair, judge_key_store, judge_trust_store};
use futures_util::future::join_all;

/// A CA file with all public roots has some hundred thousand bytes.
const FILE_LIMIT: u64 = 1 << 20;

/// Files that a server reads at its start, by the paths in its settings.
#[derive(Clone, PartialEq, Eq)]
pub(crate) enum TlsNeed {
    KeyPair { certificate: String, key: String },
    Authorities(String),
    KeyStore(JavaStore),
    TrustStore(JavaStore),
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) struct JavaStore {
    pub(crate) path: String,
    pub(crate) password: Option<String>,
    /// It is preferred to `password`.
    pub(crate) password_file: Option<String>,
}

impl TlsNeed {
    /// Half a pair is not loaded.
    pub(crate) fn pair(certificate: Option<String>, key: Option<String>) -> Option<TlsNeed> {
        Some(TlsNeed::KeyPair { certificate: certificate?, key: key? })
    }
}

/// Reads the files of one server.
pub(super) struct TlsInspector<'a> {
    pub(super) server: &'a LaunchedServer,
    pub(super) host: &'a dyn Host,
    pub(super) deadline: Deadline,
}

impl TlsInspector<'_> {
    /// A defect comes before a file that could not be read.
    pub(super) async fn inspect(&self, needs: &[TlsNeed]) -> StartTls {
        let distinct = needs.iter().enumerate().filter(|(at, need)| !needs[..*at].contains(need));
        let judged = join_all(distinct.map(|(_, need)| self.judge_need(need))).await;
        choose_worst(judged.into_iter().map(|judged| judged.unwrap_or_else(|unread| unread)))
    }

    async fn judge_need(&self, need: &TlsNeed) -> Result<StartTls, StartTls> {
        match need {
            TlsNeed::KeyPair { certificate, key } => {
                match tokio::join!(self.read(certificate), self.read(key)) {
                    (Ok(chain), Ok(private)) => Ok(judge_key_pair(
                        ServerFile { path: certificate, content: &chain },
                        ServerFile { path: key, content: &private },
                    )),
                    (chain, private) => Err(choose_worst(chain.err().into_iter().chain(private.err()))),
                }
            }
            TlsNeed::Authorities(path) => self.read(path).await.map(|_| StartTls::Usable),
            TlsNeed::KeyStore(store) => self.judge_store(store, judge_key_store).await,
            TlsNeed::TrustStore(store) => self.judge_store(store, judge_trust_store).await,
        }
    }

    async fn judge_store(
        &self,
        store: &JavaStore,
        judge: fn(ServerFile<'_>, Option<&str>) -> StartTls,
    ) -> Result<StartTls, StartTls> {
        let content = self.read(&store.path).await?;
        let password = match &store.password_file {
            Some(file) => {
                let bytes = self.read(file).await?;
                let text = String::from_utf8_lossy(&bytes);
                Some(text.strip_suffix('\n').unwrap_or(&text).to_owned())
            }
            None => store.password.clone(),
        };
        Ok(judge(ServerFile { path: &store.path, content: &content }, password.as_deref()))
    }

    async fn read(&self, path: &str) -> Result<Vec<u8>, StartTls> {
        let unread = |why: String| StartTls::Unread { path: path.to_owned(), why };
        if self.host.volumes().is_some() {
            return Err(unread("quorate sees only the volumes with data".to_owned()));
        }
        // A shell in the service may change the directory.
        if !path.starts_with('/') && self.server.pid.is_none() {
            return Err(unread("the working directory of the server is not known".to_owned()));
        }
        let on_host = self.server.on_host(path).map_err(|error| unread(error.to_string()))?;
        match self.host.read_file(&on_host, FILE_LIMIT, self.deadline).await {
            Ok(content) => Ok(content),
            Err(HostError::NotFound(_)) if !is_runtime_path(&self.server.command.resolve(path)) => {
                Err(StartTls::Unusable(TlsDefect::Missing { path: path.to_owned() }))
            }
            Err(error) => Err(unread(error.to_string())),
        }
    }
}

fn choose_worst(all: impl Iterator<Item = StartTls>) -> StartTls {
    let rank = |judged: &StartTls| match judged {
        StartTls::Unusable(_) => 0,
        StartTls::Unread { .. } => 1,
        StartTls::Hidden => 2,
        StartTls::Usable => 3,
    };
    all.min_by_key(rank).unwrap_or(StartTls::Usable)
}
