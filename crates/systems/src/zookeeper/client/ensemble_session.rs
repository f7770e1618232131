//! A session that outlives its server: the client moves it to another one.

use super::relay::{CLOSE_TIMEOUT, Relay, TICKET_TIME_SHARE};
use super::{Zookeeper, login};
use crate::backend::connection::Connection;
use crate::facts::{Trouble, TroubleKind};
use crate::transport::Deadline;
use std::time::Duration;
use zookeeper_client::Client;

/// Part of the session's timeout after which a silent server is left for the next.
const SILENCE_PARTS: u32 = 5;

/// A session with one of the target's endpoints at a time.
pub(crate) struct EnsembleSession {
    pub client: Client,
    relays: Vec<Relay>,
}

impl AsRef<Client> for EnsembleSession {
    fn as_ref(&self) -> &Client {
        &self.client
    }
}

impl EnsembleSession {
    /// With the target's login, if it has one. It works at `root`, or below.
    pub(crate) async fn open(
        zookeeper: &Zookeeper,
        root: &str,
        timeout: Duration,
        deadline: Deadline,
    ) -> Result<EnsembleSession, Trouble> {
        let Connection { addresses, credentials, .. } = &zookeeper.connection;
        let auth = addresses.first().and_then(|address| credentials.login_for(address));
        zookeeper.check_tickets(deadline.limited_to(deadline.remaining().mul_f64(TICKET_TIME_SHARE))).await?;
        login::open_session(auth, root, deadline, async |login| {
            let mut relays = Vec::with_capacity(addresses.len());
            for address in addresses {
                relays.push(Relay::open_on_demand(credentials, address, login.kerberos).await?);
            }
            let servers: Vec<String> = relays.iter().map(Relay::url).collect();
            let connector = Client::connector()
                .with_session_timeout(timeout)
                .with_connection_timeout(timeout / SILENCE_PARTS);
            match deadline.run(login.add_to(connector.with_fail_eagerly()).connect(&servers.join(","))).await
            {
                Some(Ok(client)) => Ok(EnsembleSession { client, relays }),
                Some(Err(error)) => {
                    Err(login.explain_refusal(&error).unwrap_or_else(|| explain_failure(&relays)))
                }
                None => Err(explain_failure(&relays)),
            }
        })
        .await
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
