//! Whether authentication is on, found without a proposal. AuthStatus is not called: it goes through raft, and before 3.7
//! needs a login itself.

use super::http_pages::explain_missing_page;
use super::response::MemberStatus;
use super::{Etcd, connect, parse};
use crate::facts::{Observed, Trouble, TroubleKind};
use crate::transport::Deadline;
use crate::transport::http::HttpClient;
use etcd_client::{Client, GetOptions};
use std::sync::Arc;

/// By one member. A serializable read without credentials needs no quorum: it is served when authentication is off
/// and refused with "user name is empty" when it is on (server/etcdserver/v3_server.go `Range`, auth/store.go).
pub(super) async fn is_auth_enabled(
    etcd: &Etcd,
    status: &MemberStatus,
    http: Option<&HttpClient>,
    deadline: Deadline,
) -> Observed<bool> {
    if status.logged_in || is_login_required(status) {
        return Observed::Known(true);
    }
    let client = match status.require_client() {
        Ok(client) => client,
        Err(why) => return Observed::unknown(why),
    };
    let probe = async || {
        if etcd.connection.credentials.client_certificate().is_none() {
            return probe_auth(client, deadline).await;
        }
        // A client port that serves only gRPC has its gateway at the address of the metrics.
        let client_url = status.address.url();
        let answer = probe_auth_through_gateway(&client_url, http, deadline).await;
        match etcd.declared_metrics_url(&status.address).filter(|_| answer.known().is_none()) {
            Some(url) => probe_auth_through_gateway(&url, http, deadline).await,
            None => answer,
        }
    };
    etcd.connection
        .reuse(&etcd.kept.auth, status.address.clone(), |answer| answer.known().is_some(), probe)
        .await
}

/// Whether the member refused a query because it came without a login.
fn is_login_required(status: &MemberStatus) -> bool {
    status.answer.as_ref().is_err_and(is_login_refusal)
        || status.members.as_ref().is_err_and(is_login_refusal)
}

pub(super) fn is_login_refusal(trouble: &Trouble) -> bool {
    matches!(trouble.kind, TroubleKind::Unauthenticated | TroubleKind::PermissionDenied)
}

/// `client` is not logged in.
pub(super) async fn probe_auth(client: &Client, deadline: Deadline) -> Observed<bool> {
    let mut kv = client.kv_client();
    let options = GetOptions::new().with_serializable().with_count_only();
    match connect::await_response(deadline, kv.get("health", Some(options))).await {
        Ok(_) => Observed::Known(false),
        Err(trouble) if is_login_refusal(&trouble) => Observed::Known(true),
        Err(trouble) => Observed::unknown(trouble),
    }
}

/// With a client certificate a read may be served as the user its CN names. etcd's JSON gateway never takes the
/// certificate as a login (auth/store.go `AuthInfoFromTLS`), so a read through it is anonymous.
pub(super) async fn probe_auth_through_gateway(
    url: &str,
    http: Option<&HttpClient>,
    deadline: Deadline,
) -> Observed<bool> {
    let Some(http) = http else { return Observed::unknown("no HTTP client") };
    let url = format!("{url}/v3/kv/range");
    let body = serde_json::json!({ "key": "aGVhbHRo", "serializable": true, "count_only": true });
    match http.post_json(&url, &body, deadline).await {
        Err(trouble) => Observed::unknown(explain_missing_page(trouble)),
        Ok(answer) if answer.status == 200 => Observed::Known(false),
        Ok(answer) if is_gateway_refusal(&String::from_utf8_lossy(&answer.body)) => Observed::Known(true),
        Ok(answer) => Observed::unknown(format!(
            "the JSON gateway answered with HTTP status {}: {}",
            answer.status,
            parse::parse_gateway_error(&answer.body)
        )),
    }
}

/// The gateway also refuses a certificate with a common name, but only while authentication is on (embed/serve.go
/// `accessController`): both prove it.
fn is_gateway_refusal(body: &str) -> bool {
    connect::is_login_error(body) || body.contains("CommonName of client sending a request against gateway")
}

/// The answer of the cluster: that of any member that gave one.
pub(super) fn merge_auth_enabled(
    answers: &[Observed<bool>],
    statuses: &[Arc<MemberStatus>],
) -> Observed<bool> {
    if statuses.iter().any(|status| is_login_required(status)) {
        return Observed::Known(true);
    }
    Observed::first_known(answers.iter().cloned(), "no member answered")
}
