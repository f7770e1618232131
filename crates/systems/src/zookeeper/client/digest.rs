//! Whether a server that has counted digest mismatches still has other data than its leader.
//!
//! The counter keeps its value until the server restarts. It also counts a mismatch that passes, as when a server replays
//! transactions onto a snapshot that it received during writes (seen with 3.9.5). With other data, every transaction is a
//! mismatch.

use super::admin_server::AdminAddress;
use super::response::{ServerResponse, ServingState};
use super::{Zookeeper, connect, query};
use crate::backend::ObserveOptions;
use crate::facts::{DIGEST_MISMATCHES, Observed, ZookeeperMetrics};
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::http::HttpClient;

/// Opens a session, which is a transaction, and reads the counter again.
pub(super) async fn recheck_digest(
    zookeeper: &Zookeeper,
    server: &mut ServerResponse,
    page: AdminAddress,
    http: Option<&HttpClient>,
    options: &ObserveOptions,
    deadline: Deadline,
) {
    let Some(count) = count_mismatches(&server.metrics).filter(|count| *count > 0.0) else { return };
    let Some(before) = read_zxid(zookeeper, &server.address, deadline).await else { return };
    connect::query_session(zookeeper, &server.address, deadline).await;
    // A local session is no transaction.
    if read_zxid(zookeeper, &server.address, deadline).await.is_none_or(|after| after <= before) {
        return;
    }
    let first = server.metrics.clone();
    query::query_metrics_again(zookeeper, server, page, http, options, deadline).await;
    server.digest_matches_again = count_mismatches(&server.metrics) == Some(count);
    server.metrics = first;
}

fn count_mismatches(metrics: &Observed<ZookeeperMetrics>) -> Option<f64> {
    metrics.known()?.numbers.get(DIGEST_MISMATCHES).copied()
}

async fn read_zxid(zookeeper: &Zookeeper, address: &Address, deadline: Deadline) -> Option<u64> {
    match query::query_srvr(zookeeper, address, deadline).await {
        Ok(ServingState::Serving(srvr)) => Some(srvr.zxid),
        _ => None,
    }
}
