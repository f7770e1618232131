//! What a run leaves on its hosts: old directories under their other names, copies, and parts of what was never
//! finished because a process was killed. It is looked for, not remembered: a kill leaves no record.

use super::driver::{LiveDriver, QUERY_TIMEOUT, error_text};
use super::journal::Leftover;
use super::operation::{Resource, split_part_name};
use super::{Plan, Undo};
use crate::host::HostError;
use crate::transport::Deadline;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

impl LiveDriver {
    /// Everything of this run that is beside what it touched; of a host that cannot be looked at, why.
    pub async fn find_leftovers(&self, plan: &Plan) -> (Vec<Leftover>, Vec<String>) {
        let mut left = Vec::new();
        let mut unseen = Vec::new();
        for ((host, dir), names) in changed_names(plan) {
            let listed = match self.find_host(&host) {
                Ok(host) => match host.list_dir(&dir, Deadline::after(QUERY_TIMEOUT)).await {
                    Err(HostError::NotFound(_)) => Ok(Vec::new()),
                    listed => listed.map_err(error_text),
                },
                Err(why) => Err(why),
            };
            match listed {
                Ok(found) => left.extend(
                    found
                        .iter()
                        .filter_map(|name| name.to_str())
                        .filter(|name| is_leftover(name, &names, &plan.run_id))
                        .map(|name| Leftover { host: host.clone(), path: dir.join(name) }),
                ),
                Err(why) => unseen.push(why),
            }
        }
        (left, unseen)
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
