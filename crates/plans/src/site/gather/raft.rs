//! The files of servers that use HashiCorp's Raft library.

use super::{Hosts, consul, vault};
use crate::backend::membership::ListedMembers;
use crate::facts::{BackendKind, ListedMember, Member};
use crate::host::Host;
use crate::site::Site;
use crate::target::DeclaredMember;
use crate::transport::Deadline;
use futures_util::future::join_all;
use std::collections::BTreeMap;

pub(super) async fn inspect_raft(
    site: &mut Site,
    member: &DeclaredMember,
    host: &dyn Host,
    deadline: Deadline,
) {
    site.raft.files = host.list_dir(&site.data_part(), deadline).await.unwrap_or_default();
    match site.backend {
        BackendKind::Consul => consul::inspect_consul(site, member, host, deadline).await,
        BackendKind::Vault => vault::inspect_vault(site, host, deadline).await,
        BackendKind::Etcd | BackendKind::Zookeeper => {}
    }
}

/// The members in the files of the running servers, else of the stopped ones, if all of them have the same. With access control, a
/// server that was restarted without a leader knows no token, and reports nothing. Each site keeps the list that was read.
/// The lists of the `dead` members count only if no other member has one.
pub async fn read_raft_members(
    hosts: &Hosts,
    sites: &mut BTreeMap<String, Site>,
    dead: &[String],
) -> Option<ListedMembers> {
    let mut lists = Vec::new();
    for runs in [true, false] {
        let is_wanted =
            |site: &&mut Site| site.may_have_log() && (site.running.known() == Some(&true)) == runs;
        let reads = sites.iter_mut().filter(|(_, site)| is_wanted(site)).map(async |(name, site)| {
            site.raft.stored_members = read_stored_members(hosts, site).await.unwrap_or_default();
            // An empty server takes no part until it has joined.
            let list = Some(site.raft.stored_members.clone()).filter(|list| !list.is_empty());
            list.map(|list| (dead.contains(name), list))
        });
        lists.extend(join_all(reads).await.into_iter().flatten());
        if !lists.is_empty() {
            break;
        }
    }
    let has_only_dead = lists.iter().all(|(is_dead, _)| *is_dead);
    let mut lists: Vec<ListedMembers> =
        lists.into_iter().filter(|(is_dead, _)| has_only_dead || !is_dead).map(|(_, list)| list).collect();
    lists.dedup_by(|one, other| one.keys().eq(other.keys()));
    let [mut members] = <[_; 1]>::try_from(lists).ok()?;
    for (name, site) in sites {
        if let Some(member) = site.identity.known().and_then(|id| members.get_mut(id.as_ref()?))
            && member.name.is_empty()
        {
            member.name.clone_from(name);
        }
    }
    Some(members).filter(|members| !members.is_empty())
}

/// Gives each site that is none of these members the list in its own files.
pub async fn read_lists_of_outsiders(hosts: &Hosts, sites: &mut BTreeMap<String, Site>, members: &[Member]) {
    let outsiders = sites
        .iter_mut()
        .filter(|(name, site)| site.may_have_log() && members.iter().all(|member| member.name != **name));
    let reads = outsiders.map(async |(_, site)| {
        site.raft.stored_members = read_stored_members(hosts, site).await.unwrap_or_default();
    });
    join_all(reads).await;
}

async fn read_stored_members(hosts: &Hosts, site: &Site) -> Option<ListedMembers> {
    let host = hosts.open(&site.spec).ok()?;
    let servers = match site.backend {
        BackendKind::Vault => vault::read_stored_servers(host.as_ref(), site).await.ok()?,
        BackendKind::Consul => consul::read_stored_servers(host.as_ref(), site).await?,
        BackendKind::Etcd | BackendKind::Zookeeper => return None,
    };
    let members = servers.into_iter().map(|server| {
        let name = server.name.unwrap_or_default();
        (
            server.id,
            ListedMember {
                name,
                voter: server.voter,
                peer_urls: vec![server.address],
                client_urls: Vec::new(),
            },
        )
    });
    Some(members.collect())
}
