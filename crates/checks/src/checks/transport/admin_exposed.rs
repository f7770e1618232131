mod zookeeper;

use super::listeners::{listeners_of_kind, severity_by_reach};
use crate::checks::consul_helpers::listens_on_loopback_only;
use crate::facts::{CommonFacts, ConsulFacts, EtcdFacts, Listener, ListenerKind, Member, Reason};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally, each_member};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "admin-exposed",
    family: Family::Transport,
    question: "Are metrics, profiling and admin pages protected?",
    why: "An http:// metrics listener needs no client certificate, even if client listeners do. With profiling on, \
          anyone who can reach it can slow the member down and read its memory layout.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "ZooKeeper AdminServer /commands",
        "Consul /v1/agent/self: UIConfig, EnableDebug, and who can reach the API",
        "etcd embed/etcd.go serveMetrics",
        "https://etcd.io/docs/v3.6/op-guide/configuration/ (--enable-pprof)",
    ],
    rules: &[
        Rule::Etcd {
            judge,
            remedy: Fix::changing_members(
                "Bind --listen-metrics-urls to loopback or to an address that only the metrics scraper can \
                     reach. Remove --enable-pprof.",
            ),
        },
        Rule::Zookeeper {
            judge: zookeeper::judge,
            remedy: Fix::new(
                "Set admin.serverAddress=127.0.0.1 or admin.enableServer=false. Set metricsProvider.httpHost to \
                     an address that only monitoring can reach.",
            ),
        },
        Rule::Consul {
            judge: judge_consul,
            remedy: Fix::new(
                "Turn on ACLs, or serve the UI and profiling only from agents that only operators can reach.",
            ),
        },
    ],
};

fn judge(etcd: &EtcdFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let tally = each_member(facts.reachable_members(), Severity::Critical, |member, tally| {
        let open: Vec<String> = listeners_of_kind(member, ListenerKind::Metrics)
            .filter(|l| l.plaintext.known() == Some(&true) && !l.loopback)
            .map(|l| l.address.clone())
            .collect();
        if !open.is_empty() {
            let message = "the metrics listener is open to anyone, without TLS";
            tally.add_problem(Problem::new(Severity::Warning, message).with_value("listeners", open));
        }
        let vars = etcd.members.iter().find(|m| m.id == member.id).and_then(|m| m.vars.known());
        match vars.map(|vars| (vars.flag_value("enable-pprof"), vars.unread_settings())) {
            Some((Some("false"), _)) | Some((None, None)) | None => {}
            Some((Some(_), _)) => check_profiling(member, tally),
            Some((None, Some(why))) => {
                tally.add_gap(Reason::about("whether profiling is on", why), Severity::Info);
            }
        }
    });
    tally.into_outcome()
}

fn check_profiling(member: &Member, tally: &mut Tally) {
    let clients = || listeners_of_kind(member, ListenerKind::Client);
    let open: Vec<&Listener> = clients().filter(|l| l.anonymous.known() == Some(&true)).collect();
    if !open.is_empty() {
        let severity = severity_by_reach(open.iter().all(|l| l.loopback));
        let addresses: Vec<String> = open.iter().map(|l| l.address.clone()).collect();
        let problem = Problem::new(severity, "profiling (/debug/pprof) is on and open to anyone");
        tally.add_problem(problem.with_value("listeners", addresses));
    }
    for listener in clients() {
        let what = format!("whether profiling on {} is open to anyone", listener.address);
        tally.need(&what, &listener.anonymous, severity_by_reach(listener.loopback));
    }
}

fn judge_consul(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let members = consul.responding_members(facts);
    let tally = each_member(members, Severity::Warning, |(member, native), tally| {
        let Some(settings) = tally.need("its settings", &native.settings, Severity::Warning) else { return };
        if listens_on_loopback_only(std::iter::once(member)) {
            return;
        }
        let open =
            settings.acls_enabled == Some(false) || settings.acl_default_policy.as_deref() == Some("allow");
        if settings.ui && open {
            let message = "the web UI is open to other machines, without access control";
            tally.add_problem(Problem::new(Severity::Warning, message).with_remedy(
                Fix::new("Turn on access control (ACLs), or serve the UI only from agents that only operators can reach."),
            ));
        }
        if settings.enable_debug {
            let severity = if open { Severity::Warning } else { Severity::Info };
            let problem = Problem::new(severity, "profiling (/debug/pprof) is on (enable_debug)");
            tally.add_problem(problem.with_remedy(Fix::new("Set enable_debug = false.")));
        }
    });
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, consul_cluster, etcd_cluster, listener};
    use crate::facts::Observed;

    #[test]
    fn an_open_metrics_listener_is_reported() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        let mut open = etcd_cluster(1);
        let mut metrics = listener("1", ListenerKind::Metrics, 2381);
        metrics.plaintext = Observed::Known(true);
        open.member_mut("n1").listeners.push(metrics);
        assert_problems(&CHECK, &open, &[Severity::Warning]);
        open.member_mut("n1").listeners[2].loopback = true;
        assert_problems(&CHECK, &open, &[]);
    }

    #[test]
    fn open_profiling_is_reported() {
        let mut profiling = etcd_cluster(1);
        profiling.vars_mut("n1").cmdline.push("--enable-pprof".into());
        assert_problems(&CHECK, &profiling, &[]);
        profiling.member_mut("n1").listeners[0].anonymous = Observed::Known(true);
        assert_problems(&CHECK, &profiling, &[Severity::Critical]);
        profiling.member_mut("n1").listeners[0].loopback = true;
        assert_problems(&CHECK, &profiling, &[Severity::Warning]);
        profiling.vars_mut("n1").cmdline.push("--enable-pprof=false".into());
        assert_problems(&CHECK, &profiling, &[]);
    }

    #[test]
    fn an_open_ui_is_reported() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        let mut ui = consul_cluster(3);
        ui.consul_settings_mut("n1").ui = true;
        assert_problems(&CHECK, &ui, &[]);
        ui.consul_settings_mut("n1").acls_enabled = Some(false);
        assert_problems(&CHECK, &ui, &[Severity::Warning]);
        let mut debug = consul_cluster(3);
        debug.consul_settings_mut("n1").enable_debug = true;
        assert_problems(&CHECK, &debug, &[Severity::Info]);
    }
}
