//! A backup belongs to a cluster. A plan names that cluster and the age of the backup, and restores another cluster's only on
//! request.

use super::situation::Situation;
use crate::offline::{ClusterOrigin, OriginMatch};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{Plan, Statement};
use crate::value::format_rfc3339;
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::time::Duration;

/// What is known of the backup that is given, besides its content.
#[derive(Debug, Clone)]
pub struct BackupOrigin {
    pub cluster: ClusterOrigin,
    pub taken_at: Option<Timestamp>,
    /// Whether the operator has allowed a backup of another cluster.
    pub may_be_foreign: bool,
    /// By name, as its manifest has them.
    pub member_ids: BTreeMap<String, String>,
}

impl Situation {
    pub(super) fn is_own_backup(&self, origin: &BackupOrigin) -> bool {
        compare_origins(&origin.cluster, &ClusterOrigin::from_facts(&self.facts, &self.machine))
            == OriginMatch::Same
    }

    /// Refuses the plan, or adds the origin of its backup to it.
    pub(super) fn confirm_backup_origin(&self, plan: &mut Plan) -> Result<(), Refusal> {
        let Some(origin) = &self.backup_origin else { return Ok(()) };
        let own = ClusterOrigin::from_facts(&self.facts, &self.machine);
        let from = origin.cluster.describe();
        let cluster = &self.cluster;
        let doubt = match compare_origins(&origin.cluster, &own) {
            _ if self.has_backup_from_before_recovery() => " A recovery has changed its id since.".to_owned(),
            _ if self.has_backup_with_other_id(&self.facts.common) => {
                " It has the same addresses and another id, as across a recovery or a wipe.".to_owned()
            }
            OriginMatch::Same => String::new(),
            OriginMatch::Unknown(why) => format!(" It is not proven that this is {cluster}: {why}."),
            OriginMatch::Different(why) if origin.may_be_foreign => {
                let says = format!(
                    "the backup of another cluster replaces the data of {cluster} (--allow-foreign-snapshot)"
                );
                plan.statements.push(Statement { member: None, says });
                format!(" That is another cluster: {why}.")
            }
            OriginMatch::Different(why) => {
                return Err(Refusal::new(
                    RefusalRule::OtherCluster,
                    format!("the backup is from {from}, which is not {cluster}: {why}"),
                    "Use a backup of this cluster: `quorate snapshot list` shows the cluster of each. If the cluster has moved, \
                     or you want the data of the other one, add --allow-foreign-snapshot.",
                ));
            }
        };
        let sentences =
            format!("The backup is from {from}, {}.{doubt}", describe_age(origin.taken_at, self.now));
        plan.source = Some(format!("{} {sentences}", plan.source.take().unwrap_or_default()));
        plan.notes.insert(0, sentences);
        Ok(())
    }
}

/// A name proves nothing, but where nothing else decides, two names that the operator has chosen mean two clusters.
pub(crate) fn compare_origins(backup: &ClusterOrigin, own: &ClusterOrigin) -> OriginMatch {
    let has_same_id = backup.id.is_some() && backup.id == own.id;
    match backup.compare(own) {
        OriginMatch::Unknown(_) if !has_same_id && have_other_names(backup, own) => {
            OriginMatch::Different("it has another name".to_owned())
        }
        verdict => verdict,
    }
}

pub(super) fn have_other_names(backup: &ClusterOrigin, own: &ClusterOrigin) -> bool {
    let is_chosen = |name: &str| !name.is_empty() && !name.contains(':') && name != own.backend.name();
    backup.name != own.name && is_chosen(&backup.name) && is_chosen(&own.name)
}

fn describe_age(taken_at: Option<Timestamp>, now: Timestamp) -> String {
    let Some(taken_at) = taken_at else { return "and its age is unknown".to_owned() };
    let time = format_rfc3339(taken_at);
    match u64::try_from(now.duration_since(taken_at).as_mins()) {
        Ok(0) => format!("of {time} (less than a minute ago)"),
        Ok(minutes) => {
            format!("of {time} ({} ago)", humantime::format_duration(Duration::from_secs(minutes * 60)))
        }
        Err(_) => format!("of {time}, which is later than the clock of this machine"),
    }
}
