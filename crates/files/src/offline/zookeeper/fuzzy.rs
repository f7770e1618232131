//! Compares a fuzzy snapshot with its logs: would a server replay them wrongly?

use super::FileReader;
use super::layout::ZookeeperLayout;
use super::replay::first_opened_log;
use super::snapshots::{LoadedSnapshot, detect_compression};
use crate::error::{ErrorChain, ErrorContext};
use crate::facts::ZookeeperReplayRisks;
use crate::files::FileSource;
use crate::format::zookeeper::{FuzzySnapshot, Zxid};
use std::path::{Path, PathBuf};

/// `logs` are oldest first.
pub fn find_replay_risks(
    snapshot: &Path,
    zxid: Zxid,
    logs: &[PathBuf],
) -> Result<(FuzzySnapshot, ZookeeperReplayRisks), ErrorChain> {
    let open = |path: &Path| FileSource::open(path).with_context(|| path.display().to_string());
    let read = FuzzySnapshot::read(&open(snapshot)?, detect_compression(snapshot), zxid);
    let mut fuzzy = read?;
    for log in logs {
        fuzzy.search_log(&open(log)?).with_context(|| log.display().to_string())?;
    }
    let risks = fuzzy.count_risks()?;
    Ok((fuzzy, risks))
}

pub(super) fn report_replay_risks(
    layout: &ZookeeperLayout,
    loaded: &LoadedSnapshot,
    reading: &mut FileReader,
) {
    let Some(start) = reading.facts.start.as_mut().filter(|_| loaded.needs_log_search) else { return };
    let replayed = &layout.logs[first_opened_log(&layout.logs, loaded.zxid)..];
    let logs: Vec<PathBuf> = replayed.iter().map(|(_, path)| path.clone()).collect();
    start.risks = match find_replay_risks(&loaded.path, loaded.zxid, &logs) {
        Ok((_, risks)) => risks,
        Err(why) => {
            ZookeeperReplayRisks { unknown: Some(why.to_string()), ..ZookeeperReplayRisks::default() }
        }
    };
    reading.facts.notes.extend(start.risks.describe());
    if reading.facts.is_repairable() {
        reading.add_note("`quorate snapshot save` and `quorate recover` repair their copy of the snapshot");
    }
}
