//! unsafe-flags for ZooKeeper: settings of `zoo.cfg` and of the process.

use crate::checks::zookeeper_helpers::{each_server_with_settings, is_true, missing_settings_severity};
use crate::facts::{CommonFacts, Observed, ZookeeperFacts, ZookeeperMember};
use crate::finding::{Fix, Outcome, Problem, Severity};
use crate::policy::Policy;

/// A setting that is wrong at a value.
struct UnsafeProperty {
    key: &'static str,
    /// The exact string that the server compares with.
    wrong: &'static str,
    severity: Severity,
    because: &'static str,
}

const UNSAFE_PROPERTIES: &[UnsafeProperty] = &[
    UnsafeProperty {
        key: "skipACL",
        wrong: "yes",
        severity: Severity::Critical,
        because: "every ACL is ignored: any client can read and change all data",
    },
    UnsafeProperty {
        key: "forceSync",
        wrong: "no",
        severity: Severity::Critical,
        because: "writes are acknowledged before they are on disk: a power failure loses them",
    },
    UnsafeProperty {
        key: "snapshot.trust.empty",
        wrong: "true",
        severity: Severity::Warning,
        because: "a server without snapshots starts with an incomplete tree from its logs; use this setting only for \
                  the upgrade to 3.5",
    },
    UnsafeProperty {
        key: "client.portUnification",
        wrong: "true",
        severity: Severity::Warning,
        because: "the secure client port also accepts connections without TLS; use this setting only during a \
                  migration to TLS",
    },
    UnsafeProperty {
        key: "digest.enabled",
        wrong: "false",
        severity: Severity::Info,
        because: "the servers do not compare their data",
    },
];

/// Keys of the file that do not become system properties.
const UNSAFE_FILE_KEYS: &[UnsafeProperty] = &[UnsafeProperty {
    key: "portUnification",
    wrong: "true",
    severity: Severity::Warning,
    because: "the quorum ports also accept connections without TLS; use this setting only during a migration to TLS",
}];

pub(super) fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    each_server_with_settings(zookeeper, Severity::Critical, |member, tally| {
        let settings = &member.settings;
        let at_worst = missing_settings_severity(member, Severity::Critical);
        tally.need("its settings", &settings.properties, at_worst);
        tally.add_problems(check_local_sessions(member));
        for property in UNSAFE_PROPERTIES {
            if settings.property_setting(property.key) == Observed::Known(Some(property.wrong)) {
                tally.add_problem(unsafe_property_problem(property));
            }
        }
        for property in UNSAFE_FILE_KEYS {
            if settings.parsed_setting(property.key) == Observed::Known(Some(property.wrong)) {
                tally.add_problem(unsafe_property_problem(property));
            }
        }
        let super_digest = settings.property_setting("DigestAuthenticationProvider.superDigest");
        if matches!(super_digest, Observed::Known(Some(_))) {
            let message = "a super user is configured (superDigest): its password gives access to all data, regardless \
                           of ACLs";
            tally.add_problem(Problem::new(Severity::Warning, message).with_remedy(
                Fix::changing_members("Remove the setting when you no longer need it, and restart the servers one at a time (`quorate restart`)."),
            ));
        }
    })
}

fn unsafe_property_problem(property: &UnsafeProperty) -> Problem {
    Problem::new(property.severity, "{setting}: {because}")
        .with_value("setting", format!("{}={}", property.key, property.wrong))
        .with_value("because", property.because)
}

/// Local sessions cannot create ephemeral znodes unless upgrading is enabled.
fn check_local_sessions(member: &ZookeeperMember) -> Option<Problem> {
    let is_on = |key| is_true(&member.settings.parsed_setting(key)) == Some(true);
    if !is_on("localSessionsEnabled") || is_on("localSessionsUpgradingEnabled") {
        return None;
    }
    // Existing ones belong to sessions from before the setting: their clients cannot create them again.
    let used = member.metric("ephemerals_count").unwrap_or_default() as u64;
    let severity = if used > 0 { Severity::Warning } else { Severity::Info };
    let message = "localSessionsEnabled without localSessionsUpgradingEnabled: new sessions cannot create ephemeral znodes \
                   ({ephemerals} exist now)";
    Some(Problem::new(severity, message).with_value("ephemerals", used).with_remedy(
        Fix::changing_members("Set localSessionsUpgradingEnabled=true on all servers, and restart them one at a time (`quorate restart`)."),
    ))
}

#[cfg(test)]
mod tests {
    use super::super::CHECK;
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, zookeeper_ensemble};

    #[test]
    fn only_the_literal_value_counts() {
        assert_problems(&CHECK, &zookeeper_ensemble(3), &[]);
        for (key, value, expected) in [
            ("skipACL", "yes", vec![Severity::Critical]),
            ("skipACL", "true", vec![]),
            ("forceSync", "no", vec![Severity::Critical]),
            ("forceSync", "false", vec![]),
            ("DigestAuthenticationProvider.superDigest", "(set)", vec![Severity::Warning]),
        ] {
            let mut sample = zookeeper_ensemble(1);
            sample.set_property("n1", key, Some(value));
            assert_problems(&CHECK, &sample, &expected);
        }
    }

    #[test]
    fn local_sessions_need_upgrading() {
        let mut sample = zookeeper_ensemble(1);
        sample.set_file_setting("n1", "localSessionsEnabled", Some("true"));
        assert_problems(&CHECK, &sample, &[Severity::Info]);
        sample.zookeeper_metrics_mut("n1").insert("ephemerals_count".into(), 2.0);
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
        sample.set_file_setting("n1", "localSessionsUpgradingEnabled", Some("true"));
        assert_problems(&CHECK, &sample, &[]);
    }

    #[test]
    fn unpublished_settings_are_critical_only_if_expected() {
        use crate::facts::ZookeeperSettings;
        let mut sample = zookeeper_ensemble(3);
        sample.zookeeper_member_mut("n1").settings = ZookeeperSettings::default();
        assert_unknown(&CHECK, &sample, Severity::Warning);
        sample.zookeeper_member_mut("n1").settings.expected = true;
        assert_unknown(&CHECK, &sample, Severity::Critical);
        // All alike are one gap, and as bad as the worst of them.
        for name in ["n2", "n3"] {
            sample.zookeeper_member_mut(name).settings = ZookeeperSettings::default();
        }
        assert_unknown(&CHECK, &sample, Severity::Critical);
        sample.zookeeper_member_mut("n1").settings.expected = false;
        assert_unknown(&CHECK, &sample, Severity::Warning);
        // What is seen still counts, whatever the others hide.
        sample.zookeeper_member_mut("n2").settings =
            zookeeper_ensemble(3).zookeeper_member_mut("n2").settings.clone();
        sample.set_property("n2", "skipACL", Some("yes"));
        let outcome = sample.run_check(&CHECK);
        let seen =
            matches!(&outcome, Outcome::Judged { problems, gaps } if problems.len() == 1 && gaps.len() == 2);
        assert!(seen, "{outcome:?}");
    }
}
