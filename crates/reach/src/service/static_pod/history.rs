//! The past runs of a static pod, in the files that the kubelet keeps: `/var/log/pods/NAMESPACE_NAME-NODE_UID/CONTAINER/RUN.log`.

use super::MANIFEST_LIMIT;
use crate::deadline::Deadline;
use crate::error::ErrorChain;
use crate::facts::{ServiceRuns, StartObstacle};
use crate::host::{Host, HostError};
use crate::quote::command_line;
use crate::service::history::{LogSource, LogTail, ServiceHistory, TAIL_BYTES, run_script};
use serde::Deserialize;
use serde_json::Value;
use std::path::Path;

/// Prints the path of the newest log, then the end of the last two. The node may have another name than its host.
const LAST_LOGS: &str = r#"
list() { ls -1tr -- "/var/log/pods/$1"*/"$2"/*.log 2>/dev/null | tail -n 2; }
logs=$(list "$1-$(uname -n | tr A-Z a-z)_" "$2")
[ -n "$logs" ] || logs=$(list "$1-" "$2")
[ -n "$logs" ] || { echo "/var/log/pods has no log of it that this user may read" >&2; exit 1; }
printf '%s\n' "$logs" | tail -n 1
printf '%s\n' "$logs" | while IFS= read -r log; do [ ! -f "$log" ] || tail -c "$3" -- "$log"; done | tail -c "$3"
"#;

/// The names in a manifest. The whole type `Pod` would make every field count, and a manifest that the kubelet accepts could be
/// reported as invalid: the kubelet reads YAML 1.1, and takes null for an empty text.
#[derive(Deserialize)]
struct NamedPod {
    metadata: PodNames,
    spec: NamedContainers,
}

#[derive(Deserialize)]
struct PodNames {
    name: String,
    namespace: Option<String>,
}

#[derive(Deserialize)]
struct NamedContainers {
    containers: Vec<NamedContainer>,
}

#[derive(Deserialize)]
struct NamedContainer {
    name: String,
}

pub(super) async fn read_history(
    manifest: &Path,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<ServiceHistory, ErrorChain> {
    let name = format!("the static pod {}", manifest.display());
    let mut runs =
        ServiceRuns { name, definition: Some(manifest.display().to_string()), ..ServiceRuns::default() };
    let text = match host.read_file(manifest, MANIFEST_LIMIT, deadline).await {
        Ok(text) => text,
        Err(HostError::NotFound(_)) => {
            let moved = super::moved_manifest_path(manifest).unwrap_or_default();
            runs.obstacle = Some(match host.stat(&moved, deadline).await {
                Ok(Some(_)) => StartObstacle::Held,
                _ => StartObstacle::Other { what: "does not exist".into(), cure: None },
            });
            return Ok(ServiceHistory { runs, logs: Vec::new() });
        }
        Err(error) => return Err(error.into()),
    };
    let documents: Vec<Value> =
        serde_saphyr::from_multiple(&String::from_utf8_lossy(&text)).unwrap_or_default();
    let pod = documents.first().and_then(|document| NamedPod::deserialize(document).ok());
    let Some((names, container)) =
        pod.as_ref().and_then(|pod| Some((&pod.metadata, &pod.spec.containers.first()?.name)))
    else {
        runs.obstacle = Some(StartObstacle::Other { what: "is not a valid manifest".into(), cure: None });
        return Ok(ServiceHistory { runs, logs: Vec::new() });
    };
    let prefix = format!("{}_{}", names.namespace.as_deref().unwrap_or("default"), names.name);
    let log = run_script(host, LAST_LOGS, &[&prefix, container, TAIL_BYTES], deadline).await.map(|output| {
        let end = memchr::memchr(b'\n', &output).unwrap_or_default();
        let path = String::from_utf8_lossy(&output[..end]).into_owned();
        runs.restarts = Path::new(&path).file_stem().and_then(|run| run.to_str()?.parse().ok());
        LogTail {
            command: command_line("tail -n 50", &[&path]),
            text: output[end..].to_vec(),
            source: LogSource::Directory(Path::new(&path).with_file_name("")),
        }
    });
    Ok(ServiceHistory { runs, logs: vec![log] })
}
