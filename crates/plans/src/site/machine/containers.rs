//! Inspects members in pods and containers, as the parent module inspects machines.

use super::{MachineLook, may_serve};
use crate::error::{ErrorChain, format_err};
use crate::facts::{CommonFacts, Member, ServerContainer, Workload};
use crate::target::Platform;
use crate::transport::Deadline;
use futures_util::future::join_all;

/// The containers in which no member serves. By the member's name; by that of the container if no list has a member in it.
pub(super) fn list_silent_containers<'a>(
    workload: &'a Workload,
    facts: &'a CommonFacts,
) -> impl Iterator<Item = (&'a String, &'a ServerContainer)> {
    workload.containers.iter().filter_map(|container| {
        let is_inside =
            |member: &&Member| workload.find_container(member).is_some_and(|own| own.name == container.name);
        let members: Vec<&Member> = facts.members.iter().chain(&facts.unlisted).filter(is_inside).collect();
        if members.iter().any(|member| may_serve(facts, member)) {
            return None;
        }
        let name = members.iter().map(|member| &member.name).find(|name| !name.is_empty());
        Some((name.unwrap_or(&container.name), container))
    })
}

pub(super) async fn look_at_containers(
    platform: &dyn Platform,
    workload: &Workload,
    facts: &CommonFacts,
    deadline: Deadline,
) -> Vec<(String, Result<MachineLook, ErrorChain>)> {
    let look = async |(name, container): (&String, &ServerContainer)| {
        let late = || Err(format_err!("{} was not read in time: pass a longer --timeout", container.name));
        let found = deadline.run(platform.look(&container.name, deadline)).await.unwrap_or_else(late);
        (name.clone(), found.map(|(machine, logs)| MachineLook { machine, logs, doubt: None }))
    };
    join_all(list_silent_containers(workload, facts).map(look)).await
}
