//! The ticket for a server. All sessions of a process share the tickets, and renew them after two thirds of their life.

use super::error::KerberosError;
use super::kdcs::{Kdcs, request_ticket};
use super::sources::{Identity, parse_principal, read_identity, read_settings};
use crate::diagnostic::Activity;
use crate::facts::Trouble;
use crate::target::KerberosLogin;
use crate::transport::Deadline;
use futures_util::FutureExt;
use krb5::{Krb5Conf, Principal};
use std::collections::BTreeMap;
use std::net::ToSocketAddrs;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

pub(in crate::zookeeper::client) use krb5::Credentials as Ticket;

/// What Java's client takes unless `zookeeper.sasl.client.username` is set.
const SERVER_PRINCIPAL: &str = "zookeeper/_HOST";
/// So long, a refusal is not asked for again: a KDC may lock a principal after a few wrong keys.
const REFUSAL_LIFETIME: Duration = Duration::from_secs(10);
/// While the old ticket is valid, a session waits no longer for a new one.
const RENEWAL_PATIENCE: Duration = Duration::from_millis(500);
const BACKGROUND_TIMEOUT: Duration = Duration::from_secs(30);
const SHORTEST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(600);

/// `serve` reads its settings again for each probe, and a renewed ticket is in no file.
static LOGINS: Mutex<BTreeMap<KerberosLogin, Arc<tokio::sync::Mutex<KeptTickets>>>> =
    Mutex::new(BTreeMap::new());

#[derive(Default)]
struct KeptTickets {
    granting: Option<Ticket>,
    /// The KDCs of the last successful request, in their order.
    kdcs: Option<Kdcs>,
    /// The tickets, by the host of the server.
    tickets: BTreeMap<String, Ticket>,
    refusal: Option<(Deadline, KerberosError)>,
}

#[expect(
    clippy::disallowed_methods,
    reason = "tickets expire by the wall clock, and enter no plan or report"
)]
fn count_remaining(ticket: &Ticket) -> Duration {
    let end = UNIX_EPOCH + Duration::from_secs(ticket.endtime.max(0).unsigned_abs());
    end.duration_since(SystemTime::now()).unwrap_or_default()
}

fn is_aging(ticket: &Ticket) -> bool {
    count_remaining(ticket)
        <= Duration::from_secs(ticket.endtime.abs_diff(ticket.starttime.unwrap_or(ticket.authtime))) / 3
}

pub(in crate::zookeeper::client) async fn fetch_ticket(
    login: &KerberosLogin,
    host: &str,
    deadline: Deadline,
) -> Result<Ticket, Trouble> {
    // Otherwise the library's futures would be part of the type of every future that opens a session.
    renew_within(login, host, deadline, RENEWAL_PATIENCE).boxed().await
}

/// Never returns. A session needs a ticket only when it connects again, but an expired ticket of `kinit` cannot be renewed.
pub(in crate::zookeeper::client) async fn keep_ticket_fresh(login: &KerberosLogin, host: &str) {
    let mut pause = SHORTEST_PAUSE;
    loop {
        tokio::time::sleep(pause).await;
        pause = match renew_within(login, host, Deadline::after(BACKGROUND_TIMEOUT), BACKGROUND_TIMEOUT).await
        {
            Ok(ticket) => (count_remaining(&ticket) / 5).clamp(SHORTEST_PAUSE, LONGEST_PAUSE),
            Err(_) => (pause * 2).clamp(REFUSAL_LIFETIME, LONGEST_PAUSE),
        };
    }
}

/// `patience` is for a new ticket while the old one is still valid.
async fn renew_within(
    login: &KerberosLogin,
    host: &str,
    deadline: Deadline,
    patience: Duration,
) -> Result<Ticket, Trouble> {
    let kept =
        LOGINS.lock().unwrap_or_else(PoisonError::into_inner).entry(login.clone()).or_default().clone();
    let mut kept = deadline.run(kept.lock()).await.ok_or(KerberosError::SilentKdc)?;
    let valid = kept.tickets.get(host).filter(|ticket| !count_remaining(ticket).is_zero()).cloned();
    if let Some(young) = valid.as_ref().filter(|ticket| !is_aging(ticket)) {
        return Ok(young.clone());
    }
    let deadline = if valid.is_some() { deadline.limited_to(patience) } else { deadline };
    let activity = Activity::begin(|| format!("request Kerberos ticket for {host}"));
    let requested =
        deadline.run(kept.request_ticket(login, host)).await.unwrap_or(Err(KerberosError::SilentKdc));
    activity.end_with(requested).or_else(|error| valid.ok_or_else(|| error.into()))
}

impl KeptTickets {
    async fn request_ticket(&mut self, login: &KerberosLogin, host: &str) -> Result<Ticket, KerberosError> {
        if let Some((_, refusal)) = self.refusal.as_ref().filter(|(until, _)| !until.remaining().is_zero()) {
            return Err(refusal.clone());
        }
        let settings = read_settings(&login.settings_files)?;
        let requested = match self.log_in(login, &settings).await {
            Ok((mut kdcs, granting)) => {
                let ticket = request_for_server(&mut kdcs, &granting, &settings, login, host).await;
                self.kdcs = ticket.is_ok().then_some(kdcs);
                ticket
            }
            Err(error) => Err(error),
        };
        match &requested {
            Ok(ticket) => drop(self.tickets.insert(host.to_owned(), ticket.clone())),
            Err(error @ (KerberosError::OldKey(_) | KerberosError::Locked(_))) => {
                self.refusal = Some((Deadline::after(REFUSAL_LIFETIME), error.clone()));
            }
            Err(_) => {}
        }
        requested
    }

    /// Returns a valid ticket-granting ticket. The files are read again, because a keytab is replaced, and `kinit` is run again.
    async fn log_in(
        &mut self,
        login: &KerberosLogin,
        settings: &Krb5Conf,
    ) -> Result<(Kdcs, Ticket), KerberosError> {
        if let Some(young) = self.granting.as_ref().filter(|ticket| !is_aging(ticket)) {
            let kdcs = match self.kdcs.take() {
                Some(kept) => kept,
                None => Kdcs::find(settings, &young.client.realm).await?,
            };
            return Ok((kdcs, young.clone()));
        }
        let (kdc, ticket) = match read_identity(login, settings)? {
            Identity::Keytab(client, keytab) => {
                let (mut kdc, client, keytab) =
                    (Kdcs::find(settings, &client.realm).await?, &client, &keytab);
                let ticket = kdc.ask(|kdc| async move { kdc.login_with_keytab(client, keytab).await }).await;
                let explain =
                    |error| KerberosError::from_library(error, client, &Principal::krbtgt(&client.realm));
                (kdc, ticket.map_err(explain)?)
            }
            Identity::Ticket(cached) => {
                let newest =
                    self.granting.clone().filter(|kept| kept.endtime > cached.endtime).unwrap_or(cached);
                if count_remaining(&newest).is_zero() {
                    return Err(KerberosError::Expired(newest.client.to_string()));
                }
                let (mut kdc, old) = (Kdcs::find(settings, &newest.client.realm).await?, &newest);
                let is_due = is_aging(&newest) && newest.renew_till > Some(newest.endtime);
                // If that fails, the request for the server says why.
                let renewed =
                    if is_due { kdc.ask(|kdc| async move { kdc.renew(old).await }).await.ok() } else { None };
                (kdc, renewed.unwrap_or(newest))
            }
        };
        Ok((kdc, self.granting.insert(ticket).clone()))
    }
}

/// Tries the host as it was given, then its name in DNS, which Java's client takes.
async fn request_for_server(
    kdcs: &mut Kdcs,
    granting: &Ticket,
    settings: &Krb5Conf,
    login: &KerberosLogin,
    host: &str,
) -> Result<Ticket, KerberosError> {
    let pattern = login.server_principal.as_deref().unwrap_or(SERVER_PRINCIPAL);
    let mut request = async |host: String| {
        let realm = settings.host_realm(&host).unwrap_or(&granting.client.realm);
        let server = parse_principal(&pattern.replace("_HOST", &host), realm);
        let server = &server;
        let ticket = kdcs.ask(|kdc| request_ticket(kdc, settings, granting, server)).await;
        ticket.map_err(|error| KerberosError::from_library(error, &granting.client, server))
    };
    let first = request(host.to_ascii_lowercase()).await;
    if matches!(first, Err(KerberosError::UnknownServer(_)))
        && let Some(canonical) = find_canonical_name(host).await.filter(|canonical| canonical != host)
    {
        return request(canonical.to_ascii_lowercase()).await;
    }
    first
}

async fn find_canonical_name(host: &str) -> Option<String> {
    let place = (host.to_owned(), 0);
    let look_up = move || dns_lookup::lookup_addr(&place.to_socket_addrs().ok()?.next()?.ip()).ok();
    tokio::task::spawn_blocking(look_up).await.ok()?
}
