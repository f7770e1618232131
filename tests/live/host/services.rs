//! Services: stopped means that nothing runs.

use super::trusted::Locker;
use super::{Hosts, Sshd, consent, soon};
use quorate::host::local::LocalHost;
use quorate::host::trusted::ServerData;
use quorate::host::{Host, HostError, ProcessId, Signal};
use quorate::service::{
    CommandLines, HoldResult, ProcessMatcher, RunStatus, Service, ServiceError, ServiceManager, ServiceState,
};
use quorate::transport::Deadline;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// A server of three lines: it writes its pid down and, on demand, does not listen to SIGTERM.
fn declared(dir: &Path, deaf: bool) -> ServiceManager {
    let (pid, server) = (dir.join("pid"), dir.join("server"));
    let trap = if deaf { "trap '' TERM; " } else { "" };
    let script = format!("{trap}echo $$ >'{}'; while :; do echo works; sleep 0.05; done\n", pid.display());
    fs::write(&server, script).expect("written");
    ServiceManager::Commands(CommandLines {
        // It keeps the output of the command that started it, as careless start scripts do.
        start: format!("setsid sh '{s}' & sleep 0.3", s = server.display()),
        stop: format!("kill \"$(cat '{}')\"", pid.display()),
        status: format!("grep -qs '^State:[[:space:]][^ZX]' \"/proc/$(cat '{}')/status\"", pid.display()),
    })
}

fn trace(dir: &Path) -> ProcessMatcher {
    let server = dir.join("server");
    ProcessMatcher {
        prefixes: Vec::new(),
        belongs: Box::new(move |process| process.argv.iter().any(|word| *word == server)),
        data: ServerData::for_etcd(dir),
    }
}

async fn kill(host: &dyn Host, service: &Service<'_>) {
    for id in service.process_ids(soon()).await.expect("listed").expect("there is a trace") {
        host.send_signal(&consent(), id, Signal::Kill, soon()).await.expect("killed");
    }
}

#[tokio::test]
async fn commands_start_and_stop_what_goes_on_without_them() {
    for (host, dir) in Hosts::start().each() {
        let (declared, trace) = (declared(dir.path(), false), trace(dir.path()));
        for trace in [None, Some(&trace)] {
            let service = Service::new(host, &declared, trace);
            assert_eq!(service.status(soon()).await.expect("asked"), RunStatus::Stopped);
            service.start(&consent(), soon()).await.expect("started");
            tokio::time::sleep(Duration::from_millis(200)).await;
            assert_eq!(service.status(soon()).await.expect("asked"), RunStatus::Running, "{}", host.name());
            service.stop(&consent(), soon()).await.expect("stopped");
            assert_eq!(service.status(soon()).await.expect("asked"), RunStatus::Stopped);
            service.stop(&consent(), soon()).await.expect("what has stopped is stopped");
            assert!(matches!(service.disable(&consent(), soon()).await, Ok(HoldResult::Loosely(_))));
        }
    }
}

/// As a large process that exits: it is no longer listed, and still has its files.
#[tokio::test]
async fn a_stop_waits_for_the_lock_on_the_data() {
    for (host, dir) in Hosts::start().each() {
        let (declared, trace) = (declared(dir.path(), false), trace(dir.path()));
        let database = &trace.data.databases[0];
        fs::create_dir_all(database.parent().expect("a directory")).expect("made");
        let file = fs::File::create(database).expect("made");
        file.lock().expect("locked");
        let service = Service::new(host, &declared, Some(&trace));
        service.start(&consent(), soon()).await.expect("started");
        let stop = async {
            service.stop(&consent(), soon()).await.expect("stopped");
            host.is_locked(database, soon()).await.expect("asked")
        };
        let release = async {
            tokio::time::sleep(Duration::from_secs(1)).await;
            drop(file);
        };
        assert!(!tokio::join!(stop, release).0, "{}", host.name());
    }
}

#[tokio::test]
async fn what_does_not_stop_is_named() {
    crate::needs::whole_machine();
    for (host, dir) in Hosts::start().each() {
        let (declared, trace) = (declared(dir.path(), true), trace(dir.path()));
        let service = Service::new(host, &declared, Some(&trace));
        service.start(&consent(), soon()).await.expect("started");
        let deadline = Deadline::after(Duration::from_secs(4));
        let error = service.stop(&consent(), deadline).await.expect_err("it does not listen");
        assert!(matches!(error, ServiceError::StillRunning { status: RunStatus::Running, .. }), "{error}");
        assert!(
            error.to_string().contains(host.name()) && error.to_string().contains("has not stopped"),
            "{error}"
        );
        assert!(deadline.elapsed_ms() < 6000.0);
        kill(host, &service).await;
        service.stop(&consent(), soon()).await.expect("now it has");
    }
}

#[tokio::test]
async fn a_living_process_outweighs_what_a_command_says() {
    for (host, dir) in Hosts::start().each() {
        let ServiceManager::Commands(CommandLines { start, .. }) = declared(dir.path(), false) else {
            unreachable!("commands")
        };
        let lying =
            ServiceManager::Commands(CommandLines { start, stop: "true".into(), status: "false".into() });
        let trace = trace(dir.path());
        let service = Service::new(host, &lying, Some(&trace));
        service.start(&consent(), soon()).await.expect("started");
        assert_eq!(service.status(soon()).await.expect("asked"), RunStatus::Running);
        let error = service.stop(&consent(), Deadline::after(Duration::from_secs(1))).await;
        assert!(matches!(error, Err(ServiceError::StillRunning { .. })), "{error:?}");
        kill(host, &service).await;

        let commands = |status: &str| {
            ServiceManager::Commands(CommandLines {
                start: "echo no luck >&2; exit 9".into(),
                stop: "echo cannot >&2; exit 8".into(),
                status: status.into(),
            })
        };
        for status in ["exit 4", "no-such-command-here", "kill -9 $$"] {
            let declared = commands(status);
            let seen = Service::new(host, &declared, None).status(soon()).await.expect("asked");
            assert!(matches!(seen, RunStatus::Unknown(_)), "{status}: {seen:?}");
        }
        let running = commands("true");
        let service = Service::new(host, &running, None);
        let error = service.start(&consent(), soon()).await.expect_err("9");
        assert!(error.to_string().contains("9: no luck"), "{error}");
        let error = service.stop(&consent(), soon()).await.expect_err("8");
        assert!(matches!(error, ServiceError::Host(HostError::Failed { code: 8, .. })), "{error}");
    }
}

/// Of a pod that has its data in this directory.
fn etcd_manifest(data: &Path) -> String {
    let data = data.display();
    format!(
        "kind: Pod\nspec:\n  containers:\n  - command: [etcd, --data-dir={data}]\n    volumeMounts: [{{mountPath: {data}, \
         name: data}}]\n  volumes:\n  - hostPath: {{path: {data}}}\n    name: data\n"
    )
}

#[tokio::test]
async fn a_manifest_is_moved_out_and_in_and_never_lost() {
    for (host, dir) in Hosts::start().each() {
        let watched = dir.path().join("manifests");
        fs::create_dir(&watched).expect("made");
        let manifest = watched.join("a pod.yaml");
        let text = etcd_manifest(dir.path());
        fs::write(&manifest, &text).expect("written");
        let declared = ServiceManager::static_pod(manifest.clone());
        let none = ProcessMatcher {
            prefixes: Vec::new(),
            belongs: Box::new(|_| false),
            data: ServerData::for_etcd(dir.path()),
        };
        let service = Service::new(host, &declared, Some(&none));
        let before = service.read_state(soon()).await.expect("asked");
        assert_eq!(before, ServiceState::Manifest { in_place: true });
        assert_eq!(service.status(soon()).await.expect("asked"), RunStatus::Starting);
        for _ in 0..2 {
            assert_eq!(service.disable(&consent(), soon()).await.expect("held"), HoldResult::Firmly);
            assert_eq!(fs::read_dir(&watched).expect("read").count(), 0);
            assert_eq!(service.status(soon()).await.expect("asked"), RunStatus::Stopped);
        }
        let moved = dir.path().join("quorate-moved/a pod.yaml");
        assert_eq!(fs::read_to_string(&moved).expect("moved"), text);
        for _ in 0..2 {
            service.enable(&consent(), &before, soon()).await.expect("back");
            assert!(manifest.exists() && !moved.exists());
        }

        let blind = Service::new(host, &declared, None);
        let error = blind.stop(&consent(), soon()).await.expect_err("nothing shows that it stopped");
        assert!(matches!(error, ServiceError::Unproven { .. }), "{error}");
        fs::write(&manifest, &text).expect("written");
        let error = service.stop(&consent(), soon()).await.expect_err("one is there already");
        assert!(matches!(error, ServiceError::Host(HostError::Exists(_))), "{error}");
        assert_eq!(fs::read_to_string(&moved).expect("still there"), text);
        fs::write(&manifest, etcd_manifest(&watched)).expect("written");
        for error in [
            service.read_state(soon()).await.expect_err("when the plan is made"),
            service.stop(&consent(), soon()).await.expect_err("and before it is moved"),
        ] {
            assert!(matches!(error, ServiceError::OtherServer { .. }), "{error}");
            assert!(error.to_string().contains("does not contain"), "{error}");
        }
        let nowhere = ServiceManager::static_pod(watched.join("nothing.yaml"));
        let error = Service::new(host, &nowhere, None).status(soon()).await.expect_err("nowhere");
        assert!(matches!(error, ServiceError::Missing { .. }), "{error}");
    }
}

/// An API server that waits for etcd would hold up the kubelet. One with another etcd goes on.
#[tokio::test]
async fn a_start_of_etcd_ends_the_api_server_that_waits_for_it() {
    let dir = tempfile::tempdir().expect("a directory");
    let manifest = dir.path().join("etcd.yaml");
    fs::write(&manifest, format!("--data-dir={}", dir.path().display())).expect("written");
    let server = |etcd: &str| {
        let mut command = std::process::Command::new("bash");
        let etcd = format!("--etcd-servers={etcd}");
        command.args(["-c", "exec -a kube-apiserver bash -c 'read _' \"$0\"", &etcd]);
        command.stdin(std::process::Stdio::piped()).spawn().expect("bash runs")
    };
    let (mut waits, mut serves) = (server("https://127.0.0.1:2379"), server("https://a:2379,https://b:2379"));
    let text = "- kube-apiserver\n- --etcd-servers=https://127.0.0.1:2379\n- -c\n- read _\n\
                - --etcd-servers=https://a:2379,https://b:2379\n";
    fs::write(dir.path().join("kube-apiserver.yaml"), text).expect("written");
    let none = ProcessMatcher {
        prefixes: Vec::new(),
        belongs: Box::new(|_| false),
        data: ServerData::for_etcd(dir.path()),
    };
    let declared = ServiceManager::static_pod(manifest);
    Service::new(&LocalHost, &declared, Some(&none)).start(&consent(), soon()).await.expect("started");
    crate::common::wait("it is ended", || waits.try_wait().expect("waits").is_some());
    assert!(serves.try_wait().expect("waits").is_none());
    serves.kill().and_then(|()| serves.wait()).expect("ended");
}

/// The kubelet that does not stop a pod is none at all here.
#[tokio::test]
async fn a_pod_that_no_kubelet_stops_is_ended_once_no_kubelet_starts_it_again_as_root() {
    let hosts = Hosts::start();
    let stops = hosts.each().map(|(host, dir)| async move {
        let data = ServerData::for_etcd(&dir.path().join("data"));
        let database = &data.databases[0];
        fs::create_dir_all(database.parent().expect("a parent")).expect("made");
        fs::write(database, "").expect("written");
        fs::create_dir(dir.path().join("manifests")).expect("made");
        let manifest = dir.path().join("manifests/etcd.yaml");
        fs::write(&manifest, etcd_manifest(&data.dir)).expect("written");
        let server = Locker::start(database, 0);
        let path = database.clone();
        let matcher = ProcessMatcher {
            prefixes: Vec::new(),
            belongs: Box::new(move |process| process.argv.iter().any(|word| *word == path)),
            data,
        };
        let declared = ServiceManager::static_pod(manifest.clone());
        let service = Service::new(host, &declared, Some(&matcher));
        let began = Deadline::after(Duration::from_secs(60));
        service.stop(&consent(), began).await.expect("stopped");
        assert!(began.elapsed_ms() > 20_000.0, "by then a kubelet has seen that the manifest is gone");
        assert!(!manifest.exists() && !server.is_running(), "{}", host.name());
    });
    futures_util::future::join_all(stops).await;
}

/// A `systemctl` that keeps state in files and writes its arguments down: there is no systemd to talk to where this runs.
/// What it answers was recorded from systemd 252: so it is with units that are enabled, linked, static, indirect or
/// generated, instances of templates and names of aliases. Commands see a `/etc/systemd/system` of their own.
struct FakeSystemd {
    dir: tempfile::TempDir,
    server: Sshd,
}

impl FakeSystemd {
    fn start() -> FakeSystemd {
        crate::needs::root();
        let dir = tempfile::tempdir().expect("a directory");
        let at = dir.path().display();
        let script = format!(
            r#"#!/bin/sh
cd '{at}' || exit 1
echo "$*" >>calls
for unit; do :; done
hold=etc/x.service.d/zz-quorate-hold.conf
case $1 in
show)
    [ "$unit" = x.service ] || {{ echo LoadState=not-found; exit 0; }}
    wanted=$(echo "${{2#--property=}}" | tr , '|')
    {{ cat unit; echo "Id=$unit"; echo "UnitFileState=$(cat file-state)"; echo DropInPaths=$(ls etc/x.service.d/*.conf 2>/dev/null); }} |
        grep -E "^($wanted)="
    ;;
start) [ -e "$hold" ] || cat unit.started >unit ;;
stop) cat unit.stopped >unit ;;
esac
"#
        );
        let etc = dir.path().join("etc");
        fs::create_dir(&etc).expect("made");
        let own_etc = format!(
            "#!/bin/sh\nexec unshare --mount /bin/sh -c 'mount --bind \"$0\" /etc/systemd/system && exec /bin/sh \"$@\"' '{at}/etc' \"$@\"\n"
        );
        fs::create_dir_all("/etc/systemd/system").expect("a place to mount on");
        for (name, text) in [("systemctl", script), ("sh", own_etc)] {
            let program = dir.path().join(name);
            fs::write(&program, text).expect("written");
            let mode = std::os::unix::fs::PermissionsExt::from_mode(0o755);
            fs::set_permissions(&program, mode).expect("changed");
        }
        let server = Sshd::start(&[&format!("SetEnv PATH={at}:/usr/bin:/bin HOME={at}")]);
        let fake = FakeSystemd { dir, server };
        fake.put("unit", RESTS);
        fake.put("unit.started", "LoadState=loaded\nActiveState=activating\nMainPID=7\n");
        fake.put("unit.stopped", RESTS);
        fake.put("file-state", "enabled\n");
        fake
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    fn put(&self, name: &str, text: &str) {
        fs::write(self.path(name), text).expect("written");
    }

    /// What was called since the last time, without the looks.
    fn calls(&self) -> Vec<String> {
        let text = fs::read_to_string(self.path("calls")).unwrap_or_default();
        self.put("calls", "");
        let looks = |line: &&str| !line.starts_with("show");
        text.lines().filter(looks).map(str::to_owned).collect()
    }
}

const RESTS: &str =
    "LoadState=loaded\nActiveState=inactive\nSubState=dead\nMainPID=0\nJob=\nResult=success\n";

#[tokio::test]
async fn a_unit_is_driven_through_systemctl_as_root() {
    let fake = FakeSystemd::start();
    let host = fake.server.host();
    let declared = ServiceManager::systemd("x.service");
    let service = Service::new(&host, &declared, None);
    assert_eq!(service.status(soon()).await.expect("asked"), RunStatus::Stopped);
    service.start(&consent(), soon()).await.expect("started");
    assert_eq!(service.status(soon()).await.expect("asked"), RunStatus::Running, "activating");
    assert_eq!(fake.calls(), ["start --no-block -- x.service"]);

    fake.put("unit.started", &RESTS.replace("inactive", "failed").replace("success", "exit-code"));
    let error = service.start(&consent(), soon()).await.expect_err("it failed");
    assert!(error.to_string().contains("failed (dead), result exit-code"), "{error}");
    // As systemd 252 has it of a masked unit that takes its time to stop.
    let stopping = "MainPID=140\nResult=success\nLoadState=masked\nActiveState=deactivating\nSubState=stop-sigterm\nJob=27\n";
    fake.put("unit", RESTS);
    assert_eq!(service.pending_command(soon()).await.expect("asked"), None);
    fake.put("unit", &stopping.replace("deactivating", "activating").replace("stop-sigterm", "start"));
    assert_eq!(service.pending_command(soon()).await.expect("asked"), None, "a server without a quorum");
    for moves in [stopping.to_owned(), stopping.replace("deactivating", "active")] {
        fake.put("unit", &moves);
        let what = service.pending_command(soon()).await.expect("asked").expect("a stop is under way");
        assert!(what.contains("the unit x.service is"), "{what}");
    }
    fake.put("unit.stopped", stopping);
    let error = service.stop(&consent(), Deadline::after(Duration::from_secs(2))).await;
    assert!(matches!(error, Err(ServiceError::StillRunning { .. })), "{error:?}");

    let unknown = ServiceManager::systemd("y.service");
    let error = Service::new(&host, &unknown, None).status(soon()).await.expect_err("no such unit");
    assert!(matches!(error, ServiceError::Missing { .. }), "{error}");
    assert!(matches!(
        Service::new(&host, &unknown, None).read_state(soon()).await,
        Err(ServiceError::Missing { .. })
    ));
}

#[tokio::test]
async fn a_unit_is_held_by_a_file_and_what_enables_it_is_left_alone_as_root() {
    let fake = FakeSystemd::start();
    let host = fake.server.host();
    let declared = ServiceManager::systemd("x.service");
    let service = Service::new(&host, &declared, None);
    let hold = fake.path("etc/x.service.d/zz-quorate-hold.conf");
    for state in [
        "enabled",
        "enabled-runtime",
        "linked",
        "linked-runtime",
        "static",
        "indirect",
        "disabled",
        "generated",
    ] {
        fake.put("file-state", state);
        let before = service.read_state(soon()).await.expect("asked");
        assert_eq!(before, ServiceState::Unit(state.into()));
        assert_eq!(before.prevents_start(), None, "{state}");
        assert_eq!(service.disable(&consent(), soon()).await.expect("held"), HoldResult::Firmly);
        assert_eq!(service.disable(&consent(), soon()).await.expect("held again"), HoldResult::Firmly);
        let text = fs::read_to_string(&hold).expect("a drop-in");
        assert!(
            text.ends_with(
                "[Unit]\nConditionPathExists=!/etc/systemd/system/x.service.d/zz-quorate-hold.conf\n"
            ),
            "{text}"
        );
        // A run that knows nothing of the one that held it recognises it, and leaves it when it is undone.
        let held = service.read_state(soon()).await.expect("asked");
        assert!(held == ServiceState::Held && held.is_held(), "{held:?}");
        service.enable(&consent(), &held, soon()).await.expect("as it was");
        assert!(hold.exists());
        service.enable(&consent(), &before, soon()).await.expect("released");
        assert_eq!(fs::read_dir(fake.path("etc")).expect("read").count(), 0, "nothing is left");
        let calls = fake.calls();
        assert!(
            calls.iter().all(|call| call == "daemon-reload" || call.starts_with("stop ")),
            "{state}: {calls:?}"
        );
    }
    // Held by a run whose journal is lost: starting it is enough.
    service.disable(&consent(), soon()).await.expect("held");
    service.start(&consent(), soon()).await.expect("released and started");
    assert_eq!(service.status(soon()).await.expect("asked"), RunStatus::Running);

    // What somebody else masked stays so, and no recovery begins with it.
    fake.put("unit", &RESTS.replace("loaded", "masked"));
    fake.put("unit.stopped", &RESTS.replace("loaded", "masked"));
    let masked = service.read_state(soon()).await.expect("asked");
    assert_eq!(masked.prevents_start(), Some("is masked"));
    assert_eq!(service.disable(&consent(), soon()).await.expect("held as it is"), HoldResult::Firmly);
    assert!(!hold.exists());
    let transient = ServiceState::Unit("transient".into());
    assert!(transient.prevents_start().is_some_and(|why| why.contains("ceases to exist")));
}

#[test]
fn a_standing_goes_into_a_journal_and_back() {
    for standing in [
        ServiceState::Unit("static".into()),
        ServiceState::Held,
        ServiceState::Manifest { in_place: true },
        ServiceState::Commands,
    ] {
        let text = serde_json::to_string(&standing).expect("written");
        assert_eq!(serde_json::from_str::<ServiceState>(&text).expect("read"), standing);
    }
    let id = ProcessId { pid: 7, start_ticks: 9 };
    let text = serde_json::to_string(&id).expect("written");
    assert_eq!(serde_json::from_str::<ProcessId>(&text).expect("read"), id);
}
