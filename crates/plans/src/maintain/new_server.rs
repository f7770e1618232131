//! The server that `member add` or `member replace` brings in, and the machines on which that change can work.

use super::members::Machine;
use super::observe::{check_hold, compare_histories, find_sites, inspect_machine};
use crate::advice::Advice;
use crate::facts::{Facts, Member};
use crate::host::Hosts;
use crate::membership::{MembershipChange, has_same_urls};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::profile::JoinMethod;
use crate::site::Site;
use crate::site::gather::FileReading;
use crate::target::Target;
use std::time::Duration;

/// The member that is added.
pub struct NewServer<'a> {
    /// The server's name in the config file.
    pub name: &'a str,
    /// The server's name in the member list.
    pub listed_name: &'a str,
    pub peer_urls: &'a [String],
    pub learner: bool,
    /// The member that it replaces.
    pub old: Option<&'a Member>,
}

impl NewServer<'_> {
    pub fn list_changes(&self, listed_name: &str) -> Vec<MembershipChange> {
        let removal = self.old.map(|old| MembershipChange::Remove { id: old.id.clone() });
        let name = Some(listed_name.to_owned());
        let addition =
            MembershipChange::Add { name, peer_urls: self.peer_urls.to_vec(), learner: self.learner };
        removal.into_iter().chain([addition]).collect()
    }

    /// The member whose name and addresses it takes over.
    pub fn find_same_member(&self) -> Option<&Member> {
        self.old.filter(|old| old.name == self.name && has_same_urls(&old.peer_urls, self.peer_urls))
    }
}

/// The machines that a change works on.
pub struct Machines {
    pub new: Machine,
    /// The machine of the replaced member, if it is another one and answers.
    pub old: Option<Machine>,
    pub model: Option<Site>,
    pub server_id: Option<String>,
    /// The settings that the hold of a pod or a container changes.
    pub before_hold: Option<String>,
}

fn refuse(why: String, instead: impl Into<Advice>) -> Refusal {
    Refusal::new(RefusalRule::NoSite, why, instead)
}

/// `assume_paused`: the owner of the containers is stated to be paused.
pub async fn find_machines(
    target: &Target,
    facts: &Facts,
    new: &NewServer<'_>,
    host_timeout: Duration,
    assume_paused: bool,
) -> Result<Machines, Refusal> {
    let volumes = target.containers.as_ref().map(|containers| containers.volumes.clone());
    let hosts = Hosts::new(host_timeout).with_volumes(volumes);
    let before_hold = match &target.containers {
        Some(containers) => Some(check_hold(containers, assume_paused).await?),
        None => None,
    };
    let old_name = new.old.map(|old| old.name.as_str()).filter(|old| *old != new.name);
    let mut serving =
        facts.common.reachable_members().filter(|member| new.old.is_none_or(|old| old.id != member.id));
    let model = serving
        .find(|member| target.members.get(&member.name).is_some_and(|declared| declared.service.is_some()));
    let model_name = model.map(|member| member.name.as_str()).filter(|name| *name != new.name);
    let names: Vec<&str> = [new.name].into_iter().chain(old_name).chain(model_name).collect();
    let mut sites = find_sites(target, &names, &hosts, FileReading::None).await;
    compare_histories(&mut sites, target, facts, &hosts).await;
    // The model is only read.
    let used = sites.iter().filter(|(name, site)| Some(name.as_str()) != model_name || site.spec.uses_sudo());
    crate::site::check_logins(used.map(|(_, site)| site))?;
    let site = sites.remove(new.name).ok_or_else(|| {
        refuse(format!("the config file has no `data_dir` of {}", new.name), "Add it to the config file.")
    })?;
    let endpoint = target.members.get(new.name).and_then(|member| member.endpoint.clone());
    let addresses: Vec<String> = new.peer_urls.iter().cloned().chain(endpoint).collect();
    let machine = inspect_machine(target, site, &addresses, &hosts).await;
    if let Some(why) = machine.find_silence() {
        return Err(refuse(
            format!("the machine of {} cannot be used: {why}", new.name),
            "Repair that, or set `host` and `service` of that member to a machine that works.",
        ));
    }
    let has_old_data = |old: &&Member| old.name == new.name && machine.identity.as_ref() == Some(&old.id);
    if new.old.filter(has_old_data).is_some() && new.find_same_member().is_none() {
        return Err(refuse(
            format!("{} gets other peer URLs, but the config file still has its old machine", new.name),
            "Set `host`, `data_dir` and `service` of that member to the new machine.",
        ));
    }
    let server_id = match target.backend.profile().members.joining {
        JoinMethod::AsLearner | JoinMethod::ByGossip | JoinMethod::ByRequest => None,
        JoinMethod::ByNumber => {
            let same = new.find_same_member().map(|old| old.id.clone());
            let id = same.or_else(|| machine.find_server_id(new.peer_urls.first()?));
            // Where only a start command names the zoo.cfg, the `myid` tells.
            let id = id.or_else(|| {
                machine.identity.clone().filter(|_| machine.site.zookeeper.config.known().is_none())
            });
            Some(id.ok_or_else(|| {
                let file = machine.site.data_dir.join("myid");
                let why = format!(
                    "the number of {} is unknown: neither a zoo.cfg that its service names nor {} has it",
                    new.name,
                    file.display()
                );
                refuse(why, format!("Write its number to that file on {}.", machine.site.host))
            })?)
        }
    };
    let is_elsewhere =
        |old: &Site| (&old.host, &old.data_dir) != (&machine.site.host, &machine.site.data_dir);
    let old = match old_name.and_then(|name| sites.remove(name)).filter(is_elsewhere) {
        Some(site) => {
            Some(inspect_machine(target, site, &[], &hosts).await).filter(|old| old.find_silence().is_none())
        }
        None => None,
    };
    Ok(Machines {
        new: machine,
        old,
        model: model_name.and_then(|name| sites.remove(name)),
        server_id,
        before_hold,
    })
}
