//! Finds standbys that receive no log. Such a server still passes requests on, and autopilot calls it healthy: both use a
//! connection that the standby opens, while the log needs one to its own cluster port.

use super::Vault;
use super::query::{Answer, LeaderPage};
use crate::facts::VaultState;
use crate::transport::Deadline;
use futures_util::future::join_all;
use std::time::Duration;

/// The active server sends an entry at once, so this is far more than a write to a disk takes.
const PATIENCE: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// It has its own time limit: a server that hangs may have used up that of the check.
pub(super) async fn mark_stalled(vault: &Vault, answers: &mut [Answer]) {
    let deadline = Deadline::after(2 * PATIENCE);
    let mut servers = answers.iter().filter_map(|answer| answer.server.as_ref().ok());
    let Some(active) = servers.find(|server| server.state == VaultState::Active).cloned() else { return };
    let watches = answers.iter_mut().map(async |answer| {
        let Ok(server) = &answer.server else { return };
        let follows = server.state == VaultState::Standby && server.cluster_id == active.cluster_id;
        // The committed index that Vault reports is the end of the server's own log.
        if let Some(end) = server.committed_index.filter(|end| follows && Some(*end) < active.applied_index) {
            answer.details.is_stalled = stays_at(vault, &server.endpoint, end, deadline).await;
        }
    });
    join_all(watches).await;
}

/// False also if it could not be watched for long enough.
async fn stays_at(vault: &Vault, endpoint: &str, end: u64, deadline: Deadline) -> bool {
    let Ok(api) = vault.open_api(endpoint) else { return false };
    let patience = Deadline::after(PATIENCE);
    loop {
        let is_last = patience.remaining().is_zero();
        let page = api.read_open::<LeaderPage>("sys/leader", deadline).await;
        let stays = page.is_ok_and(|page| page.raft_committed_index == Some(end));
        if is_last || !stays {
            return stays;
        }
        tokio::time::sleep(patience.poll_interval(POLL_INTERVAL)).await;
    }
}
