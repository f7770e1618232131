//! The steps that keep pods and containers from starting by themselves, and that end this. Pure.

use super::steps::path_exists;
use crate::host::volumes::ContainerHold;
use crate::plan::{AnyCondition, HoldContainers, LOCAL_HOST, Phase, StepList, Undo};

/// The hold of one run.
#[derive(Debug, Clone)]
pub struct PlannedHold {
    pub hold: ContainerHold,
    /// The plan's hosts that are these containers.
    pub hosts: Vec<String>,
    pub is_stateful_set: bool,
}

impl PlannedHold {
    /// The operation, and its effect.
    fn change(&self, holds: bool, record: &str) -> (HoldContainers, AnyCondition) {
        let record = self.hold.journal.join(format!("{record}.json"));
        let effect = path_exists(LOCAL_HOST, &record);
        let (hold, hosts) = (self.hold.clone(), self.hosts.clone());
        (HoldContainers { hold, holds, is_recovered: false, keeps_gate: false, hosts, record }, effect)
    }

    pub(crate) fn add_hold(&self, steps: &mut StepList, pre: Vec<AnyCondition>) {
        let (hold, effect) = self.change(true, "held");
        let (release, released) = self.change(false, "hold-undone");
        steps.add("hold", Phase::Fence, LOCAL_HOST, hold, |step| {
            step.what = match self.is_stateful_set {
                true => {
                    "Give the StatefulSet a scheduling gate, the strategy OnDelete, and the mark of this run"
                        .into()
                }
                false => "Clear the restart policies of the containers".into(),
            };
            step.why = "A member that is stopped then stays so. None is stopped by this.".into();
            step.pre = pre;
            step.effect = vec![effect];
            step.undo = Undo::by(release, Vec::new(), released);
        });
    }

    pub(crate) fn add_release(&self, steps: &mut StepList) {
        let (mut release, effect) = self.change(false, "released");
        release.is_recovered = true;
        let (hold, held) = self.change(true, "release-undone");
        steps.add("release", Phase::Finish, LOCAL_HOST, release, |step| {
            step.what = match self.is_stateful_set {
                true => "Give the StatefulSet its own spec back".into(),
                false => "Give the containers their restart policies back".into(),
            };
            step.why = "No member restarts for that.".into();
            step.effect = vec![effect];
            step.undo = Undo::by(hold, Vec::new(), held);
        });
    }
}
