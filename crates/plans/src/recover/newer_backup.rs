//! A member that is left may have been behind for long. Then a backup of its cluster has writes that no disk has. The end of a
//! backup only says whether it is worth fetching: the plan with it proves that it continues the members' data.

use super::copy_table::describe_end;
use super::situation::Situation;
use crate::advice::{Advice, Repeat};
use crate::copies::{DataCopy, is_recovery_term, relate};
use crate::facts::BackendKind;
use crate::failure::{Failure, FailureKind};
use crate::hazard::{Hazard, HazardName};
use crate::offline::format_position;
use crate::plan::refusal::{Refusal, RefusalRule, StoppedMembers};
use crate::plan::{CopyKind, CopyStanding, DataLoss, Plan, PlannedCopy};
use crate::quote::shell_join;
use crate::repository::NewestMoment;
use crate::value::format_rfc3339;
use jiff::Timestamp;
use std::cmp::{Ordering, Reverse};
use std::path::{Path, PathBuf};

const HARM: &str = "writes that only an unused backup has may be lost";

fn offer_members_data() -> Advice {
    Advice::offer("to continue with the data of the members: ", Repeat::with_switch("--ignore-repository"))
}

/// How far a backup or a repository goes.
#[derive(Debug, Clone, Copy)]
pub(super) struct BackupEnd {
    pub(super) position: u64,
    /// `None` if unknown.
    pub(super) last_write: Option<u64>,
    pub(super) time: Option<Timestamp>,
    /// 0 if unknown.
    pub(super) term: u64,
}

impl BackupEnd {
    /// Old servers of Consul and Vault that have returned can pass the position of the recovered cluster.
    fn follows_recovery_missed_by(&self, backend: BackendKind, term: u64) -> bool {
        is_recovery_term(backend, self.term, term)
    }
}

const MISSED_RECOVERY: &str =
    "is of a recovery that these members have missed, and may have writes that they lack";

impl From<NewestMoment> for BackupEnd {
    fn from(NewestMoment { end, last_write, term, .. }: NewestMoment) -> BackupEnd {
        BackupEnd { position: end.revision.cast_unsigned(), last_write, time: Some(end.time), term }
    }
}

/// A backup that may have more than every member.
pub(super) struct NewerBackup {
    pub(super) place: PathBuf,
    end: BackupEnd,
    /// What both have, as a phrase.
    comparison: String,
    /// Whether it may be of a cluster that was given up.
    follows_undone_run: bool,
}

/// What a plan has to say of the backups that it does not use.
#[derive(Default)]
pub(super) struct UnusedBackups {
    copies: Vec<PlannedCopy>,
    hazards: Vec<Hazard>,
    loss_lines: Vec<String>,
}

impl UnusedBackups {
    fn add_copy(&mut self, place: &Path, end: Option<String>, standing: CopyStanding) {
        self.copies.push(PlannedCopy {
            name: place.display().to_string(),
            kind: CopyKind::Backup,
            end,
            standing,
        });
    }

    fn add_doubt(&mut self, evidence: String, safe_way: &'static str) {
        let ignore = Advice::offer(
            "To continue with the data of the members: ",
            Repeat::with_switch("--ignore-repository"),
        );
        self.hazards.push(Hazard::new(
            HazardName::NewerBackup,
            HARM,
            evidence,
            Advice::by_hand(safe_way).and(ignore),
        ));
    }

    pub(super) fn add_to(self, plan: &mut Plan) {
        plan.copies.extend(self.copies);
        if matches!(plan.loss, Some(DataLoss::Lossless { .. })) && !self.hazards.is_empty() {
            let why = "a backup may have writes that the members lack".to_owned();
            plan.loss = Some(DataLoss::AtRisk { why, entries: Vec::new() });
        }
        plan.open_hazards.extend(self.hazards);
        if let Some(DataLoss::AtRisk { entries, .. }) = &mut plan.loss {
            entries.extend(self.loss_lines);
        }
    }
}

impl Situation {
    fn to_copy(&self, end: BackupEnd) -> DataCopy<'static> {
        DataCopy {
            last_write: end.last_write,
            ..DataCopy::at_position(self.facts.common.backend, end.position)
        }
    }

    fn describe_backup_end(&self, end: BackupEnd) -> String {
        let position = format_position(self.facts.common.backend, end.position.cast_signed());
        end.time.map_or(position.clone(), |time| format!("{position} ({})", format_rfc3339(time)))
    }

    fn read_source_copy(&self, plan: &Plan) -> Option<DataCopy<'_>> {
        let source = plan.copies.iter().find(|copy| copy.standing == CopyStanding::Source)?;
        Some(self.read_member_copy(&source.name))
    }

    /// A timer goes on saving a cluster that has fallen behind a backup, so the newest one does not show that. It is no concern if
    /// the source is from the other side: it has been recovered since, or the operator has given up the members that had the loss.
    pub(super) fn weigh_lost_backup(&self, plan: &Plan, newest: &NewestMoment, unused: &mut UnusedBackups) {
        let Some((source, lost)) = self.read_source_copy(plan).zip(newest.lost_backup.as_ref()) else {
            return;
        };
        let term = source.find_last_term().unwrap_or_default();
        let has_chosen_side = self.ends_quorum || !self.named_containers.is_empty();
        if !has_chosen_side && !is_recovery_term(self.facts.common.backend, term, newest.term) {
            unused.add_copy(Path::new(lost), None, CopyStanding::Unknown);
            let evidence = format!("the cluster had fallen behind {lost} when it was last saved");
            unused.hazards.push(describe_other_data(Path::new(lost), evidence));
        }
    }

    /// Returns those that go further than the member whose data the plan uses, the furthest first. An end is `None` if the place
    /// has no backup.
    pub(super) fn weigh_backups(
        &self,
        plan: &Plan,
        found: Vec<(PathBuf, Result<Option<BackupEnd>, Failure>)>,
        unused: &mut UnusedBackups,
    ) -> Vec<NewerBackup> {
        let mut newer = Vec::new();
        let Some(source) = self.read_source_copy(plan) else { return newer };
        let newest = source.end;
        let term = source.find_last_term().unwrap_or_default();
        for (place, read) in found {
            match read {
                Ok(Some(end))
                    if Some(end.position) <= newest
                        && end.follows_recovery_missed_by(self.facts.common.backend, term) =>
                {
                    unused.add_copy(&place, describe_end(&self.to_copy(end)), CopyStanding::Unknown);
                    let evidence = format!("{} {MISSED_RECOVERY}", place.display());
                    unused.hazards.push(describe_other_data(&place, evidence));
                }
                Ok(Some(end)) => newer.extend(self.weigh_backup(place, end, newest, unused)),
                Ok(None) => {}
                // Every acknowledged write is on the disks, unless all of them were put back in time.
                Err(_) if matches!(plan.loss, Some(DataLoss::Lossless { .. })) => {
                    unused.add_copy(&place, None, CopyStanding::Unread);
                }
                Err(failure) => {
                    unused.add_copy(&place, None, CopyStanding::Unread);
                    let evidence =
                        format!("{} may have newer data, and was not read: {}", place.display(), failure);
                    unused.add_doubt(evidence, "Make it readable, and make the plan again.");
                }
            }
        }
        newer.sort_by_key(|backup| Reverse(backup.end.position));
        newer
    }

    fn weigh_backup(
        &self,
        place: PathBuf,
        end: BackupEnd,
        newest: Option<u64>,
        unused: &mut UnusedBackups,
    ) -> Option<NewerBackup> {
        let (backend, backup) = (self.facts.common.backend, self.to_copy(end));
        let (name, reached) = (place.display(), self.describe_backup_end(end));
        let Some(newest) = newest else {
            unused.add_copy(&place, describe_end(&backup), CopyStanding::Unknown);
            let evidence = format!("{name} goes up to {reached}, and it is not known how far the members go");
            unused.add_doubt(
                evidence,
                "Add `host`, `data_dir` and `service` of each member that answers to the config file.",
            );
            return None;
        };
        if end.position <= newest {
            unused.add_copy(&place, describe_end(&backup), CopyStanding::Older);
            return None;
        }
        if self.relate_copies(&backup, &DataCopy::at_position(backend, newest)).order == Some(Ordering::Less)
        {
            unused.add_copy(&place, describe_end(&backup), CopyStanding::Older);
            unused.loss_lines.push(format!(
                "{name} is not used: it ends at {reached} with a recovered cluster in which no client has written a key, as \
                 after a rollback. To restore it anyway, add `--snapshot {} --replace-data`.",
                shell_join(&[name.to_string()])
            ));
            return None;
        }
        let follows_undone_run =
            self.list_undone_jumps().iter().any(|jump| newest < *jump && *jump <= end.position);
        let newest = format_position(backend, newest.cast_signed());
        let comparison = format!("{name} goes up to {reached}, and no member beyond {newest}");
        Some(NewerBackup { place, end, comparison, follows_undone_run })
    }

    /// Applies to a backup that the operator has named. Only `--replace-data` says that the cluster is to go back in time.
    pub(super) fn find_later_moment(
        &self,
        place: &Path,
        read_end: impl FnOnce() -> Result<Option<NewestMoment>, Failure>,
    ) -> Option<Hazard> {
        let given = self.read_backup_copy()?;
        if self.replaces_data || self.is_copy() || self.has_backup_of_abandoned_run() {
            return None;
        }
        // The store can be lost with the cluster, and the given backup the only one.
        let end = BackupEnd::from(read_end().ok()??);
        let stored = DataCopy { last_write: end.last_write.or(Some(end.position)), ..self.to_copy(end) };
        self.relate_copies(&given, &stored).forward.is_no().then(|| {
            let reached = self.describe_backup_end(end);
            describe_unused(
                place,
                format!("{} goes up to {reached}, beyond the given backup", place.display()),
            )
        })
    }
}

/// Applies to members that only have to be started. If a backup has later writes, their disks were put back in time.
pub(super) fn refuse_to_start(
    backend: BackendKind,
    stopped: &StoppedMembers,
    found: Vec<(PathBuf, Result<Option<BackupEnd>, Failure>)>,
) -> Option<Refusal> {
    let members = DataCopy::at_position(backend, stopped.end?);
    let mut ends = found.into_iter().filter_map(|(place, end)| Some((place, end.ok()??)));
    let why = ends.find_map(|(place, end)| {
        let backup = DataCopy { last_write: end.last_write, ..DataCopy::at_position(backend, end.position) };
        let [reached, own] = [end.position, stopped.end?].map(|at| format_position(backend, at.cast_signed()));
        let place = place.display();
        if relate(&members, &backup).forward.is_no() {
            Some(format!(
                "{place} goes up to {reached}, and no member beyond {own}: the backup has writes that the disks lack"
            ))
        } else {
            let is_passed = Some(end.position) <= stopped.end;
            (is_passed && end.follows_recovery_missed_by(backend, stopped.term))
                .then(|| format!("{place} {MISSED_RECOVERY}"))
        }
    })?;
    let restore =
        Advice::offer("Do not start the members. To recover from the newest copy: ", stopped.as_dead.clone());
    let start = Advice::offer("To continue with the disks: ", Repeat::with_switch("--ignore-repository"));
    Some(Refusal::new(RefusalRule::Undecided, why, restore.say(".").and(start).say(".")))
}

fn offer_restore(place: &Path) -> Repeat {
    Repeat::with("--snapshot", [place.display().to_string()]).and_switch("--replace-data")
}

/// For a backup that does not continue the data of the members.
fn describe_other_data(place: &Path, evidence: String) -> Hazard {
    let restore =
        Advice::offer("If the backup has the data that you want, restore it: ", offer_restore(place));
    Hazard::new(HazardName::NewerBackup, HARM, evidence, restore)
}

pub(super) fn describe_unused(backup: &Path, evidence: String) -> Hazard {
    let use_it = Repeat::with("--snapshot", [backup.display().to_string()]);
    Hazard::new(HazardName::NewerBackup, HARM, evidence, Advice::offer("Use that backup: ", use_it))
}

impl NewerBackup {
    pub(super) fn describe_use(&self, plan: &mut Plan) {
        let sentence = format!("A backup is newer than every disk, and is used: {}.", self.comparison);
        plan.source = Some(format!("{sentence} {}", plan.source.take().unwrap_or_default()));
    }

    pub(super) fn refuse_survivor_options(&self) -> Failure {
        Failure::refused(format!("a backup is newer than every disk: {}", self.comparison))
            .hint(Advice::offer("to use it: ", Repeat::without("--alone").and_without("--restart-survivor")))
            .hint(offer_members_data())
    }

    /// Another copy has all its writes, or goes further.
    pub(super) fn leave_unused(&self, situation: &Situation, unused: &mut UnusedBackups) {
        unused.add_copy(&self.place, describe_end(&situation.to_copy(self.end)), CopyStanding::Older);
    }

    /// The plan with the backup has failed. If the backup is proven not to continue the members' data, the operator can choose
    /// them by accepting a hazard.
    pub(super) fn pass_over(
        &self,
        situation: &Situation,
        unused: &mut UnusedBackups,
        mut failure: Failure,
        refusal: Option<&Refusal>,
    ) -> Result<(), Failure> {
        // The operator gave no `--snapshot`, so advice about that does not apply.
        failure.hints.retain(|hint| !hint.concerns_option("--snapshot"));
        let find =
            |rule| refusal.and_then(|refusal| refusal.list_reasons().find(|reason| reason.rule == rule));
        // The position of Consul, Vault and ZooKeeper also grows without writes.
        if find(RefusalRule::NoNewerWrites).is_some() {
            self.leave_unused(situation, unused);
            return Ok(());
        }
        if let Some(other) = find(RefusalRule::OtherLineage).or_else(|| find(RefusalRule::OtherCluster)) {
            unused.add_copy(&self.place, describe_end(&situation.to_copy(self.end)), CopyStanding::Unrelated);
            let evidence = format!("{}. It is not used, because {}", self.comparison, other.why);
            unused.hazards.push(describe_other_data(&self.place, evidence));
            return Ok(());
        }
        let mut ways = vec![offer_members_data()];
        if find(RefusalRule::UnprovenLineage).is_some() {
            // After a rollback, the later writes are those of the members.
            ways.insert(
                usize::from(self.follows_undone_run),
                Advice::offer(
                    "to replace the data of the members by the backup: ",
                    offer_restore(&self.place),
                ),
            );
        }
        let failure = ways.into_iter().fold(failure, Failure::hint);
        let message = format!("a backup is newer than every disk ({}), but {failure}", self.comparison);
        Err(Failure { kind: FailureKind::Refused, ..failure }.with_error(message))
    }
}
