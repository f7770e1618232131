use super::release::{
    ReleaseGroups, group_consul_servers, group_etcd_members, group_vault_servers, group_zookeeper_servers,
};
use super::releases::{Support, SystemReleases, known_releases};
use crate::checks::consul_helpers::runs_enterprise;
use crate::facts::{CommonFacts, ConsulFacts, EtcdFacts, VaultFacts, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "version-unsupported",
    family: Family::Versions,
    question: "Does every member run a supported release line?",
    why: "An unsupported release line gets no fixes: security holes and data bugs that are found later stay \
          open.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "https://zookeeper.apache.org/releases.html",
        "https://developer.hashicorp.com/consul/docs/upgrade/lts (planned end dates of Consul Enterprise)",
        "https://etcd.io/blog/2026/june-patch-release/ (3.4 ended with 3.4.45 on 2026-06-01)",
        "https://etcd.io/docs/latest/op-guide/versioning/",
        "https://zookeeper.apache.org/releases.html (two lines are supported: 3.8 and 3.9; 3.7 ended in \
         2024)",
    ],
    rules: &[
        Rule::Etcd {
            judge,
            remedy: Fix::changing_members(
                "Take a snapshot, then upgrade one minor version at a time (3.4 → 3.5 → 3.6), one member at a \
                     time.",
            ),
        },
        Rule::Zookeeper {
            judge: judge_zookeeper,
            remedy: Fix::changing_members(
                "Back up the data, then upgrade to the newest patch release of a supported release line, one \
                     server at a time, the leader last.",
            ),
        },
        Rule::Vault {
            judge: judge_vault,
            remedy: Fix::changing_members(
                "Take a backup, read the upgrade notes, then upgrade to the newest release, one server at a time, the active one last.",
            ),
        },
        Rule::Consul {
            judge: judge_consul,
            remedy: Fix::changing_members(
                "Take a snapshot, then upgrade one minor version at a time as the upgrade notes say: servers \
                     before clients, one server at a time.",
            ),
        },
    ],
};

fn judge(etcd: &EtcdFacts, common: &CommonFacts, _: &Policy) -> Outcome {
    let system = &known_releases().etcd;
    let releases = group_etcd_members(etcd, common, Severity::Warning);
    report_unsupported(system, false, releases)
}

fn judge_zookeeper(zookeeper: &ZookeeperFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    let releases = group_zookeeper_servers(zookeeper, Severity::Warning);
    report_unsupported(&known_releases().zookeeper, false, releases)
}

fn judge_consul(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let releases = group_consul_servers(facts, Severity::Warning);
    let system = &known_releases().consul;
    let enterprise = runs_enterprise(consul, facts);
    report_unsupported(system, enterprise, releases)
}

fn judge_vault(vault: &VaultFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let (releases, system, enterprise) = group_vault_servers(vault, facts);
    report_unsupported(system, enterprise, releases)
}

fn report_unsupported(
    system: &'static SystemReleases,
    enterprise: bool,
    ReleaseGroups { releases, mut tally }: ReleaseGroups,
) -> Outcome {
    let mut supported = Vec::new();
    for (release, members) in releases {
        let support = system.find_support(release, enterprise);
        let problem = match support {
            Support::Supported => {
                supported.push(release.to_string());
                continue;
            }
            Support::Newer => Problem::new(
                Severity::Info,
                "{version} on {members} is newer than the versions that this program knows (as of {date})",
            )
            .with_value("date", known_releases().known_as_of.as_str())
            .with_remedy(Fix::changing_members(
                "Read its release notes for known bugs, and upgrade quorate when there is a newer version.",
            )),
            Support::Until(day) => {
                Problem::new(Severity::Info, "{version} on {members} gets fixes until {date}")
                    .with_value("date", day)
            }
            Support::Ended(Some(day)) => Problem::new(
                Severity::Warning,
                "{version} on {members} is unsupported: its release line gets no more fixes since {date}",
            )
            .with_value("date", day),
            Support::Ended(None) => Problem::new(
                Severity::Warning,
                "{version} on {members} is unsupported: its release line gets no more fixes",
            ),
        };
        tally.add_problem(problem.with_value("version", release.to_string()).with_value("members", members));
    }
    tally.add_evidence("versions", supported);
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{
        TestFacts, assert_problems, assert_unknown, consul_cluster, etcd_cluster, find_evidence,
        zookeeper_ensemble,
    };
    use crate::facts::Observed;

    fn with_version(version: &str) -> TestFacts {
        let mut sample = etcd_cluster(3);
        ["n1", "n2", "n3"].iter().for_each(|name| sample.status_mut(name).version = version.into());
        sample
    }

    #[test]
    fn ended_and_newer_releases_of_etcd_are_reported() {
        for fine in ["3.5.37", "3.6.18", "3.7.5"] {
            assert_problems(&CHECK, &with_version(fine), &[]);
        }
        for ended in ["3.4.45", "3.3.27"] {
            assert_problems(&CHECK, &with_version(ended), &[Severity::Warning]);
        }
        for newer in ["3.6.19", "3.8.0"] {
            assert_problems(&CHECK, &with_version(newer), &[Severity::Info]);
        }
        assert_unknown(&CHECK, &with_version("unknown"), Severity::Warning);
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Warning);
    }

    #[test]
    fn ended_and_newer_releases_of_zookeeper_are_reported() {
        let with_version = |version: &str| {
            let mut sample = zookeeper_ensemble(3);
            ["n1", "n2", "n3"].iter().for_each(|name| sample.srvr_mut(name).version = version.into());
            sample
        };
        assert_problems(&CHECK, &with_version("3.8.0"), &[]);
        assert_problems(&CHECK, &with_version("3.7.2"), &[Severity::Warning]);
        assert_problems(&CHECK, &with_version("3.11.0"), &[Severity::Info]);
    }

    fn with_consul(version: &str, enterprise: bool) -> TestFacts {
        let mut sample = consul_cluster(3);
        for name in ["n1", "n2", "n3"] {
            sample.member_mut(name).version = Observed::Known(version.into());
            sample.consul_settings_mut(name).enterprise = enterprise;
        }
        sample
    }

    #[test]
    fn consul_is_judged_by_edition() {
        assert_problems(&CHECK, &with_consul("2.1.0", false), &[]);
        for ended in ["1.14.11", "1.21.6", "1.22.5"] {
            assert_problems(&CHECK, &with_consul(ended, false), &[Severity::Warning]);
        }
        assert_problems(&CHECK, &with_consul("1.21.11+ent", true), &[Severity::Info]);
        for ended in ["1.22.5+ent", "1.17.0+ent"] {
            assert_problems(&CHECK, &with_consul(ended, true), &[Severity::Warning]);
        }
        assert_problems(&CHECK, &with_consul("9.0.0", false), &[Severity::Info]);
    }

    #[test]
    fn the_evidence_has_the_end_of_support() {
        for (sample, key, value) in [
            (with_consul("1.21.11+ent", true), "date", "2027-04-30"),
            (with_consul("1.22.5+ent", true), "date", "2026-10-31"),
            (with_version("3.4.45"), "date", "2026-06-01"),
        ] {
            assert_eq!(find_evidence(&CHECK, &sample, key), Some(value.into()), "{key}");
        }
    }
}
