//! What a run leaves on its hosts: old directories under their other names, copies, and parts of what was never
//! finished because a process was killed. It is looked for, not remembered: a kill leaves no record.

use super::driver::{LiveDriver, QUERY_TIMEOUT};
use super::journal::{self, JournalLine, JournalRecord, Leftover, StepProgress};
use super::operation::{Resource, split_part_name};
use super::run_files::{BEGUN, FINISHED, REJOINED, REOPENED, ROLLED_BACK};
use super::shared::JOURNAL_SUFFIX;
use super::{AnyCondition, AnyOperation, EtcdOperation, Plan, Undo};
use crate::error::ErrorChain;
use crate::host::HostError;
use crate::transport::Deadline;
use futures_util::future::join_all;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

impl LiveDriver {
    /// Everything of this run that is beside what it touched; of a host that cannot be looked at, why.
    pub async fn find_leftovers(&self, plan: &Plan) -> (Vec<Leftover>, Vec<String>) {
        let mut left = Vec::new();
        let mut unseen = Vec::new();
        let changed = changed_names(plan);
        let looks = changed.keys().map(async |(host, dir)| {
            match self.find_host(host)?.list_dir(dir, Deadline::after(QUERY_TIMEOUT)).await {
                Err(HostError::NotFound(_)) => Ok(Vec::new()),
                listed => listed.map_err(ErrorChain::from),
            }
        });
        for (((host, dir), names), listed) in changed.iter().zip(join_all(looks).await) {
            match listed {
                Ok(found) => left.extend(
                    found
                        .iter()
                        .filter_map(|name| name.to_str())
                        .filter(|name| is_leftover(name, names, &plan.run_id))
                        .map(|name| Leftover { host: host.clone(), path: dir.join(name) }),
                ),
                Err(why) => unseen.push(why.to_string()),
            }
        }
        (left, unseen)
    }
}

/// Everything that a run leaves by its journal: renamed directories, copies, unfinished copies, and markers.
pub fn list_leftovers(lines: &[JournalLine]) -> Vec<Leftover> {
    let Some(plan) = journal::recorded_plan(lines) else { return Vec::new() };
    let (before, found) =
        find_leftover_record(lines).map_or((lines, &[][..]), |(at, left, _)| (&lines[..at], left));
    // The record of a clean-up has all that is left.
    if journal::is_cleaned(before) && before.len() < lines.len() {
        return found.to_vec();
    }
    let done = plan.steps.iter().filter(|step| journal::step_progress(lines, &step.id) == StepProgress::Done);
    let known = done.filter_map(|step| match (&step.action, &step.undo) {
        (AnyOperation::CopyTree(copy), _) => Some((&copy.host, &copy.to)),
        (AnyOperation::Etcd(EtcdOperation::DecideLog(decide)), _) => Some((&decide.host, &decide.to)),
        (_, Undo::By { effect, .. }) => match effect.first() {
            Some(AnyCondition::PathAbsent(absent)) => Some((&absent.host, &absent.path)),
            _ => None,
        },
        _ => None,
    });
    let known = known.map(|(host, path)| Leftover { host: host.clone(), path: path.clone() });
    let known = known.filter(|left| left.path.display().to_string().contains(".quorate-"));
    known.chain(found.iter().cloned()).collect::<BTreeSet<_>>().into_iter().collect()
}

/// The leftovers without the markers, sorted by host.
pub fn list_old_data(lines: &[JournalLine]) -> Vec<Leftover> {
    let Some(plan) = journal::recorded_plan(lines) else { return Vec::new() };
    list_leftovers(lines).into_iter().filter(|left| is_old_data(&left.path, &plan.run_id)).collect()
}

/// Why it is not certain that there is no more.
pub fn list_unseen_reasons(lines: &[JournalLine]) -> &[String] {
    find_leftover_record(lines).map_or(&[], |(_, _, unseen)| unseen)
}

/// The last one, with its position.
fn find_leftover_record(lines: &[JournalLine]) -> Option<(usize, &[Leftover], &[String])> {
    lines.iter().enumerate().rev().find_map(|(at, line)| match &line.record {
        JournalRecord::LeftBehind { left, unseen } => Some((at, left.as_slice(), unseen.as_slice())),
        _ => None,
    })
}

/// Whether the name is one that this run gives to old data or to a copy. Later recoveries and other machines need its markers and
/// the copy of its journal.
pub(super) fn is_old_data(path: &Path, run: &str) -> bool {
    let is_plain = path.is_absolute() && path.components().all(|part| part != Component::ParentDir);
    let Some(name) = path.file_name().and_then(|name| name.to_str()).filter(|_| is_plain) else {
        return false;
    };
    let is_marker = |suffix: &str| {
        [BEGUN, FINISHED, REJOINED, REOPENED, ROLLED_BACK].contains(&suffix)
            || suffix.ends_with(JOURNAL_SUFFIX)
    };
    match name.split_once(&format!(".quorate-{run}")) {
        Some((_, rest)) => rest.is_empty() || rest.strip_prefix('.').is_some_and(|suffix| !is_marker(suffix)),
        None => split_part_name(name).is_some(),
    }
}

/// Directories in which the plan makes or renames something, with the names there.
fn changed_names(plan: &Plan) -> BTreeMap<(String, PathBuf), BTreeSet<String>> {
    let mut all = BTreeMap::<_, BTreeSet<String>>::new();
    let undone = plan.steps.iter().filter_map(|step| match &step.undo {
        Undo::By { action, .. } => Some(action.as_ref()),
        Undo::NotNeeded(_) | Undo::Impossible(_) => None,
    });
    let actions = plan.steps.iter().map(|step| &step.action).chain(undone);
    for resource in actions.flat_map(|action| action.operation().resources()) {
        let (Resource::Path(host, path) | Resource::BuiltPath(host, path)) = resource else { continue };
        if let (Some(dir), Some(name)) = (path.parent(), path.file_name()) {
            let names = all.entry((host.to_owned(), dir.to_owned())).or_default();
            let name = name.to_string_lossy();
            // A log that is moved in its mount point has no name of its own there.
            names.extend(name.split_once(".quorate-").map(|(of, _)| of.to_owned()));
            names.insert(name.into_owned());
        }
    }
    all
}

/// Whether a name is of this run, or a part of something that it makes.
fn is_leftover(name: &str, made: &BTreeSet<String>, run: &str) -> bool {
    let of_run = name.split_once(".quorate-").is_some_and(|(of, rest)| {
        made.contains(of) && (rest == run || rest.strip_prefix(run).is_some_and(|more| more.starts_with('.')))
    });
    of_run || split_part_name(name).is_some_and(|whole| made.contains(whole))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::model;

    #[test]
    fn markers_and_the_names_of_others_are_no_old_data() {
        let is_old = |name: &str| is_old_data(&Path::new("/data").join(name), "r1");
        for old in
            ["n1.quorate-r1", "n1.quorate-r1.given-up", "log.quorate-r1.wal", "n1.part-0123456789abcdef"]
        {
            assert!(is_old(old), "{old}");
        }
        for marker in ["begun", "finished", "rejoined", "reopened", "rolled-back", "journal"] {
            assert!(!is_old(&format!("n1.quorate-r1.{marker}")), "{marker}");
        }
        for other in ["n1", "", "n1.quorate-r10", "n1.quorate-r2", "n1.quorate-r1/member", "../n1.quorate-r1"]
        {
            assert!(!is_old(other), "{other}");
        }
        assert!(!is_old_data(Path::new("n1.quorate-r1"), "r1"));
    }

    #[test]
    fn only_what_this_run_made_is_named() {
        let plan = model::sample_plan();
        let all = changed_names(&plan);
        let names = &all[&("localhost".to_owned(), PathBuf::from("/data"))];
        let part = "0123456789abcdef";
        for ours in ["n1.quorate-r1", "n2.quorate-r1.given-up", &format!("n3.part-{part}")] {
            assert!(is_leftover(ours, names, "r1"), "{ours}");
        }
        assert!(is_leftover(&format!("n1.quorate-r1.new.part-{part}"), names, "r1"));
        let theirs = ["n1", "n1.quorate-r10", "n1.quorate-r0", "n9.quorate-r1", "n1.part-1", "n1.part"];
        for other in theirs {
            assert!(!is_leftover(other, names, "r1"), "{other}");
        }
    }
}
