//! Changes that only recoveries and drills make.

use super::Consul;
use super::connect::{ServerConnection, require_success};
use super::parse::parse_gossip_servers;
use super::query::QUORUM_READ;
use crate::backend::{LOCK_EPOCH_KEY, LOCK_SESSION_PREFIX};
use crate::consent::Consent;
use crate::diagnostic;
use crate::facts::{Trouble, TroubleKind};
use crate::transport::Deadline;
use std::time::Duration;

/// Time that is left for the write after the wait for a leader.
const WRITE_TIME: Duration = Duration::from_secs(1);

/// Interval between questions for the leader.
const LEADER_POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Longest wait for a leader to establish its leadership. One that has failed to do so tries again after 5 s.
const LEADERSHIP_TIMEOUT: Duration = Duration::from_secs(60);

impl Consul {
    /// Writes the epoch of fencing tokens as soon as there is a leader. A server would hold the request until then, but looks for
    /// a leader only every 0.4 s: clients could come first.
    async fn write_lock_epoch(
        &self,
        _: &Consent,
        endpoint: &str,
        epoch: u64,
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        let server = ServerConnection::open(self, endpoint)?;
        while server.api().get_json::<String>("status/leader", deadline).await?.is_empty() {
            if deadline.remaining() < WRITE_TIME {
                return Err(Trouble::new(TroubleKind::ServerError, "no cluster leader"));
            }
            diagnostic::pause(LEADER_POLL_INTERVAL).await;
        }
        let path = format!("kv/{LOCK_EPOCH_KEY}");
        require_success(server.api().put(&path, epoch.to_string().as_bytes(), deadline).await?).map(drop)
    }

    /// Writes the epoch of fencing tokens. Then it ends the sessions of quorate's locks: in this order, no holder is left with the
    /// old epoch. With `restored_index`, it ends all sessions that were created until then instead.
    pub async fn raise_lock_epoch(
        &self,
        consent: &Consent,
        endpoint: &str,
        epoch: u64,
        restored_index: Option<u64>,
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        let server = ServerConnection::open(self, endpoint)?;
        self.write_lock_epoch(consent, endpoint, epoch, deadline).await?;
        let mut sessions: Vec<serde_json::Value> =
            server.api().get_json("session/list?consistent", deadline).await?;
        sessions.retain(|session| match restored_index {
            Some(index) => session["CreateIndex"].as_u64() <= Some(index),
            None => session["Name"].as_str().unwrap_or_default().starts_with(LOCK_SESSION_PREFIX),
        });
        for id in sessions.iter().filter_map(|session| session["ID"].as_str()) {
            require_success(server.api().put(&format!("session/destroy/{id}"), b"", deadline).await?)?;
        }
        Ok(())
    }

    /// What the server at `endpoint` says of the server with this gossip address: `alive`, `failed`, …, or `unknown`.
    pub async fn fetch_gossip_status(
        &self,
        endpoint: &str,
        address: &str,
        deadline: Deadline,
    ) -> Result<String, Trouble> {
        let server = ServerConnection::open(self, endpoint)?;
        let answer = server.api().get_ok("agent/members", deadline).await?;
        let known = parse_gossip_servers(&answer.body, None)?;
        let found = known.into_iter().find(|agent| agent.gossip_address == address);
        Ok(found.map_or_else(|| "unknown".to_owned(), |agent| agent.status))
    }

    /// A snapshot needs `acl = "write"`. Without that right, a server hides the secret of a token that is read by its accessor.
    pub(super) async fn require_management_token(
        &self,
        endpoint: &str,
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        #[derive(serde::Deserialize)]
        struct Token {
            #[serde(rename = "AccessorID")]
            accessor: String,
            #[serde(rename = "SecretID")]
            secret: String,
        }
        let server = ServerConnection::open(self, endpoint)?;
        let answer = server.api().get("acl/token/self", deadline).await?;
        if answer.status == 401 && String::from_utf8_lossy(&answer.body).contains("ACL support disabled") {
            return Ok(());
        }
        let own = serde_json::from_slice::<Token>(&require_success(answer)?.body).ok();
        let own = own.filter(|own| own.accessor.chars().all(|c| c.is_ascii_hexdigit() || c == '-'));
        let own = own.ok_or_else(|| Trouble::new(TroubleKind::ServerError, "its answer is not a token"))?;
        let read: Token = server.api().get_json(&format!("acl/token/{}", own.accessor), deadline).await?;
        if read.secret != own.secret || read.secret == "<hidden>" {
            return Err(Trouble::new(TroubleKind::PermissionDenied, "the token lacks `acl = \"write\"`"));
        }
        Ok(())
    }

    /// Replaces all data of the cluster by that of a snapshot.
    pub async fn restore_snapshot(
        &self,
        _: &Consent,
        endpoint: &str,
        snapshot: std::fs::File,
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        let server = ServerConnection::open(self, endpoint)?;
        wait_for_leadership(&server, deadline.limited_to(LEADERSHIP_TIMEOUT)).await?;
        require_success(server.api().put_file("snapshot", snapshot, deadline).await?).map(drop)
    }

    /// Has the server at `endpoint` connect to another agent by its gossip address. Works without a leader.
    pub async fn join_agent(
        &self,
        _: &Consent,
        endpoint: &str,
        address: &str,
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        let server = ServerConnection::open(self, endpoint)?;
        require_success(server.api().put(&format!("agent/join/{address}"), b"", deadline).await?).map(drop)
    }
}

/// A new leader accepts writes while it still sets up its ACLs and its certificate authority. A restore can abort that work,
/// and then fails. Consistent reads begin only after it (`establishLeadership` in Consul's leader.go).
async fn wait_for_leadership(server: &ServerConnection, deadline: Deadline) -> Result<(), Trouble> {
    loop {
        match server.api().get_ok(QUORUM_READ, deadline).await {
            Err(trouble) if trouble.kind == TroubleKind::ServerError && !deadline.remaining().is_zero() => {
                diagnostic::pause(deadline.poll_interval(LEADER_POLL_INTERVAL)).await;
            }
            answer => return answer.map(drop),
        }
    }
}
