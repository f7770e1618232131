//! Files beside the data directories that say how far a run has come, for another machine and for a lost journal.

use super::earlier_runs::{MARKER_FORMAT, StartMarker};
use super::situation::Situation;
use crate::plan::run_files::{BEGUN, FINISHED, REJOINED, REOPENED, ROLLED_BACK, run_path};
use crate::plan::{AnyCondition, Phase, StepList, Undo, WriteFile};
use crate::site::Site;
use crate::site::steps::{path_absent, path_exists};
use std::path::{Path, PathBuf};

/// The ids are equal if the recovery keeps the cluster.
#[derive(Clone, Copy)]
pub(super) struct RecoveryClusterIds<'a> {
    pub(super) old: &'a str,
    pub(super) new: &'a str,
}

/// The mark is written before anything is stopped. Of two runs that begin at the same time, each looks for the other after it has
/// written its own mark.
pub(super) fn add_begun_mark(
    steps: &mut StepList,
    site: &Site,
    name: &str,
    situation: &Situation,
    cluster_ids: RecoveryClusterIds<'_>,
    pre: Vec<AnyCondition>,
) {
    let mark = StartMarker {
        run: situation.run_id.clone(),
        cluster_id: cluster_ids.old.to_owned(),
        new_cluster_id: cluster_ids.new.to_owned(),
        machine: situation.machine.clone(),
        journal: situation.run_dir.clone(),
    };
    let text = serde_json::to_string(&MARKER_FORMAT.add_version(&mark)).unwrap_or_default();
    let path = mark_path(site, &mark.run, BEGUN);
    let over = mark_path(site, &mark.run, ROLLED_BACK);
    let write = write_mark(site, &path, text);
    steps.add(&format!("mark-{name}"), Phase::Triage, &site.host, write, |step| {
        step.what = format!("Write {}", path.display());
        step.why =
            "It shows operators on other machines that a recovery is running, and where its journal is."
                .into();
        step.pre = pre;
        step.effect = vec![path_exists(&site.host, &path)];
        let mark_over = write_mark(site, &over, String::new());
        step.undo = Undo::by(mark_over, Vec::new(), path_exists(&site.host, &over));
    });
}

#[derive(Clone, Copy)]
struct EndMark<'a> {
    run: &'a str,
    /// `FINISHED` or `REJOINED`.
    suffix: &'a str,
}

pub(super) fn add_finished_mark(steps: &mut StepList, site: &Site, name: &str, run: &str) {
    let why = "Other recoveries, from any machine, see that this one is finished.";
    add_end_mark(
        steps,
        site,
        &format!("mark-{name}-finished"),
        Phase::Finish,
        EndMark { run, suffix: FINISHED },
        why,
    );
}

/// The old data of a member that has joined is not needed by this run any more.
pub(super) fn add_rejoined_mark(steps: &mut StepList, site: &Site, name: &str, run: &str, phase: Phase) {
    let why = "It marks the old data as that of a finished recovery.";
    add_end_mark(
        steps,
        site,
        &format!("mark-{name}-rejoined"),
        phase,
        EndMark { run, suffix: REJOINED },
        why,
    );
}

fn add_end_mark(
    steps: &mut StepList,
    site: &Site,
    slug: &str,
    phase: Phase,
    EndMark { run, suffix }: EndMark<'_>,
    why: &str,
) {
    let path = mark_path(site, run, suffix);
    let reopened = mark_path(site, run, REOPENED);
    steps.add(slug, phase, &site.host, write_mark(site, &path, String::new()), |step| {
        step.what = format!("Write {}", path.display());
        step.why = why.into();
        step.effect = vec![path_exists(&site.host, &path)];
        let reopen = site.rename(&path, &reopened);
        step.undo = Undo::by(reopen, Vec::new(), path_absent(&site.host, &path));
    });
}

fn mark_path(site: &Site, run: &str, suffix: &str) -> PathBuf {
    run_path(&site.data_part(), run, suffix)
}

fn write_mark(site: &Site, path: &Path, text: String) -> WriteFile {
    WriteFile { host: site.host.clone(), path: path.to_owned(), text, mode: 0o600, owner: None }
}
