//! In a split brain, a snapshot has the data of one side only.

use super::save::SaveRequest;
use crate::advice::{Advice, QuorateCommand};
use crate::checks::{self, Selection};
use crate::cli::Context;
use crate::cli::settings::load_config;
use crate::facts::{CommonFacts, Facts};
use crate::failure::Failure;
use crate::finding::{Finding, Status};
use crate::policy::Policy;
use crate::render::escape;
use crate::suggest::{check_hint, suggest_command};
use crate::target::Target;

/// Refuses unless the user has chosen a side, by `--member` or by an only endpoint; then it warns. Returns that side as a target of its
/// own, if the member was given by its address.
pub(super) fn choose_side(
    facts: &Facts,
    target: &Target,
    request: &SaveRequest<'_>,
    context: &Context,
) -> Result<Option<Target>, Failure> {
    let selection = Selection { only: vec!["split-brain".into()], ..Selection::default() };
    let findings = checks::evaluate_checks(facts, &Policy::default(), &[], &selection);
    let is_split = |one: &&Finding| one.status == Status::Fail && one.check.slug == "split-brain";
    let Some(split) = findings.iter().find(is_split) else {
        if checks::has_diverged(facts) {
            context.notify(
                "warning: the members have different data, so a prune keeps the last snapshot from before. Save each member with --member.",
            );
            let check = suggest_command("check --deep", target, &[]);
            context.advise(&Advice::offer("hint: find the member that differs: ", check));
        }
        return Ok(None);
    };
    let what = match &split.member {
        Some(member) => format!("split brain: {member}: {}", split.summary),
        None => format!("split brain: {}", split.summary),
    };
    let (common, from) = (&facts.common, request.options.from);
    let address = from.filter(|from| is_answering_address(common, from));
    let is_only_endpoint = target.endpoints.len() == 1 && common.foreign_servers.is_empty();
    // A timer may name a member, and its backups count as those of the cluster.
    let is_chosen = match request.is_backup {
        true => !common.shows_several_clusters() && (from.is_some() || is_only_endpoint),
        false => address.is_some() || (from.is_some() || is_only_endpoint) && common.cluster_ids.len() < 2,
    };
    if !is_chosen {
        let save = |url: &String| {
            let command = QuorateCommand::new("snapshot save").with("--member", [url]).with("--to", ["FILE"]);
            Advice::offer(format!("to save the side of {url} to a file of its own: "), command)
        };
        let refusal = Failure::refused(format!("{what}; nothing was saved"));
        let sides = list_side_addresses(common);
        let advice = sides.iter().map(save).chain(advise_on_retired(common, target, context));
        return Err(advice.fold(refusal, Failure::hint).hint(check_hint(target)));
    }
    context.notify(&escape(&format!("warning: the snapshot has only one side of a {what}")));
    address.map(|url| narrow_target(target, url, common, context)).transpose()
}

/// For each retired address that serves a cluster, the edit after which it is no longer asked.
fn advise_on_retired(common: &CommonFacts, target: &Target, context: &Context) -> Vec<Advice> {
    let Ok(config) = load_config(context) else { return Vec::new() };
    let Some((path, cluster)) = config.path.as_ref().zip(config.clusters.get(&target.name)) else {
        return Vec::new();
    };
    let advise = |url: &String| {
        let members = cluster.retired.iter().filter(|(_, old)| old.member.endpoint.as_ref() == Some(url));
        let lists = cluster.retired_endpoints.iter().filter(|(_, urls)| urls.contains(url));
        let entries: Vec<String> = (members.map(|(name, _)| format!("the member {name}")))
            .chain(lists.map(|(run, _)| format!("the address in retired_endpoints.{run}")))
            .collect();
        Advice::by_hand(format!(
            "if {url} has the old data, stop its server; if it belongs to another cluster by now, delete {} from the cluster {} in {}",
            entries.join(" and "),
            target.name,
            path.display()
        ))
    };
    let retired = common.foreign_servers.iter().filter(|server| server.is_retired);
    retired.map(|server| advise(&server.endpoint)).collect()
}

/// The config file and the facts spell the address of a ZooKeeper server differently.
fn is_same_address(one: &str, other: &str) -> bool {
    let strip =
        |url: &str| url.split_once("://").map_or(url, |(_, rest)| rest).trim_end_matches('/').to_owned();
    strip(one) == strip(other)
}

fn is_answering_address(common: &CommonFacts, url: &str) -> bool {
    let asked = common.endpoints.iter().filter(|asked| asked.reach.is_answered()).map(|asked| &asked.url);
    asked
        .chain(common.foreign_servers.iter().map(|server| &server.endpoint))
        .any(|own| is_same_address(own, url))
}

/// One address of each cluster that can be told from the others.
fn list_side_addresses(common: &CommonFacts) -> Vec<String> {
    let leaders = common.answering_servers().filter(|server| server.names_itself_leader());
    let mut urls: Vec<String> = leaders.filter_map(|leader| leader.endpoint.clone()).collect();
    let find_id = |url: &String| common.endpoints.iter().find(|asked| asked.url == *url)?.cluster_id.as_ref();
    for id in &common.cluster_ids {
        if !urls.iter().any(|url| find_id(url) == Some(id)) {
            let asked = common.endpoints.iter().find(|asked| asked.cluster_id.as_ref() == Some(id));
            urls.extend(asked.map(|asked| asked.url.clone()));
        }
    }
    if !common
        .reachable_members()
        .any(|member| member.endpoint.as_ref().is_some_and(|url| urls.contains(url)))
    {
        urls.extend(common.reachable_members().find_map(|member| member.endpoint.clone()));
    }
    for server in &common.foreign_servers {
        let mut peers = common.foreign_servers.iter().filter(|other| other.cluster_id == server.cluster_id);
        if !peers.any(|peer| urls.iter().any(|url| is_same_address(url, &peer.endpoint))) {
            urls.push(server.endpoint.clone());
        }
    }
    urls
}

/// With the credentials of the whole target, and the entry of that address: ZooKeeper is saved from the files of its host.
fn narrow_target(
    target: &Target,
    url: &str,
    common: &CommonFacts,
    context: &Context,
) -> Result<Target, Failure> {
    let retired = load_config(context)?.clusters.remove(&target.name).map(|cluster| cluster.retired);
    let mut members = target.members.clone();
    members.extend(retired.into_iter().flatten().map(|(name, old)| (name, old.member)));
    members.retain(|_, member| member.endpoint.as_ref().is_some_and(|own| is_same_address(own, url)));
    // As the user has written it, with its scheme.
    let foreign = common.foreign_servers.iter().map(|server| &server.endpoint);
    let named = target.endpoints.iter().chain(foreign).chain(common.endpoints.iter().map(|asked| &asked.url));
    let mut endpoints: Vec<String> = named.filter(|own| is_same_address(own, url)).take(1).cloned().collect();
    let own = common.foreign_servers.iter().find(|server| is_same_address(&server.endpoint, url));
    // Only the active server of Vault saves a snapshot, and only a named address gets the token.
    if let Some(own) = own.filter(|_| target.backend.profile().backups.needs_leader) {
        let peers = common.foreign_servers.iter().filter(|other| other.cluster_id == own.cluster_id);
        endpoints = peers.map(|peer| peer.endpoint.clone()).collect();
    }
    Ok(Target { endpoints, members, seeks_other_clusters: false, ..target.clone() })
}
