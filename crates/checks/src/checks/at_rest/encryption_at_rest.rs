use crate::facts::{
    CommonFacts, EtcdDatabase, EtcdFacts, EtcdFiles, KubernetesStore, Observed, Reason, ResourceStorage,
    ZookeeperFacts,
};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally};
use crate::policy::{Limit, Policy, Threshold};

const PLAINTEXT_CRITICAL: Threshold = Threshold {
    key: "plaintext_secrets_critical",
    default: Limit::Count(0.0),
    source: "number of plaintext secrets that is critical; 0 = never, because Kubernetes stores secrets unencrypted \
             by default (https://kubernetes.io/docs/tasks/administer-cluster/encrypt-data/). Set 1 if encryption at \
             rest is required",
};

const REMEDY: Fix = Fix::changing_members(
    "Put a provider other than `identity` first in the EncryptionConfiguration of every API \
                      server, restart the API servers, then rewrite all secrets: kubectl get secrets -A -o json | \
                      kubectl replace -f -",
);

pub(super) const CHECK: Check = Check {
    slug: "encryption-at-rest",
    family: Family::AtRest,
    question: "Are Kubernetes secrets encrypted at rest?",
    why: "Anyone who can read a data directory, a snapshot or a backup can read every secret that is stored in \
          plaintext. Secrets that were written before encryption was turned on, or with an old key, stay unchanged \
          until they are rewritten.",
    runbook: None,
    thresholds: &[PLAINTEXT_CRITICAL],
    sources: &[
        "https://kubernetes.io/docs/tasks/administer-cluster/encrypt-data/",
        "https://kubernetes.io/docs/tasks/administer-cluster/kms-provider/: KMS v1 is deprecated since 1.28",
        "kubernetes apiserver/pkg/server/options/encryptionconfig/config.go: the prefixes of stored values",
    ],
    rules: &[
        Rule::Etcd { judge, remedy: REMEDY },
        Rule::Zookeeper {
            judge: judge_zookeeper,
            remedy: Fix::new(
                "ZooKeeper does not encrypt its files: put dataDir and dataLogDir on an encrypted device \
                     (dm-crypt/LUKS or an encrypted volume).",
            ),
        },
        Rule::EtcdFile { judge: judge_file, remedy: REMEDY },
    ],
};

const REWRITE_OBJECTS: Fix = Fix::changing_members(
    "When all API servers use the new key, rewrite every object of the resource, for example: \
                       kubectl get secrets -A -o json | kubectl replace -f -. Remove the old key only after that",
);
const REPLACE_KMS_V1: Fix =
    Fix::new("Change to KMS v2 (apiVersion: v2 in the EncryptionConfiguration), then rewrite the objects");
const REPLACE_AESCBC: Fix = Fix::new("Change to secretbox or KMS v2, then rewrite the objects");
const ROTATE_AESGCM: Fix = Fix::new("Rotate the key before 200 000 writes, or change to secretbox or KMS v2");

/// The resource that must be encrypted; others are judged only if some of them are encrypted.
const SECRETS: &str = "secrets";

/// ZooKeeper does not encrypt data; disk encryption cannot be seen over the network.
fn judge_zookeeper(zookeeper: &ZookeeperFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    if zookeeper.responding_members().next().is_none() {
        return Outcome::unknown(Reason::nobody_to_ask("no server answered"), Severity::Info);
    }
    Outcome::from_problem(
        Problem::new(Severity::Info, "ZooKeeper stores logs and snapshots unencrypted")
            .with_remedy(Fix::new("Keep dataDir, dataLogDir and every backup on encrypted volumes.")),
    )
}

/// An API server with another prefix cannot be ruled out.
const NO_USUAL_PREFIX: &str = "the cluster stores no Kubernetes objects under /registry/ or /kubernetes.io/. If your API \
                               server has another --etcd-prefix, set `kubernetes_prefix` in the config file";

fn judge(etcd: &EtcdFacts, _: &CommonFacts, policy: &Policy) -> Outcome {
    let store = match &etcd.kubernetes {
        Observed::Known(store) if store.prefix.is_none() => {
            let counts: Vec<f64> = etcd.members.iter().filter_map(|m| m.metrics.known()?.keys).collect();
            let is_empty = !counts.is_empty() && counts.iter().all(|keys| *keys < 1.0);
            let why = if is_empty { "the cluster stores no Kubernetes objects" } else { NO_USUAL_PREFIX };
            return Outcome::NothingToCheck(why.into());
        }
        Observed::Known(store) => store,
        Observed::Unknown(why) => {
            let missing = Reason::about("whether Kubernetes secrets are stored in plaintext", why);
            return Outcome::unknown(missing, plaintext_severity(u64::MAX, policy));
        }
    };
    judge_store(store, |_| Revisions::Current, policy).into_outcome()
}

const REMOVE_OLD_REVISIONS: Fix = Fix::new(
    "The file contains old revisions too, also of objects that were rewritten or deleted \
                             later. Rewrite the objects that are still stored this way, compact, defragment, then \
                             save a new snapshot. Protect or delete the old file: its content does not change",
);

const COMPACT: Fix = Fix::new(
    "Compact and defragment the cluster, then save a new snapshot. Protect or delete the old file: its \
                       content does not change",
);

/// The values of a resource that were counted.
#[derive(Clone, Copy)]
enum Revisions {
    Current,
    /// An old one does not show that an object is still to be rewritten.
    All,
}

/// A file contains all revisions since the last compaction, not only the current ones.
fn judge_file(database: &EtcdDatabase, _: &EtcdFiles, policy: &Policy) -> Outcome {
    if database.kubernetes.is_empty() {
        let why = if database.keys == 0 {
            "it contains no keys"
        } else {
            "it contains no Kubernetes objects under /registry/ or /kubernetes.io/. If your API server has another \
             --etcd-prefix, set `kubernetes_prefix` in the config file and check the cluster instead"
        };
        return Outcome::NothingToCheck(why.into());
    }
    let mut store = database.kubernetes_store();
    let current = database.current_secrets.as_ref();
    let mut old = 0;
    if let Some((secrets, current)) = store.resources.get_mut(SECRETS).zip(current) {
        old = std::mem::replace(secrets, current.clone()).plaintext;
    }
    let counted = |resource: &str| {
        if resource == SECRETS && current.is_some() { Revisions::Current } else { Revisions::All }
    };
    let mut tally = judge_store(&store, counted, policy);
    if old > 0 && current.is_some_and(|current| current.plaintext == 0) {
        let message =
            "no current secret is stored in plaintext, but old revisions in the file are: {plaintext}";
        let problem = Problem::new(plaintext_severity(old, policy), message).with_value("plaintext", old);
        tally.add_problem(problem.with_remedy(COMPACT));
    }
    let mut outcome = tally.into_outcome();
    if let Outcome::Judged { problems, .. } = &mut outcome {
        for problem in problems {
            if problem.remedy.is_none() || problem.remedy == Some(REWRITE_OBJECTS) {
                problem.remedy = Some(REMOVE_OLD_REVISIONS);
            }
        }
    }
    outcome
}

fn judge_store(store: &KubernetesStore, counted: impl Fn(&str) -> Revisions, policy: &Policy) -> Tally {
    let mut tally = Tally::new();
    for (name, storage) in &store.resources {
        check_resource(name, storage, counted(name), policy, &mut tally);
    }
    check_providers(store, &mut tally);
    report_unchecked_data(store, policy, &mut tally);
    if let Some(secrets) = store.resources.get(SECRETS) {
        tally.add_evidence("secrets", secrets.total);
        tally.add_evidence("looked_at", secrets.looked_at);
        tally.add_evidence("keys", count_by_key(secrets));
    }
    tally
}

/// The severity of this number of plaintext secrets.
fn plaintext_severity(count: u64, policy: &Policy) -> Severity {
    let critical = policy.value(&PLAINTEXT_CRITICAL);
    if critical > 0.0 && count as f64 >= critical { Severity::Critical } else { Severity::Warning }
}

fn check_resource(
    name: &str,
    storage: &ResourceStorage,
    revisions: Revisions,
    policy: &Policy,
    tally: &mut Tally,
) {
    let encrypted: u64 = storage.encrypted.values().sum();
    let problem = |severity, message| {
        Problem::new(severity, message)
            .with_value("resource", name)
            .with_value("plaintext", storage.plaintext)
            .with_value("encrypted", encrypted)
            .with_value("keys", count_by_key(storage))
            .with_value("looked_at", storage.looked_at)
            .with_value("total", storage.total)
    };
    let severity =
        if name == SECRETS { plaintext_severity(storage.plaintext, policy) } else { Severity::Warning };
    if storage.plaintext > 0 && encrypted > 0 {
        let message = match revisions {
            Revisions::Current => {
                "{resource}: {plaintext} stored in plaintext and {encrypted} encrypted ({looked_at} of {total} checked): \
                 the objects were not all rewritten after a change of the EncryptionConfiguration"
            }
            Revisions::All => {
                "{resource}: {plaintext} stored in plaintext and {encrypted} encrypted, including old revisions"
            }
        };
        tally.add_problem(problem(severity, message).with_remedy(REWRITE_OBJECTS));
    } else if storage.plaintext > 0 && name == SECRETS {
        let message = "secrets stored in plaintext: {plaintext} ({looked_at} of {total} checked)";
        tally.add_problem(problem(severity, message));
    }
    if storage.encrypted.len() > 1 {
        let message = match revisions {
            Revisions::Current => {
                "{resource}: encrypted with more than one key, so a key rotation is not finished: {keys} ({looked_at} of \
                 {total} checked)"
            }
            Revisions::All => "{resource}: encrypted with more than one key, including old revisions: {keys}",
        };
        tally.add_problem(problem(Severity::Warning, message).with_remedy(REWRITE_OBJECTS));
    }
}

/// Weak or deprecated providers, reported once for all resources.
fn check_providers(store: &KubernetesStore, tally: &mut Tally) {
    let known = [
        (
            "kms:v1:",
            Severity::Warning,
            "encrypted with KMS v1, which is deprecated and off by default since Kubernetes 1.29: {resources}",
            REPLACE_KMS_V1,
        ),
        (
            "aescbc:",
            Severity::Warning,
            "encrypted with aescbc, which Kubernetes' documentation calls weak (padding oracle): {resources}",
            REPLACE_AESCBC,
        ),
        (
            "aesgcm:",
            Severity::Info,
            "encrypted with aesgcm, which is safe only if its key is rotated at least every 200 000 writes: \
             {resources}",
            ROTATE_AESGCM,
        ),
    ];
    for (prefix, severity, message, remedy) in known {
        let resources: Vec<String> = store
            .resources
            .iter()
            .filter(|(_, storage)| storage.encrypted.keys().any(|key| key.starts_with(prefix)))
            .map(|(name, _)| name.clone())
            .collect();
        if !resources.is_empty() {
            tally.add_problem(
                Problem::new(severity, message).with_value("resources", resources).with_remedy(remedy),
            );
        }
    }
}

/// Data that was not checked.
fn report_unchecked_data(store: &KubernetesStore, policy: &Policy, tally: &mut Tally) {
    let at_worst = plaintext_severity(u64::MAX, policy);
    if let Some(why) = &store.unfinished {
        tally.add_gap(Reason::about("how all objects are stored", why), at_worst);
    }
    for (name, storage) in store.resources.iter().filter(|(_, s)| s.unrecognised > 0) {
        let missing = format!(
            "whether {} of {} checked {name} are encrypted: their format is unknown",
            storage.unrecognised, storage.looked_at
        );
        tally.add_gap(missing, if name == SECRETS { at_worst } else { Severity::Info });
    }
    if let Some(secrets) = store.resources.get(SECRETS) {
        let more = secrets.total.saturating_sub(secrets.looked_at);
        if more > 0 && secrets.plaintext == 0 && store.unfinished.is_none() {
            let missing = format!(
                "whether all secrets are encrypted: {} of {} were checked (--deep checks all)",
                secrets.looked_at, secrets.total
            );
            tally.add_gap(missing, at_worst);
        }
    }
}

/// `aescbc:v1:key1: 12`, one for each key.
fn count_by_key(storage: &ResourceStorage) -> Vec<String> {
    storage.encrypted.iter().map(|(key, count)| format!("{key}: {count}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, etcd_cluster};

    fn with_resources(resources: &[(&str, ResourceStorage)]) -> TestFacts {
        let mut sample = etcd_cluster(3);
        sample.etcd_facts_mut().kubernetes = Observed::Known(KubernetesStore {
            prefix: Some("/registry/".into()),
            resources: resources.iter().map(|(name, s)| ((*name).to_owned(), s.clone())).collect(),
            unfinished: None,
        });
        sample
    }

    fn resource_storage(plaintext: u64, encrypted: &[(&str, u64)]) -> ResourceStorage {
        let encrypted: std::collections::BTreeMap<String, u64> =
            encrypted.iter().map(|(key, n)| ((*key).to_owned(), *n)).collect();
        let total = plaintext + encrypted.values().sum::<u64>();
        ResourceStorage { total, looked_at: total, plaintext, encrypted, unrecognised: 0 }
    }

    #[test]
    fn an_old_revision_in_a_file_is_not_a_secret_to_rewrite() {
        let judge = |all, current| {
            let kubernetes = [(SECRETS.to_owned(), all)].into();
            let database =
                EtcdDatabase { kubernetes, current_secrets: Some(current), ..EtcdDatabase::default() };
            match judge_file(&database, &EtcdFiles::default(), &Policy::default()) {
                Outcome::Judged { problems, .. } => problems.iter().map(Problem::sentence).collect(),
                _ => Vec::new(),
            }
        };
        let (old_key, key) = (("secretbox:v1:k1", 3), ("secretbox:v1:k2", 3));
        assert_eq!(
            judge(resource_storage(1, &[key]), resource_storage(0, &[key])),
            ["no current secret is stored in plaintext, but old revisions in the file are: 1"]
        );
        assert!(judge(resource_storage(0, &[old_key, key]), resource_storage(0, &[key])).is_empty());
        let unfinished = judge(resource_storage(5, &[key]), resource_storage(2, &[key]));
        assert!(unfinished[0].starts_with("secrets: 2 stored in plaintext"), "{unfinished:?}");
    }

    #[test]
    fn one_strong_key_is_clear() {
        assert_problems(
            &CHECK,
            &with_resources(&[("secrets", resource_storage(0, &[("secretbox:v1:k1", 5)]))]),
            &[],
        );
        assert_problems(
            &CHECK,
            &with_resources(&[
                ("secrets", resource_storage(0, &[("kms:v2:vault", 5)])),
                ("pods", resource_storage(9, &[])),
            ]),
            &[],
        );
        assert_problems(&CHECK, &with_resources(&[("secrets", resource_storage(0, &[]))]), &[]);
    }

    fn etcd_file(database: EtcdDatabase) -> crate::facts::FileFacts {
        crate::facts::FileFacts::Etcd(Box::new(EtcdFiles {
            database: Some(database),
            ..EtcdFiles::default()
        }))
    }

    #[test]
    fn a_file_contains_old_revisions() {
        let stored = ResourceStorage { total: 7, looked_at: 7, plaintext: 2, ..ResourceStorage::default() };
        let kubernetes = [("secrets".to_owned(), stored)].into();
        let file = etcd_file(EtcdDatabase { kubernetes, ..EtcdDatabase::default() });
        let outcome = CHECK.run_on_file(&file, &Policy::default());
        let Outcome::Judged { problems, .. } = outcome else { unreachable!("found") };
        assert_eq!((problems.len(), problems[0].severity), (1, Severity::Warning));
        assert!(problems[0].remedy.is_some_and(|remedy| remedy.text.contains("compact")));
        let empty = CHECK.run_on_file(&etcd_file(EtcdDatabase::default()), &Policy::default());
        assert!(matches!(empty, Outcome::NothingToCheck(why) if !why.contains("--etcd-prefix")));
        let other = CHECK
            .run_on_file(&etcd_file(EtcdDatabase { keys: 9, ..EtcdDatabase::default() }), &Policy::default());
        assert!(matches!(other, Outcome::NothingToCheck(why) if why.contains("--etcd-prefix")));
    }

    #[test]
    fn without_kubernetes_objects_it_says_where_it_searched() {
        let find_reason = |sample: &TestFacts| match sample.run_check(&CHECK) {
            Outcome::NothingToCheck(why) => why,
            other => unreachable!("there is nothing to check, not {other:?}"),
        };
        let mut sample = etcd_cluster(1);
        assert!(find_reason(&sample).contains("kubernetes_prefix"), "it has keys of something");
        sample.metrics_mut("n1").keys = Some(0.0);
        assert!(!find_reason(&sample).contains("kubernetes_prefix"));
    }

    #[test]
    fn the_policy_can_make_plaintext_secrets_critical() {
        let sample = with_resources(&[("secrets", resource_storage(3, &[]))]);
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
        let mut strict = Policy::default();
        strict.set("plaintext_secrets_critical", Limit::Count(3.0), "a test");
        let Outcome::Judged { problems, .. } = CHECK.run(&sample.0, &strict) else { unreachable!("found") };
        assert_eq!(problems[0].severity, Severity::Critical);
    }

    #[test]
    fn unfinished_rotations_are_reported() {
        assert_problems(
            &CHECK,
            &with_resources(&[("secrets", resource_storage(1, &[("kms:v2:a", 5)]))]),
            &[Severity::Warning],
        );
        assert_problems(
            &CHECK,
            &with_resources(&[("secrets", resource_storage(0, &[("kms:v2:a", 5), ("kms:v2:b", 1)]))]),
            &[Severity::Warning],
        );
        // Config maps need no encryption, but a change that was begun must be finished.
        assert_problems(
            &CHECK,
            &with_resources(&[("configmaps", resource_storage(1, &[("kms:v2:a", 5)]))]),
            &[Severity::Warning],
        );
    }

    #[test]
    fn weak_and_deprecated_providers() {
        assert_problems(
            &CHECK,
            &with_resources(&[("secrets", resource_storage(0, &[("kms:v1:a", 5)]))]),
            &[Severity::Warning],
        );
        assert_problems(
            &CHECK,
            &with_resources(&[("secrets", resource_storage(0, &[("aescbc:v1:a", 5)]))]),
            &[Severity::Warning],
        );
        assert_problems(
            &CHECK,
            &with_resources(&[("secrets", resource_storage(0, &[("aesgcm:v1:a", 5)]))]),
            &[Severity::Info],
        );
    }

    #[test]
    fn unchecked_data_is_a_gap() {
        let mut denied = etcd_cluster(3);
        denied.etcd_facts_mut().kubernetes = Observed::unknown("permission-denied");
        assert_unknown(&CHECK, &denied, Severity::Warning);
        let part = ResourceStorage { total: 3000, ..resource_storage(0, &[("kms:v2:a", 1000)]) };
        assert_unknown(&CHECK, &with_resources(&[("secrets", part)]), Severity::Warning);
        let odd = ResourceStorage { unrecognised: 2, ..resource_storage(0, &[("kms:v2:a", 5)]) };
        assert_unknown(&CHECK, &with_resources(&[("secrets", odd)]), Severity::Warning);
        let mut cut = with_resources(&[("secrets", resource_storage(0, &[]))]);
        if let Observed::Known(store) = &mut cut.etcd_facts_mut().kubernetes {
            store.unfinished = Some("no-answer".into());
        }
        assert_unknown(&CHECK, &cut, Severity::Warning);
    }
}
