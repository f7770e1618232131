use crate::checks::zookeeper_helpers::{each_server_with_settings, missing_settings_severity};
use crate::facts::{CommonFacts, EtcdFacts, Observed, ZookeeperConfig, ZookeeperFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, each_member};
use crate::policy::Policy;
use std::collections::BTreeMap;

pub(super) const CHECK: Check = Check {
    slug: "settings-without-effect",
    family: Family::Configuration,
    question: "Do all settings take effect, and are they the same on all servers?",
    why: "Servers accept settings that they do not use: etcd ignores all flags beside a config file, and ZooKeeper reads some \
          settings only from the JVM options. If a size limit differs between servers, one of them cannot read what the others \
          write.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "etcd server/etcdmain/config.go: parse",
        "ZooKeeper QuorumPeerConfig.parseProperties: unknown keys become zookeeper.KEY",
        "ZooKeeper BinaryInputArchive: Integer.getInteger(\"jute.maxbuffer\")",
    ],
    rules: &[
        Rule::Etcd {
            judge: judge_etcd,
            remedy: Fix::changing_members(
                "Write the settings that you want into the config file, remove the flags and variables, and restart the members one \
                 at a time.",
            ),
        },
        Rule::Zookeeper {
            judge,
            remedy: Fix::changing_members(
                "Move the setting to the JVM options (SERVER_JVMFLAGS=-Djute.maxbuffer=…). Use the same value on \
                 every server and client, and restart the servers one at a time.",
            ),
        },
    ],
};

fn judge_etcd(etcd: &EtcdFacts, common: &CommonFacts, _: &Policy) -> Outcome {
    let tally = each_member(etcd.responding_members(common), Severity::Info, |(member, _), tally| {
        let Some(vars) = tally.need("its start arguments", &member.vars, Severity::Info) else { return };
        let ignored = vars.list_ignored_settings();
        if !ignored.is_empty() {
            let problem = Problem::new(Severity::Warning, "beside --config-file, etcd ignores {settings}");
            tally.add_problem(problem.with_value("settings", ignored));
        }
    });
    tally.into_outcome()
}

/// Keys that work only as JVM options, and the consequence.
const IGNORED_KEYS: [(&str, &str); 2] = [
    ("jute.maxbuffer", "the size limit does not change"),
    ("readonlymode.enabled", "read-only mode stays off"),
];

/// Settings that must be the same: critical if a difference can stop a server.
const SHARED_SETTINGS: [(&str, Severity); 5] = [
    ("jute.maxbuffer", Severity::Critical),
    ("tickTime", Severity::Warning),
    ("initLimit", Severity::Warning),
    ("syncLimit", Severity::Warning),
    ("reconfigEnabled", Severity::Critical),
];

fn judge(zookeeper: &ZookeeperFacts, _: &CommonFacts, _: &Policy) -> Outcome {
    let outcome = each_server_with_settings(zookeeper, Severity::Critical, |member, tally| {
        let properties = member.settings.properties.known();
        let file = member.settings.file.known();
        if properties.is_none() && file.is_none() {
            let at_worst = missing_settings_severity(member, Severity::Critical);
            tally.need("its settings", &member.settings.properties, at_worst);
            return;
        }
        for (key, consequence) in IGNORED_KEYS {
            // In zoo.cfg it becomes zookeeper.KEY, which ZooKeeper does not read; as a JVM option it has no prefix.
            let property = format!("zookeeper.{key}");
            if file.is_some_and(|map| map.contains_key(key))
                || properties.is_some_and(|map| map.contains_key(&property))
            {
                let message = "{key} in zoo.cfg (or as -Dzookeeper.{key}) has no effect: {consequence}";
                let problem = Problem::new(Severity::Warning, message).with_value("key", key);
                tally.add_problem(problem.with_value("consequence", consequence));
            }
        }
        let retained = file.and_then(|map| map.get("autopurge.snapRetainCount")?.trim().parse::<u64>().ok());
        if retained.is_some_and(|count| count < 3) {
            let message = "autopurge.snapRetainCount below 3 has no effect: ZooKeeper keeps 3 snapshots";
            tally.add_problem(Problem::new(Severity::Info, message));
        }
    });
    let quorum_rules = find_quorum_rule_difference(zookeeper).into_iter();
    quorum_rules.chain(find_setting_differences(zookeeper)).fold(outcome, Outcome::with_problem)
}

/// Settings that differ between the servers.
fn find_setting_differences(zookeeper: &ZookeeperFacts) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (key, severity) in SHARED_SETTINGS {
        let mut values: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for member in zookeeper.responding_members() {
            if let Observed::Known(value) = effective_value(member, key) {
                values.entry(value).or_default().push(member.label());
            }
        }
        if values.len() > 1 {
            let problem = Problem::new(severity, "{key} differs between the servers: {values}");
            let problem = problem.with_value("key", key).with_value("values", describe_values(&values));
            problems.push(problem.with_remedy(Fix::changing_members(
                "Set the same value on every server, and restart the changed servers one at a time.",
            )));
        }
    }
    problems
}

/// Such as `2000 on n1, n2`, one for each value.
fn describe_values(values: &BTreeMap<String, Vec<String>>) -> Vec<String> {
    values.iter().map(|(value, members)| format!("{value} on {}", members.join(", "))).collect()
}

/// Groups and weights of the member lists: they define what counts as a quorum.
fn find_quorum_rule_difference(zookeeper: &ZookeeperFacts) -> Option<Problem> {
    let mut rules: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for member in zookeeper.responding_members() {
        // An AdminServer's view has neither a version nor groups.
        if let Some(list) = member.config.known().filter(|list| list.version.is_some()) {
            rules.entry(describe_quorum_rule(list)).or_default().push(member.label());
        }
    }
    if rules.len() < 2 {
        return None;
    }
    let problem = Problem::new(Severity::Critical, "the servers use different quorum rules: {rules}");
    Some(problem.with_value("rules", describe_values(&rules)).with_remedy(
        Fix::changing_members("Set the same group.N and weight.N lines on every server, and restart the changed servers one at a time."),
    ))
}

fn describe_quorum_rule(list: &ZookeeperConfig) -> String {
    let group = |(id, ids): (&String, &Vec<String>)| {
        let mut ids = ids.clone();
        ids.sort();
        format!("group.{id}={}", ids.join(":"))
    };
    let weights = list.weights.iter().filter(|(_, weight)| **weight != 1);
    let weights = weights.map(|(id, weight)| format!("weight.{id}={weight}"));
    let rule: Vec<String> = list.groups.iter().map(group).chain(weights).collect();
    if rule.is_empty() { "a majority".to_owned() } else { rule.join(" ") }
}

fn effective_value(member: &crate::facts::ZookeeperMember, key: &str) -> Observed<String> {
    let settings = &member.settings;
    if key == "jute.maxbuffer" {
        return settings.properties.map(|map| map.get(key).cloned().unwrap_or_else(|| "the default".into()));
    }
    let written = settings.file.map(|map| map.get(key).cloned().unwrap_or_else(|| "the default".into()));
    match settings.running.known().and_then(|map| map.get(key)) {
        Some(value) => Observed::Known(value.clone()),
        None => written,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, zookeeper_ensemble};

    #[test]
    fn ignored_and_different_settings_are_reported() {
        assert_problems(&CHECK, &zookeeper_ensemble(3), &[]);
        let mut sample = zookeeper_ensemble(3);
        sample.set_file_setting("n1", "jute.maxbuffer", Some("4194304"));
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
        let mut sample = zookeeper_ensemble(3);
        sample.set_property("n1", "zookeeper.jute.maxbuffer", Some("4194304"));
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
        let mut sample = zookeeper_ensemble(3);
        sample.set_property("n2", "jute.maxbuffer", Some("4194304"));
        assert_problems(&CHECK, &sample, &[Severity::Critical]);
        let mut sample = zookeeper_ensemble(3);
        sample.zookeeper_member_mut("n2").config = sample.zookeeper_member_mut("n2").config.map(|list| {
            let mut list = list.clone();
            list.groups.insert("1".into(), vec!["1".into(), "2".into(), "3".into()]);
            list
        });
        assert_problems(&CHECK, &sample, &[Severity::Critical]);
        let mut sample = zookeeper_ensemble(3);
        sample.set_file_setting("n3", "syncLimit", Some("2"));
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
    }
}
