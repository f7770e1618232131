//! The queries to one address. A query that fails costs only its own fact.

use super::connect::{self, await_response};
use super::response::{MemberDetails, MemberStatus};
use super::{Etcd, EtcdError, auth, http_pages, parse, parse_address};
use crate::backend::ObserveOptions;
use crate::backend::membership::ListedMembers;
use crate::backend::quorum_read::{
    self, FailedRead, await_quorum_read, record_other_refusal, retry_refused_read,
};
use crate::backend::refused_connection::retry_if_refused;
use crate::diagnostic;
use crate::facts::{EndpointOrigin, EtcdStatus, Facts, Observed, QuorumRead, Reason, Trouble, TroubleKind};
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::credentials::is_withheld;
use crate::transport::diagnose::ETCD;
use crate::transport::http::HttpClient;
use etcd_client::{Client, GetOptions};
use std::cell::Cell;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// How long a login may take if the status was served without one: on a cluster without a quorum it never succeeds.
const LOGIN_GRACE: Duration = Duration::from_millis(500);

const LOGIN_NEEDED: &str = "authentication is on: log in with --user and --password-file";

const NO_LOGIN_AT_LEARNER: &str = "authentication is on, and a learner takes no login";

fn is_learner_refusal(trouble: &Trouble) -> bool {
    EtcdError::NotForLearner.is_cause_of(trouble)
}

/// One address with its client: all queries share one connection.
pub(super) struct MemberConnection {
    pub(super) address: Address,
    pub(super) origin: EndpointOrigin,
    client: Result<Arc<Client>, Trouble>,
}

impl MemberConnection {
    /// Does not dial yet, but waits for its route.
    pub(super) async fn open(
        etcd: &Etcd,
        address: Address,
        origin: EndpointOrigin,
        deadline: Deadline,
    ) -> MemberConnection {
        let client = etcd.open_observer(&address, deadline).await;
        MemberConnection { address, origin, client }
    }

    pub(super) async fn read_quorum(&self, deadline: Deadline) -> Observed<QuorumRead> {
        match &self.client {
            Ok(client) => retry_quorum_read(client, Deadline::after(Duration::ZERO), deadline).await,
            Err(trouble) => Observed::unknown(trouble),
        }
    }
}

/// What the status queries found, for the other queries that are still running.
#[derive(Clone, Default)]
pub(super) struct QueryProgress {
    /// A client that may send further queries; `Some(None)` if the address did not answer.
    client: Option<Option<Arc<Client>>>,
    /// Whether too few voters answer for any quorum.
    pub(super) hopeless: bool,
}

impl QueryProgress {
    pub(super) fn on_status(&mut self, status: &MemberStatus) {
        self.client = Some(status.client.clone());
    }
}

pub(super) async fn query_status(
    etcd: &Etcd,
    connection: &MemberConnection,
    http: Option<&HttpClient>,
    deadline: Deadline,
) -> MemberStatus {
    let began = Deadline::after(Duration::ZERO);
    let MemberConnection { address, origin, client } = connection;
    let failed = |trouble, ms| MemberStatus::failed(address.clone(), *origin, trouble, ms);
    let mut logged_in = false;
    let mut client = match client {
        Ok(client) => client.clone(),
        Err(trouble) => return failed(trouble.clone(), began.elapsed_ms()),
    };
    let is_defragmenting = Cell::new(false);
    let (mut answer, mut members) = tokio::select! {
        answers = fetch_status_and_members(&client, deadline) => answers,
        never = watch_for_defragmentation(etcd, address, http, deadline, &is_defragmenting) => match never {},
    };
    if is_defragmenting.get() && answer.as_ref().is_err_and(|trouble| trouble.kind == TroubleKind::NoAnswer) {
        return failed(Trouble::defragmenting(), began.elapsed_ms());
    }
    let unauthenticated = |trouble: &Trouble| trouble.kind == TroubleKind::Unauthenticated;
    let wants_login =
        answer.as_ref().is_err_and(unauthenticated) || members.as_ref().is_err_and(unauthenticated);
    let mut withheld = etcd.connection.credentials.withheld_reason(address).filter(|_| wants_login);
    let mut login_refused = None;
    let mut is_learner = false;
    if wants_login && withheld.is_none() && etcd.connection.credentials.has_login() {
        // The rest of the time is for the pages that need no login.
        let limit = deadline.limited_to(deadline.remaining().mul_f64(0.8));
        match etcd.log_observer_in(address, limit).await {
            Ok(new_client) => {
                client = new_client;
                logged_in = true;
                (answer, members) = fetch_status_and_members(&client, deadline).await;
            }
            // A learner takes no login. Its open pages tell how far it is.
            Err(trouble) if is_learner_refusal(&trouble) => is_learner = true,
            Err(trouble) => login_refused = Some(trouble),
        }
    }
    if wants_login && !logged_in {
        let needed = || {
            Trouble::new(
                TroubleKind::Unauthenticated,
                if is_learner { NO_LOGIN_AT_LEARNER } else { LOGIN_NEEDED },
            )
        };
        let why = withheld.clone().or_else(|| login_refused.clone()).unwrap_or_else(needed);
        let explain = |trouble: Trouble| if unauthenticated(&trouble) { why.clone() } else { trouble };
        answer = answer.map_err(explain);
        members = members.map_err(explain);
    }
    let mut refused = None;
    if let (Err(trouble), Some(http)) = (&answer, http)
        && auth::is_login_refusal(trouble)
        && let Some(open) = http_pages::query_open_status(&address.url(), http, deadline).await
    {
        refused = Some(trouble.clone());
        answer = Ok(open);
    }
    let ms = began.elapsed_ms();
    if let Err(trouble) = answer {
        return failed(etcd.connection.refine_trouble(trouble, address, ETCD, deadline).await, ms);
    }
    if !logged_in && !wants_login {
        match login_if_auth_enabled(etcd, address, &client, deadline).await {
            Some(Ok(new_client)) => {
                client = new_client;
                logged_in = true;
            }
            Some(Err(trouble)) if is_withheld(&trouble) => withheld = Some(trouble),
            Some(Err(trouble)) if is_learner_refusal(&trouble) => {}
            Some(Err(trouble)) => login_refused = Some(trouble),
            None => {}
        }
    }
    let address = address.clone();
    let origin = *origin;
    let client = Some(client);
    MemberStatus { address, origin, ms, answer, members, client, logged_in, login_refused, withheld, refused }
}

/// Asks the metrics once the status is late: when its deadline has passed, there is no time for them.
async fn watch_for_defragmentation(
    etcd: &Etcd,
    address: &Address,
    http: Option<&HttpClient>,
    deadline: Deadline,
    is_defragmenting: &Cell<bool>,
) -> Infallible {
    diagnostic::pause(deadline.remaining() / 3).await;
    if let Some(http) = http {
        let activity = etcd.read_activity(address, http, deadline).await;
        is_defragmenting.set(activity.is_ok_and(|activity| activity.is_defragmenting));
    }
    std::future::pending().await
}

/// Before 3.4.42, Status and the member list are open to all, and only the other queries need the given login. `None` if
/// none is given, or none is needed.
async fn login_if_auth_enabled(
    etcd: &Etcd,
    address: &Address,
    client: &Client,
    deadline: Deadline,
) -> Option<Result<Arc<Client>, Trouble>> {
    if !etcd.connection.credentials.has_login() {
        return None;
    }
    if auth::probe_auth(client, deadline).await != Observed::Known(true) {
        return None;
    }
    let grace = etcd.connection.credentials.dialer.limit_probe(deadline, LOGIN_GRACE);
    Some(etcd.log_observer_in(address, grace).await)
}

type StatusAndMembers = (Result<EtcdStatus, Trouble>, Result<ListedMembers, Trouble>);

async fn fetch_status_and_members(client: &Client, deadline: Deadline) -> StatusAndMembers {
    // etcd-client always asks for the serializable list, which needs no quorum.
    let members = retry_if_refused(deadline, is_stream_refused, || async {
        let answer = await_response(deadline, client.cluster_client().member_list()).await;
        answer.and_then(|answer| parse::parse_members(&answer))
    });
    futures_util::future::join(fetch_status(client, deadline), members).await
}

/// The status request needs no quorum.
pub(super) async fn fetch_status(client: &Client, deadline: Deadline) -> Result<EtcdStatus, Trouble> {
    let status = retry_if_refused(deadline, is_stream_refused, || async {
        await_response(deadline, client.maintenance_client().status()).await
    });
    status.await.map(|answer| parse::parse_status(&answer))
}

/// Our own requests may be those that reached the limit.
fn is_stream_refused(trouble: &Trouble) -> bool {
    *trouble == connect::too_many_streams()
}

/// The quorum read and the HTTP pages, queried at the same time as the status and given up if that fails.
pub(super) async fn query_details(
    etcd: &Etcd,
    connection: &MemberConnection,
    http: Option<&HttpClient>,
    options: &ObserveOptions,
    deadline: Deadline,
    mut progress: watch::Receiver<QueryProgress>,
) -> MemberDetails {
    let url = connection.address.url();
    let Ok(client) = &connection.client else { return MemberDetails { url, ..MemberDetails::default() } };
    let mut status_progress = progress.clone();
    let metrics_url = etcd.declared_metrics_url(&connection.address);
    let queries = futures_util::future::join(
        read_then_fetch_status(client, &url, http, deadline, &mut progress),
        http_pages::query_pages(&url, metrics_url, http, options, deadline),
    );
    tokio::select! {
        ((read, status_again), pages) = queries => {
            MemberDetails { status_again, read, url: url.clone(), ..pages }
        }
        _ = status_progress.wait_for(|progress| matches!(progress.client, Some(None))) => {
            MemberDetails { url: url.clone(), ..MemberDetails::default() }
        }
    }
}

/// The quorum read, then Status again, by the client that the status queries found to be allowed.
async fn read_then_fetch_status(
    client: &Client,
    url: &str,
    http: Option<&HttpClient>,
    deadline: Deadline,
    progress: &mut watch::Receiver<QueryProgress>,
) -> (Observed<QuorumRead>, Observed<EtcdStatus>) {
    let began = Deadline::after(Duration::ZERO);
    // The rest of the time is for the Status after it: it shows the result of an election.
    let read_deadline = deadline.limited_to(deadline.remaining().mul_f64(0.9));
    let mut quorum_progress = progress.clone();
    let lacks_quorum = async { quorum_progress.wait_for(|progress| progress.hopeless).await.is_ok() };
    let read = await_quorum_read(retry_quorum_read(client, began, read_deadline), began, lacks_quorum).await;
    let allowed = match progress.wait_for(|progress| progress.client.is_some()).await {
        Ok(progress) => progress.client.clone().flatten(),
        Err(_) => None,
    };
    let Some(client) = allowed else { return (read, Observed::default()) };
    let mut again = fetch_status(&client, deadline).await;
    if let (Err(trouble), Some(http)) = (&again, http)
        && auth::is_login_refusal(trouble)
        && let Some(open) = http_pages::query_open_status(url, http, deadline).await
    {
        again = Ok(open);
    }
    (read, Observed::from_result(again))
}

pub(super) async fn repeat_slow_reads(etcd: &Etcd, facts: Facts, options: &ObserveOptions) -> Facts {
    let read = async |endpoint: &str, deadline| {
        let client = etcd.open_observer(&parse_address(endpoint).ok()?, deadline).await.ok()?;
        // The connection is opened by the first request.
        let _ = fetch_status(&client, deadline).await;
        match retry_quorum_read(&client, deadline, deadline).await {
            Observed::Known(QuorumRead::Served { ms }) => Some(ms),
            _ => None,
        }
    };
    quorum_read::repeat_slow_reads(facts, options, read).await
}

/// During an election, a server refuses with `leader changed` or `no leader`.
async fn retry_quorum_read(client: &Client, began: Deadline, deadline: Deadline) -> Observed<QuorumRead> {
    let read = || async {
        // The key that etcdctl's `endpoint health` reads: it need not exist.
        await_response(deadline, client.kv_client().get("health", Some(GetOptions::new().with_count_only())))
            .await
    };
    let is_temporary = |failed: &FailedRead| {
        failed.trouble.kind == TroubleKind::ServerError && !is_learner_refusal(&failed.trouble)
    };
    let FailedRead { trouble, took_ms, earlier_refusal } =
        match retry_refused_read(deadline, is_temporary, read).await {
            Ok(ms) => return Observed::Known(QuorumRead::Served { ms }),
            Err(failed) => failed,
        };
    let after_ms = began.elapsed_ms();
    match (trouble.kind, earlier_refusal) {
        // The server authorises a linearizable read only after the quorum confirmed it (etcd server/etcdserver/
        // v3_server.go Range): a refusal for lack of permission proves that a quorum answered.
        (TroubleKind::PermissionDenied | TroubleKind::Unauthenticated, _) => {
            Observed::Known(QuorumRead::Served { ms: took_ms })
        }
        (TroubleKind::ServerError, _) => judge_refusal(trouble.detail, after_ms),
        (_, Some(why)) => judge_refusal(why, after_ms),
        (_, None) => Observed::Known(QuorumRead::Failed { why: trouble.into(), after_ms, refused: false }),
    }
}

/// By the words of api/v3rpc/rpctypes/error.go. Only the server's own timeout shows that it has waited for a quorum in vain.
pub(super) fn judge_refusal(why: Reason, after_ms: f64) -> Observed<QuorumRead> {
    let has = |words: &[&str]| words.iter().any(|words| why.as_str().contains(words));
    let refused = match () {
        () if has(&[
            "leader changed",
            "no leader",
            "server stopped",
            "context deadline",
            "context canceled",
        ]) =>
        {
            false
        }
        () if has(&["request timed out", "not supported for learner"]) => true,
        () => return record_other_refusal(why.as_str()),
    };
    Observed::Known(QuorumRead::Failed { why, after_ms, refused })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::ReasonKind;

    #[test]
    fn only_a_timeout_of_the_server_speaks_against_the_quorum() {
        let judge = |words: &str| judge_refusal(format!("etcdserver: {words}").into(), 1.0);
        assert!(matches!(judge("request timed out").known(), Some(QuorumRead::Failed { refused: true, .. })));
        assert!(matches!(judge("no leader").known(), Some(QuorumRead::Failed { refused: false, .. })));
        for words in ["too many requests", "corrupt cluster", "an error of a later version"] {
            let read = judge(words);
            assert!(
                read.reason()
                    .is_some_and(|why| why.is(ReasonKind::RefusesRequests) && why.as_str().ends_with(words)),
                "{read:?}"
            );
        }
    }
}
