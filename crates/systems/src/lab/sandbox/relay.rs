//! Passes clients into a sandbox. A socket stays in the namespace in which it was created: the listener accepts outside, and
//! new connections to the same address reach the server inside.

use crate::os;
use rustix::process::getppid;
use std::ffi::OsStr;
use std::io;
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::os::fd::AsFd;
use std::thread;

/// Runs until the server, which is its parent, ends.
pub(super) fn relay_connections(server_pid: &OsStr) -> io::Result<()> {
    os::die_with_parent()?;
    // The server may have ended before the request.
    if getppid().is_none_or(|pid| server_pid != pid.as_raw_nonzero().to_string().as_str()) {
        return Ok(());
    }
    let listener = TcpListener::from(io::stdin().as_fd().try_clone_to_owned()?);
    let address = listener.local_addr()?;
    for client in listener.incoming().flatten() {
        // While the server does not listen, the client is disconnected.
        let _ = connect_client(client, address);
    }
    Ok(())
}

fn connect_client(client: TcpStream, address: SocketAddr) -> io::Result<()> {
    let server = TcpStream::connect(address)?;
    for (mut from, mut to) in [(client.try_clone()?, server.try_clone()?), (server, client)] {
        to.set_nodelay(true)?;
        thread::Builder::new().spawn(move || {
            let copied = io::copy(&mut from, &mut to);
            let _ = to.shutdown(if copied.is_ok() { Shutdown::Write } else { Shutdown::Both });
        })?;
    }
    Ok(())
}
