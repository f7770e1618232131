//! The way out of damaged files.

use super::situation::Situation;
use super::testing::{consul_situation, zookeeper_situation};
use crate::advice::NextStep;
use crate::error::format_err;
use crate::facts::{Observed, StatefulSet, StoredDamage, Workload, ZookeeperFiles};
use crate::host::HostSpec;
use crate::recover::planner::build_plan;
use crate::service::ServiceVerb;
use crate::site::UnusableData;

fn damage_survivor(situation: &mut Situation) {
    let damages = vec![StoredDamage { at: "log.1".into(), what: "a checksum is wrong".into() }];
    let files = ZookeeperFiles { damages, ..ZookeeperFiles::default() };
    situation.zookeeper.server_files.insert("n1".into(), Observed::Known(Box::new(files)));
}

#[test]
fn a_survivor_that_runs_on_damaged_files_is_salvaged_or_stopped() {
    let mut situation = zookeeper_situation();
    damage_survivor(&mut situation);
    let only = build_plan(&situation).expect_err("refused");
    assert_eq!(only.why, "the files of n1 are damaged: log.1: a checksum is wrong");
    let advice = only.instead.to_string();
    assert!(
        advice.contains("snapshot salvage") && advice.contains("--snapshot=rescued --replace-data"),
        "{advice}"
    );

    let mut situation = zookeeper_situation();
    let (site, files) = (situation.sites["n1"].clone(), situation.zookeeper.server_files["n1"].clone());
    situation.sites.get_mut("n2").expect("a site").disk = site.disk.clone();
    situation.zookeeper.server_files.insert("n2".into(), files);
    damage_survivor(&mut situation);
    let refusal = situation.refuse_damaged_survivor(&situation.facts.common.members[0], &site, "");
    let stop = NextStep::OnHost(site.service_command(ServiceVerb::Stop));
    assert_eq!(refusal.instead.steps().collect::<Vec<_>>(), [&stop]);
}

#[test]
fn a_consul_server_that_runs_on_a_damaged_log_is_not_the_source() {
    let mut situation = consul_situation(false);
    let damage = UnusableData::Damaged(format_err!("raft.db: page 7 is zeroed"));
    situation.sites.get_mut("n1").expect("a site").raft.landmarks = Some(Err(damage));
    let refusal = build_plan(&situation).expect_err("refused");
    assert_eq!(refusal.why, "the files of n1 are damaged: raft.db: page 7 is zeroed");
    assert!(refusal.instead.to_string().contains("snapshot salvage"), "{refusal}");
}

#[test]
fn the_files_of_a_container_are_copied_for_a_salvage() {
    let set = StatefulSet { kubectl: "kubectl -n a".into(), ..Default::default() };
    for (stateful_set, program) in [(Some(set), "kubectl -n a"), (None, "docker")] {
        let mut situation = zookeeper_situation();
        situation.facts.common.workload = Some(Workload { stateful_set, ..Default::default() });
        let mut site = situation.sites["n1"].clone();
        site.spec = HostSpec::Container("zk-0".into());
        (site.host, site.data_dir, site.wal_dir) = ("zk-0".into(), "/data".into(), Some("/the log".into()));
        let advice = situation.advise_to_salvage(&site).to_string();
        let line = format!(
            "`{program} cp zk-0:/data damaged-data && {program} cp 'zk-0:/the log' damaged-log && quorate snapshot salvage \
             damaged-data rescued --wal-dir damaged-log` on localhost"
        );
        assert!(advice.contains(&line), "{advice}");
    }
}
