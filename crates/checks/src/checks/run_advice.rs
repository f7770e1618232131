//! The advice that takes the place of fixes which would work against an unfinished run.

use super::quorum::unfinished_run::advise_to_end_run;
use crate::advice::Advice;
use crate::facts::CommonFacts;
use crate::quorum::assess_quorum;

const WAIT_FOR_RESTART: &str = "A restart is running, and starts each member that it stops: wait for its end. If it was interrupted, \
                                continue it with `quorate recover resume`.";

pub struct RunAdvice {
    /// A member that a recovery has stopped would serve old data beside the new, so no other fix is safe.
    of_recovery: Option<Advice>,
    /// The advice for the one member that upkeep has stopped.
    of_upkeep: Option<Advice>,
}

impl RunAdvice {
    /// `is_restarting`: whether a restart holds the lock of upkeep.
    pub fn new(facts: &CommonFacts, is_restarting: bool) -> RunAdvice {
        let (runs, quorum) = (facts.list_open_runs(), assess_quorum(facts));
        let mut missing = facts.voters().filter(|voter| !voter.reachable);
        let holding = missing.find_map(|voter| runs.iter().find(|run| run.stopped.contains(&voter.label())));
        let of_upkeep = is_restarting.then(|| Advice::from(WAIT_FOR_RESTART));
        // Without a quorum, and with a second member down, the usual fixes come first.
        let lacks_one = quorum.state.is_serving() && quorum.serving + 1 == quorum.voters;
        RunAdvice {
            of_recovery: runs.iter().find(|run| run.is_recovery).map(|run| advise_to_end_run(run)),
            of_upkeep: of_upkeep.or_else(|| holding.map(|run| advise_to_end_run(run))).filter(|_| lacks_one),
        }
    }

    /// For a finding of this check, with this `cause` in its evidence. `None` if its own fix stays.
    pub fn find_replacement(&self, check: &str, cause: Option<&str>) -> Option<&Advice> {
        let is_only_stopped =
            check == "quorum-margin" || check == "start-failure" && cause == Some("stopped");
        self.of_recovery.as_ref().or(self.of_upkeep.as_ref().filter(|_| is_only_stopped))
    }
}
