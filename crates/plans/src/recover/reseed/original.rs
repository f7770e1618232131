//! A copy of Consul or Vault has the keys of its original, and a higher term. If one of its servers found one of the original, the
//! two would merge, and the copy's data would replace the original's.

use super::ReseedChoice;
use crate::advice::Advice;
use crate::facts::{BackendKind, Member};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::recover::destination::{is_address_of, is_same_host};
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

impl ReseedChoice<'_> {
    fn list_places_of_copy(&self) -> Vec<(&Member, &Site)> {
        self.destination.list_sites(self.situation).filter(|_| self.situation.is_copy()).collect()
    }

    pub(super) fn check_original_is_left_alone(&self) -> Result<(), Refusal> {
        let (places, saved) = (self.list_places_of_copy(), self.situation.list_backup_members());
        let is_saved =
            |join: &str| saved.iter().flat_map(|one| &one.peer_urls).any(|url| is_same_host(url, join));
        let names: Vec<String> = saved.iter().map(Member::label).collect();
        let confirm = self.situation.can_name_backup_members().then(|| {
            Advice::offer(
                "If the original is gone, confirm that instead: ",
                self.situation.repeat_with_dead(&names),
            )
            .say(".")
        });
        Refusal::join(places.iter().filter_map(|(member, site)| {
            let mut others = list_joins(site)?;
            others.retain(|join| !places.iter().any(|(_, site)| is_address_of(join, site)));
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
                )).and(confirm.clone().unwrap_or_default()),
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
