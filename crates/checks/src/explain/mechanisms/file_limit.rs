//! A server has used up its open files, although no client holds an unusual share.

use super::connection_leak;
use super::effects::claim_absence;
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::harm::refusals;
use crate::explain::words::{count_times, join_names};
use crate::facts::history::SignKind;
use std::collections::BTreeSet;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    if evidence.list_members().any(|member| !connection_leak::list_holders(member, evidence).is_empty()) {
        return None;
    }
    let logged = evidence.add_up_signs(&[SignKind::OutOfFiles]);
    let full: Vec<_> = evidence
        .list_members()
        .filter_map(|member| Some((member, refusals::find_used_up_files(member)?)))
        .collect();
    let mut members: BTreeSet<&str> = full.iter().map(|(member, _)| member.name.as_str()).collect();
    members.extend(logged.iter().flat_map(|lines| &lines.members));
    members.first()?;
    let goes_on =
        !full.is_empty() || logged.as_ref().is_some_and(|lines| evidence.to_span(lines.period).goes_on());
    let figure = full.first().map(|(member, (open, limit))| {
        let clients = member
            .clients
            .as_ref()
            .map(|clients| format!(", and {} connections of clients", clients.connections));
        format!("{} has {open} of {limit} files open{}.", member.name, clients.unwrap_or_default())
    });
    let share = if goes_on { 0.8 } else { 0.0 };
    let explanation = Explanation::new(
        "file-limit",
        format!("the limit of open files of {} is too low", join_names(&members)),
    )
    .on_members(&members)
    .because(figure)
    .because(logged.map(|lines| format!("\"too many open files\" was logged {}.", count_times(lines.count))))
    // Health checks and peers need files too.
    .explaining_all([(HarmKind::Connections, 0.9), (HarmKind::DeadEntries, share), (HarmKind::Errors, share)])
    .explaining_all(claim_absence(&members, share, evidence))
    .absorbing(&["file-descriptors", "process-limits", "client-connections"]);
    Some(explanation.advising(
        "Raise it (with systemd, LimitNOFILE=65536 in the service), and restart that member.",
        "Give all members the same limit. If the number keeps rising, something leaks: `ls -l /proc/PID/fd`.",
        "`prlimit --nofile --pid PID` shows the limit.",
    ))
}
