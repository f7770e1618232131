use crate::checks::vault_helpers::judge_active_metrics;
use crate::facts::{CommonFacts, Reason, VaultFacts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity};
use crate::policy::{Limit, Policy, Threshold};

const WARN: Threshold = Threshold {
    key: "lease_count_warn",
    default: Limit::Count(256_000.0),
    source: "Vault vault/expiration.go: maxLeaseThreshold, above which it logs a warning",
};

pub(super) const CHECK: Check = Check {
    slug: "lease-count",
    family: Family::Resources,
    question: "Does Vault have few enough leases?",
    why: "The active server keeps every lease in memory, and loads them all after an election. Each login \
                    makes one, and each that expires costs several writes.",
    runbook: None,
    thresholds: &[WARN],
    sources: &["Vault telemetry reference: vault.expire.num_leases"],
    rules: &[Rule::Vault {
        judge,
        remedy: Fix::new(
            "Find the client that logs in for each request: `quorate diagnose -v` shows the busy mounts. Let it \
                    keep its token, or give its role batch tokens or a shorter TTL.",
        ),
    }],
};

fn judge(vault: &VaultFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let limit = policy.value(&WARN);
    judge_active_metrics(vault, facts, |metrics, tally| {
        let Some(metrics) = tally.need("its metrics", metrics, Severity::Warning) else { return };
        match metrics.gauges.get("expire.num_leases") {
            Some(leases) if *leases > limit => {
                let problem = Problem::new(Severity::Warning, "it has {leases} leases (limit {limit})");
                tally.add_problem(
                    problem.with_value("leases", *leases as u64).with_value("limit", limit as u64),
                );
            }
            Some(leases) => tally.add_evidence("leases", *leases as u64),
            None => tally.add_gap(
                Reason::about("its leases", Reason::no_whole_interval("it has not been active for")),
                Severity::Warning,
            ),
        }
    })
}
