//! `quorate check --snapshot`: the checks that a snapshot or a data directory can answer.

use crate::advice::{QuorateCommand, advice};
use crate::checks::{self, Selection};
use crate::cli::inspect::read_all_files;
use crate::config::Config;
use crate::facts::{Facts, FileFacts, FilesVerdict};
use crate::failure::Failure;
use crate::report::JudgedCluster;
use crate::report::waivers::note_expired_waivers;
use crate::snapshot::OpenedBackup;
use std::path::Path;

pub(super) fn check_file(
    backup: &OpenedBackup,
    log_dir: Option<&Path>,
    config: &Config,
    selection: &Selection,
    now: jiff::Timestamp,
) -> Result<JudgedCluster, Failure> {
    let files = read_all_files(backup, log_dir, now)?;
    let usable = match &files {
        FileFacts::Etcd(files) => files.verdict() != FilesVerdict::Damaged && files.has_readable_database(),
        // A data directory has several snapshots: damage to the newest one is a finding.
        FileFacts::Zookeeper(_) => true,
        _ => files.verdict() != FilesVerdict::Damaged,
    };
    if !usable {
        let name = backup.name();
        let details = QuorateCommand::new("inspect").operand(&name);
        return Err(Failure::failed(format!("{name} is damaged or incomplete, and cannot be checked"))
            .hint(advice!("see details with {details}", details)));
    }
    let facts = Facts::from_files(&files, now);
    let mut findings =
        checks::evaluate_file_checks(&files, &facts, &config.policy, &config.waivers, selection);
    note_expired_waivers(&mut findings, &facts, &config.waivers);
    Ok(JudgedCluster { facts, findings, declared_at: None })
}
