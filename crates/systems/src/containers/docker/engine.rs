//! The command of a container engine, on this machine or on one that ssh reaches.

use crate::address::Address;
use crate::deadline::Deadline;
use crate::dialer::{FarEnd, Route, connect_directly, describe_failure, run_shared};
use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use crate::facts::Trouble;
use crate::host::local::run_engine;
use crate::host::ssh::{SshHost, SshOptions, open_tunnel};
use crate::host::{CommandOutput, Host};
use crate::os;
use crate::quote::shell_join;
use crate::trust;
use serde_json::Value;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::File;
use std::io::Seek;
use std::sync::{Arc, Mutex, PoisonError};

/// What `inspect` prints of some thousand containers.
const MAX_LIST_BYTES: u64 = 64 << 20;

/// Prints the address of the engine and the user, then all containers. A container can be removed between two commands.
const LIST_CONTAINERS: &str = r#"
ids=$("$1" ps --all --quiet --no-trunc) || exit
[ "$1" = docker ] && url=$(docker context inspect --format '{{.Endpoints.docker.Host}}' 2>/dev/null) || url=
echo "$url"
echo "$(id -u) $(uname -n)"
[ -z "$ids" ] || "$1" container inspect $ids || true
"#;

#[derive(Debug)]
pub(super) struct Engine {
    pub(super) program: &'static str,
    ssh: Option<Arc<SshHost>>,
    /// Whether to use sudo. It applies only over ssh.
    sudo: bool,
    tunnels: Mutex<BTreeMap<Address, Arc<dyn Route>>>,
}

/// All containers of an engine.
pub(super) struct Listing {
    /// The URL at which the command reaches the engine; empty if it does not tell.
    pub(super) engine_url: String,
    pub(super) is_root: bool,
    pub(super) machine: String,
    pub(super) containers: Vec<Value>,
}

impl Engine {
    /// With `ssh://…`, the command runs on that machine. Otherwise it runs here, and follows its own variables and context.
    pub(super) fn open(program: &'static str, url: Option<&str>, sudo: bool) -> Result<Engine, ErrorChain> {
        let destination = url.filter(|url| url.starts_with("ssh://"));
        // podman has the path of its socket in the URL.
        let destination = destination.map(|url| url.splitn(4, '/').take(3).collect::<Vec<_>>().join("/"));
        let ssh = destination.map(|destination| {
            SshHost::new(&destination, SshOptions { sudo, ..SshOptions::default() }).map(Arc::new)
        });
        Ok(Engine { program, sudo, ssh: ssh.transpose()?, tunnels: Mutex::default() })
    }

    pub(super) fn find_ssh(&self) -> Option<&str> {
        self.ssh.as_deref().map(Host::name)
    }

    /// What a person types.
    pub(super) fn name_command(&self, arguments: &[&str]) -> Vec<String> {
        let words = self
            .find_ssh()
            .map(|destination| ["ssh", destination])
            .into_iter()
            .flatten()
            .chain(self.sudo.then_some("sudo"))
            .chain([self.program]);
        words.chain(arguments.iter().copied()).map(str::to_owned).collect()
    }

    pub(super) fn format_command(&self, arguments: &[&str]) -> String {
        shell_join(&self.name_command(arguments))
    }

    pub(super) async fn run(
        &self,
        argv: &[&str],
        into: Option<&File>,
        deadline: Deadline,
    ) -> Result<CommandOutput, ErrorChain> {
        let argv: Vec<OsString> = argv.iter().map(Into::into).collect();
        let into = into.map(File::try_clone).transpose()?;
        let ssh = self.ssh.clone();
        let ran = run_shared(async move {
            match (ssh, &into) {
                (Some(ssh), Some(file)) => ssh.run_into(&argv, file, deadline).await,
                (Some(ssh), None) => ssh.run_read_only(&argv, deadline).await,
                (None, file) => run_engine(&argv, file.as_ref(), deadline).await,
            }
        });
        ran.await?.map_err(ErrorChain::from)
    }

    /// Builds a command that the caller exchanges data with.
    pub(super) fn open_command(&self, words: &[String], deadline: Deadline) -> tokio::process::Command {
        let words: Vec<&std::ffi::OsStr> = words.iter().map(AsRef::as_ref).collect();
        if let Some(ssh) = &self.ssh {
            return ssh.open_command(&words, deadline);
        }
        let mut command = trust::ChildRole::ContainerEngine.async_command(words[0]);
        command.args(&words[1..]);
        command
    }

    /// The output has the secrets of the containers, so it goes to a file that is only in memory.
    pub(super) async fn list_containers(&self, deadline: Deadline) -> Result<Listing, ErrorChain> {
        let made = os::create_memory_file("containers");
        let mut file = File::from(made?);
        let output =
            self.run(&["sh", "-c", LIST_CONTAINERS, "sh", self.program], Some(&file), deadline).await?;
        if output.code != 0 {
            let why = output.messages();
            let why = if output.code == 127 {
                "it is not installed"
            } else {
                why.lines().find(|line| !line.contains("level=warning")).unwrap_or_default()
            };
            bail!("`{}` failed: {why}", self.format_command(&["ps"]));
        }
        let read = file.rewind().and_then(|()| trust::read_to_limit(file, MAX_LIST_BYTES));
        let bytes = read.context("the list of containers")?;
        let text = String::from_utf8_lossy(&bytes);
        let mut parts = text.splitn(3, '\n');
        let engine_url = parts.next().unwrap_or_default().to_owned();
        let (user, machine) = parts.next().and_then(|line| line.split_once(' ')).unwrap_or_default();
        let mut containers: Vec<Value> = match parts.next().unwrap_or_default().trim() {
            "" => Vec::new(),
            list => serde_json::from_str(list)
                .map_err(|_| format_err!("{} did not print a list of containers", self.program))?,
        };
        // They have the image of a server.
        containers.retain(|one| one["Config"]["Labels"][crate::host::volumes::HELPER_LABEL].is_null());
        Ok(Listing { engine_url, is_root: user == "0", machine: machine.to_owned(), containers })
    }

    /// Connects from the machine on which the engine's command runs.
    pub(super) async fn connect(&self, host: &str, port: u16) -> Result<Box<dyn FarEnd>, Trouble> {
        let Some(ssh) = &self.ssh else { return connect_directly(host, port).await };
        let address = Address { tls: false, host: host.to_owned(), port };
        let tunnel = {
            let mut tunnels = self.tunnels.lock().unwrap_or_else(PoisonError::into_inner);
            if !tunnels.contains_key(&address) {
                let tunnel =
                    open_tunnel(ssh.clone(), &address, false).map_err(|error| describe_failure(&error))?;
                tunnels.insert(address.clone(), Arc::new(tunnel));
            }
            tunnels[&address].clone()
        };
        tunnel.check().await.map_err(|error| describe_failure(&error))?;
        connect_directly(&tunnel.socket().ip().to_string(), tunnel.socket().port()).await
    }
}
