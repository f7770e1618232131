//! What keeps the server of a pod or a container from running, outside of the server itself.

use super::diagnosis::Diagnosis;
use crate::causes::LastStep;
use crate::facts::{MemberMachine, PodObstacle};

pub(super) const KILLED_BY_PROBE: &str = "killed-by-probe";

/// Characters of a message of Kubernetes.
const LONGEST_MESSAGE: usize = 300;

pub(super) fn diagnose_obstacle(machine: &MemberMachine) -> Option<Diagnosis> {
    let container = machine.container.as_ref()?;
    let (obstacle, detail) = container.obstacle.as_ref()?;
    let detail: String = detail.trim().trim_end_matches('.').chars().take(LONGEST_MESSAGE).collect();
    let settings = machine.settings.as_deref().unwrap_or("its settings");
    let name = &container.name;
    let look = format!("Details: `{}`.", container.describe_command);
    let (id, summary, fix, then) = match obstacle {
        PodObstacle::NotCreated if detail.is_empty() => (
            "pod-not-created",
            format!("The pod {name} does not exist."),
            format!("Its StatefulSet should create it. {look}"),
            LastStep::Nothing,
        ),
        PodObstacle::NotCreated => (
            "pod-not-created",
            format!("The pod {name} cannot be created: {detail}."),
            format!("Remove that cause. {look}"),
            LastStep::Nothing,
        ),
        PodObstacle::WaitsForTurn => (
            "pod-waits-for-turn",
            format!("The pod {name} is not created until {detail} is ready."),
            format!("Repair {detail} first. If it only lacks a quorum, see pod-order."),
            LastStep::Nothing,
        ),
        PodObstacle::Gated if detail.contains("quorate.recovery/") => {
            let summary = format!("A run of quorate holds the pod {name}, with the gate {detail}.");
            let fix = "Do not remove the gate. Continue that run: `quorate recover resume`.";
            return Some(Diagnosis::new("pod-gated", summary, fix, LastStep::Nothing));
        }
        PodObstacle::Gated => (
            "pod-gated",
            format!("The scheduling gate {detail} holds the pod {name}."),
            format!("Find out who has set it before you remove it. {look}"),
            LastStep::Nothing,
        ),
        PodObstacle::Unschedulable => (
            "pod-unschedulable",
            format!("No node takes the pod {name}: {detail}."),
            format!(
                "Make room on a node that can attach its volume. Do not delete its claim while the quorum is lost. {look}"
            ),
            LastStep::Nothing,
        ),
        PodObstacle::NodeLost => (
            "node-lost",
            format!("Its node {detail} does not report, so its server may still run."),
            "Bring the node back. Do not force the deletion of the pod until the node is switched off."
                .to_owned(),
            LastStep::Nothing,
        ),
        PodObstacle::Terminating => (
            "pod-terminating",
            format!("The pod {name} is being deleted."),
            format!("Wait for the next one. {look}"),
            LastStep::Nothing,
        ),
        PodObstacle::Evicted => (
            "pod-evicted",
            format!("The pod {name} was evicted: {detail}."),
            format!("Remove that cause. {look}"),
            LastStep::Nothing,
        ),
        PodObstacle::Volume => (
            "volume-not-mounted",
            format!("A volume of the pod {name} cannot be mounted: {detail}."),
            format!("Remove that cause, and keep its claim. {look}"),
            LastStep::Nothing,
        ),
        PodObstacle::Image => (
            "image-missing",
            format!("Its image is not available: {detail}."),
            format!("Correct the image, or the access to its registry, in {settings}."),
            LastStep::Start,
        ),
        PodObstacle::Settings => (
            "container-not-started",
            format!("Its container cannot be started: {detail}."),
            format!("Remove that cause, or correct {settings}."),
            LastStep::Start,
        ),
        PodObstacle::InitContainer => (
            "init-container-fails",
            format!("Its init container {detail} fails."),
            format!("Read the log of that container. {look}"),
            LastStep::Nothing,
        ),
        PodObstacle::Probe => (
            KILLED_BY_PROBE,
            format!("The kubelet kills its server: {detail}."),
            format!(
                "Correct that probe in {settings}: it must pass without a quorum, and leave time for a start. {look}"
            ),
            LastStep::Nothing,
        ),
        PodObstacle::Starting => (
            "pod-starting",
            format!("The pod {name} has not started yet: {detail}."),
            look,
            LastStep::Nothing,
        ),
        PodObstacle::Paused => (
            "container-paused",
            format!("The container {name} is paused."),
            format!("If that is not on purpose: `{detail}`."),
            LastStep::Nothing,
        ),
    };
    // Obstacles that pass by themselves, or follow from another pod, explain no lost quorum.
    let is_known = !matches!(
        obstacle,
        PodObstacle::Starting | PodObstacle::Terminating | PodObstacle::WaitsForTurn | PodObstacle::NodeLost
    );
    Some(Diagnosis { is_known, ..Diagnosis::new(id, summary, fix, then) })
}
