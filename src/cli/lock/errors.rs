//! Why a lock could not be taken or read, and what to do next.

use super::LockCluster;
use crate::backend::{ObserveOptions, Occasion, open_backend};
use crate::cli::Context;
use crate::facts::{BackendKind, ReasonKind, Trouble, TroubleKind};
use crate::failure::Failure;
use crate::lock::LockError;
use std::time::Duration;

const DIAGNOSIS_TIMEOUT: Duration = Duration::from_secs(2);

/// As [`describe_error`], for a cluster that may never have answered: its TLS settings can be wrong.
pub(in crate::cli) async fn diagnose_error(
    error: LockError,
    cluster: &LockCluster,
    context: &Context,
) -> Failure {
    let cause = match &error {
        LockError::Trouble(trouble) if is_vague(trouble.kind) => find_wrong_setting(cluster, context).await,
        _ => None,
    };
    describe_error(cause.map_or(error, LockError::Trouble), cluster)
}

/// What client libraries report if the server closes the connection.
fn is_vague(kind: TroubleKind) -> bool {
    use TroubleKind::{ConnectionReset, EmptyReply, Garbage, NoAnswer, TlsFailure};
    matches!(kind, ConnectionReset | EmptyReply | Garbage | NoAnswer | TlsFailure)
}

/// Asks as `quorate check` does. `None` if any endpoint answers.
async fn find_wrong_setting(cluster: &LockCluster, context: &Context) -> Option<Trouble> {
    let options = ObserveOptions {
        timeout: DIAGNOSIS_TIMEOUT,
        deep: false,
        for_checks: false,
        occasion: Occasion::Single,
        window: None,
        state_dir: None,
        now: context.now(),
    };
    let facts = open_backend(cluster.target.as_ref()?).ok()?.observe(&options).await;
    let troubles = facts.common.endpoints.iter().map(|endpoint| endpoint.reach.trouble());
    let troubles: Vec<&Trouble> = troubles.collect::<Option<_>>()?;
    troubles.into_iter().find(|trouble| is_about_settings(trouble.kind)).cloned()
}

fn is_about_settings(kind: TroubleKind) -> bool {
    use TroubleKind::{PlaintextOnTls, TlsOnPlaintext, WrongService};
    kind.is_about_certificate() || matches!(kind, PlaintextOnTls | TlsOnPlaintext | WrongService)
}

pub(in crate::cli) fn describe_error(error: LockError, cluster: &LockCluster) -> Failure {
    let trouble = match error {
        LockError::Lost(why) | LockError::Refused(why) => return Failure::refused(why),
        LockError::Trouble(trouble) => trouble,
    };
    let failure = Failure::failed(format!("{}: {trouble}", cluster.name));
    match trouble.kind {
        // It names its own cause and cure.
        TroubleKind::Unauthenticated if trouble.detail.is(ReasonKind::KerberosFailed) => failure,
        TroubleKind::Unauthenticated => failure.hint("check the user and its password, token or certificate"),
        TroubleKind::PermissionDenied if cluster.system == "kubernetes" => {
            failure.hint("the user must be allowed to get, list, create and update leases (coordination.k8s.io) in this namespace")
        }
        TroubleKind::PermissionDenied if may_be_wrong_password(cluster) => failure
            .hint("check the password: ZooKeeper reports a wrong one of the scheme digest in the same way. For SASL, give --jaas-file")
            .hint("the user must be allowed to read and write below NAME/ and to read below quorate.lock/, for `quorate elect` also to write there"),
        TroubleKind::PermissionDenied => failure.hint(
            "the user must be allowed to read and write below NAME/ and to read below quorate.lock/, for `quorate elect` also to write there",
        ),
        _ if suggests_lost_quorum(&trouble) => {
            let message = format!("{}: has the cluster lost its quorum?", failure);
            cluster.add_check_hint(failure.with_error(message))
        }
        _ => cluster.add_check_hint(failure),
    }
}

/// Other errors of a server name their own cause.
fn suggests_lost_quorum(trouble: &Trouble) -> bool {
    let mentions = |words: &str| trouble.detail.as_str().contains(words);
    match trouble.kind {
        TroubleKind::NoAnswer => !trouble.detail.is(ReasonKind::LoginUnanswered),
        TroubleKind::ServerError => (mentions("leader") || mentions("timed out")) && !mentions("quorum"),
        _ => false,
    }
}

/// Whether a denied request can mean a wrong password.
fn may_be_wrong_password(cluster: &LockCluster) -> bool {
    match cluster.backend() {
        Some(BackendKind::Zookeeper) => true,
        Some(BackendKind::Etcd | BackendKind::Consul | BackendKind::Vault) | None => false,
    }
}
