//! Requests to Consul. An answer counts only in the shape that Consul gives it: a gateway can answer with any status.

use super::{ConsulLocks, LockError, REQUEST_TIMEOUT, StoredKey, WATCH_TIME};
use crate::consul::client::{
    ServerConnection, is_consul_response, is_missing_key, parse_json, require_success,
};
use crate::facts::{Trouble, TroubleKind};
use crate::lock::gateway::{RetryAfter, describe_gateway_answer, describe_rate_limit};
use crate::lock::repeat::repeat;
use crate::target::LockScope;
use crate::transport::Deadline;
use crate::transport::http::HttpResponse;
use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::{Value, json};

/// As `consul lock` does. A recovery raises the epoch of the tokens in the default namespace, so it is read there.
fn add_scope(path: &str, scope: &LockScope) -> String {
    let mut path = path.to_owned();
    let is_epoch = path.starts_with(&format!("kv/{}/epoch", crate::lock::OWN_PREFIX));
    for (key, value) in [("ns", &scope.namespace), ("partition", &scope.partition)] {
        if let Some(value) = value {
            let value = if is_epoch { "default" } else { value };
            let value = percent_encoding::utf8_percent_encode(value, percent_encoding::NON_ALPHANUMERIC);
            path = format!("{path}{}{key}={value}", if path.contains('?') { '&' } else { '?' });
        }
    }
    path
}

impl ConsulLocks {
    /// A PUT if there is a body.
    async fn send<T>(
        &self,
        path: &str,
        body: Option<&[u8]>,
        read: fn(HttpResponse) -> Result<T, LockError>,
        deadline: Deadline,
    ) -> Result<T, LockError> {
        let retry = RetryAfter::default();
        let ask = async |at: usize, deadline: Deadline| {
            let answer = self.send_to(at, path, body, deadline).await?;
            retry.note(&answer);
            read(answer)
        };
        let ask_each = async || {
            let outcome = self.failover.run(deadline, &ask).await;
            if outcome.is_err() && body.is_none() {
                self.had_outage.set(true);
            }
            outcome
        };
        repeat(deadline, |trouble| retry.pause_after(trouble), ask_each).await
    }

    async fn send_to(
        &self,
        at: usize,
        path: &str,
        body: Option<&[u8]>,
        deadline: Deadline,
    ) -> Result<HttpResponse, Trouble> {
        let server = ServerConnection::open(&self.consul, &self.endpoints[at])?;
        let path = &add_scope(path, &self.scope);
        match body {
            Some(body) => server.api().put(path, body, deadline).await,
            None => server.api().get(path, deadline).await,
        }
    }

    pub(super) async fn put<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &[u8],
        deadline: Deadline,
    ) -> Result<T, LockError> {
        self.send(path, Some(body), read_json, deadline).await
    }

    /// Keys and the index of the answer.
    pub(super) async fn get<T: DeserializeOwned>(
        &self,
        path: &str,
        deadline: Deadline,
    ) -> Result<(Vec<T>, u64), LockError> {
        self.send(path, None, read_keys, deadline).await
    }

    pub(super) async fn has_leader(&self, deadline: Deadline) -> Result<bool, LockError> {
        Ok(!self.send("status/leader", None, read_json::<String>, deadline).await?.is_empty())
    }

    /// A quorum confirms it.
    pub(super) async fn read_key(
        &self,
        key: &str,
        deadline: Deadline,
    ) -> Result<Option<StoredKey>, LockError> {
        Ok(self.get(&format!("kv/{key}?consistent"), deadline).await?.0.pop())
    }

    /// The key, when it has changed after `index` or after some time.
    pub(super) async fn watch_key(
        &self,
        key: &str,
        index: u64,
    ) -> Result<(Option<StoredKey>, u64), LockError> {
        let path = format!("kv/{key}?consistent&index={index}&wait={}s", WATCH_TIME.as_secs());
        // The share of one endpoint is too short for a request that waits.
        let get = async |at: usize, _| {
            read_keys(self.send_to(at, &path, None, Deadline::after(WATCH_TIME + REQUEST_TIMEOUT)).await?)
        };
        let watch = self.failover.run(Deadline::after(REQUEST_TIMEOUT), get);
        let (mut found, index) =
            self.failover.until_moved(watch).await.inspect_err(|_| self.had_outage.set(true))?;
        Ok((found.pop(), index))
    }

    pub(super) async fn renew_session(&self, session: &str, deadline: Deadline) -> Result<(), LockError> {
        self.send(&format!("session/renew/{session}"), Some(b""), read_renewal, deadline).await
    }

    /// Whether all of it was done.
    pub(super) async fn transact(&self, operations: Value, deadline: Deadline) -> Result<bool, LockError> {
        self.send("txn", Some(operations.to_string().as_bytes()), read_transaction, deadline).await
    }

    /// Whether it was done; it is not if the session does not hold the key.
    pub(super) async fn transact_if_held(
        &self,
        key: &str,
        session: &str,
        operation: Value,
        deadline: Deadline,
    ) -> Result<bool, LockError> {
        let held = json!({ "KV": { "Verb": "check-session", "Key": key, "Session": session } });
        self.transact(Value::from(vec![held, operation]), deadline).await
    }
}

fn read_json<T: DeserializeOwned>(answer: HttpResponse) -> Result<T, LockError> {
    let text = String::from_utf8_lossy(&answer.body);
    match answer.status {
        200 => match parse_json(&answer.body, "the answer") {
            Err(_) if !is_consul_response(&answer) => Err(describe_gateway_answer(&answer, "Consul").into()),
            parsed => Ok(parsed?),
        },
        429 => Err(describe_rate_limit(&text).into()),
        _ if text.contains("Invalid Session TTL") => Err(LockError::Refused(
            "a session of Consul lasts at least 10 s (`session_ttl_min` of its servers) and at most 24 h: change --ttl".into(),
        )),
        404.. if !is_consul_response(&answer) => Err(describe_gateway_answer(&answer, "Consul").into()),
        _ => Ok(parse_json(&require_success(answer)?.body, "the answer")?),
    }
}

fn read_keys<T: DeserializeOwned>(answer: HttpResponse) -> Result<(Vec<T>, u64), LockError> {
    let index = answer.header("x-consul-index").and_then(|index| index.parse().ok()).unwrap_or(0);
    Ok((if is_missing_key(&answer) { Vec::new() } else { read_json(answer)? }, index))
}

fn read_renewal(answer: HttpResponse) -> Result<(), LockError> {
    if answer.status == 404 && answer.body.starts_with(b"Session id ") {
        return Err(LockError::Lost("its session has expired or was destroyed".into()));
    }
    read_json::<Vec<IgnoredAny>>(answer).map(drop)
}

#[derive(Deserialize)]
struct TransactionAnswer {
    /// `null` after a success, but never missing.
    #[serde(rename = "Errors", deserialize_with = "Option::deserialize")]
    errors: Option<Vec<TransactionError>>,
}

#[derive(Deserialize)]
struct TransactionError {
    #[serde(rename = "What")]
    reason: String,
}

/// A transaction has status 409 if the key has changed, and also if the token does not allow it.
fn read_transaction(answer: HttpResponse) -> Result<bool, LockError> {
    let conflict =
        serde_json::from_slice::<TransactionAnswer>(&answer.body).ok().filter(|_| answer.status == 409);
    let Some(conflict) = conflict else { return read_json::<TransactionAnswer>(answer).map(|_| true) };
    match conflict.errors.into_iter().flatten().find(|error| error.reason.contains("Permission denied")) {
        Some(denied) => Err(Trouble::new(TroubleKind::PermissionDenied, denied.reason).into()),
        None => Ok(false),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lock::gateway::tests::answer;

    const CONSUL: [(&str, &str); 1] = [("x-consul-default-acl-policy", "allow")];

    #[test]
    fn a_denied_transaction_is_not_a_lost_lock() {
        let conflict = |why: &str| {
            let body = json!({ "Results": null, "Errors": [{ "OpIndex": 1, "What": why }] });
            read_transaction(answer(409, &CONSUL, &body.to_string()))
        };
        let lost = "failed session check for key \"a/.lock\", current session \"b\" does not match";
        assert_eq!(conflict(lost), Ok(false));
        let denied = "Permission denied: token with AccessorID 'c' lacks permission 'key:write' on \"d\"";
        assert!(conflict(denied).is_err_and(|error| error.is_final()));
    }

    #[test]
    fn only_consul_says_that_a_lock_is_lost_or_renewed() {
        let gone = read_renewal(answer(404, &CONSUL, "Session id 'a' not found"));
        assert!(matches!(gone, Err(LockError::Lost(_))), "{gone:?}");
        assert_eq!(read_keys::<String>(answer(404, &CONSUL, "")), Ok((Vec::new(), 0)));
        for status in [200, 404, 409, 429, 500, 502, 503, 504] {
            for body in ["", "default backend - 404", "<html>", "{}"] {
                let gateway = || answer(status, &[], body);
                let errors = [
                    read_renewal(gateway()).err(),
                    read_keys::<StoredKey>(gateway()).err(),
                    read_transaction(gateway()).err(),
                    read_json::<bool>(gateway()).err(),
                ];
                for error in errors {
                    let is_named =
                        |error: &LockError| error.to_string().contains(&format!("HTTP status {status}"));
                    assert!(
                        error.as_ref().is_some_and(|error| error.is_temporary() && is_named(error)),
                        "{error:?}"
                    );
                }
            }
        }
    }
}
