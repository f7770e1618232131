//! The way to a member through its own machine: a port on our loopback, for our user alone, with one `ssh -W` for each connection.

use super::{SshHost, SshOptions};
use crate::address::Address;
use crate::deadline::Deadline;
use crate::dialer::{Dialer, Route, start_runtime};
use crate::host::{HOST_TIMEOUT, Host};
use crate::trust;
use async_trait::async_trait;
use std::ffi::OsString;
use std::io;
use std::net::SocketAddr;
use std::os::fd::OwnedFd;
use std::process::Stdio;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Mutex;
use tokio::task::AbortHandle;

/// Prints the first host at which the port `$2` accepts a connection: `$3`, or `$1`. ssh does not tell whether it has connected.
const FIND_LISTENER: &str = r#"
for host in $3 "$1"; do
    why=$(LC_ALL=C timeout 2 bash -c ': <>"/dev/tcp/$0/$1"' "$host" "$2" 2>&1) && echo "$host" && exit 0
done
echo "$why" >&2 && exit 1
"#;

/// For so long, a port that has accepted a connection is not tried again. A port that has refused one always is.
const OPEN_FOR: Duration = Duration::from_secs(1);

/// Routes these addresses through the machine. It logs in with the first connection, and never uses sudo: a member must not
/// look unreachable because sudo refuses.
pub fn add_tunnels(mut dialer: Dialer, destination: &str, addresses: &[Address]) -> io::Result<Dialer> {
    let host = Arc::new(SshHost::new(destination, SshOptions::default()).map_err(io::Error::other)?);
    for address in addresses {
        dialer = dialer.with_route(&address.host, address.port, open_tunnel(host.clone(), address, true)?);
    }
    Ok(dialer)
}

/// `is_own`: the address is the machine's, so a server on its loopback is meant too.
pub fn open_tunnel(host: Arc<SshHost>, address: &Address, is_own: bool) -> io::Result<impl Route + use<>> {
    let listener = trust::open_own_port()?;
    let socket = listener.local_addr()?;
    let end = Arc::new(FarEnd { host, address: address.clone(), is_own, open: Mutex::default() });
    let task = start_runtime()?.spawn(accept_clients(listener, Arc::downgrade(&end))).abort_handle();
    Ok(Tunnel { socket, end, task })
}

#[derive(Debug)]
struct Tunnel {
    socket: SocketAddr,
    end: Arc<FarEnd>,
    task: AbortHandle,
}

impl Drop for Tunnel {
    fn drop(&mut self) {
        self.task.abort();
    }
}

#[async_trait]
impl Route for Tunnel {
    fn socket(&self) -> SocketAddr {
        self.socket
    }

    async fn check(&self) -> io::Result<()> {
        let end = self.end.clone();
        start_runtime()?.spawn(async move { end.find_listener().await.map(drop) }).await?
    }
}

#[derive(Debug)]
struct FarEnd {
    host: Arc<SshHost>,
    address: Address,
    is_own: bool,
    /// The host that has accepted a connection, and until when that counts.
    open: Mutex<Option<(String, Deadline)>>,
}

impl FarEnd {
    async fn find_listener(&self) -> io::Result<String> {
        let mut open = self.open.lock().await;
        if let Some((host, _)) = open.as_ref().filter(|(_, until)| !until.remaining().is_zero()) {
            return Ok(host.clone());
        }
        let own = self.address.host.as_str();
        let loopback = if self.is_own { "127.0.0.1" } else { "" };
        let argv = ["sh", "-c", FIND_LISTENER, "quorate", own, &self.address.port.to_string(), loopback]
            .map(OsString::from);
        let ran = self.host.run_read_only(&argv, Deadline::after(HOST_TIMEOUT)).await;
        let ran = ran.map_err(|error| io::Error::other(format!("no tunnel: {error}")))?;
        if ran.code != 0 {
            let why = ran.messages();
            let why = why
                .lines()
                .next()
                // bash begins with its own name and the line.
                .map(|line| line.split_once(": line 1: ").map_or(line, |(_, rest)| rest))
                .filter(|line| !line.is_empty())
                .unwrap_or("no answer to the connection attempt");
            return Err(match why.ends_with("Connection refused") {
                true => io::ErrorKind::ConnectionRefused.into(),
                false => io::Error::other(format!("no tunnel: on {}: {why}", self.host.destination)),
            });
        }
        let host = if ran.stdout.trim_ascii() == own.as_bytes() { own } else { "127.0.0.1" };
        Ok(open.insert((host.to_owned(), Deadline::after(OPEN_FOR))).0.clone())
    }

    async fn start_ssh(&self, client: TcpStream) -> io::Result<tokio::process::Child> {
        let far = Address { host: self.find_listener().await?, ..self.address.clone() };
        let client = client.into_std()?;
        client.set_nonblocking(false)?;
        client.set_nodelay(true)?;
        let mut ssh = self.host.ssh_command(Deadline::after(HOST_TIMEOUT));
        ssh.args(self.host.shared.command_options()).args([
            "-W",
            &far.authority(),
            "--",
            &self.host.destination,
        ]);
        ssh.stdin(OwnedFd::from(client.try_clone()?)).stdout(OwnedFd::from(client)).stderr(Stdio::null());
        // Ctrl-C must not end a connection that a step still needs. ssh ends when the connection does.
        ssh.process_group(0).spawn()
    }
}

async fn accept_clients(listener: std::net::TcpListener, end: Weak<FarEnd>) -> io::Result<()> {
    let listener = TcpListener::from_std(listener)?;
    let port = listener.local_addr()?.port();
    loop {
        let (client, from) = listener.accept().await?;
        // A server on loopback may trust everyone who reaches it.
        let Some(end) = end.upgrade().filter(|_| trust::is_own_connection(from, port)) else { continue };
        tokio::spawn(async move {
            let mut ssh = end.start_ssh(client).await?;
            drop(end);
            ssh.wait().await
        });
    }
}
