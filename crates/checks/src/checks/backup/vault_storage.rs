use crate::checks::consul_snapshot::require_snapshot;
use crate::facts::ConsulFiles;
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "vault-storage",
    family: Family::Backup,
    question: "Is the Vault data in the snapshot complete?",
    why: "With the storage `consul`, Vault keeps all its data under one prefix, encrypted with a keyring \
          under the same prefix. Without this keyring and the seal configuration, no unseal key can open the \
          restored data.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "https://developer.hashicorp.com/vault/docs/configuration/storage/consul (path)",
        "Vault vault/barrier.go and vault/seal.go: core/keyring, core/seal-config",
    ],
    rules: &[Rule::ConsulFile {
        judge,
        remedy: Fix::new(
            "Do not rely on this snapshot. Check whether the keys still exist: `consul kv get -keys PREFIX`. If \
                 they do, take a new snapshot now. If not, restore an older snapshot to another cluster before \
                 Vault is sealed or restarted.",
        ),
    }],
};

fn judge(files: &ConsulFiles, _: &Policy) -> Outcome {
    let snapshot = match require_snapshot(files, Severity::Critical) {
        Ok(snapshot) => snapshot,
        Err(outcome) => return outcome,
    };
    if snapshot.vaults.is_empty() {
        return Outcome::NothingToCheck("the snapshot contains no Vault data".into());
    }
    let mut tally = Tally::new();
    for vault in &snapshot.vaults {
        let problem = match vault.missing.as_slice() {
            [] => Problem::new(
                Severity::Info,
                "Vault keeps its data under {prefix} ({keys} keys): a restore of this snapshot also restores \
                 Vault",
            )
            .with_remedy(Fix::changing_members(
                "Stop every Vault server before a restore, and have the unseal keys ready that were valid \
                 when the snapshot was taken.",
            )),
            missing => Problem::new(
                Severity::Critical,
                "Vault keeps its data under {prefix} ({keys} keys), but {missing} is missing: after a \
                 restore Vault cannot be unsealed",
            )
            .with_value("missing", missing.to_vec()),
        };
        tally.add_problem(problem.with_value("prefix", vault.prefix.as_str()).with_value("keys", vault.keys));
    }
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::{ConsulSnapshot, ConsulVaultStorage, FileFacts};

    fn judge_vaults(vaults: &[&[&str]]) -> Vec<Severity> {
        let vault = |missing: &&[&str]| ConsulVaultStorage {
            prefix: "vault/".into(),
            keys: 7,
            missing: missing.iter().map(|name| (*name).to_owned()).collect(),
        };
        let vaults = vaults.iter().map(vault).collect();
        let snapshot = Some(ConsulSnapshot { vaults, ..ConsulSnapshot::default() });
        let files = ConsulFiles { snapshot, ..ConsulFiles::default() };
        match CHECK.run_on_file(&FileFacts::Consul(Box::new(files)), &Policy::default()) {
            Outcome::Judged { problems, .. } => problems.iter().map(|problem| problem.severity).collect(),
            _ => Vec::new(),
        }
    }

    #[test]
    fn a_missing_keyring_is_critical() {
        assert!(judge_vaults(&[]).is_empty());
        assert_eq!(judge_vaults(&[&[]]), [Severity::Info]);
        assert_eq!(judge_vaults(&[&["core/keyring"], &[]]), [Severity::Critical, Severity::Info]);
    }
}
