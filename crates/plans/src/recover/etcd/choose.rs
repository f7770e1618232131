//! Which data the new cluster begins with, where it begins, and what forbids it.

use super::MARGIN_BYTES;
use super::survivor::{SnapshotMethod, Survivor};
use super::{GivenSnapshot, MemberSite, RecoveryChoice, Refusal, RefusalRule, Site, Situation, preflight};
use crate::advice::Advice;
use crate::copies::WRITES_PER_SECOND;
use crate::facts::{CommonFacts, EtcdFacts, Member};
use crate::host::HostSpec;
use crate::plan::identify_cluster;
use crate::quorum;
use crate::recover::destination::Destination;
use crate::recover::identity;
use crate::recover::lost_members::{advise_to_use_backup, refuse_undecided};
use crate::recover::no_survivor::refuse_no_survivor;
use crate::site::startable::{check_mount_owners, check_startable};

/// The id of the cluster that is lost.
pub(in crate::recover) fn identify_old_cluster(
    situation: &Situation,
    common: &CommonFacts,
) -> Result<String, Refusal> {
    if let Some(backup) = &situation.etcd.backup {
        backup.check_whole()?;
    }
    match (
        common.cluster_ids.as_slice(),
        situation.etcd.backup.as_ref().and_then(GivenSnapshot::find_cluster_id),
    ) {
        ([id], _) => Ok(id.clone()),
        // The run must not be taken for one of the original.
        ([], _) if situation.is_copy() && !common.members.iter().any(super::membership::has_member_id) => {
            Ok(identify_cluster(common))
        }
        ([], Some(id)) => Ok(id),
        ([], None) => Err(refuse_no_survivor(situation)),
        _ => Err(refuse_undecided("the endpoints do not all belong to one cluster")),
    }
}

pub(super) fn choose_recovery<'a>(
    situation: &'a Situation,
    common: &'a CommonFacts,
    destination: &'a mut Destination,
    cluster_id: &str,
) -> Result<RecoveryChoice<'a>, Refusal> {
    let etcd =
        situation.facts.native.etcd().ok_or_else(|| refuse_undecided("these facts are not from etcd"))?;
    let quorum = quorum::assess_quorum(common);
    let mut found = find_survivors(situation, common, etcd, cluster_id)?;
    found.sort_by_cached_key(|survivor| situation.rank_source(survivor.member, destination));
    if situation.replaces_data {
        // Files that a server writes to can look damaged, and are not used.
        found.iter_mut().for_each(|survivor| survivor.copy = None);
    }
    let (mut survivors, damaged): (Vec<_>, Vec<_>) =
        found.into_iter().partition(|survivor| survivor.database_damage().is_none());
    if let Some(backup) = &situation.etcd.backup {
        backup.check_suitable(situation, common, &survivors)?;
    }
    if survivors.is_empty() && situation.etcd.backup.is_none() {
        return Err(refuse_all_damaged(situation, &damaged));
    }
    destination.check(situation)?;
    let saved = situation.etcd.backup.as_ref().and_then(|backup| backup.copy.database.as_ref());
    let bytes = saved.map(|database| database.file_bytes).or(survivors.first().map(Survivor::db_bytes));
    destination.leave_out_full(situation, bytes.unwrap_or_default() + MARGIN_BYTES);
    let destination = &*destination;
    let (seed, seed_site) = choose_seed(situation, destination, &survivors)?;
    if let Some(backup) = &situation.etcd.backup {
        survivors =
            vec![Survivor { member: seed, site: Some(seed_site), status: None, copy: Some(&backup.copy) }];
    }
    let source = survivors.first().ok_or_else(|| refuse_no_survivor(situation))?;
    let mut method = match &situation.etcd.backup {
        Some(_) => SnapshotMethod::File,
        None => source.choose_method(
            etcd.auth_enabled.known() == Some(&true),
            // With a password, every request begins with a login.
            situation.has_certificate && situation.account.is_none(),
            situation.etcd.is_survivor_at_risk,
            &situation.program_here,
        )?,
    };
    let tool = preflight::find_tool(situation, source, &method, seed_site);
    let jump = situation.plan_jump(source.revision(), WRITES_PER_SECOND, situation.bump);
    let must_join = common.members.iter().filter(|member| situation.replaces_data && member.reachable);
    if let Some(member) = must_join.chain([seed]).find(|member| member.peer_urls.len() != 1) {
        return Err(Refusal::unsupported(format!("member {} has several peer URLs", member.label())));
    }
    let new_member = identity::derive_member_id(&seed.peer_urls, &situation.token);
    let others: Vec<&Member> = common.members.iter().filter(|m| m.name != seed.name).collect();
    let joiners = destination
        .list_sites(situation)
        .filter(|(member, _)| member.name != seed.name && member.peer_urls.len() == 1);
    let mut joiners: Vec<(&Member, &Site)> = joiners.collect();
    joiners.sort_by_key(|(member, _)| !situation.given_up.contains(&member.name));
    let held =
        others.iter().filter(|member| destination.find_place(&member.name).is_none()).filter_map(|member| {
            let site = situation.sites.get(&member.name).filter(|site| site.running.known().is_some())?;
            Some((*member, site))
        });
    let of_members = joiners.iter().copied().chain([(seed, seed_site)]).flat_map(|(member, site)| {
        [
            check_startable([(member, site)], common),
            check_mount_owners([(member, site)], seed_site),
            site.check_log_known(&member.label()),
        ]
    });
    let of_cluster = [
        preflight::check_room(situation, source, &method, seed, seed_site),
        tool.clone().map(drop),
        preflight::check_login(situation, source, etcd),
    ];
    Refusal::join(of_cluster.into_iter().chain(of_members))?;
    let mut tool = tool?;
    let mut kept_programs = Vec::new();
    kept_programs.extend(seed_site.keep_program(&mut tool.0, &situation.run_id));
    if let SnapshotMethod::Replay { program, .. } = &mut method {
        let mut local = situation.sites.values().filter(|site| site.spec == HostSpec::Local);
        kept_programs.extend(local.find_map(|site| site.keep_program(program, &situation.run_id)));
    }
    Ok(RecoveryChoice {
        situation,
        common,
        cluster_id: cluster_id.to_owned(),
        new_cluster_id: format!("{:x}", identity::derive_cluster_id(&[new_member])),
        new_member_id: format!("{new_member:x}"),
        alone_id: format!(
            "{:x}",
            identity::derive_cluster_id(&[identity::derive_member_id(&[], &situation.token)])
        ),
        seed: MemberSite { member: seed, site: seed_site },
        bump: if situation.for_scripts && !can_bump_revision(&tool.1) { 0 } else { jump.distance },
        needs_lock_epoch: !jump.is_sufficient,
        tool,
        kept_programs,
        destination,
        joiners,
        held: held.collect(),
        others,
        needed: quorum.needed,
        voters: quorum.voters,
        method,
        survivors,
        damaged,
    })
}

/// Voters whose data is left: those that answer, and those whose directory is whole.
fn find_survivors<'a>(
    situation: &'a Situation,
    common: &'a CommonFacts,
    etcd: &'a EtcdFacts,
    cluster_id: &str,
) -> Result<Vec<Survivor<'a>>, Refusal> {
    let mut found = Vec::new();
    for member in &common.members {
        let status =
            etcd.members_with_status(common).find(|(m, _, _)| m.id == member.id).map(|(_, _, status)| status);
        let site = situation.sites.get(&member.name);
        let copy = site.and_then(Site::etcd_files);
        if let (Some(own), Some(_)) = (copy.and_then(|copy| copy.identity.as_ref()), status)
            && (own.cluster != cluster_id || own.member != member.id)
        {
            return Err(Refusal::new(
                RefusalRule::NoSite,
                format!(
                    "the data directory of {} in the config file belongs to member {} of cluster {}",
                    member.label(),
                    own.member,
                    own.cluster
                ),
                "Correct `data_dir` of that member in the config file.",
            ));
        }
        let survivor = Survivor { member, site, status, copy };
        if status.is_some() && member.voter || survivor.is_whole(cluster_id) {
            found.push(survivor);
        }
    }
    // A learner has only what a voter has sent it.
    if found.iter().any(|survivor| survivor.member.voter) {
        found.retain(|survivor| survivor.member.voter);
    }
    Ok(found)
}

/// Every voter that is left is damaged.
fn refuse_all_damaged(situation: &Situation, damaged: &[Survivor<'_>]) -> Refusal {
    let Some((survivor, damage)) = damaged.iter().find_map(|one| Some((one, one.database_damage()?))) else {
        return refuse_no_survivor(situation);
    };
    let name = survivor.member.label();
    Refusal::new(
        RefusalRule::NoSurvivor,
        format!(
            "the database of {name} is damaged ({}: {}), and no other voter is left: a snapshot of it would be damaged too",
            damage.place, damage.what
        ),
        situation
            .sites
            .get(&name)
            .map_or_else(|| advise_to_use_backup(""), |site| situation.advise_to_salvage(site)),
    )
}

/// Where the new cluster begins: at the member whose data is used, unless its server cannot run there.
fn choose_seed<'a>(
    situation: &'a Situation,
    destination: &'a Destination,
    survivors: &[Survivor<'a>],
) -> Result<(&'a Member, &'a Site), Refusal> {
    let refuse_unknown = |member: &Member| {
        let why = situation.explain_unusable_host(&member.name);
        let why = format!("it is not known how to stop and start {}: {why}", member.label());
        Refusal::new(RefusalRule::NoSite, why, situation.advise_to_declare(&member.name))
    };
    let mut by_log =
        survivors.iter().map(|survivor| survivor.member).filter(|member| !situation.is_assumed_dead(member));
    if let Some(member) = by_log.next().filter(|member| !situation.sites.contains_key(&member.name)) {
        return Err(refuse_unknown(member));
    }
    let rank = |member: &Member| survivors.iter().position(|survivor| survivor.member.name == member.name);
    let places = destination.list_sites(situation);
    let best = places
        .min_by_key(|(member, _)| (situation.is_assumed_dead(member), rank(member).unwrap_or(usize::MAX)));
    best.ok_or_else(|| {
        Refusal::new(
            RefusalRule::NoSite,
            "no host of a member can be used",
            Advice::by_hand("Add host, data_dir and service of a member that can run to the config file."),
        )
    })
}

/// `--bump-revision` is there from 3.4.27, 3.5.10 and 3.6.0 on.
pub(super) fn can_bump_revision(version: &str) -> bool {
    let numbers = crate::value::version_numbers(version);
    match numbers.as_slice() {
        [3, 4, patch, ..] => *patch >= 27,
        [3, 5, patch, ..] => *patch >= 10,
        _ => numbers >= vec![3, 6],
    }
}

impl SnapshotMethod {
    /// Whether the data is taken from files, with the server stopped before.
    pub(super) fn needs_stopped_server(&self) -> bool {
        !matches!(self, SnapshotMethod::Live)
    }
}
