//! Whether an etcd backup fits into the quota. A recovery marks all history as compacted, so a copy without history gives clients
//! the same.

use super::{CompactedBackup, Trial, TrialReport};
use crate::facts::{EtcdDatabase, EtcdFilesKind, Quota};
use crate::failure::Failure;
use crate::offline::read_etcd_files;
use crate::recover::situation::Situation;
use crate::snapshot::{ClearTextDir, OpenedBackup, write_compacted_snapshot};
use crate::value::format_bytes;
use std::path::Path;

/// The restore and the first writes of the run add pages.
const GROWTH_BYTES: u64 = 64 << 10;

/// The smallest of the members: what they report, else what they are started with.
pub(super) fn find_quota(situation: &Situation) -> Option<Quota> {
    let members = situation.facts.native.etcd().into_iter().flat_map(|etcd| &etcd.members);
    let reported = members.filter_map(|member| member.quota(member.status.known()?).known().copied());
    let configured = situation.sites.values().filter_map(|site| site.etcd.quota);
    reported.chain(configured).min_by_key(|quota| match quota {
        Quota::Bytes(bytes) => *bytes,
        Quota::Disabled => u64::MAX,
    })
}

pub(super) fn fits(bytes: u64, quota: u64) -> bool {
    bytes.saturating_add(GROWTH_BYTES) < quota
}

/// Clients write as soon as the first member serves, and an alarm would stop the run.
fn is_tight(bytes: u64, quota: u64) -> bool {
    !fits(bytes, quota / 5 * 4)
}

/// A database that a member serves without an alarm shows that the quota is at least as large.
fn may_exceed_unknown_quota(situation: &Situation, bytes: u64) -> bool {
    let members = situation.facts.native.etcd().into_iter().flat_map(|etcd| &etcd.members);
    let serving =
        members.filter_map(|member| member.status.known()).filter(|status| status.errors.is_empty());
    let proven = serving.map(|status| status.db_size).min().unwrap_or_default();
    bytes > proven && matches!(Quota::from_setting(0.0), Quota::Bytes(default) if is_tight(bytes, default))
}

impl Trial<'_> {
    /// Returns what is proven, as a phrase. `path` is that of the unpacked file.
    pub(super) fn check_quota(
        &self,
        path: &Path,
        database: &EtcdDatabase,
        report: &mut TrialReport,
    ) -> Result<String, Failure> {
        // The quota counts free pages too.
        let bytes = database.file_bytes;
        let quota = match find_quota(self.situation) {
            Some(Quota::Bytes(quota)) => quota,
            Some(Quota::Disabled) => return Ok("the members have no quota".to_owned()),
            None => {
                let size = format_bytes(bytes);
                if may_exceed_unknown_quota(self.situation, bytes) {
                    report.doubt_backup(
                        format!("it has {size}, which is too much for etcd's default quota, and the members' quota is not known"),
                        "Make sure that --quota-backend-bytes of every member is larger.",
                    );
                } else {
                    report
                        .notes
                        .push(format!("The quota of the members is not known. It must be above {size}."));
                }
                return Ok("it is undamaged".to_owned());
            }
        };
        let describe =
            |bytes| format!("its {} fit into the quota of {}", format_bytes(bytes), format_bytes(quota));
        if !is_tight(bytes, quota) || self.situation.for_scripts && fits(bytes, quota) {
            return Ok(describe(bytes));
        }
        let compacted = match self.compact(path, database) {
            Err(error) if fits(bytes, quota) => {
                report.doubt_backup(
                    format!("it takes more than 80% of the quota, and cannot be compacted ({error})"),
                    "Raise --quota-backend-bytes on every member.",
                );
                return Ok(describe(bytes));
            }
            compacted => compacted?,
        };
        let needed = compacted.files.size_bytes.min(bytes);
        if !fits(needed, quota) {
            let why = format!(
                "its keys need {} without their history, but the quota is {}",
                format_bytes(needed),
                format_bytes(quota)
            );
            return Err(self.refuse(&why).hint(format!(
                "set --quota-backend-bytes={} or more on every member, restart those that run, and try again",
                needed.saturating_mul(2).next_power_of_two()
            )));
        }
        if self.situation.for_scripts {
            // With that alarm, the plan compacts before its first write.
            return match database.alarms.iter().any(|alarm| alarm.alarm == "NOSPACE") {
                true => Ok(format!("without its history, {}", describe(needed))),
                false => Err(self
                    .refuse(&format!(
                        "it has {}, but the quota is {}",
                        format_bytes(bytes),
                        format_bytes(quota)
                    ))
                    .hint("use `quorate recover run`, which compacts a copy first")),
            };
        }
        if needed < bytes {
            report.notes.push(format!(
                "The backup has {} with its history, and the quota is {}. The run uses a compacted copy of {}, with the same keys.",
                format_bytes(bytes),
                format_bytes(quota),
                format_bytes(needed)
            ));
            // The plan describes the copy, which has a digest.
            let given = self
                .situation
                .etcd
                .backup
                .as_ref()
                .filter(|given| given.copy.kind == EtcdFilesKind::Database);
            report.notes.extend(given.map(|given| given.description()));
            report.compacted = Some(compacted);
        }
        Ok(describe(needed))
    }

    fn compact(&self, path: &Path, database: &EtcdDatabase) -> Result<CompactedBackup, Failure> {
        let dir = ClearTextDir::create_in(self.scratch)?;
        let to = dir.path().join("compacted.db");
        write_compacted_snapshot(path, &to, database.revision)?;
        let files = read_etcd_files(&to, None).map_err(Failure::failed)?;
        let is_same = files
            .database
            .as_ref()
            .is_some_and(|copy| (copy.keys, copy.revision) == (database.keys, database.revision));
        if !is_same || !files.damage.is_empty() {
            return Err(Failure::failed(format!("the compacted copy of {} differs from it", path.display())));
        }
        let given = self.situation.find_backup_path().unwrap_or(path).display().to_string();
        Ok(CompactedBackup { copy: OpenedBackup::open(&to)?.keep_with(dir, &given), files })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::{NativeFacts, Observed};
    use crate::recover::testing::sample_situation;

    #[test]
    fn a_large_backup_is_doubted_unless_a_member_serves_as_much() {
        const GIB: u64 = 1 << 30;
        for (served, backup, expected) in [(0, GIB, false), (0, 3 * GIB, true), (4 * GIB, 3 * GIB, false)] {
            let mut situation = sample_situation();
            let NativeFacts::Etcd(etcd) = &mut situation.facts.native else { unreachable!("it is etcd") };
            let Observed::Known(status) = &mut etcd.members[0].status else { unreachable!("n1 answers") };
            (status.db_size, status.errors) = (served, Vec::new());
            assert_eq!(may_exceed_unknown_quota(&situation, backup), expected, "{served} {backup}");
        }
    }
}
