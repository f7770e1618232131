//! What the trials of all systems do with their server.

use super::{RestoredKeys, Trial, TrialFiles, TrialPhase, TrialReport};
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::host::HostSpec;
use crate::lab::trial::{TrialEnd, TrialRequest, TrialServer};
use crate::lab::{LabControl, find_server};
use crate::private;
use crate::snapshot::check_free_space;
use crate::transport::Deadline;
use crate::value::format_bytes;
use crate::value::minor_version;
use std::path::PathBuf;
use std::time::Duration;

pub(super) const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
pub(super) const TRIAL_KEY: &str = "quorate.trial";

const USE_ANOTHER: &str = "Use another backup.";

const START_TIMEOUT: Duration = Duration::from_secs(60);
/// A slow disk: a server gets one more second for so many bytes.
const LOADED_BYTES_PER_SECOND: u64 = 10 << 20;
/// Extra space for the logs that a server allocates ahead.
const MARGIN_BYTES: u64 = 256 << 20;

pub(super) struct TrialProgram {
    /// etcd's restore tool, if a member's host has told where it is.
    pub(super) tool: Option<PathBuf>,
    pub(super) path: PathBuf,
    pub(super) version: String,
    /// Whether the cluster is known to have the same minor version. Only then does a failure prove something.
    is_same: bool,
}

/// What a server has done with the backup.
#[derive(Debug)]
pub struct ServedBackup {
    /// A phrase of which the server is the subject.
    pub done: String,
    pub keys: RestoredKeys,
}

#[derive(Default)]
pub(super) struct ServerSettings<'a> {
    pub(super) arguments: &'a [String],
    pub(super) client_name: &'a str,
    pub(super) server_names: &'a [&'a str],
}

pub(super) fn limit_for(bytes: u64) -> Deadline {
    Deadline::after(START_TIMEOUT + Duration::from_secs(bytes / LOADED_BYTES_PER_SECOND))
}

pub(super) fn undecided(error: impl std::fmt::Display) -> TrialEnd {
    TrialEnd::Undecided(error.to_string())
}

impl Trial<'_> {
    /// The program of the lab, else that of a member on this machine, else an installed one of the cluster's version.
    fn find_program(&self, files: &TrialFiles, bytes: u64) -> Result<TrialProgram, TrialEnd> {
        let needed = bytes.saturating_mul(2).saturating_add(MARGIN_BYTES);
        check_free_space(files.dir.path(), needed).map_err(|_| {
            undecided(format!("{} has less than {} free", self.scratch.display(), format_bytes(needed)))
        })?;
        if let Some(lab) = &self.lab {
            let (path, version) = (lab.program.to_owned(), lab.version.to_owned());
            return Ok(TrialProgram { path, version, is_same: true, tool: None });
        }
        let sites = || self.situation.sites.values();
        let mut local = sites().filter(|site| site.spec == HostSpec::Local);
        if let Some(((path, version), site)) =
            local.find_map(|site| Some((site.program.known()?.clone(), site)))
        {
            let tool = site.etcd.tool.known().map(|(tool, _)| tool.clone());
            return Ok(TrialProgram { path, version, is_same: true, tool });
        }
        let reported = self.situation.facts.common.members.iter().filter_map(|member| member.version.known());
        let wanted = sites().filter_map(|site| Some(&site.program.known()?.1)).chain(reported).next();
        let program = find_server(self.target.backend).program();
        let installed = self.search.list_candidates(program).into_iter().filter_map(|found| {
            let version = found.version.ok()?;
            let is_same = wanted.is_some_and(|wanted| minor_version(wanted) == minor_version(&version));
            let is_usable = match self.target.backend {
                // One version does not start on the data of most others.
                BackendKind::Etcd => is_same,
                BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => {
                    is_same || wanted.is_none()
                }
            };
            is_usable.then_some(TrialProgram { path: found.path, version, is_same, tool: None })
        });
        installed.min_by_key(|found| Some(&found.version) != wanted).ok_or_else(|| {
            let version = wanted.map_or_else(String::new, |version| format!(" {version}"));
            undecided(format!("{}{version} is not installed on this machine", program.server))
        })
    }

    /// `name` is that of its directory.
    pub(super) fn prepare_server(
        &self,
        files: &TrialFiles,
        name: &str,
        program: &TrialProgram,
        settings: &ServerSettings<'_>,
    ) -> Result<TrialServer<'_>, TrialEnd> {
        let dir = files.dir.path().join(name);
        private::create_private_dir(&dir)?;
        let request = TrialRequest {
            backend: self.target.backend,
            program: &program.path,
            version: &program.version,
            arguments: settings.arguments,
            client_name: settings.client_name,
            server_names: settings.server_names,
            dir: &dir,
            search: &self.search,
            quorate: self.quorate,
            now: self.situation.now,
        };
        let Some(lab) = &self.lab else { return TrialServer::prepare(&request) };
        TrialServer::take_from_lab(LabControl::lock(lab.entry, lab.home)?, lab.target.clone(), &request)
    }

    pub(super) fn end_phase(&self, phase: TrialPhase) -> Result<(), TrialEnd> {
        Ok(self.lab.as_ref().map_or(Ok(()), |lab| (lab.end_phase)(phase))?)
    }

    /// An exit or a timeout is the fault of the backup only if the same server serves without it. A lab has done that.
    pub(super) async fn confirm_exit<T>(
        &self,
        ended: Result<T, TrialEnd>,
        serve_empty: impl AsyncFn() -> Result<(), TrialEnd>,
    ) -> Result<T, TrialEnd> {
        match ended {
            Err(TrialEnd::Exited(why) | TrialEnd::Failed(why))
                if self.lab.is_none() && serve_empty().await.is_err() =>
            {
                Err(describe_unusable(&why))
            }
            ended => ended,
        }
    }

    /// `serve` may end with `Exited` only if its server is known to serve without the backup. `from_file` is what was proven
    /// without a server.
    pub(super) async fn try_server(
        &self,
        files: &TrialFiles,
        bytes: u64,
        from_file: &str,
        report: &mut TrialReport,
        serve: impl AsyncFnOnce(&TrialProgram) -> Result<ServedBackup, TrialEnd>,
    ) -> Result<(), Failure> {
        let (server, is_same, ended) = match self.find_program(files, bytes) {
            Ok(program) => {
                let server = format!("{} {}", self.target.backend.name(), program.version);
                (server, program.is_same, serve(&program).await)
            }
            Err(end) => (String::new(), false, Err(end)),
        };
        if self.lab.is_some() {
            report.served = Some(ended);
            return Ok(());
        }
        let failed = match ended {
            Ok(ServedBackup { keys: RestoredKeys::Different(how), .. }) => {
                format!("in a sandbox, {server} has other keys than the backup ({how})")
            }
            Ok(ServedBackup { done, .. }) => {
                report
                    .notes
                    .push(format!("Tried in a sandbox: {server} starts from the backup, and {done}."));
                return Ok(());
            }
            Err(TrialEnd::Undecided(why)) => {
                report.notes.push(format!(
                    "Checked only in the file: {from_file}. No server was tried, because {why}."
                ));
                return Ok(());
            }
            // This machine can be the cause.
            Err(TrialEnd::Failed(why)) => {
                report.notes.push(format!("Checked only in the file: {from_file}."));
                report.doubt_backup(format!("its trial with {server} has failed ({why})"), USE_ANOTHER);
                return Ok(());
            }
            Err(TrialEnd::Exited(why)) => format!("in a sandbox, {server} exits on it ({why})"),
            Err(TrialEnd::Refused(trouble)) => format!("in a sandbox, {server} answers: {trouble}"),
        };
        if is_same {
            return Err(self
                .refuse(&failed)
                .hint("correct that, or use another backup")
                .hint("if the members have settings with which it does serve, add --skip-trial"));
        }
        report.doubt_backup(format!("{failed}; the version of the members is not known"), USE_ANOTHER);
        Ok(())
    }
}

pub(super) fn describe_unusable(why: &str) -> TrialEnd {
    undecided(format!("the server does not start in a sandbox, even without data ({why})"))
}
