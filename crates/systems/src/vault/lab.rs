//! Vault servers with a Shamir seal. The lab is its own key holder: its one unseal key and its root token are files in its directory.

use super::client::{ServerApi, parse_address};
use crate::backend::LocalBoxFuture;
use crate::backend::hashicorp::parse_answer;
use crate::facts::{BackendKind, Trouble, TroubleKind};
use crate::format::vault::SealBlock;
use crate::lab::UNSEAL_KEY_FILE;
use crate::lab::member::{ClusterSetup, LabServer, MemberLocation, MemberSpec, PortRole, Readiness};
use crate::lab::servers::{ProgramForm, ServerFork, ServerProgram};
use crate::lab::state::{Lab, LabMember};
use crate::target::Secret;
use crate::transport::Deadline;
use crate::transport::http::HttpClient;
use crate::{private, trust};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

pub const PROGRAM: ServerProgram = ServerProgram {
    server: "vault",
    variable: "QUORATE_VAULT",
    form: ProgramForm::Executable { program: "vault", version_argument: "version", version_prefix: "Vault" },
    default_version: "2.0.1",
    install_commands: &[],
    download_url: "https://releases.hashicorp.com/vault/",
    fork: Some(ServerFork {
        name: "OpenBao",
        program: "bao",
        download_url: "https://github.com/openbao/openbao/releases",
    }),
};

#[derive(Debug)]
pub struct VaultServer;

const API: &str = "api";
const CLUSTER: &str = "cluster";
const CONFIG: &str = "vault.json";
/// A member can be paused.
const ASK_TIMEOUT: Duration = Duration::from_secs(1);
/// Paths and versions of the key-value engines: for drills, and for the mark of upkeep.
const MOUNTS: [(&str, &str); 2] = [("secret", "1"), ("quorate", "2")];

impl LabServer for VaultServer {
    fn backend(&self) -> BackendKind {
        BackendKind::Vault
    }

    fn program(&self) -> &'static ServerProgram {
        &PROGRAM
    }

    fn port_roles(&self) -> &'static [PortRole] {
        &[PortRole { name: API, usual: 8200 }, PortRole { name: CLUSTER, usual: 8201 }]
    }

    fn endpoint(&self, location: &MemberLocation, tls: bool) -> String {
        format!("{}://{}", if tls { "https" } else { "http" }, location.host_port(API))
    }

    /// The file stays empty until Vault has made its root token.
    fn client_token(&self, _: &ClusterSetup) -> Option<String> {
        Some(String::new())
    }

    fn member_spec(&self, location: &MemberLocation, setup: &ClusterSetup) -> MemberSpec {
        let endpoint = self.endpoint(location, setup.tls.is_some());
        let mut listener = setup.tls.map_or_else(
            || json!({ "tls_disable": true }),
            |tls| {
                json!({
                    "tls_cert_file": tls.cert_of(&location.name),
                    "tls_key_file": tls.key_of(&location.name),
                })
            },
        );
        // Not `client_cert_auth`: each request needs a token in any case, and a server could then join only with `retry_join`.
        listener["address"] = location.host_port(API).into();
        listener["cluster_address"] = location.host_port(CLUSTER).into();
        let config = json!({
            "disable_mlock": true,
            "api_addr": endpoint,
            "cluster_addr": format!("https://{}", location.host_port(CLUSTER)),
            "listener": [{ "tcp": listener }],
            "storage": { "raft": {
                "path": location.data_dir,
                "node_id": location.name,
                // What HashiCorp recommends for production; the default of 5 is for small machines.
                "performance_multiplier": "1",
                // By default, a new server gets its vote after 20 s.
                "autopilot_reconcile_interval": "200ms",
                "autopilot_update_interval": "100ms",
            } },
        });
        let arguments =
            ["server".to_owned(), format!("-config={}", location.member_dir().join(CONFIG).display())];
        MemberSpec {
            program: setup.program.clone(),
            arguments: [&arguments, setup.extra_arguments].concat(),
            environment: BTreeMap::new(),
            declared: BTreeMap::new(),
            files: BTreeMap::from([(CONFIG.into(), format!("{config:#}\n"))]),
            readiness: Readiness {
                url: format!("{endpoint}/v1/sys/leader"),
                contains: r#""leader_address":"http"#.into(),
                ca: None,
            },
        }
    }

    fn activate<'a>(
        &self,
        lab: &'a Lab,
        member: &'a LabMember,
        http: &'a HttpClient,
        deadline: Deadline,
    ) -> LocalBoxFuture<'a, Result<(), Trouble>> {
        Box::pin(async move { KeyHolder { lab, http }.activate(member, deadline).await })
    }

    fn unseal<'a>(
        &self,
        lab: &'a Lab,
        member: &'a LabMember,
        http: &'a HttpClient,
        deadline: Deadline,
    ) -> LocalBoxFuture<'a, Result<(), Trouble>> {
        Box::pin(async move { KeyHolder { lab, http }.unseal(member, deadline).await })
    }
}

/// Gives a stopped server a seal service, in the file that only its owner can read.
pub fn set_seal(member_dir: &Path, seal: &SealBlock) -> std::io::Result<()> {
    let path = member_dir.join(CONFIG);
    let mut config: Value = serde_json::from_str(&trust::read_text(&path)?)?;
    config["seal"] = json!([{ &seal.kind: seal.values }]);
    private::write_private_file(&path, format!("{config:#}\n").as_bytes())
}

struct KeyHolder<'a> {
    lab: &'a Lab,
    http: &'a HttpClient,
}

#[derive(Deserialize)]
struct SealStatus {
    initialized: bool,
    sealed: bool,
    recovery_seal: bool,
}

fn describe(why: impl ToString) -> Trouble {
    Trouble::new(TroubleKind::ServerError, why.to_string())
}

impl KeyHolder<'_> {
    fn read_token(&self) -> Option<String> {
        trust::read_text(self.lab.token_file.as_ref()?).ok().filter(|token| !token.is_empty())
    }

    fn open(&self, member: &LabMember) -> Result<ServerApi, Trouble> {
        let tokens = self.read_token().map(Secret::new).into_iter().collect();
        Ok(ServerApi {
            http: self.http.clone(),
            address: parse_address(&member.endpoint).map_err(describe)?,
            tokens,
        })
    }

    async fn read_seal(&self, member: &LabMember, deadline: Deadline) -> Result<SealStatus, Trouble> {
        self.open(member)?.read_open("sys/seal-status", deadline.limited_to(ASK_TIMEOUT)).await
    }

    /// Takes the next steps towards a voter of a cluster that serves. The error is why it is not one yet.
    async fn activate(&self, member: &LabMember, deadline: Deadline) -> Result<(), Trouble> {
        let status = self.read_seal(member, deadline).await?;
        let is_first = self.lab.members.first() == Some(member);
        match status.initialized {
            false if is_first && self.read_token().is_none() => {
                self.initialize(member, status.recovery_seal, deadline).await?
            }
            false => self.join(member, deadline).await?,
            true => {}
        }
        self.unseal(member, deadline).await?;
        let api = self.open(member)?;
        let page: Value =
            api.read_data("sys/storage/raft/configuration", deadline.limited_to(ASK_TIMEOUT)).await?;
        let mut servers = page["config"]["servers"].as_array().into_iter().flatten();
        let is_voter = servers.any(|server| server["node_id"] == *member.name && server["voter"] == true);
        if is_first {
            set_up(&api, deadline).await?;
        }
        if is_voter { Ok(()) } else { Err(describe("it has no vote")) }
    }

    async fn initialize(
        &self,
        member: &LabMember,
        is_automatic: bool,
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        let kind = if is_automatic { "recovery" } else { "secret" };
        let answer = self
            .open(member)?
            .write(
                "sys/init",
                &json!({ format!("{kind}_shares"): 1, format!("{kind}_threshold"): 1 }),
                deadline,
            )
            .await?;
        let made: Value = parse_answer(&answer.body, "sys/init", "Vault")?;
        let save = |path: &Path, secret: &Value| {
            private::write_private_file(path, secret.as_str().unwrap_or_default().as_bytes())
                .map_err(describe)
        };
        save(&self.lab.dir.join(UNSEAL_KEY_FILE), &made["keys"][0])?;
        self.lab.token_file.iter().try_for_each(|path| save(path, &made["root_token"]))
    }

    async fn join(&self, member: &LabMember, deadline: Deadline) -> Result<(), Trouble> {
        let ca = self.lab.tls.as_ref().map(|tls| trust::read_text(&tls.ca)).transpose().map_err(describe)?;
        for other in &self.lab.members {
            if self
                .open(other)?
                .get_open("sys/health", deadline.limited_to(ASK_TIMEOUT))
                .await
                .is_ok_and(|health| health.status == 200)
            {
                let request = json!({ "leader_api_addr": other.endpoint, "leader_ca_cert": ca });
                return self.open(member)?.write("sys/storage/raft/join", &request, deadline).await.map(drop);
            }
        }
        Err(describe("no server is active"))
    }

    async fn unseal(&self, member: &LabMember, deadline: Deadline) -> Result<(), Trouble> {
        if let SealStatus { initialized: true, sealed: true, recovery_seal: false } =
            self.read_seal(member, deadline).await?
        {
            let key = trust::read_text(self.lab.dir.join(UNSEAL_KEY_FILE)).map_err(describe)?;
            self.open(member)?.write("sys/unseal", &json!({ "key": key }), deadline).await?;
        }
        Ok(())
    }
}

async fn set_up(api: &ServerApi, deadline: Deadline) -> Result<(), Trouble> {
    let mounts: BTreeMap<String, Value> = api.read_data("sys/mounts", deadline).await?;
    for (path, version) in MOUNTS.into_iter().filter(|(path, _)| !mounts.contains_key(&format!("{path}/"))) {
        api.write(
            "sys/storage/raft/autopilot/configuration",
            &json!({ "server_stabilization_time": "1s" }),
            deadline,
        )
        .await?;
        api.write(
            &format!("sys/mounts/{path}"),
            &json!({ "type": "kv", "options": { "version": version } }),
            deadline,
        )
        .await?;
    }
    Ok(())
}
