use super::suppose::{UsableMember, suppose_loss};
use crate::facts::{Observed, QuorumRead};
use crate::host::HostSpec;
use crate::plan::MemberOutcome::{self, LeftOut, Rejoins, Seed};
use crate::plan::refusal::RefusalRule;
use crate::recover::etcd::check_replay;
use crate::recover::plan_recovery;
use crate::recover::situation::Situation;
use crate::recover::testing::sample_situation;
use crate::site::Site;
use std::collections::BTreeMap;

fn serving_cluster() -> Situation {
    let mut situation = sample_situation();
    for member in &mut situation.facts.common.members {
        (member.reachable, member.trouble) = (true, None);
        member.leader = Observed::Known(Some("1".into()));
        member.quorum_read = Observed::Known(QuorumRead::Served { ms: 1.0 });
    }
    for site in situation.sites.values_mut() {
        (site.running, site.is_in_use) = (Observed::Known(true), Observed::Known(true));
    }
    situation
}

fn lose_all_but_n1(serving: &Situation, usable: &[&str]) -> Situation {
    let stop = |name: &&str| {
        let stopped = Site { running: Observed::Known(false), ..serving.sites[*name].clone() };
        ((*name).to_owned(), UsableMember { stopped, log_files: 1 })
    };
    let usable: BTreeMap<_, _> = usable.iter().map(stop).collect();
    suppose_loss(serving, &usable, serving.facts.common.members.first())
}

fn plan_outcomes(situation: &Situation) -> Vec<MemberOutcome> {
    plan_recovery(situation).expect("a plan").members.iter().map(|member| member.becomes).collect()
}

#[test]
fn the_planner_takes_a_supposed_loss_like_a_real_one() {
    let serving = serving_cluster();
    assert_eq!(plan_recovery(&serving).expect_err("it serves").rule, RefusalRule::HasQuorum);
    assert_eq!(plan_outcomes(&lose_all_but_n1(&serving, &["n1", "n2", "n3"])), [Seed, Rejoins, Rejoins]);
    assert_eq!(plan_outcomes(&lose_all_but_n1(&serving, &["n1", "n2"])), [Seed, Rejoins, LeftOut]);
}

#[test]
fn a_replay_needs_a_server_of_the_same_minor_version_and_room_where_it_runs() {
    let refuse = |change: &dyn Fn(&mut Situation)| {
        let mut situation = lose_all_but_n1(&serving_cluster(), &["n1", "n2", "n3"]);
        situation.sites.get_mut("n1").expect("a site").spec = HostSpec::Ssh("root@n1".into());
        situation.program_here = Observed::Known(("/bin/etcd".into(), "3.6.1".into()));
        change(&mut situation);
        check_replay(&situation, &situation.facts.common.members[0], 5).err().map(|refusal| refusal.rule)
    };
    assert_eq!(refuse(&|_| {}), None);
    assert_eq!(refuse(&|now| now.program_here = Observed::unknown("absent")), Some(RefusalRule::NoTool));
    let older = || Observed::Known(("/bin/etcd".into(), "3.5.1".into()));
    assert_eq!(refuse(&|now| now.program_here = older()), Some(RefusalRule::NoTool));
    assert_eq!(refuse(&|now| now.run_dir_free = Observed::Known(500 << 20)), Some(RefusalRule::NoSpace));
}
