//! Which command the declared service of a member starts.

use super::find_server_command;
use super::start::FILE_LIMIT;
use crate::facts::BackendKind;
use crate::host::Host;
use crate::host::launch::{LaunchCommand, UnitLaunch};
use crate::host::path_map::PathMap;
use crate::service::{Launch, ServiceManager};
use crate::transport::Deadline;
use std::path::Path;

pub(super) async fn find_command(
    service: &ServiceManager,
    backend: BackendKind,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<(LaunchCommand, PathMap), String> {
    let mut unexported = Vec::new();
    let launched = match service {
        ServiceManager::Commands(lines) => {
            let command;
            (command, unexported) = read_shell_line(&lines.start, host, deadline).await?;
            vec![(command, PathMap::default())]
        }
        other => match other.kind().read_launch(host, deadline).await? {
            Launch::Command(command) if command.unread.has_own_files => {
                return Err(format!(
                    "{} gives the server other files than its host has",
                    name_service(service)
                ));
            }
            Launch::Command(command) => vec![(command, PathMap::default())],
            Launch::Containers(_, all) => all.into_iter().map(|one| (one.command, one.paths)).collect(),
        },
    };
    let mut servers =
        launched.into_iter().filter_map(|(command, paths)| Some((find_server_command(&command)?, paths)));
    let name = name_service(service);
    match servers.find(|((found, _), _)| *found == backend) {
        None => Err(format!("{name} does not start the server itself")),
        Some(((_, command), _)) if command.argv.iter().any(|word| word.contains(['$', '`'])) => {
            Err(format!("a shell completes the arguments in {name}"))
        }
        Some(((_, mut command), paths)) => {
            command
                .env
                .retain(|name, value| !unexported.iter().any(|own| (&own.0, &own.1) == (name, &*value)));
            Ok((command, paths))
        }
    }
}

/// A start command can be long, and have a secret.
pub(super) fn name_service(service: &ServiceManager) -> String {
    match service {
        ServiceManager::Commands(_) => "its start command".to_owned(),
        other => other.kind().describe(),
    }
}

/// With the variables of the files that it reads first. Also returns those of them that only the shell has.
async fn read_shell_line(
    line: &str,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<(LaunchCommand, Vec<(String, String)>), String> {
    let (mut unexported, mut exports_all) = (Vec::new(), false);
    let mut command =
        LaunchCommand { argv: ["sh", "-c", line].map(str::to_owned).into(), ..LaunchCommand::default() };
    for part in command.started_commands() {
        match part.argv.iter().map(String::as_str).collect::<Vec<_>>()[..] {
            ["." | "source", file] if file.starts_with('/') => {
                let text = host
                    .read_file(Path::new(file), FILE_LIMIT, deadline)
                    .await
                    .map_err(|error| error.to_string())?;
                let text = String::from_utf8_lossy(&text);
                let read = UnitLaunch { command: LaunchCommand::default(), variable_files: Vec::new() };
                let variables =
                    read.with_variables(std::iter::once(text.replace("export ", "").as_str())).env;
                let may_export = exports_all || ["export", "set -"].iter().any(|word| text.contains(word));
                unexported.extend(variables.clone().into_iter().filter(|_| !may_export));
                command.env.extend(variables);
            }
            ["set", ..] => exports_all = true,
            ["." | "source" | "eval" | "export", ..] => {
                return Err("a shell sets the variables of its server".to_owned());
            }
            _ => {}
        }
    }
    Ok((command, unexported))
}
