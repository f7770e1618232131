//! The API servers of a kubeadm control plane after a recovery. For its users, the cluster is back only when those answer.

use super::driver::{LiveDriver, QUERY_TIMEOUT};
use super::{AnyOperation, Plan, StartService};
use crate::diagnostic::{self, Wait};
use crate::service::{ApiServerState, ServiceManager, ask_api_server};
use crate::transport::Deadline;
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

/// One that runs has connected to etcd and filled its caches by then.
const READY_TIME: Duration = Duration::from_secs(30);
const POLL: Duration = Duration::from_millis(500);

impl LiveDriver {
    /// By the name of the member on whose host it is. `lost` members are not asked.
    pub async fn ask_api_servers(&self, plan: &Plan, lost: &[String]) -> Vec<(String, ApiServerState)> {
        let manifests: BTreeMap<&String, &Path> = plan
            .steps
            .iter()
            .filter_map(|step| match &step.action {
                AnyOperation::StartService(StartService { host, service, .. }) => match &service.manager {
                    ServiceManager::StaticPod(manifest) => Some((host, manifest.0.as_path())),
                    _ => None,
                },
                _ => None,
            })
            .collect();
        let patience = Deadline::after(READY_TIME);
        let looks = plan.members.iter().filter(|member| !lost.contains(&member.name)).map(async |member| {
            let (host, manifest) = manifests.get_key_value(member.host.as_ref()?)?;
            let host = self.find_host(host).ok()?;
            let _wait = Wait::begin(format!("the API server on the host of {} is not ready", member.name));
            loop {
                let state = ask_api_server(host, manifest, Deadline::after(QUERY_TIMEOUT)).await?;
                if state != ApiServerState::NotReady || patience.remaining().is_zero() {
                    return Some((member.name.clone(), state));
                }
                diagnostic::pause(POLL).await;
            }
        });
        join_all(looks).await.into_iter().flatten().collect()
    }
}
