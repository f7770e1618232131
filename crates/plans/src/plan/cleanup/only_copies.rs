//! Old data that a run has set aside although the cluster lacks some of its writes.

use crate::hazard::{Hazard, HazardName};
use crate::plan::{CopyKind, CopyStanding, Plan, PlannedCopy, Purpose};

pub fn find_only_copies(plan: &Plan) -> Option<Hazard> {
    let is_from_backup =
        plan.copies.iter().any(|copy| (copy.kind, copy.standing) == (CopyKind::Backup, CopyStanding::Source));
    let has_more = |copy: &&PlannedCopy| match copy.standing {
        CopyStanding::Forked | CopyStanding::Unrelated | CopyStanding::Further | CopyStanding::Unknown => {
            true
        }
        // A salvage may still find the writes since the backup, or those of a log whose end is not known.
        CopyStanding::Damaged => {
            is_from_backup || copy.end.is_none() || plan.has_accepted(HazardName::NewerDisk)
        }
        CopyStanding::Unread => plan.has_accepted(HazardName::ForeignDisk),
        CopyStanding::Source
        | CopyStanding::Contained
        | CopyStanding::Behind
        | CopyStanding::Uncommitted
        | CopyStanding::Older
        | CopyStanding::Empty => false,
    };
    let is_set_aside = |name: &&str| {
        plan.purpose == Purpose::Members
            || plan.members.iter().any(|member| member.name == *name && plan.uses_member(member))
    };
    let names = plan.copies.iter().filter(has_more).map(|copy| copy.name.as_str());
    let names = names.filter(is_set_aside).collect::<Vec<_>>().join(", ");
    (!names.is_empty()).then(|| {
        Hazard::new(
            HazardName::ForeignDisk,
            "the only copy of some writes may be deleted",
            format!("the old data of {names} may have writes that the cluster lacks"),
            "Copy those directories elsewhere first; `quorate inspect` shows what each has.",
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::model;

    #[test]
    fn old_data_is_deleted_unasked_only_if_the_cluster_is_known_to_have_its_writes() {
        let plan = Plan { purpose: Purpose::Members, ..model::sample_plan() };
        let row = |name: &str, kind, end: Option<&str>, standing| PlannedCopy {
            name: name.into(),
            kind,
            end: end.map(str::to_owned),
            standing,
        };
        for (source, end, standing, is_hazard) in [
            (CopyKind::Running, Some("index 5"), CopyStanding::Contained, false),
            (CopyKind::Running, Some("index 5"), CopyStanding::Forked, true),
            (CopyKind::Running, None, CopyStanding::Unknown, true),
            (CopyKind::Running, Some("index 5"), CopyStanding::Damaged, false),
            (CopyKind::Running, None, CopyStanding::Damaged, true),
            (CopyKind::Backup, Some("index 5"), CopyStanding::Damaged, true),
        ] {
            let copies =
                vec![row("n1", source, None, CopyStanding::Source), row("n2", CopyKind::Disk, end, standing)];
            let found = find_only_copies(&Plan { copies, ..plan.clone() });
            assert_eq!(found.is_some(), is_hazard, "{source:?} {end:?} {standing:?}");
        }
    }
}
