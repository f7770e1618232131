//! Which command the declared service of a member starts.

use super::launched::LaunchedServer;
use super::named_paths::NamedPaths;
use super::start::FILE_LIMIT;
use super::{InstalledServer, Inventory, find_server_command};
use crate::error::{ErrorChain, bail};
use crate::facts::{BackendKind, Observed};
use crate::host::Host;
use crate::host::launch::manifest::PodContainer;
use crate::host::launch::{LaunchCommand, UnitLaunch};
use crate::host::path_map::PathMap;
use crate::service::{Launch, ServiceManager};
use crate::transport::Deadline;
use std::path::Path;

/// What a service starts. It is read once, and answers every question about the command.
#[derive(Debug, Clone)]
pub struct ServiceStart {
    pub(super) backend: BackendKind,
    pub(super) service: Option<ServiceManager>,
    /// As a unit or a manifest declares it, possibly with a script in place of the server.
    pub launch: Option<Launch>,
    /// Unknown if the service does not show the command of a server of this system.
    pub server: Observed<LaunchedServer>,
}

impl ServiceStart {
    pub async fn read(
        backend: BackendKind,
        service: Option<&ServiceManager>,
        host: &dyn Host,
        deadline: Deadline,
    ) -> ServiceStart {
        let server = Observed::unknown("its service is not known");
        let mut start = ServiceStart { backend, service: service.cloned(), launch: None, server };
        match service {
            None => {}
            Some(service @ ServiceManager::Commands(lines)) => {
                match read_shell_line(&lines.start, host, deadline).await {
                    Ok((line, unexported)) => {
                        start.server = find_server(backend, service, &Launch::Command(line));
                        if let Observed::Known(server) = &mut start.server {
                            server.command.env.retain(|name, value| {
                                !unexported.iter().any(|own| (&own.0, &own.1) == (name, &*value))
                            });
                        }
                    }
                    Err(why) => start.server = Observed::unknown(why),
                }
            }
            Some(service) => match service.kind().read_launch(host, deadline).await {
                Ok(launch) => {
                    start.server = find_server(backend, service, &launch);
                    start.launch = Some(launch);
                }
                Err(why) => start.server = Observed::unknown(why),
            },
        }
        start
    }

    /// The server, if all of its arguments are known, and its paths are those of the host or of known volumes.
    pub(super) fn find_complete_server(&self) -> Observed<LaunchedServer> {
        self.server.and_then(|server| {
            let name = server.name_start();
            if server.command.unread.has_own_files {
                Observed::unknown(format!("{name} gives the server other files than its host has"))
            } else if server.command.argv.iter().any(|word| word.contains(['$', '`'])) {
                Observed::unknown(format!("a shell completes the arguments in {name}"))
            } else {
                Observed::Known(server.clone())
            }
        })
    }

    /// The settings with which it would start the server.
    pub async fn describe(&self, host: &dyn Host, deadline: Deadline) -> Option<InstalledServer> {
        let server = self.find_complete_server();
        Inventory::default().describe(server.known()?, host, deadline).await
    }

    /// A script in a unit or a manifest is taken to pass its arguments on to the server.
    pub fn find_named_paths(&self) -> NamedPaths {
        if let Some(server) = self.server.known() {
            return NamedPaths::read(self.backend, &server.command, &server.paths);
        }
        let commands = self.launch.iter().flat_map(list_commands);
        let mut named = commands.map(|(command, paths)| NamedPaths::read(self.backend, &command, &paths));
        named.find(|named| *named != NamedPaths::default()).unwrap_or_default()
    }

    /// The manifest of a static pod, where it is now, and the container of the server. If none shows the server's command, that is
    /// the one that sees the data directory, else the first: by a link, the directory may have another name in the manifest.
    pub fn find_container(&self, data_dir: Option<&Path>) -> Option<(&Path, &PodContainer)> {
        let Some(Launch::Containers(manifest, containers)) = &self.launch else { return None };
        let container = containers.iter().min_by_key(|container| {
            let is_server =
                find_server_command(&container.command).is_some_and(|(backend, _)| backend == self.backend);
            let sees_data =
                container.paths.host_paths().any(|dir| data_dir.is_some_and(|data| data.starts_with(dir)));
            (!is_server, !sees_data)
        })?;
        Some((manifest.as_path(), container))
    }

    /// The server's program, if the service names it by its whole path on the host.
    pub fn find_program(&self) -> Option<&Path> {
        let server = self.server.known()?;
        let is_on_host = server.paths == PathMap::default() && !server.command.unread.has_own_files;
        let program = Path::new(server.command.argv.first()?);
        (is_on_host && program.is_absolute()).then_some(program)
    }
}

/// The commands that run in the end, each with the places of its files on the host.
fn list_commands(launch: &Launch) -> Vec<(LaunchCommand, PathMap)> {
    let declared = match launch {
        Launch::Command(command) => vec![(command, PathMap::default())],
        Launch::Containers(_, all) => all.iter().map(|one| (&one.command, one.paths.clone())).collect(),
    };
    let started = declared.into_iter().flat_map(|(command, paths)| {
        command.started_commands().into_iter().map(move |command| (command, paths.clone()))
    });
    started.collect()
}

fn find_server(backend: BackendKind, service: &ServiceManager, launch: &Launch) -> Observed<LaunchedServer> {
    let mut commands = list_commands(launch).into_iter();
    let server = commands.find(|(command, _)| super::recognise_server(command) == Some(backend));
    let server = server.map(|(command, paths)| LaunchedServer {
        paths,
        service: Some(service.clone()),
        ..LaunchedServer::from_command(backend, command)
    });
    Observed::from_option(server, format!("{} does not start the server itself", name_service(service)))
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
) -> Result<(LaunchCommand, Vec<(String, String)>), ErrorChain> {
    let (mut unexported, mut exports_all) = (Vec::new(), false);
    let mut command =
        LaunchCommand { argv: ["sh", "-c", line].map(str::to_owned).into(), ..LaunchCommand::default() };
    for part in command.started_commands() {
        match part.argv.iter().map(String::as_str).collect::<Vec<_>>()[..] {
            ["." | "source", file] if file.starts_with('/') => {
                let text = host.read_file(Path::new(file), FILE_LIMIT, deadline).await?;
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
                bail!("a shell sets the variables of its server");
            }
            _ => {}
        }
    }
    Ok((command, unexported))
}
