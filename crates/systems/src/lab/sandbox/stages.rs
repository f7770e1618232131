//! The processes that put a server into its sandbox. The listening socket is their standard input.

use super::{MARKER, OWNER_VARIABLE, Sandbox, relay, routes, unix_sockets};
use crate::os;
use crate::transport::Deadline;
use crate::trust;
use rustix::process::getppid;
use std::ffi::{OsStr, OsString};
use std::io::{self, Write};
use std::net::TcpListener;
use std::os::fd::OwnedFd;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

/// `listen KIND ADDRESS COMMAND…`
pub(super) const LISTEN: &str = "listen";
/// `enter OUTER-NET OUTER-MNT SOCKET… -- COMMAND…`
const ENTER: &str = "enter";
/// `relay SERVER-PID`
const RELAY: &str = "relay";
/// `proxy SERVER-PID`
const PROXY: &str = "proxy";
/// `forward SERVER-PID`
const FORWARD: &str = "forward";

/// The relay of a server that was just killed has the port a moment longer.
const BIND_TIMEOUT: Duration = Duration::from_secs(3);

/// Runs as a stage if the arguments are those of one, and returns the exit code. A stage returns only if it fails.
pub fn run_sandbox_stage(arguments: &[OsString]) -> Option<u8> {
    let [_, marker, stage, rest @ ..] = arguments else { return None };
    if marker != MARKER {
        return None;
    }
    let ended = match (stage.to_str(), rest) {
        (Some(LISTEN), [kind, address, command @ ..]) => listen_and_unshare(kind, address, command),
        (Some(ENTER), [net, mnt, rest @ ..]) => close_and_start([net, mnt], rest),
        (Some(RELAY), [server]) => relay::relay_connections(server),
        (Some(PROXY), [server]) => routes::serve_proxy(server),
        (Some(FORWARD), [server]) => routes::forward_to_proxy(server),
        _ => Err(wrong_arguments()),
    };
    if let Err(error) = ended {
        let _ = writeln!(io::stderr(), "{error}");
    }
    Some(126)
}

fn listen_and_unshare(kind: &OsStr, address: &OsStr, command: &[OsString]) -> io::Result<()> {
    let sandbox = Sandbox::ALL.into_iter().find(|sandbox| kind == sandbox.name());
    let sandbox = sandbox.ok_or_else(wrong_arguments)?;
    let listener = bind_port(&address.to_string_lossy())?;
    if routes::has_routes() {
        prepare_helper(PROXY)?.stdin(OwnedFd::from(routes::listen_outside()?)).spawn()?;
    }
    let mut unshare = trust::ChildRole::SandboxStage.command("unshare");
    unshare.args(sandbox.unshare_options()).arg("--").arg(std::env::current_exe()?).args([MARKER, ENTER]);
    unshare.args(read_namespaces()?).args(unix_sockets::list_sockets()?).arg("--").args(command);
    Err(replace_process(unshare.stdin(OwnedFd::from(listener))))
}

fn bind_port(address: &str) -> io::Result<TcpListener> {
    let deadline = Deadline::after(BIND_TIMEOUT);
    loop {
        match TcpListener::bind(address) {
            Err(error) if error.kind() == io::ErrorKind::AddrInUse && !deadline.remaining().is_zero() => {
                std::thread::sleep(Duration::from_millis(10));
            }
            bound => return bound.map_err(|error| explain(&format!("listen on {address}"), &error)),
        }
    }
}

fn close_and_start(outer: [&OsString; 2], rest: &[OsString]) -> io::Result<()> {
    let mut parts = rest.splitn(2, |word| word == "--");
    let (Some(sockets), Some([program, arguments @ ..])) = (parts.next(), parts.next()) else {
        return Err(wrong_arguments());
    };
    // The mounts below would otherwise hide the sockets from the whole machine.
    if read_namespaces()?.iter().zip(outer).any(|(own, outer)| own == outer) {
        return Err(io::Error::other("unshare created no new namespaces"));
    }
    os::start_loopback().map_err(|error| explain("start the loopback interface", &error))?;
    prepare_helper(RELAY)?.stderr(Stdio::null()).spawn()?;
    let mut server = trust::ChildRole::SandboxStage.command(program);
    if routes::has_routes() {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let url = format!("http://{}", listener.local_addr()?);
        server.envs(routes::PROXY_VARIABLES.map(|name| (name, &url)));
        prepare_helper(FORWARD)?.stdin(OwnedFd::from(listener)).spawn()?;
    }
    unix_sockets::hide_sockets(sockets, Path::new(program))?;
    bind_to_owner()?;
    Err(replace_process(server.args(arguments).stdin(Stdio::null())))
}

/// A stage that runs beside the server, without the variable by which the lab finds the server.
fn prepare_helper(stage: &str) -> io::Result<Command> {
    let mut helper = trust::command(std::env::current_exe()?);
    helper.env_clear().args([MARKER, stage, &std::process::id().to_string()]).stdout(Stdio::null());
    Ok(helper)
}

/// Belongs in the last stage, because a change of the user clears the parent-death signal.
#[expect(clippy::disallowed_methods, reason = "a stage has no Context")]
fn bind_to_owner() -> io::Result<()> {
    let Ok(owner) = std::env::var(OWNER_VARIABLE) else { return Ok(()) };
    os::die_with_parent()?;
    // A real member may run on this machine: if memory runs out, the kernel takes this server.
    let _ = std::fs::write("/proc/self/oom_score_adj", "1000");
    match getppid().is_some_and(|pid| owner == pid.as_raw_nonzero().to_string()) {
        true => Ok(()),
        false => Err(io::Error::other("the process that needs this server has ended")),
    }
}

/// The network namespace and the mount namespace of this process.
fn read_namespaces() -> io::Result<[OsString; 2]> {
    Ok([std::fs::read_link("/proc/self/ns/net")?.into(), std::fs::read_link("/proc/self/ns/mnt")?.into()])
}

/// Returns only if it fails.
fn replace_process(command: &mut Command) -> io::Error {
    let error = command.exec();
    explain(&format!("run {}", command.get_program().display()), &error)
}

fn explain(what: &str, error: &io::Error) -> io::Error {
    io::Error::other(format!("cannot {what}: {error}"))
}

fn wrong_arguments() -> io::Error {
    io::Error::other(format!("{MARKER} is only for the members of a lab"))
}
