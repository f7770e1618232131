use super::start_failure::{DataLoss, find_data_loss};
use crate::facts::{
    CommonFacts, Member, Observed, Role, VaultFacts, VaultServer, VaultState, format_unseal_command,
};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Prohibition, Rule, Severity, each_member};
use crate::policy::Policy;
use crate::quorum;
use std::collections::BTreeMap;

pub(super) const CHECK: Check = Check {
    slug: "seal",
    family: Family::Quorum,
    question: "Is every server unsealed?",
    why: "A sealed Vault server answers, but it neither votes nor receives the log. Each start seals it. Its \
                    data is whole: it needs its keys, and no recovery. With auto-unseal, the servers keep running while \
                    their seal service fails, but none of them can start again.",
    runbook: Some("sealed"),
    thresholds: &[],
    sources: &[
        "Vault /v1/sys/seal-status and /v1/sys/health of every server",
        "Vault /v1/sys/seal-backend-status of the active server",
        "https://developer.hashicorp.com/vault/docs/concepts/seal",
    ],
    rules: &[Rule::Vault {
        judge,
        remedy: Fix::new("Unseal it: each key holder runs `vault operator unseal` with its address."),
    }],
};

/// The remedy of what only follows from sealed voters.
pub(in crate::checks) const FOLLOWS: Fix = Fix::after(
    "seal",
    "Unseal the sealed voters, and no data is lost: see seal. Do not recover or replace them.",
);

const UNSEAL: Fix = Fix::new("Each key holder runs `{unseal}`, and enters a key.");
/// A server that has lost its data and waits to join is sealed too. Only its unseal shows the difference.
const UNSEAL_AND_CHECK: Fix =
    Fix::new("Each key holder runs `{unseal}`, and enters a key. Then run `quorate check` again.");
const UNSEAL_JOINER: Fix = Fix::changing_members(
    "Each key holder runs `{unseal}`, and enters a key. If they have done that, the active server does not \
                    reach its `cluster_addr`. Open that port; or stop the server, run `quorate member remove`, correct the \
                    setting, and run `quorate member add`.",
);
const READ_PEERS_FILE: Fix = Fix::new(
    "Its unseal forces the member list of that file. Unless you are recovering the cluster by hand, move \
                    the file out of raft/ first. Then each key holder runs `{unseal}`.",
);
const MIGRATE: Fix = Fix::changing_members(
    "If the seal is meant to change, each key holder runs `{unseal} -migrate`. \
                    Otherwise put the earlier `seal` back into its settings, and start it again.",
);
const REPAIR_SEAL: Fix = Fix::changing_members(
    "Its log says why its {seal} seal fails: `quorate inspect LOGFILE`. Recovery keys are no substitute \
                    for that service. If it was sealed by hand, restart it.",
);
const REPAIR_SERVICE: Fix = Fix::changing_members(
    "Stop no server. The log of the active one says why: the network, an expired token or role, or a key \
                    that was disabled. If the repair needs other settings, start with one standby, and go on only after it is unsealed. \
                    After the repair, `quorate backup` makes Vault test the seal again.",
);
const REPLACE: Fix = Fix::new(
    "Never run `vault operator init` on it: that makes a second cluster. If its disk is only not mounted, \
                    mount it. Otherwise give it the data of the others: `quorate runbook show vault-replace-member`.",
);
const INITIALIZE: Fix = Fix::new(
    "If this cluster has had data, do not initialize it again: find its disks or its other servers, or \
                    restore a backup with `quorate recover run --snapshot FILE`. If it is new, run `vault operator init` once, on one \
                    server, and let the others join.",
);
const RECOVER: Fix = Fix::new(
    "Too few voters have their data for a quorum. If its disk is only not mounted, mount it. Otherwise call the \
                    key holders, and recover from the voters that are left: `quorate recover run` shows the plan and asks first. \
                    Never initialize it: that makes a second cluster.",
);
const RESTORE: Fix = Fix::changing_members(
    "No voter has its data. If their disks are only not mounted, mount them. Otherwise call the key holders, and \
                    restore a backup: `quorate recover run --snapshot FILE` shows the plan and asks first. Do not initialize a \
                    server: that makes an empty cluster.",
);
const KEEP_SEALED: Fix = Fix::changing_members(
    "Do not unseal a former member. Old servers that are a majority of the old list serve as a second \
                    cluster; after a recovery by hand, they can overwrite this one. Stop it, and disable its start; `quorate member \
                    add` sets its data aside, and lets it join. Unseal only a new server that has started with an empty data directory.",
);
const KEEP_OLD_DATA_SEALED: Fix =
    Fix::after("start-failure", "Do not unseal it. Stop it, and replace it: see start-failure.");
const RETIRE: Fix = Fix::changing_members(
    "Stop it. It can join again only with an empty data directory: `quorate runbook show \
                    vault-replace-member`.",
);

fn judge(vault: &VaultFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let severity =
        if quorum::assess_quorum(facts).state.is_serving() { Severity::Warning } else { Severity::Critical };
    let mut tally = each_member(vault.list_answers(facts), Severity::Critical, |(member, server), tally| {
        if !is_sealed_outsider(facts, member, server) {
            tally.add_problems(describe_server(facts, member, server, severity));
        }
    });
    tally.add_problems(describe_sealed_outsiders(vault, facts));
    if let Some(server) = vault.servers.first() {
        tally.add_evidence("seal", server.seal.kind.as_str());
    }
    match vault.find_active(facts).map(|(_, active)| (&active.seal_services, active.seal.is_automatic)) {
        Some((Some(services), _)) => {
            let services = tally.need_for_restart("whether the seal service works", services);
            tally.add_problems(services.and_then(describe_failed_services));
        }
        Some((None, true)) => tally.add_gap_out_of_sight(
            "this version does not tell whether its seal service works; a backup fails if it does not",
            Severity::Warning,
        ),
        Some((None, false)) | None => {}
    }
    tally.into_outcome()
}

fn is_sealed_outsider(facts: &CommonFacts, member: &Member, server: &VaultServer) -> bool {
    server.state == VaultState::Sealed
        && facts.unlisted.contains(member)
        && quorum::assess_quorum(facts).state.is_serving()
}

/// A server that a recovery has left out still has the old data and member list. One that waits to join looks
/// the same. One old server alone elects nobody.
fn describe_sealed_outsiders(vault: &VaultFacts, facts: &CommonFacts) -> Option<Problem> {
    let unlisted =
        vault.list_answers(facts).filter(|(member, server)| is_sealed_outsider(facts, member, server));
    let servers: Vec<String> =
        unlisted.map(|(member, _)| member.label()).chain(vault.sealed_retired.iter().cloned()).collect();
    let severity = if servers.len() > 1 { Severity::Critical } else { Severity::Warning };
    let problem = Problem::new(severity, "sealed servers run that are not in the member list: {servers}");
    (!servers.is_empty()).then(|| problem.with_value("servers", servers).with_remedy(KEEP_SEALED))
}

/// With several seals, one that works unseals a server.
fn describe_failed_services(services: &BTreeMap<String, bool>) -> Option<Problem> {
    let failed: Vec<String> =
        services.iter().filter(|(_, works)| !**works).map(|(name, _)| name.clone()).collect();
    let problem = match failed.len() {
        0 => return None,
        count if count < services.len() => {
            Problem::new(Severity::Warning, "the seal {services} fails, and another works")
        }
        _ => Problem::new(
            Severity::Critical,
            "the seal {services} fails: a server that restarts stays sealed, and no backup can be made",
        )
        .with_prohibitions([Prohibition::AnyStop]),
    };
    Some(problem.with_value("services", failed).with_remedy(REPAIR_SERVICE))
}

/// Returns the fix for a server that is not initialized, or `None` if the other servers can give it their data.
pub(super) fn advise_without_data(facts: &CommonFacts) -> Option<Fix> {
    let is_empty = |server: &Member| server.role == Role::Uninitialized;
    match find_data_loss(facts) {
        Some(DataLoss::Majority) => Some(RECOVER),
        Some(DataLoss::All) => Some(RESTORE),
        None => facts.answering_servers().all(is_empty).then_some(INITIALIZE),
    }
}

fn describe_server(
    facts: &CommonFacts,
    member: &Member,
    server: &VaultServer,
    severity: Severity,
) -> Option<Problem> {
    let seal = &server.seal;
    let is_in_recovery = facts.list_open_runs().iter().any(|run| run.is_recovery);
    let machine = facts.machines.get(&member.name).and_then(Observed::known);
    let (message, remedy) = match server.state {
        VaultState::Active | VaultState::Standby => return None,
        VaultState::Sealed if machine.is_some_and(|machine| machine.has_data_from_before_recovery) => {
            ("sealed, with data from before a recovery", KEEP_OLD_DATA_SEALED)
        }
        VaultState::Sealed if seal.is_migrating => {
            ("sealed: its settings have another seal than its data", MIGRATE)
        }
        VaultState::Sealed if server.has_peers_file == Some(true) && !is_in_recovery => {
            ("sealed, with a raft/peers.json", READ_PEERS_FILE)
        }
        VaultState::Sealed if seal.is_automatic => {
            ("sealed: its {seal} seal has not unsealed it", REPAIR_SEAL)
        }
        VaultState::Sealed => (
            "sealed: it has been given {given} of {threshold} keys",
            match severity {
                _ if !member.voter && !member.peer_urls.is_empty() => UNSEAL_JOINER,
                Severity::Critical => UNSEAL_AND_CHECK,
                _ => UNSEAL,
            },
        ),
        VaultState::Uninitialized => (
            "not initialized: it has no data, and has joined no cluster",
            advise_without_data(facts).unwrap_or(REPLACE),
        ),
        VaultState::Removed => ("sealed: it was removed from the cluster", RETIRE),
    };
    let problem = Problem::new(if member.voter { severity } else { Severity::Warning }, message)
        .with_value("seal", seal.kind.as_str())
        .with_value("given", seal.progress)
        .with_value("threshold", seal.threshold)
        .with_value("unseal", format_unseal_command(&server.endpoint, Some(server), facts.workload.as_ref()));
    Some(problem.with_remedy(remedy))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::check_restart;
    use crate::checks::testing::{TestFacts, assert_problems, vault_cluster};
    use crate::facts::{NativeFacts, Observed, ServerContainer, StatefulSet, Workload};
    use crate::finding::Status;

    fn with_services(services: Observed<BTreeMap<String, bool>>) -> TestFacts {
        let mut sample = vault_cluster(3);
        let NativeFacts::Vault(vault) = &mut sample.0.native else { unreachable!("facts of Vault") };
        vault.servers[0].seal_services = Some(services);
        sample
    }

    #[test]
    fn no_server_may_restart_unless_a_seal_service_works() {
        let known = |works: &[bool]| {
            let named = works.iter().enumerate().map(|(at, works)| (format!("seal{at}"), *works));
            with_services(Observed::Known(named.collect()))
        };
        let may_restart = |sample: &TestFacts| {
            let findings = check_restart(&sample.0, "n3", &Policy::default(), &[]).expect("a member");
            findings.iter().all(|finding| finding.status == Status::Pass)
        };
        assert_problems(&CHECK, &known(&[true]), &[]);
        assert_problems(&CHECK, &known(&[true, false]), &[Severity::Warning]);
        assert_problems(&CHECK, &known(&[false]), &[Severity::Critical]);
        assert!(may_restart(&known(&[true])) && may_restart(&known(&[true, false])));
        assert!(
            !may_restart(&known(&[false])) && !may_restart(&with_services(Observed::unknown("no answer")))
        );
    }

    #[test]
    fn nobody_is_told_to_unseal_the_old_majority() {
        let mut sample = vault_cluster(5);
        sample.0.common.unlisted = sample.0.common.members.split_off(3);
        let NativeFacts::Vault(vault) = &mut sample.0.native else { unreachable!("facts of Vault") };
        vault.servers[3].state = VaultState::Sealed;
        assert_problems(&CHECK, &sample, &[Severity::Warning]);

        let NativeFacts::Vault(vault) = &mut sample.0.native else { unreachable!("facts of Vault") };
        vault.sealed_retired = vec!["http://10.0.0.9:8200".into()];
        assert_problems(&CHECK, &sample, &[Severity::Critical]);
        assert!(!format!("{:?}", sample.run_check(&CHECK)).contains("operator unseal"));
    }

    #[test]
    fn the_fix_of_a_sealed_server_depends_on_its_place_and_its_files() {
        let advise = |change: fn(&mut VaultServer, &mut CommonFacts)| {
            let mut sample = vault_cluster(3);
            let NativeFacts::Vault(vault) = &mut sample.0.native else { unreachable!("facts of Vault") };
            vault.servers[2].state = VaultState::Sealed;
            change(&mut vault.servers[2], &mut sample.0.common);
            format!("{:?}", sample.run_check(&CHECK))
        };
        assert!(advise(|_, _| ()).contains("vault operator unseal -address=http"));
        assert!(advise(|server, _| server.has_peers_file = Some(true)).contains(READ_PEERS_FILE.text));
        assert!(advise(|_, facts| facts.members[2].voter = false).contains(UNSEAL_JOINER.text));
        let in_pod = advise(|server, facts| {
            server.endpoint = "http://v-2:8200".into();
            facts.members[2].endpoint = Some(server.endpoint.clone());
            facts.workload = Some(Workload {
                containers: vec![ServerContainer {
                    name: "v-2".into(),
                    hosts: vec!["v-2".into()],
                    ..Default::default()
                }],
                stateful_set: Some(StatefulSet { kubectl: "kubectl -n a".into(), ..Default::default() }),
                ..Default::default()
            });
        });
        assert!(in_pod.contains("kubectl -n a exec -it v-2 -- vault operator unseal"), "{in_pod}");
    }
}
