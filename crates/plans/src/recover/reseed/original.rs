//! A copy of Consul or Vault has the keys of its original, and a higher term. If one of its servers found one of the original, the
//! two would merge, and the copy's data would replace the original's.

use super::ReseedChoice;
use crate::address::Address;
use crate::advice::Advice;
use crate::facts::{BackendKind, Member};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::recover::destination::is_same_host;
use crate::site::Site;

/// `None` if its settings were not read.
fn list_joins(site: &Site) -> Option<Vec<&String>> {
    match site.backend {
        BackendKind::Consul => Some(site.consul.setup.as_ref()?.joins.iter().collect()),
        BackendKind::Vault => Some(site.vault.setup.as_ref()?.joins.iter().collect()),
        // The run writes their member lists.
        BackendKind::Etcd | BackendKind::Zookeeper => Some(Vec::new()),
    }
}

/// Whether an entry of `retry_join` is known to mean this server. A name may resolve differently on each host, so it has to be one
/// by which the config file knows the server.
fn is_address_of(join: &str, (member, site): (&Member, &Site)) -> bool {
    let login = site.spec.ssh_destination().and_then(|login| login.rsplit('@').next());
    let mut known = member.endpoint.iter().chain(&member.peer_urls).map(String::as_str).chain(login);
    known.any(|own| is_same_host(own, join))
        || Address::parse(join, false, 1).is_ok_and(|at| site.addresses.has_ip(&at.host) == Some(true))
}

impl ReseedChoice<'_> {
    fn list_places_of_copy(&self) -> Vec<(&Member, &Site)> {
        self.destination.list_sites(self.situation).filter(|_| self.situation.is_copy()).collect()
    }

    pub(super) fn check_original_is_left_alone(&self) -> Result<(), Refusal> {
        let (places, saved) = (self.list_places_of_copy(), self.situation.list_backup_members());
        let is_saved =
            |join: &str| saved.iter().flat_map(|one| &one.peer_urls).any(|url| is_same_host(url, join));
        Refusal::join(places.iter().filter_map(|(member, site)| {
            let mut others = list_joins(site)?;
            others.retain(|join| !places.iter().any(|place| is_address_of(join, *place)));
            let (join, what) = match others.iter().find(|join| is_saved(join)) {
                Some(join) => (join, "a server of the cluster that the backup is from"),
                // Containers find each other by the name of a service.
                None if site.is_container() => return None,
                None => (others.first()?, "which is not known to be one of the new servers"),
            };
            Some(Err(Refusal::new(
                RefusalRule::CannotStart,
                format!("{} would join {join}, {what}", member.label()),
                Advice::by_hand(format!(
                    "Give its `retry_join` on {} only the IP addresses of the new servers, or their names in the config file, and \
                     remove `retry_join_wan`. A copy that reaches its original overwrites it.",
                    site.host
                )),
            )))
        }))
    }

    pub(super) fn warn_about_unread_joins(&self) -> Option<String> {
        let places = self.list_places_of_copy();
        let unread = places.iter().filter(|(_, site)| {
            list_joins(site).is_none_or(|joins| site.is_container() && !joins.is_empty())
        });
        let names: Vec<String> = unread.map(|(member, _)| member.label()).collect();
        (!names.is_empty()).then(|| {
            format!(
                "WARNING: it is not known which servers {} will join. Make sure that `retry_join` leads to none of the original: a \
                 copy that reaches its original overwrites it.",
                names.join(", ")
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::recover::testing::sample_situation;

    #[test]
    fn only_what_is_known_to_be_a_new_server_may_be_joined() {
        let mut site = sample_situation().sites.remove("n1").expect("a site");
        site.addresses.ips = ["10.0.0.4".parse().expect("an address")].into();
        let member = Member { endpoint: Some("http://staging-1:8500".into()), ..Member::default() };
        for (join, is_own) in [
            ("10.0.0.4", true),
            ("staging-1:8301", true),
            ("10.0.0.1", false),
            ("prod-1", false),
            ("provider=aws tag_key=consul", false),
        ] {
            assert_eq!(is_address_of(join, (&member, &site)), is_own, "{join}");
        }
    }
}
