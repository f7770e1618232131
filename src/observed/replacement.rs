//! Which member `member replace` may replace, and what its replacement is called.

use super::ObservedCluster;
use crate::advice::advice;
use crate::facts::{Member, Role};
use crate::failure::Failure;
use crate::host::trusted::ServerData;
use crate::profile::JoinMethod;
use crate::suggest::suggest_command;

/// The member that `word` means, unless its replacement would do harm.
pub fn find_replaced_member<'a>(
    subject: &'a ObservedCluster,
    word: &str,
    even_if_alive: bool,
) -> Result<&'a Member, Failure> {
    let member = subject.find_member(word).map_err(|failure| advise_to_add(failure, word, subject))?;
    if member.reachable && member.role != Role::Uninitialized && !even_if_alive {
        return Err(live_member_failure(member, subject));
    }
    refuse_second_cluster(member, subject)?;
    if let Some(leader) = find_leader_in_place(member, subject).filter(|_| !even_if_alive) {
        let label = member.label();
        return Err(Failure::refused(format!(
            "the leader answers at the declared endpoint of {label}, as {}",
            leader.label()
        ))
        .hint(format!("correct `endpoint`, `host` and `service` of {label} in the config file"))
        .hint("if they are right and the leader may be stopped, give --even-if-alive"));
    }
    if member.reachable {
        subject.refuse_stop_obstacle()?;
    }
    Ok(member)
}

/// Empty for a member that has never started.
pub fn name_replacement(member: &Member, subject: &ObservedCluster) -> String {
    match subject.target.backend.profile().members.joining {
        // A server's number is its identity, and goes to the server that takes its place.
        JoinMethod::ByNumber => format!("server.{}", member.id),
        JoinMethod::AsLearner | JoinMethod::ByGossip | JoinMethod::ByRequest => member.name.clone(),
    }
}

/// A member that has lost its data can start a cluster of its own, with the id of this one. While that answers, no member is changed.
fn refuse_second_cluster(member: &Member, subject: &ObservedCluster) -> Result<(), Failure> {
    let Some(declared) = subject.target.members.get(&member.name).filter(|_| !member.reachable) else {
        return Ok(());
    };
    let leads_alone = |server: &Member| {
        server.endpoint == member.endpoint && server.leader.known() == Some(&Some(server.id.clone()))
    };
    let Some((service, host)) = declared.service.as_ref().zip(declared.host.as_ref()) else { return Ok(()) };
    if !subject.facts.common.unlisted.iter().any(leads_alone) {
        return Ok(());
    }
    let data = ServerData { dir: declared.data_dir.clone().unwrap_or_default(), databases: Vec::new() };
    let label = member.label();
    Err(Failure::refused(format!(
        "the server at the address of {label} leads a cluster of its own, and clients can write to it"
    ))
    .hint(format!(
        "unless you need its data, stop it as root on {}: `{}`",
        host.name(),
        service.kind().stop_line(&data)
    ))
    .hint("then wait 20 s for it to end, and run this command again")
    .hint("what clients have written to it stays only in its old data directory, which is set aside"))
}

/// The plan would stop that server. An endpoint that several members declare is a load balancer.
fn find_leader_in_place<'a>(member: &Member, subject: &'a ObservedCluster) -> Option<&'a Member> {
    let (facts, declared) = (&subject.facts.common, &subject.target.members);
    let url = declared.get(&member.name).filter(|own| own.service.is_some())?.endpoint.as_ref()?;
    let is_own = declared.values().filter(|other| other.endpoint.as_ref() == Some(url)).count() == 1;
    let endpoint = facts.endpoints.iter().find(|endpoint| endpoint.url == *url && !endpoint.is_shared())?;
    if member.reachable || !is_own || endpoint.cluster_id.as_ref() != facts.cluster_ids.first() {
        return None;
    }
    let leads = |server: &&Member| server.leader.known().and_then(Option::as_ref) == Some(&server.id);
    facts.answering_servers().filter(leads).find(|server| server.endpoint.as_ref() == Some(url))
}

/// Consul's autopilot, or the hook of a pod, may have removed it already.
fn advise_to_add(failure: Failure, name: &str, subject: &ObservedCluster) -> Failure {
    let is_listed = subject.facts.common.members.iter().any(|member| member.name == name || !member.started);
    if is_listed || !subject.target.members.contains_key(name) {
        return failure;
    }
    let add = suggest_command("member add", &subject.target, &[name]);
    failure.hint(advice!("if it has been removed from the cluster, add it again: {add}", add))
}

pub fn own_addresses(member: &Member, subject: &ObservedCluster) -> Vec<String> {
    match subject.backend.membership() {
        Some(api) => api.list_join_addresses(member),
        None => member.peer_urls.clone(),
    }
}

fn live_member_failure(member: &Member, subject: &ObservedCluster) -> Failure {
    let label = member.label();
    let target = &subject.target;
    if member.role == Role::Sealed {
        return Failure::refused(format!("{label} is only sealed"))
            .hint("unseal it: `quorate runbook show vault-sealed`")
            .hint("if its data cannot be unsealed, give --even-if-alive");
    }
    Failure::refused(format!("{label} still answers"))
        .hint(advice!(
            "keep it until its successor votes: {add}, start that one, {promote}, then {remove}",
            add = suggest_command("member add --peer-urls URL", target, &["NAME"]),
            promote = suggest_command("member promote", target, &["NAME"]),
            remove = suggest_command("member remove", target, &[&label])
        ))
        .hint("where the new one must take its place at the same address, give --even-if-alive")
}
