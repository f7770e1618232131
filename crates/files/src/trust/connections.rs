//! Every user of this machine can connect to a port on loopback.

use super::read_record;
use crate::os;
use crate::procfs::list_tcp_sockets;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::Path;

const CONNECTIONS: &str = "/proc/net/tcp";

/// Whether a connection to our port was made by our own user, and is still open.
pub fn is_own_connection(from: SocketAddr, port: u16) -> bool {
    // The list of a busy machine takes tenths of a second to read, so it comes second.
    let user = os::find_connection_user(from.port(), port).unwrap_or_else(|_| {
        let connections = read_record(Path::new(CONNECTIONS)).ok()?;
        find_connection_owner(&connections, from.port(), port)
    });
    from.ip() == Ipv4Addr::LOCALHOST && user == Some(rustix::process::geteuid().as_raw())
}

/// A non-blocking port on loopback, for clients that pass [`is_own_connection`]. Fails where none could.
pub fn open_own_port() -> io::Result<TcpListener> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    listener.set_nonblocking(true)?;
    if os::find_connection_user(listener.local_addr()?.port(), 0).is_err() && !Path::new(CONNECTIONS).exists()
    {
        let why = "quorate cannot keep other users off its local relay: this system has neither sock_diag nor /proc/net/tcp";
        return Err(io::Error::new(io::ErrorKind::Unsupported, why));
    }
    Ok(listener)
}

/// The user of the loopback connection between two ports. A closed socket has the user 0, and the inode 0.
fn find_connection_owner(connections: &[u8], from: u16, to: u16) -> Option<u32> {
    let ends = [from, to].map(|port| SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
    let mut open = list_tcp_sockets(connections).filter(|socket| socket.inode != 0);
    open.find(|socket| [socket.local_address, socket.remote_address] == ends).map(|socket| socket.uid)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_owner_of_a_connection() {
        let listed = b"  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n\
            \x20  0: 0100007F:1F90 0100007F:C350 01 00000000:00000000 00:00000000 00000000     0        0 1 1\n\
            \x20  1: 0100007F:C350 0100007F:1F90 01 00000000:00000000 00:00000000 00000000  1000        0 2 1\n";
        assert_eq!(find_connection_owner(listed, 50000, 8080), Some(1000));
        assert_eq!(find_connection_owner(listed, 50001, 8080), None);
    }

    /// Otherwise any user could send a request to a relay of root, and close the connection before it is accepted.
    #[test]
    fn a_closed_connection_is_not_that_of_root() {
        let closed = b"0: 0100007F:0001 0100007F:0002 05 00000000:00000000 03:00001770 00000000 0 0 0 3";
        assert_eq!(find_connection_owner(closed, 1, 2), None);
        let listener = open_own_port().expect("a port");
        let port = listener.local_addr().expect("bound").port();
        let client = std::net::TcpStream::connect((Ipv4Addr::LOCALHOST, port)).expect("connected");
        let from = client.local_addr().expect("bound");
        assert!(is_own_connection(from, port));
        assert!(
            !is_own_connection(([127, 0, 0, 2], from.port()).into(), port),
            "another address can have the same port"
        );
        drop(client);
        assert!(!is_own_connection(from, port));
    }
}
