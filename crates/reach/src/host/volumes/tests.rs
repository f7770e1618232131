//! The real helpers, on a directory of this machine. That of the other architecture runs under qemu-user, with the feature `slow`.

use super::*;
use crate::consent::ConsentRequest;
use crate::error::{ErrorChain, format_err};
use crate::host::local::LocalHost;
use crate::host::{FileContent, Host};
use std::fs::{self, File};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;

#[derive(Debug)]
struct LocalHelper {
    architecture: &'static str,
    /// The architecture, as Rust and QEMU name it.
    machine: &'static str,
}

#[async_trait]
impl ContainerRuntime for LocalHelper {
    async fn open_helper(&self, _: &str, _: Deadline) -> Result<Box<dyn HelperStream>, ErrorChain> {
        let program = format!("{}/src/host/volumes/helper-{}", env!("CARGO_MANIFEST_DIR"), self.architecture);
        let mut command = crate::trust::async_command(&program);
        if self.machine != std::env::consts::ARCH {
            command = crate::trust::async_command(format!("qemu-{}", self.machine));
            command.arg(program);
        }
        Ok(Box::new(ChildStream::start(command).await?))
    }
    fn place(&self) -> String {
        unreachable!()
    }
    async fn check_hold(&self, _: Deadline) -> Result<HoldCheck, ErrorChain> {
        unreachable!()
    }
    async fn hold(&self, _: &Consent, _: &ContainerHold, _: Deadline) -> Result<(), ErrorChain> {
        unreachable!()
    }
    async fn release(
        &self,
        _: &Consent,
        _: &ContainerHold,
        _: HoldEnd<'_>,
        _: Deadline,
    ) -> Result<(), ErrorChain> {
        unreachable!()
    }
    async fn read_state(&self, _: &str, _: Deadline) -> Result<ContainerState, ErrorChain> {
        unreachable!()
    }
    async fn stop(&self, _: &Consent, _: &str, _: Deadline) -> Result<(), ErrorChain> {
        unreachable!()
    }
    async fn start(&self, _: &Consent, _: &str, _: Deadline) -> Result<(), ErrorChain> {
        unreachable!()
    }
    fn name_commands(&self, _: &str) -> [Vec<String>; 2] {
        unreachable!()
    }
    async fn remove_helpers(&self, _: Deadline) {}
}

fn open(helper: LocalHelper) -> (VolumeHost, tempfile::TempDir, Consent, Deadline) {
    let dir = tempfile::tempdir().expect("a directory");
    let consent =
        Consent::obtain(ConsentRequest { what: "", word: "", yes: true }, |_| Ok(None)).expect("given");
    (VolumeHosts::new(Arc::new(helper)).open("c"), dir, consent, Deadline::after(Duration::from_secs(60)))
}

async fn files_go_both_ways_with_the_same_digest(helper: LocalHelper) {
    let (host, dir, consent, deadline) = open(helper);
    for length in [0, 1, 55, 56, 63, 64, 65, 1 << 18, 900_001] {
        let bytes: Vec<u8> = (0..length)
            .map(|at| if (200_000..800_000).contains(&at) { 0 } else { (at % 251) as u8 })
            .collect();
        let path = dir.path().join(format!("a b\n{length}"));
        host.write_new_file(&consent, &path, FileContent::Bytes(&bytes), 0o640, deadline)
            .await
            .expect("written");
        let expected = LocalHost.sha256(&path, deadline).await.expect("hashed");
        assert_eq!(host.sha256(&path, deadline).await.expect("hashed"), expected, "{length}");
        assert_eq!(host.read_file(&path, length, deadline).await.expect("read"), bytes);
        let copy = dir.path().join("copy");
        host.fetch_file(&path, &File::create(&copy).expect("made"), deadline).await.expect("fetched");
        assert_eq!(LocalHost.sha256(&copy, deadline).await.expect("hashed"), expected);
        let stat = host.stat(&path, deadline).await.expect("seen");
        assert_eq!(stat, LocalHost.stat(&path, deadline).await.expect("seen"));
        assert_eq!(stat.map(|stat| stat.mode), Some(0o640));
    }
    let names = host.list_dir(dir.path(), deadline).await.expect("listed");
    assert_eq!((names.len(), &names), (10, &LocalHost.list_dir(dir.path(), deadline).await.expect("listed")));
}

async fn nothing_is_replaced_and_an_error_does_not_end_the_session(helper: LocalHelper) {
    let (host, dir, consent, deadline) = open(helper);
    let [one, other, missing] = ["one", "other", "no/file"].map(|name| dir.path().join(name));
    fs::write(&one, "one").and(fs::write(&other, "other")).expect("written");
    let write = |path| host.write_new_file(&consent, path, FileContent::Bytes(&[7; 70_000]), 0o600, deadline);
    assert!(matches!(write(&one).await, Err(HostError::Exists(_))));
    assert!(matches!(write(&missing).await, Err(HostError::NotFound(_))));
    assert!(matches!(host.rename(&consent, &one, &other, deadline).await, Err(HostError::Exists(_))));
    assert!(matches!(host.copy_tree(&consent, &one, &other, deadline).await, Err(HostError::Exists(_))));
    assert!(host.remove_empty_dir(&consent, dir.path(), deadline).await.is_err());
    assert!(host.read_file(&other, 4, deadline).await.is_err());
    assert!(host.read_file(Path::new("/dev/zero"), 4, deadline).await.is_err());
    host.write_range(&consent, &other, 2, b"HE", deadline).await.expect("written");
    assert_eq!(host.read_range(&other, 1, 100, deadline).await.expect("read"), b"tHEr");
    assert_eq!(host.stat(&missing, deadline).await.expect("seen"), None);
}

async fn a_tree_is_copied_or_linked_with_its_modes(helper: LocalHelper) {
    let (host, dir, consent, deadline) = open(helper);
    let [from, copy, links] = ["from", "copy", "links"].map(|name| dir.path().join(name));
    fs::create_dir_all(from.join("in")).and(fs::create_dir(&links)).expect("made");
    fs::write(from.join("in/file"), [&b"head"[..], &[0; 600_000]].concat()).expect("written");
    fs::set_permissions(from.join("in"), fs::Permissions::from_mode(0o710)).expect("changed");
    host.copy_tree(&consent, &from, &copy, deadline).await.expect("copied");
    host.link_trees(&consent, &[from.join("in")], &links, deadline).await.expect("linked");
    let [old, new, linked] =
        [&from, &copy, &links].map(|top| fs::metadata(top.join("in/file")).expect("a file"));
    assert_eq!((new.len(), new.mtime_nsec(), linked.ino()), (old.len(), old.mtime_nsec(), old.ino()));
    assert_eq!(fs::metadata(copy.join("in")).expect("a directory").mode() & 0o777, 0o710);
    assert!(host.same_filesystem(&from, &copy, deadline).await.expect("compared"));
    assert!(!host.same_filesystem(&from, Path::new("/proc"), deadline).await.expect("compared"));
}

async fn a_lock_and_the_end_of_a_program_are_seen(helper: LocalHelper) {
    let (host, dir, consent, deadline) = open(helper);
    let path = dir.path().join("db");
    let file = File::create(&path).expect("made");
    assert!(!host.is_locked(&path, deadline).await.expect("seen"));
    file.lock().expect("locked");
    assert!(host.is_locked(&path, deadline).await.expect("seen"));
    let shell = host.find_program("sh", deadline).await.expect("a shell").into_os_string();
    let argv = [shell, "-c".into(), "echo \"out$HOME\"; echo err >&2; exit 3".into()];
    let ran = host.run(&consent, &argv, None, deadline).await.expect("it runs");
    assert_eq!((ran.code, &ran.stdout[..], &ran.stderr[..]), (3, &b"out\n"[..], &b"err\n"[..]));
    assert_eq!(host.run_read_only(&["/no/program".into()], deadline).await.expect("tried").code, 127);
}

async fn a_program_gets_all_its_arguments_or_does_not_run(helper: LocalHelper) {
    let (host, _dir, consent, deadline) = open(helper);
    let shell = host.find_program("sh", deadline).await.expect("a shell").into_os_string();
    let mut argv = vec![shell, "-c".into(), "echo $#".into()];
    argv.resize(63, "word".into());
    assert_eq!(host.run(&consent, &argv, None, deadline).await.expect("it runs").stdout, b"59\n");
    argv.push("word".into());
    let error = host.run(&consent, &argv, None, deadline).await.expect_err("too many").to_string();
    assert!(error.contains("list too long"), "{error}");
}

async fn a_tree_is_deleted_without_what_its_links_name(helper: LocalHelper) {
    crate::host::removal::tests::check_deletion(&open(helper).0).await;
}

macro_rules! test_both_helpers {
    ($($test:ident,)*) => {$(
        mod $test {
            #[cfg(any(target_arch = "x86_64", feature = "slow"))]
            #[tokio::test]
            async fn amd64() {
                super::$test(super::LocalHelper { architecture: "amd64", machine: "x86_64" }).await;
            }

            #[cfg(any(target_arch = "aarch64", feature = "slow"))]
            #[tokio::test]
            async fn arm64() {
                super::$test(super::LocalHelper { architecture: "arm64", machine: "aarch64" }).await;
            }
        }
    )*};
}

test_both_helpers! {
    files_go_both_ways_with_the_same_digest,
    nothing_is_replaced_and_an_error_does_not_end_the_session,
    a_tree_is_copied_or_linked_with_its_modes,
    a_tree_is_deleted_without_what_its_links_name,
    a_lock_and_the_end_of_a_program_are_seen,
    a_program_gets_all_its_arguments_or_does_not_run,
}

#[test]
fn each_helper_is_built_from_this_source_for_its_architecture() {
    let digest = aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, include_bytes!("helper.c"));
    let mark = format!("helper.c sha256:{}", crate::value::format_hex(digest.as_ref()));
    // `e_machine` of elf(5).
    for (architecture, machine) in [("amd64", 62), ("arm64", 183)] {
        let program = find_helper_program(architecture).expect("a helper");
        assert_eq!((&program[..4], program[18]), (&b"\x7fELF"[..], machine));
        assert!(memchr::memmem::find(program, mark.as_bytes()).is_some(), "run scripts/build-helpers");
    }
    let error = find_helper_program("s390x").expect_err("no helper");
    assert_eq!(
        error,
        format_err!("quorate has no helper for the architecture \"s390x\", only for amd64 and arm64")
    );
}
