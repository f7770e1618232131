//! The way to a Unix socket: a port on loopback, for our user alone. Not every client library can open such a socket.

use super::{Route, start_runtime};
use crate::trust;
use async_trait::async_trait;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use tokio::net::{TcpListener, UnixStream};
use tokio::task::AbortHandle;

#[derive(Debug)]
pub(super) struct SocketRoute {
    path: PathBuf,
    socket: SocketAddr,
    task: AbortHandle,
}

impl SocketRoute {
    pub(super) fn open(path: &Path) -> io::Result<SocketRoute> {
        let listener = trust::open_own_port()?;
        let socket = listener.local_addr()?;
        let task = start_runtime()?.spawn(accept_clients(listener, path.to_owned())).abort_handle();
        Ok(SocketRoute { path: path.to_owned(), socket, task })
    }
}

impl Drop for SocketRoute {
    fn drop(&mut self) {
        self.task.abort();
    }
}

#[async_trait]
impl Route for SocketRoute {
    fn socket(&self) -> SocketAddr {
        self.socket
    }

    async fn check(&self) -> io::Result<()> {
        match UnixStream::connect(&self.path).await {
            Ok(_) => Ok(()),
            // A server removes its socket when it stops.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                Err(io::ErrorKind::ConnectionRefused.into())
            }
            Err(error) => Err(error),
        }
    }
}

async fn accept_clients(listener: std::net::TcpListener, path: PathBuf) -> io::Result<()> {
    let listener = TcpListener::from_std(listener)?;
    let port = listener.local_addr()?.port();
    loop {
        let (mut client, from) = listener.accept().await?;
        // The mode of the socket is all that protects the server.
        if !trust::is_own_connection(from, port) {
            continue;
        }
        let path = path.clone();
        tokio::spawn(async move {
            client.set_nodelay(true)?;
            tokio::io::copy_bidirectional(&mut client, &mut UnixStream::connect(path).await?).await
        });
    }
}
