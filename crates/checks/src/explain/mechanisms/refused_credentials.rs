//! A client keeps using a token or a login that the servers do not accept.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::{Evidence, SignTotals};
use crate::explain::words::name_client;
use crate::facts::BackendKind;
use crate::facts::history::SignKind;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    evidence.find_harm(HarmKind::Credentials)?;
    let lines = evidence.add_up_signs(&[SignKind::BadCredentials, SignKind::Forbidden]);
    let client =
        lines.as_ref().and_then(SignTotals::find_culprit).map(|address| evidence.label_client(address));
    let count = |kind| evidence.add_up_signs(&[kind]).map_or(0, |lines| lines.count);
    let lacks_right = count(SignKind::Forbidden) > count(SignKind::BadCredentials)
        || evidence
            .activity
            .sum_requests()
            .iter()
            .any(|kind| kind.error.as_deref() == Some("PermissionDenied"));
    let (fault, aid, fix) = match evidence.backend {
        BackendKind::Etcd if lacks_right => (
            "lacks a permission",
            "Give its role those keys: `etcdctl role grant-permission`.",
            "Grant roles by prefix.",
        ),
        BackendKind::Etcd => (
            "uses a token or a password that is not valid",
            "Restart that client, so that it logs in again. If that does not help, check its password.",
            "Update its library, so that it renews its token. A simple token ends after --auth-token-ttl without use; --auth-token=jwt survives restarts.",
        ),
        BackendKind::Zookeeper => (
            "fails to log in",
            "Check its scheme, its password or keytab, and its clock.",
            "Load the same authProvider and JAAS file on every server.",
        ),
        BackendKind::Consul if lacks_right => (
            "lacks a permission",
            "`quorate diagnose -v` has the log line that names the permission. Add it to the token's policy.",
            "Give each agent and service a token of its own: requests without one use the anonymous token.",
        ),
        BackendKind::Consul => (
            "uses a token that is not valid",
            "Give it a current token; `quorate diagnose -v` has the error. After a restore or a new ACL bootstrap, the old tokens are gone.",
            "Replace a token in its clients before you delete it.",
        ),
        BackendKind::Vault => (
            "uses a token that has expired or lacks a permission",
            "Find the client and the path in the audit log (\"permission denied\"). Let it log in again, or correct its policy.",
            "Make it renew its token, or log in again before the maximum TTL.",
        ),
    };
    let explanation =
        Explanation::new("refused-credentials", format!("{} {fault}", name_client(client.as_ref())))
            .although(client.is_none().then(|| "The servers do not name one client.".to_owned()))
            .by_client(client);
    Some(explanation.explaining(HarmKind::Credentials, 0.9).advising(
        aid,
        fix,
        "The log of that client has the same refusals.",
    ))
}
