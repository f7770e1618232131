//! Redis or Valkey, with as much of their protocol as a lock needs.

use super::{DatabaseServer, TRUSTED_PATH, create_server_dir, find_on_path, server_command};
use crate::error::{ErrorChain, ErrorContext, format_err};
use std::io;
use std::path::{Path, PathBuf};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::UnixStream;

const SOCKET: &str = "redis.sock";

pub(in crate::drill) struct RedisServer(DatabaseServer);

/// The error says what to install.
pub(in crate::drill) fn find_server(path: Option<&str>) -> Result<PathBuf, ErrorChain> {
    let found = ["redis-server", "valkey-server"].into_iter().find_map(|name| find_on_path(path, name));
    found.with_context(|| {
        format!(
            "neither redis-server nor valkey-server is on {TRUSTED_PATH}: install the package redis-server"
        )
    })
}

impl RedisServer {
    /// Starts an empty server that keeps nothing on disk.
    pub(in crate::drill) async fn start(path: Option<&str>) -> Result<RedisServer, ErrorChain> {
        let program = find_server(path)?;
        let started = create_server_dir().and_then(|dir| {
            let mut command = server_command(&program);
            command.args(["--port", "0", "--save", "", "--appendonly", "no", "--unixsocket"]);
            command.arg(dir.path().join(SOCKET)).arg("--dir").arg(dir.path());
            DatabaseServer::start(command, dir)
        });
        let describe = |why: String| format_err!("cannot start {}: {why}", program.display());
        let mut server = started.map_err(|error| describe(error.to_string()))?;
        let answer = async |dir: &Path| connect(dir).await?.call(&["PING"]).await;
        server.wait_until_ready(answer).await.map_err(|error| describe(error.to_string()))?;
        Ok(RedisServer(server))
    }

    pub(in crate::drill) async fn connect(&self) -> io::Result<RedisClient> {
        connect(self.0.dir.path()).await
    }
}

async fn connect(dir: &Path) -> io::Result<RedisClient> {
    Ok(RedisClient(BufReader::new(UnixStream::connect(dir.join(SOCKET)).await?)))
}

pub(in crate::drill) struct RedisClient(BufReader<UnixStream>);

impl RedisClient {
    /// Returns `None` where Redis answers with nil.
    pub(in crate::drill) async fn call(&mut self, words: &[&str]) -> io::Result<Option<String>> {
        let mut request = format!("*{}\r\n", words.len());
        for word in words {
            request.push_str(&format!("${}\r\n{word}\r\n", word.len()));
        }
        self.0.write_all(request.as_bytes()).await?;
        let line = self.read_line().await?;
        let invalid = || io::Error::new(io::ErrorKind::InvalidData, format!("unexpected answer `{line}`"));
        match line.split_at_checked(1) {
            Some(("+" | ":", value)) => Ok(Some(value.to_owned())),
            Some(("$", "-1")) => Ok(None),
            Some(("$", length)) => {
                let length: u16 = length.parse().map_err(|_| invalid())?;
                let mut value = vec![0; usize::from(length) + 2];
                self.0.read_exact(&mut value).await?;
                value.truncate(usize::from(length));
                String::from_utf8(value).map(Some).map_err(|_| invalid())
            }
            Some(("-", why)) => Err(io::Error::other(why.to_owned())),
            _ => Err(invalid()),
        }
    }

    async fn read_line(&mut self) -> io::Result<String> {
        let mut line = String::new();
        match self.0.read_line(&mut line).await? {
            0 => Err(io::ErrorKind::UnexpectedEof.into()),
            _ => Ok(line.trim_end().to_owned()),
        }
    }
}
