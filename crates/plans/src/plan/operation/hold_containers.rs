use crate::diagnostic;
use crate::host::volumes::{ContainerHold, HoldEnd};
use crate::plan::prelude::*;
use crate::plan::{AnyCondition, AnyOperation, PathExists, Plan, StartService, Undo};
use crate::profile::find_program_profile;
use crate::service::ServiceManager;

/// Keeps the pods or containers of a cluster from starting by themselves, or ends that.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HoldContainers {
    /// Whose hold it is, and what it changes.
    pub hold: ContainerHold,
    /// False ends the hold: the settings are as before.
    pub holds: bool,
    /// Whether all members have the data when the hold ends.
    pub is_recovered: bool,
    /// Whether the pods that are stopped stay so when the hold ends.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_gate: bool,
    /// The plan's hosts that are these containers.
    pub hosts: Vec<String>,
    /// File on this machine that is written when it is done.
    pub record: PathBuf,
}

#[async_trait(?Send)]
impl Operation for HoldContainers {
    fn resources(&self) -> Vec<Resource<'_>> {
        let servers = self.hosts.iter().map(|host| Resource::Servers(host));
        servers.chain([Resource::Path(LOCAL_HOST, &self.record)]).collect()
    }

    async fn apply(&self, driver: &LiveDriver, consent: &Consent) -> Result<(), ErrorChain> {
        let runtime =
            &driver.target.containers.as_ref().context("the cluster has no containers")?.volumes.runtime;
        let deadline = Deadline::after(driver.limits.service);
        let end = match self.is_recovered {
            true => HoldEnd::Filled { cluster_id: driver.cluster_id.as_deref() },
            false if self.keeps_gate => HoldEnd::GateStays,
            false => HoldEnd::RolledBack,
        };
        match self.holds {
            true => runtime.hold(consent, &self.hold, deadline).await?,
            false => runtime.release(consent, &self.hold, end, deadline).await?,
        }
        if self.is_recovered {
            wait_for_ready_container(driver, &self.hosts).await?;
        }
        driver.write_record(&self.record, &serde_json::json!({ "holds": self.holds }), consent).await
    }
}

impl Plan {
    /// Whether its rollback leaves pods stopped.
    pub fn keeps_gate(&self) -> bool {
        self.steps.iter().any(|step| match &step.undo {
            Undo::By { action, .. } => {
                matches!(&**action, AnyOperation::HoldContainers(release) if release.keeps_gate)
            }
            _ => false,
        })
    }
}

/// Clients come through a Service, which has only pods that are ready.
async fn wait_for_ready_container(driver: &LiveDriver, names: &[String]) -> Result<(), ErrorChain> {
    let platform = &driver.target.containers.as_ref().context("the cluster has no containers")?.platform;
    let limit = Deadline::after(driver.limits.ready);
    let mut notice = Some(Deadline::after(QUERY_TIMEOUT));
    loop {
        for name in names {
            if platform
                .read_instance(name, Deadline::after(driver.limits.host))
                .await
                .is_ok_and(|now| now.is_ready)
            {
                return Ok(());
            }
        }
        if limit.remaining().is_zero() {
            return Err(format_err!("the members serve, but no pod is ready, so no client reaches them")
                .advise("see `quorate check`"));
        }
        if notice.take_if(|at| at.remaining().is_zero()).is_some() {
            driver.notify("waiting: no pod is ready yet");
        }
        diagnostic::pause(limit.poll_interval(POLL_INTERVAL)).await;
    }
}

/// A pod that a step has started, and that is deleted during the hold, comes back stopped. Returns what starts it again, and the
/// condition that its volume still has data.
pub(crate) fn find_repeated_start(action: &AnyOperation) -> Option<(AnyOperation, AnyCondition)> {
    let (host, service) = match action {
        AnyOperation::StartService(start) => (&start.host, &start.service),
        AnyOperation::StartAlone(start) => (&start.host, &start.service),
        _ => return None,
    };
    let ServiceManager::Container(_) = service.manager else { return None };
    let data = find_program_profile(&service.trace.program)?.files.state_dir;
    let has_data = PathExists { host: host.clone(), path: service.trace.path.join(data) };
    Some((StartService::new(host, service).into(), has_data.into()))
}
