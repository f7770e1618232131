//! Settings and files of Consul servers with which a recovery would lose data, or stop halfway.

use super::ReseedChoice;
use super::alone::StoppedSurvivor;
use crate::facts::{ConsulFacts, ConsulSnapshot, FileFacts, Member};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::shell::{function_call, path_text};
use crate::site::joining::{check_can_join, refuse_start};
use crate::site::{Site, UnusableData};

pub(super) fn check_servers(chosen: &ReseedChoice<'_>, facts: &ConsulFacts) -> Result<(), Refusal> {
    check_bootstrap(chosen, facts)?;
    for survivor in chosen
        .survivors
        .iter()
        .chain(&chosen.disks)
        .filter_map(|member| chosen.situation.sites.get(&member.name))
    {
        if !chosen.is_rebuilt {
            check_no_peers_file(survivor)?;
        }
        for (member, site) in &chosen.joiners {
            // In a rebuilt cluster, raft gets the node id that the server has.
            let id = if chosen.is_rebuilt { String::new() } else { member.id.clone() };
            check_can_join(&Member { id, ..(*member).clone() }, site, survivor)?;
        }
    }
    if let Some(FileFacts::Consul(files)) = chosen.situation.files_backup.as_ref().map(|backup| &backup.files)
        && let Some(snapshot) = &files.snapshot
    {
        chosen.joiners.iter().try_for_each(|(member, site)| check_record_types(member, site, snapshot))?;
    }
    if chosen.is_rebuilt || chosen.situation.files_backup.is_some() {
        check_servers_meet(chosen)
    } else {
        Ok(())
    }
}

/// A leader sends the entries of its log from its files, and a restart reads them.
pub(super) fn check_survivors_are_sound(chosen: &ReseedChoice<'_>) -> Result<(), Refusal> {
    for member in &chosen.survivors {
        if let Some(site) = chosen.situation.sites.get(&member.name)
            && let Some(Err(UnusableData::Damaged(why))) = &site.raft.landmarks
        {
            return Err(chosen.situation.refuse_damaged_survivor(member, site, &why.to_string()));
        }
    }
    Ok(())
}

/// Refuses a server that makes a cluster of its own when it starts without data: it would lead the survivor with an empty
/// log, and replace its data.
fn check_bootstrap(chosen: &ReseedChoice<'_>, facts: &ConsulFacts) -> Result<(), Refusal> {
    let gossip = || facts.members.iter().filter_map(|native| native.gossip.known()).flatten();
    let was_alone = |member: &Member| gossip().any(|server| server.id == member.id && server.bootstrap);
    let mut alone = chosen
        .joiners
        .iter()
        .chain(&chosen.retired)
        .filter(|(member, site)| site.bootstraps_alone().unwrap_or_else(|| was_alone(member)));
    // With a backup, one may make the cluster that the others join.
    let first = if chosen.situation.files_backup.is_some() || chosen.is_rebuilt {
        alone.nth(1)
    } else {
        alone.next()
    };
    let Some((member, site)) = first else { return Ok(()) };
    Err(Refusal::new(
        RefusalRule::CannotStart,
        format!(
            "{} is configured with `bootstrap_expect = 1` or `bootstrap = true`: started without data, it makes a cluster of \
             its own, and the data of the server that is left may be replaced by nothing",
            member.label()
        ),
        format!(
            "Set `bootstrap_expect = {}` and remove `bootstrap` in the configuration of that server on {}. Then make the \
             plan again.",
            chosen.voters, site.host
        ),
    ))
}

/// Servers that start from a backup elect a leader by their raft addresses, but forward requests only to a leader that gossip knows.
fn check_servers_meet(chosen: &ReseedChoice<'_>) -> Result<(), Refusal> {
    let joins_nobody = |site: &Site| site.consul.setup.as_ref().is_some_and(|setup| setup.joins_nobody);
    let alone = chosen.joiners.iter().filter(|(member, site)| {
        joins_nobody(site) && !(chosen.is_rebuilt && chosen.find_gossip_address(member).is_some())
    });
    let names: Vec<String> = alone.map(|(member, _)| member.label()).collect();
    // The others can join one such server.
    if names.len() < 2 {
        return Ok(());
    }
    Err(Refusal::new(
        RefusalRule::CannotStart,
        format!("{} have no `retry_join`: with new data, they would not find each other", names.join(", ")),
        "Add `retry_join` with the addresses of all servers to the configuration of each server.",
    ))
}

/// It is left from an attempt by hand.
fn check_no_peers_file(site: &Site) -> Result<(), Refusal> {
    if !site.raft.has_file("peers.json") {
        return Ok(());
    }
    let file = path_text(&site.data_part().join("peers.json"));
    let rename = function_call("mv", &["-n", &file, &format!("{file}.unused")]);
    let why =
        format!("{file} exists: the next start of that server would replace its member list by this file");
    refuse_start(why, &format!("Run `{rename}`"), site)
}

pub(super) fn check_peers_info(survivor: &StoppedSurvivor<'_>) -> Result<(), Refusal> {
    if survivor.site.raft.has_file("peers.info") {
        return Ok(());
    }
    let file = path_text(&survivor.site.data_part().join("peers.info"));
    let why = format!("{file} was not found: without it, Consul deletes peers.json and does not read it");
    refuse_start(why, &format!("Run `{}`", function_call("touch", &[&file])), survivor.site)
}

/// A leader panics when it restores a type of record that it does not know.
fn check_record_types(member: &Member, site: &Site, snapshot: &ConsulSnapshot) -> Result<(), Refusal> {
    let version = site.program.known().map_or("", |(_, version)| version);
    let numbers: Vec<u64> = version.split('.').map_while(|number| number.parse().ok()).take(2).collect();
    let writer = if !snapshot.enterprise.is_empty() && !version.contains("+ent") {
        "Consul Enterprise"
    } else if snapshot.oldest_reader().is_some_and(|oldest| numbers[..] < oldest[..]) {
        "a newer Consul"
    } else {
        return Ok(());
    };
    if version.is_empty() {
        let why = format!(
            "the snapshot contains records of {writer}, and the version of {} is not known",
            member.label()
        );
        return refuse_start(
            why,
            "In the config file, set `program` of that member to the path of Consul",
            site,
        );
    }
    let why = format!(
        "the snapshot contains records of {writer}: {} has {version}, which crashes on them",
        member.label()
    );
    refuse_start(why, "Install the version and edition that wrote the snapshot", site)
}
