//! Where the facts show what brings a lost quorum back, all findings about that loss lead there.

use super::moved_voters::{SYMPTOMS, find_address_change};
use super::quorum::start_failure::{DataLoss, find_data_loss};
use super::remedies_without_quorum::FIRST_LOST;
use crate::facts::Facts;
use crate::finding::{Finding, Fix, Remedy};

/// No data is lost with any of these. Only etcd and Vault store the addresses where an operator cannot change them.
pub(super) const NEW_ADDRESSES: Remedy = Remedy {
    etcd: Fix::new(
        "The addresses of the voters have changed: see peer-urls. Keep all data directories. `quorate recover run` gives the \
           cluster the new addresses: it shows the plan and asks first. If the old addresses are right, as behind NAT, repair the \
           network instead.",
    ),
    zookeeper: Fix::changing_members(
        "The addresses of the voters have changed: see peer-urls. Write the new ones into the server.N lines of every \
                server, in zoo.cfg or its dynamicConfigFile, and restart the servers: no data is lost. If they still elect no \
                leader: `quorate recover run`. If the old addresses are right, as behind NAT, set quorumListenOnAllIPs=true and \
                check the network instead.",
    ),
    consul: Fix::changing_members(
        "The addresses of the voters have changed: see peer-urls. Set the new ones as retry_join on every server, and restart \
             the servers. No data is lost. Without ACLs, `consul join ADDRESS` on one server saves the restart. If they still \
             elect no leader: `quorate recover run`.",
    ),
    vault: Fix::new(
        "The addresses of the voters have changed: see peer-urls. Keep all data directories, and call the key holders. \
            `quorate recover run` gives the cluster the new addresses: it shows the plan and asks first. If the old addresses \
            are right, as behind NAT, repair the network instead.",
    ),
};

pub(super) const RECOVER_FROM_SURVIVORS: Fix = Fix::new(
    "Too few voters have their data for a quorum. Recover from those that are left: \
    `quorate recover run` shows the plan and asks first.",
);

pub(super) const RESTORE_BACKUP: Fix = Fix::changing_members(
    "No voter can start with its data. Stop the restarts: each can destroy more. Restore a \
    backup: `quorate recover run --snapshot FILE` shows the plan and asks first. Without a recent one, `quorate snapshot salvage \
    DATA_DIR FILE` makes that file from a damaged directory.",
);

/// Checks that only report the symptoms.
const FOLLOWERS: [&str; 3] = ["leader-agreement", "linearizable-read", "peer-urls"];

impl DataLoss {
    pub(super) fn remedy(self) -> Fix {
        match self {
            DataLoss::Majority => RECOVER_FROM_SURVIVORS,
            DataLoss::All => RESTORE_BACKUP,
        }
    }
}

pub(super) fn fit_remedies(findings: &mut [Finding], facts: &Facts) {
    let common = &facts.common;
    let is_moved = find_address_change(common).is_some();
    let way_out = match find_data_loss(common) {
        _ if facts.is_keeper() => return,
        _ if is_moved => NEW_ADDRESSES.for_backend(common.backend),
        Some(loss) => loss.remedy(),
        None => return,
    };
    let has_lead =
        findings.iter().any(|finding| finding.check.slug == "quorum-lost" && finding.remedy.is_some());
    for finding in findings.iter_mut().filter(|finding| finding.remedy.is_some()) {
        let mut causes = finding.evidence.iter().filter(|(name, _)| *name == "cause");
        let is_symptom = is_moved && causes.any(|(_, cause)| SYMPTOMS.contains(&cause.to_text().as_str()));
        match finding.check.slug {
            "quorum-lost" => {}
            "start-failure" if is_symptom => {}
            slug if has_lead && FOLLOWERS.contains(&slug) => {
                finding.remedy = Some(FIRST_LOST);
                continue;
            }
            _ => continue,
        }
        replace_remedy(finding, way_out);
    }
}

pub(super) fn replace_remedy(finding: &mut Finding, remedy: Fix) {
    finding.remedy = Some(remedy);
    finding.evidence.retain(|(name, _)| *name != "follows_from");
    finding
        .evidence
        .iter_mut()
        .filter(|(name, _)| *name == "fix")
        .for_each(|(_, fix)| *fix = remedy.text.into());
}
