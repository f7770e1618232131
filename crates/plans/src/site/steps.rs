//! What steps do at a member's place, whatever system it belongs to.

use super::Site;
use crate::advice::HostCommand;
use crate::facts::ConsulLogStore;
use crate::plan::{
    AnyCondition, CopyTree, FreeSpace, InUse, LOCAL_HOST, MakeDir, MemberDirs, Ownership, PathAbsent,
    PathExists, ReleaseService, Rename, ServiceReleased, ServiceRunning, ServiceStopped, StartService,
    StopService, Undo, Unlocked,
};
use crate::plan::{Phase, Step, StepList};
use crate::profile::LogFormat;
use crate::service::{ServiceManager, ServiceState, ServiceVerb};
use std::path::{Path, PathBuf};

impl Site {
    pub(crate) fn start_service(&self) -> StartService {
        StartService::new(&self.host, &self.service)
    }

    /// Seconds that the effect of a start may take.
    pub(crate) fn start_limit(&self, usual: u32) -> u32 {
        usual + self.service.manager.kind().start_delay().1.as_secs() as u32
    }

    pub(crate) fn is_static_pod(&self) -> bool {
        matches!(self.service.manager, ServiceManager::StaticPod(_))
    }

    pub(crate) fn is_over_ssh(&self) -> bool {
        self.spec.ssh_destination().is_some()
    }

    /// Where advice is to be typed, after the word "on".
    pub(crate) fn describe_shell(&self) -> String {
        if self.spec.uses_sudo() { format!("{} as root", self.host) } else { self.host.clone() }
    }

    pub(crate) fn command_on_host(&self, line: String) -> HostCommand {
        HostCommand { host: self.host.clone(), as_root: self.spec.uses_sudo(), line }
    }

    /// The command also lifts the hold of an earlier run.
    pub(crate) fn start_command(&self) -> HostCommand {
        self.service_command(ServiceVerb::Start)
    }

    pub(crate) fn service_command(&self, verb: ServiceVerb) -> HostCommand {
        let commands = self.service.commands(verb);
        let lines: Vec<String> = commands.iter().map(|argv| crate::quote::shell_join(argv)).collect();
        self.command_on_host(lines.join(" && "))
    }

    pub(crate) fn is_container(&self) -> bool {
        matches!(self.service.manager, ServiceManager::Container(_))
    }

    /// `record`: where it is noted how well it is held.
    pub(crate) fn stop_service(&self, record: Option<PathBuf>) -> StopService {
        StopService { host: self.host.clone(), service: self.service.clone(), record }
    }

    pub(crate) fn rename(&self, from: &Path, to: &Path) -> Rename {
        Rename { host: self.host.clone(), from: from.to_owned(), to: to.to_owned() }
    }

    pub(crate) fn running_condition(&self) -> AnyCondition {
        ServiceRunning { host: self.host.clone(), service: self.service.clone() }.into()
    }

    pub(crate) fn stopped_condition(&self) -> AnyCondition {
        ServiceStopped { host: self.host.clone(), service: self.service.clone() }.into()
    }

    /// The files on which its server may hold a lock, first that of its data; ZooKeeper has none.
    fn list_locked_files(&self) -> Vec<PathBuf> {
        match self.backend.profile().files.log {
            LogFormat::Wal => vec![self.data_dir.join("member/snap/db")],
            LogFormat::RaftStore => {
                let mut stores = ConsulLogStore::ALL;
                stores.sort_by_key(|store| Some(*store) != self.raft.log_store());
                let logs = stores.map(|store| self.data_dir.join("raft").join(store.database_path()));
                logs.into_iter().chain(self.database_path()).collect()
            }
            LogFormat::TransactionLog => Vec::new(),
        }
    }

    /// No server runs on the data, however it was started.
    pub(crate) fn unused_conditions(&self) -> Vec<AnyCondition> {
        let files = self.list_locked_files().into_iter();
        let unlocked = files.map(|path| Unlocked { host: self.host.clone(), path }.into());
        [self.stopped_condition()].into_iter().chain(unlocked).collect()
    }

    /// Its service runs again, and a server on the same data.
    pub(crate) fn undo_stop(&self) -> Undo {
        let mut effect = vec![self.running_condition()];
        if let Some(path) =
            self.list_locked_files().into_iter().next().filter(|_| self.is_in_use.known() == Some(&true))
        {
            effect.push(InUse { host: self.host.clone(), path }.into());
        }
        Undo::By { action: Box::new(self.start_service().into()), pre: Vec::new(), effect }
    }

    /// The undo for a server that did not run before it was held: it may start again, and is not started.
    pub(crate) fn undo_hold(&self) -> Undo {
        let host = self.host.clone();
        let service = self.service.clone();
        match &service.standing {
            ServiceState::Unit(_)
            | ServiceState::Manifest { in_place: true }
            | ServiceState::WithoutKubelet => {
                let released = ServiceReleased { host: host.clone(), service: service.clone() };
                Undo::by(ReleaseService { host, service }, Vec::new(), released)
            }
            ServiceState::Held | ServiceState::Manifest { in_place: false } => {
                Undo::NotNeeded("an earlier run of quorate had already disabled it".into())
            }
            ServiceState::Commands => {
                Undo::NotNeeded("it was not running before, and it was not disabled".into())
            }
        }
    }

    /// `pre`: what shows that it is still the server that this run started.
    pub(crate) fn undo_start(&self, pre: Vec<AnyCondition>) -> Undo {
        Undo::by(self.stop_service(None), pre, self.stopped_condition())
    }

    /// Renames back, never while a server runs on what is renamed.
    pub(crate) fn undo_rename(&self, from: &Path, to: &Path, effect: AnyCondition) -> Undo {
        Undo::by(self.rename(from, to), self.unused_conditions(), effect)
    }

    /// Replaces a program of an image by the copy that is made for this run.
    pub(crate) fn keep_program(&self, program: &mut PathBuf, run: &str) -> Option<CopyTree> {
        let name = program.file_name().filter(|_| self.image_programs.contains(program))?;
        let copy = with_suffix(&self.data_dir, &format!("quorate-{run}.{}", name.display()));
        let from = std::mem::replace(program, copy.clone());
        Some(CopyTree { host: self.host.clone(), from, to: copy, below: PathBuf::new() })
    }

    /// Whom its data belongs to, or will have to.
    pub(crate) fn owner(&self) -> Option<Ownership> {
        self.disk.known().and_then(|disk| disk.as_ref().map(|disk| disk.owner)).or(self.server_user)
    }

    /// The directory that a recovery renames, and that of the log.
    pub(crate) fn copy_dirs(&self) -> MemberDirs {
        let wal_dir = match self.backend.profile().files.log {
            LogFormat::Wal => Some(self.dirs().log_dir()),
            LogFormat::TransactionLog | LogFormat::RaftStore => self.wal_dir.clone(),
        };
        MemberDirs { host: self.host.clone(), dir: self.data_part(), wal_dir }
    }

    pub(crate) fn dirs(&self) -> MemberDirs {
        MemberDirs { host: self.host.clone(), dir: self.data_dir.clone(), wal_dir: self.wal_dir.clone() }
    }
}

impl StepList {
    /// The first step of a recovery. `contents` is what the directory is for.
    pub(crate) fn keep_evidence(&mut self, dir: &Path, contents: &str, pre: Vec<AnyCondition>) {
        self.add("keep-evidence", Phase::Triage, LOCAL_HOST, make_local_dir(dir), |step| {
            step.what = format!("Create {} for {contents}", dir.display());
            step.why = "The evidence is kept, even if the run fails.".into();
            step.pre = pre;
            step.effect = vec![path_exists(LOCAL_HOST, dir)];
        });
    }

    /// Stops a server and keeps it from starting. `record`: where it is noted how well it is held.
    pub(crate) fn hold_server(
        &mut self,
        name: &str,
        site: &Site,
        record: Option<PathBuf>,
        fill: impl FnOnce(&mut Step),
    ) {
        self.add(
            &format!("fence-{name}"),
            Phase::Fence,
            &site.host,
            site.stop_service(record.clone()),
            |step| {
                step.what = format!("Stop {name} and disable its start");
                step.effect.extend(record.map(|record| path_exists(LOCAL_HOST, &record)));
                step.settle_s = site.start_limit(30);
                step.undo =
                    if site.running.known() == Some(&true) { site.undo_stop() } else { site.undo_hold() };
                fill(step);
            },
        );
    }
}

pub(crate) fn make_local_dir(path: &Path) -> MakeDir {
    MakeDir { host: LOCAL_HOST.into(), path: path.to_owned(), mode: 0o700 }
}

pub(crate) fn path_exists(host: &str, path: &Path) -> AnyCondition {
    PathExists { host: host.into(), path: path.to_owned() }.into()
}

pub(crate) fn path_absent(host: &str, path: &Path) -> AnyCondition {
    PathAbsent { host: host.into(), path: path.to_owned() }.into()
}

pub(crate) fn free_space(host: &str, path: &Path, bytes: u64) -> AnyCondition {
    FreeSpace { host: host.into(), path: path.to_owned(), bytes }.into()
}

pub(crate) fn parent_dir(path: &Path) -> &Path {
    path.parent().unwrap_or(path)
}

/// `/var/lib/etcd` → `/var/lib/etcd.SUFFIX`.
pub(crate) fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(".");
    name.push(suffix);
    PathBuf::from(name)
}

/// What a command of the user gets while a member is stopped.
pub(crate) fn list_command_variables(
    cluster: &str,
    member: &str,
    data_dir: &Path,
    service: &ServiceManager,
) -> std::collections::BTreeMap<String, String> {
    let variables = [
        ("QUORATE_CLUSTER", cluster.to_owned()),
        ("QUORATE_MEMBER", member.to_owned()),
        ("QUORATE_DATA_DIR", data_dir.display().to_string()),
    ];
    let variables = variables.into_iter().chain(service.kind().held_variables());
    variables.map(|(name, value)| (name.to_owned(), value)).collect()
}
