//! Servers that join, leave and get their vote. A Consul server becomes a member when it starts, and autopilot gives it a vote:
//! only leaving and the leader can be asked for.

use super::agent::Agent;
use super::connect::{ServerApi, ServerConnection, require_success};
use super::merge::to_listed_members;
use super::{Consul, parse};
use crate::advice::advice;
use crate::backend::membership::{
    ChangeObstacle, JoinSettings, ListedMembers, MemberChangeError, Membership, NewMember, ProposedChange,
};
use crate::consent::Consent;
use crate::facts::{Facts, GossipServer, Role, Trouble, TroubleKind};
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::http::HttpResponse;
use async_trait::async_trait;

/// Since this version a leader can hand over to a server of choice.
const LEADER_TRANSFER: [u32; 2] = [1, 15];

const NO_UPDATE: &str = "a Consul server announces its own address";

#[async_trait(?Send)]
impl Membership for Consul {
    async fn list_members(&self, through: &str, deadline: Deadline) -> Result<ListedMembers, Trouble> {
        let server = ServerConnection::open(self, through)?;
        let answer = server.api().get_ok("operator/raft/configuration", deadline).await?;
        Ok(to_listed_members(&parse::parse_raft_configuration(&answer.body)?))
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
        let why = "a Consul server becomes a member when it starts";
        Err(MemberChangeError::Refused(why.to_owned()))
    }

    async fn remove_member(
        &self,
        _: &Consent,
        through: &str,
        id: &str,
        deadline: Deadline,
    ) -> Result<(), MemberChangeError> {
        self.remove_server(through, id, deadline).await
    }

    async fn promote_learner(
        &self,
        _: &Consent,
        _: &str,
        _: &str,
        _: Deadline,
    ) -> Result<(), MemberChangeError> {
        let why = "autopilot gives it a vote in its first round after the stabilization time: after 10 to 20 s by default";
        Err(MemberChangeError::NotYet(why.to_owned()))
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

    async fn move_leader(
        &self,
        _: &Consent,
        through: &str,
        id: &str,
        deadline: Deadline,
    ) -> Result<(), MemberChangeError> {
        let server = ServerConnection::open(self, through).map_err(MemberChangeError::NotAsked)?;
        let path = format!("operator/raft/transfer-leader?id={id}");
        run_change(server.api().post(&path, deadline)).await
    }

    fn find_obstacle(&self, facts: &Facts, change: ProposedChange<'_>) -> Option<ChangeObstacle> {
        if let ProposedChange::Update(_) = change {
            let instead = "Change its `advertise_addr` or `bind_addr`, and restart it: the leader updates the member list.";
            return Some(ChangeObstacle { why: NO_UPDATE.to_owned(), instead: instead.into() });
        }
        let ProposedChange::MoveLeader = change else { return None };
        let leader = facts.common.members.iter().find(|member| member.role == Role::Leader)?;
        let version = leader.version.known()?;
        let numbers: Vec<u32> = version.split('.').map_while(|number| number.parse().ok()).collect();
        (numbers.as_slice() < LEADER_TRANSFER.as_slice()).then(|| ChangeObstacle {
            why: format!(
                "Consul {version} cannot hand leadership to a server of choice (1.15 and later can)"
            ),
            instead: advice!(
                "Restart {leader}, the leader: another server takes over. \
                 First: `quorate check --before-restart {leader}`.",
                leader = leader.label()
            ),
        })
    }

    fn learner_progress(&self, facts: &Facts, id: &str) -> Option<String> {
        let health = facts.native.consul()?.health.known()?.servers.get(id)?;
        let stable = health.stable_seconds.filter(|seconds| health.healthy && *seconds > 0.0)?;
        Some(format!("it has been healthy for {stable:.0} s"))
    }

    fn join_settings(&self, members: &ListedMembers, name: &str, _: &[String]) -> JoinSettings {
        let others = members.values().filter(|member| member.name != name);
        let hosts = others
            .filter_map(|member| Some(Address::parse(member.peer_urls.first()?, false, 8300).ok()?.host));
        let mut joins: Vec<String> = hosts.map(|host| format!("-retry-join={host}")).collect();
        joins.sort();
        joins.dedup();
        let arguments = ["agent".to_owned(), "-server".to_owned(), format!("-node={name}")];
        JoinSettings {
            arguments: arguments.into_iter().chain(joins).collect(),
            remember: vec![
                "Start it with an empty data directory, and without -bootstrap and -bootstrap-expect.".to_owned(),
                "Give it the datacenter, gossip key, certificates and agent token that the other servers have. If their \
                 gossip port is not 8301, write it after each host."
                    .to_owned(),
                "It joins without a vote; autopilot gives it one after about 20 seconds.".to_owned(),
            ],
            ..JoinSettings::default()
        }
    }
}

impl Consul {
    /// A server that runs must leave by itself: the leader would add it again. One that is gone is removed from raft and gossip.
    async fn remove_server(
        &self,
        through: &str,
        id: &str,
        deadline: Deadline,
    ) -> Result<(), MemberChangeError> {
        let server = ServerConnection::open(self, through).map_err(MemberChangeError::NotAsked)?;
        let api = server.api();
        let gossip = find_gossip_server(api, id, deadline).await.map_err(MemberChangeError::NotAsked)?;
        match gossip {
            Some(member) if member.status == GossipServer::ALIVE => {
                let running = self.find_running_server(&member, id, deadline).await?;
                run_change(running.api().put("agent/leave", b"", deadline)).await
            }
            gossip => {
                run_change(api.delete(&format!("operator/raft/peer?id={id}"), deadline)).await?;
                if let Some(member) = gossip {
                    // Raft is what counts: what gossip still has disappears after 72 hours.
                    let _ = api.put(&format!("agent/force-leave/{}?prune", member.name), b"", deadline).await;
                }
                Ok(())
            }
        }
    }

    /// The HTTP address of a running server, if it is proven to be this one.
    async fn find_running_server(
        &self,
        member: &GossipServer,
        id: &str,
        deadline: Deadline,
    ) -> Result<ServerConnection, MemberChangeError> {
        let declared = self.connection.target.members.get(&member.name);
        let given = declared.and_then(|declared| declared.endpoint.clone()).into_iter();
        for endpoint in given.chain(self.connection.target.endpoints.iter().cloned()) {
            let Ok(server) = ServerConnection::open(self, &endpoint) else { continue };
            let own = server.api().get_json::<Agent>("agent/self", deadline).await;
            if own.is_ok_and(|agent| agent.config.node_id == id) {
                return Ok(server);
            }
        }
        // Gossip takes some seconds to notice that a server is gone.
        Err(MemberChangeError::NotYet(format!(
            "gossip still says that {} is alive, which takes some seconds after a stop (if it runs, use `consul leave` on its \
             machine)",
            member.name
        )))
    }
}

async fn find_gossip_server(
    api: ServerApi<'_>,
    id: &str,
    deadline: Deadline,
) -> Result<Option<GossipServer>, Trouble> {
    let agent: Agent = api.get_json("agent/self", deadline).await?;
    let answer = api.get_ok("agent/members", deadline).await?;
    let servers = parse::parse_gossip_servers(&answer.body, Some(&agent.settings().datacenter))?;
    Ok(servers.into_iter().find(|server| server.id == id))
}

async fn run_change(
    request: impl Future<Output = Result<HttpResponse, Trouble>>,
) -> Result<(), MemberChangeError> {
    let trouble = match request.await.and_then(require_success) {
        Ok(_) => return Ok(()),
        Err(trouble) => trouble,
    };
    Err(match trouble.kind {
        TroubleKind::PermissionDenied | TroubleKind::Unauthenticated | TroubleKind::ConnectionRefused => {
            MemberChangeError::NotAsked(trouble)
        }
        TroubleKind::ServerError if trouble.detail.as_str().contains("No cluster leader") => {
            MemberChangeError::NotYet(trouble.detail.to_string())
        }
        TroubleKind::ServerError | TroubleKind::WrongService => {
            MemberChangeError::Refused(trouble.detail.to_string())
        }
        _ => MemberChangeError::InDoubt(trouble),
    })
}
