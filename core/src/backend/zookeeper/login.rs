//! Opens a session with a login. A user and a password serve both of ZooKeeper's ways: the scheme `digest`, and SASL DIGEST-MD5.

use crate::facts::{Trouble, TroubleKind};
use crate::target::Auth;
use zookeeper_client::{Client, Connector, Error, SaslOptions};

/// `servers` is a connect string. `root` is the path below which the session will work.
pub(super) async fn connect(
    connector: impl Fn() -> Connector,
    servers: &str,
    login: Option<&Auth>,
    root: &str,
) -> Result<Client, Error> {
    match login {
        None | Some(Auth::Token { .. }) => connector().connect(servers).await,
        Some(Auth::Sasl { user, password, .. }) => {
            let sasl = SaslOptions::digest_md5(user.clone(), password.expose().to_owned());
            let log_in = async || connector().with_sasl(sasl.clone()).connect(servers).await;
            match log_in().await {
                Err(error) if is_closed(&error) => match connector().connect(servers).await {
                    Ok(_) | Err(Error::AuthFailed) => log_in().await.map_err(as_refusal),
                    Err(_) => Err(error),
                },
                other => other,
            }
        }
        Some(Auth::Password { user, password, .. }) => {
            let digest =
                || connector().with_auth("digest", format!("{user}:{}", password.expose()).as_bytes());
            // A server without SASL logs each attempt as an error, so it is the second choice.
            let first = match digest().connect(servers).await {
                Ok(client) if !names_sasl_users(&client, root).await => return Ok(client),
                Err(error) if error != Error::AuthFailed => return Err(error),
                first => first,
            };
            let sasl = SaslOptions::digest_md5(user.clone(), password.expose().to_owned());
            match digest().with_sasl(sasl).connect(servers).await {
                Err(_) if first.is_ok() => first,
                second => second.map_err(as_refusal),
            }
        }
    }
}

/// A server closes the connection after it has refused a login, and its answer can get lost with it.
fn is_closed(error: &Error) -> bool {
    matches!(error, Error::NoHosts | Error::ConnectionLoss)
}

/// For a server that has answered a moment ago.
fn as_refusal(error: Error) -> Error {
    if is_closed(&error) { Error::AuthFailed } else { error }
}

/// An ACL that we may not read can name them too.
async fn names_sasl_users(client: &Client, root: &str) -> bool {
    match client.get_acl(root).await {
        Ok((acls, _)) => acls.iter().any(|acl| acl.scheme() == "sasl"),
        Err(error) => error == Error::NoAuth,
    }
}

/// `None` if the error is not about the login. The server gives the same answer for every reason.
pub(super) fn explain_refusal(error: &Error, login: Option<&Auth>) -> Option<Trouble> {
    let is_sasl = matches!(error, Error::UnexpectedError(why) if why.to_ascii_lowercase().contains("sasl"));
    let what = match login {
        _ if *error != Error::AuthFailed && !is_sasl => return None,
        None | Some(Auth::Token { .. }) => {
            "the server requires a login: give --user and --password-file, or --jaas-file. Kerberos is not supported"
        }
        Some(_) => {
            "the server refused the SASL login (DIGEST-MD5): the user or the password is wrong, or the server takes only \
             Kerberos, which is not supported. From 3.9 on, DIGEST-MD5 needs zookeeper.fips-mode=false on the server"
        }
    };
    Some(Trouble::new(TroubleKind::Unauthenticated, what))
}
