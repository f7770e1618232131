//! Addresses that lead to several servers, such as a load balancer. Each word is a connection of its own and may reach another
//! server. Only a session says which server has answered: by the first byte of its id.

use super::Zookeeper;
use super::client_port::ask_word;
use super::connect::open_and_close_session;
use super::identity::{ResolvedHosts, has_session_byte, listed_at_address, session_byte};
use super::parse::parse_mntr;
use super::query::{query_srvr, to_word_text};
use super::response::{ServerResponse, ServingState};
use crate::facts::{EndpointOrigin, Observed, Reason};
use crate::transport::Deadline;
use crate::transport::address::Address;
use std::collections::BTreeSet;

/// A balancer that chooses among three servers at random leads all of these to the first one in 1 of 27 runs.
const FURTHER_SESSIONS: usize = 3;

/// Behind a balancer, a session is the only sign that a server serves. These miss one of three in 1 of 100 runs.
const MOST_SESSIONS: usize = 12;

/// A server that is frozen or cut off must not hide the others. More are not tried: each may expire on a slow server.
const MOST_FAILED_SESSIONS: u32 = 2;

/// A silent server behind the balancer must not take the time of the other queries.
const TIME_SHARE: f64 = 0.4;

/// If one of three servers does not serve, a balancer leads the first `srvr` and all of these to it in 1 of 2,187 runs.
const FURTHER_SRVR_QUERIES: usize = 6;

/// A server that does not serve lists no members. If its address is the only one given, only another server behind it can.
pub(super) async fn find_serving_server(
    zookeeper: &Zookeeper,
    address: &Address,
    origin: EndpointOrigin,
    deadline: Deadline,
) -> Option<ServingState> {
    if !may_be_shared(zookeeper, origin) || zookeeper.connection.addresses.len() > 1 {
        return None;
    }
    let deadline = deadline.limited_to(deadline.remaining().mul_f64(TIME_SHARE));
    for _ in 0..FURTHER_SRVR_QUERIES {
        let state = query_srvr(zookeeper, address, deadline).await.ok()?;
        if matches!(state, ServingState::Serving(_)) {
            return Some(state);
        }
    }
    None
}

fn may_be_shared(zookeeper: &Zookeeper, origin: EndpointOrigin) -> bool {
    origin == EndpointOrigin::Given && zookeeper.connection.target.containers.is_none()
}

/// If several servers answer at the address, keeps only what the session has read.
pub(super) async fn keep_proven_answers(
    zookeeper: &Zookeeper,
    response: ServerResponse,
    deadline: Deadline,
) -> ServerResponse {
    let shared_by = find_servers_behind(zookeeper, &response, deadline).await;
    if shared_by.is_empty() {
        return response;
    }
    let ServerResponse { address, origin, ms, session, .. } = response;
    let relayed_followers =
        match session.config.known().is_some_and(|list| list.servers.len() > shared_by.len()) {
            true => count_synced_followers(zookeeper, &address, deadline).await,
            false => None,
        };
    ServerResponse {
        relayed_followers,
        session,
        shared_by,
        metrics: Observed::unknown(Reason::shared_endpoint()),
        conf: Observed::unknown(Reason::shared_endpoint()),
        any_word: Observed::unknown(Reason::shared_endpoint()),
        ..ServerResponse::new(address, origin, Ok(ServingState::Mute), ms)
    }
}

/// Asks until the leader answers: only its page has that number.
async fn count_synced_followers(
    zookeeper: &Zookeeper,
    address: &Address,
    deadline: Deadline,
) -> Option<usize> {
    let deadline = deadline.limited_to(deadline.remaining().mul_f64(TIME_SHARE));
    for _ in 0..MOST_SESSIONS {
        let page = to_word_text("mntr", ask_word(zookeeper, address, "mntr", deadline).await);
        if let Some(count) = parse_mntr(page.known()?).get("synced_followers") {
            return Some(*count as usize);
        }
    }
    None
}

/// Ids of the servers that have opened a session there, or none if only one server was seen. A session is a transaction, so none is
/// opened at an address that the member list has.
async fn find_servers_behind(
    zookeeper: &Zookeeper,
    response: &ServerResponse,
    deadline: Deadline,
) -> Vec<String> {
    let (Some(first), Some(list)) = (response.session.id.map(session_byte), response.session.config.known())
    else {
        return Vec::new();
    };
    let listed = listed_at_address(response, list, &ResolvedHosts::default());
    if !may_be_shared(zookeeper, response.origin)
        || list.servers.len() < 2
        || listed.is_some_and(|id| has_session_byte(&id, first))
    {
        return Vec::new();
    }
    let deadline = deadline.limited_to(deadline.remaining().mul_f64(TIME_SHARE));
    let mut bytes = BTreeSet::from([first]);
    let in_conf = response.conf.known().and_then(|conf| conf.get("serverId")?.parse::<u64>().ok());
    // That does not show that the other one serves: a server that is cut off answers words until its syncLimit has passed.
    let has_other_conf = in_conf.is_some_and(|id| id.to_be_bytes()[7] != first);
    let is_shared = |bytes: &BTreeSet<u8>| has_other_conf || bytes.len() > 1;
    let mut failures_left = MOST_FAILED_SESSIONS;
    let mut opened = 0;
    for _ in 0..MOST_SESSIONS {
        let is_settled =
            bytes.len() >= list.servers.len() || !is_shared(&bytes) && opened == FURTHER_SESSIONS;
        if is_settled || failures_left == 0 {
            break;
        }
        let deadline = deadline.limited_to(deadline.remaining() / failures_left);
        if let Some(session) = open_and_close_session(zookeeper, &response.address, deadline).await {
            bytes.insert(session_byte(session));
            opened += 1;
        } else {
            failures_left -= 1;
        }
    }
    if !is_shared(&bytes) {
        return Vec::new();
    }
    let find_id = |byte: u8| list.servers.keys().find(|id| has_session_byte(id, byte)).cloned();
    bytes.into_iter().map(|byte| find_id(byte).unwrap_or_else(|| byte.to_string())).collect()
}
