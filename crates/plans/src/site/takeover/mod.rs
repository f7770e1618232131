//! Makes a run of this machine from the copy of a journal. The copy lies where the user of a server may write, so it brings only the
//! order of the steps and their numbers. Services and programs are this machine's own; hosts, paths and addresses must be among those
//! that its config file and its discovery give.

mod write;
mod fields;
mod steps;
mod surroundings;

pub use surroundings::OwnCluster;
pub use write::write_adopted_run;

use crate::error::{ErrorChain, bail};
use crate::plan::journal::{self, JournalLine, JournalRecord, StepProgress};
use crate::plan::shared::{StoredRun, is_record, visit_fields};
use crate::plan::{AnyOperation, LOCAL_HOST, Plan, Step};
use serde::Serialize;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use steps::{StepTranslation, TakeoverDirs};

/// The subdirectory of a run in which a step looks for something that only the earlier machine had.
const MISSING_DIR: &str = "missing";

/// In place of the name of a file there: what no file can make up for.
const UNKNOWN_PEER: &str = "a known peer address";
const LOST_SETTINGS: &str = "the text of a configuration file";

/// Whether the operator can bring what [`find_missing_input`] has found.
pub fn is_missing_file(path: &Path) -> bool {
    !path.ends_with(UNKNOWN_PEER) && !path.ends_with(LOST_SETTINGS)
}

/// A run as this machine can carry it out.
#[derive(Debug)]
pub struct AdoptedRun {
    pub plan: Plan,
    /// The journal lines after the plan.
    pub lines: Vec<JournalLine>,
    /// What steps have made on the earlier machine, and the later ones look for.
    pub dirs: Vec<PathBuf>,
    pub records: BTreeMap<PathBuf, Value>,
}

/// `exists` is asked about paths in `run_dir`. The error is a phrase.
pub fn adopt_run(
    stored: &StoredRun,
    plan: Plan,
    own: &OwnCluster,
    run_dir: &Path,
    exists: impl Fn(&Path) -> bool,
) -> Result<AdoptedRun, ErrorChain> {
    let entry = &stored.entry;
    if plan.backend != own.backend.name() {
        bail!("it is a run of {}", plan.backend);
    }
    let hosts = own.match_hosts(&plan)?;
    let translation =
        StepTranslation::new(own, &hosts, TakeoverDirs { their_dir: &entry.run_dir, run_dir }, &plan);
    let steps = plan.steps.iter().map(|step| translation.translate(step)).collect::<Result<_, _>>()?;
    let mut plan = Plan {
        cluster: own.name.clone(),
        steps,
        hosts: own.list_hosts(),
        notes: plan.copy_known_advice(),
        ..plan
    };
    for member in &mut plan.members {
        member.host = member.host.take().and_then(|host| hosts.get(&host).cloned());
        member.urls.retain(|url| own.knows_address(url));
        member.add = None;
    }
    let records = entry.files.iter().filter(|(path, _)| is_record(path));
    let records: BTreeMap<PathBuf, Value> =
        records.map(|(path, value)| (run_dir.join(path), value.clone())).collect();
    let mut lines = entry.list_lines();
    let is_made_dir = |step: &Step| match &step.action {
        AnyOperation::MakeDir(make) if make.host == LOCAL_HOST && make.path.starts_with(run_dir) => {
            (journal::step_progress(&lines, &step.id) == StepProgress::Done).then(|| make.path.clone())
        }
        _ => None,
    };
    let dirs: Vec<PathBuf> = plan.steps.iter().filter_map(is_made_dir).collect();
    let is_lost = |path: &Path| {
        path.starts_with(run_dir)
            && !records.contains_key(path)
            && !dirs.iter().any(|dir| dir == path)
            && !exists(path)
    };
    forget_lost_data(&mut plan, &mut lines, is_lost);
    Ok(AdoptedRun { plan: plan.with_hash(), lines, dirs, records })
}

/// Snapshots and copies stay on the earlier machine. A step that has made one is taken again if a later step needs it. Otherwise it
/// counts as done without it.
fn forget_lost_data(plan: &mut Plan, lines: &mut Vec<JournalLine>, is_lost: impl Fn(&Path) -> bool) {
    let mut needed = BTreeSet::<PathBuf>::new();
    for step in plan.steps.iter_mut().rev() {
        let progress = journal::step_progress(lines, &step.id);
        // The earlier machine has checked them, and the step may have stopped the server from which the data came.
        if matches!(progress, StepProgress::InDoubt | StepProgress::Failed) {
            let compares_lost_data =
                |path: &PathBuf| is_lost(path) && path.extension().is_some_and(|end| end == "db");
            step.pre.retain(|condition| !list_paths(condition).iter().any(compares_lost_data));
        }
        if progress == StepProgress::Done {
            let lost: Vec<PathBuf> =
                list_paths(&step.effect).into_iter().filter(|path| is_lost(path)).collect();
            let is_needed = lost
                .iter()
                .any(|lost| needed.iter().any(|path| path.starts_with(lost) || lost.starts_with(path)));
            if !is_needed {
                step.effect.retain(|effect| !list_paths(effect).iter().any(|path| is_lost(path)));
                continue;
            }
            lines.retain(|line| {
                !matches!(&line.record, JournalRecord::Started { step: id } | JournalRecord::Done { step: id, .. } if *id == step.id)
            });
        }
        let has_data = |path: &PathBuf| is_lost(path) && path.extension().is_none_or(|end| end != "json");
        needed.extend(list_paths(&(&step.action, &step.pre)).into_iter().filter(has_data));
    }
}

fn list_paths(part: &impl Serialize) -> Vec<PathBuf> {
    let mut paths = Vec::new();
    visit_fields(&mut serde_json::to_value(part).unwrap_or_default(), &mut |name, value| {
        if fields::classify_field(name) == Some(fields::FieldKind::Path) {
            let texts = value.as_array().map_or(std::slice::from_ref(&*value), Vec::as_slice);
            paths.extend(texts.iter().filter_map(Value::as_str).map(PathBuf::from));
        }
        name != "free-space" && name != "hold"
    });
    paths
}

/// A step that is still to be taken, and the path at which it looks for something that only the earlier machine had.
pub fn find_missing_input<'a>(
    plan: &'a Plan,
    lines: &[JournalLine],
    run_dir: &Path,
    exists: impl Fn(&Path) -> bool,
) -> Option<(&'a Step, PathBuf)> {
    let missing = run_dir.join(MISSING_DIR);
    let open = plan.steps.iter().filter(|step| journal::step_progress(lines, &step.id) != StepProgress::Done);
    open.flat_map(|step| list_paths(&(&step.action, &step.pre)).into_iter().map(move |path| (step, path)))
        .find(|(_, path)| path.starts_with(&missing) && !exists(path))
}
