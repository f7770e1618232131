//! All servers of ZooKeeper start at the same moment, the survivors too. A container gets a new address when it starts, and Java
//! remembers the old one for 30 s, and a name that did not resolve for 10 s. Pure.

use crate::plan::{AnyOperation, LOCAL_HOST, MemberOutcome, Phase, Plan, StepList, SwitchContainers, Undo};
use crate::recover::reseed::SURVIVORS_RUN;
use crate::recover::situation::Situation;
use crate::site::Site;
use crate::site::steps::path_exists;

pub(super) fn start_together(plan: &mut Plan, situation: &Situation) {
    let is_start = |action: &AnyOperation| matches!(action, AnyOperation::StartService(_));
    let first = plan.steps.iter().position(|step| is_start(&step.action));
    let Some(first) = first.filter(|_| situation.facts.common.backend.profile().members.has_own_lists) else {
        return;
    };
    let count = plan.steps[first..].iter().take_while(|step| is_start(&step.action)).count();
    let starts = &mut plan.steps[first..first + count];
    let (joiners, others): (Vec<&Site>, Vec<&Site>) =
        situation.sites.values().partition(|site| starts.iter().any(|step| step.host == site.host));
    let survivors: Vec<&Site> =
        others.into_iter().filter(|site| site.running.known() == Some(&true)).collect();
    // They are about the data before any server has run on it.
    let pre =
        starts.iter_mut().flat_map(|step| std::mem::take(&mut step.pre)).fold(Vec::new(), |mut all, one| {
            all.extend((!all.contains(&one)).then_some(one));
            all
        });

    let mut steps = StepList::default();
    for site in &survivors {
        let record = situation.run_dir.join(format!("stopped-{}.json", site.host));
        steps.hold_server(&site.host, site, Some(record), |step| {
            step.why =
                "It would look for the others at their old addresses. They have a copy of its data.".into();
            step.pre.clone_from(&pre);
        });
    }
    let list_hosts = |sites: &[&Site]| sites.iter().map(|site| site.host.clone()).collect::<Vec<_>>();
    let record = situation.run_dir.join("starting.json");
    let hosts = [list_hosts(&joiners), list_hosts(&survivors)].concat();
    let start = SwitchContainers { hosts, runs: true, record: Some(record.clone()) };
    steps.add("start-all", Phase::Start, LOCAL_HOST, start, |step| {
        step.what = "Start all servers".into();
        step.why = "Each then finds the others at its first attempt.".into();
        step.pre = pre;
        step.effect = vec![path_exists(LOCAL_HOST, &record)];
        step.settle_s = starts[0].settle_s;
        step.undo_pre.clone_from(&starts[0].undo_pre);
        step.undo = Undo::By {
            action: Box::new(
                SwitchContainers { hosts: list_hosts(&joiners), runs: false, record: None }.into(),
            ),
            pre: Vec::new(),
            effect: joiners.iter().map(|site| site.stopped_condition()).collect(),
        };
    });
    for site in &survivors {
        steps.add(&format!("start-{}", site.host), Phase::Start, &site.host, site.start_service(), |step| {
            step.what = format!("Start {}", site.host);
            step.why = "It keeps its data.".into();
            step.effect = vec![site.running_condition()];
            step.settle_s = site.start_limit(0);
            step.undo = Undo::NotNeeded("it ran before".into());
        });
    }
    plan.steps.splice(first..first, steps.0);
    plan.notes.retain(|note| note != SURVIVORS_RUN);
    for member in &mut plan.members {
        if survivors.iter().any(|site| member.host.as_ref() == Some(&site.host)) {
            member.becomes = MemberOutcome::Restarts;
        }
    }
}
