use crate::facts::{EtcdDatabase, EtcdFiles, EtcdFilesKind, MembershipDriftKind, Reason};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "upgrade-gate",
    family: Family::Versions,
    question: "Is the stored data ready for an upgrade from 3.5 to 3.6?",
    why: "etcd 3.6 reads its membership from the database; earlier versions did not. Members that were \
          removed long ago can come back and vote, and promoted learners can become learners again.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "https://etcd.io/docs/v3.6/upgrades/upgrade_3_6/",
        "etcd-io/etcd#20967 (zombie members), #19557 and #20793 (promotions that are stored only once)",
    ],
    rules: &[Rule::EtcdFile {
        judge,
        remedy: Fix::changing_members(
            "Upgrade every member to 3.5.26 or later (the upgrade guide asks for 3.5.32) and restart it: it \
                 repairs its stored membership. Then check the data directory of each member again before the \
                 upgrade to 3.6.",
        ),
    }],
};

const REMOVE_V2_KEYS: Fix = Fix::changing_members(
    "Stay on 3.5. Move the clients of the v2 API and their keys to the v3 API. Then, with --enable-v2, \
                              delete the v2 keys (`ETCDCTL_API=2 etcdctl rm --recursive /KEY`), let every member write a \
                              snapshot (--snapshot-count), and check again. Do not replace the member instead: a new member \
                              receives the keys from the leader.",
);

fn judge(database: &EtcdDatabase, files: &EtcdFiles, _: &Policy) -> Outcome {
    let is_other = database.cluster_version.as_deref().is_some_and(|version| !version.starts_with("3.5."));
    if is_other || database.storage_version.is_some() {
        return Outcome::NotApplicable("the snapshot is not from a 3.5 cluster".into());
    }
    let mut tally = Tally::new();
    // A member that ends just after its first start has the version only in its log.
    if database.cluster_version.is_none() {
        add_v2_data(files, &mut tally);
        tally.add_gap("the version of the cluster: the database does not have it", Severity::Critical);
        return tally.into_outcome();
    }
    for drift in &files.membership.drifts {
        let message = match drift.kind {
            MembershipDriftKind::Zombies => {
                "these members were removed and would vote again in 3.6: {members}"
            }
            MembershipDriftKind::Ghosts => "these voters would be lost in 3.6: {members}",
            MembershipDriftKind::VotersCalledLearners => {
                "these voters would be learners again in 3.6: {members}"
            }
            MembershipDriftKind::LearnersCalledVoters => "these learners would vote in 3.6: {members}",
            MembershipDriftKind::PresentAndRemoved => {
                "these members are both listed and marked as removed: {members}"
            }
            MembershipDriftKind::FreshlyRestored => continue,
        };
        let members: Vec<String> = drift.members.iter().map(|id| files.member_label(id)).collect();
        tally.add_problem(Problem::new(Severity::Critical, message).with_value("members", members));
    }
    add_v2_data(files, &mut tally);
    for part in &files.gaps {
        tally.add_gap(Reason::about(format!("what {} contains", part.what), &part.why), Severity::Critical);
    }
    if files.kind != EtcdFilesKind::DataDirectory {
        let missing = "whether data of the v2 API is left: only a member's data directory shows it";
        tally.add_gap(missing, Severity::Warning);
    }
    let learners = files.membership.raft.iter().flat_map(|conf| &conf.learners);
    let learners: Vec<String> = learners.map(|id| files.member_label(id)).collect();
    if !learners.is_empty() {
        let message = "learners are not promoted yet: {members}. Promote or remove them before the upgrade";
        tally.add_problem(Problem::new(Severity::Warning, message).with_value("members", learners));
    }
    tally.add_evidence("members", files.membership.members.len());
    tally.into_outcome()
}

fn add_v2_data(files: &EtcdFiles, tally: &mut Tally) {
    for note in files.notes.iter().filter(|note| matches!(note.kind.as_str(), "v2-keys" | "v2-requests")) {
        let problem = Problem::new(Severity::Critical, "{what}").with_value("what", note.says.as_str());
        tally.add_problem(problem.with_remedy(REMOVE_V2_KEYS));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::{EtcdRaftMembers, MembershipDrift};

    fn judge_changed(change: impl FnOnce(&mut EtcdDatabase, &mut EtcdFiles)) -> Outcome {
        let cluster_version = Some("3.5.0".to_owned());
        let mut database = EtcdDatabase { cluster_version, ..EtcdDatabase::default() };
        let mut files = EtcdFiles::default();
        change(&mut database, &mut files);
        judge(&database, &files, &Policy::default())
    }

    #[test]
    fn data_that_3_6_reads_differently_is_reported() {
        assert!(matches!(judge_changed(|_, _| {}), Outcome::Clear(_)));
        assert!(matches!(
            judge_changed(|database, _| database.storage_version = Some("3.6.0".into())),
            Outcome::NotApplicable(_)
        ));
        let kinds = [
            MembershipDriftKind::Zombies,
            MembershipDriftKind::Ghosts,
            MembershipDriftKind::VotersCalledLearners,
            MembershipDriftKind::LearnersCalledVoters,
        ];
        for kind in kinds {
            let outcome = judge_changed(|_, files| {
                files.membership.drifts = vec![MembershipDrift { kind, members: vec!["9".into()] }]
            });
            let Outcome::Judged { problems, .. } = outcome else { unreachable!("{kind:?}") };
            assert_eq!(problems[0].severity, Severity::Critical);
            assert!(problems[0].sentence().contains('9'));
        }
        let restored = vec![MembershipDrift { kind: MembershipDriftKind::FreshlyRestored, members: vec![] }];
        assert!(matches!(judge_changed(|_, files| files.membership.drifts = restored), Outcome::Clear(_)));
        let learning = EtcdRaftMembers { voters: vec!["1".into()], learners: vec!["2".into()] };
        let outcome = judge_changed(|_, files| files.membership.raft = Some(learning));
        assert!(
            matches!(outcome, Outcome::Judged { problems, .. } if problems[0].severity == Severity::Warning)
        );
    }

    /// Data of the v2 API is in the log and the `.snap` files.
    #[test]
    fn only_a_whole_data_directory_can_be_clear() {
        let find_gap = |change: fn(&mut EtcdFiles)| match judge_changed(|_, files| change(files)) {
            Outcome::Judged { problems, gaps } if problems.is_empty() && gaps.len() == 1 => {
                Some(gaps[0].at_worst)
            }
            Outcome::Clear(_) => None,
            other => unreachable!("one gap or none, not {other:?}"),
        };
        assert_eq!(find_gap(|files| files.kind = EtcdFilesKind::DataDirectory), None);
        assert_eq!(find_gap(|files| files.kind = EtcdFilesKind::Snapshot), Some(Severity::Warning));
        assert_eq!(find_gap(|files| files.kind = EtcdFilesKind::Database), Some(Severity::Warning));
        let unread = |files: &mut EtcdFiles| files.add_unread("the write-ahead log", "permission denied");
        assert_eq!(find_gap(unread), Some(Severity::Critical));
    }

    fn v2_note() -> crate::facts::FileNote {
        crate::facts::FileNote {
            kind: "v2-keys".into(),
            weight: crate::facts::NoteSeverity::Warning,
            says: "1 keys were written through the v2 API".into(),
        }
    }

    #[test]
    fn v2_keys_are_reported_where_the_database_has_no_version() {
        let outcome = judge_changed(|database, files| {
            database.cluster_version = None;
            files.notes.push(v2_note());
        });
        assert!(
            matches!(outcome, Outcome::Judged { problems, gaps } if (problems.len(), gaps.len()) == (1, 1))
        );
    }

    #[test]
    fn a_new_member_is_no_cure_for_v2_keys() {
        let Outcome::Judged { problems, .. } = judge_changed(|_, files| files.notes.push(v2_note())) else {
            unreachable!("found")
        };
        let remedy = problems[0].remedy.expect("a remedy");
        assert!(
            remedy.text.contains("Move the clients") && remedy.text.contains("receives the keys"),
            "{remedy:?}"
        );
    }
}
