//! Remedies that fit the state of the quorum. A rule writes its remedy for a cluster that serves. With too few voters,
//! the same step can stop all writes, or make a loss permanent.

use crate::finding::Fix;
use crate::quorum::QuorumState;

/// Checks whose remedy brings voters back, changes no member, or says itself which steps need a quorum.
const VALID_WITHOUT_QUORUM: [&str; 26] = [
    "advertised-urls",
    "before-restart",
    "bootstrap-expect",
    "certificate-expiry",
    "certificate-names",
    "data-dir-permissions",
    "disk-space",
    "duplicate-identity",
    "empty-members",
    "encryption-at-rest",
    "gossip-encryption",
    "gossip-membership",
    "leader-agreement",
    "linearizable-read",
    "membership-drift",
    "open-acls",
    "peer-urls",
    "quorum-lost",
    "quorum-margin",
    "recovery-file",
    "seal",
    "split-brain",
    "standalone-server",
    "start-failure",
    "tls-files",
    "unstarted-member",
];

/// The remedies that are valid without a quorum, but can wait. Where a voter never started, the finding is critical and keeps its remedy.
const FOR_LATER: [&str; 5] =
    ["data-dir-permissions", "encryption-at-rest", "gossip-encryption", "open-acls", "unstarted-member"];

/// What a remedy says instead of its own steps.
const FIRST_AT_RISK: Fix = Fix::after(
    "quorum-margin",
    "First bring back the missing voters: see quorum-margin. Until then, the loss of one more voter ends all writes.",
);
pub(super) const FIRST_LOST: Fix = Fix::after(
    "quorum-lost",
    "First get the quorum back: see quorum-lost. Until then, do not change the membership, and keep the members that \
     answer running.",
);
const FIRST_UNKNOWN: Fix = Fix::after(
    "quorum-lost",
    "First find out whether there is a quorum: see quorum-lost. Until then, do not change the membership, and keep the \
     members that answer running.",
);

/// For a report that is read back from JSON, which has only the text of a fix.
pub fn find_waiting_fix(text: &str) -> Option<Fix> {
    let own = [FIRST_AT_RISK, FIRST_LOST, FIRST_UNKNOWN];
    let others = [
        super::quorum::start_failure::FOLLOWS,
        super::pods::remedies::USE_OLD_VOLUMES,
        super::quorum::seal::FOLLOWS,
    ];
    own.into_iter().chain(others).find(|fix| fix.text == text)
}

/// Whether the remedy of a check may bring back voters of a cluster that has lost its quorum. All others can wait.
pub fn helps_regain_quorum(slug: &str) -> bool {
    VALID_WITHOUT_QUORUM.contains(&slug) && !FOR_LATER.contains(&slug)
}

/// The remedy of a check, or what must come first in this state.
pub(super) fn fit_remedy(slug: &str, remedy: Fix, state: QuorumState) -> Fix {
    if VALID_WITHOUT_QUORUM.contains(&slug) || !remedy.changes_members {
        return remedy;
    }
    match state {
        QuorumState::Healthy | QuorumState::Degraded => remedy,
        QuorumState::AtRisk => FIRST_AT_RISK,
        QuorumState::Lost => FIRST_LOST,
        QuorumState::Unknown => FIRST_UNKNOWN,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, consul_cluster, etcd_cluster, zookeeper_ensemble};
    use crate::checks::{Selection, catalogue, evaluate_checks};
    use crate::policy::Policy;

    /// By its words, as a second opinion. Commands between backticks are left out: `etcdctl user add` adds no member.
    fn changes_members(remedy: &str) -> bool {
        let changes = [
            "add", "empty", "promote", "remove", "replace", "restart", "restarts", "start", "stop", "upgrade",
        ];
        let prose = remedy.split('`').step_by(2);
        let mut words = prose.flat_map(|text| text.split(|c: char| !c.is_alphanumeric()));
        words.any(|word| changes.contains(&word.to_ascii_lowercase().as_str()))
    }

    #[test]
    fn a_fix_whose_words_change_members_is_declared_so() {
        for check in crate::checks::catalogue() {
            for fix in check.backends().into_iter().map(|backend| check.remedy(backend)) {
                assert!(fix.changes_members || !changes_members(fix.text), "{}: {}", check.slug, fix.text);
            }
        }
    }

    #[test]
    fn names_are_checks() {
        let known = |slug: &&str| catalogue().any(|check| check.slug == *slug);
        assert!(VALID_WITHOUT_QUORUM.iter().all(known));
        assert!(FOR_LATER.iter().all(|slug| VALID_WITHOUT_QUORUM.contains(slug)));
    }

    #[test]
    fn only_a_quorum_permits_changes_of_members() {
        let add = Fix::changing_members("Add a third voter now, while both voters serve.");
        assert_eq!(fit_remedy("even-voters", add, QuorumState::Healthy), add);
        for state in [QuorumState::AtRisk, QuorumState::Lost, QuorumState::Unknown] {
            assert!(fit_remedy("even-voters", add, state).text.starts_with("First "), "{state:?}");
            let login = Fix::new("Create a root user: `etcdctl user add root`.");
            assert_eq!(fit_remedy("auth", login, state), login);
        }
    }

    #[test]
    fn no_remedy_waits_for_voters_if_none_is_missing() {
        let mut sample = zookeeper_ensemble(1);
        sample.0.common.unlisted = vec![zookeeper_ensemble(2).0.common.members.remove(1)];
        let findings = evaluate_checks(&sample.0, &Policy::default(), &[], &Selection::default());
        assert_eq!(crate::quorum::assess_quorum(&sample.0.common).state, QuorumState::AtRisk);
        assert!(
            findings.iter().filter_map(|finding| finding.remedy).all(|remedy| remedy.comes_after().is_none())
        );
    }

    /// Two voters, of which one is down: nothing may tell to add, remove or restart members.
    #[test]
    fn remedies_do_not_contradict_each_other_when_quorum_is_lost() {
        let stop = |sample: TestFacts| sample.stop_member("n2");
        for sample in [stop(etcd_cluster(2)), stop(zookeeper_ensemble(2)), stop(consul_cluster(2))] {
            let findings = evaluate_checks(&sample.0, &Policy::default(), &[], &Selection::default());
            let backend = sample.0.common.backend.name();
            assert!(
                findings.iter().any(|f| f.check.slug == "quorum-lost" && f.remedy.is_some()),
                "{backend}"
            );
            for finding in findings.iter().filter(|f| !VALID_WITHOUT_QUORUM.contains(&f.check.slug)) {
                let remedy = finding.remedy.map_or("", |fix| fix.text);
                assert!(!changes_members(remedy), "{} on {backend}: {remedy}", finding.check.slug);
            }
        }
    }
}
