//! The shell library on a server that its kubelet does not stop.

use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};

/// A kubelet that does not stop its pod is as good as none.
#[test]
fn a_script_ends_the_server_of_a_pod_that_no_kubelet_stops() {
    let dir = tempfile::tempdir().expect("a directory");
    let database = dir.path().join("member/snap/db");
    std::fs::create_dir_all(database.parent().expect("a parent")).expect("made");
    std::fs::write(&database, "").expect("written");
    let mut server = Command::new("bash")
        .args(["-c", "exec -a etcd flock \"$0\" sleep 600"])
        .arg(&database)
        .env("ETCD_DATA_DIR", dir.path())
        .process_group(0)
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .expect("flock is of util-linux");
    crate::common::wait("the database is locked", || {
        std::fs::File::open(&database).expect("there").try_lock_shared().is_err()
    });
    let library = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/render/script/lib.sh");
    let script = "set -eu; . \"$1\"; until_stopped pod \"$2/etcd.yaml\" '' etcd \"$2\"; say \"$passed\"";
    let output = Command::new("sh").args(["-c", script, "sh"]).arg(library).arg(dir.path()).output();
    let output = output.expect("sh runs");
    let ended = server.try_wait().expect("waits").is_some();
    // What the server started goes on.
    let _ = Command::new("kill").args(["-KILL", "--", &format!("-{}", server.id())]).status();
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{said}");
    let passed: u32 = said.trim().parse().expect("seconds");
    assert!(passed >= 25, "by then a kubelet has seen that the manifest is gone: {passed} s");
    assert!(ended, "it was ended");
}

/// An API server that waits for etcd holds up the kubelet.
#[test]
fn a_script_ends_the_api_server_that_waits_for_etcd_as_root() {
    let dir = tempfile::tempdir().expect("a directory");
    let manifest = dir.path().join("kube-apiserver.yaml");
    let text = "- kube-apiserver\n- --etcd-servers=https://127.0.0.1:2379\n- -c\n- read _\n";
    std::fs::write(&manifest, text).expect("written");
    let library = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/render/script/lib.sh");
    // No process of other tests is seen: one may be called etcd.
    let script = "set -eu; . \"$1\"; mkfifo \"$3\"; exec 8<>\"$3\"
        for etcd in https://127.0.0.1:2379 https://127.0.0.1:2379,https://b:2379; do
            bash -c 'exec -a kube-apiserver bash -c \"read _\" \"$0\"' \"--etcd-servers=$etcd\" <&8 &
            killed_pid=${killed_pid-$!}
        done
        sleep 1
        end_waiting_api_server \"$2\"
        wait \"$killed_pid\" && code=0 || code=$?
        kill -0 \"$!\" && kill \"$!\"
        echo \"$code\"";
    crate::needs::root();
    let mut unshare = Command::new("unshare");
    unshare.args(["--pid", "--fork", "--mount-proc", "bash", "-c", script, "bash"]);
    let output =
        unshare.arg(library).arg(&manifest).arg(dir.path().join("input")).output().expect("unshare runs");
    let (told, said) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert_eq!(told, "137\n", "the first is killed, the second goes on: {said}");
}
