//! Whether a container starts after a reboot of its host: by its restart policy, or by a unit of systemd.

use super::container::Container;
use super::obstacles::has_labelled_owner;
use crate::facts::{BootSetting, BootStart, ManualStart};
use crate::quote::shell_join;

/// With `always`, a reboot would also start a container that was stopped on purpose.
const DOCKER_POLICY: &str = "unless-stopped";

pub(super) fn name_policy(setting: &BootSetting) -> &str {
    match setting {
        BootSetting::Enabled => DOCKER_POLICY,
        BootSetting::Disabled => "no",
        BootSetting::RestartPolicy(policy) => policy,
    }
}

/// `engine`: the words that call its engine. A unit may still start a container that is manual here.
pub(super) fn judge_policy(container: &Container, engine: &[String]) -> BootStart {
    let policy = container.read_restart_policy();
    let is_lasting = matches!(policy.as_str(), "always" | "unless-stopped");
    // A container with --rm cannot have a policy: whatever starts it again also creates it again.
    if has_labelled_owner(container) || container.0["HostConfig"]["AutoRemove"] == true {
        return BootStart::Hidden;
    }
    let name = container.name();
    let update = |policy: &str| {
        shell_join(&[engine, &["update".to_owned(), format!("--restart={policy}"), name.to_owned()]].concat())
    };
    let why = format!("the container {name} has the restart policy {policy}");
    match (is_lasting, container.is_of_podman()) {
        (true, false) => BootStart::Automatic,
        (false, false) => BootStart::Manual(ManualStart {
            why,
            command: Some(update(DOCKER_POLICY)),
            setting: Some(BootSetting::RestartPolicy(policy)),
        }),
        // podman has no daemon: it also needs the unit podman-restart, of the system or of the user.
        (true, true) => BootStart::Hidden,
        (false, true) => BootStart::Manual(ManualStart {
            why: format!("{why}; podman needs `always`, and the unit podman-restart enabled"),
            command: Some(update("always")),
            setting: None,
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn judge(policy: &Value, labels: &Value) -> BootStart {
        let container = json!({ "Name": "/e1", "Config": { "Labels": labels }, "HostConfig": { "RestartPolicy": policy } });
        judge_policy(&Container(container), &["docker".to_owned()])
    }

    #[test]
    fn docker_starts_only_containers_with_a_lasting_policy() {
        for name in ["always", "unless-stopped"] {
            assert_eq!(judge(&json!({ "Name": name }), &json!({})), BootStart::Automatic);
        }
        let on_failure = json!({ "Name": "on-failure", "MaximumRetryCount": 3 });
        let BootStart::Manual(manual) = judge(&on_failure, &json!({})) else { unreachable!("it stays down") };
        assert_eq!(manual.command.as_deref(), Some("docker update --restart=unless-stopped e1"));
        assert_eq!(manual.setting.as_ref().map(name_policy), Some("on-failure:3"));
        assert_eq!(judge(&json!({}), &json!({ "com.docker.swarm.service.id": "1" })), BootStart::Hidden);
    }
}
