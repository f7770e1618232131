//! Why a pod does not serve: its status, its events, and the log of its last run.

use super::pod::MemberPod;
use super::{StatefulSetPods, group, path_beside, read_text};
use crate::containers::LOG_LINES;
use crate::deadline::Deadline;
use crate::error::{ErrorChain, format_err};
use crate::facts::{
    ContainerLook, DataStorage, MemberMachine, Observed, PodObstacle, ServerActivity, ServiceRuns,
};
use crate::kubernetes::{Method, ObjectFields, convert_time, describe_answer, encode};
use crate::quote::{command_line, shell_join};
use crate::service::{LogSource, LogTail};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::List;
use k8s_openapi::api::core::v1::{ContainerStateTerminated, Event};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;

/// A run that is shorter has probably failed for the reason for which the next one will.
const SHORT_RUN: SignedDuration = SignedDuration::from_mins(2);

/// Between the event that the kubelet kills a container, and its end: the usual grace period, twice.
const KILL_TIME: SignedDuration = SignedDuration::from_mins(1);

fn read_time(time: &Option<Time>) -> Option<Timestamp> {
    convert_time(time.as_ref()?.0)
}

fn read_event_time(event: &Event) -> Option<Timestamp> {
    let of_series = event.series.as_ref().and_then(|series| series.last_observed_time.as_ref());
    let last = of_series.map(|time| time.0).or(event.last_timestamp.as_ref().map(|time| time.0));
    convert_time(last.or(event.event_time.as_ref().map(|time| time.0))?)
}

impl StatefulSetPods {
    pub(super) async fn look_at_pod(
        &self,
        pod: &MemberPod,
        all: &[MemberPod],
        deadline: Deadline,
    ) -> (MemberMachine, Vec<LogTail>) {
        let is_lost = pod.exists && self.is_node_lost(pod);
        let (events, logs) = tokio::join!(self.read_events(pod, deadline), async {
            if is_lost {
                Err(format_err!("its node does not report"))
            } else {
                self.read_logs(pod, deadline).await
            }
        });
        let activity = pod.read_activity();
        let obstacle = match is_lost {
            true => Some((PodObstacle::NodeLost, pod.find_node().unwrap_or_default().to_owned())),
            false => self.find_obstacle(pod, all, &events),
        };
        let command =
            |verb: &str, name: &str| command_line(&format!("{} {verb}", shell_join(&self.kubectl)), &[name]);
        let is_group = group::is_group(&self.set);
        let set = if is_group {
            group::name_definition(&pod.object)
        } else {
            format!("the StatefulSet {}", self.set.name())
        };
        // A new pod loses what is on no claim, and the old one runs its hook first. Only a StatefulSet is known to make a new one.
        let may_be_deleted = !is_group
            && pod.find_storage().0 == Observed::Known(DataStorage::Durable)
            && (activity != ServerActivity::Running || self.judge_hooks() == Observed::Known(false));
        let service = ServiceRuns {
            name: format!("the pod {}", pod.name),
            restarts: pod.count_restarts(),
            ending: pod.read_ending(),
            start_line: may_be_deleted.then(|| command("delete pod", &pod.name)),
            definition: Some(set.clone()),
            ..ServiceRuns::default()
        };
        let describe_command = if pod.exists {
            command("describe pod", &pod.name)
        } else {
            command("describe statefulset", self.set.name())
        };
        let machine = MemberMachine {
            activity: if is_lost {
                Observed::unknown("its node does not report")
            } else {
                Observed::Known(activity)
            },
            service: Some(service),
            log: Observed::unknown(
                logs.as_ref().err().map_or_else(|| "it has none yet".to_owned(), ErrorChain::to_string),
            ),
            settings: Some(set),
            data_dir: pod.server.dirs.first().map(|dir| dir.display().to_string()),
            disk: Observed::unknown("it is in a pod"),
            container: Some(ContainerLook {
                name: pod.name.clone(),
                obstacle,
                describe_command,
                has_never_run: false,
            }),
            ..MemberMachine::default()
        };
        (machine, logs.unwrap_or_default())
    }

    /// The events of the pod, or of the StatefulSet if that has not created it, the newest first. They only add to the status, so a
    /// failure to read them is no error.
    async fn read_events(&self, pod: &MemberPod, deadline: Deadline) -> Vec<Event> {
        let uid = if pod.exists { pod.object.uid() } else { self.set.uid() };
        let selector = format!("involvedObject.uid={uid}");
        let path = format!("{}?fieldSelector={}", path_beside(&self.set, "events"), encode(&selector));
        let list: List<Event> = self.api.get(&path, deadline).await.ok().flatten().unwrap_or_default();
        let mut events = list.items;
        events.sort_by_key(|event| std::cmp::Reverse(read_event_time(event)));
        events
    }

    pub(super) fn find_obstacle(
        &self,
        pod: &MemberPod,
        all: &[MemberPod],
        events: &[Event],
    ) -> Option<(PodObstacle, String)> {
        let find = |reasons: &[&str]| events.iter().find(|event| reasons.contains(&read_text(&event.reason)));
        let message = |event: &Event| read_text(&event.message).to_owned();
        match pod.find_obstacle() {
            Some((PodObstacle::NotCreated, _)) => {
                let mut earlier = all.iter().take_while(|other| other.name != pod.name);
                let blocker = earlier.find(|other| !other.is_ready()).filter(|_| self.set.is_ordered());
                let refusal = find(&["FailedCreate", "SuccessfulCreate"])
                    .filter(|event| read_text(&event.reason) == "FailedCreate");
                Some(match blocker {
                    Some(blocker) => (PodObstacle::WaitsForTurn, blocker.name.clone()),
                    None => (PodObstacle::NotCreated, refusal.map(message).unwrap_or_default()),
                })
            }
            Some((PodObstacle::Starting, state)) => {
                Some(match find(&["FailedMount", "FailedAttachVolume", "FailedCreatePodSandBox"]) {
                    Some(event) if read_text(&event.reason) != "FailedCreatePodSandBox" => {
                        (PodObstacle::Volume, message(event))
                    }
                    Some(event) => (PodObstacle::Starting, message(event)),
                    None => (PodObstacle::Starting, state),
                })
            }
            None => {
                let ended = read_time(&pod.find_last_run()?.finished_at)?;
                let kill = find(&["Killing"]).filter(|event| message(event).contains(" probe"))?;
                // The kubelet drops repeated events for minutes, so one can stand for the later kills too.
                let is_last =
                    read_event_time(kill)?.duration_since(ended).abs() <= KILL_TIME || kill.count > Some(1);
                is_last.then(|| (PodObstacle::Probe, message(kill)))
            }
            found => found,
        }
    }

    /// For a container that waits, the kubelet gives the log of its last run.
    async fn read_logs(&self, pod: &MemberPod, deadline: Deadline) -> Result<Vec<LogTail>, ErrorChain> {
        let last_run = pod.find_last_run();
        let is_running = pod.read_activity() == ServerActivity::Running;
        if !is_running && last_run.is_none() {
            return Ok(Vec::new());
        }
        let is_short = |run: &ContainerStateTerminated| {
            Some(read_time(&run.finished_at)?.duration_since(read_time(&run.started_at)?) < SHORT_RUN)
        };
        let has_just_failed = last_run.is_some_and(|run| run.exit_code != 0 && is_short(run) == Some(true));
        let last = self.read_log(pod, false, deadline).await;
        // A run that has just begun has logged nothing yet.
        let has_nothing = last
            .as_ref()
            .map_or(true, |log| log.text.is_empty() || log.text.starts_with(b"unable to retrieve"));
        if has_just_failed
            && has_nothing
            && let Ok(previous) = self.read_log(pod, true, deadline).await
        {
            return Ok(vec![previous]);
        }
        Ok(vec![last?])
    }

    async fn read_log(
        &self,
        pod: &MemberPod,
        is_previous: bool,
        deadline: Deadline,
    ) -> Result<LogTail, ErrorChain> {
        let request =
            format!("log?container={}&tailLines={LOG_LINES}&previous={is_previous}", encode(&pod.container));
        let answer = self.api.send(Method::GET, &self.pod_path(&pod.name, &request), None, deadline).await;
        let answer = answer.map_err(crate::facts::Trouble::without_kind)?;
        if answer.status != 200 {
            return Err(describe_answer(&answer).without_kind());
        }
        let verb = format!(
            "{} logs --tail=50{} -c",
            shell_join(&self.kubectl),
            if is_previous { " --previous" } else { "" }
        );
        Ok(LogTail {
            command: command_line(&command_line(&verb, &[&pod.container]), &[&pod.name]),
            text: answer.body,
            source: LogSource::Pod,
        })
    }
}
