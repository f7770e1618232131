//! etcd's recovery, from facts to a plan. Pure: the same situation always gives the same plan.

mod given_snapshot;
mod choose;
mod step_parts;
mod membership;
mod preflight;
mod restart;
mod unapplied;
mod several_clusters;
mod survivor;
mod steps;
mod other_runs;
mod damaged_disks;
mod summary;

pub(super) use choose::find_highest_revision;
pub use given_snapshot::GivenSnapshot;
pub(super) use unapplied::check_replay;

pub(super) use summary::ROLLBACK_RESTARTS;

use super::destination::Destination;
use super::lost_members::{check_host_rights, check_hosts_answer, describe_assumed_dead};
use super::situation::Situation;
use crate::facts::{CommonFacts, Member};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{CopyTree, Plan, Position};
use crate::quorum;
use crate::site::Site;
use crate::site::declarations::check_declarations;
use std::path::PathBuf;
use survivor::{SnapshotMethod, Survivor};

/// Room for a log segment and what grows around a database, in bytes: etcd preallocates 64 MB, twice at most.
const MARGIN_BYTES: u64 = 160 << 20;

/// Plans the recovery of a cluster that lost its quorum, or says why there is none to be made.
pub fn plan_recovery(situation: &Situation) -> Result<Plan, Refusal> {
    let situation = &situation.without_empty_members()?;
    let mut common = membership::determine_membership(situation);
    let mut destination = situation.find_destination(&mut common);
    several_clusters::refuse_several_clusters(situation, &common)?;
    if situation.replaces_data || !quorum::assess_quorum(&common).state.is_serving() {
        check_host_rights(situation)?;
        check_hosts_answer(situation)?;
        check_declarations(&situation.sites, &common, destination.list_new_elsewhere(situation))?;
        other_runs::refuse_second_run(situation)?;
    }
    if !destination.is_reshaped()
        && let Some(plan) = restart::plan_restart(situation, &common)?
    {
        return Ok(plan);
    }
    let chosen = choose::choose_recovery(situation, &common, &mut destination)?;
    let members = common.members.iter().chain(chosen.destination.list_new());
    let members =
        members.map(|member| chosen.member_plan(member)).chain(chosen.list_unknown_members()).collect();
    let mut steps = steps::build_steps(&chosen);
    situation.guard_positions(&mut steps, chosen.list_watched_members(), None);
    chosen.destination.require_old_addresses_closed(situation, &mut steps);
    let mut plan =
        situation.new_plan(&chosen.cluster_id, &chosen.new_cluster_id, chosen.expected_loss()?, steps);
    situation.weigh_unused_disks(&mut plan, chosen.find_source_position());
    plan.source = Some(chosen.describe_source());
    plan.rollback_limit = Some("It can be rolled back until a client writes to the new cluster.".into());
    let kept = chosen.kept_entries();
    let statements = describe_assumed_dead(situation, &chosen.assumed);
    let mut plan = Plan { kept, statements, members, notes: chosen.notes(), ..plan };
    situation.describe_replacement(&mut plan, &common, &format!("revision {}", chosen.source().revision()));
    situation.confirm_backup_origin(&mut plan)?;
    plan.open_hazards.extend(chosen.find_token_risk().map(Into::into));
    Ok(plan.with_hash())
}

/// What was decided.
pub(super) struct RecoveryChoice<'a> {
    situation: &'a Situation,
    /// The old cluster.
    common: &'a CommonFacts,
    destination: &'a Destination,
    /// Hex id of the lost cluster.
    cluster_id: String,
    /// Hex id of the new one.
    new_cluster_id: String,
    /// Hex id of its first member.
    new_member_id: String,
    /// Hex id that a copy which is replayed is given, so that it stays alone.
    alone_id: String,
    /// Voters whose data is left. The first one's is used.
    survivors: Vec<Survivor<'a>>,
    /// Voters that are left and whose databases are damaged.
    damaged: Vec<Survivor<'a>>,
    method: SnapshotMethod,
    /// Where the new cluster begins.
    seed: MemberSite<'a>,
    tool: (PathBuf, String),
    /// Copies of programs that are only in the image of a container.
    kept_programs: Vec<CopyTree>,
    /// How much revisions are raised; 0 in a script whose tool cannot.
    bump: u64,
    /// Whether the raised revisions may have been given before.
    needs_lock_epoch: bool,
    /// Other members that join afterwards.
    joiners: Vec<(&'a Member, &'a Site)>,
    /// Old members that run, or whose files are read, and that do not join. They are only stopped.
    held: Vec<(&'a Member, &'a Site)>,
    /// Every other voter or learner, in the order of the membership.
    others: Vec<&'a Member>,
    assumed: Vec<&'a Member>,
    needed: usize,
    voters: usize,
}

/// A member and where it is.
#[derive(Clone, Copy)]
struct MemberSite<'a> {
    member: &'a Member,
    site: &'a Site,
}

impl RecoveryChoice<'_> {
    /// Whose data is used.
    fn source(&self) -> &Survivor<'_> {
        // `choose` refuses when there is none.
        &self.survivors[0]
    }

    /// The machine of any other member may be switched off during the run.
    fn list_watched_members(&self) -> impl Iterator<Item = &Member> {
        let joiners = self.joiners.iter().map(|(member, _)| *member);
        joiners.chain([self.seed.member, self.source().member])
    }

    /// `None` for a snapshot file, which is refused if a member has more.
    fn find_source_position(&self) -> Option<Position> {
        let last = self.source().last_entry().filter(|_| self.method != SnapshotMethod::File)?;
        Some(Position { term: last.term, index: last.index })
    }
}
