//! The few requests that show that all voters serve: a status, a member list and a quorum read of each.

use super::Etcd;
use super::discover::client_addresses;
use super::merge::Responses;
use super::query::{self, MemberConnection};
use super::response::{MemberDetails, MemberStatus};
use crate::facts::{EndpointOrigin, QuorumRead};
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::limits::MAX_ADDRESSES;
use futures_util::stream::{FuturesUnordered, StreamExt};
use std::collections::BTreeSet;
use std::sync::Arc;

/// `None` at the first sign of trouble: it takes the whole observation to explain that.
pub(super) async fn query_serving_members(etcd: &Etcd, deadline: Deadline) -> Option<Responses> {
    let mut responses = Responses::default();
    let mut tried = BTreeSet::new();
    let mut untried = etcd.connection.given_addresses();
    let mut queries = FuturesUnordered::new();
    loop {
        let new = untried.drain(..).filter(|(address, _)| tried.insert(address.clone()));
        queries.extend(new.map(|(address, origin)| query_member(etcd, address, origin, deadline)));
        if tried.len() > MAX_ADDRESSES {
            return None;
        }
        let Some(answers) = queries.next().await else { break };
        let (status, details) = answers?;
        untried.extend(client_addresses(status.members.as_ref().ok()?));
        responses.statuses.push(Arc::new(status));
        responses.details.push(details);
    }
    is_whole(&responses.statuses).then_some(responses)
}

async fn query_member(
    etcd: &Etcd,
    address: Address,
    origin: EndpointOrigin,
    deadline: Deadline,
) -> Option<(MemberStatus, MemberDetails)> {
    let connection = MemberConnection::open(etcd, address, origin, deadline).await;
    let (status, read) = tokio::join!(
        query::query_status(etcd, &connection, None, deadline),
        connection.read_quorum(deadline)
    );
    let is_served = matches!(read.known(), Some(QuorumRead::Served { .. }));
    let details = MemberDetails { url: status.address.url(), read, ..MemberDetails::default() };
    is_served.then_some((status, details))
}

/// Whether each member of one list has answered at one address, as a voter under one leader.
fn is_whole(statuses: &[Arc<MemberStatus>]) -> bool {
    let answers =
        statuses.iter().map(|status| Some((status.answer.as_ref().ok()?, status.members.as_ref().ok()?)));
    let Some(answers) = answers.collect::<Option<Vec<_>>>() else { return false };
    let Some((first, list)) = answers.first() else { return false };
    let mut ids: Vec<&String> = answers.iter().map(|(answer, _)| &answer.member_id).collect();
    ids.sort();
    first.leader.is_some()
        && ids.into_iter().eq(list.keys())
        && answers.iter().all(|(answer, members)| {
            !answer.learner
                && members == list
                && (&answer.leader, &answer.cluster_id) == (&first.leader, &first.cluster_id)
        })
}
