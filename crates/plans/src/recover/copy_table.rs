//! What a plan says of every copy: how it is related to the source, and whether writes are lost with it.

use super::disks::DiskContent;
use super::lost_members::advise_to_omit_backup;
use super::member_copies::to_position;
use super::situation::Situation;
use crate::advice::Advice;
use crate::copies::{DataCopy, Has, Kinship, Relation, Verdict};
use crate::facts::{CommonFacts, Member};
use crate::hazard::{Hazard, HazardName};
use crate::offline::format_position;
use crate::plan::{CopyKind, CopyStanding, DataLoss, Plan, PlannedCopy, Position};
use crate::site::Site;
use std::cmp::Ordering;

/// The data that a plan uses.
pub(super) struct UsedData {
    /// `None` for the backup.
    pub(super) member: Option<String>,
    /// Its last entry, in the numbers of the old cluster; `None` if that says nothing about the members' logs.
    pub(super) end: Option<Position>,
    /// How far it goes, as a phrase.
    pub(super) position: String,
}

/// `verdict`: of the source to the other copy.
pub(super) fn to_standing(verdict: &Verdict) -> CopyStanding {
    match (verdict.relation, verdict.forward) {
        (Relation::Same | Relation::Contains, _) => CopyStanding::Contained,
        (Relation::Forked, _) => CopyStanding::Forked,
        (Relation::Unrelated, _) => CopyStanding::Unrelated,
        (_, Has::Uncommitted) => CopyStanding::Uncommitted,
        (_, Has::No(_)) => CopyStanding::Further,
        _ if verdict.order == Some(Ordering::Less) => CopyStanding::Further,
        _ if verdict.kin == Kinship::Proven && verdict.order.is_some() => CopyStanding::Behind,
        _ => CopyStanding::Unknown,
    }
}

/// As people find it in the tools of the system.
pub(super) fn describe_end(copy: &DataCopy<'_>) -> Option<String> {
    let backend = copy.backend;
    let name = backend.profile().words.position;
    let of_data = copy.end.map(|end| format!("{name} {}", format_position(backend, end.cast_signed())));
    copy.log_end.map(|end| to_position(backend, end).describe(backend)).or(of_data)
}

impl Situation {
    /// `self` is the situation as it was seen, and `planned` the same without the members that are given up.
    pub(super) fn weigh_copies(
        &self,
        plan: &mut Plan,
        planned: &Situation,
        common: &CommonFacts,
        used: &UsedData,
    ) {
        let source =
            used.member.as_ref().map(|name| self.read_member_copy(name)).or_else(|| self.read_backup_copy());
        let Some(source) = source else { return };
        if self.replaces_data {
            return plan.copies.extend(self.list_unsaved_disks(common));
        }
        if let Some(path) = self.find_backup_path() {
            let (name, end) = (path.display().to_string(), describe_end(&source));
            plan.copies.push(PlannedCopy {
                name,
                kind: CopyKind::Backup,
                end,
                standing: CopyStanding::Source,
            });
        }
        let unlisted =
            self.sites.keys().filter(|name| common.members.iter().all(|member| member.name != **name));
        let unlisted: Vec<Member> =
            unlisted.map(|name| Member { name: name.clone(), ..Member::default() }).collect();
        for member in common.members.iter().chain(&unlisted) {
            let row = self.describe_member_copy(member, &source, used);
            if !unlisted.contains(member)
                || !matches!(row.standing, CopyStanding::Empty | CopyStanding::Unread)
            {
                plan.copies.push(row);
            }
        }
        plan.copies.sort_by_key(|copy| copy.standing != CopyStanding::Source);
        let set_aside = &planned.other_disks.names;
        let doubt =
            (!set_aside.is_empty()).then(|| format!("the data of {} is set aside", set_aside.join(", ")));
        if matches!(plan.loss, Some(DataLoss::Lossless { .. }))
            && let Some(why) = doubt.or_else(|| planned.suspect_later_writes())
        {
            plan.loss = Some(DataLoss::AtRisk { why: format!("{why}."), entries: Vec::new() });
        }
        planned.weigh_unused_disks(plan, &source, used.end);
    }

    /// With `--replace-data`, the present data is saved from a member that serves. One that is down may have other writes.
    /// Without a quorum, nothing is saved.
    fn list_unsaved_disks(&self, common: &CommonFacts) -> Vec<PlannedCopy> {
        let has_files = |name: &String| {
            self.sites.get(name).is_some_and(|site| site.start.has_data.known() == Some(&true))
        };
        let is_saved = self.find_present_source(common).is_some();
        let unsaved =
            common.members.iter().filter(|member| !(is_saved && member.reachable) && has_files(&member.name));
        unsaved
            .map(|member| PlannedCopy {
                name: member.label(),
                kind: if member.reachable { CopyKind::Running } else { CopyKind::Disk },
                end: None,
                standing: CopyStanding::Unknown,
            })
            .collect()
    }

    fn describe_member_copy(&self, member: &Member, source: &DataCopy<'_>, used: &UsedData) -> PlannedCopy {
        let copy = self.read_member_copy(&member.name);
        let site = self.sites.get(&member.name).filter(|site| site.running.known().is_some());
        let standing = match site.map(|site| self.judge_disk(&member.name, site)) {
            _ if used.member.as_ref() == Some(&member.name) => CopyStanding::Source,
            // A container that the operator has named is shown as empty: `named_volumes.rs` compares its volume.
            Some(DiskContent::Empty) if site.is_some_and(Site::is_container) => CopyStanding::Unread,
            Some(DiskContent::Empty) => CopyStanding::Empty,
            Some(DiskContent::Damaged(_)) => CopyStanding::Damaged,
            Some(DiskContent::Unread(_)) if !member.reachable => CopyStanding::Unknown,
            None if !member.reachable => CopyStanding::Unread,
            _ => to_standing(&self.relate_copies(source, &copy)),
        };
        let runs = member.reachable || site.is_some_and(|site| site.has_process == Some(true));
        PlannedCopy {
            name: member.label(),
            kind: if runs { CopyKind::Running } else { CopyKind::Disk },
            end: describe_end(&copy).filter(|_| standing != CopyStanding::Empty),
            standing,
        }
    }

    /// A member that runs on a sound disk has been ranked as a source.
    fn is_out_of_election(&self, name: &str, site: &Site) -> bool {
        site.running.known().is_some_and(|runs| {
            !runs || site.is_in_crash_loop() || matches!(self.judge_disk(name, site), DiskContent::Damaged(_))
        })
    }

    /// The stopped member that goes furthest beyond the source is a hazard. Only the end of a damaged log is known.
    fn weigh_unused_disks(&self, plan: &mut Plan, source: &DataCopy<'_>, used: Option<Position>) {
        let Some(DataLoss::AtRisk { entries, .. }) = &mut plan.loss else { return };
        let backend = self.facts.common.backend;
        let mut hazards = Vec::new();
        for (name, copy) in &self.copies {
            let Some(site) = self.sites.get(name).filter(|site| self.is_out_of_election(name, site)) else {
                continue;
            };
            let dir = copy.at.dir.display();
            let inspect = format!("`quorate inspect {dir}` on {} shows what it has.", copy.at.host);
            let has_writes = self.relate_copies(source, &self.read_member_copy(name)).forward;
            match copy.position {
                _ if self.is_from_before_rebirth(name) => entries.push(format!(
                    "The disk of {name} has the data from before the other servers started empty, and is not used. {inspect}"
                )),
                _ if has_writes.is_yes() => {}
                position if has_writes.is_no() || position.zip(used).is_some_and(|(own, used)| own > used) => {
                    let end = position.filter(|own| Some(*own) > used).map(|own| own.describe(backend));
                    let of_keys = DataCopy { log_end: None, ..self.read_member_copy(name) };
                    let end = end.or_else(|| describe_end(&of_keys)).unwrap_or_else(|| "a later write".to_owned());
                    entries.push(format!("The disk of {name} goes further, to {end}, and is not used. {inspect}"));
                    let source_end = used.map(|used| used.describe(backend)).or_else(|| describe_end(source));
                    let evidence = format!("its disk goes up to {end}, and the source up to {}", source_end.unwrap_or_default());
                    let harm = format!("writes that only {name} has are lost");
                    let hazard = |safe_way| (position, Hazard::new(HazardName::NewerDisk, harm, evidence, safe_way));
                    hazards.extend(self.find_way_to_disk(name, site).map(hazard));
                }
                None if used.is_some() => {
                    entries.push(format!("The log of {name} in {dir} cannot be read, and may go further."));
                }
                Some(_) | None => {}
            }
        }
        plan.open_hazards.extend(hazards.into_iter().max_by_key(|(end, _)| *end).map(|(_, hazard)| hazard));
    }

    /// `None` if nothing more can be had from the disk.
    fn find_way_to_disk(&self, name: &str, site: &Site) -> Option<Advice> {
        match (self.judge_disk(name, site), self.find_backup_path()) {
            // The backup may be what a salvage has made of it.
            (DiskContent::Empty, _) | (DiskContent::Damaged(_), Some(_)) => None,
            (DiskContent::Intact | DiskContent::Unread(_), Some(_))
                if self.facts.common.reachable_members().next().is_none() =>
            {
                Some(advise_to_omit_backup("Recover from the disks: "))
            }
            (DiskContent::Intact | DiskContent::Unread(_) | DiskContent::Damaged(_), _) => {
                Some(self.advise_to_try_disk(site))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::{NativeFacts, Observed, RaftStats};
    use crate::recover::plan_recovery;
    use crate::recover::testing::{consul_situation, give_disk};

    /// The log of n1 ends at index 20. n2 is confirmed as dead, and its log ends at `index`.
    fn build_situation(index: u64) -> Situation {
        let mut situation = consul_situation(false);
        situation.consul.can_repeat_tokens = Some(false);
        if let NativeFacts::Consul(consul) = &mut situation.facts.native {
            let raft = RaftStats { last_log_term: 2, last_log_index: 20, ..RaftStats::default() };
            consul.members[0].raft = Observed::Known(raft);
        }
        give_disk(&mut situation, "n1", Position { term: 2, index: 20 });
        give_disk(&mut situation, "n2", Position { term: 2, index });
        situation.assumed_dead = vec!["n2".into()];
        situation
    }

    #[test]
    fn a_disk_that_goes_further_is_a_hazard() {
        for (index, is_in_crash_loop, is_hazard) in
            [(19, false, false), (20, false, false), (21, false, true), (20, true, false), (21, true, true)]
        {
            let mut situation = build_situation(index);
            if let Some(site) = situation.sites.get_mut("n2").filter(|_| is_in_crash_loop) {
                (site.running, site.has_process) = (Observed::Known(true), Some(false));
            }
            let hazards = plan_recovery(&situation).expect("a plan").open_hazards;
            let names: Vec<HazardName> = hazards.iter().map(Hazard::name).collect();
            assert_eq!(names, Vec::from_iter(is_hazard.then_some(HazardName::NewerDisk)), "{index}");
            for advice in hazards.iter().map(|one| one.safe_way.to_string()) {
                assert!(
                    advice.contains("snapshot salvage /data/n2") && !advice.contains("--replace-data"),
                    "{advice}"
                );
            }
        }
    }
}
