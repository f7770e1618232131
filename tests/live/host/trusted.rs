//! Which processes are believed and which programs are run, on this machine and over SSH alike.

use super::{Hosts, soon};
use crate::common::OTHER_USER;
use crate::other_user::OtherUser;
use quorate::host::trusted::{ServerData, ServerProcesses, identify_server_processes, resolve_program};
use quorate::host::{Host, Process};
use std::os::unix::fs::{PermissionsExt, chown, symlink};
use std::path::Path;
use std::process::{Child, Command};

#[tokio::test]
async fn a_program_is_run_only_if_no_other_user_can_change_it_as_root() {
    let other_user = OtherUser::with(&["etcd"]);
    for (host, dir) in Hosts::start().each() {
        let mode = |path: &Path, mode| {
            std::fs::set_permissions(path, PermissionsExt::from_mode(mode)).expect("a mode");
        };
        let (bin, link) = (dir.path().join("bin"), dir.path().join("link"));
        let own = bin.join("etcd");
        std::fs::create_dir(&bin).expect("a directory");
        crate::common::copy_program("/bin/true", &own);
        symlink(&own, &link).expect("a link");
        let real = own.canonicalize().expect("there");
        assert_eq!(resolve_program(host, &link, soon()).await, Ok(real), "{}", host.name());

        let refused = async |path: &Path, why: &str| {
            let error = resolve_program(host, path, soon()).await.expect_err("refused");
            assert!(error.to_string().contains(why) && error.to_string().contains("declare"), "{error}");
        };
        mode(&bin, 0o777);
        refused(&link, "every user can write to").await;
        mode(&bin, 0o755);
        mode(&own, 0o775);
        chown(&own, None, Some(7)).expect("the tests run as root");
        refused(&own, "group 7 can write to").await;
        refused(&other_user.path("etcd"), "belongs to user 65534").await;
        std::fs::remove_file(&link).expect("removed");
        symlink(other_user.path("etcd"), &link).expect("a link");
        refused(&link, "belongs to user 65534").await;
        assert!(resolve_program(host, &dir.path().join("none"), soon()).await.is_err());
    }
}

/// A process that holds a file's lock, as the server of a database does.
pub(super) struct Locker(Child);

impl Locker {
    pub(super) fn start(file: &Path, user: u32) -> Locker {
        crate::needs::root();
        let id = format!("--re{{}}id={user}");
        let child = Command::new("setpriv")
            .args([&id.replace("{}", "u"), &id.replace("{}", "g"), "--clear-groups", "flock"])
            .arg(file)
            .args(["sleep", "60"])
            .spawn();
        let locker = Locker(child.expect("setpriv is of util-linux"));
        crate::common::wait("the file is locked", || {
            let file = std::fs::File::open(file).expect("there");
            file.try_lock_shared().is_err()
        });
        locker
    }

    pub(super) fn is_running(&self) -> bool {
        crate::cluster::alive(self.0.id().into())
    }
}

impl Drop for Locker {
    fn drop(&mut self) {
        // Its child has the lock too.
        let children = format!("/proc/{0}/task/{0}/children", self.0.id());
        let children = std::fs::read_to_string(children).unwrap_or_default();
        if !children.trim().is_empty() {
            let _ = Command::new("kill").args(children.split_whitespace()).status();
        }
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

async fn sort_out(host: &dyn Host, pid: u32, place: &ServerData) -> ServerProcesses {
    let all: Vec<Process> = host.list_processes(&[], soon()).await.expect("listed");
    let candidates: Vec<Process> = all.into_iter().filter(|process| process.id.pid == pid).collect();
    assert_eq!(candidates.len(), 1, "it runs");
    identify_server_processes(host, candidates, place, soon()).await.expect("sorted out")
}

#[tokio::test]
async fn a_server_owns_its_data_and_locks_them_as_root() {
    let mut other_user = OtherUser::with(&["etcd"]);
    let pretender = other_user.runs(&other_user.path("etcd"), &[]);
    for (host, dir) in Hosts::start().each() {
        std::fs::set_permissions(dir.path(), PermissionsExt::from_mode(0o755)).expect("a mode");
        let data = dir.path().join("data");
        let place = ServerData::for_etcd(&data);
        let database = place.databases[0].clone();

        let found = sort_out(host, pretender, &place).await;
        let why = found.doubtful.expect("whose the data were is not known");
        assert!(why.contains(&format!("process {pretender} of user {OTHER_USER}")), "{why}");

        std::fs::create_dir_all(database.parent().expect("a parent")).expect("directories");
        std::fs::write(&database, "").expect("a file");
        assert_eq!(sort_out(host, pretender, &place).await, ServerProcesses::default(), "it is ignored");
        let own = sort_out(host, std::process::id(), &place).await;
        assert_eq!((own.proven.len(), own.unlocked.len()), (0, 1), "a server that starts");

        let locker = Locker::start(&database, OTHER_USER);
        let found = sort_out(host, locker.0.id(), &place).await;
        assert!(found.doubtful.expect("a reason").contains("holds the lock"), "{}", host.name());
        for path in [&data, &database] {
            chown(path, Some(OTHER_USER), None).expect("the tests run as root");
        }
        let found = sort_out(host, locker.0.id(), &place).await;
        assert_eq!((found.proven.len(), found.doubtful), (1, None), "the owner's server: {}", host.name());
        assert_eq!(sort_out(host, pretender, &place).await.unlocked.len(), 1);
    }
}
