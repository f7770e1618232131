//! Addresses that lead to several members: a load balancer, a proxy, a Service of Kubernetes. Each connection, or each request,
//! may reach another member. So an answer counts for a member only if it has that member's id.

use super::parse::list_of_proxy;
use super::parse_address;
use super::response::{MemberDetails, MemberStatus};
use crate::backend::membership::ListedMembers;
use crate::facts::{Listener, ListenerKind, Member, Observed, Reason};
use crate::transport::address::Address;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Ids of the members behind each address that leads to several.
#[derive(Default)]
pub(super) struct SharedAddresses(BTreeMap<Address, BTreeSet<String>>);

/// The details of each address, by its URL.
type Details = BTreeMap<String, MemberDetails>;

impl SharedAddresses {
    pub(super) fn find(statuses: &[Arc<MemberStatus>], details: &Details) -> SharedAddresses {
        let mut shared = BTreeMap::new();
        for status in statuses {
            let mut ids = details.get(&status.address.url()).map(ids_in_answers).unwrap_or_default();
            ids.extend(member_id(status).cloned());
            // The list of the server there, else any: addresses of two clusters may have been given.
            let lists =
                std::iter::once(status).chain(statuses).filter_map(|status| status.members.as_ref().ok());
            let advertisers =
                lists.take(1).flat_map(|list| find_advertisers(&status.address, list)).collect();
            let is_proxy = status.members.as_ref().is_err_and(|trouble| *trouble == list_of_proxy());
            let enough = if is_proxy { 1 } else { 2 };
            if let Some(ids) = [advertisers, ids].into_iter().find(|ids| ids.len() >= enough) {
                shared.insert(status.address.clone(), ids);
            }
        }
        SharedAddresses(shared)
    }

    pub(super) fn contains(&self, address: &Address) -> bool {
        self.0.contains_key(address)
    }

    pub(super) fn members_behind(&self, address: &Address) -> Vec<String> {
        self.0.get(address).into_iter().flatten().cloned().collect()
    }

    /// The certificate at a shared address may be that of any member, or of a proxy. It stays unless the member has
    /// another client listener that has answered.
    pub(super) fn drop_shared_listeners(&self, member: &mut Member) {
        let is_own =
            |listener: &Listener| self.0.keys().all(|address| address.authority() != listener.address);
        let has_answered =
            |listener: &&Listener| listener.kind == ListenerKind::Client && listener.chain.known().is_some();
        if member.listeners.iter().filter(has_answered).any(is_own) {
            member.listeners.retain(is_own);
        }
    }

    /// The status from an address that leads only to the member that gave this one, if this one came through a shared address.
    fn find_direct_status<'a>(
        &self,
        status: &MemberStatus,
        statuses: &'a [Arc<MemberStatus>],
    ) -> Option<&'a MemberStatus> {
        let mut direct = statuses.iter().map(Arc::as_ref).filter(|other| !self.contains(&other.address));
        direct.find(|other| self.contains(&status.address) && is_same_member(status, other))
    }

    /// The first status of a member counts. A shared address stays first if only it receives the credentials: then it gets the
    /// pages that need none from the member's own address.
    pub(super) fn prefer_direct_addresses(&self, statuses: &mut [Arc<MemberStatus>], details: &mut Details) {
        let mut replaced = BTreeSet::new();
        for status in statuses.iter() {
            let Some(direct) = self.find_direct_status(status, statuses) else { continue };
            if direct.withheld.is_none() {
                replaced.insert(status.address.clone());
                continue;
            }
            let pages = details.get(&direct.address.url()).cloned();
            if let (Some(pages), Some(own)) = (pages, details.get_mut(&status.address.url())) {
                *own =
                    MemberDetails { read: own.read.clone(), status_again: own.status_again.clone(), ..pages };
            }
        }
        statuses.sort_by_key(|status| replaced.contains(&status.address));
    }
}

pub(super) fn member_id(status: &MemberStatus) -> Option<&String> {
    status.answer.as_ref().ok().map(|answer| &answer.member_id)
}

fn is_same_member(one: &MemberStatus, other: &MemberStatus) -> bool {
    let (Ok(one), Ok(other)) = (&one.answer, &other.answer) else { return false };
    one.member_id == other.member_id && one.cluster_id == other.cluster_id
}

pub(super) fn ids_in_answers(details: &MemberDetails) -> BTreeSet<String> {
    // An address that the config file declares for the metrics says nothing about this one.
    let metrics = details
        .metrics
        .known()
        .into_iter()
        .chain(&details.earlier)
        .filter(|_| details.metrics_url == details.url);
    let ids = metrics.filter_map(|metrics| metrics.member_id.as_ref());
    let ids = ids.chain(details.vars.known().and_then(|vars| vars.member_id.as_ref()));
    let ids = ids.chain(details.behind.keys());
    ids.chain(details.status_again.known().map(|status| &status.member_id)).cloned().collect()
}

/// Members that advertise this address beside one of their own. Without their own, it may be `localhost` on each machine.
fn find_advertisers(address: &Address, list: &ListedMembers) -> BTreeSet<String> {
    let is_advertised_once =
        |url: &String| list.values().filter(|other| other.client_urls.contains(url)).count() == 1;
    let advertisers = list.iter().filter(|(_, member)| {
        member.client_urls.iter().any(|url| parse_address(url).is_ok_and(|own| own == *address))
            && member.client_urls.iter().any(is_advertised_once)
    });
    advertisers.map(|(id, _)| id.clone()).collect()
}

/// Whether the member with this status served a page that has this id. A page without an id may be that of a proxy: it counts
/// only if the member answers at no other address.
pub(super) fn is_own_page(
    page_id: Option<&String>,
    status: &MemberStatus,
    statuses: &[Arc<MemberStatus>],
) -> bool {
    match page_id {
        Some(id) => member_id(status).is_none_or(|own| own == id),
        None => {
            !statuses.iter().any(|other| other.address != status.address && is_same_member(status, other))
        }
    }
}

/// Drops what the member that gave the status of an address has not answered itself.
pub(super) fn drop_foreign_answers(statuses: &[Arc<MemberStatus>], details: &mut Details) {
    for status in statuses {
        let Some(details) = details.get_mut(&status.address.url()) else { continue };
        let is_foreign = |id: Option<&String>| !is_own_page(id, status, statuses);
        details.earlier.take_if(|earlier| is_foreign(earlier.member_id.as_ref()));
        if details.metrics.known().is_some_and(|metrics| is_foreign(metrics.member_id.as_ref())) {
            let own = member_id(status).and_then(|id| details.behind.get(id)).cloned();
            details.metrics = Observed::from_option(own, Reason::shared_endpoint());
            details.versions = Observed::unknown(Reason::shared_endpoint());
        }
        if details.vars.known().is_some_and(|vars| is_foreign(vars.member_id.as_ref())) {
            details.vars = Observed::unknown(Reason::shared_endpoint());
            details.clock = Observed::unknown(Reason::shared_endpoint());
        }
        if details.status_again.known().is_some_and(|again| is_foreign(Some(&again.member_id))) {
            details.status_again = Observed::unknown(Reason::shared_endpoint());
        }
    }
}

#[cfg(test)]
mod tests;
