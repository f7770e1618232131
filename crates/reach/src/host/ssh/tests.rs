//! With a script in the place of `ssh`, which notes each call.

use super::*;
use std::io::{Read, Seek};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::time::Duration;
use tempfile::TempDir;

const RUNS_HERE: &str = r#"for line; do :; done; exec sh -c "$line""#;

struct FakeSsh(TempDir);

impl FakeSsh {
    fn new(body: &str) -> FakeSsh {
        let dir = tempfile::tempdir().expect("a directory");
        let script = format!("#!/bin/sh\necho call >>\"$0.calls\"\n{body}\n");
        // A file that this process has open for writing cannot be run while another test forks.
        let mut write = std::process::Command::new("sh");
        write.args(["-c", r#"printf %s "$1" >ssh && chmod +x ssh"#, "sh", &script]).current_dir(dir.path());
        assert!(write.status().expect("sh runs").success());
        FakeSsh(dir)
    }

    fn open_host(&self) -> SshHost {
        let options = SshOptions { program: self.0.path().join("ssh"), ..SshOptions::default() };
        SshHost::new("box", options).expect("a destination")
    }

    fn count_calls(&self) -> usize {
        std::fs::read_to_string(self.0.path().join("ssh.calls")).expect("it was called").lines().count()
    }

    /// Zeros, except for one byte at each offset.
    fn write_file(&self, size: u64, offsets: &[u64]) -> PathBuf {
        let path = self.0.path().join("log");
        let file = File::create(&path).expect("a file");
        file.set_len(size).expect("a size");
        offsets.iter().for_each(|offset| file.write_all_at(b"\n", *offset).expect("written"));
        path
    }
}

fn soon() -> Deadline {
    Deadline::after(Duration::from_secs(60))
}

/// Returns the bytes that the copy takes on its disk.
async fn assert_copied(host: &SshHost, path: &Path) -> u64 {
    let mut copy = tempfile::tempfile().expect("a file");
    host.fetch_file(path, &copy, soon()).await.expect("fetched");
    let mut bytes = Vec::new();
    copy.rewind().and_then(|()| copy.read_to_end(&mut bytes)).expect("read");
    assert!(bytes == std::fs::read(path).expect("read"), "the copy of {} bytes differs", bytes.len());
    copy.metadata().expect("a file").blocks() * 512
}

#[tokio::test]
async fn a_copy_equals_its_file_wherever_the_zeros_are() {
    const SIZE: u64 = 3_000_001;
    let ssh = FakeSsh::new(RUNS_HERE);
    let host = ssh.open_host();
    let shapes: [(u64, &[u64]); 8] = [
        (0, &[]),
        (5, &[0]),
        (65536, &[65535]),
        (SIZE, &[]),
        (SIZE, &[65535]),
        (SIZE, &[65536]),
        (SIZE, &[0, 2_000_000]),
        (SIZE, &[0, SIZE - 1]),
    ];
    for (size, offsets) in shapes {
        assert_copied(&host, &ssh.write_file(size, offsets)).await;
    }
}

#[tokio::test]
async fn the_unused_end_of_a_log_is_not_transferred() {
    for missing in ["cmp", "tr"] {
        let ssh = FakeSsh::new(&format!("PATH=${{0%/*}}:$PATH\n{RUNS_HERE}"));
        std::os::unix::fs::symlink("/bin/false", ssh.0.path().join(missing)).expect("a link");
        let written = assert_copied(&ssh.open_host(), &ssh.write_file(16_000_000, &[0, 1_000_000])).await;
        assert!(written < 2_000_000, "{written} bytes without {missing}");
    }
}

#[tokio::test]
async fn a_small_file_arrives_unchanged_without_another_session() {
    let request = crate::consent::ConsentRequest { what: "", word: "", yes: true };
    let consent = Consent::obtain(request, |_| Ok(None)).expect("given");
    // A login shell starts `sh`, which is one of these on most hosts.
    for shell in ["sh", "bash --posix"] {
        let ssh =
            FakeSsh::new(&format!("for line; do :; done; [ \"$line\" != sh ] || exec {shell}\n{RUNS_HERE}"));
        let host = ssh.open_host();
        let write = async |name: &str, bytes: &[u8]| {
            let path = ssh.0.path().join(name);
            host.write_new_file(&consent, &path, FileContent::Bytes(bytes), 0o600, soon()).await?;
            assert!(std::fs::read(path).expect("written") == bytes, "{name} differs with {shell}");
            Ok::<_, HostError>(())
        };
        let every_byte: Vec<u8> = (0..=u8::MAX).flat_map(|byte| [byte, b'7']).collect();
        write("every byte", &every_byte).await.expect("written");
        write("empty", b"").await.expect("written");
        write("option", b"-v x %s \\n '$(exit)'").await.expect("written");
        assert!(matches!(write("empty", &vec![b'x'; 60_000]).await, Err(HostError::Exists(_))));
        assert_eq!(ssh.count_calls(), 1);
        write("large", &vec![0; 60_000]).await.expect("written");
        assert_eq!(ssh.count_calls(), 2);
    }
}

#[tokio::test]
async fn directories_that_are_listed_together_keep_their_own_names_and_errors() {
    let ssh = FakeSsh::new(RUNS_HERE);
    let [full, empty, absent] = ["full", "empty", "absent"].map(|name| ssh.0.path().join(name));
    for dir in [&full.join(".hidden"), &full.join("two\nlines"), &empty] {
        std::fs::create_dir_all(dir).expect("a directory");
    }
    let file = ssh.write_file(1, &[]);
    for host in [&ssh.open_host() as &dyn Host, &crate::host::local::LocalHost] {
        let listed = host.list_dirs(&[&absent, &full, &empty, &full], soon()).await.expect("listed");
        let names = vec![OsString::from(".hidden"), OsString::from("two\nlines")];
        assert_eq!(listed, [Vec::new(), names.clone(), Vec::new(), names]);
        let error = host.list_dirs(&[&full, &file], soon()).await.expect_err("it is a file");
        assert!(error.to_string().contains(&*file.to_string_lossy()), "{error}");
    }
}

#[tokio::test]
async fn an_end_that_cannot_be_searched_is_not_taken_for_zeros() {
    for program in ["tail", "tr"] {
        let ssh = FakeSsh::new(&format!("PATH=${{0%/*}}:$PATH\n{RUNS_HERE}"));
        for name in ["cmp", program] {
            std::os::unix::fs::symlink("/bin/false", ssh.0.path().join(name)).expect("a link");
        }
        assert_copied(&ssh.open_host(), &ssh.write_file(300_000, &[299_999])).await;
    }
}

#[tokio::test]
async fn one_look_transfers_a_file_again_only_after_a_write() {
    // By the clock of this host, each file is old.
    let ssh = FakeSsh::new(&format!("PATH=${{0%/*}}:$PATH\n{RUNS_HERE}"));
    let mut date = std::process::Command::new("sh");
    date.args(["-c", r"printf '#!/bin/sh\necho 99999999999\n' >date && chmod +x date"]);
    assert!(date.current_dir(ssh.0.path()).status().expect("sh runs").success());
    let host = ssh.open_host().for_one_look();
    let path = ssh.write_file(2_000_000, &[0, 1_100_000]);
    assert_copied(&host, &path).await;
    let calls = ssh.count_calls();
    assert_copied(&host, &path).await;
    assert_eq!(ssh.count_calls(), calls);
    File::options().write(true).open(&path).and_then(|file| file.write_all_at(b"new", 7)).expect("written");
    assert_copied(&host, &path).await;
}

#[tokio::test]
async fn one_look_waits_once_for_a_host_that_is_gone_and_a_run_asks_again() {
    let ssh = FakeSsh::new("sleep 1; echo 'Connection timed out' >&2; exit 255");
    for (host, calls) in [(ssh.open_host().for_one_look(), 1), (ssh.open_host(), 3)] {
        for _ in 0..2 {
            let error = host.user_id(soon()).await.expect_err("it is gone");
            assert!(
                matches!(&error, HostError::Unreachable { reason, .. } if reason.to_string() == "Connection timed out")
            );
        }
        assert_eq!(ssh.count_calls(), calls);
    }
}

#[tokio::test]
async fn one_look_waits_once_for_a_login_that_hangs() {
    let ssh = FakeSsh::new("exec sleep 600");
    let host = ssh.open_host().for_one_look();
    let first = host.user_id(Deadline::after(Duration::from_millis(100))).await;
    let second = host.user_id(soon()).await;
    assert!(first.as_ref().is_err_and(HostError::is_slow_answer));
    assert_eq!(first.map_err(|error| error.to_string()), second.map_err(|error| error.to_string()));
}

#[tokio::test]
async fn after_a_takeover_a_host_refuses_every_change() {
    let ssh = FakeSsh::new(RUNS_HERE);
    let request = crate::consent::ConsentRequest { what: "", word: "", yes: true };
    let consent = Consent::obtain(request, |_| Ok(None)).expect("given");
    let (ssh_host, local) =
        (ssh.open_host(), crate::host::open_host(&crate::host::HostSpec::Local).expect("this machine"));
    for host in [&ssh_host as &dyn Host, local.as_ref()] {
        let path = |name: &str| ssh.0.path().join(format!("{} {name}", host.name()));
        let deadline = || Deadline::after(std::time::Duration::from_secs(60));
        consent.end_with(vec![(host.name().to_owned(), path("next entry"))]);
        host.make_dir(&consent, &path("data"), 0o700, deadline()).await.expect("it is still ours");
        File::create(path("next entry")).expect("a file");
        let refused =
            host.rename(&consent, &path("data"), &path("aside"), deadline()).await.expect_err("taken over");
        assert!(refused.to_string().contains("another operator"), "{refused}");
        let _ = host.run(&consent, &["rmdir".into(), path("data").into()], None, deadline()).await;
        assert!(host.stat(&path("data"), deadline()).await.expect("it can be read").is_some());
    }
}

#[tokio::test]
async fn the_messages_of_ssh_lose_their_secrets() {
    for code in [255, 127, 1] {
        let ssh = FakeSsh::new(&format!("echo 'proxy refused: token=hunter2' >&2; exit {code}"));
        let error = ssh.open_host().stat(Path::new("/"), soon()).await.expect_err("no login").to_string();
        assert!(error.contains("proxy refused") && !error.contains("hunter2"), "{error}");
    }
}
