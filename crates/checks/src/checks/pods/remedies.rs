//! Remedies of other checks that do not hold for members in containers.

use super::empty_members;
use crate::checks::quorum::quorum_lost::offers_recovery;
use crate::facts::CommonFacts;
use crate::finding::{Finding, Fix, Severity, Status};

/// To start the empty members completes the loss: they outvote the one with the data.
pub(in crate::checks) const USE_OLD_VOLUMES: Fix =
    Fix::after("empty-members", "Recover from the old volumes: see empty-members.");

const RECOVER_CONTAINERS: Fix = Fix::changing_members(
    "Bring back the members whose volumes are intact: start-failure says why they do not serve. Do not \
    delete a pod, container or volume, and do not scale to 0. If most volumes are lost: `quorate recover run`.",
);

const ASK_OWNER: Fix = Fix::changing_members(
    "Do not restart or delete a pod that has its old volume. If members serve without your data, stop their clients. \
    quorate recovers only StatefulSets: save what is left, and follow the procedure of your operator (`quorate runbook show pods`).",
);

const GO_TO_NODE: Fix = Fix::new(
    "A static pod is repaired on its node. Run quorate there, with sudo: its check reads the log and the files, and \
    names the next command.",
);

/// Checks whose remedies start, add or replace members.
const BRING_BACK: [&str; 7] = [
    "leader-agreement",
    "linearizable-read",
    "membership-drift",
    "quorum-lost",
    "quorum-margin",
    "start-failure",
    "unstarted-member",
];

pub(in crate::checks) fn fit_remedies(findings: &mut [Finding], facts: &CommonFacts) {
    let Some(workload) = &facts.workload else { return };
    let is_recoverable = workload.stateful_set.as_ref().is_none_or(|set| !set.is_stand_in);
    let is_static = workload.stateful_set.as_ref().is_some_and(|set| set.is_static);
    let is_outvoted = findings.iter().any(|finding| {
        finding.check.slug == empty_members::CHECK.slug
            && finding.status == Status::Fail
            && finding.severity == Some(Severity::Critical)
    });
    for finding in findings {
        let slug = finding.check.slug;
        finding.remedy = finding.remedy.map(|remedy| match remedy {
            _ if is_static && BRING_BACK.contains(&slug) => GO_TO_NODE,
            _ if is_outvoted && BRING_BACK.contains(&slug) => USE_OLD_VOLUMES,
            _ if !is_recoverable
                && (slug == empty_members::CHECK.slug
                    || slug == "quorum-lost" && offers_recovery(remedy)) =>
            {
                ASK_OWNER
            }
            _ if slug == "quorum-lost" && offers_recovery(remedy) => RECOVER_CONTAINERS,
            _ => remedy,
        });
    }
}
