//! PostgreSQL, used through `psql`.

use super::{
    DatabaseServer, TRUSTED_PATH, create_server_dir, explain_missing_setpriv, find_on_path, is_usable,
    server_command,
};
use crate::error::{ErrorChain, ErrorContext};
use crate::trust;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::process::{Child, ChildStdin, ChildStdout};

/// Where Debian has a directory for each version, outside of PATH.
const DEBIAN_DIR: &str = "/usr/lib/postgresql";

/// SQLSTATE of a statement that succeeded.
pub const OK: &str = "00000";
/// SQLSTATE of a write with an older token.
pub const FENCED: &str = "FE001";

/// Ends the answer to a statement.
const MARK: &str = "-- answered --";

pub struct PostgresServer {
    programs: PathBuf,
    server: DatabaseServer,
}

const PROGRAMS: [&str; 3] = ["initdb", "postgres", "psql"];

/// The directory of its programs. The error says what to install.
pub(in crate::drill) fn find_programs(path: Option<&str>) -> Result<PathBuf, ErrorChain> {
    // Some of them can be there without the others.
    let on_path = find_on_path(path, "initdb").and_then(|program| Some(program.parent()?.to_owned()));
    if let Some(dir) = on_path.filter(|dir| PROGRAMS.iter().all(|name| is_usable(&dir.join(name)))) {
        return Ok(dir);
    }
    let versions = std::fs::read_dir(DEBIAN_DIR).into_iter().flatten().flatten();
    let numbered = versions.filter_map(|entry| {
        let number: u32 = entry.file_name().to_str()?.parse().ok()?;
        let programs = entry.path().join("bin");
        PROGRAMS.iter().all(|name| programs.join(name).is_file()).then_some((number, programs))
    });
    let newest = numbered.max().map(|(_, programs)| programs);
    newest.with_context(|| {
        format!("not found in {DEBIAN_DIR} or on {TRUSTED_PATH}: install the package postgresql")
    })
}

impl PostgresServer {
    /// Starts an empty server. `path`: the user's PATH.
    pub async fn start(path: Option<&str>) -> Result<PostgresServer, ErrorChain> {
        PostgresServer::try_start(path).await.context("cannot start PostgreSQL")
    }

    async fn try_start(path: Option<&str>) -> Result<PostgresServer, ErrorChain> {
        let programs = find_programs(path)?;
        let dir = create_server_dir()?;
        let data = dir.path().join("data");
        let mut initdb = server_command(&programs.join("initdb"));
        initdb.args(["-U", "postgres", "-A", "trust", "-E", "UTF8", "--locale", "C", "--no-sync", "-D"]);
        initdb.arg(&data);
        let created = tokio::process::Command::from(initdb).kill_on_drop(true).output().await;
        require_success(&created.map_err(explain_missing_setpriv)?)?;
        let mut postgres = server_command(&programs.join("postgres"));
        postgres.args(["-c", "listen_addresses=", "-c", "fsync=off", "-k"]).arg(dir.path());
        postgres.arg("-D").arg(&data);
        let mut server = DatabaseServer::start(postgres, dir)?;
        let answer = async |dir: &Path| connect(&programs, dir).await?.run("select 1").await;
        server.wait_until_ready(answer).await?;
        Ok(PostgresServer { programs, server })
    }

    /// `psql` as the administrator, with its arguments.
    pub fn psql_command(&self) -> Vec<String> {
        psql_command(&self.programs, self.server.dir.path())
    }

    /// Runs a script that must succeed.
    pub async fn apply(&self, sql: &str) -> Result<(), ErrorChain> {
        let argv = self.psql_command();
        let mut psql = trust::async_command(&argv[0]);
        psql.args(&argv[1..]).args(["-v", "ON_ERROR_STOP=1", "-v", "VERBOSITY=default", "-c", sql]);
        let output = psql.kill_on_drop(true).stdin(Stdio::null()).output().await;
        require_success(&output?)
    }

    pub async fn connect(&self) -> io::Result<Session> {
        connect(&self.programs, self.server.dir.path()).await
    }

    pub(in crate::drill) fn read_log(&self) -> io::Result<Vec<u8>> {
        self.server.read_log()
    }
}

fn require_success(output: &Output) -> Result<(), ErrorChain> {
    let messages = String::from_utf8_lossy(&output.stderr);
    match output.status.success() {
        true => Ok(()),
        false => Err(ErrorChain::msg(messages.trim().lines().last().unwrap_or("no message").to_owned())),
    }
}

fn psql_command(programs: &Path, socket_dir: &Path) -> Vec<String> {
    let program = programs.join("psql").display().to_string();
    let dir = socket_dir.display().to_string();
    let options = ["-X", "-A", "-t", "-q", "-U", "postgres", "-v", "VERBOSITY=sqlstate", "-h", &dir];
    std::iter::once(&*program).chain(options).map(str::to_owned).collect()
}

/// Does not wait for the server: the first statement fails if there is none.
async fn connect(programs: &Path, socket_dir: &Path) -> io::Result<Session> {
    let argv = psql_command(programs, socket_dir);
    let mut psql = trust::async_command(&argv[0]);
    psql.args(&argv[1..]).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut psql = psql.kill_on_drop(true).spawn()?;
    let (Some(input), Some(output)) = (psql.stdin.take(), psql.stdout.take()) else {
        return Err(io::ErrorKind::BrokenPipe.into());
    };
    Ok(Session { psql, input, output: BufReader::new(output).lines() })
}

/// One connection to PostgreSQL, through psql.
pub struct Session {
    psql: Child,
    input: ChildStdin,
    output: Lines<BufReader<ChildStdout>>,
}

/// What one statement returned.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Answer {
    pub rows: Vec<String>,
    /// The SQLSTATE code.
    pub code: String,
}

impl Session {
    pub async fn run(&mut self, sql: &str) -> io::Result<Answer> {
        self.send(sql).await?;
        self.receive().await
    }

    /// Does not wait for the answer.
    pub async fn send(&mut self, sql: &str) -> io::Result<()> {
        self.input.write_all(format!("{sql};\n\\echo :SQLSTATE\n\\echo {MARK}\n").as_bytes()).await
    }

    pub async fn receive(&mut self) -> io::Result<Answer> {
        let mut rows = Vec::new();
        loop {
            match self.output.next_line().await? {
                None => return Err(io::Error::new(io::ErrorKind::UnexpectedEof, "psql has ended")),
                Some(line) if line == MARK => break,
                Some(line) if line.is_empty() => {}
                Some(line) => rows.push(line),
            }
        }
        let code = rows.pop().ok_or(io::ErrorKind::InvalidData)?;
        Ok(Answer { rows, code })
    }

    /// Ends the client without a word to the server.
    pub async fn kill(&mut self) -> io::Result<()> {
        self.psql.kill().await
    }
}

/// The statement that begins a transaction under a lock.
pub fn check_token(resource: &str, epoch: u64, token: u64, holder: &str) -> String {
    format!("select fence.check_token('{resource}', {epoch}, {token}, '{holder}')")
}
