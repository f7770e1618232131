use crate::checks::consul_helpers::counter;
use crate::facts::{CommonFacts, ConsulFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, each_member};
use crate::policy::Policy;

pub(super) const CHECK: Check = Check {
    slug: "rpc-limits",
    family: Family::Resources,
    question: "Do RPC requests between the members succeed?",
    why: "Clients see requests over the rate limit and failed requests as errors.",
    runbook: Some("slow-cluster"),
    thresholds: &[],
    sources: &[
        "Consul telemetry reference: consul.rpc.rate_limit.exceeded, consul.client.rpc.exceeded, consul.client.rpc.failed",
    ],
    rules: &[Rule::Consul {
        judge,
        remedy: Fix::new(
            "Find the client that sends most requests (metric consul.rpc.request, by method). If the load is \
                 normal, raise limits.request_limits (1.15 and later), or limits.rpc_rate. For failed requests, check the network.",
        ),
    }],
};

fn judge(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let tally = each_member(consul.responding_members(facts), Severity::Warning, |(_, native), tally| {
        let Some(metrics) = tally.need("its metrics", &native.metrics, Severity::Warning) else { return };
        let exceeded = counter(metrics, "rpc.rate_limit.exceeded") + counter(metrics, "client.rpc.exceeded");
        if exceeded > 0 {
            let message = "{exceeded} requests exceeded the RPC rate limit in the last 10 s";
            tally.add_problem(Problem::new(Severity::Warning, message).with_value("exceeded", exceeded));
        }
        let failed = counter(metrics, "client.rpc.failed");
        if failed > 0 {
            let message = "{failed} of its own requests to other servers failed in the last 10 s";
            tally.add_problem(Problem::new(Severity::Warning, message).with_value("failed", failed));
        }
    });
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, consul_cluster};

    #[test]
    fn refused_and_failed_requests() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        for name in ["rpc.rate_limit.exceeded", "client.rpc.exceeded", "client.rpc.failed"] {
            let mut sample = consul_cluster(3);
            sample.consul_metrics_mut("n2").counters.insert(name.into(), 3.0);
            assert_problems(&CHECK, &sample, &[Severity::Warning]);
        }
    }
}
