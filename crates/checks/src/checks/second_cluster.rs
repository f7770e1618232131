//! A second cluster answers at the address of a member, or at one of the config file. Which of the two is the right one cannot be told by counting members:
//! after a recovery from one survivor, the old members that return are the majority.

use crate::facts::{EtcdStatus, Facts};
use crate::finding::{Finding, Fix};

const MAY_BE_RECOVERED: Fix = Fix::changing_members(
    "The other cluster has the higher revision, so it may be the recovered one, and this the old one. \
    Change nothing there. `quorate recover status`, where the recovery ran, names the old members: stop those, and keep them off \
    until their data is gone.",
);

/// Raised revisions do not show whether that recovery was finished.
const IS_FROM_RECOVERY: Fix = Fix::changing_members(
    "The other cluster was made by a recovery: its revisions were raised. Change nothing there yet. \
    `quorate recover status`, where the recovery ran, shows whether that run is finished. If it is, the members that answer in the \
    table are the old cluster: stop them with the commands that it prints. If it was abandoned, stop the other cluster.",
);

const START_NOTHING: Fix = Fix::changing_members(
    "Start and stop no member until you know which of the two clusters to keep: see split-brain.",
)
.referring_to("split-brain");

/// A recovery raises revisions by a billion, less what the old cluster has written since.
const RAISED_BY: u64 = 900_000_000;

const STARTED_ALONE: Fix = Fix::changing_members(
    "{started_alone} has started a cluster of its own, which is behind this one, as after the loss of its data. \
    What clients write there is missing here. `quorate member replace {started_alone}` says how to stop that server, and then gives it new data.",
);

/// The usual advice of these checks assumes that this cluster is the right one.
const ABOUT_THE_MEMBER: [&str; 7] = [
    "split-brain",
    "start-failure",
    "quorum-margin",
    "unstarted-member",
    "membership-drift",
    "peer-urls",
    "advertised-urls",
];

pub(super) fn fit_remedies(findings: &mut [Finding], facts: &Facts) {
    let leaders = facts.common.reachable_members().filter(|member| member.names_itself_leader()).count();
    let is_split =
        findings.iter().any(|finding| finding.check.slug == "split-brain" && finding.remedy.is_some());
    let of_etcd = choose_remedy(facts);
    if !facts.common.foreign_servers.is_empty() || is_split && leaders > 1 && of_etcd.is_none() {
        let is_meant =
            |slug| slug != "split-brain" && (ABOUT_THE_MEMBER.contains(&slug) || slug == "leader-agreement");
        let failed =
            findings.iter_mut().filter(|finding| finding.remedy.is_some() && is_meant(finding.check.slug));
        return failed.for_each(|finding| super::way_out::replace_remedy(finding, START_NOTHING));
    }
    let Some((remedy, other)) = of_etcd else { return };
    let is_meant = |slug: &str| {
        if remedy == STARTED_ALONE { slug == "split-brain" } else { ABOUT_THE_MEMBER.contains(&slug) }
    };
    let failed =
        findings.iter_mut().filter(|finding| finding.remedy.is_some() && is_meant(finding.check.slug));
    for finding in failed {
        super::way_out::replace_remedy(finding, remedy);
        finding.evidence.extend((remedy == STARTED_ALONE).then(|| ("started_alone", other.as_str().into())));
    }
}

/// With a member at whose address the other cluster answers.
fn choose_remedy(facts: &Facts) -> Option<(Fix, String)> {
    let mut name = String::new();
    let common = &facts.common;
    let (mut own, mut others): (Vec<&EtcdStatus>, Vec<&EtcdStatus>) = (Vec::new(), Vec::new());
    for server in &facts.native.etcd()?.members {
        let Some(status) = server.status.known() else { continue };
        let Some(member) =
            common.members.iter().find(|member| member.endpoint.as_ref() == Some(&server.endpoint))
        else {
            continue;
        };
        match Some(&status.cluster_id) == common.cluster_ids.first() && member.id == status.member_id {
            true => own.push(status),
            false if status.leader.is_some() && !member.reachable => {
                others.push(status);
                name = member.label();
            }
            false => {}
        }
    }
    let highest = own.iter().map(|status| status.revision).max()?;
    let remedy = match others[..] {
        _ if others.iter().any(|other| other.revision > highest.saturating_add(RAISED_BY)) => {
            Some(IS_FROM_RECOVERY)
        }
        _ if others.iter().any(|other| other.revision > highest) => Some(MAY_BE_RECOVERED),
        [only]
            if only.leader.as_ref() == Some(&only.member_id)
                && own.iter().any(|status| status.leader.is_some()) =>
        {
            Some(STARTED_ALONE)
        }
        _ => None,
    };
    remedy.map(|remedy| (remedy, name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::etcd_cluster;
    use crate::checks::{Selection, evaluate_checks};
    use crate::policy::Policy;

    fn list_remedies(revision: u64) -> Vec<(&'static str, Fix)> {
        let mut sample = etcd_cluster(3);
        let status = sample.status_mut("n3");
        (status.cluster_id, status.member_id, status.leader, status.revision) =
            ("c2".into(), "f".into(), Some("f".into()), revision);
        let member = sample.member_mut("n3");
        (member.reachable, member.other_cluster_id) = (false, Some("c2".into()));
        sample.0.common.endpoints[2].cluster_id = Some("c2".into());
        let findings = evaluate_checks(&sample.0, &Policy::default(), &[], &Selection::default());
        findings.iter().filter_map(|finding| Some((finding.check.slug, finding.remedy?))).collect()
    }

    #[test]
    fn a_recovered_member_is_not_told_to_join_the_old_cluster() {
        for (revision, remedy) in [(1_000_000_000, IS_FROM_RECOVERY), (1_000_000, MAY_BE_RECOVERED)] {
            let remedies = list_remedies(revision);
            assert!(
                ["split-brain", "quorum-margin"].iter().all(|slug| remedies.contains(&(slug, remedy))),
                "{remedies:?}"
            );
        }
    }

    #[test]
    fn no_member_is_started_while_the_config_file_has_a_second_cluster() {
        let mut sample = etcd_cluster(3).stop_member("n3");
        sample.0.common.foreign_servers = vec![crate::facts::ForeignServer::default()];
        let findings = evaluate_checks(&sample.0, &Policy::default(), &[], &Selection::default());
        let margin = findings.iter().find(|finding| finding.check.slug == "quorum-margin");
        assert_eq!(margin.and_then(|finding| finding.remedy), Some(START_NOTHING));
    }

    #[test]
    fn a_member_that_has_started_empty_is_replaced() {
        assert!(list_remedies(1).contains(&("split-brain", STARTED_ALONE)));
    }
}
