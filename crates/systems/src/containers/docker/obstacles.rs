//! What keeps quorate from stopping and starting a container: one list for restarts, new members and recoveries.

use super::container::Container;
use super::units::EngineUnit;
use crate::advice::Advice;
use crate::host::volumes::{HoldObstacle, ObstacleKind};
use crate::quote::command_line;

/// Each scheduler is recognised by the label that it gives its containers.
const SCHEDULERS: [(&str, &str); 3] = [
    ("com.docker.swarm.service.id", "a swarm"),
    ("com.hashicorp.nomad.alloc_id", "Nomad"),
    ("io.kubernetes.pod.uid", "Kubernetes"),
];

/// podman-compose names such a unit in every container, also if the unit does not exist.
const COMPOSE_UNIT_PREFIX: &str = "podman-compose@";

/// Each forbids a hold.
#[derive(Debug)]
pub(super) struct ContainerObstacle {
    /// Follows the name of the container.
    pub(super) why: String,
    pub(super) instead: Advice,
    pub(super) forbids_restart: bool,
}

impl ContainerObstacle {
    pub(super) fn into_hold_obstacle(self, container: &Container) -> HoldObstacle {
        let why = format!("the container {} {}", container.name(), self.why);
        HoldObstacle { kind: ObstacleKind::Other, why, instead: self.instead }
    }
}

/// An owner comes first: the other settings are then its own.
pub(super) fn list_obstacles(container: &Container, units: &[EngineUnit]) -> Vec<ContainerObstacle> {
    let mut found = Vec::from_iter(find_owner(container, units));
    if container.0["HostConfig"]["AutoRemove"] == true {
        found.push(ContainerObstacle {
            why: "was started with --rm: a stop would remove it".into(),
            instead: "Save a snapshot of it, and create the containers again without --rm.".into(),
            // Both engines keep it during their own `restart`.
            forbids_restart: false,
        });
    }
    if container.state() == "paused" {
        found.push(ContainerObstacle {
            why: "is paused".into(),
            instead: "Let it continue with `unpause`: that may bring the quorum back.".into(),
            forbids_restart: true,
        });
    }
    if let Some(action @ ("kill" | "restart" | "stop")) =
        container.0["Config"]["HealthcheckOnFailureAction"].as_str()
    {
        let command = command_line("podman update --health-on-failure=none", &[container.name()]);
        found.push(ContainerObstacle {
            why: format!("has --health-on-failure={action}, and its health check can fail during the run"),
            instead: format!("Switch that off until the run has ended: `{command}`.").into(),
            forbids_restart: false,
        });
    }
    found
}

/// Whether its labels show that a scheduler or a unit creates it.
pub(super) fn has_labelled_owner(container: &Container) -> bool {
    find_owner(container, &[]).is_some()
}

fn find_owner(container: &Container, units: &[EngineUnit]) -> Option<ContainerObstacle> {
    let labels = &container.0["Config"]["Labels"];
    if let Some((_, scheduler)) = SCHEDULERS.iter().find(|(label, _)| labels[label].is_string()) {
        return Some(ContainerObstacle {
            why: format!("is a task of {scheduler}, which would replace it"),
            instead: "`quorate runbook show pods` says what is safe by hand.".into(),
            forbids_restart: true,
        });
    }
    let labelled = labels["PODMAN_SYSTEMD_UNIT"].as_str();
    let running = units.iter().find(|unit| unit.runs_container(container)).map(|unit| unit.name.as_str());
    if let Some(unit) = running.or(labelled.filter(|unit| !unit.starts_with(COMPOSE_UNIT_PREFIX))) {
        return Some(ContainerObstacle {
            why: format!("belongs to the systemd unit {unit}, which would remove it or start it again"),
            instead: format!(
                "Let quorate use the unit: in the config file, name the cluster by its addresses, and give this member `host`, \
                 `data_dir` and `service = {{ systemd = {unit:?} }}`."
            ).into(),
            forbids_restart: true,
        });
    }
    let unit =
        units.iter().find(|unit| unit.runs_project(container) || labelled == Some(unit.name.as_str()))?;
    Some(ContainerObstacle {
        why: format!("is in a compose project that the systemd unit {} would remove or start again", unit.name),
        instead: "Save a snapshot. Make sure that the unit removes no data when it stops, such as with `compose down`. Then stop \
                  and disable the unit, and start only the containers that have their data."
            .into(),
        forbids_restart: false,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    /// For each obstacle, whether it forbids a restart too.
    fn judge(labels: &Value, properties: &str, command: &str) -> Vec<bool> {
        let container = Container(json!({ "Name": "/etcd1", "Config": { "Labels": labels } }));
        let shown = format!("{properties}\nId=a.service\nExecStart={{ path=/x ; argv[]={command} ; pid=0 }}");
        let units = Vec::from_iter(EngineUnit::parse(&shown));
        list_obstacles(&container, &units).iter().map(|obstacle| obstacle.forbids_restart).collect()
    }

    #[test]
    fn only_a_unit_that_watches_the_container_owns_it() {
        let labels = json!({ "com.docker.compose.project.working_dir": "/srv" });
        let cases: [(&str, &str, &[bool]); 10] = [
            ("RemainAfterExit=yes", "docker start etcd1", &[]),
            ("", "/usr/bin/docker start -a etcd1", &[true]),
            ("", "docker run --name=etcd1 etcd", &[true]),
            ("", "docker run --name backup --link etcd1 etcd", &[]),
            ("", "/usr/bin/etcd --name etcd1", &[]),
            ("Type=oneshot", "docker start etcd1", &[]),
            ("ActiveState=inactive", "podman start etcd1", &[]),
            ("ActiveState=failed\nUnitFileState=enabled", "podman start etcd1", &[true]),
            ("WorkingDirectory=/srv", "docker compose up", &[false]),
            ("WorkingDirectory=/srv", "docker compose up -d", &[]),
        ];
        for (properties, command, expected) in cases {
            assert_eq!(judge(&labels, properties, command), expected, "{properties} {command}");
        }
    }

    #[test]
    fn labels_name_owners_except_the_unused_unit_of_podman_compose() {
        assert_eq!(judge(&json!({ "com.docker.swarm.service.id": "1" }), "", ""), [true]);
        assert_eq!(judge(&json!({ "PODMAN_SYSTEMD_UNIT": "etcd1.service" }), "", ""), [true]);
        let composed = json!({ "PODMAN_SYSTEMD_UNIT": "podman-compose@store.service" });
        assert!(judge(&composed, "", "").is_empty());
        assert_eq!(judge(&composed, "Id=podman-compose@store.service", "podman-compose wait"), [false]);
    }
}
