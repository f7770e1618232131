//! A copy of a member, decided and replayed: everything that it holds gets applied, by its own server, on its own.

use super::log_files::read_last_index;
use crate::diagnostic;
use crate::host::volumes::VolumeHost;
use crate::host::{CommandOutput, HostError, Process, Signal};
use crate::offline;
use crate::os;
use crate::plan::prelude::*;
use crate::target::TlsFiles;
use crate::transport::http::HttpClient;
use crate::transport::tls::TlsMaterial;
use std::ffi::OsString;
use std::net::TcpListener;
use std::os::unix::ffi::OsStrExt;
use std::time::Duration;

/// How long it is waited for that a database notes what was applied.
const DATABASE_UPDATE_TIMEOUT: Duration = Duration::from_secs(5);

/// What a server tells of the entries it has applied.
const APPLIED_METRIC: &str = "etcd_server_proposals_applied_total";

/// Runs the command in a directory, and ends it when the process that started this is gone: an unwatched server must
/// not stay. The watcher holds none of the output open.
const GUARDED_RUN: &str = r#"cd "$1" || exit 1; shift
parent=$PPID; "$@" & child=$!
{ while kill -0 "$parent" && kill -0 "$child"; do sleep 1; done; kill -KILL "$child"; } >/dev/null 2>&1 &
watcher=$!; wait "$child"; code=$?; kill "$watcher" 2>/dev/null; exit "$code""#;

/// Starts a server alone on a copy until it has applied its whole log, and stops it again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ReplayCopy {
    /// On which host.
    pub host: String,
    /// The server's program.
    pub program: PathBuf,
    /// Name of the member.
    pub name: String,
    /// The copy of its data directory.
    pub dir: PathBuf,
    /// The decided log.
    pub wal_dir: PathBuf,
    /// Index up to which it has to apply, or further: to the end of the log.
    pub last_index: u64,
    /// File for what was found, on this machine.
    pub record: PathBuf,
}

#[async_trait(?Send)]
impl Operation for ReplayCopy {
    fn commands(&self) -> Vec<Vec<String>> {
        vec![self.command(0)]
    }

    fn resources(&self) -> Vec<Resource<'_>> {
        vec![Resource::Path(LOCAL_HOST, &self.record)]
    }

    /// Starts the server on the copy, waits until everything is applied and on disk, and ends it. A server that never had
    /// a quorum knows no clean end: it dies of the first signal.
    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let host = driver.find_host(&self.host)?;
        if let Some(volumes) = host.volumes() {
            let applied = self.replay_on_volume(volumes, consent).await?;
            return driver
                .write_record(&self.record, &serde_json::json!({ "applied": applied }), consent)
                .await;
        }
        if !host.is_local() {
            bail!("a copy can only be replayed on this machine");
        }
        self.stop_servers(host, consent).await?;
        let last_index = read_last_index(host, &self.wal_dir).await?.max(self.last_index);
        let port = find_free_port()?;
        let mut argv: Vec<OsString> = ["sh", "-c", GUARDED_RUN, "sh"].map(OsString::from).to_vec();
        argv.push(self.dir.clone().into_os_string());
        argv.extend(self.command(port).into_iter().map(OsString::from));
        let work = Deadline::after(TRANSFER_TIMEOUT);
        let mut server = host.run(consent, &argv, None, work);
        let applied = tokio::select! {
            ended = &mut server => return Err(ErrorChain::msg(describe_early_exit(ended))),
            applied = self.wait_until_applied(port, last_index, work) => applied,
        };
        let end = async move {
            if os::IS_LINUX {
                return server.await.map(drop);
            }
            // As on a volume, the server is killed after its next commit.
            diagnostic::pause(POLL_INTERVAL * 3).await;
            drop(server);
            Ok(())
        };
        let (stopped, ended) = tokio::join!(self.stop_servers(host, consent), end);
        applied?;
        stopped?;
        ended?;
        driver.write_record(&self.record, &self.read_result(last_index)?, consent).await
    }
}

impl ReplayCopy {
    /// The server on a copy, alone: it listens on sockets in its own directory, and on loopback for its metrics. Nothing of
    /// the environment may tell it otherwise.
    fn command(&self, metrics_port: u16) -> Vec<String> {
        let client = "unix://client.sock:1";
        let peer = "unix://peer.sock:1";
        let mut argv = to_argv(["env", "-i", &path_text(&self.program)]);
        argv.extend([
            format!("--name={}", self.name),
            format!("--data-dir={}", self.dir.display()),
            format!("--wal-dir={}", self.wal_dir.display()),
            format!("--listen-client-urls={client}"),
            format!("--advertise-client-urls={client}"),
            format!("--listen-peer-urls={peer}"),
            format!("--initial-advertise-peer-urls={peer}"),
            format!("--initial-cluster={}={peer}", self.name),
            format!("--listen-metrics-urls=http://127.0.0.1:{metrics_port}"),
            "--quota-backend-bytes=-1".to_owned(),
            // Without a quorum the server knows no clean end: what it applies has to be on disk at once.
            "--backend-batch-limit=1".to_owned(),
            "--snapshot-count=1".to_owned(),
        ]);
        argv
    }

    /// The helper gives it no variables. The next step verifies the database.
    async fn replay_on_volume(&self, host: &VolumeHost, consent: &Consent) -> Result<u64, ErrorChain> {
        // No usual port: the helper may have the network of the member's pod.
        const PORT: u16 = 23819;
        let last_index = read_last_index(host, &self.wal_dir).await?.max(self.last_index);
        let work = Deadline::after(TRANSFER_TIMEOUT);
        let query = || Deadline::after(QUERY_TIMEOUT);
        let argv: Vec<OsString> = self.command(PORT).into_iter().skip(2).map(OsString::from).collect();
        host.start_program(consent, &self.dir, &argv, query()).await?;
        while !work.remaining().is_zero() {
            diagnostic::pause(POLL_INTERVAL).await;
            if let Some(ended) = host.poll_program(query()).await.transpose() {
                return Err(ErrorChain::msg(describe_early_exit(ended)));
            }
            let page = host.fetch_page(PORT, "/metrics", query()).await.unwrap_or_default();
            if parse_applied_index(&String::from_utf8_lossy(&page))
                .is_some_and(|applied| applied >= last_index)
            {
                // Whatever the limit of a batch is, etcd commits one every 100 ms.
                diagnostic::pause(POLL_INTERVAL * 3).await;
                return host.kill_program(query()).await.map(|()| last_index).map_err(ErrorChain::from);
            }
        }
        Err(format_err!("the copy did not apply entry {last_index} in time"))
    }

    fn read_result(&self, applied: u64) -> Result<serde_json::Value, ErrorChain> {
        let copy = offline::read_etcd_files(&self.dir, Some(&self.wal_dir))?;
        if let Some(damage) = copy.damage.first() {
            bail!("the copy is damaged: {} {}: {}", damage.file, damage.place, damage.what);
        }
        let database = copy.database.context("the copy has no database")?;
        Ok(serde_json::json!({ "applied": applied, "consistent_index": database.consistent_index,
            "revision": database.revision, "keys": database.keys, "status_hash": database.status_hash }))
    }

    /// Ends every server on the copy, of this run or one that was killed: in its own way, and the hard way when it does not.
    async fn stop_servers(&self, host: &dyn Host, consent: &Consent) -> Result<(), ErrorChain> {
        let patience = Deadline::after(QUERY_TIMEOUT * 6);
        if !os::IS_LINUX {
            return self.wait_until_unlocked(host, patience).await;
        }
        let user = host.user_id(patience).await?;
        let mut signal = Signal::Term;
        loop {
            let all = host.list_processes(&[], Deadline::after(QUERY_TIMEOUT)).await?;
            let ours: Vec<&Process> =
                all.iter().filter(|process| process.uid == user && self.is_server(process)).collect();
            if ours.is_empty() {
                return Ok(());
            }
            if patience.remaining().is_zero() {
                signal = Signal::Kill;
            }
            for process in ours {
                match host.send_signal(consent, process.id, signal, Deadline::after(QUERY_TIMEOUT)).await {
                    Ok(()) | Err(HostError::NotFound(_)) => {}
                    Err(error) => return Err(ErrorChain::from(error)),
                }
            }
            diagnostic::pause(POLL_INTERVAL).await;
        }
    }

    /// Waits for the lock on the database, on a machine whose processes cannot be listed. The server of a killed run is ended by its
    /// watcher.
    async fn wait_until_unlocked(&self, host: &dyn Host, patience: Deadline) -> Result<(), ErrorChain> {
        let database = self.dir.join("member/snap/db");
        while host.is_locked(&database, Deadline::after(QUERY_TIMEOUT)).await? {
            if patience.remaining().is_zero() {
                bail!("a server is still using {}", database.display());
            }
            diagnostic::pause(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Whether it is a server on the copy: not the shell that watches one.
    fn is_server(&self, process: &Process) -> bool {
        let flag = [b"--data-dir=", self.dir.as_os_str().as_bytes()].concat();
        let server = process.argv.first().is_some_and(|word| word.as_os_str() == self.program.as_os_str());
        server && process.argv.iter().any(|word| word.as_bytes() == flag)
    }

    /// The server says what it has applied. Each of its writes is on disk by then, for it collects none; that a snapshot of
    /// the log notes the index in the database too is waited for a moment, because it may have no reason to make one.
    async fn wait_until_applied(
        &self,
        port: u16,
        last_index: u64,
        deadline: Deadline,
    ) -> Result<(), ErrorChain> {
        let material = TlsMaterial::load(&TlsFiles::default())?;
        let http = HttpClient::new(&material)?;
        let url = format!("http://127.0.0.1:{port}/metrics");
        let database = self.dir.join("member/snap/db");
        let mut noted = None;
        while !deadline.remaining().is_zero() {
            let page = http.get(&url, deadline.limited_to(QUERY_TIMEOUT)).await;
            let applied =
                page.ok().and_then(|page| parse_applied_index(&String::from_utf8_lossy(&page.body)));
            if applied.is_some_and(|applied| applied >= last_index) {
                let patience = noted.get_or_insert_with(|| Deadline::after(DATABASE_UPDATE_TIMEOUT));
                let on_disk = offline::read_applied_index(&database).ok().flatten();
                if on_disk.is_some_and(|index| index >= last_index) || patience.remaining().is_zero() {
                    return Ok(());
                }
            }
            diagnostic::pause(POLL_INTERVAL).await;
        }
        Err(format_err!("the copy did not apply entry {last_index} in time"))
    }
}

fn parse_applied_index(page: &str) -> Option<u64> {
    let line = page.lines().find(|line| line.split_whitespace().next() == Some(APPLIED_METRIC))?;
    // Large numbers are written as 1.234567e+06.
    line.split_whitespace().nth(1)?.parse::<f64>().ok().map(|value| value as u64)
}

/// Why a server ended by itself.
fn describe_early_exit(ended: Result<CommandOutput, HostError>) -> String {
    match ended {
        Err(error) => error.to_string(),
        Ok(output) => {
            let text = output.messages();
            let line = text
                .lines()
                .rev()
                .find(|line| ["fatal", "panic", "error"].iter().any(|word| line.contains(word)))
                .or_else(|| text.lines().last())
                .unwrap_or("");
            format!("the server on the copy ended with {}: {}", output.code, line.trim())
        }
    }
}

fn find_free_port() -> std::io::Result<u16> {
    Ok(TcpListener::bind("127.0.0.1:0")?.local_addr()?.port())
}

#[cfg(test)]
mod tests {
    use super::parse_applied_index;

    #[test]
    fn what_is_applied_is_read_however_it_is_written() {
        let page = "# HELP etcd_server_proposals_applied_total The total.\netcd_server_proposals_applied_total 1.000052e+06\n";
        assert_eq!(parse_applied_index(page), Some(1_000_052));
        assert_eq!(parse_applied_index("etcd_server_proposals_applied_total 37\n"), Some(37));
        assert_eq!(parse_applied_index("etcd_server_proposals_committed_total 37\n"), None);
    }
}
