//! The API server on the machine of a static pod. The kubelet asks it about a pod before it starts the pod. An API server
//! without etcd answers each request only after 34 s, so a pod of etcd would start minutes after its manifest is back.

use super::MANIFEST_LIMIT;
use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::diagnostic;
use crate::host::{Process, Signal};
use crate::service::{POLL, Service, ServiceError};
use std::path::Path;
use std::time::Duration;

/// In this time, a kubelet that does not wait has started the pod.
const START_TIME: Duration = Duration::from_secs(3);

/// Ends the API server if the kubelet waits for it. Then its requests fail at once, and it starts both pods. `manifest` is
/// that of etcd.
pub(super) async fn end_waiting_api_server(
    service: &Service<'_>,
    consent: &Consent,
    manifest: &Path,
    deadline: Deadline,
) -> Result<(), ServiceError> {
    let manifest = manifest.with_file_name("kube-apiserver.yaml");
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
