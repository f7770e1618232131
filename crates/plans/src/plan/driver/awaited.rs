//! What a run waits for, for the line that it prints after a silence.

use crate::diagnostic::Wait;
use crate::plan::AnyCondition;
use crate::plan::executor::CheckResult;

/// The executor asks for a pause without naming the condition that it waits for: that is the last one that did not hold.
#[derive(Default)]
pub(super) struct AwaitedCondition {
    last_unmet: Option<String>,
    wait: Option<(String, Wait)>,
}

impl AwaitedCondition {
    pub(super) fn note_result(&mut self, condition: &AnyCondition, result: &CheckResult) {
        let reason = describe_awaited(condition);
        match result {
            CheckResult::Yes => drop(self.wait.take_if(|(awaited, _)| *awaited == reason)),
            CheckResult::No(_) | CheckResult::Unknown(_) => self.last_unmet = Some(reason),
        }
    }

    pub(super) fn note_pause(&mut self) {
        if let Some(reason) = self.last_unmet.take()
            && self.wait.as_ref().is_none_or(|(awaited, _)| *awaited != reason)
        {
            self.wait = Some((reason.clone(), Wait::begin(reason)));
        }
    }
}

/// Describes the condition without the result of its check, which can quote a command line of the config file.
fn describe_awaited(condition: &AnyCondition) -> String {
    let condition = condition.condition();
    match condition.explain_delay() {
        Some(delay) => format!("until {}; {delay}", condition.describe()),
        None => format!("until {}", condition.describe()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::{ProcessSpec, ServiceRunning, ServiceSpec};
    use crate::service::ServiceState;

    fn running_condition(manager: serde_json::Value) -> AnyCondition {
        let manager = serde_json::from_value(manager).expect("a service");
        let trace = ProcessSpec { program: "etcd".into(), path: "/var/lib/etcd".into(), data_dir: None };
        let service = ServiceSpec { manager, standing: ServiceState::Commands, trace };
        ServiceRunning { host: "m1".to_owned(), service }.into()
    }

    #[test]
    fn the_wait_for_a_static_pod_names_the_back_off_until_the_pod_runs() {
        let condition = running_condition(serde_json::json!({ "static-pod": "/manifests/etcd.yaml" }));
        let mut awaited = AwaitedCondition::default();
        awaited.note_result(&condition, &CheckResult::No("it is starting".to_owned()));
        assert!(awaited.wait.is_none(), "before its step, an effect is absent without a wait");
        awaited.note_pause();
        assert!(awaited.wait.as_ref().is_some_and(|(reason, _)| reason.contains("kubelet's back-off")));
        awaited.note_result(&condition, &CheckResult::Yes);
        assert!(awaited.wait.is_none());
    }

    #[test]
    fn a_wait_names_no_command_of_the_config_file() {
        let commands =
            serde_json::json!({ "start": "up secret", "stop": "down secret", "status": "is secret" });
        let condition = running_condition(serde_json::json!({ "commands": commands }));
        assert_eq!(describe_awaited(&condition), "until the server of /var/lib/etcd runs");
    }
}
