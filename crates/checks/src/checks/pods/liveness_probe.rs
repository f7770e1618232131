use super::judge_replicas;
use crate::facts::{CommonFacts, Observed, QuorumNeed, Reason};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity};
use crate::policy::Policy;
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "liveness-probe",
    family: Family::Pods,
    question: "Does the liveness probe pass without a quorum?",
    why: "Otherwise the kubelet kills the healthy members whenever the others are down, again and again, with pauses of \
          up to 5 minutes. A short outage becomes a long one.",
    runbook: Some("pods"),
    thresholds: &[],
    sources: &[
        "https://etcd.io/docs/v3.6/op-guide/monitoring/#health-check",
        "https://kubernetes.io/docs/concepts/configuration/liveness-readiness-startup-probes/",
    ],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy {
            etcd: Fix::changing_members(
                "Probe /livez (before 3.5.12: /health?serializable=true) on a port of --listen-metrics-urls. The change restarts the pods.",
            ),
            zookeeper: Fix::changing_members(
                "Probe with `ruok`, or only open the client port. The change restarts the pods.",
            ),
            consul: Fix::changing_members(
                "Only open the HTTP port, or remove the probe. The change restarts the pods.",
            ),
            vault: Fix::changing_members(
                "Only open the port of the API, or remove the probe: each restart seals the server again. The change \
                    restarts the pods.",
            ),
        },
    }],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    judge_replicas(facts, |_, set| match &set.liveness {
        Observed::Known(QuorumNeed::Never) => Outcome::Clear(vec![("needs_quorum", "no".into())]),
        Observed::Known(QuorumNeed::AfterRestart) => Outcome::from_problem(Problem::new(
            Severity::Info,
            "the liveness probe asks the client port, which a member that starts without a quorum does not answer",
        )),
        Observed::Known(QuorumNeed::Always) => Outcome::from_problem(Problem::new(
            Severity::Warning,
            "the liveness probe fails without a quorum: the kubelet then kills the members that are left",
        )),
        Observed::Unknown(why) => {
            Outcome::unknown(Reason::about("what the liveness probe does", why), Severity::Warning)
        }
    })
}
