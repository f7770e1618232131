//! A majority is lost for good, with the leader and with their disks; the cluster is recovered.

use super::Scenario;
use crate::drill::context::DrillContext;
use crate::drill::oracle::ClientWrite;
use crate::error::ErrorChain;

pub(super) const SCENARIO: Scenario = Scenario {
    slug: "stuck-quorum",
    about: "A majority is permanently lost, with the leader and its data. Expected: the cluster is recovered and no \
            acknowledged write is lost.",
    nodes: 3,
    needs: &[],
    run: Some(|drill, writes| Box::pin(run(drill, writes))),
};

async fn run(drill: &DrillContext<'_>, writes: &mut Vec<ClientWrite>) -> Result<(), ErrorChain> {
    let members = drill.members_leader_first().await?;
    let load = if drill.request.by_hand {
        let Some(load) = drill.lose_quorum_and_hand_over(&members).await? else { return Ok(()) };
        load
    } else {
        drill.lose_quorum_and_recover(&members).await?.0
    };
    drill.check_no_new_critical().await;
    drill.check_writes(load, drill.split_majority(&members).1, writes).await
}
