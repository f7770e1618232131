//! Programs of a server that runs in a container, on this machine and over SSH.

use super::{Hosts, soon};
use crate::readers::server::programs;
use crate::versions;
use quorate::host::container::ProgramFiles;
use quorate::host::{Host, Process};
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

/// A process whose root consists of two layers of an image and one of its own, as a container runtime makes it.
struct Container {
    process: Child,
    dir: tempfile::TempDir,
}

impl Container {
    /// The layers hold the programs of etcd; the process changes one of them.
    fn start(server: &Path) -> Container {
        crate::needs::root();
        let dir = tempfile::tempdir().expect("a directory");
        let bin = |layer: &str| dir.path().join(layer).join("usr/local/bin");
        for layer in ["base", "top", "own"] {
            fs::create_dir_all(bin(layer)).expect("made");
        }
        for other in ["work", "root"] {
            fs::create_dir(dir.path().join(other)).expect("made");
        }
        fs::copy(server, bin("top").join("etcd")).expect("etcd is linked statically");
        fs::write(bin("base").join("etcdutl"), "of the image").expect("written");
        fs::write(bin("own").join("etcdutl"), "of somebody in the container").expect("written");
        symlink("/bin/sh", bin("base").join("etcdctl")).expect("a link");
        let script = "mount -t overlay overlay -o lowerdir=$1/top:$1/base,upperdir=$1/own,workdir=$1/work $1/root \
                      && cd $1/root && mkdir mnt && pivot_root . mnt && exec /usr/local/bin/etcd gateway start \
                      --listen-addr=127.0.0.1:0 --endpoints=127.0.0.1:1";
        let mut command = Command::new("unshare");
        command.args(["--mount", "sh", "-c", script, "sh"]).arg(dir.path()).stderr(Stdio::null());
        Container { process: command.spawn().expect("unshare is of util-linux"), dir }
    }

    fn layer(&self, path: &str) -> PathBuf {
        self.dir.path().join(path)
    }
}

impl Drop for Container {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

async fn find_process(host: &dyn Host, pid: u32) -> Process {
    loop {
        let all = host.list_processes(&[], soon()).await.expect("listed");
        let found = all.into_iter().find(|process| process.id.pid == pid).expect("it runs");
        if found.argv.iter().any(|word| word == "gateway")
            && found.argv[0] != "sh"
            && found.argv[0] != "unshare"
        {
            return found;
        }
    }
}

#[tokio::test]
async fn programs_are_taken_from_the_image_and_not_from_the_container_as_root() {
    let container = Container::start(&programs(versions::etcd()).join("etcd"));
    for (host, _) in Hosts::start().each() {
        let process = find_process(host, container.process.id()).await;
        let program = process.exe.clone().expect("root may read it");
        assert_eq!(program, Path::new("/usr/local/bin/etcd"));
        let files = ProgramFiles::find(host, &process, soon()).await.expect("found");
        let server = files.locate(host, &program, soon()).await.expect("there");
        assert_eq!(server, container.layer("top/usr/local/bin/etcd"), "{}", host.name());
        let tool = files.locate_beside(host, &server, "etcdutl", soon()).await.expect("in the other layer");
        assert_eq!(tool, container.layer("base/usr/local/bin/etcdutl"), "not what the container made of it");
        assert!(files.contains(&tool) && !files.contains(Path::new("/usr/local/bin/etcd")));
        assert_eq!(
            files.locate_beside(host, &server, "etcdctl", soon()).await,
            None,
            "the link leads elsewhere"
        );

        let own = find_own(host).await;
        assert_eq!(ProgramFiles::find(host, &own, soon()).await, Ok(ProgramFiles::Host));
    }
}

/// This process, which is in no container of its own.
async fn find_own(host: &dyn Host) -> Process {
    let all = host.list_processes(&[], soon()).await.expect("listed");
    all.into_iter().find(|process| process.id.pid == std::process::id()).expect("it runs")
}
