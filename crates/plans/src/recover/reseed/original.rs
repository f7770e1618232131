//! A copy of Consul or Vault has the keys of its original, and a higher term. If one of its servers found one of the original, the
//! two would merge, and the copy's data would replace the original's. A copy also acts on whatever its data names outside the cluster.

use super::ReseedChoice;
use crate::advice::Advice;
use crate::facts::{BackendKind, FileFacts, Member};
use crate::hazard::{Hazard, HazardName};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{AnyOperation, Step};
use crate::quote::shell_join;
use crate::recover::destination::{is_address_of, is_same_host};
use crate::site::Site;
use crate::value::format_count;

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
        let is_new = |address: &str| places.iter().any(|(_, site)| is_address_of(address, site));
        // A host that was cloned from the original has these files.
        let remembered = places.iter().filter_map(|(member, site)| {
            let mut agents = site.consul.known_agents.iter().flat_map(|(file, all)| all.iter().map(move |one| (file, one)));
            let (file, agent) = agents.find(|(_, agent)| is_saved(agent) && !is_new(agent))?;
            let file = file.display().to_string();
            let rename = site.command_on_host(shell_join(&["mv".to_owned(), file.clone(), format!("{file}.original")]));
            Some(Err(Refusal::new(
                RefusalRule::CannotStart,
                format!("{} would join {agent}, a server of the cluster that the backup is from, because {file} has it", member.label()),
                Advice::offer("A copy that reaches its original overwrites it. Set that file aside: ", rename),
            )))
        });
        Refusal::join(remembered.chain(places.iter().filter_map(|(member, site)| {
            let mut others = list_joins(site)?;
            others.retain(|join| !is_new(join));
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
        })))
    }

    pub(super) fn list_hazards_of_copy(&self, steps: &[Step]) -> Vec<Hazard> {
        let Some(backup) = self.situation.files_backup.as_ref().filter(|_| self.situation.is_copy()) else {
            return Vec::new();
        };
        let of_data = match &backup.files {
            FileFacts::Consul(files) => files.snapshot.as_ref().and_then(find_outside_contacts),
            FileFacts::Vault(files) => files.data.as_ref().and_then(|data| find_revoked_leases(data.leases)),
            // A standalone server has no list to write.
            FileFacts::Zookeeper(files)
                if self.is_standalone() && files.tree.as_ref().is_some_and(|tree| tree.config.is_empty()) =>
            {
                None
            }
            FileFacts::Zookeeper(_) => find_kept_member_list(steps),
            // The data of etcd names no other server.
            FileFacts::Etcd(_) => None,
        };
        self.find_unread_joins().into_iter().chain(of_data).collect()
    }

    fn find_unread_joins(&self) -> Option<Hazard> {
        let places = self.list_places_of_copy();
        let unread = places.iter().filter(|(_, site)| {
            list_joins(site).is_none_or(|joins| site.is_container() && !joins.is_empty())
        });
        let names = unread.map(|(member, _)| member.label()).collect::<Vec<_>>().join(", ");
        (!names.is_empty()).then(|| {
            Hazard::new(
                HazardName::CopyReachesOriginal,
                "the copy may join its original, and would overwrite the original's data",
                format!("it is not known which servers {names} will join"),
                Advice::by_hand(
                    "Make sure that `retry_join` leads to no server of the original, and remove `retry_join_wan`. Or keep the copy \
                     from reaching the original's network.",
                ),
            )
        })
    }
}

fn find_outside_contacts(snapshot: &crate::facts::ConsulSnapshot) -> Option<Hazard> {
    let secrets = &snapshot.secrets;
    let kinds = [(secrets.peering_secrets, "peered clusters"), (secrets.ca_credentials, "an external CA")];
    let kinds: Vec<&str> = kinds.into_iter().filter(|(count, _)| *count > 0).map(|(_, kind)| kind).collect();
    let kinds = kinds.join(" and ");
    (!kinds.is_empty()).then(|| {
        Hazard::new(
            HazardName::CopyReachesOriginal,
            "the copy acts in the name of its original in other systems",
            format!("the backup has the credentials for {kinds}"),
            Advice::by_hand(format!("Keep the copy from reaching {kinds}.")),
        )
    })
}

fn find_revoked_leases(leases: u64) -> Option<Hazard> {
    (leases > 0).then(|| {
        Hazard::new(
            HazardName::CopyRevokesLeases,
            "the copy revokes the original's leases in the databases and cloud accounts that issued them",
            format!("the backup has {}", format_count(leases, "lease")),
            Advice::by_hand("Keep the copy from reaching those systems."),
        )
    })
}

fn find_kept_member_list(steps: &[Step]) -> Option<Hazard> {
    let keeps_list =
        |step: &&Step| matches!(&step.action, AnyOperation::SeedServer(seed) if seed.member_list.is_empty());
    steps.iter().find(keeps_list).map(|step| {
        Hazard::new(
            HazardName::CopyReachesOriginal,
            "clients such as Curator would connect to the original, which /zookeeper/config of the copy still lists",
            format!("the server lines for {} are not known", step.host),
            Advice::by_hand("Set `peer_url` of each member in the config file."),
        )
    })
}
