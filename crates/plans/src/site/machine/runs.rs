//! Unfinished runs, by what they keep beside the data of members.

use super::MachineLook;
use crate::facts::{CommonFacts, OpenRun};
use crate::host::{Host, Hosts};
use crate::plan::Purpose;
use crate::plan::run_files::BEGUN;
use crate::plan::shared::{RunAtMember, StoredRun, find_runs_at};
use crate::target::{DeclaredMember, Target};
use crate::transport::Deadline;
use futures_util::future::join_all;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub(super) struct RunsAtData {
    /// The newest unfinished run.
    pub(super) open: Option<OpenRun>,
    pub(super) is_last_a_recovery: bool,
}

pub(super) async fn read_runs(member: &DeclaredMember, host: &dyn Host, deadline: Deadline) -> RunsAtData {
    let Some(dir) = member.data_dir.as_deref() else { return RunsAtData::default() };
    let runs = find_runs_at(host, dir, deadline).await.unwrap_or_default();
    let last = runs.values().rev().find_map(|at| at.last.as_ref());
    let is_last_a_recovery = last.is_some_and(|(entry, _)| entry.purpose.is_recovery());
    RunsAtData { open: find_open_run(runs, host), is_last_a_recovery }
}

/// A recovery by a script or an earlier release has no copy of its journal, and shows only by the data that it has moved.
fn find_open_run(runs: BTreeMap<String, RunAtMember>, host: &dyn Host) -> Option<OpenRun> {
    runs.into_iter().rev().find_map(|(id, at)| match at.last {
        Some((entry, _)) => {
            let stored = StoredRun { entry, unread: Vec::new(), is_marked_over: at.files.is_over() };
            (!stored.is_over()).then(|| stored.to_open_run())
        }
        None => at.files.is_unfinished().then(|| {
            let marker = crate::plan::run_files::run_path(&at.files.data_name, &id, BEGUN);
            let place = match at.files.data.contains(BEGUN) {
                true => format!("the machine that {} on {} names", marker.display(), host.name()),
                false => "the machine on which it was begun".to_owned(),
            };
            OpenRun { only_at: Some(place), ..Purpose::Recovery.describe_open_run(&id) }
        }),
    })
}

/// In the middle of a change of members or a recovery of etcd, every listed member can serve: the next one is a learner, or not listed yet.
pub async fn find_runs_of_new_members(
    target: &Target,
    facts: &CommonFacts,
    deadline: Deadline,
) -> Vec<OpenRun> {
    // A machine that is declared and gone must not hold up each check of a cluster that is sound.
    let voters = facts.voters().count();
    if target.containers.is_some()
        || voters >= 3 && !voters.is_multiple_of(2) && voters == facts.members.len()
    {
        return Vec::new();
    }
    let hosts = &Hosts::new(deadline.remaining());
    let new = target.members.iter().filter(|(name, member)| {
        !facts.machines.contains_key(*name)
            && !super::find_declared(name, member, &facts.members).any(|listed| listed.voter)
    });
    let first_half = deadline.limited_to(deadline.remaining() / 2);
    let found = new.map(async |(_, member)| {
        let host = hosts.open(member.host.as_ref()?).ok()?;
        first_half.run(read_runs(member, host.as_ref(), first_half)).await?.open
    });
    let mut runs: Vec<OpenRun> =
        join_all(found).await.into_iter().flatten().filter(|run| run.only_at.is_none()).collect();
    if !runs.is_empty() {
        let ended = list_ended_runs(target, hosts, deadline).await;
        runs.retain(|run| !ended.contains(&run.id));
    }
    runs
}

/// The end of a run is marked at one member, and a host can miss it. So the members that serve are asked too, if a run was found.
pub(super) async fn drop_ended_runs(
    looks: &mut [&mut MachineLook],
    target: &Target,
    hosts: &Hosts,
    deadline: Deadline,
) {
    if looks.iter().all(|look| look.machine.run.is_none()) {
        return;
    }
    let ended = list_ended_runs(target, hosts, deadline).await;
    for look in looks {
        look.machine.run.take_if(|run| ended.contains(&run.id));
    }
}

async fn list_ended_runs(target: &Target, hosts: &Hosts, deadline: Deadline) -> BTreeSet<String> {
    let list_ended = async |member: &DeclaredMember| {
        let host = hosts.open(member.host.as_ref()?).ok()?;
        let runs =
            deadline.run(find_runs_at(host.as_ref(), member.data_dir.as_deref()?, deadline)).await?.ok()?;
        let ended = runs.into_iter().filter(|(_, at)| {
            at.files.is_over()
                || at
                    .last
                    .as_ref()
                    .is_some_and(|(entry, _)| crate::plan::journal::is_over(&entry.list_lines()))
        });
        Some(ended.map(|(id, _)| id).collect::<Vec<_>>())
    };
    join_all(target.members.values().map(list_ended)).await.into_iter().flatten().flatten().collect()
}
