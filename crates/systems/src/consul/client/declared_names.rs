//! A server that was restarted knows lost ones only by id and RPC address. The config file has their names.

use super::parse_address;
use crate::backend::membership::ListedMembers;
use crate::facts::ListedMember;
use crate::target::DeclaredMember;
use crate::transport::address::Address;
use std::collections::BTreeMap;

/// By `peer_url`, else by the host of the endpoint or of the login. Only a match of one server and one name counts.
pub(super) fn add_declared_names(members: &mut ListedMembers, declared: &BTreeMap<String, DeclaredMember>) {
    for (name, own) in declared {
        let is_unused = members.values().all(|member| member.name != *name);
        let mut there = members.values_mut().filter(|member| is_at(member, own));
        if let (Some(member), None) = (there.next(), there.next())
            && is_unused
            && member.name.is_empty()
            && declared.values().filter(|other| is_at(member, other)).count() == 1
        {
            member.name.clone_from(name);
        }
    }
}

fn is_at(member: &ListedMember, declared: &DeclaredMember) -> bool {
    let parse_rpc = |text: &String| Address::parse(text, false, 8300).ok();
    let Some(rpc) = member.peer_urls.first().and_then(parse_rpc) else { return false };
    let endpoint = declared.endpoint.as_ref().and_then(|url| parse_address(url).ok());
    let login = declared.host.as_ref().and_then(|host| host.ssh_destination()?.rsplit('@').next());
    let is_on_host = endpoint.is_some_and(|at| at.host == rpc.host) || login == Some(&rpc.host);
    match declared.peer_url.as_ref().and_then(parse_rpc) {
        Some(peer) if peer.host == rpc.host => peer.port == rpc.port,
        // `peer_url` can be the next address of a server that moves.
        Some(_) | None => is_on_host,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::HostSpec;

    #[test]
    fn a_lost_server_gets_the_name_that_the_config_file_has_for_its_address() {
        let listed = [
            "10.0.0.1:8300",
            "10.0.0.2:8300",
            "10.0.0.3:8300",
            "10.0.0.3:8310",
            "10.0.0.4:8300",
            "10.0.0.4:8310",
        ];
        let list = |url: &str| {
            (url.to_owned(), ListedMember { peer_urls: vec![url.into()], ..ListedMember::default() })
        };
        let mut members: ListedMembers = listed.map(list).into();
        let at = |host: &str| DeclaredMember {
            endpoint: Some(format!("http://{host}:8500")),
            ..DeclaredMember::default()
        };
        let declared = [
            ("endpoint", at("10.0.0.1")),
            (
                "login",
                DeclaredMember { host: Some(HostSpec::Ssh("root@10.0.0.2".into())), ..at("127.0.0.1") },
            ),
            ("first", DeclaredMember { peer_url: Some("10.0.0.3".into()), ..at("10.0.0.3") }),
            ("second", DeclaredMember { peer_url: Some("10.0.0.3:8310".into()), ..at("10.0.0.3") }),
            ("ambiguous", at("10.0.0.4")),
        ];
        add_declared_names(&mut members, &declared.map(|(name, member)| (name.to_owned(), member)).into());
        let names: Vec<&str> = members.values().map(|member| member.name.as_str()).collect();
        assert_eq!(names, ["endpoint", "login", "first", "second", "", ""]);
    }
}
