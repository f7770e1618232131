//! Old data that a run has set aside although the cluster lacks some of its writes.

use crate::hazard::{Hazard, HazardName};
use crate::plan::{CopyStanding, Plan, Purpose};

pub fn find_only_copies(plan: &Plan) -> Option<Hazard> {
    let has_more = |standing| match standing {
        CopyStanding::Forked | CopyStanding::Unrelated | CopyStanding::Further | CopyStanding::Unknown => {
            true
        }
        CopyStanding::Damaged => plan.has_accepted(HazardName::NewerDisk),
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
    let names = plan.copies.iter().filter(|copy| has_more(copy.standing)).map(|copy| copy.name.as_str());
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
