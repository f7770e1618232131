//! The table of copies in the plan of a recovery.

use super::Page;
use crate::plan::{CopyKind, CopyStanding, Plan, PlannedCopy};

pub(super) fn write_copies(plan: &Plan, page: &mut Page) {
    if plan.copies.is_empty() {
        return;
    }
    let is_newest = plan.copies.iter().all(|copy| {
        !matches!(copy.standing, CopyStanding::Further | CopyStanding::Forked | CopyStanding::Unrelated)
    });
    let describe = |copy: &PlannedCopy| {
        let kind = match copy.kind {
            CopyKind::Running => "running",
            CopyKind::Disk => "disk",
            CopyKind::Backup => "backup",
        };
        let end = copy.end.clone().unwrap_or_else(|| "-".to_owned());
        vec![copy.name.clone(), kind.to_owned(), end, describe_standing(copy.standing, is_newest).to_owned()]
    };
    let rows: Vec<Vec<String>> = plan.copies.iter().map(describe).collect();
    page.grid(&["COPY", "KIND", "ENDS AT", "USE"], &rows, &["USE"]);
}

/// `is_newest`: whether no copy is known to have more than the source.
fn describe_standing(standing: CopyStanding, is_newest: bool) -> &'static str {
    match standing {
        CopyStanding::Source if is_newest => "SOURCE: the newest sound copy",
        CopyStanding::Source => "SOURCE",
        CopyStanding::Contained => "the source has all its writes",
        CopyStanding::Behind => "same history, and no further by the log's order",
        CopyStanding::Uncommitted => "a later leader dropped its last entries",
        CopyStanding::Older => "not newer than the source",
        CopyStanding::Further => "NOT USED, although it goes further",
        CopyStanding::Forked => "NOT USED: it has writes that the source lacks",
        CopyStanding::Unrelated => "NOT USED: other data",
        CopyStanding::Empty => "empty",
        CopyStanding::Damaged => "damaged",
        CopyStanding::Unread => "not read",
        CopyStanding::Unknown => "could not be compared",
    }
}
