use crate::checks::consul_snapshot::require_snapshot;
use crate::facts::{ConsulFiles, ConsulFilesKind, ConsulSnapshot, Reason, VaultFiles};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Tally};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "snapshot-restorable",
    family: Family::Backup,
    question: "Can the snapshot be opened and restored, and is it complete?",
    why: "An encrypted backup is worthless without its private key. If a leader of Consul restores a record of a type that it does not know, it panics, and the cluster has no \
          leader. What is missing in the snapshot, such as the CA's private key, must be created again.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "tested: a restore to 1.13.9 stops its leader with \"panic: failed to restore snapshot: ... msg type \
         <64> is a Consul Enterprise log entry. Consul OSS cannot restore it\"",
        "Consul agent/structs/structs.go: record types; types from 64 on are Consul Enterprise's",
        "https://developer.hashicorp.com/consul/docs/manage/disaster-recovery/backup-restore",
    ],
    rules: &[
        Rule::Common {
            judge: super::cluster_backup::judge_newest_backup,
            remedy: Remedy::same(Fix::new(
                "Test the newest backup with its keys: `quorate drill run restore`.",
            )),
        },
        Rule::ConsulFile {
            judge,
            remedy: Fix::new(
                "Restore it only to servers of the version and edition that wrote it, and test the restore in a \
                     drill.",
            ),
        },
        Rule::VaultFile {
            judge: judge_vault,
            remedy: Fix::new(
                "Keep those keys for as long as this snapshot, also after a rekey, and test them: `quorate drill run \
                    restore`.",
            ),
        },
    ],
};

fn judge(files: &ConsulFiles, _: &Policy) -> Outcome {
    let snapshot = match require_snapshot(files, Severity::Warning) {
        Ok(snapshot) => snapshot,
        Err(outcome) => return outcome,
    };
    let mut tally = Tally::new();
    for unread in &files.unread {
        tally.add_gap(Reason::about("what is only in the log", unread), Severity::Critical);
    }
    if matches!(files.kind, ConsulFilesKind::SnapshotDirectory | ConsulFilesKind::State) {
        let message = "this is not an archive: `consul snapshot restore` refuses it";
        let problem = Problem::new(Severity::Warning, message);
        tally.add_problem(problem.with_remedy(Fix::new(
            "Pack the three files of the snapshot: tar -b 1 -czf FILE.snap meta.json state.bin SHA256SUMS",
        )));
    }
    check_record_types(snapshot, &mut tally);
    check_missing_records(snapshot, &mut tally);
    tally.add_evidence("kinds", snapshot.records.len());
    tally.add_evidence("records", snapshot.records.values().map(|records| records.count).sum::<u64>());
    tally.into_outcome()
}

fn check_record_types(snapshot: &ConsulSnapshot, tally: &mut Tally) {
    let counted = |kinds: &std::collections::BTreeMap<u8, u64>| -> Vec<String> {
        kinds.iter().map(|(kind, count)| format!("type {kind}: {count}")).collect()
    };
    if !snapshot.enterprise.is_empty() {
        let message = "the snapshot contains records of Consul Enterprise ({kinds}): a Community server that \
                    restores it panics";
        let problem =
            Problem::new(Severity::Info, message).with_value("kinds", counted(&snapshot.enterprise));
        tally.add_problem(
            problem.with_remedy(Fix::new("Restore it to Enterprise servers of the version that wrote it.")),
        );
    }
    if snapshot.oldest_reader().is_some() {
        let message = "the snapshot contains record types that are newer than Consul 1.14 ({kinds}): an older \
                    server that restores it panics";
        let problem = Problem::new(Severity::Info, message)
            .with_value("kinds", counted(&snapshot.count_newer_records()));
        tally.add_problem(
            problem.with_remedy(Fix::new(
                "Restore it to servers of the version that wrote it, or of a later one.",
            )),
        );
    }
}

fn check_missing_records(snapshot: &ConsulSnapshot, tally: &mut Tally) {
    let ca = &snapshot.mesh_ca;
    let secrets = &snapshot.secrets;
    if ca.provider.as_deref() == Some("consul") && ca.roots > 0 && secrets.ca_private_keys == 0 {
        let message = "the snapshot contains {roots} root certificates of the built-in mesh CA, but no private \
                    key: after a restore Consul creates a new root and new certificates for all services";
        tally.add_problem(Problem::new(Severity::Warning, message).with_value("roots", ca.roots));
    }
    if secrets.acl_tokens > 0 && secrets.management_tokens == 0 {
        let message = "none of the {tokens} ACL tokens in the snapshot has the policy global-management: after \
                    a restore there may be no token that can manage ACLs";
        let problem = Problem::new(Severity::Info, message).with_value("tokens", secrets.acl_tokens);
        tally.add_problem(problem.with_remedy(Fix::new(
            "Make sure that a token in use can write ACLs. Otherwise you need the file acl-bootstrap-reset \
             in the leader's data directory after a restore.",
        )));
    }
}

fn judge_vault(files: &VaultFiles, _: &Policy) -> Outcome {
    match files.data.as_ref().and_then(|data| data.seal.as_ref()) {
        Some(seal) => Outcome::from_problem(
            Problem::new(Severity::Info, "it is worthless without {keys}")
                .with_value("keys", seal.describe_keys()),
        ),
        None => Outcome::unknown("its seal: the files have no data", Severity::Critical),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::FileFacts;

    fn judge_snapshot(change: impl Fn(&mut ConsulSnapshot)) -> Vec<Severity> {
        let mut snapshot = ConsulSnapshot::default();
        snapshot.mesh_ca.provider = Some("consul".into());
        snapshot.mesh_ca.roots = 1;
        snapshot.secrets.ca_private_keys = 1;
        (snapshot.secrets.acl_tokens, snapshot.secrets.management_tokens) = (3, 1);
        change(&mut snapshot);
        let files = ConsulFiles { snapshot: Some(snapshot), ..ConsulFiles::default() };
        match CHECK.run_on_file(&FileFacts::Consul(Box::new(files)), &Policy::default()) {
            Outcome::Judged { problems, .. } => problems.iter().map(|problem| problem.severity).collect(),
            _ => Vec::new(),
        }
    }

    #[test]
    fn what_a_restore_would_miss_or_refuse() {
        assert!(judge_snapshot(|_| {}).is_empty());
        assert_eq!(judge_snapshot(|snapshot| snapshot.enterprise = [(64, 2)].into()), [Severity::Info]);
        assert_eq!(judge_snapshot(|snapshot| snapshot.unknown = [(42, 2)].into()), [Severity::Info]);
        assert_eq!(judge_snapshot(|snapshot| snapshot.secrets.ca_private_keys = 0), [Severity::Warning]);
        assert_eq!(judge_snapshot(|snapshot| snapshot.secrets.management_tokens = 0), [Severity::Info]);
        let outside = |snapshot: &mut ConsulSnapshot| {
            snapshot.secrets.ca_private_keys = 0;
            snapshot.mesh_ca.provider = Some("vault".into());
        };
        assert!(judge_snapshot(outside).is_empty(), "the key is where the CA is");
    }
}
