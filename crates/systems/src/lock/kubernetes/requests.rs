//! Requests to the API server. An answer counts only if it is a Lease or a Status object: a gateway can answer with any status.

use super::{KubernetesLocks, LockError};
use crate::facts::{Trouble, TroubleKind};
use crate::kubernetes::{Method, encode, parse_status};
use crate::lock::gateway::{RetryAfter, describe_gateway_answer, describe_rate_limit};
use crate::lock::repeat::repeat;
use crate::transport::Deadline;
use crate::transport::http::HttpResponse;
use serde_json::Value;

impl KubernetesLocks {
    fn path(&self, name: &str) -> String {
        format!("/apis/coordination.k8s.io/v1/namespaces/{}/leases{name}", encode(&self.namespace))
    }

    /// GETs without a body, POSTs a new Lease, PUTs one that has a version. Returns the status, too.
    pub(super) async fn request(
        &self,
        name: &str,
        lease: Option<&Value>,
        deadline: Deadline,
    ) -> Result<(u16, Value), LockError> {
        let retry = RetryAfter::default();
        let attempt = async || {
            let answer = self.send(name, lease, deadline).await?;
            retry.note(&answer);
            read_answer(&answer)
        };
        repeat(deadline, |trouble| retry.pause_after(trouble), attempt).await
    }

    async fn send(
        &self,
        name: &str,
        lease: Option<&Value>,
        deadline: Deadline,
    ) -> Result<HttpResponse, Trouble> {
        let (method, name) = match lease {
            None => (Method::GET, name),
            Some(lease) if lease["metadata"]["resourceVersion"].is_string() => (Method::PUT, name),
            Some(_) => (Method::POST, ""),
        };
        self.api.send(method, &self.path(name), lease, deadline).await
    }
}

/// The body stays JSON until its sender is known: the types accept any JSON object, also one from a gateway.
fn read_answer(answer: &HttpResponse) -> Result<(u16, Value), LockError> {
    let body: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
    let is_lease = body["metadata"]["resourceVersion"].is_string() || body["kind"] == "LeaseList";
    let message = body["message"].as_str().unwrap_or("no reason given").to_owned();
    let status = parse_status(&body);
    let subject = status.as_ref().and_then(|status| status.details.as_ref()?.kind.as_deref());
    let kind = match answer.status {
        200 | 201 if is_lease => return Ok((answer.status, body)),
        401 => TroubleKind::Unauthenticated,
        403 => TroubleKind::PermissionDenied,
        429 if body.is_object() => return Err(describe_rate_limit(&message).into()),
        429 => return Err(describe_rate_limit(&String::from_utf8_lossy(&answer.body)).into()),
        _ if status.is_none() => return Err(describe_gateway_answer(answer, "the API server").into()),
        404 if subject == Some("namespaces") => return Err(LockError::Refused(message)),
        // A gateway for several clusters can report in the same form that it misses the cluster.
        404 if subject == Some("leases") => return Ok((answer.status, body)),
        409 => return Ok((answer.status, body)),
        400 | 422 => return Err(LockError::Refused(message)),
        _ => TroubleKind::ServerError,
    };
    Err(Trouble::new(kind, format!("HTTP status {}: {message}", answer.status)).into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lock::gateway::tests::answer;

    #[test]
    fn only_the_api_server_says_that_a_lease_is_gone() {
        let missing = |kind: &str| format!(r#"{{"kind": "Status", "details": {{"kind": "{kind}"}}}}"#);
        assert!(matches!(read_answer(&answer(404, &[], &missing("leases"))), Ok((404, _))));
        assert!(
            read_answer(&answer(404, &[], &missing("clusters"))).is_err_and(|error| error.is_temporary())
        );
        for status in [200, 302, 400, 404, 409, 429, 500, 502, 503, 504] {
            for body in ["", "default backend - 404", "<html>", "{}"] {
                let error = read_answer(&answer(status, &[], body)).expect_err("it says nothing");
                assert!(
                    error.is_temporary() && error.to_string().contains(&format!("HTTP status {status}")),
                    "{error}"
                );
            }
        }
    }
}
