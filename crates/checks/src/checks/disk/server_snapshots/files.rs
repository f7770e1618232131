//! Judges the files of a server: can it start from them, and which data would be missing?

use crate::facts::{
    StartRefusal, ZookeeperFileState, ZookeeperFiles, ZookeeperFilesKind, ZookeeperLogGap, ZookeeperMember,
    ZookeeperReplay, ZookeeperSnapshotFile,
};
use crate::finding::{Fix, Outcome, Problem, Prohibition, Severity, Tally, Value};
use crate::policy::Policy;

const COPY_DIRECTORY: Fix = Fix::changing_members(
    "Copy the directory before you start a server on it: the server skips or truncates damaged \
                         files, and that data is lost after it joins. If the other members serve, and their \
                         leader has the data that you expect, keep the copy, empty version-2 on this member and \
                         start it: it gets a snapshot from them.",
);
const USE_ANOTHER_SNAPSHOT: Fix = Fix::changing_members(
    "Use another snapshot: from this server (a restart of a healthy member writes one) or from \
                          another member's dataDir, together with its logs.",
);
const KEEP_WITH_LOG: Fix = Fix::new(
    "Keep it together with the logs of the same server: the newest log.ZXID that starts at or \
                        before the snapshot's zxid, and all later ones.",
);
const AVOID_PLAIN_COPY: Fix = Fix::changing_members(
    "Do not start a server on these files or on a plain copy of them. A running server is \
                        not affected. `quorate snapshot save` and `quorate recover` repair their copy. For a stopped \
                        server, see `quorate runbook show zookeeper-stuck-quorum`.",
);
const CORRECT_SETTINGS: Fix = Fix::new("Correct this file. The data is not the reason: keep it as it is.");
const DISABLE_DIGEST: Fix = Fix::changing_members(
    "Start servers with -Dzookeeper.digest.enabled=false, the setting that wrote this snapshot.",
);

const KEEP_REPLACED_LOG: Fix = Fix::changing_members(
    "Copy the data directory now: a purge deletes that log. If clients miss nodes, start a \
                                 standalone server on a copy that has only that log and the files before it, and read them there.",
);

pub(super) fn judge_files(files: &ZookeeperFiles, _: &Policy) -> Outcome {
    let mut tally = Tally::new();
    match files.kind {
        ZookeeperFilesKind::Log | ZookeeperFilesKind::LogDirectory => match files.damages.first() {
            None => return Outcome::NotApplicable("it is a log without a snapshot".into()),
            Some(damage) => {
                let message = "a log is damaged: {what} ({at})";
                let problem = Problem::new(Severity::Critical, message)
                    .with_remedy(COPY_DIRECTORY)
                    .with_value("what", damage.what.as_str());
                tally.add_problem(problem.with_value("at", damage.at.as_str()));
            }
        },
        ZookeeperFilesKind::Snapshot => {
            for snapshot in &files.snapshots {
                judge_single_snapshot(files, snapshot, &mut tally);
                judge_snapshot_content(files, snapshot, &mut tally);
            }
        }
        ZookeeperFilesKind::DataDirectory => match &files.start {
            Some(start) => judge_data_directory(files, start, &mut tally),
            None => return Outcome::NotApplicable("no server has used this directory yet".into()),
        },
    }
    tally.into_outcome()
}

/// Files of a running server, if they were read. The log directory is known here, so a missing log was never written.
pub(super) fn judge_server_files(member: &ZookeeperMember, policy: &Policy, tally: &mut Tally) {
    let files = member.here.known().and_then(|local| local.files.as_ref()).filter(|_| !member.not_serving);
    let Some(files) = files else { return };
    let Some(files) = tally.need("its snapshots and logs", files, Severity::Critical) else { return };
    if let Outcome::Judged { problems, .. } = judge_files(files, policy) {
        for problem in problems {
            let spoils_start =
                problem.severity == Severity::Critical || problem.remedy == Some(AVOID_PLAIN_COPY);
            tally.add_problem(problem.with_prohibitions(spoils_start.then_some(Prohibition::Restart)));
        }
    }
}

/// A snapshot without its data directory.
fn judge_single_snapshot(files: &ZookeeperFiles, snapshot: &ZookeeperSnapshotFile, tally: &mut Tally) {
    if snapshot.state != ZookeeperFileState::Whole {
        let message = "{file} cannot be loaded: {what} ({at})";
        let damage = files.damages.first();
        let problem = Problem::new(Severity::Critical, message)
            .with_remedy(USE_ANOTHER_SNAPSHOT)
            .with_value("file", snapshot.file.as_str());
        let problem = problem.with_value("what", damage.map_or("", |damage| damage.what.as_str()));
        return tally.add_problem(problem.with_value("at", damage.map_or("", |damage| damage.at.as_str())));
    }
    if let Some(ended) = snapshot.ended_at.as_ref().filter(|ended| Some(*ended) != snapshot.zxid.as_ref()) {
        let message = "{file} was written while transactions up to {ended} were applied: without the log it is not \
                    consistent";
        let problem = Problem::new(Severity::Warning, message)
            .with_remedy(KEEP_WITH_LOG)
            .with_value("file", snapshot.file.as_str());
        tally.add_problem(problem.with_value("ended", ended.as_str()));
    }
}

fn judge_data_directory(files: &ZookeeperFiles, start: &ZookeeperReplay, tally: &mut Tally) {
    let remedy = |why: &StartRefusal| if why.is_about_settings() { CORRECT_SETTINGS } else { COPY_DIRECTORY };
    for why in &start.refusals {
        let problem = Problem::new(Severity::Critical, "a server does not start with these files: {why}")
            .with_remedy(remedy(why));
        tally.add_problem(problem.with_value("why", why.to_string()));
    }
    for why in &start.version_refusals {
        let message = "servers of some versions do not start with these files: {why}";
        let problem = Problem::new(Severity::Critical, message).with_remedy(remedy(why));
        tally.add_problem(problem.with_value("why", why.to_string()));
    }
    if start.starts_empty {
        let message = "{why}: a server would start with an empty tree, without an error";
        let why = start.empty_because.as_deref().unwrap_or("there is no valid snapshot");
        let problem = Problem::new(Severity::Critical, message).with_remedy(COPY_DIRECTORY);
        tally.add_problem(problem.with_value("why", why));
    }
    for risk in start.risks.describe() {
        let problem = Problem::new(Severity::Warning, "a start with these files may go wrong: {why}");
        tally.add_problem(problem.with_remedy(AVOID_PLAIN_COPY).with_value("why", risk));
    }
    tally.add_problems(start.missing.iter().map(missing_transactions_problem));
    if let Some(log) = &start.replaced_log {
        let message = "{file} creates nodes that the tree never had: a leader has replaced this server's tree with its own";
        let problem = Problem::new(Severity::Warning, message).with_remedy(KEEP_REPLACED_LOG);
        tally.add_problem(problem.with_value("file", log.as_str()));
    }
    if let (Some(loaded), false) = (&start.snapshot, start.passed_over.is_empty()) {
        let message = "{files} cannot be loaded: a server skips them with a warning and starts from {loaded}";
        let problem = Problem::new(Severity::Warning, message).with_remedy(COPY_DIRECTORY);
        tally.add_problem(
            problem.with_value("files", start.passed_over.clone()).with_value("loaded", loaded.as_str()),
        );
    }
    if start.snapshot.is_some() && !start.log_seen {
        let missing = "the transaction log: it is not in this directory (it may be in dataLogDir)";
        tally.add_gap(missing, Severity::Critical);
    }
    judge_unneeded_files(files, start, tally);
    let loaded = files.snapshots.iter().find(|snapshot| Some(&snapshot.file) == start.snapshot.as_ref());
    if let Some(loaded) = loaded {
        judge_snapshot_content(files, loaded, tally);
        tally.add_evidence("loads", loaded.file.as_str());
        tally.add_evidence("replays", start.transactions);
        tally.add_evidence("ends_with", start.last_zxid.as_str());
    }
}

fn missing_transactions_problem(missing: &ZookeeperLogGap) -> Problem {
    let message = match (missing.within_log, &missing.next) {
        (true, _) => {
            "transactions between {after} and {next} are missing ({file}): before 3.9.4 a server starts without \
             them and logs at most a digest mismatch; from 3.9.4 on it does not start"
        }
        (false, Some(_)) => {
            "transactions between {after} and {next} are missing ({file}): a server starts without them and logs \
             at most a digest mismatch"
        }
        (false, None) => "transactions after {after} are missing ({file}): a server starts without them",
    };
    let problem = Problem::new(Severity::Critical, message)
        .with_remedy(COPY_DIRECTORY)
        .with_value("after", missing.after.as_str())
        .with_value("file", missing.file.as_str());
    match &missing.next {
        Some(next) => problem.with_value("next", next.as_str()),
        None => problem,
    }
}

/// Damaged files that are not needed for a start.
fn judge_unneeded_files(files: &ZookeeperFiles, start: &ZookeeperReplay, tally: &mut Tally) {
    let snapshots = files.snapshots.iter().map(|snapshot| (snapshot.state, &snapshot.file));
    let logs = files.logs.iter().map(|log| (log.state, &log.file));
    let damaged = snapshots.chain(logs).filter(|(state, _)| *state == ZookeeperFileState::Damaged);
    let unneeded: Vec<String> =
        damaged.map(|(_, file)| file).filter(|file| !is_reported(start, file)).cloned().collect();
    if !unneeded.is_empty() {
        let message = "{files} are damaged; a start from the newest snapshot does not need them, but a start from an \
                       older one does";
        let problem = Problem::new(Severity::Warning, message).with_remedy(COPY_DIRECTORY);
        tally.add_problem(problem.with_value("files", Value::List(unneeded)));
    }
}

/// Whether another problem names this file.
fn is_reported(start: &ZookeeperReplay, file: &str) -> bool {
    start.snapshot.is_none()
        || start.passed_over.iter().any(|other| other == file)
        || start.missing.iter().any(|missing| missing.file == file)
        || start.refusals.iter().chain(&start.version_refusals).any(|why| why.at == file)
}

/// Faults in the content of a complete snapshot.
fn judge_snapshot_content(files: &ZookeeperFiles, snapshot: &ZookeeperSnapshotFile, tally: &mut Tally) {
    if snapshot.digest_matches == Some(false) {
        let message =
            "the digest in {file} does not match its nodes: the server's tree differed from its transactions";
        tally.add_problem(
            Problem::new(Severity::Warning, message)
                .with_remedy(COPY_DIRECTORY)
                .with_value("file", snapshot.file.as_str()),
        );
    }
    if (snapshot.has_digest, snapshot.has_last_zxid) == (Some(false), Some(true)) {
        let message = "{file} has a last zxid but no digest: a server with the default digest.enabled=true cannot load it";
        tally.add_problem(
            Problem::new(Severity::Warning, message)
                .with_remedy(DISABLE_DIGEST)
                .with_value("file", snapshot.file.as_str()),
        );
    }
    let without = files.tree.as_ref().map_or(0, |tree| tree.nodes_without_acl);
    if without > 0 && files.start.as_ref().is_none_or(|start| start.risks.missing_acls == 0) {
        let message = "{file} does not contain the ACL of {nodes} of its nodes: without a log that has it, clients cannot \
                    use them";
        let problem = Problem::new(Severity::Warning, message)
            .with_remedy(USE_ANOTHER_SNAPSHOT)
            .with_value("nodes", without);
        tally.add_problem(problem.with_value("file", snapshot.file.as_str()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::{ZookeeperLogFile, ZookeeperTree};

    fn undamaged_files() -> ZookeeperFiles {
        let snapshot = |file: &str| ZookeeperSnapshotFile {
            file: file.to_owned(),
            zxid: Some("0x5".to_owned()),
            state: ZookeeperFileState::Whole,
            has_digest: Some(true),
            has_last_zxid: Some(true),
            ended_at: Some("0x5".to_owned()),
            digest_matches: Some(true),
            ..ZookeeperSnapshotFile::default()
        };
        let start = ZookeeperReplay {
            snapshot: Some("snapshot.5".to_owned()),
            first_log: Some("log.1".to_owned()),
            log_seen: true,
            ..ZookeeperReplay::default()
        };
        let log = ZookeeperLogFile { file: "log.1".to_owned(), ..ZookeeperLogFile::default() };
        ZookeeperFiles {
            snapshots: vec![snapshot("snapshot.5"), snapshot("snapshot.0")],
            logs: vec![log],
            start: Some(start),
            tree: Some(ZookeeperTree::default()),
            ..ZookeeperFiles::default()
        }
    }

    fn severities_after(change: impl Fn(&mut ZookeeperFiles, &mut ZookeeperReplay)) -> Vec<Severity> {
        let mut files = undamaged_files();
        let mut start = files.start.take().expect("made above");
        change(&mut files, &mut start);
        files.start = Some(start);
        severities(&files)
    }

    fn severities(files: &ZookeeperFiles) -> Vec<Severity> {
        match judge_files(files, &Policy::default()) {
            Outcome::Judged { problems, gaps } => problems
                .iter()
                .map(|problem| problem.severity)
                .chain(gaps.iter().map(|gap| gap.at_worst))
                .collect(),
            _ => Vec::new(),
        }
    }

    #[test]
    fn problems_of_a_start_from_a_directory() {
        assert_eq!(severities_after(|_, _| {}), []);
        let critical = [Severity::Critical];
        assert_eq!(
            severities_after(|_, start| start.refusals.push(StartRefusal::new("acceptedEpoch", "older"))),
            critical
        );
        let missing = ZookeeperLogGap {
            after: "0x5".into(),
            next: Some("0x9".into()),
            file: "log.9".into(),
            within_log: true,
        };
        assert_eq!(severities_after(|_, start| start.starts_empty = true), critical);
        assert_eq!(
            severities_after(|_, start| start.version_refusals.push(StartRefusal::new("log.9", "empty"))),
            critical
        );
        assert_eq!(severities_after(|_, start| start.missing.push(missing.clone())), critical);
        assert_eq!(severities_after(|_, start| start.log_seen = false), critical);
        let warning = [Severity::Warning];
        assert_eq!(severities_after(|_, start| start.passed_over.push("snapshot.9".into())), warning);
        assert_eq!(
            severities_after(|files, _| files.snapshots[1].state = ZookeeperFileState::Damaged),
            warning
        );
        assert_eq!(severities_after(|files, _| files.logs[0].state = ZookeeperFileState::Damaged), warning);
        assert_eq!(severities_after(|files, _| files.snapshots[0].digest_matches = Some(false)), warning);
        assert_eq!(severities_after(|files, _| files.snapshots[0].has_digest = Some(false)), warning);
        assert_eq!(severities_after(|files, _| files.snapshots[1].has_digest = Some(false)), []);
        assert_eq!(severities_after(|_, start| start.risks.missing_acls = 1), warning);
        assert_eq!(severities_after(|_, start| start.risks.recreated_parents = 1), warning);
        let tree = ZookeeperTree { nodes_without_acl: 2, ..ZookeeperTree::default() };
        assert_eq!(severities_after(|files, _| files.tree = Some(tree.clone())), warning);
    }

    #[test]
    fn a_log_without_a_snapshot() {
        let mut files = ZookeeperFiles { kind: ZookeeperFilesKind::Log, ..ZookeeperFiles::default() };
        assert!(matches!(judge_files(&files, &Policy::default()), Outcome::NotApplicable(_)));
        files
            .damages
            .push(crate::facts::StoredDamage { at: "log.1, offset 16".into(), what: "wrong".into() });
        assert_eq!(severities(&files), [Severity::Critical]);
    }

    #[test]
    fn a_snapshot_without_its_directory() {
        let mut files = undamaged_files();
        files.kind = ZookeeperFilesKind::Snapshot;
        files.start = None;
        files.snapshots.truncate(1);
        assert_eq!(severities(&files), []);
        files.snapshots[0].ended_at = Some("0x7".to_owned());
        assert_eq!(severities(&files), [Severity::Warning]);
        files.snapshots[0].state = ZookeeperFileState::Damaged;
        assert_eq!(severities(&files), [Severity::Critical]);
    }
}
