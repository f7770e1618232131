//! Static pods: the kubelet runs every pod that has a manifest in the directory it watches, and stops it when the manifest
//! is gone. It does not stop it if it has not reached the API server since its own start: after a reboot of the machine,
//! etcd must serve first. It does not start the pod again either, so quorate ends the process.
//!
//! `/etc/kubernetes/manifests/x.yaml` is held as `/etc/kubernetes/quorate-moved/x.yaml`, because the kubelet would still use a
//! renamed manifest in the same directory.

mod api_server;
mod encryption;
mod boot_link;
mod history;
mod manifest;

use super::systemd::{Unit, is_unit_about_to_start};
use super::{
    Declared, HoldResult, Launch, Manager, POLL, RunStatus, Service, ServiceError, ServiceHistory,
    ServiceNeed, ServiceState, ServiceVerb, to_argv, to_words,
};
use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::diagnostic;
use crate::error::{ErrorChain, ErrorContext, format_err};
use crate::facts::{BootSetting, BootStart};
use crate::host::cgroup::ProcessOrigin;
use crate::host::launch::manifest::parse_manifest;
use crate::host::trusted::ServerData;
use crate::host::{Host, HostError, HostOperation, Signal};
use api_server::end_waiting_api_server;
pub use api_server::{ApiServerState, ask_api_server, end_back_off, find_etcd_client_certificate};
use async_trait::async_trait;
use boot_link::{BootLink, ManifestPaths};
pub use encryption::{EncryptionConfig, EncryptionConfigError, MANIFESTS_DIR, read_encryption_config};
use manifest::check_manifest;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Directory for moved manifests, next to the watched one: on the same file system, and not watched.
const MOVED_DIR: &str = "quorate-moved";

/// After this time, the kubelet knows that a manifest is gone: it also lists the directory every 20 s (`fileCheckFrequency`).
/// If the process ended before, it would start another one.
const NOTICE_TIME: Duration = Duration::from_secs(25);

/// How long a process may take to end, as in `terminationGracePeriodSeconds`.
const GRACE_TIME: Duration = Duration::from_secs(30);

/// The kubelet reads its manifests every 20 s.
const USUAL_START_TIME: Duration = Duration::from_secs(20);

/// Before the kubelet starts a container that has ended several times, it waits up to 5 min (`CrashLoopBackOff`).
const LONGEST_START_TIME: Duration = Duration::from_secs(300);

/// Sends TERM to the processes that have one of the given files open, and succeeds if there is none. It needs only a shell: many
/// nodes have no `fuser`.
const END_USERS: &str = r#"for f; do for o in /proc/[0-9]*/fd/*; do [ ! "$o" -ef "$f" ] || { p=${o#/proc/}; kill "${p%%/*}"; }; done; done"#;

/// The unit that starts static pods.
const KUBELET: &str = "kubelet";

/// Bytes of a manifest: it has a few thousand.
const MANIFEST_LIMIT: u64 = 1 << 20;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline)]
pub struct Manifest(pub PathBuf);

impl Declared for Manifest {
    const KEYS: &[(&str, &str)] = &[("static_pod", "Manifest of its static pod")];

    fn from_values(value: impl Fn(&str) -> String) -> Manifest {
        Manifest(value("static_pod").into())
    }

    fn values(&self) -> Vec<String> {
        vec![self.0.display().to_string()]
    }
}

#[async_trait]
impl Manager for Manifest {
    fn describe(&self) -> String {
        format!("the static pod {}", self.0.display())
    }

    fn list_needs(&self) -> Vec<ServiceNeed> {
        let watched = parent_dir(&self.0);
        let dirs = [watched, parent_dir(watched)].map(|dir| ServiceNeed::WritableDir(dir.to_owned()));
        std::iter::once(ServiceNeed::Root).chain(dirs).collect()
    }

    fn describe_with(&self, _: &Path) -> String {
        format!("the pod of {}", self.0.display())
    }

    async fn status(
        &self,
        service: &Service<'_>,
        no_process: bool,
        deadline: Deadline,
    ) -> Result<RunStatus, ServiceError> {
        let manifest = self.0.as_path();

        Ok(match (is_manifest_in_place(service, manifest, deadline).await?, no_process) {
            (true, true) if is_kubelet_stopped(service, deadline).await? => RunStatus::Stopped,
            (true, true) => RunStatus::Starting,
            (true, false) => RunStatus::Unknown("its manifest is in place".into()),
            (false, true) => RunStatus::Stopped,
            (false, false) => {
                RunStatus::Unknown("its manifest is moved away, but its processes are unknown".into())
            }
        })
    }

    async fn read_state(
        &self,
        service: &Service<'_>,
        deadline: Deadline,
    ) -> Result<ServiceState, ServiceError> {
        let manifest = self.0.as_path();

        let in_place = is_manifest_in_place(service, manifest, deadline).await?
            && boot_link::find(service, manifest, deadline).await?.is_none();
        if in_place {
            check_manifest(service, manifest, deadline).await?;
            if is_kubelet_stopped(service, deadline).await? {
                return Ok(ServiceState::WithoutKubelet);
            }
        }
        Ok(ServiceState::Manifest { in_place })
    }

    /// The kubelet takes some seconds to start the pod.
    async fn start(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        deadline: Deadline,
    ) -> Result<(), ServiceError> {
        let manifest = self.0.as_path();

        self.release(service, consent, deadline).await?;
        let_kubelet_start(service, consent, manifest, deadline).await
    }

    async fn start_until_reboot(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        deadline: Deadline,
    ) -> Result<(), ServiceError> {
        let moved = require_moved_path(service, &self.0)?;
        boot_link::create(service, consent, ManifestPaths { manifest: &self.0, moved: &moved }, deadline)
            .await?;
        let_kubelet_start(service, consent, &self.0, deadline).await
    }

    fn list_commands_until_reboot(&self) -> Option<Vec<Vec<String>>> {
        Some(boot_link::list_commands(ManifestPaths {
            manifest: &self.0,
            moved: &moved_manifest_path(&self.0)?,
        }))
    }

    async fn stop(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        deadline: Deadline,
    ) -> Result<(), ServiceError> {
        move_manifest_out(service, consent, &self.0, deadline).await?;
        if service.processes.is_none() {
            return Err(ServiceError::Unproven {
                service: service.to_string(),
                reason: format_err!("the processes of the pod are unknown"),
            });
        }
        end_left_processes(service, consent, deadline).await
    }

    async fn read_boot(&self, service: &Service<'_>, deadline: Deadline) -> Result<BootStart, ServiceError> {
        match Unit(KUBELET.into()).read_boot(service, deadline).await {
            // A node can run its kubelet without systemd.
            Err(ServiceError::Host(HostError::Failed { .. } | HostError::NotFound(_))) => {
                Ok(BootStart::Hidden)
            }
            read => read,
        }
    }

    async fn set_boot(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        setting: &BootSetting,
        deadline: Deadline,
    ) -> Result<(), ServiceError> {
        Unit(KUBELET.into()).set_boot(service, consent, setting, deadline).await
    }

    fn find_boot_unit(&self) -> Option<&str> {
        Some(KUBELET)
    }

    fn name_boot_command(&self, setting: &BootSetting) -> Option<Vec<String>> {
        Unit(KUBELET.into()).name_boot_command(setting)
    }

    /// Stopping a static pod already holds it.
    async fn hold(&self, _: &Service<'_>, _: &Consent, _: Deadline) -> Result<HoldResult, ServiceError> {
        Ok(HoldResult::Firmly)
    }

    async fn release(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        deadline: Deadline,
    ) -> Result<(), ServiceError> {
        let manifest = self.0.as_path();

        let moved = require_moved_path(service, manifest)?;
        if boot_link::find(service, manifest, deadline).await?.is_some() {
            return boot_link::replace(service, consent, ManifestPaths { manifest, moved: &moved }, deadline)
                .await;
        }
        if is_manifest_in_place(service, manifest, deadline).await? {
            return Ok(());
        }
        Ok(service.host.rename(consent, &moved, manifest, deadline).await?)
    }

    /// Moving a manifest takes no time.
    async fn pending_command(&self, _: &Service<'_>, _: Deadline) -> Result<Option<String>, ServiceError> {
        Ok(None)
    }

    /// Also works while the manifest is moved away.
    async fn read_launch(&self, host: &dyn Host, deadline: Deadline) -> Result<Launch, ErrorChain> {
        let manifest = self.0.as_path();
        let mut path = manifest.to_owned();
        let mut read = host.read_file(manifest, MANIFEST_LIMIT, deadline).await;
        if let (Err(HostError::NotFound(_)), Some(aside)) = (&read, moved_manifest_path(manifest)) {
            read = host.read_file(&aside, MANIFEST_LIMIT, deadline).await;
            path = aside;
        }
        let text = read?;
        let parsed = parse_manifest(&String::from_utf8_lossy(&text));
        Ok(Launch::Containers(path, parsed.with_context(|| manifest.display().to_string())?))
    }

    async fn read_history(&self, host: &dyn Host, deadline: Deadline) -> Result<ServiceHistory, ErrorChain> {
        history::read_history(&self.0, host, deadline).await
    }

    async fn has_started(&self, origin: &ProcessOrigin, _: &dyn Host, _: Deadline) -> Option<bool> {
        Some(*origin == ProcessOrigin::Pod)
    }

    async fn waits_for_start(
        &self,
        state: &ServiceState,
        host: &dyn Host,
        deadline: Deadline,
    ) -> Option<bool> {
        match state {
            ServiceState::Manifest { in_place } => Some(*in_place),
            // systemd comes to the kubelet some seconds after the start of the machine.
            ServiceState::WithoutKubelet => Some(is_unit_about_to_start(host, "kubelet", deadline).await),
            _ => None,
        }
    }

    fn start_delay(&self) -> (Duration, Duration) {
        (USUAL_START_TIME, LONGEST_START_TIME)
    }

    fn explain_start_delay(&self) -> Option<&'static str> {
        Some("if it has failed before, the kubelet's back-off (CrashLoopBackOff) takes up to 5 min")
    }

    fn commands(&self, verb: ServiceVerb, data: &ServerData) -> Vec<Vec<String>> {
        let moved = moved_manifest_path(&self.0).unwrap_or_default();
        let [manifest, dir, moved] =
            [&self.0, parent_dir(&moved), &moved].map(|path: &Path| path.display().to_string());
        match verb {
            ServiceVerb::Stop => {
                let mut commands =
                    vec![to_words(&["mkdir", "-p", &dir]), to_words(&["mv", "-nT", &manifest, &moved])];
                if !data.databases.is_empty() {
                    let files = data.databases.iter().map(|database| database.display().to_string());
                    let script = format!("sleep {}; {END_USERS}", NOTICE_TIME.as_secs());
                    commands.push(to_words(&["sh", "-c", &script, "sh"]).into_iter().chain(files).collect());
                }
                commands
            }
            ServiceVerb::Start | ServiceVerb::Release => vec![to_words(&["mv", "-nT", &moved, &manifest])],
            ServiceVerb::Status => Vec::new(),
        }
    }

    fn held_variables(&self) -> Vec<(&'static str, String)> {
        moved_manifest_path(&self.0)
            .map(|moved| ("QUORATE_MANIFEST", moved.display().to_string()))
            .into_iter()
            .collect()
    }

    fn script_arguments(&self, _: ServiceVerb) -> Option<[String; 3]> {
        let moved = moved_manifest_path(&self.0).unwrap_or_default();
        Some(["pod".into(), self.0.display().to_string(), moved.display().to_string()])
    }
}

/// Whether systemd has a kubelet that is not running. Distributions that start it in another way are taken to have one.
async fn is_kubelet_stopped(service: &Service<'_>, deadline: Deadline) -> Result<bool, ServiceError> {
    let words = to_argv(&["systemctl", "show", "--property=LoadState,ActiveState", "kubelet"]);
    let output = service.host.run_read_only(&words, deadline).await?;
    let text = String::from_utf8_lossy(&output.stdout);
    let has = |line: &str| text.lines().any(|found| found == line);
    Ok(has("LoadState=loaded") && (has("ActiveState=inactive") || has("ActiveState=failed")))
}

async fn let_kubelet_start(
    service: &Service<'_>,
    consent: &Consent,
    manifest: &Path,
    deadline: Deadline,
) -> Result<(), ServiceError> {
    if is_kubelet_stopped(service, deadline).await? {
        return Err(service
            .not_started_error(format_err!("the kubelet is stopped; run `systemctl start kubelet` there")));
    }
    end_waiting_api_server(service, consent, manifest, deadline).await
}

async fn move_manifest_out(
    service: &Service<'_>,
    consent: &Consent,
    manifest: &Path,
    deadline: Deadline,
) -> Result<(), ServiceError> {
    if boot_link::find(service, manifest, deadline).await?.is_some() {
        return boot_link::remove(service, consent, manifest, deadline).await;
    }
    if !is_manifest_in_place(service, manifest, deadline).await? {
        return Ok(());
    }
    check_manifest(service, manifest, deadline).await?;
    let moved = require_moved_path(service, manifest)?;
    match service.host.make_dir(consent, parent_dir(&moved), 0o700, deadline).await {
        Ok(()) | Err(HostError::Exists(_)) => {}
        Err(error) => return Err(error.into()),
    }
    Ok(service.host.rename(consent, manifest, &moved, deadline).await?)
}

/// Ends the server if the kubelet does not: as the kubelet would, and only the process that has locked the data.
async fn end_left_processes(
    service: &Service<'_>,
    consent: &Consent,
    deadline: Deadline,
) -> Result<(), ServiceError> {
    let notice = if is_kubelet_stopped(service, deadline).await? { Duration::ZERO } else { NOTICE_TIME };
    let _wait = diagnostic::Wait::begin(format!(
        "the kubelet on {} has not stopped the pod yet",
        service.host.name()
    ));
    for (patience, signal) in [(notice, Signal::Term), (GRACE_TIME, Signal::Kill)] {
        let patience = deadline.limited_to(patience);
        let mut left = service.find_processes(deadline).await?.unwrap_or_default();
        while !patience.remaining().is_zero() && left.running().next().is_some() {
            diagnostic::pause(POLL).await;
            left = service.find_processes(deadline).await?.unwrap_or_default();
        }
        if deadline.remaining().is_zero() {
            break;
        }
        for process in left.proven {
            match service.host.send_signal(consent, process.id, signal, deadline).await {
                Ok(()) | Err(HostError::NotFound(_)) => {}
                Err(error) => return Err(error.into()),
            }
        }
    }
    Ok(())
}

/// Whether the manifest is in the watched directory. An error if it is not in the other one either.
async fn is_manifest_in_place(
    service: &Service<'_>,
    manifest: &Path,
    deadline: Deadline,
) -> Result<bool, ServiceError> {
    if service.host.stat(manifest, deadline).await?.is_some() {
        return Ok(boot_link::find(service, manifest, deadline).await? != Some(BootLink::Broken));
    }
    let moved = require_moved_path(service, manifest)?;
    match service.host.stat(&moved, deadline).await? {
        Some(_) => Ok(false),
        None => Err(service.missing_error(format_args!(
            "neither its manifest nor {} exists; if the manifest was moved away, move it back",
            moved.display()
        ))),
    }
}

fn require_moved_path(service: &Service<'_>, manifest: &Path) -> Result<PathBuf, ServiceError> {
    moved_manifest_path(manifest).ok_or_else(|| {
        let operation = HostOperation::on_path(service.host.name(), "move", manifest);
        operation.refused_error("the watched directory has no parent to move it to").into()
    })
}

/// Path of the manifest while its pod is stopped; `None` if the watched directory has no parent.
pub fn moved_manifest_path(manifest: &Path) -> Option<PathBuf> {
    let (outside, name) = manifest.parent().and_then(Path::parent).zip(manifest.file_name())?;
    Some(outside.join(MOVED_DIR).join(name))
}

fn parent_dir(path: &Path) -> &Path {
    path.parent().unwrap_or(path)
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::END_USERS;
    use std::os::unix::process::ExitStatusExt;
    use std::process::Command;

    #[test]
    #[allow(clippy::disallowed_methods, reason = "the test starts the shell that a user would")]
    fn the_printed_stop_needs_only_a_shell() {
        let (file, path) = tempfile::NamedTempFile::new().expect("a file").into_parts();
        // Only the child may have the file open.
        let mut server = Command::new("sleep").arg("60").stdin(file).spawn().expect("a process");
        let end_users = || {
            let mut shell = Command::new("/bin/sh");
            shell
                .args(["-c", END_USERS, "sh"])
                .arg(&path)
                .env("PATH", "/nonexistent")
                .status()
                .expect("a shell")
        };
        assert!(end_users().success());
        assert_eq!(server.wait().expect("it ends").signal(), Some(15));
        assert!(end_users().success(), "no process is left");
    }
}
