use crate::checks::zookeeper_helpers::{each_server, shared_unknown_reason};
use crate::facts::{CommonFacts, Reason, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "autopurge",
    family: Family::Disk,
    question: "Does every server delete old snapshots and logs automatically?",
    why: "By default ZooKeeper never deletes old files. The disk fills up, the server can no longer write its log, \
          and it stops. This is the most common cause of an outage of a whole ensemble.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "zookeeperAdmin.md: autopurge.purgeInterval (0: never)",
        "bitnami/charts#1097, stackabletech/zookeeper-operator#1029",
    ],
    rules: &[Rule::Zookeeper {
        judge,
        remedy: Fix::changing_members(
            "Set autopurge.purgeInterval=24 (hours) and autopurge.snapRetainCount=5 in zoo.cfg and restart the \
                 servers one at a time (`quorate restart`). Until then, run zkCleanup.sh -n 5.",
        ),
    }],
};

fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    if let Some(why) = shared_unknown_reason(zookeeper, |member| &member.settings.file) {
        return Outcome::unknown(Reason::about("the servers' settings", why), Severity::Warning);
    }
    each_server(zookeeper, Severity::Warning, |member, tally| {
        let key = "autopurge.purgeInterval";
        let setting = member.settings.parsed_setting(key);
        let Some(interval) = tally.need(key, &setting, Severity::Warning) else { return };
        let digits: String =
            interval.unwrap_or("0").trim().chars().take_while(char::is_ascii_digit).collect();
        if digits.parse::<u64>().unwrap_or(0) == 0 {
            let message = "old snapshots and logs are never deleted (autopurge.purgeInterval is 0)";
            tally.add_problem(Problem::new(Severity::Warning, message));
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, zookeeper_ensemble};
    use crate::facts::Observed;

    #[test]
    fn purging_is_off_by_default() {
        assert_problems(&CHECK, &zookeeper_ensemble(3), &[]);
        for (value, expected) in [(Some("0"), 1), (None, 1), (Some("1"), 0), (Some("12h"), 0)] {
            let mut sample = zookeeper_ensemble(3);
            sample.set_file_setting("n1", "autopurge.purgeInterval", value);
            assert_problems(&CHECK, &sample, &vec![Severity::Warning; expected]);
        }
        let mut sample = zookeeper_ensemble(3);
        sample.zookeeper_member_mut("n1").settings.file = Observed::unknown("elsewhere");
        assert_unknown(&CHECK, &sample, Severity::Warning);
    }
}
