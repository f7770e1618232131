//! Clients hold more connections than a server allows or can keep open.

use super::effects::claim_absence;
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::harm::refusals;
use crate::explain::words::{count_times, name_client};
use crate::facts::BackendKind;
use crate::facts::activity::{Client, MemberActivity};
use crate::facts::history::SignKind;

/// A pool of connections is smaller.
const MANY_CONNECTIONS: u64 = 50;

/// The clients that use up its files, or else those at their own limit; the first has most.
pub(super) fn list_holders<'a>(member: &'a MemberActivity, evidence: &Evidence<'_>) -> Vec<&'a Client> {
    let mut clients = Vec::from_iter(member.clients.iter().flat_map(|clients| &clients.addresses));
    clients.sort_by_key(|client| std::cmp::Reverse(client.connections));
    let most = clients.first().map_or(0, |client| client.connections);
    let is_large = |client: &&Client| client.connections >= (most / 2).max(MANY_CONNECTIONS).min(most);
    let large: Vec<&Client> = clients.iter().copied().filter(is_large).collect();
    let held = if most < MANY_CONNECTIONS {
        most
    } else {
        large.iter().map(|client| client.connections).fold(0, u64::saturating_add)
    };
    match refusals::find_used_up_files(member) {
        Some((open, _)) if held >= open / 4 => large,
        Some(_) | None => {
            clients.into_iter().filter(|client| refusals::is_at_limit(client, evidence)).collect()
        }
    }
}

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let logged = evidence.add_up_signs(&[SignKind::ConnectionLimit]);
    let mut all = evidence.list_members().map(|member| (member, list_holders(member, evidence)));
    let (member, holders) = all.find(|(_, holders)| !holders.is_empty()).unzip();
    let holders = holders.unwrap_or_default();
    let client = match holders[..] {
        [] => logged.as_ref()?.find_culprit().map(|address| evidence.label_client(address)),
        [only] => Some(only.label()),
        _ => None,
    };
    let fix = match evidence.backend {
        _ if member.and_then(refusals::find_used_up_files).is_some() => {
            "Make each client share one connection. If they need so many, raise LimitNOFILE of the server."
        }
        BackendKind::Zookeeper => {
            "Make each client share one session. If many are behind one address, raise maxClientCnxns."
        }
        BackendKind::Consul => {
            "Make each client share its connections. If they need so many, raise limits.http_max_conns_per_client or rpc_max_conns_per_client."
        }
        BackendKind::Etcd | BackendKind::Vault => "Make each client share one connection.",
    };
    let (title, aid) = match holders.len() {
        0 | 1 => (
            format!("{} keeps", name_client(client.as_ref())),
            "Restart that client, which closes its connections. If the address is a gateway for many clients, raise the limit instead.",
        ),
        count => (
            format!("{count} clients keep"),
            "Restart them, which closes their connections. `quorate diagnose -v` lists them.",
        ),
    };
    let figure = member.zip(holders.first()).map(|(member, first)| {
        let others = holders[1..]
            .last()
            .map(|last| format!(", and the others have {} or more each", last.connections));
        format!(
            "{} has {} connections to {}{}.",
            first.label(),
            first.connections,
            member.name,
            others.unwrap_or_default()
        )
    });
    let members = member.map(|member| member.name.as_str());
    let explanation = Explanation::new("connection-leak", format!("{title} too many connections open"))
        .on_members(members)
        .by_client(client)
        .because(figure)
        .because(logged.map(|lines| {
            format!(
                "The servers refused a connection {} at their limit for one address.",
                count_times(lines.count)
            )
        }))
        .explaining_all([(HarmKind::Connections, 1.0), (HarmKind::Leases, 0.4)])
        .explaining(
            HarmKind::Crashes,
            if evidence.list_signs(&[SignKind::OutOfFiles]).next().is_some() { 0.9 } else { 0.0 },
        )
        .explaining_all(claim_absence(&members.into_iter().collect(), 0.7, evidence))
        .absorbing(&["client-load", "client-connections", "file-descriptors", "process-limits"]);
    Some(explanation.advising(aid, fix, "`ss -tn` on the member's host lists the connections."))
}
