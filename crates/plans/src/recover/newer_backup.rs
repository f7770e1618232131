//! A member that is left may have been behind for long. Then the repository of its cluster has writes that no disk has.

use super::situation::Situation;
use crate::advice::{Advice, Repeat};
use crate::failure::{Failure, FailureKind};
use crate::hazard::{Hazard, HazardName};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{DataLoss, Plan};
use crate::profile::Consensus;
use crate::quote::shell_join;
use crate::repository::{NewestMoment, SpanEnd};
use crate::value::format_rfc3339;
use jiff::{SignedDuration, Timestamp};
use std::path::Path;

/// A repository that ends earlier is more likely that of a predecessor than newer than a member, and is not fetched to find out.
const OLDEST_MOMENT: SignedDuration = SignedDuration::from_hours(24);

fn offer_members_data() -> Advice {
    Advice::offer("to continue with the data of the members: ", Repeat::with_switch("--ignore-repository"))
}

pub(super) struct NewerBackup<'a> {
    pub place: &'a Path,
    /// What both have, as a phrase.
    comparison: String,
    /// Whether it may be of a cluster that was given up.
    follows_undone_run: bool,
}

/// The plan gets a line if the repository cannot be compared.
/// `read_end` is called only if writes may be lost.
pub(super) fn weigh_repository<'a>(
    plan: &mut Plan,
    situation: &Situation,
    place: &'a Path,
    read_end: impl FnOnce() -> Result<Option<NewestMoment>, Failure>,
    now: Timestamp,
) -> Option<NewerBackup<'a>> {
    let Some(DataLoss::AtRisk { entries, .. }) = &mut plan.loss else { return None };
    let name = place.display();
    let (NewestMoment { end, last_write }, newest) = match (read_end(), situation.find_newest_data()) {
        (Ok(None), _) => return None,
        (Ok(Some(moment)), Some(newest)) => (moment, newest),
        (Ok(Some(NewestMoment { end, .. })), None) => {
            entries.push(format!(
                "{name} goes up to {}, and may be newer than the members.",
                describe_end(&end)
            ));
            return None;
        }
        (Err(failure), _) => {
            entries.push(format!("{name} may have newer data, and was not read: {}.", failure.message));
            return None;
        }
    };
    if u64::try_from(end.revision).is_ok_and(|position| position <= newest) {
        plan.notes.push(format!("{name} is not used: it goes only up to {}.", describe_end(&end)));
        return None;
    }
    let reached = end.revision.cast_unsigned();
    if situation.is_raised_by_recovery(newest, reached)
        && last_write.is_some_and(|position| position <= newest)
    {
        entries.push(format!(
            "{name} is not used: it ends at {} with a recovered cluster in which no client has written a key, as after a \
             rollback. To restore it anyway, add `--snapshot {} --replace-data`.",
            describe_end(&end),
            shell_join(&[name.to_string()])
        ));
        return None;
    }
    let follows_undone_run = situation.is_raised_by_undone_run(newest, reached);
    let newest = match situation.facts.common.backend.profile().consensus {
        Consensus::Zab => format!("{newest:#x}"),
        Consensus::Raft => newest.to_string(),
    };
    let comparison = format!("{name} goes up to {}, and no member beyond {newest}", describe_end(&end));
    if now.duration_since(end.time) > OLDEST_MOMENT {
        let evidence =
            format!("{comparison}; it is older than a day, so the cluster may have been set up again since");
        plan.open_hazards.push(describe_unused(place, evidence));
        return None;
    }
    Some(NewerBackup { place, comparison, follows_undone_run })
}

/// For a backup that the operator has named. Only `--replace-data` says that the cluster is to go back in time.
pub(super) fn find_later_moment(
    situation: &Situation,
    place: &Path,
    read_end: impl FnOnce() -> Result<Option<NewestMoment>, Failure>,
) -> Option<Hazard> {
    let given = situation.describe_backup()?.contents().end?;
    if situation.replaces_data || situation.is_copy() || situation.has_backup_of_abandoned_run() {
        return None;
    }
    // The store can be lost with the cluster, and the given backup the only one.
    let NewestMoment { end, last_write } = read_end().ok()??;
    let has_more = end.revision.cast_unsigned() > given && last_write.is_none_or(|position| position > given);
    has_more.then(|| {
        describe_unused(
            place,
            format!("{} goes up to {}, beyond the given backup", place.display(), describe_end(&end)),
        )
    })
}

pub(super) fn describe_unused(backup: &Path, evidence: String) -> Hazard {
    let use_it = Repeat::with("--snapshot", [backup.display().to_string()]);
    let harm = "writes that only an unused backup has may be lost";
    Hazard::new(HazardName::NewerBackup, harm, evidence, Advice::offer("Use that backup: ", use_it))
}

fn describe_end(end: &SpanEnd) -> String {
    format!("{} ({})", end.position, format_rfc3339(end.time))
}

impl NewerBackup<'_> {
    pub(super) fn describe_use(&self, plan: &mut Plan) {
        let sentence = format!("The repository is newer than every disk, and is used: {}.", self.comparison);
        plan.source = Some(format!("{sentence} {}", plan.source.take().unwrap_or_default()));
    }

    pub(super) fn refuse_survivor_options(&self) -> Failure {
        Failure::refused(format!("the repository is newer than every disk: {}", self.comparison))
            .advise(Advice::offer(
                "to use it: ",
                Repeat::without("--alone").and_without("--restart-survivor"),
            ))
            .advise(offer_members_data())
    }

    /// The plan with the backup has failed. `plan`, which uses the members, stays if the backup is proven not to be theirs.
    pub(super) fn pass_over(
        &self,
        plan: &mut Plan,
        mut failure: Failure,
        refusal: Option<&Refusal>,
    ) -> Result<(), Failure> {
        // The operator gave no `--snapshot`, so advice about that does not apply.
        failure.hints.retain(|hint| !hint.contains("--snapshot"));
        let find =
            |rule| refusal.and_then(|refusal| refusal.list_reasons().find(|reason| reason.rule == rule));
        let replace =
            format!("`--snapshot {} --replace-data`", shell_join(&[self.place.display().to_string()]));
        if let Some(other) = find(RefusalRule::OtherLineage)
            && let Some(DataLoss::AtRisk { entries, .. }) = &mut plan.loss
        {
            entries.push(format!(
                "{}. It is not used, because {}. To restore it anyway, add {replace}.",
                self.comparison, other.why
            ));
            return Ok(());
        }
        let mut ways = vec![offer_members_data()];
        if find(RefusalRule::UnprovenLineage).is_some() {
            let options =
                Repeat::with("--snapshot", [self.place.display().to_string()]).and_switch("--replace-data");
            // After a rollback, the later writes are those of the members.
            ways.insert(
                usize::from(self.follows_undone_run),
                Advice::offer("to replace the data of the members by the repository: ", options),
            );
        }
        let failure = ways.into_iter().fold(failure, Failure::advise);
        let message =
            format!("the repository is newer than every disk ({}), but {}", self.comparison, failure.message);
        Err(Failure { message, kind: FailureKind::Refused, ..failure })
    }
}
