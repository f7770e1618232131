//! Units of systemd that run a container in the foreground. When the container stops, such a unit removes it or starts it again.

use super::container::Container;
use super::engine::Engine;
use crate::deadline::Deadline;
use crate::error::{ErrorChain, bail};

/// Shows the units of the system and of the user. A machine without systemd has no units.
const SHOW_UNITS: &str = r"
for manager in --system --user; do
    systemctl $manager show --all --property=Id,Type,RemainAfterExit,ActiveState,UnitFileState,WorkingDirectory,ExecStart '*.service' 2>/dev/null ||
        [ $manager = --user ] || [ ! -d /run/systemd/system ] || exit
    echo
done
";

#[derive(Debug)]
pub(super) struct EngineUnit {
    pub(super) name: String,
    /// The words of the unit's `ExecStart`.
    words: Vec<String>,
    dir: String,
}

pub(super) async fn list_units(engine: &Engine, deadline: Deadline) -> Result<Vec<EngineUnit>, ErrorChain> {
    Ok(show_units(engine, deadline).await?.split("\n\n").filter_map(EngineUnit::parse).collect())
}

/// Whether an enabled unit names the container or its compose project, also one that does not watch what it starts.
pub(super) fn has_enabled_unit(shown: &str, container: &Container) -> bool {
    let enabled = shown
        .split("\n\n")
        .filter(|unit| matches!(read_property(unit, "UnitFileState"), Some("enabled" | "generated")));
    enabled
        .filter_map(EngineUnit::parse_command)
        .any(|unit| unit.runs_container(container) || unit.names_project(container))
}

fn read_property<'a>(shown: &'a str, key: &str) -> Option<&'a str> {
    shown.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix('='))
}

pub(super) async fn show_units(engine: &Engine, deadline: Deadline) -> Result<String, ErrorChain> {
    let output = engine.run(&["sh", "-c", SHOW_UNITS], None, deadline).await?;
    if output.code != 0 || output.truncated {
        bail!("the units of systemd cannot be listed");
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

impl EngineUnit {
    fn parse_command(shown: &str) -> Option<EngineUnit> {
        let read = |key| read_property(shown, key);
        let command = read("ExecStart")?.split_once("argv[]=")?.1.split(" ; ").next()?;
        Some(EngineUnit {
            name: read("Id")?.to_owned(),
            words: command.split([' ', '=']).map(str::to_owned).collect(),
            dir: read("WorkingDirectory").unwrap_or_default().to_owned(),
        })
    }

    /// `None` if it calls no engine, does not watch what it starts, or is switched off.
    pub(super) fn parse(shown: &str) -> Option<EngineUnit> {
        let read = |key| read_property(shown, key);
        let unit = EngineUnit::parse_command(shown)?;
        let is_off = matches!(read("ActiveState"), Some("inactive" | "failed"))
            && read("UnitFileState") != Some("enabled");
        let calls_engine = unit.has_word(&["docker", "podman", "docker-compose", "podman-compose"]);
        let stays_attached = unit.has_word(&["-a", "-ai", "--attach"])
            || unit.has_word(&["run", "up"]) && !unit.has_word(&["-d", "--detach"]);
        let only_starts =
            read("Type") == Some("oneshot") || read("RemainAfterExit") == Some("yes") && !stays_attached;
        (calls_engine && !is_off && !only_starts).then_some(unit)
    }

    fn has_word(&self, names: &[&str]) -> bool {
        self.words.iter().any(|word| names.contains(&word.rsplit('/').next().unwrap_or(word)))
    }

    pub(super) fn runs_container(&self, container: &Container) -> bool {
        let mut started = self.words.iter().skip_while(|word| *word != "start");
        started.any(|word| container.is_named(word))
            || self.words.windows(2).any(|pair| pair[0] == "--name" && container.is_named(&pair[1]))
    }

    fn names_project(&self, container: &Container) -> bool {
        let mut files = container.find_compose_file().into_iter().flat_map(|files| files.split(','));
        container.find_project_dir() == Some(self.dir.as_str())
            || files.any(|file| self.words.iter().any(|word| word == file))
    }

    /// Such a unit ends when the last container of the project stops.
    pub(super) fn runs_project(&self, container: &Container) -> bool {
        self.names_project(container)
            && self.has_word(&["up"])
            && !self.has_word(&["-d", "--detach", "--wait"])
    }
}
