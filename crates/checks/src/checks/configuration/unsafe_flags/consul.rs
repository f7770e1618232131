//! unsafe-flags for Consul: settings that its agents report.

use crate::checks::consul_helpers::listens_on_loopback_only;
use crate::facts::{CommonFacts, ConsulFacts, ConsulSettings, KnownChart, Member, Workload};
use crate::finding::{Fix, Outcome, Problem, Prohibition, Severity, Tally, each_member};
use crate::policy::Policy;
use std::collections::BTreeMap;

/// A setting that is dangerous for the data, the quorum or the machine.
struct UnsafeSetting {
    message: &'static str,
    /// Severity if other machines can write over the API, and if only the machine itself can.
    severity: (Severity, Severity),
    wrong: fn(&ConsulSettings) -> bool,
    /// Whether the harm comes with the next start.
    spoils_restart: bool,
    remedy: Fix,
    /// The chart that relies on it.
    intended_in: Option<KnownChart>,
}

const SET_BY_CHART: Fix =
    Fix::changing_members("The chart sets it for its rollouts. Keep it, and stop only one pod at a time.");

const UNSAFE_SETTINGS: &[UnsafeSetting] = &[
    UnsafeSetting {
        message: "it runs in development mode: it writes nothing to disk, and a restart loses all data",
        severity: (Severity::Critical, Severity::Critical),
        wrong: |s| s.dev_mode,
        spoils_restart: true,
        intended_in: None,
        remedy: Fix::changing_members("Start it without -dev, with a data_dir."),
    },
    UnsafeSetting {
        message: "enable_script_checks is on: anyone who can register a service over the API can run commands on this \
               machine",
        severity: (Severity::Critical, Severity::Warning),
        wrong: |s| s.remote_script_checks,
        spoils_restart: false,
        intended_in: None,
        remedy: Fix::changing_members(
            "Replace enable_script_checks with enable_local_script_checks, or remove it.",
        ),
    },
    UnsafeSetting {
        message: "enable_local_script_checks is on while ACLs are off",
        severity: (Severity::Warning, Severity::Info),
        wrong: |s| s.local_script_checks && !s.remote_script_checks && s.acls_enabled == Some(false),
        spoils_restart: false,
        intended_in: None,
        remedy: Fix::changing_members("Turn on ACLs, or remove enable_local_script_checks."),
    },
    UnsafeSetting {
        message: "`consul exec` is enabled (disable_remote_exec = false): anyone who can write keys under _rexec can run \
               commands on every machine",
        severity: (Severity::Critical, Severity::Warning),
        wrong: |s| !s.remote_exec_disabled,
        spoils_restart: false,
        intended_in: None,
        remedy: Fix::changing_members("Remove disable_remote_exec = false from its configuration."),
    },
    UnsafeSetting {
        message: "allow_write_http_from contains all addresses: the setting does not restrict writes over HTTP",
        severity: (Severity::Warning, Severity::Info),
        wrong: |s| s.allow_write_http_from.iter().any(|network| network.ends_with("/0")),
        spoils_restart: false,
        intended_in: None,
        remedy: Fix::new(
            "Set allow_write_http_from to only the networks that need to write, for example 127.0.0.0/8.",
        ),
    },
    UnsafeSetting {
        message: "leave_on_terminate is on: every stop removes the server from the cluster, and if several servers stop \
               together, the cluster can lose quorum",
        severity: (Severity::Warning, Severity::Warning),
        wrong: |s| s.leave_on_terminate,
        spoils_restart: false,
        intended_in: Some(KnownChart::HashicorpConsul),
        remedy: Fix::new(
            "Set leave_on_terminate = false on servers, except if a Kubernetes operator replaces them one at a \
                 time.",
        ),
    },
];

pub(super) fn judge(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let mut read: Vec<(&Member, &ConsulSettings)> = Vec::new();
    let members = consul.responding_members(facts);
    let mut tally = each_member(members, Severity::Critical, |(member, native), tally| {
        let settings = tally.need("its settings", &native.settings, Severity::Critical);
        read.extend(settings.map(|settings| (member, settings)));
    });
    let chart = facts.workload.as_ref().and_then(Workload::find_chart);
    for unsafe_setting in UNSAFE_SETTINGS {
        let wrong = || read.iter().filter(|(_, settings)| (unsafe_setting.wrong)(settings));
        if wrong().next().is_none() {
            continue;
        }
        let open = wrong().any(|(member, settings)| {
            !listens_on_loopback_only(std::iter::once(*member)) && !allows_only_loopback_writes(settings)
        });
        let severity = if open { unsafe_setting.severity.0 } else { unsafe_setting.severity.1 };
        let is_intended = unsafe_setting.intended_in.is_some_and(|own| Some(own) == chart);
        let (severity, remedy) =
            if is_intended { (Severity::Info, SET_BY_CHART) } else { (severity, unsafe_setting.remedy) };
        let labels: Vec<String> = wrong().map(|(member, _)| member.label()).collect();
        let problem = Problem::new(severity, unsafe_setting.message).with_remedy(remedy);
        let problem =
            problem.with_prohibitions(unsafe_setting.spoils_restart.then_some(Prohibition::Restart));
        tally.add_problem(problem.on_member(labels.join(", ")));
    }
    check_equal_heartbeats(&read, &mut tally);
    tally.add_evidence("servers_read", read.len());
    tally.into_outcome()
}

/// Whether other machines can only read (allow_write_http_from). Consul's security model recommends this together with
/// script checks.
fn allows_only_loopback_writes(settings: &ConsulSettings) -> bool {
    let networks = &settings.allow_write_http_from;
    !networks.is_empty()
        && networks.iter().all(|network| network.starts_with("127.") || network.starts_with("::1/"))
}

/// Servers with different timeouts cause unnecessary elections.
fn check_equal_heartbeats(read: &[(&Member, &ConsulSettings)], tally: &mut Tally) {
    let mut timings: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (member, settings) in read {
        if let Some(heartbeat) = settings.heartbeat_ms {
            timings.entry(format!("{heartbeat} ms")).or_default().push(member.label());
        }
    }
    if timings.len() > 1 {
        let each: Vec<String> =
            timings.iter().map(|(time, who)| format!("{time} on {}", who.join(", "))).collect();
        let message = "the servers have different heartbeat timeouts (raft_multiplier): {each}";
        let problem = Problem::new(Severity::Warning, message).with_value("each", each);
        tally.add_problem(problem.with_remedy(Fix::changing_members(
            "Start all servers with the same performance.raft_multiplier.",
        )));
    }
}

#[cfg(test)]
mod tests {
    use super::super::CHECK;
    use crate::checks::testing::{assert_problems, assert_unknown, consul_cluster};
    use crate::facts::{ConsulSettings, Observed};
    use crate::finding::Severity;

    #[test]
    fn each_unsafe_setting_is_reported() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        type ChangeSettings = fn(&mut ConsulSettings);
        let changes: [(ChangeSettings, Severity); 6] = [
            (|s| s.dev_mode = true, Severity::Critical),
            (|s| s.remote_script_checks = true, Severity::Critical),
            (|s| (s.local_script_checks, s.acls_enabled) = (true, Some(false)), Severity::Warning),
            (|s| s.remote_exec_disabled = false, Severity::Critical),
            (|s| s.leave_on_terminate = true, Severity::Warning),
            (|s| s.heartbeat_ms = Some(5000.0), Severity::Warning),
        ];
        for (change, severity) in changes {
            let mut sample = consul_cluster(3);
            change(sample.consul_settings_mut("n2"));
            assert_problems(&CHECK, &sample, &[severity]);
        }
        let mut untold = consul_cluster(3);
        untold.consul_member_mut("n1").settings = Observed::unknown("permission-denied");
        assert_unknown(&CHECK, &untold, Severity::Critical);
    }

    #[test]
    fn severity_depends_on_allowed_http_writes() {
        let mut sample = consul_cluster(3);
        sample.consul_settings_mut("n1").remote_script_checks = true;
        sample.consul_settings_mut("n1").allow_write_http_from = vec!["127.0.0.0/8".into(), "::1/128".into()];
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
        sample.consul_settings_mut("n1").allow_write_http_from.push("10.0.0.0/8".into());
        assert_problems(&CHECK, &sample, &[Severity::Critical]);
        sample.consul_settings_mut("n1").allow_write_http_from = vec!["0.0.0.0/0".into()];
        assert_problems(&CHECK, &sample, &[Severity::Critical, Severity::Warning]);
    }

    #[test]
    fn settings_are_less_severe_on_loopback() {
        let mut sample = consul_cluster(1);
        sample.consul_settings_mut("n1").remote_script_checks = true;
        sample.member_mut("n1").listeners[0].loopback = true;
        assert_problems(&CHECK, &sample, &[Severity::Warning]);
    }
}
