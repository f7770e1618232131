//! The members of a cluster that are installed on this machine, where the user has only given addresses.

use super::doubt::find_doubt;
use super::{find_declaration, may_serve};
use crate::address::Address;
use crate::discovery::{InstalledServer, find_servers_of};
use crate::facts::{CommonFacts, Member};
use crate::host::HostSpec;
use crate::host::local::LocalHost;
use crate::target::Target;
use crate::transport::Deadline;

/// Adds those that may not serve, or are in doubt. The machine is searched only if the cluster has such a member at one of its addresses.
pub async fn add_members_here(target: &mut Target, facts: &CommonFacts, deadline: Deadline) {
    if !target.members.values().any(|member| member.host == Some(HostSpec::Local)) {
        let is_troubled = |member: &Member| !may_serve(facts, member) || find_doubt(facts, member).is_some();
        add_chosen_members(target, facts, &is_troubled, deadline).await;
    }
}

/// Adds those too that serve.
pub async fn add_all_members_here(target: &mut Target, facts: &CommonFacts, deadline: Deadline) {
    let declared = target.clone();
    let lacks_host =
        |member: &Member| find_declaration(&declared, member).is_none_or(|found| found.host.is_none());
    add_chosen_members(target, facts, &lacks_host, deadline).await;
}

async fn add_chosen_members(
    target: &mut Target,
    facts: &CommonFacts,
    is_chosen: &(dyn Fn(&Member) -> bool + Sync),
    deadline: Deadline,
) {
    if target.containers.is_some() {
        return;
    }
    let chosen = facts.members.iter().chain(&facts.unlisted).filter(|member| is_chosen(member));
    let mut suspects: Vec<(Option<&Member>, &String)> = chosen
        .flat_map(|member| {
            member.endpoint.iter().chain(&member.peer_urls).map(move |url| (Some(member), url))
        })
        .collect();
    if facts.members.is_empty() {
        suspects.extend(target.endpoints.iter().map(|url| (None, url)));
    }
    let mut here = Vec::new();
    for (member, url) in suspects {
        let Ok(address) = Address::parse(url.trim_start_matches("zk+tls://"), false, 1) else { continue };
        if deadline.run(target.dialer.is_own_machine(&address)).await == Some(Some(true)) {
            here.push((member, address));
        }
    }
    if here.is_empty() {
        return;
    }
    let found = find_servers_of(&[target.backend], &LocalHost, &HostSpec::Local, true, deadline).await;
    for server in found.unwrap_or_default().servers {
        let own = here.iter().find(|(member, address)| is_same(&server, *member, address));
        if let Some((member, _)) = own {
            let name = member.map(|member| member.name.clone()).filter(|name| !name.is_empty());
            let declared = target.members.entry(name.unwrap_or(server.name)).or_default();
            if declared.host.is_none() {
                *declared = server.member;
                target.found_here = true;
            }
        }
    }
}

/// Several clusters can share a machine, and have the same names. On loopback, only addresses tell them apart.
fn is_same(server: &InstalledServer, member: Option<&Member>, address: &Address) -> bool {
    let own = Address::parse(server.endpoint.trim_start_matches("zk+tls://"), false, 1);
    own.is_ok_and(|own| is_same_listener(&own, address))
        || !address.is_loopback() && member.is_some_and(|member| member.name == server.name)
}

/// A name or localhost can stand for any address of this machine. Two other addresses can each have a server on the same port.
fn is_same_listener(one: &Address, other: &Address) -> bool {
    let is_specific =
        |address: &Address| address.has_ip() && !matches!(address.host.as_str(), "127.0.0.1" | "::1");
    one.port == other.port && (one.host == other.host || !is_specific(one) || !is_specific(other))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn servers_on_two_addresses_of_one_machine_are_told_apart() {
        let parse = |text| Address::parse(text, false, 1).expect("an address");
        let is_same = |one, other| is_same_listener(&parse(one), &parse(other));
        assert!(is_same("10.0.0.1:1", "10.0.0.1:1") && is_same("10.0.0.1:1", "n1:1"));
        assert!(is_same("127.0.0.1:1", "10.0.0.1:1") && is_same("10.0.0.1:1", "[::1]:1"));
        assert!(!is_same("10.0.0.1:1", "10.0.0.2:1") && !is_same("127.0.0.2:1", "127.0.0.3:1"));
        assert!(!is_same("127.0.0.1:1", "127.0.0.1:2"));
    }
}
