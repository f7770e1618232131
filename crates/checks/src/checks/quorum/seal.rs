use crate::facts::{CommonFacts, Member, VaultFacts, VaultServer, VaultState};
use crate::finding::{Check, Family, Outcome, Problem, Rule, Severity, each_member};
use crate::policy::Policy;
use crate::quorum;
use crate::quote::shell_join;

pub(super) const CHECK: Check = Check {
    slug: "seal",
    family: Family::Quorum,
    question: "Is every server unsealed?",
    why: "A sealed Vault server answers, but it neither votes nor receives the log. Each start seals it. Its \
                    data is whole: it needs its keys, and no recovery.",
    runbook: Some("sealed"),
    thresholds: &[],
    sources: &[
        "Vault /v1/sys/seal-status and /v1/sys/health of every server",
        "https://developer.hashicorp.com/vault/docs/concepts/seal",
    ],
    rules: &[Rule::Vault {
        judge,
        remedy: "Unseal it: each key holder runs `vault operator unseal` with its address.",
    }],
};

/// The remedy of what only follows from sealed voters.
pub(in crate::checks) const FOLLOWS: &str =
    "Unseal the sealed voters, and no data is lost: see seal. Do not recover or replace them.";

const UNSEAL: &str = "Each key holder runs `vault operator unseal {address}`, and enters a key.";
const MIGRATE: &str = "If the seal is meant to change, each key holder runs `vault operator unseal -migrate {address}`. \
                    Otherwise put the earlier `seal` back into its settings, and start it again.";
const REPAIR_SEAL: &str = "Its log says why its {seal} seal fails: `quorate inspect LOGFILE`. Recovery keys are no substitute \
                    for that service. If it was sealed by hand, restart it.";
const REPLACE: &str = "Never run `vault operator init` on it: that makes a second cluster. If its disk is only not mounted, \
                    mount it. Otherwise give it the data of the others: `quorate runbook show vault-replace-member`.";
const INITIALIZE: &str = "If this cluster has had data, do not run `vault operator init`: find its disks, its other servers or \
                    a backup. If it is new, run that once, on one server, and let the others join.";
const RETIRE: &str = "Stop it. It can join again only with an empty data directory: `quorate runbook show \
                    vault-replace-member`.";

fn judge(vault: &VaultFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let severity =
        if quorum::assess_quorum(facts).state.is_serving() { Severity::Warning } else { Severity::Critical };
    let mut tally = each_member(vault.list_answers(facts), Severity::Critical, |(member, server), tally| {
        tally.add_problems(describe_server(vault, member, server, severity));
    });
    if let Some(server) = vault.servers.first() {
        tally.add_evidence("seal", server.seal.kind.as_str());
    }
    tally.into_outcome()
}

fn describe_server(
    vault: &VaultFacts,
    member: &Member,
    server: &VaultServer,
    severity: Severity,
) -> Option<Problem> {
    let seal = &server.seal;
    let is_new = vault.servers.iter().all(|other| other.state == VaultState::Uninitialized);
    let (message, remedy) = match server.state {
        VaultState::Active | VaultState::Standby => return None,
        VaultState::Sealed if seal.is_migrating => {
            ("sealed: its settings have another seal than its data", MIGRATE)
        }
        VaultState::Sealed if seal.is_automatic => {
            ("sealed: its {seal} seal has not unsealed it", REPAIR_SEAL)
        }
        VaultState::Sealed => ("sealed: it has been given {given} of {threshold} keys", UNSEAL),
        VaultState::Uninitialized => (
            "not initialized: it has no data, and has joined no cluster",
            if is_new { INITIALIZE } else { REPLACE },
        ),
        VaultState::Removed => ("sealed: it was removed from the cluster", RETIRE),
    };
    let problem = Problem::new(if member.voter { severity } else { Severity::Warning }, message)
        .with_value("seal", seal.kind.as_str())
        .with_value("given", seal.progress)
        .with_value("threshold", seal.threshold)
        .with_value("address", shell_join(&[format!("-address={}", server.endpoint)]));
    Some(problem.with_remedy(remedy))
}
