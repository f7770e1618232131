//! Two members survive, and the data of the better one is damaged.

use super::Scenario;
use crate::drill::context::DrillContext;
use crate::drill::oracle::ClientWrite;
use crate::drill::recovery::NoRecovery;
use crate::error::ErrorChain;

use std::time::Duration;

const DAMAGED_COPY_NOT_USED: &str = "the damaged copy is not used for the new cluster";

/// Longer than a heartbeat interval: followers learn by heartbeat which entries are committed.
const SETTLE_TIME: Duration = Duration::from_millis(500);

pub(super) const SCENARIO: Scenario = Scenario {
    slug: "corrupt-survivor",
    about: "Two of five members are left, and the best copy of the data is damaged. Expected: the damaged copy is not \
            used.",
    nodes: 5,
    needs: &[],
    run: Some(|drill, writes| Box::pin(run(drill, writes))),
};

async fn run(drill: &DrillContext<'_>, writes: &mut Vec<ClientWrite>) -> Result<(), ErrorChain> {
    let members = drill.members_leader_first().await?;
    let (dead, left) = drill.split_majority(&members);
    let load = drill.start_writers(left).await?;
    // Both copies must contain all writes: the drill tests which copy is used, not which one is more recent.
    load.pause().await;
    tokio::time::sleep(SETTLE_TIME).await;
    let fault = drill.lose_quorum(dead).await?;
    load.resume();
    let best = drill.planned_seed(dead).await?;
    let member = drill.read_lab()?.find_member(&best)?.clone();
    let damage = drill.system.corrupt_data(&member)?;
    drill.log(&format!("damaged the data of {best}, the best copy: {damage}"));
    drill.timeline.add_event(&format!("the data of {best} is damaged"));
    match drill.recover(dead).await? {
        Ok(recovery) => {
            let used = format!("the data of {} was used", recovery.seed);
            drill.expect(DAMAGED_COPY_NOT_USED, recovery.seed != best, used);
            drill.check_recovery(&recovery, fault, &load).await;
        }
        // An operator would now remove the damaged copy and recover from the other one.
        Err(why) => {
            drill.expect(DAMAGED_COPY_NOT_USED, is_refused_for(&why, &best), why.to_string());
            drill.destroy_members(std::slice::from_ref(&best))?;
            drill.timeline.add_event(&format!("{best} is removed"));
            drill.wait_for_quorum_loss().await?;
            let lost = [dead, std::slice::from_ref(&best)].concat();
            drill.recover_and_wait(&lost, fault, &load).await?;
        }
    }
    let healthy: Vec<String> = left.iter().filter(|name| **name != best).cloned().collect();
    drill.check_no_new_critical().await;
    drill.check_writes(load, &healthy, writes).await
}

/// A plan was made just before the damage. A run that has stopped halfway may have used the damaged copy.
fn is_refused_for(outcome: &NoRecovery, damaged: &str) -> bool {
    match outcome {
        NoRecovery::Refused(why) => {
            why.split(|letter: char| !letter.is_alphanumeric()).any(|word| word == damaged)
        }
        NoRecovery::Stopped(_) => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_refusal_about_the_damaged_member_passes() {
        assert!(is_refused_for(&NoRecovery::Refused("the files of n4 are damaged".into()), "n4"));
        assert!(!is_refused_for(&NoRecovery::Refused("the host of n1 does not answer".into()), "n4"));
        assert!(!is_refused_for(&NoRecovery::Stopped("n4 has exited".into()), "n4"));
    }
}
