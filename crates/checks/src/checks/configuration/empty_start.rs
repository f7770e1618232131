use crate::checks::versions::release::Release;
use crate::checks::zookeeper_helpers::{
    all_standalone, each_server_with_settings, missing_settings_severity,
};
use crate::facts::{CommonFacts, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "empty-start",
    family: Family::Configuration,
    question: "Is a server without its data kept out of elections?",
    why: "By default a server that finds no data starts as a new server with a full vote. If a majority of the \
          servers starts without data, for example because disks are not mounted, it elects an empty leader, and the \
          other servers delete their data to match it.",
    runbook: Some("zookeeper-replace-member"),
    thresholds: &[],
    sources: &[
        "zookeeperAdmin.md: zookeeper.db.autocreate (3.6 and later), zookeeper.datadir.autocreate",
        "ZooKeeper FileTxnSnapLog.restore, FastLeaderElection: votes of a server without data are not counted",
    ],
    rules: &[Rule::Zookeeper {
        judge,
        remedy: Fix::changing_members(
            "Set -Dzookeeper.db.autocreate=false and -Dzookeeper.datadir.autocreate=false on existing servers. \
                 A new server then needs an empty file named `initialize` in dataLogDir (in dataDir if dataLogDir \
                 is not set).",
        ),
    }],
};

fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    if all_standalone(zookeeper) {
        return Outcome::NothingToCheck("a standalone server has no elections".into());
    }
    let mut members = Vec::new();
    let outcome = each_server_with_settings(zookeeper, Severity::Info, |member, tally| {
        let release = member.srvr.known().and_then(|srvr| Release::parse(&srvr.version));
        if release.is_some_and(|release| release.line() < (3, 6)) {
            return;
        }
        let setting = member.settings.property_setting("db.autocreate");
        let at_worst = missing_settings_severity(member, Severity::Info);
        let Some(value) = tally.need("db.autocreate", &setting, at_worst) else { return };
        if !value.is_some_and(|value| value.trim().eq_ignore_ascii_case("false")) {
            members.push(member.label());
        }
    });
    if members.is_empty() {
        return outcome;
    }
    // One message for all servers: it is the default.
    let message =
        "if {members} lose their data, they start empty and with a full vote (db.autocreate is not false)";
    outcome.with_problem(Problem::new(Severity::Info, message).with_value("members", members))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, zookeeper_ensemble};

    #[test]
    fn the_default_is_reported_once() {
        assert_problems(&CHECK, &zookeeper_ensemble(3), &[]);
        let mut sample = zookeeper_ensemble(3);
        sample.set_property("n1", "db.autocreate", None);
        sample.set_property("n2", "db.autocreate", Some("true"));
        assert_problems(&CHECK, &sample, &[Severity::Info]);
        // It was not there before 3.6.
        for name in ["n1", "n2", "n3"] {
            sample.srvr_mut(name).version = "3.5.10".into();
        }
        assert_problems(&CHECK, &sample, &[]);
        let mut alone = zookeeper_ensemble(1);
        alone.srvr_mut("n1").mode = "standalone".into();
        assert!(matches!(alone.run_check(&CHECK), Outcome::NothingToCheck(_)));
        let mut hidden = zookeeper_ensemble(3);
        hidden.zookeeper_member_mut("n1").settings = Default::default();
        assert_unknown(&CHECK, &hidden, Severity::Info);
    }
}
