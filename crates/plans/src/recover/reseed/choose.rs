//! Which members are left, which are lost, and what forbids to give the lost ones new data.

use super::ReseedChoice;
use super::backup::is_backup_newest;
use super::liveness::check_liveness_probes;
use crate::advice::Advice;
use crate::facts::BackendKind;
use crate::facts::MembershipSource;
use crate::facts::{CommonFacts, Member, Observed};
use crate::plan::identify_cluster;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::run_files::{FINISHED, run_path};
use crate::profile::JoinMethod;
use crate::quorum;
use crate::quote::shell_join;
use crate::recover::destination::Destination;
use crate::recover::disks::DiskContent;
use crate::recover::earlier_runs::UnfinishedRun;
use crate::recover::lost_members::{
    advise_to_use_backup, check_host_rights, check_hosts_answer, check_quorum_state, check_startable_members,
    refuse_silent_server, refuse_starting_server, refuse_unproven_members, resolve_assumed_dead,
};
use crate::recover::situation::Situation;
use crate::site::Site;
use crate::site::declarations::check_declarations;

/// What has to be fenced: the members that are reported or remembered, and those of the backup that the operator has called dead.
pub(super) fn list_old_members(situation: &Situation) -> CommonFacts {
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

pub(super) fn choose_members<'a>(
    situation: &'a Situation,
    common: &'a CommonFacts,
    destination: &'a mut Destination,
) -> Result<ReseedChoice<'a>, Refusal> {
    let quorum = quorum::assess_quorum(common);
    if situation.replaces_data || !quorum.state.is_serving() {
        check_host_rights(situation)?;
        // Before the quorum: a slow host also leaves that unknown, and is not a dead one.
        check_hosts_answer(situation)?;
    }
    check_quorum_state(situation, common)?;
    // Before the members: while the kubelet pauses, the server that is left looks lost.
    check_liveness_probes(situation)?;
    refuse_second_run(situation)?;
    check_declarations(&situation.sites, common, destination.list_new_elsewhere(situation))?;
    let assumed = resolve_assumed_dead(situation, common)?;
    let mut survivors: Vec<&Member> =
        common.voters().filter(|member| situation.answers_with_data(member)).collect();
    let mut disks = Vec::new();
    if situation.replaces_data {
        situation.check_all_can_stop(common, &assumed)?;
    } else {
        disks = check_quorum_lost(situation, (common, destination), &survivors)?;
    }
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
        assumed,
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

/// Returns the silent voters whose files can be the source.
fn check_quorum_lost<'a>(
    situation: &Situation,
    (common, destination): (&'a CommonFacts, &Destination),
    survivors: &[&'a Member],
) -> Result<Vec<&'a Member>, Refusal> {
    let find_site =
        |member: &Member| situation.sites.get(&member.name).filter(|site| site.running.known().is_some());
    let judge = |member: &Member| Some(situation.judge_disk(&member.name, find_site(member)?));
    let can_vote =
        |member: &&Member| !destination.has_moved(member) && !find_site(member).is_some_and(Site::is_full);
    if quorum::have_quorum(common, survivors.iter().copied().filter(can_vote)) {
        return Err(refuse_running_majority(common, survivors.len()));
    }
    let silent = || common.voters().filter(|member| !member.reachable);
    let may_start = |member: &&Member| {
        !situation.is_assumed_dead(member)
            && matches!(judge(member), Some(DiskContent::Intact | DiskContent::Unread(_)))
    };
    let able = survivors.iter().copied().chain(silent().filter(may_start)).filter(can_vote);
    let enough = quorum::have_quorum(common, able) && !situation.ends_quorum && !situation.replaces_run();
    check_lost_members(situation, destination, silent(), enough)?;
    let (named, unnamed): (Vec<&Member>, Vec<&Member>) = silent()
        .filter(|member| judge(member) == Some(DiskContent::Intact))
        .partition(|member| situation.is_assumed_dead(member));
    let unnamed: Vec<&Member> = unnamed
        .into_iter()
        .chain(silent().filter(|member| situation.find_fetched(member).is_some()))
        .collect();
    let has_other_source =
        !survivors.is_empty() || situation.files_backup.is_some() || find_observers(common).next().is_some();
    match (unnamed.is_empty(), has_other_source) {
        (true, false) if named.is_empty() => Err(refuse_no_survivor(situation, common)),
        (true, false) => Ok(named),
        _ => Ok(unnamed),
    }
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

/// A member that does not answer must be shown to be stopped. `enough`: those whose data is left only have to be started.
fn check_lost_members<'a>(
    situation: &Situation,
    destination: &Destination,
    lost: impl Iterator<Item = &'a Member>,
    enough: bool,
) -> Result<(), Refusal> {
    let mut unproven = Vec::new();
    let mut startable = Vec::new();
    let mut waiting = Vec::new();
    for member in lost {
        let name = member.label();
        let is_assumed = situation.is_assumed_dead(member);
        let Some(site) = situation.sites.get(&member.name) else {
            unproven.extend((!is_assumed).then(|| (name, situation.explain_no_site(&member.name))));
            continue;
        };
        let content = situation.judge_disk(&member.name, site);
        // Why its server cannot take part, whatever its process does.
        let is_explained = situation.ends_quorum
            || situation.replaces_run()
            || destination.has_moved(member)
            || site.is_full()
            || matches!(content, DiskContent::Damaged(_)) && (is_assumed || site.has_process != Some(true))
            || site.is_in_crash_loop() && (is_assumed || !enough);
        match (&site.running, content) {
            (Observed::Known(true), _) if !is_explained => {
                waiting.push(Err(refuse_silent_server(situation, &name, Some(site))))
            }
            _ if is_assumed => {}
            _ if let Some(booted_s) = site.about_to_start_s.filter(|_| !is_explained) => {
                waiting.push(Err(refuse_starting_server(situation, &name, (site, booted_s))));
            }
            _ if situation.zookeeper.other_histories.contains(&member.name) => {
                return Err(refuse_other_history(situation, &name));
            }
            (Observed::Unknown(why), _) => unproven.push((name, why.clone())),
            (_, DiskContent::Intact) if enough && !site.is_full() => startable.push((name, None)),
            (_, DiskContent::Unread(why)) => startable.push((name, Some(why))),
            (_, DiskContent::Intact | DiskContent::Empty | DiskContent::Damaged(_)) => {}
        }
    }
    // These may bring the quorum back, so nobody is asked to call the others dead.
    Refusal::join(std::iter::once(check_startable_members(situation, &startable)).chain(waiting))?;
    if unproven.is_empty() { Ok(()) } else { Err(refuse_unproven_members(situation, &unproven)) }
}

fn refuse_other_history(situation: &Situation, name: &String) -> Refusal {
    let words = String::from(
        "Do not start it now: one side would overwrite the other. To continue with its data, stop the other servers, rename their \
         directories `version-2`, and make a new plan. To continue with their data: ",
    );
    Refusal::new(
        RefusalRule::Undecided,
        format!("{name} is stopped, and has the data from before the other servers started empty"),
        Advice::offer(words, situation.repeat_with_dead([name])).say("."),
    )
}

fn refuse_second_run(situation: &Situation) -> Result<(), Refusal> {
    situation.earlier_runs.refuse_newer_run()?;
    let Some(first) = situation.earlier_runs.unfinished.first() else { return Ok(()) };
    let journal = first.mark.as_ref().map_or_else(
        || "Find the machine on which it was started".to_owned(),
        |mark| format!("Its journal is in {} on {}", mark.journal.display(), mark.machine),
    );
    Err(Refusal::new(
        RefusalRule::Unfinished,
        format!("recovery {} is unfinished, and this machine has no journal of it", first.run),
        format!(
            "{journal}. {} If neither finds the run, continue it there.{}",
            crate::recover::earlier_runs::TAKE_OVER,
            advise_to_end_run(first, situation)
        ),
    ))
}

/// For a recovery that was left unfinished although the cluster had a quorum again.
fn advise_to_end_run(run: &UnfinishedRun, situation: &Situation) -> String {
    let Some(site) = situation.sites.get(&run.member) else { return String::new() };
    let mark = run_path(&site.data_part(), &run.run, FINISHED);
    let command = shell_join(&["touch".to_owned(), mark.display().to_string()]);
    format!(
        " If the cluster has had a quorum since then, mark that recovery as finished: `{command}` on {}. Then make the plan \
         again.",
        site.describe_shell()
    )
}

fn refuse_running_majority(common: &CommonFacts, running: usize) -> Refusal {
    let repair = match common.backend.profile().members.joining {
        JoinMethod::ByGossip => {
            "If their addresses have changed, set the new ones as `retry_join` on each of them, and restart it."
        }
        JoinMethod::ByRequest => {
            "Unseal each that is sealed: `vault operator unseal`. If their addresses have changed: \
             `quorate runbook show vault-stuck-quorum`."
        }
        JoinMethod::ByNumber | JoinMethod::AsLearner => {
            "If their addresses have changed, correct the `server.N` lines on each of them, and restart it."
        }
    };
    Refusal::new(
        RefusalRule::CanBeStarted,
        format!("{running} of {} voters answer: they are enough to elect a leader", common.voters().count()),
        format!(
            "They only need to reach each other, and no data is lost. {repair} `quorate check` shows other causes."
        ),
    )
}

fn refuse_no_survivor(situation: &Situation, common: &CommonFacts) -> Refusal {
    let damaged = situation.sites.iter().find_map(|(name, site)| match situation.judge_disk(name, site) {
        DiskContent::Damaged(why) => {
            let why = format!("the files of {name} are damaged, and no other voter is left: {why}");
            Some(Refusal::new(RefusalRule::NoSurvivor, why, situation.advise_to_salvage(site)))
        }
        DiskContent::Empty | DiskContent::Unread(_) | DiskContent::Intact => None,
    });
    if let Some(refusal) = damaged {
        return refusal;
    }
    let is_empty = !situation.given_up.is_empty() || common.voters().any(|voter| voter.reachable);
    let why = if is_empty {
        "no voter that runs has data"
    } else {
        "no voter answers, and no disk with data was found"
    };
    Refusal::new(
        RefusalRule::NoSurvivor,
        why,
        advise_to_use_backup(
            "If a disk is left, add `host`, `data_dir` and `service` of its member to the config file.",
        ),
    )
}
