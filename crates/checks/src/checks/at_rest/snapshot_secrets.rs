use crate::checks::consul_snapshot::require_snapshot;
use crate::facts::{ConsulFiles, ConsulSnapshot};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "snapshot-secrets",
    family: Family::AtRest,
    question: "Are secrets in the snapshot protected from other users of the machine?",
    why: "A Consul snapshot contains unencrypted secrets: the private key of the mesh CA, which can create a \
          certificate for any service, every ACL token, and all keys and values.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "Consul agent/consul/fsm/snapshot_ce.go: ACL tokens and the CA provider's state are among the records",
        "https://developer.hashicorp.com/consul/commands/snapshot/save: content of a snapshot",
        "the mode of the file and of every directory above",
    ],
    rules: &[Rule::ConsulFile {
        judge,
        remedy: Fix::new(
            "Set mode 0600 on the file and 0700 on the directory, and encrypt copies. If other users could read \
                 the file, rotate the tokens and the CA.",
        ),
    }],
};

fn judge(files: &ConsulFiles, _: &Policy) -> Outcome {
    let snapshot = match require_snapshot(files, Severity::Critical) {
        Ok(snapshot) => snapshot,
        Err(outcome) => return outcome,
    };
    let secrets = count_secrets(snapshot);
    if secrets.is_empty() {
        return Outcome::Clear(vec![(
            "records",
            snapshot.records.values().map(|r| r.count).sum::<u64>().into(),
        )]);
    }
    let Some(readers) = &snapshot.readers else {
        return Outcome::unknown(
            format!("who can read {}, which contains secrets", snapshot.file),
            Severity::Critical,
        );
    };
    let (severity, message) = match (readers.others, readers.group) {
        (true, _) => (
            Severity::Critical,
            "every user of this machine can read {file} ({mode}), which contains {secrets}",
        ),
        (false, true) => (Severity::Warning, "its group can read {file} ({mode}), which contains {secrets}"),
        (false, false) => {
            (Severity::Info, "{file} contains unencrypted {secrets}; only its owner can read it ({mode})")
        }
    };
    let problem = Problem::new(severity, message)
        .with_value("file", snapshot.file.as_str())
        .with_value("mode", readers.mode.as_str());
    let problem = problem.with_value("secrets", secrets);
    Outcome::from_problem(match severity {
        Severity::Info => problem
            .with_remedy(Fix::new("Encrypt the file and every copy of it, and keep these permissions.")),
        _ => problem,
    })
}

/// Number of secrets, by kind.
fn count_secrets(snapshot: &ConsulSnapshot) -> Vec<String> {
    let secrets = &snapshot.secrets;
    let counts = [
        (secrets.ca_private_keys, "private keys of the mesh CA"),
        (secrets.ca_credentials, "credentials for an external CA"),
        (secrets.acl_tokens, "ACL tokens"),
        (secrets.auth_methods, "credentials of auth methods"),
        (secrets.peering_secrets, "peering secrets"),
        (snapshot.keys.private_keys, "private keys in the KV store"),
    ];
    let found = counts.iter().filter(|(count, _)| *count > 0);
    let mut texts: Vec<String> = found.map(|(count, kind)| format!("{kind}: {count}")).collect();
    if let (Some(last), Some(name)) = (texts.last_mut(), snapshot.keys.private_key_names.first()) {
        last.push_str(&format!(" (for example {name})"));
    }
    texts
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::{ConsulSecrets, FileFacts, FileReaders};

    fn judge_snapshot(readers: Option<(bool, bool)>, secrets: ConsulSecrets, pem: u64) -> Outcome {
        let readers = readers.map(|(group, others)| FileReaders { mode: "0640".into(), group, others });
        let mut snapshot = ConsulSnapshot { secrets, readers, ..ConsulSnapshot::default() };
        snapshot.keys.private_keys = pem;
        snapshot.keys.private_key_names = (0..pem).map(|n| format!("tls/{n}")).collect();
        let files = ConsulFiles { snapshot: Some(snapshot), ..ConsulFiles::default() };
        CHECK.run_on_file(&FileFacts::Consul(Box::new(files)), &Policy::default())
    }

    fn severity_and_text(outcome: &Outcome) -> (Severity, String) {
        let Outcome::Judged { problems, gaps } = outcome else {
            return (Severity::Info, format!("{outcome:?}"));
        };
        match (problems.first(), gaps.first()) {
            (Some(problem), _) => (problem.severity, problem.sentence()),
            (_, Some(gap)) => (gap.at_worst, gap.missing.to_string()),
            _ => (Severity::Info, "nothing".into()),
        }
    }

    #[test]
    fn severity_depends_on_the_file_mode() {
        let some = ConsulSecrets { ca_private_keys: 1, acl_tokens: 4, ..ConsulSecrets::default() };
        let all = "private keys of the mesh CA: 1, ACL tokens: 4, private keys in the KV store: 2 (for example tls/0)";
        for (readers, expected) in [
            ((true, true), Severity::Critical),
            ((true, false), Severity::Warning),
            ((false, false), Severity::Info),
        ] {
            let (severity, message) = severity_and_text(&judge_snapshot(Some(readers), some, 2));
            assert!(severity == expected && message.contains(all), "{severity:?} {message}");
        }
        assert_eq!(
            severity_and_text(&judge_snapshot(None, some, 0)).0,
            Severity::Critical,
            "not seen is not closed"
        );
        assert!(matches!(judge_snapshot(Some((true, true)), ConsulSecrets::default(), 0), Outcome::Clear(_)));
    }

    #[test]
    fn without_a_snapshot() {
        let run = |unread: Vec<crate::facts::Reason>| {
            let files = ConsulFiles { unread, ..ConsulFiles::default() };
            CHECK.run_on_file(&FileFacts::Consul(Box::new(files)), &Policy::default())
        };
        assert!(matches!(run(Vec::new()), Outcome::NotApplicable(_)));
        assert_eq!(severity_and_text(&run(vec!["permission denied".into()])).0, Severity::Critical);
    }
}
