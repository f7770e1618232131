//! One client holds more connections than a server allows or can keep open.

use super::effects::claim_absence;
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::harm::refusals;
use crate::explain::words::{count_times, name_client};
use crate::facts::BackendKind;
use crate::facts::activity::Client;
use crate::facts::history::SignKind;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let logged = evidence.add_up_signs(&[SignKind::ConnectionLimit]);
    let held = evidence.list_members().find_map(|member| {
        let clients = &member.clients.as_ref()?.addresses;
        let holds_files = |client: &&Client| {
            refusals::find_used_up_files(member).is_some_and(|(open, _)| 4 * client.connections >= open)
        };
        let most = clients.iter().max_by_key(|client| client.connections);
        Some((
            member,
            most.filter(holds_files)
                .or_else(|| clients.iter().find(|client| refusals::is_at_limit(client)))?,
        ))
    });
    let client = held
        .map(|(_, client)| client.label())
        .or_else(|| Some(evidence.label_client(logged.as_ref()?.find_culprit()?)));
    if client.is_none() && logged.is_none() {
        return None;
    }
    let fix = match evidence.backend {
        _ if held.is_some_and(|(_, client)| !refusals::is_at_limit(client)) => {
            "Make it share one connection. If it needs so many, raise LimitNOFILE of the server."
        }
        BackendKind::Zookeeper => {
            "Make it share one session. If many clients are behind that address, raise maxClientCnxns."
        }
        BackendKind::Consul => {
            "Make it share its connections. If it needs so many, raise limits.http_max_conns_per_client or rpc_max_conns_per_client."
        }
        BackendKind::Etcd | BackendKind::Vault => "Make it share one connection.",
    };
    let explanation = Explanation::new(
        "connection-leak",
        format!("{} keeps too many connections open", name_client(client.as_ref())),
    )
    .on_members(held.map(|(member, _)| &member.name))
    .by_client(client)
    .because(
        held.map(|(member, client)| format!("It has {} connections to {}.", client.connections, member.name)),
    )
    .because(logged.map(|lines| {
        format!("The servers refused it {} at their limit for one address.", count_times(lines.count))
    }))
    .explaining_all([(HarmKind::Connections, 1.0), (HarmKind::Leases, 0.4)])
    .explaining(
        HarmKind::Crashes,
        if evidence.list_signs(&[SignKind::OutOfFiles]).next().is_some() { 0.9 } else { 0.0 },
    )
    .explaining_all(claim_absence(
        &held.iter().map(|(member, _)| member.name.as_str()).collect(),
        0.7,
        evidence,
    ))
    .absorbing(&["client-load", "client-connections", "file-descriptors", "process-limits"]);
    Some(explanation.advising(
        "Restart that client, which closes its connections.",
        fix,
        "`ss -tn` on the member's host lists the connections.",
    ))
}
