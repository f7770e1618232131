//! Servers that join and leave. A server asks to join, and autopilot gives it a vote: only a removal can be asked of the cluster.

use super::Vault;
use super::connect::is_token_refusal;
use super::identify::add_named_addresses;
use super::query::read_configuration;
use crate::backend::membership::{
    ChangeObstacle, JoinSettings, ListedMembers, MemberChangeError, Membership, NewMember, ProposedChange,
};
use crate::consent::Consent;
use crate::facts::{Facts, Trouble, TroubleKind};
use crate::transport::Deadline;
use async_trait::async_trait;
use serde_json::json;

const NO_UPDATE: &str = "Vault cannot change the address of a member";
const NO_CHOICE: &str = "Vault cannot hand leadership to a server of choice";

#[async_trait(?Send)]
impl Membership for Vault {
    async fn list_members(&self, through: &str, deadline: Deadline) -> Result<ListedMembers, Trouble> {
        let mut members = read_configuration(&self.open_api(through)?, deadline).await?.members;
        add_named_addresses(self, &mut members);
        members.values_mut().for_each(|member| member.client_urls.clear());
        Ok(members)
    }

    fn joins_when_started(&self) -> bool {
        true
    }

    async fn add_member(
        &self,
        _: &Consent,
        _: &str,
        _: NewMember<'_>,
        _: Deadline,
    ) -> Result<String, MemberChangeError> {
        Err(MemberChangeError::Refused(
            "a Vault server becomes a member when it has joined and is unsealed".to_owned(),
        ))
    }

    async fn remove_member(
        &self,
        _: &Consent,
        through: &str,
        id: &str,
        deadline: Deadline,
    ) -> Result<(), MemberChangeError> {
        let api = self.open_api(through).map_err(MemberChangeError::NotAsked)?;
        let removed = api.write("sys/storage/raft/remove-peer", &json!({ "server_id": id }), deadline).await;
        removed.map(drop).map_err(|trouble| {
            match is_token_refusal(&trouble) || trouble.kind == TroubleKind::ConnectionRefused {
                true => MemberChangeError::NotAsked(trouble),
                // Also an error of the server: it may have lost its leadership after it has stored the change.
                false => MemberChangeError::InDoubt(trouble),
            }
        })
    }

    async fn promote_learner(
        &self,
        _: &Consent,
        _: &str,
        _: &str,
        _: Deadline,
    ) -> Result<(), MemberChangeError> {
        Err(MemberChangeError::NotYet(
            "autopilot gives it a vote once it is unsealed and stable: after 10 to 20 s by default"
                .to_owned(),
        ))
    }

    async fn update_member(
        &self,
        _: &Consent,
        _: &str,
        _: &str,
        _: &[String],
        _: Deadline,
    ) -> Result<(), MemberChangeError> {
        Err(MemberChangeError::Refused(NO_UPDATE.to_owned()))
    }

    async fn move_leader(&self, _: &Consent, _: &str, _: &str, _: Deadline) -> Result<(), MemberChangeError> {
        Err(MemberChangeError::Refused(NO_CHOICE.to_owned()))
    }

    fn find_obstacle(&self, _: &Facts, change: ProposedChange<'_>) -> Option<ChangeObstacle> {
        let (why, instead) = match change {
            ProposedChange::Update(_) => (
                NO_UPDATE,
                "Stop it, change its `cluster_addr`, and replace it: `quorate runbook show vault-replace-member`.",
            ),
            ProposedChange::MoveLeader => {
                (NO_CHOICE, "`vault operator step-down` lets any other voter take over.")
            }
            ProposedChange::Add(_) | ProposedChange::Remove(_) | ProposedChange::Promote(_) => return None,
        };
        Some(ChangeObstacle { why: why.to_owned(), instead: instead.into() })
    }

    fn learner_progress(&self, facts: &Facts, id: &str) -> Option<String> {
        let health = facts.native.vault()?.health.known()?.servers.get(id)?;
        Some(format!(
            "it has been healthy for {:.0} s",
            health.stable_seconds.filter(|seconds| health.healthy && *seconds > 0.0)?
        ))
    }

    fn join_settings(&self, _: &ListedMembers, name: &str, _: &[String]) -> JoinSettings {
        let remember = [
            "Start it with an empty data directory and the seal of the others. Never run `vault operator init` on it.",
            "Unless it has `retry_join`, run `vault operator raft join ADDRESS` there, with the address of the active server.",
            "Unseal it with the keys of the cluster. Autopilot gives it a vote after about 20 seconds.",
        ];
        JoinSettings {
            environment: [("VAULT_RAFT_NODE_ID".to_owned(), name.to_owned())].into(),
            remember: remember.map(str::to_owned).into(),
            ..JoinSettings::default()
        }
    }
}
