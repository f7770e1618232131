//! Containers during a recovery. They are stopped and started by name: `compose up` would replace one whose file has changed.

use super::DockerCluster;
use super::container::Container;
use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::facts::ServerActivity;
use crate::host::volumes::{
    ChildStream, ContainerHold, ContainerRuntime, ContainerState, HELPER_LABEL, HelperStream, HoldCheck,
    HoldObstacle, ObstacleKind, find_helper_program,
};
use async_trait::async_trait;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

const PROGRAM: &str = "quorate-helper";

/// The input is an archive with the helper, of $2 bytes. Requests follow when the helper has answered.
const START_HELPER: &str = r#"
engine=$1 bytes=$2
shift 2
id=$("$engine" create "$@" </dev/null) || exit
head -c "$bytes" | "$engine" cp - "$id:/" >&2 || { "$engine" rm --volumes "$id" >/dev/null; exit 1; }
exec "$engine" start --attach --interactive "$id"
"#;

/// By the name of the container.
type Before = BTreeMap<String, ContainerBefore>;

#[derive(Serialize, Deserialize)]
struct ContainerBefore {
    /// As the option `--restart`.
    restart: String,
    runs: bool,
}

fn pack_helper(program: &[u8]) -> std::io::Result<Vec<u8>> {
    let mut header = tar::Header::new_ustar();
    header.set_size(program.len() as u64);
    header.set_mode(0o555);
    let mut archive = tar::Builder::new(Vec::new());
    archive.append_data(&mut header, PROGRAM, program)?;
    archive.into_inner()
}

fn find_obstacle(container: &Container) -> Option<HoldObstacle> {
    let name = container.name();
    let (why, instead) = if container.0["HostConfig"]["AutoRemove"] == true {
        (
            "was started with --rm: a stop would remove it",
            "Save a snapshot of it, and create the containers again without --rm.",
        )
    } else if container.0["Config"]["Labels"]["com.docker.swarm.service.id"].is_string() {
        (
            "is a task of a swarm, which would replace it",
            "`quorate runbook show pods` says what is safe by hand.",
        )
    } else if container.state() == "paused" {
        ("is paused", "Let it continue with `unpause`: that may bring the quorum back.")
    } else {
        return None;
    };
    Some(HoldObstacle {
        kind: ObstacleKind::Other,
        why: format!("the container {name} {why}"),
        instead: instead.into(),
    })
}

impl DockerCluster {
    /// Returns its output.
    async fn order(&self, arguments: &[&str], deadline: Deadline) -> Result<String, String> {
        let output = self.engine.run(&[&[self.engine.program], arguments].concat(), None, deadline).await?;
        let text = |bytes| String::from_utf8_lossy(bytes).trim().to_owned();
        match output.code {
            0 => Ok(text(&output.stdout)),
            _ => Err(format!("`{}` failed: {}", self.engine.format_command(arguments), text(&output.stderr))),
        }
    }

    async fn change(&self, arguments: &[&str], deadline: Deadline) -> Result<(), String> {
        let changed = self.order(arguments, deadline).await;
        *self.fresh_until.lock().await = Deadline::after(Duration::ZERO);
        changed.map(drop)
    }
}

#[async_trait]
impl ContainerRuntime for DockerCluster {
    fn place(&self) -> String {
        self.place.clone()
    }

    async fn check_hold(&self, _: Deadline) -> Result<HoldCheck, String> {
        let members = self.refresh_members().await;
        let containers = || members.iter().map(|member| &member.container);
        let describe = |one: &Container| {
            (
                one.name().to_owned(),
                ContainerBefore {
                    restart: one.read_restart_policy(),
                    runs: one.read_activity() != ServerActivity::Stopped,
                },
            )
        };
        let before = serde_json::to_string(&containers().map(describe).collect::<Before>())
            .map_err(|error| error.to_string())?;
        Ok(HoldCheck { before, obstacles: containers().filter_map(find_obstacle).collect() })
    }

    async fn hold(&self, _: &Consent, hold: &ContainerHold, deadline: Deadline) -> Result<(), String> {
        let before: Before = serde_json::from_str(&hold.before).map_err(|error| error.to_string())?;
        let words: Vec<&str> =
            ["update", "--restart=no", "--"].into_iter().chain(before.keys().map(String::as_str)).collect();
        self.change(&words, deadline).await
    }

    async fn release(
        &self,
        _: &Consent,
        hold: &ContainerHold,
        _: bool,
        deadline: Deadline,
    ) -> Result<(), String> {
        let before: Before = serde_json::from_str(&hold.before).map_err(|error| error.to_string())?;
        for (name, ContainerBefore { restart, runs }) in &before {
            self.change(&["update", &format!("--restart={restart}"), "--", name], deadline).await?;
            if *runs {
                self.change(&["start", "--", name], deadline).await?;
            }
        }
        Ok(())
    }

    async fn read_state(&self, name: &str, deadline: Deadline) -> Result<ContainerState, String> {
        let state =
            self.order(&["container", "inspect", "--format={{.State.Status}}", "--", name], deadline).await?;
        Ok(match state.as_str() {
            "running" | "paused" => ContainerState::Running,
            "exited" | "created" | "configured" => ContainerState::Stopped,
            _ => ContainerState::Changing,
        })
    }

    /// The servers survive a kill. Without a quorum, their own end only waits for one.
    async fn stop(&self, _: &Consent, name: &str, deadline: Deadline) -> Result<(), String> {
        self.change(&["stop", "-t", "2", "--", name], deadline).await
    }

    async fn start(&self, _: &Consent, name: &str, deadline: Deadline) -> Result<(), String> {
        self.change(&["start", "--", name], deadline).await
    }

    fn name_commands(&self, name: &str) -> [Vec<String>; 2] {
        ["stop", "start"].map(|verb| self.engine.name_command(&[verb, name]))
    }

    /// Volumes are given by name: with `--volumes-from`, `--rm` could remove one that has none of its own.
    async fn open_helper(&self, name: &str, deadline: Deadline) -> Result<Box<dyn HelperStream>, String> {
        let members = self.list_members();
        let member = members.iter().map(|member| &member.container).find(|one| one.name() == name);
        let member = member.ok_or_else(|| format!("the container {name} is gone"))?;
        let image = member.0["Image"].as_str().unwrap_or_default();
        // The engine may be on another machine, or emulate the architecture of the image.
        let architecture =
            self.order(&["image", "inspect", "--format={{.Architecture}}", "--", image], deadline).await?;
        let archive = pack_helper(find_helper_program(&architecture)?).map_err(|error| error.to_string())?;
        let mut words: Vec<String> =
            ["sh", "-c", START_HELPER, "sh", self.engine.program, &archive.len().to_string()]
                .map(str::to_owned)
                .into();
        let fixed = "--interactive --rm --network=none --no-healthcheck --log-driver=none --workdir=/ --security-opt=label=disable";
        words.extend(fixed.split(' ').map(str::to_owned));
        words.extend([format!("--label={HELPER_LABEL}={name}"), format!("--entrypoint=/{PROGRAM}")]);
        words.extend(member.list_helper_options());
        words.extend([image.to_owned(), "serve".to_owned()]);
        let mut stream = ChildStream::start(self.engine.open_command(&words, deadline)).await?;
        stream.send(&archive).await?;
        Ok(Box::new(stream))
    }

    /// Each has ended with its input, and the engine removes it.
    async fn remove_helpers(&self, _: Deadline) {}
}
