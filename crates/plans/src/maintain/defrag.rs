//! Giving the free pages of etcd's database files back, and the way out of NOSPACE.

mod guards;
#[cfg(test)]
mod tests;

pub use guards::{DefragGuard, has_nospace_alarm};

use super::{Upkeep, join_names, state_skipped};
use crate::facts::{EtcdDatabase, EtcdStatus, Member};
use crate::plan::refusal::Refusal;
use crate::plan::{
    AnyCondition, Compact, Defragment, DisarmNospace, KeepSnapshot, LOCAL_HOST, MemberOutcome, MemberRef,
    MembersServe, NoOpenSnapshot, Phase, Plan, Purpose, SaveSnapshot, StepList, Undo, VerifyQuorum,
};
use crate::site::steps::{free_space, path_exists};
use std::path::PathBuf;

/// Less than this is never worth blocking a member for.
const MIN_FREE_BYTES: u64 = 1 << 20;

/// Room beside the second copy of the data: etcd allocates its log in segments of 64 MB.
const DISK_MARGIN: u64 = 64 << 20;

#[derive(Debug, Clone)]
pub struct DefragOptions {
    pub compact: bool,
    /// A member with less of its file free is left alone.
    pub min_free_percent: u8,
    pub skipped: Vec<DefragGuard>,
}

/// The snapshot of a cluster under NOSPACE.
pub struct FullDatabase {
    pub path: PathBuf,
    pub database: EtcdDatabase,
}

/// A member that answers, with its status.
type Answering<'a> = (&'a Member, &'a EtcdStatus);

/// What is defragmented. Its guards have passed, but for that of the live data.
pub struct Defrag<'a> {
    upkeep: &'a Upkeep<'a>,
    options: &'a DefragOptions,
    /// The members that answer, in the order of their turns.
    answering: Vec<Answering<'a>>,
    chosen: Vec<Answering<'a>>,
    is_rescue: bool,
}

impl<'a> Defrag<'a> {
    pub fn choose(upkeep: &'a Upkeep<'a>, options: &'a DefragOptions) -> Result<Defrag<'a>, Refusal> {
        let facts = upkeep.facts;
        let statuses: Vec<_> =
            facts.native.etcd().iter().flat_map(|etcd| etcd.members_with_status(&facts.common)).collect();
        let with_status = |member: &'a Member| {
            statuses
                .iter()
                .find(|(other, _, _)| other.id == member.id)
                .map(|(_, _, status)| (member, *status))
        };
        let answering: Vec<Answering<'a>> =
            upkeep.order_members().into_iter().filter_map(with_status).collect();
        let is_rescue = has_nospace_alarm(facts);
        let mut defrag = Defrag { upkeep, options, answering, chosen: Vec::new(), is_rescue };
        defrag.check_cluster()?;
        let is_chosen = |(member, status): &Answering<'_>| {
            member.voter && upkeep.is_serving(member) && (defrag.compacts() || defrag.is_worth_it(status))
        };
        defrag.chosen = defrag.answering.iter().copied().filter(is_chosen).collect();
        defrag.check_members()?;
        Ok(defrag)
    }

    pub fn is_rescue(&self) -> bool {
        self.is_rescue
    }

    fn compacts(&self) -> bool {
        self.is_rescue || self.options.compact
    }

    fn checks(&self, guard: DefragGuard) -> bool {
        !self.options.skipped.contains(&guard)
    }

    /// All members have the same data, but one reports the pages of a compaction as free only after its next writes.
    fn in_use(&self) -> u64 {
        let voters = self.answering.iter().filter(|(member, _)| member.voter);
        voters.map(|(_, status)| status.db_in_use).min().unwrap_or_default()
    }

    fn is_worth_it(&self, status: &EtcdStatus) -> bool {
        let free = status.db_size.saturating_sub(self.in_use());
        let percent = u64::from(self.options.min_free_percent);
        percent == 0
            || free >= MIN_FREE_BYTES && free.saturating_mul(100) >= status.db_size.saturating_mul(percent)
    }

    /// A plan without steps if no member is worth it. A rescue needs `full`.
    pub fn plan(&self, full: Option<&FullDatabase>) -> Result<Plan, Refusal> {
        let mut notes = Vec::new();
        let mut steps = StepList::default();
        let mut data_bytes = self.in_use();
        let mut revision = self.answering.iter().map(|(_, status)| status.revision).max().unwrap_or_default();
        if let Some(full) = full {
            data_bytes = guards::estimate_live_bytes(&full.database);
            // All that the compaction drops is in the snapshot.
            revision = u64::try_from(full.database.revision).unwrap_or_default();
            notes.push(self.check_live_data_fits(&full.database, data_bytes)?);
            notes.push(self.keep_snapshot(&mut steps, full, revision));
        }
        if self.compacts() {
            self.compact(&mut steps, revision);
            notes.push(format!(
                "The history before revision {revision} is dropped. Clients that watch from an older one must read all \
                 keys again."
            ));
        }
        for at in 0..self.chosen.len() {
            self.defragment(&mut steps, at, data_bytes);
        }
        if self.is_rescue {
            self.allow_writes(&mut steps);
        }
        notes.extend(self.list_notes());
        let outcome = |member: &Member| match self.chosen.iter().any(|(chosen, _)| chosen.id == member.id) {
            true => MemberOutcome::Defragmented,
            false => MemberOutcome::Unchanged,
        };
        let statements = state_skipped(self.options.skipped.iter().map(|guard| guard.name()));
        let open_hazards = self.find_outage().into_iter().collect();
        Ok(Plan { notes, statements, open_hazards, ..self.upkeep.new_plan(Purpose::Defrag, steps, outcome) }
            .with_hash())
    }

    fn list_chosen(&self) -> Vec<MemberRef> {
        self.chosen.iter().map(|(member, _)| MemberRef::from(*member)).collect()
    }

    /// No other member is down or busy.
    fn all_ready(&self) -> Vec<AnyCondition> {
        let members = self.upkeep.list_serving();
        let no_snapshot = NoOpenSnapshot { members: members.clone() };
        let no_snapshot = self.checks(DefragGuard::RunningSnapshot).then(|| no_snapshot.into());
        std::iter::once(MembersServe { members }.into()).chain(no_snapshot).collect()
    }

    /// Returns the note that says where it is.
    fn keep_snapshot(&self, steps: &mut StepList, full: &FullDatabase, min_revision: u64) -> String {
        let to = self.upkeep.run_dir.join("before-compaction.db");
        let save = SaveSnapshot {
            endpoint: self.list_chosen().pop().map(|member| member.endpoint).unwrap_or_default(),
            cluster_id: self.upkeep.facts.common.cluster_ids.first().cloned().unwrap_or_default(),
            to: to.clone(),
            min_revision,
        };
        steps.add(
            "snapshot",
            Phase::Evidence,
            LOCAL_HOST,
            KeepSnapshot { from: full.path.clone(), save },
            |step| {
                step.what = "Keep a verified snapshot".into();
                step.why = "It has the history that the compaction drops.".into();
                step.effect = vec![path_exists(LOCAL_HOST, &to)];
            },
        );
        format!("A snapshot is kept in {}.", to.display())
    }

    fn compact(&self, steps: &mut StepList, revision: u64) {
        steps.add(
            "compact",
            Phase::Upkeep,
            LOCAL_HOST,
            Compact { members: self.list_chosen(), revision },
            |step| {
                step.what = format!("Drop the history before revision {revision}");
                step.why = "Its pages become free.".into();
                step.pre = self.all_ready();
                step.undo =
                    Undo::NotNeeded("the keys are unchanged; their history does not come back".into());
                step.danger = Some("Older revisions cannot be read or watched afterwards.".into());
            },
        );
    }

    /// The member's host and the directory of its database.
    fn find_disk(&self, member: &Member) -> Option<(String, PathBuf)> {
        let declared = self.upkeep.target.members.get(&member.name)?;
        Some((declared.host.as_ref()?.name(), declared.data_dir.as_ref()?.join("member/snap")))
    }

    fn defragment(&self, steps: &mut StepList, at: usize, data_bytes: u64) {
        let (member, status) = self.chosen[at];
        let name = member.label();
        // A member that is not defragmented can lead too.
        let is_later = |other: &MemberRef| self.chosen[at..].iter().any(|(later, _)| later.id == other.id);
        let finished = self.upkeep.list_serving().into_iter().filter(|other| !is_later(other)).collect();
        let defragment = Defragment { member: member.into(), size: status.db_size, finished };
        steps.add(&format!("defrag-{name}"), Phase::Upkeep, LOCAL_HOST, defragment, |step| {
            step.what = format!("Defragment {name}, and wait until it has caught up");
            step.why =
                "Its file shrinks. If it leads, it hands over first, so that leases are renewed meanwhile."
                    .into();
            step.pre = self.all_ready();
            let disk = self.find_disk(member).filter(|_| self.checks(DefragGuard::DiskSpace));
            step.pre.extend(disk.map(|(host, dir)| free_space(&host, &dir, data_bytes + DISK_MARGIN)));
            step.undo = Undo::NotNeeded("the data is unchanged".into());
            step.danger = Some(format!("{name} answers no client meanwhile."));
        });
    }

    fn allow_writes(&self, steps: &mut StepList) {
        let members = self.list_chosen();
        let record = self.upkeep.run_dir.join("write.json");
        let endpoints = members.iter().map(|member| member.endpoint.clone()).collect();
        steps.add("disarm", Phase::Finish, LOCAL_HOST, DisarmNospace { members }, |step| {
            step.what = "Disarm NOSPACE, if every file is below its quota".into();
            step.why = "The alarm stays until it is disarmed.".into();
        });
        steps.add(
            "write",
            Phase::Finish,
            LOCAL_HOST,
            VerifyQuorum { endpoints, record: record.clone() },
            |step| {
                step.what = "Write a key that no client uses, and delete it".into();
                step.why = "It shows that the cluster takes writes again.".into();
                step.effect = vec![path_exists(LOCAL_HOST, &record)];
            },
        );
    }

    fn list_notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        let members = &self.upkeep.facts.common.members;
        for member in members {
            match self.upkeep.describe_absence(member) {
                _ if !member.voter => {
                    notes.push(format!("{} is a learner: etcd does not defragment it.", member.label()))
                }
                Some(why) => notes
                    .push(format!("{why}: run this again when it is back, or it may raise the alarm again.")),
                None => {}
            }
        }
        if self.chosen.is_empty() {
            return notes;
        }
        notes.push(match members.iter().filter(|member| member.voter).count() {
            1 => "This is the only voter: the cluster answers no client meanwhile, and leases can expire."
                .to_owned(),
            _ => {
                "A member answers no client during its turn. The leader hands over before its own.".to_owned()
            }
        });
        let unseen =
            self.chosen.iter().map(|(member, _)| *member).filter(|member| self.find_disk(member).is_none());
        let unseen = join_names(unseen);
        if !unseen.is_empty() && self.checks(DefragGuard::DiskSpace) {
            notes.push(format!(
                "Free disk space is not checked for {unseen}: the config file has no `host` and `data_dir`. A member needs \
                 room for a second copy of its data."
            ));
        }
        notes
    }
}
