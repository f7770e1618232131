//! A cluster whose servers do not start, because their databases are older than the newest snapshots of their logs: after
//! a power cut on disks that lost what they had called written. Without those snapshots the servers start, and apply again
//! what the databases lack. The cluster stays the same one: that is better than a new cluster made of one of its disks.

mod steps;

use super::survivor::Survivor;
use super::{Refusal, Site, Situation};
use crate::facts::{CommonFacts, Member};
use crate::offline::SnapshotAhead;
use crate::plan::{DataLoss, MemberOutcome, MemberPlan, Plan};
use crate::quorum::{self, QuorumState};
use crate::recover::copy_table::UsedData;
use crate::recover::destination::Destination;
use crate::recover::lost_members::check_no_unmanaged_server;
use crate::recover::planner::Draft;
use crate::site::startable::check_startable;

/// The decisions from which the restart is planned.
struct RestartChoice<'a> {
    situation: &'a Situation,
    common: &'a CommonFacts,
    cluster_id: String,
    needed: usize,
    /// Members whose newer snapshots are set aside.
    behind: Vec<OutdatedMember<'a>>,
    /// Members that are whole, and only have to be started.
    stopped: Vec<(&'a Member, &'a Site)>,
    running: Vec<&'a Member>,
}

/// A member whose database is behind.
struct OutdatedMember<'a> {
    member: &'a Member,
    site: &'a Site,
    ahead: &'a SnapshotAhead,
}

/// The plan that starts such members again, when a quorum comes of it that there is not without them.
pub(in crate::recover) fn plan_restart(
    situation: &Situation,
    common: &CommonFacts,
    destination: &Destination,
) -> Result<Option<Draft>, Refusal> {
    let quorum = quorum::assess_quorum(common);
    let [cluster_id] = common.cluster_ids.as_slice() else { return Ok(None) };
    if quorum.state != QuorumState::Lost || situation.etcd.backup.is_some() || destination.is_reshaped() {
        return Ok(None);
    }
    let mut restart = RestartChoice {
        situation,
        common,
        cluster_id: cluster_id.clone(),
        needed: quorum.needed,
        behind: Vec::new(),
        stopped: Vec::new(),
        running: Vec::new(),
    };
    restart.sort_members();
    let without = restart.running.len() + restart.stopped.len();
    if without >= quorum.needed || without + restart.behind.len() < quorum.needed {
        return Ok(None);
    }
    check_no_unmanaged_server(situation, common)?;
    check_startable(restart.members_to_start(), &situation.facts.common)?;
    // The member that wins the election is compared with the backups, and with what quorate has seen.
    let voters = restart.members_to_start().map(|(member, _)| member).chain(restart.running.iter().copied());
    let winner = voters.min_by_key(|member| situation.rank_source(member, destination));
    let member = winner.map(|member| member.name.clone());
    let end = member.as_ref().and_then(|name| situation.find_position(name));
    let position = end.map(|end| end.describe(common.backend)).unwrap_or_default();
    Ok(Some(Draft { plan: restart.build_plan(), used: UsedData { member, end, position } }))
}

impl<'a> RestartChoice<'a> {
    fn sort_members(&mut self) {
        let situation = self.situation;
        let common = self.common;
        for member in common.members.iter().filter(|member| member.voter) {
            let assumed_dead = situation.is_assumed_dead(member);
            if member.reachable {
                self.running.push(member);
                continue;
            }
            let Some(site) = situation.sites.get(&member.name).filter(|_| !assumed_dead) else { continue };
            let copy = site.disk.known().and_then(|disk| disk.as_ref()?.copy.known()).map(AsRef::as_ref);
            let survivor = Survivor { member, site: Some(site), status: None, copy };
            if !survivor.is_whole(&self.cluster_id) {
                continue;
            }
            match (copy.and_then(|copy| copy.restartable_without_snapshots()), site.running.known()) {
                (Some(ahead), Some(_)) => self.behind.push(OutdatedMember { member, site, ahead }),
                (None, Some(false)) => self.stopped.push((member, site)),
                (None, Some(true)) => self.running.push(member),
                (_, None) => {}
            }
        }
    }

    /// Members that are started, in order.
    fn members_to_start(&self) -> impl Iterator<Item = (&'a Member, &'a Site)> {
        let behind = self.behind.iter().map(|one| (one.member, one.site));
        behind.chain(self.stopped.iter().copied())
    }

    fn build_plan(&self) -> Plan {
        let loss = DataLoss::Lossless {
            why: "the logs contain every entry that is missing in the databases. The servers apply these entries again."
                .into(),
        };
        let id = &self.cluster_id;
        let mut steps = steps::build_steps(self);
        self.situation.guard_positions(&mut steps, self.members_to_start().map(|(member, _)| member), None);
        let members = self.common.members.iter().map(|member| self.member_plan(member)).collect();
        let source = Some("Each member continues with its own data.".into());
        let rollback_limit = Some("It can be rolled back until the cluster has a quorum again.".into());
        Plan {
            members,
            source,
            rollback_limit,
            notes: self.notes(),
            ..self.situation.new_plan(id, id, loss, steps)
        }
    }

    fn member_plan(&self, member: &Member) -> MemberPlan {
        let site = self.situation.sites.get(&member.name);
        let starts = self.members_to_start().any(|(started, _)| started.id == member.id);
        MemberPlan {
            add: None,
            name: member.label(),
            id: member.id.clone(),
            becomes: if starts { MemberOutcome::Restarts } else { MemberOutcome::Unchanged },
            host: site.map(|site| site.host.clone()),
            data_dir: site.map(|site| site.data_dir.clone()),
            urls: Vec::new(),
        }
    }

    fn notes(&self) -> Vec<String> {
        let behind = self.behind.iter().map(|one| {
            let SnapshotAhead { applied, snapshot, .. } = one.ahead;
            format!(
                "The database of {} contains all entries up to {applied}, but its newest snapshot is of entry \
                 {snapshot}: its server does not start (\"failed to find database snapshot file\").",
                one.member.label()
            )
        });
        let mut notes: Vec<String> = behind.collect();
        notes.push(
            "This happens when a disk loses data that it had reported as written. Check the disk and its write \
             cache. The end of the log can be lost too, and the files do not show it."
                .into(),
        );
        notes.push(format!("The cluster keeps its id, {}, its members and its revisions.", self.cluster_id));
        if !self.can_compare() {
            notes.push(
                "Authentication is on, and neither a password nor a client certificate was given: the data of the \
                 members is not compared at the end. Run `quorate check --deep` with credentials."
                    .into(),
            );
        }
        notes
    }

    /// Whether the members' hashes can be asked for.
    fn can_compare(&self) -> bool {
        let has_auth = |one: &OutdatedMember<'_>| {
            let copy = one.site.disk.known().and_then(|disk| disk.as_ref()?.copy.known());
            copy.and_then(|copy| copy.database.as_ref())
                .is_some_and(|database| database.auth.enabled == Some(true))
        };
        self.situation.has_login || !self.behind.iter().any(has_auth)
    }
}
