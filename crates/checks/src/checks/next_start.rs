//! What a member will do at its next start, by the look at its machine.

use super::{ProhibitingProblem, find_check};
use crate::advice::{QuorateCommand, advice};
use crate::facts::{CommonFacts, MemberMachine, Observed, ServerActivity, StartFacts};
use crate::finding::{Fix, Problem, Prohibition, Severity};
use crate::start::{
    ExpectedData, StartFault, StartProblem, StartScene, Starter, judge_start, judge_unread_history,
};

pub(super) fn judge_next_start(
    name: &str,
    machine: &MemberMachine,
    facts: &CommonFacts,
) -> Option<StartProblem> {
    // Facts of earlier releases, and those of containers, have only the disk.
    let start = machine.start.clone().unwrap_or_else(|| StartFacts {
        data_dir: machine.data_dir.clone().unwrap_or_default(),
        has_data: machine.disk.map(|disk| disk.has_data),
        ..StartFacts::default()
    });
    let has_run = facts.forming.is_none()
        && facts.reachable_members().next().is_some()
        && facts.members.iter().any(|member| member.name == name && member.started);
    let data = match machine.container {
        Some(_) if is_in_new_majority(machine, facts) => ExpectedData::MaybeNewVolume,
        None if has_run => ExpectedData::Own,
        _ => ExpectedData::Any,
    };
    let service = machine.service.as_ref();
    let starter = Starter {
        obstacle: service.and_then(|service| Some((service.name.as_str(), service.obstacle.as_ref()?))),
        has_entry_script: machine.container.is_some(),
        ..Starter::new(name, &start, data)
    };
    let scene = StartScene::around(name, facts);
    // Once its service is repaired, it starts with the rest as it is.
    let without_service = judge_start(&Starter { obstacle: None, ..starter }, &scene);
    without_service.filter(|problem| problem.fault.lacks_data()).or_else(|| judge_start(&starter, &scene))
}

/// Containers that were created again, perhaps on new volumes.
fn is_in_new_majority(machine: &MemberMachine, facts: &CommonFacts) -> bool {
    let has_never_run = |machine: &&MemberMachine| {
        machine.container.as_ref().is_some_and(|container| container.has_never_run)
    };
    let new = facts.machines.values().filter_map(Observed::known).filter(has_never_run).count();
    let all = facts.workload.as_ref().map_or(0, |workload| workload.containers.len());
    has_never_run(&machine) && new * 2 > all
}

/// A check has little time to read logs, so it names the command that has more.
fn judge_uncompared_log(name: &str, machine: &MemberMachine, facts: &CommonFacts) -> Option<StartProblem> {
    let problem = judge_unread_history(name, machine.start.as_ref()?, facts)?;
    let restart = QuorateCommand::new("restart").with("--members", [name]);
    Some(StartProblem {
        instead: advice!("Start it with {restart}, which compares the logs first.", restart),
        ..problem
    })
}

/// For the members whose machines were read, each under the check that reports the same of a running server.
pub(super) fn list_start_prohibitions(facts: &CommonFacts) -> impl Iterator<Item = ProhibitingProblem> {
    facts.machines.iter().filter_map(|(name, machine)| {
        let StartProblem { fault, why, instead } = judge_uncompared_log(name, machine.known()?, facts)
            .or_else(|| judge_next_start(name, machine.known()?, facts))?;
        let prohibition = match fault {
            _ if fault.is_harmful() => Prohibition::Start,
            // The user of a gate often may not read the data. A server that runs on it has some.
            StartFault::DataUnknown | StartFault::NoData => return None,
            // With a new certificate it may not answer quorate, and still vote.
            _ if machine.known()?.activity.known() == Some(&ServerActivity::Running) => Prohibition::Start,
            _ => Prohibition::Restart,
        };
        let problem = Problem::new(Severity::Warning, "at its next start: {why}").on_member(name);
        let problem =
            problem.with_value("why", why).with_value("fix", instead).with_remedy(Fix::new("{fix}"));
        Some(ProhibitingProblem {
            check: find_check(fault.check(facts.backend))?,
            problem: problem.with_prohibitions([prohibition]),
        })
    })
}
