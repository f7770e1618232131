//! Operations: what the steps of a plan do. All that is known about one is in its file: its data, the commands that a
//! person would type, its form in a script, what it works on, how it is carried out, and what it does to the tests' model.
//! A new one needs its file, and a variant of [`AnyOperation`].

mod await_container;
mod await_member;
mod change_members;
mod copy_raft_dir;
mod copy_tree;
mod delete_aside;
pub(super) mod etcd;
mod extract_backup;
mod fetch_file;
mod fetch_tree;
mod hold_containers;
mod join_gossip;
mod keep_files;
mod make_dir;
mod make_server_dir;
mod move_log;
mod partial_path;
mod promote_joiner;
mod put_files_back;
mod raise_lock_epoch;
mod release_service;
mod rename;
mod restart_container;
mod restore_keys;
mod retire_service;
mod run_command;
mod save_backup;
mod seed_server;
mod send_file;
mod send_tree;
mod set_boot_start;
mod start_alone;
mod start_service;
mod stop_member;
mod stop_service;
mod switch_containers;
mod unpack_backup;
mod vault;
mod verify_quorum;
mod write_file;

pub use self::{
    await_container::AwaitContainer,
    await_member::AwaitMember,
    change_members::ChangeMembers,
    copy_raft_dir::CopyRaftDir,
    copy_tree::CopyTree,
    delete_aside::DeleteAside,
    extract_backup::ExtractBackup,
    fetch_file::FetchFile,
    fetch_tree::FetchTree,
    hold_containers::HoldContainers,
    join_gossip::JoinGossip,
    keep_files::{KeepFiles, KeptDir},
    make_dir::MakeDir,
    make_server_dir::MakeServerDir,
    move_log::MoveLog,
    promote_joiner::PromoteJoiner,
    put_files_back::PutFilesBack,
    raise_lock_epoch::RaiseLockEpoch,
    release_service::ReleaseService,
    rename::Rename,
    restart_container::RestartContainer,
    restore_keys::{KeyWork, RestoreKeys},
    retire_service::RetireService,
    run_command::RunCommand,
    save_backup::SaveBackup,
    seed_server::{SeedServer, SeededFiles},
    send_file::SendFile,
    send_tree::SendTree,
    set_boot_start::SetBootStart,
    start_alone::StartAlone,
    start_service::StartService,
    stop_member::StopMember,
    stop_service::StopService,
    switch_containers::SwitchContainers,
    unpack_backup::UnpackBackup,
    verify_quorum::VerifyQuorum,
    write_file::WriteFile,
};
pub use etcd::*;
pub use vault::*;

pub(crate) use fetch_tree::fetch_files;
pub(crate) use hold_containers::find_repeated_start;
pub(crate) use move_log::{move_files_command, moving_path};
pub(crate) use partial_path::split_part_name;

use super::prelude::*;

variants! {
    /// Something that changes a host or a cluster. `host` names one of the plan's hosts.
    pub enum AnyOperation, operation: Operation {
        MakeDir(MakeDir),
        Rename(Rename),
        MoveLog(MoveLog),
        CopyTree(CopyTree),
        FetchTree(FetchTree),
        WriteFile(WriteFile),
        SendFile(SendFile),
        StopService(StopService),
        StartService(StartService),
        ReleaseService(ReleaseService),
        SaveBackup(SaveBackup),
        SeedServer(SeedServer),
        MakeServerDir(MakeServerDir),
        KeepFiles(KeepFiles),
        PutFilesBack(PutFilesBack),
        JoinGossip(JoinGossip),
        StartAlone(StartAlone),
        VerifyQuorum(VerifyQuorum),
        UnpackBackup(UnpackBackup),
        CopyRaftDir(CopyRaftDir),
        RaiseLockEpoch(RaiseLockEpoch),
        StopMember(StopMember),
        RunCommand(RunCommand),
        AwaitMember(AwaitMember),
        ChangeMembers(ChangeMembers),
        PromoteJoiner(PromoteJoiner),
        ExtractBackup(ExtractBackup),
        RestartContainer(RestartContainer),
        AwaitContainer(AwaitContainer),
        HoldContainers(HoldContainers),
        SwitchContainers(SwitchContainers),
        RestoreKeys(RestoreKeys),
        MakeVaultLog(MakeVaultLog),
        RestoreVaultDatabase(RestoreVaultDatabase),
        CopyVaultDatabase(CopyVaultDatabase),
        AwaitUnseal(AwaitUnseal),
        SetBootStart(SetBootStart),
        RetireService(RetireService),
        /// Copies one file to this machine.
        FetchFile(FetchFile),
        /// Copies a file or a directory to a host.
        SendTree(SendTree),
        /// Only `recover clean` has it, whose plan is not stored.
        DeleteAside(DeleteAside),
        /// An operation that only etcd has.
        Etcd(EtcdOperation),
    }
}

#[async_trait(?Send)]
pub trait Operation {
    fn operation(&self) -> &dyn Operation
    where
        Self: Sized,
    {
        self
    }

    /// What a person would type, as argument vectors, in order. Where no command does it, the words of the step say what to
    /// do.
    fn commands(&self) -> Vec<Vec<String>> {
        Vec::new()
    }

    /// The lines that do it in a script on `host`, as calls of the shell library. A plan with a step that no shell can do
    /// is not given as scripts.
    fn shell(&self, _host: &str) -> Option<Vec<String>> {
        None
    }

    /// What it works on: the dry run, the check of credentials and the search for leftovers go by it.
    fn resources(&self) -> Vec<Resource<'_>>;

    /// Carries it out. An error says only that it is not known to be done.
    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain>;

    /// Whether it is done wholly or not at all. As an undo whose effect is there, it then has nothing to go back over.
    fn is_atomic(&self) -> bool {
        false
    }

    /// Whether it starts a server. One that runs may still be held, and one that was started may end again.
    fn starts_server(&self) -> bool {
        false
    }

    /// Whether it ends a state that an earlier step has made, and that a new run would not end.
    fn completes_earlier_step(&self) -> bool {
        self.starts_server()
    }

    /// Whether nothing that an earlier process began for it is still at work. Only commands of services outlive quorate.
    async fn is_idle(&self, _: &LiveDriver) -> Result<CheckResult, ErrorChain> {
        Ok(CheckResult::Yes)
    }

    /// Carries it out on the model of the tests. What only writes files needs nothing of its own.
    #[cfg(test)]
    fn simulate(&self, model: &mut ModelState) -> Result<(), ErrorChain> {
        self.resources().iter().try_for_each(|resource| match resource {
            Resource::Path(_, path) | Resource::BuiltPath(_, path) => model.create_path(path, ""),
            Resource::Servers(_) | Resource::Member(_) => Ok(()),
        })
    }
}

/// Something that an operation changes or asks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Resource<'a> {
    /// What is at a path of a host: it is made, or gets another name.
    Path(&'a str, &'a Path),
    /// Like `Path`, but until it is whole it has another name, which a killed attempt leaves behind.
    BuiltPath(&'a str, &'a Path),
    /// The servers of a host: they are started, stopped, or kept from starting.
    Servers(&'a str),
    /// A member, by its client URL.
    Member(&'a str),
}

impl Resource<'_> {
    /// Whether what is at the path may be another thing afterwards.
    pub(crate) fn covers(&self, on: &str, path: &Path) -> bool {
        match self {
            Resource::Path(host, changed) | Resource::BuiltPath(host, changed) => {
                *host == on && (path.starts_with(changed) || changed.starts_with(path))
            }
            Resource::Servers(_) | Resource::Member(_) => false,
        }
    }
}
