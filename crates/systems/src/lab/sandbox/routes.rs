//! The only way out of a sandbox: an HTTP proxy that connects to the addresses in one file. The proxy runs outside. A relay inside
//! reaches it through a Unix socket in the lab's private directory, which is the current one of all stages.

use super::relay::{bind_to_server, copy_both_ways};
use crate::address::Address;
use crate::{private, trust};
use std::ffi::OsStr;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::os::fd::AsFd;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::thread;

/// One `HOST:PORT` on each line.
const ROUTES_FILE: &str = "routes";
/// Sockets with an absolute path are hidden.
const SOCKET: &str = "routes.sock";
const MAX_HEAD_BYTES: u64 = 64 << 10;
/// Begins the lines of the proxy in the server's log.
pub const NO_ROUTE: &str = "the sandbox has no route to ";
/// Go uses none of the first two for a loopback address, but Vault's client always uses the third.
pub(super) const PROXY_VARIABLES: [&str; 3] = ["HTTPS_PROXY", "HTTP_PROXY", "VAULT_PROXY_ADDR"];

/// From its next start on, the server of this lab can connect to these addresses.
pub fn open_routes(lab_dir: &Path, addresses: &[Address]) -> io::Result<()> {
    let lines: String =
        addresses.iter().map(|address| address.authority().to_ascii_lowercase() + "\n").collect();
    private::write_private_file(&lab_dir.join(ROUTES_FILE), lines.as_bytes())
}

pub(super) fn has_routes() -> bool {
    Path::new(ROUTES_FILE).exists()
}

pub(super) fn listen_outside() -> io::Result<UnixListener> {
    // It is left from an earlier start, if it exists.
    let _ = std::fs::remove_file(SOCKET);
    UnixListener::bind(SOCKET)
}

/// Runs outside until the server, which is its parent, ends.
pub(super) fn serve_proxy(server_pid: &OsStr) -> io::Result<()> {
    bind_to_server(server_pid)?;
    let routes = trust::read_text(ROUTES_FILE)?;
    for client in UnixListener::from(io::stdin().as_fd().try_clone_to_owned()?).incoming().flatten() {
        let routes = routes.clone();
        thread::Builder::new().spawn(move || {
            if let Err(error) = connect_client(&client, &routes) {
                let _ = writeln!(io::stderr(), "{error}");
                let _ = (&client)
                    .write_all(b"HTTP/1.1 502 Bad Gateway\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
            }
        })?;
    }
    Ok(())
}

/// Runs inside the sandbox.
pub(super) fn forward_to_proxy(server_pid: &OsStr) -> io::Result<()> {
    bind_to_server(server_pid)?;
    for client in TcpListener::from(io::stdin().as_fd().try_clone_to_owned()?).incoming().flatten() {
        copy_both_ways(client.into(), UnixStream::connect(SOCKET)?.into())?;
    }
    Ok(())
}

/// Whatever follows on the connection goes to the same address.
fn connect_client(mut client: &UnixStream, routes: &str) -> io::Result<()> {
    let mut reader = BufReader::new(client.take(MAX_HEAD_BYTES));
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") && reader.read_line(&mut head)? > 0 {}
    let (is_tunnel, address) =
        parse_request(&head).ok_or_else(|| io::Error::other(format!("{NO_ROUTE}an unreadable address")))?;
    if !routes.lines().any(|route| route == address) {
        return Err(io::Error::other(format!("{NO_ROUTE}{address}")));
    }
    let mut server = TcpStream::connect(&address)
        .map_err(|error| io::Error::other(format!("cannot connect to {address}: {error}")))?;
    match is_tunnel {
        true => client.write_all(b"HTTP/1.1 200 OK\r\n\r\n")?,
        false => server.write_all(head.as_bytes())?,
    }
    server.write_all(reader.buffer())?;
    copy_both_ways(client.try_clone()?.into(), server.into())
}

/// Whether it asks for a tunnel, and the `HOST:PORT`.
fn parse_request(head: &str) -> Option<(bool, String)> {
    let mut words = head.split(' ');
    let (is_tunnel, target) = (words.next()? == "CONNECT", words.next()?);
    let authority = if is_tunnel { target } else { target.strip_prefix("http://")?.split('/').next()? };
    Some((is_tunnel, Address::parse(authority, false, 80).ok()?.authority().to_ascii_lowercase()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_listed_address_is_connected_to() {
        let [listed, other] = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").expect("a port"));
        let [route, elsewhere] =
            [&listed, &other].map(|listener| listener.local_addr().expect("an address").to_string());
        let ask = |request: String| {
            let (mut inside, outside) = UnixStream::pair().expect("sockets");
            inside
                .write_all(format!("{request} HTTP/1.1\r\nHost: {route}\r\n\r\n").as_bytes())
                .expect("written");
            connect_client(&outside, &route).map_err(|error| error.to_string())
        };
        for request in
            [format!("CONNECT {elsewhere}"), format!("PUT http://{elsewhere}/{route}"), "GET /".to_owned()]
        {
            assert!(ask(request).expect_err("refused").starts_with(NO_ROUTE));
        }
        assert_eq!(ask(format!("PUT http://{route}/v1/transit")), Ok(()));
        let mut line = String::new();
        BufReader::new(listed.accept().expect("a connection").0).read_line(&mut line).expect("read");
        assert!(line.contains("/v1/transit"), "{line}");
        other.set_nonblocking(true).expect("set");
        assert!(other.accept().is_err());
    }
}
