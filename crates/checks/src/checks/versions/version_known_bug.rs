mod zookeeper;

use super::release::{
    MembersByRelease, Release, ReleaseGroups, group_consul_servers, group_etcd_members, group_vault_servers,
};
use super::releases::{Bug, BugList, SystemReleases, known_releases};
use crate::checks::consul_helpers::runs_enterprise;
use crate::facts::{CommonFacts, ConsulFacts, EtcdFacts, VaultFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "version-known-bug",
    family: Family::Versions,
    question: "Is every member's version free of known bugs?",
    why: "Some releases lose, reorder or leak data in situations that happen in real clusters. In most cases \
          a patch release has the fix.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "ZooKeeper release notes; https://zookeeper.apache.org/security.html",
        "https://discuss.hashicorp.com/c/security, https://pkg.go.dev/vuln (github.com/hashicorp/consul), Consul CHANGELOG.md",
        "etcd CHANGELOG/CHANGELOG-3.4.md, -3.5.md, -3.6.md, -3.7.md",
        "https://github.com/etcd-io/etcd/security/advisories",
        "https://zookeeper.apache.org/security and the release notes of each ZooKeeper version",
    ],
    rules: &[
        Rule::Etcd {
            judge,
            remedy: Fix::changing_members(
                "Take a snapshot, then upgrade to the newest patch release of the same release line, one member \
                     at a time.",
            ),
        },
        Rule::Zookeeper {
            judge: zookeeper::judge,
            remedy: Fix::changing_members(
                "Back up the data, then upgrade to the newest patch release of the same release line, one \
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
                "Take a snapshot, then upgrade to the newest patch release of the same release line, one server \
                     at a time, the leader last.",
            ),
        },
    ],
};

fn judge(etcd: &EtcdFacts, common: &CommonFacts, _: &Policy) -> Outcome {
    let ReleaseGroups { releases, mut tally } = group_etcd_members(etcd, common, Severity::Critical);
    report_known_bugs(&known_releases().etcd, false, releases, &mut tally);
    tally.into_outcome()
}

fn judge_consul(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let ReleaseGroups { releases, mut tally } = group_consul_servers(facts, Severity::Warning);
    let enterprise = runs_enterprise(consul, facts);
    report_known_bugs(&known_releases().consul, enterprise, releases, &mut tally);
    tally.into_outcome()
}

fn judge_vault(vault: &VaultFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let (ReleaseGroups { releases, mut tally }, system, enterprise) = group_vault_servers(vault, facts);
    report_known_bugs(system, enterprise, releases, &mut tally);
    tally.into_outcome()
}

fn report_known_bugs(
    system: &'static SystemReleases,
    enterprise: bool,
    releases: MembersByRelease,
    tally: &mut Tally,
) {
    let mut clean = Vec::new();
    for (release, members) in releases {
        match system.find_bug_list(release, enterprise) {
            BugList::Complete => {}
            BugList::Older => {
                let date = &known_releases().known_as_of;
                let missing = format!("{release} is newer than the list of known bugs (as of {date})");
                tally.add_gap_on(members.join(", "), missing, Severity::Info);
                continue;
            }
            BugList::None => {
                let missing =
                    format!("there is no list of known bugs for {}.{}", release.major, release.minor);
                tally.add_gap_on(members.join(", "), missing, Severity::Warning);
                continue;
            }
        }
        let bugs = system.bugs.iter().filter_map(|bug| Some((bug, bug.find_fix(release, enterprise)?)));
        let bugs: Vec<(&Bug, Release)> = bugs.collect();
        match bugs.iter().map(|(bug, _)| bug.severity).max() {
            Some(severity) => tally.add_problem(release_problem(release, members, &bugs, severity)),
            None => clean.push(release.to_string()),
        }
    }
    tally.add_evidence("versions", clean);
}

fn release_problem(
    release: Release,
    members: Vec<String>,
    bugs: &[(&Bug, Release)],
    severity: Severity,
) -> Problem {
    let line = format!("{}.{}", release.major, release.minor);
    // The others are fixed only in a later release line.
    let fixes = bugs.iter().map(|(_, fixed)| *fixed).filter(|fixed| fixed.line() == release.line());
    let unfixed = bugs.len() - fixes.clone().count();
    let fix = match (fixes.max(), unfixed) {
        (Some(fixed), 0) => format!("fixed in {fixed}"),
        (Some(fixed), _) => format!("{unfixed} not fixed in {line}, the others in {fixed}"),
        (None, _) => format!("not fixed in {line}"),
    };
    let message = if bugs.len() == 1 {
        "{version} on {members} has a known bug ({fix}): {bugs}"
    } else {
        "{version} on {members} has {count} known bugs ({fix}): {bugs}"
    };
    let list: Vec<String> = bugs.iter().map(|(bug, _)| bug.problem.clone()).collect();
    let problem = Problem::new(severity, message)
        .with_value("version", release.to_string())
        .with_value("members", members)
        .with_value("count", bugs.len())
        .with_value("fix", fix)
        .with_value("bugs", list);
    if unfixed > 0 { problem.with_remedy(UPGRADE_TO_LATER_LINE) } else { problem }
}

const UPGRADE_TO_LATER_LINE: Fix = Fix::changing_members(
    "Back up the data, then upgrade to the newest patch release of a later release \
                                     line, one minor version and one member at a time: this line will not get all \
                                     fixes.",
);

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{
        TestFacts, assert_problems, assert_unknown, consul_cluster, etcd_cluster, find_evidence,
    };
    use crate::facts::Observed;

    fn with_version(version: &str) -> TestFacts {
        let mut sample = etcd_cluster(3);
        ["n1", "n2", "n3"].iter().for_each(|name| sample.status_mut(name).version = version.into());
        sample
    }

    fn first_sentence(version: &str) -> String {
        match with_version(version).run_check(&CHECK) {
            Outcome::Judged { problems, .. } => problems[0].sentence(),
            other => unreachable!("{version}: {other:?}"),
        }
    }

    #[test]
    fn the_newest_patches_are_clean() {
        for clean in ["3.5.37", "3.6.18", "3.7.5"] {
            assert_problems(&CHECK, &with_version(clean), &[]);
        }
    }

    #[test]
    fn only_silent_divergence_is_critical() {
        assert_problems(&CHECK, &with_version("3.5.0"), &[Severity::Critical]);
        assert_problems(&CHECK, &with_version("3.5.2"), &[Severity::Critical]);
        for warned in ["3.4.23", "3.4.45", "3.5.3", "3.5.36", "3.6.17", "3.7.4"] {
            assert_problems(&CHECK, &with_version(warned), &[Severity::Warning]);
        }
    }

    #[test]
    fn all_bugs_and_their_fixes_are_listed() {
        let old = first_sentence("3.4.23");
        assert!(old.contains("has 7 known bugs (1 not fixed in 3.4, the others in 3.4.44)"), "{old}");
        assert!(old.contains("CVE-2026-44283") && old.contains("#17780") && !old.contains("#14370"), "{old}");
        assert!(first_sentence("3.4.45").contains("has a known bug (not fixed in 3.4)"));
        assert!(first_sentence("3.7.0").contains("(fixed in 3.7.5)"));
        assert!(first_sentence("3.5.37-rc.1").contains("(fixed in 3.5.37)"));
    }

    #[test]
    fn unknown_release_lines_are_a_gap() {
        for newer in ["3.6.19", "3.8.0"] {
            assert_unknown(&CHECK, &with_version(newer), Severity::Info);
        }
        assert_unknown(&CHECK, &with_version("3.3.27"), Severity::Warning);
        assert_unknown(&CHECK, &with_version("unknown"), Severity::Critical);
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Critical);
    }

    fn with_consul(version: &str, enterprise: bool) -> TestFacts {
        let mut sample = consul_cluster(3);
        for name in ["n1", "n2", "n3"] {
            sample.member_mut(name).version = Observed::Known(version.into());
            sample.consul_settings_mut(name).enterprise = enterprise;
        }
        sample
    }

    fn consul_bugs(version: &str, enterprise: bool) -> Vec<&'static str> {
        let release = Release::parse(version).expect("a version");
        let bugs = known_releases().consul.bugs.iter();
        let affecting = bugs.filter(|bug| bug.find_fix(release, enterprise).is_some());
        affecting.map(|bug| bug.problem.rsplit_once('(').expect("its name").1.trim_end_matches(')')).collect()
    }

    #[test]
    fn each_consul_release_has_the_bugs_of_the_advisories() {
        const OLDER: [&str; 4] = [
            "CVE-2024-10086",
            "CVE-2024-10005 and CVE-2024-10006",
            "CVE-2025-11374 and CVE-2025-11375",
            "CVE-2026-2808",
        ];
        // In the order of their fixes: five in 2.0.3, two each in 2.0.4 and 2.1.0, and three in 2.1.1.
        const NEWER: [&str; 12] = [
            "CVE-2026-15972",
            "CVE-2026-19113",
            "CVE-2026-19012",
            "CVE-2026-19016",
            "CVE-2026-19017",
            "CVE-2026-87090",
            "CVE-2026-87106",
            "CVE-2026-105626",
            "CVE-2026-105765",
            "CVE-2026-135251",
            "CVE-2026-135265",
            "#24139",
        ];
        let unfixed = [&OLDER[..], &[0, 1, 5, 7, 9, 10, 11].map(|at| NEWER[at])].concat();
        assert_eq!(consul_bugs("1.14.11", false), unfixed);
        assert_eq!(consul_bugs("1.13.9", false), [&["CVE-2023-1297"], &unfixed[..]].concat());
        assert!(consul_bugs("1.13.0", false).contains(&"#14107"));
        assert!(consul_bugs("1.12.4", false).contains(&"CVE-2022-40716"));
        assert!(!consul_bugs("1.12.9", false).contains(&"#14107"));
        assert_eq!(consul_bugs("1.20.8", true)[0], OLDER[3], "1.20 got the first fix only");
        let all = [&OLDER[..], &NEWER].concat();
        for (version, enterprise, fixed) in [
            ("1.21.5", false, 2),
            ("1.22.4", false, 3),
            ("1.22.5", false, 4),
            ("2.0.2", false, 4),
            ("2.0.3", false, 9),
            ("2.0.4", false, 11),
            ("2.1.0", false, 13),
            ("2.1.1", false, 16),
            ("1.21.10", true, 3),
            ("1.21.11", true, 4),
            ("1.21.17", true, 9),
            ("1.21.19", true, 13),
            ("1.21.20", true, 15),
            ("1.22.12", true, 11),
        ] {
            // The last one was not looked up for Enterprise.
            let known = &all[..all.len() - usize::from(enterprise)];
            assert_eq!(consul_bugs(version, enterprise), known[fixed..], "{version}");
        }
    }

    #[test]
    fn consul_servers_are_judged_by_edition() {
        assert_problems(&CHECK, &with_consul("1.21.20", true), &[]);
        assert_problems(&CHECK, &with_consul("1.14.11", false), &[Severity::Warning]);
        assert_unknown(&CHECK, &with_consul("2.1.2", false), Severity::Info);
        assert_unknown(&CHECK, &with_consul("1.8.19", false), Severity::Warning);
    }

    #[test]
    fn vault_is_judged_by_edition_and_openbao_by_its_own_list() {
        let with_vault = |version: &str, is_enterprise| {
            let mut sample = crate::checks::testing::vault_cluster(3);
            sample
                .0
                .common
                .members
                .iter_mut()
                .for_each(|member| member.version = Observed::Known(version.into()));
            let crate::facts::NativeFacts::Vault(vault) = &mut sample.0.native else { unreachable!() };
            vault
                .servers
                .iter_mut()
                .for_each(|server| (server.version, server.is_enterprise) = (version.into(), is_enterprise));
            sample
        };
        assert_unknown(&CHECK, &with_vault("2.2.2", Some(false)), Severity::Info);
        assert_problems(&CHECK, &with_vault("1.21.14+ent", Some(true)), &[]);
        assert_problems(&CHECK, &with_vault("2.0.1", Some(false)), &[Severity::Warning]);
        assert_problems(&CHECK, &with_vault("1.15.0", None), &[Severity::Warning]);
        assert_problems(&CHECK, &with_vault("2.7.4", None), &[]);
        assert_unknown(&CHECK, &with_vault("2.7.4", Some(false)), Severity::Info);
        assert_unknown(&CHECK, &with_vault("2.8.0", None), Severity::Info);
        let of_openbao = find_evidence(&CHECK, &with_vault("2.5.1", None), "bugs");
        assert!(format!("{of_openbao:?}").contains("sys/rotate/root"), "{of_openbao:?}");
    }

    #[test]
    fn the_evidence_lists_the_bugs() {
        let sample = with_consul("2.1.0", false);
        let bugs = find_evidence(&CHECK, &sample, "bugs");
        assert!(matches!(&bugs, Some(crate::value::Value::List(list)) if list.len() == 3), "{bugs:?}");
    }
}
