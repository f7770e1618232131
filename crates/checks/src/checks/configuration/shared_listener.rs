use super::need_settings;
use crate::checks::versions::release::Release;
use crate::facts::{CommonFacts, EtcdFacts, Reason};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "shared-listener",
    family: Family::Configuration,
    question: "Do gRPC and HTTP use separate listeners?",
    why: "With TLS and one listener for both, etcd serves gRPC through Go's HTTP/2 server. There, large reads can \
          delay watches.",
    runbook: None,
    thresholds: &[],
    sources: &["https://github.com/etcd-io/etcd/issues/15402", "etcd CHANGELOG-3.5: 3.5.8"],
    rules: &[Rule::Etcd {
        judge,
        remedy: Fix::new(
            "Under heavy read load, set --listen-client-http-urls to a separate address for HTTP (health, \
                 metrics, gateway), and change your monitoring to that address.",
        ),
    }],
};

fn judge(etcd: &EtcdFacts, common: &CommonFacts, _: &Policy) -> Outcome {
    if etcd.responding_members(common).next().is_none() {
        return Outcome::unknown(Reason::nobody_to_ask("no member answered"), Severity::Info);
    }
    let mut shared = Vec::new();
    // Without TLS etcd separates the two itself; older releases do not have the flag.
    let members = etcd.responding_members(common).filter(|(member, status)| {
        member.endpoint.starts_with("https://")
            && Release::parse(&status.version).is_some_and(supports_http_listener)
    });
    let mut tally = Tally::new();
    let judged = tally.judge_each(members, |(member, _), tally| {
        let Some(vars) = need_settings(member, Severity::Info, Severity::Info, tally) else { return };
        if vars.flag_value("listen-client-http-urls").is_none() && vars.unread_settings().is_none() {
            shared.push(member.label());
        }
    });
    if !shared.is_empty() {
        let message = "gRPC and HTTP share one TLS listener on {members}";
        tally.add_problem(Problem::new(Severity::Info, message).with_value("members", shared));
    }
    let why_not = "no member that answered uses TLS and supports --listen-client-http-urls";
    tally.into_outcome().nothing_to_check_unless(judged > 0, why_not)
}

/// Since 3.5.8 and, backported, 3.4.25.
fn supports_http_listener(release: Release) -> bool {
    let since = if release.line() == (3, 4) { Release::new(3, 4, 25) } else { Release::new(3, 5, 8) };
    release >= since
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, etcd_cluster};

    #[test]
    fn a_shared_tls_listener_is_reported() {
        assert_problems(&CHECK, &etcd_cluster(3), &[Severity::Info]);
        let mut apart = etcd_cluster(1);
        apart.vars_mut("n1").cmdline.push("--listen-client-http-urls=https://10.0.0.1:2381".into());
        assert_problems(&CHECK, &apart, &[]);
        let mut plain = etcd_cluster(1);
        plain.etcd_member_mut("n1").endpoint = "http://10.0.0.1:2379".into();
        assert!(matches!(plain.run_check(&CHECK), Outcome::NothingToCheck(_)));
        let mut old = etcd_cluster(1);
        old.status_mut("n1").version = "3.4.23".into();
        assert!(matches!(old.run_check(&CHECK), Outcome::NothingToCheck(_)));
        let mut file = etcd_cluster(1);
        file.vars_mut("n1").cmdline = vec!["etcd".into(), "--config-file=/etc/etcd.yaml".into()];
        assert_unknown(&CHECK, &file, Severity::Info);
    }
}
