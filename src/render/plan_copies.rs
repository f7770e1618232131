//! The table of copies in the plan of a recovery.

use super::Page;
use crate::plan::{CopyKind, CopyStanding, Plan, PlannedCopy};

pub(super) fn write_copies(plan: &Plan, page: &mut Page) {
    if plan.copies.is_empty() {
        return;
    }
    let has = |standings: &[CopyStanding]| plan.copies.iter().any(|copy| standings.contains(&copy.standing));
    let source = if has(&[CopyStanding::Further, CopyStanding::Forked, CopyStanding::Unrelated]) {
        "SOURCE"
    } else if has(&[CopyStanding::Unread, CopyStanding::Unknown]) {
        "SOURCE: the newest that could be compared"
    } else {
        "SOURCE: the newest sound copy"
    };
    let describe = |copy: &PlannedCopy| {
        let kind = match copy.kind {
            CopyKind::Running => "running",
            CopyKind::Disk => "disk",
            CopyKind::Backup => "backup",
        };
        let end = copy.end.clone().unwrap_or_else(|| "-".to_owned());
        vec![copy.name.clone(), kind.to_owned(), end, describe_standing(copy.standing, source).to_owned()]
    };
    let rows: Vec<Vec<String>> = plan.copies.iter().map(describe).collect();
    page.grid(&["COPY", "KIND", "ENDS AT", "USE"], &rows, &["USE"]);
}

fn describe_standing(standing: CopyStanding, source: &'static str) -> &'static str {
    match standing {
        CopyStanding::Source => source,
        CopyStanding::Contained => "the source has all its writes",
        CopyStanding::Behind => "same history, and no further by the log's order",
        CopyStanding::Uncommitted => "a later leader dropped its last entries",
        CopyStanding::Older => "ends no later than the source",
        CopyStanding::Further => "NOT USED, although it goes further",
        CopyStanding::Forked => "NOT USED: it has writes that the source lacks",
        CopyStanding::Unrelated => "NOT USED: other data",
        CopyStanding::Empty => "empty",
        CopyStanding::Damaged => "damaged",
        CopyStanding::Unread => "not read",
        CopyStanding::Unknown => "could not be compared",
    }
}
