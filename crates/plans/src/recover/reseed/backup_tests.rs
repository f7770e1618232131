//! Plans that give a backup to ZooKeeper servers.

use super::tests::{configure_server, keep_only_backup};
use crate::facts::FileFacts;
use crate::plan::{AnyOperation, Plan, SeedServer};
use crate::recover::planner::build_plan;
use crate::recover::situation::Situation;
use crate::recover::testing::zookeeper_situation;

fn lose_all_disks() -> Situation {
    let mut situation = zookeeper_situation();
    let files = situation.zookeeper.server_files.remove("n1").expect("its files");
    let files = files.known().expect("they were read").clone();
    keep_only_backup(&mut situation, FileFacts::Zookeeper(files));
    situation
}

fn list_seeds(plan: &Plan) -> Vec<&SeedServer> {
    let seeds = plan.steps.iter().filter_map(|step| match &step.action {
        AnyOperation::SeedServer(seed) => Some(seed),
        _ => None,
    });
    seeds.collect()
}

#[test]
fn a_backup_gets_the_list_of_its_new_ensemble_also_if_no_zoo_cfg_was_read() {
    let plan = build_plan(&lose_all_disks()).expect("a plan");
    let seeds = list_seeds(&plan);
    assert_eq!(seeds.len(), 3);
    for seed in seeds {
        let peers: Vec<&str> =
            seed.member_list.iter().map(|line| line.trim_end_matches(":participant")).collect();
        assert_eq!(peers, ["server.1=n1:1:2", "server.2=n2:1:2", "server.3=n3:1:2"]);
        assert_eq!(seed.epoch_begins_ms, None);
    }
}

#[test]
fn a_standalone_server_needs_no_id_and_begins_a_new_epoch() {
    for settings in [None, Some("clientPort=2181\n")] {
        let mut situation = lose_all_disks();
        situation.facts.common.members.truncate(1);
        situation.sites.retain(|name, _| name == "n1");
        let member = &mut situation.facts.common.members[0];
        (member.id, member.peer_urls) = ("n1:2181".into(), Vec::new());
        if let Some(text) = settings {
            configure_server(&mut situation, "n1", "").text = text.into();
        }
        let plan = build_plan(&situation).expect("a plan");
        let [seed] = list_seeds(&plan)[..] else { unreachable!("one server") };
        assert_eq!(seed.epoch_begins_ms, Some(situation.now.as_millisecond()));
        let changes_settings =
            |step: &crate::plan::Step| step.what.contains("myid") || step.what.contains("zoo.cfg");
        assert!(!plan.steps.iter().any(changes_settings), "{settings:?}");
    }
}

#[test]
fn an_ensemble_of_one_server_is_not_standalone() {
    let mut situation = lose_all_disks();
    situation.facts.common.members.truncate(1);
    situation.sites.retain(|name, _| name == "n1");
    configure_server(&mut situation, "n1", "standaloneEnabled=false\n");
    assert_eq!(list_seeds(&build_plan(&situation).expect("a plan"))[0].epoch_begins_ms, None);
}
