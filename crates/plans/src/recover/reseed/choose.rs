//! Which of the members that are left can be the source, and which servers get new data.

use super::ReseedChoice;
use super::backup::is_backup_newest;
use crate::copies::{Kinship, Relation};
use crate::facts::{BackendKind, CommonFacts, Member, MembershipSource};
use crate::plan::identify_cluster;
use crate::plan::refusal::Refusal;
use crate::quorum;
use crate::recover::classify::LeftMembers;
use crate::recover::destination::Destination;
use crate::recover::no_survivor::refuse_no_survivor;
use crate::recover::restarted_empty::show_as_silent;
use crate::recover::situation::Situation;

/// What has to be fenced: the members that are reported or remembered, and those of the backup that the operator has called dead.
pub(in crate::recover) fn list_old_members(situation: &Situation) -> CommonFacts {
    let mut common = situation.facts.common.clone();
    if situation.is_move_confirmed() {
        for saved in situation.list_backup_members() {
            match common.members.iter_mut().find(|member| member.name == saved.name) {
                Some(declared) if declared.peer_urls.is_empty() => declared.peer_urls = saved.peer_urls,
                Some(_) => {}
                None => common.members.push(saved),
            }
        }
    }
    if matches!(common.membership.known(), None | Some(MembershipSource::Declared | MembershipSource::Given))
    {
        let undeclared = super::listed_ids::list_undeclared_voters(situation, &common.members);
        common.members.extend(undeclared);
    }
    if situation.ends_quorum {
        add_stored_voters(situation, &mut common.members);
    }
    // A ZooKeeper server with data can have joined since quorate last saw the ensemble.
    if matches!(common.membership.known(), Some(MembershipSource::Remembered { .. })) {
        for name in situation.zookeeper.server_files.keys() {
            let Some((site, id)) =
                situation.sites.get(name).and_then(|site| Some((site, site.identity.known()?.clone()?)))
            else {
                continue;
            };
            if common.members.iter().all(|member| member.name != *name && member.id != id) {
                let endpoint = site.addresses.endpoint.clone();
                common.members.push(Member {
                    id,
                    name: name.clone(),
                    voter: true,
                    endpoint,
                    ..Member::default()
                });
            }
        }
    }
    common
}

/// Servers that are given up may never have met the members with the data, or have dropped them from their list.
fn add_stored_voters(situation: &Situation, members: &mut Vec<Member>) {
    let kept = situation.sites.iter().filter(|(name, _)| !situation.given_up.contains(name));
    for (id, stored) in kept.flat_map(|(_, site)| &site.raft.stored_members) {
        let own = situation.sites.iter().find(|(_, site)| site.identity.known() == Some(&Some(id.clone())));
        let name = own.map_or(id, |(name, _)| name);
        let is_listed = |member: &Member| {
            member.id == *id || member.name == *name || member.peer_urls == stored.peer_urls
        };
        if stored.voter && !members.iter().any(is_listed) {
            let mut member = Member {
                id: id.clone(),
                name: name.clone(),
                voter: true,
                started: true,
                peer_urls: stored.peer_urls.clone(),
                endpoint: own.and_then(|(_, site)| site.addresses.endpoint.clone()),
                ..Member::default()
            };
            show_as_silent(&mut member, "the members that serve do not list it");
            members.push(member);
        }
    }
}

pub(super) fn choose_members<'a>(
    situation: &'a Situation,
    common: &'a CommonFacts,
    destination: &'a mut Destination,
    left: &LeftMembers<'a>,
) -> Result<ReseedChoice<'a>, Refusal> {
    let quorum = quorum::assess_quorum(common);
    let mut survivors = left.answering.clone();
    let mut disks =
        if situation.replaces_data { Vec::new() } else { list_source_disks(situation, common, left)? };
    destination.check(situation)?;
    if situation.replaces_data || is_backup_newest(situation) {
        survivors.retain(|member| {
            situation.sites.get(&member.name).is_none_or(|site| site.running.known().is_none())
        });
        disks.clear();
    }
    // A survivor that keeps running needs no room for a copy.
    let keeps_running = !survivors.is_empty() && !destination.is_reshaped();
    let sizes = survivors
        .iter()
        .chain(&disks)
        .filter_map(|member| Some(situation.sites.get(&member.name)?.data_bytes()));
    destination.leave_out_full(situation, sizes.max().filter(|_| !keeps_running).unwrap_or_default());
    let destination = &*destination;
    let mut chosen = ReseedChoice {
        situation,
        common,
        destination,
        cluster_id: identify_cluster(common),
        survivors,
        disks,
        is_rebuilt: false,
        held: Vec::new(),
        joiners: Vec::new(),
        left_out: Vec::new(),
        retired: Vec::new(),
        needed: quorum.needed,
        voters: quorum.voters,
        alone: None,
        restarted: None,
    };
    for member in common.voters() {
        let is_left = chosen.survivors.contains(&member);
        let site = situation.sites.get(&member.name).filter(|site| site.running.known().is_some());
        match (destination.find_place(&member.name), site) {
            (Some(place), Some(site)) if !is_left => chosen.joiners.push((&place.member, site)),
            (None, Some(site)) => {
                chosen.held.push((member, site));
                chosen.left_out.push(member);
            }
            (None, None) if !is_left => chosen.left_out.push(member),
            _ => {}
        }
    }
    Ok(chosen)
}

/// The silent voters whose files can be the source. A disk that the operator has called dead may be from before an earlier recovery.
/// So it counts only if it is proven to contain all others, or if nothing else is left.
fn list_source_disks<'a>(
    situation: &Situation,
    common: &'a CommonFacts,
    left: &LeftMembers<'a>,
) -> Result<Vec<&'a Member>, Refusal> {
    let (named, mut disks): (Vec<&Member>, Vec<&Member>) =
        left.disks.iter().copied().partition(|member| situation.is_assumed_dead(member));
    disks.extend(
        common.voters().filter(|member| !member.reachable && situation.find_fetched(member).is_some()),
    );
    let others: Vec<&Member> =
        left.answering.iter().chain(&disks).copied().chain(find_observers(common)).collect();
    if situation.files_backup.is_some() {
        return Ok(disks);
    }
    if others.is_empty() {
        return if named.is_empty() { Err(refuse_no_survivor(situation)) } else { Ok(named) };
    }
    let contains = |disk: &Member, other: &Member| {
        let verdict = situation.relate_members(&disk.name, &other.name);
        verdict.relation == Relation::Contains && verdict.kin == Kinship::Proven && !verdict.has_separate_logs
    };
    disks.extend(
        named.into_iter().filter(|disk| !situation.alone && others.iter().all(|other| contains(disk, other))),
    );
    Ok(disks)
}

/// Observers of ZooKeeper that are left: they have everything that was committed, and no vote.
pub(super) fn find_observers(common: &CommonFacts) -> impl Iterator<Item = &Member> {
    let is_observer = |member: &&Member| member.reachable && !member.voter;
    let members = match common.backend {
        BackendKind::Zookeeper => common.members.as_slice(),
        BackendKind::Etcd | BackendKind::Consul | BackendKind::Vault => &[],
    };
    members.iter().filter(is_observer)
}
