//! A pod or a container, as a plan names it.

use super::prelude::*;
use crate::target::{ContainerInstance, Platform};

/// A pod or a container when the plan was made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ContainerRef {
    /// The URL of its API server or its engine.
    pub place: String,
    /// Its name.
    pub name: String,
    /// The uid of the pod, or the time at which the container started.
    pub instance: String,
}

impl ContainerRef {
    /// The current context of a kubeconfig can change between a run and its resumption.
    pub(super) fn find_platform<'a>(&self, driver: &'a LiveDriver) -> Result<&'a dyn Platform, ErrorChain> {
        let containers = driver.target.containers.as_ref();
        let platform =
            containers.context("name the cluster by its StatefulSet or its containers")?.platform.as_ref();
        match platform.describe().place {
            place if place == self.place => Ok(platform),
            other => Err(format_err!("the plan is for {}, not for {other}", self.place)),
        }
    }

    pub(super) async fn read_instance(&self, driver: &LiveDriver) -> Result<ContainerInstance, ErrorChain> {
        self.find_platform(driver)?.read_instance(&self.name, Deadline::after(driver.limits.host)).await
    }

    pub(super) fn is_replaced_by(&self, now: &ContainerInstance) -> bool {
        !now.id.is_empty() && now.id != self.instance
    }
}
