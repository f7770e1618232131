use crate::checks::finding_without_judgement;
use crate::facts::{
    Backup, Backups, CommonFacts, ConsulFiles, Facts, MissingKey, Observed, Reason, UnreadBackup,
    UnreadEvidence,
};
use crate::finding::{Check, Family, Finding, Fix, Outcome, Problem, Remedy, Rule, Severity, Tally, Value};
use crate::policy::{Limit, Policy, Threshold};
use crate::quote::command_line;
use jiff::Timestamp;

const WARN: Threshold = Threshold {
    key: "snapshot_age_warn",
    default: Limit::Days(1.0),
    source: "our own: the runbooks ask for at least one snapshot a day; Consul's snapshot agent takes one \
             every hour",
};
pub const CRITICAL: Threshold = Threshold {
    key: "snapshot_age_critical",
    default: Limit::Days(7.0),
    source: "our own: backups have been broken for a week",
};

const REMEDY: Fix = Fix::new(
    "Take a snapshot now and verify it, then find out why the backup job did not run: see the \
                      runbook.",
);

const SAVE_ANOTHER: Fix =
    Fix::new("Save a new one now: `quorate backup`. Then check the disk and the job that wrote this one.");

const NAME_BACKUPS: Fix = Fix::new(
    "Set `snapshots` of the cluster in the config file to the directory or bucket of its backups. \
                            If there is no backup yet, save one: `quorate backup`.",
);

const SHARE: Fix = Fix::new(
    "Keep the backups in a bucket, or save them on this host too: `quorate backup`. Otherwise they are \
                     lost with that host.",
);

const KEEP_KEY: Fix = Fix::new(
    "Save a new one now: `quorate backup`. Keep a copy of the old key for as long as you keep the \
                        backups that need it.",
);

const KEEP_UNSEAL_KEYS: Fix = Fix::new(
    "Save a new one now: `quorate backup`. Keep the earlier unseal keys for as long as you keep \
                                the backups that need them.",
);

const AFTER_ROLLBACK: Fix = Fix::new(
    "After a rollback, save a new one now: `quorate backup`. If there was no rollback, keep \
                              this snapshot, and see the runbook.",
);

const REPAIR_OR_ACCEPT: Fix = Fix::changing_members(
    "If this was not intended, stop the clients, and restore that snapshot: `quorate recover run \
     --snapshot FILE --replace-data`. If it was intended, as after a rollback, accept it: `quorate \
     backup --accept-data-loss`.",
);

const AFTER_REPAIR: Fix = Fix::new(
    "When all members have the same data again (`quorate check --deep`), save a new one: `quorate backup`.",
);

const COMPARE: Fix =
    Fix::new("Keep the snapshot before it, and find out whether the cluster has lost data: see the runbook.");

pub(in crate::checks) const CHECK: Check = Check {
    slug: "snapshot-age",
    family: Family::Backup,
    question: "Is there a recent, sound snapshot, and no sign that the cluster has lost its data?",
    why: "If every disk is lost, or someone deletes the wrong keys, you can only go back to the newest \
          snapshot. If the backup job has stopped, this check reports it before you need the snapshot.",
    runbook: None,
    thresholds: &[WARN, CRITICAL],
    sources: &[
        "the files in clusters.NAME.snapshots of the config file, and in its subdirectories: manifest or \
         modification time, and the whole content of the newest, also inside gzip, zstd, zip and tar",
        "the position of the leader, and up to 32 keys of the newest snapshot as the cluster has them",
        "etcd.io/docs/v3.6/op-guide/maintenance/#snapshot-backup",
        "https://developer.hashicorp.com/consul/docs/manage/disaster-recovery/backup-restore",
        "zookeeperAdmin.md, \"Ongoing data directory cleanup\"",
    ],
    rules: &[
        Rule::Common { judge, remedy: Remedy::same(REMEDY) },
        Rule::ConsulFile { judge: judge_consul_file, remedy: REMEDY },
    ],
};

const SECONDS_PER_DAY: f64 = 86_400.0;

/// Without `snapshots` in the config file, the check does not apply, and a gate on data safety would pass without any backup.
pub(in crate::checks) fn require_known_backup(findings: &mut Vec<Finding>, facts: &CommonFacts) {
    if facts.backups.is_none() {
        findings.retain(|finding| finding.check.slug != CHECK.slug);
        let unknown = finding_without_judgement(&CHECK, "no backup is known");
        // This check is the first of the last family.
        let place = findings.iter().position(|finding| finding.check.family == Family::Backup);
        findings.insert(place.unwrap_or(findings.len()), Finding { remedy: Some(NAME_BACKUPS), ..unknown });
    }
}

/// An old file is a warning at most, because there may be newer ones elsewhere. Raft's own snapshots are not
/// backups.
fn judge_consul_file(files: &ConsulFiles, policy: &Policy) -> Outcome {
    let age = files.snapshot.as_ref().filter(|_| files.data_dir.is_none()).and_then(|s| s.age_seconds);
    let Some(seconds) = age else {
        return Outcome::NotApplicable(
            "the snapshot has no timestamp, or is one of raft's own and not a backup".into(),
        );
    };
    let days = seconds / SECONDS_PER_DAY;
    let age = rounded_age(days);
    if days < -1.0 / 24.0 {
        let message = "the snapshot is dated in the future: a clock is wrong, or its id was changed";
        let remedy = Fix::new("Compare the clocks of the servers and of this machine.");
        Outcome::from_problem(Problem::new(Severity::Warning, message).with_remedy(remedy))
    } else if days > policy.value(&WARN) {
        let problem = Problem::new(Severity::Warning, "the snapshot is {age} old");
        Outcome::from_problem(problem.with_value("age", age))
    } else {
        Outcome::Clear(vec![("age", age)])
    }
}

/// An age in minutes, or in days from two days on.
fn rounded_age(days: f64) -> Value {
    if days >= 2.0 {
        return Value::Days(days as i64);
    }
    let minutes = (days.max(0.0) * SECONDS_PER_DAY / 60.0).round();
    Value::Millis(minutes * 60_000.0)
}

fn judge(facts: &CommonFacts, policy: &Policy, now: Timestamp) -> Outcome {
    let backups = match &facts.backups {
        None => {
            let why = "the config file names no snapshot directory: set clusters.NAME.snapshots";
            return Outcome::NotApplicable(why.into());
        }
        Some(Observed::Unknown(why)) => {
            return Outcome::unknown(
                Reason::about("the age of the newest snapshot", why),
                Severity::Critical,
            );
        }
        Some(Observed::Known(backups)) => backups,
    };
    let mut tally = Tally::new();
    tally.add_problems(find_loss_problem(backups));
    // A wipe can change the id of the cluster. Its backups then count for another one, and a new backup is no fix.
    let age_problem = find_age_problem(backups, policy, now)
        .filter(|_| backups.newest.is_some() || backups.loss.is_none())
        .map(|local| judge_remote_backup(backups, policy, now).unwrap_or(local));
    let recent = backups.doubtful.as_ref().filter(|other| judge_age(other.taken_at, policy, now).is_none());
    match (age_problem, recent) {
        (Some(problem), Some(other)) if problem.severity > Severity::Info => {
            let missing = format!(
                "whether {} is a snapshot of this cluster: {}; a new backup settles that",
                other.file, other.why
            );
            tally.add_gap(missing, problem.severity);
        }
        (Some(problem), _) => tally.add_problem(problem),
        (None, _) => {}
    }
    if let Some(newest) = &backups.newest {
        check_newest_snapshot(newest, now, &mut tally);
    }
    if let Some((newest, damage)) = backups.newest.as_ref().zip(backups.damage.as_deref()) {
        let severity = rate_damage(backups);
        let problem = Problem::new(severity, "the newest snapshot ({file} in {dir}) is damaged: {damage}");
        let problem =
            problem.with_value("file", newest.file.as_str()).with_value("dir", backups.dir.as_str());
        tally.add_problem(problem.with_value("damage", damage).with_remedy(SAVE_ANOTHER));
    }
    check_was_read(backups, policy, now, &mut tally);
    check_was_compared(backups, &mut tally);
    check_missing_key(backups, &mut tally);
    check_newest_is_current(backups, &mut tally);
    if let Some(member) = &backups.lost_with {
        let problem =
            Problem::new(Severity::Warning, "the snapshots in {dir} are lost with the data of {owner}");
        let problem = problem.with_value("dir", backups.dir.as_str()).with_value("owner", member.as_str());
        tally.add_problem(problem.with_remedy(Fix::new(
            "Keep them on another machine or in a bucket, and name that in `snapshots`.",
        )));
    }
    if !backups.broken.is_empty() {
        let message = "files in {dir} are named like snapshots, but are not valid snapshots: {files}";
        let problem = Problem::new(Severity::Warning, message).with_value("dir", backups.dir.as_str());
        tally.add_problem(problem.with_value("files", backups.broken.clone()));
    }
    tally.add_evidence("snapshots", backups.snapshots);
    if !backups.passed_over.is_empty() {
        tally.add_evidence("passed_over", backups.passed_over.clone());
    }
    tally.into_outcome()
}

fn rate_damage(backups: &Backups) -> Severity {
    if backups.snapshots > 1 { Severity::Warning } else { Severity::Critical }
}

fn find_loss_problem(backups: &Backups) -> Option<Problem> {
    let lost = backups.loss.as_ref()?;
    let message = "the cluster has fallen behind its own backup: it lacks data that {file} in {dir} has (saved {saved_at})";
    let problem = Problem::new(Severity::Critical, message).with_value("file", lost.file.as_str());
    let problem =
        problem.with_value("dir", backups.dir.as_str()).with_value("saved_at", Value::Time(lost.taken_at));
    Some(problem.with_remedy(REPAIR_OR_ACCEPT))
}

/// An earlier snapshot that was read stands in for the newest one while it is recent itself.
fn check_was_read(backups: &Backups, policy: &Policy, now: Timestamp, tally: &mut Tally) {
    let has_recent = backups.last_sound_at.is_some_and(|taken_at| judge_age(taken_at, policy, now).is_none());
    let Some(UnreadBackup { path, why, is_encrypted }) = backups.unread.as_ref().filter(|_| !has_recent)
    else {
        return;
    };
    let arguments = if *is_encrypted { &[path, "--identity", "FILE"][..] } else { &[path.as_str()] };
    let verify = command_line("quorate snapshot verify", arguments);
    let missing = format!("whether the newest snapshot is sound: {why}; add --deep, or run `{verify}`");
    tally.add_gap(missing, rate_damage(backups));
}

/// A warning at most, because the position of the cluster was compared, and the next `backup` compares the rest with its own login.
fn check_was_compared(backups: &Backups, tally: &mut Tally) {
    let why = match backups.uncompared {
        None => return,
        Some(UnreadEvidence::Keys) => {
            "none of its keys could be read in the cluster; let this login read some, or raise --timeout"
                .into()
        }
        Some(UnreadEvidence::Term) => Reason::nobody_to_ask(
            "it is from after a recovery, and no server has reported its term; use a token with the policy for checks",
        ),
    };
    tally.add_gap(
        Reason::about("whether the cluster has the data of the newest snapshot", why),
        Severity::Warning,
    );
}

fn age_in_days(taken_at: Timestamp, now: Timestamp) -> f64 {
    (now.as_second() - taken_at.as_second()) as f64 / SECONDS_PER_DAY
}

fn judge_age(taken_at: Timestamp, policy: &Policy, now: Timestamp) -> Option<Severity> {
    match age_in_days(taken_at, now) {
        days if days > policy.value(&CRITICAL) => Some(Severity::Critical),
        days if days > policy.value(&WARN) => Some(Severity::Warning),
        _ => None,
    }
}

fn find_age_problem(backups: &Backups, policy: &Policy, now: Timestamp) -> Option<Problem> {
    let problem = match (&backups.newest, backups.doubtful.as_ref().or(backups.foreign.as_ref())) {
        (Some(newest), _) => {
            let severity = judge_age(newest.taken_at, policy, now)?;
            let problem = if backups.passed_over.is_empty() {
                Problem::new(severity, "the newest snapshot ({file} in {dir}) is {age} old")
            } else {
                let message = "the newest snapshot ({file} in {dir}) is {age} old; skipped: {passed_over}";
                Problem::new(severity, message).with_value("passed_over", backups.passed_over.clone())
            };
            let age = rounded_age(age_in_days(newest.taken_at, now));
            problem.with_value("file", newest.file.as_str()).with_value("age", age)
        }
        (None, Some(other)) => {
            let message =
                "no snapshot in {dir} is known to be of this cluster: {other} is of {other_cluster}";
            let problem = Problem::new(Severity::Critical, message).with_value("other", other.file.as_str());
            problem.with_value("other_cluster", other.cluster.as_str())
        }
        (None, None) if backups.passed_over.is_empty() => {
            Problem::new(Severity::Critical, "there is no snapshot in {dir}")
        }
        (None, None) => Problem::new(Severity::Critical, "there is no snapshot in {dir}, only {passed_over}")
            .with_value("passed_over", backups.passed_over.clone()),
    };
    Some(problem.with_value("dir", backups.dir.as_str()))
}

/// Whether the directory was read, and has no recent snapshot of this cluster.
pub(in crate::checks) fn lacks_recent_backup(facts: &Facts, policy: &Policy) -> bool {
    let backups = facts.common.backups.as_ref().and_then(Observed::known);
    backups.is_some_and(|backups| find_age_problem(backups, policy, facts.taken_at).is_some())
}

/// `None` unless another host has a newer snapshot than this one.
fn judge_remote_backup(backups: &Backups, policy: &Policy, now: Timestamp) -> Option<Problem> {
    let remote = backups.remote.as_ref()?;
    if backups.newest.as_ref().is_some_and(|local| local.taken_at >= remote.taken_at) {
        return None;
    }
    let message =
        "the newest snapshot ({file} in {dir}) is {age} old, and is on the host of {owner}, not on this one";
    let problem = match judge_age(remote.taken_at, policy, now) {
        Some(severity) => Problem::new(severity, message),
        None => Problem::new(Severity::Info, message).with_remedy(SHARE),
    };
    let problem = problem.with_value("file", remote.file.as_str()).with_value("dir", backups.dir.as_str());
    let age = rounded_age(age_in_days(remote.taken_at, now));
    Some(problem.with_value("age", age).with_value("owner", remote.member.as_str()))
}

fn check_missing_key(backups: &Backups, tally: &mut Tally) {
    let Some((newest, missing)) = backups.newest.as_ref().zip(backups.missing_key.as_ref()) else { return };
    match missing {
        Observed::Known(MissingKey { key, member }) => {
            let message = "the newest snapshot ({file}) has objects that are encrypted with {key}, which the API server \
                           on the host of {owner} lacks: after a restore, it could not read them";
            let problem = Problem::new(Severity::Critical, message).with_value("file", newest.file.as_str());
            let problem = problem.with_value("key", key.as_str()).with_value("owner", member.as_str());
            tally.add_problem(problem.with_remedy(KEEP_KEY));
        }
        Observed::Unknown(why) => {
            let missing = Reason::about("whether the API servers can decrypt the newest snapshot", why);
            tally.add_gap_out_of_sight(missing, Severity::Critical);
        }
    }
}

/// A recent snapshot can still fail to bring back the cluster as it is now.
fn check_newest_is_current(backups: &Backups, tally: &mut Tally) {
    let Some(newest) = &backups.newest else { return };
    let mut add_problem = |severity, message, remedy| {
        let problem = Problem::new(severity, message).with_value("file", newest.file.as_str());
        tally.add_problem(problem.with_remedy(remedy));
    };
    if backups.is_of_other_history {
        let message =
            "the newest snapshot ({file}) is from after a recovery, and the cluster no longer has that data";
        add_problem(Severity::Critical, message, AFTER_ROLLBACK);
    }
    if backups.is_diverged {
        let message = "the members had different data when the newest snapshot ({file}) was saved";
        add_problem(Severity::Warning, message, AFTER_REPAIR);
    }
    match &backups.is_rekeyed {
        Some(Observed::Known(true)) => {
            let message = "the newest snapshot ({file}) is from before a rekey or a migration of the seal: the present \
                           keys do not unseal it";
            add_problem(Severity::Critical, message, KEEP_UNSEAL_KEYS);
        }
        Some(Observed::Unknown(why)) => {
            let missing = Reason::about("whether the present keys unseal the newest snapshot", why);
            tally.add_gap_out_of_sight(missing, Severity::Critical);
        }
        Some(Observed::Known(false)) | None => {}
    }
}

fn check_newest_snapshot(newest: &Backup, now: Timestamp, tally: &mut Tally) {
    if let Some(before) = newest.bytes_before.filter(|before| newest.bytes < before / 2) {
        let message = "the newest snapshot ({file}) has only {bytes}, less than half of the one before \
                    ({before})";
        let problem = Problem::new(Severity::Warning, message).with_value("file", newest.file.as_str());
        tally.add_problem(
            problem
                .with_value("bytes", Value::Bytes(newest.bytes))
                .with_value("before", Value::Bytes(before)),
        );
    } else if let Some(fall) = &newest.fall {
        let message = "the newest snapshot ({file}) has less data than the one before: {fall}";
        let problem = Problem::new(Severity::Warning, message).with_value("file", newest.file.as_str());
        tally.add_problem(problem.with_value("fall", fall.as_str()).with_remedy(COMPARE));
    }
    tally.add_evidence("newest", newest.file.as_str());
    tally.add_evidence("age", rounded_age(age_in_days(newest.taken_at, now)));
}

#[cfg(test)]
mod tests;
