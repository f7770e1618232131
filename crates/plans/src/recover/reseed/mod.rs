//! Recovery of ZooKeeper, Consul and Vault: the cluster goes on as the same one. Pure: the same situation always gives the same plan.
//!
//! Where the old member list still describes the destination, the survivors keep running, and the lost servers start with new data
//! in their old places. Otherwise the cluster is rebuilt (`shape.rs`): every server stops, and starts with a copy of the source and
//! a new member list.

mod alone;
mod backup;
#[cfg(test)]
mod backup_tests;
mod choose;
mod consul;
mod consul_backup;
mod consul_copies;
mod consul_gossip;
mod consul_guards;
mod consul_restart;
mod consul_store;
#[cfg(test)]
mod consul_tests;
#[cfg(test)]
mod hazard_tests;
mod listed_ids;
mod liveness;
mod original;
mod rollback;
mod shape;
mod steps;
mod system;
#[cfg(test)]
mod tests;
mod unknown_members;
mod vault;
mod zookeeper;
mod zookeeper_lists;
mod zookeeper_guards;
mod zookeeper_login;
pub(super) mod zookeeper_standalone;

pub(super) use choose::list_old_members;
pub(super) use liveness::check_liveness_probes;
pub(super) use rollback::ROLLBACK_NOTES;
pub(super) use zookeeper_guards::RecordLimits;

use super::classify::LeftMembers;
use super::copy_table::UsedData;
use super::destination::{Destination, PlaceChange};
use super::expected_loss::{LeftVoters, describe_loss_with_backup, have_every_write};
use super::lost_members::describe_unusable_hosts;
use super::planner::Draft;
use super::situation::Situation;
use super::token_risk::TokenRisk;
use crate::copies::Kinship;
use crate::facts::BackendKind;
use crate::facts::{CommonFacts, Member};
use crate::plan::refusal::Refusal;
use crate::plan::{DataLoss, MemberOutcome, MemberPlan, Plan};
use crate::profile::{Consensus, JoinMethod};
use crate::site::Site;
use crate::site::startable::find_unread_lists;
use alone::StoppedSurvivor;
use choose::choose_members;
pub use listed_ids::adopt_listed_ids;
use system::Reseed;

pub(super) fn draft_plan<'a>(
    situation: &'a Situation,
    common: &'a CommonFacts,
    destination: &'a mut Destination,
    left: &LeftMembers<'a>,
) -> Result<Draft, Refusal> {
    let mut chosen = choose_members(situation, common, destination, left)?;
    if situation.files_backup.is_some() {
        backup::check_backup(&chosen)?;
    }
    chosen.check_original_is_left_alone()?;
    let data: Box<dyn Reseed<'_>> = match common.backend {
        BackendKind::Vault => return vault::draft_plan(chosen),
        BackendKind::Consul => {
            let source = consul::choose_source(&chosen)?;
            chosen.choose_shape(source)?;
            Box::new(consul::choose_data(&chosen, source)?)
        }
        BackendKind::Zookeeper => {
            let source = zookeeper::choose_source(&chosen)?;
            chosen.choose_shape(source)?;
            Box::new(zookeeper::choose_data(&chosen, source)?)
        }
        BackendKind::Etcd => {
            return Err(Refusal::unsupported("lost members of etcd cannot start in their old places"));
        }
    };
    let data = data.as_ref();
    if let Some(survivor) = chosen.alone {
        data.check_alone(&chosen, survivor)?;
    }
    crate::site::startable::check_startable(chosen.joiners.iter().copied(), chosen.common)?;
    zookeeper_login::check_login(situation)?;
    chosen.restarted = chosen.choose_restart(data)?;
    let id = &chosen.cluster_id;
    let mut steps = steps::build_steps(&chosen, data);
    chosen.destination.require_old_addresses_closed(situation, &mut steps);
    let loss = chosen.expect_loss(data.source(), data.position(), data.backup().is_some());
    let mut plan = situation.new_plan(id, id, loss, steps);
    plan.source = Some(data.describe_source());
    plan.rollback_limit = Some(chosen.describe_rollback(data).into());
    let members = chosen.list_all_members().map(|member| chosen.member_plan(member)).collect();
    let kept = data.list_kept_entries();
    let mut plan = Plan { kept, members, notes: chosen.notes(data), ..plan };
    plan.open_hazards.extend(chosen.find_token_risk(data).map(Into::into));
    chosen.add_hazards(&mut plan);
    let member = data.backup().is_none().then(|| data.source().name.clone());
    Ok(Draft {
        plan,
        used: UsedData { member, end: data.find_original_end(), position: data.position().to_owned() },
    })
}

pub(super) const SURVIVORS_RUN: &str = "The survivors keep running.";

/// Who is left, and who gets new data.
struct ReseedChoice<'a> {
    situation: &'a Situation,
    /// The facts of the old cluster.
    common: &'a CommonFacts,
    destination: &'a Destination,
    /// Hex id of the cluster; made of the member list where the system has none.
    cluster_id: String,
    /// Voters that answer.
    survivors: Vec<&'a Member>,
    /// Voters that do not answer, and whose files can be the source.
    disks: Vec<&'a Member>,
    /// Whether every server of the destination stops, and is among the joiners.
    is_rebuilt: bool,
    /// Members that are no part of the destination, and that are only stopped. Their disks may be full.
    held: Vec<(&'a Member, &'a Site)>,
    /// Lost voters whose servers start with new data, in this order.
    joiners: Vec<(&'a Member, &'a Site)>,
    /// Lost voters that are left out.
    left_out: Vec<&'a Member>,
    /// The left-out voters whose hosts are known: their old data is set aside.
    retired: Vec<(&'a Member, &'a Site)>,
    needed: usize,
    voters: usize,
    /// The survivor that becomes the only voter, where no lost one can start again.
    alone: Option<StoppedSurvivor<'a>>,
    /// The Consul survivor that restarts with a new epoch of fencing tokens, and with the same voters.
    restarted: Option<StoppedSurvivor<'a>>,
}

impl ReseedChoice<'_> {
    /// Adds the hazards that all three systems can have.
    fn add_hazards(&self, plan: &mut Plan) {
        plan.open_hazards.extend(self.list_hazards_of_copy(&plan.steps));
        plan.open_hazards.extend(self.find_unknown_members());
        let is_new =
            |name| self.destination.find_place(name).is_none_or(|place| place.change == PlaceChange::New);
        let joiners = self.joiners.iter().map(|(member, site)| (member.name.as_str(), *site));
        plan.open_hazards.extend(find_unread_lists(joiners.filter(|_| self.voters > 1), is_new));
        liveness::judge_unread_probes(self.situation, plan);
    }

    /// How many joiners are needed before there is a quorum.
    fn first_joiners(&self) -> usize {
        self.needed.saturating_sub(self.survivors.len())
    }

    /// Whether every quorum contains a survivor.
    fn is_lossless(&self) -> bool {
        have_every_write(self.count_survivors_with_data(), self.voters, self.needed)
    }

    /// A server that has started on an empty disk has the id of a voter, but not the writes that this one acknowledged.
    fn count_survivors_with_data(&self) -> usize {
        // Raft writes the first member list in term 1.
        let first_term = u64::from(self.common.backend.profile().consensus == Consensus::Raft);
        // A disk of another history does not have the writes that this cluster has acknowledged.
        let is_sound = |disk: &&&Member| {
            self.survivors.iter().all(|survivor| {
                let verdict = self.situation.relate_members(&disk.name, &survivor.name);
                verdict.order.is_some() && verdict.kin != Kinship::Foreign
            })
        };
        let has_data = |member: &&&Member| {
            let on_disk = self.situation.copies.get(&member.name).and_then(|copy| copy.position);
            let native = self.situation.facts.native.consul().and_then(|facts| facts.find_member(&member.id));
            let reported = native.and_then(|native| native.raft.known()).map(|raft| raft.last_log_term);
            on_disk.map(|end| end.term).max(reported).is_none_or(|term| term > first_term)
        };
        self.survivors.iter().filter(has_data).count() + self.disks.iter().filter(is_sound).count()
    }

    fn find_token_risk(&self, data: &dyn Reseed<'_>) -> Option<TokenRisk> {
        if data.is_clock_behind() {
            Some(self.situation.describe_clock_risk())
        } else {
            self.find_survivor_risk(data)
        }
    }

    fn expect_loss(&self, source: &Member, end: &str, is_backup: bool) -> DataLoss {
        let (left, voters, needed) = (self.count_survivors_with_data(), self.voters, self.needed);
        match is_backup {
            true => DataLoss::AtRisk { why: describe_loss_with_backup(end), entries: Vec::new() },
            false => {
                LeftVoters { source: source.label(), end: end.to_owned(), left, voters, needed, doubt: None }
                    .expect_loss(Vec::new())
            }
        }
    }

    /// The old ones, and then the new ones.
    fn list_all_members(&self) -> impl Iterator<Item = &Member> {
        let old = self.common.members.iter();
        let old = old.map(|old| self.destination.find_place(&old.name).map_or(old, |place| &place.member));
        old.chain(self.destination.list_new())
    }

    fn member_plan(&self, member: &Member) -> MemberPlan {
        let site = self.situation.sites.get(&member.name);
        let mut starting = self.joiners.iter().copied().chain(self.list_returning());
        let becomes = match starting.position(|(joiner, _)| joiner.name == member.name) {
            Some(0) if self.is_rebuilt && self.has_new_list() => MemberOutcome::Seed,
            Some(_) => MemberOutcome::Reseeded,
            None if self.alone.is_some_and(|alone| alone.member.name == member.name) => MemberOutcome::Alone,
            None if self.is_stopped(member) => MemberOutcome::Restarts,
            None if self.left_out.iter().any(|lost| lost.label() == member.label()) => MemberOutcome::LeftOut,
            None => MemberOutcome::Unchanged,
        };
        MemberPlan {
            name: member.label(),
            id: member.id.clone(),
            becomes,
            host: site.map(|site| site.host.clone()),
            data_dir: site.map(|site| site.data_dir.clone()),
            urls: member.endpoint.iter().chain(&member.peer_urls).cloned().collect(),
            add: None,
        }
    }

    fn notes(&self, data: &dyn Reseed<'_>) -> Vec<String> {
        let mut notes = data.list_notes(self);
        notes.extend(match self.alone {
            None if self.is_standalone() => None,
            None if self.is_rebuilt && self.has_new_list() => {
                let names: Vec<String> = self.joiners.iter().map(|(member, _)| member.label()).collect();
                Some(format!("All servers stop, and start as a cluster of {}.", names.join(", ")))
            }
            None if self.survivors.is_empty() || self.restarted.is_some() => None,
            None if self.is_rebuilt => Some("All servers stop, and start with a copy of the source.".into()),
            None => Some(SURVIVORS_RUN.into()),
            Some(alone) if self.list_returning().next().is_some() => Some(format!(
                "{} restarts as the only voter. The others then join it, empty.",
                alone.member.label()
            )),
            Some(alone) => Some(format!(
                "{} becomes the only voter. Until other servers join, the cluster stops if it fails.",
                alone.member.label()
            )),
        });
        notes.extend(self.describe_restart());
        notes.extend(self.describe_unknown_stores());
        notes.push(self.describe_rollback(data).into());
        notes.extend(self.destination.describe());
        notes.extend(describe_unusable_hosts(self.situation));
        let left_out = self.left_out.iter().filter(|member| {
            self.list_returning().all(|(other, _)| other.name != member.name)
                && !self.destination.replaces(self.situation, member)
        });
        let names: Vec<String> = left_out.map(|member| member.label()).collect();
        if !names.is_empty() {
            notes.push(format!(
                "Not recovered: {}. {}",
                names.join(", "),
                match (self.has_new_list(), self.common.backend.profile().members.joining == JoinMethod::ByGossip) {
                    (false, true) =>
                        "When the cluster has a quorum, autopilot removes them. Then add each with `quorate member add`.",
                    (false, false) => "Replace each with `quorate member replace` when the cluster has a quorum.",
                    (true, true) =>
                        "Start new servers with this one in their `retry_join`: they join by themselves.",
                    (true, false) =>
                        "Add new servers with `quorate member add`, one after the other: it prints how each has to start.",
                }
            ));
        }
        notes
    }
}
