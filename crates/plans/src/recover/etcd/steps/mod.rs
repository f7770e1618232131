//! The steps, in order. Each names what must be so before it, and an effect that stays so to the end of the plan.

mod data;
mod rejoin;
mod swap;

use super::{RecoveryChoice, Site, SnapshotMethod};
use crate::facts::Member;
use crate::plan::{LOCAL_HOST, Phase, Step, StepList};
use crate::recover::marks::{RecoveryClusterIds, add_begun_mark};
use crate::site::steps::{free_space, path_absent, path_exists};

/// Seconds that a server may take until it serves: a first start compacts what was restored.
const SERVE_TIMEOUT_S: u32 = 120;

pub(super) fn build_steps(chosen: &RecoveryChoice<'_>) -> Vec<Step> {
    let mut list = RecoverySteps { chosen, steps: StepList::default() };
    list.keep_evidence();
    let seed = &chosen.seed;
    let ids = RecoveryClusterIds { old: &chosen.cluster_id, new: &chosen.new_cluster_id };
    add_begun_mark(
        &mut list.steps,
        seed.site,
        &seed.member.label(),
        chosen.situation,
        ids,
        chosen.still_as_planned(),
    );
    list.keep_programs();
    if chosen.method == SnapshotMethod::Live {
        list.save_live_snapshot();
    }
    match chosen.situation.etcd.backup.as_ref().filter(|_| chosen.situation.replaces_data) {
        // The cluster serves until the new data is verified.
        Some(backup) => {
            list.copy_backup(backup);
            list.restore_snapshot();
            chosen.situation.save_present_data(&mut list.steps, chosen.common);
            list.fence_joiners();
            list.hold_server(chosen.seed.member, chosen.seed.site, "Its directory is renamed next.");
        }
        None => {
            list.fence_joiners();
            list.snapshot_stopped_server();
            list.restore_snapshot();
        }
    }
    list.swap_data();
    list.start_seed();
    for (member, site) in &chosen.joiners {
        list.rejoin_member(member, site);
    }
    list.finish_recovery();
    list.steps.0
}

struct RecoverySteps<'a> {
    chosen: &'a RecoveryChoice<'a>,
    steps: StepList,
}

impl RecoverySteps<'_> {
    fn keep_evidence(&mut self) {
        let c = self.chosen;
        let mut pre = c.still_as_planned();
        pre.extend(c.left_out_silent().filter(|_| c.destination.is_reshaped()));
        pre.push(free_space(LOCAL_HOST, &c.situation.run_dir, c.source().db_bytes() * 2));
        self.steps.keep_evidence(&c.evidence_dir(), "snapshots and records", pre);
    }

    fn keep_programs(&mut self) {
        for copy in &self.chosen.kept_programs {
            let name = copy.from.file_name().unwrap_or_default().display().to_string();
            self.steps.add(&format!("keep-{name}"), Phase::Evidence, &copy.host, copy.clone(), |step| {
                step.what = format!("Copy {name} from the image of its container to {}", copy.to.display());
                step.why = "The image may be deleted while the container is stopped.".into();
                step.pre = vec![path_absent(&copy.host, &copy.to)];
                step.effect = vec![path_exists(&copy.host, &copy.to)];
            });
        }
    }

    fn fence_joiners(&mut self) {
        let c = self.chosen;
        for (member, site) in c.joiners.iter().chain(&c.held) {
            self.hold_server(
                member,
                site,
                "An old member that starts again would serve clients and change the old \
                                            data.",
            );
        }
    }

    /// Stops a server and keeps it from starting.
    pub(super) fn hold_server(&mut self, member: &Member, site: &Site, why: &str) {
        let c = self.chosen;
        let record = c.record_path(&format!("fenced-{}", member.label()));
        self.steps.hold_server(&member.label(), site, Some(record), |step| {
            step.why = why.to_owned();
            step.pre = c.still_as_planned();
            step.effect.extend(c.old_server_gone(member, site));
        });
    }
}

#[cfg(test)]
mod tests {
    use crate::plan::{AnyOperation, EtcdOperation};
    use crate::recover::planner::build_plan;
    use crate::recover::testing::sample_situation;
    use std::path::Path;

    #[test]
    fn programs_of_an_image_are_copied_before_a_server_is_stopped() {
        let mut situation = sample_situation();
        let site = situation.sites.get_mut("n1").expect("a site");
        site.image_programs = site.etcd.tool.known().map(|(tool, _)| tool.clone()).into_iter().collect();
        let plan = build_plan(&situation).expect("a plan");
        let find =
            |what: &dyn Fn(&AnyOperation) -> bool| plan.steps.iter().position(|step| what(&step.action));
        let copy = Path::new("/data/n1.quorate-r1.etcdutl");
        let copied = find(&|action| matches!(action, AnyOperation::CopyTree(tree) if tree.to == copy));
        let stopped = find(&|action| matches!(action, AnyOperation::StopService(_)));
        assert!(copied.expect("it is copied") < stopped.expect("one is stopped"));
        let uses = |action: &AnyOperation| matches!(action, AnyOperation::Etcd(EtcdOperation::Restore(r)) if r.tool == copy);
        assert!(find(&uses).is_some(), "the copy is used");
    }
}
