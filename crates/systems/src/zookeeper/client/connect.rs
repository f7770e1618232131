//! A session with one server. A majority must commit the opening of a session, so it shows whether there is a quorum without
//! touching a znode. The server's own member list is read in it.

use super::login::Login;
use super::relay::Relay;
use super::{Zookeeper, login, parse};
use crate::backend::refused_connection::{is_closed_without_answer, retry_if_refused};
use crate::backend::{ObserveOptions, quorum_read};
use crate::diagnostic::Activity;
use crate::facts::{Facts, Observed, QuorumRead, Reason, Trouble, TroubleKind, ZookeeperConfig};
use crate::target::Auth;
use crate::transport::address::Address;
use crate::transport::{Credentials, Deadline};
use std::time::Duration;
use zookeeper_client::{Acl, AuthId, Client, Error, Permission};

#[derive(Debug, Default)]
pub(super) struct SessionResponse {
    /// The session's id, which contains that of the server.
    pub(super) id: Option<u64>,
    /// Whether the session was opened, and how long that took.
    pub(super) read: Observed<QuorumRead>,
    /// The content of `/zookeeper/config`.
    pub(super) config: Observed<ZookeeperConfig>,
    /// Whether the root's ACL gives every client all permissions.
    pub(super) root_open: Observed<bool>,
    /// Whether the root's ACL names users with a password.
    pub(super) root_digest: Observed<bool>,
}

/// How long a server keeps a session that we could not close. It raises what is shorter than two ticks.
pub(super) const SESSION_TIMEOUT: Duration = Duration::from_secs(4);

/// The library gives up on a silent server after 2/5 of the session timeout, with the error of a server that refuses us. Our
/// deadline must come first.
const SESSION_TIMEOUT_PER_WAIT: f64 = 2.75;

/// Share of the remaining time: a session that cannot be opened must leave some for the other queries.
const SESSION_TIME_SHARE: f64 = 0.7;

pub(super) async fn query_session(
    zookeeper: &Zookeeper,
    address: &Address,
    deadline: Deadline,
) -> SessionResponse {
    let session_deadline = deadline.limited_to(deadline.remaining().mul_f64(SESSION_TIME_SHARE));
    let _turn = zookeeper.client_ports.take_turn(address, session_deadline).await;
    let began = deadline.elapsed_ms();
    let timeout = SESSION_TIMEOUT.max(session_deadline.remaining().mul_f64(SESSION_TIMEOUT_PER_WAIT));
    let session = match Session::open(zookeeper, address, timeout, session_deadline).await {
        Ok(session) => session,
        Err(trouble) if !matches!(trouble.kind, TroubleKind::NoAnswer | TroubleKind::ConnectTimeout) => {
            let why = Reason::from(trouble);
            return SessionResponse {
                read: Observed::unknown(&why),
                config: Observed::unknown(why),
                ..SessionResponse::default()
            };
        }
        Err(_) => {
            let why = "a session was not opened in time".to_owned();
            let after_ms = deadline.elapsed_ms() - began;
            return SessionResponse {
                config: Observed::unknown(&why),
                read: Observed::Known(QuorumRead::Failed { why: why.into(), after_ms, refused: false }),
                ..SessionResponse::default()
            };
        }
    };
    let ms = deadline.elapsed_ms() - began;
    let client = &session.client;
    let (config, acl) = tokio::join!(
        session.await_response(session_deadline, client.get_config()),
        session.await_response(session_deadline, client.get_acl("/"))
    );
    let acl = acl.map_or_else(|trouble| Observed::unknown(trouble.detail), |(acls, _)| Observed::Known(acls));
    let root_open = acl.map(|acls| acls.contains(&Acl::new(Permission::ALL, AuthId::anyone())));
    let root_digest = acl.map(|acls| acls.iter().any(|acl| acl.scheme() == "digest"));
    let config = match config {
        Err(trouble) => Observed::unknown(Reason::about("/zookeeper/config", &trouble.detail)),
        Ok((data, _)) => {
            let text = String::from_utf8_lossy(&data);
            let list = parse::parse_member_list(&text);
            let list = parse::require_member_list(list, "/zookeeper/config names no server");
            if list.known().is_some() {
                zookeeper.seen_lines().record(&text);
            }
            list
        }
    };
    let id = client.session_id().0.cast_unsigned();
    session.close(session_deadline).await;
    SessionResponse {
        id: Some(id),
        read: Observed::Known(QuorumRead::Served { ms }),
        config,
        root_open,
        root_digest,
    }
}

/// Returns the id of the session.
pub(super) async fn open_and_close_session(
    zookeeper: &Zookeeper,
    address: &Address,
    deadline: Deadline,
) -> Option<u64> {
    let _turn = zookeeper.client_ports.take_turn(address, deadline).await;
    let session = Session::open(zookeeper, address, SESSION_TIMEOUT, deadline).await.ok()?;
    let id = session.client.session_id().0.cast_unsigned();
    session.close(deadline).await;
    Some(id)
}

/// A session with exactly one server. It ends when dropped.
pub(super) struct Session {
    pub(super) client: Client,
    relay: Relay,
}

impl AsRef<Client> for Session {
    fn as_ref(&self) -> &Client {
        &self.client
    }
}

impl Session {
    /// Sends a password only if the server requires a login. `timeout`: how long the server keeps the session after our last message.
    pub(super) async fn open(
        zookeeper: &Zookeeper,
        address: &Address,
        timeout: Duration,
        deadline: Deadline,
    ) -> Result<Session, Trouble> {
        let login = zookeeper.connection.credentials.login_for(address);
        let has_login = login.is_some();
        // SASL sends no password, and a session that is refused counts as expired.
        let first = login.filter(|login| matches!(login, Auth::Sasl { .. } | Auth::Kerberos(_)));
        match Session::open_as(zookeeper, address, first, timeout, deadline).await {
            Err(trouble) if has_login && first.is_none() && trouble.kind == TroubleKind::Unauthenticated => {
                Session::open_logged_in(zookeeper, address, timeout, deadline).await
            }
            opened => opened,
        }
    }

    /// Logs in with the target's user and password, if this address may receive them.
    pub(super) async fn open_logged_in(
        zookeeper: &Zookeeper,
        address: &Address,
        timeout: Duration,
        deadline: Deadline,
    ) -> Result<Session, Trouble> {
        let login = zookeeper.connection.credentials.login_for(address);
        Session::open_as(zookeeper, address, login, timeout, deadline).await
    }

    async fn open_as(
        zookeeper: &Zookeeper,
        address: &Address,
        login: Option<&Auth>,
        timeout: Duration,
        deadline: Deadline,
    ) -> Result<Session, Trouble> {
        let credentials = &zookeeper.connection.credentials;
        let session = login::open_session(login, "/", deadline, async |login| {
            retry_if_refused(deadline, is_closed_without_answer, || {
                Session::try_open(credentials, address, login, timeout, deadline)
            })
            .await
        });
        session.await.map_err(|trouble| match credentials.withheld_reason(address) {
            Some(withheld) if trouble.kind == TroubleKind::Unauthenticated => withheld,
            _ => credentials.explain_refusal(trouble, address),
        })
    }

    async fn try_open(
        credentials: &Credentials,
        address: &Address,
        login: Login<'_>,
        timeout: Duration,
        deadline: Deadline,
    ) -> Result<Session, Trouble> {
        let relay = Relay::open(credentials, address, login.kerberos, deadline).await?;
        let server = relay.url();
        let connector = login.add_to(Client::connector().with_session_timeout(timeout).with_fail_eagerly());
        let activity = Activity::begin(|| format!("request session {}", address.authority()));
        match deadline.run(async { activity.end_with(connector.connect(&server).await) }).await {
            None => Err(Trouble::new(TroubleKind::NoAnswer, "a session was not opened in time")),
            Some(Ok(client)) => Ok(Session { client, relay }),
            Some(Err(error)) => {
                let known = login.explain_refusal(&error).or_else(|| relay.refusal());
                Err(known.unwrap_or_else(|| classify_connect_error(&error)))
            }
        }
    }

    /// Ends it, and waits until the server no longer counts its connection.
    pub(super) async fn close(self, deadline: Deadline) {
        let Session { client, relay } = self;
        drop(client);
        relay.wait_closed(deadline).await;
    }

    /// If the relay ended the connection, its reason is returned.
    pub(super) async fn await_response<T>(
        &self,
        deadline: Deadline,
        call: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Trouble> {
        let activity = Activity::begin(|| "request in a ZooKeeper session".to_owned());
        match deadline.run(call).await.map(|result| activity.end_with(result)) {
            None => Err(Trouble::new(TroubleKind::NoAnswer, "no answer within the deadline")),
            Some(outcome) => outcome
                .map_err(|error| self.relay.refusal().unwrap_or_else(|| classify_session_error(&error))),
        }
    }
}

pub(super) async fn repeat_slow_sessions(
    zookeeper: &Zookeeper,
    facts: Facts,
    options: &ObserveOptions,
) -> Facts {
    let read = async |endpoint: &str, deadline| match query_session(
        zookeeper,
        &zookeeper.member_address(endpoint).ok()?,
        deadline,
    )
    .await
    .read
    {
        Observed::Known(QuorumRead::Served { ms }) => Some(ms),
        _ => None,
    };
    quorum_read::repeat_slow_reads(facts, options, read).await
}

/// The library does not report why a server ended the connection.
fn classify_connect_error(error: &Error) -> Trouble {
    match error {
        Error::NoHosts | Error::Timeout => Trouble::new(
            TroubleKind::ServerError,
            "the server answers four-letter words but opens no session: it may require authentication, or be overloaded",
        ),
        other => classify_session_error(other),
    }
}

pub(super) fn classify_session_error(error: &Error) -> Trouble {
    let kind = match error {
        Error::NoAuth | Error::InvalidAcl => TroubleKind::PermissionDenied,
        Error::AuthFailed => TroubleKind::Unauthenticated,
        Error::Timeout => TroubleKind::NoAnswer,
        Error::ConnectionLoss => TroubleKind::ConnectionReset,
        _ => TroubleKind::ServerError,
    };
    Trouble::new(kind, error.to_string())
}
