//! In a split brain, a snapshot has the data of one side only.

use crate::checks::{self, Selection};
use crate::cli::Context;
use crate::failure::Failure;
use crate::finding::{Finding, Status};
use crate::policy::Policy;
use crate::render::escape;
use crate::snapshot::save::SaveRun;
use crate::suggest::check_hint;

/// Refuses unless the user has chosen a side, by one endpoint or by `--member`; then it warns.
pub(super) fn check_one_cluster(run: &SaveRun<'_>, context: &Context) -> Result<(), Failure> {
    // That is a usage error, which the choice of a member reports.
    if run.facts.common.cluster_ids.len() > 1 {
        return Ok(());
    }
    let selection = Selection { only: vec!["split-brain".into()], ..Selection::default() };
    let findings = checks::evaluate_checks(run.facts, &Policy::default(), &[], &selection);
    let is_split = |one: &&Finding| one.status == Status::Fail && one.check.slug == "split-brain";
    let Some(split) = findings.iter().find(is_split) else {
        if run.is_diverged {
            context.notify(
                "warning: the members have different data, so a prune keeps the last snapshot from before. Save each member with --member.",
            );
            context.notify(&escape(&format!("hint: {}", check_hint(run.target))));
        }
        return Ok(());
    };
    let what = match &split.member {
        Some(member) => format!("split brain: {member}: {}", split.summary),
        None => format!("split brain: {}", split.summary),
    };
    if run.options.from.is_some() || run.target.endpoints.len() == 1 {
        context.notify(&escape(&format!("warning: the snapshot has only one side of a {what}")));
        return Ok(());
    }
    Err(Failure::refused(what)
            .hint("nothing was saved; save each side to a file of its own, with only one of its endpoints: `quorate snapshot save --endpoints URL --to FILE`")
            .hint(check_hint(run.target)))
}
