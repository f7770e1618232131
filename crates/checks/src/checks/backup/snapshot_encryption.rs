use crate::facts::{Backups, CommonFacts, Observed, Reason};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity};
use crate::policy::Policy;
use jiff::Timestamp;

const REMEDY: Fix = Fix::changing_members(
    "Make a key with `age-keygen`, keep it outside the cluster, and set encrypt_to of the cluster in the config \
                      file to its public key. Remove the old snapshots once a new one has passed a restore drill.",
);

pub(super) const CHECK: Check = Check {
    slug: "snapshot-encryption",
    family: Family::Backup,
    question: "Are the snapshots encrypted?",
    why: "A snapshot has every value of the cluster, such as the Secrets of Kubernetes, tokens and password hashes. Anyone who can \
          read it needs no login.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "the manifests in clusters.NAME.snapshots of the config file; encryption by a disk or by the store is not seen",
    ],
    rules: &[Rule::Common { judge, remedy: Remedy::same(REMEDY) }],
};

/// A directory is protected like the disk of a member. The readers of a bucket are other people.
fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    let (dir, files) = match &facts.backups {
        Some(Observed::Known(Backups { dir, in_clear_text: Some(files), newest: Some(_), .. })) => {
            (dir, files)
        }
        Some(Observed::Unknown(why)) => {
            return Outcome::unknown(
                Reason::about("whether the snapshots are encrypted", why),
                Severity::Warning,
            );
        }
        Some(Observed::Known(_)) => {
            return Outcome::NotApplicable("no snapshot of this cluster is known".into());
        }
        None => {
            return Outcome::NotApplicable(
                "the config file names no snapshot directory: set clusters.NAME.snapshots".into(),
            );
        }
    };
    if files.is_empty() {
        return Outcome::Clear(Vec::new());
    }
    let severity = if dir.contains("://") { Severity::Warning } else { Severity::Info };
    let problem = Problem::new(
        severity,
        "snapshots in {dir} have the data of the cluster in clear text, such as {files}",
    );
    Outcome::from_problem(problem.with_value("dir", dir.as_str()).with_value("files", files.clone()))
}
