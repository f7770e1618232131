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
mod summary;

pub(super) use choose::identify_old_cluster;
pub use given_snapshot::GivenSnapshot;
pub(super) use membership::determine_membership;
pub(super) use other_runs::advise_without_journal;
pub(super) use restart::plan_restart;
pub(super) use several_clusters::refuse_several_clusters;
pub(super) use survivor::judge_member_disk;
pub(super) use unapplied::check_replay;

pub(super) use summary::describe_rollback_restart;

use super::copy_table::UsedData;
use super::destination::Destination;
use super::planner::Draft;
use super::situation::Situation;
use crate::facts::{CommonFacts, Member};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{CopyTree, Plan, Position};
use crate::site::Site;
use std::path::PathBuf;
use survivor::{SnapshotMethod, Survivor};

/// Room for a log segment and what grows around a database, in bytes: etcd preallocates 64 MB, twice at most.
const MARGIN_BYTES: u64 = 160 << 20;

/// `cluster_id`: of the cluster that is lost.
pub(super) fn draft_plan(
    situation: &Situation,
    common: &CommonFacts,
    destination: &mut Destination,
    cluster_id: &str,
) -> Result<Draft, Refusal> {
    let chosen = choose::choose_recovery(situation, common, destination, cluster_id)?;
    let members = common.members.iter().chain(chosen.destination.list_new());
    let members =
        members.map(|member| chosen.member_plan(member)).chain(chosen.list_unknown_members()).collect();
    let mut steps = steps::build_steps(&chosen);
    situation.guard_positions(&mut steps, chosen.list_watched_members(), None);
    chosen.destination.require_old_addresses_closed(situation, &mut steps);
    let mut plan =
        situation.new_plan(&chosen.cluster_id, &chosen.new_cluster_id, chosen.expected_loss()?, steps);
    plan.source = Some(chosen.describe_source());
    plan.rollback_limit = Some("It can be rolled back until a client writes to the new cluster.".into());
    let kept = chosen.kept_entries();
    let mut plan = Plan { kept, members, notes: chosen.notes(), ..plan };
    plan.open_hazards.extend(chosen.find_token_risk().map(Into::into));
    let used = UsedData {
        member: (chosen.method != SnapshotMethod::File).then(|| chosen.source().member.name.clone()),
        end: chosen.find_source_position(),
        position: format!("revision {}", chosen.source().revision()),
    };
    Ok(Draft { plan, used })
}

/// The decisions from which an etcd recovery is planned.
pub(super) struct RecoveryChoice<'a> {
    situation: &'a Situation,
    /// The facts of the old cluster.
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
    /// The survivor whose data is used.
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
