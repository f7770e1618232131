//! Opens a session with a login. A user and a password serve both of ZooKeeper's ways: the scheme `digest`, and SASL DIGEST-MD5.

use super::{Zookeeper, kerberos};
use crate::backend::connection::Connection;
use crate::facts::{Reason, ReasonKind, Trouble, TroubleKind};
use crate::target::{Auth, KerberosLogin, Secret};
use crate::transport::Deadline;
use zookeeper_client::{Client, Connector, Error, SaslOptions};

/// What one attempt presents: users and their passwords.
#[derive(Clone, Copy, Default)]
pub(super) struct Login<'a> {
    digest: Option<(&'a str, &'a Secret)>,
    sasl: Option<(&'a str, &'a Secret)>,
    /// The relay logs in with it.
    pub(super) kerberos: Option<&'a KerberosLogin>,
}

/// `attempt` needs new relays each time, because a relay takes one connection. `root` is the path below which the session works.
pub(super) async fn open_session<'a, S: AsRef<Client>>(
    auth: Option<&'a Auth>,
    root: &str,
    deadline: Deadline,
    attempt: impl AsyncFn(Login<'a>) -> Result<S, Trouble>,
) -> Result<S, Trouble> {
    match auth {
        None | Some(Auth::Token { .. }) => attempt(Login::default()).await,
        Some(Auth::Kerberos(login)) => attempt(Login { kerberos: Some(login), ..Login::default() }).await,
        Some(Auth::Sasl { user, password, .. }) => {
            attempt(Login { sasl: Some((user, password)), ..Login::default() }).await
        }
        Some(Auth::Password { user, password, .. }) => {
            let account = Some((user.as_str(), password));
            // A server without SASL logs each attempt as an error, so it is the second choice.
            let first = attempt(Login { digest: account, ..Login::default() }).await;
            let needs_sasl = match &first {
                Ok(session) => deadline.run(names_sasl_users(session.as_ref(), root)).await == Some(true),
                Err(trouble) => trouble.kind == TroubleKind::Unauthenticated,
            };
            if !needs_sasl {
                return first;
            }
            attempt(Login { digest: account, sasl: account, kerberos: None })
                .await
                .or_else(|refusal| first.map_err(|_| refusal))
        }
    }
}

impl Zookeeper {
    /// Whether the KDC gives a ticket for at least one endpoint, if the login is with Kerberos. It needs no quorum.
    pub async fn check_tickets(&self, deadline: Deadline) -> Result<(), Trouble> {
        let Connection { addresses, credentials, .. } = &self.connection;
        let requests = addresses.iter().filter_map(|address| {
            let login = credentials.login_for(address)?.as_kerberos()?;
            Some(kerberos::fetch_ticket(login, &address.host, deadline))
        });
        let answers = futures_util::future::join_all(requests).await;
        answers
            .into_iter()
            .map(|answer| answer.map(drop))
            .reduce(|first, next| first.or_else(|why| next.or(Err(why))))
            .unwrap_or(Ok(()))
    }
}

/// By the nearest znode that exists. An ACL that we may not read can name them too.
async fn names_sasl_users(client: &Client, mut path: &str) -> bool {
    loop {
        match (client.get_acl(if path.is_empty() { "/" } else { path }).await, path.rsplit_once('/')) {
            (Ok((acls, _)), _) => return acls.iter().any(|acl| acl.scheme() == "sasl"),
            (Err(Error::NoNode), Some((parent, _))) => path = parent,
            (Err(error), _) => return error == Error::NoAuth,
        }
    }
}

impl Login<'_> {
    pub(super) fn add_to(self, mut connector: Connector) -> Connector {
        if let Some((user, password)) = self.digest {
            connector = connector.with_auth("digest", format!("{user}:{}", password.expose()).as_bytes());
        }
        if let Some((user, password)) = self.sasl {
            connector =
                connector.with_sasl(SaslOptions::digest_md5(user.to_owned(), password.expose().to_owned()));
        }
        connector
    }

    /// `None` if the error is not about the login. The server gives the same answer for every reason.
    pub(super) fn explain_refusal(self, error: &Error) -> Option<Trouble> {
        let what = match self.sasl {
            _ if *error != Error::AuthFailed => return None,
            None => Reason::new(ReasonKind::LoginRequired, "the server requires a login: give --jaas-file, --keytab, \
                 --kerberos, or --user with --password-file"),
            Some(_) => {
                "the server refused the SASL login (DIGEST-MD5): the user or the password is wrong, or the server takes only \
                 Kerberos (--keytab, --kerberos)".into()
            }
        };
        Some(Trouble::new(TroubleKind::Unauthenticated, what))
    }
}
