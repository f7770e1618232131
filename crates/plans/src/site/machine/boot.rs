//! Whether the members that answer would start after a reboot of their hosts.

use super::find_declaration;
use crate::error::ErrorChain;
use crate::facts::{BootStart, CommonFacts, Member, MemberBoot, Observed};
use crate::host::Hosts;
use crate::service::Service;
use crate::target::Target;
use crate::transport::Deadline;
use futures_util::future::join_all;

/// One entry for each member, in their order. `None` if its service is not known, or has no such setting.
pub async fn read_boot_starts(
    target: &Target,
    facts: &CommonFacts,
    deadline: Deadline,
) -> Vec<Option<MemberBoot>> {
    let hosts = &Hosts::for_one_look(deadline.remaining());
    let read = async |member: &Member| {
        let boot = match target.containers {
            _ if !member.reachable => return None,
            Some(_) => read_container(target, facts, member, deadline).await?,
            None => read_host(target, hosts, member, deadline).await?,
        };
        (boot.start != Observed::Known(BootStart::Hidden)).then_some(boot)
    };
    join_all(facts.members.iter().map(read)).await
}

async fn read_container(
    target: &Target,
    facts: &CommonFacts,
    member: &Member,
    deadline: Deadline,
) -> Option<MemberBoot> {
    let container = facts.workload.as_ref()?.find_container(member)?;
    let read =
        deadline.run(target.containers.as_ref()?.volumes.runtime.read_boot(&container.name, deadline)).await;
    let start = read.map_or_else(
        || Observed::unknown("its engine did not answer in time"),
        |read| Observed::from_result(read.map_err(ErrorChain::from)),
    );
    Some(MemberBoot { host: "this machine".to_owned(), start })
}

async fn read_host(
    target: &Target,
    hosts: &Hosts,
    member: &Member,
    deadline: Deadline,
) -> Option<MemberBoot> {
    let declared = find_declaration(target, member)?;
    let at = declared.host.as_ref()?;
    // Without a unit, a login would show nothing.
    let manager = declared.service.as_ref().filter(|manager| manager.kind().find_boot_unit().is_some())?;
    let read = async { Service::new(hosts.open(at)?.as_ref(), manager, None).read_boot(deadline).await };
    let late = || Observed::unknown(format!("{} did not answer in time", at.name()));
    let start = deadline
        .run(read)
        .await
        .map_or_else(late, |read| Observed::from_result(read.map_err(ErrorChain::from)));
    let host = if at.uses_sudo() { format!("{} as root", at.name()) } else { at.name() };
    Some(MemberBoot { host, start })
}
