use super::*;
use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, etcd_cluster};
use crate::facts::{ConsulSnapshot, FileFacts, LostBackup, OtherBackup, RemoteBackup};

#[test]
fn consul_files_are_dated_by_their_id() {
    let problems = |hours: f64, data_dir: bool| {
        let age_seconds = Some(hours * 3600.0);
        let snapshot = Some(ConsulSnapshot { age_seconds, ..ConsulSnapshot::default() });
        let data_dir = data_dir.then(Default::default);
        let files = Box::new(ConsulFiles { snapshot, data_dir, ..ConsulFiles::default() });
        match CHECK.run_on_file(&FileFacts::Consul(files), &Policy::default()) {
            Outcome::Judged { problems, .. } => problems.iter().map(|problem| problem.severity).collect(),
            _ => Vec::new(),
        }
    };
    assert!(problems(23.0, false).is_empty() && problems(-0.1, false).is_empty());
    assert_eq!(problems(25.0, false), [Severity::Warning]);
    assert_eq!(problems(24.0 * 365.0, false), [Severity::Warning], "there may be newer ones");
    assert_eq!(problems(-3.0, false), [Severity::Warning]);
    assert!(problems(24.0 * 365.0, true).is_empty(), "raft's own");
}

fn with_newest_snapshot(hours: i64, bytes_before: Option<u64>) -> TestFacts {
    let mut sample = etcd_cluster(3);
    let taken_at = sample.0.taken_at - jiff::SignedDuration::from_hours(hours);
    let newest = Backup { file: "a.db".into(), taken_at, bytes: 100, bytes_before, fall: None };
    let backups = Backups { snapshots: 2, newest: Some(newest), ..Backups::default() };
    sample.0.common.backups = Some(Observed::Known(backups));
    sample
}

#[test]
fn only_snapshots_of_this_cluster_count() {
    let changed = |hours, change: fn(&mut Backups, OtherBackup)| {
        let mut sample = with_newest_snapshot(hours, None);
        let taken_at = sample.0.taken_at;
        let other = OtherBackup { file: "b.db".into(), taken_at, cluster: "b".into(), why: "a test".into() };
        if let Some(Observed::Known(backups)) = &mut sample.0.common.backups {
            change(backups, other);
        }
        sample
    };
    let foreign = changed(24 * 8, |backups, other| backups.foreign = Some(other));
    assert_problems(&CHECK, &foreign, &[Severity::Critical]);
    let doubtful = changed(24 * 8, |backups, other| backups.doubtful = Some(other));
    assert_unknown(&CHECK, &doubtful, Severity::Critical);
    assert_problems(&CHECK, &changed(1, |backups, other| backups.doubtful = Some(other)), &[]);
    let fallen = changed(1, |backups, other| backups.newest.as_mut().expect("one").fall = Some(other.why));
    assert_problems(&CHECK, &fallen, &[Severity::Warning]);
}

#[test]
fn a_snapshot_on_the_host_of_another_member_counts() {
    let with_remote = |hours| {
        let mut sample = etcd_cluster(3);
        let taken_at = sample.0.taken_at - jiff::SignedDuration::from_hours(hours);
        let remote = Some(RemoteBackup { member: "n2".into(), file: "a.db".into(), taken_at });
        sample.0.common.backups = Some(Observed::Known(Backups { remote, ..Backups::default() }));
        sample
    };
    assert_problems(&CHECK, &with_remote(1), &[Severity::Info]);
    assert_problems(&CHECK, &with_remote(25), &[Severity::Warning]);
    assert_problems(&CHECK, &with_remote(24 * 8), &[Severity::Critical]);
}

#[test]
fn a_snapshot_whose_key_is_gone_is_critical() {
    let with_key = |missing| {
        let mut sample = with_newest_snapshot(1, None);
        if let Some(Observed::Known(backups)) = &mut sample.0.common.backups {
            backups.missing_key = Some(missing);
        }
        sample
    };
    let key = MissingKey { key: "aescbc:v1:key1".into(), member: "n1".into() };
    assert_problems(&CHECK, &with_key(Observed::Known(key)), &[Severity::Critical]);
    assert_unknown(&CHECK, &with_key(Observed::unknown("no login")), Severity::Critical);
}

#[test]
fn old_small_missing_and_broken() {
    assert!(matches!(etcd_cluster(3).run_check(&CHECK), Outcome::NotApplicable(_)));
    assert_problems(&CHECK, &with_newest_snapshot(23, Some(110)), &[]);
    assert_problems(&CHECK, &with_newest_snapshot(25, None), &[Severity::Warning]);
    assert_problems(&CHECK, &with_newest_snapshot(24 * 8, None), &[Severity::Critical]);
    assert_problems(&CHECK, &with_newest_snapshot(1, Some(202)), &[Severity::Warning]);
    let mut none = etcd_cluster(3);
    none.0.common.backups = Some(Observed::Known(Backups::default()));
    assert_problems(&CHECK, &none, &[Severity::Critical]);
    let broken = Backups { broken: vec!["x.db".into()], ..Backups::default() };
    none.0.common.backups = Some(Observed::Known(broken));
    assert_problems(&CHECK, &none, &[Severity::Critical, Severity::Warning]);
    none.0.common.backups = Some(Observed::unknown("no such directory"));
    assert_unknown(&CHECK, &none, Severity::Critical);
}

#[test]
fn an_unread_snapshot_is_unknown_unless_a_recent_one_was_read() {
    let with_read = |hours: Option<i64>| {
        let mut sample = with_newest_snapshot(1, None);
        let now = sample.0.taken_at;
        if let Some(Observed::Known(backups)) = &mut sample.0.common.backups {
            backups.unread =
                Some(UnreadBackup { path: "b/a.db".into(), why: "a test".into(), is_encrypted: false });
            backups.last_sound_at = hours.map(|hours| now - jiff::SignedDuration::from_hours(hours));
        }
        sample
    };
    assert_unknown(&CHECK, &with_read(None), Severity::Warning);
    assert_unknown(&CHECK, &with_read(Some(25)), Severity::Warning);
    assert!(matches!(with_read(Some(7)).run_check(&CHECK), Outcome::Clear(_)));
}

#[test]
fn a_recent_snapshot_may_not_bring_back_the_cluster() {
    let change = |change: fn(&mut Backups)| {
        let mut sample = with_newest_snapshot(1, None);
        if let Some(Observed::Known(backups)) = &mut sample.0.common.backups {
            change(backups);
        }
        sample
    };
    assert_problems(&CHECK, &change(|all| all.is_of_other_history = true), &[Severity::Critical]);
    let behind =
        change(|all| all.loss = Some(LostBackup { file: "a.db".into(), taken_at: Timestamp::UNIX_EPOCH }));
    assert_problems(&CHECK, &behind, &[Severity::Critical]);
    assert_problems(&CHECK, &change(|all| all.is_diverged = true), &[Severity::Warning]);
    let rekeyed = change(|all| all.is_rekeyed = Some(Observed::Known(true)));
    assert_problems(&CHECK, &rekeyed, &[Severity::Critical]);
    let unread = change(|all| all.is_rekeyed = Some(Observed::unknown("no right")));
    assert_unknown(&CHECK, &unread, Severity::Critical);
    assert_unknown(&CHECK, &change(|all| all.uncompared = Some(UnreadEvidence::Term)), Severity::Warning);
}
