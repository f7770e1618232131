//! The same look at pods and containers.

use super::{MachineLook, may_serve};
use crate::facts::{CommonFacts, Member, ServerContainer, Workload};
use crate::target::Platform;
use crate::transport::Deadline;
use futures_util::future::join_all;

/// By the member's name; by that of the container if no list has a member in it.
pub(super) async fn look_at_containers(
    platform: &dyn Platform,
    workload: &Workload,
    facts: &CommonFacts,
    deadline: Deadline,
) -> Vec<(String, Result<MachineLook, String>)> {
    let look = async |container: &ServerContainer| {
        let is_inside =
            |member: &&Member| workload.find_container(member).is_some_and(|own| own.name == container.name);
        let members: Vec<&Member> = facts.members.iter().chain(&facts.unlisted).filter(is_inside).collect();
        if members.iter().any(|member| may_serve(facts, member)) {
            return None;
        }
        let name = members
            .iter()
            .map(|member| &member.name)
            .find(|name| !name.is_empty())
            .unwrap_or(&container.name);
        let late = || Err(format!("{} was not read in time: pass a longer --timeout", container.name));
        let found = deadline.run(platform.look(&container.name, deadline)).await.unwrap_or_else(late);
        Some((name.clone(), found.map(|(machine, logs)| MachineLook { machine, logs, doubt: None })))
    };
    join_all(workload.containers.iter().map(look)).await.into_iter().flatten().collect()
}
