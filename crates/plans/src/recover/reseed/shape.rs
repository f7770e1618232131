//! Whether the lost servers can start in their old places, or the cluster has to be rebuilt.
//!
//! In their old places, no survivor stops, and no setting changes. That needs a source that keeps running, and a quorum of the old
//! member list. A rebuild needs neither. With one server in the destination it is the recovery of a lone survivor.

use super::ReseedChoice;
use super::alone::check_survivor;
use super::zookeeper_guards::check_member_list;
use crate::advice::Advice;
use crate::facts::{BackendKind, Member};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::site::Site;
use crate::site::joining::is_node_id;

impl<'a> ReseedChoice<'a> {
    /// `source`: `None` for a backup.
    pub(super) fn choose_shape(&mut self, source: Option<&'a Member>) -> Result<(), Refusal> {
        let situation = self.situation;
        let mut places: Vec<(&Member, &Site)> = self.destination.list_sites(situation).collect();
        if self.fits_old_places(source) {
            return Ok(());
        }
        let is_source = |member: &Member| source.is_some_and(|source| source.name == member.name);
        places.sort_by_key(|(member, _)| !is_source(member));
        // A server that went on would be a part of the old cluster, and could vote with lost ones that return.
        self.check_can_stop(
            self.common.reachable_members().filter(|member| member.voter || is_source(member)),
        )?;
        let is_lone = situation.alone || places.len() == 1;
        if let Some((member, site)) =
            places.first().copied().filter(|(member, _)| is_lone && is_source(member))
        {
            self.retired = places.split_off(1);
            self.joiners.clear();
            self.alone = Some(check_survivor(self, member, site)?);
        } else {
            self.retired = places.split_off(if is_lone { places.len().min(1) } else { places.len() });
            (self.joiners, self.is_rebuilt) = (places, true);
        }
        if self.alone.is_none() && self.joiners.iter().all(|(member, _)| !member.voter) {
            return Err(self.refuse_without_voter());
        }
        self.left_out.extend(self.retired.iter().map(|(member, _)| *member));
        Ok(())
    }

    pub(super) fn check_can_stop(&self, running: impl Iterator<Item = &'a Member>) -> Result<(), Refusal> {
        let situation = self.situation;
        let undeclared = running.filter(|member| {
            situation.sites.get(&member.name).is_none_or(|site| site.running.known() != Some(&true))
        });
        Refusal::join(undeclared.map(|member| {
            let why = format!("it is not known how to stop and start {}", member.label());
            Err(Refusal::new(RefusalRule::NoSite, why, situation.advise_to_declare(&member.name)))
        }))
    }

    fn fits_old_places(&self, source: Option<&Member>) -> bool {
        let situation = self.situation;
        if situation.alone || situation.ends_quorum || self.destination.is_reshaped() || !self.held.is_empty()
        {
            return false;
        }
        match (source, self.common.backend) {
            // The members of the backup are only fenced: the new servers do not list them.
            (None, _) if situation.is_move_confirmed() => false,
            // The restored cluster consists of the servers that start.
            (None, BackendKind::Consul) => self.joiners.len() == self.voters,
            (None, BackendKind::Zookeeper) if self.is_set_up_smaller() => false,
            // ZooKeeper gives the lost servers a copy of any files. The others get their data from a server that runs.
            (Some(source), BackendKind::Consul) if !source.reachable => false,
            // Raft knows a voter by its node id.
            (Some(_), BackendKind::Consul)
                if self.joiners.iter().any(|(member, _)| !is_node_id(&member.id)) =>
            {
                false
            }
            (Some(_), BackendKind::Zookeeper)
                if self.survivors.is_empty() && self.common.reachable_members().next().is_none() =>
            {
                false
            }
            // The run that was abandoned may have given them its own member list.
            (Some(_), BackendKind::Zookeeper)
                if situation.replaces_run() && self.has_joiner_with_other_list() =>
            {
                false
            }
            (_, BackendKind::Zookeeper | BackendKind::Consul) => {
                self.joiners.len() >= self.first_joiners().max(1)
            }
            (_, BackendKind::Etcd | BackendKind::Vault) => false,
        }
    }

    fn has_joiner_with_other_list(&self) -> bool {
        self.joiners.iter().any(|(member, site)| check_member_list(member, site, self.common).is_err())
    }

    /// Whether each ZooKeeper server that starts lists only as many voters as start, and those are fewer than before.
    fn is_set_up_smaller(&self) -> bool {
        let count_voters = |site: &Site| {
            let list = site.zookeeper.config.known()?.read_member_list()?;
            Some(list.servers.values().filter(|line| !line.observer).count())
        };
        let starting = self.joiners.iter().filter(|(member, _)| member.voter).count();
        (1..self.voters).contains(&starting)
            && self.joiners.iter().all(|(_, site)| count_voters(site) == Some(starting))
    }

    /// Whether lost members that return are no longer on the member list.
    pub(super) fn has_new_list(&self) -> bool {
        let is_whole = self.left_out.is_empty() && !self.destination.is_reshaped();
        self.alone.is_some() || self.is_rebuilt && !is_whole
    }

    fn refuse_without_voter(&self) -> Refusal {
        Refusal::new(
            RefusalRule::NoSite,
            "the host of no voter can be used",
            Advice::by_hand(
                "Install the server on a host, and add `host`, `data_dir` and `service` of that member to the config file.",
            ),
        )
    }
}
