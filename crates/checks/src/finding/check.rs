//! A check: identity, words, thresholds, and a rule for each kind of facts that it can judge.

use super::{Family, Fix, Outcome};
use crate::facts::{
    BackendKind, CommonFacts, ConsulFacts, ConsulFiles, EtcdDatabase, EtcdFacts, EtcdFiles, Facts, FileFacts,
    NativeFacts, VaultFacts, VaultFiles, ZookeeperFacts, ZookeeperFiles,
};
use crate::policy::{Policy, Threshold};
use crate::runbook::Page;
use jiff::Timestamp;

/// How a check judges one kind of facts, and what to do about its problems. A check may have a rule for each backend:
/// it asks the same question everywhere.
#[derive(Debug, Clone, Copy)]
pub enum Rule {
    /// A rule for any backend.
    Common {
        judge: fn(&CommonFacts, &Policy, Timestamp) -> Outcome,
        remedy: Remedy,
    },
    /// For any backend, with its own facts too.
    Whole {
        judge: fn(&Facts, &Policy) -> Outcome,
        remedy: Remedy,
    },
    Etcd {
        judge: fn(&EtcdFacts, &CommonFacts, &Policy) -> Outcome,
        remedy: Fix,
    },
    Zookeeper {
        judge: fn(&ZookeeperFacts, &CommonFacts, &Policy) -> Outcome,
        remedy: Fix,
    },
    Consul {
        judge: fn(&ConsulFacts, &CommonFacts, &Policy) -> Outcome,
        remedy: Fix,
    },
    Vault {
        judge: fn(&VaultFacts, &CommonFacts, &Policy) -> Outcome,
        remedy: Fix,
    },
    /// For the database in files of etcd instead of a running cluster.
    EtcdFile {
        judge: fn(&EtcdDatabase, &EtcdFiles, &Policy) -> Outcome,
        remedy: Fix,
    },
    /// A rule for files of ZooKeeper instead of a running ensemble.
    ZookeeperFile {
        judge: fn(&ZookeeperFiles, &Policy) -> Outcome,
        remedy: Fix,
    },
    /// A rule for a Consul snapshot instead of running servers.
    ConsulFile {
        judge: fn(&ConsulFiles, &Policy) -> Outcome,
        remedy: Fix,
    },
    /// A rule for a snapshot or a data directory of Vault.
    VaultFile {
        judge: fn(&VaultFiles, &Policy) -> Outcome,
        remedy: Fix,
    },
}

/// The remedy of a rule for all backends: commands and settings differ.
#[derive(Debug, Clone, Copy)]
pub struct Remedy {
    pub etcd: Fix,
    pub zookeeper: Fix,
    pub consul: Fix,
    pub vault: Fix,
}

impl Remedy {
    /// In the place of a text: the question does not arise for this system.
    pub const NO_RULE: Fix = Fix::new("");

    pub const fn same(fix: Fix) -> Self {
        Remedy { etcd: fix, zookeeper: fix, consul: fix, vault: fix }
    }

    pub fn for_backend(&self, backend: BackendKind) -> Fix {
        match backend {
            BackendKind::Etcd => self.etcd,
            BackendKind::Zookeeper => self.zookeeper,
            BackendKind::Consul => self.consul,
            BackendKind::Vault => self.vault,
        }
    }
}

impl Rule {
    /// Judges facts of its own kind; `None` for others.
    fn judge(&self, facts: &Facts, policy: &Policy) -> Option<Outcome> {
        let common = &facts.common;
        self.remedy(common.backend)?;
        let (outcome, remedy) = match (self, &facts.native) {
            (Rule::Common { judge, remedy }, _) => {
                (judge(common, policy, facts.taken_at), remedy.for_backend(common.backend))
            }
            (Rule::Whole { judge, remedy }, _) => (judge(facts, policy), remedy.for_backend(common.backend)),
            (Rule::Etcd { judge, remedy }, NativeFacts::Etcd(etcd)) => (judge(etcd, common, policy), *remedy),
            (Rule::Zookeeper { judge, remedy }, NativeFacts::Zookeeper(zookeeper)) => {
                (judge(zookeeper, common, policy), *remedy)
            }
            (Rule::Consul { judge, remedy }, NativeFacts::Consul(consul)) => {
                (judge(consul, common, policy), *remedy)
            }
            (Rule::Vault { judge, remedy }, NativeFacts::Vault(vault)) => {
                (judge(vault, common, policy), *remedy)
            }
            _ => return None,
        };
        Some(outcome.with_remedy(remedy))
    }

    /// Judges files of its own kind; `None` for others.
    fn judge_file(&self, file: &FileFacts, policy: &Policy) -> Option<Outcome> {
        let (outcome, remedy) = match (self, file) {
            (Rule::EtcdFile { judge, remedy }, FileFacts::Etcd(files)) => {
                (judge(files.database.as_ref()?, files, policy), remedy)
            }
            (Rule::ZookeeperFile { judge, remedy }, FileFacts::Zookeeper(files)) => {
                (judge(files, policy), remedy)
            }
            (Rule::VaultFile { judge, remedy }, FileFacts::Vault(files)) => (judge(files, policy), remedy),
            (Rule::ConsulFile { judge, remedy }, FileFacts::Consul(files)) => (judge(files, policy), remedy),
            _ => return None,
        };
        Some(outcome.with_remedy(*remedy))
    }

    /// What to do about a problem on this backend; `None` if the rule does not judge it.
    fn remedy(&self, backend: BackendKind) -> Option<Fix> {
        let (own, remedy) = match self {
            Rule::Common { remedy, .. } | Rule::Whole { remedy, .. } => {
                return Some(remedy.for_backend(backend)).filter(|text| *text != Remedy::NO_RULE);
            }
            Rule::Etcd { remedy, .. } | Rule::EtcdFile { remedy, .. } => (BackendKind::Etcd, remedy),
            Rule::Zookeeper { remedy, .. } | Rule::ZookeeperFile { remedy, .. } => {
                (BackendKind::Zookeeper, remedy)
            }
            Rule::Consul { remedy, .. } | Rule::ConsulFile { remedy, .. } => (BackendKind::Consul, remedy),
            Rule::Vault { remedy, .. } | Rule::VaultFile { remedy, .. } => (BackendKind::Vault, remedy),
        };
        (own == backend).then_some(*remedy)
    }
}

/// One check: identity, words, thresholds and rules. One file each, listed in `checks::catalogue`.
#[derive(Debug)]
pub struct Check {
    pub slug: &'static str,
    pub family: Family,
    /// The question it answers, with a question mark.
    pub question: &'static str,
    /// Why the check matters: one or two sentences.
    pub why: &'static str,
    /// Topic of the page under `runbooks/` that a finding names, such as `replace-member`; the family's when `None`.
    pub runbook: Option<&'static str>,
    pub thresholds: &'static [Threshold],
    /// Where the knowledge comes from: documents, source files, issues.
    pub sources: &'static [&'static str],
    /// Rules in order; the first that fits the facts is run.
    pub rules: &'static [Rule],
}

impl Check {
    /// Runs the check on facts. `NotApplicable` when no rule fits the backend.
    pub fn run(&self, facts: &Facts, policy: &Policy) -> Outcome {
        let judged = self.rules.iter().find_map(|rule| rule.judge(facts, policy));
        judged.unwrap_or_else(|| Outcome::NotApplicable(self.explain_no_rule(facts.common.backend)))
    }

    /// Runs the check on files. `NotApplicable` when they cannot answer its question.
    pub fn run_on_file(&self, file: &FileFacts, policy: &Policy) -> Outcome {
        let judged = self.rules.iter().find_map(|rule| rule.judge_file(file, policy));
        judged.unwrap_or_else(|| Outcome::NotApplicable(self.explain_no_file_rule(file.backend())))
    }

    /// Why it cannot judge a running cluster of this backend, and what to do instead.
    fn explain_no_rule(&self, backend: BackendKind) -> String {
        if self.backends().contains(&backend) {
            format!(
                "it judges files, not a running cluster. Run `quorate check --snapshot FILE --only {}`, where FILE is a \
                 snapshot or a data directory",
                self.slug
            )
        } else {
            self.explain_other_backend(backend)
        }
    }

    /// Why it cannot judge files of this backend, and what to do instead.
    fn explain_no_file_rule(&self, backend: BackendKind) -> String {
        if self
            .rules
            .iter()
            .any(|rule| matches!(rule, Rule::EtcdFile { .. }) && rule.remedy(backend).is_some())
        {
            "it judges a database, and these files contain none. Give a snapshot or a whole data directory"
                .to_owned()
        } else if self.backends().contains(&backend) {
            "it judges a running cluster, not these files. Name the cluster instead of --snapshot".to_owned()
        } else {
            self.explain_other_backend(backend)
        }
    }

    fn explain_other_backend(&self, backend: BackendKind) -> String {
        let others: Vec<&str> = self.backends().iter().map(|other| other.name()).collect();
        format!("it is not available for {}, only for {}", backend.name(), others.join(" and "))
    }

    /// What to do about a problem on this backend; empty if the check has no rule for it.
    pub fn remedy(&self, backend: BackendKind) -> Fix {
        self.rules.iter().find_map(|rule| rule.remedy(backend)).unwrap_or(Remedy::NO_RULE)
    }

    /// The runbook for what it finds on this backend.
    pub fn runbook_page(&self, backend: BackendKind) -> Option<&'static Page> {
        let own = self.runbook.and_then(|topic| Page::for_topic(topic, backend.name()));
        own.or_else(|| Page::for_topic(self.family.runbook_topic(), backend.name()))
    }

    /// Backends that it has a rule for.
    pub fn backends(&self) -> Vec<BackendKind> {
        let has_rule = |backend: &BackendKind| self.rules.iter().any(|rule| rule.remedy(*backend).is_some());
        BackendKind::ALL.into_iter().filter(has_rule).collect()
    }
}
