//! The API servers of a kubeadm control plane after a recovery. For its users, the cluster is back only when those answer.

use super::driver::{LiveDriver, QUERY_TIMEOUT};
use super::{AnyOperation, Plan, StartService};
use crate::consent::Consent;
use crate::diagnostic::{self, Wait};
use crate::service::{ApiServerState, ServiceManager, ask_api_server, end_back_off};
use crate::transport::Deadline;
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

/// One that runs has connected to etcd and filled its caches by then.
const READY_TIME: Duration = Duration::from_secs(30);
const POLL: Duration = Duration::from_millis(500);

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiServer {
    /// The member on whose host it is.
    pub member: String,
    pub state: ApiServerState,
    pub is_kubelet_restarted: bool,
}

impl LiveDriver {
    /// Ends the back-off of those that do not run. The hosts of `lost` members are left out.
    pub async fn await_api_servers(&self, plan: &Plan, lost: &[String], consent: &Consent) -> Vec<ApiServer> {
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
        let looks = plan.members.iter().filter(|member| !lost.contains(&member.name)).map(async |member| {
            let (host, manifest) = manifests.get_key_value(member.host.as_ref()?)?;
            let host = self.find_host(host).ok()?;
            let _wait = Wait::begin(format!("the API server on the host of {} is not ready", member.name));
            let ask = || ask_api_server(host, manifest, Deadline::after(QUERY_TIMEOUT));
            let mut state = ask().await?;
            // After an error, the last lines leave the restart to the operator.
            let is_kubelet_restarted = state == ApiServerState::Stopped
                && matches!(
                    end_back_off(host, consent, Deadline::after(self.limits.service)).await,
                    Ok(true)
                );
            let patience = Deadline::after(READY_TIME);
            while (state == ApiServerState::NotReady
                || state == ApiServerState::Stopped && is_kubelet_restarted)
                && !patience.remaining().is_zero()
            {
                diagnostic::pause(POLL).await;
                state = ask().await?;
            }
            Some(ApiServer { member: member.name.clone(), state, is_kubelet_restarted })
        });
        join_all(looks).await.into_iter().flatten().collect()
    }
}
