//! What `diagnose` reads of pods: their recent logs, their limits, and which pod has an address.

use super::quantity::read_amount;
use super::{SpecAndStatus, StatefulSetPods, path_beside};
use crate::deadline::Deadline;
use crate::error::ErrorChain;
use crate::kubernetes::{Method, ObjectFields, describe_answer, encode};
use crate::target::ContainerLimits;
use k8s_openapi::List;
use k8s_openapi::api::core::v1::{Container, Pod};
use std::fs::File;
use std::io::Write;
use std::net::IpAddr;
use std::time::Duration;

/// An answer has at most 16 MiB. If so many lines are more, fewer are asked for.
const LOG_LINES: [u32; 2] = [30_000, 3000];

impl StatefulSetPods {
    pub(super) async fn copy_pod_log(
        &self,
        pod: &str,
        span: Duration,
        mut into: &File,
        deadline: Deadline,
    ) -> Result<(), ErrorChain> {
        let (previous, last) = tokio::join!(
            self.fetch_log(pod, span, true, deadline),
            self.fetch_log(pod, span, false, deadline)
        );
        let last = last?;
        // A container that waits for its next start has one log under both names.
        let previous = previous.ok().filter(|text| *text != last).unwrap_or_default();
        [previous, last].iter().try_for_each(|text| into.write_all(text)).map_err(ErrorChain::from)
    }

    async fn fetch_log(
        &self,
        pod: &str,
        span: Duration,
        is_previous: bool,
        deadline: Deadline,
    ) -> Result<Vec<u8>, ErrorChain> {
        let mut why = String::new();
        for lines in LOG_LINES {
            let request = format!(
                "log?container={}&timestamps=true&sinceSeconds={}&tailLines={lines}&previous={is_previous}",
                encode(&self.name_container(pod)),
                span.as_secs().max(1)
            );
            match self.api.send(Method::GET, &self.pod_path(pod, &request), None, deadline).await {
                Ok(answer) if answer.status == 200 => return Ok(answer.body),
                Ok(answer) => return Err(describe_answer(&answer).without_kind()),
                Err(trouble) => why = trouble.detail.to_string(),
            }
        }
        Err(ErrorChain::msg(why))
    }

    /// Searches all namespaces, or else the namespace of the cluster. A pod in the network of its node is not told apart from that node.
    pub(super) async fn find_pod_at(&self, address: IpAddr, deadline: Deadline) -> Option<String> {
        let selector = encode(&format!("status.podIP={address},status.phase=Running"));
        for pods in ["/api/v1/pods".to_owned(), path_beside(&self.set, "pods")] {
            // With a resource version the API server answers from its cache, and not from the etcd that may be in trouble.
            let Ok(list) =
                self.api.get(&format!("{pods}?fieldSelector={selector}&resourceVersion=0"), deadline).await
            else {
                continue;
            };
            let list: List<Pod> = list?;
            let pod = list.items.iter().find(|pod| pod.spec().host_network != Some(true))?;
            return Some(format!("{}/{}", pod.namespace(), pod.name()));
        }
        None
    }
}

pub(super) fn read_limits(container: &Container) -> ContainerLimits {
    let read = |resource: &str| {
        read_amount(&container.resources.as_ref()?.limits, resource).filter(|amount| *amount > 0.0)
    };
    ContainerLimits { memory_bytes: read("memory").map(|bytes| bytes as u64), cpu_cores: read("cpu") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::containers::pods::tests::parse;

    #[test]
    fn limits_are_read_in_their_units() {
        let read = |cpu: &str, memory: &str| {
            let limits = read_limits(&parse(
                serde_json::json!({ "resources": { "limits": { "cpu": cpu, "memory": memory } } }),
            ));
            (limits.cpu_cores, limits.memory_bytes)
        };
        assert_eq!(read("250m", "1536Mi"), (Some(0.25), Some(1536 << 20)));
        assert_eq!(read("2", "1G"), (Some(2.0), Some(1_000_000_000)));
        assert_eq!(read("", "lots"), (None, None));
    }
}
