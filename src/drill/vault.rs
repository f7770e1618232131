//! Drills of Vault. The lab unseals its own servers; a backup of the user is unsealed by its key holders.
use super::context::{DrillContext, EVENT_TIMEOUT};
use super::oracle::WriteOperation;
use super::report::ExpectationResult;
use super::seal_service::explain_seal_failure;
use super::system::{DrillSystem, KeyValueClient, LockTiming};
use crate::backend::vault::{SecretClient, Vault};
use crate::consent::Consent;
use crate::error::{ErrorChain, ErrorContext, format_err};
use crate::facts::{FileFacts, Trouble, TroubleKind, VaultData, VaultServer, VaultState};
use crate::files::FileSource;
use crate::format::bbolt::{Cursor, Database};
use crate::format::vault::DATABASE_FILE;
use crate::lab::state::{LabMember, MemberState};
use crate::target::Target;
use crate::transport::Deadline;
use crate::value::format_hex;
use crate::{quote, trust};
use async_trait::async_trait;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_millis(100);
const STATUS_TIMEOUT: Duration = Duration::from_secs(5);
/// A server tries its seal every 5 s.
const AUTO_UNSEAL_TIMEOUT: Duration = Duration::from_secs(30);
/// The program `vault` exits with it if the server has refused a request.
const SERVER_ERROR_CODE: i32 = 2;
const UNSEALS: &str = "its keys unseal the backup";

pub(super) struct VaultSystem;

#[async_trait(?Send)]
impl DrillSystem for VaultSystem {
    async fn open_client(
        &self,
        target: &Target,
        consent: &Consent,
        endpoint: &str,
        _: Deadline,
    ) -> Result<Box<dyn KeyValueClient>, ErrorChain> {
        let vault = Vault::open(target.clone())?;
        let secrets = vault.open_secrets(consent, endpoint)?;
        let member = target.members.values().find(|member| member.endpoint.as_deref() == Some(endpoint));
        let dir =
            member.and_then(|member| member.data_dir.as_ref()).context("it is not a member of the lab")?;
        Ok(Box::new(VaultClient { secrets, database: dir.join(DATABASE_FILE) }))
    }

    fn explain_unsuited(&self, scenario: &str) -> Option<&'static str> {
        match scenario {
            "singleton-job" | "naive-lock" => Some("it has no locks"),
            "corrupt-survivor" => Some("only its keys show whether a value is damaged"),
            "minority-partition" | "slow-disk" => {
                Some("a standby shows neither its own data nor its own metrics")
            }
            _ => None,
        }
    }

    fn list_client_variables(&self, target: &Target) -> Vec<(&'static str, String)> {
        let address = target.endpoints.first().cloned().unwrap_or_default();
        let ca = target.tls.ca.as_ref().map(|path| path.display().to_string()).unwrap_or_default();
        // The others would lead the client to the user's own cluster, or make it refuse this one.
        let unset = ["VAULT_AGENT_ADDR", "VAULT_PROXY_ADDR", "VAULT_TLS_SERVER_NAME", "BAO_AGENT_ADDR"]
            .map(|name| (name, String::new()));
        let set = [
            ("VAULT_ADDR", address.clone()),
            ("BAO_ADDR", address),
            ("VAULT_CACERT", ca.clone()),
            ("BAO_CACERT", ca),
        ];
        set.into_iter().chain(unset).collect()
    }

    fn lock_timing(&self) -> LockTiming {
        LockTiming { ttl: Duration::ZERO, takeover: Duration::ZERO, arguments: &[] }
    }
}

pub(super) fn find_data(files: &FileFacts) -> Option<&VaultData> {
    let FileFacts::Vault(files) = files else { return None };
    files.data.as_ref()
}

async fn await_status(
    drill: &DrillContext<'_>,
    member: &LabMember,
    deadline: Deadline,
    is_wanted: impl Fn(&VaultServer) -> bool,
) -> Result<VaultServer, ErrorChain> {
    let vault = Vault::open(drill.target.clone())?;
    loop {
        let why = match vault.fetch_status(&member.endpoint, Deadline::after(STATUS_TIMEOUT)).await {
            Ok(server) if is_wanted(&server) => return Ok(server),
            Ok(VaultServer { state: VaultState::Sealed, seal, .. }) => {
                format!("it is sealed, and has {} of {} keys", seal.progress, seal.threshold)
            }
            Ok(_) => "it is not active: its log in the evidence says why".to_owned(),
            Err(_) if drill.read_lab()?.find_member(&member.name)?.state == MemberState::Dead => {
                return Err(format_err!("the server has ended"));
            }
            Err(trouble) => trouble.to_string(),
        };
        if deadline.remaining().is_zero() {
            return Err(ErrorChain::msg(why));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

impl DrillContext<'_> {
    /// To become active, a server decrypts its mounts and commits a write. So no token of the backup is needed.
    pub(super) async fn unseal_backup(
        &self,
        member: &LabMember,
        data: &VaultData,
        began: u64,
    ) -> Result<(), ErrorChain> {
        let service = self.request.seal_service.as_ref();
        let unsealed = match service {
            Some(_) => self.timeline.time_phase("unseal", self.await_seal_service(member)).await,
            None => self.timeline.time_phase("unseal", self.await_key_holders(member)).await,
        };
        if let Err((held, why)) = unsealed {
            self.record_expectation(UNSEALS, held, why);
            return Ok(());
        }
        let by = service.map(|service| format!(" by {}", service.describe())).unwrap_or_default();
        self.expect(UNSEALS, true, format!("it is unsealed{by}"));
        let has_written = |server: &VaultServer| {
            server.state == VaultState::Active && server.applied_index > Some(data.index)
        };
        let limit = self.request.max_outage;
        let active = self
            .timeline
            .time_phase("serve", await_status(self, member, Deadline::after(limit), has_written))
            .await;
        let took = self.timeline.clock().elapsed_ms() - began;
        let what =
            format!("the restored server is active at most {} s after the restore begins", limit.as_secs());
        if let Err(why) = active {
            self.expect(&what, false, why.to_string());
            return Ok(());
        }
        self.results.borrow_mut().times.service_ms = Some(took);
        self.expect(&what, u128::from(took) <= limit.as_millis(), format!("after {took} ms"));
        self.run_verify_command().await
    }

    /// A server opens its port only after it has encrypted a value with the service. If it then stays sealed, that key does not open
    /// the backup.
    async fn await_seal_service(
        &self,
        member: &LabMember,
    ) -> Result<VaultServer, (ExpectationResult, String)> {
        let started = await_status(self, member, Deadline::after(EVENT_TIMEOUT), |_| true).await;
        started.map_err(|_| {
            (
                ExpectationResult::Unseen,
                format!("the server cannot use the seal: {}", explain_seal_failure(member)),
            )
        })?;
        let unsealed = await_status(self, member, Deadline::after(AUTO_UNSEAL_TIMEOUT), |server| {
            server.state.is_unsealed()
        })
        .await;
        unsealed.map_err(|_| {
            (ExpectationResult::No, format!("it stays sealed: {}", explain_seal_failure(member)))
        })
    }

    /// Only keys that the server has been given speak against the backup.
    async fn await_key_holders(
        &self,
        member: &LabMember,
    ) -> Result<VaultServer, (ExpectationResult, String)> {
        let mut held = ExpectationResult::Unseen;
        let mut deadline = Deadline::after(self.request.max_outage);
        if let Some(line) = &self.request.unseal_with {
            // Neither the line nor its output is kept: both can contain a key.
            let mut command = trust::ChildRole::UsersProgram.async_command("sh");
            command
                .arg("-c")
                .arg(line)
                .envs(self.system.list_client_variables(&self.target))
                .stdout(Stdio::null())
                .kill_on_drop(true);
            let status = deadline
                .run(command.status())
                .await
                .ok_or_else(|| (held, "the --unseal-with command has not ended".to_owned()))?
                .map_err(|error| (held, error.to_string()))?;
            if matches!(status.code(), Some(0 | SERVER_ERROR_CODE)) {
                held = ExpectationResult::No;
            }
            if !status.success() {
                return Err((held, format!("the --unseal-with command failed ({status})")));
            }
            deadline = Deadline::after(STATUS_TIMEOUT);
        } else {
            let ca = self.target.tls.ca.iter().map(|path| format!("-ca-cert={}", path.display()));
            let options: Vec<String> = ca.chain([format!("-address={}", member.endpoint)]).collect();
            let limit = humantime::format_duration(self.request.max_outage);
            let status = await_status(self, member, deadline, |_| true).await;
            let program = status.as_ref().map_or("vault", VaultServer::client_program);
            self.log(&format!(
                "waiting {limit} for the key holders: {program} operator unseal {}",
                quote::shell_join(&options)
            ));
        }
        await_status(self, member, deadline, |server| server.state.is_unsealed())
            .await
            .map_err(|why| (held, why.to_string()))
    }
}

struct VaultClient {
    secrets: SecretClient,
    database: PathBuf,
}

#[async_trait(?Send)]
impl KeyValueClient for VaultClient {
    async fn write(
        &mut self,
        key: &str,
        operation: &WriteOperation,
        deadline: Deadline,
    ) -> Result<u64, Trouble> {
        match operation {
            WriteOperation::Put(value) => self.secrets.write(key, Some(value), deadline).await,
            WriteOperation::Delete => self.secrets.write(key, None, deadline).await,
        }
    }

    async fn read_prefix(
        &mut self,
        prefix: &str,
        deadline: Deadline,
    ) -> Result<BTreeMap<String, String>, Trouble> {
        self.secrets.read_prefix(prefix, deadline).await
    }

    /// A standby passes reads on, so these are the encrypted entries in its file.
    async fn read_own_copy(
        &mut self,
        prefix: &str,
        _: Deadline,
    ) -> Result<BTreeMap<String, String>, Trouble> {
        read_entries(&self.database, prefix).map_err(|why| Trouble::new(TroubleKind::ServerError, why))
    }
}

fn read_entries(path: &Path, prefix: &str) -> Result<BTreeMap<String, String>, ErrorChain> {
    let source = FileSource::open(path)?;
    let database = Database::open(&source)?;
    let mut entries =
        Cursor::open_bucket(&database, b"data")?.ok_or_else(|| format_err!("it has no data"))?;
    entries.seek(b"logical/")?;
    let mut found = BTreeMap::new();
    while let Some(entry) = entries.next()? {
        let key = String::from_utf8_lossy(entry.key);
        found.extend(key.contains(prefix).then(|| (key.into_owned(), format_hex(entry.value))));
    }
    Ok(found)
}
