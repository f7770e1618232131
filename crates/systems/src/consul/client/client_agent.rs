//! A client agent is no member, but it knows the servers, and passes requests on to them.

use super::agent::Agent;
use super::connect::{ServerApi, is_token_refusal};
use super::response::MemberStatus;
use super::{parse, query};
use crate::facts::*;
use crate::transport::Deadline;
use crate::transport::address::Address;
use jiff::Timestamp;

/// What the servers have answered through a client agent.
pub(super) struct Relayed {
    /// Id of the leader that has served a quorum read.
    pub(super) leader: String,
    pub(super) health: Observed<AutopilotHealth>,
}

/// `status` is that of its address.
pub(super) async fn ask_through_client(
    api: ServerApi<'_>,
    agent: &Agent,
    mut status: MemberStatus,
    now: Timestamp,
    deadline: Deadline,
) -> MemberStatus {
    // Without a leader these requests wait, and the servers themselves must still be asked.
    let deadline = deadline.limited_to(deadline.remaining() / 2);
    let datacenter = agent.settings().datacenter;
    let (gossip, leader, configuration, read, roots) = tokio::join!(
        api.get_ok("agent/members", deadline),
        api.get_json::<String>("status/leader", deadline),
        api.get_ok("operator/raft/configuration?stale", deadline),
        api.get_ok(query::QUORUM_READ, deadline),
        api.get_json("connect/ca/roots?stale", deadline),
    );
    status.roots = roots;
    status.gossip = gossip.and_then(|answer| parse::parse_gossip_servers(&answer.body, Some(&datacenter)));
    status.configuration = configuration.and_then(|answer| parse::parse_raft_configuration(&answer.body));
    let mut servers = status.configuration.iter().flatten();
    let leading = servers.find(|server| leader.as_ref() == Ok(&server.address)).filter(|_| read.is_ok());
    if let Some(leading) = leading {
        let health = query::query_health(api, now, deadline).await;
        status.relayed = Some(Relayed { leader: leading.id.clone(), health: Observed::from_result(health) });
    }
    let known: Vec<String> = status
        .gossip
        .iter()
        .flatten()
        .map(|server| format!("{} ({})", server.name, server.address))
        .collect();
    let servers = match known.is_empty() {
        true => "it knows no server".to_owned(),
        false => format!("its servers are {}", known.join(", ")),
    };
    let state = match (&leader, &status.configuration) {
        (Err(why), _) if why.kind != TroubleKind::ServerError => {
            "the server that it asked gave no answer in time: try again, and it asks another".to_owned()
        }
        (Err(why), _) => {
            format!("it is cut off from the servers ({}): check its `retry_join` and its log", why.detail)
        }
        (Ok(leader), _) if leader.is_empty() => "the server that it asked has no leader".to_owned(),
        (Ok(_), Err(why)) if is_token_refusal(why) => "the token needs operator = \"read\"".to_owned(),
        (Ok(_), _) => "it is no member".to_owned(),
    };
    let detail = format!("a client agent ({}) answers there, and {state}; {servers}", agent.config.node_name);
    MemberStatus { agent: Err(Trouble::new(TroubleKind::WrongService, detail)), ..status }
}

/// Where the servers that a client agent knows may serve HTTP: on its own port, as they usually share that setting.
pub(super) fn guess_server_addresses(client: &MemberStatus) -> Vec<Address> {
    let servers =
        client.gossip.iter().flatten().filter_map(|server| Address::parse(&server.address, false, 1).ok());
    let guessed = servers.map(|server| client.guess_http_address(server.host));
    guessed.filter(|address| !address.is_loopback()).collect()
}
