//! `/proc/PID/net/tcp` and `tcp6`: all sockets of the network in which a process lives.

use super::ProcessFiles;
use crate::procfs::{TcpState, list_tcp_sockets};
use core::net::SocketAddr;
use std::collections::BTreeSet;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Socket {
    pub local: SocketAddr,
    pub remote: SocketAddr,
    is_listener: bool,
    is_open: bool,
    /// 0 until the server accepts it, and after it is closed.
    pub inode: u64,
}

impl Socket {
    /// Whether it takes a file descriptor of its owner, or will.
    pub fn is_open(&self) -> bool {
        self.is_open
    }
}

#[derive(Debug, Default)]
pub struct SocketTable {
    sockets: Vec<Socket>,
    /// Inodes; empty without the permission to list the files of the process.
    own: BTreeSet<u64>,
}

impl SocketTable {
    pub fn parse(files: &ProcessFiles<'_>) -> SocketTable {
        let tables = ["net/tcp", "net/tcp6"].map(|file| files.text(file));
        let inode = |line: &str| line.rsplit_once("socket:[")?.1.strip_suffix(']')?.parse().ok();
        SocketTable {
            sockets: tables.into_iter().flat_map(list_sockets).collect(),
            own: files.text("fd").lines().filter_map(inode).collect(),
        }
    }

    /// Builds the table without knowing which process owns the sockets.
    pub fn from_rows(rows: &str) -> SocketTable {
        SocketTable { sockets: list_sockets(rows).collect(), own: BTreeSet::new() }
    }

    /// Where the process listens. `known_ports` count only if its files could not be listed.
    pub fn list_listeners(&self, known_ports: &[u16]) -> Vec<SocketAddr> {
        let is_own = |socket: &&Socket| match self.own.is_empty() {
            true => known_ports.contains(&socket.local.port()),
            false => self.own.contains(&socket.inode),
        };
        self.sockets
            .iter()
            .filter(|socket| socket.is_listener)
            .filter(is_own)
            .map(|socket| socket.local)
            .collect()
    }

    /// The server's ends of the connections to these listeners, also of those that have just ended.
    pub fn list_accepted<'a>(&'a self, listeners: &'a [SocketAddr]) -> impl Iterator<Item = &'a Socket> {
        let is_at = |socket: &Socket, listener: &SocketAddr| {
            socket.local == *listener
                || listener.ip().is_unspecified() && socket.local.port() == listener.port()
        };
        self.sockets
            .iter()
            .filter(move |socket| !socket.is_listener && listeners.iter().any(|at| is_at(socket, at)))
    }

    /// The other ends, for clients in the same network.
    pub fn list_dialled<'a>(&'a self, listeners: &'a [SocketAddr]) -> impl Iterator<Item = &'a Socket> {
        let is_to = |socket: &Socket, listener: &SocketAddr| {
            let is_here = socket.remote.ip().is_loopback() || socket.remote.ip() == socket.local.ip();
            socket.remote == *listener
                || listener.ip().is_unspecified() && socket.remote.port() == listener.port() && is_here
        };
        self.sockets.iter().filter(move |socket| listeners.iter().any(|at| is_to(socket, at)))
    }

    pub fn list_own(&self) -> impl Iterator<Item = &Socket> {
        self.sockets.iter().filter(|socket| self.is_own(socket))
    }

    /// Whether the process itself has it open.
    pub fn is_own(&self, socket: &Socket) -> bool {
        self.own.contains(&socket.inode)
    }
}

fn list_sockets(table: &str) -> impl Iterator<Item = Socket> {
    list_tcp_sockets(table.as_bytes()).map(|row| Socket {
        local: row.local_address,
        remote: row.remote_address,
        is_listener: row.state == TcpState::Listen,
        is_open: matches!(row.state, TcpState::Established | TcpState::CloseWait),
        inode: row.inode,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILES: &str = "==> fd <==\nlrwx------ 1 0 0 64 Jan  1 00:00 3 -> socket:[11]\n\n==> net/tcp <==\n  sl  local_address\n\
        0: 0200007F:094B 00000000:0000 0A 0:0 0:0 0 0 0 99 1\n\
        1: 6300007F:C000 0100007F:0885 01 0:0 0:0 0 0 0 55 1\n\
        2: 0200007F:094B 0700000A:C001 01 0:0 0:0 0 0 0 98 1\n\n==> net/tcp6 <==\n\
        0: 00000000000000000000000000000000:0885 00000000000000000000000000000000:0000 0A 0:0 0:0 0 0 0 11 1\n\
        1: 0000000000000000FFFF00000100007F:0885 0000000000000000FFFF00006300007F:C000 01 0:0 0:0 0 0 0 0 1\n";

    #[test]
    fn only_connections_to_the_listeners_of_the_process_count() {
        let table = SocketTable::parse(&ProcessFiles::parse(FILES));
        let listeners = table.list_listeners(&[2379]);
        assert_eq!(listeners, ["[::]:2181".parse().expect("valid")]);
        let accepted: Vec<_> =
            table.list_accepted(&listeners).map(|socket| (socket.remote.to_string(), socket.inode)).collect();
        assert_eq!(accepted, [("127.0.0.99:49152".to_owned(), 0)]);
        assert_eq!(table.list_dialled(&listeners).map(|socket| socket.inode).collect::<Vec<_>>(), [55]);
    }

    #[test]
    fn without_the_files_of_the_process_its_known_ports_count() {
        let text = FILES.replace("socket:[11]", "");
        assert_eq!(
            SocketTable::parse(&ProcessFiles::parse(&text)).list_listeners(&[2379]),
            ["127.0.0.2:2379".parse().expect("valid")]
        );
    }
}
