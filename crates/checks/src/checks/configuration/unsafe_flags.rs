mod consul;
mod zookeeper;

use super::need_settings;
use crate::facts::{CommonFacts, EtcdFacts, EtcdVars, etcd_variable};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Prohibition, Rule, Severity, Tally, each_member};
use crate::policy::Policy;
use std::collections::BTreeMap;

pub(in crate::checks) const CHECK: Check = Check {
    slug: "unsafe-flags",
    family: Family::Configuration,
    question: "Do all members run without unsafe flags?",
    why: "Flags for recovery, tests or debugging often stay in unit files and manifests by mistake. They cause damage \
          at the next restart.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "ZooKeeper zookeeperAdmin.md, \"Unsafe Options\"",
        "https://developer.hashicorp.com/consul/docs/security/security-models/core",
        "https://etcd.io/docs/v3.6/op-guide/configuration/#unsafe-flags",
        "https://etcd.io/docs/v3.6/tuning/#time-parameters",
        "etcd server/etcdserver/api/etcdhttp/debug.go: /debug/vars publishes the arguments",
    ],
    rules: &[
        Rule::Etcd {
            judge,
            remedy: Fix::changing_members(
                "Remove the flag from the unit file or manifest, and restart the members one at a time (`quorate restart`).",
            ),
        },
        Rule::Zookeeper {
            judge: zookeeper::judge,
            remedy: Fix::changing_members(
                "Remove the setting from zoo.cfg (or from the JVM options) and restart the servers one at a time (`quorate restart`).",
            ),
        },
        Rule::Consul {
            judge: consul::judge,
            remedy: Fix::changing_members(
                "Remove the setting from the configuration of every server, and restart the servers one at a \
                     time.",
            ),
        },
    ],
};

/// A flag that is wrong at a certain value.
struct UnsafeFlag {
    name: &'static str,
    wrong: UnsafeValue,
    severity: Severity,
    because: &'static str,
    /// Whether the harm comes with the next start.
    spoils_restart: bool,
    /// Where it is not enough, or not safe, to remove the flag.
    remedy: Option<Fix>,
}

/// Which value is wrong.
enum UnsafeValue {
    Set,
    Unset,
    Is(&'static str),
}

const fn unsafe_flag(
    name: &'static str,
    wrong: UnsafeValue,
    severity: Severity,
    because: &'static str,
) -> UnsafeFlag {
    UnsafeFlag { name, wrong, severity, because, spoils_restart: false, remedy: None }
}

const LEAVE_V2: Fix = Fix::changing_members(
    "Keep the flag while clients use the v2 API: without it they get 404, and their keys stay. First \
                        move these clients and their keys to the v3 API, and delete the v2 keys. Then remove the flag. \
                        Before the upgrade, check the data of each member: `quorate check --snapshot DATA_DIR --only \
                        upgrade-gate`.",
);

/// These rules apply only to flags that were given: a default is never a finding.
const UNSAFE_FLAGS: &[UnsafeFlag] = &[
    UnsafeFlag {
        spoils_restart: true,
        ..unsafe_flag(
            "force-new-cluster",
            UnsafeValue::Set,
            Severity::Critical,
            "at its next restart the member removes all other members and continues alone",
        )
    },
    unsafe_flag(
        "unsafe-no-fsync",
        UnsafeValue::Set,
        Severity::Critical,
        "writes are acknowledged before they are on disk: a power failure loses them",
    ),
    unsafe_flag(
        "strict-reconfig-check",
        UnsafeValue::Unset,
        Severity::Critical,
        "etcd accepts membership changes that lose the quorum",
    ),
    unsafe_flag(
        "pre-vote",
        UnsafeValue::Unset,
        Severity::Warning,
        "a member that reconnects after a network partition forces an election",
    ),
    unsafe_flag(
        "host-whitelist",
        UnsafeValue::Is("*"),
        Severity::Warning,
        "any web page can reach the client port by DNS rebinding",
    ),
    unsafe_flag(
        "cors",
        UnsafeValue::Is("*"),
        Severity::Warning,
        "any web page can send requests to the client port",
    ),
    unsafe_flag(
        "log-level",
        UnsafeValue::Is("debug"),
        Severity::Warning,
        "it slows the server down and writes keys and requests to the log",
    ),
    unsafe_flag(
        "debug",
        UnsafeValue::Set,
        Severity::Warning,
        "it slows the server down and writes keys and requests to the log",
    ),
    UnsafeFlag {
        remedy: Some(LEAVE_V2),
        ..unsafe_flag(
            "enable-v2",
            UnsafeValue::Set,
            Severity::Warning,
            "the upgrade to 3.6 fails if there is v2 data, because 3.6 has no v2 store",
        )
    },
];

fn judge(etcd: &EtcdFacts, common: &CommonFacts, _: &Policy) -> Outcome {
    let mut arguments: Vec<(String, &EtcdVars)> = Vec::new();
    let members = etcd.responding_members(common);
    let mut tally = each_member(members, Severity::Critical, |(member, _), tally| {
        // Not critical, although a critical flag may hide there: a config file is a normal way to run etcd, and a CI
        // gate that always reports "unknown" for such a cluster would be turned off.
        let vars = need_settings(member, Severity::Warning, Severity::Critical, tally);
        arguments.extend(vars.map(|vars| (member.label(), vars)));
    });
    UNSAFE_FLAGS.iter().for_each(|flag| report_unsafe_flag(flag, &arguments, &mut tally));
    // A default is in force only where no setting is hidden.
    arguments.retain(|(_, vars)| vars.unread_settings().is_none());
    check_equal_timeouts("election-timeout", "1000", &arguments, &mut tally);
    check_equal_timeouts("heartbeat-interval", "100", &arguments, &mut tally);
    let unchecked = arguments.iter().filter(|(_, vars)| !has_corruption_check(vars));
    let unchecked: Vec<String> = unchecked.map(|(member, _)| member.clone()).collect();
    if !unchecked.is_empty() {
        tally.add_problem(missing_corruption_check(unchecked));
    }
    let founders = arguments.iter().filter(|(_, vars)| common.members.len() > 1 && lists_only_itself(vars));
    founders.for_each(|(member, _)| tally.add_problem(describe_founder(member)));
    tally.add_evidence("members_read", arguments.len());
    tally.into_outcome()
}

/// One problem for each value, because a flag is usually the same on all members.
fn report_unsafe_flag(unsafe_flag: &UnsafeFlag, arguments: &[(String, &EtcdVars)], tally: &mut Tally) {
    let name = unsafe_flag.name;
    let mut members: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (member, vars) in arguments {
        let value = vars.flag_value(name).filter(|value| unsafe_flag.wrong.matches(value));
        let Some(value) = value else { continue };
        let flag = match vars.argument(name) {
            Some(_) if is_true(value) => format!("--{name}"),
            Some(_) => format!("--{name}={value}"),
            None => format!("{}={value}", etcd_variable(name)),
        };
        members.entry(flag).or_default().push(member.clone());
    }
    for (flag, members) in members {
        let problem = Problem::new(unsafe_flag.severity, "started with {flag}: {because}")
            .with_value("flag", flag)
            .with_value("because", unsafe_flag.because)
            .with_prohibitions(unsafe_flag.spoils_restart.then_some(Prohibition::Restart))
            .on_member(members.join(", "));
        tally.add_problem(Problem { remedy: unsafe_flag.remedy, ..problem });
    }
}

impl UnsafeValue {
    fn matches(&self, value: &str) -> bool {
        match self {
            UnsafeValue::Set => is_true(value),
            UnsafeValue::Unset => is_false(value),
            UnsafeValue::Is(wrong) => value.split(',').any(|part| part.trim() == *wrong),
        }
    }
}

/// Accepts the values that Go's `strconv.ParseBool` reads as true.
fn is_true(value: &str) -> bool {
    matches!(value, "1" | "t" | "T" | "true" | "TRUE" | "True")
}

fn is_false(value: &str) -> bool {
    matches!(value, "0" | "f" | "F" | "false" | "FALSE" | "False")
}

/// Members with different timeouts cause unnecessary elections.
fn check_equal_timeouts(
    flag: &'static str,
    default: &str,
    arguments: &[(String, &EtcdVars)],
    tally: &mut Tally,
) {
    let values: Vec<(&String, &str)> =
        arguments.iter().map(|(member, vars)| (member, vars.flag_value(flag).unwrap_or(default))).collect();
    if values.windows(2).any(|pair| pair[0].1 != pair[1].1) {
        let each: Vec<String> = values.iter().map(|(member, value)| format!("{member} {value} ms")).collect();
        let problem = Problem::new(Severity::Warning, "--{flag} differs between members: {each}");
        tally.add_problem(problem.with_value("flag", flag).with_value("each", each).with_remedy(
            Fix::changing_members(
                "Start all members with the same --election-timeout and --heartbeat-interval.",
            ),
        ));
    }
}

fn lists_only_itself(vars: &EtcdVars) -> bool {
    vars.flag_value("initial-cluster").is_some_and(|members| !members.contains(','))
        && vars.flag_value("initial-cluster-state") != Some("existing")
}

/// Information only: kubeadm starts every first node so, and it does no harm while the member has its data.
fn describe_founder(member: &str) -> Problem {
    Problem::new(Severity::Info, "its --initial-cluster lists only itself: without its data, it would start an empty cluster of its own")
        .on_member(member)
        .with_remedy(Fix::changing_members("Never empty its data directory by hand: use `quorate \
             member replace`. Or add --initial-cluster-state=existing."))
}

/// 3.4 and 3.5 have a flag, 3.6 has a feature gate and the old flag.
fn has_corruption_check(vars: &EtcdVars) -> bool {
    let gates = vars.flag_value("feature-gates").unwrap_or_default().split(',');
    vars.flag_value("experimental-initial-corrupt-check").is_some_and(is_true)
        || gates
            .filter_map(|gate| gate.split_once('='))
            .any(|(name, value)| name.trim() == "InitialCorruptCheck" && is_true(value))
}

/// Information only: it is the default of every version, and costs start-up time.
fn missing_corruption_check(members: Vec<String>) -> Problem {
    Problem::new(Severity::Info, "{members} do not compare their data with the other members at startup")
        .with_value("members", members)
        .with_remedy(Fix::new(
            "Consider --feature-gates=InitialCorruptCheck=true (3.6 and later) or \
             --experimental-initial-corrupt-check=true (3.4, 3.5).",
        ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, etcd_cluster};
    use crate::facts::Observed;

    /// All members with corruption checks, and `n2` with more flags.
    fn with_flags(flags: &[&str]) -> TestFacts {
        let mut sample = etcd_cluster(3);
        for name in ["n1", "n2", "n3"] {
            sample.vars_mut(name).cmdline.push("--feature-gates=InitialCorruptCheck=true".into());
        }
        sample.vars_mut("n2").cmdline.extend(flags.iter().map(|f| (*f).to_owned()));
        sample
    }

    fn row(sample: &TestFacts, expected: &[Severity]) {
        crate::checks::testing::assert_problems(&CHECK, sample, expected);
    }

    fn undecided(sample: &TestFacts, at_worst: Severity) {
        crate::checks::testing::assert_unknown(&CHECK, sample, at_worst);
    }

    #[test]
    fn each_unsafe_value_is_reported() {
        use Severity::{Critical, Warning};
        row(&with_flags(&[]), &[]);
        row(&with_flags(&["--force-new-cluster"]), &[Critical]);
        row(&with_flags(&["--force-new-cluster=true", "--unsafe-no-fsync"]), &[Critical, Critical]);
        row(&with_flags(&["--strict-reconfig-check=false"]), &[Critical]);
        row(&with_flags(&["--pre-vote=false"]), &[Warning]);
        row(&with_flags(&["--host-whitelist", "*"]), &[Warning]);
        row(&with_flags(&["--cors=https://a.example,*"]), &[Warning]);
        row(&with_flags(&["--log-level=debug"]), &[Warning]);
        row(&with_flags(&["--enable-v2"]), &[Warning]);
        row(&with_flags(&["--election-timeout=5000"]), &[Warning]);
    }

    #[test]
    fn harmless_values_are_not() {
        row(&with_flags(&["--force-new-cluster=false", "--unsafe-no-fsync=0", "--enable-v2=false"]), &[]);
        row(&with_flags(&["--strict-reconfig-check", "--pre-vote=true", "--initial-cluster-state=new"]), &[]);
        row(
            &with_flags(&["--host-whitelist=a.example", "--cors=https://a.example", "--log-level=info"]),
            &[],
        );
        row(&with_flags(&["--election-timeout=1000", "--heartbeat-interval", "100"]), &[]);
    }

    #[test]
    fn unchecked_corruption_is_only_information() {
        row(&etcd_cluster(3), &[Severity::Info]);
    }

    #[test]
    fn settings_elsewhere_are_unknown() {
        let mut file = with_flags(&[]);
        file.vars_mut("n2").cmdline = vec!["etcd".into(), "--config-file".into(), "/etc/etcd.yaml".into()];
        undecided(&file, Severity::Warning);
        let mut environment = with_flags(&[]);
        environment.vars_mut("n2").cmdline = vec!["/usr/bin/etcd".into()];
        environment.vars_mut("n2").environment = Observed::unknown("it is on another machine");
        undecided(&environment, Severity::Warning);
        // Beside ordinary flags, a variable that cannot be read is not unset either.
        let mut partly = with_flags(&[]);
        partly.vars_mut("n2").environment = Observed::unknown("it is on another machine");
        undecided(&partly, Severity::Info);
    }

    #[test]
    fn variables_count_where_no_flag_is_set() {
        let with_variable = |flags: &[&str]| {
            let mut sample = with_flags(flags);
            let variables = [("force-new-cluster".to_owned(), "true".to_owned())];
            sample.vars_mut("n2").environment = Observed::Known(variables.into());
            sample
        };
        row(&with_variable(&[]), &[Severity::Critical]);
        row(&with_variable(&["--force-new-cluster=false"]), &[]);
        undecided(&with_variable(&["--config-file=/etc/etcd.yaml"]), Severity::Warning);
        let Outcome::Judged { problems, .. } = with_variable(&[]).run_check(&CHECK) else {
            unreachable!("found")
        };
        assert!(problems[0].sentence().contains("ETCD_FORCE_NEW_CLUSTER=true"), "{}", problems[0].sentence());
    }

    #[test]
    fn unread_arguments_are_a_gap_but_dead_members_are_not() {
        let mut unread = with_flags(&[]);
        unread.etcd_member_mut("n2").vars = Observed::unknown("HTTP status 404");
        undecided(&unread, Severity::Critical);
        row(&with_flags(&["--force-new-cluster"]).stop_member("n2"), &[]);
        undecided(&etcd_cluster(1).stop_member("n1"), Severity::Critical);
    }

    #[test]
    fn clients_of_the_v2_api_move_before_its_flag_is_removed() {
        let Outcome::Judged { problems, .. } = with_flags(&["--enable-v2"]).run_check(&CHECK) else {
            unreachable!("found")
        };
        let remedy = problems[0].remedy.expect("a remedy");
        assert!(
            remedy.text.starts_with("Keep the flag while clients") && remedy.text.contains("upgrade-gate"),
            "{remedy:?}"
        );
    }
}
