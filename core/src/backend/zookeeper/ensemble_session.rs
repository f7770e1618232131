//! A session that outlives its server: the client moves it to another one.

use super::Zookeeper;
use super::connect::classify_session_error;
use super::relay::{CLOSE_TIMEOUT, Relay};
use crate::facts::{Trouble, TroubleKind};
use crate::target::Auth;
use crate::transport::Deadline;
use std::time::Duration;
use zookeeper_client::{Client, Error};

/// Part of the session's timeout after which a silent server is left for the next.
const SILENCE_PARTS: u32 = 5;

/// With one of the target's endpoints at a time.
pub(crate) struct EnsembleSession {
    pub(crate) client: Client,
    relays: Vec<Relay>,
}

impl EnsembleSession {
    /// With the target's user and password, if it has any.
    pub(crate) async fn open(
        zookeeper: &Zookeeper,
        timeout: Duration,
        deadline: Deadline,
    ) -> Result<EnsembleSession, Trouble> {
        let addresses = &zookeeper.connection.addresses;
        let credentials = &zookeeper.connection.credentials;
        let mut relays = Vec::with_capacity(addresses.len());
        for address in addresses {
            relays.push(Relay::open_on_demand(credentials, address).await?);
        }
        let servers: Vec<String> = relays.iter().map(Relay::url).collect();
        let mut connector = Client::connector()
            .with_session_timeout(timeout)
            .with_connection_timeout(timeout / SILENCE_PARTS)
            .with_fail_eagerly();
        if let Some(Auth::Password { user, password, .. }) =
            addresses.first().and_then(|address| credentials.login_for(address))
        {
            connector = connector.with_auth("digest", format!("{user}:{}", password.expose()).as_bytes());
        }
        match deadline.run(connector.connect(&servers.join(","))).await {
            Some(Ok(client)) => Ok(EnsembleSession { client, relays }),
            Some(Err(Error::AuthFailed)) => Err(classify_session_error(&Error::AuthFailed)),
            _ => Err(explain_failure(&relays)),
        }
    }

    /// Ends it, and waits until a server has closed the connection: then its ephemeral znodes are gone.
    pub(crate) async fn close(self, deadline: Deadline) {
        let EnsembleSession { client, relays } = self;
        drop(client);
        let deadline = deadline.limited_to(CLOSE_TIMEOUT);
        let closed = relays.iter().map(|relay| Box::pin(relay.wait_closed(deadline)));
        futures_util::future::select_all(closed).await;
    }
}

/// A server that can be connected to and opens no session has no quorum.
fn explain_failure(relays: &[Relay]) -> Trouble {
    let refusals: Vec<Trouble> = relays.iter().filter_map(Relay::refusal).collect();
    let unreachable: Vec<Trouble> = relays.iter().filter_map(Relay::unreachable_reason).collect();
    match unreachable.first() {
        Some(trouble) if unreachable.len() == relays.len() => trouble.clone(),
        _ => {
            let detail = match refusals.first() {
                Some(refusal) if refusal.kind != TroubleKind::EmptyReply => return refusal.clone(),
                _ => "no server opened a session: the ensemble may have no quorum",
            };
            Trouble::new(TroubleKind::NoAnswer, detail)
        }
    }
}
