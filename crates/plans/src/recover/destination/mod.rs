//! The cluster that is wanted, apart from the one that was.
//!
//! The old members are what a survivor, a disk, a backup or an earlier `check` lists. They say what has to be fenced. The
//! destination is every member of the config file whose host answers, under the name that it has there, and at the address in its
//! own settings. For example, a backup lists m1 to m5, and the config file has n1 to n3: the operator confirms that the five are
//! dead, their addresses are watched, and the three are built.

mod peers;
#[cfg(test)]
mod tests;

use super::disks::DiskContent;
use super::lost_members::refuse_unproven_members;
use super::restarted_empty::show_as_silent;
use super::situation::Situation;
use crate::address::Address;
use crate::advice::Advice;
use crate::facts::{CommonFacts, Member, Reason, StartMounts};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{PortsClosed, Step};
use crate::site::Site;
pub(crate) use peers::read_own_urls;
pub(super) use peers::{find_own_line, is_address_of, is_same_host};

/// Before the name of a member, for whatever runs at its old address.
pub(super) const FORMER: &str = "the former ";

#[derive(Debug, Clone, Default)]
pub(super) struct Destination {
    /// The old members first, in their order.
    pub(super) places: Vec<Place>,
    /// Members of the config file that are not used, each with the reason as a phrase.
    pub(super) unused: Vec<(String, String)>,
    /// The unused members whose peer address is not known.
    unaddressed: Vec<String>,
}

#[derive(Debug, Clone)]
pub(super) struct Place {
    /// The member with the addresses that it will have. A new one has no id.
    pub(super) member: Member,
    pub(super) change: PlaceChange,
    /// Whether its peer address only follows from its endpoint.
    is_address_assumed: bool,
}

#[derive(Debug, Clone, PartialEq)]
pub(super) enum PlaceChange {
    None,
    /// The member has moved from the address at which its cluster knows it.
    Moved(Box<Member>),
    New,
}

impl Situation {
    /// Gives the old members their names in the config file, and shows as stopped those that cannot take part in a quorum.
    pub(super) fn find_destination(&self, old: &mut CommonFacts) -> Destination {
        self.adopt_declared_names(old);
        // Servers that wait for a first leader are stopped first, and the hosts show more of the others than they do.
        old.forming.take_if(|forming| !self.given_up.is_empty() && forming.unjoined.is_empty());
        let mut destination = Destination::default();
        let listed = old.members.iter().map(|member| (&member.name, Some(member)));
        let new = self.sites.keys().filter(|name| old.members.iter().all(|member| member.name != **name));
        for (name, member) in listed.chain(new.map(|name| (name, None))) {
            let site = self.sites.get(name).filter(|site| site.running.known().is_some());
            let Some(site) = site.filter(|_| !self.is_replaced(name)) else { continue };
            // A server that runs with data of its own may have clients.
            let is_in_use = self.runs_with_data(name, site);
            let is_asked_for =
                self.replaces_data || self.replacements.iter().any(|one| one.new.name == *name);
            let may_be_taken = self.assumed_dead.contains(name)
                || self.was_in_abandoned_run(name)
                || is_asked_for && !is_in_use;
            if member.is_none() && !self.has_empty_disk(name) && !may_be_taken {
                let why = format!(
                    "it is not a member of the cluster, and has data. To use its host, add --assume-dead={name}"
                );
                destination.unused.push((name.clone(), why));
                continue;
            }
            match peers::find_place(self, name, site, member, old) {
                Some(place) => destination.places.push(place),
                None => {
                    destination.unused.push((
                        name.clone(),
                        "its peer address is not known. Set its `peer_url` in the config file".to_owned(),
                    ));
                    destination.unaddressed.push(name.clone());
                }
            }
        }
        for member in old.members.iter_mut().filter(|member| !member.reachable) {
            let site = self.sites.get(&member.name);
            let is_down = site.is_some_and(|site| {
                site.running.known() == Some(&false) || self.cannot_start(&member.name, site)
            });
            if is_down || self.is_assumed_dead(member) || destination.has_moved(member) {
                show_as_silent(member, "its server is not running");
            }
        }
        destination
    }

    /// Whether no server starts on its files, however often its service tries. Files that a server writes to can look damaged.
    pub(super) fn cannot_start(&self, name: &str, site: &Site) -> bool {
        site.has_process != Some(true) && matches!(self.judge_disk(name, site), DiskContent::Damaged(_))
    }

    fn has_empty_disk(&self, name: &str) -> bool {
        self.sites.get(name).is_some_and(|site| self.judge_disk(name, site) == DiskContent::Empty)
    }

    /// The package of etcd starts a cluster of one member, to which nobody has written.
    fn runs_with_data(&self, name: &str, site: &Site) -> bool {
        let database = site.etcd_files().and_then(|files| files.database.as_ref());
        site.running.known() == Some(&true)
            && !self.has_empty_disk(name)
            && database.is_none_or(|database| database.revision > 1)
    }

    fn is_replaced(&self, name: &String) -> bool {
        self.replacements.iter().any(|one| one.old == *name)
            && self.replacements.iter().all(|one| one.new.name != *name)
    }

    /// A member is known by the id in its files, else by its endpoint. Its name in the cluster stays valid for `--assume-dead`.
    fn adopt_declared_names(&self, old: &mut CommonFacts) {
        for (name, site) in &self.sites {
            let is_new = self.replacements.iter().any(|one| one.new.name == *name);
            if is_new || old.members.iter().any(|member| member.name == *name) {
                continue;
            }
            let stored = site.etcd_files().and_then(|files| Some(&files.identity.as_ref()?.member));
            let id = stored.or(site.identity.known().and_then(Option::as_ref));
            let endpoint = site.addresses.endpoint.as_ref().filter(|url| self.is_own_endpoint(url, site));
            let is_at = |member: &Member| {
                member.endpoint.iter().chain(&member.client_urls).any(|url| Some(url) == endpoint)
            };
            let mut free: Vec<&mut Member> =
                old.members.iter_mut().filter(|member| !self.sites.contains_key(&member.name)).collect();
            // The id of a ZooKeeper server is a small number, which a server of any ensemble has.
            let has_data = self.judge_disk(name, site) != DiskContent::Empty;
            let by_id =
                free.iter().position(|member| Some(&member.id) == id && (has_data || member.id.len() > 3));
            if let Some(at) = by_id.or_else(|| free.iter().position(|member| is_at(member))) {
                let known = std::mem::replace(&mut free[at].name, name.clone());
                free[at].possible_names = Vec::from_iter(Some(known).filter(|known| !known.is_empty()));
            }
        }
    }

    /// Not that of a load balancer, or the loopback address of another machine.
    fn is_own_endpoint(&self, url: &String, site: &Site) -> bool {
        let is_loopback = Address::parse(url, false, 1).is_ok_and(|address| address.is_loopback());
        self.sites.values().filter(|other| other.addresses.endpoint.as_ref() == Some(url)).count() == 1
            && !(is_loopback && site.is_over_ssh())
    }
}

impl Destination {
    /// Whether a new member takes the place of an old one, by its name or by their number.
    pub(super) fn replaces(&self, situation: &Situation, member: &Member) -> bool {
        let is_undeclared = !situation.sites.contains_key(&member.name) && situation.replacements.is_empty();
        situation.replacements.iter().any(|one| one.old == member.name)
            || is_undeclared && self.list_new().next().is_some()
    }

    pub(super) fn find_place(&self, name: &str) -> Option<&Place> {
        self.places.iter().find(|place| place.member.name == name)
    }

    pub(super) fn has_moved(&self, member: &Member) -> bool {
        self.find_place(&member.name).is_some_and(|place| matches!(place.change, PlaceChange::Moved(_)))
    }

    /// Whether the old member list does not describe it.
    pub(super) fn is_reshaped(&self) -> bool {
        self.places.iter().any(|place| place.change != PlaceChange::None)
    }

    pub(super) fn list_sites<'a>(
        &'a self,
        situation: &'a Situation,
    ) -> impl Iterator<Item = (&'a Member, &'a Site)> {
        self.places.iter().filter_map(|place| Some((&place.member, situation.sites.get(&place.member.name)?)))
    }

    pub(super) fn list_new(&self) -> impl Iterator<Item = &Member> {
        self.places.iter().filter(|place| place.change == PlaceChange::New).map(|place| &place.member)
    }

    /// New members with a directory of their own. One that takes over the directory of the member that it replaces shares it with
    /// nobody, and what is in it may be of that member.
    pub(super) fn list_new_elsewhere<'a>(
        &'a self,
        situation: &'a Situation,
    ) -> impl Iterator<Item = &'a Member> {
        let locate = |name: &String| situation.sites.get(name).map(|site| (&site.host, &site.data_dir));
        self.list_new().filter(move |new| {
            let mut replaced =
                situation.replacements.iter().filter(|one| one.new.name == new.name && one.old != new.name);
            !replaced.any(|one| locate(&one.old) == locate(&new.name))
        })
    }

    /// Members that have moved, at their old addresses, unless another place has those now.
    fn list_former(&self) -> impl Iterator<Item = &Member> {
        let old = self.places.iter().filter_map(|place| match &place.change {
            PlaceChange::Moved(old) => Some(old.as_ref()),
            PlaceChange::None | PlaceChange::New => None,
        });
        let is_taken = |old: &Member| {
            let mut used = self.places.iter().flat_map(|place| &place.member.peer_urls);
            used.any(|url| old.peer_urls.contains(url))
        };
        old.filter(move |old| !is_taken(old))
    }

    /// Old members whose name is now that of an empty host at another address. Nothing shows that their own hosts are off.
    pub(super) fn list_vacated<'a>(&'a self, situation: &'a Situation) -> impl Iterator<Item = &'a Member> {
        self.list_former().filter(|old| situation.has_empty_disk(&old.name))
    }

    /// A member's disk at a new address may be a clone, and its original may serve at the old one. So may the members of a backup
    /// that goes onto other hosts, whatever the operator has stated.
    pub(super) fn require_old_addresses_closed(&self, situation: &Situation, steps: &mut [Step]) {
        let is_declared = |url: &String| {
            let host = Address::parse(url, false, 1).map(|address| address.host).unwrap_or_default();
            let mut running = situation.sites.values().filter(|site| site.running.known() == Some(&true));
            running.any(|site| site.is_container() || site.addresses.has_ip(&host) == Some(true))
        };
        let saved = situation.list_backup_members();
        let is_elsewhere = |old: &&Member| {
            let mut used = self.places.iter().flat_map(|place| &place.member.peer_urls);
            situation.is_assumed_dead(old)
                && !situation.is_copy()
                && !old.peer_urls.is_empty()
                && !situation.sites.values().any(Site::is_container)
                && !used.any(|url| old.peer_urls.iter().any(|own| is_same_host(own, url)))
        };
        let moved = self.list_former().filter(|old| !situation.has_empty_disk(&old.name));
        let moved = moved.chain(saved.iter().filter(is_elsewhere)).filter(|_| !situation.for_scripts);
        let closed = moved.filter(|old| !old.peer_urls.iter().any(is_declared)).map(|old| {
            PortsClosed { member: format!("{FORMER}{}", old.label()), addresses: old.peer_urls.clone() }
                .into()
        });
        if let Some(first) = steps.first_mut() {
            first.pre.extend(closed);
        }
    }

    /// What only the operator can confirm about those, and members that were asked for and cannot be used.
    pub(super) fn check(&self, situation: &Situation) -> Result<(), Refusal> {
        let unproven = self.list_vacated(situation).filter(|old| !situation.is_assumed_dead(old));
        let unproven: Vec<(String, String)> = unproven
            .map(|old| {
                (
                    old.label(),
                    format!("it was at {}, and the config file has a new host", old.peer_urls.join(", ")),
                )
            })
            .collect();
        let vacated = (!unproven.is_empty()).then(|| refuse_unproven_members(situation, &unproven));
        let is_needed = self.places.is_empty() && !self.unaddressed.is_empty();
        let unaddressed = is_needed.then(|| {
            Refusal::new(
                RefusalRule::NoSite,
                format!(
                    "the peer addresses of {} are not known: their services do not show their settings",
                    self.unaddressed.join(", ")
                ),
                Advice::by_hand("Set `peer_url` of these members in the config file."),
            )
        });
        let missing = situation.replacements.iter().filter(|one| self.find_place(&one.new.name).is_none()).map(|one| {
            let (name, site) = (&one.new.name, situation.sites.get(&one.new.name));
            if let Some(site) = site.filter(|site| situation.runs_with_data(name, site)) {
                return Refusal::new(
                    RefusalRule::NoSite,
                    format!("the host of the new member {name} runs a server with data in {}, perhaps of another cluster", site.data_dir.display()),
                    Advice::by_hand("Check the address in --replace.")
                        .and(Advice::offer("To stop that server, and set its data aside: ", situation.repeat_with_dead([name])).say(".")),
                );
            }
            let why = site.and_then(|site| site.running.reason()).map_or("its host is not known", Reason::as_str);
            Refusal::new(
                RefusalRule::NoSite,
                format!("the new member {} cannot join: {why}", one.new.name),
                "Install the server there with a service that starts it, or declare its host, data_dir and service in the config file.",
            )
        });
        Refusal::join(vacated.into_iter().chain(unaddressed).chain(missing).map(Err))
    }

    /// Leaves out the places that have no room for `bytes`, and the dead members whose disks are not mounted, unless no place would
    /// be left. Returns their names. A cluster whose data is only replaced keeps its size.
    pub(super) fn leave_out_full(&mut self, situation: &Situation, bytes: u64) -> Vec<String> {
        let full =
            self.list_sites(situation).filter(|(_, site)| site.lacks_room(bytes) && !site.is_container());
        let full: Vec<(String, String)> =
            full.map(|(member, site)| (member.name.clone(), describe_lack(site, bytes))).collect();
        let unmounted = self.list_sites(situation).filter_map(|(member, site)| match &site.start.mounts {
            StartMounts::Missing { mount_point, .. }
                if situation.is_assumed_dead(member) && !site.lacks_room(bytes) =>
            {
                Some((member.name.clone(), format!("its disk for {mount_point} is not mounted")))
            }
            StartMounts::Missing { .. } | StartMounts::Complete | StartMounts::Unread { .. } => None,
        });
        let full: Vec<(String, String)> = full.into_iter().chain(unmounted).collect();
        if full.len() == self.places.len() || situation.replaces_data {
            return Vec::new();
        }
        self.places.retain(|place| full.iter().all(|(name, _)| *name != place.member.name));
        self.unused.extend(full.iter().cloned());
        full.into_iter().map(|(name, _)| name).collect()
    }

    /// For the notes of a plan, as sentences.
    pub(super) fn describe(&self) -> Vec<String> {
        let changed = self.places.iter().filter_map(|place| {
            let (name, urls) = (&place.member.name, place.member.peer_urls.join(", "));
            let assumed = match place.is_address_assumed {
                true => " That address follows from its endpoint: if it is wrong, set its `peer_url` in the config file.",
                false => "",
            };
            match &place.change {
                _ if urls.is_empty() => None,
                PlaceChange::Moved(old) => Some(format!("{name} moves from {} to {urls}.{assumed}", old.peer_urls.join(", "))),
                PlaceChange::New => Some(format!("{name} is a new member, at {urls}.{assumed}")),
                PlaceChange::None => place.is_address_assumed.then(|| format!("{name} is at {urls}.{assumed}")),
            }
        });
        changed.chain(self.unused.iter().map(|(name, why)| format!("{name} is not used: {why}."))).collect()
    }
}

fn describe_lack(site: &Site, bytes: u64) -> String {
    let free = crate::value::format_bytes(site.free.known().copied().unwrap_or_default());
    let needed = crate::value::format_bytes(bytes.max(super::disks::MIN_FREE_BYTES));
    format!("{free} are free for {} on {}, and the data needs {needed}", site.data_dir.display(), site.host)
}
