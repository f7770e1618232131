//! A member that is left may have been behind for long. Then the repository of its cluster has writes that no disk has.

use super::PlanningArgs;
use crate::cli::Context;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::offline::ClusterOrigin;
use crate::plan::{DataLoss, Plan};
use crate::quote::shell_join;
use crate::repository::{Access, Repository, SpanEnd};
use crate::target::Target;
use crate::value::format_rfc3339;
use jiff::SignedDuration;
use std::path::Path;
use std::time::Duration;

/// For one request: a store that is lost too must not delay the recovery for long.
const STORE_TIMEOUT: Duration = Duration::from_secs(10);

/// A cluster that was set up again at the same addresses counts from the beginning, and nothing else may show that.
const OLDEST_MOMENT: SignedDuration = SignedDuration::from_hours(24);

const IGNORE_HINT: &str = "to continue with the older data of the members, add --ignore-repository";

pub(super) struct NewerBackup<'a> {
    pub(super) place: &'a Path,
    /// What both have, as a phrase.
    comparison: String,
}

/// `newest_data` is the highest position that a member can have. The plan gets a line if the repository cannot be compared.
pub(super) fn find_newer_backup<'a>(
    plan: &mut Plan,
    newest_data: Option<u64>,
    target: &'a Target,
    args: &PlanningArgs,
    context: &Context,
) -> Result<Option<NewerBackup<'a>>, Failure> {
    let place = target.snapshots.as_deref().filter(|_| args.snapshot.is_none() && !args.ignore_repository);
    let (Some(place), Some(DataLoss::AtRisk { entries, .. })) = (place, &mut plan.loss) else {
        return Ok(None);
    };
    let name = place.display();
    let (end, newest) = match (read_newest_moment(place, target, context), newest_data) {
        (Ok(None), _) => return Ok(None),
        (Ok(Some(end)), Some(newest)) => (end, newest),
        (Ok(Some(end)), None) => {
            entries.push(format!(
                "{name} goes up to {}, and may be newer than the members.",
                describe_end(&end)
            ));
            return Ok(None);
        }
        (Err(failure), _) => {
            entries.push(format!("{name} may have newer data, and was not read: {}.", failure.message));
            return Ok(None);
        }
    };
    if u64::try_from(end.revision).is_ok_and(|position| position <= newest) {
        plan.notes.push(format!("{name} is not used: it goes only up to {}.", describe_end(&end)));
        return Ok(None);
    }
    let newest = match target.backend {
        BackendKind::Zookeeper => format!("{newest:#x}"),
        BackendKind::Etcd | BackendKind::Consul => newest.to_string(),
    };
    let comparison = format!("{name} goes up to {}, and no member beyond {newest}", describe_end(&end));
    if context.now().duration_since(end.time) > OLDEST_MOMENT {
        entries.push(format!(
            "{comparison}. It is not used: it is older than a day, and the cluster may have been set up again since. If not, \
             add `--snapshot {}`.",
            shell_join(&[name.to_string()])
        ));
        return Ok(None);
    }
    if args.alone || args.restart_survivor.is_some() {
        return Err(Failure::refused(format!("the repository is newer than every disk: {comparison}"))
            .hint("to use it, leave out --alone and --restart-survivor")
            .hint(IGNORE_HINT));
    }
    Ok(Some(NewerBackup { place, comparison }))
}

fn read_newest_moment(place: &Path, target: &Target, context: &Context) -> Result<Option<SpanEnd>, Failure> {
    if !crate::repository::is_bucket(place) && !place.exists() {
        return Ok(None);
    }
    let access = Access { time_limit: Some(STORE_TIMEOUT), ..context.repository_access() };
    let cluster = ClusterOrigin::from_target(target, &context.host_name());
    Repository::open(place, &access)?.find_newest_moment(&cluster, context.now())
}

fn describe_end(end: &SpanEnd) -> String {
    format!("{} ({})", end.position, format_rfc3339(end.time))
}

impl NewerBackup<'_> {
    pub(super) fn describe_use(&self, plan: &mut Plan) {
        let sentence = format!("The repository is newer than every disk, and is used: {}.", self.comparison);
        plan.source = Some(format!("{sentence} {}", plan.source.take().unwrap_or_default()));
    }

    /// The operator gave no `--snapshot`, so advice about that does not apply.
    pub(super) fn explain_failure(&self, mut failure: Failure) -> Failure {
        failure.hints.retain(|hint| !hint.contains("--snapshot"));
        let message =
            format!("the repository is newer than every disk ({}), but {}", self.comparison, failure.message);
        Failure { message, kind: crate::failure::FailureKind::Refused, ..failure }.hint(IGNORE_HINT)
    }
}
