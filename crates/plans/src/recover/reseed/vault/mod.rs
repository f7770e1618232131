//! Vault: a server without data has no keys for Raft, so it cannot vote in the place of a lost one. One server starts as the only
//! voter, with its own data or that of a backup. Once it is unsealed, the others join it.
mod seed;
mod steps;

use super::ReseedChoice;
use super::alone::StoppedSurvivor;
use super::rollback::UNTIL_WRITE;
use crate::advice::QuorateCommand;
use crate::facts::{Member, StoredSeal};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{LaterCommand, MemberOutcome, MemberPlan, Plan};
use crate::quorum::have_quorum;
use crate::recover::copy_table::UsedData;
use crate::recover::lost_members::describe_unusable_hosts;
use crate::recover::planner::Draft;
use crate::site::Site;
use crate::site::startable::{can_initialize, check_joins_when_empty, check_startable, find_unproven_join};
use seed::Seed;
use std::collections::BTreeMap;

type Place<'a> = (&'a Member, &'a Site);

pub(super) fn draft_plan(mut chosen: ReseedChoice<'_>) -> Result<Draft, Refusal> {
    let (situation, common) = (chosen.situation, chosen.common);
    let places = list_places(&chosen)?;
    let seed = seed::choose_seed(&chosen, &places)?;
    check_startable(places.iter().copied(), common)?;
    check_node_ids(&places, seed.member)?;
    check_token(&chosen)?;
    let position = format!("index {}", seed.end.index);
    let loss = chosen.expect_loss(seed.source.0, &position, seed.backup.is_some());

    let has_place = |member: &&Member| places.iter().any(|(placed, _)| placed.name == member.name);
    chosen.left_out = common.members.iter().filter(|member| !has_place(member)).collect();
    chosen.survivors.retain(|member| member.name == seed.member.name);
    chosen.joiners = places
        .iter()
        .copied()
        .filter(|(member, _)| chosen.survivors.iter().all(|other| other.name != member.name))
        .collect();
    chosen.alone = Some(StoppedSurvivor { member: seed.member, site: seed.site });
    let others: Vec<Place<'_>> =
        places.iter().copied().filter(|(member, _)| *member != seed.member).collect();
    let joining = if situation.alone { &[][..] } else { &others };
    // A server that is left out loses its data too, and someone will start it.
    check_joins_when_empty(others.iter().copied())?;

    let id = &chosen.cluster_id;
    let mut steps = steps::build_steps(&chosen, &seed, &others, joining);
    chosen.destination.require_old_addresses_closed(situation, &mut steps);
    let members = chosen.list_all_members().map(|member| {
        let becomes = match joining.iter().any(|(joiner, _)| joiner.name == member.name) {
            true => MemberOutcome::Rejoins,
            false if member.name == seed.member.name => MemberOutcome::Alone,
            false => MemberOutcome::LeftOut,
        };
        let is_missing = becomes == MemberOutcome::LeftOut && !chosen.destination.replaces(situation, member);
        let add = is_missing
            .then(|| LaterCommand::Quorate(QuorateCommand::new("member add").operand(&member.name)));
        MemberPlan { becomes, add, ..chosen.member_plan(member) }
    });
    let members: Vec<MemberPlan> = members.collect();
    let mut plan = Plan {
        source: Some(describe_source(&chosen, &seed, &position)),
        rollback_limit: Some(UNTIL_WRITE.to_owned()),
        notes: list_notes(&chosen, &seed, &members),
        members,
        ..situation.new_plan(id, id, loss, steps)
    };
    chosen.add_hazards(&mut plan);
    let emptied = others.iter().map(|(member, site)| (member.name.as_str(), *site));
    plan.open_hazards.extend(find_unproven_join(
        emptied,
        &situation.facts,
        seed.backup.map(|(_, data)| data),
    ));
    let member = seed.backup.is_none().then(|| seed.source.0.name.clone());
    Ok(Draft { plan, used: UsedData { member, end: Some(seed.end), position } })
}

/// Every server that answers is stopped: with a lost one that returns, it could form the old cluster again.
fn list_places<'a>(chosen: &ReseedChoice<'a>) -> Result<Vec<Place<'a>>, Refusal> {
    let places: Vec<Place<'a>> = chosen.destination.list_sites(chosen.situation).collect();
    let unaddressed =
        places.iter().filter(|(member, _)| member.client_url().is_empty()).map(|(member, _)| {
            let why = format!("the address of the API of {} is not known", member.label());
            Err(Refusal::new(RefusalRule::NoSite, why, "Add `endpoint` of that member to the config file."))
        });
    Refusal::join(unaddressed.chain([chosen.check_can_stop(chosen.common.reachable_members())]))?;
    Ok(places)
}

/// A server that joins with the id of a voter takes its seat. With `retry_join` and auto-unseal, it does so as soon as it starts.
fn check_node_ids(places: &[Place<'_>], seed: &Member) -> Result<(), Refusal> {
    let mut owners = BTreeMap::new();
    for &(member, site) in places {
        // An id that is not the member's name was random, and a joiner that has lost it makes a new one.
        let is_in_settings = member.id == member.name;
        if !matches!(site.identity.known(), Some(Some(_))) && !is_in_settings && member != seed {
            continue;
        }
        let id = find_node_id((member, site));
        if let Some(other) = owners.insert(id, member).filter(|other| other.name != member.name) {
            return Err(Refusal::new(
                RefusalRule::CannotStart,
                format!("{} and {} have the same node id, {id}", other.label(), member.label()),
                "Correct `node_id` in the settings of the server that has no data, and restart that server if it runs. Without that \
                 setting, move the file `node-id` out of its data directory instead.",
            ));
        }
    }
    Ok(())
}

/// The node id in the server's settings or files, else its id in the cluster. A new server without an id gets its name.
fn find_node_id<'a>((member, site): Place<'a>) -> &'a str {
    site.identity.known().and_then(Option::as_deref).unwrap_or(if member.id.is_empty() {
        &member.name
    } else {
        &member.id
    })
}

fn check_token(chosen: &ReseedChoice<'_>) -> Result<(), Refusal> {
    if chosen.situation.facts.native.vault().is_some_and(|vault| vault.has_token) {
        return Ok(());
    }
    Err(Refusal::new(
        RefusalRule::NoLogin,
        "the run verifies the recovered cluster with a token, and none is given",
        "Give one with --token-file. If it has expired, the run stops once a server is active: then log in, and resume with the new one.",
    ))
}

/// It is shown at the confirmation: a server that is stopped forgets its keys.
fn describe_source(chosen: &ReseedChoice<'_>, seed: &Seed<'_>, position: &str) -> String {
    let (data, seal) = match seed.backup {
        Some((backup, data)) => (format!("the backup {}", backup.path.display()), data.seal.clone()),
        None => {
            let server =
                chosen.situation.facts.native.vault().and_then(|vault| vault.find_answer(seed.source.0));
            let seal = server.map(|server| server.seal.clone());
            let seal = seal.map(|seal| StoredSeal {
                kind: seal.kind,
                shares: seal.shares,
                threshold: seal.threshold,
            });
            (format!("that of {}", seed.source.0.label()), seal)
        }
    };
    let keys = seal.map_or("its unseal keys".to_owned(), |seal| seal.describe_keys());
    format!(
        "The data is {data}, up to {position}. Each server starts sealed, and the data opens only with {keys}."
    )
}

fn list_notes(chosen: &ReseedChoice<'_>, seed: &Seed<'_>, members: &[MemberPlan]) -> Vec<String> {
    let name = seed.member.label();
    let with_outcome = |outcome| {
        members.iter().filter(move |member| member.becomes == outcome).map(|member| member.name.as_str())
    };
    let mut notes = vec![
        match with_outcome(MemberOutcome::Rejoins).next() {
            Some(_) => format!("{name} starts as the only voter. The others then join it, empty."),
            None => format!("{name} becomes the only voter. Until other servers join, the cluster stops if it fails."),
        },
        "The run waits until each server is unsealed, and can be interrupted and resumed there. quorate gets no unseal key.".to_owned(),
        match seed.backup {
            Some(_) => "Tokens that were revoked after the backup are valid again. Vault does not know the credentials that it has \
                        issued or rotated since, and will not revoke them.",
            None => "Writes that the survivor has and that were never acknowledged can become visible.",
        }
        .to_owned(),
        UNTIL_WRITE.to_owned(),
        "A login and the end of a lease are writes too. After a rollback, the servers are sealed.".to_owned(),
    ];
    notes.extend(seed.is_address_assumed.then(|| {
        format!("The `cluster_addr` of {name} was not found. The run stops unless it is {}.", seed.address)
    }));
    notes.extend(chosen.destination.describe());
    notes.extend(describe_unusable_hosts(chosen.situation));
    if !chosen.situation.is_copy()
        && have_quorum(chosen.common, chosen.left_out.iter().copied().filter(|member| member.voter))
    {
        notes.push(
            "First detach the disks of the lost servers. If a majority of them is started and unsealed, they serve old data \
             as a second cluster."
                .to_owned(),
        );
    }
    if !chosen.left_out.is_empty()
        && can_initialize(&chosen.situation.facts, seed.backup.map(|(_, data)| data))
    {
        notes.push(
            "Before a lost server of OpenBao starts without data, remove any `initialize` block from its settings: it would make a \
             second cluster."
                .to_owned(),
        );
    }
    let is_replaced = |name: &&str| {
        chosen
            .left_out
            .iter()
            .any(|member| member.label() == *name && chosen.destination.replaces(chosen.situation, member))
    };
    let left_out =
        with_outcome(MemberOutcome::LeftOut).filter(|name| !is_replaced(name)).collect::<Vec<_>>().join(", ");
    notes.extend((!left_out.is_empty()).then(|| {
        format!("Not recovered: {left_out}. Add each with `quorate member add`, without its old data.")
    }));
    notes
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::Observed;
    use crate::recover::testing::sample_situation;

    #[test]
    fn no_two_servers_start_with_one_node_id() {
        for (case, listed, found, is_refused) in [
            ("each has its own", ["n1", "n2"], [Some("n1"), Some("n2")], false),
            ("the settings were copied", ["n1", "n2"], [Some("n1"), Some("n1")], true),
            ("the seed has the id of a joiner that is stopped", ["n1", "n2"], [Some("n2"), None], true),
            ("a joiner has the id that the seed gets", ["a", "b"], [None, Some("a")], true),
            ("the seed has the disk of a joiner with a random id", ["a", "b"], [Some("b"), None], false),
        ] {
            let site = sample_situation().sites.remove("n1").expect("a site");
            let members = [0, 1].map(|at| Member {
                id: listed[at].into(),
                name: format!("n{}", at + 1),
                ..Default::default()
            });
            let sites =
                found.map(|id| Site { identity: Observed::Known(id.map(str::to_owned)), ..site.clone() });
            let places: Vec<Place<'_>> = members.iter().zip(&sites).collect();
            assert_eq!(check_node_ids(&places, &members[0]).is_err(), is_refused, "{case}");
        }
    }
}
