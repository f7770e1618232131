use crate::facts::{CommonFacts, EtcdFacts, EtcdMember, EtcdStatus, Observed, Reason};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Value};
use crate::policy::{Limit, Policy, Threshold};

const BACKLOG_WARN: Threshold = Threshold {
    key: "uncompacted_revisions_warn",
    default: Limit::Count(100_000.0),
    source: "our own: a small cluster takes weeks to reach it, a busy one an hour",
};

/// A compaction this recent proves that compaction works: by etcd itself or by an external job.
const RECENT_SECONDS: f64 = 86_400.0;

/// The apiserver compacts every five minutes (--etcd-compaction-interval); two missed rounds are a fault.
const RECENT_SECONDS_KUBERNETES: f64 = 600.0;

pub(super) const CHECK: Check = Check {
    slug: "compaction",
    family: Family::Disk,
    question: "Is old history compacted?",
    why: "etcd keeps every revision until it is compacted, and compaction is off by default. Without it, the file \
          grows with every write until it reaches the quota.",
    runbook: Some("nospace"),
    thresholds: &[BACKLOG_WARN],
    sources: &[
        "https://etcd.io/docs/v3.6/op-guide/maintenance/#auto-compaction",
        "kubernetes staging/src/k8s.io/apiserver/pkg/storage/etcd3/compact.go",
    ],
    rules: &[Rule::Etcd {
        judge,
        remedy: Fix::changing_members(
            "Start all members with --auto-compaction-mode=periodic --auto-compaction-retention=1h. In \
                 Kubernetes the apiserver compacts: check its log and its --etcd-compaction-interval.",
        ),
    }],
};

/// Compaction goes through the log, so the cluster has one history, on every member.
fn judge(etcd: &EtcdFacts, common: &CommonFacts, policy: &Policy) -> Outcome {
    let histories: Vec<Observed<History>> =
        etcd.responding_members(common).map(|(member, status)| uncompacted_history(member, status)).collect();
    let known = || histories.iter().filter_map(Observed::known);
    let Some(backlog) = known().map(|history| history.revisions).min() else {
        let missing = match histories.first().and_then(Observed::reason) {
            Some(why) => Reason::about("the compacted revision", why),
            None => Reason::nobody_to_ask("no member answered"),
        };
        return Outcome::unknown(missing, Severity::Warning);
    };
    let kubernetes = etcd.kubernetes.known().is_some_and(|k| k.prefix.is_some());
    let recent = if kubernetes { RECENT_SECONDS_KUBERNETES } else { RECENT_SECONDS };
    let compacts = known().any(|history| history.compacted_seconds_ago.is_some_and(|age| age <= recent));
    let clear = Outcome::Clear(vec![("uncompacted_revisions", Value::from(backlog))]);
    if backlog as f64 <= policy.value(&BACKLOG_WARN) || compacts {
        return clear;
    }
    let message = if kubernetes {
        "{revisions} revisions are not compacted, and the Kubernetes apiserver has not compacted for more than {recent}"
    } else {
        match compacts_automatically(etcd, common) {
            Observed::Known(true) => return clear,
            Observed::Known(false) => {
                "{revisions} revisions are not compacted: no member was started with --auto-compaction-retention, and \
                 there was no other compaction in the last 24 h"
            }
            Observed::Unknown(why) => {
                let missing = "revisions are not compacted; whether automatic compaction is on";
                return Outcome::unknown(
                    Reason::about(format!("{backlog} {missing}"), why),
                    Severity::Warning,
                );
            }
        }
    };
    let problem = Problem::new(Severity::Warning, message).with_value("revisions", backlog);
    Outcome::from_problem(if kubernetes {
        problem.with_value("recent", Value::Seconds(recent))
    } else {
        problem
    })
}

/// The history that a member keeps.
struct History {
    /// Revisions since the last compaction.
    revisions: u64,
    /// Age of that compaction, if this version reports it (3.5 and later).
    compacted_seconds_ago: Option<f64>,
}

fn uncompacted_history(member: &EtcdMember, status: &EtcdStatus) -> Observed<History> {
    member.metrics.and_then(|metrics| {
        let Some(compacted) = metrics.compact_revision else {
            return Observed::unknown("this server publishes no such metric");
        };
        let now = metrics.read_at.as_millisecond() as f64 / 1000.0;
        Observed::Known(History {
            // The server counts -1 before the first compaction.
            revisions: status.revision.saturating_sub(compacted.max(0.0) as u64),
            compacted_seconds_ago: metrics.compacted_at_seconds.map(|at| now - at),
        })
    })
}

/// Whether any member was started with automatic compaction: only the leader's compactor runs, but any member can
/// become leader.
fn compacts_automatically(etcd: &EtcdFacts, common: &CommonFacts) -> Observed<bool> {
    let mut unseen = None;
    for (member, _) in etcd.responding_members(common) {
        let vars = match &member.vars {
            Observed::Known(vars) => vars,
            Observed::Unknown(why) => {
                unseen = Some(Reason::about("the start arguments", why));
                continue;
            }
        };
        match vars.flag_value("auto-compaction-retention") {
            Some(retention) if !is_zero_retention(retention) => return Observed::Known(true),
            Some(_) => {}
            None => unseen = vars.unread_settings().or(unseen),
        }
    }
    unseen.map_or(Observed::Known(false), Observed::unknown)
}

/// `0`, `0s`, `0h`: off.
fn is_zero_retention(retention: &str) -> bool {
    !retention.chars().any(|c| c.is_ascii_digit() && c != '0')
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, etcd_cluster};
    use crate::facts::KubernetesStore;

    /// A history of 200 000 revisions, last compacted ten days ago, without automatic compaction.
    fn uncompacted_cluster() -> TestFacts {
        let mut sample = etcd_cluster(3);
        for name in ["n1", "n2", "n3"] {
            sample.status_mut(name).revision = 200_900;
            let metrics = sample.metrics_mut(name);
            metrics.read_at = "2026-11-24T12:00:00Z".parse().expect("a valid time");
            metrics.compacted_at_seconds = Some(1_794_600_000.0);
            sample.vars_mut(name).cmdline = vec!["etcd".into(), "--auto-compaction-retention=0".into()];
        }
        sample
    }

    #[test]
    fn warns_about_a_large_history_without_compaction() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &uncompacted_cluster(), &[Severity::Warning]);
        let mut small = uncompacted_cluster();
        ["n1", "n2", "n3"].iter().for_each(|n| small.status_mut(n).revision = 100_000);
        assert_problems(&CHECK, &small, &[]);
        let mut on = uncompacted_cluster();
        on.vars_mut("n2").cmdline = vec!["etcd".into(), "--auto-compaction-retention".into(), "8".into()];
        assert_problems(&CHECK, &on, &[]);
        let mut by_a_job = uncompacted_cluster();
        by_a_job.metrics_mut("n3").compacted_at_seconds = Some(1_795_520_000.0);
        assert_problems(&CHECK, &by_a_job, &[]);
    }

    #[test]
    fn under_kubernetes_only_a_recent_compaction_counts() {
        let mut kubernetes = uncompacted_cluster();
        kubernetes.etcd_facts_mut().kubernetes =
            Observed::Known(KubernetesStore { prefix: Some("/registry/".into()), ..Default::default() });
        assert_problems(&CHECK, &kubernetes, &[Severity::Warning]);
        kubernetes.metrics_mut("n1").compacted_at_seconds = Some(1_795_520_000.0);
        assert_problems(&CHECK, &kubernetes, &[Severity::Warning]);
        kubernetes.metrics_mut("n1").compacted_at_seconds = Some(1_795_521_500.0);
        assert_problems(&CHECK, &kubernetes, &[]);
    }

    #[test]
    fn a_config_file_hides_the_setting() {
        let mut hidden = uncompacted_cluster();
        for name in ["n1", "n2", "n3"] {
            hidden.vars_mut(name).cmdline = vec!["etcd".into(), "--config-file=/etc/etcd.yaml".into()];
        }
        assert_unknown(&CHECK, &hidden, Severity::Warning);
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Warning);
    }
}
