//! Settings of a server in a pod or a container, from what its platform tells: its image, command, variables and files. Most images
//! start the server through a script of their own, so its usual variables count too. Nothing is read from this machine.

pub(crate) mod credentials;
#[cfg(test)]
mod tests;

pub use credentials::ServerLogin;

use super::recognise_server;
use crate::address::Address;
use crate::error::ErrorChain;
use crate::facts::BackendKind;
use crate::host::launch::LaunchCommand;
use crate::system::find_system;
use crate::target::MemoryFiles;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// It has secrets, and is never printed.
#[derive(Clone, Default)]
pub struct ContainerSpec {
    pub image: String,
    /// If the command names no program, the image's program runs.
    pub command: LaunchCommand,
    /// Declared ones, with their names.
    pub ports: Vec<(String, u16)>,
    pub hostname: String,
    /// The host names of the container, the preferred one first.
    pub hosts: Vec<String>,
    pub mount_points: Vec<PathBuf>,
    /// The files that are known, by their path in the container.
    pub files: MemoryFiles,
}

impl ContainerSpec {
    pub(crate) fn has_port(&self, wanted: u16) -> bool {
        self.ports.iter().any(|(_, port)| *port == wanted)
    }

    pub(crate) fn has_variable(&self, names: &[&str]) -> bool {
        names.iter().any(|name| self.command.env.contains_key(*name))
    }

    pub(crate) fn has_word(&self, words: &[&str]) -> bool {
        self.command.argv.iter().flat_map(|text| text.split_whitespace()).any(|word| words.contains(&word))
    }

    pub(crate) fn runs_own_program(&self) -> bool {
        self.command.argv.first().is_none_or(|word| word.starts_with('-'))
    }
}

#[derive(Debug, Clone, Default, PartialEq)]
pub struct ContainedServer {
    /// The member's name, or the container's name if the settings do not give one.
    pub name: String,
    pub endpoint: String,
    pub metrics: Option<String>,
    pub admin: Option<String>,
    /// Its data directory, then that of its log if there is one. Empty if its settings do not tell.
    pub dirs: Vec<PathBuf>,
    /// Further names by which it says that it is reached.
    pub advertised_hosts: Vec<String>,
    /// Ports at which it is known to listen on its own loopback too.
    pub loopback_ports: Vec<u16>,
    /// The hosts of the members that it was configured with.
    pub peers: BTreeSet<String>,
    /// The `ETCD_` variables, if the container runs etcd itself and no script.
    pub variables: Option<BTreeMap<String, String>>,
    /// Whether a server of Consul or Vault makes a cluster of its own if it has no data. `None` if its settings do not tell.
    pub bootstraps_alone: Option<bool>,
}

/// One container, read for one system.
pub struct ServerReader<'a> {
    backend: BackendKind,
    pub(crate) spec: &'a ContainerSpec,
    /// The server's command, as far as it is visible.
    pub(crate) command: LaunchCommand,
    missed: RefCell<BTreeSet<PathBuf>>,
}

impl<'a> ServerReader<'a> {
    /// `None` if the container runs something else.
    pub fn recognise(spec: &'a ContainerSpec) -> Option<ServerReader<'a>> {
        let shown = list_commands(&spec.command)
            .into_iter()
            .rev()
            .find_map(|command| Some((recognise_server(&command)?, command)));
        let (backend, command) = shown.or_else(|| {
            let backend = recognise_image(spec)?;
            // Arguments alone go to the program of the image.
            let is_argument = |word: &String| word.starts_with('-') || word == "agent";
            let arguments = spec.command.argv.iter().skip_while(|word| !is_argument(word)).cloned();
            let argv = std::iter::once(backend.name().to_owned()).chain(arguments).collect();
            Some((backend, LaunchCommand { argv, ..spec.command.clone() }))
        })?;
        Some(ServerReader { backend, spec, command, missed: RefCell::default() })
    }

    pub fn backend(&self) -> BackendKind {
        self.backend
    }

    /// The error says why it is no member.
    pub fn describe(&self) -> Result<ContainedServer, ErrorChain> {
        find_system(self.backend).discovery().describe_container(self)
    }

    /// What a client can connect with.
    pub fn find_login(&self, server: &ContainedServer) -> ServerLogin {
        find_system(self.backend).discovery().find_container_login(self, server)
    }

    /// The files and directories that were looked for, and are not among the known ones.
    pub fn into_missed(self) -> BTreeSet<PathBuf> {
        self.missed.into_inner()
    }

    pub(crate) fn read_file(&self, path: impl AsRef<Path>) -> Option<&'a [u8]> {
        let path = self.command.cwd.join(path);
        let content = self.spec.files.get(&path);
        if content.is_none() {
            self.missed.borrow_mut().insert(path);
        }
        content
    }

    pub(crate) fn read_text(&self, path: impl AsRef<Path>) -> Option<String> {
        Some(String::from_utf8_lossy(self.read_file(path)?).into_owned())
    }

    /// The files directly in it, by name.
    pub(crate) fn list_dir(&self, dir: impl AsRef<Path>) -> Vec<&'a Path> {
        let dir = self.command.cwd.join(dir);
        let paths = self.spec.files.iter().map(|(path, _)| path);
        let found: Vec<&Path> = paths.filter(|path| path.parent() == Some(&dir)).collect();
        if found.is_empty() {
            self.missed.borrow_mut().insert(dir);
        }
        found
    }

    pub(crate) fn var(&self, name: &str) -> Option<&str> {
        self.command.env.get(name).map(String::as_str).filter(|value| !value.is_empty())
    }

    /// Images take a secret from `NAME`, or from the file in `NAME_FILE`.
    pub(crate) fn find_secret(&self, name: &str) -> Option<String> {
        let in_file = || {
            Some(
                self.read_text(self.var(&format!("{name}_FILE"))?)?.trim_end_matches(['\r', '\n']).to_owned(),
            )
        };
        self.var(name).map(str::to_owned).or_else(in_file).filter(|secret| !secret.is_empty())
    }

    pub(crate) fn find_port(&self, names: &[&str]) -> Option<u16> {
        self.spec.ports.iter().find(|(name, _)| names.contains(&name.as_str())).map(|(_, port)| *port)
    }

    pub(crate) fn is_mounted(&self, dir: &str) -> bool {
        self.spec.mount_points.iter().any(|point| point == Path::new(dir))
    }

    pub(crate) fn own_address(&self, tls: bool, port: u16) -> Address {
        Address { tls, host: self.spec.hosts.first().unwrap_or(&self.spec.hostname).clone(), port }
    }
}

/// A value that only a shell could complete is not known.
pub(crate) fn keep_literal<T: AsRef<str>>(value: T) -> Option<T> {
    (!value.as_ref().contains(['$', '`', '{'])).then_some(value)
}

pub(crate) fn listens_on_loopback(address: &Address) -> bool {
    address.is_unspecified() || address.is_loopback()
}

/// Includes the commands of a shell script, and omits the image's entry script before them.
fn list_commands(command: &LaunchCommand) -> Vec<LaunchCommand> {
    let is_shell = matches!(command.program(), "sh" | "bash" | "dash");
    let split_lines = |word: &String| match is_shell {
        true => word.replace("\\\n", " ").replace('\n', " ; "),
        false => word.clone(),
    };
    let mut commands =
        LaunchCommand { argv: command.argv.iter().map(split_lines).collect(), ..command.clone() }
            .started_commands();
    for command in commands.iter_mut().filter(|command| command.program().contains("entrypoint")) {
        command.argv.remove(0);
    }
    commands
}

/// The images of etcd and Consul are also used for their clients, so a further sign is needed.
fn recognise_image(spec: &ContainerSpec) -> Option<BackendKind> {
    let image = spec.image.split('@').next().unwrap_or_default();
    let image = image.rsplit('/').next().unwrap_or_default().split(':').next().unwrap_or_default();
    let is_helper = ["operator", "exporter", "backup", "browser"].iter().any(|word| image.contains(word));
    if is_helper || spec.has_word(&["grpc-proxy", "gateway"]) {
        return None;
    }
    BackendKind::ALL.into_iter().find(|kind| find_system(*kind).discovery().is_server_image(image, spec))
}
