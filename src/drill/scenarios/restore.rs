//! A backup of the user's own cluster gets the trial of a recovery, on the member of a lab. The file is only read.

use super::{Requirement, Scenario};
use crate::drill::backup::describe_backup;
use crate::drill::context::DrillContext;
use crate::drill::oracle::{ClientWrite, WriteOperation};
use crate::drill::report::ExpectationResult;
use crate::drill::seal_service::check_seal;
use crate::drill::vault;
use crate::drill::writer::PREFIX;
use crate::error::{ErrorChain, format_err};
use crate::facts::{FileFacts, FilesVerdict};
use crate::failure::{Failure, FailureKind};
use crate::lab::servers::ServerSearch;
use crate::lab::state::LabMember;
use crate::lab::trial::TrialEnd;
use crate::offline::{ReadOptions, SnapshotContent, read_manifest};
use crate::quote;
use crate::recover::planning::Surroundings;
use crate::recover::readiness::Obstacle;
use crate::recover::trial::{
    DrilledBackup, RestoredKeys, SecretKeys, ServedBackup, Trial, TrialLab, TrialPhase, TrialReport,
};
use crate::snapshot::{OpenError, OpenedBackup};
use crate::target::Target;
use crate::transport::Deadline;
use std::cell::Cell;
use std::path::Path;
use std::time::Duration;

const WRITE_TIMEOUT: Duration = Duration::from_secs(10);

const UNDAMAGED: &str = "the backup is undamaged";
const TAKEN: &str = "a recovery would take this backup";
const STARTS: &str = "a server starts from the backup";
const DECRYPTS: &str = "the API servers of Kubernetes have the keys that encrypt the objects of the backup";

pub(super) const SCENARIO: Scenario = Scenario {
    slug: "restore",
    about: "A backup of your own cluster is restored into a temporary one (TARGET or --snapshot). Expected: it has all \
            keys of the backup and accepts writes.",
    nodes: 1,
    needs: &[Requirement::Snapshot],
    run: Some(|drill, writes| Box::pin(run(drill, writes))),
};

async fn run(drill: &DrillContext<'_>, writes: &mut Vec<ClientWrite>) -> Result<(), ErrorChain> {
    let (request, home) = (drill.request, drill.environment.home);
    let path = request.snapshot.as_deref().ok_or_else(|| format_err!("no snapshot is given"))?;
    if let Some(rebuilt) = &request.rebuilt {
        let warnings = rebuilt.list_warnings();
        let found = if warnings.is_empty() { rebuilt.distance.clone() } else { warnings.join("; ") };
        drill.expect("the repository has every object that this moment needs", !rebuilt.is_damaged(), found);
    }
    request.objection.iter().for_each(|obstacle| drill.object(obstacle, None));
    let here = Surroundings {
        clock: Box::new(drill.environment.now),
        cwd: home.cwd.to_owned(),
        machine: String::new(),
        state_dir: Some(home.state_dir.clone()),
        etcdctl: Vec::new(),
    };
    let read = drill.timeline.time_phase("read", async { drill.read_backup(path, &here) }).await?;
    let Some((opened, backup)) = read else { return Ok(()) };
    drill.check_manifest(opened.path(), &backup.files)?;
    let lab = drill.read_lab()?;
    check_version(&backup.files, &lab.version)?;
    let sealed = vault::find_data(&backup.files);
    sealed.map_or(Ok(()), |data| check_seal(data, request.seal_service.as_ref()))?;
    let member = lab.members.first().ok_or_else(|| format_err!("the lab has no member"))?;
    let name = request.snapshot_name.clone().unwrap_or_else(|| opened.relabel_text(backup.files.path()));
    let described = describe_backup(name.clone(), opened.path(), request.rebuilt.as_ref());
    drill.results.borrow_mut().backup = Some(described.map_err(end_drill)?);

    let (target, has_login) = drill.choose_target().await;
    let situation = backup.observe(&target, request.facts.as_ref(), &here).await.map_err(end_drill)?;
    let began = drill.timeline.add_event(&format!("the restore of {name} begins"));
    drill.log(&format!("restoring {name} into {}", member.name));
    let last_end = Cell::new(began);
    let end_phase = |phase| {
        let name = match phase {
            TrialPhase::Restore => "restore",
            TrialPhase::Serve => "serve",
        };
        drill.timeline.end_phase(name, last_end.replace(drill.timeline.clock().elapsed_ms()));
        let service = request.seal_service.as_ref().filter(|_| phase == TrialPhase::Restore);
        service.map_or(Ok(()), |service| service.install(member))
    };
    let trial = Trial {
        situation: &situation,
        target: &target,
        backup_login: None,
        is_skipped: false,
        search: ServerSearch { env: home.env, cwd: home.cwd },
        quorate: &request.quorate,
        scratch: &member.data_dir.with_file_name(""),
        consent: drill.environment.consent,
        lab: Some(TrialLab {
            entry: drill.entry,
            home,
            target: &drill.target,
            program: member.spec.server_program(),
            version: &lab.version,
            has_login,
            end_phase: &end_phase,
        }),
    };
    let report = match trial.run().await {
        Err(refusal) if refusal.kind == FailureKind::Refused => {
            drill.object(&Obstacle::from_trial(refusal), Some(&opened));
            return Ok(());
        }
        report => report.map_err(end_drill)?,
    };
    let Some(served) = drill.record_trial(report, &opened) else { return Ok(()) };
    drill.expect(STARTS, true, format!("{} {} runs", lab.backend, lab.version));
    if let Some(data) = sealed {
        drill.record_keys("the restored database has exactly the entries of the backup", served.keys);
        return drill.unseal_backup(member, data, began).await;
    }
    drill.timeline.end_phase("compare", last_end.get());
    let (took, limit) = (last_end.get() - began, request.max_outage);
    drill.results.borrow_mut().times.service_ms = Some(took);
    let what = format!(
        "the restored cluster answers clients at most {} s after the restore begins",
        limit.as_secs()
    );
    drill.expect(
        &what,
        u128::from(took) <= limit.as_millis(),
        format!("after {took} ms, it {}", served.done),
    );
    // Not `check`: what it would find through the restored member list are the user's own servers.
    drill.check_position(member, &backup.files, writes).await?;
    drill.record_keys("it has exactly the keys of the backup, with the same values", served.keys);
    drill.run_verify_command().await
}

fn end_drill(failure: Failure) -> ErrorChain {
    ErrorChain::msg(failure.to_string())
}

/// Another version is no fault of the backup.
fn check_version(files: &FileFacts, server: &str) -> Result<(), ErrorChain> {
    let FileFacts::Etcd(files) = files else { return Ok(()) };
    let suited = files.database.as_ref().map(|database| database.startable_by.as_slice()).unwrap_or_default();
    let is_server = |minor: &String| server.strip_prefix(minor).is_some_and(|rest| rest.starts_with('.'));
    if suited.is_empty() || suited.iter().any(is_server) {
        return Ok(());
    }
    Err(format_err!(
        "etcd {server} cannot start from this backup: give --server-version with one of {}",
        suited.join(", ")
    ))
}

impl DrillContext<'_> {
    /// `opened` has the user's name for the unpacked file.
    fn object(&self, obstacle: &Obstacle, opened: Option<&OpenedBackup>) {
        let found = format!("{}. {}", obstacle.why, obstacle.fix);
        self.expect(TAKEN, false, opened.map(|opened| opened.relabel_text(&found)).unwrap_or(found));
    }

    /// `None` if a recovery refuses the file, which is then recorded.
    fn read_backup(
        &self,
        path: &Path,
        here: &Surroundings<'_>,
    ) -> Result<Option<(OpenedBackup, DrilledBackup)>, ErrorChain> {
        let opened = match OpenedBackup::open(path) {
            Err(damage @ OpenError::Damaged { .. }) => {
                self.expect(UNDAMAGED, false, damage.to_string());
                return Ok(None);
            }
            opened => opened?,
        };
        let refusal = match DrilledBackup::read(opened.path(), self.request.backend, here) {
            Ok(backup) => return Ok(Some((opened, backup))),
            Err(refusal) => refusal,
        };
        // A file that this user cannot read ends the drill without a result.
        if opened.read_files(ReadOptions { log_dir: None, now: (here.clock)() })?.verdict()
            == FilesVerdict::Damaged
        {
            let name = path.display().to_string();
            let shown = quote::command_line("quorate snapshot verify", &[&name]);
            self.expect(UNDAMAGED, false, format!("{name} is damaged or incomplete: see `{shown}`"));
        } else {
            self.object(&refusal.into(), Some(&opened));
        }
        Ok(None)
    }

    fn check_manifest(&self, path: &Path, files: &FileFacts) -> Result<(), ErrorChain> {
        let Some(manifest) = read_manifest(path)? else {
            self.log("the backup has no manifest: it was not saved by quorate");
            return Ok(());
        };
        let (content, read) = (&manifest.content, files.contents());
        let (keys, position) = (read.keys.unwrap_or_default(), read.end.unwrap_or_default());
        // With another digest, the backup was found to be damaged before.
        let same = content.keys == keys && content.revision.cast_unsigned() == position;
        let found = SnapshotContent {
            keys,
            raft_index: content.raft_index,
            ..SnapshotContent::new(content.backend, position)
        };
        self.expect(
            "the backup is what its manifest says: digest, keys and position",
            same,
            format!(
                "{}, taken at {}, sha256 {}",
                found.describe_position(),
                manifest.taken_at,
                content.sha256
            ),
        );
        Ok(())
    }

    /// The user's cluster, and whether it has the login of a recovery. Any other login is left out.
    async fn choose_target(&self) -> (Target, bool) {
        let unknown = Target::new(self.request.lab.clone(), self.request.backend, Vec::new());
        let Some(target) = self.request.target.clone() else { return (unknown, false) };
        let Some(facts) = &self.request.facts else {
            return (Target { members: target.members, ..unknown }, false);
        };
        if TrialLab::may_recover(&target, facts).await {
            return (target, true);
        }
        let note =
            format!("No login was tried on the backup: {} has not accepted one for a recovery.", target.name);
        self.results.borrow_mut().notes.push(note);
        (Target { auth: None, ..target }, false)
    }

    /// `None` if the server has not served.
    fn record_trial(&self, report: TrialReport, opened: &OpenedBackup) -> Option<ServedBackup> {
        report.list_obstacles().for_each(|obstacle| self.object(&obstacle, Some(opened)));
        self.results.borrow_mut().notes.extend(report.list_notes().map(|note| opened.relabel_text(&note)));
        // etcd restores and serves an encrypted object without its key, so no other step shows that the key is gone.
        match report.secrets {
            Some(SecretKeys::Present(names)) => self.expect(DECRYPTS, true, names),
            Some(SecretKeys::Missing(why)) => {
                self.expect(DECRYPTS, false, format!("{why}; save a new backup: `quorate backup`"));
            }
            Some(SecretKeys::Unread(why)) => {
                self.record_expectation(DECRYPTS, ExpectationResult::Unseen, why)
            }
            Some(SecretKeys::NoApiServer(names)) => self.log(&format!(
                "the objects of the backup need {names}; no API server is known whose keys could be compared"
            )),
            None => {}
        }
        let end = match report.served {
            Some(Ok(served)) => return Some(served),
            Some(Err(end)) => end,
            None => TrialEnd::Undecided("no server was tried".to_owned()),
        };
        match end {
            TrialEnd::Exited(why) => self.expect(STARTS, false, format!("it exits: {why}")),
            TrialEnd::Failed(why) => self.expect(STARTS, false, why),
            TrialEnd::Refused(trouble) => self.expect(TAKEN, false, format!("its server answers: {trouble}")),
            TrialEnd::Undecided(why) => self.record_expectation(STARTS, ExpectationResult::Unseen, why),
        }
        None
    }

    fn record_keys(&self, what: &str, keys: RestoredKeys) {
        match keys {
            RestoredKeys::Same(found) => self.expect(what, true, found),
            RestoredKeys::Different(found) => self.expect(what, false, found),
            RestoredKeys::Unread(why) => self.record_expectation(what, ExpectationResult::Unseen, why),
        }
    }

    /// One write for the evidence. The users and ACLs of the backup can forbid it.
    async fn check_position(
        &self,
        member: &LabMember,
        files: &FileFacts,
        writes: &mut Vec<ClientWrite>,
    ) -> Result<(), ErrorChain> {
        let mut client = self.open_client(&member.name).await?;
        let (key, change) = (format!("{PREFIX}restored"), WriteOperation::Put("1".into()));
        let began_ms = self.timeline.clock().elapsed_ms();
        let answer = client.write(&key, &change, Deadline::after(WRITE_TIMEOUT)).await;
        let ended_ms = self.timeline.clock().elapsed_ms();
        match (&answer, files.contents().end) {
            (Ok(position), Some(saved)) => {
                let found = format!("{saved} in the backup, {position} now");
                self.expect("new writes have higher positions than the backup", *position > saved, found);
            }
            (Ok(_), None) => {}
            (Err(trouble), _) => self.log(&format!("the position of a new write is not known: {trouble}")),
        }
        writes.push(ClientWrite { writer: 0, key, change, began_ms, ended_ms, outcome: answer.into() });
        Ok(())
    }
}
