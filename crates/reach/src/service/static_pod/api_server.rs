//! The API server on the machine of a static pod. The kubelet asks it about a pod before it starts the pod. An API server
//! without etcd answers each request only after 34 s, so a pod of etcd would start minutes after its manifest is back.

use super::MANIFEST_LIMIT;
use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::diagnostic;
use crate::host::launch::manifest::parse_manifest;
use crate::host::{Host, HostError, Process, Signal};
use crate::service::{POLL, Service, ServiceError, to_argv};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// In this time, a kubelet that does not wait has started the pod.
const START_TIME: Duration = Duration::from_secs(3);

pub(super) const MANIFEST_NAME: &str = "kube-apiserver.yaml";

/// A kubelet whose certificate has expired keeps running, but does not start again.
const KUBELET_CERTIFICATE: &str = "/var/lib/kubelet/pki/kubelet-client-current.pem";

/// The exit codes of curl for a refused connection, and for no answer in time.
const REFUSED: i32 = 7;
const SILENT: i32 = 28;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ApiServerState {
    Answers,
    /// Its port is open, but it is starting or fails a check of its own.
    NotReady,
    /// Its port is closed. After several failed starts, the kubelet waits up to five minutes before the next one.
    Stopped,
    Unknown(String),
}

/// `None` if the host has no API server next to this manifest of etcd. It is asked on its host, where no balancer hides it.
pub async fn ask_api_server(host: &dyn Host, manifest: &Path, deadline: Deadline) -> Option<ApiServerState> {
    let text = match host.read_file(&manifest.with_file_name(MANIFEST_NAME), MANIFEST_LIMIT, deadline).await {
        Ok(text) => text,
        Err(HostError::NotFound(_)) => return None,
        Err(error) => return Some(ApiServerState::Unknown(error.to_string())),
    };
    let Some(address) = find_address(&String::from_utf8_lossy(&text)) else {
        return Some(ApiServerState::Unknown(format!("{MANIFEST_NAME} does not tell its address")));
    };
    // No secret is sent, so its certificate does not matter.
    let url = format!("https://{address}/readyz");
    let words = ["curl", "-q", "-gks", "--noproxy", "*", "-m2", "-o/dev/null", "-w%{http_code}", &url];
    Some(match host.run_read_only(&to_argv(&words), deadline).await {
        Ok(output) => judge_answer(output.code, &output.stdout),
        Err(error) => ApiServerState::Unknown(error.to_string()),
    })
}

/// Where the host has the `--etcd-certfile` of the API server next to this manifest of etcd. `None` without either.
pub async fn find_etcd_client_certificate(
    host: &dyn Host,
    manifest: &Path,
    deadline: Deadline,
) -> Result<Option<PathBuf>, HostError> {
    let text = match host.read_file(&manifest.with_file_name(MANIFEST_NAME), MANIFEST_LIMIT, deadline).await {
        Err(HostError::NotFound(_)) => return Ok(None),
        read => read?,
    };
    let containers = parse_manifest(&String::from_utf8_lossy(&text)).unwrap_or_default();
    Ok(containers.iter().find_map(|one| one.paths.to_host(Path::new(one.command.flag("etcd-certfile")?))))
}

/// Restarts the kubelet, which then starts the API server at once: it keeps its back-off only in memory. Containers keep running.
/// False if it is left alone, because the API server runs or the kubelet is not known to come back.
pub async fn end_back_off(host: &dyn Host, consent: &Consent, deadline: Deadline) -> Result<bool, HostError> {
    let processes = host.list_processes(&[], deadline).await?;
    let is_api_server = |process: &Process| {
        process.argv.first().is_some_and(|program| Path::new(program).ends_with("kube-apiserver"))
    };
    if processes.iter().any(is_api_server) {
        return Ok(false);
    }
    let check = ["openssl", "x509", "-noout", "-checkend", "600", "-in", KUBELET_CERTIFICATE];
    let state = ["systemctl", "show", "--property=ActiveState,NeedDaemonReload", "kubelet"];
    let is_valid = host.run_read_only(&to_argv(&check), deadline).await?.code == 0;
    if !is_valid || !is_unchanged_and_active(&host.run_read_only(&to_argv(&state), deadline).await?.stdout) {
        return Ok(false);
    }
    let restart = to_argv(&["systemctl", "try-restart", "kubelet"]);
    Ok(host.run(consent, &restart, None, deadline).await?.code == 0)
}

fn is_unchanged_and_active(properties: &[u8]) -> bool {
    let text = String::from_utf8_lossy(properties);
    ["ActiveState=active", "NeedDaemonReload=no"]
        .iter()
        .all(|wanted| text.lines().any(|line| line == *wanted))
}

fn find_address(manifest: &str) -> Option<SocketAddr> {
    let containers = parse_manifest(manifest).ok()?;
    let command = &containers.iter().find(|one| one.command.flag("etcd-servers").is_some())?.command;
    let bound = command.flag("bind-address").map(str::parse::<IpAddr>).transpose().ok()?;
    let address = bound.filter(|address| !address.is_unspecified()).unwrap_or(Ipv4Addr::LOCALHOST.into());
    Some(SocketAddr::new(address, command.flag("secure-port").unwrap_or("6443").parse().ok()?))
}

fn judge_answer(curl_code: i32, http_status: &[u8]) -> ApiServerState {
    match (curl_code, http_status) {
        // Without anonymous access it tells no more than that it serves requests.
        (0, b"200" | b"401") => ApiServerState::Answers,
        (0 | SILENT, _) => ApiServerState::NotReady,
        (REFUSED, _) => ApiServerState::Stopped,
        (code, _) => ApiServerState::Unknown(format!("curl has exited with {code}")),
    }
}

/// Ends the API server if the kubelet waits for it. Then its requests fail at once, and it starts both pods. `manifest` is
/// that of etcd.
pub(super) async fn end_waiting_api_server(
    service: &Service<'_>,
    consent: &Consent,
    manifest: &Path,
    deadline: Deadline,
) -> Result<(), ServiceError> {
    let manifest = manifest.with_file_name(MANIFEST_NAME);
    let Ok(text) = service.host.read_file(&manifest, MANIFEST_LIMIT, deadline).await else { return Ok(()) };
    let text = String::from_utf8_lossy(&text);
    let patience = deadline.limited_to(START_TIME);
    while !patience.remaining().is_zero() {
        let found = service.find_processes(deadline).await?;
        if found.is_none_or(|found| found.running().next().is_some()) {
            return Ok(());
        }
        diagnostic::pause(POLL).await;
    }
    for process in service.host.list_processes(&[], deadline).await? {
        if depends_on_one_etcd(&process, &text) {
            // Asked to end, it would first wait for its requests. One that has ended by itself is what is wanted.
            let _ = service.host.send_signal(consent, process.id, Signal::Kill, deadline).await;
        }
    }
    Ok(())
}

/// Whether the process is the API server of this manifest, by all its arguments, and has no other etcd that could answer.
fn depends_on_one_etcd(process: &Process, manifest: &str) -> bool {
    let words: Vec<&str> = process.argv.iter().filter_map(|word| word.to_str()).collect();
    let Some((program, arguments)) = words.split_first() else { return false };
    let etcd = arguments.iter().find_map(|word| word.strip_prefix("--etcd-servers="));
    program.rsplit('/').next() == Some("kube-apiserver")
        && etcd.is_some_and(|urls| !urls.contains(','))
        && arguments.iter().all(|word| manifest.contains(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_is_asked_where_it_listens() {
        for (flags, expected) in [
            ("--advertise-address=10.0.0.1", Some("127.0.0.1:6443")),
            ("--bind-address=0.0.0.0, --secure-port=8443", Some("127.0.0.1:8443")),
            ("'--bind-address=fd00::1'", Some("[fd00::1]:6443")),
            ("--bind-address=$(ADDRESS)", None),
        ] {
            let manifest =
                format!("spec: {{containers: [{{command: [kube-apiserver, --etcd-servers=e, {flags}]}}]}}");
            assert_eq!(
                find_address(&manifest).map(|found| found.to_string()).as_deref(),
                expected,
                "{flags}"
            );
        }
    }

    #[test]
    fn a_missing_curl_says_nothing_about_the_server() {
        assert_eq!(judge_answer(0, b"200"), ApiServerState::Answers);
        assert_eq!(judge_answer(0, b"500"), ApiServerState::NotReady);
        assert_eq!(judge_answer(REFUSED, b"000"), ApiServerState::Stopped);
        assert!(matches!(judge_answer(127, b""), ApiServerState::Unknown(_)));
    }
}
