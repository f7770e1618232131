//! Unfinished runs, by what they keep beside the data of members.

use super::MachineLook;
use crate::facts::OpenRun;
use crate::host::{Host, Hosts};
use crate::plan::Purpose;
use crate::plan::run_files::BEGUN;
use crate::plan::shared::{StoredRun, find_runs_at};
use crate::target::{DeclaredMember, Target};
use crate::transport::Deadline;
use futures_util::future::join_all;
use std::collections::BTreeSet;

/// The newest one. A recovery by a script or an earlier release has no copy of its journal, and shows only by the data that it has moved.
pub(super) async fn find_open_run(
    member: &DeclaredMember,
    host: &dyn Host,
    deadline: Deadline,
) -> Option<OpenRun> {
    let runs = find_runs_at(host, member.data_dir.as_deref()?, deadline).await.ok()?;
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
    let ended: BTreeSet<String> =
        join_all(target.members.values().map(list_ended)).await.into_iter().flatten().flatten().collect();
    for look in looks {
        look.machine.run.take_if(|run| ended.contains(&run.id));
    }
}
