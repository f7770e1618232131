use super::judge_activity;
use crate::facts::Facts;
use crate::facts::activity::{Activity, Topic};
use crate::facts::{EtcdVars, Member, NativeFacts, Observed, ZookeeperSettings};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity};
use crate::policy::Policy;
use crate::quote::secrets::show_setting;
use std::collections::{BTreeMap, BTreeSet};

/// How the names end of settings that each member has for itself, in lower case and without a last `s`.
const INDIVIDUAL_ENDS: [&str; 14] = [
    "name", "id", "port", "portlan", "portwan", "url", "addre", "dir", "file", "dirsize", "logsize",
    "command", "version", "peertype",
];

pub(super) const CHECK: Check = Check {
    slug: "settings-drift",
    family: Family::Activity,
    question: "Do all members have the same settings?",
    why: "With other settings on one member, a fault comes and goes with the member that a client reaches, or with \
          the leader.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "etcd: the arguments in /debug/vars",
        "ZooKeeper: zoo.cfg and the system properties",
        "Consul: DebugConfig of /v1/agent/self",
    ],
    rules: &[Rule::Whole {
        judge,
        remedy: Remedy {
            vault: Remedy::NO_RULE,
            ..Remedy::same(Fix::new("Give all members the same value, unless the difference is intended."))
        },
    }],
};

fn judge(facts: &Facts, _: &Policy) -> Outcome {
    judge_activity(facts, &[Topic::Settings], |activity, tally| {
        let members = list_settings(facts, activity);
        let is_compared =
            |name: &String| members.iter().any(|(own, settings)| own == name && !settings.is_empty());
        let is_unread = |name: &String| {
            activity
                .unread
                .iter()
                .any(|unread| (unread.topic, unread.member.as_ref()) == (Topic::Settings, Some(name)))
        };
        for name in
            facts.common.reachable_members().map(Member::label).filter(|_| facts.common.members.len() > 1)
        {
            if !is_compared(&name) && !is_unread(&name) {
                tally.add_gap_on(
                    name,
                    "its settings: they are in a file or an environment that was not read",
                    Severity::Info,
                );
            }
        }
        let names: BTreeSet<&String> = members.iter().flat_map(|(_, settings)| settings.keys()).collect();
        for name in names.into_iter().filter(|name| !is_individual(name)) {
            let mut by_value = BTreeMap::<Option<&str>, Vec<&str>>::new();
            for (member, settings) in &members {
                by_value.entry(settings.get(name).map(String::as_str)).or_default().push(member);
            }
            let mut groups = Vec::from_iter(by_value);
            groups.sort_by_key(|(value, members)| (members.len(), value.is_none()));
            let is_place =
                groups.iter().any(|(value, _)| value.is_some_and(|value| value.contains(['/', ':'])));
            if groups.len() > 1 && !is_place {
                let values: Vec<String> = groups
                    .iter()
                    .map(|(value, members)| {
                        let value = value.map_or("not given", |value| show_setting(name, value));
                        format!("{value} on {}", members.join(" and "))
                    })
                    .collect();
                let problem = Problem::new(Severity::Info, "{setting} differs: {values}")
                    .with_value("setting", name.as_str());
                tally.add_problem(problem.with_value("values", values));
            }
        }
    })
}

fn is_individual(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let last_part = name.trim_end_matches('s');
    INDIVIDUAL_ENDS.iter().any(|end| last_part.ends_with(end))
        || name.starts_with("server.")
        || name.starts_with("initial-cluster")
}

type Settings = BTreeMap<String, String>;

/// Lists only the members whose settings were read in the same way.
fn list_settings(facts: &Facts, activity: &Activity) -> Vec<(String, Settings)> {
    match &facts.native {
        NativeFacts::Etcd(etcd) => {
            let members = etcd
                .responding_members(&facts.common)
                .filter_map(|(member, _)| Some((member.label(), member.vars.known()?)));
            let members: Vec<_> = members.filter(|(_, vars)| vars.config_file().is_none()).collect();
            let has_variables = members.iter().all(|(_, vars)| vars.environment.known().is_some());
            members.into_iter().map(|(name, vars)| (name, list_flags(vars, has_variables))).collect()
        }
        NativeFacts::Zookeeper(zookeeper) => {
            let sources: [fn(&ZookeeperSettings) -> &Observed<Settings>; 3] =
                [|own| &own.file, |own| &own.properties, |own| &own.running];
            let servers = || zookeeper.serving_members().map(|(server, _)| server);
            let shared: Vec<_> = sources
                .iter()
                .filter(|source| servers().all(|server| source(&server.settings).known().is_some()))
                .collect();
            let join = |own| {
                shared.iter().filter_map(|source| source(own).known()).flat_map(Settings::clone).collect()
            };
            servers().map(|server| (server.label(), join(&server.settings))).collect()
        }
        NativeFacts::Consul(_) | NativeFacts::Vault(_) => {
            let known = activity.members.iter().filter(|member| !member.settings.is_empty());
            known.map(|member| (member.name.clone(), member.settings.clone())).collect()
        }
    }
}

fn list_flags(vars: &EtcdVars, with_variables: bool) -> Settings {
    let words = vars.cmdline.iter().skip(1).filter(|word| word.starts_with('-'));
    let flags = words.filter_map(|word| word.trim_start_matches('-').split('=').next());
    let variables = vars.environment.known().filter(|_| with_variables).into_iter().flat_map(BTreeMap::keys);
    flags
        .chain(variables.map(String::as_str))
        .filter_map(|name| Some((name.to_owned(), vars.flag_value(name)?.to_owned())))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::etcd_cluster;

    #[test]
    fn a_value_is_printed_only_if_an_archive_would_have_it() {
        let mut sample = etcd_cluster(3);
        sample.vars_mut("n1").cmdline.extend(["--plugin-key=hunter2", "--max-wals=7"].map(str::to_owned));
        let activity = serde_json::json!({ "began_at": sample.0.taken_at, "window_ms": 10_000 });
        sample.0.common.activity = Some(serde_json::from_value(activity).expect("valid"));
        let Outcome::Judged { problems, .. } = sample.run_check(&CHECK) else { unreachable!("they differ") };
        let expected = [
            "max-wals differs: 7 on n1, not given on n2 and n3",
            "plugin-key differs: REDACTED on n1, not given on n2 and n3",
        ];
        assert_eq!(problems.iter().map(Problem::sentence).collect::<Vec<_>>(), expected);
    }
}
