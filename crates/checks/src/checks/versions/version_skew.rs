use super::release::{
    Release, ReleaseGroups, describe_releases, group_consul_servers, group_etcd_members,
    group_zookeeper_servers,
};
use crate::facts::{CommonFacts, ConsulFacts, EtcdFacts, Observed, Reason, VaultFacts, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally};
use crate::policy::Policy;
use std::collections::BTreeSet;

pub(super) const CHECK: Check = Check {
    slug: "version-skew",
    family: Family::Versions,
    question: "Do all members run the same version?",
    why: "Different versions are meant only for the hours of an upgrade. Until it is finished, the cluster \
          lacks the fixes and features of the newer version. etcd supports a difference of one minor version; \
          Consul of two, or from one LTS release to the next.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "ZooKeeper srvr: Zookeeper version",
        "Consul /v1/agent/self and the build tag of /v1/agent/members; CHANGELOG 1.9.0: raft protocol 2 is \
         no longer supported",
        "https://etcd.io/docs/v3.6/upgrades/upgrading-etcd/",
        "https://etcd.io/docs/v3.6/downgrades/downgrading-etcd/",
    ],
    rules: &[
        Rule::Etcd {
            judge,
            remedy: Fix::changing_members(
                "Finish the upgrade: upgrade every member to the newest version in the cluster, one at a time \
                     (`quorate restart --command COMMAND`).",
            ),
        },
        Rule::Zookeeper {
            judge: judge_zookeeper,
            remedy: Fix::changing_members(
                "Finish the upgrade: upgrade every server to the newest version in the ensemble, one at a time, \
                     the leader last.",
            ),
        },
        Rule::Consul {
            judge: judge_consul,
            remedy: Fix::changing_members(
                "Finish the upgrade: upgrade every server to the newest version in the datacenter, one at a \
                     time, the leader last.",
            ),
        },
        Rule::Vault {
            judge: judge_vault,
            remedy: Fix::changing_members(
                "Finish the upgrade: upgrade the standbys one at a time, and the active server last. Never let an \
                    older version become active again.",
            ),
        },
    ],
};

fn judge(etcd: &EtcdFacts, common: &CommonFacts, _: &Policy) -> Outcome {
    let ReleaseGroups { releases, mut tally } = group_etcd_members(etcd, common, Severity::Critical);
    let (Some(oldest), Some(newest)) = (releases.keys().next(), releases.keys().last()) else {
        return tally.into_outcome();
    };
    if let Some(severity) = skew_severity(*oldest, *newest) {
        let problem = Problem::new(severity, "the members run different versions: {versions}");
        tally.add_problem(problem.with_value("versions", describe_releases(&releases)));
    }
    let downgrade = etcd.responding_members(common).find_map(|(_, status)| status.downgrade_target.as_ref());
    match downgrade {
        Some(target) => tally.add_problem(
            Problem::new(Severity::Warning, "a downgrade to {target} is in progress")
                .with_value("target", target.as_str())
                .with_remedy(Fix::new("Finish the downgrade, or cancel it: `etcdctl downgrade cancel`.")),
        ),
        // A downgrade lowers the cluster version first.
        None => check_cluster_version(etcd, common, *oldest, &mut tally),
    }
    tally.add_evidence("version", newest.to_string());
    tally.into_outcome()
}

fn skew_severity(oldest: Release, newest: Release) -> Option<Severity> {
    if oldest == newest {
        None
    } else if oldest.major == newest.major && newest.minor - oldest.minor <= 1 {
        Some(Severity::Warning)
    } else {
        Some(Severity::Critical)
    }
}

/// The cluster version must be the lowest minor version of the members.
fn check_cluster_version(etcd: &EtcdFacts, common: &CommonFacts, oldest: Release, tally: &mut Tally) {
    let reported: Vec<Observed<&str>> = etcd
        .responding_members(common)
        .map(|(member, _)| match &member.http_version {
            Observed::Known(version) => Observed::Known(version.cluster.as_str()),
            Observed::Unknown(why) => Observed::unknown(why),
        })
        .collect();
    let agreed = reported.iter().find_map(|version| Release::parse(version.known()?));
    match agreed {
        Some(agreed) if agreed.line() == oldest.line() => {}
        Some(agreed) => {
            let message = "the cluster version is {cluster}, but the oldest member runs {oldest}";
            let problem = Problem::new(Severity::Warning, message)
                .with_value("cluster", format!("{}.{}", agreed.major, agreed.minor))
                .with_value("oldest", oldest.to_string());
            tally.add_problem(problem.with_remedy(
                Fix::new("The cluster version stays behind only while a member with the older minor version is in the member \
                 list: look for a member that does not answer, and check the leader's log."),
            ));
        }
        None => {
            let why = match reported.first() {
                // Members report this text until the first leader has set a version.
                Some(Observed::Known(text)) => format!("the members report `{text}`").into(),
                Some(Observed::Unknown(why)) => why.clone(),
                None => Reason::nobody_to_ask("no member reports it"),
            };
            tally.add_gap(Reason::about("the cluster version", why), Severity::Warning);
        }
    }
}

fn judge_zookeeper(zookeeper: &ZookeeperFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    judge_any_difference(group_zookeeper_servers(zookeeper, Severity::Warning))
}

fn judge_any_difference(ReleaseGroups { releases, mut tally }: ReleaseGroups) -> Outcome {
    if releases.len() > 1 {
        let problem = Problem::new(Severity::Warning, "the servers run different versions: {versions}");
        tally.add_problem(problem.with_value("versions", describe_releases(&releases)));
    }
    if let Some(newest) = releases.keys().last() {
        tally.add_evidence("version", newest.to_string());
    }
    tally.into_outcome()
}

/// Consul counts release lines, and 2.0 is the one after 1.22. Enterprise may also go from one LTS line to the next.
/// <https://developer.hashicorp.com/consul/docs/upgrade>
fn consul_skew_severity(oldest: Release, newest: Release) -> Option<Severity> {
    let count_lines = |release: Release| match release.major {
        0 | 1 => Some(release.minor),
        2 => Some(release.minor + 23),
        _ => None,
    };
    let is_lts_step = matches!((oldest.line(), newest.line()), ((1, 15), (1, 18)) | ((1, 18), (1, 21)));
    let is_near =
        count_lines(oldest).zip(count_lines(newest)).is_some_and(|(old, new)| new.abs_diff(old) <= 2);
    if oldest != newest && oldest.major > 0 && (is_near || is_lts_step) {
        Some(Severity::Warning)
    } else {
        skew_severity(oldest, newest)
    }
}

fn judge_consul(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let ReleaseGroups { releases, mut tally } = group_consul_servers(facts, Severity::Critical);
    let (Some(oldest), Some(newest)) = (releases.keys().next(), releases.keys().last()) else {
        return tally.into_outcome();
    };
    if let Some(severity) = consul_skew_severity(*oldest, *newest) {
        let problem = Problem::new(severity, "the members run different versions: {versions}");
        tally.add_problem(problem.with_value("versions", describe_releases(&releases)));
    }
    let protocols: BTreeSet<u64> = consul
        .members
        .iter()
        .flat_map(|m| m.gossip.known().into_iter().flatten().filter_map(|server| server.raft_protocol))
        .chain(consul.responding_members(facts).filter_map(|(_, native)| Some(native.raft.known()?.protocol)))
        .collect();
    let too_old = protocols.first().is_some_and(|lowest| *lowest < 3);
    if too_old || protocols.len() > 1 {
        let severity = if too_old { Severity::Critical } else { Severity::Warning };
        let message = "the servers use the raft protocols {protocols}: since Consul 1.9 every server must use \
                       protocol 3";
        let protocols: Vec<String> = protocols.iter().map(u64::to_string).collect();
        let problem = Problem::new(severity, message).with_value("protocols", protocols);
        tally.add_problem(problem.with_remedy(Fix::changing_members(
            "Remove raft_protocol from the configuration of the servers, one server at a time.",
        )));
    }
    tally.add_evidence("version", newest.to_string());
    tally.into_outcome()
}

fn judge_vault(_: &VaultFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    judge_any_difference(group_consul_servers(facts, Severity::Warning))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{
        TestFacts, assert_problems, assert_unknown, consul_cluster, etcd_cluster, zookeeper_ensemble,
    };
    use crate::facts::EtcdVersions;

    fn with_versions(versions: [&str; 3], agreed: &str) -> TestFacts {
        let mut sample = etcd_cluster(3);
        for (name, version) in ["n1", "n2", "n3"].iter().zip(versions) {
            sample.status_mut(name).version = version.into();
            sample.etcd_member_mut(name).http_version = Observed::Known(EtcdVersions {
                server: version.into(),
                cluster: agreed.into(),
                storage: None,
            });
        }
        sample
    }

    #[test]
    fn different_versions_are_reported() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(
            &CHECK,
            &with_versions(["3.6.18", "3.6.18", "3.6.14"], "3.6.0"),
            &[Severity::Warning],
        );
        assert_problems(
            &CHECK,
            &with_versions(["3.6.18", "3.6.18", "3.5.37"], "3.5.0"),
            &[Severity::Warning],
        );
        assert_problems(
            &CHECK,
            &with_versions(["3.7.5", "3.6.18", "3.5.37"], "3.5.0"),
            &[Severity::Critical],
        );
        assert_problems(
            &CHECK,
            &with_versions(["3.6.18", "3.6.18", "3.5.37"], "3.5.0").stop_member("n3"),
            &[Severity::Warning],
        );
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Critical);
    }

    #[test]
    fn the_cluster_version_must_be_the_lowest_minor() {
        assert_problems(&CHECK, &with_versions(["3.6.18"; 3], "3.5.0"), &[Severity::Warning]);
        assert_unknown(&CHECK, &with_versions(["3.6.18"; 3], "not_decided"), Severity::Warning);
        let mut downgrade = with_versions(["3.6.18"; 3], "3.5.0");
        downgrade.status_mut("n1").downgrade_target = Some("3.5.0".into());
        assert_problems(&CHECK, &downgrade, &[Severity::Warning]);
    }

    fn with_consul_versions(versions: [&str; 3]) -> TestFacts {
        let mut sample = consul_cluster(3);
        for (name, version) in ["n1", "n2", "n3"].into_iter().zip(versions) {
            sample.member_mut(name).version = Observed::Known(version.into());
        }
        sample
    }

    #[test]
    fn different_consul_versions_are_reported() {
        assert_problems(&CHECK, &with_consul_versions(["1.22.1"; 3]), &[]);
        assert_problems(&CHECK, &with_consul_versions(["1.22.1", "1.22.0", "1.22.1"]), &[Severity::Warning]);
        for (old, new) in
            [("1.20.0", "1.22.1"), ("1.15.4", "1.18.2"), ("1.21.5", "2.0.1"), ("1.22.7", "2.1.0")]
        {
            assert_problems(&CHECK, &with_consul_versions([old, new, new]), &[Severity::Warning]);
        }
        for (old, new) in [("1.19.0", "1.22.1"), ("1.15.4", "1.21.2"), ("1.20.5", "2.0.1")] {
            assert_problems(&CHECK, &with_consul_versions([old, new, new]), &[Severity::Critical]);
        }
        let mut old = consul_cluster(3);
        old.raft_stats_mut("n2").protocol = 2;
        assert_problems(&CHECK, &old, &[Severity::Critical]);
    }

    #[test]
    fn different_zookeeper_versions_are_reported() {
        let mut sample = zookeeper_ensemble(3);
        ["n1", "n2", "n3"].iter().for_each(|name| sample.srvr_mut(name).version = "3.9.5".into());
        assert_problems(&CHECK, &sample, &[]);
        sample.srvr_mut("n2").version = "3.9.4".into();
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
    }
}
