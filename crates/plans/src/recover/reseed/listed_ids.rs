//! Which server of the ensemble each member is, where no server reported the member list: the survivors' own configuration
//! has it, and without a survivor that of the new machines, else their `myid`, else the manifest of the backup.

use crate::facts::{Member, MembershipSource, ZookeeperConfig, ZookeeperServer};
use crate::plan::Position;
use crate::profile::JoinMethod;
use crate::recover::destination::{find_own_line, is_same_host};
use crate::recover::situation::Situation;
use crate::site::Site;
use std::collections::{BTreeMap, BTreeSet};

/// Whether it is the number of a server, and no address.
pub(super) fn is_server_id(id: &str) -> bool {
    id.parse::<u64>().is_ok()
}

/// Where only the config file names the members, it also has the hosts that are to replace lost ones. Those are empty, and a server
/// with data does not list them.
fn drop_new_hosts(situation: &mut Situation) {
    let common = &situation.facts.common;
    let has_data = |name: &str| situation.find_position(name).map(|end| end > Position::default());
    let with_data =
        situation.sites.iter().filter(|(name, site)| has_data(name) == Some(true) && !site.is_container());
    let lists: Vec<ZookeeperConfig> =
        with_data.filter_map(|(_, site)| site.zookeeper.config.known()?.read_member_list()).collect();
    if lists.is_empty() || !matches!(common.membership.known(), Some(MembershipSource::Declared)) {
        return;
    }
    let is_new = |member: &&Member| {
        let own = situation.sites.get(&member.name).and_then(|site| site.identity.known()?.as_deref());
        let id = own.or(member.name.strip_prefix("server."));
        let lacks = |list: &ZookeeperConfig| {
            id.is_some_and(|id| !list.servers.contains_key(id)) && find_listed_id(list, member).is_none()
        };
        has_data(&member.name) == Some(false) && lists.iter().all(lacks)
    };
    let new: Vec<String> = common.members.iter().filter(is_new).map(|member| member.name.clone()).collect();
    situation.facts.common.members.retain(|member| !new.contains(&member.name));
}

/// Replaces addresses by the ids of the servers, if each can be told.
pub fn adopt_listed_ids(situation: &mut Situation) {
    drop_new_hosts(situation);
    let members = &mut situation.facts.common.members;
    let sites = &situation.sites;
    let is_known = members.iter().all(|member| is_server_id(&member.id));
    if situation.facts.common.backend.profile().members.joining != JoinMethod::ByNumber || is_known {
        return;
    }
    let config = |member: &Member| sites.get(&member.name)?.zookeeper.config.known()?.read_member_list();
    let is_all_lost = members.iter().all(|member| !member.reachable);
    let list = members.iter().filter(|member| member.reachable || is_all_lost).find_map(config);
    match &list {
        Some(list) if !list.groups.is_empty() || list.servers.len() != members.len() => return,
        None if !is_all_lost => return,
        _ => {}
    }
    let ids = members.iter().map(|member| {
        let on_disk =
            sites.get(&member.name).and_then(|site: &Site| site.identity.known().cloned().flatten());
        let saved =
            situation.backup_origin.as_ref().and_then(|origin| origin.member_ids.get(&member.name).cloned());
        let Some(list) = &list else { return on_disk.or(saved).filter(|id| is_server_id(id)) };
        let declared = on_disk.or_else(|| member.name.strip_prefix("server.").map(str::to_owned)).or(saved);
        find_listed_id(list, member).or(declared.filter(|id| list.servers.contains_key(id)))
    });
    let Some(ids) = ids.collect::<Option<Vec<String>>>() else { return };
    if ids.iter().collect::<BTreeSet<_>>().len() < ids.len() {
        return;
    }
    for (member, id) in members.iter_mut().zip(ids) {
        if let Some(server) = list.as_ref().and_then(|list| list.servers.get(&id)) {
            member.voter = !server.observer;
            member.peer_urls = vec![server.quorum.clone(), server.election.clone()];
        }
        member.id = id;
    }
}

/// The voters in the `zoo.cfg` of a server with data that the config file lacks. They may be running, and have newer data.
pub(super) fn list_undeclared_voters(situation: &Situation, declared: &[Member]) -> Vec<Member> {
    let has_data =
        |name: &&String| situation.find_position(name).is_some_and(|end| end > Position::default());
    let lists = situation.sites.iter().filter(|(name, site)| has_data(name) && !site.is_container());
    let lines: BTreeMap<String, ZookeeperServer> = lists
        .filter_map(|(_, site)| site.zookeeper.config.known()?.read_member_list())
        .flat_map(|list| list.servers)
        .collect();
    let is_declared = |id: &String, line: &ZookeeperServer| {
        declared.iter().any(|member| {
            let site = situation.sites.get(&member.name);
            member.id == *id
                || member.name == format!("server.{id}")
                || member
                    .endpoint
                    .iter()
                    .chain(&member.client_urls)
                    .any(|url| is_same_host(url, &line.quorum))
                || site.is_some_and(|site| {
                    site.identity.known().is_some_and(|own| own.as_ref() == Some(id))
                        || find_own_line(site, member).is_some_and(|(own, _)| own == *id)
                })
        })
    };
    let lacking = lines.into_iter().filter(|(id, line)| !line.observer && !is_declared(id, line));
    let describe = |(id, line): (String, ZookeeperServer)| Member {
        name: format!("server.{id}"),
        id,
        voter: true,
        peer_urls: vec![line.quorum, line.election],
        ..Member::default()
    };
    lacking.map(describe).collect()
}

/// By its client address, else by its host, if no other server of the list is there.
fn find_listed_id(list: &ZookeeperConfig, member: &Member) -> Option<String> {
    let host = |address: &str| address.rsplit_once(':').map(|(host, _)| host.to_owned());
    let clients = || member.endpoint.iter().chain(&member.client_urls);
    let mut exact =
        list.servers.iter().filter(|(_, server)| clients().any(|url| server.client.as_ref() == Some(url)));
    if let (Some((id, _)), None) = (exact.next(), exact.next()) {
        return Some(id.clone());
    }
    let own = clients().find_map(|url| host(url))?;
    let mut there = list.servers.iter().filter(|(_, server)| host(&server.quorum).as_ref() == Some(&own));
    match (there.next(), there.next()) {
        (Some((id, _)), None) => Some(id.clone()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::BackendKind;
    use crate::facts::Observed;
    use crate::plan::{Ownership, SeenCopy};
    use crate::recover::testing::sample_situation;
    use crate::site::ServerConfig;

    fn situation(list: &str) -> Situation {
        let mut situation = sample_situation();
        situation.facts.common.backend = BackendKind::Zookeeper;
        for member in &mut situation.facts.common.members {
            member.id = format!("{}:2181", member.name);
            member.client_urls = vec![member.id.clone()];
            member.endpoint = Some(member.id.clone());
        }
        let owner = Ownership { uid: 0, gid: 0, mode: 0o755 };
        let config = ServerConfig {
            is_replaceable: true,
            path: "/etc/zoo.cfg".into(),
            text: list.to_owned(),
            dynamic: None,
            properties: Default::default(),
            dir_owner: owner,
            has_next: false,
            sasl: None,
            owner,
        };
        situation.sites.get_mut("n1").expect("a site").zookeeper.config = Observed::Known(config);
        adopt_listed_ids(&mut situation);
        situation
    }

    fn ids(situation: &Situation) -> Vec<&str> {
        situation.facts.common.members.iter().map(|member| member.id.as_str()).collect()
    }

    #[test]
    fn ids_are_those_of_the_survivors_list() {
        let found = situation("server.3=n1:1:2\nserver.1=n2:1:2\nserver.2=n3:1:2:observer\n");
        assert_eq!(ids(&found), ["3", "1", "2"]);
        assert!(!found.facts.common.members[2].voter);
    }

    #[test]
    fn voters_that_only_a_disk_lists_are_old_members() {
        let mut found = situation("server.1=n1:1:2\nserver.8=old8:1:2\nserver.9=old9:1:2:observer\n");
        let list = |found: &Situation| -> Vec<String> {
            list_undeclared_voters(found, &found.facts.common.members).iter().map(Member::label).collect()
        };
        let (at, position) = (found.sites["n1"].copy_dirs(), Some(Position { term: 1, index: 5 }));
        found.copies =
            [("n1".into(), SeenCopy { member: "n1".into(), at, position, stamp: "any".into() })].into();
        assert_eq!(list(&found), ["server.8"]);
        found.copies.clear();
        assert!(list(&found).is_empty(), "the settings of an empty host say nothing about the old ensemble");
    }

    #[test]
    fn an_empty_host_that_no_disk_lists_is_no_old_member() {
        let mut found = situation("server.1=n1:1:2\nserver.2=n2:1:2\n");
        found.facts.common.membership = Observed::Known(MembershipSource::Declared);
        for (name, id, index) in [("n1", "1", 5), ("n2", "2", 0), ("n3", "7", 0)] {
            let site = found.sites.get_mut(name).expect("a site");
            site.identity = Observed::Known(Some(id.into()));
            let position = Some(Position { term: 0, index });
            let copy = SeenCopy { member: name.into(), at: site.copy_dirs(), position, stamp: "any".into() };
            found.copies.insert(name.into(), copy);
        }
        adopt_listed_ids(&mut found);
        assert_eq!(ids(&found), ["1", "2"]);
    }

    #[test]
    fn nothing_is_guessed() {
        let unknown = situation("server.1=10.0.0.1:1:2\nserver.2=n2:1:2\nserver.3=n3:1:2\n");
        assert_eq!(ids(&unknown), ["n1:2181", "n2:2181", "n3:2181"]);
        let on_one_host = situation("server.1=n1:1:2\nserver.2=n1:3:4\nserver.3=n3:1:2\n");
        assert_eq!(ids(&on_one_host)[0], "n1:2181");
    }
}
