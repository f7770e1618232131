//! Containers during a recovery. They are stopped and started by name: `compose up` would replace one whose file has changed.

use super::DockerCluster;
use super::boot::{judge_policy, name_policy};
use super::container::Container;
use super::obstacles::list_obstacles;
use super::units::{has_enabled_unit, list_units, show_units};
use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::error::{ErrorChain, ErrorContext, format_err};
use crate::facts::{BootSetting, BootStart, ServerActivity};
use crate::host::volumes::{
    BootPolicyError, ChildStream, ContainerHold, ContainerRuntime, ContainerState, HELPER_LABEL,
    HelperStream, HoldCheck, HoldEnd, HoldObstacle, ObstacleKind, find_helper_program,
};
use async_trait::async_trait;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

const PROGRAM: &str = "quorate-helper";

const NO_RESTART: &str = "no";

const UPDATE_ATTEMPTS: u32 = 20;
const UPDATE_PAUSE: Duration = Duration::from_millis(150);

/// The input is an archive with the helper, of $2 bytes. Requests follow when the helper has answered.
/// podman's `--rm` also removes an anonymous volume that was given by name, if the member's container is gone by then.
const START_HELPER: &str = r#"
engine=$1 bytes=$2 cleanup=$3
shift 3
id=$("$engine" --log-level=error create "$cleanup" "$@" </dev/null) || exit
head -c "$bytes" | "$engine" --log-level=error cp - "$id:/" >&2 || { "$engine" rm "$id" >/dev/null; exit 1; }
[ "$cleanup" != --rm ] || exec "$engine" --log-level=error start --attach --interactive "$id"
"$engine" --log-level=error start --attach --interactive "$id"
"$engine" rm --force "$id" >/dev/null 2>&1
"#;

/// The earlier state of each container, by its name.
type Before = BTreeMap<String, ContainerBefore>;

#[derive(Serialize, Deserialize)]
struct ContainerBefore {
    /// The restart policy, as a value of the option `--restart`.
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

impl DockerCluster {
    /// Runs the engine's program with these arguments, and returns its output.
    async fn order(&self, arguments: &[&str], deadline: Deadline) -> Result<String, ErrorChain> {
        let output = self.engine.run(&[&[self.engine.program], arguments].concat(), None, deadline).await?;
        let text = |bytes| String::from_utf8_lossy(bytes).trim().to_owned();
        match output.code {
            0 => Ok(text(&output.stdout)),
            _ => {
                Err(format_err!("`{}` failed: {}", self.engine.format_command(arguments), output.messages()))
            }
        }
    }

    async fn change(&self, arguments: &[&str], deadline: Deadline) -> Result<(), ErrorChain> {
        let changed = self.order(arguments, deadline).await;
        *self.fresh_until.lock().await = Deadline::after(Duration::ZERO);
        changed.map(drop)
    }

    /// podman takes only one container. Both engines fail if its process ends during the call, as it does in a crash loop.
    async fn set_restart_policy(
        &self,
        name: &str,
        policy: &str,
        deadline: Deadline,
    ) -> Result<(), ErrorChain> {
        let words = ["update", &format!("--restart={policy}"), "--", name];
        let mut changed = self.change(&words, deadline).await;
        for _ in 1..UPDATE_ATTEMPTS {
            if changed.is_ok() || deadline.remaining() <= UPDATE_PAUSE {
                break;
            }
            tokio::time::sleep(UPDATE_PAUSE).await;
            changed = self.change(&words, deadline).await;
        }
        changed
    }

    async fn find_fixed_policy(&self, deadline: Deadline) -> Result<Option<HoldObstacle>, ErrorChain> {
        let members = self.list_members();
        let containers = members.iter().map(|member| &member.container);
        let with_policy =
            containers.filter(|one| one.is_of_podman() && one.read_restart_policy() != NO_RESTART);
        let names: Vec<&str> = with_policy.map(Container::name).collect();
        if names.is_empty() {
            return Ok(None);
        }
        // Before 4.3, there is no such command.
        let help = self.engine.run(&[self.engine.program, "update", "--help"], None, deadline).await?;
        Ok((!String::from_utf8_lossy(&help.stdout).contains("--restart")).then(|| HoldObstacle {
            kind: ObstacleKind::Other,
            why: format!("this podman cannot switch off the restart policy of {}", names.join(", ")),
            instead: "Upgrade to podman 5.1 or later. Or save a snapshot, create these containers again with the same volumes and \
                      without a restart policy, and start only the containers that have their data."
                .into(),
        }))
    }
}

#[async_trait]
impl ContainerRuntime for DockerCluster {
    fn place(&self) -> String {
        self.place.clone()
    }

    async fn check_hold(&self, deadline: Deadline) -> Result<HoldCheck, ErrorChain> {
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
        let before = serde_json::to_string(&containers().map(describe).collect::<Before>())?;
        let (units, fixed) =
            tokio::try_join!(list_units(&self.engine, deadline), self.find_fixed_policy(deadline))?;
        let obstacles = containers()
            .filter_map(|one| Some(list_obstacles(one, &units).into_iter().next()?.into_hold_obstacle(one)));
        Ok(HoldCheck { before, obstacles: obstacles.chain(fixed).collect() })
    }

    async fn hold(&self, _: &Consent, hold: &ContainerHold, deadline: Deadline) -> Result<(), ErrorChain> {
        let before: Before = serde_json::from_str(&hold.before)?;
        // A policy may have been set since the plan. An old podman can set none, so it is asked only if there is one.
        let members = self.list_members();
        let is_needless = |name: &str| {
            let mut containers = members.iter().map(|member| &member.container);
            containers.any(|one| {
                one.name() == name && one.is_of_podman() && one.read_restart_policy() == NO_RESTART
            })
        };
        let names: Vec<&String> = before
            .iter()
            .filter(|(name, one)| one.restart != NO_RESTART || !is_needless(name))
            .map(|(name, _)| name)
            .collect();
        for name in names {
            self.set_restart_policy(name, NO_RESTART, deadline).await?;
        }
        Ok(())
    }

    async fn release(
        &self,
        _: &Consent,
        hold: &ContainerHold,
        _: HoldEnd<'_>,
        deadline: Deadline,
    ) -> Result<(), ErrorChain> {
        let before: Before = serde_json::from_str(&hold.before)?;
        for (name, ContainerBefore { restart, runs }) in &before {
            if restart != NO_RESTART {
                self.set_restart_policy(name, restart, deadline).await?;
            }
            if *runs {
                self.change(&["start", "--", name], deadline).await?;
            }
        }
        Ok(())
    }

    async fn read_state(&self, name: &str, deadline: Deadline) -> Result<ContainerState, ErrorChain> {
        let state =
            self.order(&["container", "inspect", "--format={{.State.Status}}", "--", name], deadline).await?;
        Ok(match state.as_str() {
            "running" | "paused" => ContainerState::Running,
            "exited" | "created" | "configured" => ContainerState::Stopped,
            _ => ContainerState::Changing,
        })
    }

    /// The servers survive a kill. Without a quorum, their own end only waits for one.
    async fn stop(&self, _: &Consent, name: &str, deadline: Deadline) -> Result<(), ErrorChain> {
        self.change(&["stop", "-t", "2", "--", name], deadline).await
    }

    async fn start(&self, _: &Consent, name: &str, deadline: Deadline) -> Result<(), ErrorChain> {
        self.change(&["start", "--", name], deadline).await
    }

    async fn read_boot(&self, name: &str, deadline: Deadline) -> Result<BootStart, BootPolicyError> {
        let members = self.refresh_members().await;
        let container = members.iter().map(|member| &member.container).find(|one| one.name() == name);
        let container = container.ok_or_else(|| BootPolicyError::Gone(name.to_owned()))?;
        let by_policy = judge_policy(container, &self.engine.name_command(&[]));
        if !matches!(by_policy, BootStart::Manual(_)) {
            return Ok(by_policy);
        }
        let units = show_units(&self.engine, deadline)
            .await
            .map_err(|output| BootPolicyError::Engine { output: output.to_string() })?;
        Ok(if has_enabled_unit(&units, container) { BootStart::Hidden } else { by_policy })
    }

    async fn set_boot(
        &self,
        _: &Consent,
        name: &str,
        setting: &BootSetting,
        deadline: Deadline,
    ) -> Result<(), BootPolicyError> {
        let changed = self.set_restart_policy(name, name_policy(setting), deadline).await;
        changed.map_err(|output| BootPolicyError::Engine { output: output.to_string() })
    }

    fn name_commands(&self, name: &str) -> [Vec<String>; 2] {
        ["stop", "start"].map(|verb| self.engine.name_command(&[verb, name]))
    }

    /// Volumes are given by name: with `--volumes-from`, `--rm` could remove one that has none of its own.
    async fn open_helper(&self, name: &str, deadline: Deadline) -> Result<Box<dyn HelperStream>, ErrorChain> {
        let members = self.list_members();
        let member = members.iter().map(|member| &member.container).find(|one| one.name() == name);
        let member = member.with_context(|| format!("the container {name} is gone"))?;
        let image = member.0["Image"].as_str().unwrap_or_default();
        // The engine may be on another machine, or emulate the architecture of the image.
        let architecture =
            self.order(&["image", "inspect", "--format={{.Architecture}}", "--", image], deadline).await?;
        let archive = pack_helper(find_helper_program(&architecture)?)?;
        let cleanup = if member.is_of_podman() { "--image-volume=ignore" } else { "--rm" };
        let mut words: Vec<String> =
            ["sh", "-c", START_HELPER, "sh", self.engine.program, &archive.len().to_string(), cleanup]
                .map(str::to_owned)
                .into();
        let fixed = "--interactive --network=none --no-healthcheck --log-driver=none --workdir=/ --security-opt=label=disable";
        words.extend(fixed.split(' ').map(str::to_owned));
        words.extend([format!("--label={HELPER_LABEL}={name}"), format!("--entrypoint=/{PROGRAM}")]);
        words.extend(member.list_helper_options());
        words.extend([image.to_owned(), "serve".to_owned()]);
        let mut stream = ChildStream::start(self.engine.open_command(&words, deadline)).await?;
        stream.send(&archive).await?;
        Ok(Box::new(stream))
    }

    /// Each has ended with its input, and is removed then.
    async fn remove_helpers(&self, _: Deadline) {}
}
