//! What the probes and the preStop hook of a pod do. A script of the image is read from a running container: images have different
//! scripts at the same path.

use super::exec::PodCommand;
use super::pod::MemberPod;
use super::template::{describe_container, find_container};
use super::{StatefulSetPods, read_list, read_text};
use crate::deadline::Deadline;
use crate::discovery::contained::ContainerSpec;
use crate::error::{ErrorChain, format_err};
use crate::facts::{BackendKind, Observed, QuorumNeed, ServerActivity};
use crate::format::probes::{find_image_script, needs_quorum, removes_member};
use crate::format::shell::{list_programs, list_script_programs};
use k8s_openapi::api::core::v1::{Container, ExecAction, HTTPGetAction, LifecycleHandler, Pod, Probe};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use std::collections::BTreeMap;
use std::path::Path;

/// Programs whose arguments show what a probe or a hook does.
const PLAIN_PROGRAMS: [&str; 14] = [
    "etcdctl",
    "consul",
    "curl",
    "wget",
    "nc",
    "echo",
    "sleep",
    "true",
    "pgrep",
    "test",
    "cat",
    "kill",
    "zkServer.sh",
    "zkCli.sh",
];

/// The plain programs that can change the member list.
const CLIENTS: [&str; 5] = ["etcdctl", "consul", "curl", "wget", "zkCli.sh"];

/// These programs neither talk to a server nor start a program.
const UTILITIES: &str = ": [ [[ basename cd cut date dirname exit export false grep head hostname ls pidof pkill printf ps return rm seq set \
                         sync tail tee touch tr unset wait wc";

const MAX_SCRIPTS: usize = 8;
const MAX_SCRIPT_BYTES: usize = 64 << 10;

const PRINT_SCRIPT: &str = r#"head -c "$1" <"$(command -v "$0" || echo "$0")""#;

/// The text, or why it was not read, by the image and the name by which it is run.
pub(super) type ImageScripts = BTreeMap<(String, String), Result<String, ErrorChain>>;

/// The command or the HTTP request of a probe or a hook. Both are empty if the container has no such probe or hook.
#[derive(Clone, Copy, Default)]
struct Action<'a> {
    argv: &'a [String],
    path: &'a str,
}

impl<'a> Action<'a> {
    fn new(exec: Option<&'a ExecAction>, http_get: Option<&'a HTTPGetAction>) -> Action<'a> {
        Action {
            argv: exec.map(|exec| read_list(&exec.command)).unwrap_or_default(),
            path: http_get.map(|get| read_text(&get.path)).unwrap_or_default(),
        }
    }

    fn from_probe(probe: Option<&'a Probe>) -> Action<'a> {
        probe.map(|probe| Action::new(probe.exec.as_ref(), probe.http_get.as_ref())).unwrap_or_default()
    }

    fn from_hook(hook: Option<&'a LifecycleHandler>) -> Action<'a> {
        hook.map(|hook| Action::new(hook.exec.as_ref(), hook.http_get.as_ref())).unwrap_or_default()
    }
}

/// A probe or a hook, followed through its scripts.
#[derive(Default)]
struct Trace {
    texts: Vec<String>,
    has_plain_program: bool,
    has_client: bool,
    /// Programs whose text is not there.
    unread: Vec<String>,
}

fn may_be_script(program: &str) -> bool {
    (program.contains('/') || program.ends_with(".sh"))
        && program.chars().all(|c| c.is_ascii_alphanumeric() || "/._-".contains(c))
}

pub(super) struct ScriptReader<'a> {
    pub(super) backend: BackendKind,
    pub(super) spec: &'a ContainerSpec,
    pub(super) scripts: &'a ImageScripts,
}

impl ScriptReader<'_> {
    fn find_in_image(&self, program: &str) -> Option<&Result<String, ErrorChain>> {
        self.scripts.get(&(self.spec.image.clone(), program.to_owned()))
    }

    fn find_mounted(&self, program: &str) -> Option<String> {
        Some(String::from_utf8_lossy(self.spec.files.get(Path::new(program))?).into_owned())
    }

    fn trace(&self, action: Action<'_>) -> Trace {
        let mut trace =
            Trace { texts: vec![action.argv.join(" "), action.path.to_owned()], ..Trace::default() };
        let mut programs = list_programs(action.argv);
        while let Some(program) = programs.pop() {
            let name = program.rsplit('/').next().unwrap_or_default();
            let script = self.find_mounted(&program).or_else(|| self.find_in_image(&program)?.clone().ok());
            match script {
                Some(script) if trace.texts.contains(&script) => {}
                Some(script) => {
                    programs.extend(list_script_programs(&script));
                    trace.texts.push(script);
                }
                None if PLAIN_PROGRAMS.contains(&name) => {
                    trace.has_plain_program = true;
                    trace.has_client |= CLIENTS.contains(&name);
                }
                None if UTILITIES.split(' ').any(|known| known == name) => {}
                None => trace.unread.push(program),
            }
        }
        trace
    }

    /// Only a path that was looked for is named: any other word may be a password.
    fn explain_unread<T>(&self, trace: &Trace) -> Observed<T> {
        match trace
            .unread
            .iter()
            .find_map(|program| Some((program, self.find_in_image(program)?.as_ref().err()?)))
        {
            Some((program, why)) => {
                Observed::unknown(format!("it runs {program}, which was not read ({why})"))
            }
            None => Observed::unknown("it runs a program or a function that quorate does not know"),
        }
    }

    /// Whether the hook removes the member. The answer no permits a restart, so it needs every program to be known.
    pub(super) fn judge_hook(&self, hook: Option<&LifecycleHandler>) -> Observed<bool> {
        let trace = self.trace(Action::from_hook(hook));
        match trace.texts.iter().any(|text| removes_member(self.backend, text)) {
            false if hook.is_some_and(|hook| hook.http_get.is_some()) => {
                Observed::unknown("it sends an HTTP request, whose effect is not known")
            }
            false if !trace.unread.is_empty() => self.explain_unread(&trace),
            false
                if trace.has_client && trace.texts.iter().any(|text| text.contains(['$', '`', '<', '|'])) =>
            {
                Observed::unknown("it runs a client with arguments or input that its text does not show")
            }
            removes => Observed::Known(removes),
        }
    }

    /// A probe asks one thing, so a client in its text is enough, whatever processes the answer.
    pub(super) fn judge_probe(
        &self,
        probe: Option<&Probe>,
        client_port: Option<u16>,
    ) -> Observed<QuorumNeed> {
        let action = Action::from_probe(probe);
        let command = action.argv.join(" ");
        let port = probe.and_then(|probe| self.find_port(probe));
        let asks_clients_port = command.contains("etcdctl") || port.is_some() && port == client_port;
        let mut trace = self.trace(action);
        for word in command.split(|c: char| c.is_whitespace() || ";|&\"'".contains(c)) {
            let mounted =
                self.find_mounted(word).filter(|text| text.starts_with("#!") || word.ends_with(".sh"));
            let script = mounted.or_else(|| find_image_script(word).map(str::to_owned));
            if script.is_some() || PLAIN_PROGRAMS.contains(&word.rsplit('/').next().unwrap_or(word)) {
                trace.has_plain_program = true;
                trace.unread.retain(|program| program != word);
                trace.texts.extend(script);
            }
        }
        let is_in_doubt =
            trace.unread.iter().any(|program| !trace.has_plain_program || program.ends_with(".sh"));
        match trace.texts.iter().any(|text| needs_quorum(self.backend, text)) {
            true => Observed::Known(QuorumNeed::Always),
            false if is_in_doubt => self.explain_unread(&trace),
            false if self.backend.profile().members.starts_silent && asks_clients_port => {
                Observed::Known(QuorumNeed::AfterRestart)
            }
            false => Observed::Known(QuorumNeed::Never),
        }
    }

    fn find_port(&self, probe: &Probe) -> Option<u16> {
        match probe.http_get.as_ref().map(|get| &get.port) {
            Some(IntOrString::String(name)) => {
                self.spec.ports.iter().find(|(own, _)| own == name).map(|(_, port)| *port)
            }
            Some(IntOrString::Int(number)) => (*number).try_into().ok(),
            None => probe.grpc.as_ref()?.port.try_into().ok(),
        }
    }

    /// The next script of the image on which an answer depends.
    fn find_wanted(&self, container: &Container) -> Option<String> {
        let hook = find_stop_hook(container);
        let hook = self.judge_hook(hook).known().is_none().then(|| Action::from_hook(hook));
        let probes = [container.liveness_probe.as_ref(), container.readiness_probe.as_ref()];
        let probes = probes.into_iter().filter(|probe| self.judge_probe(*probe, None).known().is_none());
        let mut unread = hook
            .into_iter()
            .chain(probes.map(Action::from_probe))
            .flat_map(|action| self.trace(action).unread);
        unread.find(|program| may_be_script(program) && self.find_in_image(program).is_none())
    }
}

fn find_stop_hook(container: &Container) -> Option<&LifecycleHandler> {
    container.lifecycle.as_ref()?.pre_stop.as_ref()
}

impl StatefulSetPods {
    pub(super) async fn read_scripts(&self, deadline: Deadline) -> ImageScripts {
        let mut scripts = ImageScripts::new();
        let pods = self.list_pods();
        let is_running =
            |pod: &&MemberPod| pod.read_activity() == ServerActivity::Running && !self.is_node_lost(pod);
        let (running, others): (Vec<&MemberPod>, Vec<&MemberPod>) = pods.iter().partition(is_running);
        for pod in running.into_iter().chain(others) {
            let spec = describe_container(&pod.object, &pod.container, &self.referenced);
            let container = find_container(&pod.object, &pod.container);
            while scripts.len() < MAX_SCRIPTS {
                let reader = ScriptReader { backend: self.backend, spec: &spec, scripts: &scripts };
                let Some(program) = reader.find_wanted(container) else { break };
                let text = match is_running(&pod) {
                    true => self.read_script(&pod.name, &program, deadline).await,
                    false => Err(format_err!("no container of its image is running")),
                };
                scripts.insert((spec.image.clone(), program), text);
            }
        }
        scripts
    }

    async fn read_script(&self, pod: &str, program: &str, deadline: Deadline) -> Result<String, ErrorChain> {
        let argv = ["sh", "-c", PRINT_SCRIPT, program, &MAX_SCRIPT_BYTES.to_string()];
        let text = self
            .read_output(
                PodCommand { pod, container: &self.name_container(pod), argv: &argv, input: &[] },
                deadline,
            )
            .await?;
        match text.len() < MAX_SCRIPT_BYTES && !text.contains('\0') {
            true => Ok(text),
            false => Err(format_err!("it is not a script of less than 64 KiB")),
        }
    }

    /// A pod runs the hook that it was created with, and the next pod gets that of the template.
    pub(super) fn judge_hooks(&self) -> Observed<bool> {
        let judge = |pod: &Pod, container: &str| {
            let spec = describe_container(pod, container, &self.referenced);
            let reader = ScriptReader { backend: self.backend, spec: &spec, scripts: &self.scripts };
            reader.judge_hook(find_stop_hook(find_container(pod, container)))
        };
        // The scripts of a new image cannot be read yet, and no restart runs them.
        let next =
            Some(judge(&self.set.sample_pod, &self.container)).filter(|answer| answer.known().is_some());
        let pods = self.list_pods();
        let answers = pods.iter().map(|pod| judge(&pod.object, &pod.container)).chain(next);
        let worst = answers.max_by_key(|answer| (answer.known() == Some(&true), answer.known().is_none()));
        worst.unwrap_or_else(|| Observed::unknown("it has no pods"))
    }
}
