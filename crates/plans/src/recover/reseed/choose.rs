//! Which members are left, which are lost, and what forbids to give the lost ones new data.

use super::ReseedChoice;
use super::backup::is_backup_newest;
use super::liveness::check_liveness_probes;
use crate::facts::{CommonFacts, Member, Observed};
use crate::plan::identify_cluster;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::run_files::{FINISHED, run_path};
use crate::profile::JoinMethod;
use crate::quorum;
use crate::quote::shell_join;
use crate::recover::earlier_runs::UnfinishedRun;
use crate::recover::lost_members::{
    check_host_rights, check_hosts_answer, check_quorum_state, check_startable_members, refuse_silent_server,
    refuse_starting_server, refuse_unproven_members, resolve_assumed_dead,
};
use crate::recover::situation::Situation;
use crate::site::Site;
use crate::site::declarations::check_declarations;

pub(super) fn choose_members(situation: &Situation) -> Result<ReseedChoice<'_>, Refusal> {
    let common = &situation.facts.common;
    let quorum = quorum::assess_quorum(common);
    if situation.replaces_data || !quorum.state.is_serving() {
        check_host_rights(situation)?;
    }
    check_quorum_state(situation, &quorum)?;
    check_hosts_answer(situation)?;
    // Before the members: while the kubelet pauses, the server that is left looks lost.
    check_liveness_probes(situation)?;
    refuse_second_run(situation)?;
    check_declarations(&situation.sites, common)?;
    let assumed = resolve_assumed_dead(situation, common)?;
    let mut survivors: Vec<&Member> =
        common.voters().filter(|member| situation.answers_with_data(member)).collect();
    if situation.replaces_data {
        situation.check_all_can_stop(common, &assumed)?;
    } else {
        check_quorum_lost(situation, &survivors, &assumed)?;
    }
    if situation.replaces_data || is_backup_newest(situation) {
        survivors.retain(|member| {
            situation.sites.get(&member.name).is_none_or(|site| site.running.known().is_none())
        });
    }
    let lost: Vec<&Member> = common.voters().filter(|member| !survivors.contains(member)).collect();
    let mut chosen = ReseedChoice {
        situation,
        common,
        cluster_id: identify_cluster(common),
        survivors,
        joiners: Vec::new(),
        left_out: Vec::new(),
        retired: Vec::new(),
        assumed,
        needed: quorum.needed,
        voters: quorum.voters,
        alone: None,
        restarted: None,
    };
    for member in lost {
        match situation.sites.get(&member.name).filter(|site| site.running.known().is_some()) {
            Some(site) => chosen.joiners.push((member, site)),
            None => chosen.left_out.push(member),
        }
    }
    Ok(chosen)
}

fn check_quorum_lost(
    situation: &Situation,
    survivors: &[&Member],
    assumed: &[&Member],
) -> Result<(), Refusal> {
    let common = &situation.facts.common;
    if quorum::have_quorum(common, survivors.iter().copied()) {
        return Err(refuse_running_majority(common, survivors.len()));
    }
    if survivors.is_empty() && situation.files_backup.is_none() && find_observers(common).next().is_none() {
        let runs = |site: &&Site| site.running.known() == Some(&true);
        let starting = common.voters().find_map(|member| {
            let site = situation.sites.get(&member.name).filter(runs)?;
            Some(refuse_silent_server(&member.label(), Some(site)))
        });
        return Err(starting.unwrap_or_else(|| refuse_no_survivor(common)));
    }
    check_lost_members(situation, common.voters().filter(|member| !member.reachable), assumed)
}

/// Observers of ZooKeeper that are left: they have everything that was committed, and no vote.
pub(super) fn find_observers(common: &CommonFacts) -> impl Iterator<Item = &Member> {
    let is_observer = |member: &&Member| member.reachable && !member.voter;
    common.members.iter().filter(is_observer).filter(|_| common.backend.profile().recovery.can_use_observers)
}

/// A member that does not answer must be shown to be stopped. One whose data is left only has to be started.
fn check_lost_members<'a>(
    situation: &Situation,
    lost: impl Iterator<Item = &'a Member>,
    assumed: &[&Member],
) -> Result<(), Refusal> {
    let mut unproven = Vec::new();
    let mut startable = Vec::new();
    let mut waiting = Vec::new();
    for member in lost {
        let name = member.label();
        let site = situation.sites.get(&member.name);
        let is_assumed = assumed.iter().any(|dead| dead.id == member.id);
        match site.map(|site| (site, &site.running)) {
            Some((site, Observed::Known(true))) => waiting.push(Err(refuse_silent_server(&name, Some(site)))),
            Some((site, _)) if !is_assumed && site.about_to_start_s.is_some() => {
                let booted_s = site.about_to_start_s.unwrap_or_default();
                waiting.push(Err(refuse_starting_server(&name, site, booted_s)));
            }
            Some(_) if !is_assumed && situation.zookeeper.other_histories.contains(&member.name) => {
                return Err(refuse_other_history(&name));
            }
            Some((site, Observed::Known(false))) if !is_assumed => match &site.disk {
                Observed::Known(Some(disk)) if disk.db_bytes > 0 => {
                    startable.push((name, disk.copy.reason().map(str::to_owned)));
                }
                Observed::Known(_) => {}
                Observed::Unknown(why) => startable.push((name, Some(why.clone()))),
            },
            Some((_, Observed::Unknown(why))) if !is_assumed => unproven.push((name, why.clone())),
            None if !is_assumed => unproven.push((name, situation.explain_no_site(&member.name))),
            _ => {}
        }
    }
    // These may bring the quorum back, so nobody is asked to call the others dead.
    Refusal::join(std::iter::once(check_startable_members(situation, &startable)).chain(waiting))?;
    if unproven.is_empty() { Ok(()) } else { Err(refuse_unproven_members(situation, &unproven)) }
}

fn refuse_other_history(name: &str) -> Refusal {
    Refusal::new(
        RefusalRule::Undecided,
        format!("{name} is stopped, and has the data from before the other servers started empty"),
        format!(
            "Do not start it now: one side would overwrite the other. To continue with its data, stop the other servers, \
             rename their directories `version-2`, start {name}, and make a new plan. To continue with their data, add \
             `--assume-dead={name}`."
        ),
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
            "If their addresses have changed, run `consul join ADDRESS` on one of them for each other one."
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

fn refuse_no_survivor(common: &CommonFacts) -> Refusal {
    let name = common.backend.name();
    Refusal::new(
        RefusalRule::NoSurvivor,
        if common.voters().any(|voter| voter.reachable) {
            "no voter that answers has data"
        } else {
            "no voter answers"
        },
        format!(
            "Start every server that still has its data: one that runs is enough. If none has, use a backup: \
             `quorate runbook show {name}-stuck-quorum`."
        ),
    )
}
