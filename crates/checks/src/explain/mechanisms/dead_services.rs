//! Nodes and service instances that are gone stay in Consul's catalog.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    evidence.find_harm(HarmKind::DeadEntries)?;
    let catalog = evidence.activity.catalog.as_ref()?;
    let explanation = if catalog.failed_agents > catalog.critical_instances {
        Explanation::new("dead-services", "agents end without leaving, and stay listed for three days").advising(
            "For each node that is gone for good: `consul force-leave -prune NODE`.",
            "Set leave_on_terminate, or a shorter advertise_reconnect_timeout, on the agents of short-lived nodes.",
            "`consul members -status failed` lists them.",
        )
    } else {
        let service = catalog
            .most_critical_service
            .as_ref()
            .filter(|_| 2 * catalog.most_critical_instances >= catalog.critical_instances);
        Explanation::new("dead-services", format!("instances of {} fail their checks, and stay registered", service.map_or("services", String::as_str)))
            .about(service)
            .because(service.map(|service| format!("{service} has {} of them.", catalog.most_critical_instances)))
            .although("Consul does not say for how long they have been critical: they may be down, and not gone.".to_owned())
            .advising(
                "If they are gone for good, deregister each at the agent that registered it: `consul services deregister -id ID`.",
                "Deregister at shutdown, and set deregister_critical_service_after in the check.",
                "`/v1/health/state/critical` lists them with the output of their checks.",
            )
    };
    Some(explanation.explaining(HarmKind::DeadEntries, 0.8))
}
