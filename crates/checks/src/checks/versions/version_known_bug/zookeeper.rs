//! version-known-bug for ZooKeeper.

use super::report_known_bugs;
use crate::checks::versions::release::{Release, ReleaseGroups, group_zookeeper_servers};
use crate::checks::versions::releases::known_releases;
use crate::facts::{CommonFacts, ZookeeperFacts, ZookeeperMember};
use crate::finding::{Fix, Outcome, Problem, Severity};
use crate::policy::Policy;

pub(super) fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    let ReleaseGroups { releases, mut tally } = group_zookeeper_servers(zookeeper, Severity::Critical);
    report_known_bugs(&known_releases().zookeeper, false, releases, &mut tally);
    tally.judge_each(zookeeper.responding_members(), |member, tally| {
        tally.add_problems(find_logged_password(member));
    });
    tally.into_outcome()
}

/// ZOOKEEPER-5049 affects only servers with a password for the metrics provider. apache/zookeeper#2392; notes
/// 3.9.6; seen in the logs of 3.8.3 and 3.9.4.
fn find_logged_password(member: &ZookeeperMember) -> Option<Problem> {
    let release = Release::parse(&member.srvr.known()?.version)?;
    if release.line() < (3, 6) || release >= Release::new(3, 9, 6) {
        return None;
    }
    let mut keys = member.settings.file.known()?.keys();
    let key = keys.find(|key| key.starts_with("metricsProvider.") && key.ends_with("assword"))?;
    let message = "{version} writes {key} into its log at every start (ZOOKEEPER-5049, fixed in 3.9.6)";
    let problem = Problem::new(Severity::Warning, message).with_value("version", release.to_string());
    Some(problem.with_value("key", key.as_str()).with_remedy(Fix::changing_members(
        "Upgrade to 3.9.6, change the password, and delete the logs that contain the old one.",
    )))
}

#[cfg(test)]
mod tests {
    use super::super::CHECK;
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, zookeeper_ensemble};
    use Severity::{Critical, Warning};

    fn with_version(version: &str) -> TestFacts {
        let mut sample = zookeeper_ensemble(3);
        ["n1", "n2", "n3"].iter().for_each(|name| sample.srvr_mut(name).version = version.into());
        sample
    }

    #[test]
    fn only_silent_loss_is_critical() {
        assert_problems(&CHECK, &with_version("3.9.7"), &[]);
        assert_problems(&CHECK, &with_version("3.8.8"), &[]);
        assert_problems(&CHECK, &with_version("3.9.3"), &[Critical]);
        for warned in ["3.9.6", "3.9.4", "3.9.2", "3.8.7", "3.8.3", "3.8.0", "3.7.2", "3.6.4", "3.5.10"] {
            assert_problems(&CHECK, &with_version(warned), &[Warning]);
        }
        assert_unknown(&CHECK, &with_version("3.10.0"), Severity::Info);
        assert_unknown(&CHECK, &with_version("3.4.14"), Warning);
        assert_unknown(&CHECK, &with_version("x"), Critical);
    }

    #[test]
    fn a_logged_password_is_reported() {
        // Before 3.9.7 and 3.8.8, one warning is for the other known bugs.
        let cases = [("3.9.5", &[Warning, Warning][..]), ("3.9.6", &[Warning]), ("3.8.6", &[Warning; 2])];
        for (version, expected) in cases {
            let mut sample = with_version(version);
            sample.set_file_setting("n2", "metricsProvider.ssl.keyStore.password", Some("(set)"));
            assert_problems(&CHECK, &sample, expected);
        }
    }

    fn first_sentence(version: &str) -> String {
        match with_version(version).run_check(&CHECK) {
            Outcome::Judged { problems, .. } => problems[0].sentence(),
            other => unreachable!("{version}: {other:?}"),
        }
    }

    /// The bug was introduced by ZOOKEEPER-4799, in 3.8.4 and 3.9.2: older releases do not have it.
    #[test]
    fn a_bug_affects_only_releases_that_have_it() {
        for (version, has) in
            [("3.8.3", false), ("3.8.4", true), ("3.8.5", false), ("3.9.1", false), ("3.9.3", true)]
        {
            assert_eq!(first_sentence(version).contains("ZOOKEEPER-4846"), has, "{version}");
        }
        assert!(
            first_sentence("3.5.9").contains("ZOOKEEPER-3911")
                && !first_sentence("3.5.10").contains("ZOOKEEPER-3911")
        );
        assert!(
            !first_sentence("3.9.3").contains("ZOOKEEPER-4839")
                && first_sentence("3.9.2").contains("ZOOKEEPER-4839")
        );
    }
}
