//! Addresses that lead to several servers, such as a load balancer. Each connection may reach another server, and only
//! `/v1/agent/self` says which one has answered.

use super::Consul;
use super::agent::Agent;
use super::connect::ServerApi;
use super::parse::parse_json;
use super::responses::Responses;
use crate::facts::{Observed, Reason};
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::http::HttpClient;
use futures_util::future::join_all;
use std::collections::BTreeSet;

/// A balancer that chooses among three servers at random leads all of these to the first one in 1 of 27 runs.
const FURTHER_CONNECTIONS: usize = 3;

/// A silent server behind the balancer must not take the time of the other queries.
const TIME_SHARE: f64 = 0.25;

/// Node ids of the servers that answer at this address; empty if only `agent` does.
pub(super) async fn find_servers_behind(
    consul: &Consul,
    address: &Address,
    agent: &Agent,
    deadline: Deadline,
) -> Vec<String> {
    let target = &consul.connection.target;
    if target.containers.is_some()
        || is_own_address(address, agent, target.dialer.find_route(address).is_some())
    {
        return Vec::new();
    }
    let deadline = deadline.limited_to(deadline.remaining().mul_f64(TIME_SHARE));
    let credentials = &consul.connection.credentials;
    let answers = (0..FURTHER_CONNECTIONS).map(|_| async {
        // A client of its own has no connection to use again.
        let http = HttpClient::with_credentials(credentials).ok()?;
        let answer =
            ServerApi::new(&http, address, credentials).get_once("agent/self", deadline).await.ok()?;
        let other: Agent = parse_json(&answer.body, "/v1/agent/self").ok()?;
        Some(other.config.node_id).filter(|id| !id.is_empty())
    });
    let ids: BTreeSet<String> =
        join_all(answers).await.into_iter().flatten().chain([agent.config.node_id.clone()]).collect();
    if ids.len() > 1 { ids.into_iter().collect() } else { Vec::new() }
}

/// Whether the server says that it listens there. A tunnel to its machine also leads to its loopback.
fn is_own_address(address: &Address, agent: &Agent, has_tunnel: bool) -> bool {
    let settings = agent.settings();
    let advertised = Address::parse(&settings.rpc_advertised, false, 8300).map(|rpc| rpc.host);
    let is_own_host = address.is_loopback() || advertised.is_ok_and(|host| host == address.host);
    let mut sockets =
        settings.http.iter().chain(&settings.https).filter_map(|text| Address::parse(text, false, 8500).ok());
    sockets.any(|socket| {
        let is_reached = socket.is_unspecified() || has_tunnel && socket.is_loopback();
        socket.port == address.port && (socket.host == address.host || is_reached && is_own_host)
    })
}

/// Drops the answers of shared addresses that describe one server without naming it. A server's own address comes first: the
/// first status of a server counts.
pub(super) fn drop_foreign_answers(responses: &mut Responses) {
    responses.statuses.sort_by_key(|status| status.is_shared());
    for status in &responses.statuses {
        let Some(details) = responses.details.get_mut(&status.address.url()) else { continue };
        details.agent_again.take_if(|again| Some(again.config.node_id.as_str()) != status.node_id());
        if status.is_shared() {
            details.metrics = Observed::unknown(Reason::shared_endpoint());
            details.catalog = Observed::unknown(Reason::shared_endpoint());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_server_on_loopback_has_the_address_of_its_machine_only_through_a_tunnel() {
        let config =
            json!({ "Datacenter": "dc1", "NodeName": "n1", "NodeID": "", "Version": "", "Server": true });
        let debug =
            json!({ "HTTPAddrs": ["tcp://127.0.0.1:8500"], "RPCAdvertiseAddr": "tcp://10.0.0.1:8300" });
        let agent: Agent =
            serde_json::from_value(json!({ "Config": config, "DebugConfig": debug })).expect("an agent");
        let is_own = |text, has_tunnel| {
            is_own_address(&Address::parse(text, false, 8500).expect("an address"), &agent, has_tunnel)
        };
        assert!(is_own("10.0.0.1:8500", true));
        assert!(!is_own("10.0.0.1:8500", false), "a balancer can listen there");
        assert!(!is_own("10.0.0.1:80", true) && !is_own("10.0.0.9:8500", true));
    }
}
