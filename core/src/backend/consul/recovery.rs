//! Changes that only recoveries and drills make.

use super::Consul;
use super::agent::Agent;
use super::connect::{ServerApi, ServerConnection, require_success};
use super::parse::{parse_gossip_servers, parse_json};
use crate::backend::last_run::LastRun;
use crate::backend::membership::ListedMembers;
use crate::backend::{LOCK_EPOCH_KEY, ObserveOptions};
use crate::consent::Consent;
use crate::facts::{Trouble, TroubleKind};
use crate::target::Secret;
use crate::transport::Deadline;
use std::io::Seek;
use std::time::Duration;

/// Pause before a restore is tried again.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Interval between questions for the leader.
const LEADER_POLL_INTERVAL: Duration = Duration::from_millis(5);

impl Consul {
    /// From now on, these are the members while no server reports any.
    pub fn remember_members(&self, mut members: ListedMembers, options: &ObserveOptions) {
        super::merge::add_declared_names(&mut members, self);
        self.connection
            .save_last_run(options, &LastRun { taken_at: Some(options.now), members, ..LastRun::default() });
    }

    /// Writes the epoch of fencing tokens as soon as there is a leader. A server would hold the request until then, but looks for
    /// a leader only every 0.4 s: clients could come first.
    pub async fn write_lock_epoch(
        &self,
        _: &Consent,
        endpoint: &str,
        epoch: u64,
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        let server = ServerConnection::open(self, endpoint)?;
        while server.api().get_json::<String>("status/leader", deadline).await?.is_empty() {
            if deadline.remaining() < RETRY_PAUSE {
                return Err(Trouble::new(TroubleKind::ServerError, "no cluster leader"));
            }
            tokio::time::sleep(LEADER_POLL_INTERVAL).await;
        }
        let path = format!("kv/{LOCK_EPOCH_KEY}");
        require_success(server.api().put(&path, epoch.to_string().as_bytes(), deadline).await?).map(drop)
    }

    /// Writes the epoch of fencing tokens. Then it ends the sessions whose name begins with `prefix`, and with them their
    /// locks: in this order, no holder is left with the old epoch.
    pub async fn raise_lock_epoch(
        &self,
        consent: &Consent,
        endpoint: &str,
        epoch: u64,
        prefix: &str,
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        let server = ServerConnection::open(self, endpoint)?;
        self.write_lock_epoch(consent, endpoint, epoch, deadline).await?;
        let mut sessions: Vec<serde_json::Value> =
            server.api().get_json("session/list?consistent", deadline).await?;
        sessions.retain(|session| session["Name"].as_str().unwrap_or_default().starts_with(prefix));
        for id in sessions.iter().filter_map(|session| session["ID"].as_str()) {
            require_success(server.api().put(&format!("session/destroy/{id}"), b"", deadline).await?)?;
        }
        Ok(())
    }

    /// Whether the cluster was given the data of a snapshot that goes up to `index`. raft then writes one of its own with a higher
    /// index; a new cluster has none.
    pub async fn has_restored_data(
        &self,
        endpoint: &str,
        index: u64,
        deadline: Deadline,
    ) -> Result<bool, Trouble> {
        let server = ServerConnection::open(self, endpoint)?;
        let agent: Agent = match server.api().get_json("agent/self", deadline).await {
            // A new cluster does not know the tokens of the old one.
            Err(trouble)
                if matches!(trouble.kind, TroubleKind::PermissionDenied | TroubleKind::Unauthenticated) =>
            {
                return Ok(false);
            }
            answer => answer?,
        };
        let raft = agent.raft_stats();
        let why = raft.reason().unwrap_or_default().to_owned();
        let raft = raft.known().ok_or_else(|| Trouble::new(TroubleKind::Garbage, why))?;
        Ok(raft.last_snapshot_index > index)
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

    /// Replaces all data of the cluster by that of a snapshot.
    pub async fn restore_snapshot(
        &self,
        _: &Consent,
        endpoint: &str,
        snapshot: std::fs::File,
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        let server = ServerConnection::open(self, endpoint)?;
        require_success(server.api().put_file("snapshot", snapshot, deadline).await?).map(drop)
    }

    /// The same for a cluster that was made just now. It knows no token: where it asks for one, it gives the first one itself.
    /// That one is gone with the data of the snapshot.
    pub async fn restore_into_new_cluster(
        &self,
        consent: &Consent,
        endpoint: &str,
        snapshot: std::fs::File,
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        let unread = |error: std::io::Error| Trouble::new(TroubleKind::Garbage, error.to_string());
        let mut again = snapshot.try_clone().map_err(unread)?;
        match self.restore_snapshot(consent, endpoint, snapshot, deadline).await {
            Err(trouble)
                if matches!(trouble.kind, TroubleKind::PermissionDenied | TroubleKind::Unauthenticated) => {}
            restored => return restored,
        }
        let server = ServerConnection::open(self, endpoint)?;
        let answer =
            require_success(server.api().without_token().put("acl/bootstrap", b"", deadline).await?)?;
        let made: serde_json::Value = parse_json(&answer.body, "acl/bootstrap")?;
        let token = Secret::new(made["SecretID"].as_str().unwrap_or_default());
        let api = ServerApi { token: Some(&token), ..server.api() };
        // The first token is given only once: with it lost, nothing could be restored.
        loop {
            again.rewind().map_err(unread)?;
            let file = again.try_clone().map_err(unread)?;
            match api.put_file("snapshot", file, deadline).await.and_then(require_success) {
                Err(_) if deadline.remaining() > RETRY_PAUSE => tokio::time::sleep(RETRY_PAUSE).await,
                restored => return restored.map(drop),
            }
        }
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
