use crate::facts::{CommonFacts, DataStorage, Reason, ServerContainer};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Prohibition, Remedy, Rule, Severity, Tally};
use crate::policy::Policy;
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "ephemeral-data",
    family: Family::Pods,
    question: "Does the data outlive the pods or containers?",
    why: "A member that comes back without its data has forgotten its votes and its writes. If a majority does, the cluster \
          is empty, and can look healthy.",
    runbook: Some("pods"),
    thresholds: &[],
    sources: &[
        "https://kubernetes.io/docs/concepts/storage/volumes/#emptydir",
        "https://docs.docker.com/engine/storage/volumes/",
    ],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy::same(Fix::changing_members(
            "Save a snapshot now: `quorate snapshot save`. Then put the data on a claim or a named volume. Each member starts \
             empty after that change, so replace them one at a time.",
        )),
    }],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    let Some(workload) = &facts.workload else {
        return Outcome::NotApplicable(
            "name the cluster by its StatefulSet or its containers: k8s://… or docker://…".into(),
        );
    };
    let label = |container: &ServerContainer| {
        let own = facts.members.iter().find(|member| workload.find_container(member) == Some(container));
        own.map_or_else(|| container.name.clone(), |member| member.label())
    };
    let mut tally = Tally::new();
    for container in &workload.containers {
        if let Some(why) = container.storage.reason() {
            tally.add_gap_on(label(container), Reason::about("where its data is", why), Severity::Warning);
        }
    }
    let is_pod = workload.stateful_set.is_some();
    for (storage, message, ends_with_restart) in [
        (DataStorage::Memory, "its data is only in memory", true),
        (DataStorage::Container, "its data is on no volume, and ends with its container", is_pod),
        (DataStorage::PodVolume, "its data is on no claim (emptyDir), and ends with its pod", true),
        (
            DataStorage::AnonymousVolume,
            "its data is on a volume without a name: after `compose down`, it starts empty",
            false,
        ),
    ] {
        let affected =
            workload.containers.iter().filter(|container| container.storage.known() == Some(&storage));
        let problem = Problem::new(Severity::Warning, message)
            .with_prohibitions(ends_with_restart.then_some(Prohibition::Restart));
        tally.add_problems(affected.map(|container| problem.clone().on_member(label(container))));
    }
    tally.add_evidence("volumes", workload.containers.len());
    tally.into_outcome()
}
