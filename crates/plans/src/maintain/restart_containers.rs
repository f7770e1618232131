//! The restart of members in pods and containers: their platform stops and starts each in one step.

use super::Upkeep;
use super::restart::{RestartOptions, choose_members, finish_plan};
use crate::facts::Member;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{
    AwaitContainer, ContainerRef, ContainerReplaced, LOCAL_HOST, MayRestart, MemberRef, Phase, Plan,
    RestartContainer, StepList, Undo,
};
use crate::target::Platform;
use crate::transport::Deadline;
use std::collections::BTreeMap;

/// Seconds until a pod has ended and the next one exists. Charts give a server up to a minute or two.
const REPLACE_TIMEOUT_S: u32 = 300;

/// A container, and the command that restarts it.
pub type RestartableContainer = (ContainerRef, Vec<String>);

/// Finds the containers, keyed by the label of the member. Missing rights show here, before the first change.
pub async fn find_containers(
    upkeep: &Upkeep<'_>,
    members: &[&Member],
    platform: &dyn Platform,
    deadline: Deadline,
) -> Result<BTreeMap<String, RestartableContainer>, Refusal> {
    let workload = platform.describe();
    let mut found = BTreeMap::<String, RestartableContainer>::new();
    for member in members {
        let label = member.label();
        let refuse = |why: String, instead: &str| Refusal::new(RefusalRule::NoSite, why, instead.to_owned());
        let own = workload
            .find_container(member)
            .filter(|own| found.values().all(|(other, _)| other.name != own.name));
        let name = own.map(|own| own.name.clone()).ok_or_else(|| {
            refuse(
                format!("{label} has no container of its own in {}", upkeep.target.name),
                "Name the other members with --members.",
            )
        })?;
        let read = async {
            platform.check_restart(&name, deadline).await?;
            platform.read_instance(&name, deadline).await
        };
        let instance = read.await.map_err(|why| {
            refuse(
                format!("{name} cannot be restarted: {why}"),
                "Solve this problem first. For the rights: `quorate runbook show pods`.",
            )
        })?;
        let command = platform.restart_command(&name);
        found.insert(
            label,
            (ContainerRef { place: workload.place.clone(), name, instance: instance.id }, command),
        );
    }
    Ok(found)
}

pub fn plan_restart(
    upkeep: &Upkeep<'_>,
    options: &RestartOptions,
    containers: &BTreeMap<String, RestartableContainer>,
) -> Result<Plan, Refusal> {
    let members = choose_members(upkeep, options)?;
    let mut serving = upkeep.list_serving();
    // A member that is not restarted can lead too.
    let mut finished: Vec<MemberRef> =
        serving.iter().filter(|other| !containers.contains_key(&other.name)).cloned().collect();
    let mut steps = StepList::default();
    for (member, (container, command)) in
        members.iter().filter_map(|member| Some((MemberRef::from(*member), containers.get(&member.label())?)))
    {
        let name = &member.name;
        let restart = RestartContainer {
            member: member.clone(),
            finished: finished.clone(),
            container: container.clone(),
        };
        let gate =
            MayRestart { member: member.clone(), serving: serving.clone(), skipped: options.skipped.clone() };
        steps.add(&format!("restart-{name}"), Phase::Upkeep, LOCAL_HOST, restart, |step| {
            step.what = format!("Restart {}", container.name);
            step.why = "It starts again with the same volumes.".into();
            step.commands = vec![command.clone()];
            step.pre = vec![gate.into()];
            step.effect = vec![ContainerReplaced { container: container.clone() }.into()];
            step.settle_s = REPLACE_TIMEOUT_S;
            step.undo = Undo::NotNeeded("it starts again by itself".into());
            step.danger = member.voter.then(|| "One voter is missing until it has caught up.".into());
        });
        let wait = AwaitContainer { member: member.clone(), container: container.clone() };
        steps.add(&format!("wait-{name}"), Phase::Upkeep, LOCAL_HOST, wait, |step| {
            step.what = format!("Wait until {name} has caught up");
            step.why = "Until then, the others have no voter to spare.".into();
        });
        if !serving.contains(&member) {
            serving.push(member.clone());
        }
        finished.push(member);
    }
    Ok(finish_plan(upkeep, options, &members, steps).with_hash())
}
