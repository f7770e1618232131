//! A server that holds a user's data must reach nothing: the data has addresses and secrets of real systems, such as
//! Consul's peers and its Vault.
//!
//! The server gets a network namespace with only a loopback interface, and a mount namespace in which the Unix sockets of
//! this machine are hidden. Its client port is opened outside, and a relay inside accepts from it: connections only go in.
//! The one exception is a seal service of Vault, which the user must name: see `routes.rs`.
//!
//! The member's command is quorate itself, so every later start of the member is in a sandbox too. Each stage replaces the
//! one before, and the process id stays that of the server: `listen`, the program `unshare`, `enter`, the server.

mod relay;
mod routes;
mod stages;
mod unix_sockets;

pub use routes::{NO_ROUTE, open_routes};
pub use stages::run_sandbox_stage;

use super::member::{MemberLocation, MemberSpec};
use crate::error::{ErrorChain, bail};
use crate::trust;
use std::path::Path;
use std::process::Stdio;

/// First argument of every stage.
const MARKER: &str = "--lab-sandbox";

/// The id of the parent process, if the server has to end with it.
pub(super) const OWNER_VARIABLE: &str = "QUORATE_SANDBOX_OWNER";

/// Position of the server's program in the arguments of the first stage.
const PROGRAM_POSITION: usize = 4;

/// How the namespaces are created.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sandbox {
    /// The sandbox runs with the rights of root.
    Privileged,
    /// The sandbox runs in a user namespace.
    Unprivileged,
}

impl Sandbox {
    /// In a user namespace, root cannot read the files of other users: it is the second choice.
    const ALL: [Sandbox; 2] = [Sandbox::Privileged, Sandbox::Unprivileged];

    /// Tries each kind with a command that does nothing. The error is why the last one failed.
    pub fn find_working(quorate: &Path) -> Result<Sandbox, ErrorChain> {
        if !crate::os::IS_LINUX {
            bail!("it needs the namespaces of Linux");
        }
        let mut why = String::new();
        for sandbox in Sandbox::ALL {
            let arguments = sandbox.first_arguments("127.0.0.1:0", "true");
            match trust::command(quorate).args(arguments).stdin(Stdio::null()).output() {
                Ok(output) if output.status.success() => return Ok(sandbox),
                Ok(output) => {
                    let messages = String::from_utf8_lossy(&output.stderr);
                    why = messages.lines().next().map_or_else(|| output.status.to_string(), str::to_owned);
                }
                Err(error) => why = format!("cannot run {}: {error}", quorate.display()),
            }
        }
        Err(ErrorChain::msg(why))
    }

    /// Wraps the server in a sandbox, where only `endpoint` reaches it.
    pub(super) fn wrap_server(
        self,
        mut spec: MemberSpec,
        location: &MemberLocation,
        endpoint: &str,
        quorate: &Path,
    ) -> MemberSpec {
        let address = endpoint.split_once("://").map_or(endpoint, |(_, address)| address);
        let first = self.first_arguments(address, &spec.program.display().to_string());
        spec.arguments.splice(0..0, first);
        spec.program = quorate.to_owned();
        // Clients of clouds look for credentials there.
        spec.environment.insert("HOME".into(), location.member_dir().display().to_string());
        spec
    }

    fn first_arguments(self, address: &str, program: &str) -> [String; PROGRAM_POSITION + 1] {
        [MARKER, stages::LISTEN, self.name(), address, program].map(str::to_owned)
    }

    fn name(self) -> &'static str {
        match self {
            Sandbox::Privileged => "privileged",
            Sandbox::Unprivileged => "unprivileged",
        }
    }

    /// An `unshare` that is too old for private mounts must fail, so the default is spelled out.
    fn unshare_options(self) -> &'static [&'static str] {
        match self {
            Sandbox::Privileged => &["--net", "--mount", "--propagation=private"],
            Sandbox::Unprivileged => {
                &["--net", "--mount", "--propagation=private", "--user", "--map-root-user"]
            }
        }
    }
}

impl MemberSpec {
    /// The program of the server itself, also if it runs in a sandbox.
    pub fn server_program(&self) -> &Path {
        match (self.arguments.first(), self.arguments.get(PROGRAM_POSITION)) {
            (Some(first), Some(program)) if first == MARKER => Path::new(program),
            _ => &self.program,
        }
    }
}
