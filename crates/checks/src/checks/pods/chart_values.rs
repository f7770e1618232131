//! The values of published charts that make the change of a remedy. `helm upgrade` would undo a change of the StatefulSet itself.

use crate::facts::{CommonFacts, KnownChart};
use crate::finding::{Finding, Status};

/// Checks, and what is said about them. `@` stands for the prefix of a subchart's values.
type Values = &'static [(&'static [&'static str], &'static str)];

const VERSIONS: &[&str] = &["version-known-bug", "version-unsupported"];

const BITNAMI: Values = &[
    (&["node-spread"], "set @podAntiAffinityPreset=hard"),
    (&["zone-spread"], "the value is @topologySpreadConstraints"),
    (
        &["disruption-budget"],
        "set @pdb.create=true, and keep the defaults of .minAvailable and .maxUnavailable",
    ),
    (&["liveness-probe"], "set @customLivenessProbe, or @livenessProbe.enabled=false"),
    (&["pod-order"], "the value is @podManagementPolicy, which `helm upgrade` cannot change"),
    (&["ephemeral-data"], "the value is @persistence.enabled, which `helm upgrade` cannot change"),
    (&["memory", "process-limits"], "the value is @resources"),
    (VERSIONS, "the value is @image.tag"),
];

/// Chart 8.12, which Milvus embeds, and 12.0.
const BITNAMI_ETCD: Values = &[
    (&["client-tls"], "@auth.client.secureTransport and .existingSecret turn it on for a new cluster"),
    (
        &["client-cert-auth"],
        "the values are @auth.client.enableAuthentication and .caFilename; they need client TLS",
    ),
    (
        &["peer-tls"],
        "@auth.peer.secureTransport is only for a new cluster: an upgrade leaves the old peer URLs",
    ),
    (
        &["peer-cert-auth"],
        "the values are @auth.peer.enableAuthentication and .caFilename; they need peer TLS",
    ),
    (&["auth"], "@auth.rbac.create and .rootPassword turn it on for a new cluster"),
    (
        &["stop-hook"],
        "the values are @lifecycleHooks and, up to chart 10, @removeMemberOnContainerTermination",
    ),
    (
        &["claim-retention"],
        "the values are @persistentVolumeClaimRetentionPolicy.whenScaled and .whenDeleted",
    ),
    (&["compaction"], "set @autoCompactionMode=periodic and @autoCompactionRetention=1h"),
    (
        &["db-quota"],
        "the quota is ETCD_QUOTA_BACKEND_BYTES in @extraEnvVars; keep the other entries of that list",
    ),
    (
        &["single-voter", "even-voters"],
        "the value is @replicaCount; before you lower it, remove the last member with `quorate member remove`",
    ),
];

/// The values of chart version 13.8.
const BITNAMI_ZOOKEEPER: Values = &[
    (&["client-tls"], "tls.client.enabled opens the TLS port; the plain port stays open"),
    (&["client-cert-auth"], "set tls.client.auth=need; it applies only to the TLS port"),
    (&["peer-tls"], "tls.quorum.enabled skips these steps: servers with and without it cannot connect"),
    (&["auth"], "auth.client.enabled lets clients log in, but does not require it"),
    (
        &["quorum-auth", "quorum-ports"],
        "auth.quorum.enabled requires SASL at once: servers with and without it cannot connect",
    ),
    (&["admin-exposed"], "ZOO_ENABLE_ADMIN_SERVER=no in extraEnvVars turns the AdminServer off"),
    (&["autopurge"], "the values are autopurge.purgeInterval and .snapRetainCount"),
    (&["four-letter-words"], "the value is fourlwCommandsWhitelist; its probes need ruok"),
    (&["client-connections"], "the value is maxClientCnxns"),
    (&["jvm"], "the value is heapSize, in MB; keep it below the memory limit in resources"),
    (
        &["single-voter", "even-voters"],
        "the value is replicaCount; save a snapshot, and after each change by one, wait until `quorate check` shows that all servers vote",
    ),
];

/// The values of the chart consul-k8s 2.0.
const CONSUL: Values = &[
    (
        &["client-tls", "peer-tls", "grpc-tls"],
        "the value is global.tls.enabled; on a running cluster, begin with .verify and .httpsOnly false",
    ),
    (
        &["client-cert-auth"],
        "the readiness probe has no certificate, so this change makes all pods unready: use ACLs, and waive this check",
    ),
    (&["peer-cert-auth", "peer-verification"], "set global.tls.verify=true once all agents have TLS"),
    (
        &["auth"],
        "global.acls.manageSystemACLs=true does all steps at once, and cuts off clients without a token",
    ),
    (
        &["gossip-encryption"],
        "the key is in global.gossipEncryption, and the other settings go into server.extraConfig",
    ),
    (&["autopilot", "rpc-limits", "tls-version", "unsafe-flags"], "settings go into server.extraConfig"),
    (&["node-spread"], "the value is server.affinity; its default does that"),
    (&["zone-spread"], "the value is server.topologySpreadConstraints"),
    (&["disruption-budget"], "set server.disruptionBudget.enabled=true and .maxUnavailable=1"),
    (&["claim-retention"], "the value is server.persistentVolumeClaimRetentionPolicy"),
    (&["memory", "process-limits"], "the value is server.resources"),
    (&["single-voter", "even-voters"], "the value is server.replicas"),
    (VERSIONS, "the value is server.image"),
];

/// The values of chart version 4.7.
const PULSAR: Values = &[
    (
        &["client-tls", "client-cert-auth"],
        "tls.enabled and tls.zookeeper.enabled open the TLS port; the plain port stays open",
    ),
    (
        &["node-spread"],
        "the values are affinity.anti_affinity and zookeeper.affinity; their defaults do that",
    ),
    (&["zone-spread"], "the value is zookeeper.topologySpreadConstraints"),
    (&["disruption-budget"], "set zookeeper.pdb.usePolicy=true and .maxUnavailable=1"),
    (&["pod-order"], "the value is zookeeper.podManagementPolicy, which `helm upgrade` cannot change"),
    (&["ephemeral-data"], "the value is zookeeper.volumes.persistence, which `helm upgrade` cannot change"),
    (
        &["autopurge", "four-letter-words", "client-connections"],
        "a setting goes into zookeeper.configData, with PULSAR_PREFIX_ before its name",
    ),
    (&["jvm"], "the heap is in zookeeper.configData.PULSAR_MEM"),
    (&["process-limits"], "the value is zookeeper.resources"),
    (VERSIONS, "the value is images.zookeeper.tag, a version of Pulsar"),
];

/// Returns the chart's name, the prefix of its values, and the values.
fn describe_chart(chart: KnownChart) -> (&'static str, &'static str, [Values; 2]) {
    match chart {
        KnownChart::BitnamiEtcd => ("Bitnami's etcd chart", "", [BITNAMI_ETCD, BITNAMI]),
        KnownChart::MilvusEtcd => ("Milvus's chart", "etcd.", [BITNAMI_ETCD, BITNAMI]),
        KnownChart::BitnamiZookeeper => ("Bitnami's ZooKeeper chart", "", [BITNAMI_ZOOKEEPER, BITNAMI]),
        KnownChart::HashicorpConsul => ("HashiCorp's chart", "", [CONSUL, &[]]),
        KnownChart::PulsarZookeeper => ("Pulsar's chart", "", [PULSAR, &[]]),
        KnownChart::Other => ("", "", [&[], &[]]),
    }
}

/// A sentence to follow the remedy. An upgrade restarts pods, so there is none while a voter is missing.
pub fn name_chart_value(finding: &Finding, facts: &CommonFacts) -> Option<String> {
    let (name, prefix, values) = describe_chart(facts.workload.as_ref()?.find_chart()?);
    let (_, text) = values.into_iter().flatten().find(|(checks, _)| checks.contains(&finding.check.slug))?;
    let quorum = crate::quorum::assess_quorum(facts);
    let is_whole = quorum.state.is_serving() && quorum.serving == quorum.voters;
    (is_whole && finding.status != Status::Unknown && finding.remedy?.comes_after().is_none())
        .then(|| format!("In {name}, {}.", text.replace('@', prefix)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::{Selection, catalogue, evaluate_checks};
    use crate::facts::Observed;

    #[test]
    fn each_value_belongs_to_a_check() {
        for slug in [BITNAMI, BITNAMI_ETCD, BITNAMI_ZOOKEEPER, CONSUL, PULSAR]
            .into_iter()
            .flatten()
            .flat_map(|(checks, _)| *checks)
        {
            assert!(catalogue().any(|check| check.slug == *slug), "{slug}");
        }
    }

    #[test]
    fn a_subchart_has_its_prefix() {
        let advise = |chart| {
            let sample = crate::checks::pods::tests::with(|set, _| {
                (set.chart, set.budgets) = (chart, Observed::Known(Vec::new()))
            });
            let findings = evaluate_checks(&sample.0, &Default::default(), &[], &Selection::default());
            name_chart_value(
                findings.iter().find(|one| one.check.slug == "disruption-budget").expect("judged"),
                &sample.0.common,
            )
        };
        assert!(
            advise(Some(KnownChart::MilvusEtcd))
                .is_some_and(|text| text.contains("set etcd.pdb.create=true"))
        );
        assert!(
            advise(Some(KnownChart::BitnamiEtcd)).is_some_and(|text| text.contains("set pdb.create=true"))
        );
        assert_eq!(advise(None), None);
    }
}
